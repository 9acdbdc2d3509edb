// SPDX-License-Identifier: Apache-2.0
//! Tests of what a pass has found, before its proofs are accepted.
//!
//! | Module | Test |
//! |---|---|
//! | `induction` | loop invariants are inductive |
//! | `resumption` | a full sweep confirms the proofs of a pass that has resumed after an edit |
//! | `runs` | concrete runs stay within the states and alarms of the pass |
//! | `spot_check` | a few short runs fail no proved check; it is cheap enough to precede each TRUE |
//!
//! These tests can refute an analysis, but do not prove it right.

mod derivations;
mod induction;
mod resumption;
mod runs;
mod spot_check;

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use cfa::{Adjacency, CheckedModule, NodeId, Op, Program};
use cpa_core::Cx;
use module_interp::{Advance, Execution, RunInputs};
use rustc_hash::FxHashSet;

pub(crate) use self::induction::Induction;
pub(crate) use self::runs::Claims;
pub use self::spot_check::spot_check;

/// The maximum number of steps of one concrete run.
const STEPS_PER_RUN: u64 = 100_000;
const MAX_STEPS: u64 = 1_500_000;

/// The concrete runs against which the passes over one program are tested, and the results so far.
/// It may be shared between threads, and never blocks one.
pub struct SelfCheck {
    program: Arc<Program>,
    leaving: Adjacency,
    runs: Vec<RunInputs>,
    /// The locations of the program that executions with several threads have reached.
    reached_by_threads: BTreeSet<NodeId>,
    /// The locations at which the states of the concrete runs are compared with the abstract
    /// states.
    pub(crate) points: FxHashSet<NodeId>,
    passes: AtomicU64,
    invariants: AtomicU64,
    states: AtomicU64,
    failure: OnceLock<String>,
}

/// What a [`SelfCheck`] has tested, in the passes that it has accepted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Tested {
    /// The number of accepted passes.
    pub passes: u64,
    /// The number of loop invariants that were tested.
    pub invariants: u64,
    /// The number of concrete runs against which each pass is tested.
    pub runs: usize,
    /// The number of concrete states that were compared with the abstract states at their location.
    pub states: u64,
}

impl SelfCheck {
    /// A self-check with as many of the `runs` as its limit on steps and the budget of `cx` permit.
    pub fn new(cx: &Cx, program: &Arc<Program>, mut runs: Vec<RunInputs>) -> Self {
        let ir = &program.checked;
        let (leaving, mut points) = (ir.module.graph.leaving(), FxHashSet::default());
        let (mut steps, mut count) = (0, 0);
        for inputs in &runs {
            if steps > MAX_STEPS || count > 0 && cx.check().is_err() {
                break;
            }
            let mut execution = Execution::new(program, &leaving, inputs);
            // Setting it up takes time in proportion to the program.
            steps += ir.module.graph.len() as u64 / 4;
            for _ in 0..STEPS_PER_RUN {
                points.insert(execution.node());
                steps += 1;
                if matches!(execution.step(), Advance::Failed(..) | Advance::Ended) {
                    break;
                }
            }
            count += 1;
        }
        runs.truncate(count);
        // The state before an edge without an operation is also that after it. What the initialisers
        // of static objects have done is compared once, at the start of the entry function.
        let startup = FxHashSet::from_iter(ir.module.startup_edges());
        points.retain(|node| match *leaving.of(node.index()) {
            [at] => {
                ir.module.graph.edges[at as usize].op != Op::Skip
                    && !startup.contains(&(at as usize))
            }
            _ => true,
        });
        let (passes, invariants, states, failure) = Default::default();
        Self {
            program: Arc::clone(program),
            leaving,
            runs,
            reached_by_threads: BTreeSet::new(),
            points,
            passes,
            invariants,
            states,
            failure,
        }
    }

    /// Adds the locations of the program that executions with several threads have `reached`, the
    /// targets of failed checks included. The other runs end where they would start a thread.
    #[must_use]
    pub fn with_schedules(self, reached: BTreeSet<NodeId>) -> Self {
        Self { reached_by_threads: reached, ..self }
    }

    /// Whether the concrete runs of this self-check are runs of the module `checked`.
    pub fn is_for(&self, checked: &Arc<CheckedModule>) -> bool {
        Arc::ptr_eq(&self.program.checked, checked)
    }

    /// The first defect of the analysis that was found, with its place in the source.
    pub fn failure(&self) -> Option<&str> {
        self.failure.get().map(String::as_str)
    }

    /// What has been tested so far.
    pub fn tested(&self) -> Tested {
        let [passes, invariants, states] =
            [&self.passes, &self.invariants, &self.states].map(|sum| sum.load(Ordering::Relaxed));
        Tested { passes, invariants, runs: self.runs.len(), states }
    }
}
