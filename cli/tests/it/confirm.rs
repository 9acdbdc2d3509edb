// SPDX-License-Identifier: Apache-2.0
//! Counterexamples are executed: the harness feeds the inputs, whatever their types are, and the
//! run ends at the error.

use std::process::Command;

use crate::folder::Folder;

fn verify(text: &str, arguments: &[&str]) -> String {
    let folder = Folder::new();
    let file = folder.file("program.c", text);
    let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-verify"));
    if !arguments.contains(&"--spec") && !arguments.contains(&"--checks") {
        command.args(["--checks", "assertions"]);
    }
    command.args(["--confirm", "--steplimit", "60G", "--cores", "1"]).args(arguments).arg(&file);
    let output = command.output().unwrap();
    String::from_utf8(output.stdout).unwrap()
}

const HEAD: &str = "extern void reach_error(void); _Bool __VERIFIER_nondet_flag(void); double __VERIFIER_nondet_double(void);\n\
    long long __VERIFIER_nondet_longlong(void); unsigned char __VERIFIER_nondet_uchar(void); int other(int);\n\
    int __VERIFIER_nondet_bool(void); void __VERIFIER_assume(int);\n";

#[test]
fn inputs_of_all_types_are_fed() {
    let text = "int main(void) {\n  int n = 0;\n  for (int i = 0; i < 3; i++) n += __VERIFIER_nondet_uchar();\n\
                  long long l = __VERIFIER_nondet_longlong();\n  __VERIFIER_assume(l / 1000000007 == -5);\n\
                  double d = __VERIFIER_nondet_double();\n\
                  if (n == 700 && d > 1.5 && d < 1.75 && __VERIFIER_nondet_flag() == 1\n\
                    && __VERIFIER_nondet_bool() == 1 && other(3) == -7) reach_error();\n}\n";
    for width in ["--32", "--64"] {
        let lines = verify(&format!("{HEAD}{text}"), &[width]);
        assert!(lines.contains("\nConfirmed: "), "{lines}");
        assert!(
            lines.contains("__VERIFIER_nondet_flag() = 1\n") && lines.contains("other() = -7\n"),
            "{lines}"
        );
    }
}

#[test]
fn errors_of_the_program_and_labels_are_seen() {
    // The program's own error function would not exit with the harness's code.
    let own = "extern void abort(void); void reach_error(void) { abort(); }\n\
               int main(int argc, char **argv) { if (argc == 3) reach_error(); }";
    let lines = verify(own, &[]);
    assert!(lines.contains("\nConfirmed: "), "{lines}");
    // It has its own `assert`, too, and calls what the library's one would call.
    let assert = "void __assert_fail(const char *, const char *, unsigned, const char *); void reach_error(void);\n\
                  int __VERIFIER_nondet_int(void); void assert(_Bool c) { if (!c) reach_error(); }\n\
                  int main(void) { int n = __VERIFIER_nondet_int(); if (n == 7) __assert_fail(\"\", \"\", 1, \"\"); assert(n != 5); }";
    let property = std::env::temp_dir().join(format!("cpa-verify-{}.prp", std::process::id()));
    std::fs::write(&property, "CHECK( init(main()), LTL(G ! call(reach_error())) )").unwrap();
    let lines = verify(assert, &["--spec", property.to_str().unwrap()]);
    assert!(lines.contains("\nConfirmed: "), "{lines}");
    let label = "int __VERIFIER_nondet_int(void);\nint main(void) {\n  if (__VERIFIER_nondet_int() == 5) goto ERROR;\n\
                   return 0;\nERROR: goto ERROR;\n}";
    std::fs::write(&property, "CHECK( init(main()), LTL(G ! label(ERROR)) )").unwrap();
    let lines = verify(label, &["--spec", property.to_str().unwrap()]);
    std::fs::remove_file(property).unwrap();
    assert!(lines.contains("\nConfirmed: "), "{lines}");
}

#[test]
fn the_number_of_arguments_is_not_negative() {
    let with = |cond: &str| {
        let text = format!(
            "void reach_error(void);\nint main(int argc, char **argv) {{ if ({cond}) reach_error(); }}"
        );
        verify(&text, &[])
    };
    for cond in ["argc > 3", "argc > 1 && argc * argc == 49", "argv && argc == 2"] {
        let lines = with(cond);
        assert!(lines.contains("\nConfirmed: "), "{cond}: {lines}");
    }
    for cond in ["argc < 0", "argc + 5 < 5 && argc < 100"] {
        let lines = with(cond);
        assert!(lines.contains("Verification result: TRUE"), "{cond}: {lines}");
    }
    let text = "void reach_error(void);\nint start(int argc, char **argv) { if (argc < 0) reach_error(); return 0; }";
    let lines = verify(text, &["--function", "start"]);
    assert!(lines.contains("\nConfirmed: "), "{lines}");
}

