// SPDX-License-Identifier: Apache-2.0
//! Samples and corpora that go in, and the reproducers and the coverage that come out.

use std::fs;
use std::process::Command;

use serde_json::Value;

use crate::folder::Folder;

const COMMON: [&str; 3] = ["--json", "--steplimit", "600M"];

/// A program whose fault in line 9 is reached only by an input with one particular hash. No search
/// finds that input.
const HIDDEN_FAULT: &str = r#"#include <stdio.h>
#include <stdlib.h>
int main(int argc, char **argv) {
  unsigned long hash = 5381, length = 0;
  char *block = malloc(4);
  FILE *file = argc > 1 ? fopen(argv[1], "r") : stdin;
  if (!file || !block) return 2;
  for (int c; (c = getc(file)) != EOF; length++) hash = (hash * hash + c) * 0x9e3779b97f4a7c15 + (hash >> 29);
  if (length == 12 && hash == HASH) block[length] = 0;
  printf("%lu bytes, %s\n", length, getenv("WHO") ? getenv("WHO") : "nobody");
  return 7;
}
"#;
const SECRET: &str = "open, sesame";

fn hidden_fault() -> Folder {
    let step = |hash: u64, byte: u8| {
        let mixed = hash.wrapping_mul(hash).wrapping_add(byte.into());
        mixed.wrapping_mul(0x9e37_79b9_7f4a_7c15).wrapping_add(hash >> 29)
    };
    let hash = SECRET.bytes().fold(5381, step);
    let folder = Folder::with_program(&HIDDEN_FAULT.replace("HASH", &format!("{hash}ul")));
    folder.file("secret", SECRET);
    folder
}

fn result(folder: &Folder, arguments: &[&str]) -> Value {
    let output = folder.run(&COMMON, arguments);
    let errors = String::from_utf8_lossy(&output.stderr);
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{errors}"))
}

fn error(folder: &Folder, arguments: &[&str]) -> String {
    let output = folder.run(&[], arguments);
    assert_eq!(output.status.code(), Some(1));
    String::from_utf8(output.stderr).unwrap()
}

fn violations(result: &Value) -> Vec<&Value> {
    result["checks"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|check| check["status"] == "violated")
        .collect()
}

/// Asserts that `--confirm` has reproduced the violation of `check`, unless the kernel lacks the
/// Landlock sandbox that confirmation needs.
fn assert_confirmed(check: &Value) {
    assert!(
        check["confirmed"] == true || check["confirmation"].to_string().contains("lacks Landlock"),
        "{check}"
    );
}

/// A C program that reads an input record made of a length, 11 further bytes and their hash. Only a
/// loop depends on the length.
const RECORD_WITH_CHECKSUM: &str = r#"#include <stdio.h>
int main(void) {
  struct { unsigned char data[12]; unsigned hash; } record;
  char name[200];
  unsigned hash = 5381;
  if (fread(&record, sizeof record, 1, stdin) != 1) return 1;
  for (int i = 0; i < 48; i++) hash = hash * hash + record.data[i % 12] + (hash >> 7);
  if (hash != record.hash) return 1;
  for (int i = 0; i < record.data[0]; i++) name[i] = 0;
  return 0;
}
"#;

#[test]
fn a_field_behind_a_checksum_gets_extreme_values() {
    let data = b"\x03hello world";
    let step = |hash: u32, byte: u8| {
        hash.wrapping_mul(hash).wrapping_add(byte.into()).wrapping_add(hash >> 7)
    };
    let hash = data.repeat(4).into_iter().fold(5381, step);
    let folder = Folder::with_program(RECORD_WITH_CHECKSUM);
    folder.file("record", [&data[..], &hash.to_le_bytes()].concat());
    let result = result(&folder, &["--stop-on-fail", "--sample", "read < record"]);
    assert_eq!(violations(&result)[0]["line"], 9);
    assert_eq!(violations(&result)[0]["counterexample"]["reproducer"]["priority"], "from-input");
}

