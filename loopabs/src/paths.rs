// SPDX-License-Identifier: Apache-2.0
//! Symbolic execution of single iterations: the path condition and the effect of each path.
//!
//! A path leads from the loop head back to it, through called functions. Values are linear forms
//! over the values at the head (`updates`), or comparisons of such forms. Paths with any effect
//! other than assignments to variables are omitted.

use std::collections::BTreeMap;
use std::rc::Rc;

use cfa::{
    CmpOp, EdgeId, ExprId, ExprKind, FuncId, HavocOrigin, IntTy, NodeId, Op, Program, VarId,
};

use crate::context::Site;
use crate::updates::{Env, LinearForm, linear_in};

/// The maximum number of paths through a loop body that are collected.
const MAX_PATHS: usize = 8;
const MAX_STEPS: usize = 8000;

/// A condition on the values at the beginning of an iteration.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Cond {
    /// A comparison of two linear forms as values of the given type. Both forms have at least the
    /// width of that type.
    Cmp(CmpOp, LinearForm, LinearForm, IntTy),
    Not(Rc<Cond>),
    And(Rc<Cond>, Rc<Cond>),
    Or(Rc<Cond>, Rc<Cond>),
    /// A condition about which nothing is known.
    Unknown,
}

/// One path through an iteration of a loop, with its condition and its effect on the variables,
/// both in terms of the values at the loop head.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Path {
    /// The path condition: an iteration takes the path if and only if it holds at the head.
    pub(crate) guards: Vec<(Rc<Cond>, bool)>,
    /// The values of the assigned variables at the end of the path, as linear forms over the values
    /// at the loop head.
    pub(crate) end: Env,
    /// The variables that hold the result of a comparison or logical operator, each with that
    /// condition.
    truths: BTreeMap<VarId, Rc<Cond>>,
}

/// Enumerates the paths through one iteration of the loop whose only effects are assignments to
/// variables. The search is limited, so the list may be incomplete.
pub(crate) fn paths(site: &Site<'_>) -> Vec<Path> {
    let (head, func) = (site.graph.head, site.statement.func);
    let mut search = Search { site, head, steps: 0, visited: Vec::new(), found: Vec::new() };
    search.walk(head, Path::default(), &mut vec![Frame { func, back: None }]);
    search.found
}

/// An active function and its call edge.
struct Frame {
    func: FuncId,
    back: Option<EdgeId>,
}

struct Search<'s, 'p> {
    site: &'s Site<'p>,
    head: NodeId,
    steps: usize,
    /// The locations on the current path, so that inner loops are not unrolled.
    visited: Vec<NodeId>,
    found: Vec<Path>,
}

impl Search<'_, '_> {
    fn walk(&mut self, node: NodeId, path: Path, frames: &mut Vec<Frame>) {
        let program = self.site.program;
        self.steps += 1;
        let full = self.steps > MAX_STEPS || self.found.len() >= MAX_PATHS;
        let facts = self.site.facts;
        if full
            || self.visited.contains(&node)
            || facts.targets.contains(&node)
            || facts.unknown.contains_key(&node)
        {
            return;
        }
        let frame = frames.last().expect("the loop's function");
        let at_exit = frame.back.is_some()
            && program.func(frame.func).body.as_ref().map(|body| body.exit) == Some(node);
        if at_exit {
            return self.return_to_caller(path, frames);
        }
        self.visited.push(node);
        for id in program.node(node).leaving.clone() {
            let inside = frames.len() > 1 || self.site.graph.nodes.contains(&program.edge(id).dst);
            if inside {
                self.edge(id, path.clone(), frames);
            }
        }
        self.visited.pop();
    }

    fn edge(&mut self, id: EdgeId, mut path: Path, frames: &mut Vec<Frame>) {
        let program = self.site.program;
        let edge = program.edge(id);
        match self.site.facts.op(id) {
            Op::Skip => {}
            Op::Assume { cond, truth } => {
                if !program.exprs.is_total(*cond) {
                    return;
                }
                let cond = path.cond(program, *cond);
                path.guards.push((cond, *truth));
            }
            Op::Assign { var, value } => {
                if !program.exprs.is_total(*value) {
                    return;
                }
                path.assign(program, *var, *value);
            }
            Op::Havoc { var, origin: HavocOrigin::Uninitialised } => path.forget(*var),
            Op::Load { var, .. } => path.forget(*var),
            Op::Call { callee, args, .. } => {
                if frames.iter().any(|frame| frame.func == *callee) {
                    return;
                }
                let func = program.func(*callee);
                let Some(body) = &func.body else { return };
                if !args.iter().all(|arg| program.exprs.is_total(*arg)) {
                    return;
                }
                let before = path.clone();
                for (param, arg) in func.params.iter().zip(args) {
                    path.assign_from(program, &before, *param, *arg);
                }
                frames.push(Frame { func: *callee, back: Some(id) });
                // A function may be called several times in an iteration.
                let outside = std::mem::take(&mut self.visited);
                self.walk(body.entry, path, frames);
                self.visited = outside;
                frames.pop();
                return;
            }
            Op::Havoc { .. }
            | Op::Store { .. }
            | Op::Zero { .. }
            | Op::Alloc { .. }
            | Op::Free { .. }
            | Op::Unsupported { .. } => return,
            Op::Object(_) => cfa::removed_by_passes(),
        }
        self.advance(edge.dst, path, frames);
    }

