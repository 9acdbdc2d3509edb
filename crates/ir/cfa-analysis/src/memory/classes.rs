// SPDX-License-Identifier: Apache-2.0
//! The abstract state of the points-to analysis: values, and classes of objects with their fields.

use std::collections::BTreeMap;

use num_integer::gcd;
use numeric::Congruence;
use petgraph::unionfind::UnionFind;

/// The abstract value of a variable or field. If it may be an address, its other values are not
/// tracked, since they are never dereferenced.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) struct Value {
    /// The class of the objects that the value may point into.
    pub(super) class: Option<usize>,
    /// The offset within the object, or the integer value read as signed; `None` is bottom.
    pub(super) at: Option<Congruence>,
    /// The class of the addresses from which the value may be computed as a number, such as a tag
    /// or a difference. It may point anywhere into that class if it is dereferenced after all.
    pub(super) derived: Option<usize>,
    /// The bits that may be set when the value is sign-extended.
    pub(super) bits: u64,
    /// Whether the value may be an input.
    pub(super) input: bool,
    /// Whether the value may be a non-zero integer that is no address.
    pub(super) number: bool,
    /// Whether the value may be an address that the program converted to an integer.
    pub(super) exposed: bool,
    /// Whether the value may be the sum of a number and an address that was converted to an
    /// integer. Unlike a pointer, such a sum may leave its object without undefined behaviour.
    pub(super) displaced: bool,
    /// Whether the value may be computed from a number and an address that was converted to an
    /// integer, even if it is a pointer again. The exclusive or of two addresses, as in a linked
    /// list, stays within their common class.
    pub(super) was_displaced: bool,
    /// Whether the value may be a pointer that the environment supplied.
    pub(super) unknown: bool,
    /// Whether the value may be a pointer that is made from a computed number without any
    /// provenance.
    pub(super) forged: bool,
}

impl Value {
    pub(super) fn number(at: Congruence) -> Self {
        let bits = if at.modulus() == 0 { at.residue() as u64 } else { u64::MAX };
        Value { at: Some(bounded(at)), bits, number: bits != 0, ..Value::default() }
    }

    /// Any number.
    pub(super) fn any_number() -> Self {
        Value { at: Some(Congruence::TOP), bits: u64::MAX, number: true, ..Value::default() }
    }

    pub(super) fn pointer(class: usize, offset: i64) -> Self {
        let at = Some(bounded(Congruence::constant(offset.into())));
        Value { class: Some(class), at, bits: u64::MAX, ..Value::default() }
    }

    /// A copy of the value with an unknown offset.
    #[inline]
    pub(super) fn somewhere(self) -> Self {
        Value { at: self.at.map(|_| Congruence::TOP), bits: u64::MAX, ..self }
    }
}

/// Weakens a congruence beyond 2^48 to a power of two, which holds despite wrap-around.
pub(super) fn bounded(at: Congruence) -> Congruence {
    if at.modulus().max(at.residue().abs()) <= 1 << 48 {
        at
    } else {
        at.modulo(1 << 16).modulo(at.residue())
    }
}

/// A field of a points-to class: a range of byte offsets that the program accesses in the class's
/// objects, with the abstract value stored there.
#[derive(Clone, Debug)]
pub(super) struct Field {
    pub(super) start: i64,
    pub(super) end: i64,
    /// Whether every access covers exactly this interval.
    pub(super) uniform: bool,
    pub(super) loaded: bool,
    /// Whether code outside the program may write the field, even if not all of its class.
    pub(super) external: bool,
    pub(super) content: Value,
}

/// A points-to class: objects that the analysis has unified because one pointer may refer to any of
/// them. The objects share one set of fields.
#[derive(Clone, Default, Debug)]
pub(super) struct Class {
    /// The period in bytes with which the fields repeat, as in an array: offsets are taken modulo
    /// this number. 0 if all access offsets are exact.
    pub(super) stride: u64,
    /// Pairwise disjoint fields, by their start.
    pub(super) fields: BTreeMap<i64, Field>,
    /// The alignment in bytes that all the class's objects have in every placement.
    pub(super) align: u64,
    /// Whether the environment supplies the initial contents of one of the class's objects.
    pub(super) external: bool,
    /// Whether one of the class's objects has constant contents in a table, and so holds numbers
    /// that no edge stores.
    pub(super) has_table: bool,
    /// Whether the class has several objects or allocation sites, whose layouts may differ.
    pub(super) unified: bool,
    /// Whether the class has dynamically allocated objects.
    pub(super) allocated: bool,
    /// Whether the program inspects the bits of addresses in the class.
    pub(super) inspected: bool,
}

