// SPDX-License-Identifier: Apache-2.0
//! Comments that accept the open checks of a line, which a person has reviewed.
//!
//! ```c
//! last = table[count - 1]; // cpa-reviewed: no caller passes an empty table
//! // cpa-reviewed(signed-overflow): there are fewer than 2^31 lines
//! line_number++;
//! seen[kind] = 1; // cpa-reviewed(out-of-bounds-write index 0..255 length 8): there are 5 kinds
//! ```

use std::collections::{BTreeSet, HashMap};

use baseline::{Finding, Ranges, Severity};
use cfa::{Fault, Location};
use itertools::Itertools;

use crate::checks::CheckResult;
use crate::source::{SourceMap, tokens};
use crate::summary::{StatedAssumption, Summary};

/// The word that starts a review comment, by which the user accepts the open checks of a line.
pub const KEYWORD: &str = "cpa-reviewed";

/// A `cpa-reviewed` comment, by which the user accepts the open checks of a line.
#[derive(Clone, PartialEq, Eq, Debug)]
struct Comment {
    location: Location,
    /// The number of the line that the comment concerns.
    line: u32,
    /// The checks that the comment accepts; all checks of the line if the list is empty.
    items: Vec<Item>,
    reason: String,
}

/// An element of the list after the keyword, such as `signed-overflow left 0..`.
#[derive(Clone, PartialEq, Eq, Debug)]
struct Item {
    /// A kind of check.
    rule: String,
    /// The value ranges that the item states. With ranges, the item accepts only one check, whose
    /// ranges must be no worse.
    known: Ranges,
}

impl Item {
    /// The item that accepts an open check as it is.
    fn of(check: &CheckResult) -> Self {
        let known = check.finding.as_ref().map(|finding| finding.known.clone());
        Self { rule: check.rule().into(), known: known.unwrap_or_default() }
    }

    fn parse(text: &str) -> Result<Self, String> {
        let (rule, known) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
        let is_rule = ["assertion", "assumption", "unsupported"].contains(&rule)
            || Fault::ALL.iter().any(|fault| fault.name() == rule);
        if rule == "hypothesis" {
            return Err("the kind of check 'hypothesis' was removed; delete it from the comment, \
                        or name the kinds that --list-open shows for the line"
                .into());
        }
        if !is_rule {
            return Err(format!(
                "'{rule}' is no kind of check; --list-open shows those of the line"
            ));
        }
        Ok(Self { rule: rule.into(), known: known.parse()? })
    }
}

/// The start of a review comment: the keyword `cpa-reviewed` with the list of `items`.
fn head(items: &[Item]) -> String {
    let text = |item: &Item| format!("{} {}", item.rule, item.known).trim_end().to_owned();
    format!("{KEYWORD}({})", items.iter().map(text).join(", "))
}

impl Comment {
    /// Whether the comment applies to checks of the kind `rule`.
    fn concerns(&self, rule: &str) -> bool {
        self.items.is_empty() || self.items.iter().any(|item| item.rule == rule)
    }

    /// Describes how the `open` checks that the comment concerns are worse than the comment states;
    /// `None` if they are not.
    fn regression(&self, open: &[Item]) -> Option<String> {
        if self.items.is_empty() {
            return None;
        }
        let (general, mut unused): (Vec<&Item>, Vec<&Item>) =
            self.items.iter().partition(|item| item.known.is_empty());
        for check in open {
            let is_same_kind = |item: &&Item| item.rule == check.rule;
            let accepts =
                |item: &&Item| is_same_kind(item) && item.known.regression(&check.known).is_none();
            if let Some(position) = unused.iter().position(accepts) {
                unused.remove(position);
            } else if !general.iter().any(is_same_kind) {
                return match unused.into_iter().find(is_same_kind) {
                    Some(item) => item.known.regression(&check.known),
                    None => Some(format!("the line has a further open check '{}'", check.rule)),
                };
            }
        }
        None
    }

    /// Whether the comment states no object size, although one of the `open` checks concerns an
    /// object of fixed size.
    fn omits_size(&self, open: &[Item]) -> bool {
        let is_stated =
            |check: &Item| self.items.iter().any(|it| it.rule == check.rule && it.known.has_size());
        open.iter().any(|check| check.known.has_fixed_size() && !is_stated(check))
    }

