#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# AddressSanitizer allocates one byte for malloc(0), so it misses an access to the first byte of an
# empty object, such as the empty input of a fuzz target. Seen with gcc 12.2.0:
# "size 0: not reported, size 1: reported".
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cat >probe.c <<'C'
#include <stdlib.h>
int main(int argc, char **argv) {
  size_t size = atoi(argv[1]);
  char *object = malloc(size);
  object[size] = 1;
  free(object);
}
C
cc -O0 -no-pie -fsanitize=address probe.c -o probe
outcome() { ./probe "$1" 2>/dev/null && echo "not reported" || echo reported; }
empty=$(outcome 0) small=$(outcome 1)
echo "size 0: $empty, size 1: $small"
[ "$empty" = "not reported" ] && [ "$small" = reported ]
