// SPDX-License-Identifier: Apache-2.0
//! The contents of static objects at the start of the program.

use std::collections::BTreeMap;
use std::hash::Hash;

use cfa::{IntTy, Module, ObjectId, ObjectOp, Op, Scope};
use fixedbitset::FixedBitSet;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::flags::Flags;
use crate::hull::{Hull, Values};
use crate::targets::{Class, Place, TargetSets};

/// A number or address that a static initialiser stores.
#[derive(Clone, Copy, Debug)]
enum Scalar {
    Number(i128),
    Address(ObjectId, i64),
}

/// The contents of a static object at the start of the program.
#[derive(Default, Debug)]
pub struct InitialContents {
    /// The initialised scalars by offset, each with its size in bytes. Scalars do not overlap.
    scalars: BTreeMap<i64, (i64, Scalar)>,
    /// Whether all bytes outside `scalars` are zero.
    is_zeroed: bool,
    /// Whether later initialisers also write to the object.
    is_continued: bool,
}

impl InitialContents {
    /// Whether the object starts with a pointer to an object.
    pub fn has_addresses(&self) -> bool {
        self.scalars.values().any(|(_, scalar)| matches!(scalar, Scalar::Address(..)))
    }

    /// Whether no later initialiser writes to the object.
    pub fn is_complete(&self) -> bool {
        !self.is_continued
    }

    /// A value that identifies the contents, given a `name` for each object whose address they hold.
    pub fn description<N: Hash>(&self, name: impl Fn(ObjectId) -> N) -> impl Hash {
        let scalars = self.scalars.iter().map(|(offset, &(bytes, scalar))| match scalar {
            Scalar::Number(value) => (offset, bytes, value, None),
            Scalar::Address(object, at) => (offset, bytes, at.into(), Some(name(object))),
        });
        (Vec::from_iter(scalars), self.is_zeroed, self.is_continued)
    }
}

/// What a load from a static object gives at the start of the program.
#[derive(Clone, Copy, Debug)]
pub enum Element {
    /// This number, modulo the width of the load.
    Number(i128),
    /// A pointer to an object, at an offset in bytes.
    Address(ObjectId, i64),
    /// Numbers and parts of addresses.
    Fragments,
    /// Bytes that no initialiser sets.
    Unknown,
}

/// Gives access to the contents of all static objects at the start of the program.
#[derive(Clone, Copy)]
pub struct Initialisers<'a> {
    /// The module that declares the objects.
    pub module: &'a Module,
    /// The contents of those objects that have an initialiser.
    pub contents: &'a FxHashMap<ObjectId, InitialContents>,
}

