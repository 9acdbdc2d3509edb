// SPDX-License-Identifier: Apache-2.0
//! Proves checks for any number of threads by analysing each thread apart.
//!
//! It is a thread-modular abstract domain.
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
//! let feasible = analyser.feasible(&program);
//! assert!(program.targets(&property).iter().all(|&target| !feasible.reaches(&program, target)));
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! Each thread is analysed as sequential code, where it is created, from the state of its creator. A state is
//! that thread's own view of memory. What a thread writes to shared memory extends a flow-insensitive unknown,
//! which each read of another thread joins to its own view; the iterator repeats the analysis until those are
//! stable. Locks, joins and flags hide some of the writes. This follows Miné, *Static Analysis of Run-Time Errors in
//! Embedded Real-Time Parallel C Programs*, 2012, sections 3 and 4, and holds for weak memory models too.
//! `SOUNDNESS.md` has the argument.
//!
//! The domain gives up on recursion, on threads that create threads, on handlers, on unsupported constructs,
//! and on accesses through pointers that it has lost.
//!
//! | Module | Role |
//! |---|---|
//! | `value`, `block`, `relations` | intervals and pointers; the contents of one object; bounds on differences |
//! | `state`, `locks` | the view of one thread; the locks that it holds, and what they protect |
//! | `unknowns` | what threads know of each other |
//! | `transfer`, `cases`, `evaluation` | steps; states that are divided before one; expressions |
//! | `memory`, `ranges`, `races` | loads and stores with their interference; copies and fills; accesses that conflict |
//! | `objects` | private and shared objects |
//! | `primitives`, `families` | threads, locks, and the proof that none waits for ever; joins and slots |
//! | `hints` | guesses for [a second pass](ThreadDomain::refined), which has the next three |
//! | `invariants`, `latches`, `spin_locks` | relations under a lock; flags that are set once; locks that the program builds |
//! | `sharing` | what protects each shared object, for reports |

mod block;
mod cases;
mod evaluation;
mod families;
mod hints;
mod invariants;
mod latches;
mod locks;
mod memory;
mod objects;
mod primitives;
mod races;
mod ranges;
mod relations;
mod sharing;
mod spin_locks;
mod state;
mod transfer;
mod unknowns;
mod value;

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{
    CheckedModule, EdgeId, ExprKind, Fault, FuncId, ObjectId, Program, Scope, Span, Step, VarId,
};
use cfa_analysis::CallGraph;
use cpa_core::PartitionKey;
use cpa_core::domain::{Cfg, Domain, Env, Level, Passes, Simple};
use numeric::Interval;
use rustc_hash::{FxHashMap, FxHashSet};
use steps::Cost;

use self::block::Block;
use self::hints::Hints;
use self::objects::{Creation, Sharing};
use self::relations::Term;
use self::sharing::Discipline;
pub use self::sharing::SharedObject;
pub use self::state::State;
use self::transfer::Transfer;
use self::value::{ObjectName, ThreadName, Value, Widening};

/// The abstract domain for the thread-modular analysis of one program: each thread is analysed
/// separately, under the interference of the others.
#[derive(Clone)]
pub struct ThreadDomain {
    cfg: Cfg,
    ir: Arc<CheckedModule>,
    calls: Arc<CallGraph>,
    checks_races: bool,
    is_synchronising: Vec<bool>,
    startup: FxHashSet<usize>,
    thread_locals: BTreeSet<ObjectId>,
    /// The contents of the thread-local objects after the static initialisers.
    initial_thread_locals: FxHashMap<ObjectId, Arc<Block>>,
    thresholds: Arc<[i128]>,
    /// How often a loop is widened to the program's thresholds before it is widened to the limits
    /// of types.
    fine_widenings: u32,
    /// The threads, by the calls that create them.
    threads: FxHashMap<Vec<EdgeId>, ThreadName>,
    /// The origin and the sharing of each abstract object, indexed by the object's name.
    objects: Vec<(Creation, Sharing)>,
    names: FxHashMap<(Creation, Sharing), ObjectName>,
    /// The guesses about lock invariants, latches and spin locks that the passes of this domain
    /// try.
    hints: Hints,
    guesses: Hints,
    obstacle: Option<(cfa::Construct, Span)>,
    /// For each object, the synchronisation disciplines found among all pairs of its accesses.
    disciplines: FxHashMap<ObjectName, BTreeSet<Discipline>>,
}

impl ThreadDomain {
    /// What has made the latest pass give up, and where.
    pub fn obstacle(&self) -> Option<&(cfa::Construct, Span)> {
        self.obstacle.as_ref()
    }

    /// A domain that tries the invariants of locks, the latches and the spin locks that this one has guessed, and widens more slowly. It
    /// needs unknowns of its own.
    #[must_use]
    pub fn refined(&self) -> Self {
        Self { hints: self.guesses.clone(), fine_widenings: LATER_FINE_WIDENINGS, ..self.clone() }
    }

    /// Whether the [refined](Self::refined) domain would try any guess that this domain has not
    /// tried.
    pub fn has_new_guesses(&self) -> bool {
        self.guesses != self.hints
    }
}

/// How often a loop is widened to the program's thresholds in the first pass.
const FIRST_FINE_WIDENINGS: u32 = 3;
/// How often a loop is widened to the program's thresholds in later passes. The bound of a counter
/// that is reset when it equals a constant must reach exactly that constant.
const LATER_FINE_WIDENINGS: u32 = 24;
const LIMITS: [i128; 7] =
    [i32::MIN as i128, -1, 0, 1, i32::MAX as i128, u32::MAX as i128, i64::MAX as i128];

