// SPDX-License-Identifier: Apache-2.0
//! Whether the lengths and strides that go with a pointer show that it is meant to leave its array.

use std::cmp::Ordering;

use c_sema::literals::string_of;

use crate::measures::{Clues, Ingredient, Measure, Part};
use crate::reaches::Reach;
use crate::structures::{Place, Structures};
use crate::uses::{Action, Use, Uses, literal_of};

/// How strongly a use points beyond its array.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Evidence {
    None,
    /// A number fits the layout, or may be made from the structure.
    Possible,
    /// A number is made from the structure.
    Certain,
}

/// An array and what lies around it. All numbers count bytes.
pub(crate) struct Layout<'l, 'a> {
    pub(crate) structures: &'l Structures<'a>,
    /// The place of a member; `None` for a row.
    pub(crate) place: Option<&'l Place<'a>>,
    pub(crate) size: u64,
    /// The size of an innermost element.
    pub(crate) unit: u64,
}

/// The value of `measure`, if it is sure to be a constant.
fn constant(measure: &Measure<'_>) -> Option<u64> {
    measure.iter().find_map(|it| match it.part {
        Part::Constant(value) if it.is_certain => Some(value),
        _ => None,
    })
}

pub(crate) fn is_constant(measure: &Measure<'_>) -> bool {
    constant(measure).is_some()
}

