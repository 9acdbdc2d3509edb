// SPDX-License-Identifier: Apache-2.0
//! The streams of `<stdio.h>`. They have no buffers: each operation goes to the descriptor at once.

pub(crate) mod memory;

use cfa::Fault;
use cfa_vm::{Address, Contents, Event, Kind, Resource, Stop};
use libc::{EBADF, EINVAL, EIO, EMFILE, ENOMEM, ENOSPC};

use crate::call::{Call, Errno, Error, MINUS_ONE, Outcome, error, unsupported};
use crate::descriptors::{WORKING_DIRECTORY, flags};
use crate::file_system::{Node, NodeKind};
use crate::installed::FOREIGN_STREAM;
use crate::library::{Definition, function};
use crate::threads::StreamLock;

/// The size of glibc's `FILE`.
const STREAM_SIZE: u64 = 216;
/// The offset of the member `_fileno` in glibc's `FILE`.
const DESCRIPTOR_OFFSET: u64 = 112;
/// The magic bits of `_flags`, the first member of glibc's `FILE`. Inline functions of glibc and
/// gnulib read and change the bits of that member.
const MAGIC_NUMBER: u64 = 0xfbad_0000;
const NO_READS: u64 = 0x4;
const NO_WRITES: u64 = 0x8;
pub(crate) const END_INDICATOR: u64 = 0x10;
pub(crate) const ERROR_INDICATOR: u64 = 0x20;
const EOF: u64 = MINUS_ONE;
/// The size of the first buffer of `getline`.
const FIRST_LINE_BUFFER: u64 = 120;

