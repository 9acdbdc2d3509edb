#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# CBMC 6.6.0 rejects `s ? s->a : 0` if `a` is an array, although C converts the array to a pointer and
# 0 is a null pointer constant. With a cast it accepts the expression. Seen: "operator ?: not defined
# for types". Needs a Debian host.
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
verify() {
  echo "struct S { short a[3]; } g, *s = &g; int main(void) { void *p = s ? $1 : 0; }" >main.c
  tool cbmc main.c 2>&1 || true
}
verify '(void *)s->a' >cast
verify 's->a' >plain
grep 'VERIFICATION SUCCESSFUL' cast
grep 'operator ?: not defined for types' plain
