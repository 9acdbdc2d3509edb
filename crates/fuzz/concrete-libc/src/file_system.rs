// SPDX-License-Identifier: Apache-2.0
//! The files of a process, in memory.
//!
//! The working directory starts with the entries of the test case. Beside it there are only an empty
//! `/tmp`, a few devices, and the system files of the test case. A node is made when its path is first looked up, so a large test case costs
//! what the process uses of it.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::rc::Rc;
use std::sync::{Arc, LazyLock};

use cfa_vm::InputId;
use libc::{EACCES, EEXIST, ELOOP, ENAMETOOLONG, ENOENT, ENOTDIR};
use test_case::{Bytes, Entry, EntryKind, Part, START_TIME};

use crate::call::Errno;
use crate::kernel::channels::Special;
use crate::library::Libc;
use crate::observations::Demand;

/// The working directory at the start.
pub(crate) const HOME: &[u8] = b"/home/user";
const TEMPORARY: &[u8] = b"/tmp";
/// The directories that list the open descriptors.
pub(crate) const DESCRIPTOR_LISTS: [&[u8]; 2] = [b"/proc/self/fd", b"/dev/fd"];
const MAX_LINKS: usize = 40;
const MAX_NAME: usize = 255;
const MAX_PATH: usize = 4095;

/// The contents of `/dev/urandom`. No program should be able to tell these bytes from random ones.
static RANDOM_BYTES: LazyLock<Bytes> = LazyLock::new(|| {
    let scramble =
        |position: u64| (position.pow(2).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 56) as u8;
    Vec::from_iter((1..=1 << 22).map(scramble)).into()
});

/// The contents of `/dev/zero`.
static ZEROS: LazyLock<Bytes> = LazyLock::new(|| vec![0; 1 << 22].into());

/// An absolute path without `.`, `..`, links before its last name, or a slash at its end. The root is empty.
pub(crate) type Path = Vec<u8>;

/// The real files that a run may copy into its test case.
#[derive(Clone)]
pub struct RealFiles {
    /// Reads the entry at a path, which is absolute or relative to the directory of the samples.
    pub read: test_case::HostFiles,
    /// Whether files in the directory of the samples may be copied, or only files with absolute
    /// paths.
    pub has_working_directory: bool,
}

/// Identifies a file, directory, link or device of the simulated file system independently of its
/// paths, like an inode number.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct NodeId(pub(crate) usize);

impl NodeId {
    /// The file with the input of the test case.
    pub(crate) const INPUT: Self = Self(0);
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum NodeKind {
    File,
    Directory,
    Link,
    /// A device that discards what is written.
    Device,
    Special(Special),
}

#[derive(Clone)]
enum Data {
    /// A part of the test case that the process has not looked at.
    Unread(Part),
    /// Unmodified bytes: a part of the test case that the process has looked at, or, with `None`,
    /// bytes that are not an input.
    Shared(Bytes, Option<InputId>),
    /// The contents of a file to which the process has written.
    Written(Rc<Vec<u8>>),
}

#[derive(Clone)]
pub(crate) struct Node {
    pub(crate) kind: NodeKind,
    data: Data,
    pub(crate) permissions: u32,
    pub(crate) accessed: Timestamp,
    pub(crate) modified: Timestamp,
    /// The number of paths that lead to the node.
    pub(crate) links: u64,
    /// The user and the group, unless they are those that have started the program.
    pub(crate) owner: Option<[u32; 2]>,
}

/// A time of a file, since 1970.
#[derive(Clone, Copy)]
pub(crate) struct Timestamp {
    pub(crate) seconds: i64,
    pub(crate) nanoseconds: u64,
}

impl From<i64> for Timestamp {
    fn from(seconds: i64) -> Self {
        Self { seconds, nanoseconds: 0 }
    }
}

impl Node {
    pub(crate) fn new(kind: NodeKind, contents: &[u8], permissions: u32) -> Self {
        let (data, time) = (Data::Shared(contents.into(), None), START_TIME.into());
        Self { kind, data, permissions, accessed: time, modified: time, links: 1, owner: None }
    }

    /// Sets both times of the node.
    pub(crate) fn touch(&mut self, time: Timestamp) {
        (self.accessed, self.modified) = (time, time);
    }

    /// Standard input.
    pub(crate) fn input() -> Self {
        Self { data: Data::Unread(Part::Input), ..Self::new(NodeKind::File, &[], 0o644) }
    }

