// SPDX-License-Identifier: Apache-2.0
//! The interfaces of refinement and forced covering (Beyer, Dangl, Wendler, 2018, sections 3.2 and
//! 3.3). A refiner only computes changes; the CEGAR loop applies them.

use std::collections::BTreeMap;
use std::hash::BuildHasher;

use cfa::{EdgeId, NodeId, Program};
use rustc_hash::{FxBuildHasher, FxHashSet};

use crate::arg::{Arg, ArgId};
use crate::cx::{Cx, Stop};
use crate::erased::{ComponentPrecision, ComponentState};
use crate::{Reason, Step, Target, Verdict};

/// A concrete execution from the program's entry to a target.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Counterexample {
    /// The counterexample's steps; only a prefix if there is a `rest`.
    pub steps: Vec<Step>,
    /// The value of each havoc step, by ascending index into `steps`. An allocation may have an
    /// entry too, its address; otherwise the interpreter chooses one.
    pub inputs: Vec<(usize, i128)>,
    /// The contents of uninitialised memory by address; missing bytes are 0.
    pub memory: BTreeMap<u64, u8>,
    /// The part of a very long run that is not listed step by step.
    pub rest: Option<Rest>,
    /// What the counterexample's threads do, if it has several. It then lists no steps, and all
    /// inputs are in its `rest`.
    pub interleaving: Option<std::sync::Arc<crate::interleaving::Interleaving>>,
    /// Whether a test case in the concrete world shows the violation, in place of a path. All other
    /// fields are then empty, and the run has no [end](Self::end) in the program.
    pub is_test_case: bool,
}

impl Counterexample {
    /// Where the run ends.
    pub fn end(&self, program: &Program) -> NodeId {
        match (&self.rest, self.steps.last()) {
            (Some(rest), _) => rest.target,
            (None, Some(step)) => step.destination(program),
            (None, None) => program.entry,
        }
    }
}

/// The suffix of a long execution, given by its inputs only.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Rest {
    /// Where the run ends.
    pub target: NodeId,
    /// The number of steps.
    pub steps: u64,
    /// The suffix's havoc edges and their values, in execution order.
    pub inputs: Vec<(EdgeId, i128)>,
}

/// A subgraph to be re-explored with refined precisions.
#[derive(Clone, Debug)]
pub struct Cut {
    /// The root of the subtree that is removed. Cutting at the root of the graph restarts the
    /// exploration.
    pub pivot: ArgId,
    /// Joined into the precisions of the surviving parents by [`crate::Cpa::join_precision`].
    pub precisions: Vec<ComponentPrecision>,
}

/// A stronger state for one component of a node.
#[derive(Clone, Debug)]
pub struct Strengthening {
    /// The node.
    pub node: ArgId,
    /// The new component state. It must be at most the old one and still over-approximate the
    /// concrete states that reach the node.
    pub state: ComponentState,
}

/// The answer of a refiner.
#[derive(Clone, Debug)]
pub enum Refinement {
    /// The target is reached by this run.
    Feasible(Counterexample),
    /// The path is infeasible; prune at these pivots, one of which is an ancestor of the target.
    Spurious {
        /// Where to cut. A pivot that an earlier cut removed is skipped.
        cuts: Vec<Cut>,
    },
    /// The path is infeasible; strengthen these nodes in place (IMPACT).
    Strengthened {
        /// The stronger states, in the order of the path.
        nodes: Vec<Strengthening>,
        /// Nodes that became bottom, including the target; removed with their descendants.
        remove: Vec<ArgId>,
    },
    /// This refiner cannot decide the path; the next one in the chain is tried.
    Inconclusive,
}

/// Checks the feasibility of abstract error paths and refines the abstraction.
pub trait Refiner {
    /// A short name for messages and statistics.
    fn name(&self) -> &'static str;
    /// Checks whether an execution follows a path of `arg` to `target`. Returns a counterexample if
    /// so, the changes that exclude the path if it is spurious, or that this refiner cannot decide.
    ///
    /// # Errors
    /// If the budget is exhausted or a component fails.
    fn refine(&mut self, cx: &mut Cx, arg: &Arg, target: ArgId) -> Result<Refinement, Stop>;
}

/// The result of a successful forced covering: the covering node, and the stronger states that make
/// the covering valid.
#[derive(Clone, Debug)]
pub struct Forced {
    /// The node that covers now; one of the candidates.
    pub by: ArgId,
    /// The strengthenings that establish the covering.
    pub strengthened: Vec<Strengthening>,
}

/// The operator `fcover`: strengthens a node before its expansion so that another node covers it.
pub trait ForcedCovering {
    /// Tries to cover `node`. The candidates are older, uncovered non-descendants in its partition,
    /// most recent first. After the strengthenings, `node` must be at most the covering node.
    ///
    /// # Errors
    /// If the budget is exhausted or a component fails.
    fn cover(
        &mut self,
        cx: &mut Cx,
        arg: &Arg,
        node: ArgId,
        candidates: &[ArgId],
    ) -> Result<Option<Forced>, Stop>;
}

impl Target {
    /// The verdict for a target that a refiner found feasible: FALSE if it is a violation and
    /// `replay` accepts `cex`. A failed replay or an unsupported construct gives UNKNOWN.
    pub fn verdict<E: ToString>(
        &self,
        program: &Program,
        cex: Counterexample,
        replay: impl FnOnce(&Program, &Counterexample, NodeId) -> Result<(), E>,
    ) -> Verdict {
        match self {
            Target::Unsupported { edge, construct } => Verdict::Unknown(Reason::Unsupported {
                construct: construct.clone(),
                place: program.location(program.edge(*edge).span).to_string(),
            }),
            Target::Violation(node) => match replay(program, &cex, *node) {
                Ok(()) => Verdict::False(cex),
                Err(error) => Verdict::Unknown(Reason::Unconfirmed(error.to_string())),
            },
        }
    }
}

/// Detects that refinement makes no progress, as can happen with Cartesian abstraction (Wendler,
/// 2010, section 5.1.2).
#[derive(Debug, Default)]
pub struct StallDetector {
    /// The paths that were refuted since a refinement has changed something.
    unchanged: FxHashSet<Vec<Step>>,
    /// The hashes of all refuted paths.
    seen: FxHashSet<u64>,
    /// The number of refinements since a path was new.
    repeats: usize,
}

impl StallDetector {
    /// The number of refinements without a new path that are always tolerated. Each known path
    /// raises the limit.
    const MIN_REPEATS: usize = 200;
    const REPEATS_PER_PATH: usize = 4;

    /// Records a refuted path. Returns an unknown verdict if the path was refuted before and no
    /// refinement has `changed` anything since. Also returns an unknown verdict after a long run of
    /// known paths, in which lazy refinement only restores the precisions that it has removed with
    /// their states.
    pub fn refuted(
        &mut self,
        program: &Program,
        path: Vec<Step>,
        changed: bool,
    ) -> Option<Verdict> {
        let end = path.last().map_or(program.entry, |step| step.destination(program));
        let is_new = self.seen.insert(FxBuildHasher.hash_one(&path));
        self.repeats = if is_new { 0 } else { self.repeats + 1 };
        let cycles = self.repeats > Self::MIN_REPEATS + Self::REPEATS_PER_PATH * self.seen.len();
        if changed {
            self.unchanged.clear();
        }
        (cycles || (!changed && !self.unchanged.insert(path))).then(|| {
            let detail = format!("refining the path to {} makes no progress", program.place(end));
            Verdict::Unknown(Reason::Imprecise(detail))
        })
    }
}
