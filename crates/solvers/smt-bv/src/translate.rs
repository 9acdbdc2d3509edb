// SPDX-License-Identifier: Apache-2.0
//! Translates terms to words. A read over a write becomes an if-then-else, and a read of an array
//! variable a fresh input, which is called a cell. A read over many writes is *deferred*: an input
//! stands for it until a model depends on its value.

use std::cell::RefCell;

use rustc_hash::FxHashMap;
use sat_circuit::{Circuit, Model, Op, Word};
use smt::{BvBin, BvCmp, BvUn, Sort, Term, TermId, Terms};

use crate::floats::Floats;
use crate::quotients::Quotients;

/// A constant factor with this many ones needs a deep multiplier.
const DENSE_BITS: u32 = 6;
/// A read is deferred if it adds more words than this to the circuit.
const MAX_READ_WORDS: usize = 32;

/// The form in which equations between sums are bit-blasted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Sums {
    /// With common summands cancelled.
    Normalised,
    /// As they were built. Unrolled programs share partial sums between steps, whereas each normal
    /// form needs an adder of its own.
    AsWritten,
}

impl Sums {
    fn sides(self, terms: &Terms, t: TermId) -> Option<(TermId, TermId)> {
        terms.sides_as_written(t).filter(|_| self == Sums::AsWritten)
    }

    /// Visits the operands that the translation of a term needs.
    pub(crate) fn operands(self, terms: &Terms, t: TermId, visit: &mut dyn FnMut(TermId)) {
        match self.sides(terms, t) {
            Some((a, b)) => [a, b].into_iter().for_each(visit),
            None => terms.get(t).for_each_child(visit),
        }
    }

    /// The terms to translate for `roots`, operands first.
    pub(crate) fn post_order(
        self,
        terms: &Terms,
        roots: &[TermId],
        skip: impl FnMut(TermId) -> bool,
    ) -> Vec<TermId> {
        terms.post_order_by(roots, skip, |t, visit| self.operands(terms, t, visit))
    }
}

/// A read of an array variable.
#[derive(Clone, Copy)]
pub(crate) struct Cell {
    pub(crate) array: TermId,
    pub(crate) index: Word,
    pub(crate) value: Word,
}

/// A circuit with the words of the terms translated so far.
pub(crate) struct Translator {
    pub(crate) circuit: Circuit,
    /// The scalar variables with their inputs.
    pub(crate) variables: Vec<(TermId, Word)>,
    pub(crate) cells: Vec<Cell>,
    /// The number of low bits in which input variables are free. Their higher bits are fixed to
    /// zero.
    input_bits: u32,
    sums: Sums,
    /// The word of each translated term. Arrays have no word of their own; their entry only marks
    /// their operands as translated.
    words: FxHashMap<TermId, Word>,
    reads: FxHashMap<(TermId, Word), Word>,
    /// The exact word of each deferred read.
    deferred: FxHashMap<TermId, Word>,
    quotients: Quotients,
    /// The number of inputs of the circuit.
    inputs: u32,
}

impl Translator {
    /// A translator that restricts variables to `input_bits` bits; with 64 it is exact.
    pub(crate) fn new(input_bits: u32, sums: Sums) -> Self {
        let (circuit, variables, cells, words, reads, deferred, quotients) = Default::default();
        let inputs = 0;
        Self {
            circuit,
            variables,
            cells,
            input_bits,
            sums,
            words,
            reads,
            deferred,
            quotients,
            inputs,
        }
    }

    /// The word of a term of [`Fragment::Floats`](crate::fragment::Fragment::Floats).
    pub(crate) fn word(&mut self, terms: &Terms, root: TermId) -> Word {
        if let Some(&word) = self.words.get(&root) {
            return word;
        }
        for t in self.sums.post_order(terms, &[root], |t| self.words.contains_key(&t)) {
            let is_array = matches!(terms.sort(t), Sort::Array { .. });
            let word = if is_array { Word::FALSE } else { self.operator(terms, t) };
            self.words.insert(t, word);
            self.quotients.record(terms, t);
        }
        self.words[&root]
    }

    /// The equations that define the deferred reads on which the values of `roots` in `model`
    /// depend, if the model violates one of them. If there are none, the roots have the same
    /// values with the exact reads.
    pub(crate) fn missing_definitions(
        &mut self,
        terms: &Terms,
        roots: &[TermId],
        model: &mut Model,
    ) -> Vec<Word> {
        if self.deferred.is_empty() {
            return Vec::new();
        }
        let mut relevant = self.justification(terms, roots, model);
        relevant.retain(|t| self.deferred.contains_key(t));
        let mut value = |word| model.value(&self.circuit, word);
        if relevant.iter().all(|t| value(self.words[t]) == value(self.deferred[t])) {
            return Vec::new();
        }
        let define = |t| self.circuit.apply(Op::Eq, self.words[&t], self.deferred[&t]);
        relevant.into_iter().map(define).collect()
    }

