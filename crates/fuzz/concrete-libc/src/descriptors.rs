// SPDX-License-Identifier: Apache-2.0
//! File descriptors, and the POSIX functions that manage them.
//!
//! | Module | Contents |
//! |---|---|
//! | `opening` | `open` |
//! | `transfers` | reads, writes, seeks and changes of length |
//! | `sharing` | the open files that several descriptors or processes have |

mod opening;
mod sharing;
pub(crate) mod transfers;

use libc::{EBADF, EINVAL, EMFILE};

pub(crate) use self::transfers::Unread;
use crate::call::{Call, Errno, Outcome, error, unsupported};
use crate::file_system::{Device, NodeId, NodeKind};
use crate::kernel::channels::{PIPE_CAPACITY, Special};
use crate::library::{Definition, function};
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
    pub(crate) const ASYNCHRONOUS: i32 = 0o20_000;
    pub(crate) const DIRECT: i32 = 0o40_000;
    pub(crate) const LARGE_FILE: i32 = 0o100_000;
    pub(crate) const NO_ACCESS_TIME: i32 = 0o1_000_000;
    pub(crate) const PATH: i32 = 0o10_000_000;
    /// `O_TMPFILE` without its bit of `O_DIRECTORY`.
    pub(crate) const UNNAMED: i32 = 0o20_000_000;
    /// The flags that `F_GETFL` shows: all but those for the opening itself.
    pub(crate) const VISIBLE: i32 = 0o35_776_003;

    pub(crate) fn may_read(mode: i32) -> bool {
        matches!(mode & ACCESS_MODE, READ_ONLY | READ_WRITE)
    }

    pub(crate) fn may_write(mode: i32) -> bool {
        matches!(mode & ACCESS_MODE, WRITE_ONLY | READ_WRITE)
    }
}

/// The byte offset of `c_cflag` in `struct termios`. That member holds the baud rate.
const CONTROL_FLAGS: u64 = 8;
const SPEED_BITS: u64 = 0o10_017;
pub(crate) const PAGE_SIZE: u64 = cfa_vm::Memory::PAGE_SIZE;
/// `AT_FDCWD`: the pseudo-descriptor that stands for the working directory in `openat` and similar
/// functions.
pub(crate) const WORKING_DIRECTORY: i32 = -100;
/// The request of `ioctl` that makes a file share the blocks of another.
const CLONE_FILE: u64 = 0x4004_9409;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("open", |call| open(call, WORKING_DIRECTORY, 0)).may_fail(EMFILE),
    function("openat", |call| open(call, call.int(0), 1)).may_fail(EMFILE),
    function("creat", |call| {
        let (name, mode) =
            (call.path_argument(0)?, flags::WRITE_ONLY | flags::CREATE | flags::TRUNCATE);
        call.open_and_wait(WORKING_DIRECTORY, &name, mode, call.argument(1) as u32)
    })
    .may_fail(EMFILE),
    function("close", |call| Ok(call.libc.descriptors.close(call.int(0)).map(|()| 0)?)),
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
];

