// SPDX-License-Identifier: Apache-2.0
//! What a pass records, and what that means for the program that engines analyse.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use cfa::objects::Uninstrumented;
use cfa::{EdgeId, Fault, FuncId, Module, NodeId, Op, Program, Span};
use fixedbitset::FixedBitSet;
use numeric::Interval;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::blocks::Functions;
use crate::checks::Alarms;
use crate::context::Hints;
use crate::modular::Arguments;
use crate::self_check::Induction;
use crate::state::State;
use crate::value::Object;

/// Why a check is not proved.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Cause {
    /// An index, offset or operand is not bounded tightly enough.
    Range,
    /// A pointer may be null or uninitialised.
    Null,
    /// The object may be freed or out of scope.
    Lifetime,
    /// The pointer, or the two pointers, may have different objects.
    SeveralObjects,
    /// The object of the pointer is not known.
    UnknownObject,
    /// An assertion or a call of an error function is not excluded.
    Reachable,
    /// The check was not analysed, for its kind or for lack of time.
    NotAnalysed,
}

/// A check that is not proved.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Alarm {
    /// Why the proof failed.
    pub cause: Cause,
    /// What holds at the check, as a phrase such as "offset in [0, 67], 4 bytes, object `out` of 64
    /// bytes". Empty if nothing is known.
    pub known: String,
}

/// The values at a check that may fail.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Known {
    Nothing,
    Value(Interval),
    Operands(&'static str, [Interval; 2]),
    Index { index: Interval, length: Interval },
    Access { offset: Interval, bytes: Interval, size: Interval, object: Option<Object> },
}

impl Known {
    fn join(self, other: Self) -> Self {
        match (self, other) {
            (Self::Value(a), Self::Value(b)) => Self::Value(a.join(b)),
            (Self::Operands(op, a), Self::Operands(_, b)) => {
                Self::Operands(op, [a[0].join(b[0]), a[1].join(b[1])])
            }
            (Self::Index { index, length }, Self::Index { index: i, length: l }) => {
                Self::Index { index: index.join(i), length: length.join(l) }
            }
            (
                Self::Access { offset, bytes, size, object },
                Self::Access { offset: o, bytes: b, size: s, object: other },
            ) => {
                let object = object.filter(|_| object == other);
                Self::Access {
                    offset: offset.join(o),
                    bytes: bytes.join(b),
                    size: size.join(s),
                    object,
                }
            }
            _ => Self::Nothing,
        }
    }

    fn describe(self, program: &Program, module: &Module, hints: &Hints) -> String {
        let is = |range: Interval| {
            range.as_constant().map_or_else(|| format!("in {range}"), |it| format!("is {it}"))
        };
        let count = |range: Interval| match range.as_constant() {
            Some(1) => "1 byte".to_owned(),
            Some(count) => format!("{count} bytes"),
            None => format!(
                "{} to {} bytes",
                range.low.max(0),
                range.high.min(module.machine.size_type().max())
            ),
        };
        let name = |object: Object| object_name(program, module, hints, object);
        match self {
            Self::Nothing => String::new(),
            Self::Value(value) => format!("operand {}", is(value)),
            Self::Operands(op, [left, right]) => {
                format!("left operand of `{op}` {}, right operand {}", is(left), is(right))
            }
            Self::Index { index, length } => format!("index {}, length {}", is(index), is(length)),
            Self::Access { offset, bytes, size, object } => {
                let bytes =
                    if bytes.high == 0 { String::new() } else { format!("{}, ", count(bytes)) };
                format!(
                    "offset {}, {bytes}{} of {}",
                    is(offset),
                    object.map_or("object".into(), name),
                    count(size)
                )
            }
        }
    }
}

