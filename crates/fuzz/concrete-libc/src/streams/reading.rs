// SPDX-License-Identifier: Apache-2.0
//! The functions that read from a stream.

use std::borrow::Cow;

use cfa_vm::{Address, Event, Resource, Stop, ThreadEvent};

use super::{
    Buffering, END_INDICATOR, EOF, ERROR_INDICATOR, Standard, Stream, TERMINAL_CAPACITY,
    whole_blocks,
};
use crate::call::{Call, Errno, Error, Outcome, error, unsupported};
use crate::file_system::MAX_FILE_SIZE;
use crate::observations::SPINNING_READS;

/// The size of the first buffer of `getline`.
const FIRST_LINE_BUFFER: u64 = 120;
/// The work of a read of the descriptor, in instructions, apart from its bytes.
const READ_WORK: u64 = 8;
/// How many bytes a scan may examine after those that it takes, as the `e+` in `1e+`.
const LOOKAHEAD: usize = 16;

/// Why a stream gets no further bytes. Its indicator and `errno` have been set.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Lack {
    End,
    Error(Errno),
}

/// How far a scan has come in a text.
pub(crate) trait Progress {
    /// The number of bytes that it has taken.
    fn consumed(&self) -> usize;
    /// Whether it has tried to read past the end.
    fn has_seen_end(&self) -> bool;
}

/// A scan of bytes of which a stream may not have all yet.
struct Foresight<T> {
    result: T,
    /// The number of bytes that the scan was given, and of those that the stream must have for it.
    seen: usize,
    needed: usize,
}

