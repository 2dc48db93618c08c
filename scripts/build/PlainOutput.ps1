# Turns colours off when output is redirected, for child processes too. PowerShell itself writes them to files and pipes.
if ([Console]::IsOutputRedirected -or [Console]::IsErrorRedirected) {
    $PSStyle.OutputRendering = 'PlainText'
    $env:NO_COLOR = '1'
}
