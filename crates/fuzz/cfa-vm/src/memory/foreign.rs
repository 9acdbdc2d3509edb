// SPDX-License-Identifier: Apache-2.0
//! *Foreign* memory: that of the installed libraries, which run in another process.
//!
//! Its addresses lie above all windows. At the first access, the piece around the address is fetched
//! and becomes an object, which is found by a search instead of by its window. So the interpreter's
//! fast path never sees it, and each write is noted for the owner.

use std::any::Any;
use std::collections::BTreeMap;

use cfa::Fault;

use super::{
    Address, Contents, InvalidAccess, Kind, MAX_STORED_BYTES, MAX_TOTAL_BYTES, Memory, Object,
};
use crate::failure::{Resource, Stop};
use crate::observer::MemoryEvent;

/// A piece whose bounds mean nothing.
const UNSTRUCTURED: Kind = Kind::Library("a part of a library's memory");
/// The cost of finding a piece, as a number of moved bytes.
const SEARCH_BYTES: u64 = 400;

/// The process that has the foreign memory.
pub trait ForeignOwner: Any {
    /// The piece for an access to `size` bytes at `address`; `None` if nothing is there.
    ///
    /// # Errors
    /// If the owner does not answer.
    fn fetch(&mut self, address: Address, size: u64) -> Result<Option<ForeignPiece>, Stop>;

    /// An independent copy, for a checkpoint.
    fn duplicate(&self) -> Box<dyn ForeignOwner>;
}

impl Clone for Box<dyn ForeignOwner> {
    fn clone(&self) -> Self {
        self.duplicate()
    }
}

/// A copy of some foreign memory.
pub struct ForeignPiece {
    /// The address of the first byte.
    pub address: Address,
    /// The contents.
    pub bytes: Vec<u8>,
    /// Whether it is exactly a block of the heap, so that an access beyond it is a fault.
    pub is_block: bool,
    /// Whether it has not been freed.
    pub is_live: bool,
    /// Whether it is read-only.
    pub is_constant: bool,
}

/// What the machine has of the foreign memory.
#[derive(Clone)]
pub(crate) struct Foreign {
    owner: Box<dyn ForeignOwner>,
    /// The entry in the table of objects for each piece, by its address.
    pieces: BTreeMap<Address, usize>,
    /// The ends of the ranges that have been written, by their starts.
    written: BTreeMap<Address, Address>,
    /// Whether the owner may have been given a pointer.
    pub(crate) is_used: bool,
}

impl Memory {
    /// The lowest address of foreign memory.
    pub const FOREIGN_START: Address = 0x5000_0000_0000;
    const FOREIGN_END: Address = 1 << 47;

    /// Lets the addresses from [`Self::FOREIGN_START`] on belong to `owner`.
    pub fn set_foreign_owner(&mut self, owner: Box<dyn ForeignOwner>) {
        let (pieces, written) = Default::default();
        self.foreign = Some(Box::new(Foreign { owner, pieces, written, is_used: false }));
    }

    /// The owner of the foreign memory, if there is one of this type.
    pub fn foreign_owner<T: ForeignOwner>(&mut self) -> Option<&mut T> {
        (&mut *self.foreign.as_mut()?.owner as &mut dyn Any).downcast_mut()
    }

    /// Whether an address lies in foreign memory.
    #[inline(always)]
    pub fn is_foreign(&self, address: Address) -> bool {
        self.foreign.is_some() && (Self::FOREIGN_START..Self::FOREIGN_END).contains(&address)
    }

    fn foreign_mut(&mut self) -> &mut Foreign {
        self.foreign.as_mut().expect("foreign memory has an owner")
    }

    /// The entry of the fetched piece that an address lies in.
    #[cold]
    pub(super) fn piece_at(&self, address: Address) -> Option<usize> {
        let (start, &window) = self.foreign.as_ref()?.pieces.range(..=address).next_back()?;
        (address - start < self.objects[window].size.max(1)).then_some(window)
    }

    /// Whether the fetched pieces tell if an access is valid.
    pub(super) fn is_fetched(&self, address: Address, size: u64) -> bool {
        self.piece_at(address).map(|window| &self.objects[window]).is_some_and(|piece| {
            piece.kind == Kind::Heap || size <= piece.address + piece.size - address
        })
    }

    /// Like [`Self::check`], for an access that is about to be made.
    #[inline(always)]
    pub(crate) fn access(
        &mut self,
        pointer: Address,
        address: Address,
        size: u64,
        is_write: bool,
    ) -> Result<(usize, u64), Stop> {
        if self.is_foreign(pointer) {
            return self.access_foreign(address, size, is_write);
        }
        self.check(pointer, address, size, is_write)
    }

    #[cold]
    fn access_foreign(
        &mut self,
        address: Address,
        size: u64,
        is_write: bool,
    ) -> Result<(usize, u64), Stop> {
        self.moved_bytes += SEARCH_BYTES;
        if !self.is_fetched(address, size) {
            self.fetch(address, size, is_write)?;
        }
        let (window, offset) = self.check(address, address, size, is_write)?;
        if is_write {
            let foreign = self.foreign_mut();
            foreign.is_used = true;
            match foreign.written.range_mut(address - offset..=address).next_back() {
                Some((_, end)) if *end >= address => *end = (*end).max(address + size),
                _ => _ = foreign.written.insert(address, address + size),
            }
        }
        Ok((window, offset))
    }

