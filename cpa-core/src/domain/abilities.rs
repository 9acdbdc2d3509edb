// SPDX-License-Identifier: Apache-2.0
//! What an iterator with function summaries needs from a domain.
//!
//! Every domain implements [`Passes`]. The other three traits follow from [`Simple`](super::Simple),
//! unless states have names of their own, such as symbols for values. Such a domain must know which
//! names a loop or a function may rebind, and what they stand for in a call.

use std::sync::Arc;

use cfa::{CheckedModule, ExprId, Exprs, Fault, FuncId, Program, Span};

use super::{Cfg, Domain, Env, Units};
use crate::PartitionKey;

/// A domain that `algo-absint` can run.
pub trait Interpretable: Passes + Summaries + Modular + 'static {}

impl<D: Passes + Summaries + Modular + 'static> Interpretable for D {}

/// How precise a domain is to be in a pass. Each level makes all the distinctions of the earlier
/// ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Detail {
    /// Convergence comes first: no guesses, and few thresholds.
    Coarse,
    /// The domain tracks all the kinds of facts that it supports.
    Full,
    /// The states of state machines are kept apart.
    Modes,
    /// States are also kept apart by the outcomes of conditions that the program tests again.
    Conditions,
}

/// The precision settings that the abstract interpreter gives a domain at the start of a pass.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Setting {
    /// How much the domain is to distinguish.
    pub detail: Detail,
    /// The number of states at a location beyond which the domain should not split them further.
    pub partitions: usize,
    /// Whether functions are analysed without their callers.
    pub is_modular: bool,
}

/// The life cycle of a domain in the abstract interpreter: its creation, the start of each pass
/// over the program, and the queries for the validity and results of a pass.
pub trait Passes: Domain + Sized {
    /// Creates the domain for `cfg`, which is either `program` or its module; `None` if the domain
    /// does not analyse that representation.
    fn new(program: &Arc<Program>, cfg: &Cfg) -> Option<Self>;

    /// Starts a pass. No state of an earlier one is used again.
    fn begin_pass(&mut self, _setting: Setting) {}

    /// Called with the state after the initialisers of static objects, if there is only one.
    fn initialised(&mut self, _state: &mut Self::State) {}

    /// The work of this pass so far beyond one step for each transfer, in steps.
    fn work(&self) -> u64 {
        0
    }

    /// Whether the pass must give up, since the domain has run out of some resource.
    fn is_exhausted(&self) -> bool {
        false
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

    /// The domain's interface to its analysis units, if a pass is to compute one fixpoint over
    /// those units; `None` for a domain without units.
    fn units(&mut self) -> Option<&mut dyn Units<Self::State>> {
        None
    }

    /// Conditions on the variables of a function that hold in a state.
    fn conditions(&self, _state: &Self::State, _func: FuncId, _exprs: &mut Exprs) -> Vec<ExprId> {
        Vec::new()
    }

    /// The facts of a state about what is in scope at a place, one on a line, for a person.
    fn describe(&self, state: &Self::State, _checked: &CheckedModule, _place: Span) -> Vec<String> {
        vec![format!("{state:?}")]
    }
}

/// The iteration count of a fixpoint computation for one candidate invariant, and the delay before
/// widening begins.
#[derive(Clone, Copy, Debug)]
pub struct Round {
    /// How often the candidate has grown by a state that follows from it.
    pub count: u32,
    /// The number of initial rounds that join instead of widening.
    pub delay: u32,
}

/// The operations by which the abstract interpreter grows an abstract state, the *candidate*, into
/// an invariant of a loop head or of the entry or exit of a function.
///
/// Methods that take a state as `&mut` may change its representation, but do not change its
/// meaning.
pub trait Candidates: Domain {
    /// A candidate invariant: an abstract state that grows, with the domain's bookkeeping for it.
    type Candidate;
    /// A point in time within a pass. Symbols that are created later may take new values in each
    /// iteration or call. The default precedes all symbols, and is used for the entry of a
    /// function.
    type Epoch: Copy + Default;
    /// The values of a candidate's own symbols (those created since its epoch) with which the
    /// candidate includes a state.
    type Instance;

    /// The current point in time, which separates the existing symbols from those created later.
    fn epoch(&self) -> Self::Epoch;

    /// Creates a candidate invariant that includes `seed`, the first state to arrive. Symbols
    /// created after `epoch` may take new values in each iteration or call.
    fn candidate(&mut self, seed: Self::State, epoch: Self::Epoch) -> Self::Candidate;

    /// The state of a candidate.
    fn state(&self, candidate: &Self::Candidate) -> Self::State;

    /// Whether a candidate includes a state.
    fn includes(&mut self, candidate: &Self::Candidate, state: &mut Self::State) -> bool;

    /// Makes `candidate` include `state`, by a widening if `widens` is set and otherwise by a join.
    /// Returns the values of the candidate's symbols with which it includes the state. Widenings in
    /// ever later rounds must stabilise.
    fn extend(
        &mut self,
        candidate: &mut Self::Candidate,
        state: &mut Self::State,
        round: Round,
        widens: bool,
    ) -> Self::Instance;

