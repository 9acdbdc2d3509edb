// SPDX-License-Identifier: Apache-2.0
//! The heap without [`Layers::FIELDS`]: each unknown starts with its greatest value, so none grows.

use mem_values::{Class, Layers, Offsets, Target};
use numeric::Interval;

use crate::Heap;

impl Heap {
    /// Whether fields have invariants. Otherwise memory without a cell may hold anything.
    #[inline]
    pub fn has_fields(&self) -> bool {
        self.layers.contains(Layers::FIELDS)
    }

    /// Chooses the layers of a new heap.
    pub fn select_layers(&mut self, layers: Layers) {
        self.layers = layers;
        self.exposure.is_total = !self.has_fields() || self.tables.has_unchecked_output;
        if self.has_fields() {
            return;
        }
        // All others are made of fields.
        self.layers &= Layers::STRINGS;
        self.has_unanalysed_start = true;
        self.classes.iter_mut().for_each(|class| class.saturate(self.word));
        let offsets = Offsets::new(Interval::TOP, 1, 0).expect("there are such offsets");
        self.anywhere =
            self.sets.of(Class::ANONYMOUS.map(|class| Target { class, offsets }).into());
    }
}