/// Selects a standard stream. The discriminant is its index in the order `stdin`, `stdout`,
/// `stderr`.
#[derive(Clone, Copy)]
pub(crate) enum Standard {
    Input,
    Output,
    Error,
}

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("fopen", |call| {
        let (descriptor, mode) = open_file(call)?;
        Ok(call.add_stream(descriptor, mode)?)
    })
    .null_on_error()
    .may_fail(EMFILE),
    function("fdopen", fdopen).null_on_error().may_fail(ENOMEM),
    function("freopen", freopen).null_on_error(),
    function("tmpfile", |call| {
        let node = call.libc.files.add(Node::new(NodeKind::File, &[], 0o600));
        let descriptor = call.libc.descriptors.add(node, flags::READ_WRITE, None)?;
        Ok(call.add_stream(descriptor, flags::READ_WRITE)?)
    })
    .null_on_error()
    .may_fail(EMFILE),
    function("fclose pclose", |call| call.close_and_wait(fclose)),
    // glibc only flushes the streams.
    function("fcloseall", flush_all),
    function("fflush", |call| {
        if call.argument(0) == 0 { flush_all(call) } else { call.flush(call.argument(0), false) }
    })
    .repeatable(),
    // A stream may pass its data on at any time, and the contents of its buffer are indeterminate.
    function("setvbuf", |call| {
        set_buffering(call, call.int(2) == libc::_IOFBF)?;
        let is_valid = matches!(call.int(2), libc::_IOFBF | libc::_IOLBF | libc::_IONBF);
        Ok(if is_valid { 0 } else { EOF })
    }),
    function("setbuf setbuffer", |call| set_buffering(call, call.argument(1) != 0)),
    function("setlinebuf", |call| set_buffering(call, false)),
    function("__fpending", |call| call.stream(call.argument(0)).map(|_| 0)),
    function("__fpurge", |call| {
        let stream = call.stream(call.argument(0))?;
        stream.pushed.clear();
        let descriptor = stream.descriptor;
        if call.libc.descriptors.file(descriptor)?.position > 0 {
            return unsupported("the loss of what a stream has buffered");
        }
        Ok(0)
    }),
    function("__freadable", |call| Ok(call.stream(call.argument(0))?.may_read().into())),
    function("__fwritable", |call| Ok(call.stream(call.argument(0))?.may_write().into())),
    function("__freading", |call| Ok((!call.stream(call.argument(0))?.may_write()).into())),
    function("__fwriting", |call| Ok((!call.stream(call.argument(0))?.may_read()).into())),
    function("fileno", |call| Ok(call.stream(call.argument(0))?.descriptor.max(-1) as u64)),
    function("feof", |call| has_indicator(call, END_INDICATOR)).repeatable(),
    function("ferror", |call| has_indicator(call, ERROR_INDICATOR)).repeatable(),
    function("clearerr", |call| {
        call.clear_indicator(call.argument(0), END_INDICATOR | ERROR_INDICATOR).map(|()| 0)
    })
    .repeatable(),
    function("fgetc getc _IO_getc __uflow", |call| call.get_byte(call.argument(0))).repeatable(),
    function("getchar", |call| {
        let stream = call.standard(Standard::Input)?;
        call.get_byte(stream)
    })
    .repeatable(),
    function("ungetc", ungetc).repeatable(),
    function("fgets", fgets).repeatable().null_on_error().may_fail(EIO).on_stream(2),
    function("gets", gets).null_on_error(),
    function("getline", |call| read_delimited(call, b'\n', call.argument(2)))
        .repeatable()
        .may_fail(EIO)
        .on_stream(2),
    function("getdelim __getdelim", |call| {
        read_delimited(call, call.argument(2) as u8, call.argument(3))
    })
    .repeatable(),
    function("fread", fread).repeatable().null_on_error().may_fail(EIO).on_stream(3),
    function("fputc putc _IO_putc", |call| put_byte(call, call.argument(0), call.argument(1)))
        .repeatable(),
    function("__overflow", |call| put_byte(call, call.argument(1), call.argument(0))),
    function("putchar", |call| {
        let stream = call.standard(Standard::Output)?;
        put_byte(call, call.argument(0), stream)
    })
    .repeatable(),
    function("fputs", |call| {
        let text = call.string_argument(0)?;
        call.put(call.argument(1), &text).map(|()| 1)
    })
    .repeatable(),
    function("puts", |call| {
        let (line, stream) =
            ([&call.string_argument(0)?[..], b"\n"].concat(), call.standard(Standard::Output)?);
        call.put(stream, &line).map(|()| line.len() as u64)
    })
    .repeatable(),
    function("fwrite", fwrite).repeatable().null_on_error().may_fail(ENOSPC).on_stream(3),
    function("fseek fseeko", |call| call.seek(call.argument(1) as i64, call.int(2)))
        .repeatable()
        .may_fail(EIO),
    function("rewind", |call| {
        call.clear_indicator(call.argument(0), ERROR_INDICATOR)?;
        call.seek(0, libc::SEEK_SET)
    })
    .repeatable(),
    function("ftell ftello", position).repeatable().may_fail(EIO),
    function("fgetpos", |call| {
        let position = position(call)?;
        Ok(call.store_words(call.argument(1), &[position, 0]).map(|()| 0)?)
    }),
    function("fsetpos", |call| {
        let position = call.load(call.argument(1), 8)?;
        call.seek(position as i64, libc::SEEK_SET)
    }),
];

/// An open `FILE`.
#[derive(Clone)]
pub(crate) struct Stream {
    address: Address,
    descriptor: i32,
    /// The access mode of `open`.
    access: i32,
    /// The bytes pushed back by `ungetc` that differ from the file's contents. The last element is
    /// read next.
    pub(crate) pushed: Vec<u8>,
    pub(crate) lock: Option<StreamLock>,
    pub(crate) backing: Option<memory::Backing>,
    /// Whether glibc would keep what is written until the stream is flushed.
    is_fully_buffered: bool,
    /// Whether bytes that glibc would still keep have met a broken pipe.
    has_broken_pipe: bool,
}

impl Stream {
    fn new(address: Address, descriptor: i32, mode: i32) -> Self {
        let access = mode & flags::ACCESS_MODE;
        Self {
            address,
            descriptor,
            access,
            pushed: Vec::new(),
            lock: None,
            backing: None,
            is_fully_buffered: descriptor != libc::STDERR_FILENO,
            has_broken_pipe: false,
        }
    }

    fn may_read(&self) -> bool {
        self.access != flags::WRITE_ONLY
    }

    fn may_write(&self) -> bool {
        self.access != flags::READ_ONLY
    }
}

/// The streams of a process.
#[derive(Clone, Default)]
pub(crate) struct Streams {
    pub(crate) open: Vec<Stream>,
    /// The first values of `stdin`, `stdout` and `stderr`.
    pub(crate) standard: [Address; 3],
}

