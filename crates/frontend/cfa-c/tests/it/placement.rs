// SPDX-License-Identifier: Apache-2.0
//! Placement-dependent values are nondeterministic; placement-independent ones are exact.

use cfa::{HavocOrigin, MachineModel, Op};

use crate::memory::run_depends_on_placement;

const ORDER: &str = "order of addresses of different objects";
const DISTANCE: &str = "distance of different objects";
const PLACEMENT: &str = "exact in the reference placement";
const BITS: &str = "bits of an address";

/// Describes the placement-dependent values of a program.
fn dependences(text: &str, machine: MachineModel) -> Vec<String> {
    let program = crate::try_load(text, machine).expect("it loads");
    let origins = program.edges.iter().filter_map(|edge| match &edge.op {
        Op::Havoc { origin: HavocOrigin::Unmodelled { what }, .. } => Some(what.to_string()),
        Op::Havoc { origin: HavocOrigin::Placement, .. } => Some(PLACEMENT.to_owned()),
        _ => None,
    });
    origins.collect()
}

/// Checks the kinds of placement dependence of each statement under both data models.
fn check(statements: &[&str], expect: &[&str]) {
    check_models(statements, expect, expect);
}

fn check_models(statements: &[&str], ilp32: &[&str], lp64: &[&str]) {
    let mut mismatches = Vec::new();
    for statement in statements {
        let text = format!(
            "typedef unsigned long U; void *malloc(U); int nondet_int(void); int a[9], b[9]; char c[40]; double d;
             struct node {{ struct node *next; int data; }} *list;
             int use(int *p, int *q) {{ return *p < *q; }}
             int main(void) {{ int n = nondet_int(), x = 0; int *p = a, *q = b, *r = malloc(40), *s;
               a[n] = 1; b[n] = 2; c[n] = 3; d = 1; *r = 4; {statement}; return x; }}"
        );
        for (machine, expect) in [(MachineModel::ILP32, ilp32), (MachineModel::LP64, lp64)] {
            let mut kinds = dependences(&text, machine);
            kinds.sort();
            kinds.dedup();
            if kinds != expect {
                mismatches.push(format!("{statement} on {machine}: {kinds:?}"));
            }
        }
    }
    assert!(mismatches.is_empty(), "{mismatches:#?}");
}

#[test]
fn order_of_different_objects() {
    check(&["x = (U)p < 1000000", "x = p < (int *)n"], &[BITS]);
    check(
        &[
            "x = a < b",
            "x = (U)p + 1000 < (U)q",
            "x = &a[n] <= &b[1]",
            "if (p < q) x = 1",
            "while (p > r) x++",
            "s = n ? p : q; x = s < r",
            // Two nodes of a list, which have the same class.
            "for (n = 0; n < 2; n++) { struct node *m = malloc(16); m->next = list; list = m; } x = list < list->next",
            "s = 0; while (n--) { q = malloc(8); x |= q < s; s = q; }",
        ],
        &[ORDER],
    );
}

#[test]
fn distances_of_different_objects() {
    check(&["x = a - b", "x = p - q", "x = (U)p - (U)r", "x = &a[n] - b"], &[DISTANCE]);
}

#[test]
fn bits_of_addresses() {
    // Under LP64 the assignment to `int` also truncates.
    check_models(&["x = (U)r >> 4", "x = (U)p * 31"], &[BITS], &[BITS, PLACEMENT]);
    check(&["x = ((U)(c + n) & 5) != 0", "d = (U)p"], &[BITS]);
    // A test of alignment has its value in one placement, and either in the others.
    check(&["x = ((U)(c + n) & 3) != 0"], &[PLACEMENT]);
}

