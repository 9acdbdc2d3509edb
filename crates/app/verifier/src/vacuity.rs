// SPDX-License-Identifier: Apache-2.0
//! Reachability of [`Mark`]s: assumptions that no execution satisfies, which make later checks hold
//! vacuously, and coverage goals.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::{FuncId, Mark, NodeId, PointId, Program, Span};
use cfa_analysis::CallGraph;
use cfa_passes::Loaded;
use cpa_core::{CancelToken, Check, CheckId, CheckKind, Cx, Facts, Outcome, Reason, Verdict};
use itertools::Itertools;
use steps::Steps;

use crate::resources::Meter;
use crate::{Config, Error, Until, Verifier};

/// The most work for deciding whether a proof is vacuous.
const VACUITY_STEPS: Steps = Steps::giga(2);
/// The part of that for finding a complete execution without a solver.
const EXECUTION_STEPS: Steps = Steps::mega(20);
/// The most work of a solver for finding the calls that no execution makes.
const DEAD_CALL_STEPS: Steps = Steps::mega(100);

/// The result of testing a proof for vacuity: whether its assumptions exclude all complete
/// executions, and which assumptions can never hold.
#[derive(Clone, Debug, Default)]
pub struct Vacuity {
    /// Whether the whole proof is vacuous: the program has an exit, but no execution that satisfies
    /// the assumptions reaches it.
    pub is_total: bool,
    /// The assumptions and similar restrictions that some execution reaches and fails, and that
    /// none satisfies, in source order.
    pub unsatisfiable: Vec<Condition>,
}

/// A construct, such as an assumption or a coverage goal, whose locations carry a `Mark`.
#[derive(Clone, Debug)]
pub struct Condition {
    /// The kind of the construct.
    pub mark: Mark,
    /// The source text of the construct.
    pub span: Span,
    /// The function that contains the construct.
    pub func: FuncId,
    /// The locations of `mark`.
    marked: Vec<NodeId>,
    /// The locations that an execution reaches if the condition holds.
    satisfied: Vec<NodeId>,
}

/// The constructs with one of the marks that the entry function may call, in source order.
fn conditions(program: &Program, marks: &[Mark]) -> Vec<Condition> {
    let key = |span: Span| (span.file, span.start, span.end);
    let mut found = BTreeMap::new();
    for &mark in marks {
        for (node, span) in mark.sites(program) {
            let func = program.node(node).func;
            let new = Condition { mark, span, func, marked: Vec::new(), satisfied: Vec::new() };
            found.entry(key(span)).or_insert(new).marked.push(node);
        }
    }
    for (node, span) in Mark::Satisfied.sites(program) {
        found.entry(key(span)).and_modify(|it| it.satisfied.push(node));
    }
    if found.is_empty() {
        return Vec::new();
    }
    let called = CallGraph::new(program).reachable([program.main]);
    let is_called = |node: &NodeId| called.contains(&program.node(*node).func);
    found.into_values().filter(|it| it.marked.iter().any(is_called)).collect()
}

/// The locations at which the program ends. If a function never returns, one of its loop heads
/// stands for its exit.
fn ends(program: &Program) -> Vec<NodeId> {
    let exit = |func: FuncId| {
        let exit = program.func(func).body.map(|body| body.exit);
        exit.filter(|&exit| !program.node(exit).entering.is_empty())
    };
    let heads = program.loops.heads.iter().rev().map(|&head| (program.node(head).func, head));
    let endless = heads.unique_by(|&(func, _)| func).filter(|&(func, _)| exit(func).is_none());
    let exits = program.calls.iter().filter(|call| &*call.0 == "exit").map(|call| call.1);
    exit(program.main).into_iter().chain(endless.map(|(_, head)| head)).chain(exits).collect()
}

/// The kind of a check that asks whether a location is reached. Executions go on after it.
pub(crate) fn goal_kind() -> CheckKind {
    CheckKind::Call(Mark::Satisfied.to_string().into())
}

/// Whether `outcome` shows unreachability. A bounded proof counts, because the unwinding bounds of
/// a proved program suffice.
fn is_unreachable(outcome: &Outcome) -> bool {
    matches!(outcome.verdict(), Verdict::True | Verdict::Unknown(Reason::Bounded(_)))
}

