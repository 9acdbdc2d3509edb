// SPDX-License-Identifier: Apache-2.0
//! The findings of all proofs as one run in SARIF, which is what code scanning takes.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use file_io::Kind;
use itertools::Itertools;
use plain_text::{from_os, to_path};
use report::sarif::{SCHEMA, path_of, urgency, uri};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::acceptance::Acceptance;
use crate::outcome::{Outcome, Output};

/// A SARIF log replaces another one of cpa-verify.
pub const SARIF_LOG: Kind = Kind::Document(|text| {
    let mut start = text.chars().filter(|it| !it.is_whitespace()).take(1000).collect::<String>();
    start.retain(|it| it != '"');
    start.starts_with('{') && start.contains("tool:{driver:{name:cpa-verify,")
});

/// Merges the results of all proofs into one SARIF log, with paths relative to the working
/// directory. A finding that several proofs share becomes one result, whose property `proofs` names
/// them, and is as bad as in the worst of them.
pub(crate) fn log(outcomes: &[Outcome<'_>]) -> Value {
    merged(outcomes, None)
}

/// The [`log`] without the results that a baseline accepts.
pub(crate) fn unaccepted(outcomes: &[Outcome<'_>], acceptance: &Acceptance) -> Value {
    merged(outcomes, Some(acceptance))
}

fn merged(outcomes: &[Outcome<'_>], acceptance: Option<&Acceptance>) -> Value {
    let root = std::env::current_dir().unwrap_or_default();
    let (mut rules, mut notifications) = (BTreeMap::new(), Vec::new());
    let mut results = BTreeMap::<String, Value>::new();
    for outcome in outcomes {
        let name = &outcome.proof.name;
        let note =
            |level, text| json!({"level": level, "message": {"text": format!("{name}: {text}")}});
        let output = match &outcome.output {
            Ok(output) => output,
            Err(error) => {
                notifications.push(note("error", error.as_str()));
                continue;
            }
        };
        notifications.extend(output.notifications().map(|text| note("warning", text)));
        let own_rules = items(&output.run["tool"]["driver"]["rules"]);
        rules.extend(own_rules.map(|rule| (rule["id"].to_string(), rule)));
        // With `--since`, the verifier has left the old findings out.
        let new = acceptance.filter(|_| output.answer().is_none()).map(|acceptance| {
            BTreeSet::from_iter(acceptance.new_problems(outcome).iter().filter_map(|it| it.finding))
        });
        let is_new = |result: &Value| {
            let index = usize::deserialize(&result["properties"]["finding"]);
            new.as_ref().is_none_or(|new| index.is_ok_and(|index| new.contains(&index)))
        };
        let own_results =
            items(&output.run["results"]).filter(|it| with_same_cause(it).any(is_new));
        for mut result in own_results.cloned() {
            rebase(&mut result, &root.join(&outcome.proof.directory), &root);
            let key = with_same_cause(&result)
                .flat_map(|it| {
                    [&it["locations"][0]["physicalLocation"], &it["ruleId"], &it["kind"]]
                })
                .join(" ");
            result["properties"]["proofs"] = json!([]);
            if let Some(mut known) = results.remove(&key) {
                if urgency(&result) > urgency(&known) {
                    result["properties"]["proofs"] = known["properties"]["proofs"].take();
                } else {
                    result = known;
                }
            }
            let proofs = &mut results.entry(key).or_insert(result)["properties"]["proofs"];
            let proofs = proofs.as_array_mut().expect("it has been set");
            if proofs.last().is_none_or(|last| last != name) {
                proofs.push(json!(name));
            }
        }
    }
    let (version, rules) = (env!("CARGO_PKG_VERSION"), Vec::from_iter(rules.into_values()));
    let run = json!({
        "tool": {"driver": {"name": "cpa-verify", "version": version, "rules": rules}},
        "columnKind": "unicodeCodePoints",
        "invocations": [{
            "executionSuccessful": outcomes.iter().all(|it| it.output.as_ref().is_ok_and(has_all_results)),
            "toolExecutionNotifications": notifications,
        }],
        "results": Vec::from_iter(results.into_values()),
    });
    json!({"$schema": SCHEMA, "version": "2.1.0", "runs": [run]})
}

/// Whether a finding that the `output` lacks is absent, so that its alert may be closed.
fn has_all_results(output: &Output) -> bool {
    !output.is_cut_short && output.run["invocations"][0]["executionSuccessful"] == true
}

/// A result, and the violations that are listed beneath it.
pub(crate) fn with_same_cause(result: &Value) -> impl Iterator<Item = &Value> {
    [result].into_iter().chain(items(&result["properties"]["sameCause"]))
}

/// The elements of an array; none for any other value.
pub(crate) fn items(array: &Value) -> impl Iterator<Item = &Value> {
    array.as_array().into_iter().flatten()
}

/// Makes the URIs in a value, which are relative to a directory, relative to `root` if they lie below it.
fn rebase(value: &mut Value, directory: &Path, root: &Path) {
    if let Some(relative) = value["uri"].as_str() {
        let path = directory.join(to_path(path_of(relative)));
        let path: PathBuf = path.canonicalize().unwrap_or(path);
        value["uri"] = uri(&from_os(path.strip_prefix(root).unwrap_or(&path))).into();
    }
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| rebase(item, directory, root)),
        Value::Object(fields) => fields.values_mut().for_each(|it| rebase(it, directory, root)),
        _ => {}
    }
}
