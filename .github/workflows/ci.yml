name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        part: [cpu, lint, processes, timeouts]
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # Tests build the last release.
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 10.0.x
      - uses: actions/cache@v4
        if: matrix.part == 'processes'
        with:
          path: ~/.cache/actorcluster/releases
          key: releases-${{ runner.os }}-${{ hashFiles('.ci/support/release', '.ci/support/releases.tsv') }}
      - run: .ci/run ${{ matrix.part }}

  # The README's two commands, on the systems that .ci/run does not support.
  readme:
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 10.0.x
      - run: dotnet run -c Release --project examples/Quickstart
      - run: dotnet test -c Release
