// SPDX-License-Identifier: Apache-2.0
//! Loops that only read and count are quantifiers, and are instantiated instead of unrolled.
//!
//! Such a loop leaves in some iteration `n`, and all iterations from its start up to `n` get back to
//! the head. So its body is executed once, for a fresh `n`. That the earlier iterations continue is a
//! universal fact, of which only some instances are assumed: those that read a cell which is also
//! read elsewhere (E-matching; Detlefs, Nelson and Saxe, 2005, section 5).
//!
//! This over-approximates the program; if a model is spurious, the loops are unrolled. The instances restrict no execution
//! of the program, since they hold for its `n`, and trivially if it does not enter the loop.

use std::collections::BTreeMap;

use cfa::liveness::DeadVars;
use cfa::{BinOp, ExprKind, Loop, Op, Program, Scope, VarId};
use cpa_core::Stop;
use numeric::Integers;
use rustc_hash::FxHashSet;
use sat_circuit::Op::{Add, Eq, Sub, Ult};
use sat_circuit::{Circuit, Kind, Word};

use crate::affine::{Form, form_of, quotient};
use crate::executor::{Executor, Frontier};
use crate::memory::{Location, MAX_CASES};
use crate::state::State;

/// The maximum number of rounds in which quantifiers are instantiated by matching their patterns
/// against memory reads. The reads of an instance may match in the next round.
const MAX_ROUNDS: usize = 6;
/// The most instances of one quantifier.
const MAX_INSTANCES: usize = 300;

/// An innermost loop without effects, whose counter is not used afterwards.
pub(crate) struct ReadOnlyLoop {
    counter: VarId,
    /// The variables that the loop assigns, other than its counter.
    temporaries: Vec<VarId>,
}

impl ReadOnlyLoop {
    pub(crate) fn recognise(program: &Program, dead: &DeadVars, it: &Loop) -> Option<Self> {
        let is_inside = |node| it.body.binary_search(&node).is_ok();
        let is_local = |var| matches!(program.var(var).scope, Scope::Local(_));
        let (mut increments, mut temporaries, mut exits) = (Vec::new(), Vec::new(), Vec::new());
        let mut reads = false;
        for &id in it.body.iter().flat_map(|&node| &program.node(node).leaving) {
            let edge = program.edge(id);
            match edge.op {
                Op::Assign { var, value } if edge.dst == it.head => increments.push((var, value)),
                _ if is_inside(edge.dst) && program.loops.is_head(edge.dst) => return None,
                Op::Skip | Op::Assume { .. } | Op::Unsupported { .. } => {}
                Op::Assign { var, .. } | Op::Load { var, .. } => temporaries.push(var),
                _ => return None,
            }
            reads |= matches!(edge.op, Op::Load { .. });
            if !is_inside(edge.dst) && !program.node(edge.dst).leaving.is_empty() {
                exits.push(id);
            }
        }
        let &(counter, value) = increments.first()?;
        let exprs = &program.exprs;
        let ExprKind::Binary(BinOp::Add, old, step) = exprs.get(value).kind else { return None };
        let counts = exprs.get(old).kind == ExprKind::Var(counter)
            && exprs.as_const(step) == Some(1)
            && increments.iter().all(|&other| other == (counter, value))
            && !temporaries.contains(&counter);
        let is_private = is_local(counter)
            && temporaries.iter().all(|&var| is_local(var))
            && exits.iter().all(|&edge| dead.after(edge).contains(&counter));
        (reads && counts && is_private).then_some(Self { counter, temporaries })
    }
}

/// The cells at `base + stride * k + i`, for each `i` below the stride's magnitude, that iteration `k` may read.
struct Pattern {
    location: Location,
    base: Form,
    stride: i128,
}

impl Pattern {
    /// The number of the iteration that reads at `offset`, as a word of `width` bits; `None` on
    /// overflow.
    fn iteration(&self, circuit: &mut Circuit, offset: Word, width: u32) -> Option<Word> {
        let distance = form_of(circuit, offset).add_scaled(Integers, -1, &self.base)?;
        Some(quotient(circuit, &distance, self.stride, width))
    }
}

/// One execution of a [`ReadOnlyLoop`].
#[derive(Clone)]
struct Execution<'e> {
    it: &'e Loop,
    counter: VarId,
    /// The state at the loop head.
    state: State,
    start: Word,
}

/// The universally quantified fact that a read-only loop returns to its head in every iteration
/// before the last. Instances of this fact replace the unrolling of the loop.
pub(crate) struct Quantifier<'e> {
    execution: Execution<'e>,
    last: Word,
    patterns: Vec<Pattern>,
}

