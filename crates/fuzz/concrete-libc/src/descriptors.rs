// SPDX-License-Identifier: Apache-2.0
//! File descriptors, and the POSIX functions on them.

mod sharing;

use std::rc::Rc;

use cfa_vm::{Address, Contents, Event, InputId, Kind, Resource, Stop};
use libc::{EACCES, EBADF, EEXIST, EINVAL, EIO, EISDIR, ELOOP, EMFILE, ENOSPC, ENOTDIR};
use test_case::EntryKind;

use crate::call::{Call, Errno, MINUS_ONE, Outcome, error, unsupported};
use crate::file_system::{Node, NodeId, NodeKind, Path};
use crate::kernel::channels::{PIPE_CAPACITY, Special};
use crate::library::{Definition, Libc, function};
use crate::limits;
use crate::locks::{Lock, control_lock};

/// The flags of `open` on x86-64.
pub(crate) mod flags {
    pub(crate) const READ_ONLY: i32 = 0;
    pub(crate) const WRITE_ONLY: i32 = 1;
    pub(crate) const READ_WRITE: i32 = 2;
    pub(crate) const ACCESS_MODE: i32 = 3;
    pub(crate) const CREATE: i32 = 0o100;
    pub(crate) const EXCLUSIVE: i32 = 0o200;
    pub(crate) const TRUNCATE: i32 = 0o1000;
    pub(crate) const APPEND: i32 = 0o2000;
    pub(crate) const NON_BLOCKING: i32 = 0o4000;
    pub(crate) const CLOSE_ON_EXEC: i32 = 0o2_000_000;
    pub(crate) const DIRECTORY: i32 = 0o200_000;
    pub(crate) const NO_FOLLOW: i32 = 0o400_000;
    /// No flag of Linux: marks an open file that has no descriptor.
    pub(crate) const HIDDEN: i32 = 1 << 30;
}

/// The byte offset of `c_cflag` in `struct termios`. That member holds the baud rate.
const CONTROL_FLAGS: u64 = 8;
const SPEED_BITS: u64 = 0o10_017;
/// The largest file that a process may write, in bytes.
const MAX_FILE_SIZE: usize = 64 << 20;
pub(crate) const PAGE_SIZE: u64 = 4096;
/// `AT_FDCWD`: the pseudo-descriptor that stands for the working directory in `openat` and similar
/// functions.
pub(crate) const WORKING_DIRECTORY: i32 = -100;
const MAPPING: Kind = Kind::Library("a mapping");

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("open", |call| open(call, WORKING_DIRECTORY, 0)).may_fail(EMFILE),
    function("openat", |call| open(call, call.int(0), 1)).may_fail(EMFILE),
    function("creat", |call| {
        let (name, mode) =
            (call.string_argument(0)?, flags::WRITE_ONLY | flags::CREATE | flags::TRUNCATE);
        Ok(call.libc.open(WORKING_DIRECTORY, &name, mode, call.argument(1) as u32)? as u64)
    })
    .may_fail(EMFILE),
    function("close", |call| Ok(call.libc.descriptors.close(call.int(0)).map(|()| 0)?)),
    function("read", |call| call.read(call.int(0), call.argument(1), call.argument(2)))
        .repeatable()
        .may_fail(EIO),
    function("write", |call| call.write_from(call.int(0), call.argument(1), call.argument(2)))
        .repeatable()
        .may_fail(ENOSPC),
    function("pread", |call| at_offset(call, Call::read)).may_fail(EIO),
    function("pwrite", |call| at_offset(call, Call::write_from)).may_fail(ENOSPC),
    function("lseek", |call| call.libc.seek(call.int(0), call.argument(1) as i64, call.int(2)))
        .repeatable(),
    function("ftruncate", |call| resize(call, call.argument(1) as i64)),
    function("dup", |call| duplicate(call, 0, false)),
    function("dup2", |call| duplicate_to(call, false)),
    function("dup3", |call| {
        if call.int(0) == call.int(1) || call.int(2) & !flags::CLOSE_ON_EXEC != 0 {
            return error(EINVAL);
        }
        duplicate_to(call, call.int(2) != 0)
    }),
    function("fcntl", fcntl),
    function("ioctl", ioctl),
    function("cfgetispeed cfgetospeed", |call| {
        Ok(call.load(call.argument(0) + CONTROL_FLAGS, 4)? & SPEED_BITS)
    }),
    // Each write reaches its file at once.
    function("sync", |_| Ok(0)),
    function("fsync fdatasync", |call| {
        let node = call.libc.descriptors.file(call.int(0))?.node;
        // The standard output may be a real file.
        let is_device = call.int(0) > 2 && call.libc.files.node(node).kind == NodeKind::Device;
        if is_device || call.libc.special(call.int(0)).is_some() { error(EINVAL) } else { Ok(0) }
    }),
    function("posix_fadvise", |call| {
        if call.libc.descriptors.file(call.int(0)).is_err() {
            return Ok(EBADF as u64);
        }
        let is_known = (libc::POSIX_FADV_NORMAL..=libc::POSIX_FADV_NOREUSE).contains(&call.int(3));
        Ok(if is_known && call.argument(2) as i64 >= 0 { 0 } else { EINVAL as u64 })
    }),
    function("mmap", mmap),
    function("munmap", munmap),
    function("posix_madvise", |call| match call.int(2) {
        // glibc ignores this advice.
        libc::POSIX_MADV_DONTNEED => Ok(0),
        _ => Ok(if is_valid_advice(call)? { 0 } else { EINVAL as u64 }),
    }),
    function("madvise", |call| if is_valid_advice(call)? { Ok(0) } else { error(EINVAL) }),
];

