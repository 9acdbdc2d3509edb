// SPDX-License-Identifier: Apache-2.0
//! Verdicts of bounded model checking on small programs.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use algo_bmc::{Bmc, Options};
use cpa_core::{Cx, Engine, Verdict};
use cpa_predicate::Manager;

fn check(text: &str, last: u32) -> Verdict {
    let text = format!("int input(void); void reach_error(void); {text}");
    let source = cfa::Source { name: "t.c".into(), text };
    let program = Arc::new(cfa_c::load(&[source], &Default::default()).unwrap());
    let targets = program.targets(&cfa::Property::default_errors());
    let manager = Manager::new(&program, Default::default(), Default::default()).unwrap();
    let manager = Rc::new(RefCell::new(manager));
    let options = Options { last: Some(last), ..Options::default() };
    Bmc::new(&program, &targets, &manager, options).run(&mut Cx::unlimited()).verdict().clone()
}

#[test]
fn an_error_is_found_only_within_the_bound() {
    let text = "int main() { int n = input(), i = 0; while (i < n) i++;
        if (i == 6) reach_error(); }";
    assert!(matches!(check(text, 4), Verdict::Unknown(_)));
    let Verdict::False(counterexample) = check(text, 8) else { panic!("the error is missed") };
    assert!(counterexample.inputs.iter().any(|input| input.1 == 6));
}

#[test]
fn the_forward_condition_proves_bounded_recursion() {
    let text = "int f(int n) { return n ? f(n - 1) + n : 0; }
        int main() { if (f(input() & 3) > 6) reach_error(); }";
    assert_eq!(check(text, 8), Verdict::True);
    assert!(matches!(check(&text.replace("> 6", "> 5"), 8), Verdict::False(_)));
}

#[test]
fn counterexamples_with_heap_memory_replay() {
    let text = "void *calloc(__typeof__(sizeof 0), __typeof__(sizeof 0));
        int main() { char *p = calloc(4, 1); if (!p) return 0;
            p[input() & 3] = input(); if (p[2] == 7) reach_error(); }";
    assert!(matches!(check(text, 1), Verdict::False(_)));
}
