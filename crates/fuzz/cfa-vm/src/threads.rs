// SPDX-License-Identifier: Apache-2.0
//! The threads of an execution, and which of them runs.
//!
//! One thread runs at a time, and threads change only at *switch points*: before an access that
//! another thread may see, after a call of the library, where paths join, and in the [primitives]
//! that wait. These points are numbered as an execution passes them. Unlike the work, the numbers
//! do not depend on which guards are compiled, so a schedule means the same for all compilations.
//!
//! By default a thread runs until it waits or has used up its quantum, and then the next one in a
//! round gets its turn. A schedule is a list of deviations from that, as in Emmi, Qadeer and
//! Rakamarić, *Delay-Bounded Scheduling*, 2011.

mod blocking;
mod primitives;
mod priorities;

use std::collections::VecDeque;

use cfa::threads::{MemoryOrder, Primitive};
use cfa::{Fault, Span};

use crate::failure::{FailureKind, Stop};
use crate::instruction::{Pc, Register};
use crate::machine::{Frame, Library, Local, Machine};
use crate::memory::Address;

/// The number of switch points in a turn. It is a prime, so that the turns of a thread do not all
/// end at the same place of a loop.
const QUANTUM: u64 = 1999;
/// The same in the modelled world, whose runs are short.
const MODELLED_QUANTUM: u64 = 199;
/// The deadline of a sleep that may end at any time, like that of an interrupt handler.
const ANY_TIME: u64 = 0;
/// The time that passes in a whole turn, in nanoseconds.
const QUANTUM_TIME: u64 = 50_000;
/// The work of looking at a thread, and of a change of threads, in instructions.
const THREAD_WORK: u64 = 4;
const SWITCH_WORK: u64 = 40;
/// The most turns that a failure lists. The turns that the schedule has ended are always listed.
const MAX_TURNS: usize = 16;

/// A thread. The threads of an execution are numbered in the order of their creation.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default, Debug)]
pub struct ThreadId(pub u16);

impl ThreadId {
    /// The thread that runs the entry function.
    pub const MAIN: Self = Self(0);

    /// The position of the thread in a table of all threads.
    pub fn index(self) -> usize {
        self.0.into()
    }
}

impl std::fmt::Display for ThreadId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match *self {
            Self::MAIN => f.write_str("the main thread"),
            Self(number) => write!(f, "thread {number}"),
        }
    }
}

/// What the current thread does that concerns other threads.
#[derive(Clone, Copy, Debug)]
pub enum ThreadEvent {
    /// It creates a thread.
    Spawn(ThreadId),
    /// It gives way to another thread, whose activations take the place of its own.
    #[expect(missing_docs, reason = "the names say it")]
    Switch { from: ThreadId, to: ThreadId },
    /// It has waited for the end of a thread.
    Join(ThreadId),
    /// It synchronises with the earlier releases of a channel.
    Acquire(Channel),
    /// It synchronises with the later acquisitions of a channel.
    Release(Channel),
    /// It begins an atomic operation, which has the second order if it does not write.
    BeginAtomic([MemoryOrder; 2]),
    /// It ends its innermost atomic operation.
    EndAtomic,
    /// It executes a fence.
    Fence(MemoryOrder),
}

/// Something through which threads synchronise.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Channel {
    /// The lock, atomic object or the like at an address.
    Object(Address),
    /// The readers of the lock at an address.
    Readers(Address),
    /// The atomic sections of SV-COMP.
    Sections,
}

/// A stretch of an execution in which one thread runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Turn {
    /// The thread that runs.
    pub thread: ThreadId,
    /// The operation of the program at which the turn ends.
    pub span: Span,
    /// Why the turn ends.
    pub end: TurnEnd,
}

/// Why a [`Turn`] ends.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum TurnEnd {
    /// The schedule says so.
    Planned,
    /// The thread has used up its quantum.
    Expired,
    /// The thread waits.
    Waits,
    /// The thread has ended.
    Ended,
    /// The thread fails a check.
    Fails,
}

#[derive(Clone, Copy, PartialEq, Eq, Default)]
enum Status {
    #[default]
    Ready,
    /// The thread waits until the `unsigned` at `address` has no bit of `mask`.
    Awaiting { address: Address, mask: u64, primitive: Primitive },
    /// The thread waits for the end of another, whose result goes to a register.
    Joining { thread: ThreadId, result: Register },
    /// The thread waits until it is woken, or until the time of its deadline, at which the
    /// register `is_woken` becomes 0.
    Sleeping { queue: Address, deadline: Option<u64>, is_woken: Register },
    /// The thread waits in a call of the library, which it repeats at its deadline at the latest.
    Blocked { deadline: Option<u64> },
    /// The thread waits for something outside the process.
    Suspended,
    /// The thread has ended with a result.
    Ended(u64),
}

