// SPDX-License-Identifier: Apache-2.0
//! A run from a snapshot ends like one from the start, and skips the work before the snapshot.

use std::cell::RefCell;
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;

use cfa_vm::{InputId, Instruction, Observer};
use concrete_libc::{Ending, Entry, Options, Process, RealFiles, UnusedBytes};
use test_case::{FailingCall, Part, TestCase};

const MAX_WORK: u64 = 10_000_000;
const DECLARATIONS: &str =
    "void exit(int); void *malloc(unsigned long); void free(void *); int getchar(void);
    unsigned table[64];
    void build(void) { for (unsigned i = 0; i < 50000; i++) table[i % 64] += i; }";
/// Less than `build` takes.
const LITTLE_WORK: u64 = 50_000;

fn process(text: &str, entry: Entry) -> Process {
    let text = format!("{DECLARATIONS} {text}");
    let executable = cfa_c::load_executable(&text, concrete_libc::provides).unwrap();
    let code = cfa_vm::Code::new(executable.into(), &|_, _| false);
    Process::new(code.into(), Options { entry, may_allocation_fail: true, ..Options::default() })
        .unwrap()
}

fn target(body: &str) -> Process {
    let text = format!(
        "int LLVMFuzzerTestOneInput(const unsigned char *data, unsigned long size) {{ {body} return 0; }}
        int main(void) {{ return LLVMFuzzerTestOneInput(0, 0); }}"
    );
    process(&text, Entry::FuzzTarget)
}

fn input(bytes: &[u8]) -> TestCase {
    TestCase { input: bytes.into(), ..TestCase::default() }
}

/// How a run ends, and whether it has skipped `build`.
fn run(process: &mut Process, case: TestCase) -> (Ending, bool) {
    (process.run(&case.into(), MAX_WORK), process.work() < LITTLE_WORK)
}

#[test]
fn a_fuzz_target_builds_its_context_once() {
    let mut process = target("build(); exit(data[2] + size);");
    assert_eq!(run(&mut process, input(&[0, 0, 7])), (Ending::Exit(10), false));
    assert_eq!(run(&mut process, input(&[0, 0, 20, 0, 0])), (Ending::Exit(25), true));
    assert_eq!(run(&mut process, input(&[0, 0])), (Ending::Failed, true));
}

#[test]
fn a_context_that_looks_at_a_real_file_is_built_once_for_all_samples() {
    let body = "int access(const char *, int); int is_missing = access(\"plugins\", 0); build(); exit(data[0] + is_missing);";
    let mut process = target(body);
    let read = Arc::new(|_: &Path| {
        Some(test_case::Entry::new(test_case::EntryKind::File, Default::default()))
    });
    let real_files = RealFiles { read, has_working_directory: true };
    for (byte, is_skipped) in [(3, false), (4, true), (5, true)] {
        let (ending, case) =
            process.run_with_real_files(&input(&[byte]).into(), MAX_WORK, Some(real_files.clone()));
        assert_eq!((ending, process.work() < LITTLE_WORK), (Ending::Exit(byte), is_skipped));
        assert_eq!(case.files.len(), 1);
    }
    assert_eq!(run(&mut process, input(&[7])).0, Ending::Exit(6));
}

#[test]
fn the_snapshot_serves_only_the_sizes_that_pass_the_same_tests() {
    let mut process = target("if (!data || size < 2) exit(1); build(); exit(data[1]);");
    assert_eq!(run(&mut process, input(&[])).0, Ending::Exit(1));
    assert_eq!(run(&mut process, input(&[0, 5])), (Ending::Exit(5), false));
    assert_eq!(run(&mut process, input(&[0, 6, 0])), (Ending::Exit(6), true));
    assert_eq!(run(&mut process, input(&[0])).0, Ending::Exit(1));
}

#[test]
fn a_context_that_depends_on_the_data_is_built_each_time() {
    let mut process = target("table[0] = size; build(); exit(table[0] % 256);");
    let [(first, _), (second, is_skipped)] =
        [&b"a"[..], b"ab"].map(|it| run(&mut process, input(it)));
    assert!(first != second && !is_skipped);
}

#[test]
fn a_context_that_reads_other_input_is_built_each_time() {
    let mut process = target("int first = getchar(); build(); exit(first + data[1]);");
    assert_eq!(run(&mut process, input(&[1, 10])).0, Ending::Exit(11));
    assert_eq!(run(&mut process, input(&[2, 10])), (Ending::Exit(12), false));
}

#[test]
fn the_data_from_a_snapshot_is_allocated_by_no_instruction() {
    let mut process = target("build(); exit(data[size]);");
    for _ in 0..2 {
        assert_eq!(run(&mut process, input(b"a")).0, Ending::Failed);
        assert_eq!(process.machine().failures()[0].related, []);
    }
}

#[test]
fn earlier_calls_start_from_the_snapshot_too() {
    let mut process =
        target("static int sum; if (!sum) build(); sum += data[0]; if (size > 1) exit(sum);");
    run(&mut process, input(&[1]));
    let earlier_inputs = vec![vec![2].into(), vec![3].into()];
    assert_eq!(
        run(&mut process, TestCase { earlier_inputs, ..input(&[4, 0]) }),
        (Ending::Exit(9), true)
    );
}

#[test]
fn a_call_fails_on_either_side_of_the_snapshot() {
    let mut process =
        target("if (!malloc(1)) exit(1); build(); if (!malloc(size)) exit(2); exit(3);");
    let failing = |occurrence| TestCase {
        failure: Some(FailingCall {
            function: "malloc".into(),
            occurrence,
            mishap: Default::default(),
        }),
        ..input(b"a")
    };
    assert_eq!(run(&mut process, input(b"a")).0, Ending::Exit(3));
    assert_eq!(run(&mut process, failing(2)), (Ending::Exit(2), true));
    assert_eq!(run(&mut process, failing(1)).0, Ending::Exit(1));
    assert_eq!(run(&mut process, input(b"a")).0, Ending::Exit(3));
}

#[test]
fn a_late_snapshot_serves_only_changes_of_its_unused_bytes() {
    struct Idle;
    impl Observer for Idle {}

    let text = "int main(void) { int first = getchar(); build(); return first + getchar(); }";
    let (mut process, mut calls) = (process(text, Entry::Main), 0);
    let before_second_read = move |step: &cfa_vm::Step<'_>| {
        calls += u32::from(matches!(step.instruction, Instruction::CallLibrary { .. }));
        calls == 2
    };
    let observer = Rc::new(RefCell::new(Idle));
    assert!(process.run_until(observer, &input(&[1, 2]).into(), MAX_WORK, before_second_read));
    let ranges = std::iter::once(1..2).collect();
    process.keep_late_snapshot(UnusedBytes {
        part: Part::Input,
        input: InputId::new(0),
        ranges,
        copies: Vec::new(),
    });
    assert_eq!(run(&mut process, input(&[1, 9])), (Ending::Exit(10), true));
    assert_eq!(run(&mut process, input(&[3, 9])), (Ending::Exit(12), false));
}