/// An open file description in the sense of POSIX: a file with a position and flags. Descriptors
/// made by `dup` share one.
#[derive(Clone)]
pub(crate) struct OpenFile {
    pub(crate) node: NodeId,
    pub(crate) position: usize,
    pub(crate) flags: i32,
    /// The path of the open file, if the file is a directory.
    pub(crate) directory: Option<Rc<Path>>,
    pub(crate) lock: Option<Lock>,
    /// The number of its descriptors in all processes.
    pub(crate) references: u32,
}

/// What belongs to one open descriptor, and not to its duplicates.
#[derive(Clone, Copy)]
struct Slot {
    /// The index in [`Descriptors::files`].
    file: usize,
    closes_on_exec: bool,
}

/// The open files of a process.
#[derive(Clone, Default)]
pub(crate) struct Descriptors {
    pub(crate) files: Vec<OpenFile>,
    /// The slot of each descriptor; `None` if the descriptor is closed.
    table: Vec<Option<Slot>>,
    /// The soft limit on descriptors, if the process has set one.
    pub(crate) changed_limit: Option<u64>,
    /// The device behind standard output at the start.
    pub(crate) standard_output: Option<NodeId>,
    /// The open files that have just lost a descriptor; `None` while the kernel is inactive.
    pub(crate) closed: Option<Vec<usize>>,
}

impl Descriptors {
    pub(crate) fn index_of(&self, descriptor: i32) -> Result<usize, Errno> {
        match self.table.get(descriptor as usize) {
            Some(Some(slot)) => Ok(slot.file),
            _ => self.index_of_hidden(descriptor),
        }
    }

    fn slot(&mut self, descriptor: i32) -> Result<&mut Slot, Errno> {
        self.table.get_mut(descriptor as usize).and_then(Option::as_mut).ok_or(Errno(EBADF))
    }

    /// The number that each new descriptor stays below.
    pub(crate) fn limit(&self) -> u64 {
        self.changed_limit.unwrap_or(limits::DESCRIPTORS.soft)
    }

