// SPDX-License-Identifier: Apache-2.0
//! Runs the `console` blocks of Markdown files in a copy of a project in `examples`. Each command must
//! succeed or report a violation, and its output must contain the lines that follow it. Each
//! command has its own shell, but a plain `cd FOLDER` applies to all later commands.

use std::path::Path;
use std::process::Command;

// The sections of these pages run in different projects.
const CHECK_A_CHANGE: &str = include_str!("../../../docs/guides/check-a-change.md");
const CHECKS: &str = include_str!("../../../docs/reference/checks.md");
const PROVE_A_LIBRARY: &str = include_str!("../../../docs/guides/prove-a-library.md");

fn check(markdown: &str) {
    check_in("cmake", markdown);
}

/// The part of `page` from the heading `## TITLE` to the next heading of that level.
fn section<'a>(page: &'a str, title: &str) -> &'a str {
    let (_, rest) = page.split_once(&format!("\n## {title}\n")).expect("the page has this section");
    rest.split_once("\n## ").map_or(rest, |(text, _)| text)
}

fn check_in(project: &str, markdown: &str) {
    let directory = tempfile::tempdir().unwrap();
    let project = &format!("{}/../examples/{project}/.", env!("CARGO_MANIFEST_DIR"));
    assert!(
        Command::new("cp").args(["-R", project]).arg(directory.path()).status().unwrap().success()
    );
    let tools = Path::new(env!("CARGO_BIN_EXE_cpa-verify")).parent().unwrap();
    let path = format!("{}:{}", tools.display(), std::env::var("PATH").unwrap());
    let markdown = markdown.replace("\\\n", "");
    let blocks = markdown.split("```").filter_map(|block| block.strip_prefix("console"));
    let steps = Vec::from_iter(blocks.flat_map(|block| block.split("\n$ ").skip(1)));
    assert!(!steps.is_empty());
    let mut working_directory = directory.path().to_path_buf();
    for step in steps {
        let (command, expected) = step.split_once('\n').unwrap_or((step, ""));
        if let Some(folder) = command.strip_prefix("cd ").filter(|rest| !rest.contains(' ')) {
            working_directory.push(folder);
            assert!(working_directory.is_dir(), "$ {command}: no such folder");
            continue;
        }
        let mut shell = Command::new("sh");
        shell.args(["-c", command]).env("PATH", &path).current_dir(&working_directory);
        // Bear would send the messages between its own processes to a proxy.
        shell.env_remove("http_proxy").env_remove("https_proxy");
        let run = shell.output().unwrap();
        let output = String::from_utf8([run.stdout, run.stderr].concat()).unwrap();
        let matches = expected.lines().all(|line| output.contains(line));
        // `make` has an exit code of its own, and prints that of the failed command.
        let is_violation = run.status.code() == Some(10) || output.ends_with("] Error 10\n");
        let has_result = run.status.success() || is_violation;
        assert!(has_result && matches, "$ {step}\n\n{}:\n{output}", run.status);
    }
}

