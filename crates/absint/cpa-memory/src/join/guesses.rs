// SPDX-License-Identifier: Apache-2.0
//! The inequalities that a join tries, because later checks are likely to need them.
//!
//! In `for (i = 0; i < count; i++) *p++ = 0;` no operand of the join says that `p` stays within its object,
//! though that holds in both. A guess is kept only if it holds in both operands, so any guess is sound.

use cpa_core::domain::Detail;
use itertools::Itertools;
use mem_numbers::{Form, Guesses, Purpose};

use crate::facts::{Fact, Facts};
use crate::join::{Join, Side};
use crate::state::{Cell, Frame, Value};

/// The most distances between pointers for which a join looks for bounds.
const MAX_DISTANCES: usize = 6;
/// The distances in bytes by which a pointer is guessed to leave its object at most. Code that copies
/// in blocks overshoots a little, and a pointer within the greatest distance cannot wrap around.
const OVERSHOOTS: [i128; 3] = [0, 64, 1 << 53];
/// The number of bytes after a pointer that are guessed to lie within its string or object.
const LOOKAHEAD: i128 = 2;

impl Join<'_> {
    /// The guesses about the `frames`, facts and cells of the joined state.
    pub(super) fn guesses(&self, frames: &[Frame]) -> Guesses {
        Guesses {
            inequalities: self.bounds_of_cursors(frames),
            differences: self.distances(),
            thresholds: self.thresholds(frames),
        }
    }

    /// Inequalities that later checks are likely to need: a pointer lies within its object. If the
    /// length of its string is known, it lies within that, and so does the character that a loop reads
    /// at an index. That bounds a loop that copies the string into a buffer of this length.
    fn bounds_of_cursors(&self, frames: &[Frame]) -> Vec<Form> {
        let mut guesses = Vec::new();
        if matches!(self.purpose, Purpose::Inclusion(_)) || self.purpose.widenings() > Some(1) {
            return guesses;
        }
        let cells = self.matches.iter().map(|found| &found.cell.value);
        let values = frames.iter().flatten().map(|entry| &entry.1).chain(cells);
        for value in values.clone().filter(|value| value.form.as_constant().is_none()) {
            let Some(index) = value.object else { continue };
            let object = &self.objects[index.index()];
            let is_loop = matches!(self.purpose, Purpose::Widen(_));
            let end = object.terminator().or((!is_loop).then_some(object.room));
            guesses.extend(end.and_then(|end| value.form.minus(&end)));
            guesses.extend(object.before.plus(1, &value.form).map(|offset| offset.negated()));
        }
        if !matches!(self.purpose, Purpose::Widen(_)) {
            return guesses;
        }
        let is_index = |value: &&Value| value.object.is_none() && self.forms.has_moved(&value.form);
        for (object, pair) in self.objects.iter().zip(&self.pairs) {
            let (Some(end), Side::Object(own, shift)) = (object.terminator(), pair[1]) else {
                continue;
            };
            let is_read = |cell: &&Cell| cell.object == own && cell.value.bytes() == 1;
            let Some(last) = self.sides[1].cells.iter().rfind(is_read) else { continue };
            // The iteration has read at `start + index`, and then advanced the index by one.
            let excess = |index: &Value| {
                let earlier = self.forms.instance(1, &index.form)?.shifted(-1);
                let start = last.offset.minus(&shift)?.minus(&earlier)?;
                self.forms.translated(1, &start)?.0.plus(1, &index.form)?.minus(&end)
            };
            guesses.extend(values.clone().filter(is_index).filter_map(excess));
        }
        guesses
    }

    /// Orders between the values of the result, of the form `lesser - greater`, that the join tries to keep.
    /// With high effort, pointers lie within their objects and strings, and indices below sizes.
    fn thresholds(&self, frames: &[Frame]) -> Vec<Form> {
        let mut thresholds = Vec::new();
        if matches!(self.purpose, Purpose::Inclusion(_)) {
            return thresholds;
        }
        let cells = self.matches.iter().map(|found| &found.cell.value);
        let values = frames.iter().flatten().map(|entry| &entry.1).chain(cells);
        values.clone().for_each(|value| thresholds.extend(self.excess_of_element(value)));
        let values = values.copied();
        Facts::guess_thresholds(self, &values, &mut thresholds);
        if self.heap.detail < Detail::Modes {
            return thresholds;
        }
        let takes_bytes = self.purpose != Purpose::Merge || self.heap.tracks_shapes();
        let values = values.filter(|value| value.ty.bits > 8 || takes_bytes);
        let mut ends = Vec::new();
        Facts::list_indices(self, &mut ends);
        let ends = ends.into_iter().map(|end| (None, end));
        let values =
            Vec::from_iter(values.map(|value| (value.object, value.form)).chain(ends).unique());
        let is_merge = self.purpose == Purpose::Merge;
        for &(object, form) in &values {
            if form.as_constant().is_some() || is_merge && !self.forms.differs(&form) {
                continue;
            }
            if let Some(object) = object.map(|index| &self.objects[index.index()]) {
                for end in object.terminator().into_iter().chain([object.room]) {
                    thresholds.extend(
                        (0..=if is_merge { LOOKAHEAD } else { 1 })
                            .rev()
                            .filter_map(|ahead| form.shifted(ahead).minus(&end)),
                    );
                }
                for overshoot in OVERSHOOTS {
                    thresholds.extend(form.shifted(-overshoot).minus(&object.room));
                    thresholds.extend(form.shifted(overshoot).negated().minus(&object.before));
                }
            } else {
                thresholds.push(form.negated());
            }
            for (_, other) in values.iter().filter(|other| other.0 == object && other.1 != form) {
                // The constants that matter for a number are among its landmarks.
                if object.is_none() && other.as_constant().is_some() {
                    continue;
                }
                let Some(difference) = form.minus(other) else { continue };
                for order in [difference, difference.negated()] {
                    thresholds.extend([order.shifted(1), order]);
                }
            }
        }
        thresholds.into_iter().unique().collect()
    }

    /// If `pointer` moves over an array of elements larger than a byte, as the top of a stack does: by how
    /// many bytes its element reaches beyond the end of the object.
    fn excess_of_element(&self, pointer: &Value) -> Option<Form> {
        let (object, size) = (&self.objects[pointer.object?.index()], pointer.form.content());
        if size < 2 {
            return None;
        }
        pointer.form.shifted(size).minus(&object.room)
    }

    /// Differences between pointers in cells that point into the same object, as forms for which
    /// the join seeks bounds. Empty for inclusion tests and later widenings.
    fn distances(&self) -> Vec<Form> {
        if matches!(self.purpose, Purpose::Inclusion(_)) || self.purpose.widenings() > Some(0) {
            return Vec::new();
        }
        // Each form of a join has at most one symbol, so a distance with two needs variable offsets.
        let values = self.matches.iter().map(|found| &found.cell.value);
        let pointers = values.filter(|it| it.object.is_some() && it.form.as_constant().is_none());
        let pairs = pointers.array_combinations().filter(|[one, other]| one.object == other.object);
        let distances = pairs.filter_map(|[one, other]| one.form.minus(&other.form));
        distances.filter(|distance| distance.terms().len() > 1).take(MAX_DISTANCES).collect()
    }
}
