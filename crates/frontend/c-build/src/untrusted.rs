// SPDX-License-Identifier: Apache-2.0
//! Keeps a compilation database from choosing what the compiler of `--cc` runs or loads.
//!
//! [`flags`](crate::flags) passes on only options that it knows, so `-wrapper`, `-fplugin` and
//! `-Xclang` never reach a compiler. This module deals with the known ones that name programs.

use std::collections::HashMap;

use plain_text::{one_line, to_path};

use crate::database::Command;
use crate::libraries::output_of;

/// Drops the options of the `commands` by which `compiler` would run a program of the project, and
/// reports each as an assumption.
pub(crate) fn drop_programs(commands: &mut [Command], compiler: &str) {
    let mut installed = HashMap::new();
    for Command { unit, assumptions, .. } in commands {
        unit.compiler.target.retain_mut(|flag| {
            if let Some(("-specs" | "--specs", name)) = flag.split_once('=') {
                let find = || installed_specs(compiler, name);
                if let Some(path) = installed.entry(name.to_owned()).or_insert_with(find) {
                    *flag = format!("--specs={path}");
                    return true;
                }
            // A driver makes paths of some values, and passes others on as words of their own.
            } else if !flag.starts_with("-B") && !flag.contains(['/', '@']) {
                return true;
            }
            assumptions.insert(format!(
                "the program behaves the same without {}, which --cc takes from no database",
                one_line(flag)
            ));
            false
        });
    }
}

/// The absolute path of a spec file that comes with the `compiler`, such as `nano.specs`.
fn installed_specs(compiler: &str, name: &str) -> Option<String> {
    let is_plain = !name.contains('/');
    let output = is_plain.then(|| output_of(compiler, &[&format!("-print-file-name={name}")]))?;
    let path = output.trim_end_matches('\n');
    (path.starts_with('/') && to_path(path).is_file()).then(|| path.to_owned())
}
