// SPDX-License-Identifier: Apache-2.0
//! Runs a test case on a build of the program with AddressSanitizer and UndefinedBehaviorSanitizer,
//! or with the other sanitizer that its fault needs.
//!
//! The build has no harness and uses the real C library. A test case may name any path, so the process runs in a
//! [`Sandbox`]. One with peers or with several processes is started by its [player](TestCase::player), in a private network.

use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::os::fd::AsRawFd;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::time::Duration;

use algo_fuzz::{Finding, ScheduleNeed};
use c_build::first_error;
use c_load::{Caller, Input, MARKER};
use c_sema::Decisions;
use cfa::{CheckedModule, Fault};
use cfa_vm::{Failure, FailureKind};
use concrete_libc::FailureShim;
use confined_libs::Linking;
use report::{Violation, sanitizers};
use test_case::{EntryKind, INPUT_FILE, PLAYER_BUILDS, TestCase, WORKING_DIRECTORY};

use crate::miss::{Miss, excludes};
use crate::place::ExpectedPlace;
use crate::process::{LIMIT, WorkDir, run, run_until};
use crate::sandbox::{Sandbox, stack_size};
use crate::toolchain::Toolchain;

/// C code that is linked into each sanitizer build. The code sets the sanitizers' options and
/// contains the driver of a fuzz target.
const RUNTIME: &str = include_str!("runtime.c");
/// The compiler flags of a sanitizer build. Without optimisation and builtins, the program makes
/// exactly the calls in its source. Older sanitizer runtimes collide with position-independent
/// executables under wide address randomisation.
const FLAGS: &str = "-w -O0 -g -fno-builtin -fno-pie";
/// The sanitizers that both gcc and clang have.
const SANITIZERS: &str =
    "-fsanitize=address,undefined,float-cast-overflow,pointer-compare,pointer-subtract";
const THREAD_SANITIZER: &str = "-fsanitize=thread";
/// The compiler flag that fills automatic variables with the same pattern as the interpreter. Not
/// all compilers have this flag.
const FILL_VARIABLES: &str = "-ftrivial-auto-var-init=pattern";
/// The linker flags of a sanitizer build. Undefined symbols are allowed, since a test case calls
/// only functions that the linked libraries have.
const LINKER_FLAGS: &str = "-no-pie -lm -Wl,--unresolved-symbols=ignore-all";
/// Makes AddressSanitizer check pairs of pointers. It also reports some valid pairs, so it must go on.
const DETECT_PAIRS: &[u8] = b"ASAN_OPTIONS=detect_invalid_pointer_pairs=2:halt_on_error=0";
/// Switches LeakSanitizer on. Stale pointers in dead frames would hide leaks.
const DETECT_LEAKS: [&[u8]; 2] = [
    b"ASAN_OPTIONS=detect_leaks=1",
    b"LSAN_OPTIONS=use_stacks=0:use_registers=0:fast_unwind_on_malloc=0",
];
/// Keeps AddressSanitizer from moving locals off the stack.
const KEEP_FRAMES: &[u8] = b"ASAN_OPTIONS=detect_stack_use_after_return=0";
/// Makes AddressSanitizer report where the program aborts.
const REPORT_ABORT: &[u8] = b"ASAN_OPTIONS=handle_abort=2";
/// The wall-time limit of a native run. The interpreter has taken at most about as long for the
/// same test case.
const RUN_LIMIT: Duration = Duration::from_secs(5);
/// What a run with a player may also read: the names of hosts, services and users.
const NAME_FILES: [&str; 6] = [
    "/etc/hosts",
    "/etc/services",
    "/etc/protocols",
    "/etc/passwd",
    "/etc/group",
    "/etc/nsswitch.conf",
];
/// The start of the message with which a player gives up.
const PLAYER_ERROR: &str = "peers: cannot ";

/// The program compiled with sanitizers, as object files in a temporary folder. `--confirm` links
/// and runs them to reproduce failing test cases.
pub struct SanitizerBuild {
    folder: WorkDir,
    toolchain: Toolchain,
    /// The options that select the sanitizers.
    sanitizers: Vec<&'static str>,
    objects: Vec<PathBuf>,
    /// The text and the flags of each translation unit.
    units: Vec<(String, Vec<String>)>,
    /// The installed libraries that the runs have called.
    linking: Option<Linking>,
}

