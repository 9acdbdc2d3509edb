#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# With its default checks, CBMC 6.6.0 fails `__CPROVER_OBJECT_SIZE(p)` if `p` may lie outside its
# object, but accepts `__CPROVER_POINTER_OFFSET(p)`. So the obvious assumption that brings a pointer
# into bounds is itself an error. Seen: "FAILED SUCCESSFUL", for the size by the moved pointer and by
# the start of the object. Needs a Debian host.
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
long __VERIFIER_nondet_long(void);
char start[9];
int main(void) {
  char *moved = start + __VERIFIER_nondet_long();
  __CPROVER_assume(__CPROVER_POINTER_OFFSET(moved) < __CPROVER_OBJECT_SIZE($1));
  return *moved;
}
END
  { tool cbmc main.c 2>&1 || true; } | sed -n 's/^VERIFICATION //p'
}
seen="$(verify moved) $(verify start)"
echo "CBMC 6.6.0: $seen"
[ "$seen" = "FAILED SUCCESSFUL" ]
