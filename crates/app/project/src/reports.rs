// SPDX-License-Identifier: Apache-2.0
//! The results of all proofs: as a table, and in JUnit's XML.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use comfy_table::CellAlignment;
use file_io::{Kind, Outputs};
use report::text::some_of;

use crate::acceptance::Acceptance;
use crate::file::Proof;
use crate::outcome::{Lines, Outcome, Output, Problem, Verdict};
use crate::{coverage, index, sarif};

/// The most findings of one proof that are printed.
const MAX_FINDINGS: usize = 3;
/// The maximum number of findings of one proof in the JUnit file and in `index.html`.
pub(crate) const MAX_WRITTEN_FINDINGS: usize = 50;
/// The most assumptions that are printed.
const MAX_ASSUMPTIONS: usize = 20;

pub(crate) const HEADINGS: [&str; 8] =
    ["Proof", "Result", "proved", "dead", "violated", "open", "assumed", "time"];

pub(crate) fn cells(outcome: &Outcome<'_>) -> [String; 8] {
    let Lines { proved, dead, violated, open, .. } = outcome.lines();
    [
        outcome.proof.name.clone(),
        outcome.verdict().name().into(),
        proved.to_string(),
        dead.to_string(),
        violated.to_string(),
        open.to_string(),
        outcome.assumptions().count().to_string(),
        outcome.time.map_or("cached".into(), |time| format!("{:.1} s", time.as_secs_f64())),
    ]
}

/// A line for each contract that is used, and that none of these proofs has proved.
fn unproved_contracts(outcomes: &[Outcome<'_>]) -> BTreeSet<String> {
    let proofs = outcomes.iter().filter(|outcome| outcome.verdict() == Verdict::Proved);
    let proved =
        Vec::from_iter(proofs.flat_map(Outcome::contracts).filter(|used| used.is_enforced));
    let mut lines = BTreeSet::new();
    for assumed in outcomes.iter().flat_map(Outcome::contracts).filter(|used| !used.is_enforced) {
        let name = &assumed.name;
        let variants = Vec::from_iter(proved.iter().filter(|used| used.name == *name));
        if variants.is_empty() {
            lines.insert(format!("The contract of '{name}' is used, but not proved in this run"));
        } else if variants.iter().all(|used| used.digest != assumed.digest) {
            lines.insert(format!(
                "The contract of '{name}' is used, but proved only with another text; compare the macros"
            ));
        }
    }
    lines
}

/// The messages of the first `most` problems, followed by a line that counts the omitted ones, if
/// any.
pub(crate) fn messages(problems: &[Problem], most: usize) -> Vec<String> {
    let mut lines = Vec::from_iter(problems.iter().take(most).map(|it| it.message.clone()));
    if problems.len() > most {
        lines.push(format!("and {} more checks", problems.len() - most));
    }
    lines
}

/// What a proof says besides its findings, such as that it is vacuous.
pub(crate) fn warnings<'o>(
    outcome: &'o Outcome<'_>,
    acceptance: &'o Acceptance,
) -> impl Iterator<Item = &'o str> {
    let findings = acceptance.new_problems(outcome);
    let all = outcome.output.iter().flat_map(Output::notifications);
    all.filter(|&text| findings.iter().all(|finding| !finding.message.ends_with(text)))
}

