// SPDX-License-Identifier: Apache-2.0
//! The priority of a process, and the properties of the file system.

use cfa_vm::Address;

use crate::call::{Call, Outcome, error, unsupported};
use crate::descriptors::{PAGE_SIZE, WORKING_DIRECTORY, flags};
use crate::file_system::{Node, NodeKind};
use crate::library::{Definition, function};

/// The numbers of blocks and of nodes of the file system, of which half are free.
const BLOCKS: u64 = 1 << 24;
const NODES: u64 = 1 << 22;
/// The bit of `f_flags` which says that the other bits are valid.
const HAS_FLAGS: u64 = 0x20;

pub(super) const FUNCTIONS: &[Definition] = &[
    function("getpriority", |call| {
        require_own(call).map(|()| call.libc.task.properties.niceness as u64)
    }),
    function("setpriority", |call| {
        require_own(call)?;
        set_niceness(call, call.int(2), libc::EACCES).map(|_| 0)
    }),
    function("nice", |call| {
        set_niceness(
            call,
            call.libc.task.properties.niceness.saturating_add(call.int(0)),
            libc::EPERM,
        )
    }),
    // The machine is idle.
    function("getloadavg", |call| {
        let count = call.int(1).clamp(0, 3) as u64;
        Ok(call.machine.memory.fill(call.argument(0), 0, 8 * count).map(|()| count)?)
    }),
    function("statfs", |call| {
        call.named_node(WORKING_DIRECTORY, 0, true)
            .and_then(|_| describe_file_system(call, call.argument(1)))
    }),
    function("fstatfs", |call| {
        call.libc.descriptors.file(call.int(0))?;
        describe_file_system(call, call.argument(1))
    }),
    // No file has extended attributes.
    function("getxattr", |call| {
        call.named_node(WORKING_DIRECTORY, 0, true).and(error(libc::ENODATA))
    }),
    function("lgetxattr", |call| {
        call.named_node(WORKING_DIRECTORY, 0, false).and(error(libc::ENODATA))
    }),
    function("fgetxattr", |call| {
        call.libc.descriptors.file(call.int(0)).map(|_| error(libc::ENODATA))?
    }),
    function("listxattr", |call| call.named_node(WORKING_DIRECTORY, 0, true).map(|_| 0)),
    function("llistxattr", |call| call.named_node(WORKING_DIRECTORY, 0, false).map(|_| 0)),
    function("flistxattr", |call| Ok(call.libc.descriptors.file(call.int(0)).map(|_| 0)?)),
    function("memfd_create", |call| {
        call.string_argument(0)?;
        if call.int(1) as u32 & !(libc::MFD_CLOEXEC | libc::MFD_ALLOW_SEALING) != 0 {
            return unsupported("this flag of 'memfd_create'");
        }
        let node = call.libc.files.add(Node::new(NodeKind::File, &[], 0o777));
        let mode =
            if call.int(1) as u32 & libc::MFD_CLOEXEC == 0 { 0 } else { flags::CLOSE_ON_EXEC };
        Ok(call.libc.descriptors.add(node, mode | flags::READ_WRITE | flags::LARGE_FILE)? as u64)
    }),
    function("closefrom", |call| {
        call.libc.descriptors.close_all(call.int(0)..=i32::MAX);
        Ok(0)
    }),
    function("close_range", |call| {
        if call.int(2) != 0 {
            return unsupported("this flag of 'close_range'");
        }
        let [first, last] = call.arguments().map(|it| i32::try_from(it as u32).unwrap_or(i32::MAX));
        call.libc.descriptors.close_all(first..=last);
        if first <= last { Ok(0) } else { error(libc::EINVAL) }
    }),
];

#[derive(Clone, Default)]
pub(super) struct Properties {
    niceness: i32,
}

fn require_own(call: &Call<'_>) -> Outcome<()> {
    let is_own = call.int(0) == libc::PRIO_PROCESS as i32
        && [0, call.libc.task.id.number()].contains(&(call.int(1) as u64));
    if is_own { Ok(()) } else { unsupported("the priority of another process") }
}

fn set_niceness(call: &mut Call<'_>, wanted: i32, refusal: i32) -> Outcome {
    let wanted = wanted.clamp(-20, 19);
    if wanted < call.libc.task.properties.niceness && !call.libc.needs_root() {
        return error(refusal);
    }
    call.libc.task.properties.niceness = wanted;
    Ok(wanted as u64)
}

/// Fills a `struct statfs`.
fn describe_file_system(call: &mut Call<'_>, address: Address) -> Outcome {
    let (kind, identifier, longest_name) = (libc::EXT4_SUPER_MAGIC as u64, 1, 255);
    let words = [
        kind,
        PAGE_SIZE,
        BLOCKS,
        BLOCKS / 2,
        BLOCKS / 2,
        NODES,
        NODES / 2,
        identifier,
        longest_name,
        PAGE_SIZE,
        HAS_FLAGS,
        0,
        0,
        0,
        0,
    ];
    Ok(call.store_words(address, &words).map(|()| 0)?)
}
