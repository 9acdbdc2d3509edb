// SPDX-License-Identifier: Apache-2.0
//! The effects that no parameter shows: hidden state, standard streams, locks and waits.
//!
//! They precede each call of the library, whether it has a model or only an entry. An effect is
//! emitted only in a program that can observe it; see [`Observations`].

use c_expand::{Assumption, Val};
use c_sema::types::{Type, int};
use c_spec::{Clause, Fact, Implicit, Resource, Specifications, StandardStream, State};
use c_syntax::ast::{Ast, Expr};
use cfa::threads::Primitive;
use cfa::{Check, Fault, Op, RegionId};
use rustc_hash::FxHashSet;

use super::{Expansion, Extent};
use crate::aliases::target_of;
use crate::caller::{fail, unusual_choice};
use crate::conditions::assigns;
use crate::{Caller, Literal, names};

/// The name for hidden library state that a function shares with no other function.
const OWN_STATE: &str = "own";

/// The name of the hidden library state for the environment variables, including the strings given
/// to `putenv`.
const ENVIRONMENT: &str = "environment";

/// The state that `setlocale` updates.
const LOCALE: &str = "locale";

/// The devices that satisfy each read, or none. The models let any read yield any number of bytes, so
/// a counterexample that reads such a device may need an environment that cannot occur.
const PREDICTABLE_DEVICES: [&str; 5] =
    ["/dev/full", "/dev/null", "/dev/random", "/dev/urandom", "/dev/zero"];

/// The bits of the flags of `open` that hold the access mode, and the mode that denies reading.
const O_ACCMODE: i128 = 3;
const O_WRONLY: i128 = 1;

/// Facts about the program that determine which implicit effects of library calls, such as accesses
/// to hidden state, must be modelled.
#[derive(Default)]
pub(crate) struct Observations {
    /// The hidden states that the program may update. A read of another state cannot race.
    updated_states: FxHashSet<String>,
    /// The standard streams that the program assigns, or may close.
    changed_streams: Vec<StandardStream>,
    /// Whether the program may hold both ends of a channel, such as a pipe.
    has_channel: bool,
    /// Whether the program may have a channel, such as a pipe, that no other process can use.
    has_private_channel: bool,
    /// Whether a stream may use a channel.
    has_stream_on_channel: bool,
    /// Whether the program may read the contents of a file.
    reads_files: bool,
    /// Whether a string literal may be the path of a device.
    names_device: bool,
}

