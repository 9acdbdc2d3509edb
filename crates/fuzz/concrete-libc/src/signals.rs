// SPDX-License-Identifier: Apache-2.0
//! Signals and long jumps. A handler runs if a process sends its signal. The test case may also
//! let one signal arrive from outside: in `sigwait`, or in a thread whose call of the library returns.

pub(crate) mod delivery;

use cfa::Fault;
use cfa_vm::{Address, LibraryFunction, Stop};
use libc::EINVAL;
use test_case::Arrival;

use crate::call::{Call, Errno, Error, Outcome, error, returning_errno, unsupported};
use crate::kernel::waiting::OnSignal;
use crate::library::{Definition, Libc, function};
use crate::observations::ArrivalSite;

/// The sizes of `sigset_t` and of `struct sigaction`, which starts with the handler and the set.
const SET_SIZE: u64 = 128;
const ACTION_SIZE: u64 = 152;
const MASK_OFFSET: u64 = 8;
const FLAGS_OFFSET: u64 = 136;
const DEFAULT: Address = 0;
const IGNORE: Address = 1;
/// `SIG_HOLD`, with which `sigset` blocks a signal.
const HOLD: Address = 2;
/// The signals that cannot be blocked.
const UNBLOCKABLE: u64 = 1 << (libc::SIGKILL - 1) | 1 << (libc::SIGSTOP - 1);
/// The real-time signals that a program may use. glibc keeps the two before them for itself.
const FIRST_REAL_TIME: i32 = 34;
const LAST_REAL_TIME: i32 = 64;
const RESERVED: u64 = 3 << libc::SIGSYS;
/// The signals that report a fault of the process itself. No test case sends them.
const FAULTS: [i32; 7] = [
    libc::SIGILL,
    libc::SIGTRAP,
    libc::SIGABRT,
    libc::SIGBUS,
    libc::SIGFPE,
    libc::SIGSEGV,
    libc::SIGSYS,
];

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("signal bsd_signal", |call| {
        let bit = bit_of(call.int(0))?;
        let interrupts = call.libc.signals.interrupting & bit != 0;
        install(call, if interrupts { 0 } else { libc::SA_RESTART }, bit)
    }),
    function("__sysv_signal sysv_signal", |call| {
        install(call, libc::SA_RESETHAND | libc::SA_NODEFER, 0)
    }),
    function("sigset", sigset),
    function("sigaction", sigaction),
    function("sigemptyset", |call| {
        Ok(call.machine.memory.fill(call.argument(0), 0, SET_SIZE).map(|()| 0)?)
    }),
    function("sigfillset", |call| {
        call.machine.memory.fill(call.argument(0), 0xff, SET_SIZE)?;
        Ok(call.store(call.argument(0), 8, !RESERVED).map(|()| 0)?)
    }),
    function("__libc_current_sigrtmin", |_| Ok(FIRST_REAL_TIME as u64)).repeatable(),
    function("__libc_current_sigrtmax", |_| Ok(LAST_REAL_TIME as u64)).repeatable(),
    function("sigaddset", |call| change_set(call, |set, bit| set | bit)),
    function("sigdelset", |call| change_set(call, |set, bit| set & !bit)),
    function("sigismember", |call| {
        Ok((call.load(call.argument(0), 8)? & bit_of(call.int(1))? != 0).into())
    }),
    function("sigprocmask", sigprocmask),
    function("pthread_sigmask", |call| returning_errno(sigprocmask(call))),
    function("sigsetmask", |call| {
        let earlier = call.libc.signals.own.blocked;
        set_mask(call, (call.argument(0) as u32).into()).map(|()| earlier)
    }),
    function("sighold", |call| {
        let mask = call.libc.signals.own.blocked | public_bit_of(call.int(0))?;
        set_mask(call, mask).map(|()| 0)
    }),
    function("sigrelse", |call| {
        let mask = call.libc.signals.own.blocked & !public_bit_of(call.int(0))?;
        set_mask(call, mask).map(|()| 0)
    }),
    function("sigignore", |call| {
        let action =
            Action { signal: changeable_signal(call)?, handler: IGNORE, flags: 0, mask: 0 };
        call.libc.set_action(action);
        Ok(0)
    }),
    function("siginterrupt", siginterrupt),
    function("sigaltstack", sigaltstack),
    function("abort", |call| {
        // A handler may jump or end the process itself. One that aborts again does not run twice.
        if call.libc.signals.action(libc::SIGABRT).handler > IGNORE {
            raise(call, libc::SIGABRT)?;
        }
        Err(Stop::Signal(libc::SIGABRT).into())
    }),
    function("raise", |call| raise(call, call.int(0))),
    function("sigwait", sigwait),
    // The macro `setjmp` calls `_setjmp`.
    function("setjmp", |call| setjmp(call, true)),
    function("_setjmp", |call| setjmp(call, false)),
    function("sigsetjmp __sigsetjmp", |call| setjmp(call, call.int(1) != 0)),
    function("longjmp _longjmp siglongjmp __longjmp_chk", longjmp),
];

