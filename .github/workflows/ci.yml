# Checked with actionlint. It has never run on GitHub.
name: ci
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true
jobs:
  linux:
    runs-on: ubuntu-24.04
    # The suite installs its browsers and servers from Debian's packages.
    container: rust:1-bookworm
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      # The runner's HOME belongs to another user, and Firefox does not start as root there.
      - run: HOME=/root .ci/run
      - run: HOME=/root CARGO_INCREMENTAL=0 cargo xtask prove slow
        if: github.event_name == 'push'
  smoke:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install
      - run: cargo install --locked --path cli
      - run: studies/scripts/smoke.sh fwit