    /// The files that any process has open.
    pub(crate) fn open_files(&self) -> impl Iterator<Item = &OpenFile> {
        self.files.iter().filter(|file| file.references > 0)
    }

    pub(crate) fn file(&mut self, descriptor: i32) -> Result<&mut OpenFile, Errno> {
        let index = self.index_of(descriptor)?;
        Ok(&mut self.files[index])
    }

    pub(crate) fn node_of(&self, descriptor: i32) -> Option<NodeId> {
        Some(self.files[self.index_of(descriptor).ok()?].node)
    }

    /// Opens a node on the first free descriptor.
    pub(crate) fn add(
        &mut self,
        node: NodeId,
        flags: i32,
        directory: Option<Path>,
    ) -> Result<i32, Errno> {
        let closes_on_exec = flags & flags::CLOSE_ON_EXEC != 0;
        let directory = directory.map(Rc::new);
        self.files.push(OpenFile {
            node,
            position: 0,
            flags,
            directory,
            lock: None,
            references: 0,
        });
        self.bind_first_free(0, Slot { file: self.files.len() - 1, closes_on_exec })
    }

    fn bind_first_free(&mut self, least: i32, slot: Slot) -> Result<i32, Errno> {
        let is_free = |&descriptor: &i32| self.index_of(descriptor).is_err();
        let descriptor = (least..self.limit() as i32).find(is_free).ok_or(Errno(EMFILE))?;
        self.bind(descriptor, slot).map(|()| descriptor)
    }

    fn bind(&mut self, descriptor: i32, slot: Slot) -> Result<(), Errno> {
        let descriptor = usize::try_from(descriptor)
            .ok()
            .filter(|&it| it < self.limit() as usize)
            .ok_or(Errno(EBADF))?;
        self.table.resize(self.table.len().max(descriptor + 1), None);
        self.files[slot.file].references += 1;
        if let Some(replaced) = self.table[descriptor].replace(slot) {
            self.drop_reference(replaced.file);
        }
        Ok(())
    }

    pub(crate) fn close(&mut self, descriptor: i32) -> Result<(), Errno> {
        let file = self.slot(descriptor)?.file;
        self.drop_reference(file);
        self.table[descriptor as usize] = None;
        Ok(())
    }

    /// Moves a file to another descriptor.
    pub(crate) fn renumber(&mut self, old: i32, new: i32) -> Result<(), Errno> {
        let slot = *self.slot(old)?;
        self.close(old)?;
        self.bind(new, slot)
    }
}

/// The bytes of a file from its position on.
pub(crate) struct Unread<'a> {
    pub(crate) bytes: &'a [u8],
    /// The input of the test case that the bytes belong to, and their offset in that input.
    pub(crate) input: Option<(InputId, usize)>,
}

impl Libc {
    /// Resolves `name` to an absolute path as `openat` does, relative to the descriptor
    /// `directory`. A symbolic link in the last component is followed only if `follows_link`.
    pub(crate) fn resolve_at(
        &mut self,
        directory: i32,
        name: &[u8],
        follows_link: bool,
    ) -> Result<Path, Errno> {
        let start = if directory == WORKING_DIRECTORY || name.starts_with(b"/") {
            self.files.working_directory().to_vec()
        } else {
            self.descriptors.file(directory)?.directory.as_ref().ok_or(Errno(ENOTDIR))?.to_vec()
        };
        self.resolve(&start, name, follows_link)
    }

