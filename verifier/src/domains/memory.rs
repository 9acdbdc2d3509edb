// SPDX-License-Identifier: Apache-2.0
//! The abstract interpretation that decides run-time checks: the memory domain, with the heap domain.

use std::sync::Arc;

use algo_absint::{AbstractInterpreter, Analyser};
use cpa_core::Engine;
use cpa_core::domain::Domain;
use cpa_heap::HeapDomain;
use cpa_memory::MemoryDomain;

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

/// Builds the abstract interpreter for `task`, with `cpa-memory` as its main domain and `cpa-heap`
/// as the companion.
pub(crate) fn interpreter(task: ModuleTask) -> AbstractInterpreter {
    let workers = task.workers.clone();
    let memory = Analyser::with_domain(MemoryDomain::of(&task.checked));
    let memory = memory.in_forks(workers.clone()).compared_with_runs();
    task.interpreter(memory).with_companion(move || heap_analyser(&task), workers)
}

fn heap_analyser(task: &ModuleTask) -> Option<Analyser<HeapDomain>> {
    let incremental = task.incremental.as_deref();
    let store = incremental.map(|incremental| Arc::clone(&incremental.store));
    let expectations = incremental.and_then(|incremental| incremental.expectations.as_ref());
    let analyser = Analyser::with_domain(HeapDomain::of(&task.checked)?.with_store(store))
        .with_unit_forks(task.config.absint_group_steps.into(), task.workers.clone())
        .ignoring(expectations.map(|it| it.ignored.clone()).unwrap_or_default());
    Some(analyser.compared_with_runs().checked_by(task.self_check.as_ref()))
}
