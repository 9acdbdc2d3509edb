// SPDX-License-Identifier: Apache-2.0
//! What a pass records, and which guards that proves.

use std::collections::BTreeSet;

use cfa::{
    Check, CheckedModule, EdgeId, Fault, FuncId, FunctionRole, ListedGuard, Module, NodeId,
    ObjectOp, Op, Operands, PointId, Span, Subject,
};
use cfa_analysis::Interference;
use cpa_core::domain::{Alarms, Cause, Cfg, Known, Loss, Origin};
use fixedbitset::FixedBitSet;
use itertools::Itertools;
use numeric::Interval;
use rustc_hash::{FxHashMap, FxHashSet};
use serde::{Deserialize, Serialize};

use crate::blocks::Functions;
use crate::erased::State;
use crate::self_check::Induction;

/// A check that is not proved.
#[derive(Clone, Debug)]
pub struct Alarm {
    /// Why the proof failed.
    pub cause: Cause,
    /// What holds at the check, as a phrase such as "offset in [0, 67], 4 bytes, object `out` of 64
    /// bytes". Empty if nothing is known.
    pub known: String,
    /// What is known about the values at the check, in numeric form.
    pub values: Known,
    /// The store, call or release at which the analysis has lost what the check needs.
    pub origin: Option<Span>,
    /// The status of the check for each possible call of the enclosing function. Filled only if the
    /// function is so small that each call was analysed separately.
    pub calls: Vec<CallStatus>,
}

/// Whether a check is proved for one particular call of the enclosing function.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CallStatus {
    /// The source span of the call.
    pub span: Span,
    /// Whether no execution violates the check during that call.
    pub is_proved: bool,
}

impl Alarm {
    /// An alarm about which nothing more is known.
    pub fn new(cause: Cause) -> Self {
        Self {
            cause,
            known: String::new(),
            values: Known::Nothing,
            origin: None,
            calls: Vec::new(),
        }
    }

    /// Combines the alarms of two unproved guards of the same check.
    #[must_use]
    pub fn with(mut self, other: &Self) -> Self {
        if !matches!(other.values, Known::Nothing) {
            self.values = self.values.join(other.values);
        }
        if !self.calls.iter().map(|call| call.span).eq(other.calls.iter().map(|call| call.span)) {
            self.calls.clear();
        }
        for (ours, theirs) in self.calls.iter_mut().zip(&other.calls) {
            ours.is_proved &= theirs.is_proved;
        }
        self
    }
}

/// An alarm in the raw form in which a domain reports it, before it is turned into an `Alarm` with
/// text and spans.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Raised {
    pub(crate) cause: Cause,
    pub(crate) known: Known,
    /// The store from which an operand has its range.
    pub(crate) store: Option<EdgeId>,
}

impl Raised {
    fn join(self, other: Self) -> Self {
        Self {
            cause: self.cause.max(other.cause),
            known: self.known.join(other.known),
            store: self.store.or(other.store),
        }
    }

    fn alarm(self, checked: &CheckedModule, guarded: EdgeId) -> Alarm {
        let span = |edge: EdgeId| checked.edge(edge).span;
        let origin = match self.known {
            Known::Lost(_, edge) => Some(edge),
            _ => self.store,
        };
        let origin = origin.map(span).filter(|&span| checked.is_users(span));
        Alarm {
            known: describe(self.known, checked, guarded),
            values: self.known,
            origin,
            ..Alarm::new(self.cause)
        }
    }
}

/// Whether `op` checks a constant number of bytes of a declared object that has fewer. A domain may go on after that.
fn exceeds_declared_object(module: &Module, op: &Op) -> bool {
    let Some(&ObjectOp::Check(Check::Access { pointer, bytes, .. })) = op.as_object() else {
        return false;
    };
    let access = module.exprs.as_address(pointer).zip(module.exprs.as_const(bytes));
    access.is_some_and(|((object, _), bytes)| bytes > module.objects[object.index()].size.into())
}

