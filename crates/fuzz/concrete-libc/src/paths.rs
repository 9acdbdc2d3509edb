// SPDX-License-Identifier: Apache-2.0
//! The POSIX functions that inspect and change the entries of directories.

use cfa_vm::Address;
use libc::{EACCES, EEXIST, EINVAL, EIO, EISDIR, ENOMEM, ENOTDIR, ENOTEMPTY, EPERM, ERANGE};
use test_case::EntryKind;

use crate::call::{Call, Errno, Outcome, error, unsupported};
use crate::descriptors::{PAGE_SIZE, WORKING_DIRECTORY, flags};
use crate::file_system::{DESCRIPTOR_LISTS, Node, NodeId, NodeKind, Path, Timestamp};
use crate::kernel::users::UNCHANGED;
use crate::kernel::users::as_real_user;
use crate::library::{Definition, function};
use crate::time::SECOND;

/// The work of resolving a path, in instructions.
const LOOKUP_WORK: u64 = 250;

/// The prefixes of the paths that every real system has, and that the simulated file system lacks.
const SYSTEM_STATE: [&[u8]; 4] = [b"/proc/", b"/sys/", b"/dev/full", b"/dev/ptmx"];

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("stat", |call| stat(call, WORKING_DIRECTORY, 0, true)).may_fail(EIO),
    function("lstat", |call| stat(call, WORKING_DIRECTORY, 0, false)).may_fail(EIO),
    function("fstatat", |call| {
        stat(call, call.int(0), 1, call.int(3) & libc::AT_SYMLINK_NOFOLLOW == 0)
    })
    .may_fail(EIO),
    function("fstat", |call| {
        let node = call.libc.descriptors.file(call.int(0))?.node;
        call.describe(node, call.argument(1))
    })
    .may_fail(EIO),
    function("access", |call| as_real_user(call, |call| access(call, WORKING_DIRECTORY, 0))),
    function("eaccess euidaccess", |call| access(call, WORKING_DIRECTORY, 0)),
    function("faccessat", |call| {
        if call.int(3) & libc::AT_EACCESS == 0 {
            as_real_user(call, |call| access(call, call.int(0), 1))
        } else {
            access(call, call.int(0), 1)
        }
    }),
    function("chmod", |call| {
        let (path, node) = call.named_node(WORKING_DIRECTORY, 0, true)?;
        call.libc.require_writable(&path)?;
        call.libc.files.node(node).permissions = call.argument(1) as u32 & 0o7777;
        Ok(0)
    }),
    function("fchmod", |call| {
        let node = call.libc.descriptors.file(call.int(0))?.node;
        call.libc.files.node(node).permissions = call.argument(1) as u32 & 0o7777;
        Ok(0)
    }),
    function("chown", |call| {
        let (_, node) = call.named_node(WORKING_DIRECTORY, 0, true)?;
        call.change_owner(node, 1)
    }),
    function("lchown", |call| {
        let (_, node) = call.named_node(WORKING_DIRECTORY, 0, false)?;
        call.change_owner(node, 1)
    }),
    function("fchownat", |call| {
        let follows_link = call.int(4) & libc::AT_SYMLINK_NOFOLLOW == 0;
        let (_, node) = call.named_node(call.int(0), 1, follows_link)?;
        call.change_owner(node, 2)
    }),
    function("fchown", |call| {
        let node = call.libc.descriptors.file(call.int(0))?.node;
        call.change_owner(node, 1)
    }),
    function("utime", |call| {
        let (_, node) = call.named_node(WORKING_DIRECTORY, 0, true)?;
        call.set_times(node, call.argument(1), Resolution::Seconds)
    }),
    function("utimes", |call| {
        let (_, node) = call.named_node(WORKING_DIRECTORY, 0, true)?;
        call.set_times(node, call.argument(1), Resolution::Microseconds)
    }),
    function("utimensat", |call| {
        let (_, node) = call.named_node(call.int(0), 1, call.int(3) == 0)?;
        call.set_times(node, call.argument(2), Resolution::Nanoseconds)
    }),
    function("futimens", |call| {
        let node = call.libc.descriptors.file(call.int(0))?.node;
        call.set_times(node, call.argument(1), Resolution::Nanoseconds)
    }),
    function("futimes", |call| {
        let node = call.libc.descriptors.file(call.int(0))?.node;
        call.set_times(node, call.argument(1), Resolution::Microseconds)
    }),
    function("umask", |call| {
        let mask = call.argument(0) as u32 & 0o777;
        Ok(std::mem::replace(&mut call.libc.files.creation_mask, mask).into())
    }),
    function("unlink", |call| remove(call, WORKING_DIRECTORY, 0, Some(false))),
    function("rmdir", |call| remove(call, WORKING_DIRECTORY, 0, Some(true))),
    function("remove", |call| remove(call, WORKING_DIRECTORY, 0, None)),
    function("unlinkat", |call| {
        remove(call, call.int(0), 1, Some(call.int(2) & libc::AT_REMOVEDIR != 0))
    }),
    function("mkdir", |call| {
        create(
            call,
            WORKING_DIRECTORY,
            0,
            Node::new(NodeKind::Directory, &[], call.argument(1) as u32),
        )
    }),
    function("symlink", |call| {
        let target = call.string_argument(0)?;
        create(call, WORKING_DIRECTORY, 1, Node::new(NodeKind::Link, &target, 0o777))
    }),
    function("mkdirat", |call| {
        create(call, call.int(0), 1, Node::new(NodeKind::Directory, &[], call.argument(2) as u32))
    }),
    function("symlinkat", |call| {
        let target = call.string_argument(0)?;
        create(call, call.int(1), 2, Node::new(NodeKind::Link, &target, 0o777))
    }),
    function("chroot", |call| {
        let (path, node) = call.named_node(WORKING_DIRECTORY, 0, true)?;
        if call.libc.files.node(node).kind != NodeKind::Directory {
            return error(ENOTDIR);
        } else if !call.libc.needs_root() {
            return error(EPERM);
        }
        call.libc.files.root = path;
        Ok(0)
    }),
    function("link", link),
    function("rename", rename),
    function("readlink", readlink),
    function("realpath", realpath).null_on_error(),
    function("getcwd", getcwd).null_on_error(),
    function("chdir", |call| {
        let name = call.path_argument(0)?;
        let path = call.libc.resolve_at(WORKING_DIRECTORY, &name, true)?;
        let node = call.libc.existing(&path, EntryKind::Directory)?;
        if call.libc.files.node(node).kind != NodeKind::Directory {
            return error(ENOTDIR);
        }
        call.libc.files.change_directory(path);
        Ok(0)
    }),
    function("fchdir", |call| {
        let path =
            call.libc.descriptors.file(call.int(0))?.directory.clone().ok_or(Errno(ENOTDIR))?;
        call.libc.files.change_directory(path.to_vec());
        Ok(0)
    }),
    function("mkstemp", |call| open_temporary(call, 0)).may_fail(libc::EMFILE),
    function("mkostemp", |call| open_temporary(call, call.int(1))).may_fail(libc::EMFILE),
    function("mktemp", |call| unique_name(call).map(|_| call.argument(0))).null_on_error(),
    function("mkdtemp", |call| {
        unique_name(call)?;
        create(call, WORKING_DIRECTORY, 0, Node::new(NodeKind::Directory, &[], 0o700))
            .map(|_| call.argument(0))
    })
    .null_on_error(),
];

