// SPDX-License-Identifier: Apache-2.0
//! The worklist solver. It keeps the state at each join, and analyses again only the blocks that
//! follow a changed state or have read a value that has grown.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use algo_absint::Survey;
use algo_absint::blocks::{Block, Body, Functions, Position};
use cfa::{CheckedModule, EdgeId, Exprs, Op};
use cpa_core::{Cx, Stop};
use mem_tables::Tables;
use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use crate::POINTS_TO_OPERATION_COST;
use crate::effects::{Effect, Effects, Exit, Question};
use crate::estimates::Hull;
use crate::memory::Memory;
use crate::state::State;
use crate::syntax::Syntax;
use crate::units::{UnitId, Units};
use crate::values::Widening;

/// One block in this many has a state even if it is no join, which limits the code that is analysed
/// again for one changed value.
const STATE_INTERVAL: usize = 24;

/// About the most facts in the state at a block, and in one that is passed to or from a function.
const MAX_KEPT_FACTS: usize = 16;
const MAX_PASSED_FACTS: usize = 6;

/// After how many analyses of a loop head computed values are widened.
const LOOP_DELAY: u32 = 2;

/// The same for the entry or exit of a function.
const CALL_DELAY: u32 = 4;

/// After how many analyses of such a point all values are widened.
const MAX_VISITS: u32 = 32;

/// The number of analysed points between two polls of the budget.
const POLL_INTERVAL: usize = 512;

cfa::entity!(/** The start of a block in a unit, with or without a jump in progress. */ PointId, "p");

/// The points from which the analysis has reached an operation that depends on some value.
#[derive(Clone, Default)]
pub(crate) struct Readers(SmallVec<[PointId; 4]>);

impl Readers {
    pub(crate) fn add(&mut self, point: PointId) {
        if self.0.last() == Some(&point) {
            return;
        }
        if self.0.len() == self.0.capacity() {
            self.0.sort_unstable();
            self.0.dedup();
            self.0.reserve(self.0.len());
        }
        self.0.push(point);
    }

    pub(crate) fn remove(&mut self, point: PointId) {
        self.0.retain(|other| *other != point);
    }

    /// Moves the points of `other` to this list.
    pub(crate) fn append(&mut self, other: &mut Self) {
        self.0.append(&mut other.0);
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// The order of the pending points of a unit: by their positions, except that the next iteration of
/// a loop comes right after its last block, and inner loops first.
pub(crate) type Priority = (Position, Option<Reverse<Position>>);

struct Point {
    unit: UnitId,
    position: u32,
    /// The join of the states that have arrived. `None` if they go straight on.
    state: Option<Box<State>>,
    visits: u32,
    is_pending: bool,
}

/// No execution passes the current operation.
pub(crate) struct Infeasible;

/// A state on its way through a block.
#[derive(Clone)]
pub(crate) struct Path {
    pub(crate) state: State,
    pub(crate) unit: UnitId,
    /// The point with a stored state from which the path has started.
    pub(crate) root: PointId,
    /// The start of the current block.
    pub(crate) point: PointId,
    pub(crate) edge: EdgeId,
    /// The effects since `point`.
    pub(crate) effects: SmallVec<[Effect; 4]>,
}

/// The analysis of one module.
pub(crate) struct Solver<'m> {
    cx: &'m Cx,
    pub(crate) checked: &'m CheckedModule,
    pub(crate) exprs: &'m Exprs,
    pub(crate) functions: &'m Functions,
    pub(crate) tables: &'m Tables,
    pub(crate) syntax: Syntax,
    pub(crate) memory: Memory<'m>,
    pub(crate) effects: Effects,
    pub(crate) units: Units<'m>,
    /// The reached blocks and the alarms so far. Both only grow.
    pub(crate) survey: Survey,
    /// The values that the load or the call at each edge has yielded.
    pub(crate) results: Vec<Option<Hull>>,
    /// Why the analysis cannot go on.
    pub(crate) stop: Option<Stop>,
    /// The callers that have read the exit states of each unit.
    pub(crate) callers: FxHashMap<UnitId, Readers>,
    points: Vec<Point>,
    /// The units with pending points.
    pending: BTreeSet<UnitId>,
    pub(crate) round: u32,
    /// The number of units that are being analysed.
    pub(crate) depth: usize,
    /// The number of analysed points.
    visits: usize,
}

impl<'m> Solver<'m> {
    pub(crate) fn new(cx: &'m Cx, functions: &'m Functions, tables: &'m Tables) -> Self {
        let checked = &**functions.cfg.checked();
        let mut solver = Self {
            cx,
            checked,
            exprs: &checked.module.exprs,
            functions,
            tables,
            syntax: Syntax::new(&checked.module, tables),
            memory: Memory::new(&checked.module, tables),
            effects: Effects::default(),
            units: Units::new(functions, tables),
            survey: Survey::default(),
            results: vec![None; checked.module.graph.edges.len()],
            stop: None,
            callers: FxHashMap::default(),
            points: Vec::new(),
            pending: BTreeSet::new(),
            round: 0,
            depth: 0,
            visits: 0,
        };
        let start = solver.point(UnitId::START, 0, false);
        solver.absorb(start, &mut State::default(), None);
        solver
    }

