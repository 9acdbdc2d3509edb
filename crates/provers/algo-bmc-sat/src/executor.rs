// SPDX-License-Identifier: Apache-2.0
//! Unrolls a program in reverse post-order, merging paths with equal cursors at each join point.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use cfa::liveness::DeadVars;
use cfa::{EdgeId, ExprId, Fault, Loop, NodeId, Op, Program, Scope};
use cpa_core::{Cx, Stop};
use rustc_hash::{FxHashMap, FxHashSet};
use sat_circuit::{Circuit, Word};
use steps::Cost;

use crate::block_loops::BlockLoop;
use crate::cursors::{CursorCells, Cursors};
use crate::encoding::{Encoding, Problem};
use crate::engine::Bounds;
use crate::induction::Induction;
use crate::loops::Scans;
use crate::memory::Arrays;
use crate::oracle::Oracle;
use crate::pointers::{Object, Targets};
use crate::quantifiers::{Quantifier, ReadOnlyLoop};
use crate::state::State;

/// The symbolic execution of a basic block by bounded model checking.
const SYMBOLIC_BLOCK_COST: Cost = Cost::new(230);

/// The size in bytes below which the objects and copies of a counterexample preferably stay.
const SMALL: u64 = 1 << 8;
/// The number of words in the circuit beyond which unrolling gives up.
const MAX_WORDS: usize = 1 << 22;
/// The call depth beyond which unrolling gives up.
const MAX_CALLS: usize = 400;

/// States by location, in reverse post-order.
pub(crate) type Frontier = BTreeMap<(u32, NodeId), Vec<State>>;

/// Why a path is not followed further.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum End {
    Target(NodeId),
    Unsupported(EdgeId),
    /// The object does not fit into the addresses that are reserved for it.
    TooLarge(EdgeId),
    /// An access lies outside the object that its address is derived from. In a proof by induction,
    /// also a write or a copy through an address that shows no object.
    OutOfObject,
}

/// The unrolled program.
#[derive(Default)]
pub(crate) struct Unrolling {
    /// The ends of paths, with their conditions.
    pub(crate) ends: Vec<(End, Word)>,
    /// The inputs and allocations in the order of execution: path condition, edge and value.
    pub(crate) choices: Vec<(Word, EdgeId, Word)>,
    /// Optional constraints, such as small sizes of objects, that make a counterexample easy to
    /// replay.
    pub(crate) preferences: Vec<Word>,
    pub(crate) arrays: Arrays,
    /// The loop heads and entries of recursive functions at which a path has reached its bound.
    pub(crate) cuts: BTreeSet<NodeId>,
    /// The conditions of the paths that were cut off at the bound of a loop or recursion.
    cut_paths: Vec<Word>,
    /// Whether the result of a floating-point operation was left arbitrary.
    pub(crate) is_approximate: bool,
    /// Whether loops were replaced by some instances of quantifiers, so that a model may be spurious.
    pub(crate) has_quantifiers: bool,
    /// Whether states were partitioned at some location.
    pub(crate) is_partitioned: bool,
    /// The number of words, gates and executed basic blocks.
    pub(crate) cost: usize,
}