/// The values at the check on the edge `guarded`, as a phrase.
fn describe(known: Known, checked: &CheckedModule, guarded: EdgeId) -> String {
    let module = &checked.module;
    let is = |range: Interval| {
        range.as_constant().map_or_else(|| format!("in {range}"), |it| format!("is {it}"))
    };
    let count = |range: Interval| match range.as_constant() {
        Some(1) => "1 byte".to_owned(),
        Some(count) => format!("{count} bytes"),
        None if range.high >= module.machine.largest_object().into() => {
            format!("{} or more bytes", range.low.max(0))
        }
        None => format!(
            "{} to {} bytes",
            range.low.max(0),
            range.high.min(module.machine.size_type().max())
        ),
    };
    match known {
        Known::Nothing => String::new(),
        Known::Lost(loss, edge) => {
            let what = match loss {
                Loss::Null => "may be null",
                Loss::Uninitialised => "may be uninitialised or derived from null",
                Loss::Released => "may dangle",
                Loss::Unknown => "is not known",
                Loss::Leaked => {
                    return format!(
                        "the {} may be lost",
                        Origin::Allocated(edge).describe(checked)
                    );
                }
            };
            let place = checked.location(checked.edge(edge).span);
            format!("the pointer {what} since {place}")
        }
        Known::Race { other, locks } => {
            let place = |edge: EdgeId| checked.location(checked.edge(edge).span);
            let [own, others] = locks.map(|call| {
                call.map_or("no lock".into(), |call| format!("the lock of {}", place(call)))
            });
            format!(
                "it holds {own}, and may race with the access at {}, which holds {others}",
                place(other)
            )
        }
        Known::Value(value) => format!("operand {}", is(value)),
        Known::Operands([left, right]) => {
            let of_operator = match checked.edge(guarded).op.as_object() {
                Some(ObjectOp::Check(Check::Guard {
                    operands: Operands::Binary(op, ..), ..
                })) => format!(" of `{op}`"),
                _ => String::new(),
            };
            format!("left operand{of_operator} {}, right operand {}", is(left), is(right))
        }
        Known::Index { index, length } => format!("index {}, length {}", is(index), is(length)),
        Known::Room { bytes, room } => {
            format!("{}, where the member array has room for {}", count(bytes), count(room))
        }
        Known::Access { offset, bytes, size, object } => {
            let bytes = if bytes.high == 0 { String::new() } else { format!("{}, ", count(bytes)) };
            let is_any = Interval::of_type(module.machine.size_type()).high / 2
                <= offset.high.min(-offset.low);
            format!(
                "offset {}, {bytes}{} of {}",
                if is_any { "is not known".into() } else { is(offset) },
                object.map_or("object".into(), |origin| origin.describe(checked)),
                count(size)
            )
        }
    }
}

/// A proof obligation: the guards against one fault at one edge. In a library model, each call of
/// the model has its own obligation.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Obligation {
    pub(crate) edge: EdgeId,
    pub(crate) fault: Fault,
    pub(crate) call: Option<Span>,
}

/// A state with which executions may reach a location.
#[derive(Clone, Debug)]
pub struct Visit<S> {
    /// The edges of the active calls, outermost first. Only the calls within the unit are listed.
    pub calls: Vec<EdgeId>,
    /// The CFA node that is reached.
    pub node: NodeId,
    /// The abstract state at that node.
    pub state: S,
}

