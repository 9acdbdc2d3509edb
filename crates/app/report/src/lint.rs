// SPDX-License-Identifier: Apache-2.0
//! Parser and linter for YAML witnesses, formats 2.0 to 2.2.

use yaml_serde::Value;

/// A parsed correctness or violation witness in the YAML format of SV-COMP.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Witness {
    /// The invariants of a correctness witness.
    pub invariants: Vec<Claim>,
    /// The waypoints of a violation witness, in order; none in a correctness witness.
    pub waypoints: Vec<Waypoint>,
    /// Whether it is a violation witness.
    pub violation: bool,
    /// The input files with their SHA-256.
    pub hashes: Vec<(String, Option<String>)>,
    /// Deviations from the format that do not affect the meaning.
    pub warnings: Vec<String>,
}

/// A source location in a witness.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct WitnessLocation {
    /// The file; empty if the witness names none.
    pub file: String,
    /// The line, from 1.
    pub line: u32,
    /// The column, from 1.
    pub column: Option<u32>,
}

impl WitnessLocation {
    /// Whether this may denote a location of the program.
    pub(crate) fn names(&self, location: &cfa::Location) -> bool {
        location.line == self.line
            && (self.file.is_empty() || crate::instrument::same_file(&location.file, &self.file))
            && self.column.is_none_or(|column| column == location.column)
    }
}

impl std::fmt::Display for WitnessLocation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}:{}", plain_text::one_line(&self.file), self.line)?;
        self.column.map_or(Ok(()), |column| write!(f, ":{column}"))
    }
}

/// What a waypoint observes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum WaypointKind {
    /// A condition just before a statement.
    Assumption,
    /// The value of a controlling expression.
    Branching,
    /// A call, after its arguments are evaluated.
    FunctionEnter,
    /// The result of a call.
    FunctionReturn,
    /// The violation.
    Target,
}

/// What an execution must do with a waypoint.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Action {
    /// Pass the waypoint when it is next evaluated, which ends the segment.
    Follow,
    /// Never pass the waypoint during the segment.
    Avoid,
    /// Pass the waypoint infinitely often.
    Cycle,
}

/// A loop or location invariant that a correctness witness claims.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Claim {
    /// Whether it is a loop invariant rather than a location invariant.
    pub of_loop: bool,
    /// The source location.
    pub at: WitnessLocation,
    /// The C expression.
    pub value: String,
}

/// An element of a violation witness: an event at a source location that the execution must pass or
/// avoid.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Waypoint {
    /// What the waypoint observes.
    pub kind: WaypointKind,
    /// What an execution must do with the waypoint.
    pub action: Action,
    /// The source location.
    pub at: WitnessLocation,
    /// The text of the waypoint's constraint, if any, such as `\result == 3` for a return or `true`
    /// for a branch.
    pub value: Option<String>,
    /// The number of the thread that passes the waypoint, if the witness names one.
    pub thread: Option<u64>,
}

struct Linter {
    problems: Vec<String>,
    version: String,
}

/// Parses a YAML witness and checks that it conforms to the format. The error lists all problems.
///
/// # Errors
/// Lists all format violations found.
pub fn read(text: &str) -> Result<Witness, Vec<String>> {
    let value: Value =
        yaml_serde::from_str(text).map_err(|error| vec![format!("it is not YAML: {error}")])?;
    let mut linter = Linter { problems: Vec::new(), version: String::new() };
    let mut witness = Witness::default();
    match value.as_sequence() {
        Some(entries) if !entries.is_empty() => {
            for (at, entry) in entries.iter().enumerate() {
                linter.entry(&format!("entry {at}"), entry, &mut witness);
            }
        }
        _ => linter.problems.push("it is not a list of entries".to_string()),
    }
    if witness.violation && !witness.invariants.is_empty() {
        linter.problems.push("it claims both a violation and a proof".to_string());
    }
    if linter.problems.is_empty() { Ok(witness) } else { Err(linter.problems) }
}

