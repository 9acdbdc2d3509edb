// SPDX-License-Identifier: Apache-2.0
//! Samples, commands and folders describe the same test case.

use std::fs;
use std::process::Command;

use test_case::{Bytes, Entry, EntryKind, Part, SampleError, TestCase, dictionary};

fn bytes(text: &[u8]) -> Bytes {
    text.into()
}

/// A test case with all that a shell treats specially.
fn awkward_case() -> TestCase {
    let mut case = TestCase {
        arguments: vec![
            bytes(b"./program"),
            bytes(b""),
            bytes(b"it's $x \\ *"),
            bytes(b"\xff\n"),
            vec![b'a'; 300].into(),
        ],
        environment: vec![bytes(b"NAME=two words")],
        input: [&b"-%s\\\0"[..], &[0xfe; 100], b"7'"].concat().into(),
        ..TestCase::default()
    };
    case.add_entry(b"-d/a b", Entry::new(EntryKind::File, bytes(b"\x001\n")));
    case
}

/// A shell script that prints all parts of the test case from `awkward_case`.
const ECHO: &str = "#!/bin/sh\nprintf '<%s>' \"$NAME\" \"$@\"; cat - './-d/a b'\n";

fn echoed(case: &TestCase) -> Vec<u8> {
    let strings = case.arguments[1..].iter().map(|argument| [b"<", &**argument, b">"].concat());
    [
        b"<two words>".to_vec(),
        Vec::from_iter(strings.flatten()),
        case.input.to_vec(),
        b"\x001\n".to_vec(),
    ]
    .concat()
}

#[test]
fn a_shell_makes_the_test_case_from_its_commands() {
    let (folder, case) = (tempfile::tempdir().unwrap(), awkward_case());
    fs::write(folder.path().join("echo"), ECHO).unwrap();
    let script = format!(
        "mkdir empty; cd empty; install ../echo program\n{}",
        case.commands(&[bytes(b"HOME")]).join("\n")
    );
    let output = Command::new("bash").args(["-c", &script]).current_dir(&folder).output().unwrap();
    assert_eq!(bytes(&output.stdout), bytes(&echoed(&case)), "{script}");
}

#[test]
fn the_script_of_a_folder_runs_the_test_case() {
    let (folder, case) = (tempfile::tempdir().unwrap(), awkward_case());
    fs::write(folder.path().join("echo"), ECHO).unwrap();
    case.write_to(&folder.path().join("case")).unwrap();
    let mut command = Command::new("bash");
    let output = command
        .args(["-c", "install echo program; bash case/run.sh program"])
        .current_dir(&folder)
        .output()
        .unwrap();
    assert_eq!(bytes(&output.stdout), bytes(&echoed(&case)));
}

#[test]
fn no_entry_is_written_outside_its_folder() {
    let (folder, mut case) = (tempfile::tempdir().unwrap(), TestCase::default());
    let entry = Entry::new(EntryKind::File, Bytes::default());
    std::sync::Arc::make_mut(&mut case.files).insert(bytes(b"../harmless"), entry);
    assert!(case.write_to(folder.path()).is_err());
    assert!(!folder.path().join("harmless").exists());
}

#[test]
fn a_sample_reads_the_files_that_it_names() {
    let folder = tempfile::tempdir().unwrap();
    fs::create_dir(folder.path().join("docs")).unwrap();
    for name in ["docs/a", "in", "other"] {
        fs::write(folder.path().join(name), name).unwrap();
    }
    let case = TestCase::of_sample("A='1 2' tool -r docs missing <in", folder.path()).unwrap();
    assert_eq!(case.environment, [bytes(b"A=1 2")]);
    assert_eq!(case.arguments, [&b"tool"[..], b"-r", b"docs", b"missing"].map(bytes));
    assert_eq!(case.input, bytes(b"in"));
    assert_eq!(case.part(&Part::File(bytes(b"docs/a"))), Some(&bytes(b"docs/a")));
    assert_eq!(case.files.len(), 2);

    let error = |command| TestCase::of_sample(command, folder.path()).unwrap_err();
    assert!(matches!(error("tool | less"), SampleError::Operator(_)));
    assert!(matches!(error("tool < missing"), SampleError::File(..)));
    assert!(matches!(error("A=1"), SampleError::NoProgram));
    assert!(matches!(error("tool 'a"), SampleError::Quoting));
}

#[test]
fn a_printed_dictionary_is_read_again() {
    let tokens =
        dictionary::parse("# keywords\n\nkw1=\"if\"\n\"\\x00\\\"\\\\\"\nlevel@1=\"a=b\"\n")
            .unwrap();
    assert_eq!(tokens, [&b"if"[..], b"\0\"\\", b"a=b"].map(bytes));
    assert_eq!(dictionary::parse(&dictionary::print(&tokens)).unwrap(), tokens);
    assert_eq!(dictionary::parse("\"a\"\nb\n").unwrap_err().line, 2);
}