#[test]
fn samples_give_their_output_and_their_violations() {
    let folder = hidden_fault();
    let result =
        result(&folder, &["--sample", "WHO=me p < p.c", "--sample", "p secret", "--confirm"]);
    let length = folder.read("p.c").len();
    let samples = &result["runs"]["samples"];
    assert_eq!(samples[0]["output"], format!("{length} bytes, me\n"));
    assert_eq!(samples[0]["exit_code"], 7);
    assert_eq!(samples[1]["ending"], "fails a check");
    let [violation] = violations(&result)[..] else { panic!("{result}") };
    assert_eq!(violation["line"], 9);
    assert_eq!(
        violation["counterexample"]["reproducer"]["commands"][0],
        "printf 'open, sesame' > secret"
    );
    assert_confirmed(violation);
}

/// A program that turns its crash into an ordinary exit.
const HANDLED_CRASH: &str = r#"#include <signal.h>
#include <stdio.h>
#include <unistd.h>
static void leave(int number) { _exit(3); }
int main(void) {
  signal(SIGSEGV, leave);
  return getc(fopen("missing", "r"));
}
"#;

#[test]
fn a_crash_is_confirmed_despite_a_signal_handler() {
    let folder = Folder::with_program(HANDLED_CRASH);
    let result = result(&folder, &["--stop-on-fail", "--sample", "p", "--confirm"]);
    assert_confirmed(violations(&result)[0]);
}

/// A program with an unchecked allocation, so slow that the step limit allows only a few runs.
const SLOW_PROGRAM: &str = r#"#include <stdio.h>
#include <stdlib.h>
int main(void) {
  unsigned hash = 5381;
  char *block = malloc(1);
  *block = 0;
  for (int c; (c = getchar()) != EOF;) hash += c < 'a' ? 1 : 2;
  for (int i = 0; i < 2000000; i++) hash = hash * hash + i;
  return hash == 7;
}
"#;

#[test]
fn the_calls_of_a_slow_sample_fail_early() {
    let folder = Folder::with_program(SLOW_PROGRAM);
    folder.file("text", "some text ".repeat(20));
    let result = result(&folder, &["--stop-on-fail", "--sample", "p < text"]);
    let reproducer = &violations(&result)[0]["counterexample"]["reproducer"];
    assert_eq!(reproducer["failing_call"], "call number 1 of `malloc`");
}

/// A program that rejects most inputs at once, and works long on the others before its fault.
const LATE_FAULT: &str = r#"#include <stdio.h>
int main(void) {
  char table[4] = {0};
  unsigned hash = 5381;
  if (getchar() != 'x') return 1;
  for (int i = 0; i < 2000000; i++) hash = hash * hash + i;
  return table[hash % 8 + 4];
}
"#;

#[test]
fn a_long_mutant_that_reaches_new_code_runs_to_its_end() {
    let folder = Folder::with_program(LATE_FAULT);
    let result = result(&folder, &["--sample", "p"]);
    assert_eq!(violations(&result)[0]["counterexample"]["reproducer"]["priority"], "from-input");
}

#[test]
fn a_reproducer_runs_on_the_users_own_build() {
    let folder = hidden_fault();
    result(&folder, &["--sample", "p < secret", "--reproducers", "found"]);
    let script = "cc -g -no-pie -fsanitize=address p.c -o p && found/p.c-9-*/run.sh p";
    let output = Command::new("sh").args(["-c", script]).current_dir(&*folder).output().unwrap();
    assert!(String::from_utf8_lossy(&output.stderr).contains("heap-buffer-overflow"), "{output:?}");
}

/// A program that overflows a buffer only for a long path of an existing file, and removes the file.
const LONG_PATH: &str = r#"#include <stdio.h>
#include <string.h>
int main(int argc, char **argv) {
  char name[300];
  if (argc < 2 || !strstr(argv[1], "notes.txt") || remove(argv[1])) return 1;
  return *strcpy(name, argv[1]);
}
"#;

