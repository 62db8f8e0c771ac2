# Checked with actionlint. It has never run on GitHub.
# Looks up the locked dependencies in the RustSec database. New advisories appear without a commit,
# so it also runs every week.
name: audit
on:
  push:
    branches: [main]
    paths: [Cargo.lock]
  pull_request:
    paths: [Cargo.lock]
  schedule:
    - cron: "17 5 * * 1"
permissions:
  contents: read
jobs:
  advisories:
    runs-on: ubuntu-24.04
    container: rust:1-bookworm
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - run: cargo install --locked cargo-audit
      - run: cargo audit
