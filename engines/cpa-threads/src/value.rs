// SPDX-License-Identifier: Apache-2.0
//! Sets of numbers and pointers.

use std::collections::BTreeMap;

use cfa::{ExprId, Exprs, IntTy, ObjectId, VarId};
use numeric::{Congruence, Interval};

use crate::objects::Renaming;
use crate::relations::{Linear, Meaning};

/// Identifies an abstract thread: the main thread, or all threads that are created under one call
/// stack.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug)]
pub(crate) struct ThreadName(pub(crate) u32);

impl ThreadName {
    pub(crate) const MAIN: Self = Self(0);
}

/// Identifies an abstract object: all objects of one declaration or allocation that have the same
/// sharing status. An object gets another name when it becomes shared.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct ObjectName(u32);

impl ObjectName {
    pub(crate) fn new(index: usize) -> Self {
        Self(index as u32)
    }

    pub(crate) fn index(self) -> usize {
        self.0 as usize
    }
}

/// An interval that contains every signed or unsigned 64-bit integer, and every offset.
const ALL_WORDS: Interval = Interval::new(-(1 << 64), 1 << 64);

/// The sums of `offsets` and `distances`. If a sum may wrap around, the result has all offsets, so
/// that widening stabilises.
pub(crate) fn displaced(offsets: Interval, distances: Interval) -> Interval {
    Some(offsets + distances).filter(|sums| sums.leq(ALL_WORDS)).unwrap_or(ALL_WORDS)
}

/// Whether an upper bound is a join or a widening, and with which thresholds.
#[derive(Clone, Copy)]
pub(crate) struct Widening<'t>(Option<&'t [i128]>);

impl<'t> Widening<'t> {
    pub(crate) const NONE: Self = Self(None);

    pub(crate) fn to(thresholds: &'t [i128]) -> Self {
        Self(Some(thresholds))
    }

    pub(crate) fn is_widening(self) -> bool {
        self.0.is_some()
    }

    /// Joins or widens two intervals of numbers that fit into a machine word.
    pub(crate) fn apply(self, old: Interval, new: Interval) -> Interval {
        self.within(ALL_WORDS, old, new)
    }

    /// Joins or widens two intervals of numbers of any magnitude.
    pub(crate) fn unbounded(self, old: Interval, new: Interval) -> Interval {
        self.within(Interval::TOP, old, new)
    }

    fn within(self, limits: Interval, old: Interval, new: Interval) -> Interval {
        match self.0 {
            None => old.join(new),
            Some(thresholds) => old.widen(new, thresholds, limits),
        }
    }
}

/// The greatest distance between two numbers of a range.
pub(crate) fn spread_of(range: Interval) -> i128 {
    range.high.saturating_sub(range.low)
}

/// A non-empty set of offsets in bytes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Offsets {
    pub(crate) range: Interval,
    pub(crate) class: Congruence,
    /// Where the offsets lie within the elements of an array, if their congruence class does not
    /// tell: `a[i].b[j]` stays within `b`.
    pub(crate) window: Option<Window>,
}

/// The offsets in a range plus any multiple of a positive stride.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Window {
    pub(crate) stride: i128,
    range: Interval,
}

impl Window {
    /// The offsets in `range` plus any multiple of `stride`; `None` if these cover all offsets.
    fn new(stride: i128, range: Interval) -> Option<Self> {
        if spread_of(range) >= stride - 1 {
            return None;
        }
        let start = Interval::constant(range.low - range.low.checked_rem_euclid(stride)?);
        Some(Self { stride, range: range - start })
    }
}

impl Offsets {
    pub(crate) fn exactly(offset: i128) -> Self {
        Self {
            range: Interval::constant(offset),
            class: Congruence::constant(offset),
            window: None,
        }
    }

    /// All offsets in a range.
    pub(crate) fn within(range: Interval) -> Self {
        range
            .as_constant()
            .map_or(Self { range, class: Congruence::TOP, window: None }, Self::exactly)
    }

    pub(crate) fn combine(self, other: Self, widening: Widening<'_>) -> Self {
        let (class, stride) = (self.class.join(other.class), self.stride_with(other));
        let window = stride.filter(|stride| class.modulus() % stride != 0).and_then(|stride| {
            Window::new(stride, self.in_window(stride)?.join(other.in_window(stride)?))
        });
        Self { range: widening.apply(self.range, other.range), class, window }
    }

    /// The size of the elements that either of two sets of offsets seems to run through.
    fn stride_with(self, other: Self) -> Option<i128> {
        let modulus = self.class.modulus().max(other.class.modulus());
        let stride = self.window.or(other.window).map_or(modulus, |window| window.stride);
        (stride > 0).then_some(stride)
    }

