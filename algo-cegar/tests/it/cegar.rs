// SPDX-License-Identifier: Apache-2.0
//! The CEGAR loop with a precision that is the set of tracked variables.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use algo_cegar::{Cegar, Chain};
use cpa_core::{
    Arg, ArgId, Bfs, Budget, CancelToken, Counterexample, Counting, Cut, Cx, Dfs, Engine,
    Exploration, Handle, LoopBoundCpa, Progress, Reason, Refinement, Refiner, Remerge,
    ReversePostOrder, Stop, Strengthening, Verdict,
};
use expect_test::expect;

use crate::support::*;

/// A refiner that executes the path from all valuations of the toy variables. It cuts a spurious
/// path below the entry, and tracks one more variable each time.
struct ToyRefiner {
    toys: Toys,
    known: Handle<KnownCpa>,
    variables: usize,
}

impl Refiner for ToyRefiner {
    fn name(&self) -> &'static str {
        "toy"
    }
    fn refine(&mut self, _cx: &mut Cx, arg: &Arg, target: ArgId) -> Result<Refinement, Stop> {
        let path = arg.path_to(target);
        let mut stores = BTreeSet::from([vec![0; self.variables]]);
        for step in &path.steps {
            stores =
                stores.iter().flat_map(|store| self.toys.concrete(step.edge(), store)).collect();
        }
        if !stores.is_empty() {
            return Ok(Refinement::Feasible(Counterexample {
                steps: path.steps,
                ..Counterexample::default()
            }));
        }
        let tracked = arg.precision(target).get(self.known);
        let next = (0..self.variables).find(|var| !tracked.contains(var));
        let precision = tracked.iter().copied().chain(next).collect();
        let pivot = path.nodes[1];
        Ok(Refinement::Spurious {
            cuts: vec![Cut { pivot, precisions: vec![self.known.precision(precision)] }],
        })
    }
}

fn cegar_with(
    toys: &Toys,
    variables: usize,
    targets: &[usize],
    refiner: impl FnOnce(&Setup) -> Box<dyn Refiner>,
) -> Cegar {
    let mut setup = setup(toys, Mode::Separate, variables, targets);
    setup.cpa.cpa_mut(setup.known).tracked = BTreeSet::new();
    let refiner = refiner(&setup);
    Cegar::new(setup.cpa, Exploration::new(Box::new(Dfs::default()), Remerge::Prune), refiner)
}

fn toy_refiner(setup: &Setup, variables: usize) -> Box<dyn Refiner> {
    Box::new(ToyRefiner { toys: setup.toys.clone(), known: setup.known, variables })
}

fn toy_cegar(toys: &Toys, variables: usize, targets: &[usize]) -> Cegar {
    cegar_with(toys, variables, targets, |setup| toy_refiner(setup, variables))
}

/// A toy automaton in which variable 0 is irrelevant and variable 1 decides whether the location n3
/// is reached.
fn guarded(value: u8) -> Toys {
    let mut builder = Builder::new(5);
    builder.edge(0, 1, Toy::Set(0, 3));
    builder.edge(1, 2, Toy::Set(1, value));
    builder.edge(2, 3, Toy::Eq(1, 0));
    builder.edge(2, 4, Toy::Ne(1, 0));
    builder.build()
}

