// SPDX-License-Identifier: Apache-2.0
//! The context that the portfolio passes to its engines.
//!
//! An engine is a function from a [`Task`] with an infeasible path to a [`Proposal`], or to the
//! reason why it has none.

use std::collections::BTreeSet;

use itertools::Itertools;
use smt::PathFormula;
use smt::solver::{Limits, Solver};
use smt::term::{TermId, Terms};

use crate::config::PortfolioConfig;
use crate::graph::Path;
use crate::hoare::HoareChecker;
use crate::query::Hints;
use crate::vocabulary::Facts;

/// An interpolation problem with the resources for solving it.
pub(crate) struct Task<'a> {
    pub(crate) terms: &'a mut Terms,
    /// A shared solver; engines must restore its assertion stack.
    pub(crate) solver: &'a mut dyn Solver,
    pub(crate) path: &'a Path<'a>,
    pub(crate) hints: &'a Hints,
    pub(crate) config: &'a PortfolioConfig,
    /// The caller's limits.
    pub(crate) outer: Limits,
    /// Limits of the solver calls on which the answer depends.
    pub(crate) limits: Limits,
    /// Limits of the solver calls that only improve an answer.
    pub(crate) attempt: Limits,
    /// Whether every cut counts as a location of its own.
    pub(crate) is_unrolled: bool,
    pub(crate) found: SharedResults,
}

impl<'a> Task<'a> {
    /// A task without results so far.
    pub(crate) fn new(
        terms: &'a mut Terms,
        solver: &'a mut dyn Solver,
        path: &'a Path<'a>,
        hints: &'a Hints,
        config: &'a PortfolioConfig,
        outer: &Limits,
    ) -> Self {
        let limits = outer.at_most(config.engine_steps);
        let attempt = outer.at_most(config.attempt_steps);
        let (outer, found) = (outer.clone(), SharedResults::default());
        Task {
            terms,
            solver,
            path,
            hints,
            config,
            outer,
            limits,
            attempt,
            is_unrolled: false,
            found,
        }
    }

    /// Derives the limits of solver calls from `limits`, or from the caller's if there are none.
    pub(crate) fn limit(&mut self, limits: Option<&Limits>) {
        let limits = limits.unwrap_or(&self.outer);
        self.limits = limits.at_most(self.config.engine_steps);
        self.attempt = limits.at_most(self.config.attempt_steps);
    }

    /// A checker for Hoare triples over `formula`, with the limits of solver calls that only
    /// improve an answer. `None` stands for a block without executions. The formula stays asserted
    /// until the checker is dropped.
    pub(crate) fn open<'t>(&'t mut self, formula: Option<&'t PathFormula>) -> HoareChecker<'t> {
        let attempts = self.config.simplify_attempts;
        HoareChecker::new(self.terms, self.solver, formula, &self.attempt, attempts)
    }

    /// Like [`Task::open`], for a block of the path.
    pub(crate) fn open_block(&mut self, block: usize) -> HoareChecker<'_> {
        self.open(self.path.formulas[block].as_ref())
    }

    /// Whether a block changes no variable of a formula.
    pub(crate) fn preserves(&mut self, block: usize, fact: TermId) -> bool {
        let formula = self.path.formulas[block].as_ref();
        formula.is_some_and(|formula| formula.instantiate(self.terms, fact) == fact)
    }

    /// The program location of a cut. Without hints, all cuts have distinct locations.
    pub(crate) fn location(&self, cut: usize) -> u32 {
        let hint = self.hints.cuts.get(cut).filter(|_| !self.is_unrolled);
        hint.map_or(u32::MAX - cut as u32, |hint| hint.location)
    }

    /// Whether the path visits a location twice.
    pub(crate) fn has_loop(&self) -> bool {
        !(0..self.path.len() - 1).map(|cut| self.location(cut)).all_unique()
    }

    /// The predicates that the caller tracks at a cut.
    pub(crate) fn known(&self, cut: usize) -> BTreeSet<TermId> {
        self.hints.cuts.get(cut).iter().flat_map(|hint| &hint.known).copied().collect()
    }
}

/// Intermediate results shared between engines.
#[derive(Default)]
pub(crate) struct SharedResults {
    /// A sequence that was checked.
    pub(crate) sequence: Option<Vec<TermId>>,
    /// Invariants of the path program.
    pub(crate) invariants: Facts,
    /// The blocks of an execution of the path program.
    pub(crate) unwinding: Option<Vec<usize>>,
}

/// An engine's unchecked sequence, one term per cut.
pub(crate) enum Proposal {
    /// Invariants of the path program, which refute all unwindings of the path.
    Invariants(Vec<TermId>),
    /// Interpolants made of IC3 lemmas. They are not simplified, since the same clauses must recur
    /// on later paths for abstract states to be covered.
    Lemmas(Vec<TermId>),
    /// Interpolants derived from weakest preconditions, which are simplified before use.
    Preconditions(Vec<TermId>),
}

impl Proposal {
    pub(crate) fn cuts(&self) -> &[TermId] {
        match self {
            Self::Invariants(cuts) | Self::Lemmas(cuts) | Self::Preconditions(cuts) => cuts,
        }
    }
}
