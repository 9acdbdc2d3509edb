// SPDX-License-Identifier: Apache-2.0
//! The snapshots from which a run starts, so that it skips what it has in common with an earlier one.
//!
//! | Snapshot | Taken | Serves the test cases that differ only in |
//! |---|---|---|
//! | initial | after the static initialisers | anything |
//! | start-up of a program | before the first call that looks at any contents | contents, and a later failing call |
//! | start-up of a fuzz target | before the first use of its two parameters | the same |
//! | approach | before the first [replaced argument](super::varied_runs) | what the run has not looked at by then |
//! | late | at an instruction that the caller chooses | some bytes that the run has not used yet |
//!
//! Each snapshot builds on those above it, and is lost when a run starts from one of these. A run from the
//! first four is the same as one from the start. A run from a late one is only as good as the caller's
//! knowledge of the bytes, so it must be repeated before it counts.

use std::cell::RefCell;
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;

use cfa_vm::{
    Address, Checkpoint, InputId, Instruction, Interval, Register, SharedObserver, Step, Stop,
};
use test_case::{EntryKind, FailingCall, Part, TestCase};

use super::varied_runs::Approach;
use super::{Entry, Process};
use crate::call::Call;
use crate::drivers::first_data;
use crate::library::Libc;

/// The least work, in instructions, that is worth a snapshot.
const WORK_FOR_SNAPSHOT: u64 = 2_000;
/// A start-up is long if it takes more instructions than this.
const LONG_START_WORK: u64 = 1_000_000;
/// The most instructions of the start-up of a fuzz target that a snapshot spares.
const MAX_CONTEXT_WORK: u64 = 1 << 28;
/// A run that looks for a breakpoint is so many times slower.
const SEARCH_SLOWDOWN: u64 = 2;

/// A state from which runs start.
pub(super) struct Snapshot {
    pub(super) machine: Checkpoint,
    pub(super) libc: Libc,
}

/// The state after the start-up of a run.
struct StartUp {
    snapshot: Snapshot,
    /// The test case of the run, before any real file was copied into it.
    given: Rc<TestCase>,
    /// The number of instructions that the run took to reach this state.
    work: u64,
    /// The number of library calls before this state.
    calls: u64,
    /// The tests of the size of its data that a fuzz target has passed.
    sizes: Vec<Interval>,
}

impl StartUp {
    fn accepts_size_of(&self, case: &TestCase) -> bool {
        self.sizes.iter().all(|sizes| sizes.contains(first_data(case).len() as u64))
    }
}

/// Bytes of an input that a paused run has not used, although the library may have copied them.
pub struct UnusedBytes {
    /// The part that has the bytes, and its number once the run has looked at it.
    pub part: Part,
    /// See [`Self::part`].
    pub input: InputId,
    /// The positions of the bytes, in ascending order and without overlaps.
    pub ranges: Vec<Range<usize>>,
    /// Each address that holds one of the bytes, with the position of that byte.
    pub copies: Vec<(Address, usize)>,
}

/// The snapshots beyond the initial one.
#[derive(Default)]
pub(super) struct Snapshots {
    start_up: Option<StartUp>,
    late: Option<(Snapshot, UnusedBytes)>,
    pub(super) approach: Approach,
    /// The instructions of the start-up of a fuzz target; `None` until they are known, and 0 if no snapshot
    /// is of use.
    context_work: Option<u64>,
    /// The instructions that have been spent on a snapshot for the latest run.
    pub(super) overhead: u64,
}

impl Snapshots {
    pub(super) fn clear(&mut self) {
        (self.start_up, self.late) = (None, None);
        self.approach.clear();
    }

    /// The instructions before a fuzz target uses its data. They count like those of the static initialisers.
    pub(super) fn context_work(&self) -> u64 {
        self.context_work.unwrap_or(0)
    }
}

