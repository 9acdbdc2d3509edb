// SPDX-License-Identifier: Apache-2.0
//! A library lists its exports in its `lib.rs`.
//!
//! Modules are private, and `pub use` names each exported item. A module is public only where its
//! name belongs to those of its items, as in `sarif::uri`. The lint `unreachable_pub` makes all
//! other items `pub(crate)`, so that the compiler reports those that are unused.

use crate::Finding;
use crate::sources::Source;

pub(crate) fn check(files: &[Source]) -> Vec<Finding> {
    files
        .iter()
        .filter(|file| file.owner().is_some() && !file.is_test())
        .flat_map(unlisted)
        .collect()
}

/// The places in a file that export items without naming them in a list.
fn unlisted(file: &Source) -> Vec<Finding> {
    let mut findings = Vec::new();
    let mut is_in_export = false;
    for (index, line) in file.text.lines().enumerate() {
        let code = line.split("//").next().unwrap_or_default().trim();
        is_in_export |= code.starts_with("pub use ");
        let message = if is_in_export && code.contains('*') {
            Some("name each exported item in place of `*`")
        } else if code.starts_with("pub mod ") && !file.path.ends_with("/src/lib.rs") {
            Some("only lib.rs has public modules: export the items of this one by name")
        } else {
            None
        };
        findings.extend(message.map(|it| Finding::new(format!("{}:{}", file.path, index + 1), it)));
        is_in_export &= !code.ends_with(';');
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::*;

    fn places(path: &str, text: &str) -> Vec<String> {
        let findings = check(&[Source { path: path.into(), text: text.into() }]);
        findings.into_iter().map(|finding| finding.location).collect()
    }

    #[test]
    fn a_list_is_accepted_whether_or_not_a_crate_uses_it() {
        let text = "mod b;\npub mod json;\npub use b::{Unused, helper};\nuse std::io::*;";
        assert!(places("a/src/lib.rs", text).is_empty());
    }

    #[test]
    fn globs_and_nested_public_modules_are_refused() {
        assert_eq!(places("a/src/lib.rs", "pub use b::{\n    c::*,\n};"), ["a/src/lib.rs:2"]);
        assert_eq!(places("a/src/b.rs", "pub mod c;"), ["a/src/b.rs:1"]);
    }
}