/// The activations of a thread that is not running.
#[derive(Clone, Default)]
struct Stack {
    frames: Vec<Frame>,
    locals: Vec<Local>,
    registers: Vec<u64>,
    /// The values of the global variables of which each thread has a copy.
    globals: Vec<u64>,
    pc: Option<Pc>,
}

#[derive(Clone, Default)]
struct Thread {
    status: Status,
    /// Whether the thread has been joined or detached.
    is_claimed: bool,
    /// Whether a turn of the thread has ended.
    has_run: bool,
    /// The number of indivisible operations that the thread is in.
    indivisible: u32,
    /// The number of activations below the innermost call that the library has made in this thread.
    floor: usize,
    /// The addresses of the thread-local objects; empty for the main thread, which has the declared ones.
    instances: Vec<Address>,
    /// Where the latest turn of the thread has ended.
    stopped_at: Span,
    /// The address of the `int` that holds the priority of a task or a handler.
    priority: Option<Address>,
    /// The switch point at which the task or the handler was last chosen to run.
    chosen_at: u64,
    /// The size of the stack in bytes, unless it is that of the process.
    stack_size: Option<u64>,
    stack: Stack,
}

/// The state of all threads. The activations of the current one are in the machine.
#[derive(Clone)]
pub(crate) struct Threads {
    all: Vec<Thread>,
    current: ThreadId,
    /// The thread in which the library has made its innermost call of the program.
    called: ThreadId,
    /// The number of switch points that have been passed.
    pub(crate) points: u64,
    /// The next switch point at which the current thread may have to give way.
    pub(crate) next_decision: u64,
    end_of_turn: u64,
    /// Whether the threads are the tasks and handlers of a kernel. Time is then counted in its ticks.
    has_priorities: bool,
    /// Where the next new thread has its priority.
    next_priority: Option<Address>,
    /// The rest of the schedule; see [`Machine::plan_switches`].
    planned: VecDeque<(u64, usize)>,
    /// See [`Machine::time`].
    time: u64,
    turns: Vec<Turn>,
    /// See [`Machine::synchronisations`].
    synchronisations: Vec<u64>,
}

impl Default for Threads {
    fn default() -> Self {
        Self {
            all: vec![Thread::default()],
            current: ThreadId::MAIN,
            called: ThreadId::MAIN,
            points: 0,
            next_decision: 0,
            end_of_turn: QUANTUM,
            has_priorities: false,
            next_priority: None,
            planned: VecDeque::new(),
            time: 0,
            turns: Vec::new(),
            synchronisations: Vec::new(),
        }
    }
}

impl Threads {
    /// The size in bytes of the stack of the current thread, unless it is that of the process.
    pub(crate) fn stack_size(&self) -> Option<u64> {
        self.all[self.current.index()].stack_size
    }

    fn own(&mut self) -> &mut Thread {
        &mut self.all[self.current.index()]
    }

    /// All threads in the order of a round, which ends with the current one.
    fn round(&self) -> impl Iterator<Item = ThreadId> + use<> {
        let next = self.current.0 + 1;
        (next..self.all.len() as u16).chain(0..next).map(ThreadId)
    }

    fn deadline(&self, id: ThreadId) -> Option<u64> {
        let Status::Sleeping { deadline, .. } = self.all[id.index()].status else { return None };
        deadline
    }

    /// The number of activations of the current thread at which it returns to the library.
    pub(crate) fn floor(&self) -> usize {
        self.all[self.current.index()].floor
    }

    /// The latest turns, up to a failure at `span`; none if there is only one thread.
    pub(crate) fn turns_until(&self, span: Span) -> Vec<Turn> {
        let last = Turn { thread: self.current, span, end: TurnEnd::Fails };
        if self.all.len() == 1 { Vec::new() } else { [&self.turns[..], &[last]].concat() }
    }

    /// The registers and variables of the threads that are not running, and the results of those that have ended.
    pub(crate) fn held_values(&self) -> impl Iterator<Item = u64> {
        self.all.iter().flat_map(|Thread { stack, status, .. }| {
            let result = if let Status::Ended(result) = *status { Some(result) } else { None };
            stack.registers.iter().chain(&stack.globals).copied().chain(result)
        })
    }
}

