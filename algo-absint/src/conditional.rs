// SPDX-License-Identifier: Apache-2.0
//! Results under hypotheses.
//!
//! A pass over the whole program first finds a fixpoint in which the domain may state
//! [hypotheses](Hypothesis). If it states none, that fixpoint is the result of the pass. Otherwise the
//! fixpoint gives a [`ConditionalResult`], and the pass continues from it without the hypotheses. A
//! copy of the fixpoint stays with the result, for the case that a hypothesis turns out to be false.

use std::fmt;
use std::sync::Mutex;

use cfa::EdgeId;
use cpa_core::domain::{Hypothesis, Interpretable};
use cpa_core::{Cx, Stop};

use crate::analyser::Request;
use crate::erased::AnyDomain;
use crate::solver::Solver;
use crate::{Analyser, Precision, Reachable};

/// What holds in all executions in which some hypotheses are true. The abstract interpreter
/// publishes each in its facts, and the latest one replaces those before.
pub struct ConditionalResult {
    /// The hypotheses; empty if the pass needs none.
    pub hypotheses: Vec<Hypothesis>,
    /// The points that these executions may reach.
    pub reachable: Reachable,
    /// Whether code that is dead only under the hypotheses counts as conditional. With the many
    /// hypotheses of a floor, such code more likely shows that one is false.
    pub covers_dead_code: bool,
    fixpoint: Mutex<Option<Box<dyn Revisable>>>,
}

impl ConditionalResult {
    /// A result that cannot be revised.
    pub(crate) fn new(hypotheses: Vec<Hypothesis>, reachable: Reachable) -> Self {
        Self { hypotheses, reachable, covers_dead_code: true, fixpoint: Mutex::new(None) }
    }

    /// The result of `analysis` without hypotheses at the `refuted` edges.
    pub(crate) fn of(
        cx: &Cx,
        mut analysis: Box<dyn Revisable>,
        refuted: &[EdgeId],
    ) -> Result<Self, Stop> {
        let result = analysis.without(cx, refuted)?;
        Ok(Self { fixpoint: Mutex::new(Some(analysis)), ..result })
    }

    /// The result without the hypotheses at the `refuted` edges. Other operations may get hypotheses
    /// in their place. The analysis continues from the fixpoint of this result, which it takes over.
    ///
    /// # Errors
    /// If the budget of `cx` is exhausted, the analysis gives up, or the fixpoint is gone.
    pub fn without(&self, cx: &Cx, refuted: &[EdgeId]) -> Result<Self, Stop> {
        let gone = || Stop::GaveUp("no fixpoint under hypotheses is left".into());
        Self::of(cx, self.take_fixpoint().ok_or_else(gone)?, refuted)
    }

    /// Frees the memory that only [`Self::without`] needs.
    pub fn release(&self) {
        self.take_fixpoint();
    }

    fn take_fixpoint(&self) -> Option<Box<dyn Revisable>> {
        self.fixpoint.lock().ok()?.take()
    }
}

impl fmt::Debug for ConditionalResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ConditionalResult").field(&self.hypotheses).finish()
    }
}

/// An analysis under hypotheses, which can be moved to another thread.
pub(crate) trait Revisable: Send {
    /// Its result without hypotheses at the `refuted` edges, or at those of earlier calls.
    fn without(&mut self, cx: &Cx, refuted: &[EdgeId]) -> Result<ConditionalResult, Stop>;
}

impl<D: Interpretable + Send> Revisable for (Analyser<D>, Solver) {
    fn without(&mut self, cx: &Cx, refuted: &[EdgeId]) -> Result<ConditionalResult, Stop> {
        let (analyser, solver) = (self.0.erased(), &mut self.1);
        analyser.continue_under_hypotheses(cx, solver, &Request::default(), refuted)?;
        if !analyser.domain.is_valid() {
            return Err(Stop::GaveUp("an assumption of the domain fails".into()));
        }
        Ok(analyser.conditional_result(solver))
    }
}

/// Copies an analyser and its solver. Not all domains can be copied.
pub(crate) type CopyFixpoint = fn(&Analyser<dyn AnyDomain>, &Solver) -> Box<dyn Revisable>;

impl<D: Interpretable + Clone + Send> Analyser<D> {
    /// Lets the domain state hypotheses, if results under them are [wanted](crate::Wanted).
    #[must_use]
    pub fn with_hypotheses(mut self) -> Self {
        self.copy_fixpoint = Some(|analyser, solver| {
            Box::new((analyser.copy_with(analyser.domain.get::<D>().clone()), solver.clone()))
        });
        self
    }
}

impl Analyser<dyn AnyDomain> {
    /// Finds a fixpoint for `precision` under hypotheses, and keeps it for the next call of
    /// [`Self::pass`]. Adds nothing to the findings. Returns `None` if the fixpoint needs no hypothesis,
    /// or is not valid.
    ///
    /// # Errors
    /// If the budget of `cx` or the steps are exhausted.
    pub(crate) fn solve_under_hypotheses(
        &mut self,
        cx: &Cx,
        precision: Precision,
        request: &Request,
    ) -> Result<Option<ConditionalResult>, Stop> {
        let Some(copy) = self.copy_fixpoint else { return Ok(None) };
        let mut solver = self.start(precision);
        let ended = self.continue_under_hypotheses(cx, &mut solver, request, &[]);
        let mut result = None;
        if self.domain.is_valid() {
            ended?;
            // A fixpoint without the hypotheses would keep a later run from stating them.
            self.save(&solver);
            if !solver.units.unknowns(&mut self.domain).hypotheses().is_empty() {
                let fixpoint = Mutex::new(Some(copy(self, &solver)));
                result =
                    Some(ConditionalResult { fixpoint, ..self.conditional_result(&mut solver) });
            }
        }
        self.started = Some(solver);
        Ok(result)
    }

    /// Lets `solver` find a fixpoint under hypotheses at any edges but the `refuted`.
    fn continue_under_hypotheses(
        &mut self,
        cx: &Cx,
        solver: &mut Solver,
        request: &Request,
        refuted: &[EdgeId],
    ) -> Result<(), Stop> {
        solver.units.unknowns(&mut self.domain).allow_hypotheses(refuted);
        let precision = solver.precision;
        self.run_solver(cx, solver, precision, request)
    }

    /// What the fixpoint of `solver` adds to the findings under its hypotheses.
    fn conditional_result(&mut self, solver: &mut Solver) -> ConditionalResult {
        let mut findings = self.findings.clone();
        findings.add(&self.functions, |fault| self.domain.decides(fault), &solver.log());
        let hypotheses = solver.units.unknowns(&mut self.domain).hypotheses();
        ConditionalResult::new(hypotheses, findings.reachable(&self.functions))
    }
}
