// SPDX-License-Identifier: Apache-2.0
//! The recursive iteration strategy (Bourdoncle, 1993) with a bounded number of states per location
//! (Rival and Mauborgne, *The Trace Partitioning Abstract Domain*, 2007).

use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;

use cfa::{FuncId, NodeId, Op, Span};
use cpa_core::{Cx, Stop};
use fixedbitset::FixedBitSet;
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashSet};

use crate::Precision;
use crate::assume::Branches;
use crate::blocks::{Body, Functions, Position, Role};
use crate::calls::Summaries;
use crate::contents::{Contents, Places};
use crate::context::{Context, Owner, Selector};
use crate::findings::{Findings, Log};
use crate::form::Form;
use crate::state::State;
use crate::value::{Base, Flags, Object};

/// Where the states are collected that return from a function.
const RETURN: Position = Position::MAX;
/// The most partitions by the states of state machines.
pub(crate) const MAX_MODES: usize = 128;
/// The steps between two polls of the budget.
const POLL_INTERVAL: u64 = 4096;

/// The states that wait at the starts of blocks.
pub(crate) type Frontier<'c> = BTreeMap<Position, Vec<State<'c>>>;

/// The constants that states must agree on to be joined: of variables, and of selector cells.
pub(crate) type Key = Vec<(usize, i128)>;

/// What a key consists of. Each level has all that the later ones have.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Level {
    /// Flags, and whether pointers are null.
    Flags,
    /// Temporaries, such as the results of calls.
    Results,
    /// The states of state machines.
    Modes,
}

/// What a pass records besides its alarms.
#[derive(Default)]
pub(crate) struct Watched {
    /// The nodes whose states are logged.
    pub(crate) nodes: FxHashSet<NodeId>,
    /// Whether final invariants and summaries are tested.
    pub(crate) induction: bool,
}

/// One analysis of a program at one precision.
pub(crate) struct Pass<'c> {
    pub(crate) cx: &'c Cx,
    pub(crate) context: &'c Context<'c>,
    pub(crate) functions: &'c Functions,
    pub(crate) findings: &'c Findings,
    pub(crate) precision: Precision,
    /// The edges that execute before the entry function.
    pub(crate) startup: &'c FixedBitSet,
    /// Whether one of them writes to an object that was taken to be initialised.
    pub(crate) writes_constant: bool,
    /// The cells whose constants partition states.
    pub(crate) selectors: Vec<Selector>,
    pub(crate) watched: &'c Watched,
    pub(crate) log: Log<'c>,
    /// The edges of the active calls.
    pub(crate) calls: Vec<usize>,
    /// For each of them, where its first pointer argument points if that is certain.
    pub(crate) owners: Vec<Option<Owner>>,
    pub(crate) summaries: Summaries<'c>,
    pub(crate) next_poll: u64,
    /// The step at which the analysis gives up.
    pub(crate) last_step: u64,
}

impl<'c> Pass<'c> {
    /// A pass that starts from the `findings` of earlier ones, and from the hints of its context.
    pub(crate) fn new(
        cx: &'c Cx,
        context: &'c Context<'c>,
        functions: &'c Functions,
        findings: &'c Findings,
        precision: Precision,
        startup: &'c FixedBitSet,
        watched: &'c Watched,
    ) -> Self {
        let is_used = |selector: &Selector| {
            if selector.is_condition { precision.has_conditions } else { precision.has_modes }
        };
        let selectors = context.hints.borrow().selectors.iter().copied().filter(is_used).collect();
        Self {
            cx,
            context,
            functions,
            findings,
            precision,
            startup,
            writes_constant: false,
            selectors,
            watched,
            log: Log::default(),
            calls: Vec::new(),
            owners: Vec::new(),
            summaries: Summaries::default(),
            next_poll: 0,
            last_step: precision.max_steps,
        }
    }

    /// The call from the user's code that has led into the current library model, if that is one.
    pub(crate) fn user_call(&self) -> Option<Span> {
        let module = self.context.module;
        let enters_model = |call: &&usize| matches!(module.graph.edges[**call].op, Op::Call { callee, .. } if module.is_model(callee));
        self.calls
            .iter()
            .rev()
            .take_while(enters_model)
            .last()
            .map(|&call| module.graph.edges[call].span)
    }

