// SPDX-License-Identifier: Apache-2.0
//! What is known about a library beyond its source text: the user's answers, and the results of runs.
//!
//! A *path* is an expression over the parameters of a function, such as `dest` or `settings->width`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use c_syntax::tokenize;

use super::calls::Lifetime;
use super::conditions::Condition;
use super::examples::Examples;
use super::execution::FailedCheck;
use super::status::Failure;

/// Where a precondition comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Basis {
    Answer,
    Asserted,
    /// Trials of the driver.
    Runs,
    /// The library's own tests and examples.
    Tests,
    Guess,
    /// The value of `--max-len`.
    Bound,
}

impl Basis {
    /// Whether a driver also makes the calls that break a condition with this basis.
    pub(super) fn has_exceptions(self) -> bool {
        matches!(self, Self::Runs | Self::Guess)
    }

    /// The words that follow the precondition when it is printed.
    pub(super) fn phrase(self) -> &'static str {
        match self {
            Self::Answer => "as its contract says",
            Self::Asserted => "as asserted",
            Self::Runs => "as learnt from runs",
            Self::Tests => "as in the tests",
            Self::Guess => "as a guess",
            Self::Bound => "as --max-len says",
        }
    }
}

/// The number of elements of an array.
#[derive(Clone)]
pub(super) struct Size {
    /// An expression over the parameters.
    pub(super) elements: String,
    pub(super) basis: Basis,
}

/// The arguments of a function about which nothing is guessed or asked, since a contract speaks of them.
#[derive(Clone, Default)]
pub(crate) struct Answered {
    /// Whether the contract has `cpa_requires(1)`, and so is complete.
    pub(super) is_complete: bool,
    /// The parameters and members that its conditions name.
    pub(crate) names: BTreeSet<String>,
}

impl Answered {
    pub(crate) fn covers(&self, path: &str) -> bool {
        let tokens = tokenize(path);
        let is_name = |&at: &usize| {
            tokens[at].text.starts_with(|it: char| it.is_alphabetic() || it == '_')
                && (at == 0 || tokens[at - 1].text != "[")
        };
        let last = (0..tokens.len()).rfind(is_name);
        self.is_complete || last.is_some_and(|at| self.names.contains(tokens[at].text))
    }
}

/// A check that a function fails on nearly every input.
#[derive(Clone)]
pub(super) struct HabitualFailure {
    pub(super) check: FailedCheck,
    /// A function after which the call succeeds.
    pub(super) remedy: Option<String>,
}

/// What is known about one function. The maps are keyed by paths.
#[derive(Clone, Default)]
pub(super) struct Facts {
    pub(super) answered: Answered,
    pub(super) conditions: Vec<Condition>,
    /// What the driver asserts after the call.
    pub(super) postconditions: Vec<String>,
    pub(super) sizes: BTreeMap<String, Size>,
    /// The arrays that often overflow in trials although their sizes seem evident, each with a
    /// number of elements that would do. That may be a bug, so it is asked about and not assumed.
    pub(super) doubted_sizes: BTreeMap<String, String>,
    /// The values of pointers, such as the user's own callback.
    pub(super) values: BTreeMap<String, String>,
    /// The expressions that a contract permits to be null.
    pub(super) nullable: BTreeSet<String>,
    pub(super) lifetimes: BTreeMap<String, Lifetime>,
    pub(super) failure: Option<Failure>,
    /// Whether the block that the function returns is left for the caller to free.
    pub(super) gives_result_away: Option<bool>,
    pub(super) frees_object: bool,
    /// Whether the function is named like a destructor, and has freed memory in trials. They also see
    /// through the function pointers that the analysis of effects cannot follow.
    pub(super) frees_parts: bool,
    /// Whether other functions fail after this one has freed parts of the object.
    pub(super) spoils_object: bool,
    /// Whether the function looks like a constructor, but gives no usable object.
    pub(super) needs_constructor: bool,
    /// The constructors whose objects the function cannot use.
    pub(super) incompatible: BTreeSet<String>,
    pub(super) habitual_failures: Vec<HabitualFailure>,
    pub(super) examples: Examples,
    /// Whether the tests call the function before another, which crashes without it.
    pub(super) is_preparation: bool,
    /// Whether an answer says that the function is not called.
    pub(super) is_excluded: bool,
    /// Whether an answer says that only one of its objects is in use at a time.
    pub(super) has_single_object: bool,
    /// Whether an answer says that no object of another type lives together with its own.
    pub(super) has_single_type: bool,
    /// Whether an answer says that its callbacks do not call the library.
    pub(super) forbids_reentry: bool,
    /// Why the function is not called.
    pub(super) objection: Option<String>,
}

impl Facts {
    /// Follows an answer that forbids all calls.
    pub(super) fn exclude(&mut self) {
        (self.is_excluded, self.objection) = (true, Some("its contract permits no call".into()));
    }

    /// Whether a precondition of the contract says what a `pointer` may be.
    pub(super) fn speaks_of(&self, pointer: &str) -> bool {
        self.answered.names.contains(pointer)
            || self.sizes.get(pointer).is_some_and(|it| it.basis == Basis::Answer)
    }

    /// Whether the contract has `cpa_ensures(1)`, which says that the result need not be readable.
    pub(super) fn promises_nothing(&self) -> bool {
        self.postconditions.iter().any(|condition| condition == "1")
    }
}

/// The order of calls, by the names of the functions.
#[derive(Clone, Default)]
pub(super) struct Order {
    /// One of these comes first.
    pub(super) constructors: Vec<Step>,
    /// Each of these follows once.
    pub(super) preparations: Vec<Step>,
    pub(super) operations: Vec<Step>,
    /// One of these comes last.
    pub(super) destructors: Vec<Step>,
}

#[derive(Clone)]
pub(super) struct Step {
    pub(super) function: String,
    /// The results after which no operation follows.
    pub(super) failure: Option<Failure>,
}

impl Order {
    pub(super) fn steps(&self) -> impl Iterator<Item = &Step> {
        [&self.constructors, &self.preparations, &self.operations, &self.destructors]
            .into_iter()
            .flatten()
    }
}

#[derive(Clone, Default)]
pub(super) struct Knowledge {
    functions: BTreeMap<String, Facts>,
    /// The protocols that the user has stated.
    pub(super) orders: Vec<Order>,
    /// The names whose [untried uses](super::untried) an answer leaves out.
    pub(super) untried: BTreeSet<String>,
}

impl Knowledge {
    pub(super) fn of(&self, function: &str) -> &Facts {
        static NOTHING: LazyLock<Facts> = LazyLock::new(Facts::default);
        self.functions.get(function).unwrap_or(&NOTHING)
    }

    pub(super) fn about(&mut self, function: &str) -> &mut Facts {
        self.functions.entry(function.into()).or_default()
    }
}
