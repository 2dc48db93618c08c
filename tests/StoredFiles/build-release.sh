#!/bin/bash
# Builds a release's programs from the git history into FOLDER/vmproxy. They are managed, because a native build takes
# ten minutes. Concurrent calls wait.
# usage: build-release.sh COMMIT FOLDER
set -euo pipefail
commit=$1 folder=$(realpath --canonicalize-missing "$2")
checkout=$(realpath "${0%/*}/../..")
umask 022
mkdir -p "${folder%/*}"
exec 9>"$folder.lock"
flock 9
[ ! -d "$folder" ] || exit 0

# Outside this checkout, whose MSBuild settings would apply to it.
source=$(mktemp -d)
trap 'rm -rf "$source"' EXIT
git -C "$checkout" archive "$commit" global.json 'Directory.*' src | tar -x -C "$source"
cd "$source"
cp "$checkout/scripts/build/Quick.props" .
sed -i 's|<PublishAot>true</PublishAot>|<QuickBuild>Managed</QuickBuild>|' src/*/*.csproj
# The suites set these, and the compiler is slow with them.
unset DOTNET_JITMinOpts DOTNET_TC_CallCounting
options=(
    --configuration Release --verbosity quiet -nodeReuse:false -maxCpuCount:1 -p:RunAnalyzers=false -p:DebugType=none
    -p:GenerateDocumentationFile=false "-p:BeforeMicrosoftNETSdkTargets=$source/Quick.props"
)
# A task of build.ps1 has a compiler server, and stops it afterwards.
[ -n "${SharedCompilationId:-}" ] || options+=(-p:UseSharedCompilation=false)
for project in ProxyService GatewayService VersionManager.Recipes; do
    dotnet publish "src/$project" --use-current-runtime --output out/vmproxy "${options[@]}" >&2 9>&-
done

# Renamed last, so that an interrupted copy is not taken for a build.
rm -rf "$folder.partial"
mv -T out "$folder.partial"
mv -T "$folder.partial" "$folder"