/// How a function is given the times of a file: as `time_t`, `struct timeval` or `struct timespec`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Resolution {
    Seconds,
    Microseconds,
    Nanoseconds,
}

impl Call<'_> {
    /// The name of a file that an argument points to.
    pub(crate) fn path_argument(&mut self, position: usize) -> Outcome<Vec<u8>> {
        if self.argument(position) == 0 {
            return error(libc::EFAULT);
        }
        let name = self.string_argument(position)?;
        if SYSTEM_STATE.iter().any(|prefix| name.starts_with(prefix))
            && !DESCRIPTOR_LISTS.contains(&&name[..])
        {
            return unsupported("a file that shows the state of the system");
        }
        self.machine.charge(LOOKUP_WORK + 8 * name.len() as u64);
        Ok(name)
    }

    /// Looks up the path in the argument at `position`, relative to the descriptor `directory`.
    /// Returns the absolute path and its node, or fails if nothing exists there.
    pub(crate) fn named_node(
        &mut self,
        directory: i32,
        position: usize,
        follows_link: bool,
    ) -> Outcome<(Path, NodeId)> {
        let name = self.path_argument(position)?;
        let path = self.libc.resolve_at(directory, &name, follows_link)?;
        let node = self.libc.existing(&path, EntryKind::File)?;
        Ok((path, node))
    }

    /// Gives `node` the user and the group in the arguments from `position` on. An ordinary user
    /// cannot give a file away.
    fn change_owner(&mut self, node: NodeId, position: usize) -> Outcome {
        let old = self.libc.owner(node);
        let new = [0, 1].map(|at| {
            Some(self.int(position + at) as u32).filter(|&it| it != UNCHANGED).unwrap_or(old[at])
        });
        if new != old && !self.libc.needs_root() {
            return error(EPERM);
        }
        let node = self.libc.files.node(node);
        node.owner = Some(new);
        if node.kind == NodeKind::File {
            node.permissions &= !libc::S_ISUID;
            if node.permissions & libc::S_IXGRP != 0 {
                node.permissions &= !libc::S_ISGID;
            }
        }
        Ok(0)
    }

    /// Sets the times of access and of modification to the two at `times`. A null pointer stands for
    /// the current time.
    fn set_times(&mut self, node: NodeId, times: Address, resolution: Resolution) -> Outcome {
        if times == 0 {
            let now = self.libc.time_of_day();
            self.libc.files.node(node).touch(now);
            return Ok(0);
        }
        let size = if resolution == Resolution::Seconds { 8 } else { 16 };
        let accessed = self.load_time(times, resolution)?;
        let modified = self.load_time(times + size, resolution)?;
        let node = self.libc.files.node(node);
        node.accessed = accessed.unwrap_or(node.accessed);
        node.modified = modified.unwrap_or(node.modified);
        Ok(0)
    }

    /// The time at `address`; `None` if it asks to keep the old one.
    fn load_time(
        &mut self,
        address: Address,
        resolution: Resolution,
    ) -> Outcome<Option<Timestamp>> {
        let nanoseconds = match resolution {
            Resolution::Seconds => 0,
            Resolution::Microseconds => self.load(address + 8, 8)?.saturating_mul(1000),
            Resolution::Nanoseconds => self.load(address + 8, 8)?,
        };
        match nanoseconds as i64 {
            libc::UTIME_OMIT => Ok(None),
            libc::UTIME_NOW => Ok(Some(self.libc.time_of_day())),
            _ if nanoseconds >= SECOND => error(EINVAL),
            _ => Ok(Some(Timestamp { seconds: self.load(address, 8)? as i64, nanoseconds })),
        }
    }

    /// Fills a `struct stat`.
    fn describe(&mut self, id: NodeId, address: Address) -> Outcome {
        let Node { kind, permissions, accessed, modified, links, .. } = *self.libc.files.node(id);
        let (format, size, links) = match kind {
            NodeKind::File => (libc::S_IFREG, self.libc.contents(id).0.len() as u64, links),
            NodeKind::Link => (libc::S_IFLNK, self.libc.contents(id).0.len() as u64, links),
            NodeKind::Directory => (libc::S_IFDIR, PAGE_SIZE, 2),
            NodeKind::Device => (libc::S_IFCHR, 0, 1),
            NodeKind::Special(special) => (special.format(), 0, 1),
        };
        let (device, inode, blocks) = (1, inode_of(id), size.div_ceil(PAGE_SIZE) * 8);
        let times = [accessed, modified, modified].map(|it| [it.seconds as u64, it.nanoseconds]);
        let [user, group] = self.libc.owner(id).map(u64::from);
        let mode_and_user = u64::from(format | permissions) | user << 32;
        let head = [device, inode, links, mode_and_user, group, 0, size, PAGE_SIZE, blocks];
        self.store_words(address, &[&head[..], times.as_flattened(), &[0; 3]].concat())?;
        Ok(0)
    }
}

