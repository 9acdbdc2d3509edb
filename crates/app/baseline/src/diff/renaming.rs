// SPDX-License-Identifier: Apache-2.0
//! Infers which identifiers were renamed.
//!
//! A name is renamed if aligned lines have another name in its place, it no longer occurs, and the other name did
//! not occur before. For a local variable, this must hold only within one top-level definition.

use std::cell::OnceCell;
use std::collections::HashMap;
use std::ops::Range;

use itertools::Itertools;
use similar::{Algorithm, DiffTag, capture_diff_slices};

use super::Hunk;
use crate::line::{Line, is_name};

/// A renamed identifier occurs at least in its declaration and in one use.
const MIN_OCCURRENCES: usize = 2;

/// The lines of one version, with the number of occurrences of each name. Most edits need no counts.
struct Version<'l> {
    lines: &'l [Line],
    counts: OnceCell<HashMap<&'l str, usize>>,
    /// The first row of each top-level definition.
    definitions: OnceCell<Vec<usize>>,
}

impl<'l> Version<'l> {
    fn new(lines: &'l [Line]) -> Self {
        Self { lines, counts: OnceCell::new(), definitions: OnceCell::new() }
    }

    fn count(&self, name: &str) -> usize {
        let count = || self.lines.iter().flat_map(Line::tokens).filter(|it| is_name(it)).counts();
        self.counts.get_or_init(count).get(name).copied().unwrap_or(0)
    }

    /// The rows of the top-level definition that contains `row`.
    fn definition(&self, row: usize) -> Range<usize> {
        let starts = self.definitions.get_or_init(|| starts_of_definitions(self.lines));
        let next = starts.partition_point(|&start| start <= row);
        starts[next - 1]..starts.get(next).copied().unwrap_or(self.lines.len())
    }

    /// How often `name` occurs in the definition around `row`, other than as a member.
    fn local_count(&self, name: &str, row: usize) -> usize {
        let tokens = self.lines[self.definition(row)].iter().flat_map(Line::tokens);
        let pairs = [""].into_iter().chain(tokens).tuple_windows();
        pairs.filter(|&(before, token)| token == name && before != "." && before != "->").count()
    }
}

/// The rows that follow a `;` or `}` outside of all braces. Each branch of a conditional directive starts at the
/// depth of the first.
fn starts_of_definitions(lines: &[Line]) -> Vec<usize> {
    let (mut starts, mut depth, mut outer_depths) = (vec![0], 0_usize, Vec::new());
    for (row, line) in lines.iter().enumerate() {
        if line.text.starts_with("# if") {
            outer_depths.push(depth);
        } else if line.text.starts_with("# el") {
            depth = outer_depths.last().copied().unwrap_or(depth);
        } else if line.text.starts_with("# endif") {
            outer_depths.pop();
        }
        depth += line.tokens().filter(|&token| token == "{").count();
        depth = depth.saturating_sub(line.tokens().filter(|&token| token == "}").count());
        if depth == 0 && line.text.ends_with([';', '}']) {
            starts.push(row + 1);
        }
    }
    starts
}

/// The renamings between two versions that have been found so far.
pub(super) struct Renamings<'l> {
    old: Version<'l>,
    new: Version<'l>,
    /// The new name of each identifier that is renamed throughout the program.
    global: HashMap<&'l str, &'l str>,
}

impl<'l> Renamings<'l> {
    pub(super) fn new(old: &'l [Line], new: &'l [Line]) -> Self {
        Self { old: Version::new(old), new: Version::new(new), global: HashMap::new() }
    }

    /// What an old token is in the new version, unless it is a renamed local variable.
    pub(super) fn renamed<'t>(&self, token: &'t str) -> &'t str
    where
        'l: 't,
    {
        self.global.get(token).copied().unwrap_or(token)
    }

    /// The pairs of an old and a new row in `hunk` that differ only by renaming.
    pub(super) fn renamed_lines(&mut self, hunk: &Hunk) -> Vec<(usize, usize)> {
        let shape =
            |line: &Line| line.tokens().map(|it| if is_name(it) { "_" } else { it }).join(" ");
        let old_shapes = Vec::from_iter(self.old.lines[hunk.old.clone()].iter().map(shape));
        let new_shapes = Vec::from_iter(self.new.lines[hunk.new.clone()].iter().map(shape));
        let mut pairs = Vec::new();
        for operation in capture_diff_slices(Algorithm::Myers, &old_shapes, &new_shapes) {
            if let (DiffTag::Equal, removed, added) = operation.as_tag_tuple() {
                let rows = |(from, to)| (hunk.old.start + from, hunk.new.start + to);
                pairs.extend(removed.zip(added).map(rows));
            }
        }
        pairs.retain(|&(old_row, new_row)| self.explain(old_row, new_row));
        pairs
    }

    /// Whether renamings explain all differences between two lines of the same shape. Notes the global ones.
    fn explain(&mut self, old_row: usize, new_row: usize) -> bool {
        let Self { old, new, global } = self;
        let mut is_explained = true;
        for (from, to) in old.lines[old_row].tokens().zip(new.lines[new_row].tokens()) {
            if from == to {
                continue;
            }
            if new.count(from) == 0 && old.count(to) == 0 && old.count(from) >= MIN_OCCURRENCES {
                is_explained &= *global.entry(from).or_insert(to) == to;
            } else {
                is_explained &= new.local_count(from, new_row) == 0
                    && old.local_count(to, old_row) == 0
                    && old.local_count(from, old_row) >= MIN_OCCURRENCES;
            }
        }
        is_explained
    }
}