/// What a part of a pass has recorded, such as reached blocks and alarms. For a loop, only the log
/// of the final fixpoint iteration is kept.
#[derive(Default)]
pub(crate) struct Log {
    /// The first node of each straight line that was reached, and how many of its edges were taken.
    pub(crate) blocks: FxHashMap<NodeId, usize>,
    /// The nodes at which states were dropped, since an earlier pass has proved them unreachable.
    pub(crate) pruned: BTreeSet<NodeId>,
    pub(crate) alarms: FxHashMap<Obligation, Raised>,
    /// Pairs of an obligation with an alarm and the inlined call of its function during which the
    /// alarm was raised. `None` stands for any call.
    pub(crate) failing_calls: FxHashSet<(Obligation, Option<EdgeId>)>,
    /// The functions of which a call was not followed.
    pub(crate) skipped: BTreeSet<FuncId>,
    /// The library models for which the domain computed the effect of a fault-free call directly,
    /// without analysing the model's body.
    pub(crate) replaced: BTreeSet<FuncId>,
    /// The blocks of the loops whose effect the domain has computed directly. They lack states.
    pub(crate) summarised: BTreeSet<NodeId>,
    /// The functions whose own code was not analysed, though their callees were.
    pub(crate) incomplete: BTreeSet<FuncId>,
    /// The states at the nodes that are watched.
    pub(crate) states: Vec<Visit<State>>,
    /// The results of the inductiveness tests of the self-check, which need no concrete runs.
    pub(crate) induction: Induction,
}

impl Log {
    pub(crate) fn reach(&mut self, block: NodeId, edges: usize) {
        let taken = self.blocks.entry(block).or_default();
        *taken = edges.max(*taken);
    }

    pub(crate) fn raise(&mut self, obligation: Obligation, new: Raised) {
        self.alarms.entry(obligation).and_modify(|old| *old = old.join(new)).or_insert(new);
    }

    pub(crate) fn add(&mut self, other: &Self) {
        other.blocks.iter().for_each(|(&block, &edges)| self.reach(block, edges));
        other.alarms.iter().for_each(|(&obligation, &raised)| self.raise(obligation, raised));
        self.failing_calls.extend(&other.failing_calls);
        self.induction.add(&other.induction);
        self.pruned.extend(&other.pruned);
        self.skipped.extend(&other.skipped);
        self.replaced.extend(&other.replaced);
        self.incomplete.extend(&other.incomplete);
        self.summarised.extend(&other.summarised);
        self.states.extend(other.states.iter().cloned());
    }

    /// Whether `obligation` is proved for each of the `calls` of its function. Empty unless there
    /// are several calls, all in the user's code and each analysed separately, of which at least
    /// one has the alarm.
    fn statuses_of_calls(
        &self,
        module: &Module,
        obligation: Obligation,
        calls: &[EdgeId],
    ) -> Vec<CallStatus> {
        let fails = |call| self.failing_calls.contains(&(obligation, call));
        // The user cannot see the call of a callback.
        let is_in_model = |call: &EdgeId| module.is_model(module.func_of(call.index()));
        if calls.len() < 2
            || calls.iter().any(is_in_model)
            || fails(None)
            || !calls.iter().any(|&call| fails(Some(call)))
        {
            return Vec::new();
        }
        let status = |&call: &EdgeId| CallStatus {
            span: module.graph.edges[call.index()].span,
            is_proved: !fails(Some(call)),
        };
        // The passes copy a call for each order of evaluation.
        let failing_first = calls.iter().map(status).sorted_by_key(|call| call.is_proved);
        let distinct = failing_first.unique_by(|call| call.span);
        distinct.sorted_by_key(|call| (call.span.file, call.span.start)).collect()
    }
}

/// The alarms that the summary of a loop or of a library model raises. They belong to no single edge.
#[derive(Default)]
pub(crate) struct SummaryAlarms(pub(crate) Vec<(Fault, Cause, Known)>);

impl Alarms for SummaryAlarms {
    fn is_guarded(&self, _: Fault) -> bool {
        false
    }

    fn raise(&mut self, fault: Fault, cause: Cause, known: Known) {
        self.0.push((fault, cause, known));
    }
}

