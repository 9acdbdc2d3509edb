// SPDX-License-Identifier: Apache-2.0
//! The variable arguments that a library passes to a callback, such as a handler of its messages.
//!
//! A list of the program has a tag for each value, but the types in a real `va_list` are unknown. So
//! the callback gets a handle, which only a function with a format can read (System V ABI for x86-64, 3.5.7).

use cfa_vm::{Address, Contents, Kind};

use crate::call::{Call, Outcome, unsupported};

/// The size in bytes of a `va_list`.
pub(super) const LIST_SIZE: u64 = 24;
/// The ends of the saved integer registers and of the floating-point ones, in bytes.
const END_OF_INTEGERS: u64 = 48;
const END_OF_REALS: u64 = 176;

/// The members of a real `va_list`.
#[derive(Clone, Copy)]
pub(crate) struct NativeList {
    /// The offsets of the next values among the saved registers.
    next_integer: u64,
    next_real: u64,
    next_on_stack: Address,
    registers: Address,
}

impl NativeList {
    /// A list whose values are all on the stack.
    pub(super) fn on_stack(next_on_stack: Address) -> Self {
        Self { next_integer: END_OF_INTEGERS, next_real: END_OF_REALS, next_on_stack, registers: 0 }
    }

    pub(super) fn load(call: &mut Call<'_>, list: Address) -> Outcome<Self> {
        Ok(Self {
            next_integer: call.load(list, 4)?,
            next_real: call.load(list + 4, 4)?,
            next_on_stack: call.load(list + 8, 8)?,
            registers: call.load(list + 16, 8)?,
        })
    }

    /// A list of the arguments that are left in the registers and on the stack.
    pub(super) fn of_rest(
        call: &mut Call<'_>,
        [integers, reals, stack]: [&[u64]; 3],
    ) -> Outcome<Self> {
        let registers = call.create("variable arguments", END_OF_REALS + 8 * stack.len() as u64)?;
        let next_integer = END_OF_INTEGERS - 8 * integers.len() as u64;
        let next_real = END_OF_REALS - 16 * reals.len() as u64;
        call.store_words(registers + next_integer, integers)?;
        call.store_words(
            registers + next_real,
            &Vec::from_iter(reals.iter().flat_map(|&it| [it, 0])),
        )?;
        call.store_words(registers + END_OF_REALS, stack)?;
        Ok(Self { next_integer, next_real, next_on_stack: registers + END_OF_REALS, registers })
    }

    pub(super) fn words(self) -> [u64; 3] {
        [self.next_integer | self.next_real << 32, self.next_on_stack, self.registers]
    }

    /// Takes the next value, which is a `double` if `is_real`, and otherwise an integer or a pointer.
    pub(crate) fn take(&mut self, call: &mut Call<'_>, is_real: bool) -> Outcome {
        let (base, position, size) = if is_real && self.next_real < END_OF_REALS {
            (self.registers, &mut self.next_real, 16)
        } else if !is_real && self.next_integer < END_OF_INTEGERS {
            (self.registers, &mut self.next_integer, 8)
        } else {
            (0, &mut self.next_on_stack, 8)
        };
        let address = base.wrapping_add(*position);
        *position = position.wrapping_add(size);
        call.load(address, 8).or_else(|_| unsupported("so many variable arguments from a library"))
    }
}

impl Call<'_> {
    /// Creates the handle by which the program knows `list` until the current callback returns.
    pub(super) fn handle_of(&mut self, list: NativeList) -> Outcome {
        let handle = self.machine.memory.allocate(0, 8, Kind::FOREIGN_LIST, Contents::Zeroed)?;
        self.libc.installed.lists.push((handle, list));
        Ok(handle)
    }

    /// The list of a library, if the program's `va_list` is a handle.
    pub(crate) fn list_behind(&self, handle: Address) -> Option<NativeList> {
        self.libc.installed.lists.iter().find(|it| it.0 == handle).map(|it| it.1)
    }
}
