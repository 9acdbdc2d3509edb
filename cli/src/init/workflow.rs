// SPDX-License-Identifier: Apache-2.0
//! The workflow for GitHub Actions.

use itertools::Itertools;

use super::build::Build;
use crate::VERSION;

pub(super) const FILE: &str = ".github/workflows/cpa-verify.yml";
const TEMPLATE: &str = include_str!("workflow.yml");
/// What precedes each line of the script that builds the project.
const INDENT: &str = "\n          ";

/// The workflow that checks each change of a `branch`.
pub(super) fn text(build: &Build, branch: &str) -> String {
    let install = (!build.packages.is_empty()).then(|| {
        format!("sudo apt-get update && sudo apt-get install -y {}", build.packages.join(" "))
    });
    let script = install.iter().chain(&build.commands).join("\n");
    let script = if script.is_empty() { "echo 'Nothing needs to be built.'" } else { &script };
    // GitHub evaluates its expressions also within the quotation marks of the shell.
    let script = script.replace("${{", "${{ '${{' }}").replace('\n', INDENT);
    // The filter is a pattern. The name of a branch has none of its other operators.
    let filter =
        serde_json::Value::from(branch.replace('+', "\\+").replace('!', "\\!")).to_string();
    let values = [("BRANCH", &*filter), ("BUILD", &script), ("VERSION", VERSION)];
    let fill = |line: &str| match values.iter().find(|(name, _)| line.contains(name)) {
        Some((name, value)) => line.replacen(name, value, 1),
        None => line.to_owned(),
    };
    // The first line names our licence.
    TEMPLATE.split_inclusive('\n').skip(1).map(fill).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_stay_text() {
        let mut build = Build::default();
        build.commands.push("make -C 'VERSION\n${{ x }}'".into());
        let workflow: yaml_serde::Value =
            yaml_serde::from_str(&text(&build, "c++/BUILD\"")).unwrap();
        assert_eq!(workflow["on"]["push"]["branches"][0], "c\\+\\+/BUILD\"");
        assert_eq!(
            workflow["jobs"]["check"]["steps"][2]["run"],
            "make -C 'VERSION\n${{ '${{' }} x }}'\n"
        );
    }
}
