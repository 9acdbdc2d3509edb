// SPDX-License-Identifier: Apache-2.0
//! Reads, writes and seeks on descriptors. Those on special files go on to the kernel.

use cfa_vm::{Address, Event, InputId};
use libc::{
    EBADF, EINVAL, EIO, ENOSPC, ESPIPE, SEEK_CUR, SEEK_DATA, SEEK_END, SEEK_HOLE, SEEK_SET,
};

use super::{OpenFile, PAGE_SIZE, flags};
use crate::call::{Call, Errno, Outcome, error, unsupported};
use crate::failures::Transfer;
use crate::file_system::{Device, MAX_FILE_SIZE, NodeId, NodeKind};
use crate::kernel::channels::Special;
use crate::library::{Definition, Libc, function};

/// File systems refuse an offset beyond their largest file, which is 16 TiB on ext4.
const MAX_OFFSET: i64 = 1 << 44;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("read", |call| call.read(call.int(0), call.argument(1), call.argument(2)))
        .repeatable()
        .may_fail(EIO)
        .may_be_short(Transfer::Read)
        .interruptible(),
    function("write", |call| call.write_from(call.int(0), call.argument(1), call.argument(2)))
        .repeatable()
        .may_fail(ENOSPC)
        .may_be_short(Transfer::Write)
        .interruptible(),
    function("pread", |call| {
        at_offset(call, |call| call.read(call.int(0), call.argument(1), call.argument(2)))
    })
    .may_fail(EIO),
    function("pwrite", |call| {
        at_offset(call, |call| call.write_from(call.int(0), call.argument(1), call.argument(2)))
    })
    .may_fail(ENOSPC)
    .may_be_short(Transfer::Write),
    function("preadv", |call| at_offset(call, crate::kernel::messages::readv)),
    function("pwritev", |call| at_offset(call, crate::kernel::messages::writev)),
    function("lseek", |call| call.libc.seek(call.int(0), call.argument(1) as i64, call.int(2)))
        .repeatable(),
    function("ftruncate", |call| {
        let length = i64::try_from(call.argument(1)).or(error(EINVAL))?;
        let &mut OpenFile { node, flags: mode, .. } = call.libc.descriptors.file(call.int(0))?;
        if !flags::may_write(mode) || call.libc.files.kind(node) != NodeKind::File {
            return error(EINVAL);
        }
        call.resize(node, length as u64)
    }),
    function("posix_fallocate", |call| crate::call::returning_errno(reserve(call, 1))),
    function("fallocate", |call| {
        if call.int(1) == 0 { reserve(call, 2) } else { unsupported("this mode of 'fallocate'") }
    }),
    // Each write reaches its file at once.
    function("sync", |_| Ok(0)),
    function("fsync fdatasync", |call| {
        let node = call.libc.descriptors.file(call.int(0))?.node;
        match call.libc.files.kind(node) {
            NodeKind::File | NodeKind::Directory | NodeKind::Device(Device::Output) => Ok(0),
            _ => error(EINVAL),
        }
    }),
    function("posix_fadvise", |call| {
        let is_known = (libc::POSIX_FADV_NORMAL..=libc::POSIX_FADV_NOREUSE).contains(&call.int(3));
        let errno = match call.libc.special(call.int(0)) {
            _ if call.libc.descriptors.file(call.int(0)).is_err() => EBADF,
            Some(Special::Pipe(_)) => ESPIPE,
            _ if !is_known || (call.argument(2) as i64) < 0 => EINVAL,
            _ => 0,
        };
        Ok(errno as u64)
    }),
];

/// The bytes of a file from its position on.
pub(crate) struct Unread<'a> {
    pub(crate) bytes: &'a [u8],
    /// The input of the test case that the bytes belong to, and their offset in that input.
    pub(crate) input: Option<(InputId, usize)>,
}

