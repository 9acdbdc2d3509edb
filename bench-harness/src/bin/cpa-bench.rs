// SPDX-License-Identifier: Apache-2.0
//! Entry point of `cpa-bench`.

use std::io;
use std::io::Write;
use std::process::ExitCode;

use bench_harness::commands::{Cli, execute};
use clap::Parser;

fn main() -> ExitCode {
    let cli = match Cli::try_parse() {
        Ok(cli) => cli,
        Err(message) => {
            // Help and version exit with 0. Usage errors exit with 1, since 2 means a wrong
            // verdict.
            let code = u8::from(message.use_stderr());
            let _ = message.print();
            return code.into();
        }
    };
    match execute(cli) {
        Ok(code) => code.into(),
        Err(error) => {
            let _ = writeln!(io::stderr(), "cpa-bench: {error:#}");
            ExitCode::FAILURE
        }
    }
}
