// SPDX-License-Identifier: Apache-2.0
//! Array values: a default element and a finite set of exceptions.

use std::collections::BTreeMap;
use std::sync::Arc;

use test_assertions::test_assert;

use super::semantics::mask;

/// Up to this index width the default is normalised, since one array could have several. Wider
/// indices would need more entries than any model has.
const SMALL: u32 = 8;

/// A total map from bit-vectors to bit-vectors, compared extensionally.
#[derive(Clone, Eq, PartialEq, Ord, PartialOrd, Hash, Debug)]
pub struct ArrayValue {
    index: u32,
    element: u32,
    default: u128,
    /// The elements that differ from the default, by index.
    entries: Arc<BTreeMap<u128, u128>>,
}

impl ArrayValue {
    /// A constant array; `value` is truncated to the element width.
    pub fn constant(index: u32, element: u32, value: u128) -> Self {
        ArrayValue { index, element, default: value & mask(element), entries: Arc::default() }
    }

    /// The width of the indices.
    pub(crate) fn index_width(&self) -> u32 {
        self.index
    }

    /// The width of the elements.
    pub fn element_width(&self) -> u32 {
        self.element
    }

    /// The element at indices that have no entry.
    pub(crate) fn default_element(&self) -> u128 {
        self.default
    }

    /// The element at an index.
    pub fn get(&self, index: u128) -> u128 {
        self.entries.get(&(index & mask(self.index))).copied().unwrap_or(self.default)
    }

    /// The array updated at one index.
    #[must_use]
    pub fn with(mut self, index: u128, value: u128) -> Self {
        let (index, value) = (index & mask(self.index), value & mask(self.element));
        if self.index <= SMALL && index == mask(self.index) && value != self.default {
            // The last element is the default.
            let old = self.default;
            let rest: BTreeMap<u128, u128> =
                (0..index).map(|i| (i, self.get(i))).filter(|e| e.1 != value).collect();
            test_assert!(self.get(index) == old, "the last element was the default");
            self.default = value;
            self.entries = Arc::new(rest);
            return self;
        }
        if value == self.get(index) {
            return self;
        }
        let entries = Arc::make_mut(&mut self.entries);
        if value == self.default {
            entries.remove(&index);
        } else {
            entries.insert(index, value);
        }
        self
    }

    /// The entries that differ from the default, by index.
    pub(crate) fn entries(&self) -> impl Iterator<Item = (u128, u128)> + '_ {
        self.entries.iter().map(|(&i, &v)| (i, v))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_maps_are_equal_values() {
        let a = ArrayValue::constant(1, 8, 3).with(0, 7);
        let b = ArrayValue::constant(1, 8, 7).with(1, 3);
        let c = ArrayValue::constant(1, 8, 0).with(1, 3).with(0, 7);
        assert_eq!(a, b);
        assert_eq!(a, c);
        let d = ArrayValue::constant(62, 32, 0).with(5, 1).with(6, 2).with(5, 0);
        assert_eq!(d, ArrayValue::constant(62, 32, 0).with(6, 2));
        assert_eq!((d.get(5), d.get(6)), (0, 2));
    }
}
