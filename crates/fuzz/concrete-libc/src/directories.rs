// SPDX-License-Identifier: Apache-2.0
//! `<dirent.h>`. Entries are listed in the order of their names.

use std::rc::Rc;

use cfa::Fault;
use cfa_vm::Address;
use libc::EMFILE;
use test_case::Bytes;

use crate::call::{Call, Errno, Outcome, error, returning_errno, unsupported};
use crate::descriptors::{OpenFile, WORKING_DIRECTORY, flags};
use crate::file_system::{NodeId, NodeKind};
use crate::host;
use crate::library::{Definition, function};

/// The size of `struct dirent` in bytes.
const ENTRY_SIZE: u64 = 280;
const LENGTH_OFFSET: u64 = 16;
const TYPE_OFFSET: u64 = 18;
const NAME_OFFSET: u64 = 19;
/// The work that is charged for each name in a directory listing, in instructions.
const ENTRY_WORK: u64 = 150;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("opendir", |call| opendir(call, WORKING_DIRECTORY, 0))
        .null_on_error()
        .may_fail(EMFILE),
    function("fdopendir", |call| {
        let node = call.libc.descriptors.node_of(call.int(0)).ok_or(Errno(libc::EBADF))?;
        if call.libc.files.kind(node) != NodeKind::Directory {
            return error(libc::ENOTDIR);
        } else if call.libc.descriptors.file(call.int(0)).is_err() {
            return unsupported("'fdopendir' with O_PATH, which depends on the version of glibc");
        }
        call.libc.descriptors.set_close_on_exec(call.int(0), true)?;
        open_stream(call, call.int(0))
    })
    .null_on_error(),
    function("readdir", |call| {
        let entry = directory(call, call.argument(0))?.entry;
        next_entry(call, call.argument(0), entry)
    })
    .null_on_error(),
    function("readdir_r readdir64_r", |call| {
        let [stream, entry, result] = call.arguments();
        call.store(result, 8, 0)?;
        let found = next_entry(call, stream, entry);
        returning_errno(found.and_then(|found| Ok(call.store(result, 8, found).map(|()| 0)?)))
    }),
    function("closedir", |call| close_stream(call, call.argument(0))),
    function("dirfd", |call| Ok(directory(call, call.argument(0))?.descriptor as u64)),
    function("rewinddir", rewinddir),
    function("telldir", |call| Ok(directory(call, call.argument(0))?.position as u64)),
    function("seekdir", |call| match call.argument(1) as usize {
        0 => rewinddir(call),
        position => {
            let stream = directory(call, call.argument(0))?;
            if stream.listing.as_ref().is_none_or(|it| position > it.len()) {
                return unsupported("a position in a directory that is not from 'telldir'");
            }
            stream.position = position;
            Ok(0)
        }
    }),
    function("scandir", |call| scandir(call, WORKING_DIRECTORY, 0)),
    function("scandirat", |call| scandir(call, call.int(0), 1)),
    function("alphasort", |call| names(call).map(|[left, right]| left.cmp(&right) as i64 as u64)),
    function("versionsort", |call| {
        names(call).map(|[left, right]| host::compare_versions(&left, &right) as u64)
    }),
];

/// An open `DIR`.
#[derive(Clone)]
pub(crate) struct Directory {
    address: Address,
    /// The one `struct dirent` that `readdir` returns.
    entry: Address,
    descriptor: i32,
    /// The entries at the first call of `readdir`, which glibc keeps in its buffer.
    listing: Option<Rc<[(Bytes, NodeId)]>>,
    position: usize,
}

impl Call<'_> {
    /// The entries of an open directory, including `.` and `..`; none if it has been read before.
    fn listing(&mut self, descriptor: i32) -> Outcome<Vec<(Bytes, NodeId)>> {
        let &mut OpenFile { node, position, .. } = self.libc.descriptors.file(descriptor)?;
        if self.libc.files.kind(node) != NodeKind::Directory {
            return error(libc::ENOTDIR);
        } else if position > 0 || self.libc.files.node(node).links == 0 {
            return Ok(Vec::new());
        }
        self.libc.descriptors.file(descriptor)?.position = 1;
        let parent = self.libc.files.parent(node);
        let mut entries = vec![(b"."[..].into(), node), (b".."[..].into(), parent)];
        for name in self.libc.list(node)? {
            entries.extend(self.libc.child(node, &name)?.map(|child| (name, child)));
        }
        self.machine.charge(ENTRY_WORK * entries.len() as u64);
        Ok(entries)
    }

    /// Implements the system call `getdents64`, for a directory that fits into the buffer.
    pub(crate) fn read_entries(&mut self, descriptor: i32, buffer: Address, size: u64) -> Outcome {
        let mut used = 0;
        for (position, entry) in (1..).zip(self.listing(descriptor)?) {
            if used + length_of_entry(&entry.0) > size {
                return unsupported("the listing of a large directory by the installed C library");
            }
            store_entry(self, buffer + used, &entry, position)?;
            used += length_of_entry(&entry.0);
        }
        Ok(used)
    }
}

