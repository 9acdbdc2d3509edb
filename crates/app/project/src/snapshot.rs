// SPDX-License-Identifier: Apache-2.0
//! Results that stay valid while no file changes, after the direct mode of ccache.
//!
//! Unlike there, a snapshot also covers the absence of files, so a header that newly shadows another
//! is noticed. Files are compared by content, and programs by size and time of modification.

use std::collections::HashMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::{Duration, SystemTime};

use plain_text::to_path;
use serde::{Deserialize, Serialize};

use crate::cache::digest;
use crate::description::Dependencies;

/// The assumed resolution of file timestamps that have fractions of a second. `COARSE_TICK` applies
/// to the others.
const FINE_TICK: Duration = Duration::from_millis(20);
const COARSE_TICK: Duration = Duration::from_secs(2);

/// The predefined macros that expand to a date or a time. A file that uses one cannot be cached by
/// its contents.
const CLOCK_MACROS: [&str; 3] = ["__DATE__", "__TIME__", "__TIMESTAMP__"];

/// Whether an option of the preprocessor may define a macro that reads the clock or tests for a file.
pub fn has_hidden_input(option: &str) -> bool {
    CLOCK_MACROS.iter().chain(&["__has_include", "__has_embed"]).any(|name| option.contains(name))
}

/// Whether a text may have `#pragma once`.
fn has_pragma_once(text: &str) -> bool {
    text.contains("once")
        && text.lines().any(|line| line.contains("ragma") && line.contains("once"))
}

/// The digests of files, each of which is read once. An absent file has the empty digest.
#[derive(Default)]
pub struct Digests(Mutex<HashMap<PathBuf, String>>);

impl Digests {
    fn of(&self, path: &Path) -> String {
        let mut known = self.0.lock().expect("hashing does not panic");
        if let Some(found) = known.get(path) {
            return found.clone();
        }
        let found = fs::read(path).map(|bytes| {
            // gcc takes two such files for one if they have the same contents and the same time.
            let has_identity = has_pragma_once(&String::from_utf8_lossy(&bytes));
            let time =
                fs::metadata(path).ok().filter(|_| has_identity).map(|status| status.mtime());
            format!("{} {time:?}", report::witness::file_hash(&bytes))
        });
        known.entry(path.into()).or_insert(found.unwrap_or_default()).clone()
    }
}

/// The dependencies of a command with a digest of their state, by which a cached result is later
/// recognised as current or outdated.
#[derive(Serialize, Deserialize)]
pub(crate) struct Snapshot {
    pub(crate) dependencies: Dependencies,
    digest: String,
}

impl Snapshot {
    /// Records the state of the `dependencies` of a command that began at `start` in `directory`.
    /// `None` if a file is missing or may have changed since `start`.
    pub(crate) fn take(
        dependencies: Dependencies,
        directory: &Path,
        start: SystemTime,
    ) -> Option<Self> {
        let digest = dependencies.digest(directory, &Digests::default());
        let is_settled = |path: PathBuf| {
            change_time(&path).is_none_or(|(time, resolution)| time + resolution < start)
        };
        let programs = dependencies.programs.iter().map(|path| directory.join(to_path(path)));
        let is_valid = dependencies.paths(directory).chain(programs).all(is_settled)
            && dependencies.files.iter().all(|file| directory.join(to_path(file)).is_file());
        is_valid.then_some(Self { dependencies, digest })
    }

    pub(crate) fn is_current(&self, directory: &Path, digests: &Digests) -> bool {
        self.dependencies.digest(directory, digests) == self.digest
    }
}

/// When a file was last changed, and the resolution of that time.
pub(crate) fn change_time(path: &Path) -> Option<(SystemTime, Duration)> {
    let status = fs::metadata(path).ok().filter(fs::Metadata::is_file)?;
    let time = Duration::new(status.ctime().try_into().ok()?, status.ctime_nsec().try_into().ok()?);
    let resolution = if time.subsec_nanos() == 0 { COARSE_TICK } else { FINE_TICK };
    Some((SystemTime::UNIX_EPOCH + time, resolution))
}

