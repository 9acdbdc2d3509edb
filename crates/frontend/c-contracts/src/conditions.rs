// SPDX-License-Identifier: Apache-2.0
//! Conditions as assumptions and assertions.
//!
//! An assumed pointer predicate makes itself true by an assignment. A universal quantifier that is
//! asserted, and an existential one that is assumed, become an arbitrary value (Skolemisation).

use std::fmt::Write;

use c_sema::quantifiers;
use c_sema::types::Type;
use c_syntax::ast::{Binary, Expr, ExprRef, Unary};
use c_syntax::{Clause, ClauseKind};
use cfa::assertions::Claim;
use itertools::Itertools;

use crate::clauses::{EXISTS, FORALL, OBEYS, RESULT, contract_name};
use crate::code::{marker, quote, unsupported};
use crate::history::History;
use crate::predicates::{is_built_in, may_assign_pointer, may_use_is_fresh, variant};
use crate::stand_ins::stand_in;
use crate::termination::bounded;
use crate::unit::Unit;

pub(crate) const PRECONDITION: Mode = Mode::Assert(Claim::Precondition);
pub(crate) const POSTCONDITION: Mode = Mode::Assert(Claim::Postcondition);

/// Whether generated code assumes a condition of a contract or asserts it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mode {
    Assume,
    Assert(Claim),
}

/// The polarity of a subformula: how its truth affects the truth of the whole condition.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Position {
    /// The whole condition holds only if the part holds.
    Conjunct,
    /// The part occurs positively: its truth can only help the condition to hold.
    Positive,
}

/// The parts of `__CPROVER_forall { T x; body }` or `__CPROVER_exists { T x; body }`.
struct Quantifier<'a> {
    /// The template of `T x;`.
    declaration: String,
    variable: &'a str,
    body: ExprRef,
}

/// Translates the conditions of one contract to C code. The conditions share the saved values for
/// `old` and the objects that `is_fresh` has named.
pub(crate) struct Conditions<'u, 'a> {
    unit: &'u Unit<'a>,
    /// Makes the generated names unique.
    number: usize,
    history: History<'u, 'a>,
    /// The number of `is_fresh` calls that have been translated so far.
    fresh: usize,
    /// Whether `__cpa_fresh` points to the set of fresh pointers, which predicates that the unit
    /// defines need.
    has_fresh_set: bool,
}

impl<'u, 'a> Conditions<'u, 'a> {
    pub(crate) fn new(unit: &'u Unit<'a>, number: usize) -> Self {
        Self { unit, number, history: History::new(unit, number), fresh: 0, has_fresh_set: false }
    }

    /// Creates the translator for the contract of a function, which may use the unit's own
    /// predicates.
    pub(crate) fn of_function(unit: &'u Unit<'a>, number: usize, clauses: &[Clause]) -> Self {
        let mut names = unit.exprs_of(clauses).filter_map(|at| unit.function_named(at));
        let has_fresh_set = names.any(|name| unit.predicates.contains_key(name));
        Self { has_fresh_set, ..Self::new(unit, number) }
    }

    /// The code that the generated variant of a predicate for `mode` and `position` returns in
    /// place of `value`.
    pub(crate) fn returned(
        unit: &'u Unit<'a>,
        value: ExprRef,
        mode: Mode,
        position: Position,
    ) -> String {
        let mut conditions = Self { has_fresh_set: true, ..Self::new(unit, 0) };
        if position == Position::Positive {
            return format!("({})", conditions.formula(value, mode, position));
        }
        conditions.assumed(value)
    }

    /// Generates a C expression that assumes each conjunct of `formula` separately and then yields
    /// 1, as in `(__cpa_assume(a), __cpa_assume(b), 1)`.
    fn assumed(&mut self, formula: ExprRef) -> String {
        let mut text = String::new();
        for conjunct in conjuncts(self.unit, formula) {
            let condition = self.formula(conjunct, Mode::Assume, Position::Conjunct);
            let _ = write!(text, "__cpa_assume({condition}), ");
        }
        format!("({text}1)")
    }

