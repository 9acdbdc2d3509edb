// SPDX-License-Identifier: Apache-2.0
//! The result of a run for a job of GitHub Actions: annotations at the lines, and a summary of the job.

use std::cmp::Reverse;
use std::io::Write;
use std::path::Path;

use file_io::{console, shown};
use itertools::Itertools;
use plain_text::{for_terminal, from_os, to_path};
use serde_json::Value;

use crate::sarif::{path_of, urgency};
use crate::verdict::VerdictLine;

/// The runner drops the further annotations of each kind in a step.
const MAX_PER_KIND: usize = 10;

/// The workflow command that annotates a `result` of a `run`; `None` if the result needs no attention.
fn command(run: &Value, result: &Value) -> Option<&'static str> {
    let verdict = run["properties"]["verdict"].as_str().and_then(VerdictLine::parse);
    match result["level"].as_str()? {
        _ if !result["suppressions"].is_null() => None,
        "error" => Some("error"),
        "note" => Some("notice"),
        // A callback that is assumed not to run has open checks, on which TRUE does not depend.
        _ if verdict == Some(VerdictLine::True) => None,
        _ => Some("warning"),
    }
}

/// The workflow commands that annotate the worst results of a SARIF `log`, and a line that counts the others. Paths
/// below the `workspace` become relative to it, and the other relative paths are those from `directory`.
fn annotations(log: &Value, workspace: &Path, directory: &Path) -> Vec<String> {
    let escape = |text: &str| {
        let text = text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A");
        for_terminal(&text).into_owned()
    };
    let property = |text: &str| escape(text).replace(':', "%3A").replace(',', "%2C");
    let annotation = |&(command, result): &(&str, &Value)| {
        let place = &result["locations"][0]["physicalLocation"];
        let path = directory.join(to_path(path_of(place["artifactLocation"]["uri"].as_str()?)));
        let path = path.canonicalize().unwrap_or(path);
        let file = property(&from_os(path.strip_prefix(workspace).unwrap_or(&path)));
        let commands =
            result["properties"]["reproducer"]["commands"].as_array().into_iter().flatten();
        let lines =
            [&result["message"]["text"]].into_iter().chain(commands).filter_map(Value::as_str);
        let message = escape(&Vec::from_iter(lines).join("\n"));
        let (line, column) = (&place["region"]["startLine"], &place["region"]["startColumn"]);
        let rule = property(result["ruleId"].as_str()?);
        Some(format!("::{command} file={file},line={line},col={column},title={rule}::{message}"))
    };
    let run = &log["runs"][0];
    let results = run["results"].as_array().into_iter().flatten();
    let all = results
        .filter_map(|result| Some((command(run, result)?, result)))
        .sorted_by_cached_key(|(_, result)| Reverse(urgency(result)))
        .collect_vec();
    // The level decides both the kind and the order.
    let kinds = all.chunk_by(|first, second| first.0 == second.0);
    let mut lines = Vec::from_iter(
        kinds.flat_map(|kind| kind.iter().filter_map(annotation).take(MAX_PER_KIND)),
    );
    if let more @ 1.. = all.len() - lines.len() {
        lines.push(format!(
            "Findings without an annotation, since GitHub shows {MAX_PER_KIND} of each kind: {more}"
        ));
    }
    lines
}

/// Prints the annotations of a SARIF `log` on standard error, and appends the printed result, `text`, to the summary
/// of the job.
///
/// # Errors
/// If the file that `GITHUB_STEP_SUMMARY` names cannot be written.
pub fn publish(log: &Value, text: &str) -> Result<(), String> {
    let directory = std::env::current_dir().unwrap_or_default();
    let workspace =
        std::env::var_os("GITHUB_WORKSPACE").and_then(|it| Path::new(&it).canonicalize().ok());
    for line in annotations(log, workspace.as_ref().unwrap_or(&directory), &directory) {
        console::say_verbatim(&(line + "\n"));
    }
    let Some(path) = std::env::var_os("GITHUB_STEP_SUMMARY") else { return Ok(()) };
    // Unlike a fence, an indentation is ended by no text of the program.
    let block = String::from_iter(for_terminal(text).lines().map(|line| format!("    {line}\n")));
    let file = std::fs::File::options().append(true).create(true).open(&path);
    let written = file.and_then(|mut file| write!(file, "### cpa-verify\n\n{block}\n"));
    written.map_err(|error| format!("cannot write {}: {error}", shown(&path)))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn result(level: &str, severity: &str, rule: &str) -> Value {
        let place = json!({"artifactLocation": {"uri": "a%2Cb.c"}, "region": {"startLine": 3, "startColumn": 5}});
        json!({
            "level": level, "ruleId": rule, "message": {"text": "100 % 0"},
            "locations": [{"physicalLocation": place}],
            "properties": {"severity": severity, "reproducer": {"commands": ["./a"]}},
        })
    }

    fn annotate(results: &[Value], verdict: &VerdictLine) -> Vec<String> {
        let run = json!({"results": results, "properties": {"verdict": verdict.to_string()}});
        annotations(&json!({"runs": [run]}), "/work".as_ref(), "/work/sub".as_ref())
    }

    #[test]
    fn an_annotation_has_the_reproducer_and_escapes_its_separators() {
        assert_eq!(
            annotate(&[result("error", "violated", "division-by-zero")], &VerdictLine::Unknown),
            ["::error file=sub/a%2Cb.c,line=3,col=5,title=division-by-zero::100 %25 0%0A./a"]
        );
    }

    #[test]
    fn the_worst_ten_of_each_kind_are_annotated() {
        let mut results = vec![
            result("none", "open", "use-after-free"),
            result("none", "suspect", "shift-count"),
            result("error", "open", "double-free"),
        ];
        results.extend(vec![result("error", "violated", "signed-overflow"); 12]);
        results.push(result("error", "violated", "out-of-bounds-write"));
        let mut expected = vec![("error", "out-of-bounds-write")];
        expected.extend([("error", "signed-overflow"); 9]);
        expected.extend([("warning", "shift-count"), ("warning", "use-after-free")]);
        let mut lines = annotate(&results, &VerdictLine::Unknown);
        assert!(lines.pop().unwrap().ends_with("of each kind: 4"));
        for (line, (kind, rule)) in lines.iter().zip_eq(expected) {
            assert!(line.starts_with(&format!("::{kind} ")) && line.contains(rule), "{lines:#?}");
        }
    }

    #[test]
    fn an_open_check_has_no_annotation_if_it_is_reviewed_or_the_verdict_is_true() {
        let mut open = [result("none", "open", "signed-overflow")];
        assert_eq!(annotate(&open, &VerdictLine::Unknown).len(), 1);
        assert!(annotate(&open, &VerdictLine::True).is_empty());
        open[0]["suppressions"] = json!([{"kind": "inSource"}]);
        assert!(annotate(&open, &VerdictLine::Unknown).is_empty());
    }
}
