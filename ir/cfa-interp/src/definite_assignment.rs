// SPDX-License-Identifier: Apache-2.0
//! Definite-assignment analysis, which limits run-time initialisation checks to reads that need
//! them.
//!
//! An intraprocedural forward data-flow analysis. Assignments to locals propagate poison. Variables
//! assembled from parts (structures in one register) are tracked per bit.

use std::collections::BTreeSet;

use cfa::Program;
use cfa::ids::{EdgeId, ExprId, FuncId, NodeId, VarId};
use cfa::ir::{BinOp, ExprKind, HavocOrigin, Op, Scope};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::variables::Variables;
use crate::{Setup, Storage};

/// The data-flow facts at a location: a bit set of the function's definitely initialised variables,
/// followed by a mask of initialised bits for each variable that is tracked per bit.
type Set = Vec<u64>;

/// The mask of a fully initialised value. Bits above the width of a type always count as
/// initialised.
const ALL: u64 = u64::MAX;

fn contains(set: &Set, at: usize) -> bool {
    set[at / 64] >> (at % 64) & 1 == 1
}

fn change(set: &mut Set, at: usize, member: bool) {
    if member {
        set[at / 64] |= 1 << (at % 64);
    } else {
        set[at / 64] &= !(1 << (at % 64));
    }
}

/// The result of definite-assignment analysis: which reads may see uninitialised variables, and so
/// need a test at run time.
pub(crate) struct DefiniteAssignment<'s> {
    setup: &'s Setup<'s>,
    /// Variables that need an initialisation flag.
    pub(crate) flagged: FxHashSet<VarId>,
    /// Locals that only copy bytes within memory; a load may poison them.
    pub(crate) carriers: FxHashSet<VarId>,
    /// Reads of possibly uninitialised variables.
    maybe_uninit: FxHashSet<(EdgeId, VarId)>,
    /// Edges that use only the initialised bits of possibly uninitialised variables.
    complete: FxHashSet<EdgeId>,
    /// Functions that may return poison.
    pub(crate) no_result: FxHashSet<FuncId>,
}

impl<'s> DefiniteAssignment<'s> {
    pub(crate) fn new(program: &Program, variables: &Variables, setup: &'s Setup<'s>) -> Self {
        let mut result = DefiniteAssignment {
            setup,
            flagged: FxHashSet::default(),
            carriers: FxHashSet::default(),
            maybe_uninit: FxHashSet::default(),
            complete: FxHashSet::default(),
            no_result: FxHashSet::default(),
        };
        if setup.storage == Storage::Poison {
            result.carriers = carriers(program, variables);
        }
        result.flagged.extend(maybe_uninit_globals(program, setup));
        let mut nodes: Vec<Vec<NodeId>> = vec![Vec::new(); program.funcs.len()];
        for node in program.node_ids() {
            nodes[program.node(node).func.index()].push(node);
        }
        let mut receivers: Vec<Vec<FuncId>> = vec![Vec::new(); program.funcs.len()];
        for edge in &program.edges {
            if let Op::Call { callee, result: Some(_), .. } = edge.op {
                receivers[callee.index()].push(program.node(edge.src).func);
            }
        }
        // Poisoned results propagate to the callers that receive them. Small functions come first,
        // since they tend to be the callees, and are cheap to repeat.
        let by_size = |func: FuncId| (nodes[func.index()].len(), func);
        let mut open = BTreeSet::from_iter((0..program.funcs.len()).map(FuncId::new).map(by_size));
        while let Some((_, func)) = open.pop_first() {
            if program.func(func).body.is_none() {
                continue;
            }
            let (nodes, was_poisoned) = (&nodes[func.index()], result.no_result.contains(&func));
            Flow::new(program, variables, func, nodes).run(program, &mut result, nodes);
            if !was_poisoned && result.no_result.contains(&func) {
                open.extend(receivers[func.index()].iter().copied().map(by_size));
            }
        }
        result
    }

    /// Whether the edge reads possibly uninitialised variables, but is known to use only their
    /// initialised bits.
    pub(crate) fn is_complete(&self, edge: EdgeId) -> bool {
        self.complete.contains(&edge)
    }

    /// Whether the variable may be uninitialised when the edge reads it.
    pub(crate) fn is_maybe_uninit(&self, program: &Program, edge: EdgeId, var: VarId) -> bool {
        match program.var(var).scope {
            Scope::Global => self.flagged.contains(&var),
            Scope::Local(_) => self.maybe_uninit.contains(&(edge, var)),
        }
    }
}

