// SPDX-License-Identifier: Apache-2.0
//! The guards against a change of an object that is unsequenced with another use of it (C17 6.5p2).
//!
//! ```c
//! add(*p++, *p++);          // the same lvalue: fails whenever it is reached
//! a[i]++ + a[j];            // lvalues of one form: fails if their addresses are equal
//! int b[2] = {i++, i++};    // defined, but the order is not: an open check
//! ```

use std::rc::Rc;

use c_sema::types::Type;
use c_sema::{DeclarationId, UnitModel};
use c_syntax::Parents;
use cfa::{CmpOp, ExprId, Fault};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::ast::{Binary, Expr, ExprRef, Range, Unary};
use crate::lower::Lower;
use crate::lower::lvalue::{Lvalue, Place};

/// What the lowering records for these guards.
#[derive(Default)]
pub(super) struct SequencePoints {
    /// The hazards of each unit, found on demand.
    hazards: FxHashMap<usize, Rc<Hazards>>,
    /// By unit and pair of lvalues, the address of the first one, until the second one is evaluated.
    addresses: FxHashMap<(usize, [ExprRef; 2]), ExprId>,
}

/// The unsequenced accesses of a unit. Each has the range of the operator whose operands they are.
#[derive(Default)]
struct Hazards {
    /// The reads and changes whose evaluation implies that of a conflicting access.
    certain: FxHashMap<ExprRef, Range>,
    /// Those for which the conflict depends on another condition, or only makes the result unspecified.
    possible: FxHashMap<ExprRef, Range>,
    /// For an lvalue, the others that must not have its address.
    aliases: FxHashMap<ExprRef, Vec<(ExprRef, Range)>>,
}

/// A read or a change of an lvalue, within some operand.
#[derive(Clone, Copy)]
struct Access {
    /// The expression that reads or changes.
    at: ExprRef,
    lvalue: ExprRef,
    /// Whether the operand may be evaluated without it.
    is_conditional: bool,
}

impl Lower<'_> {
    fn hazards(&mut self) -> Option<Rc<Hazards>> {
        if !self.is_checked(Fault::UnsequencedChange) {
            return None;
        }
        let unit = self.unit();
        let known = self.checks.sequence_points.hazards.entry(self.file);
        Some(Rc::clone(known.or_insert_with(|| Search::hazards_of(unit).into())))
    }

    /// Guards the expression `at`, which is about to be evaluated, if it is unsequenced with an access to the same lvalue.
    pub(in crate::lower) fn check_sequence_point(&mut self, at: ExprRef) {
        let Some(hazards) = self.hazards() else { return };
        if let Some(&range) = hazards.certain.get(&at) {
            let always = self.exprs.truth_const(true);
            self.survivable_guard(Fault::UnsequencedChange, always, range);
        } else if let Some(&range) = hazards.possible.get(&at) {
            self.keep_one_order(range);
        }
    }

    /// Compares the address of `lvalue`, which the expression `at` designates, with those that it must not have.
    pub(in crate::lower) fn check_unsequenced_aliases(&mut self, at: ExprRef, lvalue: &Lvalue) {
        let (Place::Memory(address), Some(hazards)) = (&lvalue.place, self.hazards()) else {
            return;
        };
        for &(other, range) in hazards.aliases.get(&at).into_iter().flatten() {
            if let Some(earlier) =
                self.checks.sequence_points.addresses.remove(&(self.file, [other, at]))
            {
                let is_same = self.exprs.cmp(CmpOp::Eq, earlier, *address);
                self.survivable_guard(Fault::UnsequencedChange, is_same, range);
            } else {
                let mut copy = *address;
                if !self.exprs.is_constant(copy) {
                    copy = self.saved_as(copy, &Type::Pointer(Type::Void.into()), range);
                }
                self.checks.sequence_points.addresses.insert((self.file, [at, other]), copy);
            }
        }
    }
}

/// The search for the hazards of one unit, as by gcc's `-Wsequence-point`.
struct Search<'a> {
    unit: UnitModel<'a>,
    parents: Parents,
    /// The variables whose addresses are taken.
    addressed: FxHashSet<DeclarationId>,
    found: Hazards,
}

