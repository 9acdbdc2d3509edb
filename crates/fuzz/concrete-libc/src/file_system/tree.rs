// SPDX-License-Identifier: Apache-2.0
//! The entries of directories.
//!
//! The working directory starts with the entries of the test case. Beside it there are only an empty
//! `/tmp`, a few devices, `/proc/self`, and the system files of the test case.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::rc::Rc;
use std::sync::{Arc, LazyLock};

use libc::{EACCES, EEXIST, ENOENT, EPERM};
use test_case::{Bytes, DataFile, Entry, EntryKind, Part};

use super::process_files::{DESCRIPTOR_LIST, PROGRAM_DIRECTORY};
use super::{Data, Device, FileSystem, Name, Node, NodeId, NodeKind, Path, Place};
use crate::call::{Outcome, error, unsupported};
use crate::library::Libc;
use crate::observations::Demand;

/// The working directory at the start.
pub(crate) const HOME: &[u8] = b"/home/user";
pub(crate) const TEMPORARY: &[u8] = b"/tmp";
const SHARED_MEMORY: &[u8] = b"/dev/shm";

/// The contents of `/dev/urandom`. No program should be able to tell these bytes from random ones.
static RANDOM_BYTES: LazyLock<Bytes> = LazyLock::new(|| {
    let scramble =
        |position: u64| (position.pow(2).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 56) as u8;
    Vec::from_iter((1..=1 << 22).map(scramble)).into()
});

/// The contents of `/dev/zero`.
static ZEROS: LazyLock<Bytes> = LazyLock::new(|| vec![0; 1 << 22].into());

/// The real files that a run may copy into its test case.
#[derive(Clone)]
pub struct RealFiles {
    /// Reads the entry at a path, which is absolute or relative to the directory of the samples.
    pub read: test_case::HostFiles,
    /// Whether files in the directory of the samples may be copied, or only files with absolute
    /// paths.
    pub has_working_directory: bool,
}

#[derive(Clone, Default)]
pub(super) struct Directory {
    /// The path that the directory had at the start; `None` if the process has created it.
    origin: Option<Bytes>,
    /// The node for each name that has been looked up or changed; `None` if the entry has been removed.
    entries: BTreeMap<Bytes, Option<NodeId>>,
}

/// Makes the absolute `path` relative to `HOME`, the directory of the test case. The result is
/// empty for `HOME` itself, and `None` for a path outside it.
pub(crate) fn relative(path: &[u8]) -> Option<&[u8]> {
    match path.strip_prefix(HOME)? {
        [] => Some(&[]),
        rest => rest.strip_prefix(b"/"),
    }
}

impl Node {
    /// The directory that has this `path` at the start.
    pub(super) fn directory_at(path: &[u8], permissions: u32) -> Self {
        let directory = Directory { origin: Some(path.into()), entries: BTreeMap::new() };
        Self::with(NodeKind::Directory, Data::Directory(directory.into()), permissions)
    }

    fn of_root(self) -> Self {
        Self { owner: Some([0; 2]), ..self }
    }

    fn device(device: Device, contents: Bytes) -> Self {
        Self::with(NodeKind::Device(device), Data::Fixed(contents), 0o666).of_root()
    }

    /// The node for the entry of the test case at `path`. A file in the working directory is an input, unless it is a
    /// data file. `None` if that is missing.
    fn of_entry(entry: &Entry, path: &[u8]) -> Option<Self> {
        let with = |kind, data| Self::with(kind, data, entry.permissions);
        let mut node = match entry.kind {
            EntryKind::File if let (Some(name), None) = (relative(path), &entry.data_file) => {
                with(NodeKind::File, Data::Unread(Part::File(name.into())))
            }
            EntryKind::File => with(NodeKind::File, Data::Fixed(entry.bytes()?.clone())),
            EntryKind::Directory => Self::directory_at(path, entry.permissions),
            EntryKind::Link => with(NodeKind::Link, Data::Fixed(entry.contents.clone())),
        };
        node.touch(entry.modified.into());
        // Root owns the public files of the system. A private one is known only if the user can read it.
        let is_of_system = matches!(path.split(|&byte| byte == b'/').nth(1), Some(b"etc" | b"usr"));
        Some(if is_of_system && node.permissions & 0o004 != 0 { node.of_root() } else { node })
    }
}

