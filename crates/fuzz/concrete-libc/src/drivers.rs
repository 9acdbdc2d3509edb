// SPDX-License-Identifier: Apache-2.0
//! The ways in which fuzzers give a program its data.
//!
//! libFuzzer calls `LLVMFuzzerTestOneInput`, or the function that `LLVMFuzzerRunDriver` is given. The macros
//! of AFL++ read standard input when the fuzzer is absent, and their loop then runs once.

use std::rc::Rc;

use cfa::FuncId;
use cfa_vm::{Contents, Event, InputId, Kind, Stop};
use test_case::Part;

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
        let case = Rc::clone(&self.libc.case);
        let input = self.libc.note_contents(Part::Input);
        for bytes in &case.earlier_inputs {
            self.call_fuzz_target(target, bytes, None)?;
        }
        self.call_fuzz_target(target, &case.input, Some(input))
    }

    /// Calls a fuzz target on a block of the heap with `bytes`. Observers learn that these are `input`.
    fn call_fuzz_target(
        &mut self,
        target: FuncId,
        bytes: &[u8],
        input: Option<InputId>,
    ) -> Result<(), Stop> {
        let to =
            self.machine.memory.allocate(bytes.len() as u64, 16, Kind::Heap, Contents::Zeroed)?;
        self.machine.memory.write(to, bytes)?;
        if let Some(input) = input {
            self.machine.notify(Event::Read { input, offset: 0, bytes, to });
        }
        self.libc.kept.push(to);
        self.machine.call(self.libc, target, &[to, bytes.len() as u64])?;
        if self.machine.memory.extent(to).is_some() {
            self.machine.memory.release(to);
        }
        Ok(())
    }
}
