// SPDX-License-Identifier: Apache-2.0
//! Exploration, by number of variables, and refinement, by path length.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::hint::black_box;
use std::rc::Rc;
use std::sync::Arc;

use cfa::{NodeId, Options, Program, Property, Source};
use cpa_core::cpa_algorithm::at_target;
use cpa_core::{
    CallstackCpa, Composite, Cx, Exploration, Handle, LocationCpa, Refinement, Refiner, Remerge,
    ReversePostOrder, Status, run,
};
use cpa_value::{Precision, ValueCpa, ValueRefiner, ValueTracker, ValueTransfer};
use criterion::{BenchmarkId, Criterion};

/// The source of a C program whose loop increments one of `counters` variables per iteration.
/// `others` further variables stay constant.
fn counters(counters: usize, others: usize) -> String {
    let mut text = String::from("int input(void); void reach_error(void);\nint main(void) {\n");
    for at in 0..counters + others {
        writeln!(text, "  int x{at} = {at};").unwrap();
    }
    text.push_str("  while (1) { int i = input();\n");
    for at in 0..counters {
        writeln!(text, "    if (i == {at}) x{at} = (x{at} + 1) % 7;").unwrap();
    }
    text + "    if (x0 > 7) reach_error(); }\n}\n"
}

/// The source of a C program with `branches` branches that are irrelevant to its unreachable error.
fn path(branches: usize) -> String {
    let mut text =
        String::from("void reach_error(void);\nint main(void) {\n  int guard = 1, n = 0, k = 3;\n");
    for at in 0..branches {
        writeln!(
            text,
            "  n = n + k; if (n != {}) return 0; int a{at} = n * {at}; k = k;",
            3 * (at + 1)
        )
        .unwrap();
    }
    text + "  if (guard == 0) reach_error(); return 0;\n}\n"
}

struct Analysis {
    composite: Composite,
    exploration: Exploration,
    value: Handle<ValueCpa>,
    transfer: Rc<ValueTransfer>,
}

impl Analysis {
    fn new(program: &Arc<Program>, targets: &BTreeSet<NodeId>, initial: Precision) -> Self {
        let transfer = Rc::new(ValueTransfer::new(Arc::clone(program)));
        let mut composite = Composite::new(Arc::clone(program));
        composite.add(LocationCpa::new(Arc::clone(program), targets.clone()).towards_targets());
        composite.add(CallstackCpa::new(Arc::clone(program)));
        let value = composite.add(ValueCpa::new(Rc::clone(&transfer), initial));
        let exploration =
            Exploration::new(Box::new(ReversePostOrder::callstack_first()), Remerge::Keep);
        Self { composite, exploration, value, transfer }
    }

    fn run(&mut self) -> Status {
        run(&mut Cx::unlimited(), &mut self.composite, &mut self.exploration, &mut at_target, None)
            .expect("there is no limit")
    }
}

fn load(text: String) -> (Arc<Program>, BTreeSet<NodeId>) {
    let source = Source { name: "bench.c".into(), text };
    let program = Arc::new(cfa_c::load(&[source], &Options::default()).unwrap());
    let targets = program.targets(&Property::default_errors());
    (program, targets)
}

fn main() {
    let mut criterion = Criterion::default().configure_from_args();
    let mut group = criterion.benchmark_group("values");
    group.sample_size(20);
    for others in [0, 200] {
        let (program, targets) = load(counters(4, others));
        let id = BenchmarkId::new("exploration", 4 + others);
        group.bench_function(id, |bench| {
            bench.iter(|| {
                let mut analysis = Analysis::new(&program, &targets, Precision::Full);
                black_box(analysis.run());
                analysis.exploration
            });
        });
    }
    for branches in [20, 200] {
        let (program, targets) = load(path(branches));
        let mut analysis = Analysis::new(&program, &targets, Precision::Everywhere(Rc::default()));
        let Status::Target(target) = analysis.run() else {
            panic!("without values the error is reached")
        };
        let arg = analysis.exploration.arg();
        group.bench_function(BenchmarkId::new("refinement", branches), |bench| {
            bench.iter(|| {
                let transfer = Rc::clone(&analysis.transfer);
                let tracker = ValueTracker::new(analysis.value, Rc::clone(&transfer));
                let mut refiner = ValueRefiner::new(transfer, Box::new(tracker));
                let answer =
                    refiner.refine(&mut Cx::unlimited(), arg, target).expect("there is no limit");
                assert!(matches!(answer, Refinement::Spurious { .. }));
                answer
            });
        });
    }
    group.finish();
    criterion.final_summary();
}
