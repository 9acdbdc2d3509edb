// SPDX-License-Identifier: Apache-2.0
//! Conflicts between operands with unspecified evaluation order (C11 6.5).
//!
//! The front end evaluates operands from left to right. If a call in one operand writes something that
//! another accesses, all orders are encoded (`permutations`). Where that fails, the expression is an open
//! check; without that check, its order is reported as an assumption.
//!
//! Calls are summarised by mod/ref sets over globals and memory regions. Inputs and allocations
//! commute, being nondeterministic in either order. A function's accesses to its own fresh objects are
//! ignored: another operand must first read their address, which is a conflict.

mod comparators;
mod exits;
mod permutations;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use cfa::{
    Check, Fault, FuncId, Module, NodeId, Object, ObjectId, ObjectOp, Op, Operands, Options,
    Region, RegionId, Scope, Sites, Span, VarId,
};
use cfa_analysis::{Effects, ModRef, Objects, TrackedVariables};
use indexmap::IndexMap;
use rustc_hash::{FxHashMap, FxHashSet};

use self::permutations::{Coverage, Neighbours};
use crate::pipeline::Results;

/// The edges that each expanded copy or fill has become.
pub(crate) type Expansions = BTreeMap<usize, Range<usize>>;

/// The diagnostic for a choice between evaluation orders.
pub const UNSPECIFIED_ORDER: &str = "unspecified order of evaluation";

/// The evaluations whose order C leaves unspecified.
#[derive(Clone, Default)]
pub struct Sequencing {
    /// The pairs of unsequenced evaluations that involve a call, in the order in which their
    /// evaluation ends.
    pub pairs: Vec<Unsequenced>,
    /// The edges of all unsequenced operands, also of those without calls.
    pub edges: Vec<cfa::UnsequencedEdges>,
    /// The models of `qsort` and `bsearch` that are called, each with its variant for any order.
    pub sorts: Vec<(FuncId, FuncId)>,
    /// The functions that end the process or call `longjmp`, if what follows is checked.
    pub exiting: BTreeSet<FuncId>,
    /// The names of the functions with a body that do not return.
    pub noreturn: FxHashSet<Arc<str>>,
    /// The arrays that pass variadic arguments, which only the callee reads.
    pub argument_arrays: FxHashSet<ObjectId>,
    /// The variable `errno`, and the function that sets it to any value. Two such calls commute.
    pub errno: Option<(VarId, FuncId)>,
    /// The globals for instrumentation, whose accesses cause no conflict.
    pub ghost_state: Vec<VarId>,
}

impl Sequencing {
    /// Records that the edges `right` of an operand are unsequenced with the edges `left` of all
    /// earlier operands. Does nothing if either range is empty.
    pub fn note_edges(&mut self, left: Range<usize>, right: Range<usize>) {
        if !left.is_empty() && !right.is_empty() {
            self.edges.push(cfa::UnsequencedEdges { left, right, is_order_assumed: false });
        }
    }
}

/// Two unsequenced evaluations, of which one contains a call, or the first may not reach its end.
#[derive(Clone)]
pub struct Unsequenced {
    /// The start of the first evaluation.
    pub node: NodeId,
    /// Identifies the operator, call or operator chain that the two evaluations belong to.
    pub group: usize,
    /// All operands of the group before `right`.
    pub left: Operand,
    /// The next operand.
    pub right: Operand,
    /// The source span of the expression to which the operands belong.
    pub span: Span,
    /// Whether the operands are the sides of an assignment. gcc evaluates the left one between the arguments of a call
    /// on the right and that call.
    pub is_assignment: bool,
    /// Whether an operand has a call that is expanded in place, such as an atomic builtin.
    pub has_inlined_call: bool,
    /// The edges of the left operand after which it ends the process or jumps away.
    pub departures: Vec<usize>,
}

/// The evaluation of one operand, or of all that precede another.
#[derive(Clone)]
pub struct Operand {
    /// The indices of the operand's edges.
    pub edges: Range<usize>,
    /// The node at which the operand ends.
    pub end: NodeId,
    /// The edges that save the operand's value before a later operand overwrites it.
    pub saves: Range<usize>,
    /// The global variables that are read when the operand's value is used.
    pub globals: Vec<VarId>,
    /// Whether the operand's value is read from memory when it is used.
    pub in_memory: bool,
}

/// The effects of some edges: their own, and those of the functions that they call.
#[derive(Default)]
struct Footprint {
    own: Effects,
    called: Effects,
}