impl Observations {
    pub(crate) fn new(asts: &[Ast<'_>], specifications: &Specifications) -> Self {
        let mut identifiers = FxHashSet::default();
        for (expr, _) in asts.iter().flat_map(|ast| &ast.exprs) {
            if let Expr::Ident(name) = *expr {
                identifiers.insert(name);
            }
        }
        let mentions = |names: &[&str]| names.iter().any(|name| identifiers.contains(name));
        let mut found = Self::default();
        let mut shares_descriptors = mentions(Fact::SharesDescriptors.functions());
        let entries = identifiers.iter().filter_map(|name| specifications.entry(target_of(name)));
        for clause in entries.flat_map(|entry| entry.all_clauses()) {
            match clause {
                Clause::Implicit(Implicit::UpdatesState(state)) => {
                    found.updated_states.insert(state.clone());
                }
                Clause::Implicit(Implicit::OpensChannel) => found.has_channel = true,
                Clause::Changes(State::Process) => shares_descriptors = true,
                _ => {}
            }
        }
        found.reads_files = identifiers.iter().any(|name| {
            let name = target_of(name).trim_end_matches("_unlocked");
            Fact::ModelReadsStream.holds_for(name) || Fact::ReadsFile.holds_for(name)
        });
        let mut exprs = asts.iter().flat_map(|ast| &ast.exprs);
        found.names_device =
            exprs.any(|(expr, _)| matches!(expr, Expr::Str(text) if text.contains("dev")));
        // The program may be its own peer.
        found.has_channel |=
            mentions(Fact::AwaitsPeers.functions()) && mentions(Fact::AddressesPeer.functions());
        found.has_private_channel =
            mentions(Fact::OpensPrivateChannel.functions()) && !shares_descriptors;
        found.has_stream_on_channel =
            found.has_channel && mentions(Fact::AttachesChannel.functions());
        for stream in StandardStream::ALL {
            let variable = stream.variable();
            let changes = |ast| {
                assigns(ast, &[variable])
                    || closes(ast, variable)
                    || mentions(&["fclose"]) && copies(ast, variable, specifications)
            };
            if mentions(&[variable]) && asts.iter().any(changes) {
                found.changed_streams.push(stream);
            }
        }
        found
    }
}

/// Whether a format contains the conversion `%m`.
fn prints_error_message(format: &Literal) -> bool {
    let text = Vec::from_iter(format.units.iter().map(|&unit| unit as u8));
    text.split(|&byte| byte == b'%').skip(1).any(|specification| {
        specification.iter().find(|byte| byte.is_ascii_alphabetic()) == Some(&b'm')
    })
}

/// Whether a file passes a variable to `fclose`.
fn closes(ast: &Ast<'_>, variable: &str) -> bool {
    ast.calls_by_name().any(|call| match call {
        ("fclose", &[stream]) => matches!(ast.expr(stream), Expr::Ident(name) if *name == variable),
        _ => false,
    })
}

/// Whether a file uses a variable other than as an argument of a function with an entry.
fn copies(ast: &Ast<'_>, variable: &str, specifications: &Specifications) -> bool {
    let is_variable = |expr: &Expr<'_>| matches!(expr, Expr::Ident(name) if *name == variable);
    let calls = ast.calls_by_name().filter(|(name, _)| specifications.describes(target_of(name)));
    let passed =
        calls.flat_map(|(_, arguments)| arguments).filter(|&&it| is_variable(ast.expr(it)));
    ast.exprs.iter().filter(|(expr, _)| is_variable(expr)).count() > passed.count()
}

impl<'e, C: Caller> Expansion<'e, '_, C> {
    /// Emits the effects in `clauses` that no parameter shows, such as accesses to hidden library
    /// state, uses of standard streams and waits.
    pub(super) fn implicit_effects(&mut self, clauses: &[&'e Clause]) -> Option<()> {
        // The entry of a model covers the functions that the model calls.
        if self.call.model.is_some() || !self.out.is_in_function() {
            return Some(());
        }
        let observed = &self.call.program.observations;
        if let Some(device) = self.opened_device() {
            self.over_approximate(&format!("what the program reads from {device}"));
        }
        for clause in clauses {
            if let Clause::Prints(format) = clause
                && self.call.program.changes_locale
                && self.may_print_error_message(format.operand.parameter().0)
            {
                self.possibly_read_state(ENVIRONMENT)?;
            }
            let Clause::Implicit(effect) = clause else { continue };
            match effect {
                Implicit::ReadsState(state) => self.read_state(state)?,
                Implicit::UpdatesState(state) => self.update_state(state),
                Implicit::TranslatesMessages if self.call.program.changes_locale => {
                    self.possibly_read_state(ENVIRONMENT)?;
                }
                Implicit::UsesStream(stream) if observed.changed_streams.contains(stream) => {
                    self.check_standard_stream(*stream);
                }
                Implicit::MayUseStream(stream) if observed.changed_streams.contains(stream) => {
                    let what = format!("uses '{}'", stream.variable());
                    self.possibly(&what, |this| this.check_standard_stream(*stream))?;
                }
                Implicit::LocksStreams => self.wait_for_streams(clauses)?,
                Implicit::WaitsForDescriptors if observed.has_channel => self.wait_for_channel()?,
                Implicit::WaitsForStreams if observed.has_stream_on_channel => {
                    self.wait_for_channel()?;
                }
                // A model has the exact wait.
                Implicit::Synchronises if self.extent == Extent::Effects => {
                    self.synchronise(clauses)?;
                }
                _ => {}
            }
        }
        Some(())
    }

    /// A member of `PREDICTABLE_DEVICES`, such as `/dev/zero`, whose name may flow to the path that
    /// the call opens, and which the program may then read.
    fn opened_device(&mut self) -> Option<&'static str> {
        let function = target_of(self.name);
        let position = usize::from(function == "openat");
        if !Fact::OpensPath.holds_for(function)
            || !self.call.program.observations.reads_files
            || !self.call.program.observations.names_device
            || self.denies_reading(position + 1)
        {
            return None;
        }
        let paths = self.out.possible_formats(*self.call.args.get(position)?).literals;
        PREDICTABLE_DEVICES.into_iter().find(|device| {
            let units = Vec::from_iter(device.bytes().map(i128::from));
            paths.iter().any(|path| path.units == units)
        })
    }

