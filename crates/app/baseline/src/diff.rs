// SPDX-License-Identifier: Apache-2.0
//! Where each token of the new version of a program comes from.
//!
//! The files are paired by name or else by contents, and their lines are aligned by a patience diff. Three steps then
//! explain the lines that are left: identifiers were [renamed](renaming), lines were moved to any place in any
//! file, or some tokens of a line were edited.

mod renaming;

use std::collections::{BTreeSet, HashMap, HashSet};
use std::ops::Range;

use itertools::Itertools;
use similar::{Algorithm, DiffTag, capture_diff_slices};

use self::renaming::Renamings;
use crate::line::{Line, is_name};

/// The fewest letters and digits in a block of lines that counts as moved, as for `git diff --color-moved`.
const MIN_MOVED_LETTERS: usize = 20;
/// The most removed lines with equal text that are tried as the start of a moved block.
const MAX_MOVE_CANDIDATES: usize = 64;
/// A hunk with more tokens is not compared token by token, which may take quadratic time.
const MAX_HUNK_TOKENS: usize = 4000;
/// The share of common tokens from which a hunk counts as edited. Otherwise it is rewritten, and only runs of
/// `MIN_KEPT_TOKENS` are kept.
const MIN_SIMILARITY: f32 = 0.6;
const MIN_KEPT_TOKENS: usize = 8;

/// A token, by its row and its index in the line.
pub(crate) type Position = (usize, usize);

/// Where a line of the new version comes from.
#[derive(Clone, PartialEq, Debug)]
enum Origin {
    New,
    /// The line of the old version with this row, up to renaming.
    Line(usize),
    /// The origins of the tokens that an edit has kept, by their indices.
    Tokens(HashMap<usize, Position>),
}

/// Consecutive old lines, and the new lines that replace them.
struct Hunk {
    old: Range<usize>,
    new: Range<usize>,
}

/// The difference between the lines of two versions.
pub(crate) struct Diff {
    origins: Vec<Origin>,
    /// Whether each old line is the origin of a whole new line.
    is_kept: Vec<bool>,
    /// The new rows that a diff of lines shows as added.
    pub(crate) changed: BTreeSet<usize>,
    /// The new rows next to which lines are only deleted.
    pub(crate) beside_deletions: BTreeSet<usize>,
    /// The number of those deleted lines.
    pub(crate) deleted: usize,
}

impl Diff {
    pub(crate) fn between(old: &[Line], new: &[Line]) -> Self {
        let mut diff = Self {
            origins: vec![Origin::New; new.len()],
            is_kept: vec![false; old.len()],
            changed: BTreeSet::new(),
            beside_deletions: BTreeSet::new(),
            deleted: 0,
        };
        let mut hunks = Vec::new();
        for files in pair_files(old, new) {
            hunks.extend(diff.align_lines(old, new, &files));
        }
        diff.changed = diff.origins.iter().positions(|it| *it == Origin::New).collect();
        let mut renamings = Renamings::new(old, new);
        for hunk in &hunks {
            for (old_row, new_row) in renamings.renamed_lines(hunk) {
                diff.keep(old_row, new_row);
            }
        }
        diff.find_moves(old, new, &renamings);
        for hunk in &hunks {
            diff.align_tokens(old, new, hunk, &renamings);
        }
        diff
    }

    /// Where a token of the new version was in the old one; `None` if it is new.
    pub(crate) fn origin(&self, (row, index): Position) -> Option<Position> {
        match &self.origins[row] {
            Origin::New => None,
            Origin::Line(old_row) => Some((*old_row, index)),
            Origin::Tokens(kept) => kept.get(&index).copied(),
        }
    }

    /// Whether the old line with this `row` is in the new version as a whole.
    pub(crate) fn keeps(&self, row: usize) -> bool {
        self.is_kept[row]
    }

    /// The new rows that are not only renamed or moved, and those beside deletions.
    pub(crate) fn edited(&self) -> BTreeSet<usize> {
        let edited = self.origins.iter().positions(|it| !matches!(it, Origin::Line(_)));
        edited.chain(self.beside_deletions.iter().copied()).collect()
    }

    fn keep(&mut self, old_row: usize, new_row: usize) {
        self.origins[new_row] = Origin::Line(old_row);
        self.is_kept[old_row] = true;
    }

