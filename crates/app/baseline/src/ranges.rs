// SPDX-License-Identifier: Apache-2.0
//! The ranges of the values at a check, and when they have become worse.
//!
//! A person who accepts `table[i]` relies on what is known there, such as `index 0..9 length 8`. If
//! the table shrinks or the index gets further values, the line has to be read again.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use itertools::Itertools;
use serde::{Deserialize, Serialize};

/// From this magnitude on, a bound comes from a type and not from the program, and so is left out.
const UNBOUNDED: i128 = 1 << 30;

/// A number on which a check depends.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Quantity {
    /// The subscript of an array.
    Index,
    /// The number of elements of the array.
    Length,
    /// The offset of an access in its object, in bytes.
    Offset,
    /// The number of bytes that are accessed.
    Bytes,
    /// The size of the object, in bytes.
    Size,
    /// The only operand of an operator.
    Operand,
    /// The first of two operands.
    Left,
    /// The second of two operands.
    Right,
}

impl Quantity {
    const NAMED: [(Self, &str); 8] = [
        (Self::Index, "index"),
        (Self::Length, "length"),
        (Self::Offset, "offset"),
        (Self::Bytes, "bytes"),
        (Self::Size, "size"),
        (Self::Operand, "operand"),
        (Self::Left, "left"),
        (Self::Right, "right"),
    ];

    fn name(self) -> &'static str {
        Self::NAMED[self as usize].1
    }

    /// Whether the quantity is the size of an object, so that a larger value is safer.
    fn is_capacity(self) -> bool {
        matches!(self, Self::Length | Self::Size)
    }
}

/// An inclusive interval within ±[`UNBOUNDED`], written as `8`, `0..9`, `..9` or `0..`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Range {
    low: i128,
    high: i128,
}

impl Range {
    const ALL: Self = Self { low: -UNBOUNDED, high: UNBOUNDED };

    fn new(low: i128, high: i128) -> Self {
        Self { low: low.clamp(-UNBOUNDED, UNBOUNDED), high: high.clamp(-UNBOUNDED, UNBOUNDED) }
    }

    /// By how much both bounds have risen. A missing upper bound does not count.
    fn least_growth(self, later: Self) -> i128 {
        let mut growth = later.low - self.low;
        if later.high < UNBOUNDED {
            growth = growth.min(later.high - self.high);
        }
        growth.max(0)
    }

    fn parse(text: &str) -> Option<Self> {
        let (low, high) = text.split_once("..").unwrap_or((text, text));
        let bound =
            |text: &str, missing| if text.is_empty() { Some(missing) } else { text.parse().ok() };
        Some(Self::new(bound(low, -UNBOUNDED)?, bound(high, UNBOUNDED)?))
    }
}

impl fmt::Display for Range {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.low > -UNBOUNDED, self.high < UNBOUNDED) {
            (true, true) if self.low == self.high => write!(f, "{}", self.low),
            (true, true) => write!(f, "{}..{}", self.low, self.high),
            (true, false) => write!(f, "{}..", self.low),
            (false, true) => write!(f, "..{}", self.high),
            (false, false) => f.write_str(".."),
        }
    }
}

/// The ranges at one check, displayed and parsed as `index 0..9 length 8`.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Ranges(BTreeMap<Quantity, Range>);

impl Ranges {
    /// Creates ranges from quantities with their least and greatest values.
    pub fn new(bounds: impl IntoIterator<Item = (Quantity, i128, i128)>) -> Self {
        let ranges =
            bounds.into_iter().map(|(quantity, low, high)| (quantity, Range::new(low, high)));
        Self(ranges.filter(|(_, range)| *range != Range::ALL).collect())
    }

    /// Whether no quantity has a bound.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether the size of the object has a bound.
    pub fn has_size(&self) -> bool {
        self.capacity().is_some()
    }

    /// Whether the size of the object is known exactly.
    pub fn has_fixed_size(&self) -> bool {
        self.capacity().is_some_and(|(_, range)| range.low == range.high)
    }

    /// Whether the size of the object has an upper bound, so that any reduction of that bound can
    /// be detected.
    pub fn has_greatest_size(&self) -> bool {
        self.capacity().is_some_and(|(_, range)| range.high < UNBOUNDED)
    }

