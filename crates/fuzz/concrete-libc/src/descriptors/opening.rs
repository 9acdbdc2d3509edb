// SPDX-License-Identifier: Apache-2.0
//! `open`. If a call has several errors, it reports the one that Linux reports.

use libc::{EACCES, EINVAL, EISDIR};
use test_case::EntryKind;

use super::flags;
use crate::call::{Outcome, error, unsupported};
use crate::file_system::{Links, Node, NodeId, NodeKind};
use crate::kernel::channels::Special;
use crate::library::Libc;

impl Libc {
    /// Implements `openat` on the simulated file system, and returns the new descriptor. `mode`
    /// holds the `O_*` flags, and `permissions` apply to a newly created file.
    pub(crate) fn open(
        &mut self,
        directory: i32,
        name: &[u8],
        mut mode: i32,
        permissions: u32,
    ) -> Outcome<i32> {
        if mode & flags::PATH != 0 {
            mode &= flags::PATH | flags::DIRECTORY | flags::NO_FOLLOW | flags::CLOSE_ON_EXEC;
        } else {
            mode |= flags::LARGE_FILE;
            check_flags(mode)?;
        }
        self.descriptors.first_free(0)?;
        let has = |flag: i32| mode & flag != 0;
        let links = match has(flags::CREATE) {
            true if has(flags::EXCLUSIVE | flags::NO_FOLLOW) => Links::Entry,
            true => Links::Created,
            false if has(flags::NO_FOLLOW) => Links::Kept,
            false => Links::Followed,
        };
        let place = self.resolve_at(directory, name, links)?;
        let expected = if has(flags::DIRECTORY) { EntryKind::Directory } else { EntryKind::File };
        let node = if has(flags::CREATE) && place.has_slash && place.is_entry() {
            return error(EISDIR);
        } else if has(flags::CREATE) && (place.node.is_none() || has(flags::EXCLUSIVE)) {
            self.create_node(&place, Node::new(NodeKind::File, &[], permissions))?
        } else if has(flags::UNNAMED) {
            let parent = self.existing(&place, expected)?;
            self.create_unnamed(parent, permissions, !has(flags::EXCLUSIVE))?
        } else if has(flags::PATH) {
            // Such a file is open neither for reading nor for writing.
            mode |= flags::ACCESS_MODE;
            self.existing(&place, expected)?
        } else {
            let node = self.existing(&place, expected)?;
            self.open_existing(node, mode)?;
            node
        };
        Ok(self.descriptors.add(node, mode)?)
    }

    fn open_existing(&mut self, node: NodeId, mode: i32) -> Outcome<()> {
        let (access, has) = (mode & flags::ACCESS_MODE, |flag: i32| mode & flag != 0);
        let is_read = access != flags::WRITE_ONLY;
        let is_written = access != flags::READ_ONLY || has(flags::TRUNCATE);
        self.files.node(node).require_contents()?;
        match self.files.kind(node) {
            NodeKind::Link => return error(libc::ELOOP),
            NodeKind::Directory if is_written || has(flags::CREATE) => return error(EISDIR),
            _ if is_read && !self.permits(node, libc::R_OK) => return error(EACCES),
            _ if is_written && self.files.node(node).is_report() => {
                return unsupported("a change of a file in /proc");
            }
            _ if is_written && !self.permits(node, libc::W_OK) => return error(EACCES),
            _ if has(flags::NO_ACCESS_TIME) && !self.acts_as_owner(node) => {
                return error(libc::EPERM);
            }
            NodeKind::File if has(flags::TRUNCATE) => self.truncate(node, 0)?,
            NodeKind::Special(Special::Pipe(queue))
                if is_read
                    || !has(flags::NON_BLOCKING)
                    || !self.files.node(node).is_named()
                    || self.has_pipe_end(queue, flags::READ_ONLY) =>
            {
                self.kernel.changes += 1;
            }
            NodeKind::Special(Special::Terminal(_)) => {}
            NodeKind::Special(_) => return error(libc::ENXIO),
            NodeKind::File | NodeKind::Directory | NodeKind::Device(_) => {}
        }
        Ok(())
    }
}

/// Fails at flags that exclude each other, or that are not simulated. Linux ignores unknown ones.
fn check_flags(mode: i32) -> Outcome<()> {
    let (access, has) = (mode & flags::ACCESS_MODE, |flag: i32| mode & flag != 0);
    if has(flags::UNNAMED) {
        if !has(flags::DIRECTORY) || has(flags::CREATE) || access == flags::READ_ONLY {
            return error(EINVAL);
        }
    } else if has(flags::CREATE) && has(flags::DIRECTORY) {
        return unsupported("O_CREAT with O_DIRECTORY, which depends on the version of Linux");
    }
    if has(flags::DIRECT) || access == flags::ACCESS_MODE {
        return unsupported("this flag of 'open'");
    }
    Ok(())
}
