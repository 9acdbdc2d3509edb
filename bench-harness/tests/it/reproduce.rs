// SPDX-License-Identifier: Apache-2.0
//! Consistency of the bundled experiments, and the `reproduce` subcommand.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use bench_harness::{Claim, Experiment, Scale};
use expect_test::expect;

use crate::{Bench, SAFE, UNSAFE, stderr, stdout};

fn experiments() -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("experiments");
    let files = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    files.filter(|path| path.extension().is_some_and(|suffix| suffix == "toml")).collect()
}

/// Concatenates the Rust files in all `src` directories below `folder`. `inside` says whether
/// `folder` is itself within such a directory.
fn sources(folder: &Path, inside: bool) -> String {
    let mut text = String::new();
    for entry in fs::read_dir(folder).unwrap().map(|entry| entry.unwrap()) {
        let (path, name) = (entry.path(), entry.file_name());
        if path.is_dir() && name != "target" && !path.is_symlink() {
            text += &sources(&path, inside || name == "src");
        } else if inside && path.extension().is_some_and(|suffix| suffix == "rs") {
            text += &fs::read_to_string(path).unwrap();
        }
    }
    text
}

#[test]
fn the_experiments_of_the_repository() {
    let mut claims = BTreeSet::new();
    let (mut documents, mut with_headline) = (BTreeSet::new(), BTreeSet::new());
    let printed = sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join(".."), false);
    for path in experiments() {
        let experiment = Experiment::read(&path).unwrap();
        let [columns, long, full] =
            [Scale::Short, Scale::Long, Scale::Full].map(|scale| experiment.columns(scale));
        for file in experiment.tables.iter().filter_map(|table| table.published.as_ref()) {
            // A table without any of our configurations would compare nothing.
            let mut csv = csv::Reader::from_path(experiment.folder.join(file)).unwrap();
            let header = csv.headers().unwrap();
            assert!(columns.iter().any(|name| header.iter().any(|h| h == name)), "{file}");
        }
        for label in &experiment.statistics {
            // A misspelt one would leave its claim undecided.
            assert!(
                printed.contains(&format!("\"{label}\"")),
                "{}: nothing prints '{label}'",
                path.display()
            );
        }
        let names = (experiment.plots.iter().flat_map(|plot| &plot.columns))
            .chain(experiment.tables.iter().flat_map(|table| &table.columns))
            .chain(experiment.headlines.iter().flat_map(|headline| &headline.columns))
            .chain(experiment.headlines.iter().flat_map(|headline| &headline.baselines))
            .chain(experiment.claims.iter().flat_map(Claim::columns));
        for name in names {
            let is_named =
                |column: &String| column == name || column.starts_with(&format!("{name} "));
            let known = [&columns, &long, &full].iter().all(|all| all.iter().any(is_named));
            assert!(known, "{}: no configuration '{name}'", path.display());
        }
        if !experiment.headlines.is_empty() {
            with_headline.insert(experiment.document.clone());
        }
        documents.insert(experiment.document);
        claims.extend(experiment.claims.into_iter().map(|claim| claim.id));
    }
    let expected: BTreeSet<String> = (1..=40).map(|number| format!("C{number}")).collect();
    assert_eq!(claims, expected);
    assert_eq!((documents.len(), &documents), (5, &with_headline));
}

/// `cpa-bench reproduce` with the fake verifier; returns its standard error and the [`pages`].
fn reproduce(bench: &Bench, arguments: &[&str]) -> (String, String) {
    let mut command = bench.command(&["reproduce", "--tool", "./fake-verifier"]);
    let output = command.args(arguments).env_remove("CPA_TASKS").output().unwrap();
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    (stderr(&output), pages(bench))
}

/// The overview, followed by the pages of the publications.
fn pages(bench: &Bench) -> String {
    let files = fs::read_dir(bench.folder.join("reproduction")).unwrap();
    let files: BTreeSet<PathBuf> = files.map(|entry| entry.unwrap().path()).collect();
    let pages = files.iter().filter(|path| path.extension().is_some_and(|suffix| suffix == "md"));
    pages.map(|path| fs::read_to_string(path).unwrap()).collect()
}

fn write(bench: &Bench, file: &str, text: &str) {
    let path = bench.folder.join(file);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, text).unwrap();
}

