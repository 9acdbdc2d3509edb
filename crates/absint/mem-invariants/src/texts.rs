// SPDX-License-Identifier: Apache-2.0
//! The arrays of a class in which a string or a vector is expected.

use cfa::Scope;
use mem_tables::CharacterArray;
use mem_values::{Class, FieldId, Flags, Offsets, Place};
use numeric::Interval;
use serde::{Deserialize, Serialize};

use crate::{Heap, Kind};

/// The most member texts of a class. An object of a state has a bit for each.
const MAX_TEXTS: usize = u32::BITS as usize;

/// An array of characters that is a member or an element of the objects of a class.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct MemberText {
    /// The instances of the array, each as one element.
    pub place: Place,
    /// A field without bytes. Unless it has [`Flags::NO_TERMINATOR`], each instance has a zero byte, in all
    /// objects that are not private.
    pub status: FieldId,
}

impl MemberText {
    /// The distances of `offsets` from the starts of their instances; `None` unless all lie in an instance.
    pub fn positions(&self, offsets: Offsets) -> Option<Interval> {
        let Place { first, stride, bytes, .. } = self.place;
        if !offsets.range.leq(Interval::new(first.into(), (self.place.end() - 1).into())) {
            return None;
        }
        let mut positions = offsets.range - Interval::constant(first.into());
        if stride != 0 {
            let least = positions.low % i128::from(stride);
            let spread = if offsets.stride % i128::from(stride) == 0 {
                0
            } else {
                positions.high - positions.low
            };
            positions = Interval::new(least, least + spread);
        }
        (positions.high < bytes.into()).then_some(positions)
    }

    /// The last byte of each instance.
    pub fn last_bytes(&self) -> Place {
        let Place { first, last, bytes, .. } = self.place;
        Place { first: first + bytes - 1, last: last + bytes - 1, bytes: 1, ..self.place }
    }
}

impl Heap {
    /// The member texts of `class`. They are chosen at the first call after the class has got an object.
    pub fn member_texts(&mut self, class: Class) -> &[MemberText] {
        if self.class(class).texts.is_none() && !self.class(class).known_size().is_empty() {
            let places = self.character_arrays(class).into_iter().take(MAX_TEXTS);
            let texts = places
                .map(|place| MemberText { place, status: self.pseudo_field(class) })
                .collect();
            self.classes[class.index()].texts = Some(texts);
            self.initialise_texts(class);
        }
        self.class(class).known_texts()
    }

    fn character_arrays(&self, class: Class) -> Vec<Place> {
        let (data, all) = (self.class(class), &self.tables.character_arrays);
        let Some(size) =
            data.known_size().as_constant().filter(|_| self.has_fields() && !data.is_fixed)
        else {
            return Vec::new();
        };
        let arrays = match (data.kind, data.declared()) {
            (Kind::Declared, Some(object)) if class == Class::declared(object) => {
                all.of_object(object)
            }
            (Kind::Heap | Kind::Stack, _) => all.of_structures(size as u64),
            _ => &[],
        };
        let place = |&CharacterArray { offset, length, stride, count }| Place {
            last: offset + (count - 1) * stride,
            stride,
            ..Place::scalar(class, offset, length)
        };
        arrays
            .iter()
            .map(place)
            .filter(|place| i128::from(place.bytes) < size && i128::from(place.end()) <= size)
            .collect()
    }

    /// Marks the member texts of `class` that may have no zero byte at the start of the program.
    pub(crate) fn initialise_texts(&mut self, class: Class) {
        let Some(object) = self.class(class).declared() else { return };
        let is_static = self.module().objects[object.index()].scope == Scope::Global;
        for text in self.class(class).known_texts().to_vec() {
            if !is_static || self.initial_values(object, text.last_bytes()).flags != Flags::ZERO {
                self.add_initial_flags(text.status, Flags::NO_TERMINATOR);
            }
        }
    }

    /// Chooses a null pointer as the terminator of `class`, unless the class has had an object already.
    pub fn expect_vectors(&mut self, class: Class) {
        let data = &mut self.classes[class.index()];
        data.ends_with_null |= data.known_size().is_empty() && !data.is_vector;
    }
}
