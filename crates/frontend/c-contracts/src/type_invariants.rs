// SPDX-License-Identifier: Apache-2.0
//! The invariants of types, which hold between the calls that a driver makes.
//!
//! `cpa_type_invariant(struct ring, r, A && B)` declares a function whose precondition is the
//! invariant. It becomes a function that asserts `A` and `B`, and the driver calls that at the head of
//! each of [its loops](crate::driver_loops):
//!
//! ```text
//! struct ring ring;
//! init(&ring);
//! while (check(&ring), more()) put(&ring);
//! ```
//!
//! Without such a loop, and for `cpa_global_invariant`, the [stores] check it instead.
//!
//! Nothing is assumed or replaced, so each failure is a real execution. An engine that proves the loop
//! by induction finds its hypothesis in these assertions.

use c_sema::types::Type;
use c_sema::{Declaration, SemanticModel};
use c_syntax::ast::{Declarator, Item, Stmt, TypeSpec};
use c_syntax::ast::{ExprRef, Storage};
use c_syntax::error::{LoadError, ParseError};
use cfa::assertions::{CONJUNCT_PREFIX, FAILURE};
use cfa::{FunctionRole, Source};
use itertools::Itertools;

use crate::changes::{Changes, HeadCheck, UnitChanges};
use crate::code::marker;
use crate::conditions::conjuncts;
use crate::driver_loops::{self, Boundary};
use crate::stand_ins::Contract;
use crate::stores;
use crate::termination::bounded;
use crate::unit::Unit;
use crate::{functions, reach};

/// The start of the names that `cpa_type_invariant` declares.
const PREFIX: &str = "__CPROVER_type_invariant_";

/// Whether some preprocessed sources use `cpa_type_invariant`.
pub fn has_type_invariants(sources: &[Source]) -> bool {
    sources.iter().any(|source| source.text.contains(PREFIX))
}

pub(crate) fn is_invariant(contract: &Contract<'_, '_>) -> bool {
    contract.declaration.name.starts_with(PREFIX)
}

/// One use of `cpa_type_invariant`.
struct Invariant<'u, 'a> {
    contract: Contract<'u, 'a>,
    /// The tag or the typedef name of the type.
    name: &'a str,
    /// The type as it is written, such as `struct ring`.
    spelling: String,
    /// The name of the pointer in the condition; empty for an invariant of global variables.
    parameter: &'a str,
    /// Whether the type is itself a pointer, rather than a structure or union.
    is_pointer: bool,
}

impl<'u, 'a> Invariant<'u, 'a> {
    /// `None` unless the type is a structure, a union or a typedef name for a pointer.
    fn of(contract: Contract<'u, 'a>) -> Option<Self> {
        if contract.declaration.ty.params.is_empty() {
            return Some(Self {
                contract,
                name: "globals",
                spelling: "void".into(),
                parameter: "",
                is_pointer: false,
            });
        }
        let [parameter] = contract.declaration.declarator.params()? else { return None };
        let [Type::Pointer(ty)] = &contract.declaration.ty.params[..] else { return None };
        let Declarator::Pointer(inner, _) = &parameter.declarator else { return None };
        let Declarator::Name(pointer, _) = **inner else { return None };
        let (name, keyword) = match (&parameter.spec, &**ty) {
            (&TypeSpec::Name(name), Type::Record(_) | Type::Pointer(_)) => (name, ""),
            (&TypeSpec::Record { tag, union: false, .. }, _) => (tag?, "struct "),
            (&TypeSpec::Record { tag, union: true, .. }, _) => (tag?, "union "),
            _ => return None,
        };
        let is_pointer = matches!(**ty, Type::Pointer(_));
        Some(Self {
            contract,
            name,
            spelling: format!("{keyword}{name}"),
            parameter: pointer,
            is_pointer,
        })
    }

