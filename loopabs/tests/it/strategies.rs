// SPDX-License-Identifier: Apache-2.0
//! The summaries and applicability conditions of the strategies.

use std::collections::BTreeSet;

use cfa::{CmpOp, IntTy, Options, Program, Property, Source};
use expect_test::{Expect, expect};
use loopabs::{Emitter, Fidelity, Loops, Obligations, Purpose, Strategy};

const HEADER: &str = "extern void abort(void);
extern void reach_error(void);
extern int __VERIFIER_nondet_int(void);
extern unsigned int __VERIFIER_nondet_uint(void);
extern unsigned long long __VERIFIER_nondet_ulonglong(void);
";

fn emit(program: &Program, loops: &Loops, strategy: impl Fn(usize) -> Strategy) -> String {
    Emitter::new(program, loops, 0, strategy).preprocessed().unwrap()
}

fn load(text: &str) -> Program {
    let source = Source { name: "t.c".into(), text: text.into() };
    cfa_c::load(&[source], &Options { loop_sites: true, ..Options::default() }).unwrap()
}

fn loops(program: &Program) -> Loops {
    Loops::new(program, &program.targets(&Property::default_errors()), Purpose::Emission)
}

/// The report for the loop with the index `site` in the C code `body`: which strategies apply, and
/// why the others do not.
fn report(body: &str, site: usize) -> String {
    let program = load(&format!("{HEADER}{body}"));
    let report = &loops(&program).reports(&program)[site];
    report.to_string().split_once(" strategies: ").unwrap().1.to_owned()
}

/// Emits the C program `text` with `strategy` applied to its first loop. Asserts that the output
/// equals `expected` and can be loaded again.
fn printed(text: &str, strategy: Strategy, expected: &Expect) {
    let program = load(text);
    let rendered =
        emit(&program, &loops(&program), |site| if site == 0 { strategy } else { Strategy::Base });
    expected.assert_eq(&rendered);
    load(&rendered);
}

/// The program of Figure 1a of Beyer, Lingsch Rosenfeld and Spiessl (2022): a loop that counts an
/// even number down in steps of 2.
const FIGURE_1: &str = "int main(void) {
  unsigned int x = 0x0ffffff0;
  while (x > 0) {
    x -= 2;
  }
  return 0;
}
";