impl Process {
    /// Takes a snapshot for the runs that differ from `case` only in the contents of their files
    /// and of standard input. The snapshot lasts until a test case with other differences is run.
    /// `calls` is [`Self::calls_before_contents`] for `case`. Returns whether there is a snapshot;
    /// none is taken if the start-up is short.
    pub fn prepare(&mut self, case: &Rc<TestCase>, calls: u64, max_work: u64) -> bool {
        if self.start_up_for(case).is_some() {
            self.skipped_work = self.machine.work();
            return true;
        }
        let mut status = self.start(case, max_work, Some(calls));
        if !self.libc.is_alone() {
            // A daemon goes on in a child.
            status = Err(self.finish(status));
        }
        if status == Err(Stop::Paused) && self.libc.observations.calls_before_contents.is_none() {
            self.keep_start_up(case, calls, Vec::new());
        }
        self.snapshots.start_up.is_some()
    }

    /// Takes the snapshot of a fuzz target, unless it has one for `case` or has proved to need none.
    pub(super) fn prepare_fuzz_target(&mut self, case: &Rc<TestCase>, max_work: u64) {
        self.snapshots.overhead = 0;
        if self.libc.options.entry != Entry::FuzzTarget
            || self.snapshots.context_work == Some(0)
            // Empty data is often treated apart, and so says little about the start-up.
            || self.snapshots.context_work.is_none() && case.input.is_empty()
            || case.is_disturbed()
            || case.is_varied()
            || !case.earlier_inputs.is_empty()
            || self.machine.code().executable().module.funcs[self.entry.index()].params.len() != 2
            || self.start_up_for(case).is_some()
        {
            return;
        }
        let (sizes, target, mut steps) = (Rc::new(RefCell::new(Vec::new())), self.entry, 0);
        let passed = Rc::clone(&sizes);
        self.machine.break_at(move |step| {
            if step.depth > 1 || step.function() != target {
                steps += u64::from(steps > 0);
                return false;
            }
            steps += 1;
            uses_data(step, (steps < WORK_FOR_SNAPSHOT).then(|| passed.borrow_mut()).as_deref_mut())
        });
        let max_work = self.snapshots.context_work.map_or(MAX_CONTEXT_WORK, |_| max_work);
        let status = self.start(case, max_work, None);
        let (is_paused, work) = (self.has_reached_breakpoint(&status), self.work());
        // The start-up must depend on nothing but the setting. The one dependence is that on the data.
        if is_paused && self.libc.observations.dependences == 1 {
            self.keep_start_up(case, 0, sizes.take());
        }
        self.snapshots.overhead = SEARCH_SLOWDOWN * work;
        // A target that rejects this data at once may have a start-up for other data.
        if is_paused || work > WORK_FOR_SNAPSHOT {
            let kept = self.snapshots.start_up.as_ref().map_or(0, |it| it.work);
            self.snapshots.context_work.get_or_insert(kept);
        }
    }

    /// Adds to `case` the real files that the start-up of a fuzz target would copy into it, if the snapshot shows them.
    pub(super) fn with_files_of_start_up(&self, case: &Rc<TestCase>) -> Rc<TestCase> {
        let copies_files =
            self.libc.options.entry == Entry::FuzzTarget && self.initial.libc.real_files.is_some();
        match &self.snapshots.start_up {
            Some(StartUp { snapshot, given, .. })
                if copies_files && given.files == case.files && have_same_setting(given, case) =>
            {
                let TestCase { files, system_files, .. } = TestCase::clone(&snapshot.libc.case);
                TestCase { files, system_files, ..TestCase::clone(case) }.into()
            }
            _ => Rc::clone(case),
        }
    }

