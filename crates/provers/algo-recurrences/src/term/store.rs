// SPDX-License-Identifier: Apache-2.0
//! The store of hash-consed atoms, arrays and conditions. All values are integers.
//!
//! Binders are locally nameless. A variable [`AtomKind::Bound`] is numbered above all binders in
//! its body when it is closed, so alpha-equivalent terms are identical. Substitution opens a body
//! with a fresh [`AtomKind::Hole`] and closes it again, which avoids capture.

use cfa::IntTy;
use cfa::ir::BinOp;
use indexmap::IndexSet;
use itertools::Itertools;
use numeric::Interval;

use crate::error::Result;
use crate::term::polynomial::{Atom, Poly};

/// An array: a function from indices to values.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct ArrayId(u32);

/// A condition.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct CondId(u32);

impl CondId {
    pub(crate) const FALSE: Self = Self(0);
    pub(crate) const TRUE: Self = Self(1);

    /// A unique index.
    pub(crate) fn number(self) -> u32 {
        self.0
    }
}

/// The name of an uninterpreted function.
pub(crate) type Name = u32;

/// The definition of an atom.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum AtomKind {
    /// The iteration counter of a loop in its context.
    Iteration(Name),
    /// A fresh non-negative variable, which replaces a bound variable while the body of a sum,
    /// quantifier or sequence of writes is processed.
    Hole(u32),
    /// A bound variable; not negative.
    Bound(u32),
    /// The address of an object.
    Base(u32),
    /// The address of the object that a loop allocates in the given iteration.
    Row(u32, Poly),
    /// An uninterpreted function with a known interval, such as an input or a trip count.
    Input(Name, Vec<Poly>, Interval),
    /// An element of an unknown array.
    Element(ArrayId, Poly),
    /// A sum: bound variable, body and exclusive upper bound.
    Sum(u32, Poly, Poly),
    /// If-then-else.
    Ite(CondId, Poly, Poly),
    /// Reduction into the range of a type.
    Wrap(Poly, IntTy),
    /// The Euclidean remainder by a positive constant.
    Mod(Poly, i128),
    /// An uninterpreted machine operator.
    Opaque(BinOp, Poly, Poly, IntTy),
}

/// The definition of an array.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum ArrayKind {
    /// An uninterpreted function of the parameters, with an element type.
    Unknown(Name, Vec<Poly>, IntTy),
    /// Zeros.
    Zero,
    /// An array updated at an index with a value.
    Store(ArrayId, Poly, Poly),
    /// An array overlaid with the writes of a number of iterations.
    Layer(ArrayId, Poly, Writes),
}

/// A loop's writes: iteration `s` stores `value` at `start + stride * s` if `guard` holds. `s` is
/// the bound variable `depth`. The stride is non-zero, so indices are distinct.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Writes {
    pub(crate) depth: u32,
    pub(crate) start: Poly,
    pub(crate) stride: i128,
    pub(crate) value: Poly,
    pub(crate) guard: CondId,
}

impl Writes {
    /// The index that iteration `iteration` writes.
    pub(crate) fn position(&self, iteration: &Poly) -> Result<Poly> {
        self.start.plus(&iteration.scale(self.stride)?)
    }
}

/// The definition of a condition.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum CondKind {
    /// Always.
    True,
    /// Never.
    False,
    /// The value is 0 or less.
    AtMostZero(Poly),
    /// The value is 0.
    Zero(Poly),
    /// Negation.
    Not(CondId),
    /// Conjunction.
    And(Vec<CondId>),
    /// Disjunction.
    Or(Vec<CondId>),
    /// Bounded existential quantification: variable, body and exclusive upper bound.
    Exists(u32, CondId, Poly),
}

struct AtomInfo {
    range: Interval,
    /// The greatest number of a bound variable.
    depth: u32,
    /// Whether the atom contains an address.
    address: bool,
}

/// All atoms, arrays and conditions.
#[derive(Default)]
pub(crate) struct TermStore {
    pub(super) atoms: IndexSet<AtomKind>,
    infos: Vec<AtomInfo>,
    arrays: IndexSet<ArrayKind>,
    array_depths: Vec<u32>,
    conds: IndexSet<CondKind>,
    cond_depths: Vec<u32>,
    holes: u32,
}