    /// Fetches the piece for an access. Fails if the access does not start in live memory.
    fn fetch(&mut self, address: Address, size: u64, is_write: bool) -> Result<(), Stop> {
        let layout = self.layout;
        let invalid = |fault, window| {
            Err(Stop::Access(InvalidAccess { fault, address, size, window, layout }))
        };
        let piece = self.foreign_mut().owner.fetch(address, size)?;
        let Some(mut piece) = piece.filter(|piece| self.is_foreign(piece.address)) else {
            return invalid(Fault::InvalidPointer, None);
        };
        self.absorb_overlapping(&mut piece);
        let ForeignPiece { address: start, bytes, is_block, is_live, is_constant } = piece;
        let length = bytes.len() as u64;
        if length > MAX_STORED_BYTES || self.stored_bytes > MAX_TOTAL_BYTES {
            return Err(Stop::Exhausted(Resource::Memory));
        }
        let window = self.free_window(length, false)?;
        self.stored_bytes += bytes.len();
        self.moved_bytes += length;
        let kind = if is_block { Kind::Heap } else { UNSTRUCTURED };
        self.objects[window] = Object {
            bytes,
            address: start,
            is_constant,
            is_live,
            size: length,
            kind,
            ..Object::default()
        };
        if !is_live {
            return invalid(Fault::UseAfterFree, Some(window));
        }
        self.foreign_mut().pieces.insert(start, window);
        self.notify(MemoryEvent::Create {
            address: start,
            size: length,
            contents: Contents::Zeroed,
        });
        if is_block && !self.is_fetched(address, size) {
            let fault = if is_write { Fault::OutOfBoundsWrite } else { Fault::OutOfBoundsRead };
            return invalid(fault, Some(window));
        }
        Ok(())
    }

    /// Makes the earlier pieces that overlap a new one, with the writes to them, a part of it.
    fn absorb_overlapping(&mut self, new: &mut ForeignPiece) {
        let end = new.address + new.bytes.len().max(1) as u64;
        let first = self.piece_at(new.address).map_or(new.address, |it| self.objects[it].address);
        while let Some((&start, &window)) = self.foreign_mut().pieces.range(first..end).next() {
            let old = &self.objects[window].bytes;
            let from = start.saturating_sub(new.address) as usize;
            let to = ((start + old.len() as u64 - new.address) as usize).min(new.bytes.len());
            new.bytes.splice(from..to, old.iter().copied());
            new.address = new.address.min(start);
            self.drop_foreign(start);
        }
    }

    /// Forgets the piece that starts at `address`, if there is one.
    pub fn drop_foreign(&mut self, address: Address) {
        if self.foreign_mut().pieces.contains_key(&address) {
            self.without_site(|memory| memory.release(address));
            self.foreign_mut().pieces.remove(&address);
        }
    }

    /// Prepares for the owner to run: returns the writes to its memory since the last call, and
    /// forgets the pieces that it may change without telling.
    pub fn yield_foreign(&mut self) -> Vec<(Address, Vec<u8>)> {
        self.foreign_mut().is_used = true;
        let mut writes = Vec::new();
        for (start, end) in std::mem::take(&mut self.foreign_mut().written) {
            let bytes = self.stored(start).get(..(end - start) as usize);
            writes.extend(bytes.map(|bytes| (start, bytes.to_vec())));
        }
        let windows = self.foreign.iter().flat_map(|foreign| foreign.pieces.values());
        let pieces = windows.map(|&window| &self.objects[window]);
        let stale = pieces.filter(|piece| piece.kind != Kind::Heap && !piece.is_constant);
        for address in Vec::from_iter(stale.map(|piece| piece.address)) {
            self.drop_foreign(address);
        }
        writes
    }

    /// Stores bytes of which the owner has changed some, in its memory or in the program's.
    ///
    /// # Errors
    /// If the access is invalid.
    pub fn write_for_owner(&mut self, address: Address, bytes: &[u8]) -> Result<(), Stop> {
        let size = bytes.len() as u64;
        let (window, offset) = self.check(address, address, size, true)?;
        self.store_prefix(window, offset + size)?;
        let object = self.object_mut(window);
        object.record_write(offset, size);
        object.bytes[offset as usize..][..bytes.len()].copy_from_slice(bytes);
        self.assume_initialised(address, size);
        Ok(())
    }

    /// Tells the observers that the owner may have written some bytes, if only with their old values.
    pub fn assume_initialised(&mut self, address: Address, size: u64) {
        self.without_site(|memory| memory.notify(MemoryEvent::Write { address, size }));
    }

    /// Performs an operation on behalf of no instruction, so that it is part of no race.
    fn without_site(&mut self, operation: impl FnOnce(&mut Self)) {
        let site = self.site.take();
        operation(self);
        self.site = site;
    }
}
