// SPDX-License-Identifier: Apache-2.0
//! Runs `--self-check` on random programs with the shapes of real code: nested loops with several
//! exits, dead variables, recursion, callbacks, library calls that write, heap structures, unions, `alloca`,
//! member arrays, addresses in integers and protected pages.
//! A third of the programs have threads or signal handlers, and another third is also checked
//! for initialisation and leaks.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::execute::built;
use crate::fuzz_checks::generator::Generator;
use crate::{number, system};

/// Runs `cargo xtask fuzz-invariants`, which verifies `count` random programs with the self-check
/// of abstract interpretation enabled.
pub(crate) fn run(root: &Path, count: &str, options: &[&str]) -> Result<String, String> {
    let (count, mut first, mut verifier, mut time_limit) = (number(count)?, 0, None, "1s");
    for option in options.chunks(2) {
        match *option {
            ["--first", seed] => first = number(seed)?,
            ["--bin-dir", folder] => verifier = Some(Path::new(folder).join("cpa-verify")),
            ["--timelimit", time] => time_limit = time,
            _ => return Err(crate::USAGE.to_owned()),
        }
    }
    let verifier: PathBuf = verifier.map_or_else(|| built(root, "cpa-verify", true), Ok)?;
    let (scratch, mut passes) = (system::temp_dir()?, 0);
    for seed in first..first + count {
        let file = scratch.path().join(format!("program-{seed}.c"));
        let is_concurrent = seed % 3 == 2;
        system::write(
            &file,
            &if is_concurrent { concurrent_program(seed) } else { program(seed) },
        )?;
        let mut command = Command::new(&verifier);
        command.args(["--64", "--self-check", "--preset", "absint", "--function", "entry"]);
        command.args(is_concurrent.then_some("--no-malloc-may-fail"));
        if seed % 3 == 1 {
            command.args(["--checks", "default,uninitialized,leaks"]);
        }
        command.args(["--stop-on-fail", "--cores", "1", "--timelimit", time_limit]).arg(&file);
        let output = system::capture(&mut command)?;
        if !system::has_verdict(output.status) {
            _ = scratch.keep();
            let log = String::from_utf8_lossy(&output.stderr);
            return Err(format!("program {seed} fails: {}\n{command:?}", log.trim_end()));
        }
        passes += accepted_passes(&String::from_utf8_lossy(&output.stdout));
    }
    Ok(format!("fuzz-invariants: the self-check accepts {passes} passes over {count} programs"))
}

/// The number of passes that the self-check accepted according to the verifier's `output`; 0 if the
/// output does not say, as when time ran out first.
fn accepted_passes(output: &str) -> u64 {
    let note = output.split_once("the self-check accepted ").map_or("", |(_, rest)| rest);
    note.split(' ').next().and_then(|count| count.parse().ok()).unwrap_or(0)
}

/// Generates the C program for `seed`. It asserts that no square is 2 modulo 4, which abstract
/// interpretation cannot prove, so that all passes run.
fn program(seed: u64) -> String {
    let mut text = include_str!("prelude.c").to_owned();
    let mut calls = String::new();
    for index in 0..1 + seed % 2 {
        let name = format!("scenario{index}");
        let mut generator = Generator::new(include_str!("grammar.txt"), 2 * seed + index);
        let head = format!("static int {name}(int n, int *out, char *text)");
        text += &generator.scenario(&head, index).replace("self(", &format!("{name}("));
        calls += &format!("  {name}(n & 7, out, text);\n");
    }
    // A second call in another state tests the reuse of summaries.
    if seed.is_multiple_of(3) {
        calls += "  table[1] = 9; mode = 2; first_cell = 1;\n  scenario0(n & 3, out, text);\n";
    }
    if seed.is_multiple_of(5) {
        calls += "  if (n > 0 && n < 3) return entry(n - 1);\n";
    }
    text += &format!(
        "int entry(int n) {{
  unsigned root = input();
  if (root * root % 4 == 2) reach_error();
  int out[4] = {{1, 2, 3, 4}};
  char text[16] = \"12 key=7\";
{calls}  return out[0];
}}
"
    );
    text.replace("input()", "__VERIFIER_nondet_uint()")
        .replace("choice()", "__VERIFIER_nondet_bool()")
}

/// Generates a C program for `seed` whose threads share numbers, strings and blocks, with and without
/// locks, or whose signal handlers share them with the code that they interrupt.
fn concurrent_program(seed: u64) -> String {
    let grammar = if seed.is_multiple_of(2) {
        include_str!("threads.txt")
    } else {
        include_str!("signals.txt")
    };
    Generator::new(grammar, seed).scenario("void entry(void)", 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_grammar_expands_completely() {
        for seed in 0..500 {
            assert!(!program(seed).contains(['$', '¦']), "{seed}");
        }
    }

    /// The self-check rejects no invariant on 16 random programs. A pass that runs out of time is
    /// not a failure, so the test also succeeds on a slow machine.
    #[test]
    fn the_self_check_accepts_random_programs() {
        let root = crate::root();
        let binaries = built(&root, "", false).unwrap();
        if let Err(problem) = run(&root, "16", &["--bin-dir", binaries.to_str().unwrap()]) {
            panic!("{problem}");
        }
    }
}
