// SPDX-License-Identifier: Apache-2.0
//! Builds the engine that a configuration describes.

mod cegar;
mod invariant_export;
mod large_blocks;
mod loop_abstraction;
mod loop_bounds;
mod loop_invariants;
mod loop_phases;
mod module;
mod path_program;
mod unrolling;
mod values_first;
mod without_memory;
mod without_recursion;

use algo_fuzz::Fuzzer;
use algo_recurrences::Summaries;
use cpa_core::Engine;

pub use self::cegar::{CegarAnalysis, Strategies, bam};
pub use self::loop_abstraction::LoopAbstraction;
pub use self::loop_invariants::InductionProof;
pub use self::unrolling::{bmc, k_induction};
pub(crate) use self::without_memory::unsupported_accesses;
use crate::config::Technique;
use crate::error::require;
use crate::{Error, Task};

/// The memory limit of the interpreter, including shadow memory.
const INTERPRETER_BYTES: usize = 1_000_000_000;
/// The maximum length of a fuzzing run, in loop iterations and calls.
const FUZZING_RUN_LENGTH: u64 = 4_000_000;

/// Building an engine, for each edge of its program.
pub(crate) const ENGINE_EDGE_COST: steps::Cost = steps::Cost::new(1_500);

/// Builds the engine that the configuration of `task` selects, such as BMC or CEGAR. Fails if
/// options are incompatible.
///
/// # Errors
/// If the options contradict each other or name an unknown preset.
pub fn build(task: &Task) -> Result<Box<dyn Engine>, Error> {
    let (program, targets, config) = (task.program.clone(), task.targets.clone(), &task.config);
    let predicates = config.algorithm == Technique::Cegar && config.uses_only("predicate");
    require(
        !config.summarize || (predicates && !config.loop_abstraction),
        "cfa.summarize requires predicate analysis with CEGAR and without loop abstraction",
    )?;
    require(
        !config.ignores_memory || !config.loop_abstraction,
        "analysis.ignoreMemory cannot be combined with loop abstraction",
    )?;
    Ok(match config.algorithm {
        _ if config.ignores_memory || without_memory::comes_first(task) => {
            Box::new(without_memory::WithoutMemory::new(task)?)
        }
        _ if config.loop_abstraction => {
            Box::new(LoopAbstraction::new(task, loopabs::Purpose::Analysis)?)
        }
        _ if config.explores_module() => Box::new(module::ModuleAnalysis::new(task)),
        Technique::Cegar | Technique::Bam if config.has_values_first() => {
            Box::new(values_first::ValuesFirst::new(task)?)
        }
        _ if large_blocks::apply_to(task) => Box::new(large_blocks::WithLargeBlocks::new(task)?),
        Technique::Blocks => Box::new(algo_explicit::BlockSearch::new(program, targets)),
        Technique::Cegar | Technique::Cpa => Box::new(CegarAnalysis::new(task, None)?),
        Technique::Bam => Box::new(bam(task)?),
        Technique::Bmc => Box::new(bmc(task)?),
        Technique::KInduction => Box::new(k_induction(task)?),
        Technique::BranchAndBound => {
            Box::new(cpa_interval::BranchAndBound::new(program, targets, INTERPRETER_BYTES))
        }
        Technique::Intervals => Box::new(algo_floats::IntervalProver::new(program, targets)),
        Technique::AbstractInterpretation => {
            let unfit = Error::Incompatible(
                "absint.domain names a domain that abstract interpretation cannot run",
            );
            config.absint_domain.interpret.and_then(|interpret| interpret(task)).ok_or(unfit)?
        }
        Technique::BmcSat => Box::new(algo_bmc_sat::SatBmc::new(program, targets)),
        Technique::Schedules => Box::new(algo_interleavings::ScheduleSearch::new(program, targets)),
        Technique::Summaries => Box::new(Summaries::new(program, targets)),
        Technique::Execution => {
            let options = algo_fuzz::FuzzerOptions {
                follows_threads: program.is_exact && cpa_memory::analyses_threads(&program.checked),
                max_runs: 0,
                max_length: FUZZING_RUN_LENGTH,
                max_bytes: INTERPRETER_BYTES,
                seed: config.execution_seed.into(),
            };
            Box::new(Fuzzer::new(program, targets, options))
        }
    })
}
