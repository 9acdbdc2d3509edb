// SPDX-License-Identifier: Apache-2.0
//! The search: unroll, ask for a target, and raise the bounds that were reached.
//!
//! After a violation the same unrolling and the same solver are asked for the next one.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use cfa::{NodeId, Op, Program};
use cpa_core::{
    Assurance, Convergence, Cx, Engine, Facts, Outcome, Progress, Reason, Statistics, Stop, Verdict,
};
use sat_circuit::{Answer, Model, Word};

use crate::encoding::{Encoding, Problem};
use crate::executor::{End, Unrolling};
use crate::oracle::FEW_CONFLICTS;

/// The most counterexamples that may fail their replay.
const MAX_SPURIOUS: u64 = 4;
/// The memory limit for the replay of a counterexample, in bytes.
const REPLAY_BYTES: usize = 1 << 30;
const REPLAY_STEPS: u64 = 1 << 27;

/// How much of the program an unrolling covers.
#[derive(Default)]
pub(crate) struct Bounds {
    /// The bounds that have been raised, by loop head or function entry. A bound limits the summed
    /// weights of the iterations or recursive calls that are unrolled.
    weights: BTreeMap<NodeId, u64>,
    /// Whether the unrolling models accesses that pointer arithmetic has led from one object into
    /// another.
    pub(crate) crosses_objects: bool,
    /// Whether loops are unrolled although they could be [instantiated](crate::quantifiers).
    pub(crate) unrolls_quantifiers: bool,
    /// Whether the user has bounded every loop, so that some bounds must suffice.
    is_finite: bool,
}

impl Bounds {
    /// The weight of an iteration that may leave its loop; see [`crate::loops`].
    pub(crate) const ITERATION: u64 = 1 << 10;
    /// The largest bound that may still be raised.
    const MAX: u64 = 512 * Self::ITERATION;
    /// The weight of a recursive call.
    pub(crate) const CALL: u64 = 6 * Self::ITERATION;

    pub(crate) fn get(&self, node: NodeId) -> u64 {
        self.weights.get(&node).copied().unwrap_or(24 * Self::ITERATION)
    }

    /// The loop heads and function entries whose initial bounds did not suffice and have been
    /// raised.
    pub(crate) fn raised(&self) -> impl Iterator<Item = NodeId> {
        self.weights.keys().copied()
    }

    /// Estimates the progress of the search: converging while all loops seem bounded, and diverging
    /// if a loop seems unbounded although bounds were raised.
    pub(crate) fn convergence(&self, seems_unbounded: bool) -> Progress {
        Progress::Convergence(match seems_unbounded {
            false => Convergence::Converging,
            true if self.is_finite => Convergence::Converging,
            true if self.weights.is_empty() => Convergence::Unknown,
            true => Convergence::Diverging,
        })
    }
}

/// Bounded model checking with bounds that grow until they cover all executions.
pub struct SatBmc {
    problem: Problem,
    facts: Facts,
    encoding: Encoding,
    bounds: Bounds,
    /// The unrolling for the current bounds, without the path ends that have already been handled.
    current: Option<Unrolling>,
    /// The first reason why there is no proof.
    obstacle: Option<Reason>,
    unrollings: u64,
    unrolling_time: Duration,
    spurious: u64,
    /// The targets for which this engine has published a possible violation.
    possible: BTreeSet<NodeId>,
}

impl SatBmc {
    /// Prepares a search for an execution that reaches one of `targets`.
    pub fn new(program: Arc<Program>, targets: BTreeSet<NodeId>) -> Self {
        let bounds =
            Bounds { is_finite: program.options.unwinding.default.is_some(), ..Bounds::default() };
        Self {
            facts: Facts::new(targets.iter().copied()),
            problem: Problem::new(program, targets),
            encoding: Encoding::default(),
            bounds,
            current: None,
            obstacle: None,
            unrollings: 0,
            unrolling_time: Duration::ZERO,
            spurious: 0,
            possible: BTreeSet::new(),
        }
    }

