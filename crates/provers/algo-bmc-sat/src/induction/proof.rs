// SPDX-License-Identifier: Apache-2.0
//! Puts the answers for single functions together, under the inductive subset of the candidates
//! (Flanagan and Leino, *Houdini*, 2001).
//!
//! Only the candidates in the unsatisfiable core of a query are proved, and then those in their own
//! cores. The queries are asked in rounds with growing budgets. A candidate that is too hard for one
//! function is not assumed for the rest of the round, so it delays only the proofs that need it.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::sync::Arc;

use cfa::NodeId;
use houdini::Refuted;
use steps::Cost;

use super::cases::CaseId;
use super::conditions::{CandidateId, Claim, Conditions, FailedStep, QueryId, Suspects};
use super::worker::{Agenda, Replies, Reply, Standing};
use crate::oracle::FEW_CONFLICTS;

/// Looking at the state of a query.
const QUERY_VISIT_COST: Cost = Cost::new(30);
/// The factor by which the conflicts for a query grow from round to round.
const GROWTH: i32 = 4;

/// The state of the proof for one scenario. It hands out queries to [workers](super::Worker).
pub struct Proof {
    conditions: Arc<Conditions>,
    queries: BTreeMap<Claim, Vec<QueryId>>,
    /// The number of the worker that has the solver for each case.
    owners: BTreeMap<CaseId, usize>,
    workers: usize,
    standings: Vec<Standing>,
    /// For each query that is refuted, the candidates that the refutation assumes.
    cores: Vec<Option<Vec<CandidateId>>>,
    /// The queries that have a model.
    failed: BTreeSet<QueryId>,
    /// The queries that wait for the next round.
    postponed: BTreeSet<QueryId>,
    conflicts: i32,
    /// The targets that a call reaches from a state which satisfies the type invariants.
    pub failures: BTreeMap<NodeId, FailedStep>,
    /// Why nothing can be proved, if that is known.
    pub obstacle: Option<String>,
}

impl Proof {
    /// A proof that has no answers yet, and that divides its cases among at most so many `workers`.
    pub fn new(conditions: Arc<Conditions>, workers: usize) -> Self {
        let mut queries = BTreeMap::<_, Vec<_>>::new();
        for (id, query) in conditions.numbered_queries() {
            queries.entry(query.claim).or_default().push(id);
        }
        let workers = workers.min(conditions.cubes.len());
        Self {
            queries,
            owners: conditions.cubes.keys().copied().zip((0..workers).cycle()).collect(),
            workers,
            standings: vec![Standing::Assumed; conditions.candidates.len()],
            cores: vec![None; conditions.queries.len()],
            failed: BTreeSet::new(),
            postponed: BTreeSet::new(),
            conflicts: FEW_CONFLICTS,
            failures: BTreeMap::new(),
            obstacle: None,
            conditions,
        }
    }

    /// The number of workers that may get queries.
    pub fn workers(&self) -> usize {
        self.workers
    }

    /// Takes over what a worker has found out.
    pub fn record(&mut self, replies: Replies) {
        for reply in replies.list {
            match reply {
                Reply::Refuted(query, core) => self.cores[query.0] = Some(core),
                Reply::Undecided(query) => _ = self.postponed.insert(query),
                Reply::Demoted(candidate, standing) => {
                    self.standings[candidate.0] = standing.max(self.standings[candidate.0]);
                }
                Reply::Feasible(query, step) => {
                    self.failed.insert(query);
                    match self.conditions.queries[query.0].claim {
                        Claim::Goal(target) => self.failures.extend(step.map(|it| (target, it))),
                        Claim::Obstacle(end) => {
                            self.obstacle = Some(self.conditions.describe_obstacle(end));
                        }
                        Claim::Candidate(_) => unreachable!("a worker demotes such a candidate"),
                    }
                }
            }
        }
    }

    /// What each worker should do next for the `wanted` targets, by its number. If no worker has an
    /// agenda, the proof is over.
    pub fn agendas(&mut self, wanted: &BTreeSet<NodeId>) -> BTreeMap<usize, Agenda> {
        let mut due = self.due(wanted);
        if due.is_empty() {
            self.start_round();
            due = self.due(wanted);
        }
        let mut agendas = BTreeMap::new();
        for query in due {
            let worker = self.owners[&self.conditions.queries[query.0].case];
            let empty = || Agenda {
                queries: Vec::new(),
                standings: self.standings.clone(),
                conflicts: self.conflicts,
            };
            agendas.entry(worker).or_insert_with(empty).queries.push(query);
        }
        agendas
    }

