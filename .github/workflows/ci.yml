name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  checks:
    name: ${{ matrix.arguments || 'gate' }}
    strategy:
      fail-fast: false
      matrix:
        # Pushes and pull requests run the gate. Nightly and manual runs have one job for each stage of the full tier.
        arguments: >-
          ${{ fromJSON((github.event_name == 'push' || github.event_name == 'pull_request') && '[""]' ||
          '["all static", "all checker", "all models", "all histories", "all races", "all clusters", "all traces",
          "all reports", "all corpus", "all cli", "all examples", "all latest", "all runtimes", "all package", "all bench"]') }}
    runs-on: ubuntu-latest
    timeout-minutes: 60
    # .ci/install-servers needs root and the packages of Debian 12. The image has the oldest supported major version of Node.
    container:
      image: node:20-bookworm
      # The tests wait for killed servers to disappear, so orphaned processes must be reaped.
      options: --init
    env:
      SCREENSHOTS: /tmp/screenshots
      # This is empty for a push, whose previous commit may have failed the gate.
      GATE_BASE: ${{ github.event.pull_request.base.sha }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # The examples of earlier releases come from their commits.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: npm install --global npm@11
      - run: .ci/run ${{ matrix.arguments }}
      - name: Keep the screenshots of the browser tests
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: screenshots-${{ strategy.job-index }}
          path: ${{ env.SCREENSHOTS }}
          if-no-files-found: ignore
          retention-days: 7

  # The suite needs Linux, so the other systems run only what a new user does first.
  readme:
    name: README on ${{ matrix.system }}
    strategy:
      fail-fast: false
      matrix:
        system: [windows-latest, macos-latest]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      - run: npm ci
      - name: Run the first command, which must find a violation
        shell: pwsh
        run: |
          npx counterpoint check raft --bug vote-not-persisted | Tee-Object -Variable printed
          if ($LASTEXITCODE -eq 1 -and $printed -match 'both lead term') { exit 0 } else { exit 1 }
      - name: Install the tarball and run the examples, with a private server from a keg-only formula
        if: runner.os == 'macOS'
        run: |
          brew install postgresql@17
          npx tsx .ci/tarball-check.ts --readme
      - name: Install the tarball and run the examples, with the server of the runner's image
        if: runner.os == 'Windows'
        run: |
          Get-Service postgresql* | Set-Service -StartupType Manual -Status Running
          npx tsx .ci/tarball-check.ts --readme --postgres postgres://postgres:root@127.0.0.1/postgres
