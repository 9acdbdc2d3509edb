// SPDX-License-Identifier: Apache-2.0
//! The English phrases that permit a null pointer, and the names to which they refer.

use std::collections::BTreeSet;

pub(super) const NEGATIONS: &[&str] =
    &["not", "never", "no", "non", "neither", "nor", "none", "cannot", "t"];
const RESULTS: &[&str] = &["return", "returns", "returned", "retval", "result"];
const CONSEQUENCES: &[&str] = &["undefined", "crash", "crashes", "abort", "aborts", "asserts"];
/// After "null", these mean the character.
const CHARACTERS: &[&str] =
    &["terminated", "terminator", "terminating", "byte", "bytes", "char", "character", "padded"];
/// These may stand between a name and what is said about it.
const FILLERS: &[&str] =
    &["which", "that", "is", "are", "both", "pointer", "parameter", "argument", "callback", ","];
/// These are names only if they are marked up, or if a verb follows.
const PARTICLES: &[&str] = &["a", "at", "by", "from", "in", "it", "of", "on", "to"];

struct Word {
    /// In lower case.
    text: String,
    /// The position of the name that it is.
    name: Option<usize>,
    /// Whether it starts a paragraph, as `@param`, `@return` and `name:` do.
    is_heading: bool,
}

/// The positions of the `names` that a `comment` permits to be null. It may belong to one, its `owner`.
pub(super) fn optional(comment: &str, names: &[&str], mut owner: Option<usize>) -> BTreeSet<usize> {
    let (words, mut found, mut topic) = (words(comment, names), BTreeSet::new(), None);
    for mut clause in words.chunk_by(|a, b| a.text != "." && !b.is_heading) {
        if clause[0].is_heading {
            let is_parameter = clause[0].text == "param";
            let name = if is_parameter { clause.get(1) } else { clause.first() };
            if is_parameter || clause[0].name.is_some() || RESULTS.contains(&&*clause[0].text) {
                (owner, topic) = (name.and_then(|it| it.name), None);
            }
            if owner.is_some() {
                clause = &clause[1 + usize::from(is_parameter)..];
            }
        }
        let texts = Vec::from_iter(clause.iter().map(|it| it.text.as_str()));
        if !has(&texts, CONSEQUENCES) {
            for at in 0..clause.len() {
                found.extend(permitted(clause, &texts, at, owner, topic));
            }
        }
        topic = clause.iter().find_map(|it| it.name).filter(|_| !has(&texts, RESULTS));
    }
    found
}

pub(super) fn has(texts: &[&str], list: &[&str]) -> bool {
    texts.iter().any(|it| list.contains(it))
}

