// SPDX-License-Identifier: Apache-2.0
//! The compilation database of the work tree: the files that it names, and its form for an old revision.

use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap};
use std::path::{Path, PathBuf};

use plain_text::to_path;
use serde_json::Value;

/// The options that name a folder of headers, in the same word or in the next.
const SEARCH_OPTIONS: [&str; 3] = ["-I", "-iquote", "-isystem"];

/// The files and folders that a compilation database names, by their absolute paths.
pub struct Database {
    /// The database itself.
    pub path: PathBuf,
    /// The files that it compiles.
    pub sources: BTreeSet<PathBuf>,
    /// The folders in which its commands run.
    pub(super) directories: BTreeSet<PathBuf>,
    /// The folders in which they search for headers.
    pub(super) searched: BTreeSet<PathBuf>,
    /// The files from which its commands read options.
    pub response_files: BTreeSet<PathBuf>,
}

impl Database {
    /// Reads the database that `path` names: itself, or the one in that folder. `None` if there is no such file.
    pub fn read(path: &Path) -> Option<Self> {
        let path = if path.is_dir() { path.join("compile_commands.json") } else { path.into() };
        let path = path.canonicalize().ok()?;
        let entries = entries(&file_io::read_text(&path).ok()?).unwrap_or_default();
        let (sources, directories, searched, response_files) = Default::default();
        let mut this = Self { path, sources, directories, searched, response_files };
        for entry in entries {
            let directory = to_path(entry["directory"].as_str().unwrap_or_default());
            let Ok(directory) = this.path.with_file_name(directory).canonicalize() else {
                continue;
            };
            let source = directory.join(to_path(entry["file"].as_str().unwrap_or_default()));
            this.sources.extend(source.canonicalize());
            let arguments = entry["arguments"].as_array().into_iter().flatten();
            let mut words =
                Vec::from_iter(arguments.filter_map(|it| Some(it.as_str()?.to_owned())));
            let mut next = String::new();
            while let Some(word) = words.pop() {
                let searched = SEARCH_OPTIONS.iter().find_map(|option| word.strip_prefix(option));
                let searched = searched.map(|name| if name.is_empty() { &next } else { name });
                let searched =
                    searched.and_then(|it| directory.join(to_path(it)).canonicalize().ok());
                this.searched.extend(searched.filter(|it| it.is_dir()));
                if let Some(name) = word.strip_prefix('@')
                    && let Ok(file) = directory.join(to_path(name)).canonicalize()
                    && this.response_files.insert(file.clone())
                {
                    let text = file_io::read_text(&file).unwrap_or_default();
                    words.extend(shlex::split(&text).unwrap_or_default());
                }
                next = word;
            }
            this.directories.insert(directory);
        }
        Some(this)
    }
}

/// The entries of a database, each with `arguments` in place of a `command`, in which quotes may hide a path.
fn entries(text: &str) -> Option<Vec<Value>> {
    let mut entries: Vec<Value> = serde_json::from_str(text).ok()?;
    for entry in entries.iter_mut().filter_map(Value::as_object_mut) {
        if let Some(words) = entry.get("command").and_then(Value::as_str).and_then(shlex::split) {
            entry.remove("command");
            entry.entry("arguments").or_insert(words.into());
        }
    }
    Some(entries)
}

/// The database `text` after `redirect` has rewritten its paths, with an entry for each of the `deleted` C files.
///
/// A build of the work tree no longer compiles these files. Each gets the command of a file in the same directory;
/// if there is none, the file is taken to belong to another program.
pub(super) fn adapted(
    text: &str,
    deleted: &[PathBuf],
    redirect: &dyn Fn(&str) -> String,
) -> String {
    let Some(mut entries) = entries(text) else { return redirect(text) };
    for file in deleted {
        let sources = Vec::from_iter(entries.iter().filter_map(|it| Some((it, source(it)?))));
        let is_neighbour = |(_, source): &&(&Value, PathBuf)| {
            source.parent() == file.parent() && source.extension() == file.extension()
        };
        if sources.iter().all(|(_, source)| source != file)
            && let Some((entry, neighbour)) = sources.iter().find(is_neighbour)
        {
            let name = |path: &Path| path.file_name().unwrap_or_default().display().to_string();
            let entry = mapped(entry, &|text| text.replace(&name(neighbour), &name(file)));
            entries.push(entry);
        }
    }
    // Most options recur in all commands.
    let known = RefCell::new(HashMap::<String, String>::new());
    let redirect = |text: &str| {
        known.borrow_mut().entry(text.into()).or_insert_with(|| redirect(text)).clone()
    };
    mapped(&entries.into(), &redirect).to_string()
}

/// The absolute path of the file that an `entry` compiles.
fn source(entry: &Value) -> Option<PathBuf> {
    let path = Path::new(entry["directory"].as_str()?).join(entry["file"].as_str()?);
    Some(path.parent()?.canonicalize().ok()?.join(path.file_name()?))
}

/// A `value` in which `map` has rewritten each string.
fn mapped(value: &Value, map: &dyn Fn(&str) -> String) -> Value {
    match value {
        Value::String(text) => map(text).into(),
        Value::Array(items) => items.iter().map(|item| mapped(item, map)).collect(),
        Value::Object(members) => Value::Object(
            members.iter().map(|(key, value)| (key.clone(), mapped(value, map))).collect(),
        ),
        Value::Null | Value::Bool(_) | Value::Number(_) => value.clone(),
    }
}
