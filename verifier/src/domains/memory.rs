// SPDX-License-Identifier: Apache-2.0
//! The abstract interpretation that decides run-time checks: the memory domain, with the heap domain.

use std::sync::Arc;

use algo_absint::Analyser;
use cpa_core::{Engine, Workers};
use cpa_heap::HeapDomain;
use cpa_memory::MemoryDomain;

use crate::Task;

pub(super) fn interpret(task: &Task) -> Option<Box<dyn Engine>> {
    let workers = task.spare_core.as_ref().map(|core| core.workers.clone());
    let heap = {
        let (task, workers) = (task.clone(), workers.clone());
        move || heap_analyser(&task, workers)
    };
    let memory = Analyser::with_domain(&task.program, MemoryDomain::of(&task.program));
    let memory = memory.in_forks(workers.clone()).compared_with_runs();
    Some(Box::new(task.abstract_interpreter(memory).with_companion(heap, workers)))
}

fn heap_analyser(task: &Task, workers: Option<Workers>) -> Option<Analyser<HeapDomain>> {
    let incremental = task.incremental.as_deref();
    let store = incremental.map(|incremental| Arc::clone(&incremental.store));
    let expectations = incremental.and_then(|incremental| incremental.expectations.as_ref());
    let analyser =
        Analyser::with_domain(&task.program, HeapDomain::of(&task.program)?.with_store(store))
            .with_unit_forks(task.config.absint_group_steps.into(), workers)
            .ignoring(expectations.map(|it| it.ignored.clone()).unwrap_or_default());
    Some(analyser.compared_with_runs().checked_by(task.self_check.as_ref()))
}
