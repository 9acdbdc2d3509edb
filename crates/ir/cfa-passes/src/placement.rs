// SPDX-License-Identifier: Apache-2.0
//! Over-approximates the values that depend on the placement of objects, so that a proof for the
//! reference placement covers every placement.

use cfa::{
    BinOp, Builder, CmpOp, ExprId, ExprKind, HavocOrigin, IntTy, Module, ObjectOp, Op, Query, UnOp,
};
use cfa_analysis::memory::{Dependence, Dependences, Observation};
use rustc_hash::FxHashSet;

use crate::Stub;
use crate::havoc::{Rewrite, rewrite_with_havocs};

/// The accesses whose address has passed through an integer and may have left its object, each as the
/// index of its edge and that address. A call of code that is not analysed accesses all its arguments.
///
/// A program that has computed `d = (uintptr_t)&b - (uintptr_t)&a` may reach `b` through
/// `(uintptr_t)&a + d`. Regions would take that for an access to `a`, and only the memory checks
/// would notice.
pub(crate) fn straying_accesses<'o>(
    module: &Module,
    dependences: &Dependences,
    stubs: &[Stub],
    operations: impl Iterator<Item = (usize, &'o Op)>,
) -> Vec<(usize, ExprId)> {
    let mut found = Vec::new();
    for (at, op) in operations {
        let addresses = match (op, op.as_object()) {
            (&Op::Load { addr, .. } | &Op::Store { addr, .. }, _) => vec![addr],
            (_, Some(&ObjectOp::Copy { to, from, .. })) => vec![to, from],
            (_, Some(&ObjectOp::Fill { to, .. })) => vec![to],
            (Op::Call { callee, args, .. }, _) => {
                let Some(stub) = stubs.iter().find(|stub| stub.func == *callee) else { continue };
                // Constant arguments are part of the stub.
                let given = stub.arguments.iter().map(|argument| argument.escape.pointer);
                let constants = given.filter(|&pointer| module.exprs.vars(pointer).is_empty());
                constants.chain(args.iter().copied()).collect()
            }
            _ => continue,
        };
        let straying = addresses.into_iter().filter(|id| dependences.straying.contains(id));
        found.extend(straying.map(|address| (at, address)));
    }
    found
}

/// Makes each of the [`straying_accesses`] unsupported if its address has left its object.
pub(crate) fn refuse_if_outside(module: &mut Module, accesses: &[(usize, ExprId)]) {
    for &(at, address) in accesses {
        Builder::before(module, at, |code| {
            let offset = code.query(Query::Offset, address);
            let size = code.query(Query::Size, address);
            let exprs = &mut code.module.exprs;
            let is_outside = exprs.cmp(CmpOp::Le, size, offset);
            let has_object = exprs.truth(size);
            let strays = exprs.and(has_object, is_outside);
            let what = "an access through an integer that has left its object";
            let construct = cfa::Construct::Access(what.into());
            code.when(strays, |code| code.emit(Op::Unsupported { construct }));
        });
    }
}

/// Rewrites the expressions on `edges` so that they cover every placement of objects in memory.
pub(crate) fn over_approximate(
    module: &mut Module,
    dependences: &mut Dependences,
    edges: &[usize],
) {
    if dependences.exprs.is_empty() {
        return;
    }
    let dependent = FxHashSet::from_iter(dependences.exprs.keys().copied());
    rewrite_with_havocs(
        module,
        edges,
        |_, id| dependent.contains(&id),
        |rewrite, op| {
            for expr in op.operands_mut() {
                *expr = abstracted(rewrite, dependences, *expr);
            }
            for (&(original, _), &image) in &rewrite.rewritten {
                dependences.extend_to(original, image);
            }
        },
    );
}

fn abstracted(rewrite: &mut Rewrite<'_>, dependences: &Dependences, id: ExprId) -> ExprId {
    if let Some(known) = rewrite.rewritten.get(&(id, true)) {
        return *known;
    }
    let operands = Vec::from_iter(rewrite.module.exprs.operands(id));
    let new = Vec::from_iter(operands.iter().map(|&at| abstracted(rewrite, dependences, at)));
    let mut expr = if new == operands { id } else { rewrite.module.exprs.with_operands(id, &new) };
    if let Some(dependence) = dependences.exprs.get(&id) {
        let position = operands.iter().position(|&operand| operand == dependence.address);
        expr = match position {
            _ if dependence.relative => relation(rewrite, dependence, expr, [new[0], new[1]]),
            Some(at) => with_address(rewrite, dependence, id, expr, new, at),
            None => approximation(rewrite, dependence, expr, expr),
        };
        if dependence.mixed
            && id < expr
            && matches!(rewrite.module.exprs.get(id).kind, ExprKind::Binary(..) | ExprKind::Cast(_))
        {
            rewrite.module.unplaced.insert(expr, id);
        }
    }
    rewrite.rewritten.insert((id, true), expr);
    expr
}

