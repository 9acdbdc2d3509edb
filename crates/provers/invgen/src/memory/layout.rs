// SPDX-License-Identifier: Apache-2.0
//! Groups the accesses of a program into arrays and scalar cells. Their objects and indices are
//! those of the module. The grouping is a heuristic: mistakes cost precision, not soundness.

use std::collections::BTreeSet;

use cfa::ir::{ExprKind, IntTy, Op};
use cfa::{ExprId, Program, RegionId, VarId};
use cpa_predicate::Manager;
use itertools::Itertools;
use rustc_hash::FxHashMap;
use smt::{BvBin, Sort, SymId, TermId};

use crate::memory::address::{Address, Base, Bytes, Index, Summand};
use crate::memory::pointers::{Access, Pointers};
use crate::syntax::{definition, single_assignment_variables};
use crate::terms::{INDEX_TY, apply, number, pointer_bits, resize};

/// The maximum number of scalar memory locations that candidate invariants may mention.
const CELLS: usize = 8;
/// The maximum number of arrays that candidate invariants may mention.
const ARRAYS: usize = 16;

/// A location at a fixed offset from a declared object or a single-assignment pointer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Cell {
    pub(crate) region: RegionId,
    pub(crate) base: Base,
    /// The offset from the base, in bytes.
    pub(crate) offset: i128,
    pub(crate) ty: IntTy,
}

impl Cell {
    /// The SMT term that reads this cell from memory.
    pub(crate) fn term(&self, manager: &mut Manager) -> TermId {
        let base = self.base.term(manager);
        let addr = apply(&mut manager.terms, BvBin::Add, base, self.offset);
        manager.encoder.read(&mut manager.terms, self.region, addr, self.ty.bits)
    }

    /// The address in a concrete state.
    pub(crate) fn address(&self, program: &Program, vars: &FxHashMap<VarId, i128>) -> Option<u64> {
        u64::try_from(self.base.address(program, vars)?.checked_add(self.offset)?).ok()
    }
}

/// Equally spaced elements of one type.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Array {
    pub(crate) region: RegionId,
    pub(crate) base: Base,
    /// The offset of the first element, in bytes.
    pub(crate) offset: i128,
    /// The distance between elements, in bytes.
    pub(crate) stride: i128,
    /// The type of elements.
    pub(crate) ty: IntTy,
    /// The variables that occur in the indices of the array.
    pub(crate) indices: BTreeSet<VarId>,
    /// The indices at which the array is accessed.
    pub(crate) uses: Vec<Index>,
    /// The symbolic lengths of the array, taken from allocations.
    pub(crate) sizes: Vec<Index>,
    /// The constant lengths of the array.
    pub(crate) lengths: Vec<i128>,
}

impl Array {
    fn key(&self) -> (Base, i128, i128, u32) {
        (self.base, self.offset, self.stride, self.ty.bits)
    }

    /// The address of the element `factor * index + shift`.
    pub(crate) fn address(
        &self,
        manager: &mut Manager,
        index: TermId,
        (factor, shift): (i128, i128),
    ) -> TermId {
        let (base, width) = (self.base.term(manager), pointer_bits(manager));
        let terms = &mut manager.terms;
        let index = resize(terms, index, INDEX_TY, width);
        let distance = apply(terms, BvBin::Mul, index, factor * self.stride);
        let distance = apply(terms, BvBin::Add, distance, self.offset + shift * self.stride);
        terms.bv_bin(BvBin::Add, base, distance)
    }

    /// The element at [`Array::address`].
    pub(crate) fn element(
        &self,
        manager: &mut Manager,
        index: TermId,
        map: (i128, i128),
    ) -> TermId {
        let addr = self.address(manager, index, map);
        manager.encoder.read(&mut manager.terms, self.region, addr, self.ty.bits)
    }

    /// The address of the element with index 0.
    pub(crate) fn start(&self, program: &Program, vars: &FxHashMap<VarId, i128>) -> Option<i128> {
        self.base.address(program, vars)?.checked_add(self.offset)
    }
}

