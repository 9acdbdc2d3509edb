// SPDX-License-Identifier: Apache-2.0
//! The layered solver against the reference evaluator, against Z3, and on hard arithmetic.

use std::sync::Arc;

use proptest::prelude::*;
use smt::solver::{CheckResult, Limits, Solver};
use smt::testing::Builder;
use smt::testing::reference::{Decoder, Env, VARS, env_value};
use smt::{BvBin, BvCmp, Sort, TermId, Terms, Value};
use smt_bv::{LayeredSolver, Sums};
use smt_z3::{Z3Config, Z3Solver};
use steps::{Steps, Stopwatch};

fn solver(sums: Sums) -> LayeredSolver {
    LayeredSolver::with_sums(&Z3Config::default(), sums)
}

/// Equations that give the variables of `t` their values, and `t` with its arrays replaced by theirs.
fn fixed(terms: &mut Terms, t: TermId, env: &Env) -> (Vec<TermId>, TermId) {
    let mut equations = Vec::new();
    let formula = terms.substitute(t, &mut |terms: &mut Terms, sym, index| {
        let value = env_value(terms, env, sym);
        let is_array = matches!(value, Value::Array(_));
        let (var, value) = (terms.var(sym, index), terms.value(value));
        if !is_array {
            equations.push(terms.eq(var, value));
        }
        is_array.then_some(value)
    });
    (equations, formula)
}

proptest! {
    #![proptest_config(random_tests::config(400))]

    #[test]
    fn agrees_with_the_evaluator(
        bytes in prop::collection::vec(any::<u8>(), 1..120),
        values in prop::collection::vec(any::<([bool; VARS], [u8; VARS])>(), 3),
    ) {
        let expr = Decoder::wide(&bytes, false).expr(Sort::Bool, 4);
        let mut terms = Terms::new();
        let t = expr.build(&mut terms);
        let sums = if bytes.len() % 2 == 0 { Sums::Normalised } else { Sums::AsWritten };
        let mut solver = solver(sums);
        for (bools, bits) in values {
            let env = Env { bools, bits, ints: [0; VARS] };
            let (mut assumptions, formula) = fixed(&mut terms, t, &env);
            assumptions.push(formula);
            let answer = solver.check(&mut terms, &assumptions, &Limits::none()).truth();
            prop_assert_eq!(answer, expr.eval(&env).as_bool(), "{}", terms.display(t));
        }
    }

    /// Compares chains of signed divisions and other operations with a constant, for all values of
    /// their variable.
    #[test]
    fn comparisons_of_quotients_are_exact(
        chains in prop::array::uniform3(prop::collection::vec((0..5usize, -9..9i8), 0..4)),
        (comparison, is_swapped, constant) in (0..5usize, any::<bool>(), -16..16i128),
    ) {
        let mut b = Builder::new(5);
        let (x, flag, constant) = (b.var("x"), b.bool("flag"), b.k(constant));
        let [yes, no] = [0, 1].map(|branch| with_constants(&mut b, x, &chains[branch]));
        let choice = b.terms.ite(flag, yes, no);
        let value = with_constants(&mut b, choice, &chains[2]);
        let (left, right) = if is_swapped { (constant, value) } else { (value, constant) };
        let formula = match [BvCmp::Slt, BvCmp::Sle, BvCmp::Ult, BvCmp::Ule].get(comparison) {
            Some(&op) => b.terms.bv_cmp(op, left, right),
            None => b.terms.eq(left, right),
        };
        let mut points = Vec::new();
        for (bits, is_set) in (0..32).flat_map(|bits| [(bits, false), (bits, true)]) {
            let holds = b.terms.eval(formula, &mut |sym, _| match b.terms.symbol_sort(sym) {
                Sort::Bool => Value::Bool(is_set),
                _ => Value::Bv { width: 5, bits },
            });
            if holds == Value::Bool(true) {
                let value = b.terms.bv(5, bits);
                let literal = if is_set { flag } else { b.terms.not(flag) };
                let is_value = b.terms.eq(x, value);
                points.push(b.terms.and(is_value, literal));
            }
        }
        let table = b.terms.or_all(&points);
        let differs = b.terms.xor(formula, table);
        let mut solver = solver(Sums::Normalised);
        let answer = solver.check(&mut b.terms, &[differs], &Limits::none()).truth();
        prop_assert_eq!(answer, Some(false), "{}", b.terms.display(formula));
    }

    /// Tests on random formulas that models satisfy the query and that Z3 confirms unsatisfiable
    /// cores. Several queries share a solver, so that SAT instances and array lemmas are reused.
    #[test]
    fn models_and_cores_are_right(bytes in prop::collection::vec(any::<u8>(), 40..400)) {
        let (mut terms, mut decoder) = (Terms::new(), Decoder::new(&bytes, false));
        let [base, rest @ ..] = [(); 6].map(|()| decoder.expr(Sort::Bool, 4).build(&mut terms));
        let (mut solver, mut z3) = (solver(Sums::Normalised), Z3Solver::new(&Z3Config::default()));
        solver.assert(&terms, base);
        for query in rest.windows(3) {
            solver.push();
            solver.assert(&terms, query[0]);
            match solver.check(&mut terms, &query[1..], &Limits::none()) {
                CheckResult::Sat(model) => {
                    for &formula in query.iter().chain([&base]) {
                        prop_assert_ne!(model.holds(&terms, formula), Some(false));
                    }
                }
                CheckResult::Unsat(core) => {
                    let core = core.indices().iter().map(|&at| query[1 + at]);
                    let formulas = Vec::from_iter(core.chain([base, query[0]]));
                    prop_assert!(z3.check(&mut terms, &formulas, &Limits::none()).is_unsat());
                }
                CheckResult::Unknown(why) => prop_assert!(false, "{why}"),
            }
            solver.pop();
        }
    }
}