/// Opens the path in the argument at `position`, relative to the descriptor `start`.
fn opendir(call: &mut Call<'_>, start: i32, position: usize) -> Outcome {
    let mode = flags::DIRECTORY | flags::NON_BLOCKING | flags::CLOSE_ON_EXEC;
    let name = call.path_argument(position)?;
    let descriptor = call.libc.open(start, &name, mode, 0)?;
    open_stream(call, descriptor)
}

fn open_stream(call: &mut Call<'_>, descriptor: i32) -> Outcome {
    let (address, entry) =
        (call.create("a directory stream", 8)?, call.create("a directory entry", ENTRY_SIZE)?);
    let stream = Directory { address, entry, descriptor, listing: None, position: 0 };
    call.libc.directories.push(stream);
    Ok(address)
}

fn rewinddir(call: &mut Call<'_>) -> Outcome {
    let stream = directory(call, call.argument(0))?;
    (stream.listing, stream.position) = (None, 0);
    let descriptor = stream.descriptor;
    call.libc.seek(descriptor, 0, libc::SEEK_SET)
}

fn directory<'c>(call: &'c mut Call<'_>, address: Address) -> Outcome<&'c mut Directory> {
    call.load(address, 1)?;
    match call.libc.directories.iter().position(|directory| directory.address == address) {
        Some(position) => Ok(&mut call.libc.directories[position]),
        None => call.violate(Fault::Precondition, "the pointer is no directory stream"),
    }
}

/// Stores the next entry of a stream at `to`, and returns that address; 0 at the end.
fn next_entry(call: &mut Call<'_>, address: Address, to: Address) -> Outcome {
    if let &mut Directory { listing: None, descriptor, .. } = directory(call, address)? {
        let listing = call.listing(descriptor)?;
        directory(call, address)?.listing = Some(listing.into());
    }
    let stream = directory(call, address)?;
    let next = stream.listing.as_ref().and_then(|it| it.get(stream.position));
    let Some(entry) = next.cloned() else { return Ok(0) };
    stream.position += 1;
    let position = stream.position;
    call.machine.charge(ENTRY_WORK);
    store_entry(call, to, &entry, position).map(|()| to)
}

/// The bytes that the entry for a name takes in a listing.
fn length_of_entry(name: &[u8]) -> u64 {
    (NAME_OFFSET + name.len() as u64 + 1).next_multiple_of(8)
}

/// Fills a `struct dirent`, after which a listing goes on at `position`.
fn store_entry(
    call: &mut Call<'_>,
    to: Address,
    (name, node): &(Bytes, NodeId),
    position: usize,
) -> Outcome<()> {
    let kind = call.libc.files.kind(*node).format() >> libc::S_IFMT.trailing_zeros();
    call.store_words(to, &[node.inode(), position as u64])?;
    call.store(to + LENGTH_OFFSET, 2, length_of_entry(name))?;
    call.store(to + TYPE_OFFSET, 1, kind.into())?;
    Ok(call.write_string(to + NAME_OFFSET, name)?)
}

fn close_stream(call: &mut Call<'_>, address: Address) -> Outcome {
    let &mut Directory { entry, descriptor, .. } = directory(call, address)?;
    call.libc.directories.retain(|directory| directory.address != address);
    call.machine.memory.release(entry);
    call.machine.memory.release(address);
    call.libc.descriptors.close(descriptor)?;
    Ok(0)
}

fn scandir(call: &mut Call<'_>, start: i32, position: usize) -> Outcome {
    let [result, filter, comparator] = [1, 2, 3].map(|it| call.argument(position + it));
    let stream = opendir(call, start, position)?;
    let (entry, mut copies) = (directory(call, stream)?.entry, Vec::new());
    while next_entry(call, stream, entry)? != 0 {
        if filter == 0 || call.call_back(filter, &[entry])? as i32 != 0 {
            let size = call.load(entry + LENGTH_OFFSET, 2)?;
            let copy = call.allocate(size)?;
            call.machine.memory.copy(copy, entry, size)?;
            copies.push(copy);
        }
    }
    close_stream(call, stream)?;
    let count = copies.len() as u64;
    let array = if count == 0 { 0 } else { call.allocate(8 * count)? };
    call.store_words(array, &copies)?;
    if comparator != 0 {
        call.sort(array, count, 8, comparator, 0)?;
    }
    call.store(result, 8, array)?;
    Ok(count)
}

/// The names of the two entries that a comparator of `scandir` gets.
fn names(call: &mut Call<'_>) -> Outcome<[Vec<u8>; 2]> {
    let mut name = |position| -> Outcome<Vec<u8>> {
        let entry = call.load(call.argument(position), 8)?;
        Ok(call.string(entry + NAME_OFFSET)?.to_vec())
    };
    Ok([name(0)?, name(1)?])
}
