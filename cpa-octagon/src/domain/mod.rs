// SPDX-License-Identifier: Apache-2.0
//! Numerical domains over integer dimensions, selected at run time (Stieglmaier, 2014, sections
//! 2.5.3 and 4.2).

mod boxes;
mod equalities;
mod interface;
mod octagons;
mod polyhedra;
mod product;

use std::ops::{Deref, DerefMut};

pub use boxes::Boxes;
pub use equalities::Equalities;
pub use interface::{Domain, Lattice, Types};
pub use polyhedra::Polyhedron;
pub use product::{Product, Relation};

use crate::octagon::Octagon;

/// The numerical domain in which integer variables are tracked.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum DomainKind {
    /// Intervals.
    Boxes,
    /// Octagons.
    #[default]
    Octagon,
    /// Intervals and linear equalities.
    Equalities,
    /// Intervals and convex polyhedra.
    Polyhedra,
}

/// Declares [`Element`] with one variant per domain and forwards the lattice operations.
macro_rules! element {
    ($($kind:ident($domain:ty)),+) => {
        /// An element of any domain. The operands of an operation belong to the same one.
        #[derive(Clone, PartialEq, Debug)]
        pub(crate) enum Element { $($kind($domain)),+ }

        impl Deref for Element {
            type Target = dyn Domain;
            fn deref(&self) -> &Self::Target {
                match self { $(Self::$kind(element) => element),+ }
            }
        }

        impl DerefMut for Element {
            fn deref_mut(&mut self) -> &mut Self::Target {
                match self { $(Self::$kind(element) => element),+ }
            }
        }

        impl Element {
            pub(crate) fn new(kind: DomainKind) -> Self {
                match kind { $(DomainKind::$kind => Self::$kind(<$domain>::top(0))),+ }
            }
            pub(crate) fn project(&self, dims: &[usize]) -> Self {
                match self { $(Self::$kind(element) => Self::$kind(element.project(dims))),+ }
            }
            pub(crate) fn join(&self, other: &Self) -> Self {
                match (self, other) {
                    $((Self::$kind(a), Self::$kind(b)) => Self::$kind(a.join(b)),)+
                    _ => unreachable!("an analysis uses one domain"),
                }
            }
            pub(crate) fn meet(&self, other: &Self) -> Self {
                match (self, other) {
                    $((Self::$kind(a), Self::$kind(b)) => Self::$kind(a.meet(b)),)+
                    _ => unreachable!("an analysis uses one domain"),
                }
            }
            pub(crate) fn leq(&self, other: &Self) -> bool {
                match (self, other) {
                    $((Self::$kind(a), Self::$kind(b)) => a.leq(b),)+
                    _ => unreachable!("an analysis uses one domain"),
                }
            }
            pub(crate) fn widen(&self, other: &Self, thresholds: &[i64]) -> Self {
                match (self, other) {
                    $((Self::$kind(a), Self::$kind(b)) => Self::$kind(a.widen(b, thresholds)),)+
                    _ => unreachable!("an analysis uses one domain"),
                }
            }
        }
    };
}

element!(
    Boxes(Boxes),
    Octagon(Octagon),
    Equalities(Product<Equalities>),
    Polyhedra(Product<Polyhedron>)
);
