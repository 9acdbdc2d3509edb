// SPDX-License-Identifier: Apache-2.0
//! The functions that create, remove and rename entries. If a call has several errors, it reports
//! the one that Linux reports.

use libc::{EBUSY, EEXIST, EINVAL, EISDIR, ENOENT, ENOTDIR, ENOTEMPTY};
use test_case::EntryKind;

use crate::call::{Call, Errno, Error, Outcome, error, unsupported};
use crate::descriptors::WORKING_DIRECTORY;
use crate::file_system::{Links, Node, NodeId, NodeKind, Place};
use crate::library::{Definition, Libc, function};

/// The flags of `renameat2`.
const NO_REPLACE: i32 = 1;
const EXCHANGE: i32 = 2;
const WHITEOUT: i32 = 4;

/// A path in the arguments: the descriptor that it starts at, and its position.
type Operand = (i32, usize);
const PLAIN_OPERANDS: [Operand; 2] = [(WORKING_DIRECTORY, 0), (WORKING_DIRECTORY, 1)];

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("mkdir", |call| mkdir(call, WORKING_DIRECTORY, 0)),
    function("mkdirat", |call| mkdir(call, call.int(0), 1)),
    function("mknod", |call| mknod(call, WORKING_DIRECTORY, 0)),
    function("mknodat", |call| mknod(call, call.int(0), 1)),
    function("symlink", |call| symlink(call, WORKING_DIRECTORY, 1)),
    function("symlinkat", |call| symlink(call, call.int(1), 2)),
    function("link", |call| link(call, PLAIN_OPERANDS, 0)),
    function("linkat", |call| link(call, operands_at(call), call.int(4))),
    function("unlink", |call| unlink(call, WORKING_DIRECTORY, 0)),
    function("rmdir", |call| rmdir(call, WORKING_DIRECTORY, 0)),
    function("remove", |call| match unlink(call, WORKING_DIRECTORY, 0) {
        Err(Error::Errno(Errno(EISDIR))) => rmdir(call, WORKING_DIRECTORY, 0),
        outcome => outcome,
    }),
    function("unlinkat", |call| match call.int(2) {
        0 => unlink(call, call.int(0), 1),
        libc::AT_REMOVEDIR => rmdir(call, call.int(0), 1),
        _ => error(EINVAL),
    }),
    function("rename", |call| rename(call, PLAIN_OPERANDS, 0)),
    function("renameat", |call| rename(call, operands_at(call), 0)),
    function("renameat2", |call| rename(call, operands_at(call), call.int(4))),
];

fn operands_at(call: &Call<'_>) -> [Operand; 2] {
    [(call.int(0), 1), (call.int(2), 3)]
}

/// Gives `node` the name in the argument at `position`, relative to the descriptor `directory`.
pub(crate) fn create(call: &mut Call<'_>, directory: i32, position: usize, node: Node) -> Outcome {
    let place = call.place(directory, position, Links::Entry)?;
    call.libc.create_node(&place, node).map(|_| 0)
}

fn mkdir(call: &mut Call<'_>, directory: i32, position: usize) -> Outcome {
    let permissions = call.argument(position + 1) as u32 & 0o1777;
    create(call, directory, position, Node::new(NodeKind::Directory, &[], permissions))
}

fn mknod(call: &mut Call<'_>, directory: i32, position: usize) -> Outcome {
    let mode = call.argument(position + 1) as u32;
    match mode & libc::S_IFMT {
        0 | libc::S_IFREG => {
            create(call, directory, position, Node::new(NodeKind::File, &[], mode))
        }
        libc::S_IFIFO => crate::kernel::channels::mkfifo(call, directory, position),
        _ => unsupported("this type of file in 'mknod'"),
    }
}

fn symlink(call: &mut Call<'_>, directory: i32, position: usize) -> Outcome {
    match call.path_argument(0)? {
        target if target.is_empty() => error(ENOENT),
        target if target.len() >= libc::PATH_MAX as usize => error(libc::ENAMETOOLONG),
        target => create(call, directory, position, Node::new(NodeKind::Link, &target, 0o777)),
    }
}

fn link(call: &mut Call<'_>, [old, new]: [Operand; 2], options: i32) -> Outcome {
    let mut lookup = options & libc::AT_EMPTY_PATH;
    if options & !(libc::AT_SYMLINK_FOLLOW | libc::AT_EMPTY_PATH) != 0 {
        return error(EINVAL);
    } else if lookup != 0 && !call.libc.is_root() {
        return unsupported("'linkat' of a descriptor, which depends on the version of Linux");
    } else if options & libc::AT_SYMLINK_FOLLOW == 0 {
        lookup |= libc::AT_SYMLINK_NOFOLLOW;
    }
    let node = call.node_at(old.0, old.1, lookup)?;
    let place = call.place(new.0, new.1, Links::Entry)?;
    call.libc.add_link(&place, node).map(|()| 0)
}

