// SPDX-License-Identifier: Apache-2.0
//! Prints the frame and the invariant of a loop as a loop contract of CBMC or as ACSL.
//!
//! The loop stays as it is, and the other verifier checks all clauses.

use cfa::types::Type;
use cfa::{MachineModel, Scope, SiteKind};

use super::code::Code;
use super::conditions::Conjunct;
use super::frame::{Base, Extent, Values};
use super::names::{Names, operand};
use super::{Dialect, callees};
use crate::emit::{Piece, Template};
use crate::modified::out_of_scope;

pub(super) fn print(
    code: &Code<'_>,
    names: &Names<'_>,
    conjuncts: &[Conjunct],
) -> Result<Template, String> {
    let (site, mut targets, mut invariants) = (code.site, Vec::new(), Vec::new());
    if let SiteKind::Goto { .. } = site.statement.kind {
        return Err("a loop that is made of `goto` has no place for a contract".to_owned());
    }
    let function = &code.functions.bodies[site.statement.func.index()];
    for (&var, target) in &names.frame.variables {
        let declared = site.program.var(var);
        let (owner, _) = site.owner_of_var(var).ok_or_else(|| out_of_scope(&declared.name))?;
        targets.push(names.variable(var).map_or(owner.name.clone(), |named| named.text));
        if declared.scope == Scope::Global || code.is_live(var, function) {
            invariants.extend(objects(names, &Base::Value(var), &target.values));
        }
    }
    for (base, parts) in &names.frame.memory {
        for (&extent, target) in parts {
            targets.push(assigned(names, base, extent).ok_or_else(|| names.unnamed(base))?);
            match extent {
                Extent::Whole => break,
                Extent::Bytes(start, _) if target.holds_pointer => {
                    let own = Base::Loaded(base.clone().into(), start);
                    invariants.extend(objects(names, &own, &target.values));
                }
                Extent::Array(..) | Extent::Bytes(..) => {}
            }
        }
    }
    targets.dedup();
    invariants.extend(conjuncts.iter().map(|conjunct| conjunct.text.clone()));

    let targets = targets.join(", ");
    let mut template = Template::default();
    template.pieces = if names.dialect == Dialect::Acsl {
        callees::add_contracts(names.site, names.unit, &code.exprs, &mut template);
        let mut text = "/*@ ".to_owned();
        text.extend(invariants.iter().map(|holds| format!("loop invariant {holds};\n    ")));
        let targets = if targets.is_empty() { "\\nothing" } else { &targets };
        text += &format!("loop assigns {targets}; */\n");
        vec![Piece::Text(text), Piece::Header, Piece::Rest]
    } else {
        if site.statement.kind == SiteKind::DoWhile {
            let location = site.program.location(site.statement.span);
            template.advice.push(format!(
                "goto-instrument applies the contract of the `do` loop at {location} only with `--dfcc {}`",
                site.program.options.entry
            ));
        }
        if invariants.is_empty() {
            invariants.push("1".to_owned());
        }
        let mut text = format!("\n  __CPROVER_assigns({targets})");
        text.extend(
            invariants.iter().map(|holds| format!("\n  __CPROVER_loop_invariant({holds})")),
        );
        vec![Piece::Header, Piece::Text(text), Piece::Rest]
    };
    Ok(template)
}

/// The condition that the pointer whose first value is `own` is in an object of that or of `values`.
fn objects(names: &Names<'_>, own: &Base, values: &Values) -> Option<String> {
    let pointer = names.source(own).filter(|_| !values.is_unknown)?.text;
    let mut cases = Vec::from_iter(values.may_be_null.then(|| format!("!{pointer}")));
    for base in [own].into_iter().chain(values.offsets.keys().filter(|base| *base != own)) {
        let other = names.base(base)?.text;
        cases.push(if names.dialect == Dialect::Acsl {
            format!("\\base_addr({pointer}) == \\base_addr({other})")
        } else {
            format!("__CPROVER_same_object({pointer}, {other})")
        });
    }
    Some(cases.join(" || "))
}

/// A target of the clause `assigns`.
fn assigned(names: &Names<'_>, base: &Base, extent: Extent) -> Option<String> {
    let is_acsl = names.dialect == Dialect::Acsl;
    let ((start, end), machine) = (extent.bounds(), names.site.program.machine);
    if extent == Extent::Whole {
        if !is_acsl {
            return Some(format!("__CPROVER_object_whole({})", names.source(base)?.text));
        }
        let pointer = names.base(base)?;
        return Some(match (names.object(base), names.stride(&pointer)) {
            (Some(object), _) => all_elements(&object.text, &object.ty, machine),
            (None, Some(_)) => pointer.operand() + &any_index(&pointer.ty, machine),
            (None, None) => {
                format!("((char *){}){}", pointer.text, any_index(&pointer.ty, machine))
            }
        });
    }
    let size = end - start;
    Some(match names.typed(base, start, size) {
        Some(lvalue) if is_acsl || lvalue.ty.length().is_none() => {
            all_elements(&lvalue.text, &lvalue.ty, machine)
        }
        _ if is_acsl => format!("((char *){})[{start} .. {}]", names.base(base)?.text, end - 1),
        _ => format!("__CPROVER_object_upto({}, {size})", names.address(base, start, size)?.text),
    })
}

/// An lvalue, or in ACSL the set of its elements if it is an array.
fn all_elements(lvalue: &str, ty: &Type, machine: MachineModel) -> String {
    let Some(element) = ty.element() else {
        return lvalue.to_owned();
    };
    all_elements(&(operand(lvalue) + &any_index(ty, machine)), element, machine)
}

/// The subscript of ACSL for all elements that an array or a pointer of the type `ty` can reach.
pub(super) fn any_index(ty: &Type, machine: MachineModel) -> String {
    if ty.length().is_some() {
        return "[..]".to_owned();
    }
    // WP needs bounds. A range never leaves its object, so those of `ptrdiff_t` will do.
    let greatest = (1u64 << (machine.size_type().bits - 1)) - 1;
    format!("[-{greatest:#x} .. {greatest:#x}]")
}
