// SPDX-License-Identifier: Apache-2.0
//! The ways in which fuzzers give a program its data.
//!
//! libFuzzer calls `LLVMFuzzerTestOneInput`, or the function that `LLVMFuzzerRunDriver` is given. The macros
//! of AFL++ read standard input when the fuzzer is absent, and their loop then runs once.

use std::rc::Rc;

use cfa::FuncId;
use cfa_vm::{Contents, Event, InputId, Kind, Stop};
use test_case::{Bytes, Part, TestCase};

use crate::call::{Call, Outcome, unsupported};
use crate::library::{Definition, function};

pub(crate) const FUZZ_TARGET: &str = "LLVMFuzzerTestOneInput";
pub(crate) const FUZZ_INITIALISER: &str = "LLVMFuzzerInitialize";

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("LLVMFuzzerRunDriver", run_driver),
    function("__afl_manual_init", |_| Ok(0)),
    function("__afl_persistent_loop", |call| {
        let iterations = call.static_object("the state of the loop of AFL++", 1)?;
        let is_first = call.load(iterations, 1)? == 0;
        call.store(iterations, 1, 1)?;
        Ok(is_first.into())
    }),
];

/// The data of the first call of a fuzz target.
pub(crate) fn first_data(case: &TestCase) -> &Bytes {
    case.earlier_inputs.first().unwrap_or(&case.input)
}

fn run_driver(call: &mut Call<'_>) -> Outcome {
    let Some(target) = call.machine.function_at(call.argument(2)) else {
        return unsupported("a fuzz target without a body");
    };
    call.run_fuzz_target(target)?;
    call.exit(0)
}

impl Call<'_> {
    /// Provides the variable in which the macros of AFL++ keep the input length. Their pointer to
    /// shared memory stays null.
    pub(crate) fn initialise_drivers(&mut self) -> Result<(), Stop> {
        const LENGTH: &str = "__afl_fuzz_len";
        if self.variable(LENGTH, 8)?.is_some() {
            let length = self.create("the length of the input of AFL++", 4)?;
            self.set_variable(LENGTH, 8, length)?;
        }
        Ok(())
    }

    /// Calls a fuzz target on each of the earlier inputs of the test case, and then on its input.
    pub(crate) fn run_fuzz_target(&mut self, target: FuncId) -> Result<(), Stop> {
        self.libc.note_contents(Part::Input);
        self.call_fuzz_target(target, 0)
    }

    /// Goes on with the first call of a fuzz target, which is paused, and makes the other calls. If the target
    /// `lacks_data`, it has not used its parameters, and gets the data of the current test case.
    pub(crate) fn resume_fuzz_target(
        &mut self,
        target: FuncId,
        lacks_data: bool,
    ) -> Result<(), Stop> {
        if lacks_data {
            self.machine.replace_parameters(|machine| {
                let mut call = Call { machine, libc: self.libc, arguments: &[] };
                call.release_data();
                call.create_data(0)
            })?;
        }
        self.machine.resume(self.libc)?;
        self.release_data();
        self.call_fuzz_target(target, 1)
    }

    /// Makes the calls of a fuzz target from the one at the position `first`.
    fn call_fuzz_target(&mut self, target: FuncId, first: usize) -> Result<(), Stop> {
        for position in first..=self.libc.case.earlier_inputs.len() {
            let parameters = self.create_data(position)?;
            self.machine.call(self.libc, target, &parameters)?;
            self.release_data();
        }
        Ok(())
    }

    /// Creates a block of the heap with the data for the call at `position`. Returns its address and its size.
    fn create_data(&mut self, position: usize) -> Result<[u64; 2], Stop> {
        let case = Rc::clone(&self.libc.case);
        let bytes = case.earlier_inputs.get(position).unwrap_or(&case.input);
        let to =
            self.machine.memory.allocate(bytes.len() as u64, 16, Kind::Heap, Contents::Zeroed)?;
        self.machine.memory.write(to, bytes)?;
        let inputs = &self.libc.observations.inputs;
        if position == case.earlier_inputs.len()
            && let Some(input) = inputs.iter().rposition(|part| *part == Part::Input)
        {
            self.machine.notify(Event::Read { input: InputId::new(input), offset: 0, bytes, to });
        }
        self.libc.kept.push(to);
        self.libc.fuzz_data = to;
        Ok([to, bytes.len() as u64])
    }

    fn release_data(&mut self) {
        let to = self.libc.fuzz_data;
        if self.machine.memory.extent(to).is_some() {
            self.machine.memory.release(to);
        }
    }
}
