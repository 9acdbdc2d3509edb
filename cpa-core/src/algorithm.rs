// SPDX-License-Identifier: Apache-2.0
//! The interfaces of verification algorithms.
//!
//! An [`Engine`] is one resumable search for an execution that reaches a fixed set of targets; each
//! technique (CEGAR, BMC, fuzzing, ...) implements it. An [`Algorithm`] takes a set of checks and
//! answers for each. Every engine constructor is an algorithm, and so is a portfolio of engines.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use cfa::{Category, NodeId, Program};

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
    /// At the first violation. Groups of checks are not bisected.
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

    /// Called by [`decide`](Algorithm::decide) as soon as checks have an outcome. An unknown one
    /// may be followed by another.
    fn decided(&mut self, _checks: &[&Check], _outcome: &Outcome) {}

    /// Answers for each check: proved, violated by a counterexample, or unknown for a reason.
    ///
    /// Open checks are searched jointly; a violated one is removed and the search repeated. A group
    /// whose search is inconclusive in its share of the time is bisected (compare Apel, Beyer, Mordan,
    /// Mutilin, Stahlbauer, 2016). Leaks start in a group of their own, and limitations get one as soon
    /// as a search is inconclusive.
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
        let mut outcomes = BTreeMap::from_iter(
            checks.iter().map(|check| (check.id, Outcome::unknown(Reason::Skipped))),
        );
        let mut open = groups(checks, |check| check.kind.category() == Some(Category::Leaks));
        // Without checks, an unsupported construct may still hide an error.
        open.extend(checks.is_empty().then(Default::default));
        let is_limitation = |check: &Check| check.kind.limitation().is_some();
        while let Some((mut group, spent)) = open.pop_front() {
            let splits = until == Until::AllDecided && group.len() > 1;
            let shares = open.len() as u32 + 1 + u32::from(splits);
            let fair = cx.remaining().map_or(Duration::MAX, |left| (left / shares).max(MIN_SHARE));
            let time =
                if shares > 1 { fair.min(FIRST_SHARE.max(spent.saturating_mul(4))) } else { fair };
            if time <= spent {
                continue;
            }
            let targets = group.iter().flat_map(|check| &check.targets).copied().collect();
            let mut outcome = match cx.check() {
                Err(stop) if !checks.is_empty() => Outcome::unknown(Reason::Stopped(stop)),
                _ if shares > 1 => self.search(&mut cx.share(time), program, &targets)?,
                _ => self.search(cx, program, &targets)?,
            };
            match outcome.verdict() {
                Verdict::False(run) => {
                    let rest: Vec<&Check>;
                    (group, rest) =
                        group.iter().partition(|check| check.targets.contains(&run.end(program)));
                    let first = group.first().expect("a counterexample ends at a target");
                    if let Some(construct) = first.kind.limitation() {
                        let place = program.location(first.span).to_string();
                        outcome = Outcome::unknown(match first.kind {
                            crate::CheckKind::Fault(cfa::Fault::UnwindingBound) => {
                                Reason::Bounded(place)
                            }
                            _ => Reason::Unsupported { construct, place },
                        });
                        let is_needed =
                            |check: &&Check| until == Until::AllDecided || !is_limitation(check);
                        open.extend(groups(rest.into_iter().filter(is_needed), is_limitation));
                    } else if until == Until::FirstViolation {
                        open.clear();
                    } else if !rest.is_empty() {
                        open.push_front((rest, Duration::ZERO));
                    }
                }
                Verdict::Unknown(_)
                    if cx.check().is_ok()
                        && group
                            .iter()
                            .any(|check| is_limitation(check) != is_limitation(group[0])) =>
                {
                    open.extend(groups(group.iter().copied(), is_limitation))
                }
                Verdict::True | Verdict::Unknown(Reason::Unsupported { .. }) => {}
                // An earlier reason says more than the limit.
                Verdict::Unknown(_) if cx.check().is_err() => group.retain(|check| {
                    matches!(
                        outcomes[&check.id].verdict(),
                        Verdict::Unknown(Reason::Skipped | Reason::Stopped(_))
                    )
                }),
                Verdict::Unknown(_) if splits => open.extend(
                    group
                        .chunks(group.len().div_ceil(2))
                        .map(|half| (half.to_vec(), Duration::ZERO)),
                ),
                Verdict::Unknown(Reason::Stopped(Stop::Timeout)) => {
                    open.push_back((group.clone(), time))
                }
                Verdict::Unknown(_) => {}
            }
            self.decided(&group, &outcome);
            outcomes.extend(group.iter().map(|check| (check.id, outcome.clone())));
        }
        Ok(outcomes)
    }
}

/// The least and the greatest time for the first search of one of several groups.
const MIN_SHARE: Duration = Duration::from_millis(250);
const FIRST_SHARE: Duration = Duration::from_secs(20);

/// Partitions checks into non-empty groups, each with the time in which it has failed: none yet.
fn groups<'c>(
    checks: impl IntoIterator<Item = &'c Check>,
    is_later: impl Fn(&Check) -> bool,
) -> VecDeque<(Vec<&'c Check>, Duration)> {
    let (later, first): (Vec<_>, Vec<_>) = checks.into_iter().partition(|check| is_later(check));
    [first, later]
        .into_iter()
        .filter(|group| !group.is_empty())
        .map(|group| (group, Duration::ZERO))
        .collect()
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
