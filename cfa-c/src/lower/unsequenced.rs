// SPDX-License-Identifier: Apache-2.0
//! Detects conflicts between operands with unspecified evaluation order (C11 6.5).
//!
//! Operands, call arguments and initialiser lists are lowered left to right. If a call in one
//! operand writes something that another accesses, all orders are encoded (`orders`). Where that
//! fails, the lowered order is kept and reported as an assumption.
//!
//! Calls are summarised by transitive mod/ref sets over globals and memory regions. Inputs and
//! allocations commute, being nondeterministic in either order. A function's accesses to its own
//! fresh objects are ignored: another operand must first read their address, which is a conflict.

use std::collections::BTreeSet;
use std::ops::Range as Edges;

use cfa::ids::{FuncId, NodeId, RegionId, VarId};
use cfa::ir::{ExprKind, Op, Region, Scope as VarScope, Span};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::ast::Range;

use super::lvalue::Place;
use super::{Lower, Val};

/// The diagnostic for a choice between evaluation orders.
pub(super) const UNSPECIFIED_ORDER: &str = "unspecified order of evaluation";

/// The node and first edge of an operand's evaluation.
#[derive(Clone, Copy, Debug)]
pub(super) struct OperandStart {
    node: NodeId,
    edge: usize,
    /// Identifies the operator, call or operator chain that the operand belongs to.
    group: usize,
}

/// Two unsequenced evaluations, at least one of which contains a call.
pub(super) struct Unsequenced {
    /// The start of the first evaluation.
    pub(super) node: NodeId,
    group: usize,
    pub(super) left: Operand,
    pub(super) right: Operand,
    pub(super) span: Span,
}

/// The evaluation of one operand, or of all that precede another.
pub(super) struct Operand {
    edges: Edges<usize>,
    /// The node at which it ends.
    pub(super) end: NodeId,
    /// The edges that save its value before a later operand overwrites it.
    saves: Edges<usize>,
    /// The global variables that are read when its value is used.
    globals: Vec<VarId>,
    /// Whether its value is read from memory when it is used.
    in_memory: bool,
}

impl Operand {
    fn edges(&self) -> Vec<usize> {
        self.edges.clone().chain(self.saves.clone()).collect()
    }
}

/// The boundary between two operands.
pub(super) struct OperandBoundary {
    /// The node at which the first ends and the second starts.
    pub(super) node: NodeId,
    /// The edges of the second.
    pub(super) right: Edges<usize>,
    /// The edges that save the value of the first.
    pub(super) saves: Edges<usize>,
}

/// The mod/ref sets of a program fragment.
#[derive(Clone, Default)]
pub(super) struct Effects {
    reads: BTreeSet<VarId>,
    writes: BTreeSet<VarId>,
    loads: BTreeSet<RegionId>,
    stores: BTreeSet<RegionId>,
    /// The variables that it havocs: two such writes commute.
    clobbers: BTreeSet<VarId>,
    /// Whether it reads or writes memory that is in no known region.
    loads_any: bool,
    stores_any: bool,
    callees: BTreeSet<FuncId>,
}

/// Whole-program effect information.
pub(super) struct ProgramEffects<'k> {
    regions: &'k [Region],
    live: &'k [bool],
    direct: FxHashMap<FuncId, Effects>,
    whole: FxHashMap<FuncId, Effects>,
}

impl Effects {
    pub(super) fn add(&mut self, other: &Effects) {
        self.reads.extend(&other.reads);
        self.writes.extend(&other.writes);
        self.loads.extend(&other.loads);
        self.stores.extend(&other.stores);
        self.clobbers.extend(&other.clobbers);
        self.loads_any |= other.loads_any;
        self.stores_any |= other.stores_any;
        self.callees.extend(&other.callees);
    }

