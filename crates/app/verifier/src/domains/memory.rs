// SPDX-License-Identifier: Apache-2.0
//! The abstract interpretation that decides run-time checks, in the memory domain.

use std::sync::Arc;

use algo_absint::{AbstractInterpreter, Analyser, PRECISIONS, Precision};
use cpa_core::Engine;
use cpa_core::domain::Domain;
use cpa_memory::{Layers, MemoryDomain};
use cpa_pointsto::PointsTo;
use itertools::Itertools;

use crate::config::Technique;
use crate::task::ModuleTask;
use crate::{Config, Task};

pub(super) fn interpret(task: &Task) -> Option<Box<dyn Engine>> {
    Some(task.prover(interpreter(task.on_module())))
}

/// Whether `config` selects the analysis with the memory domain.
pub(crate) fn is_selected(config: &Config) -> bool {
    config.algorithm == Technique::AbstractInterpretation
        && config.absint_domain.name == MemoryDomain::NAME
        && !config.loop_abstraction
}

/// Builds the abstract interpreter for `task`.
pub(crate) fn interpreter(mut task: ModuleTask) -> AbstractInterpreter {
    let layers = !Layers::from_iter(task.config.absint_without_layers.iter().copied());
    let domain = MemoryDomain::of(&task.checked).with_layers(layers);
    let floor =
        task.config.absint_floor.then(|| PointsTo::of(&task.checked, domain.tables())).flatten();
    if cpa_memory::analyses_threads(&task.checked) {
        if task.checked.module.has_kernel {
            // The modular pass cannot exclude what the model of a kernel does not support.
            task.config.absint_precision = task.config.absint_precision.max(1);
        }
        let analyser = Analyser::with_domain(domain.with_threads());
        return task
            .interpreter(analyser.compared_with_runs())
            .with_floor(floor)
            .covering_threads(MemoryDomain::shared_objects);
    }
    let incremental = task.incremental.as_deref();
    let expectations = incremental.and_then(|incremental| incremental.expectations.as_ref());
    let analyser = Analyser::with_domain(domain)
        .with_store(incremental.map(|incremental| Arc::clone(&incremental.store)))
        .refining_copies(task.workers.clone())
        .ignoring(expectations.map(|it| it.ignored.clone()).unwrap_or_default());
    task.interpreter(analyser.compared_with_runs()).with_floor(floor)
}

crate::config::value!(
    Layers,
    Layers::all().iter_names().map(|(name, _)| name.to_lowercase()).join(", "),
    |text: &str| Layers::from_name(&text.to_uppercase()),
    |layers: &Layers| layers.iter_names().map(|(name, _)| name.to_lowercase()).join(",")
);

crate::config::value!(
    Precision,
    PRECISIONS.iter().map(|pass| pass.name).join(", "),
    |text: &str| PRECISIONS.into_iter().find(|pass| pass.name == text),
    |pass: &Precision| pass.name.to_owned()
);
