// SPDX-License-Identifier: Apache-2.0
//! The memory of the object-level IR: separate objects, whose bytes carry provenance.

use std::collections::BTreeMap;

use cfa::IntTy;
use rustc_hash::FxHashMap;

const CHUNK: u64 = 64;

/// What a value may point to.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Provenance {
    /// Nothing: it is a number.
    #[default]
    None,
    /// The object with this index.
    Object(u32),
    /// Whatever is at its address: it is an input, or results from integer arithmetic on a pointer.
    ByAddress,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Value {
    pub(crate) number: i128,
    pub(crate) provenance: Provenance,
    /// The mask of the bits that are computed from unspecified padding.
    pub(crate) padding: i128,
}

impl Value {
    pub(crate) fn number(number: i128) -> Self {
        Self { number, ..Self::default() }
    }

    /// The byte with an index, counted from the least significant one.
    pub(crate) fn byte(self, index: u32) -> Byte {
        let [number, padding] = [self.number, self.padding].map(|bits| (bits >> (8 * index)) as u8);
        Byte { number, padding, provenance: self.provenance }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Kind {
    Declared,
    Stack,
    Heap,
    Stream,
}

/// One lifetime of an object.
pub(crate) struct Object {
    pub(crate) address: u64,
    /// The address under which the counterexample lists its initial contents.
    pub(crate) listed_at: u64,
    pub(crate) size: u64,
    pub(crate) kind: Kind,
    pub(crate) is_live: bool,
    pub(crate) is_constant: bool,
    /// Its contents, if it is a constant table.
    pub(crate) table: Option<std::sync::Arc<cfa::Table>>,
    /// Whether its unwritten bytes are 0.
    is_zeroed: bool,
    chunks: FxHashMap<u64, Box<[Option<Byte>; CHUNK as usize]>>,
}

/// A byte of a [`Value`].
#[derive(Clone, Copy, Default)]
pub(crate) struct Byte {
    number: u8,
    padding: u8,
    provenance: Provenance,
}

/// A range within a live object.
#[derive(Clone, Copy)]
pub(crate) struct Range {
    pub(crate) object: usize,
    pub(crate) offset: u64,
}

pub(crate) struct Objects<'c> {
    pub(crate) all: Vec<Object>,
    /// The latest object at each address.
    by_address: BTreeMap<u64, usize>,
    /// The contents of uninitialised memory.
    initial: &'c BTreeMap<u64, u8>,
    /// The provenance of those, and of all other inputs.
    pub(crate) input_provenance: Provenance,
}

impl<'c> Objects<'c> {
    pub(crate) fn new(initial: &'c BTreeMap<u64, u8>) -> Self {
        Self {
            all: Vec::new(),
            by_address: BTreeMap::new(),
            initial,
            input_provenance: Provenance::ByAddress,
        }
    }

    /// Starts a lifetime, and returns the index of the object.
    pub(crate) fn create(&mut self, address: u64, size: u64, kind: Kind) -> usize {
        self.by_address.insert(address, self.all.len());
        self.all.push(Object {
            address,
            listed_at: address,
            size,
            kind,
            is_live: true,
            is_constant: false,
            table: None,
            is_zeroed: false,
            chunks: FxHashMap::default(),
        });
        self.all.len() - 1
    }

    pub(crate) fn end_lifetime(&mut self, object: usize) {
        self.all[object].is_live = false;
        self.all[object].chunks = FxHashMap::default();
    }

    /// A pointer to the start of an object.
    pub(crate) fn pointer(&self, object: usize) -> Value {
        let provenance = Provenance::Object(object as u32);
        Value { number: self.all[object].address.into(), provenance, padding: 0 }
    }

    /// The object of a pointer, live or not, and the offset in it.
    pub(crate) fn locate(&self, pointer: Value) -> Option<(usize, i128)> {
        let offset = |object: usize| pointer.number - i128::from(self.all[object].address);
        let object = match pointer.provenance {
            Provenance::None => return None,
            Provenance::Object(object) => object as usize,
            Provenance::ByAddress => {
                let (_, &object) = self.by_address.range(..=pointer.number as u64).next_back()?;
                (offset(object) <= self.all[object].size.into()).then_some(object)?
            }
        };
        Some((object, offset(object)))
    }

    /// The start of `bytes` bytes at a pointer, if they may be accessed.
    pub(crate) fn range(&self, pointer: Value, bytes: i128, writes: bool) -> Option<Range> {
        let (index, offset) = self.locate(pointer)?;
        let object = &self.all[index];
        let is_valid = object.is_live
            && !(writes && object.is_constant)
            && 0 <= offset
            && offset + bytes <= object.size.into();
        is_valid.then_some(Range { object: index, offset: offset as u64 })
    }

    pub(crate) fn read(&self, range: Range, index: u64) -> Byte {
        let (object, at) = (&self.all[range.object], range.offset + index);
        if let Some(table) = &object.table {
            return Byte { number: table.bytes[at as usize], ..Byte::default() };
        }
        match object.chunks.get(&(at / CHUNK)).and_then(|chunk| chunk[(at % CHUNK) as usize]) {
            Some(byte) => byte,
            None if object.is_zeroed => Byte::default(),
            None => match self.initial.get(&(object.listed_at + at)) {
                Some(&number) => Byte { number, padding: 0, provenance: self.input_provenance },
                None => Byte::default(),
            },
        }
    }

    pub(crate) fn write(&mut self, range: Range, index: u64, byte: Byte) {
        let (chunks, at) = (&mut self.all[range.object].chunks, range.offset + index);
        let chunk = chunks.entry(at / CHUNK).or_insert_with(|| Box::new([None; CHUNK as usize]));
        chunk[(at % CHUNK) as usize] = Some(byte);
    }

    /// Makes a whole object uninitialised.
    pub(crate) fn forget(&mut self, object: usize) {
        self.all[object].chunks.clear();
        self.all[object].is_zeroed = false;
    }

    /// Sets a whole object to 0.
    pub(crate) fn clear(&mut self, object: usize) {
        self.all[object].chunks.clear();
        self.all[object].is_zeroed = true;
    }

    pub(crate) fn load(&self, range: Range, ty: IntTy) -> Value {
        let mut value = Value { provenance: self.read(range, 0).provenance, ..Value::default() };
        for index in 0..ty.bits / 8 {
            let byte = self.read(range, index.into());
            value.number |= i128::from(byte.number) << (8 * index);
            value.padding |= i128::from(byte.padding) << (8 * index);
            if byte.provenance != value.provenance {
                value.provenance = Provenance::ByAddress;
            }
        }
        Value { number: ty.wrap(value.number), padding: ty.wrap(value.padding), ..value }
    }

    pub(crate) fn store(&mut self, range: Range, ty: IntTy, value: Value) {
        for index in 0..ty.bits / 8 {
            self.write(range, index.into(), value.byte(index));
        }
    }
}
