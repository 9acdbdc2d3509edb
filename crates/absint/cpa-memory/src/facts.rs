// SPDX-License-Identifier: Apache-2.0
//! The facts: all that the domain knows beyond scalars, cells and fields.
//!
//! Each fact has a folder, whose data is private to it, and implements [`Fact`]. An event or question
//! that concerns several facts goes to [`Facts`]. What only one fact does or knows is an ordinary
//! function in its folder, which the core and the other facts call directly. Strings,
//! initialisation, concurrency and shapes are mostly used in that way.

mod arenas;
mod concurrency;
mod events;
mod frames;
mod initialisation;
mod leaks;
mod ownership;
mod relations;
mod segments;
mod sentinels;
mod shapes;
mod strings;
mod unions;
mod variants;

use serde::{Deserialize, Serialize};

pub(crate) use self::arenas::Arenas;
pub(crate) use self::concurrency::Concurrency;
pub(crate) use self::events::{Birth, Fact, Lifetime, Outcome, Overwrite, SideEffect, Written};
pub(crate) use self::frames::Frames;
pub(crate) use self::initialisation::Initialisation;
pub(crate) use self::leaks::Leaks;
pub(crate) use self::ownership::Ownership;
pub(crate) use self::relations::Relations;
pub(crate) use self::segments::Segments;
pub(crate) use self::shapes::{Folded, Shapes};
pub(crate) use self::strings::{Strings, summary_of};
pub(crate) use self::unions::Unions;
pub(crate) use self::variants::Variants;

/// The nested pair `(A, (B, (C, ())))` of some types.
macro_rules! pairs {
    () => { () };
    ($first:ty, $($rest:ty,)*) => { ($first, pairs!($($rest,)*)) };
}

/// Declares the facts, each with the type of its data in a state, and perhaps in an object.
macro_rules! register {
    ($($name:ident: $fact:ident $(with $of_object:ident)?,)*) => {
        /// All facts as one. They get each event in the order of their registration.
        pub(crate) type Facts = pairs!($($name::$fact,)*);

        /// The data that the facts keep in a state.
        #[derive(Clone, PartialEq, Default, Debug, Serialize, Deserialize)]
        pub(crate) struct StateFacts {
            $($name: $name::$fact,)*
        }

        /// The data that the facts keep in an object of a state.
        #[derive(Clone, Copy, PartialEq, Default, Debug, Serialize, Deserialize)]
        pub(crate) struct ObjectFacts {
            $($($name: $name::$of_object,)?)*
        }
    };
}

register! {
    arenas: Arenas,
    concurrency: Concurrency,
    leaks: Leaks with Obligation,
    frames: Frames with Age,
    ownership: Ownership with Permission,
    strings: Strings with End,
    sentinels: Sentinels,
    relations: Relations,
    segments: Segments,
    variants: Variants,
    unions: Unions with Selection,
    initialisation: Initialisation,
    shapes: Shapes,
}