/// Applies to `t` operations with constants, each chosen by a number and given with its constant.
fn with_constants(b: &mut Builder, t: TermId, operations: &[(usize, i8)]) -> TermId {
    const OPERATORS: [BvBin; 5] = [BvBin::Sdiv, BvBin::Srem, BvBin::Add, BvBin::Mul, BvBin::Sub];
    operations.iter().fold(t, |t, &(operator, constant)| {
        let constant = b.k(constant.into());
        match OPERATORS[operator] {
            BvBin::Sub => b.sub(constant, t),
            op => b.terms.bv_bin(op, t, constant),
        }
    })
}

#[test]
fn many_quotients_are_compared_without_dividers() {
    let mut b = Builder::new(32);
    let (x, state) = (b.var("x"), b.var("state"));
    let mut next = b.k(0);
    for case in 1..=300 {
        let [label, summand, divisor] = [case, 1000 * case, 5 + 2 * case].map(|k| b.k(k));
        let (is_case, sum) = (b.terms.eq(state, label), b.add(x, summand));
        let quotient = b.terms.bv_bin(BvBin::Sdiv, sum, divisor);
        next = b.terms.ite(is_case, quotient, next);
    }
    let [zero, most, goal] = [0, 1_000_000, 100_000].map(|k| b.k(k));
    let [is_small, is_large, is_negative] =
        [(BvCmp::Ule, x, most), (BvCmp::Sle, goal, next), (BvCmp::Slt, next, zero)]
            .map(|(op, left, right)| b.terms.bv_cmp(op, left, right));
    let (mut solver, watch) = (solver(Sums::Normalised), Stopwatch::start());
    assert!(solver.check(&mut b.terms, &[is_small, is_large], &Limits::none()).is_sat());
    assert!(solver.check(&mut b.terms, &[is_small, is_negative], &Limits::none()).is_unsat());
    assert!(watch.elapsed() < Steps::mega(300), "{}", watch.elapsed());
}

/// The terms `a[i]` and `a[j]`, where each `a[k]` below `length` has been set to `k + first`.
fn reads_over_writes(b: &mut Builder, length: i128) -> [TermId; 2] {
    let array = b.terms.symbol("a", Sort::Array { index: 32, element: 32 });
    let (mut array, first) = (b.terms.var(array, 0), b.var("first"));
    for k in 0..length {
        let index = b.k(k);
        let element = b.add(first, index);
        array = b.terms.store(array, index, element);
    }
    ["i", "j"].map(|name| {
        let index = b.var(name);
        b.terms.select(array, index)
    })
}

#[test]
fn deferred_reads_have_their_exact_values() {
    let mut b = Builder::new(32);
    let [x, y] = reads_over_writes(&mut b, 40);
    let ([i, j], length) = (["i", "j"].map(|name| b.var(name)), b.k(40));
    let [i_inside, j_inside] = [i, j].map(|index| b.terms.bv_cmp(BvCmp::Ult, index, length));
    let (first, differ, equal) = (b.var("first"), b.terms.ne(i, j), b.terms.eq(x, y));
    let query = [b.terms.eq(first, length), differ, equal, i_inside, j_inside];
    let mut solver = solver(Sums::Normalised);
    let CheckResult::Sat(model) = solver.check(&mut b.terms, &query[..4], &Limits::none()) else {
        panic!("an element that was not written may have any value")
    };
    assert!(query[..4].iter().all(|&formula| model.holds(&b.terms, formula) == Some(true)));
    drop(model);
    assert!(solver.check(&mut b.terms, &query, &Limits::none()).is_unsat());
}

