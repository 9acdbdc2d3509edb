// SPDX-License-Identifier: Apache-2.0
//! Adapts the compilation database of the work tree to an old revision.

use std::path::{Path, PathBuf};

use serde_json::Value;

/// The name of a compilation database.
pub(super) const DATABASE: &str = "compile_commands.json";

/// The database `text` with an entry for each of the `deleted` C files, which have absolute paths.
///
/// A build of the work tree no longer compiles these files. Each gets the command of a file in the same directory;
/// if there is none, the file is taken to belong to another program.
pub(super) fn with_deleted_sources(text: String, deleted: &[PathBuf]) -> String {
    let Some(Value::Array(mut entries)) =
        serde_json::from_str(&text).ok().filter(|_| !deleted.is_empty())
    else {
        return text;
    };
    for file in deleted {
        let sources = Vec::from_iter(entries.iter().filter_map(|it| Some((it, source(it)?))));
        let is_neighbour = |(_, source): &&(&Value, PathBuf)| {
            source.parent() == file.parent() && source.extension() == file.extension()
        };
        if sources.iter().all(|(_, source)| source != file)
            && let Some((entry, neighbour)) = sources.iter().find(is_neighbour)
        {
            let name = |path: &Path| path.file_name().unwrap_or_default().display().to_string();
            let entry = renamed(entry, &name(neighbour), &name(file));
            entries.push(entry);
        }
    }
    Value::Array(entries).to_string()
}

/// The absolute path of the file that an `entry` compiles.
fn source(entry: &Value) -> Option<PathBuf> {
    let path = Path::new(entry["directory"].as_str()?).join(entry["file"].as_str()?);
    Some(path.parent()?.canonicalize().ok()?.join(path.file_name()?))
}

/// An entry in whose strings the file name `old` is replaced.
fn renamed(entry: &Value, old: &str, new: &str) -> Value {
    match entry {
        Value::String(text) => text.replace(old, new).into(),
        Value::Array(items) => items.iter().map(|item| renamed(item, old, new)).collect(),
        Value::Object(members) => {
            let member = |(key, value): (&String, &Value)| (key.clone(), renamed(value, old, new));
            Value::Object(members.iter().map(member).collect())
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => entry.clone(),
    }
}
