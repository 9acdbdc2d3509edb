// SPDX-License-Identifier: Apache-2.0
//! What the types of a call say about the memory behind its arguments.
//!
//! For `struct stream { const char *in; char *out; }`, a parameter `struct stream *` has a writable
//! [`Pointee`] with two links: one at offset 0 to bytes that are only read, and one at offset 8 to
//! bytes that may be written. Types may be recursive, so pointees form a graph.

use numeric::Congruence;

use crate::FuncId;

/// A node of [`Pointees`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct PointeeId(u32);

/// What a pointer points to, as code outside the program sees it.
#[derive(Clone, Debug)]
pub enum Pointee {
    /// Data of a known type.
    Typed {
        /// Whether the type is not `const`.
        writable: bool,
        /// The places in the data that may hold addresses.
        links: Vec<Link>,
    },
    /// Data of any type. All that a chain of pointers leads to from there may be written.
    Untyped {
        /// Whether the data themselves may be written.
        writable: bool,
        /// Whether the functions to which a chain of pointers leads from the data may be called.
        has_callbacks: bool,
    },
    /// A function. The list has the functions of the pointee's type whose addresses are taken.
    Function(Vec<FuncId>),
}

impl Pointee {
    /// Whether the object that the pointer itself points into may be written.
    pub fn is_writable(&self) -> bool {
        match *self {
            Self::Typed { writable, .. } | Self::Untyped { writable, .. } => writable,
            Self::Function(_) => false,
        }
    }

    /// The places in the pointee that may hold addresses; empty unless the pointee is typed.
    pub fn links(&self) -> &[Link] {
        match self {
            Self::Typed { links, .. } => links,
            Self::Untyped { .. } | Self::Function(_) => &[],
        }
    }
}

/// The places in a [`Pointee`] that hold addresses of one type.
#[derive(Clone, Debug)]
pub struct Link {
    /// The places' distances in bytes from the pointer.
    pub offsets: Congruence,
    /// Whether the places are integers, which hold an address only if the program has converted
    /// one.
    pub is_integer: bool,
    /// What the stored addresses point to.
    pub target: PointeeId,
}

/// A graph of the types that code outside the program can reach through the pointer arguments of
/// calls. One graph serves all calls of a program.
#[derive(Clone, Default, Debug)]
pub struct Pointees(Vec<Pointee>);

impl Pointees {
    /// Adds a node.
    pub fn add(&mut self, pointee: Pointee) -> PointeeId {
        self.0.push(pointee);
        PointeeId(self.0.len() as u32 - 1)
    }

    /// The functions that may be called back through a pointer to `start`: those of the function
    /// types to which a chain of pointer members leads. Only types are considered, and untyped data
    /// contribute nothing.
    pub fn functions(&self, start: PointeeId) -> impl Iterator<Item = FuncId> {
        let nodes = crate::reachable([start], |id| self[id].links().iter().map(|link| link.target));
        nodes.into_iter().flat_map(|id| match &self[id] {
            Pointee::Function(functions) => functions.clone(),
            Pointee::Typed { .. } | Pointee::Untyped { .. } => Vec::new(),
        })
    }
}

impl std::ops::Index<PointeeId> for Pointees {
    type Output = Pointee;

    fn index(&self, id: PointeeId) -> &Pointee {
        &self.0[id.0 as usize]
    }
}

impl std::ops::IndexMut<PointeeId> for Pointees {
    fn index_mut(&mut self, id: PointeeId) -> &mut Pointee {
        &mut self.0[id.0 as usize]
    }
}
