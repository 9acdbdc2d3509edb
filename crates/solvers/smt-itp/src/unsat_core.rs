// SPDX-License-Identifier: Apache-2.0
//! Deletion-based minimisation of unsatisfiable cores (see Marques-Silva, 2010).
//!
//! Labels are deleted in chunks: by variable, by block, and then singly, with clause-set refinement
//! after each success. Deleting variables first yields interpolants over few variables; deleting
//! from the front keeps early interpolants `true`. The core is minimal only if the budget suffices.

use crate::task::Task;
use std::collections::BTreeMap;

use crate::graph::Path;
use crate::slice::{Reads, Slice};
use crate::ssa::LabelledSsa;

use smt::solver::{CheckResult, Limits, Solver};
use smt::term::{SymId, TermId, Terms};

/// The limit on the work of minimising an unsatisfiable core: solver calls times asserted formulas.
const MAX_EFFORT: usize = 10_000;

/// Why there is no core.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
enum NoCore {
    #[error("the labelled encoding is satisfiable")]
    Feasible,
    #[error("no core: {0}")]
    Unknown(String),
}

/// Minimises a core on a solver that holds the labelled encoding.
struct CoreMinimiser<'a> {
    terms: &'a mut Terms,
    solver: &'a mut dyn Solver,
    labelled: &'a LabelledSsa,
    /// The limits of each solver call that tries to shrink the core.
    limits: &'a Limits,
    attempts_left: usize,
    /// The current core, as ascending label positions.
    core: Vec<usize>,
}

/// A small infeasible slice of the path.
pub(crate) fn infeasible_slice(task: &mut Task<'_>) -> Result<Slice, String> {
    let (terms, solver, path) = (&mut *task.terms, &mut *task.solver, task.path);
    let (limits, attempt) = (&task.limits, &task.attempt);
    let labelled = LabelledSsa::new(terms, path, &Slice::uniform(path, true));
    let first =
        with_minimiser(terms, solver, &labelled, attempt, |minimiser| minimiser.start(limits))?;
    let first = slice_of(path, &labelled, &first);
    // Re-encode the slice, which makes the following calls cheaper.
    let labelled = LabelledSsa::new(terms, path, &first);
    let attempts = task.config.core_attempts.min(MAX_EFFORT / labelled.asserts.len().max(1));
    let small = with_minimiser(terms, solver, &labelled, attempt, |minimiser| {
        minimiser.attempts_left = attempts;
        minimiser.by_variables(path);
        minimiser.by_blocks();
        minimiser.one_by_one();
        Ok(())
    })?;
    Ok(slice_of(path, &labelled, &small))
}

/// A slice on which `cuts` is still inductive; `None` if some block is undecided.
pub(crate) fn slice_for(task: &mut Task<'_>, cuts: &[TermId]) -> Option<Slice> {
    let (terms, solver, path, limits) =
        (&mut *task.terms, &mut *task.solver, task.path, &task.limits);
    let all = Slice::uniform(path, true);
    let mut slice = Slice::uniform(path, false);
    for block in 0..path.len() {
        let before = if block == 0 { TermId::TRUE } else { cuts[block - 1] };
        let after = cuts.get(block).copied().unwrap_or(TermId::FALSE);
        if before == TermId::FALSE || after == TermId::TRUE {
            continue;
        }
        let mut labelled = LabelledSsa::of_block(terms, path, &all, block);
        let after = labelled.at_end(terms, after);
        labelled.asserts.extend([before, terms.not(after)]);
        let core =
            with_minimiser(terms, solver, &labelled, limits, |minimiser| minimiser.start(limits));
        for label in core.ok()?.into_iter().map(|l| labelled.labels[l]) {
            slice.keep(label.block, label.edge);
        }
    }
    Some(slice)
}

