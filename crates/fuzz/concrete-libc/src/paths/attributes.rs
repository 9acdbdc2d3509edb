// SPDX-License-Identifier: Apache-2.0
//! The status of a file: its permissions, its owner, its size and its times. Reads leave the time of
//! access as it is, as on a file system with `noatime`.

use cfa_vm::Address;
use libc::{AT_SYMLINK_NOFOLLOW, EACCES, EINVAL, EIO, EPERM};

use crate::call::{Call, Errno, Outcome, error};
use crate::descriptors::{PAGE_SIZE, WORKING_DIRECTORY};
use crate::file_system::{Node, NodeId, NodeKind, Timestamp};
use crate::kernel::users::{UNCHANGED, as_real_user};
use crate::library::{Definition, function};
use crate::time::SECOND;

/// The options of `fstatat` that concern automounts and remote files.
const REMOTE_OPTIONS: i32 = libc::AT_NO_AUTOMOUNT | 0x6000;
/// The work of counting the subdirectories of a directory, in instructions for each file of the test case.
const COUNTING_WORK: u64 = 20;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("stat", |call| stat(call, WORKING_DIRECTORY, 0, 0)).may_fail(EIO),
    function("lstat", |call| stat(call, WORKING_DIRECTORY, 0, AT_SYMLINK_NOFOLLOW)).may_fail(EIO),
    function("fstatat", |call| stat(call, call.int(0), 1, call.int(3) & !REMOTE_OPTIONS))
        .may_fail(EIO),
    function("fstat", |call| {
        let node = call.libc.descriptors.node_of(call.int(0)).ok_or(Errno(libc::EBADF))?;
        describe(call, node, call.argument(1))
    })
    .may_fail(EIO),
    function("access", |call| as_real_user(call, |call| access(call, WORKING_DIRECTORY, 0, 0))),
    function("eaccess euidaccess", |call| access(call, WORKING_DIRECTORY, 0, 0)),
    function("faccessat", |call| {
        if call.int(3) & libc::AT_EACCESS == 0 {
            as_real_user(call, |call| access(call, call.int(0), 1, call.int(3)))
        } else {
            access(call, call.int(0), 1, call.int(3) & !libc::AT_EACCESS)
        }
    }),
    function("chmod", |call| named(call, true).and_then(|node| chmod(call, node, 1))),
    function("lchmod", |call| named(call, false).and_then(|node| chmod(call, node, 1))),
    function("fchmod", |call| opened(call).and_then(|node| chmod(call, node, 1))),
    function("fchmodat", |call| match call.int(3) {
        options @ (0 | AT_SYMLINK_NOFOLLOW) => {
            call.node_at(call.int(0), 1, options).and_then(|node| chmod(call, node, 2))
        }
        _ => error(EINVAL),
    }),
    function("chown", |call| named(call, true).and_then(|node| chown(call, node, 1))),
    function("lchown", |call| named(call, false).and_then(|node| chown(call, node, 1))),
    function("fchown", |call| opened(call).and_then(|node| chown(call, node, 1))),
    function("fchownat", |call| {
        call.node_at(call.int(0), 1, call.int(4)).and_then(|node| chown(call, node, 2))
    }),
    function("truncate", truncate),
    function("utime", |call| set_times(call, 1, Resolution::Seconds, |call| named(call, true))),
    function("utimes", |call| {
        set_times(call, 1, Resolution::Microseconds, |call| named(call, true))
    }),
    function("lutimes", |call| {
        set_times(call, 1, Resolution::Microseconds, |call| named(call, false))
    }),
    function("futimes", |call| set_times(call, 1, Resolution::Microseconds, opened)),
    function("futimens", |call| match call.int(0) {
        ..0 => error(libc::EBADF),
        _ => set_times(call, 1, Resolution::Nanoseconds, opened),
    }),
    function("futimesat", |call| {
        set_times(call, 2, Resolution::Microseconds, |call| match call.argument(1) {
            0 => opened(call),
            _ => call.node_at(call.int(0), 1, 0),
        })
    }),
    function("utimensat", |call| match call.argument(1) {
        0 => error(EINVAL),
        _ => set_times(call, 2, Resolution::Nanoseconds, |call| {
            call.node_at(call.int(0), 1, call.int(3))
        }),
    }),
];

/// How a function is given the times of a file: as `time_t`, `struct timeval` or `struct timespec`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Resolution {
    Seconds,
    Microseconds,
    Nanoseconds,
}

/// What a call does with one of the times of a file.
#[derive(Clone, Copy)]
enum NewTime {
    Kept,
    Now,
    Given(Timestamp),
}

/// The node that the first argument names.
fn named(call: &mut Call<'_>, follows_link: bool) -> Outcome<NodeId> {
    call.named_node(WORKING_DIRECTORY, 0, follows_link)
}

/// The node of the descriptor in the first argument.
fn opened(call: &mut Call<'_>) -> Outcome<NodeId> {
    Ok(call.libc.descriptors.file(call.int(0))?.node)
}

fn stat(call: &mut Call<'_>, directory: i32, position: usize, options: i32) -> Outcome {
    let node = call.node_at(directory, position, options)?;
    describe(call, node, call.argument(position + 1))
}

