// SPDX-License-Identifier: Apache-2.0
//! Candidate preconditions and postconditions of a function, fitted to sampled calls.

use std::iter::once;
use std::ops::RangeInclusive;

use cfa::ir::{CmpOp, Op};
use cpa_core::{Cx, Stop};
use cpa_predicate::Manager;
use itertools::{Itertools, iproduct};
use smt::{BvBin, BvUn, TermId, Terms};

use crate::generators::CandidateGenerator;
use crate::houdini::Candidates;
use crate::observable::{
    Feature, Observable, affine, affine_basis, equation, fit_equations, linear, products,
};
use crate::sampling::calls::Activation;
use crate::signature::{Formal, Signature};
use crate::syntax::constants_of;
use crate::terms::{abs_at_most, apply, at_least, at_most, equals, inverse, nontrivial};

/// The number of constants tried as bounds, and as split points.
const CONSTANTS: usize = 32;
const SPLIT_POINTS: usize = 12;
/// The number of tightest bounds kept, without and with a guard.
const CLOSEST: usize = 6;
const CLOSEST_GUARDED: usize = 2;
/// The maximum number of inputs, and of outputs, in candidates.
const ATOMS: usize = 8;
/// The number of inputs that are split on or multiplied.
const SPLIT_INPUTS: usize = 3;
/// The maximum number and size of moduli.
const MODULI: usize = 3;
const GREATEST_MODULUS: i128 = 64;
/// The maximum number of tabulated values, for unary and for other functions.
const TABLE: i128 = 64;
const CASES: i128 = 8;
/// The greatest value of the other inputs during tabulation.
const GRID: i128 = 6;
/// The maximum number of tabulated calls.
const CALLS: usize = 400;
/// The exponents of power-of-two bounds on the other inputs.
const BITS: [u32; 9] = [8, 12, 16, 20, 24, 26, 28, 29, 30];
/// Extra bits that keep sums with small coefficients from overflowing.
const HEADROOM: u32 = 8;
/// The maximum width of a bit-vector.
const WIDEST: u32 = 128;

/// A family of contract candidates. It generates two lists: preconditions, then postconditions.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ContractTemplate {
    /// Bounds, comparisons, parities and linear equations.
    Linear,
    /// Congruences modulo the program's constants.
    Congruences,
    /// Equations with products and powers of two.
    Nonlinear,
    /// Linear postconditions guarded by a bound on an argument.
    Piecewise,
    /// One case per value of an argument that is known to have few.
    Tabulated,
}

/// Evaluates a call on the given inputs, if that is feasible.
pub type Oracle<'a> =
    &'a mut dyn FnMut(&mut Manager, Vec<i128>) -> Result<Option<Activation>, Stop>;

/// The function for which contracts are generated.
pub struct FunctionContext<'a> {
    /// The owner of all terms; must use bit-vectors.
    pub manager: &'a mut Manager,
    /// The inputs and outputs of the function.
    pub signature: &'a Signature,
    /// Its sampled calls.
    pub samples: &'a [Activation],
    /// Its proved preconditions and postconditions.
    pub known: [&'a [TermId]; 2],
    /// A source of further samples.
    pub oracle: Oracle<'a>,
}

impl CandidateGenerator<FunctionContext<'_>> for ContractTemplate {
    fn generate(&mut self, _: &Cx, context: &mut FunctionContext) -> Result<Candidates, Stop> {
        let FunctionContext { signature, samples, known, .. } = *context;
        let constants = constants_of(context.manager.encoder.program(), |op| {
            matches!(op, Op::Assume { .. } | Op::Assign { .. } | Op::Call { .. })
        });
        let moduli = constants.range(3..=GREATEST_MODULUS).take(MODULI);
        let bounds = constants.iter().flat_map(|c| c - 1..=c + 1).chain([0, 1]);
        let bounds = bounds.sorted_by_key(|&c| (c.abs(), c)).dedup().take(CONSTANTS).collect();
        let calls = Calls::new(&mut context.manager.terms, signature, samples);
        let mut out =
            Contract { manager: context.manager, bounds, pre: Vec::new(), post: Vec::new() };
        match self {
            Self::Linear => out.linear(&calls),
            Self::Congruences if moduli.clone().next().is_none() => {}
            Self::Congruences => {
                out.linear(&calls);
                moduli.for_each(|&modulus| out.congruences(&calls, modulus));
            }
            Self::Nonlinear => out.nonlinear(&calls),
            Self::Piecewise => out.piecewise(&calls, known[1]),
            Self::Tabulated => {
                if let Some((at, values)) = out.narrow_input(&calls, known[0]) {
                    let mut samples = Vec::new();
                    for inputs in grid(signature, at, &values) {
                        samples.extend((context.oracle)(out.manager, inputs)?);
                    }
                    let calls = Calls::new(&mut out.manager.terms, signature, &samples);
                    out.linear(&calls);
                    values.for_each(|value| out.case(&calls, at, value));
                }
            }
        }
        Ok(vec![nontrivial(out.pre), nontrivial(out.post)])
    }
}