    /// The constants of the selector cells. A condition counts as 0 or 1.
    pub(crate) fn modes(
        &self,
        state: &State<'c>,
        is_wanted: impl Fn(Object, Places) -> bool,
    ) -> Key {
        let mode = |(index, &Selector { object, places, is_condition }): (usize, &Selector)| {
            let contents = state.memory.get(object).filter(|_| is_wanted(object, places))?;
            let constant =
                match contents.cell(places.last, places.grid.bytes).map(|it| state.resolved(*it)) {
                    Some(value) if value.base != Base::None => {
                        (!state.flags(&value).contains(Flags::NULL)).then_some(1)
                    }
                    Some(value) if is_condition && state.constraints.excludes_zero(&value.form) => {
                        Some(1)
                    }
                    Some(value) => state.constraints.interval(&value.form).as_constant(),
                    None => contents.constant(places.last, places.grid.bytes),
                };
            Some((
                usize::MAX - index,
                if is_condition { (constant? != 0).into() } else { constant? },
            ))
        };
        self.selectors.iter().enumerate().filter_map(mode).collect()
    }

    pub(crate) fn key(&self, state: &State<'c>, level: Level) -> Key {
        let mut key = self.modes(state, |_, _| true);
        // The end of a string has just been found.
        if level == Level::Flags
            && state.views.last().is_some_and(|view| view.value.as_constant() == Some(0))
        {
            key.push((usize::MAX / 2, 0));
        }
        let globals = state.scopes[0]
            .iter()
            .filter(|entry| self.functions.roles[entry.0.index()] == Role::Selector);
        for &(var, value) in state.frame().iter().chain(globals) {
            let role = self.functions.roles[var.index()];
            let needed = match role {
                Role::Selector if self.precision.has_modes => Level::Modes,
                _ if self.context.module.vars[var.index()].temporary => Level::Results,
                Role::Flag => Level::Flags,
                _ if self.context.is_pointer(var) => Level::Flags,
                _ => continue,
            };
            if level > needed {
                continue;
            }
            let constant = match state.resolved(value) {
                value if value.base != Base::None => {
                    (!state.flags(&value).contains(Flags::NULL)).then_some(1)
                }
                value if needed == Level::Modes => {
                    state.constraints.interval(&value.form).as_constant()
                }
                value => value.as_constant(),
            };
            key.extend(constant.map(|constant| (var.index(), constant)));
        }
        key
    }