    fn search(&mut self, cx: &mut Cx) -> Result<Verdict, Stop> {
        self.encoding.stop_with(cx);
        loop {
            let mut unrolling = match self.current.take() {
                Some(unrolling) => unrolling,
                None => self.unroll(cx)?,
            };
            if let Some(verdict) = self.decide(cx, &mut unrolling)? {
                self.current = Some(unrolling);
                return Ok(verdict);
            }
        }
    }

    fn unroll(&mut self, cx: &mut Cx) -> Result<Unrolling, Stop> {
        if self.unrollings == 0 {
            cx.report(&self.bounds.convergence(false));
        }
        let start = cx.elapsed();
        let unrolling = self.encoding.unroll(cx, &self.problem, &self.bounds);
        self.unrollings += 1;
        self.unrolling_time += cx.elapsed().saturating_sub(start);
        let unrolling = unrolling?;
        cx.report(&self.bounds.convergence(!unrolling.cuts.is_empty()));
        Ok(unrolling)
    }

    /// Searches `unrolling` for a counterexample or a proof. Returns `None` if a further unrolling
    /// is needed, for which the bounds or settings have then been adjusted.
    fn decide(&mut self, cx: &Cx, unrolling: &mut Unrolling) -> Result<Option<Verdict>, Stop> {
        // An incomplete unrolling is searched for shallow errors only.
        let is_complete = unrolling.cuts.is_empty();
        if unrolling.has_quantifiers && !is_complete {
            self.bounds.unrolls_quantifiers = true;
            return Ok(None);
        }
        let conflicts = (!is_complete).then(|| FEW_CONFLICTS << (2 * self.unrollings).min(18));
        loop {
            unrolling.ends.retain(|&(end, _)| self.matters(end));
            if unrolling.ends.iter().any(|&(end, _)| self.is_dropped(end) && self.hides_paths(end))
            {
                self.problem.passes_targets = true;
                return Ok(None);
            }
            let Some((end, mut model)) = self.reach(cx, unrolling, conflicts)? else { break };
            if end == End::OutOfObject {
                self.bounds.crosses_objects = true;
                return Ok(None);
            }
            match self.conclude(cx, end, unrolling, &mut model)? {
                // The cells that no instance reads are zero in the replay, which often suits them.
                Verdict::Unknown(_) if unrolling.has_quantifiers => {
                    self.refute_easy_ends(cx, unrolling)?;
                    self.bounds.unrolls_quantifiers = true;
                    return Ok(None);
                }
                Verdict::Unknown(reason) if self.spurious < MAX_SPURIOUS => {
                    self.obstacle.get_or_insert(reason);
                }
                verdict => return Ok(Some(verdict)),
            }
            unrolling.ends.retain(|other| other.0 != end && matches!(other.0, End::Target(_)));
        }
        if is_complete {
            return Ok(Some(self.obstacle.clone().map_or(Verdict::True, Verdict::Unknown)));
        }
        for &node in &unrolling.cuts {
            if self.bounds.get(node) > Bounds::MAX {
                let place = self.problem.program.place(node);
                return Err(Stop::GaveUp(format!("{place}: no bound suffices")));
            }
            self.bounds.weights.insert(node, self.bounds.get(node).saturating_mul(3));
        }
        Ok(None)
    }

    /// Whether executions may continue where the unrolling ends, and so reach other targets.
    fn hides_paths(&self, end: End) -> bool {
        let End::Target(node) = end else { return true };
        let Problem { program, passes_targets, .. } = &self.problem;
        let data = program.node(node);
        let is_exit = program.func(data.func).body.is_some_and(|body| body.exit == node);
        let is_final = data.leaving.is_empty() && !is_exit;
        !passes_targets && !is_final && !self.facts.is_unreachable(node)
    }

