// SPDX-License-Identifier: Apache-2.0
//! `cpa-loopabs` as a process: what it writes applies and compiles.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

const PROGRAM: &str = "#include <limits.h>
#define STEP 2
extern void reach_error(void);
int main(void) {
\tunsigned int x = INT_MAX;   /* formatting   stays */
\twhile (x > 1) {
\t\tx -= 2; // a comment
\t}
\tfor (int i = 0; i < 9; i += STEP) x++;
\tif (x == 0) reach_error();
\treturn 0;
}
";

struct Folder(PathBuf);

impl Folder {
    fn new(name: &str) -> Self {
        let path = std::env::temp_dir().join(format!("cpa-loopabs-{name}-{}", std::process::id()));
        let _ = fs::remove_dir_all(&path);
        fs::create_dir_all(&path).unwrap();
        Self(path)
    }

    fn file(&self, name: &str, text: &str) -> PathBuf {
        let path = self.0.join(name);
        fs::write(&path, text).unwrap();
        path
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

fn loopabs(arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_cpa-loopabs")).args(arguments).output().unwrap()
}

fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

#[test]
fn patches_apply_to_the_file_of_the_user_and_keep_its_formatting() {
    let folder = Folder::new("patches");
    let program = folder.file("p.c", PROGRAM);
    let patches = folder.0.join("patches");
    let output = loopabs(&["--64", text(&program), "--emit-patches", text(&patches), "--check"]);
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(output.status.success(), "{printed} {}", String::from_utf8_lossy(&output.stderr));
    assert!(printed.contains("p.c:6 strategies: h n c o p"), "{printed}");
    let with_macro = fs::read_to_string(patches.join("p.c.9.naive.patch")).unwrap();
    assert!(with_macro.contains("while ((i += STEP, i < 9)"), "{with_macro}");
    let patch = fs::read(patches.join("p.c.6.havoc.patch")).unwrap();
    let mut child = Command::new("patch")
        .args(["-s", "-p1", "-d", text(&folder.0)])
        .stdin(std::process::Stdio::piped())
        .spawn()
        .expect("patch is installed");
    std::io::Write::write_all(child.stdin.as_mut().unwrap(), &patch).unwrap();
    assert!(child.wait().unwrap().success());
    let patched = fs::read_to_string(&program).unwrap();
    let expected = PROGRAM.replace(
        "\twhile (x > 1) {\n\t\tx -= 2; // a comment\n\t}",
        "\t{\n\t\tif (x > 1) {\n\t\t\tx = __VERIFIER_nondet_uint();\n\t\t\tif (x > 1) abort();\n\t\t}\n\t}",
    );
    let declared = "extern unsigned int __VERIFIER_nondet_uint(void);\nextern void abort(void);\n";
    assert!(
        patched.contains(" */\n_Static_assert(")
            && patched.ends_with(&format!("{declared}{expected}")),
        "{patched}"
    );
}

#[test]
fn a_program_that_was_proved_is_written() {
    let folder = Folder::new("program");
    let source = "extern void reach_error(void);
int main(void) { unsigned x = 1 << 30; while (x > 0) x -= 2; if (x) reach_error(); return 0; }
";
    let program = folder.file("p.c", source);
    let out = folder.0.join("out.c");
    let output = loopabs(&[text(&program), "--emit-program", text(&out), "--check", "--quiet"]);
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(output.status.success() && printed.contains("Verification result: TRUE"), "{printed}");
    assert!(!fs::read_to_string(&out).unwrap().contains("while"));
    let unsafe_program = folder.file("q.c", &source.replace("if (x)", "if (!x)"));
    let output = loopabs(&[
        text(&unsafe_program),
        "--emit-program",
        text(&out),
        "--quiet",
        "--steplimit",
        "2G",
    ]);
    assert_eq!(output.status.code(), Some(2), "there is no proof");
}

#[test]
fn wrong_arguments_are_explained() {
    let folder = Folder::new("wrong");
    let program = folder.file("p.c", PROGRAM);
    for (arguments, message) in [
        (vec![text(&program), "--strategies", "x"], "invalid value 'x'"),
        (vec![text(&program), "--loops", "p.c:3"], "no loop statement begins there"),
        (vec!["nothing.c"], "cannot read nothing.c"),
    ] {
        let output = loopabs(&[&["--64"], arguments.as_slice()].concat());
        let printed = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(output.status.code() == Some(1) && printed.contains(message), "{printed}");
    }
}

/// Emits a program with one strategy and verifies the file that was written. Returns the output
/// of `cpa-loopabs`, the file, and the output of `cpa-verify`.
fn emit_and_verify(source: &str, strategy: &str, model: &str) -> [String; 3] {
    let folder = tempfile::tempdir().unwrap();
    let (program, out) = (folder.path().join("p.c"), folder.path().join("out.c"));
    fs::write(&program, source).unwrap();
    let emitted = loopabs(&[
        model,
        "--checks=assertions",
        text(&program),
        "--strategies",
        strategy,
        "--emit-program",
        text(&out),
    ]);
    assert!(emitted.status.success(), "{emitted:?}");
    let verified = Command::new(env!("CARGO_BIN_EXE_cpa-verify"))
        .args(["--checks=assertions", "--64", "--bmc", text(&out)])
        .output()
        .unwrap();
    [emitted.stdout, fs::read(out).unwrap(), [verified.stdout, verified.stderr].concat()]
        .map(|bytes| String::from_utf8(bytes).unwrap())
}

#[test]
fn emitted_programs_keep_their_violations() {
    let main = |body: &str| {
        format!("void reach_error(void);\nint main(void) {{\nint i = 0;\n{body}\n}}\n")
    };
    for (source, is_preprocessed) in [
        (include_str!("../programs/loops/dangling-else.c").to_owned(), false),
        (include_str!("../programs/loops/break-in-switch-head.c").to_owned(), false),
        (include_str!("../programs/loops/line-macro.c").to_owned(), false),
        (include_str!("../programs/loops/macro-capture.c").to_owned(), true),
        (main("#pragma GCC unroll 4\nwhile (i < 20) i++;\nreach_error();"), false),
        (main("while (i < 20 + __COUNTER__) i++;\nif (__COUNTER__ == 1) reach_error();"), true),
        (main("while (i < 20) {\n#define BAD\ni++; }\n#ifdef BAD\nreach_error();\n#endif"), true),
        (
            main("#define UP_TO(n) while (i < n) i++\nUP_TO(20);\nif (i == 20) reach_error();"),
            false,
        ),
        (main("#define __VERIFIER_nondet_int() 0\nwhile (i < 20) i++;\nreach_error();"), true),
    ] {
        for strategy in ["h", "n"] {
            let [printed, emitted, verdict] = emit_and_verify(&source, strategy, "--64");
            assert!(printed.contains(&format!(": {strategy} at ")), "{source}\n{printed}");
            assert_eq!(
                printed.contains("in preprocessed form"),
                is_preprocessed,
                "{source}\n{printed}"
            );
            assert!(verdict.contains("Verification result: FALSE"), "{emitted}\n{verdict}");
        }
    }
}

#[test]
fn a_leading_assertion_is_assumed_only_if_it_was_proved() {
    let safe = "void reach_error(void);
        int main(void) { int i = 0; while (i < 20) { if (i < 0) reach_error(); i++; } }";
    let [_, emitted, verdict] = emit_and_verify(safe, "i,n", "--64");
    assert!(emitted.contains("Inductive step") && verdict.contains("TRUE"), "{emitted}");
    let [_, emitted, verdict] = emit_and_verify(&safe.replace("i < 0", "i == 5"), "i,n", "--64");
    assert!(!emitted.contains("la_assert") && verdict.contains("FALSE"), "{emitted}");
}

/// Runs `cpa-loopabs` with `options`, replaces `edit[0]` by `edit[1]` in the emitted program, and
/// returns what `cpa-verify` prints for the result.
fn verify_edited(source: &str, options: &[&str], checks: &str, edit: [&str; 2]) -> String {
    let folder = Folder::new(&format!("edited-{:?}", std::thread::current().id()));
    let (program, out) = (folder.file("p.c", source), folder.0.join("out.c"));
    let common = [text(&program), "--64", "--checks", checks, "--emit-program", text(&out)];
    let output = loopabs(&[&common, options].concat());
    assert!(output.status.success(), "{output:?}");
    let emitted = fs::read_to_string(&out).unwrap();
    assert!(emitted.contains(edit[0]), "{emitted}\n{output:?}");
    fs::write(&out, emitted.replace(edit[0], edit[1])).unwrap();
    let verified = Command::new(env!("CARGO_BIN_EXE_cpa-verify"))
        .args(["--checks", checks, "--64", "--bmc", "--cores", "1", text(&out)])
        .output()
        .unwrap();
    String::from_utf8([verified.stdout, verified.stderr].concat()).unwrap()
}

#[test]
fn a_bug_in_an_abstracted_loop_fails_an_obligation_unless_invariants_are_trusted() {
    let body = "{ if (x != y) reach_error(); if (input()) { x++; y++; } else { x += 5; y += 5; } }";
    for statement in [format!("while (input()) {body}"), format!("do {body} while (input());")] {
        let source = format!(
            "void reach_error(void); int __VERIFIER_nondet_int(void);
            int main(void) {{ unsigned x = 0, y = 0; {statement} }}"
        )
        .replace("input", "__VERIFIER_nondet_int");
        let is_proved = |options: &[&str], edit| {
            let printed = verify_edited(&source, options, "assertions", edit);
            assert!(!printed.contains("UNKNOWN") && printed.contains("result"), "{printed}");
            printed.contains("Verification result: TRUE")
        };
        assert!(is_proved(&[], ["Inductive step", ""]));
        assert!(!is_proved(&[], ["y += 5", "y += 4"]));
        assert!(!is_proved(&[], ["x = 0, y = 0", "x = 0, y = 1"]));
        assert!(is_proved(&["--trust-invariants"], ["y += 5", "y += 4"]));
    }
}

#[test]
fn memory_abstraction_asserts_its_frame_and_its_invariant() {
    let source = "void reach_error(void); char a[4], b[4];
        int main(void) { char *p = a; int n = 3;
          while (n--) *p++ = 1;
          if (p != a + 3 || b[0]) reach_error(); }";
    for options in [&["--strategies", "m"][..], &["--strategies", "m", "--sv-comp"]] {
        let verdict = |edit| verify_edited(source, options, "assertions", edit);
        let safe = verdict(["Skip any number", ""]);
        assert!(safe.contains("result: TRUE"), "{safe}");
        let outside = options.contains(&"--sv-comp").then_some(["&(*p++)", "&(*(p++, b + 1))"]);
        for edit in [[" = 1;", " = 1, p--;"], ["n = 3", "n = 2"]].into_iter().chain(outside) {
            let printed = verdict(edit);
            // In the dialect of SV-COMP, a counterexample may depend on the addresses of objects.
            let is_refuted =
                printed.contains("result: FALSE") || printed.contains("not reproduced");
            assert!(is_refuted, "{edit:?}: {printed}");
        }
    }
}

/// The emitted C of a program whose only loop is abstracted by `m` if possible, and the messages.
fn with_memory_abstraction(source: &str) -> [String; 2] {
    let folder = Folder::new(&format!("memory-{:?}", std::thread::current().id()));
    let (program, out) = (folder.file("p.c", source), folder.0.join("out.c"));
    let output = loopabs(&[
        text(&program),
        "--strategies",
        "m",
        "--emit-program",
        text(&out),
        "--checks=assertions",
        "--check",
        "--steplimit",
        "10G",
    ]);
    [fs::read_to_string(&out).unwrap_or_default(), String::from_utf8(output.stdout).unwrap()]
}

/// Tests that emitted code calls `__CPROVER_havoc_slice` only with a constant size. With any other
/// size, CBMC 6.6.0 leaves the last array element unchanged
/// (contrib/upstream-bugs/cbmc-havoc-slice-variable-size.sh).
#[test]
fn only_slices_of_constant_size_are_havocked_for_cbmc() {
    let source = "void reach_error(void); struct { int n, a[1000]; } s;
        int main(void) { int i, *p = s.a;
          for (i = 0; i < 1000; i++) { s.a[i] = 1; p[i] = 2; }
          if (i != 1000) reach_error(); }";
    let [emitted, printed] = with_memory_abstraction(source);
    let slices = emitted.lines().filter(|it| it.contains("havoc_slice(") && !it.contains("extern"));
    assert_eq!(Vec::from_iter(slices.map(|line| line.ends_with(", 4000);"))), [true], "{emitted}");
    assert!(printed.contains("result: TRUE"), "{printed}");
}

#[test]
fn memory_abstraction_emits_the_guesses_about_members_and_pointers() {
    for (statement, safe, bug) in [
        ("for (int i = 0; i < s->n; i++) s->data[i] = 1;", "s->n != 9", "s->data[5]"),
        ("while (s->used < s->n) s->used++;", "s->used != 9", "s->used == 9"),
        ("for (p = a + 9; p > a; p--) *p = 1;", "p != a", "a[5]"),
        ("char **q = &p; while (p < a + 9) *p++ = 1;", "*q != a + 9", "a[5]"),
        ("p += 4; while (p < a + 9) if (__VERIFIER_nondet_int()) p++;", "p != a + 9", "p == a + 9"),
        ("__int128 x = 0; while (p < a + 9) x += *p++ + 1;", "p != a + 9", "x == 9"),
        ("do p++; while (p < a + 9);", "p != a + 9", "p == a + 9"),
    ] {
        for (error, expected) in [(safe, "result: TRUE"), (bug, "result: FALSE")] {
            let [emitted, printed] = with_memory_abstraction(&format!(
                "void reach_error(void); struct S {{ int n, used; char data[16]; }} g = {{9}};
                 int __VERIFIER_nondet_int(void); char a[16];
                 void run(struct S *s, char *p) {{ {statement} if ({error}) reach_error(); }}
                 int main(void) {{ run(&g, a); }}"
            ));
            assert!(printed.contains(": m at") && printed.contains(expected), "{emitted}{printed}");
        }
    }
}

/// The file that `cpa-loopabs` writes for `source`.
fn emitted_with(source: &str, options: &[&str]) -> String {
    let folder = Folder::new(&format!("emitted-{:?}", std::thread::current().id()));
    let (program, out) = (folder.file("p.c", source), folder.0.join("out.c"));
    let output = loopabs(&[&[text(&program), "--emit-program", text(&out)], options].concat());
    fs::read_to_string(out).unwrap_or_else(|_| panic!("{output:?}"))
}

/// The compiler stands for a verifier that knows no function which havocs memory
/// (contrib/upstream-bugs/cbmc-skips-nondet-memory.sh).
#[test]
fn a_havoc_of_memory_is_plain_c_or_does_not_compile() {
    let folder = Folder::new("havoc");
    let source =
        "char a[99]; int main(void) { for (int i = 0; i < 99; i++) a[i] = 1; return a[5]; }";
    let inputs = "int __VERIFIER_nondet_int(void) { return 98; }
        unsigned char __VERIFIER_nondet_uchar(void) { return 42; }";
    let run = |options: &[&str]| {
        folder.file("p.c", &(emitted_with(source, options) + inputs));
        Command::new("sh")
            .args(["-c", "cc p.c && ./a.out"])
            .current_dir(&folder.0)
            .output()
            .unwrap()
    };
    assert_eq!(run(&["--strategies", "m", "--sv-comp"]).status.code(), Some(42));
    let refusal = run(&["--strategies", "m"]);
    assert!(!refusal.status.success());
    assert!(String::from_utf8_lossy(&refusal.stderr).contains("la_needs_cbmc"), "{refusal:?}");
}

#[test]
fn the_default_checks_are_kept_and_named_in_the_file() {
    let source = "int main(void) { int a[3]; for (int i = 0; i < 4; i++) a[i] = i; }";
    let kept = emitted_with(source, &["--strategies", "h,m"]);
    assert!(kept.contains("Preserved checks: assertions, memory, overflow,"), "{kept}");
    assert!(kept.contains("a[i] = i"), "{kept}");
    let dropped = emitted_with(source, &["--strategies", "h,m", "--checks", "assertions"]);
    assert!(dropped.contains("Preserved checks: assertions.\n"), "{dropped}");
    assert!(!dropped.contains("a[i] = i"), "{dropped}");
}

#[test]
fn the_havoc_of_a_pointer_to_words_passes_the_default_checks() {
    let source = "int a[99]; int main(void) { for (int *p = a; p < a + 99; p++) *p = 1; }";
    // The search writes only what it has proved.
    let emitted = emitted_with(source, &[]);
    assert!(emitted.contains("Skip any number"), "{emitted}");
}

/// `cargo xtask readers` proves such contracts with CBMC and Frama-C.
#[test]
fn contracts_have_what_their_provers_need() {
    let source = "struct S { int n, a[4]; } s; int calls;
        static int twice(int x) { x *= 2; return x; }
        static void set(int *p) { *p = twice(calls++); }
        static void step(struct S *t) { set(&t->a[t->n]); }
        static void alias(void) { int *p = &calls; *p = 0; }
        void run(char *p, int n) { do { step(&s); alias(); p[n] = 0; } while (--n); }";
    let acsl = emitted_with(source, &["--annotate", "acsl", "--strategies", "m"]);
    for expected in [
        "p[-0x7fffffffffffffff .. 0x7fffffffffffffff]",
        "/*@ assigns \\nothing; */\nstatic int twice(int x);",
        "/*@ assigns calls, *p; */\nstatic void set(int *p);",
        "/*@ assigns calls, ((*t).a)[..]; */",
        "WP needs a clause `assigns` for 'alias'",
    ] {
        assert!(acsl.contains(expected), "{expected} in {acsl}");
    }
    let cbmc = emitted_with(source, &["--annotate", "cbmc", "--strategies", "m"]);
    assert!(cbmc.contains("--dfcc"), "{cbmc}");
}

/// WP rejects the range `[..]` of a pointer, and lets a function without `assigns` write everything.
#[test]
fn acsl_frames_cover_a_moving_pointer_and_a_call_in_the_condition() {
    let moving_pointer = "static char page[2000];
        int main(int argc, char **argv) {
          if (argc < 1 || argc > 2000) return 1;
          char *p = page, *end = page + argc;
          while (p < end) *p++ = ' ';
        }";
    let helper = "extern char line[2000];
        static int is_blank(char c) { return c == ' ' || c == '\\t'; }
        int main(void) { int i = 0; while (i < 2000 && is_blank(line[i])) i++; return i == 0; }";
    for (source, expected) in [
        (
            moving_pointer,
            "assigns p, \\at(p, LoopEntry)[-0x7fffffffffffffff .. 0x7fffffffffffffff];",
        ),
        (helper, "loop assigns i;"),
        (helper, "/*@ assigns \\nothing; */\nstatic int is_blank(char c);"),
    ] {
        let acsl = emitted_with(source, &["--checks", "default", "--annotate", "acsl"]);
        assert!(acsl.contains(expected), "{expected} in {acsl}");
    }
}

#[test]
fn memory_abstraction_misses_no_write_behind_a_name_that_is_used_twice() {
    let check = "if (g[0] > 7) reach_error();";
    for (declarations, statements) in [
        ("void run(void step(void)) { for (int i = 0; i < 16; i++) step(); }", "run(count);"),
        ("", "__typeof__(&count) step = count; for (int i = 0; i < 16; i++) step();"),
        (
            "struct S { int v[2]; };",
            "(void)sizeof(struct S { int *v; });
             for (int i = 0; i < 16; i++) { struct S t = {g}; t.v[0]++; }",
        ),
    ] {
        let [_, printed] = with_memory_abstraction(&format!(
            "void reach_error(void); int g[2]; void step(void) {{}} void count(void) {{ g[0]++; }}
             {declarations} int main(void) {{ {statements} {check} }}"
        ));
        assert!(printed.contains("result: FALSE"), "{statements}: {printed}");
    }
}

#[test]
fn a_replacement_that_does_not_compile_is_dropped() {
    let source = "int main(void) { const int k = 1; int x = 0, *p = (int *)&k; p = &x;
        while (*p < 3) ++*p;
        while (x < 99) x++; }";
    let [printed, emitted, _] = emit_and_verify(source, "h", "--64");
    assert!(
        printed.contains("p.c:2:9 is left alone: the replacement does not compile"),
        "{printed}"
    );
    assert!(emitted.contains("while (*p < 3)") && !emitted.contains("while (x < 99)"), "{emitted}");
}

#[test]
fn the_data_model_is_guarded() {
    let [printed, emitted, verdict] =
        emit_and_verify(include_str!("../programs/loops/long-model.c"), "c", "--32");
    assert!(printed.contains("Target: i386, ILP32"), "{printed}");
    let line = 1 + emitted.lines().position(|line| line.starts_with("_Static_assert")).unwrap();
    assert!(
        verdict.contains(&format!("out.c:{line}:1")) && verdict.contains("static assertion"),
        "{verdict}"
    );
}

#[test]
fn a_write_to_errno_that_another_file_may_read_is_kept() {
    let source = "int check_errno(void); double sqrt(double); double x = -1;
        int main(void) { for (int i = 0; i < 3; i++) sqrt(x); return check_errno(); }";
    let [printed, emitted, _] = emit_and_verify(source, "c", "--64");
    assert!(printed.contains("a call of 'sqrt'") && emitted.contains("sqrt(x)"), "{printed}");
}

#[test]
fn emitted_programs_keep_the_selected_checks() {
    let folder = Folder::new("checks");
    let emitted = folder.0.join("emitted.c");
    let is_proved = |name: &str, strategy: &str| {
        let program =
            format!("{}/tests/programs/loops/checks_{name}.c", env!("CARGO_MANIFEST_DIR"));
        let checks = if name == "poison" { "uninitialized" } else { "memory,overflow" };
        let output = loopabs(&[
            &program,
            "--checks",
            checks,
            "--strategies",
            strategy,
            "--emit-program",
            text(&emitted),
            "--check",
        ]);
        let printed = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success(), "{printed}");
        assert!(printed.contains(&format!("checks only: {}", checks.replace(',', ", "))));
        printed.contains("TRUE")
    };
    for name in ["off_by_one", "overflow", "free", "poison", "provenance"] {
        for strategy in ["h", "n", "o", "c", "p"] {
            assert!(!is_proved(name, strategy), "{name} with {strategy}");
        }
    }
    assert!(is_proved("safe_read", "n") && is_proved("safe_write", "n"));
}

