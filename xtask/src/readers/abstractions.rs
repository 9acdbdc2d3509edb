// SPDX-License-Identifier: Apache-2.0
//! Neither CBMC nor ESBMC proves an abstraction of a program that it refutes.
//!
//! Both run without unwinding assertions, so an abstraction is not refuted merely for having a loop.

use super::{Answer, Bench};

/// Each verifier with its options for the default checks of `cpa-verify`. The bound exceeds the
/// number of iterations of each loop, and the number of bytes of each array.
const VERIFIERS: [(&str, &str); 2] = [
    ("CBMC", "cbmc --unwind 22 --no-unwinding-assertions --stop-on-fail"),
    ("ESBMC", "esbmc --unwind 22 --no-unwinding-assertions --overflow-check --ub-shift-check"),
];

/// The values of `--strategies`. Strategy `i` needs a proof, so it applies to no unsafe program.
const STRATEGIES: [&str; 7] = ["h", "n", "o", "c", "p", "m", "m --sv-comp"];

pub(super) fn check(bench: &mut Bench) -> Result<(), String> {
    for name in bench.programs("unsafe")? {
        check_unsafe(bench, &name)?;
    }
    // Refutations would mean nothing if all emitted programs failed.
    for name in bench.programs("safe")? {
        let file = format!("{name}.abstract.c");
        bench.emit(&name, "", &file)?;
        let line = format!("goto-cc {file} -o abstract.goto && cbmc --unwind 3 abstract.goto");
        bench.expect(
            "CBMC, safe abstractions",
            &file,
            bench.model_check(&line)?,
            &[Answer::Proved],
        );
    }
    Ok(())
}

fn check_unsafe(bench: &mut Bench, name: &str) -> Result<(), String> {
    let mut abstractions = Vec::new();
    for strategy in STRATEGIES {
        let file = format!("{name}.{}.c", strategy.replace(' ', ""));
        let row = format!("cpa-loopabs, strategy {strategy}");
        if bench.emit(name, &format!("--strategies {strategy}"), &file)? {
            bench.count(&row, "abstracted");
            abstractions.push((strategy, file));
        } else {
            bench.count(&row, "with nothing abstracted");
        }
    }
    if abstractions.is_empty() {
        bench.failures.push(format!("{name}.c: no strategy abstracts a loop"));
    }
    for (verifier, command) in VERIFIERS {
        let answer = bench.model_check(&format!("{command} {name}.c"))?;
        bench.expect(&format!("{verifier}, unsafe originals"), name, answer, &[Answer::Refuted]);
        let mut result = "with no refuted abstraction";
        for (strategy, file) in &abstractions {
            let mut allowed = vec![Answer::Refuted];
            if verifier != "CBMC" && *strategy == "m" {
                allowed.push(Answer::Refused);
            }
            let answer = bench.model_check(&format!("{command} {file}"))?;
            bench.expect(&format!("{verifier}, unsafe abstractions"), file, answer, &allowed);
            if answer == Answer::Refuted {
                result = "with a refuted abstraction";
            }
        }
        bench.count(&format!("{verifier}, unsafe programs"), result);
    }
    Ok(())
}
