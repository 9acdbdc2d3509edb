// SPDX-License-Identifier: Apache-2.0
//! The streams of `<stdio.h>`. They read ahead and hold output back as those of glibc 2.36 do, so a
//! descriptor is read, written and moved at the same calls.
//!
//! | Module | Contents |
//! |---|---|
//! | `opening` | from a path or a descriptor to a stream, and its end |
//! | `read_buffer`, `reading` | the bytes that have been read ahead; the functions that take them |
//! | `writing` | which bytes are passed on, and when |
//! | `positions` | `fseek`, `ftell` and `fflush` |
//! | `members` | what a program sees in a `FILE` |
//! | `memory` | `fmemopen` and `open_memstream` |

mod members;
pub(crate) mod memory;
mod opening;
mod positions;
mod read_buffer;
mod reading;
mod writing;

use cfa::Fault;
use cfa_vm::{Address, Stop};
use libc::{EIO, EMFILE, ENOMEM, ENOSPC};

pub(crate) use self::members::{END_INDICATOR, ERROR_INDICATOR};
pub(crate) use self::read_buffer::Origin;
use self::read_buffer::ReadBuffer;
pub(crate) use self::reading::Progress;
pub(crate) use self::writing::Outgoing;
use crate::call::{Call, MINUS_ONE, Outcome, error, unsupported};
use crate::descriptors::PAGE_SIZE;
use crate::file_system::FileSystem;
use crate::installed::FOREIGN_STREAM;
use crate::kernel::channels::Special;
use crate::library::{Definition, Libc, function};
use crate::threads::StreamLock;

const EOF: u64 = MINUS_ONE;
/// `BUFSIZ`, the size of a buffer if the file suggests none.
const DEFAULT_CAPACITY: usize = 8192;
const TERMINAL_CAPACITY: usize = 1024;
/// A buffer of at least this size is bypassed only in multiples of its size.
const LEAST_BLOCK: usize = 128;
/// The descriptor of a stream that is closed, or on memory.
const NO_DESCRIPTOR: i32 = -1;

/// Selects a standard stream. The discriminant is its index in the order `stdin`, `stdout`,
/// `stderr`.
#[derive(Clone, Copy)]
pub(crate) enum Standard {
    Input,
    Output,
    Error,
}