impl Verifier {
    /// Looks for assumptions that cannot be satisfied, in a program whose checks are all proved. What
    /// the limits leave open is not reported.
    ///
    /// The first search is for an execution that ends. It also shows that the assumptions on its way
    /// are satisfiable. If there is one, the other assumptions get only the steps `for_branches`.
    ///
    /// # Errors
    /// As for [`Verifier::verify`].
    pub fn vacuity(
        &self,
        loaded: &Loaded,
        for_branches: Steps,
        cancel: &CancelToken,
    ) -> Result<Vacuity, Error> {
        let assumes = |name: &str| matches!(name, "__VERIFIER_assume" | "__cpa_assume");
        if !loaded.checked().calls.iter().any(|(name, ..)| assumes(name)) {
            return Ok(Vacuity::default());
        }
        let program = loaded.program();
        let mut open = conditions(program, &Mark::RESTRICTIONS);
        let verifier = Self { config: Config::preset("bmc-sat")?, ..self.clone() };
        let (cx, meter) = self.start(cancel);
        let mut cx = cx.share(VACUITY_STEPS);
        let reach = |cx: &Cx, goals| verifier.reach(cx, &meter, loaded, goals, &Facts::default());
        let fuzzer = Self { config: Config::preset("execution")?, ..self.clone() };
        let goal = vec![ends(program)];
        let first_try = cx.share(EXECUTION_STEPS);
        let mut end =
            fuzzer.reach(&first_try, &meter, loaded, goal.clone(), &Facts::default())?.remove(0);
        if !end.is_violation() {
            end = reach(&cx, goal)?.remove(0);
        }
        let is_total = is_unreachable(&end);
        if let Verdict::False(run) = end.verdict() {
            let visited = BTreeSet::from_iter(run.steps.iter().map(|it| it.destination(program)));
            open.retain(|it| !it.satisfied.iter().any(|node| visited.contains(node)));
        }
        if !is_total {
            cx = cx.share(for_branches);
        }
        let satisfied = open.iter().map(|it| it.satisfied.clone()).collect();
        let mut outcomes = reach(&cx, satisfied)?.into_iter();
        open.retain(|_| outcomes.next().is_some_and(|it| is_unreachable(&it)));
        let marked = open.iter().map(|it| it.marked.clone()).collect();
        let mut outcomes = reach(&cx, marked)?.into_iter();
        open.retain(|_| {
            outcomes.next().is_some_and(|it| matches!(it.verdict(), Verdict::False(_)))
        });
        Ok(Vacuity { is_total, unsatisfiable: open })
    }

    /// Those of the `calls` to which a short search shows that no execution gets.
    ///
    /// # Errors
    /// As for [`Verifier::verify`].
    pub fn dead_calls(
        &self,
        loaded: &Loaded,
        calls: &[PointId],
        cancel: &CancelToken,
    ) -> Result<BTreeSet<PointId>, Error> {
        let program = loaded.program();
        let located = calls.iter().filter_map(|&call| Some((call, vec![program.locate(call)?])));
        let (calls, goals): (Vec<_>, Vec<_>) = located.unzip();
        let verifier = Self { config: Config::preset("bmc-sat")?, ..self.clone() };
        let (cx, meter) = self.start(cancel);
        let cx = cx.share(DEAD_CALL_STEPS);
        let outcomes = verifier.reach(&cx, &meter, loaded, goals, &Facts::default())?;
        let dead = calls.into_iter().zip(outcomes).filter(|(_, outcome)| outcome.is_proof());
        Ok(dead.map(|(call, _)| call).collect())
    }

    /// The coverage goals in source order. An outcome has a counterexample if that satisfies its goal,
    /// and is a proof if no execution does. `facts` must be empty, or those of a run on the same program.
    ///
    /// # Errors
    /// As for [`Verifier::verify`].
    pub fn cover(
        &self,
        loaded: &Loaded,
        facts: &Facts,
        cancel: &CancelToken,
    ) -> Result<Vec<(Span, Outcome)>, Error> {
        let goals = conditions(loaded.program(), &[Mark::Cover]);
        let satisfied = goals.iter().map(|goal| goal.satisfied.clone()).collect();
        let (cx, meter) = self.start(cancel);
        let outcomes = self.reach(&cx, &meter, loaded, satisfied, facts)?;
        Ok(goals.iter().map(|goal| goal.span).zip(outcomes).collect())
    }

    /// Searches for an execution that reaches each set of locations in `goals`. The outcome for a
    /// set is a proof if it is unreachable, and has a counterexample if it is reached. Each
    /// location must correspond to a point of the module.
    ///
    pub(crate) fn reach(
        &self,
        cx: &Cx,
        meter: &Arc<Meter>,
        loaded: &Loaded,
        goals: Vec<Vec<NodeId>>,
        facts: &Facts,
    ) -> Result<Vec<Outcome>, Error> {
        if goals.is_empty() {
            return Ok(Vec::new());
        }
        // A location is reached if any of the points is that share it.
        let (program, wanted) = (loaded.program(), BTreeSet::from_iter(goals.iter().flatten()));
        let located =
            program.checked.flow.points().filter_map(|it| Some((program.locate(it)?, it)));
        let points = located.filter(|(location, _)| wanted.contains(location)).into_group_map();
        let goals =
            goals.iter().map(|goal| goal.iter().flat_map(|it| &points[it]).copied().collect());
        let check = |(id, targets): (u32, Vec<PointId>)| Check {
            id: CheckId(id),
            kind: goal_kind(),
            span: program.func(program.main).span,
            tests: targets.clone(),
            targets,
        };
        let checks = Vec::from_iter((0..).zip(goals).map(check));
        let until = if checks.len() == 1 { Until::FirstViolation } else { Until::AllDecided };
        let silent = Self { until, invariants: false, observer: Arc::new(()), ..self.clone() };
        let verification = silent.verify_with(cx, meter, loaded, &checks, facts)?;
        Ok(verification.checks.into_values().collect())
    }
}
