#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# CBMC 6.6.0 does not model SV-COMP's `__VERIFIER_nondet_memory`. Although its default checks fail the
# call of any other function without a body, it skips this one with no warning, and proves that the
# memory is unchanged. Seen: "FAILED SUCCESSFUL", for another name and for this one. Needs a Debian
# host.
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
  cat >main.c <<END
void $1(void *, unsigned long);
int main(void) {
  int x = 0;
  $1(&x, sizeof x);
  __CPROVER_assert(x == 0, "the memory is unchanged");
}
END
  tool cbmc main.c 2>&1 || true
}
verify fill_memory >other
verify __VERIFIER_nondet_memory >nondet
seen=$(sed -n 's/^VERIFICATION //p' other nondet | xargs)
echo "CBMC 6.6.0: $seen"
[ "$seen" = "FAILED SUCCESSFUL" ]
if grep -i 'warning\|no body' nondet; then exit 1; fi
