// SPDX-License-Identifier: Apache-2.0
//! What the passes take from the floor, and in which order they follow it.

use std::sync::Arc;

use algo_absint::{AbstractInterpreter, Analyser, Extent, HeadStart, PassResult, Wanted};
use cfa::{Category, Options, Property};
use cpa_core::{Cx, Engine, Facts};
use cpa_memory::MemoryDomain;
use cpa_pointsto::PointsTo;
use steps::Steps;

use crate::{HEADER, load_module};

/// The extent of the floor and of the first two passes over `text`, each with whether an alarm is left.
fn passes(text: &str, head_start: Option<Steps>) -> Vec<(Option<Extent>, bool)> {
    let head_start =
        head_start.map(|steps| HeadStart { floor_steps: Steps::new(0)..Steps::MAX, steps });
    let results = first_results(text, Wanted { head_start, ..Wanted::default() });
    results.iter().map(|it| (it.extent, !it.alarms.is_empty())).collect()
}

fn first_results(text: &str, wanted: Wanted) -> Vec<Arc<PassResult>> {
    let faults = Property::of(&Category::DEFAULT).faults;
    let loaded = load_module(&format!("{HEADER}{text}"), &Options { faults, ..Options::default() });
    let domain = MemoryDomain::of(loaded.checked());
    let floor = PointsTo::of(loaded.checked(), domain.tables());
    let analyser = Analyser::with_domain(domain).refining_copies(None);
    let wanted = Wanted { all_passes: true, ..wanted };
    let mut engine = AbstractInterpreter::new(analyser, 0, wanted).with_floor(floor);
    let facts = Facts::default();
    engine.share(&facts);
    engine.run(&mut Cx::unlimited());
    facts.results::<PassResult>().take(3).collect()
}

/// The floor knows no relations, and the modular pass knows nothing about memory. So `fill` is proved
/// only by both together. The three arguments are for the range of a global variable, for the size of a
/// buffer in a structure, and for the result of a call.
fn program(count: &str, size: &str, limit: &str) -> String {
    let long_body = "if (__VERIFIER_nondet_int()) calls = 1;".repeat(60);
    format!(
        "void *calloc(unsigned long, unsigned long);
        struct list {{ unsigned length; char *items; }} list;
        unsigned count; char table[16]; volatile int calls;
        unsigned limit(void) {{ {long_body} return __VERIFIER_nondet_uint() % {limit}; }}
        void fill(void) {{
            {long_body}
            char *items = list.items;
            for (unsigned i = 0, n = count; i < n; i++) table[n - i - 1] = 0;
            for (unsigned i = 0, n = list.length; i < n; i++) if (items) items[n - i - 1] = 0;
            for (unsigned i = 0, n = limit(); i < n; i++) table[n - i - 1] = 0;
        }}
        int main(void) {{
            count = __VERIFIER_nondet_uint() % {count};
            list.length = __VERIFIER_nondet_uint() % 17;
            list.items = calloc({size}, 1);
            fill();
            fill();
            return table[0] + calls;
        }}"
    )
}

#[test]
fn the_modular_pass_starts_from_the_values_of_the_floor() {
    let has_alarms = |text: String| passes(&text, None)[..2].iter().map(|it| it.1).collect();
    let proved: Vec<bool> = has_alarms(program("17", "16", "17"));
    assert_eq!(proved, [true, false]);
    for faulty in [program("18", "16", "17"), program("17", "15", "17"), program("17", "16", "18")]
    {
        assert_eq!(has_alarms(faulty), [true, true]);
    }
}

#[test]
fn a_call_keeps_the_global_variables_that_it_does_not_write() {
    let long_body = "if (__VERIFIER_nondet_int()) calls = 1;".repeat(60);
    let has_alarms = |effect: &str| {
        let text = format!(
            "void *calloc(unsigned long, unsigned long);
            unsigned size; volatile int calls;
            void note(void) {{ {long_body} {effect} }}
            int main(void) {{
                size = __VERIFIER_nondet_uint() % 100;
                unsigned index = __VERIFIER_nondet_uint();
                char *block = calloc(size, 1);
                note();
                if (block && index < size) block[size - 1 - index] = 0;
            }}"
        );
        Vec::from_iter(passes(&text, None)[..2].iter().map(|it| it.1))
    };
    assert_eq!(has_alarms(""), [true, false]);
    assert_eq!(has_alarms("size = 50;"), [true, true]);
}

/// A program whose fault needs several rounds of a fixpoint, so that a pass that did not go on would miss it.
fn late_fault() -> String {
    let long_body = "if (__VERIFIER_nondet_int()) calls = 1;".repeat(60);
    format!(
        "unsigned a, b, c; volatile int calls; char table[4];
        void shift(void) {{ {long_body} a = b; b = c; c = 4; }}
        int main(void) {{
            while (__VERIFIER_nondet_int()) shift();
            return table[a] + calls;
        }}"
    )
}

#[test]
fn a_fixpoint_that_exceeds_its_head_start_pauses_for_the_modular_pass() {
    let text = &late_fault();
    let (modular, whole) = (Some(Extent::Modular), Some(Extent::Whole));
    assert_eq!(passes(text, Some(Steps::giga(1))), [(None, true), (whole, true), (modular, true)]);
    assert_eq!(passes(text, Some(Steps::new(1))), [(None, true), (modular, true), (whole, true)]);
}

#[test]
fn a_long_floor_pauses_for_a_modular_pass_and_then_proves_as_much() {
    let alarms = |floor_pause| {
        let wanted = Wanted { floor_pause, ..Wanted::default() };
        let results = first_results(&late_fault(), wanted);
        Vec::from_iter(results.iter().map(|it| (it.is_stand_in(), it.alarms.len())))
    };
    let (straight, paused) = (alarms(None), alarms(Some(Steps::new(1))));
    assert!(paused[0].0 && paused[0].1 > 0, "{paused:?}");
    assert_eq!(paused[1..], straight[..2]);
}
