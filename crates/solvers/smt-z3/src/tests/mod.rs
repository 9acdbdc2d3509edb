// SPDX-License-Identifier: Apache-2.0
//! Tests of the Z3 back end: answers, cores, models, bounds, limits, memory.

mod interface;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use proptest::prelude::*;
use steps::Steps;

use super::context::{Context, c_string, text};
use super::{Z3Config, Z3Logic, Z3Solver};
use smt::solver::{Allowance, CheckResult, Limits, Solver};
use smt::term::{BvBin, BvCmp, FpBin, FpUn, Sort, TermId, Terms, Value};
use smt::testing::reference::{Decoder, Env, env_value};

fn bv_var(terms: &mut Terms, name: &str, width: u32) -> TermId {
    let sym = terms.symbol(name, Sort::Bv(width));
    terms.var(sym, 0)
}

fn configs(logic: Z3Logic) -> [Z3Config; 4] {
    [
        Z3Config::default(),
        Z3Config { params: vec![("core.minimize".into(), "true".into())], ..Z3Config::default() },
        Z3Config { logic: Some(logic), ..Z3Config::default() },
        Z3Config {
            logic: Some(logic),
            params: vec![("core.minimize".into(), "true".into())],
            ..Z3Config::default()
        },
    ]
}

#[test]
fn scopes_and_assumptions() {
    for config in configs(Z3Logic::QfBv) {
        let mut terms = Terms::new();
        let x = bv_var(&mut terms, "x", 32);
        let (three, five) = (terms.bv(32, 3), terms.bv(32, 5));
        let le = terms.bv_cmp(BvCmp::Ule, x, three);
        let ge = terms.bv_cmp(BvCmp::Ule, five, x);
        let mut solver = Z3Solver::new(&config);
        let limits = Limits::none();
        assert!(solver.check(&mut terms, &[le, ge], &limits).is_unsat());
        assert!(solver.check(&mut terms, &[le], &limits).is_sat());
        solver.push();
        solver.assert(&terms, le);
        assert!(solver.check(&mut terms, &[ge], &limits).is_unsat());
        solver.push();
        solver.assert(&terms, ge);
        assert!(solver.check(&mut terms, &[], &limits).is_unsat());
        solver.pop();
        assert!(solver.check(&mut terms, &[], &limits).is_sat());
        solver.pop();
        let CheckResult::Sat(model) = solver.check(&mut terms, &[ge], &limits) else {
            panic!("satisfiable")
        };
        assert_eq!(model.holds(&terms, ge), Some(true));
        assert!(model.eval(&terms, x).unwrap().as_unsigned().unwrap() >= 5);
    }
}

#[test]
fn cores_name_compound_assumptions() {
    for config in configs(Z3Logic::QfBv) {
        let mut terms = Terms::new();
        let vars: Vec<TermId> =
            ["a", "b", "c", "d"].iter().map(|n| bv_var(&mut terms, n, 8)).collect();
        let zero = terms.bv(8, 0);
        let one = terms.bv(8, 1);
        let zeros: Vec<TermId> = vars.iter().map(|&v| terms.eq(v, zero)).collect();
        let ones: Vec<TermId> = vars.iter().map(|&v| terms.eq(v, one)).collect();
        let mut assumptions = Vec::new();
        for i in 0..3 {
            let either = terms.or(zeros[i], ones[i + 1]);
            assumptions.push(either);
        }
        // Together with "a is not 0 and b is not 1", the first assumption fails; the others do not
        // matter.
        let (na, nb) = (terms.not(zeros[0]), terms.not(ones[1]));
        let neither = terms.and(na, nb);
        assumptions.push(neither);
        assumptions.push(TermId::TRUE);
        let mut solver = Z3Solver::new(&config);
        let CheckResult::Unsat(core) = solver.check(&mut terms, &assumptions, &Limits::none())
        else {
            panic!("unsat")
        };
        assert!(core.contains(0) && core.contains(3), "{core:?}");
        assert!(config.params.is_empty() || core.indices() == [0, 3], "{core:?}");
        let with_false = [assumptions[1], TermId::FALSE];
        let CheckResult::Unsat(core) = solver.check(&mut terms, &with_false, &Limits::none())
        else {
            panic!("unsat")
        };
        assert_eq!(core.indices(), [1]);
    }
}

#[test]
fn bounds_hold_where_they_are_needed() {
    for config in configs(Z3Logic::QfLia) {
        let mut terms = Terms::new();
        let sym = terms.bounded_symbol("x", -3, 10);
        let (x, x1) = (terms.var(sym, 0), terms.var(sym, 1));
        let eleven = terms.int(11);
        let high = terms.int_ge(x, eleven);
        let high1 = terms.int_ge(x1, eleven);
        let either = terms.or(high, high1);
        let mut solver = Z3Solver::new(&config);
        let limits = Limits::none();
        assert!(solver.check(&mut terms, &[either], &limits).is_unsat());
        solver.push();
        solver.assert(&terms, high);
        assert!(solver.check(&mut terms, &[], &limits).is_unsat());
        solver.pop();
        // The bounds asserted in the popped scope must be asserted again.
        assert!(solver.check(&mut terms, &[high], &limits).is_unsat());
        solver.push();
        solver.push();
        solver.assert(&terms, either);
        solver.pop();
        assert!(solver.check(&mut terms, &[either], &limits).is_unsat());
        solver.pop();
        let free = terms.bounded_symbol("y", 4, 9);
        let y = terms.var(free, 0);
        let CheckResult::Sat(model) = solver.check(&mut terms, &[], &limits) else { panic!("sat") };
        assert_eq!(model.eval(&terms, y), Some(Value::Int(4)));
    }
}

