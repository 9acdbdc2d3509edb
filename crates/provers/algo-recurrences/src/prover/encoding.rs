// SPDX-License-Identifier: Apache-2.0
//! Over-approximate encoding into quantifier-free integer arithmetic, with heuristic quantifier
//! instantiation and Ackermann's reduction.

use std::collections::hash_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use cfa::IntTy;
use cfa::ir::BinOp;
use itertools::{Itertools, iproduct};
use numeric::Interval;
use rustc_hash::FxHashMap;
use smt::{Sort, TermId, Terms};

use crate::error::Result;
use crate::term::polynomial::{Atom, Poly};
use crate::term::store::{ArrayId, AtomKind, CondId, CondKind, Name, TermStore};
use crate::term::substitution::Substitution;

/// The maximum number of quantifier instances per query.
const INSTANCES: usize = 60;

/// The number of instantiation passes.
const PASSES: usize = 2;

/// The maximum number of congruence axioms per query.
const PAIRS: usize = 400;

/// Translates conditions to SMT formulas over integers. Holds the SMT terms and the quantifier
/// instances that successive queries share.
pub(super) struct Encoder {
    pub(super) smt: Terms,
    /// Cached instances of quantified conditions.
    pub(super) bodies: FxHashMap<(CondId, Poly), CondId>,
}

impl Encoder {
    /// Formulas that are satisfiable if `facts` are. `known` must follow from the facts. A `coarse`
    /// encoding has fewer instances and no congruence axioms.
    pub(super) fn encode(
        &mut self,
        terms: &mut TermStore,
        facts: &[CondId],
        known: FxHashMap<Atom, Interval>,
        coarse: bool,
    ) -> Result<Vec<TermId>> {
        let (Self { smt, bodies }, (axioms, seen, quantified)) = (self, Default::default());
        let mut query = Query { smt, bodies, terms, known, axioms, seen, quantified };
        let formulas = facts.iter().map(|&fact| query.cond(fact)).collect();
        query.instances(facts, coarse)?;
        if !coarse {
            query.congruences()?;
        }
        Ok([formulas, query.axioms].concat())
    }
}

/// An uninterpreted function.
#[derive(Clone, Copy, PartialEq)]
enum Function {
    Input(Name),
    Operator(BinOp, IntTy),
    Array(ArrayId),
}

/// An atom as a function with its arguments.
type Application = (Function, Vec<Poly>, Atom);

/// The function applications among `atoms`, in the order in which they get congruence axioms.
fn applications(terms: &TermStore, atoms: impl IntoIterator<Item = Atom>) -> Vec<Application> {
    let application = |atom| {
        let (rank, function) = match *terms.kind(atom) {
            AtomKind::Input(name, ..) => ((None, name), Function::Input(name)),
            AtomKind::Opaque(op, .., ty) => ((None, Name::MAX), Function::Operator(op, ty)),
            AtomKind::Element(array, _) => ((Some(array), 0), Function::Array(array)),
            _ => return None,
        };
        let arguments = terms.kind(atom).operands().cloned().collect_vec();
        (!arguments.is_empty()).then_some(((rank, arguments, atom), function))
    };
    let found = atoms.into_iter().filter_map(application).sorted_by(|a, b| a.0.cmp(&b.0));
    found.map(|((_, arguments, atom), function)| (function, arguments, atom)).collect()
}

/// The state of encoding one query.
struct Query<'a> {
    smt: &'a mut Terms,
    bodies: &'a mut FxHashMap<(CondId, Poly), CondId>,
    terms: &'a mut TermStore,
    /// The intervals that the facts imply.
    known: FxHashMap<Atom, Interval>,
    /// Side constraints on the introduced variables.
    axioms: Vec<TermId>,
    /// The SMT term of each atom that has been encoded.
    seen: FxHashMap<Atom, TermId>,
    /// The quantified conditions with their proxy literals.
    quantified: BTreeMap<CondId, TermId>,
}