/// The fault of a finding; `None` for an assertion.
fn fault_of(finding: &Finding) -> Option<Fault> {
    match finding.failure.kind {
        FailureKind::Fault(fault) => Some(fault),
        FailureKind::Assertion => None,
    }
}

/// The option for the sanitizer that a finding needs, if the usual ones do not report it.
pub fn special_sanitizer(finding: &Finding) -> Option<&'static str> {
    match fault_of(finding)? {
        Fault::DataRace => Some(THREAD_SANITIZER),
        fault => sanitizers::clang_only(fault),
    }
}

impl SanitizerBuild {
    /// Compiles the preprocessed units, with the user's substitutions and a [`special_sanitizer`].
    pub fn new(
        checked: &CheckedModule,
        input: &Input,
        substituted: &Decisions,
        caller: Caller,
        special: Option<&'static str>,
    ) -> Result<Self, String> {
        if std::env::consts::ARCH != "x86_64" {
            return Err("this machine does not run programs for x86-64".into());
        }
        let toolchain =
            Toolchain::new(&input.units[0], special.filter(|&it| it != THREAD_SANITIZER))?;
        let sanitizers = match special {
            Some(sanitizers::MEMORY) => vec![sanitizers::MEMORY, sanitizers::RECOVER_MEMORY],
            Some(THREAD_SANITIZER) => vec![THREAD_SANITIZER],
            Some(special) => vec![SANITIZERS, special],
            None => vec![SANITIZERS],
        };
        let linking = input.libraries.chosen().map(|libraries| libraries.linking().clone());
        let mut build = Self {
            folder: WorkDir::new()?,
            toolchain,
            sanitizers,
            objects: Vec::new(),
            units: Vec::new(),
            linking,
        };
        let printed = substituted
            .print(&checked.sources, &checked.options)
            .map_err(|error| error.to_string())?;
        for (source, unit) in printed.iter().zip(&input.units) {
            let text = match caller {
                // The runtime has a driver in place of the generated harness.
                Caller::Fuzzer => source.text.split(MARKER).next().unwrap_or_default(),
                Caller::Startup | Caller::Harness => &source.text,
            };
            let mut flags = unit.compiler.flags();
            flags.extend(unit.compiler.wrapv.then(|| "-fwrapv".into()));
            // The project's own driver of a fuzz target gives way to the driver of the runtime.
            flags.extend((caller == Caller::Fuzzer).then(|| "-Dmain=__cpa_unused_main".into()));
            let text = build.toolchain.source(&source.name, text);
            build.add(&text, flags.clone())?;
            build.units.push((text, flags));
        }
        build.add(
            RUNTIME,
            Vec::from_iter((caller == Caller::Fuzzer).then(|| "-DIS_FUZZ_TARGET".into())),
        )?;
        Ok(build)
    }

    fn add(&mut self, text: &str, flags: Vec<String>) -> Result<(), String> {
        let source = self.folder.file(&format!("unit{}.c", self.objects.len()), text)?;
        let object = source.with_extension("o");
        let mut arguments = Vec::from_iter(flags.into_iter().map(plain_text::to_os));
        arguments.extend(["-c".into(), source.into()]);
        // For MemorySanitizer, a filled variable would be initialised.
        let may_fill = !self.sanitizers.contains(&sanitizers::MEMORY);
        let with_filling = [&arguments[..], &[FILL_VARIABLES.into()]].concat();
        if !may_fill || self.invoke(&with_filling, &object).is_err() {
            self.invoke(&arguments, &object)?;
        }
        self.objects.push(object);
        Ok(())
    }

    fn invoke(&self, arguments: &[OsString], output: &Path) -> Result<(), String> {
        let mut command = Command::new(plain_text::to_os(&self.toolchain.compiler));
        command.args(FLAGS.split(' ')).args(&self.sanitizers).arg("-o").arg(output).args(arguments);
        let (status, messages) = run(command, &self.folder, LIMIT)?;
        match status {
            Some(status) if status.success() => Ok(()),
            _ => Err(format!("{}: {}", self.toolchain.compiler, first_error(&messages))),
        }
    }

