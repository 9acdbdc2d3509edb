// SPDX-License-Identifier: Apache-2.0
//! What the files of a repository are for, by their customary names.

use std::ffi::OsStr;
use std::path::Path;

use itertools::Itertools;

/// The words in the path of a test or an example.
const AUXILIARY: [&str; 21] = [
    "bench",
    "benchmark",
    "benchmarks",
    "contrib",
    "demo",
    "demos",
    "doc",
    "docs",
    "example",
    "examples",
    "fuzz",
    "fuzzer",
    "fuzzing",
    "regress",
    "sample",
    "samples",
    "test",
    "tests",
    "testsuite",
    "unittest",
    "unittests",
];
/// The parts of the name of a file that describes a build, or from which a build generates code.
const BUILD: &str = "ac am bazel build cmake cmakelists configure gnumakefile gperf in \
    kconfig l m4 mak make makefile meson mk ninja proto re rl y";
/// The extensions of documents, and the names of those that tend to have none.
const DOCUMENTS: &str = "adoc authors changelog changes copying gif html install jpg license \
    man md news notice pdf png po pod readme rst svg texi thanks todo";

/// What a file is for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Role {
    /// A C file or a header.
    Code,
    /// A description of the build, or a template or a grammar from which it generates code.
    Build,
    /// Documentation, the data of tests, or the settings of git, of an editor or of a build server.
    Unbuilt,
    /// Anything else, such as a script or a table. A build may read it.
    Other,
}

impl Role {
    /// The role of a `file`, whose path is relative to the root of its repository.
    pub fn of(file: &Path) -> Self {
        let name = file.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
        let parts = Vec::from_iter(name.split('.'));
        match parts[..] {
            [_, .., "c" | "h"] => Self::Code,
            ["" | "cpa", ..] if name != ".config" && !name.ends_with("version") => Self::Unbuilt,
            _ if file.iter().any(|it| it == ".github" || it == ".cpa") => Self::Unbuilt,
            // The template of a manual page is no input of the compiler.
            _ if parts[1..].iter().any(|it| marks_document(it)) => Self::Unbuilt,
            [first, ..]
                if first == "meson_options"
                    || parts.iter().any(|it| BUILD.split(' ').contains(it)) =>
            {
                Self::Build
            }
            [first, ..] if DOCUMENTS.split(' ').contains(&first) => Self::Unbuilt,
            _ if file.parent().is_some_and(is_auxiliary) => Self::Unbuilt,
            _ => Self::Other,
        }
    }
}

/// Whether a `part` of a name is that of a document, or the section of a manual.
fn marks_document(part: &str) -> bool {
    DOCUMENTS.split(' ').contains(&part) || matches!(part.as_bytes(), [b'1'..=b'9'])
}

/// Whether a `file` is a document or a workflow. Unlike the data of tests, it is in no format that the verifier reads.
pub fn is_document(file: &Path) -> bool {
    let name = file.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
    Role::of(file) == Role::Unbuilt
        && (name.rsplit('.').next().is_some_and(marks_document)
            || file.starts_with(".github/workflows"))
}

/// Whether the path of a `file` in its repository suggests a test or an example.
pub fn is_auxiliary(file: &Path) -> bool {
    has_word(file.as_os_str(), &AUXILIARY)
}

/// Whether one of the runs of letters in a `name` is among the `words`, which are in lower case.
pub fn has_word(name: &OsStr, words: &[&str]) -> bool {
    let name = name.to_string_lossy().to_lowercase();
    name.split(|c: char| !c.is_ascii_alphabetic()).any(|word| words.contains(&word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn customary_names_have_their_roles() {
        for (role, names) in [
            (Role::Code, "src/a.c tests/check.h"),
            (Role::Build, "CMakeLists.txt config.h.in tests/Makefile.am html.y meson_options.txt"),
            (
                Role::Unbuilt,
                "README doc/a.txt man/a.1.in .gitignore .github/x.yml tests/a.json cpa.toml",
            ),
            (Role::Other, "VERSION .version sample_rates.txt tools/generate.py .config"),
        ] {
            names.split(' ').for_each(|name| assert_eq!(Role::of(name.as_ref()), role, "{name}"));
        }
    }
}
