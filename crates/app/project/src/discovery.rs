// SPDX-License-Identifier: Apache-2.0
//! Makes a proof for each function with a contract, or for each fuzz target.

use std::path::Path;
use std::process::{Command, Stdio};

use plain_text::{to_os, to_path};
use serde::Deserialize;

use crate::file::{Proof, to_name};
use crate::runner::first_error;

const FUZZ_TARGET: &str = "LLVMFuzzerTestOneInput";

/// How one TOML table of the project file expands to several proofs: one per function with a
/// contract, or one per fuzz target.
#[derive(Deserialize, Clone, Copy, PartialEq, Eq)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Discovery {
    Contracts,
    FuzzTargets,
}

impl Discovery {
    /// Generates one proof for each contract or fuzz target in `sources`, with the settings of the
    /// template `table`. Fails if there is none.
    pub(crate) fn proofs(
        self,
        table: &Proof,
        sources: &[String],
        verifier: &Path,
    ) -> Result<Vec<Proof>, String> {
        let (found, missing) = match self {
            Self::Contracts => (
                contracts(table, verifier)?,
                "no function with a contract is defined; check the macros that contracts depend on"
                    .into(),
            ),
            Self::FuzzTargets => {
                (fuzz_targets(table, sources), format!("none of the sources defines {FUZZ_TARGET}"))
            }
        };
        if found.is_empty() { Err(missing) } else { Ok(found) }
    }
}

fn variant(table: &Proof, name: &str, entry: &str) -> Proof {
    let mut proof = Proof { name: format!("{}.{}", table.name, to_name(name)), ..table.clone() };
    proof.arguments.push(format!("--function={entry}"));
    proof
}

fn contracts(table: &Proof, verifier: &Path) -> Result<Vec<Proof>, String> {
    let mut command = Command::new(verifier);
    command
        .args(table.arguments.iter().map(to_os))
        .arg("--list-contracts")
        .current_dir(&table.directory);
    let output = subprocess::output(command.stdin(Stdio::null()));
    let output = output.map_err(|error| format!("cannot start the verifier: {error}"))?;
    if !output.status.success() {
        return Err(first_error(&String::from_utf8_lossy(&output.stderr), output.status));
    }
    let proof = |function: &str| {
        let mut proof = variant(table, function, function);
        proof.arguments.push(format!("--enforce-contract={function}"));
        proof
    };
    Ok(String::from_utf8_lossy(&output.stdout).split_whitespace().map(proof).collect())
}

/// One proof for each fuzz target among `sources`. Each target is linked with the sources that
/// define no fuzz target.
fn fuzz_targets(table: &Proof, sources: &[String]) -> Vec<Proof> {
    let is_target = |source: &&String| {
        defines_target(
            &file_io::read_text(&table.directory.join(to_path(source))).unwrap_or_default(),
        )
    };
    let targets = Vec::from_iter(sources.iter().filter(is_target));
    let proof = |&target: &&String| {
        let stem = |path: &str| {
            Path::new(path).file_stem().unwrap_or_default().to_string_lossy().into_owned()
        };
        let is_ambiguous =
            targets.iter().any(|&other| other != target && stem(other) == stem(target));
        let name = if is_ambiguous { target.clone() } else { stem(target) };
        let mut proof = variant(table, &name, FUZZ_TARGET);
        proof.arguments.retain(|argument| argument == target || !targets.contains(&argument));
        proof
    };
    targets.iter().map(proof).collect()
}

/// Whether the C source `text` appears to define `LLVMFuzzerTestOneInput`, rather than only declare
/// it. The test is textual.
fn defines_target(text: &str) -> bool {
    text.split(FUZZ_TARGET).skip(1).any(|rest| {
        let head = rest.split_once('{').map_or(";", |(head, _)| head);
        head.trim_start().starts_with('(')
            && !head.contains(';')
            && head.matches('(').count() == head.matches(')').count()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn declarations_and_calls_are_no_targets() {
        assert!(defines_target(
            "int LLVMFuzzerTestOneInput(const char *p, size_t n)\n{ return 0; }"
        ));
        assert!(!defines_target(
            "int LLVMFuzzerTestOneInput(); int main() { if (LLVMFuzzerTestOneInput(0, 0)) {} }"
        ));
    }
}
