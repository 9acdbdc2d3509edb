// SPDX-License-Identifier: Apache-2.0
//! Outputs replace only earlier outputs, and leave no stale ones.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use crate::{Bench, RUN, SAFE};

const FOREIGN: &str = "no earlier output";
const LINK: &str = "a link leads it out";

const EXPERIMENT: &str = "title = 'T'\ntasks = ['../all.set']\nrun = [{ name = 'ours' }]\n\
                          limits = { time = '5s', memory = '1GB' }\n\
                          plot = [{ title = 'All', kind = 'quantile' }]\n";
const REPRODUCE: [&str; 5] = ["reproduce", "--tool", "./fake-verifier", "--experiments", "mine"];

/// A folder with one task, whose run leaves the file `ran`.
fn bench(name: &str) -> Bench {
    let bench = Bench::new(name);
    bench.task("a/one", true, &format!("touch '{}/ran'; {SAFE}", bench.folder.display()));
    bench
}

fn run<'a>(arguments: &[&'a str]) -> Vec<&'a str> {
    [&RUN, arguments].concat()
}

#[test]
fn places_are_checked_before_the_runs() {
    let bench = bench("places_are_checked");
    for mode in ["--overwrite", "--resume"] {
        for text in ["my notes", "my\nnotes\n", "{\"my\":"] {
            bench.write("notes", text);
            bench.refuses(&run(&[mode, "--output", "notes"]), "notes", FOREIGN);
        }
        bench.refuses(&run(&[mode, "--output", "a/one.c"]), "a/one.c", "it is an input");
    }
    bench.write("x.setup.json", "{}");
    bench.refuses(&run(&["--output", "x.jsonl"]), "x.setup.json", FOREIGN);
    bench.write("logs/a/one.unreach-call.log", "my notes");
    bench.refuses(&run(&["--log-dir", "logs"]), "logs/a/one.unreach-call.log", FOREIGN);
    bench.write("mine/t.toml", EXPERIMENT);
    bench.write("README.md", "# My project\n");
    bench.refuses(&[&REPRODUCE[..], &["--folder", "."]].concat(), "README.md", FOREIGN);
    assert!(!bench.has("ran"));
}

#[test]
fn no_link_leads_out_of_a_folder() {
    let bench = bench("no_link_leads_out");
    bench.write("mine/t.toml", EXPERIMENT);
    bench.write("elsewhere/file", "");
    for link in ["logs/a", "reproduction/results"] {
        fs::create_dir(bench.folder.join(link).parent().unwrap()).unwrap();
        symlink("../elsewhere", bench.folder.join(link)).unwrap();
    }
    symlink("../elsewhere/file", bench.folder.join("logs/r.jsonl")).unwrap();
    bench.refuses(&run(&["--log-dir", "logs"]), "elsewhere/file", LINK);
    bench.refuses(&run(&["--output", "logs/r.jsonl"]), "elsewhere/file", LINK);
    bench.refuses(&REPRODUCE, "elsewhere/file", LINK);
    assert_eq!(fs::read_dir(bench.folder.join("elsewhere")).unwrap().count(), 1);
}

#[test]
fn a_report_replaces_only_itself_unedited() {
    let bench = bench("a_report_replaces");
    bench.succeeds(&RUN);
    bench.succeeds(&run(&["--output", "other.jsonl"]));
    for (command, file) in [
        (&["table", "--format", "csv"][..], "t.csv"),
        (&["table", "--format", "html"], "t.html"),
        (&["score"], "new/s.txt"),
        (&["plot", "quantile"], "q.svg"),
        (&["plot", "quantile"], "q.png"),
    ] {
        let report = |results, file| [command, &[results, "-o", file]].concat();
        bench.refuses(&report("results.jsonl", "results.jsonl"), "results.jsonl", "an input");
        bench.refuses(&report("results.jsonl", "other.jsonl"), "other.jsonl", FOREIGN);
        bench.succeeds(&report("results.jsonl", file));
        bench.succeeds(&report("other.jsonl", file));
        bench.write(file, &format!("{} ", bench.read(file)));
        bench.refuses(&report("results.jsonl", file), file, "has been edited");
    }
    assert!(bench.succeeds(&["score", "results.jsonl", "-o", "/dev/stdout"]).contains("total"));
    let merge = ["merge", "results.jsonl", "other.jsonl", "--overwrite", "-o", "other.jsonl"];
    bench.refuses(&merge, "other.jsonl", "an input");
}

