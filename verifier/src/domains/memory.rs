// SPDX-License-Identifier: Apache-2.0
//! The abstract interpretation that decides run-time checks: the memory domain, with the heap domain.

use std::sync::Arc;

use algo_absint::Analyser;
use cpa_core::Engine;
use cpa_heap::HeapDomain;
use cpa_memory::MemoryDomain;

use crate::Task;

pub(super) fn interpret(task: &Task) -> Option<Box<dyn Engine>> {
    let (program, self_check) = (Arc::clone(&task.program), task.self_check.clone());
    let workers = task.spare_core.as_ref().map(|core| core.workers.clone());
    let (group_steps, heap_workers) = (task.config.absint_group_steps.into(), workers.clone());
    let heap = move || {
        let analyser = Analyser::with_domain(&program, HeapDomain::of(&program)?)
            .with_unit_forks(group_steps, heap_workers);
        Some(analyser.compared_with_runs().checked_by(self_check.as_ref()))
    };
    let memory = Analyser::with_domain(&task.program, MemoryDomain::of(&task.program));
    let memory = memory.in_forks(workers.clone()).compared_with_runs();
    Some(Box::new(task.abstract_interpreter(memory).with_companion(heap, workers)))
}
