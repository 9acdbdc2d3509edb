// SPDX-License-Identifier: Apache-2.0
//! The files of a process, in memory.
//!
//! A node is made when its name is first looked up, so a large test case costs what the process uses of it.
//!
//! | Module | Contents |
//! |---|---|
//! | `tree` | the entries of directories: those at the start, and their changes |
//! | `resolution` | from a path to an entry, and back |
//! | `process_files` | `/proc/self` |

mod process_files;
mod resolution;
mod tree;

use std::ops::Range;
use std::rc::Rc;

use cfa_vm::{InputId, Resource, Stop};
use test_case::{Bytes, Part, START_TIME};

pub(crate) use self::resolution::{Links, Place};
pub use self::tree::RealFiles;
pub(crate) use self::tree::{HOME, TEMPORARY, relative};
use crate::call::{Outcome, unsupported};
use crate::descriptors::PAGE_SIZE;
use crate::kernel::channels::Special;
use crate::library::Libc;

/// The largest file that a process may write, in bytes.
pub(crate) const MAX_FILE_SIZE: usize = 64 << 20;
/// The unit in which files have holes, in bytes.
const BLOCK_SIZE: usize = PAGE_SIZE as usize;

/// An absolute path without `.`, `..`, links before its last name, or a slash at its end. The root is empty.
pub(crate) type Path = Vec<u8>;

/// Identifies a file, directory, link or device of the simulated file system independently of its
/// paths, like an inode number.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct NodeId(pub(crate) usize);

impl NodeId {
    /// The file with the input of the test case.
    pub(crate) const INPUT: Self = Self(0);
    /// The directories that [`Libc::mount`] creates.
    const ROOT: Self = Self(1);
    const HOME: Self = Self(3);

    pub(crate) fn inode(self) -> u64 {
        1_000 + self.0 as u64
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum NodeKind {
    File,
    Directory,
    Link,
    Device(Device),
    Special(Special),
}

impl NodeKind {
    /// The bits for the type in `st_mode`.
    pub(crate) fn format(self) -> u32 {
        match self {
            Self::File => libc::S_IFREG,
            Self::Directory => libc::S_IFDIR,
            Self::Link => libc::S_IFLNK,
            Self::Device(_) => libc::S_IFCHR,
            Self::Special(special) => special.format(),
        }
    }
}

/// A device. None keeps what is written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Device {
    /// Standard output or error. It may really be a file, so it has a position.
    Output,
    Null,
    Zero,
    /// Like `Zero`, but each write fails.
    Full,
    Random,
}

#[derive(Clone)]
enum Data {
    /// A part of the test case that the process has not looked at.
    Unread(Part),
    /// One that it has looked at.
    Input(InputId),
    /// Unmodified bytes that are not an input.
    Fixed(Bytes),
    Written(Rc<Written>),
    Directory(Rc<tree::Directory>),
    /// The text of a file in `/proc`, whose size is 0.
    Report(Bytes),
    /// A link in `/proc`, which leads to a node even if that has no name.
    Shortcut(NodeId),
    /// The executable of the program, which is not known.
    Program,
}

/// The contents of a file to which the process has written.
#[derive(Clone, Default)]
struct Written {
    bytes: Vec<u8>,
    /// Whether each block is a hole. The blocks after these are none.
    holes: Vec<bool>,
}

/// The entry that leads to a node, or has last led to it.
#[derive(Clone)]
enum Name {
    /// There has never been one.
    None,
    /// The node comes from `O_TMPFILE`, and may get its first entry.
    Awaited,
    One(NodeId, Bytes),
    Several,
}

#[derive(Clone)]
pub(crate) struct Node {
    pub(crate) kind: NodeKind,
    data: Data,
    name: Name,
    pub(crate) permissions: u32,
    pub(crate) accessed: Timestamp,
    pub(crate) modified: Timestamp,
    /// When the contents or the attributes were last changed.
    pub(crate) changed: Timestamp,
    /// The number of entries that lead to the node, apart from `.` and `..`.
    pub(crate) links: u64,
    /// The user and the group, unless they are those that have started the program.
    pub(crate) owner: Option<[u32; 2]>,
    /// Counts the changes of the contents.
    pub(crate) version: u64,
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
        let data = match kind {
            NodeKind::Directory => Data::Directory(Rc::default()),
            _ => Data::Fixed(contents.into()),
        };
        Self::with(kind, data, permissions)
    }