impl Query<'_> {
    fn poly(&mut self, poly: &Poly) -> TermId {
        let (summands, divisor) = poly.parts();
        let mut sum = self.smt.int(0);
        for (monomial, coefficient) in summands.iter() {
            let mut product = self.smt.int(*coefficient);
            for &atom in monomial {
                let factor = self.atom(atom);
                product = self.smt.int_mul(product, factor);
            }
            sum = self.smt.int_add(sum, product);
        }
        if divisor == 1 { sum } else { self.smt.int_div(sum, divisor) }
    }

    fn atom(&mut self, atom: Atom) -> TermId {
        if let Some(&term) = self.seen.get(&atom) {
            return term;
        }
        let term = match self.terms.kind(atom).clone() {
            AtomKind::Ite(cond, yes, no) => {
                let cond = self.cond(cond);
                let (yes, no) = (self.poly(&yes), self.poly(&no));
                self.smt.ite(cond, yes, no)
            }
            AtomKind::Wrap(value, ty) => {
                let value = self.poly(&value);
                wrapped(self.smt, value, ty)
            }
            AtomKind::Mod(value, divisor) => {
                let small = self
                    .terms
                    .interval_given(&value, &self.known)
                    .leq(Interval::new(0, divisor - 1));
                let value = self.poly(&value);
                if small { value } else { self.smt.int_mod(value, divisor) }
            }
            AtomKind::Sum(_, body, upper) => {
                let symbol = self.symbol(atom);
                let upper = self.poly(&upper);
                let zero = self.smt.int(0);
                let natural = self.smt.int_le(zero, upper);
                let range = self.terms.interval_given(&Poly::atom(atom), &self.known);
                let one = self.smt.int(1);
                self.axioms.extend(bounded(self.smt, symbol, range, one));
                for fact in bounded(self.smt, symbol, self.terms.interval(&body), upper) {
                    self.axioms.push(self.smt.implies(natural, fact));
                }
                symbol
            }
            _ => self.symbol(atom),
        };
        self.seen.insert(atom, term);
        term
    }

    /// An SMT variable constrained to the atom's interval.
    fn symbol(&mut self, atom: Atom) -> TermId {
        let symbol = self.smt.symbol(&format!("a{}", atom.0), Sort::Int);
        let term = self.smt.var(symbol, 0);
        let range = self.terms.interval(&Poly::atom(atom));
        let one = self.smt.int(1);
        self.axioms.extend(bounded(self.smt, term, range, one));
        term
    }

    fn cond(&mut self, cond: CondId) -> TermId {
        match self.terms.cond(cond).clone() {
            CondKind::True => TermId::TRUE,
            CondKind::False => TermId::FALSE,
            CondKind::AtMostZero(value) => {
                let value = self.poly(&value);
                let zero = self.smt.int(0);
                self.smt.int_le(value, zero)
            }
            CondKind::Zero(value) => {
                let value = self.poly(&value);
                let zero = self.smt.int(0);
                self.smt.eq(value, zero)
            }
            CondKind::Not(inner) => {
                let inner = self.cond(inner);
                self.smt.not(inner)
            }
            CondKind::And(parts) => {
                let parts = parts.iter().map(|&part| self.cond(part)).collect_vec();
                self.smt.and_all(&parts)
            }
            CondKind::Or(parts) => {
                let parts = parts.iter().map(|&part| self.cond(part)).collect_vec();
                self.smt.or_all(&parts)
            }
            CondKind::Exists(..) => {
                let symbol = self.smt.symbol(&format!("q{cond:?}"), Sort::Bool);
                let term = self.smt.var(symbol, 0);
                self.quantified.insert(cond, term);
                term
            }
        }
    }

    /// Skolemises positive existentials, and instantiates negative ones at matching terms and at
    /// their last value.
    fn instances(&mut self, facts: &[CondId], coarse: bool) -> Result<()> {
        let (mut done, mut skolemised) = (BTreeSet::new(), BTreeSet::new());
        let (passes, limit) = if coarse { (1, INSTANCES / 2) } else { (PASSES, INSTANCES) };
        for _ in 0..passes {
            let ground = applications(self.terms, self.seen.keys().copied());
            // The newest conditions belong to the current loop, so they go first.
            for (cond, holds) in self.quantified.clone().into_iter().rev() {
                let CondKind::Exists(number, body, upper) = self.terms.cond(cond).clone() else {
                    continue;
                };
                let bound = self.terms.atom(AtomKind::Bound(number));
                let negated =
                    facts.iter().any(|&fact| *self.terms.cond(fact) == CondKind::Not(cond));
                if !negated && skolemised.insert(cond) {
                    let name = Poly::constant(cond.number().into());
                    let witness = self.terms.input(Name::MAX, vec![name], Interval::NATURAL);
                    let parts = vec![
                        self.terms.less(&witness, &upper)?,
                        self.body(cond, body, bound, &witness)?,
                    ];
                    let instance = self.terms.and(parts);
                    let instance = self.cond(instance);
                    self.axioms.push(self.smt.implies(holds, instance));
                }
                let mut values = matches(self.terms, body, bound, &ground)?;
                values.push(upper.offset(-1)?);
                for at in values {
                    if done.len() < limit && done.insert((cond, at.clone())) {
                        let inside = self.terms.in_range(&at, &upper)?;
                        let body = self.body(cond, body, bound, &at)?;
                        let body = self.drop_remainders(body)?;
                        let instance = self.terms.and(vec![inside, body]);
                        let instance = self.cond(instance);
                        self.axioms.push(self.smt.implies(instance, holds));
                    }
                }
            }
        }
        Ok(())
    }

    /// The body of the quantified condition `cond` at one value.
    fn body(&mut self, cond: CondId, body: CondId, bound: Atom, at: &Poly) -> Result<CondId> {
        Ok(match self.bodies.entry((cond, at.clone())) {
            Entry::Occupied(entry) => *entry.get(),
            Entry::Vacant(entry) => *entry.insert(self.terms.subst_cond(body, bound, at)?),
        })
    }

    /// Simplifies `x mod m` to `x` where intervals allow it.
    fn drop_remainders(&mut self, cond: CondId) -> Result<CondId> {
        let mut map = FxHashMap::default();
        for atom in self.terms.subterms(&Poly::constant(0), cond) {
            if let AtomKind::Mod(inner, divisor) = self.terms.kind(atom)
                && self.terms.interval_given(inner, &self.known).leq(Interval::new(0, divisor - 1))
            {
                map.insert(atom, inner.clone());
            }
        }
        if map.is_empty() { Ok(cond) } else { Substitution::new(map).cond(self.terms, cond) }
    }

    /// Ackermann's reduction: equal arguments imply equal results.
    fn congruences(&mut self) -> Result<()> {
        let ground = applications(self.terms, self.seen.keys().copied());
        for [a, b] in ground.iter().array_combinations().filter(|[a, b]| a.0 == b.0).take(PAIRS) {
            let same = self.terms.all_equal(&a.1, &b.1)?;
            if same != CondId::FALSE {
                let (same, equal) =
                    (self.cond(same), self.smt.eq(self.seen[&a.2], self.seen[&b.2]));
                self.axioms.push(self.smt.implies(same, equal));
            }
        }
        Ok(())
    }
}