/// Whether a havoc initialises its variable. Otherwise its value is poison.
pub(crate) fn gives_value(origin: &HavocOrigin, setup: &Setup<'_>) -> bool {
    match origin {
        HavocOrigin::Nondet { .. }
        | HavocOrigin::Output { .. }
        | HavocOrigin::External(_)
        | HavocOrigin::LeakedObject(_) => true,
        HavocOrigin::Uninitialised | HavocOrigin::Placement | HavocOrigin::Padding => {
            setup.storage == Storage::Inputs
        }
        HavocOrigin::Unmodelled { .. } => setup.chooses_unmodelled,
        HavocOrigin::ForeignTarget => false,
        HavocOrigin::NanBits => setup.nans.is_some(),
    }
}

/// The right-hand side of `op`, if `op` assigns to a local an expression that cannot fail. Such an
/// assignment passes poison on instead of ending the run.
pub(crate) fn lazy_value(program: &Program, op: &Op) -> Option<ExprId> {
    let Op::Assign { var, value } = op else { return None };
    let is_local = matches!(program.var(*var).scope, Scope::Local(_));
    (is_local && program.exprs.is_total(*value)).then_some(*value)
}

/// The variable whose value the operation stores as it is.
pub(crate) fn stored_copy(program: &Program, op: &Op) -> Option<VarId> {
    let Op::Store { value, .. } = op else { return None };
    match program.exprs.get(*value).kind {
        ExprKind::Var(var) => Some(var),
        _ => None,
    }
}

/// Local variables that are loaded and otherwise only stored as they are.
fn carriers(program: &Program, variables: &Variables) -> FxHashSet<VarId> {
    let mut loaded = FxHashSet::default();
    let mut other: FxHashSet<VarId> = FxHashSet::default();
    for edge in &program.edges {
        if let Op::Load { var, .. } = &edge.op
            && !program.is_shadow(&edge.op)
            && matches!(program.var(*var).scope, Scope::Local(_))
        {
            loaded.insert(*var);
        }
        match (&edge.op, stored_copy(program, &edge.op)) {
            (Op::Store { addr, .. }, Some(_)) => other.extend(variables.of(*addr)),
            _ => other.extend(variables.read_by(&edge.op)),
        }
    }
    for function in &program.funcs {
        other.extend(function.ret);
    }
    loaded.retain(|var| !other.contains(var));
    loaded
}

/// Globals that the straight-line start-up code does not assign, or that may be poisoned later.
fn maybe_uninit_globals(program: &Program, setup: &Setup<'_>) -> impl Iterator<Item = VarId> {
    let mut assigned = FxHashSet::default();
    let mut at = program.entry;
    let mut steps = 0;
    while let [only] = program.node(at).leaving[..]
        && steps < program.edges.len()
    {
        steps += 1;
        let edge = program.edge(only);
        if matches!(edge.op, Op::Call { .. } | Op::Unsupported { .. }) {
            break;
        }
        assigned.extend(edge.op.written());
        at = edge.dst;
    }
    for edge in &program.edges {
        if let Op::Havoc { var, origin } = &edge.op
            && !gives_value(origin, setup)
        {
            assigned.remove(var);
        }
    }
    let global = |var: &VarId| program.var(*var).scope == Scope::Global;
    (0..program.vars.len())
        .map(VarId::new)
        .filter(move |var| global(var) && !assigned.contains(var))
}

/// The definite-assignment data-flow analysis of one function.
struct Flow<'v> {
    variables: &'v Variables,
    func: FuncId,
    positions: FxHashMap<VarId, usize>,
    /// The index of the mask of each variable tracked per bit.
    masks: FxHashMap<VarId, usize>,
    words: usize,
}

impl<'v> Flow<'v> {
    fn new(program: &Program, variables: &'v Variables, func: FuncId, nodes: &[NodeId]) -> Self {
        let mut positions = FxHashMap::default();
        let mut add = |var: VarId| {
            if program.var(var).scope == Scope::Local(func) {
                let next = positions.len();
                positions.entry(var).or_insert(next);
            }
        };
        for &node in nodes {
            for &edge in &program.node(node).leaving {
                variables.read_by(&program.edge(edge).op).for_each(&mut add);
            }
        }
        program.func(func).ret.into_iter().for_each(&mut add);
        let bits = positions.len().div_ceil(64);
        let mut masks = FxHashMap::default();
        for &node in nodes {
            for &edge in &program.node(node).leaving {
                if let Op::Assign { var, value } = program.edge(edge).op
                    && positions.contains_key(&var)
                    && matches!(
                        program.exprs.get(value).kind,
                        ExprKind::Binary(BinOp::BitOr | BinOp::BitAnd, ..)
                    )
                    && variables.of(value).contains(&var)
                {
                    let next = bits + masks.len();
                    masks.entry(var).or_insert(next);
                }
            }
        }
        let words = bits + masks.len();
        Flow { variables, func, positions, masks, words }
    }

