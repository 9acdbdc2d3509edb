// SPDX-License-Identifier: Apache-2.0
//! Bounded model checking: the example of the literature, and small programs with known verdicts.

use cpa_core::Engine;
use cpa_core::{Cx, Verdict};
use verifier::{Task, engines};

use crate::{HEADER, UNIFYING_VIEW, config, task};

fn analysis(text: &str, preset: &str, options: &[(&str, &str)]) -> algo_bmc::Bmc {
    let (program, targets) = task(text, "main");
    engines::bmc(&Task::new(program, targets, config(preset, options))).unwrap()
}

fn verdict(body: &str, options: &[(&str, &str)]) -> Verdict {
    analysis(&format!("{HEADER}{body}"), "bmc-incremental", options)
        .run(&mut Cx::unlimited())
        .verdict()
        .clone()
}

#[test]
fn example_6_has_the_graph_of_figure_5() {
    let one = [("cpa.loopbound.maxLoopIterations", "1")];
    for encoding in ["bitvector", "integer"] {
        let options = [one[0], ("cpa.predicate.encoding", encoding)];
        let mut run = analysis(UNIFYING_VIEW, "bmc", &options);
        let outcome = run.run(&mut Cx::unlimited());
        assert!(
            matches!(outcome.verdict(), Verdict::Unknown(_)),
            "k = 1 is not enough: {}",
            outcome.verdict()
        );
        let unrolling = run.unrolling();
        // The target state of the figure has an unsatisfiable formula; here that folds to false, so
        // there is no such state.
        assert_eq!(unrolling.violations(), []);
        let [last] = unrolling.frontier() else { panic!("{}", unrolling.arg().dump()) };
        assert_eq!(
            unrolling.manager().borrow().terms.display(unrolling.condition(*last)).to_string(),
            "true",
            "e10 is reachable"
        );
        assert!(
            unrolling.arg().state(*last).to_string().contains(":1"),
            "{}",
            unrolling.arg().state(*last)
        );
        assert!(unrolling.arg().children(*last).is_empty());
        let branching =
            unrolling.arg().ids().filter(|&id| unrolling.arg().children(id).len() > 1).count();
        assert_eq!(branching, 0, "{}", unrolling.arg().dump());
    }
    let mut run = analysis(UNIFYING_VIEW, "bmc", &[("cpa.loopbound.maxLoopIterations", "3")]);
    assert_eq!(
        *run.run(&mut Cx::unlimited()).verdict(),
        Verdict::True,
        "with k = 3 the forward condition holds"
    );
}

#[test]
fn raising_the_bound_explores_nothing_twice() {
    let text = format!(
        "{HEADER}int main(void) {{ int n = __VERIFIER_nondet_int(), s = 0;
        for (int i = 0; i < n && i < 50; i++) {{ if (__VERIFIER_nondet_int()) s++; }}
        for (int j = 0; j < s; j++) {{ if (j == 50) reach_error(); }} return 0; }}"
    );
    let mut run = analysis(&text, "bmc-incremental", &[]);
    assert_eq!(*run.run(&mut Cx::unlimited()).verdict(), Verdict::True);
    let statistics = run.unrolling().exploration().statistics();
    assert_eq!(statistics.removed, 0, "merges come before successors: {statistics:?}");
}

#[test]
fn bugs_after_loops_and_calls_are_found() {
    let found = verdict(
        "int sum(int n) { int s = 0; for (int j = 0; j < n; j++) s += j; return s; }
        int main(void) {
          int n = __VERIFIER_nondet_int(), t = 0;
          for (int i = 0; i < n; i++) t += sum(i);
          for (int i = 0; i < n; i++) if (t == 20 && i == 4) reach_error();
          return 0; }",
        &[],
    );
    let Verdict::False(run) = found else { panic!("{found}") };
    assert!(run.inputs.iter().any(|&(_, value)| value == 6), "{:?}", run.inputs);
}

#[test]
fn constant_loops_end_by_themselves() {
    let text =
        "int main(void) { int s = 0; for (int i = 0; i < 300; i++) for (int j = 0; j < 3; j++) s++;
        if (s != 900) reach_error(); return 0; }";
    assert_eq!(verdict(text, &[]), Verdict::True);
    assert_eq!(
        verdict(text, &[("bmc.boundingAssertions", "false")]),
        Verdict::True,
        "no query is needed"
    );
}