    /// Generates one C statement for each conjunct of `clauses`, which assumes or asserts the
    /// conjunct according to `mode`.
    pub(crate) fn statements<'c>(
        &mut self,
        clauses: impl Iterator<Item = &'c Clause>,
        mode: Mode,
    ) -> String {
        let (unit, mut text) = (self.unit, String::new());
        for clause in clauses {
            for conjunct in clause.operands.iter().flat_map(|one| conjuncts(unit, one.value)) {
                let marker = marker(unit.ast.expr_range(conjunct));
                let condition = self.formula(conjunct, mode, Position::Conjunct);
                let _ = match mode {
                    Mode::Assume if clause.kind == ClauseKind::Requires => {
                        write!(text, "{marker}__cpa_require({condition});")
                    }
                    Mode::Assume => write!(text, "{marker}__cpa_assume({condition});"),
                    Mode::Assert(claim) => {
                        write!(text, "{marker}{}({condition});", claim.function())
                    }
                };
            }
        }
        if mode == Mode::Assume { text } else { bounded(unit, text) }
    }

    /// The declarations of the variables that the statements so far use.
    pub(crate) fn declarations(&self) -> String {
        let number = self.number;
        let set =
            "struct __cpa_fresh_set __cpa_set, *__cpa_fresh = &__cpa_set; __cpa_set.count = 0;";
        let fresh = (0..self.fresh).map(|at| {
            let name = format!("__cpa_fresh{number}_{at}");
            format!("const char *{name} = 0; __CPROVER_size_t {name}_size = 0;")
        });
        let all = self.history.declarations().chain(self.has_fresh_set.then(|| set.into()));
        all.chain(fresh).join(" ")
    }

    /// Wraps `checks`, the statements that check postconditions, in an empty frame that forbids
    /// writes. If the checks must maintain the set of fresh pointers, there is no frame, and the
    /// set is instead told when the call began (`__cpa_begin`).
    pub(crate) fn after_call(&self, checks: &str) -> String {
        if self.has_fresh_set {
            return format!("__cpa_set.begin = __cpa_begin; {checks}");
        }
        format!("__cpa_frame_push(); {checks} __cpa_frame_pop();")
    }

    /// Generates statements that reach an unsupported operation if a pointer from one of the
    /// `is_fresh` calls so far points to a global variable that the callee uses. `is_global` names
    /// the generated C function that recognises those variables.
    pub(crate) fn refusal_of_globals(&self, is_global: &str) -> String {
        let refusal =
            "__cpa_unsupported(\"fresh argument that is a global which the callee uses\");";
        if self.has_fresh_set {
            let check = |at: usize| {
                format!(
                    "if (__cpa_set.count > {at} && {is_global}(__cpa_set.object[{at}])) {refusal}"
                )
            };
            return (0..self.unit.fresh_capacity).map(check).join(" ");
        }
        let check = |at: usize| {
            let pointer = format!("__cpa_fresh{}_{at}", self.number);
            format!("if ({pointer} && {is_global}(__CPROVER_POINTER_OBJECT({pointer}))) {refusal}")
        };
        (0..self.fresh).map(check).join(" ")
    }

    /// The statements that save the operands of `old` and `loop_entry`.
    pub(crate) fn saves(&self) -> String {
        bounded(self.unit, self.history.saves())
    }

    /// The template of the expression `at` as an ordinary value: calls of `old` and `loop_entry`
    /// are replaced by saved values, and predicates get no special treatment.
    fn term(&mut self, at: ExprRef) -> String {
        let template = self.history.template(self.unit.ast.expr_range(at));
        self.unit.as_argument(at, template)
    }

    /// The template of each of `arguments` as an ordinary value, in parentheses.
    fn terms(&mut self, arguments: &[ExprRef]) -> Vec<String> {
        arguments.iter().map(|&argument| format!("({})", self.term(argument))).collect()
    }

    fn formula(&mut self, at: ExprRef, mode: Mode, position: Position) -> String {
        let (unit, (start, _)) = (self.unit, self.unit.ast.expr_range(at));
        let part =
            |this: &mut Self, part| format!("({})", this.formula(part, mode, Position::Positive));
        if let Some([condition, yes, no]) = conditional(unit, at) {
            let range = (start, unit.ast.expr_range(condition).1);
            let condition = unit.balanced(range, &self.history.template(range));
            return format!("({condition}) ? {} : {}", part(self, yes), part(self, no));
        }
        if let Some((premise, conclusion)) = implication(unit, at) {
            return format!("!({}) || {}", self.term(premise), part(self, conclusion));
        }
        if let Some([left, right]) = strict_conjunction(unit, at) {
            let [left, right] = [left, right].map(|one| part(self, one));
            // A pointer that is assumed to be valid is so only if the operand that says it is true.
            if mode == Mode::Assume {
                return format!("{left} && {right}");
            }
            return format!("({{ _Bool __cpa_left = {left}; !!{right} && __cpa_left; }})");
        }
        if let Expr::Binary(operator @ (Binary::Or | Binary::And), ..) = *unit.ast.expr(at) {
            let mut parts = operands(unit, at, operator).into_iter().map(|one| part(self, one));
            return parts.join(if operator == Binary::Or { "||" } else { "&&" });
        }
        if mode == Mode::Assume
            && position == Position::Conjunct
            && let Some(instances) = self.instances(at)
        {
            return instances;
        }
        let atom = self.quantifier(at, mode).or_else(|| self.predicate(at, mode, position));
        atom.unwrap_or_else(|| self.term(at))
    }

    /// Translates an assumed `forall { T x; premise ==> conclusion }` so that the conclusion is
    /// assumed for each `x` separately, which gives the quantifier's loop a single exit. `None` if
    /// `at` has another form.
    fn instances(&mut self, at: ExprRef) -> Option<String> {
        let Quantifier { declaration, body, .. } = quantified(self.unit, at, FORALL)?;
        let (premise, conclusion) = implication(self.unit, body)?;
        let assumed = self.assumed(conclusion);
        Some(format!("{FORALL} {{ {declaration} ({}) ==> {assumed} }}", self.term(premise)))
    }

    fn quantifier(&mut self, at: ExprRef, mode: Mode) -> Option<String> {
        let Quantifier { declaration, variable, body } =
            quantified(self.unit, at, if mode == Mode::Assume { EXISTS } else { FORALL })?;
        if mode != Mode::Assume && may_use_is_fresh(self.unit, self.unit.ast.expr_range(body)) {
            return Some(unsupported("check of is_fresh in a quantifier"));
        }
        let body = self.formula(body, mode, Position::Positive);
        Some(format!("({{ {declaration} __cpa_havoc({variable}); !!({body}); }})"))
    }

    fn predicate(&mut self, at: ExprRef, mode: Mode, position: Position) -> Option<String> {
        // The result takes the provenance of the pointer that it is assumed to equal.
        if let Expr::Binary(Binary::Eq, result, other) = *self.unit.ast.expr(at)
            && self.unit.identifier(result) == Some(RESULT)
            && mode == Mode::Assume
        {
            let other = self.term(other);
            return Some(format!("{RESULT} == ({other}) && (__cpa_adopt({RESULT}, {other}), 1)"));
        }
        let (name, arguments) = self.unit.call(at)?;
        // The code for a predicate repeats its arguments.
        let is_predicate = is_built_in(name) || self.unit.predicates.contains_key(name);
        let region = self.unit.region(self.unit.ast.expr_range(at));
        if is_predicate
            && region.has_expr(|it| matches!(it, Expr::Assign(..) | Expr::Update { .. }))
        {
            return Some(unsupported("pointer predicate with an assignment in an argument"));
        }
        if self.has_fresh_set && self.unit.predicates.contains_key(name) {
            return Some(self.own_predicate(name, arguments, mode, position));
        }
        // A function pointer obeys a contract if it points to the stand-in of that.
        let (name, arguments) = if let (OBEYS, &[pointer, contract]) = (name, arguments) {
            let pointer = format!("({})", self.term(pointer));
            ("pointer_equals", vec![pointer, stand_in(contract_name(self.unit, contract)?)])
        } else {
            (name.strip_prefix("__CPROVER_")?, self.terms(arguments))
        };
        let holds = match (name, &arguments[..], mode) {
            ("was_freed", [pointer], _) => {
                return Some(format!("{pointer} && !__cpa_r_ok({pointer}, 0)"));
            }
            ("is_freeable", [pointer], _) => {
                return Some(format!(
                    "!{pointer} || __cpa_w_ok({pointer}, 0) && __cpa_DYNAMIC_OBJECT({pointer}) \
                     && !__CPROVER_POINTER_OFFSET({pointer})"
                ));
            }
            ("r_ok" | "w_ok" | "rw_ok", [pointer, ..], Mode::Assume) => {
                let refusal = unsupported(
                    "assumption that a pointer without an object is valid; use is_fresh",
                );
                let is_unknown = format!("{pointer} && !__cpa_object((const void *){pointer})");
                return Some(format!("{is_unknown} ? {refusal} : {}", self.term(at)));
            }
            // The caller gets a new object, which it may free.
            ("is_fresh", [pointer, size], POSTCONDITION) => {
                let begin = if self.has_fresh_set { "__cpa_fresh->begin" } else { "__cpa_begin" };
                format!(
                    "{} && __cpa_object((const void *){pointer}) > {begin} && __cpa_DYNAMIC_OBJECT({pointer}) \
                     && !__CPROVER_POINTER_OFFSET({pointer})",
                    self.is_fresh(pointer, size, mode)
                )
            }
            ("is_fresh", [pointer, size], _) => self.is_fresh(pointer, size, mode),
            ("pointer_equals", [pointer, other], Mode::Assume) => {
                format!("({pointer} = {other}, 1)")
            }
            ("pointer_equals", [pointer, other], _) => format!("{pointer} == {other}"),
            ("pointer_in_range_dfcc", [low, pointer, high], Mode::Assume) => format!(
                "({{ __CPROVER_size_t __cpa_offset; __cpa_havoc(__cpa_offset); {pointer} = (void *)((char *){low} + __cpa_offset); \
                 __cpa_offset <= (__CPROVER_size_t)((char *){high} - (char *){low}) && (char *){low} <= (char *){high}; }})"
            ),
            ("pointer_in_range_dfcc", [low, pointer, high], _) => {
                let [from, at, to] =
                    [low, pointer, high].map(|one| format!("__CPROVER_POINTER_OFFSET({one})"));
                format!(
                    "__CPROVER_same_object({low}, {pointer}) && __CPROVER_same_object({high}, {pointer}) && {from} <= {at} && {at} <= {to}"
                )
            }
            _ => return None,
        };
        // Another part of the condition may be the one that holds.
        Some(if mode == Mode::Assume && position == Position::Positive {
            format!("({{ _Bool __cpa_holds; __cpa_havoc(__cpa_holds); __cpa_holds; }}) && {holds}")
        } else {
            holds
        })
    }

    /// A call of the generated variant of the program's predicate `name`. A variant that is assumed
    /// assigns some of its arguments.
    fn own_predicate(
        &mut self,
        name: &str,
        arguments: &[ExprRef],
        mode: Mode,
        position: Position,
    ) -> String {
        let arguments = self.terms(arguments);
        let (mut before, mut after) = (String::new(), String::new());
        let mut passed = vec!["__cpa_fresh".to_owned()];
        for (at, argument) in arguments.iter().enumerate() {
            if mode == Mode::Assume && self.unit.predicates[name].contains(&at) {
                let _ = write!(before, "void *__cpa_new{at} = 0;");
                let _ = write!(after, "__cpa_adopt({argument}, __cpa_new{at});");
                passed.push(format!("&__cpa_new{at}"));
            }
        }
        let call = format!(
            "{}({})",
            variant(name, mode, position),
            passed.iter().chain(&arguments).join(", ")
        );
        format!("({{ {before} _Bool __cpa_is_true = {call}; {after} __cpa_is_true; }})")
    }

    /// Generates the C expression for `is_fresh(pointer, size)`. If assumed, the expression lets
    /// `pointer` point to a new object. If asserted, it tests that `pointer` has `size` readable
    /// bytes that are separate from those of the earlier `is_fresh` calls.
    fn is_fresh(&mut self, pointer: &str, size: &str, mode: Mode) -> String {
        if self.has_fresh_set {
            let (range, may_share) = (format!("{pointer}, {size}"), u8::from(mode == PRECONDITION));
            let start =
                format!("__CPROVER_POINTER_OBJECT({pointer}), __CPROVER_POINTER_OFFSET({pointer})");
            return match mode {
                // A postcondition cannot name this object fresh, since it is older than the call.
                Mode::Assume => format!("({pointer} = __cpa_allocate({size}), 1)"),
                Mode::Assert(_) => format!(
                    "__cpa_r_ok({range}) && __cpa_is_separate(__cpa_fresh, {start}, {size}, {may_share})"
                ),
            };
        }
        let name = |at| format!("__cpa_fresh{}_{at}", self.number);
        let own = name(self.fresh);
        let holds = if mode == Mode::Assume {
            format!("({own} = {pointer} = __cpa_allocate({size}), 1)")
        } else {
            // As in CBMC, a caller may pass disjoint parts of one object.
            let is_separate = |other: String| {
                let [start, other_start] = [pointer, &other]
                    .map(|one| format!("(__CPROVER_size_t)__CPROVER_POINTER_OFFSET({one})"));
                let is_disjoint = format!(
                    " || {start} + {size} <= {other_start} || {other_start} + {other}_size <= {start}"
                );
                format!(
                    "(!__CPROVER_same_object({pointer}, {other}){}) && ",
                    if mode == PRECONDITION { &is_disjoint } else { "" }
                )
            };
            let others = String::from_iter((0..self.fresh).map(name).map(is_separate));
            format!(
                "__cpa_r_ok({pointer}, {size}) && {others}({own} = (void *){pointer}, {own}_size = {size}, 1)"
            )
        };
        self.fresh += 1;
        holds
    }
}