#[test]
fn the_search_tries_memory_abstraction() {
    let folder = Folder::new("search-memory");
    let source = "void reach_error(void); char a[100000], b[4];
        int main(void) { char *p = a; int n = 100000;
          while (n--) *p++ = 1;
          if (p != a + 100000 || b[0]) reach_error(); }";
    let out = folder.0.join("out.c");
    let search = |source: &str| {
        let program = folder.file("p.c", source);
        loopabs(&[text(&program), "--emit-program", text(&out), "--quiet"])
    };
    let output = search(source);
    assert!(String::from_utf8_lossy(&output.stdout).contains("out.c: m at"), "{output:?}");
    let unsafe_program = source.replace("100000", "3").replace("b[0]", "a[2]");
    assert_eq!(search(&unsafe_program).status.code(), Some(2), "there is no proof");
}

/// What `cpa-loopabs` lists for the only loop of a program.
fn strategies_of(source: &str, options: &[&str]) -> String {
    let folder = Folder::new(&format!("listed-{:?}", std::thread::current().id()));
    let output = loopabs(&[&[text(&folder.file("p.c", source))], options].concat());
    let printed = String::from_utf8_lossy(&output.stdout);
    let line = printed.lines().find_map(|line| line.split_once(" strategies: "));
    line.unwrap_or_else(|| panic!("{output:?}")).1.to_owned()
}