#[test]
fn large_numbers() {
    let mut terms = Terms::new();
    let x = bv_var(&mut terms, "x", 128);
    let big = terms.bv(128, u128::MAX - 12);
    let t = terms.eq(x, big);
    let sym = terms.symbol("i", Sort::Int);
    let i = terms.var(sym, 0);
    let huge = terms.int(i128::MAX - 1);
    let s = terms.eq(i, huge);
    let mut solver = Z3Solver::new(&Z3Config::default());
    let CheckResult::Sat(model) = solver.check(&mut terms, &[t, s], &Limits::none()) else {
        panic!("sat")
    };
    assert_eq!(model.eval(&terms, x), Some(Value::Bv { width: 128, bits: u128::MAX - 12 }));
    assert_eq!(model.eval(&terms, i), Some(Value::Int(i128::MAX - 1)));
    drop(model);
    let max = terms.int(i128::MAX);
    let (above, other) = (terms.int_gt(i, huge), terms.ne(i, max));
    let CheckResult::Sat(model) = solver.check(&mut terms, &[above, other], &Limits::none()) else {
        panic!("sat")
    };
    assert_eq!(model.eval(&terms, i), None);
}

/// An intractable formula: factoring a 121-bit semiprime.
fn hard(terms: &mut Terms) -> TermId {
    let x = bv_var(terms, "p", 128);
    let y = bv_var(terms, "q", 128);
    let product = terms.bv_bin(BvBin::Mul, x, y);
    let n = terms.bv(128, 1_152_921_504_606_846_883 * 2_305_843_009_213_693_951);
    let limit = terms.bv(128, 1 << 62);
    let one = terms.bv(128, 1);
    let parts = [
        terms.eq(product, n),
        terms.bv_cmp(BvCmp::Ult, x, limit),
        terms.bv_cmp(BvCmp::Ult, y, limit),
        terms.bv_cmp(BvCmp::Ult, one, x),
        terms.bv_cmp(BvCmp::Ule, x, y),
    ];
    terms.and_all(&parts)
}

#[test]
fn conversions_of_floats_are_decided_under_assumptions() {
    for config in configs(Z3Logic::QfBv) {
        let mut terms = Terms::new();
        let (s, r, label) = (
            bv_var(&mut terms, "s", 64),
            bv_var(&mut terms, "r", 32),
            bv_var(&mut terms, "label", 1),
        );
        let start = terms.bv(64, u128::from(3.25f64.to_bits()));
        let factor = terms.bv(64, u128::from(4f64.to_bits()));
        let product = terms.fp_bin(FpBin::Mul, factor, s);
        let converted = terms.fp_un(FpUn::ToInt { signed: true, bits: 32 }, product);
        let square = terms.bv_bin(BvBin::Mul, r, r);
        let (one, twelve, on) = (terms.bv(32, 1), terms.bv(32, 12), terms.bv(1, 1));
        let scaled = terms.bv_bin(BvBin::Mul, square, twelve);
        let sum = terms.bv_bin(BvBin::Add, scaled, one);
        let assumption = terms.eq(label, on);
        let off = terms.not(assumption);
        let (equal, from, unit) = (terms.eq(converted, sum), terms.eq(s, start), terms.eq(r, one));
        let differ = terms.not(equal);
        let mut solver = Z3Solver::new(&config);
        for fact in [from, unit, differ] {
            let labelled = terms.or(fact, off);
            solver.assert(&terms, labelled);
        }
        assert!(
            matches!(
                solver.check(&mut terms, &[assumption], &Limits::none()),
                CheckResult::Unsat(_)
            ),
            "{config:?}"
        );
        assert!(
            matches!(solver.check(&mut terms, &[off], &Limits::none()), CheckResult::Sat(_)),
            "{config:?}"
        );
    }
}