#[derive(Clone, Copy)]
struct Action {
    signal: i32,
    handler: Address,
    flags: i32,
    /// The signals that are blocked while the handler runs.
    mask: u64,
}

/// The signal state of the simulated process, such as the installed handlers and the mask of
/// blocked signals.
#[derive(Clone, Default)]
pub(crate) struct Signals {
    actions: Vec<Action>,
    /// The signals for which `signal` is not to restart system calls.
    interrupting: u64,
    /// Where the signal that is being delivered comes from, unless the thread has raised it.
    cause: Option<delivery::Cause>,
    pub(crate) own: ThreadSignals,
}

/// The part of the signal state that each thread has of its own.
#[derive(Clone, Copy, Default)]
pub(crate) struct ThreadSignals {
    blocked: u64,
    /// The signals that were raised while they were blocked.
    pending: u64,
    /// The start and the size of the stack for handlers.
    alternate_stack: Option<(Address, u64)>,
}

impl ThreadSignals {
    /// The state of a thread that this one creates.
    pub(crate) fn inherited(self) -> Self {
        Self { blocked: self.blocked, ..Self::default() }
    }

    fn add_pending(&mut self, signal: i32) -> Outcome<()> {
        let bit = bit_of(signal)?;
        if signal > libc::SIGSYS && self.pending & bit != 0 {
            return unsupported("a queue of real-time signals for one thread");
        }
        self.pending |= bit;
        Ok(())
    }
}

impl Libc {
    /// Whether a signal can come from outside now.
    fn may_get_signal(&self, signal: i32) -> bool {
        // Only children and timers send their signals.
        match signal {
            libc::SIGALRM => self.task.timers.signals().any(|(own, _)| own == signal),
            libc::SIGVTALRM | libc::SIGPROF | libc::SIGCHLD => false,
            _ => !FAULTS.contains(&signal),
        }
    }
}

impl Call<'_> {
    /// The actions whose handlers a signal from outside may start now.
    fn actions_for_arrivals(&self) -> Vec<Action> {
        // Such a signal has no value, on which the handler of a program that sends values may rely.
        let mut imports = self.machine.code().imports().iter();
        let mut actions = self.libc.signals.actions.clone();
        actions.retain(|it| self.libc.signals.may_arrive(it));
        if actions.iter().any(|it| it.flags & libc::SA_SIGINFO != 0)
            && imports.any(|it| matches!(&**it, "timer_create" | "sigqueue"))
        {
            actions.retain(|it| it.flags & libc::SA_SIGINFO == 0);
        }
        actions
    }

    /// For each handler, a signal from outside with which a waiting call would fail. Some calls do
    /// that `despite_restart`.
    pub(crate) fn interrupting_signals(&self, despite_restart: bool) -> Vec<i32> {
        let mut actions = self.actions_for_arrivals();
        actions.retain(|it| {
            self.libc.may_get_signal(it.signal)
                && (despite_restart || it.flags & libc::SA_RESTART == 0)
                // These come from a write of the process itself.
                && !matches!(it.signal, libc::SIGPIPE | libc::SIGXFSZ)
        });
        actions.sort_by_key(|it| (it.handler, it.signal));
        actions.dedup_by_key(|it| it.handler);
        actions.iter().map(|it| it.signal).collect()
    }

    /// Whether the test case lets `signal` arrive at this call, which is an `occurrence` of `function`.
    /// Notes that it could. Signals with the same `receiver` are taken to have the same effect.
    fn arrives(
        &mut self,
        signal: i32,
        receiver: u64,
        function: LibraryFunction,
        occurrence: u32,
    ) -> bool {
        let (code, libc) = (self.machine.code(), &mut *self.libc);
        if !libc.may_get_signal(signal) {
            return false;
        }
        let (function, span) =
            (code.imports()[function.index()].clone(), code.span(self.machine.pc()));
        let arrival = Arrival { signal, function, occurrence };
        let is_due = libc.case.schedule.arrival.as_ref() == Some(&arrival);
        if is_due {
            libc.observations.failed_call = Some(span);
        }
        libc.observations.possible_arrivals.entry(ArrivalSite(span, receiver)).or_insert(arrival);
        is_due
    }

    /// Delivers the signal of the test case if it arrives after this call, which is an `occurrence`
    /// of `function`. Notes the other signals that could arrive here.
    pub(crate) fn receive_signal(
        &mut self,
        function: LibraryFunction,
        occurrence: u32,
    ) -> Result<(), Stop> {
        let code = self.machine.code();
        let name = &*code.imports()[function.index()];
        // A native build cannot count the calls that macros make, nor wrap one that returns twice.
        let is_plain = || !name.starts_with('_') && !name.ends_with("setjmp");
        if !self.libc.signals.has_handlers()
            || !is_plain()
            || matches!(name, "pause" | Arrival::WAIT)
            || code.has_threads() && !code.is_in_program(self.machine.pc())
        {
            return Ok(());
        }
        let mut due = None;
        for action in self.actions_for_arrivals() {
            if self.arrives(action.signal, action.handler, function, occurrence) {
                due = Some(action);
            }
        }
        match due.map(|action| run_handler(self, action)) {
            Some(Err(Error::Stop(stop))) => Err(stop),
            Some(Err(Error::Errno(errno))) => self.set_errno(errno),
            Some(Ok(_)) | None => Ok(()),
        }
    }
}

