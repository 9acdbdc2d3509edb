// SPDX-License-Identifier: Apache-2.0
//! Rules for test binaries: none is empty, and no test is left out because its binary is switched off.

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::Value;

use crate::manifests::{array, text};
use crate::sources::Source;
use crate::{Finding, system};

const FEATURES_MANIFEST: &str = "crates/dev/workspace-features/Cargo.toml";

pub(crate) fn check(root: &Path, files: &[Source]) -> Result<Vec<Finding>, String> {
    let metadata = crate::manifests::metadata(root)?;
    let targets = array(&metadata["packages"]).flat_map(|package| array(&package["targets"]));
    let mut findings = Vec::from_iter(targets.flat_map(|target| switches(root, target, files)));
    let of_workspace = packages_with_features(root, "--workspace")?;
    for package in
        packages_with_features(root, "--package workspace-features")?.difference(&of_workspace)
    {
        let message = format!("the workspace enables more features than in '{package}'");
        findings.push(Finding::new(FEATURES_MANIFEST, message));
    }
    Ok(findings)
}

/// A line for each package that the tests of a `selection` of packages need, with its features.
fn packages_with_features(root: &Path, selection: &str) -> Result<BTreeSet<String>, String> {
    let arguments = format!("tree --locked --prefix none --format {{p}}:{{f}} {selection}");
    let tree = system::output(system::cargo(root, &arguments))?;
    Ok(tree.lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect())
}

/// Reports a library or binary `target` whose Cargo settings `test` and `doctest` do not match its
/// sources: it has tests that are switched off, or would build an empty test binary.
fn switches(root: &Path, target: &Value, files: &[Source]) -> Vec<Finding> {
    let is_library = target["kind"][0] == "lib";
    if !is_library && target["kind"][0] != "bin" {
        return Vec::new();
    }
    let path = text(&target["src_path"]);
    let path = Path::new(&path).strip_prefix(root).unwrap_or(Path::new(&path));
    let folder = path.parent().unwrap_or(path);
    let own = files.iter().filter(|file| Path::new(&file.path).starts_with(folder));
    let lines = Vec::from_iter(own.flat_map(|file| file.text.lines()).map(str::trim_start));
    let mut needs = vec![("test", lines.iter().any(|line| line.starts_with("#[test]")))];
    if is_library {
        let is_fence = |line: &&str| line.starts_with("//! ```") || line.starts_with("/// ```");
        needs.push(("doctest", lines.iter().any(is_fence)));
    }
    let mut findings = Vec::new();
    for (switch, is_needed) in needs {
        let message = match (is_needed, target[switch] == true) {
            (true, false) => {
                format!("some tests never run: remove `{switch} = false` from Cargo.toml")
            }
            (false, true) => {
                format!("a test binary is empty: set `{switch} = false` in Cargo.toml")
            }
            _ => continue,
        };
        findings.push(Finding::new(path.display(), message));
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::*;

    fn messages(is_on: bool, text: &str) -> Vec<String> {
        let target = serde_json::json!({
            "kind": ["lib"], "src_path": "/root/a/src/lib.rs", "test": is_on, "doctest": is_on
        });
        let files = [
            Source { path: "a/src/inner/module.rs".into(), text: text.into() },
            Source { path: "a/tests/it/main.rs".into(), text: "#[test]".into() },
        ];
        switches(Path::new("/root"), &target, &files).into_iter().map(|it| it.message).collect()
    }

    #[test]
    fn no_test_is_switched_off() {
        assert!(messages(false, "").is_empty());
        assert_eq!(
            messages(false, "    #[test]"),
            ["some tests never run: remove `test = false` from Cargo.toml"]
        );
        assert_eq!(
            messages(false, "/// ```"),
            ["some tests never run: remove `doctest = false` from Cargo.toml"]
        );
    }

    #[test]
    fn no_binary_is_empty() {
        assert!(messages(true, "//! ```\n#[test]").is_empty());
        assert_eq!(
            messages(true, "//! ```"),
            ["a test binary is empty: set `test = false` in Cargo.toml"]
        );
    }
}
