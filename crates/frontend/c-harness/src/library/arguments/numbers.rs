// SPDX-License-Identifier: Apache-2.0
//! The values of the numbers that measure no array. Most are unrestricted.

use itertools::Itertools;

use super::Planner;
use crate::library::DEFAULT_MAX_LENGTH;
use crate::library::conditions::Condition;
use crate::library::effects::Use;
use crate::library::knowledge::Basis;
use crate::names::Name;
use crate::roles::Role;
use crate::words;

/// The size in bytes of the elements of a generic container.
pub(super) const ELEMENT_SIZE: u32 = 4;
/// The greatest count by which the `int` 1 can be shifted to the left.
const MAX_SHIFT: u32 = 30;

impl Planner<'_, '_> {
    /// The one value of the size of an element, or of a flag that says whether to free.
    pub(super) fn constant(&self, at: usize) -> Option<u32> {
        let param = &self.function.params[at];
        let name = Name::new(param.name);
        let other_uses = [Use::Tested, Use::Offset, Use::Masked, Use::AllocationSize, Use::Kept];
        if !param.ty.is_number() || self.facts.answered.names.contains(param.name) {
            None
        } else if self.has(at, &[Use::ReleaseFlag]) && !self.has(at, &other_uses) {
            Some(1)
        } else {
            (name.has(words::ELEMENTS) && name.has(words::ELEMENT_SIZES)).then_some(ELEMENT_SIZE)
        }
    }

    /// The guessed ranges of the numbers, given the `conditions` that are known.
    pub(super) fn ranges(&self, conditions: &[Condition]) -> Vec<Condition> {
        let mut texts = Vec::new();
        for (at, param) in self.function.params.iter().enumerate() {
            let Some(integer) = param.ty.standard_integer() else { continue };
            if self.constant(at).is_some() || self.facts.answered.covers(param.name) {
                continue;
            }
            let (name, is_stated) =
                (param.name, conditions.iter().any(|it| it.mentions(param.name)));
            texts.extend(self.prefix_bound(at).filter(|_| !is_stated));
            let (least, most) = self.range(at, is_stated);
            let least = least.filter(|&least| i128::from(least) > integer.ty.min());
            let most = most.filter(|&most| i128::from(most) < integer.ty.max());
            texts.extend(match (least, most) {
                (Some(least), Some(most)) => Some(format!("{least} <= {name} && {name} <= {most}")),
                (Some(least), None) => Some(format!("{name} >= {least}")),
                (None, most) => most.map(|most| format!("{name} <= {most}")),
            });
        }
        texts.into_iter().map(|text| Condition { text, basis: Basis::Guess }).collect()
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

    /// The least and the greatest value of an integer, of which a condition may be stated.
    fn range(&self, at: usize, is_stated: bool) -> (Option<u32>, Option<u32>) {
        if self.roles[at] == Role::Length {
            return (self.is_capacity(at).then_some(1), None);
        }
        let param = &self.function.params[at];
        let (name, max_length) = (Name::new(param.name), self.context.library.max_length);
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
            (Some(1), Some(MAX_SHIFT))
        } else if is_quantity {
            (Some(is_positive.into()), max_length)
        } else if may_overflow && !is_tested || is_positive {
            (Some(is_positive.into()), Some(max_length.unwrap_or(DEFAULT_MAX_LENGTH)))
        } else {
            (None, None)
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
