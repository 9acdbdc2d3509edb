// SPDX-License-Identifier: Apache-2.0
//! Runs a test case on a build of the program with AddressSanitizer and UndefinedBehaviorSanitizer.
//!
//! The build has no harness and uses the real C library. A test case may name any path, so Landlock confines the
//! process: it can change only its temporary folder, and has no TCP connections.

use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::time::Duration;

use algo_campaign::Finding;
use c_build::first_error;
use cfa::{CheckedModule, Fault, Span};
use cfa_vm::{Failure, FailureKind};
use concrete_libc::FailureShim;
use landlock::{
    ABI, Access, AccessFs, AccessNet, Ruleset, RulesetAttr, RulesetCreatedAttr, RulesetError,
    RulesetStatus, Scope, path_beneath_rules,
};
use report::sanitizers;
use test_case::{EntryKind, INPUT_FILE, TestCase, WORKING_DIRECTORY};

use crate::confirm::{LIMIT, WorkDir, run, run_until};
use crate::entry::{Caller, MARKER};
use crate::results::Results;

/// C code that is linked into each sanitizer build. The code sets the sanitizers' options and
/// contains the driver of a fuzz target.
const RUNTIME: &str = include_str!("runtime.c");
/// The compiler flags of a sanitizer build. Without optimisation and builtins, the program makes
/// exactly the calls in its source. Older sanitizer runtimes collide with position-independent
/// executables under wide address randomisation.
const FLAGS: &str = "-w -O0 -g -fno-builtin -fno-pie \
    -fsanitize=address,undefined,float-cast-overflow,pointer-compare,pointer-subtract";
/// The compiler flag that fills automatic variables with the same pattern as the interpreter. Not
/// all compilers have this flag.
const FILL_VARIABLES: &str = "-ftrivial-auto-var-init=pattern";
/// The linker flags of a sanitizer build. Undefined symbols are allowed, since a test case calls
/// only functions that the simulated C library has.
const LINKER_FLAGS: &str = "-no-pie -lm -Wl,--unresolved-symbols=ignore-all";
/// The wall-time limit of a native run. The interpreter has taken at most about as long for the
/// same test case.
const RUN_LIMIT: Duration = Duration::from_secs(5);
/// The system paths that a sandboxed run may read besides its own folder: shared libraries and the
/// files that the sanitizers need.
const READABLE: [&str; 8] =
    ["/usr", "/lib", "/lib64", "/etc/ld.so.cache", "/proc", "/sys", "/dev/zero", "/dev/urandom"];

/// The program compiled with sanitizers, as object files in a temporary folder. `--confirm` links
/// and runs them to reproduce failing test cases.
pub(super) struct SanitizerBuild {
    folder: WorkDir,
    compiler: String,
    objects: Vec<PathBuf>,
}

