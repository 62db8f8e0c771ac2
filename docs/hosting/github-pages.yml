# Hosts fwit's page on GitHub Pages: copy this file to .github/workflows/ of your fork, and choose "GitHub Actions" as
# the source under Settings, Pages. Not active here.
name: Host the page
on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read
  pages: write
  id-token: write

concurrency:
  group: pages

jobs:
  host:
    runs-on: ubuntu-latest
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - uses: actions/checkout@v7
      # rust-toolchain.toml chooses the compiler.
      - uses: actions/cache@v5
        with:
          path: |
            ~/.cargo/registry
            target
          key: fwit-${{ hashFiles('Cargo.lock', 'rust-toolchain.toml') }}
      - run: cargo fetch --locked
      - run: cargo xtask dist
      # - run: cargo xtask publish results/*.json.gz
      - uses: actions/upload-pages-artifact@v5
        with:
          path: dist-hosted
      - id: deployment
        uses: actions/deploy-pages@v5