#[test]
fn a_long_path_is_found_and_its_reproducer_runs_twice() {
    let folder = Folder::with_program(LONG_PATH);
    folder.file("notes.txt", "text");
    result(&folder, &["--sample", "p notes.txt", "--reproducers", "found"]);
    let script = "cc -g -no-pie -fsanitize=address p.c -o p; found/*/run.sh p; found/*/run.sh p";
    let output = Command::new("sh").args(["-c", script]).current_dir(&*folder).output().unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert_eq!(errors.matches("ERROR: AddressSanitizer").count(), 2, "{errors}");
}

#[test]
fn the_cache_keeps_the_corpus_for_an_edited_program() {
    let folder = hidden_fault();
    assert_eq!(result(&folder, &["--cache", "cache", "--sample", "p secret"])["verdict"], "false");
    folder.file("p.c", folder.read("p.c").replace("malloc(4)", "malloc(5)"));
    assert_eq!(result(&folder, &["--cache", "cache"])["verdict"], "false");
}

#[test]
fn open_lines_that_no_run_reaches_are_named() {
    let folder = hidden_fault();
    folder.file("p.c", folder.read("p.c").replace(") block[length]", ")\n    block[length]"));
    let result = result(&folder, &["--lcov", "lines.info"]);
    assert_eq!(
        result["runs"]["unreached_open_lines"],
        serde_json::json!([{"file": "p.c", "line": 10}])
    );
    let coverage = folder.read("lines.info");
    let file = format!("SF:{}\n", folder.join("p.c").canonicalize().unwrap().display());
    assert!(coverage.contains(&file) && coverage.contains("DA:9,1\nDA:10,0\n"), "{coverage}");
}

/// `cargo xtask readers` merges such a tracefile with one from gcov.
#[test]
fn the_tracefile_has_the_functions_and_the_lines_that_are_cut_off() {
    let folder = Folder::with_program(
        r#"#include <stdlib.h>
        int state;
        static void
        late(void) {
          state = 1;
        }
        int main(int argc, char **argv) {
          if (argc > 1) {
            void missing(void); missing();
            state = 2;
          }
          exit(0);
          late();
        }"#,
    );
    result(&folder, &["--lcov", "lines.info"]);
    let coverage = folder.read("lines.info");
    for entry in
        ["FN:4,late", "FNDA:0,late", "FNDA:1,main", "DA:5,0", "DA:10,0", "DA:12,1", "DA:13,0"]
    {
        assert!(coverage.lines().any(|line| line == entry), "{entry} in {coverage}");
    }
}

#[test]
fn a_corpus_fills_the_placeholder_of_a_sample() {
    let folder = hidden_fault();
    fs::create_dir_all(folder.join("corpus/queue")).unwrap();
    folder.file("corpus/queue/one", SECRET);
    let result = result(&folder, &["--sample", "p @@", "--corpus", "corpus"]);
    assert_eq!(
        violations(&result)[0]["counterexample"]["reproducer"]["commands"][1],
        "p file1 < /dev/null"
    );
}

#[test]
fn a_fuzz_target_exchanges_corpus_and_dictionary() {
    let folder = Folder::with_program(
        r#"#include <string.h>
        int LLVMFuzzerTestOneInput(const unsigned char *data, unsigned long size) {
          if (size < 100 || memcmp(data, "MAGIC", 5) != 0) return 0;
          return data[data[5]];
        }"#,
    );
    fs::create_dir(folder.join("corpus")).unwrap();
    folder.file("corpus/long", [0; 120]);
    folder.file("tokens", "\"unused\"\n");
    let files = [
        "--corpus",
        "corpus",
        "--dictionary",
        "tokens",
        "--write-dictionary",
        "learnt",
        "--crash-file",
        "crash",
    ];
    let result = result(&folder, &[&files[..], &["--max-len", "64", "--confirm"]].concat());
    // The bound holds for the proof only.
    assert_confirmed(violations(&result)[0]);
    assert_eq!(result["warnings"], serde_json::json!([]));
    assert!(fs::read(folder.join("crash")).unwrap().starts_with(b"MAGIC"));
    assert!(folder.read("learnt").contains("\"MAGIC\""));
    assert!(fs::read_dir(folder.join("corpus")).unwrap().count() > 1);
}

