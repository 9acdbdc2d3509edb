// SPDX-License-Identifier: Apache-2.0
//! Sound but incomplete entailment checking: by intervals first, then by SMT over the integers. A
//! negative answer carries no information.

mod encoding;

use cpa_core::Cx;
use numeric::Interval;
use rustc_hash::FxHashMap;
use smt::Terms;
use smt::solver::{Allowance, Limits, Solver};
use smt_z3::{Z3Config, Z3Solver};
use steps::Steps;

use crate::error::Result;
use crate::prover::encoding::Encoder;
use crate::term::store::{CondId, CondKind, TermStore};

/// The step limit of a query.
const QUERY_STEPS: Steps = Steps::mega(300);

/// A caching entailment checker.
pub(crate) struct Prover<'a> {
    encoder: Encoder,
    solver: Z3Solver,
    /// A cache of whether facts contradict a condition, keyed by the facts, the condition and
    /// whether the coarse encoding was used.
    answers: FxHashMap<(Vec<CondId>, CondId, bool), bool>,
    pub(crate) queries: u64,
    /// Whether to use the cheaper, weaker encoding; set while guessing.
    pub(crate) coarse: bool,
    cx: &'a Cx,
}

impl<'a> Prover<'a> {
    /// Creates a prover that observes the budget of `cx`.
    pub(crate) fn new(cx: &'a Cx) -> Self {
        Prover {
            encoder: Encoder { smt: Terms::new(), bodies: FxHashMap::default() },
            solver: Z3Solver::new(&Z3Config {
                params: vec![("arith.enable_hnf".into(), "false".into())],
                ..Z3Config::default()
            }),

            answers: FxHashMap::default(),
            queries: 0,
            coarse: false,
            cx,
        }
    }

    /// Whether the facts provably imply `cond`.
    pub(crate) fn follows(
        &mut self,
        terms: &mut TermStore,
        facts: &[CondId],
        cond: CondId,
    ) -> Result<bool> {
        if cond == CondId::TRUE || facts.contains(&cond) {
            return Ok(true);
        }
        let negated = terms.not(cond)?;
        self.excluded(terms, facts, negated)
    }

    /// The truth value of `cond`, if the facts provably determine it.
    pub(crate) fn decides(
        &mut self,
        terms: &mut TermStore,
        facts: &[CondId],
        cond: CondId,
    ) -> Result<Option<bool>> {
        if self.follows(terms, facts, cond)? {
            return Ok(Some(true));
        }
        Ok(self.excluded(terms, facts, cond)?.then_some(false))
    }

    /// Whether the facts provably contradict `cond`.
    pub(crate) fn excluded(
        &mut self,
        terms: &mut TermStore,
        facts: &[CondId],
        cond: CondId,
    ) -> Result<bool> {
        if cond == CondId::FALSE || facts.contains(&CondId::FALSE) {
            return Ok(true);
        }
        let negated = terms.not(cond)?;
        if facts.contains(&negated) {
            return Ok(true);
        }
        let known = terms.bounds(facts);
        let interval = |value| terms.interval_given(value, &known);
        let refuted = || match terms.cond(cond) {
            CondKind::AtMostZero(value) => interval(value).low > 0,
            CondKind::Zero(value) => !Interval::constant(0).leq(interval(value)),
            _ => {
                matches!(terms.cond(negated), CondKind::Zero(value) if interval(value) == Interval::constant(0))
            }
        };
        if known.values().any(|range| range.is_empty()) || refuted() {
            return Ok(true);
        }
        let key = (facts.to_vec(), cond, self.coarse);
        if let Some(answer) = self.answers.get(&key) {
            return Ok(*answer);
        }
        self.cx.check()?;
        self.queries += 1;
        let formulas =
            self.encoder.encode(terms, &[facts, &[cond]].concat(), known, self.coarse)?;
        self.solver.push();
        for formula in formulas {
            self.solver.assert(&self.encoder.smt, formula);
        }
        let limits = Limits {
            steps: Some(QUERY_STEPS),
            allowance: Some(Allowance::new(self.cx.allowance_probe())),
            interrupt: Some(self.cx.cancel_token().flag()),
        };
        let answer = self.solver.check(&mut self.encoder.smt, &[], &limits).is_unsat();
        self.solver.pop();

        self.answers.insert(key, answer);
        Ok(answer)
    }
}
