// SPDX-License-Identifier: Apache-2.0
//! Abstract values: a number, or an object and an offset.

use std::sync::Arc;

use cfa::{IntTy, ObjectId};
use itertools::Itertools;
use num_integer::gcd;
use numeric::Interval;

use crate::form::{Form, Symbol};

/// An abstract object: a declared one, the most recent one of an allocation site, or all older ones
/// of a site (Balakrishnan and Reps, *Recency-Abstraction for Heap-Allocated Storage*, 2006).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Object(u32);

impl Object {
    /// The abstract object with this `index`. Declared objects are numbered first, followed by the
    /// most recent and the older objects of each allocation site.
    pub(crate) fn new(index: usize) -> Self {
        Self(u32::try_from(index).expect("fewer than 2^32 objects"))
    }

    pub(crate) fn declared(object: ObjectId) -> Self {
        Self::new(object.index())
    }

    pub(crate) fn index(self) -> usize {
        self.0 as usize
    }

    /// The older objects of the site whose most recent one this is.
    pub(crate) fn older(self) -> Self {
        Self(self.0 + 1)
    }

    /// The inverse of [`Object::older`].
    pub(crate) fn newer(self) -> Option<Self> {
        self.0.checked_sub(1).map(Self)
    }
}

/// A set of abstract objects.
#[derive(Clone, PartialEq, Eq, Hash, Default, Debug)]
pub(crate) struct Targets {
    /// The explicitly listed objects, in ascending order.
    listed: Option<Arc<[Object]>>,
    /// Whether the set has all objects, also those that the analysis has not seen.
    pub(crate) is_all: bool,
}

impl Targets {
    pub(crate) const ALL: Self = Self { listed: None, is_all: true };

    pub(crate) fn objects(&self) -> &[Object] {
        self.listed.as_deref().unwrap_or_default()
    }

    pub(crate) fn is_empty(&self) -> bool {
        !self.is_all && self.listed.is_none()
    }

    pub(crate) fn contains(&self, object: Object) -> bool {
        self.is_all || self.objects().binary_search(&object).is_ok()
    }

    pub(crate) fn is_subset(&self, other: &Self) -> bool {
        other.is_all || !self.is_all && self.objects().iter().all(|&object| other.contains(object))
    }

    pub(crate) fn intersects(&self, other: &Self) -> bool {
        (self.is_all && !other.is_empty()) || self.objects().iter().any(|&it| other.contains(it))
    }

    pub(crate) fn union(&self, other: &Self) -> Self {
        if other.is_subset(self) {
            self.clone()
        } else if self.is_subset(other) {
            other.clone()
        } else {
            self.objects().iter().chain(other.objects()).copied().collect()
        }
    }

    pub(crate) fn intersection(&self, other: &Self) -> Self {
        if self.is_all { other.clone() } else { self.filter(|object| other.contains(object)) }
    }

    /// The set without the listed objects that `keep` rejects. The set of all objects stays
    /// unchanged.
    pub(crate) fn filter(&self, keep: impl Fn(Object) -> bool) -> Self {
        if self.objects().iter().all(|&object| keep(object)) {
            return self.clone();
        }
        self.objects().iter().copied().filter(|&object| keep(object)).collect()
    }
}

impl FromIterator<Object> for Targets {
    fn from_iter<I: IntoIterator<Item = Object>>(objects: I) -> Self {
        let listed: Arc<[Object]> = objects.into_iter().sorted_unstable().dedup().collect();
        Self { listed: (!listed.is_empty()).then_some(listed), is_all: false }
    }
}