impl Signals {
    /// Whether a signal would run a function of the program.
    pub(crate) fn has_handlers(&self) -> bool {
        self.actions.iter().any(|action| action.handler > IGNORE)
    }

    /// The sets of the signals that are blocked, ignored, and caught.
    pub(crate) fn masks(&self) -> [u64; 3] {
        let set = |has: fn(Address) -> bool| {
            self.actions.iter().filter(|it| has(it.handler)).map(|it| 1 << (it.signal - 1)).sum()
        };
        [self.own.blocked, set(|it| it == IGNORE), set(|it| it > IGNORE)]
    }

    /// Whether a test case may start the handler of `action` now.
    fn may_arrive(&self, action: &Action) -> bool {
        let is_blocked = self.own.blocked >> (action.signal - 1) & 1 != 0;
        action.handler > IGNORE && !is_blocked
    }

    fn action(&self, signal: i32) -> Action {
        let found = self.actions.iter().find(|action| action.signal == signal);
        found.copied().unwrap_or(Action { signal, handler: DEFAULT, flags: 0, mask: 0 })
    }

    /// Installs `action` for its signal and returns the previous action.
    fn replace(&mut self, action: Action) -> Action {
        let earlier = self.action(action.signal);
        self.actions.retain(|other| other.signal != action.signal);
        self.actions.push(action);
        earlier
    }
}

/// The bit of a signal in a set.
fn bit_of(signal: i32) -> Result<u64, Errno> {
    if (1..=64).contains(&signal) { Ok(1 << (signal - 1)) } else { Err(Errno(EINVAL)) }
}

/// Like [`bit_of`], but fails for the signals that glibc keeps for itself.
fn public_bit_of(signal: i32) -> Result<u64, Errno> {
    Some(bit_of(signal)?).filter(|bit| bit & RESERVED == 0).ok_or(Errno(EINVAL))
}

/// The first argument, if it is a signal that may have a handler.
fn changeable_signal(call: &Call<'_>) -> Outcome<i32> {
    public_bit_of(call.int(0))?;
    if matches!(call.int(0), libc::SIGKILL | libc::SIGSTOP) {
        error(EINVAL)
    } else {
        Ok(call.int(0))
    }
}

/// Installs the handler in the second argument, and returns the previous one.
fn install(call: &mut Call<'_>, flags: i32, mask: u64) -> Outcome {
    let action =
        Action { signal: changeable_signal(call)?, handler: call.argument(1), flags, mask };
    Ok(call.libc.set_action(action).handler)
}

