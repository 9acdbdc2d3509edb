// SPDX-License-Identifier: Apache-2.0
//! Exhaustive input enumeration (stateless model checking; Godefroid, 1997).
//!
//! The tree of input choices is explored depth first by re-execution: each run records the inputs
//! it reads, and the next run increments the last one that has values left.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cfa::ir::{HavocOrigin, Op};
use cfa::{EdgeId, IntTy, NodeId, Program};
use cfa_interp::{End, InputRequest, Inputs, Interpreter, Storage};
use cpa_core::{Cx, Engine, Outcome, Statistics, Stop, Verdict};

use crate::progress::{ProgressSampler, SLICE, report_runs};
use crate::verdicts::{Problem, TestVector};

/// Inclusive bounds for the input read at each edge. Reading any other input is inconclusive.
pub type InputBounds = BTreeMap<EdgeId, (i128, i128)>;

/// Executes a program with every combination of inputs. Resumable.
pub struct InputEnumeration {
    problem: Problem,
    machine: Option<Interpreter>,
    enumerator: Enumerator,
    runs: u64,
    verdict: Option<Verdict>,
}

impl Engine for InputEnumeration {
    fn run(&mut self, cx: &mut Cx) -> Outcome {
        let result = self.verdict.take().map_or_else(|| self.search(cx), Ok);
        self.verdict = result.as_ref().ok().cloned();
        self.problem.outcome(result)
    }

    fn statistics(&self) -> Statistics {
        Statistics::default().with("Number of enumerated executions", self.runs)
    }
}

impl InputEnumeration {
    /// Prepares the enumeration; `max_bytes` limits the program's memory. For a proof to be sound,
    /// no execution with an input outside `bounds` may reach a target.
    pub fn new(
        program: Arc<Program>,
        targets: BTreeSet<NodeId>,
        bounds: InputBounds,
        max_bytes: usize,
    ) -> Self {
        let bounds = with_boolean_inputs(&program, bounds);
        let enumerator = Enumerator { bounds, choices: Vec::new(), at: 0 };
        let problem = Problem { program, targets, max_bytes };
        Self { problem, machine: None, enumerator, runs: 0, verdict: None }
    }

    fn search(&mut self, cx: &mut Cx) -> Result<Verdict, Stop> {
        let machine = match &mut self.machine {
            Some(machine) => machine,
            none => none.insert(self.problem.interpreter(Storage::Poison, false)?),
        };
        loop {
            let mut sampler = ProgressSampler::default();
            let end = loop {
                cx.check()?;
                sampler.next_slice();
                if let Some(end) = machine.run(&mut self.enumerator, SLICE) {
                    break end;
                }
                sampler.sample(cx, &self.problem.program, machine, self.runs);
            };
            self.runs += 1;
            report_runs(cx, self.runs);
            match end {
                End::Returned | End::Halted(_) | End::Diverges => {}
                End::Target(node) => {
                    return self.problem.confirm(
                        cx,
                        node,
                        &self.test_vector(cx)?,
                        BTreeMap::new(),
                        u64::MAX,
                    );
                }
                end => return Ok(self.problem.inconclusive(&end)),
            }
            if !self.enumerator.advance() {
                return Ok(Verdict::True);
            }
            machine.reset();
        }
    }

    /// The test vector of the last run, including values for uninitialised variables.
    fn test_vector(&self, cx: &Cx) -> Result<TestVector, Stop> {
        let mut machine = self.problem.interpreter(Storage::Inputs, false)?;
        let choices = self.enumerator.choices.iter();
        let mut recorder = Recorder { program: &self.problem.program, choices, values: Vec::new() };
        loop {
            cx.check()?;
            if machine.run(&mut recorder, SLICE).is_some() {
                return Ok(recorder.values);
            }
        }
    }
}

/// Replays the choices and supplies 0 for uninitialised variables, which the run did not depend on.
struct Recorder<'a> {
    program: &'a Program,
    choices: std::slice::Iter<'a, Choice>,
    values: Vec<(EdgeId, i128)>,
}

impl Inputs for Recorder<'_> {
    fn value(&mut self, asked: InputRequest, _ty: IntTy) -> Option<i128> {
        let value = match &self.program.edge(asked.edge).op {
            Op::Havoc { origin: HavocOrigin::Nondet { .. }, .. } => self.choices.next()?.value,
            _ => 0,
        };
        self.values.push((asked.edge, value));
        Some(value)
    }

    fn byte(&mut self, _asked: InputRequest, _addr: u64) -> Option<u8> {
        Some(0)
    }
}