    /// The terms that determine the values of `roots` in `model`. They include only one branch of an
    /// if-then-else, and one operand of a false conjunction or a true disjunction.
    fn justification(&self, terms: &Terms, roots: &[TermId], model: &mut Model) -> Vec<TermId> {
        let model = RefCell::new(model);
        let holds = |t: TermId| model.borrow_mut().value(&self.circuit, self.words[&t]) == 1;
        let reasons = |t: TermId, visit: &mut dyn FnMut(TermId)| match *terms.get(t) {
            Term::Ite(cond, yes, no) => {
                visit(cond);
                visit(if holds(cond) { yes } else { no });
            }
            Term::And(ref parts) | Term::Or(ref parts) => {
                let decisive = matches!(terms.get(t), Term::Or(_));
                match parts.iter().find(|&&part| holds(part) == decisive) {
                    Some(&part) => visit(part),
                    None => parts.iter().copied().for_each(visit),
                }
            }
            _ => self.sums.operands(terms, t, visit),
        };
        terms.post_order_by(roots, |_| false, reasons)
    }

    /// The input of a variable or a cell.
    fn input(&mut self, width: u32) -> Word {
        self.unrestricted_input(width.min(self.input_bits))
    }

    fn unrestricted_input(&mut self, width: u32) -> Word {
        self.inputs += 1;
        self.circuit.input(self.inputs - 1, width)
    }

    /// Distributes `extend(x + k) * c` for constants `k` and a dense `c`, so that it shares the
    /// multiplier of `extend(x) * c`. A SAT solver cannot relate two such multipliers.
    fn distributed(&mut self, terms: &Terms, t: TermId) -> Option<Word> {
        let Term::BvBin(BvBin::Mul, extended, c) = *terms.get(t) else { return None };
        let (Term::Sext { width, arg } | Term::Zext { width, arg }) = *terms.get(extended) else {
            return None;
        };
        let Term::BvBin(BvBin::Add, x, k) = *terms.get(arg) else { return None };
        terms.as_bv(k).and(terms.as_bv(c)).filter(|c| c.count_ones() >= DENSE_BITS)?;
        let is_signed = matches!(terms.get(extended), Term::Sext { .. });
        let [extended, c, x, k] = [extended, c, x, k].map(|operand| self.words[&operand]);
        let circuit = &mut self.circuit;
        let (x, k) = (circuit.resize(x, width, is_signed), circuit.resize(k, width, true));
        // What wraps around in the narrow sum is a multiple of its modulus.
        let wide = circuit.apply(Op::Add, x, k);
        let wrapped = circuit.apply(Op::Sub, extended, wide);
        let (narrow, low) = (terms.width(arg), circuit.constant(0, terms.width(arg)));
        let high = circuit.extract(wrapped, narrow, width - narrow);
        let wrapped = circuit.join(high, low);
        let products = [x, k, wrapped].map(|summand| binary(circuit, BvBin::Mul, summand, c));
        products.into_iter().reduce(|sum, product| circuit.apply(Op::Add, sum, product))
    }