/// Takes a blocked signal of the set that is pending or that the test case sends, or else waits for one.
fn sigwait(call: &mut Call<'_>) -> Outcome {
    let awaited = call.load(call.argument(0), 8)? & call.libc.signals.own.blocked;
    if let Some(access) = call.machine.memory.probe(call.argument(1), 4, true) {
        return Err(Stop::Access(access).into());
    }
    let import = call.machine.code().imports().iter().position(|name| &**name == Arrival::WAIT);
    let mut due = call.libc.signals.own.pending & awaited;
    if due == 0
        && let Some(import) = import
    {
        let (function, occurrence) = (LibraryFunction::new(import), call.libc.occurrences[import]);
        for signal in 1..=libc::SIGSYS {
            if awaited & bit_of(signal)? != 0
                && call.arrives(signal, signal as u64, function, occurrence)
            {
                due = bit_of(signal)?;
            }
        }
    }
    call.libc.signals.own.pending |= due;
    let cause = call.await_signal(awaited, None, OnSignal::Continue)?;
    call.store(call.argument(1), 4, cause.signal as u64)?;
    Ok(0)
}

fn sigset(call: &mut Call<'_>) -> Outcome {
    let (bit, blocked) = (bit_of(call.int(0))?, call.libc.signals.own.blocked);
    let earlier = call.libc.signals.action(call.int(0)).handler;
    if call.argument(1) == HOLD {
        set_mask(call, blocked | bit)?;
    } else {
        install(call, 0, 0)?;
        set_mask(call, blocked & !bit)?;
    }
    Ok(if blocked & bit == 0 { earlier } else { HOLD })
}

fn siginterrupt(call: &mut Call<'_>) -> Outcome {
    let (signal, interrupts) = (changeable_signal(call)?, call.int(1) != 0);
    let signals = &mut call.libc.signals;
    let mut action = signals.action(signal);
    if interrupts {
        signals.interrupting |= bit_of(signal)?;
        action.flags &= !libc::SA_RESTART;
    } else {
        signals.interrupting &= !bit_of(signal)?;
        action.flags |= libc::SA_RESTART;
    }
    signals.replace(action);
    Ok(0)
}

/// Implements `sigaltstack`. A `stack_t` has three words: the start, the flags and the size.
fn sigaltstack(call: &mut Call<'_>) -> Outcome {
    let ([new, old], earlier) = (call.arguments(), call.libc.signals.own.alternate_stack);
    if new != 0 {
        call.libc.signals.own.alternate_stack = match call.load(new + 8, 4)? as i32 {
            libc::SS_DISABLE => None,
            0 if call.load(new + 16, 8)? < libc::MINSIGSTKSZ as u64 => return error(libc::ENOMEM),
            0 => Some((call.load(new, 8)?, call.load(new + 16, 8)?)),
            _ => return unsupported("this flag of 'sigaltstack'"),
        };
        call.libc.kept.extend(call.libc.signals.own.alternate_stack.map(|(start, _)| start));
    }
    if old != 0 {
        let disabled = [0, libc::SS_DISABLE as u64, 0];
        call.store_words(old, &earlier.map_or(disabled, |(start, size)| [start, 0, size]))?;
    }
    Ok(0)
}

/// Replaces the set of blocked signals, and delivers those of the thread that this unblocks.
fn set_mask(call: &mut Call<'_>, mask: u64) -> Outcome<()> {
    let signals = &mut call.libc.signals;
    signals.own.blocked = mask & !UNBLOCKABLE;
    let due = signals.own.pending & !signals.own.blocked;
    match due.count_ones() {
        0 => Ok(()),
        1 => {
            signals.own.pending &= !due;
            raise(call, due.trailing_zeros() as i32 + 1).map(drop)
        }
        _ => call.deliver_signals().map(drop),
    }
}