    /// The node for an entry of the test case. It is an input if it has a `name` in the working directory.
    fn of_entry(entry: &Entry, name: Option<&[u8]>) -> Self {
        let (kind, data) = match entry.kind {
            EntryKind::File if let Some(name) = name => {
                (NodeKind::File, Data::Unread(Part::File(name.into())))
            }
            EntryKind::File => (NodeKind::File, Data::Shared(entry.contents.clone(), None)),
            EntryKind::Directory => (NodeKind::Directory, Data::Shared(Bytes::default(), None)),
            EntryKind::Link => (NodeKind::Link, Data::Shared(entry.contents.clone(), None)),
        };
        let time = entry.modified.into();
        Self {
            kind,
            data,
            permissions: entry.permissions,
            accessed: time,
            modified: time,
            links: 1,
            owner: None,
        }
    }
}

#[derive(Clone)]
pub(crate) struct FileSystem {
    pub(crate) nodes: Vec<Node>,
    /// The node at each path that has been looked up or changed; `None` if the entry has been
    /// removed.
    paths: BTreeMap<Path, Option<NodeId>>,
    /// The working directory; `None` until the process changes the directory.
    working_directory: Option<Path>,
    pub(crate) creation_mask: u32,
    /// The directory that `chroot` has made the root.
    pub(crate) root: Path,
}

impl Default for FileSystem {
    fn default() -> Self {
        Self {
            nodes: Vec::new(),
            paths: BTreeMap::new(),
            working_directory: None,
            creation_mask: 0o022,
            root: Path::new(),
        }
    }
}

impl FileSystem {
    /// Exchanges the part that all processes share.
    pub(crate) fn exchange_tree(&mut self, other: &mut Self) {
        std::mem::swap(&mut self.nodes, &mut other.nodes);
        std::mem::swap(&mut self.paths, &mut other.paths);
    }

    pub(crate) fn add(&mut self, node: Node) -> NodeId {
        self.nodes.push(node);
        NodeId(self.nodes.len() - 1)
    }

    pub(crate) fn node(&mut self, id: NodeId) -> &mut Node {
        &mut self.nodes[id.0]
    }

    /// Binds `path` to `node`, or removes the entry if `node` is `None`.
    pub(crate) fn bind(&mut self, path: Path, node: Option<NodeId>) {
        self.paths.insert(path, node);
    }

    pub(crate) fn working_directory(&self) -> &[u8] {
        self.working_directory.as_deref().unwrap_or(HOME)
    }

    pub(crate) fn change_directory(&mut self, path: Path) {
        self.working_directory = Some(path);
    }
}

/// Makes the absolute `path` relative to `HOME`, the directory of the test case. The result is
/// empty for `HOME` itself, and `None` for a path outside it.
pub(crate) fn relative(path: &[u8]) -> Option<&[u8]> {
    match path.strip_prefix(HOME)? {
        [] => Some(&[]),
        rest => rest.strip_prefix(b"/"),
    }
}

/// Whether `path` is within the test case's directory or strictly below the temporary directory, so
/// that its contents do not depend on the host.
pub(crate) fn is_own_directory(path: &[u8]) -> bool {
    relative(path).is_some()
        || path.strip_prefix(TEMPORARY).is_some_and(|rest| rest.starts_with(b"/"))
}

impl Libc {
    /// Fails unless the process may create or remove an entry.
    pub(crate) fn require_writable(&mut self, path: &[u8]) -> Result<(), Errno> {
        self.observations.asks_for_root |= path.starts_with(b"/var/") || path.starts_with(b"/run/");
        if is_own_directory(path) && path != HOME || self.is_root() {
            Ok(())
        } else {
            Err(Errno(EACCES))
        }
    }

    /// The node at a path.
    pub(crate) fn lookup(&mut self, path: &[u8]) -> Option<NodeId> {
        if let Some(&known) = self.files.paths.get(path) {
            return known;
        }
        let mut node = match path {
            b"" | b"/home" | b"/dev" | b"/dev/pts" | b"/dev/fd" | b"/proc" | b"/proc/self"
            | b"/proc/self/fd" => Node::new(NodeKind::Directory, &[], 0o755),
            HOME => Node {
                accessed: self.case.directory_modified.into(),
                modified: self.case.directory_modified.into(),
                ..Node::new(NodeKind::Directory, &[], 0o755)
            },
            TEMPORARY => Node::new(NodeKind::Directory, &[], 0o1777),
            b"/dev/null" => Node::new(NodeKind::Device, &[], 0o666),
            b"/dev/random" | b"/dev/urandom" => Node {
                data: Data::Shared(RANDOM_BYTES.clone(), None),
                ..Node::new(NodeKind::Device, &[], 0o666)
            },
            b"/dev/zero" => Node {
                data: Data::Shared(ZEROS.clone(), None),
                ..Node::new(NodeKind::Device, &[], 0o666)
            },
            b"/dev/tty" => {
                self.observations.terminal = self.observations.terminal.max(Demand::Asked);
                return None;
            }
            _ if let Some(number) =
                path.strip_prefix(b"/dev/fd/").or(path.strip_prefix(b"/proc/self/fd/")) =>
            {
                return self.descriptors.node_of(str::from_utf8(number).ok()?.parse().ok()?);
            }
            b"/dev/stdin" => return self.descriptors.node_of(0),
            b"/dev/stdout" => return self.descriptors.node_of(1),
            b"/dev/stderr" => return self.descriptors.node_of(2),
            _ => {
                self.copy_real_entry(path);
                match relative(path) {
                    Some(name) => Node::of_entry(self.case.files.get(name)?, Some(name)),
                    None => Node::of_entry(self.case.system_files.get(path)?, None),
                }
            }
        };
        // Root owns the public files of the system. A private one is known only if the user can read it.
        let is_of_system = matches!(path.split(|&byte| byte == b'/').nth(1), Some(b"etc" | b"usr"));
        if is_of_system && node.permissions & 0o004 != 0 {
            node.owner = Some([0; 2]);
        }
        let id = self.files.add(node);
        self.files.bind(path.to_vec(), Some(id));
        Some(id)
    }

