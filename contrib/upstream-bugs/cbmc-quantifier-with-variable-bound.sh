#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# With its default SAT back end, CBMC 6.6.0 replaces a quantifier whose bound is a variable by an
# arbitrary truth value, even if that variable is at most 4. It prints a warning, and then reports a
# failure of a correct program; with the constant 4 as the bound it proves it. A failure of CBMC on a
# contract with such a quantifier therefore shows no bug. Seen: "SUCCESSFUL FAILED", with "warning:
# ignoring forall". Needs a Debian host.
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
int main(void) {
  int a[4];
  unsigned n, i;
  __CPROVER_assume(i < n && n <= 4);
  __CPROVER_assume(__CPROVER_forall { unsigned k; (0 <= k && k < $1) ==> a[k] == 0 });
  __CPROVER_assert(a[i] == 0, "an instance");
}
END
  tool cbmc --no-standard-checks main.c 2>&1 || true
}
verify 4 >constant
verify n >variable
seen=$(sed -n 's/^VERIFICATION //p' constant variable | xargs)
echo "CBMC 6.6.0: $seen"
[ "$seen" = "SUCCESSFUL FAILED" ]
grep -x 'warning: ignoring forall' variable
