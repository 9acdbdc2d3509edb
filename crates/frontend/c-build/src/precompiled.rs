// SPDX-License-Identifier: Apache-2.0
//! Precompiled headers in compilation databases. They need not be built: their sources are included
//! in their place.

use std::path::{Path, PathBuf};

use plain_text::{from_os, to_path};

/// A header that the build precompiles.
pub(crate) struct Header {
    source: PathBuf,
    output: PathBuf,
}

impl Header {
    /// The header that a command precompiles, if it does.
    pub(crate) fn built_by(arguments: &[String], directory: &Path, file: &Path) -> Option<Self> {
        let named = values_of("-o", arguments).last().map(|output| directory.join(to_path(output)));
        let is_header = file.extension().is_some_and(|ending| ending == "h")
            || values_of("-x", arguments).any(|language| language == "c-header");
        let output = named.unwrap_or_else(|| file.with_added_extension("gch"));
        is_header.then(|| Header { source: file.into(), output: normalised(&output) })
    }
}

/// The values of an option, which are attached or follow.
pub(crate) fn values_of<'w>(option: &str, words: &'w [String]) -> impl Iterator<Item = &'w str> {
    words.iter().enumerate().filter_map(move |(at, word)| match word.strip_prefix(option)? {
        "" => words.get(at + 1).map(String::as_str),
        attached => Some(attached),
    })
}

/// The canonical path of a file that need not exist.
fn normalised(path: &Path) -> PathBuf {
    match (path.parent().map(Path::canonicalize), path.file_name()) {
        (Some(Ok(parent)), Some(name)) => parent.join(name),
        _ => path.into(),
    }
}

/// Rewrites the `arguments` of a command so that each use of a precompiled header in `all` becomes
/// `-include` of the header's source. An option whose header has no known source is kept.
pub(crate) fn with_sources(arguments: &[String], directory: &Path, all: &[Header]) -> Vec<String> {
    let source_of = |output: PathBuf| {
        let output = normalised(&output);
        all.iter().find(|header| header.output == output).map(|header| header.source.clone())
    };
    let mut words = Vec::new();
    let mut rest = arguments;
    while let [first, others @ ..] = rest {
        rest = match (first.as_str(), others) {
            ("-Xclang", [option, wrapper, value, others @ ..])
                if matches!(option.as_str(), "-include" | "-include-pch")
                    && wrapper == "-Xclang" =>
            {
                words.extend([option.clone(), value.clone()]);
                others
            }
            ("-Xclang", [option, others @ ..]) if option == "-fno-pch-timestamp" => others,
            _ => {
                words.push(first.clone());
                others
            }
        };
    }
    for at in 1..words.len() {
        let named = directory.join(to_path(&words[at]));
        let source = match words[at - 1].as_str() {
            "-include-pch" => source_of(named.clone())
                .or_else(|| Some(named.with_extension("")).filter(|beside| beside.is_file())),
            // gcc looks for the precompiled header wherever it looks for the header.
            "-include" if !named.exists() => {
                let searched = std::iter::once("").chain(values_of("-I", arguments));
                let mut outputs = searched.map(|within| {
                    directory.join(to_path(within)).join(to_path(words[at].clone() + ".gch"))
                });
                outputs.find_map(source_of)
            }
            _ => None,
        };
        if let Some(source) = source {
            (words[at - 1], words[at]) = ("-include".into(), from_os(source));
        }
    }
    words
}
