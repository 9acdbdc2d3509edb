// SPDX-License-Identifier: Apache-2.0
//! The context that the portfolio passes to its engines.
//!
//! An engine is a function from a [`Task`] with an infeasible path to a [`Proposal`].

use crate::config::PortfolioConfig;
use crate::hoare::HoareChecker;
use smt::PathFormula;
use std::collections::BTreeSet;
use std::rc::Rc;

use crate::graph::Path;
use crate::query::Hints;
use crate::samples::Samples;
use crate::slice::Slice;
use crate::templates::Facts;
use smt::solver::{Limits, Solver};
use smt::term::{TermId, Terms};

/// An interpolation problem with the resources for solving it.
pub(crate) struct Task<'a> {
    pub(crate) terms: &'a mut Terms,
    /// A shared solver; engines must restore its assertion stack.
    pub(crate) solver: &'a mut dyn Solver,
    pub(crate) path: &'a Path<'a>,
    pub(crate) hints: &'a Hints,
    pub(crate) config: &'a PortfolioConfig,
    /// Limits of the solver calls on which the answer depends.
    pub(crate) limits: Limits,
    /// Limits of the solver calls that only improve an answer.
    pub(crate) attempt: Limits,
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
        limits: &Limits,
    ) -> Self {
        let attempt = limits.at_most(config.attempt_timeout);
        let limits = limits.at_most(config.engine_timeout);
        Task {
            terms,
            solver,
            path,
            hints,
            config,
            limits,
            attempt,
            found: SharedResults::default(),
        }
    }

    /// Asserts a formula for optional queries, until the result is dropped.
    pub(crate) fn open<'t>(&'t mut self, formula: Option<&'t PathFormula>) -> HoareChecker<'t> {
        let attempts = self.config.simplify_attempts;
        HoareChecker::new(self.terms, self.solver, formula, &self.attempt, attempts)
    }

    /// Like [`Task::open`], for a block of the path.
    pub(crate) fn open_block(&mut self, block: usize) -> HoareChecker<'_> {
        self.open(self.path.formulas[block].as_ref())
    }

    /// The program location of a cut. Without hints, all cuts have distinct locations.
    pub(crate) fn location(&self, cut: usize) -> u32 {
        self.hints.cuts.get(cut).map_or(u32::MAX - cut as u32, |hint| hint.location)
    }

    /// The predicates that the caller tracks at a cut.
    pub(crate) fn known(&self, cut: usize) -> BTreeSet<TermId> {
        self.hints.cuts.get(cut).iter().flat_map(|hint| &hint.known).copied().collect()
    }
}

/// Intermediate results shared between engines.
#[derive(Default)]
pub(crate) struct SharedResults {
    /// An infeasible slice.
    pub(crate) slice: Option<Slice>,
    /// A sequence that was checked.
    pub(crate) sequence: Option<Vec<TermId>>,
    /// The weakest preconditions of the slice at the cuts.
    pub(crate) preconditions: Option<Vec<TermId>>,
    /// Invariants of the path program.
    pub(crate) invariants: Facts,
    /// Executions of a prefix of the path.
    pub(crate) samples: Option<Rc<Samples>>,
}

/// An engine's unchecked sequence, one term per cut, or the reason why it has none.
pub(crate) type Proposal = Result<Vec<TermId>, String>;
