// SPDX-License-Identifier: Apache-2.0
//! Processes: their creation, their turns and their end; groups and sessions.
//!
//! Each process has an image in the machine, and a [`Libc`] of its own. The parts of that which all
//! processes share move to the one that runs.

use std::mem::{replace, swap};

use cfa_vm::{Address, ImageId, Resource, Stop};
use libc::{ECHILD, EINVAL, EPERM, ESRCH};

use super::programs::StandIn;
use super::timers::Timers;
use super::waiting::{Attempt, OnSignal, unknown_port};
use crate::call::{Call, Errno, Outcome, error, unsupported};
use crate::descriptors::{WORKING_DIRECTORY, flags};
use crate::library::{Definition, Libc, function};
use crate::signals::delivery::Cause;
use crate::system::PROCESS_ID;

/// The most processes that exist at once, and in a whole run.
const MAX_LIVE_PROCESSES: usize = 128;
const MAX_PROCESSES: usize = 4096;
/// The work of creating a process, in instructions, apart from its memory.
const CREATION_WORK: u64 = 2000;
/// The size of `struct rusage`.
const USAGE_SIZE: u64 = 144;
/// The options of `waitpid`. No process ever stops.
const WAIT_OPTIONS: i32 = libc::WNOHANG
    | libc::WUNTRACED
    | libc::WCONTINUED
    | libc::__WALL
    | libc::__WCLONE
    | libc::__WNOTHREAD;

pub(super) const FUNCTIONS: &[Definition] = &[
    function("fork", fork).may_fail(libc::EAGAIN),
    function("vfork", vfork),
    function("daemon", daemon),
    function("pthread_atfork", |call| {
        let handlers = call.arguments();
        call.libc.task.fork_handlers.push(handlers);
        Ok(0)
    }),
    function("wait", |call| wait(call, -1, call.argument(0), 0, 0)).interruptible(),
    function("waitpid", |call| wait(call, call.int(0), call.argument(1), call.int(2), 0))
        .interruptible(),
    function("wait3", |call| wait(call, -1, call.argument(0), call.int(1), call.argument(2))),
    function("wait4", |call| {
        wait(call, call.int(0), call.argument(1), call.int(2), call.argument(3))
    }),
    function("waitid", waitid),
    function("getpid", |call| Ok(call.libc.task.id.number())),
    function("gettid", |call| {
        Ok(call.libc.task.id.number() + (call.machine.thread().index() * MAX_PROCESSES) as u64)
    }),
    function("getppid", |call| match call.libc.task.id {
        ProcessId::FIRST => Ok(PROCESS_ID - 1),
        _ => Ok(call.libc.record().parent.map_or(1, ProcessId::number)),
    }),
    function("getpgrp", |call| Ok(call.libc.record().group.number())),
    function("getpgid", |call| Ok(named_record(call)?.group.number())),
    function("getsid", |call| Ok(named_record(call)?.session.number())),
    function("setpgid", |call| call.libc.set_group(call.int(0), call.int(1))),
    function("setpgrp", |call| call.libc.set_group(0, 0)),
    function("setsid", |call| call.libc.start_session()),
];

/// The position of a process among all that a run has created.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct ProcessId(pub(crate) usize);

impl ProcessId {
    pub(crate) const FIRST: Self = Self(0);

    /// The `pid_t`.
    pub(crate) fn number(self) -> u64 {
        PROCESS_ID + self.0 as u64
    }
}

#[derive(Clone, Default)]
pub(super) enum State {
    /// The process runs, or lets another one run within its current call.
    #[default]
    Active,
    /// The process has given way.
    Suspended(ImageId, Box<Libc>),
    /// The process runs another program.
    Replaced(StandIn),
    /// The process has ended with a status as for `wait`.
    Ended(i32),
    Reaped,
}

/// What other processes may see and change of a process.
#[derive(Clone, Default)]
pub(crate) struct Record {
    pub(super) state: State,
    parent: Option<ProcessId>,
    pub(crate) group: ProcessId,
    pub(super) session: ProcessId,
    /// The signals that any of its threads may take.
    pub(crate) pending: Vec<Cause>,
    /// When the wait of a suspended process times out.
    pub(super) due: Option<u64>,
    /// Whether its children leave no status.
    discards_children: bool,
    /// The signal that it gets when its parent ends, or 0.
    pub(super) signal_of_orphan: i32,
    /// Whether it becomes the parent of the orphans among its descendants.
    pub(super) adopts_orphans: bool,
}