impl Dependencies {
    fn paths(&self, directory: &Path) -> impl Iterator<Item = PathBuf> {
        let searched = self.directories.iter().flat_map(move |searched| {
            let searched = directory.join(to_path(searched));
            self.headers.iter().map(move |header| searched.join(to_path(header)))
        });
        self.files
            .iter()
            .chain(&self.candidates)
            .map(|path| directory.join(to_path(path)))
            .chain(searched)
    }

    fn digest(&self, directory: &Path, digests: &Digests) -> String {
        let stamp = |path: &String| {
            let status = fs::metadata(directory.join(to_path(path)));
            format!(
                "{:?}",
                status.ok().map(|status| (status.len(), status.mtime(), status.mtime_nsec()))
            )
        };
        let files = self.paths(directory).map(|path| digests.of(&path));
        digest(files.chain(self.programs.iter().map(stamp)))
    }

    /// Adds the headers that the preprocessor may have looked for while reading the files. Returns
    /// `None` if its output may depend on anything else.
    pub fn with_headers(mut self, directory: &Path) -> Option<Self> {
        let (mut has_computed_include, mut has_once) = (false, false);
        for file in &self.files {
            let text = spliced(&file_io::read_text(&directory.join(to_path(file))).ok()?);
            if CLOCK_MACROS.iter().any(|name| text.contains(name)) {
                return None;
            }
            has_once |= has_pragma_once(&text);
            let parent = Path::new(file).parent()?;
            // What looks like a comment may be a part of a literal, so both readings count.
            let uncommented = without_comments(&text);
            let lines = text.lines().chain(uncommented.lines());
            for reference in lines.filter(|line| line.contains('#')).flat_map(references) {
                match reference {
                    Reference::Angled(name) => _ = self.headers.insert(name.into()),
                    Reference::Quoted(name) => {
                        self.headers.insert(name.into());
                        self.candidates.insert(parent.join(name).to_str()?.into());
                    }
                    Reference::ComputedInclude => {
                        has_computed_include = true;
                        self.directories.insert(parent.to_str()?.into());
                    }
                    Reference::Unknown => return None,
                }
            }
        }
        // A file that is skipped leaves no line marker, so its name would not be known.
        if has_computed_include && has_once {
            return None;
        }
        // These include the names that macros or options have given.
        for (file, searched) in
            self.files.iter().flat_map(|file| self.directories.iter().map(move |it| (file, it)))
        {
            if let Some(name) =
                Path::new(file).strip_prefix(searched).ok().filter(|it| it.is_relative())
            {
                self.headers.insert(name.to_str()?.into());
            }
        }
        Some(self)
    }
}

/// A text after the first two phases of translation (C17 5.1.1.2), with `#` for its other spellings.
fn spliced(text: &str) -> String {
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    let text = text.replace("??=", "#").replace("??/", "\\");
    let mut result = String::new();
    for line in text.split_inclusive('\n') {
        // gcc also accepts blanks after the backslash.
        result += line.trim_end().strip_suffix('\\').unwrap_or(line);
    }
    result.replace("%:", "#")
}

/// A text with a blank for each `/* */` that starts in a directive or at the start of a line.
fn without_comments(text: &str) -> String {
    let (mut result, mut rest) = (String::new(), text);
    while let Some((before, after)) = rest.split_once("/*") {
        result += before;
        let line = result.rsplit('\n').next().unwrap_or_default().trim_start();
        let is_relevant = line.is_empty() || line.starts_with('#') && !line.contains(['"', '\'']);
        match after.split_once("*/").filter(|_| is_relevant) {
            Some((_, after)) => (result, rest) = (result + " ", after),
            None => (result, rest) = (result + "/*", after),
        }
    }
    result + rest
}