impl SanitizerBuild {
    /// Compiles the preprocessed units, with the user's substitutions.
    pub(super) fn new(results: &Results<'_>) -> Result<Self, String> {
        let Results { checked, input, substituted, caller, .. } = *results;
        if std::env::consts::ARCH != "x86_64" {
            return Err("this machine does not run programs for x86-64".into());
        }
        let compiler = input.units[0].compiler.executable()?.to_owned();
        let mut build = Self { folder: WorkDir::new()?, compiler, objects: Vec::new() };
        let printed = substituted
            .print(&checked.sources, &checked.options)
            .map_err(|error| error.to_string())?;
        for (source, unit) in printed.iter().zip(&input.units) {
            let text =
                source.text.split(MARKER).next().unwrap_or_default().trim_start_matches('\u{feff}');
            let mut flags = unit.compiler.flags();
            flags.extend(unit.compiler.wrapv.then(|| "-fwrapv".into()));
            // The project's own driver of a fuzz target gives way to the driver of the runtime.
            flags.extend((caller == Caller::Fuzzer).then(|| "-Dmain=__cpa_unused_main".into()));
            build.add(&format!("#line 1 {:?}\n{text}", source.name), flags)?;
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
        let mut arguments = Vec::from_iter(flags.into_iter().map(OsString::from));
        arguments.extend(["-c".into(), source.into(), FILL_VARIABLES.into()]);
        self.invoke(&arguments, &object)
            .or_else(|_| self.invoke(&arguments[..arguments.len() - 1], &object))?;
        self.objects.push(object);
        Ok(())
    }

    fn invoke(&self, arguments: &[OsString], output: &Path) -> Result<(), String> {
        let mut command = Command::new(&self.compiler);
        command.args(FLAGS.split(' ')).arg("-o").arg(output).args(arguments);
        let (status, messages) = run(command, &self.folder, LIMIT)?;
        match status {
            Some(status) if status.success() => Ok(()),
            _ => Err(format!("{}: {}", self.compiler, first_error(&messages))),
        }
    }

    /// Links the executable for `case`. All test cases without an injected library failure share
    /// one executable.
    fn link(&self, case: &TestCase) -> Result<PathBuf, String> {
        let shim = case.failure.as_ref().and_then(FailureShim::of);
        let executable =
            self.folder.path().join(if shim.is_some() { "failing" } else { "program" });
        if shim.is_none() && executable.exists() {
            return Ok(executable);
        }
        let mut arguments = Vec::from_iter(self.objects.iter().map(OsString::from));
        if let Some(FailureShim { source, linker_flag }) = shim {
            arguments
                .extend([self.folder.file("failing-call.c", &source)?.into(), linker_flag.into()]);
        }
        arguments.extend(LINKER_FLAGS.split(' ').map(OsString::from));
        // The concrete world has a part of zlib, which need not be installed.
        let with_zlib = [&arguments[..], &["-lz".into()]].concat();
        self.invoke(&with_zlib, &executable).or_else(|_| self.invoke(&arguments, &executable))?;
        Ok(executable)
    }

    /// Runs the test case of `finding` on the sanitizer build. Returns a description of the failure
    /// if the run reproduces it; the error says what happened instead.
    pub(super) fn confirm(
        &self,
        checked: &CheckedModule,
        finding: &Finding,
    ) -> Result<String, String> {
        let Failure { kind, span, is_survived, .. } = finding.failure;
        let report = |messages: &str| {
            let FailureKind::Fault(fault) = kind else { return Err(None) };
            let messages = without_other_places(messages, checked, span);
            // The run has had no such fault before, so whatever stops it is this one.
            let stop =
                sanitizers::reports(&messages).find(|text| text.starts_with("AddressSanitizer"));
            stop.filter(|_| !is_survived).map_or_else(|| sanitizers::report(fault, &messages), Ok)
        };
        let mut case = finding.case.clone();
        // AddressSanitizer ends the run at the first such pair, wherever that is.
        let is_pair =
            |failure: &Failure| failure.kind == FailureKind::Fault(Fault::UnrelatedPointers);
        if is_pair(&finding.failure) && !finding.earlier_failure.as_ref().is_some_and(is_pair) {
            case.environment.push(b"ASAN_OPTIONS=detect_invalid_pointer_pairs=2"[..].into());
        }
        let (status, messages) =
            run_confined(&self.link(&case)?, &case, &|messages| report(messages).is_ok())?;
        let how = format!("{} with sanitizers", self.compiler);
        let ending = match status.map(|status| (status.code(), status.signal())) {
            Some((_, Some(libc::SIGABRT))) if kind == FailureKind::Assertion => {
                return Ok(format!("the program aborts ({how})"));
            }
            Some((Some(code), _)) => format!("ends with exit code {code}"),
            Some((None, _)) => "ends by a signal".into(),
            None => format!("runs longer than {} s", RUN_LIMIT.as_secs()),
        };
        match report(&messages) {
            Ok(report) => Ok(format!("the program triggers {report} ({how})")),
            Err(Some(other)) => Err(format!("the report is of another kind: {other}")),
            Err(None) if finding.earlier_failure.is_some() => Err(format!(
                "no sanitizer reports it, and the compiled program {ending}; it follows other \
                 undefined behaviour, which the compiler may treat differently"
            )),
            Err(None) => Err(format!("no sanitizer reports it, and the compiled program {ending}")),
        }
    }
}

/// Removes from a run's standard error `messages` the UBSan reports that lie outside the source
/// lines of `operation`.
fn without_other_places(messages: &str, checked: &CheckedModule, operation: Span) -> String {
    let [first, last] =
        [operation, Span { start: operation.end, ..operation }].map(|span| checked.location(span));
    let is_own = |&(file, line): &(&str, u32)| {
        Path::new(file).file_name() == Path::new(&first.file).file_name()
            && (first.line..=last.line).contains(&line)
    };
    let is_kept = |line: &&str| {
        !line.contains(sanitizers::UNDEFINED) || sanitizers::places(line).iter().any(is_own)
    };
    Vec::from_iter(messages.lines().filter(is_kept)).join("\n")
}

/// Runs an executable on a test case in a new folder, until its standard error `is_enough`. Returns its status (`None` on timeout) and its standard error.
fn run_confined(
    executable: &Path,
    case: &TestCase,
    is_enough: &(dyn Fn(&str) -> bool + Sync),
) -> Result<(Option<ExitStatus>, String), String> {
    let folder = WorkDir::new()?;
    let input =
        case.write_to(folder.path()).and_then(|()| File::open(folder.path().join(INPUT_FILE)));
    let input = input.map_err(|error| format!("cannot write the test case: {error}"))?;

    let mut command = Command::new(executable);
    command.current_dir(folder.path().join(WORKING_DIRECTORY)).env_clear();
    let mut arguments = case.arguments.iter().map(|argument| OsStr::from_bytes(argument));
    command.arg0(arguments.next().unwrap_or_default()).args(arguments);
    for variable in &case.environment {
        let mut parts = variable.splitn(2, |&byte| byte == b'=').map(OsStr::from_bytes);
        command.env(parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
    }
    let files = case.system_files.iter().filter(|(_, entry)| entry.kind == EntryKind::File);
    let mut readable = Vec::from_iter(files.map(|(path, _)| Path::new(OsStr::from_bytes(path))));
    readable.extend(READABLE.map(Path::new).into_iter().chain([executable]));
    // Landlock restricts the calling thread for good, and the processes that it starts.
    std::thread::scope(|scope| {
        let confined = scope.spawn(|| match confine(folder.path(), &readable) {
            Ok(RulesetStatus::NotEnforced) | Err(_) => {
                Err("the kernel lacks Landlock, which confines the run".into())
            }
            Ok(_) => run_until(command, input.into(), &folder, RUN_LIMIT, is_enough),
        });
        confined.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

/// Sandboxes the calling thread and its future children with Landlock: they may write only to
/// `folder` and `/dev/null`, and additionally read `readable`. Returns how far the kernel enforces
/// the rules.
fn confine(folder: &Path, readable: &[&Path]) -> Result<RulesetStatus, RulesetError> {
    let abi = ABI::V6;
    let ruleset = Ruleset::default()
        .handle_access(AccessFs::from_all(abi))?
        .handle_access(AccessNet::from_all(abi))?
        .scope(Scope::from_all(abi))?
        .create()?
        .add_rules(path_beneath_rules(readable, AccessFs::from_read(abi)))?
        .add_rules(path_beneath_rules([folder, Path::new("/dev/null")], AccessFs::from_all(abi)))?;
    Ok(ruleset.restrict_self()?.ruleset)
}
