// SPDX-License-Identifier: Apache-2.0
//! Path resolution as in path_resolution(7), and the path of a node.

use libc::{EACCES, ELOOP, ENAMETOOLONG, ENOENT, ENOTDIR};
use test_case::EntryKind;

use super::{Data, FileSystem, Name, NodeId, NodeKind, Path, relative};
use crate::call::{Errno, Outcome, error};
use crate::descriptors::WORKING_DIRECTORY;
use crate::library::Libc;

const MAX_LINKS: usize = 40;
const MAX_NAME: usize = 255;
const MAX_PATH: usize = 4095;

/// What becomes of a symbolic link in the last component of a path.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Links {
    Followed,
    /// It is followed only if a slash comes after it.
    Kept,
    /// It is followed only if no slash comes after it, as for `O_CREAT`.
    Created,
    /// It is never followed, since the call is about the entry.
    Entry,
}

/// Where a path leads.
pub(crate) struct Place {
    /// The directory in which the last component has been looked up.
    pub(crate) directory: NodeId,
    /// That component. It is empty for the root, and after a link in `/proc`.
    pub(crate) name: Vec<u8>,
    /// Whether a slash follows it.
    pub(crate) has_slash: bool,
    pub(crate) node: Option<NodeId>,
}

impl Place {
    /// Whether the place is an entry that can be changed, unlike `.`, `..` and the root.
    pub(crate) fn is_entry(&self) -> bool {
        !matches!(&self.name[..], b"" | b"." | b"..")
    }
}

impl FileSystem {
    /// The directory that `..` leads to.
    pub(crate) fn parent(&self, directory: NodeId) -> NodeId {
        match self.nodes[directory.0].name {
            Name::One(parent, _) if directory != self.root => parent,
            _ => directory,
        }
    }

    /// Whether `inner` is the directory `outer`, or lies below it.
    pub(crate) fn is_within(&self, inner: NodeId, outer: NodeId) -> bool {
        let next = |&id: &NodeId| Some(self.parent(id)).filter(|&parent| parent != id);
        std::iter::successors(Some(inner), next).any(|id| id == outer)
    }

    /// The path from the root of the process that leads to a node, or has last led to it. `None` if
    /// there is not exactly one.
    pub(crate) fn path_of(&self, id: NodeId) -> Option<Path> {
        self.path_from(self.root, id)
    }

    fn path_from(&self, root: NodeId, mut id: NodeId) -> Option<Path> {
        let mut components = Vec::new();
        while id != root {
            let Name::One(parent, name) = &self.nodes[id.0].name else { return None };
            components.extend([&name[..], b"/"]);
            id = *parent;
        }
        components.reverse();
        Some(components.concat())
    }

    /// Like [`Self::path_of`], for a place.
    pub(crate) fn path_to(&self, place: &Place) -> Option<Path> {
        match place.is_entry() {
            true => Some([&self.path_of(place.directory)?, &b"/"[..], &place.name].concat()),
            false => self.path_of(place.node?),
        }
    }

    /// The path of an entry regardless of `chroot`, as the test case knows it.
    pub(crate) fn real_path_to(&self, place: &Place) -> Option<Path> {
        Some([&self.path_from(NodeId::ROOT, place.directory)?, &b"/"[..], &place.name].concat())
    }
}

impl Libc {
    /// The node of the descriptor in a function such as `openat`.
    pub(crate) fn start_of(&self, directory: i32) -> Result<NodeId, Errno> {
        match directory {
            WORKING_DIRECTORY => Ok(self.files.working_directory),
            _ => self.descriptors.node_of(directory).ok_or(Errno(libc::EBADF)),
        }
    }

    /// Resolves `name` as `openat` does, relative to the descriptor `directory`. The last component
    /// need not exist.
    pub(crate) fn resolve_at(
        &mut self,
        directory: i32,
        name: &[u8],
        links: Links,
    ) -> Outcome<Place> {
        let start = match name {
            [] => return error(ENOENT),
            _ if name.len() > MAX_PATH => return error(ENAMETOOLONG),
            [b'/', ..] => self.files.root,
            _ => self.start_of(directory)?,
        };
        self.walk(start, name, links, &mut 0)
    }

    /// Resolves a path that is not empty. `followed` counts the links.
    fn walk(
        &mut self,
        start: NodeId,
        path: &[u8],
        links: Links,
        followed: &mut usize,
    ) -> Outcome<Place> {
        let start = if path.starts_with(b"/") { self.files.root } else { start };
        let mut place =
            Place { directory: start, name: Vec::new(), has_slash: true, node: Some(start) };
        let mut names = path.split(|&byte| byte == b'/').filter(|it| !it.is_empty()).peekable();
        while let Some(name) = names.next() {
            let directory = self.existing(&place, EntryKind::Directory)?;
            let node = match name {
                _ if !self.permits(directory, libc::X_OK) => return error(EACCES),
                b"." => Some(directory),
                b".." => Some(self.files.parent(directory)),
                _ if self.files.node(directory).links == 0 => None,
                _ if name.len() > MAX_NAME => return error(ENAMETOOLONG),
                _ => self.child(directory, name)?,
            };
            let is_last = names.peek().is_none();
            let has_slash = !is_last || path.ends_with(b"/");
            place = Place { directory, name: name.to_vec(), has_slash, node };
            let follows = match links {
                Links::Followed => true,
                Links::Kept => has_slash,
                Links::Created => !is_last || !has_slash,
                Links::Entry => !is_last,
            };
            if let Some(link) = node.filter(|&it| follows && self.files.kind(it) == NodeKind::Link)
            {
                let next = if is_last && links == Links::Created { links } else { Links::Followed };
                place = self.follow(directory, link, next, followed)?;
                place.has_slash |= has_slash;
            }
        }
        Ok(place)
    }

    /// Where a `link` in a `directory` leads.
    fn follow(
        &mut self,
        directory: NodeId,
        link: NodeId,
        links: Links,
        followed: &mut usize,
    ) -> Outcome<Place> {
        *followed += 1;
        if *followed > MAX_LINKS {
            return error(ELOOP);
        } else if let Data::Shortcut(node) = self.files.node(link).data {
            return Ok(Place { directory, name: Vec::new(), has_slash: false, node: Some(node) });
        }
        match self.contents(link).0.to_vec() {
            target if target.is_empty() => error(ENOENT),
            target => self.walk(directory, &target, links, followed),
        }
    }

    /// The node at a place. If there is none, fails with `ENOENT` and records that an entry of the
    /// `expected` kind is missing, so that the fuzzer can create it.
    pub(crate) fn existing(&mut self, place: &Place, expected: EntryKind) -> Outcome<NodeId> {
        let needs_directory = place.has_slash || expected == EntryKind::Directory;
        match place.node {
            Some(id) if needs_directory && self.files.kind(id) != NodeKind::Directory => {
                error(ENOTDIR)
            }
            Some(id) => Ok(id),
            None => {
                if self.observations.is_detailed
                    && let Some(path) = self.files.real_path_to(place)
                    && let Some(relative) = relative(&path)
                {
                    let kind = if needs_directory { EntryKind::Directory } else { expected };
                    self.observations.note(|it| &mut it.missing_paths, || (relative.into(), kind));
                }
                error(ENOENT)
            }
        }
    }
}
