// SPDX-License-Identifier: Apache-2.0
//! The source text of the lvalues that loads and stores access.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

use crate::{ExprId, Span};

/// The source spans of the lvalues with each address expression, as a map from the file and start
/// offset to the end offset.
pub type Lvalues = FxHashMap<ExprId, BTreeMap<(u32, u32), u32>>;

/// The span of the lvalue that an edge with the span `outer` accesses: the first lvalue within
/// `outer` that has `address`. Returns `outer` if there is none.
pub fn lvalue_span(lvalues: &Lvalues, outer: Span, address: ExprId) -> Span {
    let within = (outer.file, outer.start)..(outer.file, outer.end);
    let first = lvalues.get(&address).and_then(|all| all.range(within).next());
    first.map_or(outer, |(&(file, start), &end)| Span { file, start, end: end.min(outer.end) })
}
