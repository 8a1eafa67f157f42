# The tests that need only the SDK, on each system that developers use. The system tests run through .ci/run, on Debian as root.
name: Test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the format check compares with an earlier commit
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 11.0.x
      - run: dotnet build
      - run: dotnet test --no-build
      - run: dotnet pack
      - run: scripts/analyze && scripts/check-format
        if: runner.os == 'Linux'
