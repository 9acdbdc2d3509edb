// SPDX-License-Identifier: Apache-2.0
//! The result of a run for a job of GitHub Actions: annotations at the lines, and a summary of the job.

use std::io::Write;
use std::path::Path;

use file_io::{console, shown};
use plain_text::{for_terminal, from_os, to_path};
use serde_json::Value;

use crate::sarif::path_of;

/// The workflow commands that annotate the errors and notes of a SARIF `log`. Paths below the `workspace` become
/// relative to it, and the other relative paths are those from `directory`.
fn annotations(log: &Value, workspace: &Path, directory: &Path) -> Vec<String> {
    let escape = |text: &str| {
        let text = text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A");
        for_terminal(&text).into_owned()
    };
    let property = |text: &str| escape(text).replace(':', "%3A").replace(',', "%2C");
    let annotation = |result: &Value| {
        let command = match result["level"].as_str()? {
            "error" => "error",
            "note" => "notice",
            _ => return None,
        };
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
    log["runs"][0]["results"].as_array().into_iter().flatten().filter_map(annotation).collect()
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

    #[test]
    fn an_annotation_has_the_reproducer_and_escapes_its_separators() {
        let result = |level| {
            let place = json!({"artifactLocation": {"uri": "a%2Cb.c"}, "region": {"startLine": 3, "startColumn": 5}});
            json!({
                "level": level, "ruleId": "division-by-zero", "message": {"text": "100 % 0"},
                "locations": [{"physicalLocation": place}], "properties": {"reproducer": {"commands": ["./a"]}},
            })
        };
        let log = json!({"runs": [{"results": [result("error"), result("none")]}]});
        assert_eq!(
            annotations(&log, "/work".as_ref(), "/work/sub".as_ref()),
            ["::error file=sub/a%2Cb.c,line=3,col=5,title=division-by-zero::100 %25 0%0A./a"]
        );
    }
}
