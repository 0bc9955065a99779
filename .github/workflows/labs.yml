# Runs one job for each line "Weekly" in tests/e2e/labs.txt. Most other tests need programs or charts
# that you supply; see tests/e2e/LAB/README.md.
name: Labs

on:
  schedule:
    - cron: "43 3 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      labs: ${{ steps.list.outputs.labs }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: List the weekly jobs
        id: list
        run: |
          lines=$(.ci/e2e --weekly)
          labs=$(jq --compact-output --null-input --arg lines "$lines" '$lines | split("\n")')
          echo "labs=$labs" >>"$GITHUB_OUTPUT"

  lab:
    name: ${{ matrix.lab }}
    needs: list
    strategy:
      fail-fast: false
      matrix:
        lab: ${{ fromJSON(needs.list.outputs.labs) }}
    # The hosts lab needs a machine with the cgroup v1 controllers.
    runs-on: ${{ startsWith(matrix.lab, 'hosts') && vars.CGROUP_V1_RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: 360
    # The labs install Debian packages as root and create namespaces.
    container:
      image: rust:bookworm
      options: --privileged
    env:
      RUSTUP_TOOLCHAIN: 1.100.1
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: astral-sh/setup-uv@20cfd1bf945f4377ade1205e4dbc17946fc9a30d # v10.0.1
        with:
          python-version: "3.15"
          activate-environment: true
          enable-cache: false
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none
      - name: Install Rust
        run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - name: Allow Git to read the checkout
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - name: Run the lab
        env:
          LAB: ${{ matrix.lab }}
        run: |
          set -f
          code=0
          # shellcheck disable=SC2086 # LAB has several arguments, and the lab expands their patterns.
          .ci/e2e $LAB || code=$?
          [ "$code" = 77 ] || exit "$code"
          echo "::warning::No test ran, because this runner cannot run the lab. The log has the reason."
