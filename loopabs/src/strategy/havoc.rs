// SPDX-License-Identifier: Apache-2.0
//! Havoc abstraction (section 3.1, Fig. 1b): `if (C) { havoc(mod(B)); assume(!C); }`.
//!
//! The body is dropped, so it must neither violate the property nor jump out of the loop. After a
//! `break` the condition may still hold, so then nothing is assumed.

use crate::builder::Builder;
use crate::context::Site;
use crate::strategy::{havoc_modified, if_entered};
use crate::summary::{Fidelity, Guard, Stmt, Summary};

pub(super) fn apply(site: &Site<'_>) -> Result<Summary, String> {
    let mut block = havoc_modified(site)?;
    if site.effects.violates {
        return Err("the property may be violated within the loop".to_owned());
    }
    if site.jumps_out() {
        return Err("the loop contains return or goto".to_owned());
    }
    if !site.breaks() {
        block.push(Stmt::Assume(Guard::LoopCondition, false));
    }
    Ok(Builder::new(site).finish(Fidelity::Over, if_entered(site, block)))
}
