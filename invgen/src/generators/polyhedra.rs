// SPDX-License-Identifier: Apache-2.0
//! Template polyhedra (Sankaranarayanan, Sipma and Manna, 2005) fitted to samples: the facets of
//! their convex hull over two to four variables, with small or program constants as coefficients.

use std::collections::BTreeSet;
use std::iter::once;

use cfa::ir::Op;
use cpa_core::{Cx, Stop};
use itertools::{Itertools, iproduct};
use num_integer::gcd;
use numeric::gauss::{independent, small_null_space};
use smt::{TermId, Terms};

use crate::generators::sampled::Sampled;
use crate::generators::{CandidateGenerator, Generators, LoopContext};
use crate::houdini::Candidates;
use crate::memory::layout::Layout;
use crate::observable::{Feature, Observable, affine, linear};
use crate::sampling::loops::BROAD;
use crate::syntax::constants_of;
use crate::templates::Templates;
use crate::terms::{at_most, equals};

/// The number of variables considered for inequalities with two, three and four terms.
const DIMENSIONS: [usize; 3] = [8, 6, 5];
/// The coefficients that are always tried.
const COEFFICIENTS: [i128; 2] = [2, 3];
/// The greatest coefficient, the extra bits that sums need, and the number of program constants
/// tried.
const MAX_FACTOR: i128 = 1023;
const SUM_BITS: u32 = 13;
const CONSTANTS: usize = 4;
/// The maximum number of inequalities per cut point.
const MAX_FACETS: usize = 48;
/// The maximum number of variables in an equation.
const MAX_TERMS: usize = 5;
/// The minimum number of distinct samples.
const SAMPLES: usize = 10;

/// The constraint `sum of coefficient * variable <= bound`.
struct Inequality {
    terms: Vec<(usize, i128)>,
    bound: i128,
}

impl Inequality {
    /// A sort key that prefers few variables, small coefficients and small bounds.
    fn weight(&self) -> (usize, i128, i128) {
        (self.terms.len(), self.terms.iter().map(|term| term.1.abs()).sum(), self.bound.abs())
    }

    /// The left side, wide enough not to overflow.
    fn sum(&self, terms: &mut Terms, vars: &[Observable]) -> TermId {
        let features = linear(self.terms.iter().map(|term| &vars[term.0]));
        let factors = once(0).chain(self.terms.iter().map(|term| term.1)).collect_vec();
        let width = features.iter().map(Feature::bits).fold(0, u32::max) + SUM_BITS;
        affine(terms, &features, &factors, width)
    }
}

/// Generates inequalities and equations over the mathematical integers, for linear programs.
pub(crate) struct Polyhedra;

impl CandidateGenerator for Polyhedra {
    fn generate(&mut self, cx: &Cx, context: &mut LoopContext) -> Result<Candidates, Stop> {
        if !context.has_bitvectors() || context.system.multiplies() {
            return Ok(Vec::new());
        }
        let samples = context.sample(cx, &Layout::default(), BROAD)?;
        Ok(context.map_points(&Layout::default(), &samples, |_, templates| hull(templates)))
    }

    /// Earlier candidates may be inductive relative to the new inequalities.
    fn follow_up(&self, context: &mut LoopContext, _: Candidates, progress: bool) -> Generators {
        if !progress {
            return Vec::new();
        }
        let again = once(Sampled::Scalars).chain(context.has_memory().then_some(Sampled::Memory));
        again.map(|generator| Box::new(generator) as _).collect()
    }
}

/// Approximates the convex hull of the samples at one cut point.
fn hull(mut templates: Templates) -> Vec<TermId> {
    let vars = templates
        .atoms()
        .into_iter()
        .filter(Observable::is_total)
        .take(DIMENSIONS[0])
        .collect_vec();
    let Templates { manager, program, samples, .. } = templates;
    let row = |at: usize| vars.iter().map(|x| x.values[at].filter(|x| x.abs() < 1 << 64)).collect();
    let rows: Vec<Vec<i128>> = (0..samples.len()).filter_map(row).sorted().dedup().collect();
    if rows.len() < SAMPLES {
        return Vec::new();
    }
    let constants = constants_of(program, |op| matches!(op, Op::Assume { .. } | Op::Assign { .. }));
    let constants = constants.iter().map(|c| c.abs()).filter(|c| (4..=MAX_FACTOR).contains(c));
    let factors =
        COEFFICIENTS.into_iter().chain(constants.sorted().dedup().take(CONSTANTS)).collect_vec();
    let (mut found, mut facts, terms) = (Vec::new(), Vec::new(), &mut manager.terms);
    for (size, among) in (2..).zip(DIMENSIONS) {
        for subset in
            vars.iter().positions(|x| !x.known().all_equal()).take(among).combinations(size)
        {
            directions(size, &factors, &mut |normal| found.extend(facet(&rows, &subset, normal)));
        }
    }
    for inequality in found.into_iter().sorted_by_key(Inequality::weight).take(MAX_FACETS) {
        let sum = inequality.sum(terms, &vars);
        facts.push(at_most(terms, sum, inequality.bound));
    }
    // Unlike modular equations, exact ones imply bounds; they may in turn need sign constraints.
    let matrix = rows.iter().map(|row| [&[1], &row[..]].concat()).collect_vec();
    let mut bounded = BTreeSet::new();
    for factors in small_null_space(&matrix, vars.len() + 1) {
        let summands = factors[1..].iter().copied().enumerate().filter(|term| term.1 != 0);
        let plane = Inequality { terms: summands.collect(), bound: -factors[0] };
        let small = factors.iter().all(|factor| factor.abs() <= MAX_FACTOR);
        if small && (3..=MAX_TERMS).contains(&plane.terms.len()) {
            let sum = plane.sum(terms, &vars);
            facts.push(equals(terms, sum, plane.bound));
            bounded.extend(plane.terms.iter().map(|term| term.0));
        }
    }
    for x in bounded.into_iter().map(|at| &vars[at]) {
        let low = x.known().fold(1, i128::min);
        facts.extend((low >= -1 && low > x.ty.min()).then(|| x.at_least(manager, low)));
    }
    facts
}

