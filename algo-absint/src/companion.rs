// SPDX-License-Identifier: Apache-2.0
//! The passes of a second domain, which has [units](cpa_core::domain::Units).
//!
//! A fixpoint of units proves nothing unless it ends. So a coarse one comes first, which decides nearly all
//! that the precise one does, in half the time. Then the units that still have an open check are analysed
//! again with more precision. They are divided into groups. Each group gets a copy of the precise fixpoint,
//! and goes on until that is a fixpoint again. So the groups need nothing of each other: they run on all
//! cores, and each that ends adds its proofs.

use cpa_core::domain::{Interpretable, Unit};
use cpa_core::{Cx, Progress, Stop, Workers};

use crate::analyser::{OPEN_UNITS, Request};
use crate::findings::Findings;
use crate::threads::Threads;
use crate::{Analyser, COARSE_UNITS, Precision, UNITS};

/// The step limit of the coarse pass, per operation of the module. At the limit, the precise pass
/// takes over. Most programs need less than a quarter of the limit; more steps are a sign that a
/// pointer has become unknown, which makes all states large.
const COARSE_STEPS_PER_OPERATION: u64 = 225;

/// The maximum number of groups in which the units with open checks are analysed again. The number
/// is fixed, so that the results do not depend on the number of cores.
const GROUPS: u64 = 8;
/// The step limit of a group of units, as a multiple of the steps that the last analyses of its
/// units have taken. `MIN_GROUP_STEPS` is added to the limit.
const GROUP_EFFORT: u64 = 10;
const MIN_GROUP_STEPS: u64 = 5_000;

/// An analysis in another domain, which adds to the findings of an [`Analyser`].
pub(crate) trait Companion {
    /// Runs passes until one has a valid result, and adds that result to `findings`. Returns
    /// `false` if no remaining pass has one.
    fn add_to(&mut self, cx: &mut Cx, findings: &mut Findings) -> Result<bool, Stop>;
}

/// An analyser with the passes that it has yet to try.
pub(crate) struct UnitPasses<D: Interpretable> {
    analyser: Analyser<D>,
    precisions: std::array::IntoIter<Precision, 2>,
    /// Whether the analyser has a valid fixpoint whose open units have not been analysed again.
    has_fixpoint: bool,
    workers: Option<Workers>,
}

/// Some units that are analysed again in one copy of a fixpoint.
#[derive(Default)]
struct Group {
    units: Vec<Unit>,
    /// The total steps of the last analyses of the group's units.
    steps: u64,
}

/// Divides units into groups of about equal steps. Neighbours, which often call each other, stay together.
fn groups(units: Vec<(Unit, u64)>) -> Vec<Group> {
    let total: u64 = units.iter().map(|&(_, steps)| steps).sum();
    let mut groups: Vec<Group> = Vec::new();
    for (unit, steps) in units {
        if groups.last().is_none_or(|last| last.steps * GROUPS >= total) {
            groups.push(Group::default());
        }
        let last = groups.last_mut().expect("there is one");
        last.units.push(unit);
        last.steps += steps;
    }
    groups
}

impl<D: Interpretable + Clone> Analyser<D>
where
    Self: Sync,
{
    /// Analyses the units with open checks again, distinguishing more paths. Requires a valid pass
    /// of a domain with units. A group of units whose analysis does not finish adds no results. The
    /// results do not depend on `workers`.
    ///
    /// # Errors
    /// If a self-check fails.
    pub fn refine_open_units(&mut self, cx: &Cx, workers: Option<Workers>) -> Result<(), Stop> {
        let Some(rounds) = &self.rounds else { return Ok(()) };
        // What a unit changes in the others does not cost less if its group is small.
        let least_steps = rounds.steps() / GROUPS;
        let refine = |cx: &Cx, group: Group| {
            let mut copy = self.reopened(&group.units, OPEN_UNITS);
            let limited = Precision {
                max_steps: MIN_GROUP_STEPS + GROUP_EFFORT * group.steps.max(least_steps),
                ..UNITS
            };
            copy.erased().resume(cx, limited, &Request::default())?;
            Ok(copy.findings)
        };
        let open = self.findings.open_except(&self.functions.cfg, &self.ignored);
        let groups = groups(rounds.open_units(&open));
        for result in Threads::new(workers).map(cx, groups, refine) {
            match result {
                Ok(findings) => self.findings.meet(&findings),
                Err(stop @ Stop::Internal(_)) => return Err(stop),
                Err(_) => {}
            }
        }
        Ok(())
    }
}

impl<D: Interpretable + Clone> UnitPasses<D>
where
    Analyser<D>: Sync,
{
    pub(crate) fn new(analyser: Analyser<D>, workers: Option<Workers>) -> Self {
        let operations = analyser.functions.cfg.checked().flow.size();
        let max_steps = COARSE_STEPS_PER_OPERATION * operations as u64;
        let coarse = Precision { max_steps: max_steps.min(UNITS.max_steps), ..COARSE_UNITS };
        Self { analyser, precisions: [coarse, UNITS].into_iter(), has_fixpoint: false, workers }
    }

    /// Runs the remaining precisions until a pass has a valid result. After the last precision,
    /// analyses the units with open checks again. Returns `false` if there is no further result.
    fn next_result(&mut self, cx: &mut Cx) -> Result<bool, Stop> {
        for precision in &mut self.precisions {
            self.has_fixpoint = false;
            cx.report(&Progress::Interpreting { pass: precision.name });
            match self.analyser.refine(cx, precision) {
                Ok(()) if self.analyser.domain().is_valid() => {
                    self.has_fixpoint = true;
                    return Ok(true);
                }
                // With more precision, what it has given up on may be unreachable.
                Ok(()) | Err(Stop::GaveUp(_)) => {}
                Err(stop) => return Err(stop),
            }
        }
        if !std::mem::take(&mut self.has_fixpoint) {
            return Ok(false);
        }
        cx.report(&Progress::Interpreting { pass: OPEN_UNITS.name });
        self.analyser.refine_open_units(cx, self.workers.clone())?;
        Ok(true)
    }
}

impl<D: Interpretable + Clone> Companion for UnitPasses<D>
where
    Analyser<D>: Sync,
{
    fn add_to(&mut self, cx: &mut Cx, findings: &mut Findings) -> Result<bool, Stop> {
        std::mem::swap(&mut self.analyser.findings, findings);
        let result = self.next_result(cx);
        std::mem::swap(&mut self.analyser.findings, findings);
        result
    }
}
