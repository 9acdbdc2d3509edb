// SPDX-License-Identifier: Apache-2.0
//! Selects the guesses that make up the invariants of memory abstraction.
//!
//! The emitted program itself is verified, so that what is proved here is what the other verifier gets.

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{Program, Property};
use cpa_core::{Check, CheckKind, Verdict};
use loopabs::{Dialect, Emitter, GuessId, Guesses, Loops, Strategy};
use steps::Steps;
use verifier::{Config, Until};

use super::{Job, decide};
use crate::Failure;
use crate::output::print;

/// The steps for each verification of an emitted program.
const STEPS: Steps = Steps::giga(10);
/// The part of the remaining time that a verification may take, and that all attempts together may
/// take to shorten the invariants.
const PART_OF_TIME: f64 = 0.5;

/// The search for invariants with which a program passes its checks.
pub(super) struct Houdini<'a> {
    pub(super) job: &'a Job<'a>,
    /// The strategy of each loop.
    pub(super) chosen: &'a [Strategy],
    /// The analysis that verifies the emitted programs.
    pub(super) analysis: Config,
}

impl Houdini<'_> {
    /// The summaries with guesses that lead to a proof; `None` if there is no proof.
    pub(super) fn run(&self) -> Result<Option<Loops>, Failure> {
        let guesses = if self.proves(&Guesses::Reliable)? {
            Guesses::Reliable
        } else {
            let inductive = self.inductive()?;
            if let Some(obstacle) = self.obstacle(&Guesses::Only(inductive.clone()))? {
                print(&format!("Strategy m leads to no proof: {obstacle}"))?;
                return Ok(None);
            }
            Guesses::Only(self.necessary(inductive)?)
        };
        Ok(Some(self.loops(self.job.args.dialect(), &guesses)))
    }

    /// Assumes all guesses, and drops each that an iteration may not preserve, until the others are
    /// inductive (Flanagan and Leino, 2001).
    fn inductive(&self) -> Result<BTreeSet<GuessId>, Failure> {
        let mut remaining = self.loops(self.dialect(), &Guesses::All).guesses(self.chosen);
        let property =
            Property { calls: vec![GuessId::REFUTATION.to_owned()], ..Property::of(&[]) };
        loop {
            let Some(program) = self.program(&Guesses::OnTrial(remaining.clone())) else {
                return Ok(BTreeSet::new());
            };
            let mut checks = Check::all(&program.checked, &property);
            checks.retain(|check| matches!(check.kind, CheckKind::Call(_)));
            let results = decide(&program, &checks, self.limit(), Until::AllDecided)?;
            let before = remaining.len();

            for check in &checks {
                if !matches!(results.checks[&check.id].verdict(), Verdict::True) {
                    remaining.retain(|id| id.refutation() != program.checked.text(check.span));
                }
            }
            if remaining.len() == before {
                return Ok(remaining);
            }
        }
    }

    /// Drops the `sufficient` guesses that the proof can do without, the least likely ones first.
    fn necessary(&self, sufficient: BTreeSet<GuessId>) -> Result<BTreeSet<GuessId>, Failure> {
        let reserve = self.limit().time_cpu.unwrap_or_default();
        let mut kept = sufficient.clone();
        for guess in sufficient.into_iter().rev().filter(|guess| !guess.is_basic) {
            if !self.job.clock.limits.has_time(reserve) {
                break;
            }
            kept.remove(&guess);
            if !self.proves(&Guesses::Only(kept.clone()))? {
                kept.insert(guess);
            }
        }
        Ok(kept)
    }

    fn proves(&self, guesses: &Guesses) -> Result<bool, Failure> {
        Ok(self.obstacle(guesses)?.is_none())
    }

    /// Why the abstracted program is not proved; `None` if it is.
    fn obstacle(&self, guesses: &Guesses) -> Result<Option<String>, Failure> {
        let Some(program) = self.program(guesses) else {
            return Ok(Some("its output fails validation".to_owned()));
        };
        Ok(match self.job.verdict(&program, self.limit())? {
            Verdict::True => None,
            Verdict::Unknown(reason) => Some(reason.to_string()),
            Verdict::False(run) => {
                // The lines of the emitted text would mean nothing to the user.
                let mut edges = run.steps.iter().rev().map(|step| program.edge(step.edge()));
                let last = edges.find(|edge| program.is_users(edge.span)).map(|edge| {
                    let function = &program.func(program.node(edge.src).func).name;
                    let code = program.checked.text(edge.span).lines().next().unwrap_or_default();
                    format!(" at `{code}` in '{function}'")
                });
                Some(format!(
                    "a check may fail{}, by a bug or for lack of an invariant",
                    last.unwrap_or_default()
                ))
            }
        })
    }

    fn limit(&self) -> Config {
        let share = self.job.clock.share(&self.analysis, STEPS);
        Config { time_cpu: share.time_cpu.map(|left| left.mul_f64(PART_OF_TIME)), ..share }
    }

    /// The dialect in which guesses are verified.
    fn dialect(&self) -> Dialect {
        if self.job.args.annotate.is_some() { Dialect::Cbmc } else { self.job.args.dialect() }
    }

    fn loops(&self, dialect: Dialect, guesses: &Guesses) -> Loops {
        let Job { program, input, loops, .. } = self.job;
        loops.clone().with_memory(program, &program.targets(&input.property), dialect, guesses)
    }

    /// The program with abstracted loops; `None` if it cannot be emitted.
    fn program(&self, guesses: &Guesses) -> Option<Arc<Program>> {
        let Job { program, input, .. } = self.job;
        let loops = self.loops(self.dialect(), guesses);
        let mut sources = program.checked.sources[..input.units.len()].to_vec();
        for (file, source) in sources.iter_mut().enumerate() {
            let emitter = Emitter::new(program, &loops, file, |site| self.chosen[site]);
            source.text = emitter.checked_by(&input.property).preprocessed().ok()?;
        }
        self.job.load_emitted(&sources).ok()
    }
}
