// SPDX-License-Identifier: Apache-2.0
//! The interfaces of verification algorithms.
//!
//! An [`Engine`] is one resumable search for an execution that reaches a fixed set of targets; each
//! technique (CEGAR, BMC, fuzzing, ...) implements it. An [`Algorithm`] takes a set of checks and
//! answers for each. Every engine constructor is an algorithm, and so is a portfolio of engines.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::convert::Infallible;
use std::sync::Arc;

use cfa::{NodeId, Program};

use crate::{Arg, Check, CheckId, Cx, Invariants, Outcome, Reason, Statistics, Stop, Verdict};

/// A search for an execution of one program that reaches one of a fixed set of targets.
pub trait Engine {
    /// Runs until all targets are proved unreachable, one is reached, or the engine stops. May be
    /// called again after a timeout or cancellation.
    fn run(&mut self, cx: &mut Cx) -> Outcome;

    /// Statistics of all calls of [`run`](Engine::run) so far.
    fn statistics(&self) -> Statistics;

    /// The loop-head invariants of the proof. Meaningful only after [`Verdict::True`].
    fn invariants(&mut self) -> Invariants {
        Invariants::new()
    }

    /// Whether a second call of [`run`](Engine::run) starts from scratch. A scheduler suspends such
    /// an engine inside [`Cx::check`] instead of stopping it.
    fn restarts(&self) -> bool {
        false
    }

    /// The abstract reachability graph explored so far, if the engine builds one.
    fn graph(&self) -> Option<&Arg> {
        None
    }

    /// The tracked predicates by scope, as text, if the engine has any.
    fn predicates(&self) -> Option<String> {
        None
    }
}

/// When [`Algorithm::decide`] returns.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Until {
    /// When every check is decided or has been tried on its own.
    #[default]
    AllDecided,
    /// After one joint search: the checks beside a violated one stay unknown.
    FirstViolation,
}

/// A decision procedure for sets of checks.
pub trait Algorithm {
    /// Why a search cannot be started.
    type Error;

    /// Proves all `targets` unreachable or finds an execution that reaches one.
    ///
    /// # Errors
    /// Only if the search cannot be run. An exhausted budget is [`Verdict::Unknown`].
    fn search(
        &mut self,
        cx: &mut Cx,
        program: &Arc<Program>,
        targets: &BTreeSet<NodeId>,
    ) -> Result<Outcome, Self::Error>;

    /// Answers for each check: proved, violated by a counterexample, or unknown for a reason.
    ///
    /// All open checks are searched jointly; a violated one is removed and the search repeated. If
    /// a joint search is inconclusive in half of the remaining time, its checks are tried one by
    /// one in equal shares (Apel, Beyer, Mordan, Mutilin, Stahlbauer, 2016).
    ///
    /// # Errors
    /// The first error of [`search`](Algorithm::search).
    fn decide(
        &mut self,
        cx: &mut Cx,
        program: &Arc<Program>,
        checks: &[Check],
        until: Until,
    ) -> Result<BTreeMap<CheckId, Outcome>, Self::Error> {
        let all = until == Until::AllDecided;
        let mut outcomes = BTreeMap::new();
        let mut open = VecDeque::from([BTreeSet::from_iter(checks.iter().map(|c| c.target))]);
        while let Some(mut targets) = open.pop_front() {
            let splits = all && targets.len() > 1;
            let shares = open.len() as u32 + 1 + u32::from(splits);
            let mut share = cx.remaining().filter(|_| shares > 1).map(|t| cx.share(t / shares));
            let mut outcome = self.search(share.as_mut().unwrap_or(cx), program, &targets)?;
            match outcome.verdict() {
                Verdict::False(cex) if targets.remove(&cex.end(program)) => {
                    outcomes.insert(cex.end(program), outcome);
                    outcome = Outcome::unknown(Reason::Skipped);
                    open.extend(splits.then(|| targets.clone()));
                }
                Verdict::False(_) => {
                    let broken = Stop::Internal("a counterexample ends at no target".into());
                    outcome = Outcome::unknown(Reason::Stopped(broken));
                }
                Verdict::Unknown(_) if cx.check().is_err() => {
                    targets.extend(open.drain(..).flatten());
                }
                Verdict::Unknown(_) if splits => {
                    open.extend(targets.iter().map(|&target| BTreeSet::from([target])));
                }
                Verdict::True | Verdict::Unknown(_) => {}
            }
            outcomes.extend(targets.into_iter().map(|target| (target, outcome.clone())));
        }
        Ok(checks.iter().map(|check| (check.id, outcomes[&check.target].clone())).collect())
    }
}

impl<E: Engine, F: FnMut(Arc<Program>, BTreeSet<NodeId>) -> E> Algorithm for F {
    type Error = Infallible;

    fn search(
        &mut self,
        cx: &mut Cx,
        program: &Arc<Program>,
        targets: &BTreeSet<NodeId>,
    ) -> Result<Outcome, Infallible> {
        Ok(self(Arc::clone(program), targets.clone()).run(cx))
    }
}