    pub(crate) fn join_by_key(&self, states: Vec<State<'c>>, level: Level) -> Vec<State<'c>> {
        let mut groups: IndexMap<Key, Vec<State<'c>>, FxBuildHasher> = IndexMap::default();
        for state in states {
            groups.entry(self.key(&state, level)).or_default().push(state);
        }
        groups.into_values().filter_map(|group| group.into_iter().reduce(State::join)).collect()
    }

    /// Joins states with equal keys, at ever coarser levels until few enough are left.
    pub(crate) fn merge(&self, states: Vec<State<'c>>) -> Vec<State<'c>> {
        if states.len() <= self.precision.paths {
            return states;
        }
        for level in [Level::Flags, Level::Results, Level::Modes] {
            let keys: FxHashSet<Key> = states.iter().map(|state| self.key(state, level)).collect();
            let modes: FxHashSet<Key> =
                states.iter().map(|state| self.key(state, Level::Modes)).collect();
            if keys.len() < self.precision.partitions + modes.len() && keys.len() <= MAX_MODES {
                return if keys.len() == states.len() {
                    states
                } else {
                    self.join_by_key(states, level)
                };
            }
        }
        State::at_most(states, 1)
    }

    /// The states after the initialisers of static objects, and the block that follows.
    fn initialise(&mut self, start: &Body) -> Result<(Vec<State<'c>>, usize), Stop> {
        let (first, initial) = (&start.blocks[0], State::initial(self.context));
        let is_initialiser = first.edges.first().is_some_and(|&edge| self.startup.contains(edge));
        let (true, &[next]) = (is_initialiser, &first.successors[..]) else {
            return Ok((vec![initial], 0));
        };
        let mut states = self.straight_line(start, 0, vec![initial])?;
        if let [state] = &mut states[..] {
            state.freeze_constants();
        }
        Ok((states, next))
    }

    pub(crate) fn program(&mut self, start: &Body) -> Result<(), Stop> {
        let (states, next) = self.initialise(start)?;
        self.run(self.context.module.main, start, next, states).map(drop)
    }

    /// The states in which a function returns. Their frames hold only the result.
    pub(crate) fn run(
        &mut self,
        func: FuncId,
        body: &Body,
        start: Position,
        states: Vec<State<'c>>,
    ) -> Result<Vec<State<'c>>, Stop> {
        let mut frontier = Frontier::new();
        self.arrive(body, start, states, &mut frontier);
        self.sweep(body, 0..body.blocks.len(), &mut frontier)?;
        let mut exits = frontier.remove(&RETURN).unwrap_or_default();
        let result = self.context.module.funcs[func.index()].ret;
        for state in &mut exits {
            for &var in &body.stack_pointers {
                state.leave_scope(var, self.functions.calls.is_recursive(func));
            }
            state.frame_mut().retain(|var, _| Some(var) == result);
            self.functions.locals[func.index()]
                .iter()
                .for_each(|&object| _ = state.memory.remove(object));
        }
        // No caller can see these objects: a function that declares any is not recursive.
        for object in &self.functions.locals[func.index()] {
            self.context.footprint.borrow_mut().objects.swap_remove(object);
        }
        Ok(exits)
    }

    /// Puts states at the start of a block, without the variables that are dead there.
    fn arrive(
        &self,
        body: &Body,
        position: Position,
        mut states: Vec<State<'c>>,
        frontier: &mut Frontier<'c>,
    ) {
        let block = &body.blocks[position];
        if states.is_empty() || !self.findings.reached.contains(block.node.index()) {
            return;
        }
        for state in &mut states {
            state.frame_mut().retain(|var, _| {
                block.live.binary_search(&var).is_ok() || body.stack_pointers.contains(&var)
            });
        }
        frontier.entry(position).or_default().append(&mut states);
    }

    /// Propagates the states at some blocks until they have left them. All loops that start there
    /// also end there.
    pub(crate) fn sweep(
        &mut self,
        body: &Body,
        range: Range<Position>,
        frontier: &mut Frontier<'c>,
    ) -> Result<(), Stop> {
        while let Some((&first, _)) = frontier.range(range.clone()).next() {
            let ancestors =
                std::iter::successors(Some(first), |&position| body.blocks[position].parent);
            let outermost =
                ancestors.take_while(|position| range.contains(position)).last().unwrap_or(first);
            if let Some(end) = body.blocks[outermost].loop_end {
                self.iterate(body, outermost..end, frontier)?;
            } else {
                self.advance(body, first, frontier)?;
            }
        }
        Ok(())
    }

    /// Moves the states at a block that heads no loop to its successors.
    pub(crate) fn advance(
        &mut self,
        body: &Body,
        position: Position,
        frontier: &mut Frontier<'c>,
    ) -> Result<(), Stop> {
        let mut states = frontier.remove(&position).unwrap_or_default();
        let is_crowded = states.len() > 2 * self.precision.partitions.max(self.precision.paths);
        if body.blocks[position].is_join && Some(position) != body.exit || is_crowded {
            states = self.merge(states);
        }
        self.execute(body, position, states, frontier)
    }

    fn poll(&mut self) -> Result<(), Stop> {
        let steps = self.context.steps.get();
        if steps >= self.next_poll {
            self.next_poll = steps + POLL_INTERVAL;
            self.cx.check()?;
            if steps > self.last_step || self.context.next_symbol.get() > 1 << 30 {
                return Err(Stop::GaveUp(
                    "the abstract interpretation takes too many steps".into(),
                ));
            }
        }
        Ok(())
    }

    fn watch(&mut self, node: NodeId, states: &[State<'c>]) {
        if self.watched.nodes.contains(&node) {
            self.log.states.extend(states.iter().map(|state| (node, state.clone())));
        }
    }

    /// The states after the straight-line part of a block.
    pub(crate) fn straight_line(
        &mut self,
        body: &Body,
        position: Position,
        mut states: Vec<State<'c>>,
    ) -> Result<Vec<State<'c>>, Stop> {
        let (block, module) = (&body.blocks[position], self.context.module);
        self.poll()?;
        self.watch(block.node, &states);
        let (mut next, mut taken) = (Vec::new(), 0);
        for &edge in &block.edges {
            self.context.charge(states.len());
            match &module.graph.edges[edge].op {
                Op::Skip => {}
                Op::Call { .. } => states = self.call(edge, states)?,
                op => {
                    let before = states.len();
                    states.drain(..).for_each(|state| self.transfer(edge, op, state, &mut next));
                    std::mem::swap(&mut states, &mut next);
                    if states.len() > before.max(4 * self.precision.partitions) {
                        states = self.merge(states);
                        self.poll()?;
                    }
                }
            }
            if states.is_empty() {
                break;
            }
            taken += 1;
            // The end of the last edge is the start of another block, unless this one branches there.
            if taken < block.edges.len() || block.successors.len() != 1 {
                self.watch(module.graph.edges[edge].dst, &states);
            }
        }
        self.log.reach(block.node, taken);
        Ok(states)
    }

    pub(crate) fn execute(
        &mut self,
        body: &Body,
        position: Position,
        mut states: Vec<State<'c>>,
        frontier: &mut Frontier<'c>,
    ) -> Result<(), Stop> {
        let block = &body.blocks[position];
        states.iter_mut().for_each(State::collect_if_grown);
        let states = self.straight_line(body, position, states)?;
        if let Some(condition) = block.condition {
            let mut branches = Branches::default();
            self.context.charge(states.len());
            states.into_iter().for_each(|state| state.branch(condition, &mut branches));
            for (&successor, states) in block.successors.iter().zip(branches) {
                self.arrive(body, successor, states, frontier);
            }
        } else if let Some((&successor, others)) = block.successors.split_last() {
            others.iter().for_each(|&other| self.arrive(body, other, states.clone(), frontier));
            self.arrive(body, successor, states, frontier);
        } else if Some(position) == body.exit {
            frontier.entry(RETURN).or_default().extend(states);
        }
        Ok(())
    }

    /// One iteration from the head of a loop; the frontier gets the states that return or leave.
    pub(crate) fn iteration(
        &mut self,
        body: &Body,
        blocks: &Range<Position>,
        states: Vec<State<'c>>,
    ) -> Result<Frontier<'c>, Stop> {
        let mut frontier = Frontier::new();
        self.execute(body, blocks.start, states, &mut frontier)?;
        self.sweep(body, blocks.start + 1..blocks.end, &mut frontier)?;
        Ok(frontier)
    }