    /// Keeps the equal lines of a pair of files, and returns the hunks that replace lines.
    fn align_lines(&mut self, old: &[Line], new: &[Line], files: &Hunk) -> Vec<Hunk> {
        let [old_texts, new_texts] = [&old[files.old.clone()], &new[files.new.clone()]]
            .map(|lines| Vec::from_iter(lines.iter().map(|line| &line.text)));
        let mut hunks = Vec::new();
        if old_texts == new_texts {
            files.old.clone().zip(files.new.clone()).for_each(|(from, to)| self.keep(from, to));
            return hunks;
        }
        for operation in capture_diff_slices(Algorithm::Patience, &old_texts, &new_texts) {
            let (tag, removed, added) = operation.as_tag_tuple();
            let hunk = Hunk {
                old: files.old.start + removed.start..files.old.start + removed.end,
                new: files.new.start + added.start..files.new.start + added.end,
            };
            match tag {
                DiffTag::Equal => hunk.old.zip(hunk.new).for_each(|(from, to)| self.keep(from, to)),
                DiffTag::Replace => hunks.push(hunk),
                DiffTag::Insert => {}
                DiffTag::Delete => {
                    let neighbours = [hunk.new.start.saturating_sub(1), hunk.new.start];
                    let rows = neighbours.into_iter().filter(|row| files.new.contains(row));
                    self.beside_deletions.extend(rows);
                    self.deleted += hunk.old.len();
                }
            }
        }
        hunks
    }

    /// Keeps the blocks of lines that are removed in one place and added in another.
    fn find_moves(&mut self, old: &[Line], new: &[Line], renamings: &Renamings<'_>) {
        let removed = self.is_kept.iter().positions(|is_kept| !is_kept);
        let text = |row: usize| old[row].tokens().map(|it| renamings.renamed(it)).join(" ");
        let texts = HashMap::<usize, String>::from_iter(removed.map(|row| (row, text(row))));
        let by_text = texts.keys().copied().sorted().into_group_map_by(|row| &texts[row]);
        for start in 0..new.len() {
            let is_moved = |&(from, to): &(usize, usize)| {
                self.origins[to] == Origin::New
                    && !self.is_kept[from]
                    && texts[&from] == new[to].text
            };
            let block = |&first: &usize| {
                Vec::from_iter((first..old.len()).zip(start..new.len()).take_while(is_moved))
            };
            let candidates = by_text.get(&new[start].text).map_or(&[][..], Vec::as_slice);
            let blocks = candidates.iter().take(MAX_MOVE_CANDIDATES).map(block);
            let Some(longest) = blocks.max_by_key(Vec::len) else { continue };
            let letters = longest.iter().flat_map(|&(_, to)| new[to].text.chars());
            let is_unambiguous = candidates.len() == 1 && new[start].tokens().any(is_name);
            if is_unambiguous
                || letters.filter(|c| c.is_alphanumeric()).count() >= MIN_MOVED_LETTERS
            {
                longest.into_iter().for_each(|(from, to)| self.keep(from, to));
            }
        }
    }

    /// Keeps the common tokens of the lines of `hunk` that are still unexplained.
    fn align_tokens(&mut self, old: &[Line], new: &[Line], hunk: &Hunk, renamings: &Renamings<'_>) {
        let removed = hunk.old.clone().filter(|&row| !self.is_kept[row]);
        let added = hunk.new.clone().filter(|&row| self.origins[row] == Origin::New);
        let (old_positions, mut old_tokens) = tokens_of(old, removed);
        let (new_positions, new_tokens) = tokens_of(new, added);
        if old_tokens.len() + new_tokens.len() > MAX_HUNK_TOKENS {
            return;
        }
        old_tokens.iter_mut().for_each(|token| *token = renamings.renamed(token));
        let operations = capture_diff_slices(Algorithm::Myers, &old_tokens, &new_tokens);
        let similarity = similar::diff_ratio(&operations, old_tokens.len(), new_tokens.len());
        for (tag, removed, added) in operations.iter().map(|it| it.as_tag_tuple()) {
            if tag != DiffTag::Equal || similarity < MIN_SIMILARITY && added.len() < MIN_KEPT_TOKENS
            {
                continue;
            }
            for (&from, &(row, index)) in old_positions[removed].iter().zip(&new_positions[added]) {
                match &mut self.origins[row] {
                    Origin::Tokens(kept) => _ = kept.insert(index, from),
                    origin => *origin = Origin::Tokens([(index, from)].into()),
                }
            }
        }
    }
}

