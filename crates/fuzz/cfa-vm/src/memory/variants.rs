// SPDX-License-Identifier: Apache-2.0
//! As which structures the pointers to a block have been stored in unions.

use super::{Address, HEAP_PATTERN, Kind, Memory};

/// Whether a block has been stored as a structure that starts with a number, and as one that starts with a pointer.
pub(super) type Variants = [bool; 2];

impl Memory {
    /// The window of the live block on the heap that starts at `pointer`.
    fn block_at(&self, pointer: Address) -> Option<usize> {
        let window = self.window_of_object(pointer)?;
        let object = &self.objects[window];
        (object.is_live && object.kind == Kind::Heap && object.address == pointer).then_some(window)
    }

    /// Notes that `pointer` is stored in a union as a pointer to such a structure.
    #[inline(never)]
    pub(crate) fn note_variant(&mut self, pointer: Address, starts_with_pointer: bool) {
        let variant = usize::from(starts_with_pointer);
        if let Some(window) = self.block_at(pointer)
            && !self.objects[window].variants[variant]
        {
            self.object_mut(window).variants[variant] = true;
        }
    }

    /// Whether `pointer` may lead to such a structure. A copy of bytes names no variant, so
    /// the block counts as another structure only if its first word also belongs to the other kind.
    #[inline(never)]
    pub(crate) fn may_be_variant(&self, pointer: Address, starts_with_pointer: bool) -> bool {
        let Some(object) = self.block_at(pointer).map(|window| &self.objects[window]) else {
            return true;
        };
        let is_only_other = object.variants == [starts_with_pointer, !starts_with_pointer];
        let Some(&first) = object.bytes.first_chunk().filter(|_| is_only_other) else {
            return true;
        };
        let is_blank = first == [0; 8] || first == [HEAP_PATTERN; 8];
        is_blank
            || self.window_of_object(Address::from_le_bytes(first)).is_some() == starts_with_pointer
    }
}