/// Some bytes of an object: `length` of them at each of the `starts`.
#[derive(Clone, Copy)]
pub(super) struct Bytes {
    pub(super) starts: Congruence,
    pub(super) length: u64,
}

impl Bytes {
    pub(super) const ALL: Self = Self { starts: Congruence::TOP, length: 1 };
}

impl Class {
    /// The fields that may overlap some bytes.
    pub(super) fn overlapping(&self, bytes: Bytes) -> impl Iterator<Item = &Field> {
        let (starts, length) = (bytes.starts.modulo(self.stride.into()), i128::from(bytes.length));
        self.fields.values().filter(move |field| {
            let (distance, size) =
                (starts.residue() - i128::from(field.start), field.end - field.start);
            match starts.modulus() {
                0 => -length < distance && distance < size.into(),
                period => {
                    let distance = distance.rem_euclid(period);
                    distance < size.into() || period - length < distance
                }
            }
        })
    }
}

/// The points-to classes, as a union-find structure. Initially, each declared object is alone in
/// the class that has the object's index.
pub(super) struct Classes {
    sets: UnionFind<usize>,
    classes: Vec<Class>,
    /// The classes whose addresses the program inspects.
    inspected: Vec<usize>,
    /// Whether a class has been added to `inspected` since this flag was last cleared.
    pub(super) has_new_inspected: bool,
    /// Pending flows into fields: class, offset and value.
    deferred: Vec<(usize, i64, Value)>,
    /// The classes that have grown or were unified since this list was emptied.
    pub(super) changed: Vec<usize>,
}

impl Classes {
    pub(super) fn new(classes: Vec<Class>) -> Self {
        let sets = UnionFind::new(classes.len());
        Self {
            sets,
            classes,
            inspected: Vec::new(),
            has_new_inspected: false,
            deferred: Vec::new(),
            changed: Vec::new(),
        }
    }

    /// The representative of a class.
    pub(super) fn find(&self, class: usize) -> usize {
        self.sets.find(class)
    }

    /// The representatives of all classes.
    pub(super) fn roots(&self) -> Vec<usize> {
        (0..self.classes.len()).filter(|&class| self.find(class) == class).collect()
    }

    pub(super) fn get(&self, class: usize) -> &Class {
        &self.classes[self.find(class)]
    }

    /// Sets the flag of `class` that `flag` selects, and records the class as changed if the flag
    /// was clear.
    pub(super) fn set(&mut self, class: usize, flag: impl FnOnce(&mut Class) -> &mut bool) {
        let class = self.find(class);
        if !std::mem::replace(flag(&mut self.classes[class]), true) {
            self.changed.push(class);
        }
    }

    /// Records that the program inspects the bits of the addresses of a class.
    pub(super) fn inspect(&mut self, class: usize) {
        if !self.get(class).inspected {
            self.set(class, |class| &mut class.inspected);
            self.inspected.push(class);
            self.has_new_inspected = true;
        }
    }

    /// Unifies `class`, if given, with all classes whose address bits the program has inspected.
    /// Returns the resulting class; `None` if there is no class at all.
    pub(super) fn unify_with_inspected(&mut self, class: Option<usize>) -> Option<usize> {
        if let [all] = self.inspected[..] {
            return self.unify(class, Some(all));
        }
        let inspected = std::mem::take(&mut self.inspected).into_iter();
        let all = inspected.fold(None, |all, one| self.unify(all, Some(one)));
        self.inspected.extend(all);
        self.unify(class, all)
    }

    pub(super) fn join(&mut self, a: Value, b: Value) -> Value {
        let (at, input) = match (a.class, b.class) {
            (Some(_), None) => (a.at, a.input),
            (None, Some(_)) => (b.at, b.input),
            _ if a.at == b.at => (a.at, a.input || b.input),
            _ => {
                (a.at.into_iter().chain(b.at).reduce(|a, b| bounded(a.join(b))), a.input || b.input)
            }
        };
        Value {
            class: self.unify(a.class, b.class),
            at,
            derived: self.unify(a.derived, b.derived),
            bits: a.bits | b.bits,
            input,
            number: a.number || b.number,
            exposed: a.exposed || b.exposed,
            displaced: a.displaced || b.displaced,
            was_displaced: a.was_displaced || b.was_displaced,
            unknown: a.unknown || b.unknown,
            forged: a.forged || b.forged,
        }
    }

