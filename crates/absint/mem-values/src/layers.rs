// SPDX-License-Identifier: Apache-2.0
//! The upper layers of the memory domain, each of which can be switched off.

bitflags::bitflags! {
    /// The kinds of facts that the memory domain infers, beyond numbers, pointers and cells.
    /// The analysis is sound with any subset, and proves less with a smaller one.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub struct Layers: u8 {
        /// What all elements of a part of an array hold.
        const ARRAYS = 1;
        /// Where strings end.
        const STRINGS = 1 << 1;
        /// The values of each field in all objects of a class. Without them, memory that has no
        /// cell may hold anything.
        const FIELDS = 1 << 2;
        /// Inequalities between two fields, such as `length <= capacity`.
        const RELATIONS = 1 << 3;
        /// Which fields hold the only pointers to their objects.
        const OWNERSHIP = 1 << 4;
        /// Which member of a union a tag selects.
        const TAGS = 1 << 5;
        /// Which writes of other threads and handlers a lock or an order hides. Without that
        /// knowledge, each such write may happen at any time.
        const CONCURRENCY = 1 << 6;
    }
}
