// SPDX-License-Identifier: Apache-2.0
//! Paged memory with shadow flags for each byte. Pages are copied on write, so a snapshot is cheap.

use std::collections::BTreeMap;
use std::rc::Rc;

use cfa::AllocKind;
use rustc_hash::FxHashMap;
use steps::Cost;
use thiserror::Error;

use crate::shadow::ShadowMemory;

/// Restarting the interpreter, for each page and object.
const RESTORED_OBJECT_COST: Cost = Cost::new(1_400);

const PAGE: usize = 1 << 10;
/// The byte belongs to a live object.
const LIVE: u8 = 1;
/// The byte is initialised.
const DEFINED: u8 = 2;
/// The byte may be written.
const WRITABLE: u8 = 4;
/// The byte is the first byte of its object.
const FIRST: u8 = 8;
/// Unless the byte is initialised, it holds poison, which no input may replace.
const POISONED: u8 = 16;
/// The minimum gap between allocations, in bytes.
const GAP: u64 = 16;
/// The upper bound of allocated addresses.
const LAST: u64 = u64::MAX - 2 * PAGE as u64;
/// The inner pages of an object of this many bytes are mapped on demand.
const LARGE: u64 = 8 * PAGE as u64;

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

#[derive(Clone)]
struct Page {
    bytes: [u8; PAGE],
    state: [u8; PAGE],
    live: usize,
}

/// What a load finds.
pub(crate) enum Loaded {
    Value(u64),
    /// Some bytes are uninitialised.
    Undefined,
}

/// There is no more memory.
#[derive(Debug)]
pub(crate) struct OutOfMemory;

/// A live dynamic object.
#[derive(Clone)]
pub(crate) struct Allocation {
    pub(crate) size: u64,
    pub(crate) kind: AllocKind,
}

/// All objects and their contents.
#[derive(Clone)]
pub(crate) struct Memory {
    pages: FxHashMap<u64, Rc<Page>>,
    max_pages: usize,
    /// Runs of pages that are mapped on demand, by first page: the end, and the state of their bytes.
    on_demand: BTreeMap<u64, (u64, u8)>,
    /// Whether a page could not be mapped on demand. All accesses to it fail.
    pub(crate) exhausted: bool,
    pub(crate) shadow: ShadowMemory,
    /// The live allocations by address.
    pub(crate) allocated: BTreeMap<u64, Allocation>,
    /// The ranges of all allocations, live or freed, whose addresses were inputs.
    placed: BTreeMap<u64, u64>,
    /// Where the next object begins.
    next: u64,
    /// The end of the last allocation at a default address.
    own_end: u64,
    /// Where the address space ends.
    top: u64,
    /// Counts the changes of the memory.
    pub(crate) version: u64,
}

impl Memory {
    pub(crate) fn new(heap_start: u64, pointer_bits: u32, max_bytes: usize) -> Self {
        let top = if pointer_bits >= 64 { LAST } else { 1 << pointer_bits };
        Memory {
            pages: FxHashMap::default(),
            max_pages: max_bytes / (2 * PAGE),
            on_demand: BTreeMap::new(),
            exhausted: false,
            shadow: ShadowMemory::default(),
            allocated: BTreeMap::new(),
            placed: BTreeMap::new(),
            next: heap_start,
            own_end: heap_start,
            top,
            version: 0,
        }
    }

    /// A copy to which [`Memory::restore`] can return.
    pub(crate) fn snapshot(&mut self) -> Self {
        self.shadow.freeze();
        self.clone()
    }

    /// Returns to a snapshot, keeping the capacity of the tables.
    pub(crate) fn restore(&mut self, snapshot: &Self) {
        steps::charge(RESTORED_OBJECT_COST, self.pages.len() + snapshot.placed.len());
        self.pages.clear();
        self.pages.extend(snapshot.pages.iter().map(|(&number, page)| (number, Rc::clone(page))));
        self.on_demand.clone_from(&snapshot.on_demand);
        self.exhausted = snapshot.exhausted;
        self.shadow.restore(&snapshot.shadow);
        self.allocated.clone_from(&snapshot.allocated);
        self.placed.clone_from(&snapshot.placed);
        self.next = snapshot.next;
        self.own_end = snapshot.own_end;
        self.version = snapshot.version;
    }