impl Initialisers<'_> {
    /// Whether an object is constant, and its contents are known.
    pub fn is_fixed(&self, object: ObjectId) -> bool {
        let declared = &self.module.objects[object.index()];
        let is_complete = self.contents.get(&object).is_some_and(InitialContents::is_complete);
        declared.constant && (declared.table.is_some() || is_complete)
    }

    /// Whether `object` is constant, has known contents, and ends with a zero byte.
    pub fn is_fixed_string(&self, object: ObjectId) -> bool {
        let size = self.module.objects[object.index()].size as i64;
        size > 0 && self.is_fixed(object) && self.number(object, size - 1, 1) == Some(0)
    }

    /// The offset of the first zero byte of an object, if the bytes up to it are known.
    pub fn length(&self, object: ObjectId) -> Option<i128> {
        for offset in 0..self.module.objects[object.index()].size as i64 {
            if self.number(object, offset, 1)? == 0 {
                return Some(offset.into());
            }
        }
        None
    }

    /// The unsigned value of the `bytes` bytes at `offset` in `object`; `None` if a byte is unknown
    /// or part of an address.
    pub fn number(&self, object: ObjectId, offset: i64, bytes: i64) -> Option<i128> {
        if let Some(table) = &self.module.objects[object.index()].table {
            return table.read(offset as u64, IntTy { bits: 8 * bytes as u32, signed: false });
        }
        let (contents, mut sum) = (self.contents.get(&object)?, 0);
        for at in (offset..offset + bytes).rev() {
            let byte = match contents.scalars.range(..=at).next_back() {
                Some((&start, &(length, scalar))) if at < start + length => match scalar {
                    Scalar::Number(number) => number >> (8 * (at - start)) & 0xff,
                    Scalar::Address(..) => return None,
                },
                _ if contents.is_zeroed => 0,
                _ => return None,
            };
            sum = sum << 8 | byte;
        }
        Some(sum)
    }

    fn address(&self, object: ObjectId, offset: i64, sets: &mut TargetSets) -> Values {
        let size = self.module.objects[object.index()].size;
        let is_string = self.is_fixed_string(object) && offset < size as i64;
        let targets = sets.single(Class::declared(object), offset.into());
        Values {
            flags: if is_string { Flags::VALUE } else { Flags::VALUE | Flags::UNTERMINATED },
            hull: Hull { targets, room: i128::from(size) - i128::from(offset), ..Hull::EMPTY },
        }
    }

    /// The objects whose addresses `object` holds.
    pub fn addresses(self, object: ObjectId) -> impl Iterator<Item = ObjectId> {
        let scalars = self.contents.get(&object).into_iter().flat_map(|it| it.scalars.values());
        scalars.filter_map(|&(_, scalar)| match scalar {
            Scalar::Address(to, _) => Some(to),
            Scalar::Number(_) => None,
        })
    }

    /// The elements of `bytes` bytes at the ascending `offsets` in `object`. Of the equal elements
    /// after the last initialiser, only the first is listed.
    pub fn elements(
        self,
        object: ObjectId,
        offsets: impl Iterator<Item = i64>,
        bytes: i64,
    ) -> impl Iterator<Item = Element> {
        let declared = &self.module.objects[object.index()];
        let last = self.contents.get(&object).and_then(|it| it.scalars.last_key_value());
        let end = if declared.table.is_some() {
            i64::MAX
        } else {
            last.map_or(0, |(at, (bytes, _))| at + bytes)
        };
        let mut previous = -1;
        offsets
            .take_while(move |&offset| {
                offset + bytes <= declared.size as i64
                    && std::mem::replace(&mut previous, offset) < end
            })
            .map(move |offset| self.element(object, offset, bytes))
    }

    fn element(&self, object: ObjectId, offset: i64, bytes: i64) -> Element {
        let signed = IntTy { bits: 8 * bytes as u32, signed: true };
        if let Some(table) = &self.module.objects[object.index()].table {
            let scalar = table.scalars(offset as u64..(offset + bytes) as u64).next();
            if let Some((_, _, value)) = scalar.filter(|scalar| scalar.1.bits == signed.bits) {
                return Element::Number(value);
            }
        }
        let contents = self.contents.get(&object);
        match contents.and_then(|contents| contents.scalars.get(&offset)) {
            Some(&(length, Scalar::Number(value))) if length == bytes => Element::Number(value),
            Some(&(length, Scalar::Address(to, at))) if length == bytes => Element::Address(to, at),
            _ => match self.number(object, offset, bytes) {
                Some(value) => Element::Number(signed.wrap(value)),
                None if contents.is_some_and(|contents| contents.is_zeroed) => Element::Fragments,
                None => Element::Unknown,
            },
        }
    }

    fn values_at(
        &self,
        object: ObjectId,
        offset: i64,
        bytes: i64,
        sets: &mut TargetSets,
    ) -> Values {
        let mut values = match self.element(object, offset, bytes) {
            Element::Number(value) => return Values::constant(value),
            Element::Address(to, at) => return self.address(to, at, sets),
            Element::Fragments => Values::only(Flags::NUMBER),
            Element::Unknown => Values::only(Flags::WILD),
        };
        let scalars = self.contents.get(&object).map(|contents| &contents.scalars);
        for (_, (_, scalar)) in
            scalars.into_iter().flat_map(|it| it.range(offset - 7..offset + bytes))
        {
            if let &Scalar::Address(to, at) = scalar {
                let fragments = self.address(to, at, sets).fragmented(sets);
                values = values.join(&fragments, sets);
            }
        }
        values
    }

    /// The values that the elements of `place` in the static `object` have at the start of the
    /// program.
    pub fn values(&self, object: ObjectId, place: Place, sets: &mut TargetSets) -> Values {
        let declared = &self.module.objects[object.index()];
        let mut last = place.last.min(declared.size as i64 - place.bytes);
        let mut values = Values::NONE;
        if declared.table.is_none() {
            let Some(contents) = self.contents.get(&object) else {
                return Values::only(Flags::WILD);
            };
            // The rest of a large array need not be visited.
            let end = contents.scalars.last_key_value().map_or(0, |(at, (bytes, _))| at + bytes);
            last = last.min(end.max(place.first).saturating_add(place.stride));
        }
        let is_inside = |&offset: &i64| offset + place.bytes <= declared.size as i64;
        for offset in (Place { last, ..place }).elements().take_while(is_inside) {
            let element = self.values_at(object, offset, place.bytes, sets);
            values = values.join(&element, sets);
        }
        values
    }
}

