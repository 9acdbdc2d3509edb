// SPDX-License-Identifier: Apache-2.0
//! The searches of local programs, from the cheapest to the most precise.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use algo_absint::{Analyser, Bounds, Feasible, Hints, Point, SelfCheck};
use cfa::{FuncId, GoalId, Mark, NodeId, Program};
use cpa_core::{Cx, Engine, Facts, Verdict};
use itertools::Itertools;
use rustc_hash::FxHashMap;

use crate::abstraction::{Abstraction, Context};
use crate::goals::{Code, Goal};
use crate::loops;

/// The most callers that are added above a function, and the most of one function.
const MAX_DEPTH: usize = 3;
const MAX_CALLERS: usize = 8;
/// A function gets at most this many times its fair share of the remaining time.
const SHARES: u32 = 3;

/// Builds the engine for a local program and its targets. The program may have loops.
pub type EngineFactory<'f> = &'f dyn Fn(Arc<Program>, BTreeSet<NodeId>) -> Box<dyn Engine>;

/// Proves targets unreachable, each within its function or a few of its callers.
pub struct Prover<'p> {
    /// The program. Nothing is proved if it is a transformed one.
    pub program: &'p Arc<Program>,
    /// What abstract interpretation has left of it.
    pub feasible: &'p Feasible,
    /// The hints of that analysis. With them it is run once more, for its invariants.
    pub hints: Option<&'p Hints>,
    /// What tests those invariants, if anything does.
    pub self_check: Option<&'p Arc<SelfCheck>>,
    /// The source of the engines.
    pub engine: EngineFactory<'p>,
}

/// How precise a round of searches is.
#[derive(Clone, Copy)]
struct Precision {
    /// The most callers above the function of a goal.
    depth: usize,
    keeps_loops: bool,
}

const ROUNDS: [Precision; 3] = [
    Precision { depth: 0, keeps_loops: false },
    Precision { depth: MAX_DEPTH, keeps_loops: false },
    Precision { depth: 0, keeps_loops: true },
];

struct Search<'s> {
    code: &'s Code<'s>,
    bounds: FxHashMap<Point, Bounds>,
    engine: EngineFactory<'s>,
}

impl Prover<'_> {
    /// Those of `targets` that no execution reaches without an earlier fault. As in abstract
    /// interpretation, an unsupported construct is taken to change any state and to continue.
    /// The search ends with what it has when the budget of `cx` is exhausted.
    pub fn prove(&self, cx: &Cx, targets: &BTreeSet<NodeId>) -> BTreeSet<NodeId> {
        let Some(ir) = &self.program.uninstrumented else { return BTreeSet::new() };
        let code = Code::new(self.program, ir, self.feasible);
        let obligations = code.obligations(self.program, ir, targets);
        let mut open = BTreeMap::<FuncId, BTreeSet<Goal>>::new();
        for &(func, goal) in obligations.values().flatten() {
            open.entry(func).or_default().insert(goal);
        }
        let search =
            Search { bounds: self.bounds(cx, &code, &open), code: &code, engine: self.engine };
        for precision in ROUNDS {
            let waiting = open.iter_mut().filter(|(_, goals)| !goals.is_empty());
            let waiting = waiting.sorted_by_key(|(func, _)| code.sizes[func.index()]).collect_vec();
            for (left, (&root, goals)) in (1..=waiting.len() as u32).rev().zip(waiting) {
                if cx.check().is_err() {
                    break;
                }
                let context = Context { root, chain: Vec::new(), goals: std::mem::take(goals) };
                let share = share(cx, left.div_ceil(SHARES) + 1);
                *goals = if precision.depth == 0 {
                    search.unproved(&share, &context, precision.keeps_loops)
                } else {
                    search.unproved_in_callers(&share, &context, precision.depth)
                };
            }
        }
        let is_proved = |(func, goal): &(FuncId, Goal)| !open[func].contains(goal);
        let proved = obligations.iter().filter(|(_, list)| list.iter().all(is_proved));
        proved.map(|(&target, _)| target).collect()
    }

    /// The invariants of the functions with goals and of their callers, if there is time for them.
    fn bounds(
        &self,
        cx: &Cx,
        code: &Code<'_>,
        open: &BTreeMap<FuncId, BTreeSet<Goal>>,
    ) -> FxHashMap<Point, Bounds> {
        let callers = open.keys().filter_map(|func| code.callers[func.index()].as_ref()).flatten();
        let functions = open.keys().chain(callers).copied().collect();
        let found = self.hints.filter(|_| !open.is_empty()).and_then(|hints| {
            Analyser::new(self.program)?
                .checked_by(self.self_check)
                .bounds(&share(cx, 2), hints.clone(), functions)
                .ok()
        });
        found.unwrap_or_default()
    }
}