impl Call<'_> {
    /// Reads the descriptor of a stream once, and appends at most `size` bytes to its buffer.
    pub(super) fn read_ahead(&mut self, address: Address, size: usize) -> Outcome<usize> {
        self.machine.charge_and_poll(READ_WORK)?;
        let stream = self.stream(address)?;
        let (descriptor, held, is_in_memory) =
            (stream.descriptor, stream.ahead.len(), stream.backing.is_some());
        stream.ahead.begin_read();
        let pieces = if is_in_memory {
            vec![(self.read_from_memory(address, size)?, None)]
        } else if let Some(special) = self.libc.special(descriptor) {
            self.read_packets(descriptor, special, size)?
        } else {
            let unread = self.libc.unread(descriptor)?;
            let (bytes, origin) = (&unread.bytes[..unread.bytes.len().min(size)], unread.input);
            let (count, copy) = (bytes.len(), origin.is_none().then(|| (bytes.to_vec(), None)));
            self.libc.advance(descriptor, count)?;
            if let Some(origin) = origin {
                self.change_stream(address, |it, files| {
                    it.ahead.append_part(files, origin, count)
                })?;
            }
            Vec::from_iter(copy)
        };
        for (bytes, origin) in pieces {
            if held > MAX_FILE_SIZE {
                return Err(Stop::Exhausted(Resource::Memory).into());
            }
            self.machine.charge(bytes.len() as u64 / 64);
            self.change_stream(address, |it, files| it.ahead.append(files, &bytes, origin))?;
        }
        Ok(self.stream(address)?.ahead.block().0)
    }

    /// Ends the output of a stream, as a read or a seek does first.
    pub(super) fn stop_writing(&mut self, address: Address) -> Outcome<()> {
        if self.stream(address)?.is_writing {
            self.flush(address)?;
            self.change_stream(address, |stream, _| stream.is_writing = false)?;
        }
        Ok(())
    }

    /// Turns the result of a read into the indicators of a stream.
    fn note_read(&mut self, address: Address, count: Outcome<usize>) -> Outcome<Option<Lack>> {
        match count {
            Ok(count @ 1..) => self.advance_known_offset(address, count).map(|()| None),
            Ok(0) => {
                let observations = &mut self.libc.observations;
                observations.reads_at_end = observations.reads_at_end.saturating_add(1);
                if observations.reads_at_end == SPINNING_READS {
                    observations.work_before_spinning = Some(self.machine.work());
                }
                if Some(observations.reads_at_end) == self.libc.max_reads_at_end {
                    return Err(Stop::Exhausted(Resource::Work).into());
                }
                self.set_indicator(address, END_INDICATOR).map(|()| Some(Lack::End))
            }
            Err(Error::Errno(errno)) => {
                self.set_errno(errno)?;
                self.set_indicator(address, ERROR_INDICATOR).map(|()| Some(Lack::Error(errno)))
            }
            Err(stop) => Err(stop),
        }
    }

    /// Reads a further block for a stream that has too few bytes.
    fn refill(&mut self, address: Address) -> Outcome<Option<Lack>> {
        self.stream(address)?.is_oriented = true;
        if let Err(failure) = self.stop_writing(address) {
            let Error::Errno(errno) = failure else { return Err(failure) };
            return Ok(self.set_errno(errno).map(|()| Some(Lack::Error(errno)))?);
        } else if self.has_indicator(address, END_INDICATOR)? {
            return self.note_read(address, Ok(0));
        } else if !self.stream(address)?.may_read {
            return self.note_read(address, error(libc::EBADF));
        }
        let capacity = self.provide_buffer(address)?;
        self.stream(address)?.has_read = true;
        if self.stream(address)?.buffering != Buffering::Full {
            self.show_prompt()?;
        }
        let count = self.read_ahead(address, capacity);
        let lack = self.note_read(address, count)?;
        if lack.is_some() {
            self.set_known_offset(address, None)?;
        }
        Ok(lack)
    }

    /// Flushes `stdout` if it is line buffered, as a read from an interactive stream does.
    fn show_prompt(&mut self) -> Outcome<()> {
        let is_due = |it: &Stream| it.buffering == Buffering::Line && !it.pending.is_empty();
        if self.libc.streams.open.iter().any(is_due) || self.libc.task.attempt.outgoing.is_some() {
            self.flush_standard_output(is_due)?;
        }
        Ok(())
    }

    /// The number of bytes that a stream can deliver without a read.
    fn available(&mut self, address: Address) -> Outcome<usize> {
        let position = self.find_stream(address)?;
        let stream = &self.libc.streams.open[position];
        // Another thread may have got them from the kernel.
        if self.libc.kernel.is_active() && self.libc.special(stream.descriptor).is_some() {
            self.machine.announce(ThreadEvent::Acquire(crate::kernel::waiting::KERNEL));
        }
        let count = stream.ahead.pushed_count().unwrap_or(0);
        Ok(if stream.is_writing { 0 } else { count + stream.ahead.unread(&self.libc.files).len() })
    }

    /// Reads until a stream has `count` bytes, or says why it has fewer.
    fn fill(&mut self, address: Address, count: usize) -> Outcome<Option<Lack>> {
        while self.available(address)? < count {
            if let lack @ Some(_) = self.refill(address)? {
                return Ok(lack);
            }
        }
        Ok(None)
    }

    #[inline]
    pub(super) fn get_byte(&mut self, address: Address) -> Outcome {
        let take = |stream: &mut Stream, files: &_| {
            if stream.is_writing {
                return None;
            } else if let Some(byte) = stream.ahead.take_pushed() {
                return Some((byte, None));
            }
            let (bytes, origin) = stream.ahead.take(files, 1);
            Some((*bytes.first()?, origin))
        };
        loop {
            if let Some((byte, origin)) = self.change_stream(address, take)? {
                if let Some((input, offset)) = origin {
                    self.machine.notify(Event::Returns { input, offset, bytes: &[byte] });
                }
                return Ok(byte.into());
            } else if self.refill(address)?.is_some() {
                return Ok(EOF);
            }
        }
    }

    /// Moves at most `size` of the [available](Self::available) bytes into memory, and returns their number.
    fn take(&mut self, address: Address, to: Address, size: u64) -> Outcome {
        let (position, mut count) = (self.find_stream(address)?, 0);
        let stream = &mut self.libc.streams.open[position];
        while count < size
            && let Some(byte) = stream.ahead.take_pushed()
        {
            self.machine.memory.write(to + count, &[byte])?;
            count += 1;
        }
        while count < size && !stream.is_writing {
            let (bytes, origin) = stream.ahead.take(&self.libc.files, (size - count) as usize);
            self.machine.memory.write(to + count, bytes)?;
            let (to, missing) = (to + count, size - count);
            count += bytes.len() as u64;
            if let Some((input, offset)) = origin {
                self.machine.notify(Event::Read { input, offset, bytes, to });
                let end = missing.saturating_add(offset as u64);
                self.machine.notify(Event::Requested { input, end });
            }
            if stream.ahead.unread(&self.libc.files).is_empty() {
                break;
            }
        }
        self.show_members(position)?;
        Ok(count)
    }

    /// Serves a read of descriptor 0 by the installed glibc from the buffer of `stdin`, if that has any bytes.
    pub(crate) fn take_standard_input(&mut self, to: Address, size: u64) -> Outcome<Option<u64>> {
        let address = self.libc.streams.standard[Standard::Input as usize];
        let has_bytes = self.stream(address)?.descriptor == 0 && self.available(address)? > 0;
        has_bytes.then(|| self.take(address, to, size)).transpose()
    }

    /// The length of the stream's next line including its `delimiter`, but at most `limit`. Takes nothing.
    fn line_length(
        &mut self,
        address: Address,
        delimiter: u8,
        limit: usize,
    ) -> Outcome<(u64, Option<Lack>)> {
        let (mut length, mut lack) = (0, None);
        while length < limit {
            lack = self.fill(address, length + 1)?;
            if lack.is_some() {
                break;
            }
            let position = self.find_stream(address)?;
            let bytes = self.libc.streams.open[position].ahead.bytes(&self.libc.files);
            let new = &bytes[length..bytes.len().min(limit)];
            let found = new.iter().position(|&byte| byte == delimiter);
            length += found.map_or(new.len(), |it| it + 1);
            if found.is_some() {
                break;
            }
        }
        self.machine.charge(length as u64 / 4);
        Ok((length as u64, lack))
    }

    /// Runs a `scan` on the bytes of a stream, and takes those that it consumes.
    pub(crate) fn scan_stream<T: Progress>(
        &mut self,
        address: Address,
        scan: impl Fn(&[u8]) -> T,
    ) -> Outcome<T> {
        if !self.stream(address)?.may_read {
            return error(libc::EBADF);
        }
        let mut is_complete = false;
        loop {
            let Foresight { result, seen, needed } = self.foresee(address, &scan, is_complete)?;
            if !is_complete && needed > 0 && self.available(address)? < needed {
                is_complete = self.fill(address, needed)?.is_some();
                if (is_complete || result.has_seen_end()) && self.available(address)? != seen {
                    continue;
                }
            }
            self.change_stream(address, |stream, _| stream.ahead.skip(result.consumed()))?;
            return Ok(result);
        }
    }

    /// At most `limit` of the bytes that the next reads of a stream would bring without waiting.
    fn upcoming(&mut self, address: Address, limit: usize) -> Outcome<Vec<u8>> {
        let stream = self.stream(address)?;
        let (descriptor, is_in_memory) = (stream.descriptor, stream.backing.is_some());
        if stream.is_writing
            || self.libc.keeps_boundaries(descriptor)
            || self.has_indicator(address, END_INDICATOR)?
        {
            return Ok(Vec::new());
        } else if is_in_memory {
            return self.peek_at_memory(address, limit);
        }
        let bytes = self.libc.unread(descriptor).map_or(&[][..], |it| it.bytes);
        Ok(bytes[..bytes.len().min(limit)].to_vec())
    }

    /// Runs a `scan` on the bytes of a stream and, unless these are `complete`, on the upcoming ones.
    fn foresee<T: Progress>(
        &mut self,
        address: Address,
        scan: &impl Fn(&[u8]) -> T,
        is_complete: bool,
    ) -> Outcome<Foresight<T>> {
        let (position, available) = (self.find_stream(address)?, self.available(address)?);
        if is_complete || available > LOOKAHEAD {
            let bytes = self.libc.streams.open[position].ahead.bytes(&self.libc.files);
            let result = scan(&bytes[..available]);
            if is_complete || result.consumed() + LOOKAHEAD < available {
                return Ok(Foresight { result, seen: available, needed: 0 });
            }
        }
        self.machine.charge(available as u64 / 4);
        let upcoming = self.upcoming(address, 2 * available + 8 * LOOKAHEAD)?;
        let bytes = self.libc.streams.open[position].ahead.bytes(&self.libc.files);
        let text: Cow<[u8]> = match (&bytes[..available], upcoming.is_empty()) {
            (own, true) => own.into(),
            ([], false) => upcoming.into(),
            (own, false) => [own, &upcoming].concat().into(),
        };
        let result = scan(&text);
        let consumed = result.consumed();
        let needed = match result.has_seen_end() {
            true => text.len() + 1,
            // It makes a difference only here whether the scan has looked at the next byte.
            false if consumed >= available && self.ends_read(position, consumed - available) => {
                consumed + usize::from(scan(&text[..consumed]).has_seen_end())
            }
            false => consumed,
        };
        Ok(Foresight { result, seen: text.len(), needed })
    }

    /// Whether a read of the stream at a `position` may end after `count` further bytes.
    fn ends_read(&self, position: usize, count: usize) -> bool {
        let stream = &self.libc.streams.open[position];
        match stream.capacity {
            0 => stream.buffering == Buffering::None || count.is_multiple_of(TERMINAL_CAPACITY),
            capacity => count.is_multiple_of(capacity),
        }
    }
}