    /// Analyses the pending points until none is left.
    ///
    /// # Errors
    /// If the budget is exhausted, or code that is not analysed may run at any time.
    pub(crate) fn solve(&mut self) -> Result<(), Stop> {
        let mut last_review = self.visits;
        while !self.pending.is_empty() {
            self.round += 1;
            let mut next = UnitId::START;
            while let Some(&unit) = self.pending.range(next..).next() {
                if self.units[unit].round < self.round {
                    self.analyse_unit(unit);
                }
                if let Some(stop) = &self.stop {
                    return Err(stop.clone());
                }
                next = UnitId::new(unit.index() + 1);
            }
            let readers = self.memory.propagate();
            self.wake(readers);
            if self.pending.is_empty() || self.visits - last_review > self.effects.questions() {
                last_review = self.visits;
                let readers = self.effects.review(&mut self.memory);
                self.wake(readers);
            }
            if self.pending.is_empty() {
                let readers = self.effects.review_history(&self.memory);
                self.wake(readers);
            }
        }
        Ok(())
    }

    pub(crate) fn wake(&mut self, readers: Readers) {
        for point in readers.0 {
            self.schedule(point, (self.points[point.index()].position as Position, None));
        }
    }

    fn schedule(&mut self, point: PointId, priority: Priority) {
        let data = &mut self.points[point.index()];
        if !std::mem::replace(&mut data.is_pending, true) {
            let unit = &mut self.units[data.unit];
            if unit.pending.is_empty() && !unit.is_active {
                self.pending.insert(data.unit);
            }
            unit.pending.push(Reverse((priority, point)));
        }
    }

    /// Analyses the pending points of `unit` until none is left.
    pub(crate) fn analyse_unit(&mut self, unit: UnitId) {
        (self.units[unit].round, self.units[unit].is_active) = (self.round, true);
        self.pending.remove(&unit);
        self.depth += 1;
        let mut paths = Vec::new();
        while self.stop.is_none()
            && let Some(Reverse((_, root))) = self.units[unit].pending.pop()
        {
            self.visits += 1;
            if self.visits.is_multiple_of(POLL_INTERVAL) {
                self.stop = self.cx.check().err();
            }
            let data = &mut self.points[root.index()];
            (data.is_pending, data.visits) = (false, data.visits + 1);
            let state = data.state.as_deref().expect("a pending point has a state").clone();
            let (edge, effects) = Default::default();
            paths.push(Path { state, unit, root, point: root, edge, effects });
            while let Some(path) = paths.pop() {
                self.analyse_block(path, &mut paths);
            }
        }
        self.depth -= 1;
        self.units[unit].is_active = false;
    }

    fn position(&self, path: &Path) -> Position {
        self.points[path.point.index()].position as Position
    }

    /// Takes `path` through its block. Its successors are joined, or added to `next`.
    fn analyse_block(&mut self, mut path: Path, next: &mut Vec<Path>) {
        let (body, position) = (self.units[path.unit].body, self.position(&path));
        let block = &body.blocks[position];
        steps::charge(POINTS_TO_OPERATION_COST, 1 + block.edges.len());
        for operand in &block.early_operands {
            let unit = self.units.operand(path.unit, operand);
            self.enter(unit, &mut path.clone());
        }
        for (taken, &edge) in block.edges.iter().enumerate() {
            path.edge = edge;
            path.state.collect_garbage();
            let op = &self.checked.edge(edge).op;
            if let Op::Call { .. } = op {
                let paths = self.call(path);
                self.survey.reach(block.node, taken + usize::from(!paths.is_empty()));
                return paths.into_iter().for_each(|it| self.flow(it, block.successors[0], next));
            }
            if self.transfer(&mut path, op).is_err() {
                return self.survey.reach(block.node, taken);
            }
        }
        self.survey.reach(block.node, block.edges.len());
        if Some(position) == body.exit {
            let callers = self.callers.remove(&path.unit).unwrap_or_default();
            self.wake(callers);
        } else if block.optional_call.is_some() {
            self.interrupt(body, block, path, next);
        } else if let Some(sides) = block.branch {
            self.branch(block, sides, path, next);
        } else {
            let paths = std::iter::repeat_n(path, block.successors.len());
            paths.zip(&block.successors).for_each(|(path, &to)| self.flow(path, to, next));
        }
    }

    fn condition(&self, edge: EdgeId) -> cfa::ExprId {
        let Op::Assume { cond, .. } = self.checked.edge(edge).op else {
            unreachable!("only assumptions branch")
        };
        cond
    }

    fn branch(&mut self, block: &Block, sides: [EdgeId; 2], mut path: Path, next: &mut Vec<Path>) {
        path.edge = sides[0];
        let cond = self.condition(sides[0]);
        let outcomes: &[bool] = match self.outcome(&mut path, cond, sides) {
            Ok(Some(false)) => &[false],
            Ok(Some(true)) => &[true],
            Ok(None) => &[false, true],
            Err(Infeasible) => &[],
        };
        for (mut path, &truth) in std::iter::repeat_n(path, outcomes.len()).zip(outcomes) {
            if self.assume(&mut path, cond, truth).is_ok() {
                self.flow(path, block.successors[usize::from(truth)], next);
            }
        }
    }

