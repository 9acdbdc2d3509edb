// SPDX-License-Identifier: Apache-2.0
//! Files as editors save them, with any names, give the results of clean files, and names stay text.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use plain_text::{decode, one_line, readable, to_os, to_path};
use proptest::prelude::*;
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use serde_json::{Value, json};

use crate::{Bench, SAFE, stderr};

/// Parts of names. Each name has them all, in some order.
const PARTS: [&[u8]; 10] = [
    b"m\xfcller",
    b"=1+1",
    b"\x1b[31m",
    b"\n::error::x",
    b"<b>&\"",
    b"$(touch forged)'",
    b"[x](y)|*",
    b"\\input{x}%",
    b"{cores}",
    "\u{202e}😀".as_bytes(),
];

/// How a file is saved.
#[derive(Clone, Copy, Debug)]
struct Style {
    encoding: Encoding,
    crlf: bool,
    final_newline: bool,
}

#[derive(Clone, Copy, Debug)]
enum Encoding {
    Utf8,
    Utf8WithMark,
    Utf16,
    Latin1,
}

impl Style {
    fn bytes(self, text: &str) -> Vec<u8> {
        let text = if self.final_newline { text } else { text.trim_end() };
        let text = text.replace('\n', if self.crlf { "\r\n" } else { "\n" });
        let marked = format!("\u{feff}{text}");
        let latin_1 = |c: char| u8::try_from(c).map_or(c.to_string().into(), |byte| vec![byte]);
        match self.encoding {
            Encoding::Utf8 => text.into(),
            Encoding::Utf8WithMark => marked.into(),
            Encoding::Utf16 => marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            Encoding::Latin1 => text.chars().flat_map(latin_1).collect(),
        }
    }
}

/// A working directory whose name is hostile too.
struct Case {
    folder: PathBuf,
    style: Style,
}

impl Case {
    fn save(&self, file: &str, text: &str) {
        let path = self.folder.join(to_path(file));
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, self.style.bytes(text)).unwrap();
    }

    fn read(&self, file: impl AsRef<Path>) -> String {
        fs::read_to_string(self.folder.join(file)).unwrap()
    }

    /// The output of a command that succeeds, and prints nothing that a terminal would obey.
    fn run(&self, arguments: &[&str]) -> String {
        let mut command = Command::new(env!("CARGO_BIN_EXE_cpa-bench"));
        command.args(arguments.iter().map(to_os)).current_dir(&self.folder);
        let output = command.env_remove("CPA_TASKS").output().unwrap();
        assert_eq!(output.status.code(), Some(0), "{arguments:?}: {}", stderr(&output));
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(!text.contains(['\x1b', '\u{10fffc}']) && !text.contains("\n::"), "{text}");
        text
    }

    /// The task, the configuration and the status of the only record in a result file.
    fn result(&self, file: &str) -> Value {
        let record: Value = serde_json::from_str(&self.read(file)).unwrap();
        json!([record["task"], record["config"], record["status"]])
    }
}

