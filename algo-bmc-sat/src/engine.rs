// SPDX-License-Identifier: Apache-2.0
//! The search: unroll, ask for a target, and raise the bounds that were reached.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use cfa::liveness::DeadVars;
use cfa::{NodeId, Op, Program};
use cpa_core::{
    Assurance, Convergence, Cx, Engine, Outcome, Progress, Reason, Statistics, Stop, Verdict,
};
use smt_sat::{Answer, Model, Word};

use crate::cursors::Cursors;
use crate::encoding::{Encoding, Problem};
use crate::executor::{End, Unrolling};
use crate::oracle::FEW_CONFLICTS;

/// The most counterexamples that may fail their replay.
const MAX_SPURIOUS: u64 = 4;
/// The limits of a replay.
const REPLAY_BYTES: usize = 1 << 30;
const REPLAY_STEPS: u64 = 1 << 27;

/// How much of the program an unrolling covers.
#[derive(Default)]
pub(crate) struct Bounds {
    /// For each loop and recursive function, the total weight of its repetitions.
    weights: BTreeMap<NodeId, u64>,
    /// Whether accesses are followed out of their objects.
    pub(crate) crosses_objects: bool,
    /// Whether the user has bounded every loop, so that some bounds must suffice.
    is_finite: bool,
}

impl Bounds {
    /// The weight of an iteration that may leave its loop; others weigh the words that they create.
    pub(crate) const ITERATION: u64 = 1 << 10;
    /// Greater bounds are not raised again.
    const MAX: u64 = 512 * Self::ITERATION;
    /// The weight of a recursive call.
    pub(crate) const CALL: u64 = 6 * Self::ITERATION;

    pub(crate) fn get(&self, node: NodeId) -> u64 {
        self.weights.get(&node).copied().unwrap_or(24 * Self::ITERATION)
    }

    /// The loop heads and function entries whose first bounds did not suffice.
    pub(crate) fn raised(&self) -> impl Iterator<Item = NodeId> {
        self.weights.keys().copied()
    }

    /// The search converges while all loops seem bounded, and diverges if one does not although
    /// bounds were raised.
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
    encoding: Encoding,
    bounds: Bounds,
    unrollings: u64,
    unrolling_time: Duration,
    spurious: u64,
}

impl SatBmc {
    /// Prepares a search for an execution that reaches one of `targets`.
    pub fn new(program: Arc<Program>, targets: BTreeSet<NodeId>) -> Self {
        let (encoding, unrollings, unrolling_time, spurious) = Default::default();
        let bounds =
            Bounds { is_finite: program.options.unwinding.default.is_some(), ..Bounds::default() };
        let (dead, cursors) = (DeadVars::new(&program), Cursors::new(&program));
        let problem = Problem { program, targets, dead, cursors };
        Self { problem, encoding, bounds, unrollings, unrolling_time, spurious }
    }

    fn search(&mut self, cx: &mut Cx) -> Result<Verdict, Stop> {
        let mut obstacle = None;
        cx.report(&self.bounds.convergence(false));
        'unroll: loop {
            let start = cx.elapsed();
            let unrolling = self.encoding.unroll(cx, &self.problem, &self.bounds);
            self.unrollings += 1;
            self.unrolling_time += cx.elapsed().saturating_sub(start);
            let mut unrolling = unrolling?;
            let cuts =
                Vec::from_iter(unrolling.ends.extract_if(.., |end| matches!(end.0, End::Bound(_))));
            cx.report(&self.bounds.convergence(!cuts.is_empty()));
            // An incomplete unrolling is searched for shallow errors only.
            let conflicts =
                (!cuts.is_empty()).then(|| FEW_CONFLICTS << (2 * self.unrollings).min(18));
            while let Some((end, mut model)) = self.reach(cx, &unrolling, conflicts)? {
                if end == End::OutOfObject {
                    self.bounds.crosses_objects = true;
                    continue 'unroll;
                }
                match self.conclude(cx, end, &unrolling, &mut model)? {
                    Verdict::Unknown(reason) if self.spurious < MAX_SPURIOUS => {
                        _ = obstacle.get_or_insert(reason)
                    }
                    verdict => return Ok(verdict),
                }
                unrolling.ends.retain(|other| other.0 != end && matches!(other.0, End::Target(_)));
            }
            if cuts.is_empty() {
                return Ok(obstacle.map_or(Verdict::True, Verdict::Unknown));
            }
            for end in BTreeSet::from_iter(cuts.into_iter().map(|cut| cut.0)) {
                if let End::Bound(node) = end {
                    if self.bounds.get(node) > Bounds::MAX {
                        return Err(Stop::GaveUp(format!(
                            "{}: no bound suffices",
                            self.problem.program.place(node)
                        )));
                    }
                    self.bounds.weights.insert(node, self.bounds.get(node).saturating_mul(3));
                }
            }
        }
    }

    /// An end that some execution reaches; `None` if there is none or the conflicts are exhausted.
    fn reach(
        &mut self,
        cx: &Cx,
        unrolling: &Unrolling,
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

    /// Asks for the ends one by one, with growing budgets. The whole path condition of each is then
    /// propagated, and each refutation is a lemma for the later ones.
    fn reach_each(&mut self, cx: &Cx, unrolling: &Unrolling) -> Result<Option<Model>, Stop> {
        let mut open =
            VecDeque::from_iter(unrolling.ends.iter().map(|end| (end.1, 8 * FEW_CONFLICTS)));
        while let Some((bit, conflicts)) = open.pop_front() {
            cx.check()?;
            match self.encoding.check(&[bit], (!open.is_empty()).then_some(conflicts)) {
                Answer::Sat(model) => return Ok(Some(model)),
                Answer::Unsat => {}
                Answer::Unknown => open.push_back((bit, conflicts.saturating_mul(4))),
            }
        }
        Ok(None)
    }

    /// FALSE if the model reaches a target also in the interpreter; else why there is no proof.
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
            End::Bound(_) | End::OutOfObject => unreachable!("they lead to another unrolling"),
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
            inputs.extend((value(path) == 1).then(|| (edge, ty.wrap(value(word).into()))));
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
        self.spurious += 1;
        let run = cfa_interp::counterexample(
            cx,
            program,
            target,
            &inputs,
            memory,
            REPLAY_BYTES,
            REPLAY_STEPS,
        )?;
        Ok(match run.filter(|run| cfa_interp::replay(program, run, target).is_ok()) {
            Some(run) => Verdict::False(run),
            None => Verdict::Unknown(Reason::Imprecise(format!(
                "the path to {} cannot be executed",
                program.place(target)
            ))),
        })
    }
}

impl Engine for SatBmc {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let verdict =
            self.search(cx).unwrap_or_else(|stop| Verdict::Unknown(Reason::Stopped(stop)));
        Outcome::conclude(verdict, Assurance::full(), self.problem.program.assumptions.clone())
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