impl Machine {
    /// The thread that is running.
    pub fn thread(&self) -> ThreadId {
        self.state.threads.current
    }

    /// Whether the execution has started a thread.
    pub fn has_started_threads(&self) -> bool {
        self.state.threads.all.len() > 1
    }

    /// Whether a thread other than the current one has started and not ended.
    pub fn has_other_threads(&self) -> bool {
        self.state.threads.all.iter().any(|thread| !thread.stack.frames.is_empty())
    }

    /// Sets the schedule of an execution that is about to start. Each pair has the number of a
    /// switch point, in ascending order, and says which of the other threads that can run does so
    /// there. These are counted cyclically from 0, and include those that only wait for time to pass.
    pub fn plan_switches(&mut self, switches: impl Iterator<Item = (u64, usize)>) {
        self.state.threads.planned.extend(switches);
        self.state.threads.next_decision = 0;
    }

    /// The number of switch points that the execution has passed.
    pub fn switch_points(&self) -> u64 {
        self.state.threads.points
    }

    /// The switch points of the first operations on threads, locks and the like since a thread has
    /// been started, in ascending order.
    pub fn synchronisations(&self) -> &[u64] {
        &self.state.threads.synchronisations
    }

    /// The nanoseconds that have passed in sleeps, and in turns beside other threads.
    pub fn time(&self) -> u64 {
        self.state.threads.time
    }

    /// Lets the current thread sleep once the call of the library has returned.
    pub fn sleep(&mut self, nanoseconds: u64) {
        if self.has_started_threads() {
            let deadline = Some(self.time().saturating_add(nanoseconds.max(QUANTUM_TIME)));
            self.wait(Status::Sleeping { queue: 0, deadline, is_woken: Register::ZERO });
        } else {
            self.state.threads.time = self.time().saturating_add(nanoseconds);
        }
    }

    /// Lets the current thread wait for ever from its next switch point on.
    ///
    /// # Errors
    /// If there is no other thread.
    pub(crate) fn suspend(&mut self) -> Result<(), Stop> {
        self.wait(Status::Suspended);
        if self.has_started_threads() { Ok(()) } else { Err(endless_wait()) }
    }

    /// Keeps other threads from running until [`Self::end_indivisible`]. A wait in between ends the run.
    pub fn begin_indivisible(&mut self) {
        self.state.threads.own().indivisible += 1;
    }

    /// Ends the innermost indivisible operation.
    pub fn end_indivisible(&mut self) {
        let count = &mut self.state.threads.own().indivisible;
        *count = count.saturating_sub(1);
    }

    /// Tells the observers what the current thread does.
    pub fn announce(&self, event: ThreadEvent) {
        for observer in &self.memory.observers {
            observer.borrow_mut().thread_event(event);
        }
    }

    /// Gives the current thread a status that takes effect at its next switch point.
    fn wait(&mut self, status: Status) {
        self.state.threads.own().status = status;
        self.state.threads.next_decision = 0;
    }

    /// Executes `run`, which must return when the thread `called` has only `floor` activations left.
    ///
    /// The calls of the library share the stack of the host. So other threads run within such a call
    /// only while its own thread waits, and cannot return to the library meanwhile.
    pub(crate) fn within_library(
        &mut self,
        called: ThreadId,
        floor: usize,
        run: impl FnOnce(&mut Self) -> Result<u64, Stop>,
    ) -> Result<u64, Stop> {
        let threads = &mut self.state.threads;
        let outer = std::mem::replace(&mut threads.called, called);
        let outer_floor = std::mem::replace(&mut threads.all[called.index()].floor, floor);
        let result = run(self);
        let threads = &mut self.state.threads;
        (threads.called, threads.all[called.index()].floor) = (outer, outer_floor);
        if threads.current != called && matches!(result, Ok(_) | Err(Stop::Jump)) {
            return Err(Stop::unsupported("a thread that waits in a callback of the library"));
        }
        result
    }

    /// The bits of the `int` at `address`. An invalid one is 0: its thread reads it again, and fails there.
    fn word(&self, address: Address) -> u64 {
        let target = self.code.executable.module.machine;
        let stored = self.memory.stored(address);
        let bytes = (0..target.int().bits as usize / 8).map(|at| stored.get(at).unwrap_or(&0));
        let append = |word: u64, &byte: &u8| word << 8 | u64::from(byte);
        if self.memory.check(address, address, bytes.len() as u64, false).is_err() {
            return 0;
        }
        if target.big_endian { bytes.fold(0, append) } else { bytes.rfold(0, append) }
    }

