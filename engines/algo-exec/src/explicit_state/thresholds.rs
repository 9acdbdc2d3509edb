// SPDX-License-Identifier: Apache-2.0
//! Widening thresholds: the constants that the program compares each variable with.

use cfa::{CmpOp, ExprId, ExprKind, IntTy, Op, Program, RegionId, VarId};
use numeric::Interval;
use petgraph::unionfind::UnionFind;

/// A variable or memory cell.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Lvalue {
    Var(VarId),
    /// The cell of a region at an address.
    Cell(RegionId, u64),
}

/// Ascending interval starts for each variable and region; shared among copy-related ones.
pub(crate) struct Thresholds {
    vars: usize,
    of: Vec<u32>,
    starts: Vec<Vec<i128>>,
}

impl Thresholds {
    pub(crate) fn new(program: &Program) -> Self {
        let vars = program.vars.len();
        let mut classes = UnionFind::new(vars + program.regions.len());
        let of_region = |region: RegionId| (vars + region.index()) as u32;
        let of_var = |var: VarId| var.index() as u32;
        let copied = |expr: ExprId| program.exprs.converted_var(expr);
        for edge in &program.edges {
            match &edge.op {
                Op::Assign { var, value } => {
                    for source in sources(program, *value) {
                        classes.union(of_var(*var), of_var(source));
                    }
                }
                Op::Call { callee, args, result } => {
                    let callee = program.func(*callee);
                    for (&param, &arg) in callee.params.iter().zip(args) {
                        if let Some(source) = copied(arg) {
                            classes.union(of_var(param), of_var(source));
                        }
                    }
                    if let (Some(result), Some(ret)) = (result, callee.ret) {
                        classes.union(of_var(*result), of_var(ret));
                    }
                }
                Op::Load { var, region, .. } => _ = classes.union(of_var(*var), of_region(*region)),
                Op::Store { value, region, .. } => {
                    for source in sources(program, *value) {
                        classes.union(of_region(*region), of_var(source));
                    }
                }
                _ => {}
            }
        }
        let of = classes.into_labeling();
        let mut starts = vec![Vec::new(); of.len()];

        for id in program.exprs.ids() {
            let ExprKind::Cmp(op, left, right) = program.exprs.get(id).kind else { continue };
            for (operand, constant, inclusive) in
                [(left, right, CmpOp::Le), (right, left, CmpOp::Lt)]
            {
                if let (Some(var), Some(value)) =
                    (copied(operand), program.exprs.as_const(constant))
                {
                    let starts = &mut starts[of[var.index()] as usize];
                    match op {
                        CmpOp::Eq | CmpOp::Ne => starts.extend([value, value + 1]),
                        CmpOp::Lt | CmpOp::Le => starts.push(value + i128::from(op == inclusive)),
                    }
                }
            }
        }
        for starts in &mut starts {
            starts.sort_unstable();
            starts.dedup();
        }
        Self { vars, of, starts }
    }

    /// Extends the bounds to the enclosing thresholds.
    pub(crate) fn around(&self, lvalue: Lvalue, bounds: Interval, ty: IntTy) -> Interval {
        let (min, max) = (ty.min(), ty.max());
        let number = match lvalue {
            Lvalue::Var(var) => var.index(),
            Lvalue::Cell(region, _) => self.vars + region.index(),
        };
        let starts = &self.starts[self.of[number] as usize];
        let before = starts.partition_point(|&start| start <= bounds.low);
        let after = starts.partition_point(|&start| start <= bounds.high);
        let first = before.checked_sub(1).map_or(min, |at| starts[at].max(min));
        let last = starts.get(after).map_or(max, |&start| (start - 1).min(max));
        Interval::new(first, last).join(bounds)
    }
}

/// The variables that an expression may copy.
fn sources(program: &Program, expr: ExprId) -> Vec<VarId> {
    match program.exprs.get(expr).kind {
        ExprKind::Cast(arg) => sources(program, arg),
        ExprKind::Ite(_, yes, no) => {
            [yes, no].iter().filter_map(|&arm| program.exprs.converted_var(arm)).collect()
        }
        _ => program.exprs.converted_var(expr).into_iter().collect(),
    }
}