    fn start_round(&mut self) {
        self.conflicts = self.conflicts.saturating_mul(GROWTH);
        self.postponed.clear();
        for standing in self.standings.iter_mut().filter(|it| **it == Standing::Postponed) {
            *standing = Standing::Assumed;
        }
    }

    fn queries_of(&self, claim: Claim) -> &[QueryId] {
        self.queries.get(&claim).map_or(&[], Vec::as_slice)
    }

    fn obstacles(&self) -> impl Iterator<Item = QueryId> {
        let own = self.queries.iter().filter(|(claim, _)| matches!(claim, Claim::Obstacle(_)));
        own.flat_map(|(_, queries)| queries).copied()
    }

    /// The queries for the `wanted` targets that are worth asking, in the order of execution.
    fn goals(&self, wanted: &BTreeSet<NodeId>) -> BTreeSet<QueryId> {
        let mut goals = BTreeSet::new();
        for queries in wanted.iter().map(|&target| self.queries_of(Claim::Goal(target))) {
            // With type invariants, a target that one function reaches is still proved for the others.
            if self.conditions.driver.has_invariants
                || !queries.iter().any(|query| self.failed.contains(query))
            {
                goals.extend(queries);
            }
        }
        goals
    }

    /// The queries that this round has yet to ask. Those of candidates come first, since a wrong
    /// candidate spoils each refutation that assumes it.
    fn due(&self, wanted: &BTreeSet<NodeId>) -> Vec<QueryId> {
        if self.obstacle.is_some() || wanted.is_empty() {
            return Vec::new();
        }
        let mut layer = Vec::from_iter(self.obstacles());
        if !layer.iter().any(|query| self.postponed.contains(query)) {
            layer.extend(self.goals(wanted));
        }
        let is_assumed = |it: &CandidateId| self.standings[it.0] == Standing::Assumed;
        let (mut layers, mut needed) = (Vec::new(), BTreeSet::new());
        while !layer.is_empty() {
            steps::charge(QUERY_VISIT_COST, layer.len());
            let mut due = Vec::new();
            for query in std::mem::take(&mut layer) {
                match &self.cores[query.0] {
                    Some(core) if core.iter().all(is_assumed) => {
                        for &candidate in core.iter().filter(|&&it| needed.insert(it)) {
                            layer.extend(self.queries_of(Claim::Candidate(candidate)));
                        }
                    }
                    _ if self.failed.contains(&query) || self.postponed.contains(&query) => {}
                    _ => due.push(query),
                }
            }
            layers.push(due);
        }
        layers.into_iter().rev().flatten().collect()
    }

    /// Whether `query` is refuted under the `assumed` candidates.
    fn is_refuted(&self, query: QueryId, assumed: &BTreeSet<CandidateId>) -> bool {
        self.cores[query.0].as_ref().is_some_and(|core| core.iter().all(|it| assumed.contains(it)))
    }

    /// The largest set of candidates whose queries are refuted under that set itself.
    fn proved_candidates(&self) -> BTreeSet<CandidateId> {
        let mut candidates = BTreeSet::from_iter((0..self.standings.len()).map(CandidateId));
        let check = |(), assumed: &BTreeSet<CandidateId>| {
            steps::charge(QUERY_VISIT_COST, self.queries.len());
            let is_open = |&candidate: &CandidateId| {
                let queries = self.queries_of(Claim::Candidate(candidate));
                !queries.iter().all(|&query| self.is_refuted(query, assumed))
            };
            Ok::<_, Infallible>(Refuted::All(assumed.iter().copied().filter(is_open).collect()))
        };
        let Ok(()) = houdini::keep_inductive(&mut candidates, &[()], |(), _| true, check);
        candidates
    }

    /// The targets that are not proved so far. No execution of the scenario reaches the other targets
    /// of the conditions. `None` if nothing is proved.
    pub fn open_targets(&self) -> Option<BTreeMap<NodeId, Suspects>> {
        let proved = self.proved_candidates();
        if !self.obstacles().all(|query| self.is_refuted(query, &proved)) {
            return None;
        }
        let mut open = BTreeMap::<_, Suspects>::new();
        for (id, query) in self.conditions.numbered_queries() {
            if let Claim::Goal(target) = query.claim
                && !self.is_refuted(id, &proved)
            {
                open.entry(target).or_default().add(&query.suspects);
            }
        }
        Some(open)
    }
}