/// The parts of an expression, if it is a quantifier with this keyword.
fn quantified<'a>(unit: &Unit<'a>, at: ExprRef, wanted: &str) -> Option<Quantifier<'a>> {
    let (keyword, &[block]) = unit.call(at)? else { return None };
    let Expr::Block(stmts) = unit.ast.expr(block) else { return None };
    if keyword != wanted || stmts.len() != 2 {
        return None;
    }
    let (decl, body) = quantifiers::parts(unit.ast, block)?;
    let declaration = quote(unit.ast.stmt_range(stmts[0]));
    Some(Quantifier { declaration, variable: decl.items.last()?.0.name()?.0, body })
}

/// `[c, a, b]` if the expression `at` is `c ? a : b` or `p ==> c ? a : b`. The parser reads the
/// latter as an implication, but it means `(p ==> c) ? a : b`.
fn conditional(unit: &Unit<'_>, at: ExprRef) -> Option<[ExprRef; 3]> {
    match *unit.ast.expr(at) {
        Expr::Cond(condition, Some(yes), no) => Some([condition, yes, no]),
        Expr::Cond(premise, None, rest)
            if unit.model.is_implication(premise, rest)
                && unit.ast.expr_range(rest).1 == unit.ast.expr_range(at).1 =>
        {
            conditional(unit, rest)
        }
        _ => None,
    }
}