/// Tests that a verdict does not rely on one order of evaluation where C leaves the order
/// unspecified.
#[test]
fn verdicts_hold_for_all_orders_of_evaluation() {
    let given = |statements: &str, arguments: &[&str]| {
        let text = format!(
            "void reach_error(void); int __VERIFIER_nondet_int(void); int g;\n\
             int next(void) {{ return ++g; }} int any(void) {{ return __VERIFIER_nondet_int(); }}\n\
             int last(void) {{ return g--; }}\n\
             int main(void) {{ {statements} return 0; }}"
        );
        verify(&text, arguments)
    };
    let with = |statements: &str| given(statements, &[]);
    for (name, statements) in [
        ("both", "if (next() - next() == -1) reach_error();"),
        ("other", "if (next() - next() == 1) reach_error();"),
        ("beside", "if (g + next() == 1) reach_error();"),
    ] {
        let lines = given(statements, &["--preset", "bmc-incremental"]);
        assert!(lines.contains("Verification result: UNKNOWN"), "{name}: {lines}");
        assert!(lines.contains("unspecified order of evaluation"), "{name}: {lines}");
        // The reason points to the statement.
        assert!(lines.contains(".c:4:22:"), "{name}: {lines}");
    }
    for (name, statements) in [
        ("neither", "if (next() - next() == 0) reach_error();"),
        ("either", "int d = next() - next(); if (d != 1 && d != -1) reach_error();"),
    ] {
        let lines = with(statements);
        assert!(lines.contains("Verification result: TRUE"), "{name}: {lines}");
    }
    let lines = with("if (next() - (next(), last()) == 1) reach_error();");
    assert!(lines.contains("Verification result: TRUE"), "{lines}");
    assert!(lines.contains("evaluated from left to right"), "{lines}");
    let lines = with("if (any() - any() == 7) reach_error();");
    assert!(lines.contains("\nConfirmed: "), "{lines}");
    let lines = with("if (any() == 7) reach_error(); g = next() + next();");
    assert!(lines.contains("\nConfirmed: "), "{lines}");
    let lines =
        with("int x = next(); x += next(); if (x != 3) reach_error(); g = last() + last();");
    assert!(lines.contains("Verification result: TRUE"), "{lines}");
}

/// Tests that a verdict does not rely on how `qsort` orders equal elements, or on which of them
/// `bsearch` finds. The unspecified choice matters only if the elements are distinguishable.
#[test]
fn verdicts_hold_for_all_orders_of_equal_elements() {
    let with = |elements: &str, cond: &str| {
        let text = format!(
            "typedef unsigned long U; void reach_error(void); struct pair {{ int key, value; }} *f, x = {{3, 0}};\n\
             void qsort(void *, U, U, int (*)(const void *, const void *));\n\
             void *bsearch(const void *, const void *, U, U, int (*)(const void *, const void *));\n\
             int compare(const void *a, const void *b) {{ return *(const int *)a - *(const int *)b; }}\n\
             int main(void) {{ {elements};\n\
             qsort(a, 3, sizeof *a, compare); f = bsearch(&x, a, 3, sizeof *a, compare);\n\
             if ({cond}) reach_error(); }}"
        );
        verify(&text, &["--preset", "bmc-incremental", "--64"])
    };
    let (numbers, pairs) = ("int a[] = {3, 1, 3}", "struct pair a[] = {{3, 7}, {1, 1}, {3, 7}}");
    let different = "struct pair a[] = {{3, 7}, {1, 1}, {3, 8}}";
    for (name, elements, cond, verdict) in [
        ("numbers", numbers, "a[0] == 1 && a[1] == 3 && a[2] == 3", "FALSE"),
        ("sorted", numbers, "a[0] != 1 || a[1] != 3 || a[2] != 3", "TRUE"),
        ("found", numbers, "f->key != 3 || (int *)f == a", "TRUE"),
        ("unique", "int a[] = {3, 2, 4}", "f && (int *)f == a + 1", "FALSE"),
        ("pairs", pairs, "a[2].value != 7 || f->value != 7", "TRUE"),
        ("set", different, "a[1].value + a[2].value != 15", "TRUE"),
        ("order", different, "a[1].value == 8", "UNKNOWN"),
        ("other-order", different, "a[1].value == 7", "UNKNOWN"),
    ] {
        let lines = with(elements, cond);
        assert!(lines.contains(&format!("Verification result: {verdict}")), "{name}: {lines}");
        // The reason points to the call, not into the library model.
        let place = ".c:6:1: it depends on what is not modelled (choice of 'qsort'";
        assert!(verdict != "UNKNOWN" || lines.contains(place), "{name}: {lines}");
    }
    let only_sorted = |elements: &str, cond: &str| {
        let text = format!(
            "typedef unsigned long U; void reach_error(void); struct pair {{ int key, value; }};\n\
             void qsort(void *, U, U, int (*)(const void *, const void *));\n\
             int compare(const void *a, const void *b) {{ return *(const int *)a - *(const int *)b; }}\n\
             int main(void) {{ {elements}; qsort(a, 3, sizeof *a, compare); if ({cond}) reach_error(); }}"
        );
        verify(&text, &["--64"])
    };
    for (name, elements, cond) in
        [("equal", numbers, "a[1] == a[2]"), ("equal-pairs", pairs, "a[1].value == a[2].value")]
    {
        let lines = only_sorted(elements, cond);
        assert!(lines.contains("Verification result: FALSE"), "{name}: {lines}");
    }
}

