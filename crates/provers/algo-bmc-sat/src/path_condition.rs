// SPDX-License-Identifier: Apache-2.0
//! Path conditions as lists of branch conditions, which merging shortens again.

use sat_circuit::{Circuit, Kind, Op, Word};

/// How deep conjunctions are searched to decide a condition.
const MAX_DEPTH: u32 = 3;
/// The most conjuncts that are remembered for one condition.
const MAX_CONJUNCTS: usize = 64;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Step {
    cond: Word,
    /// The conjunction of all conditions on the path up to this step.
    all: Word,
    /// The lengths of [`PathCondition::known`] before this step.
    known: [u32; 2],
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct PathCondition {
    steps: Vec<Step>,
    /// The bits that are false on the path, and those that are true.
    known: [Vec<Word>; 2],
}

impl PathCondition {
    pub(crate) fn word(&self) -> Word {
        self.steps.last().map_or(Word::TRUE, |step| step.all)
    }

    pub(crate) fn assume(&mut self, circuit: &mut Circuit, cond: Word) {
        let (all, known) =
            (circuit.and(self.word(), cond), self.known.each_ref().map(|known| known.len() as u32));
        self.steps.push(Step { cond, all, known });
        let mut open = vec![(cond, true)];
        for _ in 0..MAX_CONJUNCTS {
            let Some((bit, truth)) = open.pop() else { break };
            match circuit.kind(bit) {
                Kind::Not(inner) => {
                    open.push((inner, !truth));
                    continue;
                }
                Kind::Apply(Op::And, a, b) if truth => open.extend([(b, true), (a, true)]),
                Kind::Apply(Op::And, a, b) => open.extend(
                    [(a, b), (b, a)]
                        .iter()
                        .filter(|pair| self.decide(circuit, pair.0) == Some(true))
                        .map(|pair| (pair.1, false)),
                ),
                _ => {}
            }
            self.known[usize::from(truth)].push(bit);
        }
    }

    /// The value of a bit, if it follows syntactically.
    pub(crate) fn decide(&self, circuit: &Circuit, bit: Word) -> Option<bool> {
        self.decide_within(circuit, bit, MAX_DEPTH)
    }

    fn decide_within(&self, circuit: &Circuit, bit: Word, depth: u32) -> Option<bool> {
        match circuit.kind(bit) {
            Kind::Const(value) => Some(value == 1),
            Kind::Not(inner) => self.decide_within(circuit, inner, depth).map(|truth| !truth),
            _ if self.known[0].contains(&bit) => Some(false),
            _ if self.known[1].contains(&bit) => Some(true),
            Kind::Apply(Op::And, a, b) if depth > 0 => {
                match [a, b].map(|part| self.decide_within(circuit, part, depth - 1)) {
                    [Some(false), _] | [_, Some(false)] => Some(false),
                    [a, b] => a.and(b),
                }
            }
            _ => None,
        }
    }

    /// The first constant upper bound of a word on the path. Later ones are ignored, so that equal
    /// computations stay equal words.
    pub(crate) fn upper_bound(&self, circuit: &Circuit, word: Word) -> Option<u64> {
        self.known[1].iter().find_map(|&bit| match circuit.kind(bit) {
            Kind::Apply(Op::Ult, own, bound) if own == word => circuit.value(bound)?.checked_sub(1),
            Kind::Apply(Op::Eq, own, value) if own == word => circuit.value(value),
            _ => None,
        })
    }

    /// A word of the same width that equals `word` on this path, with constant zeros in the high
    /// bits that an upper bound on the path excludes.
    pub(crate) fn narrow(&self, circuit: &mut Circuit, word: Word) -> Word {
        self.upper_bound(circuit, word).map_or(word, |most| low_bits(circuit, word, most))
    }

    /// Drops the high bits of a signed input that are zero on the path, as in
    /// `if (0 < x && x < 10) sum += x`. Values computed from the input then have a small range even
    /// after a merge, and so need few gates and cannot overflow.
    pub(crate) fn narrow_signed(&self, circuit: &mut Circuit, word: Word) -> Word {
        let Kind::Input(_) = circuit.kind(word) else { return word };
        // A signed comparison is an unsigned one with inverted sign bits.
        let zero = 1 << (circuit.width(word) - 1);
        let biased = circuit.apply_constant(Op::Xor, word, zero);
        let excludes_negative = |&bit: &Word| match circuit.kind(bit) {
            Kind::Apply(Op::Ult, own, bound) => own == biased && circuit.facts(bound).low >= zero,
            _ => false,
        };
        if !self.known[0].iter().any(excludes_negative) {
            return word;
        }
        let most = self.upper_bound(circuit, biased).and_then(|most| most.checked_sub(zero));
        most.map_or(word, |most| low_bits(circuit, word, most))
    }

    /// Replaces if-then-else terms at the top of `word` by the branch that this path condition
    /// selects syntactically.
    pub(crate) fn simplify(&self, circuit: &Circuit, mut word: Word) -> Word {
        while let Kind::Ite(cond, yes, no) = circuit.kind(word)
            && let Some(truth) = self.decide(circuit, cond)
        {
            word = if truth { yes } else { no };
        }
        word
    }

    pub(crate) fn common_prefix(&self, other: &Self) -> usize {
        self.steps.iter().zip(&other.steps).take_while(|(a, b)| a.cond == b.cond).count()
    }

    /// Replaces this condition by its disjunction with the disjoint path `other`. Returns a bit
    /// that is set on the original path and not on `other`.
    pub(crate) fn merge(&mut self, circuit: &mut Circuit, other: &Self) -> Word {
        let common = self.common_prefix(other);
        let suffixes = [&self.steps[common..], &other.steps[common..]];
        let conjunction = |circuit: &mut Circuit, steps: &[Step]| {
            steps.iter().fold(Word::TRUE, |all, step| circuit.and(all, step.cond))
        };
        let (selector, either) = match suffixes {
            [[a, ours @ ..], [b, theirs @ ..]] if a.cond == circuit.not(b.cond) => {
                let [ours, theirs] = [ours, theirs].map(|steps| conjunction(circuit, steps));
                (a.cond, circuit.ite(a.cond, ours, theirs))
            }
            _ => {
                let [ours, theirs] = suffixes.map(|steps| conjunction(circuit, steps));
                (ours, disjunction(circuit, ours, theirs))
            }
        };
        if let Some(first) = self.steps.drain(common..).next() {
            self.known
                .iter_mut()
                .zip(first.known)
                .for_each(|(known, length)| known.truncate(length as usize));
        }
        if either != Word::TRUE {
            self.assume(circuit, either);
        }
        selector
    }
}

/// Clears the high bits of `word` that are zero in all values up to `most`. The width stays the
/// same.
fn low_bits(circuit: &mut Circuit, word: Word, most: u64) -> Word {
    let low = circuit.extract(word, 0, most.max(1).ilog2() + 1);
    circuit.resize(low, circuit.width(word), false)
}

/// `a || b`, which is recognised as true if a truth table over at most six of their parts shows it.
fn disjunction(circuit: &mut Circuit, a: Word, b: Word) -> Word {
    fn table(circuit: &Circuit, bit: Word, depth: u32, atoms: &mut Vec<Word>) -> Option<u64> {
        Some(match circuit.kind(bit) {
            Kind::Not(inner) => !table(circuit, inner, depth, atoms)?,
            Kind::Apply(Op::And, a, b) if depth > 0 => {
                table(circuit, a, depth - 1, atoms)? & table(circuit, b, depth - 1, atoms)?
            }
            _ => {
                let at = atoms.iter().position(|&atom| atom == bit).unwrap_or(atoms.len());
                if at == atoms.len() {
                    atoms.push(bit);
                }
                (at < 6).then(|| u64::MAX / ((1 << (1 << at)) + 1))?
            }
        })
    }
    let either = circuit.or(a, b);
    if table(circuit, either, 7, &mut Vec::new()) == Some(u64::MAX) { Word::TRUE } else { either }
}
