// SPDX-License-Identifier: Apache-2.0
//! BenchExec import and export.

use std::fs;
use std::path::Path;
use std::process::Command;

use expect_test::expect;
use roxmltree::{Document, Node, ParsingOptions};

use crate::{Bench, SAFE, UNSAFE, stderr, stdout};

const DEFINITION: &str = r#"<?xml version="1.0"?>
<!DOCTYPE benchmark PUBLIC "+//IDN sosy-lab.org//DTD BenchExec benchmark 2.3//EN" "https://www.sosy-lab.org/benchexec/benchmark-2.3.dtd">
<benchmark tool="cpatools.cpa_verify" timelimit="7 s" memlimit="1 GB">
  <option name="--stats"/>
  <rundefinition name="all"/>
  <rundefinition name="safe">
    <option name="--name">${rundefinition_name}</option>
    <propertyfile expectedverdict="true">props/unreach-call.prp</propertyfile>
  </rundefinition>
  <tasks name="t">
    <includesfile>all.set</includesfile>
    <excludesfile>not.set</excludesfile>
  </tasks>
  <tasks name="u"><include>*/3.yml</include></tasks>
  <propertyfile>props/unreach-call.prp</propertyfile>
  <columns><column title="size">Size</column></columns>
</benchmark>
"#;

fn bench(name: &str) -> Bench {
    let bench = Bench::new(name);
    let says = |verdict: &str| format!("echo Size: 5; {verdict}");
    bench.task("a/1", true, &says(SAFE)).task("a/2", false, &says(UNSAFE)).task(
        "b/3",
        true,
        &says(UNSAFE),
    );
    fs::write(bench.folder.join("not.set"), "b/*.yml\n").unwrap();
    fs::write(bench.folder.join("bench.xml"), DEFINITION).unwrap();
    let arguments = ["run", "bench.xml", "--tool", "./fake-verifier", "--log-dir", "logs"];
    let output = bench.command(&arguments).output().unwrap();
    assert_eq!(output.status.code(), Some(2), "{}", stderr(&output));
    bench
}

/// Parses an export, and requires the elements and attributes that BenchExec's `result.dtd` does.
pub(crate) fn valid(xml: &str) -> Document<'_> {
    let options = ParsingOptions { allow_dtd: true, ..ParsingOptions::default() };
    let document = Document::parse_with_options(xml, options).unwrap();
    for node in document.descendants().filter(Node::is_element) {
        let (children, attributes) = match node.tag_name().name() {
            "result" => (
                "columns (systeminfo )+(run )*",
                "benchmarkname starttime date tool toolmodule version generator",
            ),
            "systeminfo" => ("os cpu ram environment ", ""),
            "columns" => ("(column )*", ""),
            "run" => ("(column )*", "name"),
            "column" => ("", "title"),
            "os" => ("", "name"),
            "cpu" => ("", "cores frequency model"),
            "ram" => ("", "size"),
            "environment" => ("", ""),
            other => panic!("<{other}> is not declared"),
        };
        let found = node.children().filter(Node::is_element);
        let found = String::from_iter(found.map(|it| format!("{} ", it.tag_name().name())));
        assert!(regex::Regex::new(&format!("^{children}$")).unwrap().is_match(&found), "{found}");
        assert!(attributes.split_whitespace().all(|name| node.has_attribute(name)), "{node:?}");
    }
    document
}

