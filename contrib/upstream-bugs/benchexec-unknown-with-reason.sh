#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# BenchExec 3.35 accepts a detail in parentheses after `false`, but puts `unknown (reason)` into the
# category of errors. Our tool-info module therefore returns a plain `unknown`.
# Seen: "missing unknown error".
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
python3 -m venv "$work/venv"
"$work/venv/bin/pip" install --quiet benchexec==3.35
seen=$("$work/venv/bin/python" - <<'END'
from benchexec.result import get_result_category
print(*(get_result_category({}, status, []) for status in ["false(valid-free)", "unknown", "unknown (recursion)"]))
END
)
echo "BenchExec 3.35: $seen"
[ "$seen" = "missing unknown error" ]
