// SPDX-License-Identifier: Apache-2.0
//! The table of all functions, and the state that they share.

use std::ops::Range;
use std::rc::Rc;
use std::sync::LazyLock;

use c_spec::Fact;
use cfa::{Architecture, MachineModel, Op};
use cfa_passes::Executable;
use cfa_vm::{Address, Code, Library, LibraryFunction, Machine, Stop, ThreadEvent};
use rustc_hash::FxHashMap;
use test_case::TestCase;

use crate::call::{Call, Errno, Error, Outcome};
use crate::choices::Choices;
use crate::descriptors::Descriptors;
use crate::directories::Directory;
use crate::failures::{SIZE_POSITION, Transfer};
use crate::file_system::{FileSystem, RealFiles};
use crate::kernel::{self, Kernel, Task};
use crate::mappings::Mappings;
use crate::observations::Observations;
use crate::options::Scanner;
use crate::process::{Entry, Options};
use crate::requirements::Import;
use crate::signals::Signals;
use crate::streams::Streams;
use crate::zlib::Inflation;
use crate::{
    bounds, catalogues, characters, descriptors, directories, drivers, environment, heap,
    installed, limits, locks, math, messages, multibyte, numbers, options, paths, printf, process,
    scanf, signals, sorting, streams, strings, system, threads, time, wide_strings, zlib,
};

/// The work of a call, in instructions, apart from the bytes that it moves.
const CALL_WORK: u64 = 12;

/// What the checks of a library function's specification must know about the types of the
/// parameters.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Parameters {
    /// Strings and buffers consist of bytes.
    Ordinary,
    /// Strings and buffers consist of wide characters.
    Wide,
    /// Only the low 32 bits of an argument count. A call without a prototype may pass more.
    Int,
}

/// The Rust implementation of a C library function, with its names and its behaviour on errors.
#[derive(Clone, Copy)]
pub(crate) struct Definition {
    /// The names of the function, separated by spaces.
    pub(crate) names: &'static str,
    pub(crate) run: fn(&mut Call<'_>) -> Outcome,
    pub(crate) parameters: Parameters,
    /// Whether glibc's function has a known result even if a `requires` clause of its specification
    /// is false.
    pub(crate) is_tolerant: bool,
    /// Whether each call accesses all memory that the function's specification names.
    pub(crate) accesses_all: bool,
    /// See [`Self::repeatable`].
    pub(crate) is_repeatable: bool,
    /// The value that the function returns when it sets `errno`.
    pub(crate) result_on_error: i64,
    /// The `errno` with which a test case may make the function fail.
    pub(crate) injected_error: Option<Errno>,
    /// The position of the stream argument whose error indicator is set by an injected failure.
    pub(crate) failing_stream: Option<usize>,
    /// See [`Self::may_be_short`].
    pub(crate) transfer: Option<Transfer>,
    /// See [`Self::interruptible`].
    pub(crate) is_interruptible: bool,
}

/// Defines the library function with the space-separated `names` and the implementation `run`. By
/// default it returns -1 when it sets `errno`, and no failure can be injected.
pub(crate) const fn function(names: &'static str, run: fn(&mut Call<'_>) -> Outcome) -> Definition {
    Definition {
        names,
        run,
        parameters: Parameters::Ordinary,
        is_tolerant: false,
        accesses_all: false,
        is_repeatable: false,
        result_on_error: -1,
        injected_error: None,
        failing_stream: None,
        transfer: None,
        is_interruptible: false,
    }
}

impl Definition {
    pub(crate) const fn taking(self, parameters: Parameters) -> Self {
        Self { parameters, ..self }
    }

    /// Lets a run continue after a call that violates a `requires` clause of the function's
    /// specification.
    pub(crate) const fn tolerant(self) -> Self {
        Self { is_tolerant: true, ..self }
    }

    /// Declares that the implementation always accesses all memory that its specification names, so
    /// that the bounds need not also be checked before the call.
    pub(crate) const fn accessing_all(self) -> Self {
        Self { accesses_all: true, ..self }
    }

    /// Declares that the function changes only memory and [`Libc::changing_state`], so that the state
    /// of a run may repeat across its calls.
    pub(crate) const fn repeatable(self) -> Self {
        Self { is_repeatable: true, ..self }
    }

