// SPDX-License-Identifier: Apache-2.0
//! Whether a function has side effects, by its body and those of its callees.

use std::collections::BTreeSet;

use c_sema::DeclarationKind;
use c_spec::Fact;
use c_syntax::ast::{Expr, ExprRef, Item, Range, Storage};
use cfa::assertions::AssertionFunction;
use cfa::types::{Kind, Type};

use crate::definitions;
use crate::unit::Unit;

/// Whether the prototype of `name` suggests that it only inspects objects: the function returns a
/// value, is not variadic, and takes at least one pointer, and all its pointers point to `const`.
pub(crate) fn is_declared_as_query(unit: &Unit<'_>, name: &str) -> bool {
    let Some(function) = unit.function(name) else { return false };
    let params = Vec::from_iter(function.params.iter().map(Type::adjusted));
    let mut targets = params.iter().filter_map(Type::target).peekable();
    targets.peek().is_some()
        && targets.all(|target| target.qualifiers.constant)
        && !function.is_variadic
        && !matches!(function.result.kind, Kind::Void)
}

/// Whether a function and its callees write only their own automatic variables, by name.
/// A function without a body is judged by its declaration.
pub(crate) fn is_pure(caller: &Unit<'_>, function: &str) -> bool {
    // Each function comes with the judgement that applies if it has no body.
    let mut open = vec![(function.to_owned(), is_declared_as_query(caller, function))];
    let mut seen = BTreeSet::new();
    while let Some((name, seems_pure)) = open.pop() {
        if !seen.insert(name.clone()) {
            continue;
        }
        let found = definitions(caller.program.asts, &name);
        if found.is_empty() && !seems_pure {
            return false;
        }
        for definition in &found {
            let model = caller.program.model(definition.unit);
            let unit =
                Unit::new(model.unit(0, &caller.program.asts[definition.unit]), caller.program);
            let Some(callees) = callees_if_pure(&unit, definition.item) else { return false };
            for callee in callees {
                let seems_pure = Fact::WritesNothing.holds_for(callee)
                    || AssertionFunction::named(callee).is_some()
                    || is_declared_as_query(&unit, callee);
                open.push((callee.to_owned(), seems_pure));
            }
        }
    }
    true
}

/// The functions that the definition at the position `item` calls. `None` if the body itself may
/// have a side effect: an assignment to anything but an automatic variable, an indirect call or
/// inline assembly.
fn callees_if_pure<'a>(unit: &Unit<'a>, item: usize) -> Option<Vec<&'a str>> {
    let ast = unit.ast;
    let Item::Function { body, .. } = &ast.items[item] else { return None };
    let (start, end) = ast.stmt_range(*body);
    let is_inside = |range: Range| start <= range.0 && range.1 <= end;
    let mut callees = Vec::new();
    for (expr, _) in ast.exprs.iter().filter(|(_, range)| is_inside(*range)) {
        match *expr {
            Expr::Assign(_, target, _) | Expr::Update { target, .. }
                if !is_automatic(unit, target) =>
            {
                return None;
            }
            Expr::Call(callee, _) => match *ast.expr(callee) {
                Expr::Ident(name)
                    if unit
                        .model
                        .referent(callee)
                        .is_none_or(|one| one.kind == DeclarationKind::Function) =>
                {
                    callees.push(name)
                }
                _ => return None,
            },
            Expr::Assembly(_) => return None,
            _ => {}
        }
    }
    Some(callees)
}

/// Whether an lvalue is a part of an automatic variable, with no pointer or subscript involved.
fn is_automatic(unit: &Unit<'_>, lvalue: ExprRef) -> bool {
    match *unit.ast.expr(lvalue) {
        Expr::Member { object, arrow: false, .. } => is_automatic(unit, object),
        _ => unit.model.referent(lvalue).is_some_and(|variable| {
            !variable.has_file_scope() && variable.storage == Storage::None
        }),
    }
}
