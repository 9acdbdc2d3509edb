// SPDX-License-Identifier: Apache-2.0
//! Runs a unit test without the ends of its long loops, so that it gets to the tests after an exhaustive one.
//!
//! No real run does that, so the failures of such a run mean nothing.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use cfa_vm::{Instruction, Pc, Step, Stop};
use test_case::TestCase;

use super::Process;

/// A function of the test returns once it has gone back to an earlier call so often.
const MAX_ROUNDS: u32 = 1024;

/// Counts the rounds of each activation.
struct Loops {
    is_hurried: Vec<bool>,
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
            && self.is_hurried[step.function().index()]
            && std::mem::take(rounds) > 0
    }
}

impl Process {
    /// `case`, with the functions of the unit test as its [hurried](TestCase::hurried) ones.
    pub fn in_haste(&self, case: &TestCase) -> Rc<TestCase> {
        let functions = self.machine.code().executable().module.funcs.iter();
        let own = functions.filter(|it| self.libc.options.is_test_code(it.span));
        let hurried = Some(Arc::new(own.map(|it| Arc::clone(&it.name)).collect()));
        TestCase { hurried, ..case.clone() }.into()
    }

    /// [Starts](Self::start) a run of `case`, in which its hurried functions leave their long loops.
    pub(super) fn start_as_told(
        &mut self,
        case: &Rc<TestCase>,
        max_work: u64,
    ) -> Result<u64, Stop> {
        let Some(hurried) = &case.hurried else { return self.start(case, max_work, None) };
        let functions = self.machine.code().executable().module.funcs.iter();
        let is_hurried = functions.map(|it| hurried.contains(&it.name)).collect();
        let loops = Rc::new(RefCell::new(Loops { is_hurried, active: Vec::new() }));
        let breakpoint = || {
            let loops = Rc::clone(&loops);
            move |step: &Step<'_>| loops.borrow_mut().has_enough(step)
        };
        self.machine.break_at(breakpoint());
        let mut status = self.start(case, max_work, None);
        while self.has_reached_breakpoint(&status) {
            self.machine.return_early();
            self.machine.break_at(breakpoint());
            status = self.machine.resume(&mut self.libc);
        }
        status
    }
}