const STANDARD_NAMES: [&str; 3] = ["stdin", "stdout", "stderr"];

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("fopen", opening::fopen).null_on_error().may_fail(EMFILE),
    function("fdopen", opening::fdopen).null_on_error().may_fail(ENOMEM),
    function("freopen", opening::freopen).null_on_error(),
    function("tmpfile", opening::tmpfile).null_on_error().may_fail(EMFILE),
    function("fclose pclose", |call| call.close_and_wait(opening::fclose)),
    function("fcloseall", |call| call.finish_streams().map(|()| 0)),
    function("fflush", |call| match call.argument(0) {
        0 => call.flush_all(|_| true).map(|()| 0),
        stream => call.synchronise(stream).map(|()| 0),
    })
    .repeatable(),
    function("_flushlbf", |call| call.flush_all(|it| it.buffering == Buffering::Line).map(|()| 0)),
    function("setvbuf", |call| match call.int(2) {
        libc::_IOFBF => set_buffering(call, Buffering::Full, call.argument(1), call.argument(3)),
        libc::_IOLBF => set_buffering(call, Buffering::Line, call.argument(1), call.argument(3)),
        libc::_IONBF => set_buffering(call, Buffering::None, 0, 0),
        _ => call.stream(call.argument(0)).map(|_| EOF),
    }),
    function("setbuf", |call| set_buffer(call, DEFAULT_CAPACITY as u64)),
    function("setbuffer", |call| set_buffer(call, call.argument(2))),
    function("setlinebuf", |call| set_buffering(call, Buffering::Line, 0, 0)),
    function("__fbufsize", |call| query(call, |it| it.capacity as u64)),
    function("__flbf", |call| {
        query(call, |it| if it.buffering == Buffering::Line { members::LINE_BUFFERED } else { 0 })
    }),
    function("__fpending", |call| query(call, |it| it.pending.len() as u64)),
    function("__fpurge", |call| {
        call.change_stream(call.argument(0), |stream, _| {
            stream.pending.clear();
            stream.ahead.drop_pushed();
            if !stream.is_writing {
                stream.ahead.drop_unread();
            }
            0
        })
    }),
    function("__freadable", |call| query(call, |it| it.may_read.into())),
    function("__fwritable", |call| query(call, |it| it.may_write.into())),
    function("__freading", |call| {
        query(call, |it| (!it.may_write || it.may_read && !it.is_writing && it.has_read).into())
    }),
    function("__fwriting", |call| query(call, |it| (!it.may_read || it.is_writing).into())),
    function("fileno", |call| match call.stream(call.argument(0))?.descriptor {
        NO_DESCRIPTOR => error(libc::EBADF),
        descriptor => Ok(descriptor as u64),
    }),
    function("feof", |call| Ok(call.has_indicator(call.argument(0), END_INDICATOR)?.into()))
        .repeatable(),
    function("ferror", |call| Ok(call.has_indicator(call.argument(0), ERROR_INDICATOR)?.into()))
        .repeatable(),
    function("clearerr", |call| {
        call.clear_indicator(call.argument(0), END_INDICATOR | ERROR_INDICATOR).map(|()| 0)
    })
    .repeatable(),
    function("fgetc getc", |call| call.get_byte(call.argument(0)))
        .repeatable()
        .interruptible()
        .on_stream(0),
    function("_IO_getc __uflow", |call| call.get_byte(call.argument(0))).repeatable(),
    function("getchar", |call| {
        let stream = call.standard(Standard::Input)?;
        call.get_byte(stream)
    })
    .repeatable(),
    function("getw", reading::getw).repeatable(),
    function("ungetc", reading::ungetc).repeatable(),
    function("fgets", reading::fgets)
        .repeatable()
        .null_on_error()
        .may_fail(EIO)
        .interruptible()
        .on_stream(2),
    function("gets", reading::gets).null_on_error(),
    function("getline", |call| reading::read_delimited(call, b'\n', call.argument(2)))
        .repeatable()
        .may_fail(EIO)
        .interruptible()
        .on_stream(2),
    function("getdelim __getdelim", |call| {
        reading::read_delimited(call, call.argument(2) as u8, call.argument(3))
    })
    .repeatable(),
    function("fread", reading::fread)
        .repeatable()
        .null_on_error()
        .may_fail(EIO)
        .interruptible()
        .on_stream(3),
    function("fputc putc _IO_putc", |call| put_byte(call, call.argument(0), call.argument(1)))
        .repeatable(),
    function("__overflow", |call| match call.int(1) {
        -1 => call.flush(call.argument(0)).map(|()| 0),
        _ => put_byte(call, call.argument(1), call.argument(0)),
    }),
    function("putchar", |call| {
        let stream = call.standard(Standard::Output)?;
        put_byte(call, call.argument(0), stream)
    })
    .repeatable(),
    function("putw", |call| call.put(call.argument(1), &call.int(0).to_le_bytes()).map(|()| 0))
        .repeatable(),
    function("fputs", |call| {
        let text = call.string_argument(0)?;
        call.put_pieces(call.argument(1), &text, None)?.result().map(|()| 1)
    })
    .repeatable(),
    function("puts", |call| {
        let (text, stream) = (call.string_argument(0)?, call.standard(Standard::Output)?);
        call.put_pieces(stream, &text, Some(b'\n'))?.result().map(|()| text.len() as u64 + 1)
    })
    .repeatable(),
    function("fwrite", writing::fwrite).repeatable().null_on_error().may_fail(ENOSPC).on_stream(3),
    function("fseek fseeko", |call| {
        call.seek(call.argument(0), call.argument(1) as i64, call.int(2)).map(|()| 0)
    })
    .repeatable()
    .may_fail(EIO),
    function("rewind", |call| {
        let moved = call.seek(call.argument(0), 0, libc::SEEK_SET);
        if !matches!(moved, Err(crate::call::Error::Stop(_))) {
            call.clear_indicator(call.argument(0), END_INDICATOR | ERROR_INDICATOR)?;
        }
        moved.map(|()| 0)
    })
    .repeatable(),
    function("ftell ftello", |call| call.tell(call.argument(0))).repeatable().may_fail(EIO),
    function("fgetpos", |call| {
        let position = call.tell(call.argument(0))?;
        Ok(call.store_words(call.argument(1), &[position, 0]).map(|()| 0)?)
    }),
    function("fsetpos", |call| {
        let position = call.load(call.argument(1), 8)?;
        call.seek(call.argument(0), position as i64, libc::SEEK_SET).map(|()| 0)
    }),
];

