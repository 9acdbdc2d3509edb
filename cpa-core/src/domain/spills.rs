// SPDX-License-Identifier: Apache-2.0
//! Where a pass has lost the contents of objects. Such an object has *escaped*: it may hold anything.

use cfa::Span;

/// What an operation does to let objects escape.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default, Debug)]
pub enum Use {
    /// It stores through a pointer whose object is not known.
    #[default]
    Store,
    /// It releases the object of such a pointer.
    Release,
    /// It calls such a pointer.
    Call,
    /// It is an unsupported construct.
    Unsupported,
    /// It stores an address in an object that has escaped.
    StoreInEscaped,
    /// It lets an address get to where the analysis does not follow it.
    Exposure,
    /// It exceeds a limit of the analysis.
    Size,
}

/// An operation after which the analysis knows nothing of the contents of some objects.
#[derive(Clone, Copy, Debug)]
pub struct Spill {
    /// The operation, or the user's call of the library model that has it.
    pub span: Span,
    /// What it does.
    pub usage: Use,
    /// The number of the declarations and allocations of those objects.
    pub objects: usize,
}

/// All spills of a pass.
#[derive(Clone, Default, Debug)]
pub struct Spills {
    /// In the order in which the pass has met them.
    pub list: Vec<Spill>,
    /// Whether all objects have escaped that a pointer may reach.
    pub is_general: bool,
}