/// A line for each assumption, with the proofs that make it. The rarest come first.
fn assumptions(outcomes: &[Outcome<'_>]) -> Vec<String> {
    let mut proofs = BTreeMap::<&str, Vec<&str>>::new();
    for outcome in outcomes {
        for assumption in outcome.assumptions() {
            proofs.entry(assumption).or_default().push(&outcome.proof.name);
        }
    }
    // The contracts have lines of their own, unless they are proved.
    proofs.retain(|assumption, _| !assumption.ends_with("' satisfies its contract"));
    let mut all = Vec::from_iter(proofs);
    all.sort_by_key(|(_, names)| names.len());
    let line =
        |(text, names): &(&str, Vec<&str>)| format!("Assumed in {}: {text}", some_of(names, 1));
    let mut lines = Vec::from_iter(all.iter().take(MAX_ASSUMPTIONS).map(line));
    if let more @ 1.. = all.len() - lines.len() {
        lines.push(format!("And {more} more assumptions; --output-path writes all"));
    }
    lines
}

/// A line for each setting without which proofs have run, and for each contract that is not proved.
pub(crate) fn caveats(outcomes: &[Outcome<'_>]) -> Vec<String> {
    let mut settings = BTreeMap::new();
    for setting in outcomes.iter().flat_map(|outcome| &outcome.proof.not_honoured) {
        *settings.entry(setting).or_insert(0) += 1;
    }
    let line = |(setting, count)| format!("Not honoured: {setting} (in {count} of these proofs)");
    settings.into_iter().map(line).chain(unproved_contracts(outcomes)).collect()
}

/// The lines below the table; `total` is the number of proofs in the project.
fn conclusion(outcomes: &[Outcome<'_>], acceptance: &Acceptance, total: usize) -> Vec<String> {
    let mut lines = Vec::new();
    let mut errors = BTreeMap::<_, Vec<_>>::new();
    for outcome in outcomes {
        if let Err(error) = &outcome.output {
            errors.entry(error).or_default().push(outcome.proof.name.as_str());
            continue;
        }
        let findings = messages(acceptance.new_problems(outcome), MAX_FINDINGS);
        let all = findings.iter().map(String::as_str).chain(warnings(outcome, acceptance));
        lines.extend(all.map(|text| format!("{}: {text}", outcome.proof.name)));
    }
    lines.extend(errors.iter().map(|(error, names)| format!("{}: {error}", some_of(names, 1))));
    lines.extend(assumptions(outcomes));
    lines.extend(caveats(outcomes));
    if acceptance.obsolete > 0 {
        lines.push(format!(
            "Checks of the baseline that are fixed or gone: {}",
            acceptance.obsolete
        ));
    }
    for outcome in outcomes {
        if let reviewed @ 1.. = outcome.lines().reviewed {
            lines.push(format!("{}: reviewed lines, not proved: {reviewed}", outcome.proof.name));
        }
    }
    let count = |verdict| outcomes.iter().filter(|it| it.verdict() == verdict).count();
    let counts = [Verdict::Proved, Verdict::Violated, Verdict::Open, Verdict::Error]
        .map(|verdict| format!("{} {}", count(verdict), verdict.name()));
    let accepted = outcomes.iter().filter(|it| acceptance.judge(it) == Verdict::Proved).count();
    let mut last = format!("{} of {total} proofs: {}", outcomes.len(), counts.join(", "));
    if accepted > count(Verdict::Proved) {
        last += &format!(
            "; {} accepted by the baseline or by reviews",
            accepted - count(Verdict::Proved)
        );
    }
    lines.push(last);
    lines
}

pub(crate) fn table(outcomes: &[Outcome<'_>], acceptance: &Acceptance, total: usize) -> String {
    let mut table = comfy_table::Table::new();
    table.load_style(comfy_table::presets::NOTHING);
    table.add_row(HEADINGS).add_rows(outcomes.iter().map(cells));
    for column in table.column_iter_mut() {
        column.set_padding((if column.index == 0 { 0 } else { 2 }, 0));
        if column.index > 1 {
            column.set_cell_alignment(CellAlignment::Right);
        }
    }
    format!("{table}\n\n{}\n", conclusion(outcomes, acceptance, total).join("\n"))
}

/// `text` as the content of an element or an attribute in XML or HTML.
pub(crate) fn escape(text: &str) -> String {
    quick_xml::escape::escape(plain_text::xml_characters(text)).into_owned()
}

fn junit(outcomes: &[Outcome<'_>], acceptance: &Acceptance) -> String {
    let case = |outcome: &Outcome<'_>| {
        let findings = acceptance.new_problems(outcome);
        let details = messages(findings, MAX_WRITTEN_FINDINGS).join("\n");
        let mut body = findings.first().map_or(String::new(), |first| {
            let element = if first.verdict == Verdict::Error { "error" } else { "failure" };
            let (kind, message) = (first.verdict.name(), escape(&first.message));
            format!(
                "<{element} type=\"{kind}\" message=\"{message}\">{}</{element}>",
                escape(&details)
            )
        });
        let assumed = outcome.assumptions().map(|text| format!("Assumed: {text}\n"));
        let not_honoured =
            outcome.proof.not_honoured.iter().map(|it| format!("Not honoured: {it}\n"));
        let warnings = warnings(outcome, acceptance).map(|text| format!("Warning: {text}\n"));
        let remarks = String::from_iter(warnings.chain(not_honoured).chain(assumed));
        if !remarks.is_empty() {
            body += &format!("<system-out>{}</system-out>", escape(&remarks));
        }
        let (name, time) = (&outcome.proof.name, outcome.time.unwrap_or_default().as_secs_f64());
        format!(
            "  <testcase classname=\"proofs\" name=\"{name}\" time=\"{time:.3}\">{body}</testcase>\n"
        )
    };
    let count = |verdict| outcomes.iter().filter(|it| acceptance.judge(it) == verdict).count();
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n\
         <testsuite name=\"cpa-verify\" tests=\"{}\" failures=\"{}\" errors=\"{}\">\n{}</testsuite>\n",
        outcomes.len(),
        count(Verdict::Incomplete) + count(Verdict::Open) + count(Verdict::Violated),
        count(Verdict::Error),
        String::from_iter(outcomes.iter().map(case))
    )
}

/// The files of `--output-path`, apart from the pages of the proofs.
const FILES: [&str; 4] = ["coverage.info", "junit.xml", "results.sarif", "index.html"];

/// Checks that the results of the `proofs` can be written to a `directory`.
pub(crate) fn plan(
    outputs: &mut Outputs,
    directory: &Path,
    proofs: &[Proof],
) -> Result<(), String> {
    outputs.plan_folder(directory)?;
    let mut names = proofs.iter().map(index::file_of_proof).chain(FILES.map(String::from));
    Ok(names.try_for_each(|name| outputs.plan(&directory.join(name), Kind::Listed))?)
}

pub(crate) fn write_all(
    outputs: &Outputs,
    directory: &Path,
    outcomes: &[Outcome<'_>],
    acceptance: &Acceptance,
) -> Result<(), String> {
    let write = |name: &str, text: &str| {
        outputs.write(&directory.join(name), Kind::Listed, &plain_text::encode(text))
    };
    for (file, page) in outcomes.iter().filter_map(index::page_of_proof) {
        write(&file, &page)?;
    }
    let coverage = coverage::by_file(outcomes);
    let texts = [
        coverage::lcov(&coverage),
        junit(outcomes, acceptance),
        sarif::log(outcomes).to_string(),
        index::page(outcomes, acceptance, &coverage),
    ];
    Ok(FILES.iter().zip(texts).try_for_each(|(name, text)| write(name, &text))?)
}
