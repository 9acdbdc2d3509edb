// SPDX-License-Identifier: Apache-2.0
//! `cpa-verify`: chooses what its arguments ask for.

use std::process::ExitCode;

use clap::error::{ContextKind, ErrorKind};
use file_io::console::say;
use plain_text::{from_os, to_os};
use session::{Failure, Request};
use verifier::Config;

use crate::args::{self, Args};
use crate::output::print;
use crate::process::own_path;
use crate::{VERSION, command, help, init, process, project_file};

/// Runs `cpa-verify` with `arguments` in [lossless text](plain_text); the first is the program name.
/// Once they are accepted, it ends the process instead of returning.
pub fn main(arguments: impl Iterator<Item = String>) -> ExitCode {
    let mut arguments = Vec::from_iter(arguments);
    if arguments.get(1).is_some_and(|first| first == project::LITANI_OPTION) {
        return exit_code(project::run_litani_job(&arguments[2..])).into();
    }
    let is_project = arguments.iter().any(|it| it == "--project" || it.starts_with("--project="));
    if let Some(at) = arguments.iter().position(|it| it == "--lsp") {
        arguments.remove(at);
        let served = own_path().and_then(|verifier| lsp::serve(&verifier, arguments.split_off(1)));
        return exit_code(served.map(|()| 0)).into();
    }
    if is_project {
        return run_project(arguments).into();
    }
    if let Some(text) = arguments[1..].iter().find_map(|it| help::requested_by(it)) {
        return u8::from(print(&text).is_err()).into();
    }
    process::bound_reservations();
    crate::crash::report_fatal_signals();
    let parsed = Args::of_command_line(&arguments[1..]);
    if let Err(error) = &parsed
        && let Some(file) = project_file::nearest()
    {
        let with_project = [&arguments[..], &[format!("--project={}", from_os(&file))]].concat();
        match args::parse::<project::Args>(with_project.iter().map(to_os)) {
            Ok(args) if args.names_no_proof() => {
                return exit_code(
                    project_file::require_own(&file).map(|()| run_project(with_project)),
                )
                .into();
            }
            Err(ref refusal)
                if error.kind() == ErrorKind::MissingRequiredArgument
                    && let Some(option) = option_of_one_program(refusal, &arguments) =>
            {
                let message = format!(
                    "{option} is for one program, so name its C files; `cpa-verify --list` prints the arguments \
                     of each program in {}",
                    file.display()
                );
                return exit_code(Err(message)).into();
            }
            Ok(_) | Err(_) => {}
        }
    }
    let args = match parsed {
        Ok(args) => args,
        Err(error) if error.kind() == ErrorKind::DisplayVersion => {
            let printed = print(&format!("cpa-verify {VERSION} ({})", smt_z3::version()));
            return u8::from(printed.is_err()).into();
        }
        Err(error) => {
            let unknown = error.get(ContextKind::InvalidArg).map(ToString::to_string);
            if let Some(message) = unknown.and_then(|option| help::cbmc_counterpart(&option)) {
                return exit_code(Err(message)).into();
            }
            let _ = error.print();
            return u8::from(error.use_stderr()).into();
        }
    };
    command::exit(&args, run(&args))
}

/// The request that `cpa-verify` makes of the library for the `arguments` that follow its name.
///
/// # Errors
/// If the command refuses them.
pub fn request(arguments: &[String]) -> Result<Request, Failure> {
    Args::of_command_line(arguments).map_err(|error| error.to_string())?.request()
}

/// Runs `cpa-verify --project` and returns the exit code.
fn run_project(arguments: Vec<String>) -> u8 {
    let args = match args::parse::<project::Args>(arguments.iter().map(to_os)) {
        Ok(args) => args,
        Err(error) => {
            let _ = error.print();
            return error.use_stderr().into();
        }
    };
    exit_code(own_path().and_then(|verifier| project::run(&args, &verifier)))
}

/// The exit code for `result`. Prints the error, if there is one.
fn exit_code(result: Result<u8, String>) -> u8 {
    result.unwrap_or_else(|message| {
        say(&format!("Error: {message}"));
        1
    })
}

/// Does what `args` request and returns the exit code.
fn run(args: &Args) -> Result<i32, Failure> {
    let text = if args.print_options {
        Config::documentation().join("\n")
    } else if args.print_header {
        c_build::HEADER.into()
    } else if args.print_presets {
        help::presets(|_| true, args.verbose)
    } else if let Some(text) = args.description.text::<Args>() {
        text
    } else if args.init {
        return init::run(args);
    } else {
        return command::verify(args);
    };
    print(text.trim_end()).map(|()| 0)
}

/// The option among the `arguments` for which a project gives this `refusal`, although a single program accepts it.
fn option_of_one_program(refusal: &clap::Error, arguments: &[String]) -> Option<String> {
    match refusal.kind() {
        ErrorKind::UnknownArgument => refusal.get(ContextKind::InvalidArg).map(ToString::to_string),
        // A project takes it only with `--since`.
        ErrorKind::MissingRequiredArgument => {
            arguments.iter().find(|it| *it == "--list-open").cloned()
        }
        _ => None,
    }
}
