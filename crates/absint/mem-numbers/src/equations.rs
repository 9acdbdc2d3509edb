// SPDX-License-Identifier: Apache-2.0
//! The linear equations that hold in both states of a join (Karr, *Affine Relationships Among
//! Variables of a Program*, 1976).
//!
//! A loop that reads a chunk of a buffer keeps `cursor + rest + length - chunk == size`. That has too
//! many terms for a [`Form`], and no guess would find it.

use itertools::Itertools;
use numeric::gauss::{Echelon, IBig};
use serde::{Deserialize, Serialize};
use steps::Cost;

use crate::form::{Form, Symbol};
use crate::numbers::Numbers;

/// An entry of the matrices of a join, besides its elimination.
const ENTRY_COST: Cost = Cost::new(60);

/// The fact that a sum of multiples of symbols and a constant is 0.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Equation {
    pub(crate) terms: Vec<(Symbol, i32)>,
    pub(crate) constant: i128,
}

impl Equation {
    /// The equation for a `row` with the coefficient of each symbol, and then the constant. `None` if
    /// a number is large, which is a sign of a coincidence.
    fn of_row(row: &[IBig]) -> Option<Self> {
        let (constant, coefficients) = row.split_last()?;
        let mut terms = Vec::new();
        for (index, coefficient) in coefficients.iter().enumerate().filter(|it| !it.1.is_zero()) {
            terms.push((Symbol(index as u32), i16::try_from(coefficient).ok()?.into()));
        }
        Some(Self { terms, constant: i64::try_from(constant).ok()?.into() })
    }

    fn of_form(form: &Form) -> Self {
        Self { terms: form.terms().to_vec(), constant: form.constant }
    }

    /// The coefficients of the symbols `columns`, and then the constant. `None` if the equation has
    /// another symbol.
    fn row(&self, columns: &[Symbol]) -> Option<Vec<IBig>> {
        let mut row = vec![IBig::ZERO; columns.len()];
        for (symbol, coefficient) in &self.terms {
            row[columns.binary_search(symbol).ok()?] = (*coefficient).into();
        }
        row.push(self.constant.into());
        Some(row)
    }
}

fn scalar_product(one: &[IBig], other: &[IBig]) -> IBig {
    one.iter().zip(other).filter(|pair| !pair.0.is_zero()).map(|(a, b)| a * b).sum()
}

/// An affine space of the values of some symbols: the span of the vectors that consist of these
/// values and a final 1.
pub(crate) struct AffineHull {
    symbols: Vec<Symbol>,
    span: Echelon,
}

impl AffineHull {
    /// The empty space for the first `count` symbols.
    pub(crate) fn new(count: usize) -> Self {
        Self { symbols: (0..count as u32).map(Symbol).collect(), span: Echelon::default() }
    }

    /// Adds the points at which each symbol has the value of its instance under `numbers`. A symbol
    /// without an instance has any value.
    pub(crate) fn include(&mut self, numbers: &Numbers, instances: &[Option<Form>]) {
        let is_tight = |form: &&Form| numbers.relations.contains(&form.negated());
        let mut known = numbers.equations.clone();
        known.extend(numbers.relations.iter().filter(is_tight).map(Equation::of_form));
        let terms = known.iter().flat_map(|equation| &equation.terms);
        let terms = terms.chain(instances.iter().flatten().flat_map(Form::terms));
        let columns = Vec::from_iter(terms.map(|term| term.0).sorted_unstable().dedup());
        for &symbol in &columns {
            if let Some(value) = numbers.ranges[symbol.index()].interval.as_constant() {
                known.push(Equation { terms: vec![(symbol, 1)], constant: -value });
            }
        }
        steps::charge(ENTRY_COST, columns.len() * (columns.len() + instances.len()));

        let row = |equation: &Equation| equation.row(&columns).expect("all symbols have columns");
        let outputs =
            instances.iter().map(|it| it.unwrap_or(Form::ZERO)).chain([Form::constant(1)]);
        let outputs = Vec::from_iter(outputs.map(|form| row(&Equation::of_form(&form))));
        for solution in Echelon::from_iter(known.iter().map(row)).null_space(columns.len() + 1) {
            self.span.insert(outputs.iter().map(|it| scalar_product(it, &solution)).collect());
        }
        for free in instances.iter().positions(Option::is_none) {
            let mut direction = vec![IBig::ZERO; outputs.len()];
            direction[free] = IBig::ONE;
            self.span.insert(direction);
        }
    }

    /// Whether `equation` holds at all points.
    pub(crate) fn satisfies(&self, equation: &Equation) -> bool {
        let Some(row) = equation.row(&self.symbols) else { return false };
        self.span.rows().iter().all(|vector| scalar_product(&row, vector).is_zero())
    }

    /// Independent equations between several symbols that hold at all points.
    pub(crate) fn equations(&self) -> Vec<Equation> {
        let rows = self.span.null_space(self.symbols.len() + 1);
        let equations = rows.iter().filter_map(|row| Equation::of_row(row));
        equations.filter(|equation| equation.terms.len() > 1).collect()
    }
}
