// SPDX-License-Identifier: Apache-2.0
//! The functions that open and close streams.

use cfa_vm::{Address, Stop};
use libc::{EINVAL, ESPIPE};

use super::writing::ignoring_errors;
use super::{Buffering, NO_DESCRIPTOR, STANDARD_NAMES, Stream};
use crate::call::{Call, Errno, Error, Outcome, error, unsupported};
use crate::descriptors::{WORKING_DIRECTORY, flags};
use crate::file_system::{Device, Node, NodeId, NodeKind, TEMPORARY};

impl Stream {
    /// A stream on a descriptor, with the flags of `open` in `mode`.
    pub(super) fn new(descriptor: i32, mode: i32) -> Self {
        let (may_read, may_write) = (flags::may_read(mode), flags::may_write(mode));
        Self {
            descriptor,
            may_read,
            may_write,
            appends: mode & flags::APPEND != 0,
            closes_on_exec: mode & flags::CLOSE_ON_EXEC != 0,
            ..Self::default()
        }
    }
}

impl Call<'_> {
    pub(crate) fn open_standard_streams(&mut self) -> Result<(), Stop> {
        self.libc.mount();
        self.create_buffers()?;
        let mut sink =
            || self.libc.files.add(Node::new(NodeKind::Device(Device::Output), &[], 0o666));
        let files = [
            (NodeId::INPUT, flags::READ_ONLY, Buffering::Full),
            (sink(), flags::WRITE_ONLY, Buffering::Full),
            (sink(), flags::WRITE_ONLY, Buffering::None),
        ];
        for (position, (node, mode, buffering)) in files.into_iter().enumerate() {
            let added = self.libc.descriptors.add(node, mode | flags::LARGE_FILE);
            let descriptor = added.expect("the first descriptors are free");
            let address = self.register(Stream { buffering, ..Stream::new(descriptor, mode) })?;
            self.libc.streams.standard[position] = address;
            self.set_variable(STANDARD_NAMES[position], 8, address)?;
        }
        self.libc.descriptors.standard_output = self.libc.descriptors.node_of(1);
        Ok(())
    }

    pub(crate) fn add_stream(&mut self, descriptor: i32, mode: i32) -> Result<Address, Stop> {
        self.register(Stream::new(descriptor, mode))
    }

    /// Puts another stream in the place of the one at `address`. It counts as the newest.
    fn replace_stream(&mut self, address: Address, new: Stream) -> Outcome<()> {
        let position = self.find_stream(address)?;
        let open = &mut self.libc.streams.open;
        let lock = open.remove(position).lock;
        open.push(Stream { address, lock, ..new });
        Ok(self.reset_members(self.libc.streams.open.len() - 1)?)
    }
}

/// A stream on which each operation fails.
fn closed() -> Stream {
    Stream::new(NO_DESCRIPTOR, flags::ACCESS_MODE)
}

/// The flags of `open` for the mode in the argument at `position`.
pub(super) fn mode_argument(call: &mut Call<'_>, position: usize) -> Outcome<i32> {
    let text = call.string_argument(position)?;
    let mut mode = match text.first() {
        Some(b'r') => flags::READ_ONLY,
        Some(b'w') => flags::WRITE_ONLY | flags::CREATE | flags::TRUNCATE,
        Some(b'a') => flags::WRITE_ONLY | flags::CREATE | flags::APPEND,
        _ => return error(EINVAL),
    };
    if text.windows(5).any(|it| it == b",ccs=") {
        return unsupported("a stream with an encoding");
    }
    // glibc looks no further.
    for letter in text.iter().skip(1).take(6) {
        match letter {
            b'+' => mode = mode & !flags::ACCESS_MODE | flags::READ_WRITE,
            b'e' => mode |= flags::CLOSE_ON_EXEC,
            b'x' => mode |= flags::EXCLUSIVE,
            _ => {}
        }
    }
    Ok(mode)
}

/// Moves to the end of the file if a stream with this `mode` only appends.
fn seek_for_appending(call: &mut Call<'_>, descriptor: i32, mode: i32) -> Outcome<()> {
    if mode & flags::APPEND == 0 || flags::may_read(mode) {
        return Ok(());
    }
    match call.libc.seek(descriptor, 0, libc::SEEK_END) {
        Ok(_) | Err(Error::Errno(Errno(ESPIPE))) => Ok(()),
        Err(failure) => Err(failure),
    }
}

