# Operators who do not know of each other.

$script:publishOther = { param($path, $node) Publish-AppVersion -Path $path -Node $node -Confirm:$false }

# A second operator publishes the same release to another node.
$script:faults['published-twice'] = @{
    Phases = 'publish'
    Inject = {
        param($Fleet, $Run, $Strike)
        Publish-Other -Fleet $Fleet -Run $Run -Strike $Strike -Path (Join-Path $Fleet.Demo.Folder "$($Run.New)-a")
    }
}
# A second operator publishes another release under the same version. Each node runs one of them whole.
$script:faults['published-differently'] = @{
    Phases = 'publish'
    Inject = {
        param($Fleet, $Run, $Strike)
        $other = New-FaultRelease -Fleet $Fleet -Version $Run.New -Predecessor $Run.Old -Variant b
        Publish-Other -Fleet $Fleet -Run $Run -Strike $Strike -Path $other.Path
    }
}
# 3.0 comes while 2.0 spreads: 3.0 is what the fleet must come to.
$script:faults['overtaken'] = @{
    Phases = 'spread'
    End    = 'stop'
    Inject = {
        param($Fleet, $Run, $Strike)
        $next = [version]"$($Run.New.Major + 1).0"
        $release = New-FaultRelease -Fleet $Fleet -Version $next -Predecessor $Run.New
        $Run.Others += $Run.New
        $Run.New = $next
        $Fleet.Highest = $next.Major
        Publish-Other -Fleet $Fleet -Run $Run -Strike $Strike -Path $release.Path
    }
}
# 1.5 comes after 2.0: it runs where it was published, and changes nothing for anybody else.
$script:faults['late-older-version'] = @{
    Phases = 'stop'
    End    = 'stop'
    Before = {
        param($Fleet, $Run, $Strike)
        $older = [version]"$($Run.Old.Major).5"
        $release = New-FaultRelease -Fleet $Fleet -Version $older -Predecessor $Run.Old
        if ($older -notin $Run.Others) { $Run.Others += $older }
        Publish-Other -Fleet $Fleet -Run $Run -Strike $Strike -Path $release.Path
    }
    Inject = {}
}

# Publishes a release as a second operator, who takes a refusal for an answer.
function Publish-Other {
    param($Fleet, $Run, $Strike, [string] $Path)
    $other = Start-OperatorCommand -Fleet $Fleet -Command $script:publishOther -Arguments $Path, $Fleet.Names[$Strike.Index]
    foreach ($said in Wait-OperatorCommand $other) {
        $Run.Notes.Add("the second operator was refused: $said")
    }
}