    fn with(kind: NodeKind, data: Data, permissions: u32) -> Self {
        let time = START_TIME.into();
        Self {
            kind,
            data,
            name: Name::None,
            permissions,
            accessed: time,
            modified: time,
            changed: time,
            links: 1,
            owner: None,
            version: 0,
        }
    }

    /// Sets all times of the node.
    pub(crate) fn touch(&mut self, time: Timestamp) {
        (self.accessed, self.modified, self.changed) = (time, time, time);
    }

    /// Whether an entry leads to the node, or has led to it.
    pub(crate) fn is_named(&self) -> bool {
        matches!(self.name, Name::One(..) | Name::Several)
    }

    /// Whether the node is a file in `/proc`.
    pub(crate) fn is_report(&self) -> bool {
        matches!(self.data, Data::Report(_))
    }

    /// Ends the run unless the contents of the node are known.
    pub(crate) fn require_contents(&self) -> Outcome<()> {
        match self.data {
            Data::Program => unsupported("the file of the running program"),
            _ => Ok(()),
        }
    }

    /// Takes away the bits that give rights to a program, as a change of its file does.
    pub(crate) fn drop_privileges(&mut self) {
        self.permissions &= !libc::S_ISUID;
        if self.permissions & libc::S_IXGRP != 0 {
            self.permissions &= !libc::S_ISGID;
        }
    }

    /// Whether the block with the byte at `offset` is a hole.
    pub(crate) fn is_hole(&self, offset: usize) -> bool {
        matches!(&self.data, Data::Written(it) if it.holes.get(offset / BLOCK_SIZE) == Some(&true))
    }

    /// The bytes that the holes of a file spare.
    pub(crate) fn size_of_holes(&self) -> usize {
        let Data::Written(written) = &self.data else { return 0 };
        written.holes.iter().filter(|&&it| it).count() * BLOCK_SIZE
    }
}

impl Written {
    fn resize(&mut self, length: usize) {
        let [old, new] = [self.bytes.len(), length].map(|it| it.div_ceil(BLOCK_SIZE));
        if new > old {
            self.holes.resize(old, false);
            self.holes.resize(new, true);
        }
        self.holes.truncate(new);
        self.bytes.resize(length, 0);
    }

    /// Gives storage to a range, which may extend the file.
    fn allocate(&mut self, range: Range<usize>) -> &mut [u8] {
        self.resize(self.bytes.len().max(range.end));
        let blocks = self.holes.iter_mut().take(range.end.div_ceil(BLOCK_SIZE));
        blocks.skip(range.start / BLOCK_SIZE).for_each(|is_hole| *is_hole = false);
        &mut self.bytes[range]
    }
}

#[derive(Clone)]
pub(crate) struct FileSystem {
    pub(crate) nodes: Vec<Node>,
    /// The bytes of the files among the [inputs](crate::Observations::inputs). Nodes and the
    /// buffers of streams refer to them.
    inputs: Vec<Bytes>,
    pub(crate) working_directory: NodeId,
    pub(crate) creation_mask: u32,
    /// The directory that `chroot` has made the root.
    pub(crate) root: NodeId,
}

impl Default for FileSystem {
    fn default() -> Self {
        Self {
            nodes: Vec::new(),
            inputs: Vec::new(),
            working_directory: NodeId::HOME,
            creation_mask: 0o022,
            root: NodeId::ROOT,
        }
    }
}

impl FileSystem {
    /// Gives other `bytes` to the file that is an `input`, unless the process has written to it.
    pub(crate) fn replace_input(&mut self, input: InputId, bytes: &Bytes) {
        if let Some(own) = self.inputs.get_mut(input.index()) {
            own.clone_from(bytes);
        }
    }