impl Libc {
    #[inline]
    pub(crate) fn unread(&mut self, descriptor: i32) -> Result<Unread<'_>, Errno> {
        let &mut OpenFile { node, position, flags: mode, .. } =
            self.descriptors.file(descriptor)?;
        let is_device = match self.files.kind(node) {
            _ if !flags::may_read(mode) => return Err(Errno(EBADF)),
            NodeKind::Directory => return Err(Errno(libc::EISDIR)),
            NodeKind::Special(special) => return self.kernel.unread(special),
            kind => kind != NodeKind::File,
        };
        let (bytes, input) = self.contents(node);
        // A device has no end. Its bytes repeat, and at least half of them are left for each read.
        let start = if is_device { position % (bytes.len() / 2).max(1) } else { position };
        Ok(Unread {
            bytes: bytes.get(start..).unwrap_or_default(),
            input: input.map(|input| (input, start)),
        })
    }

    /// Whether each write to a node succeeds, and changes nothing but the position.
    pub(crate) fn discards_writes(&self, node: NodeId) -> bool {
        match self.files.kind(node) {
            NodeKind::Device(device) => device != Device::Full,
            kind => matches!(kind, NodeKind::Special(Special::Terminal(_))),
        }
    }

    /// Adds bytes for a node to the observed output, if that node is standard output.
    pub(crate) fn observe_output(&mut self, node: NodeId, bytes: &[u8]) {
        let observations = &mut self.observations;
        if observations.is_detailed
            && self.descriptors.standard_output == Some(node)
            && observations.output.len() < MAX_FILE_SIZE
        {
            observations.output.extend_from_slice(bytes);
        }
    }

    /// Writes bytes at the position of a descriptor of a file, a device or the terminal.
    pub(crate) fn write(&mut self, descriptor: i32, bytes: &[u8]) -> Outcome<()> {
        let &mut OpenFile { node, mut position, flags: mode, .. } =
            self.descriptors.file(descriptor)?;
        match self.files.kind(node) {
            _ if !flags::may_write(mode) => return error(EBADF),
            NodeKind::Device(Device::Full) => return error(ENOSPC),
            _ if bytes.is_empty() => return Ok(()),
            NodeKind::File => {
                if mode & flags::APPEND != 0 {
                    position = self.contents(node).0.len();
                }
                self.contents_mut(node, position..position + bytes.len())?.copy_from_slice(bytes);
            }
            NodeKind::Device(Device::Output) => self.observe_output(node, bytes),
            _ => {
                self.observe_output(node, bytes);
                return Ok(());
            }
        }
        self.descriptors.file(descriptor)?.position = position + bytes.len();
        Ok(())
    }

    /// Implements `lseek`, where `origin` is `whence`. Returns the new position.
    pub(crate) fn seek(&mut self, descriptor: i32, offset: i64, origin: i32) -> Outcome {
        let &mut OpenFile { node, position, .. } = self.descriptors.file(descriptor)?;
        let start = match (self.files.kind(node), origin) {
            (_, ..SEEK_SET | 5..) => return error(EINVAL),
            (NodeKind::Special(special), _) if special.format() != 0 => return error(ESPIPE),
            (NodeKind::Device(Device::Output), _) => {
                // The state of a run does not include this position.
                self.lasting_changes += 1;
                if origin == SEEK_SET { 0 } else { position }
            }
            (NodeKind::Device(_) | NodeKind::Special(_), _) => return Ok(0),
            (NodeKind::Directory, _)
                if offset != 0 || origin > SEEK_CUR || origin == SEEK_CUR && position > 0 =>
            {
                return unsupported("a position in a directory, which depends on the file system");
            }
            (_, SEEK_SET) => 0,
            (_, SEEK_CUR) => position,
            _ if self.files.node(node).is_report() => {
                return unsupported("the end of a file in /proc");
            }
            (_, SEEK_END) => self.contents(node).0.len(),
            (_, SEEK_DATA | SEEK_HOLE) => {
                let found = self.find_extent(node, offset as usize, origin == SEEK_HOLE)?;
                return self.seek(descriptor, found as i64, SEEK_SET);
            }
        };
        let target = offset.checked_add(start as i64).filter(|it| (0..MAX_OFFSET).contains(it));
        let target = target.ok_or(Errno(EINVAL))?;
        self.descriptors.file(descriptor)?.position = target as usize;
        Ok(target as u64)
    }

    /// The first offset from `start` on that is in a hole, or that is in none. The end is a hole.
    fn find_extent(&mut self, node: NodeId, start: usize, is_hole: bool) -> Result<usize, Errno> {
        let (length, block) = (self.contents(node).0.len(), PAGE_SIZE as usize);
        let mut offsets = (start / block * block..length).step_by(block).map(|it| it.max(start));
        let found = offsets.find(|&it| self.files.node(node).is_hole(it) == is_hole);
        found.or(is_hole.then_some(length)).filter(|_| start < length).ok_or(Errno(libc::ENXIO))
    }
}

