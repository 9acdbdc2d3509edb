// SPDX-License-Identifier: Apache-2.0
//! Flow-insensitive reachability in the value-flow graph of a module with regions.

use cfa::{ExprId, ExprKind, Module, Op, RegionId, VarId};
use rustc_hash::{FxHashMap, FxHashSet};

/// A node of a value-flow graph.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Carrier {
    /// An expression.
    Expr(ExprId),
    /// A variable.
    Var(VarId),
    /// The contents of a region.
    Region(RegionId),
}

/// What the values of `seeds` flow into along `edges`. `propagates` says whether an expression
/// inherits from an operand.
pub fn taint(
    module: &Module,
    edges: &[usize],
    mut seeds: Vec<Carrier>,
    propagates: impl Fn(ExprId, ExprId) -> bool,
) -> FxHashSet<Carrier> {
    use Carrier::{Expr, Region, Var};
    let mut successors: FxHashMap<Carrier, Vec<Carrier>> = FxHashMap::default();
    let mut flow = |from, to| successors.entry(from).or_default().push(to);
    for id in module.exprs.ids() {
        if let ExprKind::Var(var) = module.exprs.get(id).kind {
            flow(Var(var), Expr(id));
        }
        let operands = module.exprs.operands(id).filter(|&operand| propagates(id, operand));
        operands.for_each(|operand| flow(Expr(operand), Expr(id)));
    }
    for &at in edges {
        match module.graph.edges[at].op {
            Op::Assign { var, value } => flow(Expr(value), Var(var)),
            Op::Load { var, region, .. } => flow(Region(region), Var(var)),
            Op::Store { value, region, .. } => flow(Expr(value), Region(region)),
            Op::Call { callee, ref args, result } => {
                let callee = &module.funcs[callee.index()];
                args.iter()
                    .zip(&callee.params)
                    .for_each(|(&arg, &param)| flow(Expr(arg), Var(param)));
                callee
                    .ret
                    .iter()
                    .zip(result)
                    .for_each(|(&ret, result)| flow(Var(ret), Var(result)));
            }
            _ => {}
        }
    }
    let mut tainted = FxHashSet::default();
    while let Some(next) = seeds.pop() {
        tainted.insert(next);
        seeds.extend(successors.remove(&next).unwrap_or_default());
    }
    tainted
}