#[test]
fn a_failing_call_is_confirmed_and_listed_after_memory_errors() {
    let folder = Folder::with_program(
        r#"#include <stdlib.h>
        #include <string.h>
        int main(int argc, char **argv) {
          char name[4], *first = malloc(1), *second = malloc(1);
          if (argc < 2 || !first) return 0;
          *second = atoi(argv[1]) + 1;
          return *strcpy(name, argv[1]);
        }"#,
    );
    let result = result(&folder, &["--confirm"]);
    violations(&result).into_iter().for_each(assert_confirmed);
    let text = String::from_utf8(folder.run(&COMMON[1..], &["--list-open"]).stdout).unwrap();
    let position = |part| text.find(part).unwrap_or_else(|| panic!("{text}"));
    assert!(text.contains("let call number 2 of `malloc` fail"), "{text}");
    assert!(position(": out-of-bounds write in `") < position(", after a failed call"));
    assert!(position(", after a failed call") < position(": signed integer overflow in `"));
    assert!(text.contains("violation (out-of-bounds-write)"), "{text}");
}

#[test]
fn neither_a_run_nor_its_confirmation_changes_a_real_file() {
    let outside = Folder::new();
    let kept = outside.file("kept", "text");
    let folder = Folder::with_program(&format!(
        r#"#include <stdio.h>
        int main(int argc, char **argv) {{
          FILE *file = fopen({kept:?}, "w");
          if (file) fclose(file);
          remove({kept:?});
          remove("p.c");
          return 1 / (argc - 1) + getchar();
        }}"#
    ));
    assert_confirmed(violations(&result(&folder, &["--sample", "p", "--confirm"]))[0]);
    assert_eq!(outside.read("kept"), "text");
    assert!(folder.join("p.c").exists());
}

#[test]
fn a_sample_gets_the_files_that_it_opens() {
    let (system, folder) = (Folder::new(), hidden_fault());
    let table = system.file("table", "four");
    let (absolute, allowed) = (format!("{table:?}"), format!("--allow-file={}", table.display()));
    let text = folder.read("p.c");
    for (path, output) in [("\"p.c\"", None), (&absolute, Some("4 bytes, nobody\n"))] {
        folder.file("p.c", text.replace("argv[1]", path));
        let expected =
            output.map_or(format!("{} bytes, nobody\n", folder.read("p.c").len()), String::from);
        let result = result(&folder, &["--sample", "p x", &allowed]);
        assert_eq!(result["runs"]["samples"][0]["output"], expected);
    }
    let notes = result(&folder, &["--sample", "p x"])["notes"].to_string();
    assert!(notes.contains("do not get your private files") && notes.contains("table"), "{notes}");
}

#[test]
fn a_confirmation_sees_globals_temporary_files_and_pairs_of_pointers() {
    let folder = Folder::with_program(
        r#"#include <stdio.h>
        #include <string.h>
        char name[4], other[4];
        int main(int argc, char **argv) {
          if (!tmpfile()) return 1;
          char *end = argc == 3 ? other : name;
          if (argc == 2) strcpy(name, argv[1]);
          return end - name;
        }"#,
    );
    let result = result(&folder, &["--confirm"]);
    assert_eq!(violations(&result).len(), 2);
    violations(&result).into_iter().for_each(assert_confirmed);
}

#[test]
fn a_confirmation_ends_with_the_report() {
    let folder = Folder::with_program(
        "#include <unistd.h>\nint main(int argc, char **argv) { argc += 2147483646; for (;;) pause(); return argc; }",
    );
    assert_confirmed(violations(&result(&folder, &["--confirm"]))[0]);
}

