// SPDX-License-Identifier: Apache-2.0
//! Function and loop contracts in the syntax of CBMC, as a transformation of preprocessed C.
//!
//! A contract that is enforced or that replaces calls becomes a function. The clauses of a loop become
//! statements before it, and the pass `iteration` of `cfa-passes` does the rest. The result has only
//! assumptions, assertions and the intrinsics of `frontend/cfa-c/src/lower/contracts.rs`, so every engine
//! can analyse it. Line markers keep each generated check at its clause.
//!
//! ```
//! use c_contracts::{Selection, apply};
//!
//! let text = "int next(int n) __CPROVER_requires(n < 9) __CPROVER_ensures(__CPROVER_return_value > n)
//!     { return n + 1; }";
//! let mut sources = [cfa::Source { name: "a.c".into(), text: text.into() }];
//! let selection = Selection { enforced: vec!["next".into()], ..Selection::default() };
//! let mut options = cfa::Options::default();
//! apply(&mut sources, &selection, &mut options)?;
//! assert!(sources[0].text.contains("__cpa_require(n < 9)") && options.entry != "main");
//! # Ok::<(), c_syntax::error::LoadError>(())
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `unit`, `definitions`, `region`, `tokens` | a translation unit with its edits; its functions; parts of their bodies; lists of tokens |
//! | `clauses` | finding clauses, and rejecting malformed ones |
//! | `conditions`, `frames` | conditions as assumptions and assertions; what may be written |
//! | `predicates`, `target_functions` | functions of the program as pointer predicates and as targets |
//! | `functions` | enforcing contracts, and replacing calls |
//! | `reach`, `prototypes` | what a function and its callees may do; what one without a body may do |
//! | `termination` | bounds on the loops and the recursion that checked clauses run |
//! | `loops` | the clauses of loop contracts |

mod assignments;
mod clauses;
mod conditions;
mod definitions;
mod frames;
mod functions;
mod loops;
mod predicates;
mod prototypes;
mod reach;
mod region;
mod target_functions;
mod termination;
mod tokens;
mod unit;

use c_syntax::error::LoadError;
use cfa::{Options, Source};

pub use crate::functions::ENTRY;
use crate::unit::Unit;

/// A function, and the function whose contract stands for it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Use {
    /// The function that is checked, or whose calls are replaced.
    pub function: String,
    /// Usually the same name.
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
    /// Whether so are the calls of all functions that have a contract and are not enforced.
    pub replaces_all: bool,
    /// Whether loops are replaced by their contracts.
    pub applies_loops: bool,
}

impl Selection {
    fn is_empty(&self) -> bool {
        self.enforced.is_empty()
            && self.replaced.is_empty()
            && !self.replaces_all
            && !self.applies_loops
    }
}

/// The functions that have a contract and a definition, in alphabetical order.
///
/// # Errors
/// [`LoadError::Syntax`] for a malformed contract.
pub fn enforceable(sources: &[Source], options: &Options) -> Result<Vec<String>, LoadError> {
    let (plain, groups) = separate(sources, options)?;
    functions::enforceable(&parse(sources, &plain, groups, options)?)
}

/// The units for the result of [`separate`].
fn parse<'t>(
    sources: &'t [Source],
    plain: &'t [String],
    groups: Vec<Vec<clauses::Group<'t>>>,
    options: &Options,
) -> Result<Vec<Unit<'t>>, LoadError> {
    itertools::izip!(sources, plain, groups)
        .map(|(source, plain, groups)| Unit::new(source, plain, groups, options.line_markers))
        .collect()
}

/// The text of each source without its contracts, and those.
fn separate<'t>(
    sources: &'t [Source],
    options: &Options,
) -> Result<(Vec<String>, Vec<Vec<clauses::Group<'t>>>), LoadError> {
    let found = sources.iter().map(|source| {
        let groups =
            clauses::find(&source.text).map_err(|it| it.locate(source, options.line_markers))?;
        Ok((clauses::removed(&source.text, &groups), groups))
    });
    found.collect()
}

/// Transforms the sources, and returns notes on the contracts that are not used.
///
/// `options` gets what the result needs. If its entry is an enforced function, or is not defined, a
/// function that calls the enforced ones with any arguments becomes the entry.
///
/// # Errors
/// [`LoadError::Syntax`] for a malformed contract, and [`LoadError::Substitution`] if a selected
/// function has no contract or no definition.
pub fn apply(
    sources: &mut [Source],
    selection: &Selection,
    options: &mut Options,
) -> Result<Vec<String>, LoadError> {
    if selection.is_empty() && !sources.iter().any(|source| clauses::may_occur(&source.text)) {
        return Ok(Vec::new());
    }
    let originals = sources.to_vec();
    let (plain, groups) = separate(&originals, options)?;
    let has =
        |in_function| groups.iter().flatten().any(|group| group.is_in_function == in_function);
    let mut notes = Vec::new();
    if has(true) && !selection.applies_loops {
        notes.push("loop contracts are not used; see --apply-loop-contracts".into());
    }
    if has(false)
        && selection.enforced.is_empty()
        && selection.replaced.is_empty()
        && !selection.replaces_all
    {
        notes.push("function contracts are not used; see --enforce-contract".into());
    }
    if selection.is_empty() {
        sources.iter_mut().zip(plain).for_each(|(source, text)| source.text = text);
        return Ok(notes);
    }
    let units = parse(&originals, &plain, groups, options)?;
    functions::check_names(&units, selection)?;
    options.line_markers = true;
    let texts = match termination::count_steps(&units, selection)? {
        None => transform(units, selection, options, &mut notes)?,
        Some(counting) => {
            let (plain, groups) = separate(&counting, options)?;
            let mut units = parse(&counting, &plain, groups, options)?;
            for unit in &mut units {
                unit.counts_steps = true;
            }
            transform(units, selection, options, &mut notes)?
        }
    };
    sources.iter_mut().zip(texts).for_each(|(source, text)| source.text = text);
    Ok(notes)
}

/// The texts of the units after the selected contracts have been applied.
fn transform(
    mut units: Vec<Unit<'_>>,
    selection: &Selection,
    options: &mut Options,
    notes: &mut Vec<String>,
) -> Result<Vec<String>, LoadError> {
    if selection.applies_loops {
        for index in 0..units.len() {
            loops::apply(&mut units, index)?;
        }
    }
    functions::apply(&mut units, selection, options, notes)?;
    options.has_frames = units.iter().any(|unit| unit.has_frames);
    options.has_inferred_frames = units.iter().any(|unit| unit.has_inferred_frames);
    options.faults.extend(options.has_frames.then_some(cfa::Fault::OutsideFrame));
    options.has_contracts = true;
    Ok(units.into_iter().map(Unit::finish).collect())
}
