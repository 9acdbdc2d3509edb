// SPDX-License-Identifier: Apache-2.0
//! The stores in the text of a loop, whose ranges the emitted code can assert.
//!
//! By the rules of C, `s->data[i] = 0` stays in the object of `s`. That it leaves the other members
//! alone is a guess, which [`Writes`] makes as for a loop with a contract.

use std::collections::BTreeMap;
use std::ops::Range;

use c_libc::Fact;
use c_sema::UnitModel;
use c_syntax::ast::{self, Expr, ExprRef};
use cfa::{Edge, Op, plain_name};
use cfa_passes::iteration::{self, Writes, Written};

use super::code::Code;
use super::frame::Base;
use crate::context::Site;

/// An assignment or a copy in the text of the loop.
pub(super) struct Store {
    /// The lvalue, or the pointer to the destination of a copy.
    pub(super) target: ExprRef,
    /// For a copy, the number of bytes.
    pub(super) size: Option<ExprRef>,
    /// The number of bytes, if that is a constant.
    pub(super) width: Option<u64>,
    /// The guess at the array that is written, if that is only a part of its object.
    pub(super) array: Option<(Base, Range<i64>)>,
}

/// The checkable stores of a loop, by the indices of their edges.
pub(super) type Stores = BTreeMap<usize, Store>;

pub(super) fn checkable(code: &Code<'_>, unit: UnitModel<'_>, writes: &mut Writes<'_>) -> Stores {
    let (program, mut stores) = (code.site.program, Stores::new());
    let mut writes = writes.of_loop(&code.edges, code.site.statement.inner_vars.clone());
    writes.retain(|write| matches!(write.written, Written::Memory(_)));
    for group in writes.chunk_by(|one, other| one.edge == other.edge) {
        let Edge { span, op, .. } = &code.functions.edges[group[0].edge];
        let is_cause = |at: &&ExprRef| {
            let fits = match *op {
                Op::Call { callee, .. } => {
                    program.checked.module.is_model(callee)
                        && matches!(unit.ast().expr(**at), Expr::Call(..))
                }
                _ => true,
            };
            fits && unit.ast().expr_range(**at) == (span.start, span.end)
        };
        let cause = code.exprs.iter().find(is_cause);
        let Some(mut store) = cause.and_then(|at| Store::of(code.site, unit, *at)) else {
            continue;
        };
        if let [write] = group
            && let Written::Memory(Some(access)) = &write.written
        {
            let is_whole = |(base, bytes): &(Base, Range<i64>)| match base {
                Base::Object(id) => program.object(*id).size == bytes.end.abs_diff(bytes.start),
                Base::Value(_) | Base::Loaded(..) | Base::Element { .. } | Base::Allocated(_) => {
                    false
                }
            };
            let array = base_of(code, &access.pointer.base).zip(access.pointer.array.clone());
            store.array = array.filter(|array| !is_whole(array));
        }
        stores.insert(group[0].edge, store);
    }
    stores
}

fn base_of(code: &Code<'_>, guess: &iteration::Base) -> Option<Base> {
    let exprs = &code.site.program.checked.module.exprs;
    Some(match guess {
        iteration::Base::Object(object) => Base::Object(*object),
        iteration::Base::Value(value) => Base::Value(exprs.converted_var(*value)?),
        iteration::Base::Loaded(holder, at) => Base::Loaded(base_of(code, holder)?.into(), *at),
    })
}

impl Store {
    fn of(site: &Site<'_>, unit: UnitModel<'_>, at: ExprRef) -> Option<Self> {
        let ast = unit.ast();
        match *ast.expr(at) {
            Expr::Assign(_, target, _) | Expr::Update { target, .. } => {
                // A bit-field has no address, and its type is not listed.
                let ty = site.type_at(ast.expr_range(target))?;
                let width = site.program.checked.module.size_of(ty)?;
                Some(Self { target, size: None, width: Some(width), array: None })
            }
            Expr::Call(callee, ref args)
                if let [target, _, size] = args[..]
                    && Fact::WritesBlock.holds_for(plain_name(&spelling(unit, callee))) =>
            {
                // The size is evaluated twice, so the call must not change it.
                let has_effect = |at| {
                    matches!(ast.expr(at), Expr::Assign(..) | Expr::Update { .. } | Expr::Call(..))
                };
                let is_pure = |&at| !exprs_within(unit, ast.expr_range(at)).any(has_effect);
                let width = unit.constant_value(size).and_then(|size| size.try_into().ok());
                let store = Self { target, size: Some(size), width, array: None };
                args.iter().all(is_pure).then_some(store)
            }
            _ => None,
        }
    }
}

/// The source text of an expression, joined into one line and without line markers.
pub(super) fn spelling(unit: UnitModel<'_>, expr: ExprRef) -> String {
    let (start, end) = unit.ast().expr_range(expr);
    let lines = unit.text()[start as usize..end as usize].lines().map(str::trim);
    Vec::from_iter(lines.filter(|line| !line.starts_with('#'))).join(" ")
}

pub(super) fn exprs_within(
    unit: UnitModel<'_>,
    (start, end): ast::Range,
) -> impl Iterator<Item = ExprRef> {
    let all = (0..).map(ExprRef).zip(&unit.ast().exprs);
    all.filter(move |(_, (_, own))| start <= own.0 && own.1 <= end).map(|(at, _)| at)
}