/// An abstract object by its name in the source, or by the place of its allocation.
pub(crate) fn object_name(
    program: &Program,
    module: &Module,
    hints: &Hints,
    object: Object,
) -> String {
    let Some(index) = (object as usize).checked_sub(module.objects.len()) else {
        let name = &module.objects[object as usize].name;
        return format!("object `{}`", name.rsplit("::").next().unwrap_or_default());
    };
    let (site, _) = hints.sites.get_index(index / 2).expect("the site exists");
    let edge = site.calls.last().unwrap_or(&site.edge);
    format!("object allocated at {}", program.location(module.graph.edges[*edge].span))
}

/// The guards for one fault at an edge. Those in a library model are apart for each call of it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Obligation {
    pub(crate) edge: usize,
    pub(crate) fault: Fault,
    pub(crate) call: Option<Span>,
}

/// The record of a part of a pass. That of an iteration which was not the last is discarded.
#[derive(Default)]
pub(crate) struct Log<'c> {
    /// The first node of each block that was reached, and how many of its edges were taken.
    pub(crate) blocks: FxHashMap<NodeId, usize>,
    pub(crate) alarms: FxHashMap<Obligation, (Cause, Known)>,
    /// The functions of which a call was not followed.
    pub(crate) skipped: BTreeSet<FuncId>,
    /// The arguments of those calls.
    pub(crate) calls: BTreeMap<FuncId, Arguments>,
    /// The functions whose own code was not analysed, though their callees were.
    pub(crate) incomplete: BTreeSet<FuncId>,
    /// The states at the nodes that are watched.
    pub(crate) states: Vec<(NodeId, State<'c>)>,
    /// The results of a self-check, as far as they are known without runs.
    pub(crate) induction: Induction,
    /// The logs of the summaries that were used, by their numbers.
    pub(crate) summaries: FxHashMap<usize, Rc<Log<'c>>>,
}

impl<'c> Log<'c> {
    pub(crate) fn reach(&mut self, block: NodeId, edges: usize) {
        let taken = self.blocks.entry(block).or_default();
        *taken = edges.max(*taken);
    }

    fn raise(&mut self, obligation: Obligation, cause: Cause, known: Known) {
        let joined = |old: &mut (Cause, Known)| *old = (old.0.max(cause), old.1.join(known));
        self.alarms.entry(obligation).and_modify(joined).or_insert((cause, known));
    }

    /// Records a call that is not followed.
    pub(crate) fn add_call(&mut self, func: FuncId, mut arguments: Arguments) {
        for (new, old) in arguments.iter_mut().zip(self.calls.get(&func).into_iter().flatten()) {
            *new = new.as_ref().zip(old.as_ref()).map(|(new, old)| old.join(new));
        }
        self.calls.insert(func, arguments);
    }

    pub(crate) fn add(&mut self, other: &Self) {
        other.blocks.iter().for_each(|(&block, &edges)| self.reach(block, edges));
        other
            .alarms
            .iter()
            .for_each(|(&obligation, &(cause, known))| self.raise(obligation, cause, known));
        self.induction.add(&other.induction);
        self.skipped.extend(&other.skipped);
        self.incomplete.extend(&other.incomplete);
        other.calls.iter().for_each(|(&func, arguments)| self.add_call(func, arguments.clone()));
        self.states.extend(other.states.iter().cloned());
        self.summaries
            .extend(other.summaries.iter().map(|(&number, log)| (number, Rc::clone(log))));
    }

    /// Adds the logs of all summaries that were used, directly or not.
    pub(crate) fn flatten(&mut self) {
        let mut done = FxHashSet::default();
        while !self.summaries.is_empty() {
            for (number, log) in std::mem::take(&mut self.summaries) {
                if done.insert(number) {
                    self.add(&log);
                }
            }
        }
    }
}

/// Records the alarms at an edge.
pub(crate) struct Recorder<'l, 'c> {
    pub(crate) log: &'l mut Log<'c>,
    pub(crate) obligations: &'l FxHashMap<Obligation, Option<Alarm>>,
    pub(crate) edge: usize,
    pub(crate) call: Option<Span>,
}

