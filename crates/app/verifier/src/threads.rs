// SPDX-License-Identifier: Apache-2.0
//! What is different in a run on a program that starts threads.
//!
//! The module marks each such start as unsupported, which stops the analyses that know nothing of
//! threads. If the schedule has a stage that does know them, that mark is no check. The run then uses
//! only the stages that either cover threads or stop at the mark, and does not slice the program.

use std::sync::Arc;

use cfa::{CheckedModule, Construct};
use cpa_core::{Check, CheckKind, Facts};
use cpa_memory::SharedObject;

use crate::config::Technique;
use crate::domains::memory;
use crate::run::Run;
use crate::schedule::{Schedule, Stage};

/// The assumption about the order of evaluation that every proof about threads makes.
pub(crate) const ORDER: &str =
    "a thread evaluates operands that do not change each other from left to right";

/// The objects that abstract interpretation has found to be shared, in a run with these `facts`.
/// `is_race_free` says whether the run has proved that there is no data race.
pub fn shared_objects(facts: &Facts, is_race_free: bool) -> Vec<SharedObject> {
    let latest = facts.results::<Vec<SharedObject>>().last();
    let mut objects = latest.map(Arc::unwrap_or_clone).unwrap_or_default();
    let rest = if is_race_free {
        "an order that all schedules keep"
    } else {
        "nothing known, for some accesses"
    };
    for object in objects.iter_mut().filter(|object| object.has_unprotected_accesses) {
        object.protections.push(rest.into());
    }
    objects
}

/// Whether `checked` starts threads, and a stage of `schedule` covers them.
pub(crate) fn are_covered(checked: &CheckedModule, schedule: &Schedule) -> bool {
    cpa_memory::analyses_threads(checked)
        && schedule.stages.iter().chain(&schedule.engines).any(Stage::covers_threads)
}

/// Whether `check` is the mark at the start of a thread.
pub(crate) fn is_spawn(check: &Check) -> bool {
    check.kind == CheckKind::Unsupported(Construct::Spawn)
}

impl Stage {
    fn covers_threads(&self) -> bool {
        self.config.algorithm == Technique::Schedules || memory::is_selected(&self.config)
    }

    /// Whether the stage covers threads, or else proves nothing if one can start.
    pub(crate) fn suits_threads(&self) -> bool {
        self.covers_threads()
            || matches!(self.config.algorithm, Technique::Execution | Technique::BmcSat)
                && !self.config.loop_abstraction
    }
}

impl Run<'_> {
    /// Whether the run covers threads, and no pass has shown that none starts.
    pub(crate) fn has_threads(&self) -> bool {
        let mut unsupported = self.decisions.checked.unsupported.iter();
        self.decisions.covers_threads
            && unsupported.any(|(construct, point, _)| {
                *construct == Construct::Spawn
                    && self.reachable().is_none_or(|it| it.reaches(*point))
            })
    }
}
