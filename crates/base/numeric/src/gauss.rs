// SPDX-License-Identifier: Apache-2.0
//! Gauss-Jordan elimination and null spaces.
//!
//! [`Echelon`] is exact: it eliminates fraction-free over big integers. Large sample matrices
//! suffer from coefficient growth, so [`small_null_space`] and [`independent`] run the same
//! elimination over a prime field.

pub use dashu_int::IBig;
use dashu_int::ops::Gcd;
use steps::Cost;

/// The update of an entry in Gaussian elimination.
const MATRIX_ENTRY_COST: Cost = Cost::new(6);

/// A matrix entry. The default value is zero.
pub trait Scalar: Clone + Default + PartialEq {
    /// Scales a row to its canonical multiple, given the column of its first non-zero entry.
    fn normalise(row: &mut [Self], pivot: usize);

    /// Clears `row[pivot]` by adding a multiple of the normalised row `by` to a positive multiple
    /// of `row`.
    fn eliminate(row: &mut [Self], by: &[Self], pivot: usize);
}

/// The greatest common divisor of the entries; zero if all are zero.
pub fn content(row: &[IBig]) -> IBig {
    let mut divisor = IBig::ZERO;
    for entry in row.iter().filter(|entry| !entry.is_zero()) {
        divisor = divisor.gcd(entry).into();
        if divisor.is_one() {
            break;
        }
    }
    divisor
}

impl Scalar for IBig {
    fn normalise(row: &mut [Self], pivot: usize) {
        let divisor = content(row) * row[pivot].signum();
        if !divisor.is_one() {
            row.iter_mut().for_each(|entry| *entry /= &divisor);
        }
    }

    fn eliminate(row: &mut [Self], by: &[Self], pivot: usize) {
        let common = IBig::from((&row[pivot]).gcd(&by[pivot]));
        let (scale, factor) = (&by[pivot] / &common, &row[pivot] / &common);
        if !scale.is_one() {
            row.iter_mut().for_each(|entry| *entry *= &scale);
        }
        for (entry, other) in row.iter_mut().zip(by).filter(|pair| !pair.1.is_zero()) {
            *entry -= other * &factor;
        }
    }
}

/// A linear subspace, represented by its unique basis in reduced row echelon form. Integer rows
/// are coprime and have a positive pivot. All rows must have the same length.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
pub struct Echelon<T = IBig> {
    rows: Vec<Vec<T>>,
    pivots: Vec<usize>,
}

impl<T: Scalar> Echelon<T> {
    /// The basis, ordered by pivot column.
    pub fn rows(&self) -> &[Vec<T>] {
        &self.rows
    }

    /// Clears the pivot columns of `row`, scaling it by a positive factor. Entries beyond the
    /// width of the basis are only scaled, so an appended 1 records that factor.
    pub fn reduce(&self, row: &mut [T]) {
        steps::charge(MATRIX_ENTRY_COST, self.rows.len() * row.len());
        for (by, &pivot) in self.rows.iter().zip(&self.pivots) {
            if row[pivot] != T::default() {
                T::eliminate(row, by, pivot);
            }
        }
    }

    /// Whether `row` is a linear combination of the basis.
    pub fn spans(&self, row: &[T]) -> bool {
        let mut row = row.to_vec();
        self.reduce(&mut row);
        row.iter().all(|entry| *entry == T::default())
    }

    /// Extends the subspace by `row`. Returns whether the rank grew.
    pub fn insert(&mut self, mut row: Vec<T>) -> bool {
        self.reduce(&mut row);
        let Some(pivot) = row.iter().position(|entry| *entry != T::default()) else { return false };
        T::normalise(&mut row, pivot);
        for (other, &other_pivot) in self.rows.iter_mut().zip(&self.pivots) {
            if other[pivot] != T::default() {
                T::eliminate(other, &row, pivot);
                T::normalise(other, other_pivot);
            }
        }
        let at = self.pivots.partition_point(|&other| other < pivot);
        self.rows.insert(at, row);
        self.pivots.insert(at, pivot);
        true
    }

    fn free_columns(&self, columns: usize) -> impl DoubleEndedIterator<Item = usize> {
        (0..columns).filter(|column| !self.pivots.contains(column))
    }
}

impl<T: Scalar> FromIterator<Vec<T>> for Echelon<T> {
    fn from_iter<I: IntoIterator<Item = Vec<T>>>(rows: I) -> Self {
        let mut echelon = Self::default();
        for row in rows {
            if echelon.rows.len() == row.len() {
                break;
            }
            echelon.insert(row);
        }
        echelon
    }
}

impl Echelon {
    /// A basis of the vectors of length `columns` that are orthogonal to all rows: one vector per
    /// free column, in column order, with coprime entries of which the first is positive.
    pub fn null_space(&self, columns: usize) -> Vec<Vec<IBig>> {
        let solve = |free: usize| {
            let rows =
                || self.rows.iter().zip(&self.pivots).filter(|(row, _)| !row[free].is_zero());
            let mut vector = vec![IBig::ZERO; columns];
            vector[free] = rows().map(|(row, &pivot)| &row[pivot]).product();
            for (row, &pivot) in rows() {
                vector[pivot] = -(&vector[free] / &row[pivot] * &row[free]);
            }
            IBig::normalise(&mut vector, rows().next().map_or(free, |(_, &pivot)| pivot));
            vector
        };
        self.free_columns(columns).map(solve).collect()
    }
}

