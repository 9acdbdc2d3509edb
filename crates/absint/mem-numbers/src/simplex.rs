// SPDX-License-Identifier: Apache-2.0
//! An upper bound of a form under any number of inequalities, by the dual simplex method (Lemke, 1954).
//!
//! All quantities are written over *slacks*, which are non-negative integers. At first, each slack is the
//! distance of a symbol from that end of its range at which the form is greatest. The form then falls
//! with each slack, so its constant is an upper bound. A *pivot* replaces one slack by that of a violated
//! inequality, keeps this property, and lowers the bound. So the search may stop at any time.

use num_integer::{div_floor, gcd};
use smallvec::SmallVec;

use crate::LINEAR_BOUND_COST;
use crate::form::{Form, Symbol};
use crate::numbers::Numbers;

const MAX_PIVOTS: usize = 32;
/// A search that is cut off is repeated without the inequalities that have a greater coefficient, such as the bound of a
/// checksum. Those are violated by the most, so they get the first pivots, whose products soon overflow.
const SMALL_COEFFICIENT: u32 = 32;

/// A constant plus a multiple of each slack.
#[derive(Clone)]
struct Row {
    constant: i128,
    coefficients: SmallVec<i32, 16>,
}

impl Row {
    /// Replaces the slack `column` by the value of `pivot`, and multiplies the row by the positive
    /// coefficient that the slack has in `pivot`. `None` if a number overflows.
    fn substitute(&mut self, column: usize, pivot: &Self) -> Option<()> {
        let (scale, factor) = (pivot.coefficients[column], self.coefficients[column]);
        self.constant =
            product(scale, self.constant)?.checked_sub(product(factor, pivot.constant)?)?;
        for (own, &other) in self.coefficients.iter_mut().zip(&pivot.coefficients) {
            *own = own.checked_mul(scale)?.checked_sub(other.checked_mul(factor)?)?;
        }
        self.coefficients[column] = factor;
        self.coefficients.iter().all(|&it| it != i32::MIN).then_some(())
    }

    /// Makes the coefficients coprime, without changing for which integers the row is non-negative.
    fn normalise(&mut self) {
        let divisor = self.coefficients.iter().fold(0, |all, &it| gcd(all, it));
        if divisor > 1 {
            self.coefficients.iter_mut().for_each(|it| *it /= divisor);
            self.constant = div_floor(self.constant, divisor.into());
        }
    }
}

/// A checked multiplication of 128 bits is slow, and most factors are 1 or -1.
fn product(factor: i32, value: i128) -> Option<i128> {
    match factor {
        1 => Some(value),
        -1 => value.checked_neg(),
        _ => value.checked_mul(factor.into()),
    }
}

struct Tableau {
    /// The rows that are non-negative in all solutions.
    constraints: Vec<Row>,
    /// The bounded form times `scale`. No coefficient is positive.
    objective: Row,
    scale: i128,
}

impl Tableau {
    /// The tableau for `form` under the ranges and equations of `numbers`, and some of its `relations`.
    fn new(numbers: &Numbers, relations: &[Form], form: &Form) -> Self {
        let symbols = related_symbols(numbers, form);
        let column_of = |symbol| symbols.iter().position(|&known| known == symbol);
        let row = |terms: &[(Symbol, i32)], constant: i128, sign: i32| {
            let constant = product(sign, constant)?;
            let mut row = Row {
                constant,
                coefficients: SmallVec::from_iter(std::iter::repeat_n(0, symbols.len())),
            };
            for &(symbol, coefficient) in terms {
                let coefficient = sign * coefficient;
                let range = numbers.ranges[symbol.index()].interval;
                let is_raised = form.terms().iter().any(|term| term.0 == symbol && term.1 > 0);
                let (corner, direction) = if is_raised { (range.high, -1) } else { (range.low, 1) };
                row.coefficients[column_of(symbol)?] = coefficient * direction;
                row.constant += product(coefficient, corner)?;
            }
            Some(row)
        };
        let mut constraints = Vec::with_capacity(relations.len() + symbols.len());
        constraints.extend(relations.iter().filter_map(|it| row(it.terms(), it.constant, -1)));
        for (equation, sign) in itertools::iproduct!(&numbers.equations, [1, -1]) {
            constraints.extend(row(&equation.terms, equation.constant, sign));
        }
        for (column, symbol) in symbols.iter().enumerate() {
            let range = numbers.ranges[symbol.index()].interval;
            let mut coefficients = SmallVec::from_iter(std::iter::repeat_n(0, symbols.len()));
            coefficients[column] = -1;
            constraints.push(Row { constant: range.high - range.low, coefficients });
        }
        let objective = row(form.terms(), form.constant, 1).expect("its symbols have columns");
        Self { constraints, objective, scale: 1 }
    }

    /// The slack by which the constraint `violated` can be met at the least cost to the objective.
    /// `None` if the constraint cannot be met.
    fn cheapest_slack(&self, violated: usize) -> Option<usize> {
        let gains = &self.constraints[violated].coefficients;
        let cost = |own: usize, other: usize| {
            -i64::from(self.objective.coefficients[own]) * i64::from(gains[other])
        };
        (0..gains.len())
            .filter(|&column| gains[column] > 0)
            .min_by(|&a, &b| cost(a, b).cmp(&cost(b, a)))
    }

