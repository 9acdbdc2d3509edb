// SPDX-License-Identifier: Apache-2.0
//! How the address space of a target is divided into the windows of objects.

use cfa::{MachineModel, Module};

use crate::memory::{Address, Memory};

/// The first window for declared objects. Their addresses are thus far from null, and on a 64-bit
/// target do not fit into 32 bits.
pub(crate) const FIRST_WINDOW: usize = 64;
/// The alignment in bytes of each object, if its window is large enough.
const MIN_ALIGNMENT: u64 = 64;

/// The size and the number of the windows.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Layout {
    window_bits: u32,
    address_bits: u32,
    /// Selects where the objects lie in their windows.
    salt: u32,
}

impl Layout {
    /// The windows have 128 MiB on a 64-bit target, 32 KiB on a 32-bit one, and otherwise 32 bytes.
    pub(crate) fn of(machine: MachineModel) -> Self {
        let (window_bits, address_bits) = match machine.pointer_bits {
            64 => (27, 47),
            32 => (15, 32),
            address_bits => (5, address_bits),
        };
        Self { window_bits, address_bits, salt: 0 }
    }

    /// The same windows, with each object at another place in its own.
    pub(crate) fn relocated(self) -> Self {
        Self { salt: self.salt + 1, ..self }
    }

    /// The size of a window in bytes.
    pub(crate) fn window_size(self) -> u64 {
        1 << self.window_bits
    }

    pub(crate) fn window_count(self) -> usize {
        1 << (self.address_bits - self.window_bits)
    }

    #[inline(always)]
    pub(crate) fn window_of(self, address: Address) -> usize {
        address.wrapping_shr(self.window_bits) as usize
    }

    /// Where the object in a window starts: between one and three eighths into it.
    pub(crate) fn start_in(self, window: usize, align: u64) -> Address {
        let eighth = self.window_size() / 8;
        let hash = (window as u64 + u64::from(self.salt)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let scattered = hash >> (u64::BITS + 2 - self.window_bits);
        let align = align.max(MIN_ALIGNMENT).min(eighth).next_power_of_two();
        ((window as u64) << self.window_bits) + ((eighth + scattered) & !(align - 1))
    }

    /// The number of windows for an object of so many bytes.
    pub(crate) fn windows_for(self, size: u64) -> usize {
        self.window_of(size.min(Memory::MAX_OBJECT_SIZE) + self.window_size() / 2 - 1) + 1
    }

    /// The address of each declared object. Those of locals are not used.
    pub(crate) fn place_declared(self, module: &Module) -> Vec<Address> {
        let (mut addresses, mut window) = (Vec::new(), FIRST_WINDOW);
        for object in &module.objects {
            addresses.push(self.start_in(window, object.align));
            window += self.windows_for(object.size);
        }
        addresses
    }
}