    /// The mask of the bits of `var` that are definitely initialised according to the facts `set`.
    fn known_bits(
        &self,
        program: &Program,
        result: &DefiniteAssignment<'_>,
        set: &Set,
        var: VarId,
    ) -> u64 {
        if program.var(var).scope == Scope::Global {
            return if result.flagged.contains(&var) { 0 } else { ALL };
        }
        match (self.masks.get(&var), self.positions.get(&var)) {
            (Some(&word), _) => set[word],
            (None, Some(&at)) if !contains(set, at) => 0,
            _ => ALL,
        }
    }

    fn learn(&self, set: &mut Set, var: VarId, known: u64) {
        if let Some(&word) = self.masks.get(&var) {
            set[word] = known;
        }
        if let Some(&at) = self.positions.get(&var) {
            change(set, at, known == ALL);
        }
    }

    /// The mask of the bits of the expression `id` that do not depend on possibly uninitialised
    /// bits, according to the facts `set`.
    fn known(
        &self,
        program: &Program,
        result: &DefiniteAssignment<'_>,
        set: &Set,
        id: ExprId,
    ) -> u64 {
        if self.all_known(program, result, id, set) {
            return ALL;
        }
        self.known_of(program, result, set, id, &mut FxHashMap::default())
    }

    fn known_of(
        &self,
        program: &Program,
        result: &DefiniteAssignment<'_>,
        set: &Set,
        id: ExprId,
        memo: &mut FxHashMap<ExprId, u64>,
    ) -> u64 {
        if let Some(&known) = memo.get(&id) {
            return known;
        }
        let exprs = &program.exprs;
        let expr = exprs.get(id);
        let mut of = |id: ExprId| self.known_of(program, result, set, id, memo);
        let above = |bits: u32| if bits >= 64 { 0 } else { ALL << bits };
        let constant = |id: ExprId| exprs.as_const(id).map(|value| value as u64);
        let known = match expr.kind {
            ExprKind::Const(_) => ALL,
            ExprKind::Var(var) => self.known_bits(program, result, set, var),
            _ if self.all_known(program, result, id, set) => ALL,
            ExprKind::Binary(BinOp::BitAnd, a, b) => match constant(b) {
                Some(mask) => of(a) | !mask,
                None => of(a) & of(b),
            },
            ExprKind::Binary(BinOp::BitOr | BinOp::BitXor, a, b) => of(a) & of(b),
            ExprKind::Binary(BinOp::Shl, a, b) => match constant(b) {
                Some(amount) if amount < 64 => {
                    of(a) << amount | !(ALL << amount) | above(expr.ty.bits)
                }
                _ => 0,
            },
            ExprKind::Binary(BinOp::Shr, a, b) if !expr.ty.signed => match constant(b) {
                Some(amount) if amount < 64 => of(a) >> amount | !(ALL >> amount),
                _ => 0,
            },
            ExprKind::Cast(a) => {
                let from = exprs.ty(a);
                let known = of(a);
                // The bits above a signed value are copies of the highest one.
                let sign_is_known = !from.signed || known >> (from.bits - 1) & 1 == 1;
                let known = if sign_is_known { known } else { known & !above(from.bits) };
                known | above(expr.ty.bits)
            }
            _ if exprs.operands(id).all(|operand| of(operand) == ALL) => ALL,
            _ => 0,
        };
        memo.insert(id, known);
        known
    }

    /// Solves the definite-assignment analysis of the function, whose locations are `nodes`. Adds
    /// to `result` the possibly uninitialised reads, and whether the function may return without a
    /// value.
    fn run(&self, program: &Program, result: &mut DefiniteAssignment<'_>, nodes: &[NodeId]) {
        let body = program.func(self.func).body.expect("it has a body");
        let mut params: Set = vec![0; self.words];
        for param in &program.func(self.func).params {
            self.learn(&mut params, *param, ALL);
        }
        // Facts are stored only at join nodes.
        let mut known: FxHashMap<NodeId, Set> = FxHashMap::default();
        let mut todo: BTreeSet<(u32, NodeId)> = BTreeSet::new();
        // Entries and exits count as join nodes.
        let is_join = |node: NodeId| {
            program.node(node).entering.len() != 1
                || [body.entry, body.exit, program.entry].contains(&node)
        };
        let mut begin = |node: NodeId, set: Set, known: &mut FxHashMap<NodeId, Set>| {
            known.insert(node, set);
            todo.insert((program.node(node).rpo, node));
        };
        if self.func == program.main {
            begin(program.entry, vec![0; self.words], &mut known);
        }
        if program.entry != body.entry {
            begin(body.entry, params, &mut known);
        }
        while let Some((_, start)) = todo.pop_first() {
            let mut branches = vec![(start, known[&start].clone())];
            while let Some((mut node, mut set)) = branches.pop() {
                loop {
                    let leaving = &program.node(node).leaving;
                    let Some(&last) = leaving.last() else { break };
                    if leaving.len() == 2 {
                        let other = program.edge(leaving[0]).dst;
                        if self.arrive(program, &mut known, &mut todo, other, &set, is_join(other))
                        {
                            branches.push((other, set.clone()));
                        }
                    }
                    self.apply(program, result, last, &mut set);
                    let next = program.edge(last).dst;
                    if !self.arrive(program, &mut known, &mut todo, next, &set, is_join(next)) {
                        break;
                    }
                    node = next;
                }
            }
        }
        // Collect the reads at the fixpoint.
        for &node in nodes {
            let Some(set) = known.get(&node) else { continue };
            self.collect(program, result, node, set.clone(), &is_join);
        }
        if let Some(ret) = program.func(self.func).ret
            && known.get(&body.exit).is_some_and(|set| !contains(set, self.positions[&ret]))
        {
            result.flagged.insert(ret);
            result.no_result.insert(self.func);
        }
    }

