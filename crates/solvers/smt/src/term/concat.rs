// SPDX-License-Identifier: Apache-2.0
//! Concatenation of bit-vectors.
//!
//! A value stored and reloaded bytewise must simplify to itself: adjacent extracts of one term are
//! fused, sign bits become an extension, and if-then-elses on one condition are merged.

use test_assertions::test_assert;

use super::ids::TermId;
use super::node::Term;
use super::store::Terms;

impl Terms {
    /// Concatenation; the total width must not exceed 128.
    pub fn concat(&mut self, high: TermId, low: TermId) -> TermId {
        let (above, below) = (self.width(high), self.width(low));
        let width = above + below;
        test_assert!(width <= 128, "bit-vectors have at most 128 bits");
        match (self.as_bv(high), self.as_bv(low)) {
            (Some(h), Some(l)) => return self.bv(width, h << below | l),
            (Some(0), None) => return self.zext(width, low),
            _ => {}
        }
        if let Some(t) = self.fuse_adjacent(high, low, below) {
            return t;
        }
        match (self.get(high), self.get(low)) {
            // Associate to the right, so that adjacent slices meet.
            (&Term::Concat(first, second), _) => {
                let rest = self.concat(second, low);
                return self.concat(first, rest);
            }
            (_, &Term::Concat(second, rest)) => {
                if let Some(merged) = self.fuse_adjacent(high, second, self.width(second)) {
                    return self.concat(merged, rest);
                }
            }
            (&Term::Ite(c, a, b), &Term::Ite(d, v, w)) if c == d => {
                let merged = self.nested(|terms| {
                    let (x, y) = (terms.concat(a, v), terms.concat(b, w));
                    terms.ite(c, x, y)
                });
                if let Some(merged) = merged {
                    return merged;
                }
            }
            _ => {}
        }
        self.intern(Term::Concat(high, low))
    }

    /// Fuses adjacent extracts of one term, or sign bits with the term below.
    fn fuse_adjacent(&mut self, high: TermId, low: TermId, below: u32) -> Option<TermId> {
        match *self.get(high) {
            Term::Extract { hi, lo, arg } if lo >= below => {
                if self.extract(lo - 1, lo - below, arg) == low {
                    return Some(self.extract(hi, lo - below, arg));
                }
                (hi == lo).then(|| self.sign_above(high, 1, low)).flatten()
            }
            Term::Extract { hi, lo, .. } if hi == lo => self.sign_above(high, 1, low),
            Term::Sext { width, arg } if self.width(arg) == 1 => self.sign_above(arg, width, low),
            // The high slice of a zero extension.
            Term::Zext { width, arg } => {
                let Term::Extract { hi, lo, arg: whole } = *self.get(arg) else { return None };
                if lo < below || self.extract(lo - 1, lo - below, whole) != low {
                    return None;
                }
                let part = self.extract(hi, lo - below, whole);
                Some(self.zext(width + below, part))
            }
            _ => None,
        }
    }

    /// Sign-extends `low` by `copies` bits, if `sign` is its sign bit.
    fn sign_above(&mut self, sign: TermId, copies: u32, low: TermId) -> Option<TermId> {
        let below = self.width(low);
        (self.extract(below - 1, below - 1, low) == sign).then(|| self.sext(below + copies, low))
    }
}
