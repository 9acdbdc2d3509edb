// SPDX-License-Identifier: Apache-2.0
//! CBMC's predicates on pointers, overflow and structures, and its uninterpreted functions.

use crate::{Call, Caller};
use c_expand::{Emitter, Val};
use c_sema::types::{Type, common};
use c_syntax::ast::Binary;
use cfa::{BinOp, CmpOp, ExprId, Fault, HavocOrigin, IntTy, Op, Operands, Query};

/// The number of applications of an uninterpreted function that are remembered.
const APPLICATIONS: usize = 24;

/// Whether a call of a CBMC predicate was written by the user or generated for a contract.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Author {
    User,
    /// The call is generated for a contract.
    Contract,
}

/// Checks that a pointer is null, or lies in a live object or at its end. CBMC defines its primitives
/// only for those.
fn check_operand(out: &mut impl Caller, pointer: ExprId) {
    if !out.is_checked(Fault::InvalidPrimitive) {
        return;
    }
    let is_inside = Query::Accessible { bytes: out.size(0), write: false };
    let [object, is_inside] = [Query::Object, is_inside].map(|query| out.query(query, pointer));
    let is_valid = out.exprs().and(object, is_inside);
    let null = out.size(0);
    let is_null = out.exprs().cmp(CmpOp::Eq, pointer, null);
    let is_permitted = out.exprs().or(is_null, is_valid);
    let is_fault = out.exprs().not(is_permitted);
    out.guard(Fault::InvalidPrimitive, is_fault, Operands::None);
}

/// Expands `__CPROVER_name(..)` if it is a predicate on pointers or overflow.
pub(crate) fn predicate(
    out: &mut impl Caller,
    name: &str,
    call: &Call<'_>,
    author: Author,
) -> Option<Val> {
    let word = out.machine().size_type();
    let operator = [("plus", BinOp::Add), ("minus", BinOp::Sub), ("mult", BinOp::Mul)]
        .into_iter()
        .find(|known| name.strip_prefix("overflow_") == Some(known.0));
    let is_known = match call.args.len() {
        1 => matches!(
            name,
            "r_ok"
                | "w_ok"
                | "rw_ok"
                | "POINTER_OBJECT"
                | "POINTER_OFFSET"
                | "OBJECT_SIZE"
                | "DYNAMIC_OBJECT"
        ),
        2 => matches!(name, "r_ok" | "w_ok" | "rw_ok" | "same_object") || operator.is_some(),
        _ => false,
    };
    let values = is_known.then(|| out.values(&[]))?;
    let args = Vec::from_iter(values.iter().map(|value| out.promoted(value.clone())));
    let ty = operator
        .map_or(word, |_| common(out.exprs().ty(args[0]), out.exprs().ty(args[1]), out.machine()));
    let args = Vec::from_iter(args.into_iter().map(|arg| out.exprs().cast(arg, ty)));
    let needs_object = matches!(name, "r_ok" | "w_ok" | "rw_ok" | "OBJECT_SIZE" | "DYNAMIC_OBJECT");
    if needs_object && author == Author::User {
        check_operand(out, args[0]);
    }
    let truth = match (name, operator) {
        (_, Some((_, op))) => c_expand::arith::overflows(out.exprs(), op, args[0], args[1]),
        ("POINTER_OBJECT", _) => {
            return Some(Val::Int(out.query(Query::Object, args[0]), Type::Int(word)));
        }
        ("POINTER_OFFSET", _) => {
            return Some(Val::Int(out.query(Query::Offset, args[0]), Type::Int(word)));
        }
        ("OBJECT_SIZE", _) => {
            return Some(Val::Int(out.query(Query::Size, args[0]), Type::Int(word)));
        }
        ("DYNAMIC_OBJECT", _) => {
            // A live object without bytes is taken to be the result of `malloc(0)`.
            let is_live = Query::Accessible { bytes: out.size(0), write: true };
            let [on_heap, size, is_live] =
                [Query::DynamicSize, Query::Size, is_live].map(|it| out.query(it, args[0]));
            let is_empty = out.exprs().not(size);
            let is_empty = out.exprs().and(is_live, is_empty);
            let object = out.query(Query::Object, args[0]);
            let is_empty = out.exprs().and(object, is_empty);
            out.exprs().or(on_heap, is_empty)
        }
        ("same_object", _) => {
            let [a, b] = [0, 1].map(|at| out.query(Query::Object, args[at]));
            out.exprs().cmp(CmpOp::Eq, a, b)
        }
        _ => {
            let bytes = args.get(1).copied().or_else(|| out.size_of(values[0].pointee()?))?;
            out.query(Query::Accessible { bytes, write: name != "r_ok" }, args[0])
        }
    };
    let truth = out.exprs().truth(truth);
    Some(out.int_value(truth))
}