/// Adds the inputs that are only tested against zero.
fn with_boolean_inputs(program: &Program, mut bounds: InputBounds) -> InputBounds {
    for edge in program.edge_ids() {
        if let Op::Havoc { var, .. } = program.edge(edge).op
            && program.var(var).truth
        {
            bounds.entry(edge).or_insert((0, 1));
        }
    }
    bounds
}

struct Choice {
    edge: EdgeId,
    value: i128,
    high: i128,
}

/// The current path in the tree of input choices.
struct Enumerator {
    bounds: InputBounds,
    choices: Vec<Choice>,
    /// The number of inputs read by the current run.
    at: usize,
}

impl Enumerator {
    /// Advances to the next combination; false if there is none.
    fn advance(&mut self) -> bool {
        self.choices.truncate(self.at);
        self.at = 0;
        while let Some(last) = self.choices.last_mut() {
            if last.value < last.high {
                last.value += 1;
                return true;
            }
            self.choices.pop();
        }
        false
    }
}

impl Inputs for Enumerator {
    fn value(&mut self, asked: InputRequest, _ty: IntTy) -> Option<i128> {
        if self.at == self.choices.len() {
            let &(low, high) = self.bounds.get(&asked.edge)?;
            self.choices.push(Choice { edge: asked.edge, value: low, high });
        }
        let choice = &self.choices[self.at];
        // Execution is deterministic.
        debug_assert_eq!(choice.edge, asked.edge);
        self.at += 1;
        Some(choice.value)
    }

    fn byte(&mut self, _asked: InputRequest, _addr: u64) -> Option<u8> {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use cfa::{Options, Property, Source};

    fn verify(text: &str, low: i128, high: i128) -> (String, u64) {
        let head = "void abort(void); void reach_error(void); int __VERIFIER_nondet_int(void);
            _Bool __VERIFIER_nondet_bool(void); ";
        let source = Source { name: "t.c".into(), text: format!("{head}{text}") };
        let program = Arc::new(cfa_c::load(&[source], &Options::default()).unwrap());
        let targets = program.targets(&Property::default_errors());
        let inputs = program.edge_ids().filter(|&edge| match &program.edge(edge).op {
            Op::Havoc { origin: HavocOrigin::Nondet { function }, .. } => function.ends_with("int"),
            _ => false,
        });
        let bounds = inputs.map(|edge| (edge, (low, high))).collect();
        let mut analysis = InputEnumeration::new(Arc::clone(&program), targets, bounds, 1 << 20);
        let verdict = analysis.run(&mut Cx::unlimited()).verdict().to_string();
        (verdict, analysis.runs)
    }

    #[test]
    fn all_combinations_are_tried() {
        let text =
            "int main(void) { int x = __VERIFIER_nondet_int(), y = __VERIFIER_nondet_int(), s = 0;
            for (int i = 0; i < x; i++) s += y; if (s != x * y) reach_error(); return 0; }";
        assert_eq!(verify(text, 0, 9), ("TRUE".to_string(), 100));
        assert_eq!(verify(text, -1, 0).0, "FALSE");
    }

    #[test]
    fn runs_may_ask_for_different_inputs() {
        let text = "int main(void) { int x = __VERIFIER_nondet_int(), n = 0;
            while (x > 0) { x--; if (__VERIFIER_nondet_bool()) n++; } if (n > 3) reach_error(); return 0; }";
        assert_eq!(verify(text, 0, 3), ("TRUE".to_string(), 1 + 2 + 4 + 8));
        assert_eq!(verify(text, 0, 4).0, "FALSE");
    }

    #[test]
    fn variables_without_initialiser_do_not_disturb_a_counterexample() {
        let text = "int main(void) { int t, x; x = __VERIFIER_nondet_int(); t = 2 * x;
            while (t > x) { t--; if (t == 5) reach_error(); } return 0; }";
        assert_eq!(verify(text, 0, 9).0, "FALSE");
    }

    #[test]
    fn unbounded_inputs_give_unknown() {
        let text = "int main(void) { int x; if (__VERIFIER_nondet_bool()) x = 1; if (x) reach_error(); return 0; }";
        assert!(verify(text, 0, 0).0.starts_with("UNKNOWN"));
    }
}
