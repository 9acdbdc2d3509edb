// SPDX-License-Identifier: Apache-2.0
//! The limits on resources, of `<sys/resource.h>`.
//!
//! The limit on descriptors is enforced, and a run ends where a file would outgrow its limit. Memory and
//! time are not measured as Linux does, so a run ends if it lowers those limits to where they may matter.
//! The other resources, such as the number of processes, are not limited.

use libc::{EINVAL, EPERM};

use crate::call::{Call, Outcome, error, unsupported};
use crate::library::{Definition, function};

/// The number of resources that Linux has.
const RESOURCES: u32 = 16;
const UNLIMITED: u64 = u64::MAX;
const STACK_SIZE: u64 = 8 << 20;
/// A limit on memory that no run reaches with the bytes that it uses.
const AMPLE_MEMORY: u64 = 1 << 30;
/// The most descriptors that even root may allow.
const MAX_DESCRIPTORS: u64 = 1 << 20;
/// The limit on descriptors at the start.
pub(crate) const DESCRIPTORS: Limit = Limit { soft: 1024, hard: 4096 };

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("getrlimit", |call| {
        let Limit { soft, hard } = call.libc.limits.of(resource_argument(call)?);
        Ok(call.store_words(call.argument(1), &[soft, hard]).map(|()| 0)?)
    }),
    function("setrlimit", setrlimit),
    function("getdtablesize", |call| Ok(call.libc.descriptors.limit())),
];

/// A `struct rlimit`.
#[derive(Clone, Copy)]
pub(crate) struct Limit {
    pub(crate) soft: u64,
    hard: u64,
}

/// The limits that the process has set, each with its resource.
#[derive(Clone, Default)]
pub(crate) struct Limits(Vec<(u32, Limit)>);

impl Limits {
    /// The current limit on a resource.
    pub(crate) fn of(&self, resource: u32) -> Limit {
        if let Some(&(_, limit)) = self.0.iter().find(|(known, _)| *known == resource) {
            return limit;
        }
        match resource {
            libc::RLIMIT_STACK => Limit { soft: STACK_SIZE, hard: UNLIMITED },
            libc::RLIMIT_NOFILE => DESCRIPTORS,
            _ => Limit { soft: UNLIMITED, hard: UNLIMITED },
        }
    }
}

fn resource_argument(call: &Call<'_>) -> Outcome<u32> {
    let resource = call.argument(0) as u32;
    if resource < RESOURCES { Ok(resource) } else { error(EINVAL) }
}

fn setrlimit(call: &mut Call<'_>) -> Outcome {
    let (resource, address) = (resource_argument(call)?, call.argument(1));
    let limit = Limit { soft: call.load(address, 8)?, hard: call.load(address + 8, 8)? };
    if limit.soft > limit.hard {
        return error(EINVAL);
    } else if limit.hard > call.libc.limits.of(resource).hard && !call.libc.needs_root()
        || resource == libc::RLIMIT_NOFILE && limit.hard > MAX_DESCRIPTORS
    {
        return error(EPERM);
    }
    let least = match resource {
        libc::RLIMIT_AS | libc::RLIMIT_DATA => AMPLE_MEMORY,
        libc::RLIMIT_STACK => STACK_SIZE,
        libc::RLIMIT_CPU => 1,
        _ => 0,
    };
    if limit.soft < least {
        return unsupported("a low limit on memory or time");
    }
    if resource == libc::RLIMIT_STACK {
        call.machine.forget_stack_size();
    }
    if resource == libc::RLIMIT_NOFILE {
        call.libc.descriptors.changed_limit = Some(limit.soft);
    }
    call.libc.limits.0.retain(|(known, _)| *known != resource);
    call.libc.limits.0.push((resource, limit));
    Ok(0)
}
