// SPDX-License-Identifier: Apache-2.0
//! The internal functions through which a program tells which member arrays bound its pointers.

use cfa_passes::Executable;
use cfa_vm::Address;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::call::Call;
use crate::library::{Definition, function};

/// Where a pointer lies in its member array, in bytes. The size is 0 if only its object bounds the pointer.
#[derive(Clone, Copy, PartialEq, Default)]
struct Position {
    offset: u64,
    size: u64,
}

/// The positions of the pointers that the program has stored, by the class of the destination and the pointer.
///
/// An entry does not depend on where the pointer is, so it also serves a copy of a structure. It outlives its object,
/// but each later store of the same address to the class is recorded too.
#[derive(Clone, Default)]
pub(crate) struct StoredBounds {
    /// `None` if the pointer has had several.
    positions: FxHashMap<(u64, Address), Option<Position>>,
    /// The starts of the objects of which the program has converted an address to an integer.
    exposed: FxHashSet<Address>,
}

impl StoredBounds {
    fn record(&mut self, class: u64, pointer: Address, position: Position) {
        let known = self.positions.entry((class, pointer)).or_insert(Some(position));
        // One address may be the end of a member and the start of the next. A load cannot tell which it has got.
        if *known != Some(position) {
            *known = None;
        }
    }
}

/// The start of the object into which `pointer` points.
fn start_of_object(call: &Call<'_>, pointer: Address) -> Option<Address> {
    call.machine.memory.extent(pointer).map(|(start, ..)| start)
}

/// The position that is recorded for a `pointer` of `class`.
fn position(call: &mut Call<'_>, class: u64, pointer: Address) -> Position {
    let StoredBounds { positions, exposed } = &call.libc.stored_bounds;
    let is_exposed = || start_of_object(call, pointer).is_some_and(|it| exposed.contains(&it));
    let Some(&recorded) = positions.get(&(class, pointer)) else { return Position::default() };
    let position = recorded.filter(|it| it.size == 0 || !is_exposed());
    call.libc.observations.has_lost_bounds |= position.is_none();
    position.unwrap_or_default()
}

pub(crate) const FUNCTIONS: &[Definition] = &[
    function(Executable::MEMBER_BOUNDS, |call| {
        let [start, room] = call.arguments();
        // A pointer that only its object bounds has the greatest room.
        call.libc.members.extend(start.checked_add(room).map(|end| start..end));
        Ok(0)
    })
    .repeatable(),
    function(Executable::STORE_BOUNDS, |call| {
        let [class, pointer, offset, size] = call.arguments();
        call.libc.stored_bounds.record(class, pointer, Position { offset, size });
        Ok(0)
    })
    .repeatable(),
    function(Executable::STORED_OFFSET, |call| {
        let [class, pointer] = call.arguments();
        Ok(position(call, class, pointer).offset)
    })
    .repeatable(),
    function(Executable::STORED_SIZE, |call| {
        let [class, pointer] = call.arguments();
        Ok(position(call, class, pointer).size)
    })
    .repeatable(),
    function(Executable::FORGET_BOUNDS, |call| {
        let [class, pointer] = call.arguments();
        call.libc.stored_bounds.positions.remove(&(class, pointer));
        Ok(0)
    })
    .repeatable(),
    function(Executable::EXPOSE_OBJECT, |call| {
        let [address] = call.arguments();
        let start = start_of_object(call, address);
        call.libc.stored_bounds.exposed.extend(start);
        Ok(0)
    })
    .repeatable(),
];
