# The paper's hierarchy (figure 5), for 12 nodes: a country of three regions, each with two sites of two nodes. An element's agent
# is its first node.
function New-PaperHierarchy {
    param([string[]] $Addresses)
    $document = [xml]::new()
    $root = Add-HierarchyElement -Parent $document -Name 'irislog' -Address $Addresses[0]
    $country = Add-HierarchyElement -Parent $root -Name 'country' -Id 'country' -Address $Addresses[0]
    foreach ($number in 0..2) {
        $region = Add-HierarchyElement -Parent $country -Name 'region' -Id "region-$number" -Address $Addresses[4 * $number]
        foreach ($first in (4 * $number), (4 * $number + 2)) {
            $site = Add-HierarchyElement -Parent $region -Name 'site' -Id "site-$first" -Address $Addresses[$first]
            foreach ($index in $first, ($first + 1)) {
                $null = Add-HierarchyElement -Parent $site -Name 'node' -Id "n$($index + 1)" -Address $Addresses[$index]
            }
        }
    }
    $document
}
