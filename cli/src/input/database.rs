// SPDX-License-Identifier: Apache-2.0
//! JSON compilation databases (<https://clang.llvm.org/docs/JSONCompilationDatabase.html>).

use std::path::{Path, PathBuf};

use serde::Deserialize;

use super::precompiled::{self, Header};
use super::{Remarks, Unit, flags, read};
use crate::compiler::Compiler;

const REGENERATE: &str = "generate the database anew (CMake: -DCMAKE_EXPORT_COMPILE_COMMANDS=ON)";
const LAUNCHERS: [&str; 4] = ["ccache", "sccache", "distcc", "icecc"];

#[derive(Deserialize)]
struct Entry {
    directory: PathBuf,
    file: PathBuf,
    command: Option<String>,
    arguments: Option<Vec<String>>,
}

/// A path relative to the working directory if it lies below it, as code scanning services expect.
pub(super) fn resolve(path: &Path) -> PathBuf {
    let path = match (path.parent(), path.file_name()) {
        // A link to a source file finds the headers beside the link.
        (Some(parent), Some(name)) if path.is_file() => canonical(parent).join(name),
        _ => canonical(path),
    };
    match path.strip_prefix(canonical(Path::new("."))) {
        Ok(relative) if relative.as_os_str().is_empty() => ".".into(),
        Ok(relative) => relative.into(),
        Err(_) => path,
    }
}

fn canonical(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| path.into())
}

/// The units for the selected files and directories; all C files if nothing is selected. A file
/// without an entry, such as a harness, is compiled like the first one that has an entry.
pub(super) fn units(
    path: &Path,
    selection: &[PathBuf],
    ignored: &[String],
    remarks: &mut Remarks,
) -> Result<Vec<Unit>, String> {
    let path = if path.is_dir() { path.join("compile_commands.json") } else { path.into() };
    let name = path.display();
    let text = read(&path).map_err(|error| format!("{error}; {REGENERATE}"))?;
    let mut entries: Vec<Entry> =
        serde_json::from_str(&text).map_err(|error| format!("{name}: {error}; {REGENERATE}"))?;
    for entry in &mut entries {
        entry.directory = canonical(&path).with_file_name("").join(&entry.directory);
        entry.file = entry.directory.join(&entry.file);
    }
    let mut headers = Vec::new();
    entries.retain(|entry| {
        let (_, arguments) = entry.command().unwrap_or_default();
        let header = Header::built_by(&arguments, &entry.directory, &entry.file);
        let is_unit = header.is_none();
        headers.extend(header);
        is_unit
    });
    let (mut units, mut unlisted) = (Vec::<Unit>::new(), Vec::new());
    let everything = selection.is_empty().then(|| PathBuf::from("/"));
    for selected in selection.iter().chain(&everything) {
        let prefix = canonical(selected);
        let matching = Vec::from_iter(
            entries.iter().filter(|entry| canonical(&entry.file).starts_with(&prefix)),
        );
        if matching.is_empty() {
            unlisted.push(selected);
        }
        for entry in matching {
            let file = resolve(&entry.file).display().to_string();
            if selected.is_dir() && entry.file.extension().is_none_or(|ending| ending != "c") {
                remarks.notes.insert(format!("{file} is left out: it is not a C file"));
                continue;
            }
            let unit = entry.unit(&headers, ignored, remarks);
            match units.iter().find(|known| known.path == Path::new(&file)) {
                None => units.push(unit.map_err(|error| format!("{name}: {file}: {error}"))?),
                Some(known) if unit.is_ok_and(|unit| unit.compiler == known.compiler) => {}
                Some(_) => {
                    remarks.assumptions.insert(format!(
                        "{file} is compiled by the first of its commands in {name}"
                    ));
                }
            }
        }
    }
    let Some(first) = units.first().cloned() else {
        return Err(format!(
            "{name} lists none of the selected C files; also name the files or directories to \
             verify, or {REGENERATE}"
        ));
    };
    for path in unlisted {
        let (file, model) = (path.display(), first.path.display());
        if path.is_dir() {
            return Err(format!("{name} lists no file in {file}; name its files, or {REGENERATE}"));
        }
        remarks.notes.insert(format!("{file} is not in {name}; it is compiled like {model}"));
        units.push(Unit { path: path.clone(), ..first.clone() });
    }
    Ok(units)
}

impl Entry {
    /// The compiler and its arguments.
    fn command(&self) -> Result<(String, Vec<String>), String> {
        let malformed = || format!("the command is missing or malformed; {REGENERATE}");
        let words = self.arguments.clone().or_else(|| shlex::split(self.command.as_ref()?));
        let is_launcher =
            |word: &String| LAUNCHERS.iter().any(|name| Path::new(word).ends_with(name));
        let mut words = words.into_iter().flatten().skip_while(is_launcher);
        let executable = words.next().ok_or_else(malformed)?;
        let mut arguments = Vec::new();
        for word in words {
            match word.strip_prefix('@') {
                Some(file) => arguments.extend(
                    shlex::split(&read(&self.directory.join(file))?).ok_or_else(malformed)?,
                ),
                None => arguments.push(word),
            }
        }
        Ok((executable, arguments))
    }

    fn unit(
        &self,
        headers: &[Header],
        ignored: &[String],
        remarks: &mut Remarks,
    ) -> Result<Unit, String> {
        if !self.file.exists() || !self.directory.exists() {
            return Err(format!(
                "the file or its build directory does not exist; build the project, or {REGENERATE}"
            ));
        }
        let (executable, arguments) = self.command()?;
        let mut arguments = precompiled::with_sources(&arguments, &self.directory, headers);
        for flag in arguments.extract_if(.., |flag| ignored.contains(flag)) {
            remarks.assumptions.insert(format!("the program behaves the same without {flag}"));
        }
        remarks.assumptions.extend(flags::about_optimisation(&arguments));
        let mut compiler = Compiler::default();
        flags::interpret(&mut compiler, &arguments, &self.directory).map_err(|flag| {
            format!(
                "{flag} is not supported and may change the meaning of the program; if it does \
                 not, pass --ignore-flag={flag}"
            )
        })?;
        compiler.executable = Some(match executable.contains('/') {
            true => self.directory.join(executable).display().to_string(),
            false => executable,
        });
        Ok(Unit { path: resolve(&self.file), compiler })
    }
}
