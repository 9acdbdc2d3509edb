// SPDX-License-Identifier: Apache-2.0
//! Moves the places in a SARIF run to where the same code is now.

use std::collections::{BTreeMap, HashMap};

use report::sarif::uri;
use serde_json::Value;

use crate::description::Layout;

/// What precedes the number of a line in a message that does not name its file.
const BARE_LINE: &str = " of line ";

/// The current name of a source file of a cached result, and the map from its former to its current
/// line numbers.
struct Move<'l> {
    name: &'l str,
    lines: HashMap<u64, u64>,
}

/// Maps the source positions of a cached result to the current files and lines, keyed by the former
/// file name.
pub(crate) struct Relocation<'l> {
    files: BTreeMap<&'l str, Move<'l>>,
    /// The former file names, keyed by their URIs.
    uris: HashMap<String, &'l str>,
}

impl<'l> Relocation<'l> {
    /// The mapping from the positions in `old` to those in `new`. Both layouts must belong to the
    /// same digest.
    pub(crate) fn new(old: &'l Layout, new: &'l Layout) -> Self {
        let mut moves =
            Vec::from_iter(new.files.iter().map(|name| Move { name, lines: HashMap::new() }));
        for (&(_, from), &(file, to)) in old.lines.iter().zip(&new.lines) {
            moves[file].lines.insert(from.into(), to.into());
        }
        Self {
            files: old.files.iter().map(String::as_str).zip(moves).collect(),
            uris: old.files.iter().map(|name| (uri(name), name.as_str())).collect(),
        }
    }

    /// Updates all source positions in the JSON `value`. Returns `None` if a new position is
    /// unknown.
    pub(crate) fn apply(&self, value: &mut Value) -> Option<()> {
        self.apply_within(value, None)
    }

    /// Updates the source positions in `value`. Line numbers refer to `file`, unless the value
    /// names another file.
    fn apply_within<'s>(&'s self, value: &mut Value, mut file: Option<&'s Move<'l>>) -> Option<()> {
        if let Some(name) = value["file"].as_str() {
            file = self.files.get(name);
        } else if let Some(uri) = value["artifactLocation"]["uri"].as_str() {
            file = self.uris.get(uri).map(|name| &self.files[name]);
        }
        match value {
            Value::String(text) => *text = self.message(text)?,
            Value::Array(items) => {
                items.iter_mut().try_for_each(|it| self.apply_within(it, file))?
            }
            Value::Object(fields) => {
                for (key, field) in fields {
                    match (key.as_str(), file) {
                        ("file", Some(file)) => *field = file.name.into(),
                        ("uri", Some(file)) => *field = uri(file.name).into(),
                        ("line" | "startLine" | "endLine", Some(file)) => {
                            *field = (*file.lines.get(&field.as_u64()?)?).into();
                        }
                        _ => self.apply_within(field, file)?,
                    }
                }
            }
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
        Some(())
    }

    /// Updates each `FILE` and `FILE:LINE` in the message `text` to the current position. `None` if
    /// a line cannot be mapped.
    fn message(&self, text: &str) -> Option<String> {
        for (line, _) in text.split(BARE_LINE).skip(1).filter_map(leading_number) {
            if self.files.values().any(|file| file.lines.get(&line).is_some_and(|&to| to != line)) {
                return None;
            }
        }
        let is_in_path = |c: char| c.is_alphanumeric() || "/._-".contains(c);
        let (mut result, mut rest) = (String::new(), text);
        while let Some(first) = rest.chars().next() {
            let Some((after, file)) =
                self.leading_file(rest).filter(|_| !result.ends_with(is_in_path))
            else {
                result.push(first);
                rest = &rest[first.len_utf8()..];
                continue;
            };
            result += file.name;
            rest = after;
            if let Some((line, after)) = rest.strip_prefix(':').and_then(leading_number) {
                result += &format!(":{}", file.lines.get(&line)?);
                rest = after;
            }
        }
        Some(result)
    }

    /// The file with the longest name that a text starts with, and the text after that.
    fn leading_file<'t>(&self, text: &'t str) -> Option<(&'t str, &Move<'l>)> {
        let mut found = self
            .files
            .iter()
            .rev()
            .filter_map(|(name, file)| Some((text.strip_prefix(name)?, file)));
        found.find(|(after, _)| !after.starts_with(|c: char| c.is_alphanumeric() || c == '_'))
    }
}

fn leading_number(text: &str) -> Option<(u64, &str)> {
    let (digits, rest) =
        text.split_at(text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len()));
    Some((digits.parse().ok()?, rest))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn places_move_or_the_result_is_refused() {
        let old = Layout { files: vec!["/a b.c".into()], lines: vec![(0, 3), (0, 4)] };
        let new = Layout { files: vec!["c.c".into()], lines: vec![(0, 4), (0, 9)] };
        let moved = |mut value| Relocation::new(&old, &new).apply(&mut value).map(|()| value);
        let place = |uri, line| json!({"artifactLocation": {"uri": uri}, "region": {"startLine": line, "endLine": line}});
        assert_eq!(moved(place("file:///a%20b.c", 3)), Some(place("c.c", 4)));
        assert_eq!(moved(place("other.c", 3)), Some(place("other.c", 3)));
        assert_eq!(
            moved(json!({"file": "/a b.c", "in": [{"line": 4}]})),
            Some(json!({"file": "c.c", "in": [{"line": 9}]}))
        );
        assert_eq!(
            moved(json!("at /a b.c:3:7, not /x/a b.c:3")),
            Some(json!("at c.c:4:7, not /x/a b.c:3"))
        );
        assert_eq!(moved(json!("/a b.c:5")), None);
        assert_eq!(moved(json!("<object of line 3>")), None);
    }
}
