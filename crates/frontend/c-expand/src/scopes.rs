// SPDX-License-Identifier: Apache-2.0
//! The local objects that are in scope at each point of a function.
//!
//! ```
//! use c_expand::{Alive, Declarations};
//!
//! // goto inside; { int buffer[4]; inside: ; }
//! let mut declarations = Declarations::default();
//! let inside = declarations.add(Alive::NONE, "buffer");
//! assert_eq!(declarations.bypassed(Alive::NONE, inside), ["buffer"]);
//! let other = declarations.add(Alive::NONE, "other");
//! assert_eq!(declarations.common(inside, other), Alive::NONE);
//! ```

/// The set of the local objects in scope, represented by the index of the last of their
/// declarations. A set is greater than its subsets.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Alive(Option<usize>);

impl Alive {
    /// The empty set.
    pub const NONE: Self = Self(None);
}

/// The declarations of a function, each with the set that was in scope before it.
pub struct Declarations<T>(Vec<(Alive, T)>);

impl<T> Default for Declarations<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T: Clone> Declarations<T> {
    /// Records the declaration of `object`, and returns the set `before` extended by that object.
    pub fn add(&mut self, before: Alive, object: T) -> Alive {
        self.0.push((before, object));
        Alive(Some(self.0.len() - 1))
    }

    /// The objects that are in both sets.
    pub fn common(&self, mut one: Alive, mut other: Alive) -> Alive {
        while let Some(index) = one.0.max(other.0).filter(|_| one != other) {
            (one, other) = (one.min(other), self.0[index].0);
        }
        one
    }

    /// The objects whose declarations a jump bypasses while entering their scope, the innermost first.
    pub fn bypassed(&self, mut from: Alive, mut to: Alive) -> Vec<T> {
        let mut found = Vec::new();
        // Each declaration comes after those that are in scope at it, so the later one is in only one of the sets.
        while let Some(index) = from.0.max(to.0).filter(|_| from != to) {
            let (before, object) = &self.0[index];
            if from.0 == Some(index) {
                from = *before;
            } else {
                found.push(object.clone());
                to = *before;
            }
        }
        found
    }
}