/// The parent of a process that `vfork` has created, which runs in the parent's memory.
#[derive(Clone)]
pub(super) struct Lender {
    libc: Libc,
    call: [u64; 3],
}

impl Libc {
    fn exchange_shared(&mut self, other: &mut Self) {
        swap(&mut self.case, &mut other.case);
        swap(&mut self.choices, &mut other.choices);
        swap(&mut self.observations, &mut other.observations);
        swap(&mut self.calls, &mut other.calls);
        swap(&mut self.calls_by_libraries, &mut other.calls_by_libraries);
        swap(&mut self.pause_before, &mut other.pause_before);
        swap(&mut self.lasting_changes, &mut other.lasting_changes);
        swap(&mut self.clock, &mut other.clock);
        swap(&mut self.slept, &mut other.slept);
        swap(&mut self.kernel, &mut other.kernel);
        swap(&mut self.descriptors.files, &mut other.descriptors.files);
        self.files.exchange_tree(&mut other.files);
    }

    /// Continues as the process `other`, and leaves the former process there.
    pub(super) fn switch_to(&mut self, other: &mut Self) {
        self.record().discards_children = self.signals.discards_children();
        self.exchange_shared(other);
        swap(self, other);
    }

    /// Whether a snapshot of the running process is one of the whole run.
    pub(crate) fn is_alone(&self) -> bool {
        let is_suspended = |it: &Record| matches!(it.state, State::Suspended(..));
        !self.task.is_guest && !self.kernel.processes.iter().any(is_suspended)
    }

    /// Whether a process beside the running one has not ended yet.
    pub(crate) fn has_other_processes(&self) -> bool {
        let is_live = |it: &&Record| !matches!(it.state, State::Ended(_) | State::Reaped);
        self.kernel.processes.iter().filter(is_live).count() > 1
    }

    /// Whether the running process cannot return from its outermost call.
    pub(crate) fn lacks_caller(&self) -> bool {
        self.task.lacks_caller || self.task.lender.is_some()
    }

    /// Whether the running process is the first, and still runs the program.
    pub(crate) fn is_original(&self) -> bool {
        self.kernel.processes.first().is_none_or(|it| matches!(it.state, State::Active))
    }

    /// The processes that a `selector` of `kill` or `waitpid` names: one, a group, or all.
    pub(crate) fn selected(&mut self, selector: i32) -> Vec<ProcessId> {
        let own_group = self.record().group;
        let is_selected = |id: &ProcessId| match (selector, &self.kernel.processes[id.0]) {
            (_, Record { state: State::Reaped, .. }) => false,
            (1.., _) => id.number() == selector as u64,
            (0, record) => record.group == own_group,
            (-1, _) => true,
            (_, record) => record.group.number() == u64::from(selector.unsigned_abs()),
        };
        (0..self.kernel.processes.len()).map(ProcessId).filter(is_selected).collect()
    }

    /// The process with a `number`, where 0 stands for the running one.
    fn named(&mut self, number: i32) -> Outcome<ProcessId> {
        match self.selected(number).first() {
            _ if number == 0 => Ok(self.task.id),
            Some(&id) if number > 0 => Ok(id),
            _ if (1..PROCESS_ID as i32).contains(&number) => {
                unsupported("the group or session of another process")
            }
            _ => error(ESRCH),
        }
    }

    pub(super) fn set_group(&mut self, process: i32, group: i32) -> Outcome {
        if group < 0 {
            return error(EINVAL);
        }
        let (id, session) = (self.named(process)?, self.record().session);
        let records = &mut self.kernel.processes;
        if id != self.task.id && records[id.0].parent != Some(self.task.id) {
            return error(ESRCH);
        }
        let mut known =
            records.iter().filter(|it| it.session == session).map(|it| it.group).chain([id]);
        let group = if group == 0 {
            id
        } else {
            known.find(|it| it.number() == group as u64).ok_or(Errno(EPERM))?
        };
        if records[id.0].session == id && (id, group) != (ProcessId::FIRST, id) {
            return error(EPERM);
        }
        records[id.0].group = group;
        Ok(0)
    }

