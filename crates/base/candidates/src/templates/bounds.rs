// SPDX-License-Identifier: Apache-2.0
//! Templates for the values of one integer.

use itertools::{AllEqualValueError, Itertools};
use numeric::CmpOp;

use super::{Instances, Origin};
use crate::formula::{Comparison, Formula};
use crate::vocabulary::{Quantity, Vocabulary};

/// The congruences that are tried for each quantity, as moduli with residues.
const COMMON_CONGRUENCES: [(i128, i128); 4] = [(2, 0), (2, 1), (3, 0), (4, 0)];
/// The further moduli for a quantity that has several values in the samples.
const SAMPLED_MODULI: [i128; 3] = [4, 8, 16];
/// The exponents `e` of the upper bounds `2^e` that are tried for a power of two.
const EXPONENTS: [u32; 5] = [16, 30, 31, 32, 62];

/// The subjects that are no pointers.
fn integers<T>(vocabulary: &Vocabulary<T>) -> impl Iterator<Item = (Origin, &Quantity<T>)> {
    let found = vocabulary.subjects().filter(|(_, quantity)| !quantity.is_pointer);
    found.map(|(id, quantity)| (Origin::Quantity(id), quantity))
}

/// The constants of `quantity` that are values of its type.
fn constants<T>(quantity: &Quantity<T>) -> impl Iterator<Item = i128> {
    quantity
        .constants
        .iter()
        .copied()
        .filter(|&constant| quantity.atom.ty.wrap(constant) == constant)
}

/// Whether the samples of `quantity` are several powers of two, and perhaps 0.
fn is_doubled<T>(quantity: &Quantity<T>) -> bool {
    quantity.values().all(|value| value.count_ones() <= 1)
        && !quantity.values().filter(|&value| value != 0).all_equal()
}

impl<T: Copy + Eq> Instances<'_, T> {
    pub(super) fn signs(&mut self) {
        for (origin, &Quantity { atom, .. }) in integers(self.vocabulary) {
            if atom.ty.signed {
                self.add(origin, Comparison::new(0, CmpOp::Le, atom, atom.ty));
            }
            self.add(origin, Comparison::new(0, CmpOp::Lt, atom, atom.ty));
            self.add(origin, Comparison::with_constant(atom, CmpOp::Eq, 0));
        }
    }

    pub(super) fn limits(&mut self) {
        for (origin, quantity) in integers(self.vocabulary) {
            for constant in constants(quantity) {
                for op in [CmpOp::Le, CmpOp::Lt] {
                    self.add(origin, Comparison::with_constant(quantity.atom, op, constant));
                }
            }
        }
    }

    pub(super) fn thresholds(&mut self) {
        for (origin, quantity) in integers(self.vocabulary) {
            for constant in constants(quantity) {
                let at_most = Comparison::with_constant(quantity.atom, CmpOp::Le, constant);
                self.add(origin, at_most.clone());
                self.add(origin, at_most.mirrored());
                self.add(origin, Comparison::with_constant(quantity.atom, CmpOp::Ne, constant));
            }
        }
    }

    pub(super) fn ranges(&mut self) {
        for (origin, quantity) in integers(self.vocabulary) {
            let atom = quantity.atom;
            if let Some((least, greatest)) = quantity.values().minmax().into_option() {
                self.add(origin, Comparison::new(least, CmpOp::Le, atom, atom.ty));
                self.add(origin, Comparison::with_constant(atom, CmpOp::Le, greatest));
            }
        }
    }

    pub(super) fn congruences(&mut self) {
        for (origin, quantity) in integers(self.vocabulary) {
            let (atom, mut wanted) = (quantity.atom, Vec::from(COMMON_CONGRUENCES));
            if let Err(AllEqualValueError(Some([value, _]))) = quantity.values().all_equal_value() {
                wanted.extend(SAMPLED_MODULI.map(|modulus| (modulus, value.rem_euclid(modulus))));
            }
            for (modulus, residue) in wanted.into_iter().unique() {
                // The bits of a negative number have another remainder, unless the modulus is a power of two.
                if modulus <= atom.ty.max() && (modulus.count_ones() == 1 || !atom.ty.signed) {
                    let value = atom.into();
                    self.add(origin, Formula::Congruence { value, ty: atom.ty, modulus, residue });
                }
            }
        }
    }

    pub(super) fn powers_of_two(&mut self) {
        for (origin, quantity) in integers(self.vocabulary).filter(|it| is_doubled(it.1)) {
            self.add(origin, Formula::PowerOfTwo(quantity.atom));
        }
    }

    pub(super) fn power_bounds(&mut self) {
        for (origin, &Quantity { atom, .. }) in
            integers(self.vocabulary).filter(|it| is_doubled(it.1))
        {
            for bound in EXPONENTS.map(|exponent| 1 << exponent) {
                if bound < atom.ty.max() {
                    self.add(origin, Comparison::with_constant(atom, CmpOp::Le, bound));
                }
            }
        }
    }

    pub(super) fn values(&mut self) {
        for (id, quantity) in self.vocabulary.numbered() {
            if let Some(values) = &quantity.motion.values {
                self.add(Origin::Quantity(id), Formula::OneOf(quantity.atom, values.clone()));
            }
        }
    }
}
