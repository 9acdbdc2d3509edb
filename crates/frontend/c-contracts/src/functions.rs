// SPDX-License-Identifier: Apache-2.0
//! Function contracts: which are used, and the redirection of their functions to stand-ins.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use c_syntax::ast::Item;
use c_syntax::error::{LoadError, ParseError};
use c_syntax::{Owner, tokenize};
use cfa::{FunctionRole, Options};
use itertools::Itertools;

use crate::changes::{Redirection, UnitChanges};
use crate::code::marker;
use crate::stand_ins::{Contract, generate, stand_in};
use crate::unit::Unit;
use crate::{Selection, Use, clauses, type_invariants};

/// The generated entry function.
pub const ENTRY: &str = "__cpa_contract_entry";

/// The function contracts of a unit.
pub(crate) fn contracts<'u, 'a>(unit: &'u Unit<'a>) -> impl Iterator<Item = Contract<'u, 'a>> {
    unit.ast.contracts.iter().filter_map(move |contract| {
        let Owner::Function { start, declarator } = &contract.owner else { return None };
        let (_, name) = declarator.name()?;
        let position =
            unit.functions.binary_search_by_key(&name, |function| function.range).ok()?;
        let clauses = &unit.ast.clauses[contract.clauses.clone()];
        let header = (*start, clauses[0].range.0);
        Some(Contract { unit, declaration: &unit.functions[position], header, clauses })
    })
}

/// The contracts of the function `name` in `unit`.
fn contracts_of<'u, 'a>(unit: &'u Unit<'a>, name: &str) -> impl Iterator<Item = Contract<'u, 'a>> {
    contracts(unit).filter(move |contract| contract.declaration.name == name)
}

/// A contract with no clauses for the function `name`; `None` unless `unit` defines that function.
fn empty_contract<'u, 'a>(unit: &'u Unit<'a>, name: &str) -> Option<Contract<'u, 'a>> {
    unit.declarations(name).find_map(|declaration| {
        let Item::Function { body, range, .. } = unit.ast.items[declaration.item] else {
            return None;
        };
        let header = (range.0, unit.ast.stmt_range(body).0);
        Some(Contract { unit, declaration, header, clauses: &[] })
    })
}

/// Makes all uses of a function in a unit denote its stand-in, other than the calls in clauses.
fn redirect(unit: &Unit<'_>, function: &str, changes: &mut UnitChanges) {
    let Some(first) = unit.declarations(function).next() else { return };
    let mut uses = unit.exprs.clone();
    uses.retain(|&at| unit.identifier(at) == Some(function) && unit.function_named(at).is_some());
    let start = |at| unit.ast.expr_range(at).0;
    let addresses =
        uses.iter().copied().filter(|at| !unit.callees.contains(at)).map(start).collect();
    uses.retain(|&at| !unit.is_in_clause(start(at)));
    let (name, marker) = (stand_in(function), marker(first.range));
    let storage = if first.is_static { "static" } else { "" };
    // An operand of `typeof` counts as a use of the address. An old-style header is no prototype.
    let header = empty_contract(unit, function).map(|definition| definition.renamed(&name));
    let prototype = match header {
        Some(header) if first.body.is_some() && !header.ends_with(';') => header,
        _ => format!("__typeof__({function}) {name}"),
    };
    let prototype = format!("{marker}{storage} {prototype};");
    // Declarators are identified by their offsets, and none starts beside this name.
    let (item, offset) = (first.item, first.range.0.abs_diff(1));
    changes.redirections.push(Redirection { name, uses, addresses, prototype, item, offset });
}