    #[inline]
    fn page(&self, number: u64) -> Option<&Page> {
        self.pages.get(&number).map(|page| &**page)
    }

    #[inline]
    fn page_mut(&mut self, number: u64) -> Option<&mut Page> {
        self.pages.get_mut(&number).map(Rc::make_mut)
    }

    /// The page with the given number, which is created if necessary. Fails if that would exceed
    /// the memory limit.
    fn page_or_new(&mut self, number: u64) -> Result<&mut Page, OutOfMemory> {
        if self.page(number).is_none() {
            if self.pages.len() + self.shadow.bytes() / (2 * PAGE) >= self.max_pages {
                return Err(OutOfMemory);
            }
            let state = self.unmapped_state(number);
            let live = state.map_or(0, |_| PAGE);
            let page = Page { bytes: [0; PAGE], state: [state.unwrap_or(0); PAGE], live };
            self.pages.insert(number, Rc::new(page));
        }
        Ok(self.page_mut(number).expect("it was just made"))
    }

    /// The state of all bytes of a page that is mapped on demand.
    fn unmapped_state(&self, number: u64) -> Option<u8> {
        let (_, &(end, state)) = self.on_demand.range(..=number).next_back()?;
        (number < end && !self.exhausted).then_some(state)
    }

    /// The pages of a large object other than its first and last one.
    fn inner_pages(addr: u64, size: u64) -> Option<std::ops::Range<u64>> {
        (size >= LARGE).then(|| addr / PAGE as u64 + 1..(addr + size - 1) / PAGE as u64)
    }

    /// The [`Memory::parts`] of an object outside of its inner pages.
    fn outer_parts(addr: u64, size: u64) -> impl Iterator<Item = (u64, usize, usize)> {
        let inner = Self::inner_pages(addr, size);
        let [from, to] =
            inner.map_or([addr; 2], |at| [at.start, at.end].map(|at| at * PAGE as u64));
        Self::parts(addr, from - addr).chain(Self::parts(to, addr + size - to))
    }

    /// Discards the contents of all pages of a large object except its first and last. With a
    /// `state`, the pages are mapped on demand with these flags for each byte; `None` is for the
    /// end of the object's lifetime.
    fn reset_inner_pages(&mut self, addr: u64, size: u64, state: Option<u8>) {
        let Some(inner) = Self::inner_pages(addr, size) else { return };
        if inner.end - inner.start < self.pages.len() as u64 {
            inner.clone().for_each(|number| _ = self.pages.remove(&number));
        } else {
            self.pages.retain(|number, _| !inner.contains(number));
        }
        match state {
            Some(state) => self.on_demand.insert(inner.start, (inner.end, state)),
            None => self.on_demand.remove(&inner.start),
        };
    }

    /// The non-zero, initialised words of `bits` bits in the object at `addr`, at any alignment.
    /// The leak check treats them as possible pointers.
    pub(crate) fn words(&self, addr: u64, size: u64, bits: u32) -> impl Iterator<Item = u64> {
        let inner = Self::inner_pages(addr, size).into_iter().flat_map(|inner| {
            self.pages.keys().filter(move |at| inner.contains(at)).map(|&at| (at, 0, PAGE))
        });
        let parts = Self::outer_parts(addr, size).chain(inner);
        let addresses = parts
            .flat_map(|(page, from, to)| (from..to).map(move |at| page * PAGE as u64 + at as u64));
        addresses.filter_map(move |at| {
            match if bits == 32 { self.load::<4>(at) } else { self.load::<8>(at) } {
                Ok(Loaded::Value(word @ 1..)) => Some(word),
                _ => None,
            }
        })
    }

