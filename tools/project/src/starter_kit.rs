// SPDX-License-Identifier: Apache-2.0
//! Proofs that are written for the CBMC starter kit.
//!
//! `make` expands the variables of a Makefile and brings its generated sources up to date. Each setting becomes an
//! option, is reported as not honoured, or makes the proof fail with its name.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use itertools::Itertools;

use crate::cache::Cache;
use crate::file::Proof;
use crate::make::query;

/// The variables that hold options of `cbmc` or `goto-instrument`.
const OPTIONS: &str = "CBMCFLAGS CHECKFLAGS NONDET_STATIC CBMC_FLAG_MALLOC_MAY_FAIL \
                       CBMC_FLAG_UNWINDING_ASSERTIONS";
/// The other variables.
const SETTINGS: &str = "HARNESS_ENTRY PROOF_SOURCES PROJECT_SOURCES DEFINES INCLUDES COMPILE_FLAGS \
    LINK_FLAGS REMOVE_FUNCTION_BODY REWRITTEN_SOURCES RESTRICT_FUNCTION_POINTER \
    CHECK_FUNCTION_CONTRACTS CHECK_FUNCTION_CONTRACTS_REC USE_FUNCTION_CONTRACTS APPLY_LOOP_CONTRACTS";

/// CBMC's checks, as in `--NAME-check`, with the categories that stand for them.
const CHECKS: [(&str, &str); 12] = [
    ("bounds", "memory"),
    ("pointer", "memory"),
    ("signed-overflow", "overflow"),
    ("div-by-zero", "division"),
    ("undefined-shift", "shift"),
    ("unsigned-overflow", "unsigned-overflow"),
    ("conversion", "conversion"),
    ("conversion", "cast"),
    ("float-overflow", "float-overflow"),
    ("nan", "nan"),
    ("pointer-overflow", "pointer-arithmetic"),
    ("memory-leak", "leaks"),
];
/// The number of those that are on by default.
const STANDARD_CHECKS: usize = 5;

/// Options that say what holds here anyway, or only select CBMC's algorithms and output.
const NEUTRAL: &str = "--flush --trace --slice-formula --unwinding-assertions --malloc-may-fail \
    --malloc-fail-null --no-pointer-primitive-check --string-abstraction --z3 --cvc5 --smt2 --bitwuzla \
    --refine --refine-arrays --arrays-uf-always --no-array-field-sensitivity";
const NEUTRAL_WITH_VALUE: &str = "--object-bits --external-sat-solver --sat-solver --verbosity --max-field-sensitivity-array-size";
/// Options that have no counterpart. The proof runs without them, and its result says so.
const NOT_HONOURED: &str = "--pointer-primitive-check --enum-range-check --no-unwinding-assertions";

/// The words of each variable, once the sources are made.
fn variables(
    directory: &Path,
    cache: Option<&Cache>,
) -> Result<BTreeMap<&'static str, Vec<String>>, String> {
    let names = || OPTIONS.split(' ').chain(SETTINGS.split(' '));
    let infos = String::from_iter(names().map(|name| format!("$(info [{name}]$({name}))")));
    let rule = format!("cpa-variables: $$(PROOF_SOURCES) $$(PROJECT_SOURCES) ; @:{infos}");
    let arguments = ["--eval", ".SECONDEXPANSION:", "--eval", &rule, "cpa-variables"];
    let output = query(directory, &arguments, cache)?;
    let words = |name| {
        let value = output.lines().find_map(|line| line.strip_prefix(&format!("[{name}]")));
        let words = value.and_then(shlex::split);
        Ok((name, words.ok_or(format!("the value of {name} cannot be read"))?))
    };
    names().map(words).collect()
}