#[test]
fn incomplete_checks_prove_nothing() {
    let endless =
        "int main(void) { int i = 0; while (1) { i++; if (i == 0) reach_error(); } return 0; }";
    let few = ("cpa.loopbound.maxLoopIterationsUpperBound", "4");
    assert!(matches!(verdict(endless, &[few]), Verdict::Unknown(_)));
    let opaque = "struct s; int get(struct s *p); struct s *p;
        int main(void) { if (get(p)) reach_error(); return 0; }";
    assert!(!matches!(verdict(opaque, &[]), Verdict::True));
}

#[test]
fn nan_payloads_are_unspecified() {
    let with = |cond: &str| {
        let body = format!(
            "int main(void) {{ float x = __VERIFIER_nondet_float(); union {{ float f; unsigned u; }} b; b.f = x - x; float y = -b.f;
             if (x != x && ({cond})) reach_error(); return 0; }}"
        );
        verdict(&body, &[])
    };
    // All bits but those of a quiet NaN are unspecified.
    for cond in ["b.u >> 31", "!(b.u >> 31)", "b.u & 1", "(b.u & 0x3fffff) != 0"] {
        assert!(matches!(with(cond), Verdict::Unknown(_)), "{cond}");
    }
    for cond in [
        "(b.u & 0x7fc00000) != 0x7fc00000",
        "b.f == b.f",
        "__builtin_isinf(b.f)",
        "b.u == 0x7f800000",
    ] {
        assert!(matches!(with(cond), Verdict::True), "{cond}");
    }
    // For both signs alike.
    for cond in [
        "(b.u & 0x7fffffff) > 0x7f800000",
        "__builtin_isnan(b.f)",
        "__builtin_signbit(b.f) != __builtin_signbit(y)",
    ] {
        assert!(matches!(with(cond), Verdict::False(_)), "{cond}");
    }
}

#[test]
fn recursion_is_followed_and_bounded_like_a_loop() {
    // The variables of the caller keep their values while the function runs again.
    let fibonacci =
        "int fib(int n) { int a; if (n < 2) return n; a = fib(n - 1); return a + fib(n - 2); }";
    let bug = format!(
        "{fibonacci} int main(void) {{ int n = __VERIFIER_nondet_int(); if (n < 0 || n > 6) return 0;
        if (fib(n) == 5) reach_error(); return 0; }}"
    );
    let Verdict::False(run) = verdict(&bug, &[]) else { panic!("fib(5) is 5") };
    assert_eq!(run.inputs.first().map(|&(_, value)| value), Some(5));
    let safe =
        format!("{fibonacci} int main(void) {{ if (fib(7) != 13) reach_error(); return 0; }}");
    assert_eq!(verdict(&safe, &[]), Verdict::True, "the depth is bounded by constants");
    let mutual = "int odd(int n); int even(int n) { int m = n; if (n == 0) return 1; return odd(n - 1) && m == n; }
        int odd(int n) { int m = n; if (n == 0) return 0; return even(n - 1) && m == n; }
        int main(void) { int n = __VERIFIER_nondet_int(); if (n < 0 || n > 5) return 0;
        if (even(n) != (n % 2 == 0)) reach_error(); return 0; }";
    assert_eq!(verdict(mutual, &[]), Verdict::True);
    let endless =
        "int f(int n) { return f(n + 1); } int main(void) { if (f(0)) reach_error(); return 0; }";
    let few = ("cpa.loopbound.maxLoopIterationsUpperBound", "4");
    assert!(matches!(verdict(endless, &[few]), Verdict::Unknown(_)));
}

#[test]
fn irreducible_loops_are_unrolled() {
    // Two cycles share a part; each is entered from outside in the middle of the other.
    let text = "int main(void) { int n = __VERIFIER_nondet_int(), s = 0;
        if (n > 3) goto second;
        first: s++; if (s > 10) goto done; if (__VERIFIER_nondet_int()) goto first;
        second: s += 2; if (s > 10) goto done; if (__VERIFIER_nondet_int()) goto second;
        if (__VERIFIER_nondet_int()) goto first; if (__VERIFIER_nondet_int()) goto second;
        done: if (s == BUG) reach_error(); return 0; }";
    let Verdict::False(run) = verdict(&text.replace("BUG", "7"), &[]) else {
        panic!("seven is reached")
    };
    assert!(!run.steps.is_empty());
    assert_eq!(verdict(&text.replace("BUG", "13"), &[]), Verdict::True);
}