    /// The template of the function `name`, which asserts each conjunct unless its argument is null.
    /// A failure ends the execution, as with `assert`.
    fn checker(&self, units: &[Unit<'a>], name: &str) -> String {
        let Self { spelling, parameter, .. } = self;
        let Contract { unit, clauses, declaration, .. } = self.contract;
        let mut assertions = String::new();
        for operand in clauses.iter().flat_map(|clause| &clause.operands) {
            for conjunct in conjuncts(unit, operand.value) {
                assertions += &marker(unit.ast.expr_range(conjunct));
                assertions += &format!(
                    "if (!({})) {FAILURE}(\"type invariant\", \"\", 0, \"\");",
                    unit.quote(conjunct)
                );
            }
        }
        // The report expects each assertion on a line of its own.
        assertions += &marker(declaration.range);
        let star = if self.is_pointer { "" } else { "*" };
        format!(
            "{}int {name}({spelling} {star}{parameter}) {{ if ({parameter}) {{ {} {} }} return 0; }}",
            marker(declaration.range),
            reach::refusal_of_effects(units, unit, clauses.iter()),
            bounded(unit, assertions),
        )
    }

    /// The function `name`, which returns the truth of `conjunct`. If `integer` names a global variable,
    /// a parameter takes its place.
    fn predicate(
        &self,
        units: &[Unit<'a>],
        name: &str,
        conjunct: ExprRef,
        integer: Option<&str>,
    ) -> String {
        let Self { spelling, parameter, contract: Contract { unit, clauses, .. }, .. } = self;
        let star = if parameter.is_empty() || self.is_pointer { "" } else { "*" };
        let parameter = match integer {
            // The callers see no prototype, so they promote the argument.
            Some(variable) => format!("__typeof__(+{variable}) {variable}"),
            None => format!("{spelling} {star}{parameter}"),
        };
        let (place, refusal) = (
            marker(unit.ast.expr_range(conjunct)),
            reach::refusal_of_effects(units, unit, clauses.iter()),
        );
        format!(
            "{place}int {name}({parameter}) {{ {refusal} if ({}) return 1; return 0; }}",
            unit.quote(conjunct)
        )
    }

    /// Whether the lvalue `target` of `unit` is one of the members or global variables with these `names`.
    fn concerns(
        &self,
        model: &SemanticModel<'_>,
        unit: &Unit<'_>,
        target: ExprRef,
        names: &[&str],
    ) -> bool {
        if !self.parameter.is_empty() {
            return stores::selected_member(unit, target).is_some_and(|(ty, member)| {
                names.contains(&member) && model.names_record(self.name, &ty)
            });
        }
        let Some(name) = unit
            .identifier(target)
            .filter(|name| names.contains(name) && stores::is_global(unit, target))
        else {
            return false;
        };
        let is_static = |unit: &Unit<'_>| {
            unit.model
                .at_file_scope(name)
                .is_some_and(|id| unit.model.declaration(id).storage == Storage::Static)
        };
        std::ptr::eq(unit.source, self.contract.unit.source)
            || !is_static(unit) && !is_static(self.contract.unit)
    }

    /// Adds to `own` a function for each conjunct, whose name starts with `prefix`, and its calls at the stores.
    /// Returns the notes for the user.
    ///
    /// # Errors
    /// If no store would check one of the conjuncts.
    fn check_at_stores(
        &self,
        model: &SemanticModel<'_>,
        units: &[Unit<'a>],
        (own, home): (&mut [UnitChanges], usize),
        prefix: &str,
    ) -> Result<Vec<String>, LoadError> {
        let Contract { unit: declaring, clauses, header, .. } = self.contract;
        let parameter = Some(self.parameter).filter(|it| !it.is_empty());
        let subject = if parameter.is_some() {
            format!("'{}'", self.spelling)
        } else {
            "global variables".into()
        };
        let mut notes = vec![format!(
            "the invariant of {subject} at {} is checked at the assignments that name its operands",
            declaring.location(header.0)
        )];
        let all = clauses
            .iter()
            .flat_map(|clause| &clause.operands)
            .flat_map(|operand| conjuncts(declaring, operand.value));
        for (number, conjunct) in all.enumerate() {
            let (callee, names) =
                (format!("{prefix}_{number}"), stores::subjects(declaring, conjunct, parameter));
            let integer = stores::sole_integer(declaring, conjunct);
            let mut is_checked = false;
            for (unit, own) in units.iter().zip(&mut *own) {
                for check in stores::checks(unit, &callee, integer.is_some(), |target| {
                    self.concerns(model, unit, target, &names)
                }) {
                    if stores::is_repeatable(unit, &check) {
                        own.store_checks.push(check);
                        is_checked = true;
                    } else {
                        let place = unit.location(unit.ast.expr_range(check.target).0);
                        notes.push(format!("the invariant of {subject} is not checked at {place}, whose lvalue cannot be evaluated twice"));
                    }
                }
            }
            if !is_checked {
                let text = declaring.spelling(declaring.ast.expr_range(conjunct));
                let construct =
                    format!("an invariant of {subject} that is never checked (`{text}`)");
                let remedy = "name in each conjunct a scalar variable, or a direct member of the type, that the \
                    program assigns by name; or let a driver pass the object to calls in a loop";
                return Err(declaring.locate(ParseError::new(header.0, construct, remedy)));
            }
            own[home].definitions += &self.predicate(units, &callee, conjunct, integer);
        }
        Ok(notes.into_iter().unique().collect())
    }

    /// Whether a `variable` of `unit` is or points to an object of the type.
    fn describes(
        &self,
        model: &SemanticModel<'_>,
        unit: &Unit<'_>,
        variable: &Declaration<'_>,
    ) -> bool {
        match &variable.ty {
            _ if self.is_pointer => is_declared_as(unit, variable, self.name),
            Type::Pointer(pointee) => model.names_record(self.name, pointee),
            ty => model.names_record(self.name, ty),
        }
    }
}

/// Whether the type of a variable is written as just this typedef name.
fn is_declared_as(unit: &Unit<'_>, variable: &Declaration<'_>, typedef: &str) -> bool {
    let locals = unit.ast.stmts.iter().filter_map(|(stmt, _)| match stmt {
        Stmt::Decl(decl) => Some(&**decl),
        _ => None,
    });
    let globals = unit.ast.items.iter().filter_map(|item| match item {
        Item::Decl(decl) => Some(decl),
        Item::Function { .. } => None,
    });
    locals
        .chain(globals)
        .filter(|decl| matches!(decl.spec, TypeSpec::Name(name) if name == typedef))
        .flat_map(|decl| &decl.items)
        .any(|item| matches!(item.0, Declarator::Name(_, (at, _)) if at == variable.at))
}

/// All type invariants with the indices of their units. One in a header is listed once.
fn invariants<'u, 'a>(units: &'u [Unit<'a>]) -> Result<Vec<(usize, Invariant<'u, 'a>)>, LoadError> {
    let mut found = Vec::new();
    for (index, unit) in units.iter().enumerate() {
        for contract in functions::contracts(unit).filter(is_invariant) {
            let start = contract.header.0;
            let Some(invariant) = Invariant::of(contract) else {
                let remedy = "name a structure, a union, or a typedef for one or for a pointer";
                return Err(unit.locate(ParseError::new(
                    start,
                    "an invariant of this type",
                    remedy,
                )));
            };
            found.push((index, invariant));
        }
    }
    Ok(found.into_iter().unique_by(|(_, it)| (it.name, it.contract.digest())).collect())
}

/// Adds to `own` a function for each type invariant, and its calls in the driver.
///
/// # Errors
/// If an invariant is malformed, or would never be checked.
pub(crate) fn apply(
    model: &SemanticModel<'_>,
    units: &[Unit<'_>],
    own: &mut [UnitChanges],
    changes: &mut Changes<'_>,
) -> Result<(), LoadError> {
    let entry = changes.options.entry.clone();
    if !units.iter().any(|unit| unit.defines(&entry)) {
        return Err(LoadError::NoEntry(entry));
    }
    let boundaries = driver_loops::boundaries(units, &entry);
    for (number, (home, invariant)) in invariants(units)?.into_iter().enumerate() {
        let Invariant { spelling, contract, .. } = &invariant;
        let callee = format!("__invariant{}_of_{}", number + 1, invariant.name);
        let mut described = boundaries.clone();
        described.retain(|it| invariant.describes(model, &units[it.unit], it.variable));
        if described.is_empty() || invariant.parameter.is_empty() {
            let prefix = format!("{CONJUNCT_PREFIX}{number}");
            changes.notes.extend(invariant.check_at_stores(model, units, (own, home), &prefix)?);
            continue;
        }
        for Boundary { unit: index, stmt, variable: Declaration { name, ty, .. } } in described {
            let driver = &units[index];
            let place = driver.location(driver.ast.stmt_range(stmt).0);
            changes.notes.push(format!(
                "the invariant of '{spelling}' is checked for '{name}' at the head of the loop at {place}"
            ));
            own[index].head_checks.push(HeadCheck {
                stmt,
                callee: callee.clone(),
                variable: (*name).into(),
                passes_address: matches!(ty, Type::Record(_)),
            });
        }
        own[home].definitions += &invariant.checker(units, &callee);
        let claim = cfa::Contract {
            function: spelling.as_str().into(),
            owner: spelling.as_str().into(),
            digest: contract.digest().into(),
        };
        changes.options.stand_ins.push((callee, FunctionRole::Enforcement(claim)));
    }
    Ok(())
}
