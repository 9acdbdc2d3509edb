// SPDX-License-Identifier: Apache-2.0
//! The options of the preprocessor.

use clap::{Arg, ArgAction, ArgMatches, Command};

/// The preprocessor's options with their values, such as `["-D", "N=1"]`, in their order, which matters to `-D` and `-U`.
/// They are [lossless text](plain_text).
#[derive(Clone, Debug, Default)]
pub struct PreprocessorOptions(pub Vec<String>);

const OPTIONS: [(&str, &str, &str); 6] = [
    ("I", "DIR", "Search a directory for headers"),
    ("D", "NAME[=VALUE]", "Define a macro"),
    ("U", "NAME", "Undefine a macro"),
    ("include", "FILE", "Include a file before each source file; also written -include"),
    ("iquote", "DIR", "Search a directory for headers in quotation marks; also written -iquote"),
    ("isystem", "DIR", "Search a directory for system headers; also written -isystem"),
];

impl clap::Args for PreprocessorOptions {
    fn augment_args(command: Command) -> Command {
        command.args(OPTIONS.map(|(name, value, help)| {
            let arg = Arg::new(name)
                .value_name(value)
                .help(help)
                .help_heading("Compiling")
                .action(ArgAction::Append);
            match name.parse::<char>() {
                Ok(letter) => arg.short(letter),
                Err(_) => arg.long(name),
            }
        }))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl clap::FromArgMatches for PreprocessorOptions {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let mut found = Vec::new();
        for (name, ..) in OPTIONS {
            let values = matches.get_many::<String>(name).into_iter().flatten();
            let options = values.map(|value| [format!("-{name}"), value.clone()]);
            found.extend(matches.indices_of(name).into_iter().flatten().zip(options));
        }
        found.sort();
        Ok(Self(found.into_iter().flat_map(|(_, option)| option).collect()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Self::from_arg_matches(matches).map(|more| self.0.extend(more.0))
    }
}
