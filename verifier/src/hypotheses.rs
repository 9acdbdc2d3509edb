// SPDX-License-Identifier: Apache-2.0
//! The checks that hold under the hypotheses of abstract interpretation, and the tests of these.
//!
//! A *conditional* check keeps its unknown outcome, so it affects no verdict, and searches go on
//! trying to decide it. The campaign runs its test cases against each hypothesis. If one is false, the
//! result is computed again without it.

use std::collections::BTreeSet;
use std::sync::Arc;

use algo_absint::ConditionalResult;
use algo_campaign::Conjecture;
use cfa::{CheckedModule, Fault, Span};
use cpa_core::domain::{Hypothesis, HypothesisKind, Origin};
use cpa_core::{Check, CheckId, CheckKind, Verdict};
use itertools::Itertools;
use steps::Steps;

use crate::search::Run;

/// The most steps for a result without the hypotheses that have just been refuted.
const REVISION_STEPS: Steps = Steps::giga(4);

/// The open checks that hold in all executions in which some hypotheses are true.
#[derive(Clone, Debug, Default)]
pub struct Conditional {
    /// The hypotheses; empty if no check is conditional.
    pub hypotheses: Vec<Hypothesis>,
    /// The checks that hold under the hypotheses, and were open when that was found.
    pub checks: BTreeSet<CheckId>,
    /// The `checks` that hold only because no such execution reaches them.
    pub dead: BTreeSet<CheckId>,
}

/// What a run knows about hypotheses.
#[derive(Default)]
pub(crate) struct Hypotheses {
    /// The number of results under hypotheses that the run has read.
    read: usize,
    /// The latest of those results, less its refuted hypotheses.
    latest: Option<Arc<ConditionalResult>>,
    /// The operations whose hypotheses are false.
    refuted: BTreeSet<Span>,
    pub(crate) conditional: Arc<Conditional>,
    /// The number of the campaign's test cases that the hypotheses have withstood.
    pub(crate) tested: usize,
}

