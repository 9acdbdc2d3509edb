// SPDX-License-Identifier: Apache-2.0
//! The verification conditions of a scenario, as queries that each concern one case.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::{Fault, FuncId, NodeId, Span};
use cpa_core::{Cx, Stop};
use sat_circuit::{Circuit, Model, Word};

use super::candidates::Candidate;
use super::cases::{CaseId, Cube, DecisionTree};
use super::driver::{Driver, Scenario};
use super::{Event, Induction};
use crate::encoding::{Encoding, Problem};
use crate::engine::Bounds;
use crate::executor::{End, Executor};

/// An index into [`Conditions::candidates`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct CandidateId(pub(super) usize);

/// An index into [`Conditions::queries`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct QueryId(pub(super) usize);

/// What holds if all its queries are refuted.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Claim {
    /// No path ends in this way, after which its continuation would be unknown. Each proof needs that.
    Obstacle(End),
    /// The target is not reached.
    Goal(NodeId),
    /// The candidate is an invariant.
    Candidate(CandidateId),
}

/// The question whether a path, on which a claim fails, is feasible in a case.
pub(super) struct Query {
    pub(super) claim: Claim,
    pub(super) case: CaseId,
    pub(super) path: Word,
    pub(super) suspects: Suspects,
}

/// The calls of the driver with which a target may be reached. It is proved for all other calls.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Suspects {
    /// The callees that may be running then. The entry function stands for the driver's own code.
    pub running: BTreeSet<FuncId>,
    /// Further callees that may be to blame, such as those after which a type invariant may fail.
    pub others: BTreeSet<FuncId>,
}

impl Suspects {
    /// Adds the functions of `more`.
    pub fn add(&mut self, more: &Self) {
        self.running.extend(&more.running);
        self.others.extend(&more.others);
    }
}

/// A counterexample to induction. Its state need not be reachable.
#[derive(Clone, Debug)]
pub struct FailedStep {
    /// The last function that the iteration has called, or else the entry function.
    pub function: Arc<str>,
    /// The integers that the type invariants have read before the iteration, with their values.
    pub state: Vec<(Span, i128)>,
}

/// Where a path ends, as the driver sees it.
#[derive(Clone)]
enum Context {
    Within(FuncId),
    /// In the check of a type invariant, after calls that are made only on these paths.
    After(Arc<[(Word, FuncId)]>),
}

/// The formulas that show that no execution of a scenario reaches some targets.
pub struct Conditions {
    pub(super) driver: Arc<Driver>,
    pub(super) circuit: Circuit,
    pub(super) candidates: Vec<Candidate>,
    pub(super) queries: Vec<Query>,
    /// The cases that have queries.
    pub(super) cubes: BTreeMap<CaseId, Cube>,
    events: Vec<Event>,
}

impl Conditions {
    /// Executes a `scenario`, with one iteration in place of each loop.
    ///
    /// `may_reach` must hold for each location that an execution reaches. The program should still have
    /// the guards that are proved, since each serves as an assumption. It must have neither threads nor
    /// the frames of contracts.
    ///
    /// # Errors
    /// If `cx` stops, or if the scenario has recursion or a loop whose effects cannot be described.
    pub fn of(
        cx: &mut Cx,
        scenario: &Arc<Scenario>,
        targets: &BTreeSet<NodeId>,
        may_reach: &dyn Fn(NodeId) -> bool,
    ) -> Result<Self, Stop> {
        let program = &scenario.driver.program;
        // An access through an unknown pointer bypasses the other guards.
        let unknown = program.guards.iter().filter(|guard| guard.fault == Fault::UnknownPointer);
        let bypasses = BTreeSet::from_iter(unknown.filter_map(|guard| guard.target));
        let problem = Problem {
            passes_targets: true,
            ..Problem::new(Arc::clone(program), targets | &bypasses)
        };
        let mut encoding = Encoding::new(1);
        encoding.stop_with(cx);
        let bounds = Bounds::default();
        let mut executor = Executor::new(cx, &problem, &bounds, &mut encoding, usize::MAX);
        executor.induction = Some(Induction::new(scenario));
        let initial = executor.initial_state();
        executor.function(program.entry, initial)?;
        let events = std::mem::take(&mut executor.induction().events);

        let ends = executor.unrolling.ends;
        let contexts = contexts(program.main, ends.len(), &events);
        let mut paths = Vec::new();
        for ((end, path), context) in ends.into_iter().zip(contexts) {
            match end {
                End::Target(node) if !bypasses.contains(&node) => {
                    paths.push((Claim::Goal(node), path, Some(context)));
                }
                End::Unsupported(edge) if !may_reach(program.edge(edge).src) => {}
                _ => paths.push((Claim::Obstacle(end), path, None)),
            }
        }
        let mut candidates = Vec::new();
        for event in &events {
            if let Event::Candidate(candidate) = *event {
                let claim = Claim::Candidate(CandidateId(candidates.len()));
                paths.extend(candidate.violations.map(|path| (claim, path, None)));
                candidates.push(candidate);
            }
        }
        paths.retain(|&(_, path, _)| path != Word::FALSE);

        let (driver, circuit) = (Arc::clone(&scenario.driver), encoding.circuit);
        let tree = DecisionTree::new(&circuit, &events, paths.iter().map(|&(_, path, _)| path));
        let (mut queries, mut cubes) = (Vec::new(), BTreeMap::new());
        for (claim, path, context) in paths {
            for case in tree.cases_of(path) {
                cubes.entry(case).or_insert_with(|| tree.cube(case).clone());
                let suspects = context.as_ref().map(|it| it.suspects(&tree, case));
                queries.push(Query { claim, case, path, suspects: suspects.unwrap_or_default() });
            }
        }
        Ok(Self { driver, circuit, candidates, queries, cubes, events })
    }

