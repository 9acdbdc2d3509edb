// SPDX-License-Identifier: Apache-2.0
//! How the tests of a built project are run.

use std::path::Path;
use std::process::{Command, Stdio};

use plain_text::from_os;

use crate::build::{Build, System};
use crate::products::files_below;
use crate::rules::{self, MAKEFILES};

/// The customary names of the target that runs the tests, and of their folder. The first that exists counts.
const TARGETS: [&str; 11] = [
    "check",
    "test",
    "tests",
    "regress",
    "regression",
    "run-tests",
    "run_tests",
    "runtests",
    "selftest",
    "testsuite",
    "unittest",
];

impl Build {
    /// The shell command that runs the tests of the built project, if it has one.
    pub fn test_command(&self) -> Option<String> {
        let directory = self.directory()?;
        match self.system {
            System::Meson => meson_command(directory),
            System::CMake => cmake_command(directory),
            System::Make => {
                // The database of a build in the tree may lie in any folder.
                let top = if has_makefile(directory) { directory } else { Path::new(".") };
                let folders = TARGETS.map(|name| top.join(name));
                make_command(top).or_else(|| folders.iter().find_map(|it| make_command(it)))
            }
            System::None => None,
        }
    }
}

fn quoted(path: &Path) -> Option<String> {
    let path = path.strip_prefix(".").ok().filter(|it| *it != Path::new("")).unwrap_or(path);
    Some(shlex::try_quote(&from_os(path)).ok()?.into_owned())
}

fn meson_command(directory: &Path) -> Option<String> {
    let list = |name: &str| -> Vec<serde_json::Value> {
        let text = file_io::read_text(&directory.join("meson-info").join(name));
        serde_json::from_str(&text.unwrap_or_default()).unwrap_or_default()
    };
    if !list("intro-tests.json").is_empty() {
        return Some(format!("meson test -C {}", quoted(directory)?));
    }
    let targets = list("intro-targets.json");
    let runs = |name: &&str| targets.iter().any(|it| it["type"] == "run" && it["name"] == *name);
    Some(format!("meson compile -C {} {}", quoted(directory)?, TARGETS.into_iter().find(runs)?))
}

fn cmake_command(directory: &Path) -> Option<String> {
    let files = files_below(directory);
    // A project may enable tests only in a folder.
    let lists = Vec::from_iter(files.iter().filter(|it| it.ends_with("CTestTestfile.cmake")));
    let has_test = |list: &Path| file_io::read_text(list).is_ok_and(|it| it.contains("add_test("));
    let top = lists.iter().min_by_key(|it| it.components().count());
    if let Some(top) = top.filter(|_| lists.iter().any(|it| has_test(it))) {
        return Some(format!("ctest --test-dir {}", quoted(top.parent()?)?));
    }
    let rules = ["Makefile", "build.ninja"].map(|name| rules::read(&directory.join(name)));
    let is_target = |name: &&str| {
        // `enable_testing` makes a target `test`, even if there is none.
        (*name != "test" || top.is_none())
            && rules.iter().flatten().any(|rule| rule.targets.iter().any(|it| it == name))
    };
    let Some(target) = TARGETS.into_iter().find(is_target) else {
        // Tests may also be listed in included scripts.
        return Some(format!("ctest --test-dir {}", quoted(top?.parent()?)?));
    };
    Some(format!("cmake --build {} --target {target}", quoted(directory)?))
}

fn has_makefile(directory: &Path) -> bool {
    MAKEFILES.iter().any(|name| directory.join(name).is_file())
}

fn make_command(directory: &Path) -> Option<String> {
    let has_target = |target: &&str| {
        let mut make = Command::new("make");
        make.args(["--dry-run", "--no-print-directory", target]).stdin(Stdio::null());
        // A directory named `test` is a target for which nothing is done.
        let is_idle = |output: &[u8]| output.starts_with(b"make: ") || output.starts_with(b"make[");
        subprocess::output(make.current_dir(directory).env("LC_ALL", "C"))
            .is_ok_and(|it| it.status.success() && !is_idle(&it.stdout))
    };
    let target = TARGETS.into_iter().filter(|_| has_makefile(directory)).find(has_target)?;
    if directory == Path::new(".") {
        return Some(format!("make {target}"));
    }
    Some(format!("make -C {} {target}", quoted(directory)?))
}