    fn is_dropped(&self, end: End) -> bool {
        matches!(end, End::Target(node) if !self.facts.is_open(node))
    }

    /// Whether a proof of the open targets must show that no execution reaches the path end `end`.
    fn matters(&self, end: End) -> bool {
        !self.is_dropped(end) || self.hides_paths(end)
    }

    /// Asks the solver for a path end that some execution reaches, and returns the end with the
    /// model. `None` if there is none, or if the solver exceeds the limit of `conflicts`.
    fn reach(
        &mut self,
        cx: &Cx,
        unrolling: &mut Unrolling,
        conflicts: Option<i32>,
    ) -> Result<Option<(End, Model)>, Stop> {
        let any = unrolling
            .ends
            .iter()
            .fold(Word::FALSE, |any, end| self.encoding.circuit.or(any, end.1));
        let mut model = match self.encoding.check(&[any], conflicts.or(Some(FEW_CONFLICTS))) {
            Answer::Sat(model) => model,
            Answer::Unknown if conflicts.is_none() => match self.reach_each(cx, unrolling)? {
                Some(model) => model,
                None => return Ok(None),
            },
            Answer::Unsat | Answer::Unknown => return Ok(None),
        };
        let preferred =
            unrolling.preferences.iter().fold(any, |all, &one| self.encoding.circuit.and(all, one));
        if model.value(&self.encoding.circuit, preferred) == 0
            && let Answer::Sat(better) = self.encoding.check(&[preferred], Some(8 * FEW_CONFLICTS))
        {
            model = better;
        }
        let reached =
            unrolling.ends.iter().find(|end| model.value(&self.encoding.circuit, end.1) == 1);
        Ok(Some((reached.ok_or(Stop::Internal("the model reaches no end".into()))?.0, model)))
    }

    /// Queries the solver for the path ends one by one, with growing budgets. The solver can then
    /// propagate the whole path condition of each end, and each refutation is a lemma for later
    /// queries.
    fn reach_each(&mut self, cx: &Cx, unrolling: &mut Unrolling) -> Result<Option<Model>, Stop> {
        let mut open = VecDeque::from_iter(unrolling.ends.iter().map(|&e| (e, 8 * FEW_CONFLICTS)));
        while let Some(((end, bit), conflicts)) = open.pop_front() {
            cx.check()?;
            if !self.matters(end) {
                continue;
            }
            match self.encoding.check(&[bit], (!open.is_empty()).then_some(conflicts)) {
                Answer::Sat(model) => return Ok(Some(model)),
                Answer::Unsat => unrolling.ends.retain(|&other| other != (end, bit)),
                Answer::Unknown => {
                    open.push_back(((end, bit), conflicts.saturating_mul(4)));
                    self.publish_proofs(unrolling);
                }
            }
        }
        Ok(None)
    }

    /// Removes from the complete `unrolling` the path ends that the solver refutes within a few
    /// conflicts, and publishes the targets that are thereby proved.
    fn refute_easy_ends(&mut self, cx: &Cx, unrolling: &mut Unrolling) -> Result<(), Stop> {
        let mut reached = BTreeSet::new();
        for (end, bit) in std::mem::take(&mut unrolling.ends) {
            cx.check()?;
            if reached.contains(&end)
                || !matches!(self.encoding.check(&[bit], Some(FEW_CONFLICTS)), Answer::Unsat)
            {
                reached.insert(end);
                unrolling.ends.push((end, bit));
            }
        }
        self.publish_proofs(unrolling);
        Ok(())
    }

    /// Publishes as proved the targets at which no path of the complete `unrolling` ends any more,
    /// unless executions may continue beyond a remaining path end.
    fn publish_proofs(&self, unrolling: &Unrolling) {
        if self.obstacle.is_some() || unrolling.ends.iter().any(|&(end, _)| self.hides_paths(end)) {
            return;
        }
        let ends = BTreeSet::from_iter(unrolling.ends.iter().map(|&(end, _)| end));
        let open = self.facts.open().into_iter();
        self.facts.prove(open.filter(|&target| !ends.contains(&End::Target(target))));
    }