/// Runs the handler of `action`, under the mask that the action asks for.
fn run_handler(call: &mut Call<'_>, action: Action) -> Outcome {
    let (signals, has) = (&mut call.libc.signals, |flag: i32| action.flags & flag != 0);
    if has(libc::SA_ONSTACK) && signals.own.alternate_stack.is_some() {
        return unsupported("a handler that has a stack of its own");
    }
    if has(libc::SA_RESETHAND) {
        signals.replace(Action { handler: DEFAULT, ..action });
    }
    let earlier = signals.own.blocked;
    signals.own.blocked |= action.mask;
    if !has(libc::SA_NODEFER) {
        signals.own.blocked |= bit_of(action.signal)?;
    }
    let arguments = call.handler_arguments(action.signal, action.flags)?;
    // Linux stacks the handlers of all pending signals, so the last one runs first.
    if call.libc.kernel.is_active() {
        call.deliver_signals()?;
    }
    call.call_back(action.handler, &arguments)?;
    // Handlers that raise signals for each other might never come to an end.
    let signals = &call.libc.signals;
    let is_due = |action: &Action| (signals.own.pending & !earlier) >> (action.signal - 1) & 1 != 0;
    if signals.actions.iter().any(|action| action.handler > IGNORE && is_due(action)) {
        return unsupported("a handler that leaves a signal pending for a handler");
    }
    set_mask(call, earlier).map(|()| 0)
}

fn sigaction(call: &mut Call<'_>) -> Outcome {
    let [_, new, old] = call.arguments();
    public_bit_of(call.int(0))?;
    let earlier = call.libc.signals.action(call.int(0));
    if new != 0 {
        let (handler, flags) = (call.load(new, 8)?, call.load(new + FLAGS_OFFSET, 4)? as i32);
        let mask = call.load(new + MASK_OFFSET, 8)? & !UNBLOCKABLE;
        let signal = changeable_signal(call)?;
        let action = Action { signal, handler, flags, mask };
        call.libc.set_action(action);
    }
    if old != 0 {
        call.machine.memory.fill(old, 0, ACTION_SIZE)?;
        call.store(old, 8, earlier.handler)?;
        call.store(old + FLAGS_OFFSET, 4, earlier.flags as u64)?;
        call.store(old + MASK_OFFSET, 8, earlier.mask)?;
    }
    Ok(0)
}

fn change_set(call: &mut Call<'_>, change: fn(u64, u64) -> u64) -> Outcome {
    let set = change(call.load(call.argument(0), 8)?, public_bit_of(call.int(1))?);
    call.store(call.argument(0), 8, set)?;
    Ok(0)
}

fn sigprocmask(call: &mut Call<'_>) -> Outcome {
    let ([_, new, old], earlier) = (call.arguments(), call.libc.signals.own.blocked);
    let mut mask = earlier;
    if new != 0 {
        let set = call.load(new, 8)? & !RESERVED;
        mask = match call.int(0) {
            libc::SIG_BLOCK => earlier | set,
            libc::SIG_UNBLOCK => earlier & !set,
            libc::SIG_SETMASK => set,
            _ => return error(EINVAL),
        };
    }
    call.store_if_wanted(old, 8, earlier)?;
    set_mask(call, mask)?;
    Ok(0)
}

pub(crate) fn raise(call: &mut Call<'_>, signal: i32) -> Outcome {
    if signal == 0 {
        return Ok(0);
    }
    let action = call.libc.signals.action(signal);
    if call.libc.signals.own.blocked & bit_of(signal)? != 0 {
        call.libc.signals.own.add_pending(signal)?;
        return Ok(0);
    }
    match action.handler {
        IGNORE => Ok(0),
        DEFAULT if delivery::is_stopping(signal) => unsupported("a signal that stops the process"),
        DEFAULT if !delivery::is_fatal(signal) => Ok(0),
        DEFAULT => Err(Stop::Signal(signal).into()),
        _ => run_handler(call, action),
    }
}

/// Implements `setjmp`. The buffer receives the jump target, whether the signal mask is saved, and
/// that mask.
fn setjmp(call: &mut Call<'_>, saves_mask: bool) -> Outcome {
    let [depth, serial, place] = call.machine.jump_target();
    call.store_words(
        call.argument(0),
        &[depth, serial, place, saves_mask.into(), call.libc.signals.own.blocked],
    )?;
    Ok(0)
}

fn longjmp(call: &mut Call<'_>) -> Outcome {
    let (buffer, value) = (call.argument(0), if call.int(1) == 0 { 1 } else { call.argument(1) });
    let target = [call.load(buffer, 8)?, call.load(buffer + 8, 8)?, call.load(buffer + 16, 8)?];
    if call.load(buffer + 24, 8)? != 0 {
        let mask = call.load(buffer + 32, 8)?;
        set_mask(call, mask)?;
    }
    match call.machine.jump(target, value) {
        Some(jump) => Err(jump.into()),
        None => call
            .violate(Fault::Precondition, "no active function has filled the buffer by `setjmp`"),
    }
}