    /// Splits a range at page boundaries: page number, start and end offset.
    fn parts(start: u64, size: u64) -> impl Iterator<Item = (u64, usize, usize)> {
        let end = start + size;
        let mut at = start;
        std::iter::from_fn(move || {
            if at >= end {
                return None;
            }
            let (number, offset) = (at / PAGE as u64, (at % PAGE as u64) as usize);
            let length = ((end - at) as usize).min(PAGE - offset);
            at += length as u64;
            Some((number, offset, offset + length))
        })
    }

    /// Starts the lifetime of an uninitialised object.
    pub(crate) fn storage_live(&mut self, addr: u64, size: u64) -> Result<(), OutOfMemory> {
        self.version += 1;
        self.reset_inner_pages(addr, size, Some(LIVE | WRITABLE));
        for (number, from, to) in Self::outer_parts(addr, size) {
            let page = self.page_or_new(number)?;
            page.live += page.state[from..to].iter().filter(|state| **state & LIVE == 0).count();
            page.state[from..to].fill(LIVE | WRITABLE);
        }
        if size > 0 {
            self.page_or_new(addr / PAGE as u64)?.state[(addr % PAGE as u64) as usize] |= FIRST;
        }
        Ok(())
    }

    /// Ends the lifetime of an object.
    pub(crate) fn storage_dead(&mut self, addr: u64, size: u64) {
        self.version += 1;
        self.reset_inner_pages(addr, size, None);
        for (number, from, to) in Self::outer_parts(addr, size) {
            let Some(page) = self.page_mut(number) else { continue };
            page.live -= page.state[from..to].iter().filter(|state| **state & LIVE != 0).count();
            page.state[from..to].fill(0);
        }
    }

    /// Write-protects an object.
    pub(crate) fn seal(&mut self, addr: u64, size: u64) {
        if let Some(inner) = Self::inner_pages(addr, size)
            && let Some((_, state)) = self.on_demand.get_mut(&inner.start)
        {
            *state &= !WRITABLE;
        }
        for (number, from, to) in Self::parts(addr, size) {
            if let Some(page) = self.page_mut(number) {
                page.state[from..to].iter_mut().for_each(|state| *state &= !WRITABLE);
            }
        }
    }

    /// Allocates an uninitialised object of `size` bytes at `wanted`, or else at the next free
    /// address, and returns the address. The inner error means that `wanted` is misaligned, out of
    /// range or already used.
    pub(crate) fn alloc(
        &mut self,
        size: u64,
        kind: AllocKind,
        wanted: Option<u64>,
    ) -> Result<Result<u64, AccessError>, OutOfMemory> {
        let addr = wanted.unwrap_or(self.next);
        let Some(end) = addr.checked_add(size).filter(|end| *end <= self.top) else {
            return if wanted.is_some() {
                Ok(Err(AccessError::BadAddress))
            } else {
                Err(OutOfMemory)
            };
        };
        if wanted.is_some() {
            let overlaps = self
                .placed
                .range(..end.max(addr + 1))
                .next_back()
                .is_some_and(|(_, end)| *end > addr);
            if !addr.is_multiple_of(16) || addr < self.own_end || overlaps {
                return Ok(Err(AccessError::BadAddress));
            }
            // Empty objects have distinct addresses too.
            self.placed.insert(addr, end.max(addr + 1));
        } else {
            self.own_end = end;
        }
        self.storage_live(addr, size)?;
        self.allocated.insert(addr, Allocation { size, kind });
        self.next = self.next.max((end + GAP).next_multiple_of(16));
        Ok(Ok(addr))
    }

    pub(crate) fn free(&mut self, addr: u64) -> Result<(), AccessError> {
        if addr == 0 {
            return Ok(());
        }
        let size = self.allocated.remove(&addr).ok_or(AccessError::BadFree)?.size;
        self.storage_dead(addr, size);
        for (number, ..) in Self::outer_parts(addr, size) {
            if self.page(number).is_some_and(|page| page.live == 0) {
                self.pages.remove(&number);
            }
        }
        Ok(())
    }

