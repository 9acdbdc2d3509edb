// SPDX-License-Identifier: Apache-2.0
//! Over-approximates the havoc of a range of memory without a loop.
//!
//! A havoc only records its range, which is *stale* from then on. Each load from stale memory
//! yields any value, so a counterexample may be spurious.

use cfa::{BinOp, Builder, CmpOp, ExprId, Module, ObjectOp, Op, Query, Role, Scope, VarId};

use super::targets::havoc_variable;

/// Two ghost variables with the start and end address of the smallest range that includes all
/// memory which one havoc operation has covered.
type Hull = [VarId; 2];

/// Over-approximates the havoc of memory ranges without a loop. Each copy from an object of
/// [`Role::HavocSource`] only records its destination range. Later loads from that range yield
/// arbitrary values; loading a pointer or copying from it is unsupported.
pub(super) fn apply(module: &mut Module) {
    let (word, edges) = (module.machine.size_type(), 0..module.graph.edges.len());
    let mut hulls = Vec::new();
    for at in edges.clone() {
        let is_source = |var: VarId| module.vars[var.index()].role == Role::HavocSource;
        let op = &module.graph.edges[at].op;
        if op.written().is_some_and(is_source) {
            module.graph.edges[at].op = Op::Skip;
        } else if let Some(&ObjectOp::Copy { to, from, size, .. }) = op.as_object()
            && module.exprs.converted_var(from).is_some_and(is_source)
        {
            let hull = [(); 2].map(|()| module.ghost("(stale)", word, Scope::Global));
            Builder::replace(module, at, |code| extend_hull(code, hull, to, size));
            hulls.push(hull);
        }
    }
    if hulls.is_empty() {
        return;
    }
    let empty = [word.max(), 0].map(|end| module.word(end));
    let ends = hulls.iter().flat_map(|hull| hull.iter().zip(empty));
    Builder::at_startup(module, ends.map(|(&var, value)| Op::Assign { var, value }).collect());
    let is_pointer = module.pointer_variables();
    for at in edges {
        let op = &module.graph.edges[at].op;
        let (pointer, size, integer) = match (op, op.as_object()) {
            (&Op::Load { var, addr, .. }, _) => {
                let size = module.word((module.vars[var.index()].ty.bits / 8).into());
                (addr, size, (!is_pointer[var.index()]).then_some(var))
            }
            (_, Some(&ObjectOp::Copy { from, size, .. })) => (from, size, None),
            _ => continue,
        };
        let mut is_stale = pointer;
        Builder::before(module, at, |code| is_stale = overlaps(code, &hulls, pointer, size));
        Builder::after(module, at, |code| match integer {
            Some(var) => code.when(is_stale, |code| havoc_variable(code, var, None)),
            None => code.unsupported_if(is_stale, "pointer or copy from a havocked range"),
        });
    }
}

/// The start and the end of a range in the reference placement.
fn bounds(code: &mut Builder<'_>, pointer: ExprId, size: ExprId) -> [ExprId; 2] {
    let [object, offset] = [Query::Object, Query::Offset].map(|query| code.query(query, pointer));
    let start = code.module.exprs.binary(BinOp::Add, object, offset);
    [start, code.module.exprs.binary(BinOp::Add, start, size)]
}

fn extend_hull(code: &mut Builder<'_>, hull: Hull, pointer: ExprId, size: ExprId) {
    let ([low, high], [start, end]) =
        (hull.map(|var| code.module.read(var)), bounds(code, pointer, size));
    let exprs = &mut code.module.exprs;
    let (is_lower, is_higher) = (exprs.cmp(CmpOp::Lt, start, low), exprs.cmp(CmpOp::Lt, high, end));
    let joined = [exprs.ite(is_lower, start, low), exprs.ite(is_higher, end, high)];
    hull.into_iter().zip(joined).for_each(|(var, value)| code.emit(Op::Assign { var, value }));
}

fn overlaps(code: &mut Builder<'_>, hulls: &[Hull], pointer: ExprId, size: ExprId) -> ExprId {
    let ([start, end], mut any) =
        (bounds(code, pointer, size), code.module.exprs.truth_const(false));
    for hull in hulls {
        let ([low, high], exprs) = (hull.map(|var| code.module.read(var)), &mut code.module.exprs);
        let (begins, ends) = (exprs.cmp(CmpOp::Lt, start, high), exprs.cmp(CmpOp::Lt, low, end));
        let overlaps = exprs.and(begins, ends);
        any = exprs.or(any, overlaps);
    }
    code.hidden(any)
}
