// SPDX-License-Identifier: Apache-2.0
//! Conditions as assumptions and assertions.
//!
//! An assumed pointer predicate makes itself true by an assignment. A universal quantifier that is
//! asserted, and an existential one that is assumed, become an arbitrary value (Skolemisation).

use std::fmt::Write;

use c_syntax::tokens::Token;
use itertools::Itertools;

use crate::clauses::{Clause, Group, Kind, LOOP_ENTRY, OBEYS, OLD, RESULT, contract_name};
use crate::functions::stand_in;
use crate::predicates::{may_use_is_fresh, variant};
use crate::termination::bounded;
use crate::tokens::{self, Tokens};
use crate::unit::Unit;

const FORALL: &str = "__CPROVER_forall";
pub(crate) const PRECONDITION: Mode = Mode::Assert("__CPROVER_precondition");
pub(crate) const POSTCONDITION: Mode = Mode::Assert("__CPROVER_postcondition");

/// What is done with a condition.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mode {
    Assume,
    /// It is asserted by the function with this name.
    Assert(&'static str),
}

/// How the truth of a part affects that of its condition.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Position {
    /// The condition needs it.
    Conjunct,
    /// It can only help.
    Positive,
}

/// Translates the conditions of one contract, which share saved values and fresh objects.
pub(crate) struct Conditions<'u, 't> {
    unit: &'u Unit<'t>,
    /// Makes the generated names unique.
    number: usize,
    /// The operands of `old` or `loop_entry`, with their offsets.
    saved: Vec<(String, usize)>,
    /// The number of `is_fresh` so far.
    fresh: usize,
    /// Whether `__cpa_fresh` points to the set of fresh pointers, as the unit's own predicates need.
    has_fresh_set: bool,
}

impl<'u, 't> Conditions<'u, 't> {
    pub(crate) fn new(unit: &'u Unit<'t>, number: usize) -> Self {
        Self { unit, number, saved: Vec::new(), fresh: 0, has_fresh_set: false }
    }

    /// The same for the contract of a function, which may use the unit's own predicates.
    pub(crate) fn of_function(unit: &'u Unit<'t>, number: usize, group: &Group<'t>) -> Self {
        let mut tokens = group.clauses.iter().flat_map(Clause::operand);
        let has_fresh_set = tokens.any(|token| unit.predicates.contains_key(token.text));
        Self { has_fresh_set, ..Self::new(unit, number) }
    }

    /// What the variant of a predicate returns in place of an expression.
    pub(crate) fn returned(
        unit: &'u Unit<'t>,
        value: &Tokens<'t>,
        mode: Mode,
        position: Position,
    ) -> String {
        let mut conditions = Self { has_fresh_set: true, ..Self::new(unit, 0) };
        if position == Position::Positive {
            return format!("({})", conditions.formula(value, mode, position));
        }
        conditions.assumed(value)
    }

    /// An expression that assumes each conjunct of a formula by itself, and is then true.
    fn assumed(&mut self, formula: &Tokens<'t>) -> String {
        let assume =
            |it| format!("__cpa_assume({}), ", self.formula(it, Mode::Assume, Position::Conjunct));
        format!("({}1)", String::from_iter(conjuncts(formula).into_iter().map(assume)))
    }

