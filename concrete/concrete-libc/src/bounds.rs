// SPDX-License-Identifier: Apache-2.0
//! The internal functions through which a program tells which member arrays bound its pointers.

use cfa_passes::Executable;
use cfa_vm::Address;
use rustc_hash::FxHashMap;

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
pub(crate) struct StoredBounds(FxHashMap<(u64, Address), Position>);

impl StoredBounds {
    fn record(&mut self, class: u64, pointer: Address, position: Position) {
        let known = self.0.entry((class, pointer)).or_insert(position);
        // One address may be the end of a member and the start of the next. A load cannot tell which it has got.
        if *known != position {
            *known = Position::default();
        }
    }

    fn position(&self, class: u64, pointer: Address) -> Position {
        self.0.get(&(class, pointer)).copied().unwrap_or_default()
    }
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
        Ok(call.libc.stored_bounds.position(class, pointer).offset)
    })
    .repeatable(),
    function(Executable::STORED_SIZE, |call| {
        let [class, pointer] = call.arguments();
        Ok(call.libc.stored_bounds.position(class, pointer).size)
    })
    .repeatable(),
    function(Executable::FORGET_BOUNDS, |call| {
        let [class, pointer] = call.arguments();
        call.libc.stored_bounds.0.remove(&(class, pointer));
        Ok(0)
    })
    .repeatable(),
];
