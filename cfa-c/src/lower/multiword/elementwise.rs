// SPDX-License-Identifier: Apache-2.0
//! Complex numbers (C17 6.3.1.6 to 6.3.1.8, G.5) and GCC's vectors, element by element.

use cfa::{HavocOrigin, UnOp};

use crate::ast::{Binary, Range};
use crate::layout::size_align;
use crate::lower::lvalue::Lvalue;
use crate::lower::{Lower, Val};
use crate::types::{Type, int};

impl Lower<'_> {
    /// The elements of a complex number or vector; any other value is its only element.
    pub(super) fn elements(&mut self, value: Val, range: Range) -> Vec<Val> {
        let ty = value.ty();
        let Some((element, _)) = ty.elements() else { return vec![value] };
        let words = self.words(value, range);
        words
            .chunks(self.word_layout(element).len())
            .map(|words| self.value_of_words(words, element, range))
            .collect()
    }

    /// A complex number or vector of the converted values, followed by zeros.
    pub(in crate::lower) fn value_of_elements(
        &mut self,
        mut values: Vec<Val>,
        ty: &Type,
        range: Range,
    ) -> Val {
        let (element, count) = ty.elements().expect("a complex or vector type");
        values.resize(count as usize, self.constant(0, Type::INT));
        let mut words = Vec::new();
        for value in values {
            let value = self.convert(value, element, range);
            words.extend(self.words(value, range));
        }
        self.value_of_words(&words, ty, range)
    }

    /// `__real__` or `__imag__`, which the syntax tree represents as members.
    pub(in crate::lower) fn complex_part(&mut self, whole: &Lvalue, name: &str) -> Option<Lvalue> {
        let Type::Complex(element) = &whole.ty else { return None };
        let offset = match name.trim_end_matches('_') {
            "__real" => 0,
            "__imag" => size_align(element, &self.records, self.machine)?.0,
            _ => return None,
        };
        Some(Lvalue::new(self.offset_place(&whole.place, offset), (**element).clone()))
    }

    /// An operator in a complex type. A real operand has no imaginary part, not even zero.
    pub(super) fn complex_arithmetic(
        &mut self,
        op: Binary,
        operands: [Val; 2],
        ty: &Type,
        range: Range,
    ) -> Option<Val> {
        use Binary::{Add, BitAnd, BitOr, Div, Eq, Mul, Ne, Sub};
        let (element, _) = ty.elements()?;
        let [left, right] = operands.map(|value| {
            let is_complex = value.ty().elements().is_some() || op.is_comparison();
            let value = self.convert(value, if is_complex { ty } else { element }, range);
            self.elements(value, range)
        });
        let mut apply =
            |op, a: &Val, b: &Val| self.checked_arithmetic(op, a.clone(), b.clone(), range);
        let parts = match (op, &left[..], &right[..]) {
            (Eq | Ne, [a, b], [c, d]) => {
                let (real, imaginary) = (apply(op, a, c), apply(op, b, d));
                return Some(apply(if op == Eq { BitAnd } else { BitOr }, &real, &imaginary));
            }
            (Add | Sub, [a, b], [c, d]) => [apply(op, a, c), apply(op, b, d)],
            (Add | Sub, [a, b], [c]) | (Add, [a], [c, b]) => [apply(op, a, c), b.clone()],
            (Sub, [a], [c, d]) => [apply(op, a, c), self.negation(d.clone(), range)],
            (Mul | Div, [a, b], [c]) | (Mul, [c], [a, b]) => [apply(op, a, c), apply(op, b, c)],
            (Mul, [a, b], [c, d]) => {
                let [ac, bd, ad, bc] =
                    [(a, c), (b, d), (a, d), (b, c)].map(|(x, y)| apply(Mul, x, y));
                let parts = [apply(Sub, &ac, &bd), apply(Add, &ad, &bc)];
                // The run-time library may turn two NaNs into infinities (C17 G.5.1).
                let [x, y] = parts.each_ref().map(|part| apply(Ne, part, part));
                let recovers = apply(BitAnd, &x, &y);
                let recovers = self.condition(recovers, range);
                let product = self.value_of_elements(parts.into(), ty, range);
                let origin =
                    HavocOrigin::Unmodelled { what: "complex product that is not finite".into() };
                let mut words = self.words(product, range);
                for word in &mut words {
                    *word = self.havoc_if(recovers, *word, origin.clone(), range);
                }
                return Some(self.value_of_words(&words, ty, range));
            }
            // The algorithm, and so the rounding error, differs between versions of libgcc.
            (Div, ..) if element.is_float() => {
                return Some(self.unmodelled_words("complex quotient", ty, range));
            }
            _ => return None,
        };
        Some(self.value_of_elements(parts.into(), ty, range))
    }

    /// An operator on vectors. A scalar operand is broadcast, and a true comparison yields -1.
    pub(super) fn vector_arithmetic(
        &mut self,
        op: Binary,
        operands: [Val; 2],
        ty: &Type,
        range: Range,
    ) -> Option<Val> {
        let (element, count) = ty.elements()?;
        let bits = element.storage(self.machine)?.bits;
        let is_shift = matches!(op, Binary::Shl | Binary::Shr);
        let [left, right] = operands.map(|value| self.elements(value, range));
        let mut results = Vec::new();
        for (a, b) in left.iter().cycle().zip(right.iter().cycle()).take(count as usize) {
            let a = self.convert(a.clone(), element, range);
            let b = if is_shift { b.clone() } else { self.convert(b.clone(), element, range) };
            if is_shift && bits < 32 {
                // Unlike scalars, elements are not promoted.
                let count = self.promoted(b.clone(), range);
                let invalid = self.outside(count, 0, i128::from(bits) - 1);
                self.when(invalid, range, |lower| {
                    lower.unsupported("shift of a vector by a count that is out of range", range)
                });
            }
            results.push(match self.checked_arithmetic(op, a, b, range) {
                Val::Int(holds, ty) if op.is_comparison() => {
                    Val::Int(self.exprs.unary(UnOp::Neg, holds), ty)
                }
                result => result,
            });
        }
        let mask = Type::Vector(int(bits, true).into(), count);
        Some(self.value_of_elements(results, if op.is_comparison() { &mask } else { ty }, range))
    }

    /// A cast from or to a vector, which keeps the bytes.
    pub(super) fn reinterpret(&mut self, value: Val, to: &Type, range: Range) -> Option<Val> {
        let size = |ty| size_align(ty, &self.records, self.machine).map(|(size, _)| size);
        let from = value.ty();
        if size(&from) != size(to) {
            return None;
        }
        let words = self.words(value, range);
        let place = self.place_of_words(&words, &from, range);
        let words = self.load_words(&place, to, range);
        Some(self.value_of_words(&words, to, range))
    }

    /// The first operand of a subscript, where a vector acts as an array.
    pub(in crate::lower) fn subscripted(&mut self, value: Val, range: Range) -> Val {
        match value {
            Val::Aggregate(place, Type::Vector(element, count)) => {
                self.rvalue(Lvalue::new(place, Type::Array(element, Some(count))), range)
            }
            value => self.saturated(value, range),
        }
    }

    /// `__builtin_shuffle`: the last vector selects among the elements of the others.
    pub(super) fn shuffle(&mut self, mut values: Vec<Val>, range: Range) -> Option<Val> {
        let (mask, ty) = (values.pop()?, values.first()?.ty());
        let (element, count) = ty.elements()?;
        element.storage(self.machine)?;
        let sources: Vec<_> =
            values.into_iter().flat_map(|value| self.words(value, range)).collect();
        let mask = self.words(mask, range);
        let words: Vec<_> = self.circuit(range, |circuit| {
            let select = |index| {
                let index = circuit.input(index) & (sources.len() as u64 - 1);
                let chosen = (0u64..).zip(&sources).fold(circuit.word(0), |other, (at, source)| {
                    index.equals(at).select(circuit.input(*source), other)
                });
                chosen.id
            };
            mask.into_iter().map(select).collect()
        });
        (words.len() as u64 == count).then(|| self.value_of_words(&words, &ty, range))
    }
}
