// SPDX-License-Identifier: Apache-2.0
//! CBMC and Frama-C's WP prove the contracts of `cpa-loopabs --annotate`.

use super::{Answer, Bench};

/// Verifies an annotated file.
type Prover = fn(&Bench, &str) -> Result<Answer, String>;

/// Each prover with its value of `--annotate`.
const PROVERS: [(&str, &str, Prover); 2] = [("CBMC", "cbmc", cbmc), ("WP", "acsl", wp)];

/// A program, and an edit after which its loop overruns its array. No proof may survive the edit.
const CONTROL: (&str, &str, &str) = ("safe-index", "squares[500]", "squares[499]");

pub(super) fn check(bench: &mut Bench) -> Result<(), String> {
    let names = bench.programs("safe")?;
    for (prover, language, prove) in PROVERS {
        for name in &names {
            let file = format!("{name}.{language}.c");
            if !bench.emit(name, &format!("--annotate {language}"), &file)? {
                return Err(format!("{file} has no contract"));
            }
            bench.expect(
                &format!("{prover}, contracts"),
                &file,
                prove(bench, &file)?,
                &[Answer::Proved],
            );
        }
        let (name, right, wrong) = CONTROL;
        let file = format!("overrun.{language}.c");
        bench.write(&file, &bench.read(&format!("{name}.{language}.c"))?.replace(right, wrong))?;
        let row = format!("{prover}, contracts with an overrun");
        bench.expect(&row, &file, prove(bench, &file)?, &[Answer::Refuted, Answer::Open]);
    }
    Ok(())
}

/// Uses `--dfcc` only if the file asks for it. The bound is too low for a loop without a contract.
fn cbmc(bench: &Bench, file: &str) -> Result<Answer, String> {
    let mode = if bench.read(file)?.contains("--dfcc") { "--dfcc main" } else { "" };
    bench.model_check(&format!(
        "goto-cc {file} -o plain.goto && \
         goto-instrument {mode} --apply-loop-contracts plain.goto applied.goto && \
         cbmc --unwind 10 applied.goto"
    ))
}

fn wp(bench: &Bench, file: &str) -> Result<Answer, String> {
    let (has_succeeded, output) =
        bench.attempt(&format!("frama-c -wp -wp-rte -wp-prover cvc4,z3 -wp-timeout 5 {file}"))?;
    // The summary is "[wp] Proved goals:    8 / 9".
    let summary =
        output.lines().find_map(|line| line.split_once("Proved goals:")?.1.split_once('/'));
    Ok(match summary.filter(|_| has_succeeded) {
        Some((proved, all)) if proved.trim() == all.trim() => Answer::Proved,
        Some(_) => Answer::Open,
        None => Answer::Missing,
    })
}
