// SPDX-License-Identifier: Apache-2.0
//! Weakest preconditions of a slice (Dietsch et al., 2017), over acyclic blocks.
//!
//! The precondition of a node is the conjunction over its outgoing edges. Straight-line code is
//! applied as one simultaneous substitution, so the postcondition is traversed once per chain.
//!
//! A havoc introduces a universal quantifier, which [`forall`] eliminates. If that fails for a
//! dropped assignment, the assignment is restored; a larger slice is still infeasible.

use crate::graph::Path;
use crate::quantifier_elimination::{MAX_INSTANCES, forall};
use crate::slice::{Reads, Slice};
use smt::path::{PathFormula, Stmt};
use smt::solver::{Limits, Solver};
use smt::term::{SymId, TermId, Terms};

/// Maximum number of nodes in a precondition.
const MAX_SIZE: usize = 20_000;

/// Maximum number of if-then-else conditions lifted out of an atom.
const MAX_CHOICES: usize = 4;

/// Computes preconditions of a slice.
pub(crate) struct WeakestPre<'a, 'q> {
    pub(crate) path: &'a Path<'q>,
    /// The statements that are kept. The slice grows as assignments are restored.
    pub(crate) slice: Slice,
    pub(crate) solver: &'a mut dyn Solver,
    pub(crate) limits: &'a Limits,
    reads: Reads,
}

impl<'a, 'q> WeakestPre<'a, 'q> {
    pub(crate) fn new(
        path: &'a Path<'q>,
        slice: Slice,
        solver: &'a mut dyn Solver,
        limits: &'a Limits,
    ) -> Self {
        WeakestPre { path, slice, solver, limits, reads: Reads::default() }
    }

    /// The weakest precondition of `false` at the entry of each block.
    pub(crate) fn sequence(&mut self, terms: &mut Terms) -> Result<Vec<TermId>, String> {
        let mut cuts = vec![TermId::FALSE];
        for b in (0..self.path.len()).rev() {
            let post = cuts[cuts.len() - 1];
            cuts.push(self.block(terms, b, post)?);
        }
        cuts.remove(0);
        cuts.reverse();
        Ok(cuts)
    }

    /// The weakest precondition of `post` over a block of the slice.
    pub(crate) fn block(
        &mut self,
        terms: &mut Terms,
        block: usize,
        post: TermId,
    ) -> Result<TermId, String> {
        if post == TermId::TRUE {
            return Ok(TermId::TRUE);
        }
        let (dag, graph) = (self.path.dag(block), &self.path.graphs[block]);
        let exit = dag.nodes - 1;
        // Preconditions are only stored at branch and join nodes.
        let mut at: Vec<Option<TermId>> = vec![None; dag.nodes as usize];
        at[exit as usize] = Some(post);
        for node in (0..exit).rev() {
            let outs = graph.outs(node);
            let is_head = node == 0 || outs.len() > 1 || graph.ins(node).len() > 1;
            if !is_head || outs.is_empty() {
                continue;
            }
            if self.limits.interrupted() {
                return Err("interrupted".to_owned());
            }
            let mut parts = Vec::with_capacity(outs.len());
            for &first in outs {
                let mut chain = vec![first];
                let mut end = dag.edges[first as usize].to;
                while at[end as usize].is_none() {
                    let &[next] = graph.outs(end) else {
                        unreachable!("nodes with several out-edges are heads")
                    };
                    chain.push(next);
                    end = dag.edges[next as usize].to;
                }
                let post = at[end as usize].expect("the loop ended");
                parts.push(self.chain(terms, block, &chain, post)?);
            }
            let here = terms.and_all(&parts);
            if terms.size(here) > MAX_SIZE {
                return Err("weakest precondition too large".to_owned());
            }
            at[node as usize] = Some(here);
        }
        // The exit is unreachable if the entry has no precondition.
        Ok(at[0].unwrap_or(TermId::TRUE))
    }

    /// The precondition of `post` over a straight-line chain of edges.
    fn chain(
        &mut self,
        terms: &mut Terms,
        block: usize,
        chain: &[u32],
        post: TermId,
    ) -> Result<TermId, String> {
        if post == TermId::TRUE {
            return Ok(post);
        }
        loop {
            let needed = self.needed(terms, block, chain, post);
            let mut formula = PathFormula::empty();
            let mut havocked: Vec<(TermId, SymId, u32)> = Vec::new();
            for &(edge, stmt) in needed.iter().rev() {
                formula.apply(terms, &stmt);
                if let Stmt::Havoc(sym) = stmt {
                    havocked.push((formula.value(terms, sym), sym, edge));
                }
            }
            let after = formula.instantiate(terms, post);
            let mut pre = terms.implies(formula.pc, after);
            let mut restored = false;
            // Eliminate the innermost quantifier first.
            for &(instance, sym, edge) in havocked.iter().rev() {
                let dropped = self.path.dag(block).edges[edge as usize].stmt.term();
                let instances = match dropped {
                    // Restoring a constant assignment only simplifies the formula.
                    Some(value) if terms.as_value(value).is_some() => 0,
                    Some(_) => MAX_INSTANCES / 4,
                    None => MAX_INSTANCES,
                };
                match forall(terms, self.solver, instance, pre, instances, self.limits) {
                    Some(without) => pre = without,
                    None if dropped.is_some() => {
                        self.slice.keep(block, edge);
                        restored = true;
                    }
                    None => {
                        return Err(format!(
                            "an input of {} could not be eliminated",
                            terms.symbol_name(sym)
                        ));
                    }
                }
            }
            if !restored {
                // Lifting read-over-write conditions exposes aliasing atoms.
                return Ok(if terms.has_array(pre) {
                    terms.lift_ites(pre, MAX_CHOICES)
                } else {
                    pre
                });
            }
        }
    }

    /// The assumptions and live assignments of a chain, in reverse order.
    fn needed(
        &mut self,
        terms: &Terms,
        block: usize,
        chain: &[u32],
        post: TermId,
    ) -> Vec<(u32, Stmt)> {
        let mut live: std::collections::BTreeSet<SymId> =
            self.reads.of(terms, post).iter().copied().collect();
        let mut needed = Vec::new();
        for &edge in chain.iter().rev() {
            let stmt = self.slice.stmt(self.path, block, edge);
            if stmt == Stmt::Skip || stmt.target().is_some_and(|sym| !live.remove(&sym)) {
                continue;
            }
            if let Some(t) = stmt.term() {
                live.extend(self.reads.of(terms, t));
            }
            needed.push((edge, stmt));
        }
        needed
    }
}