pub(crate) fn inode_of(id: NodeId) -> u64 {
    1_000 + id.0 as u64
}

fn stat(call: &mut Call<'_>, directory: i32, position: usize, follows_link: bool) -> Outcome {
    let (_, node) = call.named_node(directory, position, follows_link)?;
    call.describe(node, call.argument(position + 1))
}

fn access(call: &mut Call<'_>, directory: i32, position: usize) -> Outcome {
    let (_, node) = call.named_node(directory, position, true)?;
    if call.libc.permits(node, call.int(position + 1) & 7) { Ok(0) } else { error(EACCES) }
}

/// Implements `unlink`, `rmdir` and `remove` for the path in the argument at `position`.
/// `must_be_directory` says whether the entry must or must not be a directory; `None` allows both.
fn remove(
    call: &mut Call<'_>,
    directory: i32,
    position: usize,
    must_be_directory: Option<bool>,
) -> Outcome {
    let (path, node) = call.named_node(directory, position, false)?;
    call.libc.change_entry(&path)?;
    match (call.libc.files.node(node).kind == NodeKind::Directory, must_be_directory) {
        (true, Some(false)) => return error(EISDIR),
        (false, Some(true)) => return error(ENOTDIR),
        (true, _) if !call.libc.list(&path).is_empty() => return error(ENOTEMPTY),
        _ => call.libc.files.bind(path, None),
    }
    call.libc.files.node(node).links -= 1;
    Ok(0)
}