#[test]
fn the_loops_of_a_library_are_abstracted_for_any_client() {
    let divides =
        "unsigned f(unsigned n) { unsigned x = 0; for (; n != 9; n++) x += 7 / n; return x; }";
    assert!(strategies_of(divides, &["--checks", "assertions"]).starts_with("h n"));
    // Havoc abstraction would drop the check, although no function of the file calls this one.
    assert!(strategies_of(divides, &["--checks", "division"]).starts_with("n"));
    // A client may pass another array.
    let fills = "int a[2]; void fill(int *p) { for (int i = 0; i < 2; i++) p[i] = 1; }
        void fill_own(void) { fill(a); }";
    assert!(strategies_of(fills, &[]).starts_with("m;"));

    let folder = Folder::new("library");
    let (library, out) = (folder.file("p.c", fills), folder.0.join("out.c"));
    let output = loopabs(&[text(&library), "--emit-program", text(&out)]);
    assert!(String::from_utf8_lossy(&output.stderr).contains("--function"), "{output:?}");
    let output = loopabs(&[text(&library), "--emit-program", text(&out), "--strategies", "m"]);
    assert!(output.status.success() && out.exists(), "{output:?}");
}

#[test]
fn a_loop_that_the_named_entry_does_not_reach_is_left_alone() {
    let overrun = "for (int i = 0; i < 20; i++) sum += table[i];";
    let source = format!(
        "int table[10];
         unsigned count(unsigned n) {{ unsigned i = 0; while (i < n) i++; return i; }}
         int main(void) {{ int sum = 0; {overrun} return sum; }}"
    );
    let folder = Folder::new("entry");
    let (program, out) = (folder.file("p.c", &source), folder.0.join("out.c"));
    let output = loopabs(&[text(&program), "--function", "count", "--emit-program", text(&out)]);
    assert!(output.status.success(), "{output:?}");
    let emitted = fs::read_to_string(&out).unwrap();
    assert!(emitted.contains(overrun) && !emitted.contains("while (i < n)"), "{emitted}");
    assert!(emitted.contains("Assumed: each execution starts in 'count'"), "{emitted}");
}

