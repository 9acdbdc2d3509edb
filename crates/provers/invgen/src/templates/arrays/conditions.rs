// SPDX-License-Identifier: Apache-2.0
//! Generalises the program's conditions on elements, such as `a[i] % 2 == 0` or `a[i - 1] <= a[i]`,
//! to all indices of a range, to other arrays of the same type, and to binary disjunctions.

use cfa::eval::eval;
use cfa::ir::{IntTy, Op};
use cfa::{ExprId, VarId};
use indexmap::IndexMap;
use itertools::{Itertools, iproduct};
use smt::{BvBin, TermId};

use crate::memory::address::{Base, Index};
use crate::memory::layout::Array;
use crate::memory::pointers::Pointers;
use crate::observable::Observable;
use crate::syntax::tested;
use crate::templates::Templates;
use crate::templates::arrays::ranges::Row;
use crate::terms::{any_index, apply};

/// The maximum number of the program's conditions on array elements that are generalised to
/// quantified candidates.
const CONDITIONS: usize = 12;
/// The number of rows probed when testing a disjunction for being a tautology.
const OTHERS: usize = 8;
/// The maximum distance between the elements of a pattern.
const REACH: i128 = 3;

/// A condition of the program in which some variables hold array elements, such as
/// `a[i] <= a[i + 1]`. It is generalised to a candidate about all elements of a range.
pub(super) struct Pattern {
    cond: ExprId,
    /// The base of the array, if known.
    base: Option<Base>,
    /// Each element variable with its offset from the first element.
    elements: Vec<(VarId, i128)>,
    /// A variable in the condition and the offset that makes it the first element's index.
    index: Option<(VarId, i128)>,
    /// The variables of the condition that are neither array elements nor the index.
    others: Vec<VarId>,
    ty: IntTy,
    /// The distance from the first element to the last one.
    pub(super) reach: i128,
}

impl Pattern {
    /// Whether the condition originally refers to this array.
    pub(super) fn is_about(&self, array: &Array) -> bool {
        self.base == Some(array.base)
    }
}

/// A pattern that holds for only some elements of a range.
pub(super) struct Disjunct<'s> {
    /// The index of the array in the layout.
    at: usize,
    pub(super) pattern: &'s Pattern,
    truths: Vec<Option<bool>>,
}

impl<'s> Disjunct<'s> {
    /// A disjunct for `pattern` on array number `at`, given its truth value at each sampled
    /// element. `None` if fewer than three of these are known.
    pub(super) fn new(at: usize, pattern: &'s Pattern, truths: Vec<Option<bool>>) -> Option<Self> {
        (known(&truths) >= 3).then_some(Disjunct { at, pattern, truths })
    }
}

/// The variables that hold elements of arrays.
pub(super) type Origins = IndexMap<VarId, Origin>;

/// How a variable relates to memory.
pub(super) enum Origin {
    /// The variable is only ever loaded from this array element.
    Element(Base, Index),
    /// The variable is loaded from or stored to some array element.
    Somewhere,
}