pub(crate) struct Executor<'e> {
    pub(crate) program: &'e Program,
    pub(crate) circuit: &'e mut Circuit,
    oracle: &'e mut Oracle,
    pub(crate) cx: &'e mut Cx,
    pub(crate) dead: &'e DeadVars,
    pub(crate) goals: &'e BTreeSet<NodeId>,
    passes_goals: bool,
    pub(crate) cursors: &'e Cursors,
    pub(crate) cursor_cells: CursorCells,
    /// The maximum number of unmerged states at one program location; 1 merges all paths.
    pub(crate) breadth: usize,
    pub(crate) scans: Scans,
    /// The loop heads and function entries whose repetitions seem to have no bound.
    pub(crate) unbounded: BTreeSet<NodeId>,
    pub(crate) bounds: &'e Bounds,
    /// Whether guards end all executions that would make an invalid access.
    pub(crate) accesses_are_checked: bool,
    pub(crate) unrolling: Unrolling,
    /// The objects in memory, by base address.
    pub(crate) objects: BTreeMap<u64, Object>,
    pub(crate) targets: FxHashMap<Word, Rc<Targets>>,
    /// The inputs that stand for uninitialised storage.
    pub(crate) indeterminate: FxHashSet<Word>,
    pub(crate) memo: FxHashMap<ExprId, Word>,
    pub(crate) block_loops: FxHashMap<NodeId, Option<Rc<BlockLoop>>>,
    pub(crate) read_only_loops: FxHashMap<NodeId, Option<Rc<ReadOnlyLoop>>>,
    pub(crate) quantifiers: Vec<Quantifier<'e>>,
    /// Whether loads yield arbitrary values instead of the contents of memory.
    pub(crate) ignores_memory: bool,
    /// Set if each loop is replaced by one arbitrary iteration.
    pub(crate) induction: Option<Induction>,
    inputs: u32,
    /// The number of basic blocks executed.
    blocks: usize,
    /// The cost beyond which this unrolling is abandoned while two encodings are compared;
    /// otherwise `usize::MAX`.
    limit: usize,
    /// Whether all states at a location are always merged.
    merges_all: bool,
    /// The heads of the loops that the current call is unrolling.
    pub(crate) heads: Vec<NodeId>,
    pub(crate) calls: Vec<NodeId>,
}

impl<'e> Executor<'e> {
    pub(crate) fn new(
        cx: &'e mut Cx,
        Problem { program, targets: goals, passes_targets, dead, cursors }: &'e Problem,
        bounds: &'e Bounds,
        Encoding { circuit, oracle, breadth, .. }: &'e mut Encoding,
        limit: usize,
    ) -> Self {
        let object = |object: &cfa::Object| {
            let size = circuit.constant(object.size, program.machine.pointer_bits);
            (
                object.addr,
                Object {
                    size,
                    extent: object.size + 1,
                    scope: object.scope,
                    created: 0,
                    is_external: object.scope == Scope::Global,
                },
            )
        };
        let objects = program.objects.iter().map(object).collect();
        // An access through a pointer from the environment passes its guards.
        let is_closed = program.regions.first().is_none_or(|region| region.objects.is_empty());
        let accesses_are_checked =
            is_closed && program.options.faults.contains(&Fault::OutOfBoundsRead);
        Self {
            program,
            circuit,
            oracle,
            cx,
            dead,
            goals,
            passes_goals: *passes_targets,
            cursors,
            cursor_cells: CursorCells::default(),
            breadth: *breadth,
            scans: Scans::default(),
            unbounded: bounds.raised().collect(),
            bounds,
            accesses_are_checked,
            unrolling: Unrolling::default(),
            objects,
            targets: FxHashMap::default(),
            indeterminate: FxHashSet::default(),
            memo: FxHashMap::default(),
            block_loops: FxHashMap::default(),
            read_only_loops: FxHashMap::default(),
            quantifiers: Vec::new(),
            ignores_memory: false,
            induction: None,
            inputs: 0,
            blocks: 0,
            limit,
            merges_all: *breadth == 1,
            heads: Vec::new(),
            calls: Vec::new(),
        }
    }

    fn cost(&self) -> usize {
        self.circuit.size() + self.oracle.solver.gates() + self.blocks
    }

    /// Whether the cost of this unrolling counts for the comparison of the encodings with and
    /// without state partitioning. Both encodings agree until states are first partitioned.
    fn is_compared(&self) -> bool {
        self.limit < usize::MAX && (self.merges_all || self.unrolling.is_partitioned)
    }

    pub(crate) fn exceeds_limit(&self) -> bool {
        self.is_compared() && self.cost() > self.limit
    }

