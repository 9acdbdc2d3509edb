// SPDX-License-Identifier: Apache-2.0
//! The POSIX functions on paths: the working directory, the targets of links, and temporary names.
//!
//! | Module | Contents |
//! |---|---|
//! | `entries` | the functions that create, remove and rename entries |
//! | `attributes` | status, permissions, owners and times |

pub(crate) mod attributes;
pub(crate) mod entries;

use libc::{AT_EMPTY_PATH, AT_SYMLINK_NOFOLLOW, EACCES, EINVAL, ENOENT, ENOMEM, ENOTDIR, ERANGE};
use test_case::EntryKind;

pub(crate) use self::entries::create;
use crate::call::{Call, Errno, Outcome, error, unsupported};
use crate::descriptors::{WORKING_DIRECTORY, flags};
use crate::file_system::{Links, Node, NodeId, NodeKind, Path, Place};
use crate::library::{Definition, Libc, function};

/// The work of resolving a path, in instructions.
const LOOKUP_WORK: u64 = 250;
/// The part of a template that a unique name replaces.
const PLACEHOLDER: &[u8] = b"XXXXXX";

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("chdir", |call| {
        let directory = call.named_directory()?;
        call.libc.change_directory(directory).map(|()| 0)
    }),
    function("fchdir", |call| {
        let directory = call.libc.descriptors.node_of(call.int(0)).ok_or(Errno(libc::EBADF))?;
        call.libc.change_directory(directory).map(|()| 0)
    }),
    function("chroot", |call| {
        let directory = call.named_directory()?;
        if !call.libc.needs_root() {
            return error(libc::EPERM);
        }
        call.libc.files.root = directory;
        Ok(0)
    }),
    function("getcwd", getcwd).null_on_error(),
    function("readlink", |call| readlink(call, WORKING_DIRECTORY, 0)),
    function("readlinkat", |call| readlink(call, call.int(0), 1)),
    function("realpath", |call| realpath(call, call.argument(1))).null_on_error(),
    function("canonicalize_file_name", |call| realpath(call, 0)).null_on_error(),
    function("umask", |call| {
        let mask = call.argument(0) as u32 & 0o777;
        Ok(std::mem::replace(&mut call.libc.files.creation_mask, mask).into())
    }),
    function("mkstemp", |call| open_temporary(call, 0, 0)).may_fail(libc::EMFILE),
    function("mkostemp", |call| open_temporary(call, 0, call.int(1))).may_fail(libc::EMFILE),
    function("mkstemps", |call| open_temporary(call, call.int(1), 0)).may_fail(libc::EMFILE),
    function("mkostemps", |call| open_temporary(call, call.int(1), call.int(2)))
        .may_fail(libc::EMFILE),
    function("mktemp", |call| {
        if !call.string_argument(0)?.ends_with(PLACEHOLDER) {
            call.set_errno(Errno(EINVAL))?;
            call.store(call.argument(0), 1, 0)?;
        } else {
            unique_name(call, 0)?;
        }
        Ok(call.argument(0))
    }),
    function("mkdtemp", |call| {
        unique_name(call, 0)?;
        create(call, WORKING_DIRECTORY, 0, Node::new(NodeKind::Directory, &[], 0o700))
            .map(|_| call.argument(0))
    })
    .null_on_error(),
];

impl Libc {
    pub(crate) fn change_directory(&mut self, directory: NodeId) -> Outcome<()> {
        if self.files.kind(directory) != NodeKind::Directory {
            return error(ENOTDIR);
        } else if !self.permits(directory, libc::X_OK) {
            return error(EACCES);
        }
        self.files.working_directory = directory;
        Ok(())
    }

    fn path_of_working_directory(&mut self) -> Outcome<Path> {
        let directory = self.files.working_directory;
        let exists = self.files.node(directory).links > 0;
        Ok(self.files.path_of(directory).filter(|_| exists).ok_or(Errno(ENOENT))?)
    }
}