#[test]
fn merged_results_are_exported_with_their_files_and_machine() {
    let bench = bench("benchexec_merged");
    bench.succeeds(&["merge", "bench.jsonl", "-o", "merged/all.jsonl"]);
    let export = || {
        bench.succeeds(&["export", "merged/all.jsonl", "-o", "xml"]);
        bench.read("xml/all.all.u.results.xml")
    };
    let xml = export();
    assert!(xml.contains(r#"files="[../b/3.c]""#) && xml.contains("<os name=\"Linux-"), "{xml}");
    fs::remove_file(bench.folder.join("merged/all.setup.json")).unwrap();
    fs::remove_dir_all(bench.folder.join("b")).unwrap();
    let xml = export();
    assert!(xml.contains(r#"<run name="b/3.yml" files="[b/3.c]""#), "{xml}");
    valid(&xml);
}

#[test]
fn a_definition_is_run() {
    let bench = bench("benchexec_definition");
    let text = fs::read_to_string(bench.folder.join("bench.jsonl")).unwrap();
    let lines = text.lines().map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap());
    let lines: Vec<String> = lines
        .map(|r| {
            format!(
                "{} {} {} {} {}",
                r["config"], r["task"], r["options"], r["timelimit_s"], r["memlimit_bytes"]
            )
        })
        .collect();
    expect![[r#"
        "all.t" "a/1" ["--stats"] 7.0 1000000000
        "safe.t" "a/1" ["--stats","--name","safe"] 7.0 1000000000
        "all.t" "a/2" ["--stats"] 7.0 1000000000
        "all.u" "b/3" ["--stats"] 7.0 1000000000
        "safe.u" "b/3" ["--stats","--name","safe"] 7.0 1000000000"#]]
    .assert_eq(&lines.join("\n"));
}

#[test]
fn results_for_the_table_generator() {
    let bench = bench("benchexec_results");
    let output = bench.command(&["export", "bench.jsonl", "--output", "xml"]).output().unwrap();
    assert_eq!(stdout(&output).lines().count(), 4, "{}", stderr(&output));
    let xml = fs::read_to_string(bench.folder.join("xml/bench.all.u.results.xml")).unwrap();
    valid(&xml);
    let varies = r#"( date| starttime| hostname|<os name| cores| frequency| model| size)="[^"]*""#;
    let xml = regex::Regex::new(varies).unwrap().replace_all(&xml, "$1");
    let xml = xml.replace(concat!("cpa-bench ", env!("CARGO_PKG_VERSION")), "cpa-bench VERSION");
    let is_measured = |line: &&str| {
        !["cputime", "walltime", "memory"]
            .iter()
            .any(|name| line.contains(&format!("{name}\" value")))
    };
    expect![[r#"
        <?xml version="1.0" encoding="UTF-8"?>
        <!DOCTYPE result PUBLIC "+//IDN sosy-lab.org//DTD BenchExec result 3.12//EN" "https://www.sosy-lab.org/benchexec/result-3.12.dtd">
        <result benchmarkname="bench" date starttime tool="fake" version="1.0" toolmodule="" options="--stats" timelimit="7s" memlimit="1000000000B" name="all.u" generator="cpa-bench VERSION">
        <columns>
        <column title="status"/>
        <column title="cputime"/>
        <column title="walltime"/>
        <column title="memory"/>
        <column title="Size"/>
        </columns>
        <systeminfo hostname>
        <os name/>
        <cpu cores frequency model/>
        <ram size/>
        <environment/>
        </systeminfo>
        <run name="../b/3.yml" files="[../b/3.c]" propertyFile="../props/unreach-call.prp" logfile="../logs/all.u/b/3.unreach-call.log" properties="unreach-call" expectedVerdict="true">
        <column title="status" value="false(unreach-call)"/>
        <column title="category" value="wrong" hidden="true"/>
        <column title="returnvalue" value="0" hidden="true"/>
        <column title="Size" value="5"/>
        </run>
        </result>"#]].assert_eq(&xml.lines().filter(is_measured).collect::<Vec<_>>().join("\n"));
    let contrib = Path::new(env!("CARGO_MANIFEST_DIR")).join("../contrib/benchexec/test");
    // Other executables in the target directory may be stale.
    let programs = bench.folder.join("programs");
    fs::create_dir_all(&programs).unwrap();
    std::os::unix::fs::symlink(env!("CARGO_BIN_EXE_cpa-bench"), programs.join("cpa-bench"))
        .unwrap();
    let Some(venv) = std::env::var_os("BENCHEXEC_VENV") else {
        eprintln!(
            "SKIPPED: BENCHEXEC_VENV names no virtual environment with BenchExec; contrib/benchexec/test makes one"
        );
        return;
    };
    let results = bench.folder.join("bench.jsonl");
    let output = Command::new(contrib)
        .arg(programs)
        .arg(results)
        .env("BENCHEXEC_VENV", venv)
        .output()
        .unwrap();
    assert!(output.status.success(), "{}{}", stdout(&output), stderr(&output));
    // A heading of three lines and three tasks, of which one is wrong.
    assert!(stdout(&output).contains("table-generator: fine (6 lines)"), "{}", stdout(&output));
}
