# Show-VmFleet, as a snapshot and in a terminal of tmux.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $nodes = Start-FakeNode -Name canary, old, lost
    Set-FakeHistory $nodes[0] -Text "[red]`e[2J[/"
    Set-FakeAnswer $nodes[1] 'GET /v1/node' (New-FakeNodeInfo)
    Set-FakeAnswer $nodes[1] 'GET /v1/versions' (New-FakeList versions @(1..40 | ForEach-Object { @{ application = "app$_" } }))

    function Invoke-Tmux { & tmux -u -f /dev/null -S "$TestDrive/tmux" @args }

    function Wait-Screen([string] $Pattern) {
        Wait-Until { "$(Invoke-Tmux capture-pane -p)" } -Is { $_ -match $Pattern } -Because "it shows $Pattern" -TimeoutSeconds 90
    }
}

AfterAll { Stop-FakeNode $nodes }

Describe 'Show-VmFleet' {
    It 'writes one plain snapshot into a pipeline' -Tag Unit {
        Set-FakeAnswer $nodes[2] 'GET /v1/versions' (New-DroppedAnswer)

        $text = Show-VmFleet -Node $nodes.name -ErrorVariable failed -ErrorAction SilentlyContinue | Out-String

        $text | Should -BeLike '2 of 3 nodes respond*shop 2.0*RolledBack*canary*12.5%*Unhealthy*lost*app40*Unknown*Events*'
        $text.Contains('[red]\x1b[2J[/') | Should -BeTrue
        $text | Should -Not -Match '\e'
        $failed.TargetObject | Should -Be lost
        $context = [Runtime.Loader.AssemblyLoadContext]::All | Where-Object { $_.Assemblies.FullName -like 'Spectre.*' }
        $context.Name | Should -Be VersionManager
    }

    It 'updates, scrolls and resizes beside a silent node, and restores the terminal' -Tag Long {
        Set-FakeAnswer $nodes[2] 'GET /v1/versions' (New-HeldAnswer '[]')
        Set-Content "$TestDrive/watch.ps1" @"
Import-Module '$((Get-Module VersionManager).ModuleBase)/VersionManager.psd1'
`$null = Connect-VmNode canary, old, lost -ConfigPath '$($nodes[0].configPath)'
Show-VmFleet -Node old > '$TestDrive/redirected'
`$assigned = Show-VmFleet -Node old
Show-VmFleet
Read-Host 'after q'
try { Show-VmFleet } finally { [Console]::WriteLine('after Ctrl-C'); [Console]::ReadLine() }
"@
        $modes = '#{alternate_on} #{cursor_flag} #{wrap_flag}'
        Invoke-Tmux new-session -d -x 80 -y 24 (Join-Path $PSHOME pwsh) -NoProfile -File "$TestDrive/watch.ps1"
        try {
            Wait-Screen '^2 of 3 .*\[red]\\x1b.*rows 1-\d+ of 42.*Events.*q: quit'
            Invoke-Tmux display -p $modes | Should -Be '1 0 0'
            Wait-Screen 'lost[ -]+no response'
            Invoke-Tmux send-keys End
            Wait-Screen '-42 of 42.*app40'
            Invoke-Tmux resize-window -x 100 -y 60
            Wait-Screen 'app1 .*app40'

            Invoke-Tmux send-keys q
            Wait-Screen 'after q'
            Invoke-Tmux display -p $modes | Should -Be '0 1 1'
            Invoke-Tmux send-keys Enter
            Wait-Screen 'q: quit'
            Invoke-Tmux send-keys C-c
            Wait-Screen 'after Ctrl-C'
            Invoke-Tmux display -p $modes | Should -Be '0 1 1'
            "$TestDrive/redirected" | Should -FileContentMatch app40
        }
        finally { Invoke-Tmux kill-server }
    }
}