    fn operator(&mut self, terms: &Terms, t: TermId) -> Word {
        if let Some(word) = self.distributed(terms, t) {
            return word;
        }
        if let Some(bit) = self.quotients.comparison((terms, &self.words), &mut self.circuit, t) {
            return bit;
        }
        let (circuit, of) = (&mut self.circuit, |operand: &TermId| self.words[operand]);
        match terms.get(t) {
            Term::True => Word::TRUE,
            Term::False => Word::FALSE,
            &Term::Bv { width, bits } => circuit.constant(bits as u64, width),
            Term::Var { .. } => {
                let width = if terms.sort(t) == Sort::Bool { 1 } else { terms.width(t) };
                let input = self.input(width);
                self.variables.push((t, input));
                self.circuit.resize(input, width, false)
            }
            Term::Not(a) | Term::BvUn(BvUn::Not, a) => circuit.not(of(a)),
            Term::BvUn(BvUn::Neg, a) => circuit.negate_if(Word::TRUE, of(a)),
            Term::And(parts) => parts.iter().fold(Word::TRUE, |all, a| circuit.and(all, of(a))),
            Term::Or(parts) => parts.iter().fold(Word::FALSE, |any, a| circuit.or(any, of(a))),
            Term::Ite(cond, yes, no) => circuit.ite(of(cond), of(yes), of(no)),
            &Term::Eq(a, b) => {
                let (a, b) = self.sums.sides(terms, t).unwrap_or((a, b));
                circuit.apply(Op::Eq, of(&a), of(&b))
            }
            Term::BvBin(op, a, b) => binary(circuit, *op, of(a), of(b)),
            Term::BvCmp(op, a, b) => {
                let is_strict = matches!(op, BvCmp::Ult | BvCmp::Slt);
                let (a, b) = if is_strict { (of(a), of(b)) } else { (of(b), of(a)) };
                let less = match op {
                    BvCmp::Ult | BvCmp::Ule => circuit.apply(Op::Ult, a, b),
                    BvCmp::Slt | BvCmp::Sle => circuit.apply_signed(Op::Ult, a, b),
                };
                if is_strict { less } else { circuit.not(less) }
            }
            Term::Extract { hi, lo, arg } => circuit.extract(of(arg), *lo, hi - lo + 1),
            Term::Zext { width, arg } => circuit.resize(of(arg), *width, false),
            Term::Sext { width, arg } => circuit.resize(of(arg), *width, true),
            Term::Concat(high, low) => circuit.join(of(high), of(low)),
            Term::FpUn(op, a) => Floats { circuit }.unary(*op, of(a)),
            Term::FpBin(op, a, b) => Floats { circuit }.binary(*op, of(a), of(b)),
            Term::FpCmp(op, a, b) => Floats { circuit }.compare(*op, of(a), of(b)),
            Term::Select(array, index) => {
                let size = circuit.size();
                let exact = self.read(terms, *array, self.words[index]);
                if self.circuit.size() <= size + MAX_READ_WORDS
                    || self.circuit.value(exact).is_some()
                {
                    return exact;
                }
                self.deferred.insert(t, exact);
                self.unrestricted_input(terms.width(t))
            }
            Term::ConstArray { .. } | Term::Store { .. } => unreachable!("arrays have no word"),
            Term::Int(_)
            | Term::IntAdd(_)
            | Term::IntMulConst(..)
            | Term::IntMul(..)
            | Term::IntDiv(..)
            | Term::IntMod(..)
            | Term::IntLe(..) => unreachable!("the caller has checked the fragment"),
        }
    }

    fn read(&mut self, terms: &Terms, array: TermId, index: Word) -> Word {
        if let Some(&known) = self.reads.get(&(array, index)) {
            return known;
        }
        let word = match *terms.get(array) {
            Term::ConstArray { element, .. } => self.words[&element],
            Term::Store { array: below, base, ref writes } => {
                let offset = self.circuit.apply(Op::Sub, index, self.words[&base]);
                let mut word = self.read(terms, below, index);
                writes.for_each(|at, element| {
                    let hits = self.circuit.apply_constant(Op::Eq, offset, at as u64);
                    word = self.circuit.ite(hits, self.words[&element], word);
                });
                word
            }
            Term::Ite(cond, yes, no) => {
                let (yes, no) = (self.read(terms, yes, index), self.read(terms, no, index));
                self.circuit.ite(self.words[&cond], yes, no)
            }
            _ => {
                let Sort::Array { element, .. } = terms.sort(array) else {
                    unreachable!("constructors guarantee an array operand")
                };
                let input = self.input(element);
                let value = self.circuit.resize(input, element, false);
                self.cells.push(Cell { array, index, value });
                value
            }
        };
        self.reads.insert((array, index), word);
        word
    }
}

fn binary(circuit: &mut Circuit, op: BvBin, a: Word, b: Word) -> Word {
    let op = match op {
        BvBin::Sdiv => return circuit.apply_signed(Op::Udiv, a, b),
        BvBin::Srem => return circuit.apply_signed(Op::Urem, a, b),
        // A negative coefficient would otherwise cost an adder for nearly every bit.
        BvBin::Mul if circuit.value(b).is_some() && circuit.may_be_negative(b) => {
            let magnitude = circuit.negate_if(Word::TRUE, b);
            let product = circuit.apply(Op::Mul, a, magnitude);
            return circuit.negate_if(Word::TRUE, product);
        }
        BvBin::Add => Op::Add,
        BvBin::Sub => Op::Sub,
        BvBin::Mul => Op::Mul,
        BvBin::Udiv => Op::Udiv,
        BvBin::Urem => Op::Urem,
        BvBin::Shl => Op::Shl,
        BvBin::Lshr => Op::Lshr,
        BvBin::Ashr => Op::Ashr,
        BvBin::And => Op::And,
        BvBin::Or => Op::Or,
        BvBin::Xor => Op::Xor,
    };
    circuit.apply(op, a, b)
}
