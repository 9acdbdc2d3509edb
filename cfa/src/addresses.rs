// SPDX-License-Identifier: Apache-2.0
//! The reference placement: the address of each declared object of a module.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use crate::{Module, Object, Scope};

/// The distance in bytes from an object within which no constant of the program should lie.
const VICINITY: u64 = 32;

/// Gives the declared objects ascending addresses. Where there is room, they avoid device memory
/// and the constants of the program, so that no number is mistaken for an address.
pub fn place(module: &mut Module) {
    let word = module.machine.size_type();
    let wide = module.exprs.ids().filter(|&id| module.exprs.ty(id).bits >= word.bits);
    let constants = wide.filter_map(|id| module.exprs.as_const(id));
    let avoided = constants.map(|value| word.wrap(value) as u64).collect();
    let devices = module.device_memory.clone();
    place_avoiding(module, &avoided, &devices)
        .or_else(|| place_avoiding(module, &BTreeSet::new(), &devices))
        .or_else(|| place_avoiding(module, &BTreeSet::new(), &[]))
        .expect("the front end declares only objects that fit");
}

fn place_avoiding(
    module: &mut Module,
    constants: &BTreeSet<u64>,
    devices: &[RangeInclusive<u64>],
) -> Option<()> {
    let mut end = None;
    for object in &mut module.objects {
        loop {
            object.addr = module.machine.place(end, object.size, object.align)?;
            let vicinity = object.addr - VICINITY..object.addr + object.size + VICINITY;
            let device = devices.iter().find(|range| overlaps(object, range));
            match (device, constants.range(vicinity).next_back()) {
                (Some(range), _) => end = Some(*range.end().min(&(u64::MAX / 2))),
                (None, Some(constant)) => end = Some(constant + VICINITY),
                (None, None) => break,
            }
        }
        end = Some(object.addr + object.size);
    }
    Some(())
}

fn overlaps(object: &Object, range: &RangeInclusive<u64>) -> bool {
    *range.start() <= object.addr + object.size && object.addr <= *range.end()
}

/// Whether an object had to be placed in device memory.
pub fn overlap_devices(module: &Module) -> bool {
    module.objects.iter().any(|it| module.device_memory.iter().any(|range| overlaps(it, range)))
}

/// Whether the declared objects fit into the address space even with `copies` more copies of each
/// local object.
pub fn have_room(module: &Module, copies: usize) -> bool {
    let locals = module.objects.iter().filter(|object| object.scope != Scope::Global);
    let mut all = module.objects.iter().chain(std::iter::repeat_n(locals, copies).flatten());
    let place =
        |end, it: &Object| Some(Some(module.machine.place(end, it.size, it.align)? + it.size));
    all.try_fold(None, place).is_some()
}
