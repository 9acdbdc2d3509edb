// SPDX-License-Identifier: Apache-2.0
//! Schedules: time slices, step limits, cores and memory pressure.

use std::collections::BTreeMap;
use std::process::Command;

use serde_json::Value;
use steps::Steps;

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
fn a_stage_beyond_its_share_of_the_memory_ends_alone() {
    let text = "extern void reach_error(void);
        int main(void) { unsigned i = 0, even = 0; while (1) { i++; even += 2; if (even & 1) reach_error(); } }";
    let folder = Folder::with_program(text);
    let schedule = "stage = [
        { name = 'search', time_slice = '1000G', max_memory = 1 },
        { name = 'passes', kind = 'passes', time_slice = '1G', first_round = 1 },
        { name = 'values', preset = 'value-nocegar', time_slice = '1000G' },
        { name = 'induction', preset = 'kinduction', time_slice = '1000G' },
    ]";
    folder.file("schedule.toml", schedule);
    let options = ["--option", "analysis.schedule=schedule.toml", "--option", "cfa.slice=false"];
    let limits = ["--checks", "assertions", "--memlimit", "6GB", "--steplimit", "20G"];
    let output = folder.run(&[&options[..], &["--output-path", "out"]].concat(), &limits);
    let (printed, log) = (String::from_utf8(output.stdout).unwrap(), folder.read("out/CPALog.txt"));
    assert!(log.contains("Memory pressure: dropping stage values"), "{log}");
    assert!(printed.contains("Verification result: TRUE"), "{printed}\n{log}");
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

/// A program with a check for the passes, a bug for the campaign, and an assertion that stays open.
const MIXED: &str = "#include <assert.h>
    #include <stdio.h>
    #include <string.h>
    int table[8];
    int main(void) {
      char line[32];
      if (!fgets(line, sizeof line, stdin)) return 0;
      unsigned n = (unsigned char)line[0] * 65536u + getchar(), length = 0;
      for (int i = 0; i < 8; i++) table[i] = i;
      if (strncmp(line, \"get \", 4) == 0) return table[line[4] & 15];
      for (; n > 1; length++) n = n % 2 ? 3 * n + 1 : n / 2;
      assert(length != 50000);
    }";

/// The checks and the statistics about steps of a run on `p.c`.
fn checks_and_steps(folder: &Folder, arguments: &[&str]) -> (Value, BTreeMap<String, String>) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-verify"));
    command.args(["--json", "--stats", "p.c"]).args(arguments).current_dir(&**folder);
    let mut result: Value = serde_json::from_slice(&command.output().unwrap().stdout).unwrap();
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let lines = result["statistics"].as_array().unwrap().iter();
    let mut statistics =
        BTreeMap::from_iter(lines.map(|it| (text(&it["label"]), text(&it["value"]))));
    statistics.retain(|key, value| {
        value.contains("steps") || key.contains("test cases") || key.contains("steps")
    });
    (result["checks"].take(), statistics)
}

#[test]
fn a_copy_of_the_default_schedule_gives_the_same_run_on_several_cores() {
    let folder = Folder::with_program(MIXED);
    folder.file("copy.toml", include_str!("../../../crates/app/verifier/schedules/default.toml"));
    folder.file("input", "hello\n");
    let common = ["--cores", "3", "--steplimit", "1G", "--sample", "p < input"];
    let (checks, steps) = checks_and_steps(&folder, &common);
    assert!(steps["Engine fuzzing"].ends_with(", 1 check decided"), "{steps:#?}");
    let with_copy = [&common[..], &["--option", "analysis.schedule=copy.toml"]].concat();
    assert_eq!(checks_and_steps(&folder, &with_copy), (checks, steps));
}

#[test]
fn a_long_sample_delays_no_proof_and_keeps_the_step_limit() {
    let text = "int table[8];
        int main(int argc, char **argv) { for (unsigned i = 0;; i++) table[i % 8] = 9 / argc; }";
    let arguments = ["--cores", "1", "--steplimit", "300M", "--sample", "p"];
    let (checks, steps) = checks_and_steps(&Folder::with_program(text), &arguments);
    assert!(checks.as_array().unwrap().iter().any(|check| check["status"] == "proved"), "{checks}");
    let total: Steps = steps["Total steps of the analysis"].parse().unwrap();
    assert!(total < Steps::mega(330), "{steps:#?}");
}

#[test]
fn the_preset_absint_has_the_proofs_of_its_passes_despite_an_unsupported_call() {
    let text = "void unknown(void (*)(void)); void callback(void) {} int table[8];
        int main(void) { for (int i = 0; i < 8; i++) table[i] = i; unknown(callback); }";
    let (checks, _) = checks_and_steps(&Folder::with_program(text), &["--preset", "absint"]);
    let has = |status| checks.as_array().unwrap().iter().any(|check| check["status"] == status);
    assert!(has("proved") && has("unknown"), "{checks}");
}

#[test]
fn the_samples_have_the_first_turn() {
    let text = "int main(int argc, char **argv) { return 9 / (argc - 1); }";
    let folder = Folder::with_program(text);
    let (_, steps) = checks_and_steps(&folder, &["--sample", "p", "--stop-on-fail"]);
    assert!(
        steps.contains_key("Engine fuzzing") && !steps.contains_key("Pass modular"),
        "{steps:#?}"
    );
    let explanation = folder.run(&["--sample", "p"], &["--explain-schedule"]).stdout;
    assert!(String::from_utf8(explanation).unwrap().contains("Stage fuzzing runs"));
}

#[test]
fn with_a_sample_the_fuzzer_has_most_steps_while_it_finds_new_code() {
    let sum = "table[i % 9] += 9 / (i * i - 2);";
    let stage =
        |n| format!("if (getchar() != {}) return 1; for (int i = 0; i < {n}; i++) {sum}\n", n % 90);
    let body = String::from_iter((0..1000).map(stage));
    let text = format!("int getchar(void); unsigned table[9]; int main(void) {{ {body} }}");
    let limits = ["--sample", "p", "--steplimit", "600M", "--cores", "1"];
    let (_, lines) = checks_and_steps(&Folder::with_program(&text), &limits);
    let steps = |name: &str| lines[name].split(' ').next().unwrap().parse::<Steps>().unwrap();
    assert!(steps("Engine fuzzing") > steps("Engine abstract interpretation") * 2, "{lines:#?}");
}