#[test]
fn memory_abstraction_needs_a_name_for_what_callees_write() {
    let listed = |callee: &str| {
        let source = format!(
            "int g, *where; void unknown(void); static int step(int *p) {{ {callee} return 1; }}
             void run(int *p, int n) {{ while (n--) *p++ = step(&g); }}"
        );
        strategies_of(&source, &[])
    };
    for callee in ["int own[2], *q = own; q[1] = *p;", "*p = 1;"] {
        assert!(listed(callee).starts_with("m;"), "{callee}");
    }
    for callee in ["static int k; k++;", "unknown();", "*((int **)where)[g] = 1;"] {
        assert!(listed(callee).starts_with("none;"), "{callee}");
    }
}

#[test]
fn memory_abstraction_keeps_the_effects_of_earlier_calls() {
    for (call, error, expected) in [
        ("put(s);", "i != 3 || b[0]", "result: TRUE"),
        ("step(s);", "a[1]", "result: FALSE"),
        ("if (i == 0) errno = 7;", "errno == 7", "result: FALSE"),
        // Through its alias, the pointer visits `b` within an iteration that is skipped.
        ("if (i == 1) { t->at = b; put(s); t->at = a; }", "b[0]", "result: FALSE"),
    ] {
        let [emitted, printed] = with_memory_abstraction(&format!(
            "#include <errno.h>
             void reach_error(void); char a[4], b[4]; struct S {{ char *at; }} g = {{a}};
             void put(struct S *s) {{ *s->at++ = 1; }}
             void run(struct S *s, struct S *t, void step(struct S *)) {{
               int i; for (i = 0; i < 3; i++) {call}
               if ({error}) reach_error(); }}
             int main(void) {{ run(&g, &g, put); }}"
        ));
        assert!(printed.contains(": m at") && printed.contains(expected), "{emitted}{printed}");
    }
}

