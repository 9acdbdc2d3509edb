// SPDX-License-Identifier: Apache-2.0
//! On random programs, the machine of the campaign must agree with `module-interp`, which shares no code with it.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

use algo_fuzz::Plan;
use cfa::{EdgeId, Fault, IntTy, Op, Program, Span};
use cfa_vm::{Code, FailureKind, Instruction, Observer, Step};
use concrete_libc::{Ending, Generator, Process};
use module_interp::{Advance, Execution};
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;
use test_case::{Source, Stream};

use crate::random_programs::{Sample, samples};

const RUNS: usize = 50;
const MAX_WORK: u64 = 20_000;

struct Values(Pcg64Mcg);

impl Generator for Values {
    fn value(&mut self, _: &Stream, ty: IntTy, _: Option<u64>) -> u64 {
        *[0, 1, 1, 2, 3, 4, 8, -1, 255, ty.min(), ty.max()].choose(&mut self.0).unwrap() as u64
    }

    fn fill(&mut self, _: Source, _: &mut [u8]) {}
}

/// What a run has done. The programs call an empty function under many conditions, so their calls
/// show their values.
#[derive(Default, PartialEq, Debug)]
struct Behaviour {
    calls: Vec<Span>,
    has_failed: bool,
}

impl Observer for Behaviour {
    fn step(&mut self, step: &Step<'_>) {
        if matches!(step.instruction, Instruction::Call { .. }) {
            self.calls.push(step.code.span(step.pc));
        }
    }
}

/// The behaviour of the reference with these `choices`; `None` if it is undefined without a check.
fn reference(program: &Program, mut choices: VecDeque<(EdgeId, i128)>) -> Option<Behaviour> {
    let (graph, mut calls) = (&program.checked.module.graph, Vec::new());
    let leaving = graph.leaving();
    let mut execution = Execution::of_module(&program.checked, &leaving, u64::MAX);
    for _ in 0..10 * MAX_WORK {
        let next = leaving.of(execution.node().index()).first();
        match execution.step() {
            Advance::Entered => calls.push(graph.edges[*next? as usize].span),
            Advance::Completed(at) => {
                if let Op::Havoc { var, .. } = graph.edges[at].op
                    && let Some((_, value)) = choices.pop_front_if(|it| it.0.index() == at)
                {
                    execution.choose_input(var, value);
                }
            }
            Advance::Failed(_, None | Some(Fault::PointerWraparound)) => return None,
            Advance::Failed(..) => return Some(Behaviour { calls, has_failed: true }),
            Advance::Ended => return Some(Behaviour { calls, has_failed: false }),
        }
    }
    panic!("only the run of the machine ends")
}

#[test]
fn the_machine_agrees_with_the_reference() {
    let (mut compared, mut failing) = (0, 0);
    for Sample { seed, program, .. } in samples() {
        let targets = program.guards.iter().filter_map(|guard| guard.target).collect();
        let (plan, _) = Plan::modelled(&program, &targets);
        let code = Code::new(plan.executable, &|_, _| false);
        let mut process = Process::new(code.into(), plan.options).unwrap();
        process.observe(true);
        let values = Values(Pcg64Mcg::seed_from_u64(seed as u64));
        process.set_generator(Some(Rc::new(RefCell::new(values))));
        for _ in 0..RUNS {
            let observer = Rc::new(RefCell::new(Behaviour::default()));
            let ending = process.run_with(observer.clone(), &Rc::default(), MAX_WORK);
            if !matches!(ending, Ending::Exit(_) | Ending::Failed) {
                continue;
            }
            let choices = process.observations().choices.clone().into();
            let Some(expected) = reference(&program, choices) else { continue };
            let (mut found, first) = (observer.take(), process.machine().failures().first());
            found.has_failed = first.is_some_and(|it| matches!(it.kind, FailureKind::Fault(_)));
            // The reference survives no failure.
            if first.is_some_and(|failure| failure.is_survived) {
                found.calls.truncate(expected.calls.len());
            }
            assert_eq!(found, expected, "seed {seed}: {}", program.checked.sources[0].text);
            compared += 1;
            failing += usize::from(expected.has_failed);
        }
    }
    assert!(0 < failing && failing < compared, "{failing} of {compared}");
}
