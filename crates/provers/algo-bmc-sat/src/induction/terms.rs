// SPDX-License-Identifier: Apache-2.0
//! Words as terms: their parts, and substitution.

use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::FxHashMap;
use sat_circuit::{Circuit, Kind, Op, Word};
use steps::Cost;

/// A visit of a word of a circuit.
const WORD_VISIT_COST: Cost = Cost::new(120);

pub(super) fn operands(kind: Kind) -> Vec<Word> {
    match kind {
        Kind::Const(_) | Kind::Input(_) => vec![],
        Kind::Address(_, a) | Kind::Not(a) | Kind::Extract(a, _) | Kind::Extend(a, _) => vec![a],
        Kind::Apply(_, a, b) | Kind::Concat(a, b) => vec![a, b],
        Kind::Ite(cond, yes, no) => vec![cond, yes, no],
    }
}

/// The words that are reachable from `roots` through words for which `is_wanted` holds. Operands
/// precede their uses.
pub(super) fn subterms(
    circuit: &Circuit,
    roots: impl IntoIterator<Item = Word>,
    is_wanted: impl Fn(Word) -> bool,
) -> BTreeSet<Word> {
    let mut found = BTreeSet::new();
    let mut open = Vec::from_iter(roots);
    while let Some(word) = open.pop() {
        if is_wanted(word) && found.insert(word) {
            open.extend(operands(circuit.kind(word)));
        }
    }
    steps::charge(WORD_VISIT_COST, found.len());
    found
}

/// The words among which a nest of if-then-else terms chooses.
pub(super) fn leaves(circuit: &Circuit, word: Word) -> Vec<Word> {
    let branches = |word| match circuit.kind(word) {
        Kind::Ite(_, yes, no) => vec![yes, no],
        _ => vec![],
    };
    cfa::reachable([word], branches).into_iter().filter(|&it| branches(it).is_empty()).collect()
}

/// Replaces some words by others.
pub(super) struct Substitution {
    /// The words before this one stay as they are.
    first: Word,
    /// Whether a later input without an image stays as it is too.
    keeps_inputs: bool,
    images: FxHashMap<Word, Option<Word>>,
}

impl Substitution {
    /// The substitution that changes only the given words, and what is computed from them.
    pub(super) fn of_words(images: Vec<(Word, Word)>) -> Self {
        Self { keeps_inputs: true, ..Self::new(Word::FALSE, images) }
    }

    /// The substitution that is undefined for the other inputs from `first` on.
    pub(super) fn new(first: Word, images: Vec<(Word, Word)>) -> Self {
        Self {
            first,
            keeps_inputs: false,
            images: images.into_iter().map(|(from, to)| (from, Some(to))).collect(),
        }
    }

    /// The image of `root`; `None` if that of one of its inputs is undefined.
    pub(super) fn apply(&mut self, circuit: &mut Circuit, root: Word) -> Option<Word> {
        let is_open = |word| word >= self.first && !self.images.contains_key(&word);
        for word in subterms(circuit, [root], is_open) {
            let image = self.rebuild(circuit, word);
            self.images.insert(word, image);
        }
        self.image(root)
    }

    /// The image of `root` under a substitution that [`Self::of_words`] has made.
    pub(super) fn rewrite(&mut self, circuit: &mut Circuit, root: Word) -> Word {
        self.apply(circuit, root).expect("each input has an image")
    }

    fn image(&self, word: Word) -> Option<Word> {
        if word < self.first { Some(word) } else { self.images[&word] }
    }

    fn rebuild(&self, circuit: &mut Circuit, word: Word) -> Option<Word> {
        match circuit.kind(word) {
            Kind::Const(_) => Some(word),
            Kind::Input(_) => self.keeps_inputs.then_some(word),
            kind => build(circuit, kind, circuit.width(word), |operand| self.image(operand)),
        }
    }
}

/// The word of a `kind` with the images `of` its operands; `None` if one has no image.
fn build(
    circuit: &mut Circuit,
    kind: Kind,
    width: u32,
    of: impl Fn(Word) -> Option<Word>,
) -> Option<Word> {
    Some(match kind {
        Kind::Const(value) => circuit.constant(value, width),
        Kind::Input(number) => circuit.input(number, width),
        Kind::Address(base, offset) => circuit.address(base, of(offset)?),
        Kind::Not(a) => circuit.not(of(a)?),
        Kind::Apply(op, a, b) => circuit.apply(op, of(a)?, of(b)?),
        Kind::Ite(cond, yes, no) => circuit.ite(of(cond)?, of(yes)?, of(no)?),
        Kind::Extract(whole, from) => circuit.extract(of(whole)?, from, width),
        Kind::Concat(high, low) => circuit.join(of(high)?, of(low)?),
        Kind::Extend(a, signed) => circuit.resize(of(a)?, width, signed),
    })
}

/// Copies words into another circuit, in which some bits are constants. It does not visit the
/// branches that these bits exclude.
pub(super) struct Copier<'c> {
    source: &'c Circuit,
    copies: FxHashMap<Word, Word>,
    /// The inputs that have been copied, each with its copy.
    pub(super) inputs: Vec<(Word, Word)>,
}

impl<'c> Copier<'c> {
    pub(super) fn new(source: &'c Circuit, known: &BTreeMap<Word, bool>) -> Self {
        let constant = |value| if value { Word::TRUE } else { Word::FALSE };
        let copies = known.iter().map(|(&bit, &value)| (bit, constant(value))).collect();
        Self { source, copies, inputs: Vec::new() }
    }

    pub(super) fn has_copied(&self, word: Word) -> bool {
        self.copies.contains_key(&word)
    }

    /// The copy of `root` in `target`, which must be the same circuit in each call.
    pub(super) fn copy(&mut self, target: &mut Circuit, root: Word) -> Word {
        let mut stack = vec![root];
        while let Some(word) = stack.pop() {
            if self.has_copied(word) {
                continue;
            }
            match self.try_copy(target, word) {
                Ok(copy) => {
                    steps::charge(WORD_VISIT_COST, 1);
                    self.copies.insert(word, copy);
                    if let Kind::Input(_) = self.source.kind(word) {
                        self.inputs.push((word, copy));
                    }
                }
                Err(operand) => stack.extend([word, operand]),
            }
        }
        self.copies[&root]
    }

    /// The copy of `word`, or an operand that must be copied first.
    fn try_copy(&self, target: &mut Circuit, word: Word) -> Result<Word, Word> {
        let of = |operand| self.copies.get(&operand).copied().ok_or(operand);
        match self.source.kind(word) {
            Kind::Ite(cond, yes, _) if of(cond)? == Word::TRUE => of(yes),
            Kind::Ite(cond, _, no) if of(cond)? == Word::FALSE => of(no),
            Kind::Apply(Op::And, a, _) if of(a)? == Word::FALSE => Ok(Word::FALSE),
            kind => {
                for operand in operands(kind) {
                    of(operand)?;
                }
                let copy = build(target, kind, self.source.width(word), |it| of(it).ok());
                Ok(copy.expect("each operand has a copy"))
            }
        }
    }
}

pub(super) fn implies(circuit: &mut Circuit, premise: Word, conclusion: Word) -> Word {
    circuit.ite(premise, conclusion, Word::TRUE)
}

/// `a <= b`, without signs.
pub(super) fn at_most(circuit: &mut Circuit, a: Word, b: Word) -> Word {
    let exceeds = circuit.apply(Op::Ult, b, a);
    circuit.not(exceeds)
}
