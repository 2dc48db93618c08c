#!/bin/bash
# Builds a release's vmrecipe from the git history. The build is not native, because that would take minutes.
# usage: build-program.sh COMMIT FOLDER
set -euo pipefail
commit=$1 folder=$2
# Outside this checkout, whose MSBuild settings would apply to it.
source=$(mktemp -d)
trap 'rm -rf "$source"' EXIT
git -C "${0%/*}/../.." archive "$commit" global.json 'Directory.*' src | tar -x -C "$source"
cd "$source"
umask 022
# The suites set these, and the compiler is slow with them.
unset DOTNET_JITMinOpts DOTNET_TC_CallCounting
dotnet build src/VersionManager.Recipes --configuration Release --verbosity quiet --disable-build-servers \
    -p:PublishAot=false -p:TieredPGO=false -p:RunAnalyzers=false -p:GenerateDocumentationFile=false -p:DebugType=none >&2
# Renamed last, so that an interrupted copy is not taken for a build.
mkdir -p "$folder.partial"
cp -rT src/VersionManager.Recipes/bin/Release/net*.0 "$folder.partial"
mv -T "$folder.partial" "$folder"
