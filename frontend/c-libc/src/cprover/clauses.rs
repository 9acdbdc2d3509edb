// SPDX-License-Identifier: Apache-2.0
//! What the evaluation of clauses needs at run time: a bound on its steps, and copies of arrays.

use crate::{Call, Caller};
use c_expand::Val;
use c_sema::types::Type;
use cfa::objects::{CopyShape, Query};
use cfa::{AllocKind, BinOp, CmpOp, ExprId, ObjectOp, Op, VarId};

/// The most steps that the evaluation of checked clauses may take.
const MAX_STEPS: i128 = 10_000;

/// The ghost variables that bound the evaluation of checked clauses.
struct ClauseState {
    /// The number of clauses that are being checked; a function of one may check another.
    depth: VarId,
    /// The number of steps since the check of the outermost clause began.
    steps: VarId,
}

impl ClauseState {
    fn of(out: &mut impl Caller) -> Self {
        let word = out.machine().size_type();
        let vars = out.state("(clause)", vec![word; 2]);
        Self { depth: vars[0], steps: vars[1] }
    }
}

/// See [`crate::cprover::contract_intrinsic`].
pub(crate) fn expand(out: &mut impl Caller, name: &str, call: &Call<'_>) -> Option<Val> {
    let word = out.machine().size_type();
    match (name, call.args) {
        ("snapshot", [_]) => {
            let pointer = operand(out);
            return Some(Val::Int(snapshot(out, pointer), Type::Pointer(Type::Void.into())));
        }
        ("clause_depth", [_]) => {
            let change = operand(out);
            let change = out.exprs().cast(change, word);
            change_depth(out, change);
        }
        ("is_in_clause", []) => {
            let depth = ClauseState::of(out).depth;
            return Some(Val::Int(out.exprs().var(depth, word), Type::Int(word)));
        }
        ("step", &[counter]) if matches!(out.type_of(counter), Type::Int(_)) => {
            let counter = operand(out);
            count_step(out, Some(counter));
        }
        ("step", _) => count_step(out, None),
        _ => return None,
    }
    Some(Val::Void)
}

/// The value of the only argument.
fn operand(out: &mut impl Caller) -> ExprId {
    let value = out.values(&[]).remove(0);
    out.integer(value).0
}

/// A pointer with the same offset in a copy of the object of `pointer`; null if there is no live object.
fn snapshot(out: &mut impl Caller, pointer: ExprId) -> ExprId {
    let (word, null) = (out.machine().size_type(), out.size(0));
    let var = out.temporary(&Type::Pointer(Type::Void.into()));
    out.emit(Op::Assign { var, value: null });
    let [object, offset, size] =
        [Query::Object, Query::Offset, Query::Size].map(|query| out.query(query, pointer));
    let from = out.exprs().offset(pointer, offset, -1);
    let is_live = out.query(Query::Accessible { bytes: size, write: false }, from);
    let is_readable = out.exprs().and(object, is_live);
    out.when(is_readable, |out| {
        let to = out.allocate(size, AllocKind::Static, None);
        out.emit_unchecked(ObjectOp::Copy { to, from, size, shape: CopyShape::Units(1) }.into());
        let value = out.exprs().offset(to, offset, 1);
        out.emit(Op::Assign { var, value });
    });
    out.exprs().var(var, word)
}

fn change_depth(out: &mut impl Caller, change: ExprId) {
    let (state, word, zero) = (ClauseState::of(out), out.machine().size_type(), out.size(0));
    let depth = out.exprs().var(state.depth, word);
    let value = out.exprs().binary(BinOp::Add, depth, change);
    out.emit(Op::Assign { var: state.depth, value });
    let has_ended = out.exprs().not(depth);
    out.when(has_ended, |out| out.emit(Op::Assign { var: state.steps, value: zero }));
}

/// Counts a step if a clause is being checked. An integer that is incremented or decremented
/// forever is -1 again and again, so only those iterations of its loop count.
fn count_step(out: &mut impl Caller, counter: Option<ExprId>) {
    let (state, word) = (ClauseState::of(out), out.machine().size_type());
    let [one, most] = [1, MAX_STEPS].map(|number| out.size(number));
    let exprs = out.exprs();
    let mut counts = exprs.var(state.depth, word);
    if let Some(counter) = counter {
        let minus_one = exprs.constant(exprs.ty(counter), -1);
        let is_minus_one = exprs.cmp(CmpOp::Eq, counter, minus_one);
        counts = exprs.and(counts, is_minus_one);
    }
    let steps = exprs.var(state.steps, word);
    let is_exhausted = exprs.cmp(CmpOp::Eq, steps, most);
    let value = exprs.binary(BinOp::Add, steps, one);
    out.when(counts, |out| {
        out.refuse_if(is_exhausted, "checked clause that may not terminate");
        out.emit(Op::Assign { var: state.steps, value });
    });
}
