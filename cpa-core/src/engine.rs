// SPDX-License-Identifier: Apache-2.0
//! The interface of verification techniques: CEGAR, BMC, fuzzing and so on.

use crate::{Arg, Cx, Facts, Invariants, Outcome, Statistics};

/// A search for executions of one program that reach its targets.
pub trait Engine {
    /// Runs until all targets are proved unreachable, one is reached, or the engine stops. May be
    /// called again after a timeout or cancellation, and after a violation if the engine
    /// [is incremental](Engine::is_incremental).
    fn run(&mut self, cx: &mut Cx) -> Outcome;

    /// Lets the engine read and add to the facts of other engines. Called at most once, before the
    /// first run. The facts must be about the engine's program, and their open targets among its
    /// targets.
    fn share(&mut self, _facts: &Facts) {}

    /// Whether the engine keeps its state and goes on when targets are dropped from the shared
    /// facts. Its proof then covers only the open targets. Any other engine must be built again.
    fn is_incremental(&self) -> bool {
        false
    }

    /// Statistics of all calls of [`run`](Engine::run) so far.
    fn statistics(&self) -> Statistics;

    /// The loop-head invariants of the proof. Meaningful only after [`Verdict::True`](crate::Verdict::True).
    fn invariants(&mut self) -> Invariants {
        Invariants::new()
    }

    /// The abstract reachability graph explored so far, if the engine builds one.
    fn graph(&self) -> Option<&Arg> {
        None
    }

    /// The tracked predicates by scope, as text, if the engine has any.
    fn predicates(&self) -> Option<String> {
        None
    }
}