/// Records the alarms at an edge.
pub(crate) struct Recorder<'l> {
    pub(crate) log: &'l mut Log,
    pub(crate) obligations: &'l FxHashMap<Obligation, Option<Alarm>>,
    pub(crate) edge: EdgeId,
    pub(crate) call: Option<Span>,
    /// The edge that calls the innermost active user function, if the call is
    /// inlined.
    pub(crate) inlined_call: Option<EdgeId>,
}

impl Alarms for Recorder<'_> {
    fn is_guarded(&self, fault: Fault) -> bool {
        self.obligations.contains_key(&Obligation { edge: self.edge, fault, call: self.call })
    }

    fn raise(&mut self, fault: Fault, cause: Cause, known: Known) {
        self.raise_from(fault, cause, known, None);
    }

    fn raise_from(&mut self, fault: Fault, cause: Cause, known: Known, store: Option<EdgeId>) {
        let obligation = Obligation { edge: self.edge, fault, call: self.call };
        // A saved log must also hold after an edit that the earlier proof does not survive.
        if self.obligations.contains_key(&obligation) {
            self.log.raise(obligation, Raised { cause, known, store });
            self.log.failing_calls.insert((obligation, self.inlined_call));
        }
    }
}

/// The nodes that may be reachable and the alarms that remain after all passes so far. Whatever one
/// pass proves stays proved.
#[derive(Clone)]
pub(crate) struct Findings {
    /// The nodes that may be reached.
    pub(crate) reached: FixedBitSet,
    /// All obligations, each with its alarm, or with `None` if the obligation is proved.
    pub(crate) obligations: FxHashMap<Obligation, Option<Alarm>>,
    /// The obligations that have no target because their guard was omitted, each with the index of
    /// another guard of the same operation.
    omitted: Vec<(Obligation, usize)>,
    /// The invariants between fields of objects, as C text with a source span. See
    /// [`Unknowns::invariants`](cpa_core::domain::Unknowns::invariants).
    pub(crate) object_invariants: Vec<(Span, String)>,
}

/// The faults for which the passes omit a guard if the points-to sets exclude them.
const OMITTED_FAULTS: [Fault; 9] = [
    Fault::NullDereference,
    Fault::InvalidPointer,
    Fault::UnknownPointer,
    Fault::OutOfBoundsRead,
    Fault::OutOfBoundsWrite,
    Fault::UseAfterFree,
    Fault::UseAfterScope,
    Fault::DoubleFree,
    Fault::WriteToConstant,
];

/// Whether `module` has a construct that may start a thread. The points-to sets ignore the effects
/// of such a thread.
fn may_start_thread(module: &Module) -> bool {
    module.graph.edges.iter().any(
        |edge| matches!(&edge.op, Op::Unsupported { construct } if Interference::is_start(construct)),
    )
}

pub(crate) fn obligation(module: &Module, guard: &ListedGuard) -> Obligation {
    let is_in_model = module.is_model(module.func_of(guard.edge.index()));
    Obligation { edge: guard.edge, fault: guard.fault, call: is_in_model.then_some(guard.span) }
}

impl Findings {
    pub(crate) fn new(cfg: &Cfg) -> Self {
        let mut reached = FixedBitSet::with_capacity(cfg.node_count());
        reached.insert_range(..);
        let Cfg::Module(ir) = cfg else {
            return Self {
                reached,
                obligations: FxHashMap::default(),
                omitted: Vec::new(),
                object_invariants: Vec::new(),
            };
        };
        let open = Alarm::new(Cause::NotAnalysed);
        let guards = ir.guards.iter().filter(|guard| guard.target.is_some());
        let mut obligations: FxHashMap<_, _> =
            guards.map(|guard| (obligation(&ir.module, guard), Some(open.clone()))).collect();
        let mut omitted = Vec::new();
        if may_start_thread(&ir.module) {
            for (index, entry) in ir.guards.iter().enumerate() {
                if entry.subject != Subject::Access {
                    continue;
                }
                for fault in OMITTED_FAULTS {
                    let obligation = Obligation { fault, ..obligation(&ir.module, entry) };
                    if obligations.insert(obligation, Some(open.clone())).is_none() {
                        omitted.push((obligation, index));
                    }
                }
            }
        }
        Self { reached, obligations, omitted, object_invariants: Vec::new() }
    }

