#!/bin/bash
# Builds a release's programs from the git history into FOLDER/vmproxy. Without --native they are managed, which compiles
# faster. Concurrent calls wait. By default it builds the daemon, the gateway and the recipes' program.
# usage: build-release.sh [--native] COMMIT FOLDER [PROJECT...]
set -euo pipefail
native=false
if [ "$1" = --native ]; then native=true && shift; fi
commit=$1 folder=$(realpath --canonicalize-missing "$2")
projects=("${@:3}")
[ ${#projects[@]} -gt 0 ] || projects=(ProxyService GatewayService VersionManager.Recipes)
checkout=$(realpath "${0%/*}/../..")
umask 022
mkdir -p "${folder%/*}"
exec 9>"$folder.lock"
flock 9
[ ! -d "$folder" ] || exit 0

# Outside this checkout, whose MSBuild settings would apply to it.
source=$(mktemp -d)
trap 'rm -rf "$source"' EXIT
git -C "$checkout" archive "$commit" 'Directory.*' VersionManager.psd1 module src | tar -x -C "$source"
cp "$checkout/global.json" "$source"
cd "$source"
install -D --target-directory scripts/build "$checkout"/scripts/build/{Quick.props,Compile.targets}
# Only the SDK's own framework is sure to have a native compiler and runtime of one version.
retarget() { sed -i 's/net10[.]0/net11.0/g' Directory.Build.props src/*/*.csproj; }
if $native; then
    retarget
else
    for project in "${projects[@]}"; do
        sed -i 's|<PublishAot>true</PublishAot>|<QuickBuild>Managed</QuickBuild>|' "src/$project"/*.csproj
    done
fi
# The suites set these, and the compiler is slow with them.
unset DOTNET_JITMinOpts DOTNET_TC_CallCounting
options=(
    --configuration Release --verbosity quiet -nodeReuse:false -maxCpuCount:1 -p:RunAnalyzers=false -p:DebugType=none
    -p:GenerateDocumentationFile=false -p:TreatWarningsAsErrors=false
)
$native || options+=("-p:BeforeMicrosoftNETSdkTargets=$source/scripts/build/Quick.props")
# A task of build.ps1 has a compiler server, and stops it afterwards.
[ -n "${SharedCompilationId:-}" ] || options+=(-p:UseSharedCompilation=false)
for project in "${projects[@]}"; do
    dotnet publish "src/$project" --use-current-runtime --output out/vmproxy "${options[@]}" >&2 9>&-
done

# From 0.5.0 on, the daemon's file ends with the guests' native agent, its length in 8 bytes, and a signature.
if [ -e out/vmproxy/vmproxy ] && [ -d src/VersionManager.Agent ]; then
    retarget
    dotnet publish src/VersionManager.Agent --use-current-runtime --output agent "${options[@]}" >&2 9>&-
    perl -0777 -ne 'print $_, pack("q<", length), "vmagent\n"' agent/vmagent >>out/vmproxy/vmproxy
fi

# Renamed last, so that an interrupted copy is not taken for a build.
rm -rf "$folder.partial"
mv -T out "$folder.partial"
mv -T "$folder.partial" "$folder"