    /// The verdict for a `model` that reaches the path end `end`: FALSE if `end` is a target and
    /// replay confirms the counterexample, otherwise UNKNOWN with the reason.
    fn conclude(
        &mut self,
        cx: &Cx,
        end: End,
        unrolling: &Unrolling,
        model: &mut Model,
    ) -> Result<Verdict, Stop> {
        let (program, mut value) =
            (&*self.problem.program, |word| model.value(&self.encoding.circuit, word));
        let target = match end {
            End::Target(node) => node,
            End::OutOfObject => unreachable!("it leads to another unrolling"),
            End::Unsupported(edge) | End::TooLarge(edge) => {
                let place = program.location(program.edge(edge).span).to_string();
                return Ok(Verdict::Unknown(match &program.edge(edge).op {
                    Op::Unsupported { construct } => {
                        let reason = Reason::Unsupported { construct: construct.clone(), place };
                        if unrolling.is_approximate { reason.not_excluded() } else { reason }
                    }
                    _ => Reason::NotSound(format!("{place}: the size of the object is unbounded")),
                }));
            }
        };
        let (mut inputs, mut memory) = (Vec::new(), BTreeMap::new());
        for &(path, edge, word) in &unrolling.choices {
            let ty =
                program.var(program.edge(edge).op.written().expect("a choice has a result")).ty;
            if value(path) == 1 {
                inputs.push((edge, ty.wrap(value(word).into())));
            }
        }
        for (location, reads) in &unrolling.arrays.initial {
            for &(offset, input) in reads {
                let (offset, bytes) = (value(offset), value(input).to_le_bytes());
                for (at, byte) in (0..self.encoding.circuit.width(input) / 8)
                    .map(|at| offset.wrapping_add(at.into()))
                    .zip(bytes)
                {
                    if at < unrolling.arrays.extents[&location.base]
                        && program.region(location.region).offsets.contains(at)
                    {
                        memory.entry(location.base + at).or_insert(byte);
                    }
                }
            }
        }
        let run = program_interp::counterexample(
            cx,
            program,
            target,
            &inputs,
            memory,
            REPLAY_BYTES,
            REPLAY_STEPS,
        )?;
        if let Some(run) = run {
            let Err(error) = program_interp::replay(program, &run, target) else {
                return Ok(Verdict::False(run));
            };
            if let Some(possible) = error.possible_violation(run) {
                if self.possible.insert(target) {
                    self.facts.publish(Arc::new(possible));
                } else {
                    self.spurious += u64::from(!unrolling.has_quantifiers);
                }
                return Ok(Verdict::Unknown(Reason::Unconfirmed(error.to_string())));
            }
        }
        self.spurious += u64::from(!unrolling.has_quantifiers);
        let place = program.place(target);
        Ok(Verdict::Unknown(Reason::Imprecise(format!("the path to {place} cannot be executed"))))
    }
}

impl Engine for SatBmc {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let verdict =
            self.search(cx).unwrap_or_else(|stop| Verdict::Unknown(Reason::Stopped(stop)));
        Outcome::conclude(verdict, Assurance::full(), self.problem.program.assumptions.clone())
    }

    fn share(&mut self, facts: &Facts) {
        self.facts = facts.clone();
    }

    fn is_incremental(&self) -> bool {
        true
    }

    fn statistics(&self) -> Statistics {
        Statistics::default()
            .with("Number of unrollings", self.unrollings)
            .with("Number of words", self.encoding.circuit.size())
            .with("Number of SAT variables", self.encoding.oracle.solver.variables())
            .with("Number of SAT queries", self.encoding.oracle.queries)
            .with("Time for unrolling", self.unrolling_time)
    }
}