/// The greatest magnitude of an entry in the result of [`small_null_space`].
pub const MAX_COEFFICIENT: i128 = 1 << 20;

/// A prime far from any power of two, since samples are rich in those.
const PRIME: i128 = 1_000_000_000_000_000_003;

/// An integer modulo [`PRIME`].
#[derive(Clone, Copy, Default, PartialEq)]
struct Residue(i128);

impl Residue {
    fn new(value: i128) -> Self {
        Self(value.rem_euclid(PRIME))
    }

    /// Rational reconstruction (Wang 1981): the smallest `d` that the extended Euclidean algorithm
    /// yields with `d * self` in `0..=bound`. For bound 1, this is the inverse.
    fn denominator(self, bound: i128) -> i128 {
        let (mut previous, mut current) = ((PRIME, 0), (self.0, 1));
        while current.0 > bound {
            let quotient = previous.0 / current.0;
            let next = (previous.0 - quotient * current.0, previous.1 - quotient * current.1);
            (previous, current) = (current, next);
        }
        current.1
    }
}

impl Scalar for Residue {
    fn normalise(row: &mut [Self], pivot: usize) {
        let inverse = row[pivot].denominator(1);
        if inverse != 1 {
            row.iter_mut().for_each(|entry| *entry = Self::new(entry.0 * inverse));
        }
    }

    fn eliminate(row: &mut [Self], by: &[Self], pivot: usize) {
        let factor = row[pivot].0;
        for (entry, other) in row.iter_mut().zip(by).filter(|pair| pair.1.0 != 0) {
            *entry = Self::new(entry.0 - factor * other.0);
        }
    }
}

/// The vectors with entries up to [`MAX_COEFFICIENT`] in the reduced echelon basis of the null
/// space of `rows`, whose entries may have any size.
///
/// Every result is checked to be exactly orthogonal to all rows. One can be missed only if a
/// 60-bit prime divides a non-zero minor of the matrix.
pub fn small_null_space(rows: &[Vec<i128>], columns: usize) -> Vec<Vec<i128>> {
    // Eliminating from the right puts the null space itself into echelon form.
    let mirror = |row: &Vec<i128>| row.iter().rev().copied().map(Residue::new).collect();
    let echelon: Echelon<Residue> = rows.iter().map(mirror).collect();
    let lift = |free: usize| {
        let scale = echelon.rows.iter().try_fold(1, |scale, row| {
            let missing = Residue::new(row[free].0 * scale).denominator(MAX_COEFFICIENT);
            Some(scale * missing.abs()).filter(|&scale| scale <= MAX_COEFFICIENT)
        })?;
        let mut vector = vec![0; columns];
        vector[free] = scale;
        for (row, &pivot) in echelon.rows.iter().zip(&echelon.pivots) {
            vector[pivot] = Residue::new(PRIME / 2 - row[free].0 * scale).0 - PRIME / 2;
        }
        vector.reverse();
        let orthogonal = |row: &Vec<i128>| {
            let terms = row.iter().zip(&vector).filter(|pair| *pair.1 != 0);
            terms.map(|(&a, &b)| IBig::from(a) * b).sum::<IBig>().is_zero()
        };
        let small = vector.iter().all(|entry| entry.abs() <= MAX_COEFFICIENT);
        (small && rows.iter().all(orthogonal)).then_some(vector)
    };
    echelon.free_columns(columns).rev().filter_map(lift).collect()
}

/// The indices of the vectors that are linearly independent of their predecessors. As in
/// [`small_null_space`], an unlucky prime can cause an omission.
pub fn independent(vectors: &[Vec<i128>]) -> Vec<usize> {
    let mut echelon = Echelon::default();
    let residues = |at: usize| vectors[at].iter().copied().map(Residue::new).collect();
    (0..vectors.len()).filter(|&at| echelon.insert(residues(at))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn big(rows: &[Vec<i128>]) -> Vec<Vec<IBig>> {
        rows.iter().map(|row| row.iter().map(|&entry| entry.into()).collect()).collect()
    }

    #[test]
    fn exact_and_modular_null_spaces_agree_on_all_small_matrices() {
        for code in 0..1usize << 12 {
            let entry = |at: usize| [0, 1, -2, 3][(code >> (2 * at)) & 3];
            let rows = [(0..3).map(entry).collect(), (3..6).map(entry).collect()];
            let echelon = Echelon::from_iter(big(&rows));
            let kernel = Echelon::from_iter(echelon.null_space(3));
            assert_eq!(kernel.rows(), big(&small_null_space(&rows, 3)));
            assert_eq!(kernel.rows().len() + independent(&rows).len(), 3);
            assert_eq!(Echelon::from_iter(kernel.null_space(3)), echelon);
            assert!(big(&rows).iter().all(|row| echelon.spans(row)));
        }
    }

    #[test]
    fn large_entries_lose_no_equation() {
        let row = |x: i128| vec![1, x.pow(30), 2 * x.pow(30) + 3, i128::MAX / x];
        let rows: Vec<_> = (5..12).map(row).collect();
        let expected = [vec![3, 2, -1, 0]];
        assert_eq!(small_null_space(&rows, 4), expected);
        assert_eq!(Echelon::from_iter(big(&rows)).null_space(4), big(&expected));
    }
}
