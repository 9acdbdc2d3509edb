#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Clang links AddressSanitizer statically and first, with a weak `__asan_default_options` of its own.
# A weak definition in the program, as a header would have, is therefore ignored without a warning.
# Seen with Debian's clang 14.0.6: "strong: used, weak: ignored".
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cat >probe.c <<'C'
BINDING const char *__asan_default_options(void) { return "help=1"; }
int main(void) { return 0; }
C
outcome() {
  clang-14 -no-pie -fsanitize=address "-DBINDING=$1" probe.c -o probe
  ./probe 2>log
  grep -q 'Available flags' log && echo used || echo ignored
}
strong=$(outcome '') weak=$(outcome '__attribute__((weak))')
echo "strong: $strong, weak: $weak"
[ "$strong" = used ] && [ "$weak" = ignored ]
