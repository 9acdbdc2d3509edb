#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A failing freopen closes its stream, so the program must not use it again, not even for fclose. But
# glibc does not release the stream's memory. Seen with glibc 2.36 and Valgrind 3.19: "a failed freopen
# leaks its stream".
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cat >probe.c <<'C'
#include <stdio.h>
int main(void) {
  FILE *stream = fopen("probe.c", "r");
  return freopen("missing", "r", stream) != NULL;
}
C
cc probe.c -o probe
valgrind --quiet --leak-check=full --log-file=messages ./probe
grep -A2 'definitely lost' messages | grep -q fopen
echo "a failed freopen leaks its stream"