/// `argv` ends with a null pointer, and no earlier element is null.
#[test]
fn the_arguments_of_the_program() {
    let with = |statements: &str, arguments: &[&str]| {
        let text = format!(
            "void reach_error(void);\nint main(int argc, char **argv) {{ int n = 0; {statements} }}"
        );
        verify(&text, arguments)
    };
    for size in ["--32", "--64"] {
        for (name, statements, verdict) in [
            ("end", "if (argv[argc]) reach_error();", "TRUE"),
            ("at-end", "if (!argv[argc] && argc == 3) reach_error();", "FALSE"),
            ("walk", "while (*argv) { argv++; n++; } if (n == 2) reach_error();", "FALSE"),
            (
                "short",
                "if (argc == 2) { while (argv[n]) n++; if (n != argc) reach_error(); }",
                "TRUE",
            ),
            ("null", "if (argc > 6 && argc < 9 && !argv[6]) reach_error();", "TRUE"),
            ("not-null", "if (argc > 1 && argv[1]) reach_error();", "FALSE"),
        ] {
            let preset = if verdict == "TRUE" { "bmc-incremental" } else { "default" };
            let lines = with(statements, &["--preset", preset, size]);
            assert!(
                lines.contains(&format!("Verification result: {verdict}")),
                "{name} {size}: {lines}"
            );
        }
    }
}

/// A verdict must not depend on the placement of objects.
#[test]
fn verdicts_hold_for_all_layouts() {
    let with = |statements: &str| {
        let text = format!(
            "void reach_error(void); void *malloc(unsigned long); int __VERIFIER_nondet_int(void); int a[4], b[4];\n\
             int main(void) {{ int *p = a, *q = b; a[0] = 1; b[0] = 2; {statements} }}"
        );
        verify(&text, &["--no-malloc-may-fail"])
    };
    for (name, statements) in [
        ("order", "if (p < q) reach_error();"),
        ("other-order", "if (p > q) reach_error();"),
        ("distance", "if (q - p != 8) reach_error();"),
        ("bits", "if ((unsigned long)p / 16 % 2) reach_error();"),
        (
            "heap",
            "p = malloc(16); q = malloc(16); if ((unsigned long)p > (unsigned long)q) reach_error();",
        ),
    ] {
        let lines = with(statements);
        assert!(lines.contains("Verification result: UNKNOWN"), "{name}: {lines}");
        assert!(lines.contains("it depends on what is not modelled ("), "{name}: {lines}");
    }
    let lines = with("int *low = p < q ? p : q; if (*low != 1 && *low != 2) reach_error();");
    assert!(lines.contains("Verification result: TRUE"), "{lines}");
    let lines = with(
        "int n = __VERIFIER_nondet_int(); if (p + 4 > a + 3 && &a[3] - p == 3 && n == 7) reach_error();",
    );
    assert!(lines.contains("Verification result: FALSE"), "{lines}");
    let lines = with("if (p < q) a[1] = 1; if (__VERIFIER_nondet_int() == 7) reach_error();");
    assert!(!lines.contains("Verification result: TRUE"), "{lines}");
}

