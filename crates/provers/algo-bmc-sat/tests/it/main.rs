// SPDX-License-Identifier: Apache-2.0
//! Scanners: verdicts, the size of their encodings, and the convergence that the engine reports.

mod memory;
mod quantifiers;

use std::cell::RefCell;
use std::rc::Rc;

use algo_bmc_sat::SatBmc;
use cpa_core::{Convergence, Cx, Engine, Metric, Progress, Verdict};

/// The result of a search.
struct Search {
    verdict: Verdict,
    engine: SatBmc,
    estimates: Vec<Convergence>,
}

impl Search {
    fn count(&self, label: &str) -> u64 {
        match self.engine.statistics().get(label) {
            Some(&Metric::Count(count)) => count,
            other => panic!("{label} is {other:?}"),
        }
    }
}

/// Verifies `body` as the rest of `main`, in which `text` is a string of at most `length` bytes.
fn search(length: usize, functions: &str, body: &str) -> Search {
    let text = format!(
        "void reach_error(void); char any(void); {functions}
        int main(void) {{
            char text[{length} + 1];
            for (int i = 0; i < {length}; i++) text[i] = any();
            text[{length}] = 0;
            {body}
        }}"
    );
    let source = cfa::Source { name: "a.c".into(), text };
    let program = cfa_c::load(&[source], &Default::default()).unwrap();
    let targets = program.targets(&cfa::Property::default_errors());
    let (mut engine, mut cx) = (SatBmc::new(program.into(), targets), Cx::unlimited());
    let estimates = Rc::new(RefCell::new(Vec::new()));
    let seen = Rc::clone(&estimates);
    cx.on_progress(move |progress| {
        if let Progress::Convergence(convergence) = *progress {
            seen.borrow_mut().push(convergence);
        }
    });
    let verdict = engine.run(&mut cx).verdict().clone();
    Search { verdict, engine, estimates: estimates.take() }
}

/// C code that removes comments from a string in place, and keeps its read and write positions in a
/// structure.
const STRIP: &str = "
    struct scanner { char *text; unsigned from, to; };
    void skip(struct scanner *s) { while (s->text[s->from] && s->text[s->from++] != ';'); }
    unsigned strip(char *text) {
        struct scanner s = {text, 0, 0};
        while (text[s.from]) {
            if (text[s.from] == '#') skip(&s);
            else text[s.to++] = text[s.from++];
        }
        text[s.to] = 0;
        return s.to;
    }";

#[test]
fn cursors_in_memory_keep_the_encoding_small() {
    let body = "unsigned n = strip(text);
        for (unsigned i = 0; i < n; i++) if (text[i] == '#') reach_error();";
    let proof = search(10, STRIP, body);
    assert_eq!(proof.verdict, Verdict::True);
    assert!(proof.count("Number of SAT variables") < 10_000);
}

#[test]
fn every_partition_reaches_the_code_after_a_call() {
    for length in 0..=6 {
        let body = format!("if (strip(text) == {length}) reach_error();");
        assert!(matches!(search(6, STRIP, &body).verdict, Verdict::False(_)), "{length}");
    }
    assert_eq!(search(6, STRIP, "if (strip(text) > 6) reach_error();").verdict, Verdict::True);
}

#[test]
fn decreasing_cursors_iterate_in_lockstep() {
    // Taking the least position first would enumerate the 2^27 paths.
    let scan = "int i = 40, steps = 0; while (i > 0) { i -= text[i] == 'a' ? 2 : 1; steps++; }";
    let proof = search(41, "", &format!("{scan} if (i < -1) reach_error();"));
    assert_eq!(proof.verdict, Verdict::True);
    let bug = search(41, "", &format!("{scan} if (steps == 20) reach_error();"));
    assert!(matches!(bug.verdict, Verdict::False(_)));
}

#[test]
fn a_scan_of_a_small_object_needs_no_bound() {
    let proof =
        search(200, "", "char *p = text; while (*p) p++; if (p > text + 200) reach_error();");
    assert_eq!((&proof.verdict, proof.count("Number of unrollings")), (&Verdict::True, 1));
    assert!(proof.count("Number of SAT queries") < 20);
    assert!(proof.estimates.iter().all(|&convergence| convergence == Convergence::Converging));
}

#[test]
fn a_loop_that_reads_inputs_seems_unbounded_until_it_ends() {
    let proof = search(1, "", "int n = 0; while (n < 10 && any()) n++; if (n > 10) reach_error();");
    assert_eq!(proof.verdict, Verdict::True);
    assert!(proof.estimates.contains(&Convergence::Unknown));
    assert_eq!(proof.estimates.last(), Some(&Convergence::Converging));
}

#[test]
fn a_sum_of_bounded_inputs_has_narrow_adders() {
    let sum = |guard: &str, error: &str| {
        let body = format!(
            "int sum = 0;
            for (int i = 0; i < 20; i++) {{ int x = number(); if ({guard}) sum += x; }}
            if ({error}) reach_error();"
        );
        search(0, "int number(void);", &body)
    };
    let bug = sum("x > 0 && x < 9", "sum == 160");
    assert!(matches!(bug.verdict, Verdict::False(_)));
    assert!(bug.count("Number of SAT variables") < 2_500);
    assert_eq!(sum("x >= 0 && x < 9", "sum < 0").verdict, Verdict::True);
    for guard in ["x < 9", "x >= -1 && x < 9", "x > 0"] {
        assert!(matches!(sum(guard, "sum < 0").verdict, Verdict::False(_)), "{guard}");
    }
}
