// SPDX-License-Identifier: Apache-2.0
//! Words and their concrete semantics.

use rustc_hash::FxHashMap;
use steps::Cost;

use crate::Facts;

/// Building a word of a circuit.
const WORD_COST: Cost = Cost::new(120);
/// Computing the value of a word.
const WORD_VALUE_COST: Cost = Cost::new(37);

/// A node of a [`Circuit`]. Truth values are words of one bit. Operands precede their uses.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Word(pub(crate) u32);

impl Word {
    /// The bit 0.
    pub const FALSE: Word = Word(0);
    /// The bit 1.
    pub const TRUE: Word = Word(1);
}

/// An operator on two words of one width, with the semantics of SMT-LIB.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[expect(missing_docs, reason = "the names are those of SMT-LIB")]
pub enum Op {
    And,
    Or,
    Xor,
    Add,
    Sub,
    Mul,
    Udiv,
    Urem,
    Shl,
    Lshr,
    Ashr,
    Eq,
    Ult,
    Umulo,
}

/// What a word computes.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Kind {
    /// A constant.
    Const(u64),
    /// A free variable.
    Input(u32),
    /// A base address plus an offset. It is not folded, so that its object stays evident.
    Address(u64, Word),
    /// The complement.
    Not(Word),
    /// A binary operator.
    Apply(Op, Word, Word),
    /// If-then-else.
    Ite(Word, Word, Word),
    /// The bits of a word from a position on.
    Extract(Word, u32),
    /// High and low bits.
    Concat(Word, Word),
    /// Zero extension, or sign extension if the flag is set.
    Extend(Word, bool),
}

pub(crate) struct Node {
    pub(crate) kind: Kind,
    pub(crate) width: u32,
    facts: Facts,
}

/// A store of words.
pub struct Circuit {
    pub(crate) nodes: Vec<Node>,
    /// The hash-consing table: the simplified word for each requested operation and width.
    pub(crate) table: FxHashMap<(Kind, u32), Word>,
}

/// The greatest value of a width.
pub(crate) fn mask(width: u32) -> u64 {
    u64::MAX >> (64 - width)
}

impl Default for Circuit {
    fn default() -> Self {
        let mut circuit = Self { nodes: Vec::new(), table: FxHashMap::default() };
        assert_eq!([0, 1].map(|bit| circuit.constant(bit, 1)), [Word::FALSE, Word::TRUE]);
        circuit
    }
}

impl Circuit {
    /// The number of words.
    pub fn size(&self) -> usize {
        self.nodes.len()
    }

    /// What a word computes.
    pub fn kind(&self, word: Word) -> Kind {
        self.nodes[word.0 as usize].kind
    }

    /// The number of bits of `word`.
    pub fn width(&self, word: Word) -> u32 {
        self.nodes[word.0 as usize].width
    }

    /// The bounds and residues that hold for all values of `word`.
    pub fn facts(&self, word: Word) -> Facts {
        self.nodes[word.0 as usize].facts
    }

    /// The value of `word`, if the word is constant.
    pub fn value(&self, word: Word) -> Option<u64> {
        let Facts { low, high, .. } = self.facts(word);
        (low == high).then_some(low)
    }

    /// The constant word with the low `width` bits of `value`.
    pub fn constant(&mut self, value: u64, width: u32) -> Word {
        self.build(Kind::Const(value & mask(width)), width)
    }

    /// The free variable of `width` bits that `number` identifies. Equal arguments give the same
    /// word.
    pub fn input(&mut self, number: u32, width: u32) -> Word {
        self.build(Kind::Input(number), width)
    }

    /// A word for the address `base + offset`. Unlike a plain sum, it keeps the base recognisable,
    /// so that the object of an access can be found.
    pub fn address(&mut self, base: u64, offset: Word) -> Word {
        self.build(Kind::Address(base, offset), self.width(offset))
    }

