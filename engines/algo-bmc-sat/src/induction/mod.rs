// SPDX-License-Identifier: Apache-2.0
//! Proofs by induction: the executor replaces each loop by one arbitrary iteration (Barnett and
//! Leino, *Weakest-Precondition of Unstructured Programs*, 2005).
//!
//! In `while (more()) { if (any()) put(&ring); else get(&ring); }`, the iteration starts with any
//! values in the cells that `put` and `get` write. All else keeps its value from before the loop.
//! Two kinds of invariants restrict the new values: the type invariants that the loop checks at its
//! head, and those guessed candidates that turn out to be inductive. The formula thus contains each
//! call once, whatever the length of the sequence.
//!
//! | Module | Contents |
//! |---|---|
//! | `iteration` | the arbitrary iteration, and the checks before and after it |
//! | `frame`, `havoc` | what a loop changes; the state in which that is arbitrary |
//! | `candidates`, `houdini` | guessing invariants; proving those that are needed |
//! | `cases` | a solver for each function that the driver calls |
//! | `products`, `terms` | the abstraction of multiplication; substitution in words |

mod candidates;
mod cases;
mod frame;
mod havoc;
mod houdini;
mod iteration;
mod products;
mod terms;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use cfa::{Fault, NodeId, Program, Span};
use cpa_core::{Cx, Stop};
use sat_circuit::{Answer, Circuit, Model, Word};

use self::candidates::Candidate;
use self::cases::{Cases, cubes};
use self::houdini::Houdini;
pub(crate) use self::iteration::{Event, Induction};
use self::products::abstract_products;
use crate::encoding::{Encoding, Problem};
use crate::engine::Bounds;
use crate::executor::{End, Executor};
use crate::oracle::FEW_CONFLICTS;

/// What [`prove_by_induction`] has found out.
#[derive(Default, Debug)]
pub struct InductionResult {
    /// The targets that no execution reaches.
    pub proved: BTreeSet<NodeId>,
    /// The targets that a call reaches from a state which satisfies the type invariants.
    pub failures: BTreeMap<NodeId, FailedStep>,
    /// Why the attempt has ended before all targets were tried, if it has.
    pub stop: Option<Stop>,
}

/// A counterexample to induction. Its state need not be reachable.
#[derive(Clone, Debug)]
pub struct FailedStep {
    /// The last function that the iteration has called, or else the entry function.
    pub function: Arc<str>,
    /// The integers that the type invariants have read before the iteration, with their values.
    pub state: Vec<(Span, i128)>,
}

/// Tries to prove that no execution reaches the `targets`. It finds no violations.
///
/// `may_reach` must hold for each location that an execution reaches. The program should still have
/// the guards that are proved, since each serves as an assumption. It must have neither threads nor
/// the frames of contracts.
pub fn prove_by_induction(
    cx: &mut Cx,
    program: &Arc<Program>,
    targets: &BTreeSet<NodeId>,
    may_reach: &dyn Fn(NodeId) -> bool,
) -> InductionResult {
    let mut result = InductionResult::default();
    let encoded = encode(cx, program, targets, may_reach);
    result.stop =
        encoded.and_then(|(mut prover, formulas)| prover.prove(cx, &formulas, &mut result)).err();
    result
}

/// The verification conditions of a program.
#[derive(Clone, Default)]
struct Formulas {
    /// The conditions of the paths whose continuation is unknown. Any proof must exclude all of them.
    obstacles: Vec<(End, Word)>,
    /// The conditions of the paths to targets.
    goals: Vec<(NodeId, Word)>,
    candidates: Vec<Candidate>,
    /// What is known about abstracted operations.
    lemmas: Vec<Word>,
}

impl Formulas {
    fn words_mut(&mut self) -> impl Iterator<Item = &mut Word> {
        let obstacles = self.obstacles.iter_mut().map(|(_, path)| path);
        let goals = self.goals.iter_mut().map(|(_, path)| path);
        let candidates =
            self.candidates.iter_mut().flat_map(|it| [&mut it.assumed, &mut it.violated]);
        obstacles.chain(goals).chain(candidates).chain(&mut self.lemmas)
    }
}

