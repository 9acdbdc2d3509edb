// SPDX-License-Identifier: Apache-2.0
//! Runs a program on test cases: its start and its end.

mod haste;
mod snapshots;
mod surroundings;
mod varied_runs;

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use cfa::{FuncId, Span};
use cfa_passes::World;
use cfa_vm::{Address, Code, Event, FailureKind, Machine, Resource, SharedObserver, Stop};
use confined_libs::Libraries;
use test_case::{Bytes, Part, TestCase};

pub use self::snapshots::UnusedBytes;
use self::snapshots::{Snapshot, Snapshots};
use crate::call::{Call, Error, Outcome};
use crate::choices::Generator;
use crate::drivers::{FUZZ_INITIALISER, FUZZ_TARGET};
use crate::file_system::RealFiles;
use crate::library::{Definition, Libc, function};
use crate::observations::Observations;

/// The most work of the static initialisers.
const INITIALISATION_WORK: u64 = 1 << 30;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("exit", |call| call.exit(call.int(0))),
    function("_exit _Exit", |call| Err(Stop::Exit(call.int(0)).into())),
    function("trap", |_| Err(Stop::Signal(libc::SIGABRT).into())),
    function("atexit", |call| {
        call.libc.exit_handlers.push((call.argument(0), None));
        Ok(0)
    }),
    function("on_exit", |call| {
        call.libc.exit_handlers.push((call.argument(0), Some(call.argument(1))));
        Ok(0)
    }),
    function("__assert_fail __assert_perror_fail __assert", |call| {
        Err(call.machine.fail(FailureKind::Assertion, "").into())
    }),
    function("__errno_location", |call| Ok(call.libc.errno)).repeatable(),
];

/// How a program gets its test case.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Entry {
    /// The program starts at `main`, or at the entry function of its executable.
    #[default]
    Main,
    /// `LLVMFuzzerTestOneInput` is called with each of the earlier inputs, and then with the input.
    FuzzTarget,
}

/// The settings that all runs of a process share.
#[derive(Clone, Default, Debug)]
pub struct Options {
    /// The function at which the runs start.
    pub entry: Entry,
    /// Whether an allocation may fail although it fits into the address space.
    pub may_allocation_fail: bool,
    /// The installed libraries. Without them, a run ends where it needs one.
    pub libraries: Option<Arc<Libraries>>,
    /// The text of the unit test and its framework, if the program is one.
    pub test_code: Arc<[Span]>,
}

impl Options {
    /// Whether an operation starts in the [code of a unit test](Self::test_code).
    pub fn is_test_code(&self, Span { file, start, .. }: Span) -> bool {
        self.test_code.iter().any(|it| it.file == file && (it.start..it.end).contains(&start))
    }
}

/// How a run has ended.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Ending {
    /// With an exit status from 0 to 255.
    Exit(u8),
    /// By a signal, as after `abort`.
    Signal(i32),
    /// In a wait for a further client or key, after the last of the test case.
    Waiting,
    /// At a failed check.
    Failed,
    /// At a construct that cannot be executed, which a noun phrase names.
    Unsupported(Arc<str>, Option<Span>),
    /// The run has exceeded its limit for a resource, at the given place if that is known.
    Exhausted(Resource, Option<Span>),
}

/// A simulated process, made of the interpreter and the C library. The process runs one test case
/// after another, each from a restored snapshot.
pub struct Process {
    machine: Machine,
    libc: Libc,
    entry: FuncId,
    initial: Snapshot,
    initial_work: u64,
    snapshots: Snapshots,
    is_observed: bool,
    max_reads_at_end: Option<u32>,
    generator: Option<Rc<RefCell<dyn Generator>>>,
    /// The number of instructions that the latest run skipped by starting from a snapshot.
    skipped_work: u64,
}