    /// Links the executable for `case`, whose nondeterministic values the C file `values` supplies. All
    /// test cases without such values and without an injected library failure share one executable.
    fn link(&self, case: &TestCase, values: Option<&str>) -> Result<PathBuf, String> {
        let shim = FailureShim::of(case);
        let is_shared = shim.is_none() && values.is_none() && case.scenario.is_none();
        let executable = self.folder.path().join(if is_shared { "program" } else { "failing" });
        if is_shared && executable.exists() {
            return Ok(executable);
        }
        let mut arguments = Vec::new();
        if let Some(values) = values {
            arguments
                .extend([self.folder.file("values.c", values)?.into(), "-Wl,-z,muldefs".into()]);
        }
        // The calls of a scenario take the place of the test's `main`.
        if let Some((unit, flags)) = case.scenario.as_ref().and_then(|it| self.units.get(it.unit)) {
            let source =
                self.folder.file("scenario.c", &case.program_after(unit).unwrap_or_default())?;
            arguments.extend(flags.iter().map(plain_text::to_os));
            arguments.extend([source.into(), "-Wl,-z,muldefs".into()]);
        }
        arguments.extend(self.objects.iter().map(OsString::from));
        if let Some(FailureShim { source, linker_flag }) = shim {
            arguments
                .extend([self.folder.file("failing-call.c", &source)?.into(), linker_flag.into()]);
        }
        arguments.extend(self.linking.iter().flat_map(Linking::flags).map(OsString::from));
        arguments.extend(LINKER_FLAGS.split(' ').map(OsString::from));
        // The concrete world has a part of zlib, which need not be installed.
        let with_zlib = [&arguments[..], &["-lz".into()]].concat();
        self.invoke(&with_zlib, &executable).or_else(|_| self.invoke(&arguments, &executable))?;
        Ok(executable)
    }

    /// Runs the test case of `finding` on the sanitizer build. Returns a description of the failure
    /// if the run reproduces it; the error says what happened instead.
    pub fn confirm(
        &self,
        checked: &CheckedModule,
        finding: &Finding,
        values: Option<&str>,
        violation: &Violation,
    ) -> Result<String, Miss> {
        let Failure { span, is_survived, .. } = finding.failure;
        let fault = fault_of(finding);
        let place = ExpectedPlace::new(checked, fault, span).with_allocation(checked, violation);
        let observed = |messages: &str| {
            let messages = place.reports(messages);
            let stop =
                sanitizers::reports(&messages).find(|text| text.starts_with("AddressSanitizer"));
            let report = match (fault, stop) {
                (None, stop) => {
                    return stop
                        .filter(|text| text == sanitizers::ABORT)
                        .map(|_| "aborts".to_owned());
                }
                (Some(Fault::NonTermination), _) => return None,
                // What an invalid access hits, and so the name of its report, depends on the layout.
                (Some(_), Some(stop)) if !is_survived => stop,
                (Some(fault), _) => sanitizers::report(fault, &messages).ok()?,
            };
            Some(format!("triggers {report}"))
        };
        let mut case = finding.case.clone();
        match fault {
            Some(Fault::UnrelatedPointers) => case.environment.push(DETECT_PAIRS.into()),
            Some(fault) if fault.is_leak() => case.environment.extend(DETECT_LEAKS.map(Into::into)),
            Some(Fault::StackOverflow) => case.environment.push(KEEP_FRAMES.into()),
            Some(_) => {}
            None => case.environment.push(REPORT_ABORT.into()),
        }
        let libraries = self.linking.as_ref().map_or(&[][..], |linking| &linking.folders);
        let (status, messages) = run_confined(
            &self.link(&case, values)?,
            &self.toolchain.compiler,
            libraries,
            &case,
            stack_size(fault, &checked.options),
            &|messages| observed(messages).is_some(),
        )?;
        if let Some(what) = messages.lines().find_map(|line| line.strip_prefix(PLAYER_ERROR)) {
            return Err(format!("the player of its peers cannot {what}").into());
        }
        let hangs = fault == Some(Fault::Deadlock) && status.is_none();
        if let Some(failure) = observed(&messages).or(hangs.then(|| "hangs".into())) {
            return Ok(format!(
                "the program {failure} ({} with sanitizers)",
                self.toolchain.compiler
            ));
        }
        let ending = match status.map(|status| status.code()) {
            Some(Some(code)) => format!("ends with exit code {code}"),
            Some(None) => "ends by a signal".into(),
            None => format!("runs longer than {} s", RUN_LIMIT.as_secs()),
        };
        if fault == Some(Fault::NonTermination) && status.is_none() {
            return Ok(format!("the program {ending} ({})", self.toolchain.compiler));
        }
        let mut why = place
            .mismatch(&messages)
            .unwrap_or_else(|| sanitizers::explain_silence(fault, &ending));
        let mut refutes = finding.uninitialised_use.is_none() && excludes(fault, status, &messages);
        if finding.earlier_failure.is_some() {
            refutes = false;
            why +=
                "; it follows other undefined behaviour, which the compiler may treat differently";
        }
        if matches!(finding.schedule_need, ScheduleNeed::Particular | ScheduleNeed::Unknown) {
            refutes = false;
            why += "; its threads were not forced to follow the schedule";
        }
        Err(Miss { why, refutes })
    }
}