#[test]
fn a_read_that_decides_nothing_is_not_encoded() {
    let mut b = Builder::new(32);
    let [x, y] = reads_over_writes(&mut b, 1000);
    let cycle = [(x, y), (y, x)].map(|(low, high)| b.terms.bv_cmp(BvCmp::Ult, low, high));
    let (mut solver, watch) = (solver(Sums::Normalised), Stopwatch::start());
    assert!(solver.check(&mut b.terms, &cycle, &Limits::none()).is_unsat());
    assert!(watch.elapsed() < Steps::mega(100), "{}", watch.elapsed());
}

#[test]
fn reads_at_equal_indices_agree() {
    let mut b = Builder::new(32);
    let array = b.terms.symbol("a", Sort::Array { index: 32, element: 32 });
    let (array, i, j) = (b.terms.var(array, 0), b.var("i"), b.var("j"));
    let [x, y] = [i, j].map(|index| b.terms.select(array, index));
    let differ = b.terms.ne(x, y);
    let bounds = [(i, j), (j, i)].map(|(low, high)| b.terms.bv_cmp(BvCmp::Ule, low, high));
    let mut solver = solver(Sums::Normalised);
    solver.assert(&b.terms, differ);
    assert!(solver.check(&mut b.terms, &bounds, &Limits::none()).is_unsat());
    let CheckResult::Sat(model) = solver.check(&mut b.terms, &bounds[..1], &Limits::none()) else {
        panic!("i < j is possible")
    };
    assert_eq!(model.holds(&b.terms, differ), Some(true));
}

/// Tests that the solver derives `x + y == (n + 1)^2` from `x == n^2` and `y == 2n + 1`, and needs
/// both. Bit-blasting alone does not finish on such 64-bit polynomials.
#[test]
fn a_polynomial_invariant_is_inductive() {
    let mut b = Builder::new(64);
    let (n, x, y, one, two) = (b.var("n"), b.var("x"), b.var("y"), b.k(1), b.k(2));
    let (square, twice, next_n, next_x) = (b.mul(n, n), b.mul(n, two), b.add(n, one), b.add(x, y));
    let (odd, next_square) = (b.add(twice, one), b.mul(next_n, next_n));
    let query = [b.terms.eq(x, square), b.terms.ne(next_x, next_square), b.terms.eq(y, odd)];
    let mut solver = solver(Sums::Normalised);
    assert!(solver.check(&mut b.terms, &query, &Limits::none()).is_unsat());
    assert!(solver.check(&mut b.terms, &query[..2], &Limits::none()).is_sat());
}

#[test]
fn narrow_variables_refute_nothing() {
    let mut b = Builder::new(32);
    let (x, y, large, wanted) = (b.var("x"), b.var("y"), b.k(1000), b.k(1009 * 1013));
    let product = b.terms.bv_bin(BvBin::Mul, x, y);
    let query = [b.terms.eq(product, wanted), b.terms.bv_cmp(BvCmp::Ult, large, x)];
    assert!(solver(Sums::Normalised).check(&mut b.terms, &query, &Limits::none()).is_sat());
}

#[test]
fn an_interrupted_solver_remains_usable() {
    let mut b = Builder::new(32);
    let (x, y) = (b.var("x"), b.var("y"));
    let less = b.terms.bv_cmp(BvCmp::Slt, x, y);
    let mut solver = solver(Sums::Normalised);
    solver.assert(&b.terms, less);
    let interrupted = Limits { interrupt: Some(Arc::new(true.into())), ..Limits::none() };
    assert_eq!(solver.check(&mut b.terms, &[], &interrupted).truth(), None);
    let equal = b.terms.eq(x, y);
    assert!(solver.check(&mut b.terms, &[equal], &Limits::none()).is_unsat());
}

#[test]
fn distributed_products_keep_their_value() {
    for (is_signed, offset) in [(true, 1), (true, 0xfd), (false, 0x7f), (false, 0xff)] {
        let mut b = Builder::new(8);
        let (x, k, c) = (b.var("x"), b.terms.bv(8, offset), b.terms.bv(11, 0x2ab));
        let sum = b.terms.bv_bin(BvBin::Add, x, k);
        let extended = if is_signed { b.terms.sext(11, sum) } else { b.terms.zext(11, sum) };
        let product = b.terms.bv_bin(BvBin::Mul, extended, c);
        let mut solver = solver(Sums::Normalised);
        for value in 0..256 {
            let byte = (value + offset) as u8;
            let wide = if is_signed { i128::from(byte.cast_signed()) } else { byte.into() };
            let expected = b.terms.bv(11, (wide * 0x2ab).cast_unsigned() & 0x7ff);
            let (value, zero) = (b.terms.bv(8, value), b.terms.bv(11, 0));
            // A comparison, since an equation would be solved for the extended sum.
            let difference = b.terms.bv_bin(BvBin::Xor, product, expected);
            let query = [b.terms.eq(x, value), b.terms.bv_cmp(BvCmp::Ult, zero, difference)];
            assert!(solver.check(&mut b.terms, &query, &Limits::none()).is_unsat());
        }
    }
}
