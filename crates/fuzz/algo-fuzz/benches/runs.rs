// SPDX-License-Identifier: Apache-2.0
//! Throughput of fuzzing, by number of runs.

use std::collections::BTreeSet;
use std::sync::Arc;

use algo_fuzz::{Fuzzer, FuzzerOptions};
use cfa::{NodeId, Program, Property, Source};
use cpa_core::{Cx, Engine};
use criterion::{BenchmarkId, Criterion};

fn load(body: &str) -> (Arc<Program>, BTreeSet<NodeId>) {
    let text = format!(
        "extern int input(void); extern double real(void); void reach_error(void);\n{body}"
    );
    let source = Source { name: "bench.c".into(), text };
    let program =
        Arc::new(cfa_c::load(&[source], &cfa::Options::default()).expect("it is a program"));
    let targets = program.targets(&Property::default_errors());
    (program, targets)
}

/// A C program whose error requires an input sequence that is too long to guess.
const LOCK: &str = "int main(void) { int right = 0; for (int i = 0; i < 40; i++) {
    int x = input(); if (x == 3 * i + 1000) right++; else if (x < 0) break; } if (right == 40) reach_error(); return 0; }";

fn main() {
    let mut criterion = Criterion::default().configure_from_args();
    let mut group = criterion.benchmark_group("runs");
    group.sample_size(10);
    let (program, targets) = load(LOCK);
    for max_runs in [1_000, 10_000] {
        group.bench_function(BenchmarkId::new("fuzzing", max_runs), |bench| {
            bench.iter(|| {
                let options = FuzzerOptions { max_runs, ..FuzzerOptions::default() };
                let mut fuzzer = Fuzzer::new(Arc::clone(&program), targets.clone(), options);
                fuzzer.run(&mut Cx::unlimited())
            });
        });
    }
    group.finish();
    criterion.final_summary();
}