#[test]
fn precisions_grow_until_the_target_is_gone() {
    let mut cegar = toy_cegar(&guarded(2), 2, &[3]);
    let cx = &mut Cx::unlimited();
    let reports = Rc::new(RefCell::new(Vec::new()));
    let sink = Rc::clone(&reports);
    cx.on_progress(move |progress| sink.borrow_mut().push(progress.clone()));
    assert_eq!(*cegar.run(cx).verdict(), Verdict::True);
    assert_eq!(cegar.counters().refinements, 2);
    assert_eq!(cegar.counters().refuted, 2);
    expect![[r#"
        a0 n0: n0 | v0=0 v1=0, e0 -> a7
        a7 n1: n1 | v0=3 v1=0, e1 -> a8
        a8 n2: n2 | v0=3 v1=2, e3 -> a9
        a9 n4: n4 | v0=3 v1=2
    "#]]
    .assert_eq(&cegar.arg().dump());
    let first =
        Progress::Refined { number: 1, target: a(3), what: "toy: spurious, cut at a1".to_owned() };
    assert_eq!(reports.borrow()[0], first);
    assert_eq!(reports.borrow().len(), 2);
    // Nothing changes when a finished loop runs again.
    assert_eq!(*cegar.run(cx).verdict(), Verdict::True);
}

#[test]
fn a_feasible_path_is_a_counterexample() {
    let mut cegar = toy_cegar(&guarded(5), 2, &[3]);
    let outcome = cegar.run(&mut Cx::unlimited());
    let Verdict::False(cex) = outcome.verdict() else { panic!("{outcome:?}") };
    assert_eq!(cex.steps.iter().map(|step| step.edge()).collect::<Vec<_>>(), [e(0), e(1), e(2)]);
    assert_eq!(cegar.counters().feasible, 1);
}

/// Always gives the same answer.
struct Always(Refinement);

impl Refiner for Always {
    fn name(&self) -> &'static str {
        "always"
    }
    fn refine(&mut self, _cx: &mut Cx, _arg: &Arg, _target: ArgId) -> Result<Refinement, Stop> {
        Ok(self.0.clone())
    }
}

fn always(refinement: Refinement) -> Verdict {
    let mut cegar = cegar_with(&guarded(0), 2, &[3], |_| Box::new(Always(refinement)));
    cegar.run(&mut Cx::unlimited()).verdict().clone()
}

#[test]
fn a_refinement_that_changes_nothing_is_an_internal_error_and_no_proof() {
    let elsewhere = Cut { pivot: a(4), precisions: vec![] };
    let nothing = [
        Refinement::Spurious { cuts: vec![] },
        Refinement::Spurious { cuts: vec![elsewhere] },
        Refinement::Strengthened { nodes: vec![], remove: vec![] },
    ];
    for refinement in nothing {
        let internal = "the target a3 is still there after it was refuted".to_owned();
        assert_eq!(always(refinement), Verdict::Unknown(Reason::Stopped(Stop::Internal(internal))));
    }
}

#[test]
fn running_again_after_an_internal_error_is_no_proof_either() {
    let mut cegar = cegar_with(&guarded(0), 2, &[3], |_| {
        Box::new(Always(Refinement::Spurious { cuts: vec![] }))
    });
    for _ in 0..3 {
        let outcome = cegar.run(&mut Cx::unlimited());
        assert!(
            matches!(outcome.verdict(), Verdict::Unknown(Reason::Stopped(Stop::Internal(_)))),
            "{outcome:?}"
        );
    }
}

/// Refutes every path by a cut at the target, without any precision.
struct Stubborn;

impl Refiner for Stubborn {
    fn name(&self) -> &'static str {
        "stubborn"
    }
    fn refine(&mut self, _cx: &mut Cx, _arg: &Arg, target: ArgId) -> Result<Refinement, Stop> {
        Ok(Refinement::Spurious { cuts: vec![Cut { pivot: target, precisions: vec![] }] })
    }
}

#[test]
fn the_same_path_refuted_twice_without_a_change_ends_the_loop() {
    let mut cegar = cegar_with(&guarded(2), 2, &[3], |_| Box::new(Stubborn));
    expect!["UNKNOWN (the abstraction is too imprecise: refining the path to toy.c:1:1 makes no progress)"]
        .assert_eq(&cegar.run(&mut Cx::unlimited()).verdict().to_string());
    assert_eq!(cegar.counters().refinements, 2);
    assert_eq!(cegar.counters().unchanged, 2);
}

