# Copy to .github/workflows/, and Upgrade.Tests.ps1 to tests/. Set the repository variable VERSIONMANAGER_PACKAGES to the URL of a
# folder with the files from VersionManager's out/package.
name: Upgrade test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  upgrade:
    # A virtual machine with sudo, PowerShell and Pester. A job container lacks the privileges for a testbed.
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5

      - name: Install the programs
        run: |
          sudo apt-get update
          sudo apt-get install --yes iproute2 nftables openssh-server rsync redis-server
          # Docker brings its own runc, which conflicts with the package.
          command -v runc || sudo apt-get install --yes runc

      - name: Download VersionManager
        env:
          PACKAGES: ${{ vars.VERSIONMANAGER_PACKAGES }}
        run: |
          mkdir "$RUNNER_TEMP/packages"
          cd "$RUNNER_TEMP/packages"
          curl -fsSLO "${PACKAGES:?Set the repository variable VERSIONMANAGER_PACKAGES}/SHA256SUMS"
          grep -o 'VersionManager[^ ]*\.nupkg$' SHA256SUMS | xargs -I {} curl -fsSLO "$PACKAGES/{}"
          sha256sum --check --ignore-missing SHA256SUMS

      - name: Install VersionManager
        run: |
          sudo pwsh -Command "Register-PSResourceRepository packages '$RUNNER_TEMP/packages' -Trusted"
          sudo pwsh -Command 'Install-PSResource VersionManager.Testbed -Repository packages -Quiet'

      - name: Test the upgrade
        run: |
          sudo pwsh -Command 'Invoke-Pester tests/Upgrade.Tests.ps1 -CI -Output Detailed'

      - name: Keep the logs
        if: failure()
        uses: actions/upload-artifact@v5
        with:
          name: testbed-logs
          path: testbed-logs
