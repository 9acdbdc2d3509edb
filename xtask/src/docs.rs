// SPDX-License-Identifier: Apache-2.0
//! Generates the list of keys in docs/reference/options.md.

use std::path::Path;

use crate::system;

const PAGE: &str = "docs/reference/options.md";
/// The last line of the written part of [`PAGE`].
const MARKER: &str =
    "<!-- `cargo xtask docs` writes the rest from `cpa-verify --print-options`. -->\n";
/// The types of values that a default makes plain.
const EVIDENT_VALUES: [&str; 2] = ["true or false", "a non-negative integer"];

pub(crate) fn write(root: &Path) -> Result<String, String> {
    system::write(&root.join(PAGE), &options(root)?)?;
    Ok(format!("docs: wrote {PAGE}"))
}

pub(crate) fn check(root: &Path) -> Result<String, String> {
    if system::read(&root.join(PAGE))? != options(root)? {
        return Err(format!("{PAGE} is out of date: run cargo xtask docs"));
    }
    Ok(format!("docs: {PAGE} is up to date"))
}

fn options(root: &Path) -> Result<String, String> {
    let page = system::read(&root.join(PAGE))?;
    let (written, _) =
        page.split_once(MARKER).ok_or_else(|| format!("{PAGE} lacks the line {MARKER}"))?;
    let mut command = std::process::Command::new(crate::execute::built(root, "cpa-verify", false)?);
    command.arg("--print-options");
    Ok([written, MARKER, &keys(&system::output(command)?)?].concat())
}

/// The output of `--print-options` in Markdown, with one list for each scope. `scripts/ablation`
/// reads the values of a key from the end of its line.
fn keys(printed: &str) -> Result<String, String> {
    let mut lists: Vec<(&str, String)> = Vec::new();
    for paragraph in printed.trim_end().split("\n\n") {
        let (scope, item) = key(paragraph)
            .ok_or_else(|| format!("--print-options has an unknown form:\n{paragraph}"))?;
        match lists.iter_mut().find(|(other, _)| *other == scope) {
            Some((_, list)) => list.push_str(&item),
            None => lists.push((scope, format!("\n**For {scope}**\n\n{item}"))),
        }
    }
    Ok(lists.into_iter().map(|(_, list)| list).collect())
}

/// The scope and the list item of one paragraph of `--print-options`.
fn key(paragraph: &str) -> Option<(&str, String)> {
    let lines = Vec::from_iter(paragraph.lines().map(str::trim));
    let [default, meaning, values, scope] = lines[..] else { return None };
    let values = values.strip_prefix("values: ")?;
    let item = if EVIDENT_VALUES.contains(&values) {
        format!("- `{default}`: {meaning}\n")
    } else {
        format!("- `{default}`: {meaning} Values: {values}\n")
    };
    Some((scope.strip_prefix("applies to: ")?, item))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_grouped_by_scope() {
        let printed = "a = 0\n    A.\n    values: a non-negative integer\n    applies to: x\n\n\
            b = \n    B.\n    values: p, q\n    applies to: y\n\n\
            c = true\n    C.\n    values: true or false\n    applies to: x\n\n";
        let page = "\n**For x**\n\n- `a = 0`: A.\n- `c = true`: C.\n\
            \n**For y**\n\n- `b =`: B. Values: p, q\n";
        assert_eq!(keys(printed).unwrap(), page);
        assert!(keys("a = 0\n    A.\n").is_err());
    }
}