    /// Adds the real entry at a path to the test case, if the run may look at real files and lacks that one.
    fn copy_real_entry(&mut self, path: &[u8]) {
        let (Some(RealFiles { read, has_working_directory }), name) =
            (&self.real_files, relative(path))
        else {
            return;
        };
        let known = name.map_or(self.case.system_files.get(path), |name| self.case.files.get(name));
        let real = std::path::Path::new(OsStr::from_bytes(name.unwrap_or(path)));
        if known.is_none()
            && (name.is_none() || *has_working_directory)
            && let Some(entry) = read(real)
        {
            let case = Rc::make_mut(&mut self.case);
            match name {
                Some(name) => case.add_entry(name, entry),
                None => _ = Arc::make_mut(&mut case.system_files).insert(path.into(), entry),
            }
        }
    }

    /// Resolves `name`, relative to `directory`, to an absolute path. The last component need not
    /// exist; a symbolic link there is followed only if `follows_link`.
    pub(crate) fn resolve(
        &mut self,
        directory: &[u8],
        name: &[u8],
        follows_link: bool,
    ) -> Result<Path, Errno> {
        if name.is_empty() {
            return Err(Errno(ENOENT));
        } else if name.len() > MAX_PATH {
            return Err(Errno(ENAMETOOLONG));
        }
        let mut path =
            if name.starts_with(b"/") { self.files.root.clone() } else { directory.to_vec() };
        let (mut rest, mut links) = (name.to_vec(), 0);
        while !rest.is_empty() {
            let end = rest.iter().position(|&byte| byte == b'/');
            let (component, is_last) =
                (Vec::from_iter(rest.drain(..end.unwrap_or(rest.len()))), end.is_none());
            rest.drain(..usize::from(!is_last));
            let parent_length = path.len();
            match &component[..] {
                b"" | b"." => continue,
                b".." if path == self.files.root => continue,
                b".." => {
                    path.truncate(path.iter().rposition(|&byte| byte == b'/').unwrap_or(0));
                    continue;
                }
                _ if component.len() > MAX_NAME => return Err(Errno(ENAMETOOLONG)),
                _ => path.extend([b"/", &component[..]].concat()),
            }
            match self.lookup(&path).map(|id| (id, self.files.node(id).kind)) {
                Some((id, NodeKind::Link)) if follows_link || !is_last => {
                    links += 1;
                    if links > MAX_LINKS {
                        return Err(Errno(ELOOP));
                    }
                    let (root, target) = (self.files.root.len(), self.contents(id).0);
                    path.truncate(if target.starts_with(b"/") { root } else { parent_length });
                    rest = [target, if is_last { b"" } else { b"/" }, &rest].concat();
                }
                Some((id, NodeKind::Directory)) => {
                    if !rest.is_empty() && !self.permits(id, libc::X_OK) {
                        return Err(Errno(EACCES));
                    }
                }
                _ if is_last => {}
                None if rest.is_empty() => {}
                None => {
                    self.note_missing(&path, EntryKind::Directory);
                    return Err(Errno(ENOENT));
                }
                Some(_) => return Err(Errno(ENOTDIR)),
            }
        }
        Ok(path)
    }

    /// Looks up the node at `path`. If there is none, fails with `ENOENT` and records that an entry
    /// of the `expected` kind is missing, so that the fuzzer can create it. The kind of an existing
    /// node is not checked.
    pub(crate) fn existing(&mut self, path: &[u8], expected: EntryKind) -> Result<NodeId, Errno> {
        self.lookup(path).ok_or_else(|| {
            self.note_missing(path, expected);
            Errno(ENOENT)
        })
    }

