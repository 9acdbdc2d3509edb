// SPDX-License-Identifier: Apache-2.0
//! Portfolio schedules: time slices and memory pressure.

use std::process::Command;

use crate::folder::Folder;

/// Standard output and the log of a run with these stages: name, preset, time slice.
fn run(stages: &[(&str, &str, &str)], text: &str, limits: &[&str]) -> (String, String) {
    let folder = Folder::with_program(text);
    let stage = |(name, preset, slice): &(&str, &str, &str)| {
        format!("[[stage]]\nname = \"{name}\"\npreset = \"{preset}\"\ntime_slice = \"{slice}\"\n")
    };
    folder.file("schedule.toml", stages.iter().map(stage).collect::<String>());
    let schedule = "analysis.schedule=schedule.toml";
    let common =
        ["--checks", "assertions", "--option", schedule, "--stats", "--output-path", "out"];
    let output = folder.run(&common, limits);
    let log = folder.read("out/CPALog.txt");
    (String::from_utf8(output.stdout).unwrap(), log)
}

#[test]
fn a_stage_continues_where_it_was_suspended() {
    let copied = "extern void reach_error(void); extern int __VERIFIER_nondet_int(void); int a[300][200], b[300][200];\n\
        int main(void) {\n  int i, j;\n\
          for (i = 0; i < 300; i++) for (j = 0; j < 200; j++) a[i][j] = __VERIFIER_nondet_int();\n\
          for (i = 0; i < 300; i++) for (j = 0; j < 200; j++) b[i][j] = a[i][j];\n\
          for (i = 0; i < 300; i++) for (j = 0; j < 200; j++) if (a[i][j] != b[i][j]) reach_error();\n}\n";
    let stages = [("summaries", "summaries", "1k"), ("paths", "symexec", "1k")];
    let (printed, log) = run(&stages, copied, &["--steplimit", "60G"]);
    assert!(printed.contains("Verification result: TRUE"), "{printed}");
    assert!(printed.contains("Number of attempts to summarise loops: 1\n"), "{printed}");
    assert!(log.contains("Starting stage summaries, time slice 2"), "{log}");
}

/// The proof needs an octagon invariant, and reasoning about bits that octagons lack.
#[test]
fn k_induction_uses_the_bounds_of_an_inconclusive_octagon_analysis() {
    let text = "void reach_error(void); int __VERIFIER_nondet_int(void);
        int main(void) {
          int n = __VERIFIER_nondet_int(), i = 0, j = 0;
          if (n < 0 || n > 1000) return 0;
          while (i < n) { i++; if (__VERIFIER_nondet_int()) j++; }
          if ((j ^ 1) > (n | 1)) reach_error();
        }";
    let stages =
        [("octagons", "octagon-widening", "1000G"), ("plain", "kinduction-plain", "1000G")];
    let (printed, log) = run(&stages, text, &["--steplimit", "60G"]);
    assert!(printed.contains("Verification result: TRUE"), "{printed}\n{log}");
    assert!(printed.contains("Found by: plain"), "{printed}");
    let (printed, _) = run(&stages[1..], text, &["--steplimit", "500M"]);
    assert!(printed.contains("Verification result: UNKNOWN"), "{printed}");
}

#[test]
fn memory_pressure_drops_one_stage() {
    // The first stage enumerates all values in a practically unbounded time slice.
    let text = "extern void reach_error(void);\n\
        int main(void) {\n  unsigned i = 0, even = 0;\n\
          while (1) { i++; even += 2; if (even & 1) reach_error(); }\n}\n";
    let stages = [("values", "value-nocegar", "1000G"), ("induction", "kinduction", "1000G")];
    let (printed, log) =
        run(&stages, text, &["--option", "cfa.slice=false", "--memlimit", "200MB"]);
    assert!(log.contains("Memory pressure: dropping stage values"), "{log}");
    assert!(
        printed.contains("Verification result: TRUE") && printed.contains("Found by: induction"),
        "{printed}\n{log}"
    );
}

#[test]
fn the_portfolio_and_bdds_fit_into_two_gigabytes_of_address_space() {
    let program = concat!(env!("CARGO_MANIFEST_DIR"), "/../examples/lock-loop.c");
    for preset in ["default", "predicate"] {
        let mut command = Command::new("sh");
        command.args([
            "-c",
            "ulimit -v 2000000 && exec \"$@\"",
            "sh",
            env!("CARGO_BIN_EXE_cpa-verify"),
        ]);
        let output = command.args(["--cores", "16", "--preset", preset, program]).output().unwrap();
        let printed = String::from_utf8_lossy(&output.stdout);
        assert!(
            printed.contains("Verification result: TRUE") && !printed.contains("internal error"),
            "{output:?}"
        );
    }
}
