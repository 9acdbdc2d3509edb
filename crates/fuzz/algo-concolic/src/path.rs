// SPDX-License-Identifier: Apache-2.0
//! The symbolic values of a run, its path condition, and the goals along it.

use std::rc::Rc;

use cfa::Span;
use cfa_vm::{Counter, InputId};
use rustc_hash::{FxHashMap, FxHashSet};
use sat_circuit::{Answer, Circuit, Op, Solver, Word};

/// The maximum number of input bytes on which a symbolic value may depend. A value that depends on
/// more is treated as a constant.
const MAX_BYTES: usize = 12;
/// Once the circuit has this many words, all further values are treated as constants.
const MAX_WORDS: usize = 100_000;
/// A value that results from a longer chain of operations than this is treated as a constant.
const MAX_DEPTH: u32 = 40;
/// The most conditions that are kept for one byte.
const MAX_CONDITIONS: usize = 24;
/// The maximum number of solver goals on one path for failing the same check or entering the same
/// block.
const MAX_GOALS_PER_AIM: u32 = 2;
const MAX_CONFLICTS: i32 = 300;

/// A word that depends on the input.
#[derive(Clone)]
pub(crate) struct Symbol {
    pub(crate) word: Word,
    /// The indices of the input bytes (variables) on which the word depends, in ascending order.
    variables: Rc<[usize]>,
    depth: u32,
}

/// A byte of the input, or the bytes of one nondeterministic number.
struct Variable {
    word: Word,
    input: InputId,
    offset: usize,
    /// The number of bytes.
    size: usize,
    value: u64,
    /// The indices of the path conditions that mention this input byte.
    conditions: Vec<usize>,
}

impl Variable {
    /// The changes of bytes that give the variable a new value.
    fn changes(&self, value: u64) -> impl Iterator<Item = Change> {
        let (old, new) = (self.value.to_le_bytes(), value.to_le_bytes());
        let changed = (0..self.size).filter(move |&at| old[at] != new[at]);
        changed.map(move |at| Change { input: self.input, offset: self.offset + at, byte: new[at] })
    }
}

/// What a solver query is meant to achieve.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Aim {
    /// To fail a check of the operation.
    Fail(Span),
    /// To enter a block.
    Enter(Counter),
    /// To match one more `byte` in a loop that compares strings, after so many have `matched`.
    Match { branch: Counter, matched: u32, byte: u8 },
}

/// A condition that is false on the executed path, and that the solver is to make true.
pub(crate) struct Goal {
    pub(crate) aim: Aim,
    bit: Symbol,
    /// The number of path conditions that precede the goal.
    conditions: usize,
}

/// The bytes of the input on which a branch depends.
pub(crate) struct Field {
    pub(crate) branch: Counter,
    variables: Rc<[usize]>,
}

/// A new value for a byte of an input.
#[derive(Clone, Copy)]
pub(crate) struct Change {
    pub(crate) input: InputId,
    pub(crate) offset: usize,
    pub(crate) byte: u8,
}

#[derive(Default)]
pub(crate) struct Path {
    pub(crate) circuit: Circuit,
    variables: Vec<Variable>,
    numbers: FxHashMap<(InputId, usize), usize>,
    /// The path conditions, in execution order. Each is a bit that is 1 in this run.
    conditions: Vec<Symbol>,
    pub(crate) goals: Vec<Goal>,
    goal_counts: FxHashMap<Aim, u32>,
    /// The distinct groups of input bytes on which branches depend, each with the first such
    /// branch.
    pub(crate) fields: Vec<Field>,
    known_fields: FxHashSet<Rc<[usize]>>,
}

impl Path {
    /// The symbolic variable for the number at `offset` of `input`, created on first use. It has
    /// these `bytes` in this run, the lowest first.
    pub(crate) fn input(&mut self, input: InputId, offset: usize, bytes: &[u8]) -> Symbol {
        let number = *self.numbers.entry((input, offset)).or_insert(self.variables.len());
        if number == self.variables.len() {
            let size = bytes.len();
            let value = bytes.iter().rev().fold(0, |value, &byte| value << 8 | u64::from(byte));
            let word = self.circuit.input(number as u32, 8 * size as u32);
            self.variables.push(Variable {
                word,
                input,
                offset,
                size,
                value,
                conditions: Vec::new(),
            });
        }
        Symbol { word: self.variables[number].word, variables: [number].into(), depth: 0 }
    }

