// SPDX-License-Identifier: Apache-2.0
//! The inputs of successive calls of a fuzz target, as files. libFuzzer runs the files on its command
//! line in order, in one process.

use std::ffi::OsString;
use std::fmt::Display;
use std::path::{Path, PathBuf};

use crate::commands::writing;
use crate::{INPUT_FILE, TestCase};

/// The file with the input of the earlier call `number`, counted from 1, beside that of the `last` call.
pub fn earlier_input_file(last: &Path, number: impl Display) -> PathBuf {
    let mut name = OsString::from(last);
    name.push(format!(".call{number}"));
    name.into()
}

/// The words for bash that name the inputs of so many `earlier` calls, and then the file `last`.
pub fn fuzzer_arguments(last: &str, earlier: usize) -> String {
    let numbers = match earlier {
        0 => return last.into(),
        1 => "1".into(),
        _ => format!("{{1..{earlier}}}"),
    };
    format!("{} {last}", earlier_input_file(last.as_ref(), numbers).display())
}

impl TestCase {
    /// The shell commands that write the inputs of a fuzz target, and give them to a libFuzzer binary.
    pub fn fuzzer_commands(&self) -> Vec<String> {
        let file = |number: &dyn Display| {
            earlier_input_file(INPUT_FILE.as_ref(), number).display().to_string()
        };
        let (mut commands, mut first) = (Vec::new(), 1);
        for run in self.earlier_inputs.chunk_by(|one, other| one == other) {
            let last = first + run.len() - 1;
            commands.push(match writing(&run[0], &file(&"$i")) {
                _ if first == last => writing(&run[0], &file(&first)),
                each if !each.starts_with('#') => {
                    format!("for i in {{{first}..{last}}}; do {each}; done")
                }
                _ => writing(&run[0], &file(&format!("{{{first}..{last}}}"))),
            });
            first = last + 1;
        }
        commands.push(writing(&self.input, INPUT_FILE));
        commands.push(format!("./fuzzer {}", fuzzer_arguments(INPUT_FILE, first - 1)));
        commands
    }
}