    /// Makes the constraint `violated` the slack `column`. `None` if a number overflows.
    fn pivot(&mut self, violated: usize, column: usize) -> Option<()> {
        let mut old_slack = Row {
            constant: 0,
            coefficients: SmallVec::from_iter(std::iter::repeat_n(
                0,
                self.objective.coefficients.len(),
            )),
        };
        old_slack.coefficients[column] = 1;
        let pivot = std::mem::replace(&mut self.constraints[violated], old_slack);
        for row in self.constraints.iter_mut().filter(|row| row.coefficients[column] != 0) {
            row.substitute(column, &pivot)?;
            if row.coefficients[column].abs() > 1 {
                row.normalise();
            }
        }
        if self.objective.coefficients[column] != 0 {
            self.objective.substitute(column, &pivot)?;
            self.scale = product(pivot.coefficients[column], self.scale)?;
        }
        Some(())
    }
}

/// The symbols of `form`, and those that constraints connect to them.
fn related_symbols(numbers: &Numbers, form: &Form) -> SmallVec<Symbol, 16> {
    let mut symbols = SmallVec::from_iter(form.terms().iter().map(|term| term.0));
    let mut is_found: SmallVec<bool, 64> =
        SmallVec::from_iter(std::iter::repeat_n(false, numbers.ranges.len()));
    symbols.iter().for_each(|symbol: &Symbol| is_found[symbol.index()] = true);
    loop {
        let known = symbols.len();
        let equations = numbers.equations.iter().map(|equation| &equation.terms[..]);
        for terms in numbers.relations.iter().map(Form::terms).chain(equations) {
            if terms.iter().any(|term| is_found[term.0.index()]) {
                let is_new =
                    |symbol: &Symbol| !std::mem::replace(&mut is_found[symbol.index()], true);
                symbols.extend(terms.iter().map(|term| term.0).filter(is_new));
            }
        }
        if symbols.len() == known {
            return symbols;
        }
    }
}

/// An upper bound of `form` under `numbers`. The search ends once the bound is at most `enough`.
pub(crate) fn upper_bound(numbers: &Numbers, form: &Form, enough: i128) -> i128 {
    search(numbers, &numbers.relations, form, enough).unwrap_or_else(|bound| {
        let is_small =
            |it: &&Form| it.terms().iter().all(|term| term.1.unsigned_abs() <= SMALL_COEFFICIENT);
        let small = Vec::from_iter(numbers.relations.iter().filter(is_small).copied());
        if small.len() == numbers.relations.len() {
            return bound;
        }
        let (Ok(other) | Err(other)) = search(numbers, &small, form, enough);
        bound.min(other)
    })
}

/// The same under only some `relations`. The error is the bound of a search that is cut off.
fn search(numbers: &Numbers, relations: &[Form], form: &Form, enough: i128) -> Result<i128, i128> {
    let mut tableau = Tableau::new(numbers, relations, form);
    let (least, mut bound) = (numbers.interval(form).low, tableau.objective.constant);
    for _ in 0..MAX_PIVOTS {
        steps::charge(LINEAR_BOUND_COST, 1 + tableau.constraints.len() / 2);
        let rows = tableau.constraints.iter().enumerate();
        let violated = rows.filter(|(_, row)| row.constant < 0).min_by_key(|(_, row)| row.constant);
        let Some((violated, _)) = violated.filter(|_| bound > enough) else { return Ok(bound) };
        // Without a solution, any bound holds.
        let Some(column) = tableau.cheapest_slack(violated) else { return Ok(least) };
        if tableau.pivot(violated, column).is_none() {
            break;
        }
        let unit = form.content();
        let linear =
            div_floor(tableau.objective.constant, tableau.scale).max(least) - form.constant;
        bound = form.constant + if unit > 1 { linear - linear.rem_euclid(unit) } else { linear };
    }
    Err(bound)
}

#[cfg(test)]
mod tests {
    use numeric::Interval;

    use super::*;

    #[test]
    fn follows_a_long_chain() {
        let mut numbers = Numbers::default();
        let all = [(); 8].map(|()| numbers.any_in(Interval::new(0, 1 << 64)));
        for pair in all.windows(2) {
            numbers.assume_at_most(&pair[0].shifted(1), &pair[1]).unwrap();
        }
        assert_eq!(upper_bound(&numbers, &all[0].minus(&all[7]).unwrap(), i128::MIN), -7);
    }

    #[test]
    fn bounds_all_integer_solutions() {
        let mut seed = 1_u32;
        let mut random = || {
            seed = seed.wrapping_mul(1_103_515_245).wrapping_add(12_345);
            i128::from(seed >> 16) % 9 - 4
        };
        for _ in 0..500 {
            let mut numbers = Numbers::default();
            let symbols = [(); 3].map(|()| numbers.any_in(Interval::new(-2, 3)));
            let mut form = || {
                symbols
                    .iter()
                    .fold(Form::constant(random()), |sum, it| sum.plus(random(), it).unwrap())
            };
            numbers.relations = vec![form(), form(), form()];
            let wanted = form();
            let bound = upper_bound(&numbers, &wanted, i128::MIN);
            for point in itertools::iproduct!(-2..=3, -2..=3, -2..=3).map(<[i128; 3]>::from) {
                let value = |form: &Form| {
                    form.substituted(|it| Some(Form::constant(point[it.index()]))).unwrap().constant
                };
                let is_solution = numbers.relations.iter().all(|relation| value(relation) <= 0);
                assert!(!is_solution || value(&wanted) <= bound, "{wanted:?} under {numbers:?}");
            }
        }
    }
}
