#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# gcc 14.2.0 aligns some aggregates less strictly than their atomic parts. With -m32, `_Atomic long
# long` has alignment 8 but a structure of just that has 4; an atomic structure of 8 characters has
# alignment 8 but an array of them has 1. Seen: "8 4 8 1".
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
install() { micromamba create -q -y -p "$work/$1" -c conda-forge "gcc_impl_linux-64=$1" >/dev/null; }
install 14.2.0
cat >probe.c <<'C'
struct counter { _Atomic long long value; };
typedef _Atomic struct { char bytes[8]; } word;
int alignments[] = { _Alignof(_Atomic long long), _Alignof(struct counter), _Alignof(word), _Alignof(word[2]) };
C
seen=$(14.2.0/bin/x86_64-conda-linux-gnu-gcc -m32 -Wno-psabi -S -o - probe.c | awk '$1 == ".long" { print $2 }' | xargs)
echo "gcc 14.2.0: $seen"
[ "$seen" = "8 4 8 1" ]