    /// Whether two abstract values differ after each class is replaced by its union-find
    /// representative.
    pub(super) fn differ(&self, a: Value, b: Value) -> bool {
        let canonical = |value: Value| Value {
            class: value.class.map(|class| self.find(class)),
            derived: value.derived.map(|class| self.find(class)),
            ..value
        };
        a != b && canonical(a) != canonical(b)
    }

    /// Merges the classes `a` and `b` with their fields, and returns the representative. If only
    /// one class is given, returns its representative; if neither, `None`.
    pub(super) fn unify(&mut self, a: Option<usize>, b: Option<usize>) -> Option<usize> {
        let (Some(a), Some(b)) = (a, b) else { return a.or(b).map(|class| self.find(class)) };
        let (a, b) = (self.find(a), self.find(b));
        if !self.sets.union(a, b) {
            return Some(a);
        }
        let root = self.find(a);
        let absorbed = if root == a { b } else { a };
        self.changed.push(absorbed);
        let other = std::mem::take(&mut self.classes[absorbed]);
        let class = &mut self.classes[root];
        // A large class absorbs many others, which rarely changes what its own accesses see.
        let flags = |class: &Class| (class.align, class.external, class.has_table, class.unified);
        let before = flags(class);
        class.align = class.align.min(other.align);
        class.external |= other.external;
        class.has_table |= other.has_table;
        class.allocated |= other.allocated;
        class.inspected |= other.inspected;
        class.unified = true;
        if flags(class) != before {
            self.changed.push(root);
        }
        let stride = gcd(class.stride, other.stride);
        self.set_stride(root, stride);
        for field in other.fields.into_values() {
            self.insert(root, field);
        }
        Some(root)
    }

    /// Creates or merges fields of `class` so that an access of `bytes` bytes at any of the offsets
    /// `at` lies within one field. Returns an offset in that field.
    pub(super) fn ensure_field(&mut self, class: usize, at: Congruence, bytes: u32) -> i64 {
        let class = self.find(class);
        let at = at.modulo(self.classes[class].stride.into());
        self.set_stride(class, u64::try_from(at.modulus()).expect("offsets are bounded"));
        let start = i64::try_from(at.residue()).expect("offsets are bounded");
        let (end, content) = (start + i64::from(bytes), Value::default());
        if let Some((_, field)) = self.classes[class].fields.range(..=start).next_back()
            && ((field.start, field.end) == (start, end) || !field.uniform && end <= field.end)
            && self.deferred.is_empty()
        {
            return field.start;
        }
        let field = Field { start, end, uniform: true, loaded: false, external: false, content };
        let start = self.insert(class, field);
        self.propagate();
        start
    }

    fn set_stride(&mut self, class: usize, stride: u64) {
        if self.classes[class].stride != stride {
            self.changed.push(class);
            self.classes[class].stride = stride;
            for field in std::mem::take(&mut self.classes[class].fields).into_values() {
                self.insert(class, field);
            }
        }
    }

    /// Inserts a field, merging all that it overlaps, and returns the start of the result.
    fn insert(&mut self, class: usize, mut field: Field) -> i64 {
        let Class { stride, fields, .. } = &mut self.classes[class];
        if *stride != 0 {
            let (stride, length) = (*stride as i64, field.end - field.start);
            field.start = field.start.rem_euclid(stride);
            field.end = field.start + length;
            if field.end > stride {
                (field.start, field.end, field.uniform) = (0, stride, false);
            }
        }
        // Each character of a string is a field, until a stride makes one field of them all.
        if let Some((&start, other)) = fields.range(..field.end).next_back()
            && start <= field.start
            && field.start < field.end
            && field.end <= other.end
            && (!other.uniform || field.uniform && (start, other.end) == (field.start, field.end))
            && (other.loaded || !field.loaded)
            && (other.external || !field.external)
        {
            self.deferred.push((class, start, field.content));
            return start;
        }
        let mut overlapped: Vec<Field> = Vec::new();
        while let Some((&start, other)) = fields.range(..field.end).next_back()
            && field.start < other.end
        {
            field.uniform &= other.uniform && (other.start, other.end) == (field.start, field.end);
            field.start = field.start.min(other.start);
            field.end = field.end.max(other.end);
            field.loaded |= other.loaded;
            field.external |= other.external;
            overlapped.extend(fields.remove(&start));
        }
        let shape =
            |field: &Field| (field.start, field.end, field.uniform, field.loaded, field.external);
        if !matches!(&overlapped[..], [only] if shape(only) == shape(&field)) {
            self.changed.push(class);
        }
        let start = field.start;
        if let Some(kept) = overlapped.pop() {
            let own = std::mem::replace(&mut field.content, kept.content);
            self.deferred.push((class, start, own));
        }
        fields.insert(start, field);
        self.deferred.extend(overlapped.into_iter().map(|other| (class, start, other.content)));
        start
    }

