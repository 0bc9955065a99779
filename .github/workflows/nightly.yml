name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    runs-on: ubuntu-24.04
    # Together, the parts can exceed the time limit of one job.
    strategy:
      fail-fast: false
      matrix:
        part: [suite, schemas, page, grammar, crate, faults]
    timeout-minutes: 360
    container:
      image: rust:bookworm
    env:
      RUSTUP_TOOLCHAIN: 1.100.1
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          # The part `faults` compares with an earlier commit.
          fetch-depth: 0
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
      - name: Install Rust
        run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - name: Allow Git to read the checkout
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/nightly ${{ matrix.part }}