    /// Whether the argument at `position`, the flags of `open` or the mode of `fopen`, certainly asks
    /// only for writing.
    fn denies_reading(&mut self, position: usize) -> bool {
        if let Some(&Val::Int(flags, Type::Int(_))) = self.arguments.get(position) {
            return self.out.exprs().as_const(flags).is_some_and(|it| it & O_ACCMODE == O_WRONLY);
        }
        let Some(&mode) = self.call.args.get(position) else { return false };
        let permits_reading =
            |mode: &Literal| b"r+".iter().any(|&letter| mode.units.contains(&letter.into()));
        self.out.all_formats(mode).is_some_and(|modes| !modes.literals.iter().any(permits_reading))
    }

    /// Whether the format at an argument position may contain `%m`, which prints `strerror(errno)`.
    fn may_print_error_message(&self, position: usize) -> bool {
        let Some(&format) = self.call.args.get(position) else { return true };
        self.out.all_formats(format).is_none_or(|all| all.literals.iter().any(prints_error_message))
    }

    pub(super) fn has_threads(&self) -> bool {
        self.out.is_linked(Primitive::Spawn.function()) && self.out.machine().has_glibc()
    }

    /// Emits `effect` on a branch that proofs cover and no counterexample takes. `what` is the verb
    /// phrase for the effect.
    pub(super) fn possibly(&mut self, what: &str, effect: impl FnOnce(&mut Self)) -> Option<()> {
        let happens = unusual_choice(self.out);
        self.when(happens, |this| {
            this.over_approximate(&format!("whether '{}' {what}", this.name));
            effect(this);
            Some(())
        })
    }

    /// The address of the byte that stands for a hidden state in the check of races.
    fn state_byte(&mut self, state: &str) -> cfa::ExprId {
        let name = if state == OWN_STATE { self.name } else { state };
        self.out.static_object(&format!("(state of {name})"), (1, 1))
    }

    fn read_state(&mut self, state: &str) -> Option<()> {
        if self.may_race_on(state) {
            self.read_state_byte(state);
        }
        self.read_strings_of_putenv(state)
    }

    /// Emits the read of a hidden `state` that only some calls read. Proofs cover a race on the
    /// state, but no counterexample relies on it.
    fn possibly_read_state(&mut self, state: &str) -> Option<()> {
        if self.may_race_on(state) {
            self.possibly(&format!("reads the {state}"), |this| this.read_state_byte(state))?;
        }
        self.read_strings_of_putenv(state)
    }

    /// Emits the possible read of the locale by a lookup in a table of `<ctype.h>`. The read is
    /// only possible, because only some character classes depend on the locale and the macros
    /// select the class afterwards.
    pub(super) fn read_character_table(&mut self) -> Option<()> {
        if self.call.model.is_some() || !self.out.is_in_function() {
            return Some(());
        }
        self.possibly_read_state(LOCALE)
    }

    fn may_race_on(&self, state: &str) -> bool {
        self.has_threads() && self.call.program.observations.updated_states.contains(state)
    }

    fn read_state_byte(&mut self, state: &str) {
        let (pointer, bytes) = (self.state_byte(state), self.out.size(1));
        self.out.check(Check::Access { pointer, bytes, write: false });
    }

    /// Emits the read of the strings that the program has given to `putenv`, if `state` is the
    /// environment.
    fn read_strings_of_putenv(&mut self, state: &str) -> Option<()> {
        if state == ENVIRONMENT
            && !self.call.program.exposes_environment
            && self.out.is_linked(names::READ_ENVIRONMENT)
        {
            self.possibly("reads a string of 'putenv'", |this| {
                this.out.call_model(names::READ_ENVIRONMENT, Vec::new());
            })?;
        }
        Some(())
    }

