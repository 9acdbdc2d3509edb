// SPDX-License-Identifier: Apache-2.0
//! The interpolants of well-known small programs, unrolled.

use expect_test::{Expect, expect};

use super::problems::{Problem, all, one};
use super::*;

/// Solves with the given engines, all cuts being one location, and shows the interpolants.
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

/// The frames at a loop head converge after about as many iterations as the protocol has states.
#[test]
fn ic3_frames_converge() {
    for mode in [Mode::Signed(32), Mode::Int] {
        let mut problem = one(mode, "states", 30);
        let blocks = problem.query.blocks.clone();
        let config = PortfolioConfig { engines: vec![EngineKind::Ic3], ..untimed() };
        let mut portfolio = Portfolio::new(config);
        let mut known: Vec<TermId> = Vec::new();
        let covered_after = (2..30).find(|&iterations| {
            let mut query = PathQuery { blocks: blocks[..iterations].to_vec() };
            query.blocks.push(blocks[blocks.len() - 1].clone());
            let mut hints = one_location(&query);
            for (hint, &holds) in hints.cuts.iter_mut().zip(&known) {
                hint.holds = holds;
            }
            let result = portfolio.solve(&mut problem.ctx.terms, &query, &hints, &Limits::none());
            let PathResult::Infeasible(sequence) = result else { panic!("{result:?}") };
            known = sequence.interpolants;
            let clauses: Vec<Vec<TermId>> =
                known.iter().map(|&cut| problem.ctx.terms.conjuncts(cut)).collect();
            let covered = |later: usize| {
                (0..later)
                    .any(|earlier| clauses[earlier].iter().all(|c| clauses[later].contains(c)))
            };
            (1..clauses.len()).any(covered)
        });
        assert!(
            covered_after.is_some_and(|iterations| iterations < 20),
            "{covered_after:?}: {}",
            problem.ctx.show(&known)
        );
        assert_eq!(portfolio.stats()[0].rejected + portfolio.stats()[0].given_up, 0);
    }
}

/// Lemmas carry over to the next path, and known invariants are reused.
#[test]
fn ic3_reuses_known_invariants() {
    let mut problem = one(Mode::Signed(32), "counters", 4);
    let mut portfolio =
        Portfolio::new(PortfolioConfig { engines: vec![EngineKind::Ic3], ..untimed() });
    let mut hints = one_location(&problem.query);
    let mut answers = Vec::new();
    for _ in 0..2 {
        let terms = &mut problem.ctx.terms;
        match portfolio.solve(terms, &problem.query, &hints, &Limits::none()) {
            PathResult::Infeasible(sequence) => {
                for (hint, &cut) in hints.cuts.iter_mut().zip(&sequence.interpolants) {
                    hint.holds = cut;
                }
                answers.push(problem.ctx.show(&sequence.interpolants));
            }
            other => panic!("{other:?}"),
        }
    }
    assert_eq!(answers[0], "x = y\n".repeat(5));
    assert_eq!(answers[0], answers[1]);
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