/// Expands a call of `__CPROVER_uninterpreted_*` by Ackermann's reduction: the call returns the
/// result of a logged call with equal arguments, if there is one. The log holds the latest calls as
/// rows of (in use, result, arguments). Once older calls have been dropped, new results are
/// unmodelled.
pub(crate) fn uninterpreted(out: &mut impl Caller, call: &Call<'_>) -> Option<Val> {
    let (signature, machine) = (call.declared.as_ref()?, out.machine());
    let columns = [&Type::Bool, &signature.ret].into_iter().chain(&signature.params);
    let types: Vec<IntTy> = columns.map(|ty| ty.storage(machine)).collect::<Option<_>>()?;
    if signature.params.len() != call.args.len() {
        return None;
    }
    let log = out.state(call.name, types.repeat(APPLICATIONS));
    let mut row = vec![out.exprs().constant(types[0], 1)];
    for (value, ty) in out.values(&signature.params).into_iter().zip(&signature.params) {
        let value = out.scalar(value, ty);
        row.push(out.saved_as(value, ty));
    }
    let cells = log.iter().zip(types.iter().cycle());
    let values = Vec::from_iter(cells.map(|(&var, &ty)| out.exprs().var(var, ty)));
    let rows = Vec::from_iter(values.chunks(types.len()));

    let (var, [forgotten, new, after]) =
        (out.temporary(&signature.ret), [(); 3].map(|()| out.fresh()));
    out.branch(rows[APPLICATIONS - 1][0], forgotten, new);
    let what = format!("more than {APPLICATIONS} applications of '{}'", call.name).into();
    let input = HavocOrigin::Nondet { function: call.name.into() };
    for (node, origin) in [(forgotten, HavocOrigin::Unmodelled { what }), (new, input)] {
        out.resume(node);
        let value = out.havoc(origin, &signature.ret);
        let value = out.words(value)[0];
        out.emit(Op::Assign { var, value });
        out.flow_to(after);
    }
    let exprs = out.exprs();
    let mut result = exprs.var(var, types[1]);
    for earlier in &rows {
        let same = earlier[2..].iter().zip(&row[1..]).fold(earlier[0], |all, (&old, &new)| {
            let equal = exprs.cmp(CmpOp::Eq, old, new);
            exprs.and(all, equal)
        });
        result = exprs.ite(same, earlier[1], result);
    }
    row.insert(1, out.saved_as(result, &signature.ret));
    let shifted = Vec::from_iter(log.iter().zip(row.iter().chain(&values)));
    for (&var, &value) in shifted.into_iter().rev() {
        out.emit(Op::Assign { var, value });
    }
    Some(Val::Int(row[1], signature.ret.clone()))
}

/// Expands `==` or `!=` of two structures, which compares their members; `None` for other operands.
pub fn compare_structures(
    out: &mut impl Emitter,
    op: Binary,
    left: &Val,
    right: &Val,
) -> Option<Val> {
    /// The most scalar members of structures that are compared.
    const MAX_MEMBERS: usize = 64;
    let (Val::Aggregate(one, ty @ Type::Record(_)), Val::Aggregate(other, same)) = (left, right)
    else {
        return None;
    };
    if !matches!(op, Binary::Eq | Binary::Ne) || ty != same {
        return None;
    }
    let mut all = out.exprs().truth_const(true);
    for leaf in c_sema::layout::leaves(ty, out.records(), out.machine(), MAX_MEMBERS)? {
        let [one, other] = [one, other].map(|place| {
            let place = place.offset(out.exprs(), leaf.offset);
            c_expand::places::load(out, &place, leaf.ty, None)
        });
        let equal = out.exprs().cmp(cfa::CmpOp::Eq, one, other);
        all = out.exprs().and(all, equal);
    }
    let holds = if op == Binary::Eq { all } else { out.exprs().not(all) };
    Some(out.int_value(holds))
}
