// SPDX-License-Identifier: Apache-2.0
//! Boolean connectives, if-then-else, and the slicing and joining of words.

use crate::circuit::mask;
use crate::{Circuit, Kind, Op, Word};

/// The maximum number of if-then-else conditions that are moved outwards when bytes are
/// concatenated to a word.
const MAX_SPLITS: u32 = 64;

impl Circuit {
    /// The complement.
    pub fn not(&mut self, a: Word) -> Word {
        self.build(Kind::Not(a), self.width(a))
    }

    /// The conjunction of two bits.
    pub fn and(&mut self, a: Word, b: Word) -> Word {
        self.apply(Op::And, a, b)
    }

    /// The disjunction of two bits.
    pub fn or(&mut self, a: Word, b: Word) -> Word {
        let (a, b) = (self.not(a), self.not(b));
        let neither = self.and(a, b);
        self.not(neither)
    }

    /// `cond ? yes : no`.
    pub fn ite(&mut self, cond: Word, yes: Word, no: Word) -> Word {
        match self.kind(cond) {
            _ if yes == no || cond == Word::TRUE => yes,
            Kind::Const(_) => no,
            Kind::Not(cond) => self.ite(cond, no, yes),
            _ => self.build(
                Kind::Ite(cond, self.cofactor(yes, cond, true), self.cofactor(no, cond, false)),
                self.width(yes),
            ),
        }
    }

    /// Simplifies `word` under the assumption that `cond` has the value `truth`, if the word is an
    /// if-then-else on that condition.
    fn cofactor(&self, word: Word, cond: Word, truth: bool) -> Word {
        match self.kind(word) {
            Kind::Ite(own, yes, no) if own == cond => {
                if truth {
                    yes
                } else {
                    no
                }
            }
            _ => word,
        }
    }

    /// `width` bits from position `from` on.
    pub fn extract(&mut self, word: Word, from: u32, width: u32) -> Word {
        if width == self.width(word) { word } else { self.build(Kind::Extract(word, from), width) }
    }

    /// Truncates or extends a word.
    pub fn resize(&mut self, word: Word, width: u32, signed: bool) -> Word {
        if width <= self.width(word) {
            return self.extract(word, 0, width);
        }
        self.build(Kind::Extend(word, signed && self.may_be_negative(word)), width)
    }

    /// Whether the highest bit may be set.
    pub fn may_be_negative(&self, word: Word) -> bool {
        self.facts(word).high > mask(self.width(word)) >> 1
    }

    /// The concatenation of two words of any widths.
    pub fn join(&mut self, high: Word, low: Word) -> Word {
        self.build(Kind::Concat(high, low), self.width(high) + self.width(low))
    }

    /// Joins parts of one width, the lowest first. Conditions that several parts share are moved outside, which
    /// recovers the words that were stored bytewise on different paths.
    pub fn concat(&mut self, parts: &[Word]) -> Word {
        if let [only] = *parts { only } else { self.concat_within(parts, &mut { MAX_SPLITS }) }
    }

    fn concat_within(&mut self, parts: &[Word], splits: &mut u32) -> Word {
        let condition = |part: &Word| match self.kind(*part) {
            Kind::Ite(cond, ..) => Some(cond),
            _ => None,
        };
        let newest =
            parts.iter().filter(|part| condition(part).is_some()).max().and_then(condition);
        let shared =
            newest.filter(|_| parts.iter().filter(|part| condition(part) == newest).count() > 1);
        if let Some(cond) = shared.filter(|_| *splits > 0) {
            *splits -= 1;
            let [yes, no] = [true, false].map(|truth| {
                let parts =
                    Vec::from_iter(parts.iter().map(|&part| self.cofactor(part, cond, truth)));
                self.concat_within(&parts, splits)
            });
            return self.ite(cond, yes, no);
        }
        let (step, width) =
            (self.width(parts[0]), parts.iter().map(|&part| self.width(part)).sum());
        for (at, &part) in (0..).zip(parts) {
            if let Kind::Extract(whole, from) = self.kind(part)
                && from == at * step
            {
                for signed in [false, true] {
                    let whole = self.resize(whole, width, signed);
                    if (0..)
                        .zip(parts)
                        .all(|(at, &part)| self.extract(whole, at * step, step) == part)
                    {
                        return whole;
                    }
                }
                break;
            }
        }
        parts[1..].iter().fold(parts[0], |low, &high| self.join(high, low))
    }

