// SPDX-License-Identifier: Apache-2.0
//! What `cpa-loopabs` emits for strings: invariants about terminators, and functions of the C library.

use std::fs;
use std::process::Command;

const DEFINITIONS: [&str; 2] = [
    include_str!("../../../loopabs/src/emit/library/characters.c"),
    include_str!("../../../loopabs/src/emit/library/strings.c"),
];

/// `text()` is a string of any length, and `any()` a size.
const HARNESS: &str = "#include <ctype.h>
#include <stdlib.h>
#include <string.h>
size_t nondet_size(void);
static size_t any(void) { size_t n = nondet_size(); if (n > 1000) abort(); return n; }
static char *block(size_t n) { char *p = malloc(n); if (!p) abort(); return p; }
static char *text(void) { size_t n = any(); char *p = block(n + 1); p[n] = 0; return p; }
";

/// What `cpa-loopabs` prints, and the file that it writes, for a program with the `HARNESS`.
fn emit(source: &str, options: &[&str]) -> (String, String) {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("p.c"), [HARNESS, source].concat()).unwrap();
    let output = Command::new(env!("CARGO_BIN_EXE_cpa-loopabs"))
        .args(["p.c", "--emit-program", "out.c", "--timelimit", "10min"])
        .args(options)
        .current_dir(&folder)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    let written = fs::read_to_string(folder.path().join("out.c")).unwrap();
    (String::from_utf8(output.stdout).unwrap(), written)
}

/// The file that the search writes for `source`. It must fail with the `fault` in place of a text.
fn proved_but_not_with(source: &str, [right, fault]: [&str; 2]) -> String {
    let (_, written) = emit(source, &[]);
    assert!(written.contains(right), "{written}");
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("faulty.c"), written.replace(right, fault)).unwrap();
    let output = Command::new(env!("CARGO_BIN_EXE_cpa-verify"))
        .args(["--preset", "bmc-sat", "faulty.c"])
        .current_dir(&folder)
        .output()
        .unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains("result: FALSE"), "{output:?}");
    written
}

#[test]
fn the_definitions_cover_what_the_library_does() {
    let folder = tempfile::tempdir().unwrap();
    let definitions = DEFINITIONS.concat();
    let mut renamed = definitions.clone();
    for [name, next] in c_syntax::tokenize(&definitions).array_windows().rev() {
        let prefixes = ["is", "str", "stp", "mem"];
        if next.text == "(" && prefixes.iter().any(|prefix| name.text.starts_with(prefix)) {
            renamed.insert_str(name.start, "our_");
        }
    }
    fs::write(folder.path().join("renamed.c"), renamed).unwrap();
    fs::write(folder.path().join("main.c"), include_str!("inputs/summaries.c")).unwrap();
    let output = Command::new("sh")
        .args(["-c", "cc -w -fno-builtin main.c && ./a.out"])
        .current_dir(&folder)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[test]
fn a_loop_that_writes_its_string_keeps_the_terminator() {
    let source = "int main(void) { for (char *p = text(); *p; p++) if (isspace(*p)) p[0] = '_'; }";
    let written = proved_but_not_with(source, ["p[0] = '_'", "p[1] = '_'"]);
    assert!(written.contains("- 1] ==") && written.contains("static int isspace("), "{written}");
}

#[test]
fn a_classification_may_give_the_number_of_any_compiler() {
    let source = "int main(void) { for (char *p = text(); *p; p++) p[0] = '_';
        int digit = isdigit('0' + any() % 10); return 1 / digit; }";
    proved_but_not_with(source, ["1 / digit", "1 / (digit - 1)"]);
}

#[test]
fn a_terminator_within_a_buffer_is_marked() {
    let source = "static void fill(char *p) { while (*p) *p++ = '*'; }
        int main(void) {
          char *line = block(100);
          size_t length = any() & 63;
          line[length] = 0;
          fill(line);
        }";
    let written = proved_but_not_with(source, ["line[length] = 0", "line[length] = 1"]);
    assert!(written.contains("la_mark(&(line[length]))"), "{written}");
}

#[test]
fn a_copy_fits_the_length_that_was_measured() {
    let source = "int main(void) { char *s = text(); strcpy(block(strlen(s) + 1), s); }";
    let written = proved_but_not_with(source, ["strlen(s) + 1", "strlen(s)"]);
    assert!(!written.contains("while ("), "{written}");
}

#[test]
fn the_stride_of_an_unrolled_loop_is_guessed() {
    let source = "int main(void) {
          size_t size = any();
          char *p = block(size), *end = p + (size & ~63ul);
          while (p < end)
            for (int i = 0; i < 4; i++) { p[15] = 0; p += 16; }
        }";
    assert!(proved_but_not_with(source, ["~63ul", "~31ul"]).contains("% 64 =="));
}

#[test]
fn a_function_stays_if_a_summary_could_differ_from_it() {
    let summarises = |source: &str, options: &[&str]| {
        emit(source, &[&["--strategies", "m"], options].concat()).0.contains("m for strlen")
    };
    let plain = "int main(void) { return strlen(text()) == 1; }";
    assert!(summarises(plain, &[]));
    assert!(!summarises(plain, &["--sv-comp"]));
    for other in [
        "size_t strlen(const char *s) { return 0; }",
        "size_t (*measure)(const char *) = strlen;",
        "int la_scan;",
    ] {
        assert!(!summarises(&[other, plain].concat(), &[]), "{other}");
    }
    let threads = "#include <pthread.h>
        static void *measure(void *s) { return (char *)s + strlen(s); }
        int main(void) { pthread_t other; return pthread_create(&other, 0, measure, text()); }";
    assert!(!summarises(threads, &[]));
    let locale = "#include <locale.h>
        int main(void) { setlocale(LC_ALL, \"\"); return isalpha(*text()); }";
    assert!(!emit(locale, &["--strategies", "m"]).1.contains("static int isalpha"));
}
