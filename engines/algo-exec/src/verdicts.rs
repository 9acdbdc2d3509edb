// SPDX-License-Identifier: Apache-2.0
//! Turns the end of an execution into a verdict.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use cfa::{EdgeId, NodeId, Op, Program};
use cfa_interp::replay;
use cfa_interp::{Code, End, Interpreter, PossibleViolation, Setup, Storage, counterexample};
use cpa_core::{Assurance, Cx, Facts, Outcome, Reason, Stop, Verdict};

/// The inputs of an execution, each with the edge that reads it.
pub(crate) type TestVector = Vec<(EdgeId, i128)>;

/// A reachability problem for the interpreter.
pub(crate) struct Problem {
    pub(crate) program: Arc<Program>,
    pub(crate) facts: Facts,
    /// The limit on the program's memory.
    pub(crate) max_bytes: usize,
}

impl Problem {
    /// An interpreter at the program's entry, which stops at the targets that are open now. Gives up
    /// if the program cannot be compiled.
    pub(crate) fn interpreter(
        &self,
        storage: Storage,
        coverage: bool,
    ) -> Result<Interpreter, Stop> {
        let targets = self.facts.open();
        let chooses_unmodelled = storage == Storage::Inputs;
        let setup = Setup { coverage, chooses_unmodelled, ..Setup::new(&targets, storage) };
        let code = Code::new(&self.program, &setup).map_err(|e| Stop::GaveUp(e.to_string()))?;
        Ok(Interpreter::new(Rc::new(code), self.max_bytes))
    }

    /// FALSE if replay confirms that the inputs lead to `target`, otherwise unknown. If they do so
    /// for certain unmodelled values, the first such run is published as a possible violation.
    pub(crate) fn confirm(
        &self,
        cx: &Cx,
        target: NodeId,
        values: &[(EdgeId, i128)],
        memory: BTreeMap<u64, u8>,
    ) -> Result<Verdict, Stop> {
        let Problem { program, max_bytes, .. } = self;
        let values = self.without_late_signals(cx, target, values, &memory)?;
        let reason =
            match counterexample(cx, program, target, values, memory, *max_bytes, u64::MAX)? {
                None => "the inputs do not reproduce the error".to_string(),
                Some(cex) => match replay(program, &cex, target) {
                    Ok(()) => return Ok(Verdict::False(cex)),
                    Err(error) => {
                        if !self.has_possible_violation(target)
                            && let Some(possible) = error.possible_violation(cex)
                        {
                            self.facts.publish(Arc::new(possible));
                        }
                        error.to_string()
                    }
                },
            };
        Ok(Verdict::Unknown(Reason::Unconfirmed(reason)))
    }

    /// Whether some engine has published a possible violation that ends at `target`.
    pub(crate) fn has_possible_violation(&self, target: NodeId) -> bool {
        let mut known = self.facts.results::<PossibleViolation>();
        known.any(|possible| possible.run.end(&self.program) == target)
    }

    /// Whether an earlier verdict still applies: a violation does not once its target is dropped.
    pub(crate) fn is_current(&self, verdict: &Verdict) -> bool {
        match verdict {
            Verdict::False(run) => self.facts.is_open(run.end(&self.program)),
            Verdict::True | Verdict::Unknown(_) => true,
        }
    }

    /// Wraps the result of a search as an outcome with the program's assumptions. A stop becomes an
    /// UNKNOWN verdict.
    pub(crate) fn outcome(&self, result: Result<Verdict, Stop>) -> Outcome {
        let verdict = result.unwrap_or_else(|stop| Verdict::Unknown(Reason::Stopped(stop)));
        Outcome::conclude(verdict, Assurance::full(), self.program.assumptions.clone())
    }

    /// The unknown verdict for an execution that could not continue.
    pub(crate) fn inconclusive(&self, end: &End) -> Verdict {
        let program = &self.program;
        let location = |edge: &EdgeId| program.location(program.edge(*edge).span).to_string();
        let depends =
            |edge, what: &str| format!("{}: the execution depends on {what}", location(edge));
        Verdict::Unknown(Reason::Stopped(Stop::GaveUp(match end {
            End::NeedsInput(edge) => depends(edge, "an input"),
            End::NeedsValue(edge, Some(var)) => {
                depends(edge, &format!("the indeterminate value of '{}'", program.var(*var).name))
            }
            End::NeedsValue(edge, None) => depends(edge, "uninitialised memory"),
            End::Undefined(edge, fault) => {
                format!("{}: undefined behaviour: {fault}", location(edge))
            }
            End::Exhausted(edge, what) => {
                format!("{}: the execution needs too much {what}", location(edge))
            }
            End::Unsupported(edge) => {
                let construct = match &program.edge(*edge).op {
                    Op::Unsupported { construct } => construct.clone(),
                    _ => "recursion of a function with objects at fixed addresses".into(),
                };
                return Verdict::Unknown(Reason::Unsupported { construct, place: location(edge) });
            }
            End::Target(_) | End::Returned | End::Halted(_) | End::Diverges => {
                "the execution ended".into()
            }
        })))
    }
}
