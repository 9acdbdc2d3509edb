// SPDX-License-Identifier: Apache-2.0
//! Tests of the decorators, and of Z3 against the evaluator on random formulas.

use expect_test::expect;
use proptest::prelude::*;
use smt::solver::{CheckResult, Limits, Recorded, Solver, Timed};
use smt::testing::reference::{Decoder, Env, VARS, env_value};
use smt::{BvCmp, Sort, TermId, Terms};

use crate::{Z3Config, Z3Solver};

#[test]
fn a_record_is_a_script() {
    let mut terms = Terms::new();
    let x = terms.symbol("x", Sort::Bv(8));
    let n = terms.bounded_symbol("n", -1, 5);
    let (x, x1, n) = (terms.var(x, 0), terms.var(x, 1), terms.var(n, 2));
    let (k, one) = (terms.bv(8, 200), terms.int(1));
    let small = terms.bv_cmp(BvCmp::Ult, x, k);
    let same = terms.eq(x, x1);
    let formula = terms.and(small, same);
    let negative = terms.int_lt(n, one);
    let mut script = String::new();
    let inner = Timed::new(Z3Solver::new(&Z3Config::default()));
    let mut solver = Recorded::new(inner, |text: &str| script.push_str(text));
    let limits = Limits::none();
    solver.assert(&terms, formula);
    solver.push();
    let other = terms.not(small);
    assert!(solver.check(&mut terms, &[other], &limits).is_unsat());
    solver.assert(&terms, negative);
    assert!(solver.check(&mut terms, &[], &limits).is_sat());
    solver.pop();

    drop(solver);
    expect![[r#"
        (set-option :global-declarations true)
        (set-logic ALL)
        (declare-const |x| (_ BitVec 8))
        (define-fun t!8 () Bool (bvule |x| (_ bv199 8)))
        (declare-const |x@1| (_ BitVec 8))
        (define-fun t!10 () Bool (= |x| |x@1|))
        (define-fun t!11 () Bool (and t!8 t!10))
        (assert t!11)
        (push 1)
        (push 1)
        (define-fun t!9 () Bool (not t!8))
        (assert t!9)
        (check-sat)
        (pop 1)
        ; unsat
        (declare-const |n@2| Int)
        (define-fun t!13 () Bool (<= |n@2| 0))
        (assert (and (<= (- 1) |n@2|) (<= |n@2| 5)))
        (assert t!13)
        (check-sat)
        ; sat
        (pop 1)
    "#]]
    .assert_eq(&script);
}

fn env() -> impl Strategy<Value = Env> {
    (any::<[bool; VARS]>(), any::<[u8; VARS]>(), prop::array::uniform3(-7i8..8))
        .prop_map(|(bools, bits, ints)| Env { bools, bits, ints })
}

/// Equations that give all variables their values.
fn fixed(terms: &mut Terms, t: TermId, env: &Env) -> Vec<TermId> {
    let mut equations = Vec::new();
    for (sym, index) in terms.symbols(t) {
        let value = env_value(terms, env, sym);
        let (x, k) = (terms.var(sym, index), terms.value(value));
        equations.push(terms.eq(x, k));
    }
    equations
}

proptest! {
    #![proptest_config(random_tests::config(80))]

    #[test]
    fn z3_agrees_with_the_evaluator(
        bytes in prop::collection::vec(any::<u8>(), 1..120),
        envs in prop::collection::vec(env(), 4),
    ) {
        let expr = Decoder::new(&bytes, true).expr(Sort::Bool, 5);
        let mut terms = Terms::new();
        let t = expr.build(&mut terms);
        let eliminate_arrays = bytes.len() % 2 == 0;
        // A deterministic budget, since nonlinear integer formulas may not be decided.
        let params = vec![("rlimit".into(), "300000".into())];
        let config = Z3Config { eliminate_arrays, params, ..Z3Config::default() };
        let mut solver = Z3Solver::new(&config);
        for env in &envs {
            let mut assumptions = fixed(&mut terms, t, env);
            if eliminate_arrays {
                // Array equations are unsupported, so substitute the values instead.
                assumptions.retain(|&a| !terms.has_array(a));
            }
            let formula = if eliminate_arrays {
                terms.substitute(t, &mut |terms: &mut Terms, sym, _| match terms.symbol_sort(sym) {
                    Sort::Array { .. } => {
                        let value = env_value(terms, env, sym);
                        Some(terms.value(value))
                    }
                    Sort::Bool | Sort::Bv(_) | Sort::Int => None,
                })
            } else {
                t
            };
            assumptions.push(formula);
            let expected = expr.eval(env).as_bool();
            let limits = Limits::none();
            let answer = solver.check(&mut terms, &assumptions, &limits).truth();
            prop_assert!(answer == expected || (eliminate_arrays && answer.is_none()), "{}", terms.display(t));
        }
        // Any model of the formula satisfies it; some contents of arrays cannot be expressed.
        if let CheckResult::Sat(model) = solver.check(&mut terms, &[t], &Limits::none()) {
            let holds = model.holds(&terms, t);
            prop_assert!(holds == Some(true) || (holds.is_none() && terms.has_array(t)), "{}", terms.display(t));
        }
    }

    #[test]
    fn z3_agrees_with_the_evaluator_on_floats(
        bytes in prop::collection::vec(any::<u8>(), 1..60),
        envs in prop::collection::vec(env(), 3),
    ) {
        let expr = Decoder::floats(&bytes).expr(Sort::Bool, 4);
        let mut terms = Terms::new();
        let t = expr.build(&mut terms);
        let limits = Limits::none();
        // Both the floating-point theory and circuits.
        let logic = (bytes.len() % 2 == 0).then_some(crate::Z3Logic::QfBv);
        for env in &envs {
            // A fresh solver propagates the fixed values instead of bit-blasting.
            let mut solver = Z3Solver::new(&Z3Config { logic, ..Z3Config::default() });
            for equation in fixed(&mut terms, t, env) {
                solver.assert(&terms, equation);
            }
            solver.assert(&terms, t);
            let answer = solver.check(&mut terms, &[], &limits);
            let expected = expr.eval(env).as_bool();
            prop_assert_eq!(answer.truth(), expected, "{} under {:?}", terms.display(t), env);
            if let CheckResult::Sat(model) = answer {
                prop_assert_eq!(model.holds(&terms, t), Some(true), "{}", terms.display(t));
            }
        }
    }
}
