# The page of Export-VmReport in Debian's Chromium, without a network.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $nodes = Start-FakeNode -Name n1, 'web-17.production.eu-west-1.internal.example'
    $text = '"></td></svg><img src=x onerror=alert(1)><script>alert(2)</script><!-- &amp; ' +
        "`u{65e5}`u{672c}`u{8a9e} " + 'x' * 300
    Set-FakeHistory $nodes -Text $text
    $null = Export-VmReport shop "$TestDrive/report.html" -Node $nodes.name
    Copy-Item "$PSScriptRoot/report/inspect.html" $TestDrive
}

AfterAll { Stop-FakeNode $nodes }

Describe 'The report in Chromium' -Tag Long {
    It 'is <Scheme>, fits phones and desktops, and shows markup as text' -ForEach @(
        @{ Scheme = 'light'; Setting = 1; Background = 'rgb(245, 246, 248)' }
        @{ Scheme = 'dark'; Setting = 0; Background = 'rgb(14, 18, 24)' }
    ) {
        # Chromium's sandbox does not work for root.
        $options = '--headless', '--no-sandbox', '--disable-gpu', '--allow-file-access-from-files',
            "--user-data-dir=$TestDrive/$Scheme", "--blink-settings=preferredColorScheme=$Setting"
        $dom = & timeout 120 unshare --net chromium @options --dump-dom "file://$TestDrive/inspect.html" 2>"$TestDrive/log"
        "$dom" -match '<output>(.+)</output>' | Should -BeTrue -Because "$(Get-Content "$TestDrive/log")"
        $views = [uri]::UnescapeDataString($Matches[1]) | ConvertFrom-Json

        $views.overflow | Should -Be 0, 0, 0
        foreach ($view in $views) {
            $view.background | Should -Be $Background
            $view.verdict | Should -BeExactly "Rolled back $text"
            $view.active, $view.runsScripts, $view.charts | Should -Be 0, $false, 3
        }
    }
}
