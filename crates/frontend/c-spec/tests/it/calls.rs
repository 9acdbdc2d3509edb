// SPDX-License-Identifier: Apache-2.0
//! The real functions behave as their entries say. `samples.txt` lists the calls, `generator`
//! writes them in C, and `runtime.c` runs each in a process and a temporary directory of its own.

use std::process::Command;

use c_spec::{Entry, library};

use crate::generator::{Defaults, Monitor, generate};
use crate::headers::{PROTOTYPES, all_includes};
use crate::table::entry_of;
use crate::{assert_none, entry_in, memcheck};

/// A sample call of a real library function, whose behaviour is compared with the function's entry.
pub(crate) struct Sample<'a> {
    pub(crate) name: &'a str,
    pub(crate) entry: &'a Entry,
    /// Statements that change the default arguments.
    pub(crate) setup: String,
}

/// The contents of `samples.txt`.
pub(crate) struct Samples {
    pub(crate) defaults: Defaults,
    pub(crate) calls: Vec<Sample<'static>>,
}

pub(crate) fn samples() -> Samples {
    let mut samples = Samples { defaults: Defaults::new(), calls: Vec::new() };
    let text = include_str!("samples.txt").replace("\n    ", " ").leak();
    for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let (names, setup) = line.split_once(':').unwrap_or((line, ""));
        if let ["default", kind, parameters @ ..] = &Vec::from_iter(names.split(' '))[..] {
            samples
                .defaults
                .extend(parameters.iter().map(|name| (format!("{kind} {name}"), setup)));
            continue;
        }
        for name in names.split_whitespace() {
            let target = library::alias(name).map_or(name, |alias| &alias.target);
            let entry = entry_of(target).unwrap_or_else(|| panic!("{name} has no entry"));
            samples.calls.push(Sample { name, entry, setup: setup.to_owned() });
        }
    }
    samples
}

/// Compiles and runs the sample `calls` against the system's libraries. Returns one message for
/// each way in which the `monitor` sees a call contradict its entry.
pub(crate) fn contradictions(
    calls: &[Sample<'_>],
    defaults: &Defaults,
    monitor: Monitor,
) -> Vec<String> {
    let (runtime, runner, link_options, command) = match monitor {
        // Only the sanitizer's allocator and its wrappers of library functions are needed, so the
        // generated code is not instrumented.
        Monitor::Pages => ("", "try_sample", "-fsanitize=address", "./calls"),
        Monitor::Memcheck => {
            (include_str!("memcheck.c"), "try_under_memcheck", "", memcheck::COMMAND)
        }
    };
    let mut program = all_includes() + include_str!("runtime.c") + runtime;
    let mut list = String::new();
    for (number, Sample { name, entry, setup }) in calls.iter().enumerate() {
        let prototype = PROTOTYPES.get(*name).unwrap_or_else(|| panic!("{name} is not declared"));
        let body = generate(name, entry, prototype, defaults, setup, monitor);
        program += &format!("static void sample_{number}(int unused, ...) {{\n{body}}}\n");
        list += &format!("  {runner}(\"{name}\", sample_{number});\n");
    }
    program += &format!("int main(void) {{\n{list}}}\n");

    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("calls.c"), program).unwrap();
    let run = |command: &str| {
        let output = Command::new("sh")
            .args(["-c", command])
            .current_dir(&folder)
            .env_clear()
            .envs(std::env::var_os("PATH").map(|path| ("PATH", path)))
            .env("ASAN_OPTIONS", "detect_leaks=0:handle_segv=0:symbolize=0")
            .env("TZ", "EST5EDT,M3.2.0,M11.1.0")
            .env("TERM", "xterm")
            .output()
            .unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        output.stdout
    };
    run("gcc -D_GNU_SOURCE -w -fno-builtin -c calls.c");
    run(&format!("gcc -no-pie {link_options} calls.o -o calls -lm -lz -lncurses"));
    String::from_utf8_lossy(&run(command)).lines().map(str::to_owned).collect()
}

#[test]
fn functions_behave_as_their_entries_say() {
    let Samples { defaults, calls } = samples();
    assert_none(&contradictions(&calls, &defaults, Monitor::Pages));
}

#[test]
fn wrong_entries_are_noticed() {
    let wrong = [
        ("pipe(ends): writes ends[1]", "pipe: accesses memory outside its places"),
        ("fstat(file, status): reads *status", "fstat: accesses memory outside its places"),
        ("ctime_r(time, text): reads *time; writes text[25]", "ctime_r: ends abnormally"),
        ("strlen(text): reads string text?", "strlen with null pointers: ends abnormally"),
        ("getpagesize(): returns 0..100", "getpagesize: has another result"),
        ("memset(to, byte, size): writes string to[size]", "memset: leaves no terminator"),
        ("strdup(text): reads string text; returns into text", "strdup: has another result"),
        ("ftell(stream): frees stream stream", "ftell: does not free its argument"),
        ("dup(file):", "dup: changes the descriptors"),
        ("tzset():", "tzset: sets the time zone"),
        ("log(x): keeps errno", "log: changes errno"),
        (
            "strptime(text, format, parts): reads string text; reads string format; \
             writes *parts if 1",
            "strptime: contradicts the entry of struct tm",
        ),
    ];
    let entries = wrong.map(|(text, _)| entry_in(text));
    let calls = entries.each_ref().map(|entry| {
        let name = entry.names[0].as_str();
        let setup = if name == "log" { "x = -1" } else { "" };
        Sample { name, entry, setup: setup.to_owned() }
    });
    let found = contradictions(&calls, &samples().defaults, Monitor::Pages);
    for (text, expected) in wrong {
        assert!(found.iter().any(|line| line.starts_with(expected)), "{text}\n{found:#?}");
    }
}
