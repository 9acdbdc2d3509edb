// SPDX-License-Identifier: Apache-2.0
//! The sizes of the stacks of a program.

use std::collections::BTreeSet;

use cfa::{Behaviour, FuncId, Module, Options, Sites};
use cfa_analysis::Bodies;

use crate::calls::{Call, Calls};
use crate::values::Values;

/// The usual limit of Linux, which glibc also gives to each thread.
pub const LINUX_SIZE: u64 = 8 << 20;
/// The stack of a thread of musl.
const SMALL_THREAD_SIZE: u64 = 128 << 10;
/// The least size that `pthread_attr_setstacksize` accepts.
const LEAST_THREAD_SIZE: u64 = 16 << 10;
/// The most that is set aside for the library, the arguments and the environment.
const MAX_RESERVE: u64 = 256 << 10;

/// The size in bytes of the stack on which a program starts, unless neither the user nor the target tells.
pub fn process_size(options: &Options) -> Option<u64> {
    options.stack_size.or(options.machine.is_linux.then_some(LINUX_SIZE))
}

/// A number of bytes in the greatest unit that divides it, such as "8 MiB".
pub fn describe_bytes(bytes: u64) -> String {
    let units = [(30, "GiB"), (20, "MiB"), (10, "KiB")];
    let (shift, unit) =
        units.into_iter().find(|&(it, _)| bytes.trailing_zeros() >= it).unwrap_or((0, "bytes"));
    format!("{} {unit}", bytes >> shift)
}

/// A stack, or the stacks of all threads. All sizes are in bytes.
pub(crate) struct Stack {
    /// The functions that start on it.
    pub(crate) roots: BTreeSet<FuncId>,
    /// What the program may certainly use.
    pub(crate) room: u64,
    /// The part of the `room` that recursions and allocations may take, if frames leave it.
    pub(crate) spare: u64,
    /// The greatest size that it may have.
    pub(crate) ceiling: u64,
}

impl Stack {
    fn between(roots: BTreeSet<FuncId>, least: u64, ceiling: u64) -> Self {
        let room = least - MAX_RESERVE.min(least / 4);
        Self { roots, room, spare: room, ceiling }
    }

    /// A stack without an operating system, of which only a modest use is taken for granted.
    fn of_unknown_size(module: &Module, roots: BTreeSet<FuncId>) -> Self {
        let room = if module.machine.pointer_bits > 16 { 64 << 10 } else { 8 << 10 };
        Self { roots, room, spare: room / 8, ceiling: u64::MAX }
    }
}

pub(crate) struct Stacks {
    pub(crate) all: Vec<Stack>,
    /// The size of the first stack, if it is known.
    size: Option<u64>,
    /// The subject of the assumption about the stacks of unknown size, and their spare bytes.
    unknown: Option<(&'static str, u64)>,
}

impl Stacks {
    pub(crate) fn new(
        module: &Module,
        bodies: &Bodies,
        calls: &Calls,
        sites: &Sites,
        options: &Options,
    ) -> Self {
        let count = |behaviour| {
            sites.calls.iter().filter(|(name, ..)| module.has_behaviour(name, behaviour)).count()
        };
        let (size, main) = (process_size(options), BTreeSet::from([module.main]));
        let ceiling = size.filter(|_| count(Behaviour::SetsLimits) == 0).unwrap_or(u64::MAX);
        let first = match size {
            Some(size) => Stack::between(main, size, ceiling),
            None => Stack::of_unknown_size(module, main),
        };
        let mut unknown = size.is_none().then_some(("the stack", first.spare));
        let (mut all, threads) = (vec![first], calls.threads.clone());
        match size.filter(|_| module.machine.is_linux && !module.has_kernel) {
            _ if threads.is_empty() => {}
            Some(size) => {
                let usual = if module.machine.has_glibc() { size } else { SMALL_THREAD_SIZE };
                let stated = stated_sizes(module, bodies, calls);
                all.push(if stated.len() < count(Behaviour::SizesThreadStack) {
                    Stack::between(threads, usual.min(LEAST_THREAD_SIZE), u64::MAX)
                } else {
                    let least = stated.iter().copied().fold(usual, u64::min);
                    Stack::between(threads, least, stated.into_iter().fold(ceiling, u64::max))
                });
            }
            None => {
                let subject = if size.is_some() { "the stack of each task" } else { "each stack" };
                unknown =
                    Some((subject, all.push_mut(Stack::of_unknown_size(module, threads)).spare));
            }
        }
        Self { all, size, unknown }
    }

    /// What proofs assume, as text for the report. A known size is named only if the module `has_guards`.
    pub(crate) fn assumptions(&self, has_guards: bool) -> Vec<String> {
        let known = self.size.filter(|_| has_guards).map(|size| {
            format!(
                "the stack has {}, and frames are as without optimisation",
                describe_bytes(size)
            )
        });
        let unknown = self.unknown.map(|(subject, spare)| {
            let hint = if self.size.is_none() { "; --stack-size states its size" } else { "" };
            format!(
                "{subject} has room for the frames of its functions, and for {} of recursion and \
                 variable arrays{hint}",
                describe_bytes(spare)
            )
        });
        known.into_iter().chain(unknown).collect()
    }
}

/// The constant sizes that calls give to the stacks of threads.
fn stated_sizes(module: &Module, bodies: &Bodies, calls: &Calls) -> Vec<u64> {
    let sizes = |call: &&Call| module.is_model_with(call.callee, Behaviour::SizesThreadStack);
    let constant = |call: &Call| {
        let values = Values::new(module, bodies, call.caller, &[]);
        let size = module.exprs.as_const(values.origin(*call.args.get(1)?))?;
        u64::try_from(size).ok().map(|size| size.max(LEAST_THREAD_SIZE))
    };
    calls.nested.iter().filter(sizes).filter_map(constant).collect()
}
