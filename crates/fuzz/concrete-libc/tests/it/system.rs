// SPDX-License-Identifier: Apache-2.0
//! Time, signals, sockets, the settings of processes and threads, and dynamic linking.

use std::path::Path;
use std::sync::Arc;

use concrete_libc::{Ending, RealFiles};

use crate::{case, compare, compile, load, run_natively};

/// Like [`compare`], with `flags` for the native build. The run may read the files of time zones.
fn compare_with_zones(name: &str, flags: &[&str]) {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/it/programs/{name}.c"));
    let folder = tempfile::tempdir().unwrap();
    let (native_ending, native) = run_natively(&source, flags, folder.path());
    let preprocessed = folder.path().join("program.i");
    compile(&["-E"], &source, &preprocessed);
    let mut process = load(&std::fs::read_to_string(preprocessed).unwrap());
    process.observe(true);
    let files = RealFiles { read: Arc::new(test_case::read_entry), has_working_directory: false };
    let (ending, _) = process.run_with_real_files(&case().into(), u64::MAX / 2, Some(files));
    assert_eq!(process.machine().failures(), []);
    let output = String::from_utf8_lossy(&process.observations().output).into_owned();
    for (line, expected) in output.lines().zip(native.lines()) {
        assert_eq!(line, expected);
    }
    assert_eq!((ending, output), (native_ending, native));
}

#[test]
fn dates_and_time_zones() {
    compare_with_zones("calendar", &[]);
}

#[test]
fn symbols_by_their_names() {
    compare_with_zones("linking", &["-rdynamic"]);
}

#[test]
fn timers_and_queued_signals() {
    compare("timers");
}

#[test]
fn options_limits_and_timeouts_of_sockets() {
    compare("sockets");
}

#[test]
fn settings_of_processes_threads_and_locks() {
    compare("settings");
}

#[test]
fn vectors_of_strings() {
    compare("argz");
}

#[test]
fn a_run_ends_at_a_case_that_is_not_simulated() {
    let declarations = "int setsockopt(), socket(), setenv(), tzset(), timer_create(), prctl(),
        timer_settime(), pthread_mutexattr_setprotocol(), pthread_mutex_init(), one = 1, words[16];
        long time(), send(), timer, second[4] = {0, 0, 1}; char *dlopen(), *dlsym();";
    for code in [
        // `SO_RCVLOWAT`, and `MSG_MORE` on UDP.
        "setsockopt(socket(2, 1, 0), 1, 18, &one, 4)",
        "send(socket(2, 2, 0), &one, 1L, 0x8000)",
        r#"setenv("TZ", "No/Where", 1); tzset()"#,
        r#"setenv("TZ", "AAA3BBB", 1); tzset()"#,
        // `SIGEV_THREAD`.
        "words[3] = 2; timer_create(1, words, &timer)",
        "timer_create(1, 0L, &timer); timer_settime(timer, 0, second, 0L); while (time(0L)) continue",
        // `PR_SET_SECCOMP`, and `PTHREAD_PRIO_PROTECT`.
        "prctl(22, 1L)",
        "pthread_mutexattr_setprotocol(words, 2); pthread_mutex_init(words + 2, words)",
        r#"short mode = 0xf7f; __asm__("fldcw %0" : : "m"(mode))"#,
        r#"dlopen("libz.so.1", 2)"#,
        r#"one = *dlsym(0L, "environ")"#,
    ] {
        let text = format!("{declarations} int main(void) {{ {code}; }}");
        let ending = load(&text).run(&case().into(), 1_000_000);
        assert!(matches!(ending, Ending::Unsupported(..)), "{code}: {ending:?}");
    }
}
