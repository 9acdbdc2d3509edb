// SPDX-License-Identifier: Apache-2.0
//! A thread-modular abstract domain, which proves checks for any number of threads.
//!
//! ```
//! let text = "int pthread_create(unsigned long *, void *, void *(*)(void *), void *);
//!     int pthread_mutex_lock(int *), pthread_mutex_unlock(int *);
//!     int lock[10], used, slots[4];
//!     void *add(void *unused) {
//!       pthread_mutex_lock(lock);
//!       if (used < 4) slots[used++] = 1;
//!       pthread_mutex_unlock(lock);
//!       return 0;
//!     }
//!     int main(void) { for (unsigned long id;;) pthread_create(&id, 0, add, 0); }";
//! let property = cfa::Property::of(&cfa::Category::DEFAULT);
//! let options = cfa::Options { faults: property.faults.clone(), ..Default::default() };
//! let program = cfa_c::load(&[cfa::Source { name: "a.c".into(), text: text.into() }], &options)?.into();
//! let mut analyser = algo_absint::Analyser::<cpa_threads::ThreadDomain>::new(&program).unwrap();
//! analyser.refine(&cpa_core::Cx::unlimited(), algo_absint::INLINING).unwrap();
//! let feasible = analyser.feasible();
//! assert!(program.targets(&property).iter().all(|&target| !feasible.reaches(&program, target)));
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! Each thread is analysed as sequential code, where it is created, from the state of its creator. A state is
//! that thread's own view of memory. What a thread writes to shared memory extends a flow-insensitive unknown,
//! which each read of another thread joins to its own view; the iterator repeats the analysis until those are
//! stable. Locks and joins hide some of the writes. This follows Miné, *Static Analysis of Run-Time Errors in
//! Embedded Real-Time Parallel C Programs*, 2012, sections 3 and 4, and holds for weak memory models too.
//! `SOUNDNESS.md` has the argument.
//!
//! The domain gives up on recursion, on threads that create threads, on handlers, on unsupported constructs, on
//! joins that may be invalid, and on accesses through pointers that it has lost.
//!
//! | Module | Role |
//! |---|---|
//! | `value`, `block` | intervals and pointers; the contents of one object |
//! | `state`, `locks` | the view of one thread; the locks that it holds, and what they protect |
//! | `unknowns` | what threads know of each other |
//! | `evaluation`, `memory`, `transfer` | expressions; accesses with their interference and races; steps |
//! | `primitives` | threads, locks, and the proof that none waits for ever |
//! | `sharing` | what protects each shared object, for reports |

mod block;
mod evaluation;
mod locks;
mod memory;
mod primitives;
mod sharing;
mod state;
mod transfer;
mod unknowns;
mod value;

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{
    AllocKind, Category, Derivation, EdgeId, ExprKind, Fault, FuncId, ObjectId, Program, Scope,
    Span, Step, VarId,
};
use cfa_analysis::CallGraph;
use cpa_core::PartitionKey;
use cpa_core::domain::{Cfg, Domain, Env, Level, Passes, Setting, Simple};
use rustc_hash::{FxHashMap, FxHashSet};

use self::block::Block;
use self::sharing::Discipline;
pub use self::sharing::SharedObject;
pub use self::state::State;
use self::transfer::Transfer;
use self::value::{ObjectName, ThreadName, Widening};

/// What an [`ObjectName`] stands for, within the thread that creates it.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum Creation {
    Declared(ObjectId),
    /// The allocation on the last of these edges, within the calls on the others.
    Allocated(Vec<EdgeId>, AllocKind),
}

/// The domain for the module of one program.
pub struct ThreadDomain {
    cfg: Cfg,
    ir: Arc<Derivation>,
    calls: CallGraph,
    is_synchronising: Vec<bool>,
    startup: FxHashSet<usize>,
    thread_locals: BTreeSet<ObjectId>,
    /// Their contents after the static initialisers.
    initial_thread_locals: FxHashMap<ObjectId, Arc<Block>>,
    thresholds: Arc<[i128]>,
    /// The threads, by the calls that create them.
    threads: FxHashMap<Vec<EdgeId>, ThreadName>,
    /// The objects by their names, each with the thread that creates it; none for a static object.
    objects: Vec<(Option<ThreadName>, Creation)>,
    names: FxHashMap<(Option<ThreadName>, Creation), ObjectName>,
    obstacle: Option<(cfa::Construct, Span)>,
    /// Those of all pairs of accesses to each object.
    disciplines: FxHashMap<ObjectName, BTreeSet<Discipline>>,
}

impl ThreadDomain {
    /// What has made the latest pass give up, and where.
    pub fn obstacle(&self) -> Option<&(cfa::Construct, Span)> {
        self.obstacle.as_ref()
    }

