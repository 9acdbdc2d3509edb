// SPDX-License-Identifier: Apache-2.0
//! The memory of the object-level IR: separate objects, whose bytes carry provenance.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use cfa::{Fault, IntTy, MARGIN};

use crate::open_inputs::{InputId, Source};

const CHUNK: u64 = 64;

/// What a value may point to.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Provenance {
    /// Nothing: the value is a number.
    #[default]
    None,
    /// The object with this index.
    Object(u32),
    /// The value points to whatever is at its address, because it is an input or results from
    /// integer arithmetic on a pointer.
    ByAddress,
    /// The value is an [open input](crate::open_inputs), and its number means nothing.
    Input(InputId),
    /// The value is a byte that is not modelled. It becomes an open input when it is read.
    Unmodelled,
    /// The value is a thread identifier, whose number is that of the thread. An identifier may only
    /// be compared with another identifier.
    Thread,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Value {
    pub(crate) number: i128,
    pub(crate) provenance: Provenance,
    /// The mask of the bits that are computed from unspecified padding or, in an
    /// [`Execution`](crate::Execution), from anything uninitialised.
    pub(crate) poison: i128,
}

impl Value {
    pub(crate) fn number(number: i128) -> Self {
        Self { number, ..Self::default() }
    }

    /// Assembles a value of type `ty` from the bytes that `byte` gives for each index, least
    /// significant first. Bytes of different provenance yield `Provenance::ByAddress`.
    pub(crate) fn of_bytes(ty: IntTy, byte: impl Fn(u32) -> Byte) -> Self {
        let mut value = Self::default();
        for index in 0..ty.bits / 8 {
            let byte = byte(index);
            value.number |= i128::from(byte.number) << (8 * index);
            value.poison |= i128::from(byte.poison) << (8 * index);
            if index == 0 {
                value.provenance = byte.provenance;
            } else if byte.provenance != value.provenance {
                value.provenance = Provenance::ByAddress;
            }
        }
        Self { number: ty.wrap(value.number), poison: ty.wrap(value.poison), ..value }
    }

    /// The byte with an index, counted from the least significant one.
    pub(crate) fn byte(self, index: u32) -> Byte {
        let [number, poison] = [self.number, self.poison].map(|bits| (bits >> (8 * index)) as u8);
        let number = if let Provenance::Input(_) = self.provenance { index as u8 } else { number };
        Byte { number, poison, provenance: self.provenance }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Kind {
    Declared,
    Stack,
    Heap,
    Stream,
    /// The object comes from the environment or the C library.
    Supplied,
}

/// One run-time instance of an object, with its address, size, liveness and contents.
#[derive(Clone)]
pub(crate) struct Object {
    pub(crate) address: u64,
    /// The address under which the counterexample lists the object's initial contents.
    pub(crate) listed_at: u64,
    pub(crate) size: u64,
    pub(crate) kind: Kind,
    pub(crate) is_live: bool,
    pub(crate) is_constant: bool,
    /// The object's contents, if it is a constant table.
    pub(crate) table: Option<std::sync::Arc<cfa::Table>>,
    /// Whether the object's unwritten bytes are 0.
    pub(crate) is_zeroed: bool,
    /// Whether the object's unwritten bytes are marked as indeterminate, unless it is zeroed.
    pub(crate) is_poisoned: bool,
    /// Where the unwritten bytes come from, if the object is not zeroed and inputs are open.
    pub(crate) unwritten: Source,
    /// Whether only the C library declares the object.
    pub(crate) is_librarys: bool,
    chunks: BTreeMap<u64, Rc<[Option<Byte>; CHUNK as usize]>>,
    /// A hash of the object's state, once it has been computed; `None` if it depends on an open
    /// input or on whether a local is live.
    pub(crate) digest: OnceCell<Option<u128>>,
}

impl Object {
    /// The bytes that have been written, with their offsets, in ascending order.
    pub(crate) fn written_bytes(&self) -> impl Iterator<Item = (u64, Byte)> {
        self.chunks.iter().flat_map(|(&number, chunk)| {
            (number * CHUNK..).zip(chunk.iter()).filter_map(|(at, byte)| Some((at, (*byte)?)))
        })
    }
}

/// A byte of a [`Value`].
#[derive(Clone, Copy, Default)]
pub(crate) struct Byte {
    /// The value of the byte or, for an open input, the index of the byte in the input.
    pub(crate) number: u8,
    poison: u8,
    pub(crate) provenance: Provenance,
}

/// The start of an access: a live object and a byte offset in it. The length is not stored.
#[derive(Clone, Copy)]
pub(crate) struct Range {
    pub(crate) object: usize,
    pub(crate) offset: u64,
}

/// All objects. A clone shares each object with the original until one of the two changes it.
#[derive(Clone)]
pub(crate) struct Objects<'c> {
    pub(crate) all: Vec<Rc<Object>>,
    /// The latest object at each address.
    by_address: Rc<BTreeMap<u64, usize>>,
    /// The contents of uninitialised memory.
    initial: &'c BTreeMap<u64, u8>,
    /// The provenance of the contents of uninitialised memory, and of all other inputs.
    pub(crate) input_provenance: Provenance,
}

impl<'c> Objects<'c> {
    pub(crate) fn new(initial: &'c BTreeMap<u64, u8>) -> Self {
        Self {
            all: Vec::new(),
            by_address: Rc::default(),
            initial,
            input_provenance: Provenance::ByAddress,
        }
    }