/// The functions that have a contract and a definition, in alphabetical order.
pub(crate) fn enforceable(units: &[Unit<'_>]) -> Vec<String> {
    let all = selected(units, &Selection { replaces_all: true, ..Selection::default() });
    let names = all.into_iter().map(|(used, _)| used.function);
    names.filter(|name| units.iter().any(|unit| unit.defines(name))).sorted().collect()
}

/// The functions whose contracts are used, each with `true` if the contract is enforced and `false`
/// if it replaces calls. The contracts that `obeys_contract` names are included.
pub(crate) fn selected(units: &[Unit<'_>], selection: &Selection) -> Vec<(Use, bool)> {
    let mut replaced = selection.replaced.clone();
    for unit in units {
        if selection.replaces_all {
            let of_functions = contracts(unit).filter(|it| !type_invariants::is_invariant(it));
            replaced.extend(of_functions.map(|contract| Use::from(contract.declaration.name)));
        }
        for contract in contracts(unit) {
            replaced.extend(clauses::obeyed(unit, contract.clauses).map(Use::from));
        }
    }
    let enforced = selection.enforced.iter().map(|used| (used.clone(), true));
    let all = enforced.chain(replaced.into_iter().map(|used| (used, false)));
    all.unique_by(|(used, _)| used.function.clone()).collect()
}

/// The text and the location of a function's contract in one unit, for comparison with the
/// function's other contracts.
#[derive(Clone)]
struct Occurrence {
    unit: usize,
    place: cfa::Location,
    text: String,
}

impl Occurrence {
    /// Whether `other` is the same contract from the same header in another unit. Macros may still
    /// name its variables differently.
    fn is_shared_with(&self, other: &Self) -> bool {
        let [file, other_file] = [self, other].map(|one| Path::new(&one.place.file).file_name());
        self.unit != other.unit && file == other_file && self.place.line == other.place.line
    }
}

/// Fails if the function `name` has contracts that differ. If the function `is_enforced`, also
/// fails if several functions of that name have contracts.
fn check_unique(units: &[Unit<'_>], name: &str, is_enforced: bool) -> Result<(), LoadError> {
    let mut first_in_scope = BTreeMap::new();
    for (index, unit) in units.iter().enumerate() {
        let is_static = unit.declarations(name).any(|function| function.is_static);
        let scope = (is_static && !is_enforced).then_some(index);
        for Contract { clauses, header: (_, start), .. } in contracts_of(unit, name) {
            let text = clauses.iter().map(|clause| unit.spelling(clause.range)).collect();
            let own = Occurrence { unit: index, place: unit.location(start), text };
            let first = first_in_scope.entry(scope).or_insert_with(|| own.clone());
            let (what, remedy) = if first.is_shared_with(&own) {
                continue;
            } else if is_static && first.unit != index {
                (format!("static function '{name}' to enforce"), "verify the files apart")
            } else if first.text != own.text {
                (format!("contract of '{name}'"), "keep one")
            } else {
                continue;
            };
            let construct = format!("a second {what}, after that at {}", first.place);
            return Err(unit.locate(ParseError::new(start, construct, remedy)));
        }
    }
    Ok(())
}

/// Fails if the program uses a name that generated code may have.
pub(crate) fn check_names(units: &[Unit<'_>], selected: &[(Use, bool)]) -> Result<(), LoadError> {
    let stand_ins = BTreeSet::from_iter(selected.iter().map(|(used, _)| stand_in(&used.function)));
    // `<cpa.h>` calls this intrinsic.
    let is_reserved = |name: &str| {
        (name.starts_with("__cpa_") && name != "__cpa_unsupported") || stand_ins.contains(name)
    };
    for unit in units {
        if let Some(token) =
            tokenize(&unit.source.text).iter().find(|token| is_reserved(token.text))
        {
            let construct = format!("the name '{}', which contracts reserve", token.text);
            return Err(unit.locate(ParseError::new(token.start as u32, construct, "rename it")));
        }
    }
    Ok(())
}

/// Adds to `changes` the stand-in of each `selected` function and the redirection of its uses, and
/// adjusts `options`. The flag in `selected` says whether the contract is enforced rather than used
/// to replace calls.
pub(crate) fn apply(
    units: &[Unit<'_>],
    selected: &[(Use, bool)],
    changes: &mut [UnitChanges],
    options: &mut Options,
    notes: &mut Vec<String>,
) -> Result<(), LoadError> {
    let is_defined = |name: &str| units.iter().any(|unit| unit.defines(name));
    let is_static = |unit: &Unit<'_>, name: &str| {
        unit.declarations(name).next().is_some_and(|first| first.is_static)
    };
    options.contract_state.push("__cpa_is_active".into());
    let mut calls = Vec::new();
    for &(ref used, is_enforced) in selected {
        let Use { function, contract: name } = used;
        if is_enforced && !is_defined(function) {
            return Err(LoadError::Substitution(format!(
                "no file defines '{function}', whose contract is to be enforced"
            )));
        }
        check_unique(units, name, is_enforced)?;
        let has_contract = units.iter().any(|unit| contracts_of(unit, name).next().is_some());
        let is_implicit = is_enforced && function == name && !has_contract;
        if is_implicit {
            notes.push(format!("'{name}' has no contract; it is checked against the empty one, which lets it write nothing"));
        }
        let (mut has_external, mut has_any) = (false, false);
        // The unit with the definition comes first.
        for (at, unit) in
            units.iter().enumerate().sorted_by_key(|(_, unit)| !unit.defines(function))
        {
            let contract = if is_implicit {
                empty_contract(unit, name)
            } else {
                contracts_of(unit, name).last()
            };
            let (Some(contract), is_static) = (contract, is_static(unit, function)) else {
                continue;
            };
            if !is_static && std::mem::replace(&mut has_external, true) {
                continue;
            }
            let generated =
                generate(units, &options.entry, &contract, used, is_enforced, is_static)
                    .map_err(|error| unit.locate(error))?;
            let claim = cfa::Contract {
                function: function.as_str().into(),
                owner: name.as_str().into(),
                digest: contract.digest().into(),
            };
            let role = if is_enforced {
                FunctionRole::Enforcement(claim)
            } else {
                FunctionRole::Replacement(claim)
            };
            options.stand_ins.push((stand_in(function), role));
            options.has_frames |= is_enforced;
            if !std::mem::replace(&mut has_any, true) {
                calls.extend(generated.call.map(|call| (at, call)));
            }
            changes[at].definitions += &contract.define_global_test(units, function);
            changes[at].definitions += &generated.text;
            if is_static {
                redirect(unit, function, &mut changes[at]);
            }
        }
        if !has_any {
            return Err(LoadError::Substitution(format!(
                "no file has a contract of '{name}'; check its name, and the macros that contracts depend on"
            )));
        }
        for (unit, changes) in units.iter().zip(&mut *changes) {
            if has_external && !is_static(unit, function) {
                redirect(unit, function, changes);
            }
        }
    }
    let is_enforced =
        |(used, is_enforced): &(Use, bool)| *is_enforced && used.function == options.entry;
    let needs_entry =
        selected.iter().any(is_enforced) || options.entry == "main" && !is_defined("main");
    let allocates = changes.iter().any(|unit| unit.definitions.contains("__cpa_allocate"));
    match &calls[..] {
        [(at, call)] if needs_entry => {
            changes[*at].definitions += &format!(" void {ENTRY}(void) {call}");
            options.entry = ENTRY.into();
        }
        [_, _, ..] if needs_entry => {
            return Err(LoadError::Substitution(
                "without a harness, only one contract can be enforced in a run".into(),
            ));
        }
        [_, ..] if allocates => notes.push(
            "is_fresh gives an enforced function a new object, whichever its caller passes".into(),
        ),
        _ => {}
    }
    options.nondet_static |= !calls.is_empty();
    Ok(())
}