    /// Splits the state at the entry of a loop by the first bound of a symbol that the first iteration
    /// tests, such as whether a capacity is 0.
    fn unswitched(
        &mut self,
        body: &Body,
        blocks: &Range<Position>,
        state: State<'c>,
    ) -> Result<Vec<State<'c>>, Stop> {
        let (context, log) = (self.context, std::mem::take(&mut self.log));
        context.pinned.set(context.next_symbol.get());
        let result = self.iteration(body, blocks, vec![state.clone()]);
        context.pinned.set(0);
        self.log = log;
        let comparisons = result.map(|_| context.comparisons.take())?;
        let cases = |form: &Form| [*form, form.negated().shifted(1)];
        let is_open = |form: &&Form| {
            form.terms().len() == 1 && cases(form).iter().all(|it| !state.constraints.entails(it))
        };
        let Some(form) = comparisons.iter().find(is_open) else { return Ok(vec![state]) };
        let case = |form: Form| {
            let mut state = state.clone();
            state.constraints.assume(&form).ok().map(|()| state)
        };
        Ok(cases(form).into_iter().filter_map(case).collect())
    }

    /// Replaces the states in a loop by those that leave it.
    fn iterate(
        &mut self,
        body: &Body,
        blocks: Range<Position>,
        frontier: &mut Frontier<'c>,
    ) -> Result<(), Stop> {
        // Jumps may enter it anywhere.
        self.sweep(body, blocks.start + 1..blocks.end, frontier)?;
        let mut states = self.merge(frontier.remove(&blocks.start).unwrap_or_default());
        let last_step = self.context.steps.get() + self.precision.unrolling_steps;
        for count in 0..self.precision.unrolled {
            if states.is_empty() || self.context.steps.get() > last_step {
                break;
            }
            let mut exits = self.iteration(body, &blocks, states)?;
            states = self.merge(exits.remove(&blocks.start).unwrap_or_default());
            let is_counted = exits.is_empty();
            add_all(frontier, exits);
            if !is_counted && count + 1 >= self.precision.peeled {
                break;
            }
        }
        if self.precision.unswitches && states.len() == 1 && self.context.pinned.get() == 0 {
            let cases = self.unswitched(body, &blocks, states.remove(0))?;
            return cases
                .into_iter()
                .try_for_each(|state| self.fixpoint(body, &blocks, vec![state], frontier));
        }
        if self.precision.paths == 1 || states.len() > self.precision.partitions {
            let level = if states.len() <= 2 { Level::Flags } else { Level::Modes };
            states = self.join_by_key(states, level);
        }
        // States that differ in more than their modes are worth an invariant each.
        while let Some(first) = states.pop() {
            let mut keys = vec![self.key(&first, Level::Modes)];
            let mut entries = vec![first];
            entries.extend(states.extract_if(.., |state| {
                let key = self.key(state, Level::Modes);
                let is_new = !keys.contains(&key);
                keys.push(key);
                is_new
            }));
            self.fixpoint(body, &blocks, entries, frontier)?;
        }
        Ok(())
    }
}

pub(crate) fn add_all<'c>(frontier: &mut Frontier<'c>, more: Frontier<'c>) {
    for (position, states) in more {
        frontier.entry(position).or_default().extend(states);
    }
}

impl State<'_> {
    /// Moves the read-only objects out of the state, once they are initialised.
    pub(crate) fn freeze_constants(&mut self) {
        let context = self.context;
        let is_fixed = |object, contents: &Rc<Contents>| {
            context.declared(object).is_some_and(|it| it.constant) && contents.is_older(0)
        };
        let constants =
            self.memory.iter().filter(|entry| is_fixed(entry.0, &entry.1)).cloned().collect();
        self.memory.retain(|object, contents| !is_fixed(object, contents));
        context.constants.get_or_init(|| constants);
    }
}
