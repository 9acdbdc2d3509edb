// SPDX-License-Identifier: Apache-2.0
//! Records the loops with contracts for the pass that cuts them (`crates/ir/cfa-passes/src/iteration`).
//!
//! | Intrinsic, with the prefix `__cpa_loop_`, in order | Meaning |
//! |---|---|
//! | `entry(is_inferred)` | the targets have been evaluated |
//! | `peel()` | the first iteration runs from the real state |
//! | `assigns(x)`, `assigns(p, n)` | a target that a clause lists |
//! | `havoc()` | the targets get any values |
//! | `step()` | the checks after an iteration follow, up to the next intrinsic |
//! | `begin()`, `end()` | enclose the loop statement |
//! | `measure(text, term, ..)` | instead of all these: the clause `decreases` of the next loop, for `cfa-termination` |

use cfa::{EdgeId, ExprId, NodeId, VarId};
use cfa_passes::iteration::{Contents, LoopContract, Restricted, Target};
use cfa_passes::{Measure, Term};

use super::contracts::MAX_PARTS;
use super::lvalue::{Lvalue, Place};
use super::{Lower, Val};
use crate::ast::{Expr, ExprRef, Range};
use crate::layout::{leaves, size_align};
use crate::types::Type;

/// A loop with a contract whose text is being lowered.
pub(super) struct OpenLoop {
    contract: LoopContract,
    /// The source range at which each write target of the loop is listed.
    clauses: Vec<Range>,
    /// The number of loops with contracts before this loop.
    position: usize,
    /// The number of loop statements before this loop.
    statement: usize,
    /// The node at which the checks after an iteration have interrupted the code.
    interrupted: NodeId,
}

fn restriction(ty: &Type) -> Option<Restricted> {
    match ty {
        Type::Bool => Some(Restricted::Boolean),
        Type::Pointer(_) => Some(Restricted::Pointer),
        _ => None,
    }
}