impl<'e> Executor<'e> {
    /// Tries to replace a read-only loop by its last iteration and a quantifier over the earlier
    /// ones, adding the states that leave the loop to `outer`. Returns false if the loop must be
    /// unrolled instead.
    pub(crate) fn quantify(
        &mut self,
        it: &'e Loop,
        read_only: &ReadOnlyLoop,
        state: &State,
        outer: &mut Frontier,
    ) -> Result<bool, Stop> {
        // A live variable that the loop assigns carries a value from one iteration to the next.
        if read_only.temporaries.iter().any(|var| state.locals.contains_key(var)) {
            return Ok(false);
        }
        let (counter, start) = (read_only.counter, self.get(state, read_only.counter));
        let execution = Execution { it, counter, state: state.clone(), start };
        let distant = self.circuit.apply_constant(Add, start, MAX_CASES as u64);
        let is_long = self.may_continue(&execution, distant)?;
        if !self.is_feasible_with(state, is_long) {
            return Ok(false);
        }
        let last = self.fresh(self.circuit.width(start));
        let previous = self.circuit.apply_constant(Sub, last, 1);
        let (is_first, has_continued) =
            (self.circuit.apply(Eq, last, start), self.may_continue(&execution, previous)?);
        let (mut leaving, is_reached) = (state.clone(), self.circuit.or(is_first, has_continued));
        leaving.path.assume(self.circuit, is_reached);
        self.set(&mut leaving, counter, last);
        let known = self.unrolling.arrays.triggers.len();
        self.iterate_once(it, leaving, outer)?;
        let patterns = self.patterns(known, last);
        self.quantifiers.push(Quantifier { execution, last, patterns });
        Ok(true)
    }

    /// The access patterns, linear in `counter`, of the recorded reads of initial memory from index
    /// `first` on.
    fn patterns(&self, first: usize, counter: Word) -> Vec<Pattern> {
        let reads = self.unrolling.arrays.triggers[first..].iter();
        let reads = reads.map(|&(location, offset)| (location, form_of(self.circuit, offset)));
        let mut patterns: Vec<Pattern> = Vec::new();
        for (location, mut base) in itertools::sorted(reads) {
            // A path drops the high bits of a counter that it bounds.
            let is_counter = |&(atom, _): &(Word, i128)| {
                atom == counter || self.circuit.kind(atom) == Kind::Extract(counter, 0)
            };
            let Some(at) = base.terms.iter().position(is_counter) else { continue };
            let (_, stride) = base.terms.remove(at);
            let is_covered = patterns.last().is_some_and(|it| {
                (it.location, &it.base.terms, it.stride) == (location, &base.terms, stride)
                    && base.constant.wrapping_sub(it.base.constant) < stride.saturating_abs()
            });
            if !is_covered {
                patterns.push(Pattern { location, base, stride });
            }
        }
        patterns
    }

    /// The condition under which the iteration for a value of the counter gets back to the head.
    fn continues(&mut self, execution: &Execution<'e>, value: Word) -> Result<Word, Stop> {
        let (mut state, ends) = (execution.state.clone(), self.unrolling.ends.len());
        self.set(&mut state, execution.counter, value);
        let arrivals = self.iterate_once(execution.it, state, &mut Frontier::new())?;
        self.unrolling.ends.truncate(ends);
        Ok(arrivals.iter().fold(Word::FALSE, |any, state| self.circuit.or(any, state.path.word())))
    }

    /// The condition under which the iteration with the counter at `value` gets back to the loop
    /// head if loads yield arbitrary values. Only the bounds of the counter remain in this
    /// condition.
    fn may_continue(&mut self, execution: &Execution<'e>, value: Word) -> Result<Word, Stop> {
        self.ignores_memory = true;
        let holds = self.continues(execution, value);
        self.ignores_memory = false;
        holds
    }

    /// Instantiates the quantifiers of read-only loops for the iterations that match recorded
    /// memory reads, and conjoins the instances to the condition of every path end.
    pub(crate) fn instantiate_quantifiers(&mut self) -> Result<(), Stop> {
        let quantifiers = std::mem::take(&mut self.quantifiers);
        self.unrolling.has_quantifiers = !quantifiers.is_empty();
        let mut by_location: BTreeMap<Location, Vec<(usize, &Pattern)>> = BTreeMap::new();
        for (index, quantifier) in quantifiers.iter().enumerate() {
            for pattern in &quantifier.patterns {
                by_location.entry(pattern.location).or_default().push((index, pattern));
            }
        }
        let mut instances = vec![FxHashSet::default(); quantifiers.len()];
        let mut all = Word::TRUE;
        for _ in 0..MAX_ROUNDS {
            for (location, offset) in std::mem::take(&mut self.unrolling.arrays.triggers) {
                for &(index, pattern) in by_location.get(&location).into_iter().flatten() {
                    let (quantifier, known) = (&quantifiers[index], &mut instances[index]);
                    let width = self.circuit.width(quantifier.last);
                    if let Some(value) = pattern.iteration(self.circuit, offset, width)
                        && known.len() < MAX_INSTANCES
                        && known.insert(value)
                    {
                        let holds = self.instance(quantifier, value)?;
                        all = self.circuit.and(all, holds);
                    }
                }
            }
        }
        for (_, path) in &mut self.unrolling.ends {
            *path = self.circuit.and(*path, all);
        }
        Ok(())
    }

    fn instance(&mut self, quantifier: &Quantifier<'e>, value: Word) -> Result<Word, Stop> {
        let Quantifier { execution, last, .. } = quantifier;
        let [index, count] = [value, *last].map(|it| self.circuit.apply(Sub, it, execution.start));
        let is_earlier = self.circuit.apply(Ult, index, count);
        let applies = self.circuit.and(execution.state.path.word(), is_earlier);
        if applies == Word::FALSE {
            return Ok(Word::TRUE);
        }
        let continues = self.continues(execution, value)?;
        Ok(self.circuit.ite(applies, continues, Word::TRUE))
    }
}