const STANDARD_NAMES: [&str; 3] = ["stdin", "stdout", "stderr"];

impl Call<'_> {
    pub(crate) fn open_standard_streams(&mut self) -> Result<(), Stop> {
        let sink = || Node::new(NodeKind::Device, &[], 0o666);
        let nodes = [
            (Node::input(), flags::READ_ONLY),
            (sink(), flags::WRITE_ONLY),
            (sink(), flags::WRITE_ONLY),
        ];
        for (position, (node, mode)) in nodes.into_iter().enumerate() {
            let node = self.libc.files.add(node);
            let descriptor = self
                .libc
                .descriptors
                .add(node, mode, None)
                .expect("the first descriptors are free");
            let address = self.add_stream(descriptor, mode)?;
            self.libc.streams.standard[position] = address;
            self.set_variable(STANDARD_NAMES[position], 8, address)?;
        }
        self.libc.descriptors.standard_output = self.libc.descriptors.node_of(1);
        Ok(())
    }

    /// The current value of `stdin`, `stdout` or `stderr`.
    pub(crate) fn standard(&mut self, which: Standard) -> Result<Address, Stop> {
        Ok(self
            .variable(STANDARD_NAMES[which as usize], 8)?
            .unwrap_or(self.libc.streams.standard[which as usize]))
    }

    pub(crate) fn add_stream(&mut self, descriptor: i32, mode: i32) -> Result<Address, Stop> {
        let address =
            self.machine.memory.allocate(STREAM_SIZE, 16, Kind::STREAM, Contents::Zeroed)?;
        self.libc.streams.open.push(Stream::new(address, descriptor, mode));
        self.initialise_members(address, descriptor, mode)?;
        Ok(address)
    }

    /// Fills the members of a `FILE` that do not describe its buffer.
    fn initialise_members(
        &mut self,
        address: Address,
        descriptor: i32,
        mode: i32,
    ) -> Result<(), Stop> {
        let restriction = match mode & flags::ACCESS_MODE {
            flags::READ_ONLY => NO_WRITES,
            flags::WRITE_ONLY => NO_READS,
            _ => 0,
        };
        self.store(address, 4, MAGIC_NUMBER | restriction)?;
        self.store(address + DESCRIPTOR_OFFSET, 4, descriptor as u64)
    }

    /// The member `_flags` of a stream.
    fn stream_flags(&mut self, address: Address) -> Outcome {
        self.stream(address)?;
        Ok(self.load(address, 4)?)
    }

    pub(crate) fn set_indicator(&mut self, address: Address, indicator: u64) -> Outcome<()> {
        let flags = self.stream_flags(address)?;
        Ok(self.store(address, 4, flags | indicator)?)
    }

    fn clear_indicator(&mut self, address: Address, indicator: u64) -> Outcome<()> {
        let flags = self.stream_flags(address)?;
        Ok(self.store(address, 4, flags & !indicator)?)
    }

    /// The open stream for the `FILE *` value `address`. If there is none, the call fails a check.
    #[inline]
    pub(crate) fn stream(&mut self, address: Address) -> Outcome<&mut Stream> {
        match self.libc.streams.open.iter().position(|stream| stream.address == address) {
            Some(position) => {
                if let Some(lock) = self.libc.streams.open[position].lock {
                    self.pass_lock(address, lock)?;
                }
                Ok(&mut self.libc.streams.open[position])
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

    /// Sets the error indicator of a stream if an operation on it has failed.
    fn noting_error<T>(&mut self, address: Address, result: Outcome<T>) -> Outcome<T> {
        if let Err(Error::Errno(_)) = result {
            self.set_indicator(address, ERROR_INDICATOR)?;
        }
        result
    }

    /// The descriptor of a stream, unless it has been opened with the `forbidden` access mode.
    fn descriptor_for(&mut self, address: Address, forbidden: i32) -> Outcome<i32> {
        let stream = self.stream(address)?;
        if stream.access == forbidden {
            self.set_indicator(address, ERROR_INDICATOR)?;
            return error(EBADF);
        }
        Ok(stream.descriptor)
    }

    /// The descriptor to which a stream is about to write `length` bytes.
    fn output_descriptor(&mut self, address: Address, length: u64) -> Outcome<i32> {
        let descriptor = self.descriptor_for(address, flags::READ_ONLY)?;
        if self.libc.keeps_boundaries(descriptor) {
            return unsupported("a stream that writes datagrams");
        }
        if self.libc.kernel.is_active() && self.stream(address)?.is_fully_buffered {
            self.libc.note_buffered_write(address, descriptor, length);
        }
        Ok(descriptor)
    }

    /// Like [`Self::noting_error`] for a write. The next flush reports a broken pipe too.
    fn noting_write_error<T>(&mut self, address: Address, result: Outcome<T>) -> Outcome<T> {
        if let Err(Error::Errno(Errno(libc::EPIPE))) = result {
            let stream = self.stream(address)?;
            stream.has_broken_pipe = stream.is_fully_buffered;
        }
        self.noting_error(address, result)
    }

    /// Why a descriptor has taken only a part of some bytes.
    fn cause_of_short_write(&mut self, descriptor: i32) -> Errno {
        let may_wait = self
            .libc
            .descriptors
            .file(descriptor)
            .is_ok_and(|it| it.flags & flags::NON_BLOCKING == 0);
        Errno(if may_wait { libc::EPIPE } else { libc::EAGAIN })
    }

    /// Writes bytes to a stream.
    pub(crate) fn put(&mut self, address: Address, bytes: &[u8]) -> Outcome<()> {
        let descriptor = self.output_descriptor(address, bytes.len() as u64)?;
        let result = self.write(descriptor, bytes).and_then(|count| {
            if count == bytes.len() as u64 {
                Ok(())
            } else {
                Err(self.cause_of_short_write(descriptor).into())
            }
        });
        self.noting_write_error(address, result)
    }

    /// Waits until the unread bytes of a stream are enough, or no more will come.
    #[inline]
    pub(crate) fn fill(
        &mut self,
        address: Address,
        is_enough: &dyn Fn(&[u8]) -> bool,
    ) -> Outcome<()> {
        if !self.libc.kernel.is_active() {
            return Ok(());
        }
        let descriptor = self.descriptor_for(address, flags::WRITE_ONLY)?;
        let Some(special) = self.libc.special(descriptor) else {
            return self.load_memory(descriptor, false);
        };
        if self.peek(address, is_enough)? {
            self.machine.announce(cfa_vm::ThreadEvent::Acquire(crate::kernel::waiting::KERNEL));
            return Ok(());
        }
        let pushed = Vec::from_iter(self.stream(address)?.pushed.iter().rev().copied());
        match self
            .await_bytes(descriptor, special, 0, &|bytes| is_enough(&[&pushed, bytes].concat()))
        {
            Err(Error::Errno(errno)) => {
                self.libc.task.attempt.is_cut_short = true;
                Ok(self.set_errno(errno)?)
            }
            result => result,
        }
    }

    /// Sets the indicator that says why a stream has had too few bytes.
    pub(crate) fn note_end(&mut self, address: Address) -> Outcome<()> {
        let descriptor = self.stream(address)?.descriptor;
        if let Some(special) = self.libc.special(descriptor) {
            self.libc.kernel.pass_end(special);
        }
        let observations = &mut self.libc.observations;
        observations.reads_at_end = observations.reads_at_end.saturating_add(1);
        if observations.reads_at_end == crate::observations::SPINNING_READS {
            observations.work_before_spinning = Some(self.machine.work());
        }
        if Some(observations.reads_at_end) == self.libc.max_reads_at_end {
            return Err(Stop::Exhausted(Resource::Work).into());
        }
        let has_failed = std::mem::take(&mut self.libc.task.attempt.is_cut_short);
        self.set_indicator(address, if has_failed { ERROR_INDICATOR } else { END_INDICATOR })
    }

    fn get_byte(&mut self, address: Address) -> Outcome {
        self.fill(address, &|bytes| !bytes.is_empty())?;
        let descriptor = self.descriptor_for(address, flags::WRITE_ONLY)?;
        if let Some(byte) = self.stream(address)?.pushed.pop() {
            return Ok(byte.into());
        }
        let next = self
            .libc
            .unread(descriptor)
            .map(|unread| (unread.bytes.first().copied(), unread.input));
        let (Some(byte), input) = self.noting_error(address, next.map_err(Error::from))? else {
            self.note_end(address)?;
            return Ok(EOF);
        };
        self.libc.advance(descriptor, 1)?;
        if let Some((input, offset)) = input {
            self.machine.notify(Event::Returns { input, offset, bytes: &[byte] });
        }
        Ok(byte.into())
    }

    /// Applies `inspect` to the unread bytes of the stream at `address`, including those pushed
    /// back by `ungetc`, without consuming them.
    pub(crate) fn peek<T>(
        &mut self,
        address: Address,
        inspect: impl FnOnce(&[u8]) -> T,
    ) -> Outcome<T> {
        let descriptor = self.descriptor_for(address, flags::WRITE_ONLY)?;
        let pushed = Vec::from_iter(self.stream(address)?.pushed.iter().rev().copied());
        let result = self.libc.unread(descriptor).map(|unread| match pushed.is_empty() {
            true => inspect(unread.bytes),
            false => inspect(&[&pushed, unread.bytes].concat()),
        });
        self.noting_error(address, result.map_err(Error::from))
    }

    /// Skips bytes that [`Self::peek`] has seen.
    pub(crate) fn skip(&mut self, address: Address, count: usize) -> Outcome<()> {
        let stream = self.stream(address)?;
        let (descriptor, pushed) = (stream.descriptor, stream.pushed.len().min(count));
        stream.pushed.truncate(stream.pushed.len() - pushed);
        if count > pushed {
            self.libc.advance(descriptor, count - pushed)?;
        }
        Ok(())
    }

    /// Reads at most `size` bytes of a stream into memory, and returns their number.
    fn take(&mut self, address: Address, to: Address, size: u64) -> Outcome {
        let (descriptor, mut count) = (self.descriptor_for(address, flags::WRITE_ONLY)?, 0);
        while count < size
            && let Some(byte) = self.stream(address)?.pushed.pop()
        {
            self.store(to + count, 1, byte.into())?;
            count += 1;
        }
        let result = match self.libc.special(descriptor) {
            Some(special) => self.take_queued(special, &[(to + count, size - count)]),
            None => self.read(descriptor, to + count, size - count),
        };
        Ok(count + self.noting_error(address, result)?)
    }

    /// The length of the stream's next line including its `delimiter`, but at most `limit`.
    /// Consumes nothing, but sets the end-of-file indicator if the stream ends first.
    fn line_length(&mut self, address: Address, delimiter: u8, limit: usize) -> Outcome {
        self.fill(address, &|bytes| bytes.len() >= limit || bytes.contains(&delimiter))?;
        let (length, is_at_end) = self.peek(address, |bytes| {
            match bytes.iter().take(limit).position(|&byte| byte == delimiter) {
                Some(position) => (position + 1, false),
                None => (bytes.len().min(limit), bytes.len() < limit),
            }
        })?;
        self.machine.charge(length as u64 / 4);
        if is_at_end {
            self.note_end(address)?;
        }
        Ok(length as u64)
    }

    /// Implements `fseek` on the stream in the first argument, where `origin` is `whence`.
    fn seek(&mut self, mut offset: i64, origin: i32) -> Outcome {
        let stream = self.stream(self.argument(0))?;
        if origin == libc::SEEK_CUR {
            offset = offset.wrapping_sub(stream.pushed.len() as i64);
        }
        let descriptor = stream.descriptor;
        self.libc.seek(descriptor, offset, origin)?;
        self.load_memory(descriptor, true)?;
        self.stream(self.argument(0))?.pushed.clear();
        self.clear_indicator(self.argument(0), END_INDICATOR)?;
        Ok(0)
    }
}

fn flush_all(call: &mut Call<'_>) -> Outcome {
    call.libc.note_flush_of_all_streams();
    Ok(0)
}

fn set_buffering(call: &mut Call<'_>, is_full: bool) -> Outcome {
    call.stream(call.argument(0))?.is_fully_buffered = is_full;
    Ok(0)
}

fn has_indicator(call: &mut Call<'_>, indicator: u64) -> Outcome {
    Ok((call.stream_flags(call.argument(0))? & indicator != 0).into())
}

/// The flags of `open` for the mode in the argument at `position`.
fn mode_argument(call: &mut Call<'_>, position: usize) -> Outcome<i32> {
    let text = call.string_argument(position)?;
    let mut mode = match text.first() {
        Some(b'r') => flags::READ_ONLY,
        Some(b'w') => flags::WRITE_ONLY | flags::CREATE | flags::TRUNCATE,
        Some(b'a') => flags::WRITE_ONLY | flags::CREATE | flags::APPEND,
        _ => return error(EINVAL),
    };
    if text.contains(&b'+') {
        mode = mode & !flags::ACCESS_MODE | flags::READ_WRITE;
    }
    if text.contains(&b'e') {
        mode |= flags::CLOSE_ON_EXEC;
    }
    Ok(if text.contains(&b'x') { mode | flags::EXCLUSIVE } else { mode })
}

/// Opens the file that the first two arguments describe. Returns the descriptor and its flags.
fn open_file(call: &mut Call<'_>) -> Outcome<(i32, i32)> {
    let (name, mode) = (call.path_argument(0)?, mode_argument(call, 1)?);
    let descriptor = call.open_and_wait(WORKING_DIRECTORY, &name, mode, 0o666)? as i32;
    if call.libc.special(descriptor).is_none()
        && mode & flags::APPEND != 0
        && mode & flags::ACCESS_MODE == flags::WRITE_ONLY
    {
        call.libc.seek(descriptor, 0, libc::SEEK_END)?;
    }
    Ok((descriptor, mode))
}

fn fdopen(call: &mut Call<'_>) -> Outcome {
    let (descriptor, mode) = (call.int(0), mode_argument(call, 1)?);
    let file = call.libc.descriptors.file(descriptor)?;
    if ![flags::READ_WRITE, mode & flags::ACCESS_MODE].contains(&(file.flags & flags::ACCESS_MODE))
    {
        return error(EINVAL);
    }
    file.flags |= mode & flags::APPEND;
    Ok(call.add_stream(descriptor, mode)?)
}

/// Like [`open_file`], for the file that is open as `descriptor`.
fn open_again(call: &mut Call<'_>, descriptor: i32) -> Outcome<(i32, i32)> {
    let (mode, node) = (mode_argument(call, 1)?, call.libc.descriptors.file(descriptor)?.node);
    match call.libc.files.node(node).kind {
        NodeKind::File if mode & flags::TRUNCATE != 0 => call.libc.clear(node),
        NodeKind::File | NodeKind::Device | NodeKind::Special(_) => {}
        NodeKind::Directory | NodeKind::Link => return unsupported("'freopen' of a directory"),
    }
    Ok((call.libc.descriptors.add(node, mode, None)?, mode))
}

fn freopen(call: &mut Call<'_>) -> Outcome {
    let address = call.argument(2);
    let descriptor = call.stream(address)?.descriptor;
    let opened = if call.argument(0) == 0 { open_again(call, descriptor) } else { open_file(call) };
    if let Err(Error::Stop(stop)) = opened {
        return Err(stop.into());
    }
    call.libc.note_flush(address);
    let _ = call.libc.descriptors.close(descriptor);
    let (new, mode) = opened?;
    call.libc.descriptors.renumber(new, descriptor)?;
    *call.stream(address)? = Stream::new(address, descriptor, mode);
    call.initialise_members(address, descriptor, mode)?;
    Ok(address)
}

fn fclose(call: &mut Call<'_>) -> Outcome {
    let address = call.argument(0);
    let Stream { descriptor, has_broken_pipe, .. } = *call.stream(address)?;
    call.libc.note_flush(address);
    let flushed = call.libc.is_memory_stream(descriptor).then(|| call.flush(address, true));
    if call.libc.streams.standard.contains(&address) {
        // glibc keeps these objects, and later operations on them fail.
        call.stream(address)?.descriptor = -1;
    } else {
        call.libc.streams.open.retain(|stream| stream.address != address);
        call.machine.memory.release(address);
    }
    flushed.unwrap_or_else(|| {
        call.libc.descriptors.close(descriptor)?;
        if has_broken_pipe { error(libc::EPIPE) } else { Ok(0) }
    })
}

fn ungetc(call: &mut Call<'_>) -> Outcome {
    let (byte, address) = (call.argument(0) as u8, call.argument(1));
    let stream = call.stream(address)?;
    let (descriptor, has_pushed) = (stream.descriptor, !stream.pushed.is_empty());
    if call.int(0) == -1 {
        return Ok(EOF);
    }
    call.clear_indicator(address, END_INDICATOR)?;
    let file = call.libc.descriptors.file(descriptor)?;
    let (node, previous) = (file.node, file.position.wrapping_sub(1));
    if !has_pushed && call.libc.contents(node).0.get(previous) == Some(&byte) {
        call.libc.descriptors.file(descriptor)?.position = previous;
    } else {
        call.stream(address)?.pushed.push(byte);
    }
    Ok(byte.into())
}

fn fgets(call: &mut Call<'_>) -> Outcome {
    let (buffer, size, address) = (call.argument(0), call.int(1), call.argument(2));
    if size <= 0 {
        return call.stream(address).map(|_| 0);
    }
    let length = call.line_length(address, b'\n', size as usize - 1)?;
    if length == 0 && size > 1 {
        return Ok(0);
    }
    call.machine.memory.bytes_mut(buffer, length + 1)?[length as usize] = 0;
    call.take(address, buffer, length)?;
    Ok(buffer)
}

fn gets(call: &mut Call<'_>) -> Outcome {
    let (buffer, address) = (call.argument(0), call.standard(Standard::Input)?);
    let length = call.line_length(address, b'\n', usize::MAX)?;
    if length == 0 {
        return Ok(0);
    }
    call.take(address, buffer, length)?;
    let has_newline = call.load(buffer + length - 1, 1)? == u64::from(b'\n');
    call.store(buffer + length - u64::from(has_newline), 1, 0)?;
    Ok(buffer)
}

fn read_delimited(call: &mut Call<'_>, delimiter: u8, address: Address) -> Outcome {
    let [buffer_pointer, size_pointer] = call.arguments();
    let mut buffer = call.load(buffer_pointer, 8)?;
    let mut size = if buffer == 0 { 0 } else { call.load(size_pointer, 8)? };
    if size == 0 {
        (buffer, size) = (call.allocate(FIRST_LINE_BUFFER)?, FIRST_LINE_BUFFER);
    }
    let length = call.line_length(address, delimiter, usize::MAX);
    if let Ok(length) = length
        && length >= size
    {
        size = (length + 1).max(2 * size);
        buffer = call.reallocate(buffer, size)?;
    }
    call.store(buffer_pointer, 8, buffer)?;
    call.store(size_pointer, 8, size)?;
    match length? {
        0 => Ok(EOF),
        length => {
            call.take(address, buffer, length)?;
            call.store(buffer + length, 1, 0)?;
            Ok(length)
        }
    }
}

fn fread(call: &mut Call<'_>) -> Outcome {
    let [buffer, size, count, address] = call.arguments();
    call.stream(address)?;
    let wanted = size.wrapping_mul(count);
    if wanted == 0 {
        return Ok(0);
    }
    call.fill(address, &|bytes| bytes.len() as u64 >= wanted)?;
    let taken = call.take(address, buffer, wanted)?;
    if taken == wanted {
        return Ok(count);
    }
    call.note_end(address)?;
    Ok(taken / size)
}

fn fwrite(call: &mut Call<'_>) -> Outcome {
    let [buffer, size, count, address] = call.arguments();
    call.stream(address)?;
    let total = size.wrapping_mul(count);
    if total == 0 {
        return Ok(0);
    }
    let descriptor = call.output_descriptor(address, total)?;
    let result = call.write_from(descriptor, buffer, total);
    let written = call.noting_write_error(address, result)?;
    if written == total {
        return Ok(count);
    }
    let cause = call.cause_of_short_write(descriptor);
    call.set_errno(cause)?;
    call.set_indicator(address, ERROR_INDICATOR)?;
    Ok(written / size)
}

fn put_byte(call: &mut Call<'_>, character: u64, address: Address) -> Outcome {
    call.put(address, &[character as u8]).map(|()| character & 0xff)
}

fn position(call: &mut Call<'_>) -> Outcome {
    let stream = call.stream(call.argument(0))?;
    let (descriptor, pushed) = (stream.descriptor, stream.pushed.len());
    let position = call.libc.seek(descriptor, 0, libc::SEEK_CUR)? as usize;
    Ok(position.checked_sub(pushed).ok_or(Errno(EIO))? as u64)
}
