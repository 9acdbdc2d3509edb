// SPDX-License-Identifier: Apache-2.0
//! Allocation (C17 7.22.3).

use cfa_vm::{Address, Contents, Event, Kind, Memory, Resource, Stop};
use libc::{EINVAL, ENOMEM};

use crate::call::{Call, Error, Outcome, error, unsupported};
use crate::library::{Definition, function};

/// The work of an allocation and its release, in instructions.
const ALLOCATION_WORK: u64 = 25;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("malloc", |call| call.allocate_product(&[0], Contents::Uninitialised))
        .repeatable()
        .null_on_error()
        .may_fail(ENOMEM),
    function("calloc", |call| call.allocate_product(&[0, 1], Contents::Zeroed))
        .repeatable()
        .null_on_error()
        .may_fail(ENOMEM),
    function("realloc", |call| call.reallocate_product(&[1])).null_on_error().may_fail(ENOMEM),
    function("reallocarray", |call| call.reallocate_product(&[1, 2]))
        .null_on_error()
        .may_fail(ENOMEM),
    function("aligned_alloc memalign", |call| {
        call.allocate_aligned(call.argument(1), call.argument(0), Contents::Uninitialised)
    })
    .null_on_error()
    .may_fail(ENOMEM)
    .tolerant(),
    function("posix_memalign", posix_memalign),
    function("free cfree free_sized", |call| call.free(call.argument(0)).map(|()| 0))
        .repeatable()
        .tolerant(),
    function("malloc_usable_size", |call| match call.argument(0) {
        0 => Ok(0),
        block => call.size_of_block(block),
    }),
];

fn posix_memalign(call: &mut Call<'_>) -> Outcome {
    let [result, align, size] = call.arguments();
    if !align.is_power_of_two() || align < 8 {
        return Ok(EINVAL as u64);
    }
    match call.allocate_aligned(size, align, Contents::Uninitialised) {
        Ok(block) => call.store(result, 8, block)?,
        Err(Error::Errno(errno)) => return Ok(errno.0 as u64),
        Err(stop) => return Err(stop),
    }
    Ok(0)
}

impl Call<'_> {
    /// The product of the arguments at the positions `factors`, saturating on overflow.
    fn product(&self, factors: &[usize]) -> u64 {
        factors.iter().fold(1, |product, &position| product.saturating_mul(self.argument(position)))
    }

    fn allocate_product(&mut self, factors: &[usize], contents: Contents) -> Outcome {
        let address = self.allocate_aligned(self.product(factors), 16, contents)?;
        self.machine.notify(Event::Allocated { address, size: self.product(factors), factors });
        Ok(address)
    }

    fn reallocate_product(&mut self, factors: &[usize]) -> Outcome {
        let address = self.reallocate(self.argument(0), self.product(factors))?;
        self.machine.notify(Event::Allocated { address, size: self.product(factors), factors });
        Ok(address)
    }

    fn allocate_aligned(&mut self, size: u64, align: u64, contents: Contents) -> Outcome {
        if size > Memory::MAX_OBJECT_SIZE {
            let must_fail = size > i64::MAX as u64;
            return match must_fail || self.libc.options.may_allocation_fail {
                true => error(ENOMEM),
                false => Err(Stop::Exhausted(Resource::Memory).into()),
            };
        }
        let limits = &self.libc.limits;
        if size >= limits.of(libc::RLIMIT_AS).soft.min(limits.of(libc::RLIMIT_DATA).soft) {
            return unsupported("an allocation beyond the limit that the process has set");
        }
        self.machine.charge(ALLOCATION_WORK);
        Ok(self.machine.memory.allocate(size, align, Kind::Heap, contents)?)
    }

    /// Allocates an uninitialised heap block that a library function hands to the program, which is
    /// to free it. Unsupported if the program defines its own `malloc`.
    pub(crate) fn allocate(&mut self, size: u64) -> Outcome {
        if self.machine.code().executable().symbols.definitions.contains_key("malloc") {
            return unsupported("an allocation by the library in a program that defines 'malloc'");
        }
        self.allocate_aligned(size, 16, Contents::Uninitialised)
    }

    /// Copies the string `text` into a new heap block, which the program is to free.
    pub(crate) fn allocate_string(&mut self, text: &[u8]) -> Outcome {
        let block = self.allocate(text.len() as u64 + 1)?;
        self.write_string(block, text)?;
        Ok(block)
    }

    /// Implements `realloc`. The block always moves, as under AddressSanitizer. If `old` is not
    /// null, a `size` of 0 frees it and returns null.
    pub(crate) fn reallocate(&mut self, old: Address, size: u64) -> Outcome {
        if old == 0 {
            return self.allocate(size);
        }
        let old_size = self.size_of_block(old)?;
        let mut new = 0;
        if size > 0 {
            new = self.allocate(size)?;
            let size = size.min(old_size);
            self.machine.memory.copy(new, old, size)?;
            self.machine.notify(Event::Copied { to: new, from: old, size });
        }
        self.free(old)?;
        Ok(new)
    }

    /// The size of a block. The call fails a check unless the block could be freed.
    fn size_of_block(&mut self, block: Address) -> Outcome {
        if self.machine.memory.is_foreign(block) {
            return self.measure_foreign_block(block);
        }
        Ok(self.machine.memory.check_release(block, Kind::Heap)?)
    }

    pub(crate) fn free(&mut self, block: Address) -> Outcome<()> {
        if self.machine.memory.is_foreign(block) {
            self.release_foreign_block(block)?;
        } else if block != 0 {
            self.machine.memory.check_release(block, Kind::Heap)?;
            self.machine.memory.release(block);
        }
        Ok(())
    }
}