bitflags::bitflags! {
    /// What a pointer may be, other than a pointer to a live and writable target.
    #[derive(Clone, Copy, PartialEq, Eq, Hash, Default, Debug)]
    pub(crate) struct Flags: u8 {
        const NULL = 1;
        /// The pointer may be uninitialised.
        const INVALID = 1 << 1;
        /// The pointer may be a number, which may be the address of an exposed object.
        const NUMBER = 1 << 2;
        const FREED = 1 << 3;
        const OUT_OF_SCOPE = 1 << 4;
        /// The pointer may point to a read-only object.
        const CONSTANT = 1 << 5;

        const NO_OBJECT = Self::NULL.bits() | Self::INVALID.bits() | Self::NUMBER.bits();
        const DEAD = Self::FREED.bits() | Self::OUT_OF_SCOPE.bits();
    }
}

/// What a pointer may point to.
#[derive(Clone, PartialEq, Eq, Hash, Default, Debug)]
pub(crate) struct Pointee {
    /// The live objects that the pointer may point to.
    pub(crate) targets: Targets,
    pub(crate) flags: Flags,
}

impl Pointee {
    /// Any pointer. It needs no flag for numbers, since it has all objects at all offsets anyway.
    pub(crate) const ANY: Self =
        Self { targets: Targets::ALL, flags: Flags::all().difference(Flags::NUMBER) };

    /// Whether the analysis does not know where the pointer comes from: it may be made from a
    /// number, or may both point anywhere and be uninitialised.
    pub(crate) fn is_unknown(&self) -> bool {
        self.flags.contains(Flags::NUMBER)
            || self.targets.is_all && self.flags.contains(Flags::INVALID)
    }

    pub(crate) fn nothing(flags: Flags) -> Self {
        Self { targets: Targets::default(), flags }
    }

    pub(crate) fn join(&self, other: &Self) -> Self {
        Self { targets: self.targets.union(&other.targets), flags: self.flags | other.flags }
    }

    pub(crate) fn leq(&self, other: &Self) -> bool {
        other.flags.contains(self.flags) && self.targets.is_subset(&other.targets)
    }

    /// Whether the pointer may have an object, live or not.
    pub(crate) fn has_objects(&self) -> bool {
        !self.targets.is_empty() || self.flags.intersects(Flags::DEAD)
    }
}

/// The object of a value. Values with the same base have the same object, or are all null.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Base {
    /// The value is a number.
    None,
    Declared(Object),
    /// A symbol that the state describes by a [`Referent`].
    Symbol(Symbol),
}

/// What a state knows about a base.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Referent {
    pub(crate) pointee: Pointee,
    /// The size of the object in bytes, if there is one.
    pub(crate) size: Form,
    /// If this is set, the size is 0 for a null pointer and otherwise at least this. That ties a
    /// buffer which is allocated on demand to its capacity.
    pub(crate) least_size: Option<i128>,
}

impl Referent {
    pub(crate) fn new(pointee: Pointee, size: Form) -> Self {
        Self { pointee, size, least_size: None }
    }
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Value {
    pub(crate) base: Base,
    /// The number or the offset, modulo `2^bits`. It says nothing about a pointer without an object.
    pub(crate) form: Form,
    pub(crate) ty: IntTy,
    /// Whether an offset was added while the base may have been null. A null base then does not
    /// imply that the value is 0.
    pub(crate) is_displaced: bool,
    /// Whether the value is a number composed of flags or bit-fields, whose known bits joins should
    /// keep.
    pub(crate) is_packed: bool,
}

impl Value {
    pub(crate) fn number(form: Form, ty: IntTy) -> Self {
        Self::pointer(Base::None, form, ty)
    }

    pub(crate) fn constant(value: i128, ty: IntTy) -> Self {
        Self::number(Form::constant(value), ty)
    }

    pub(crate) fn pointer(base: Base, form: Form, ty: IntTy) -> Self {
        Self { base, form, ty, is_displaced: false, is_packed: false }
    }

    pub(crate) fn as_constant(&self) -> Option<i128> {
        self.form.as_constant().filter(|_| self.base == Base::None).map(|value| self.ty.wrap(value))
    }

    pub(crate) fn bytes(&self) -> i64 {
        (self.ty.bits / 8).into()
    }