#[test]
fn the_experiments_are_built_in() {
    let bench = Bench::new("reproduce_built_in");
    let list = stdout(&bench.command(&["reproduce", "--list"]).output().unwrap());
    assert_eq!(list.lines().count(), experiments().len(), "{list}");
    // Every experiment has tasks without a collection. This verifier gives up on all of them.
    write(&bench, "fake-verifier", "#!/bin/sh\necho 'Verification result: UNKNOWN'\n");
    let (_, page) = reproduce(&bench, &["--sample", "1", "--tool", "cbmc=./fake-verifier"]);
    assert!(page.contains("40 claims: ") && !page.contains("Tasks: 0."), "{page}");
}

const EXPERIMENT: &str = r#"
title = "An example"
source = "A thesis."
tasks = ["../all.set"]
statistics = ["Size"]
limits = { time = "5s", memory = "1GB" }
run = [{ name = "ours" }, { name = "missing", tool = "none" }]
tools = { none = { command = ["no-such-verifier", "{inputs}"] } }
plot = [{ title = "All", kind = "quantile", metric = "Size" }]
headline = [{ says = "solved", published = "100 %", what = "correct", columns = ["ours"] }]
table = [
    { title = "Table 1", published = "one.csv", metric = "Size" },
    { title = "Table 2", published = "two.csv" },
]

[[claim]]
id = "C2"
says = "ours solves all"
published = "3 of 3"
check = [
    { kind = "solves-all", column = "ours", select = ["a/1"] },
    { kind = "solves-all", column = "ours" },
]

[[claim]]
id = "C3"
says = "ours solves some, indeed all"
known_cause = "another solver"
check = [
    { kind = "value", what = "correct", column = "ours", from = 1 },
    { kind = "solves-all", column = "ours", role = "magnitude" },
]

[[claim]]
id = "C4"
says = "nothing is wrong"
known_cause = "never shown"
check = [{ kind = "nothing-wrong" }]

[[claim]]
id = "C1"
says = "ours solves as many as the other"
check = [{ kind = "order", what = "correct", columns = ["missing", "ours"] }]
"#;