#[test]
fn alternating_paths_stall_too() {
    let mut builder = Builder::new(3);
    builder.edge(0, 1, Toy::Skip);
    builder.edge(0, 2, Toy::Skip);
    let mut setup = setup(&builder.build(), Mode::Separate, 1, &[1, 2]);
    setup.cpa.cpa_mut(setup.known).tracked = BTreeSet::new();
    // In breadth-first order the two targets alternate.
    let exploration = Exploration::new(Box::new(Bfs::default()), Remerge::Prune);
    let mut cegar = Cegar::new(setup.cpa, exploration, Box::new(Stubborn));
    let outcome = cegar.run(&mut Cx::unlimited());
    assert!(matches!(outcome.verdict(), Verdict::Unknown(Reason::Imprecise(_))), "{outcome:?}");
    assert_eq!(cegar.counters().refinements, 3);
}

#[test]
fn inconclusive_refiners_are_skipped() {
    let mut cegar = cegar_with(&guarded(2), 2, &[3], |setup| {
        Box::new(
            Chain::new()
                .then(Box::new(Always(Refinement::Inconclusive)))
                .then(toy_refiner(setup, 2)),
        )
    });
    assert_eq!(*cegar.run(&mut Cx::unlimited()).verdict(), Verdict::True);
    expect!["UNKNOWN (the analysis gave up: no refiner can tell whether toy.c:1:1 is reached)"]
        .assert_eq(&always(Refinement::Inconclusive).to_string());
}

#[test]
fn a_reached_construct_that_is_not_supported_is_named() {
    let mut builder = Builder::new(4);
    builder.edge(0, 1, Toy::Ne(0, 0));
    builder.unsupported(1, 3, "a jump into a switch");
    builder.edge(0, 2, Toy::Eq(0, 0));
    builder.unsupported(2, 3, "inline assembly");
    let mut cegar = toy_cegar(&builder.build(), 1, &[3]);
    expect!["UNKNOWN (toy.c:1:1: not supported: inline assembly)"]
        .assert_eq(&cegar.run(&mut Cx::unlimited()).verdict().to_string());
}

#[test]
fn a_bound_that_was_reached_makes_a_proof_unknown() {
    // n0 -> n1 (loop head) -> n2 -> n1; the target n3 needs three iterations.
    let mut builder = Builder::new(4);
    builder.edge(0, 1, Toy::Skip);
    builder.edge(1, 2, Toy::Skip);
    builder.edge(2, 1, Toy::Add(0, 1));
    builder.edge(1, 3, Toy::Eq(0, 3));
    let toys = builder.build();
    let verdict = |k| {
        let mut setup = setup(&toys, Mode::Separate, 1, &[3]);
        setup.cpa.add(LoopBoundCpa::new(Arc::clone(&toys.program), Counting::Iterations, k));
        let refiner = toy_refiner(&setup, 1);
        let exploration =
            Exploration::new(Box::new(ReversePostOrder::callstack_first()), Remerge::Prune);
        let mut cegar = Cegar::new(setup.cpa, exploration, refiner);
        cegar.run(&mut Cx::unlimited()).verdict().to_string()
    };
    expect![["UNKNOWN (a proof was found, but not all states were explored: loops were unrolled at most 2 times)"]]
        .assert_eq(&verdict(2));
    assert_eq!(verdict(4), "FALSE");
}

#[test]
fn a_counterexample_must_pass_the_replay() {
    expect![
        "UNKNOWN (the counterexample could not be confirmed: the path ends at n0 instead of n3)"
    ]
    .assert_eq(&always(Refinement::Feasible(Counterexample::default())).to_string());
}

/// A budget that permits the given number of calls of `check`, and then reports a timeout.
struct Fuel(RefCell<u32>);

impl Budget for Fuel {
    fn check(&self) -> Result<(), Stop> {
        let mut left = self.0.borrow_mut();
        *left = left.checked_sub(1).ok_or(Stop::Timeout)?;
        Ok(())
    }
}

