// SPDX-License-Identifier: Apache-2.0
//! Parts of objects with a protection of their own, as `mprotect` and mapped files need them.
//!
//! The interpreter's fast path does not know protections. An object that has any therefore refuses
//! its stores, and also its loads if a part is unreadable.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use cfa::Fault;

use super::{Address, Memory, Object};
use crate::failure::Stop;

/// What an access to a page does.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Protection {
    /// Loads and stores succeed.
    Open,
    /// They succeed, and [`Memory::take_written`] tells of the stores.
    Recorded,
    /// A store is a fault.
    ReadOnly,
    /// Each access is a fault.
    Closed,
    /// Each access is a use after the end of the lifetime.
    Unmapped,
    /// An access ends the run at the construct that this noun phrase names.
    Unknown(&'static str),
}

/// The protections within one object.
#[derive(Clone, Default)]
pub(super) struct Pages {
    /// The addresses at which the protection changes. Before the first, it is [`Protection::Open`].
    steps: BTreeMap<Address, Protection>,
    written: BTreeSet<Address>,
}

impl Pages {
    fn at(&self, address: Address) -> Protection {
        self.steps.range(..=address).next_back().map_or(Protection::Open, |(_, &it)| it)
    }

    /// The protections in a range that is not empty.
    fn within(&self, range: Range<Address>) -> impl Iterator<Item = Protection> {
        let later = self.steps.range(range.start + 1..range.end).map(|(_, &it)| it);
        [self.at(range.start)].into_iter().chain(later)
    }
}

impl Object {
    /// Notes a store of `size` bytes at `offset`.
    #[inline]
    pub(super) fn record_write(&mut self, offset: u64, size: u64) {
        let Some(pages) = &mut self.pages else { return };
        let start = self.address + offset;
        for page in
            (start & !(Memory::PAGE_SIZE - 1)..start + size).step_by(Memory::PAGE_SIZE as usize)
        {
            if pages.at(page) == Protection::Recorded {
                pages.written.insert(page);
            }
        }
    }
}

impl Memory {
    /// The size of a page in bytes.
    pub const PAGE_SIZE: u64 = 1 << 12;

    /// The fault of an access to a `range` of an object with `pages`, if it has one.
    #[cold]
    pub(super) fn page_fault(
        &self,
        pages: &Pages,
        range: Range<Address>,
        is_write: bool,
    ) -> Result<Option<Fault>, Stop> {
        for protection in (!range.is_empty()).then(|| pages.within(range)).into_iter().flatten() {
            let fault = match protection {
                Protection::Open | Protection::Recorded => continue,
                Protection::ReadOnly if !is_write => continue,
                Protection::Unknown(what) => return Err(Stop::unsupported(what)),
                _ if !self.are_page_faults_fatal => {
                    return Err(Stop::unsupported(
                        "an access to a protected page by the kernel, or with a handler for SIGSEGV",
                    ));
                }
                Protection::ReadOnly => Fault::WriteToConstant,
                Protection::Closed => Fault::InvalidPointer,
                Protection::Unmapped => Fault::UseAfterFree,
            };
            return Ok(Some(fault));
        }
        Ok(None)
    }

    fn window_of_live(&self, address: Address) -> usize {
        self.window_of_object(address).expect("the caller knows the object")
    }

    /// Sets the protection of a range that lies within a live object.
    pub fn set_protection(&mut self, range: Range<Address>, protection: Protection) {
        if range.is_empty() {
            return;
        }
        let object = self.object_mut(self.window_of_live(range.start));
        let mut pages = object.pages.take().unwrap_or_default();
        let (before, after) = (pages.at(range.start - 1), pages.at(range.end));
        pages.steps.extract_if(range.start..=range.end, |_, _| true).for_each(drop);
        if protection != before {
            pages.steps.insert(range.start, protection);
        }
        if after != protection && range.end < object.address + object.size {
            pages.steps.insert(range.end, after);
        }
        let is_readable = |it: &Protection| {
            matches!(it, Protection::Open | Protection::Recorded | Protection::ReadOnly)
        };
        let (count, is_readable) = (pages.steps.len(), pages.steps.values().all(is_readable));
        object.start_for_loads = if is_readable { object.address } else { 0 };
        object.pages = (count > 0 || !pages.written.is_empty()).then_some(pages);
        self.moved_bytes += 64 * count as u64;
    }

    /// The protections in a range that is not empty and lies within a live object, in their order.
    pub fn protections(&self, range: Range<Address>) -> Vec<Protection> {
        match &self.objects[self.window_of_live(range.start)].pages {
            Some(pages) => pages.within(range).collect(),
            None => vec![Protection::Open],
        }
    }

    /// The [recorded](Protection::Recorded) pages in a range of a live object that have been written
    /// since the last call.
    pub fn take_written(&mut self, range: Range<Address>) -> Vec<Address> {
        let window = self.window_of_live(range.start);
        let pages = self.objects[window].pages.as_ref();
        if pages.is_none_or(|it| it.written.range(range.clone()).next().is_none()) {
            return Vec::new();
        }
        let pages = self.object_mut(window).pages.as_mut().expect("they have just been seen");
        pages.written.extract_if(range, |_| true).collect()
    }

    /// The bytes of a range within a live object, regardless of its protection. Observers are not told.
    ///
    /// # Errors
    /// If memory is exhausted.
    #[inline]
    pub fn unchecked_mut(&mut self, address: Address, size: u64) -> Result<&mut [u8], Stop> {
        let window = self.window_of_live(address);
        let offset = address - self.object_mut(window).address;
        self.store_prefix(window, offset + size)?;
        Ok(&mut self.objects[window].bytes[offset as usize..][..size as usize])
    }

    /// Fills a range within a live object with `bytes` and then zeros, regardless of its protection.
    ///
    /// # Errors
    /// If memory is exhausted.
    pub fn replace_pages(&mut self, range: Range<Address>, bytes: &[u8]) -> Result<(), Stop> {
        let object = &self.objects[self.window_of_live(range.start)];
        let stored = (object.address + object.bytes.len() as u64).saturating_sub(range.start);
        let stale = if object.padding == 0 { stored } else { u64::MAX };
        let size = stale.max(bytes.len() as u64).min(range.end - range.start);
        if size > 0 {
            let (head, tail) = self.unchecked_mut(range.start, size)?.split_at_mut(bytes.len());
            head.copy_from_slice(bytes);
            tail.fill(0);
            self.moved_bytes += size;
            self.assume_initialised(range.start, size);
        }
        Ok(())
    }
}