impl FileSystem {
    fn directory(&self, id: NodeId) -> &Directory {
        let Data::Directory(directory) = &self.nodes[id.0].data else {
            unreachable!("the caller has seen that it is a directory")
        };
        directory
    }

    /// Makes `name` in `directory` lead to `node`, or to nothing.
    fn set_entry(&mut self, directory: NodeId, name: &Bytes, node: Option<NodeId>) {
        if let Data::Directory(entries) = &mut self.node(directory).data {
            Rc::make_mut(entries).entries.insert(name.clone(), node);
        }
        if let Some(node) = node.map(|it| self.node(it))
            && !matches!(node.name, Name::Several)
        {
            node.name = Name::One(directory, name.clone());
        }
    }

    /// Whether the entries of a directory do not depend on the host: it is within the test case's
    /// directory, strictly below the temporary one, or new.
    fn is_own(&self, directory: NodeId) -> bool {
        self.directory(directory).origin.as_ref().is_none_or(|path| {
            relative(path).is_some()
                || path.strip_prefix(TEMPORARY).is_some_and(|rest| rest.starts_with(b"/"))
        })
    }
}

impl Libc {
    /// Creates standard input, and the directories up to the working directory.
    pub(crate) fn mount(&mut self) {
        self.files.add(Node::with(NodeKind::File, Data::Unread(Part::Input), 0o644));
        self.files.add(Node::directory_at(b"", 0o755).of_root());
        assert!(self.lookup(HOME) == Some(NodeId::HOME), "these are the first nodes");
    }

    /// Gives the nodes of [`Self::mount`] the times of the test case.
    pub(crate) fn date_first_nodes(&mut self) {
        self.files.node(NodeId::INPUT).touch(self.case.input_modified.into());
        self.files.node(NodeId::HOME).touch(self.case.directory_modified.into());
    }

    /// The node at a [`Path`] from the real root, regardless of permissions.
    pub(crate) fn lookup(&mut self, path: &[u8]) -> Option<NodeId> {
        path.split(|&byte| byte == b'/').skip(1).try_fold(NodeId::ROOT, |directory, name| {
            let is_directory = self.files.kind(directory) == NodeKind::Directory;
            is_directory.then(|| self.child(directory, name).ok()?)?
        })
    }

    /// Lets the [`Path`] of a device lead to `node`.
    pub(crate) fn install(&mut self, path: &[u8], node: NodeId) {
        let end = path.iter().rposition(|&byte| byte == b'/').expect("the path is absolute");
        let directory = self.lookup(&path[..end]).expect("the directories of devices exist");
        self.files.set_entry(directory, &path[end + 1..].into(), Some(node));
    }

    /// The node for a `name` in a directory, other than `.` and `..`.
    pub(crate) fn child(&mut self, directory: NodeId, name: &[u8]) -> Outcome<Option<NodeId>> {
        let Directory { origin, entries } = self.files.directory(directory);
        if let Some(&known) = entries.get(name) {
            return Ok(known);
        }
        let Some(origin) = origin else { return Ok(None) };
        let path = [origin, &b"/"[..], name].concat();
        if path.starts_with(b"/proc/") {
            // These depend on the process and on the moment, so they are not remembered.
            let node = self.process_file(&path)?;
            let name = Name::One(directory, name.into());
            return Ok(node.map(|node| self.files.add(Node { name, ..node })));
        }
        let Some(node) = self.initial_node(&path)? else { return Ok(None) };
        let id = self.files.add(node);
        self.files.set_entry(directory, &name.into(), Some(id));
        Ok(Some(id))
    }

    /// What is at a path at the start.
    fn initial_node(&mut self, path: &Path) -> Outcome<Option<Node>> {
        let link = |target: &[u8]| Node::new(NodeKind::Link, target, 0o777).of_root();
        Ok(Some(match &path[..] {
            b"/home" | b"/dev" | b"/dev/pts" | b"/proc" | PROGRAM_DIRECTORY => {
                Node::directory_at(path, 0o755).of_root()
            }
            HOME => Node::directory_at(path, 0o755),
            TEMPORARY | SHARED_MEMORY => Node::directory_at(path, 0o1777).of_root(),
            b"/dev/null" => Node::device(Device::Null, Bytes::default()),
            b"/dev/zero" => Node::device(Device::Zero, ZEROS.clone()),
            b"/dev/full" => Node::device(Device::Full, ZEROS.clone()),
            b"/dev/random" | b"/dev/urandom" => Node::device(Device::Random, RANDOM_BYTES.clone()),
            b"/dev/fd" => link(DESCRIPTOR_LIST),
            b"/dev/stdin" => link(b"fd/0"),
            b"/dev/stdout" => link(b"fd/1"),
            b"/dev/stderr" => link(b"fd/2"),
            b"/dev/tty" => {
                self.observations.terminal = self.observations.terminal.max(Demand::Asked);
                return Ok(None);
            }
            b"/sys" | b"/dev/ptmx" => {
                return unsupported("a file that shows the state of the system");
            }
            _ if path.starts_with(PROGRAM_DIRECTORY) && *path == self.program_path() => {
                Node::with(NodeKind::File, Data::Program, 0o755)
            }
            _ => {
                self.copy_real_entry(path);
                return Ok(self.node_of_test_case(path));
            }
        }))
    }

