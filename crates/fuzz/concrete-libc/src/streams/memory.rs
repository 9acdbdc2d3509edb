// SPDX-License-Identifier: Apache-2.0
//! Streams on memory. Each is a stream on a hidden file, which is kept equal to the program's buffer.

use cfa_vm::Address;

use super::{ERROR_INDICATOR, mode_argument};
use crate::call::{Call, Outcome, error};
use crate::descriptors::{OpenFile, flags};
use crate::file_system::{Node, NodeKind};
use crate::library::{Definition, Libc, function};

/// The size of the first buffer of `open_memstream`.
const FIRST_SIZE: u64 = 8192;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("fmemopen", fmemopen).null_on_error().may_fail(libc::ENOMEM),
    function("open_memstream", |call| {
        let (results, buffer) = (Some(call.arguments()), call.allocate(FIRST_SIZE)?);
        open(
            call,
            flags::WRITE_ONLY,
            0,
            Backing { buffer, size: FIRST_SIZE, results, has_lost_bytes: false },
        )
    })
    .null_on_error()
    .may_fail(libc::ENOMEM),
];

/// The memory of a stream.
#[derive(Clone, Copy)]
pub(crate) struct Backing {
    pub(crate) buffer: Address,
    size: u64,
    /// Where `open_memstream` tells the buffer and the length; `None` if the buffer is fixed.
    results: Option<[Address; 2]>,
    /// Whether bytes have not fitted since the latest flush.
    has_lost_bytes: bool,
}

fn open(call: &mut Call<'_>, mode: i32, length: u64, backing: Backing) -> Outcome {
    let node = call.libc.files.add(Node::new(NodeKind::File, &[], 0));
    call.libc.permit_change(node, length as usize)?;
    call.libc.contents_mut(node).resize(length as usize, 0);
    let position = if mode & flags::APPEND == 0 { 0 } else { length as usize };
    let file = OpenFile {
        node,
        position,
        flags: mode | flags::HIDDEN,
        directory: None,
        lock: None,
        references: 0,
    };
    let descriptor = call.libc.descriptors.add_hidden(file);
    let address = call.add_stream(descriptor, mode)?;
    call.stream(address)?.backing = Some(backing);
    call.libc.activate();
    Ok(address)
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
    open(call, mode, length, Backing { buffer, size, results: None, has_lost_bytes: false })
}

impl Libc {
    fn backing(&mut self, descriptor: i32) -> Option<&mut Backing> {
        self.streams.open.iter_mut().find(|it| it.descriptor == descriptor)?.backing.as_mut()
    }

    #[inline]
    pub(crate) fn is_memory_stream(&mut self, descriptor: i32) -> bool {
        descriptor < 0 && self.backing(descriptor).is_some()
    }

    /// The greatest position of a stream on a fixed buffer.
    pub(crate) fn end_of_buffer(&mut self, descriptor: i32) -> Option<u64> {
        self.backing(descriptor).filter(|it| it.results.is_none()).map(|it| it.size)
    }

    /// Gives a new `child` hidden files of its own.
    pub(crate) fn copy_memory_streams(&mut self, child: &mut Self) {
        for stream in child.streams.open.iter_mut().filter(|it| it.backing.is_some()) {
            let mut file =
                self.descriptors.file(stream.descriptor).expect("a hidden file stays open").clone();
            file.node = self.files.add(self.files.nodes[file.node.0].clone());
            stream.descriptor = self.descriptors.add_hidden(file);
        }
    }
}

impl Call<'_> {
    /// Reads the program's buffer if a stream on memory is at its start, or has just been moved.
    pub(super) fn load_memory(&mut self, descriptor: i32, has_moved: bool) -> Outcome<()> {
        if let Some(&mut Backing { buffer, results: None, .. }) = self.libc.backing(descriptor) {
            let OpenFile { node, position, .. } = *self.libc.descriptors.file(descriptor)?;
            let contents = self.libc.contents_mut(node);
            if (position == 0 || has_moved) && !contents.is_empty() {
                let bytes = self.machine.memory.peek(buffer, contents.len() as u64)?;
                contents.copy_from_slice(bytes);
            }
        }
        Ok(())
    }

    pub(crate) fn write_to_memory(&mut self, descriptor: i32, bytes: &[u8]) -> Outcome {
        let OpenFile { node, position, flags: mode, .. } =
            *self.libc.descriptors.file(descriptor)?;
        let (length, appends) =
            (self.libc.contents(node).0.len() as u64, mode & flags::APPEND != 0);
        let mut kept = bytes;
        if let Some(Backing { buffer, size, results: None, has_lost_bytes }) =
            self.libc.backing(descriptor)
        {
            let (buffer, size, start) =
                (*buffer, *size, if appends { length } else { position as u64 });
            kept = &bytes[..bytes.len().min(size.saturating_sub(start) as usize)];
            *has_lost_bytes |= kept.len() < bytes.len();
            self.machine.memory.write(buffer + start, kept)?;
            let end = start + kept.len() as u64;
            if end > length && bytes.last() != Some(&0) && (end < size || !appends) {
                self.store(buffer + end.min(size - 1), 1, 0)?;
            }
        }
        self.libc.write(descriptor, kept).map(|()| bytes.len() as u64)
    }

    /// Implements `fflush` on one stream. Only one on memory has anything left to write.
    pub(super) fn flush(&mut self, address: Address, is_closing: bool) -> Outcome {
        self.libc.note_flush(address);
        if std::mem::take(&mut self.stream(address)?.has_broken_pipe) {
            self.libc.lasting_changes += 1;
            self.set_indicator(address, ERROR_INDICATOR)?;
            return error(libc::EPIPE);
        }
        let &mut super::Stream { descriptor, backing: Some(mut backing), .. } =
            self.stream(address)?
        else {
            return Ok(0);
        };
        if let Some([buffer_result, length_result]) = backing.results {
            let OpenFile { node, position, .. } = *self.libc.descriptors.file(descriptor)?;
            self.libc.permit_change(node, position)?;
            let mut text = self.libc.contents(node).0.to_vec();
            text.resize(if is_closing { position } else { position.max(text.len()) }, 0);
            if is_closing || text.len() as u64 >= backing.size {
                backing.size = text.len() as u64 * if is_closing { 1 } else { 2 } + 1;
                backing.buffer = self.reallocate(backing.buffer, backing.size)?;
            }
            self.write_string(backing.buffer, &text)?;
            self.store(buffer_result, 8, backing.buffer)?;
            self.store(length_result, 8, position as u64)?;
        }
        self.stream(address)?.backing = Some(Backing { has_lost_bytes: false, ..backing });
        if backing.has_lost_bytes {
            self.set_indicator(address, ERROR_INDICATOR)?;
            return error(libc::ENOSPC);
        }
        Ok(0)
    }
}