    /// Implements `openat` on the simulated file system, and returns the new descriptor. `mode`
    /// holds the `O_*` flags, and `permissions` apply to a newly created file.
    pub(crate) fn open(
        &mut self,
        directory: i32,
        name: &[u8],
        mode: i32,
        permissions: u32,
    ) -> Result<i32, Errno> {
        let has = |flag: i32| mode & flag != 0;
        let path = self.resolve_at(directory, name, !has(flags::NO_FOLLOW))?;
        let is_written = mode & flags::ACCESS_MODE != flags::READ_ONLY;
        let is_read = mode & flags::ACCESS_MODE != flags::WRITE_ONLY;
        let id = match self.lookup(&path) {
            Some(_) if has(flags::CREATE) && has(flags::EXCLUSIVE) => return Err(Errno(EEXIST)),
            None if has(flags::CREATE) && name.ends_with(b"/") => return Err(Errno(EISDIR)),
            None if has(flags::CREATE) => {
                let id = self.create_node(path, Node::new(NodeKind::File, &[], permissions))?;
                return self.descriptors.add(id, mode, None);
            }
            _ if has(flags::DIRECTORY) => self.existing(&path, EntryKind::Directory)?,
            _ => self.existing(&path, EntryKind::File)?,
        };
        let kind = self.files.node(id).kind;
        match kind {
            NodeKind::Link => return Err(Errno(ELOOP)),
            NodeKind::Directory if is_written => return Err(Errno(EISDIR)),
            _ if is_read && !self.permits(id, libc::R_OK) => return Err(Errno(EACCES)),
            NodeKind::Directory => return self.descriptors.add(id, mode, Some(path)),
            _ if has(flags::DIRECTORY) => return Err(Errno(ENOTDIR)),
            _ if is_written && !self.permits(id, libc::W_OK) => return Err(Errno(EACCES)),
            NodeKind::File if is_written && has(flags::TRUNCATE) => self.clear(id),
            NodeKind::Special(Special::Pipe(queue))
                if is_read
                    || !has(flags::NON_BLOCKING)
                    || self.has_pipe_end(queue, flags::READ_ONLY) =>
            {
                self.kernel.changes += 1
            }
            NodeKind::Special(Special::Terminal(_)) => {}
            NodeKind::Special(_) => return Err(Errno(libc::ENXIO)),
            NodeKind::File | NodeKind::Device => {}
        }
        self.descriptors.add(id, mode, None)
    }

