// SPDX-License-Identifier: Apache-2.0
//! Finds the integers that may hold bytes of an address without a conversion in the source, and the
//! pointers that may be overwritten in part.
//!
//! The points-to analysis is flow-insensitive, so most of those that it finds only share storage with
//! addresses. Which ones really are addresses is decided at run time, by shadow state.

use cfa::{ExprId, ExprKind, FuncId, Op, VarId};
use numeric::Congruence;

use super::Input;
use super::points_to::PointsTo;

/// The variables whose bits an operand passes to an integer operator, and that may hold bytes of an
/// address which the program has not converted.
pub(super) fn punned_variables(
    input: &Input<'_>,
    found: &mut PointsTo<'_>,
    operand: ExprId,
) -> Vec<VarId> {
    let exprs = &input.module.exprs;
    let (mut vars, mut todo) = (Vec::new(), vec![operand]);
    while let Some(id) = todo.pop() {
        let value = found.value(id);
        if value.class.is_none() {
            continue;
        }
        match exprs.get(id).kind {
            ExprKind::Var(var) if !value.exposed || exprs.ty(id).bits < input.pointer_bits => {
                vars.push(var);
            }
            ExprKind::Ite(_, yes, no) => todo.extend([yes, no]),
            ExprKind::Pointer(_) => {}
            _ => todo.extend(exprs.operands(id)),
        }
    }
    vars
}

/// Whether a load of a whole address may read bytes that a narrower access has written.
pub(super) fn may_be_torn(input: &Input<'_>, found: &mut PointsTo<'_>, addr: ExprId) -> bool {
    found.access(addr, input.pointer_bits / 8).is_some_and(|(class, start)| {
        let field = found.classes.field(class, start);
        field.content.class.is_some() && !field.uniform
    })
}

/// The model of `memcmp`, if each call compares addresses as a whole or not at all. Whether it finds a
/// difference is then the same in every placement, unless an address may have been used again.
/// `follows_reuse` says whether that may precede the evaluation of an expression.
pub(super) fn exact_comparison(
    input: &Input<'_>,
    found: &mut PointsTo<'_>,
    follows_reuse: impl Fn(ExprId) -> bool,
) -> Option<FuncId> {
    let module = input.module;
    let mut funcs = (0..module.funcs.len()).map(FuncId::new);
    let memcmp = funcs.find(|&id| module.model_name(id) == Some("memcmp"))?;
    let words = Congruence::new((input.pointer_bits / 8).into(), 0);
    for (_, edge) in &input.edges {
        let Op::Call { callee, ref args, .. } = edge.op else { continue };
        if callee != memcmp {
            continue;
        }
        let operands = [found.target(args[0]), found.target(args[1]), found.value(args[2])];
        let classes = operands[..2].iter().filter_map(|pointer| pointer.class);
        let mut fields = classes.flat_map(|class| found.classes.get(class).fields.values());
        let has_addresses = fields.any(|field| field.content.class.is_some());
        let are_whole = operands.iter().all(|value| value.at.is_none_or(|at| at.leq(words)));
        if has_addresses && (!are_whole || args.iter().all(|&arg| follows_reuse(arg))) {
            return None;
        }
    }
    Some(memcmp)
}