impl AtomKind {
    /// The direct subterms that are polynomials.
    pub(crate) fn operands(&self) -> impl Iterator<Item = &Poly> {
        let (first, second): (&[Poly], _) = match self {
            Self::Iteration(_) | Self::Hole(_) | Self::Bound(_) | Self::Base(_) => (&[], None),
            Self::Input(_, parameters, _) => (parameters, None),
            Self::Row(_, x) | Self::Element(_, x) | Self::Wrap(x, _) | Self::Mod(x, _) => {
                (&[], Some(x))
            }
            Self::Sum(_, x, y) | Self::Ite(_, x, y) | Self::Opaque(_, x, y, _) => {
                (std::slice::from_ref(x), Some(y))
            }
        };
        first.iter().chain(second)
    }
}

impl TermStore {
    /// A store with the Boolean constants.
    pub(crate) fn new() -> TermStore {
        let mut terms = TermStore::default();
        terms.intern_cond(CondKind::False);
        terms.intern_cond(CondKind::True);
        terms
    }

    /// A Boolean constant.
    pub(crate) fn truth(value: bool) -> CondId {
        CondId(u32::from(value))
    }

    /// The value of a Boolean constant.
    pub(crate) fn as_truth(cond: CondId) -> Option<bool> {
        (cond.0 < 2).then_some(cond.0 == 1)
    }

    /// The number of interned terms.
    pub(crate) fn size(&self) -> usize {
        self.atoms.len() + self.arrays.len() + self.conds.len()
    }

    pub(crate) fn kind(&self, atom: Atom) -> &AtomKind {
        &self.atoms[atom.0 as usize]
    }

    pub(crate) fn array(&self, array: ArrayId) -> &ArrayKind {
        &self.arrays[array.0 as usize]
    }

    pub(crate) fn cond(&self, cond: CondId) -> &CondKind {
        &self.conds[cond.0 as usize]
    }

    /// Whether a value contains an address.
    pub(crate) fn has_address(&self, poly: &Poly) -> bool {
        poly.atoms().iter().any(|atom| self.infos[atom.0 as usize].address)
    }

    /// The polynomial without the summands that contain an address.
    pub(crate) fn without_addresses(&self, poly: &Poly) -> Result<Poly> {
        let is_address = |atom: &Atom| self.infos[atom.0 as usize].address;
        poly.map(|monomial, c| if monomial.iter().any(is_address) { 0 } else { c })
    }

    /// The condition and the branches of a conditional.
    pub(crate) fn as_ite(&self, value: &Poly) -> Option<(CondId, Poly, Poly)> {
        let AtomKind::Ite(cond, yes, no) = self.kind(value.as_atom()?) else { return None };
        Some((*cond, yes.clone(), no.clone()))
    }

    /// Interns an atom and returns it as a polynomial.
    pub(crate) fn term(&mut self, kind: AtomKind) -> Poly {
        let atom = self.atom(kind);
        Poly::atom(atom)
    }

    fn poly_depth(&self, poly: &Poly) -> u32 {
        poly.atoms().iter().map(|atom| self.infos[atom.0 as usize].depth).max().unwrap_or(0)
    }

    /// Interns an atom without simplification.
    pub(crate) fn atom(&mut self, kind: AtomKind) -> Atom {
        if let Some(index) = self.atoms.get_index_of(&kind) {
            return Atom(index as u32);
        }
        let range = match &kind {
            AtomKind::Iteration(_) | AtomKind::Hole(_) | AtomKind::Bound(_) => Interval::NATURAL,
            AtomKind::Base(_) | AtomKind::Row(..) => Interval::TOP,
            AtomKind::Input(.., range) => *range,
            AtomKind::Element(array, _) => match self.array(*array) {
                ArrayKind::Unknown(_, _, ty) => Interval::of_type(*ty),
                _ => Interval::TOP,
            },
            // The body's interval assumes a non-negative variable.
            AtomKind::Sum(_, _, upper) if self.interval(upper).low < 0 => Interval::TOP,
            AtomKind::Sum(_, body, upper) => {
                (self.interval(body) * self.interval(upper)).join(Interval::constant(0))
            }
            AtomKind::Ite(_, yes, no) => self.interval(yes).join(self.interval(no)),
            AtomKind::Wrap(_, ty) | AtomKind::Opaque(.., ty) => Interval::of_type(*ty),
            AtomKind::Mod(_, divisor) => Interval::new(0, divisor - 1),
        };
        let depth = match kind {
            AtomKind::Bound(number) | AtomKind::Sum(number, ..) => number,
            AtomKind::Element(array, _) => self.array_depths[array.0 as usize],
            AtomKind::Ite(cond, ..) => self.cond_depths[cond.0 as usize],
            _ => 0,
        };
        let depth = kind.operands().map(|poly| self.poly_depth(poly)).fold(depth, u32::max);
        let address = matches!(kind, AtomKind::Base(_) | AtomKind::Row(..))
            || kind.operands().any(|poly| self.has_address(poly));
        self.infos.push(AtomInfo { range, depth, address });
        Atom(self.atoms.insert_full(kind).0 as u32)
    }

