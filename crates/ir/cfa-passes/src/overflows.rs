// SPDX-License-Identifier: Apache-2.0
//! Lets executions go on with the machine's result after an overflow that is certain, as under UBSan.
//!
//! Demand-driven constant propagation finds those overflows. No proof depends on its result: a guard
//! that it misses ends the executions, and the checks after it are blocked.

use cfa::{
    Adjacency, Check, ExprId, ExprKind, Exprs, Fault, FuncId, Module, NodeId, ObjectOp, Op, Scope,
    VarId,
};
use rustc_hash::{FxHashMap, FxHashSet};

/// The maximum number of locations that constant propagation visits to decide whether one overflow
/// guard always fails.
const MAX_STEPS: usize = 500;

/// Lets execution continue with the wrapped result after an overflow that constant propagation
/// shows to be certain, such as `INT_MAX + 1`. The guard still fails, but does not block the later
/// checks.
pub(crate) fn continue_if_certain(module: &mut Module) {
    let reachable = module.reachable_edges();
    let mut guards = Vec::new();
    for &at in &reachable {
        let edge = &module.graph.edges[at];
        if let Some(&ObjectOp::Check(Check::Guard { fault, cond, .. })) = edge.op.as_object()
            && Fault::WRAPPING.contains(&fault)
        {
            guards.push((at, cond, edge.src));
        }
    }
    if guards.is_empty() {
        return;
    }
    let mut constants = Constants::new(module, &reachable);
    guards.retain(|&(_, cond, node)| constants.holds(cond, node));
    for (at, ..) in guards {
        if let Op::Object(op) = &mut module.graph.edges[at].op
            && let ObjectOp::Check(Check::Guard { is_fatal, .. }) = &mut **op
        {
            *is_fatal = false;
        }
    }
}

/// Finds the values of variables from their reaching definitions.
struct Constants<'m> {
    module: &'m Module,
    /// The results of folding.
    exprs: Exprs,
    /// The reachable edges into each location.
    entering: Adjacency,
    /// The reachable calls of each function: their locations and arguments.
    calls: FxHashMap<FuncId, Vec<(NodeId, &'m [ExprId])>>,
    /// The queries in progress. One that depends on itself has no constant result.
    active: FxHashSet<(VarId, NodeId)>,
    steps_left: usize,
}

impl<'m> Constants<'m> {
    fn new(module: &'m Module, reachable: &[usize]) -> Self {
        let ends = reachable.iter().map(|&at| (module.graph.edges[at].dst.index(), at));
        let mut constants = Self {
            module,
            exprs: Exprs::new(),
            entering: Adjacency::with_items(module.graph.len(), ends),
            calls: FxHashMap::default(),
            active: FxHashSet::default(),
            steps_left: 0,
        };
        for &at in reachable {
            let edge = &module.graph.edges[at];
            if let Op::Call { callee, args, .. } = &edge.op {
                constants.calls.entry(*callee).or_default().push((edge.src, args.as_slice()));
            }
        }
        constants
    }

    /// Whether a condition is a constant other than 0 at a location.
    fn holds(&mut self, cond: ExprId, node: NodeId) -> bool {
        self.steps_left = MAX_STEPS;
        self.active.clear();
        self.value(cond, node).is_some_and(|value| value != 0)
    }

    fn value(&mut self, expr: ExprId, node: NodeId) -> Option<i128> {
        let folded = self.fold(expr, node, &mut FxHashMap::default())?;
        self.exprs.as_const(folded)
    }

    /// An expression with its variables replaced by their values, if all are constants.
    fn fold(
        &mut self,
        expr: ExprId,
        node: NodeId,
        images: &mut FxHashMap<ExprId, ExprId>,
    ) -> Option<ExprId> {
        if let Some(&image) = images.get(&expr) {
            return Some(image);
        }
        let originals = &self.module.exprs;
        let ty = originals.ty(expr);
        let image = match originals.get(expr).kind {
            ExprKind::Const(value) => self.exprs.constant(ty, value),
            ExprKind::Pointer(_) => return None,
            ExprKind::Var(var) => {
                let value = self.variable(var, node)?;
                self.exprs.constant(ty, value)
            }
            _ => {
                let mut operands = Vec::new();
                for operand in originals.operands(expr) {
                    operands.push(self.fold(operand, node, images)?);
                }
                self.exprs.rebuild(originals.get(expr).clone(), &operands)
            }
        };
        images.insert(expr, image);
        Some(image)
    }

    /// The value on which all reaching definitions of a variable agree.
    fn variable(&mut self, var: VarId, node: NodeId) -> Option<i128> {
        if !self.active.insert((var, node)) {
            return None;
        }
        let mut common = None;
        for (expr, place) in self.definitions(var, node)? {
            let value = self.value(expr, place)?;
            if *common.get_or_insert(value) != value {
                return None;
            }
        }
        self.active.remove(&(var, node));
        common
    }

    /// The expressions from which a variable may have its value at a location, each with the location
    /// at which it is evaluated. `None` if the value may have another source.
    fn definitions(&mut self, var: VarId, node: NodeId) -> Option<Vec<(ExprId, NodeId)>> {
        let module = self.module;
        let is_global = matches!(module.vars[var.index()].scope, Scope::Global);
        let (mut found, mut seen, mut open) = (Vec::new(), FxHashSet::default(), vec![node]);
        while let Some(node) = open.pop() {
            if !seen.insert(node) {
                continue;
            }
            self.steps_left = self.steps_left.checked_sub(1)?;
            if node == module.start {
                return None;
            }
            for &at in self.entering.of(node.index()) {
                let edge = &module.graph.edges[at as usize];
                match edge.op {
                    Op::Assign { var: assigned, value } if assigned == var => {
                        found.push((value, edge.src));
                    }
                    _ if edge.op.written() == Some(var) => return None,
                    Op::Call { callee, .. } if is_global => {
                        open.push(edge.src);
                        open.extend(module.funcs[callee.index()].body.map(|body| body.exit));
                    }
                    _ => open.push(edge.src),
                }
            }
            let func = module.graph.func(node);
            let function = &module.funcs[func.index()];
            if function.body.is_some_and(|body| body.entry == node) {
                let position = function.params.iter().position(|&param| param == var);
                for &(site, args) in self.calls.get(&func).into_iter().flatten() {
                    match position {
                        Some(position) => found.push((*args.get(position)?, site)),
                        None if is_global => open.push(site),
                        None => return None,
                    }
                }
            }
        }
        Some(found)
    }
}
