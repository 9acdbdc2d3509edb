// SPDX-License-Identifier: Apache-2.0
//! Naive abstraction (section 3.1, Fig. 1d): `if (C) { havoc(mod(B)); assume(C); B; assume(!C); }`.
//!
//! The remaining copy of the body over-approximates the iteration in which an execution leaves the
//! loop or violates the property, so jumps and targets in the body need no special treatment.

use crate::builder::Builder;
use crate::context::Site;
use crate::strategy::{havoc_modified, if_entered, last_iteration};
use crate::summary::{Fidelity, Summary};

pub(super) fn apply(site: &Site<'_>) -> Result<Summary, String> {
    let mut block = havoc_modified(site)?;
    block.extend(last_iteration(site));
    Ok(Builder::new(site).finish(Fidelity::Over, if_entered(site, block)))
}