    pub(super) fn start_session(&mut self) -> Outcome {
        let (id, record) = (self.task.id, self.record());
        if record.group == id {
            return error(EPERM);
        }
        (record.group, record.session) = (id, id);
        Ok(id.number())
    }

    /// Leaves the `status` of a process for its parent, and makes its children orphans.
    pub(super) fn bury(&mut self, id: ProcessId, status: i32) {
        self.record().discards_children = self.signals.discards_children();
        let records = &self.kernel.processes;
        let heir = std::iter::successors(records[id.0].parent, |it| records[it.0].parent)
            .find(|it| records[it.0].adopts_orphans);
        for child in (0..records.len()).map(ProcessId) {
            let record = &mut self.kernel.processes[child.0];
            if record.parent != Some(id) {
                continue;
            }
            record.parent = heir;
            match (&record.state, record.signal_of_orphan, heir) {
                (&State::Ended(status), _, Some(heir)) => {
                    self.post_signal(heir, Cause::of_child(child, status));
                }
                (State::Ended(_) | State::Reaped, ..) | (_, 0, _) => {}
                (_, signal, _) => {
                    self.post_signal(child, Cause::sent_by(id, signal, libc::SI_USER))
                }
            }
        }
        let records = &mut self.kernel.processes;
        let parent = records[id.0].parent;
        let is_kept = parent.is_some_and(|it| !records[it.0].discards_children);
        records[id.0].state = if is_kept { State::Ended(status) } else { State::Reaped };
        self.kernel.changes += 1;
        if let Some(parent) = parent {
            self.post_signal(parent, Cause::of_child(id, status));
        }
    }
}