#[test]
fn the_readme() {
    // `--since` needs a commit, and CMake refuses a copy of a build that a reader has left behind.
    let checkout = "```console
$ rm -rf settings/build && git init --quiet . && git add .
$ git -c user.name=A -c user.email=a@example.org commit --quiet -m First
```
";
    // `./verify` would start a release build.
    let readme = include_str!("../../../README.md").replace("$ ./verify ", "$ cpa-verify ");
    check_in(".", &[checkout, readme.replace(" examples/", " ").as_str()].concat());
}

#[test]
fn the_guide_for_cmake() {
    let guide = section(PROVE_A_LIBRARY, "From a harness of your own");
    let harness = include_str!("../../../examples/cmake/proofs/parse.c");
    assert!(guide.contains(harness.split_once('\n').unwrap().1));
    check(guide);
}

#[test]
fn the_guide_without_a_harness() {
    let guide = section(PROVE_A_LIBRARY, "From a fuzz target or a function");
    let target = include_str!("../../../examples/cmake/proofs/fuzz.c");
    assert!(guide.contains(target.split_once('\n').unwrap().1));
    check(guide);
}

#[test]
fn the_guide_for_libraries() {
    check_in("library", section(PROVE_A_LIBRARY, "From a header"));
}

#[test]
fn libraries_and_their_headers() {
    check(include_str!("libraries.md"));
}

#[test]
fn the_guide_for_finding_bugs() {
    check_in("settings", include_str!("../../../docs/guides/find-bugs.md"));
}

#[test]
fn the_guide_for_unit_tests() {
    check_in("unit-test", include_str!("../../../docs/guides/unit-tests.md"));
}

#[test]
fn what_unit_tests_pass_into_their_libraries() {
    check_in("unit-test", include_str!("unit-tests.md"));
}

#[test]
fn searches_from_a_change() {
    check_in("unit-test", include_str!("since-states.md"));
}

#[test]
fn the_guide_for_firmware() {
    if crate::targets::compiler("arm-none-eabi-gcc").is_some() {
        check_in("firmware", include_str!("../../../docs/guides/firmware.md"));
    }
}

#[test]
fn start_up_code_in_an_image() {
    if crate::targets::compiler("arm-none-eabi-gcc").is_some() {
        check_in("firmware", include_str!("images.md"));
    }
}

#[test]
fn the_guide_for_contracts() {
    check_in(".", &include_str!("../../../docs/guides/contracts.md").replace(" examples/", " "));
}

#[test]
fn the_guide_for_projects() {
    let guide = section(CHECK_A_CHANGE, "Projects");
    assert!(guide.contains(include_str!("../../../examples/project/proofs.toml")));
    check_in(".", &guide.replace(" examples/", " "));
    check_in(".", include_str!("project-files.md"));
}

#[test]
fn states_in_c() {
    check(include_str!("explanations.md"));
}

#[test]
fn suites_of_cbmc_proofs() {
    check(include_str!("makefiles.md"));
}

#[test]
fn the_guide_for_daily_use() {
    check(&CHECK_A_CHANGE.replace(section(CHECK_A_CHANGE, "Projects"), ""));
}

#[test]
fn proofs_of_single_functions() {
    check(include_str!("functions.md"));
}

#[test]
fn changes_that_add_files() {
    let action = concat!(env!("CARGO_MANIFEST_DIR"), "/../contrib/ci/action");
    check(&include_str!("since.md").replace("ACTION", action));
}

#[test]
fn the_revision_of_a_job() {
    check(&with_scripts(include_str!("ci-revision.md")));
}

#[test]
fn the_action_and_its_alerts() {
    check(&with_scripts(include_str!("ci-action.md")));
}

#[test]
fn the_stages_of_the_hook() {
    check(&with_scripts(include_str!("ci-hook.md")));
}

fn with_scripts(markdown: &str) -> String {
    markdown.replace("SCRIPTS", concat!(env!("CARGO_MANIFEST_DIR"), "/../contrib/ci"))
}

#[test]
fn input_that_is_not_c() {
    check(include_str!("invalid-input.md"));
}

#[test]
fn a_vacuous_proof_does_not_pass() {
    check(include_str!("vacuity.md"));
}

#[test]
fn the_guide_for_cbmc() {
    check(include_str!("../../../docs/guides/from-cbmc.md"));
}

#[test]
fn the_program_of_the_architecture() {
    let page = include_str!("../../../docs/ARCHITECTURE.md");
    assert!(page.contains(include_str!("../../../examples/fill-bug.c")));
    check_in(".", page);
}

#[test]
fn termination() {
    check_in(".", section(CHECKS, "Termination"));
}

#[test]
fn threads() {
    check_in(".", section(CHECKS, "Threads"));
}

#[test]
fn programs_of_a_build() {
    check(include_str!("builds.md"));
}

#[test]
fn builds_tasks_and_line_markers() {
    check(include_str!("projects.md"));
}

#[test]
fn what_fails_a_comparison() {
    check(include_str!("evidence.md"));
}

#[test]
fn the_builds_of_a_comparison() {
    check(include_str!("since-builds.md"));
}

#[test]
fn the_cache_of_a_comparison() {
    check(include_str!("since-cache.md"));
}

#[test]
fn setting_a_project_up() {
    check(include_str!("init.md"));
}

#[test]
fn setting_up_the_programs_of_make() {
    check(include_str!("init-make.md"));
}

#[test]
fn setting_up_the_programs_of_cmake_and_meson() {
    check(include_str!("init-targets.md"));
}