/// The supporting half-space with this normal, if the samples on its boundary span a hyperplane.
fn facet(rows: &[Vec<i128>], subset: &[usize], direction: &[i128]) -> Option<Inequality> {
    let value = |row: &Vec<i128>| -> i128 {
        subset.iter().zip(direction).map(|(&at, factor)| row[at] * factor).sum()
    };
    let bound = rows.iter().map(value).max()?;
    let tight: Vec<&Vec<i128>> = rows.iter().filter(|row| value(row) == bound).collect();
    if tight.len() <= subset.len() || tight.len() == rows.len() {
        return None;
    }
    let project =
        |row: &&Vec<i128>| std::iter::once(1).chain(subset.iter().map(|&at| row[at])).collect();
    let points: Vec<Vec<i128>> = tight.iter().map(project).sorted().dedup().collect();
    // The scalar templates already cover plain comparisons.
    let is_comparison = subset.len() == 2 && bound == 0 && direction[0] + direction[1] == 0;
    (points.len() > subset.len() && independent(&points).len() == subset.len() && !is_comparison)
        .then(|| Inequality {
            terms: subset.iter().copied().zip(direction.iter().copied()).collect(),
            bound,
        })
}

/// Enumerates the template normals. Two coefficients may be any coprime pair; of three, at most one
/// differs from ±1; of four, none does.
fn directions(size: usize, coefficients: &[i128], visit: &mut dyn FnMut(&[i128])) {
    let mut magnitudes: Vec<Vec<i128>> = vec![vec![1; size]];
    if size < 4 {
        for (at, &factor) in iproduct!(0..size, coefficients) {
            magnitudes.push((0..size).map(|other| if other == at { factor } else { 1 }).collect());
        }
    }
    if size == 2 {
        let pairs =
            coefficients.iter().flat_map(|&a| coefficients.iter().map(move |&b| vec![a, b]));
        magnitudes.extend(pairs.filter(|pair| gcd(pair[0], pair[1]) == 1));
    }
    for magnitude in magnitudes {
        let signed = magnitude.iter().map(|&value| [value, -value]);
        signed.multi_cartesian_product().for_each(|direction| visit(&direction));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn facets(
        rows: &[Vec<i128>],
        subset: &[usize],
        coefficients: &[i128],
    ) -> Vec<(Vec<i128>, i128)> {
        let mut found = Vec::new();
        directions(subset.len(), coefficients, &mut |direction| {
            found.extend(
                facet(rows, subset, direction).map(|facet| (direction.to_vec(), facet.bound)),
            );
        });
        found
    }

    /// A cone with s <= 3 t + d, 0 <= d <= s, d <= 3.
    #[test]
    fn a_facet_between_three_variables_is_found() {
        let mut rows = Vec::new();
        for t in 0..4 {
            for d in 0..=3 {
                for s in d..=3 * t + d {
                    rows.push(vec![t, d, s]);
                }
            }
        }
        let found = facets(&rows, &[0, 1, 2], &[2, 3]);
        assert!(found.contains(&(vec![-3, -1, 1], 0)), "{found:?}");
        // All samples satisfy all facets.
        for (direction, bound) in &found {
            let value =
                |row: &Vec<i128>| row.iter().zip(direction).map(|(x, a)| x * a).sum::<i128>();
            assert!(rows.iter().all(|row| value(row) <= *bound));
        }
        assert!(
            !found.iter().any(|(direction, _)| direction == &vec![1, 1, 1]),
            "a corner is no facet"
        );
    }

    #[test]
    fn points_on_a_line_have_no_facet() {
        let rows: Vec<Vec<i128>> = (0..20).map(|x| vec![x, 2 * x]).collect();
        assert!(facets(&rows, &[0, 1], &[2]).is_empty());
    }

    #[test]
    fn plain_comparisons_are_skipped() {
        let rows: Vec<Vec<i128>> = (0..9).flat_map(|x| (x..9).map(move |y| vec![x, y])).collect();
        let found = facets(&rows, &[0, 1], &[2]);
        assert!(!found.iter().any(|(direction, _)| direction == &vec![1, -1]));
    }
}
