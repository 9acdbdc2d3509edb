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
    let store = Arc::new(FixpointStore::empty(&old.checked));
    let before = pass(&old, &store);
    let stored = serde_json::to_string(&store.fixpoints()).unwrap();
    let edit = Correspondence::between(&Outline::of(&old.checked), &Outline::of(&new.checked));
    let store =
        FixpointStore::of_earlier(&new.checked, edit, serde_json::from_str(&stored).unwrap());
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
