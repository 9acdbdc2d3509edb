// SPDX-License-Identifier: Apache-2.0
//! Compares the concrete world with glibc. Each program in `programs` is run in both, on the same test case,
//! and must write the same output and end in the same way.

#[cfg(target_arch = "x86_64")]
mod installed;
mod mishaps;
mod pages;
mod processor;
mod random_calls;
mod requirements;
mod snapshots;
mod system;
mod threads;

use std::fs::File;
use std::path::Path;
use std::process::Command;

use cfa::Fault;
use cfa_vm::FailureKind;
use concrete_libc::{Ending, Options, Process};
use test_case::{Entry, EntryKind, INPUT_FILE, TestCase, WORKING_DIRECTORY};

fn case() -> TestCase {
    let mut case = TestCase::of_sample(
        "HOME=/home/user EMPTY= tool -ab one --size=12 file -- -c",
        ".".as_ref(),
    )
    .unwrap();
    case.input = b"12 0x1f -7 3.5e2 word\nsecond line\n\nno newline"[..].into();
    case.add_entry(b"docs/a.txt", Entry::new(EntryKind::File, b"alpha\nbeta\n"[..].into()));
    case.add_entry(b"docs/link", Entry::new(EntryKind::Link, b"a.txt"[..].into()));
    case
}

fn compile(arguments: &[&str], source: &Path, output: &Path) {
    compile_with(&["gcc"], arguments, source, output);
}

fn compile_with(compiler: &[&str], arguments: &[&str], source: &Path, output: &Path) {
    let mut command = Command::new(compiler[0]);
    let status = command
        .args(&compiler[1..])
        .args(["-w", "-D_GNU_SOURCE"])
        .arg(source)
        .args(arguments)
        .arg("-o")
        .arg(output)
        .status();
    assert!(status.unwrap().success());
}

fn run_natively(source: &Path, flags: &[&str], folder: &Path) -> (Ending, String) {
    let (case, program) = (case(), folder.join("native"));
    compile(&[flags, &["-fno-builtin", "-lm", "-lz"]].concat(), source, &program);
    case.write_to(folder).unwrap();
    let text = |bytes: &test_case::Bytes| String::from_utf8(bytes.to_vec()).unwrap();
    let mut command = Command::new(program);
    command.args(case.arguments[1..].iter().map(text)).env_clear();
    for variable in case.environment.iter().map(text) {
        let (name, value) = variable.split_once('=').unwrap();
        command.env(name, value);
    }
    command
        .current_dir(folder.join(WORKING_DIRECTORY))
        .stdin(File::open(folder.join(INPUT_FILE)).unwrap());
    let output = command.output().unwrap();
    (
        Ending::Exit(output.status.code().unwrap() as u8),
        String::from_utf8_lossy(&output.stdout).into_owned(),
    )
}

fn load(text: &str) -> Process {
    let executable = cfa_c::load_executable(text, concrete_libc::provides).unwrap();
    let code = cfa_vm::Code::new(executable.into(), &|_, _| false);
    Process::new(code.into(), Options::default()).unwrap()
}

/// Loads a program that includes headers.
fn load_source(text: &str) -> Process {
    let folder = tempfile::tempdir().unwrap();
    let (source, preprocessed) = (folder.path().join("program.c"), folder.path().join("program.i"));
    std::fs::write(&source, text).unwrap();
    compile(&["-E"], &source, &preprocessed);
    load(&std::fs::read_to_string(preprocessed).unwrap())
}

fn run_concretely(
    compiler: &[&str],
    source: &Path,
    folder: &Path,
    survived: Option<Fault>,
) -> (Ending, String) {
    let preprocessed = folder.join("program.i");
    compile_with(compiler, &["-E"], source, &preprocessed);
    let text = std::fs::read_to_string(preprocessed).unwrap();
    let mut process = load(&text);
    process.observe(true);
    // The second run starts from the snapshot, and must not see what the first has changed.
    process.run(&case().into(), u64::MAX / 2);
    let ending = process.run(&case().into(), u64::MAX / 2);
    for failure in process.machine().failures() {
        assert_eq!(Some(failure.kind), survived.map(FailureKind::Fault), "{failure:?}");
    }
    (ending, String::from_utf8_lossy(&process.observations().output).into_owned())
}

fn compare(name: &str) {
    compare_surviving(name, None);
}

/// Asserts that the test program `name` has the same output and ending in the interpreter as in a
/// native run. The interpreter may report non-fatal faults of the kind `survived`.
fn compare_surviving(name: &str, survived: Option<Fault>) {
    compare_preprocessed(&["gcc"], name, survived);
}

