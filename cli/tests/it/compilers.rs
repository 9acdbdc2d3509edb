// SPDX-License-Identifier: Apache-2.0
//! What gcc 15, gcc 16 and clang add, with their own headers. A test skips the compilers that are
//! not installed; `tests/programs/c23` needs none.

use std::path::Path;
use std::process::Command;

use crate::targets::{assert_has, run, verify};

/// The installed compilers among these that implement C23. Debian 12 has none, so none is required.
fn current(names: &[&str]) -> Vec<String> {
    let is_current = |cc: &String| {
        let mut command = Command::new(cc);
        command.args(["-std=gnu23", "-fsyntax-only", "-x", "c", "/dev/null"]);
        let is_current = command.output().is_ok_and(|output| output.status.success());
        if !is_current {
            eprintln!("skipping the tests of {cc}, which is not installed or lacks C23");
        }
        is_current
    };
    names.iter().map(|&name| name.to_owned()).filter(is_current).collect()
}

const ALL: [&str; 3] = ["gcc-15", "gcc-16", "clang"];

#[test]
fn the_c23_programs_that_are_proved_pass_when_compiled() {
    let scratch = tempfile::tempdir().unwrap();
    let binary = scratch.path().join("program");
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/programs/c23");
    for path in std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        let text = std::fs::read_to_string(&path).unwrap();
        let Some(names) = text.lines().find_map(|line| line.strip_prefix("// compilers: ")) else {
            continue;
        };
        for cc in current(&Vec::from_iter(names.split(' '))) {
            let mut command = Command::new(&cc);
            command.args(["-std=gnu23", "-w", "-D__VERIFIER_assert(...)=assert((__VA_ARGS__))"]);
            command.args(["-include", "assert.h", "-o"]).arg(&binary).arg(&path);
            // An earlier clang lacks some of the builtins.
            if command.output().unwrap().status.success() {
                assert!(Command::new(&binary).status().unwrap().success(), "{cc} {path:?}");
                assert_has(&verify(&text, &["--cc", &cc, "-std=gnu23"]), "result: TRUE");
            } else {
                assert!(cc.starts_with("clang"), "{cc} rejects {path:?}");
            }
        }
    }
}

#[test]
fn type_generic_headers_work() {
    let text = "#include <assert.h>
        #include <stdatomic.h>
        #include <tgmath.h>
        struct rgb { char part[3]; };
        int main(void) {
          atomic_int count = 1;
          atomic_flag flag = ATOMIC_FLAG_INIT;
          _Atomic struct rgb colour;
          atomic_store(&colour, ((struct rgb){ { 1, 2, 3 } }));
          struct rgb seen = atomic_load(&colour);
          assert(atomic_fetch_add(&count, 2) == 1 && count == 3 && seen.part[2] == 3);
          assert(!atomic_flag_test_and_set(&flag));
          assert(atomic_flag_test_and_set(&flag));
          assert(sizeof sqrt(4.f) == 4 && sizeof fmax(1.f, 2) == 8 && fabs(-16777217) == 16777217);
          assert(sqrt(4.f) == 2 && floor(2.5) == 2);
        }";
    for cc in current(&ALL).into_iter().chain(["gcc".into()]) {
        assert_has(&verify(text, &["--cc", &cc]), "result: TRUE");
    }
}

#[test]
fn data_is_embedded() {
    let text = "const unsigned char own[] = {\n#embed __FILE__ limit(100)\n};
        int main(void) { return own[own[0] == 'c' && own[6] == 'u' ? 99 : 100]; }";
    for cc in current(&ALL) {
        assert_has(&verify(text, &["--cc", &cc, "-std=gnu23"]), "result: TRUE");
    }
}

#[test]
fn gcc_15_clears_a_union_on_request() {
    let text = "int main(void) { union { char c; long l[9]; } u = {0}; return 1 / !u.l[5]; }";
    for cc in current(&ALL[..2]) {
        assert_has(&verify(text, &["--cc", &cc]), "result: FALSE");
        assert_has(
            &verify(text, &["--cc", &cc, "-fzero-init-padding-bits=unions"]),
            "result: TRUE",
        );
    }
}

#[test]
fn precompiled_headers_are_read_from_their_sources() {
    let builds = [
        // CMake with gcc, and with clang.
        ("stub.c", "-x c-header -include pch/p.h -o out/p.h.gch", "-Winvalid-pch -include pch/p.h"),
        (
            "stub.c",
            "-fpch-instantiate-templates -Xclang -emit-pch -x c-header -o out/p.h.pch",
            "-Xclang -include-pch -Xclang out/p.h.pch -Xclang -include -Xclang pch/p.h",
        ),
        // Meson with gcc, and with clang.
        ("pch/p.h", "-o out/p.h.gch", "-Iout -fpch-preprocess -include p.h"),
        ("pch/p.h", "-o out/p.h.pch", "-include-pch out/p.h.pch"),
    ];
    for (source, building, using) in builds {
        let folder = tempfile::tempdir().unwrap();
        let entries = [(source, building), ("a.c", using)].map(|(file, flags)| {
            format!(r#"{{"directory": ".", "file": "{file}", "command": "cc {flags} -c {file}"}}"#)
        });
        for (name, text) in [
            ("compile_commands.json", format!("[{}]", entries.join(",")).as_str()),
            ("out/other", ""),
            ("stub.c", ""),
            ("pch/p.h", "enum { N = 4 };"),
            ("a.c", "int table[N]; int main(void) { return table[3]; }"),
        ] {
            let path = folder.path().join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        }
        let output = run(folder.path(), &["-p", "."]);
        assert_has(&output, "result: TRUE");
        assert!(!output.contains("left out"), "{output}");
    }
}
