// SPDX-License-Identifier: Apache-2.0
//! The programs find their Z3, and refuse any other release.

use crate::folder::Folder;

#[test]
fn another_release_of_z3_is_refused() {
    let folder = Folder::with_program("int main(void) { return 0; }");
    folder.file(
        "z3.c",
        "void Z3_get_version(unsigned *a, unsigned *b, unsigned *c, unsigned *d) \
         { *a = 4; *b = 8; *c = 12; *d = 0; }",
    );
    folder.sh("cc -shared -fPIC z3.c -o z3.so").expect(0, "");
    for program in ["cpa-verify p.c", "cpa-loopabs p.c --emit-program out.c --check"] {
        let ran = folder.sh(&format!("LD_PRELOAD=$PWD/z3.so {program}"));
        ran.expect(1, "Z3 4.8.12 is loaded, but Z3 5.4.1 is required");
        assert!(!ran.text.contains("TRUE"), "{}", ran.text);
    }
}

#[test]
fn z3_is_found_without_cargo() {
    let folder = Folder::with_program("int main(void) { return 0; }");
    folder.sh("env -u LD_LIBRARY_PATH cpa-verify p.c").expect(0, "TRUE");
}