#[test]
fn stale_outputs_are_removed() {
    let bench = bench("stale_outputs");
    bench.task("a/two", true, SAFE);
    bench.succeeds(&run(&["--log-dir", "logs", "--validate"]));
    bench.task("a/one", true, SAFE);
    bench.succeeds(&run(&["--log-dir", "logs", "--resume"]));
    assert!(!bench.has("logs/a/one.unreach-call.validation.log"));
    assert!(bench.has("logs/a/two.unreach-call.validation.log"));
    bench.succeeds(&run(&["--log-dir", "logs", "--overwrite", "--filter", "one"]));
    assert!(bench.has("logs/a/one.unreach-call.log") && !bench.has("logs/a/two.unreach-call.log"));

    bench.succeeds(&run(&["--output", "other.jsonl"]));
    bench.succeeds(&["export", "results.jsonl", "other.jsonl"]);
    assert!(bench.has("results.other.results.xml"));
    bench.succeeds(&["export", "results.jsonl"]);
    assert!(bench.has("results.results.results.xml") && !bench.has("results.other.results.xml"));

    bench.write("mine/t.toml", EXPERIMENT);
    bench.write("mine/u.toml", &EXPERIMENT.replace("'T'", "'U'"));
    bench.succeeds(&REPRODUCE);
    assert!(bench.has("reproduction/u.md") && bench.has("reproduction/u-all.svg"));
    bench.succeeds(&[&REPRODUCE[..], &["t"]].concat());
    assert!(!bench.has("reproduction/u.md") && !bench.has("reproduction/u-all.svg"));
    assert!(bench.has("reproduction/results/u.jsonl") && bench.has("reproduction/results/u.html"));
}

#[test]
fn the_pages_of_the_repository_can_be_generated_again() {
    let bench = Bench::new("pages_of_the_repository");
    let pages = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/reproduction");
    for page in fs::read_dir(pages).unwrap().flatten().filter(|it| it.path().is_file()) {
        let name = format!("pages/{}", page.file_name().display());
        bench.write(&name, &fs::read_to_string(page.path()).unwrap());
    }
    let tools = ["--tool", "./fake-verifier", "--tool", "cbmc=./fake-verifier"];
    let mut command = bench.command(&["reproduce", "--folder", "pages", "--budget", "1ms"]);
    let output = command.args(tools).env_remove("CPA_TASKS").output().unwrap();
    assert_eq!(output.status.code(), Some(130), "{}", crate::stderr(&output));
    assert!(bench.read("pages/README.md").contains("undecided 40"));
}

#[test]
fn a_job_script_keeps_edits_and_takes_no_commands() {
    let bench = bench("a_job_script");
    let submit = |options: &[&'static str]| {
        [&["submit", "--engine", "slurm", "--dry-run"], options, &["--"], &RUN[1..]].concat()
    };
    bench.succeeds(&submit(&[]));
    bench.succeeds(&submit(&["--sbatch=--wait"]));
    bench.refuses(&submit(&["--sbatch=--wait\ntouch ran"]), "parts/job.sh", "no line break");
    bench.write("parts/job.sh", &bench.read("parts/job.sh").replace("--wait", "--hold"));
    bench.refuses(&submit(&[]), "parts/job.sh", "has been edited");
}

#[test]
fn a_page_embeds_nothing_but_logs() {
    let bench = bench("a_page_embeds");
    bench.succeeds(&run(&["--log-dir", "logs"]));
    let page = || bench.succeeds(&["table", "--format", "html", "results.jsonl"]);
    assert!(page().contains("Verification result: TRUE"));
    bench.write("private", "my password");
    let results = bench.read("results.jsonl");
    bench.write("results.jsonl", &results.replace("logs/a/one.unreach-call.log", "private"));
    assert!(!page().contains("my password"));
}