    /// The symbolic value that `build` computes from `operands`. Returns `None`, so that the
    /// concrete value is used, if the result is constant or exceeds a limit on input bytes, depth
    /// or circuit size.
    pub(crate) fn derive<'s>(
        &mut self,
        operands: impl IntoIterator<Item = &'s Symbol>,
        build: impl FnOnce(&mut Circuit) -> Word,
    ) -> Option<Symbol> {
        let mut operands = operands.into_iter();
        let mut result = operands.next()?.clone();
        for operand in operands {
            let mut variables = [&result.variables[..], &operand.variables].concat();
            variables.sort_unstable();
            variables.dedup();
            (result.variables, result.depth) = (variables.into(), result.depth.max(operand.depth));
        }
        result.depth += 1;
        if result.variables.len() > MAX_BYTES
            || result.depth > MAX_DEPTH
            || self.circuit.size() > MAX_WORDS
        {
            return None;
        }
        result.word = build(&mut self.circuit);
        self.circuit.value(result.word).is_none().then_some(result)
    }

    /// A copy of `symbol` whose word is transformed by `build`. The new word must not depend on
    /// further variables.
    pub(crate) fn rewrite(
        &mut self,
        symbol: &Symbol,
        build: impl FnOnce(&mut Circuit, Word) -> Word,
    ) -> Symbol {
        Symbol { word: build(&mut self.circuit, symbol.word), ..symbol.clone() }
    }

    /// Appends the path condition that `bit` is 1.
    pub(crate) fn assume(&mut self, bit: Symbol) {
        for &variable in bit.variables.iter() {
            let known = &mut self.variables[variable].conditions;
            if known.len() < MAX_CONDITIONS
                && known.iter().all(|&it| self.conditions[it].word != bit.word)
            {
                known.push(self.conditions.len());
            }
        }
        self.conditions.push(bit);
    }

    /// Records that a branch depends on the bytes of a symbol.
    pub(crate) fn note_field(&mut self, branch: Counter, symbol: &Symbol) {
        if self.known_fields.insert(Rc::clone(&symbol.variables)) {
            self.fields.push(Field { branch, variables: Rc::clone(&symbol.variables) });
        }
    }

    /// The changes that set all bits of a field.
    pub(crate) fn all_ones(&self, field: &Field) -> Vec<Change> {
        self.fill(&field.variables, 0xff)
    }

    /// The sets of changes that make a field zero, and large but positive in either byte order.
    pub(crate) fn other_extremes(&self, field: &Field) -> Vec<Vec<Change>> {
        let mut extremes = vec![self.fill(&field.variables, 0)];
        if let [first, .., last] = *field.variables {
            extremes.extend([self.fill(&[first], 0x7f), self.fill(&[last], 0x7f)]);
        }
        extremes
    }

    fn fill(&self, variables: &[usize], byte: u8) -> Vec<Change> {
        let value = u64::from_le_bytes([byte; 8]);
        variables.iter().flat_map(|&number| self.variables[number].changes(value)).collect()
    }

    /// Whether this path may get another solver goal for `aim`.
    pub(crate) fn wants(&self, aim: Aim) -> bool {
        self.goal_counts.get(&aim).is_none_or(|&count| count < MAX_GOALS_PER_AIM)
    }

    /// Adds the solver goal of making `bit` 1 under the path conditions so far, which would achieve
    /// `aim`. Does nothing if `aim` has enough goals.
    pub(crate) fn aim_at(&mut self, aim: Aim, bit: Symbol) {
        if self.wants(aim) {
            *self.goal_counts.entry(aim).or_default() += 1;
            self.goals.push(Goal { aim, bit, conditions: self.conditions.len() });
        }
    }

    /// Asks `solver` for input bytes that satisfy `goal` and the path conditions before it; `None`
    /// if it finds none. Only the bytes on which the goal depends may change, so conditions on
    /// other bytes are omitted.
    pub(crate) fn solve(&mut self, solver: &mut Solver, goal: &Goal) -> Option<Vec<Change>> {
        let free = &goal.bit.variables;
        let related = free.iter().flat_map(|&variable| &self.variables[variable].conditions);
        let related =
            related.filter(|&&position| position < goal.conditions).map(|&it| &self.conditions[it]);
        let mut bits = Vec::new();
        for condition in related {
            bits.push(condition.word);
            for &fixed in condition.variables.iter().filter(|variable| !free.contains(variable)) {
                let Variable { word, value, .. } = self.variables[fixed];
                bits.push(self.circuit.apply_constant(Op::Eq, word, value));
            }
        }
        bits.sort_unstable();
        bits.dedup();
        bits.push(goal.bit.word);
        let mut answer = solver.check(&self.circuit, &bits, Some(MAX_CONFLICTS));
        // A number that has bounded a loop is fixed by the path, so the goal is also solved alone.
        if matches!(answer, Answer::Unsat) && free.iter().any(|&it| self.variables[it].size > 1) {
            answer = solver.check(&self.circuit, &[goal.bit.word], Some(MAX_CONFLICTS));
        }
        let Answer::Sat(model) = answer else { return None };
        let change = |&number: &usize| {
            let variable = &self.variables[number];
            variable.changes(model.input(variable.word))
        };
        Some(free.iter().flat_map(change).collect())
    }
}
