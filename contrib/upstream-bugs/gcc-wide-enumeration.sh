#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# If one enumerator exceeds INT_MAX, gcc 14.2.0 gives the others the type of the enumeration (the rule
# of C23) even with -std=gnu11, while gcc 12.4.0 keeps `int`. Seen for `SMALL - 2 > 0`:
# "gcc 12.4.0: 0, gcc 14.2.0: 1".
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
install() { micromamba create -q -y -p "$work/$1" -c conda-forge "gcc_impl_linux-64=$1" >/dev/null; }
echo 'enum { LARGE = 0x80000000u, SMALL = 1 }; int main(void) { return SMALL - 2 > 0; }' >probe.c
for version in 12.4.0 14.2.0; do
    install $version
    $version/bin/x86_64-conda-linux-gnu-gcc -std=gnu11 probe.c -o probe-$version
done
old=0 new=0
./probe-12.4.0 || old=$?
./probe-14.2.0 || new=$?
echo "gcc 12.4.0: $old, gcc 14.2.0: $new"
[ $old = 0 ] && [ $new = 1 ]
