// SPDX-License-Identifier: Apache-2.0
//! Baselines, reviewed lines and the language server. `docs/guides/check-a-change.md` has the
//! ordinary cases.

use std::process::Command;

use serde_json::Value;

use crate::folder::Folder;

/// The exit code and the output for the second text, in a strict comparison with the baseline of the first.
fn change(old: &str, new: &str) -> (Option<i32>, String) {
    let folder = Folder::with_program(old);
    assert!(folder.run(&[], &["--write-baseline", "known"]).status.success());
    folder.file("p.c", new);
    let output = folder.run(&[], &["--baseline", "known", "--strict"]);
    (output.status.code(), String::from_utf8(output.stdout).unwrap())
}

/// A program whose function `main` has some lines, from line 4 on.
fn program(lines: &[&str]) -> String {
    let head =
        "int input(void);\nint main(void) {\nint a[4] = {0}, b[4] = {0}, i = input(), sum = 0;";
    format!("{head}\n{}\nreturn sum;\n}}", lines.join("\n"))
}

#[test]
fn an_inserted_defect_does_not_take_the_place_of_an_accepted_one() {
    let (old, new) = ("sum ^= a[input() & 7];", "sum ^= b[input() & 7];");
    let (code, printed) = change(&program(&[old]), &program(&[new, old]));
    assert!(code == Some(10) && printed.contains("p.c:4:") && !printed.contains("--> p.c:5:"));
    let (code, printed) =
        change(&program(&[old, "sum ^= b[0];"]), &program(&["sum ^= a[0];", new]));
    assert!(code == Some(10) && printed.contains("Fixed or gone: 1 violation"), "{printed}");
}

#[test]
fn a_defect_that_moves_to_a_line_with_the_same_text_is_new() {
    let lines = |first, second| program(&[first, "sum ^= a[i];", second, "sum ^= a[i];"]);
    let old = lines("i = input() & 7;", "i = input() % 4u;");
    assert_eq!(change(&old, &lines("i = input() & 3;", "i = input() % 8u;")).0, Some(10));
    assert_eq!(change(&old, &old).0, Some(0));
}

#[test]
fn what_a_certain_fault_blocks_is_not_listed() {
    let lines =
        |index| program(&[index, "sum ^= a[i];", "sum ^= b[input() & 3];", "sum ^= a[sum & 3];"]);
    let (code, printed) = change(&lines("i = 3;"), &lines("i = 4;"));
    assert!(code == Some(10) && printed.contains("FAILED with 1 new violation."), "{printed}");
    assert!(!printed.contains("p.c:6:") && !printed.contains("p.c:7:"), "{printed}");
}

#[test]
fn a_static_local_may_be_renamed() {
    let text = program(&["static int table[4];", "sum ^= table[i];"]);
    assert_eq!(change(&text, &text.replace("table", "entries")).0, Some(0));
}

#[test]
fn the_findings_of_a_file_that_a_revision_lacks_are_new() {
    let folder = Folder::with_program("int input(void), f(int);\nint main(void) { f(input()); }");
    let git = |arguments: &str| {
        let mut command = Command::new("git");
        command.args(["-c", "user.name=A", "-c", "user.email=a@example.org"]);
        assert!(
            command.args(arguments.split(' ')).current_dir(&*folder).status().unwrap().success()
        );
    };
    git("init --quiet");
    git("add p.c");
    git("commit --quiet -m First");
    folder.file("f.c", "int f(int divisor) { return 100 / divisor; }");
    let exit_code = || folder.run(&[], &["--since", "HEAD", "f.c"]).status.code();
    assert_eq!(exit_code(), Some(10));
    git("add f.c");
    assert_eq!(exit_code(), Some(10));
    git("commit --quiet -m Second");
    assert_eq!(exit_code(), Some(0));
}