    /// The finished unrolling. `None` if this executor merges all states and the gates of the final
    /// query exceed the cost limit.
    pub(crate) fn finish(self) -> Option<Unrolling> {
        if self.is_compared() {
            let Unrolling { ends, cut_paths, .. } = &self.unrolling;
            for &path in ends.iter().map(|(_, path)| path).chain(cut_paths) {
                // If the solver is stopped, so is the search that follows.
                _ = self.oracle.solver.blast(self.circuit, path);
            }
        }
        let is_rejected = self.merges_all && self.exceeds_limit();
        (!is_rejected).then_some(Unrolling { cost: self.cost(), ..self.unrolling })
    }

    /// A new circuit input of `width` bits. All unrollings number their inputs in the same way, and
    /// so share their common prefix.
    pub(crate) fn fresh(&mut self, width: u32) -> Word {
        self.inputs += 1;
        self.circuit.input(self.inputs, width)
    }

    /// Whether a condition may hold on the path of a state.
    pub(crate) fn is_feasible_with(&mut self, state: &State, cond: Word) -> bool {
        let both = self.circuit.and(state.path.word(), cond);
        self.oracle.may_hold(self.circuit, both)
    }

    pub(crate) fn prefer_small(&mut self, state: &State, length: Word) {
        if self.circuit.facts(length).low < SMALL {
            let is_small = self.circuit.apply_constant(sat_circuit::Op::Ult, length, SMALL);
            self.unrolling.preferences.push(self.circuit.ite(
                state.path.word(),
                is_small,
                Word::TRUE,
            ));
        }
    }

    pub(crate) fn key(&self, node: NodeId) -> (u32, NodeId) {
        (self.program.node(node).rpo, node)
    }

    /// Symbolically executes the function with entry node `start` from `state`, and returns the
    /// states at its exit. Returns no states if a recursive call is infeasible or exceeds its
    /// bound.
    pub(crate) fn function(&mut self, start: NodeId, state: State) -> Result<Vec<State>, Stop> {
        let depth = self.calls.iter().filter(|&&entry| entry == start).count();
        if self.calls.len() > MAX_CALLS {
            return Err(Stop::GaveUp("the recursion is too deep".into()));
        }
        if depth > 0 && self.induction.is_some() {
            return Err(Stop::GaveUp("the program is recursive".into()));
        }
        if depth > 0 && !self.may_repeat(start, depth as u64 * Bounds::CALL, state.path.word()) {
            return Ok(Vec::new());
        }
        let heads = std::mem::take(&mut self.heads);
        self.calls.push(start);
        let exits = self.propagate(Frontier::from([(self.key(start), vec![state])]), None)?;
        self.calls.pop();
        self.heads = heads;
        if depth == 0 {
            self.mark_bounded(start);
        }
        Ok(self.merge_similar(exits.into_values().flatten().collect(), self.breadth))
    }

    /// Whether to unroll the loop or recursion at `node` once more: `path` may be feasible, and the
    /// total `weight` of the repetitions is within the bound. A feasible path beyond the bound is
    /// recorded as cut off.
    pub(crate) fn may_repeat(&mut self, node: NodeId, weight: u64, path: Word) -> bool {
        let is_feasible = self.oracle.may_hold(self.circuit, path);
        let is_cut = is_feasible && weight > self.bounds.get(node);
        if is_cut {
            self.unrolling.cuts.insert(node);
            self.unrolling.cut_paths.push(path);
            self.mark_unbounded(node);
        }
        is_feasible && !is_cut
    }

