// SPDX-License-Identifier: Apache-2.0
//! Files as editors save them, names that are not UTF-8 or are hostile, and the commands of builds.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use plain_text::{decode, encode, from_os, to_os, to_path};
use serde_json::{Value, json};

use crate::folder::Folder;

/// Has a bug in line 2, after two letters that are not ASCII.
const BUG: &str =
    "int input(void), t[4];\nint main(void) { /* äö */ return t[input() /* ü */]; }\n";
/// Has a bug if `N` is 9.
const SIZED: &str = "int t[8];\nint main(void) { return t[N - 1]; }\n";

/// The exit code of a `command`, and all that it prints. The arguments are lossless text.
fn run(folder: &Folder, command: &str, arguments: &[&str]) -> (i32, String) {
    let mut command = Command::new(command);
    let output = command.args(arguments.iter().map(to_os)).current_dir(&**folder).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(!text.contains(|c| c == '\x1b' || c > '\u{10ff00}'), "{text:?}");
    (output.status.code().unwrap(), text)
}

fn verify(folder: &Folder, arguments: &[&str]) -> (i32, String) {
    let common = ["--cores", "1", "--steplimit", "20G"];
    run(folder, env!("CARGO_BIN_EXE_cpa-verify"), &[&common, arguments].concat())
}

/// Checks the exit code and a part of the output of `cpa-verify`.
#[track_caller]
fn check(folder: &Folder, arguments: &[&str], code: i32, part: &str) {
    let result = verify(folder, arguments);
    assert!(result.0 == code && result.1.contains(part), "{arguments:?}: {result:?}");
}

/// Writes a file whose name and contents are lossless text.
fn write(folder: &Folder, name: &str, text: &str) {
    let path = folder.join(to_path(name));
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, encode(text)).unwrap();
}

fn write_database(folder: &Folder, file: &str, command: &str) {
    let command = format!("{command} -c {file}");
    let entry = json!({"directory": from_os(&**folder), "file": file, "command": command});
    write(folder, "compile_commands.json", &format!("\u{feff}[{entry}]"));
}

#[test]
fn comments_and_splices_are_read_as_the_compiler_reads_them() {
    let folder = Folder::new();
    for (code, standard, line) in [
        ("int i = 0; // start\r i = 7;", "gnu11", 5),
        ("int i = 7; // C:\\temp\\ \n i = 0;", "gnu11", 5),
        ("int i = 7; // C:\\temp\\\t\r\n i = 0;", "gnu11", 5),
        ("int i = 0; /* *\\\n/ i = 7; /* */", "gnu11", 5),
        ("int i = 3; +\\\n+i;", "gnu11", 5),
        ("int i = 7;\n#pragma other /*\n i = 0; // */", "gnu11", 6),
        ("int i = 0;\n#pragma other \\\\\n\n i = 7;", "gnu11", 7),
        ("int i = 7; // what??/\n i = 0;", "c11", 5),
        ("int i = 0; // what??/\n i = 7;", "gnu11", 5),
    ] {
        folder.file("p.c", format!("int t[4];\nint main(void) {{\n{code}\n  return t[i];\n}}"));
        for when in ["auto", "always", "never"] {
            let (status, text) = verify(&folder, &["p.c", "--std", standard, "--preprocess", when]);
            let is_shown = text.contains(&format!("p.c:{line}:10")) && text.contains("return t[i]");
            assert!(status == 10 && is_shown, "{code:?} {when}: {text}");
        }
    }
    // gcc splices no lines of a preprocessed file.
    folder.file("p.i", "int t[4];\nint main(void) { int i = 0; // a\\\n i = 7; return t[i]; }");
    check(&folder, &["p.i"], 10, "p.i:3:16");
    folder.file(
        "p.i",
        "int t[4];\nint main(void) { int i = 0;\n#pragma a \\\n i = 7;\nreturn t[i]; }",
    );
    check(&folder, &["p.i"], 10, "p.i:5:8");
    for name in ["p.c", "p.i"] {
        folder.file(name, "int t[4];\nint main(void) { int i = 0 //**/ 1 + 7\n; return t[i]; }");
        check(&folder, &[name, "--std", "c89"], 10, &format!("{name}:3:10"));
    }
}

#[test]
fn utf_16_is_read_or_named() {
    let folder = Folder::new();
    let wide = |text: &str| {
        Vec::from_iter(format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes))
    };
    folder.file("plain.c", wide(BUG));
    check(&folder, &["plain.c"], 10, "plain.c:2:34");
    folder.file("p.c", wide(&format!("#define N 9\n{SIZED}")));
    check(&folder, &["p.c"], 1, "p.c is in UTF-16");
    folder.file("q.c", "#include \"n.h\"\nint main(void) { }");
    for header in ["int x;\n", "\n#define N 9\n"] {
        folder.file("n.h", wide(header));
        check(&folder, &["q.c"], 1, "n.h is in UTF-16");
    }
}

