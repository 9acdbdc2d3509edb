// SPDX-License-Identifier: Apache-2.0
//! Tests of the analyses on small programs: worked examples of the literature, compared graph by
//! graph, and programs where a wrong step of an analysis gives a wrong answer.

mod absint;
mod bam;
mod bmc;
mod determinism;
mod floor;
mod k_induction;
mod library;
mod loop_abstraction;
mod memory;
mod memory_abstraction;
mod octagon;
mod on_demand;
mod predicate;
mod random_programs;
mod reference;
mod scheduler;
mod sign;
mod tiny;

use std::collections::BTreeSet;
use std::sync::Arc;

use cfa::{NodeId, Options, Program, Property, Source};
use cfa_c::Loaded;
use verifier::{Config, Error, Task};

/// Beyer, Dangl, Wendler, *A Unifying View on SMT-Based Software Verification*, figure 2.
const UNIFYING_VIEW: &str = "
int main(void) {
  int x = 0;
  int y = 0;
  while (x < 2) {
    x++;
    y++;
    if (x != y) {
      ERROR: return 1;
    }
  }
  return 0;
}
";

/// Declarations shared by the test programs.
const HEADER: &str = "
extern int __VERIFIER_nondet_int(void);
extern unsigned int __VERIFIER_nondet_uint(void);
extern float __VERIFIER_nondet_float(void);
extern void abort(void);
void reach_error(void) { abort(); }
";

/// Translates the C source `text` to a flattened program. Panics on an error.
fn load_with(text: &str, options: &Options) -> Program {
    load_module(text, options).into_program()
}

/// Translates the C source `text` to a module, without flattening it. Panics on an error.
fn load_module(text: &str, options: &Options) -> Loaded {
    let source = Source { name: "example.c".into(), text: text.into() };
    cfa_c::load_module(&[source], options).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

/// Loads the C source `text` with the entry function `entry`. Returns the program and its error
/// locations.
fn task(text: &str, entry: &str) -> (Arc<Program>, BTreeSet<NodeId>) {
    let program = load_with(text, &Options { entry: entry.into(), ..Options::default() });
    let targets = program.targets(&Property::default_errors());
    (Arc::new(program), targets)
}

/// A preset with some options.
fn config(preset: &str, options: &[(&str, &str)]) -> Config {
    let mut config = Config::preset(preset).unwrap();
    for (key, value) in options {
        config.set(key, value).unwrap();
    }
    config
}

fn analysis(
    program: Arc<Program>,
    targets: BTreeSet<NodeId>,
    config: &Config,
) -> Result<Box<dyn cpa_core::Engine>, Error> {
    verifier::engines::build(&Task::new(program, targets, config.clone()))
}

/// A task in which loops may get guessed contracts.
fn loop_task(loaded: &Loaded, property: &Property, config: Config) -> Task {
    let mut task = Task::new(loaded.program().clone(), loaded.program().targets(property), config);
    task.lowered = loaded.lowered().cloned();
    task
}