/// An open file description in the sense of POSIX: a file with a position and flags. Descriptors
/// made by `dup` share one.
#[derive(Clone)]
pub(crate) struct OpenFile {
    pub(crate) node: NodeId,
    pub(crate) position: usize,
    pub(crate) flags: i32,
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
    /// The position in [`Self::files`] for a descriptor that is open, and not only with `O_PATH`.
    pub(crate) fn index_of(&self, descriptor: i32) -> Result<usize, Errno> {
        match self.table.get(descriptor as usize) {
            Some(Some(slot)) if self.files[slot.file].flags & flags::PATH == 0 => Ok(slot.file),
            _ => Err(Errno(EBADF)),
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
        Some(self.files[self.table.get(descriptor as usize)?.as_ref()?.file].node)
    }

    /// Opens a node on the first free descriptor.
    pub(crate) fn add(&mut self, node: NodeId, flags: i32) -> Result<i32, Errno> {
        let closes_on_exec = flags & flags::CLOSE_ON_EXEC != 0;
        self.files.push(OpenFile { node, position: 0, flags, lock: None, references: 0 });
        self.bind_first_free(0, Slot { file: self.files.len() - 1, closes_on_exec })
    }

    fn first_free(&self, least: i32) -> Result<i32, Errno> {
        (least..self.limit() as i32).find(|&it| self.node_of(it).is_none()).ok_or(Errno(EMFILE))
    }

    fn bind_first_free(&mut self, least: i32, slot: Slot) -> Result<i32, Errno> {
        let descriptor = self.first_free(least)?;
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

    pub(crate) fn set_close_on_exec(&mut self, descriptor: i32, closes: bool) -> Result<(), Errno> {
        self.slot(descriptor)?.closes_on_exec = closes;
        Ok(())
    }

    /// Moves a file to another descriptor.
    pub(crate) fn renumber(&mut self, old: i32, new: i32) -> Result<(), Errno> {
        let slot = *self.slot(old)?;
        self.close(old)?;
        self.bind(new, slot)
    }
}

/// Implements `open` and `openat`. The path is the argument at `position`, followed by the flags
/// and the permissions; a relative path starts at the descriptor `directory`.
fn open(call: &mut Call<'_>, directory: i32, position: usize) -> Outcome {
    let name = call.path_argument(position)?;
    let (mode, permissions) = (call.int(position + 1), call.argument(position + 2) as u32);
    call.open_and_wait(directory, &name, mode, permissions)
}

/// Copies the descriptor in the first argument to the first free one from `least` on.
fn duplicate(call: &mut Call<'_>, least: i32, closes_on_exec: bool) -> Outcome {
    let file = call.libc.descriptors.slot(call.int(0))?.file;
    Ok(call.libc.descriptors.bind_first_free(least, Slot { file, closes_on_exec })? as u64)
}

/// Copies the descriptor in the first argument to that in the second.
fn duplicate_to(call: &mut Call<'_>, closes_on_exec: bool) -> Outcome {
    let (file, target) = (call.libc.descriptors.slot(call.int(0))?.file, call.int(1));
    if target != call.int(0) {
        call.libc.descriptors.bind(target, Slot { file, closes_on_exec })?;
    }
    Ok(target as u64)
}

fn set_close_on_exec(call: &mut Call<'_>, closes: bool) -> Outcome {
    Ok(call.libc.descriptors.set_close_on_exec(call.int(0), closes).map(|()| 0)?)
}

/// Implements `ioctl`.
fn ioctl(call: &mut Call<'_>) -> Outcome {
    let (descriptor, address) = (call.int(0), call.argument(2));
    let &mut OpenFile { node, position, .. } = call.libc.descriptors.file(descriptor)?;
    let kind = call.libc.files.kind(node);
    match u64::from(call.argument(1) as u32) {
        libc::FIOCLEX => set_close_on_exec(call, true),
        libc::FIONCLEX => set_close_on_exec(call, false),
        libc::FIONBIO => {
            let flag = if call.load(address, 4)? == 0 { 0 } else { flags::NON_BLOCKING };
            let file = call.libc.descriptors.file(descriptor)?;
            file.flags = file.flags & !flags::NON_BLOCKING | flag;
            Ok(0)
        }
        libc::FIONREAD if kind == NodeKind::File => {
            let rest = call.libc.contents(node).0.len().wrapping_sub(position);
            Ok(call.store(address, 4, rest as u64).map(|()| 0)?)
        }
        libc::FIONREAD if let NodeKind::Special(special) = kind => {
            let count = call.libc.kernel.count_unread(special)?;
            Ok(call.store(address, 4, count as u64).map(|()| 0)?)
        }
        libc::FIOASYNC if call.load(address, 4)? == 0 => Ok(0),
        libc::FIOASYNC | libc::FIOQSIZE => unsupported("this request of 'ioctl'"),
        request if let NodeKind::Special(Special::Socket(_)) = kind => {
            call.control_interface(request, address)
        }
        // As on ext4.
        CLONE_FILE if kind == NodeKind::File => error(libc::EOPNOTSUPP),
        // The second byte names the driver. File systems and the random device have these.
        request => match (kind, (request >> 8) as u8) {
            (NodeKind::File | NodeKind::Directory, 0 | b'f' | b'v' | b'X' | 0x94)
            | (NodeKind::Device(Device::Random), b'R') => unsupported("this request of 'ioctl'"),
            _ => call.control_terminal(request, address),
        },
    }
}

fn fcntl(call: &mut Call<'_>) -> Outcome {
    const STATUS_FLAGS: i32 = flags::APPEND | flags::NON_BLOCKING | flags::NO_ACCESS_TIME;
    let (descriptor, command, value) = (call.int(0), call.int(1), call.int(2));
    let Slot { file, closes_on_exec } = *call.libc.descriptors.slot(descriptor)?;
    let OpenFile { node, flags: mode, .. } = call.libc.descriptors.files[file];
    match command {
        libc::F_DUPFD | libc::F_DUPFD_CLOEXEC => {
            if value as u64 >= call.libc.descriptors.limit() {
                return error(EINVAL);
            }
            duplicate(call, value, command == libc::F_DUPFD_CLOEXEC)
        }
        libc::F_GETFD => Ok(closes_on_exec.into()),
        libc::F_SETFD => set_close_on_exec(call, value & libc::FD_CLOEXEC != 0),
        libc::F_GETFL if mode & flags::PATH != 0 => {
            Ok((mode & flags::VISIBLE & !flags::ACCESS_MODE) as u64)
        }
        libc::F_GETFL => Ok((mode & flags::VISIBLE) as u64),
        _ if mode & flags::PATH != 0 => error(EBADF),
        libc::F_SETFL => {
            if value & !mode & (flags::ASYNCHRONOUS | flags::DIRECT) != 0 {
                return unsupported("this flag of 'fcntl'");
            } else if value & !mode & flags::NO_ACCESS_TIME != 0 && !call.libc.acts_as_owner(node) {
                return error(libc::EPERM);
            }
            call.libc.descriptors.files[file].flags = mode & !STATUS_FLAGS | value & STATUS_FLAGS;
            Ok(0)
        }
        libc::F_GETLK | libc::F_SETLK | libc::F_SETLKW => control_lock(call),
        libc::F_GETPIPE_SZ => match call.libc.special(descriptor) {
            Some(Special::Pipe(_)) => Ok(PIPE_CAPACITY as u64),
            _ => error(EBADF),
        },
        _ => unsupported("this command of 'fcntl'"),
    }
}
