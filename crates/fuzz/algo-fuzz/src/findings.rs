// SPDX-License-Identifier: Apache-2.0
//! The failures that a campaign knows, and those that it has yet to hand out.

mod chosen_values;
mod regressions;

use cfa::{Fault, Span};
use cfa_vm::{Failure, FailureKind};
use rustc_hash::{FxHashMap, FxHashSet};
use test_case::TestCase;

pub use self::regressions::{Change, OldVersion};
pub(crate) use self::regressions::{FailedRun, Regressions};
use crate::report::Finding;

/// The key by which failures are deduplicated: the span of the operation, the kind of failure, and
/// whether the run continued after it.
pub(crate) type Symptom = (Span, FailureKind, bool);

pub(crate) fn symptom(failure: &Failure) -> Symptom {
    (failure.span, failure.kind, failure.is_survived)
}

/// What the runs so far have failed.
pub(crate) struct Findings {
    /// The findings that the user of the campaign has not taken yet.
    pub(crate) pending: Vec<Finding>,
    /// The failures seen so far, each with whether it needed an injected failure of a library call.
    pub(crate) failed: FxHashMap<Symptom, bool>,
    /// The failures that have been reported with the arguments of an inner call.
    pub(crate) unlifted: FxHashSet<Symptom>,
    /// The expectations of a unit test that are in `failed` without a finding, since only other inputs have failed them.
    ignored: FxHashSet<Symptom>,
    /// `None` unless the campaign aims at a change.
    pub(crate) regressions: Option<Regressions>,
}

impl Findings {
    pub(crate) fn new(change: Option<&Change>) -> Self {
        let regressions = change.map(Regressions::new);
        Self {
            pending: Vec::new(),
            failed: FxHashMap::default(),
            unlifted: FxHashSet::default(),
            ignored: FxHashSet::default(),
            regressions,
        }
    }

    /// Whether an input alone is known to cause a failure with this `symptom`, and to pass in the old version.
    pub(crate) fn is_known_as_new(&self, symptom: Symptom) -> bool {
        self.failed.get(&symptom) == Some(&false)
            && self.regressions.as_ref().is_none_or(|it| !it.inherited.contains(&symptom))
    }

    /// Notes the `failure` of an expectation of a unit test. It counts only if the input `is_given` by the test.
    pub(crate) fn admits_expectation(&mut self, failure: &Failure, is_given: bool) -> bool {
        let key = symptom(failure);
        if is_given && self.ignored.remove(&key) {
            self.failed.remove(&key);
        } else if !is_given && self.failed.insert(key, false).is_none() {
            self.ignored.insert(key);
        }
        is_given
    }

    /// Whether a `failure` in the run of `case` is worth a finding.
    pub(crate) fn is_new(&self, failure: &Failure, case: &TestCase) -> bool {
        // The detector of races knows neither `sig_atomic_t` nor the order that installs a handler.
        if failure.kind == FailureKind::Fault(Fault::DataRace) && case.schedule.arrival.is_some() {
            return false;
        }
        self.failed
            .get(&symptom(failure))
            .is_none_or(|&has_needed_call| has_needed_call && !case.is_disturbed())
    }
}
