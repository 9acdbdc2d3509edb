// SPDX-License-Identifier: Apache-2.0
//! Zonotopes on cascaded digital filters, and branch and bound on a polynomial.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::sync::Arc;

use algo_floats::{IntervalProver, Strategy};
use cfa::{NodeId, Program, Property, Source};
use cpa_core::{Cx, Engine, Verdict};
use cpa_interval::BranchAndBound;
use criterion::{BenchmarkId, Criterion};

fn load(body: &str) -> (Arc<Program>, BTreeSet<NodeId>) {
    let text = format!(
        "extern int input(void); extern double real(void); void reach_error(void);\n{body}"
    );
    let source = Source { name: "bench.c".into(), text };
    let program = Arc::new(cfa_c::load(&[source], &cfa::Options::default()).unwrap());
    let targets = program.targets(&Property::default_errors());
    (program, targets)
}

/// The source of a C program that asserts that a polynomial with the minimum `gap` is not negative.
fn polynomial(gap: f64) -> String {
    format!(
        "int main(void) {{ double x = real(); if (!(x >= -2.0 && x <= 2.0)) return 0;
         double y = x * x * x * x - 2.0 * x * x + 1.0 + {gap}; if (y < 0.0) reach_error(); return 0; }}"
    )
}

/// The source of a C program that runs `count` second-order filters in series, and asserts a bound
/// on the output of the first.
fn filters(count: usize) -> String {
    let mut text = String::from("int main(void) { double x");
    for at in 0..count {
        write!(text, ", y{at} = 0.0, z{at} = 0.0, t{at}").unwrap();
    }
    text += "; while (1) { x = real(); if (!(x >= -1.0 && x <= 1.0)) return 0; ";
    for at in 0..count {
        write!(
            text,
            "t{at} = x + 0.9 * y{at} - 0.4 * z{at}; z{at} = y{at}; y{at} = t{at}; x = 0.2 * y{at}; "
        )
        .unwrap();
    }
    text + "if (!(y0 <= 10.0)) reach_error(); } }"
}

fn prove(mut engine: impl Engine) {
    assert_eq!(*engine.run(&mut Cx::unlimited()).verdict(), Verdict::True);
}

fn main() {
    let mut criterion = Criterion::default().configure_from_args();
    let mut group = criterion.benchmark_group("intervals");
    group.sample_size(10);
    for count in [1, 4] {
        let (program, targets) = load(&filters(count));
        let strategies = [24, 96].map(Strategy::Zonotopes);
        group.bench_function(BenchmarkId::new("zonotopes", count), |bench| {
            bench.iter(|| {
                prove(
                    IntervalProver::new(program.clone(), targets.clone())
                        .with_strategies(&strategies),
                )
            });
        });
    }
    for gap in [0.1, 0.001] {
        let (program, targets) = load(&polynomial(gap));
        group.bench_function(BenchmarkId::new("branch and bound", gap), |bench| {
            bench.iter(|| prove(BranchAndBound::new(program.clone(), targets.clone(), 1 << 26)));
        });
    }
    group.finish();
    criterion.final_summary();
}