/// The constraints `low * factor <= value <= high * factor`.
fn bounded(smt: &mut Terms, value: TermId, range: Interval, factor: TermId) -> Vec<TermId> {
    let [low, high] = [range.lower(), range.upper()].map(|c| Some(smt.int_mul_const(c?, factor)));
    let low = low.map(|low| smt.int_le(low, value));
    low.into_iter().chain(high.map(|high| smt.int_le(value, high))).collect()
}

fn wrapped(smt: &mut Terms, value: TermId, ty: IntTy) -> TermId {
    let modulus = 1i128 << ty.bits;
    if !ty.signed {
        return smt.int_mod(value, modulus);
    }
    let half = smt.int(modulus / 2);
    let shifted = smt.int_add(value, half);
    let rest = smt.int_mod(shifted, modulus);
    smt.int_sub(rest, half)
}

/// E-matching modulo linear arithmetic: the values of `bound` that turn an application in `body`
/// into a ground one.
fn matches(
    terms: &mut TermStore,
    body: CondId,
    bound: Atom,
    ground: &[Application],
) -> Result<Vec<Poly>> {
    let mut found = BTreeSet::new();
    let patterns = applications(terms, terms.subterms(&Poly::constant(0), body));
    for ((function, parameters, _), (_, arguments, _)) in
        iproduct!(&patterns, ground).filter(|(a, b)| a.0 == b.0)
    {
        let (mut pattern, mut value) = (Poly::constant(0), Poly::constant(0));
        for (parameter, at) in parameters.iter().zip(arguments) {
            match (function, terms.affine_in(parameter, bound)) {
                (Function::Input(_), Some((1, start))) => _ = found.insert(at.minus(&start)?),
                (Function::Array(_), Some((stride, start))) => {
                    let distance = at.minus(&start)?.scale(stride.signum())?;
                    if terms.modulo(&distance, stride.abs())?.as_constant() == Some(0) {
                        found.insert(distance.over(stride.abs())?);
                    }
                }
                _ => {}
            }
            // The counter of a flattened loop nest is the sum of its quotients and remainder.
            if matches!(function, Function::Input(_)) && terms.depends(parameter, bound) {
                let divisor = parameter.parts().1;
                pattern = pattern.plus(&parameter.scale(divisor)?)?;
                value = value.plus(&at.scale(divisor)?)?;
            }
        }
        found.extend((pattern.as_atom() == Some(bound)).then_some(value));
    }
    Ok(found.into_iter().collect())
}