impl Alarms for Recorder<'_, '_> {
    fn is_guarded(&self, fault: Fault) -> bool {
        self.obligations.contains_key(&Obligation { edge: self.edge, fault, call: self.call })
    }

    fn raise(&mut self, fault: Fault, cause: Cause, known: Known) {
        let obligation = Obligation { edge: self.edge, fault, call: self.call };
        if let Some(Some(_)) = self.obligations.get(&obligation) {
            self.log.raise(obligation, cause, known);
        }
    }
}

/// The intersection of the results of all passes so far.
#[derive(Clone)]
pub(crate) struct Findings {
    /// The nodes of the module that may be reached.
    pub(crate) reached: FixedBitSet,
    /// The alarm of each obligation that is not proved.
    pub(crate) obligations: FxHashMap<Obligation, Option<Alarm>>,
}

fn obligation(module: &Module, (guard, edge): &(cfa::Guard, usize)) -> Obligation {
    let is_in_model = *edge < module.graph.edges.len() && module.is_model(module.func_of(*edge));
    Obligation { edge: *edge, fault: guard.fault, call: is_in_model.then_some(guard.span) }
}

/// Whether the analysis can prove that a fault does not occur at an edge that is reached.
fn is_analysed(fault: Fault) -> bool {
    !matches!(fault, Fault::MemoryLeak | Fault::UnfreedMemory | Fault::UninitializedRead)
}

impl Findings {
    pub(crate) fn new(ir: &Uninstrumented) -> Self {
        let mut reached = FixedBitSet::with_capacity(ir.module.graph.len());
        reached.insert_range(..);
        let open = Alarm { cause: Cause::NotAnalysed, known: String::new() };
        let guards = ir.guards.iter().filter(|(guard, _)| guard.target.is_some());
        let obligations =
            guards.map(|guard| (obligation(&ir.module, guard), Some(open.clone()))).collect();
        Self { reached, obligations }
    }

    /// The functions about which a log says nothing, since they may run within a skipped call.
    pub(crate) fn unanalysed(functions: &Functions, log: &Log<'_>) -> BTreeSet<FuncId> {
        &functions.calls.reachable(log.skipped.iter().copied()) | &log.incomplete
    }

    /// Intersects with the flattened log of a pass.
    pub(crate) fn add(
        &mut self,
        program: &Program,
        ir: &Uninstrumented,
        functions: &Functions,
        hints: &Hints,
        log: &Log<'_>,
    ) {
        let (module, unanalysed) = (&ir.module, Self::unanalysed(functions, log));
        let mut reached = FixedBitSet::with_capacity(module.graph.len());
        for (&block, &edges) in &log.blocks {
            reached
                .extend(functions.straight_line(module, block).take(edges + 1).map(NodeId::index));
        }
        reached.extend(
            (0..module.graph.len())
                .filter(|&it| unanalysed.contains(&module.graph.func(NodeId::new(it)))),
        );
        self.reached &= reached;
        let within_models = functions
            .calls
            .reachable(log.skipped.iter().copied().filter(|&it| module.is_model(it)));
        for entry @ (guard, edge) in ir.guards.iter().filter(|(guard, _)| guard.target.is_some()) {
            let obligation = obligation(module, entry);
            // An edge that only the program has belongs to an expanded copy or fill.
            let Some(source) = module
                .graph
                .edges
                .get(*edge)
                .map(|it| it.src)
                .filter(|&it| functions.has_node(module, it))
            else {
                continue;
            };
            let func = module.graph.func(source);
            let user = guard.node.map_or(func, |node| program.node(node).func);
            let is_known = is_analysed(guard.fault)
                && !unanalysed.contains(&user)
                && !within_models.contains(&func);
            let slot = self.obligations.get_mut(&obligation).expect("all obligations are listed");
            match log.alarms.get(&obligation) {
                _ if !self.reached.contains(source.index()) => *slot = None,
                _ if !is_known || slot.is_none() => {}
                Some(&(cause, known)) => {
                    *slot = Some(Alarm { cause, known: known.describe(program, module, hints) })
                }
                None => *slot = None,
            }
        }
    }

