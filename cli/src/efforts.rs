// SPDX-License-Identifier: Apache-2.0
//! The steps of each pass and each engine, and the checks that they have decided.

use std::collections::BTreeMap;

use cpa_core::{CheckId, Statistics};
use steps::Steps;
use verifier::Work;

/// The work of one pass, or of one stage without passes, over all searches.
#[derive(Clone)]
struct Effort {
    stage: String,
    pass: Option<&'static str>,
    steps: Steps,
    has_pass_ended: bool,
}

/// The work of each pass and stage of a run, in the order in which they began.
#[derive(Clone, Default)]
pub(crate) struct Efforts {
    all: Vec<Effort>,
    /// The index of the pass or stage that ran last.
    current: Option<usize>,
    /// For each check, the index of the pass or stage that first decided the check.
    deciders: BTreeMap<CheckId, usize>,
}

impl Efforts {
    pub(crate) fn add(&mut self, work: &Work<'_>) {
        let is_same = |effort: &Effort| effort.stage == work.stage && effort.pass == work.pass;
        let index = self.all.iter().position(is_same).unwrap_or(self.all.len());
        if index == self.all.len() {
            let (stage, pass) = (work.stage.to_owned(), work.pass);
            self.all.push(Effort { stage, pass, steps: Steps::ZERO, has_pass_ended: false });
        }
        self.all[index].steps += work.steps;
        self.all[index].has_pass_ended |= work.ends_pass;
        self.current = Some(index);
    }

    /// Credits the decision of `check` to the pass or stage that ran last, unless the check is
    /// already credited.
    pub(crate) fn credit(&mut self, check: CheckId) {
        if let Some(current) = self.current {
            self.deciders.entry(check).or_insert(current);
        }
    }

    /// The name of the latest pass, if it has not ended and no pass over the whole program has. The
    /// first pass does not count as one, since it analyses each function apart.
    pub(crate) fn unfinished_pass(&self) -> Option<&'static str> {
        let mut passes = self.all.iter().filter(|effort| effort.pass.is_some());
        if passes.clone().skip(1).any(|effort| effort.has_pass_ended) {
            return None;
        }
        passes.next_back().filter(|effort| !effort.has_pass_ended)?.pass
    }

    /// The steps of all stages.
    pub(crate) fn steps(&self) -> Steps {
        self.all.iter().map(|effort| effort.steps).sum()
    }

    /// A line of statistics for each pass or stage. Only the checks that are still `decided` count,
    /// since a proof may be withdrawn.
    pub(crate) fn statistics(&self, decided: impl Iterator<Item = CheckId>) -> Statistics {
        let mut counts = vec![0_usize; self.all.len()];
        for check in decided {
            if let Some(&index) = self.deciders.get(&check) {
                counts[index] += 1;
            }
        }
        let mut statistics = Statistics::default();
        for (Effort { stage, pass, steps, has_pass_ended }, count) in self.all.iter().zip(counts) {
            let decided =
                format!("{count} {} decided", if count == 1 { "check" } else { "checks" });
            statistics = if let Some(pass) = pass {
                let ending = if *has_pass_ended { "ended" } else { "did not end" };
                let text = format!("{steps:.1} steps, {ending}, {decided}");
                statistics.with(format!("Pass {pass}"), text)
            } else {
                statistics.with(format!("Engine {stage}"), format!("{steps:.1} steps, {decided}"))
            };
        }
        statistics.with("Total steps of passes and engines", self.steps())
    }
}