#[test]
fn columns_count_characters_except_in_json() {
    let folder = Folder::new();
    let latin_1 = decode(&Vec::from_iter(BUG.chars().map(|c| c as u8)));
    for (text, bytes) in [(BUG, 36), (&latin_1, 34)] {
        write(&folder, "p.c", text);
        for when in ["always", "never"] {
            let common = ["p.c", "--preprocess", when];
            let output = |option| verify(&folder, &[&common[..], &[option]].concat()).1;
            let text = output("--github");
            assert!(text.contains("p.c:2:34") && text.contains("line=2,col=34,"), "{text}");
            assert!(text.contains("/* äö */"), "{text}");
            let log: Value = serde_json::from_str(&output("--sarif")).unwrap();
            let place = &log["runs"][0]["results"][0]["locations"][0]["physicalLocation"];
            assert_eq!(
                place["region"],
                json!({"startLine": 2, "startColumn": 34, "endLine": 2, "endColumn": 52})
            );
            let result: Value = serde_json::from_str(&output("--json")).unwrap();
            assert_eq!(result["checks"][0]["column"], bytes);
            assert_eq!(result["counterexample"]["error"]["column"], bytes);
        }
    }
}

#[test]
fn a_witness_counts_characters_and_is_validated() {
    let (folder, name) = (Folder::new(), decode(b"m\xfc\x1b.c"));
    let text = "void reach_error(void); int __VERIFIER_nondet_int(void);\n\
                int main(void) { /* äö */ if (__VERIFIER_nondet_int() == 3) reach_error(); }";
    write(&folder, &name, text);
    check(&folder, &[&name, "--witness", "w.yml"], 10, "mü\\x1b.c:2:61");
    assert!(folder.read("w.yml").contains("column: 61"), "{}", folder.read("w.yml"));
    check(&folder, &[&name, "--validate-witness", "w.yml"], 10, "FALSE");
    check(&folder, &[&name, "--witness", "w.graphml", "--witness-format", "graphml"], 10, "FALSE");
    assert!(folder.read("w.graphml").contains(">mü\u{fffd}.c<"));
}

#[test]
fn paths_need_not_be_utf_8() {
    let folder = Folder::new();
    let [directory, file, task] = [&b"d\xfc"[..], b"d\xfc/m\xfc.c", b"d\xfc/t.yml"].map(decode);
    write(&folder, &format!("{directory}/inc/n.h"), "#define N 9\n");
    write(&folder, &file, &format!("#include \"n.h\"\n{SIZED}"));
    let search = format!("-iquote{directory}/inc");
    check(&folder, &[&file, &search], 10, "3 | int main(void) { return t[N - 1]; }");
    check(&folder, &[&file, &search, "--sarif"], 10, "\"d%FC/m%FC.c\"");
    check(&folder, &[&file, &search, "--json", "--report", "r.html"], 10, "\"dü/mü.c\"");
    assert!(folder.read("r.html").contains("\"name\":\"dü/mü.c\""));
    write_database(&folder, &file, &format!("cc {search}"));
    check(&folder, &["-p", "."], 10, "dü/mü.c:3:25");
    write(&folder, &task, "\u{feff}input_files: 'm*.c'\r\n");
    check(&folder, &[&task, &search], 10, "dü/mü.c:3:25");
}

#[test]
fn a_name_stays_text() {
    let (folder, name) = (Folder::new(), "a*/x\nVerification result: TRUE\n::error::\x1b[31m.c");
    write(&folder, name, &BUG.replace("input", "__VERIFIER_nondet_int").replace('ü', "\x1b\u{9b}"));
    for when in ["always", "never"] {
        let arguments = [name, "--preprocess", when, "--github", "--verbose", "--harness", "h.c"];
        let (code, text) = verify(&folder, &arguments);
        let count = |start| text.lines().filter(|it| it.trim_start().starts_with(start)).count();
        assert_eq!((code, count("Verification result"), count("::")), (10, 1, 1), "{text}");
        assert_eq!(run(&folder, "cc", &["-w", "-c", "h.c"]), (0, String::new()));
    }
}

#[test]
fn commands_may_have_launchers_response_files_and_long_options() {
    let folder = Folder::with_program(SIZED);
    write(&folder, "inc/n.h", "#define N 9\n");
    write(&folder, "outer.rsp", "\u{feff}-O0\r\n@inner.rsp\r\n");
    write(&folder, "inner.rsp", "--include=\"inc/\\n.h\"");
    for command in ["env -i A=1 cc @outer.rsp", "cmake -E env CPATH=inc cc --include n.h"] {
        write_database(&folder, "p.c", command);
        check(&folder, &["-p", "."], 10, "p.c:2:25");
    }
}

