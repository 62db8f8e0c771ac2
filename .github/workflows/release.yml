# Untested: it has never run on GitHub.
# Builds the release archive, the wheel and the Debian package of a tag, and attaches them to its release.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: write
jobs:
  packages:
    runs-on: ubuntu-24.04
    # The packages need at least the glibc of the system that builds them.
    container: rust:1-bookworm
    steps:
      - uses: actions/checkout@v7
      - run: apt-get update && apt-get install -y gh python3-venv
      - run: cargo xtask package
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --generate-notes target/package/*
        env: { GH_TOKEN: "${{ github.token }}" }
