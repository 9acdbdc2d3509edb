// SPDX-License-Identifier: Apache-2.0
//! The configurations of Stieglmaier (2014): merge operators and counterexample checks.

use std::cell::Cell;

use crate::analysis;
use cpa_core::{Budget, CancelToken, Cx, Metric, Stop, Verdict};

use crate::{HEADER, config, task};

/// The verdict of a preset, in words.
fn verdict(body: &str, preset: &str, options: &[(&str, &str)]) -> String {
    let (program, targets) = task(&format!("{HEADER}{body}"), "main");
    let outcome =
        analysis(program, targets, &config(preset, options)).unwrap().run(&mut Cx::unlimited());
    match outcome.verdict() {
        Verdict::True => "TRUE".into(),
        Verdict::False(_) => "FALSE".into(),
        Verdict::Unknown(reason) => reason.to_string(),
    }
}

/// A C program whose proof is lost if the states of its two branches are joined.
const BRANCHES: &str = "int main(void) { int a = __VERIFIER_nondet_int(); int b, c;
    if (a) { b = 1; c = 5; } else { b = 5; c = 1; } if (b == 3) reach_error(); return 0; }";

#[test]
fn refinement_tracks_constants_in_memory() {
    let program = |write: &str| {
        format!(
            "int cells[2]; void set(int *p, int value) {{ *p = value; }}
             int main(void) {{ set(cells, 1); set(cells + 1, 2); {write}
                 if (cells[0] + cells[1] != 3) reach_error(); }}"
        )
    };
    assert_eq!(verdict(&program(""), "octagon-refiner", &[]), "TRUE");
    for write in ["set(cells + (__VERIFIER_nondet_int() & 1), 1);", "((char *)cells)[1] = 1;"] {
        assert_eq!(verdict(&program(write), "octagon-refiner", &[]), "FALSE", "{write}");
    }
}

/// With a precision for each subtree, every combination of the locks would need its own refinement.
#[test]
fn refinement_discovers_each_variable_once() {
    let each = |text: &str| String::from_iter((0..7).map(|i| text.replace('#', &i.to_string())));
    let body = format!(
        "{HEADER} int main(void) {{ {} {} {} return 0; }}",
        each("int wanted# = __VERIFIER_nondet_int() & 1, lock# = 0;"),
        each("if (wanted#) lock# = 1;"),
        each("if (wanted# && lock# != 1) reach_error();"),
    );
    let (program, targets) = task(&body, "main");
    let mut engine = analysis(program, targets, &config("octagon-refiner", &[])).unwrap();
    assert!(matches!(engine.run(&mut Cx::unlimited()).verdict(), Verdict::True));
    let statistics = engine.statistics();
    let refinements = statistics.get("Number of CEGAR refinements");
    assert!(matches!(refinements, Some(Metric::Count(..=14))), "{refinements:?}");
}

#[test]
fn counterexamples_are_checked_by_another_configuration() {
    assert_eq!(verdict(BRANCHES, "octagon", &[]), "TRUE");
    assert!(verdict(BRANCHES, "octagon-join", &[]).contains("makes no progress"));
    for preset in ["octagon-join-cex", "octagon-widening-cex"] {
        let reason = verdict(BRANCHES, preset, &[]);
        assert!(reason.contains("'octagon' refutes"), "{preset}: {reason}");
    }
    // Nothing is merged away from loop heads.
    assert_eq!(verdict(BRANCHES, "octagon-join-lh", &[]), "TRUE");
    let real = BRANCHES.replace("b == 3", "b == 5");
    for merge in ["join", "join-cex", "widening", "widening-cex", "widening-lh"] {
        assert_eq!(verdict(&real, &format!("octagon-{merge}"), &[]), "FALSE", "{merge}");
    }
    // Any preset can check, and those of explicit values can be checked too.
    let checked =
        |checker| verdict(BRANCHES, "octagon-join", &[("counterexample.checker.config", checker)]);
    assert!(checked("predicate").contains("'predicate' refutes"));
    assert!(checked("bmc").contains("'bmc' refutes"));
    assert!(checked("kinduction").contains("'kinduction' refutes"));
    let nothing = verdict(&real, "value", &[("counterexample.checker.config", "octagon")]);
    assert_eq!(nothing, "FALSE");
}