    fn note_missing(&mut self, path: &[u8], expected: EntryKind) {
        if let Some(relative) = relative(path) {
            self.observations.note(|it| &mut it.missing_paths, || (relative.into(), expected));
        }
    }

    /// Records in its directory that the entry at `path` is created or removed, if the process may do so.
    pub(crate) fn change_entry(&mut self, path: &[u8]) -> Result<(), Errno> {
        self.require_writable(path)?;
        let end = path.iter().rposition(|&byte| byte == b'/').unwrap_or(0);
        let parent = self.lookup(&path[..end]).ok_or(Errno(ENOENT))?;
        if !self.permits(parent, libc::W_OK) {
            return Err(Errno(EACCES));
        }
        self.files.node(parent).modified = self.time_of_day();
        Ok(())
    }

    /// Creates an entry. The creation mask is applied to its permissions.
    pub(crate) fn create_node(&mut self, path: Path, mut node: Node) -> Result<NodeId, Errno> {
        if self.lookup(&path).is_some() {
            return Err(Errno(EEXIST));
        }
        self.change_entry(&path)?;
        node.touch(self.time_of_day());
        node.owner =
            Some([self.task.credentials.users.effective, self.task.credentials.groups.effective]);
        node.permissions &= 0o7777 & !self.files.creation_mask;
        let id = self.files.add(node);
        self.files.bind(path, Some(id));
        Ok(id)
    }

    /// The names in a directory, in ascending order.
    pub(crate) fn list(&mut self, directory: &[u8]) -> Vec<Vec<u8>> {
        if DESCRIPTOR_LISTS.contains(&directory) {
            return self.descriptors.numbers().iter().map(|it| it.to_string().into()).collect();
        }
        let mut names = BTreeMap::new();
        let child = |path: &[u8], prefix: &[u8]| {
            path.strip_prefix(prefix).filter(|name| !name.contains(&b'/')).map(<[u8]>::to_vec)
        };
        if let Some(relative) = relative(directory) {
            self.observations.note(|it| &mut it.listed_directories, || relative.into());
            let prefix = if relative.is_empty() { Vec::new() } else { [relative, b"/"].concat() };
            let paths = self.case.files.range(Bytes::from(&prefix[..])..).map(|(path, _)| path);
            let inside = paths.take_while(|path| path.starts_with(&prefix));
            names.extend(inside.filter_map(|path| Some((child(path, &prefix)?, true))));
        }
        let prefix = [directory, b"/"].concat();
        let known = self
            .files
            .paths
            .range(prefix.clone()..)
            .take_while(|(path, _)| path.starts_with(&prefix));
        names
            .extend(known.filter_map(|(path, node)| Some((child(path, &prefix)?, node.is_some()))));
        names.into_iter().filter(|&(_, exists)| exists).map(|(name, _)| name).collect()
    }

    /// Records that the run depends on contents or on peers from the current call on.
    pub(crate) fn note_dependence_on_contents(&mut self) {
        self.observations.calls_before_contents.get_or_insert(self.calls.saturating_sub(1));
    }

    /// Records that the process looks at the contents of a part.
    pub(crate) fn note_contents(&mut self, part: Part) -> InputId {
        self.note_dependence_on_contents();
        self.observations.add_input(part)
    }

    /// The bytes of a node, and which input they are.
    #[inline]
    pub(crate) fn contents(&mut self, id: NodeId) -> (&[u8], Option<InputId>) {
        if let Data::Unread(part) = &self.files.nodes[id.0].data {
            let (part, bytes) = (part.clone(), self.case.part(part).cloned().unwrap_or_default());
            self.files.nodes[id.0].data = Data::Shared(bytes, Some(self.note_contents(part)));
        }
        match &self.files.nodes[id.0].data {
            Data::Shared(bytes, input) => (bytes, *input),
            Data::Written(bytes) => (bytes, None),
            Data::Unread(_) => unreachable!("it has just been read"),
        }
    }

    /// The bytes of a file, for writing.
    pub(crate) fn contents_mut(&mut self, id: NodeId) -> &mut Vec<u8> {
        if !matches!(self.files.node(id).data, Data::Written(_)) {
            self.files.node(id).data = Data::Written(self.contents(id).0.to_vec().into());
        }
        self.files.node(id).modified = self.time_of_day();
        let Data::Written(bytes) = &mut self.files.node(id).data else {
            unreachable!("it has just been copied")
        };
        Rc::make_mut(bytes)
    }

    /// Truncates a file to length 0, without recording its old contents as an input that the run
    /// has read.
    pub(crate) fn clear(&mut self, id: NodeId) {
        self.files.node(id).data = Data::Written(Rc::default());
        self.files.node(id).modified = self.time_of_day();
    }
}