    /// Exchanges the part that all processes share.
    pub(crate) fn exchange_tree(&mut self, other: &mut Self) {
        std::mem::swap(&mut self.nodes, &mut other.nodes);
        std::mem::swap(&mut self.inputs, &mut other.inputs);
    }

    pub(crate) fn add(&mut self, node: Node) -> NodeId {
        self.nodes.push(node);
        NodeId(self.nodes.len() - 1)
    }

    pub(crate) fn node(&mut self, id: NodeId) -> &mut Node {
        &mut self.nodes[id.0]
    }

    pub(crate) fn kind(&self, id: NodeId) -> NodeKind {
        self.nodes[id.0].kind
    }

    /// The bytes of an input that [`Libc::contents`] has named.
    #[inline]
    pub(crate) fn input(&self, id: InputId) -> &[u8] {
        &self.inputs[id.index()]
    }
}

impl Libc {
    /// Records that the run depends on contents or on peers from the current call on.
    pub(crate) fn note_dependence_on_contents(&mut self) {
        self.observations.dependences += 1;
        self.observations.calls_before_contents.get_or_insert(self.calls.saturating_sub(1));
    }

    /// Records that the process looks at the contents of a part.
    pub(crate) fn note_contents(&mut self, part: Part) -> InputId {
        self.note_dependence_on_contents();
        self.observations.add_input(part)
    }

    /// The bytes of a file or a link, and which input they are.
    #[inline]
    pub(crate) fn contents(&mut self, id: NodeId) -> (&[u8], Option<InputId>) {
        if let Data::Unread(part) = &self.files.nodes[id.0].data {
            let (part, bytes) = (part.clone(), self.case.part(part).cloned().unwrap_or_default());
            let input = self.note_contents(part);
            self.files.inputs.resize(input.index(), Bytes::default());
            self.files.inputs.push(bytes);
            self.files.nodes[id.0].data = Data::Input(input);
        }
        match &self.files.nodes[id.0].data {
            &Data::Input(input) => (self.files.input(input), Some(input)),
            Data::Fixed(bytes) | Data::Report(bytes) => (bytes, None),
            Data::Written(written) => (&written.bytes, None),
            Data::Directory(_) | Data::Shortcut(_) | Data::Program => (&[], None),
            Data::Unread(_) => unreachable!("it has just been read"),
        }
    }

    /// The contents of a file, for a change up to the offset `end`.
    fn change_contents(&mut self, id: NodeId, end: usize) -> Outcome<&mut Written> {
        if end > MAX_FILE_SIZE {
            return Err(Stop::Exhausted(Resource::Memory).into());
        } else if end as u64 > self.limits.of(libc::RLIMIT_FSIZE).soft {
            return unsupported("a file that outgrows the limit which the process has set");
        }
        if !matches!(self.files.node(id).data, Data::Written(_)) {
            let bytes = self.contents(id).0.to_vec();
            self.files.node(id).data = Data::Written(Written { bytes, holes: Vec::new() }.into());
        }
        self.lasting_changes += 1;
        let (now, is_root, node) = (self.time_of_day(), self.is_root(), self.files.node(id));
        (node.modified, node.changed) = (now, now);
        node.version += 1;
        if !is_root {
            node.drop_privileges();
        }
        let Data::Written(written) = &mut node.data else {
            unreachable!("it has just been copied")
        };
        Ok(Rc::make_mut(written))
    }

    /// The bytes of a range of a file, for writing. The file grows as needed.
    pub(crate) fn contents_mut(&mut self, id: NodeId, range: Range<usize>) -> Outcome<&mut [u8]> {
        Ok(self.change_contents(id, range.end)?.allocate(range))
    }

    /// Sets the length of a file. If that is 0, the run does not depend on the old contents.
    pub(crate) fn truncate(&mut self, id: NodeId, length: usize) -> Outcome<()> {
        if length == 0 {
            self.files.node(id).data = Data::Written(Rc::default());
        }
        self.change_contents(id, length)?.resize(length);
        Ok(())
    }
}
