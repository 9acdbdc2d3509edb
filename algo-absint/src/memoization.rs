// SPDX-License-Identifier: Apache-2.0
//! The reduce and expand operators of a [`ModuleCpa`] (Wonisch and Wehrheim, 2012), built from the
//! summaries of its domain.
//!
//! The reduced state of a call is a general one, which is widened until it includes all calls in the
//! same context. Each exit state of its graph is then a summary for them.

use std::rc::Rc;

use cfa::{BlockId, EdgeId, FuncId, Span};
use cpa_core::domain::{CallKey, Resumable};
use cpa_core::{Cx, PartitionKey, Reducer, Site, Stop};
use rustc_hash::FxHashMap;

use crate::analyser::WHOLE;
use crate::calls::user_call;
use crate::candidate::Candidate;
use crate::configurable::{Analysis, Context, ModuleCpa, ModuleState, Reached};

/// Identifies a reachability graph of BAM: that of the whole program, or that of a function for one
/// general entry state.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct GraphId(usize);

impl GraphId {
    pub(crate) const MAIN: Self = Self(0);
}

struct Graph<D: Resumable> {
    /// The domain's marker for the start of this graph. All names that the domain has created after
    /// the marker arise within the graph.
    epoch: D::Epoch,
    /// The domain's recording for this graph, such as its footprint, saved while the domain works
    /// on another graph.
    recording: D::Recording,
    /// The version of the graph's footprint. Incremented if the footprint grows after an exit state
    /// has been applied to a call.
    version: u32,
    /// A summary that holds the footprint with which an exit state was last applied, to detect
    /// later growth. `None` if no exit state has been applied in this version.
    applied: Option<D::Summary>,
}

impl<D: Resumable> Graph<D> {
    fn new(epoch: D::Epoch) -> Self {
        Self { epoch, recording: D::Recording::default(), version: 0, applied: None }
    }
}

/// The first state of the graph of a function.
struct Root<D: Resumable> {
    func: FuncId,
    /// The entry state of the function, as a state of the underlying domain.
    entry: D::State,
    state: ModuleState<D>,
    /// A summary without exit states, used to test which calls the graph covers.
    general: D::Summary,
}

/// How the graph of a function covers one call.
pub(crate) struct Call<D: Resumable> {
    root: Rc<Root<D>>,
    /// The entry state of the call without the frames of its callers. The root of the graph
    /// includes this state under `instance`.
    covered: D::State,
    instance: D::Instance,
}

/// The generalised entry state that a class of calls of a function shares, and a reachability graph
/// for each stage of its widening.
struct Entry<D: Resumable> {
    candidate: Candidate<D>,
    roots: Vec<Rc<Root<D>>>,
}

/// All reachability graphs of BAM in one exploration of the program.
pub(crate) struct Graphs<D: Resumable> {
    all: Vec<Graph<D>>,
    /// The graph whose recording the domain currently holds.
    current: GraphId,
    /// The generalised entry states by function and call key. For a library model, the span of the
    /// user's call is part of the key, since alarms in the model belong to one call.
    entries: FxHashMap<(FuncId, Option<Span>), FxHashMap<CallKey, Entry<D>>>,
}

impl<D: Resumable> Graphs<D> {
    /// Only the graph of the whole program, which starts at `epoch`.
    pub(crate) fn new(epoch: D::Epoch) -> Self {
        Self { all: vec![Graph::new(epoch)], current: GraphId::MAIN, entries: FxHashMap::default() }
    }

    pub(crate) fn epoch(&self, graph: GraphId) -> D::Epoch {
        self.all[graph.0].epoch
    }
}

impl Context {
    /// The context of the first state of a graph.
    pub(crate) fn root(graph: GraphId, calls: Rc<[EdgeId]>) -> Self {
        Self { graph, version: 0, calls, iteration: None }
    }
}

impl<D: Resumable> Analysis<D> {
    /// Makes `graph` the current graph: saves the domain's recording for the previous graph, and
    /// restores the recording of `graph`.
    pub(crate) fn resume(&mut self, graph: GraphId) {
        let last = std::mem::replace(&mut self.graphs.current, graph);
        if last != graph {
            self.domain.swap_recording(&mut self.graphs.all[last.0].recording);
            self.domain.swap_recording(&mut self.graphs.all[graph.0].recording);
        }
    }

    /// Returns the version of the current graph's footprint, after incrementing the version if the
    /// footprint has changed since an exit state was last applied.
    pub(crate) fn footprint_version(&mut self) -> u32 {
        let graph = &mut self.graphs.all[self.graphs.current.0];
        if graph.applied.take_if(|applied| !self.domain.has_same_footprint(applied)).is_some() {
            graph.version += 1;
        }
        graph.version
    }