    #[inline]
    pub(crate) fn unread(&mut self, descriptor: i32) -> Result<Unread<'_>, Errno> {
        let file = self.descriptors.file(descriptor)?;
        if file.flags & flags::ACCESS_MODE == flags::WRITE_ONLY {
            return Err(Errno(EBADF));
        } else if file.directory.is_some() {
            return Err(Errno(EISDIR));
        }
        let (node, mut position) = (file.node, file.position);
        if let NodeKind::Special(special) = self.files.node(node).kind {
            return self.kernel.unread(special);
        }
        let is_device = self.files.node(node).kind == NodeKind::Device;
        let (bytes, input) = self.contents(node);
        if is_device && !bytes.is_empty() {
            // A device has no end. Its bytes repeat, and at least half of them are left for each read.
            position %= bytes.len() / 2;
        }
        Ok(Unread {
            bytes: bytes.get(position..).unwrap_or_default(),
            input: input.map(|input| (input, position)),
        })
    }

    /// Ends the run unless a change of a file up to the offset `end` can be simulated.
    pub(crate) fn permit_change(&self, node: NodeId, end: usize) -> Outcome<()> {
        if end > MAX_FILE_SIZE {
            Err(Stop::Exhausted(Resource::Memory).into())
        } else if end as u64 > self.limits.of(libc::RLIMIT_FSIZE).soft {
            unsupported("a file that outgrows the limit which the process has set")
        } else if self.mappings.iter().any(|&(_, mapped)| mapped == node) {
            unsupported("a change of a file that is mapped")
        } else {
            Ok(())
        }
    }

    /// Writes bytes at the position of a descriptor.
    pub(crate) fn write(&mut self, descriptor: i32, bytes: &[u8]) -> Outcome<()> {
        let &mut OpenFile { node, mut position, flags: mode, .. } =
            self.descriptors.file(descriptor)?;
        if mode & flags::ACCESS_MODE == flags::READ_ONLY {
            return error(EBADF);
        } else if let NodeKind::Device | NodeKind::Special(Special::Terminal(_)) =
            self.files.node(node).kind
        {
            let observations = &mut self.observations;
            if observations.is_detailed
                && self.descriptors.standard_output == Some(node)
                && observations.output.len() < MAX_FILE_SIZE
            {
                observations.output.extend_from_slice(bytes);
            }
            return Ok(());
        }
        if mode & flags::APPEND != 0 {
            position = self.contents(node).0.len();
        }
        let end = position + bytes.len();
        self.permit_change(node, end)?;
        let contents = self.contents_mut(node);
        contents.resize(contents.len().max(end), 0);
        contents[position..end].copy_from_slice(bytes);
        self.descriptors.file(descriptor)?.position = end;
        self.lasting_changes += 1;
        Ok(())
    }

    /// Implements `lseek`, where `origin` is `whence`. Returns the new position.
    pub(crate) fn seek(&mut self, descriptor: i32, offset: i64, origin: i32) -> Outcome {
        let &mut OpenFile { node, position, .. } = self.descriptors.file(descriptor)?;
        if origin == libc::SEEK_END && self.files.node(node).kind == NodeKind::Directory {
            return unsupported("the end of a directory, which depends on the file system");
        }
        if self.special(descriptor).is_some() {
            return error(libc::ESPIPE);
        }
        let start = match origin {
            libc::SEEK_SET => 0,
            libc::SEEK_CUR => position,
            libc::SEEK_END => self.contents(node).0.len(),
            _ => return error(EINVAL),
        };
        // File systems refuse an offset beyond their largest file, which is 16 TiB on ext4.
        let target =
            offset.checked_add(start as i64).filter(|target| (0..1 << 44).contains(target));
        let end = self.end_of_buffer(descriptor).unwrap_or(u64::MAX);
        let target = target.filter(|&it| it as u64 <= end).ok_or(Errno(EINVAL))?;
        self.descriptors.file(descriptor)?.position = target as usize;
        Ok(target as u64)
    }
}

