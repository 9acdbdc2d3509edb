// SPDX-License-Identifier: Apache-2.0
//! Each format that `cpa-verify` reads gives the same result however its file is saved or named.
//!
//! The files in `tests/stored` are those of commit 9eba40a8, and are never written again.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rand_pcg::Pcg32;

use crate::folder::{Folder, Ran};

/// A command, its exit code, and a part of its output.
const USES: [(&str, i32, &str); 11] = [
    ("cpa-verify", 0, "1 accepted"),
    ("verify phrase.c --recorded .cpa/phrase.jsonl --stop-on-fail", 10, "a long phrase"),
    ("verify lock-loop-bug.c --dictionary tokens.dict --stop-on-fail", 10, "result: FALSE"),
    ("verify old.c --baseline known.jsonl", 0, "PASSED"),
    ("verify weights.h weights.c", 0, "result: TRUE"),
    ("verify sensor.c --specifications sensor.spec", 0, "result: TRUE"),
    ("verify lock-loop.c --predicate --config options.toml", 0, "result: TRUE"),
    ("verify lock-loop-bug.c --option analysis.schedule=schedule.toml", 10, "result: FALSE"),
    (
        "verify lock-loop-bug.c --spec unreach-call.prp --64 --validate-witness violation.yml",
        0,
        "result: FALSE",
    ),
    ("verify lock-loop-bug.yml", 0, "result: FALSE"),
    ("verify -p . --sample 'lookup 1' --cache cache", 0, "lookup.c"),
];
const HOSTILE_NAMES: [&[u8]; 8] = [
    b"plain",
    b"m\xfcller",
    b"Gr\xc3\xb6\xc3\x9fe",
    b"two words",
    b"a*",
    b"it's $(x) `y`",
    b"e\x1b[31m",
    b"=<b>&%41[#",
];

fn stored() -> Folder {
    let folder = Folder::new();
    folder
        .sh(concat!("cp -R '", env!("CARGO_MANIFEST_DIR"), "/tests/stored' project"))
        .expect(0, "");
    folder.file("project/tokens.dict", "\"phrase\"\nword=\"\\x41\"\n");
    folder.file(
        "project/compile_commands.json",
        "[{\"directory\": \".\", \"file\": \"lookup.c\",\n\"command\": \"cc -c lookup.c\"}]\n",
    );
    folder
}

fn run_in(folder: &Folder, name: &[u8], command: &str) -> Ran {
    let output = folder
        .shell(&format!("cd \"$NAME\" && {command}"))
        .env("NAME", OsStr::from_bytes(name))
        .output()
        .unwrap();
    Ran { code: output.status.code().unwrap(), text: String::from_utf8(output.stdout).unwrap() }
}

/// Saves a file again as some editor might.
fn make_untidy(file: &Path, random: &mut Pcg32) {
    let mut bytes = std::fs::read(file).unwrap();
    let comment: &[u8] = match file.extension().and_then(OsStr::to_str) {
        Some("c" | "h") => b"// M\xfcller\n",
        Some("toml" | "yml" | "spec" | "dict") => b"# M\xfcller\n",
        _ => b"",
    };
    if random.random() {
        bytes.extend(comment);
    }
    if random.random() {
        bytes.truncate(bytes.trim_ascii_end().len());
    }
    if random.random() {
        bytes = bytes.split(|&byte| byte == b'\n').collect::<Vec<_>>().join(&b"\r\n"[..]);
    }
    if random.random() {
        bytes.splice(..0, *b"\xef\xbb\xbf");
    }
    std::fs::write(file, bytes).unwrap();
}

#[test]
fn stored_files_open() {
    let folder = stored();
    for (command, code, part) in USES {
        run_in(&folder, b"project", command).expect(code, part);
    }
}