#[test]
fn a_sample_that_cannot_run_is_named_with_the_place() {
    let folder = Folder::with_program(
        "int remote(void);\nint main(int argc, char **argv) {\n  return remote() / argc;\n}\n",
    );
    let warnings = result(&folder, &["--sample", "p x"])["warnings"].to_string();
    assert!(warnings.contains("the sample \\\"p x\\\" stops at p.c:3:10"), "{warnings}");
}

#[test]
fn options_that_cannot_apply_are_errors() {
    let folder = hidden_fault();
    assert!(error(&folder, &["--sample", "p | less"]).contains("needs a shell"));
    assert!(error(&folder, &["--sample", "p @@"]).contains("add --corpus DIR"));
    assert!(
        error(&folder, &["--sample", "p", "--nondet-static"])
            .contains("--sample needs runs of the program")
    );
    assert!(error(&folder, &["--dictionary", "secret"]).contains("secret:1:1: expected"));
}

#[test]
fn the_earlier_revision_is_run_on_the_failing_test_cases() {
    let folder = hidden_fault();
    folder.file("secret", "harmless");
    let script = "git init -q && git add . && git -c user.name=a -c user.email=a@b commit -qm old";
    assert!(
        Command::new("sh").args(["-c", script]).current_dir(&*folder).status().unwrap().success()
    );
    // Only the search in the working tree has the sample that shows the old bug.
    folder.file("secret", SECRET);
    folder.file("p.c", std::fs::read_to_string(folder.join("p.c")).unwrap() + "\nint added;\n");
    let arguments = ["--sample", "p secret", "--since", "HEAD", "--list-open"];
    let text = String::from_utf8(folder.run(&COMMON[1..], &arguments).stdout).unwrap();
    assert!(text.contains("Old violation: ") && text.contains("PASSED"), "{text}");
}

/// The result for the program with the hidden fault, after `script` has tested its stripped build.
fn result_with_recording(script: &str) -> Value {
    let folder = hidden_fault();
    folder.file("check.sh", format!("set -e; cc -s p.c -o tool; {script}"));
    result(&folder, &["--samples-from", "sh check.sh", "--stop-on-fail", "--no-malloc-may-fail"])
}

#[test]
fn a_recorded_run_keeps_a_file_that_its_test_removes() {
    let script =
        "mkdir data work; mv secret data; cd work; ! ../tool ../data/secret; rm -r ../data";
    let reproducer = result_with_recording(script)["counterexample"]["reproducer"].to_string();
    assert!(reproducer.contains("'open, sesame' > data/secret"), "{reproducer}");
    assert!(reproducer.contains("./tool data/secret"), "{reproducer}");
}

#[test]
fn a_recorded_run_keeps_what_it_reads_from_a_pipe() {
    let result = result_with_recording("for i in 1 2; do cat secret | UNUSED=$i ./tool || :; done");
    assert!(result["counterexample"].to_string().contains("'open, sesame' > ../input"), "{result}");
    // The two runs differ only in a variable that the program does not know.
    assert!(
        result["notes"].to_string().contains(r#"runs of tool under \"sh check.sh\": 1"#),
        "{result}"
    );
}

#[test]
fn a_test_command_must_run_the_program() {
    let message = error(&hidden_fault(), &["--samples-from", "cat secret"]);
    assert!(message.contains("without running a build of these sources"), "{message}");
}

#[test]
fn a_folder_in_a_variable_stays_where_it_is() {
    let result = result(
        &hidden_fault(),
        &["--sample", "WHO=/usr tool secret", "--sample", "WHO=/usr tool", "--stop-on-fail"],
    );
    assert_eq!(result["runs"]["samples"][1]["output"], "0 bytes, /usr\n");
}

#[test]
fn a_literal_does_not_make_its_line_reached() {
    let text = "int puts(const char *);\nint main(int argc, char **argv) {\nif (!argc)\nputs(\"none\");\n}";
    let folder = Folder::with_program(text);
    folder.run(&[], &["--lcov", "runs.info", "--steplimit", "20M"]);
    assert!(folder.read("runs.info").contains("DA:3,1\nDA:4,0\n"), "{}", folder.read("runs.info"));
}