    /// The accesses that may have a fault for which they have no guard, if a thread may be started.
    pub(crate) fn doubtful_accesses(&self, cfg: &Cfg) -> FxHashSet<Span> {
        let Cfg::Module(ir) = cfg else { return FxHashSet::default() };
        let open = self.omitted.iter().filter(|(omitted, _)| self.obligations[omitted].is_some());
        open.map(|&(_, guard)| ir.guards[guard].span).collect()
    }

    /// The functions that may run without `log` recording all their states: skipped functions and
    /// replaced models with their callees, and functions whose analysis is incomplete.
    pub(crate) fn unanalysed(functions: &Functions, log: &Log) -> BTreeSet<FuncId> {
        // The handlers that may interrupt a summary are analysed.
        let callees = |func| {
            let all = functions.calls.callees(func).iter().copied();
            all.filter(|&callee| functions.cfg.func(callee).role != FunctionRole::Dispatcher)
        };
        let mut unanalysed = Self::unchecked(functions, log);
        unanalysed.extend(cfa::reachable(log.replaced.iter().copied(), callees));
        unanalysed
    }

    /// The functions whose alarms `log` may lack, because they may run within a skipped call or
    /// their analysis is incomplete.
    fn unchecked(functions: &Functions, log: &Log) -> BTreeSet<FuncId> {
        &functions.calls.reachable(log.skipped.iter().copied()) | &log.incomplete
    }