/// The premise and the conclusion, if an expression is an implication.
fn implication(unit: &Unit<'_>, at: ExprRef) -> Option<(ExprRef, ExprRef)> {
    let Expr::Cond(premise, None, conclusion) = *unit.ast.expr(at) else { return None };
    (unit.model.is_implication(premise, conclusion) && conditional(unit, at).is_none())
        .then_some((premise, conclusion))
}

/// Splits `formula` into its top-level conjuncts, at `&&` and at each `&` between truth values that
/// involve a pointer predicate.
pub(crate) fn conjuncts(unit: &Unit<'_>, formula: ExprRef) -> Vec<ExprRef> {
    let split = |at| match strict_conjunction(unit, at) {
        Some([left, right]) => [conjuncts(unit, left), conjuncts(unit, right)].concat(),
        None => vec![at],
    };
    operands(unit, formula, Binary::And).into_iter().flat_map(split).collect()
}

/// The operands, if an expression is `a & b` for two truth values, of which one uses a pointer predicate.
fn strict_conjunction(unit: &Unit<'_>, at: ExprRef) -> Option<[ExprRef; 2]> {
    let Expr::Binary(Binary::BitAnd, left, right) = *unit.ast.expr(at) else { return None };
    (is_truth(unit, at) && may_assign_pointer(unit, unit.ast.expr_range(at)))
        .then_some([left, right])
}

