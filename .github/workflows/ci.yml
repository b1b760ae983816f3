# This workflow is checked with actionlint, but it has never run on GitHub.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    name: ${{ (github.event_name == 'push' || github.event_name == 'pull_request') && 'gate' || 'long tests' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    env:
      IS_CHANGE: ${{ github.event_name == 'push' || github.event_name == 'pull_request' }}
      BASE: ${{ github.event.pull_request.base.sha || github.event.before }}
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # the tests build the released commits
          persist-credentials: false

      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache: false

      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version

      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"

      - uses: actions/setup-node@v6
        with:
          node-version: "26"

      - uses: actions/cache@v5
        with:
          path: build/cache
          key: builds-${{ github.sha }}
          restore-keys: builds-

      - name: Let tests that change to another user reach the checkout
        run: chmod o+x "$HOME"

      # The tests make network namespaces and loop devices, which takes root.
      - name: Run the gate
        if: env.IS_CHANGE == 'true'
        run: |
          git cat-file -e "$BASE^{commit}" || BASE=
          sudo env PATH="$PATH" XDG_CACHE_HOME="$PWD/build/cache" CHANGED_SINCE="$BASE" .ci/run

      # Each night goes on where the last one stopped, until somebody commits a new table.
      - id: jobs
        uses: actions/cache/restore@v5
        if: env.IS_CHANGE != 'true'
        with:
          path: |
            tests/jobs.txt
            tests/server/campaign/MATRIX.md
          key: jobs-${{ hashFiles('tests/jobs.txt') }}-${{ github.run_id }}
          restore-keys: jobs-${{ hashFiles('tests/jobs.txt') }}-

      - name: Run the long tests
        if: env.IS_CHANGE != 'true'
        run: |
          sudo env PATH="$PATH" XDG_CACHE_HOME="$PWD/build/cache" ./dev prepare --ccache
          sudo env PATH="$PATH" XDG_CACHE_HOME="$PWD/build/cache" ./dev test --long 200

      - name: Hand the files back to the runner's user
        if: always()
        run: sudo chown -R "$USER" .

      - uses: actions/cache/save@v5
        if: always() && env.IS_CHANGE != 'true'
        with:
          path: |
            tests/jobs.txt
            tests/server/campaign/MATRIX.md
          key: ${{ steps.jobs.outputs.cache-primary-key }}

      - uses: actions/upload-artifact@v6
        if: failure() || env.IS_CHANGE != 'true'
        with:
          name: results
          path: |
            tests/jobs.txt
            tests/server/campaign/MATRIX.md
            build/*.log
            build/long
