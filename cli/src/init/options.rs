// SPDX-License-Identifier: Apache-2.0
//! What becomes of each option that comes with `--init`: it is used, written to the project file, or refused.

use clap::Arg;
use clap::parser::ValueSource;
use itertools::Itertools;
use plain_text::from_os;
use project_setup::Setting;

use crate::args::{self, Args};

/// The options that steer the set-up itself.
const USED: [&str; 6] =
    ["init", "compile-commands", "samples-from", "allow-file", "allow-variable", "cores"];
/// The groups of options that hold for every program of a project.
const SHARED_GROUPS: [&str; 5] =
    ["Compiling", "Environment", "Firmware", "What to check", "Analysis and limits"];
/// The options in these groups that concern one program or one run.
const NOT_SHARED: [&str; 5] = ["cache", "function", "spec", "stop-on-fail", "write-harness"];
/// The options of a compiler that belong to no group, since the help omits them.
const HIDDEN: [&str; 3] = ["W", "B", "specs"];

/// The options for the project file, in their order.
pub(super) fn settings(args: &Args) -> Result<Vec<Setting>, String> {
    let mut command = args::command::<Args>();
    let matches = command.try_get_matches_from_mut(args::words(&args.command_line));
    let matches = matches.map_err(|error| error.to_string())?;
    let is_given = |it: &&Arg| {
        !it.is_positional()
            && matches.try_contains_id(it.get_id().as_str()).unwrap_or(false)
            && matches.value_source(it.get_id().as_str()) == Some(ValueSource::CommandLine)
    };
    let mut found = Vec::new();
    for option in command.get_arguments().filter(is_given) {
        let short = || option.get_short().into_iter().collect();
        let (id, name) =
            (option.get_id().as_str(), option.get_long().map_or_else(short, String::from));
        if USED.contains(&&*name) {
            continue;
        }
        let is_shared = option.get_help_heading().is_some_and(|it| SHARED_GROUPS.contains(&it));
        let spelt = format!("{}{name}", if option.get_long().is_some() { "--" } else { "-" });
        if !is_shared && !HIDDEN.contains(&&*name) || NOT_SHARED.contains(&&*name) {
            return Err(format!(
                "{spelt} cannot be used with --init, which takes only the options that hold for all \
                 programs; pass it to a later run, or add it to a program in {}",
                project::FILE_NAME
            ));
        }
        let values = matches.get_raw(id).into_iter().flatten().map(|value| Setting {
            option: spelt.clone(),
            value: option.get_action().takes_values().then(|| from_os(value)),
        });
        found.extend(matches.indices_of(id).into_iter().flatten().zip(values));
    }
    Ok(found.into_iter().sorted_by_key(|(index, _)| *index).map(|(_, it)| it).collect())
}