#[test]
fn a_review_is_a_suppression_and_accepts_no_violation() {
    let folder = Folder::with_program(
        "int getpgrp(void), input(void);\nint main(void) {\n\
         if (input()) return 1 / input(); // cpa-reviewed: wrongly\n\
         // cpa-reviewed(division-by-zero): never group 1\nreturn 1 / (getpgrp() - 1);\n}",
    );
    let output = folder.run(&[], &["--sarif"]);
    let run = &serde_json::from_slice::<Value>(&output.stdout).unwrap()["runs"][0];
    assert_eq!(output.status.code(), Some(10));
    assert!(run["results"][0]["suppressions"].is_null(), "{run}");
    assert_eq!(run["results"][1]["suppressions"][0]["justification"], "never group 1");
    let lines = &run["properties"]["lines"];
    assert_eq!([&lines["reviewed"], &lines["open"], &lines["proved"]], [1, 0, 0]);
}

#[test]
fn the_cache_of_a_project_notices_that_a_review_is_removed() {
    let text = "int getpgrp(void);\nint main(void) {\n// cpa-reviewed: never group 1\n\
        return 1 / (getpgrp() - 1);\n}";
    let folder = Folder::with_program(text);
    folder.file("p.toml", "proofs.p.sources = ['p.c']");
    let run = || {
        let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-verify"));
        command.args(["--project", "p.toml", "--cache", "cache"]).current_dir(&*folder);
        command.output().unwrap().status.code()
    };
    assert_eq!(run(), Some(0));
    folder.file("p.c", text.replace("cpa-reviewed", "not reviewed"));
    assert_eq!(run(), Some(20));
}

#[test]
fn a_damaged_baseline_and_an_option_of_cbmc_get_advice() {
    let folder = Folder::with_program("int main(void) {}");
    folder.file("known", "main FALSE main/assertion/1\n");
    let error = |arguments| String::from_utf8(folder.run(&[], arguments).stderr).unwrap();
    assert!(
        error(&["--baseline", "known"])
            .starts_with("Error: known:1:1: this is no part of a baseline")
    );
    assert!(error(&["--memory-leak-check"]).contains("write --checks default,cleanup"));
}

/// Runs a scenario of `client.lua` on a program, and requires some parts in the observations.
fn check_in_neovim(scenario: &str, program: &str, parts: &[&str]) {
    let Some(editor) = crate::targets::compiler("nvim") else { return };
    let folder = Folder::with_program(program);
    folder.file("client.lua", include_str!("client.lua"));
    let mut command = Command::new(editor);
    command.args(["--headless", "--clean", "-n", "p.c", "-c", "luafile client.lua", "-c", "qall!"]);
    command.env("SERVER", env!("CARGO_BIN_EXE_cpa-verify")).current_dir(&*folder);
    let output = command.env("SCENARIO", scenario).output().unwrap();
    let seen =
        std::fs::read_to_string(folder.join("seen")).unwrap_or_else(|_| panic!("{output:?}"));
    for part in parts {
        assert!(seen.contains(part), "{part} in {seen}");
    }
}

#[test]
fn neovim_gets_progress_diagnostics_and_stored_hovers() {
    let parts = [
        "begin Verifying",
        "diagnostic at 7:2 with severity 1: out-of-bounds write",
        "related at 4: length = input()",
        "0 <= length && length <= 8",
        "violated: line[length]",
        "0 <= length && length <= 255",
        "unsaved: no hover",
        "after the fix: 0 diagnostics\nAt this line:\n  0 <= length && length <= 7",
        "proved: line[length]",
        "missing.h",
        "after an error: no hover",
    ];
    check_in_neovim("edit", include_str!("../../../examples/fill-bug.c"), &parts);
}

#[test]
fn neovim_gets_a_violation_before_the_run_ends() {
    // To decide the last division is to invert a hash function.
    let program = "unsigned long long input(void);\nint main(void) {\n\
        if (input()) return 1 / (input() & 1);\nunsigned long long key = input(), x = key;\n\
        for (int i = 0; i < 40; i++) x = (x ^ x >> 29) * (x | 5) + key + 77;\n\
        return 1 / (x ^ 0x123456789abcdef);\n}";
    let parts = ["checks decided", "with severity 1: division by zero", "from an unfinished run"];
    check_in_neovim("unfinished", program, &parts);
}