    /// The type in which the form is compared: offsets are signed.
    pub(crate) fn form_type(&self) -> IntTy {
        IntTy { signed: self.ty.signed || self.base != Base::None, ..self.ty }
    }

    /// Whether all symbols were created before `first`.
    pub(crate) fn is_older(&self, first: Symbol) -> bool {
        self.form.is_older(first) && !matches!(self.base, Base::Symbol(base) if base >= first)
    }
}

/// The bounds to which a growing [`Hull`] is widened.
const THRESHOLDS: [i128; 9] =
    [-(1 << 31), -1, 0, 15, 255, 65_535, (1 << 31) - 1, (1 << 32) - 1, (1 << 63) - 1];

/// A set of values without symbols, which can describe many cells at once.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Hull {
    /// The numbers or offsets, modulo `2^bits`.
    pub(crate) range: Interval,
    /// All values are congruent to the lower bound of `range` modulo this stride; 0 for a constant.
    pub(crate) stride: i128,
    pub(crate) pointer: Option<PointerHull>,
}

#[derive(Clone, PartialEq, Debug)]
pub(crate) struct PointerHull {
    pub(crate) pointee: Pointee,
    pub(crate) size: Interval,
    /// A lower bound of the bytes from the pointer to the end of its object.
    pub(crate) room: i128,
}

impl Hull {
    pub(crate) fn numbers(range: Interval) -> Self {
        Self { range, stride: (range.low != range.high).into(), pointer: None }
    }

    /// What the values of the hull may point to when read as pointers. If there are no target
    /// objects, the hull's range and size are meaningless.
    fn pointee(&self) -> Pointee {
        match &self.pointer {
            Some(pointer) => pointer.pointee.clone(),
            None if self.range == Interval::constant(0) => Pointee::nothing(Flags::NULL),
            None => Pointee::nothing(Flags::NUMBER | Flags::NULL),
        }
    }

    fn objects(&self) -> Option<&PointerHull> {
        self.pointer.as_ref().filter(|pointer| pointer.pointee.has_objects())
    }

    pub(crate) fn join(&self, other: &Self) -> Self {
        let range = self.range.join(other.range);
        let stride = match self.range.lower().zip(other.range.lower()) {
            Some((ours, theirs)) => gcd(gcd(self.stride, other.stride), ours - theirs),
            None => 1,
        };
        if self.pointer.is_none() && other.pointer.is_none() {
            return Self { range, stride, pointer: None };
        }
        let pointee = self.pointee().join(&other.pointee());
        if let (Some(a), Some(b)) = (self.objects(), other.objects()) {
            let pointer =
                PointerHull { pointee, size: a.size.join(b.size), room: a.room.min(b.room) };
            return Self { range, stride, pointer: Some(pointer) };
        }
        let side = if self.objects().is_some() || other.pointer.is_none() { self } else { other };
        let pointer = side.pointer.as_ref().map(|old| PointerHull { pointee, ..*old });
        Self { pointer, ..*side }
    }

    /// Widens this hull to include `other`: growing bounds jump to fixed thresholds, so that
    /// repeated widening terminates.
    pub(crate) fn widen(&self, other: &Self) -> Self {
        let mut joined = self.join(other);
        if self.pointer.is_some() != joined.pointer.is_some() {
            return joined;
        }
        let range = self.range.widen(joined.range, &THRESHOLDS, Interval::TOP).join(joined.range);
        if range.low != joined.range.low {
            joined.stride = 1;
        }
        joined.range = range;
        if let (Some(old), Some(new)) = (&self.pointer, &mut joined.pointer) {
            new.size = old.size.widen(new.size, &[0, 1], Interval::NATURAL).join(new.size);
            if new.room < old.room {
                new.room =
                    [1, 0].into_iter().find(|&it| it <= new.room).unwrap_or(Interval::TOP.low);
            }
        }
        joined
    }

    pub(crate) fn leq(&self, other: &Self) -> bool {
        other.join(self) == *other
    }
}
