// SPDX-License-Identifier: Apache-2.0
//! The life cycle of a domain in the abstract interpreter.

use std::sync::Arc;

use cfa::{ExprId, Exprs, Fault, FuncId, NodeId, Program, Span};
use serde::{Deserialize, Serialize};

use super::{Alarms, Calls, Cfg, Domain, Estimates, Unknowns};

/// A domain that `algo-absint` can run.
pub trait Interpretable: Passes + Calls + 'static {}

impl<D: Passes + Calls + 'static> Interpretable for D {}

/// How precise a domain is to be in a pass. Each level makes all the distinctions of the earlier
/// ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Detail {
    /// Convergence comes first: no guesses, and few thresholds.
    Coarse,
    /// The domain tracks all the kinds of facts that it supports.
    Full,
    /// The states of state machines are kept apart.
    Modes,
    /// States are also kept apart by the outcomes of conditions that the program tests again.
    Conditions,
    /// States are kept apart by the shapes of their heaps, which are abstracted at the heads of loops.
    Shapes,
}

/// The life cycle of a domain in the abstract interpreter: its creation, the start of each pass
/// over the program, and the export of results. Only [`new`](Self::new) is required.
pub trait Passes: Domain + Sized {
    /// Creates the domain for `cfg`, which is either `program` or its module; `None` if the domain
    /// does not analyse that representation.
    fn new(program: &Arc<Program>, cfg: &Cfg) -> Option<Self>;

    /// Lets the following passes narrow the values that they read by the `estimates` of another analysis.
    fn start_from(&mut self, _estimates: Arc<Estimates>) {}

    /// What the pass that has just ended has found about the values that executions read.
    fn estimates(&mut self) -> Estimates {
        Estimates::default()
    }

    /// Where the pass that has just ended has lost the contents of objects.
    fn spills(&self) -> super::Spills {
        super::Spills::default()
    }

    /// Starts a pass. No state of an earlier one is used again. A pass that `is_modular` may leave
    /// functions out, so the domain must not rely on [`Unknowns`] in it.
    fn begin_pass(&mut self, _is_modular: bool) {}

    /// Whether a pass with `detail` may prove more about this program than one with less.
    fn benefits_from(&self, detail: Detail) -> bool {
        detail < Detail::Shapes
    }

    /// Says how precisely the code that follows is to be analysed.
    fn set_detail(&mut self, _detail: Detail) {}

    /// The flow-insensitive unknowns of the domain, if it has any.
    fn unknowns(&mut self) -> Option<&mut dyn Unknowns> {
        None
    }

    /// Over-approximates the states in which the loop at `head` is left. Returns `None` unless the
    /// domain has a summary of the loop that applies to `entry`. A summarised loop has one exit. An
    /// alarm concerns all checks of its fault in the loop.
    fn apply_loop(
        &mut self,
        _head: NodeId,
        _entry: &Self::State,
        _alarms: &mut dyn Alarms,
    ) -> Option<Vec<Self::State>> {
        None
    }

    /// Notes that `state` has got to the basic block that starts at the node `block`.
    fn arrive(&mut self, _state: &mut Self::State, _block: NodeId) {}

    /// Drops the parts of a state that can no longer be used. Unless `is_forced` is set, as it is
    /// at the entry of a loop, this must be cheap on average.
    fn collect_garbage(&mut self, _state: &mut Self::State, _is_forced: bool) {}

    /// Begins a *segment*: some blocks of the current unit, whose analysis is reused if they are
    /// entered in equal states again. May take out of the `states` at its start what most code only
    /// passes on, so that they are equal more often. No proof relies on the analysis of a segment.
    fn begin_segment(&mut self, _states: Vec<&mut Self::State>) {}

    /// Gives a `state` within the current segment, if there is one, what was taken out at its start.
    fn leave_segment(&self, _state: &mut Self::State) {}

    /// Whether two states have the same representation. `false` is always permitted.
    fn are_equal(&self, _one: &Self::State, _other: &Self::State) -> bool {
        false
    }

    /// For the self-check: `false` only if `general` lacks a state of `specific`. A domain whose
    /// [`leq`](Domain::leq) may fail on the operands of a join needs another test.
    fn may_subsume(&mut self, general: &Self::State, specific: &Self::State) -> bool {
        self.leq(specific, general)
    }

    /// The work of this pass so far beyond one step for each transfer, in steps.
    fn work(&self) -> u64 {
        0
    }

    /// Whether all that the domain has assumed in this pass has held. Otherwise the pass proves
    /// nothing.
    fn is_valid(&self) -> bool {
        true
    }

    /// Whether the domain raises this fault at each edge of a module where it may occur. Only then
    /// does the absence of an alarm prove a check.
    fn decides(&self, _fault: Fault) -> bool {
        false
    }

    /// Conditions on the variables of a function that hold in a state.
    fn conditions(&self, _state: &Self::State, _func: FuncId, _exprs: &mut Exprs) -> Vec<ExprId> {
        Vec::new()
    }

    /// The facts that hold in all of the `states` about what is in scope at a `place`, one on a
    /// line, for a person. The states may come from different calls.
    fn describe(&mut self, states: &[&Self::State], _place: Span) -> Vec<String> {
        vec![format!("{states:?}")]
    }
}
