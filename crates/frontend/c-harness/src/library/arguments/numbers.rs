// SPDX-License-Identifier: Apache-2.0
//! The ranges in which numbers usually lie. Trials keep to them, and a proof does not.

use itertools::Itertools;

use super::Planner;
use crate::library::USUAL_LENGTH;
use crate::library::conditions::Condition;
use crate::library::effects::Use;
use crate::library::knowledge::Basis;
use crate::names::Name;
use crate::roles::Role;
use crate::words;

/// The greatest size in bytes of the elements of a generic container in a trial.
const MAX_ELEMENT_SIZE: u32 = 16;
/// The greatest count by which the `int` 1 can be shifted to the left.
const MAX_SHIFT: u32 = 30;

/// The usual values of an integer.
#[derive(Default)]
struct Range {
    least: Option<u32>,
    most: Option<u32>,
    /// Whether `--max-len` applies to it.
    is_bounded: bool,
}

impl Planner<'_, '_> {
    /// Whether a number only says whether to free something.
    pub(super) fn is_release_flag(&self, at: usize) -> bool {
        let param = &self.function.params[at];
        let other_uses = [Use::Tested, Use::Offset, Use::Masked, Use::AllocationSize, Use::Kept];
        param.ty.is_number()
            && !self.facts.answered.names.contains(param.name)
            && self.has(at, &[Use::ReleaseFlag])
            && !self.has(at, &other_uses)
    }

    /// Whether a number is named like the size of one element.
    pub(super) fn is_element_size(&self, at: usize) -> bool {
        let param = &self.function.params[at];
        let name = Name::new(param.name);
        param.ty.standard_integer().is_some()
            && name.has(words::ELEMENTS)
            && name.has(words::ELEMENT_SIZES)
    }

    /// The guessed ranges of the numbers and the user's bound on them, given the `conditions` that are known.
    pub(super) fn ranges(&self, conditions: &[Condition]) -> Vec<Condition> {
        let (mut guesses, mut bounds, library) = (Vec::new(), Vec::new(), self.context.library);
        for (at, param) in self.function.params.iter().enumerate() {
            let name = param.name;
            if self.is_release_flag(at) {
                guesses.extend((!library.is_trial).then(|| format!("{name} != 0")));
                continue;
            }
            let Some(integer) = param.ty.standard_integer() else { continue };
            if self.facts.answered.covers(name) {
                continue;
            }
            let is_stated = conditions.iter().any(|it| it.mentions(name));
            guesses.extend(self.prefix_bound(at).filter(|_| !is_stated));
            let Range { least, mut most, is_bounded } = self.range(at, is_stated);
            if library.is_trial && self.is_element_size(at) {
                most = Some(MAX_ELEMENT_SIZE);
            }
            let is_below_max = |most: &u32| i128::from(*most) < integer.ty.max();
            let bound = library.max_length.filter(|_| is_bounded);
            bounds.extend(bound.filter(is_below_max).map(|most| format!("{name} <= {most}")));
            let least = least.filter(|&least| i128::from(least) > integer.ty.min());
            guesses.extend(match (least, most.filter(|it| bound.is_none() && is_below_max(it))) {
                (Some(least), Some(most)) => Some(format!("{least} <= {name} && {name} <= {most}")),
                (Some(least), None) => Some(format!("{name} >= {least}")),
                (None, most) => most.map(|most| format!("{name} <= {most}")),
            });
        }
        let guesses = guesses.into_iter().map(|text| Condition { text, basis: Basis::Guess });
        guesses
            .chain(bounds.into_iter().map(|text| Condition { text, basis: Basis::Bound }))
            .collect()
    }

    /// The condition that keeps the length of a prefix within the only buffer of a function without an object.
    fn prefix_bound(&self, at: usize) -> Option<String> {
        let name = self.function.params[at].name;
        let length = self
            .roles
            .iter()
            .positions(|role| *role == Role::Length)
            .filter(|&it| self.function.params[it].ty.is_number())
            .exactly_one()
            .ok()?;
        let is_prefix = self.roles[at] == Role::Value
            && self.object.is_none()
            && self.has(at, &[Use::Offset])
            && Name::new(name).is_length();
        is_prefix.then(|| format!("{name} <= {}", self.function.value_of(length)))
    }

    /// The usual values of an integer, of which a condition may be stated.
    fn range(&self, at: usize, is_stated: bool) -> Range {
        if self.roles[at] == Role::Length {
            return Range { least: self.is_capacity(at).then_some(1), ..Range::default() };
        }
        let param = &self.function.params[at];
        let name = Name::new(param.name);
        let integer = param.ty.standard_integer().expect("the caller has tested it");
        let is_tested = is_stated || self.has(at, &[Use::Tested]);
        let is_quantity = integer.is_size
            || name.is_length()
            || name.is_position()
            || self.has(at, &[Use::AllocationSize]);
        let may_overflow = integer.ty.signed
            && integer.ty.bits > 16
            && self.has(at, &[Use::Arithmetic])
            && !self.has(at, &[Use::Masked]);
        let is_bit_index = self.has(at, &[Use::Masked]) && self.has(at, &[Use::Offset]);
        let is_positive = self.has(at, &[Use::Divisor])
            || is_quantity && self.is_constructor && !name.is_position() && !is_tested;
        if self.has(at, &[Use::ShiftCount])
            && !is_stated
            && !self.has(at, &[Use::Bounded])
            && !is_bit_index
        {
            Range { least: Some(1), most: Some(MAX_SHIFT), is_bounded: false }
        } else if is_quantity {
            Range { least: Some(is_positive.into()), most: None, is_bounded: true }
        } else if may_overflow && !is_tested || is_positive {
            Range { least: Some(is_positive.into()), most: Some(USUAL_LENGTH), is_bounded: true }
        } else {
            Range::default()
        }
    }

    /// Whether `length` is the size of the memory that a new object works in.
    fn is_capacity(&self, length: usize) -> bool {
        let is_storage = |at| {
            self.has(at, &[Use::Kept])
                && self.function.params[at].ty.target().is_some_and(|it| !it.qualifiers.constant)
        };
        self.is_constructor && self.measured_by(length).any(is_storage)
    }
}
