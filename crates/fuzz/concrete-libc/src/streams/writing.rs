// SPDX-License-Identifier: Apache-2.0
//! The output of streams.
//!
//! A call first decides which bytes leave the buffer, and then passes them to the descriptor in one
//! write. If that must wait and the call is repeated, only the write is.

use cfa_vm::Address;
use libc::EBADF;

use super::{Buffering, ERROR_INDICATOR, Standard, Stream, whole_blocks};
use crate::call::{Call, Errno, Error, Outcome, error, unsupported};
use crate::kernel::waiting::is_paused;

/// The room that is reserved for pending output at first, in bytes.
const FIRST_ROOM: usize = 256;

/// Bytes that have left the buffer of a stream, on their way to its descriptor.
#[derive(Clone)]
pub(crate) struct Outgoing {
    stream: Address,
    bytes: Vec<u8>,
    /// How many of them the descriptor has taken.
    written: usize,
    /// Where the bytes of the current call start, and how many of these have fitted into the buffer.
    /// `None` for a flush.
    own: Option<(usize, usize)>,
}

/// What has become of the bytes of a call.
pub(super) enum Delivery {
    Complete,
    /// Only so many have been accepted.
    Failed(usize, Errno),
}

impl Delivery {
    pub(super) fn result(self) -> Outcome<()> {
        match self {
            Self::Complete => Ok(()),
            Self::Failed(_, errno) => Err(errno.into()),
        }
    }
}

impl Stream {
    /// The free bytes of the buffer, once the first `due` pending ones have left it.
    #[inline]
    fn room(&self, due: usize) -> usize {
        let start = if due == 0 { self.ahead.block().1 } else { 0 };
        self.capacity.saturating_sub(start + self.pending.len() - due)
    }

    fn start_writing(&mut self) {
        if !std::mem::replace(&mut self.is_writing, true) {
            (self.has_read, self.is_oriented) = (true, true);
            self.ahead.drop_pushed();
            self.pending.reserve(FIRST_ROOM);
            if self.room(0) == 0 {
                self.ahead.clear();
            }
        }
    }

    /// Appends a text to the pending bytes. Returns how many of these must leave the buffer, and how
    /// many bytes of the text have fitted before that.
    #[inline]
    fn accept(&mut self, text: &[u8]) -> (usize, usize) {
        let is_open = self.is_writing && self.buffering != Buffering::None;
        let (held, room) = (self.pending.len(), if is_open { self.room(0) } else { 0 });
        let is_line_buffered = self.buffering == Buffering::Line;
        let lines = |text: &[u8]| {
            let end = is_line_buffered.then(|| text.iter().rposition(|&byte| byte == b'\n'));
            end.flatten().map(|it| it + 1)
        };
        let fitted = if text.len() > room { Some(room) } else { lines(text) };
        let Some(fitted) = fitted else {
            self.pending.extend_from_slice(text);
            return (0, text.len());
        };
        self.start_writing();
        let mut passed = fitted + whole_blocks(text.len() - fitted, self.capacity);
        if held + passed == 0 && text.len() > self.room(0) {
            passed = self.room(0);
        }
        passed += lines(&text[passed..]).unwrap_or(0);
        self.pending.extend_from_slice(text);
        (held + passed, fitted)
    }

    /// Like [`Self::accept`] for one byte, if the first `due` pending bytes must leave already.
    #[inline]
    fn accept_byte(&mut self, byte: u8, due: usize) -> usize {
        self.start_writing();
        let due = if self.room(due) == 0 { self.pending.len() } else { due };
        self.pending.push(byte);
        match self.buffering {
            Buffering::None => self.pending.len(),
            Buffering::Line if byte == b'\n' => self.pending.len(),
            Buffering::Line | Buffering::Full => due,
        }
    }
}