    /// A range that contains all these offsets, up to multiples of `stride`.
    fn in_window(self, stride: i128) -> Option<Interval> {
        match self.window {
            Some(window) if window.stride == stride => Some(window.range),
            _ if self.class.modulus() % stride == 0 => {
                Some(Interval::constant(self.class.residue().rem_euclid(stride)))
            }
            _ => Window::new(stride, self.range).map(|window| window.range),
        }
    }

    /// The sums of these offsets and the distances `by`.
    pub(crate) fn moved(self, by: Self) -> Self {
        let class = self.class + by.class;
        let stride = self.window.map_or(self.class.modulus(), |window| window.stride);
        let is_needed = stride > 0 && class.modulus() % stride != 0;
        let within = is_needed.then(|| self.in_window(stride)).flatten();
        let window = within.and_then(|within| Window::new(stride, within + by.range));
        Self { range: displaced(self.range, by.range), class, window }
    }

    /// The offsets of this set that lie in `range`; `None` if there are none.
    pub(crate) fn meet(self, range: Interval) -> Option<Self> {
        let Interval { mut low, mut high } = self.range.meet(range).non_empty()?;
        let (modulus, residue) = (self.class.modulus(), self.class.residue());
        if modulus > 0 {
            low += (residue - low).rem_euclid(modulus);
            high -= (high - residue).rem_euclid(modulus);
        }
        let range = Interval::new(low, high).non_empty()?;
        Some(range.as_constant().map_or(Self { range, ..self }, Self::exactly))
    }

    /// The distances from `other` to `self` at which accesses of `width` and `other_width` bytes overlap.
    pub(crate) fn overlap(self, width: i128, other: Self, other_width: i128) -> Option<Interval> {
        if let Some(stride) = self.stride_with(other)
            && let (Some(own), Some(others)) = (self.in_window(stride), other.in_window(stride))
        {
            let multiples =
                Self { range: Interval::TOP, class: Congruence::new(stride, 0), window: None };
            multiples.meet(Interval::new(1 - width, other_width - 1) + others - own)?;
        }
        let distances = Self {
            range: self.range - other.range,
            class: self.class + -other.class,
            window: None,
        };
        Some(distances.meet(Interval::new(1 - width, other_width - 1))?.range)
    }
}

/// What the address of an [`Anchor`] starts from.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum Root {
    Object(ObjectId),
    Variable(VarId),
}

/// An address that is named by the current values of variables, such as `p` or `&table[i]`. Two pointers
/// at known distances from one anchor point into the same element of the same object, whichever that is.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Anchor {
    pub(crate) root: Root,
    /// A subscript, with the size of an element.
    pub(crate) index: Option<(ExprId, i64)>,
}

impl Anchor {
    /// Whether the anchor depends on the value of `var`.
    pub(crate) fn mentions(&self, exprs: &Exprs, var: VarId) -> bool {
        self.root == Root::Variable(var)
            || self.index.is_some_and(|(index, _)| exprs.vars(index).contains(&var))
    }
}

#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub(crate) struct Value {
    /// The plain numbers that the value may be, which point to no object.
    pub(crate) numbers: Option<Interval>,
    /// The objects that the value may point to, each with its offsets.
    pub(crate) targets: BTreeMap<ObjectName, Offsets>,
    /// Whether the `numbers` may in fact be pointers to any object.
    pub(crate) is_opaque: bool,
    /// The thread that the value certainly identifies, if any.
    pub(crate) thread: Option<ThreadName>,
    /// The distances of the pointer in bytes from some anchors, the oldest anchor first. Empty for
    /// a value in memory.
    pub(crate) anchors: Vec<(Anchor, Interval)>,
    /// How the value depends on a term of the relations. For a value stored in a state, the
    /// relations record the dependence instead.
    pub(crate) linear: Option<Linear>,
}

impl Value {
    pub(crate) fn number(range: Interval) -> Self {
        Self { numbers: Some(range), ..Self::default() }
    }

    pub(crate) fn constant(number: i128) -> Self {
        Self::number(Interval::constant(number))
    }

    /// Any value of a type.
    pub(crate) fn any(ty: IntTy, is_opaque: bool) -> Self {
        Self { is_opaque, ..Self::number(Interval::of_type(ty)) }
    }

    pub(crate) fn of_truth(truth: Option<bool>) -> Self {
        truth.map_or(Self::number(Interval::BOOL), |truth| Self::constant(truth.into()))
    }

    pub(crate) fn pointer(object: ObjectName, offset: i128) -> Self {
        Self { targets: [(object, Offsets::exactly(offset))].into(), ..Self::default() }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.numbers.is_none() && self.targets.is_empty()
    }

