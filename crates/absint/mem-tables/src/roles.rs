// SPDX-License-Identifier: Apache-2.0
//! Guesses from the syntax which variables are worth telling states apart by. Any guess is sound.

use cfa::{
    BinOp, Check, CmpOp, EdgeId, ExprId, ExprKind, Fault, Module, ObjectOp, Op, PointerExpr, VarId,
};
use rustc_hash::{FxHashMap, FxHashSet};

/// The number of constants with which a variable must be compared for equality to count as the
/// subject of a `switch`.
const MIN_CASES: usize = 3;

/// How the constant values of a variable partition states.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub enum Role {
    #[default]
    /// Any other variable.
    Data,
    /// The variable is only assigned constants and results of calls.
    Flag,
    /// The variable is tested for zero.
    Condition,
    /// The variable is the subject of a `switch`.
    Subject,
    /// The variable is a stride, or holds the state of a state machine: it is the subject of a
    /// `switch` and is assigned constants.
    Selector,
    /// The variable only serves the checks of the stack, and must not divide the states of other proofs.
    StackUse,
}

pub(crate) fn roles(module: &Module, edges: &[usize]) -> Vec<Role> {
    let exprs = &module.exprs;
    let (mut cases, mut constants) = (vec![0; module.vars.len()], vec![0; module.vars.len()]);
    let mut is_tested = vec![false; module.vars.len()];
    let (mut is_computed, mut copies) = (vec![false; module.vars.len()], Vec::new());
    module
        .funcs
        .iter()
        .flat_map(|func| &func.params)
        .for_each(|param| is_computed[param.index()] = true);
    for op in edges.iter().map(|&at| &module.graph.edges[at].op) {
        match *op {
            Op::Assume { cond, truth: true } => match exprs.get(cond).kind {
                ExprKind::Cmp(CmpOp::Eq | CmpOp::Ne, left, right)
                    if exprs.as_const(right).is_some() =>
                {
                    exprs.converted_var(left).into_iter().for_each(|var| cases[var.index()] += 1);
                }
                _ => {
                    if let Some(var) = exprs.converted_var(cond) {
                        cases[var.index()] += 1;
                        is_tested[var.index()] = true;
                    }
                }
            },
            Op::Assign { var, value } => {
                constants[var.index()] += usize::from(exprs.as_const(value).is_some());
                match exprs.converted_var(value) {
                    Some(source) => copies.push((var, source)),
                    None => is_computed[var.index()] |= !is_choice_of_constants(module, value),
                }
            }
            Op::Load { var, .. } => is_computed[var.index()] = true,
            _ => {}
        }
    }
    for &(var, source) in &copies {
        is_computed[var.index()] |= is_computed[source.index()];
        if module.vars[var.index()].temporary {
            cases[source.index()] = cases[source.index()].max(cases[var.index()]);
        }
    }
    let role = |index: usize| match (cases[index] >= MIN_CASES, constants[index] >= 2) {
        (true, true) if is_computed[index] || constants[index] >= MIN_CASES => Role::Selector,
        _ if !is_computed[index] => Role::Flag,
        (true, _) => Role::Subject,
        (false, _) if is_tested[index] => Role::Condition,
        (false, _) => Role::Data,
    };
    let mut roles = Vec::from_iter((0..module.vars.len()).map(role));
    stack_ghosts(module, edges).into_iter().for_each(|var| roles[var.index()] = Role::StackUse);
    roles
}

/// The ghost variables that the guards of the stack read, and the parameters to which they are passed.
fn stack_ghosts(module: &Module, edges: &[usize]) -> Vec<VarId> {
    let ops = || edges.iter().map(|&at| &module.graph.edges[at].op);
    let ghosts =
        |id| module.exprs.vars(id).into_iter().filter(|var| module.vars[var.index()].ghost);
    let conditions = ops().filter_map(|op| match op.as_object()? {
        &ObjectOp::Check(Check::Guard { fault: Fault::UnboundedStack, cond, .. }) => Some(cond),
        _ => None,
    });
    let tested = Vec::from_iter(conditions.flat_map(ghosts));
    let mut receivers = FxHashMap::<VarId, Vec<VarId>>::default();
    for op in ops().filter(|_| !tested.is_empty()) {
        if let Op::Call { callee, args, .. } = op
            && let Some((&arg, &param)) =
                args.last().zip(module.funcs[callee.index()].params.last())
            && module.vars[param.index()].ghost
        {
            ghosts(arg).for_each(|var| receivers.entry(var).or_default().push(param));
        }
    }
    let passed = |var| receivers.get(&var).into_iter().flatten().copied();
    cfa::reachable(tested, passed).into_iter().collect()
}

/// The variables that one of the `edges` moves within their objects.
pub(crate) fn cursors(module: &Module, edges: &[usize]) -> FxHashSet<VarId> {
    let advanced = |&at: &usize| {
        let Op::Assign { var, value } = module.graph.edges[at].op else { return None };
        let ExprKind::Pointer(PointerExpr::Offset { base, .. }) = module.exprs.get(value).kind
        else {
            return None;
        };
        module.exprs.converted_var(base).filter(|&old| old == var)
    };
    edges.iter().filter_map(advanced).collect()
}

/// The assignments that multiply a variable by a *stride*. A stride is a variable that is added to
/// other variables but is never advanced itself, such as the bytes per pixel of an image.
pub(crate) fn strides(module: &Module, edges: &[usize]) -> FxHashMap<EdgeId, VarId> {
    let exprs = &module.exprs;
    let (mut added, mut advanced) = (FxHashSet::default(), FxHashSet::default());
    let mut factors = Vec::new();
    for &at in edges {
        let Op::Assign { var, mut value } = module.graph.edges[at].op else { continue };
        while let ExprKind::Cast(operand) = exprs.get(value).kind {
            value = operand;
        }
        match exprs.get(value).kind {
            ExprKind::Binary(BinOp::Mul, left, right) if exprs.as_const(right).is_none() => {
                factors.extend(
                    [left, right]
                        .iter()
                        .filter_map(|&it| Some((EdgeId::new(at), exprs.converted_var(it)?))),
                );
            }
            ExprKind::Binary(BinOp::Add | BinOp::Sub, left, right)
            | ExprKind::Pointer(PointerExpr::Offset { base: left, index: right, .. })
                if exprs.converted_var(left) == Some(var) =>
            {
                advanced.insert(var);
                added.extend(exprs.converted_var(right));
            }
            _ => {}
        }
    }
    factors.into_iter().filter(|(_, var)| added.contains(var) && !advanced.contains(var)).collect()
}

fn is_choice_of_constants(module: &Module, mut id: ExprId) -> bool {
    let is_constant = |id| module.exprs.as_const(id).is_some() || module.exprs.is_truth(id);
    loop {
        match module.exprs.get(id).kind {
            ExprKind::Ite(_, yes, no) if is_constant(yes) => id = no,
            ExprKind::Cast(operand) => id = operand,
            _ => return is_constant(id),
        }
    }
}
