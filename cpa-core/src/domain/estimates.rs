// SPDX-License-Identifier: Apache-2.0
//! What an earlier analysis has found about the values that a program reads.
//!
//! ```c
//! for (unsigned i = 0; i < count; i++) {   // a points-to analysis finds `count <= 16`
//!     unsigned rest = count - i;           // only a relational domain finds `rest >= 1`
//!     table[rest - 1] = 0;
//! }
//! ```
//!
//! Neither analysis proves the access alone. So the later one narrows each value that it reads by the
//! result of the earlier one, which is a reduced product in one direction (Brat, Navas, Shi and Venet,
//! *IKOS*, 2014). Objects are named only by their declarations and allocations, so the two may abstract memory differently.

use cfa::{EdgeId, FuncId, ObjectId, VarId};
use numeric::Interval;
use rustc_hash::{FxHashMap, FxHashSet};

/// Bounds that hold for a value in each execution, up to the first failing check.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Estimate {
    /// The range of the value in its type. `None` if the value may be an address.
    pub numbers: Option<Interval>,
    /// The extent of the object, if the value points to one. `None` if that extent is not known.
    pub extent: Option<LeastExtent>,
}

/// The part of its object that certainly surrounds a pointer. A pointer outside its object has a
/// negative bound.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct LeastExtent {
    /// A lower bound of the bytes of the object before the pointer.
    pub before: Option<i32>,
    /// A lower bound of the bytes from the pointer to the end of the object.
    pub room: Option<i32>,
}

/// The estimates for a module. A value without an entry may be anything.
#[derive(Default, Debug)]
pub struct Estimates {
    /// The value that each load yields, and the value with which the callee of each call returns.
    pub results: FxHashMap<EdgeId, Estimate>,
    /// The value of each global variable, at any time after its initialiser.
    pub globals: FxHashMap<VarId, Estimate>,
    /// The user's global variables that each function may have written when it is left.
    pub written: FxHashMap<FuncId, FxHashSet<VarId>>,
    /// The declared objects that the C library does not change for an unsupported call, then or later.
    pub objects_beyond_library: FxHashSet<ObjectId>,
    /// The allocations whose objects it neither changes nor releases.
    pub allocations_beyond_library: FxHashSet<EdgeId>,
}