/// The state of the pass that finds operands whose unspecified evaluation order matters, as in
/// `f() + g()`, and encodes the alternative orders.
struct Orders<'m> {
    module: &'m mut Module,
    sequencing: &'m Sequencing,
    sites: &'m mut Sites,
    regions: &'m [Region],
    expansions: &'m Expansions,
    scratch: &'m FxHashSet<VarId>,
    /// The edges that were unreachable when the regions were computed.
    dead: Vec<bool>,
    /// The global variables through which calls in different operands can affect each other.
    shared: TrackedVariables,
    mod_ref: ModRef,
    /// The transitive effects that have been asked for, by component of the call graph.
    summaries: FxHashMap<u32, Effects>,
    neighbours: Neighbours,
    /// How each conflict of evaluation orders was resolved, keyed by the edges of the right operand
    /// of a pair.
    resolutions: FxHashMap<Range<usize>, Resolution>,
    /// Whether the operands' own accesses in the current group count like those of a callee.
    has_inlined_call: bool,
    assumed: Assumed,
}

/// The evaluation orders that the pass has left unexplored, and on which the results therefore rest
/// as assumptions.
#[derive(Default)]
pub(crate) struct Assumed {
    /// The first expression of which only one order is analysed.
    pub one_order: Option<Span>,
    /// The first expression whose operands are analysed in all orders, but not interleaved.
    pub whole_operands: Option<Span>,
    /// Whether an operand may end the process before a later one is checked.
    pub exits_come_first: bool,
    /// The operands that are not analysed in both orders.
    pub unsequenced: Vec<cfa::UnsequencedEdges>,
}

/// What the pass has done about the orders of some operands that conflict.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Resolution {
    /// The right operand comes first in some order.
    RightFirst,
    /// The right operand never comes first, but no order that is left out changes a result.
    Permuted,
    LeftToRight,
}

/// Whether an expression whose orders of evaluation are not covered is an open check, and not an assumption or unsupported.
pub fn checks_orders(options: &Options) -> bool {
    options.faults.contains(&Fault::UncheckedOrder)
        && !options.require_all_orders
        && !options.loop_sites
}

/// Where the evaluation order of operands matters, as it may in `f() + g()`, adds a
/// nondeterministic choice among the orders if possible, and returns what remains assumed. With
/// `Options::loop_sites`, no orders are added. A remaining conflict is unsupported if the options
/// require all orders. The `scratch` variables carry no value from one operand to another.
pub(crate) fn resolve(
    module: &mut Module,
    sequencing: &Sequencing,
    sites: &mut Sites,
    Results { partition, expansions, scratch, hardware, provenance, .. }: &mut Results,
    options: &Options,
) -> Assumed {
    if sequencing.pairs.is_empty() && sequencing.sorts.is_empty() {
        return Assumed { unsequenced: sequencing.edges.clone(), ..Assumed::default() };
    }
    // The calls that run handlers are no part of an operand.
    let dispatchers = hardware.dispatchers();
    let shared = TrackedVariables::new(module, |var| {
        is_shared(&module.vars[var.index()]) && !sequencing.ghost_state.contains(&var)
    });
    let mut direct = vec![Effects::default(); module.funcs.len()];
    let mut dead = vec![true; module.graph.edges.len()];
    for at in module.reachable_edges() {
        dead[at] = false;
        let func = module.func_of(at);
        if sequencing.errno.is_none_or(|(_, clobber)| clobber != func)
            && !dispatchers.contains(&func)
        {
            let (effects, op) = (&mut direct[func.index()], &module.graph.edges[at].op);
            effects.add_variables(&module.exprs, op, &shared);
            // No other function can observe an access to memory that this activation has allocated.
            if !partition.fresh.contains(&at) {
                add_accesses(effects, module, op);
            }
        }
    }
    // Conflicts are decided by regions, so the summaries need not carry the sets of objects.
    for effects in &mut direct {
        (effects.used_objects, effects.written_objects) = (Objects::default(), Objects::default());
    }
    let mut pass = Orders {
        module,
        sequencing,
        sites,
        regions: &partition.regions,
        expansions,
        scratch,
        dead,
        shared,
        mod_ref: ModRef::from_direct(direct),
        summaries: FxHashMap::default(),
        neighbours: Neighbours::default(),
        resolutions: FxHashMap::default(),
        has_inlined_call: false,
        assumed: Assumed::default(),
    };
    pass.choose_sorting_models(provenance);
    // A group is complete at its last operand, after any nested groups.
    let mut groups: IndexMap<usize, (usize, Vec<&Unsequenced>)> = IndexMap::new();
    for (position, pair) in sequencing.pairs.iter().enumerate() {
        let (last, pairs) = groups.entry(pair.group).or_default();
        *last = position;
        pairs.push(pair);
    }
    groups.sort_by_cached_key(|_, (last, _)| *last);
    for (_, group) in groups.values() {
        let func = pass.module.graph.func(group[0].node);
        let is_checked = checks_orders(options) && !pass.module.is_model(func);
        pass.has_inlined_call = group.iter().any(|pair| pair.has_inlined_call);
        pass.resolve_group(group, options, is_checked);
        group.iter().for_each(|pair| pass.resolve_exit(pair, is_checked));
    }
    let mut unsequenced = sequencing.edges.clone();
    unsequenced.retain_mut(|operands| {
        let resolution = pass.resolutions.get(&operands.right).copied();
        operands.is_order_assumed = resolution == Some(Resolution::LeftToRight);
        resolution != Some(Resolution::RightFirst)
    });
    Assumed { unsequenced, ..pass.assumed }
}

