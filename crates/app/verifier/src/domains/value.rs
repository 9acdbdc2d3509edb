// SPDX-License-Identifier: Apache-2.0
//! Registers explicit-value analysis.

use std::rc::Rc;

use cpa_core::Statistics;
use cpa_value::{
    Precision, Restart, Tracker, ValueCpa, ValueReducer, ValueRefiner, ValueTracker, ValueTransfer,
};

use super::Assembly;
use super::shared_values::{BeforePredicates, Recording};
use crate::config::{Config, Technique};
use crate::error::require;
use crate::{Error, Task};

pub(super) fn install(task: &Task, assembly: &mut Assembly) -> Result<(), Error> {
    let (program, config) = (task.program.clone(), &task.config);
    check_restart(config, assembly)?;
    let (values, initial) = match &assembly.values {
        Some(shared) => (shared.transfer.clone(), shared.precision()),
        None if config.algorithm == Technique::Cpa => (transfer(task), Precision::Full),
        None => (transfer(task), Precision::Everywhere(Rc::default())),
    };
    let handle = assembly.composite.add(ValueCpa::new(values.clone(), initial));
    if let Some((blocks, reducers)) = &mut assembly.bam {
        reducers.add(handle, ValueReducer::new(values.clone(), blocks.clone()));
    }
    let tracker = ValueTracker::new(handle, values.clone());
    let tracker: Box<dyn Tracker> = match assembly.values.clone() {
        _ if config.has_values_first() => Box::new(BeforePredicates { tracker, handle }),
        Some(shared) => Box::new(Recording { tracker, shared }),
        None => Box::new(tracker),
    };
    add_refiner(config, assembly, ValueRefiner::new(values, tracker));
    assembly.exporters.push(Box::new(move |state, _, facts| {
        facts.values.extend(state.get(handle).known_vars(&program));
    }));
    Ok(())
}

/// The transfer relation with the options of `task`.
pub(super) fn transfer(task: &Task) -> Rc<ValueTransfer> {
    let values = ValueTransfer::new(task.program.clone());
    Rc::new(if task.config.value_non_zero { values.tracking_non_zero() } else { values })
}

/// Fails if the analysis cannot continue where the value refiner is to restart it.
pub(super) fn check_restart(config: &Config, assembly: &Assembly) -> Result<(), Error> {
    require(
        config.value_restart == Restart::Pivot || assembly.bam.is_none(),
        "BAM requires cpa.value.refinement.restartStrategy = PIVOT",
    )
}

/// Adds a value refiner with the options of `config`, together with its statistics.
pub(super) fn add_refiner(config: &Config, assembly: &mut Assembly, refiner: ValueRefiner) {
    let mut refiner = refiner.restarting_at(config.value_restart);
    if config.value_all_prefixes {
        refiner = refiner.using_all_prefixes();
    }
    let counters = refiner.statistics();
    assembly.refiners.push(Box::new(refiner));
    assembly.reporters.push(Box::new(move |_| {
        Statistics::default()
            .with("Number of paths refuted by values", counters.get().refuted)
            .with("Number of lvalues in value refutations", counters.get().lvalues)
    }));
}
