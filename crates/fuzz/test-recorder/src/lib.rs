// SPDX-License-Identifier: Apache-2.0
//! Records the runs of a program under a test suite as test cases.
//!
//! The command, such as `make check`, runs under `ptrace`, so neither the build nor the tests need a
//! change. A file is copied when the program first asks for it, since tests remove their files afterwards.
//!
//! ```no_run
//! # fn example(filter: &dyn test_recorder::Filter) -> std::io::Result<()> {
//! let literals = [[b"usage: settings FILE".to_vec()].into()];
//! let recording = test_recorder::record(std::process::Command::new("ctest"), &literals, filter)?;
//! println!("{} runs of {:?}", recording.cases.len(), recording.executables);
//! # Ok(()) }
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `ptrace` | starts the command, and reports what its processes do |
//! | `calls` | which system calls give a process input |
//! | `run` | what one run has read, and its test cases |

mod calls;
mod ptrace;
mod run;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::rc::Rc;
use std::{fs, io};

use test_case::{Entry, TestCase};

pub use crate::ptrace::Stop;
use crate::ptrace::{Event, Pid, SystemCall};
use crate::run::Run;

/// The folders of installed programs and their data. No executable there is the program under test.
const SYSTEM_FOLDERS: [&str; 13] = [
    "/bin",
    "/dev",
    "/etc",
    "/lib",
    "/lib64",
    "/proc",
    "/sbin",
    "/sys",
    "/usr/bin",
    "/usr/lib",
    "/usr/libexec",
    "/usr/sbin",
    "/usr/share",
];
/// Once the recorded runs have so many bytes, further runs are only counted.
const MAX_BYTES: usize = 512 << 20;
/// An executable contains a translation unit if it has at least one in so many of the unit's literals.
/// The compiler rewrites or drops the others.
const UNIT_SHARE: usize = 3;

/// Texts without white space at their ends.
pub type Strings = HashSet<Vec<u8>>;

/// Decides which of the files and variables that a run reads may be recorded.
pub trait Filter: Sync {
    /// A copy of the file or directory at an absolute `path` that a run asks for, unless it is private.
    fn entry(&self, path: &Path) -> Option<Entry>;
    /// The same as a data file, if it is a large file of the project.
    fn data_file(&self, _: &Path) -> Option<Entry> {
        None
    }
    /// Whether even the name of the file or directory at an absolute `path` is private.
    fn is_private(&self, path: &Path) -> bool;
    /// Whether a `variable`, as `NAME=VALUE`, is private.
    fn is_private_variable(&self, variable: &[u8]) -> bool;
}

/// What a command has done with the program.
#[derive(Debug)]
pub struct Recording {
    /// How the command has ended.
    pub status: ExitStatus,
    /// The files that were taken for builds of the program.
    pub executables: BTreeSet<PathBuf>,
    /// The distinct test cases, the smallest first.
    pub cases: Vec<TestCase>,
    /// The number of runs that were left out, because their files are too large.
    pub omitted: usize,
}

/// What a command has done with each executable that is not installed.
#[derive(Debug)]
pub struct Recordings {
    /// How the command has ended.
    pub status: ExitStatus,
    /// The runs of each executable, by its absolute path.
    pub executables: BTreeMap<PathBuf, Runs>,
}

/// The runs of one executable.
#[derive(Debug, Default)]
pub struct Runs {
    /// The distinct test cases, the smallest first.
    pub cases: Vec<TestCase>,
    /// The number of runs that were left out, because their files are too large.
    pub omitted: usize,
}

impl Runs {
    /// Adds `other` runs.
    pub fn merge(&mut self, other: Self) {
        self.omitted += other.omitted;
        self.cases.extend(other.cases);
        self.sort();
    }

    /// The order must not depend on that of parallel tests.
    fn sort(&mut self) {
        self.cases.sort_by_cached_key(|it| (it.size(), it.arguments.clone(), it.input.clone()));
        self.cases.dedup();
    }
}

/// An executable that the command has started.
struct Executable {
    path: PathBuf,
    /// The null-terminated strings in the file.
    strings: Strings,
    /// How many of the program's literals are among these strings.
    matches: usize,
}

/// A thread whose system calls are followed.
struct Thread<'a> {
    run: Rc<RefCell<Run<'a>>>,
    /// The system call in progress.
    call: Option<SystemCall>,
}

struct Recorder<'a> {
    literals: &'a [Strings],
    filter: &'a dyn Filter,
    executables: HashMap<PathBuf, Rc<Executable>>,
    /// The greatest number of matches so far, and the runs of the executables that have it.
    best: usize,
    runs: Vec<Rc<RefCell<Run<'a>>>>,
    /// The executable of each run that was not followed for lack of memory.
    omitted: Vec<PathBuf>,
    max_run_bytes: usize,
    threads: HashMap<Pid, Thread<'a>>,
}

/// Runs `command` to its end, and records each run of the program. Nothing confines the command.
///
/// The program is recognised by the string `literals` of each translation unit: of all
/// executables that the command starts, it is those that contain most of them. That also works for a
/// stripped or renamed file.
///
/// # Errors
/// If the command cannot be started or traced.
pub fn record(
    command: Command,
    literals: &[Strings],
    filter: &dyn Filter,
) -> io::Result<Recording> {
    let Recordings { status, executables: by_path } =
        trace(command, Some(literals), filter, run::MAX_BYTES, &Stop::default())?;
    let (mut executables, mut all) = (BTreeSet::new(), Runs::default());
    for (path, runs) in by_path {
        executables.insert(path);
        all.merge(runs);
    }
    Ok(Recording { status, executables, cases: all.cases, omitted: all.omitted })
}