/// A context with one of so many equal parts of the remaining time.
fn share(cx: &Cx, parts: u32) -> Cx {
    /// The time that is divided if there is no limit.
    const UNLIMITED: std::time::Duration = std::time::Duration::from_secs(600);
    cx.share(cx.remaining().unwrap_or(UNLIMITED) / parts)
}

impl Search<'_> {
    /// The goals that may fail in some caller of the root, or in one of up to `depth` above it.
    fn unproved_in_callers(&self, cx: &Cx, context: &Context, depth: usize) -> BTreeSet<Goal> {
        let Context { root, chain, goals } = context;
        let is_usable = |callers: &&BTreeSet<FuncId>| {
            (1..=MAX_CALLERS).contains(&callers.len())
                && callers.iter().all(|&caller| !self.code.module.is_model(caller))
                && !self.code.calls.is_recursive(*root)
        };
        let Some(callers) = self.code.callers[root.index()].as_ref().filter(is_usable) else {
            return goals.clone();
        };
        let mut unproved = BTreeSet::new();
        for &caller in callers {
            let chain = chain.iter().copied().chain([*root]).collect();
            let mut outer = Context { root: caller, chain, goals: goals - &unproved };
            outer.goals = self.unproved(cx, &outer, false);
            if depth > 1 && !outer.goals.is_empty() {
                outer.goals = self.unproved_in_callers(cx, &outer, depth - 1);
            }
            unproved.append(&mut outer.goals);
        }
        unproved
    }

    /// The goals that may fail in a local program.
    fn unproved(&self, cx: &Cx, context: &Context, keeps_loops: bool) -> BTreeSet<Goal> {
        let mut unproved = context.goals.clone();
        if unproved.is_empty() || cx.check().is_err() {
            return unproved;
        }
        let Some(Abstraction { mut program, goals }) =
            Abstraction::new(self.code, &self.bounds, context)
        else {
            return unproved;
        };
        match (program.loops.loops.is_empty(), keeps_loops) {
            (true, true) => return unproved,
            (false, false) => program = loops::cut(&program),
            _ => {}
        }
        let program = Arc::new(program);
        let reachable = self.reachable(cx, &program);
        for (index, goal) in goals.iter().enumerate() {
            let mut failures = Mark::Goal(GoalId::new(index)).sites(&program);
            if !failures.any(|(node, _)| reachable.contains(&node)) {
                unproved.remove(goal);
            }
        }
        unproved
    }

    /// The marked locations that are not proved unreachable.
    fn reachable(&self, cx: &Cx, program: &Arc<Program>) -> BTreeSet<NodeId> {
        let mut marked = BTreeSet::from_iter(program.marks.iter().map(|(_, node, _)| *node));
        let (facts, mut engine) = (Facts::new(marked.iter().copied()), None::<Box<dyn Engine>>);
        while !facts.open().is_empty() && cx.check().is_ok() {
            let mut current =
                engine.take().filter(|engine| engine.is_incremental()).unwrap_or_else(|| {
                    let mut engine = (self.engine)(Arc::clone(program), facts.open());
                    engine.share(&facts);
                    engine
                });
            match current.run(&mut share(cx, 1)).verdict() {
                Verdict::True => facts.prove(facts.open()),
                Verdict::False(run) if facts.is_open(run.end(program)) => {
                    facts.drop_targets([run.end(program)]);
                }
                Verdict::False(_) | Verdict::Unknown(_) => break,
            }
            engine = Some(current);
        }
        marked.retain(|&node| !facts.is_unreachable(node));
        marked
    }
}
