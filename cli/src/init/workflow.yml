# SPDX-License-Identifier: Apache-2.0
# Checks each change with cpa-verify, for the programs in cpa.toml.
name: cpa-verify

# A run on the default branch fills the cache for all pull requests.
on:
  pull_request:
  push:
    branches: [BRANCH]

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - name: Install cpa-verify
        env:
          WHEEL: ${{ vars.CPA_TOOLS_WHEEL }}
        run: |
          python3 -m venv "$RUNNER_TEMP/cpa-tools"
          "$RUNNER_TEMP/cpa-tools/bin/pip" install "${WHEEL:?set the variable CPA_TOOLS_WHEEL to the URL of a wheel of cpa-tools VERSION}"
          echo "$RUNNER_TEMP/cpa-tools/bin" >>"$GITHUB_PATH"
      - name: Build
        run: |
          BUILD
      - uses: actions/cache/restore@v4
        with:
          path: .git/cpa-verify
          key: cpa-verify-${{ github.sha }}-${{ github.run_attempt }}
          restore-keys: cpa-verify-
      - name: Check the change
        env:
          SINCE: ${{ github.event.pull_request.base.sha || github.event.before }}
        run: cpa-verify --since "$SINCE" --github
      - if: ${{ !cancelled() }}
        uses: actions/cache/save@v4
        with:
          path: .git/cpa-verify
          key: cpa-verify-${{ github.sha }}-${{ github.run_attempt }}