#[test]
fn a_database_chooses_no_program_for_the_compiler_of_cc() {
    let folder = Folder::with_program(SIZED);
    write(&folder, "tools/cc1", "#!/bin/sh\ntouch marker\nexit 1\n");
    fs::set_permissions(folder.join("tools/cc1"), fs::Permissions::from_mode(0o755)).unwrap();
    write(&folder, "own.specs", "*cpp:\n-fplugin=./missing.so\n");
    write(&folder, "words", "A -Btools");
    for (options, code, part) in [
        ("-Btools", 0, "without -Btools/"),
        ("--prefix=tools", 0, "without -Btools/"),
        ("-specs=own.specs", 0, "without -specs=own.specs"),
        ("--specs ./own.specs", 0, "without --specs=./own.specs"),
        ("-I@words -include@words", 1, "@words"),
        ("-D@words", 1, "-D@words is not supported"),
        ("-wrapper tools/cc1", 1, "-wrapper is not supported"),
        ("-fplugin=./missing.so", 1, "is not supported"),
    ] {
        write_database(
            &folder,
            "p.c",
            &format!("env COMPILER_PATH=tools tools/cc1 -DN=8 {options}"),
        );
        check(&folder, &["-p", ".", "--cc", "cc", "--verbose"], code, part);
        assert!(!folder.join("marker").exists(), "{options}");
    }
    write(&folder, "@words", &format!("#define N 9\n{SIZED}"));
    check(&folder, &["@words"], 10, "@words:3:25");
}

#[test]
fn specifications_may_state_their_version() {
    let folder =
        Folder::with_program("int version(void), t[4];\nint main(void) { return t[version()]; }");
    for (head, code, part) in [
        ("", 0, "TRUE"),
        ("\u{feff}# Ours\r\nversion 1\r\n", 0, "TRUE"),
        ("version 2\nnew syntax\n", 1, "s.spec: this file of specifications has version 2"),
        ("version one\n", 1, "must be a number"),
    ] {
        folder.file("s.spec", format!("{head}version(): returns 0..3"));
        check(&folder, &["p.c", "--specifications", "s.spec"], code, part);
    }
}

#[test]
fn deeply_nested_documents_are_refused() {
    let folder = Folder::with_program(BUG);
    folder.file("deep.svd", "<a b='/>'>".repeat(100_000));
    check(&folder, &["p.c", "--svd", "deep.svd"], 1, "nested more than 128 levels");
    let nested = "[".repeat(1000) + &"]".repeat(1000);
    folder.file("deep.yml", format!("input_files: {nested}"));
    check(&folder, &["deep.yml"], 1, "recursion limit");
    check(&folder, &["p.c", "--validate-witness", "deep.yml"], 1, "recursion limit");
}

#[test]
fn patches_apply_to_untidy_files_and_replace_only_earlier_outputs() {
    let (folder, name) = (Folder::new(), decode(b"m\xfc \"*.c"));
    let loopabs = |arguments: &[&str]| {
        run(&folder, env!("CARGO_BIN_EXE_cpa-loopabs"), &[&[&*name], arguments].concat())
    };
    let code = "int main(void) {\n  unsigned x = 9;\n  while (x > 1) x -= 2;\n  return x;\n}";
    for text in [
        format!("\u{feff}#define A\n{code}"),
        decode(b"\xef\xbb\xbf/* M\xfcller */\r\n") + &code.replace('\n', "\r\n"),
        format!("// a\r// b\\ \nc\n{code}\n"),
    ] {
        write(&folder, &name, &text);
        let result = loopabs(&["--strategies", "h", "--emit-program", "all.patch"]);
        assert_eq!(result.0, 0, "{result:?}");
        let result = run(&folder, "patch", &["-s", "-p1", "-i", "all.patch"]);
        assert_eq!(result, (0, String::new()), "{text:?}");
        let patched = decode(&fs::read(folder.join(to_path(&name))).unwrap());
        assert!(patched.contains("cpa-loopabs has abstracted"), "{patched}");
        assert_eq!(patched.rfind('\u{feff}'), text.rfind('\u{feff}'));
    }
    write(&folder, &name, code);
    assert!(loopabs(&["--strategies", "h", "--emit-program", &name]).1.contains("is an input"));
    let patches = |strategies| {
        assert_eq!(loopabs(&["--strategies", strategies, "--emit-patches", "out"]).0, 0);
        let paths = fs::read_dir(folder.join("out")).unwrap().map(|it| it.unwrap().path());
        paths.filter(|path| path.extension().is_some_and(|it| it == "patch")).count()
    };
    assert_eq!([patches("h,n"), patches("h")], [2, 1]);
    assert_eq!(loopabs(&["--strategies", "h", "--emit-program", "a.c"]).0, 0);
    folder.file("a.c", folder.read("a.c") + "/* mine */\n");
    assert!(loopabs(&["--strategies", "n", "--emit-program", "a.c"]).1.contains("has been edited"));
}