    /// Finds or starts a graph that covers a state at the entry of a function.
    pub(crate) fn cover(&mut self, func: FuncId, state: &D::State, context: &Context) -> Call<D> {
        let mut covered = self.domain.without_callers(func, state);
        let callee = (func, user_call(&self.skeleton.functions.cfg, &context.calls));
        let entries = self.graphs.entries.entry(callee).or_default();
        let mut key = self.domain.call_key(func, &covered);
        if entries.len() >= WHOLE.contexts && !entries.contains_key(&key) {
            key.constants = PartitionKey::NONE;
        }
        if entries.len() >= 5 * WHOLE.contexts && !entries.contains_key(&key) {
            key.objects = PartitionKey::NONE;
        }
        let mut entry = match entries.remove(&key) {
            Some(entry) => entry,
            None => {
                let (seed, epoch) = (covered.clone(), D::Epoch::default());
                let candidate = Candidate::new(&mut self.domain, seed, epoch, WHOLE.delay + 1);
                Entry { candidate, roots: Vec::new() }
            }
        };
        let known = entry.roots.iter().find_map(|root| {
            Some((Rc::clone(root), self.domain.covers(&root.general, &mut covered)?))
        });
        let (root, instance) = known.unwrap_or_else(|| {
            let instance = entry.candidate.widen(&mut self.domain, &mut covered);
            let root = Rc::new(self.start_graph(func, &entry.candidate, context));
            entry.roots.push(Rc::clone(&root));
            (root, instance)
        });
        self.graphs.entries.entry(callee).or_default().insert(key, entry);
        Call { root, covered, instance }
    }

    fn start_graph(&mut self, func: FuncId, candidate: &Candidate<D>, caller: &Context) -> Root<D> {
        let (graph, epoch) = (GraphId(self.graphs.all.len()), self.domain.epoch());
        self.graphs.all.push(Graph::new(epoch));
        self.resume(graph);
        let entry = self.domain.begin_body(&candidate.inner, epoch);
        let general = self.domain.summary(entry.clone(), epoch, Vec::new());
        self.resume(caller.graph);
        let context = Context::root(graph, Rc::clone(&caller.calls));
        Root { func, state: ModuleState::new(Some(entry.clone()), context), entry, general }
    }

    /// Instantiates `exit`, an exit state of the graph that covers `call`, for the caller's state
    /// `entry`. `None` if the exit state is obsolete, or infeasible for this call.
    fn apply(&mut self, entry: &Reached<D>, call: &Call<D>, exit: &Reached<D>) -> Option<D::State> {
        if self.is_obsolete(&exit.context) {
            return None;
        }
        let (root, graph) = (&call.root, exit.context.graph);
        let (mut exits, epoch) = (vec![exit.state.clone()?], self.graphs.epoch(graph));
        self.resume(graph);
        self.domain.end_body(root.func, &mut exits);
        self.footprint_version();
        let summary = self.domain.summary(root.entry.clone(), epoch, exits);
        self.graphs.all[graph.0].applied =
            Some(self.domain.summary(root.entry.clone(), epoch, Vec::new()));
        self.resume(entry.context.graph);
        let (state, covered) = (entry.state.as_ref()?, call.covered.clone());
        self.domain.apply(root.func, &summary, state, covered, &call.instance).pop().flatten()
    }
}

/// The record of which graph covers `entry`, a state at the entry of `block`. Fails with an
/// internal error if the state does not come from a call.
fn call_of<D: Resumable>(block: BlockId, entry: &ModuleState<D>) -> Result<&Call<D>, Stop> {
    entry.0.call.as_ref().ok_or_else(|| Stop::Internal(format!("{block} is entered by no call")))
}

impl<D: Resumable> Reducer for ModuleCpa<D> {
    type Cpa = Self;

    fn reduce(
        &mut self,
        _: &mut Cx,
        block: BlockId,
        entry: &ModuleState<D>,
    ) -> Result<ModuleState<D>, Stop> {
        Ok(call_of(block, entry)?.root.state.clone())
    }

    fn expand(
        &mut self,
        _: &mut Cx,
        site: &Site<'_, ModuleState<D>>,
        exit: &ModuleState<D>,
    ) -> Result<ModuleState<D>, Stop> {
        let call = call_of(site.block, site.entry)?;
        let state = self.0.borrow_mut().apply(&site.entry.0, call, &exit.0);
        Ok(ModuleState::new(state, site.entry.0.context.clone()))
    }

    fn hash(&self, state: &ModuleState<D>) -> u64 {
        state.0.context.graph.0 as u64
    }
}
