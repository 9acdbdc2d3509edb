// SPDX-License-Identifier: Apache-2.0
//! Records the calls that a test or an example makes of its library.

use std::cell::RefCell;
use std::ops::Range;
use std::rc::Rc;

use c_harness::execution::{ExampleArgument, ExampleCall};
use cfa::FuncId;
use cfa_passes::Executable;
use cfa_vm::{Code, Instruction, Memory, Observer, Step};
use concrete_libc::{Options, Process};
use rustc_hash::FxHashMap;
use test_case::TestCase;

/// The most instructions of an example, the most recorded calls, and the most recorded bytes of an argument.
const MAX_WORK: u64 = 5_000_000;
const MAX_CALLS: usize = 2_000;
const MAX_CONTENTS: usize = 256;

/// Runs a program without arguments or input. Returns the calls of some `functions` that the source
/// files at the positions `units` make.
pub fn run_example(
    executable: Executable,
    options: Options,
    units: Range<usize>,
    functions: &[&str],
) -> Vec<ExampleCall> {
    let definitions = &executable.symbols.definitions;
    let names =
        functions.iter().filter_map(|&name| Some((*definitions.get(name)?, name.into()))).collect();
    let recorder = Rc::new(RefCell::new(Recorder { units, names, calls: Vec::new() }));
    let code = Code::new(executable.into(), &|_, _| false);
    if let Ok(mut process) = Process::new(code.into(), options) {
        process.run_with(recorder.clone(), &TestCase::default().into(), MAX_WORK);
    }
    std::mem::take(&mut recorder.borrow_mut().calls)
}

struct Recorder {
    units: Range<usize>,
    names: FxHashMap<FuncId, String>,
    calls: Vec<ExampleCall>,
}

impl Observer for Recorder {
    fn step(&mut self, step: &Step<'_>) {
        if let Instruction::Call { function, arguments, .. } = *step.instruction
            && let Some(name) = self.names.get(&function)
            && self.units.contains(&(step.code.span(step.pc).file as usize))
            && self.calls.len() < MAX_CALLS
        {
            let values = step.code.arguments(arguments).iter().map(|&it| step.value(it));
            let arguments = values.map(|value| argument(step.memory, value)).collect();
            self.calls.push(ExampleCall { function: name.clone(), arguments });
        }
    }
}

fn argument(memory: &Memory, value: u64) -> ExampleArgument {
    let object = memory.extent(value).filter(|&(start, ..)| start <= value);
    let room = object.map_or(0, |(start, size, _)| (start + size).saturating_sub(value));
    let stored = if room > 0 { memory.stored(value) } else { &[] };
    ExampleArgument {
        bits: value as i64,
        room,
        contents: stored.iter().take(MAX_CONTENTS).copied().collect(),
    }
}