    /// The alarms by the targets of their guards.
    pub(crate) fn alarms<'f>(&'f self, ir: &Uninstrumented) -> FxHashMap<NodeId, &'f Alarm> {
        let alarm = |entry: &(cfa::Guard, usize)| {
            Some((entry.0.target?, self.obligations[&obligation(&ir.module, entry)].as_ref()?))
        };
        ir.guards.iter().filter_map(alarm).collect()
    }

    /// Translates to the program, whose other nodes are reached if a path leads there.
    pub(crate) fn feasible(
        &self,
        program: &Program,
        ir: &Uninstrumented,
        functions: &Functions,
    ) -> Feasible {
        let (mut blocked, alarms) =
            (FixedBitSet::with_capacity(program.nodes.len()), self.alarms(ir));
        let images = || {
            let nodes = ir
                .nodes
                .iter()
                .enumerate()
                .filter(|(node, _)| functions.has_node(&ir.module, NodeId::new(*node)));
            nodes.filter_map(|(node, image)| Some((node, (*image)?.index())))
        };
        let targets = BTreeSet::from_iter(ir.guards.iter().filter_map(|(guard, _)| guard.target));
        blocked.extend(images().map(|(_, image)| image));
        blocked.extend(
            targets
                .iter()
                .filter(|target| !alarms.contains_key(target))
                .map(|target| target.index()),
        );
        let mut is_reached_image = FixedBitSet::with_capacity(program.nodes.len());
        is_reached_image.extend(
            images().filter(|(node, _)| self.reached.contains(*node)).map(|(_, image)| image),
        );
        blocked.difference_with(&is_reached_image);
        // A branch of the instrumentation that leads nowhere else is not reached either.
        for id in program.node_ids().collect::<Vec<_>>().into_iter().rev() {
            if let [yes, no] = program.node(id).leaving[..]
                && !is_reached_image.contains(id.index())
                && [yes, no].iter().all(|&edge| blocked.contains(program.edge(edge).dst.index()))
            {
                blocked.insert(id.index());
            }
        }
        let mut feasible =
            Feasible(FixedBitSet::with_capacity(program.edges.len() + program.nodes.len()));
        let mut open = vec![program.entry];
        while let Some(node) = open.pop() {
            if feasible.0.put(program.edges.len() + node.index()) {
                continue;
            }
            for &id in &program.node(node).leaving {
                let edge = program.edge(id);
                if let Op::Call { callee, .. } = edge.op {
                    feasible.0.insert(id.index());
                    open.extend(program.func(callee).body.map(|body| body.entry));
                }
                if !blocked.contains(edge.dst.index()) {
                    feasible.0.insert(id.index());
                    open.push(edge.dst);
                } else if targets.contains(&edge.dst) {
                    // The program may lose track of a valid pointer, and goes on from that target.
                    let next =
                        program.node(edge.dst).leaving.iter().map(|&it| program.edge(it).dst);
                    open.extend(next.filter(|next| !blocked.contains(next.index())));
                }
            }
        }
        feasible
    }
}

/// A superset of the edges that executions take. Unsupported constructs are taken to change any
/// state, and then to continue.
#[derive(Clone, Debug)]
pub struct Feasible(FixedBitSet);

impl Feasible {
    /// Whether an execution may take the edge.
    pub fn contains(&self, edge: EdgeId) -> bool {
        self.0.contains(edge.index())
    }

    /// Whether an execution may reach the location.
    pub fn reaches(&self, program: &Program, node: NodeId) -> bool {
        self.0.contains(program.edges.len() + node.index())
    }
}
