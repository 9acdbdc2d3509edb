// SPDX-License-Identifier: Apache-2.0
//! Facts about the element `a[k]`: equations, bounds and sortedness.

use candidates::{Quantity, Template, Vocabulary};
use cfa::ir::{BinOp, CmpOp, ExprKind, Op};
use itertools::Itertools;
use smt::{BvBin, TermId, Terms};

use crate::observable::Observable;
use crate::syntax::constants_of;
use crate::templates::Templates;
use crate::templates::arrays::ranges::Row;
use crate::terms::{any_index, apply, compare, equals};

/// The width at which remainders of indices are computed; division is expensive.
const REMAINDER_WIDTH: u32 = 32;
/// The greatest `c` in `a[k] <= c * k`.
const MAX_FACTOR: i128 = 1 << 16;

/// Quantities with one value per sampled element.
struct Columns {
    element: Observable,
    /// `k`, `k^2` and `k^3` at the element type.
    powers: Vec<Observable>,
    /// Scalars, and the element `k` of other arrays; none is wider than the element.
    others: Vec<Observable>,
}

impl Columns {
    /// Equations that express the element by the other columns and a polynomial in `k`.
    fn equations(&self, terms: &mut Terms, degree: usize) -> Vec<TermId> {
        let others = self.powers[..degree].iter().chain(&self.others);
        let others = others.map(|other| Quantity { is_subject: false, ..other.quantity() });
        let vocabulary = Vocabulary::of(others.chain([self.element.quantity()]));
        smt_candidates::guess(terms, &vocabulary, &[Template::Definition])
    }
}

impl Templates<'_> {
    /// The element `k + shift` of an array, for the sample and the index `k` of each row.
    fn column(&mut self, at: usize, shift: i128, rows: &[Row]) -> Observable {
        let term = self.element_at(at, 1, shift);
        let values = rows.iter().map(|row| self.samples[row.0].element(at, row.1 + shift));
        Observable::new(term, self.layout.arrays[at].ty, values)
    }

    fn columns(
        &mut self,
        at: usize,
        arrays: &[usize],
        scalars: &[Observable],
        rows: &[Row],
    ) -> Columns {
        let element = self.column(at, 0, rows);
        let mut others =
            scalars.iter().map(|x| x.select(rows.iter().map(|row| row.0))).collect_vec();
        others.extend(arrays.iter().filter(|&&x| x != at).map(|&x| self.column(x, 0, rows)));
        others.retain(|x| x.is_total() && x.ty.bits <= element.ty.bits);
        let terms = &mut self.manager.terms;
        let k = any_index(terms, element.ty.bits);
        let power = |n| {
            let term = (1..n).fold(k, |power, _| terms.bv_bin(BvBin::Mul, power, k));
            Observable::new(term, element.ty, rows.iter().map(|row| row.1.checked_pow(n)))
        };
        Columns { powers: (1..=3).map(power).collect(), element, others }
    }

    /// Candidate facts about element `k` of array number `at` that hold for all sampled elements
    /// `rows`, and whether the facts determine the element's value.
    pub(super) fn element_facts(
        &mut self,
        at: usize,
        arrays: &[usize],
        scalars: &[Observable],
        rows: &[Row],
    ) -> (Vec<TermId>, bool) {
        let columns = self.columns(at, arrays, scalars, rows);
        let (element, terms) = (&columns.element, &mut self.manager.terms);
        let constant = element.known().all_equal_value().ok();
        let mut facts = Vec::from_iter(constant.map(|value| equals(terms, element.term, value)));
        for same in columns.others.iter().filter(|x| x.values == element.values) {
            let same = same.resized(terms, element.ty.bits);
            facts.push(terms.eq(element.term, same));
        }
        let fitted = [1, 3].iter().map(|&n| columns.equations(terms, n)).find(|x| !x.is_empty());
        if constant.is_some() || fitted.is_some() {
            return ([facts, fitted.unwrap_or_default()].concat(), true);
        }
        // Equations for each residue class of the index.
        for modulus in (2..=4).filter(|&modulus| self.divides_by(modulus)).collect_vec() {
            for residue in 0..modulus {
                let class =
                    rows.iter().copied().filter(|row| row.1 % modulus == residue).collect_vec();
                let class = self.columns(at, arrays, scalars, &class);
                let terms = &mut self.manager.terms;
                let k = any_index(terms, REMAINDER_WIDTH);
                let remainder = apply(terms, BvBin::Urem, k, modulus);
                let guard = equals(terms, remainder, residue);
                facts
                    .extend(class.equations(terms, 1).into_iter().map(|x| terms.implies(guard, x)));
            }
        }
        facts.extend(self.element_bounds(&columns));
        (facts, false)
    }

    /// Comparisons of the element with constants, a multiple of `k`, and the other columns.
    fn element_bounds(&mut self, Columns { element, powers, others }: &Columns) -> Vec<TermId> {
        let (ty, manager) = (element.ty, &mut *self.manager);
        let constants = constants_of(self.program, |op| {
            matches!(op, Op::Assume { .. } | Op::Assign { .. } | Op::Store { .. } | Op::Call { .. })
        });
        let bounds = constants.iter().flat_map(|c| c - 1..=c + 1).chain([0, 1]);
        let (least, greatest) = (element.known().min(), element.known().max());
        let low = bounds.clone().filter(|&c| Some(c) <= least && c > ty.min()).max();
        let high = bounds.filter(|&c| Some(c) >= greatest && c < ty.max()).min();
        let mut facts = Vec::from_iter(low.map(|low| element.at_least(manager, low)));
        facts.extend(high.map(|high| element.compare(manager, CmpOp::Le, high)));
        let pairs = element.pairs(&powers[0]);
        let is_bound = |c: &&i128| pairs.iter().all(|&(value, k)| value <= c.saturating_mul(k));
        if let Some(&factor) = constants.range(1..=MAX_FACTOR).find(is_bound) {
            let bound = apply(&mut manager.terms, BvBin::Mul, powers[0].term, factor);
            facts.push(compare(manager, CmpOp::Le, ty, element.term, bound));
        }
        for other in others.iter().filter(|other| other.ty == ty) {
            facts.extend(other.relations(&mut manager.terms, element, &[Template::Order]));
        }
        facts
    }

    /// Sortedness: the order between `a[k]` and `a[k + 1]`, the strict one first.
    pub(super) fn order_of_neighbours(&mut self, at: usize, rows: &[Row]) -> Vec<TermId> {
        let adjacent = rows.iter().tuple_windows().filter(|(a, b)| (a.0, a.1 + 1) == (b.0, b.1));
        let rows = adjacent.map(|(row, _)| *row).collect_vec();
        let [element, next] = [0, 1].map(|shift| self.column(at, shift, &rows));
        if rows.len() < 3 || element.values == next.values {
            return Vec::new();
        }
        element.relations(&mut self.manager.terms, &next, &[Template::StrictOrder, Template::Order])
    }

    /// Whether the program computes remainders modulo this constant.
    fn divides_by(&self, modulus: i128) -> bool {
        let exprs = &self.program.exprs;
        exprs.ids().any(|id| match exprs.get(id).kind {
            ExprKind::Binary(BinOp::Rem, _, by) => exprs.as_const(by) == Some(modulus),
            ExprKind::Binary(BinOp::BitAnd, _, by) => exprs.as_const(by) == Some(modulus - 1),
            _ => false,
        })
    }
}
