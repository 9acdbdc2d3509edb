// SPDX-License-Identifier: Apache-2.0
//! The generated pages: docs/reference/options.md and docs/results/README.md.

use std::path::Path;

use crate::{results, system};

const OPTIONS_HEADER: &str = "# Options of cpa-verify\n\n\
    Every option with its default, as printed by `cpa-verify --print-options`; written by `cargo xtask docs`.\n\
    An option is set by `--option KEY=VALUE` or in a file for `--config`.\n\n";

pub(crate) fn write(root: &Path) -> Result<String, String> {
    for (path, page) in pages(root)? {
        system::write(&root.join(path), &page)?;
    }
    Ok("docs: wrote the generated pages".into())
}

pub(crate) fn check(root: &Path) -> Result<String, String> {
    for (path, page) in pages(root)? {
        if system::read(&root.join(path))? != page {
            return Err(format!("{path} is out of date: run cargo xtask docs"));
        }
    }
    Ok("docs: the generated pages are up to date".into())
}

fn pages(root: &Path) -> Result<[(&'static str, String); 2], String> {
    Ok([
        ("docs/reference/options.md", options(root)?),
        ("docs/results/README.md", results::page(root)?),
    ])
}

fn options(root: &Path) -> Result<String, String> {
    let mut command = std::process::Command::new(crate::execute::built(root, "cpa-verify", false)?);
    command.arg("--print-options");
    let options = system::output(command)?;
    Ok(format!("{OPTIONS_HEADER}```text\n{}\n```\n", options.trim_end()))
}
