// SPDX-License-Identifier: Apache-2.0
//! Compares the failures of calls with what the entries of the specifications require.

use std::path::Path;

use c_spec::{Clause, Entry, Item, Operand, Pointer, Resource};
use cfa::Fault;
use cfa_vm::{Failure, FailureKind};
use test_case::TestCase;

/// The declarations for all calls. Without prototypes, each function accepts any arguments.
const PRELUDE: &str = r#"
    long atol(), calloc(), free(), tmpfile(), opendir(), iconv_open();
    char text[8] = "abc";
    int wide[4] = {'a', 'b'};
    int callback(void) { return 0; }
    long block(void) { return calloc(1L, 8192L); }
    long freed(void) { long pointer = block(); free(pointer); return pointer; }
"#;

/// The functions for which zeroed blocks and small numbers are unsuitable arguments.
const NEEDS_OTHER_ARGUMENTS: &str = "mbsrtowcs wcsrtombs mbsnrtowcs wcsnrtombs free_sized bsearch \
    scandirat scandirat64 \
    scandir scandir64 alphasort alphasort64 versionsort versionsort64 getsockname \
    getpeername getsockopt getaddrinfo getgrouplist";

/// Runs each call in a process of its own, and returns its first failure.
fn failures_of(calls: &[&str]) -> Vec<Option<Failure>> {
    let (mut declarations, mut cases) = (String::new(), String::new());
    for (number, call) in calls.iter().enumerate() {
        let (name, _) = call.split_once('(').unwrap();
        declarations += &format!("long {name}();\n");
        cases += &format!("case {number}: {call}; break;\n");
    }
    let main =
        format!("int main(int argc, char **argv) {{ switch (atol(argv[1])) {{ {cases} }} }}");
    let mut process = crate::load(&[PRELUDE, &declarations, &main].concat());
    let run = |number| {
        let case = TestCase::of_sample(&format!("program {number}"), ".".as_ref()).unwrap();
        process.run(&case.into(), 1_000_000);
        process.machine().failures().first().cloned()
    };
    (0..calls.len()).map(run).collect()
}

/// The names and the entries of all specified functions that the concrete library has.
fn provided_entries() -> Vec<(String, &'static Entry)> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../frontend/c-spec/entries");
    let paths = folder.read_dir().unwrap().map(|file| file.unwrap().path());
    let mut entries = Vec::new();
    for path in paths.filter(|path| path.extension() == Some("spec".as_ref())) {
        for item in c_spec::parse("entries", &std::fs::read_to_string(path).unwrap()).unwrap() {
            let (target, names) = match item {
                Item::Function(entry) => (entry.names[0].clone(), entry.names),
                Item::Alias(alias) => (alias.target, alias.names),
                Item::Structure(_) => continue,
            };
            let entry = c_spec::library::entry(&target).unwrap();
            let provided = names.into_iter().filter(|name| concrete_libc::provides(name));
            entries.extend(provided.map(|name| (name, entry)));
        }
    }
    entries
}