pub(crate) fn create(call: &mut Call<'_>, directory: i32, position: usize, node: Node) -> Outcome {
    let name = call.path_argument(position)?;
    let path = call.libc.resolve_at(directory, &name, false)?;
    call.libc.create_node(path, node)?;
    Ok(0)
}

/// Resolves the two path arguments of a call such as `rename`. Returns the source path, its node
/// and the destination path; fails unless both paths are writable.
fn source_and_target(call: &mut Call<'_>) -> Outcome<(Path, NodeId, Path)> {
    let (source, node) = call.named_node(WORKING_DIRECTORY, 0, false)?;
    let name = call.path_argument(1)?;
    let target = call.libc.resolve_at(WORKING_DIRECTORY, &name, false)?;
    call.libc.require_writable(&source)?;
    call.libc.change_entry(&target)?;
    Ok((source, node, target))
}

fn link(call: &mut Call<'_>) -> Outcome {
    let (_, node, target) = source_and_target(call)?;
    if call.libc.lookup(&target).is_some() {
        return error(EEXIST);
    } else if call.libc.files.node(node).kind == NodeKind::Directory {
        return error(EPERM);
    }
    call.libc.files.node(node).links += 1;
    call.libc.files.bind(target, Some(node));
    Ok(0)
}

fn rename(call: &mut Call<'_>) -> Outcome {
    let (source, node, target) = source_and_target(call)?;
    if call.libc.files.node(node).kind == NodeKind::Directory {
        return unsupported("'rename' of a directory");
    } else if call
        .libc
        .lookup(&target)
        .is_some_and(|it| call.libc.files.node(it).kind == NodeKind::Directory)
    {
        return error(EISDIR);
    }
    call.libc.change_entry(&source)?;
    match call.libc.lookup(&target) {
        Some(replaced) if replaced == node => return Ok(0),
        Some(replaced) => call.libc.files.node(replaced).links -= 1,
        None => {}
    }
    call.libc.files.bind(source, None);
    call.libc.files.bind(target, Some(node));
    Ok(0)
}

fn readlink(call: &mut Call<'_>) -> Outcome {
    let ([_, buffer, size], (_, node)) =
        (call.arguments(), call.named_node(WORKING_DIRECTORY, 0, false)?);
    if call.libc.files.node(node).kind != NodeKind::Link {
        return error(EINVAL);
    }
    let target = call.libc.contents(node).0;
    let length = target.len().min(size as usize);
    call.machine.memory.write(buffer, &target[..length])?;
    Ok(length as u64)
}

/// Converts an internal absolute path, in which the root is empty, to the usual form, in which the
/// root is `/`.
fn text_of<'p>(call: &Call<'_>, path: &'p [u8]) -> &'p [u8] {
    let path = path.strip_prefix(&call.libc.files.root[..]).unwrap_or(path);
    if path.is_empty() { b"/" } else { path }
}

fn realpath(call: &mut Call<'_>) -> Outcome {
    let (path, _) = call.named_node(WORKING_DIRECTORY, 0, true)?;
    match call.argument(1) {
        0 => call.allocate_string(text_of(call, &path)),
        buffer => Ok(call.write_string(buffer, text_of(call, &path)).map(|()| buffer)?),
    }
}

fn getcwd(call: &mut Call<'_>) -> Outcome {
    let ([mut buffer, size], path) =
        (call.arguments(), text_of(call, call.libc.files.working_directory()).to_vec());
    match (buffer, size) {
        (0, 0) => return call.allocate_string(&path),
        (_, 0) => return error(EINVAL),
        _ if size <= path.len() as u64 => return error(ERANGE),
        (0, _) => buffer = call.allocate(size).or(error(ENOMEM))?,
        _ => {}
    }
    call.write_string(buffer, &path)?;
    Ok(buffer)
}

/// Creates and opens a file with a unique name, and with some `further` flags of `open`.
fn open_temporary(call: &mut Call<'_>, further: i32) -> Outcome {
    let name = unique_name(call)?;
    let mode = further & !flags::ACCESS_MODE | flags::READ_WRITE | flags::CREATE | flags::EXCLUSIVE;
    Ok(call.libc.open(WORKING_DIRECTORY, &name, mode, 0o600)? as u64)
}

/// Replaces the `XXXXXX` at the end of the first argument, and returns the new name.
fn unique_name(call: &mut Call<'_>) -> Outcome<Vec<u8>> {
    let template = call.path_argument(0)?;
    let stem = template.strip_suffix(b"XXXXXX").ok_or(Errno(EINVAL))?;
    let name = [stem, format!("t{:05}", call.libc.nonce() % 100_000).as_bytes()].concat();
    call.write_string(call.argument(0), &name)?;
    Ok(name)
}