#[test]
fn placement_independent_values() {
    check(
        &[
            "x = p == q || p != r",
            "x = !p && r",
            "x = a + n < a + 9",
            "for (s = p; s < p + 9; s++) x += *s",
            "s = p + 9; while (s-- > a) x += *s",
            "x = &a[n] - a",
            "s = r + n; x = s - r",
            "s = r + n; x = (U)s > (U)r",
            // One of several objects, but the same one.
            "int *t = n ? a : b, *end = t + 9; while (t < end) x += *t++",
            "x = use(p, q)",
            // Alignment tests and error codes.
            "x = ((U)p & 3) == 0",
            "x = p != (int *)-1 && (U)p < (U)-4095",
        ],
        &[],
    );
}

#[test]
fn parameters_that_point_into_one_object() {
    let program = |calls: &str| {
        format!(
            "int a[9], b[9]; void sort(int *low, int *high) {{ int *p = low; while (p < high) {{ *p = 1; p++; }}
               if (low < high) {{ sort(low, p - 1); sort(p, high); }} }}
             int main(void) {{ {calls} return 0; }}"
        )
    };
    for machine in [MachineModel::ILP32, MachineModel::LP64] {
        assert_eq!(dependences(&program("sort(a, a + 8); sort(b, b + 8);"), machine), [""; 0]);
        assert_eq!(
            dependences(&program("sort(a, a + 8); sort(b, a + 8);"), machine),
            [ORDER, ORDER]
        );
    }
}

/// Comparing an integer that may hold an address with a small constant does not depend on the
/// placement of objects.
#[test]
fn numbers_among_addresses() {
    let text = "typedef unsigned long U; int a; int run(U arg) { return arg < 10; }
        int main(void) { a = 1; return run((U)&a) + run(3); }";
    assert_eq!(dependences(text, MachineModel::ILP32), [""; 0]);
}

/// The address comparison by which `memmove` chooses its direction causes no placement dependence.
#[test]
fn library_functions_compare_addresses() {
    let text = "void *memmove(void *, const void *, unsigned); char a[9], b[9];
        int main(void) { memmove(a, b, 9); return a[0]; }";
    assert_eq!(dependences(text, MachineModel::ILP32), [""; 0]);
}