/// The constants that the user's code compares with and their neighbours, and the [`LIMITS`], in ascending order.
fn thresholds(module: &cfa::Module) -> Arc<[i128]> {
    let (exprs, edges) = (&module.exprs, module.reachable_edges().into_iter());
    let users = edges.filter(|&at| !module.is_model(module.func_of(at)));
    let operands = users.flat_map(|at| module.graph.edges[at].op.operands());
    let all = cfa::reachable(operands, |id| exprs.operands(id)).into_iter();
    let comparisons = all.filter(|&id| matches!(exprs.get(id).kind, ExprKind::Cmp(..)));
    let constants =
        comparisons.flat_map(|id| exprs.operands(id)).filter_map(|id| exprs.as_const(id));
    let near = constants.flat_map(|constant| [constant - 1, constant, constant + 1]);
    BTreeSet::from_iter(near.chain(LIMITS)).into_iter().collect()
}

impl Domain for ThreadDomain {
    const NAME: &'static str = "threads";
    type State = State;

    fn cfg(&self) -> &Cfg {
        &self.cfg
    }

    /// The domain has no state that covers every thread and all memory, so a pass that asks for top
    /// proves nothing.
    fn top(&mut self) -> State {
        let span = self.cfg.func(self.cfg.main()).span;
        self.obstacle.get_or_insert(("calls that are nested too deeply".into(), span));
        State::default()
    }

    fn initial(&mut self) -> State {
        State::default()
    }

    fn post(&mut self, env: &mut Env<'_>, state: State, step: Step, next: &mut Vec<State>) {
        steps::charge(Cost::THREAD_TRANSFER, 1);
        let ir = Arc::clone(&self.ir);
        let mut transfer = Transfer {
            domain: self,
            module: &ir.module,
            env,
            edge: step.edge(),
            state,
            decided: None,
            atomic: None,
            has_new_orders: false,
        };
        let cases = transfer.cases(step);
        if cases.is_empty() {
            return next.extend(transfer.step(step).map(|()| transfer.state));
        }
        let whole = std::mem::take(&mut transfer.state);
        for case in cases {
            (transfer.state, transfer.decided) = (whole.clone(), None);
            if transfer.enter_case(case).and_then(|()| transfer.step(step)).is_some() {
                next.push(std::mem::take(&mut transfer.state));
            }
        }
    }

    fn leq(&mut self, lesser: &State, greater: &State) -> bool {
        greater.includes(lesser)
    }

    fn join(&mut self, one: State, other: State) -> State {
        steps::charge(Cost::THREAD_JOIN, 1);
        one.combine(&other, Widening::NONE)
    }

    fn widen(&mut self, old: State, new: State, earlier: u32) -> State {
        steps::charge(Cost::THREAD_JOIN, 1);
        let thresholds = if earlier < self.fine_widenings { &*self.thresholds } else { &LIMITS };
        old.combine(&new, Widening::to(thresholds))
    }

    fn key(&self, state: &State, level: Level) -> PartitionKey {
        let is_told_apart = |&(&var, value): &(&VarId, &Value)| match level {
            Level::Flags => {
                value.numbers.is_none_or(|it| it.leq(Interval::BOOL)) || self.cfg.var(var).temporary
            }
            Level::Results => self.cfg.var(var).temporary,
            Level::Modes => false,
        };
        let truths = state.variables.iter().filter(is_told_apart);
        let truths = Vec::from_iter(truths.filter_map(|(var, value)| Some((var, value.truth()?))));
        let values = state.divided.iter().map(|&var| state.relations.range(Term::Variable(var)));
        let locks = Vec::from_iter(state.locks.held.keys());
        PartitionKey::of((locks, &state.running, Vec::from_iter(values), truths))
    }

    fn forget_dead(&self, state: &mut State, func: FuncId, live: &[VarId]) {
        state.retain_variables(|var| {
            self.cfg.var(*var).scope != Scope::Local(func) || live.binary_search(var).is_ok()
        });
    }
}

impl Simple for ThreadDomain {}

impl Passes for ThreadDomain {
    fn new(program: &Arc<Program>, cfg: &Cfg) -> Option<Self> {
        let Cfg::Module(ir) = cfg else { return None };
        let module = &ir.module;
        let reachable = module.reachable_edges().into_iter();
        let operations = reachable.map(|at| (module.func_of(at), &module.graph.edges[at].op));
        // The state of a kernel is data like any other. Only the library writes the words of its locks.
        let funcs = (0..).map(FuncId::new).zip(module.synchronising_functions());
        let is_synchronising = funcs.map(|(func, it)| it && !module.is_kernel(func)).collect();
        Some(Self {
            cfg: cfg.clone(),
            ir: Arc::clone(ir),
            calls: CallGraph::from_operations(module.funcs.len(), operations).into(),
            checks_races: program.options.faults.contains(&Fault::DataRace),
            is_synchronising,
            startup: module.startup_edges().into_iter().collect(),
            thread_locals: module.thread_local_objects(),
            initial_thread_locals: FxHashMap::default(),
            thresholds: thresholds(module),
            fine_widenings: FIRST_FINE_WIDENINGS,
            threads: FxHashMap::default(),
            objects: Vec::new(),
            names: FxHashMap::default(),
            hints: Hints::default(),
            guesses: Hints::default(),
            obstacle: None,
            disciplines: FxHashMap::default(),
        })
    }

    fn begin_pass(&mut self, _: bool) {
        self.obstacle = None;
        self.disciplines.clear();
    }

    fn is_valid(&self) -> bool {
        self.obstacle.is_none()
    }

    fn decides(&self, fault: Fault) -> bool {
        cfa::threads::is_checked(fault) && (fault != Fault::DataRace || self.checks_races)
    }
}
