// SPDX-License-Identifier: Apache-2.0
//! Functions that return a formula over pointer predicates, such as `is_list(p, n)`.
//!
//! Each gets a variant for each [`Mode`], and one for where it must hold, in which the returned expressions are translated like
//! clauses. An assumed variant hands back the pointers that it has assigned. A predicate that is assumed in any other
//! place, such as the condition of an `if`, stays an unsupported call. Other units call the variants of an external function.

use std::collections::{BTreeMap, BTreeSet};

use c_sema::DeclarationKind;
use c_syntax::ast::{ExprRef, Range, Stmt};
use itertools::Itertools;

use crate::clauses::{LOOP_ENTRY, OBEYS, OLD, RESULT};
use crate::code::marker;
use crate::conditions::{Conditions, Mode, POSTCONDITION, PRECONDITION, Position};
use crate::definitions::{Definition, prototype};
use crate::unit::Unit;

/// For each pointer predicate, by name, the positions of the arguments that the predicate assigns
/// if it is assumed. For example, assuming `is_fresh(p, n)` assigns `p`.
pub(crate) type Predicates<'a> = BTreeMap<&'a str, BTreeSet<usize>>;

pub(crate) const IS_FRESH: &str = "__CPROVER_is_fresh";

const BUILT_IN: [(&str, Option<usize>); 5] = [
    (IS_FRESH, Some(0)),
    ("__CPROVER_pointer_equals", Some(0)),
    ("__CPROVER_pointer_in_range_dfcc", Some(1)),
    ("__CPROVER_is_freeable", None),
    ("__CPROVER_was_freed", None),
];

/// Whether a function is one of CBMC's pointer predicates.
pub(crate) fn is_built_in(name: &str) -> bool {
    BUILT_IN.iter().any(|&(built_in, _)| built_in == name)
}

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

/// The name of the generated variant of the predicate `function` for `mode` and `position`.
pub(crate) fn variant(function: &str, mode: Mode, position: Position) -> String {
    let purpose = match mode {
        Mode::Assume if position == Position::Conjunct => "required",
        Mode::Assume => "assumed",
        Mode::Assert(claim) => claim.function().trim_start_matches("__cpa_"),
    };
    format!("__cpa_{purpose}_{function}")
}

/// Whether `unit` has only a prototype of the predicate `name`, and so calls the variants that
/// another unit defines.
fn imports(unit: &Unit<'_>, name: &str) -> bool {
    !unit.defines(name) && unit.declarations(name).any(|it| prototype(unit, it).is_some())
}

/// The only unit that defines the predicate `name`. The units that import the predicate call this
/// unit's variants.
fn exporter<'u, 'a>(units: &'u [Unit<'a>], name: &str) -> Option<&'u Unit<'a>> {
    let is_external = |unit: &Unit<'_>| unit.declarations(name).all(|it| !it.is_static);
    let only = units.iter().filter(|unit| unit.defines(name) && is_external(unit)).exactly_one();
    only.ok().filter(|unit| unit.predicates.contains_key(name))
}

/// The template of the variants of the predicates that a unit defines, and of the prototypes of those
/// that it imports.
pub(crate) fn define(units: &[Unit<'_>], unit: &Unit<'_>) -> String {
    let (mut prototypes, mut bodies) = (String::new(), String::new());
    for &name in unit.predicates.keys() {
        let definition = Definition::named(unit, name);
        let is_exported = exporter(units, name).is_some_and(|it| std::ptr::eq(it, unit));
        let storage = if definition.is_none() || is_exported { "" } else { "static" };
        let declared = || unit.declarations(name).find_map(|it| Some((it, prototype(unit, it)?)));
        let (function, params) = match &definition {
            Some(definition) => (definition.function, definition.declarations.clone()),
            None => declared().expect("it is imported"),
        };
        let optional =
            [Mode::Assume, PRECONDITION, POSTCONDITION].map(|mode| (mode, Position::Positive));
        for (mode, position) in optional.into_iter().chain([(Mode::Assume, Position::Conjunct)]) {
            let assigned = unit.predicates[name].iter().copied().filter(|_| mode == Mode::Assume);
            let assigned = Vec::from_iter(assigned);
            let mut all = ["struct __cpa_fresh_set *__cpa_fresh".to_owned()]
                .into_iter()
                .chain(assigned.iter().map(|at| format!("void **__cpa_out{at}")))
                .chain((!params.is_empty()).then(|| params.clone()));
            let (marker, variant) = (marker(function.range), variant(name, mode, position));
            let header = format!("{marker}{storage} _Bool {variant}({})", all.join(", "));
            prototypes.extend([&header, ";"]);
            if let Some(definition) = &definition {
                bodies.extend([header, body(unit, definition, &assigned, mode, position)]);
            }
        }
    }
    prototypes + &bodies
}

/// Fills `predicates` of each unit with the user-defined pointer predicates: the functions that can
/// be copied and that call a built-in pointer predicate such as `is_fresh`, directly or through
/// other predicates.
pub(crate) fn find(units: &mut [Unit<'_>]) {
    let mut has_grown = true;
    while std::mem::take(&mut has_grown) {
        for at in 0..units.len() {
            let unit = &units[at];
            let exported = units.iter().flat_map(|other| other.predicates.keys());
            let imported = exported
                .filter(|name| imports(unit, name))
                .filter_map(|&name| Some((name, exporter(units, name)?.predicates[name].clone())));
            let found = find_in(unit, imported.collect());
            has_grown |= found != unit.predicates;
            units[at].predicates = found;
        }
    }
}

/// The predicates of a unit, given those that it imports.
fn find_in<'a>(unit: &Unit<'a>, mut known: Predicates<'a>) -> Predicates<'a> {
    known.extend(BUILT_IN.map(|(name, at)| (name, at.into_iter().collect())));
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
            known.retain(|name, _| !is_built_in(name));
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

/// The template of the body of a predicate's variant for `mode` and `position`. Before each return,
/// the variant copies the parameters at the `assigned` positions to its output parameters.
fn body<'a>(
    unit: &Unit<'a>,
    definition: &Definition<'_, 'a>,
    assigned: &[usize],
    mode: Mode,
    position: Position,
) -> String {
    let Definition { function, params, body, .. } = definition;
    let hand_back =
        assigned.iter().map(|&at| format!("*__cpa_out{at} = (void *){};", params[at])).join(" ");
    let mut replacements = Vec::new();
    for at in body.stmts() {
        let Stmt::Return(Some(value)) = *unit.ast.stmt(at) else { continue };
        let value = Conditions::returned(unit, value, mode, position);
        let template = format!("{{ __cpa_result = {value}; {hand_back} return __cpa_result; }}");
        replacements.push((unit.ast.stmt_range(at), template));
    }
    // A built-in predicate that is checked is an ordinary condition, and so may stand anywhere.
    let is_condition = |&at: &ExprRef| unit.call(at).is_some_and(|(name, _)| is_built_in(name));
    for at in body.exprs().filter(|at| mode != Mode::Assume && is_condition(at)) {
        replacements
            .push((unit.ast.expr_range(at), Conditions::returned(unit, at, mode, position)));
    }
    replacements.sort_by_key(|&((start, _), _)| start);
    let (name, statements) = (function.name, definition.copy(replacements));
    format!("{{ __typeof__({name}({})) __cpa_result; {statements} }}", params.join(", "))
}