impl<'a> Search<'a> {
    fn hazards_of(unit: UnitModel<'a>) -> Hazards {
        let addressed = unit.ast().exprs.iter().filter_map(|(expr, _)| match *expr {
            Expr::Unary(Unary::AddrOf, operand) => unit.resolve(operand),
            _ => None,
        });
        let (parents, addressed) = (Parents::of(unit.ast()), addressed.collect());
        let mut search = Search { unit, parents, addressed, found: Hazards::default() };
        for (at, (expr, _)) in (0..).map(ExprRef).zip(&unit.ast().exprs) {
            if let Expr::Assign(_, lvalue, _) | Expr::Update { target: lvalue, .. } = *expr {
                search.add_change(Access { at, lvalue, is_conditional: false });
            }
        }
        search.found
    }

    /// Compares `change` with the other operands of each expression around it.
    fn add_change(&mut self, mut change: Access) {
        let (ast, mut operand) = (self.unit.ast(), change.at);
        // Whether no sequence point lies between the change and the value of `operand`.
        let mut is_pending = true;
        // Whether `operand` only passes an assigned value on. `a->next = b->next = 0` is customary even if `a` is `b`.
        let mut is_chain = matches!(ast.expr(operand), Expr::Assign(None, ..));
        while let Some(parent) = self.parents.get(operand) {
            let expr = ast.expr(parent);
            let is_first = expr.operands().next() == Some(operand);
            is_chain &= matches!(expr, Expr::Assign(None, ..) | Expr::Cast(..));
            match *expr {
                Expr::Binary(Binary::And | Binary::Or, ..) | Expr::Cond(..) => {
                    is_pending &= !is_first;
                    change.is_conditional |= !is_first;
                }
                Expr::Comma(ref parts) => is_pending &= parts.last() == Some(&operand),
                Expr::Generic(..) if self.unit.selected(parent) != Some(operand) => return,
                Expr::Generic(..) => {}
                _ => {
                    change.is_conditional |= self.is_builtin(parent);
                    for other in self.accesses(parent, operand) {
                        let is_store = other.at == parent;
                        if !is_store || is_pending && !is_chain && !is_first {
                            self.add_pair(change, other, parent);
                        }
                    }
                    is_pending &= !matches!(expr, Expr::Call(..) | Expr::Init(_));
                }
            }
            operand = parent;
        }
    }

    /// Whether `at` is a call that need not evaluate its arguments.
    fn is_builtin(&self, at: ExprRef) -> bool {
        matches!(*self.unit.ast().expr(at), Expr::Call(callee, _)
            if matches!(*self.unit.ast().expr(callee), Expr::Ident(name) if name.starts_with("__builtin_")))
    }

    /// The accesses to scalars within `whole`, but not within its operand `skipped`.
    fn accesses(&self, whole: ExprRef, skipped: ExprRef) -> Vec<Access> {
        let (unit, mut found) = (self.unit, Vec::new());
        let mut waiting = vec![(whole, false, false)];
        while let Some((at, is_read, is_conditional)) = waiting.pop() {
            let at = unit.chosen(at);
            let expr = unit.ast().expr(at);
            let is_scalar = || {
                !matches!(
                    unit.type_of(at),
                    Type::Array(..) | Type::Vla(..) | Type::Record(_) | Type::Function(_)
                )
            };
            if let Expr::Assign(_, lvalue, _) | Expr::Update { target: lvalue, .. } = *expr {
                found.push(Access { at, lvalue, is_conditional });
            } else if is_read && unit.is_lvalue(at) && is_scalar() {
                found.push(Access { at, lvalue: at, is_conditional });
            }
            for (position, operand) in expr.operands().enumerate().filter(|it| it.1 != skipped) {
                let is_place = match *expr {
                    Expr::Unary(Unary::AddrOf, _) | Expr::Update { .. } => true,
                    // The old value of a compound assignment is unsequenced with all of its right side.
                    Expr::Assign(operator, ..) => {
                        position == 0 && (operator.is_none() || at != whole)
                    }
                    _ => false,
                };
                let is_optional = position > 0
                    && (matches!(
                        expr,
                        Expr::Binary(Binary::And | Binary::Or, ..) | Expr::Cond(..)
                    ) || self.is_builtin(at));
                waiting.push((operand, !is_place, is_conditional || is_optional));
            }
        }
        found
    }

