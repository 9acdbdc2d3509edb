// SPDX-License-Identifier: Apache-2.0
//! The engine: tries families of contract candidates until the contracts exclude all failures.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use cfa::Program;
use cfa::ids::{FuncId, NodeId};
use cfa::ir::{Edge, Op};
use cfa_smt::Encoding;
use cpa_core::{Assurance, Cx, Engine, Outcome, Reason, Statistics, Stop, Verdict};
use cpa_predicate::Manager;
use invgen::generators::CandidateGenerator;
use invgen::generators::contracts::{ContractTemplate, FunctionContext};
use invgen::{Activations, Signature, sample_calls, signatures};

use crate::hoare::{Proof, post, pre};
use crate::tabulation::Evaluator;
use crate::vcgen::Failure;

/// The candidate families in order, each with its timeout per query.
const STAGES: [(ContractTemplate, Duration); 5] = [
    (ContractTemplate::Linear, Duration::from_millis(800)),
    (ContractTemplate::Congruences, Duration::from_secs(8)),
    (ContractTemplate::Nonlinear, Duration::from_secs(3)),
    (ContractTemplate::Piecewise, Duration::from_millis(800)),
    (ContractTemplate::Tabulated, Duration::from_secs(3)),
];

/// Verification by contracts of recursive functions.
pub struct Contracts {
    program: Arc<Program>,
    targets: BTreeSet<NodeId>,
    manager: Rc<RefCell<Manager>>,
    /// The state from which an interrupted run resumes.
    progress: Option<Progress>,
    stages: Vec<(ContractTemplate, Duration)>,
    candidates: usize,
    verdict: Option<Verdict>,
}

struct Progress {
    signatures: BTreeMap<FuncId, Signature>,
    samples: Activations,
    proof: Proof,
    /// The numbers of families that have been generated and that have been checked.
    proposed: usize,
    done: usize,
}

impl Contracts {
    /// Creates an engine that tries to prove `targets` unreachable. It gives up unless `manager`
    /// uses bit-vectors.
    pub fn new(
        program: &Arc<Program>,
        targets: &BTreeSet<NodeId>,
        manager: &Rc<RefCell<Manager>>,
    ) -> Self {
        Self {
            program: Arc::clone(program),
            targets: targets.clone(),
            manager: Rc::clone(manager),
            progress: None,
            stages: STAGES.to_vec(),
            candidates: 0,
            verdict: None,
        }
    }

    /// Tries only these candidate families after the linear one. Call this before the first run.
    pub fn restricted_to(mut self, families: &[ContractTemplate]) -> Self {
        self.stages
            .retain(|stage| stage.0 == ContractTemplate::Linear || families.contains(&stage.0));
        self
    }

    fn prove(&mut self, cx: &Cx) -> Result<Verdict, Stop> {
        let manager = &mut *self.manager.borrow_mut();
        if manager.encoder.encoding() != Encoding::Bitvector {
            return Err(Stop::GaveUp("contracts of functions need bit-vectors".to_string()));
        }
        let progress = match &mut self.progress {
            Some(progress) => progress,
            None => {
                let signatures = signatures(manager, &self.program);
                let proof = Proof::new(cx, manager, &self.program, &self.targets, &signatures)?;
                let samples = sample_calls(cx, &self.program, &self.targets, &signatures)?;
                self.progress.insert(Progress { signatures, samples, proof, proposed: 0, done: 0 })
            }
        };
        let Progress { signatures, samples, proof, .. } = progress;
        let mut failure = None;
        for (at, (mut template, timeout)) in
            self.stages.iter().copied().enumerate().skip(progress.done)
        {
            if progress.proposed == at {
                for &func in proof.bodies.keys().flatten() {
                    let points = [pre(func), post(func)];
                    let mut evaluator = Evaluator::new(&proof.bodies, signatures);
                    let mut context = FunctionContext {
                        manager,
                        signature: &signatures[&func],
                        samples: &samples[&func],
                        known: points.map(|point| &proof.proved[point][..]),
                        oracle: &mut |manager, inputs| evaluator.call(cx, manager, func, inputs),
                    };
                    for (point, mut facts) in
                        points.into_iter().zip(template.generate(cx, &mut context)?)
                    {
                        self.candidates += facts.len();
                        facts.retain(|fact| !proof.proved[point].contains(fact));
                        proof.tried[point] = facts;
                    }
                }
                progress.proposed = at + 1;
            }
            proof.establish(cx, manager, timeout)?;
            failure = proof.failure(cx, manager, timeout)?;

            if failure.is_none() {
                return Ok(Verdict::True);
            }
            proof.prune(cx, manager, timeout)?;
            progress.done = at + 1;
        }
        let (owner, failure) = failure.expect("the last stage found one");
        Ok(Verdict::Unknown(self.reason(owner, failure)))
    }

    /// Explains a failure that could not be excluded.
    fn reason(&self, owner: Option<FuncId>, failure: Failure) -> Reason {
        let place = |edge| self.program.location(self.program.edge(edge).span).to_string();
        match failure {
            Failure::Error => {
                let owner = self.program.func(owner.unwrap_or(self.program.main));
                let of_memory = |edge: &Edge| matches!(edge.op, Op::Load { .. });
                let without = if self.program.edges.iter().any(of_memory) {
                    ", as memory is not modelled"
                } else {
                    ""
                };
                Reason::Imprecise(format!(
                    "the contracts of the recursive functions do not exclude an error in '{}'{without}",
                    owner.name
                ))
            }
            Failure::Unsupported(edge, construct) => {
                Reason::Unsupported { construct, place: place(edge) }.not_excluded()
            }
        }
    }
}

impl Engine for Contracts {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let verdict = match self.verdict.clone() {
            Some(verdict) => verdict,
            None => match self.prove(cx) {
                Ok(verdict) => self.verdict.insert(verdict).clone(),
                Err(stop @ Stop::GaveUp(_)) => {
                    self.verdict.insert(Verdict::Unknown(Reason::Stopped(stop))).clone()
                }
                Err(stop) => Verdict::Unknown(Reason::Stopped(stop)),
            },
        };
        Outcome::conclude(verdict, Assurance::full(), self.program.assumptions.clone())
    }

    fn statistics(&self) -> Statistics {
        let proof = self.progress.as_ref().map(|progress| &progress.proof);
        Statistics::default()
            .with("Number of functions with contracts", proof.map_or(0, |x| x.bodies.len() - 1))
            .with("Number of candidates for contracts", self.candidates)
            .with("Number of Houdini iterations", proof.map_or(0, |proof| proof.iterations))
    }
}