    /// Whether the instances that were computed for `candidate` have remained valid while the
    /// candidate has grown.
    fn keeps_instances(&self, candidate: &Self::Candidate) -> bool;

    /// One descending step: tightens an inductive candidate, given all states that reach it, which
    /// it must still include. Returns whether another iteration from it is worth while.
    fn narrow(&mut self, candidate: &mut Self::Candidate, arrivals: Vec<Self::State>) -> bool;

    /// May strengthen `candidate`, finitely often, by facts that hold in its first state. Returns
    /// whether the candidate was strengthened; it may then exclude states that it included before.
    fn guess(&mut self, _candidate: &mut Self::Candidate, _round: Round) -> bool {
        false
    }

    /// Notifies the domain that the analysis of one loop iteration starts. The iteration ends with
    /// [`end_iteration`](Self::end_iteration) or [`cases`](Self::cases), and others may be nested
    /// in it.
    fn begin_iteration(&mut self) {}

    /// Notifies the domain that a loop iteration which started from `candidate` has been analysed.
    /// The domain may store in the candidate what it has observed in the iteration.
    fn end_iteration(&mut self, _candidate: &mut Self::Candidate) {}

    /// Ends a trial iteration from the entry state of a loop. Returns states that cover `entry`,
    /// and are worth an invariant each.
    fn cases(&mut self, entry: Self::State) -> Vec<Self::State> {
        vec![entry]
    }

    /// Called with each final candidate of a loop, so that those of enclosing loops may learn.
    fn end_loop(&mut self, _candidate: Self::Candidate) {}

    /// Garbage collection: drops the parts of a state that can no longer be used.
    fn collect(&mut self, _state: &mut Self::State) {}

    /// Drops the parts of a state that can no longer be used. Called at the start of each block, so
    /// it must be cheap on average.
    fn collect_if_grown(&mut self, _state: &mut Self::State) {}

    /// For the self-check: returns `false` only if `general`, as a candidate with the given
    /// `epoch`, lacks a concrete state of `specific`. The test should rely on nothing that the
    /// search for the invariant has recorded.
    fn may_include(
        &mut self,
        general: &Self::State,
        specific: &Self::State,
        _epoch: Self::Epoch,
    ) -> bool {
        self.leq(specific, general)
    }
}

/// Distinguishes the calls of a function: calls with different keys get separate summaries. Any key
/// is sound.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default, Debug)]
pub struct CallKey {
    /// A hash of the objects to which the arguments point.
    pub objects: PartitionKey,
    /// A hash of the constants among the arguments and in state machines. This part of the key is
    /// given up first.
    pub constants: PartitionKey,
    /// Whether state machines contribute to the key, in which case the function may have more
    /// summaries.
    pub has_modes: bool,
}

/// The analysis of function calls (Cousot and Cousot, *Modular Static Program Analysis*, 2002).
///
/// Between [`Step::Enter`](cfa::Step::Enter) and [`Step::Leave`](cfa::Step::Leave), an *entry*
/// state becomes *exit* states in one of four ways: by a model, by skipping the call, by an
/// analysis of the body from that state, or by a summary. A summary is made like this:
///
/// ```text
/// begin_summary
///     begin_body, summary (to be assumed for recursive calls), the body, summary
///     the same again while a recursion is not stable; `reopen` comes first if its entry grows
/// end_summary
/// ```
pub trait Summaries: Candidates {
    /// The exit states of a function for all the entry states that one general entry state
    /// includes.
    type Summary: Send + Sync + 'static;

