// SPDX-License-Identifier: Apache-2.0
//! Loop summarisation: closed forms are guessed from one iteration and proved by induction.

mod exits;
mod induction;
mod iteration_bounds;
mod multidimensional;
mod recurrences;
mod solve;
mod summary;