    /// The comment without its spacing.
    fn text(&self) -> String {
        format!("{}: {}", head(&self.items), self.reason)
    }

    fn accept(&self, check: &mut CheckResult) {
        check.accepted_because = Some(self.reason.clone());
        if let Some(finding) = &mut check.finding {
            finding.review = Some(self.text());
        }
    }

    /// Accepts the `assumptions` on the line of the comment, and returns whether there are any.
    fn accept_assumptions(&self, assumptions: &mut [StatedAssumption]) -> bool {
        let mut has_accepted = false;
        for StatedAssumption { location, finding, .. } in assumptions {
            if location.file == self.location.file
                && location.line == self.line
                && self.concerns(&finding.rule)
            {
                finding.review = Some(self.text());
                has_accepted = true;
            }
        }
        has_accepted
    }
}

/// The `cpa-reviewed` comments of a program.
#[derive(Clone, Default, Debug)]
pub struct Comments(Vec<Comment>);

impl Comments {
    /// Finds the `cpa-reviewed` comments in `files`.
    ///
    /// # Errors
    /// A message with its place if one has no reason, or names no kind of check.
    pub fn read(sources: &SourceMap<'_>, files: &BTreeSet<&str>) -> Result<Self, String> {
        let mut comments = Vec::new();
        for file in files {
            comments.extend(in_file(file, &sources.lines(file).join("\n"))?);
        }
        Ok(Self(comments))
    }

    /// Gives the open checks the reasons for which they are accepted. Adds a warning to `summary` for each
    /// comment that lacks a size, has expired or is no longer needed, and a note for the first that
    /// could state ranges.
    pub fn apply(&self, checks: &mut [CheckResult], summary: &mut Summary) {
        if self.0.is_empty() {
            return;
        }
        let mut open: HashMap<_, Vec<&mut CheckResult>> = HashMap::new();
        // The first and the last line with a check of each function.
        let mut extents = HashMap::new();
        for check in checks {
            let Location { file, line, .. } = check.source.location.clone();
            let extent =
                extents.entry((file.clone(), check.function.clone())).or_insert((line, line));
            *extent = (extent.0.min(line), extent.1.max(line));
            if check.doubt().is_some() {
                open.entry((file, line)).or_default().push(check);
            }
        }
        // Another run may need a comment in code that this one has not reached.
        let is_analysed = |comment: &Comment| {
            extents.iter().any(|((file, _), &(first, last))| {
                *file == comment.location.file && (first..=last).contains(&comment.line)
            })
        };
        let mut advice = None;
        for comment in &self.0 {
            let place = &comment.location;
            let of_line = open.get_mut(&(place.file.clone(), comment.line)).into_iter().flatten();
            let own = Vec::from_iter(
                of_line.filter(|it| it.needs_review() && comment.concerns(it.rule())),
            );
            let items = Vec::from_iter(own.iter().map(|check| Item::of(check)));
            let accepts_assumption = comment.accept_assumptions(&mut summary.stated_assumptions);
            if own.is_empty() {
                let listing = summary.version_of_code.as_ref().map(|version| &version.listing);
                let row = listing.and_then(|it| it.row_of_line(&place.file, comment.line));
                let review = Some(comment.text());
                summary.idle_reviews.push(Finding {
                    row,
                    review,
                    ..Finding::of_run(Severity::Proved)
                });
            }
            if own.is_empty() && !accepts_assumption && is_analysed(comment) {
                summary.warnings.push(format!("{place}: this review accepts no open check"));
            }
            if comment.omits_size(&items) {
                summary.warnings.push(format!(
                    "{place}: this review does not count, since it would still hold for a smaller \
                     object; if the line is safe, write `{}`",
                    head(&items)
                ));
                continue;
            }
            if let Some(how) = comment.regression(&items) {
                summary.warnings.push(format!(
                    "{place}: this review has expired: {how}; if the line is still safe, write `{}`",
                    head(&items)
                ));
                continue;
            }
            own.into_iter().for_each(|check| comment.accept(check));
            let has_ranges = |items: &[Item]| items.iter().any(|item| !item.known.is_empty());
            if advice.is_none() && has_ranges(&items) && !has_ranges(&comment.items) {
                advice = Some(format!(
                    "{place}: only --since or --baseline notices if this reviewed line gets worse; \
                     with `{}`, every run does",
                    head(&items)
                ));
            }
        }
        summary.notes.extend(advice);
    }
}

