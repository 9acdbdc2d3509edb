#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# cbmc 6.6.0 has the option --object-bits, but goto-cc 6.6.0 passes it on to gcc, which fails. Version
# 2.5 of the CBMC starter kit gives it to both, so CBMC 6.6.0 compiles no proof of corePKCS11 as shipped.
# A reader of such Makefiles must expect the option among the flags of the compiler.
# Seen: "cbmc 0, goto-cc 1: unrecognized command-line option". Needs a Debian host.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' | awk '/\/debian\/$/ && !n++')
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror trixie main" >sources
mkdir -p lists/partial
apt=(apt-get -qq -o "Dir::Etc::SourceList=$work/sources" -o Dir::Etc::SourceParts=- -o "Dir::Cache=$work"
  -o "Dir::State::Lists=$work/lists" -o Dir::State::Status=/dev/null -o "APT::Sandbox::User=$(id -un)")
"${apt[@]}" update
"${apt[@]}" download cbmc=6.6.0-4 minisat libc6 libstdc++6 libgcc-s1
for package in *.deb; do dpkg -x "$package" .; done
lib=usr/lib/x86_64-linux-gnu
tool() { $lib/ld-linux-x86-64.so.2 --argv0 "$1" --library-path "$lib:usr/lib" "usr/bin/$1" "${@:2}"; }
echo 'int main(void) { return 0; }' >main.c
checker=0 compiler=0
tool cbmc --object-bits 8 main.c >/dev/null 2>&1 || checker=$?
LC_ALL=C tool goto-cc --object-bits 8 main.c -o program >log 2>&1 || compiler=$?
seen="cbmc $checker, goto-cc $compiler: $(grep -o 'unrecognized command-line option' log)"
echo "CBMC 6.6.0: $seen"
[ "$seen" = "cbmc 0, goto-cc 1: unrecognized command-line option" ]
