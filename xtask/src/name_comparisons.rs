// SPDX-License-Identifier: Apache-2.0
//! No analysis compares a name with a fixed text, since the user's functions may have any name.
//!
//! An analysis asks for a role or a `cfa::Behaviour` instead, or for `Module::model_name`. The rule
//! sees only a comparison within one line, of something that is called `name` or `function`.

use crate::Finding;
use crate::sources::Source;

/// The beginnings of the paths of the analysis crates.
const ANALYSES: &[&str] = &[
    "algo-",
    "cfa/",
    "cpa-",
    "crates/absint/",
    "crates/app/verifier/",
    "crates/ir/",
    "crates/provers/",
    "loopabs/",
];

/// What stands between a name and the text with which it is compared.
const COMPARISONS: &[&str] = &[
    " == ",
    " != ",
    ".contains(",
    ".ends_with(",
    ".starts_with(",
    ".strip_prefix(",
    ".strip_suffix(",
];

/// The beginnings of the literals and constants with which a name may be compared.
const PERMITTED: &[&str] = &[
    // The language, the compiler, SV-COMP or libFuzzer gives these names their meaning.
    "\"main\"",
    "\"__builtin_",
    "\"__VERIFIER_",
    "ASSERT_FAIL",
    "ATOMIC_FUNCTION",
    "FUZZ_TARGET",
    // The entry function that the front end generates.
    "LIBRARY_ENTRY",
    // The name is that of a `Construct::UnmodelledCall`, which only the library's functions get.
    "\"mremap\"",
    // This selects the calls at which a harness controls the schedule of a counterexample.
    "\"pthread_create\"",
    // `loopabs` also requires that the name occurs nowhere in the user's file.
    "\"__\"",
    // `loopabs` has ruled out that this is a missing function of the user.
    "\"signal\"",
    // These are names in the C files of `loopabs`, not in the program.
    "SUMMARY_PREFIX",
    "\"__CPROVER_havoc_object\"",
];

/// Finds the comparisons in the code of the analysis crates, apart from tests.
pub(crate) fn check(files: &[Source]) -> Vec<Finding> {
    let is_analysis = |file: &&Source| {
        ANALYSES.iter().any(|start| file.path.starts_with(start))
            && file.owner().is_some()
            && !file.is_test()
    };
    let mut findings = Vec::new();
    for file in files.iter().filter(is_analysis) {
        let lines = (1..).zip(file.text.lines().take_while(|&line| line != "mod tests {"));
        for (number, _) in lines.filter(|(_, line)| compares_name(line)) {
            let message = "a name decides: use a role, a `Behaviour` or `Module::model_name`";
            findings.push(Finding::new(format!("{}:{number}", file.path), message));
        }
    }
    findings
}

/// Whether a line compares a name with a literal or a constant that is not permitted.
fn compares_name(line: &str) -> bool {
    let is_forbidden = |(at, comparison): (usize, &str)| {
        let subject = line[..at].trim_end_matches(')');
        let operand = line[at + comparison.len()..].trim_start_matches(['*', '&']);
        let is_constant = operand.bytes().take_while(u8::is_ascii_uppercase).count() > 1;
        (subject.ends_with("name") || subject.ends_with("function"))
            && (operand.starts_with('"') || is_constant)
            && !PERMITTED.iter().any(|start| operand.starts_with(start))
    };
    !line.trim_start().starts_with("//")
        && COMPARISONS.iter().flat_map(|&it| line.match_indices(it)).any(is_forbidden)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comparisons_are_found_in_each_spelling() {
        assert!(compares_name(r#"if !name.starts_with("mem") {"#));
        assert!(compares_name(r#"if cfa::plain_name(&function.name) == "inflateBack" {"#));
        assert!(compares_name("*module.funcs[func.index()].name != *START_TIMER"));
    }

    #[test]
    fn models_conventions_and_given_names_may_be_compared() {
        assert!(!compares_name(r#"module.model_name(func) == Some("munmap")"#));
        assert!(!compares_name(r#"function.starts_with("__VERIFIER_nondet")"#));
        assert!(!compares_name("*func.name == *pair.mask"));
        assert!(!compares_name(r#"//! assert!(func.name == "wrapper");"#));
    }

    #[test]
    fn only_the_code_of_analyses_is_checked() {
        let findings = |path: &str| {
            check(&[Source { path: path.into(), text: r#"name == "free""#.into() }]).len()
        };
        assert_eq!(findings("crates/ir/cfa-passes/src/lib.rs"), 1);
        assert_eq!(findings("crates/ir/cfa-passes/src/api_tests.rs"), 0);
        assert_eq!(findings("crates/frontend/c-libc/src/lib.rs"), 0);
    }
}