    /// Runs `case` under `observer` up to the first instruction that `breakpoint` accepts. Returns whether
    /// the run has paused there, so that it can be [kept](Self::keep_late_snapshot).
    pub fn run_until(
        &mut self,
        observer: SharedObserver,
        case: &Rc<TestCase>,
        max_work: u64,
        breakpoint: impl FnMut(&Step<'_>) -> bool + 'static,
    ) -> bool {
        if case.is_varied() {
            return false;
        }
        self.prepare_fuzz_target(case, max_work);
        self.snapshots.late = None;
        self.machine.attach(observer);
        self.machine.break_at(breakpoint);
        let status =
            self.resume(case, max_work).unwrap_or_else(|| self.start(case, max_work, None));
        self.machine.detach();
        self.has_reached_breakpoint(&status) && case.earlier_inputs.is_empty()
    }

    /// Takes a late snapshot, for the test cases that differ only in the `unused` bytes. Requires that a run has
    /// just [paused](Self::run_until).
    pub fn keep_late_snapshot(&mut self, unused: UnusedBytes) {
        self.snapshots.late = Some((self.snapshot(), unused));
    }

    /// Whether the latest run has taken long to start up, or has skipped that.
    pub fn has_long_start(&self) -> bool {
        let work = self.snapshots.start_up.as_ref().map_or(0, |it| it.work);
        work.max(self.snapshots.context_work()) > LONG_START_WORK
    }

    /// The work to take the snapshot of a fuzz target again, if a run of `case` loses it by the size of its data.
    pub fn work_lost_by(&self, case: &TestCase) -> Option<u64> {
        let start_up = self.snapshots.start_up.as_ref()?;
        (!start_up.accepts_size_of(case)).then_some(SEARCH_SLOWDOWN * start_up.work)
    }

    /// If a program has a snapshot after a long start-up, the test case and the `calls` with which it was
    /// [prepared](Self::prepare).
    pub fn long_start(&self) -> Option<(&Rc<TestCase>, u64)> {
        let is_wanted = self.has_long_start() && self.libc.options.entry == Entry::Main;
        let start_up = self.snapshots.start_up.as_ref().filter(|_| is_wanted)?;
        Some((&start_up.snapshot.libc.case, start_up.calls))
    }

    /// The number of library calls before the latest run first read a file or standard input;
    /// `None` if the run read neither, or is that of a fuzz target, which takes its own snapshot.
    pub fn calls_before_contents(&self) -> Option<u64> {
        let calls = self.libc.observations.calls_before_contents;
        calls.filter(|_| self.libc.options.entry == Entry::Main && !self.libc.case.is_varied())
    }

    /// Runs `case` from the latest snapshot that serves it, and returns the result of the entry function.
    /// `None` if only the initial snapshot does.
    pub(super) fn resume(
        &mut self,
        case: &Rc<TestCase>,
        max_work: u64,
    ) -> Option<Result<u64, Stop>> {
        let is_traced = self.machine.is_traced();
        self.snapshots
            .late
            .take_if(|(late, unused)| is_traced || !unused.explain(&late.libc, case));
        let snapshot = match &self.snapshots.late {
            Some((late, _)) => late,
            None => {
                let start_up = self.start_up_for(case)?;
                // A trace is to show the arguments too, unless it would not get beyond the start-up.
                let has_arguments = self.libc.options.entry == Entry::Main;
                if is_traced && has_arguments && start_up.work <= max_work / 2 {
                    return None;
                }
                &self.snapshots.start_up.as_ref()?.snapshot
            }
        };
        self.machine.roll_back(&snapshot.machine);
        self.libc = Libc { case: Rc::clone(case), ..snapshot.libc.clone() };
        self.libc.real_files.clone_from(&self.initial.libc.real_files);
        self.libc.may_change_surroundings = self.initial.libc.may_change_surroundings;
        self.begin_run(max_work);
        let mut call = Call { machine: &mut self.machine, libc: &mut self.libc, arguments: &[] };
        let unused = self.snapshots.late.as_ref().map(|(_, unused)| unused);
        if let Some(unused) = unused {
            call.replace(unused);
        }
        Some(match call.libc.options.entry {
            Entry::Main => call.machine.resume(call.libc),
            Entry::FuzzTarget => {
                call.resume_fuzz_target(self.entry, unused.is_none()).and(Err(Stop::Exit(0)))
            }
        })
    }

    /// The snapshot of the start-up, if it serves `case`.
    fn start_up_for(&self, case: &TestCase) -> Option<&StartUp> {
        let start_up = self.snapshots.start_up.as_ref()?;
        let libc = &start_up.snapshot.libc;
        let is_to_come = |FailingCall { function, occurrence, .. }: &FailingCall| {
            let mut calls = self.machine.code().imports().iter().zip(&libc.occurrences);
            calls.all(|(name, count)| name != function || count < occurrence)
        };
        let has_same_failures = libc.case.failure == case.failure
            || [&libc.case.failure, &case.failure].into_iter().flatten().all(is_to_come);
        (has_same_failures
            && libc.observations.is_detailed == self.is_observed
            && start_up.accepts_size_of(case)
            && have_same_setting(&libc.case, case))
        .then_some(start_up)
    }

    /// Removes the breakpoint. Returns whether the run with this `status` has paused there.
    pub(super) fn has_reached_breakpoint(&mut self, status: &Result<u64, Stop>) -> bool {
        self.machine.remove_breakpoint() && *status == Err(Stop::Paused) && self.libc.is_alone()
    }

    fn keep_start_up(&mut self, case: &Rc<TestCase>, calls: u64, sizes: Vec<Interval>) {
        let work = self.work();
        if work > WORK_FOR_SNAPSHOT {
            self.snapshots.start_up = Some(StartUp {
                snapshot: self.snapshot(),
                given: Rc::clone(case),
                work,
                calls,
                sizes,
            });
        }
    }

    pub(super) fn snapshot(&mut self) -> Snapshot {
        Snapshot { machine: self.machine.checkpoint(), libc: self.libc.clone() }
    }
}

/// Whether an instruction of a fuzz target itself depends on its data. A test of the pointer does not, and
/// neither does a test of the size if it can be added to the tests that are `passed`.
fn uses_data(step: &Step<'_>, passed: Option<&mut Vec<Interval>>) -> bool {
    let [data, size] = [0, 1].map(Register::of_parameter);
    match (*step.instruction, passed) {
        (Instruction::BranchIfIn { value, interval, .. }, _)
            if value == data && [interval, interval.complement()].contains(&Interval::ZERO) =>
        {
            false
        }
        (Instruction::BranchIfIn { value, interval, .. }, Some(passed)) if value == size => {
            let holds = interval.contains(step.value(size));
            passed.push(if holds { interval } else { interval.complement() });
            false
        }
        _ => step.reads().chain(step.instruction.result()).any(|it| it == data || it == size),
    }
}

impl UnusedBytes {
    /// Whether `case` differs only in these bytes from the test case of a paused `libc`.
    fn explain(&self, libc: &Libc, case: &TestCase) -> bool {
        let part = &self.part;
        let (Some(old), Some(new)) = (libc.case.part(part), case.part(part)) else { return false };
        let starts = self.ranges.iter().map(|range| range.start).chain([old.len()]);
        let ends = [0].into_iter().chain(self.ranges.iter().map(|range| range.end));
        old.len() == new.len()
            && ends.zip(starts).all(|(from, to)| old[from..to] == new[from..to])
            && libc.case.failure == case.failure
            && libc.case.earlier_inputs == case.earlier_inputs
            && have_same_setting(&libc.case, case)
            && (libc.observations.inputs.iter().filter(|&other| other != part))
                .all(|other| libc.case.part(other) == case.part(other))
    }
}

impl Call<'_> {
    /// Gives the `unused` bytes the values that they have in the current test case.
    fn replace(&mut self, unused: &UnusedBytes) {
        let bytes = self.libc.case.part(&unused.part).cloned().unwrap_or_default();
        for &(address, position) in &unused.copies {
            // A read-only copy keeps its value, so the run only fails to show the change.
            _ = self.machine.memory.write(address, &bytes[position..=position]);
        }
        self.libc.files.replace_input(unused.input, &bytes);
    }
}

/// Whether two test cases differ at most in their contents and in their failing calls.
pub(super) fn have_same_setting(one: &TestCase, other: &TestCase) -> bool {
    let have_same_entries = || {
        one.files.len() == other.files.len()
            && one.files.iter().zip(other.files.iter()).all(
                |((path, entry), (other_path, other))| {
                    path == other_path
                        && (entry.kind, entry.permissions, entry.modified)
                            == (other.kind, other.permissions, other.modified)
                        && entry.data_file == other.data_file
                        && (entry.kind == EntryKind::File || entry.contents == other.contents)
                },
            )
    };
    (&one.arguments, &one.environment) == (&other.arguments, &other.environment)
        && (one.input_modified, one.directory_modified)
            == (other.input_modified, other.directory_modified)
        && one.schedule == other.schedule
        && (one.peers.has_terminal, one.peers.is_root)
            == (other.peers.has_terminal, other.peers.is_root)
        && (Arc::ptr_eq(&one.system_files, &other.system_files)
            || one.system_files == other.system_files)
        && (Arc::ptr_eq(&one.files, &other.files) || have_same_entries())
}
