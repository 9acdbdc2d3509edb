// SPDX-License-Identifier: Apache-2.0
//! Finds the files that `#line` directives name.
//!
//! A generator such as bison writes `#line 31 "../../bc/bc.y"`, with a path from the directory in
//! which it ran, perhaps on another machine. The preprocessor copies that path to its line markers.
//! Here it is replaced by a path from the working directory, so that every report can show the line.

use std::collections::HashMap;
use std::ops::Range;
use std::path::{Path, PathBuf};

use plain_text::{c_string, from_c_string, from_os, to_path};

use crate::paths::resolve;
use crate::read;

/// A line marker, such as `# 12 "a.c" 2`.
struct Marker<'t> {
    name: &'t str,
    /// The byte range of the file name within the marker's line.
    bytes: Range<usize>,
    flags: &'t str,
}

impl<'t> Marker<'t> {
    fn parse(line: &'t str) -> Option<Self> {
        let rest = line.strip_prefix("# ")?.trim_start_matches(|c: char| c.is_ascii_digit());
        let start = line.len() - rest.strip_prefix(" \"")?.len();
        let end = start + line[start..].rfind('"')?;
        Some(Self { name: &line[start..end], bytes: start..end, flags: &line[end + 1..] })
    }
}

/// The output of the preprocessor with the paths of `#line` resolved. `directory` is that in which
/// the build compiles the file. A path for which no file is found is kept.
pub(crate) fn resolve_paths(text: String, directory: &Path) -> String {
    // The files that the preprocessor is reading, the innermost last.
    let mut open = Vec::<&str>::new();
    let mut resolved = HashMap::new();
    let (mut result, mut copied, mut offset) = (String::new(), 0, 0);
    for line in text.split_inclusive('\n') {
        let start = offset;
        offset += line.len();
        let Some(Marker { name, bytes, flags }) = Marker::parse(line) else { continue };
        if open.is_empty() || flags.starts_with(" 1") {
            open.push(name);
        } else if flags.starts_with(" 2") && open.len() > 1 {
            open.pop();
        }
        let file = open[open.len() - 1];
        if name == file || ["<built-in>", "<command-line>", "<command line>"].contains(&name) {
            continue;
        }
        let found = resolved.entry((file, name)).or_insert_with(|| find(name, file, directory));
        if let Some(path) = found {
            result.extend([&text[copied..start + bytes.start], path.as_str()]);
            copied = start + bytes.end;
        }
    }
    if copied == 0 {
        return text;
    }
    result + &text[copied..]
}

/// Finds the file that a `#line` directive in the `generated` file, such as a parser made by yacc,
/// means by `name`. `directory` is where the build compiles. Returns `None` if `name` is to stay
/// unchanged. Both names and the result are spelt as in a line marker.
fn find(name: &str, generated: &str, directory: &Path) -> Option<String> {
    let generated_path = unescaped(generated);
    let (path, beside) = (unescaped(name), generated_path.parent()?);
    if directory.as_os_str().is_empty() && path.is_file() {
        return None;
    }
    // If the generator ran elsewhere, only the end of the path is still true.
    let parts = Vec::from_iter(path.components());
    let endings = (0..parts.len()).map(|first| beside.join(PathBuf::from_iter(&parts[first..])));
    let mut places = std::iter::once(directory.join(&path)).chain(endings);
    let found = places.find(|place| place.is_file()).map(|place| resolve(&place));
    match found {
        Some(found) if found != resolve(&generated_path) => {
            let literal = c_string(&from_os(found));
            Some(literal[1..literal.len() - 1].into())
        }
        Some(_) => Some(generated.into()),
        None => names_itself(&generated_path, name).then(|| generated.into()),
    }
}

/// Whether `file` has `#line` directives with this `name`, and each states the true number of the
/// next line. That is how a generator returns to its own output, which may have been renamed since,
/// as `y.tab.c` is.
fn names_itself(file: &Path, name: &str) -> bool {
    let (text, quoted) = (read(file).unwrap_or_default(), format!("\"{name}\""));
    let (mut count, mut true_ones) = (0, 0);
    for (next_line, line) in (2usize..).zip(text.lines()) {
        let Some(directive) = line.trim_start().strip_prefix('#') else { continue };
        let directive = directive.trim_start().trim_start_matches("line").trim_start();
        if let Some((number, rest)) = directive.split_once(' ')
            && let Ok(number) = number.parse::<usize>()
            && rest.trim_start().starts_with(&quoted)
        {
            count += 1;
            true_ones += usize::from(number == next_line);
        }
    }
    // A line of a grammar may have the same number by chance, so all must agree.
    count > 0 && true_ones == count
}

fn unescaped(name: &str) -> PathBuf {
    to_path(from_c_string(name))
}
