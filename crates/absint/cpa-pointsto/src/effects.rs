// SPDX-License-Identifier: Apache-2.0
//! What calls write and release, and which objects may have been released before a point.
//!
//! These sets grow often, and most growth changes no state. So they are kept apart from the states,
//! in a graph of the points. The analysis asks a [`Question`], and goes on with the answer so far. If
//! that later turns to yes, only the analyses that have asked are repeated.

use std::collections::{BTreeSet, VecDeque};
use std::rc::Rc;

use cfa::{EdgeId, FuncId, NodeId, VarId};
use cpa_core::domain::{Readers, Schedule, Unit};
use fixedbitset::FixedBitSet;
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};
use smallvec::SmallVec;

use crate::classes::{Class, Traits};
use crate::memory::{AccessId, FieldId, Memory, Place};
use crate::races::Actors;
use crate::state::Jump;
use crate::targets::TargetSet;
use crate::{POINTS_TO_POINT_COST, POINTS_TO_TARGET_COST};

/// The size of a set of written fields. Further fields share their bits with others.
const FIELD_BITS: usize = 1 << 14;

cfa::entity!(
    /** A position in a unit, with or without a jump in progress. */
    PointId,
    "p"
);

/// A place in the body of a unit.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Position {
    Entry,
    /// A node that starts a block or follows a call.
    Block(NodeId),
    Exit,
}

/// Some code whose effects are summarised.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum Scope {
    /// The paths through a unit to its return or, if it `is_jump`, to its exit by `longjmp`.
    Call { unit: Unit, is_jump: bool },
    /// The same paths through all units of a function.
    Function(FuncId),
    /// All threads. The summary has what any code releases.
    Threads,
    /// The paths on which handlers return.
    Handlers,
    /// All code of handlers. The summary counts their loads as writes too.
    HandlerAccesses,
    /// The reads or the writes of one kind of thread while others run. The summary counts both as writes.
    Concurrent { actor: Actors, is_write: bool },
}

/// A change of memory.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Effect {
    Write(AccessId, TargetSet),
    /// A write to any escaped object.
    WildWrite,
    /// The end of the lifetime of one of the targets.
    Release(TargetSet),
    /// The end of the lifetime of any escaped object with one of these kinds of storage.
    WildRelease(Traits),
    /// All effects of a call that has ended by this exit.
    Call(Scope),
}

/// What code that is not analysed may do at any time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub(crate) enum Later {
    #[default]
    Nothing,
    /// It writes to escaped objects.
    Writes,
    /// It also calls functions of the program.
    Calls,
}

/// A question whose answer can only turn from no to yes.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Question {
    /// May a call change the place, relative to the targets?
    Writes(Scope, TargetSet, Place),
    /// May a call change an object that a wild pointer reaches?
    WritesAny(Scope),
    /// May a call release one of the targets that has existed before?
    Releases(Scope, TargetSet),
    /// May a call release any object that has existed before?
    ReleasesAny(Scope),
    /// Has one of the targets escaped?
    HasEscaped(TargetSet),
    /// May a pointer from outside the program be in an escaped object, or have left the program?
    HasForeignPointers,
    /// May two threads reach one of the targets?
    IsShared(TargetSet),
    /// May a handler be left by `longjmp`?
    HandlerJumps,
    /// May code that is not analysed do at least that?
    Later(Later),
    /// Has the analysis once been stable while all executions left the bounds of an object there?
    AlwaysOverruns(Unit, EdgeId),
}

/// The effects on all paths to an exit.
#[derive(Default)]
struct Summary {
    written: FixedBitSet,
    /// The traits of the written classes.
    written_traits: Traits,
    writes_wildly: bool,
    released: FixedBitSet,
    released_traits: Traits,
    wildly_released: Traits,
    /// The exits whose summaries include this one.
    callers: BTreeSet<Scope>,
}