    /// Executes the states of `frontier` until they leave the loop `within`, or reach an active
    /// loop head or the function's exit. Returns the states at those locations.
    pub(crate) fn propagate(
        &mut self,
        mut frontier: Frontier,
        within: Option<&Loop>,
    ) -> Result<Frontier, Stop> {
        let (program, mut exits) = (self.program, Frontier::new());
        while let Some((key @ (_, node), mut states)) = frontier.pop_first() {
            let data = program.node(node);
            let is_exit = program.func(data.func).body.is_some_and(|body| body.exit == node);
            if self.goals.contains(&node) {
                self.unrolling
                    .ends
                    .extend(states.iter().map(|state| (End::Target(node), state.path.word())));
                if !self.passes_goals {
                    continue;
                }
            }
            if data.leaving.is_empty() && !is_exit {
                continue;
            } else if is_exit
                || self.heads.contains(&node)
                || within.is_some_and(|it| it.body.binary_search(&node).is_err())
            {
                exits.entry(key).or_default().append(&mut states);
            } else {
                let states = self.merge_similar(states, self.breadth);
                match program.loops.of_head(node) {
                    Some(id) => self.unroll(program.loops.get(id), states, &mut frontier)?,
                    None => self.run_all(node, states, &mut frontier)?,
                }
            }
        }
        Ok(exits)
    }

    /// Executes each of `states` from `node`. In the calls that the states make, they share what is
    /// left of the limit on states per location.
    pub(crate) fn run_all(
        &mut self,
        node: NodeId,
        states: Vec<State>,
        frontier: &mut Frontier,
    ) -> Result<(), Stop> {
        let breadth = self.breadth;
        self.breadth = (breadth / states.len().max(1)).max(1);
        states.into_iter().try_for_each(|state| self.run(node, state, frontier))?;
        self.breadth = breadth;
        Ok(())
    }

    /// Executes `state` from `node` up to the next join point or undecided branch, and adds the
    /// resulting states to `frontier`.
    fn run(
        &mut self,
        mut node: NodeId,
        mut state: State,
        frontier: &mut Frontier,
    ) -> Result<(), Stop> {
        let program = self.program;
        self.cx.check()?;
        self.blocks += 1;
        steps::charge(SYMBOLIC_BLOCK_COST, 1);
        if self.circuit.size() > MAX_WORDS || self.exceeds_limit() {
            return Err(Stop::GaveUp("the unrolled program is too large".into()));
        }
        loop {
            let leaving = &program.node(node).leaving;
            let edge = if let Op::Assume { cond, .. } = program.edge(leaving[0]).op {
                let value = self.evaluate(&state, cond);
                match self.truth(&state, value) {
                    Word::TRUE => leaving[0],
                    Word::FALSE => leaving[1],
                    cond => {
                        self.record_branch(leaving, state.path.word(), cond);
                        for (edge, cond, mut state) in [
                            (leaving[0], cond, state.clone()),
                            (leaving[1], self.circuit.not(cond), state),
                        ] {
                            state.path.assume(self.circuit, cond);
                            self.enqueue(edge, state, frontier);
                        }
                        return Ok(());
                    }
                }
            } else if let Op::Call { .. } = program.edge(leaving[0]).op {
                let mut exits = self.call_at(leaving[0], state)?;
                if exits.len() != 1 {
                    exits.into_iter().for_each(|state| self.enqueue(leaving[0], state, frontier));
                    return Ok(());
                }
                state = exits.remove(0);
                leaving[0]
            } else {
                let Some(next) = self.execute(leaving[0], state)? else { return Ok(()) };
                state = next;
                leaving[0]
            };
            node = self.take(edge, &mut state);
            let data = program.node(node);
            if data.entering.len() > 1
                || data.leaving.is_empty()
                || self.goals.contains(&node)
                || program.loops.is_head(node)
            {
                frontier.entry(self.key(node)).or_default().push(state);
                return Ok(());
            }
        }
    }

    /// Adds a state to the frontier at the destination of an edge.
    fn enqueue(&self, edge: EdgeId, mut state: State, frontier: &mut Frontier) {
        if self.induction.as_ref().is_some_and(|induction| induction.excludes(edge)) {
            return;
        }
        let next = self.take(edge, &mut state);
        frontier.entry(self.key(next)).or_default().push(state);
    }

    /// Drops the variables that die on an edge, and returns its destination.
    fn take(&self, edge: EdgeId, state: &mut State) -> NodeId {
        self.dead.after(edge).iter().for_each(|var| _ = state.locals.remove(var));
        self.program.edge(edge).dst
    }
}
