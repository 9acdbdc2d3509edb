// SPDX-License-Identifier: Apache-2.0
//! One version of the program before it is analysed: its lines of code, and the name under which its results are kept.

use std::collections::{BTreeMap, HashMap};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::OnceLock;

use c_load::{Input, users_files};
use cfa::LineTable;
use itertools::Itertools;
use plain_text::{from_os, to_path};
use report::Listing;
use report::reviewed::KEYWORD;
use verifier::Config;

use crate::cache::relocatable;
use crate::request::Request;

/// The code of a program, as the user wrote it.
#[derive(Clone, Default)]
pub(crate) struct Code {
    pub(crate) listing: Listing,
    /// The text of the files with a review, whose comments matter.
    reviewed: Vec<String>,
    bodies: OnceLock<BTreeMap<usize, String>>,
}

impl Code {
    /// Reads the files of `input` other than the system's headers. They are named relative to the working directory.
    pub(crate) fn of(input: &Input) -> Self {
        let mut code = Self::default();
        let here = std::env::current_dir().unwrap_or_default();
        let mut add = |spelling: &str, text: &str| {
            let real = to_path(spelling).canonicalize().ok();
            let relative = real.and_then(|path| pathdiff::diff_paths(path, &here));
            let name = relative.map_or(spelling.into(), from_os);
            code.listing.add_file(spelling, &name, &without_absolute_paths(text));
            code.reviewed.extend(text.contains(KEYWORD).then(|| text.to_owned()));
        };
        if !input.options.line_markers {
            input.sources.iter().for_each(|source| add(&source.name, &source.text));
            return code;
        }
        let units = input.sources.iter().map(|source| source.name.clone());
        let included = input.sources.iter().flat_map(|source| users_files(&source.text));
        for spelling in units.chain(included).unique() {
            if to_path(&spelling).is_file()
                && let Ok(text) = c_build::read(&to_path(&spelling))
            {
                add(&spelling, &text);
            }
        }
        code
    }

    /// The names of the files.
    pub(crate) fn files(&self) -> Vec<String> {
        self.listing.files().map(String::from).sorted().dedup().collect()
    }

    /// The rows in the heads and bodies of the functions that the compiler sees, whether or not the program calls them. Each has
    /// the name of its function.
    pub(crate) fn bodies(&self, input: &Input) -> &BTreeMap<usize, String> {
        self.bodies.get_or_init(|| {
            let mut rows = BTreeMap::new();
            for source in &input.sources {
                let table = LineTable::new(&source.text, input.options.line_markers);
                let is_same_line = |&(one, _): &(usize, _), &(other, _): &(usize, _)| {
                    !source.text[one..other].contains('\n')
                };
                for tokens in c_build::tokens_of_functions(&source.text).chunk_by(is_same_line) {
                    let (offset, name) = tokens[0];
                    let (file, number, _) = table.place(offset as u32);
                    if let Some(row) =
                        self.listing.row_of_line(file.unwrap_or(&source.name), number)
                    {
                        rows.entry(row).or_insert_with(|| name.to_owned());
                    }
                }
            }
            rows
        })
    }

    /// A digest of all that decides the checks of the program, apart from the names of files, the spacing and
    /// the comments. `settings` are the options of the analysis, and `restore` makes the paths in a text those of the
    /// work tree.
    pub(crate) fn digest(
        &self,
        input: &Input,
        settings: &str,
        restore: impl Fn(&str) -> String,
    ) -> String {
        let expanded = input.sources.iter().map(|source| {
            let lines = source.text.lines().map(str::trim);
            restore(&lines.filter(|line| !line.is_empty() && !is_marker(line)).join("\n"))
        });
        let written = self.listing.lines.iter().map(|line| &line.text).join("\n");
        project::digest(
            expanded.chain([written, restore(settings)]).chain(self.reviewed.iter().cloned()),
        )
    }

    /// For each row, a hash of what the preprocessor has made of the line. It shows the edit of a macro at its uses.
    pub(crate) fn expansions(
        &self,
        input: &Input,
        restore: impl Fn(&str) -> String,
    ) -> HashMap<usize, u64> {
        let mut hashes = HashMap::new();
        for source in &input.sources {
            let table = LineTable::new(&source.text, input.options.line_markers);
            let (mut of_source, mut offset) = (HashMap::<usize, DefaultHasher>::new(), 0);
            for line in source.text.split_inclusive('\n') {
                let (file, number, _) = table.place(offset as u32);
                offset += line.len();
                if let Some(row) = self.listing.row_of_line(file.unwrap_or(&source.name), number)
                    && !is_marker(line)
                {
                    // `__LINE__` changes with each edit above it.
                    let text = restore(line).replace(&number.to_string(), "");
                    text.split_whitespace()
                        .for_each(|word| word.hash(of_source.entry(row).or_default()));
                }
            }
            hashes.extend(of_source.into_iter().map(|(row, hasher)| (row, hasher.finish())));
        }
        hashes
    }
}

/// A `text` whose directives lack the folders of absolute paths, which differ between the copies of a generated file.
fn without_absolute_paths(text: &str) -> String {
    let shortened = |line: &str| match (line.split_once("\"/"), line.rsplit_once('/')) {
        (Some((before, _)), Some((_, name)))
            if baseline::names_file(line) && name.trim_end().ends_with('"') =>
        {
            format!("{before}\"{name}")
        }
        _ => line.to_owned(),
    };
    text.split_inclusive('\n').map(shortened).collect()
}

pub(crate) fn is_marker(line: &str) -> bool {
    line.strip_prefix("# ").is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_digit()))
}

/// The options of an analysis, without its files and its limits.
pub(crate) fn settings(request: &Request, input: &Input, config: &Config) -> String {
    let Input { options, property, contracts, substitutions, .. } = input;
    let options = cfa::Options { cores: 0, ..options.clone() };
    let (memory, time_cpu, steps, change_steps) = Default::default();
    let config = Config { memory, time_cpu, steps, change_steps, cores: 0, ..config.clone() };
    relocatable(&(
        options,
        property,
        contracts,
        substitutions,
        config.values(),
        request.max_len,
        request.max_depth,
    ))
}
