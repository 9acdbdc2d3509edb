#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The manual pages say that Linux accepts null for the time of gettimeofday(2) and for the arguments
# of execve(2), and both calls work. glibc declares these parameters `nonnull`, so
# UndefinedBehaviorSanitizer reports them. Seen with glibc 2.36 and gcc 12.2.0:
# "gettimeofday: works, reported" and "execve: works, reported".
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cat >probe.c <<'C'
#include <string.h>
#include <sys/time.h>
#include <unistd.h>
int main(int argc, char **argv) {
  void *volatile null = NULL;
  struct timezone zone;
  if (strcmp(argv[1], "gettimeofday") == 0) return gettimeofday(null, &zone);
  return execve("./empty", null, null);
}
C
echo 'int main(void) { return 0; }' | cc -x c - -o empty
cc -O0 -fsanitize=nonnull-attribute probe.c -o probe
for function in gettimeofday execve; do
  ./probe "$function" 2>messages
  grep -q "declared to never be null" messages
  echo "$function: works, reported"
done