impl Lower<'_> {
    /// Lowers an intrinsic `__cpa_loop_<name>`, by which generated code marks the parts of a loop
    /// contract; `None` for an unknown `name`.
    pub(super) fn loop_marker(&mut self, name: &str, args: &[ExprRef], range: Range) -> Option<()> {
        if !self.is_evaluated() {
            return Some(());
        }
        if name == "measure" {
            return self.measure(args);
        }
        if let ("entry", &[is_inferred]) = (name, args) {
            self.frames(range);
            let (is_inferred, entry) =
                (self.unit().constant_value(is_inferred)? != 0, self.marker(range));
            self.open_contracts.loops.push(OpenLoop {
                contract: LoopContract { entry, is_inferred, ..LoopContract::default() },
                clauses: Vec::new(),
                position: self.annotations.loop_contracts.loops.len(),
                statement: 0,
                interrupted: self.cur,
            });
            return Some(());
        }
        let mut open = self.open_contracts.loops.pop()?;
        let contract = &mut open.contract;
        match (name, args) {
            ("assigns", &[lvalue]) => {
                let Lvalue { place, ty, .. } = self.lvalue(lvalue);
                match (place, self.size_of(&ty)) {
                    (Place::Vars(slots, _), _) => {
                        contract.variables.extend(slots.iter().map(|slot| slot.var))
                    }
                    (Place::Memory(start), Some(size)) => {
                        contract.targets.push(Target { start, size, contents: self.contents(&ty) });
                        open.clauses.push(range);
                    }
                    _ => self.unsupported("havoc of an object of unknown size", range),
                }
            }
            ("assigns", &[start, size]) => {
                let [start, size] = [start, size].map(|operand| self.word(operand, range));
                contract.targets.push(Target { start, size, contents: Contents::Units(1) });
                open.clauses.push(range);
            }
            ("peel", []) => contract.is_peeled = true,
            ("havoc", []) => {
                for (target, &clause) in contract.targets.iter().zip(&open.clauses) {
                    self.check_target(target, clause);
                }
                contract.havoc = self.marker(range);
            }
            ("step", []) => {
                open.interrupted = self.cur;
                self.cur = self.fresh();
                contract.step = self.marker(range);
            }
            ("begin", []) => {
                contract.stop = self.marker(range);
                self.cur = open.interrupted;
                contract.begin = self.marker(range);
                contract.own.start = self.vars.len();
                open.statement = self.loop_statements.len();
            }
            ("end", []) => {
                let head = self.loop_statements.get(open.statement)?.head;
                let edges = &self.graph.edges;
                let mut later = (contract.begin.index()..edges.len()).map(EdgeId::new);
                contract.first = later.find(|&edge| self.graph[edge].dst == head)?;
                contract.own.end = self.vars.len();
                self.annotations.loop_contracts.loops.insert(open.position, open.contract);
                return Some(());
            }
            _ => return None,
        }
        self.open_contracts.loops.push(open);
        Some(())
    }

    /// Lowers the terms of a `decreases` clause, given as pairs of (source text, expression), to
    /// disconnected code, and keeps them for the next loop statement.
    fn measure(&mut self, args: &[ExprRef]) -> Option<()> {
        let (interrupted, mut terms) = (self.cur, Vec::new());
        for &[text, term] in args.as_chunks().0 {
            let text = String::from_utf8(c_libc::literal_format(self.ast(), text)?).ok()?;
            self.cur = self.fresh();
            let (start, first) = (self.cur, self.graph.edges.len());
            terms.push(match self.value(term) {
                Val::Int(value, ty) if !ty.is_float() => {
                    let (edges, ends) = (first..self.graph.edges.len(), [start, self.cur]);
                    self.memory.pointers.extend(matches!(ty, Type::Pointer(_)).then_some(value));
                    Some(Term { text, edges, ends, value })
                }
                _ => None,
            });
        }
        self.cur = interrupted;
        self.open_contracts.terms = terms.into_iter().collect();
        Some(())
    }

    /// Records the current node as the loop head for the latest clause `decreases`, if that clause
    /// has no loop yet.
    pub(super) fn attach_measure(&mut self) {
        if let Some(terms) = self.open_contracts.terms.take() {
            self.annotations.measures.push(Measure { head: self.cur, terms });
        }
    }

    fn contents(&self, ty: &Type) -> Contents {
        match (ty.storage(self.machine), leaves(ty, self.records, self.machine, MAX_PARTS)) {
            (Some(storage), _) => Contents::Scalar(storage, restriction(ty)),
            (None, Some(parts)) => {
                Contents::Parts(parts.iter().map(|part| (part.offset, part.ty)).collect())
            }
            (None, None) => Contents::Units(self.unit_of(ty)),
        }
    }

    /// Checks that the enclosing frame permits all that a clause lets the loop write.
    fn check_target(&mut self, target: &Target, clause: Range) {
        let role = self.declared_object(target.start).map(|object| object.role);
        if role.is_some_and(|role| !self.needs_permission(role, clause)) {
            return;
        }
        // The loop may write less, but an enclosing one must guess all of it.
        if !matches!(target.contents, Contents::Scalar(..)) {
            let written = (target.start, Some(target.size));
            self.annotations.loop_contracts.hints.opaque.insert(self.graph.edges.len(), written);
        }
        let is_outside = self.is_outside_frame(target.start, Some(target.size), clause);
        self.forbid(is_outside, clause);
    }

    /// If the assigned expression `at` is a variable in memory or a member of one, records the
    /// variables in its address as written locals of all enclosing loops with contracts.
    pub(super) fn note_assignment(&mut self, mut at: ExprRef, lvalue: &Lvalue) {
        while let Expr::Member { object, arrow: false, .. } = *self.ast().expr(at) {
            at = object;
        }
        if let (Expr::Ident(_) | Expr::Generic(..), &Place::Memory(address)) =
            (self.ast().expr(at), &lvalue.place)
        {
            for open in &mut self.open_contracts.loops {
                open.contract.locals.extend(self.exprs.vars(address));
            }
        }
    }

    fn may_cut_loops(&self) -> bool {
        self.options.has_contracts || self.sites.wanted()
    }

    /// Records that the named variable `var` is a Boolean or a pointer, if `ty` says so, so that a
    /// havoc which replaces a loop can respect the type.
    pub(super) fn note_variable(&mut self, var: VarId, ty: &Type) {
        if self.may_cut_loops()
            && !self.vars[var.index()].temporary
            && let Some(restriction) = restriction(ty)
        {
            self.annotations.loop_contracts.variables.insert(var, restriction);
        }
    }

    /// Records that the store just emitted writes a Boolean or a pointer, if `lvalue` is one, so
    /// that a havoc which replaces a loop can respect the type.
    pub(super) fn note_store(&mut self, lvalue: &Lvalue) {
        if self.may_cut_loops()
            && self.is_evaluated()
            && matches!(lvalue.place, Place::Memory(_))
            && let Some(restriction) = restriction(&lvalue.ty)
        {
            let edge = self.graph.edges.len() - 1;
            self.annotations.loop_contracts.hints.stores.insert(edge, restriction);
        }
    }

    /// Records the address and size of an array that decays to a pointer, as a hint for inferring
    /// what loops write. Arrays of fewer than two elements are left out, since they may be
    /// flexible.
    pub(super) fn note_array(&mut self, address: ExprId, ty: &Type) {
        if self.may_cut_loops()
            && matches!(ty, Type::Array(_, Some(2..)))
            && let Some((size, _)) = size_align(ty, self.records, self.machine)
        {
            self.annotations.loop_contracts.hints.arrays.push((address, size));
        }
    }
}
