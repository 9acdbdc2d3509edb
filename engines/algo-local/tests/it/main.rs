// SPDX-License-Identifier: Apache-2.0
//! Local proofs of what abstract interpretation leaves open, and of nothing that may fail.

use std::collections::BTreeSet;
use std::sync::Arc;

use algo_absint::{Analyser, PRECISIONS};
use algo_bmc_sat::SatBmc;
use algo_local::Prover;
use cfa::{Category, MachineModel, Options, Property, Source};
use cpa_core::Cx;

const PRELUDE: &str = "unsigned any(void); void *malloc(unsigned long); void reach_error(void); \
    void *memset(void *, int, unsigned long); int table[16];";

/// Requires that the lines with `// open` are those that stay open, and that a line with `// local`
/// is proved only locally.
#[track_caller]
fn check(body: &str) {
    let mut property = Property::of(&Category::DEFAULT);
    property.calls.extend(Property::default_errors().calls);
    let options = Options {
        machine: MachineModel::LP64,
        faults: property.faults.clone(),
        ..Options::default()
    };
    let text = format!("{PRELUDE}{body}");
    let source = Source { name: "a.c".into(), text: text.clone() };
    let (cx, program) = (Cx::unlimited(), Arc::new(cfa_c::load(&[source], &options).unwrap()));
    let mut analyser = Analyser::new(&program).unwrap();
    PRECISIONS[..3].iter().for_each(|&precision| analyser.refine(&cx, precision).unwrap());
    let (feasible, checks) = (analyser.feasible(), cpa_core::Check::all(&program, &property));
    let mut alarms = program.targets(&property);
    alarms.retain(|&target| feasible.reaches(&program, target));
    let prover = Prover {
        program: &program,
        feasible: &feasible,
        hints: Some(analyser.hints()),
        self_check: None,
        engine: &|local, targets| Box::new(SatBmc::new(local, targets)),
    };
    let open = &alarms - &prover.prove(&cx, &alarms);
    let lines = |targets: &BTreeSet<_>| {
        let checks =
            checks.iter().filter(|check| check.targets.iter().any(|it| targets.contains(it)));
        BTreeSet::from_iter(checks.map(|check| program.location(check.span).line as usize))
    };
    let marked = |mark: &str| {
        let lines = (1..).zip(text.lines()).filter(|(_, line)| line.ends_with(mark));
        BTreeSet::from_iter(lines.map(|(number, _)| number))
    };
    assert_eq!(lines(&open), marked("// open"));
    assert_eq!(&lines(&alarms) - &lines(&open), marked("// local"));
}

#[test]
fn bit_operations_are_exact() {
    check(
        "int main(void) {
            unsigned x = any(), low = x & -x;
            if (low & (low - 1)) reach_error(); // local
            if (x & (x - 1)) reach_error(); // open
            return table[(x ^ 5) - (x & ~15u)]; // local
        }",
    );
}

#[test]
fn a_member_that_is_read_twice_has_one_value_until_it_may_be_written() {
    check(
        "struct s { unsigned a, b; } all[100];
        int main(void) {
            for (int i = 0; i < 100; i++) all[i].a = any();
            struct s *p = all + any() % 100, *q = all + any() % 100;
            if ((p->a ^ 3) > 15) return 0;
            p->b = 99;
            table[p->a] = 1; // local
            q->a = 99;
            return table[p->a]; // open
        }",
    );
}

#[test]
fn invariants_relate_an_index_to_the_size_of_a_buffer() {
    check(
        "int main(void) {
            unsigned n = any() % 1000;
            char *p = malloc(n);
            for (unsigned i = 0; i < n; i++) {
                p[i ^ (i & any())] = 0; // local
                memset(p, 0, i ^ (i & any())); // local
                p[i | 1] = 0; // open
            }
        }",
    );
}

#[test]
fn a_counterexample_adds_the_callers() {
    let program = |argument: &str, mark: &str| {
        format!(
            "void set(unsigned x, unsigned y) {{
                if (x & y) reach_error(); // {mark}
            }}
            void forward(unsigned x, unsigned y) {{ set(x, y); }}
            int main(void) {{ unsigned x = any(); set(x & 1, x & 2); forward(x, {argument}); }}"
        )
    };
    check(&program("~x", "local"));
    check(&program("-x", "open"));
}

#[test]
fn a_loop_may_change_what_it_writes() {
    check(
        "unsigned global;
        void change(void) { if (any()) global = any(); for (int i = 0; i < 9; i++) if (any()) change(); }
        int main(void) {
            unsigned x = any(), y = ~x, z = ~x;
            global = ~x;
            for (int i = 0; i < 3; i++) {
                if (x & y) reach_error(); // local
                if (i == 1) z = any();
                if (i == 2) change();
            }
            if (any() && (x & z)) reach_error(); // open
            if (x & global) reach_error(); // open
        }",
    );
}

#[test]
fn a_loop_with_two_entries_is_covered() {
    check(
        "int main(void) {
            unsigned x = any(), y = ~x, n = 0;
            if (any()) goto second;
        first:
            if (n == 2 && (x & y)) reach_error(); // open
        second:
            if (n++ == 1) y = x;
            if (n < 3) goto first;
        }",
    );
}
