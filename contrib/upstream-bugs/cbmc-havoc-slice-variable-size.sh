#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# In CBMC 6.6.0, `__CPROVER_havoc_slice` with a size that is no constant leaves the last element of
# the slice unchanged if the object is an array of `int`. It prints no warning, and then proves that
# this element keeps its value; with a constant size it does not. A proof that abstracts
# the writes of a loop in this way can therefore be wrong. Seen: "FAILED SUCCESSFUL". Needs a Debian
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
int a[4];
int main(void) {
  unsigned long n;
  __CPROVER_assume(n >= 1 && n <= 3);
  __CPROVER_havoc_slice(a, $1 * sizeof(int));
  __CPROVER_assert(a[2] == 0, "the last element of the slice is unchanged");
}
END
  tool cbmc main.c 2>&1 || true
}
verify 3 >constant
verify n >variable
seen=$(sed -n 's/^VERIFICATION //p' constant variable | xargs)
echo "CBMC 6.6.0: $seen"
[ "$seen" = "FAILED SUCCESSFUL" ]