impl Linter {
    fn error(&mut self, path: &str, what: &str) {
        self.problems.push(format!("{path}: {what}"));
    }

    fn text(&mut self, path: &str, parent: &Value, key: &str) -> String {
        match parent.get(key).and_then(Value::as_str) {
            Some(text) if !text.is_empty() => text.to_string(),
            _ => {
                self.error(path, &format!("'{key}' is not a string"));
                String::new()
            }
        }
    }

    fn one_of(&mut self, path: &str, parent: &Value, key: &str, allowed: &[&str]) -> String {
        let text = self.text(path, parent, key);
        if !text.is_empty() && !allowed.contains(&text.as_str()) {
            self.error(path, &format!("'{key}' is '{text}', not one of {}", allowed.join(", ")));
        }
        text
    }

    fn entry(&mut self, path: &str, entry: &Value, witness: &mut Witness) {
        let kind = self.one_of(path, entry, "entry_type", &["invariant_set", "violation_sequence"]);
        match entry.get("metadata") {
            Some(metadata) => self.metadata(&format!("{path}, metadata"), metadata, witness),
            None => self.error(path, "there is no 'metadata'"),
        }
        let Some(content) = entry.get("content").and_then(Value::as_sequence) else {
            return self.error(path, "'content' is not a list");
        };
        for (at, item) in content.iter().enumerate() {
            let path = format!("{path}, content {at}");
            match kind.as_str() {
                "invariant_set" => self.invariant(&path, item, witness),
                "violation_sequence" => self.segment(&path, item, at + 1 == content.len(), witness),
                _ => {}
            }
        }
        if kind == "violation_sequence" {
            witness.violation = true;
            if content.is_empty() {
                self.error(path, "there is no segment");
            }
        }
    }

    fn metadata(&mut self, path: &str, metadata: &Value, witness: &mut Witness) {
        self.version = self.one_of(path, metadata, "format_version", &["2.0", "2.1", "2.2"]);
        let uuid = self.text(path, metadata, "uuid");
        if uuid.parse::<uuid::fmt::Hyphenated>().is_err() {
            self.error(path, "'uuid' is not an RFC 4122 UUID");
        }
        let time = self.text(path, metadata, "creation_time");
        let zoned =
            time.ends_with('Z') || time.get(19..).is_some_and(|rest| rest.contains(['+', '-']));
        if time.len() < 20 || time.as_bytes()[10] != b'T' || !zoned {
            self.error(path, "'creation_time' is not an ISO 8601 time with zone");
        }
        match metadata.get("producer") {
            Some(producer) => {
                self.text(&format!("{path}, producer"), producer, "name");
                if producer["version"].as_str().is_none_or(str::is_empty) {
                    witness.warnings.push("the witness names no version of its producer".into());
                }
            }
            None => self.error(path, "there is no 'producer'"),
        }
        let Some(task) = metadata.get("task") else {
            return self.error(path, "there is no 'task'");
        };
        let path = format!("{path}, task");
        if task["specification"].as_str().is_none_or(str::is_empty) {
            witness.warnings.push("the witness names no specification".into());
        }
        if !matches!(task["data_model"].as_str(), Some("ILP32" | "LP64")) {
            witness.warnings.push("the witness names no known data model".into());
        }
        self.one_of(&path, task, "language", &["C"]);
        let files = task["input_files"].as_sequence().into_iter().flatten();
        let files: Vec<&str> = files.filter_map(Value::as_str).collect();
        if files.is_empty() {
            self.error(&path, "'input_files' is not a list of names");
        }
        for file in files {
            let hash = task["input_file_hashes"][file].as_str().map(str::to_lowercase);
            witness.hashes.push((file.to_string(), hash));
        }
    }

