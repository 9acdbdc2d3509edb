#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# cbmc 6.6.0 defines the macro `__CPROVER__`, but its compiler goto-cc does not. An assertion under
# `#ifdef __CPROVER__` therefore fails if cbmc reads the source, and vanishes with no warning if
# goto-cc compiles it first. Seen: "FAILED SUCCESSFUL". Needs a Debian host.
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
cat >main.c <<END
int main(void) {
#ifdef __CPROVER__
  __CPROVER_assert(0, "the macro is defined");
#endif
}
END
tool goto-cc main.c -o main.goto
verdict() { { tool cbmc "$1" 2>&1 || true; } | sed -n 's/^VERIFICATION //p'; }
seen="$(verdict main.c) $(verdict main.goto)"
echo "CBMC 6.6.0: $seen"
[ "$seen" = "FAILED SUCCESSFUL" ]
