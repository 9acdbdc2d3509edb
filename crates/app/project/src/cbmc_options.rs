// SPDX-License-Identifier: Apache-2.0
//! The options of `cbmc`, `goto-instrument` and `goto-cc`. Each becomes an argument of the verifier, is
//! reported as not honoured, or is an error.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

/// CBMC's checks, as in `--NAME-check`, with the categories that stand for them.
const CHECKS: [(&str, &str); 13] = [
    ("bounds", "memory"),
    ("pointer", "memory"),
    ("signed-overflow", "overflow"),
    ("div-by-zero", "division"),
    ("undefined-shift", "shift"),
    ("pointer-primitive", "pointer-primitive"),
    ("unsigned-overflow", "unsigned-overflow"),
    ("conversion", "conversion"),
    ("conversion", "cast"),
    ("float-overflow", "float-overflow"),
    ("nan", "nan"),
    ("pointer-overflow", "pointer-arithmetic"),
    // CBMC demands that each object is freed, even one that is still reachable.
    ("memory-leak", "cleanup"),
];
/// The number of entries of `CHECKS` that CBMC enables by default.
const STANDARD_CHECKS: usize = 6;

/// The CBMC options that are silently dropped, because they match this verifier's behaviour or only
/// select CBMC's algorithms and output.
const NEUTRAL: &str = "--flush --trace --slice-formula --unwinding-assertions --malloc-may-fail \
    --malloc-fail-null --export-file-local-symbols --string-abstraction --z3 --cvc5 --smt2 --bitwuzla \
    --refine --refine-arrays --arrays-uf-always --no-array-field-sensitivity";
const NEUTRAL_WITH_VALUE: &str = "--object-bits --external-sat-solver --external-smt2-solver \
    --sat-solver --verbosity --max-field-sensitivity-array-size";
/// Options that have no counterpart. The proof runs without them, and its result says so.
const NOT_HONOURED: &str = "--enum-range-check --no-unwinding-assertions";

/// Translates options of `goto-cc` to arguments of `cpa-verify`. Options that `goto-cc` shares with
/// gcc are unchanged.
pub(crate) fn translate_compiler_flags<'w>(
    mut words: impl Iterator<Item = &'w str>,
) -> Result<Vec<String>, String> {
    let mut arguments = Vec::new();
    while let Some(flag) = words.next() {
        let mut value = || words.next().ok_or(format!("{flag} has no value"));
        match flag {
            "-ansi" => arguments.push("-std=c90".into()),
            "--native-compiler" => arguments.push(format!("--cc={}", value()?)),
            "--object-bits" | "--verbosity" => _ = value()?,
            "--export-file-local-symbols" => {}
            _ => arguments.push(flag.into()),
        }
    }
    Ok(arguments)
}

/// Translates options of `cbmc` and `goto-instrument` to arguments of `cpa-verify`. Options that
/// have no counterpart and are dropped are added to `not_honoured`.
pub(crate) fn translate<'w>(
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
            "--nondet-static" | "--no-malloc-may-fail" | "--32" | "--64" => {
                flags.insert(option.to_owned());
            }
            "--remove-function-body" => _ = flags.insert(format!("{option}={}", value()?)),
            "--big-endian" => {
                return Err("--big-endian is not supported; name a big-endian compiler with --native-compiler".into());
            }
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
    Ok(flags.into_iter().chain(bounds.into_iter().unique()).chain(unwind).chain([checks]).collect())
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
        assert_eq!(
            arguments,
            ["--unwind=2", "--checks=assertions,memory,nan,overflow,pointer-primitive,shift"]
        );
        assert_eq!(Vec::from_iter(&named), ["--enum-range-check", "--no-bounds-check"]);
        assert!(translate(["--depth"].into_iter(), &mut named).unwrap_err().contains("--depth"));
    }
}
