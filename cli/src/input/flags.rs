// SPDX-License-Identifier: Apache-2.0
//! Compiler options in gcc's spellings, on our command line.

use std::ffi::OsString;

use c_build::flags::matches_any;
use clap::{Arg, ArgAction, ArgMatches, Command};
use plain_text::{from_os, to_os};

/// Options of a compiler that our command line accepts and ignores, so that a build's flags can be passed.
const IGNORED: &str = "-W -g* -c -pipe -nostdlib -nostartfiles -nodefaultlibs -static -rdynamic -pie -no-pie -pedantic* -w -MD -MMD -MP -xc --param=*";

/// Rewrites gcc-style arguments so that clap can parse them: drops the ignored compiler flags, and
/// gives options such as `-std=c99` a second dash.
pub(crate) fn respell(arguments: impl Iterator<Item = OsString>) -> Vec<OsString> {
    let (mut arguments, mut kept) = (arguments.map(from_os).peekable(), Vec::new());
    while let Some(argument) = arguments.next() {
        let has_value = |next: &String| argument == "--param" || argument == "-x" && next == "c";
        if arguments.next_if(has_value).is_none() && !matches_any(IGNORED, &argument) {
            kept.push(to_os(with_two_dashes(argument)));
        }
    }
    kept
}

/// Respells gcc's long options, which have a single dash.
fn with_two_dashes(argument: String) -> String {
    if argument == "-ansi" {
        return "--std=c90".into();
    }
    if argument == "-pthread" {
        return "-D_REENTRANT".into();
    }
    for name in ["-include", "-iquote", "-isystem", "-std", "-specs"] {
        match argument.strip_prefix(name) {
            Some("") => return format!("-{name}"),
            Some(value) => return format!("-{name}={}", value.trim_start_matches('=')),
            None => {}
        }
    }
    argument
}

/// The preprocessor's options on our command line, in their order, which matters to `-D` and `-U`.
/// They are [lossless text](plain_text).
#[derive(Clone, Debug)]
pub(crate) struct PreprocessorArgs(pub(crate) Vec<String>);

const OPTIONS: [(&str, &str, &str); 6] = [
    ("I", "DIR", "Search a directory for headers"),
    ("D", "NAME[=VALUE]", "Define a macro"),
    ("U", "NAME", "Undefine a macro"),
    ("include", "FILE", "Include a file before each source file; also written -include"),
    ("iquote", "DIR", "Search a directory for headers in quotation marks; also written -iquote"),
    ("isystem", "DIR", "Search a directory for system headers; also written -isystem"),
];

impl clap::Args for PreprocessorArgs {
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

impl clap::FromArgMatches for PreprocessorArgs {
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
