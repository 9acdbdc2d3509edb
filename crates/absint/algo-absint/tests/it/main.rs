// SPDX-License-Identifier: Apache-2.0
//! Tests of the abstract interpreter. Random programs are in the tests of `verifier`.

mod domains;
mod proofs;
mod spot_check;

use cfa::{Category, MachineModel, Options, Program, Property, Source};

const PRELUDE: &str = "void *malloc(unsigned long); void *calloc(unsigned long, unsigned long);
    void free(void *); int nondet_int(void); void __VERIFIER_assume(int);";

fn load(text: &str, categories: &[Category], machine: MachineModel) -> Program {
    let options =
        Options { machine, faults: Property::of(categories).faults, ..Options::default() };
    cfa_c::load(&[Source { name: "t.c".into(), text: format!("{PRELUDE}\n{text}") }], &options)
        .unwrap()
}
