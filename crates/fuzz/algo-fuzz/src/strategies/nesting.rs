// SPDX-License-Identifier: Apache-2.0
//! Overflows the stack, by repeating a piece of a seed as in the pumping lemma.
//!
//! Coverage does not reward depth, and mutants are short. So each short piece of a seed that recurses is repeated a
//! little. If the stack grows with it, and goes on growing with more, it is repeated often enough to fill the stack.
//! A mutant that was cut off at a great depth gets a longer run instead.

use std::cell::RefCell;
use std::ops::Range;
use std::rc::Rc;

use cfa::{Fault, Span};
use cfa_vm::{Counter, FailureKind};
use concrete_libc::Process;
use rustc_hash::{FxHashMap, FxHashSet};
use steps::{Steps, Stopwatch};
use test_case::{Part, TestCase};

use crate::context::{Context, Listener, Origin};
use crate::executor::{FIRST_WORK, MUTANT_WORK, run};
use crate::scheduler::Strategy;
use crate::share::Share;

/// The strategy gets one in this many steps, after the first few.
const SHARE: u32 = 24;
const ALLOWANCE: Steps = Steps::mega(30);
/// The length of the longest piece, and the most pieces that are tried in a seed and in a turn.
const MAX_PIECE: usize = 16;
const MAX_PIECES: usize = 400;
const PIECES_PER_TURN: usize = 8;
/// The repetitions that show whether the stack grows, and whether it goes on beyond the usual limits of a depth.
const FEW: usize = 64;
const MANY: usize = 4096;
/// The bytes of the stack for each repetition, in the attempts to fill it. The first suffices for the smallest
/// frames, and the later ones suit a program that refuses long inputs.
const BYTES_PER_REPETITION: [u64; 4] = [4, 24, 96, 512];
/// The most bytes of an argument or a variable on Linux, and of any other part.
const MAX_STRING: usize = (128 << 10) - 1;
const MAX_CONTENTS: usize = 16 << 20;
/// The instruction limit of a run that is to fill the stack.
const FILLING_WORK: u64 = 4 * FIRST_WORK;
/// How often the stack is filled by one call or allocation, unless it overflows.
const ATTEMPTS: u32 = 2;
/// The most seeds that wait.
const MAX_WAITING: usize = 256;

/// Some bytes of a test case.
type Piece = (Part, Range<usize>);

pub(super) struct Nesting {
    share: Share,
    waiting: Rc<RefCell<Waiting>>,
    stack_size: u64,
    /// The seed whose pieces are being tried, and those that are left, the last first.
    current: Option<(Recursing, Vec<Piece>)>,
    /// The pieces that have been tried, each with the byte before it.
    tried: FxHashSet<Vec<u8>>,
    /// The attempts to fill the stack, by the operation at its top.
    attempts: FxHashMap<Span, u32>,
}

/// A seed whose run may have recursed.
struct Recursing {
    case: Rc<TestCase>,
    /// What the run has read.
    parts: Vec<Part>,
    depth: usize,
    work: u64,
}

/// The seeds that have not been tried yet.
struct Waiting {
    /// The first blocks of the functions that may fill the stack, each with the count that suggests it.
    signs: Vec<(Counter, u8)>,
    seeds: Vec<Recursing>,
}

impl Listener for Waiting {
    fn on_seed(&mut self, case: &Rc<TestCase>, process: &Process) {
        let machine = process.machine();
        if self.seeds.len() < MAX_WAITING
            && self.signs.iter().any(|&(block, least)| machine.counts()[block.index()] >= least)
        {
            let mut parts = process.observations().inputs.clone();
            parts.extend((1..case.arguments.len()).map(Part::Argument));
            let (depth, work) = (machine.deepest().0, process.work_from_start());
            self.seeds.push(Recursing { case: Rc::clone(case), parts, depth, work });
        }
    }
}

impl Nesting {
    /// `None` unless the stack is checked, and the program may fill it little by little.
    pub(super) fn new(context: &mut Context) -> Option<Self> {
        let code = context.executor.complete.machine().code();
        let (module, stack) =
            (&code.executable().module, code.executable().observed.stack.as_ref()?);
        let sign = |(function, count)| Some((code.entry_counter(function)?, count));
        let (signs, stack_size) =
            (Vec::from_iter(stack.frames.growing(module).filter_map(sign)), stack.size);
        (!signs.is_empty()).then(|| Self {
            share: Share::one_in(SHARE).with_allowance(ALLOWANCE),
            waiting: context.subscribe(Waiting { signs, seeds: Vec::new() }),
            stack_size,
            current: None,
            tried: FxHashSet::default(),
            attempts: FxHashMap::default(),
        })
    }

