# SPDX-License-Identifier: Apache-2.0
name: cpa-verify
description: Verify a C program, and report what a change has made worse
branding:
  icon: check-circle
  color: green

inputs:
  arguments:
    description: The arguments of cpa-verify, with the quoting of a shell, such as `-p build src/main.c --timelimit 60s`. Without them, the programs are those of cpa.toml
    default: ""
  since:
    description: Either `auto`, for the version before the pull request or the push, or a git revision that has been fetched. The step then fails only on evidence that the change since then has broken something
    default: ""
  wheel:
    description: The path or URL of a wheel of cpa-tools. Without it the first run builds cpa-verify from source, which takes about a quarter of an hour, and caches the build
    default: ""
  sarif:
    description: Whether to set the output `sarif`. With `since` on a branch, that takes a second run, on the whole program, since code scanning closes each alert that a log lacks
    default: "true"

outputs:
  sarif:
    description: The path of the findings without the reviewed lines, for github/codeql-action/upload-sarif. Empty if a program has no result
    value: ${{ steps.verify.outputs.sarif }}

runs:
  using: composite
  steps:
    - id: cache
      if: inputs.wheel == ''
      shell: bash
      run: '"$GITHUB_ACTION_PATH/contrib/ci/cache-key" >>"$GITHUB_OUTPUT"'
    - id: restore
      if: inputs.wheel == ''
      uses: actions/cache/restore@v6
      with:
        key: ${{ steps.cache.outputs.key }}
        path: ${{ steps.cache.outputs.path }}
    - if: inputs.wheel == '' && steps.restore.outputs.cache-hit != 'true'
      shell: bash
      env:
        CPA_PREFIX: ${{ steps.cache.outputs.path }}
      run: '"$GITHUB_ACTION_PATH/contrib/ci/build"'
    # The build is saved before the verification, since a finding fails the job.
    - if: inputs.wheel == '' && steps.restore.outputs.cache-hit != 'true'
      uses: actions/cache/save@v6
      with:
        key: ${{ steps.cache.outputs.key }}
        path: ${{ steps.cache.outputs.path }}
    - if: inputs.since != ''
      uses: actions/cache/restore@v6
      with:
        key: cpa-verify-${{ github.job }}-${{ github.sha }}-${{ github.run_attempt }}
        restore-keys: cpa-verify-${{ github.job }}-
        path: .git/cpa-verify
    - id: verify
      shell: bash
      # The inputs are variables, so that no shell expands their text.
      env:
        CPA_ARGUMENTS: ${{ inputs.arguments }}
        CPA_PREFIX: ${{ steps.cache.outputs.path }}
        CPA_SARIF: ${{ inputs.sarif }}
        # What the event calls the old version may be outdated, zeros or not fetched, so it stands for `auto`.
        CPA_SINCE: ${{ inputs.since != '' && inputs.since == (github.event.pull_request.base.sha || github.event.before) && 'auto' || inputs.since }}
        CPA_WHEEL: ${{ inputs.wheel }}
      run: '"$GITHUB_ACTION_PATH/contrib/ci/action"'
    - if: ${{ !cancelled() && inputs.since != '' }}
      uses: actions/cache/save@v6
      with:
        key: cpa-verify-${{ github.job }}-${{ github.sha }}-${{ github.run_attempt }}
        path: .git/cpa-verify