    /// Interns an array without simplification.
    pub(crate) fn intern_array(&mut self, kind: ArrayKind) -> ArrayId {
        let of = |array: &ArrayId| self.array_depths[array.0 as usize];
        let depth = match &kind {
            ArrayKind::Unknown(_, parameters, _) => {
                parameters.iter().map(|poly| self.poly_depth(poly)).max().unwrap_or(0)
            }
            ArrayKind::Zero => 0,
            ArrayKind::Store(base, index, value) => {
                of(base).max(self.poly_depth(index)).max(self.poly_depth(value))
            }
            ArrayKind::Layer(base, upper, writes) => of(base)
                .max(self.poly_depth(upper))
                .max(self.poly_depth(&writes.start))
                .max(writes.depth),
        };
        let (index, new) = self.arrays.insert_full(kind);
        if new {
            self.array_depths.push(depth);
        }
        ArrayId(index as u32)
    }

    pub(super) fn intern_cond(&mut self, kind: CondKind) -> CondId {
        let of = |cond: &CondId| self.cond_depths[cond.0 as usize];
        let depth = match &kind {
            CondKind::True | CondKind::False => 0,
            CondKind::AtMostZero(value) | CondKind::Zero(value) => self.poly_depth(value),
            CondKind::Not(inner) => of(inner),
            CondKind::And(parts) | CondKind::Or(parts) => parts.iter().map(of).max().unwrap_or(0),
            CondKind::Exists(number, _, upper) => self.poly_depth(upper).max(*number),
        };
        let (index, new) = self.conds.insert_full(kind);
        if new {
            self.cond_depths.push(depth);
        }
        CondId(index as u32)
    }

    /// An interval that contains the value in every state.
    pub(crate) fn interval(&self, poly: &Poly) -> Interval {
        self.interval_with(poly, &|_| Interval::TOP)
    }

    /// An interval for the value, given intervals for its top-level atoms.
    pub(crate) fn interval_with(&self, poly: &Poly, known: &dyn Fn(Atom) -> Interval) -> Interval {
        let (summands, divisor) = poly.parts();
        let mut sum = Interval::constant(0);
        for (monomial, coefficient) in summands.iter() {
            let mut range = Interval::constant(*coefficient);
            for (power, &atom) in monomial.iter().dedup_with_count() {
                let factor = self.infos[atom.0 as usize].range.meet(known(atom));
                range = range * factor.pow(power as u32);
            }
            sum = sum + range;
        }
        // The value is an integer, so the bounds are rounded inwards.
        let low = sum.lower().map_or(sum.low, |low| -(-low).div_euclid(divisor));
        Interval::new(low, sum.upper().map_or(sum.high, |high| high.div_euclid(divisor)))
    }

    /// An application of an uninterpreted function.
    pub(crate) fn input(&mut self, name: Name, parameters: Vec<Poly>, range: Interval) -> Poly {
        self.term(AtomKind::Input(name, parameters, range))
    }

    /// A fresh non-negative variable.
    pub(crate) fn hole(&mut self) -> Atom {
        self.holes += 1;
        self.atom(AtomKind::Hole(self.holes))
    }

    /// Turns the free `variable` in `value` and `guard` into a bound variable with an unused
    /// number. Returns that number and the rewritten value and guard.
    pub(crate) fn close(
        &mut self,
        value: &Poly,
        guard: CondId,
        variable: Atom,
    ) -> Result<(u32, Poly, CondId)> {
        let number = 1 + self.poly_depth(value).max(self.cond_depths[guard.0 as usize]);
        let bound = self.term(AtomKind::Bound(number));
        let value = self.subst(value, variable, &bound)?;
        Ok((number, value, self.subst_cond(guard, variable, &bound)?))
    }
}
