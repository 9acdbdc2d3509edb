// SPDX-License-Identifier: Apache-2.0
//! Applies contracts by changing the syntax trees.
//!
//! Functions and loops may have contracts, in the syntax of CBMC.
//!
//! A contract that is enforced or that replaces calls becomes a function. The clauses of a loop become
//! statements before it, and the pass `iteration` of `cfa-passes` does the rest. Like a harness, that code
//! is generated as C and parsed on its own. It has only assumptions, assertions and the intrinsics of
//! `crates/frontend/cfa-c/src/lower/contracts.rs`, so every engine can analyse it. Each generated check has the
//! location of its clause.
//!
//! ```
//! use c_contracts::Selection;
//!
//! let text = "int next(int n) __CPROVER_requires(n < 9) __CPROVER_ensures(__CPROVER_return_value > n)
//!     { return n + 1; }";
//! let sources = [cfa::Source { name: "a.c".into(), text: text.into() }];
//! let asts = vec![c_syntax::parse(&sources[0].text).unwrap()];
//! let selection = Selection { enforced: vec!["next".into()], ..Selection::default() };
//! let changes = selection.decide(&sources, &asts, &cfa::Options::default())?;
//! let asts = changes.apply(asts)?;
//! assert!(asts[0].calls_by_name().any(|(name, _)| name == "__cpa_require"));
//! assert_eq!(changes.options.entry, c_contracts::ENTRY);
//! # Ok::<(), c_syntax::error::LoadError>(())
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `unit`, `definitions`, `region` | a translation unit with its model; its functions; parts of their bodies |
//! | `clauses` | rejecting malformed clauses |
//! | `code`, `changes` | templates of generated code; the changes of the trees |
//! | `conditions`, `history`, `frames` | conditions as assumptions and assertions; the earlier values in them; what may be written |
//! | `predicates`, `fresh_set`, `target_functions` | functions of the program as pointer predicates; the ranges that those name fresh; functions as targets |
//! | `functions`, `stand_ins` | the function contracts that are used; enforcing them, and replacing calls |
//! | `reach`, `prototypes` | what a function and its callees may do; what one without a body may do |
//! | `termination` | bounds on the loops and the recursion that checked clauses run |
//! | `loops` | the clauses of loop contracts |
//! | `type_invariants`, `driver_loops`, `stores` | the invariants of types; the loops or stores that check them |

mod changes;
mod clauses;
mod code;
mod conditions;
mod definitions;
mod driver_loops;
mod frames;
mod fresh_set;
mod functions;
mod history;
mod loops;
mod predicates;
mod prototypes;
mod reach;
mod region;
mod stand_ins;
mod stores;
mod target_functions;
mod termination;
mod type_invariants;
mod unit;

use c_sema::SemanticModel;
use c_syntax::ClauseKind;
use c_syntax::ast::Ast;
use c_syntax::error::LoadError;
use cfa::{Options, Source};

pub use crate::changes::Changes;
use crate::changes::UnitChanges;
pub use crate::functions::ENTRY;
pub use crate::type_invariants::has_type_invariants;
use crate::unit::Unit;

/// A function, and the function whose contract stands for it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Use {
    /// The function that is checked, or whose calls are replaced.
    pub function: String,
    /// The function whose contract is used; usually the same as `function`.
    pub contract: String,
}

/// Reads `FUNCTION` or `FUNCTION/CONTRACT`.
impl From<&str> for Use {
    fn from(text: &str) -> Self {
        let (function, contract) = text.split_once('/').unwrap_or((text, text));
        Self { function: function.into(), contract: contract.into() }
    }
}

/// The contracts that are used. All others are removed.
#[derive(Clone, Default, Debug)]
pub struct Selection {
    /// The functions that are checked against their contracts.
    pub enforced: Vec<Use>,
    /// The functions whose calls are replaced by their contracts.
    pub replaced: Vec<Use>,
    /// Whether the calls of all functions that have a contract and are not enforced are replaced by
    /// their contracts.
    pub replaces_all: bool,
    /// Whether loops are replaced by their contracts.
    pub applies_loops: bool,
    /// Whether the first iteration of a replaced loop runs from the real state, as in CBMC.
    pub peels_loops: bool,
    /// Whether the invariants of types are checked.
    pub checks_types: bool,
    /// Whether loops must terminate. A replaced loop then needs a clause `decreases`; for any other
    /// loop, the clause is a guess at its ranking function.
    pub requires_termination: bool,
    /// The plain or mangled names of the functions that later changes remove or replace.
    pub substituted: Vec<String>,
}

impl Selection {
    /// Whether no contract is used.
    pub fn is_empty(&self) -> bool {
        !self.has_functions() && !self.applies_loops && !self.checks_types
    }

    /// Whether the contract of any function is used.
    pub fn has_functions(&self) -> bool {
        !self.enforced.is_empty() || !self.replaced.is_empty() || self.replaces_all
    }