    /// Declares that the function returns 0 or a null pointer on an error.
    pub(crate) const fn null_on_error(self) -> Self {
        Self { result_on_error: 0, ..self }
    }

    /// Declares that a test case may make the function fail with `error` as `errno`.
    pub(crate) const fn may_fail(self, error: i32) -> Self {
        Self { injected_error: Some(Errno(error)), ..self }
    }

    /// Declares that a test case may make the function transfer fewer bytes than it could.
    pub(crate) const fn may_be_short(self, transfer: Transfer) -> Self {
        Self { transfer: Some(transfer), ..self }
    }

    /// Declares that a test case may let a signal end the wait of the function, which then fails
    /// without an effect.
    pub(crate) const fn interruptible(self) -> Self {
        Self { is_interruptible: true, ..self }
    }

    /// Declares that an injected failure sets the error indicator of the stream argument at
    /// `position`.
    pub(crate) const fn on_stream(self, position: usize) -> Self {
        Self { failing_stream: Some(position), ..self }
    }
}

static DEFINITIONS: LazyLock<FxHashMap<&str, &Definition>> = LazyLock::new(|| {
    let tables = [
        crate::argz::FUNCTIONS,
        crate::calendar::FUNCTIONS,
        catalogues::FUNCTIONS,
        characters::FUNCTIONS,
        descriptors::FUNCTIONS,
        descriptors::transfers::FUNCTIONS,
        directories::FUNCTIONS,
        drivers::FUNCTIONS,
        crate::dynamic_linking::FUNCTIONS,
        environment::FUNCTIONS,
        heap::FUNCTIONS,
        limits::FUNCTIONS,
        locks::FUNCTIONS,
        crate::long_double::FUNCTIONS,
        crate::mappings::FUNCTIONS,
        math::FUNCTIONS,
        messages::FUNCTIONS,
        multibyte::FUNCTIONS,
        numbers::FUNCTIONS,
        crate::operations::FUNCTIONS,
        options::FUNCTIONS,
        paths::FUNCTIONS,
        paths::attributes::FUNCTIONS,
        paths::entries::FUNCTIONS,
        printf::FUNCTIONS,
        process::FUNCTIONS,
        scanf::FUNCTIONS,
        signals::FUNCTIONS,
        signals::delivery::FUNCTIONS,
        sorting::FUNCTIONS,
        streams::FUNCTIONS,
        streams::memory::FUNCTIONS,
        strings::FUNCTIONS,
        system::FUNCTIONS,
        threads::FUNCTIONS,
        time::FUNCTIONS,
        wide_strings::FUNCTIONS,
        zlib::FUNCTIONS,
        bounds::FUNCTIONS,
    ];
    let all = tables.into_iter().chain(kernel::TABLES).flatten();
    all.flat_map(|definition| definition.names.split(' ').map(move |name| (name, definition)))
        .collect()
});

/// Each function under each of its names.
pub(crate) fn definitions() -> impl Iterator<Item = (&'static str, &'static Definition)> {
    DEFINITIONS.iter().map(|(&name, &definition)| (name, definition))
}

/// The function behind a symbol. The variants for large files and without locks are the same function.
pub(crate) fn definition(symbol: &str) -> Option<&'static Definition> {
    let variants = [Some(symbol), symbol.strip_suffix("64"), symbol.strip_suffix("_unlocked")];
    variants.into_iter().flatten().find_map(|name| DEFINITIONS.get(name).copied())
}

/// Whether the library has a function, given its symbol without a prefix such as `__builtin_`.
pub fn provides(symbol: &str) -> bool {
    definition(symbol).is_some()
}

