// SPDX-License-Identifier: Apache-2.0
//! The text of a hover: the values of the variable under the cursor, and the checks of the line.

use crate::events::{Check, Note, State};

/// The most checks that are listed for one line. A macro may expand to hundreds.
const MAX_CHECKS: usize = 8;

fn is_word(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

/// The variable or member at a byte of a line: on `next` in `list->next->value`, that is
/// `list->next`.
pub(crate) fn variable_at(line: &str, byte: usize) -> Option<&str> {
    let end = line[byte..].find(|c| !is_word(c)).map_or(line.len(), |length| byte + length);
    let mut rest = &line[..end];
    loop {
        let before = rest.trim_end_matches(is_word);
        let name = &rest[before.len()..];
        if name.is_empty() || name.starts_with(char::is_numeric) {
            return None;
        }
        match before.strip_suffix("->").or(before.strip_suffix('.')) {
            Some(holder) => rest = holder,
            None => return Some(&line[before.len()..end]),
        }
    }
}

/// The facts of a state that concern a variable or member, or what it leads to.
fn facts_about<'s>(variable: &str, state: &'s State) -> Vec<&'s str> {
    let is_relevant = |fact: &&str| {
        // Of a comment only the subject counts, since a word such as "size" may also be a variable.
        let code = fact.strip_prefix("// ").and_then(|it| it.split(' ').next()).unwrap_or(fact);
        code.match_indices(variable).any(|(start, _)| {
            let (before, after) = (&code[..start], &code[start + variable.len()..]);
            !before.ends_with(|c| is_word(c) || c == '.' || c == '>') && !after.starts_with(is_word)
        })
    };
    state.iter().map(String::as_str).filter(is_relevant).collect()
}

/// A paragraph on the values of a variable in the states at a line; `None` if nothing is known.
pub(crate) fn values(variable: &str, states: &[State]) -> Option<String> {
    let mut cases = Vec::new();
    for facts in states.iter().map(|state| facts_about(variable, state)) {
        if facts.is_empty() {
            // The variable may have any value in this case, which includes the other cases.
            return None;
        }
        let case = facts.join("\n  ");
        if !cases.contains(&case) {
            cases.push(case);
        }
    }
    if cases.is_empty() {
        return Some("No execution reaches this line without failing a check.".into());
    }
    Some(format!("At this line:\n  {}", cases.join("\nor:\n  ")))
}

/// A paragraph on the checks of a line, the most urgent first; `None` if the line has no checks.
pub(crate) fn checks(checks: &[Check]) -> Option<String> {
    let (proved, mut unproved): (Vec<_>, Vec<_>) = checks.iter().partition(|check| check.holds);
    unproved.sort_by_key(|check| std::cmp::Reverse(check.severity));
    let mut entries = Vec::new();
    let mut previous = None;
    for check in unproved {
        let (heading, mut entry) = ((&check.status, &check.operation), String::new());
        if previous.replace(heading) != Some(heading) {
            entry += &format!("{}: {}\n", check.status, check.operation);
        }
        entry += &format!("  {}", check.message);
        if let Some(Note { place, text }) = &check.origin {
            entry += &format!("\n    {text} at {}:{}", place.file, place.line);
        }
        entries.push(entry);
    }
    // One access has several checks, which share an entry if they hold.
    for group in proved.chunk_by(|a, b| a.operation == b.operation && a.status == b.status) {
        let mut messages = Vec::from_iter(group.iter().map(|check| check.message.as_str()));
        messages.sort_unstable();
        messages.dedup();
        let Check { status, operation, .. } = group[0];
        entries.push(format!("{status}: {operation}\n  {}", messages.join("; ")));
    }
    entries.dedup();
    if entries.len() > MAX_CHECKS {
        let more = entries.drain(MAX_CHECKS..).count();
        entries.push(format!("... and {more} more"));
    }
    (!entries.is_empty()).then(|| entries.join("\n"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_comes_with_its_holders() {
        let line = "  sum += list->next->value + 12;";
        let at = |word| variable_at(line, line.find(word).unwrap() + 1);
        assert_eq!([at("sum"), at("next"), at("12")], [Some("sum"), Some("list->next"), None]);
    }

    #[test]
    fn a_pointer_comes_with_the_contents_of_its_object() {
        let facts =
            ["// p points to object `pair` (size 8) at offset 0", "size <= 7", "p->next < p->size"];
        let state = Vec::from(facts.map(String::from));
        assert_eq!(facts_about("p", &state), [facts[0], facts[2]]);
        assert_eq!(facts_about("size", &state), [facts[1]]);
        assert_eq!(facts_about("p->size", &state), [facts[2]]);
        assert!(facts_about("next", &state).is_empty());
    }

    #[test]
    fn the_values_cover_all_cases() {
        let states = ["i == 1", "i == 2", "i == 1", "n == 0"].map(|fact| vec![fact.to_owned()]);
        let both = "At this line:\n  i == 1\nor:\n  i == 2";
        assert_eq!(values("i", &states[..3]).unwrap(), both);
        assert_eq!(values("i", &states), None);
        assert!(values("i", &[]).unwrap().starts_with("No execution"));
    }
}
