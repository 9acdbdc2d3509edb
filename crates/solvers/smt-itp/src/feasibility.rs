// SPDX-License-Identifier: Apache-2.0
//! Feasibility of a path, with a witness.
//!
//! The blocks are composed by symbolic execution and checked in one query. The model only supplies
//! initial values and inputs. The witness is obtained by executing the statements, so an error in
//! the encoding or the solver cannot produce a wrong one.

use std::collections::BTreeMap;

use crate::graph::{Path, extend};
use crate::query::{Witness, WitnessStep};
use smt::path::{PathFormula, Stmt};
use smt::solver::{CheckResult, Limits, Model, Solver};
use smt::term::{SymId, TermId, Terms, Value};

/// Step budget of the replay. Only nondeterministic branching needs backtracking.
const MAX_STEPS: usize = 2_000_000;

/// The result of a feasibility check.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Feasibility {
    Feasible(Witness),
    Infeasible,
    /// The solver gave up, or its model could not be replayed.
    Unknown(String),
}

/// Decides whether the path has an execution.
pub(crate) fn feasibility(
    terms: &mut Terms,
    solver: &mut dyn Solver,
    path: &Path<'_>,
    limits: &Limits,
) -> Feasibility {
    let composed = ComposedPath::new(terms, path);
    if composed.conditions.len() < path.len() {
        return Feasibility::Infeasible;
    }
    solver.push();
    for &condition in &composed.conditions {
        solver.assert(terms, condition);
    }
    let run = match solver.check(terms, &[], limits) {
        CheckResult::Unsat(_) => Err(Feasibility::Infeasible),
        CheckResult::Unknown(why) => Err(Feasibility::Unknown(why)),
        CheckResult::Sat(model) => composed.run(terms, &model).ok_or_else(|| {
            Feasibility::Unknown("a value of the model does not fit into 128 bits".to_owned())
        }),
    };
    solver.pop();
    match run.map(|run| run.walk(terms, path)) {
        Err(answer) => answer,
        Ok(Some(witness)) => Feasibility::Feasible(witness),
        Ok(None) => {
            Feasibility::Unknown("the model of the path formula cannot be replayed".to_owned())
        }
    }
}

/// The path as path conditions over start values and inputs.
#[derive(Default)]
pub(crate) struct ComposedPath {
    /// One condition per block, up to the first syntactically infeasible one.
    pub(crate) conditions: Vec<TermId>,
    /// The instance that each `Havoc` edge reads, by block and edge.
    pub(crate) reads: BTreeMap<(usize, usize), TermId>,
    /// The formulas at the ends of the blocks, with the path condition of the last block only.
    formulas: Vec<PathFormula>,
    symbols: Vec<SymId>,
}

impl ComposedPath {
    pub(crate) fn new(terms: &mut Terms, path: &Path<'_>) -> Self {
        let symbols = path.symbols(terms);
        let mut composed = ComposedPath { symbols, ..ComposedPath::default() };
        let mut formula = PathFormula::empty();
        for b in 0..path.len() {
            let mut inputs = Vec::new();
            match extend(terms, path.dag(b), &path.graphs[b], formula.next_piece(), &mut inputs) {
                Some(next) => formula = next,
                None => break,
            }
            composed.reads.extend(inputs.into_iter().map(|(edge, instance)| ((b, edge), instance)));
            composed.conditions.push(formula.pc);
            composed.formulas.push(formula.clone());
        }
        composed
    }

    /// The formula of the path up to the end of a block.
    pub(crate) fn prefix(&self, terms: &mut Terms, block: usize) -> PathFormula {
        let mut formula = self.formulas[block].clone();
        formula.pc = terms.and_all(&self.conditions[..=block]);
        formula
    }

    /// Reads the initial values and the inputs of an execution from `model`; `None` if a value
    /// cannot be represented.
    fn run(&self, terms: &Terms, model: &Model<'_>) -> Option<TestVector> {
        let initial = self.symbols.iter().map(|&sym| Some((sym, model.value(terms, sym, 0)?)));
        let inputs = self.reads.iter().map(|(&at, &input)| Some((at, model.eval(terms, input)?)));
        Some(TestVector {
            initial: initial.collect::<Option<_>>()?,
            inputs: inputs.collect::<Option<_>>()?,
        })
    }
}

/// The choices that determine an execution.
struct TestVector {
    initial: Vec<(SymId, Value)>,
    inputs: BTreeMap<(usize, usize), Value>,
}

/// The state of a backtracking replay.
struct Replay<'a> {
    terms: &'a Terms,
    state: BTreeMap<SymId, Value>,
    steps: Vec<WitnessStep>,
    /// For each step, the variable that it wrote and its value before.
    undo: Vec<Option<(SymId, Value)>>,
}

impl Replay<'_> {
    fn value(&self, t: TermId) -> Value {
        self.terms.eval(t, &mut |sym, _| self.state[&sym].clone())
    }

    /// Executes an edge if it is enabled.
    fn take(&mut self, block: usize, edge: usize, stmt: Stmt, input: Option<Value>) -> bool {
        let (written, input) = match stmt {
            Stmt::Skip => (None, None),
            Stmt::Assume(cond) if self.value(cond) == Value::Bool(true) => (None, None),
            Stmt::Assume(_) => return false,
            Stmt::Assign(sym, value) => (Some((sym, self.value(value))), None),
            // The encoding found this edge unreachable, so it has no input.
            Stmt::Havoc(sym) => match input {
                Some(value) => (Some((sym, value.clone())), Some(value)),
                None => return false,
            },
        };
        let old = written.map(|(sym, value)| {
            (sym, self.state.insert(sym, value).expect("every variable has a value"))
        });
        self.steps.push(WitnessStep { block, edge, input });
        self.undo.push(old);
        true
    }

    fn back(&mut self) {
        self.steps.pop();
        if let Some(Some((sym, old))) = self.undo.pop() {
            self.state.insert(sym, old);
        }
    }
}

impl TestVector {
    /// Executes the path; where several edges can be taken, tries them in order.
    fn walk(&self, terms: &Terms, path: &Path<'_>) -> Option<Witness> {
        let blocks = path.len();
        let state = self.initial.iter().cloned().collect();
        let mut walk = Replay { terms, state, steps: Vec::new(), undo: Vec::new() };
        // Per step: the block, the source node and the next outgoing edge to try.
        let mut trail: Vec<(usize, u32, usize)> = Vec::new();
        let (mut block, mut node, mut next) = (0, 0, 0);
        for _ in 0..MAX_STEPS {
            while block < blocks && node == path.dag(block).nodes - 1 {
                (block, node, next) = (block + 1, 0, 0);
            }
            if block == blocks {
                return Some(Witness { steps: walk.steps, initial: self.initial.clone() });
            }
            let dag = path.dag(block);
            let outs = path.graphs[block].outs(node);
            let taken = (next..outs.len()).find(|&i| {
                let edge = outs[i] as usize;
                walk.take(
                    block,
                    edge,
                    dag.edges[edge].stmt,
                    self.inputs.get(&(block, edge)).cloned(),
                )
            });
            match taken {
                Some(i) => {
                    trail.push((block, node, i + 1));
                    (node, next) = (dag.edges[outs[i] as usize].to, 0);
                }
                None => {
                    (block, node, next) = trail.pop()?;
                    walk.back();
                }
            }
        }
        None
    }
}
