// SPDX-License-Identifier: Apache-2.0
//! `<dirent.h>`. Entries are listed in the order of their names.

use std::rc::Rc;

use cfa::Fault;
use cfa_vm::Address;
use libc::{EMFILE, ENOTDIR};

use crate::call::{Call, Errno, Outcome, unsupported};
use crate::descriptors::{WORKING_DIRECTORY, flags};
use crate::file_system::{NodeKind, Path, is_own_directory};
use crate::host;
use crate::library::{Definition, function};
use crate::paths::inode_of;

/// The size of `struct dirent` in bytes.
const ENTRY_SIZE: u64 = 280;
const LENGTH_OFFSET: u64 = 16;
const TYPE_OFFSET: u64 = 18;
const NAME_OFFSET: u64 = 19;
/// The work that is charged for each name in a directory listing, in instructions.
const ENTRY_WORK: u64 = 150;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("opendir", opendir).null_on_error().may_fail(EMFILE),
    function("fdopendir", |call| open_stream(call, call.int(0))).null_on_error(),
    function("readdir", |call| next_entry(call, call.argument(0))).null_on_error(),
    function("closedir", |call| close_stream(call, call.argument(0))),
    function("dirfd", |call| Ok(directory(call, call.argument(0))?.descriptor as u64)),
    function("rewinddir", |call| {
        let path = Rc::clone(&directory(call, call.argument(0))?.path);
        let names = call.names_in(&path)?;
        let stream = directory(call, call.argument(0))?;
        (stream.names, stream.position) = (names, 0);
        Ok(0)
    }),
    function("scandir", scandir),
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
    path: Rc<Path>,
    names: Rc<[Vec<u8>]>,
    position: usize,
}

impl Call<'_> {
    /// The names in a directory, including `.` and `..`.
    pub(crate) fn names_in(&mut self, path: &[u8]) -> Outcome<Rc<[Vec<u8>]>> {
        if !is_own_directory(path) && !crate::file_system::DESCRIPTOR_LISTS.contains(&path) {
            return unsupported("the listing of a directory that is no part of the test case");
        }
        let names: Rc<[_]> =
            [b".".to_vec(), b"..".to_vec()].into_iter().chain(self.libc.list(path)).collect();
        self.machine.charge(ENTRY_WORK * names.len() as u64);
        Ok(names)
    }

    /// Implements the system call `getdents64`, for a directory that fits into the buffer.
    pub(crate) fn read_entries(&mut self, descriptor: i32, buffer: Address, size: u64) -> Outcome {
        let file = self.libc.descriptors.file(descriptor)?;
        let path = file.directory.clone().ok_or(Errno(ENOTDIR))?;
        if std::mem::replace(&mut file.position, 1) > 0 {
            return Ok(0);
        }
        let mut used = 0;
        for (position, name) in (1..).zip(self.names_in(&path)?.iter()) {
            if used + length_of_entry(name) > size {
                return unsupported("the listing of a large directory by the installed C library");
            } else if store_entry(self, buffer + used, &path, name, position)? {
                used += length_of_entry(name);
            }
        }
        Ok(used)
    }
}

fn opendir(call: &mut Call<'_>) -> Outcome {
    let name = call.path_argument(0)?;
    let descriptor =
        call.libc.open(WORKING_DIRECTORY, &name, flags::DIRECTORY | flags::CLOSE_ON_EXEC, 0)?;
    open_stream(call, descriptor)
}

fn open_stream(call: &mut Call<'_>, descriptor: i32) -> Outcome {
    let path = call.libc.descriptors.file(descriptor)?.directory.clone().ok_or(Errno(ENOTDIR))?;
    let names = call.names_in(&path)?;
    let (address, entry) =
        (call.create("a directory stream", 8)?, call.create("a directory entry", ENTRY_SIZE)?);
    call.libc.directories.push(Directory { address, entry, descriptor, path, names, position: 0 });
    Ok(address)
}

fn directory<'c>(call: &'c mut Call<'_>, address: Address) -> Outcome<&'c mut Directory> {
    call.load(address, 1)?;
    match call.libc.directories.iter().position(|directory| directory.address == address) {
        Some(position) => Ok(&mut call.libc.directories[position]),
        None => call.violate(Fault::Precondition, "the pointer is no directory stream"),
    }
}

fn next_entry(call: &mut Call<'_>, address: Address) -> Outcome {
    loop {
        let stream = directory(call, address)?;
        let Some(name) = stream.names.get(stream.position).cloned() else { return Ok(0) };
        stream.position += 1;
        let (entry, position, parent) = (stream.entry, stream.position, Rc::clone(&stream.path));
        call.machine.charge(ENTRY_WORK);
        if store_entry(call, entry, &parent, &name, position)? {
            return Ok(entry);
        }
    }
}

/// The bytes that the entry for a name takes in a listing.
fn length_of_entry(name: &[u8]) -> u64 {
    (NAME_OFFSET + name.len() as u64 + 1).next_multiple_of(8)
}

/// Fills a `struct dirent`, after which a listing goes on at `position`. Returns false if the process
/// has removed the name meanwhile.
fn store_entry(
    call: &mut Call<'_>,
    entry: Address,
    parent: &[u8],
    name: &[u8],
    position: usize,
) -> Outcome<bool> {
    let path = call.libc.resolve(parent, name, false)?;
    let Some(node) = call.libc.lookup(&path) else { return Ok(false) };
    let kind = match call.libc.files.node(node).kind {
        NodeKind::File => libc::DT_REG,
        NodeKind::Directory => libc::DT_DIR,
        NodeKind::Link => libc::DT_LNK,
        NodeKind::Device => libc::DT_CHR,
        NodeKind::Special(special) => (special.format() >> libc::S_IFMT.trailing_zeros()) as u8,
    };
    call.store_words(entry, &[inode_of(node), position as u64])?;
    call.store(entry + LENGTH_OFFSET, 2, length_of_entry(name))?;
    call.store(entry + TYPE_OFFSET, 1, kind.into())?;
    call.write_string(entry + NAME_OFFSET, name)?;
    Ok(true)
}

fn close_stream(call: &mut Call<'_>, address: Address) -> Outcome {
    let &mut Directory { entry, descriptor, .. } = directory(call, address)?;
    call.libc.directories.retain(|directory| directory.address != address);
    call.machine.memory.release(entry);
    call.machine.memory.release(address);
    call.libc.descriptors.close(descriptor)?;
    Ok(0)
}

fn scandir(call: &mut Call<'_>) -> Outcome {
    let ([_, result, filter, comparator], stream) = (call.arguments(), opendir(call)?);
    let mut copies = Vec::new();
    while let entry @ 1.. = next_entry(call, stream)? {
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