pub(super) fn ungetc(call: &mut Call<'_>) -> Outcome {
    let (byte, address) = (call.argument(0) as u8, call.argument(1));
    let stream = call.stream(address)?;
    if !stream.pending.is_empty() || !stream.may_read {
        return unsupported("'ungetc' on a stream that is being written");
    } else if call.int(0) == -1 {
        return Ok(EOF);
    }
    call.clear_indicator(address, END_INDICATOR)?;
    call.change_stream(address, |stream, files| {
        (stream.is_writing, stream.has_read) = (false, true);
        stream.ahead.push(files, byte);
        byte.into()
    })
}

pub(super) fn getw(call: &mut Call<'_>) -> Outcome {
    let address = call.argument(0);
    let lack = call.fill(address, 4)?;
    call.change_stream(address, |stream, files| {
        let bytes = stream.ahead.bytes(files);
        let (word, count) = (bytes.first_chunk().copied(), bytes.len().min(4));
        stream.ahead.skip(count);
        word.filter(|_| lack.is_none()).map_or(EOF, |it| i32::from_le_bytes(it) as u64)
    })
}

pub(super) fn fgets(call: &mut Call<'_>) -> Outcome {
    let (buffer, size, address) = (call.argument(0), call.int(1), call.argument(2));
    call.stream(address)?;
    if size <= 0 {
        return Ok(0);
    }
    let (length, lack) = call.line_length(address, b'\n', size as usize - 1)?;
    if length == 0 && size > 1 {
        return Ok(0);
    } else if matches!(lack, Some(Lack::Error(errno)) if errno != Errno(libc::EAGAIN)) {
        return call.take(address, buffer, length).map(|_| 0);
    }
    call.machine.memory.bytes_mut(buffer, length + 1)?[length as usize] = 0;
    call.take(address, buffer, length)?;
    Ok(buffer)
}

