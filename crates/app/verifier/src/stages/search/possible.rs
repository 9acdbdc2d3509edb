// SPDX-License-Identifier: Apache-2.0
//! Collects the possible violations that engines publish: executions that fail a check if unmodelled
//! values are as they need them. They settle nothing, so the engines go on.

use std::sync::Arc;

use cpa_core::Cx;
use program_interp::PossibleViolation;
use steps::Steps;

use super::{Portfolio, Problem, portfolio_steps};
use crate::concretise::Concretisation;
use crate::decisions::is_limitation;
use crate::run::Run;

/// The fixed step budget for reproducing the possible violations of a slice on the whole program. A
/// fraction of the steps of the engines is added.
const FREE_STEPS: Steps = Steps::giga(1);
const SHARE_DIVISOR: u32 = 8;

/// The progress of a portfolio in collecting the possible violations that its engines publish.
#[derive(Default)]
pub(super) struct Collected {
    /// The number of published possible violations that the portfolio has examined.
    count: usize,
    steps: Steps,
}

impl Portfolio {
    /// Reproduces newly published possible violations on the unsliced program, within a step
    /// budget, and reports the first one for each open check.
    pub(super) fn collect_possible(&mut self, run: &mut Run<'_>, cx: &Cx) {
        let problem = self.problem.clone();
        let Problem { checks, facts, .. } = &problem;
        for found in facts.results::<PossibleViolation>().skip(self.collected.count) {
            if self.collected.steps > FREE_STEPS + portfolio_steps(run) / SHARE_DIVISOR {
                return;
            }
            self.collected.count += 1;
            let (original, program) = (problem.original(), problem.program());
            let target = found.run.end(program);
            let Some(check) = checks.iter().find(|check| check.fails_at(original, target)) else {
                continue;
            };
            if is_limitation(check)
                || run.decisions.is_settled(check)
                || run.possible.contains_key(&check.id)
            {
                continue;
            }
            let possible = if Arc::ptr_eq(program, original) {
                Some(found)
            } else {
                let (start, targets) = (cx.steps(), &[target].into());
                let rerun =
                    Concretisation { from: program, run: &found.run, to: original, targets };
                let possible = rerun.of_possible(cx);
                self.collected.steps += cx.steps().saturating_sub(start);
                possible.map(Arc::new)
            };
            if let Some(possible) = possible {
                run.log(format!("A possible violation reaches {}", original.place(target)));
                run.verifier.observer.possibly_violated(check, &possible);
                run.possible.insert(check.id, possible);
            }
        }
    }
}
