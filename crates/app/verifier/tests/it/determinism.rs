// SPDX-License-Identifier: Apache-2.0
//! The course of a run depends neither on the cores nor on its limits.

use std::sync::{Arc, Mutex};

use cfa::{Category, Options, Property};
use cpa_core::{CancelToken, Check, Outcome, Reason, Stop, Verdict};
use verifier::{Observer, Verifier, Work};

use crate::{HEADER, config, load_with};

/// A program with provable checks, two violations, and an assertion that keeps all engines busy.
const PROGRAM: &str = "int table[8];
    int next(unsigned n) { return n % 2 ? 3 * n + 1 : n / 2; }
    int look_up(unsigned i) { return table[i % 9]; }
    int main(void) {
        unsigned n = __VERIFIER_nondet_uint(), length = 0;
        int sum = look_up(__VERIFIER_nondet_uint()) + 7 / (__VERIFIER_nondet_uint() ^ 1234);
        if (n > 100000) return 0;
        while (n > 1) { n = next(n); length++; }
        if (length == 5000) reach_error();
        return sum;
    }";

/// Records each quantum and each decision.
#[derive(Default)]
struct Events(Mutex<Vec<String>>);

impl Observer for Events {
    fn worked(&self, work: &Work<'_>) {
        self.0.lock().unwrap().push(format!("{work:?}"));
    }

    fn decided(&self, checks: &[&Check], outcome: &Outcome) {
        if outcome.is_proof() || outcome.is_violation() {
            let describe = |check: &&Check| format!("{}: {}", check.id, outcome.verdict());
            self.0.lock().unwrap().extend(checks.iter().map(describe));
        }
    }
}

fn events(options: &[(&str, &str)]) -> Vec<String> {
    let property = Property::of(&Category::DEFAULT);
    let loading = Options { faults: property.faults.clone(), ..Options::default() };
    let program = Arc::new(load_with(&format!("{HEADER}{PROGRAM}"), &loading));
    let events = Arc::new(Events::default());
    let verifier =
        Verifier { observer: events.clone(), ..Verifier::new(config("default", options)) };
    let checks = Check::all(&program.checked, &property);
    let result =
        verifier.verify(&cfa_c::Loaded::from(&program), &checks, &CancelToken::new()).unwrap();
    let at_limit = Verdict::Unknown(Reason::Stopped(Stop::StepLimit));
    assert!(result.checks.values().any(|outcome| *outcome.verdict() == at_limit));
    assert!(result.outcome.is_violation());
    events.0.lock().unwrap().clone()
}

#[test]
fn only_the_end_of_a_run_depends_on_its_limit_and_nothing_on_its_cores() {
    let whole = events(&[("limits.steps", "1.2G"), ("analysis.cores", "1")]);
    assert_eq!(whole, events(&[("limits.steps", "1.2G"), ("analysis.cores", "4")]));

    let mut cut_off = events(&[("limits.steps", "300M"), ("limits.time.cpu", "1h")]);
    // The last quantum may have been cut short, and its stage is then cancelled.
    cut_off.truncate(cut_off.len() - 2);
    assert!(cut_off.len() > 10 && whole.starts_with(&cut_off), "{cut_off:#?}\n{whole:#?}");
}