    /// Passes the optional call of handlers at the end of `block`. A dispatcher need not run any
    /// handler, so its call covers the other side of the branch too.
    fn interrupt(&mut self, body: &Body, block: &Block, mut path: Path, next: &mut Vec<Path>) {
        let (call, sides) = block.optional_call.as_ref().zip(block.branch).expect("it has a call");
        let Ok(truth) = self.truth(&mut path, self.condition(sides[0])) else { return };
        if truth.is_some_and(|truth| usize::from(truth) != call.side) {
            return self.flow(path, call.end, next);
        }
        for block in call.blocks.map(|position| &body.blocks[position]) {
            self.survey.reach(block.node, block.edges.len());
        }
        path.edge = call.edge;
        for path in self.call(path) {
            self.flow(path, call.end, next);
        }
    }

    /// The point at a block of `unit`, which is added if it is new.
    fn point(&mut self, unit: UnitId, position: Position, is_jumping: bool) -> PointId {
        let new = PointId::new(self.points.len());
        let point = *self.units[unit].points[position][usize::from(is_jumping)].get_or_insert(new);
        if point == new {
            let data = Point {
                unit,
                position: position as u32,
                state: None,
                visits: 0,
                is_pending: false,
            };
            self.points.push(data);
            self.effects.add_point(unit);
            if self.units[unit].body.exit == Some(position) {
                self.effects.add_exit(point, is_jumping, &self.memory);
            }
        }
        point
    }

    /// The state in which a unit is left, as far as it is known.
    pub(crate) fn exit_state(&self, exit: Exit) -> Option<&State> {
        let unit = &self.units[exit.unit];
        let point = unit.points[unit.body.exit?][usize::from(exit.is_jump)]?;
        self.points[point.index()].state.as_deref()
    }

    /// Moves `path` from the end of its block to the block at `position`.
    fn flow(&mut self, mut path: Path, position: Position, next: &mut Vec<Path>) {
        let (body, source) = (self.units[path.unit].body, self.position(&path));
        let block = &body.blocks[position];
        let point = self.point(path.unit, position, path.state.is_jumping);
        self.effects.add_flow(path.point, &path.effects, point, &self.memory);
        if block.is_join && !block.follows_optional_call
            || block.loop_end.is_some()
            || body.exit == Some(position)
            || position.is_multiple_of(STATE_INTERVAL)
        {
            self.absorb(point, &mut path.state, Some(source));
        } else {
            path.point = point;
            path.effects.clear();
            next.push(path);
        }
    }

    /// Makes the entry state of `unit` include that of `path`, whose frame is that of the unit.
    pub(crate) fn enter(&mut self, unit: UnitId, path: &mut Path) {
        let entry = self.point(unit, 0, path.state.is_jumping);
        self.effects.add_entry(path.point, &path.effects, entry);
        self.absorb(entry, &mut path.state, None);
    }

    /// Makes the state at `point` include `state`, which comes from the block `source` or from
    /// another unit.
    fn absorb(&mut self, point: PointId, state: &mut State, source: Option<Position>) {
        steps::charge(POINTS_TO_OPERATION_COST, 2);
        let data = &mut self.points[point.index()];
        let (unit, position) = (&self.units[data.unit], data.position as Position);
        let block = &unit.body.blocks[position];
        state.keep_variables(&block.live);
        let is_interface = source.is_none() || unit.body.exit == Some(position);
        let loop_end = block.loop_end.filter(|_| source >= Some(position));
        let has_changed = if let Some(known) = &mut data.state {
            let is_recursive = || self.functions.calls.is_recursive(unit.body.func);
            let widening = match loop_end {
                None if !is_interface => Widening::None,
                _ if data.visits >= MAX_VISITS => Widening::All,
                Some(_) if data.visits >= LOOP_DELAY => Widening::Computed,
                None if data.visits >= CALL_DELAY && is_recursive() => Widening::Computed,
                _ => Widening::None,
            };
            known.absorb(state, widening, &mut self.memory)
        } else {
            let most = if source.is_none() && unit.users_call.is_some() {
                // A library model has no use for the facts of its caller.
                0
            } else if is_interface {
                MAX_PASSED_FACTS
            } else {
                MAX_KEPT_FACTS
            };
            data.state = Some(Box::new(state.compacted(most)));
            true
        };
        if has_changed {
            let next_iteration = loop_end.map(|end| (end - 1, Some(Reverse(position))));
            self.schedule(point, next_iteration.unwrap_or((position, None)));
        }
    }

    /// The answer to `question` so far. If it changes, the analysis of `path` is repeated.
    pub(crate) fn ask(&mut self, path: &Path, question: Question) -> bool {
        self.effects.ask(question, path.root, &mut self.memory)
    }
}