/// How a directive names a file.
#[derive(PartialEq, Eq, Debug)]
enum Reference<'t> {
    Angled(&'t str),
    Quoted(&'t str),
    /// An `#include` of a macro. Its file shows in the line markers.
    ComputedInclude,
    /// A macro names a file that is tested for or embedded, which leaves no line marker.
    Unknown,
}

/// The files that a line may name.
fn references(line: &str) -> Vec<Reference<'_>> {
    fn literal(text: &str) -> Option<Reference<'_>> {
        match text.trim_start().split_at_checked(1)? {
            ("<", rest) => Some(Reference::Angled(rest.split_once('>')?.0)),
            ("\"", rest) => Some(Reference::Quoted(rest.split_once('"')?.0)),
            _ => None,
        }
    }
    let directive = line.trim_start().strip_prefix('#').unwrap_or_default().trim_start();
    let (name, operand) = directive.split_at(
        directive.find(|c: char| c != '_' && !c.is_alphabetic()).unwrap_or(directive.len()),
    );
    let mut found = match name {
        "include" | "include_next" | "import" => {
            vec![literal(operand).unwrap_or(Reference::ComputedInclude)]
        }
        "embed" => vec![literal(operand).unwrap_or(Reference::Unknown)],
        // The fallback for compilers that lack the operator.
        "define" if operand.trim_start().starts_with("__has_") => return Vec::new(),
        // A condition has no use for a string but to test for a file, however it spells the operator.
        "if" | "elif" if !line.contains("__has_include") => {
            operand.split('"').skip(1).step_by(2).map(Reference::Quoted).collect()
        }
        _ => Vec::new(),
    };
    if !line.contains("__has_") {
        return found;
    }
    for operator in ["__has_include", "__has_embed"] {
        // A macro for the bare operator hides its operands.
        if line.contains("define")
            && line.trim_end().trim_end_matches("_next").ends_with(operator)
            && !line.contains("defined")
        {
            found.push(Reference::Unknown);
        }
        let operands = line.split(operator).skip(1);
        let operands =
            operands.filter_map(|it| it.trim_start_matches("_next").trim_start().strip_prefix('('));
        found.extend(operands.map(|it| literal(it).unwrap_or(Reference::Unknown)));
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directives_name_files() {
        assert_eq!(references(" # include<a/b.h>"), [Reference::Angled("a/b.h")]);
        assert_eq!(references("#include NAME"), [Reference::ComputedInclude]);
        assert_eq!(
            references("#if defined __has_include && __has_include (\"c.h\")"),
            [Reference::Quoted("c.h")]
        );
        assert_eq!(references("#if JOIN(__has_, include)(\"d.h\")"), [Reference::Quoted("d.h")]);
        assert_eq!(references("#define HAS(x) __has_include(x)"), [Reference::Unknown]);
        assert_eq!(references("#define HAS __has_include"), [Reference::Unknown]);
        assert_eq!(references("#define __has_include(x) 0"), []);
    }

    #[test]
    fn comments_and_line_ends_hide_no_directive() {
        for text in [
            "/* settings */ #include \"a.h\"",
            "/* two\nlines */ # /**/ include /**/ \"a.h\"",
            "\u{feff}#include \"a.h\"",
            "#if __has_\\\r\ninclude(\"a.h\")",
            "char *all = \"/*\";\n/**/ %:include \"a.h\"",
        ] {
            let text = without_comments(&spliced(&file_io::text_of(text.as_bytes())));
            let found = Vec::from_iter(text.lines().flat_map(references));
            assert_eq!(found, [Reference::Quoted("a.h")], "{text}");
        }
    }

    #[test]
    fn edits_and_new_headers_are_noticed() {
        for (changed, is_noticed) in
            [("a.c", true), ("x.h", true), ("first/x.h", true), ("first/y.h", true), ("z.h", false)]
        {
            let root = tempfile::tempdir().unwrap();
            let root = root.path();
            for name in ["first", "second"] {
                fs::create_dir(root.join(name)).unwrap();
            }
            fs::write(root.join("a.c"), "#include \"x.h\"\n").unwrap();
            fs::write(root.join("second/x.h"), "#if __has_include(<y.h>)\n#endif\n").unwrap();
            let take = |start| {
                let dependencies = Dependencies {
                    files: ["a.c", "second/x.h"].map(String::from).into(),
                    directories: ["first", "second"].map(String::from).into(),
                    ..Dependencies::default()
                };
                Snapshot::take(dependencies.with_headers(root).unwrap(), root, start)
            };
            assert!(take(SystemTime::UNIX_EPOCH).is_none());
            let snapshot = take(SystemTime::now() + 2 * COARSE_TICK).unwrap();
            fs::write(root.join(changed), "").unwrap();
            assert_eq!(snapshot.is_current(root, &Digests::default()), !is_noticed, "{changed}");
        }
    }
}
