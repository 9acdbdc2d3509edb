// SPDX-License-Identifier: Apache-2.0
//! The default configuration runs on a slice of the program; its answers are about the program.

use std::process::Command;

use crate::folder::Folder;

const HEAD: &str = "extern void reach_error(void); extern unsigned __VERIFIER_nondet_uint(void); extern int getchar(void);\n";

/// Verifies the C code `text` with `options`. Returns the standard output, the log, and the
/// temporary folder that holds the program as `p.c`.
fn run(text: &str, options: &[&str]) -> (String, String, Folder) {
    let folder = Folder::with_program(&format!("{HEAD}{text}"));
    let common = ["--checks", "assertions", "--option", "limits.steps=60G", "--output-path", "out"];
    let output = folder.run(&common, options);
    let log = folder.read("out/CPALog.txt");
    (String::from_utf8(output.stdout).unwrap(), log, folder)
}

#[test]
fn sliced_inputs_do_not_shift_the_others() {
    // The first and the third number come from the same function as the second one.
    let text = "int main(void) {\n  unsigned n = __VERIFIER_nondet_uint(), sum = 0;\n\
        for (unsigned i = 0; i < n; i++) sum += i * __VERIFIER_nondet_uint();\n\
        unsigned x = __VERIFIER_nondet_uint(), y = __VERIFIER_nondet_uint();\n\
        if (x * 3 == 123456789 && sum < 10) reach_error();\n  return y; }\n";
    let (printed, log, _) = run(text, &["--confirm"]);
    assert!(printed.contains("Verification result: FALSE"), "{printed}\n{log}");
    assert!(printed.contains("Confirmed: executed"), "{printed}");
    let without = text.replace(" && sum < 10", "");
    let (printed, log, _) = run(&without, &["--confirm"]);
    assert!(log.contains("The slice leaves out"), "{log}");
    assert!(
        printed.contains("Verification result: FALSE") && printed.contains("Confirmed: executed"),
        "{printed}\n{log}"
    );
}

#[test]
fn an_error_after_an_infinite_loop_is_unreachable() {
    // The slice drops the loop. The limit only shortens the failing concretisation.
    let text = "int main(void) {\n  unsigned x = 1;\n  while (x) { x = x * 3 | 1; }\n  reach_error();\n  return 0; }\n";
    let (printed, log, _) = run(text, &["--steplimit", "8G"]);
    assert!(log.contains("Counterexample not reproduced"), "{log}");
    assert!(printed.contains("Verification result: TRUE"), "{printed}\n{log}");
}

#[test]
fn evidence_is_about_the_program() {
    let text = "unsigned level;\nunsigned next(unsigned x, unsigned l) { for (unsigned i = 0; i < 2; i++) { level = l; x++; } return x; }\n\
        int main(void) {\n  unsigned n = __VERIFIER_nondet_uint(), seen = 0, x = 0;\n\
        for (unsigned i = 0; i < n; i++) { seen += i; }\n\
        while (getchar() != 'q') { seen++; if (x < 100) x = next(x, 7); }\n\
        if (x > 100) reach_error();\n  return seen; }\n";
    let (printed, log, folder) = run(text, &["--witness", "w.yml"]);
    assert!(log.contains("The slice leaves out"), "{log}");
    assert!(printed.contains("Verification result: TRUE"), "{printed}\n{log}");
    // The witness may have the invariants of a second proof, so those of the slice are dumped.
    let dump =
        folder.run(&["--checks", "assertions", "--steplimit", "60G"], &["--dump", "invariants"]);
    let dump = String::from_utf8(dump.stdout).unwrap();
    // Of these variables the slice knows nothing, but that its calls of the function pass 0.
    assert!(!dump.contains("seen") && !dump.contains(" l == 0") && dump.contains("x <"), "{dump}");
    let mut check = Command::new(env!("CARGO_BIN_EXE_cpa-verify"));
    check.args(["--steplimit", "60G", "--validate-witness", "w.yml", "p.c"]).current_dir(&*folder);
    let printed = String::from_utf8(check.output().unwrap().stdout).unwrap();
    assert!(printed.contains("the witness is accepted"), "{printed}");
}