#[test]
fn limits_end_a_call_and_the_solver_stays_usable() {
    for config in configs(Z3Logic::QfBv) {
        let mut terms = Terms::new();
        let t = hard(&mut terms);
        let mut solver = Z3Solver::new(&config);
        solver.push();
        solver.assert(&terms, t);
        let mut reason = |limits: &Limits| match solver.check(&mut terms, &[], limits) {
            CheckResult::Unknown(reason) => reason,
            _ => panic!("factoring is intractable"),
        };
        // Only a limit can end these calls, so the outcome is independent of the machine's speed.
        for steps in [Steps::ZERO, Steps::mega(10)] {
            let watch = steps::Stopwatch::start();
            assert_eq!(reason(&Limits::none().at_most(steps)), "out of steps");
            assert!(watch.elapsed() >= steps);
        }
        let exhausted = Some(Allowance::new(|| Steps::ZERO));
        assert_eq!(reason(&Limits { allowance: exhausted, ..Limits::none() }), "interrupted");

        // Handshake: the budget is queried after the initial test of the flag, so raising the flag
        // from there interrupts a call that has started. The second call never starts.
        let flag = Arc::new(AtomicBool::new(false));
        let interrupt = Some(Arc::clone(&flag));
        let allowance = Some(Allowance::new(move || {
            flag.store(true, Ordering::Relaxed);
            Steps::MAX
        }));
        let limits = Limits { interrupt, allowance, steps: None };
        for _ in 0..2 {
            assert_eq!(reason(&limits), "interrupted");
        }
        solver.pop();
        let x = bv_var(&mut terms, "p", 128);
        let k = terms.bv(128, 17);
        let t = terms.eq(x, k);
        let CheckResult::Sat(model) = solver.check(&mut terms, &[t], &Limits::none()) else {
            panic!("sat")
        };
        assert_eq!(model.eval(&terms, x), Some(Value::Bv { width: 128, bits: 17 }));
    }
}

#[test]
fn deep_formulas_do_not_overflow_the_stack() {
    let mut terms = Terms::new();
    let sym = terms.symbol("c", Sort::Bool);
    let value = terms.symbol("v", Sort::Bv(4));
    let zero = terms.bv(4, 0);
    let mut tree = terms.var(value, 0);
    for i in 1..=5_000 {
        let (c, v) = (terms.var(sym, i), terms.var(value, i % 50));
        let next = terms.bv_bin(BvBin::Xor, tree, v);
        tree = terms.ite(c, next, v);
    }
    let equal = terms.eq(tree, zero);
    let mut solver = Z3Solver::new(&Z3Config::default());
    let limits = Limits::none();
    let CheckResult::Sat(model) = solver.check(&mut terms, &[equal], &limits) else {
        panic!("satisfiable")
    };
    assert_eq!(model.holds(&terms, equal), Some(true));
}

/// Z3's output for a script.
fn run_script(script: &str) -> String {
    let context = Context::new().unwrap();
    let script = c_string(script);
    // SAFETY: context and string are alive.
    text(unsafe { z3_sys::Z3_eval_smtlib2_string(context.raw(), script.as_ptr()) })
}

proptest! {
    #![proptest_config(random_tests::config(100))]

    #[test]
    fn smtlib_output_preserves_semantics(
        bytes in prop::collection::vec(any::<u8>(), 1..120),
        bools in any::<[bool; 3]>(),
        bits in any::<[u8; 3]>(),
        ints in prop::array::uniform3(-7i8..8),
    ) {
        let env = Env { bools, bits, ints };
        let expr = Decoder::new(&bytes, true).expr(Sort::Bool, 5);
        let mut terms = Terms::new();
        let t = expr.build(&mut terms);
        let mut formulas = vec![t];
        for (sym, index) in terms.symbols(t) {
            let value = env_value(&terms, &env, sym);
            let (x, k) = (terms.var(sym, index), terms.value(value));
            formulas.push(terms.eq(x, k));
        }
        let script = format!("{}(check-sat)", terms.smtlib(&formulas));
        let expected = if expr.eval(&env) == Value::Bool(true) { "sat" } else { "unsat" };
        // The option comes too late in a context, and makes no difference here.
        let (_, rest) = script.split_once('\n').unwrap();
        let answer = run_script(rest);
        prop_assert_eq!(answer.trim(), expected, "{}", script);
    }
}

/// Tests that a read over 32 conditional writes is translated and solved, although exponentially
/// many paths lead from the read to the array variable.
#[test]
fn a_read_over_many_choices_depends_on_one_cell() {
    let mut terms = Terms::new();
    let sort = Sort::Array { index: 8, element: 8 };
    let array = terms.symbol("a", sort);
    let mut now = terms.var(array, 0);
    let (nine, at) = (terms.bv(8, 9), bv_var(&mut terms, "at", 8));
    for i in 0..32 {
        let place = bv_var(&mut terms, &format!("place{i}"), 8);
        let c = terms.symbol(&format!("c{i}"), Sort::Bool);
        let c = terms.var(c, 0);
        let value = terms.bv(8, u128::from(i as u8));
        let written = terms.store(now, place, value);
        now = terms.ite(c, written, now);
    }
    let read = terms.select(now, at);
    let wanted = terms.eq(read, nine);
    let mut solver = Z3Solver::new(&Z3Config { eliminate_arrays: true, ..Z3Config::default() });
    solver.assert(&terms, wanted);
    let CheckResult::Sat(model) = solver.check(&mut terms, &[], &Limits::none()) else {
        panic!("sat")
    };
    assert_eq!(model.eval(&terms, read), Some(Value::Bv { width: 8, bits: 9 }));
}

#[test]
fn version_has_three_components() {
    let version = crate::version();
    let numbers = version.strip_prefix("Z3 ").unwrap().split('.');
    assert_eq!(numbers.filter(|n| n.parse::<u32>().is_ok()).count(), 3, "{version}");
}