impl Call<'_> {
    /// The state of the library for a new child of the running process.
    pub(super) fn new_child(&mut self) -> Outcome<Libc> {
        self.machine.charge(CREATION_WORK);
        self.synchronise_mappings()?;
        self.settle();
        let libc = &mut *self.libc;
        let Record { group, session, .. } = *libc.record();
        let records = &mut libc.kernel.processes;
        let live = records.iter().filter(|it| !matches!(it.state, State::Ended(_) | State::Reaped));
        if records.len() == MAX_PROCESSES || live.count() == MAX_LIVE_PROCESSES {
            return Err(Stop::Exhausted(Resource::Memory).into());
        }
        let id = ProcessId(records.len());
        records.push(Record { parent: Some(libc.task.id), group, session, ..Record::default() });
        libc.kernel.changes += 1;
        libc.observations.acts.get_or_insert_default();
        libc.descriptors.share_all();

        let mut shared = Libc::default();
        libc.exchange_shared(&mut shared);
        let mut child = libc.clone();
        libc.exchange_shared(&mut shared);
        (child.task.id, child.task.lender, child.task.timers) = (id, None, Timers::default());
        child.task.unfinished.clear();
        child.signals.own.forget_pending();
        Ok(child)
    }

    /// Exchanges the running process with a suspended one.
    fn exchange(&mut self, image: ImageId, other: &mut Libc) -> Result<(), Stop> {
        self.synchronise_mappings()?;
        self.machine.exchange_process(image);
        self.libc.switch_to(other);
        self.synchronise_mappings()
    }

    /// Takes a suspended process from its record, if anything has changed since it has given way.
    fn take_runnable(&mut self, position: usize) -> Option<(ImageId, Box<Libc>)> {
        let record = &mut self.libc.kernel.processes[position];
        match replace(&mut record.state, State::Active) {
            State::Suspended(image, libc) if libc.task.seen_changes != self.libc.kernel.changes => {
                record.due = None;
                return Some((image, libc));
            }
            state => record.state = state,
        }
        None
    }

    /// Runs each other process until it waits or ends. Returns whether any has had a turn.
    pub(super) fn run_guests(&mut self) -> Result<bool, Stop> {
        let mut has_run = self.libc.end_stand_ins(false);
        for position in 0..self.libc.kernel.processes.len() {
            let Some((image, mut guest)) = self.take_runnable(position) else { continue };
            has_run = true;
            self.exchange(image, &mut guest)?;
            let status = self.machine.resume(self.libc);
            let (stop, span) = (self.conclude(status), self.machine.span());
            let has_ended = self.end_process(&stop);
            self.exchange(image, &mut guest)?;
            if has_ended {
                self.machine.discard_process(image);
            } else if stop == Stop::Paused {
                let id = guest.task.id;
                self.libc.kernel.processes[id.0].state = State::Suspended(image, guest);
            } else {
                self.libc.kernel.stopped_at = self.libc.kernel.stopped_at.or(span);
                return Err(stop);
            }
        }
        Ok(has_run)
    }

    /// Ends the running process if `stop` is its exit or its death. Returns whether it is.
    pub(super) fn end_process(&mut self, stop: &Stop) -> bool {
        let status = match *stop {
            Stop::Exit(status) => libc::W_EXITCODE(status & 0xff, 0),
            Stop::Signal(signal) => signal,
            _ => return false,
        };
        self.libc.descriptors.close_all(0..=i32::MAX);
        self.settle();
        if self.libc.task.id == ProcessId::FIRST {
            self.libc.kernel.first_ending = Some(stop.clone());
        }
        if matches!(self.libc.record().state, State::Active) {
            self.libc.bury(self.libc.task.id, status);
        }
        self.libc.kernel.changes += 1;
        true
    }

    /// Runs the processes that outlive the host, which has come to `stop`. Returns the end of the run.
    pub(crate) fn run_survivors(&mut self, mut stop: Stop) -> Stop {
        while self.end_process(&stop) || [cfa_vm::endless_wait(), unknown_port()].contains(&stop) {
            let mut positions = 0..self.libc.kernel.processes.len();
            let Some((image, mut successor)) = positions.find_map(|it| self.take_runnable(it))
            else {
                return self.libc.kernel.first_ending.clone().unwrap_or(stop);
            };
            successor.task.is_guest = false;
            let exchanged = self.exchange(image, &mut successor);
            self.machine.discard_process(image);
            let status = exchanged.and_then(|()| self.machine.resume(self.libc));
            stop = self.conclude(status);
        }
        stop
    }

    /// If `vfork` has created the process that ends with `stop`, lets that call return in the parent.
    pub(super) fn return_to_lender(&mut self, stop: Stop) -> Stop {
        let Some(mut lender) = self.libc.task.lender.take() else { return stop };
        let child = self.libc.task.id;
        self.end_process(&stop);
        lender.libc.task.is_guest = self.libc.task.is_guest;
        lender.libc.occurrences.clone_from(&self.libc.occurrences);
        swap(&mut lender.libc.streams, &mut self.libc.streams);
        swap(&mut lender.libc.mappings, &mut self.libc.mappings);
        self.libc.switch_to(&mut lender.libc);
        let jump = self.machine.jump(lender.call, child.number());
        jump.unwrap_or_else(|| {
            Stop::unsupported("a child of 'vfork' that returns from its function")
        })
    }

    /// Implements `waitpid`. Returns the child and its status, unless `WNOHANG` finds none.
    pub(super) fn reap(
        &mut self,
        selector: i32,
        options: i32,
        on_signal: OnSignal,
    ) -> Outcome<Option<(ProcessId, i32)>> {
        if options & libc::__WCLONE != 0 {
            return unsupported("a wait for a process of 'clone'");
        }
        let mut found = None;
        self.wait_until((options & libc::WNOHANG != 0).then_some(0), on_signal, |call| {
            let (mut children, records) =
                (call.libc.selected(selector), &call.libc.kernel.processes);
            children.retain(|id| records[id.0].parent == Some(call.libc.task.id));
            found = children.iter().find_map(|&id| match records[id.0].state {
                State::Ended(status) => Some((id, status)),
                _ => None,
            });
            if children.is_empty() { error(ECHILD) } else { Ok(found.is_some()) }
        })?;
        if let Some((id, _)) = found.filter(|_| options & libc::WNOWAIT == 0) {
            self.libc.kernel.processes[id.0].state = State::Reaped;
        }
        Ok(found)
    }
}

fn named_record<'c>(call: &'c mut Call<'_>) -> Outcome<&'c Record> {
    let id = call.libc.named(call.int(0))?;
    Ok(&call.libc.kernel.processes[id.0])
}

/// Calls those of the handlers of `pthread_atfork` that are not null.
fn run_handlers(call: &mut Call<'_>, handlers: impl Iterator<Item = Address>) -> Outcome<()> {
    handlers.filter(|&it| it != 0).try_for_each(|handler| call.call_back(handler, &[]).map(drop))
}

