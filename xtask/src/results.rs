// SPDX-License-Identifier: Apache-2.0
//! Generates docs/results/README.md from the result files that `scripts/measure` writes.

use std::path::Path;

use serde_json::Value;

use crate::system;

const FOLDER: &str = "docs/results";

/// A line of a result file of `cpa-bench`.
struct Run(Value);

impl Run {
    fn text(&self, key: &str) -> &str {
        self.0[key].as_str().unwrap_or_default()
    }

    fn seconds(&self) -> f64 {
        self.0["cpu_s"].as_f64().unwrap_or(f64::NAN)
    }

    fn megabytes(&self) -> f64 {
        self.0["memory_bytes"].as_f64().unwrap_or(f64::NAN) / 1e6
    }

    fn is_solved(&self) -> bool {
        self.text("status") == "correct"
    }

    /// Time and memory, or the status if the task is not solved.
    fn usage(&self) -> String {
        if self.is_solved() {
            format!("{:.2} s, {:.0} MB", self.seconds(), self.megabytes())
        } else {
            self.text("status").into()
        }
    }
}

/// The page: `template.md` with its placeholders filled in.
pub(crate) fn page(root: &Path) -> Result<String, String> {
    let folder = root.join(FOLDER);
    let load = |name: &str| -> Result<Vec<Run>, String> {
        let path = folder.join(format!("{name}.jsonl"));
        let parse = |line| serde_json::from_str(line).map(Run);
        let runs: Result<_, _> = system::read(&path)?.lines().map(parse).collect();
        runs.map_err(|error| format!("{}: {error}", path.display()))
    };
    let (real, default, presets) = (load("real-code")?, load("default")?, load("presets")?);
    let parts = [
        ("{provenance}", system::read(&folder.join("provenance.txt"))?.trim().to_string()),
        ("{real}", beside_cbmc(&real, "real")),
        ("{growth}", beside_cbmc(&real, "growth")),
        ("{default}", counts(&default, "property")),
        ("{witnesses}", witnesses(&default)),
        ("{presets}", counts(&presets, "config")),
        ("{contradicted}", contradicted(default.iter().chain(&presets).chain(&real))),
    ];
    let template = system::read(&folder.join("template.md"))?;
    Ok(parts.iter().fold(template, |page, (placeholder, text)| page.replace(placeholder, text)))
}

fn table(header: &[&str], rows: impl IntoIterator<Item = Vec<String>>) -> String {
    let rule = format!("|---|{}", "--:|".repeat(header.len() - 1));
    let rows = rows.into_iter().map(|row| format!("| {} |", row.join(" | ")));
    let lines: Vec<String> =
        [format!("| {} |", header.join(" | ")), rule].into_iter().chain(rows).collect();
    lines.join("\n")
}

/// Renders a Markdown table that compares the time and memory of `cpa-verify` and CBMC on each task
/// of `category`, followed by geometric means over the tasks that both solve.
fn beside_cbmc(runs: &[Run], category: &str) -> String {
    let of = |tool| {
        runs.iter().filter(move |r| r.text("category") == category && r.text("config") == tool)
    };
    let peer = |ours: &Run| of("cbmc").find(|run| run.text("task") == ours.text("task"));
    let pairs: Vec<_> = of("cpa-verify").filter_map(|ours| Some((ours, peer(ours)?))).collect();
    let rows = pairs.iter().map(|(ours, peer)| {
        let name = ours.text("task").rsplit('/').next().unwrap_or_default();
        vec![format!("`{name}`"), ours.usage(), peer.usage()]
    });
    let common: Vec<_> = pairs.iter().filter(|(a, b)| a.is_solved() && b.is_solved()).collect();
    let ratio = |measure: fn(&Run) -> f64| {
        let sum: f64 = common.iter().map(|(a, b)| (measure(a) / measure(b)).ln()).sum();
        (sum / common.len() as f64).exp()
    };
    format!(
        "{}\n\nOn the {} that both decide, `cpa-verify` needs {:.2} times CBMC's CPU time and {:.2} \
         times its\npeak memory (geometric means).",
        table(&["Harness", "`cpa-verify`", "CBMC 6.6"], rows),
        common.len(),
        ratio(Run::seconds),
        ratio(Run::megabytes),
    )
}