#[test]
fn a_path_through_a_link_leads_into_the_revision() {
    let script = "mkdir tree && ln -s tree link && cd link && git init --quiet .
        echo 'int a[4]; int main(void) { return a[1]; }' > p.c && git add p.c
        git -c user.name=A -c user.email=a@example.org commit --quiet -m First
        sed -i 's/a.1./a[7]/' p.c && exec \"$0\" \"$PWD/p.c\" --since HEAD";
    let (directory, mut shell) = (tempfile::tempdir().unwrap(), Command::new("sh"));
    shell.args(["-c", script, env!("CARGO_BIN_EXE_cpa-verify")]).current_dir(&directory);
    assert_eq!(shell.output().unwrap().status.code(), Some(10));
}

#[test]
fn a_review_expires_when_its_object_shrinks_until_it_is_edited() {
    let old = "int getpgrp(void), seen[8];\nint main(void) {\n\
               seen[getpgrp() & 15] = 1; // cpa-reviewed(out-of-bounds-write length 8): below 8\n}";
    let smaller = old.replace("[8]", "[4]");
    let (code, printed) = change(old, &smaller);
    assert!(code == Some(20) && printed.contains("length was 8, and is now 4"), "{printed}");
    assert_eq!(change(old, &smaller.replace("length 8", "length 4")).0, Some(0));
    assert_eq!(change(old, &old.replace("[8]", "[12]")).0, Some(0));
}

#[test]
fn a_new_fault_does_not_hide_behind_a_review() {
    let old = "int getpgrp(void), getppid(void), seen[8];\n#define MARK 1\nint main(void) {\n\
               seen[0] = MARK / (getpgrp() - 1); // cpa-reviewed: not group 1\n}";
    let (code, printed) = change(old, &old.replace("MARK 1", "MARK (1 << getppid() % 40)"));
    assert!(code == Some(20) && printed.contains("newer than its review"), "{printed}");
}

#[test]
fn a_new_fault_does_not_hide_behind_an_accepted_violation() {
    let old = program(&["i &= 7;", "sum ^= a[i];"]);
    let (code, printed) = change(&old, &old.replace("&= 7", "&= 255"));
    assert!(code == Some(10) && printed.contains("is now 0..255"), "{printed}");
    let (code, printed) = change(&old, &program(&["i &= 7;", "sum ^= a[i];", "b[i] = 1;"]));
    assert!(code == Some(10) && printed.contains("a new operation after it"), "{printed}");
}

#[test]
fn a_program_with_assumptions_links_in_a_normal_build() {
    let folder = Folder::with_program(
        "#include <assert.h>\n#include <cpa.h>\n\
         int main(int argc, char **argv) { cpa_assume(argc > 1); cpa_assert(argv[0]); }",
    );
    folder.file("cpa.h", c_build::HEADER);
    let script = "cc -I. -Wall -Wextra -Werror p.c && ./a.out";
    let status = Command::new("sh").args(["-c", script]).current_dir(&*folder).status();
    assert!(status.unwrap().success());
}

#[test]
fn an_old_review_accepts_no_check_that_was_proved_or_in_another_function() {
    let old = "int getpgrp(void), seen[8];\n#define MASK 7\nvoid mark(void) {\n\
               seen[getpgrp() & MASK] = 1; // cpa-reviewed(out-of-bounds-write length 4): below 4\n}\n\
               int main(void) { mark(); }";
    let open = old.replace("MASK 7", "MASK 15");
    assert_eq!(change(old, old).0, Some(0));
    assert_eq!(change(old, &open).0, Some(20));
    assert_eq!(change(&open, &open.replace("mark", "note").replace("[8]", "[4]")).0, Some(20));
}

