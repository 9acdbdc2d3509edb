// SPDX-License-Identifier: Apache-2.0
//! Benchmarks loop analysis, C emission and CFA augmentation, by number of loops.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::hint::black_box;

use cfa::{Options, Property, Source};
use criterion::{BenchmarkId, Criterion};
use loopabs::{Augmented, Emitter, Loops, Purpose, Strategy};

/// Generates a C program with `loops` functions, which cycle through three kinds of loop: one with
/// a closed form, a branching one, and a nest that writes an array.
fn program(loops: usize) -> String {
    let mut text = String::from("extern int input(void); void reach_error(void); int a[100];\n");
    for at in 0..loops {
        let body = match at % 3 {
            0 => "unsigned i = 0, x = n; while (i < n) { i++; x += 3; } if (x < n) reach_error();",
            1 => {
                "unsigned i = 0; while (i < n) { if (i < 50) i += 2; else i += 1; } if (i < n) reach_error();"
            }
            _ => {
                "for (unsigned i = 0; i < n; i++) { for (int k = 0; k < 100; k++) a[k] += i; if (a[i % 100] < 0) break; }"
            }
        };
        writeln!(text, "void f{at}(unsigned n) {{ {body} }}").expect("strings take everything");
    }
    text.push_str("int main(void) {\n");
    for at in 0..loops {
        writeln!(text, "  f{at}(input());").expect("strings take everything");
    }
    text + "  return 0;\n}\n"
}

fn main() {
    let mut criterion = Criterion::default().configure_from_args();
    let mut group = criterion.benchmark_group("loop abstraction");
    group.sample_size(20);
    for count in [3, 30, 300] {
        let source = Source { name: "bench.c".into(), text: program(count) };
        let options = Options { loop_sites: true, ..Options::default() };
        let program = cfa_c::load(&[source], &options).expect("it is a program");
        let targets = program.targets(&Property::default_errors());
        let loops = Loops::new(&program, &targets, Purpose::Emission);
        group.bench_function(BenchmarkId::new("strategies", count), |bench| {
            bench.iter(|| black_box(Loops::new(&program, &targets, Purpose::Emission)));
        });
        group.bench_function(BenchmarkId::new("printing", count), |bench| {
            bench.iter(|| {
                let most_abstract =
                    |site| *loops.applicable(site).last().expect("the loop itself applies");
                black_box(Emitter::new(&program, &loops, 0, most_abstract).preprocessed())
            });
        });
        let all: BTreeSet<Strategy> = Strategy::ALL.into_iter().collect();
        group.bench_function(BenchmarkId::new("automaton", count), |bench| {
            bench.iter(|| black_box(Augmented::new(&program, &loops, &all)));
        });
    }
    group.finish();
    criterion.final_summary();
}
