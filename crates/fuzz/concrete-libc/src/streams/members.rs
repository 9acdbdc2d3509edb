// SPDX-License-Identifier: Apache-2.0
//! The members of glibc's `FILE`, which inline functions of glibc and of gnulib read and change.
//!
//! The buffers are not in the program's memory. The members therefore describe states that glibc has
//! too, and in which no inline function touches a buffer. Unread bytes appear as the area that is put
//! aside after `ungetc`, and pending ones as those of a stream that has no room left.

use cfa_vm::{Address, Contents, Kind, Protection, Stop};

use super::{Buffering, Stream};
use crate::call::{Call, Outcome};

const SIZE: u64 = 216;
/// The offsets of `_IO_write_base`, which `_IO_write_ptr` and `_IO_write_end` follow, of
/// `_IO_save_base`, `_IO_save_end`, `_fileno` and `_offset`.
const WRITE_BASE: usize = 32;
const SAVE_BASE: usize = 72;
const SAVE_END: usize = 88;
const DESCRIPTOR: usize = 112;
const OFFSET: usize = 144;

/// The bits of `_flags`, the first member.
const MAGIC_NUMBER: u64 = 0xfbad_0000;
const UNBUFFERED: u64 = 0x2;
const NO_READS: u64 = 0x4;
const NO_WRITES: u64 = 0x8;
pub(crate) const END_INDICATOR: u64 = 0x10;
pub(crate) const ERROR_INDICATOR: u64 = 0x20;
const IN_BACKUP: u64 = 0x100;
pub(super) const LINE_BUFFERED: u64 = 0x200;
const WRITING: u64 = 0x800;
const APPENDING: u64 = 0x1000;

/// The size of the object that stands for all buffers.
const BUFFERS_SIZE: u64 = 1 << 24;

impl Call<'_> {
    pub(super) fn create_buffers(&mut self) -> Result<(), Stop> {
        let start = self.create("the buffer of a stream", BUFFERS_SIZE)?;
        let protection = Protection::Unknown("an access to the buffer of a stream");
        self.machine.memory.set_protection(start..start + BUFFERS_SIZE, protection);
        self.libc.streams.buffers = start;
        Ok(())
    }

    /// Creates the `FILE` for a stream.
    pub(super) fn register(&mut self, stream: Stream) -> Result<Address, Stop> {
        let address = self.machine.memory.allocate(SIZE, 16, Kind::STREAM, Contents::Zeroed)?;
        self.libc.streams.open.push(Stream { address, ..stream });
        self.reset_members(self.libc.streams.open.len() - 1)?;
        Ok(address)
    }

    /// Fills the members of the stream at a `position`, which has just been opened or closed.
    pub(super) fn reset_members(&mut self, position: usize) -> Result<(), Stop> {
        let Stream { address, descriptor, .. } = self.libc.streams.open[position];
        let members = self.machine.memory.unchecked_mut(address, SIZE)?;
        members[0] = 0;
        members[DESCRIPTOR..][..4].copy_from_slice(&descriptor.to_le_bytes());
        members[OFFSET..][..8].fill(0xff);
        self.show_members(position)
    }

    /// Updates the members that describe the buffer of the stream at a `position`.
    #[inline]
    pub(super) fn show_members(&mut self, position: usize) -> Result<(), Stop> {
        let (stream, base) = (&self.libc.streams.open[position], self.libc.streams.buffers);
        let members = self.machine.memory.unchecked_mut(stream.address, SIZE)?;
        let unread = if stream.is_writing { 0 } else { stream.ahead.len() as u64 };
        let bit = |condition: bool, bit: u64| if condition { bit } else { 0 };
        let flags = u64::from(members[0]) & (END_INDICATOR | ERROR_INDICATOR)
            | MAGIC_NUMBER
            | bit(stream.buffering == Buffering::None, UNBUFFERED)
            | bit(stream.buffering == Buffering::Line, LINE_BUFFERED)
            | bit(!stream.may_read, NO_READS)
            | bit(!stream.may_write, NO_WRITES)
            | bit(unread > 0, IN_BACKUP)
            | bit(stream.is_writing, WRITING)
            | bit(stream.appends, APPENDING);
        let (saved, written) = (bit(unread > 0, base), bit(stream.is_writing, base));
        for (offset, word) in [
            (0, flags),
            (WRITE_BASE, written),
            (WRITE_BASE + 8, written + stream.pending.len() as u64),
            (WRITE_BASE + 16, written),
            (SAVE_BASE, saved),
            (SAVE_END, saved + unread),
        ] {
            members[offset..][..8].copy_from_slice(&word.to_le_bytes());
        }
        Ok(())
    }

    /// The byte of `_flags` that has the indicators.
    fn indicators(&mut self, address: Address) -> Outcome<&mut u8> {
        self.find_stream(address)?;
        Ok(&mut self.machine.memory.unchecked_mut(address, 1)?[0])
    }

    pub(super) fn has_indicator(&mut self, address: Address, indicator: u64) -> Outcome<bool> {
        Ok(*self.indicators(address)? & indicator as u8 != 0)
    }

    pub(crate) fn set_indicator(&mut self, address: Address, indicator: u64) -> Outcome<()> {
        self.indicators(address).map(|bits| *bits |= indicator as u8)
    }

    pub(super) fn clear_indicator(&mut self, address: Address, indicator: u64) -> Outcome<()> {
        self.indicators(address).map(|bits| *bits &= !indicator as u8)
    }

    /// The position of the descriptor as a stream remembers it since its latest seek.
    pub(super) fn known_offset(&mut self, address: Address) -> Outcome<Option<i64>> {
        let member = self.machine.memory.unchecked_mut(address + OFFSET as u64, 8)?;
        Ok(member.first_chunk().map(|&it| i64::from_le_bytes(it)).filter(|&it| it >= 0))
    }

    pub(super) fn set_known_offset(
        &mut self,
        address: Address,
        offset: Option<i64>,
    ) -> Outcome<()> {
        let member = self.machine.memory.unchecked_mut(address + OFFSET as u64, 8)?;
        member.copy_from_slice(&offset.unwrap_or(-1).to_le_bytes());
        Ok(())
    }

    /// Notes that the descriptor of a stream has transferred `count` bytes.
    pub(super) fn advance_known_offset(&mut self, address: Address, count: usize) -> Outcome<()> {
        let offset = self.known_offset(address)?;
        self.set_known_offset(address, offset.map(|it| it.saturating_add(count as i64)))
    }
}
