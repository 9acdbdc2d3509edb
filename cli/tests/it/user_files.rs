// SPDX-License-Identifier: Apache-2.0
//! No output destroys a file of the user, stays when it is stale, or changes a verdict.

use crate::folder::Folder;

pub(crate) const GOOD: &str = "#include <stdlib.h>
int table[8];
int main(int argc, char **argv) {
  if (argc < 2) return 2;
  int index = atoi(argv[1]);
  if (index < 0 || index >= 8) return 1;
  return table[index];
}
";
const FUZZ_TARGET: &str = "int t[4];\nint LLVMFuzzerTestOneInput(const char *d, unsigned long n) { return n ? t[d[0] & 7] : 0; }\n";

pub(crate) fn bad() -> String {
    GOOD.replace(">= 8", "> 8")
}

#[test]
fn no_option_replaces_an_input_or_a_file_of_the_user() {
    let folder = Folder::with_program(&format!("#include \"empty.h\"\n{}", bad()));
    let before = folder.sh(
        "touch empty.h; echo mine > notes; mkdir in; ln -s ../new in/link; cksum p.c empty.h notes",
    );
    let options =
        "report harness witness write-sarif write-baseline crash-file lcov write-dictionary";
    for option in options.split(' ').chain(["samples-from=true --write-recorded"]) {
        let run = |file: &str| folder.sh(&format!("verify p.c --{option} {file}"));
        run("./p.c").expect(1, "it is an input");
        run("empty.h").expect(1, "it is an input");
        run("notes").expect(1, "no earlier output");
        run("in/link").expect(1, "a link leads it out");
        let missing = run("missing/file");
        missing.expect(1, "there is no directory missing");
        assert!(!missing.text.contains("Verification result"));
    }
    assert_eq!(folder.sh("test ! -e new && cksum p.c empty.h notes"), before);
}

#[test]
fn a_command_replaces_its_own_outputs() {
    let folder = Folder::with_program(FUZZ_TARGET);
    let commands = [
        "verify p.c --report r --write-sarif s --write-baseline b --crash-file c --lcov l --write-dictionary d --reproducers f",
        "verify p.c --no-test-cases --write-baseline b --harness h --witness w --output-path o --dump queries",
    ];
    for (text, format) in [
        (FUZZ_TARGET.into(), "2.0"),
        (format!("\n{FUZZ_TARGET}"), "graphml"),
        (FUZZ_TARGET.into(), "2.0"),
    ] {
        folder.file("p.c", text);
        for command in commands {
            let ran = folder.sh(&format!("{command} --witness-format {format}"));
            ran.expect(0, "result: FALSE");
            assert!(!ran.text.contains("cannot write"), "{}", ran.text);
        }
    }
    assert_eq!(folder.sh("echo *; ls f | wc -l").text, "b c d f h l o p.c r s w\n1\n");
}

#[test]
fn an_edited_output_stays() {
    let folder =
        Folder::with_program("int input(void), t[4];\nint f(int i) { return t[input()]; }\n");
    for (option, file) in [
        ("--write-harness a.c", "a.c"),
        ("--harness b.c", "b.c"),
        ("--output-path o", "o/cfa.dot"),
        ("--witness w", "w"),
        ("--report r", "r"),
    ] {
        let run = format!("verify p.c --function f {option}");
        folder
            .sh(&format!("{run}; echo '/* mine */' >> {file}; {run}"))
            .expect(1, "it has been edited");
        assert!(folder.read(file).ends_with("/* mine */\n"));
    }
}

#[test]
fn stale_outputs_are_removed() {
    let folder = Folder::with_program(&bad());
    let command = "verify p.c --output-path out --harness h.c";
    folder.sh(&format!("{command}; echo mine > out/notes; ls h.c out/reproducers/*/run.sh out/Counterexample.1.txt")).expect(0, "h.c");
    folder.sh("verify p.c --reproducers found").expect(10, "found/p.c-7-10");
    folder.sh("cpa-verify p.c --steplimit 1 --reproducers found; ls found").expect(0, "\np.c-7-10");
    folder.file("p.c", GOOD);
    folder.sh(command).expect(0, "result: TRUE");
    folder.sh("verify p.c --reproducers found").expect(0, "result: TRUE");
    assert_eq!(
        folder.sh("find . -name h.c -o -name 'Counter*' -o -name run.sh -o -name notes").text,
        "./out/notes\n"
    );
}

