// SPDX-License-Identifier: Apache-2.0
//! What is built for a signature. Verdicts on harnesses are in `cli/tests/programs/entries`.

use c_harness::{Bounds, Harness, Trees, generate};
use cfa::{MachineModel, Options, Source};
use expect_test::{Expect, expect};

fn harness(texts: &[&str], bounds: Bounds) -> Option<Harness> {
    let source = |text: &&str| Source { name: "a.c".into(), text: (*text).into() };
    let options = Options { entry: "f".into(), machine: MachineModel::LP64, ..Options::default() };
    let sources = Vec::from_iter(texts.iter().map(source));
    let asts = Vec::from_iter(texts.iter().map(|text| c_syntax::parse(text).unwrap()));
    generate(Trees { sources: &sources, asts: &asts, options: &options }, bounds).unwrap()
}

/// Generates a harness for each of the `definitions` of a function `f`, preceded by `declarations`,
/// and compares the listing of their assumptions with `expected`. The last assumption, which all
/// harnesses share, is left out.
fn check(declarations: &str, definitions: &[&str], expected: Expect) {
    let mut lines = String::new();
    for definition in definitions {
        let text = format!("{declarations}\n{definition}");
        let mut assumptions = harness(&[&text], Bounds::default()).unwrap().assumptions;
        assumptions.pop();
        lines += &format!("{definition}\n");
        lines.extend(assumptions.iter().map(|text| format!("  {text}\n")));
    }
    expected.assert_eq(&lines);
}

