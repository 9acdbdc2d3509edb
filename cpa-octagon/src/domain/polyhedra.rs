// SPDX-License-Identifier: Apache-2.0
//! Convex polyhedra (Cousot and Halbwachs, 1978) in double description, converted by Chernikova's
//! algorithm (Le Verge, 1992).
//!
//! Points are integers, so strict inequalities are not needed. Constraints are dropped when
//! coefficients overflow or a description grows too large.

use num_integer::gcd;
use numeric::Interval;

use super::interface::Lattice;
use super::product::Relation;
use crate::linear::{Linear, dense};

/// Homogeneous coordinates, up to a positive factor. Arithmetic returns `None` on overflow.
type Row = Vec<i128>;

/// The maximum number of constraints or generators that a conversion between the two may produce.
const MAX_ROWS: usize = 120;

/// A ray of the cone or of its dual. As a constraint it is `row >= 0`, or an equality if
/// bidirectional. As a generator it is a vertex if its last entry is positive, else a ray or, if
/// bidirectional, a line.
#[derive(Clone, PartialEq, Debug)]
struct Ray {
    row: Row,
    bidirectional: bool,
}

/// A convex polyhedron in double description: as constraints and as generators.
#[derive(Clone, Debug)]
pub struct Polyhedron {
    dims: usize,
    constraints: Vec<Ray>,
    generators: Vec<Ray>,
}

impl PartialEq for Polyhedron {
    fn eq(&self, other: &Self) -> bool {
        self.dims == other.dims && self.leq(other) && other.leq(self)
    }
}

/// Converts constraints to generators, or generators to constraints, by Chernikova's algorithm.
/// Each row has `width` entries. `None` on overflow or if there are too many rows.
fn dual<'a>(rows: impl Iterator<Item = &'a Ray>, width: usize) -> Option<Vec<Ray>> {
    let unit = |at: usize| Ray {
        row: (0..width).map(|column| i128::from(column == at)).collect(),
        bidirectional: true,
    };
    let mut rays: Vec<Ray> = (0..width).map(unit).collect();
    let mut seen: Vec<&Ray> = Vec::new();
    for new in rows {
        cut(&mut rays, &seen, new)?;
        seen.push(new);
    }
    Some(rays)
}

/// One Chernikova step: intersects the cone that `rays` generate with the constraint `new`. `seen`
/// has the earlier constraints. `None` on overflow or if there are too many rays.
fn cut(rays: &mut Vec<Ray>, seen: &[&Ray], new: &Ray) -> Option<()> {
    let signs = rays.iter().map(|ray| dot(&ray.row, &new.row)).collect::<Option<Vec<i128>>>()?;
    if let Some(at) = (0..rays.len()).find(|&at| rays[at].bidirectional && signs[at] != 0) {
        let (mut line, sign) = (rays[at].clone(), signs[at].checked_abs()?);
        if signs[at] < 0 {
            line.row.iter_mut().for_each(|entry| *entry = -*entry);
        }
        line.bidirectional = false;
        let mut result = Vec::with_capacity(rays.len());
        for (other, ray) in rays.iter().enumerate().filter(|(other, _)| *other != at) {
            let row = if signs[other] == 0 {
                ray.row.clone()
            } else {
                combine(sign, &ray.row, -signs[other], &line.row)?
            };
            result.push(Ray { row, bidirectional: ray.bidirectional });
        }
        if !new.bidirectional {
            result.push(line);
        }
        *rays = result;
        return Some(());
    }
    if signs.iter().all(|&sign| sign == 0 || (sign > 0 && !new.bidirectional)) {
        return Some(());
    }
    // The saturation matrix.
    let saturated = rays
        .iter()
        .map(|ray| {
            seen.iter()
                .map(|row| Some(dot(&row.row, &ray.row)? == 0))
                .collect::<Option<Vec<bool>>>()
        })
        .collect::<Option<Vec<_>>>()?;
    let keep = |sign: i128| sign == 0 || (sign > 0 && !new.bidirectional);
    let mut result: Vec<Ray> = rays
        .iter()
        .zip(&signs)
        .filter(|(_, sign)| keep(**sign))
        .map(|(ray, _)| ray.clone())
        .collect();
    for plus in (0..rays.len()).filter(|&at| signs[at] > 0) {
        for minus in (0..rays.len()).filter(|&at| signs[at] < 0) {
            let common = |at: usize| {
                (0..seen.len()).all(|row| {
                    saturated[at][row] || !saturated[plus][row] || !saturated[minus][row]
                })
            };
            let adjacent = (0..rays.len())
                .all(|at| at == plus || at == minus || rays[at].bidirectional || !common(at));
            if adjacent {
                let row = combine(
                    signs[minus].checked_neg()?,
                    &rays[plus].row,
                    signs[plus],
                    &rays[minus].row,
                )?;
                result.push(Ray { row, bidirectional: false });
            }
        }
    }
    *rays = result;
    (rays.len() <= MAX_ROWS).then_some(())
}