/// The runs by their value of `key`, in the order of the file.
fn groups<'r>(runs: &'r [Run], key: &str) -> Vec<(&'r str, Vec<&'r Run>)> {
    let mut groups: Vec<(&str, Vec<&Run>)> = Vec::new();
    for run in runs {
        match groups.iter_mut().find(|(name, _)| *name == run.text(key)) {
            Some((_, members)) => members.push(run),
            None => groups.push((run.text(key), vec![run])),
        }
    }
    groups
}

fn count(runs: &[&Run], holds: impl Fn(&Run) -> bool) -> String {
    runs.iter().filter(|run| holds(run)).count().to_string()
}

fn counts(runs: &[Run], key: &str) -> String {
    let rows = groups(runs, key).into_iter().map(|(name, runs)| {
        let mut times: Vec<_> =
            runs.iter().filter(|r| r.is_solved()).map(|r| r.seconds()).collect();
        times.sort_by(f64::total_cmp);
        vec![
            format!("`{name}`"),
            runs.len().to_string(),
            times.len().to_string(),
            count(&runs, |run| run.is_solved() && run.text("verdict") == "true"),
            count(&runs, |run| run.is_solved() && run.text("verdict") == "false"),
            count(&runs, |run| run.text("status") == "wrong"),
            times.get(times.len() / 2).map_or("-".into(), |time| format!("{time:.2} s")),
        ]
    });
    table(&["", "Tasks", "Solved", "TRUE", "FALSE", "Against the label", "Median time"], rows)
}

fn witnesses(runs: &[Run]) -> String {
    let is = |run: &Run, outcome: &str| run.0["validation"]["outcome"] == outcome;
    let is_inductive = |run: &Run| run.0["validation"]["inductive"] == true;
    let rows = groups(runs, "property").into_iter().map(|(name, runs)| {
        let (proofs, violations): (Vec<&Run>, Vec<&Run>) = runs
            .iter()
            .filter(|run| run.0["validation"].is_object())
            .partition(|run| run.text("verdict") == "true");
        vec![
            format!("`{name}`"),
            proofs.len().to_string(),
            count(&proofs, |run| is(run, "confirmed") && is_inductive(run)),
            count(&proofs, |run| is(run, "confirmed") && !is_inductive(run)),
            violations.len().to_string(),
            count(&violations, |run| is(run, "confirmed")),
            count(&runs, |run| is(run, "rejected")),
        ]
    });
    table(&["", "TRUE", "Inductive", "Proved again", "FALSE", "Confirmed", "Rejected"], rows)
}

/// A Markdown list of the runs whose verdict contradicts the task's expected verdict, or "None.".
fn contradicted<'r>(runs: impl Iterator<Item = &'r Run>) -> String {
    let line = |run: &Run| format!("- `{}`, `{}`", run.text("task"), run.text("property"));
    let lines: Vec<_> = runs.filter(|run| run.text("status") == "wrong").map(line).collect();
    if lines.is_empty() { "None.".into() } else { lines.join("\n") }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn ratios_cover_only_the_tasks_that_both_tools_solve() {
        let run = |task: &str, config: &str, status: &str, seconds: f64| {
            Run(json!({"task": task, "category": "real", "config": config, "status": status,
                       "cpu_s": seconds, "memory_bytes": 2e6}))
        };
        let runs = [
            run("real/a", "cpa-verify", "correct", 1.0),
            run("real/a", "cbmc", "correct", 4.0),
            run("real/b", "cpa-verify", "timeout", 10.0),
            run("real/b", "cbmc", "correct", 1.0),
        ];
        let text = beside_cbmc(&runs, "real");
        assert!(text.contains("| `b` | timeout | 1.00 s, 2 MB |"), "{text}");
        assert!(
            text.contains("On the 1 that both decide, `cpa-verify` needs 0.25 times"),
            "{text}"
        );
    }
}