    /// Whether `self` writes something that `other` accesses, ignoring `private` regions.
    pub(super) fn interferes_with(
        &self,
        other: &Effects,
        private: &impl Fn(RegionId) -> bool,
    ) -> bool {
        let touched =
            |region: &RegionId| other.loads.contains(region) || other.stores.contains(region);
        let anything = |any: bool, regions: &BTreeSet<RegionId>| {
            any || regions.iter().any(|region| !private(*region))
        };
        let stores = anything(self.stores_any, &self.stores);
        let touches = anything(other.loads_any || other.stores_any, &other.loads)
            || anything(false, &other.stores);
        self.writes
            .union(&self.clobbers)
            .any(|var| other.reads.contains(var) || other.writes.contains(var))
            || self.stores.iter().any(|region| !private(*region) && touched(region))
            || (self.stores_any && touches)
            || (stores && (other.loads_any || other.stores_any))
    }
}

impl Lower<'_> {
    /// Starts an operand group at the current node.
    pub(super) fn begin(&mut self) -> OperandStart {
        self.groups += 1;
        OperandStart { node: self.cur, edge: self.graph.edges.len(), group: self.groups }
    }

    /// Reads the value of an operand into a temporary if a call in an earlier one, before the edge
    /// `middle`, may change it.
    pub(super) fn read_early(
        &mut self,
        begin: OperandStart,
        middle: usize,
        value: &mut Val,
        range: Range,
    ) {
        if self.follows_call(begin, middle)
            && let Val::Int(expr, ty) = value
            && self.exprs.vars(*expr).into_iter().any(|var| self.is_shared(var))
        {
            *expr = self.saved_as(*expr, ty, range);
        }
    }

    /// Whether the operands of a group before the edge `end` contain a call.
    fn follows_call(&self, begin: OperandStart, end: usize) -> bool {
        !self.before_start && !self.at_file_scope() && self.graph.has_call(begin.edge..end)
    }

    /// Records that only one of the evaluation orders of an expression is analysed. Returns the
    /// operation that must precede it if the options require all orders.
    pub(super) fn assume_one_order(&mut self, span: Span) -> Option<Op> {
        self.evaluation_order.get_or_insert(span);
        (self.options.require_all_orders || self.options.loop_sites)
            .then(|| Op::Unsupported { construct: UNSPECIFIED_ORDER.into() })
    }

    /// Records that the operands since `begin`, with the values `left`, and those that have
    /// just been evaluated to `right` are unsequenced.
    pub(super) fn unsequenced(
        &mut self,
        begin: OperandStart,
        (left, right): (&[Val], &[Val]),
        between: OperandBoundary,
        range: Range,
    ) {
        let left_edges = begin.edge..between.right.start;
        if (self.builtins_conflict((&left_edges, left), (&between.right, right))
            || self.builtins_conflict((&between.saves, &[]), (&between.right, &[])))
            && let Some(op) = self.assume_one_order(self.span(range))
        {
            self.emit(op, range);
        }
        if !self.follows_call(begin, between.right.end) {
            return;
        }
        let left = Operand { saves: between.saves, ..self.operand(left_edges, between.node, left) };
        let right = self.operand(between.right, self.cur, right);
        let (node, group, span) = (begin.node, begin.group, self.span(range));
        self.unsequenced.push(Unsequenced { node, group, left, right, span });
    }

    /// Whether inlined builtins conflict: two uses of `va_arg`, an atomic and another memory
    /// access, or a `scanf` and a use of its destination.
    fn builtins_conflict(
        &self,
        (left, left_values): (&Edges<usize>, &[Val]),
        (right, right_values): (&Edges<usize>, &[Val]),
    ) -> bool {
        let among = |found: &[usize], part: &Edges<usize>| {
            found.iter().any(|at| part.start < *at && *at <= part.end)
        };
        let touches = |part: &Edges<usize>| {
            self.graph.edges[part.clone()].iter().any(|edge| {
                !matches!(
                    edge.op,
                    Op::Skip
                        | Op::Assume { .. }
                        | Op::Assign { .. }
                        | Op::Havoc { .. }
                        | Op::Alloc { .. }
                )
            })
        };
        let atomic = |one, other| among(&self.atomic_writes, one) && touches(other);
        // Whether one operand uses a `scanf` destination of the other.
        let uses = |part: &Edges<usize>, values: &[Val], vars: &BTreeSet<VarId>| {
            let is_read = |expr| self.exprs.vars(expr).iter().any(|var| vars.contains(var));
            self.variables_of(values).iter().any(|var| vars.contains(var))
                || self.graph.edges[part.clone()].iter().any(|edge| {
                    edge.op.written().is_some_and(|var| vars.contains(&var))
                        || edge.op.operands().into_iter().any(is_read)
                })
        };
        let scanned = |one: &Edges<usize>, other: &Edges<usize>, values: &[Val]| {
            let scans =
                self.scans.iter().filter(|scan| one.start <= scan.start && scan.end <= one.end);
            scans.into_iter().any(|scan| {
                let written =
                    self.graph.edges[scan.clone()].iter().filter_map(|edge| edge.op.written());
                let vars: BTreeSet<VarId> =
                    written.filter(|var| !self.vars[var.index()].temporary).collect();
                touches(scan) && touches(other) || uses(other, values, &vars)
            })
        };
        (among(&self.lists_read, left) && among(&self.lists_read, right))
            || atomic(left, right)
            || atomic(right, left)
            || scanned(left, right, right_values)
            || scanned(right, left, left_values)
    }

    fn operand(&self, edges: Edges<usize>, end: NodeId, values: &[Val]) -> Operand {
        // Temporaries must not be kept: the newest may be removed, and its id used again.
        let mut globals = self.variables_of(values);
        globals.retain(|var| self.is_shared(*var));
        let in_memory =
            values.iter().any(|value| matches!(value, Val::Aggregate(Place::Memory(_), _)));
        Operand { edges, end, saves: 0..0, globals, in_memory }
    }

    /// The variables that are read when the values are used.
    fn variables_of(&self, values: &[Val]) -> Vec<VarId> {
        let mut vars = Vec::new();
        for value in values {
            match value {
                Val::Int(expr, _) | Val::Aggregate(Place::Memory(expr), _) => {
                    vars.extend(self.exprs.vars(*expr))
                }
                Val::Aggregate(Place::Vars(slots, _), _) => {
                    vars.extend(slots.iter().map(|slot| slot.var))
                }
                Val::Aggregate(Place::Unmodelled(_), _) | Val::Opaque(..) | Val::Void => {}
            }
        }
        vars
    }

    /// Encodes all orders of conflicting operands where possible. Requires memory regions.
    /// `fresh` holds the accesses of functions to their own allocations.
    pub(super) fn resolve_evaluation_order(
        &mut self,
        regions: &[Region],
        fresh: &FxHashSet<usize>,
        live: &[bool],
    ) {
        let noted = std::mem::take(&mut self.unsequenced);
        if noted.is_empty() && self.sorts.is_empty() {
            return;
        }
        let mut direct: FxHashMap<FuncId, Effects> = FxHashMap::default();
        for (at, edge) in
            self.graph.edges.iter().enumerate().filter(|(at, _)| live.get(*at) != Some(&false))
        {
            let func = self.graph.func(edge.src);
            self.add_effects(direct.entry(func).or_default(), at, fresh.contains(&at));
        }
        let mut known = ProgramEffects { regions, live, direct, whole: FxHashMap::default() };
        self.assume_exits_come_first(&noted, &mut known);
        let mut groups: Vec<(usize, Vec<Unsequenced>)> = Vec::new();
        let mut positions: FxHashMap<usize, usize> = FxHashMap::default();
        for found in noted {
            // A group is complete at its last operand, after any nested groups.
            if let Some(at) = positions.remove(&found.group) {
                let (group, mut all) = std::mem::take(&mut groups[at]);
                all.push(found);
                groups.push((group, all));
            } else {
                groups.push((found.group, vec![found]));
            }
            let (group, _) = groups[groups.len() - 1];
            positions.insert(group, groups.len() - 1);
        }
        self.reject_impure_comparators(&mut known);
        for (_, group) in groups {
            let matters: Vec<bool> = group
                .iter()
                .map(|found| {
                    let edges = found.left.edges.start..found.right.edges.end;
                    live[edges].contains(&true) && self.order_matters(found, &mut known)
                })
                .collect();
            let Some(last) = matters.iter().rposition(|matters| *matters) else { continue };
            let begin = group[0].node;
            let next = self.graph.node(self.graph.func(begin), false);
            for edge in &mut self.graph.edges {
                if edge.src == begin {
                    edge.src = next;
                }
            }
            let span = group[matters.iter().position(|matters| *matters).unwrap_or(last)].span;
            if self.explore_orders(&group[..=last], next, &mut known).is_none() {
                let op = self.assume_one_order(span).unwrap_or(Op::Skip);
                self.graph.edge(begin, next, op, span);
            }
        }
    }

    /// Reports the operands that may end the execution before a later operand is checked.
    fn assume_exits_come_first(&mut self, pairs: &[Unsequenced], known: &mut ProgramEffects<'_>) {
        for pair in pairs.iter().filter(|pair| !pair.right.edges.is_empty()) {
            let (_, called) = self.effects_of(&pair.left.edges(), known);
            if !called.callees.is_disjoint(&self.checks.exiting) {
                return self.assumptions.push(
                    "an operand that ends the process is evaluated before those to its right; \
                     gcc evaluates arguments in reverse"
                        .into(),
                );
            }
        }
    }

    /// Whether a function is free of visible side effects, and its transitive callees.
    pub(super) fn is_pure(
        &self,
        func: FuncId,
        known: &mut ProgramEffects<'_>,
    ) -> (bool, BTreeSet<FuncId>) {
        let ProgramEffects { direct, whole, regions, .. } = known;
        let effects = whole.entry(func).or_insert_with(|| closure(func, direct)).clone();
        let own = |region: &RegionId| {
            let Some(region) = regions.get(region.index()) else { return false };
            let is_local = |addr: &u64| {
                let object = self.memory.objects.binary_search_by_key(addr, |object| object.addr);
                object.is_ok_and(|at| match self.memory.objects[at].scope {
                    VarScope::Local(func) => effects.callees.contains(&func),
                    VarScope::Global => false,
                })
            };
            !region.others && region.objects.iter().all(is_local)
        };
        let pure = effects.writes.is_empty()
            && !effects.stores_any
            && effects.clobbers.is_empty()
            && effects.stores.iter().all(own);
        (pure, effects.callees)
    }

    /// The direct effects of `edges`, and those of their callees.
    pub(super) fn effects_of(
        &self,
        edges: &[usize],
        known: &mut ProgramEffects<'_>,
    ) -> (Effects, Effects) {
        let mut own = Effects::default();
        for at in edges.iter().filter(|at| known.live.get(**at) != Some(&false)) {
            // An object allocated by this function may predate the operand.
            self.add_effects(&mut own, *at, false);
        }
        let mut called = Effects::default();
        for callee in &own.callees {
            let ProgramEffects { direct, whole, .. } = known;
            called.add(whole.entry(*callee).or_insert_with(|| closure(*callee, direct)));
        }
        (own, called)
    }

    /// The reads that are deferred until an operand's value is used.
    pub(super) fn late_effects(&self, operand: &Operand) -> Effects {
        let mut late = Effects::default();
        late.reads.extend(&operand.globals);
        late.loads_any = operand.in_memory;
        late
    }

    fn order_matters(&self, found: &Unsequenced, known: &mut ProgramEffects<'_>) -> bool {
        let mut effects = |operand: &Operand| {
            let (mut own, called) = self.effects_of(&operand.edges(), known);
            own.add(&self.late_effects(operand));
            (own, called)
        };
        let ((left, left_called), (right, right_called)) =
            (effects(&found.left), effects(&found.right));
        self.conflict((&left, &left_called), (&right, &right_called), known)
    }

    /// Whether two evaluations conflict, given their direct and callee effects.
    pub(super) fn conflict(
        &self,
        (left, left_called): (&Effects, &Effects),
        (right, right_called): (&Effects, &Effects),
        known: &ProgramEffects<'_>,
    ) -> bool {
        // A callee's locals live for one call only.
        let private = |region: RegionId| {
            let Some(region) = known.regions.get(region.index()) else { return false };
            !region.others
                && region.objects.iter().all(|addr| {
                    // Only the callee reads the variadic argument array.
                    if self.argument_objects.contains(addr) {
                        return true;
                    }
                    let object =
                        self.memory.objects.binary_search_by_key(addr, |object| object.addr);
                    object.is_ok_and(|at| match self.memory.objects[at].scope {
                        VarScope::Local(func) => [left_called, right_called]
                            .iter()
                            .any(|called| called.callees.contains(&func)),
                        VarScope::Global => false,
                    })
                })
        };
        let disturb = |a: &Effects, b: &Effects| {
            a.interferes_with(b, &private) || b.interferes_with(a, &private)
        };
        disturb(left_called, right_called)
            || disturb(left_called, right)
            || disturb(left, right_called)
    }

    /// Whether a variable is visible to other functions. Temporaries that pass structures are
    /// consumed immediately and do not count.
    fn is_shared(&self, var: VarId) -> bool {
        let var = &self.vars[var.index()];
        var.scope == VarScope::Global && !var.temporary
    }

    /// How often an operation reads variables that `effects` writes; at most 2 is reported.
    pub(super) fn conflicting_reads(&self, op: &Op, effects: &Effects) -> usize {
        let is_written = |var| effects.writes.contains(&var) || effects.clobbers.contains(&var);
        let (mut todo, mut count) = (op.operands(), 0);
        while count < 2
            && let Some(expr) = todo.pop()
        {
            match self.exprs.get(expr).kind {
                ExprKind::Var(var) => count += usize::from(is_written(var)),
                _ if self.exprs.vars(expr).into_iter().any(is_written) => {
                    todo.extend(self.exprs.operands(expr))
                }
                _ => {}
            }
        }
        count
    }

    fn add_effects(&self, effects: &mut Effects, edge: usize, fresh: bool) {
        let op = &self.graph.edges[edge].op;
        let counts = |var: &VarId| {
            let name = &*self.vars[var.index()].name;
            self.is_shared(*var) && self.options.ghost_variables.iter().all(|ghost| ghost != name)
        };
        for operand in op.operands() {
            match self.exprs.get(operand).kind {
                ExprKind::Const(_) => {}
                _ => effects.reads.extend(self.exprs.vars(operand).into_iter().filter(counts)),
            }
        }
        effects.writes.extend(op.written().filter(counts));
        match op {
            Op::Load { .. } | Op::Store { .. } | Op::Zero { .. } | Op::Free { .. } if fresh => {}
            Op::Load { region, .. } => {
                effects.loads.insert(*region);
            }
            Op::Store { region, .. } | Op::Zero { region, .. } => {
                effects.stores.insert(*region);
            }
            Op::Free { .. } => effects.stores_any = true,
            Op::Call { callee, .. } => match &self.libc.errno {
                Some(Place::Vars(errno, _)) if self.clobbers_errno(*callee) => {
                    effects.clobbers.insert(errno[0].var);
                }
                _ => {
                    effects.callees.insert(*callee);
                }
            },
            Op::Assign { .. } | Op::Havoc { .. } | Op::Alloc { .. } => {}
            Op::Skip | Op::Assume { .. } | Op::Unsupported { .. } => {}
        }
    }
}

/// The transitive effects of a function, which counts among its own callees.
fn closure(func: FuncId, direct: &FxHashMap<FuncId, Effects>) -> Effects {
    let mut effects = Effects::default();
    let mut todo = vec![func];
    let mut seen: BTreeSet<FuncId> = BTreeSet::new();
    while let Some(func) = todo.pop() {
        if seen.insert(func)
            && let Some(found) = direct.get(&func)
        {
            effects.add(found);
            todo.extend(&found.callees);
        }
    }
    effects.callees = seen;
    effects
}