#[test]
fn arrays_are_paired_with_lengths() {
    let definitions = [
        "void f(unsigned seed, const void *p, size_t q) {}",
        "void f(const char *a, char *b, int a_size, int wanted, int b_capacity) {}",
        "void f(const char *a, char *b, int inputSize, int outputSize) {}",
        "void f(uint8_t *out, unsigned long *outlen, const uint8_t *in, unsigned long inlen) {}",
        "void f(size_t n, const int *a, size_t m, const int *b) {}",
        "void f(char *to, const char *from, size_t n) {}",
        "void f(void *p, int value, size_t n) {}",
        "void f(void *context, const void *p, size_t n) {}",
        "void f(const char *path, const void *p, size_t n) {}",
        "void f(int *a, int k) { while (k--) a[k] = 0; }",
        "void f(const uint8_t key[16], int n, double a[n]) {}",
        "void f(const short *begin, const short *end) {}",
        "void f(const char **next, size_t *left) {}",
    ];
    check(
        "",
        &definitions,
        expect![[r#"
            void f(unsigned seed, const void *p, size_t q) {}
              input: 'p' points to 'q' bytes
            void f(const char *a, char *b, int a_size, int wanted, int b_capacity) {}
              input: 'a' points to 'a_size' bytes
              input: 'b' points to 'b_capacity' bytes
            void f(const char *a, char *b, int inputSize, int outputSize) {}
              input: 'a' points to 'inputSize' bytes
              input: 'b' points to 'outputSize' bytes
            void f(uint8_t *out, unsigned long *outlen, const uint8_t *in, unsigned long inlen) {}
              input: 'out' points to '*outlen' bytes
              input: 'in' points to 'inlen' bytes
            void f(size_t n, const int *a, size_t m, const int *b) {}
              input: 'a' points to 'n' elements
              input: 'b' points to 'm' elements
            void f(char *to, const char *from, size_t n) {}
              input: 'to' points to 'n' bytes
              input: 'from' points to 'n' bytes and a terminating 0
            void f(void *p, int value, size_t n) {}
              input: 'p' points to 'n' bytes
            void f(void *context, const void *p, size_t n) {}
              input: 'context' is not null; accesses through it are not decided
              input: 'p' points to 'n' bytes
            void f(const char *path, const void *p, size_t n) {}
              input: 'path' points to a string
              input: 'p' points to 'n' bytes
            void f(int *a, int k) { while (k--) a[k] = 0; }
              input: 'a' points to 'k' elements
            void f(const uint8_t key[16], int n, double a[n]) {}
              input: 'n' is a length other than 0
              input: 'key' points to 16 bytes
              input: 'a' points to 'n' elements
            void f(const short *begin, const short *end) {}
              input: 'begin' points to any number of elements
              input: 'end' points to the end of the array of 'begin'
            void f(const char **next, size_t *left) {}
              input: the target of 'next' points to '*left' bytes
        "#]],
    );
}

#[test]
fn other_integers_are_no_lengths() {
    let definitions = [
        "void f(const char *s, int flags) {}",
        "void f(const char *s, size_t offset) {}",
        "void f(uint8_t *p, uint32_t value) {}",
        "void f(int *result, size_t n) { *result = n; }",
        "void f(struct point *p, size_t n) {}",
        "void f(struct point *p, size_t n) { p[n - 1].x = 0; }",
        "void f(struct point *points, int num_points) {}",
        "void f(const uint8_t *in, size_t n, char *out) {}",
    ];
    check(
        "struct point { int x; };",
        &definitions,
        expect![[r#"
        void f(const char *s, int flags) {}
          input: 's' points to a string
        void f(const char *s, size_t offset) {}
          input: 's' points to a string
        void f(uint8_t *p, uint32_t value) {}
          input: 'p' points to 256 bytes and a terminating 0 (nothing tells the size)
        void f(int *result, size_t n) { *result = n; }
          input: 'result' points to one 'int'
        void f(struct point *p, size_t n) {}
          input: 'p' points to one 'struct point'
        void f(struct point *p, size_t n) { p[n - 1].x = 0; }
          input: 'p' points to 'n' elements
        void f(struct point *points, int num_points) {}
          input: 'points' points to 'num_points' elements
        void f(const uint8_t *in, size_t n, char *out) {}
          input: 'in' points to 'n' bytes
          input: 'out' points to 'n' + 256 bytes and a terminating 0 (nothing tells the size)
    "#]],
    );
}

#[test]
fn members_are_built_like_parameters() {
    let definitions = [
        "struct s { char *data; size_t len, cap; }; void f(struct s value) {}",
        "struct s { struct s *next; const char *name; }; void f(struct s *list) {}",
        "struct s { struct hidden *rest; int (*get)(void); }; void f(struct s *p) {}",
        "struct s { union { int number; char *text; } as; }; void f(struct s *p) {}",
        "struct s { int count; long items[]; }; void f(struct s *p) {}",
        "struct d { int x; }; struct c { struct d *d; }; struct b { struct c *c; }; \
         struct a { struct b *b; }; void f(struct a *a) {}",
    ];
    check(
        "",
        &definitions,
        expect![[r#"
            struct s { char *data; size_t len, cap; }; void f(struct s value) {}
              input: 'data' of each 'struct s' points to 'cap' bytes and a terminating 0
              input: 'len' of each 'struct s' is between 0 and 'cap'
            struct s { struct s *next; const char *name; }; void f(struct s *list) {}
              input: 'list' points to one 'struct s'
              input: 'next' of each 'struct s' is null or points to one 'struct s', and accesses beyond a chain of 3 structures are not decided
              input: 'name' of each 'struct s' points to a string
            struct s { struct hidden *rest; int (*get)(void); }; void f(struct s *p) {}
              input: 'p' points to one 'struct s'
              input: 'rest' of each 'struct s' is not null; accesses through it are not decided
              input: 'get' of each 'struct s' points to a function that changes nothing and returns any value
            struct s { union { int number; char *text; } as; }; void f(struct s *p) {}
              input: 'p' points to one 'struct s'
              input: 'as' of each 'struct s' consists of any bytes, so no pointer in it points to an object
            struct s { int count; long items[]; }; void f(struct s *p) {}
              input: 'p' points to one 'struct s'
              input: 'items' of each 'struct s' has 'count' elements if the structure is a separate object
            struct d { int x; }; struct c { struct d *d; }; struct b { struct c *c; }; struct a { struct b *b; }; void f(struct a *a) {}
              input: 'a' points to one 'struct a'
              input: 'b' of each 'struct a' points to one 'struct b'
              input: 'c' of each 'struct b' points to one 'struct c'
              input: 'd' of each 'struct c' at the end of a chain of 3 structures is not null; accesses through it are not decided
        "#]],
    );
}

#[test]
fn assertions_are_recognised_by_their_shape() {
    let declarations = "_Noreturn void fail(const char *, int); _Noreturn void raise_error(int); \
                        int is_valid(const int *); int update(int *);";
    let definitions = [
        "int f(int n) { n > 0 ? (void)0 : __assert_fail(\"\", \"\", 1, \"\"); return n; }",
        "int f(int n) { (void)(n > 0 || (__assert_func(\"\", 1, \"\", \"\"), 0)); return n; }",
        "int f(int n) { do { if (!(n > 0)) { fail(\"a.c\", 1); } } while (0); return n; }",
        "int f(int n) { if (n < 0) abort(); return n; }",
        "int f(int n) { if (n < 0) raise_error(1); return n; }",
        "int f(int n) { __CPROVER_assert(n > 0, \"\"); return n; }",
        "int f(int *p) { assert(is_valid(p)); assert(update(p)); assert(*p); return *p; }",
    ];
    check(
        declarations,
        &definitions,
        expect![[r#"
        int f(int n) { n > 0 ? (void)0 : __assert_fail("", "", 1, ""); return n; }
          precondition: 'n > 0', which 'f' asserts
        int f(int n) { (void)(n > 0 || (__assert_func("", 1, "", ""), 0)); return n; }
          precondition: 'n > 0', which 'f' asserts
        int f(int n) { do { if (!(n > 0)) { fail("a.c", 1); } } while (0); return n; }
          precondition: 'n > 0', which 'f' asserts
        int f(int n) { if (n < 0) abort(); return n; }
          precondition: '!(n < 0)', which 'f' asserts
        int f(int n) { if (n < 0) raise_error(1); return n; }
        int f(int n) { __CPROVER_assert(n > 0, ""); return n; }
        int f(int *p) { assert(is_valid(p)); assert(update(p)); assert(*p); return *p; }
          input: 'p' points to one 'int'
          precondition: 'is_valid(p)', which 'f' asserts
    "#]],
    );
}

#[test]
fn the_text_is_readable() {
    let text = "int f(const char *data, int size, long *sum) { assert(size > 1); return *data; }";
    let bounds = Bounds { max_length: Some(64), ..Bounds::default() };
    expect![[r#"
        typedef unsigned long size_t;
        char __VERIFIER_nondet_char(void);
        int __VERIFIER_nondet_int(void);
        long long __VERIFIER_nondet_longlong(void);
        void *malloc(size_t);
        void __VERIFIER_assume(int);

        void cpa_harness(void) {
          size_t i;

          int size = __VERIFIER_nondet_int();
          __VERIFIER_assume(size >= 0 && size <= 64);

          char *data = malloc((size_t)size);
          __VERIFIER_assume(data != 0);
          for (i = 0; i < (size_t)size; i++) {
            data[i] = __VERIFIER_nondet_char();
          }

          long *sum = malloc(sizeof *sum);
          __VERIFIER_assume(sum != 0);
          *sum = __VERIFIER_nondet_longlong();

          __VERIFIER_assume(size > 1);
          f(data, size, sum);
        }
    "#]]
    .assert_eq(&harness(&[text], bounds).unwrap().text);
}

#[test]
fn the_prevailing_definition_gets_the_harness() {
    let [internal, weak, strong] =
        ["static", "__attribute__((weak))", ""].map(|word| format!("{word} void f(int *p) {{}}"));
    let unit = |texts: &[&str]| harness(texts, Bounds::default()).map(|harness| harness.unit);
    assert_eq!(unit(&["void f(int *);", &internal, &weak, &strong]), Some(3));
    assert_eq!(unit(&["void g(void) { f(0); }", &internal]), Some(1));
    assert_eq!(unit(&["struct { int a; } f(int *p) {}"]), Some(0));
    assert_eq!(unit(&[&internal, &internal]), None);
    assert_eq!(unit(&["void f(void) {}"]), None);
}