impl Summary {
    /// Adds the effects of `other`, and returns whether any is new.
    fn include(&mut self, other: &Self) -> bool {
        let is_known = other.written.is_subset(&self.written)
            && other.released.is_subset(&self.released)
            && self.written_traits.contains(other.written_traits)
            && self.wildly_released.contains(other.wildly_released)
            && self.writes_wildly >= other.writes_wildly;
        if !is_known {
            self.written.union_with(&other.written);
            self.released.union_with(&other.released);
            self.written_traits |= other.written_traits;
            self.released_traits |= other.released_traits;
            self.wildly_released |= other.wildly_released;
            self.writes_wildly |= other.writes_wildly;
        }
        !is_known
    }
}

/// A point in the graph of effects.
struct Node {
    unit: Unit,
    predecessors: SmallVec<PointId, 2>,
    /// The effects on the ways from the predecessors.
    effects: Vec<Effect>,
    /// Whether a path leads to the return of the unit, and to its exit by `longjmp`.
    leads_to: [bool; 2],
    /// The classes of which an object may have been released before.
    released: Rc<FixedBitSet>,
}

/// The effects of all units.
#[derive(Default)]
pub(crate) struct Effects {
    nodes: Vec<Node>,
    points: FxHashMap<(Unit, Position, Jump), PointId>,
    /// Whether a handler may be left by `longjmp`.
    pub(crate) handler_jumps: bool,
    pub(crate) later: Later,
    /// The operations that may leave the bounds of an object, each with whether an execution gets past it.
    pub(crate) overruns: FxHashMap<(Unit, EdgeId), bool>,
    /// Those that [always do](Question::AlwaysOverruns).
    certain_overruns: FxHashSet<(Unit, EdgeId)>,
    /// The calls, each from a point by way of some releases to the entry of a unit.
    entries: FxHashSet<(PointId, Option<Effect>, PointId)>,
    summaries: FxHashMap<Scope, Summary>,
    /// The effects that are in a summary whether or not they lie on a path to an exit.
    anywhere: FxHashSet<(Scope, Effect)>,
    /// The exits whose callers may lack some of their effects.
    grown: BTreeSet<Scope>,
    /// The position of each written field in the sets of fields.
    bits: FxHashMap<FieldId, usize>,
    /// The questions so far: with those who rely on a no, or with `None` for a yes.
    answers: IndexMap<Question, Option<Readers>, FxBuildHasher>,
    /// The points that have asked what was released before a node.
    historians: FxHashMap<PointId, Readers>,
    nothing: Rc<FixedBitSet>,
}

impl Effects {
    /// The point at a `position` of `unit`, which is added if it is new.
    pub(crate) fn point(&mut self, unit: Unit, position: Position, jump: Jump) -> PointId {
        *self.points.entry((unit, position, jump)).or_insert_with(|| {
            let (predecessors, effects, leads_to) = Default::default();
            let released = Rc::clone(&self.nothing);
            self.nodes.push(Node { unit, predecessors, effects, leads_to, released });
            PointId::new(self.nodes.len() - 1)
        })
    }

    /// The unit in which `point` lies.
    pub(crate) fn unit_of(&self, point: PointId) -> Unit {
        self.nodes[point.index()].unit
    }

    /// Whether a [flow](Self::add_flow) has been added.
    pub(crate) fn has_flow(&self, from: PointId, effects: &[Effect], to: PointId) -> bool {
        let node = &self.nodes[to.index()];
        node.predecessors.contains(&from) && effects.iter().all(|it| node.effects.contains(it))
    }

    /// Notes that executions get from the point `from` to `to`, in one unit, with some `effects`.
    pub(crate) fn add_flow(
        &mut self,
        from: PointId,
        effects: &[Effect],
        to: PointId,
        memory: &Memory,
    ) {
        let node = &mut self.nodes[to.index()];
        let (unit, leads_to) = (node.unit, node.leads_to);
        let exits = [false, true].into_iter().filter(|&is_jump| leads_to[usize::from(is_jump)]);
        if !node.predecessors.contains(&from) {
            node.predecessors.push(from);
            exits.clone().for_each(|is_jump| self.add_exit(from, is_jump, memory));
        }
        for &effect in effects {
            let known = &mut self.nodes[to.index()].effects;
            if !known.contains(&effect) {
                known.push(effect);
                exits.clone().for_each(|is_jump| {
                    self.summarise(Scope::Call { unit, is_jump }, effect, memory)
                });
            }
        }
    }