/// The arrays and scalar memory locations that candidate invariants may mention, as guessed from
/// the program's accesses.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Layout {
    pub(crate) arrays: Vec<Array>,
    pub(crate) cells: Vec<Cell>,
}

impl Layout {
    /// Infers the layout from all loads and stores.
    pub(crate) fn of(program: &Program) -> Self {
        let mut layout = Layout::default();
        let pointers = Pointers::of(program);
        let single_assignment = single_assignment_variables(program);
        let mut cells = Vec::new();
        for (addr, region, ty) in accesses(program) {
            if let Some(access) = pointers.access(program, addr) {
                layout.access(program, access, region, ty);
            }
            if let Some(Address { base, offset }) = Address::of(program, addr)
                && offset.scaled.is_empty()
                && base.is_in_scope(&|var| single_assignment.contains(&var))
            {
                cells.push(Cell { region, base, offset: offset.constant, ty });
            }
        }
        // The cells of declared objects come first.
        cells.sort_by_key(|cell| matches!(cell.base, Base::Pointer(_)));
        let distinct = cells.into_iter().unique_by(|cell| (cell.base, cell.offset, cell.ty.bits));
        layout.cells = distinct.take(CELLS).collect();
        layout.find_sizes(program);
        layout.aliases(program);
        layout.arrays.truncate(ARRAYS);
        layout
    }

    fn access(&mut self, program: &Program, access: Access, region: RegionId, ty: IntTy) {
        let Access { base, offset, stride, index, length } = access;
        if stride < i128::from(ty.bits / 8) {
            return;
        }
        let indices: BTreeSet<VarId> =
            index.parts.iter().flat_map(|part| part.variables(program)).collect();
        match self.arrays.iter_mut().find(|array| array.key() == (base, offset, stride, ty.bits)) {
            Some(array) => {
                array.indices.extend(indices);
                if !array.uses.contains(&index) {
                    array.uses.push(index);
                }
            }
            None => {
                self.arrays.push(Array {
                    region,
                    base,
                    offset,
                    stride,
                    ty,
                    indices,
                    uses: vec![index],
                    lengths: Vec::from_iter(length),
                    sizes: Vec::new(),
                });
            }
        }
    }

    /// Finds the lengths of allocated arrays.
    fn find_sizes(&mut self, program: &Program) {
        for edge in &program.edges {
            let Op::Alloc { var, size, .. } = edge.op else { continue };
            let mut parts = Bytes::default();
            parts.add(program, definition(program, size), 1);
            for array in self.arrays.iter_mut().filter(|array| array.base == Base::Pointer(var)) {
                let stride = array.stride;
                if parts.scaled.iter().all(|part| part.factor % stride == 0)
                    && !parts.scaled.is_empty()
                {
                    let parts = parts.scaled.iter().cloned();
                    let parts = parts
                        .map(|part| Summand { factor: part.factor / stride, ..part })
                        .collect();
                    array.sizes.push(Index { constant: 0, parts, cursor: None });
                }
            }
        }
    }

    /// Adds an array for each pointer that is copied or passed to the base of a known one.
    fn aliases(&mut self, program: &Program) {
        let sources: Vec<(VarId, ExprId)> = program.assigned().collect();
        let mut next = 0;
        while next < self.arrays.len() && self.arrays.len() < 2 * ARRAYS {
            let array = self.arrays[next].clone();
            next += 1;
            let Base::Pointer(pointer) = array.base else { continue };
            for &(_, value) in sources.iter().filter(|(var, _)| *var == pointer) {
                let (base, shift) =
                    match (program.as_address(value), &program.exprs.get(value).kind) {
                        (Some((object, offset)), _) => (Base::Object(object), offset.into()),
                        (None, &ExprKind::Var(var)) => (Base::Pointer(var), 0),
                        (None, _) => continue,
                    };
                let alias = Array { base, offset: array.offset + shift, ..array.clone() };
                if self.arrays.iter().all(|known| known.key() != alias.key()) {
                    self.arrays.push(alias);
                }
            }
        }
    }
}