    fn update_state(&mut self, state: &str) {
        if self.has_threads() {
            // Without the load, the store would be removed as dead.
            let addr = self.state_byte(state);
            let value = self.load(addr, &int(8, false));
            self.out.emit_unchecked(Op::Store { addr, value, region: RegionId::SHARED });
        }
    }

    fn check_standard_stream(&mut self, stream: StandardStream) {
        if self.checks_memory
            && self.out.machine().has_glibc()
            && let Some(Val::Int(pointer, Type::Pointer(_))) =
                self.out.read_global(stream.variable())
        {
            let bytes = self.out.size(1);
            self.out.check(Check::Access { pointer, bytes, write: false });
            self.out.check(Check::Stream(pointer));
        }
    }

    /// Waits for the lock of each stream of the call, if the program may hold such a lock.
    fn wait_for_streams(&mut self, clauses: &[&Clause]) -> Option<()> {
        if !self.out.is_linked(names::WAIT_FOR_STREAM) {
            return Some(());
        }
        for clause in clauses {
            match clause {
                Clause::Uses(Resource::Stream, stream)
                | Clause::Frees(Resource::Stream, stream, _) => {
                    let stream =
                        Val::Int(self.address(stream)?.start, Type::Pointer(Type::Void.into()));
                    self.out.call_model(names::WAIT_FOR_STREAM, vec![stream]);
                }
                Clause::Implicit(Implicit::UsesStream(stream)) => {
                    self.wait_for_standard_stream(*stream);
                }
                Clause::Implicit(Implicit::MayUseStream(stream)) => {
                    let what = format!("uses '{}'", stream.variable());
                    self.possibly(&what, |this| this.wait_for_standard_stream(*stream))?;
                }
                _ => {}
            }
        }
        Some(())
    }

    /// Waits for the lock of a standard `stream`, if the program names the stream. Otherwise the
    /// program cannot have locked it.
    fn wait_for_standard_stream(&mut self, stream: StandardStream) {
        if let Some(stream) = self.out.read_global(stream.variable()) {
            self.out.call_model(names::WAIT_FOR_STREAM, vec![stream]);
        }
    }

    /// Emits a path on which a blocking synchronisation function without a model waits forever, so
    /// that deadlock freedom is not proved wrongly.
    fn synchronise(&mut self, clauses: &[&Clause]) -> Option<()> {
        if !clauses.contains(&&Clause::MayBlock) {
            return Some(());
        }
        if self.has_threads() {
            return self.wait_for_threads();
        }
        // Any other wait of a single thread is one for another process.
        let waits_for_object = clauses.iter().any(|clause| matches!(clause, Clause::Updates(..)));
        if waits_for_object && self.out.is_checked(Fault::Deadlock) {
            self.possibly("waits forever", |this| fail(this.out, Fault::Deadlock))?;
        }
        Some(())
    }

    /// Accounts for a read or write that may block forever because the program holds both ends of a
    /// pipe or socket. Emits a possible deadlock, or reports the assumption that another process
    /// ends the wait.
    fn wait_for_channel(&mut self) -> Option<()> {
        if self.has_threads() {
            return self.wait_for_threads();
        }
        if !self.out.is_checked(Fault::Deadlock) {
            return Some(());
        }
        if self.call.program.observations.has_private_channel {
            let what = "waits forever for a pipe or the like that only this thread can use";
            return self.possibly(what, |this| fail(this.out, Fault::Deadlock));
        }
        self.out.rely_on(Assumption::Library(
            "another process ends each wait for a pipe or a socket of which the program may hold \
             both ends",
        ));
        Some(())
    }

    /// If deadlocks are checked in a program with threads, emits a path on which the call blocks
    /// forever, and with it all threads that wait for the caller. No counterexample takes the path.
    fn wait_for_threads(&mut self) -> Option<()> {
        if self.has_threads() && self.out.is_checked(Fault::Deadlock) {
            self.possibly("waits forever for another thread", |this| {
                this.out.call_model(names::SLEEP_FOREVER, Vec::new());
            })?;
        }
        Some(())
    }
}
