// SPDX-License-Identifier: Apache-2.0
//! The file of `--recorded` and `--write-recorded`.

use std::path::Path;

use file_io::{Format, Kind, shown};
use serde_json::Value;
use test_case::TestCase;

const FORMAT: Format = Format { name: "recorded run", version: 1 };

/// Recorded runs replace other ones.
pub(crate) const RECORDED_RUNS: Kind = Kind::Document(|text| parse(text).is_ok());

/// Reads the file of `--recorded`, which has one test case on each line.
pub fn read_recorded(path: &Path) -> Result<Vec<TestCase>, String> {
    parse(&file_io::read_text(path)?).map_err(|error| format!("{}:{error}", shown(path)))
}

/// The error begins with the line and the column.
fn parse(text: &str) -> Result<Vec<TestCase>, String> {
    for (number, line) in (1..).zip(text.lines()) {
        FORMAT.accept_json(line).map_err(|why| format!("{number}:1: {why}"))?;
    }
    let malformed = |error: serde_json::Error| {
        let (line, column) = (error.line(), error.column().max(1));
        format!(
            "{line}:{column}: this is no recorded run; remove the file, and write it again with --write-recorded"
        )
    };
    // Each character stands for a byte, as it does in Latin-1.
    let text = plain_text::readable(text);
    serde_json::Deserializer::from_str(&text)
        .into_iter()
        .map(|case| case.map_err(malformed))
        .collect()
}

pub(super) fn line_of(case: TestCase) -> String {
    let mut record = serde_json::to_value(case).expect("all keys are strings");
    record.as_object_mut().expect("it is a structure").shift_insert(
        0,
        "version".into(),
        Value::from(FORMAT.version),
    );
    format!("{record}\n")
}
