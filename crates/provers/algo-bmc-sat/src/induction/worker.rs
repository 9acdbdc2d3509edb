// SPDX-License-Identifier: Apache-2.0
//! Answers the queries for some of the cases, from the cache or with a solver for each case.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cpa_core::{Cx, Stop};
use sat_circuit::{Model, Word};
use steps::{Deadline, Steps};

use super::cache::{Digests, Refutations};
use super::cases::CaseId;
use super::conditions::{CandidateId, Claim, Conditions, FailedStep, QueryId};
use super::formulas::{Formulas, Solution};

/// The steps after which a worker starts no further query before it has reported.
const BATCH_STEPS: Steps = Steps::mega(50);
/// The conflicts for finding a model that violates any of the candidates.
const WEEDING_CONFLICTS: i32 = 100;

/// Whether queries assume a candidate.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Standing {
    Assumed,
    /// Not in this round, although it may be inductive.
    Postponed,
    /// Never again, since it is not inductive.
    Dropped,
}

/// The queries that a [`Proof`](super::Proof) asks of a worker.
pub struct Agenda {
    pub(super) queries: Vec<QueryId>,
    /// The standing of each candidate.
    pub(super) standings: Vec<Standing>,
    /// The most conflicts for a query.
    pub(super) conflicts: i32,
}

pub(super) enum Reply {
    /// The path is infeasible if these candidates hold.
    Refuted(QueryId, Vec<CandidateId>),
    /// No inductive candidates exclude the path.
    Feasible(QueryId, Option<FailedStep>),
    Undecided(QueryId),
    Demoted(CandidateId, Standing),
}

/// What a worker has found out about the first queries of an [`Agenda`].
#[derive(Default)]
pub struct Replies {
    pub(super) list: Vec<Reply>,
    /// The refutations that the cache has supplied.
    pub reused: Refutations,
    /// The refutations that a solver has found, if there is a cache.
    pub solved: Refutations,
}

/// Keeps the solvers of its cases from one agenda to the next.
pub struct Worker {
    conditions: Arc<Conditions>,
    cache: Option<Arc<Refutations>>,
    cases: BTreeMap<CaseId, Formulas>,
    /// The candidates that a refutation has assumed.
    used: BTreeSet<CandidateId>,
}

/// The work on one agenda.
struct Batch<'a> {
    conditions: &'a Conditions,
    cache: Option<&'a Refutations>,
    agenda: Agenda,
    replies: Replies,
}

impl Worker {
    /// A worker that solves no query whose refutation is in the `cache`.
    pub fn new(conditions: Arc<Conditions>, cache: Option<Arc<Refutations>>) -> Self {
        Self { conditions, cache, cases: BTreeMap::new(), used: BTreeSet::new() }
    }

    /// Answers the first queries of `agenda`, and at least one.
    ///
    /// # Errors
    /// If `cx` stops.
    pub fn answer(&mut self, cx: &Cx, mut agenda: Agenda) -> Result<Replies, Stop> {
        let (conditions, cache) = (&*self.conditions, self.cache.as_deref());
        let queries = std::mem::take(&mut agenda.queries);
        let mut batch = Batch { conditions, cache, agenda, replies: Replies::default() };
        let (deadline, known) = (Deadline::after(BATCH_STEPS), self.used.len());
        for id in queries {
            cx.check()?;
            let case = conditions.queries[id.0].case;
            let formulas = self.cases.entry(case).or_insert_with(|| Formulas::of(conditions, case));
            if let Some(core) = batch.refute(cx, formulas, id) {
                self.used.extend(&core);
                batch.replies.list.push(Reply::Refuted(id, core));
            }
            // A new candidate should be tested before more refutations assume it.
            if deadline.is_over() || self.used.len() > known {
                break;
            }
        }
        Ok(batch.replies)
    }
}

