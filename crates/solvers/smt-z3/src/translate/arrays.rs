// SPDX-License-Identifier: Apache-2.0
//! Translation of arrays, natively or by Ackermann's reduction (Ackermann, 1954).
//!
//! The reduction replaces each read of an array variable by a fresh variable (a cell) and each read
//! over a write by an if-then-else. The solver asserts functional consistency for indices that may
//! be equal; most differ by a constant and need no constraint. Equations between arrays cannot be
//! expressed.

use rustc_hash::FxHashMap;
use smt::term::Writes;
use smt::{Error, Sort, Term, TermId, Terms};
use z3::ast::{Array, Ast, BV, Bool, Dynamic};
use z3_sys::Z3_mk_const_array;

use super::{Translator, cast};
use crate::context::catching;

/// A read of an array variable.
pub(crate) struct Cell {
    pub(crate) array: TermId,
    pub(crate) index: TermId,
    pub(crate) value: Dynamic,
}

/// The value of a read and the distinct cells that it depends on.
type Read = (Dynamic, Vec<usize>);

/// The state of Ackermann's reduction of arrays: the fresh constants (*cells*) that stand for reads
/// of array variables.
#[derive(Default)]
pub(crate) struct Cells {
    pub(crate) all: Vec<Cell>,
    /// The translated reads, keyed by array and index.
    reads: FxHashMap<(TermId, TermId), Read>,
}

impl Cells {
    /// The cells that a read depends on.
    pub(crate) fn of_read(&self, array: TermId, index: TermId) -> &[usize] {
        self.reads.get(&(array, index)).map_or(&[], |(_, cells)| cells)
    }
}

impl Translator {
    pub(super) fn array(&self, t: TermId) -> Array {
        cast(&self.memo[&t])
    }

    pub(super) fn const_array(&self, index: u32, element: TermId) -> Result<Dynamic, Error> {
        let (domain, element) = (self.sort(Sort::Bv(index))?, self.memo[&element].get_z3_ast());
        // SAFETY: the translator keeps the sort and the element alive.
        unsafe { self.context.wrap(Z3_mk_const_array(self.context.raw(), domain, element)) }
    }

    pub(super) fn store(
        &self,
        terms: &Terms,
        array: TermId,
        base: TermId,
        writes: &Writes,
    ) -> Result<Dynamic, Error> {
        let mut array = self.array(array);
        for (offset, element) in writes.to_vec() {
            array = array.store(&self.address(terms, base, offset)?, &self.memo[&element]);
        }
        Ok(array.into())
    }

    /// `base + offset`.
    fn address(&self, terms: &Terms, base: TermId, offset: u128) -> Result<BV, Error> {
        let (width, ast) = (terms.width(base), cast::<BV>(&self.memo[&base]));
        match terms.as_bv(base) {
            Some(bits) => self.bv(width, bits.wrapping_add(offset)),
            None if offset == 0 => Ok(ast),
            None => Ok(ast.bvadd(self.bv(width, offset)?)),
        }
    }

    /// Translates `array[index]` without arrays, as a case distinction over stored values and fresh
    /// cells. Returns the value and the cells that it depends on. The operands must already be
    /// translated.
    pub(super) fn read(
        &mut self,
        terms: &Terms,
        array: TermId,
        index: TermId,
    ) -> Result<Read, Error> {
        if let Some(known) = self.cells.reads.get(&(array, index)) {
            return Ok(known.clone());
        }
        let result = match *terms.get(array) {
            Term::ConstArray { element, .. } => (self.memo[&element].clone(), Vec::new()),
            Term::Store { array: below, base, ref writes } => {
                let (mut value, cells) = self.read(terms, below, index)?;
                for (offset, element) in writes.to_vec() {
                    let hit = Dynamic::eq(&self.memo[&index], self.address(terms, base, offset)?);
                    value = hit.ite(&self.memo[&element], &value);
                }
                (value, cells)
            }
            Term::Ite(c, x, y) => {
                let (x, mut cells) = self.read(terms, x, index)?;
                let (y, mut more) = self.read(terms, y, index)?;
                // Exponentially many paths through the DAG may reach the same cell.
                more.retain(|cell| !cells.contains(cell));
                cells.extend(more);
                (cast::<Bool>(&self.memo[&c]).ite(&x, &y), cells)
            }
            _ => {
                let Sort::Array { element, .. } = terms.sort(array) else {
                    unreachable!("constructors guarantee an array operand")
                };
                let value = self.fresh(c"cell", Sort::Bv(element))?;
                self.cells.all.push(Cell { array, index, value: value.clone() });
                (value, vec![self.cells.all.len() - 1])
            }
        };
        self.cells.reads.insert((array, index), result.clone());
        Ok(result)
    }

    /// Functional consistency: equal indices imply equal values.
    pub(crate) fn consistency(&self, a: &Cell, b: &Cell) -> Result<Bool, Error> {
        let (i, j) = (&self.memo[&a.index], &self.memo[&b.index]);
        catching(|| Ok(i.eq(j).implies(a.value.eq(&b.value))))
    }
}
