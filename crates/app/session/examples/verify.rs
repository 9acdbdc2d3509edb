// SPDX-License-Identifier: Apache-2.0
//! Verifies the C files that its arguments name, on one core, and prints the answer.

use session::{Failure, Request};

fn main() -> Result<(), Failure> {
    let programs = std::env::args_os().skip(1).map(Into::into).collect();
    let mut request = Request { programs, ..Request::default() };
    request.analysis.config.set("analysis.cores", "1").expect("it is an option");
    let summary = session::verify(request)?;
    println!("{}", summary.lines(Default::default()).join("\n"));
    Ok(())
}