#[test]
fn figure_1b_havoc() {
    printed(
        FIGURE_1,
        Strategy::Havoc,
        &expect![[r#"
            _Static_assert(sizeof(int) == 4 && sizeof(long) == 4 && sizeof(void *) == 4 && (char)-1 < 0,
                           "the loops were abstracted for ILP32 with signed char");
            extern unsigned int __VERIFIER_nondet_uint(void);
            extern void abort(void);
            int main(void) {
              unsigned int x = 0x0ffffff0;
              {
                if (x > 0) {
                  x = __VERIFIER_nondet_uint();
                  if (x > 0) abort();
                }
              }
              return 0;
            }
        "#]],
    );
}

#[test]
fn figure_1c_constant_extrapolation() {
    printed(
        FIGURE_1,
        Strategy::Constant,
        &expect![[r#"
            _Static_assert(sizeof(int) == 4 && sizeof(long) == 4 && sizeof(void *) == 4 && (char)-1 < 0,
                           "the loops were abstracted for ILP32 with signed char");
            extern void abort(void);
            int main(void) {
              unsigned int x = 0x0ffffff0;
              {
                if (x > 0) {
                  unsigned int la_distance = -x;
                  if (la_distance & 1U) abort();
                  unsigned long long la_count =
                      (unsigned long long)(((la_distance >> 1U) * 2147483647U) & 2147483647U);
                  unsigned int la_final = x - (unsigned int)la_count * 2U;
                  x = la_final;
                }
              }
              return 0;
            }
        "#]],
    );
}

#[test]
fn figure_1d_naive() {
    printed(
        FIGURE_1,
        Strategy::Naive,
        &expect![[r#"
            _Static_assert(sizeof(int) == 4 && sizeof(long) == 4 && sizeof(void *) == 4 && (char)-1 < 0,
                           "the loops were abstracted for ILP32 with signed char");
            extern unsigned int __VERIFIER_nondet_uint(void);
            extern void abort(void);
            int main(void) {
              unsigned int x = 0x0ffffff0;
              {
                if (x > 0) {
                  x = __VERIFIER_nondet_uint();
                  if (!(x > 0)) abort();
                  do {
                    x -= 2;
                  } while ((x > 0) && (abort(), 0));
                }
              }
              return 0;
            }
        "#]],
    );
}

/// Compares the C code that constant extrapolation emits for a `for` loop that declares its counter
/// and has a symbolic trip count, as in Figure 2 of Beyer, Lingsch Rosenfeld and Spiessl (2022).
#[test]
fn figure_2_constant_extrapolation() {
    printed(
        &format!(
            "{HEADER}int main(void) {{
  int N = __VERIFIER_nondet_int();
  int s = 0;
  for (int i = 0; i < N; ++i) s += i;
  if (s == 7) reach_error();
}}
"
        ),
        Strategy::Constant,
        &expect![[r#"
            _Static_assert(sizeof(int) == 4 && sizeof(long) == 4 && sizeof(void *) == 4 && (char)-1 < 0,
                           "the loops were abstracted for ILP32 with signed char");
            extern void abort(void);
            extern void reach_error(void);
            extern int __VERIFIER_nondet_int(void);
            extern unsigned int __VERIFIER_nondet_uint(void);
            extern unsigned long long __VERIFIER_nondet_ulonglong(void);
            int main(void) {
              int N = __VERIFIER_nondet_int();
              int s = 0;
              {
                int i = 0;
                if (i < N) {
                  unsigned int la_distance = (unsigned int)N - (unsigned int)i;
                  unsigned long long la_count = (unsigned long long)(la_distance - 1U + 1U);
                  unsigned int la_final =
                      (unsigned int)s + (unsigned int)la_count * (unsigned int)i +
                      (unsigned int)(la_count % 2ULL ?
                      la_count * ((la_count - 1ULL) / 2ULL) : la_count / 2ULL * (la_count - 1ULL));
                  unsigned int la_final_2 = (unsigned int)i + (unsigned int)la_count;
                  s = la_final;
                  i = la_final_2;
                }
              }
              if (s == 7) reach_error();
            }
        "#]],
    );
}

#[test]
fn figure_3_a_violation_inside() {
    let body = "int main(void) { int i = 0; while (i < 10) { if (i == 7) reach_error(); i++; } }";
    let reasons = "n o p; not applicable: h c (the property may be violated within the loop)";
    assert_eq!(report(body, 0), reasons);
    let through_a_call = "void check(int i) { if (i == 7) reach_error(); }
        int main(void) { int i = 0; while (i < 10) { check(i); i++; } }";
    assert_eq!(report(through_a_call, 0), reasons);
}

#[test]
fn ways_out_of_the_loop() {
    let with = |exit: &str| {
        report(
            &format!(
                "int main(void) {{ int i = 0; while (i < 10) {{ if (i == 7) {exit} i++; }} L: i--; }}"
            ),
            0,
        )
    };
    assert_eq!(with("break;"), "h n o p; not applicable: c (the loop has several exits)");
    assert_eq!(
        with("return 1;"),
        "n o p; not applicable: h (the loop contains return or goto), c (the loop has several exits)"
    );
    assert_eq!(with("goto L;"), with("return 1;"));
    assert_eq!(with("{ M: i = 3; }"), "none; not applicable: h n c o p (the loop contains labels)");
    // A `break` in a `switch` does not exit the loop.
    assert_eq!(with("switch (i) { case 7: break; }"), "h n c o p");
    // After a `break` the condition may hold.
    let program = load(&format!(
        "{HEADER}int main(void) {{ int i = 0; while (i < 10) {{ if (i == 7) break; i++; }} }}"
    ));
    let text = emit(&program, &loops(&program), |_| Strategy::Havoc);
    assert!(!text.contains("if (i < 10) abort"), "{text}");
}

#[test]
fn what_is_modified_needs_a_name() {
    let refused = |body: &str, reason: &str| {
        let report = report(body, 0);
        assert!(report.contains(&format!("h n c o ({reason})")), "{report}");
    };
    refused(
        "void f(int *p) { while (*p) (*p)--; } int main(void) { int x = 3; f(&x); }",
        "the loop may modify 'x', which is not in scope",
    );
    refused(
        "int next(void) { static int c; return ++c; } int main(void) { while (next() < 5) ; }",
        "the loop may modify 'c', which is not in scope",
    );
    refused(
        "int main(void) { int a[3]; int *p = a; while (p < a + 3) p++; }",
        "the loop modifies the pointer 'p'",
    );
    refused(
        "int g; void f(void) { g++; } int main(void) { int g = 0; while (g < 3) { f(); g++; } }",
        "the loop may modify 'g', which is not in scope",
    );
    refused(
        "extern void *malloc(unsigned); int main(void) { int *p = malloc(40); for (int i = 0; i < 9; i++) p[i] = 1; }",
        "the loop may write to allocated or unknown memory",
    );
    // Variables local to the loop are exempt.
    assert!(
        report(
            "int main(void) { int i = 0; while (i < 9) { int j = i; int *p = &j; ++*p; i = j; } }",
            0
        )
        .starts_with("h n")
    );
}

#[test]
fn writes_through_pointers_count() {
    let body = "int main(void) { int x = 0, y = 0; int *p = __VERIFIER_nondet_int() ? &x : &y; while (*p < 9) ++*p; }";
    let program = load(&format!("{HEADER}{body}"));
    let text = emit(&program, &loops(&program), |_| Strategy::Havoc);
    assert!(
        text.contains("x = __VERIFIER_nondet_int();")
            && text.contains("y = __VERIFIER_nondet_int();"),
        "{text}"
    );
}

/// A loop that writes a structure through a byte pointer is refused if the structure has bits that
/// no lvalue names, such as padding or an unnamed bit-field, since a havoc could not assign them.
#[test]
fn what_is_modified_has_no_bits_without_a_name() {
    let said = |members: &str| {
        let body = format!(
            "struct s {{ {members} }} s; int main(void) {{ unsigned char *p = (unsigned char *)&s;
            for (int i = 0; i < 3; i++) {{ p[1] = p[1] + 1; }} return p[1]; }}"
        );
        report(&body, 0)
    };
    let refused = "the loop modifies 's', which is too large or not fully assignable";
    for members in [
        "char c; int i;",
        "int i; char c;",
        "unsigned a: 3; unsigned: 5; unsigned b: 24;",
        "char c; _Bool b;",
    ] {
        assert!(said(members).contains(refused), "{members}: {}", said(members));
    }
    for members in
        ["char c; char d; short e;", "unsigned a: 3; unsigned b: 29;", "struct { int i; } t[2];"]
    {
        assert!(!said(members).contains(refused), "{members}: {}", said(members));
    }
}

#[test]
fn no_name_is_special() {
    let body = "int main(void) { int i = 0, __retres = 0; while (i < 9) { i++; __retres += 2; } return __retres; }";
    let program = load(&format!("{HEADER}{body}"));
    for strategy in
        [Strategy::Havoc, Strategy::Naive, Strategy::Output, Strategy::Constant, Strategy::Phases]
    {
        let text = emit(&program, &loops(&program), |_| strategy);
        // One assignment besides the initialisation.
        assert_eq!(text.matches("__retres = ").count(), 2, "{text}");
    }
    let record = "struct s { int a; }; struct s f(int x) { struct s r; r.a = x; return r; }
        int main(void) { int i = 0; while (i < 9) { struct s r = f(i); i = r.a + 1; } }";
    assert!(report(record, 0).starts_with("h"), "what passes a returned structure needs no name");
    // Objects written indirectly, whose names denote something else in the loop.
    for text in [
        "struct s { int __literal, literal; }; int main(void) { int *p = (int[]){ 0, 0 }; struct s t; int i = 0;
            while (i < 9) { i++; t.__literal = t.literal = 1; p[0] = 7; } return p[0]; }",
        "struct s { int x; }; int main(void) { int *p = 0, i = 0; struct s t; again:
            while (i < 9) { i++; t.x = 1; if (p) *p = 7; } if (p) return *p; int x; p = &x; i = 0; goto again; }",
    ] {
        assert!(!report(text, 0).starts_with('h'), "{text}: {}", report(text, 0));
    }
}

#[test]
fn conditions_with_effects() {
    let reason = "the loop condition has side effects";
    assert_eq!(
        report("int main(void) { int i = 0; while (i++ < 9) ; }", 0),
        format!("h n p; not applicable: c o ({reason})")
    );
}

#[test]
fn names_that_mean_something_else() {
    let text = "int __VERIFIER_nondet_int(void) { return 4; } int main(void) { int i = 0; while (i < 9) i++; }";
    let program = load(text);
    let report = loops(&program).reports(&program)[0].to_string();
    assert!(
        report.contains("h n (the program defines '__VERIFIER_nondet_int' itself)"),
        "{report}"
    );
}

#[test]
fn fidelity() {
    let program = load(FIGURE_1);
    let loops = loops(&program);
    let exact: BTreeSet<Strategy> = Strategy::ALL
        .into_iter()
        .filter(|strategy| {
            loops.summary(0, *strategy).is_ok_and(|summary| summary.fidelity == Fidelity::Exact)
        })
        .collect();
    assert_eq!(exact, BTreeSet::from([Strategy::Base, Strategy::Phases, Strategy::Constant]));
}

#[test]
fn an_invariant_is_assumed_before_and_after_the_last_iteration() {
    let text = "extern void abort(void);
int main(void) {
  int i = 0;
  while (i < 6) {
    i += 2;
  }
  do {
    i--;
  } while (i > 0);
  while (i++ < 5) {}
  return i;
}
";
    let program = load(text);
    let mut known = cpa_core::Invariants::new();
    let i = cfa::VarId::new(program.vars.iter().position(|var| &*var.name == "main::i").unwrap());
    for (statement, least) in program.loop_statements.iter().zip([0, 1, -1]) {
        let (least, i) = (known.exprs.constant(IntTy::INT, least), known.exprs.var(i, IntTy::INT));
        let bound = known.exprs.cmp(CmpOp::Le, least, i);
        known.add_case(statement.head, vec![bound]);
    }
    let loops = Loops::with_proof(
        &program,
        &BTreeSet::new(),
        Purpose::Emission,
        &known,
        Obligations::Trusted,
    );
    assert_eq!(loops.summary(0, Strategy::Invariant).unwrap().fidelity, Fidelity::Over);
    let rendered = emit(&program, &loops, |_| Strategy::Invariant);
    load(&rendered);
    // The second loop's head is reached before its condition is evaluated; the last loop's
    // condition modifies the variable.
    expect![[r#"
        _Static_assert(sizeof(int) == 4 && sizeof(long) == 4 && sizeof(void *) == 4 && (char)-1 < 0,
                       "the loops were abstracted for ILP32 with signed char");
        extern int __VERIFIER_nondet_int(void);
        extern void abort(void);
        int main(void) {
          int i = 0;
          {
            if (i < 6) {
              i = __VERIFIER_nondet_int();
              /* Proved by cpa-loopabs: a loop invariant. */
              if (!(0 <= i)) abort();
              if (!(i < 6)) abort();
              do {
                i += 2;
              } while ((i < 6) && (abort(), 0));
              if (!(0 <= i)) abort();
            }
          }
          {
            i = __VERIFIER_nondet_int();
            /* Proved by cpa-loopabs: a loop invariant. */
            if (!(1 <= i)) abort();
            do {
              i--;
            } while ((i > 0) && (abort(), 0));
          }
          {
            if (i++ < 5) {
              i = __VERIFIER_nondet_int();
              /* Proved by cpa-loopabs: a loop invariant. */
              if (!(-1 <= i)) abort();
              if (!(i++ < 5)) abort();
              do {} while ((i++ < 5) && (abort(), 0));
            }
          }
          return i;
        }
    "#]]
    .assert_eq(&rendered);
    let unknown = Loops::new(&program, &BTreeSet::new(), Purpose::Emission);
    assert_eq!(
        unknown.summary(0, Strategy::Invariant).err(),
        Some("no invariant of the loop is known")
    );
}

#[test]
fn phases_are_computed_in_front_of_the_loop() {
    let body = "int main(void) { int i = 0, s = 0; while (i < 100) { if (i < 50) i++; else { i++; s += 2; } } }";
    let program = load(&format!("{HEADER}{body}"));
    let text = emit(&program, &loops(&program), |_| Strategy::Phases);
    // Two paths in two iterations, followed by the loop.
    assert_eq!(text.matches("if (la_count").count(), 4, "{text}");
    assert!(text.contains("s = la_final") && text.contains("while (i < 100)"), "{text}");
    assert_eq!(
        report("int main(void) { int i = 0; while (i < 100) { i = __VERIFIER_nondet_int(); } }", 0)
            .split_once("p (")
            .unwrap()
            .1,
        "no path through the body only assigns to variables)"
    );
}

/// Effects that the CFA omits, such as an access to a `_Float128` or a call of a weak function,
/// prevent the emission of a summary as C, but not its use in the CFA.
#[test]
fn effects_that_only_the_source_has() {
    for (declarations, before, body, reason) in [
        ("_Float128 a, b;", "", "a = b;", "an access to 'b'"),
        ("_Float128 a; void f(void) { a++; }", "", "f();", "an access to 'a'"),
        ("__attribute__((weak)) void hook(void) {}", "", "hook();", "the weak 'hook'"),
        ("void note(void);", "", "note();", "a call of 'note'"),
        ("_Noreturn void die(void);", "", "if (i == 5) die();", "a call of 'die'"),
        (
            "int x, y, *p = &y;",
            "p = _Generic(main, int (*)(): &x, default: &y);",
            "++*p;",
            "aliases may be hidden",
        ),
        ("int y, *p = &y; void redirect(void);", "redirect();", "++*p;", "aliases may be hidden"),
        ("void bye(int *p) {}", "", "int t __attribute__((cleanup(bye))) = 0;", "'cleanup'"),
        ("volatile int port;", "", "port = i;", "volatile"),
        (
            "typedef volatile int reg; reg a, port; void f(void) { port = 1; }",
            "",
            "f();",
            "volatile",
        ),
        (
            "int g; void h(void) {} void spawn(void (*)(void));",
            "spawn(h);",
            "g++;",
            "may start a thread",
        ),
        ("", "\n#pragma omp parallel for\n", "", "#pragma omp"),
        ("", "", "\n#pragma pack(1)\n", "#pragma pack"),
    ] {
        let text = format!(
            "{declarations} int main(void) {{ {before} for (int i = 0; i < 9; i++) {{ {body} }} }}"
        );
        let program = load(&text);
        let refusal = loops(&program).summary(0, Strategy::Havoc).expect_err(&text).to_owned();
        assert!(refusal.contains(reason), "{text}: {refusal}");
        assert!(
            Loops::new(&program, &BTreeSet::new(), Purpose::Analysis)
                .summary(0, Strategy::Havoc)
                .is_ok(),
            "{text}"
        );
    }
}

#[test]
fn dead_stores_are_modifications() {
    let program = load("int a[2]; int main(void) { for (int i = 0; i < 9; i++) a[1] = i; }");
    let loops = loops(&program);
    assert_eq!(
        loops.applicable(0),
        [Strategy::Base, Strategy::Output, Strategy::Naive, Strategy::Havoc]
    );
    let text = emit(&program, &loops, |_| Strategy::Havoc);
    assert!(text.contains("a[1] = __VERIFIER_nondet_int();") && !text.contains("a[0]"), "{text}");
}

#[test]
fn addresses_are_not_constants() {
    let text = "int x; int main(void) { unsigned long a = 0; for (int i = 0; i < 9; i++) a = (unsigned long)&x; }";
    assert!(report(text, 0).starts_with("h n o;"), "{}", report(text, 0));
}