    /// At a join node, intersects `set` with the facts in `known`, adds the node to `todo` if they
    /// changed, and returns `false`. At any other node returns `true`: the caller must continue
    /// along the path itself.
    fn arrive(
        &self,
        program: &Program,
        known: &mut FxHashMap<NodeId, Set>,
        todo: &mut BTreeSet<(u32, NodeId)>,
        node: NodeId,
        set: &Set,
        is_join: bool,
    ) -> bool {
        if !is_join {
            return true;
        }
        match known.get_mut(&node) {
            None => {
                known.insert(node, set.clone());
                todo.insert((program.node(node).rpo, node));
            }
            Some(old) => {
                let mut changed = false;
                for (old, new) in old.iter_mut().zip(set) {
                    changed |= *old & !new != 0;
                    *old &= new;
                }
                if changed {
                    todo.insert((program.node(node).rpo, node));
                }
            }
        }
        false
    }

    /// Updates `set`, the definitely initialised variables and bits, with the effect of `edge`.
    fn apply(
        &self,
        program: &Program,
        result: &DefiniteAssignment<'_>,
        edge: EdgeId,
        set: &mut Set,
    ) {
        let op = &program.edge(edge).op;
        let (var, has_value) = match op {
            Op::Assign { var, .. } => {
                let known = lazy_value(program, op)
                    .map_or(ALL, |value| self.known(program, result, set, value));
                return self.learn(set, *var, known);
            }
            Op::Havoc { var, origin } => (*var, gives_value(origin, result.setup)),
            Op::Load { var, .. } => (*var, !result.carriers.contains(var)),
            Op::Alloc { var, size, .. } => (*var, self.all_known(program, result, *size, set)),
            Op::Call { callee, result: Some(var), .. } => {
                (*var, !result.no_result.contains(callee))
            }
            _ => return,
        };
        self.learn(set, var, if has_value { ALL } else { 0 });
    }

    /// Whether all variables of `expr` are definitely and fully initialised according to `set`.
    fn all_known(
        &self,
        program: &Program,
        result: &DefiniteAssignment<'_>,
        expr: ExprId,
        set: &Set,
    ) -> bool {
        self.variables.of(expr).iter().all(|&var| self.known_bits(program, result, set, var) == ALL)
    }

    /// Collects possibly uninitialised reads up to the next join nodes.
    fn collect(
        &self,
        program: &Program,
        result: &mut DefiniteAssignment<'_>,
        start: NodeId,
        set: Set,
        is_join: &impl Fn(NodeId) -> bool,
    ) {
        let mut branches = vec![(start, set)];
        while let Some((mut node, mut set)) = branches.pop() {
            loop {
                let leaving = &program.node(node).leaving;
                for &edge in leaving {
                    for var in self.variables.read_by(&program.edge(edge).op) {
                        if let Some(&at) = self.positions.get(&var)
                            && !contains(&set, at)
                        {
                            result.flagged.insert(var);
                            result.maybe_uninit.insert((edge, var));
                        }
                    }
                    let value = match &program.edge(edge).op {
                        Op::Assume { cond, .. } if program.exprs.is_total(*cond) => Some(*cond),
                        op => lazy_value(program, op),
                    };
                    if let Some(value) = value
                        && !self.all_known(program, result, value, &set)
                    {
                        // An earlier analysis of the function may have known more.
                        if self.known(program, result, &set, value) == ALL {
                            result.complete.insert(edge);
                        } else {
                            result.complete.remove(&edge);
                        }
                    }
                }
                let Some(&last) = leaving.last() else { break };
                if leaving.len() == 2 && !is_join(program.edge(leaving[0]).dst) {
                    branches.push((program.edge(leaving[0]).dst, set.clone()));
                }
                self.apply(program, result, last, &mut set);
                node = program.edge(last).dst;
                if is_join(node) {
                    break;
                }
            }
        }
    }
}
