// SPDX-License-Identifier: Apache-2.0
//! Turns a finished module into a program over integers.
//!
//! | Step, in order | Effect |
//! |---|---|
//! | [`shadow`] | adds shadow state, and states the checks of memory as conditions on it |
//! | [`addresses`] | turns pointers into integers |
//! | [`guards`] | expands checks into branches |

pub mod addresses;
pub mod guards;
pub mod shadow;