    /// The value of up to 8 bytes, zero-extended.
    #[inline]
    pub(crate) fn load<const N: usize>(&self, addr: u64) -> Result<Loaded, AccessError> {
        let (number, offset) = (addr / PAGE as u64, (addr % PAGE as u64) as usize);
        if let Some(page) = self.page(number)
            && let (Some(bytes), Some(state)) =
                (page.bytes[offset..].first_chunk::<N>(), page.state[offset..].first_chunk::<N>())
            && number_of(state) & pattern::<N>(LIVE | DEFINED) == pattern::<N>(LIVE | DEFINED)
            && number_of(state) & pattern::<N>(FIRST) & !u64::from(FIRST) == 0
        {
            return Ok(Loaded::Value(number_of(bytes)));
        }
        self.load_slowly(addr, N)
    }

    #[cold]
    fn load_slowly(&self, addr: u64, size: usize) -> Result<Loaded, AccessError> {
        self.check(addr, size, 0)?;
        let mut value = 0;
        for at in 0..size as u64 {
            let (byte, state) = self.byte(addr + at).ok_or(AccessError::Outside)?;
            if state & DEFINED == 0 {
                return Ok(Loaded::Undefined);
            }
            value |= u64::from(byte) << (8 * at);
        }
        Ok(Loaded::Value(value))
    }

    fn byte(&self, addr: u64) -> Option<(u8, u8)> {
        let offset = (addr % PAGE as u64) as usize;
        let mapped =
            self.page(addr / PAGE as u64).map(|page| (page.bytes[offset], page.state[offset]));
        mapped.or_else(|| Some((0, self.unmapped_state(addr / PAGE as u64)?)))
    }

    /// A page of a live object, mapped on demand.
    fn page_for_write(&mut self, number: u64) -> Option<&mut Page> {
        self.exhausted |=
            self.unmapped_state(number).is_some() && self.page_or_new(number).is_err();
        self.page_mut(number)
    }

    /// Checks that the `size` bytes at `addr` lie in one live object and have the state flags
    /// `need`, such as `WRITABLE`.
    fn check(&self, addr: u64, size: usize, need: u8) -> Result<(), AccessError> {
        if addr < 256 {
            return Err(AccessError::Null);
        }
        if addr.checked_add(size as u64).is_none_or(|end| end > self.top) {
            return Err(AccessError::Outside);
        }
        for at in 0..size as u64 {
            let state = self.byte(addr + at).map_or(0, |(_, state)| state);
            if state & LIVE == 0 {
                return Err(if at == 0 { AccessError::Outside } else { AccessError::Across });
            }
            if state & FIRST != 0 && at > 0 {
                return Err(AccessError::Across);
            }
            if state & need != need {
                return Err(AccessError::Constant);
            }
        }
        Ok(())
    }

    /// Stores the low bytes of a value.
    #[inline]
    pub(crate) fn store<const N: usize>(
        &mut self,
        addr: u64,
        value: u64,
    ) -> Result<(), AccessError> {
        self.version += 1;
        let (number, offset) = (addr / PAGE as u64, (addr % PAGE as u64) as usize);
        if let Some(page) = self.page_mut(number)
            && let (Some(bytes), Some(state)) = (
                page.bytes[offset..].first_chunk_mut::<N>(),
                page.state[offset..].first_chunk_mut::<N>(),
            )
            && number_of(state) & pattern::<N>(LIVE | WRITABLE) == pattern::<N>(LIVE | WRITABLE)
            && number_of(state) & pattern::<N>(FIRST) & !u64::from(FIRST) == 0
        {
            for (byte, new) in bytes.iter_mut().zip(value.to_le_bytes()) {
                *byte = new;
            }
            for state in state {
                *state |= DEFINED;
            }
            return Ok(());
        }
        self.store_slowly(addr, N, value)
    }

    #[cold]
    fn store_slowly(&mut self, addr: u64, size: usize, value: u64) -> Result<(), AccessError> {
        self.check(addr, size, WRITABLE)?;
        for at in 0..size as u64 {
            self.define(addr + at, (value >> (8 * at)) as u8);
        }
        Ok(())
    }