#[test]
fn cegar_resumes_after_a_timeout() {
    let mut cegar = toy_cegar(&guarded(2), 2, &[3]);
    let mut verdicts = Vec::new();
    for _ in 0..20 {
        let cx = &mut Cx::new(Box::new(Fuel(RefCell::new(1))), CancelToken::new());
        verdicts.push(cegar.run(cx).verdict().clone());
    }
    let timeout = Verdict::Unknown(Reason::Stopped(Stop::Timeout));
    let finished = verdicts.iter().position(|verdict| *verdict == Verdict::True).unwrap();
    assert!(finished > 3 && verdicts[..finished].iter().all(|verdict| *verdict == timeout));
}

/// In the style of IMPACT: strengthens the states along a spurious path with what is known when all
/// variables are tracked.
struct Impact {
    toys: Toys,
    known: Handle<KnownCpa>,
    variables: usize,
}

impl Refiner for Impact {
    fn name(&self) -> &'static str {
        "impact"
    }
    fn refine(&mut self, _cx: &mut Cx, arg: &Arg, target: ArgId) -> Result<Refinement, Stop> {
        let path = arg.path_to(target);
        let exact = KnownCpa::new(&self.toys, Mode::Separate, self.variables);
        let mut known = Known((0..self.variables).map(|var| (var, 0)).collect());
        let mut nodes =
            vec![Strengthening { node: path.nodes[0], state: self.known.state(known.clone()) }];
        for (step, &node) in path.steps.iter().zip(&path.nodes[1..]) {
            match exact.post(&known, step.edge()) {
                Some(next) => known = next,
                None => return Ok(Refinement::Strengthened { nodes, remove: vec![node] }),
            }
            nodes.push(Strengthening { node, state: self.known.state(known.clone()) });
        }
        Ok(Refinement::Feasible(Counterexample { steps: path.steps, ..Counterexample::default() }))
    }
}

#[test]
fn strengthening_in_place_proves_and_refutes() {
    let impact = |value| {
        let toys = guarded(value);
        // The domain by itself tracks nothing, as IMPACT computes no abstractions.
        let refiner = |setup: &Setup| {
            Box::new(Impact { toys: setup.toys.clone(), known: setup.known, variables: 2 })
                as Box<dyn Refiner>
        };
        let mut cegar = cegar_with(&toys, 2, &[3], refiner);
        (cegar.run(&mut Cx::unlimited()).verdict().to_string(), cegar.arg().dump())
    };
    assert_eq!(impact(0).0, "FALSE");
    let (verdict, dump) = impact(2);
    assert_eq!(verdict, "TRUE");
    expect![[r#"
        a0 n0: n0 | v0=0 v1=0, e0 -> a1
        a1 n1: n1 | v0=3 v1=0, e1 -> a2
        a2 n2: n2 | v0=3 v1=2, e3 -> a4
        a4 n4: n4
    "#]]
    .assert_eq(&dump);
}

#[test]
fn random_automata_get_the_right_verdict() {
    let variables = 3;
    let mut decided = [0, 0];
    for seed in 1..=300 {
        let mut random = Random::new(seed);
        let havoc = random.below(2) == 0;
        let toys = random_toys(&mut random, 8, 12, variables, havoc);
        let reached = toys.reachable(variables).iter().any(|(node, _)| *node == n(7));
        let cx = &mut Cx::unlimited();
        match toy_cegar(&toys, variables, &[7]).run(cx).verdict() {
            Verdict::True => {
                assert!(!reached, "seed {seed}");
                decided[0] += 1;
            }
            Verdict::False(_) => {
                assert!(reached, "seed {seed}");
                decided[1] += 1;
            }
            // Only with nondeterminism the domain is not exact even when it tracks all variables.
            Verdict::Unknown(Reason::Imprecise(_)) => assert!(havoc, "seed {seed}"),
            Verdict::Unknown(other) => panic!("seed {seed}: {other}"),
        }
    }
    assert!(decided.iter().all(|&count| count > 20), "{decided:?}");
}