    /// The field of a class that contains an accessed offset.
    pub(super) fn field(&self, class: usize, offset: i64) -> &Field {
        let Class { stride, fields, .. } = self.get(class);
        let offset = offset.checked_rem_euclid(*stride as i64).unwrap_or(offset);
        fields.range(..=offset).next_back().expect("fields are never removed").1
    }

    fn field_mut(&mut self, class: usize, offset: i64) -> &mut Field {
        let class = self.find(class);
        let Class { stride, fields, .. } = &mut self.classes[class];
        let offset = offset.checked_rem_euclid(*stride as i64).unwrap_or(offset);
        fields.range_mut(..=offset).next_back().expect("fields are never removed").1
    }

    /// Records a load from a field, and returns the field's content.
    pub(super) fn load(&mut self, class: usize, offset: i64) -> Value {
        let field = self.field_mut(class, offset);
        // No edge depends on this flag.
        field.loaded = true;
        field.content
    }

    /// Records that code outside the program may write some bytes of a class.
    pub(super) fn write_externally(&mut self, class: usize, bytes: Bytes) {
        let fields = self.get(class).overlapping(bytes).filter(|field| !field.external);
        for start in Vec::from_iter(fields.map(|field| field.start)) {
            self.field_mut(class, start).external = true;
            self.changed.push(self.find(class));
        }
    }

    /// Joins a value into a field.
    pub(super) fn store(&mut self, class: usize, offset: i64, value: Value) {
        self.deferred.push((class, offset, value));
        self.propagate();
    }

    /// Models a `memcpy`: joins each field that overlaps the `size` bytes at the pointer `from`
    /// into the corresponding field at `to`. `size` is `None` if it is not constant.
    pub(super) fn copy(&mut self, to: Value, from: Value, size: Option<i128>) {
        let (Some((target, to)), Some((source, from))) =
            (to.class.zip(to.at), from.class.zip(from.at))
        else {
            return;
        };
        // Repeated shifts must not create fields without end.
        let may_shift = to != from && (size.is_none() || self.find(target) == self.find(source));
        let Class { stride, ref fields, .. } = *self.get(source);
        let filled = fields.values().filter(|field| field.content != Value::default());
        for field in Vec::from_iter(filled.cloned()) {
            let mut distance = Congruence::new(stride.into(), field.start.into()) + -from;
            let mut length = i128::from(field.end - field.start);
            if distance.modulus() == 0 {
                let start = distance.residue().max(0);
                length = (distance.residue() + length).min(size.unwrap_or(i128::MAX)) - start;
                distance = Congruence::constant(start);
            }
            if length > 0 {
                let at = if may_shift { Congruence::TOP } else { bounded(to + distance) };
                let start = self.ensure_field(target, at, length.try_into().unwrap_or(u32::MAX));
                self.store(target, start, field.content);
            }
        }
    }

    /// Propagates the deferred values into their fields.
    #[inline]
    pub(super) fn propagate(&mut self) {
        if !self.deferred.is_empty() {
            self.store_deferred();
        }
    }

    fn store_deferred(&mut self) {
        while let Some((class, offset, value)) = self.deferred.pop() {
            let old = self.field(class, offset).content;
            if value == old {
                continue;
            }
            let new = self.join(old, value);
            if self.differ(old, new) {
                self.changed.push(self.find(class));
                // The join may have merged the field with another.
                let field = self.field_mut(class, offset);
                if field.content == old {
                    field.content = new;
                } else {
                    self.deferred.push((class, offset, new));
                }
            }
        }
    }
}
