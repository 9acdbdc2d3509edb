// SPDX-License-Identifier: Apache-2.0
//! Runs the generated driver of a library on given choices, and traces what the library does.
//!
//! This is the machine behind the trials and questions of [`c_harness::library`]. It is the same
//! simulated process that runs test cases, with one more observer.

mod examples;
mod tracer;

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use c_harness::STREAM_FILE;
use c_harness::execution::{Allocation, Appendix, Choices, FailedCheck, LineId, Runner, Trace};
use cfa::{IntTy, Op};
use cfa_passes::Executable;
use cfa_vm::{Code, Failure, FailureKind};
use concrete_libc::{Generator, Options, Process, is_allocation};
use rustc_hash::FxHashMap;
use test_case::{Bytes, Entry, EntryKind, FailingCall, Mishap, Source, Stream, TestCase};

pub use crate::examples::run_example;
use crate::tracer::Tracer;

/// The fixed cost of a run, in instructions.
const RUN_WORK: u64 = 1_000;

/// A library with its driver, ready to run.
pub struct DriverProcess {
    process: Process,
    driver: Arc<Appendix>,
    /// The edges that make the choices of the driver, by their indices, each with its line.
    choosing_edges: Vec<(u32, LineId)>,
}

impl DriverProcess {
    /// `executable` is the program whose text has the `driver`. `None` if it cannot be started.
    pub fn new(executable: Arc<Executable>, driver: Arc<Appendix>) -> Option<Self> {
        let edges = (0..).zip(&executable.module.graph.edges);
        let choosing = edges.filter(|(_, edge)| matches!(edge.op, Op::Havoc { .. }));
        let choosing_edges =
            choosing.filter_map(|(at, edge)| Some((at, driver.line_at(edge.span)?))).collect();
        let code = Arc::new(Code::new(executable, &|_, _| false));
        let mut process =
            Process::new(code, Options { may_allocation_fail: true, ..Options::default() }).ok()?;
        process.observe(true);
        Some(Self { process, driver, choosing_edges })
    }

    fn failed_check(&self, failure: &Failure) -> FailedCheck {
        FailedCheck {
            span: failure.span,
            fault: if let FailureKind::Fault(fault) = failure.kind { Some(fault) } else { None },
            is_fatal: !failure.is_survived,
            // The history of an object starts with its allocation.
            allocated_at: failure.related.first().and_then(|&(span, _)| self.driver.line_at(span)),
            concerns_item: failure.static_object.is_some_and(|id| {
                let module = &self.process.machine().code().executable().module;
                self.driver.defines_items(&module.objects[id.index()].name)
            }),
        }
    }
}

impl Runner for DriverProcess {
    fn run(&mut self, choices: &Choices, max_work: u64) -> Trace {
        let tape =
            |(edge, line): &(u32, LineId)| Some((*edge, (choices.values.get(line)?.clone(), 0)));
        let tapes = Tapes(self.choosing_edges.iter().filter_map(tape).collect());
        let tapes = Rc::new(RefCell::new(tapes));
        self.process.set_generator(Some(tapes.clone()));
        let failure = choices.failing.clone().map(|it| FailingCall {
            function: it.function,
            occurrence: it.occurrence,
            mishap: Mishap::Error,
        });
        let empty_file = Entry::new(EntryKind::File, Bytes::default());
        let files = Arc::new([(STREAM_FILE.as_bytes().into(), empty_file)].into());
        let code = Arc::clone(self.process.machine().code());
        let tracer = Rc::new(RefCell::new(Tracer::new(code, Arc::clone(&self.driver))));
        self.process.run_with(
            tracer.clone(),
            &TestCase { files, failure, ..TestCase::default() }.into(),
            max_work,
        );

        let fallible = self.process.observations().fallible_calls.iter().map(|(_, call)| call);
        let allocations = fallible.filter(|call| is_allocation(&call.function));
        let mut trace = std::mem::take(&mut tracer.borrow_mut().trace);
        for (edge, line) in &self.choosing_edges {
            if let Some((_, taken)) = tapes.borrow().0.get(edge) {
                *trace.values_taken.entry(*line).or_default() += taken;
            }
        }
        Trace {
            failures: self
                .process
                .machine()
                .failures()
                .iter()
                .map(|it| self.failed_check(it))
                .collect(),
            allocations: allocations
                .map(|it| Allocation { function: it.function.clone(), occurrence: it.occurrence })
                .collect(),
            work: self.process.work() + RUN_WORK,
            ..trace
        }
    }
}

/// The values of each choosing edge, and how many it has taken.
struct Tapes(FxHashMap<u32, (Vec<i128>, usize)>);

impl Generator for Tapes {
    fn value(&mut self, stream: &Stream, ty: IntTy, _planned: Option<u64>) -> u64 {
        let Some((values, taken)) = self.0.get_mut(&stream.id.edge) else { return 0 };
        *taken += 1;
        ty.wrap(values[(*taken - 1) % values.len()]) as u64
    }

    fn fill(&mut self, _source: Source, _contents: &mut [u8]) {}
}