/// The address, region and type of every load and store.
fn accesses(program: &Program) -> impl Iterator<Item = (ExprId, RegionId, IntTy)> {
    program.edges.iter().filter_map(|edge| match edge.op {
        Op::Load { var, addr, region } => Some((addr, region, program.var(var).ty)),
        Op::Store { addr, value, region } => Some((addr, region, program.exprs.ty(value))),
        _ => None,
    })
}

/// The SMT array that models a region.
pub(crate) fn region_symbol(manager: &mut Manager, region: RegionId) -> Option<SymId> {
    let width = pointer_bits(manager);
    let addr = number(&mut manager.terms, 0, width);
    let value = manager.encoder.read(&mut manager.terms, region, addr, 8);
    let mut symbols = manager.terms.symbols(value).into_iter().map(|(symbol, _)| symbol);
    symbols.find(|&symbol| matches!(manager.terms.symbol_sort(symbol), Sort::Array { .. }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use cfa::{Options, Source};

    fn layout(text: &str) -> Layout {
        let source = Source { name: "t.c".into(), text: text.into() };
        Layout::of(&cfa_c::load(&[source], &Options::default()).unwrap())
    }

    #[test]
    fn arrays_of_structures_and_of_arrays() {
        let found = layout(
            "struct s { int x; char y; } a[10]; int m[4][6]; int main(void) { int i = 0, j = 1;
            while (i < 3) { a[i + 1].y = 1; m[i][j] = 2; i++; } return a[2].x; }",
        );
        let [y, m] = &found.arrays[..] else { panic!("{found:?}") };
        assert_eq!((y.offset, y.stride, y.lengths[0]), (4, 8, 10));
        assert_eq!((m.offset, m.stride, m.lengths[0]), (0, 4, 24));
        let factors: Vec<i128> = m.uses[0].parts.iter().map(|part| part.factor).collect();
        assert_eq!(factors, [6, 1], "rows have six elements");
        assert_eq!(found.cells.len(), 1, "a[2].x has a fixed address");
    }

    #[test]
    fn sizes_and_rows_of_allocated_arrays() {
        let found = layout(
            "extern void *malloc(unsigned); int main(void) { int m = 3, n = 4, i = 0, s = 0; int a[m][n];
            short *b = malloc(n * sizeof(short)); while (i < 3) { a[i][1] = i; b[i] = 1; s += b[i]; i++; } return s; }",
        );
        let [a, b] = &found.arrays[..] else { panic!("{found:?}") };
        let products =
            |index: &Index| index.parts.iter().map(|part| part.product.len()).collect::<Vec<_>>();
        assert_eq!((a.stride, products(&a.sizes[0])), (4, vec![2]), "m times n elements");
        assert_eq!(a.uses[0].rows().count(), 1, "a row begins at i times n");
        assert_eq!((b.stride, products(&b.sizes[0])), (2, vec![1]));
    }

    #[test]
    fn an_access_belongs_to_its_array_whatever_its_constant_part() {
        let found = layout(
            "int a[900], b[40]; int main(int i) { int *p = i ? a : b; return *p + (b - 500)[i]; }",
        );
        let [b] = &found.arrays[..] else { panic!("{found:?}") };
        assert_eq!((b.lengths[0], b.uses[0].constant), (40, -500));
    }

    #[test]
    fn arrays_passed_as_parameters() {
        let found = layout(
            "int g[9]; void f(int *p) { for (int i = 0; i < 9; i++) p[i] = i; } int main(void) { f(g); return 0; }",
        );
        let bases: Vec<bool> =
            found.arrays.iter().map(|array| matches!(array.base, Base::Object(_))).collect();
        assert_eq!(bases, [false, true]);
    }
}
