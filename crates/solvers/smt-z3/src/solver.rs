// SPDX-License-Identifier: Apache-2.0
//! The incremental solver and its recovery from failures.
//!
//! Assertions are logged and replayed whenever Z3's state cannot be trusted: in a new context after
//! running out of memory, in the same context after any other failure or interrupt. For example,
//! the QF_BV solver keeps answering unknown once it has been interrupted during bit-blasting.

use smt::solver::{CheckResult, Limits, Model, Solver};
use smt::{Error, Sort, TermId, Terms};
use steps::Steps;
use test_assertions::test_assert_eq;

use crate::config::Z3Config;
use crate::resources::{INTERRUPTED, OUT_OF_STEPS};
use crate::stack::{Answer, AssertionStack, NOT_TRANSLATED};

/// An incremental Z3 solver in a context of its own.
pub struct Z3Solver {
    config: Z3Config,
    /// The Z3 solver with its assertions; `None` before the first check, and after context creation
    /// has failed.
    state: Option<AssertionStack>,
    /// Whether nothing was checked yet.
    is_new: bool,
    /// Formulas asserted, by scope.
    assertions: Vec<Vec<TermId>>,
    /// The first error in each scope, reported by every check until the scope is popped.
    errors: Vec<Option<Error>>,
    /// The component to rebuild before the next check.
    stale: Stale,
    rebuilds: u64,
}

#[derive(Copy, Clone, Eq, PartialEq, Ord, PartialOrd)]
enum Stale {
    No,
    Solver,
    Context,
}

impl Stale {
    fn after(error: &Error) -> Stale {
        match error {
            Error::OutOfMemory => Stale::Context,
            Error::Incomplete(_) => Stale::No,
            Error::GaveUp(_)
            | Error::Solver(_)
            | Error::Inexpressible
            | Error::Untranslatable(_) => Stale::Solver,
        }
    }
}

impl Z3Solver {
    /// A solver without assertions. Its context is expensive and is created by the first check.
    pub fn new(config: &Z3Config) -> Self {
        Z3Solver {
            config: config.clone(),
            stale: Stale::Context,
            state: None,
            is_new: true,
            assertions: vec![Vec::new()],
            errors: vec![None],
            rebuilds: 0,
        }
    }

    /// Applies an action unless the stack is stale, and records its error for the next check.
    fn act(&mut self, action: impl FnOnce(&mut AssertionStack) -> Result<(), Error>) {
        if self.stale == Stale::No
            && let Some(state) = &mut self.state
        {
            let result = action(state);
            self.note(result);
        }
    }

    fn note(&mut self, result: Result<(), Error>) {
        let Err(error) = result else { return };
        self.stale = self.stale.max(Stale::after(&error));
        self.errors.last_mut().expect("the outermost scope is never closed").get_or_insert(error);
    }

    /// How often the solver was rebuilt after it failed or was interrupted.
    pub fn rebuilds(&self) -> u64 {
        self.rebuilds
    }

    /// Replaces the stale component and replays the assertions.
    fn rebuild(&mut self, terms: &Terms) -> Result<(), Error> {
        self.rebuilds += u64::from(!std::mem::take(&mut self.is_new));
        match (self.stale, &mut self.state) {
            (Stale::No, _) => return Ok(()),
            (Stale::Solver, Some(state)) => state.clear(&self.config)?,
            (Stale::Context, _) | (Stale::Solver, None) => {
                // Free the old context first.
                self.state = None;
                self.state = Some(AssertionStack::new(&self.config)?);
            }
        }
        self.stale = Stale::No;
        self.errors.clear();
        for depth in 0..self.assertions.len() {
            self.errors.push(None);
            if depth > 0 {
                self.act(AssertionStack::push);
            }
            for i in 0..self.assertions[depth].len() {
                let t = self.assertions[depth][i];
                self.act(|state| state.assert(terms, t));
            }
        }
        Ok(())
    }

    /// Runs a check in several attempts, because Z3 cannot be suspended. An attempt that exceeds
    /// the caller's allowance of steps is aborted, and the check restarts with the next allowance.
    fn check_in_attempts(
        &mut self,
        terms: &Terms,
        assumptions: &[TermId],
        limits: &Limits,
    ) -> Result<Answer, Error> {
        let own = limits.steps.unwrap_or(Steps::MAX);
        loop {
            let allowed = limits.allowed();
            if allowed.is_zero() {
                return Err(Error::GaveUp(INTERRUPTED.into()));
            }
            match self.attempt(terms, assumptions, &limits.at_most(allowed)) {
                Err(Error::GaveUp(reason)) if reason == OUT_OF_STEPS && allowed < own => {
                    self.stale = self.stale.max(Stale::Solver);
                }
                answer => return answer,
            }
        }
    }

    fn attempt(
        &mut self,
        terms: &Terms,
        assumptions: &[TermId],
        limits: &Limits,
    ) -> Result<Answer, Error> {
        if self.stale != Stale::No {
            self.rebuild(terms)?;
        }
        if let Some(error) = self.errors.iter().flatten().next() {
            return Err(error.clone());
        }
        self.state.as_mut().ok_or(Error::OutOfMemory)?.check(terms, assumptions, limits)
    }
}

impl Solver for Z3Solver {
    fn push(&mut self) {
        self.assertions.push(Vec::new());
        self.errors.push(None);
        self.act(AssertionStack::push);
    }

    fn pop(&mut self) {
        assert!(self.assertions.len() > 1, "the caller guarantees an open scope");
        self.assertions.pop();
        self.errors.pop();
        self.act(AssertionStack::pop);
    }

    fn assert(&mut self, terms: &Terms, formula: TermId) {
        test_assert_eq!(terms.sort(formula), Sort::Bool, "formulas are asserted");
        self.assertions.last_mut().expect("the outermost scope is never closed").push(formula);
        self.act(|state| state.assert(terms, formula));
    }

    fn check<'s>(
        &'s mut self,
        terms: &mut Terms,
        assumptions: &[TermId],
        limits: &Limits,
    ) -> CheckResult<'s> {
        let mut answer = self.check_in_attempts(terms, assumptions, limits);
        if matches!(&answer, Err(Error::GaveUp(reason)) if reason.contains("cancel")) {
            // A late interrupt meant for an earlier call has cancelled this one.
            self.stale = Stale::Context;
            answer = self.check_in_attempts(terms, assumptions, limits);
        }
        if matches!(&answer, Err(Error::Solver(reason)) if reason.contains(NOT_TRANSLATED))
            && self.config.logic.is_some()
        {
            // The QF_BV solver cannot bit-blast some of its own simplifications; the general one
            // can.
            self.config.logic = None;
            self.stale = self.stale.max(Stale::Solver);
            answer = self.check_in_attempts(terms, assumptions, limits);
        }
        match answer {
            Ok(Answer::Unsat(core)) => CheckResult::Unsat(core),
            Ok(Answer::Sat(model)) => {
                let state = self.state.as_ref().expect("the check has built the stack");
                CheckResult::Sat(Model::new(state.assignment(model)))
            }
            Err(error) => {
                self.stale = self.stale.max(Stale::after(&error));
                CheckResult::Unknown(error.to_string())
            }
        }
    }
}