    /// Starts a lifetime, and returns the index of the object.
    pub(crate) fn create(&mut self, address: u64, size: u64, kind: Kind) -> usize {
        Rc::make_mut(&mut self.by_address).insert(address, self.all.len());
        self.all.push(Rc::new(Object {
            address,
            listed_at: address,
            size,
            kind,
            is_live: true,
            is_constant: false,
            table: None,
            is_zeroed: false,
            is_poisoned: false,
            unwritten: Source::Uninitialised,
            is_librarys: false,
            chunks: BTreeMap::new(),
            digest: OnceCell::new(),
        }));
        self.all.len() - 1
    }

    /// A copy of an object at another address.
    pub(crate) fn create_copy(&mut self, original: &Object, address: u64) -> usize {
        let object = self.create(address, original.size, original.kind);
        *self.get_mut(object) = Object { address, digest: OnceCell::new(), ..original.clone() };
        object
    }

    /// Gives mutable access to an object. Copies the object first if another state shares it, and
    /// discards its cached hash.
    pub(crate) fn get_mut(&mut self, object: usize) -> &mut Object {
        let object = Rc::make_mut(&mut self.all[object]);
        object.digest.take();
        object
    }

    pub(crate) fn end_lifetime(&mut self, object: usize) {
        let object = self.get_mut(object);
        object.is_live = false;
        object.chunks.clear();
    }

    /// A pointer to the start of an object.
    pub(crate) fn pointer(&self, object: usize) -> Value {
        let provenance = Provenance::Object(object as u32);
        Value { number: self.all[object].address.into(), provenance, poison: 0 }
    }

    /// The object of a pointer, live or not, and the offset in it.
    pub(crate) fn locate(&self, pointer: Value) -> Option<(usize, i128)> {
        let offset = |object: usize| pointer.number - i128::from(self.all[object].address);
        let object = match pointer.provenance {
            Provenance::None
            | Provenance::Input(_)
            | Provenance::Unmodelled
            | Provenance::Thread => return None,
            Provenance::Object(object) => object as usize,
            Provenance::ByAddress => {
                let (_, &object) = self.by_address.range(..=pointer.number as u64).next_back()?;
                (offset(object) <= self.all[object].size.into()).then_some(object)?
            }
        };
        Some((object, offset(object)))
    }

    /// Checks a read, or a write if `writes`, of `bytes` bytes at `pointer`. Returns the object and
    /// offset, or the fault if the access is invalid.
    ///
    /// # Errors
    /// Why they may not be accessed.
    pub(crate) fn range(&self, pointer: Value, bytes: i128, writes: bool) -> Result<Range, Fault> {
        let Some((index, offset)) = self.locate(pointer) else {
            return Err(match pointer.provenance {
                Provenance::None if pointer.number < MARGIN => Fault::NullDereference,
                Provenance::None | Provenance::Input(_) => Fault::InvalidPointer,
                _ => Fault::UnknownPointer,
            });
        };
        let object = &self.all[index];
        if !object.is_live {
            let is_local = matches!(object.kind, Kind::Declared | Kind::Stack);
            Err(if is_local { Fault::UseAfterScope } else { Fault::UseAfterFree })
        } else if offset < 0 || offset + bytes > object.size.into() {
            Err(if writes { Fault::OutOfBoundsWrite } else { Fault::OutOfBoundsRead })
        } else if writes && object.is_constant {
            Err(Fault::WriteToConstant)
        } else {
            Ok(Range { object: index, offset: offset as u64 })
        }
    }

    /// A byte that has a value; `None` if it is uninitialised.
    pub(crate) fn defined(&self, range: Range, index: u64) -> Option<Byte> {
        let (object, at) = (&self.all[range.object], range.offset + index);
        if let Some(table) = &object.table {
            return Some(Byte { number: table.bytes[at as usize], ..Byte::default() });
        }
        let written = object.chunks.get(&(at / CHUNK)).and_then(|it| it[(at % CHUNK) as usize]);
        written.or(object.is_zeroed.then(Byte::default))
    }

    pub(crate) fn read(&self, range: Range, index: u64) -> Byte {
        self.defined(range, index).unwrap_or_else(|| {
            let object = &self.all[range.object];
            let poison = if object.is_poisoned { u8::MAX } else { 0 };
            match self.initial.get(&(object.listed_at + range.offset + index)) {
                Some(&number) => Byte { number, poison, provenance: self.input_provenance },
                None => Byte { poison, ..Byte::default() },
            }
        })
    }

    pub(crate) fn write(&mut self, range: Range, index: u64, byte: Byte) {
        let (chunks, at) = (&mut self.get_mut(range.object).chunks, range.offset + index);
        let chunk = chunks.entry(at / CHUNK).or_insert_with(|| Rc::new([None; CHUNK as usize]));
        Rc::make_mut(chunk)[(at % CHUNK) as usize] = Some(byte);
    }

    /// Makes a whole object uninitialised.
    pub(crate) fn forget(&mut self, object: usize) {
        let object = self.get_mut(object);
        object.chunks.clear();
        object.is_zeroed = false;
    }

    /// Sets a whole object to 0.
    pub(crate) fn clear(&mut self, object: usize) {
        self.forget(object);
        self.get_mut(object).is_zeroed = true;
    }

    pub(crate) fn load(&self, range: Range, ty: IntTy) -> Value {
        Value::of_bytes(ty, |index| self.read(range, index.into()))
    }

    pub(crate) fn store(&mut self, range: Range, ty: IntTy, value: Value) {
        for index in 0..ty.bits / 8 {
            self.write(range, index.into(), value.byte(index));
        }
    }
}
