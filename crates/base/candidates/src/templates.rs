// SPDX-License-Identifier: Apache-2.0
//! All templates, and what is known about an instance of one.

mod bounds;
mod branches;
mod counters;
mod equations;
mod motions;
mod orders;
mod pointers;

use numeric::CmpOp;

use crate::formula::Formula;
use crate::vocabulary::{BranchId, QuantityId, Vocabulary};

/// A pattern of candidates. In the examples, `x` and `y` are quantities, `c` is a constant, `x0` is the value of
/// `x` at the entry of the loop, and `k` counts the iterations.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Template {
    /// `0 <= x`, `0 < x` and `x == 0`.
    Sign,
    /// `x <= c` and `x < c` for the constants of `x`.
    Limit,
    /// `x <= c`, `c <= x` and `x != c` for the constants of `x`.
    Threshold,
    /// `x` lies between its least and its greatest sample.
    Range,
    /// `x % 4 == 1`, for small moduli.
    Congruence,
    /// `x` is 0 or a power of two.
    PowerOfTwo,
    /// `x <= 65536` and the like, for a power of two. They make doubling exact.
    PowerBound,
    /// `x <= y` for comparable quantities.
    Order,
    /// `x < y` for comparable quantities.
    StrictOrder,
    /// `x == y` for comparable quantities of one type.
    Equality,
    /// `x` equals a term that is assigned to it.
    Copy,
    /// `x` stays behind a term that is assigned to it.
    Lag,
    /// `x` is one of its only values.
    Values,
    /// A condition of the program is true, or is false.
    Condition,
    /// The sides of a comparison in the program keep one order.
    Test,
    /// The sides of such a comparison meet, or miss each other by one.
    Boundary,
    /// `2 * x + y - 8 == 0`, fitted to the samples.
    LinearEquation,
    /// `x * y - z == 0`, fitted to the samples.
    QuadraticEquation,
    /// A subject is a linear function of the other quantities, fitted to the samples.
    Definition,
    /// `x == x0`.
    Unchanged,
    /// `x0 <= x` and `x <= x0`.
    Monotonic,
    /// `x - x0 == c * (y - y0)`, if each iteration adds `c` times as much to `x` as to `y`.
    Proportion,
    /// `x <= 100 + 2 * y`, if `x` sometimes grows by 2 and `y` by 1.
    Growth,
    /// A sum or difference that the loop preserves is ordered with a quantity that does not change.
    ConservedSum,
    /// `k != 0`: the number of iterations does not wrap around.
    Progress,
    /// `(x - x0) % c == 0`, if `x` counts the iterations in steps of `c`.
    Stride,
    /// `x == x0 + c * k`, if each iteration adds `c`.
    Step,
    /// `x - x0 <= c * k`, if each iteration adds at most `c`.
    Drift,
    /// The earlier iterations have passed a test that would have left the loop.
    Exit,
    /// If no such test bounds the loop, the iterations pass a test that would end the execution.
    Guard,
    /// What a branch says about a quantity without a constant step holds at the head.
    Branch,
    /// A pointer is not null.
    NotNull,
    /// A pointer is null or has an object.
    NullOrObject,
    /// A pointer stays within its object.
    InBounds,
    /// Two pointers have the same object.
    SameObject,
    /// A pointer has room for as many elements as a comparable integer says.
    Room,
    /// A loop that searches for a sentinel ends before it comes to the end of its object.
    Sentinel,
}

/// The part of a vocabulary from which a candidate is made.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Origin {
    /// One quantity.
    Quantity(QuantityId),
    /// A quantity, and another to which it is related.
    Pair(QuantityId, QuantityId),
    /// A branch of the loop.
    Branch(BranchId),
    /// Anything else.
    Other,
}

/// An instance of a template.
#[derive(Clone, Debug)]
pub struct Candidate<T> {
    /// What may hold.
    pub formula: Formula<T>,
    /// Its template.
    pub template: Template,
    /// What it is made from.
    pub origin: Origin,
    /// The formula is not expected to hold while this quantity still has its value from the entry of the loop.
    pub exception: Option<QuantityId>,
    /// Whether it is so rarely wrong that it is worth stating even if nothing can refute it.
    pub is_reliable: bool,
}

/// The instances of one template so far.
struct Instances<'v, T> {
    vocabulary: &'v Vocabulary<T>,
    template: Template,
    found: Vec<Candidate<T>>,
}

impl<T> Instances<'_, T> {
    /// Adds an instance that has no exception and is not reliable, and returns it.
    fn add(&mut self, origin: Origin, formula: impl Into<Formula<T>>) -> &mut Candidate<T> {
        let (formula, template) = (formula.into(), self.template);
        self.found.push(Candidate {
            formula,
            template,
            origin,
            exception: None,
            is_reliable: false,
        });
        self.found.last_mut().expect("it has just been added")
    }
}

impl<T: Copy + Eq> Vocabulary<T> {
    /// The instances of the `templates` that the samples do not refute, in the order of the templates. Different
    /// instances may mean the same.
    pub fn guess(&self, templates: &[Template]) -> Vec<Candidate<T>> {
        templates.iter().flat_map(|&template| self.instances_of(template)).collect()
    }

    fn instances_of(&self, template: Template) -> Vec<Candidate<T>> {
        let mut instances = Instances { vocabulary: self, template, found: Vec::new() };
        match template {
            Template::Sign => instances.signs(),
            Template::Limit => instances.limits(),
            Template::Threshold => instances.thresholds(),
            Template::Range => instances.ranges(),
            Template::Congruence => instances.congruences(),
            Template::PowerOfTwo => instances.powers_of_two(),
            Template::PowerBound => instances.power_bounds(),
            Template::Order => instances.orders(CmpOp::Le),
            Template::StrictOrder => instances.orders(CmpOp::Lt),
            Template::Equality => instances.equalities(),
            Template::Copy => instances.copies(),
            Template::Lag => instances.lags(),
            Template::Values => instances.values(),
            Template::Condition => instances.conditions(),
            Template::Test => instances.tests(),
            Template::Boundary => instances.boundaries(),
            Template::LinearEquation => instances.linear_equations(),
            Template::QuadraticEquation => instances.quadratic_equations(),
            Template::Definition => instances.definitions(),
            Template::Unchanged => instances.unchanged(),
            Template::Monotonic => instances.monotonic(),
            Template::Proportion => instances.proportions(),
            Template::Growth => instances.growths(),
            Template::ConservedSum => instances.conserved_sums(),
            Template::Progress => instances.progress(),
            Template::Stride => instances.strides(),
            Template::Step => instances.steps(),
            Template::Drift => instances.drifts(),
            Template::Exit => instances.exits(),
            Template::Guard => instances.guards(),
            Template::Branch => instances.branches(),
            Template::NotNull => instances.not_null(),
            Template::NullOrObject => instances.null_or_object(),
            Template::InBounds => instances.in_bounds(),
            Template::SameObject => instances.same_objects(),
            Template::Room => instances.rooms(),
            Template::Sentinel => instances.sentinels(),
        }
        // Fitted equations ignore the samples that have probably wrapped around.
        let is_fitted = matches!(
            template,
            Template::LinearEquation | Template::QuadraticEquation | Template::Definition
        );
        instances.found.retain(|candidate| is_fitted || self.fits_samples(&candidate.formula));
        instances.found
    }
}
