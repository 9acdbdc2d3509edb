#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# goto-cc 6.6.0 links two strong definitions of a function and keeps the first, so the verdict depends
# on the order of the files. Proofs of aws-c-common rely on this to install stubs, and
# --link-as-goto-cc reproduces it. Seen: "SUCCESSFUL FAILED". Needs a Debian host.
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
echo 'int f(void) { return 1; }' >one.c
echo 'int f(void) { return 2; }' >two.c
echo 'int f(void); int main(void) { __CPROVER_assert(f() == 1, "f"); }' >main.c
verdict() { tool goto-cc main.c "$@" -o program 2>/dev/null && { tool cbmc program || true; } | sed -n 's/^VERIFICATION //p'; }
seen="$(verdict one.c two.c) $(verdict two.c one.c)"
echo "CBMC 6.6.0: $seen"
[ "$seen" = "SUCCESSFUL FAILED" ]