    fn advance(&mut self, node: NodeId, path: Path, frames: &mut Vec<Frame>) {
        if frames.len() == 1 && node == self.head {
            if self.found.len() < MAX_PATHS {
                self.found.push(path);
            }
        } else {
            self.walk(node, path, frames);
        }
    }

    fn return_to_caller(&mut self, mut path: Path, frames: &mut Vec<Frame>) {
        let program = self.site.program;
        let Some(Frame { func, back: Some(call) }) = frames.pop() else { return };
        let edge = program.edge(call);
        if let Op::Call { result: Some(result), .. } = edge.op {
            match program.func(func).ret {
                Some(ret) => path.copy(program, result, ret),
                None => path.forget(result),
            }
        }
        let inside = std::mem::take(&mut self.visited);
        // Inner loops that contain calls may be unrolled; `MAX_STEPS` bounds that.
        self.advance(edge.dst, path, frames);
        self.visited = inside;
        frames.push(Frame { func, back: Some(call) });
    }
}

impl Path {
    fn forget(&mut self, var: VarId) {
        self.end.insert(var, None);
        self.truths.remove(&var);
    }

    fn assign(&mut self, program: &Program, var: VarId, value: ExprId) {
        let before = self.clone();
        self.assign_from(program, &before, var, value);
    }

    /// Sets `var` in this path to `value`, which is evaluated in the state at the end of the path
    /// `before`.
    fn assign_from(&mut self, program: &Program, before: &Path, var: VarId, value: ExprId) {
        let bits = program.var(var).ty.bits;
        let sum = linear_in(program, &before.end, value, bits);
        self.forget(var);
        if sum.is_none() && program.exprs.is_truth(value) {
            self.truths.insert(var, before.cond(program, value));
        }
        self.end.insert(var, sum);
    }

    fn copy(&mut self, program: &Program, to: VarId, from: VarId) {
        let (sum, truth) =
            (crate::updates::value(program, &self.end, from), self.truths.get(&from).cloned());
        self.forget(to);
        self.end.insert(to, sum.filter(|sum| sum.bits >= program.var(to).ty.bits));
        self.truths.extend(truth.map(|truth| (to, truth)));
    }

    /// Translates "`expr` is non-zero at the end of this path" to a condition on the values at the
    /// loop head. Nonlinear parts become `Cond::Unknown`.
    fn cond(&self, program: &Program, expr: ExprId) -> Rc<Cond> {
        let exprs = &program.exprs;
        let zero = |expr: ExprId| exprs.as_const(expr) == Some(0);
        let found = match exprs.get(expr).kind {
            ExprKind::Not(a) => Some(Cond::Not(self.cond(program, a))),
            ExprKind::And(a, b) => Some(Cond::And(self.cond(program, a), self.cond(program, b))),
            ExprKind::Or(a, b) => Some(Cond::Or(self.cond(program, a), self.cond(program, b))),
            ExprKind::Cmp(CmpOp::Ne, a, b) if zero(b) && self.is_truth(program, a) => {
                return self.cond(program, a);
            }
            ExprKind::Cmp(CmpOp::Eq, a, b) if zero(b) && self.is_truth(program, a) => {
                Some(Cond::Not(self.cond(program, a)))
            }
            ExprKind::Cmp(op, a, b) => self.cmp(program, op, a, Some(b)),
            ExprKind::Var(var) if self.truths.contains_key(&var) => {
                return Rc::clone(&self.truths[&var]);
            }
            ExprKind::Cast(a) if self.is_truth(program, a) => return self.cond(program, a),
            _ => self.cmp(program, CmpOp::Ne, expr, None),
        };
        Rc::new(found.unwrap_or(Cond::Unknown))
    }

    fn is_truth(&self, program: &Program, expr: ExprId) -> bool {
        match program.exprs.get(expr).kind {
            ExprKind::Var(var) => self.truths.contains_key(&var),
            ExprKind::Cast(a) => self.is_truth(program, a),
            _ => program.exprs.is_truth(expr),
        }
    }

    /// Translates `left op right` at the end of this path to a condition on the values at the loop
    /// head; a missing `right` is 0. Returns `None` if a side is not linear.
    fn cmp(
        &self,
        program: &Program,
        op: CmpOp,
        left: ExprId,
        right: Option<ExprId>,
    ) -> Option<Cond> {
        let ty = program.exprs.ty(left);
        let side = |expr: ExprId| linear_in(program, &self.end, expr, ty.bits);
        let right = match right {
            Some(right) => side(right)?,
            None => LinearForm::constant(0, ty.bits),
        };
        Some(Cond::Cmp(op, side(left)?, right, ty))
    }

    /// The variables that the path changes and that outlive the iteration.
    pub(crate) fn written(&self, site: &Site<'_>) -> Vec<VarId> {
        let changed = |var: &VarId| {
            self.end[var] != Some(LinearForm::var(*var, site.program.var(*var).ty.bits))
        };
        self.end
            .keys()
            .copied()
            .filter(|var| changed(var) && site.outlives_iteration(*var))
            .collect()
    }
}