/// Runs the handlers that a call of `fork` runs although it fails.
pub(crate) fn fail_to_fork(call: &mut Call<'_>) -> Outcome<()> {
    let handlers = call.libc.task.fork_handlers.clone();
    run_handlers(call, handlers.iter().rev().map(|&[prepare, ..]| prepare))?;
    run_handlers(call, handlers.iter().map(|&[_, parent, _]| parent))
}

fn fork(call: &mut Call<'_>) -> Outcome {
    let handlers = call.libc.task.fork_handlers.clone();
    // The child starts by repeating this call.
    if call.libc.task.attempt.done.take().is_some() {
        return run_handlers(call, handlers.iter().map(|&[_, _, child]| child)).map(|()| 0);
    } else if call.libc.task.is_pinned {
        return unsupported("'fork' within a library");
    } else if call.libc.mappings.has_uninherited_pages {
        return unsupported("'fork' with pages that a child does not inherit");
    }
    run_handlers(call, handlers.iter().rev().map(|&[prepare, ..]| prepare))?;
    let (mut child, mut attempt) = (call.new_child()?, Attempt::default());
    let (id, task) = (child.task.id, &mut child.task);
    attempt.done = Some(0);
    task.unfinished.push((call.machine.thread(), attempt));
    task.lacks_caller |= !task.is_resumable || !call.machine.may_pause();
    (task.is_guest, task.is_resumable) = (true, true);
    call.libc.kernel.processes[id.0].state = State::Suspended(call.machine.fork()?, child.into());
    run_handlers(call, handlers.iter().map(|&[_, parent, _]| parent))?;
    Ok(id.number())
}

fn vfork(call: &mut Call<'_>) -> Outcome {
    if call.machine.has_other_threads() || call.libc.task.is_pinned {
        return unsupported("'vfork' beside other threads or within a library");
    }
    let mut other = call.new_child()?;
    call.libc.switch_to(&mut other);
    call.libc.task.lender = Some(Lender { libc: other, call: call.machine.jump_target() }.into());
    Ok(0)
}

/// Implements `daemon`. The parent exits at once, so the child takes over its memory.
fn daemon(call: &mut Call<'_>) -> Outcome {
    if call.machine.has_other_threads() || !call.libc.task.fork_handlers.is_empty() {
        return unsupported("'daemon' beside other threads or after 'pthread_atfork'");
    }
    let mut child = call.new_child()?;
    call.end_process(&Stop::Exit(0));
    call.libc.switch_to(&mut child);
    call.libc.start_session()?;
    if call.int(0) == 0 {
        call.libc.files.working_directory = call.libc.files.root;
    }
    if call.int(1) == 0 {
        let null = call.libc.open(WORKING_DIRECTORY, b"/dev/null", flags::READ_WRITE, 0)?;
        for standard in 0..=libc::STDERR_FILENO {
            call.libc.descriptors.copy(null, standard)?;
        }
        if null > libc::STDERR_FILENO {
            call.libc.descriptors.close(null)?;
        }
    }
    Ok(0)
}

fn wait(
    call: &mut Call<'_>,
    selector: i32,
    status: Address,
    options: i32,
    usage: Address,
) -> Outcome {
    if options & !WAIT_OPTIONS != 0 {
        return error(EINVAL);
    }
    let Some((child, value)) = call.reap(selector, options, OnSignal::Restart)? else {
        return Ok(0);
    };
    call.store_if_wanted(status, 4, value as u64)?;
    if usage != 0 {
        call.machine.memory.fill(usage, 0, USAGE_SIZE)?;
    }
    Ok(child.number())
}

fn waitid(call: &mut Call<'_>) -> Outcome {
    let selector = match call.argument(0) as u32 {
        _ if call.int(3) & libc::WEXITED == 0 => {
            return unsupported("a wait for a process to stop");
        }
        libc::P_ALL => -1,
        libc::P_PID if call.int(1) > 0 => call.int(1),
        libc::P_PIDFD => return unsupported("the descriptor of a process"),
        libc::P_PGID if call.int(1) >= 0 => call.int(1).wrapping_neg(),
        _ => return error(EINVAL),
    };
    let found = call.reap(selector, call.int(3), OnSignal::Restart)?;
    let cause = found.map(|(child, status)| Cause::of_child(child, status)).unwrap_or_default();
    call.describe_signal(cause, call.argument(2)).map(|()| 0)
}
