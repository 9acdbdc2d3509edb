// SPDX-License-Identifier: Apache-2.0
//! Invariants from guarded updates, typical of searches. After `if (a[m] < key) low = m + 1;` in a
//! loop, either `low` has its initial value or `a[low - 1] < key`.
//!
//! The guards are collected backwards up to the nearest join by weakest preconditions, and then
//! rewritten in terms of the updated variable.

use cfa::ids::{ExprId, NodeId, VarId};
use cfa::ir::{ExprKind, Op};
use cpa_predicate::Manager;
use itertools::Itertools;
use smt::{BvBin, Term, TermId};

use crate::templates::Templates;
use crate::terms::variable;

/// The maximum number of candidates.
const CANDIDATES: usize = 24;
/// The maximum number of edges traversed backwards.
const STEPS: usize = 24;
/// The maximum number of initial values per variable.
const STARTS: usize = 3;

impl Templates<'_> {
    /// The candidates of all assignments in loops.
    pub(super) fn guarded_updates(&mut self) -> Vec<TermId> {
        let (program, mut found) = (self.program, Vec::new());
        for edge in program.edges.iter().filter(|edge| program.loops.innermost(edge.src).is_some())
        {
            let Op::Assign { var, value } = edge.op else { continue };
            if !self.has_bitvectors() || !self.is_usable(var) {
                continue;
            }
            let x = variable(self.manager, var);
            let mut facts = self.guards(edge.src, var, value);
            facts.retain(|&fact| self.can_express(fact, Self::is_usable));
            for fact in facts {
                for start in self.initial_values(var, value) {
                    let unchanged = self.manager.terms.eq(x, start);
                    found.push(self.manager.terms.or(unchanged, fact));
                }
            }
        }
        found.into_iter().filter(|&fact| self.fits_samples(fact)).take(CANDIDATES).collect()
    }

    /// The guards on `y` before an assignment `var = y + c` at `node`, in terms of `var`.
    fn guards(&mut self, mut node: NodeId, var: VarId, value: ExprId) -> Vec<TermId> {
        let Some((source, before)) = self.invert_update(var, value) else { return Vec::new() };
        let program = self.program;
        let mut facts: Vec<TermId> = Vec::new();

        for _ in 0..STEPS {
            let [edge] = program.node(node).entering[..] else { break };
            let edge = program.edge(edge);
            let encoder = &mut self.manager.encoder;
            let terms = &mut self.manager.terms;
            let defined = match edge.op {
                Op::Assume { cond, truth } => {
                    let Ok(term) = encoder.truth(terms, cond) else { break };
                    facts.push(if truth { term } else { terms.not(term) });
                    None
                }
                Op::Assign { var, value } => {
                    let Ok(value) = encoder.value(terms, value) else { break };
                    Some((var, value))
                }
                Op::Load { var, addr, region } => {
                    let Ok(addr) = encoder.value(terms, addr) else { break };
                    Some((var, encoder.read(terms, region, addr, program.var(var).ty.bits)))
                }
                Op::Skip => None,
                _ => break,
            };
            if let Some((var, value)) = defined {
                if var == source {
                    break;
                }
                let symbol = encoder.symbol(terms, var);
                for fact in &mut facts {
                    *fact = terms
                        .substitute(*fact, &mut |_, other, _| (other == symbol).then_some(value));
                }
            }
            node = edge.src;
            if program.loops.is_head(node) {
                break;
            }
        }
        let Manager { terms, encoder, .. } = self.manager;
        let [from, to] = [source, var].map(|var| encoder.symbol(terms, var));
        facts.retain(|&fact| {
            let symbols = terms.symbols(fact);
            // The scalar templates already cover the bounds of a counter.
            let informative =
                if from == to { terms.has_array(fact) } else { !symbols.contains(&(to, 0)) };
            symbols.contains(&(from, 0)) && informative
        });
        for fact in &mut facts {
            *fact = terms.substitute(*fact, &mut |_, other, _| (other == from).then_some(before));
        }
        facts
    }

    /// For `var = y + c`, returns `y` and `var - c`.
    fn invert_update(&mut self, var: VarId, value: ExprId) -> Option<(VarId, TermId)> {
        let term = self.manager.encoder.value(&mut self.manager.terms, value).ok()?;
        let x = variable(self.manager, var);
        self.program.exprs.vars(value).into_iter().find_map(|from| {
            let y = variable(self.manager, from);
            let terms = &mut self.manager.terms;
            if terms.width(y) != terms.width(term) || self.program.var(from).float.is_some() {
                return None;
            }
            let offset = terms.bv_bin(BvBin::Sub, term, y);
            matches!(terms.get(offset), Term::Bv { .. })
                .then(|| (from, terms.bv_bin(BvBin::Sub, x, offset)))
        })
    }

    /// The constants and variables that are also assigned to `var`.
    fn initial_values(&mut self, var: VarId, update: ExprId) -> Vec<TermId> {
        let is_simple = |&value: &ExprId| match self.program.exprs.get(value).kind {
            ExprKind::Const(_) => true,
            ExprKind::Var(from) => from != var && self.is_usable(from),
            _ => false,
        };
        let others = self.program.assigned().filter(|&(to, value)| to == var && value != update);
        let values = others.map(|(_, value)| value).filter(is_simple).collect_vec();
        let encode = |value| self.manager.encoder.value(&mut self.manager.terms, value).ok();
        values.into_iter().filter_map(encode).unique().take(STARTS).collect()
    }
}