pub(super) fn gets(call: &mut Call<'_>) -> Outcome {
    let (buffer, address) = (call.argument(0), call.standard(Standard::Input)?);
    let (length, lack) = call.line_length(address, b'\n', usize::MAX)?;
    call.take(address, buffer, length)?;
    if length == 0 || matches!(lack, Some(Lack::Error(_))) {
        return Ok(0);
    }
    call.store(buffer + length - u64::from(lack.is_none()), 1, 0)?;
    Ok(buffer)
}

pub(super) fn read_delimited(call: &mut Call<'_>, delimiter: u8, address: Address) -> Outcome {
    let [buffer_pointer, size_pointer] = call.arguments();
    if call.has_indicator(address, ERROR_INDICATOR)? {
        return Ok(EOF);
    }
    let mut buffer = call.load(buffer_pointer, 8)?;
    let mut size = if buffer == 0 { 0 } else { call.load(size_pointer, 8)? };
    let (length, _) = call.line_length(address, delimiter, usize::MAX)?;
    if size == 0 {
        (buffer, size) = (call.allocate(FIRST_LINE_BUFFER)?, FIRST_LINE_BUFFER);
    }
    if length >= size {
        size = (length + 1).max(2 * size);
        buffer = call.reallocate(buffer, size)?;
    }
    call.store(buffer_pointer, 8, buffer)?;
    call.store(size_pointer, 8, size)?;
    if length == 0 {
        return Ok(EOF);
    }
    call.take(address, buffer, length)?;
    call.store(buffer + length, 1, 0)?;
    Ok(length)
}

pub(super) fn fread(call: &mut Call<'_>) -> Outcome {
    let [buffer, size, count, address] = call.arguments();
    call.stream(address)?;
    let wanted = size.wrapping_mul(count);
    if wanted == 0 {
        return Ok(0);
    }
    while let missing @ 1.. = (wanted as usize).saturating_sub(call.available(address)?) {
        let capacity = call.provide_buffer(address)?;
        let stream = call.stream(address)?;
        let lack = if missing < capacity || stream.backing.is_some() {
            call.refill(address)?
        } else if stream.pending.is_empty() {
            // Whole blocks bypass the buffer, even after the end of the file has been seen.
            (stream.is_writing, stream.has_read) = (false, true);
            let count = call.read_ahead(address, whole_blocks(missing, capacity));
            call.change_stream(address, |stream, _| stream.ahead.forget_block())?;
            call.note_read(address, count)?
        } else {
            return unsupported("a long read that directly follows a write");
        };
        if lack.is_some() {
            break;
        }
    }
    let taken = call.take(address, buffer, wanted)?;
    Ok(if taken == wanted { count } else { taken / size })
}