    /// Adds the proofs of a pass: removes the nodes and alarms that its `log` excludes.
    pub(crate) fn add(
        &mut self,
        functions: &Functions,
        decides: impl Fn(Fault) -> bool,
        log: &Log,
    ) {
        let (cfg, unanalysed) = (&functions.cfg, Self::unanalysed(functions, log));
        let mut reached = FixedBitSet::with_capacity(cfg.node_count());
        for (&block, &edges) in &log.blocks {
            reached.extend(functions.straight_line(block).take(edges + 1).map(NodeId::index));
        }
        reached.extend(
            (0..cfg.node_count())
                .filter(|&node| unanalysed.contains(&cfg.func_of(NodeId::new(node)))),
        );
        self.reached &= reached;
        let Cfg::Module(ir) = cfg else { return };
        let (module, unchecked) = (&ir.module, Self::unchecked(functions, log));
        let within_models = functions
            .calls
            .reachable(log.skipped.iter().copied().filter(|&it| module.is_model(it)));
        let mut calls: FxHashMap<FuncId, Vec<EdgeId>> = FxHashMap::default();
        for (at, edge) in module.graph.edges.iter().enumerate() {
            if let Op::Call { callee, .. } = edge.op
                && functions.has_node(edge.src)
                && self.reached.contains(edge.src.index())
            {
                calls.entry(callee).or_default().push(EdgeId::new(at));
            }
        }
        let guarded = ir.guards.iter().filter(|guard| guard.target.is_some());
        let guarded = guarded.map(|entry| (obligation(module, entry), entry));
        let omitted = self.omitted.iter().map(|&(omitted, guard)| (omitted, &ir.guards[guard]));
        for (obligation, guard) in guarded.chain(omitted) {
            let source = ir.edge(guard.edge).src;
            // An edge that only the program takes belongs to an expanded copy or fill.
            if !functions.has_node(source) {
                continue;
            }
            let (func, user) = (module.graph.func(source), guard.user);
            let is_known = decides(obligation.fault)
                && !unchecked.contains(&user)
                && !within_models.contains(&func);
            let slot = self.obligations.get_mut(&obligation).expect("all obligations are listed");
            match log.alarms.get(&obligation) {
                _ if !self.reached.contains(source.index()) => *slot = None,
                _ if !is_known || slot.is_none() => {}
                // An earlier pass that has said more about the pointer is of more use.
                Some(Raised { cause: Cause::UnknownObject, .. })
                    if slot.as_ref().is_some_and(|earlier| !earlier.known.is_empty()) => {}
                // The modular pass knows no pointer in memory, and so says less than a floor.
                Some(Raised { cause: Cause::UnknownObject, known: Known::Nothing, .. })
                    if slot.as_ref().is_some_and(|earlier| {
                        matches!(earlier.cause, Cause::Range | Cause::Null | Cause::Lifetime)
                    }) => {}
                Some(raised) => {
                    let mut alarm = raised.alarm(ir, guard.edge);
                    let edge = ir.edge(guard.edge);
                    let passes = self.reached.contains(edge.dst.index())
                        && !exceeds_declared_object(module, &edge.op);
                    // An access to a device goes round its guard.
                    let may_go_round = !module.device_memory.is_empty()
                        && matches!(guard.fault, Fault::NullDereference | Fault::InvalidPointer);
                    // A guard without operands is the end of a path that earlier tests have chosen.
                    if !passes
                        && !may_go_round
                        && guard.subject != Subject::Nothing
                        && guard.fault.is_conclusive()
                        && guard.fault != Fault::WriteToConstant
                        && obligation.call.is_none()
                    {
                        alarm.cause = Cause::Inevitable;
                    }
                    alarm.calls = log.statuses_of_calls(
                        module,
                        obligation,
                        calls.get(&user).map_or(&[], |it| it),
                    );
                    if let Some(earlier) = slot.as_ref().filter(|_| alarm.calls.is_empty()) {
                        alarm.calls.clone_from(&earlier.calls);
                    }
                    if let Some(earlier) = slot.as_ref().filter(|_| alarm.origin.is_none()) {
                        // Not every pass finds an origin, or evidence.
                        alarm.origin = earlier.origin;
                        if (earlier.cause, alarm.cause) == (Cause::SmallExcess, Cause::Range) {
                            alarm.cause = earlier.cause;
                        }
                    }
                    *slot = Some(alarm);
                }
                None => *slot = None,
            }
        }
        self.prove_ranked_cycles(ir);
    }

    /// Intersects with the findings of a copy that has gone through further passes.
    pub(crate) fn meet(&mut self, other: &Self) {
        self.reached &= &other.reached;
        for (obligation, alarm) in &mut self.obligations {
            if other.obligations[obligation].is_none() {
                *alarm = None;
            }
        }
    }

    /// The obligations that are not proved, except for the guards whose targets are in `ignored`.
    pub(crate) fn open_except(
        &self,
        cfg: &Cfg,
        ignored: &BTreeSet<PointId>,
    ) -> FxHashSet<Obligation> {
        let open = self.obligations.iter().filter(|(_, alarm)| alarm.is_some());
        let mut open = FxHashSet::from_iter(open.map(|(&obligation, _)| obligation));
        if let Cfg::Module(ir) = cfg {
            let is_ignored =
                |guard: &&ListedGuard| guard.target.is_some_and(|it| ignored.contains(&it));
            for guard in ir.guards.iter().filter(is_ignored) {
                open.remove(&obligation(&ir.module, guard));
            }
        }
        open
    }

    /// The alarms, each with the target of its guard.
    pub(crate) fn alarms<'f>(&'f self, cfg: &Cfg) -> Vec<(PointId, &'f Alarm)> {
        let Cfg::Module(ir) = cfg else { return Vec::new() };
        let alarm = |guard: &ListedGuard| {
            Some((guard.target?, self.obligations[&obligation(&ir.module, guard)].as_ref()?))
        };
        ir.guards.iter().filter_map(alarm).collect()
    }
}