/// The indices of the atoms that candidates mention.
fn numeric_atoms(atoms: &[Formal]) -> impl Iterator<Item = usize> {
    atoms.iter().positions(|atom| atom.numeric).take(ATOMS)
}

/// All input vectors with the given values at `narrow` and small ones elsewhere, unless there are
/// too many.
fn grid(signature: &Signature, narrow: usize, values: &RangeInclusive<i128>) -> Vec<Vec<i128>> {
    let mut axes = vec![0..=0; signature.before.len()];
    for (rank, at) in numeric_atoms(&signature.before).enumerate() {
        axes[at] = if rank == narrow { values.clone() } else { 0..=GRID };
    }
    let mut grid = axes.into_iter().multi_cartesian_product().take(CALLS + 1).collect_vec();
    grid.sort_by(|a, b| a.iter().rev().cmp(b.iter().rev()));
    if grid.len() > CALLS { Vec::new() } else { grid }
}

/// Sampled calls by column. Outputs are undefined for calls that did not return.
struct Calls {
    inputs: Vec<Observable>,
    outputs: Vec<Observable>,
    count: usize,
}

impl Calls {
    fn new(terms: &mut Terms, signature: &Signature, samples: &[Activation]) -> Self {
        let mut columns = |atoms: &[Formal], value: fn(&Activation, usize) -> Option<i128>| {
            let column = |at: usize| {
                let values = samples.iter().map(|call| value(call, at));
                Observable::new(terms.var(atoms[at].symbol, 0), atoms[at].ty, values)
            };
            numeric_atoms(atoms).map(column).collect()
        };
        let inputs = columns(&signature.before, |call, at| Some(call.before[at]));
        let outputs = columns(&signature.after, |call, at| Some(call.after.as_ref()?[at]));
        Self { inputs, outputs, count: samples.len() }
    }

    /// The calls in which the input `x` satisfies `test`.
    fn filter(&self, x: &Observable, test: impl Fn(i128) -> bool) -> Self {
        let rows = || x.known().positions(&test);
        let select = |all: &[Observable]| all.iter().map(|y| y.select(rows())).collect();
        Self { inputs: select(&self.inputs), outputs: select(&self.outputs), count: rows().count() }
    }
}

/// The candidates generated so far.
struct Contract<'a> {
    manager: &'a mut Manager,
    /// The program's constants and their neighbours, by magnitude.
    bounds: Vec<i128>,
    pre: Vec<TermId>,
    post: Vec<TermId>,
}

