#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Proves one example of the unpacked archive, refutes another, and validates both witnesses.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Usage: expect VERDICT PROGRAM OPTION...
expect() {
  verdict=$1 program=$2
  shift 2
  # The exit code for FALSE is not 0.
  "$here/bin/cpa-verify" --spec "$here/examples/unreach-call.prp" --32 --timelimit 60s \
    "$@" "$here/examples/$program" > "$work/log" 2>&1 || true
  if ! grep "^Verification result: $verdict" "$work/log"; then
    cat "$work/log"
    echo "error: expected $verdict for $program with $*" >&2
    exit 1
  fi
}

"$here/bin/cpa-verify" --version
# This preset needs the solver of the archive.
expect TRUE lock-loop.c --preset predicate --witness "$work/proof.yml"
expect TRUE lock-loop.c --validate-witness "$work/proof.yml"
expect FALSE lock-loop-bug.c --witness "$work/violation.yml"
expect FALSE lock-loop-bug.c --validate-witness "$work/violation.yml"
echo "The smoke test has passed."
