// SPDX-License-Identifier: Apache-2.0
//! Witnesses: every verdict has one, ours are accepted from the file alone, wrong ones are
//! rejected.

use std::path::{Path, PathBuf};
use std::process::Command;

use report::instrument::{VIOLATED, with_checks};

use crate::folder::Folder;

fn verify(folder: &Folder, arguments: &[&str]) -> String {
    let output = folder.run(&["--checks", "assertions", "--steplimit", "20G"], arguments);
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

/// The compiler's diagnostics if it rejects a program.
fn complaint(text: &str, model: &str) -> Option<String> {
    let file = std::env::temp_dir().join(format!("cpa-verify-{}-checked.c", std::process::id()));
    std::fs::write(&file, text).unwrap();
    let output = Command::new("gcc")
        .args(["-std=gnu11", model, "-w", "-fsyntax-only"])
        .arg(&file)
        .output()
        .unwrap();
    let _ = std::fs::remove_file(&file);
    (!output.status.success()).then(|| String::from_utf8_lossy(&output.stderr).into_owned())
}

/// Compiles the program with the invariants of a witness as assertions and returns their number.
/// Programs that do not compile by themselves count as 0.
fn compiled_with_checks(program: &Path, witness: &str) -> Result<usize, String> {
    let text = std::fs::read_to_string(program).unwrap();
    let Some(model) = ["-m32", "-m64"].into_iter().find(|model| complaint(&text, model).is_none())
    else {
        return Ok(0);
    };
    let source = cfa::Source { name: program.display().to_string(), text };
    let loaded =
        cfa_c::load(&[source], &cfa::Options::default()).map_err(|error| error.to_string())?;
    let claims = report::lint::read(witness).map_err(|problems| problems.join("\n"))?.invariants;
    let checked = with_checks(&loaded, &loaded.checked.sources, &claims)?;
    match complaint(&format!("void {VIOLATED}(void); {}", checked[0].text), model) {
        None => Ok(claims.len()),
        Some(why) => Err(why),
    }
}

const SAFE: &str = "extern void reach_error(void); extern int __VERIFIER_nondet_int(void);\n\
    int main(void) {\n  int n = __VERIFIER_nondet_int();\n  int x = 0, y = 0;\n\
      while (x < n) {\n    x = x + 1;\n    y = y + 1;\n  }\n  if (x != y) reach_error();\n}\n";

#[test]
fn witnesses_are_validated_with_the_contracts() {
    let folder = Folder::with_program(
        "int __VERIFIER_nondet_int(void);
        int half(int x) __CPROVER_requires(x != 7) __CPROVER_ensures(__CPROVER_return_value < 9);
        int count(int n) __CPROVER_requires(n > 0) __CPROVER_ensures(__CPROVER_return_value == n) {
          int i = 0;
          while (i < n) __CPROVER_loop_invariant(i <= n) i++;
          return i;
        }
        int pick(void) __CPROVER_ensures(1) { return half(__VERIFIER_nondet_int()); }
        int same(int x) __CPROVER_ensures(x != 1) __CPROVER_ensures(x != 2) { return x; }
        int first(int *p) { return half(*p); }",
    );
    for (options, verdict) in [
        ("--enforce-contract count", "TRUE"),
        ("--enforce-contract count --apply-loop-contracts", "TRUE"),
        ("--enforce-contract pick --replace-all-calls", "FALSE"),
        ("--enforce-contract same", "FALSE"),
        ("--function first --max-len 1 --replace-all-calls", "FALSE"),
    ] {
        let arguments = Vec::from_iter(options.split(' ').chain(["--self-check"]));
        let printed = verify(&folder, &arguments);
        assert!(printed.contains(&format!("result: {verdict}")), "{options}: {printed}");
        assert!(printed.contains("accepted by the self-check"), "{options}: {printed}");
    }
}

#[test]
fn every_kind_of_proof_has_a_witness_that_is_accepted() {
    let folder = Folder::with_program(SAFE);
    let mut with_invariants = 0;
    for preset in ["default", "predicate", "kinduction", "octagon-widening"] {
        let printed = verify(&folder, &["--preset", preset, "--witness", "w.yml"]);
        if !printed.contains("result: TRUE") {
            assert!(printed.contains("result: UNKNOWN"), "{preset}: {printed}");
            continue;
        }
        with_invariants += usize::from(folder.read("w.yml").contains("type: loop_invariant"));
        let printed = verify(&folder, &["--validate-witness", "w.yml"]);
        assert!(
            printed.contains("the witness is accepted"),
            "{preset}: {printed}\n{}",
            folder.read("w.yml")
        );
    }
    assert!(with_invariants >= 3, "{with_invariants}");
    assert!(verify(&folder, &["--self-check"]).contains("was accepted by the self-check"));
}

#[test]
fn inductive_witnesses_are_told_from_those_that_are_proved_again() {
    let folder = Folder::with_program(SAFE);
    verify(&folder, &["--preset", "predicate", "--witness", "w.yml"]);
    let printed = verify(&folder, &["--validate-witness", "w.yml"]);
    assert!(printed.contains("its invariants are inductive"), "{printed}");
    let text = folder.read("w.yml");
    let without_invariants = format!("{}content: []\n", &text[..text.find("content:").unwrap()]);
    folder.file("w.yml", without_invariants);
    let printed = verify(&folder, &["--validate-witness", "w.yml"]);
    assert!(printed.contains("had to be proved again"), "{printed}");
}

#[test]
fn a_proof_by_execution_has_invariants() {
    let folder = Folder::with_program(&SAFE.replace("n = __VERIFIER_nondet_int()", "n = 9"));
    assert!(verify(&folder, &["--execution", "--witness", "w.yml"]).contains("result: TRUE"));
    assert!(folder.read("w.yml").contains("type: loop_invariant"), "{}", folder.read("w.yml"));
}

#[test]
fn wrong_witnesses_are_rejected() {
    let folder = Folder::with_program(SAFE);
    verify(&folder, &["--preset", "predicate", "--witness", "w.yml"]);
    let text = folder.read("w.yml");
    let start = text.find("      value: ").unwrap();
    let end = start + text[start..].find('\n').unwrap();
    folder.file("w.yml", format!("{}      value: \"x < 3\"{}", &text[..start], &text[end..]));
    let printed = verify(&folder, &["--validate-witness", "w.yml"]);
    assert!(printed.contains("rejected: p.c:5: the invariant does not hold"), "{printed}");
    folder.file("p.c", SAFE.replace("x = 0", "x = 1 - 1"));
    let printed = verify(&folder, &["--validate-witness", "w.yml"]);
    assert!(printed.contains("another version of p.c"), "{printed}");
    folder.file(
        "w.yml",
        text.replace("line: 5", "line: many").replace("language: C", "language: Java"),
    );
    let printed = verify(&folder, &["--validate-witness", "w.yml"]);
    assert!(
        printed.contains("'line' is not a positive number")
            && printed.contains("'language' is 'Java'"),
        "{printed}"
    );
}

#[test]
fn a_violation_is_followed() {
    let folder = Folder::with_program(
        "extern void reach_error(void); extern int __VERIFIER_nondet_int(void);\nextern double __VERIFIER_nondet_double(void);\n\
         int main(void) {\n  int x = __VERIFIER_nondet_int();\n  double d = __VERIFIER_nondet_double();\n\
           if (x == -2147483647 - 1 && d * 3 == 1.5)\n    reach_error();\n}\n",
    );
    let printed = verify(
        &folder,
        &["--preset", "bmc", "--witness", "w.yml", "--witness-format", "2.1", "--self-check"],
    );
    assert!(printed.contains("result: FALSE"), "{printed}");
    let printed = verify(&folder, &["--validate-witness", "w.yml"]);
    assert!(printed.contains("the witness is accepted: the execution"), "{printed}");
    folder.file("w.yml", folder.read("w.yml").replace("-2147483648", "7"));
    let printed = verify(&folder, &["--validate-witness", "w.yml"]);
    assert!(
        printed.contains("does not reach the error") && printed.contains("UNKNOWN"),
        "{printed}"
    );
}

/// Tests that a violation witness has no `function_return` waypoint for a number that `scanf`
/// stores through a pointer.
#[test]
fn scanned_values_are_not_return_values() {
    let folder = Folder::with_program(
        "extern void reach_error(void); extern int __VERIFIER_nondet_int(void); int scanf(const char *, ...);\n\
         int main(void) {\n  int x, y = __VERIFIER_nondet_int();\n\
           if (scanf(\"%d\", &x) == 1 && x == 7 && y == 9)\n    reach_error();\n}\n",
    );
    let printed = verify(&folder, &["--preset", "bmc", "--witness", "w.yml"]);
    assert!(printed.contains("result: FALSE"), "{printed}");
    let witness = folder.read("w.yml");
    assert_eq!(witness.matches("function_return").count(), 1, "{witness}");
    assert!(witness.contains("\\result == 9"), "{witness}");
}

#[test]
fn nan_violations_are_validated_with_both_signs() {
    let folder = Folder::with_program(
        "extern void reach_error(void); extern double __VERIFIER_nondet_double(void);\nint main(void) {\n\
           double d = __VERIFIER_nondet_double();\n  union { double d; unsigned long long u; } b;\n  b.d = d * 0;\n\
           if (b.d != b.d && (b.u >> 52 & 2047) == 2047)\n    reach_error();\n}\n",
    );
    let printed = verify(&folder, &["--preset", "bmc", "--witness", "w.yml", "--self-check"]);
    assert!(printed.contains("result: FALSE"), "{printed}");
    let printed = verify(&folder, &["--validate-witness", "w.yml"]);
    assert!(printed.contains("the witness is accepted: the execution"), "{printed}");
}

#[test]
fn results_are_machine_readable() {
    let folder = Folder::with_program(SAFE);
    let json: serde_json::Value =
        serde_json::from_str(&verify(&folder, &["--json", "--preset", "predicate"])).unwrap();
    assert_eq!(
        (json["verdict"].as_str(), json["property"].as_str()),
        (Some("true"), Some("assertions"))
    );
    assert_eq!(json["invariants"][0]["location"]["line"], 5);
    folder.file("p.c", SAFE.replace("x != y", "x == y"));
    let sarif: serde_json::Value = serde_json::from_str(&verify(&folder, &["--sarif"])).unwrap();
    let result = &sarif["runs"][0]["results"][0];
    assert_eq!(result["kind"], "fail");
    assert_eq!(result["locations"][0]["physicalLocation"]["region"]["startLine"], 9);
    let json: serde_json::Value =
        serde_json::from_str(&verify(&folder, &["--json", "--confirm"])).unwrap();
    assert_eq!(json["counterexample"]["confirmation"]["confirmed"], true);
    let steps = json["counterexample"]["steps"].as_array().unwrap();
    assert!(steps.iter().any(|step| step["kind"] == "branch" && step["values"]["y"] == "0"));
}

#[test]
fn graphml_says_the_same() {
    let folder = Folder::with_program(SAFE);
    let arguments = ["--preset", "predicate", "--witness", "w.yml", "--witness-format", "graphml"];
    verify(&folder, &arguments);
    let text = folder.read("w.yml");
    assert!(text.contains("<data key=\"witness-type\">correctness_witness</data>"), "{text}");
    assert!(
        text.contains("<data key=\"invariant\">x == y")
            && text.contains("<data key=\"startline\">5</data>"),
        "{text}"
    );
    folder.file("p.c", SAFE.replace("x != y", "x == y && n == -5"));
    verify(&folder, &arguments);
    let text = folder.read("w.yml");
    assert!(text.contains("xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\""), "{text}");
    assert!(text.contains("violation_witness") && text.contains("\\result == -5;"), "{text}");
    for tag in ["node", "edge", "graph", "graphml", "data"] {
        let opened =
            text.matches(&format!("<{tag}>")).count() + text.matches(&format!("<{tag} ")).count();
        let closed = text.matches(&format!("</{tag}>")).count();
        let single = text
            .lines()
            .filter(|line| line.starts_with(&format!("<{tag} ")) && line.ends_with("/>"))
            .count();
        assert_eq!(opened, closed + single, "{tag}: {text}");
    }
}

#[test]
fn a_proof_without_invariants_gets_inductive_ones() {
    let folder = Folder::with_program(
        "extern void reach_error(void);\n\
         int main(void) {\n  int i = 0;\n  while (i < 100000) i += 2;\n  if (i != 100000) reach_error();\n}\n",
    );
    verify(&folder, &["--witness", "w.yml"]);
    let output = verify(&folder, &["--validate-witness", "w.yml"]);
    assert!(output.contains("its invariants are inductive"), "{output}");
}

#[test]
fn invariants_are_in_scope() {
    // Names that are hidden and visible again, in all kinds of loops.
    let folder = Folder::with_program(
        "extern void reach_error(void); extern int __VERIFIER_nondet_int(void);\nint x = 0;\n\
         static int twice(int n) {\n  int x = 0;\n  for (int i = 0; i < n; i++) { int twice = 2; x = x + twice; if (x > 2000) break; }\n\
           return x;\n}\n\
         int main(void) {\n  unsigned char small = 0; int y = 0;\n\
           do { x++; y++; small = small + 1; } while (__VERIFIER_nondet_int() && x < 100);\n\
           { int y = 7; while (__VERIFIER_nondet_int()) { y = 14 - y; if (y != 7) break; } if (y != 7) return 0; }\n\
           if (x != y) reach_error();\n  return twice(x) < 0 ? 1 : 0;\n}\n",
    );
    let mut claims = 0;
    for preset in ["default", "predicate", "kinduction", "octagon-widening"] {
        verify(&folder, &["--preset", preset, "--output-path", "out"]);
        let Ok(witness) = std::fs::read_to_string(folder.join("out/witness.yml")) else {
            continue;
        };
        claims += compiled_with_checks(&folder.join("p.c"), &witness)
            .unwrap_or_else(|why| panic!("{preset}: {why}"));
        std::fs::remove_dir_all(folder.join("out")).unwrap();
    }
    assert!(claims >= 2, "{claims}");
}

/// Checks that witness invariants use only variables in scope, for all tasks of a list. Takes
/// minutes: `CPA_SET=abe.set cargo test-crate cli --test it in_scope`.
#[test]
fn invariants_of_tasks_are_in_scope() {
    let Some(set) = std::env::var_os("CPA_SET").map(PathBuf::from) else { return };
    let list = std::fs::read_to_string(&set).unwrap();
    let (mut proofs, mut claims) = (0, 0);
    for task in list.lines().filter(|line| line.ends_with(".yml")) {
        let definition = set.parent().unwrap().join(task);
        let [c, i] = ["c", "i"].map(|ending| definition.with_extension(ending));
        let program = if c.is_file() { c } else { i };
        if !program.is_file()
            || c_syntax::needs_preprocessor(&std::fs::read_to_string(&program).unwrap_or_default())
        {
            continue;
        }
        let witness =
            std::env::temp_dir().join(format!("cpa-verify-{}-task.yml", std::process::id()));
        let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-verify"));
        command.args(["--checks", "assertions"]);
        command
            .args(["--steplimit", "4G", "--cores", "1", "--witness"])
            .arg(&witness)
            .arg(&program);
        let printed = String::from_utf8(command.output().unwrap().stdout).unwrap();
        if printed.contains("result: TRUE") {
            let text = std::fs::read_to_string(&witness).unwrap();
            proofs += 1;
            claims += compiled_with_checks(&program, &text)
                .unwrap_or_else(|why| panic!("{task}: {why}\n{text}"));
        }
        let _ = std::fs::remove_file(&witness);
    }
    println!("{proofs} proofs with {claims} invariants, all of which compile");
}