impl Contract<'_> {
    fn linear(&mut self, calls: &Calls) {
        for (at, x) in calls.inputs.iter().enumerate() {
            let bounds = self.interval(x, CLOSEST);
            self.pre.extend(bounds);
            for y in &calls.inputs[at + 1..] {
                self.pre.extend(x.orderings(self.manager, CmpOp::Le, y));
            }
        }
        self.output_bounds(calls, CLOSEST);
        // The parity of each output, alone or added to an input.
        for (y, x, odd) in
            iproduct!(&calls.outputs, calls.inputs.iter().map(Some).chain([None]), 0..2)
        {
            if sums(y, 1, x).iter().all(|sum| sum.rem_euclid(2) == odd) {
                let features = linear(once(y).chain(x));
                self.post.push(equation(&mut self.manager.terms, &features, &[odd, 1, 1], 1));
            }
        }
        self.equations(&linear(&calls.inputs), calls);
    }

    fn nonlinear(&mut self, calls: &Calls) {
        let basis = affine_basis(&calls.inputs);
        let powers = basis.iter().take(SPLIT_INPUTS).map(|x| vec![Feature::PowerOfTwo(x)]);
        for features in once(products(&basis, SPLIT_INPUTS)).chain(powers) {
            self.equations(&[linear(&calls.inputs), features].concat(), calls);
        }
    }

    /// Guarded postconditions, except those `known` to hold unconditionally.
    fn piecewise(&mut self, calls: &Calls, known: &[TermId]) {
        let bounds = self.bounds.clone().into_iter().take(SPLIT_POINTS);
        for (x, bound, below) in
            iproduct!(calls.inputs.iter().take(SPLIT_INPUTS), bounds, [true, false])
        {
            let part = calls.filter(x, |value| (value <= bound) == below);
            if part.count < calls.count && part.outputs.iter().any(|y| y.known().next().is_some()) {
                let guard = x.compare(self.manager, CmpOp::Le, bound);
                let guard = if below { guard } else { self.manager.terms.not(guard) };
                self.guarded(guard, |out| {
                    out.output_bounds(&part, CLOSEST_GUARDED);
                    out.equations(&linear(&part.inputs), &part);
                    out.post.retain(|fact| !known.contains(fact));
                    out.pre.clear();
                });
            }
        }
    }

    /// Adds the candidates of `generate` as implications.
    fn guarded(&mut self, guard: TermId, generate: impl FnOnce(&mut Self)) {
        let outer = [&mut self.pre, &mut self.post].map(std::mem::take);
        generate(self);
        for (list, outer) in [&mut self.pre, &mut self.post].into_iter().zip(outer) {
            let inner = std::mem::replace(list, outer);
            list.extend(inner.into_iter().map(|fact| self.manager.terms.implies(guard, fact)));
        }
    }

    /// An input that the `known` preconditions confine to few values, with those values.
    fn narrow_input(
        &mut self,
        calls: &Calls,
        known: &[TermId],
    ) -> Option<(usize, RangeInclusive<i128>)> {
        let unary = calls.inputs.len() == 1;
        calls.inputs.iter().take(SPLIT_INPUTS).enumerate().find_map(|(at, x)| {
            let bounds = self.thresholds(x);
            let high =
                bounds.clone().find(|&c| known.contains(&x.compare(self.manager, CmpOp::Le, c)))?;
            let low = bounds.rev().find(|&c| known.contains(&x.at_least(self.manager, c)));
            // Smaller arguments of a unary function may all be base cases.
            let low = low.max(unary.then_some(high - TABLE + 1))?;
            (low <= high && (unary || high - low < CASES)).then_some((at, low..=high))
        })
    }

    /// The candidates for one value of the input `at`.
    fn case(&mut self, calls: &Calls, at: usize, value: i128) {
        let mut part = calls.filter(&calls.inputs[at], |other| other == value);
        let guard = part.inputs.remove(at).compare(self.manager, CmpOp::Eq, value);
        self.guarded(guard, |out| {
            if part.inputs.is_empty() {
                for y in &part.outputs {
                    out.post
                        .extend(y.known().map(|result| y.compare(out.manager, CmpOp::Eq, result)));
                }
            }
            out.equations(&linear(&part.inputs), &part);
            for x in &part.inputs {
                out.equations(&[Feature::PowerOfTwo(x)], &part);
                let bounds = out.thresholds(x).chain(BITS.map(|bits| (1 << bits) - 1));
                let bounds = bounds.filter(|bound| (1..=x.ty.max()).contains(bound));
                out.pre.extend(bounds.map(|bound| x.compare(out.manager, CmpOp::Le, bound)));
            }
        });
    }

    /// The bounds within the type of `x`, in ascending order.
    fn thresholds(&self, x: &Observable) -> std::vec::IntoIter<i128> {
        self.bounds.iter().copied().filter(|&c| x.ty.wrap(c) == c).sorted()
    }

    /// The `count` tightest upper and lower bounds of the sampled values.
    fn interval(&mut self, x: &Observable, count: usize) -> Vec<TermId> {
        let above = self.thresholds(x).filter(|&c| x.known().all(|v| v <= c)).take(count);
        let below = self.thresholds(x).rev().filter(|&c| x.known().all(|v| v >= c)).take(count);
        let mut facts = above.map(|c| x.compare(self.manager, CmpOp::Le, c)).collect_vec();
        facts.extend(below.map(|c| x.at_least(self.manager, c)));
        facts
    }

    fn output_bounds(&mut self, calls: &Calls, count: usize) {
        for y in &calls.outputs {
            let bounds = self.interval(y, count);
            self.post.extend(bounds);
            self.post
                .extend(calls.inputs.iter().flat_map(|x| y.orderings(self.manager, CmpOp::Le, x)));
        }
    }

    /// The residues of `y` and `y ± x`, and the value of `y` for each residue of `x`, for outputs
    /// `y` and inputs `x`.
    fn congruences(&mut self, calls: &Calls, modulus: i128) {
        let terms = &mut self.manager.terms;
        for y in &calls.outputs {
            let inputs = calls.inputs.iter().take(SPLIT_INPUTS).map(Some);
            for (x, sign) in once((None, 0)).chain(iproduct!(inputs, [1, -1])) {
                let mut residues = sums(y, sign, x).into_iter().map(|sum| sum.rem_euclid(modulus));
                if let Ok(residue) = residues.all_equal_value() {
                    let features = linear(once(y).chain(x));
                    self.post.push(divisible(terms, &features, &[-residue, 1, sign], modulus));
                }
            }
            for (x, residue) in iproduct!(&calls.inputs, 0..modulus) {
                let class =
                    x.pairs(y).into_iter().filter(|(x, _)| x.rem_euclid(modulus) == residue);
                if let Ok(result) = class.map(|(_, y)| y).all_equal_value() {
                    let guard = divisible(terms, &linear([x]), &[-residue, 1], modulus);
                    let result = equals(terms, y.term, result);
                    self.post.push(terms.implies(guard, result));
                }
            }
        }
    }

    /// Equations that express an output by `features`, with the precondition that the result fits
    /// its type; and linear equations between the inputs.
    fn equations(&mut self, features: &[Feature], calls: &Calls) {
        let (terms, is_linear) = (&mut self.manager.terms, features.iter().all(Feature::is_linear));
        for y in &calls.outputs {
            let all = [features, &[Feature::Linear(y)]].concat();
            for factors in fit_equations(&all, calls.count) {
                let own = factors[all.len()];
                let nonlinear =
                    all.iter().zip(&factors[1..]).any(|(x, &c)| c != 0 && !x.is_linear());
                if own == 0 || !(is_linear || nonlinear) {
                    continue;
                }
                self.post.push(equation(terms, &all, &factors, y.ty.bits));
                if own.abs() == 1 {
                    let rest = affine(terms, features, &factors, exact_width(&all, HEADROOM));
                    let result = if own == 1 { terms.bv_un(BvUn::Neg, rest) } else { rest };
                    self.pre.push(at_least(terms, result, y.ty.min()));
                    self.pre.push(at_most(terms, result, y.ty.max()));
                }
            }
        }
        if is_linear {
            for factors in fit_equations(features, calls.count) {
                self.pre.push(equation(terms, features, &factors, exact_width(features, HEADROOM)));
            }
        }
    }
}