impl Polyhedron {
    fn of_constraints(dims: usize, constraints: Vec<Ray>) -> Option<Self> {
        let positive = Ray { row: dense(&[], dims, 1), bidirectional: false };
        let generators = dual([&positive].into_iter().chain(&constraints), dims + 1)?;
        Some(Self { dims, constraints, generators })
    }

    fn of_generators(dims: usize, generators: Vec<Ray>) -> Option<Self> {
        if generators.len() > MAX_ROWS {
            return None;
        }
        let constraints = dual(generators.iter(), dims + 1)?;
        let nontrivial = |ray: &Ray| ray.row[..dims].iter().any(|&entry| entry != 0);
        let constraints = constraints.into_iter().filter(nontrivial).collect();
        // Generators that are in the hull of others are left out.
        Self::of_constraints(dims, constraints)
    }

    fn add(&mut self, mut row: Row, bidirectional: bool) {
        let common = divisor(&row[..self.dims]);
        if common > 1 && !bidirectional {
            // Integer tightening: divide by the GCD and round the constant down.
            row[..self.dims].iter_mut().for_each(|entry| *entry /= common);
            row[self.dims] = row[self.dims].div_euclid(common);
        }
        normalise(&mut row);
        let new = Ray { row, bidirectional };
        if self.is_empty() || self.entails(&new) {
            return;
        }
        let constraints = self.constraints.iter().cloned().chain([new]).collect::<Vec<_>>();
        if constraints.len() <= MAX_ROWS
            && let Some(next) = Self::of_constraints(self.dims, constraints)
        {
            *self = next;
            self.drop_redundant();
        }
    }

    /// Removes redundant constraints by a round trip through the generators.
    fn drop_redundant(&mut self) {
        if self.is_empty() || self.constraints.len() < 8 {
            return;
        }
        if let Some(smaller) = Self::of_generators(self.dims, self.generators.clone()) {
            *self = smaller;
        }
    }

    fn forget(&mut self, dim: usize) {
        if self.is_empty() || self.constraints.iter().all(|constraint| constraint.row[dim] == 0) {
            return;
        }
        let mut generators = self.generators.clone();
        generators.push(Ray { row: dense(&[(dim, 1)], self.dims, 0), bidirectional: true });
        *self = Self::of_generators(self.dims, generators).unwrap_or_else(|| {
            // Weaker: the constraints without the dimension.
            let free = self
                .constraints
                .iter()
                .filter(|constraint| constraint.row[dim] == 0)
                .cloned()
                .collect();
            Self::of_constraints(self.dims, free).unwrap_or_else(|| Self::top(self.dims))
        });
    }

    /// The inequalities of this polyhedron that `other` entails.
    fn shared<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = Ray> + 'a {
        let inequalities = self.constraints.iter().flat_map(|constraint| {
            let opposite = Ray {
                row: constraint.row.iter().map(|entry| -entry).collect(),
                bidirectional: false,
            };
            let one = Ray { row: constraint.row.clone(), bidirectional: false };
            if constraint.bidirectional { vec![one, opposite] } else { vec![one] }
        });
        inequalities.filter(|constraint| other.entails(constraint))
    }

    fn entails(&self, constraint: &Ray) -> bool {
        self.generators.iter().all(|generator| match dot(&generator.row, &constraint.row) {
            Some(0) => true,
            Some(sign) => sign > 0 && !constraint.bidirectional && !generator.bidirectional,
            None => false,
        })
    }
}

impl Lattice for Polyhedron {
    fn top(dims: usize) -> Self {
        Self::of_constraints(dims, Vec::new()).expect("unit vectors cannot overflow")
    }

    fn project(&self, dims: &[usize]) -> Self {
        let mut kept = self.clone();
        (0..self.dims).filter(|dim| !dims.contains(dim)).for_each(|dim| kept.forget(dim));
        let cut = |ray: &Ray| Ray {
            row: dims.iter().map(|&dim| ray.row[dim]).chain([ray.row[self.dims]]).collect(),
            bidirectional: ray.bidirectional,
        };
        let is_zero = |ray: &Ray| ray.row.iter().all(|&entry| entry == 0);
        Self {
            dims: dims.len(),
            constraints: kept.constraints.iter().map(cut).filter(|ray| !is_zero(ray)).collect(),
            generators: kept.generators.iter().map(cut).filter(|ray| !is_zero(ray)).collect(),
        }
    }

