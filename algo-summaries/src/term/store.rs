// SPDX-License-Identifier: Apache-2.0
//! What atoms, contents of arrays and conditions are: hash-consed, built through simplifying constructors.
//!
//! Every value is an integer. Terms with a bound variable (sums, layers of arrays, quantified conditions) hold a body in
//! which [`AtomKind::Bound`] stands for it. Its number is none of those of the terms within the body: it is one above all
//! of them, and those in which it occurs are then numbered above it. The numbers follow from the structure, so bodies that are equal up
//! to names are equal as data. No replacement captures a name: bodies are opened with an atom of their own
//! ([`AtomKind::Hole`]) and closed again.

use cfa::IntTy;
use cfa::ir::BinOp;
use indexmap::IndexSet;
use itertools::Itertools;
use numeric::Interval;

use crate::error::Result;
use crate::term::polynomial::{Atom, Poly};

/// Contents of an array: a function from positions to values.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct ArrayId(u32);

/// A condition.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct CondId(u32);

impl CondId {
    pub(crate) const FALSE: Self = Self(0);
    pub(crate) const TRUE: Self = Self(1);

    /// A number that no other condition has.
    pub(crate) fn number(self) -> u32 {
        self.0
    }
}

/// What stands where something is not known: the same name with the same parameters is the same value.
pub(crate) type Name = u32;

/// What an atom stands for.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum AtomKind {
    /// The number of iterations that were made before the present one, of a loop in its context.
    Iteration(Name),
    /// The variable of an opened body; not negative.
    Hole(u32),
    /// A bound variable; not negative.
    Bound(u32),
    /// The address of an object.
    Base(u32),
    /// The address of one of the objects that a loop makes: the one of the given iteration.
    Row(u32, Poly),
    /// A value of which only the range is known, as a function of the parameters: an input, a number of iterations.
    Input(Name, Vec<Poly>, Interval),
    /// An element of contents that are not known.
    Element(ArrayId, Poly),
    /// The sum of the body for all values of the bound variable from 0 to before the bound.
    Sum(u32, Poly, Poly),
    /// The first value where the condition holds, else the second.
    Ite(CondId, Poly, Poly),
    /// The value of the type that is congruent modulo 2^bits.
    Wrap(Poly, IntTy),
    /// The remainder of a division by a positive number, not negative.
    Mod(Poly, i128),
    /// The result of an operator of which only the type is known.
    Opaque(BinOp, Poly, Poly, IntTy),
}

/// What is in an array.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum ArrayKind {
    /// Anything, as a function of the parameters; elements have the type.
    Unknown(Name, Vec<Poly>, IntTy),
    /// Zeros.
    Zero,
    /// The contents with one element replaced: position, value.
    Store(ArrayId, Poly, Poly),
    /// The contents with what the iterations of a loop wrote.
    Layer(ArrayId, Poly, Writes),
}

/// What a loop writes: iteration `s` writes `value` to position `start + stride * s` if `guard` holds; in value and guard
/// [`AtomKind::Bound`] with the number `depth` stands for `s`. The stride is not 0, so no position is written twice.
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

/// What a condition is.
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
    /// The other one does not hold.
    Not(CondId),
    /// All hold.
    And(Vec<CondId>),
    /// One holds.
    Or(Vec<CondId>),
    /// The body holds for a value of the bound variable from 0 to before the bound.
    Exists(u32, CondId, Poly),
}

struct AtomInfo {
    range: Interval,
    /// The greatest number of a bound variable.
    depth: u32,
    /// Whether it is made of an address.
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
    /// A pool with the constants.
    pub(crate) fn new() -> TermStore {
        let mut terms = TermStore::default();
        terms.intern_cond(CondKind::False);
        terms.intern_cond(CondKind::True);
        terms
    }

    /// The condition that always or never holds.
    pub(crate) fn truth(value: bool) -> CondId {
        CondId(u32::from(value))
    }

    /// What the condition is, if it is constant.
    pub(crate) fn as_truth(cond: CondId) -> Option<bool> {
        (cond.0 < 2).then_some(cond.0 == 1)
    }

    /// How many things there are.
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

    /// Whether a value is made of an address.
    pub(crate) fn has_address(&self, poly: &Poly) -> bool {
        poly.atoms().iter().any(|atom| self.infos[atom.0 as usize].address)
    }

    /// The summands without addresses in them.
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

    /// An atom, with its range and the greatest number of a bound variable in it.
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

    /// Contents of an array.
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

    /// What a value is in, whatever is known about a state.
    pub(crate) fn interval(&self, poly: &Poly) -> Interval {
        self.interval_with(poly, &|_| Interval::TOP)
    }

    /// The same, where more is known about atoms.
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

    /// A value of which only the range is known.
    pub(crate) fn input(&mut self, name: Name, parameters: Vec<Poly>, range: Interval) -> Poly {
        self.term(AtomKind::Input(name, parameters, range))
    }

    /// A new variable for a body.
    pub(crate) fn hole(&mut self) -> Atom {
        self.holes += 1;
        self.atom(AtomKind::Hole(self.holes))
    }

    /// The position that a relation between elements speaks about, see [`crate::relations`]; no other variable is it.
    pub(crate) fn position(&mut self) -> Atom {
        self.atom(AtomKind::Hole(0))
    }

    /// `value` and `guard` as bodies: with a bound variable in place of the atom, and its number.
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