impl Process {
    /// Initialises a program whose imports the library [provides](crate::provides).
    ///
    /// # Errors
    /// If it lacks its entry function, or a static initialiser cannot be executed.
    pub fn new(code: Arc<Code>, options: Options) -> Result<Self, Ending> {
        let name = match options.entry {
            Entry::Main => "main",
            Entry::FuzzTarget => FUZZ_TARGET,
        };
        let symbols = &code.executable().symbols;
        let own_entry = symbols.entry.filter(|_| options.entry == Entry::Main);
        let entry = own_entry.or(symbols.definitions.get(name).copied());
        let entry = entry.ok_or_else(|| {
            Ending::Unsupported(format!("a program without '{name}'").into(), None)
        })?;
        let mut libc = Libc::new(&code, options);
        let mut machine = Machine::new(code);
        machine.limit_work(INITIALISATION_WORK);
        let initialised = machine.initialise(&mut libc).and_then(|()| {
            Call { machine: &mut machine, libc: &mut libc, arguments: &[] }.initialise()
        });
        initialised.map_err(|stop| ending(machine.span(), stop))?;
        let initial = Snapshot { machine: machine.checkpoint(), libc: libc.clone() };
        Ok(Self {
            initial_work: machine.work(),
            machine,
            libc,
            entry,
            initial,
            snapshots: Snapshots::default(),
            is_observed: false,
            max_reads_at_end: None,
            generator: None,
            skipped_work: 0,
        })
    }

    /// The state at the end of the latest run: its failures and its coverage.
    pub fn machine(&self) -> &Machine {
        &self.machine
    }

    /// What the latest run has asked for.
    pub fn observations(&self) -> &Observations {
        &self.libc.observations
    }

    /// The work of the latest run, in instructions, without what a snapshot has spared it.
    pub fn work(&self) -> u64 {
        self.machine.work() - self.skipped_work + self.snapshots.overhead
    }

    /// The work of the latest run, in instructions, as if it had not started from a snapshot. What a fuzz target does
    /// before it uses its data counts neither here nor towards the limit of a run, and nor does the way to a
    /// replaced argument.
    pub fn work_from_start(&self) -> u64 {
        if let Some(start) = self.libc.variation.start {
            return self.machine.work() - start;
        }
        (self.machine.work() - self.initial_work).saturating_sub(self.snapshots.context_work())
    }

    /// If the latest run, which had this `ending`, has used up its work in a loop that reads at the end of its input, as
    /// a menu does that ignores the result of `scanf`: its [work](Self::work_from_start) up to the first rounds of that loop.
    pub fn work_before_spinning(&self, ending: &Ending) -> Option<u64> {
        let is_cut_off = matches!(ending, Ending::Exhausted(Resource::Work, _));
        let work = self.libc.observations.work_before_spinning.filter(|_| is_cut_off)?;
        Some(work.saturating_sub(self.initial_work))
    }

    /// Lets the following runs exhaust their work once they have read `limit` times at the end of a file.
    pub fn limit_reads_at_end(&mut self, limit: Option<u32>) {
        self.max_reads_at_end = limit;
    }

    /// Decides whether the following runs fill all of their [`Observations`], which makes them slower.
    pub fn observe(&mut self, is_observed: bool) {
        self.is_observed = is_observed;
    }

    /// Adds an observer of all following runs. It starts after the static initialisers.
    pub fn attach(&mut self, observer: SharedObserver) {
        self.snapshots.clear();
        self.machine.roll_back(&self.initial.machine);
        self.machine.attach(observer);
        self.initial.machine = self.machine.checkpoint();
    }

    /// [Runs](Self::run) a test case with one more observer.
    pub fn run_with(
        &mut self,
        observer: SharedObserver,
        case: &Rc<TestCase>,
        max_work: u64,
    ) -> Ending {
        if self.is_observed {
            // The observer may keep facts about memory, which it must have seen from the start.
            self.snapshots.clear();
            self.snapshots.overhead = 0;
        } else if case.is_varied() {
            self.approach(case, true);
            self.snapshots.overhead = self.machine.work() - self.skipped_work;
        } else {
            self.prepare_fuzz_target(case, max_work);
        }
        self.machine.attach(observer);
        let ending = self.run_prepared(case, max_work, false);
        self.machine.detach();
        ending
    }

