// SPDX-License-Identifier: Apache-2.0
//! The position of a stream, and that of its descriptor.

use cfa_vm::Address;
use libc::{EINVAL, SEEK_CUR, SEEK_END, SEEK_SET};

use super::{END_INDICATOR, Stream};
use crate::call::{Call, Errno, Error, Outcome, error, unsupported};
use crate::file_system::NodeKind;

impl Call<'_> {
    /// Implements `lseek` on what is behind a stream.
    pub(super) fn move_descriptor(
        &mut self,
        address: Address,
        offset: i64,
        origin: i32,
    ) -> Outcome<i64> {
        let stream = self.stream(address)?;
        if let Some(backing) = &mut stream.backing {
            return backing.seek(offset, origin);
        }
        let descriptor = stream.descriptor;
        Ok(self.libc.seek(descriptor, offset, origin)? as i64)
    }

    /// Implements `fflush` on one stream: its descriptor gets the pending bytes, or takes back those
    /// that have been read ahead.
    pub(super) fn synchronise(&mut self, address: Address) -> Outcome<()> {
        self.flush(address)?;
        self.publish_memory(address, false)?;
        // After `ungetc` of another byte, glibc gives back only the pushed ones.
        let stream = self.stream(address)?;
        let pushed = stream.ahead.pushed_count();
        if let count @ 1.. = pushed.unwrap_or(stream.ahead.len()) as i64
            && !stream.is_writing
        {
            match self.move_descriptor(address, -count, SEEK_CUR) {
                Ok(_) => self.change_stream(address, |stream, _| match pushed {
                    Some(_) => stream.ahead.empty_pushed(),
                    None => stream.ahead.drop_unread(),
                })?,
                Err(Error::Errno(errno @ Errno(libc::ESPIPE))) => self.set_errno(errno)?,
                Err(failure) => return Err(failure),
            }
        }
        self.set_known_offset(address, None)
    }

    /// Implements `fseek`, where `origin` is `whence`.
    pub(super) fn seek(&mut self, address: Address, mut offset: i64, origin: i32) -> Outcome<()> {
        self.stream(address)?;
        if ![SEEK_SET, SEEK_CUR, SEEK_END].contains(&origin) {
            return error(EINVAL);
        }
        let stream = self.stream(address)?;
        // A stream with an empty buffer may have been flushed, after which POSIX allows no reading ahead.
        let is_exact = (stream.is_writing || stream.ahead.is_blank()) && stream.pending.is_empty();
        self.stop_writing(address)?;
        let capacity = self.provide_buffer(address)?;
        let (unread, descriptor, is_in_memory) = self.change_stream(address, |stream, _| {
            let unread = stream.ahead.len() as i64;
            stream.ahead.drop_pushed();
            stream.has_read = true;
            (unread, stream.descriptor, stream.backing.is_some())
        })?;
        if is_in_memory {
            self.set_known_offset(address, None)?;
        }
        let file = self.libc.descriptors.node_of(descriptor).filter(|&it| {
            self.libc.files.kind(it) == NodeKind::File && !self.libc.files.node(it).is_report()
        });
        let start = match origin {
            SEEK_SET => Some(0),
            SEEK_CUR => {
                offset = offset.wrapping_sub(unread);
                self.known_offset(address)?
            }
            _ => file.map(|it| self.libc.contents(it).0.len() as i64),
        };
        match start.map(|it| offset.wrapping_add(it)) {
            Some(..0) if origin == SEEK_CUR => return error(EINVAL),
            Some(target) => self.seek_to(address, target, capacity, is_exact)?,
            None => self.seek_plainly(address, offset, origin)?,
        }
        self.clear_indicator(address, END_INDICATOR)
    }

    /// Moves the descriptor, and empties the buffer.
    fn seek_plainly(&mut self, address: Address, offset: i64, origin: i32) -> Outcome<()> {
        let position = self.move_descriptor(address, offset, origin)?;
        self.change_stream(address, |stream, _| stream.ahead.clear())?;
        self.set_known_offset(address, Some(position))
    }

    /// Moves within the buffer if it has the `target`. Otherwise reads the block of the target, or only
    /// the part before it if the position of the descriptor `is_exact`.
    fn seek_to(
        &mut self,
        address: Address,
        target: i64,
        capacity: usize,
        is_exact: bool,
    ) -> Outcome<()> {
        let ahead = &self.stream(address)?.ahead;
        let ((length, _), has_unread) = (ahead.block(), ahead.len() > 0);
        if let Some(end) = self.known_offset(address)?
            && (end - length as i64..end).contains(&target)
        {
            let offset = length - (end - target) as usize;
            self.change_stream(address, |stream, _| stream.ahead.move_to(offset))?;
            return super::writing::ignoring_errors(
                self.move_descriptor(address, end, SEEK_SET).map(drop),
            );
        }
        let before = target & (capacity as i64 - 1);
        if before == 0 || !self.stream(address)?.may_read {
            return self.seek_plainly(address, target, SEEK_SET);
        }
        self.seek_plainly(address, target - before, SEEK_SET)?;
        let count =
            match self.read_ahead(address, if is_exact { before as usize } else { capacity }) {
                Err(Error::Errno(_)) => 0,
                count => count?,
            };
        if count < before as usize {
            self.change_stream(address, |stream, _| stream.ahead.clear())?;
            return match self.seek_plainly(address, before - count as i64, SEEK_CUR) {
                Err(Error::Errno(_)) if has_unread => {
                    unsupported("a failed seek, after which glibc has wrong bytes in its buffer")
                }
                moved => moved,
            };
        }
        self.change_stream(address, |stream, _| stream.ahead.move_to(before as usize))?;
        self.advance_known_offset(address, count)
    }

    /// Implements `ftell`.
    pub(super) fn tell(&mut self, address: Address) -> Outcome {
        let stream = self.stream(address)?;
        let Stream { appends, is_writing, .. } = *stream;
        let (pending, mut unread) = (stream.pending.len() as i64, stream.ahead.len() as i64);
        if stream.backing.is_some() {
            self.set_known_offset(address, None)?;
        }
        if appends && pending > 0 {
            let end = self.move_descriptor(address, 0, SEEK_END)?;
            self.set_known_offset(address, Some(end))?;
        }
        if is_writing && (appends || pending == 0) {
            unread = 0;
        }
        let offset = match self.known_offset(address)? {
            Some(offset) => offset,
            None => self.move_descriptor(address, 0, SEEK_CUR)?,
        };
        let position = u64::try_from(offset + pending - unread);
        position.or_else(|_| unsupported("the position of a stream that is before its start"))
    }
}
