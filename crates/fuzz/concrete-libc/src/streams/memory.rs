// SPDX-License-Identifier: Apache-2.0
//! Streams on memory.

use std::rc::Rc;

use cfa_vm::{Address, Resource, Stop};
use libc::{EINVAL, ENOMEM};

use super::opening::mode_argument;
use super::{Buffering, NO_DESCRIPTOR, Stream};
use crate::call::{Call, Errno, Outcome, error};
use crate::descriptors::flags;
use crate::file_system::MAX_FILE_SIZE;
use crate::library::{Definition, function};

/// The size of the first buffer of `open_memstream`.
const FIRST_SIZE: u64 = 8192;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("fmemopen", fmemopen).null_on_error().may_fail(ENOMEM),
    function("open_memstream", |call| {
        let growth = Some(Growth { results: call.arguments(), text: Rc::default() });
        let buffer = call.allocate(FIRST_SIZE)?;
        let backing = Some(Backing { buffer, size: FIRST_SIZE, length: 0, position: 0, growth });
        let stream = Stream::new(NO_DESCRIPTOR, flags::WRITE_ONLY);
        Ok(call.register(Stream { backing, buffering: Buffering::None, ..stream })?)
    })
    .null_on_error()
    .may_fail(ENOMEM),
];

/// The memory that a stream has in place of a file.
#[derive(Clone)]
pub(crate) struct Backing {
    pub(crate) buffer: Address,
    size: u64,
    /// The number of bytes that count as the contents.
    length: u64,
    position: u64,
    /// `None` if the buffer is fixed.
    growth: Option<Growth>,
}

/// The state of a stream from `open_memstream`.
#[derive(Clone)]
struct Growth {
    /// Where a flush tells the buffer and the length.
    results: [Address; 2],
    /// The contents, which a flush copies to the buffer.
    text: Rc<Vec<u8>>,
}

impl Backing {
    pub(super) fn position(&self) -> u64 {
        self.position
    }

    /// Implements `lseek`, where `origin` is `whence`.
    pub(super) fn seek(&mut self, offset: i64, origin: i32) -> Outcome<i64> {
        let start = match origin {
            libc::SEEK_SET => 0,
            libc::SEEK_CUR => self.position,
            _ => self.length,
        };
        let end = if self.growth.is_some() { i64::MAX as u64 } else { self.size };
        let target = start.checked_add_signed(offset).filter(|&it| it <= end);
        self.position = target.ok_or(Errno(EINVAL))?;
        Ok(self.position as i64)
    }
}

fn fmemopen(call: &mut Call<'_>) -> Outcome {
    let ([mut buffer, size], mode) = (call.arguments(), mode_argument(call, 2)?);
    if buffer == 0 {
        buffer = call.create("the buffer of a stream", size)?;
    } else if mode & (flags::TRUNCATE | flags::ACCESS_MODE) == flags::TRUNCATE | flags::READ_WRITE {
        call.store(buffer, 1, 0)?;
    }
    let length = match mode & (flags::TRUNCATE | flags::APPEND) {
        flags::TRUNCATE => 0,
        flags::APPEND => call.bounded_string(buffer, size)?.len() as u64,
        _ => size,
    };
    let position = if mode & flags::APPEND == 0 { 0 } else { length };
    let backing = Some(Backing { buffer, size, length, position, growth: None });
    Ok(call.register(Stream { backing, ..Stream::new(NO_DESCRIPTOR, mode) })?)
}

impl Call<'_> {
    fn backing(&mut self, address: Address) -> Outcome<&mut Backing> {
        Ok(self.stream(address)?.backing.as_mut().expect("the caller has seen it"))
    }

    /// The next bytes in the memory of a stream, at most `limit`.
    pub(super) fn peek_at_memory(&mut self, address: Address, limit: usize) -> Outcome<Vec<u8>> {
        let &mut Backing { buffer, length, position, .. } = self.backing(address)?;
        Ok(match length.saturating_sub(position).min(limit as u64) {
            0 => Vec::new(),
            count => self.machine.memory.peek(buffer + position, count)?.to_vec(),
        })
    }

    pub(super) fn read_from_memory(&mut self, address: Address, limit: usize) -> Outcome<Vec<u8>> {
        let bytes = self.peek_at_memory(address, limit)?;
        self.backing(address)?.position += bytes.len() as u64;
        Ok(bytes)
    }

    /// Returns the number of bytes that have fitted.
    pub(super) fn write_to_memory(&mut self, address: Address, bytes: &[u8]) -> Outcome {
        self.libc.lasting_changes += 1;
        let appends = self.stream(address)?.appends;
        let backing = self.backing(address)?;
        let Backing { buffer, size, length, position, .. } = *backing;
        let start = if appends { length } else { position };
        let (mut end, terminates) = (start + bytes.len() as u64, bytes.last() != Some(&0));
        if let Some(Growth { text, .. }) = &mut backing.growth {
            if end > MAX_FILE_SIZE as u64 {
                return Err(Stop::Exhausted(Resource::Memory).into());
            }
            let text = Rc::make_mut(text);
            text.resize(text.len().max(end as usize), 0);
            text[start as usize..end as usize].copy_from_slice(bytes);
            (backing.position, backing.length) = (end, length.max(end));
            return Ok(end - start);
        } else if end > size && position + u64::from(terminates) >= size {
            return error(libc::ENOSPC);
        }
        end = end.min(size);
        (backing.position, backing.length) = (end, length.max(end));
        self.machine.memory.write(buffer + start, &bytes[..(end - start) as usize])?;
        if end > length && terminates && (end < size || !appends) {
            self.store(buffer + end.min(size - 1), 1, 0)?;
        }
        Ok(end - start)
    }

    /// Tells the program the buffer and the length of a stream, if that is from `open_memstream`.
    pub(super) fn publish_memory(&mut self, address: Address, is_closing: bool) -> Outcome<()> {
        let Some(Backing { mut buffer, mut size, position, growth: Some(growth), .. }) =
            self.stream(address)?.backing.clone()
        else {
            return Ok(());
        };
        if position > MAX_FILE_SIZE as u64 {
            return Err(Stop::Exhausted(Resource::Memory).into());
        }
        let (mut text, [buffer_result, length_result]) = (growth.text.to_vec(), growth.results);
        text.resize(
            if is_closing { position as usize } else { text.len().max(position as usize) },
            0,
        );
        if is_closing || text.len() as u64 >= size {
            size = text.len() as u64 * if is_closing { 1 } else { 2 } + 1;
            buffer = self.reallocate(buffer, size)?;
        }
        self.write_string(buffer, &text)?;
        self.store(buffer_result, 8, buffer)?;
        self.store(length_result, 8, position)?;
        let backing = self.backing(address)?;
        (backing.buffer, backing.size) = (buffer, size);
        Ok(())
    }
}