#[test]
fn uninitialised_values_are_not_confirmed() {
    let text =
        "extern void reach_error(void);\nint main(void) { int x; if (x == 77) reach_error(); }";
    let lines = verify(text, &[]);
    assert!(
        lines.contains("\nNot confirmed by execution: ")
            && lines.contains("main::x has the value 77"),
        "{lines}"
    );
}

/// gcc evaluates the last argument first, so the inputs of the counterexample change places.
#[test]
fn a_violation_that_the_compiled_program_refutes_is_open() {
    let text = "void reach_error(void); int __VERIFIER_nondet_int(void);
        int is_above(int a, int b) { return a > b; }
        int main(void) { if (is_above(__VERIFIER_nondet_int(), __VERIFIER_nondet_int())) reach_error(); }";
    let lines = verify(text, &[]);
    assert!(
        lines.contains("with its inputs, the compiled program ends with exit code 0")
            && lines.contains("Verification result: UNKNOWN"),
        "{lines}"
    );
}

/// The harness also supplies inputs that are read through the standard library.
#[test]
fn library_inputs_are_fed() {
    let head = "typedef struct F F; extern F *stdin; int scanf(const char *, ...); int __isoc99_fscanf(F *, const char *, ...);\n\
        int getchar(void); char *fgets(char *, int, F *); int strcmp(const char *, const char *); int rand(void);\n\
        long getline(char **, unsigned long *, F *); int sprintf(char *, const char *, ...);\n\
        extern void reach_error(void); extern int __VERIFIER_nondet_int(void);\n";
    for (name, main) in [
        (
            "numbers",
            "int x; unsigned short y; if (scanf(\"%d %hu\", &x, &y) == 2 && x == -7 && y == 40000) reach_error();",
        ),
        (
            "some",
            "int x = 1, y = 2; if (scanf(\"%d,%d\", &x, &y) == 1 && x == 5 && y == 2) reach_error();",
        ),
        ("none", "int x = 1; if (scanf(\"%d\", &x) == -1 && x == 1) reach_error();"),
        (
            "words",
            "char w[9]; long n; if (__isoc99_fscanf(stdin, \"%*d%8s%ld\", w, &n) == 2 && !strcmp(w, \"ab\") && n == 3) reach_error();",
        ),
        ("double", "double d; if (scanf(\"%lf\", &d) == 1 && d > 1.5 && d < 1.75) reach_error();"),
        (
            "characters",
            "char c; if (scanf(\"%c\", &c) == 1 && c == 'x' && getchar() == 'y') reach_error();",
        ),
        (
            "lines",
            "char line[9]; if (fgets(line, 9, stdin) && line[0] == 'q' && line[1] == '\\n') reach_error();",
        ),
        (
            "allocated",
            "char *l = 0; unsigned long n = 0; if (getline(&l, &n, stdin) == 2 && l[0] == 'z' && l[1] == '\\n') reach_error();",
        ),
        (
            "written",
            "int n; char t[9]; if (scanf(\"%d\", &n) == 1 && n > 0 && sprintf(t, \"%03d\", n) == 3 && !strcmp(t, \"042\")) reach_error();",
        ),
        (
            "order",
            "if (strcmp(\"b\", \"a\") > 0 && rand() == 17 && __VERIFIER_nondet_int() == 3) reach_error();",
        ),
    ] {
        let lines = verify(&format!("{head}int main(void) {{ {main} }}\n"), &["--64"]);
        assert!(lines.contains("\nConfirmed: "), "{name}: {lines}");
    }
    // The character after a scanned number is not a digit.
    let text = format!(
        "{head}int main(void) {{ int x; if (scanf(\"%d\", &x) == 1 && getchar() == '5') reach_error(); }}\n"
    );
    let lines = verify(&text, &["--64", "--preset", "bmc"]);
    assert!(lines.contains("Verification result: UNKNOWN"), "{lines}");
    assert!(lines.contains("it depends on what is not modelled (result of 'getchar')"), "{lines}");
}

