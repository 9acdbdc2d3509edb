// SPDX-License-Identifier: Apache-2.0
//! Branch conditions as candidates, and as guards of conditional invariants (Dodoo, Lin and Ernst,
//! 2003).

use candidates::{Template, Vocabulary};
use cfa::ExprId;
use cfa::ir::Op;
use itertools::Itertools;
use smt::TermId;

use crate::syntax::{ends_loop, tested};
use crate::templates::Templates;
use crate::terms::nontrivial;

/// The maximum number of conditions tried as candidates.
const CONDITIONS: usize = 60;
/// The maximum number of branch conditions that serve as premises of candidates of the form
/// `condition => fact`.
const GUARDS: usize = 6;
/// The maximum number of candidates of the form `condition => fact` for one condition.
const FACTS: usize = 60;

impl Templates<'_> {
    /// Encodes a condition over source variables in scope.
    fn predicate(&mut self, cond: ExprId) -> Option<TermId> {
        let vars = self.program.exprs.vars(cond);
        let named = vars.iter().all(|&var| self.in_scope(var) && !self.program.var(var).temporary);
        (named && !vars.is_empty())
            .then(|| self.manager.encoder.truth(&mut self.manager.terms, cond).ok())?
    }

    /// The program's conditions and their negations.
    pub(super) fn branch_conditions(&mut self) -> Vec<TermId> {
        let found = tested(self.program).unique().filter_map(|cond| self.predicate(cond));
        let vocabulary =
            Vocabulary { conditions: found.take(CONDITIONS).collect(), ..Vocabulary::of([]) };
        smt_candidates::guess(&mut self.manager.terms, &vocabulary, &[Template::Condition])
    }

    /// Extends `out` by implications whose guard is a branch condition that splits the samples.
    pub(crate) fn conditional(&mut self, mut out: Vec<TermId>) -> Vec<TermId> {
        let (program, mut guards) = (self.program, Vec::new());
        for edge in program.edges.iter().filter(|edge| !ends_loop(program, edge.src)) {
            let Op::Assume { cond, truth } = edge.op else { continue };
            let Some(guard) = self.predicate(cond) else { continue };
            let guard = if truth { guard } else { self.manager.terms.not(guard) };
            if guards.len() == GUARDS || guards.contains(&guard) {
                continue;
            }
            let samples =
                &self.samples.iter().filter(|x| self.holds(guard, x)).cloned().collect_vec();
            if !(4..self.samples.len()).contains(&samples.len()) {
                continue;
            }
            guards.push(guard);
            let mut part =
                Templates { manager: self.manager, samples, fallbacks: Vec::new(), ..*self };
            let atoms = part.atoms();
            let mut facts = [part.equations(&atoms), part.quantified()].concat();
            facts.extend([part.comparisons(&atoms), part.scaled_bounds(&atoms)].concat());
            // Memory may be undefined in the other samples, so its facts need the guard.
            let terms = &mut self.manager.terms;
            facts.retain(|&fact| !out.contains(&fact) || terms.has_array(fact));
            out.extend(facts.into_iter().take(FACTS).map(|fact| terms.implies(guard, fact)));
        }
        nontrivial(out)
    }
}