    /// Adds that `change` and `other` lie in different operands of `operator`.
    fn add_pair(&mut self, change: Access, other: Access, operator: ExprRef) {
        let range = self.unit.ast().expr_range(operator);
        // The items of an initialiser are evaluated one after the other, in any order (C17 6.7.9p23).
        let is_undefined = !matches!(self.unit.ast().expr(operator), Expr::Init(_));
        if self.is_same(change.lvalue, other.lvalue) {
            let is_certain = is_undefined && !(change.is_conditional && other.is_conditional);
            let list = if is_certain { &mut self.found.certain } else { &mut self.found.possible };
            list.insert(if other.is_conditional { other.at } else { change.at }, range);
        } else if is_undefined
            && !change.is_conditional
            && !other.is_conditional
            && self.are_alike(change.lvalue, other.lvalue)
        {
            for [one, second] in [[change.lvalue, other.lvalue], [other.lvalue, change.lvalue]] {
                let known = self.found.aliases.entry(one).or_default();
                if !known.contains(&(second, range)) {
                    known.push((second, range));
                }
            }
        }
    }

    /// Whether two expressions are spelt alike and have no side effects.
    fn is_same(&self, one: ExprRef, other: ExprRef) -> bool {
        let (unit, ast) = (self.unit, self.unit.ast());
        let mut waiting = vec![(one, other)];
        while let Some((one, other)) = waiting.pop() {
            let is_alike = match (ast.expr(one), ast.expr(other)) {
                (Expr::Ident(a), Expr::Ident(b))
                | (Expr::Number(a), Expr::Number(b))
                | (Expr::Char(a), Expr::Char(b)) => a == b,
                (Expr::Member { field: a, .. }, Expr::Member { field: b, .. }) => a == b,
                (Expr::Unary(a, _), Expr::Unary(b, _)) => a == b,
                (Expr::Binary(a, ..), Expr::Binary(b, ..)) => a == b,
                (Expr::Index(..), Expr::Index(..)) => true,
                (Expr::Cast(..), Expr::Cast(..)) => unit.type_of(one) == unit.type_of(other),
                _ => false,
            };
            if !is_alike {
                return false;
            }
            waiting.extend(ast.expr(one).operands().zip(ast.expr(other).operands()));
        }
        true
    }

    /// Whether two lvalues have forms that make it likely enough that they are one object. A comparison of all that have
    /// one type could often not be decided.
    fn are_alike(&self, one: ExprRef, other: ExprRef) -> bool {
        let (unit, ast) = (self.unit, self.unit.ast());
        let is_addressed = |at| unit.resolve(at).is_some_and(|id| self.addressed.contains(&id));
        let is_pointer_variable = |at| matches!(ast.expr(at), Expr::Ident(_));
        let has_form = match (ast.expr(one), ast.expr(other)) {
            (Expr::Member { field: a, .. }, Expr::Member { field: b, .. }) => a == b,
            (&Expr::Index(a, _), &Expr::Index(b, _)) => self.is_same(a, b),
            (&Expr::Unary(Unary::Deref, a), &Expr::Unary(Unary::Deref, b)) => {
                is_pointer_variable(a) && is_pointer_variable(b)
            }
            (&Expr::Unary(Unary::Deref, a), Expr::Ident(_)) => {
                is_pointer_variable(a) && is_addressed(other)
            }
            (Expr::Ident(_), &Expr::Unary(Unary::Deref, b)) => {
                is_pointer_variable(b) && is_addressed(one)
            }
            _ => false,
        };
        has_form && unit.type_of(one) == unit.type_of(other)
    }
}
