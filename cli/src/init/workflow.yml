# SPDX-License-Identifier: Apache-2.0
# Checks each change with cpa-verify, for the programs in cpa.toml.
name: cpa-verify

# A run on the default branch fills the caches for all pull requests.
on:
  pull_request:
  push:
    branches: [<BRANCH>]

permissions:
  contents: read

env:
  # The first run builds this commit of cpa-tools, which takes about a quarter of an hour.
  CPA_TOOLS_URL: "<URL>"
  CPA_TOOLS_COMMIT: "<COMMIT>"
  # If the repository has this variable, its wheel is installed instead. Pull requests from forks get no variables.
  CPA_TOOLS_WHEEL: ${{ vars.CPA_TOOLS_WHEEL }}

jobs:
  check:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          submodules: recursive
      - id: tools
        if: env.CPA_TOOLS_WHEEL == ''
        uses: actions/cache/restore@v6
        with:
          path: ${{ runner.temp }}/cpa-tools
          key: cpa-tools-ubuntu-24.04-${{ runner.arch }}-${{ env.CPA_TOOLS_COMMIT }}
      - name: Install cpa-verify
        run: |
          if [ ! -x "$RUNNER_TEMP/cpa-tools/bin/cpa-verify" ]; then
            package=${CPA_TOOLS_WHEEL:-git+${CPA_TOOLS_URL:?set it in this workflow}@${CPA_TOOLS_COMMIT:?set it in this workflow}}
            python3 -m venv "$RUNNER_TEMP/cpa-tools"
            "$RUNNER_TEMP/cpa-tools/bin/pip" install "$package"
          fi
          # The Python of this environment must not replace that of the project's build.
          mkdir -p "$RUNNER_TEMP/cpa-bin"
          ln -sf "$RUNNER_TEMP/cpa-tools/bin/cpa-verify" "$RUNNER_TEMP/cpa-bin"
          echo "$RUNNER_TEMP/cpa-bin" >>"$GITHUB_PATH"
      # The build is saved now, since a finding fails the job.
      - if: env.CPA_TOOLS_WHEEL == '' && steps.tools.outputs.cache-hit != 'true'
        uses: actions/cache/save@v6
        with:
          path: ${{ runner.temp }}/cpa-tools
          key: ${{ steps.tools.outputs.cache-primary-key }}
      - name: Find the old version
        id: old
        run: |
          since=$(
          <REVISION>
          )
          echo "since=$since" >>"$GITHUB_OUTPUT"
      - name: Build
        run: |
          <BUILD>
      - id: results
        uses: actions/cache/restore@v6
        with:
          path: .git/cpa-verify
          key: cpa-verify-${{ github.sha }}-${{ github.run_attempt }}
          restore-keys: cpa-verify-
      - name: Check the change
        env:
          SINCE: ${{ steps.old.outputs.since }}
        run: |
          if [ -n "$SINCE" ]; then
            cpa-verify --since "$SINCE" --github
          else
            # The exit code 20 is for open checks, which are no evidence of a bug.
            cpa-verify --github || [ $? = 20 ]
          fi
      - if: ${{ !cancelled() && steps.results.outcome == 'success' && steps.old.outputs.since != '' }}
        uses: actions/cache/save@v6
        with:
          path: .git/cpa-verify
          key: ${{ steps.results.outputs.cache-primary-key }}
