// SPDX-License-Identifier: Apache-2.0
//! Locks on files.
//!
//! A lock of `flock` belongs to an open file, so a process can conflict with itself. A lock on a range
//! belongs to the process, and there is no other process that could notice it.

use libc::{EBADF, EINVAL, EWOULDBLOCK};

use crate::call::{Call, Outcome, error, unsupported};
use crate::descriptors::flags;
use crate::library::{Definition, function};

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("flock", flock),
    function("lockf", |call| match call.int(1) {
        libc::F_LOCK | libc::F_TLOCK => lock_range(call, libc::F_WRLCK),
        libc::F_ULOCK | libc::F_TEST => lock_range(call, libc::F_UNLCK),
        _ => error(EINVAL),
    }),
];

/// A lock of `flock`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Lock {
    Shared,
    Exclusive,
}

fn flock(call: &mut Call<'_>) -> Outcome {
    let (descriptor, operation) = (call.int(0), call.int(1));
    let wanted = match operation & !libc::LOCK_NB {
        libc::LOCK_SH => Some(Lock::Shared),
        libc::LOCK_EX => Some(Lock::Exclusive),
        libc::LOCK_UN => None,
        _ => return error(EINVAL),
    };
    let descriptors = &mut call.libc.descriptors;
    // Linux gives up the old lock first.
    let file = descriptors.file(descriptor)?;
    file.lock = None;
    let (node, Some(wanted)) = (file.node, wanted) else { return Ok(0) };
    let has_conflict = (descriptors.open_files().filter(|other| other.node == node))
        .filter_map(|other| other.lock)
        .any(|held| held == Lock::Exclusive || wanted == Lock::Exclusive);
    if has_conflict && operation & libc::LOCK_NB != 0 {
        return error(EWOULDBLOCK);
    } else if has_conflict {
        return unsupported("a wait for a lock that the process itself holds");
    }
    descriptors.file(descriptor)?.lock = Some(wanted);
    Ok(0)
}

/// Sets a lock of some `kind`, such as `F_WRLCK`, on a range of the file in the first argument.
pub(crate) fn lock_range(call: &mut Call<'_>, kind: i32) -> Outcome {
    let access = call.libc.descriptors.file(call.int(0))?.flags & flags::ACCESS_MODE;
    match (kind, access) {
        (libc::F_RDLCK, flags::WRITE_ONLY) | (libc::F_WRLCK, flags::READ_ONLY) => error(EBADF),
        (libc::F_RDLCK | libc::F_WRLCK | libc::F_UNLCK, _) => Ok(0),
        _ => error(EINVAL),
    }
}