/// Runs an executable on a test case in a new folder, until its standard error `is_enough`. Returns its status (`None` on timeout) and its standard error.
fn run_confined(
    executable: &Path,
    compiler: &str,
    library_folders: &[PathBuf],
    case: &TestCase,
    stack_size: Option<u64>,
    is_enough: &(dyn Fn(&str) -> bool + Sync),
) -> Result<(Option<ExitStatus>, String), String> {
    let folder = WorkDir::new()?;
    let input =
        case.write_to(folder.path()).and_then(|()| File::open(folder.path().join(INPUT_FILE)));
    let input = input.map_err(|error| format!("cannot write the test case: {error}"))?;
    let (input, devices) = if case.peers.has_terminal {
        open_terminal().ok_or("cannot open a terminal")?
    } else {
        (input, Vec::new())
    };

    let mut command = Command::new(executable);
    let mut arguments = case.arguments.iter().map(|argument| OsStr::from_bytes(argument));
    if case.acts.is_some() {
        command = Command::new(build_player(compiler, &folder)?);
        command.arg(executable).args(arguments);
    } else {
        command.arg0(arguments.next().unwrap_or_default()).args(arguments);
    }
    command.current_dir(folder.path().join(WORKING_DIRECTORY)).env_clear();
    for variable in &case.environment {
        let mut parts = variable.splitn(2, |&byte| byte == b'=').map(OsStr::from_bytes);
        command.env(parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
    }
    let files = case.system_files.iter().filter(|(_, entry)| entry.kind == EntryKind::File);
    let mut readable = Vec::from_iter(files.map(|(path, _)| Path::new(OsStr::from_bytes(path))));
    readable.push(executable);
    readable.extend(library_folders.iter().map(PathBuf::as_path));
    readable.extend(NAME_FILES.iter().filter(|_| case.acts.is_some()).map(Path::new));
    let writable = devices.iter().map(PathBuf::as_path).chain([folder.path()]).collect();
    let sandbox =
        Sandbox { writable, readable, has_private_network: case.acts.is_some(), stack_size };
    sandbox.confine(&mut command)?;
    run_until(command, input.into(), &folder, RUN_LIMIT, is_enough)
}

/// Opens a pseudo-terminal for a player, which may reach no other. Returns its master and the paths of its other side.
fn open_terminal() -> Option<(File, Vec<PathBuf>)> {
    let master = File::options().read(true).write(true).open("/dev/ptmx").ok()?;
    let details =
        std::fs::read_to_string(format!("/proc/self/fdinfo/{}", master.as_raw_fd())).ok()?;
    let number = details.lines().find_map(|line| line.strip_prefix("tty-index:"))?;
    Some((master, vec![Path::new("/dev/pts").join(number.trim()), "/dev/tty".into()]))
}

/// Compiles the player in the `folder` of a test case, and returns its path.
fn build_player(compiler: &str, folder: &WorkDir) -> Result<PathBuf, String> {
    for arguments in PLAYER_BUILDS {
        let mut command = Command::new(compiler);
        command.current_dir(folder.path()).args(arguments.split(' ')).arg("-DMUST_BE_PRIVATE");
        let (status, messages) = run(command, folder, LIMIT)?;
        if !status.is_some_and(|status| status.success()) {
            return Err(format!("{compiler}: {}", first_error(&messages)));
        }
    }
    Ok(folder.path().join(test_case::PLAYER_FILE).with_extension(""))
}
