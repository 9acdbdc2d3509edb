#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# addnstr(text, n) prints at most n characters, but it also looks at text[n]. So an array of exactly n
# characters is too short. Here that byte exists and Valgrind watches it. Seen with ncurses 6.4 and
# Valgrind 3.19: "addnstr reads the byte after its count".
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cat >probe.c <<'C'
#include <curses.h>
#include <stdlib.h>
#include <string.h>
#include <valgrind/memcheck.h>
int main(void) {
  char *text = memcpy(malloc(4), "abc", 3);
  VALGRIND_MAKE_MEM_NOACCESS(text + 3, 1);
  initscr();
  addnstr(text, 3);
  endwin();
}
C
cc probe.c -o probe -lncurses
TERM=xterm valgrind --quiet --log-file=messages ./probe >screen
grep -A1 'Invalid read of size 1' messages | grep -q waddnstr
echo "addnstr reads the byte after its count"