/// Fills a `struct stat`.
fn describe(call: &mut Call<'_>, id: NodeId, address: Address) -> Outcome {
    let node = call.libc.files.node(id);
    node.require_contents()?;
    let (Node { kind, permissions, accessed, modified, changed, .. }, holes) =
        (node.clone(), node.size_of_holes() as u64);
    let size = match kind {
        NodeKind::File if node.is_report() => 0,
        NodeKind::File | NodeKind::Link => call.libc.contents(id).0.len() as u64,
        NodeKind::Directory => {
            call.machine.charge(COUNTING_WORK * call.libc.case.files.len() as u64);
            PAGE_SIZE
        }
        NodeKind::Device(_) | NodeKind::Special(_) => 0,
    };
    let (device, blocks) = (1, (size.next_multiple_of(PAGE_SIZE) - holes) / 512);
    let times = [accessed, modified, changed].map(|it| [it.seconds as u64, it.nanoseconds]);
    let ([user, group], links) = (call.libc.owner(id).map(u64::from), call.libc.count_links(id));
    let mode_and_user = u64::from(kind.format() | permissions) | user << 32;
    let head = [device, id.inode(), links, mode_and_user, group, 0, size, PAGE_SIZE, blocks];
    call.store_words(address, &[&head[..], times.as_flattened(), &[0; 3]].concat())?;
    Ok(0)
}

fn access(call: &mut Call<'_>, directory: i32, position: usize, options: i32) -> Outcome {
    let wanted @ 0..8 = call.int(position + 1) else { return error(EINVAL) };
    let node = call.node_at(directory, position, options)?;
    if call.libc.permits(node, wanted) { Ok(0) } else { error(EACCES) }
}

/// The node for a change of its attributes, which only its owner may make.
fn change<'c>(call: &'c mut Call<'_>, id: NodeId, needs_owner: bool) -> Outcome<&'c mut Node> {
    if needs_owner && !call.libc.acts_as_owner(id) {
        return error(EPERM);
    }
    let (now, node) = (call.libc.time_of_day(), call.libc.files.node(id));
    node.changed = now;
    Ok(node)
}

/// Gives a node the permissions in the argument at `position`.
fn chmod(call: &mut Call<'_>, node: NodeId, position: usize) -> Outcome {
    if call.libc.files.kind(node) == NodeKind::Link {
        return error(libc::EOPNOTSUPP);
    }
    let mut permissions = call.argument(position) as u32 & 0o7777;
    if !call.libc.is_root() && !call.libc.is_in_group(call.libc.owner(node)[1]) {
        permissions &= !libc::S_ISGID;
    }
    change(call, node, true)?.permissions = permissions;
    Ok(0)
}

/// Gives a node the user and the group in the arguments from `position` on. An ordinary user cannot
/// give a file away.
fn chown(call: &mut Call<'_>, node: NodeId, position: usize) -> Outcome {
    let (old, given) = (call.libc.owner(node), [0, 1].map(|at| call.int(position + at) as u32));
    let new = [0, 1].map(|at| if given[at] == UNCHANGED { old[at] } else { given[at] });
    let is_own_choice = new[0] == old[0] && (new[1] == old[1] || call.libc.is_in_group(new[1]));
    if !is_own_choice && !call.libc.needs_root() {
        return error(EPERM);
    }
    let node = change(call, node, given != [UNCHANGED; 2])?;
    node.owner = Some(new);
    if node.kind != NodeKind::Directory {
        node.drop_privileges();
    }
    Ok(0)
}

fn truncate(call: &mut Call<'_>) -> Outcome {
    let length = i64::try_from(call.argument(1)).or(error(EINVAL))?;
    let node = named(call, true)?;
    call.libc.files.node(node).require_contents()?;
    match call.libc.files.kind(node) {
        NodeKind::Directory => error(libc::EISDIR),
        NodeKind::File if call.libc.permits(node, libc::W_OK) => call.resize(node, length as u64),
        NodeKind::File => error(EACCES),
        _ => error(EINVAL),
    }
}

/// Sets the times of access and of modification of the node that `find` gives to the two in the
/// argument at `position`. A null pointer stands for the current time.
fn set_times(
    call: &mut Call<'_>,
    position: usize,
    resolution: Resolution,
    find: fn(&mut Call<'_>) -> Outcome<NodeId>,
) -> Outcome {
    let size = if resolution == Resolution::Seconds { 8 } else { 16 };
    let times = match call.argument(position) {
        0 => [NewTime::Now; 2],
        at => [load_time(call, at, resolution)?, load_time(call, at + size, resolution)?],
    };
    if let [NewTime::Kept, NewTime::Kept] = times {
        return Ok(0);
    }
    let (id, is_touch) = (find(call)?, matches!(times, [NewTime::Now, NewTime::Now]));
    if times.iter().any(|it| matches!(it, NewTime::Given(time) if time.nanoseconds >= SECOND)) {
        return error(EINVAL);
    } else if is_touch && !call.libc.acts_as_owner(id) && !call.libc.permits(id, libc::W_OK) {
        return error(EACCES);
    }
    let node = change(call, id, !is_touch)?;
    for (own, time) in [&mut node.accessed, &mut node.modified].into_iter().zip(times) {
        match time {
            NewTime::Kept => {}
            NewTime::Now => *own = node.changed,
            NewTime::Given(time) => *own = time,
        }
    }
    Ok(0)
}

fn load_time(call: &mut Call<'_>, address: Address, resolution: Resolution) -> Outcome<NewTime> {
    let nanoseconds = match resolution {
        Resolution::Seconds => 0,
        Resolution::Microseconds => call.load(address + 8, 8)?.saturating_mul(1000),
        Resolution::Nanoseconds => call.load(address + 8, 8)?,
    };
    Ok(match nanoseconds as i64 {
        libc::UTIME_OMIT => NewTime::Kept,
        libc::UTIME_NOW => NewTime::Now,
        _ => NewTime::Given(Timestamp { seconds: call.load(address, 8)? as i64, nanoseconds }),
    })
}