    fn join(&self, other: &Self) -> Self {
        if self.is_empty() {
            return other.clone();
        }
        if other.is_empty() {
            return self.clone();
        }
        let generators = self.generators.iter().chain(&other.generators).cloned().collect();
        Self::of_generators(self.dims, generators).unwrap_or_else(|| self.widen(other, &[]))
    }

    fn meet(&self, other: &Self) -> Self {
        let mut result = if self.is_empty() { self.clone() } else { other.clone() };
        if !result.is_empty() {
            self.constraints.iter().for_each(|constraint| {
                result.add(constraint.row.clone(), constraint.bidirectional)
            });
        }
        result
    }

    fn leq(&self, other: &Self) -> bool {
        self.is_empty()
            || (!other.is_empty()
                && other.constraints.iter().all(|constraint| self.entails(constraint)))
    }

    fn widen(&self, other: &Self, _thresholds: &[i64]) -> Self {
        if self.is_empty() {
            return other.clone();
        }
        if other.is_empty() {
            return self.clone();
        }
        Self::of_constraints(self.dims, self.shared(other).collect())
            .unwrap_or_else(|| Self::top(self.dims))
    }
}

impl Relation for Polyhedron {
    fn is_empty(&self) -> bool {
        self.generators.iter().all(|generator| generator.row[self.dims] == 0)
    }

    fn sum(&self, terms: &[(usize, i128)]) -> Interval {
        let row = dense(terms, self.dims, 0);
        let values = self.generators.iter().filter_map(|generator| {
            match (dot(&generator.row, &row), generator.row[self.dims]) {
                (Some(0), 0) => None,
                (None, _) => Some(Interval::TOP),
                (_, 0) if generator.bidirectional => Some(Interval::TOP),
                (Some(slope), 0) => Some(Interval::constant(slope.signum() * i128::MAX)),
                // Only integer points count, so a vertex rounds inwards.
                (Some(x), scale) => {
                    Some(Interval::new(-(-x).div_euclid(scale), x.div_euclid(scale)))
                }
            }
        });
        values.reduce(Interval::join).unwrap_or(Interval::TOP)
    }

    fn at_most_zero(&mut self, form: &Linear) {
        self.add(dense(form.times(-1).terms(), self.dims, -form.offset.low), false);
    }

    fn equal_zero(&mut self, form: &Linear) {
        if form.offset.low == form.offset.high {
            self.add(dense(form.terms(), self.dims, form.offset.low), true);
        } else {
            self.at_most_zero(form);
            self.at_most_zero(&form.times(-1));
        }
    }

    fn add_dims(&mut self, count: usize) {
        let before = self.dims;
        self.dims += count;
        for ray in self.constraints.iter_mut().chain(&mut self.generators) {
            let last = ray.row.pop().expect("rows have a last entry");
            ray.row.resize(before + count, 0);
            ray.row.push(last);
        }
        let line =
            |dim: usize| Ray { row: dense(&[(dim, 1)], before + count, 0), bidirectional: true };
        self.generators.extend((before..before + count).map(line));
    }
}

/// The greatest common divisor of the entries; 0 if all are 0.
fn divisor(row: &[i128]) -> i128 {
    let divisor = row.iter().fold(0, |divisor, entry| gcd(divisor, entry.unsigned_abs()));
    i128::try_from(divisor).unwrap_or(1)
}

/// Divides by the greatest common divisor.
fn normalise(row: &mut [i128]) {
    let divisor = divisor(row);
    if divisor > 1 {
        row.iter_mut().for_each(|entry| *entry /= divisor);
    }
}

/// The dot product of `a` and `b`; `None` on overflow.
fn dot(a: &[i128], b: &[i128]) -> Option<i128> {
    a.iter().zip(b).try_fold(0i128, |sum, (a, b)| sum.checked_add(a.checked_mul(*b)?))
}

/// The row `a * x + b * y`, divided by the greatest common divisor of its entries; `None` on
/// overflow.
fn combine(a: i128, x: &[i128], b: i128, y: &[i128]) -> Option<Row> {
    let entry = |(x, y): (&i128, &i128)| a.checked_mul(*x)?.checked_add(b.checked_mul(*y)?);
    let mut row = x.iter().zip(y).map(entry).collect::<Option<Row>>()?;
    normalise(&mut row);
    Some(row)
}