/// Opens a file with the mode in the second argument. Returns the descriptor and its flags.
fn open_file(call: &mut Call<'_>, name: &[u8]) -> Outcome<(i32, i32)> {
    let mode = mode_argument(call, 1)?;
    let descriptor = call.open_and_wait(WORKING_DIRECTORY, name, mode, 0o666)? as i32;
    seek_for_appending(call, descriptor, mode).map(|()| (descriptor, mode))
}

pub(super) fn fopen(call: &mut Call<'_>) -> Outcome {
    let name = call.path_argument(0)?;
    let (descriptor, mode) = open_file(call, &name)?;
    Ok(call.add_stream(descriptor, mode)?)
}

pub(super) fn tmpfile(call: &mut Call<'_>) -> Outcome {
    let mode = flags::UNNAMED | flags::DIRECTORY | flags::EXCLUSIVE | flags::READ_WRITE;
    let descriptor = call.libc.open(WORKING_DIRECTORY, TEMPORARY, mode, 0o600)?;
    Ok(call.add_stream(descriptor, mode)?)
}

pub(super) fn fdopen(call: &mut Call<'_>) -> Outcome {
    let (descriptor, mode) = (call.int(0), mode_argument(call, 1)?);
    let descriptors = &mut call.libc.descriptors;
    if descriptors.node_of(descriptor).is_some() && descriptors.file(descriptor).is_err() {
        return unsupported("a stream on a descriptor with O_PATH");
    }
    let file = descriptors.file(descriptor)?;
    if ![flags::READ_WRITE, mode & flags::ACCESS_MODE].contains(&(file.flags & flags::ACCESS_MODE))
    {
        return error(EINVAL);
    } else if file.flags & flags::APPEND == 0 {
        file.flags |= mode & flags::APPEND;
        seek_for_appending(call, descriptor, mode)?;
    }
    Ok(call.add_stream(descriptor, mode & !flags::CLOSE_ON_EXEC)?)
}

pub(super) fn freopen(call: &mut Call<'_>) -> Outcome {
    let address = call.argument(2);
    let stream = call.stream(address)?;
    let Stream { descriptor: old, closes_on_exec, .. } = *stream;
    if stream.backing.is_some() {
        return unsupported("'freopen' of a stream on memory");
    }
    let name = match call.argument(0) {
        0 => format!("/proc/self/fd/{old}").into_bytes(),
        _ => call.path_argument(0)?,
    };
    ignoring_errors(call.synchronise(address))?;
    let (mut descriptor, mut mode) = match open_file(call, &name) {
        Err(Error::Errno(errno)) => {
            call.replace_stream(address, closed())?;
            if old != NO_DESCRIPTOR {
                call.libc.descriptors.close(old)?;
            }
            return Err(errno.into());
        }
        opened => opened?,
    };
    // The stream keeps its number, even if the program has closed that descriptor.
    mode |= if closes_on_exec { flags::CLOSE_ON_EXEC } else { 0 };
    if ![NO_DESCRIPTOR, descriptor].contains(&old) {
        call.libc.descriptors.renumber(descriptor, old)?;
        call.libc.descriptors.set_close_on_exec(old, mode & flags::CLOSE_ON_EXEC != 0)?;
        descriptor = old;
    }
    call.replace_stream(address, Stream::new(descriptor, mode)).map(|()| address)
}

pub(super) fn fclose(call: &mut Call<'_>) -> Outcome {
    let address = call.argument(0);
    let flushed = call.flush(address);
    if let Err(Error::Stop(stop)) = flushed {
        return Err(stop.into());
    }
    call.publish_memory(address, true)?;
    let stream = call.stream(address)?;
    let descriptor = stream.backing.is_none().then_some(stream.descriptor);
    if call.libc.streams.standard.contains(&address) {
        // glibc keeps these objects.
        call.replace_stream(address, closed())?;
    } else {
        call.libc.streams.open.retain(|stream| stream.address != address);
        call.machine.memory.release(address);
    }
    descriptor.map_or(Ok(()), |it| call.libc.descriptors.close(it))?;
    flushed.map(|()| 0)
}
