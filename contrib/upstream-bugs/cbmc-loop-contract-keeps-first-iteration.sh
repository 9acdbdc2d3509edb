#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# CBMC 6.6.0 knows more after a loop with a contract than the invariant says. It runs the first iteration
# from the real state, so what that iteration shows about unchanged data stays known. Below, the invariant
# `i <= 100` does not imply the assertion, yet it is proved. The same assertion fails if only the second
# iteration would show it. So a proof that passes with CBMC may need a stronger invariant in a tool that
# applies the rule of Hoare logic; docs/guides/contracts.md lists this. Seen: "SUCCESSFUL FAILED". Needs a Debian
# host with gcc.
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
int nondet_int(void);
int main(void) {
  int stop = nondet_int();
  unsigned i;
  for (i = 0; i < 100; i++)
    __CPROVER_assigns(i) __CPROVER_loop_invariant(i <= 100)
    if (stop && i >= $1) break;
  __CPROVER_assert(!stop || i == $1, "the loop stops at once");
}
END
  tool goto-cc main.c -o main.goto
  tool goto-instrument --apply-loop-contracts main.goto abstract.goto >/dev/null
  tool cbmc abstract.goto | sed -n 's/^VERIFICATION //p' || true
}
seen="$(verify 0) $(verify 1)"
echo "CBMC 6.6.0: $seen"
[ "$seen" = "SUCCESSFUL FAILED" ]