#[test]
fn a_run_removes_nothing_that_it_knows_nothing_about() {
    let folder = Folder::with_program(FUZZ_TARGET);
    folder.file("q.c", GOOD);
    let script = "mkdir o; verify p.c --crash-file o/crash --reproducers r
        verify p.c --output-path o --write-baseline o/baseline --write-dictionary o/words
        verify q.c --output-path o; verify p.c --checks assertions --crash-file o/crash --reproducers r
        echo 'void other(void) {}' >> p.c; verify p.c --option analysis.entryFunction=other --reproducers r
        ls o/baseline o/crash o/words r/*";
    folder.sh(script).expect(0, "o/baseline\no/crash\no/words\n");
    folder.sh("verify p.c --corpus o --crash-file o/crash").expect(1, "it is an input");
}

#[test]
fn a_witness_changes_no_location() {
    let folder = Folder::new();
    folder.file("p.c", "\n\nvoid reach_error(void);\nint main(void) { reach_error(); }\n");
    folder.sh("cc -E p.c -o p.i; verify p.i --witness w.yml").expect(10, "p.c:4:18");
    assert!(!folder.read("w.yml").contains("p.c"));
    folder.sh("verify p.i --validate-witness w.yml").expect(10, "the witness is accepted");
}

#[test]
fn outputs_change_no_verdict() {
    let folder = Folder::with_program(
        "#include <stdio.h>\n#include <stdlib.h>\nint main(int argc, char **argv) { char text[8];\n\
         return argc > 1 && sprintf(text, \"%.2f\", atof(argv[1])); }\n",
    );
    for option in ["", "--output-path out", "--harness h.c", "--witness w.yml"] {
        folder.sh(&format!("verify p.c {option}")).expect(10, "result: FALSE");
    }
}

#[test]
fn a_violation_of_a_test_case_gets_its_witness_and_its_harness() {
    let folder = Folder::with_program(
        "#include <stdio.h>\nint t[8];\nint main(void) { return t[getchar() == 'x' ? 8 : 0]; }\n",
    );
    folder.sh("verify p.c --witness w.yml --harness h.c").expect(10, "./program");
    folder.sh("verify p.c --validate-witness w.yml").expect(10, "the witness is accepted");
    folder.sh("cc -w -c h.c").expect(0, "");
}

#[test]
fn the_verdict_is_printed_even_if_a_file_cannot_be_written() {
    let ran = Folder::with_program(&bad()).sh("verify p.c --write-sarif /dev/full");
    ran.expect(1, "Verification result: FALSE");
    ran.expect(1, "cannot write /dev/full");
}

#[test]
fn a_closed_pipe_is_no_error() {
    let folder = Folder::with_program(&bad());
    folder.file("cpa.toml", "[proofs.p]\nsources = [\"p.c\"]\n");
    for arguments in ["p.c --report r.html", "p.c --json", "--write-sarif s"] {
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        let status = folder.shell(&format!("cpa-verify {arguments}")).stdout(writer).status();
        assert_eq!(status.unwrap().code(), Some(10), "{arguments}");
    }
    folder.sh("ls r.html s").expect(0, "");
}

#[test]
fn the_old_version_is_not_written_through_a_link() {
    let folder = Folder::new();
    folder.file("elsewhere/lib.h", "mine\n");
    folder.file("project/vendor/lib.h", "old\n");
    folder.file("project/p.c", GOOD);
    folder.file("bad.c", bad());
    let script = "cd project; commit; rm -r vendor; ln -s ../elsewhere vendor; cp ../bad.c p.c";
    folder.sh(&format!("{script}; verify p.c --since main")).expect(10, "FAILED");
    assert_eq!(folder.read("elsewhere/lib.h"), "mine\n");
}

#[test]
fn init_keeps_the_configuration_the_runs_and_the_tracked_files() {
    let folder = Folder::with_program(GOOD);
    folder.file("configure", "echo \"OPTIONS = $*\" > config.mk\n");
    folder.file("Makefile", "include config.mk\np: p.c\n\tcc p.c -o p; echo built > a > b\nclean:\n\trm -f p c\ncheck:\n\t./p 3\n");
    let script = "mkdir .cpa; echo mine | tee a b c .cpa/p.jsonl; chmod +x configure; commit
        ./configure --debug; echo edited > b; cpa-verify --init";
    folder.sh(script).expect(0, "Restored what the build or the tests had changed");
    let texts = ["config.mk", "a", "b", "c", ".cpa/p.jsonl"].map(|name| folder.read(name));
    assert_eq!(texts, ["OPTIONS = --debug\n", "mine\n", "edited\n", "mine\n", "mine\n"]);
    folder.sh("rm cpa.toml; cpa-verify --init").expect(0, "kept its runs in .cpa/p.2.jsonl");
}

#[test]
fn init_keeps_local_settings_and_submodules_also_when_it_is_interrupted() {
    let folder = Folder::with_program(GOOD);
    let rules = "p: config.h\n\tcc p.c -o p; cp config.h used; echo built | tee a sub/b .env; $(LAST)\nconfig.h:\n\techo default > $@\n";
    folder.file("Makefile", rules);
    let script = "mkdir sub; echo old | tee a sub/b; (cd sub; commit); commit
        git update-index --assume-unchanged a; echo mine | tee a sub/b .env config.h
        mkfifo started; LAST='echo > started; sleep 600' cpa-verify --init &
        cat started; kill $!; wait $!";
    folder.sh(script).expect(143, "Restored");
    assert!(!folder.join("cpa.toml").exists());
    folder.sh("cpa-verify --init; cat cpa.toml").expect(0, "-o config.h");
    assert_eq!(
        ["a", "sub/b", ".env", "config.h", "used"].map(|name| folder.read(name)),
        ["mine\n"; 5]
    );
}

#[test]
fn init_builds_beside_a_folder_of_the_user_and_follows_no_link() {
    let folder = Folder::new();
    folder.file("project/p.c", GOOD);
    folder.file("project/build/Makefile", "release:\n");
    folder.file(
        "project/CMakeLists.txt",
        "cmake_minimum_required(VERSION 3.13)\nproject(p C)\nadd_executable(p p.c)\n",
    );
    folder
        .sh("mkdir other; cd project; commit; ln -s ../other .github; cpa-verify --init")
        .expect(1, "a link leads it out");
    folder
        .sh("cd project; rm .github; cpa-verify --init && cat cpa.toml")
        .expect(0, "compile-commands = \"build-2\"");
    assert_eq!(folder.sh("ls other; ls project/build").text, "Makefile\n");
}