fn check(name: &str, style: Style) {
    let bench = Bench::new("untidy");
    let case = Case { folder: bench.folder.join(to_path(name)), style };
    let (task, tool) = (format!("{}/grün", readable(name)), format!("../{name}/tool"));
    case.save(&format!("{name}/p.prp"), "CHECK( init(main()), LTL(G ! call(reach_error())) )\n");
    fs::write(case.folder.join(to_path(format!("{name}/süß.c"))), SAFE).unwrap();
    fs::hard_link(bench.folder.join("fake-verifier"), case.folder.join("tool")).unwrap();
    let definition = "# Müller\nformat_version: '2.0'\ninput_files: süß.c\nproperties:\n\
                      - { property_file: p.prp, expected_verdict: true }\n";
    case.save(&format!("{name}/grün.yml"), definition);
    case.save("all.set", "*/grün.yml # Müller\n");

    let run = ["--tool", &tool, "--property", "p", "--log-dir", "logs", "all.set", "--", name];
    case.run(&[&["run"], &run[..]].concat());
    assert_eq!(case.result("results.jsonl"), json!([task, null, "correct"]));
    let summary = case.run(&["show", "results.jsonl"]);
    case.save("results.jsonl", &case.read("results.jsonl"));
    case.save("results.setup.json", "{\n\"cpa_bench\": \"0.1.0\"\n}\n");
    assert_eq!(case.run(&["show", "results.jsonl"]), summary);
    assert!(case.run(&[&["run", "--resume"], &run[..]].concat()).contains("1 of 1 tasks are done"));
    check_reports(&case, &task);

    let folder = format!("parts {}", name.replace('\n', ""));
    case.run(
        &[&["submit", "--engine=slurm", "--dry-run", "--folder", &folder, "--"], &run[..]].concat(),
    );
    let script = case.folder.join(to_path(&folder)).join("job.sh");
    let output = Command::new("sh").arg(script).env("SLURM_ARRAY_TASK_ID", "1").output().unwrap();
    assert!(output.status.success() && !case.folder.join("forged").exists(), "{}", stderr(&output));
    case.run(&["merge", &format!("{folder}/part-1.jsonl"), "-o", "merged.jsonl"]);
    assert!(case.run(&["table", "--format=html", "merged.jsonl"]).contains("result: TRUE"));

    case.save("tools.toml", "version = 1\n[tools.x]\ncommand = ['./tool', '{inputs}']\n");
    let benchmark = "<?xml version='1.0' encoding='ISO-8859-1'?>\n<benchmark tool='x'>\n\
                     <rundefinition name='Größe'/><tasks><includesfile>all.set</includesfile>\n\
                     <propertyfile>p.prp</propertyfile></tasks></benchmark>\n";
    case.save("b.xml", benchmark);
    case.run(&["run", "b.xml", "--describe", "tools.toml"]);
    assert_eq!(case.result("b.jsonl"), json!([task, "Größe", "correct"]));

    let experiment = "title = 'Größe'\nnotes = \"\"\"\nOne\ntwo\"\"\"\nproperty = 'p'\n\
                      limits = { time = '5s', memory = '1GB' }\ncollection = [{ list = 'list' }]\n\
                      run = [{ name = 'süß' }]\ntable = [{ title = 'T', published = 'ä.csv' }, { title = 'U' }]\n";
    case.save("e.toml", experiment);
    case.save("list", "*/grün\n");
    case.save("ä.csv", "number,süß\ncorrect,7\n");
    case.run(&["reproduce", "e", "--experiments", ".", "--tasks", ".", "--tool", &tool]);
    let page = case.read("reproduction/gr-e.md");
    assert!(page.starts_with("# Größe\n") && page.contains("\nOne\ntwo\n"), "{page}");
    assert!(page.contains("| correct | 1 \\| 7 |"), "{page}");
}

/// Requires that each report of `results.jsonl` has the name of the `task` as text.
fn check_reports(case: &Case, task: &str) {
    let table = |format| case.run(&["table", "results.jsonl", "--format", format]);
    assert!(table("text").contains(&*one_line(task)));
    assert!(table("markdown").contains(r"\[x\](y)\|\*") && table("markdown").contains(r"\<b>"));
    assert!(table("latex").contains(r"\textbackslash{}input\{x\}\%"));
    assert!(!table("html").contains("<b>&"));
    case.run(&["table", "results.jsonl", "--format=csv", "-o", "t.csv"]);
    let mut csv = csv::Reader::from_path(case.folder.join("t.csv")).unwrap();
    let cell = csv.records().next().unwrap().unwrap()[0].to_owned();
    assert!(!cell.starts_with('=') && cell.trim_start_matches('\'') == task, "{cell}");
    roxmltree::Document::parse(&case.run(&["plot", "quantile", "results.jsonl"])).unwrap();
    case.run(&["export", "results.jsonl"]);
    let xml = case.read("results.results.results.xml");
    let document = crate::benchexec::valid(&xml);
    let run = document.descendants().find(|node| node.has_tag_name("run")).unwrap();
    assert_eq!(run.attribute("name").unwrap(), task.replace('\x1b', "\u{fffd}") + ".yml");
}

#[test]
fn untidy_files_and_hostile_names() {
    let config =
        Config { cases: 16, max_shrink_iters: 0, failure_persistence: None, ..Config::default() };
    let random = TestRng::deterministic_rng(RngAlgorithm::ChaCha);
    let encodings = vec![Encoding::Utf8, Encoding::Utf8WithMark, Encoding::Utf16, Encoding::Latin1];
    let parts = Just(PARTS.to_vec()).prop_shuffle();
    let cases = (parts, prop::sample::select(encodings), any::<[bool; 2]>());
    let result = TestRunner::new_with_rng(config, random).run(&cases, |(parts, encoding, ends)| {
        let [crlf, final_newline] = ends;
        check(&decode(&parts.concat()), Style { encoding, crlf, final_newline });
        Ok(())
    });
    result.unwrap();
}
