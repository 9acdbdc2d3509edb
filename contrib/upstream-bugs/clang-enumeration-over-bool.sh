#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# clang 23.1.3 converts an integer to an enumeration whose underlying type is bool by keeping its
# lowest bit. C23 demands the conversion to bool, by which 2 becomes 1, as it does with gcc 15.
# Seen: "0 1".
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
micromamba create -q -y -p "$work/clang" -c conda-forge clang=23.1.3 >/dev/null
cat >probe.c <<'C'
enum flag : bool { OFF, ON };
int values[] = { (enum flag)2, (bool)2 };
C
seen=$(clang/bin/clang -std=c23 -S -o - probe.c | awk '$1 == ".long" { print $2 }' | xargs)
echo "clang 23.1.3: $seen"
[ "$seen" = "0 1" ]