    fn can_run(&self, id: ThreadId) -> bool {
        let threads = &self.state.threads;
        match threads.all[id.index()].status {
            Status::Ready => true,
            Status::Awaiting { address, mask, .. } => self.word(address) & mask == 0,
            Status::Joining { thread, .. } => {
                matches!(threads.all[thread.index()].status, Status::Ended(_))
            }
            Status::Sleeping { deadline, .. } | Status::Blocked { deadline } => {
                deadline.is_some_and(|due| due <= threads.time)
            }
            Status::Suspended | Status::Ended(_) => false,
        }
    }

    /// Decides which thread runs after the switch point at the current instruction. Returns the
    /// next instruction of that thread.
    pub(crate) fn pass_switch_point(&mut self, library: &mut dyn Library) -> Result<Pc, Stop> {
        self.record_alarms()?;
        let (current, mut next) = (self.thread(), Pc::new(self.pc().index() + 1));
        if self.state.threads.is_blocked(current) {
            next = self.pc();
        }
        let can_go_on = self.can_run(current);
        let threads = &mut self.state.threads;
        let is_indivisible = threads.own().indivisible > 0;
        if is_indivisible && !can_go_on {
            return Err(Stop::unsupported("a wait in an atomic section or with a locked stream"));
        }
        if !can_go_on || threads.points >= threads.next_decision && !is_indivisible {
            let (chosen, end) = self.choose(can_go_on).ok_or_else(|| self.standstill(library))?;
            if chosen != current {
                self.note_turn(end);
                self.state.threads.own().has_run = true;
                self.state.pc = Some(next);
                self.exchange_stacks(chosen);
                library.thread_event(self, ThreadEvent::Switch { from: current, to: chosen })?;
                next = self.pc();
            }
            let threads = &mut self.state.threads;
            if chosen != current || threads.points >= threads.end_of_turn {
                let quantum = if self.code.is_modelled() { MODELLED_QUANTUM } else { QUANTUM };
                threads.end_of_turn = threads.points + quantum;
            }
            let planned = threads.planned.front().map_or(u64::MAX, |&(point, _)| point);
            threads.next_decision = threads.end_of_turn.min(planned);
        }
        self.end_wait();
        Ok(next)
    }

    /// The thread that runs next, and why the turn of the current one ends if that is another.
    /// `None` if no thread will ever run again.
    fn choose(&mut self, can_go_on: bool) -> Option<(ThreadId, TurnEnd)> {
        self.charge(THREAD_WORK * self.state.threads.all.len() as u64);
        let threads = &mut self.state.threads;
        let Threads { current, called, points, .. } = *threads;
        let is_planned = threads.planned.front().is_some_and(|&(point, _)| point <= points);
        let planned = if is_planned { threads.planned.pop_front() } else { None };
        let has_expired = points >= threads.end_of_turn && threads.all.len() > 1;
        if has_expired && !threads.has_priorities {
            threads.time = threads.time.saturating_add(QUANTUM_TIME);
        }
        let end = match threads.own().status {
            Status::Ended(_) => TurnEnd::Ended,
            _ if !can_go_on => TurnEnd::Waits,
            _ if is_planned => TurnEnd::Planned,
            _ => TurnEnd::Expired,
        };
        if threads.has_priorities {
            return Some((
                self.choose_task(planned.map(|(_, position)| position), has_expired)?,
                end,
            ));
        }
        if !self.may_pause() && self.can_run(called) {
            return Some((called, end));
        }
        if let Some((_, position)) = planned {
            let mut others = Vec::from_iter(self.state.threads.round().filter(|&id| id != current));
            others.retain(|&id| self.can_run(id) || self.state.threads.deadline(id).is_some());
            if !others.is_empty() {
                return Some((others[position % others.len()], end));
            }
        }
        if can_go_on && !has_expired {
            return Some((current, end));
        }
        let threads = &self.state.threads;
        // In the modelled world new threads come first, so the preempted ones stay where they are.
        let is_new = |id: &ThreadId| !threads.all[id.index()].has_run && *id != current;
        let new = threads.round().filter(|id| self.code.is_modelled() && is_new(id));
        let ready = new.chain(threads.round()).find(|&id| self.can_run(id));
        let ready = ready.or_else(|| threads.round().find(|&id| threads.is_blocked(id)));
        let sleeping = threads.round().filter(|&id| threads.deadline(id).is_some());
        Some((ready.or_else(|| sleeping.min_by_key(|&id| threads.deadline(id)))?, end))
    }

