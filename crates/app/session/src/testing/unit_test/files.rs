// SPDX-License-Identifier: Apache-2.0
//! Which files of a program belong to a unit test, by their customary names.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use baseline::has_word;
use c_harness::Trees;
use c_load::{system_headers, users_files};
use cfa::{LineTable, Span};
use plain_text::to_path;

use crate::version::is_marker;

/// The words in the path of a test, besides those that start with `test`.
const TESTS: [&str; 8] =
    ["regress", "runtest", "runtests", "selftest", "spec", "specs", "unittest", "unittests"];
/// The names of testing frameworks have one of these words, or contain `test` or `unit`.
const FRAMEWORKS: [&str; 5] = ["check", "clar", "cmocka", "cmockery", "tap"];
/// The program is a test if the unit with `main` has one of these names of Check, cmocka, Unity and greatest.
pub(super) const RUNNERS: [&str; 4] =
    ["srunner_run_all", "_cmocka_run_group_tests", "UnityBegin", "greatest_info"];
/// The words in the path of a header that the users of a library do not include.
const PRIVATE: [&str; 4] = ["impl", "internal", "priv", "private"];

/// What a file is to a unit test.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Part {
    /// The test, its helpers or its framework.
    Test,
    /// A header of the system.
    System,
    /// A header of the library.
    Header,
    PrivateHeader,
    /// Another file of the library.
    Source,
}

/// The text between two line markers.
pub(super) struct Region {
    pub(super) span: Span,
    /// The name of its file.
    pub(super) file: Rc<str>,
    pub(super) part: Part,
}

impl Part {
    pub(super) fn is_library(self) -> bool {
        !matches!(self, Self::Test | Self::System)
    }
}

/// The regions of all units in ascending order, if the `program` is a test. Unless `is_test` tells that, it is guessed.
pub(super) fn regions(program: Trees<'_>, is_test: Option<bool>) -> Vec<Region> {
    let has_main = |unit: &usize| c_harness::defines(&program.asts[*unit..=*unit], "main");
    let Some(main) = (0..program.sources.len()).find(has_main).map(|unit| &program.sources[unit])
    else {
        return Vec::new();
    };
    let mentions_runner = RUNNERS.iter().any(|name| main.text.contains(name));
    let is_test = is_test.or(mentions_runner.then_some(true));
    if is_test == Some(false) || is_test.is_none() && !is_named_like_test(&absolute(&main.name)) {
        return Vec::new();
    }
    let files =
        program.sources.iter().flat_map(|it| users_files(&it.text).chain([it.name.clone()]));
    let paths = BTreeMap::from_iter(
        BTreeSet::from_iter(files).into_iter().map(|it| (it.clone(), absolute(&it))),
    );
    // The folder of the whole project says nothing about its parts.
    let main_path = &paths[&main.name];
    let is_root =
        |folder: &&Path| paths.values().filter(|it| it.is_file()).all(|it| it.starts_with(folder));
    let root = main_path.ancestors().skip(1).find(is_root).unwrap_or(Path::new(""));
    let within = |path: &Path| path.strip_prefix(root).unwrap_or(path).to_owned();
    if is_test.is_none() && !is_named_like_test(&within(main_path)) {
        return Vec::new();
    }
    let parts = BTreeMap::from_iter(paths.iter().map(|(name, path)| {
        (&**name, if path == main_path { Part::Test } else { part_of(&within(path)) })
    }));
    let mut regions = Vec::new();
    for (unit, source) in (0..).zip(program.sources) {
        let table = LineTable::new(&source.text, program.options.line_markers);
        let system = BTreeSet::from_iter(system_headers(&source.text));
        let mut offset = 0;
        for line in source.text.split_inclusive('\n') {
            let span = Span { file: unit, start: offset, end: offset + line.len() as u32 };
            offset = span.end;
            let is_first = span.start == 0;
            let file = (is_first || is_marker(line)).then(|| {
                table.place(if is_marker(line) { span.end } else { 0 }).0.unwrap_or(&source.name)
            });
            match (file, regions.last_mut()) {
                (Some(file), last)
                    if is_first
                        || last.as_ref().is_none_or(|it: &&mut Region| *it.file != *file) =>
                {
                    let part = parts.get(file).filter(|_| !system.contains(file)).copied();
                    regions.push(Region {
                        span,
                        file: file.into(),
                        part: part.unwrap_or(Part::System),
                    });
                }
                (_, Some(last)) => last.span.end = span.end,
                (_, None) => {}
            }
        }
    }
    regions
}

fn absolute(name: &str) -> PathBuf {
    let path = to_path(name);
    path.canonicalize().or_else(|_| std::path::absolute(&path)).unwrap_or(path)
}

fn is_named_like_test(path: &Path) -> bool {
    let name = path.to_string_lossy().to_lowercase();
    name.split(|it: char| !it.is_ascii_alphabetic())
        .any(|word| word.starts_with("test") || TESTS.contains(&word))
        || path.parent().is_some_and(|folder| folder.iter().any(|it| it == "t"))
}

/// The part of a file whose `path` is relative to the root of the project.
fn part_of(path: &Path) -> Part {
    let stem = path.file_stem().unwrap_or_default().to_string_lossy().to_lowercase();
    let has_unit = stem.ends_with("unit") || stem.starts_with("unity");
    if is_named_like_test(path) || stem.contains("test") || has_unit || FRAMEWORKS.contains(&&*stem)
    {
        Part::Test
    } else if path.extension().is_none_or(|it| it != "h") {
        Part::Source
    } else if has_word(path.as_os_str(), &PRIVATE) {
        Part::PrivateHeader
    } else {
        Part::Header
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn helpers_and_frameworks_belong_to_the_test() {
        for name in
            ["tests/util.c", "t/basic.c", "testc.c", "vendor/unity.c", "greatest.h", "minunit.h"]
        {
            assert!(part_of(name.as_ref()) == Part::Test, "{name}");
        }
        assert!(part_of("src/units.c".as_ref()) == Part::Source);
        assert!(part_of("include/parser.h".as_ref()) == Part::Header);
        assert!(part_of("src/internal/stack.h".as_ref()) == Part::PrivateHeader);
        assert!(!is_named_like_test("contest.c".as_ref()));
    }
}
