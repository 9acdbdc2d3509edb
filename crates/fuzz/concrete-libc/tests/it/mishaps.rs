// SPDX-License-Identifier: Apache-2.0
//! Short counts and interruptions are offered only where Linux can give them, and a native build repeats them.

use std::process::Command;

use concrete_libc::{Ending, FailureShim};
use test_case::{FailingCall, Mishap, TestCase};

use crate::{compile, load_source};

/// A program whose exit status is 100 plus `errno` if `call` fails, and otherwise its result. A
/// child writes to the pipe `ends`, but only after the parent has begun to wait.
fn program(flags: &str, call: &str) -> String {
    format!(
        r#"#include <errno.h>
        #include <poll.h>
        #include <signal.h>
        #include <stdio.h>
        #include <unistd.h>
        static volatile sig_atomic_t is_handled;
        static void handle(int number) {{ is_handled = 1; }}
        int main(void) {{
            int ends[2], file = fileno(tmpfile());
            char bytes[8] = "1234567";
            sigaction(SIGUSR1, &(struct sigaction){{.sa_handler = handle, .sa_flags = {flags}}}, 0);
            pipe(ends);
            if (fork() == 0) _exit(dprintf(ends[1], "abc\n"));
            long result = {call};
            return result < 0 ? 100 + errno * is_handled : result;
        }}"#
    )
}

/// The short counts and interruptions that the run of a program offers, each with its exit status.
fn mishaps_of(text: &str) -> Vec<(FailingCall, u8)> {
    let mut process = load_source(text);
    process.observe(true);
    process.run(&TestCase::default().into(), 1_000_000);
    let calls = process.observations().fallible_calls.clone().into_iter().map(|(_, call)| call);
    let run = |call: FailingCall| {
        let case = TestCase { failure: Some(call.clone()), ..TestCase::default() };
        let Ending::Exit(status) = process.run(&case.into(), 1_000_000) else { panic!("{text}") };
        (call, status)
    };
    calls.filter(|call| call.mishap != Mishap::Error).map(run).collect()
}

#[test]
fn a_native_build_repeats_each_mishap() {
    let interruption = (Mishap::Interruption(libc::SIGUSR1), 100 + libc::EINTR as u8);
    for (flags, call, expected) in [
        ("0", "write(file, bytes, 8)", (Mishap::ShortCount, 1)),
        ("0", "read(ends[0], bytes, 8)", interruption),
        ("0", r#"fgets(bytes, 8, fdopen(ends[0], "r")) ? 0 : -1"#, interruption),
        ("SA_RESTART", "poll(&(struct pollfd){ends[0], POLLIN}, 1, -1)", interruption),
    ] {
        let text = program(flags, call);
        let [(failure, status)] = &mishaps_of(&text)[..] else { panic!("{call}") };
        assert_eq!((failure.mishap, *status), expected, "{call}");

        let case = TestCase { failure: Some(failure.clone()), ..TestCase::default() };
        let (shim, folder) = (FailureShim::of(&case).unwrap(), tempfile::tempdir().unwrap());
        let [source, wrapper, native] = ["a.c", "shim.c", "a"].map(|it| folder.path().join(it));
        std::fs::write(&source, text).unwrap();
        std::fs::write(&wrapper, shim.source).unwrap();
        compile(&[wrapper.to_str().unwrap(), &shim.linker_flag, "-fno-builtin"], &source, &native);
        assert_eq!(Command::new(native).status().unwrap().code(), Some((*status).into()), "{call}");
    }
}

#[test]
fn no_mishap_is_offered_that_linux_rules_out() {
    for (flags, call) in [
        ("SA_RESTART", "read(ends[0], bytes, 8)"),
        ("0", "read(file, bytes, 8) + write(file, bytes, 1)"),
        ("0", "(write(ends[1], bytes, 8), read(ends[0], bytes, 8))"),
        ("0", "poll(&(struct pollfd){ends[0], POLLIN}, 1, 0)"),
        ("0", "(sigset(SIGUSR1, SIG_HOLD), read(ends[0], bytes, 8))"),
    ] {
        assert_eq!(mishaps_of(&program(flags, call)), [], "{call}");
    }
}
