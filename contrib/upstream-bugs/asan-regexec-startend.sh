#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# With REG_STARTEND, regexec(3) matches a range of bytes and needs no terminator. AddressSanitizer's
# wrapper looks for one all the same, and reports an overflow in a correct program. Seen with gcc
# 12.2.0: "plain: matches, sanitized: reported".
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cat >probe.c <<'C'
#include <regex.h>
#include <stdlib.h>
#include <string.h>
int main(void) {
  char *text = memcpy(malloc(2), "ab", 2);
  regex_t regex;
  regmatch_t range = {.rm_so = 0, .rm_eo = 2};
  regcomp(&regex, "b", 0);
  return regexec(&regex, text, 1, &range, REG_STARTEND);
}
C
cc probe.c -o plain
cc -no-pie -fsanitize=address probe.c -o sanitized
./plain
./sanitized 2>messages || true
grep -q heap-buffer-overflow messages
echo "plain: matches, sanitized: reported"
