// SPDX-License-Identifier: Apache-2.0
//! Conditions of the program, read as facts about all elements in a range: "`a[i] % 2 == 0`" for every index instead of i,
//! "`a[i] >= i`", "`a[i - 1] <= a[i]`" for all neighbours; also for other arrays with elements of the same type, and one
//! condition or another one.

use cfa::eval::eval;
use cfa::ids::{ExprId, VarId};
use cfa::ir::{IntTy, Op};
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

/// How many conditions are tried.
const CONDITIONS: usize = 12;
/// In how many samples it is looked at whether a condition could fail.
const OTHERS: usize = 8;
/// The greatest distance of the elements in a condition.
const REACH: i128 = 3;

/// A condition with the variables that stand for elements.
pub(super) struct Pattern {
    cond: ExprId,
    /// Where the array begins, if that is certain.
    base: Option<Base>,
    /// How far the element of each variable is behind the first one.
    elements: Vec<(VarId, i128)>,
    /// A variable that stands for the index of the first element minus a number, where the condition is about indices, too.
    index: Option<(VarId, i128)>,
    /// The other variables.
    others: Vec<VarId>,
    ty: IntTy,
    /// The distance from the first element to the last one.
    pub(super) reach: i128,
}

impl Pattern {
    /// Whether the condition is about elements where an array begins.
    pub(super) fn is_about(&self, array: &Array) -> bool {
        self.base == Some(array.base)
    }
}

/// A condition that some elements in a range meet.
pub(super) struct Disjunct<'s> {
    /// The array.
    at: usize,
    pub(super) pattern: &'s Pattern,
    truths: Vec<Option<bool>>,
}

impl<'s> Disjunct<'s> {
    /// None if too few truths are known.
    pub(super) fn new(at: usize, pattern: &'s Pattern, truths: Vec<Option<bool>>) -> Option<Self> {
        (known(&truths) >= 3).then_some(Disjunct { at, pattern, truths })
    }
}

/// The variables that hold elements of arrays.
pub(super) type Origins = IndexMap<VarId, Origin>;

/// Where the value of a variable may stand in memory.
pub(super) enum Origin {
    /// It was loaded from the element of an array in a region.
    Element(Base, Index),
    /// It is loaded from arrays or stored in them, somewhere.
    Somewhere,
}

impl Templates<'_> {
    /// The conditions of the program in which elements occur.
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
        // A variable that is also stored somewhere is no element where others certainly are. One that was loaded from somewhere
        // else and has a name is something that elements are compared with.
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
                Op::Load { var, addr, region } => {
                    let Some(access) = pointers.access(program, region, addr) else { continue };
                    let origin =
                        Origin::Element(access.base, access.index.without_conversions(program));
                    // A variable that is also something else is no certain element.
                    let certain = written[&var] == 1;
                    origins.insert(var, if certain { origin } else { Origin::Somewhere });
                }
                Op::Store { value, addr, region }
                    if pointers.access(program, region, addr).is_some() =>
                {
                    if let Some(var) = program.exprs.converted_var(value) {
                        origins.entry(var).or_insert(Origin::Somewhere);
                    }
                }
                _ => {}
            }
        }
        // Copies of what was loaded.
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

    /// Whether a condition holds from each index on; nothing where an element is not known, or not in the range, in which also
    /// the last one that is looked at has to be. None if it has no truth somewhere.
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

    /// The condition of a shape or its negation, if the elements in a range agree about it.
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

    /// That one or the other one of two conditions or their negations holds, if that is so of the elements in a range.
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

    /// Whether one or the other one of two conditions does not hold whatever the elements are.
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

    /// The condition of a shape, or its negation, about the index k.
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

    /// The same if the elements are these, by how far they are behind the index.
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

/// How many truths are known.
fn known(truths: &[Option<bool>]) -> usize {
    truths.iter().filter(|truth| truth.is_some()).count()
}
