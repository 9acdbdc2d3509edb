// SPDX-License-Identifier: Apache-2.0
//! Affine equalities (Karr, *Affine Relationships Among Variables of a Program*, 1976).

use numeric::Interval;
use numeric::gauss::{Echelon, IBig, content};

use super::interface::Lattice;
use super::product::Relation;
use crate::linear::{Linear, dense};

/// The integer solutions of a system of affine equalities. Operations take O(n³).
#[derive(Clone, PartialEq, Debug)]
pub struct Equalities {
    dims: usize,
    /// Affine forms that equal zero, with the constant in the last column.
    system: Echelon,
}

impl Equalities {
    fn row(&self, terms: &[(usize, i128)], constant: i128) -> Vec<IBig> {
        dense(terms, self.dims, constant).into_iter().map(IBig::from).collect()
    }
}

impl Lattice for Equalities {
    fn top(dims: usize) -> Self {
        Self { dims, system: Echelon::default() }
    }

    /// Projects onto `dims`. The other dimensions are eliminated by moving their columns to the
    /// front of the echelon form.
    fn project(&self, dims: &[usize]) -> Self {
        let dropped: Vec<_> = (0..self.dims).filter(|dim| !dims.contains(dim)).collect();
        let order = [&dropped, dims, &[self.dims]].concat();
        let permute = |row: &Vec<IBig>| order.iter().map(|&at| row[at].clone()).collect();
        let permuted: Echelon = self.system.rows().iter().map(permute).collect();
        let rows = permuted.rows().iter().map(|row| row.split_at(dropped.len()));
        let kept = rows.filter(|(front, _)| front.iter().all(IBig::is_zero));
        Self { dims: dims.len(), system: kept.map(|(_, row)| row.to_vec()).collect() }
    }

    /// The affine hull, computed on generators.
    fn join(&self, other: &Self) -> Self {
        if self.leq(other) {
            return other.clone();
        }
        let dual = |system: &Echelon| system.null_space(self.dims + 1);
        let generators = [&self.system, &other.system].into_iter().flat_map(dual).collect();
        Self { dims: self.dims, system: dual(&generators).into_iter().collect() }
    }

    fn meet(&self, other: &Self) -> Self {
        let rows = self.system.rows().iter().chain(other.system.rows());
        Self { dims: self.dims, system: rows.cloned().collect() }
    }

    fn leq(&self, other: &Self) -> bool {
        other.system.rows().iter().all(|row| self.system.spans(row))
    }

    /// Widening needs no extrapolation, since the lattice has finite height.
    fn widen(&self, other: &Self, _thresholds: &[i64]) -> Self {
        self.join(other)
    }
}

impl Relation for Equalities {
    /// Whether the GCD test shows that there is no integer solution. The entries of a row are
    /// coprime, so a common divisor of its coefficients cannot divide its constant.
    fn is_empty(&self) -> bool {
        self.system.rows().iter().any(|row| !content(&row[..self.dims]).is_one())
    }

    fn sum(&self, terms: &[(usize, i128)]) -> Interval {
        let mut row = self.row(terms, 0);
        row.push(IBig::ONE);
        self.system.reduce(&mut row);
        let (constant, scale) = (&row[self.dims], &row[self.dims + 1]);
        let fixed = row[..self.dims].iter().all(IBig::is_zero) && (constant % scale).is_zero();
        match i128::try_from(constant / scale) {
            Ok(value) if fixed => Interval::constant(value),
            _ => Interval::TOP,
        }
    }

    fn equal_zero(&mut self, form: &Linear) {
        if let Some(constant) = form.offset.as_constant() {
            self.system.insert(self.row(form.terms(), constant));
        }
    }

    fn add_dims(&mut self, count: usize) {
        let zeros = vec![IBig::ZERO; count];
        let pad = |row: &Vec<IBig>| [&row[..self.dims], &zeros, &row[self.dims..]].concat();
        self.system = self.system.rows().iter().map(pad).collect();
        self.dims += count;
    }
}
