// SPDX-License-Identifier: Apache-2.0
//! Entry point of `cpa-bench`.

use std::process::ExitCode;

use bench_harness::{Cli, execute};
use clap::Parser;
use file_io::console::say;

fn main() -> ExitCode {
    let cli = match Cli::try_parse() {
        Ok(cli) => cli,
        // Usage errors exit with 1, since 2 means a wrong verdict.
        Err(error) if error.use_stderr() => {
            say(error.to_string().trim_end());
            return ExitCode::FAILURE;
        }
        Err(help) => {
            let _ = help.print();
            return ExitCode::SUCCESS;
        }
    };
    match execute(cli) {
        Ok(code) => code.into(),
        Err(error) => {
            say(&format!("cpa-bench: {error:#}"));
            ExitCode::FAILURE
        }
    }
}