    /// Computes the edits to `sources` and `asts` that implement the selected contracts and remove
    /// the others. Unless the selection is empty, the parser must not have skipped any function
    /// body.
    ///
    /// If the entry of `options` is an enforced function, or is not defined, a function that calls
    /// the enforced one with arbitrary arguments becomes the entry.
    ///
    /// # Errors
    /// [`LoadError::Syntax`] for a malformed contract, and [`LoadError::Substitution`] if a selected
    /// function has no contract or no definition.
    pub fn decide<'s>(
        &self,
        sources: &'s [Source],
        asts: &[Ast<'_>],
        options: &Options,
    ) -> Result<Changes<'s>, LoadError> {
        let mut changes = Changes::none(sources, options.clone());
        if self.is_empty() && asts.iter().all(|ast| ast.clauses.is_empty()) {
            return Ok(changes);
        }
        let has_loops = asts.iter().flat_map(|ast| &ast.clauses).any(|it| it.is_in_function);
        if has_loops && !self.applies_loops {
            let exception = if self.requires_termination {
                ", except that a clause 'decreases' without calls is tried as a ranking function"
            } else {
                ""
            };
            let note =
                format!("loop contracts are not used{exception}; see --apply-loop-contracts");
            changes.notes.push(note);
        }
        let model = SemanticModel::of_program(sources, asts, options);
        let mut units = units(&model, sources, asts)?;
        let all = units.iter().flat_map(functions::contracts);
        let invariants = all.filter(type_invariants::is_invariant).count();
        let clauses = asts.iter().flat_map(|ast| &ast.clauses).filter(|it| !it.is_in_function);
        if clauses.count() > invariants && !self.has_functions() {
            changes.notes.push("function contracts are not used; see --enforce-contract".into());
        }
        if invariants > 0 && !self.checks_types {
            changes.notes.push("type invariants are not checked together with contracts".into());
        }
        let mut own = Vec::from_iter(units.iter().map(|_| UnitChanges::default()));
        if !self.is_empty() {
            self.generate(&mut units, &mut own, &mut changes.options, &mut changes.notes)?;
        }
        if self.checks_types {
            type_invariants::apply(&model, &units, &mut own, &mut changes)?;
            if own.iter().all(|it| it.head_checks.is_empty() && it.guards.is_empty())
                && units.iter().all(|it| it.predicates.is_empty())
            {
                // The checks at stores are ordinary assertions, so the program can still be run.
                changes.options.has_contracts = options.has_contracts;
            }
        }
        if self.requires_termination && !self.applies_loops {
            units.iter().zip(&mut own).for_each(|(unit, own)| own.measures = loops::measures(unit));
        }
        units.iter().zip(own).for_each(|(unit, own)| changes.add(unit, own));
        Ok(changes)
    }

    fn generate(
        &self,
        units: &mut [Unit<'_>],
        changes: &mut [UnitChanges],
        options: &mut Options,
        notes: &mut Vec<String>,
    ) -> Result<(), LoadError> {
        require_owners(units, false)?;
        let selected = functions::selected(units, self);
        // Otherwise the sources have passed this check, and were instrumented afterwards.
        if !options.has_contracts {
            functions::check_names(units, &selected)?;
        }
        let replaced = Vec::from_iter(selected.iter().map(|(used, _)| used.function.as_str()));
        termination::count_steps(units, &replaced, self.applies_loops, changes);
        let counts_steps = changes.iter().any(|unit| !unit.guards.is_empty());
        for unit in units.iter_mut() {
            unit.counts_steps = counts_steps;
        }
        if self.applies_loops {
            require_owners(units, true)?;
            for (unit, changes) in units.iter().zip(&mut *changes) {
                // The numbers 0 and 1 are those of function contracts.
                for (number, found) in (2..).zip(loops::find(unit)) {
                    let carrier = loops::carrier(units, unit, &found, number, self);
                    changes.loops.push((found.stmt, carrier.map_err(|error| unit.locate(error))?));
                    options.has_frames = true;
                    options.has_inferred_frames |= !found.has(ClauseKind::Assigns);
                }
            }
        }
        // Only the contracts of functions may use these.
        definitions::find_overridden(units, &self.substituted);
        predicates::find(units);
        let capacity = fresh_set::capacity(units);
        units.iter_mut().for_each(|unit| unit.fresh_capacity = capacity);
        for (unit, changes) in units.iter().zip(&mut *changes) {
            changes.definitions += &predicates::define(units, unit);
            target_functions::define(unit, changes, options);
        }
        functions::apply(units, &selected, changes, options, notes)?;
        options.faults.extend(options.has_frames.then_some(cfa::Fault::OutsideFrame));
        (options.has_contracts, options.line_markers) = (true, true);
        Ok(())
    }
}

/// The functions that have a contract and a definition, in alphabetical order.
///
/// # Errors
/// [`LoadError::Syntax`] for a malformed contract.
pub fn enforceable(
    sources: &[Source],
    asts: &[Ast<'_>],
    options: &Options,
) -> Result<Vec<String>, LoadError> {
    let model = SemanticModel::of_program(sources, asts, options);
    let units = units(&model, sources, asts)?;
    require_owners(&units, false)?;
    Ok(functions::enforceable(&units))
}

/// Builds a `Unit` for each source. Fails if a contract clause is malformed.
fn units<'a>(
    model: &'a SemanticModel<'a>,
    sources: &'a [Source],
    asts: &'a [Ast<'a>],
) -> Result<Vec<Unit<'a>>, LoadError> {
    let unit = |(index, source)| {
        let unit = Unit::new(source, model.unit(index, &asts[index]));
        clauses::validate(&unit).map_err(|error| unit.locate(error))?;
        Ok(unit)
    };
    sources.iter().enumerate().map(unit).collect()
}

fn require_owners(units: &[Unit<'_>], is_in_function: bool) -> Result<(), LoadError> {
    units.iter().try_for_each(|unit| {
        clauses::require_owners(unit, is_in_function).map_err(|error| unit.locate(error))
    })
}