    /// Does a piece of work. Returns whether there was any.
    fn work(&mut self, context: &mut Context) -> bool {
        let watch = Stopwatch::start();
        if let Some((case, top)) = context.deep_mutant.take() {
            self.fill(context, top, [case].into_iter());
        } else if let Some((seed, mut pieces)) = self.current.take().or_else(|| self.next_seed()) {
            for (part, piece) in
                pieces.split_off(pieces.len().saturating_sub(PIECES_PER_TURN)).iter().rev()
            {
                self.try_piece(context, &seed, part, piece);
            }
            self.current = (!pieces.is_empty()).then_some((seed, pieces));
        } else {
            return false;
        }
        self.share.charge(watch.elapsed());
        true
    }

    /// The smallest seed that waits, with its new pieces.
    fn next_seed(&mut self) -> Option<(Recursing, Vec<Piece>)> {
        let seeds = &mut self.waiting.borrow_mut().seeds;
        let seed = seeds.swap_remove((0..seeds.len()).min_by_key(|&at| seeds[at].case.size())?);
        let all =
            (1..=MAX_PIECE).flat_map(|length| seed.parts.iter().map(move |part| (part, length)));
        let all = all.filter_map(|(part, length)| Some((part, seed.case.part(part)?, length)));
        let all = all.flat_map(|(part, bytes, length)| {
            let starts = seed.case.fixed_prefix(part)..(bytes.len() + 1).saturating_sub(length);
            starts
                .take(MAX_PIECES * MAX_PIECE)
                .map(move |start| (part, bytes, start..start + length))
        });
        let new = all.filter(|(_, bytes, piece)| {
            self.tried.insert(bytes[piece.start.saturating_sub(1)..piece.end].to_vec())
        });
        let mut pieces =
            Vec::from_iter(new.map(|(part, _, piece)| (part.clone(), piece)).take(MAX_PIECES));
        pieces.reverse();
        Some((seed, pieces))
    }

    /// Repeats a `piece` of a `part` of a seed ever more often, for as long as the stack grows with it.
    fn try_piece(
        &mut self,
        context: &mut Context,
        seed: &Recursing,
        part: &Part,
        piece: &Range<usize>,
    ) {
        let bytes = seed.case.part(part).expect("the piece is from this part");
        let is_string = matches!(part, Part::Argument(_) | Part::Variable(_));
        let room = if is_string { MAX_STRING } else { MAX_CONTENTS }.saturating_sub(bytes.len());
        let repeated =
            |count: usize| {
                let middle = bytes[piece.clone()].repeat(count.min(room / piece.len()));
                Rc::new(seed.case.with_part(
                    part,
                    &[&bytes[..piece.start], &middle, &bytes[piece.end..]].concat(),
                ))
            };
        let mut top = None;
        for count in [FEW, MANY] {
            let max_work = 2 * seed.work + MUTANT_WORK * (count / FEW) as u64;
            let has_overflowed = overflows(context, repeated(count), max_work);
            let machine = context.executor.focused.machine();
            let (depth, deepest) = machine.deepest();
            top = deepest
                .map(|it| machine.code().span(it))
                .filter(|it| self.attempts.get(it) < Some(&ATTEMPTS));
            if has_overflowed || top.is_none() || depth < seed.depth + count / 2 {
                return;
            }
        }
        let counts = BYTES_PER_REPETITION.map(|bytes| (self.stack_size / bytes) as usize);
        self.fill(context, top.expect("the stack has grown"), counts.into_iter().map(repeated));
    }

    /// Runs `cases`, which nest the operation at `top`, until one overflows the stack.
    fn fill(
        &mut self,
        context: &mut Context,
        top: Span,
        mut cases: impl Iterator<Item = Rc<TestCase>>,
    ) {
        let attempts = self.attempts.entry(top).or_default();
        if *attempts < ATTEMPTS {
            let has_overflowed = cases.any(|case| overflows(context, case, FILLING_WORK));
            *attempts = if has_overflowed { ATTEMPTS } else { *attempts + 1 };
        }
    }
}

/// Runs a test case, and reports it if it overflows the stack in a new place. Returns whether it overflows it.
fn overflows(context: &mut Context, case: Rc<TestCase>, max_work: u64) -> bool {
    run(&mut context.executor.focused, &case, max_work);
    context.executor.runs += 1;
    let failure = context.executor.focused.machine().failures().last();
    let Some(overflow) = failure.filter(|it| it.kind == FailureKind::Fault(Fault::StackOverflow))
    else {
        return false;
    };
    if context.findings.is_new(overflow, &case) {
        // All guards take more work.
        context.examine(case, 3 * max_work, Origin::LongMutant);
    }
    true
}

impl Strategy for Nesting {
    fn take_turn(&mut self, context: &mut Context, _: ()) -> bool {
        !self.share.is_exceeded(context.steps) && self.work(context)
    }

    fn take_spare_turn(&mut self, context: &mut Context, _: ()) -> bool {
        self.work(context)
    }
}