/// The sampled values of `y + sign * x`, or of `y` alone.
fn sums(y: &Observable, sign: i128, x: Option<&Observable>) -> Vec<i128> {
    match x {
        Some(x) => y.pairs(x).into_iter().map(|(y, x)| y + sign * x).collect(),
        None => y.known().collect(),
    }
}

/// The width of the widest feature plus `headroom` bits.
fn exact_width(features: &[Feature], headroom: u32) -> u32 {
    (features.iter().map(Feature::bits).fold(0, u32::max) + headroom).min(WIDEST)
}

/// Divisibility of a sum without a division: the product with the inverse of an odd modulus is
/// small exactly for its multiples (Warren, *Hacker's Delight*, section 10-17).
fn divisible(terms: &mut Terms, features: &[Feature], factors: &[i128], modulus: i128) -> TermId {
    let (width, twos) = (exact_width(features, 2), modulus.trailing_zeros());
    let (sum, odd) = (affine(terms, features, factors, width), modulus >> twos);
    let quotient = apply(terms, BvBin::Mul, sum, inverse(odd));
    let mut conjuncts = vec![abs_at_most(terms, quotient, ((1 << (width - 1).min(126)) - 1) / odd)];
    if twos > 0 {
        let low_bits = terms.extract(twos - 1, 0, sum);
        conjuncts.push(equals(terms, low_bits, 0));
    }
    terms.and_all(&conjuncts)
}
