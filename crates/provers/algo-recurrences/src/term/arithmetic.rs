// SPDX-License-Identifier: Apache-2.0
//! Simplifying constructors for conditionals, division, remainders and wrap-around.

use cfa::IntTy;
use cfa::ir::BinOp;
use numeric::Interval;
use rustc_hash::FxHashMap;

use crate::error::Result;
use crate::term::polynomial::Poly;
use crate::term::store::{AtomKind, CondId, CondKind, TermStore};
use crate::term::substitution::Substitution;

/// The maximum number of remainders eliminated in a divisibility test.
const REMAINDERS: usize = 8;

impl TermStore {
    /// `if cond then yes else no`.
    pub(crate) fn ite(&mut self, cond: CondId, yes: Poly, no: Poly) -> Poly {
        match TermStore::as_truth(cond) {
            Some(true) => return yes,
            Some(false) => return no,
            None if yes == no => return yes,
            None => {}
        }
        if let CondKind::Not(inner) = self.cond(cond) {
            let inner = *inner;
            return self.ite(inner, no, yes);
        }
        let nested = |value: &Poly| self.as_ite(value).filter(|inner| inner.0 == cond);
        let (yes, no) = (nested(&yes).map_or(yes, |x| x.1), nested(&no).map_or(no, |x| x.2));
        if yes == no {
            return yes;
        }
        if let (Some(if_so), Some(if_not)) = (yes.as_constant(), no.as_constant())
            && (if_so, if_not) != (1, 0)
            && let Some(difference) = if_so.checked_sub(if_not)
        {
            let indicator = self.term(AtomKind::Ite(cond, Poly::constant(1), Poly::constant(0)));
            let scaled = indicator.scale(difference).and_then(|scaled| scaled.plus(&no));
            return scaled.unwrap_or_else(|_| self.term(AtomKind::Ite(cond, yes, no)));
        }
        self.term(AtomKind::Ite(cond, yes, no))
    }

    /// 1 where the condition holds, else 0.
    pub(crate) fn indicator(&mut self, cond: CondId) -> Poly {
        self.ite(cond, Poly::constant(1), Poly::constant(0))
    }

    /// C division, shifts and bitwise operators, before wrap-around. The result is uninterpreted if
    /// it has no closed form or may be undefined.
    pub(crate) fn operation(&mut self, op: BinOp, a: &Poly, b: &Poly, ty: IntTy) -> Result<Poly> {
        match (op, b.as_constant()) {
            (BinOp::Div | BinOp::Rem, Some(divisor)) if divisor > 0 => {
                let negative = a.scale(-1)?;
                let (if_so, if_not) = match op {
                    BinOp::Div => (self.div(a, divisor)?, self.div(&negative, divisor)?),
                    _ => (self.modulo(a, divisor)?, self.modulo(&negative, divisor)?),
                };
                let natural = self.at_most(&Poly::constant(0), a)?;
                Ok(self.ite(natural, if_so, if_not.scale(-1)?))
            }
            (BinOp::Div | BinOp::Rem, None) if a == b => {
                let zero = self.equal(b, &Poly::constant(0))?;
                let undefined = self.opaque(op, a, b, ty);
                Ok(self.ite(zero, undefined, Poly::constant(i128::from(op == BinOp::Div))))
            }
            (BinOp::Shl, Some(amount)) if (0..i128::from(ty.bits)).contains(&amount) => {
                a.scale(1 << amount)
            }
            (BinOp::Shr, Some(amount)) if (0..i128::from(ty.bits)).contains(&amount) => {
                self.div(a, 1 << amount)
            }
            (BinOp::BitAnd, Some(mask)) if mask >= 0 && (mask + 1).count_ones() == 1 => {
                self.modulo(a, mask + 1)
            }
            _ => Ok(self.opaque(op, a, b, ty)),
        }
    }

    fn opaque(&mut self, op: BinOp, a: &Poly, b: &Poly, ty: IntTy) -> Poly {
        self.term(AtomKind::Opaque(op, a.clone(), b.clone(), ty))
    }

    /// Floor division by a positive constant.
    pub(crate) fn div(&mut self, value: &Poly, divisor: i128) -> Result<Poly> {
        let rest = self.modulo(value, divisor)?;
        value.minus(&rest)?.over(divisor)
    }

    /// Whether a value is provably divisible, using that `x mod m` is congruent to `x`.
    pub(crate) fn is_multiple(&self, value: &Poly, of: i128) -> Result<bool> {
        let mut value = value.clone();
        for _ in 0..REMAINDERS {
            let (summands, divisor) = value.parts();
            if divisor == 1 && summands.values().all(|coefficient| coefficient % of == 0) {
                return Ok(true);
            }
            let remainder = summands.iter().find_map(|(monomial, &coefficient)| {
                let [atom] = monomial[..] else { return None };
                let AtomKind::Mod(inner, by) = self.kind(atom) else { return None };
                let step = coefficient.checked_mul(*by)?;
                (step % divisor.checked_mul(of)? == 0).then(|| (atom, inner.clone(), coefficient))
            });
            let Some((atom, inner, coefficient)) = remainder else { return Ok(false) };
            let change = inner.minus(&Poly::atom(atom))?.scale(coefficient)?.over(divisor)?;
            value = value.plus(&change)?;
        }
        Ok(false)
    }

    /// The Euclidean remainder by a positive constant.
    pub(crate) fn modulo(&mut self, value: &Poly, divisor: i128) -> Result<Poly> {
        if divisor == 1 {
            return Ok(Poly::constant(0));
        }
        let by = value.parts().1;
        // Symmetric residues keep negative coefficients small for large moduli.
        let shift = if divisor > 1 << 32 { divisor / 2 } else { 0 };
        let rest =
            value.map(|_, c| if by == 1 { (c + shift).rem_euclid(divisor) - shift } else { c })?;
        if self.interval(&rest).leq(Interval::new(0, divisor - 1)) {
            return Ok(rest);
        }
        // `(x mod km) mod m` equals `x mod m`.
        if by == 1 {
            for atom in rest.atoms() {
                if let AtomKind::Mod(inner, multiple) = self.kind(atom)
                    && multiple % divisor == 0
                    && let Some((coefficient, others)) = rest.linear_in(atom)
                {
                    let number = inner.scale(coefficient)?.plus(&others)?;
                    return self.modulo(&number, divisor);
                }
            }
        }
        Ok(self.term(AtomKind::Mod(rest, divisor)))
    }

    /// Reduces a value into the range of a type.
    pub(crate) fn wrap(&mut self, value: &Poly, ty: IntTy) -> Poly {
        if let Some(constant) = value.as_constant() {
            return Poly::constant(ty.wrap(constant));
        }
        if self.interval(value).fits(ty) {
            return value.clone();
        }
        // Top-level wraps to at least this width are redundant.
        let mut unwrapped = FxHashMap::default();
        let mut changed = false;
        for atom in value.atoms() {
            let inner = match self.kind(atom) {
                AtomKind::Wrap(inner, other) if other.bits >= ty.bits => Some(inner.clone()),
                _ => None,
            };
            changed |= inner.is_some();
            unwrapped.insert(atom, inner.unwrap_or_else(|| Poly::atom(atom)));
        }
        if changed
            && value.parts().1 == 1
            && let Ok(inner) = Substitution::new(unwrapped).poly(self, value)
        {
            return self.wrap(&inner, ty);
        }
        self.term(AtomKind::Wrap(value.clone(), ty))
    }
}