    fn name(&mut self, owner: Option<ThreadName>, creation: Creation) -> ObjectName {
        *self.names.entry((owner, creation)).or_insert_with_key(|key| {
            self.objects.push(key.clone());
            ObjectName::new(self.objects.len() - 1)
        })
    }

    /// A declared object as a thread sees it.
    fn declared(&mut self, thread: ThreadName, object: ObjectId) -> ObjectName {
        let is_static = self.ir.module.objects[object.index()].scope == Scope::Global
            && !self.thread_locals.contains(&object);
        self.name((!is_static).then_some(thread), Creation::Declared(object))
    }
}

/// The constants that the module compares with, and their neighbours, in ascending order.
fn thresholds(module: &cfa::Module) -> Arc<[i128]> {
    let exprs = &module.exprs;
    let comparisons = exprs.ids().filter(|&id| matches!(exprs.get(id).kind, ExprKind::Cmp(..)));
    let constants =
        comparisons.flat_map(|id| exprs.operands(id)).filter_map(|id| exprs.as_const(id));
    let all = constants.chain([0]).flat_map(|constant| [constant - 1, constant, constant + 1]);
    BTreeSet::from_iter(all).into_iter().collect()
}

impl Domain for ThreadDomain {
    const NAME: &'static str = "threads";
    type State = State;

    fn cfg(&self) -> &Cfg {
        &self.cfg
    }

    /// No state stands for any thread and any memory, so a pass that needs one proves nothing.
    fn top(&mut self) -> State {
        let span = self.cfg.func(self.cfg.main()).span;
        self.obstacle.get_or_insert(("calls that are nested too deeply".into(), span));
        State::default()
    }

    fn initial(&mut self) -> State {
        State::default()
    }

    fn post(&mut self, env: &mut Env<'_>, state: State, step: Step, next: &mut Vec<State>) {
        let ir = Arc::clone(&self.ir);
        let mut transfer =
            Transfer { domain: self, module: &ir.module, env, edge: step.edge(), state };
        if transfer.step(step).is_some() {
            next.push(transfer.state);
        }
    }

    fn leq(&mut self, lesser: &State, greater: &State) -> bool {
        greater.combine(lesser, Widening::NONE) == *greater
    }

    fn join(&mut self, one: State, other: State) -> State {
        one.combine(&other, Widening::NONE)
    }

    fn widen(&mut self, old: State, new: State, _earlier: u32) -> State {
        old.combine(&new, Widening::to(&self.thresholds))
    }

    fn key(&self, state: &State, level: Level) -> PartitionKey {
        let is_result = |var: &VarId| level <= Level::Results && self.cfg.var(*var).temporary;
        let results = state.variables.iter().filter(|(var, _)| is_result(var));
        let results = results.filter_map(|(var, value)| Some((var, value.truth()?)));
        PartitionKey::of((Vec::from_iter(state.locks.held.keys()), Vec::from_iter(results)))
    }

    fn forget_dead(&self, state: &mut State, func: FuncId, live: &[VarId]) {
        let is_kept = |var: &VarId| {
            self.cfg.var(*var).scope != Scope::Local(func) || live.binary_search(var).is_ok()
        };
        state.variables.retain(|var, _| is_kept(var));
        state.sources.retain(|var, _| is_kept(var));
    }
}

impl Simple for ThreadDomain {}

impl Passes for ThreadDomain {
    fn new(_program: &Arc<Program>, cfg: &Cfg) -> Option<Self> {
        let Cfg::Module(ir) = cfg else { return None };
        let module = &ir.module;
        let reachable = module.reachable_edges().into_iter();
        let operations = reachable.map(|at| (module.func_of(at), &module.graph.edges[at].op));
        Some(Self {
            cfg: cfg.clone(),
            ir: Arc::clone(ir),
            calls: CallGraph::from_operations(module.funcs.len(), operations),
            is_synchronising: module.synchronising_functions(),
            startup: module.startup_edges().into_iter().collect(),
            thread_locals: module.thread_local_objects(),
            initial_thread_locals: FxHashMap::default(),
            thresholds: thresholds(module),
            threads: FxHashMap::default(),
            objects: Vec::new(),
            names: FxHashMap::default(),
            obstacle: None,
            disciplines: FxHashMap::default(),
        })
    }

    fn begin_pass(&mut self, _setting: Setting) {
        self.obstacle = None;
    }

    fn is_exhausted(&self) -> bool {
        self.obstacle.is_some()
    }

    fn is_valid(&self) -> bool {
        self.obstacle.is_none()
    }

    fn decides(&self, fault: Fault) -> bool {
        !matches!(
            fault.category(),
            Category::Leaks | Category::Cleanup | Category::Uninitialized | Category::Termination
        )
    }
}