/// Adds the settings of the Makefile in the directory of a proof to its arguments.
pub(crate) fn import(proof: &mut Proof, cache: Option<&Cache>) -> Result<(), String> {
    let variables = variables(&proof.directory, cache)?;
    let [entry] = &variables["HARNESS_ENTRY"][..] else {
        return Err("HARNESS_ENTRY must name one function".into());
    };
    if !variables["REWRITTEN_SOURCES"].is_empty() {
        return Err(
            "REWRITTEN_SOURCES is not supported; use the names __CPROVER_file_local_*".into()
        );
    }
    if let Some(flag) = variables["LINK_FLAGS"].iter().find(|flag| !flag.starts_with("-W")) {
        return Err(format!("{flag} in LINK_FLAGS is not supported"));
    }
    if !variables["RESTRICT_FUNCTION_POINTER"].is_empty() {
        proof.not_honoured.insert("RESTRICT_FUNCTION_POINTER".into());
    }
    let mut arguments = vec![format!("--function={entry}"), "--link-as-goto-cc".into()];
    let mut sources = BTreeSet::new();
    for (list, is_project) in [("PROOF_SOURCES", false), ("PROJECT_SOURCES", true)] {
        for source in variables[list].iter().filter(|source| sources.insert(*source)) {
            arguments.push(source.clone());
            let removed = variables["REMOVE_FUNCTION_BODY"].iter().filter(|_| is_project);
            arguments.extend(removed.map(|name| format!("--remove-function-body={source}:{name}")));
        }
    }
    for list in ["COMPILE_FLAGS", "INCLUDES", "DEFINES"] {
        arguments.extend_from_slice(&variables[list]);
    }
    let enforced = variables["CHECK_FUNCTION_CONTRACTS"].iter();
    let enforced = enforced.chain(&variables["CHECK_FUNCTION_CONTRACTS_REC"]);
    arguments.extend(enforced.map(|name| format!("--enforce-contract={name}")));
    let replaced = variables["USE_FUNCTION_CONTRACTS"].iter();
    arguments.extend(replaced.map(|name| format!("--replace-call-with-contract={name}")));
    if !variables["APPLY_LOOP_CONTRACTS"].is_empty() {
        arguments.push("--apply-loop-contracts".into());
    }
    let options = OPTIONS.split(' ').flat_map(|list| &variables[list]).map(String::as_str);
    arguments.extend(translate(options, &mut proof.not_honoured)?);
    proof.arguments.splice(0..0, arguments);
    Ok(())
}

/// The arguments for options of CBMC.
fn translate<'w>(
    mut words: impl Iterator<Item = &'w str>,
    not_honoured: &mut BTreeSet<String>,
) -> Result<Vec<String>, String> {
    let (mut flags, mut bounds, mut unwind) = (BTreeSet::new(), Vec::new(), None);
    let (mut settings, mut has_standard_checks) = (BTreeMap::new(), true);
    while let Some(option) = words.next() {
        let check = option.strip_prefix("--").and_then(|it| it.strip_suffix("-check"));
        let check = check.unwrap_or_default();
        let (check, is_on) = (check.trim_start_matches("no-"), !check.starts_with("no-"));
        let mut value = || words.next().ok_or(format!("{option} has no value"));
        match option {
            "--nondet-static" | "--no-malloc-may-fail" => _ = flags.insert(option.to_owned()),
            "--unwindset" => bounds.push(format!("--unwindset={}", value()?)),
            "--unwind" => unwind = Some(format!("--unwind={}", value()?)),
            "--no-standard-checks" => has_standard_checks = false,
            _ if CHECKS.iter().any(|known| known.0 == check) => _ = settings.insert(check, is_on),
            _ if NOT_HONOURED.split(' ').contains(option) => _ = not_honoured.insert(option.into()),
            _ if NEUTRAL_WITH_VALUE.split(' ').contains(option) => _ = value()?,
            _ if NEUTRAL.split(' ').contains(option) => {}
            _ => return Err(format!("the option {option} of CBMC is not supported")),
        }
    }
    let mut categories = BTreeSet::from(["assertions"]);
    for (at, (check, category)) in CHECKS.into_iter().enumerate() {
        if *settings.get(check).unwrap_or(&(has_standard_checks && at < STANDARD_CHECKS)) {
            categories.insert(category);
        }
    }
    for (check, category) in CHECKS {
        if settings.get(check) == Some(&false) && categories.contains(category) {
            not_honoured.insert(format!("--no-{check}-check"));
        }
    }
    let checks = format!("--checks={}", Vec::from_iter(categories).join(","));
    Ok(flags.into_iter().chain(bounds).chain(unwind).chain([checks]).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_option_is_honoured_or_named() {
        let mut named = BTreeSet::new();
        let words = "--object-bits 8 --no-div-by-zero-check --unwind 2 --nan-check --no-bounds-check \
             --enum-range-check";
        let arguments = translate(words.split(' '), &mut named).unwrap();
        assert_eq!(arguments, ["--unwind=2", "--checks=assertions,memory,nan,overflow,shift"]);
        assert_eq!(Vec::from_iter(&named), ["--enum-range-check", "--no-bounds-check"]);
        assert!(translate(["--depth"].into_iter(), &mut named).unwrap_err().contains("--depth"));
    }
}
