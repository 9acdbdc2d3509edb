// SPDX-License-Identifier: Apache-2.0
//! Big-endian targets. Loads and stores are little-endian, so values are reversed on their way to and
//! from the regions in which the order of bytes can be observed.
//!
//! The front end follows each load of several bytes by an assignment of its variable to itself.

use cfa::{BinOp, ExprId, Exprs, IntTy, Module, Op};
use cfa_analysis::memory::Partition;

use crate::orders::Expansions;

/// Models a big-endian target by swapping the bytes of the values that the first `count` edges load
/// and store. Skips `copies`, and regions whose accesses all have the same width and alignment,
/// where the byte order cannot be observed.
pub(crate) fn reverse(
    module: &mut Module,
    count: usize,
    partition: &Partition,
    copies: &Expansions,
) {
    let (is_reversed, leaving) = (reversed_regions(partition, copies), module.graph.leaving());
    for (&at, regions) in partition.of_edges.range(..count) {
        if copies.contains_key(&at) || !regions.iter().any(|region| is_reversed[region.index()]) {
            continue;
        }
        let (dst, edges) = (module.graph.edges[at].dst, &mut module.graph.edges);
        let changed = match (&edges[at].op, leaving.of(dst.index())) {
            (Op::Store { .. }, _) => at,
            (&Op::Load { var, .. }, &[next]) if edges[next as usize].op.written() == Some(var) => {
                next as usize
            }
            _ => continue,
        };
        if let Op::Store { value, .. } | Op::Assign { value, .. } = &mut edges[changed].op {
            *value = reversed(&mut module.exprs, *value);
        }
    }
}

/// Whether each region has accesses of different widths or alignments, or exchanges bytes with such
/// a region by copies.
fn reversed_regions(partition: &Partition, copies: &Expansions) -> Vec<bool> {
    let mut is_reversed = Vec::from_iter(partition.regions.iter().map(|it| it.width.is_none()));
    let mut has_changed = true;
    while std::mem::take(&mut has_changed) {
        for (at, expansion) in copies {
            let edges = partition
                .of_edges
                .range(expansion.clone())
                .chain(partition.of_edges.get_key_value(at));
            let regions = edges.flat_map(|(_, regions)| regions);
            if regions.clone().any(|region| is_reversed[region.index()]) {
                for region in regions {
                    has_changed |= !std::mem::replace(&mut is_reversed[region.index()], true);
                }
            }
        }
    }
    is_reversed
}

/// The value with its bytes in the opposite order.
fn reversed(exprs: &mut Exprs, value: ExprId) -> ExprId {
    let ty = exprs.ty(value);
    if ty.bits == 8 {
        return value;
    }
    let unsigned = IntTy { signed: false, ..ty };
    let (value, mask) = (exprs.cast(value, unsigned), exprs.constant(unsigned, 0xff));
    let mut result = exprs.constant(unsigned, 0);
    for from in (0..ty.bits).step_by(8) {
        let [down, up] =
            [from, ty.bits - 8 - from].map(|bits| exprs.constant(unsigned, bits.into()));
        let byte = exprs.binary(BinOp::Shr, value, down);
        let byte = exprs.binary(BinOp::BitAnd, byte, mask);
        let byte = exprs.binary(BinOp::Shl, byte, up);
        result = exprs.binary(BinOp::BitOr, result, byte);
    }
    exprs.cast(result, ty)
}