    /// Sets or removes the source of the nondeterministic values that a test case lacks. Without one,
    /// they are 0.
    pub fn set_generator(&mut self, generator: Option<Rc<RefCell<dyn Generator>>>) {
        self.generator = generator;
    }

    /// The test case of the latest run, with exactly the nondeterministic values that the run has got.
    pub fn completed_case(&self) -> Rc<TestCase> {
        let streams = self.libc.choices.taken().into();
        Rc::new(TestCase {
            streams,
            acts: self.libc.observations.acts.clone(),
            ..TestCase::clone(&self.libc.case)
        })
    }

    /// The [size](TestCase::size) of the [completed test case](Self::completed_case).
    pub fn completed_size(&self) -> usize {
        let planned: usize = self.libc.case.streams.iter().map(|stream| stream.bytes.len()).sum();
        self.libc.case.size() - planned + self.libc.choices.size()
    }

    /// Makes later runs call `should_stop` periodically. If it returns true, the run stops as if
    /// its work limit were reached.
    pub fn stop_when(&mut self, should_stop: impl Fn() -> bool + 'static) {
        self.machine.stop_when(should_stop);
    }

    /// Runs a test case, with a limit on its work in instructions.
    pub fn run(&mut self, case: &Rc<TestCase>, max_work: u64) -> Ending {
        self.prepare_fuzz_target(&self.with_files_of_start_up(case), max_work);
        self.run_prepared(&self.with_files_of_start_up(case), max_work, true)
    }

    /// Runs a test case from the snapshots that there are. One that replaces arguments takes a snapshot if it `may_keep`.
    fn run_prepared(&mut self, case: &Rc<TestCase>, max_work: u64, may_keep: bool) -> Ending {
        if case.is_varied() {
            let stop = self.run_varied(case, max_work, may_keep);
            return ending(self.machine.span(), stop);
        }
        let resumed = case.hurried.is_none().then(|| self.resume(case, max_work)).flatten();
        let status = resumed.unwrap_or_else(|| self.start_as_told(case, max_work));
        let result = self.finish(status);
        ending(self.libc.kernel.stopped_at.or_else(|| self.machine.span()), result)
    }

    /// Lets the observers look for leaks at the end of a run.
    fn check_leaks(&mut self) {
        let destructors = &self.machine.code().executable().symbols.destructors;
        let has_handlers = !self.libc.exit_handlers.is_empty() || !destructors.is_empty();
        // The run of a fuzz target ends before its process does.
        let may_go_on = has_handlers || self.machine.has_other_threads();
        let is_end = self.libc.options.entry == Entry::Main || !may_go_on;
        self.machine.check_leaks(&self.libc, self.entry, is_end);
    }

    /// Runs a test case, and copies each real file that it asks for into the test case, which is returned.
    pub fn run_with_real_files(
        &mut self,
        case: &Rc<TestCase>,
        max_work: u64,
        real_files: Option<RealFiles>,
    ) -> (Ending, Rc<TestCase>) {
        self.initial.libc.real_files = real_files;
        let ending = self.run(case, max_work);
        self.initial.libc.real_files = None;
        (ending, Rc::clone(&self.libc.case))
    }

    /// Prepares a run from the state that has just been restored.
    fn begin_run(&mut self, max_work: u64) {
        self.libc.choices.generator.clone_from(&self.generator);
        self.libc.max_reads_at_end = self.max_reads_at_end;
        self.skipped_work = self.machine.work();
        self.machine.limit_work(self.skipped_work.saturating_add(max_work));
    }