impl Templates<'_> {
    /// The program's conditions on elements.
    pub(super) fn patterns(&self, origins: &Origins) -> Vec<Pattern> {
        let conditions = tested(self.program).unique();
        conditions.filter_map(|cond| self.pattern(origins, cond)).take(CONDITIONS).collect()
    }

    fn pattern(&self, origins: &Origins, cond: ExprId) -> Option<Pattern> {
        let program = self.program;
        let vars = program.exprs.vars(cond);
        let loaded = |var: &VarId| match origins.get(var) {
            Some(Origin::Element(base, index)) => Some((base, index)),
            _ => None,
        };
        // Prefer loaded temporaries as elements. A named variable loaded from elsewhere, or one
        // that is merely stored, is then a scalar that elements are compared with.
        let is_temporary = |var: &&VarId| program.var(**var).temporary;
        let first = vars.iter().filter(is_temporary).chain(&vars).find_map(loaded);
        let is_inside = |var: &VarId| match first {
            Some((base, index)) => loaded(var).is_some_and(|(of, other)| {
                of == base && other.is_parallel(index) || program.var(*var).temporary
            }),
            None => origins.contains_key(var),
        };
        let (inside, mut others): (Vec<VarId>, Vec<VarId>) = vars.into_iter().partition(is_inside);
        let ty = program.var(*inside.first()?).ty;
        let fits = |var: &VarId| program.var(*var).ty == ty && program.var(*var).float.is_none();
        if !inside.iter().all(fits) {
            return None;
        }
        let mut elements = Vec::new();
        let mut parts: Option<(&Base, &Index)> = None;
        for &var in &inside {
            let Origin::Element(base, index) = &origins[&var] else {
                if inside.len() > 1 {
                    return None;
                }
                elements.push((var, 0));
                break;
            };
            let (of, from) = parts.get_or_insert((base, index));
            if *of != base || !from.is_parallel(index) {
                return None;
            }
            elements.push((var, index.constant));
        }
        let least = elements.iter().map(|element| element.1).min()?;
        elements.iter_mut().for_each(|element| element.1 -= least);
        let reach = elements.iter().map(|element| element.1).max()?;
        let base = parts.map(|(base, _)| *base);
        let index = parts.and_then(|(_, index)| Some((index.variable(program)?, least)));
        let index = index.filter(|(var, _)| others.contains(var));
        others.retain(|&other| index.is_none_or(|(var, _)| var != other));
        let usable = reach <= REACH && others.iter().all(|&var| self.is_number(var));
        usable.then_some(Pattern { cond, base, elements, index, others, ty, reach })
    }

    /// Whether the program compares two elements with each other.
    pub(super) fn compares_elements(&self, origins: &Origins) -> bool {
        let is_element = |var: &VarId| matches!(origins.get(var), Some(Origin::Element(..)));
        tested(self.program).any(|cond| {
            self.program.exprs.vars(cond).iter().filter(|var| is_element(var)).count() > 1
        })
    }

    /// The variables that hold elements of arrays.
    pub(super) fn origins(&self) -> Origins {
        let program = self.program;
        let written = program.edges.iter().filter_map(|edge| edge.op.written()).counts();
        let mut origins = Origins::new();
        let pointers = Pointers::of(program);
        for edge in &program.edges {
            match edge.op {
                Op::Load { var, addr, .. } => {
                    let Some(access) = pointers.access(program, addr) else { continue };
                    let origin =
                        Origin::Element(access.base, access.index.without_conversions(program));
                    // A variable with other definitions need not hold this element.
                    let certain = written[&var] == 1;
                    origins.insert(var, if certain { origin } else { Origin::Somewhere });
                }
                Op::Store { value, addr, .. } if pointers.access(program, addr).is_some() => {
                    if let Some(var) = program.exprs.converted_var(value) {
                        origins.entry(var).or_insert(Origin::Somewhere);
                    }
                }
                _ => {}
            }
        }
        // Propagate through copies.
        for edge in &program.edges {
            if let Op::Assign { var, value } = edge.op
                && let Some(from) = program.exprs.converted_var(value)
                && program.var(from).temporary
                && origins.contains_key(&from)
            {
                origins.entry(var).or_insert(Origin::Somewhere);
            }
        }
        origins
    }

    /// The pattern's truth value in each row, where all its elements are sampled and in range.
    /// Returns `None` if it does not apply or is undefined somewhere.
    pub(super) fn truths(
        &self,
        at: usize,
        pattern: &Pattern,
        rows: &[Row],
        high: &Observable,
    ) -> Option<Vec<Option<bool>>> {
        if self.layout.arrays[at].ty != pattern.ty {
            return None;
        }
        let truth = |&(sample, index, _): &Row| {
            if high.values[sample].is_none_or(|high| index + pattern.reach >= high) {
                return Some(None);
            }
            let element = |offset| self.samples[sample].element(at, index + offset);
            self.truth_with(pattern, sample, index, &element)
                .map_or(Some(None), |truth| truth.map(Some))
        };
        rows.iter().map(truth).collect()
    }

    /// The pattern or its negation at the quantified index of array `at`, whichever agrees with all
    /// known `truths`. `None` if they disagree or fewer than three are known.
    pub(super) fn condition(
        &mut self,
        at: usize,
        pattern: &Pattern,
        truths: &[Option<bool>],
    ) -> Option<TermId> {
        let truth = truths.iter().find_map(|&truth| truth)?;
        if known(truths) < 3 || truths.contains(&Some(!truth)) {
            return None;
        }
        self.generalise(at, pattern, truth)
    }

    /// The non-trivial clauses over two patterns that hold in all rows.
    pub(super) fn either(
        &mut self,
        rows: &[Row],
        one: &Disjunct<'_>,
        other: &Disjunct<'_>,
    ) -> Vec<TermId> {
        let mut found = Vec::new();
        for (first, second) in [(true, true), (true, false), (false, true), (false, false)] {
            let mut both = one.truths.iter().zip(&other.truths);
            let holds = both.all(|pair| *pair.0 != Some(!first) || *pair.1 != Some(!second));
            if holds
                && self.is_falsifiable((one, first), (other, second), rows)
                && let Some(first) = self.generalise(one.at, one.pattern, first)
                && let Some(second) = self.generalise(other.at, other.pattern, second)
            {
                found.push(self.manager.terms.or(first, second));
            }
        }
        found
    }

    /// Whether some trial values of the array elements falsify both `a` and `b`, each a pattern
    /// with its polarity. If so, their disjunction is no tautology.
    fn is_falsifiable(&self, a: (&Disjunct, bool), b: (&Disjunct, bool), rows: &[Row]) -> bool {
        rows.iter().step_by(rows.len().div_ceil(OTHERS)).any(|&(sample, index, value)| {
            let fails = |(open, truth): (&Disjunct, bool), (first, step): (i128, i128)| {
                let element = |offset: i128| Some(open.pattern.ty.wrap(first + offset * step));
                self.truth_with(open.pattern, sample, index, &element) == Some(Some(!truth))
            };
            let firsts = [0, index, value].into_iter().flat_map(|centre| centre - 1..=centre + 1);
            let mut probes =
                iproduct!(firsts.chain([a.0.pattern.ty.min(), a.0.pattern.ty.max()]), -1..=1);
            if a.0.at == b.0.at {
                return probes.any(|probe| fails(a, probe) && fails(b, probe));
            }
            probes.clone().any(|probe| fails(a, probe)) && probes.any(|probe| fails(b, probe))
        })
    }

    /// The pattern, or its negation, at the index `k`.
    fn generalise(&mut self, at: usize, pattern: &Pattern, truth: bool) -> Option<TermId> {
        let term = self.manager.encoder.truth(&mut self.manager.terms, pattern.cond).ok()?;
        let mut values = Vec::new();
        for &(var, offset) in &pattern.elements {
            let symbol = self.manager.encoder.symbol(&mut self.manager.terms, var);
            values.push((symbol, self.element_at(at, 1, offset)));
        }
        if let Some((var, offset)) = pattern.index {
            let symbol = self.manager.encoder.symbol(&mut self.manager.terms, var);
            let width = self.program.var(var).ty.bits;
            let k = any_index(&mut self.manager.terms, width);
            values.push((symbol, apply(&mut self.manager.terms, BvBin::Sub, k, offset)));
        }
        let of = |symbol| values.iter().find(|value| value.0 == symbol).map(|value| value.1);
        let term = self.manager.terms.substitute(term, &mut |_, symbol, _| of(symbol));
        Some(if truth { term } else { self.manager.terms.not(term) })
    }

    /// Evaluates a pattern on elements given by offset: `None` if one is missing, `Some(None)` if
    /// the result is undefined.
    fn truth_with(
        &self,
        pattern: &Pattern,
        sample: usize,
        index: i128,
        element: &dyn Fn(i128) -> Option<i128>,
    ) -> Option<Option<bool>> {
        let sample = &self.samples[sample];
        let mut known: Vec<(VarId, i128)> = Vec::new();
        for &(var, offset) in &pattern.elements {
            known.push((var, element(offset)?));
        }
        for var in &pattern.others {
            let Some(&value) = sample.vars.get(var) else { return Some(None) };
            known.push((*var, value));
        }
        if let Some((var, offset)) = pattern.index {
            known.push((var, self.program.var(var).ty.wrap(index - offset)));
        }
        let mut value_of =
            |var| known.iter().find(|entry| entry.0 == var).map_or(0, |entry| entry.1);
        Some(eval(&self.program.exprs, pattern.cond, &mut value_of).ok().map(|value| value != 0))
    }
}

/// The number of defined truth values.
fn known(truths: &[Option<bool>]) -> usize {
    truths.iter().filter(|truth| truth.is_some()).count()
}