/// The positions and the texts of the tokens in some `rows`.
fn tokens_of(lines: &[Line], rows: impl Iterator<Item = usize>) -> (Vec<Position>, Vec<&str>) {
    let of_row = |row: usize| {
        lines[row].tokens().enumerate().map(move |(index, token)| ((row, index), token))
    };
    rows.flat_map(of_row).unzip()
}

/// The rows of each file.
fn files(lines: &[Line]) -> Vec<Range<usize>> {
    let mut end = 0;
    let rows = |file: &[Line]| {
        end += file.len();
        end - file.len()..end
    };
    lines.chunk_by(|one, other| one.file == other.file).map(rows).collect()
}

/// Pairs each new file with the old one of the same name, or else with a removed file that has at least half of
/// its lines.
fn pair_files(old: &[Line], new: &[Line]) -> Vec<Hunk> {
    let (mut removed, mut added, mut pairs) = (files(old), Vec::new(), Vec::new());
    for rows in files(new) {
        match removed.iter().position(|it| old[it.start].file == new[rows.start].file) {
            Some(position) => pairs.push(Hunk { old: removed.remove(position), new: rows }),
            None => added.push(rows),
        }
    }
    for rows in added {
        let texts = HashSet::<&str>::from_iter(new[rows.clone()].iter().map(|it| &*it.text));
        let common = |file: &Range<usize>| {
            old[file.clone()].iter().filter(|line| texts.contains(&*line.text)).count()
        };
        let best = removed.iter().map(common).enumerate().max_by_key(|&(_, common)| common);
        if let Some((position, common)) = best
            && 2 * common >= rows.len().min(removed[position].len())
        {
            pairs.push(Hunk { old: removed.remove(position), new: rows });
        }
    }
    pairs
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Lines are separated by `|`, and `@NAME` starts a file.
    fn lines(text: &str) -> Vec<Line> {
        let (mut file, mut lines) = ("a.c", Vec::new());
        for line in text.split('|').map(str::trim) {
            match line.strip_prefix('@') {
                Some(name) => file = name,
                None => lines.push(Line::new(file.into(), 0, line.split(' '))),
            }
        }
        lines
    }

    /// For each new line, the old row if the whole line is kept, `~` if some tokens are, and otherwise `+`.
    fn origins(old: &str, new: &str) -> String {
        let show = |origin: &Origin| match origin {
            Origin::New => "+".into(),
            Origin::Line(row) => row.to_string(),
            Origin::Tokens(_) => "~".into(),
        };
        Diff::between(&lines(old), &lines(new)).origins.iter().map(show).join(" ")
    }

    #[test]
    fn a_local_may_be_renamed_but_not_replaced_by_another() {
        let old = "f ( a , b , i ) { | a [ i ] = 0 ; | } | g ( i ) { | }";
        assert_eq!(
            origins(old, "f ( a , b , k ) { | a [ k ] = 0 ; | } | g ( i ) { | }"),
            "0 1 2 3 4"
        );
        assert_eq!(
            origins(old, "f ( a , b , i ) { | b [ i ] = 0 ; | } | g ( i ) { | }"),
            "0 ~ 2 3 4"
        );
    }

    #[test]
    fn a_function_may_be_renamed_and_moved_to_another_file() {
        let old = "count ( ) { | lines ++ ; | } | main ( ) { | return count ( ) ; | }";
        let new = "main ( ) { | return number ( ) ; | } | @b.c | number ( ) { | lines ++ ; | }";
        assert_eq!(origins(old, new), "3 4 5 0 1 2");
    }

    #[test]
    fn extracted_lines_and_renamed_files_are_kept() {
        let old = "main ( ) { | begin ( ) ; | while ( * name ) | name ++ ; | end ( ) ; | }";
        let new = "@b.c | skip ( name ) { | while ( * name ) | name ++ ; | } | \
                   main ( ) { | begin ( ) ; | skip ( name ) ; | end ( ) ; | }";
        assert!(origins(old, new).starts_with("+ 2 3 + 0 1"), "{}", origins(old, new));
    }

    #[test]
    fn an_edit_keeps_the_other_tokens_and_a_rewrite_keeps_none() {
        let diff =
            Diff::between(&lines("if ( p [ 4 ] == 1 )"), &lines("if ( ! q && | p [ 4 ] == 2 )"));
        assert_eq!([diff.origin((1, 0)), diff.origin((1, 5))], [Some((0, 2)), None]);
        assert_eq!(origins("x = * p + 1 ;", "while ( n -- ) sum += * p ++ ;"), "+");
    }
}