#[test]
fn paths_through_loops_and_calls_are_checked() {
    let text = |limit: &str| {
        format!(
            "int step(int v) {{ if (v > 100) return v; return v + 1; }}
             int main(void) {{ int i = 0, n = 0; while (i < 5) {{ i = step(i); n = step(n); }} if (n {limit}) reach_error(); return 0; }}"
        )
    };
    for (limit, expected) in [("== 5", "FALSE"), ("!= 5", "TRUE")] {
        let found = verdict(&text(limit), "octagon-widening-cex", &[]);
        assert!(found == expected || found.contains("'octagon' refutes"), "{limit}: {found}");
        assert_eq!(verdict(&text(limit), "octagon", &[]), expected);
    }
}

/// Stieglmaier (2014), section 5.4.3: which analysis proves which listing. Two results differ: our
/// predicates are exact for floats and find no error in Listing 5.2, and widening proves Listing
/// 5.3 because a float never reaches the loop bound.
#[test]
fn listings() {
    let file = |name: &str| {
        let path = format!(
            "{}/../../../bench-harness/experiments/programs/listing-{name}.c",
            env!("CARGO_MANIFEST_DIR")
        );
        std::fs::read_to_string(path).unwrap()
    };
    let [relation, polynomials, long_loop] = ["5.1", "5.2", "5.3"].map(file);
    let answer = |text: &str, preset: &str| {
        let (program, targets) = task(text, "main");
        let config = config(preset, &[]);
        let mut cx = Cx::new(Box::new(Expansions(Cell::new(400))), CancelToken::new());
        let outcome = analysis(program, targets, &config).unwrap().run(&mut cx);
        match outcome.verdict() {
            Verdict::True => 'T',
            Verdict::False(_) => 'F',
            Verdict::Unknown(_) => '?',
        }
    };
    for (text, preset, expected) in [
        (&relation, "octagon-float", 'T'),
        (&relation, "octagon-refiner-float", 'T'),
        (&relation, "predicate", 'T'),
        (&relation, "value", '?'),
        (&polynomials, "octagon-float", 'T'),
        (&long_loop, "octagon-widening-float", 'T'),
        (&long_loop, "octagon-float", '?'),
        (&long_loop, "value", '?'),
        // Without floating-point variables nothing is proved.
        (&relation, "octagon", '?'),
        (&long_loop, "octagon-widening", '?'),
    ] {
        assert_eq!(answer(text, preset), expected, "{preset}: {text}");
    }
}

/// A budget that runs out after it has been polled a given number of times, which is about the
/// number of expanded states.
struct Expansions(Cell<u32>);

impl Budget for Expansions {
    fn check(&self) -> Result<(), Stop> {
        self.0.set(self.0.get().saturating_sub(1));
        if self.0.get() == 0 { Err(Stop::Timeout) } else { Ok(()) }
    }
}

#[test]
fn a_join_that_does_not_converge_still_reaches_the_exit_of_its_loop() {
    let text = "int main(void) { unsigned n = __VERIFIER_nondet_uint(), x = n, y = 0;
        while (x > 0) { x--; y++; } if (y == n) reach_error(); }";
    assert_eq!(verdict(text, "octagon-join", &[]), "FALSE");
}

#[test]
fn an_execution_may_leave_the_paths_to_the_first_error_state() {
    let text = "int main(void) { int b = __VERIFIER_nondet_int() ? 1 : 5;
        if (__VERIFIER_nondet_int()) { if (b == 3) goto error; return 0; }
        for (int i = 0; i < 3; i++) b++;
        if (b != 8) return 0;
        error: reach_error(); }";
    for preset in ["octagon-join", "octagon-widening", "octagon-join-cex", "octagon-widening-cex"] {
        assert_eq!(verdict(text, preset, &[]), "FALSE", "{preset}");
    }
}

#[test]
fn an_error_state_that_the_check_does_not_refute_is_searched_for_an_execution() {
    // Octagons know nothing about the products, so the check ends at whichever comes first.
    for (first, second) in [("a * a * 2", "a * a"), ("a * a", "a * a * 2")] {
        let text = format!(
            "int main(void) {{ unsigned a = __VERIFIER_nondet_uint(), b;
                if (__VERIFIER_nondet_int()) b = {first}; else b = {second};
                if (b == 49) reach_error(); }}"
        );
        for preset in ["octagon-join-cex", "octagon-widening-cex"] {
            assert_eq!(verdict(&text, preset, &[]), "FALSE", "{preset}: {text}");
        }
    }
}
