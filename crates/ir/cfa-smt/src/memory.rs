// SPDX-License-Identifier: Apache-2.0
//! A partitioned memory model (Burstall, 1972; Rakamarić and Hu, 2009): one array per points-to
//! region.
//!
//! Array cells have the region's access width if that is uniform, and are bytes otherwise. A bump
//! allocator makes objects disjoint; their initial contents are unconstrained. Zeroing an unknown
//! number of cells, or more than [`MAX_ZEROS`], is over-approximated by havocking the region.

use std::sync::Arc;

use cfa::ir::{ExprKind, Op};
use cfa::{EdgeId, ExprId, Program, RegionId};
use rustc_hash::FxHashSet;
use smt::path::Stmt;
use smt::{BvBin, Sort, SymId, TermId, Terms};

use super::{Encoder, Inexact};

/// The maximum number of cells that a zeroing encodes as individual stores. A larger zeroing is
/// over-approximated by havocking the region.
const MAX_ZEROS: u128 = 1 << 16;

/// Addresses of new objects are multiples of this.
const ALIGNMENT: u128 = 16;

/// The array of a region and its mapping from addresses to indices.
#[derive(Clone, Copy)]
pub(super) struct Cells {
    pub(super) symbol: SymId,
    /// The binary logarithm of the cell size in bytes.
    shift: u32,
    /// The pointer width in bits.
    pointer: u32,
}

impl Cells {
    fn element(self) -> u32 {
        8 << self.shift
    }

    /// The index of the cell at an address.
    fn index(self, terms: &mut Terms, addr: TermId) -> TermId {
        terms.extract(self.pointer - 1, self.shift, addr)
    }

    /// The indices of the cells of a value of `bits` bits at an address.
    fn indices(self, terms: &mut Terms, addr: TermId, bits: u32) -> Vec<TermId> {
        let first = self.index(terms, addr);
        let width = terms.width(first);
        (0..bits.div_ceil(self.element()))
            .map(|i| {
                let offset = terms.bv(width, u128::from(i));
                terms.bv_bin(BvBin::Add, first, offset)
            })
            .collect()
    }
}

impl Encoder {
    /// The bump pointer: the address of the next allocation.
    pub(super) fn heap(&mut self, terms: &mut Terms) -> SymId {
        terms.symbol("heap!", Sort::Bv(self.pointer_bits()))
    }

    fn pointer_bits(&self) -> u32 {
        self.program.machine.pointer_bits
    }

    pub(super) fn cells(&mut self, terms: &mut Terms, region: RegionId) -> Cells {
        let pointer = self.pointer_bits();
        let element = self.program.region(region).width.unwrap_or(8);
        let shift = (element / 8).trailing_zeros();
        let sort = Sort::Array { index: pointer - shift, element };
        let symbol = terms.symbol(&format!("memory!{}", region.index()), sort);
        Cells { symbol, shift, pointer }
    }

    /// Initialises the bump pointer above all static objects, clears zero-initialised regions, and
    /// stores the constant tables.
    pub(super) fn start(&mut self, terms: &mut Terms) -> Vec<Stmt> {
        let mut statements = Vec::new();
        if !self.uses_memory {
            return statements;
        }
        let heap = self.heap(terms);
        let start = terms.bv(self.pointer_bits(), u128::from(self.program.heap_start()));
        statements.push(Stmt::Assign(heap, start));
        for region in (0..self.program.regions.len()).map(RegionId::new) {
            if self.program.region(region).zeroed {
                let cells = self.cells(terms, region);
                let zero = terms.bv(cells.element(), 0);
                let array = terms.const_array(cells.pointer - cells.shift, zero);
                statements.push(Stmt::Assign(cells.symbol, array));
            }
        }
        for (region, object, offset, bits) in Arc::clone(&self.program).table_cells() {
            let cells = self.cells(terms, region);
            let addr = terms.bv(cells.pointer, (object.addr + offset).into());
            let value = terms.bv(cells.element(), bits.into());
            statements.push(Stmt::Assign(cells.symbol, stored(terms, cells, addr, value)));
        }
        statements
    }

    /// The statements of an edge with an operation on memory.
    pub(super) fn memory(&mut self, terms: &mut Terms, edge: EdgeId) -> Result<Vec<Stmt>, Inexact> {
        let is_fresh = self.fresh_zeros.contains(&edge);
        let program = Arc::clone(&self.program);
        Ok(match program.edge(edge).op {
            Op::Load { var, addr, region } => {
                let addr = self.value(terms, addr)?;
                let bits = program.vars[var.index()].ty.bits;
                let var = self.symbol(terms, var);
                vec![Stmt::Assign(var, self.read(terms, region, addr, bits))]
            }
            Op::Store { addr, value, region } => {
                let addr = self.value(terms, addr)?;
                let value = self.value(terms, value)?;
                let cells = self.cells(terms, region);
                vec![Stmt::Assign(cells.symbol, stored(terms, cells, addr, value))]
            }
            Op::Alloc { var, size, .. } => {
                let size = self.value(terms, size)?;
                let heap = self.heap(terms);
                let here = terms.var(heap, 0);
                let next = object_end(terms, here, size, self.pointer_bits());
                vec![Stmt::Assign(self.symbol(terms, var), here), Stmt::Assign(heap, next)]
            }
            Op::Zero { addr, size, region } => self.zero(terms, (addr, size, region), is_fresh)?,
            // Use after free is detected during replay.
            Op::Free { .. } => Vec::new(),
            _ => unreachable!("the caller has an operation on memory"),
        })
    }