impl Libc {
    /// The node of an entry, whatever follows its name.
    fn entry_at(&mut self, place: &Place) -> Outcome<NodeId> {
        place.node.map_or_else(|| self.existing(place, EntryKind::File), Ok)
    }

    fn is_directory(&self, node: NodeId) -> bool {
        self.files.kind(node) == NodeKind::Directory
    }

    /// Fails unless the process may remove the entry of `node` in a `directory`, by a call that
    /// `expects_directory` or not.
    fn require_kind(
        &mut self,
        directory: NodeId,
        node: NodeId,
        expects_directory: bool,
    ) -> Outcome<()> {
        self.require_removable(directory, node)?;
        match (self.is_directory(node), expects_directory) {
            (true, false) => error(EISDIR),
            (false, true) => error(ENOTDIR),
            _ => Ok(()),
        }
    }

    /// Takes a link from a node whose entry is about to go. A directory must be empty.
    fn drop_link(&mut self, node: NodeId) -> Outcome<()> {
        if self.is_directory(node) && !self.list(node)?.is_empty() {
            return error(ENOTEMPTY);
        }
        let node = self.files.node(node);
        node.links = node.links.saturating_sub(1);
        Ok(())
    }

    fn remove_entry(&mut self, place: &Place, expects_directory: bool) -> Outcome {
        let node = self.entry_at(place)?;
        self.require_kind(place.directory, node, expects_directory)?;
        self.drop_link(node)?;
        self.change_entry(place, None);
        Ok(0)
    }
}

fn unlink(call: &mut Call<'_>, directory: i32, position: usize) -> Outcome {
    let place = call.place(directory, position, Links::Entry)?;
    if place.has_slash || !place.is_entry() {
        return call.libc.existing(&place, EntryKind::Directory).and(error(EISDIR));
    }
    call.libc.remove_entry(&place, false)
}

fn rmdir(call: &mut Call<'_>, directory: i32, position: usize) -> Outcome {
    let place = call.place(directory, position, Links::Entry)?;
    match &place.name[..] {
        b"" => error(EBUSY),
        b"." => error(EINVAL),
        b".." => error(ENOTEMPTY),
        _ => call.libc.remove_entry(&place, true),
    }
}

fn rename(call: &mut Call<'_>, [old, new]: [Operand; 2], options: i32) -> Outcome {
    match options {
        0 | NO_REPLACE | EXCHANGE => {}
        _ if options & !NO_REPLACE == WHITEOUT => return unsupported("this flag of 'renameat2'"),
        _ => return error(EINVAL),
    }
    let old = call.place(old.0, old.1, Links::Entry)?;
    let new = call.place(new.0, new.1, Links::Entry)?;
    let node = check_names(call.libc, &old, &new, options)?;
    if new.node == Some(node) {
        return Ok(0);
    }
    let (libc, returned) = (&mut *call.libc, new.node.filter(|_| options == EXCHANGE));
    libc.require_removable(old.directory, node)?;
    match new.node {
        None => libc.require_writable(new.directory)?,
        Some(other) if options == EXCHANGE => libc.require_removable(new.directory, other)?,
        Some(other) => libc.require_kind(new.directory, other, libc.is_directory(node))?,
    }
    // A directory that gets another parent has its entry `..` changed.
    let is_fixed = |&it: &NodeId| libc.is_directory(it) && !libc.permits(it, libc::W_OK);
    if old.directory != new.directory && [node].iter().chain(&returned).any(is_fixed) {
        return error(libc::EACCES);
    } else if let (Some(replaced), None) = (new.node, returned) {
        libc.drop_link(replaced)?;
    }
    libc.change_entry(&old, returned);
    libc.change_entry(&new, Some(node));
    Ok(0)
}

/// The tests of `rename` that concern no permissions. Returns the node that is to move.
fn check_names(libc: &mut Libc, old: &Place, new: &Place, options: i32) -> Outcome<NodeId> {
    if !old.is_entry() || !new.is_entry() && options != NO_REPLACE {
        return error(EBUSY);
    } else if !new.is_entry() {
        return error(EEXIST);
    }
    let node = libc.entry_at(old)?;
    if libc.files.node(new.directory).links == 0 {
        return error(ENOENT);
    } else if options == NO_REPLACE && new.node.is_some() {
        return error(EEXIST);
    } else if options == EXCHANGE {
        libc.existing(new, EntryKind::File)?;
    }
    if !libc.is_directory(node) && (old.has_slash || new.has_slash && options != EXCHANGE) {
        error(ENOTDIR)
    } else if libc.files.is_within(new.directory, node) {
        error(EINVAL)
    } else if new.node.is_some_and(|it| libc.files.is_within(old.directory, it)) {
        error(if options == EXCHANGE { EINVAL } else { ENOTEMPTY })
    } else {
        Ok(node)
    }
}