/// Like [`record`], for all executables that are not installed. A run that reads more than
/// `max_run_bytes` is only counted.
///
/// # Errors
/// If the command cannot be started or traced.
pub fn record_all(
    command: Command,
    filter: &dyn Filter,
    max_run_bytes: usize,
    stop: &Stop,
) -> io::Result<Recordings> {
    trace(command, None, filter, max_run_bytes, stop)
}

/// Records the executables with most of the `literals`, or else all.
fn trace(
    command: Command,
    literals: Option<&[Strings]>,
    filter: &dyn Filter,
    max_run_bytes: usize,
    stop: &Stop,
) -> io::Result<Recordings> {
    let trace = || {
        let (executables, runs, omitted, threads) = Default::default();
        let (best, literals) = (literals.is_some().into(), literals.unwrap_or_default());
        let mut recorder =
            Recorder { literals, filter, executables, best, runs, omitted, max_run_bytes, threads };
        let status = ptrace::follow(command, stop, |pid, event| recorder.handle(pid, event))?;
        Ok(recorder.finish(status))
    };
    // The end of this thread kills the processes that the command leaves behind.
    let result = std::thread::scope(|scope| scope.spawn(trace).join());
    result.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

fn is_installed(path: &Path) -> bool {
    SYSTEM_FOLDERS.iter().any(|folder| path.starts_with(folder))
}

impl<'a> Recorder<'a> {
    /// Returns whether the system calls of the thread are of interest.
    fn handle(&mut self, pid: Pid, event: Event) -> bool {
        match (event, self.threads.get_mut(&pid)) {
            (Event::Exec, _) => {
                self.threads.remove(&pid);
                if let Some(run) = self.start_run(pid) {
                    self.threads.insert(pid, Thread { run, call: None });
                }
            }
            (Event::Start { parent }, _) => {
                if let Some(Thread { run, .. }) = self.threads.get(&parent) {
                    self.threads.insert(pid, Thread { run: Rc::clone(run), call: None });
                }
            }
            (Event::Call(call), Some(thread)) => {
                calls::before(&mut thread.run.borrow_mut(), pid, call);
                thread.call = Some(call);
            }
            (Event::Return(result), Some(thread)) => {
                if let (Some(call), Ok(result)) = (thread.call.take(), u64::try_from(result)) {
                    calls::after(&mut thread.run.borrow_mut(), pid, call, result);
                }
            }
            (Event::End, _) => _ = self.threads.remove(&pid),
            _ => {}
        }
        self.threads.contains_key(&pid)
    }

    /// Starts to record a process that has just loaded an executable, if that may be the program.
    fn start_run(&mut self, pid: Pid) -> Option<Rc<RefCell<Run<'a>>>> {
        let path = fs::read_link(pid.entry("exe")).ok().filter(|path| !is_installed(path))?;
        let tools = std::env::var_os("PATH").unwrap_or_default();
        if std::env::split_paths(&tools).any(|folder| path.parent() == Some(&folder)) {
            return None;
        }
        let executable = self.executables.entry(path.clone()).or_insert_with(|| {
            let bytes = fs::read(pid.entry("exe")).unwrap_or_default();
            let is_text = |byte: &u8| byte.is_ascii_graphic() || byte.is_ascii_whitespace();
            let texts = bytes.split(|byte| !is_text(byte)).filter(|text| text.len() > 1);
            let strings = HashSet::from_iter(texts.map(|text| text.trim_ascii().to_vec()));
            let units =
                self.literals.iter().map(|all| (all.intersection(&strings).count(), all.len()));
            let matches =
                units.filter(|&(found, all)| found * UNIT_SHARE >= all).map(|it| it.0).sum();
            Rc::new(Executable { path, strings, matches })
        });
        if executable.matches > self.best {
            (self.best, self.runs, self.omitted) = (executable.matches, Vec::new(), Vec::new());
        } else if executable.matches < self.best {
            return None;
        }
        if self.runs.iter().map(|run| run.borrow().held_bytes()).sum::<usize>() > MAX_BYTES {
            self.omitted.push(executable.path.clone());
            return None;
        }
        let run = Run::start(pid, Rc::clone(executable), self.filter, self.max_run_bytes)?;
        let run = Rc::new(RefCell::new(run));
        self.runs.push(Rc::clone(&run));
        Some(run)
    }

    fn finish(self, status: ExitStatus) -> Recordings {
        let mut executables = BTreeMap::<_, Runs>::new();
        for path in self.omitted {
            executables.entry(path).or_default().omitted += 1;
        }
        for run in self.runs.iter().map(|run| run.borrow()) {
            let runs = executables.entry(run.executable.path.clone()).or_default();
            if run.is_too_large() {
                runs.omitted += 1;
            } else {
                runs.cases.extend(run.test_cases());
            }
        }
        executables.values_mut().for_each(Runs::sort);
        Recordings { status, executables }
    }
}