#[test]
fn untidy_files_in_hostile_folders_give_the_same_results() {
    for seed in 0..random_tests::rounds(20) as u64 {
        let (folder, mut random) = (stored(), Pcg32::seed_from_u64(seed));
        for directory in ["project", "project/.cpa"] {
            let mut files = Vec::from_iter(
                folder.join(directory).read_dir().unwrap().map(|it| it.unwrap().path()),
            );
            files.sort();
            files.iter().filter(|it| it.is_file()).for_each(|file| make_untidy(file, &mut random));
        }
        let name =
            [HOSTILE_NAMES[1 + seed as usize % 7], HOSTILE_NAMES.choose(&mut random).unwrap()]
                .concat();
        std::fs::rename(folder.join("project"), folder.join(OsStr::from_bytes(&name))).unwrap();
        for (command, code, part) in USES {
            println!("seed {seed}: {command}");
            run_in(&folder, &name, command).expect(code, part);
        }
    }
}

#[test]
fn what_is_written_about_a_hostile_name_is_read_back() {
    let text = "#include <stdlib.h>\nint t[2];\nint main(int argc, char **argv) { return /* M\u{fc}ller */ getenv(\"A$(B)\") && t[argc + 1]; }\n";
    for (seed, name) in (0..).zip(HOSTILE_NAMES) {
        let folder = Folder::new();
        let source = folder.join(OsStr::from_bytes(&[name, b".c"].concat()));
        std::fs::write(&source, text).unwrap();
        make_untidy(&source, &mut Pcg32::seed_from_u64(seed));
        let run = |command: &str| {
            let ran = run_in(&folder, b".", &format!("P=$(echo *.c); {command}"));
            assert!(!ran.text.contains(|c: char| c == '\x1b' || c > '\u{10ff00}'), "{}", ran.text);
            ran
        };
        let outputs = "--write-baseline b --write-sarif s --write-recorded r --write-dictionary d --reproducers f";
        run(&format!("cc -g -fsanitize=address \"$P\" -o p; verify \"$P\" {outputs} --samples-from \"env 'A\\$(B)=1' ./p 2>/dev/null\"")).expect(0, "result: FALSE");
        for (index, file) in (0..).zip(["b", "r", "d"]) {
            make_untidy(&folder.join(file), &mut Pcg32::seed_from_u64(seed * 3 + index));
        }
        run("verify \"$P\" --baseline b --recorded r --dictionary d").expect(0, "PASSED");
        run("f/*/run.sh p 2>&1 | grep -ao 'AddressSanitizer: [a-z-]*'")
            .expect(0, "global-buffer-overflow");
        let log: serde_json::Value = serde_json::from_str(&folder.read("s")).unwrap();
        let uri = log["runs"][0]["results"][0]["locations"][0]["physicalLocation"]["artifactLocation"]["uri"].as_str();
        assert_eq!(
            plain_text::encode(&report::sarif::path_of(uri.unwrap())),
            [name, b".c"].concat()
        );
    }
}

#[test]
fn a_later_version_is_refused_and_kept() {
    let edits = [
        ("sed -i '1i version = 2' cpa.toml", USES[0].0),
        ("sed -i 's/^{/{\"version\":2,/' .cpa/phrase.jsonl", USES[1].0),
        ("sed -i '1s/^{/{\"version\":2,/' known.jsonl", USES[3].0),
        ("echo '#define CPA_ANSWERS_VERSION 2' >> weights.cpa.h", USES[4].0),
        ("sed -i '1i version 2' sensor.spec", USES[5].0),
        ("sed -i '1i version = 2' options.toml", USES[6].0),
        ("sed -i '1i version = 2' schedule.toml", USES[7].0),
    ];
    for (edit, command) in edits {
        let folder = stored();
        run_in(&folder, b"project", &format!("{edit}; {command}")).expect(1, "upgrade cpa-tools");
        let folder = stored();
        let (_, code, part) = USES.into_iter().find(|it| it.0 == command).unwrap();
        run_in(&folder, b"project", &format!("{}; {command}", edit.replace('2', "1")))
            .expect(code, part);
    }
    let script = format!("{}; verify old.c --write-baseline known.jsonl", edits[2].0);
    run_in(&stored(), b"project", &script).expect(1, "cannot write known.jsonl");
}