#[test]
fn a_review_that_omits_a_fixed_size_does_not_count() {
    let run = |list: &str| {
        let folder = Folder::with_program(&format!(
            "int getpgrp(void), seen[8];\nint main(void) {{\n\
             seen[getpgrp() & 15] = 1; // cpa-reviewed{list}: below 8\n}}"
        ));
        folder.run(&[], &["--exit-code-verdict"]).status.code()
    };
    assert_eq!(run(""), Some(20));
    assert_eq!(run("(out-of-bounds-write index 0..15)"), Some(20));
    assert_eq!(run("(out-of-bounds-write length 8)"), Some(0));
}

/// A program that is safe, and assumes something outside its harness.
const ASSUMING: &str = "#include <cpa.h>\n#define LIMIT 100\nint main(int argc, char **argv) {\n\
                        cpa_assume(argc < LIMIT);\nreturn 0;\n}";

#[test]
fn a_new_or_edited_assumption_fails_until_it_is_reviewed() {
    let without = ASSUMING.replace("cpa_assume(argc < LIMIT);", "");
    let (code, printed) = change(&without, ASSUMING);
    assert!(code == Some(20) && printed.contains("New assumption: p.c:4:1"), "{printed}");
    assert!(printed.contains("FAILED with 1 new assumption"), "{printed}");
    assert_eq!(change(ASSUMING, &ASSUMING.replace("100", "10")).0, Some(20));
    assert_eq!(change(ASSUMING, &ASSUMING.replace("argc", "count")).0, Some(0));
    let reviewed = ASSUMING.replace("LIMIT);", "LIMIT); // cpa-reviewed: the script passes two");
    assert_eq!(change(&without, &reviewed).0, Some(0));
    assert_eq!(change(&reviewed, &reviewed.replace("100", "10")).0, Some(20));
    let alone = Folder::with_program(ASSUMING).run(&[], &["--exit-code-verdict"]);
    assert_eq!(alone.status.code(), Some(0));
}

#[test]
fn an_assumption_fails_a_project_only_against_a_baseline() {
    let folder = Folder::with_program(ASSUMING);
    folder.file("p.toml", "proofs.p.sources = ['p.c']");
    let run = |arguments: &[&str]| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-verify"));
        command.args(["--project", "p.toml"]).args(arguments).current_dir(&*folder);
        command.output().unwrap().status.code()
    };
    assert_eq!(run(&[]), Some(0));
    assert_eq!(run(&["--write-baseline", "known"]), Some(0));
    assert_eq!(run(&["--baseline", "known"]), Some(0));
    folder.file("p.c", ASSUMING.replace("100", "10"));
    assert_eq!(run(&["--baseline", "known", "--strict"]), Some(20));
}

#[test]
fn an_edit_of_a_function_that_cannot_be_parsed_is_shown() {
    let old = "int seen[8];\nvoid mark(void) {\nvoid nested(void) {}\nseen[7] = 1;\n}\n\
               int main(void) { mark(); }";
    assert_eq!(change(old, &old.replace("seen[7] =", "\nseen[7]  =")).0, Some(0));
    let (code, printed) = change(old, &old.replace("[7]", "[8]"));
    assert!(code == Some(20) && printed.contains("which is not analysed, is edited"), "{printed}");
}

#[test]
fn an_edit_of_an_allocation_without_a_bound_is_shown() {
    let old = "#include <stdlib.h>\n#include <unistd.h>\nint main(void) {\n\
               size_t size = sysconf(_SC_PAGESIZE);\nchar *page = malloc(size);\n\
               if (page) page[nice(0)] = 1;\n}";
    assert_eq!(
        change(old, &old.replace(" size ", " bytes ").replace("(size)", "(bytes)")).0,
        Some(0)
    );
    let (code, printed) = change(old, &old.replace("(size)", "(size / 2)"));
    assert!(code == Some(20) && printed.contains("has no bound, is edited"), "{printed}");
}
