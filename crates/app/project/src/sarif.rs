// SPDX-License-Identifier: Apache-2.0
//! The findings of all proofs as one run in SARIF, which is what code scanning takes.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use file_io::Kind;
use itertools::Itertools;
use plain_text::{from_os, to_path};
use report::sarif::{path_of, uri};
use serde_json::{Value, json};

use crate::outcome::Outcome;

/// A SARIF log replaces another one of cpa-verify.
pub const SARIF_LOG: Kind = Kind::Document(|text| {
    let mut start = text.chars().filter(|it| !it.is_whitespace()).take(1000).collect::<String>();
    start.retain(|it| it != '"');
    start.starts_with('{') && start.contains("tool:{driver:{name:cpa-verify,")
});

/// Merges the results of all proofs into one SARIF log, with paths relative to the working
/// directory. A finding that several proofs share becomes one result, whose property `proofs` names
/// them.
pub(crate) fn log(outcomes: &[Outcome<'_>]) -> Value {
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
        for mut result in items(&output.run["results"]).cloned() {
            rebase(&mut result, &root.join(&outcome.proof.directory), &root);
            let key = with_same_cause(&result)
                .flat_map(|it| {
                    [&it["locations"][0]["physicalLocation"], &it["ruleId"], &it["kind"]]
                })
                .join(" ");
            result["properties"]["proofs"] = json!([]);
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
        "invocations": [{
            "executionSuccessful": outcomes.iter().all(|outcome| outcome.output.is_ok()),
            "toolExecutionNotifications": notifications,
        }],
        "results": Vec::from_iter(results.into_values()),
    });
    json!({"version": "2.1.0", "runs": [run]})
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