/// The pointer that a clause is about, and a valid argument for that pointer.
fn pointer_of(clause: &Clause) -> Option<(&Pointer, &'static str)> {
    Some(match clause {
        Clause::Reads(place)
        | Clause::Writes(place, _)
        | Clause::Updates(place, _)
        | Clause::MayRead(place)
        | Clause::MayWrite(place) => (&place.pointer, "block()"),
        Clause::Prints(pointer)
        | Clause::Scans(pointer)
        | Clause::Stores { target: pointer, .. } => (pointer, "block()"),
        Clause::Calls { function, .. } => (function, "callback"),
        Clause::Uses(resource, pointer) | Clause::Frees(resource, pointer, _) => match resource {
            Resource::Block => (pointer, "block()"),
            Resource::Stream => (pointer, "tmpfile()"),
            Resource::Handle(kind) if kind == "DIR" => (pointer, r#"opendir(".")"#),
            Resource::Handle(_) => (pointer, r#"iconv_open("", "")"#),
        },
        _ => return None,
    })
}

/// Generates C calls of the function `name` with valid and invalid arguments, each with whether the
/// specification `entry` forbids the call.
fn calls_of(name: &str, entry: &Entry) -> Vec<(String, bool)> {
    // All numbers of a call are equal, and at most one pointer is replaced.
    let call = |number: &str, replacement: Option<(usize, &str)>| {
        let mut arguments = vec![number; entry.parameters.len()];
        for (pointer, valid) in entry.all_clauses().into_iter().filter_map(pointer_of) {
            if let Operand::Argument(parameter) = pointer.operand {
                arguments[parameter.0] = valid;
            }
        }
        if let Some((position, argument)) = replacement {
            arguments[position] = argument;
        }
        format!("{name}({})", arguments.join(", "))
    };
    let mut calls = vec![(call("8L", None), false)];
    for clause in &entry.clauses {
        let Some((pointer, _)) = pointer_of(clause) else { continue };
        let Operand::Argument(parameter) = pointer.operand else { continue };
        let (null, freed) = (Some((parameter.0, "0L")), Some((parameter.0, "freed()")));
        match clause {
            Clause::Calls { .. } => continue,
            Clause::MayRead(_) | Clause::MayWrite(_) => {}
            _ => calls.push((call("8L", freed), true)),
        }
        calls.push((call("8L", null), !pointer.may_be_null));
        if let Clause::Reads(place) | Clause::Writes(place, _) = clause
            && place.may_be_absent
        {
            calls.push((call("0L", null), false));
        }
    }
    calls
}

#[test]
fn each_function_accepts_the_pointers_that_its_entry_accepts() {
    let mut entries = provided_entries();
    entries.retain(|(name, _)| !NEEDS_OTHER_ARGUMENTS.split(' ').any(|listed| listed == name));
    // An unsupported entry need not describe all pointers, and a failed assertion is a failure anyway.
    let is_excluded =
        |clause: &Clause| matches!(clause, Clause::Unsupported(_) | Clause::NeverReturns);
    entries.retain(|(_, entry)| !entry.clauses.iter().any(is_excluded));
    let calls = Vec::from_iter(entries.iter().flat_map(|(name, entry)| calls_of(name, entry)));
    assert!(calls.len() > 1_000);
    let failures = failures_of(&Vec::from_iter(calls.iter().map(|(call, _)| call.as_str())));
    let mut disagreements = Vec::new();
    for ((call, is_forbidden), failure) in calls.iter().zip(failures) {
        if failure.is_some() != *is_forbidden {
            disagreements.push(format!("{call}: {:?}", failure.map(|failure| failure.detail)));
        }
    }
    assert!(disagreements.is_empty(), "{}", disagreements.join("\n"));
}

#[test]
fn sizes_overlaps_and_conditions() {
    let survived = |fault| Some((FailureKind::Fault(fault), true));
    let fatal = |fault| Some((FailureKind::Fault(fault), false));
    let table = [
        ("fgets(text, 8, tmpfile())", None),
        ("fgets(text, -1, tmpfile())", None),
        ("fgets(text, 9, tmpfile())", survived(Fault::OutOfBoundsWrite)),
        ("fread(text, 3L, 3L, tmpfile())", survived(Fault::OutOfBoundsWrite)),
        ("snprintf(text, 9L, \"short\")", survived(Fault::OutOfBoundsWrite)),
        ("snprintf(text, 9L, \"too long\")", fatal(Fault::OutOfBoundsWrite)),
        ("getcwd(0L, 100L)", None),
        ("memcpy(text, 0L, 0L)", survived(Fault::NullDereference)),
        ("memcpy(text, 0L, 1L)", fatal(Fault::NullDereference)),
        ("memcpy(text, text + 4, 4L)", None),
        ("memcpy(text, text + 3, 4L)", survived(Fault::OverlappingCopy)),
        ("strcpy(text + 4, text)", None),
        ("strcpy(text + 3, text)", survived(Fault::OverlappingCopy)),
        ("strncpy(text, text + 2, 3L)", survived(Fault::OverlappingCopy)),
        ("strncat(text, \"d\", -1L)", None),
        ("wmemcpy(wide, wide + 2, 2L)", None),
        ("wcscpy(wide + 1, wide)", survived(Fault::OverlappingCopy)),
        ("isalpha(-1u)", None),
        ("isalpha(256)", fatal(Fault::Precondition)),
        ("tolower(256)", survived(Fault::Precondition)),
        ("ctz(0)", fatal(Fault::Precondition)),
        ("aligned_alloc(16L, 17L)", survived(Fault::Precondition)),
        ("free_sized(block(), 8192L)", None),
        ("free_sized(block(), 1L)", survived(Fault::Precondition)),
    ];
    let failures = failures_of(&table.map(|(call, _)| call));
    for ((call, expected), failure) in table.into_iter().zip(failures) {
        assert_eq!(failure.map(|failure| (failure.kind, failure.is_survived)), expected, "{call}");
    }
}

#[test]
fn only_a_receive_that_discards_needs_no_buffer() {
    // MSG_TRUNC is 32.
    let failures = failures_of(&["recv(99, 0L, 4L, 32)", "recv(99, 0L, 4L, 0)"]);
    assert!(matches!(failures[..], [None, Some(_)]), "{failures:?}");
}