#[test]
fn comparison_with_published_tables() {
    let bench = Bench::new("reproduce");
    let sized = format!("echo 'Size: 7'; {SAFE}");
    bench
        .task("a/1", true, &sized)
        .task("a/2", true, "echo 'Verification result: UNKNOWN'")
        .task("a/3", true, &sized);
    write(&bench, "mine/example.toml", EXPERIMENT);
    let table = "task,program,ours,missing\na/1,one,9,>1800\na/2,two,MO,2.5\n,gone,1.5,1.5\n";
    write(&bench, "mine/one.csv", table);
    write(&bench, "mine/two.csv", "number,ours,missing\ncorrect,1506,1801\n");
    let (_, page) = reproduce(&bench, &["--experiments", "mine"]);
    expect![[r#"
        # Reproduction of the publications

        4 claims: holds 1, same trend 1, differs 1, undecided 1.

        | publication | main result | published | ours |
        | :-- | :-- | :-- | :-- |
        | An example | solved | 100 % | 67 % of 3 tasks |

        | claims of | holds | same trend | differs | undecided |
        | :-- | --: | --: | --: | --: |
        | [An example](an-example.md) | 1 | 1 | 1 | 1 |

    "#]]
    .assert_eq(&page[..page.find("A claim *holds*").unwrap()]);
    assert!(page.contains("- Tools: fake 1.0.\n"), "{page}");
    expect![[r#"
        | claim | statement | status | cause | experiment |
        | :-- | :-- | :-- | :-- | :-- |
        | C1 | ours solves as many as the other | **undecided** | Lacking: measurements (missing: cannot run no-such-verifier: no such program in PATH; name it with --tool). | [example](an-example.md#example) |
        | C2 | ours solves all | **differs** | Observed: ours leaves 1 of 3 unsolved (a/2). | [example](an-example.md#example) |
        | C3 | ours solves some, indeed all | **same trend** | Observed: ours leaves 1 of 3 unsolved (a/2). Known before the run: another solver. | [example](an-example.md#example) |
        | C4 | nothing is wrong | holds |  | [example](an-example.md#example) |
    "#]].assert_eq(&page[page.find("| claim |").unwrap()..page.find("# An example").unwrap()]);
    expect![[r#"
        ## example

        **An example.** A thesis.

        Runs: 3. Tasks: 3. CPU time limit: 5 s.

        - Not run: missing: cannot run no-such-verifier: no such program in PATH; name it with --tool
        - C1 **undecided**: ours solves as many as the other.
          - Ours (**undecided**): missing: cannot run no-such-verifier: no such program in PATH; name it with --tool.
            *Runs:* ours: 2 correct, 1 unknown.
          - Lacking: measurements (missing: cannot run no-such-verifier: no such program in PATH; name it with --tool).
        - C2 **differs**: ours solves all.
          - Published: 3 of 3.
          - Ours (agrees): a/1: ours leaves 0 of 1 unsolved.
          - Ours (**disagrees**): ours leaves 1 of 3 unsolved (a/2).
            *Runs:* ours: 2 correct, 1 unknown.
        - C3 **same trend**: ours solves some, indeed all.
          - Ours (agrees): ours: correct 2.
          - Ours (**disagrees** in magnitude): ours leaves 1 of 3 unsolved (a/2).
            *Runs:* ours: 2 correct, 1 unknown.
          - Known before the run: another solver.
        - C4 holds: nothing is wrong.
          - Ours (agrees): 0 of 2 verdicts are wrong.

        **Table 1.**

        | task | ours | missing |
        | :-- | --: | --: |
        | 1 | 7 \| 9 | n/a \| >1800 |
        | 2 | ? (1) \| MO | n/a \| 2.5 |
        | gone | n/a \| 1.5 | n/a \| 1.5 |
        | 3 | 7 | n/a |
        | solved | 2 of 3 \| 2 of 3 | n/a \| 2 of 3 |

        - (1) unknown: no reason given

        **Table 2.**

        | our 3 tasks | ours | missing |
        | :-- | --: | --: |
        | correct | 2 \| 1506 | n/a \| 1801 |

        ![All](example-all.svg)
    "#]].assert_eq(&page[page.find("## example").unwrap()..]);
    for file in ["example-all.svg", "results/example.html", "results/example/ours/a"] {
        assert!(bench.folder.join("reproduction").join(file).exists(), "{file}");
    }
    let (again, _) = reproduce(&bench, &["--experiments", "mine"]);
    assert!(again.contains("3 of 3 tasks are done already"), "{again}");
    let error = |arguments: &[&str]| stderr(&bench.command(arguments).output().unwrap());
    assert_eq!(
        error(&["reproduce", "exmple", "--experiments", "mine"]),
        "cpa-bench: no experiment 'exmple'; there are example\n"
    );
    assert_eq!(
        error(&["reproduce", "--experiments", "a"]),
        "cpa-bench: no experiments (.toml) in a\n"
    );
}

#[test]
fn a_collection_replaces_generated_programs() {
    let bench = Bench::new("reproduce_collection");
    for number in 1..=5 {
        bench.task(&format!("c/a/{number}"), true, SAFE);
    }
    write(&bench, "c/props/unreach-call.prp", "");
    write(&bench, "c/properties/unreach-call.prp", "");
    write(&bench, "c/a/witness.yml", "- entry_type: invariant_set\n");
    // SV-Benchmarks has tasks without their program, and verdicts with a capital letter.
    let definition = fs::read_to_string(bench.folder.join("c/a/1.yml")).unwrap();
    assert!(definition.contains("expected_verdict: true"), "{definition}");
    write(&bench, "c/a/1.yml", &definition.replace("verdict: true", "verdict: True"));
    write(&bench, "c/b/without-program.yml", &definition);
    write(&bench, "mine/family.c.in", &format!("{SAFE}\n"));
    let experiment = r#"
        title = "T"
        limits = { time = "5s", memory = "1GB" }
        collection = [{ patterns = ["a/*", "b/*", "gone/*"], sample = 3 }]
        long.collection = [{ patterns = ["a/*"], sample = 4 }]
        generate = [{ template = "family.c.in", sizes = [2, 4] }]
        run = [{ name = "ours" }]
        table = [{ title = "T" }]
    "#;
    write(&bench, "mine/one.toml", experiment);
    let tasks = |arguments: &[&str]| {
        let (_, page) = reproduce(&bench, &[&["--experiments", "mine"], arguments].concat());
        let rows = page.lines().skip_while(|line| !line.starts_with("| task")).skip(2);
        rows.filter_map(|row| row.split(' ').nth(1)).collect::<Vec<_>>().join(" ")
    };
    assert_eq!(tasks(&[]), "family_2 family_4 solved");
    assert_eq!(tasks(&["--tasks", "."]), "1 2 4 solved");
    assert_eq!(tasks(&["--tasks", "c", "--long"]), "1 2 4 5 solved");
    assert_eq!(tasks(&["--tasks", "c", "--long", "--sample-percent", "50"]), "1 4 solved");
    assert_eq!(tasks(&["--tasks", "c", "--full"]), "1 2 3 4 5 solved");
}

#[test]
fn a_violation_in_an_abstracted_program_is_no_verdict() {
    let bench = Bench::new("reproduce_abstraction");
    // The abstraction of a script is its comment; without one there is none.
    bench
        .task("a/proved", true, &format!("#{SAFE}"))
        .task("a/spurious", true, &format!("#{UNSAFE}"))
        .task("a/none", true, SAFE);
    let experiment = r#"
        title = "T"
        tasks = ["all.set"]
        limits = { time = "5s", memory = "1GB" }
        run = [{ name = "ours", abstraction = { tool = "uncomment" } }]
        [tools.uncomment]
        command = ["sh", "-c", "sed -n 's/^#//p' \"$0\" | grep . >{output}", "{inputs}"]
    "#;
    write(&bench, "results.toml", experiment);
    bench.command(&["run", "results.toml", "--tool", "./fake-verifier"]).output().unwrap();
    expect![[r#"
        a/none: unknown (no abstracted program)
        a/proved: correct
        a/spurious: unknown (violation in the abstracted program)"#]]
    .assert_eq(&bench.statuses().join("\n"));
}

/// CBMC's failure for a call without a body counts as unknown, unless the callee is `reach_error`.
/// The fake tool prints the lines that CBMC 6.6 prints with `--stop-on-fail`; see
/// `contrib/upstream-bugs/cbmc-bodyless-functions.sh`.
#[test]
fn for_cbmc_a_bodyless_function_is_no_violation() {
    let bench = Bench::new("reproduce_cbmc");
    let fails = |line: &str| format!("echo '  {line}'; echo 'VERIFICATION FAILED'; exit 10");
    bench
        .task("a/assertion", false, &fails("assertion 0"))
        .task("a/bodyless", true, &fails("no body for callee fopen"))
        .task("a/bound", true, &fails("unwinding assertion loop 0"))
        .task("a/target", false, &fails("no body for callee reach_error"));
    let experiment = "title = 'T'\ntasks = ['all.set']\nlimits = { time = '5s', memory = '1GB' }\n\
                      run = [{ name = 'cbmc', tool = 'cbmc' }]";
    write(&bench, "results.toml", experiment);
    bench.command(&["run", "results.toml", "--tool", "cbmc=./fake-verifier"]).output().unwrap();
    expect![[r#"
        a/assertion: correct
        a/bodyless: unknown (no body for callee fopen)
        a/bound: unknown (unwinding assertion loop 0)
        a/target: correct"#]]
    .assert_eq(&bench.statuses().join("\n"));
}

#[test]
fn the_long_run_resumes_within_its_budget() {
    let bench = Bench::new("reproduce_long");
    bench.task("a/1", true, SAFE).task("a/2", true, SAFE);
    let experiment = r#"
        title = "T"
        tasks = ["../all.set"]
        limits = { time = "5s", memory = "1GB" }
        long = { time = "60s" }
        run = [{ name = "ours" }]
        claim = [{ id = "C1", says = "all", check = [{ kind = "solves-all", column = "ours" }] }]
    "#;
    write(&bench, "mine/one.toml", experiment);
    write(&bench, "mine/two.toml", experiment);
    let long = ["--experiments", "mine", "--long"];
    let (_, page) = reproduce(&bench, &[&long[..], &["one", "--sample", "1"]].concat());
    assert!(page.contains("`cpa-bench reproduce one --long --sample 1`"), "{page}");

    // The first run is made to have used all but 30 s of the four hours.
    let read = |file| fs::read_to_string(bench.folder.join(file)).unwrap();
    let results = "reproduction/results-long/one.jsonl";
    let mut record: serde_json::Value = serde_json::from_str(&read(results)).unwrap();
    record["cpu_s"] = (4 * 3600 - 30).into();
    write(&bench, results, &format!("{record}\n"));
    let mut command = bench.command(&["reproduce", "--tool", "./fake-verifier"]);
    assert_eq!(command.args(long).output().unwrap().status.code(), Some(130));
    let page = read("reproduction/README.md");
    assert!(page.contains("undecided 1.") && page.contains("2 more runs of two"), "{page}");

    let (notes, page) = reproduce(&bench, &[&long[..], &["--budget", "5h"]].concat());
    assert!(notes.contains("1 of 2 tasks are done already"), "{notes}");
    assert!(page.contains("holds 1,") && page.contains("limit: 60 s"), "{page}");
}