    /// Completes the operation in which the current thread has waited.
    fn end_wait(&mut self) {
        let threads = &mut self.state.threads;
        threads.time = threads.time.max(threads.deadline(threads.current).unwrap_or(0));
        let status = std::mem::take(&mut threads.own().status);
        if let Status::Sleeping { is_woken, .. } = status {
            self.set_register(is_woken, 0);
        } else if let Status::Joining { thread, result } = status
            && let Status::Ended(value) = threads.all[thread.index()].status
        {
            self.set_register(result, value);
            // The result no longer keeps a block reachable.
            self.state.threads.all[thread.index()].status = Status::Ended(0);
            self.announce(ThreadEvent::Join(thread));
        }
    }

    fn set_register(&mut self, register: Register, value: u64) {
        let first = self.frame().first_register;
        self.registers[first + register.index()] = value;
    }

    fn note_turn(&mut self, end: TurnEnd) {
        let (span, threads) = (self.span(), &mut self.state.threads);
        let span = span.unwrap_or(threads.own().stopped_at);
        threads.own().stopped_at = span;
        if threads.turns.len() >= MAX_TURNS
            && let Some(oldest) = threads.turns.iter().position(|it| it.end != TurnEnd::Planned)
        {
            threads.turns.remove(oldest);
        }
        threads.turns.push(Turn { thread: threads.current, span, end });
    }

    /// Puts the activations of the current thread aside, and makes `other` the current thread.
    fn exchange_stacks(&mut self, other: ThreadId) {
        self.announce(ThreadEvent::Switch { from: self.thread(), to: other });
        let Self { state, registers, code, .. } = self;
        let used = state.frames.last().map_or(0, |frame| frame.end_of_registers);
        let mut stack = std::mem::take(&mut state.threads.all[other.index()].stack);
        std::mem::swap(&mut state.frames, &mut stack.frames);
        std::mem::swap(&mut state.locals, &mut stack.locals);
        std::mem::swap(&mut state.pc, &mut stack.pc);
        let length = used.max(stack.registers.len());
        stack.registers.resize(length, 0);
        stack.registers.swap_with_slice(&mut registers[..length]);
        stack.registers.truncate(used);
        stack.globals.resize(code.thread_globals.len(), 0);
        for (global, value) in code.thread_globals.iter().zip(&mut stack.globals) {
            std::mem::swap(&mut state.globals[global.index()], value);
        }
        state.work += SWITCH_WORK + (length / 8 + stack.globals.len() / 2) as u64;
        state.threads.own().stack = stack;
        state.threads.current = other;
    }

    /// Ends an execution in which no thread can run: all have ended, or the others are in a
    /// deadlock, unless something outside the process may end a wait.
    fn standstill(&mut self, library: &dyn Library) -> Stop {
        let threads = &self.state.threads;
        let status = |id: &ThreadId| threads.all[id.index()].status;
        let mut waiting = Vec::from_iter(threads.round());
        waiting.retain(|id| !matches!(status(id), Status::Ended(_)));
        // In a program without threads, only a wait for a lock is not one for another process.
        let is_hopeless = |id: &ThreadId| match status(id) {
            Status::Awaiting { primitive: Primitive::AwaitLock, .. } => true,
            status => status != Status::Suspended && self.code.has_threads(),
        };
        let is_deadlock = waiting.iter().all(is_hopeless) && !library.expects_signals();
        let Some(last) = waiting.pop() else {
            self.state.pc = None;
            return Stop::Exit(0);
        };
        if !is_deadlock {
            return endless_wait();
        }
        let others = waiting.iter().map(|id| threads.all[id.index()].stopped_at);
        let related = others.map(|span| (span, "another thread waits here")).collect();
        if last != threads.current {
            self.note_turn(TurnEnd::Ended);
            self.exchange_stacks(last);
        }
        self.record(
            FailureKind::Fault(Fault::Deadlock),
            false,
            "no thread can go on".into(),
            related,
        );
        Stop::Failed
    }
}

/// The end of a run in which nothing will ever end a wait.
pub fn endless_wait() -> Stop {
    Stop::unsupported("a wait for a signal or for another process")
}
