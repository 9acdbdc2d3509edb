// SPDX-License-Identifier: Apache-2.0
//! The stores at which an invariant is checked if no loop of a driver checks it.
//!
//! ```text
//! cpa_type_invariant(struct stack, s, s->top < 200 && s->top <= s->size)
//! p->top++;                    p->top++, assert(p->top < 200), assert(p->top <= p->size);
//! p->size = 0; p->top = 0;     p->size = 0; p->top = 0, assert(p->top < 200), assert(p->top <= p->size);
//! ```
//!
//! Nothing is assumed. An execution ends at a failed assertion, so the invariant of the field gets only the
//! values that pass, and proves the uses.
//!
//! A signal handler may run between a store and a later check. So a condition on the value of one global
//! integer is checked before the store: `top++` becomes `({ int new = top; new++; assert(new < 200); top = new; })`.

use c_sema::DeclarationKind;
use c_sema::types::Type;
use c_syntax::ast::{Expr, ExprRef, Stmt, Unary};
use itertools::Itertools;

use crate::unit::Unit;

/// A call that checks one conjunct of an invariant at a store.
pub(crate) struct StoreCheck {
    /// The assignment, increment or decrement.
    pub(crate) store: ExprRef,
    /// The lvalue that it changes.
    pub(crate) target: ExprRef,
    /// Whether the program may use the value of the store.
    pub(crate) is_used: bool,
    /// The function that evaluates the conjunct.
    pub(crate) callee: String,
    /// Whether the callee takes the value of the target.
    pub(crate) passes_value: bool,
    /// The name of a variable for the new value, if that can be checked before it is stored.
    pub(crate) new_value: Option<String>,
}

/// The global integer on whose value alone `conjunct` depends, if there is one.
pub(crate) fn sole_integer<'a>(unit: &Unit<'a>, conjunct: ExprRef) -> Option<&'a str> {
    let [name] = subjects(unit, conjunct, None)[..] else { return None };
    let is_arithmetic = |at| match unit.ast.expr(at) {
        Expr::Ident(_) => matches!(unit.model.type_of(at), Type::Int(_)),
        Expr::Unary(operator, _) => !matches!(operator, Unary::AddrOf | Unary::Deref),
        Expr::Number(_)
        | Expr::Char(_)
        | Expr::SizeofType(_)
        | Expr::Binary(..)
        | Expr::Cond(..)
        | Expr::Cast(..) => true,
        _ => false,
    };
    unit.region(unit.ast.expr_range(conjunct)).exprs().all(is_arithmetic).then_some(name)
}

/// Whether a store means the same if its value is computed in a variable of a new block.
fn can_be_split(unit: &Unit<'_>, store: ExprRef, target: ExprRef) -> bool {
    let is_compound = matches!(unit.ast.expr(store), Expr::Assign(Some(_), ..));
    let is_obstacle = |expr: &Expr<'_>| match expr {
        // A compound assignment reads its target only after the call, which may change it.
        Expr::Call(..) | Expr::Block(_) => is_compound,
        // The block would end its lifetime.
        Expr::Compound(..) => true,
        _ => false,
    };
    !unit.model.spelling_of(target).qualifiers().atomic
        && !unit.region(unit.ast.expr_range(store)).has_expr(is_obstacle)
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

/// The checks by `callee` of the stores of `unit` whose lvalues `is_subject` accepts. A store has none if a later
/// statement of its block completes the update, by a store to another subject in the same object.
pub(crate) fn checks(
    unit: &Unit<'_>,
    callee: &str,
    passes_value: bool,
    is_subject: impl Fn(ExprRef) -> bool,
) -> Vec<StoreCheck> {
    let target = |at| match *unit.ast.expr(at) {
        Expr::Assign(_, target, _) | Expr::Update { target, .. } if is_subject(target) => {
            Some(target)
        }
        _ => None,
    };
    let check = |&store| {
        let target = target(store)?;
        let variable =
            unit.identifier(target).filter(|_| passes_value && can_be_split(unit, store, target));
        let new_value = variable.map(|name| format!("__new_{name}"));
        Some(StoreCheck {
            store,
            target,
            is_used: true,
            callee: callee.into(),
            passes_value,
            new_value,
        })
    };
    let mut found = Vec::from_iter(unit.exprs.iter().filter_map(check));
    let is_value = |stmt| {
        unit.ast
            .exprs
            .iter()
            .any(|(it, _)| matches!(it, Expr::Block(list) if list.last() == Some(&stmt)))
    };
    for &stmt in &unit.stmts {
        match *unit.ast.stmt(stmt) {
            Stmt::Expr(store)
                if let Some(check) = found.iter_mut().find(|it| it.store == store) =>
            {
                check.is_used = is_value(stmt)
            }
            Stmt::Block(ref list) => {
                let simple = list.iter().filter(|&&it| matches!(unit.ast.stmt(it), Stmt::Expr(_)));
                let exprs = simple.flat_map(|&it| unit.region(unit.ast.stmt_range(it)).exprs());
                let mut stores = Vec::from_iter(
                    exprs.filter_map(|at| Some((at, object_and_name(unit, target(at)?)))),
                );
                // In `p->count = p->size = 0`, the outer store comes last.
                stores.sort_by_key(|&(at, _)| {
                    let (start, end) = unit.ast.expr_range(at);
                    (end, std::cmp::Reverse(start))
                });
                for [(store, (object, name)), (_, later)] in stores.iter().array_combinations() {
                    if later.0 == *object && later.1 != *name {
                        found.retain(|it| it.store != *store);
                    }
                }
            }
            _ => {}
        }
    }
    found
}

/// The spelling of the object of the lvalue `target`, which is empty for a variable, and the name of its subject.
fn object_and_name<'a>(unit: &Unit<'a>, target: ExprRef) -> (String, Option<&'a str>) {
    match *unit.ast.expr(target) {
        Expr::Member { object, field, .. } => {
            (unit.spelling(unit.ast.expr_range(object)), Some(field))
        }
        _ => (String::new(), unit.identifier(target)),
    }
}

/// Whether the lvalue of `check` denotes the same object after its store, and can then yield the value of the store.
pub(crate) fn is_repeatable(unit: &Unit<'_>, check: &StoreCheck) -> bool {
    let is_same_object = match *unit.ast.expr(check.target) {
        Expr::Member { object, field, .. } => {
            !unit.region(unit.ast.expr_range(object)).has_expr(|it| match *it {
                Expr::Member { field: inner, .. } => inner == field,
                Expr::Assign(..) | Expr::Update { .. } | Expr::Call(..) | Expr::Block(_) => true,
                _ => false,
            })
        }
        _ => true,
    };
    let qualifiers = unit.model.spelling_of(check.target).qualifiers();
    let is_reversible = matches!(unit.model.type_of(check.target), Type::Int(_) | Type::Pointer(_));
    is_same_object
        && (!check.is_used || is_reversible && !qualifiers.volatile && !qualifiers.atomic)
}