fn in_file(file: &str, text: &str) -> Result<Vec<Comment>, String> {
    let mut comments = Vec::new();
    for (start, _) in text.match_indices(KEYWORD) {
        let line_start = text[..start].rfind('\n').map_or(0, |end| end + 1);
        let opener = text[line_start..start].trim_end();
        let Some(code) = opener.strip_suffix("//").or(opener.strip_suffix("/*")) else { continue };
        // Otherwise it lies in a literal.
        if tokens(text, line_start..start).last().is_some_and(|it| it.end > line_start + code.len())
        {
            continue;
        }
        let line_of = |at: usize| text[..at].matches('\n').count() as u32 + 1;
        let column = text[line_start..start].chars().count() as u32 + 1;
        let location = Location { file: file.to_owned(), line: line_of(start), column };
        let rest = &text[start + KEYWORD.len()..];
        let closer = if opener.ends_with("//") { "\n" } else { "*/" };
        let (body, after) = rest.split_once(closer).unwrap_or((rest, ""));
        let (items, reason) = parse(body).map_err(|problem| format!("{location}: {problem}"))?;
        let is_beside_code = !tokens(code, 0..code.len()).is_empty();
        let line = if is_beside_code {
            location.line
        } else {
            line_of(text.len() - skip_comments(after).len())
        };
        comments.push(Comment { location, line, items, reason });
    }
    Ok(comments)
}

/// A text from its first token on.
fn skip_comments(mut text: &str) -> &str {
    loop {
        text = text.trim_start();
        let closer = match text.get(..2) {
            Some("//") => "\n",
            Some("/*") => "*/",
            _ => return text,
        };
        text = text[2..].split_once(closer).map_or("", |(_, after)| after);
    }
}

/// Parses `body`, the text `(ITEMS): reason` or `: reason` after the keyword `cpa-reviewed`, into
/// the items and the reason.
fn parse(body: &str) -> Result<(Vec<Item>, String), String> {
    let (head, reason) = body.split_once(':').unwrap_or((body, ""));
    let reason = reason.split_whitespace().join(" ");
    let list = head.trim().strip_prefix('(').and_then(|list| list.strip_suffix(')'));
    if reason.is_empty() || list.is_none() && !head.trim().is_empty() {
        return Err(format!("a review needs a reason; write `{KEYWORD}: why the line is safe`"));
    }
    let items = list.into_iter().flat_map(|list| list.split(',')).map(str::trim);
    Ok((items.map(Item::parse).try_collect()?, reason))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(text: &str) -> Vec<u32> {
        in_file("a.c", text).unwrap().iter().map(|comment| comment.line).collect()
    }

    #[test]
    fn a_comment_concerns_its_own_line_or_the_next_with_code() {
        assert_eq!(lines("f();\ng(); // cpa-reviewed: safe\nh();"), [2]);
        assert_eq!(lines("// cpa-reviewed: safe,\n// and why\n\nh();"), [4]);
        assert_eq!(lines("/* cpa-reviewed: safe,\n   and why */\nh();"), [3]);
        assert_eq!(lines("/* cpa-reviewed: safe */ h();"), [1]);
    }

    #[test]
    fn the_keyword_counts_only_at_the_start_of_a_comment() {
        assert!(lines("puts(\"// cpa-reviewed: text\"); // see cpa-reviewed").is_empty());
    }

    #[test]
    fn a_reason_and_known_kinds_are_required() {
        let problem = |text| in_file("a.c", text).unwrap_err();
        assert!(problem("f(); // cpa-reviewed").starts_with("a.c:1:9: a review needs a reason"));
        assert!(problem("/* ä */ // cpa-reviewed").starts_with("a.c:1:12: "));
        assert!(problem("// cpa-reviewed(hypothesis): safe").contains("was removed"));
        assert!(problem("/* cpa-reviewed: */").contains("needs a reason"));
        assert!(problem("// cpa-reviewed(bounds): safe").contains("'bounds' is no kind"));
    }
}