    /// Notifies the domain of a call of `func` with the state `entry`, before the call is analysed
    /// in any way. The last of [`Env::calls`] is the call edge.
    fn begin_call(&mut self, _env: &mut Env<'_>, _func: FuncId, _entry: &Self::State) {}

    /// Whether [`skip`](Self::skip) is more precise than an analysis of the function.
    fn has_model(&self, _func: FuncId) -> bool {
        false
    }

    /// Turns an entry state into one that includes all exit states, without an analysis of the
    /// body. It must also account for what the body adds to [`Env::globals`].
    fn skip(&mut self, env: &mut Env<'_>, func: FuncId, state: &mut Self::State);

    /// May forget the local variables and objects in the exit states of one analysis of a body. It
    /// keeps their number and order.
    fn end_body(&mut self, _func: FuncId, _exits: &mut Vec<Self::State>) {}

    /// An entry state without what belongs to the callers.
    fn without_callers(&self, func: FuncId, entry: &Self::State) -> Self::State;

    /// The key that selects a summary for an entry state from which the callers' part has been
    /// removed.
    fn call_key(&self, _func: FuncId, _entry: &Self::State) -> CallKey {
        CallKey::default()
    }

    /// Begins the computation of a summary: the domain starts to record the footprint of the
    /// function that is analysed next.
    fn begin_summary(&mut self) {}

    /// The state from which a function's body is analysed. The symbols created since `epoch` are
    /// local to the body.
    fn begin_body(&mut self, entry: &Self::Candidate, _epoch: Self::Epoch) -> Self::State {
        self.state(entry)
    }

    /// Creates a summary from `entry`, `exits` and the record of what the function has used so far.
    fn summary(
        &mut self,
        entry: Self::State,
        epoch: Self::Epoch,
        exits: Vec<Self::State>,
    ) -> Self::Summary;

    /// Whether the footprint of the current function (what it has used) has not grown since the
    /// given summary was made.
    fn has_same_footprint(&self, _assumed: &Self::Summary) -> bool {
        true
    }

    /// Called before the candidate for a function's entry is extended by the entry states of
    /// recursive calls.
    fn reopen(&mut self, _entry: &mut Self::Candidate) {}

    /// Generalises `state`, which was found inside the body of the function, so that it holds for
    /// all calls that `summary` will cover.
    fn restrict(&self, _summary: &Self::Summary, _state: &mut Self::State) {}

    /// Ends the recording of what a function uses. The final summary is given unless the analysis
    /// was stopped. The domain may drop from the summary's entry state what the function does not
    /// depend on.
    fn end_summary(
        &mut self,
        _func: FuncId,
        _entry: &mut Self::Candidate,
        _summary: Option<&mut Self::Summary>,
    ) {
    }

    /// The values of symbols with which `summary` covers `entry`, an entry state without its
    /// callers' part; `None` if the summary does not cover the state.
    fn covers(
        &mut self,
        summary: &Self::Summary,
        entry: &mut Self::State,
    ) -> Option<Self::Instance>;

    /// Applies a summary to a call with the state `entry`. Returns the caller's state for each exit
    /// state of the summary, or `None` for an exit that is infeasible in this call. `covered` and
    /// `instance` are the state and the symbol values that [`covers`](Self::covers) or
    /// [`extend`](Candidates::extend) has produced from `entry`.
    fn apply(
        &mut self,
        func: FuncId,
        summary: &Self::Summary,
        entry: &Self::State,
        covered: Self::State,
        instance: &Self::Instance,
    ) -> Vec<Option<Self::State>>;

    /// For the self-check: `false` only if a summary does not cover an entry state.
    fn may_cover(&mut self, summary: &Self::Summary, entry: &Self::State) -> bool {
        self.covers(summary, &mut entry.clone()).is_some()
    }

    /// For the self-check: whether everything that differs between the `entry` and `exit` states of
    /// a function is recorded as written by the function.
    fn respects_frame(&self, _entry: &Self::State, _exit: &Self::State) -> bool {
        true
    }
}

/// A domain that lets CPA++ and BAM, which take turns between functions, use its summaries.
///
/// They never call [`begin_call`](Summaries::begin_call), and begin and end neither summaries nor
/// iterations. Each analysis of a body, and each iteration, has a recording of its own instead.
pub trait Resumable: Interpretable {
    /// What the domain value notes about the function that it analyses, such as its footprint. The
    /// default is that of a function before [`begin_body`](Summaries::begin_body).
    type Recording: Default;
    /// What the domain records about an iteration of a loop. The recording affects only precision.
    type Iteration;

    /// Exchanges the recording of the current function with another one.
    fn swap_recording(&mut self, other: &mut Self::Recording);

    /// The empty recording of an iteration that starts now.
    fn iteration(&self) -> Self::Iteration;

    /// Exchanges the recording of the current iteration with another one.
    fn swap_iteration(&mut self, other: &mut Self::Iteration);

    /// Lets a candidate learn from an iteration that has started from its state.
    fn learn(&self, candidate: &mut Self::Candidate, iteration: &Self::Iteration);
}

/// The analysis of each function without its callers, for the arguments of all its calls.
pub trait Modular: Domain {
    /// A set of values for the parameters of a function.
    type Arguments: Clone + Send + Sync + 'static;

    /// The values that the parameters of `func` may have in the state `entry`.
    fn arguments(&self, func: FuncId, entry: &Self::State) -> Self::Arguments;

    /// The set of all possible arguments of `func`.
    fn any_arguments(&self, func: FuncId) -> Self::Arguments;

    /// Makes `known` include `new`; `analyses` counts the analyses of the function so far. Returns
    /// whether `known` has grown, which may happen only finitely often as `analyses` rises.
    fn add_arguments(known: &mut Self::Arguments, new: &Self::Arguments, analyses: u32) -> bool;

    /// The state from which `func` is analysed without its callers: the parameters have values from
    /// `arguments`, and memory is arbitrary.
    fn root(&mut self, func: FuncId, arguments: &Self::Arguments) -> Self::State;

    /// The functions that are to be analysed for all arguments, since they may run without a call.
    fn entered_from_outside(&self) -> Vec<FuncId> {
        Vec::new()
    }
}

/// A modular analysis of several functions at the same time, each on a thread with a domain of its own.
pub trait Parallel: Modular + Send {
    /// Creates a domain for the same pass, in which the argument sets known to this domain have the
    /// same meaning.
    #[must_use]
    fn fork(&self) -> Self;

    /// Restates arguments that a fork has found, so that they mean the same in this domain.
    fn adopt(&mut self, fork: &Self, arguments: &mut Self::Arguments);
}
