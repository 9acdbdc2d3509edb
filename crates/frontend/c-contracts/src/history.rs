// SPDX-License-Identifier: Apache-2.0
//! The values that `old` and `loop_entry` denote, which are saved before the call or the loop.
//!
//! The operand of `old(v[k - 1] + n)` cannot be saved as a whole if a quantifier binds `k`. So its parts
//! are: the value of `n`, and a copy of the array of `v`.

use c_sema::types::Type;
use c_syntax::ast::{Expr, ExprRef, Range, Unary};

use crate::clauses::{LOOP_ENTRY, OLD};
use crate::code::{marker, quote, standing_for, unsupported};
use crate::unit::Unit;

/// What is saved for an operand of `old` or `loop_entry`: its value, or a copy of the array to
/// which it points.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kept {
    Value,
    /// The elements to which the expression points.
    Elements,
}

struct Saved {
    /// The call of `old` or `loop_entry`.
    call: ExprRef,
    operand: ExprRef,
    kept: Kept,
}

/// The values that must be saved before a call or loop for the uses of `old` and `loop_entry` in
/// one contract.
pub(crate) struct History<'u, 'a> {
    unit: &'u Unit<'a>,
    /// Makes the generated names unique.
    number: usize,
    /// The values that are saved, without duplicates.
    saved: Vec<Saved>,
}

impl<'u, 'a> History<'u, 'a> {
    pub(crate) fn new(unit: &'u Unit<'a>, number: usize) -> Self {
        Self { unit, number, saved: Vec::new() }
    }

    fn name(&self, position: usize) -> String {
        format!("__cpa_old{}_{position}", self.number)
    }

    /// The declarations of the variables that the templates so far use.
    pub(crate) fn declarations(&self) -> impl Iterator<Item = String> {
        self.saved.iter().enumerate().map(|(at, saved)| {
            let (name, operand) = (self.name(at), self.unit.quote(saved.operand));
            match saved.kept {
                // The value of a narrow bit-field is an `int`.
                Kept::Value if self.unit.model.bit_width(saved.operand).is_some() => {
                    format!("__typeof__(+({operand})) {name};")
                }
                Kept::Value => format!("__typeof__({operand}) {name};"),
                Kept::Elements => format!("__typeof__(&({operand})[0]) {name} = 0;"),
            }
        })
    }

    /// The statements that assign the variables for the earlier values.
    pub(crate) fn saves(&self) -> String {
        let save = |(at, saved): (usize, &Saved)| {
            let marker = marker(self.unit.ast.expr_range(saved.call));
            let (name, operand) = (self.name(at), self.unit.quote(saved.operand));
            match saved.kept {
                Kept::Value => format!("{marker}__cpa_save({name}, {operand});"),
                Kept::Elements if self.is_array(saved.operand) => {
                    format!("{marker}{name} = __cpa_snapshot({operand});")
                }
                Kept::Elements => {
                    format!(
                        "{marker}__cpa_save({name}, {operand}); {name} = __cpa_snapshot({name});"
                    )
                }
            }
        };
        self.saved.iter().enumerate().map(save).collect()
    }

    /// The template of the source `range`, in which each call of `old` or `loop_entry` is replaced
    /// by variables with saved values. Records which values must be saved.
    pub(crate) fn template(&mut self, range: Range) -> String {
        let (unit, mut template, mut done) = (self.unit, String::new(), range.0);
        for call in unit.region(range).exprs() {
            let (start, end) = unit.ast.expr_range(call);
            if let Some((OLD | LOOP_ENTRY, &[operand])) = unit.call(call)
                && start >= done
            {
                let earlier = if self.is_bound(operand, operand) {
                    let what =
                        "earlier value behind a pointer that depends on a quantified variable";
                    self.in_parts(call, operand).unwrap_or_else(|| unsupported(what))
                } else {
                    let name = self.variable(Saved { call, operand, kept: Kept::Value });
                    standing_for((start, end), &name)
                };
                template.extend([quote((done, start)), earlier]);
                done = end;
            }
        }
        template + &quote((done, range.1))
    }

    /// The name of the C variable that holds the saved value `new`. Adds `new` unless an operand
    /// with the same spelling is already saved in the same way.
    fn variable(&mut self, new: Saved) -> String {
        let spelling = |saved: &Saved| self.unit.spelling(self.unit.ast.expr_range(saved.operand));
        let is_alike = |saved: &Saved| saved.kept == new.kept && spelling(saved) == spelling(&new);
        let position = self.saved.iter().position(is_alike).unwrap_or(self.saved.len());
        if position == self.saved.len() {
            self.saved.push(new);
        }
        self.name(position)
    }

    fn is_array(&self, at: ExprRef) -> bool {
        matches!(self.unit.model.type_of(at), Type::Array(..) | Type::Vla(..))
    }

    /// Whether the subexpression `part` of `operand` uses a variable that the clause declares
    /// outside `operand`, such as `i` in `forall { int i; old(a[i]) == 0 }`. Such a part cannot be
    /// evaluated in advance.
    fn is_bound(&self, part: ExprRef, operand: ExprRef) -> bool {
        let (unit, (start, end)) = (self.unit, self.unit.ast.expr_range(operand));
        let mut locals =
            unit.region(unit.ast.expr_range(part)).exprs().filter_map(|at| unit.local(at));
        locals.any(|local| unit.is_in_clause(local.at) && !(start..end).contains(&local.at))
    }

    /// The template of an `operand` of `old` or `loop_entry` that has a bound variable, with
    /// earlier values in place of its other parts. `None` if the operand reads memory other than by
    /// subscripts of arrays that can be copied.
    fn in_parts(&mut self, call: ExprRef, operand: ExprRef) -> Option<String> {
        let (unit, range) = (self.unit, self.unit.ast.expr_range(operand));
        let (mut template, mut done) = (String::new(), range.0);
        for at in unit.region(range).exprs() {
            if unit.ast.expr_range(at).0 < done {
                continue;
            }
            let (part, kept) = match *unit.ast.expr(at) {
                Expr::Number(_) | Expr::Char(_) => continue,
                // Operators stay where they are, since `&&` may guard them. The address of an array
                // would be that of its copy.
                Expr::Binary(_, left, right) if !self.is_array(left) && !self.is_array(right) => {
                    continue;
                }
                Expr::Cast(_, value)
                | Expr::Unary(Unary::Plus | Unary::Neg | Unary::BitNot | Unary::Not, value)
                    if !self.is_array(value) =>
                {
                    continue;
                }
                _ if !self.is_bound(at, operand) && !self.is_array(at) => (at, Kept::Value),
                Expr::Index(array, _) if !self.is_bound(array, operand) => (array, Kept::Elements),
                Expr::Index(array, _) if self.is_array(array) => continue,
                Expr::Member { arrow: false, .. } | Expr::Ident(_)
                    if self.is_bound(at, operand) =>
                {
                    continue;
                }
                _ => return None,
            };
            let (name, replaced) =
                (self.variable(Saved { call, operand: part, kept }), unit.ast.expr_range(part));
            let (unopened, unclosed) = unit.cut_parentheses(replaced);
            let opening = "(".repeat(unclosed.saturating_sub(unopened));
            let closing = ")".repeat(unopened.saturating_sub(unclosed));
            template.extend([
                quote((done, replaced.0)),
                opening,
                standing_for(replaced, &name),
                closing,
            ]);
            done = replaced.1;
        }
        template += &quote((done, range.1));
        let text = format!("({})", unit.balanced(range, &template));
        (!self.is_array(operand)).then_some(text)
    }
}