/// The names that the word `at` of a `clause` permits to be null. `topic` is what "it" would mean.
fn permitted(
    clause: &[Word],
    texts: &[&str],
    at: usize,
    owner: Option<usize>,
    topic: Option<usize>,
) -> Vec<usize> {
    let name = |at: usize| clause.get(at).and_then(|it| it.name);
    let (before, after) = (&texts[..at], &texts[at + 1..]);
    if after.first().is_some_and(|it| CHARACTERS.contains(it)) {
        return Vec::new();
    }
    let start = match (before, texts[at], after) {
        ([.., "if" | "when" | "unless", _, "is"], "null", _) if name(at - 2).is_some() => {
            return Vec::from_iter(name(at - 2));
        }
        ([.., "if" | "when", _, "is", "not" | "non"], "null", _) if name(at - 3).is_some() => {
            return Vec::from_iter(name(at - 3));
        }
        (
            [.., "may" | "can" | "might"],
            "be",
            ["null", rest @ ..] | ["a" | "left", "null", rest @ ..],
        ) if !rest.first().is_some_and(|it| CHARACTERS.contains(it)) => at - 1,
        ([.., "may" | "can", "also" | "safely", "be"], "null", _) => at - 3,
        ([.., "if" | "when", "not" | "non"], "null", _) if owner.is_some() => at - 2,
        ([.., "or" | "if" | "when" | "unless"] | [], "null", _) if owner.is_some() => at,
        ([.., ","], "null", ["if" | "for" | "to" | "means", ..]) if owner.is_some() => at,
        ([.., "pass" | "use"], "null", _) => at - 1,
        (_, "nullable", _) | (_, "optional", [] | ["." | ",", ..]) => at,
        ([] | ["a" | "an" | "the"], "optional", _) if owner.is_some() => at,
        (_, "optional", _) if name(at + 1).is_some() => at,
        _ => return Vec::new(),
    };
    let before = &texts[..start];
    if has(before.rsplit(|it| *it == ",").next().unwrap_or_default(), NEGATIONS) {
        return Vec::new();
    }
    let object = match (before.len() < at, texts[at], after) {
        (true, "null", ["for" | "as", ..]) => name(at + 2),
        (_, "optional", _) => name(at + 1),
        _ => None,
    };
    if let Some(object) = object {
        return vec![object];
    }
    let is_about_result = has(before, RESULTS);
    let subject = clause[..start].iter().rev().skip_while(|it| FILLERS.contains(&&*it.text));
    let mut subject = subject.peekable();
    let is_named = subject.peek().is_some_and(|it| it.name.is_some());
    // The other names in the paragraph of a parameter mostly describe it.
    if is_named
        && (owner.is_none() && !is_about_result || texts[at] == "be" && !before.ends_with(&[","]))
    {
        let list =
            subject.take_while(|it| it.name.is_some() || has(&[&it.text], &["and", "or", ","]));
        return list.filter_map(|it| it.name).collect();
    }
    let is_continued = matches!(before, [] | ["it" | "this"] | ["it" | "this", "is"]);
    let implied = if is_continued { topic } else { name(0).or(name(1)) };
    Vec::from_iter(owner.or(implied).filter(|_| !is_about_result))
}

/// The words of each clause of a `comment`, in lower case.
pub(super) fn clauses(comment: &str) -> Vec<Vec<String>> {
    let words = words(comment, &[]);
    let clauses = words.chunk_by(|a, b| a.text != "." && !b.is_heading);
    clauses.map(|clause| clause.iter().map(|it| it.text.clone()).collect()).collect()
}

/// The words of a `comment`, with "," for a comma or parenthesis and "." for the end of a clause.
fn words(comment: &str, names: &[&str]) -> Vec<Word> {
    let is_letter = |it: char| it.is_alphanumeric() || it == '_';
    let mark = |text: &str| Word { text: text.into(), name: None, is_heading: false };
    let mut words = Vec::new();
    for line in comment.lines() {
        let (mut rest, mut is_first) = (line, true);
        while let Some(first) = rest.chars().next() {
            let length = rest.find(|it| !is_letter(it)).unwrap_or(rest.len());
            let before = &line[..line.len() - rest.len()];
            let (word, after) = rest.split_at(length.max(first.len_utf8()));
            rest = after;
            match first {
                '.' | ';' if !after.starts_with(is_letter) => words.push(mark(".")),
                ',' | '(' | ')' => words.push(mark(",")),
                // The direction of a parameter, as in `@param[out]`.
                '[' if before.trim_end().ends_with("param") => {
                    rest = after.split_once(']').map_or(after, |it| it.1);
                }
                _ if is_letter(first) => {
                    let text = word.to_lowercase().replace("nullptr", "null");
                    let is_tag = before.ends_with(['@', '\\']);
                    // A command such as `@p` or `\c` only marks up the next word.
                    if is_tag && matches!(word, "a" | "c" | "p") && !names.contains(&word) {
                        continue;
                    }
                    let has_colon = after.starts_with(':') || after.trim_start().starts_with("- ");
                    let is_name = !PARTICLES.contains(&&*text)
                        || is_tag
                        || has_colon
                        || before.ends_with(['`', '\'', '"'])
                        || words.last().is_some_and(|it: &Word| it.text == "param")
                        || text != "it"
                            && [" may ", " can ", " is "].iter().any(|it| after.starts_with(it));
                    let name = names.iter().position(|it| it.eq_ignore_ascii_case(word));
                    let name = name.filter(|_| is_name && !after.starts_with("->"));
                    let is_heading =
                        is_tag && name.is_none() || is_first && has_colon && name.is_some();
                    words.push(Word { text, name, is_heading });
                    is_first = false;
                }
                _ => {}
            }
        }
    }
    words
}
