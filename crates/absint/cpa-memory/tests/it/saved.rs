// SPDX-License-Identifier: Apache-2.0
//! Passes that start from the fixpoint of another version of their program.

use std::collections::BTreeSet;
use std::sync::Arc;

use algo_absint::{Analyser, FixpointStore, PRECISE, Precision};
use cfa_analysis::outline::{Correspondence, Outline};
use cpa_core::Cx;
use cpa_memory::MemoryDomain;

use crate::{lines_left_by, load};

/// The source lines that a pass leaves open, and the number of steps that it takes.
pub(crate) struct Effect {
    pub(crate) open: BTreeSet<u32>,
    steps: u64,
}

/// The results of a pass over `old`, and of a pass over `new` that starts from the saved fixpoint
/// of `old`.
pub(crate) fn before_and_after(old: &str, new: &str) -> [Effect; 2] {
    let [(old, _), (new, _)] = [old, new].map(load);
    let pass = |program: &cfa::Program, store: &Arc<FixpointStore<MemoryDomain>>| {
        let domain = MemoryDomain::of(&program.checked);
        let mut analyser = Analyser::with_domain(domain).with_store(Some(store.clone()));
        analyser.refine(&Cx::unlimited(), Precision { inlined: 0, ..PRECISE }).unwrap();
        Effect { open: lines_left_by(program, &analyser), steps: analyser.steps() }
    };
    let outlines = [&old, &new].map(|program| Arc::new(Outline::of(&program.checked)));
    let store = Arc::new(FixpointStore::empty(&old.checked, &outlines[0]));
    let before = pass(&old, &store);
    let stored = serde_json::to_string(&store.fixpoints()).unwrap();
    let edit = Correspondence::between(&outlines[0], &outlines[1]);
    let store = FixpointStore::of_earlier(
        &new.checked,
        &outlines[1],
        edit,
        serde_json::from_str(&stored).unwrap(),
    );
    [before, pass(&new, &Arc::new(store))]
}

#[test]
fn an_edit_that_renumbers_all_needs_a_fraction_of_the_steps() {
    let text = "@ struct buffer { char *bytes; size_t length, capacity; } all; int count;
        void grow(struct buffer *b) {
          size_t capacity = b->capacity < 999 ? 2 * b->capacity + 8 : (exit(1), 0);
          char *bytes = realloc(b->bytes, capacity);
          if (!bytes) exit(1);
          b->bytes = bytes; b->capacity = capacity;
        }
        void add(struct buffer *b) { if (b->length == b->capacity) grow(b); b->bytes[b->length++] = 1; }
        void tally(void) { if (count < 9) count++; }
        int main(void) { while (nondet_int()) { add(&all); tally(); } $ }";
    let old = text.replace(['@', '$'], "");
    let added = "int first; char more[4]; void added(int at) { more[at] = first; }";
    let [before, after] =
        before_and_after(&old, &text.replace('@', added).replace('$', "added(1);"));
    assert_eq!(after.open, before.open);
    assert!(2 * after.steps < before.steps, "{} of {}", after.steps, before.steps);
}

#[test]
fn a_function_that_is_no_longer_called_has_no_alarm() {
    let text = "int table[4];
        void set(int at) { table[at] = 1; }
        int never;
        int main(void) { if (@) set(nondet_int()); }";
    let [before, after] =
        before_and_after(&text.replace('@', "nondet_int()"), &text.replace('@', "never"));
    assert_eq!((before.open, after.open), ([2].into(), [].into()));
}

#[test]
fn only_the_edited_function_is_analysed() {
    let text = "int table[64], total;
        void fill(int count) { for (int i = 0; i < count; i++) for (int j = i; j < 64; j++) table[j] = i; }
        void risky(int at) { table[at] = 1; }
        void edited(void) { int unused = @; }
        int main(void) { while (nondet_int()) { fill(nondet_int()); risky(nondet_int()); edited(); } }";
    let old = text.replace('@', "1");
    let [before, unchanged] = before_and_after(&old, &format!("\n{old}"));
    assert_eq!((before.open, unchanged.open, unchanged.steps), ([3].into(), [4].into(), 0));
    let [_, edited] = before_and_after(&old, &text.replace('@', "2"));
    assert_eq!(edited.open, [3].into());
    assert!((1..10).contains(&edited.steps), "{} steps", edited.steps);
}

/// In each program, an edit elsewhere breaks the first line.
#[test]
fn an_edit_reaches_unchanged_code() {
    let programs = [
        ("int at; void use(void) { table[at] = 1; }", "void set(void) { at = @; }", "3", "4"),
        (
            "extern int at[1]; void use(void) { table[*at] = 1; }",
            "int at[1] = {@}; void set(void) {}",
            "3",
            "4",
        ),
        (
            "extern const char at[400]; void use(void) { table[at[nondet_int() & 1]] = 1; }",
            "const char at[400] = {[0 ... 399] = @}; void set(void) {}",
            "3",
            "4",
        ),
        (
            "int get(void); void use(void) { table[get()] = 1; }",
            "int get(void) { return @; } void set(void) {}",
            "3",
            "4",
        ),
        (
            "void put(int at) { table[at] = 1; }",
            "void use(void) { put(@); } void set(void) {}",
            "3",
            "4",
        ),
        (
            "int *p; void use(void) { if (p) *p = 1; }",
            "void set(void) { p = malloc(4); @ }",
            "",
            "free(p);",
        ),
        (
            "int *p; void use(void) { if (p) *p = 1; }",
            "void set(void) { p = malloc(@); }",
            "4",
            "3",
        ),
        (
            "int *p; void use(void) { *p = 1; }",
            "void set(void) { @ p = table; }",
            "",
            "if (nondet_int())",
        ),
        (
            "int flag; void use(void) { if (flag) table[4] = 1; }",
            "void set(void) { flag = @; }",
            "0",
            "1",
        ),
        (
            "char text[4]; void use(void) { for (char *p = text; *p; p++) {} }",
            "void set(void) { for (int i = 0; i < @; i++) text[i] = 1; }",
            "3",
            "4",
        ),
    ];
    for (broken, edited, safe, faulty) in programs {
        let text = format!("int table[4]; {broken}\n{edited}\nint main(void) {{ set(); use(); }}");
        let [before, after] =
            before_and_after(&text.replace('@', safe), &text.replace('@', faulty));
        assert_eq!((before.open, after.open), ([].into(), [1].into()), "{text}");
    }
}