#[test]
fn annotations_have_the_guesses_that_the_search_needs() {
    let folder = Folder::new("annotations");
    let source = "void reach_error(void); int isspace(int); char a[999];
        int main(void) { int n = 0;
          for (int i = 0; i < 999; i++) if (!isspace(a[i])) a[n++] = a[i];
          if (n > 999) reach_error(); }";
    let (program, out) = (folder.file("p.c", source), folder.0.join("out.c"));
    let annotated = |options: &[&str]| {
        let output = loopabs(&[&[text(&program), "--emit-program", text(&out)], options].concat());
        assert!(output.status.success(), "{output:?}");
        fs::read_to_string(&out).unwrap()
    };
    let acsl = annotated(&["--annotate", "acsl", "--strategies", "m"]);
    assert!(acsl.contains("loop assigns n, i, a[..]; */"), "{acsl}");
    let cbmc = annotated(&["--annotate", "cbmc"]);
    assert!(cbmc.contains("__CPROVER_loop_invariant(n <= i)"), "{cbmc}");
}

#[test]
fn annotations_have_only_invariants_that_hold() {
    let bisection = "unsigned choice(void); char s[1000];
        int main(void) { char *q = s, *p = s + 999;
          while (p - q > 1) { char *m = q + (p - q) / 2; if (*m || choice()) q = m; else p = m; }
          return q[1] + p[-1]; }";
    let acsl = emitted_with(bisection, &["--checks", "default", "--annotate", "acsl"]);
    assert!(acsl.contains("invariant p <= \\at(p, LoopEntry);"), "{acsl}");
    assert!(!acsl.contains("invariant q <= \\at(q, LoopEntry);"), "{acsl}");

    let library = "void fill(char *s, int n) {
          unsigned char c = 0; for (int i = 0; i < n; i++) s[i] = c++; }";
    let acsl = emitted_with(library, &["--annotate", "acsl", "--strategies", "m"]);
    assert!(acsl.contains("invariant c == (unsigned char)(i);"), "{acsl}");
}