    /// Notes that executions get from the point `from` to the `entry` of a unit, with some `effects`.
    pub(crate) fn add_entry(&mut self, from: PointId, effects: &[Effect], entry: PointId) {
        self.entries.insert((from, None, entry));
        for &effect in effects.iter().filter(|it| !matches!(it, Effect::Write(..))) {
            self.entries.insert((from, Some(effect), entry));
        }
    }

    /// Notes that a path leads from `point` to an exit of its unit.
    pub(crate) fn add_exit(&mut self, point: PointId, is_jump: bool, memory: &Memory) {
        let mut waiting = vec![point];
        while let Some(point) = waiting.pop() {
            let node = &mut self.nodes[point.index()];
            if !std::mem::replace(&mut node.leads_to[usize::from(is_jump)], true) {
                waiting.extend(&node.predecessors);
                let scope = Scope::Call { unit: node.unit, is_jump };
                for effect in node.effects.clone() {
                    self.summarise(scope, effect, memory);
                }
            }
        }
    }

    /// Adds `effect` to the summary of a `scope` that is no call.
    pub(crate) fn add_anywhere(&mut self, scope: Scope, effect: Effect, memory: &Memory) {
        if self.anywhere.insert((scope, effect)) {
            self.summarise(scope, effect, memory);
        }
    }

    /// Adds `effect` to the summary of `scope`.
    fn summarise(&mut self, scope: Scope, effect: Effect, memory: &Memory) {
        self.grown.insert(scope);
        let summary = self.summaries.entry(scope).or_default();
        match effect {
            Effect::Write(access, targets) => {
                summary.written_traits |= memory.sets.digest(targets).traits;
                for &field in memory.fields(access) {
                    let next = self.bits.len() % FIELD_BITS;
                    summary.written.grow_and_insert(*self.bits.entry(field).or_insert(next));
                }
            }
            Effect::WildWrite => summary.writes_wildly = true,
            Effect::Release(targets) => {
                summary.released_traits |= memory.sets.digest(targets).traits;
                summary.released.extend(memory.sets.classes(targets).map(Class::index));
            }
            Effect::WildRelease(traits) => summary.wildly_released |= traits,
            Effect::Call(callee) => {
                if callee != scope
                    && self.summaries.entry(callee).or_default().callers.insert(scope)
                {
                    self.pass_on(callee, scope);
                }
            }
        }
    }

    /// Makes the summary of `caller` include that of `callee`. Returns whether it has grown.
    fn pass_on(&mut self, callee: Scope, caller: Scope) -> bool {
        let [Some(from), Some(to)] = self.summaries.get_disjoint_mut([&callee, &caller]) else {
            unreachable!("both have summaries")
        };
        to.include(from)
    }

    /// The answer to `question` so far. If that is no, [`Self::review`] wakes the current analysis once
    /// it has changed.
    pub(crate) fn ask(&mut self, question: Question, memory: &mut Memory) -> bool {
        let index = self.answers.get_index_of(&question).unwrap_or_else(|| {
            let readers = (!self.answer(question, memory)).then(Readers::default);
            self.answers.insert_full(question, readers).0
        });
        let Some(readers) = &mut self.answers[index] else { return true };
        memory.schedule.read(readers);
        false
    }