impl Call<'_> {
    /// Reads at most `size` bytes into memory, and returns their number.
    pub(crate) fn read(&mut self, descriptor: i32, to: Address, size: u64) -> Outcome {
        let &mut OpenFile { node, flags: mode, .. } = self.libc.descriptors.file(descriptor)?;
        let kind = self.libc.files.kind(node);
        if let (NodeKind::Special(special), true) = (kind, flags::may_read(mode)) {
            return self.read_special(descriptor, special, &[(to, size)]);
        }
        let mut count = self.read_available(descriptor, to, size)?;
        // A device that has any bytes has no end.
        while 0 < count && count < size && kind != NodeKind::File {
            count += self.read_available(descriptor, to + count, size - count)?;
        }
        Ok(count)
    }

    /// Reads at most `size` of the [unread](Libc::unread) bytes, and returns their number.
    fn read_available(&mut self, descriptor: i32, to: Address, size: u64) -> Outcome {
        let unread = self.libc.unread(descriptor)?;
        let bytes = &unread.bytes[..unread.bytes.len().min(size as usize)];
        self.machine.memory.write(to, bytes)?;
        if let Some((input, offset)) = unread.input {
            self.machine.notify(Event::Read { input, offset, bytes, to });
            self.machine
                .notify(Event::Requested { input, end: size.saturating_add(offset as u64) });
        }
        let count = bytes.len();
        self.libc.descriptors.file(descriptor)?.position += count;
        Ok(count as u64)
    }

    fn write_from(&mut self, descriptor: i32, from: Address, size: u64) -> Outcome {
        if self.libc.special(descriptor).is_some() {
            let bytes = self.machine.memory.read(from, size)?.to_vec();
            return self.write(descriptor, &bytes);
        }
        self.libc.write(descriptor, self.machine.memory.read(from, size)?)?;
        Ok(size)
    }

    /// Sets the length of a regular file.
    pub(crate) fn resize(&mut self, node: NodeId, length: u64) -> Outcome {
        self.libc.truncate(node, length as usize)?;
        self.machine.charge(length / 16);
        Ok(0)
    }
}

/// Runs a `transfer` at the offset in the fourth argument, and then restores the position of the file.
fn at_offset(call: &mut Call<'_>, transfer: fn(&mut Call<'_>) -> Outcome) -> Outcome {
    let (descriptor, offset) = (call.int(0), i64::try_from(call.argument(3)).or(error(EINVAL))?);
    let position = call.libc.descriptors.file(descriptor)?.position;
    if call.libc.special(descriptor).is_some() {
        return error(ESPIPE);
    }
    call.libc.descriptors.file(descriptor)?.position = offset as usize;
    let result = transfer(call);
    call.libc.descriptors.file(descriptor)?.position = position;
    result
}

/// Gives storage to the range whose offset and length are the arguments from `position` on.
fn reserve(call: &mut Call<'_>, position: usize) -> Outcome {
    let (offset, length) = (call.argument(position) as i64, call.argument(position + 1) as i64);
    let &mut OpenFile { node, flags: mode, .. } = call.libc.descriptors.file(call.int(0))?;
    match call.libc.files.kind(node) {
        _ if offset < 0 || length <= 0 => error(EINVAL),
        _ if !flags::may_write(mode) => error(EBADF),
        NodeKind::Special(Special::Pipe(_)) => error(ESPIPE),
        NodeKind::File => {
            call.libc.contents_mut(node, offset as usize..offset as usize + length as usize)?;
            call.machine.charge(length as u64 / 16);
            Ok(0)
        }
        _ => error(libc::ENODEV),
    }
}
