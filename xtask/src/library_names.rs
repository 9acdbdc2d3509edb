// SPDX-License-Identifier: Apache-2.0
//! Only `c-spec` keeps lists of the functions of the C library.
//!
//! A *list* is a sequence of string literals, separated only by `,` or `|`, in which most words name
//! such functions. Dispatch to an implementation is no list: neither the pattern of a `match` arm
//! with more than a truth value, nor the names of a definition in the concrete library.

use std::collections::BTreeSet;
use std::path::Path;

use crate::sources::Source;
use crate::{Finding, system};

/// The file that names each function with an entry.
const FAMILIES: &str = "crates/frontend/c-spec/entries/families.txt";

/// The fewest different functions that make a list.
const SHORTEST_LIST: usize = 3;

/// The beginnings of the paths whose lists state no facts about the library, or are the table.
const EXEMPT: &[&str] = &[
    "crates/frontend/c-spec/",
    // The identifiers that generated C uses, and that its variables must therefore avoid.
    "crates/frontend/c-harness/src/call.rs",
    "crates/frontend/c-harness/src/library/writer.rs",
    // Generators of test programs.
    "xtask/",
];

/// Finds the lists in the code of all crates, apart from tests.
pub(crate) fn check(root: &Path, files: &[Source]) -> Result<Vec<Finding>, String> {
    let families = system::read(&root.join(FAMILIES))?;
    let heads = families.split("\nfamily ").skip(1).filter_map(|family| family.split(':').next());
    let functions = heads.flat_map(|head| head.split(',')).map(str::trim).collect();
    let mut findings = Vec::new();
    for file in files.iter().filter(|file| file.owner().is_some() && !file.is_test()) {
        if EXEMPT.iter().any(|start| file.path.starts_with(start)) {
            continue;
        }
        for line in lines_with_lists(&file.text, &functions) {
            let message = "a list of library functions: make it a fact in c-spec's facts.txt";
            findings.push(Finding::new(format!("{}:{line}", file.path), message));
        }
    }
    Ok(findings)
}

/// The numbers of the lines in which a list of `functions` starts.
fn lines_with_lists(text: &str, functions: &BTreeSet<&str>) -> Vec<usize> {
    let lines = text.lines().take_while(|&line| line != "mod tests {");
    let code = lines.map(|line| if line.trim_start().starts_with("//") { "" } else { line });
    let code = Vec::from_iter(code).join("\n");
    let mut found = Vec::new();
    let mut position = 0;
    while let Some(distance) = code[position..].find('"') {
        let start = position + distance;
        let (words, rest) = listed_words(&code[start..]);
        let known = words.intersection(functions).count();
        if known >= SHORTEST_LIST && 2 * known > words.len() && !is_dispatch(&code[..start], rest) {
            found.push(code[..=start].lines().count());
        }
        position = if words.is_empty() { start + 1 } else { code.len() - rest.len() };
    }
    found
}

/// The words of the literals at the start of `code` that hold only words, and the code after those.
fn listed_words(mut code: &str) -> (BTreeSet<&str>, &str) {
    let is_space = |c: char| c.is_whitespace() || c == '\\';
    let mut words = BTreeSet::new();
    while let Some((literal, rest)) = code.strip_prefix('"').and_then(|it| it.split_once('"'))
        && literal.chars().all(|c| c.is_alphanumeric() || c == '_' || is_space(c))
    {
        words.extend(literal.split(is_space).filter(|word| !word.is_empty()));
        code = rest.trim_start_matches([' ', '\n', ',', '|']);
    }
    (words, code)
}

/// Whether the names between the code `before` and `after` select an implementation.
fn is_dispatch(before: &str, after: &str) -> bool {
    match after.trim_start_matches([')', ' ']).strip_prefix("=> ") {
        Some(arm) => !arm.starts_with("true") && !arm.starts_with("false"),
        None => before.trim_end().ends_with("function("),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lists(text: &str) -> Vec<usize> {
        lines_with_lists(text, &["fork", "vfork", "daemon"].into())
    }

    #[test]
    fn lists_are_found_in_each_spelling() {
        assert_eq!(lists("f('\"');\nlet all = [\"fork\",\n \"vfork\", \"daemon\"];"), [2]);
        assert_eq!(lists("const ALL: &str = \"fork vfork \\\n daemon\";"), [1]);
        assert_eq!(lists(r#"matches!(name, "fork" | "vfork" | "daemon")"#), [1]);
        assert_eq!(lists(r#""fork" | "vfork" | "daemon" => true,"#), [1]);
    }

    #[test]
    fn dispatch_and_prose_are_no_lists() {
        assert!(lists(r#""fork" | "vfork" | "daemon" => spawn(call),"#).is_empty());
        assert!(lists(r#"function("fork vfork daemon", spawn)"#).is_empty());
        assert!(lists(r#"warn("a daemon may call fork or vfork")"#).is_empty());
    }
}