impl Call<'_> {
    /// The name of a file that an argument points to.
    pub(crate) fn path_argument(&mut self, position: usize) -> Outcome<Vec<u8>> {
        if self.argument(position) == 0 {
            return error(libc::EFAULT);
        }
        let name = self.string_argument(position)?;
        self.machine.charge(LOOKUP_WORK + 8 * name.len() as u64);
        Ok(name)
    }

    /// Resolves the path in the argument at `position`, relative to the descriptor `directory`.
    fn place(&mut self, directory: i32, position: usize, links: Links) -> Outcome<Place> {
        let name = self.path_argument(position)?;
        self.libc.resolve_at(directory, &name, links)
    }

    /// The node at such a path. Fails if nothing exists there.
    pub(crate) fn named_node(
        &mut self,
        directory: i32,
        position: usize,
        follows_link: bool,
    ) -> Outcome<NodeId> {
        let links = if follows_link { Links::Followed } else { Links::Kept };
        let place = self.place(directory, position, links)?;
        self.libc.existing(&place, EntryKind::File)
    }

    /// Like [`Self::named_node`], with the `options` `AT_SYMLINK_NOFOLLOW` and `AT_EMPTY_PATH`.
    fn node_at(&mut self, directory: i32, position: usize, options: i32) -> Outcome<NodeId> {
        if options & !(AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH) != 0 {
            return error(EINVAL);
        } else if options & AT_EMPTY_PATH != 0 && self.path_argument(position)?.is_empty() {
            return Ok(self.libc.start_of(directory)?);
        }
        self.named_node(directory, position, options & AT_SYMLINK_NOFOLLOW == 0)
    }

    /// The directory that the first argument names.
    fn named_directory(&mut self) -> Outcome<NodeId> {
        let place = self.place(WORKING_DIRECTORY, 0, Links::Followed)?;
        self.libc.existing(&place, EntryKind::Directory)
    }
}

fn readlink(call: &mut Call<'_>, directory: i32, position: usize) -> Outcome {
    let (buffer, size) = (call.argument(position + 1), call.int(position + 2));
    if size <= 0 {
        return error(EINVAL);
    }
    let node = call.node_at(directory, position, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH)?;
    if call.libc.files.kind(node) != NodeKind::Link {
        return error(if call.string_argument(position)?.is_empty() { ENOENT } else { EINVAL });
    }
    let target = call.libc.target_of(node)?;
    let length = target.len().min(size as usize);
    call.machine.memory.write(buffer, &target[..length])?;
    Ok(length as u64)
}

/// A path in the usual form, in which the root is `/`.
fn text_of(path: &[u8]) -> &[u8] {
    if path.is_empty() { b"/" } else { path }
}

fn realpath(call: &mut Call<'_>, buffer: u64) -> Outcome {
    if call.argument(0) == 0 {
        return error(EINVAL);
    }
    // glibc starts at the root, so the process must be able to get from there to its directory.
    let mut name = call.path_argument(0)?;
    if name.first().is_some_and(|&it| it != b'/') {
        name = [&call.libc.path_of_working_directory()?, &b"/"[..], &name].concat();
    }
    // It does not look up a final dot.
    if name.ends_with(b"/.") {
        name.pop();
    }
    let place = call.libc.resolve_at(WORKING_DIRECTORY, &name, Links::Followed)?;
    let node = call.libc.existing(&place, EntryKind::File)?;
    let exists = call.libc.files.node(node).links > 0;
    let Some(path) = call.libc.files.path_to(&place).filter(|_| exists) else {
        return unsupported("the name of an open file that has none, or several");
    };
    match buffer {
        0 => call.allocate_string(text_of(&path)),
        _ => Ok(call.write_string(buffer, text_of(&path)).map(|()| buffer)?),
    }
}

fn getcwd(call: &mut Call<'_>) -> Outcome {
    let [mut buffer, size] = call.arguments();
    if buffer != 0 && size == 0 {
        return error(EINVAL);
    }
    let path = call.libc.path_of_working_directory()?;
    let path = text_of(&path);
    match (buffer, size) {
        (0, 0) => return call.allocate_string(path),
        _ if size <= path.len() as u64 => return error(ERANGE),
        (0, _) => buffer = call.allocate(size).or(error(ENOMEM))?,
        _ => {}
    }
    call.write_string(buffer, path)?;
    Ok(buffer)
}

/// Creates and opens a file with a unique name, and with some `further` flags of `open`.
fn open_temporary(call: &mut Call<'_>, suffix: i32, further: i32) -> Outcome {
    let name = unique_name(call, suffix)?;
    let mode = further & !flags::ACCESS_MODE | flags::READ_WRITE | flags::CREATE | flags::EXCLUSIVE;
    Ok(call.libc.open(WORKING_DIRECTORY, &name, mode, 0o600)? as u64)
}

/// Replaces the `XXXXXX` before the last `suffix` bytes of the first argument, and returns the new name.
fn unique_name(call: &mut Call<'_>, suffix: i32) -> Outcome<Vec<u8>> {
    let template = call.path_argument(0)?;
    let end = template.len().checked_sub(suffix as usize).ok_or(Errno(EINVAL))?;
    let stem = template[..end].strip_suffix(PLACEHOLDER).ok_or(Errno(EINVAL))?;
    let unique = format!("t{:05}", call.libc.nonce() % 100_000);
    let name = [stem, unique.as_bytes(), &template[end..]].concat();
    call.write_string(call.argument(0), &name)?;
    Ok(name)
}
