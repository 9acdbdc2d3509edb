// SPDX-License-Identifier: Apache-2.0
//! A first draft of the specification of a function without a body, guessed from its prototype.
//!
//! `long send_all(int socket, const void *data, size_t size)` becomes
//! `send_all(socket, data, size): reads data[size]?`. The analysis never uses a draft; it is for the
//! user to correct.

use c_sema::UnitModel;
use c_sema::types::{FunctionType, Type};
use c_syntax::ast::Item;

/// The words of a specification that cannot name a parameter.
const KEYWORDS: [&str; 13] = [
    "result", "null", "any", "static", "sizeof", "strlen", "strnlen", "disjoint", "errno", "if",
    "in", "or", "glibc",
];

/// Drafts the text of a specification entry for the function `name` of type `ty`, guessed from its
/// declaration in `unit`. Returns `None` if the function neither takes nor returns a pointer, so
/// that there is nothing to guess.
pub fn draft_specification(unit: UnitModel<'_>, name: &str, ty: &FunctionType) -> Option<String> {
    if !ty.params.iter().chain([&ty.ret]).any(|ty| matches!(ty, Type::Pointer(_))) {
        return None;
    }
    let read_only = unit.at_file_scope(name).map_or(&[][..], |id| unit.read_only_parameters(id));
    let mut names = parameter_names(unit, name, ty.params.len());
    let (mut clauses, mut open) = (Vec::new(), Vec::new());
    for (at, parameter) in ty.params.iter().enumerate() {
        let Type::Pointer(target) = parameter else { continue };
        let (pointer, is_const) = (&names[at], read_only.get(at) == Some(&true));
        let is_text = **target == Type::Int(unit.machine().plain_char());
        let is_sized = match (&**target, ty.params.get(at + 1)) {
            (Type::Record(_) | Type::Function(_), _) => false,
            // The `int` after a path is more often a set of flags.
            (_, Some(Type::Int(next))) => !(is_text && is_const && *next == unit.machine().int()),
            _ => false,
        };
        let access = if is_const { "reads" } else { "updates" };
        match &**target {
            Type::Function(callback) => {
                let arguments = vec!["any"; callback.params.len()].join(", ");
                clauses.push(format!("calls {pointer}({arguments})"));
            }
            _ if is_sized => clauses.push(format!("{access} {pointer}[{}]?", names[at + 1])),
            _ if is_text => clauses.push(format!("{access} string {pointer}")),
            _ if is_opaque(unit, target) => open.push(format!("*{pointer}")),
            _ => {
                clauses.push(format!("{access} *{pointer}"));
                if has_pointer(unit, target) {
                    open.push(format!("the pointers in *{pointer}"));
                }
            }
        }
    }
    if let Type::Pointer(target) = &ty.ret {
        match &**target {
            _ if **target == Type::Int(unit.machine().plain_char()) => {
                clauses.push("returns null or static string".into());
            }
            Type::Function(_) => {}
            _ if is_opaque(unit, target) => open.push("the result".into()),
            _ => clauses.push("returns null or static object".into()),
        }
    }
    if ty.variadic {
        names.push("...".into());
        open.push("the variable arguments".into());
    }
    let entry = format!("{name}({}): {}", names.join(", "), clauses.join("; "));
    if open.is_empty() {
        return Some(entry.trim_end().into());
    }
    Some(format!("{}  # to do: {}", entry.trim_end(), open.join(", ")))
}

/// The names of the `count` parameters of a function. Those without a usable one are numbered.
fn parameter_names(unit: UnitModel<'_>, function: &str, count: usize) -> Vec<String> {
    let declarations = unit.ast().items.iter().filter_map(|item| match item {
        Item::Decl(declaration) => Some(declaration),
        Item::Function { .. } => None,
    });
    let declared = declarations
        .flat_map(|declaration| &declaration.items)
        .filter(|(declarator, ..)| declarator.name().is_some_and(|(name, _)| name == function))
        .find_map(|(declarator, ..)| declarator.params())
        .unwrap_or_default();
    let name_of = |at: usize| match declared.get(at).and_then(|param| param.declarator.name()) {
        Some((name, _)) if name != "_" && !KEYWORDS.contains(&name) => name.to_owned(),
        _ => format!("argument_{}", at + 1),
    };
    (0..count).map(name_of).collect()
}

/// Whether `ty` is `void` or an incomplete structure or union.
fn is_opaque(unit: UnitModel<'_>, ty: &Type) -> bool {
    match *ty {
        Type::Record(record) => unit.records()[record].members.is_none(),
        _ => *ty == Type::Void,
    }
}

fn has_pointer(unit: UnitModel<'_>, ty: &Type) -> bool {
    match *ty.innermost_element() {
        Type::Record(record) => {
            let mut members = unit.records()[record].members.iter().flatten();
            members.any(|member| has_pointer(unit, &member.ty))
        }
        Type::Pointer(_) => true,
        _ => false,
    }
}