impl Call<'_> {
    /// Writes a formatted text to a stream.
    pub(crate) fn put(&mut self, address: Address, text: &[u8]) -> Outcome<()> {
        if !self.stream(address)?.may_write {
            self.set_indicator(address, ERROR_INDICATOR)?;
            return error(EBADF);
        }
        self.put_pieces(address, text, None)?.result()
    }

    /// Writes a `text` to a stream as `fwrite` does, and then the `last` byte as `putc` does.
    #[inline]
    pub(super) fn put_pieces(
        &mut self,
        address: Address,
        text: &[u8],
        last: Option<u8>,
    ) -> Outcome<Delivery> {
        if let Some(outgoing) = self.libc.task.attempt.outgoing.take() {
            return self.deliver(outgoing);
        }
        let stream = self.stream(address)?;
        if text.is_empty() && last.is_none() {
            return Ok(Delivery::Complete);
        } else if !stream.is_writing {
            if !stream.may_write {
                self.set_indicator(address, ERROR_INDICATOR)?;
                return Ok(Delivery::Failed(0, Errno(EBADF)));
            } else if stream.ahead.pushed_count().is_some_and(|it| it > 0) {
                return unsupported("a write that directly follows 'ungetc'");
            }
            self.provide_buffer(address)?;
        } else if stream.capacity == 1 && stream.buffering == Buffering::None {
            // So it is with most messages on `stderr`.
            let descriptor = stream.descriptor;
            if self
                .libc
                .descriptors
                .node_of(descriptor)
                .is_some_and(|it| self.libc.discards_writes(it))
                && self.libc.write(descriptor, text).is_ok()
            {
                self.libc.write(descriptor, last.as_slice())?;
                self.advance_known_offset(address, text.len() + last.as_slice().len())?;
                return Ok(Delivery::Complete);
            }
        }
        let (held, due, fitted) = self.change_stream(address, |stream, _| {
            let held = stream.pending.len();
            let (due, fitted) = if text.is_empty() { (0, 0) } else { stream.accept(text) };
            (held, last.map_or(due, |byte| stream.accept_byte(byte, due)), fitted)
        })?;
        if due == 0 {
            Ok(Delivery::Complete)
        } else {
            self.pass_on(address, due, Some((held, fitted)))
        }
    }

    /// Passes the first `count` pending bytes of a stream on. See [`Outgoing::own`].
    fn pass_on(
        &mut self,
        address: Address,
        count: usize,
        own: Option<(usize, usize)>,
    ) -> Outcome<Delivery> {
        let stream = self.stream(address)?;
        let (descriptor, unread) = (stream.descriptor, stream.ahead.len() as i64);
        if stream.appends {
            self.set_known_offset(address, None)?;
        } else if unread > 0 {
            match self.move_descriptor(address, -unread, libc::SEEK_CUR) {
                Ok(offset) => self.set_known_offset(address, Some(offset))?,
                // So it is on a socket from which more has been read than taken. The buffer stays full.
                Err(Error::Errno(errno)) => {
                    let (held, fitted) = own.unwrap_or((count, 0));
                    self.change_stream(address, |it, _| it.pending.truncate(held + fitted))?;
                    return Ok(Delivery::Failed(fitted, errno));
                }
                Err(stop) => return Err(stop),
            }
        }
        let stream = self.stream(address)?;
        if own.is_some() && count > stream.capacity && self.libc.keeps_boundaries(descriptor) {
            return unsupported("a stream that writes a datagram which exceeds its buffer");
        }
        let bytes = self.change_stream(address, |stream, _| {
            stream.ahead.clear();
            let rest = stream.pending.split_off(count);
            std::mem::replace(&mut stream.pending, rest)
        })?;
        self.deliver(Outgoing { stream: address, bytes, written: 0, own })
    }

    /// Writes outgoing bytes until all are written, or the descriptor fails.
    fn deliver(&mut self, mut outgoing: Outgoing) -> Outcome<Delivery> {
        let address = outgoing.stream;
        let stream = self.stream(address)?;
        let (descriptor, is_in_memory) = (stream.descriptor, stream.backing.is_some());
        let errno = loop {
            let rest = &outgoing.bytes[outgoing.written..];
            let result = match is_in_memory {
                true => self.write_to_memory(address, rest),
                false => self.write(descriptor, rest),
            };
            if is_paused(&result) {
                self.libc.task.attempt.outgoing = Some(outgoing);
                return result.map(|_| Delivery::Complete);
            }
            let count = match result {
                Ok(count) => count as usize,
                Err(Error::Errno(errno)) => break errno,
                Err(stop) => return Err(stop),
            };
            self.advance_known_offset(address, count)?;
            outgoing.written += count;
            if outgoing.written == outgoing.bytes.len() {
                // The allocation serves the next bytes.
                let pending = &mut self.stream(address)?.pending;
                if pending.is_empty() && outgoing.bytes.capacity() <= super::DEFAULT_CAPACITY {
                    outgoing.bytes.clear();
                    *pending = outgoing.bytes;
                }
                return Ok(Delivery::Complete);
            } else if is_in_memory {
                // glibc gives no reason if a part has fitted.
                break self.errno()?;
            }
        };
        self.libc.lasting_changes += 1;
        self.change_stream(address, |stream, _| stream.pending.clear())?;
        self.set_indicator(address, ERROR_INDICATOR)?;
        let (held, fitted) = outgoing.own.unwrap_or_default();
        Ok(Delivery::Failed(outgoing.written.saturating_sub(held).max(fitted), errno))
    }

    /// Passes all pending bytes of a stream on.
    pub(super) fn flush(&mut self, address: Address) -> Outcome<()> {
        match self.libc.task.attempt.outgoing.take_if(|it| it.own.is_none()) {
            Some(outgoing) => self.deliver(outgoing)?.result()?,
            // The call is repeated, and has got further the first time.
            None if self.libc.task.attempt.outgoing.is_some() => return Ok(()),
            None => {}
        }
        match self.stream(address)?.pending.len() {
            0 => Ok(()),
            count => self.pass_on(address, count, None)?.result(),
        }
    }

    /// Flushes the streams that are `selected`, the newest first. Fails if one of them does.
    pub(super) fn flush_all(&mut self, selected: impl Fn(&Stream) -> bool) -> Outcome<()> {
        let resumed = self.libc.task.attempt.outgoing.as_ref().map(|it| it.stream);
        let due = self.libc.streams.open.iter().rev().filter(|it| !it.pending.is_empty());
        let (due, mut result) = (due.filter(|it| selected(it)).map(|it| it.address), Ok(()));
        for address in Vec::from_iter(resumed.into_iter().chain(due)) {
            match self.flush(address) {
                Err(Error::Stop(stop)) => return Err(stop.into()),
                flushed => result = flushed.and(result),
            }
        }
        result
    }

    /// Flushes `stdout` if it is `selected`. The caller is not told if that fails.
    pub(super) fn flush_standard_output(&mut self, selected: fn(&Stream) -> bool) -> Outcome<()> {
        let address = self.standard(Standard::Output)?;
        ignoring_errors(self.flush_all(|it| it.address == address && selected(it)))
    }

    /// Flushes `stdout`, as `error` does before its message.
    pub(crate) fn flush_before_message(&mut self) -> Outcome<()> {
        self.flush_standard_output(|_| true)
    }

    /// Flushes the standard stream for a `descriptor`, to which the installed glibc is about to write
    /// for a stream of its own.
    pub(crate) fn flush_for_library(&mut self, descriptor: i32) -> Outcome<()> {
        let standard = self.libc.streams.standard;
        ignoring_errors(
            self.flush_all(|it| it.descriptor == descriptor && standard.contains(&it.address)),
        )
    }

    /// What `exit` does with the streams: it flushes them, and moves each descriptor back to the position
    /// of its stream. No write waits, as if its pipe were larger by a buffer.
    pub(crate) fn finish_streams(&mut self) -> Outcome<()> {
        self.synchronise_mappings()?;
        for position in 0..self.libc.streams.open.len() {
            let stream = &self.libc.streams.open[position];
            let (descriptor, count) = (stream.descriptor, stream.pending.len());
            self.libc.make_room(descriptor, count);
            // glibc does not wait for a thread that holds the lock.
            self.libc.streams.open[position].lock = None;
        }
        // The memory of a stream may have ended with `main`, and nobody will look at it.
        ignoring_errors(self.flush_all(|it| it.backing.is_none()))?;
        // Only another process could tell.
        if self.libc.kernel.processes.len() > 1 {
            let is_ahead = |it: &&Stream| {
                it.is_oriented && it.buffering != Buffering::None && it.ahead.len() > 0
            };
            let streams = self.libc.streams.open.iter().rev().filter(is_ahead);
            for address in Vec::from_iter(streams.map(|it| it.address)) {
                ignoring_errors(self.synchronise(address))?;
            }
        }
        Ok(())
    }
}

pub(super) fn ignoring_errors(outcome: Outcome<()>) -> Outcome<()> {
    match outcome {
        Err(Error::Errno(_)) => Ok(()),
        outcome => outcome,
    }
}

pub(super) fn fwrite(call: &mut Call<'_>) -> Outcome {
    let [buffer, size, count, address] = call.arguments();
    call.stream(address)?;
    let total = size.wrapping_mul(count);
    if total == 0 {
        return Ok(0);
    }
    let bytes = call.machine.memory.read(buffer, total)?.to_vec();
    match call.put_pieces(address, &bytes, None)? {
        Delivery::Complete => Ok(count),
        Delivery::Failed(accepted, errno) => {
            call.set_errno(errno)?;
            Ok(accepted as u64 / size)
        }
    }
}