#[derive(Clone, Copy, PartialEq, Eq, Default)]
enum Buffering {
    #[default]
    Full,
    Line,
    None,
}

/// A `FILE`. Its indicators are [in memory](members).
#[derive(Clone, Default)]
pub(crate) struct Stream {
    address: Address,
    descriptor: i32,
    may_read: bool,
    may_write: bool,
    appends: bool,
    /// Whether a mode of the stream has had the letter `e`.
    closes_on_exec: bool,
    pub(crate) lock: Option<StreamLock>,
    pub(crate) backing: Option<memory::Backing>,
    buffering: Buffering,
    /// The size of the buffer; 0 until it is needed.
    capacity: usize,
    /// Whether the buffer is in use for output, and whether it has been prepared for any transfer.
    is_writing: bool,
    has_read: bool,
    /// Whether bytes have been read or written, which gives a stream its orientation.
    is_oriented: bool,
    ahead: ReadBuffer,
    /// The output that has not been passed on. In the buffer, it follows the bytes that have been read.
    pending: Vec<u8>,
}

/// The streams of a process.
#[derive(Clone, Default)]
pub(crate) struct Streams {
    pub(crate) open: Vec<Stream>,
    /// The first values of `stdin`, `stdout` and `stderr`.
    pub(crate) standard: [Address; 3],
    /// The object into which the pointers of each `FILE` point.
    buffers: Address,
}

impl Streams {
    /// Whether `address` is a stream that holds no bytes.
    pub(crate) fn is_empty(&self, address: Address) -> bool {
        let stream = self.open.iter().find(|it| it.address == address);
        stream.is_some_and(|it| it.ahead.len() == 0 && it.pending.is_empty())
    }
}

impl Libc {
    /// Adds the state of the streams to that of [`cfa_vm::Library::state`].
    pub(crate) fn describe_streams(&self, state: &mut Vec<u64>) {
        for stream in &self.streams.open {
            stream.ahead.describe(&self.files, state);
            state.extend(stream.backing.as_ref().map(memory::Backing::position));
            let node = self.descriptors.node_of(stream.descriptor);
            if !node.is_some_and(|it| self.discards_writes(it)) {
                state.push(stream.pending.len() as u64);
            }
        }
    }

    /// Adds what the streams hold back to the observed output, for a run that is cut off.
    pub(crate) fn reveal_pending_output(&mut self) {
        for position in 0..self.streams.open.len() {
            let stream = &mut self.streams.open[position];
            if let Some(node) = self.descriptors.node_of(stream.descriptor) {
                let pending = std::mem::take(&mut stream.pending);
                self.observe_output(node, &pending);
            }
        }
    }
}

