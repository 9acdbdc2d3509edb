// SPDX-License-Identifier: Apache-2.0
//! What the evaluation of clauses needs at run time: a bound on its steps, and copies of arrays.

use crate::{Call, Caller};
use c_expand::Val;
use c_sema::types::Type;
use cfa::{AllocKind, BinOp, CmpOp, CopyShape, ExprId, ObjectOp, Op, Query, VarId};

/// The limit on the steps that `count_step` counts while a contract clause is checked. Beyond it,
/// the clause is unsupported because it may not terminate.
const MAX_STEPS: i128 = 10_000;

/// The ghost variables that bound the evaluation of checked clauses.
struct ClauseState {
    /// The nesting depth of the contract clauses that are being checked. A clause may call a
    /// function that checks another clause.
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

/// Expands the intrinsics with which generated contract code takes snapshots and bounds the
/// evaluation of clauses; `None` for other names. See [`crate::cprover::contract_intrinsic`].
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

/// Emits a copy of the whole object that `pointer` points into, and returns a pointer to the same
/// offset in the copy; null if there is no live object.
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

/// Emits code that counts one step while a contract clause is being checked, and reaches an
/// unsupported edge at `MAX_STEPS`. With a loop `counter`, only iterations in which the counter is
/// -1 count: an integer that is incremented or decremented forever reaches -1 again and again.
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