impl Call<'_> {
    /// Reads at most `size` bytes into memory, and returns their number.
    pub(crate) fn read(&mut self, descriptor: i32, to: Address, size: u64) -> Outcome {
        if let Some(special) = self.libc.special(descriptor) {
            return self.read_special(descriptor, special, &[(to, size)]);
        }
        let mut count = self.read_available(descriptor, to, size)?;
        let node = self.libc.descriptors.file(descriptor)?.node;
        // A device that has any bytes has no end.
        while 0 < count && count < size && self.libc.files.node(node).kind == NodeKind::Device {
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

    pub(crate) fn write_from(&mut self, descriptor: i32, from: Address, size: u64) -> Outcome {
        if descriptor < 0 || self.libc.special(descriptor).is_some() {
            let bytes = self.machine.memory.read(from, size)?.to_vec();
            return self.write(descriptor, &bytes);
        }
        self.libc.write(descriptor, self.machine.memory.read(from, size)?)?;
        Ok(size)
    }
}

/// Implements `open` and `openat`. The path is the argument at `position`, followed by the flags
/// and the permissions; a relative path starts at the descriptor `directory`.
fn open(call: &mut Call<'_>, directory: i32, position: usize) -> Outcome {
    let name = call.path_argument(position)?;
    let (mode, permissions) = (call.int(position + 1), call.argument(position + 2) as u32);
    call.open_and_wait(directory, &name, mode, permissions)
}

/// Implements `pread` and `pwrite`: runs `transfer` at the file offset in the fourth argument, and
/// then restores the file position.
fn at_offset<'a>(
    call: &mut Call<'a>,
    transfer: fn(&mut Call<'a>, i32, Address, u64) -> Outcome,
) -> Outcome {
    let ([_, buffer, size, offset], descriptor) = (call.arguments(), call.int(0));
    let position = call.libc.descriptors.file(descriptor)?.position;
    call.libc.seek(descriptor, offset as i64, libc::SEEK_SET)?;
    let result = transfer(call, descriptor, buffer, size);
    call.libc.descriptors.file(descriptor)?.position = position;
    result
}

/// Sets the length of the file in the first argument.
pub(crate) fn resize(call: &mut Call<'_>, length: i64) -> Outcome {
    let file = call.libc.descriptors.file(call.int(0))?;
    let node = file.node;
    if length < 0
        || file.flags & flags::ACCESS_MODE == flags::READ_ONLY
        || call.libc.files.node(node).kind != NodeKind::File
    {
        return error(EINVAL);
    }
    call.libc.permit_change(node, length as usize)?;
    call.machine.charge(length as u64 / 16);
    call.libc.contents_mut(node).resize(length as usize, 0);
    Ok(0)
}

/// Copies the descriptor in the first argument to the first free one from `least` on.
fn duplicate(call: &mut Call<'_>, least: i32, closes_on_exec: bool) -> Outcome {
    let file = call.libc.descriptors.index_of(call.int(0))?;
    Ok(call.libc.descriptors.bind_first_free(least, Slot { file, closes_on_exec })? as u64)
}

/// Copies the descriptor in the first argument to that in the second.
fn duplicate_to(call: &mut Call<'_>, closes_on_exec: bool) -> Outcome {
    let (file, target) = (call.libc.descriptors.index_of(call.int(0))?, call.int(1));
    if target != call.int(0) {
        call.libc.descriptors.bind(target, Slot { file, closes_on_exec })?;
    }
    Ok(target as u64)
}

fn set_close_on_exec(call: &mut Call<'_>, closes: bool) -> Outcome {
    call.libc.descriptors.slot(call.int(0))?.closes_on_exec = closes;
    Ok(0)
}

/// Implements `ioctl`.
fn ioctl(call: &mut Call<'_>) -> Outcome {
    let (descriptor, address) = (call.int(0), call.argument(2));
    let &mut OpenFile { node, position, .. } = call.libc.descriptors.file(descriptor)?;
    match u64::from(call.argument(1) as u32) {
        libc::FIOCLEX => set_close_on_exec(call, true),
        libc::FIONCLEX => set_close_on_exec(call, false),
        libc::FIONBIO => {
            let flag = if call.load(address, 4)? == 0 { 0 } else { flags::NON_BLOCKING };
            let file = call.libc.descriptors.file(descriptor)?;
            file.flags = file.flags & !flags::NON_BLOCKING | flag;
            Ok(0)
        }
        libc::FIONREAD if call.libc.files.node(node).kind == NodeKind::File => {
            let rest = call.libc.contents(node).0.len().wrapping_sub(position);
            Ok(call.store(address, 4, rest as u64).map(|()| 0)?)
        }
        libc::FIONREAD if let Some(special) = call.libc.special(descriptor) => {
            let count = call.libc.kernel.count_unread(special)?;
            Ok(call.store(address, 4, count as u64).map(|()| 0)?)
        }
        request if let Some(Special::Socket(_)) = call.libc.special(descriptor) => {
            call.control_interface(request, address)
        }
        request => call.control_terminal(request, address),
    }
}

/// Whether a call of `madvise` has valid arguments. Ends the run unless the advice is only a hint.
fn is_valid_advice(call: &Call<'_>) -> Outcome<bool> {
    match call.int(2) {
        libc::MADV_NORMAL..=libc::MADV_WILLNEED | libc::MADV_DONTFORK..=libc::MADV_KEEPONFORK => {
            Ok(call.argument(0).is_multiple_of(PAGE_SIZE))
        }
        _ => unsupported("advice that may discard memory"),
    }
}

fn fcntl(call: &mut Call<'_>) -> Outcome {
    const STATUS_FLAGS: i32 = flags::APPEND | flags::NON_BLOCKING;
    let (command, value) = (call.int(1), call.int(2));
    let file = call.libc.descriptors.file(call.int(0))?;
    match command {
        libc::F_DUPFD | libc::F_DUPFD_CLOEXEC => {
            if value as u64 >= call.libc.descriptors.limit() {
                return error(EINVAL);
            }
            duplicate(call, value, command == libc::F_DUPFD_CLOEXEC)
        }
        libc::F_GETFL => Ok((file.flags & (flags::ACCESS_MODE | STATUS_FLAGS)) as u64),
        libc::F_SETFL => {
            file.flags = file.flags & !STATUS_FLAGS | value & STATUS_FLAGS;
            Ok(0)
        }
        libc::F_GETFD => Ok(call.libc.descriptors.slot(call.int(0))?.closes_on_exec.into()),
        libc::F_SETFD => set_close_on_exec(call, value & libc::FD_CLOEXEC != 0),
        libc::F_GETLK | libc::F_SETLK | libc::F_SETLKW => control_lock(call),
        libc::F_GETPIPE_SZ => match call.libc.special(call.int(0)) {
            Some(Special::Pipe(_)) => Ok(PIPE_CAPACITY as u64),
            _ => error(EBADF),
        },
        _ => unsupported("this command of 'fcntl'"),
    }
}

fn mmap(call: &mut Call<'_>) -> Outcome {
    let ([hint, length, _, _, _, offset], protection, mode) =
        (call.arguments(), call.int(2), call.int(3));
    let (is_anonymous, is_writable) =
        (mode & libc::MAP_ANONYMOUS != 0, protection & libc::PROT_WRITE != 0);
    if length == 0 || !offset.is_multiple_of(PAGE_SIZE) {
        return error(EINVAL);
    } else if hint != 0
        || protection == libc::PROT_NONE
        || mode & libc::MAP_SHARED != 0 && is_writable && !is_anonymous
    {
        return unsupported("a mapping that is placed, inaccessible or written to its file");
    }
    let node =
        if is_anonymous { None } else { Some(call.libc.descriptors.file(call.int(4))?.node) };
    match node.map(|node| call.libc.files.node(node).kind) {
        None | Some(NodeKind::File) => {}
        Some(NodeKind::Device) => return unsupported("a mapping of a device"),
        Some(_) => return error(libc::ENODEV),
    }
    if node.is_some()
        && call.libc.descriptors.file(call.int(4))?.flags & flags::ACCESS_MODE == flags::WRITE_ONLY
    {
        return error(EACCES);
    }
    let size = length.checked_next_multiple_of(PAGE_SIZE).unwrap_or(MINUS_ONE);
    let to = call.machine.memory.allocate(size, PAGE_SIZE, MAPPING, Contents::Zeroed)?;
    if let Some(node) = node {
        call.libc.mappings.push((to, node));
        let (contents, input) = call.libc.contents(node);
        let rest = contents.get(offset as usize..).unwrap_or_default();
        let bytes = &rest[..rest.len().min(size as usize)];
        call.machine.memory.write(to, bytes)?;
        if let Some(input) = input {
            call.machine.notify(Event::Read { input, offset: offset as usize, bytes, to });
        }
    }
    if !is_writable {
        call.machine.memory.protect(to);
    } else if mode & libc::MAP_SHARED != 0 {
        call.share_mapping(to);
    }
    Ok(to)
}

fn munmap(call: &mut Call<'_>) -> Outcome {
    let [address, length] = call.arguments();
    let size = length.checked_next_multiple_of(PAGE_SIZE).unwrap_or(0);
    if call.machine.memory.extent(address) != Some((address, size, MAPPING)) {
        return unsupported("'munmap' of anything but a whole mapping");
    }
    call.unshare_mapping(address, size)?;
    call.libc.mappings.retain(|&(start, _)| start != address);
    call.machine.memory.release(address);
    Ok(0)
}