/// The contents of the objects whose initialisers are constants. Their edges are added to `redundant`.
pub fn initial_contents(
    module: &Module,
    redundant: &mut FixedBitSet,
) -> FxHashMap<ObjectId, InitialContents> {
    let (exprs, leaving) = (&module.exprs, module.graph.leaving());
    let entry = module.funcs[module.main.index()].body.map(|body| body.entry);
    let mut found = FxHashMap::<ObjectId, (InitialContents, Vec<usize>)>::default();
    let (mut node, mut irregular) = (module.start, FxHashSet::default());
    while let &[at] = leaving.of(node.index())
        && Some(node) != entry
    {
        let edge = &module.graph.edges[at as usize];
        node = edge.dst;
        let (addr, bytes, value) = match (&edge.op, edge.op.as_object()) {
            (&Op::Store { addr, value, .. }, _) => {
                let address = exprs.as_address(value).map(|(to, at)| Scalar::Address(to, at));
                let bytes = i128::from(exprs.ty(value).bits / 8);
                (addr, Some(bytes), exprs.as_const(value).map(Scalar::Number).or(address))
            }
            (&Op::Zero { addr, size, .. }, _) => (addr, exprs.as_const(size), None),
            (_, Some(&(ObjectOp::Copy { to, .. } | ObjectOp::Fill { to, .. }))) => (to, None, None),
            (Op::Skip | Op::Assign { .. } | Op::Havoc { .. } | Op::Alloc { .. }, _) => continue,
            (_, Some(ObjectOp::StorageLive(_) | ObjectOp::StorageDead(_))) => continue,
            // The library sets itself up.
            (Op::Call { callee, args, .. }, _) if args.is_empty() && module.is_model(*callee) => {
                continue;
            }
            _ => break,
        };
        let Some((object, offset)) = exprs.as_address(addr) else { break };
        let (contents, edges) = found.entry(object).or_default();
        edges.push(at as usize);
        let size = i128::from(module.objects[object.index()].size);
        match (bytes, value) {
            (Some(bytes), Some(value)) if is_vacant(contents, offset, bytes as i64) => {
                contents.scalars.insert(offset, (bytes as i64, value));
            }
            (Some(bytes), None)
                if matches!(edge.op, Op::Zero { .. })
                    && (offset, bytes) == (0, size)
                    && contents.scalars.is_empty() =>
            {
                contents.is_zeroed = true;
            }
            _ => _ = irregular.insert(object),
        }
    }
    found.retain(|object, _| {
        !irregular.contains(object) && module.objects[object.index()].scope == Scope::Global
    });
    let mut contents = FxHashMap::default();
    for (object, (initial, edges)) in found {
        redundant.extend(edges);
        contents.insert(object, initial);
    }
    for at in module.startup_edges().into_iter().filter(|&at| !redundant.contains(at)) {
        let op = &module.graph.edges[at].op;
        if let (&(Op::Store { addr, .. } | Op::Zero { addr, .. }), _)
        | (_, Some(&(ObjectOp::Copy { to: addr, .. } | ObjectOp::Fill { to: addr, .. }))) =
            (op, op.as_object())
            && let Some(initial) =
                exprs.as_address(addr).and_then(|(object, _)| contents.get_mut(&object))
        {
            initial.is_continued = true;
        }
    }
    contents
}

fn is_vacant(contents: &InitialContents, offset: i64, bytes: i64) -> bool {
    let last = contents.scalars.range(..offset + bytes).next_back();
    last.is_none_or(|(&start, &(length, _))| start + length <= offset)
}