#[test]
fn the_time_limit_ends_a_run_that_is_still_loading() {
    // Nothing writes to the pipe, so loading never ends.
    let folder = Folder::new("limit");
    let pipe = folder.0.join("p.c");
    assert!(Command::new("mkfifo").arg(&pipe).status().unwrap().success());
    let output = loopabs(&[text(&pipe), "--timelimit", "1ms"]);
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    assert!(String::from_utf8_lossy(&output.stdout).contains("while the program was being loaded"));
}

#[test]
fn no_iteration_with_an_opaque_call_is_skipped() {
    for statement in
        ["if (i == 3) p = malloc(1);", "grow(i);", "for (int k = 0; k < 2; k++) grow(i + 9 * k);"]
    {
        let [emitted, printed] = with_memory_abstraction(&format!(
            "void reach_error(void), *malloc(__SIZE_TYPE__), *p;
             void grow(int i) {{ if (i == 3) p = malloc(1); }}
             int main(void) {{
               for (int i = 0; i < 9; i++) {statement}
               if (p) reach_error(); }}"
        ));
        assert!(printed.contains("m keeps the iterations with an opaque call"), "{printed}");
        assert!(
            printed.contains(": m at") && printed.contains("result: FALSE"),
            "{emitted}{printed}"
        );
    }
}

#[test]
fn a_missing_function_is_not_taken_for_its_namesake_in_the_library_or_the_compiler() {
    for name in ["expect", "trap", "index"] {
        let source = format!(
            "int a[100]; void {name}(int);
             int main(void) {{ for (int i = 0; i < 100; i++) {{ a[i] = i; {name}(i); }} }}"
        );
        let listed = strategies_of(&source, &[]);
        assert!(listed.starts_with("none;"), "{listed}");
    }
}

#[test]
fn what_never_returns_is_no_part_of_an_iteration() {
    let source = "#include <setjmp.h>
        jmp_buf out; void report(void); static void die(void) { report(); longjmp(out, 1); }
        void scan(char *p) { while (*p) if (*p++ == 1) die(); }";
    assert!(strategies_of(source, &[]).starts_with("m; not applicable"));
}

#[test]
fn loops_that_share_data_with_a_thread_or_handler_are_left_alone() {
    let listed = |function: &str, start: &str| {
        let source = format!(
            "#include <pthread.h>
             #include <signal.h>
             int g; void handle(int number) {{ g = 0; }} void *work(void *p) {{ g = 0; return p; }}
             void visit(void (*)(int));
             int {function}(void) {{ pthread_t t; {start}; for (int i = 0; i < 99; i++) g++; return 0; }}"
        );
        strategies_of(&source, &[])
    };
    for start in ["pthread_create(&t, 0, work, 0)", "signal(SIGINT, handle)"] {
        for function in ["main", "exported"] {
            assert!(listed(function, start).starts_with("none;"), "{start} in {function}");
        }
    }
    assert!(listed("main", "visit(handle)").starts_with("none;"));
    assert!(!listed("exported", "visit(handle)").starts_with("none;"));
}

