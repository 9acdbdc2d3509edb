// SPDX-License-Identifier: Apache-2.0
//! The composite CPA: the product of components chosen at run time (Beyer, Dangl, Wendler, 2018,
//! section 2.2.3).
//!
//! The merge operator is merge-agree: every component must either merge or already cover its part
//! of the new state. A merged state therefore over-approximates both operands.

use std::fmt;
use std::hash::Hasher;
use std::rc::Rc;
use std::sync::Arc;

use cfa::{EdgeId, NodeId};
use rustc_hash::FxHasher;
use steps::Cost;

use crate::cpa::{Adjusted, At, Cpa, Fingerprint, Merge, PartitionKey, Passage, Rank, Target};
use crate::cx::{Cx, Stop};
use crate::erased::{
    ComponentPrecision, ComponentState, DynPrecision, DynState, ErasedCpa, Handle, Typed, downcast,
};
use crate::{Assurance, Outcome, Reason, Step, Verdict};
use cfa::Program;

/// A transfer of the CPA algorithm, with the upkeep of its graph.
const CPA_TRANSFER_COST: Cost = Cost::new(3_000);
/// A comparison or merge of two states of the CPA algorithm.
const CPA_COMPARISON_COST: Cost = Cost::new(46);

/// A composite state: one state for each component. Cheap to clone.
#[derive(Clone, Debug)]
pub struct State(Rc<[DynState]>);

impl State {
    /// The part of the component with the given handle.
    pub fn get<C: Cpa + 'static>(&self, handle: Handle<C>) -> &C::State {
        downcast(&*self.0[handle.index()])
    }

    pub(crate) fn parts(&self) -> &[DynState] {
        &self.0
    }

    pub(crate) fn from_parts(parts: Vec<DynState>) -> Self {
        Self(parts.into())
    }

    /// Whether `self` and `other` are the same object; equal states need not be.
    pub fn same(&self, other: &State) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }

    /// This state with the part of one component replaced.
    pub fn with(&self, part: &ComponentState) -> State {
        let mut states: Vec<DynState> = self.0.to_vec();
        states[part.index] = Rc::clone(&part.state);
        State(states.into())
    }
}

impl fmt::Display for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts = self.0.iter().map(ToString::to_string).filter(|text| !text.is_empty());
        f.write_str(&parts.collect::<Vec<_>>().join(" | "))
    }
}

/// A composite precision: one precision for each component. Cheap to clone.
#[derive(Clone, PartialEq, Debug)]
pub struct Precision(Rc<[DynPrecision]>);

impl Precision {
    /// The part of the component with the given handle.
    pub fn get<C: Cpa + 'static>(&self, handle: Handle<C>) -> &C::Precision {
        downcast(&*self.0[handle.index()])
    }

    pub(crate) fn parts(&self) -> &[DynPrecision] {
        &self.0
    }

    pub(crate) fn from_parts(parts: Vec<DynPrecision>) -> Self {
        Self(parts.into())
    }

    /// The precision with these parts, shared with `self` if all parts are, and whether it is new.
    fn updated(&self, parts: Vec<DynPrecision>) -> (Precision, bool) {
        let shared = parts.iter().zip(self.0.iter()).all(|(new, old)| Rc::ptr_eq(new, old));
        if shared { (self.clone(), false) } else { (Precision(parts.into()), true) }
    }
}

/// The product of several CPAs, its *components*, which analyse one program together.
pub struct Composite {
    program: Arc<Program>,
    components: Vec<Box<dyn ErasedCpa>>,
}

impl Composite {
    /// A composite without components.
    pub fn new(program: Arc<Program>) -> Self {
        Self { program, components: Vec::new() }
    }

