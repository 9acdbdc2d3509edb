// SPDX-License-Identifier: Apache-2.0
//! What the experiments with candidates share.

use cpa_core::{Check, Cx};

use crate::ledger::Ledger;
use crate::session::Session;

/// A line of the user's source.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) struct Line {
    pub(super) file: String,
    pub(super) number: u32,
}

/// What all experiments on one program need.
pub(super) struct Trials<'a> {
    pub(super) session: &'a Session,
    pub(super) ledger: &'a Ledger,
    pub(super) open: &'a [(Line, Check)],
    pub(super) cx: &'a Cx,
}