    pub(super) fn numbered_queries(&self) -> impl Iterator<Item = (QueryId, &Query)> {
        (0..).map(QueryId).zip(&self.queries)
    }

    /// Why nothing is proved if a path may end in this way.
    pub(super) fn describe_obstacle(&self, end: End) -> String {
        let program = &self.driver.program;
        let place = |edge| program.location(program.edge(edge).span);
        match end {
            End::Target(node) => {
                format!("{}: the object of a pointer is unknown", program.place(node))
            }
            End::Unsupported(edge) => format!("{}: a construct is not supported", place(edge)),
            End::TooLarge(edge) => format!("{}: the size of the object is unbounded", place(edge)),
            End::OutOfObject => {
                "memory is changed through a pointer whose object is unknown".into()
            }
        }
    }

    /// The call and the state before it in a `model`; `None` if it fails before an invariant is assumed.
    pub(super) fn failed_step(&self, model: &mut Model) -> Option<FailedStep> {
        let (program, circuit) = (&self.driver.program, &self.circuit);
        let mut state = Vec::new();
        let mut function = None;
        for event in &self.events {
            if event.path().is_none_or(|path| model.value(circuit, path) == 0) {
                continue;
            }
            match *event {
                Event::Hypothesis { .. } => {
                    state.clear();
                    function = Some(program.main);
                }
                Event::Read { edge, value, .. } => {
                    let edge = program.edge(edge);
                    let ty = program.var(edge.op.written()?).ty;
                    state.push((edge.span, ty.wrap(model.value(circuit, value).into())));
                }
                Event::Call { callee, .. } if program.is_users(program.func(callee).span) => {
                    function = function.and(Some(callee));
                }
                _ => {}
            }
        }
        Some(FailedStep { function: Arc::clone(&program.func(function?).name), state })
    }
}

impl Context {
    fn suspects(&self, tree: &DecisionTree, case: CaseId) -> Suspects {
        match self {
            Self::Within(func) => Suspects { running: [*func].into(), ..Suspects::default() },
            Self::After(calls) => {
                let made = calls.iter().filter(|&&(path, _)| tree.permits(case, path));
                Suspects { others: made.map(|&(_, func)| func).collect(), ..Suspects::default() }
            }
        }
    }
}

/// The context of each of the `count` ends of paths.
fn contexts(main: FuncId, count: usize, events: &[Event]) -> Vec<Context> {
    let mut contexts = vec![Context::Within(main); count];
    // The calls so far, by the positions of their events.
    let mut calls = BTreeMap::new();
    for (position, event) in events.iter().enumerate() {
        match *event {
            Event::Call { path, callee, ref ends } => {
                contexts[ends.clone()].fill(Context::Within(callee));
                calls.insert(position, (path, callee));
            }
            Event::Check { since, ref ends } => {
                let earlier = calls.range(since..).map(|(_, &call)| call).collect();
                contexts[ends.clone()].fill(Context::After(earlier));
            }
            // Each call of a loop may have been made on any path that has entered the loop.
            Event::Loop { since, path } => {
                calls.range_mut(since..).for_each(|(_, (own, _))| *own = path);
            }
            _ => {}
        }
    }
    contexts
}
