// SPDX-License-Identifier: Apache-2.0
//! Interpreter throughput on arithmetic, array accesses and calls, and compilation time. No loop
//! can be accelerated. Sizes are array lengths or line counts.

use std::collections::BTreeSet;

use cfa::{Options, Program, Source};
use criterion::{BenchmarkId, Criterion};
use program_interp::{End, Interpreter, NoInputs, Setup, Storage};

const MEMORY: usize = 1 << 24;

/// Collatz sequences.
const ARITHMETIC: &str =
    "int main(void) { unsigned long long steps = 0; for (unsigned start = 1; start < N / 100; start++)
    for (unsigned long long x = start; x != 1; steps++) if (x % 2) x = 3 * x + 1; else x /= 2; return steps > 5; }";

/// The sieve of Eratosthenes.
const ARRAY: &str =
    "char sieve[N]; int main(void) { int primes = 0; for (int i = 2; i < N; i++) if (!sieve[i]) {
    primes++; for (int k = 2 * i; k < N; k += i) sieve[k] = 1; } return primes > 5; }";

/// Additions by recursion.
const CALLS: &str = "int add(int a, int b) { return b ? add(a, b - 1) + 1 : a; }
    int main(void) { int sum = 0; for (int i = 0; i < N / 100; i++) sum = add(i, 100); return sum > 5; }";

fn program(text: String) -> Program {
    cfa_c::load(&[Source { name: "bench.c".into(), text }], &Options::default())
        .expect("it is a program")
}

fn main() {
    let mut criterion = Criterion::default().configure_from_args();
    let mut group = criterion.benchmark_group("machine");
    for (name, text) in [("arithmetic", ARITHMETIC), ("array", ARRAY), ("calls", CALLS)] {
        for size in [10_000, 100_000] {
            let program = program(text.replace('N', &size.to_string()));
            let targets = BTreeSet::new();
            let mut machine =
                Interpreter::new(&program, &Setup::new(&targets, Storage::Poison), MEMORY);
            group.bench_function(BenchmarkId::new(name, size), |bench| {
                bench.iter(|| {
                    machine.reset(&program);
                    assert_eq!(machine.run(&program, &mut NoInputs, u64::MAX), Some(End::Returned));
                });
            });
        }
    }
    group.finish();
    criterion.final_summary();
}
