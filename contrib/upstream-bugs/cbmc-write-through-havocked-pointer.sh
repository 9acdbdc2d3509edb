#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# CBMC 6.6.0 loses a write through a havocked pointer that the program has found equal to a valid
# one, unless that comparison is the condition of the branch itself. All pointer checks pass, and the
# target is proved unchanged. Seen: "FAILED SUCCESSFUL", for the comparison in the condition and in a
# variable. Needs a Debian host.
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
int x, y;
int main(void) {
  int *p = &y;
  __CPROVER_havoc_object(&p);
  int is_x = p == &x;
  if ($1) {
    *p = 1;
    __CPROVER_assert($2, "after the write");
  }
}
END
  { tool cbmc main.c 2>&1 || true; } | sed -n 's/^VERIFICATION //p'
}
# The write is reachable.
[ "$(verify is_x 0)" = FAILED ]
seen="$(verify 'p == &x' 'x == 0') $(verify is_x 'x == 0')"
echo "CBMC 6.6.0: $seen"
[ "$seen" = "FAILED SUCCESSFUL" ]