impl Run<'_> {
    /// Takes over the newest result under hypotheses, if it is unread.
    pub(crate) fn read_conditional_result(&mut self) {
        let results = Vec::from_iter(self.facts.results::<ConditionalResult>());
        let earlier = std::mem::replace(&mut self.hypotheses.read, results.len());
        if let [.., newest] = &results[earlier..] {
            self.adopt_conditional_result(Arc::clone(newest));
            self.test_hypotheses();
        }
    }

    fn adopt_conditional_result(&mut self, result: Arc<ConditionalResult>) {
        let conditional = self.conditional_checks(&result);
        self.set_conditional(conditional);
        self.hypotheses.tested = 0;
        if let Some(earlier) = self.hypotheses.latest.replace(result) {
            earlier.release();
        }
    }

    fn conditional_checks(&mut self, result: &ConditionalResult) -> Conditional {
        let (checked, reachable) = (self.decisions.checked, &result.reachable);
        let supposed = BTreeSet::from_iter(result.hypotheses.iter().map(|it| span(checked, it)));
        let calls =
            result.hypotheses.iter().filter(|it| it.kind == HypothesisKind::KeepsToArguments);
        let contained = BTreeSet::from_iter(calls.map(|it| span(checked, it)));
        let may_fail = |check: &Check| check.targets.iter().any(|&it| reachable.reaches(it));
        let is_contained = |check: &Check| {
            matches!(check.kind, CheckKind::Unsupported(_)) && contained.contains(&check.span)
        };
        if supposed.is_empty() {
            return Conditional::default();
        }
        if let Some(obstacle) = self.decisions.obstacles().iter().find(|it| may_fail(it)) {
            let place = checked.location(obstacle.span);
            self.log(&format!("No hypothesis covers the construct at {place}"));
            return Conditional::default();
        }
        let is_open = |check: &&Check| !self.decisions.outcomes[&check.id].is_proof();
        let (open, mut holding): (Vec<&Check>, Vec<&Check>) =
            self.decisions.checks.iter().filter(is_open).partition(|check| may_fail(check));
        // Code that is taken to change nothing may still synchronise threads, or fail to.
        holding.retain(|check| !matches!(check.kind, CheckKind::Fault(Fault::Deadlock)));
        let blockers = Vec::from_iter(open.into_iter().filter(|check| !is_contained(check)));
        let blocked = self.blocked_under(reachable, &holding, &blockers);
        holding.retain(|check| !blocked.contains(&check.id));
        let executed = reachable.executed_spans(checked);
        let is_dead = |check: &Check| {
            !check.tests.iter().any(|&test| reachable.reaches(test))
                && !executed.contains(&check.span)
        };
        holding.retain(|check| result.covers_dead_code || !is_dead(check));
        let dead = holding.iter().filter(|check| is_dead(check));
        // Then some hypothesis is false, though no test has told which.
        let is_violated = |check: &&Check| {
            matches!(self.decisions.outcomes[&check.id].verdict(), Verdict::False(_))
        };
        if holding.iter().any(is_violated) || !self.shortens_review(&holding, &supposed) {
            return Conditional::default();
        }
        Conditional {
            hypotheses: result.hypotheses.clone(),
            dead: dead.map(|check| check.id).collect(),
            checks: holding.iter().map(|check| check.id).collect(),
        }
    }

    /// Whether fewer lines are open if the checks `holding` become conditional, and the `supposed`
    /// operations get an open check each.
    fn shortens_review(&self, holding: &[&Check], supposed: &BTreeSet<Span>) -> bool {
        let line = |span: Span| {
            let location = self.decisions.checked.location(span);
            (location.file, location.line)
        };
        let holding = BTreeSet::from_iter(holding.iter().map(|check| check.id));
        let is_open = |check: &&Check| !self.decisions.outcomes[&check.id].is_proof();
        let open = self.decisions.checks.iter().filter(is_open);
        let left =
            open.clone().filter(|check| !holding.contains(&check.id)).map(|check| check.span);
        let after = left.chain(supposed.iter().copied()).map(line).unique().count();
        after < open.map(|check| line(check.span)).unique().count()
    }

    fn set_conditional(&mut self, conditional: Conditional) {
        self.hypotheses.conditional = Arc::new(conditional);
        self.verifier.observer.supposed(&self.hypotheses.conditional);
    }

    /// Runs the campaign's new test cases against the hypotheses, and replaces the result by one without
    /// the false ones.
    pub(crate) fn test_hypotheses(&mut self) {
        let checked = self.decisions.checked;
        while let Some(result) = self.hypotheses.latest.clone()
            && !result.hypotheses.is_empty()
        {
            let conjectures = result.hypotheses.iter().map(|it| conjecture(checked, it)).collect();
            for span in self.refute(conjectures) {
                self.log(&format!("A run refutes the hypothesis at {}", checked.location(span)));
                self.hypotheses.refuted.insert(span);
            }
            let is_refuted =
                |it: &&Hypothesis| self.hypotheses.refuted.contains(&span(checked, it));
            let edges =
                Vec::from_iter(result.hypotheses.iter().filter(is_refuted).map(|it| it.edge));
            if edges.is_empty() {
                return;
            }
            self.drop_conditional_results();
            let budget = self.budget_of_tests(REVISION_STEPS);
            match budget.and_then(|cx| result.without(&cx, &edges).ok()) {
                Some(revised) => self.adopt_conditional_result(Arc::new(revised)),
                None => self.hypotheses.latest = None,
            }
        }
    }

    /// Ends all conditional results, since not all hypotheses are true.
    pub(crate) fn drop_conditional_results(&mut self) {
        self.set_conditional(Conditional::default());
    }
}

fn span(checked: &CheckedModule, hypothesis: &Hypothesis) -> Span {
    checked.edge(hypothesis.edge).span
}

fn conjecture(checked: &CheckedModule, hypothesis: &Hypothesis) -> Conjecture {
    let name = |origin: &Origin| match *origin {
        Origin::Declared(object) => Some(checked.module.objects[object.index()].name.clone()),
        Origin::Allocated(_) => None,
    };
    Conjecture {
        span: span(checked, hypothesis),
        kind: hypothesis.kind,
        names: hypothesis.objects.iter().filter_map(name).collect(),
        reaches_allocated: hypothesis.objects.iter().any(|it| name(it).is_none()),
    }
}
