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
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 350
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
          sudo --preserve-env env "PATH=$PATH" .ci/long "${arguments[@]}"
        env:
          ARGUMENTS: ${{ inputs.arguments }}
