name: Long tests

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      arguments:
        description: Arguments of .ci/long, such as the names of steps. Empty runs all steps.
        default: ""

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}

jobs:
  # Unlike the workflow CI, this job runs all parts on one machine, as a contributor does.
  run:
    if: ${{ !inputs.arguments }}
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The upgrade test builds the last release.
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 10.0.x
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run

  long:
    runs-on: ubuntu-latest
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        job: [1, 2, 3, 4, 5, 6]
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The upgrade tests build earlier releases.
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 10.0.x
      - uses: mamba-org/setup-micromamba@v2
      # Network namespaces, loop devices and apt-get need root.
      - run: |
          read -ra arguments <<<"$ARGUMENTS"
          sudo --preserve-env env "PATH=$PATH" .ci/long ${{ matrix.job }}/${{ strategy.job-total }} "${arguments[@]}"
        env:
          ARGUMENTS: ${{ inputs.arguments }}