/// Like [`compare_surviving`], where the interpreter gets the headers of the command `compiler`.
fn compare_preprocessed(compiler: &[&str], name: &str, survived: Option<Fault>) {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/it/programs/{name}.c"));
    let folder = tempfile::tempdir().unwrap();
    let (native_ending, native) = run_natively(&source, &[], folder.path());
    let (ending, concrete) = run_concretely(compiler, &source, folder.path(), survived);
    for (number, (line, expected)) in (1..).zip(concrete.lines().zip(native.lines())) {
        assert_eq!(line, expected, "in line {number} of the output");
    }
    assert_eq!((ending, concrete), (native_ending, native));
}

#[test]
fn formatted_input_and_output() {
    compare("formats");
}

#[test]
fn messages_about_bad_options() {
    compare("bad-options");
}

#[test]
fn streams_files_and_directories() {
    compare("files");
}

#[test]
fn strings_numbers_and_patterns() {
    compare("computations");
}

#[test]
fn options_environment_and_control() {
    compare("process");
}

#[test]
fn decompression_and_checksums() {
    compare("zlib");
}

#[test]
fn the_language_itself() {
    compare("language");
}

#[test]
fn a_random_device_has_no_end() {
    compare("random-device");
}

#[test]
fn the_members_of_a_stream() {
    compare("stream-members");
}

#[test]
fn what_a_call_sets_can_be_observed() {
    compare("effects");
}

#[test]
fn a_run_ends_at_an_effect_that_is_not_simulated() {
    let declarations = "int setrlimit(int, void *), madvise(void *, long, int), creat(char *, int),
        flock(int, int), alarm(int); long write(int, void *, long), time(void *), limit[2];";
    for code in [
        "setrlimit(9, limit)",
        r#"setrlimit(1, limit); write(creat("new", 0600), "x", 1)"#,
        "madvise(0, 16, 9)",
        r#"flock(creat("new", 0600), 2); flock(creat("new", 0600), 2)"#,
        "alarm(1); while (time(0)) continue",
    ] {
        let text = format!("{declarations} int main(void) {{ {code}; }}");
        let ending = load(&text).run(&case().into(), 1_000_000);
        assert!(matches!(ending, Ending::Unsupported(..)), "{code}: {ending:?}");
    }
}

#[test]
fn permissions_follow_further_groups_and_the_real_user() {
    let text = r#"int open(char *, int, ...), fchown(int, int, int), setgroups(long, int *);
        int setgid(int), seteuid(int), access(char *, int), eaccess(char *, int), group = 33;
        int main(void) {
            fchown(open("file", 0101, 0640), 0, group);
            if (setgroups(1, &group) || setgid(1) || seteuid(1)) return 1;
            if (open("file", 0) < 0) return 2;
            return access("file", 2) == 0 && eaccess("file", 2) < 0 ? 0 : 3;
        }"#;
    let mut case = case();
    case.peers.is_root = true;
    assert_eq!(load(text).run(&case.into(), 1_000_000), Ending::Exit(0));
}

#[test]
fn what_a_stream_holds_back() {
    compare("buffers");
}

#[test]
fn mappings_and_the_files_of_the_process() {
    compare("mappings");
}

#[test]
fn processes_pipes_signals_and_locks() {
    compare("children");
}

#[test]
fn sockets_events_and_streams_on_memory() {
    compare("channels");
}

#[test]
fn the_bits_of_nans() {
    compare("nans");
}

#[test]
fn wide_and_multibyte_characters() {
    compare("wide");
}

#[test]
fn conversions_that_are_out_of_range() {
    compare_surviving("conversions", Some(Fault::FloatToInteger));
}

#[test]
fn a_run_ends_where_compilers_differ() {
    for value in ["(unsigned)-1.0", "(unsigned long)(argc * 1e30)"] {
        let text = format!("double x; int main(int argc, char **argv) {{ x = {value}; }}");
        let ending = load(&text).run(&case().into(), 10_000);
        assert!(matches!(ending, Ending::Unsupported(..)), "{value}: {ending:?}");
    }
}

#[test]
fn a_run_ends_where_file_systems_differ() {
    let text = r#"int open(const char *, int, ...); long lseek(int, long, int);
        int main(void) { return lseek(open("docs", 0), 0, 2) == 0; }"#;
    let ending = load(text).run(&case().into(), 10_000);
    assert!(matches!(ending, Ending::Unsupported(..)), "{ending:?}");
}