#[test]
fn a_signal_handler_only_concerns_the_loops_whose_frames_it_can_notice() {
    let is_abstracted = |handler: &str, body: &str| {
        let source = format!(
            "#include <signal.h>
             #include <stdlib.h>
             #include <unistd.h>
             int count, flag; char buffer[99], other[99], *out = buffer; void missing(void);
             void note(void) {{ flag += count; }}
             void handle(int number) {{ {handler}; }}
             int main(void) {{ signal(SIGINT, handle); for (int i = 0; i < 99; i++) {body}; }}"
        );
        !strategies_of(&source, &[]).starts_with("none;")
    };
    assert!(is_abstracted("exit(count + buffer[0])", "out[i] = count++"));
    assert!(is_abstracted("flag = 1; signal(number, handle)", "out[i] = count++"));
    assert!(is_abstracted("missing()", "if (!out[i]) break"));
    assert!(!is_abstracted("note()", "count++"));
    assert!(!is_abstracted("note()", "if (flag) count++"));
    assert!(!is_abstracted("missing()", "count++"));
    assert!(!is_abstracted(
        "static int *const cells[] = { &count, 0 }; flag += *cells[number]",
        "count++"
    ));
    assert!(!is_abstracted("write(1, &count, 4)", "count++"));
    assert!(!is_abstracted(r#"__asm__("" : : "m"(count))"#, "count++"));
    assert!(!is_abstracted("out = other", "out[i] = 0"));
    assert!(!is_abstracted("flag += buffer[flag]", "out[i] = 1"));
}

#[test]
fn a_loop_that_shares_data_with_an_interrupt_handler_is_left_alone() {
    let source = "int ticks, sum; __attribute__((interrupt)) void timer(void) { sum += ticks; }
        int main(void) { for (int i = 0; i < 99; i++) ticks++; }";
    assert!(strategies_of(source, &[]).starts_with("none;"));
}

/// The patch of memory abstraction for the loop in the first line of `source`.
fn memory_patch(source: &str) -> String {
    let folder = Folder::new(&format!("memory-{:?}", std::thread::current().id()));
    let program = folder.file("p.c", source);
    let output = loopabs(&[text(&program), "--strategies", "m", "--emit-patches", text(&folder.0)]);
    fs::read_to_string(folder.0.join("p.c.1.memory.patch")).unwrap_or_else(|_| panic!("{output:?}"))
}

#[test]
fn code_that_only_a_goto_reaches_is_in_the_frame() {
    let source = "int f(int x) { for (int i = 0; i < 9; i++) { if (i == 3) goto rare; continue; rare: x *= 3; } return x; }";
    assert!(memory_patch(source).contains("x = __VERIFIER_nondet_int();"));
}

#[test]
fn a_loop_may_write_one_row_of_a_table() {
    let source = |body| format!("void f(int **rows, int i, int n) {{ while (n--) {{ {body}; }} }}");
    let patch = memory_patch(&source("rows[i][n] = 0"));
    assert!(patch.contains("= rows ? rows[i] : 0;"), "{patch}");
    assert!(patch.contains("!__CPROVER_same_object(rows, "), "{patch}");
    for body in [
        "rows[i][n] = 0; i++",
        "rows[i][n] = 0; rows++",
        "rows[i][n] = 0; *rows = &n",
        "rows[(char)i][n] = 0",
    ] {
        assert!(strategies_of(&source(body), &[]).starts_with("none;"), "{body}");
    }
}

#[test]
fn a_loop_may_jump_to_its_own_labels() {
    let listed = |before: &str| {
        let source = format!(
            "void f(char *s, int i) {{
               {before};
               for (; s[i]; i++) {{ if (s[i] == 1) goto next; s[i] = 2; next:; }}
             }}"
        );
        strategies_of(&source, &[])
    };
    assert!(listed("").starts_with("m;"));
    assert!(listed("if (i) goto next").starts_with("none;"));
    let duff = "void f(char *s, int n) { switch (n % 2) do { case 0: *s++ = 0; case 1: *s++ = 0; } while (n--); }";
    assert!(strategies_of(duff, &[]).starts_with("none;"));
}

/// CBMC 6.6.0 can lose a write through a havocked pointer
/// (contrib/upstream-bugs/cbmc-write-through-havocked-pointer.sh).
#[test]
fn an_array_that_gets_pointers_is_not_havocked() {
    let source = "void fill(int **slots, int *p, int n) { while (n--) slots[n] = p; }";
    assert!(strategies_of(source, &[]).contains("m (the loop stores pointers in an array)"));
}

/// CBMC 6.6.0 rejects `__CPROVER_OBJECT_SIZE` of a pointer that may be out of bounds
/// (contrib/upstream-bugs/cbmc-object-size-checks-its-pointer.sh), so the invariant names the first value.
#[test]
fn the_search_writes_one_patch_for_a_harness_and_a_library() {
    let folder = Folder::new("one-patch");
    let library = folder.file(
        "library.c",
        "char *skip(char *p, char *end) {
           for (;;) { if (p == end) return p; if (*p++ == 1 && p != end) p++; }
         }
         void unused(char *p) { while (*p) p++; }\n",
    );
    let harness = folder.file(
        "harness.c",
        "char *skip(char *, char *), *malloc(__SIZE_TYPE__); unsigned short __VERIFIER_nondet_ushort(void);
         int main(void) { int n = __VERIFIER_nondet_ushort(); char *p = malloc(n); if (p) skip(p, p + n); }\n",
    );
    let patch = folder.0.join("proof.patch");
    let output = loopabs(&[
        text(&harness),
        text(&library),
        "--checks",
        "default",
        "--emit-program",
        text(&patch),
    ]);
    assert!(output.status.success(), "{output:?}");
    let patch = fs::read_to_string(&patch).unwrap();
    assert!(
        patch.contains("__CPROVER_OBJECT_SIZE(old_p)") && !patch.contains("harness.c"),
        "{patch}"
    );
    assert_eq!(patch.matches("Skip any number").count(), 1, "{patch}");
}