    /// One statement for each conjunct of the clauses.
    pub(crate) fn statements<'c>(
        &mut self,
        clauses: impl Iterator<Item = &'c Clause<'t>>,
        mode: Mode,
    ) -> String
    where
        't: 'c,
    {
        let mut text = String::new();
        let parts = |clause: &'c Clause<'t>| {
            conjuncts(clause.operand()).into_iter().map(|conjunct| (clause.kind, conjunct))
        };
        for (kind, conjunct) in clauses.flat_map(parts) {
            let (marker, condition) = (
                self.unit.marker(conjunct[0].start),
                self.formula(conjunct, mode, Position::Conjunct),
            );
            let _ = match mode {
                Mode::Assume if kind == Kind::Requires => {
                    write!(text, "{marker}__cpa_require({condition});")
                }
                Mode::Assume => write!(text, "{marker}__cpa_assume({condition});"),
                Mode::Assert(function) => write!(text, "{marker}{function}({condition}, \"\");"),
            };
        }
        if mode == Mode::Assume { text } else { bounded(self.unit, text) }
    }

    /// The declarations of the variables that the statements so far use.
    pub(crate) fn declarations(&self) -> String {
        let number = self.number;
        let saved = self.saved.iter().enumerate();
        let saved =
            saved.map(|(at, (value, _))| format!("__typeof__({value}) __cpa_old{number}_{at};"));
        let set =
            "struct __cpa_fresh_set __cpa_set, *__cpa_fresh = &__cpa_set; __cpa_set.count = 0;";
        saved.chain(self.has_fresh_set.then(|| set.into())).chain((0..self.fresh).map(|at| format!("const char *__cpa_fresh{number}_{at} = 0; __CPROVER_size_t __cpa_fresh{number}_{at}_size = 0;"))).join(" ")
    }

    /// The statements that check postconditions, where `__cpa_begin` tells when the call began.
    /// They must not write, unless they have to maintain the set of fresh pointers.
    pub(crate) fn after_call(&self, checks: &str) -> String {
        if self.has_fresh_set {
            return format!("__cpa_set.begin = __cpa_begin; {checks}");
        }
        format!("__cpa_frame_push(); {checks} __cpa_frame_pop();")
    }

    /// The statements that refuse the fresh pointers so far if the function `is_global` holds of an object.
    pub(crate) fn refusal_of_globals(&self, is_global: &str) -> String {
        let refusal =
            "__cpa_unsupported(\"fresh argument that is a global which the callee uses\");";
        if self.has_fresh_set {
            return format!(
                "__cpa_word __cpa_at = 0; __cpa_next: if (__cpa_at < __cpa_set.count) {{ \
                 if ({is_global}(__cpa_set.object[__cpa_at])) {refusal} __cpa_at++; goto __cpa_next; }}"
            );
        }
        let check = |at: usize| {
            let pointer = format!("__cpa_fresh{}_{at}", self.number);
            format!("if ({pointer} && {is_global}(__CPROVER_POINTER_OBJECT({pointer}))) {refusal}")
        };
        (0..self.fresh).map(check).join(" ")
    }

    /// The statements that save the operands of `old` and `loop_entry`.
    pub(crate) fn saves(&self) -> String {
        let save = |(at, (value, offset)): (usize, &(String, usize))| {
            format!(
                "{}__cpa_save(__cpa_old{}_{at}, {value});",
                self.unit.marker(*offset),
                self.number
            )
        };
        bounded(self.unit, self.saved.iter().enumerate().map(save).collect())
    }

    /// An expression without predicates.
    fn term(&mut self, mut tokens: &Tokens<'t>) -> String {
        let mut text = String::new();
        while let Some(at) = tokens.iter().position(|token| [OLD, LOOP_ENTRY].contains(&token.text))
        {
            let close = tokens::closing(tokens, at + 1).expect("clauses are validated");
            let value = tokens::text(&tokens[at + 2..close]);
            let index =
                self.saved.iter().position(|known| known.0 == value).unwrap_or(self.saved.len());
            if index == self.saved.len() {
                self.saved.push((value, tokens[at].start));
            }
            let _ =
                write!(text, "{} __cpa_old{}_{index} ", tokens::text(&tokens[..at]), self.number);
            tokens = &tokens[close + 1..];
        }
        text + &tokens::text(tokens)
    }

    fn formula(&mut self, whole: &Tokens<'t>, mode: Mode, position: Position) -> String {
        let tokens = tokens::bare(whole);
        let part = |this: &mut Self, tokens| {
            format!("({})", this.formula(tokens, mode, Position::Positive))
        };
        if tokens::find(tokens, ",").is_some() {
            return self.term(whole);
        }
        if let Some(question) = tokens::find(tokens, "?") {
            let (cond, arms) = (&tokens[..question], &tokens[question + 1..]);
            return match tokens::find(arms, ":")
                .filter(|&colon| colon > 0 && tokens::find(&arms[..colon], "?").is_none())
            {
                Some(colon) => format!(
                    "({}) ? {} : {}",
                    self.term(cond),
                    part(self, &arms[..colon]),
                    part(self, &arms[colon + 1..])
                ),
                None => self.term(tokens),
            };
        }
        if let Some(arrow) = tokens::find(tokens, "==>") {
            return format!(
                "!({}) || {}",
                self.term(&tokens[..arrow]),
                part(self, &tokens[arrow + 1..])
            );
        }
        for operator in ["||", "&&"] {
            if tokens::find(tokens, operator).is_some() {
                return tokens::split(tokens, operator)
                    .into_iter()
                    .map(|it| part(self, it))
                    .join(operator);
            }
        }
        if mode == Mode::Assume
            && position == Position::Conjunct
            && let Some(instances) = self.instances(tokens)
        {
            return instances;
        }
        let atom = self.quantifier(tokens, mode).or_else(|| self.predicate(tokens, mode, position));
        atom.unwrap_or_else(|| self.term(tokens))
    }

    /// A universal quantifier that assumes each instance by itself, so that its loop has one exit.
    fn instances(&mut self, tokens: &Tokens<'t>) -> Option<String> {
        let (declaration, body) = quantified(tokens, FORALL)?;
        let body = tokens::bare(body);
        let arrow = tokens::find(body, "==>")
            .filter(|_| [",", "?"].iter().all(|it| tokens::find(body, it).is_none()))?;
        let assumed = self.assumed(&body[arrow + 1..]);
        Some(format!(
            "{FORALL} {{ {}; {} ==> {assumed} }}",
            tokens::text(declaration),
            self.term(&body[..arrow])
        ))
    }

    fn quantifier(&mut self, tokens: &Tokens<'t>, mode: Mode) -> Option<String> {
        let (declaration, body) =
            quantified(tokens, if mode == Mode::Assume { "__CPROVER_exists" } else { FORALL })?;
        if mode != Mode::Assume && may_use_is_fresh(self.unit, body) {
            return Some(unsupported("check of is_fresh in a quantifier"));
        }
        let (name, body) = (declaration.last()?.text, self.formula(body, mode, Position::Positive));
        Some(format!("({{ {}; __cpa_havoc({name}); !!({body}); }})", tokens::text(declaration)))
    }

    fn predicate(&mut self, tokens: &Tokens<'t>, mode: Mode, position: Position) -> Option<String> {
        // The result takes the provenance of the pointer that it is assumed to equal.
        if let ([Token { text: RESULT, .. }], [_, other]) = (
            tokens::split(tokens, "==").first().map_or(tokens, |it| tokens::bare(it)),
            &tokens::split(tokens, "==")[..],
        ) && mode == Mode::Assume
            && ["&", "|", "^", "!="]
                .iter()
                .all(|operator| tokens::find(other, operator).is_none_or(|at| at == 0))
        {
            let other = self.term(other);
            return Some(format!("{RESULT} == {other} && (__cpa_adopt({RESULT}, {other}), 1)"));
        }
        let (name, arguments) = tokens::as_call(tokens)?;
        if self.has_fresh_set && self.unit.predicates.contains_key(name) {
            return Some(self.own_predicate(name, &arguments, mode, position));
        }
        // A function pointer obeys a contract if it points to the stand-in of that.
        let (name, arguments) = if name == OBEYS {
            let pointer = format!("({})", self.term(arguments[0]));
            ("pointer_equals", vec![pointer, stand_in(contract_name(arguments[1])?)])
        } else {
            let name = name.strip_prefix("__CPROVER_")?;
            (name, arguments.into_iter().map(|it| format!("({})", self.term(it))).collect())
        };
        let holds = match (name, &arguments[..], mode) {
            ("was_freed", [pointer], _) => {
                return Some(format!("{pointer} && !__CPROVER_r_ok({pointer}, 0)"));
            }
            ("is_freeable", [pointer], _) => {
                return Some(format!(
                    "!{pointer} || __CPROVER_w_ok({pointer}, 0) && __CPROVER_DYNAMIC_OBJECT({pointer}) \
                     && !__CPROVER_POINTER_OFFSET({pointer})"
                ));
            }
            ("r_ok" | "w_ok" | "rw_ok", [pointer, ..], Mode::Assume) => {
                let refusal = unsupported(
                    "assumption that a pointer without an object is valid; use is_fresh",
                );
                let is_unknown = format!("{pointer} && !__cpa_object((const void *){pointer})");
                return Some(format!("{is_unknown} ? {refusal} : {}", self.term(tokens)));
            }
            // The caller gets a new object, which it may free.
            ("is_fresh", [pointer, size], POSTCONDITION) => {
                let begin = if self.has_fresh_set { "__cpa_fresh->begin" } else { "__cpa_begin" };
                format!(
                    "{} && __cpa_object((const void *){pointer}) > {begin} && __CPROVER_DYNAMIC_OBJECT({pointer}) \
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
                    [low, pointer, high].map(|it| format!("__CPROVER_POINTER_OFFSET({it})"));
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

    /// A call of the variant of a function; an assumed one assigns some of its arguments.
    fn own_predicate(
        &mut self,
        name: &str,
        arguments: &[&Tokens<'t>],
        mode: Mode,
        position: Position,
    ) -> String {
        let arguments = Vec::from_iter(arguments.iter().map(|it| format!("({})", self.term(it))));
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

    /// Whether a pointer has `size` bytes in an object that no earlier `is_fresh` has named.
    fn is_fresh(&mut self, pointer: &str, size: &str, mode: Mode) -> String {
        if self.has_fresh_set {
            let (range, may_share) = (format!("{pointer}, {size}"), u8::from(mode == PRECONDITION));
            let start =
                format!("__CPROVER_POINTER_OBJECT({pointer}), __CPROVER_POINTER_OFFSET({pointer})");
            return match mode {
                Mode::Assume => format!(
                    "({pointer} = __cpa_allocate({size}), __cpa_add_fresh(__cpa_fresh, {start}, 0))"
                ),
                Mode::Assert(_) => format!(
                    "__CPROVER_r_ok({range}) && __cpa_is_separate(__cpa_fresh, {start}, {size}, {may_share})"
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
                    .map(|it| format!("(__CPROVER_size_t)__CPROVER_POINTER_OFFSET({it})"));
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
                "__CPROVER_r_ok({pointer}, {size}) && {others}({own} = (void *){pointer}, {own}_size = {size}, 1)"
            )
        };
        self.fresh += 1;
        holds
    }
}

/// An expression whose evaluation is not supported.
fn unsupported(what: &str) -> String {
    format!("(__cpa_unsupported(\"{what}\"), 0)")
}

/// The declaration and the body of a quantifier with this keyword.
fn quantified<'a, 't>(
    tokens: &'a Tokens<'t>,
    wanted: &str,
) -> Option<(&'a Tokens<'t>, &'a Tokens<'t>)> {
    let [keyword, _, inner @ .., _] = tokens else { return None };
    if keyword.text != wanted || tokens::closing(tokens, 1) != Some(tokens.len() - 1) {
        return None;
    }
    let end = tokens::find(inner, ";")?;
    Some((&inner[..end], &inner[end + 1..]))
}

/// The operands of the outermost conjunctions.
fn conjuncts<'a, 't>(whole: &'a Tokens<'t>) -> Vec<&'a Tokens<'t>> {
    let tokens = tokens::bare(whole);
    let parts = tokens::split(tokens, "&&");
    let is_conjunction = parts.len() > 1
        && parts.iter().all(|part| !part.is_empty())
        && [",", "?", "==>", "||"].iter().all(|weaker| tokens::find(tokens, weaker).is_none());
    if is_conjunction { parts.into_iter().flat_map(conjuncts).collect() } else { vec![whole] }
}
