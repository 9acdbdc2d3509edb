// SPDX-License-Identifier: Apache-2.0
//! Calls a fuzz target that keeps state several times in one process, on the inputs of seeds.
//!
//! A sequence is no seed, so the other strategies stay as fast as for a target without state. The
//! sequences that reach new code are kept here, and are extended.

use std::rc::Rc;

use algo_concolic::INSTRUCTION_COST;
use rand::prelude::*;
use rand_pcg::Pcg64Mcg;
use steps::{Deadline, Stopwatch};
use test_case::{Bytes, TestCase};

use crate::context::{BATCH_WORK, Context, Origin};
use crate::executor::{MUTANT_FACTOR, MUTANT_WORK, run};
use crate::mutation::Mutator;
use crate::scheduler::Strategy;
use crate::share::Share;

/// Sequences get one in this many steps.
const SHARE: u32 = 32;
/// The most earlier calls of a sequence.
const MAX_CALLS: usize = 512;

/// The inputs of some calls, and an estimate of their instructions.
#[derive(Clone, Default)]
struct Sequence {
    inputs: Vec<Bytes>,
    work: u64,
}

pub(super) struct Sequences {
    share: Share,
    kept: Vec<Sequence>,
}

impl Strategy for Sequences {
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        if context.corpus.len() == 0 || !self.share.is_due(context.steps) {
            return false;
        }
        let watch = Stopwatch::start();
        let deadline = Deadline::after(INSTRUCTION_COST.of(BATCH_WORK as usize));
        while !deadline.is_over() {
            let sequence = self.generate(context);
            self.try_sequence(context, sequence);
        }
        self.share.charge(watch.elapsed());
        true
    }
}

impl Sequences {
    pub(super) fn new() -> Self {
        Self { share: Share::one_in(SHARE), kept: Vec::new() }
    }

    /// A kept sequence or none, then the inputs of some seeds, and at last a seed or its mutant.
    fn generate(&self, context: &mut Context) -> Sequence {
        let Context { corpus, random, dictionary, .. } = context;
        let start = self.kept.choose(random).filter(|_| random.random());
        let mut sequence = start.cloned().unwrap_or_default();
        let any_seed = |random: &mut Pcg64Mcg| corpus.at(random.random_range(0..corpus.len()));
        for _ in 0..random.random_range(usize::from(start.is_none())..=2) {
            let seed = any_seed(random);
            // A counter or a table overflows only after many calls.
            let most = (BATCH_WORK / (seed.work + 1)).max(1);
            let count = if random.random_ratio(1, 8) { 1 << random.random_range(1..10) } else { 1 };
            let count = most.min(count).min(MAX_CALLS.saturating_sub(sequence.inputs.len()) as u64);
            sequence.inputs.extend((0..count).map(|_| seed.case.input.clone()));
            sequence.work += count * seed.work;
        }
        let (seed, other) = (any_seed(random), any_seed(random));
        sequence.inputs.push(match random.random() {
            true => Mutator { random, dictionary, seed, other }.mutate_contents().input,
            false => seed.case.input.clone(),
        });
        sequence.work += seed.work;
        sequence
    }

    /// Runs a sequence, reports its failures, and keeps it if it reaches new code.
    fn try_sequence(&mut self, context: &mut Context, sequence: Sequence) {
        let mut earlier_inputs = sequence.inputs.clone();
        let input = earlier_inputs.pop().expect("a sequence has a last call");
        let case = Rc::new(TestCase { input, earlier_inputs, ..TestCase::default() });
        run(&mut context.executor.focused, &case, MUTANT_FACTOR * sequence.work + MUTANT_WORK);
        context.executor.runs += 1;
        let (machine, work) =
            (context.executor.focused.machine(), context.executor.focused.work_from_start());
        let fails = !machine.failures().is_empty();
        if machine.failures().iter().any(|failure| context.findings.is_new(failure, &case))
            || context.guidance.has_new_block(machine.counts())
        {
            let examined = context.examine(case, 3 * work + MUTANT_WORK, Origin::Mutant { work });
            if examined.has_new_block && !fails && sequence.inputs.len() < MAX_CALLS {
                self.kept.push(sequence);
            }
        }
    }
}
