// SPDX-License-Identifier: Apache-2.0
//! The live objects by address, and the shadow regions.

use std::collections::BTreeMap;
use std::rc::Rc;

use cfa::{AllocKind, Program, RegionId};
use rustc_hash::FxHashMap;
use thiserror::Error;

use crate::contents::{Byte, Contents};

/// The alignment of allocations, and the least gap between them, in bytes.
const ALIGNMENT: u64 = 16;
/// Addresses below this one count as null.
const NULL_PAGE: u64 = 256;
/// The end of a 64-bit address space. It leaves room for the gap after an object.
const LAST: u64 = u64::MAX - 2048;

/// Why an access to memory is not allowed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum AccessError {
    /// The address is 0 or close to it.
    #[error("access through a null pointer")]
    Null,
    /// The bytes belong to no live object.
    #[error("access outside of all objects")]
    Outside,
    /// The access starts in a live object but extends past the object's end.
    #[error("access across the end of an object")]
    Across,
    /// The access is outside the bounds of its base object.
    #[error("access beyond the end of an object")]
    Beyond,
    /// A write to a constant object.
    #[error("write to a constant object")]
    Constant,
    /// The operand of `free` is not the address of a live object made by an allocation.
    #[error("free of something that is no allocated object")]
    BadFree,
    /// The inputs chose an invalid address for an allocation.
    #[error("a new object cannot have this address")]
    BadAddress,
}

/// A live object.
#[derive(Clone)]
pub(crate) struct Object {
    pub(crate) size: u64,
    /// `None` for a declared object.
    pub(crate) allocation: Option<AllocKind>,
    is_constant: bool,
    /// Shared with snapshots until the object is written.
    pub(crate) contents: Rc<Contents>,
}

/// An address in a shadow region or, with `None`, in the memory of the program.
pub(crate) type Location = (Option<RegionId>, u64);

#[derive(Clone)]
pub(crate) struct Memory {
    pub(crate) objects: BTreeMap<u64, Object>,
    /// A shadow region is initially zero, and valid at every address.
    shadows: FxHashMap<RegionId, Rc<Contents>>,
    /// Whether constant objects have been initialised, and may no longer be written.
    pub(crate) is_sealed: bool,
    /// The ranges of all allocations, live or freed, whose addresses were inputs.
    placed: BTreeMap<u64, u64>,
    /// Where the next object begins by default.
    next: u64,
    /// The end of the last allocation at a default address.
    own_end: u64,
    /// Where the address space ends.
    top: u64,
    /// The approximate number of bytes that the contents occupy.
    pub(crate) footprint: usize,
    /// Counts the changes of the memory.
    pub(crate) version: u64,
}

impl Memory {
    pub(crate) fn new(program: &Program) -> Self {
        Memory {
            objects: BTreeMap::new(),
            shadows: FxHashMap::default(),
            is_sealed: false,
            placed: BTreeMap::new(),
            next: program.heap_start(),
            own_end: program.heap_start(),
            top: 1u64.checked_shl(program.machine.size_type().bits).unwrap_or(LAST),
            footprint: 0,
            version: 0,
        }
    }

    /// Starts the lifetime of a declared object.
    pub(crate) fn declare(&mut self, object: &cfa::Object) {
        let mut contents = Contents::filled_with(Byte::Unwritten);
        let bytes = object.table.iter().flat_map(|table| &table.bytes);
        contents.write(0, bytes.map(|&byte| Byte::Known(byte)));
        let is_constant = object.constant && object.scope == cfa::Scope::Global;
        let (size, contents) = (object.size, Rc::new(contents));
        self.insert(object.addr, Object { size, allocation: None, is_constant, contents });
    }

    fn insert(&mut self, address: u64, object: Object) {
        self.version += 1;
        self.footprint += object.contents.footprint();
        self.objects.insert(address, object);
    }

    /// Ends the lifetime of the object that starts at `address`, and returns the object.
    pub(crate) fn remove(&mut self, address: u64) -> Option<Object> {
        self.version += 1;
        self.objects.remove(&address).inspect(|it| self.footprint -= it.contents.footprint())
    }

    /// Allocates an uninitialised object at `wanted`, or else at the next free address. Returns the
    /// address, or `None` if it is misaligned, out of range or already used.
    pub(crate) fn alloc(&mut self, size: u64, kind: AllocKind, wanted: Option<u64>) -> Option<u64> {
        let start = wanted.unwrap_or(self.next);
        let end = start.checked_add(size).filter(|&end| end <= self.top)?;
        if wanted.is_some() {
            // Empty objects have distinct addresses too.
            let end = end.max(start + 1);
            let overlaps = self.placed.range(..end).next_back().is_some_and(|it| *it.1 > start);
            if !start.is_multiple_of(ALIGNMENT) || start < self.own_end || overlaps {
                return None;
            }
            self.placed.insert(start, end);
        } else {
            self.own_end = end.max(start + 1);
        }
        let contents = Rc::new(Contents::filled_with(Byte::Unwritten));
        self.insert(start, Object { size, allocation: Some(kind), is_constant: false, contents });
        self.next = self.next.max((end + ALIGNMENT).next_multiple_of(ALIGNMENT));
        Some(start)
    }

    /// Reads `size` bytes, at most 8. The rest of the result is zero.
    pub(crate) fn read(&self, location: Location, size: u64) -> Result<[Byte; 8], AccessError> {
        Ok(match location {
            (Some(region), address) => {
                self.shadows.get(&region).map_or([Byte::ZERO; 8], |it| it.read(address, size))
            }
            (None, address) => {
                let (object, offset) = locate(self.objects.range(..=address), address, size)?;
                object.contents.read(offset, size)
            }
        })
    }

    /// Checks a write of `size` bytes, and calls `write` with the contents and the offset in them.
    pub(crate) fn modify(
        &mut self,
        (shadow, address): Location,
        size: u64,
        write: impl FnOnce(&mut Contents, u64),
    ) -> Result<(), AccessError> {
        let (contents, offset) = if let Some(region) = shadow {
            let zeros = || Rc::new(Contents::filled_with(Byte::ZERO));
            (self.shadows.entry(region).or_insert_with(zeros), address)
        } else {
            let (object, offset) = locate(self.objects.range_mut(..=address), address, size)?;
            if object.is_constant && self.is_sealed {
                return Err(AccessError::Constant);
            }
            (&mut object.contents, offset)
        };
        let before = contents.footprint();
        write(Rc::make_mut(contents), offset);
        self.footprint = self.footprint + contents.footprint() - before;
        self.version += 1;
        Ok(())
    }
}

/// The object that contains an access, and the offset in it. `candidates` are the objects that start
/// at or below `address`.
fn locate<'a, O: std::ops::Deref<Target = Object>>(
    mut candidates: impl DoubleEndedIterator<Item = (&'a u64, O)>,
    address: u64,
    size: u64,
) -> Result<(O, u64), AccessError> {
    if address < NULL_PAGE {
        return Err(AccessError::Null);
    }
    let (start, object) = candidates.next_back().ok_or(AccessError::Outside)?;
    match object.size.saturating_sub(address - start) {
        0 => Err(AccessError::Outside),
        room if room < size => Err(AccessError::Across),
        _ => Ok((object, address - start)),
    }
}
