// SPDX-License-Identifier: Apache-2.0
//! Giving up.

use cpa_core::Stop;

/// The result of a step that may exhaust the budget or leave the supported fragment.
pub(crate) type Result<T> = std::result::Result<T, Stop>;

/// Stops the analysis with a reason.
pub(crate) fn gave_up<T>(what: impl Into<String>) -> Result<T> {
    Err(Stop::GaveUp(what.into()))
}

/// Whether a fallible test holds for all items; stops at the first for which it does not.
pub(crate) fn try_all<T>(
    items: impl IntoIterator<Item = T>,
    test: impl FnMut(T) -> Result<bool>,
) -> Result<bool> {
    items.into_iter().map(test).find(|result| !matches!(result, Ok(true))).unwrap_or(Ok(true))
}