    /// Whether the bits of the value may represent a pointer.
    pub(crate) fn may_be_address(&self) -> bool {
        self.is_opaque || !self.targets.is_empty()
    }

    pub(crate) fn is_zero(&self) -> bool {
        self.truth() == Some(false)
    }

    /// The numeric range of the value in `ty`, including the addresses that it may be.
    pub(crate) fn range(&self, ty: IntTy) -> Interval {
        let all = Interval::of_type(ty);
        let own = self.numbers.filter(|_| self.targets.is_empty());
        own.and_then(|range| range.meet(all).non_empty()).unwrap_or(all)
    }

    /// Whether the value is nonzero; `None` if both outcomes are possible.
    pub(crate) fn truth(&self) -> Option<bool> {
        match self.numbers.map(Interval::truth) {
            None => Some(true),
            Some(truth) => truth.filter(|&truth| truth || self.targets.is_empty()),
        }
    }

    /// The one object that the value points to, with the offsets; `None` if the value may be
    /// anything else.
    pub(crate) fn only_target(&self) -> Option<(ObjectName, Offsets)> {
        let (&object, &offsets) = self.targets.first_key_value()?;
        (self.numbers.is_none() && self.targets.len() == 1).then_some((object, offsets))
    }

    /// The oldest anchor from which the pointer has an exactly known distance, with that distance
    /// in bytes.
    pub(crate) fn exact_anchor(&self) -> Option<(Anchor, i128)> {
        self.anchors.iter().find_map(|&(anchor, distance)| Some((anchor, distance.as_constant()?)))
    }

    /// This value without its anchors and its linear expression, which values in memory do not
    /// keep.
    pub(crate) fn stored(&self) -> Self {
        Self { anchors: Vec::new(), linear: None, ..self.clone() }
    }

    pub(crate) fn linear_as(&self, meaning: Meaning) -> Option<Linear> {
        self.linear.filter(|linear| linear.meaning == meaning)
    }

    pub(crate) fn as_number(&self) -> Option<Linear> {
        self.linear_as(Meaning::Number).filter(|_| self.targets.is_empty())
    }

    /// A checked pointer plus some bytes.
    pub(crate) fn moved(&self, bytes: i128) -> Self {
        let (mut moved, distance) = (self.clone(), Interval::constant(bytes));
        moved.targets.values_mut().for_each(|it| *it = it.moved(Offsets::exactly(bytes)));
        moved.anchors.iter_mut().for_each(|(_, it)| *it = *it + distance);
        Self { linear: self.linear_as(Meaning::Offset).map(|it| it.plus(distance)), ..moved }
    }

    /// Restricts the numbers or the offsets of this value, as `meaning` selects, to `range`. `None`
    /// if nothing is left.
    pub(crate) fn within(&self, meaning: Meaning, range: Interval, ty: IntTy) -> Option<Self> {
        let mut value = self.clone();
        match (meaning, self.numbers) {
            (Meaning::Number, Some(numbers))
                if self.targets.is_empty() && !numbers.wrap(ty).leq(range) =>
            {
                value.numbers = numbers.wrap(ty).meet(range).non_empty();
            }
            (Meaning::Offset, _) => {
                let inside =
                    self.targets.iter().filter_map(|(&it, at)| Some((it, at.meet(range)?)));
                value.targets = inside.collect();
            }
            _ => {}
        }
        (!value.is_empty()).then_some(value)
    }

    pub(crate) fn rename(&mut self, renaming: &Renaming) {
        for (old, &new) in renaming {
            if let Some(offsets) = self.targets.remove(old) {
                let own = self.targets.entry(new).or_insert(offsets);
                *own = own.combine(offsets, Widening::NONE);
            }
        }
    }

    pub(crate) fn combine(&self, other: &Self, widening: Widening<'_>) -> Self {
        if self.is_empty() || other.is_empty() {
            return if self.is_empty() { other.clone() } else { self.clone() };
        }
        let mut targets = self.targets.clone();
        for (&object, &offsets) in &other.targets {
            let own = targets.entry(object).or_insert(offsets);
            *own = own.combine(offsets, widening);
        }
        let in_both = |&(anchor, own): &(Anchor, Interval)| {
            let &(_, distance) = other.anchors.iter().find(|(it, _)| *it == anchor)?;
            Some((anchor, widening.apply(own, distance)))
        };
        Self {
            numbers: match (self.numbers, other.numbers) {
                (Some(old), Some(new)) => Some(widening.apply(old, new)),
                (old, new) => old.or(new),
            },
            targets,
            is_opaque: self.is_opaque || other.is_opaque,
            thread: self.thread.filter(|_| self.thread == other.thread),
            anchors: self.anchors.iter().filter_map(in_both).collect(),
            linear: self.linear.filter(|_| self.linear == other.linear),
        }
    }
}
