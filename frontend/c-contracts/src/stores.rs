// SPDX-License-Identifier: Apache-2.0
//! The stores at which an invariant is checked if no loop of a driver checks it.
//!
//! ```text
//! cpa_type_invariant(struct stack, s, s->top < 200 && s->top <= s->size)
//! p->top++;                    p->top++, assert(p->top < 200);
//! p->size = 0; p->top = 0;     p->size = 0; p->top = 0, assert(p->top < 200); assert(p->top <= p->size);
//! ```
//!
//! Nothing is assumed. An execution ends at a failed assertion, so the invariant of the field gets only the
//! values that pass, and proves the uses.

use c_sema::model::DeclarationKind;
use c_sema::types::Type;
use c_syntax::ast::{Expr, ExprRef, Stmt, StmtRef};
use itertools::Itertools;

use crate::unit::Unit;

/// A call that checks one conjunct of an invariant after a store.
pub(crate) struct StoreCheck {
    /// The assignment, increment or decrement.
    pub(crate) store: ExprRef,
    /// The lvalue that it changes.
    pub(crate) target: ExprRef,
    /// The statement after which the call comes, if it does not follow the store at once.
    pub(crate) after: Option<StmtRef>,
    /// The function that evaluates the conjunct.
    pub(crate) callee: String,
}

/// The members of `parameter` that `conjunct` names or, without a parameter, its global variables.
pub(crate) fn subjects<'a>(
    unit: &Unit<'a>,
    conjunct: ExprRef,
    parameter: Option<&str>,
) -> Vec<&'a str> {
    let subject = |at| match *unit.ast.expr(at) {
        Expr::Member { object, field, .. }
            if parameter.is_some() && unit.identifier(object) == parameter =>
        {
            Some(field)
        }
        Expr::Ident(name) if parameter.is_none() && is_global(unit, at) => Some(name),
        _ => None,
    };
    unit.region(unit.ast.expr_range(conjunct)).exprs().filter_map(subject).unique().collect()
}

pub(crate) fn is_global(unit: &Unit<'_>, at: ExprRef) -> bool {
    unit.model.referent(at).is_some_and(|it| it.kind == DeclarationKind::Object && it.has_linkage())
}

/// The type of the structure of which the lvalue `target` is a member, and the name of that member.
pub(crate) fn selected_member<'a>(unit: &Unit<'a>, target: ExprRef) -> Option<(Type, &'a str)> {
    let Expr::Member { object, field, arrow } = *unit.ast.expr(target) else { return None };
    Some((unit.model.accessed_type(object, arrow), field))
}

/// The checks by `callee` of the stores of `unit` whose lvalues `is_subject` accepts. A conjunct that
/// `is_relation` between several subjects is checked after the last of consecutive statements that store to those.
pub(crate) fn checks(
    unit: &Unit<'_>,
    callee: &str,
    is_relation: bool,
    is_subject: impl Fn(ExprRef) -> bool,
) -> Vec<StoreCheck> {
    let target = |at| match *unit.ast.expr(at) {
        Expr::Assign(_, target, _) | Expr::Update { target, .. } if is_subject(target) => {
            Some(target)
        }
        _ => None,
    };
    let check = |&store| {
        Some(StoreCheck { store, target: target(store)?, after: None, callee: callee.into() })
    };
    let mut found = Vec::from_iter(unit.exprs.iter().filter_map(check));
    for &block in unit.stmts.iter().filter(|_| is_relation) {
        let Stmt::Block(list) = unit.ast.stmt(block) else { continue };
        let has_store = |&stmt: &StmtRef| {
            matches!(unit.ast.stmt(stmt), Stmt::Expr(_))
                && unit.region(unit.ast.stmt_range(stmt)).exprs().any(|at| target(at).is_some())
        };
        for run in list.split(|stmt| !has_store(stmt)) {
            let (Some(&first), Some(&last)) = (run.first(), run.last()) else { continue };
            let region = unit.region((unit.ast.stmt_range(first).0, unit.ast.stmt_range(last).1));
            found
                .iter_mut()
                .filter(|it| region.contains(unit.ast.expr_range(it.store).0))
                .for_each(|it| it.after = Some(last));
        }
    }
    found
}

/// Whether the lvalue `target` can be evaluated a second time.
pub(crate) fn is_repeatable(unit: &Unit<'_>, target: ExprRef) -> bool {
    !unit.region(unit.ast.expr_range(target)).has_expr(|it| {
        matches!(it, Expr::Assign(..) | Expr::Update { .. } | Expr::Call(..) | Expr::Block(_))
    })
}
