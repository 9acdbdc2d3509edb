// SPDX-License-Identifier: Apache-2.0
//! The families state the implicit effects that glibc and musl have. No single call shows such an
//! effect, so `sequences.c` puts each of its calls into sequences, and prints what it observes.

use std::collections::BTreeSet;
use std::process::Command;

use c_spec::{Clause, Implicit, Value, library};

use crate::assert_none;

/// The observations that `sequences.c` can make with either library.
const OBSERVATIONS: [&str; 8] =
    ["state", "environment", "stdin", "stdout", "stderr", "lock", "channel", "constant"];

/// Whether a clause accounts for an observation.
fn explains(clause: &Clause, observation: &str) -> bool {
    let is_new = |value: &Value| matches!(value, Value::New(_) | Value::NewHandle(_));
    match clause {
        Clause::Implicit(effect) => match effect {
            Implicit::ReadsState(state) => observation == state,
            Implicit::UpdatesState(state) | Implicit::GuardsState(state) => {
                observation == "state" || observation == state
            }
            Implicit::UsesStream(stream) | Implicit::MayUseStream(stream) => {
                observation == stream.variable()
            }
            Implicit::TranslatesMessages => observation == "environment",
            Implicit::LocksStreams => observation == "lock",
            Implicit::WaitsForDescriptors | Implicit::WaitsForStreams => observation == "channel",
            Implicit::ConstantStorage => observation == "constant",
            Implicit::Allocates => observation == "ownership",
            Implicit::Synchronises | Implicit::OpensChannel | Implicit::WritableStorage => false,
        },
        Clause::Returns(values) | Clause::Stores { values, .. } => {
            observation == "ownership" && values.iter().any(is_new)
        }
        _ => false,
    }
}

/// Builds and runs `sequences.c` with `compiler`, and asserts that the built-in entries explain
/// every implicit effect that the run observes. Returns the kinds of effects observed.
fn compare_with(compiler: &str) -> BTreeSet<String> {
    let folder = tempfile::tempdir().unwrap();
    let executable = folder.path().join("sequences");
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/sequences.c");
    let mut build = Command::new(compiler);
    build.args(["-w", "-fno-builtin", "-pthread", source, "-o"]).arg(&executable);
    let built = build.output().unwrap_or_else(|error| panic!("{compiler}: {error}; run ./test"));
    assert!(built.status.success(), "{}", String::from_utf8_lossy(&built.stderr));
    let output = Command::new(executable).current_dir(&folder).env_clear().output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    let (mut complaints, mut made) = (Vec::new(), BTreeSet::new());
    for line in String::from_utf8_lossy(&output.stdout).lines() {
        let (function, observation) = line.split_once(' ').unwrap();
        let clauses = library::entry(function).unwrap().all_clauses();
        if !clauses.iter().any(|clause| explains(clause, observation)) {
            complaints.push(format!("{function}: no clause explains '{observation}'"));
        }
        made.insert(observation.to_owned());
    }
    assert_none(&complaints);
    for observation in OBSERVATIONS {
        assert!(made.contains(observation), "no sequence observes '{observation}'");
    }
    made
}

#[test]
fn families_state_the_effects_of_glibc() {
    assert!(compare_with("gcc").contains("ownership"));
}

#[test]
fn families_state_the_effects_of_musl() {
    compare_with("musl-gcc");
}