/// Whether the value of an expression is always 0 or 1.
fn is_truth(unit: &Unit<'_>, at: ExprRef) -> bool {
    match *unit.ast.expr(at) {
        Expr::Binary(Binary::BitAnd, left, right) => is_truth(unit, left) && is_truth(unit, right),
        Expr::Binary(operator, ..) => {
            operator.is_comparison() || matches!(operator, Binary::And | Binary::Or)
        }
        Expr::Cond(_, Some(yes), no) => is_truth(unit, yes) && is_truth(unit, no),
        Expr::Unary(Unary::Not, _) | Expr::Number("0" | "1") => true,
        _ => {
            implication(unit, at).is_some()
                || unit.call(at).is_some_and(|(name, _)| is_built_in(name))
                || unit.model.type_of(at) == Type::Bool
        }
    }
}

/// The operands of the outermost uses of an associative operator, from left to right.
fn operands(unit: &Unit<'_>, whole: ExprRef, operator: Binary) -> Vec<ExprRef> {
    let (mut open, mut found) = (vec![whole], Vec::new());
    while let Some(at) = open.pop() {
        match *unit.ast.expr(at) {
            Expr::Binary(own, left, right) if own == operator => open.extend([right, left]),
            _ => found.push(at),
        }
    }
    found
}