    fn capacity(&self) -> Option<(Quantity, Range)> {
        let mut all = self.0.iter().map(|(&quantity, &range)| (quantity, range));
        all.find(|(quantity, _)| quantity.is_capacity())
    }

    fn get(&self, quantity: Quantity) -> Range {
        self.0.get(&quantity).copied().unwrap_or(Range::ALL)
    }

    /// How `later` is worse, as in "length was 8, and is now 4"; `None` if it is not.
    ///
    /// An object is worse if it is smaller, and any other quantity if its range includes new
    /// values. An access may grow by as much as its object has; if the size is a range, the smaller
    /// increase of its two bounds counts.
    pub fn regression(&self, later: &Self) -> Option<String> {
        let capacity = self.capacity();
        let mut room = capacity.map_or(0, |(quantity, old)| old.least_growth(later.get(quantity)));
        for (&quantity, old) in &self.0 {
            let new = later.get(quantity);
            let is_worse = if quantity.is_capacity() {
                new.low < old.low || new.high < old.high
            } else {
                room -= (new.high - old.high).max(0);
                // An access that starts earlier is worse only if it starts before its object.
                let least = if capacity.is_some() { old.low.min(0) } else { old.low };
                room < 0 || new.low < least
            };
            if is_worse {
                let now = if new == Range::ALL { "not known".into() } else { new.to_string() };
                return Some(format!("{} was {old}, and is now {now}", quantity.name()));
            }
        }
        None
    }
}

impl fmt::Display for Ranges {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut parts =
            self.0.iter().map(|(quantity, range)| format!("{} {range}", quantity.name()));
        f.write_str(&parts.join(" "))
    }
}

impl FromStr for Ranges {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut words = text.split_whitespace();
        let mut ranges = BTreeMap::new();
        while let Some(name) = words.next() {
            let quantity = Quantity::NAMED.iter().find(|(_, known)| *known == name);
            let range = words.next().and_then(Range::parse);
            let (Some(&(quantity, _)), Some(range)) = (quantity, range) else {
                return Err(format!(
                    "'{text}' is no list of ranges, such as `index 0..9 length 8`"
                ));
            };
            ranges.insert(quantity, range);
        }
        Ok(Self(ranges))
    }
}

impl TryFrom<String> for Ranges {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl From<Ranges> for String {
    fn from(ranges: Ranges) -> Self {
        ranges.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_worse(old: &str, new: &str) -> bool {
        let [old, new] = [old, new].map(|text| text.parse::<Ranges>().unwrap());
        old.regression(&new).is_some()
    }

    #[test]
    fn a_smaller_object_further_values_and_lost_bounds_are_worse() {
        assert!(is_worse("index ..7 length 8", "index ..3 length 4"));
        assert!(is_worse("size 0..64", "size 0..32"));
        assert!(is_worse("index 0..8 length 8", "index -1..8 length 16"));
        assert!(is_worse("offset 0..8 bytes 4 size 8", "offset 0..16 bytes 8 size 16"));
        assert!(is_worse("left 0..9", ""));
    }

    #[test]
    fn fewer_values_and_an_index_that_grows_with_its_array_are_not() {
        assert!(!is_worse("index 0.. length 8", "index 1..9 length 8"));
        assert!(!is_worse("index ..7 length 8", "index ..15 length 16"));
        assert!(!is_worse("", "size 1"));
    }

    #[test]
    fn an_offset_may_grow_only_as_much_as_each_size_does() {
        assert!(is_worse("offset 0..8 bytes 1 size 8", "offset 0..16 bytes 1 size 8..64"));
        assert!(is_worse("offset 0..16 bytes 1 size 8..16", "offset 0..24 bytes 1 size 16"));
        assert!(!is_worse("offset 0..8 bytes 1 size 8", "offset 0..16 bytes 1 size 16..64"));
        assert!(!is_worse("offset 0..8 bytes 1 size 8..", "offset 0..16 bytes 1 size 16.."));
    }

    #[test]
    fn the_bounds_of_types_are_left_out() {
        let (least, most) = (i32::MIN.into(), i32::MAX.into());
        let ranges = Ranges::new([(Quantity::Left, least, most), (Quantity::Right, 1, most)]);
        assert_eq!(ranges.to_string(), "right 1..");
        assert_eq!("right 1..".parse(), Ok(ranges));
    }
}
