// SPDX-License-Identifier: Apache-2.0
//! The interpolants of well-known small programs, unrolled.

use expect_test::{Expect, expect};

use super::problems::{Problem, all, one};
use super::*;

/// Solves `problem` with the given engines, all cuts being one location. Returns the result and the
/// portfolio.
fn solve(problem: &mut Problem, engines: Vec<EngineKind>) -> (PathResult, Portfolio) {
    let hints = one_location(&problem.query);
    let mut portfolio = Portfolio::new(PortfolioConfig { engines, ..untimed() });
    let limits = Limits::none();
    let result = portfolio.solve(&mut problem.ctx.terms, &problem.query, &hints, &limits);
    (result, portfolio)
}

fn check(mode: Mode, name: &str, n: usize, expected: Expect) {
    let mut problem = one(mode, name, n);
    let (result, _) = solve(&mut problem, untimed().engines);
    match result {
        PathResult::Infeasible(sequence) => {
            expected.assert_eq(&format!(
                "{}\n{}",
                sequence.engine,
                problem.ctx.show(&sequence.interpolants)
            ));
        }
        other => panic!("{other:?}"),
    }
}

#[test]
fn golden_equal_counters() {
    check(
        Mode::Signed(32),
        "counters",
        4,
        expect![[r#"
            invariants
            x = y
            x = y
            x = y
            x = y
            x = y
        "#]],
    );
    check(
        Mode::Int,
        "counters",
        4,
        expect![[r#"
            invariants
            x - y = 0
            x - y = 0
            x - y = 0
            x - y = 0
            x - y = 0
        "#]],
    );
    check(
        Mode::Bounded(1000),
        "counters",
        4,
        expect![[r#"
            invariants
            x - y = 0
            x - y = 0
            x - y = 0
            x - y = 0
            x - y = 0
        "#]],
    );
}

#[test]
fn most_known_problems_are_interpolated() {
    let mut explained = 0;
    let problems = all(Mode::Signed(32));
    let count = problems.len();
    for mut problem in problems {
        match solve(&mut problem, untimed().engines).0 {
            PathResult::Infeasible(_) => explained += 1,
            PathResult::Unknown(_) => {}
            PathResult::Feasible(witness) => {
                panic!("{} has no execution, but: {witness:?}", problem.name)
            }
        }
    }
    assert!(2 * explained > count, "only {explained} of {count} paths are explained");
}

/// One iteration of a protocol on the path suffices for an invariant that refutes all of them.
#[test]
fn ic3_finds_the_invariant_of_a_protocol() {
    for mode in [Mode::Signed(32), Mode::Int] {
        let mut problem = one(mode, "states", 1);
        let (result, _) = solve(&mut problem, vec![EngineKind::Ic3]);
        let PathResult::Infeasible(sequence) = result else { panic!("{result:?}") };
        assert!(sequence.is_invariant);
        assert_eq!(sequence.interpolants[0], sequence.interpolants[1]);
    }
}

/// `x = 0`, then `iterations` times `x = x + 1`, then `x == 5`.
fn counting_to_five(ctx: &mut Ctx, iterations: usize) -> PathQuery {
    let is_five = ctx.is("x", 5);
    let mut blocks = vec![vec![ctx.set_num("x", 0)]];
    blocks.extend(vec![vec![ctx.inc("x", 1)]; iterations]);
    blocks.push(vec![ctx.assume(is_five)]);
    ctx.query(&blocks)
}

/// The frames refute the path, whether the feasible unwinding is longer or shorter than it.
#[test]
fn ic3_reports_a_feasible_unwinding() {
    for iterations in [2, 7] {
        let mut ctx = Ctx::new(Mode::Signed(32));
        let query = counting_to_five(&mut ctx, iterations);
        let config = PortfolioConfig { engines: vec![EngineKind::Ic3], ..untimed() };
        let hints = one_location(&query);
        let result = Portfolio::new(config).solve(&mut ctx.terms, &query, &hints, &Limits::none());
        let PathResult::Infeasible(sequence) = result else { panic!("{result:?}") };
        assert!(!sequence.is_invariant);
        assert_eq!(sequence.unwinding, Some(vec![0, 1, 1, 1, 1, 1, iterations + 1]));
    }
}

/// An engine without budget is passed over, but still runs if no other one succeeds.
#[test]
fn an_exhausted_budget_loses_no_answer() {
    let mut ctx = Ctx::new(Mode::Signed(32));
    let query = counting_to_five(&mut ctx, 2);
    let config = PortfolioConfig { engine_allowance: Steps::new(1), ..untimed() };
    let hints = one_location(&query);
    let result = Portfolio::new(config).solve(&mut ctx.terms, &query, &hints, &Limits::none());
    assert!(matches!(result, PathResult::Infeasible(_)), "{result:?}");
}

/// Between calls, the interpolants state values instead of accumulating the effects of later calls.
#[test]
fn stepwise_states_the_values_that_a_straight_path_fixes() {
    let mut ctx = Ctx::new(Mode::Signed(32));
    let (x, limit) = (ctx.var("x"), ctx.num(100));
    let square = ctx.terms.bv_bin(BvBin::Mul, x, x);
    let is_large = ctx.lt(limit, square);
    let blocks =
        [ctx.set_num("x", 1), ctx.inc("x", 2), ctx.assume(is_large)].map(|code| vec![code]);
    let query = ctx.query(&blocks);
    let call =
        |location| CutHint { location, is_loop_head: false, is_at_call: true, known: Vec::new() };
    let hints = Hints { cuts: vec![call(0), call(1)] };
    let result = Portfolio::new(untimed()).solve(&mut ctx.terms, &query, &hints, &Limits::none());
    let PathResult::Infeasible(sequence) = result else { panic!("{result:?}") };
    assert_eq!(ctx.show(&sequence.interpolants), "x = 1\nx = 3\n");
}

/// The portfolio finds the witness of a feasible path before it starts an engine.
#[test]
fn no_engine_runs_on_feasible_paths() {
    let mut problem = one(Mode::Signed(32), "counters", 0);
    problem.query.blocks.truncate(1);
    let query = PathQuery {
        blocks: vec![problem.query.blocks[0].clone(), problem.query.blocks[0].clone()],
    };
    let config = PortfolioConfig { engines: vec![EngineKind::Ic3], ..untimed() };
    let mut portfolio = Portfolio::new(config);
    for _ in 0..20 {
        let result =
            portfolio.solve(&mut problem.ctx.terms, &query, &one_location(&query), &Limits::none());
        assert!(matches!(result, PathResult::Feasible(_)));
    }
    assert_eq!(portfolio.stats()[0].given_up, 0);
}

/// The path contradicts `state` first, but only `lock` explains why it cannot reach its end.
#[test]
fn constants_explain_the_last_contradiction() {
    let mut ctx = Ctx::new(Mode::Signed(32));
    let [state, phase, lock] = ["state", "phase", "lock"].map(|name| ctx.is(name, 1));
    let blocks = [
        vec![ctx.set_num("state", 0), ctx.set_num("phase", 0), ctx.set_num("lock", 0)],
        vec![ctx.assume(state)],
        vec![ctx.assume(phase), ctx.assume(lock)],
    ];
    let query = ctx.query(&blocks);
    let mut problem = Problem { name: "lock".into(), ctx, query };
    let (PathResult::Infeasible(sequence), _) = solve(&mut problem, untimed().engines) else {
        panic!("the path is infeasible")
    };
    assert_eq!(sequence.engine, "constants");
    assert_eq!(sequence.interpolants, [problem.ctx.is("lock", 0); 2]);
}
