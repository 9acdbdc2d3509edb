// SPDX-License-Identifier: Apache-2.0
//! Expansion of copies and fills into loads and stores.

use std::ops::Range;

use cfa::{
    BinOp, Builder, CmpOp, CopyShape, ExprId, Filling, HavocOrigin, IntTy, Module, ObjectOp, Op,
    Region, RegionId,
};

use crate::orders::Expansions;

/// The most iterations of an expanded copy or fill that are unrolled.
const MAX_UNROLLED: i128 = 64;

/// Replaces fills, and copies that proceed in fixed-size units, by loads and stores, which the
/// points-to analysis then sees. Returns the range of new edges for each replaced edge.
pub(crate) fn expand_units(module: &mut Module) -> Expansions {
    let edges = 0..module.graph.edges.len();
    edges.filter_map(|at| Some((at, expand_unit(module, at)?))).collect()
}

/// Expands an edge if it is a fill or a copy of fixed-size units, and returns the new edges.
pub(crate) fn expand_unit(module: &mut Module, at: usize) -> Option<Range<usize>> {
    let (first, region) = (module.graph.edges.len(), RegionId::SHARED);
    match module.graph.edges[at].op.as_object() {
        Some(&ObjectOp::Copy { to, from, size, shape: CopyShape::Units(bytes) }) => {
            let ty = IntTy { bits: 8 * bytes, signed: false };
            Builder::replace(module, at, |code| {
                code.counted_loop(size, bytes.into(), |code, offset| {
                    copy_cell(code, [to, from], offset, Cell { offset: 0, ty, region });
                });
            });
        }
        Some(&ObjectOp::Fill { to, ref value, size }) => {
            let filling = value.clone();
            let step = match filling {
                Filling::Byte(_) => 1,
                Filling::Unmodelled { unit, .. } => unit,
            };
            Builder::replace(module, at, |code| {
                code.counted_loop(size, step.into(), |code, offset| {
                    let (addr, value) =
                        (code.module.exprs.offset(to, offset, 1), next(code, filling));
                    code.emit(Op::Store { addr, value, region });
                });
            });
        }
        _ => return None,
    }
    Some(first..module.graph.edges.len())
}

/// The value for the next unit of a fill: the given byte, or a fresh unmodelled value whose havoc
/// is emitted into `code`. In a partial fill, the value may also be uninitialised.
fn next(code: &mut Builder<'_>, filling: Filling) -> ExprId {
    let (what, unit, is_partial) = match filling {
        Filling::Byte(value) => return value,
        Filling::Unmodelled { what, unit, is_partial, .. } => (what, unit, is_partial),
    };
    let ty = IntTy { bits: 8 * unit, signed: false };
    let any = code.havoc(HavocOrigin::Unmodelled { what }, ty);
    if !is_partial {
        return any;
    }
    let (var, unwritten) = (code.temporary(ty), code.havoc(HavocOrigin::Uninitialised, ty));
    let value = code.module.exprs.ite(any, any, unwritten);
    code.emit(Op::Assign { var, value });
    code.module.read(var)
}

/// Replaces each copy of an object's leading bytes, as in `realloc`, by loads and stores. Each byte
/// stays in its region, so the types through which the program accesses the objects do not matter.
pub(crate) fn expand_prefixes(module: &mut Module, regions: &[Region]) {
    for at in 0..module.graph.edges.len() {
        let op = module.graph.edges[at].op.as_object().cloned();
        if let Some(ObjectOp::Copy { to, from, size, shape: CopyShape::Prefix(ids) }) = op {
            Builder::replace(module, at, |code| {
                for_each_cell(code, size, regions, &ids, &|code, element, cell| {
                    copy_cell(code, [to, from], element, cell);
                });
            });
        }
    }
}

fn copy_cell(code: &mut Builder<'_>, pointers: [ExprId; 2], element: ExprId, cell: Cell) {
    let [addr, source] = pointers.map(|pointer| cell.address(code.module, pointer, element));
    let value = code.load(source, cell.ty, cell.region);
    code.emit(Op::Store { addr, value, region: cell.region });
}

/// One scalar within each element of an object, with the width and region by which it is loaded and
/// stored.
#[derive(Clone, Copy)]
pub(crate) struct Cell {
    /// The cell's distance in bytes from the start of its element.
    pub(crate) offset: i64,
    pub(crate) ty: IntTy,
    pub(crate) region: RegionId,
}

impl Cell {
    /// Builds the address of this cell in the element that starts `element` bytes after the pointer
    /// `object`.
    pub(crate) fn address(self, module: &mut Module, object: ExprId, element: ExprId) -> ExprId {
        let element = module.exprs.offset(object, element, 1);
        module.exprs.displace(element, self.offset.into())
    }

    /// The distance of the cell's end from the start of its element.
    pub(crate) fn end(self) -> i64 {
        self.offset + i64::from(self.ty.bits / 8)
    }
}

/// Emits code that visits every cell within the first `size` bytes of an object, whose fields have
/// the regions `ids`. `act` emits the code for one cell, given the byte offset of the cell's
/// element.
pub(crate) fn for_each_cell(
    code: &mut Builder<'_>,
    size: ExprId,
    regions: &[Region],
    ids: &[RegionId],
    act: &dyn Fn(&mut Builder<'_>, ExprId, Cell),
) {
    let (mut cells, mut stride) = (Vec::new(), 0);
    for &region in ids {
        let Region { width, offsets, .. } = regions[region.index()];
        let ty = IntTy { bits: width.unwrap_or(8), signed: false };
        let starts = (offsets.start.max(0)..offsets.end).step_by(ty.bits as usize / 8);
        cells.extend(starts.map(|offset| Cell { offset, ty, region }));
        stride = offsets.stride;
    }
    // The start of the last element, which may be incomplete.
    let mut last = code.module.word(0);
    if stride != 0 {
        last = size;
        if stride > 1 {
            let divisor = code.module.word(stride.into());
            let excess = code.module.exprs.binary(BinOp::Rem, size, divisor);
            last = code.module.exprs.binary(BinOp::Sub, size, excess);
        }
        let whole_element = |code: &mut Builder<'_>, element| {
            cells.iter().for_each(|&cell| act(code, element, cell));
        };
        match code.module.exprs.as_const(last) {
            Some(end) if end <= MAX_UNROLLED * i128::from(stride) => {
                for element in (0..end).step_by(stride as usize) {
                    let element = code.module.word(element);
                    whole_element(code, element);
                }
            }
            _ => code.counted_loop(last, stride, whole_element),
        }
        cells.retain(|cell| cell.end() < stride as i64);
    }
    for cell in cells {
        let end = code.plus(last, cell.end().into());
        let fits = code.module.exprs.cmp(CmpOp::Le, end, size);
        code.when(fits, |code| act(code, last, cell));
    }
}