impl<'a> Layout<'_, 'a> {
    /// The reach of a member array with these `uses`.
    pub(crate) fn reach(&self, clues: &Clues<'_, 'a>, uses: &Uses<'a>) -> Reach {
        let mut evidence: Vec<Evidence> = Vec::new();
        for one in &uses.all {
            let literal =
                one.call.and_then(|(file, call)| literal_of(clues.program.units[file], call));
            let own = match (one.action, self.evidence(one)) {
                (Action::Text { is_written: true }, own)
                    if !self.may_write_fields(clues, literal, own) =>
                {
                    Evidence::None
                }
                (Action::Text { is_written: true }, _) => Evidence::Possible,
                (Action::Text { .. } | Action::Call { may_write_text: true, .. }, own) => {
                    own.min(Evidence::Possible)
                }
                (_, own) if one.is_distant || literal.is_some() => own.min(Evidence::Possible),
                (_, own) => own,
            };
            // A length also covers what the callee does with the pointer, unless that is a string.
            let is_covered = one.within.is_some_and(|call| evidence[call] == Evidence::Certain)
                && !matches!(one.action, Action::Text { .. });
            evidence.push(if is_covered { Evidence::Certain } else { own });
        }
        let judged = || {
            uses.all.iter().zip(&evidence).map(|(one, &own)| (one.action, own == Evidence::Certain))
        };
        let has_stride = judged().any(|it| it == (Action::Step, true));
        let is_meant = |(action, is_certain)| match action {
            Action::Step | Action::Call { .. } => true,
            Action::Access => is_certain || has_stride,
            Action::Bytes | Action::Text { .. } | Action::Escape => is_certain,
        };
        match evidence.iter().max() {
            Some(Evidence::Certain) if judged().all(is_meant) => Reach::Beyond,
            Some(Evidence::Certain | Evidence::Possible) => Reach::Doubtful,
            Some(Evidence::None) | None => Reach::Array,
        }
    }

    /// What one use shows by itself.
    pub(crate) fn evidence(&self, one: &Use<'a>) -> Evidence {
        let is_library = matches!(one.action, Action::Bytes | Action::Text { .. });
        let lengths = one.lengths.iter().map(|length| match self.of_length(length, one) {
            // A call with several numbers may have a stride among them.
            Evidence::Certain
                if self.is_wrong_size(length) && one.lengths.len() == 1 && one.call.is_some() =>
            {
                if is_library {
                    Evidence::None
                } else {
                    Evidence::Possible
                }
            }
            Evidence::Certain
                if (is_library || one.call.is_some() && one.lengths.len() == 1)
                    && self.ignores_offset(length) =>
            {
                Evidence::Possible
            }
            other => other,
        });
        let offsets = one.offsets.iter().flat_map(|it| it.iter()).map(|it| match it.part {
            Part::Factor(factor) if !one.is_distant && self.is_stride(factor) => Evidence::Possible,
            // The end of a member of bytes is the start of what follows it.
            Part::Constant(count)
                if one.action == Action::Bytes
                    && one.offsets.len() == 1
                    && it.is_certain
                    && self.unit == 1
                    && count == self.size =>
            {
                Evidence::Possible
            }
            _ => self.of_structure(it),
        });
        lengths.chain(offsets).max().unwrap_or(Evidence::None)
    }

    /// Whether `first`, the use in the expression that selects the array, has a subscript that may be meant to leave it.
    /// Compilers rely on such a subscript, so it is never sure to be harmless.
    pub(crate) fn exceeds_subscript(&self, first: &Use<'a>) -> bool {
        let is_all = |count: u64| {
            let bytes = count.saturating_mul(self.unit);
            bytes > self.size + self.unit
                && self.place.map_or(bytes.is_multiple_of(self.size), |it| {
                    it.outermost().1 == 0 && bytes == self.structures.size(it.outermost().0)
                })
        };
        let limits = first.lengths.iter().filter(|_| first.action == Action::Access);
        limits.clone().filter_map(constant).any(is_all)
            || limits
                .chain(&first.offsets)
                .flat_map(|it| it.iter())
                .any(|it| it.is_certain && self.of_structure(it) != Evidence::None)
    }

    fn of_length(&self, length: &Measure<'a>, one: &Use<'a>) -> Evidence {
        // The library counts bytes. Elsewhere a number may count elements.
        let units = [1, if one.action == Action::Bytes { 1 } else { self.unit }];
        let fits = |count: u64, test: fn(&Self, u64) -> bool| {
            !one.is_distant && units.iter().any(|&it| test(self, count.saturating_mul(it)))
        };
        // Where each measured member starts, compared with the array.
        let starts = length.iter().filter(|it| it.is_certain).filter_map(|it| match it.part {
            Part::Member(structure, offset) => Some(offset.cmp(&self.place?.offset_in(structure)?)),
            _ => None,
        });
        let is_sum_of_members = starts.clone().min() == Some(Ordering::Equal)
            && starts.clone().max() == Some(Ordering::Greater);
        let all = length.iter().map(|it| match it.part {
            Part::Constant(count) if fits(count, Self::is_extent) => {
                if is_sum_of_members {
                    Evidence::Certain
                } else {
                    Evidence::Possible
                }
            }
            Part::Prefix(count)
                if fits(count, |this, bytes| bytes == this.size || this.is_extent(bytes)) =>
            {
                Evidence::Possible
            }
            Part::Factor(factor) if !one.is_distant && self.is_stride(factor) => Evidence::Possible,
            _ => self.of_structure(it),
        });
        all.max().unwrap_or(Evidence::None)
    }

    /// What an ingredient shows that names a structure.
    fn of_structure(&self, ingredient: &Ingredient<'a>) -> Evidence {
        let Some(place) = self.place else { return Evidence::None };
        let own = if ingredient.is_certain { Evidence::Certain } else { Evidence::Possible };
        match ingredient.part {
            Part::Structure(id) if place.offset_in(id).is_some() => own,
            Part::Structure(id) if self.structures.contains(id, place.outermost().0) => {
                Evidence::Possible
            }
            Part::Distance(id, start) if place.offset_in(id).is_some() && start == place.name => {
                own
            }
            Part::Address(id, member)
                if place.offset_in(id).is_some() && member != Some(place.name) =>
            {
                Evidence::Possible
            }
            _ => Evidence::None,
        }
    }

    /// Whether `length` is the size of a structure, although the member is not its first one.
    fn is_wrong_size(&self, length: &Measure<'a>) -> bool {
        let mut levels = self.place.iter().flat_map(|it| &it.levels);
        let is_size = |&(id, offset): &(_, u64)| {
            offset > 0 && constant(length) == Some(self.structures.size(id))
        };
        levels.clone().any(is_size)
            && !levels.any(|&(id, offset)| {
                offset == 0 && constant(length) == Some(self.structures.size(id))
            })
    }

    /// Whether `length` is made from a structure in which the member is not the first one, and nothing makes up for that.
    fn ignores_offset(&self, length: &Measure<'a>) -> bool {
        let is_subtracted = |it: &Ingredient<'a>| {
            !it.is_certain && matches!(it.part, Part::Structure(_) | Part::Member(..))
        };
        let may_overrun = |id| {
            let exceeds = |offset: u64| {
                constant(length)
                    .is_none_or(|it| it.saturating_add(offset) > self.structures.size(id))
            };
            self.place.and_then(|it| it.offset_in(id)).is_some_and(|it| it > 0 && exceeds(it))
        };
        let is_too_long = |it: &Ingredient<'a>| {
            it.is_certain && matches!(it.part, Part::Structure(id) if may_overrun(id))
        };
        !length.iter().any(is_subtracted) && length.iter().any(is_too_long)
    }

    /// Whether `bytes` from the start of the array end with a later member, structure or row. One byte too many is
    /// rather a forgotten terminator.
    fn is_extent(&self, bytes: u64) -> bool {
        bytes > self.size + 1
            && self.place.map_or(bytes.is_multiple_of(self.size), |place| {
                let (outer, offset) = place.outermost();
                self.structures.has_end_at(outer, offset.saturating_add(bytes))
                    || bytes.is_multiple_of(self.structures.size(outer))
            })
    }

    /// Whether `count` bytes or elements lead to the same array in another structure, to a like member, or to another row.
    fn is_stride(&self, count: u64) -> bool {
        [count, count.saturating_mul(self.unit)].into_iter().any(|bytes| match self.place {
            Some(place) => {
                place.levels.iter().any(|&(id, _)| self.structures.size(id) == bytes)
                    || bytes == self.size
                        && self.size > self.unit
                        && self
                            .structures
                            .with_next(place)
                            .is_some_and(|[own, next]| own.ty == next.ty)
            }
            None => bytes.is_multiple_of(self.size),
        })
    }

    /// Whether a call of the library may be meant to write text to several members. `literal` is among its arguments,
    /// and `own` is the evidence of its lengths. In a text record, the next field may also overwrite a terminator, as
    /// after `sprintf(header.mode, "%08o", mode)`.
    fn may_write_fields(
        &self,
        clues: &Clues<'_, 'a>,
        literal: Option<&str>,
        own: Evidence,
    ) -> bool {
        let is_record =
            self.place.is_some_and(|it| self.structures.is_text_record(it.innermost().0));
        let is_fixed = |text: &str| {
            let units = string_of(text, clues.program.units[0].options());
            text.contains('%') && !text.contains("%s")
                || units.is_some_and(|(units, _)| self.is_extent(units.len() as u64 + 1))
        };
        match own {
            Evidence::Certain => true,
            Evidence::Possible => is_record || literal.is_some_and(|it| !it.contains('%')),
            Evidence::None => is_record && literal.is_some_and(is_fixed),
        }
    }
}
