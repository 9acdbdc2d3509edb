// SPDX-License-Identifier: Apache-2.0
//! Generates docs/options.md from `cpa-verify --print-options`.

use std::path::Path;

use crate::system;

const PAGE: &str = "docs/options.md";
const HEADER: &str = "# Options of cpa-verify\n\n\
    Every option with its default, as printed by `cpa-verify --print-options`; written by `cargo xtask docs`.\n\
    An option is set by `--option KEY=VALUE` or in a file for `--config`.\n\n";

pub(crate) fn write(root: &Path) -> Result<String, String> {
    let page = page(root)?;
    system::write(&root.join(PAGE), &page)?;
    Ok(format!("docs: wrote {PAGE}"))
}

pub(crate) fn check(root: &Path) -> Result<String, String> {
    let page = page(root)?;
    let present = system::read(&root.join(PAGE))?;
    if present == page {
        Ok(format!("docs: {PAGE} is up to date"))
    } else {
        Err(format!("{PAGE} is out of date: run cargo xtask docs"))
    }
}

fn page(root: &Path) -> Result<String, String> {
    let mut command = std::process::Command::new(crate::execute::built(root, "cpa-verify", false)?);
    command.arg("--print-options");
    let options = system::output(command)?;
    Ok(format!("{HEADER}```text\n{}\n```\n", options.trim_end()))
}
