// SPDX-License-Identifier: Apache-2.0
//! Differential testing of files and streams: `programs/random-calls.c` makes a random sequence of calls for
//! each seed, natively and in the simulated process. Each call must have the same result, `errno` and data.
//!
//! A run may end at a call that is not simulated; the calls before it must agree all the same.

use std::collections::BTreeMap;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;

use concrete_libc::Ending;
use test_case::{Entry, EntryKind, TestCase, WORKING_DIRECTORY};

use crate::{compile, load_source};

/// The number of seeds in a long run.
const SEEDS: usize = 500;
/// The user of the native runs if root runs the test, since the simulated one is an ordinary user.
const NOBODY: u32 = 65_534;
/// How many calls before a difference are shown.
const CONTEXT: usize = 200;

fn case_for(seed: usize) -> TestCase {
    let mut case = TestCase::default();
    case.arguments.push(seed.to_string().as_bytes().into());
    let text = Vec::from_iter(
        (0..2000).flat_map(|it| format!("{it}{}", [' ', '\n'][it % 7 / 6]).into_bytes()),
    );
    case.add_entry(b"top/b", Entry::new(EntryKind::File, text.into()));
    case.add_entry(b"top/d/a", Entry::new(EntryKind::File, b"12 word\n"[..].into()));
    case
}

/// The lines that `program` prints, in a new folder within `parent`.
fn run_natively(program: &Path, case: &TestCase, seed: usize, parent: &Path) -> String {
    let folder = parent.join(seed.to_string());
    case.write_to(&folder).unwrap();
    let (directory, mut command) = (folder.join(WORKING_DIRECTORY), Command::new(program));
    if parent.metadata().unwrap().uid() == 0 {
        let names = case.files.keys().map(|name| str::from_utf8(name).unwrap());
        for name in names.chain(["."]) {
            chown(directory.join(name), Some(NOBODY), Some(NOBODY)).unwrap();
        }
        command.uid(NOBODY).gid(NOBODY);
    }
    let output = command.arg(seed.to_string()).current_dir(directory).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.success(), "seed {seed} ends natively with {}:\n{text}", output.status);
    remove_tree(&folder);
    text
}

/// Removes a directory, whatever permissions a run has left in it.
fn remove_tree(directory: &Path) {
    std::fs::set_permissions(directory, PermissionsExt::from_mode(0o700)).unwrap();
    for entry in directory.read_dir().unwrap().map(Result::unwrap) {
        match entry.file_type().unwrap().is_dir() {
            true => remove_tree(&entry.path()),
            false => std::fs::remove_file(entry.path()).unwrap(),
        }
    }
    std::fs::remove_dir(directory).unwrap();
}

#[test]
fn random_sequences_of_calls_agree_with_linux() {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/programs/random-calls.c");
    let folder = tempfile::tempdir().unwrap();
    std::fs::set_permissions(&folder, PermissionsExt::from_mode(0o755)).unwrap();
    let program = folder.path().join("native");
    compile(&["-fno-builtin", "-DNATIVE"], &source, &program);
    let mut process = load_source(&std::fs::read_to_string(source).unwrap());
    process.observe(true);

    let (mut compared, mut made, mut obstacles) = (0, 0, BTreeMap::<_, usize>::new());
    let mut differences = Vec::new();
    for seed in 0..random_tests::rounds(SEEDS) {
        let case = case_for(seed);
        let native = run_natively(&program, &case, seed, folder.path());
        let ending = process.run(&case.into(), 1 << 30);
        let simulated = String::from_utf8_lossy(&process.observations().output);
        let (native, simulated) =
            (Vec::from_iter(native.lines()), Vec::from_iter(simulated.lines()));
        let common = native.iter().zip(&simulated).take_while(|(one, other)| one == other).count();
        (compared, made) = (compared + common, made + native.len());
        match ending {
            Ending::Exit(0) if native == simulated => {}
            Ending::Unsupported(what, _) if common == simulated.len() => {
                *obstacles.entry(what).or_default() += 1;
            }
            _ => differences.push(format!(
                "seed {seed}:\n{}\nLinux:     {}\nsimulated: {}\n",
                native[common.saturating_sub(CONTEXT)..common].join("\n"),
                native.get(common).unwrap_or(&"(ends)"),
                simulated.get(common).map_or_else(
                    || format!("{ending:?}, {:?}", process.machine().failures().last()),
                    ToString::to_string
                ),
            )),
        }
    }
    println!("{compared} of {made} calls compared; the runs end at {obstacles:#?}");
    assert!(
        differences.is_empty(),
        "{} seeds differ\n{}",
        differences.len(),
        differences.join("\n")
    );
    assert!(compared > made / 10 * 9, "too many runs end early");
}
