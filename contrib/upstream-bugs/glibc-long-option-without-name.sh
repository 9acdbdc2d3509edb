#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# getopt_long of glibc takes the empty name in `--=VALUE` for an abbreviation. A program with one long option
# therefore accepts it as that option, and starts to reject it when a second one is added. Seen with glibc 2.36:
# "one option: name=x, two options: rejected".
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cat >probe.c <<'C'
#include <getopt.h>
#include <stdio.h>
int main(int argc, char **argv) {
  const struct option options[] = {{"name", required_argument, 0, 'n'}, {SECOND, required_argument, 0, 's'}, {0}};
  if (getopt_long(argc, argv, "", options, 0) == 'n') printf("name=%s", optarg);
  else printf("rejected");
}
C
outcome() { cc -DSECOND="$1" probe.c -o probe && ./probe --=x 2>/dev/null; }
one=$(outcome 0) two=$(outcome '"size"')
echo "$(getconf GNU_LIBC_VERSION): one option: $one, two options: $two"
[ "$one" = name=x ] && [ "$two" = rejected ]