/// Whether the program may depend on any part of a test case other than the injected library
/// failure.
pub fn takes_input(executable: &Executable, entry: Entry) -> bool {
    let is_reading = |symbol: &str| {
        let is_same = |name| {
            definition(name).zip(definition(symbol)).is_some_and(|(a, b)| std::ptr::eq(a, b))
        };
        match executable.symbols.installed.addresses.get(symbol) {
            Some(address) => address.is_some() || Fact::ReadsTestCase.holds_for(symbol),
            None => Fact::ReadsTestCase.functions().iter().copied().any(is_same),
        }
    };
    let module = &executable.module;
    let main = executable.symbols.definitions.get("main").map(|main| &module.funcs[main.index()]);
    let main = main.filter(|_| executable.symbols.entry.is_none());
    let parameters = main.map_or(&[][..], |main| &main.params);
    let uses_parameter = |op: &Op| {
        op.operands()
            .into_iter()
            .any(|expr| module.exprs.vars(expr).iter().any(|var| parameters.contains(var)))
    };
    entry == Entry::FuzzTarget
        || module.graph.edges.iter().any(|edge| match edge.op {
            Op::Call { callee, .. } if module.funcs[callee.index()].body.is_none() => {
                is_reading(&module.funcs[callee.index()].name) || uses_parameter(&edge.op)
            }
            _ => uses_parameter(&edge.op),
        })
}

/// Whether the simulated C library can stand in for the C library of the target `machine`.
pub fn supports(machine: MachineModel) -> bool {
    machine.has_glibc()
        && machine.architecture == Architecture::X86
        && (machine.pointer_bits, machine.long_bits, machine.wchar.bits) == (64, 64, 32)
}

/// The state of the library and of the system in one process.
#[derive(Clone, Default)]
pub(crate) struct Libc {
    pub(crate) options: Options,
    /// The functions that the program calls.
    pub(crate) imports: Rc<[Import]>,
    pub(crate) case: Rc<TestCase>,
    pub(crate) choices: Choices,
    pub(crate) variation: crate::variation::Variation,
    pub(crate) observations: Observations,
    /// The number of library calls so far. `pause_before` is the number of the call before which
    /// the process is to pause.
    pub(crate) calls: u64,
    pub(crate) pause_before: Option<u64>,
    /// The number of calls that installed libraries have made.
    pub(crate) calls_by_libraries: u64,
    pub(crate) installed: installed::Installed,
    /// How often the program has called each import.
    pub(crate) occurrences: Vec<u32>,
    /// The library's static buffers, each with the description that identifies it.
    pub(crate) statics: Vec<(&'static str, Address)>,
    pub(crate) errno: Address,
    /// The value of `environ`, unless the program declares that variable.
    pub(crate) environment: Address,
    /// The strings `NAME=VALUE` that `setenv` has created, with their addresses. glibc reuses them.
    pub(crate) assignments: Vec<(Vec<u8>, Address)>,
    pub(crate) program_name: Address,
    /// The data of the latest call of a fuzz target.
    pub(crate) fuzz_data: Address,
    /// Those of `on_exit` have an argument.
    pub(crate) exit_handlers: Vec<(Address, Option<Address>)>,
    pub(crate) files: FileSystem,
    pub(crate) real_files: Option<RealFiles>,
    pub(crate) descriptors: Descriptors,
    pub(crate) streams: Streams,
    pub(crate) directories: Vec<Directory>,
    pub(crate) inflations: Vec<Inflation>,
    /// The member arrays that the arguments of the next call point into.
    pub(crate) members: Vec<Range<Address>>,
    pub(crate) stored_bounds: bounds::StoredBounds,
    pub(crate) scanner: Scanner,
    pub(crate) signals: Signals,
    pub(crate) kernel: Kernel,
    pub(crate) task: Task,
    /// Whether the run would be repeated with a terminal, so that it need not go on without one.
    pub(crate) may_change_surroundings: bool,
    /// The number of reads at the end of a file after which the run is cut off.
    pub(crate) max_reads_at_end: Option<u32>,
    pub(crate) threads: Vec<threads::Thread>,
    pub(crate) limits: limits::Limits,
    pub(crate) catalogues: catalogues::Catalogues,
    /// The argument of the latest `setlogmask` that has changed the mask.
    pub(crate) log_mask: Option<i32>,
    pub(crate) mappings: Mappings,
    /// The function of the current call, while a signal of the test case could let that call fail.
    pub(crate) interruptible: Option<LibraryFunction>,
    /// The pointers that functions such as `setvbuf` have been given to keep.
    pub(crate) kept: Vec<Address>,
    /// The number of writes to files, and of calls after which no earlier state may come back.
    pub(crate) lasting_changes: u64,
    /// Where `strtok` goes on.
    pub(crate) next_token: Address,
    pub(crate) random: numbers::Random,
    /// The time since the start, in nanoseconds.
    pub(crate) clock: u64,
    /// The time that the process has slept, in nanoseconds.
    pub(crate) slept: u64,
    pub(crate) zones: crate::calendar::zones::Zones,
    pub(crate) linker: crate::dynamic_linking::Linker,
}

impl Libc {
    /// A number that is different in each call, for names and bytes that seem random.
    pub(crate) fn nonce(&self) -> u64 {
        self.calls + self.calls_by_libraries
    }

