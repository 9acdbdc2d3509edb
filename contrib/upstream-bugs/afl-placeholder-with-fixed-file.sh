#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# afl-fuzz replaces the argument @@ by the name of its input file, but not if -f names that file: the target
# then gets the two characters, without a warning, and every run reads nothing. Seen with Debian's afl++ 4.04c-4:
# "without -f: a path, with -f: @@".
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
apt-get -qq download afl++=4.04c-4 2>/dev/null
dpkg-deb --extract afl++_*.deb afl
cat >target.c <<'C'
#include <stdio.h>
int main(int argc, char **argv) {
  FILE *log = fopen(LOG, "w");
  return fputs(argv[1], log) < 0;
}
C
cc -DLOG="\"$work/log\"" target.c -o target
mkdir seeds && echo text >seeds/one
export AFL_SKIP_CPUFREQ=1 AFL_I_DONT_CARE_ABOUT_MISSING_CRASHES=1 AFL_NO_AFFINITY=1 AFL_NO_UI=1
argument() {
  rm -rf out
  afl/usr/bin/afl-fuzz -n -E 20 -i seeds -o out "$@" -- ./target @@ >/dev/null
  sed 's|^.*/.*$|a path|' log
}
plain=$(argument) fixed=$(argument -f input.txt)
echo "without -f: $plain, with -f: $fixed"
[ "$plain" = "a path" ] && [ "$fixed" = @@ ]