/// Whether a variable is visible to other functions. Temporaries that pass structures are consumed
/// immediately and do not count.
pub fn is_shared(var: &cfa::Var) -> bool {
    var.scope == Scope::Global && !var.temporary
}

/// The region that stands for the lifetimes of all objects and streams. A test whether one is valid reads it.
fn lifetimes() -> RegionId {
    RegionId::new(i32::MAX as usize)
}

/// Adds the `effects` of an operation on memory.
fn add_accesses(effects: &mut Effects, module: &Module, op: &Op) {
    effects.add_except_variables(&module.exprs, op);
    let tests_lifetime = matches!(
        op.as_object(),
        Some(ObjectOp::Check(Check::Access { .. } | Check::Stream(_) | Check::Passable(_)))
    );
    effects.loads.extend(tests_lifetime.then(lifetimes));
}

impl Orders<'_> {
    /// Resolves the evaluation orders of one group of operands. If the group `is_checked`, the orders that are left
    /// out leave a check open.
    fn resolve_group(&mut self, group: &[&Unsequenced], options: &Options, is_checked: bool) {
        let matters = Vec::from_iter(group.iter().map(|pair| self.order_matters(pair)));
        let Some(last) = matters.iter().rposition(|&matters| matters) else { return };
        let span = group[matters.iter().position(|&matters| matters).unwrap_or(last)].span;
        let begin = group[0].node;
        let next = self.neighbours.split(&mut self.module.graph, begin);
        let pairs = &group[..=last];
        let explored =
            if options.loop_sites { None } else { self.explore_orders(pairs, next, is_checked) };
        for (position, pair) in (1..).zip(pairs) {
            let resolution = match &explored {
                Some((_, leaders)) if leaders.contains(&position) => Resolution::RightFirst,
                Some(_) => Resolution::Permuted,
                None => Resolution::LeftToRight,
            };
            self.resolutions.insert(pair.right.edges.clone(), resolution);
        }
        match explored {
            Some((Coverage::All, _)) => {}
            Some((Coverage::WholeOperands, _)) => {
                _ = self.assumed.whole_operands.get_or_insert(span)
            }
            Some((Coverage::Partial, _)) => self.leave_open(begin, span),
            None => {
                let op = match options.require_all_orders || options.loop_sites {
                    true => Op::Unsupported { construct: UNSPECIFIED_ORDER.into() },
                    false => Op::Skip,
                };
                self.module.graph.edge(begin, next, op, span);
                if is_checked {
                    self.leave_open(begin, span);
                } else {
                    self.assumed.one_order.get_or_insert(span);
                }
            }
        }
    }

    /// Inserts the open check of the expression at `span`, which starts at `node`.
    fn leave_open(&mut self, node: NodeId, span: Span) {
        let next = self.neighbours.split(&mut self.module.graph, node);
        let (fault, cond) = (Fault::UncheckedOrder, self.module.exprs.truth_const(true));
        let guard = Check::Guard { fault, span, cond, operands: Operands::None, is_fatal: false };
        self.module.graph.edge(node, next, guard.into(), span);
    }

    fn order_matters(&mut self, pair: &Unsequenced) -> bool {
        if !self.dead[pair.left.edges.start..pair.right.edges.end].contains(&false) {
            return false;
        }
        let [left, right] = [&pair.left, &pair.right].map(|operand| {
            let mut footprint = self.operand(operand);
            footprint.own.add(&self.late_effects(operand));
            footprint
        });
        self.conflict(&left, &right)
    }

    fn operand(&mut self, operand: &Operand) -> Footprint {
        let mut edges = Vec::from_iter(operand.edges.clone().chain(operand.saves.clone()));
        edges.extend(
            self.expansions.range(operand.edges.clone()).flat_map(|(_, more)| more.clone()),
        );
        self.footprint(&edges)
    }

    fn footprint(&mut self, edges: &[usize]) -> Footprint {
        let mut footprint = Footprint::default();
        for &at in edges.iter().filter(|&&at| self.dead.get(at) != Some(&true)) {
            let (exprs, op) = (&self.module.exprs, &self.module.graph.edges[at].op);
            footprint.own.add_variables(exprs, op, &self.shared);
            // An object allocated by this function may predate the operand.
            add_accesses(&mut footprint.own, self.module, op);
        }
        for &callee in &footprint.own.callees {
            if footprint.called.callees.contains(&callee) {
                continue;
            }
            let summary = self.summaries.entry(self.mod_ref.call_graph().component(callee));
            footprint.called.add(summary.or_insert_with(|| self.mod_ref.of_calls([callee])));
        }
        footprint
    }

    /// The reads of globals and memory that happen only when the value of `operand` is used, after
    /// its edges, such as the read of `g` in `g + f()`.
    fn late_effects(&self, operand: &Operand) -> Effects {
        let mut late = Effects::default();
        late.reads.extend(&operand.globals);
        if operand.in_memory {
            late.loads.extend((0..self.regions.len()).map(RegionId::new));
        }
        late
    }

    /// Whether a region has only declared objects that satisfy a predicate.
    fn has_only(&self, region: RegionId, accepts: impl Fn(ObjectId, &Object) -> bool) -> bool {
        let (region, objects) = (&self.regions[region.index()], &self.module.objects);
        !region.others && region.objects.iter().all(|&id| accepts(id, &objects[id.index()]))
    }

    /// Whether the order of two evaluations matters because one changes what the other accesses,
    /// with at least one of the two accesses inside a called function.
    fn conflict(&self, left: &Footprint, right: &Footprint) -> bool {
        self.changes(left, right) || self.changes(right, left)
    }

    /// Whether `left` changes what `right` accesses, with at least one of the two accesses inside a called function.
    fn changes(&self, left: &Footprint, right: &Footprint) -> bool {
        // A callee's locals live for one call only.
        let is_private = |region: RegionId| {
            region != lifetimes()
                && self.has_only(region, |id, object| match object.scope {
                    _ if self.sequencing.argument_arrays.contains(&id) => true,
                    Scope::Local(func) => {
                        [left, right].iter().any(|it| it.called.callees.contains(&func))
                    }
                    Scope::Global => false,
                })
        };
        // The checks of a library call, and its release of an object, are operations of the caller.
        (left.own.frees || left.own.closes) && right.own.loads.contains(&lifetimes())
            || self.disturbs(&left.called, &right.called, &is_private)
            || self.disturbs(&left.called, &right.own, &is_private)
            || self.disturbs(&left.own, &right.called, &is_private)
            || self.has_inlined_call && self.disturbs(&left.own, &right.own, &is_private)
    }

    /// The variable `errno`, if `effects` include a call that sets it to an arbitrary value.
    fn clobbered(&self, effects: &Effects) -> Option<VarId> {
        let (errno, clobber) = self.sequencing.errno?;
        effects.callees.contains(&clobber).then_some(errno)
    }

    /// Whether `writer` changes something that `other` accesses, outside of the private regions.
    fn disturbs(
        &self,
        writer: &Effects,
        other: &Effects,
        is_private: &dyn Fn(RegionId) -> bool,
    ) -> bool {
        let mut written = writer.writes.iter().copied().chain(self.clobbered(writer));
        let mut stored = writer.stores.iter().filter(|&&region| !is_private(region));
        let mut accessed = other.loads.iter().chain(&other.stores);
        written.any(|var| other.reads.contains(&var) || other.writes.contains(&var))
            || stored.any(|region| other.loads.contains(region) || other.stores.contains(region))
            || writer.frees && (other.frees || accessed.any(|&region| !is_private(region)))
            || writer.closes && other.loads.contains(&lifetimes())
    }
}
