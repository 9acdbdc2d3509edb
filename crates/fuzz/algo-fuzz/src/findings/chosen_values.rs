// SPDX-License-Identifier: Apache-2.0
//! Gives another version of a program the nondeterministic values of a run.
//!
//! The streams of a test case are named after the edges of one version. So the other version gets the values in the
//! order in which the run has chosen them, as long as the same functions ask for values of the same types.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;

use cfa::{IntTy, Module};
use cfa_passes::Executable;
use concrete_libc::{Ending, Generator, Process};
use rustc_hash::FxHashSet;
use test_case::{Source, Stream, TestCase};

use crate::executor::run;
use crate::replay::Transcript;

/// What an edge that chooses values has in common with its counterpart in another version.
#[derive(PartialEq, Eq)]
struct ChoicePoint {
    function: Arc<str>,
    ty: Option<IntTy>,
}

impl ChoicePoint {
    fn at(module: &Module, edge: usize) -> Self {
        let function = module.funcs[module.func_of(edge).index()].name.clone();
        let variable = module.graph.edges[edge].op.written();
        Self { function, ty: variable.map(|var| module.vars[var.index()].ty) }
    }
}

/// The values of a run, in their order.
pub(super) struct ChosenValues(VecDeque<(ChoicePoint, u64)>);

impl ChosenValues {
    /// The values of the run of `case`, whose `transcript` lists them. `None` if the test case has values that are not
    /// listed there, such as the contents of an uninitialised object.
    pub(super) fn of(case: &TestCase, transcript: Option<&Transcript>) -> Option<Self> {
        if case.streams.is_empty() {
            return Some(Self(VecDeque::new()));
        }
        let Transcript { executable, values, .. } = transcript?;
        let listed = FxHashSet::from_iter(values.iter().map(|(edge, _)| edge.index()));
        let is_covered = |stream: &Stream| {
            listed.contains(&(stream.id.edge as usize)) || stream.bytes.iter().all(|&it| it == 0)
        };
        let module = &executable.module;
        let chosen = values
            .iter()
            .map(|&(edge, value)| (ChoicePoint::at(module, edge.index()), value as u64));
        case.streams.iter().all(is_covered).then(|| Self(chosen.collect()))
    }

    /// Runs the `process` of the other version on `case` with these values, and then with zeros. Returns how the run
    /// ends, and whether each value has gone to the counterpart of the operation that had chosen it.
    pub(super) fn run(
        self,
        process: &mut Process,
        case: &Rc<TestCase>,
        max_work: u64,
    ) -> (Ending, bool) {
        if case.streams.is_empty() {
            return (run(process, case, max_work), true);
        }
        let executable = Arc::clone(process.machine().code().executable());
        let generator =
            Rc::new(RefCell::new(ReplayingGenerator { values: self, executable, fits: true }));
        process.set_generator(Some(Rc::clone(&generator) as _));
        let without_streams =
            Rc::new(TestCase { streams: Arc::default(), ..TestCase::clone(case) });
        let ending = run(process, &without_streams, max_work);
        process.set_generator(None);
        let generator = generator.borrow();
        (ending, generator.fits && generator.values.0.is_empty())
    }
}

/// Hands out the values to a run of `executable`.
struct ReplayingGenerator {
    values: ChosenValues,
    executable: Arc<Executable>,
    /// Whether all values so far have gone to the counterparts of their operations.
    fits: bool,
}

impl Generator for ReplayingGenerator {
    fn value(&mut self, stream: &Stream, _: IntTy, _: Option<u64>) -> u64 {
        let Some((point, value)) = self.values.0.pop_front() else { return 0 };
        self.fits &= point == ChoicePoint::at(&self.executable.module, stream.id.edge as usize);
        value
    }

    fn fill(&mut self, _: Source, _: &mut [u8]) {}
}