/// Over-approximates a placement-dependent expression so that it covers every placement. `exact` is
/// the operator of `id` applied to the rewritten `operands`, of which the one at `position` is the
/// address.
fn with_address(
    rewrite: &mut Rewrite<'_>,
    dependence: &Dependence,
    id: ExprId,
    exact: ExprId,
    operands: Vec<ExprId>,
    position: usize,
) -> ExprId {
    let (address, mut replaced) = (operands[position], operands.clone());
    let approximate = if let Observation::OnOffset { is_address } = dependence.observation {
        let offset = offset_of(rewrite, address);
        replaced[position] = offset;
        let exprs = &mut rewrite.module.exprs;
        let mut result = exprs.with_operands(id, &replaced);
        if is_address {
            let change = exprs.binary(BinOp::Sub, result, offset);
            result = exprs.binary(BinOp::Add, address, change);
        }
        return result;
    } else if dependence.part == id {
        approximation(rewrite, dependence, exact, address)
    } else {
        replaced[position] = approximation(rewrite, dependence, address, address);
        rewrite.module.exprs.with_operands(id, &replaced)
    };
    // Branch-free code selects a pointer with masks of all ones or all zeros, and combines it with
    // zero. Those results are the same in every placement.
    let exprs = &mut rewrite.module.exprs;
    let ExprKind::Binary(op, ..) = exprs.get(id).kind else { return approximate };
    let other = operands[1 - position];
    match op {
        BinOp::BitAnd => {
            let clears = exprs.unary(UnOp::BitNot, other);
            let cleared = exprs.ite(other, approximate, other);
            exprs.ite(clears, cleared, address)
        }
        BinOp::BitOr | BinOp::BitXor | BinOp::Add if exprs.as_const(other).is_none() => {
            let combined = exprs.ite(address, approximate, other);
            exprs.ite(other, combined, address)
        }
        _ => approximate,
    }
}

/// The offset of an address in its object, in the type of the address.
fn offset_of(rewrite: &mut Rewrite<'_>, address: ExprId) -> ExprId {
    let word = rewrite.module.machine.size_type();
    let (var, pointer) =
        (rewrite.temporary("offset", word), rewrite.module.exprs.cast(address, word));
    rewrite.prelude.push(ObjectOp::Query { var, pointer, query: Query::Offset }.into());
    let offset = rewrite.module.read(var);
    rewrite.module.exprs.cast(offset, rewrite.module.exprs.ty(address))
}

/// Over-approximates `exact`, an ordering comparison or difference of the two `pointers`. The
/// result equals `exact` if they point into the same object at run time, and is arbitrary
/// otherwise.
fn relation(
    rewrite: &mut Rewrite<'_>,
    dependence: &Dependence,
    exact: ExprId,
    pointers: [ExprId; 2],
) -> ExprId {
    let ty = rewrite.module.exprs.ty(exact);
    let var = rewrite.temporary("layout", ty);
    let (read, exprs) = (rewrite.module.read(var), &mut rewrite.module.exprs);
    let read = if exprs.is_truth(exact) { exprs.truth(read) } else { read };
    let (origin, value, result) = match dependence.observation {
        Observation::Unmodelled(what) => {
            (HavocOrigin::Unmodelled { what: what.into() }, exact, read)
        }
        _ => {
            let flipped = exprs.binary(BinOp::BitXor, exact, read);
            (HavocOrigin::Placement, exprs.constant(ty, 0), flipped)
        }
    };
    let pointers = pointers.map(|pointer| exprs.cast(pointer, rewrite.module.machine.size_type()));
    let havoc = ObjectOp::UnlessSameObject(pointers, Op::Havoc { var, origin });
    rewrite.prelude.extend([Op::Assign { var, value }, havoc.into()]);
    result
}

/// An expression that takes every value that `exact` has in some placement of `address`.
fn approximation(
    rewrite: &mut Rewrite<'_>,
    dependence: &Dependence,
    exact: ExprId,
    address: ExprId,
) -> ExprId {
    let ty = rewrite.module.exprs.ty(exact);
    let approximate = match dependence.observation {
        Observation::Unmodelled(what) => {
            let is_truth = rewrite.module.exprs.is_truth(exact);
            let storage = if is_truth { IntTy { bits: 8, signed: false } } else { ty };
            let var = rewrite.temporary("layout", storage);
            rewrite.module.vars[var.index()].truth = is_truth;
            // The operation is still evaluated, since it exposes the objects of its operands.
            let value = rewrite.module.exprs.cast(exact, storage);
            let origin = HavocOrigin::Unmodelled { what: what.into() };
            rewrite.prelude.extend([Op::Assign { var, value }, Op::Havoc { var, origin }]);
            let (read, exprs) = (rewrite.module.read(var), &mut rewrite.module.exprs);
            let result = if is_truth { exprs.truth(read) } else { read };
            exprs.cast(result, ty)
        }
        Observation::Unsupported(what) => {
            rewrite.prelude.push(Op::Unsupported { construct: what.into() });
            exact
        }
        Observation::Bits(mask) => with_arbitrary_bits(rewrite, exact, mask),
        Observation::RoundedDown { mask, unknown } => {
            let real = with_arbitrary_bits(rewrite, address, unknown);
            let exprs = &mut rewrite.module.exprs;
            let mask = exprs.constant(ty, mask);
            let excess = exprs.binary(BinOp::BitAnd, real, mask);
            exprs.binary(BinOp::Sub, address, excess)
        }
        Observation::OnOffset { .. } => unreachable!("the address is an operand"),
    };
    if !dependence.mixed {
        return approximate;
    }
    let Module { machine, exprs, .. } = rewrite.module;
    let (address, range) = (exprs.cast(address, machine.size_type()), machine.object_range());
    let is_number = exprs.outside(address, *range.start(), *range.end());
    exprs.ite(is_number, exact, approximate)
}

fn with_arbitrary_bits(rewrite: &mut Rewrite<'_>, value: ExprId, mask: i128) -> ExprId {
    let ty = rewrite.module.exprs.ty(value);
    let difference = rewrite.arbitrary("layout", ty, HavocOrigin::Placement);
    let exprs = &mut rewrite.module.exprs;
    let mask = exprs.constant(ty, mask);
    let difference = exprs.binary(BinOp::BitAnd, difference, mask);
    exprs.binary(BinOp::BitXor, value, difference)
}
