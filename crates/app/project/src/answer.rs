// SPDX-License-Identifier: Apache-2.0
//! The answer of a project about a change, as text.

use std::collections::BTreeMap;

use baseline::Judgement;
use plain_text::one_line;
use report::change::unanalysed;
use report::text::some_of;

use crate::accounting::Account;
use crate::change::Compared;
use crate::outcome::Outcome;

/// The most files that a note names.
const MAX_NAMED: usize = 3;

/// The answers of the programs that the change since `revision` affects, and last the answer for the project.
pub(crate) fn text(revision: &str, compared: &Compared<'_>, account: &Account) -> String {
    let Compared { outcomes, spared, unread } = compared;
    let has_passed =
        |it: &&Outcome<'_>| it.answer().is_some_and(|it| it.result == Judgement::Passed);
    let others =
        Vec::from_iter(outcomes.iter().filter(|it| !has_passed(it)).map(|it| &*it.proof.name));
    let is_overruled = others.is_empty() && !account.unchecked.is_empty();
    let mut notes = Vec::new();
    if !spared.is_empty() {
        let names = some_of(spared, MAX_NAMED);
        notes.push(format!(
            "Not compared, since other programs have checked the changed lines: {names}"
        ));
    }
    if !unread.is_empty() {
        let names = some_of(unread, MAX_NAMED);
        notes.push(format!(
            "Not read within the time limit, and last seen without the changed code: {names}"
        ));
    }
    if !account.exempt.is_empty() {
        let names = Vec::from_iter(account.exempt.iter().map(String::as_str));
        notes.push(format!(
            "Not analysed, as tests, examples, excluded or for other builds: {}",
            some_of(&names, MAX_NAMED)
        ));
    }
    if is_overruled {
        notes.push("Next: add a program, a library's header or a harness with that code to the project file, or list the file in its `exclude`.".into());
        notes.push(format!(
            "Change since {revision}: INCOMPLETE, since {}.",
            unanalysed(&account.unchecked)
        ));
    } else if !account.unchecked.is_empty() {
        notes.push(format!("Note: {}", unanalysed(&account.unchecked)));
    }
    let mut notes = Vec::from_iter(notes.iter().map(|note| one_line(note).into_owned()));
    if let [outcome] = &outcomes[..]
        && let Some((last, body)) = outcome.answer().and_then(|it| it.text.split_last())
    {
        notes.extend((!is_overruled).then(|| last.clone()));
        return [body, &notes].concat().join("\n") + "\n";
    }
    let (mut paragraphs, unchanged) = paragraphs(outcomes, is_overruled);
    let all = outcomes.len();
    notes.extend(match (&others[..], unchanged) {
        _ if is_overruled || all == 1 => None,
        ([], 0) => Some(format!("All {all} programs have PASSED.")),
        ([], _) => {
            Some(format!("All {all} programs have PASSED; the change does not affect {unchanged}."))
        }
        _ => Some(format!("Of {all} programs, these have not passed: {}.", others.join(", "))),
    });
    paragraphs.extend((!notes.is_empty()).then(|| notes.join("\n")));
    paragraphs.join("\n\n") + "\n"
}

/// One paragraph for the programs that say the same, and the number of programs whose code is unchanged. With
/// `omits_verdict`, the last line of each answer is left out.
fn paragraphs(outcomes: &[Outcome<'_>], omits_verdict: bool) -> (Vec<String>, usize) {
    let (mut groups, mut unchanged) = (Vec::<(Vec<&str>, String)>::new(), 0);
    let mut positions = BTreeMap::new();
    for outcome in outcomes {
        let text = match (&outcome.output, outcome.answer()) {
            (Err(error), _) => format!(" {error}"),
            (_, Some(answer)) if answer.text.len() > 1 => {
                format!(
                    "\n{}",
                    answer.text[..answer.text.len() - usize::from(omits_verdict)].join("\n")
                )
            }
            (Ok(_), _) => {
                unchanged += 1;
                continue;
            }
        };
        let position = *positions.entry(text.clone()).or_insert(groups.len());
        if position == groups.len() {
            groups.push((Vec::new(), text));
        }
        groups[position].0.push(&outcome.proof.name);
    }
    (groups.iter().map(|(names, text)| format!("{}:{text}", names.join(", "))).collect(), unchanged)
}