    /// The answer to `question` by the current summaries.
    pub(crate) fn answer(&self, question: Question, memory: &mut Memory) -> bool {
        steps::charge(POINTS_TO_TARGET_COST, 1);
        let nothing = Summary::default();
        let summary = |scope| self.summaries.get(&scope).unwrap_or(&nothing);
        match question {
            Question::Writes(scope, targets, place) => {
                let summary = summary(scope);
                if summary.writes_wildly && self.answer(Question::HasEscaped(targets), memory) {
                    return true;
                }
                let access = memory.access(targets, place);
                let mut bits = memory.fields_over(access).filter_map(|it| self.bits.get(&it));
                !summary.written.is_empty() && bits.any(|&bit| summary.written.contains(bit))
            }
            Question::WritesAny(scope) => {
                let summary = summary(scope);
                summary.writes_wildly || summary.written_traits.contains(Traits::ADDRESSABLE)
            }
            Question::Releases(scope, targets) => {
                let summary = summary(scope);
                memory.sets.classes(targets).any(|class| {
                    let traits = memory.sets.class(class).traits;
                    traits.intersects(Traits::ALLOCATED) && summary.released.contains(class.index())
                        || traits.intersects(summary.wildly_released) && memory.has_escaped(class)
                })
            }
            Question::ReleasesAny(scope) => {
                let summary = summary(scope);
                (summary.released_traits | summary.wildly_released).intersects(Traits::ALLOCATED)
            }
            Question::HasForeignPointers => memory.has_foreign_pointers(),
            Question::IsShared(targets) => memory.is_shared(targets),
            Question::HandlerJumps => self.handler_jumps,
            Question::Later(effect) => self.later >= effect,
            Question::AlwaysOverruns(unit, edge) => self.certain_overruns.contains(&(unit, edge)),
            Question::HasEscaped(targets) => {
                memory.sets.classes(targets).any(|class| memory.has_escaped(class))
            }
        }
    }

