#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Debian's shared zlib calls its own exported functions through the dynamic linker. If a program has a
# helper named adler32, deflateInit calls that helper, with no diagnostic at link time. So a model of
# zlib does not hold for such a program. Seen with zlib1g 1:1.2.13.dfsg-1 and gcc 12.2.0:
# "zlib 1.2.13: 1 call, checksum 7". Needs Debian 12.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
apt-get -qq -o "APT::Sandbox::User=$(id -un)" download zlib1g=1:1.2.13.dfsg-1 zlib1g-dev=1:1.2.13.dfsg-1
for package in *.deb; do dpkg -x "$package" .; done
cat >probe.c <<'C'
#include <stdio.h>
#include <zlib.h>
static int calls;
uLong adler32(uLong sum, const Bytef *bytes, uInt count) {
  calls++;
  return 7;
}
int main(void) {
  z_stream stream = {0};
  if (deflateInit(&stream, Z_DEFAULT_COMPRESSION) != Z_OK) return 1;
  printf("zlib %s: %d call, checksum %lu\n", zlibVersion(), calls, stream.adler);
  deflateEnd(&stream);
}
C
library=$(find "$work" -name libz.so.1)
cc -Iusr/include probe.c "$library" -o probe
seen=$(LD_LIBRARY_PATH=$(dirname "$library") ./probe)
echo "$seen"
[ "$seen" = "zlib 1.2.13: 1 call, checksum 7" ]
