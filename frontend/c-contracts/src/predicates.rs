// SPDX-License-Identifier: Apache-2.0
//! Functions that return a formula over pointer predicates, such as `is_list(p, n)`.
//!
//! Each gets a variant for each [`Mode`], and one for where it must hold, in which the returned expressions are translated like
//! clauses. An assumed variant hands back the pointers that it has assigned. A predicate in any other
//! place, such as the condition of an `if`, stays an unsupported call.

use std::collections::{BTreeMap, BTreeSet};

use c_sema::model::DeclarationKind;
use c_syntax::ast::{ExprRef, Range, Stmt};
use itertools::Itertools;

use crate::clauses::{LOOP_ENTRY, OBEYS, OLD, RESULT};
use crate::code::marker;
use crate::conditions::{Conditions, Mode, POSTCONDITION, PRECONDITION, Position};
use crate::definitions::Definition;
use crate::unit::Unit;

/// The positions of the arguments that each predicate assigns if it is assumed.
pub(crate) type Predicates<'a> = BTreeMap<&'a str, BTreeSet<usize>>;

pub(crate) const IS_FRESH: &str = "__CPROVER_is_fresh";

const BUILT_IN: [(&str, Option<usize>); 5] = [
    (IS_FRESH, Some(0)),
    ("__CPROVER_pointer_equals", Some(0)),
    ("__CPROVER_pointer_in_range_dfcc", Some(1)),
    ("__CPROVER_is_freeable", None),
    ("__CPROVER_was_freed", None),
];

/// The set of the ranges that have been named fresh, which is only known at run time. It holds no
/// pointers, which would merge their regions. The loop is a `goto`, so that no unwinding bound applies.
pub(crate) const FRESH_SET: &str = "# 1 \"<contracts>\"
typedef __CPROVER_size_t __cpa_word;
struct __cpa_fresh_set { __cpa_word begin, count, object[64], start[64], end[64]; };
static _Bool __cpa_add_fresh(struct __cpa_fresh_set *set, __cpa_word object, __cpa_word start, __cpa_word size) {
  if (set->count == 64) __cpa_unsupported(\"more than 64 fresh pointers in one contract\");
  set->object[set->count] = object;
  set->start[set->count] = start;
  set->end[set->count] = start + size;
  set->count++;
  return 1;
}
static _Bool __cpa_is_separate(struct __cpa_fresh_set *set, __cpa_word object, __cpa_word start, __cpa_word size, _Bool may_share) {
  __cpa_word at = 0;
next:
  if (at == set->count) return __cpa_add_fresh(set, object, start, size);
  if (object == set->object[at] && (!may_share || start < set->end[at] && set->start[at] < start + size)) return 0;
  at++;
  goto next;
}
";

/// Whether a formula names `is_fresh` or one of the unit's own predicates.
pub(crate) fn may_use_is_fresh(unit: &Unit<'_>, formula: Range) -> bool {
    let mut names = unit.region(formula).exprs().filter_map(|at| unit.function_named(at));
    names.any(|name| name == IS_FRESH || unit.predicates.contains_key(name))
}

/// Whether a formula names a predicate that assigns a pointer if it is assumed.
pub(crate) fn may_assign_pointer(unit: &Unit<'_>, formula: Range) -> bool {
    let assigning = BUILT_IN.iter().filter(|(_, assigned)| assigned.is_some());
    let names = Vec::from_iter(assigning.map(|&(name, _)| name).chain([OBEYS]));
    may_use_is_fresh(unit, formula) || unit.region(formula).mentions(&names)
}

/// The name of the variant of a function.
pub(crate) fn variant(function: &str, mode: Mode, position: Position) -> String {
    let purpose = match mode {
        Mode::Assume if position == Position::Conjunct => "required",
        Mode::Assume => "assumed",
        Mode::Assert(function) => function.trim_start_matches("__CPROVER_"),
    };
    format!("__cpa_{purpose}_{function}")
}

/// The template of the variants of the predicates that a unit defines.
pub(crate) fn define(unit: &Unit<'_>) -> String {
    let (mut prototypes, mut bodies) = (String::new(), String::new());
    for function in unit.predicates.keys().filter_map(|name| Definition::named(unit, name)) {
        let optional =
            [Mode::Assume, PRECONDITION, POSTCONDITION].map(|mode| (mode, Position::Positive));
        for (mode, position) in optional.into_iter().chain([(Mode::Assume, Position::Conjunct)]) {
            let (header, body) = generate(unit, &function, mode, position);
            prototypes.extend([&header, ";"]);
            bodies.extend([header, body]);
        }
    }
    prototypes + &bodies
}

/// The least set of functions that contains those which call a predicate.
pub(crate) fn find<'a>(unit: &Unit<'a>) -> Predicates<'a> {
    let mut known =
        Predicates::from_iter(BUILT_IN.map(|(name, at)| (name, at.into_iter().collect())));
    let definitions = unit.functions.iter().filter_map(|function| Definition::of(unit, function));
    let functions = Vec::from_iter(definitions.filter(can_be_copied));
    loop {
        let before = known.clone();
        for function in &functions {
            let position = |argument: ExprRef| {
                let variable = unit.local(argument)?;
                let is_parameter = variable.kind == DeclarationKind::Parameter;
                function.params.iter().position(|&name| is_parameter && name == variable.name)
            };
            for (callee, arguments) in function.body.exprs().filter_map(|at| unit.call(at)) {
                let Some(assigned) = before.get(callee) else { continue };
                let passed = assigned.iter().filter_map(|&at| position(*arguments.get(at)?));
                known.entry(function.function.name).or_default().extend(passed);
            }
        }
        if known == before {
            known.retain(|name, _| BUILT_IN.iter().all(|(built_in, _)| built_in != name));
            return known;
        }
    }
}

/// Whether a function has no state of its own, and its parameters keep the values of the arguments.
fn can_be_copied(Definition { params, body, .. }: &Definition<'_, '_>) -> bool {
    !params.iter().any(|name| body.may_assign(name) || body.may_address(name))
        && !body.declares_static()
        && !body.mentions(&[OLD, LOOP_ENTRY, RESULT, OBEYS])
}

/// The header and the body of a variant.
fn generate<'a>(
    unit: &Unit<'a>,
    definition: &Definition<'_, 'a>,
    mode: Mode,
    position: Position,
) -> (String, String) {
    let Definition { function, params, body, declarations } = definition;
    let name = function.name;
    let assigned = if mode == Mode::Assume { &unit.predicates[name] } else { &BTreeSet::new() };
    let own = ["struct __cpa_fresh_set *__cpa_fresh".to_owned()].into_iter();
    let mut all = own
        .chain(assigned.iter().map(|at| format!("void **__cpa_out{at}")))
        .chain((!params.is_empty()).then(|| declarations.clone()));
    let marker = marker(function.range);
    let header =
        format!("{marker}static _Bool {}({})", variant(name, mode, position), all.join(", "));
    let hand_back =
        assigned.iter().map(|&at| format!("*__cpa_out{at} = (void *){};", params[at])).join(" ");
    let statements = definition.copy(body.stmts().filter_map(|at| {
        let Stmt::Return(Some(value)) = *unit.ast.stmt(at) else { return None };
        let value = Conditions::returned(unit, value, mode, position);
        let template = format!("{{ __cpa_result = {value}; {hand_back} return __cpa_result; }}");
        Some((unit.ast.stmt_range(at), template))
    }));
    (header, format!("{{ __typeof__({name}({})) __cpa_result; {statements} }}", params.join(", ")))
}
