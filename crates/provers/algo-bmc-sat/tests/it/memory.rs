// SPDX-License-Identifier: Apache-2.0
//! Copies that are too long to be unrolled, and pointers that the program computes from integers.

use cpa_core::Verdict;

use crate::search;

const DECLARATIONS: &str = "
    unsigned nondet_uint(void);
    void *memcpy(void *, const void *, unsigned), *memmove(void *, const void *, unsigned);
    extern char a[4096], b[4096];
    void copy(char *to, char *from, unsigned n) { for (unsigned i = 0; i < n; i++) to[i] = from[i]; }";

#[test]
fn a_copy_is_one_step_whoever_wrote_its_loop() {
    for (copy, to) in
        [("memcpy(b, a, n)", "b"), ("copy(b, a, n)", "b"), ("memmove(a + 1, a, n)", "(a + 1)")]
    {
        let body = |copied: &str| {
            format!(
                "unsigned n = nondet_uint() % 4000, i = nondet_uint() % 4000; char old = a[i]; {copy};
                if ({copied} && {to}[i] != old) reach_error();"
            )
        };
        let proof = search(0, DECLARATIONS, &body("i < n"));
        assert_eq!(proof.verdict, Verdict::True, "{copy}");
        assert_eq!(proof.count("Number of unrollings"), 1, "{copy}");
        let bug = search(0, DECLARATIONS, &body("i <= n"));
        assert!(matches!(bug.verdict, Verdict::False(_)), "{copy}");
    }
}

#[test]
fn a_pointer_that_is_aligned_as_an_integer_keeps_its_object() {
    let queries = |start: &str| {
        let body = format!(
            "char *p = {start}; unsigned n = 0;
            for (int i = 0; i < 6; i++) if (text[i] != 'x') p[n++] = text[i];
            for (unsigned i = 0; i < n; i++) if (p[i] == 'x') reach_error();"
        );
        let proof = search(6, "char pool[64] __attribute__((aligned(8)));", &body);
        assert_eq!(proof.verdict, Verdict::True);
        proof.count("Number of SAT queries")
    };
    assert_eq!(queries("(char *)(((unsigned)pool + 11) & ~7u)"), queries("pool + 8"));
}
