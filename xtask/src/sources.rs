// SPDX-License-Identifier: Apache-2.0
//! Source lints: file headers, and no I/O or clocks in analysis crates, and one place for each kind of I/O.

use std::path::{Path, PathBuf};

use crate::Finding;
use crate::system;

const LICENCE: &str = "// SPDX-License-Identifier: Apache-2.0";

/// Crates that may perform I/O.
const IO_CRATES: &[&str] = &[
    "file-io",
    "subprocess",
    "baseline",
    "build-system",
    "c-build",
    "test-case",
    "confined-libs",
    "test-recorder",
    "lsp",
    "report",
    "verifier",
    "c-load",
    "native-run",
    "session",
    "cli",
    "cluster",
    "project",
    "project-setup",
    "bench-harness",
    "random-tests",
    "xtask",
];

/// Names that indicate I/O, and are therefore forbidden in all crates other than `IO_CRATES`.
const IO_NAMES: &[&str] = &[
    "print!",
    "println!",
    "eprint!",
    "eprintln!",
    "dbg!",
    "std::fs",
    "std::env",
    "std::process",
    "File::open",
    "stdout()",
    "stderr()",
    "SystemTime",
    "Instant",
];

/// Pairs of a file and a name from `IO_NAMES` that the file may use nevertheless. A comment gives
/// the reason for each.
const EXCEPTIONS: &[(&str, &str)] = &[
    // The switch of the assertions.
    ("crates/base/test-assertions/src/lib.rs", "std::env"),
    // The timing decorator.
    ("crates/solvers/smt/src/solver/timed.rs", "Instant"),
];

/// Operations that only one crate may perform, each with that crate and with the exempt files.
const PLUMBING: &[(&[&str], &str, &[&str])] = &[
    (&["print!", "println!", "eprint!", "eprintln!"], "file-io", &[]),
    (
        &["fs::read_to_string"],
        "file-io",
        // These read `/proc` and `/sys`.
        &[
            "bench-harness/src/cgroup.rs",
            "bench-harness/src/sys.rs",
            "crates/app/session/src/memory.rs",
            "crates/app/native-run/src/sanitizer_build.rs",
            "crates/app/verifier/src/resources.rs",
        ],
    ),
    (
        &["fs::write", "File::create"],
        "file-io",
        // These write to control groups, or into a folder that has just been created for them.
        &[
            "bench-harness/src/cgroup.rs",
            "bench-harness/src/configuration.rs",
            "bench-harness/src/experiment/tasks.rs",
            "bench-harness/src/tool.rs",
            "crates/app/native-run/src/process.rs",
            "crates/app/session/src/testing/outputs.rs",
            "crates/fuzz/confined-libs/src/libraries.rs",
            "crates/fuzz/test-case/src/folder.rs",
            "crates/frontend/c-build/src/compiler.rs",
            "crates/app/baseline/src/checkout.rs",
            "crates/app/project-setup/src/trial.rs",
            "crates/app/project/src/runner.rs",
        ],
    ),
    (
        &[".spawn()", ".output()"],
        "subprocess",
        // These tie their processes to the life of this one in other ways.
        &[
            "bench-harness/src/sweeper.rs",
            "crates/fuzz/confined-libs/src/helper.rs",
            "crates/fuzz/test-recorder/src/ptrace.rs",
        ],
    ),
];

/// A source file.
#[derive(Debug)]
pub(crate) struct Source {
    /// The path of the file, relative to the workspace root.
    pub(crate) path: String,
    pub(crate) text: String,
}

impl Source {
    /// The crate in whose folder `src` the file lies.
    pub(crate) fn owner(&self) -> Option<&str> {
        let (folder, _) = self.path.split_once("/src/")?;
        folder.rsplit('/').next()
    }

    /// Whether the whole file belongs to tests.
    pub(crate) fn is_test(&self) -> bool {
        self.path.split(['/', '.']).any(|part| matches!(part, "tests" | "api_tests"))
    }
}

/// Reads all Rust files of the repository.
pub(crate) fn load(root: &Path) -> Result<Vec<Source>, String> {
    let mut files = Vec::new();
    let mut todo = vec![root.to_path_buf()];
    while let Some(folder) = todo.pop() {
        for path in system::list(&folder)? {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            if path.is_dir() {
                // Hidden and generated directories.
                let ignored = name.starts_with('.')
                    || name == "target"
                    || (folder == root && name == "third_party");
                if !ignored {
                    todo.push(path);
                }
            } else if name.ends_with(".rs") {
                files.push(read(root, path)?);
            }
        }
    }
    files.sort_by(|a, b| a.path.cmp(&b.path));
    Ok(files)
}

fn read(root: &Path, path: PathBuf) -> Result<Source, String> {
    let text = system::read(&path)?;
    Ok(Source { path: path.strip_prefix(root).unwrap_or(&path).display().to_string(), text })
}

pub(crate) fn check(files: &[Source]) -> Vec<Finding> {
    let of_file = |file| header(file).into_iter().chain(forbidden_io(file)).chain(debug_only(file));
    files.iter().flat_map(of_file).collect()
}

