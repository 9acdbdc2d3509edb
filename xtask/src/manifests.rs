// SPDX-License-Identifier: Apache-2.0
//! The crates of the workspace as `cargo metadata` describes them, and the rules for their
//! manifests.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde_json::Value;

use crate::Finding;
use crate::system;

const ROOT_MANIFEST: &str = "Cargo.toml";

/// The crates of the Cargo workspace, as `cargo metadata` reports them.
#[derive(Debug)]
pub(crate) struct Workspace {
    pub(crate) crates: Vec<Crate>,
}

/// A crate of the workspace.
#[derive(Debug)]
pub(crate) struct Crate {
    pub(crate) name: String,
    /// The crate's folder, relative to the workspace root.
    pub(crate) folder: String,
    /// Normal, development and build dependencies.
    pub(crate) dependencies: Vec<Dependency>,
}

/// A line of a `[dependencies]` table.
#[derive(Debug)]
pub(crate) struct Dependency {
    pub(crate) name: String,
    /// Whether the dependency is a workspace member.
    pub(crate) local: bool,
    /// Whether only tests and benchmarks use the dependency.
    pub(crate) dev: bool,
}

/// Runs `cargo metadata`.
pub(crate) fn metadata(root: &Path) -> Result<Value, String> {
    let json =
        system::output(system::cargo(root, "metadata --format-version=1 --no-deps --locked"))?;
    serde_json::from_str(&json).map_err(|e| format!("cargo metadata: {e}"))
}

/// Reads the crates of the workspace.
pub(crate) fn load(root: &Path) -> Result<Workspace, String> {
    let metadata = metadata(root)?;
    let mut crates: Vec<Crate> =
        array(&metadata["packages"]).map(|package| read_crate(root, package)).collect();
    crates.sort_by(|a, b| a.name.cmp(&b.name));
    if crates.is_empty() {
        Err("cargo metadata names no crates".into())
    } else {
        Ok(Workspace { crates })
    }
}

pub(crate) fn array(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

pub(crate) fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_string()
}

fn read_crate(root: &Path, package: &Value) -> Crate {
    let relative = |path: &Path| path.strip_prefix(root).unwrap_or(path).display().to_string();
    let manifest = text(&package["manifest_path"]);
    let folder = Path::new(&manifest).parent().unwrap_or(root);
    let mut dependencies: Vec<Dependency> = array(&package["dependencies"])
        .map(|d| Dependency {
            name: text(&d["name"]),
            local: d["path"].is_string(),
            dev: d["kind"] == "dev",
        })
        .collect();
    dependencies.sort_by(|a, b| (&a.name, a.dev).cmp(&(&b.name, b.dev)));
    dependencies.dedup_by(|a, b| a.name == b.name);
    Crate { name: text(&package["name"]), folder: relative(folder), dependencies }
}

pub(crate) fn check(root: &Path, workspace: &Workspace) -> Result<Vec<Finding>, String> {
    let mut findings = Vec::new();
    for member in &workspace.crates {
        let location = format!("{}/Cargo.toml", member.folder);
        let manifest = system::read(&root.join(&location))?;
        if !manifest.contains("[lints]\nworkspace = true") {
            findings.push(Finding::new(location, "missing [lints] workspace = true"));
        }
    }
    findings.extend(reasons(workspace, &system::read(&root.join(ROOT_MANIFEST))?));
    Ok(findings)
}

/// Reports the differences between the third-party crates in use and those that have a reason in
/// the root `manifest`: a comment at the start of their paragraph.
fn reasons(workspace: &Workspace, manifest: &str) -> Vec<Finding> {
    let mut explained = BTreeMap::new();
    let (mut inside, mut has_reason) = (false, false);
    for (number, line) in manifest.lines().enumerate() {
        if line.starts_with('[') {
            inside = line == "[workspace.dependencies]";
        } else if line.is_empty() || line.starts_with('#') {
            has_reason = !line.is_empty();
        } else if inside
            && has_reason
            && let Some((name, source)) = line.split_once(" = ")
            && !source.starts_with("{ path")
        {
            explained.insert(name.to_string(), number + 1);
        }
    }
    let mut findings = Vec::new();
    let mut used = BTreeSet::new();
    for member in &workspace.crates {
        for dependency in member.dependencies.iter().filter(|dependency| !dependency.local) {
            used.insert(dependency.name.clone());
            if !explained.contains_key(&dependency.name) {
                let message = format!(
                    "{} has no reason above it in the root {ROOT_MANIFEST}",
                    dependency.name
                );
                findings.push(Finding::new(format!("{}/Cargo.toml", member.folder), message));
            }
        }
    }
    for (name, line) in explained.iter().filter(|(name, _)| !used.contains(*name)) {
        findings.push(Finding::new(
            format!("{ROOT_MANIFEST}:{line}"),
            format!("no crate depends on {name} any more"),
        ));
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member(name: &str, dependencies: &[(&str, bool)]) -> Crate {
        let dependencies = dependencies.iter().map(|(name, local)| Dependency {
            name: name.to_string(),
            local: *local,
            dev: false,
        });
        Crate { name: name.into(), folder: name.into(), dependencies: dependencies.collect() }
    }

    fn messages(findings: Vec<Finding>) -> Vec<String> {
        findings.iter().map(Finding::to_string).collect()
    }

    #[test]
    fn every_dependency_has_a_reason() {
        let crates = vec![member(
            "cfa",
            &[("tree-sitter", false), ("tree-sitter-c", false), ("indexmap", false), ("smt", true)],
        )];
        let page = "[workspace.dependencies]\n# C\ntree-sitter = \"1\"\ntree-sitter-c = \"1\"\ngone = \"1\"\n\
                    smt = { path = \"smt\" }\n\nindexmap = \"1\"\n[other]\n# no\nindexmap = 1\n";
        assert_eq!(
            messages(reasons(&Workspace { crates }, page)),
            [
                "cfa/Cargo.toml: indexmap has no reason above it in the root Cargo.toml",
                "Cargo.toml:5: no crate depends on gone any more"
            ]
        );
    }
}