    /// The simplified word for the operation `kind` with `width` bits.
    pub(crate) fn build(&mut self, kind: Kind, width: u32) -> Word {
        steps::charge(WORD_COST, 1);
        if let Some(&word) = self.table.get(&(kind, width)) {
            return word;
        }
        let word = self.rewrite(kind, width).unwrap_or_else(|| {
            let facts = self.derive(kind, width);
            // The bytes of an address must be recognisable when they are put together again.
            let is_kept = match kind {
                Kind::Extract(whole, _) => {
                    width == 8 && matches!(self.kind(whole), Kind::Address(..))
                }
                _ => matches!(kind, Kind::Const(_) | Kind::Address(..)),
            };
            if facts.low == facts.high && !is_kept {
                return self.constant(facts.low, width);
            }
            self.nodes.push(Node { kind, width, facts });
            Word(u32::try_from(self.nodes.len() - 1).expect("fewer than 2^32 words"))
        });
        self.table.insert((kind, width), word);
        word
    }

    /// The value of anything but an input, if those of its operands are known.
    pub(crate) fn compute(
        &self,
        kind: Kind,
        width: u32,
        of: impl Fn(Word) -> Option<u64>,
    ) -> Option<u64> {
        steps::charge(WORD_VALUE_COST, 1);
        let signed =
            |word| Some((of(word)? << (64 - self.width(word))) as i64 >> (64 - self.width(word)));
        let value = match kind {
            Kind::Const(value) => value,
            Kind::Input(_) => return None,
            Kind::Address(base, offset) => base.wrapping_add(of(offset)?),
            Kind::Not(a) => !of(a)?,
            Kind::Ite(cond, yes, no) => of(if of(cond)? == 1 { yes } else { no })?,
            Kind::Extract(whole, from) => of(whole)? >> from,
            Kind::Concat(high, low) => of(high)? << self.width(low) | of(low)?,
            Kind::Extend(a, false) => of(a)?,
            Kind::Extend(a, true) => signed(a)? as u64,
            Kind::Apply(op, left, right) => {
                let (a, b) = (of(left)?, of(right)?);
                match op {
                    Op::And => a & b,
                    Op::Or => a | b,
                    Op::Xor => a ^ b,
                    Op::Add => a.wrapping_add(b),
                    Op::Sub => a.wrapping_sub(b),
                    Op::Mul => a.wrapping_mul(b),
                    Op::Udiv => a.checked_div(b).unwrap_or(u64::MAX),
                    Op::Urem => a.checked_rem(b).unwrap_or(a),
                    Op::Shl => a.unbounded_shl(b.min(64) as u32),
                    Op::Lshr => a.unbounded_shr(b.min(64) as u32),
                    Op::Ashr => (signed(left)? >> b.min(63)) as u64,
                    Op::Eq => (a == b).into(),
                    Op::Ult => (a < b).into(),
                    Op::Umulo => {
                        a.checked_mul(b).is_none_or(|exact| exact > mask(self.width(left))).into()
                    }
                }
            }
        };
        Some(value & mask(width))
    }
}

/// An assignment to all inputs, also to those created later.
#[derive(Clone, Debug, Default)]
pub struct Model {
    /// The values of the inputs. An input without an entry is 0.
    pub(crate) inputs: FxHashMap<Word, u64>,
    values: Vec<u64>,
}

impl Model {
    /// The model in which the given inputs have the given values, and all others are 0.
    pub fn new(inputs: impl IntoIterator<Item = (Word, u64)>) -> Self {
        Self { inputs: inputs.into_iter().collect(), values: Vec::new() }
    }

    /// The value of an input.
    pub fn input(&self, input: Word) -> u64 {
        self.inputs.get(&input).copied().unwrap_or(0)
    }

    /// The value of a word.
    pub fn value(&mut self, circuit: &Circuit, word: Word) -> u64 {
        for index in self.values.len()..=word.0 as usize {
            let Node { kind, width, .. } = circuit.nodes[index];
            let value =
                circuit.compute(kind, width, |operand| Some(self.values[operand.0 as usize]));
            self.values.push(value.unwrap_or_else(|| self.input(Word(index as u32))));
        }
        self.values[word.0 as usize]
    }
}