    fn node_of_test_case(&self, path: &[u8]) -> Option<Node> {
        if let Some(name) = relative(path) {
            return Node::of_entry(self.case.files.get(name)?, path);
        } else if let Some(entry) = self.case.system_files.get(path) {
            return Node::of_entry(entry, path);
        }
        // A test case need not list the directories of its system files.
        let prefix = Bytes::from([path, b"/"].concat());
        let (next, _) = self.case.system_files.range(prefix.clone()..).next()?;
        next.starts_with(&prefix).then(|| Node::directory_at(path, 0o755).of_root())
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
        if let Some(DataFile { path: source, digest, contents: None }) =
            known.and_then(|it| it.data_file.clone())
            && let Some(entry) = read(OsStr::from_bytes(&source).as_ref())
        {
            let case = Rc::make_mut(&mut self.case);
            let entries = if name.is_some() { &mut case.files } else { &mut case.system_files };
            Arc::make_mut(entries)
                .insert(name.unwrap_or(path).into(), entry.into_data_file(source, digest));
        } else if known.is_none()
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

    /// The entries of an [own](FileSystem::is_own) directory, each with whether it is a directory.
    fn own_entries(&self, directory: NodeId) -> BTreeMap<Bytes, bool> {
        let (Directory { origin, entries }, mut names) =
            (self.files.directory(directory), BTreeMap::new());
        if let Some(relative) = origin.as_deref().and_then(relative) {
            let prefix = if relative.is_empty() { Vec::new() } else { [relative, b"/"].concat() };
            for (path, entry) in self.case.files.range(Bytes::from(&prefix[..])..) {
                let Some(name) = path.strip_prefix(&prefix[..]) else { break };
                if !name.contains(&b'/') {
                    names.insert(name.into(), entry.kind == EntryKind::Directory);
                }
            }
        }
        for (name, &node) in entries {
            match node {
                Some(id) => names.insert(name.clone(), self.files.kind(id) == NodeKind::Directory),
                None => names.remove(name),
            };
        }
        names
    }

    /// The names in a directory other than `.` and `..`, in ascending order.
    pub(crate) fn list(&mut self, directory: NodeId) -> Outcome<Vec<Bytes>> {
        let origin = self.files.directory(directory).origin.clone();
        if origin.as_deref() == Some(DESCRIPTOR_LIST) {
            let numbers = self.descriptors.numbers().into_iter();
            return Ok(numbers.map(|it| it.to_string().as_bytes().into()).collect());
        } else if !self.files.is_own(directory) {
            return unsupported("the listing of a directory that is no part of the test case");
        } else if let Some(relative) = origin.as_deref().and_then(relative) {
            self.observations.note(|it| &mut it.listed_directories, || relative.into());
        }
        Ok(self.own_entries(directory).into_keys().collect())
    }

    /// The `st_nlink` of a node. For a directory, 1 says that its subdirectories are not counted.
    pub(crate) fn count_links(&self, id: NodeId) -> u64 {
        match self.files.nodes[id.0] {
            Node { kind: NodeKind::Directory, links: 1.., .. } if self.files.is_own(id) => {
                2 + self.own_entries(id).values().filter(|&&it| it).count() as u64
            }
            Node { links, .. } => links,
        }
    }

    /// Fails unless the process may add entries to a directory.
    pub(crate) fn require_writable(&mut self, directory: NodeId) -> Outcome<()> {
        let origin = self.files.directory(directory).origin.as_deref().unwrap_or_default();
        let top = origin.split(|&byte| byte == b'/').nth(1);
        self.observations.asks_for_root |= matches!(top, Some(b"var" | b"run"));
        let is_open = self.files.is_own(directory) || [TEMPORARY, SHARED_MEMORY].contains(&origin);
        if self.files.nodes[directory.0].links == 0 || origin.starts_with(b"/proc") {
            error(ENOENT)
        } else if self.is_root() || is_open && self.permits(directory, libc::W_OK | libc::X_OK) {
            Ok(())
        } else {
            error(EACCES)
        }
    }

    /// Fails unless the process may remove the entry for `node` from a directory.
    pub(crate) fn require_removable(&mut self, directory: NodeId, node: NodeId) -> Outcome<()> {
        self.require_writable(directory)?;
        let is_sticky = self.files.node(directory).permissions & libc::S_ISVTX != 0;
        if is_sticky && !self.acts_as_owner(directory) && !self.acts_as_owner(node) {
            return error(EPERM);
        }
        Ok(())
    }

    /// Whether the process has the rights of the owner of a node.
    pub(crate) fn acts_as_owner(&self, node: NodeId) -> bool {
        self.is_root() || self.owner(node)[0] == self.task.credentials.users.effective
    }

    /// Makes a place lead to `node`, or to nothing, and updates the times. No links are counted.
    pub(crate) fn change_entry(&mut self, place: &Place, node: Option<NodeId>) {
        let now = self.time_of_day();
        self.files.set_entry(place.directory, &place.name[..].into(), node);
        self.files.node(place.directory).modified = now;
        for id in [Some(place.directory), place.node, node].into_iter().flatten() {
            self.files.node(id).changed = now;
        }
    }

    /// Fails unless the process may create an entry at a place.
    pub(crate) fn require_free(&mut self, place: &Place, is_directory: bool) -> Outcome<()> {
        if place.node.is_some() {
            return error(EEXIST);
        } else if place.has_slash && !is_directory {
            return error(ENOENT);
        }
        self.require_writable(place.directory)
    }

    /// Adds a node that the process creates in a directory. It gets no entry.
    fn add_own(&mut self, directory: NodeId, mut node: Node) -> NodeId {
        let own = &self.task.credentials;
        let mut owner = [own.users.effective, own.groups.effective];
        if self.files.node(directory).permissions & libc::S_ISGID != 0 {
            owner[1] = self.owner(directory)[1];
            node.permissions |= if node.kind == NodeKind::Directory { libc::S_ISGID } else { 0 };
        }
        if node.kind != NodeKind::Link {
            node.permissions &= 0o7777 & !self.files.creation_mask;
        }
        node.touch(self.time_of_day());
        self.files.add(Node { owner: Some(owner), ..node })
    }

    /// Creates an entry. The creation mask is applied to its permissions.
    pub(crate) fn create_node(&mut self, place: &Place, node: Node) -> Outcome<NodeId> {
        self.require_free(place, node.kind == NodeKind::Directory)?;
        let id = self.add_own(place.directory, node);
        self.change_entry(place, Some(id));
        Ok(id)
    }

    /// Creates the file of `O_TMPFILE`.
    pub(crate) fn create_unnamed(
        &mut self,
        directory: NodeId,
        permissions: u32,
        may_be_linked: bool,
    ) -> Outcome<NodeId> {
        if self.files.node(directory).links == 0 {
            return unsupported("an unnamed file in a removed directory");
        }
        self.require_writable(directory)?;
        let name = if may_be_linked { Name::Awaited } else { Name::None };
        let node = Node { name, links: 0, ..Node::new(NodeKind::File, &[], permissions) };
        Ok(self.add_own(directory, node))
    }

    /// Gives a node a further entry, as `link` does.
    pub(crate) fn add_link(&mut self, place: &Place, id: NodeId) -> Outcome<()> {
        self.require_free(place, false)?;
        let is_owner = self.acts_as_owner(id);
        let node = self.files.node(id);
        match (node.kind, &node.name, node.links) {
            (NodeKind::Device(_), ..) | (_, Name::None, 1..) => return error(libc::EXDEV),
            (NodeKind::Directory, ..) => return error(EPERM),
            _ if !is_owner => return unsupported("a link to the file of another user"),
            (_, Name::Awaited, _) => {}
            (.., 0) => return error(ENOENT),
            _ => node.name = Name::Several,
        }
        node.links += 1;
        self.change_entry(place, Some(id));
        Ok(())
    }
}