    /// A simpler word that is equivalent to the operation `kind` with `width` bits, if there is
    /// one.
    pub(crate) fn rewrite(&mut self, kind: Kind, width: u32) -> Option<Word> {
        match kind {
            Kind::Const(_) | Kind::Input(_) | Kind::Address(..) => None,
            Kind::Not(a) => match self.kind(a) {
                Kind::Not(twice) => Some(twice),
                _ => None,
            },
            Kind::Apply(op, a, b) => self.rewrite_operator(op, a, b),
            Kind::Ite(cond, yes, no) => self.rewrite_ite(cond, yes, no),
            Kind::Concat(high, low) => {
                (self.value(high) == Some(0)).then(|| self.resize(low, width, false))
            }
            Kind::Extend(a, signed) => match self.kind(a) {
                Kind::Extend(inner, same) if same == signed => {
                    Some(self.resize(inner, width, signed))
                }
                Kind::Extract(whole, 0)
                    if !signed
                        && self.facts(whole).high <= mask(self.width(a))
                        && self.width(whole) == width =>
                {
                    Some(whole)
                }
                _ => None,
            },
            Kind::Extract(whole, from) => match self.kind(whole) {
                Kind::Extract(outer, start) => Some(self.extract(outer, start + from, width)),
                Kind::Extend(low, _) | Kind::Concat(_, low) if from + width <= self.width(low) => {
                    Some(self.extract(low, from, width))
                }
                Kind::Extend(low, signed) if from == 0 => Some(self.resize(low, width, signed)),
                Kind::Concat(high, low) if from >= self.width(low) => {
                    Some(self.extract(high, from - self.width(low), width))
                }
                _ => None,
            },
        }
    }

    fn rewrite_ite(&mut self, cond: Word, yes: Word, no: Word) -> Option<Word> {
        let (width, negated) = (self.width(yes), self.not(cond));
        let is_bit = |word| {
            matches!(self.kind(word), Kind::Const(0 | 1))
                || matches!(self.kind(word), Kind::Extend(bit, false) if self.width(bit) == 1)
        };
        Some(match (yes, no, self.kind(yes), self.kind(no)) {
            _ if yes == no => yes,
            (Word::TRUE, ..) => self.or(cond, no),
            (Word::FALSE, ..) => self.and(negated, no),
            (_, Word::TRUE, ..) => self.or(negated, yes),
            (_, Word::FALSE, ..) => self.and(cond, yes),
            _ if is_bit(yes) && is_bit(no) => {
                let [yes, no] = [yes, no].map(|word| self.extract(word, 0, 1));
                let bit = self.ite(cond, yes, no);
                self.resize(bit, width, false)
            }
            (.., Kind::Address(base, a), Kind::Address(same, b)) if base == same => {
                let offset = self.ite(cond, a, b);
                self.address(base, offset)
            }
            (_, _, Kind::Ite(inner, a, b), _) if a == no || b == no => {
                self.merged_ite(cond, inner, [a, b], no)
            }
            (.., Kind::Ite(inner, a, b)) if a == yes || b == yes => {
                self.merged_ite(negated, inner, [a, b], yes)
            }
            _ => return None,
        })
    }

    /// `outer ? (inner ? a : b) : common`, where `a` or `b` is `common`.
    fn merged_ite(&mut self, outer: Word, inner: Word, [a, b]: [Word; 2], common: Word) -> Word {
        let (inner, other) = if b == common { (inner, a) } else { (self.not(inner), b) };
        let both = self.and(outer, inner);
        self.ite(both, other, common)
    }
}