    /// A function that gives those of the global `variables` for which the answer to [`Question::Writes`] in a scope is yes.
    /// It takes time in proportion to that scope's writes.
    pub(crate) fn writes_among<'e>(
        &'e self,
        variables: &[VarId],
        memory: &mut Memory,
    ) -> impl Fn(Scope) -> FxHashSet<VarId> + use<'e> {
        let (mut escaped, mut by_bit) = (Vec::new(), FxHashMap::<usize, Vec<VarId>>::default());
        for &var in variables {
            let (targets, place) = memory.variable(var);
            escaped.extend(self.answer(Question::HasEscaped(targets), memory).then_some(var));
            let access = memory.access(targets, place);
            for &bit in memory.fields_over(access).filter_map(|it| self.bits.get(&it)) {
                by_bit.entry(bit).or_default().push(var);
            }
        }
        move |scope| {
            let Some(summary) = self.summaries.get(&scope) else { return FxHashSet::default() };
            let named = summary.written.ones().filter_map(|bit| by_bit.get(&bit));
            let written = named.chain(summary.writes_wildly.then_some(&escaped)).flatten();
            let written = FxHashSet::from_iter(written.copied());
            steps::charge(POINTS_TO_TARGET_COST, 1 + written.len());
            written
        }
    }

    /// The number of questions, to which the cost of a [review](Self::review) is proportional.
    pub(crate) fn questions(&self) -> usize {
        self.answers.len()
    }

    /// Completes the summaries, and wakes those who have relied on an answer that has changed.
    pub(crate) fn review(&mut self, memory: &mut Memory) {
        // Most callees have greater numbers than their callers.
        let mut waiting = VecDeque::from_iter(self.grown.iter().rev().copied());
        while let Some(callee) = waiting.pop_front() {
            self.grown.remove(&callee);
            for caller in Vec::from_iter(self.summaries[&callee].callers.iter().copied()) {
                if self.pass_on(callee, caller) && self.grown.insert(caller) {
                    waiting.push_back(caller);
                }
            }
        }
        for index in 0..self.answers.len() {
            if let Some((&question, Some(_))) = self.answers.get_index(index)
                && self.answer(question, memory)
            {
                memory.schedule.wake(&mut self.answers[index].take().expect("the answer was no"));
            }
        }
    }

    /// Wakes the analyses that have ended at an operation which always leaves its bounds. All others must be stable.
    pub(crate) fn review_overruns(&mut self, memory: &mut Memory) {
        let known = self.certain_overruns.len();
        let certain = self.overruns.iter().filter(|&(_, &is_passed)| !is_passed);
        self.certain_overruns.extend(certain.map(|(&place, _)| place));
        if self.certain_overruns.len() > known {
            self.review(memory);
        }
    }

    /// The classes of which an object may have been released before `point`, as far as they are
    /// known. [`Self::review_history`] wakes the current analysis once there are more.
    pub(crate) fn released_before(&mut self, point: PointId, schedule: &Schedule) -> &FixedBitSet {
        schedule.read(self.historians.entry(point).or_default());
        &self.nodes[point.index()].released
    }

    /// Finds what may have been released before each point, and wakes those who have relied on
    /// less. The summaries must be complete.
    pub(crate) fn review_history(&mut self, memory: &mut Memory) {
        steps::charge(POINTS_TO_POINT_COST, self.nodes.len());
        let mut history = Vec::from_iter(self.nodes.iter().map(|node| Rc::clone(&node.released)));
        let mut successors = vec![SmallVec::<PointId, 2>::new(); self.nodes.len()];
        let mut known = FxHashMap::default();
        for (index, node) in self.nodes.iter().enumerate() {
            for predecessor in &node.predecessors {
                successors[predecessor.index()].push(PointId::new(index));
            }
            for &effect in &node.effects {
                extend(&mut history[index], &self.released_by(effect, memory, &mut known));
            }
        }
        for &(from, effect, entry) in &self.entries {
            successors[from.index()].push(entry);
            if let Some(effect) = effect {
                extend(&mut history[entry.index()], &self.released_by(effect, memory, &mut known));
            }
        }
        propagate(&mut history, &successors);
        for (index, (node, released)) in self.nodes.iter_mut().zip(history).enumerate() {
            if let Some(readers) = self.historians.get_mut(&PointId::new(index))
                && !released.is_subset(&node.released)
            {
                memory.schedule.wake(readers);
            }
            node.released = released;
        }
    }

    /// The classes of which `effect` may release an object. `known` remembers the results.
    fn released_by(
        &self,
        effect: Effect,
        memory: &Memory,
        known: &mut FxHashMap<Effect, Rc<FixedBitSet>>,
    ) -> Rc<FixedBitSet> {
        if let Some(classes) = known.get(&effect) {
            return Rc::clone(classes);
        }
        let classes = Rc::new(match effect {
            Effect::Release(targets) => memory.sets.classes(targets).map(Class::index).collect(),
            Effect::WildRelease(traits) => memory.escaped(traits).map(Class::index).collect(),
            Effect::Call(scope) if let Some(summary) = self.summaries.get(&scope) => {
                let wild = Effect::WildRelease(summary.wildly_released);
                &summary.released | &self.released_by(wild, memory, known)
            }
            Effect::Call(_) | Effect::Write(..) | Effect::WildWrite => {
                return Rc::clone(&self.nothing);
            }
        });
        known.insert(effect, Rc::clone(&classes));
        classes
    }
}

/// Makes each of the `sets` include those of the nodes from which a path leads to its node.
fn propagate(sets: &mut [Rc<FixedBitSet>], successors: &[SmallVec<PointId, 2>]) {
    let successor = |node: usize, at: usize| successors[node].get(at).map(|it| it.index());
    let components = cfa::components(sets.len(), successor);
    let mut nodes = Vec::from_iter(0..sets.len());
    nodes.sort_by_key(|&node| std::cmp::Reverse(components[node]));
    for members in nodes.chunk_by(|&one, &other| components[one] == components[other]) {
        let mut common = Rc::clone(&sets[members[0]]);
        members.iter().for_each(|&node| extend(&mut common, &sets[node]));
        members.iter().for_each(|&node| sets[node] = Rc::clone(&common));
        for next in members.iter().flat_map(|&node| &successors[node]) {
            extend(&mut sets[next.index()], &common);
        }
    }
}

/// Adds `more` to `set`, and shares the storage of both if possible.
fn extend(set: &mut Rc<FixedBitSet>, more: &Rc<FixedBitSet>) {
    if Rc::ptr_eq(set, more) || more.is_subset(set) {
        return;
    }
    if set.is_subset(more) {
        *set = Rc::clone(more);
    } else {
        Rc::make_mut(set).union_with(more);
    }
}
