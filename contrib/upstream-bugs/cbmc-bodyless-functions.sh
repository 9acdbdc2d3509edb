#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# In CBMC 6.6.0, --unwinding-assertions also fails the call of a function without a body, even in a
# program without loops or assertions. "VERIFICATION FAILED" alone therefore shows no bug, and
# contrib/tools.toml reads the violated property instead. Seen: "SUCCESSFUL FAILED", with "no body
# for callee f". Needs a Debian host.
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
echo 'void f(void); int main(void) { f(); }' >main.c
check() { tool cbmc --no-standard-checks --stop-on-fail "$@" main.c 2>&1 || true; }
check >without
check --unwinding-assertions >with
seen=$(sed -n 's/^VERIFICATION //p' without with | xargs)
echo "CBMC 6.6.0: $seen"
[ "$seen" = "SUCCESSFUL FAILED" ]
grep -x ' *no body for callee f' with
