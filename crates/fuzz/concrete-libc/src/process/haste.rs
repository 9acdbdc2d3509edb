// SPDX-License-Identifier: Apache-2.0
//! Runs a unit test without the ends of its long loops, so that it gets to the tests after an exhaustive one.
//!
//! No real run does that, so the failures of such a run mean nothing.

use std::cell::RefCell;
use std::rc::Rc;

use cfa_vm::{Instruction, Pc, SharedObserver, Step};
use test_case::TestCase;

use super::{Ending, Process, ending};
use crate::file_system::RealFiles;

/// A function of the test returns once it has gone back to an earlier call so often.
const MAX_ROUNDS: u32 = 1024;

/// Counts the rounds of each activation.
struct Loops {
    is_test: Vec<bool>,
    /// By the depth, the latest call and the rounds.
    active: Vec<(Option<Pc>, u32)>,
}

impl Loops {
    /// Whether the innermost activation is to return before a `step`.
    fn has_enough(&mut self, step: &Step<'_>) -> bool {
        self.active.resize(step.depth, (None, 0));
        let Some((latest, rounds)) = self.active.last_mut() else { return false };
        if let Instruction::Call { .. } = step.instruction {
            *rounds += u32::from(latest.replace(step.pc).is_some_and(|it| it >= step.pc));
            return false;
        }
        *rounds > MAX_ROUNDS
            && step.depth > 1
            && self.is_test[step.function().index()]
            && std::mem::take(rounds) > 0
    }
}

impl Process {
    /// Runs a unit test on `case`, perhaps with an `observer` and with `real_files`. Its functions with long loops
    /// return early.
    pub fn run_in_haste(
        &mut self,
        observer: Option<SharedObserver>,
        case: &Rc<TestCase>,
        max_work: u64,
        real_files: Option<RealFiles>,
    ) -> Ending {
        let functions = self.machine.code().executable().module.funcs.iter();
        let is_test = functions.map(|it| self.libc.options.is_test_code(it.span)).collect();
        let loops = Rc::new(RefCell::new(Loops { is_test, active: Vec::new() }));
        let breakpoint = || {
            let loops = Rc::clone(&loops);
            move |step: &Step<'_>| loops.borrow_mut().has_enough(step)
        };
        let is_observed = observer.map(|it| self.machine.attach(it)).is_some();
        self.initial.libc.real_files = real_files;
        self.machine.break_at(breakpoint());
        let mut status = self.start(case, max_work, None);
        while self.has_reached_breakpoint(&status) {
            self.machine.return_early();
            self.machine.break_at(breakpoint());
            status = self.machine.resume(&mut self.libc);
        }
        self.initial.libc.real_files = None;
        let stop = self.finish(status);
        if is_observed {
            self.machine.detach();
        }
        ending(self.machine.span(), stop)
    }
}