/// Asserts the `labelled` encoding in a temporary scope, and lets `run` shrink a core that starts
/// with all labels. Returns the positions of the remaining labels.
fn with_minimiser(
    terms: &mut Terms,
    solver: &mut dyn Solver,
    labelled: &LabelledSsa,
    limits: &Limits,
    run: impl FnOnce(&mut CoreMinimiser<'_>) -> Result<(), NoCore>,
) -> Result<Vec<usize>, String> {
    solver.push();
    for &assertion in &labelled.asserts {
        solver.assert(terms, assertion);
    }
    let core: Vec<usize> = (0..labelled.labels.len()).collect();
    let mut minimiser = CoreMinimiser { terms, solver, labelled, limits, attempts_left: 0, core };
    let result = run(&mut minimiser).map(|()| std::mem::take(&mut minimiser.core));
    solver.pop();
    result.map_err(|error| error.to_string())
}

fn slice_of(path: &Path<'_>, labelled: &LabelledSsa, labels: &[usize]) -> Slice {
    let mut slice = Slice::uniform(path, false);
    for label in labels.iter().map(|&l| labelled.labels[l]) {
        slice.keep(label.block, label.edge);
    }
    slice
}

impl CoreMinimiser<'_> {
    fn check(&mut self, labels: &[usize], limits: &Limits) -> Result<Vec<usize>, NoCore> {
        let literals: Vec<TermId> =
            labels.iter().map(|&l| self.labelled.labels[l].literal).collect();
        match self.solver.check(self.terms, &literals, limits) {
            CheckResult::Unsat(core) => {
                // The labels are ascending, so the core is.
                Ok(core.indices().iter().map(|&i| labels[i]).collect())
            }
            CheckResult::Sat(_) => Err(NoCore::Feasible),
            CheckResult::Unknown(why) => Err(NoCore::Unknown(why)),
        }
    }

    /// Tries to delete the labels selected by `dropped`, and returns whether that succeeded.
    fn attempt(&mut self, dropped: impl Fn(usize) -> bool) -> bool {
        let rest: Vec<usize> = self.core.iter().copied().filter(|&l| !dropped(l)).collect();
        if rest.len() == self.core.len() || self.attempts_left == 0 {
            return false;
        }
        self.attempts_left -= 1;
        match self.check(&rest, self.limits) {
            Ok(core) => {
                self.core = core;
                true
            }
            Err(NoCore::Feasible) => false,
            Err(NoCore::Unknown(_)) => {
                // Further attempts are likely to time out too.
                self.attempts_left /= 2;
                false
            }
        }
    }

    /// Computes the first core and trims it by solving again.
    fn start(&mut self, limits: &Limits) -> Result<(), NoCore> {
        self.core = self.check(&self.core.clone(), limits)?;
        for _ in 0..2 {
            match self.check(&self.core.clone(), self.limits) {
                Ok(core) if core.len() < self.core.len() => self.core = core,
                _ => break,
            }
        }
        Ok(())
    }

    /// Tries to delete all statements that mention a variable, rarest variable first.
    fn by_variables(&mut self, path: &Path<'_>) {
        let mut reads = Reads::default();
        let mut users: BTreeMap<SymId, Vec<usize>> = BTreeMap::new();
        for &l in &self.core {
            let label = self.labelled.labels[l];
            let stmt = path.dag(label.block).edges[label.edge as usize].stmt;
            let (written, Some(term)) = (stmt.target(), stmt.term()) else { continue };
            for &sym in reads.of(self.terms, term).iter().chain(&written) {
                let list = users.entry(sym).or_default();
                if list.last() != Some(&l) {
                    list.push(l);
                }
            }
        }
        if users.len() < 2 {
            return;
        }
        let mut order: Vec<(usize, SymId)> =
            users.iter().map(|(&sym, list)| (list.len(), sym)).collect();
        order.sort_unstable();
        // Half of the attempts at most, so that some are left for single statements.
        let reserve = self.attempts_left / 2;
        for (_, sym) in order {
            if self.attempts_left <= reserve {
                return;
            }
            let list = &users[&sym];
            self.attempt(|l| list.binary_search(&l).is_ok());
        }
    }

    fn by_blocks(&mut self) {
        let reserve = self.attempts_left / 2;
        let mut block = 0;
        while let Some(next) =
            self.core.iter().map(|&l| self.labelled.labels[l].block).find(|&b| b >= block)
        {
            if self.attempts_left <= reserve {
                return;
            }
            block = next + 1;
            let labels = &self.labelled.labels;
            let count = self.core.iter().filter(|&&l| labels[l].block == next).count();
            if count > 1 {
                self.attempt(|l| labels[l].block == next);
            }
        }
    }

    /// Shrinks the unsatisfiable core by trying to delete chunks of labels from the front, with
    /// decreasing chunk sizes down to one.
    fn one_by_one(&mut self) {
        let mut chunk =
            if self.core.len() > self.attempts_left { self.core.len().div_ceil(16) } else { 1 };
        loop {
            let mut at = 0;
            while at < self.core.len() && self.attempts_left > 0 {
                let targets: Vec<usize> = self.core[at..(at + chunk).min(self.core.len())].to_vec();
                let first = targets[0];
                if self.attempt(|l| targets.binary_search(&l).is_ok()) {
                    at = self.core.partition_point(|&l| l < first);
                } else {
                    at += chunk;
                }
            }
            if chunk == 1 || self.attempts_left == 0 {
                return;
            }
            chunk = (chunk / 4).max(1);
        }
    }
}