/// A comparison of pointers to different objects is evaluated once per visit into a
/// placement-dependent variable, which both branches test.
#[test]
fn a_branch_that_depends_on_the_layout() {
    crate::check(
        "int a, b; int main(void) { int *p = &a, *q = &b; a = 1; b = 2; if (p < q) return *p; return *q; }",
        expect_test::expect![[r#"
            entry n0
            main(): n2 .. n11
              n0 -> n1: *(int *)536870912 = 0
              n1 -> n2: *(int *)536870944 = 0
              n2 -> n3: main::p = 536870912
              n3 -> n4: main::q = 536870944
              n4 -> n5: *(int *)536870912 = 1
              n5 -> n6: *(int *)536870944 = 2
              n6 -> n7: main::__layout = (uint8_t)(main::p < main::q)
              n7 -> n8: main::__layout = ? (order of addresses of different objects)
              n8 -> n9: [main::__layout != 0]
              n8 -> n10: [main::__layout == 0]
              n9 -> n11: main::__ret = *(int *)main::p
              n10 -> n11: main::__ret = *(int *)main::q
        "#]],
    );
}

/// Subtracting or ordering pointers does not depend on the placement if they can point into only
/// one object, but does if there may be several.
#[test]
fn the_only_object_of_its_class() {
    let program = |more: &str| {
        format!(
            "void *malloc(unsigned long); struct ring {{ char *start, *head, *end; }} ring; char *low, *high;
             unsigned nondet_uint(void); unsigned any(void) {{ return nondet_uint(); }}
             void make(unsigned n) {{ any(); ring.start = malloc(n); ring.end = ring.start + n; ring.head = ring.start; low = high = ring.start; }}
             int left(void) {{ return ring.end - ring.head; }}
             int main(void) {{ any(); make(9); ring.head++; high += any(); {more} return left() + (low < high); }}"
        )
    };
    for machine in [MachineModel::ILP32, MachineModel::LP64] {
        for text in ["", "left();", "for (int i = 0; i < 3; i++) left();"] {
            assert_eq!(dependences(&program(text), machine), [""; 0], "{text}");
        }
        for text in [
            "make(8);",
            "low = malloc(7);",
            "while (any()) make(5);",
            "if (any()) main();",
            "while (left() > 3) ring.start = malloc(6);",
        ] {
            assert_eq!(dependences(&program(text), machine), [DISTANCE, ORDER], "{text}");
        }
    }
}

#[test]
fn exact_only_in_the_reference_placement() {
    check(
        &[
            "x = (U)p > (U)q",
            "x = *(int *)((U)(c + 15) & ~15ul)",
            "s = (int *)((U)p ^ (U)q); x = *(int *)((U)s ^ (U)p)",
        ],
        &[PLACEMENT],
    );
}

#[test]
fn truncation() {
    // A remainder or a few low bits are no address, so they may be truncated.
    check(
        &[
            "x = (U)p & 3",
            "x = (U)r % 8",
            "s = (int *)((U)p | 1); x = (U)s & 1; s = (int *)((U)s & ~1ul); x = *s",
        ],
        &[],
    );
    check(&["x = (U)p & 0xff0", "x = (U)p / 16 % 64", "x = (U)p % 7"], &[BITS]);
    check(&["if ((char)(U)p) x = 1"], &[BITS]);
    check_models(&["x = (int)(U)p; x = n < 3"], &[], &[PLACEMENT]);
    check(&["x = (char)(U)p == 0"], &[BITS, PLACEMENT]);
}

#[test]
fn a_difference_is_exact_in_whichever_order_its_operands_are_resolved() {
    let text = "char b[3]; unsigned used(char **end) { return 1 + (*end - b); }
        int main(void) { char *p = b; return used(&p) == 4; }";
    for machine in [MachineModel::ILP32, MachineModel::LP64] {
        assert_eq!(dependences(text, machine), [""; 0]);
    }
}

#[test]
fn an_index_that_shares_a_field_with_addresses_stays_a_number() {
    // The flexible array folds `mask` and `key` into one field.
    let text = "typedef unsigned long U; void *calloc(U, U); U any(void);
        struct slot { void *key; U code; };
        struct table { U mask; void *owner; struct slot slots[]; };
        U index_of(struct table *t, struct slot *s) { return s - t->slots; }
        U probe(struct table *t, struct slot *s) {
            U i = index_of(t, s);
            for (;;) { U next = (i + 1) & t->mask; if (!t->slots[next].code) return i; i = next; }
        }
        void find(struct table *t, struct slot **out) { *out = &t->slots[any() & t->mask]; }
        int main(void) {
            struct table *t = calloc(1, sizeof *t + 4 * sizeof(struct slot)); struct slot *s;
            t->mask = 3; t->owner = t; find(t, &s); s->key = t;
            return probe(t, s) > 3;
        }";
    assert!(!dependences(text, MachineModel::LP64).contains(&BITS.to_owned()));
}

#[test]
fn a_counter_at_the_offset_of_another_objects_pointer_stays_a_number() {
    let text = "char b[9]; struct scanner { int lines; } s; char *p; void *context;
        int count(struct scanner *it) { return ++it->lines * 3; }
        int main(void) {
            p = b; context = &p; context = &s;
            s.lines = 0;
            char first = *p;
            return count(&s) + first;
        }";
    // Only at run time does shadow state tell the counter from the bytes of the pointer.
    let punned = text.replace("count(&s)", "count((struct scanner *)&p)");
    for machine in [MachineModel::ILP32, MachineModel::LP64] {
        assert!(dependences(text, machine).iter().all(|kind| kind == PLACEMENT));
        assert!(!run_depends_on_placement(text, machine));
        assert!(run_depends_on_placement(&punned, machine));
    }
}