    fn at(&mut self, path: &str, parent: &Value) -> WitnessLocation {
        let Some(location) = parent.get("location") else {
            self.error(path, "there is no 'location'");
            return WitnessLocation::default();
        };
        let path = format!("{path}, location");
        let file = location["file_name"].as_str().unwrap_or_default().to_owned();
        let number = |key: &str| location[key].as_u64().and_then(|n| u32::try_from(n).ok());
        let line = number("line").filter(|line| *line > 0);
        if line.is_none() {
            self.error(&path, "'line' is not a positive number");
        }
        if location.get("column").is_some() && number("column").is_none_or(|column| column == 0) {
            self.error(&path, "'column' is not a positive number");
        }
        WitnessLocation { file, line: line.unwrap_or(0), column: number("column") }
    }

    fn invariant(&mut self, path: &str, item: &Value, witness: &mut Witness) {
        let Some(invariant) = item.get("invariant") else {
            return self.error(path, "there is no 'invariant'");
        };
        let kinds = [
            "loop_invariant",
            "location_invariant",
            "loop_transition_invariant",
            "location_transition_invariant",
            "function_contract",
        ];
        let known = if self.version == "2.0" { &kinds[..2] } else { &kinds[..] };
        let kind = self.one_of(path, invariant, "type", known);
        let at = self.at(path, invariant);
        self.one_of(
            path,
            invariant,
            "format",
            &["c_expression", "ext_c_expression", "acsl_expression"],
        );
        if matches!(kind.as_str(), "loop_invariant" | "location_invariant") {
            let value = self.text(path, invariant, "value");
            witness.invariants.push(Claim { of_loop: kind == "loop_invariant", at, value });
        }
    }

    fn segment(&mut self, path: &str, item: &Value, last: bool, witness: &mut Witness) {
        let Some(segment) = item.get("segment").and_then(Value::as_sequence) else {
            return self.error(path, "there is no list 'segment'");
        };
        if segment.is_empty() {
            self.error(path, "the segment has no waypoint");
        }
        for (at, item) in segment.iter().enumerate() {
            let is_final = at + 1 == segment.len();
            let path = format!("{path}, waypoint {at}");
            let Some(waypoint) = item.get("waypoint") else {
                self.error(&path, "there is no 'waypoint'");
                continue;
            };
            let kinds = ["assumption", "branching", "function_enter", "function_return", "target"];
            let kind = self.one_of(&path, waypoint, "type", &kinds);
            let action = self.one_of(&path, waypoint, "action", &["follow", "avoid", "cycle"]);
            // The last segment of a data race has a target for each access.
            let is_final = is_final || self.version == "2.2" && kind == "target";
            if (action == "avoid") == is_final {
                self.error(&path, "exactly the non-final waypoints must have action 'avoid'");
            }
            if (kind == "target") != (last && is_final && action != "cycle") {
                self.error(&path, "exactly the last waypoint must be the target");
            }
            let location = self.at(&path, waypoint);
            let value = match &waypoint["constraint"]["value"] {
                Value::String(text) => Some(text.clone()),
                Value::Bool(truth) => Some(truth.to_string()),
                Value::Number(number) => Some(number.to_string()),
                _ => None,
            };
            if matches!(kind.as_str(), "assumption" | "branching" | "function_return")
                && value.is_none()
            {
                self.error(&path, "there is no 'constraint' with a 'value'");
            }
            // Other spellings have been reported.
            let kind = match kind.as_str() {
                "assumption" => WaypointKind::Assumption,
                "branching" => WaypointKind::Branching,
                "function_enter" => WaypointKind::FunctionEnter,
                "function_return" => WaypointKind::FunctionReturn,
                _ => WaypointKind::Target,
            };
            let action = match action.as_str() {
                "avoid" => Action::Avoid,
                "cycle" => Action::Cycle,
                _ => Action::Follow,
            };
            let thread = waypoint["thread_id"].as_u64();
            witness.waypoints.push(Waypoint { kind, action, at: location, value, thread });
        }
    }
}