    /// Gives a value to a byte of a live object.
    pub(crate) fn define(&mut self, addr: u64, byte: u8) {
        let offset = (addr % PAGE as u64) as usize;
        if let Some(page) = self.page_for_write(addr / PAGE as u64) {
            page.bytes[offset] = byte;
            page.state[offset] |= DEFINED;
        }
    }

    /// Stores poison: the bytes are uninitialised, and stay so until they are written.
    pub(crate) fn undefine(&mut self, addr: u64, size: usize) -> Result<(), AccessError> {
        self.version += 1;
        self.check(addr, size, WRITABLE)?;
        for at in addr..addr + size as u64 {
            if let Some(page) = self.page_for_write(at / PAGE as u64) {
                let state = &mut page.state[(at % PAGE as u64) as usize];
                *state = *state & !DEFINED | POISONED;
            }
        }
        Ok(())
    }

    /// Whether a byte is mapped but not initialised.
    pub(crate) fn is_undefined(&self, addr: u64) -> bool {
        self.byte(addr).is_some_and(|(_, state)| state & DEFINED == 0)
    }

    /// Whether some byte of a range holds stored poison.
    pub(crate) fn is_poisoned(&self, addr: u64, size: usize) -> bool {
        let mut bytes = (addr..addr + size as u64).filter_map(|at| self.byte(at));
        bytes.any(|(_, state)| state & (DEFINED | POISONED) == POISONED)
    }

    /// Initialises each uninitialised byte of the range with the value that `byte` gives for its
    /// address. Returns `None` as soon as `byte` does.
    pub(crate) fn fill(
        &mut self,
        addr: u64,
        size: usize,
        byte: &mut dyn FnMut(u64) -> Option<u8>,
    ) -> Option<()> {
        for at in addr..addr + size as u64 {
            if self.is_undefined(at) {
                self.define(at, byte(at)?);
            }
        }
        Some(())
    }

    /// Sets `size` bytes at `addr` to 0.
    pub(crate) fn zero(&mut self, addr: u64, size: u64) -> Result<(), AccessError> {
        self.version += 1;
        if size == 0 {
            return Ok(());
        }
        if addr < 256 {
            return Err(AccessError::Null);
        }
        if addr.checked_add(size).is_none_or(|end| end > self.top) {
            return Err(AccessError::Outside);
        }
        let inner = Self::inner_pages(addr, size);
        let is_whole = inner
            .is_some_and(|at| self.on_demand.get(&at.start).is_some_and(|run| run.0 == at.end));
        if is_whole {
            self.reset_inner_pages(addr, size, Some(LIVE | WRITABLE | DEFINED));
        }
        let (outer, all) = if is_whole { (size, 0) } else { (0, size) };
        for (number, from, to) in Self::outer_parts(addr, outer).chain(Self::parts(addr, all)) {
            let Some(page) = self.page_for_write(number) else { return Err(AccessError::Outside) };
            let within = if number == addr / PAGE as u64 { from + 1 } else { from };
            if page.state[from..to].iter().any(|state| state & LIVE == 0) {
                return Err(AccessError::Outside);
            }
            if page.state[within..to].iter().any(|state| state & FIRST != 0) {
                return Err(AccessError::Across);
            }
            if page.state[from..to].iter().any(|state| state & WRITABLE == 0) {
                return Err(AccessError::Constant);
            }
            page.bytes[from..to].fill(0);
            page.state[from..to].iter_mut().for_each(|state| *state |= DEFINED);
        }
        Ok(())
    }
}

/// The bytes as a little-endian number.
#[inline]
fn number_of<const N: usize>(bytes: &[u8; N]) -> u64 {
    let mut all = [0; 8];
    all[..N].copy_from_slice(bytes);
    u64::from_le_bytes(all)
}

/// A word whose lowest `N` bytes all equal `byte`, and whose other bytes are 0.
const fn pattern<const N: usize>(byte: u8) -> u64 {
    let all = 0x0101_0101_0101_0101 * byte as u64;
    if N >= 8 { all } else { all & ((1 << (8 * N)) - 1) }
}