impl Batch<'_> {
    /// The candidates of a case that have a `standing`, with their formulas.
    fn candidates(&self, formulas: &Formulas, standing: Standing) -> Vec<(CandidateId, Word)> {
        let all = formulas.candidates.iter().copied();
        all.filter(|(id, _)| self.agenda.standings[id.0] == standing).collect()
    }

    fn is_assumed(&self, candidate: CandidateId) -> bool {
        self.agenda.standings[candidate.0] == Standing::Assumed
    }

    /// Whether a query belongs to a candidate that has been demoted meanwhile.
    fn is_obsolete(&self, id: QueryId) -> bool {
        matches!(self.conditions.queries[id.0].claim, Claim::Candidate(it) if !self.is_assumed(it))
    }

    /// The candidates under which a query is refuted. If it is not, the replies say why.
    fn refute(
        &mut self,
        cx: &Cx,
        formulas: &mut Formulas,
        id: QueryId,
    ) -> Option<Vec<CandidateId>> {
        let path = formulas.paths[&id];
        if path == Word::FALSE {
            return Some(Vec::new());
        }
        if self.is_obsolete(id) {
            return None;
        }
        let Some(cache) = self.cache else { return self.solve(cx, formulas, id) };
        let assumed = self.candidates(formulas, Standing::Assumed);
        let digests = Digests::of(&formulas.circuit, [formulas.cube, path], &assumed);
        if let Some(core) = digests.look_up(cache) {
            digests.store(&core, &mut self.replies.reused);
            return Some(core);
        }
        let core = self.solve(cx, formulas, id)?;
        digests.store(&core, &mut self.replies.solved);
        Some(core)
    }

    /// Like [`Self::refute`], without the cache.
    fn solve(&mut self, cx: &Cx, formulas: &mut Formulas, id: QueryId) -> Option<Vec<CandidateId>> {
        self.weed(cx, formulas);
        if self.is_obsolete(id) {
            return None;
        }
        let assumed = self.candidates(formulas, Standing::Assumed);
        let mut counterexample = None;
        match formulas.solve(cx, formulas.paths[&id], &assumed, self.agenda.conflicts) {
            Solution::Refuted(core) => return Some(core),
            Solution::Model(mut model) => {
                if self.demote_violated(formulas, &mut model) == Standing::Dropped {
                    counterexample = Some(model);
                }
            }
            Solution::Unknown => {}
        }
        if let Claim::Candidate(candidate) = self.conditions.queries[id.0].claim {
            self.demote(candidate, Standing::Postponed);
        } else if let Some(model) = counterexample {
            let mut step = None;
            if self.conditions.driver.has_invariants {
                step = self.conditions.failed_step(&mut formulas.original_model(&model));
            }
            self.replies.list.push(Reply::Feasible(id, step));
        } else {
            self.replies.list.push(Reply::Undecided(id));
        }
        None
    }

    /// Demotes the candidates that a case evidently violates, many with each model.
    fn weed(&mut self, cx: &Cx, formulas: &mut Formulas) {
        loop {
            let assumed = self.candidates(formulas, Standing::Assumed);
            if assumed.len() >= formulas.weeded {
                return;
            }
            let violations = formulas.violations.iter().filter(|&&(id, _)| self.is_assumed(id));
            let any =
                violations.fold(Word::FALSE, |any, &(_, path)| formulas.circuit.or(any, path));
            match formulas.solve(cx, any, &assumed, WEEDING_CONFLICTS) {
                Solution::Model(mut model) => _ = self.demote_violated(formulas, &mut model),
                Solution::Refuted(_) => formulas.weeded = assumed.len(),
                Solution::Unknown => formulas.weeded = 0,
            }
        }
    }

    /// Demotes the candidates that fail in `model`, and returns their new standing. They are only
    /// postponed if a postponed candidate excludes the model.
    fn demote_violated(&mut self, formulas: &Formulas, model: &mut Model) -> Standing {
        let mut holds = |bit| model.value(&formulas.circuit, bit) == 1;
        let postponed = self.candidates(formulas, Standing::Postponed);
        let is_final = postponed.into_iter().all(|(_, bit)| holds(bit));
        let standing = if is_final { Standing::Dropped } else { Standing::Postponed };
        for &(candidate, _) in formulas.violations.iter().filter(|&&(_, path)| holds(path)) {
            self.demote(candidate, standing);
        }
        standing
    }

    fn demote(&mut self, candidate: CandidateId, standing: Standing) {
        if self.agenda.standings[candidate.0] < standing {
            self.agenda.standings[candidate.0] = standing;
            self.replies.list.push(Reply::Demoted(candidate, standing));
        }
    }
}