    /// The state before anything is created.
    pub(crate) fn new(code: &Code, options: Options) -> Self {
        let find = |symbol| {
            Import::of_installed(symbol, &code.executable().symbols.installed)
                .or_else(|| Import::of(symbol))
                .expect("a program imports only what a library provides")
        };
        let imports: Rc<[_]> = code.imports().iter().map(|symbol| find(symbol)).collect();
        let choices = Choices::new(&code.executable().module);
        Self { options, choices, occurrences: vec![0; imports.len()], imports, ..Self::default() }
    }
}

impl Library for Libc {
    fn kept_pointers(&self) -> Vec<Address> {
        self.pointers()
    }

    fn state(&self) -> Option<Vec<u64>> {
        self.changing_state()
    }

    fn thread_event(&mut self, machine: &mut Machine, event: ThreadEvent) -> Result<(), Stop> {
        Call { machine, libc: self, arguments: &[] }.follow_threads(event)
    }

    fn expects_signals(&self) -> bool {
        self.task.timers.next_due().is_some()
            || self.signals.has_handlers()
            || self.kernel.processes.len() > 1
    }

    fn call(
        &mut self,
        machine: &mut Machine,
        function: LibraryFunction,
        arguments: &[u64],
    ) -> Result<u64, Stop> {
        if self.pause_before == Some(self.calls)
            && machine.may_pause()
            && self.task.is_resumable
            && self.is_alone()
        {
            self.pause_before = None;
            return Err(Stop::Paused);
        }
        if self.kernel.is_active() {
            self.begin_call(machine.thread(), function);
        }
        self.calls += 1;
        self.occurrences[function.index()] += 1;
        let occurrence = self.occurrences[function.index()];
        machine.charge(CALL_WORK);
        let imports = Rc::clone(&self.imports);
        let import = &imports[function.index()];
        let definition = import.definition;
        self.lasting_changes += u64::from(!import.is_repeatable);
        let has_members = !self.members.is_empty() && !Executable::keeps_bounds(definition.names);
        if has_members {
            machine.memory.watch_members(&mut self.members);
        }
        let mut call = Call { machine, libc: self, arguments };
        if call.libc.mappings.is_used {
            // The kernel answers a protected page with `EFAULT`.
            call.follow_mappings(import.is_repeatable && definition.injected_error.is_none())?;
        }
        let result = match call.inject_failure(function, definition) {
            Ok(false) => import.call(&mut call),
            Ok(true) => {
                let mut arguments = arguments.to_vec();
                arguments[SIZE_POSITION] = 1;
                import.call(&mut Call {
                    machine: call.machine,
                    libc: call.libc,
                    arguments: &arguments,
                })
            }
            Err(error) => Err(error),
        };
        let mut result = result.or_else(|error| call.retry_in_glibc(definition, error));
        if has_members {
            call.machine.check_members(result.is_ok());
        }
        if call.libc.mappings.is_used {
            call.follow_mappings(true)?;
        }
        if call.libc.kernel.is_active() {
            let is_interruptible =
                definition.names != Code::DELEGATED && !Executable::keeps_bounds(definition.names);
            result = call.end_call(result, is_interruptible);
        }
        let value = match result {
            Ok(value) => value,
            Err(Error::Stop(stop)) => return Err(stop),
            Err(Error::Errno(errno)) => {
                call.set_errno(errno)?;
                definition.result_on_error as u64
            }
        };
        if (call.libc.observations.is_detailed || call.libc.case.schedule.arrival.is_some())
            && definition.names != Code::DELEGATED
        {
            // The result is in no register yet, but it is not lost if the handler exits.
            let position = call.libc.kept.len();
            call.libc.kept.push(value);
            call.receive_signal(function, occurrence)?;
            call.libc.kept.remove(position);
        }
        Ok(value)
    }
}
