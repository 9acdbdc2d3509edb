// SPDX-License-Identifier: Apache-2.0
//! The workflow for GitHub Actions.

use build_system::Build;
use itertools::Itertools;

pub(super) const FILE: &str = ".github/workflows/cpa-verify.yml";
const TEMPLATE: &str = include_str!("workflow.yml");
/// The Action runs the same script. The workflow has a copy, since with a wheel it needs no access to our repository.
const REVISION: &str = include_str!("../../../contrib/ci/revision");
/// What precedes each line of a script.
const INDENT: &str = "\n          ";

/// What the workflow installs. A text that is not known is empty.
pub(super) struct Source {
    url: &'static str,
    commit: &'static str,
    /// Whether the repository at the URL seemed to lack the commit.
    is_unpushed: bool,
}

impl Source {
    /// What this program was built from.
    pub(super) const OWN: Self = Self {
        url: env!("CPA_ORIGIN_URL"),
        commit: env!("CPA_ORIGIN_COMMIT"),
        is_unpushed: !env!("CPA_ORIGIN_UNPUSHED").is_empty(),
    };

    /// What the user has to do before the workflow runs, as the end of a sentence.
    pub(super) fn advice(&self) -> String {
        let Self { url, commit, is_unpushed } = self;
        let fill = "; in it, set CPA_TOOLS_URL to the git URL of cpa-tools";
        if commit.is_empty() {
            format!("{fill}, and CPA_TOOLS_COMMIT to a commit there")
        } else if url.is_empty() {
            fill.into()
        } else if *is_unpushed {
            format!("; push the commit {commit} to {url}, or set CPA_TOOLS_COMMIT in it to another")
        } else {
            String::new()
        }
    }
}

/// The workflow that checks each change of a `branch`.
pub(super) fn text(build: &Build, branch: &str, source: &Source) -> String {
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
    // Its opening comment is for our readers.
    let revision = REVISION.lines().skip_while(|line| line.starts_with('#'));
    let revision = revision.filter(|line| !line.is_empty()).join(INDENT);
    let values = [
        ("<BRANCH>", &*filter),
        ("<BUILD>", &script),
        ("<REVISION>", &revision),
        ("<URL>", source.url),
        ("<COMMIT>", source.commit),
    ];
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

    const SOURCE: Source =
        Source { url: "https://example.org/cpa.git", commit: "1234", is_unpushed: false };

    #[test]
    fn the_source_is_pinned_or_the_user_is_told_what_is_missing() {
        let workflow: yaml_serde::Value =
            yaml_serde::from_str(&text(&Build::default(), "main", &SOURCE)).unwrap();
        assert_eq!(workflow["env"]["CPA_TOOLS_URL"], SOURCE.url);
        assert_eq!(workflow["env"]["CPA_TOOLS_COMMIT"], "1234");
        assert_eq!(SOURCE.advice(), "");
        assert!(Source { is_unpushed: true, ..SOURCE }.advice().contains("push the commit 1234"));
        let (url, commit) = ("", "");
        assert!(
            Source { url, ..SOURCE }
                .advice()
                .ends_with("CPA_TOOLS_URL to the git URL of cpa-tools")
        );
        assert!(Source { url, commit, ..SOURCE }.advice().contains("CPA_TOOLS_COMMIT"));
    }

    #[test]
    fn names_stay_text() {
        let mut build = Build::default();
        build.commands.push("make -C '<URL>\n${{ x }}'".into());
        let workflow: yaml_serde::Value =
            yaml_serde::from_str(&text(&build, "c++/<BUILD>\"", &SOURCE)).unwrap();
        assert_eq!(workflow["on"]["push"]["branches"][0], "c\\+\\+/<BUILD>\"");
        assert_eq!(
            workflow["jobs"]["check"]["steps"][5]["run"],
            "make -C '<URL>\n${{ '${{' }} x }}'\n"
        );
    }
}
