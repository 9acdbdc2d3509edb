// SPDX-License-Identifier: Apache-2.0
//! Compiler options in gcc's spellings, on our command line.

use std::ffi::OsString;

use c_options::matches_any;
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
