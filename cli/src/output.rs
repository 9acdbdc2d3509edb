// SPDX-License-Identifier: Apache-2.0
//! Standard output.

use std::io::{self, IsTerminal, Write};

use file_io::{console, write_json};
use plain_text::for_terminal;
use report::text::Style;
use serde::Serialize;
use session::Failure;

use crate::args::Args;

/// How text is printed on standard output.
pub(crate) fn style(args: &Args) -> Style {
    let variable = |name| std::env::var_os(name).unwrap_or_default();
    let colour =
        io::stdout().is_terminal() && variable("NO_COLOR").is_empty() && variable("TERM") != "dumb";
    Style { quiet: args.quiet, verbose: args.verbose, list_open: args.request.list_open, colour }
}

/// Prints a line of text for a reader.
pub(crate) fn print(line: &str) -> Result<(), Failure> {
    Ok(console::print(&format!("{line}\n"))?)
}

/// Prints lines that `report` has rendered in a `style`.
pub(crate) fn print_styled(lines: &[String], style: Style) -> Result<(), Failure> {
    let text = lines.join("\n");
    if !style.colour {
        return print(&text);
    }
    // Only sequences that select a colour pass, and `report` escapes those of the user's text.
    let write = |out: &mut dyn Write| {
        let mut parts = text.split("\x1b[");
        write!(out, "{}", for_terminal(parts.next().unwrap_or_default()))?;
        for part in parts {
            let is_colour =
                part.trim_start_matches(|c: char| c.is_ascii_digit() || c == ';').starts_with('m');
            write!(out, "{}[{}", if is_colour { "\x1b" } else { "\\x1b" }, for_terminal(part))?;
        }
        writeln!(out)
    };
    Ok(console::print_verbatim(write)?)
}

/// Prints a JSON document.
pub(crate) fn print_json(document: &impl Serialize) -> Result<(), Failure> {
    Ok(console::print_verbatim(|out| write_json(out, document))?)
}

/// Prints a `question` for the project as one line of JSON, and waits for the reply on standard input.
pub(crate) fn ask_project(question: &impl Serialize) -> Option<String> {
    let line = serde_json::to_string(question).expect("it has only strings as keys");
    console::print_verbatim(|out| writeln!(out, "{line}")).ok()?;
    io::stdin().lines().next()?.ok()
}
