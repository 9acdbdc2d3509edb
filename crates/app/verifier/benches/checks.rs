// SPDX-License-Identifier: Apache-2.0
//! Loading and proving one function with 100, 1,000 and 10,000 easy checks.

use std::sync::Arc;

use cfa::{Category, Options, Property, Source};
use cfa_c::Loaded;
use cpa_core::{CancelToken, Check, Verdict};
use criterion::{BenchmarkId, Criterion, Throughput};
use verifier::{Config, Verifier};

/// Generates a safe C program with about `checks` checks. Each of its statements has five: two
/// subscripts, a sum, a difference and a division.
fn source(checks: usize) -> Source {
    let block = |k| format!("i = input(); if (0 <= i && i < 16) a[i] = a[15 - i] / (i + {k});\n");
    let body: String = (1..=checks / 5).map(block).collect();
    let text = format!("int input(void); unsigned a[16]; int main(void) {{ int i;\n{body} }}");
    Source { name: "checks.c".into(), text }
}

fn easy_checks(criterion: &mut Criterion) {
    let property = Property::of(&Category::DEFAULT);
    let options = Options { faults: property.faults.clone(), ..Options::default() };
    let verifier = Verifier::new(Config::preset("default").unwrap());
    let mut group = criterion.benchmark_group("easy checks");
    for count in [100, 1_000, 10_000] {
        let sources = [source(count)];
        group.sample_size(10).throughput(Throughput::Elements(count as u64));
        group.bench_function(BenchmarkId::new("verify", count), |bencher| {
            bencher.iter(|| {
                let program = Arc::new(cfa_c::load(&sources, &options).unwrap());
                let checks = Check::all(&program.checked, &property);
                let result =
                    verifier.verify(&Loaded::from(&program), &checks, &CancelToken::new()).unwrap();
                assert_eq!((checks.len(), result.outcome.verdict()), (count, &Verdict::True));
            })
        });
    }
}

fn main() {
    let mut criterion = Criterion::default().configure_from_args();
    easy_checks(&mut criterion);
    criterion.final_summary();
}
