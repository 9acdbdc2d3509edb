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
