// SPDX-License-Identifier: Apache-2.0
//! Checks are listed and proved on the module. Only a search needs the program.

use std::sync::{Arc, Mutex};

use cfa::{Category, Options, Property};
use cfa_c::Loaded;
use cpa_core::{CancelToken, Check, Outcome, Verdict};
use verifier::{Observer, Verification, Verifier};

use crate::{config, load_module};

/// An observer that counts the checks which are proved before the module is flattened to a program.
struct EarlyProofs {
    loaded: Loaded,
    count: Mutex<usize>,
}

impl Observer for EarlyProofs {
    fn decided(&self, checks: &[&Check], outcome: &Outcome) {
        if outcome.is_proof() && self.loaded.built_program().is_none() {
            *self.count.lock().unwrap() += checks.len();
        }
    }
}

/// Verifies a C program that writes to `line[8]` at indices up to `limit`, so that it is safe if
/// `limit <= 7`. One of its checks is dead code. Returns the result and the observer.
fn verify(limit: u32) -> (Verification, Arc<EarlyProofs>) {
    let text = format!(
        "unsigned char input(void);
        int main(void) {{
            char line[8];
            int length = input();
            if (length > {limit}) return 1;
            if (length > 100) return length * 3;
            for (int i = 0; i < length; i++) line[i] = 'x';
            line[length] = 0;
        }}"
    );
    let property = Property::of(&Category::DEFAULT);
    let loaded =
        load_module(&text, &Options { faults: property.faults.clone(), ..Options::default() });
    let checks = Check::all(loaded.checked(), &property);
    let observer = Arc::new(EarlyProofs { loaded: loaded.clone(), count: Mutex::new(0) });
    let verifier = Verifier {
        observer: observer.clone(),
        invariants: false,
        ..Verifier::new(config("default", &[]))
    };
    (verifier.verify(&loaded, &checks, &CancelToken::new()).unwrap(), observer)
}

#[test]
fn a_run_whose_checks_the_passes_prove_builds_no_program() {
    let (result, early) = verify(7);
    assert_eq!(result.outcome.verdict(), &Verdict::True);
    assert_eq!((result.checks.len(), result.dead.len()), (4, 1));
    assert!(early.loaded.built_program().is_none());
}

#[test]
fn proofs_are_reported_before_a_search_needs_the_program() {
    let (result, early) = verify(8);
    assert!(result.outcome.is_violation());
    assert_eq!(*early.count.lock().unwrap(), 3);
    assert!(early.loaded.built_program().is_some());
}
