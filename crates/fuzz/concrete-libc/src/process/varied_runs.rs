// SPDX-License-Identifier: Apache-2.0
//! Runs a test case that replaces the arguments of calls, from a snapshot just before the first of them.

use std::rc::Rc;
use std::sync::Arc;

use cfa_vm::{Resource, Stop};
use test_case::{Scenario, TestCase};

use super::snapshots::{Snapshot, have_same_setting};
use super::{Entry, Process};
use crate::call::Call;

/// The most instructions up to the first replaced argument.
const MAX_APPROACH_WORK: u64 = 400_000_000;
/// The most instructions after an inner call has returned.
const MAX_LATER_WORK: u64 = 4_000_000;
/// The least instructions of the set-up of a scenario that are worth a snapshot.
const WORK_FOR_SNAPSHOT: u64 = 5_000;

/// What spares a run the way to its first replaced argument.
#[derive(Default)]
pub(super) struct Approach {
    snapshot: Option<Snapshot>,
    /// The scenario of the latest run that has taken that way. Only one that is run twice gets a snapshot.
    latest: Option<Arc<Scenario>>,
}

impl Approach {
    pub(super) fn clear(&mut self) {
        self.snapshot = None;
    }
}

impl Process {
    /// Runs a [varied](TestCase::is_varied) test case. Only the work after its first replaced argument is limited.
    /// `may_keep` says whether a snapshot may be taken.
    pub(super) fn run_varied(
        &mut self,
        case: &Rc<TestCase>,
        max_work: u64,
        may_keep: bool,
    ) -> Stop {
        if !self.approach(case, may_keep) {
            self.machine.truncate_failures(0);
            self.machine.clear_counts();
            // Nothing is known of a call that is not made.
            return Stop::Exhausted(Resource::Work);
        }
        self.machine.limit_work(self.machine.work().saturating_add(max_work));
        let Some(inner) = &case.inner else { return self.go_on(case) };
        if let Err(stop) = self.call().replace_arguments(&inner.state) {
            return stop;
        }
        let mut stop = self.go_on(case);
        if stop == Stop::Paused {
            self.machine.limit_work(self.machine.work() + MAX_LATER_WORK);
            stop = if inner.goes_on { self.go_on(case) } else { Stop::Exit(0) };
            if stop == Stop::Exhausted(Resource::Work) {
                stop = Stop::Exit(0);
            }
        }
        if self.call().forget_failures_of_test() { Stop::Exit(0) } else { stop }
    }

    /// Brings the process to the point just before the first replaced argument of `case`. Returns whether the run gets there.
    pub(super) fn approach(&mut self, case: &Rc<TestCase>, may_keep: bool) -> bool {
        if let Some(snapshot) =
            self.snapshots.approach.snapshot.take_if(|it| serves(it, case, self.is_observed))
        {
            self.machine.roll_back(&snapshot.machine);
            self.libc = snapshot.libc.clone();
            self.libc.case = Rc::clone(case);
            self.libc.real_files.clone_from(&self.initial.libc.real_files);
            self.snapshots.approach.snapshot = Some(snapshot);
            self.begin_run(0);
            return true;
        }
        if self.start_as_told(case, MAX_APPROACH_WORK) != Err(Stop::Paused) || !self.libc.is_alone()
        {
            return false;
        }
        self.call().begin_variation();
        let latest = std::mem::replace(&mut self.snapshots.approach.latest, case.scenario.clone());
        let is_repeated =
            latest.zip(case.scenario.as_ref()).is_some_and(|(one, other)| Arc::ptr_eq(&one, other));
        let is_long = self.machine.work() - self.initial_work > WORK_FOR_SNAPSHOT;
        if may_keep && (case.inner.is_some() || is_repeated && is_long) {
            self.snapshots.approach.snapshot = Some(self.snapshot());
        }
        true
    }

    /// Goes on with a paused run of `case`.
    fn go_on(&mut self, case: &TestCase) -> Stop {
        let (entry, mut call) = (self.entry, self.call());
        let status = match (&case.scenario, call.libc.options.entry) {
            (Some(scenario), _) => return call.play(scenario),
            (None, Entry::FuzzTarget) => {
                call.resume_fuzz_target(entry, false).and(Err(Stop::Exit(0)))
            }
            (None, Entry::Main) => call.machine.resume(call.libc),
        };
        status.map_or_else(|stop| stop, |_| call.conclude(Ok(0)))
    }

    fn call(&mut self) -> Call<'_> {
        Call { machine: &mut self.machine, libc: &mut self.libc, arguments: &[] }
    }
}

/// Whether the run of `case` passes through the state of a `snapshot`.
fn serves(Snapshot { libc, .. }: &Snapshot, case: &TestCase, is_observed: bool) -> bool {
    fn address<T>(shared: Option<&Arc<T>>) -> Option<*const T> {
        shared.map(Arc::as_ptr)
    }
    let identity = |case: &TestCase| {
        (address(case.scenario.as_ref()), address(case.inner.as_ref().map(|it| &it.state)))
    };
    let (own, observations) = (&*libc.case, &libc.observations);
    identity(own) == identity(case)
        && observations.is_detailed == is_observed
        && (&own.failure, &own.earlier_inputs) == (&case.failure, &case.earlier_inputs)
        && have_same_setting(own, case)
        && observations.inputs.iter().all(|part| own.part(part) == case.part(part))
}
