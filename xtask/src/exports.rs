// SPDX-License-Identifier: Apache-2.0
//! A library exports only the functions and constants that another crate uses.
//!
//! The compiler cannot tell that an exported item is unused, so such an item also hides dead code.
//! This check compares names only: it misses an item whose name occurs elsewhere for another reason.
//! Integration tests, benchmarks, binaries and the examples in doc comments are crates of their own.

use std::collections::{BTreeSet, HashMap};

use crate::Finding;
use crate::sources::Source;

pub(crate) fn check(files: &[Source]) -> Vec<Finding> {
    let users = users_by_name(files);
    let mut findings = Vec::new();
    for file in files {
        let Some(library) = library_of(file) else { continue };
        for (index, line) in file.text.lines().enumerate() {
            if let Some(name) = exported_name(line)
                && users[name].iter().all(|&user| user == Some(library))
            {
                let message = format!("no other crate uses `{name}`: make it pub(crate)");
                findings.push(Finding::new(format!("{}:{}", file.path, index + 1), message));
            }
        }
    }
    findings
}

fn library_of(file: &Source) -> Option<&str> {
    file.owner().filter(|_| !file.path.contains("/src/bin/") && !file.path.ends_with("/main.rs"))
}

/// The libraries in whose code each name occurs. `None` stands for any crate that is no library.
fn users_by_name(files: &[Source]) -> HashMap<&str, BTreeSet<Option<&str>>> {
    let mut users: HashMap<_, BTreeSet<_>> = HashMap::new();
    for file in files {
        let (library, mut is_in_example) = (library_of(file), false);
        for line in file.text.lines() {
            let is_comment = line.trim_start().starts_with("//");
            if is_comment && line.contains("```") {
                is_in_example = !is_in_example;
            } else if !is_comment || is_in_example {
                for name in names(line) {
                    users.entry(name).or_default().insert(library.filter(|_| !is_comment));
                }
            }
        }
    }
    users
}

fn names(code: &str) -> impl Iterator<Item = &str> {
    code.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|name| !name.is_empty())
}

/// The name of the public function or constant that a line declares.
fn exported_name(line: &str) -> Option<&str> {
    let keywords = ["pub fn ", "pub const fn ", "pub const ", "pub static "];
    names(keywords.iter().find_map(|keyword| line.trim_start().strip_prefix(keyword))?).next()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether the lint for unused exports accepts a library that exports `helper`, when the only
    /// other source file has this `path` and `text`.
    fn is_accepted(path: &str, text: &str) -> bool {
        let library =
            Source { path: "a/src/lib.rs".into(), text: "pub const fn helper() {}".into() };
        check(&[library, Source { path: path.into(), text: text.into() }]).is_empty()
    }

    #[test]
    fn code_of_another_crate_is_a_use() {
        assert!(is_accepted("b/src/lib.rs", "a::helper();"));
        assert!(is_accepted("a/tests/it/main.rs", "a::helper();"));
        assert!(is_accepted("a/src/other.rs", "//! ```\n//! a::helper();\n//! ```"));
    }

    #[test]
    fn nothing_else_is_a_use() {
        assert!(!is_accepted("a/src/other.rs", "crate::helper();"));
        assert!(!is_accepted("b/src/lib.rs", "// See helper."));
        assert!(!is_accepted("b/src/lib.rs", "a::helper_too();"));
    }
}
