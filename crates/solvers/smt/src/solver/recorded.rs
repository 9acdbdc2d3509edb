// SPDX-License-Identifier: Apache-2.0
//! A decorator that logs solver calls as SMT-LIB.

use indexmap::IndexSet;

use super::{CheckResult, Limits, Solver};
use crate::term::{PREAMBLE, SmtLib, TermId, Terms};

/// Streams an SMT-LIB 2 script of all calls to a callback, with the results as comments.
pub struct Recorded<S, F> {
    inner: S,
    out: F,
    printer: SmtLib,
    started: bool,
    /// The terms whose axioms, such as the bounds of a symbol, are asserted in the open scopes of
    /// the script.
    specified: IndexSet<TermId>,
    scopes: Vec<usize>,
}

impl<S: Solver, F: FnMut(&str)> Recorded<S, F> {
    /// Wraps a solver; `out` receives whole lines.
    pub fn new(inner: S, out: F) -> Self {
        let (printer, specified, scopes) = Default::default();
        Recorded { inner, out, printer, started: false, specified, scopes }
    }

    fn emit(&mut self, text: &str) {
        if !self.started {
            self.started = true;
            (self.out)(PREAMBLE);
        }
        (self.out)(text);
    }

    fn open_scope(&mut self) {
        self.emit("(push 1)\n");
        self.scopes.push(self.specified.len());
    }

    fn close_scope(&mut self) {
        self.emit("(pop 1)\n");
        self.specified.truncate(self.scopes.pop().expect("the caller guarantees an open scope"));
    }

    fn emit_assertion(&mut self, terms: &Terms, formula: TermId) {
        let mut text = String::new();
        self.printer.assert(terms, formula, &mut self.specified, &mut text);
        self.emit(&text);
    }
}

impl<S: Solver, F: FnMut(&str)> Solver for Recorded<S, F> {
    fn push(&mut self) {
        self.open_scope();
        self.inner.push();
    }

    fn pop(&mut self) {
        self.close_scope();
        self.inner.pop();
    }

    fn assert(&mut self, terms: &Terms, formula: TermId) {
        self.emit_assertion(terms, formula);
        self.inner.assert(terms, formula);
    }

    fn check<'s>(
        &'s mut self,
        terms: &mut Terms,
        assumptions: &[TermId],
        limits: &Limits,
    ) -> CheckResult<'s> {
        if assumptions.is_empty() {
            self.emit("(check-sat)\n");
        } else {
            // `check-sat-assuming` only accepts propositional literals.
            self.open_scope();
            assumptions.iter().for_each(|&formula| self.emit_assertion(terms, formula));
            self.emit("(check-sat)\n");
            self.close_scope();
        }
        let result = self.inner.check(terms, assumptions, limits);
        (self.out)(match &result {
            CheckResult::Sat(_) => "; sat\n",
            CheckResult::Unsat(_) => "; unsat\n",
            CheckResult::Unknown(_) => "; unknown\n",
        });
        result
    }
}
