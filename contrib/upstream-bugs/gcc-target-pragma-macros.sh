#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# In gcc 12.4.0, `#pragma GCC target("avx2")` defines __AVX2__ when a file is compiled, but not when it
# is only preprocessed, so the output of `-E` is another program. gcc 14.2.0 defines it in both cases.
# Seen, compiled directly and after `-E`: "1 0" with 12.4.0, and "1 1" with 14.2.0.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cat >probe.c <<'C'
#pragma GCC target("avx2")
#ifdef __AVX2__
int is_defined = 1;
#else
int is_defined = 0;
#endif
C
observe() {
  micromamba create -q -y -p "$work/$1" -c conda-forge "gcc_impl_linux-64=$1" >/dev/null
  local gcc=$1/bin/x86_64-conda-linux-gnu-gcc
  "$gcc" -E -o probe.i probe.c
  for file in probe.c probe.i; do
    "$gcc" -fno-zero-initialized-in-bss -S -o - "$file" | awk '$1 == ".long" { print $2 } $1 == ".zero" { print 0 }'
  done | xargs
}
old=$(observe 12.4.0)
new=$(observe 14.2.0)
echo "gcc 12.4.0: $old; gcc 14.2.0: $new"
[ "$old" = "1 0" ] && [ "$new" = "1 1" ]