    /// Reads `bits` bits, little-endian, at the pointer-sized `addr`. Requires
    /// [`crate::Encoding::Bitvector`].
    pub fn read(&mut self, terms: &mut Terms, region: RegionId, addr: TermId, bits: u32) -> TermId {
        let cells = self.cells(terms, region);
        let memory = terms.var(cells.symbol, 0);
        let parts: Vec<TermId> = cells
            .indices(terms, addr, bits)
            .into_iter()
            .map(|index| terms.select(memory, index))
            .collect();
        let joined = parts
            .into_iter()
            .reduce(|low, high| terms.concat(high, low))
            .expect("values have bits");
        if bits < cells.element() { terms.extract(bits - 1, 0, joined) } else { joined }
    }

    fn zero(
        &mut self,
        terms: &mut Terms,
        (addr, size, region): (ExprId, ExprId, RegionId),
        is_fresh: bool,
    ) -> Result<Vec<Stmt>, Inexact> {
        let cells = self.cells(terms, region);
        if is_fresh && self.program.region(region).zeroed {
            // A fresh object in a zero-initialised region is already zero.
            return Ok(Vec::new());
        }
        let addr = self.value(terms, addr)?;
        let size = self.value(terms, size)?;
        let count = match *terms.get(size) {
            smt::Term::Bv { bits, .. } => bits.div_ceil(u128::from(cells.element() / 8)),
            _ => u128::MAX,
        };
        if count > MAX_ZEROS {
            return Ok(vec![Stmt::Havoc(cells.symbol)]);
        }
        let bits = u32::try_from(count).expect("a small number") * cells.element();
        let mut memory = terms.var(cells.symbol, 0);
        let zero = terms.bv(cells.element(), 0);
        for index in cells.indices(terms, addr, bits) {
            memory = terms.store(memory, index, zero);
        }
        Ok(if count == 0 { Vec::new() } else { vec![Stmt::Assign(cells.symbol, memory)] })
    }
}

/// The edges that zero a never-written object: at program start or directly after its allocation.
pub(super) fn fresh_zeros(program: &Program) -> FxHashSet<EdgeId> {
    let mut fresh = FxHashSet::default();
    let main = program.func(program.main).body.map(|body| body.entry);
    let mut node = program.entry;
    while Some(node) != main
        && let [edge] = program.node(node).leaving[..]
        && let Op::Zero { .. } = program.edge(edge).op
        && fresh.insert(edge)
    {
        node = program.edge(edge).dst;
    }
    for id in program.edge_ids() {
        let edge = program.edge(id);
        let Op::Zero { addr, .. } = edge.op else { continue };
        // An object with several regions is set to zero in each.
        let mut node = edge.src;
        while let [before] = program.node(node).entering[..] {
            let before = program.edge(before);
            match before.op {
                Op::Zero { addr: other, .. } if other == addr => node = before.src,
                Op::Alloc { var, .. } if program.exprs.get(addr).kind == ExprKind::Var(var) => {
                    fresh.insert(id);
                    break;
                }
                _ => break,
            }
        }
    }
    fresh
}

/// Whether a program has operations on memory.
pub(super) fn uses_memory(program: &Program) -> bool {
    let touches = |op: &Op| {
        matches!(
            op,
            Op::Load { .. }
                | Op::Store { .. }
                | Op::Alloc { .. }
                | Op::Free { .. }
                | Op::Zero { .. }
        )
    };
    program.edges.iter().any(|edge| touches(&edge.op))
}

/// The region's array after a store.
fn stored(terms: &mut Terms, cells: Cells, addr: TermId, value: TermId) -> TermId {
    let bits = terms.width(value);
    let element = cells.element();
    let mut memory = terms.var(cells.symbol, 0);
    for (i, index) in (0u32..).zip(cells.indices(terms, addr, bits)) {
        let low = i * element;
        let part = if bits < element {
            // The front end emits no such partial store; it preserves the rest of the cell.
            let old = terms.select(memory, index);
            let rest = terms.extract(element - 1, bits, old);
            terms.concat(rest, value)
        } else {
            terms.extract(low + element - 1, low, value)
        };
        memory = terms.store(memory, index, part);
    }
    memory
}

/// The next free address after an object of `size` bytes at `here`: `here + max(size, 1)`, with the
/// size rounded up to [`ALIGNMENT`]. `pointer` is the pointer width in bits.
fn object_end(terms: &mut Terms, here: TermId, size: TermId, pointer: u32) -> TermId {
    let (zero, one) = (terms.bv(pointer, 0), terms.bv(pointer, 1));
    let size = if terms.width(size) < pointer { terms.zext(pointer, size) } else { size };
    let is_empty = terms.eq(size, zero);
    let size = terms.ite(is_empty, one, size);
    let (more, mask) = (terms.bv(pointer, ALIGNMENT - 1), terms.bv(pointer, !(ALIGNMENT - 1)));
    let rounded = terms.bv_bin(BvBin::Add, size, more);
    let rounded = terms.bv_bin(BvBin::And, rounded, mask);
    terms.bv_bin(BvBin::Add, here, rounded)
}
