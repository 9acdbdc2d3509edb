// SPDX-License-Identifier: Apache-2.0
//! Locks on files.
//!
//! A lock of `flock` belongs to an open file, so a process can conflict with itself. A lock on a range
//! belongs to the process, until that closes any descriptor of the file.

use std::ops::Range;

use libc::{EBADF, EINVAL, EWOULDBLOCK};

use crate::call::{Call, Outcome, error};
use crate::descriptors::flags;
use crate::file_system::NodeId;
use crate::kernel::processes::ProcessId;
use crate::kernel::waiting::OnSignal;
use crate::library::{Definition, function};

pub(crate) const FUNCTIONS: &[Definition] = &[function("flock", flock), function("lockf", lockf)];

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
    // Linux gives up the old lock first.
    let file = call.libc.descriptors.file(descriptor)?;
    call.libc.kernel.changes += u64::from(file.lock.take().is_some());
    let (node, Some(wanted)) = (file.node, wanted) else { return Ok(0) };
    let is_free = call.wait_until(
        (operation & libc::LOCK_NB != 0).then_some(0),
        OnSignal::Restart,
        |call| {
            let mut held = call
                .libc
                .descriptors
                .open_files()
                .filter(|it| it.node == node)
                .filter_map(|it| it.lock);
            Ok(held.all(|held| held == Lock::Shared && wanted == Lock::Shared))
        },
    )?;
    if !is_free {
        return error(EWOULDBLOCK);
    }
    call.libc.descriptors.file(descriptor)?.lock = Some(wanted);
    Ok(0)
}

/// A lock on a range of a file, or the request for one.
#[derive(Clone)]
pub(crate) struct RangeLock {
    pub(crate) node: NodeId,
    pub(crate) owner: ProcessId,
    /// `F_RDLCK`, `F_WRLCK` or `F_UNLCK`.
    kind: i32,
    range: Range<i64>,
}

impl RangeLock {
    /// The request for the file in the first argument, from the members of a `struct flock`.
    fn new(call: &mut Call<'_>, kind: i32, origin: i32, offset: i64, length: i64) -> Outcome<Self> {
        let file = call.libc.descriptors.file(call.int(0))?.clone();
        let start = offset.saturating_add(match origin {
            libc::SEEK_SET => 0,
            libc::SEEK_CUR => file.position as i64,
            libc::SEEK_END => call.libc.contents(file.node).0.len() as i64,
            _ => return error(EINVAL),
        });
        let end = if length == 0 { i64::MAX } else { start.saturating_add(length) };
        if start.min(end) < 0 || !(libc::F_RDLCK..=libc::F_UNLCK).contains(&kind) {
            return error(EINVAL);
        }
        Ok(Self {
            node: file.node,
            owner: call.libc.task.id,
            kind,
            range: start.min(end)..start.max(end),
        })
    }

    fn overlaps(&self, other: &Self) -> bool {
        self.node == other.node
            && self.range.start < other.range.end
            && other.range.start < self.range.end
    }

    /// A lock of another process that is in the way.
    fn conflict(&self, call: &Call<'_>) -> Option<Self> {
        let mut others =
            call.libc.kernel.locks.iter().filter(|it| it.owner != self.owner && it.overlaps(self));
        others
            .find(|it| self.kind != libc::F_UNLCK && [it.kind, self.kind].contains(&libc::F_WRLCK))
            .cloned()
    }

    fn set(self, call: &mut Call<'_>, may_wait: bool) -> Outcome {
        let access = call.libc.descriptors.file(call.int(0))?.flags & flags::ACCESS_MODE;
        if let (libc::F_RDLCK, flags::WRITE_ONLY) | (libc::F_WRLCK, flags::READ_ONLY) =
            (self.kind, access)
        {
            return error(EBADF);
        } else if !call.wait_until((!may_wait).then_some(0), OnSignal::Restart, |call| {
            Ok(self.conflict(call).is_none())
        })? {
            return error(EWOULDBLOCK);
        }
        let locks = &mut call.libc.kernel.locks;
        for old in
            Vec::from_iter(locks.extract_if(.., |it| it.owner == self.owner && it.overlaps(&self)))
        {
            let rests = [old.range.start..self.range.start, self.range.end..old.range.end];
            locks.extend(
                rests.into_iter().filter(|it| !it.is_empty()).map(|range| Self { range, ..old }),
            );
        }
        locks.extend(Some(self).filter(|it| it.kind != libc::F_UNLCK));
        call.libc.kernel.changes += 1;
        Ok(0)
    }
}

fn lockf(call: &mut Call<'_>) -> Outcome {
    let kind = match call.int(1) {
        libc::F_LOCK | libc::F_TLOCK => libc::F_WRLCK,
        libc::F_TEST => libc::F_RDLCK,
        libc::F_ULOCK => libc::F_UNLCK,
        _ => return error(EINVAL),
    };
    let request = RangeLock::new(call, kind, libc::SEEK_CUR, 0, call.argument(2) as i64)?;
    match call.int(1) {
        libc::F_TEST => request.conflict(call).map_or(Ok(0), |_| error(libc::EACCES)),
        command => request.set(call, command == libc::F_LOCK),
    }
}

/// Implements the commands of `fcntl` that take a `struct flock`.
pub(crate) fn control_lock(call: &mut Call<'_>) -> Outcome {
    let address = call.argument(2);
    let (kind, origin) = (call.load(address, 2)? as i32, call.load(address + 2, 2)? as i32);
    let (offset, length) = (call.load(address + 8, 8)? as i64, call.load(address + 16, 8)? as i64);
    let request = RangeLock::new(call, kind, origin, offset, length)?;
    if call.int(1) != libc::F_GETLK {
        return request.set(call, call.int(1) == libc::F_SETLKW);
    }
    match request.conflict(call) {
        Some(RangeLock { owner, kind, range, .. }) => {
            let length = if range.end == i64::MAX { 0 } else { range.end - range.start };
            call.store_words(
                address,
                &[kind as u64, range.start as u64, length as u64, owner.number()],
            )?;
        }
        None => call.store(address, 2, libc::F_UNLCK as u64)?,
    }
    Ok(0)
}
