// SPDX-License-Identifier: Apache-2.0
//! Verifies a preprocessed C file with an analysis of its own, under CEGAR and under BAM.
//!
//! ```text
//! cargo run -p own-analysis examples/own-analysis/lock.c
//! ```
//!
//! `docs/dev/extending.md` walks through this crate.

mod cpa;
mod reducer;
mod refiner;

use cpa_core::{CancelToken, Check};
use verifier::domains::{Assembly, Domain};
use verifier::{Config, Error, Task, Verifier};

use crate::cpa::ConstantCpa;
use crate::reducer::ConstantReducer;
use crate::refiner::ConstantRefiner;

/// Adds the analysis to the locations and the call stacks.
fn install(task: &Task, assembly: &mut Assembly) -> Result<(), Error> {
    let program = task.program.clone();
    let component = assembly.composite.add(ConstantCpa(program.clone()));
    if let Some((blocks, reducers)) = &mut assembly.bam {
        reducers
            .add(component, ConstantReducer { program: program.clone(), blocks: blocks.clone() });
    }
    assembly.refiners.push(Box::new(ConstantRefiner { program, component }));
    Ok(())
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let name = std::env::args().nth(1).ok_or("name a preprocessed C file")?;
    let source = cfa::Source { text: std::fs::read_to_string(&name)?, name };
    let loaded = cfa_c::load_module(&[source], &cfa::Options::default())?;
    let checks = Check::all(loaded.checked(), &cfa::Property::default_errors());
    for algorithm in ["CEGAR", "BAM"] {
        let mut config = Config::default();
        config.set("analysis.schedule", "none")?;
        config.set("analysis.algorithm", algorithm)?;
        config.set("cpa.bam.minBlockSize", "0")?;
        config.domains = vec![Domain::of_cpa("constants", install)];
        let result = Verifier::new(config).verify(&loaded, &checks, &CancelToken::new())?;
        for check in &checks {
            let line = loaded.checked().location(check.span).line;
            println!("{algorithm}: line {line}: {}", result.checks[&check.id].verdict());
        }
    }
    Ok(())
}