impl Call<'_> {
    /// The current value of `stdin`, `stdout` or `stderr`.
    pub(crate) fn standard(&mut self, which: Standard) -> Result<Address, Stop> {
        Ok(self
            .variable(STANDARD_NAMES[which as usize], 8)?
            .unwrap_or(self.libc.streams.standard[which as usize]))
    }

    /// The position in [`Streams::open`] for the `FILE *` value `address`. If there is none, the call
    /// fails a check.
    #[inline]
    fn find_stream(&mut self, address: Address) -> Outcome<usize> {
        match self.libc.streams.open.iter().position(|stream| stream.address == address) {
            Some(position) => {
                if let Some(lock) = self.libc.streams.open[position].lock {
                    self.pass_lock(address, lock)?;
                }
                Ok(position)
            }
            None => {
                self.load(address, 1)?;
                if self.machine.memory.is_foreign(address) {
                    return unsupported(FOREIGN_STREAM);
                }
                self.violate(Fault::Precondition, "the pointer is no stream")
            }
        }
    }

    #[inline]
    pub(crate) fn stream(&mut self, address: Address) -> Outcome<&mut Stream> {
        let position = self.find_stream(address)?;
        Ok(&mut self.libc.streams.open[position])
    }

    /// Changes a stream, and lets its members show the result.
    #[inline]
    fn change_stream<T>(
        &mut self,
        address: Address,
        change: impl FnOnce(&mut Stream, &FileSystem) -> T,
    ) -> Outcome<T> {
        let position = self.find_stream(address)?;
        let result = change(&mut self.libc.streams.open[position], &self.libc.files);
        self.show_members(position)?;
        Ok(result)
    }

    /// Chooses the buffer of a stream, unless it has one. Returns its size.
    fn provide_buffer(&mut self, address: Address) -> Outcome<usize> {
        let &mut Stream { capacity, descriptor, mut buffering, .. } = self.stream(address)?;
        let capacity = match self.libc.special(descriptor) {
            _ if capacity > 0 => return Ok(capacity),
            _ if buffering == Buffering::None => 1,
            Some(Special::Terminal(_)) => {
                buffering = Buffering::Line;
                TERMINAL_CAPACITY
            }
            _ if self.libc.descriptors.node_of(descriptor).is_some() => PAGE_SIZE as usize,
            _ => DEFAULT_CAPACITY,
        };
        self.change_stream(address, |it, _| (it.capacity, it.buffering) = (capacity, buffering))?;
        Ok(capacity)
    }
}

/// The part of `count` bytes that bypasses a buffer of some `capacity`.
fn whole_blocks(count: usize, capacity: usize) -> usize {
    if capacity >= LEAST_BLOCK { count - count % capacity } else { count }
}

/// A property of the stream in the first argument.
fn query(call: &mut Call<'_>, property: fn(&Stream) -> u64) -> Outcome {
    call.stream(call.argument(0)).map(|stream| property(stream))
}

fn set_buffer(call: &mut Call<'_>, size: u64) -> Outcome {
    match call.argument(1) {
        0 => set_buffering(call, Buffering::None, 0, 0),
        buffer => set_buffering(call, Buffering::Full, buffer, size),
    }
}

/// Implements `setvbuf`. The contents of the program's `buffer` are indeterminate, so it stays unused.
fn set_buffering(call: &mut Call<'_>, buffering: Buffering, buffer: Address, size: u64) -> Outcome {
    let address = call.argument(0);
    if buffer == 0 && buffering != Buffering::None {
        if buffering == Buffering::Full {
            call.stream(address)?.buffering = buffering;
            call.provide_buffer(address)?;
        }
        return call.change_stream(address, |it, _| it.buffering = buffering).map(|()| 0);
    }
    call.synchronise(address)?;
    call.change_stream(address, |stream, _| {
        stream.buffering = if size == 0 { Buffering::None } else { buffering };
        (stream.capacity, stream.has_read) = (size.clamp(1, i32::MAX as u64) as usize, true);
        stream.ahead.clear();
        0
    })
}

fn put_byte(call: &mut Call<'_>, character: u64, address: Address) -> Outcome {
    call.put_pieces(address, &[], Some(character as u8))?.result().map(|()| character & 0xff)
}