    /// Resets the process, and runs the constructors and the entry function on `case`. If
    /// `pause_before` is given, the run pauses before the library call with that number.
    fn start(
        &mut self,
        case: &Rc<TestCase>,
        max_work: u64,
        pause_before: Option<u64>,
    ) -> Result<u64, Stop> {
        self.snapshots.clear();
        self.machine.roll_back(&self.initial.machine);
        self.libc = Libc { case: Rc::clone(case), ..self.initial.libc.clone() };
        self.libc.observations.is_detailed = self.is_observed;
        let switches = case.schedule.switches.iter();
        self.machine.plan_switches(switches.map(|switch| (switch.point, switch.choice.into())));
        self.begin_run(max_work.saturating_add(self.snapshots.context_work()));

        let code = Arc::clone(self.machine.code());
        let symbols = &code.executable().symbols;
        let mut call = Call { machine: &mut self.machine, libc: &mut self.libc, arguments: &[] };
        let is_concrete = code.executable().world == World::Concrete;
        let arguments = if is_concrete { call.create_arguments()? } else { [0; 3] };
        for &constructor in &symbols.constructors {
            call.machine.call(call.libc, constructor, &arguments)?;
        }
        call.watch_inner_call();
        if let Some(scenario) = &case.scenario {
            return Err(call.play(scenario));
        }
        if call.libc.options.entry == Entry::Main {
            call.libc.pause_before = pause_before;
            call.libc.task.is_resumable = true;
            return call.machine.call(call.libc, self.entry, &arguments);
        }
        if let Some(&initialiser) = symbols.definitions.get(FUZZ_INITIALISER) {
            let pair = call.create("the arguments of the fuzzer", 16)?;
            call.store_words(pair, &arguments[..2])?;
            call.machine.call(call.libc, initialiser, &[pair, pair + 8])?;
        }
        call.run_fuzz_target(self.entry)?;
        Err(Stop::Exit(0))
    }

    /// Ends a run whose entry function has the result `status`.
    fn finish(&mut self, status: Result<u64, Stop>) -> Stop {
        let stop = Call { machine: &mut self.machine, libc: &mut self.libc, arguments: &[] }
            .conclude(status);
        if self.libc.observations.is_detailed
            && (self.libc.options.entry == Entry::FuzzTarget
                || !matches!(stop, Stop::Exit(_) | Stop::Signal(_)))
        {
            self.libc.reveal_pending_output();
        }
        // The module of the modelled world has checks for leaks of its own.
        let is_concrete = self.machine.code().executable().world == World::Concrete;
        if is_concrete
            && self.libc.is_original()
            && matches!(stop, Stop::Exit(_) | Stop::Signal(libc::SIGABRT))
        {
            self.check_leaks();
        }
        if self.libc.kernel.processes.len() <= 1 {
            return stop;
        }
        Call { machine: &mut self.machine, libc: &mut self.libc, arguments: &[] }
            .run_survivors(stop)
    }
}

fn ending(span: Option<Span>, stop: Stop) -> Ending {
    match stop {
        Stop::Exit(status) => Ending::Exit(status as u8),
        Stop::Signal(signal) => Ending::Signal(signal),
        Stop::Idle => Ending::Waiting,
        Stop::Failed => Ending::Failed,
        Stop::Unsupported(what) => Ending::Unsupported(what, span),
        Stop::Exhausted(resource) => Ending::Exhausted(resource, span),
        Stop::Paused | Stop::Jump | Stop::Access(_) => {
            Ending::Unsupported("an invalid access or jump outside 'main'".into(), span)
        }
    }
}

