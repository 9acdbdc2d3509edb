// SPDX-License-Identifier: Apache-2.0
//! Configures bounded model checking and k-induction.

use algo_bmc::{Bmc, Increase};
use algo_kind::KInduction;
use cpa_core::cpa_algorithm::{never, run};
use cpa_core::{Counting, Cx, Exploration, Stop};
use invgen::generators::encode_bounds;
use invgen::generators::{CandidateGenerator, LoopContext};
use invgen::inductiveness::Candidates;
use steps::Steps;

use super::loop_bounds::loop_bounds;
use crate::domains::{Assembly, octagon, waitlist};
use crate::error::require;
use crate::{Config, Error, Task};

/// The step budget of the numerical analysis that proposes candidate invariants to k-induction.
const NUMERICAL_STEPS: Steps = Steps::giga(2);

fn options(config: &Config, counting: Counting) -> Result<algo_bmc::Options, Error> {
    require(config.max_iterations > 0, "cpa.loopbound.maxLoopIterations must be at least 1")?;
    Ok(algo_bmc::Options {
        counting,
        first: config.max_iterations,
        last: (config.max_iterations_upper > 0).then_some(config.max_iterations_upper),
        increase: config.adjuster,
        forward_condition: config.bounding_assertions,
    })
}

/// Builds the SMT-based bounded model checker for `task`.
///
/// # Errors
/// As for [`build`](super::build).
pub fn bmc(task: &Task) -> Result<Bmc, Error> {
    let (manager, mut options) = (task.manager()?, options(&task.config, Counting::Iterations)?);
    // A shallow violation takes a small part of the time, and the unrolling is incremental.
    if options.increase == Increase::Never {
        (options.last, options.first, options.increase) =
            (Some(options.first), 1, Increase::Double);
    }
    Ok(Bmc::new(&task.program, &task.targets, &manager, options))
}

/// Builds the k-induction engine for `task`, with the configured generators of auxiliary
/// invariants.
///
/// # Errors
/// As for [`build`](super::build).
pub fn k_induction(task: &Task) -> Result<KInduction, Error> {
    // The base case needs only the paths with k loop-head visits, far fewer in nested loops.
    let base = options(&task.config, Counting::Visits)?;
    let options = algo_kind::Options { base, invariants: task.config.invariant_strategy };
    let mut engine = KInduction::new(&task.program, &task.targets, &task.manager()?, options);
    if let Some(preset) = &task.config.invariant_config {
        let task = task.nested("invariantGeneration.config", preset)?;
        require(task.config.uses_only("octagon"), "invariantGeneration.config must be numerical")?;
        engine = engine.with_generator(Box::new(NumericalCandidates(task)));
    }
    if task.config.base_case_runs_ahead {
        engine = engine.with_base_case_ahead();
    }
    if let Some(core) = &task.spare_core {
        engine = engine.with_spare_core(core.clone());
    }
    if let Err(why) = engine.system() {
        task.note(format!("{why}, so nothing is proved by induction"));
    }
    Ok(engine)
}

/// Proposes the loop-head bounds of a numerical analysis as candidate invariants.
struct NumericalCandidates(Task);

impl CandidateGenerator for NumericalCandidates {
    fn generate(&mut self, cx: &Cx, context: &mut LoopContext) -> Result<Candidates, Stop> {
        let Task { program, config, .. } = &self.0;
        let mut share = cx.share(NUMERICAL_STEPS);
        let mut assembly = Assembly::new(&self.0, None);
        let handle = octagon::add(&self.0, &mut assembly);
        let mut exploration = Exploration::new(waitlist(config), assembly.remerge);
        let finished = run(&mut share, &mut assembly.composite, &mut exploration, &mut never, None);
        cx.check()?;
        if finished.is_err() {
            return Ok(Vec::new());
        }
        let bounds = loop_bounds(program, exploration.arg(), handle);
        Ok(encode_bounds(&context.system, &bounds))
    }
}