    /// Adds a component and returns its handle. Must precede the creation of any state.
    pub fn add<C: Cpa + 'static>(&mut self, cpa: C) -> Handle<C> {
        let handle = Handle::new(self.components.len());
        self.components.push(Box::new(Typed(cpa)));
        handle
    }

    /// The analysed program.
    pub fn program(&self) -> &Arc<Program> {
        &self.program
    }

    /// The component with the given handle.
    pub fn cpa<C: Cpa + 'static>(&self, handle: Handle<C>) -> &C {
        &downcast::<Typed<C>>(&*self.components[handle.index()]).0
    }

    /// The component with the given handle, to change its settings.
    pub fn cpa_mut<C: Cpa + 'static>(&mut self, handle: Handle<C>) -> &mut C {
        let any: &mut dyn std::any::Any = &mut *self.components[handle.index()];
        &mut any.downcast_mut::<Typed<C>>().expect("a handle stays with its composite").0
    }

    /// The names of the components.
    pub fn names(&self) -> Vec<&'static str> {
        self.components.iter().map(|cpa| cpa.name()).collect()
    }

    /// The state and precision at the program's entry, and that location.
    ///
    /// # Errors
    /// If the budget is exhausted or a component fails.
    pub fn initial(&mut self, cx: &mut Cx) -> Result<(State, Precision, NodeId), Stop> {
        let mut states = Vec::with_capacity(self.components.len());
        let mut precisions = Vec::with_capacity(self.components.len());
        for cpa in &mut self.components {
            let (state, precision) = cpa.initial(cx)?;
            states.push(state);
            precisions.push(precision);
        }
        Ok((State(states.into()), Precision(precisions.into()), self.program.entry))
    }

    /// The union of the steps that the components offer, in their order. Targets have none.
    pub fn steps(&self, state: &State) -> Vec<Step> {
        if self.target(state).is_some() {
            return Vec::new();
        }
        let mut steps: Vec<Step> = Vec::new();
        for (cpa, state) in self.paired(state) {
            // Deduplicates only across components: a function exit may have very many return steps.
            let mut more = cpa.steps(state);
            if steps.is_empty() {
                steps = more;
            } else {
                more.retain(|step| !steps.contains(step));
                steps.append(&mut more);
            }
        }
        steps
    }

    /// The product of the components' successors along a step.
    ///
    /// # Errors
    /// If the budget is exhausted or a component fails.
    pub fn transfer(
        &mut self,
        cx: &mut Cx,
        state: &State,
        step: Step,
        precision: &Precision,
    ) -> Result<Vec<State>, Stop> {
        steps::charge(CPA_TRANSFER_COST, 1);
        self.product(cx, state, step, precision)
    }

    /// Like [`Self::transfer`], without the cost of a node in the graph.
    pub(crate) fn product(
        &mut self,
        cx: &mut Cx,
        state: &State,
        step: Step,
        precision: &Precision,
    ) -> Result<Vec<State>, Stop> {
        // Most steps have one successor, whose parts are collected without a list of lists.
        let (mut first, mut others) = (Vec::with_capacity(self.components.len()), Vec::new());
        for (index, cpa) in self.components.iter_mut().enumerate() {
            let mut successors =
                cpa.transfer(cx, &state.0[index], step, &precision.0[index])?.into_iter();
            let Some(successor) = successors.next() else { return Ok(Vec::new()) };
            first.push(successor);
            if successors.len() > 0 {
                others.push((index, successors));
            }
        }
        let mut product = vec![State::from_parts(first)];
        for (index, successors) in others {
            let variants = |state: State| {
                let with = |part| state.with(&ComponentState { index, state: part });
                Vec::from_iter([state.clone()].into_iter().chain(successors.clone().map(with)))
            };
            product = product.into_iter().flat_map(variants).collect();
        }
        Ok(product)
    }

    /// Combines [`Cpa::passage`] over the components.
    pub(crate) fn passage(&self, state: &State, edge: EdgeId) -> Passage {
        let mut combined = Passage::Unchanged;
        // The components that block edges come after those for the control flow.
        for (cpa, state) in self.components.iter().zip(state.0.iter()).rev() {
            match cpa.passage(state, edge) {
                Passage::Blocked => return Passage::Blocked,
                Passage::Unknown => combined = Passage::Unknown,
                Passage::Unchanged => {}
            }
        }
        combined
    }

    /// Combines [`Cpa::relocated`] over the components.
    pub(crate) fn relocated(&self, state: &State, node: NodeId) -> State {
        let parts = self
            .paired(state)
            .map(|(cpa, part)| cpa.relocated(part, node).unwrap_or_else(|| Rc::clone(part)));
        State(parts.collect())
    }

    /// Applies the precision adjustment of every component to a new state at `node`, which `step`
    /// has reached. Returns the adjusted state and precision, or `None` if a component finds the
    /// state to be bottom.
    ///
    /// # Errors
    /// If the budget is exhausted or a component fails.
    pub fn adjust(
        &mut self,
        cx: &mut Cx,
        state: State,
        precision: &Precision,
        node: NodeId,
        step: Option<Step>,
    ) -> Result<Option<(State, Precision)>, Stop> {
        let at = At { node, step, target: self.target(&state).is_some() };
        let mut changed: Option<(Vec<DynState>, Vec<DynPrecision>)> = None;
        for (index, cpa) in self.components.iter_mut().enumerate() {
            match cpa.adjust(cx, &state.0[index], &precision.0[index], &at)? {
                Adjusted::Unchanged => {}
                Adjusted::Bottom => return Ok(None),
                Adjusted::Keep(new_state, new_precision) => {
                    let (states, precisions) =
                        changed.get_or_insert_with(|| (state.0.to_vec(), precision.0.to_vec()));
                    states[index] = new_state;
                    precisions[index] = new_precision;
                }
            }
        }
        Ok(Some(match changed {
            None => (state, precision.clone()),
            Some((states, precisions)) => (State(states.into()), precision.updated(precisions).0),
        }))
    }

    /// Whether `greater` covers `lesser` in every component.
    ///
    /// # Errors
    /// If the budget is exhausted or a component fails.
    pub fn leq(&mut self, cx: &mut Cx, lesser: &State, greater: &State) -> Result<bool, Stop> {
        steps::charge(CPA_COMPARISON_COST, 1);
        for (index, cpa) in self.components.iter_mut().enumerate() {
            if !cpa.leq(cx, &lesser.0[index], &greater.0[index])? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Whether two states cover each other.
    ///
    /// # Errors
    /// If the budget is exhausted or a component fails.
    pub fn equal(&mut self, cx: &mut Cx, one: &State, other: &State) -> Result<bool, Stop> {
        Ok(self.leq(cx, one, other)? && self.leq(cx, other, one)?)
    }

    /// Merges a new state into a reached one, if all components agree.
    ///
    /// # Errors
    /// If the budget is exhausted or a component fails.
    pub fn merge(
        &mut self,
        cx: &mut Cx,
        new: &State,
        reached: &State,
        precision: &Precision,
    ) -> Result<Merge<State>, Stop> {
        steps::charge(CPA_COMPARISON_COST, 1);
        let mut changed: Option<Vec<DynState>> = None;
        let mut contained = false;
        let mut separate = Vec::new();
        for (index, cpa) in self.components.iter_mut().enumerate() {
            match cpa.merge(cx, &new.0[index], &reached.0[index], &precision.0[index])? {
                Merge::Separate => separate.push(index),
                Merge::Contained => contained = true,
                Merge::Changed(state) => {
                    changed.get_or_insert_with(|| reached.0.to_vec())[index] = state
                }
            }
        }
        if changed.is_none() && !contained {
            return Ok(Merge::Separate);
        }
        // Compared last, because no component merges most pairs.
        for index in separate {
            if !self.components[index].leq(cx, &new.0[index], &reached.0[index])? {
                return Ok(Merge::Separate);
            }
        }
        Ok(changed.map_or(Merge::Contained, |states| Merge::Changed(State(states.into()))))
    }

    /// Whether some component may merge.
    pub(crate) fn merges(&self) -> bool {
        self.components.iter().any(|cpa| cpa.merges())
    }

    /// The combination of the fingerprints of the components that have some.
    pub(crate) fn fingerprint(&self, state: &State) -> Option<Fingerprint> {
        let parts = self.paired(state).filter_map(|(cpa, state)| cpa.fingerprint(state));
        parts.reduce(|all, part| Fingerprint {
            shape: combine(all.shape, part.shape),
            content: combine(all.content, part.content),
        })
    }

    /// The content hash that the fingerprint of a state shaped like `example` must have for that
    /// state to cover `state`. Combines [`Cpa::project`] over the components; `None` if no such
    /// state can cover `state`, or if no component has fingerprints.
    pub(crate) fn project(&self, state: &State, example: &State) -> Option<u64> {
        let mut content = None;
        for ((cpa, state), example) in self.paired(state).zip(example.0.iter()) {
            if cpa.fingerprint(example).is_some() {
                let part = cpa.project(state, example)?;
                content = Some(content.map_or(part, |all| combine(all, part)));
            }
        }
        content
    }

    /// The join of two precisions, and whether it differs from `old`.
    pub fn join_precision(&self, new: &Precision, old: &Precision) -> (Precision, bool) {
        if Rc::ptr_eq(&new.0, &old.0) {
            return (old.clone(), false);
        }
        self.join_parts(new.0.iter().enumerate(), old)
    }

    /// The precision `old` refined by the given parts, and whether that differs from `old`.
    pub fn refine_precision(
        &self,
        parts: &[ComponentPrecision],
        old: &Precision,
    ) -> (Precision, bool) {
        self.join_parts(parts.iter().map(|part| (part.index, &part.precision)), old)
    }

    fn join_parts<'a>(
        &self,
        parts: impl Iterator<Item = (usize, &'a DynPrecision)>,
        old: &Precision,
    ) -> (Precision, bool) {
        let mut joined = old.0.to_vec();
        for (index, new) in parts {
            joined[index] = self.components[index].join_precision(new, &joined[index]);
        }
        old.updated(joined)
    }

    /// Whether a state takes part in covering: all components agree, and it is not a target.
    pub(crate) fn coverable(&self, state: &State) -> bool {
        self.target(state).is_none() && self.paired(state).all(|(cpa, s)| cpa.coverable(s))
    }

    /// The combination of the partition keys of all components.
    pub fn partition(&self, state: &State) -> PartitionKey {
        let mut hasher = FxHasher::default();
        for (cpa, state) in self.paired(state) {
            match cpa.partition(state) {
                None => hasher.write_u8(0),
                Some(PartitionKey(key)) => {
                    hasher.write_u8(1);
                    hasher.write_u64(key);
                }
            }
        }
        PartitionKey(hasher.finish())
    }

    /// Why the state is a target. An unsupported construct takes precedence, since it may affect
    /// whether the violation occurs.
    pub fn target(&self, state: &State) -> Option<Target> {
        let mut first = None;
        for (cpa, state) in self.paired(state) {
            match cpa.target(state) {
                Some(unsupported @ Target::Unsupported { .. }) => return Some(unsupported),
                Some(violation @ Target::Violation(_)) => first = first.or(Some(violation)),
                None => {}
            }
        }
        first
    }

    /// The waitlist priority of a state.
    pub(crate) fn rank(&self, state: &State) -> Rank {
        let ranks = self.paired(state).map(|(cpa, state)| cpa.rank(state));
        ranks.fold(Rank::default(), |sum, rank| Rank {
            depth: sum.depth.max(rank.depth),
            rpo: sum.rpo.max(rank.rpo),
            inside: sum.inside || rank.inside,
            position: sum.position.max(rank.position),
        })
    }

    fn paired<'a>(
        &'a self,
        s: &'a State,
    ) -> impl Iterator<Item = (&'a dyn ErasedCpa, &'a DynState)> {
        self.components.iter().map(Box::as_ref).zip(s.0.iter())
    }

    /// The outcome of an exploration. A proof is void if a component truncated the state space.
    pub fn conclude(&self, verdict: Result<Verdict, Stop>) -> Outcome {
        let verdict = verdict.unwrap_or_else(|stop| Verdict::Unknown(Reason::Stopped(stop)));
        let mut assurance = Assurance::full();
        self.truncated().into_iter().for_each(|reason| assurance.lower_sound(reason));
        Outcome::conclude(verdict, assurance, self.program.assumptions.clone())
    }

    /// The reasons for which components have truncated the state space.
    pub fn truncated(&self) -> Vec<String> {
        self.components.iter().filter_map(|cpa| cpa.truncated()).collect()
    }
}

/// The hash of two hashes.
fn combine(first: u64, second: u64) -> u64 {
    let mut hasher = FxHasher::default();
    hasher.write_u64(first);
    hasher.write_u64(second);
    hasher.finish()
}