impl Call<'_> {
    /// Creates the initial state of the C library, such as `errno`, the standard streams, the
    /// `<ctype.h>` tables and the variables of `getopt`.
    fn initialise(&mut self) -> Result<(), Stop> {
        if self.machine.code().executable().world != World::Concrete {
            return Ok(());
        }
        self.libc.errno = self.create("`errno`", 4)?;
        self.initialise_installed();
        self.open_standard_streams()?;
        self.create_character_tables()?;
        self.initialise_drivers()?;
        self.set_zone_names(["GMT"; 2])?;
        for (name, value) in [("optind", 1), ("opterr", 1), ("optopt", b'?')] {
            if self.is_left_to_library(name) {
                self.set_variable(name, 4, value.into())?;
            }
        }
        Ok(())
    }

    /// Whether the program only declares a variable. One that defines it also gives it its first value.
    pub(crate) fn is_left_to_library(&self, name: &str) -> bool {
        let symbols = &self.machine.code().executable().symbols;
        symbols.library_variables.get(name).is_some_and(|it| symbols.undefined.contains(it))
    }

    /// Copies the arguments and the environment of the test case into the program's memory. Returns
    /// `argc`, `argv` and `envp`.
    fn create_arguments(&mut self) -> Result<[u64; 3], Stop> {
        let case = Rc::clone(&self.libc.case);
        self.libc.date_first_nodes();
        self.libc.log_in();
        let vector = self.create_vector("the argument vector", &case.arguments, Part::Argument)?;
        let environment =
            self.create_vector("the environment", &case.environment, Part::Variable)?;
        self.set_environment(environment)?;
        let name = self.load(vector, 8)?;
        let slash =
            case.arguments.first().and_then(|name| name.iter().rposition(|&byte| byte == b'/'));
        self.libc.program_name = name;
        self.set_variable("program_invocation_name", 8, name)?;
        for variable in ["program_invocation_short_name", "__progname"] {
            if self.is_left_to_library(variable) {
                self.set_variable(variable, 8, name + slash.map_or(0, |at| at as u64 + 1))?;
            }
        }
        Ok([case.arguments.len() as u64, vector, environment])
    }

    /// Creates a null-terminated array of `strings`, such as `argv`, and records each string except
    /// the program name as the input `part(index)`. `what` describes the array in messages.
    fn create_vector(
        &mut self,
        what: &'static str,
        strings: &[Bytes],
        part: fn(usize) -> Part,
    ) -> Result<Address, Stop> {
        let vector = self.create(what, 8 * (strings.len() as u64 + 1))?;
        for (position, bytes) in strings.iter().enumerate() {
            let description = match part(position) {
                Part::Argument(_) => "a command-line argument",
                _ => "a string from the environment",
            };
            let to = self.create_string(description, bytes)?;
            self.store(vector + 8 * position as u64, 8, to)?;
            if part(position) != Part::Argument(0) {
                let input = self.libc.observations.add_input(part(position));
                self.machine.notify(Event::Read { input, offset: 0, bytes, to });
            }
        }
        Ok(vector)
    }

    /// Ends a process whose entry function has the result `status`. A return from `main` is treated as
    /// a call of `exit`.
    pub(crate) fn conclude(&mut self, status: Result<u64, Stop>) -> Stop {
        if self.libc.lacks_caller() && matches!(status, Ok(_) | Err(Stop::Jump)) {
            return Stop::unsupported("a child process that leaves the call in which it must end");
        }
        self.libc.task.is_resumable &= status.is_err();
        match status.map(|status| self.exit(status as i32)) {
            Err(stop) | Ok(Err(Error::Stop(stop))) => stop,
            Ok(Ok(_) | Err(Error::Errno(_))) => {
                Stop::unsupported("an exit handler of the library that fails")
            }
        }
    }

    /// Runs the exit handlers and the destructors, and ends the process.
    pub(crate) fn exit(&mut self, status: i32) -> Outcome {
        while let Some((handler, argument)) = self.libc.exit_handlers.pop() {
            let arguments = argument.map(|argument| [u64::from(status as u32), argument]);
            self.call_back(handler, arguments.as_ref().map_or(&[], |it| it))?;
        }
        let code = Arc::clone(self.machine.code());
        for &destructor in &code.executable().symbols.destructors {
            self.machine.call(self.libc, destructor, &[])?;
        }
        self.finish_streams()?;
        Err(Stop::Exit(status).into())
    }
}
