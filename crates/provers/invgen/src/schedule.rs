// SPDX-License-Identifier: Apache-2.0
//! Runs the generators of loop invariants in order of increasing cost, each followed by Houdini.

use cpa_core::{Cx, Stop};

use crate::data_flow::DataFlow;
use crate::data_flow::rounds::BASIC_ROUNDS;
use crate::generators::intervals::{Intervals, encode_round};
use crate::generators::sampled::Sampled;
use crate::generators::{Generators, LoopContext};
use crate::inductiveness::Candidates;
use crate::inductiveness::loops::Arithmetic;
use crate::system::TransitionSystem;

/// The rounds of the interval analysis under [`Strategy::Induction`]. The last one keeps states apart
/// by up to 26 variables, as a state machine needs.
const FIRST_ROUNDS: u32 = 5;

/// Which generators run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Strategy {
    /// No generator runs.
    Nothing,
    /// The interval analysis, refined without end.
    DataFlow,
    /// The first rounds of the interval analysis, and all sample-based generators.
    Induction,
}

/// Produces increasingly strong loop invariants.
pub struct InvariantGenerator {
    /// The transition system with the invariants proved so far.
    pub context: LoopContext,
    /// The generators that have yet to finish.
    pub generators: Generators,
    /// The first generator's candidates before Houdini, and those that it has not dropped yet.
    pending: Option<(Candidates, Candidates)>,
    /// Whether a proof by the data-flow analysis ends the generation, as it does by default.
    pub accepts_proofs: bool,
}

impl InvariantGenerator {
    /// Schedules the generators of a strategy.
    pub fn new(system: TransitionSystem, strategy: Strategy) -> Self {
        let rounds = match strategy {
            Strategy::Nothing => Some(0),
            Strategy::DataFlow => None,
            Strategy::Induction => Some(FIRST_ROUNDS),
        };
        let data_flow = DataFlow::new(&system.program, &system.targets, rounds);
        let context = LoopContext::new(system, data_flow);
        let [coarse, fine] = [const { Intervals::Next }; BASIC_ROUNDS as usize].map(Box::new);
        let mut generators: Generators = Vec::new();
        match strategy {
            Strategy::Nothing => {}
            Strategy::DataFlow => generators = vec![coarse, fine],
            Strategy::Induction => {
                generators =
                    vec![Box::new(Sampled::Equations), coarse, Box::new(Sampled::Scalars), fine];
                if context.has_bitvectors() && context.has_memory() {
                    generators.push(Box::new(Sampled::Memory));
                }
                if context.has_bitvectors() {
                    generators.push(Box::new(Sampled::Conditional));
                }
            }
        }
        Self { context, generators, pending: None, accepts_proofs: true }
    }

    /// Runs generators until the invariants change or there is a [proof](Self::proof). Returns
    /// whether they have changed; if not, a later call may still find a new data-flow round.
    ///
    /// # Errors
    /// If the budget runs out; a later call resumes.
    pub fn strengthen(&mut self, cx: &mut Cx) -> Result<bool, Stop> {
        let before = self.context.system.invariants.clone();
        if self.generators.is_empty()
            && let Some(round) = self.context.data_flow.latest(cx)?
        {
            self.generators.push(Box::new(Intervals::Of(round)));
        }
        while !self.generators.is_empty()
            && self.context.system.invariants == before
            && !self.has_proof()
        {
            self.advance(cx)?;
        }
        Ok(self.context.system.invariants != before)
    }

    /// Whether the data-flow analysis has proved the program by itself.
    pub fn has_proof(&self) -> bool {
        self.accepts_proofs && self.context.data_flow.proof().is_some()
    }

    /// The facts at each cut point in the proof of the data-flow analysis, if there is one.
    pub fn proof(&self) -> Option<Candidates> {
        let round = self.context.data_flow.proof().filter(|_| self.accepts_proofs)?;
        Some(encode_round(&self.context.system, round))
    }

    /// Generates the candidates of the first generator or, if they exist, proves them.
    fn advance(&mut self, cx: &mut Cx) -> Result<(), Stop> {
        let system = &mut self.context.system;
        if let Some((tried, left)) = &mut self.pending {
            system.prove(cx, left)?;
            subtract(tried, left);
            let next = self.generators[0].follow_up(&mut self.context, std::mem::take(tried));
            self.generators.splice(..1, next);
            self.pending = None;
            return Ok(());
        }
        system.extend(cx, 1)?;
        system.entry.extend(cx, &system.cutpoints, 1)?;
        let mut candidates = self.generators[0].generate(cx, &mut self.context)?;
        if candidates.is_empty() || self.has_proof() {
            self.generators.remove(0);
            return Ok(());
        }
        let system = &mut self.context.system;
        let known = system.invariants.iter().map(|&x| system.manager.borrow().terms.conjuncts(x));
        subtract(&mut candidates, &known.collect());
        let (tried, left) = self.pending.insert((candidates.clone(), candidates.clone()));
        // Whatever is provable without bit-blasting a divider is cheap and may suffice.
        if system.only_divides() {
            system.houdini(cx, &mut candidates, Arithmetic::Uninterpreted)?;
            subtract(left, &candidates);
            tried.clone_from(left);
        }
        Ok(())
    }
}

fn subtract(from: &mut Candidates, removed: &Candidates) {
    from.iter_mut().zip(removed).for_each(|(list, gone)| list.retain(|fact| !gone.contains(fact)));
}