/// CBMC 6.6.0 rejects `s ? s->a : 0` for an array `a` (contrib/upstream-bugs/cbmc-array-in-conditional.sh).
#[test]
fn the_address_of_an_array_is_cast_and_the_licence_stays_first() {
    let source = "/* Licence */\n\nstruct S { int n; short a[3]; } g;
        void fill(struct S *s) { for (int i = 0; i < 3; i++) s->a[i] = 1; }
        int main(void) { fill(&g); }";
    let [emitted, _] = with_memory_abstraction(source);
    assert!(
        emitted.starts_with("/* Licence */") && emitted.contains("s ? (void *)s->a : 0"),
        "{emitted}"
    );
}

#[test]
fn a_client_may_define_what_a_library_calls() {
    for declaration in ["int putchar(int);\n#define step putchar", "inline void step(int c) {}"] {
        let source = format!("{declaration}\nvoid repeat(int n) {{ while (n--) step(n); }}");
        assert!(strategies_of(&source, &[]).starts_with("none;"), "{declaration}");
    }
}

#[test]
fn a_loop_of_goto_is_replaced_by_one_iteration() {
    for (statements, safe, bug) in [
        ("again: a[i++] = 1; if (i < 900) goto again;", "i != 900", "a[500]"),
        ("goto test; body: a[i++] = 1; test: if (i < 900) goto body;", "i != 900", "a[500]"),
        // The `break` belongs to the `switch`.
        (
            "switch (i) { case 0: again: if (i == 900) break; i++; goto again; }",
            "i < 0",
            "i == 900",
        ),
        // An iteration that allocates is not skipped.
        ("again: if (i == 3) p = malloc(1); if (++i < 900) goto again;", "", "p"),
    ] {
        for (error, expected) in [(safe, "result: TRUE"), (bug, "result: FALSE")] {
            if error.is_empty() {
                continue;
            }
            let [emitted, printed] = with_memory_abstraction(&format!(
                "void reach_error(void), *malloc(__SIZE_TYPE__), *p; char a[1000];
                 int main(void) {{ int i = 0;
                   {statements}
                   if ({error}) reach_error(); }}"
            ));
            assert!(printed.contains(": m at") && printed.contains(expected), "{emitted}{printed}");
        }
    }
}

#[test]
fn jumps_are_no_loop_if_they_have_two_entries_or_span_a_declaration() {
    for statements in [
        "if (n) goto middle; again: i++; middle: if (i < 9) goto again;",
        "if (n) goto again; i = 5; again: if (++i < 9) goto again;",
        "again: ; int k = ++i; if (k < 9) goto again; i = k;",
        "again: p = &(int){i++}; if (i < 9) goto again;",
        "again: if (i++ == 3) p = &&again; if (i < 9) goto again;",
        "switch (n) { case 0: again: { i++; case 1: i++; } if (i < 9) goto again; }",
    ] {
        let [_, printed] = with_memory_abstraction(&format!(
            "int n; void *p; int main(void) {{ int i = 0; {statements} return i; }}"
        ));
        assert!(printed.contains("no loop is replaced"), "{statements}: {printed}");
    }
}

#[test]
fn an_invariant_of_the_verifier_is_emitted_if_no_guess_suffices() {
    let folder = Folder::new("proposals");
    let source = "#include <stdlib.h>
        size_t __VERIFIER_nondet_size_t(void);
        static void add_parity(char *out, const char *in, size_t left) {
          while (left) {
            *out++ = in[0];
            *out++ = left >= 2 ? in[1] : 0;
            *out++ = 1;
            if (left >= 2) left -= 2; else left = 0;
            in += 2;
          }
        }
        int main(void) {
          size_t length = __VERIFIER_nondet_size_t();
          if (length > 1000000) return 0;
          char *in = malloc(length + 1), *out = malloc((length + 1) / 2 * 3);
          if (in && out) add_parity(out, in, length);
        }";
    let (program, out) = (folder.file("p.c", source), folder.0.join("out.c"));
    let output = loopabs(&[text(&program), "--emit-program", text(&out), "--timelimit", "10min"]);
    assert!(output.status.success(), "{output:?}");
    let emitted = fs::read_to_string(&out).unwrap();
    assert!(emitted.contains("- __CPROVER_POINTER_OFFSET(in))"), "{emitted}");
}

#[test]
fn a_wrong_guess_in_one_loop_does_not_refute_those_of_another() {
    let folder = Folder::new("blocked");
    let source = "#include <stdlib.h>
        size_t __VERIFIER_nondet_size_t(void);
        static void refill(char *block) {
          for (unsigned char i = 0; i < 4; i++)
            for (unsigned char j = 0; j < 4; j++) block[4 * i + j] ^= 1;
        }
        int main(void) {
          size_t length = __VERIFIER_nondet_size_t();
          char block[16] = {0}, *text = length <= 1000000 ? malloc(length + 1) : 0;
          int used = 16;
          for (size_t i = 0; text && i < length; i++, used++) {
            if (used == 16) { refill(block); used = 0; }
            text[i] = block[used];
          }
        }";
    let (program, out) = (folder.file("p.c", source), folder.0.join("out.c"));
    let output = loopabs(&[text(&program), "--emit-program", text(&out), "--timelimit", "10min"]);
    assert!(output.status.success(), "{output:?}");
    assert!(fs::read_to_string(&out).unwrap().contains("used <= 16"));
}