/// Tests that `--confirm` reproduces errors that depend on `argv` or on library functions such as
/// `getenv` and `stat`: the test harness supplies their results, and the sanitizers report the
/// error.
#[test]
fn counterexamples_through_posix_are_confirmed() {
    for (name, text) in [
        ("argv", include_str!("../programs/posix/argv-late-bug.c")),
        ("getenv", include_str!("../programs/posix/getenv-long-bug.c")),
        ("fgetws", include_str!("../programs/posix/fgetws-bytes-bug.c")),
        ("socket", include_str!("../programs/posix/socket-index-bug.c")),
        ("stat", include_str!("../programs/posix/stat-size-bug.c")),
        ("longjmp", include_str!("../programs/posix/longjmp-double-free-bug.c")),
    ] {
        let lines = verify(text, &["--checks", "default"]);
        if name == "socket" && !has_private_networks() {
            assert!(lines.contains("cannot make a private network"), "{lines}");
        } else {
            assert!(lines.contains("\nConfirmed: "), "{name}: {lines}");
        }
    }
}

/// Whether this process may make namespaces, which a chroot and many containers forbid.
fn has_private_networks() -> bool {
    let probe = std::process::Command::new("unshare").args(["--user", "--net", "true"]).output();
    probe.is_ok_and(|output| output.status.success())
}

#[test]
fn a_possible_violation_has_its_needs_in_each_format() {
    let text = "int getpgrp(void); void reach_error(void);
        int main(void) { if (getpgrp() == 7000000) reach_error(); }";
    let parse = |flag| serde_json::from_str::<serde_json::Value>(&verify(text, &[flag])).unwrap();
    let (json, sarif) = (parse("--json"), parse("--sarif"));
    let (check, result) = (&json["checks"][0], &sarif["runs"][0]["results"][0]);
    assert_eq!([&check["status"], &check["cause"]], ["unknown", "possible-violation"]);
    assert!(check["needs"][0]["message"].as_str().unwrap().ends_with("returns 7000000"), "{check}");
    assert!(check["possible_violation"]["steps"].is_array() && check["confirmed"] == false);
    assert!(result["kind"] == "review" && result["codeFlows"].is_array(), "{result}");
    assert_eq!(result["properties"]["needs"][0]["location"]["line"], 2);
}

/// The options for a confirmation by a test case, and for one by a harness.
const ROUTES: [&str; 2] = ["--sample=program", "--no-test-cases"];

#[test]
fn a_report_about_another_line_confirms_nothing() {
    // The first access lands in the second array, where no sanitizer notices it.
    let text = "#include <stdlib.h>
        int main(void) {
          char *volatile first = malloc(8), *volatile second = malloc(8);
          if (!first || !second) return 1;
          if (first[32] != 1)
            second[8] = 1;
        }";
    for route in ROUTES {
        let lines = verify(text, &["--checks", "memory", route]);
        assert!(lines.contains("another place: program.c:6"), "{lines}");
    }
}

#[test]
fn a_false_report_of_a_pointer_pair_is_passed_over() {
    let text = "int main(void) {
          char large[4096], small[4], *start = large, *end = large + sizeof large, *other = small;
          int is_ordered = start < end;
          return is_ordered +
            (other < start);
        }";
    for route in ROUTES {
        let lines = verify(text, &["--checks", "default", route]);
        assert!(lines.contains("\nConfirmed: "), "{lines}");
    }
}

#[test]
fn the_sanitizers_of_clang_confirm_what_gcc_has_preprocessed() {
    let folder = Folder::with_program("int main(void) { return 0; }");
    let probe = "clang -fsanitize=memory p.c && ./a.out && command -v llvm-symbolizer";
    let output = Command::new("sh").args(["-c", probe]).current_dir(folder.join("")).output();
    if !output.unwrap().status.success() {
        return eprintln!("skipped: the sanitizers of clang do not run here");
    }
    for (check, body) in [
        ("uninitialized", "int mode; if (getchar() == 1) mode = 1; if (mode) error(0, 0, \"on\");"),
        ("unsigned-overflow", "unsigned count = getchar() == 1; return count - 1 == 0;"),
    ] {
        let text = format!(
            "#define _GNU_SOURCE\n#include <error.h>\n#include <math.h>\n#include <stdio.h>\n\
             int main(void) {{ {body} }}"
        );
        for route in ROUTES {
            let lines = verify(&text, &["--checks", check, route]);
            assert!(lines.contains("\nConfirmed: "), "{lines}");
        }
    }
}