/// Reports checks that the tests would not run, since they use the release build.
fn debug_only(file: &Source) -> Option<Finding> {
    file.owner().filter(|owner| !["test-assertions", "xtask"].contains(owner))?;
    let index = file.text.lines().position(|line| line.contains("debug_assert"))?;
    let message = "the tests use the release build: use the crate test-assertions";
    Some(Finding::new(format!("{}:{}", file.path, index + 1), message))
}

fn header(file: &Source) -> Option<Finding> {
    let mut lines = file.text.lines();
    if lines.next() != Some(LICENCE) {
        return Some(Finding::new(&file.path, format!("the first line is not `{LICENCE}`")));
    }
    if !lines.next().unwrap_or_default().starts_with("//! ") {
        return Some(Finding::new(
            &file.path,
            "no `//!` comment in the second line says what the file is for",
        ));
    }
    None
}

fn forbidden_io(file: &Source) -> Vec<Finding> {
    let Some(owner) = file.owner() else { return Vec::new() };
    if owner == "xtask" || file.is_test() || file.path.starts_with("examples/") {
        return Vec::new();
    }
    let mut findings = Vec::new();
    for (number, line) in file.text.lines().enumerate() {
        // Inline tests come last and are exempt.
        if line == "#[cfg(test)]" {
            break;
        }
        let code = line.split("//").next().unwrap_or_default();
        if IO_CRATES.contains(&owner) {
            let applies = |(_, by, exempt): &&(_, &str, &[&str])| {
                *by != owner && !exempt.contains(&&*file.path)
            };
            for (words, by, _) in PLUMBING.iter().filter(applies) {
                for word in words.iter().filter(|word| contains_word(code, word)) {
                    let message = format!("use the crate {by} in place of `{word}`");
                    findings.push(Finding::new(format!("{}:{}", file.path, number + 1), message));
                }
            }
            continue;
        }
        for word in IO_NAMES.iter().filter(|word| contains_word(code, word)) {
            if !EXCEPTIONS.contains(&(file.path.as_str(), word)) {
                let message = format!("`{word}` is an I/O operation and not allowed in {owner}");
                findings.push(Finding::new(format!("{}:{}", file.path, number + 1), message));
            }
        }
    }
    findings
}

/// Whether `word` occurs and is not part of a longer name.
fn contains_word(code: &str, word: &str) -> bool {
    let part_of_name = |c: char| c.is_alphanumeric() || c == '_';
    code.match_indices(word).any(|(start, _)| {
        let before = word.starts_with(part_of_name) && code[..start].ends_with(part_of_name);
        let after =
            word.ends_with(part_of_name) && code[start + word.len()..].starts_with(part_of_name);
        !before && !after
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn messages(path: &str, text: &str) -> Vec<String> {
        check(&[Source { path: path.into(), text: text.into() }])
            .iter()
            .map(Finding::to_string)
            .collect()
    }

    #[test]
    fn debug_assertions_are_refused() {
        let text = format!("{LICENCE}\n//! Does it.\ndebug_assert!(true);\n");
        let expected =
            "cfa/src/a.rs:3: the tests use the release build: use the crate test-assertions";
        assert_eq!(messages("cfa/src/a.rs", &text), [expected]);
    }

    #[test]
    fn headers() {
        assert!(messages("cfa/src/a.rs", &format!("{LICENCE}\n//! Does it.\n")).is_empty());
        assert_eq!(messages("cfa/src/a.rs", "//! Does it.\n").len(), 1);
        assert_eq!(
            messages("cfa/src/a.rs", &format!("{LICENCE}\n\nuse x;\n")),
            ["cfa/src/a.rs: no `//!` comment in the second line says what the file is for"]
        );
    }

    #[test]
    fn io_is_confined() {
        let file = |body: &str| format!("{LICENCE}\n//! Does it.\n{body}\n");
        assert_eq!(
            messages("crates/solvers/smt/src/a.rs", &file("let now = Instant::now();")),
            ["crates/solvers/smt/src/a.rs:3: `Instant` is an I/O operation and not allowed in smt"]
        );
        assert_eq!(messages("crates/solvers/smt/src/a.rs", &file("println!(\"x\");")).len(), 1);
        for allowed in
            ["// println!(x)", "let instantiate = Instantiate;", "#[cfg(test)]\nprintln!()"]
        {
            assert!(
                messages("crates/solvers/smt/src/a.rs", &file(allowed)).is_empty(),
                "{allowed}"
            );
        }
        assert!(
            messages("crates/solvers/smt/src/solver/timed.rs", &file("Instant::now()")).is_empty()
        );
        assert!(messages("cli/src/a.rs", &file("std::env::args_os()")).is_empty());
        assert!(messages("crates/base/file-io/src/a.rs", &file("println!()")).is_empty());
        for plumbing in ["println!()", "fs::write(path, text)", "command.output()"] {
            assert_eq!(messages("cli/src/a.rs", &file(plumbing)).len(), 1, "{plumbing}");
        }
        assert!(messages("crates/solvers/smt/tests/a.rs", &file("println!()")).is_empty());
        assert!(messages("crates/solvers/smt/src/term/tests.rs", &file("println!()")).is_empty());
    }
}