/// Executes the whole program, with one iteration in place of each loop.
fn encode<'p>(
    cx: &mut Cx,
    program: &'p Arc<Program>,
    targets: &'p BTreeSet<NodeId>,
    may_reach: &dyn Fn(NodeId) -> bool,
) -> Result<(Prover<'p>, Formulas), Stop> {
    // An access through an unknown pointer bypasses the other guards.
    let unknown = program.guards.iter().filter(|guard| guard.fault == Fault::UnknownPointer);
    let bypasses = BTreeSet::from_iter(unknown.filter_map(|guard| guard.target));
    let problem =
        Problem { passes_targets: true, ..Problem::new(Arc::clone(program), targets | &bypasses) };
    let mut encoding = Encoding::new(1);
    encoding.stop_with(cx);
    let bounds = Bounds::default();
    let mut executor = Executor::new(cx, &problem, &bounds, &mut encoding, usize::MAX);
    executor.induction = Some(Induction::new(program));
    let initial = executor.initial_state();
    executor.function(program.entry, initial)?;
    let events = std::mem::take(&mut executor.induction().events);

    let mut formulas = Formulas::default();
    for (end, path) in executor.unrolling.ends {
        match end {
            End::Target(node) if !bypasses.contains(&node) => formulas.goals.push((node, path)),
            End::Unsupported(edge) if !may_reach(program.edge(edge).src) => {}
            _ => formulas.obstacles.push((end, path)),
        }
    }
    for event in &events {
        if let Event::Candidate(candidate) = *event {
            formulas.candidates.push(candidate);
        }
    }
    Ok((Prover { program, targets, circuit: encoding.circuit, events }, formulas))
}

struct Prover<'p> {
    program: &'p Program,
    targets: &'p BTreeSet<NodeId>,
    circuit: Circuit,
    events: Vec<Event>,
}

impl Prover<'_> {
    /// Tries the formulas without their multipliers, and then as they are.
    fn prove(
        &mut self,
        cx: &Cx,
        formulas: &Formulas,
        result: &mut InductionResult,
    ) -> Result<(), Stop> {
        if let Some(abstraction) = abstract_products(&mut self.circuit, formulas) {
            // Its failures may be due to the abstraction.
            _ = self.attempt(cx, &abstraction, result);
            result.failures.clear();
        }
        if result.proved == *self.targets { Ok(()) } else { self.attempt(cx, formulas, result) }
    }

    /// Queries the goals that are not yet proved in turns, with growing budgets.
    fn attempt(
        &mut self,
        cx: &Cx,
        formulas: &Formulas,
        result: &mut InductionResult,
    ) -> Result<(), Stop> {
        let cubes = cubes(&mut self.circuit, &self.events);
        let cases = Cases::new(cx, &mut self.circuit, &cubes, &formulas.lemmas);
        let mut houdini = Houdini::new(cx, cases, formulas.candidates.clone());
        for &(end, path) in &formulas.obstacles {
            if !houdini.excludes(cx, path)? {
                return Err(Stop::GaveUp(describe_obstacle(self.program, end)));
            }
        }
        let open = formulas.goals.iter().filter(|(target, _)| !result.proved.contains(target));
        let mut goals =
            VecDeque::from_iter(open.map(|&(target, path)| (target, path, FEW_CONFLICTS)));
        let waiting = BTreeSet::from_iter(goals.iter().map(|&(target, ..)| target));
        result.proved.extend(self.targets - &waiting);
        while let Some((target, path, conflicts)) = goals.pop_front() {
            match houdini.check(cx, path, conflicts)? {
                Answer::Unsat if goals.iter().any(|&(other, ..)| other == target) => {}
                Answer::Unsat => _ = result.proved.insert(target),
                Answer::Unknown => goals.push_back((target, path, conflicts.saturating_mul(4))),
                Answer::Sat(mut model) => {
                    goals.retain(|&(other, ..)| other != target);
                    let step =
                        failed_step(self.program, houdini.circuit(), &self.events, &mut model);
                    result.failures.extend(step.map(|step| (target, step)));
                }
            }
        }
        Ok(())
    }
}

/// Why nothing is proved if a path may end in this way.
fn describe_obstacle(program: &Program, end: End) -> String {
    let place = |edge| program.location(program.edge(edge).span);
    match end {
        End::Target(node) => format!("{}: the object of a pointer is unknown", program.place(node)),
        End::Unsupported(edge) => format!("{}: a construct is not supported", place(edge)),
        End::TooLarge(edge) => format!("{}: the size of the object is unbounded", place(edge)),
        End::OutOfObject => "memory is changed through a pointer whose object is unknown".into(),
    }
}

/// The call and the state before it in a `model`; `None` if it fails before the driver's loop.
fn failed_step(
    program: &Program,
    circuit: &Circuit,
    events: &[Event],
    model: &mut Model,
) -> Option<FailedStep> {
    let mut state = Vec::new();
    let mut function = None;
    for event in events {
        match *event {
            Event::Read { path, edge, value } if model.value(circuit, path) == 1 => {
                let edge = program.edge(edge);
                let ty = program.var(edge.op.written()?).ty;
                state.push((edge.span, ty.wrap(model.value(circuit, value).into())));
            }
            Event::Choice { path, .. } if model.value(circuit, path) == 1 => {
                function.get_or_insert_with(|| Arc::clone(&program.func(program.main).name));
            }
            Event::Call { path, callee } if model.value(circuit, path) == 1 => {
                function = Some(Arc::clone(&program.func(callee).name));
            }
            _ => {}
        }
    }
    Some(FailedStep { function: function?, state })
}
