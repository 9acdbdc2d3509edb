// SPDX-License-Identifier: Apache-2.0
//! A lexical guess at the function bodies that need not be parsed.
//!
//! The guess at reachability need not be sound: if a skipped body turns out to be reachable,
//! everything is parsed. But an unreachable body is never skipped if it may matter, by a static
//! assertion or by taking the address of a global variable that is used.

use std::sync::Arc;

use cfa::Source;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::ast::Range;
use crate::{ParseTree, parallel, prepass};

/// The parts of a unit that are not parsed. All others keep their offsets.
#[derive(Clone, Default)]
pub struct Skipped {
    /// The source ranges of the unused declarations, as found by
    /// [`crate::unused_declarations::find`].
    pub declarations: Vec<Range>,
    /// The function bodies that are read as empty.
    pub(crate) bodies: Vec<Range>,
    /// An earlier tree of the unit that has all parts which are not skipped. If it is given,
    /// nothing is parsed.
    pub(crate) tree: Option<Arc<ParseTree>>,
}

impl Skipped {
    /// Skips some declarations, given in ascending order.
    pub fn new(declarations: Vec<Range>) -> Self {
        Self { declarations, ..Self::default() }
    }

    /// Uses the earlier `tree` in place of a new parse, provided that the tree lacks nothing but
    /// the declarations that are skipped now. The tree must be of the same text.
    #[must_use]
    pub fn reusing(self, tree: Option<Arc<ParseTree>>) -> Self {
        Self { tree: tree.filter(|tree| tree.lacks_only(&self.declarations)), ..self }
    }

    /// Whether an earlier tree takes the place of a parse.
    pub fn reuses_tree(&self) -> bool {
        self.tree.is_some()
    }
}

fn words(text: &[u8]) -> impl DoubleEndedIterator<Item = &[u8]> {
    text.split(|&c| !c.is_ascii_alphanumeric() && c != b'_').filter(|word| !word.is_empty())
}

fn is_static_assertion(word: &[u8]) -> bool {
    matches!(word, b"_Static_assert" | b"static_assert")
}

/// The word before the first bracket or initialiser of a declaration.
fn declared_name(text: &[u8]) -> &[u8] {
    let end = text.iter().position(|c| b"([=".contains(c)).unwrap_or(0);
    words(&text[..end]).next_back().unwrap_or_default()
}

/// The words of a text outside braces and evident lists of parameters.
fn outer_words(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    let mut depth = 0usize;
    let outer = text.split_inclusive(|c| b"{}".contains(c)).filter(move |part| {
        let is_outer = depth == 0;
        depth = if part.ends_with(b"{") { depth + 1 } else { depth.saturating_sub(1) };
        is_outer
    });
    outer.flat_map(|part| part.split(|&c| c == b'(')).flat_map(|part| {
        let end = part.iter().position(|&c| c == b')').filter(|_| starts_with_type(part));
        words(&part[end.unwrap_or(0)..])
    })
}

/// Whether a text starts with a word and another word or `*`, as no declarator does.
fn starts_with_type(text: &[u8]) -> bool {
    let text = text.trim_ascii_start();
    let length = text.iter().take_while(|&&c| c.is_ascii_alphanumeric() || c == b'_').count();
    let next = text[length..].trim_ascii_start().first();
    length > 0 && next.is_some_and(|&c| c.is_ascii_alphabetic() || b"_*".contains(&c))
}

/// The first word after each `&` that is no part of `&&`.
fn addressed_words(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    let mut end = 0;
    text.chunk_by(|a, b| (*a == b'&') == (*b == b'&')).filter_map(move |run| {
        end += run.len();
        words(&text[end..]).next().filter(|_| run[0] == b'&' && run.len() % 2 == 1)
    })
}

/// Adds to what is `skipped` of each source the bodies of the functions that no chain of names
/// connects to one of `roots`. Uses at most `cores` cores.
pub fn skip_unused_bodies(sources: &[Source], roots: &[&str], cores: u32, skipped: &mut [Skipped]) {
    if skipped.iter().all(Skipped::reuses_tree) {
        return;
    }
    let scan = |unit: usize| prepass::scan(&sources[unit].text, &skipped[unit].declarations).ok();
    let scans = parallel::map(cores, sources.len(), scan);
    let mut definitions: FxHashMap<&[u8], Vec<&[u8]>> = FxHashMap::default();
    let mut functions = vec![Vec::new(); sources.len()];
    let mut open = Vec::from_iter(roots.iter().map(|name| name.as_bytes()));
    let mut globals = FxHashSet::default();
    for (unit, (scan, functions)) in scans.iter().zip(&mut functions).enumerate() {
        let Some(prepass::Prepass { base, bodies, .. }) = scan else { continue };
        let mut done = 0;
        // Each part of the text ends with a body, which is empty before a gap and at the end.
        let last = (base.len() as u32, base.len() as u32);
        let gaps = skipped[unit].declarations.iter().chain([&last]);
        let mut parts = Vec::from_iter(gaps.map(|&(start, end)| (start, start, end)));
        parts.extend(bodies.iter().map(|&(start, end)| (start, end, end)));
        parts.sort_unstable();
        for (start, end, next) in parts {
            let Some(between) = base.get(done..start as usize) else { continue };
            let mut declarations = between.rsplit(|&c| c == b';');
            let head = declarations.next().unwrap_or_default();
            let name = declared_name(head);
            globals.extend(outer_words(&between[..between.len() - head.len()]));
            for object in declarations.filter(|text| text.contains(&b'=')) {
                definitions.entry(declared_name(object)).or_default().push(object);
            }
            let bytes = start as usize..end as usize;
            if words(sources[unit].text[bytes.clone()].as_bytes()).any(is_static_assertion) {
                open.push(name);
            }
            definitions.entry(name).or_default().push(&base[bytes.clone()]);
            functions.extend((start < end).then_some((name, &base[bytes], (start, end))));
            done = next as usize;
        }
    }
    open.push(b"");
    let mut used = FxHashSet::default();
    while let Some(name) = open.pop() {
        used.insert(name);
        open.extend(definitions.remove(name).into_iter().flatten().flat_map(words));
    }
    let is_variable =
        |word: &[u8]| word == b"_Generic" || (used.contains(word) && globals.contains(word));
    for (functions, skipped) in functions.into_iter().zip(skipped) {
        for (name, text, range) in functions {
            if !used.contains(name) && !addressed_words(text).any(is_variable) {
                skipped.bodies.push(range);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn unused_bodies(text: &str) -> Vec<Range> {
        let mut skipped = [Skipped::default()];
        skip_unused_bodies(
            &[Source { name: "a.c".into(), text: text.into() }],
            &["main"],
            1,
            &mut skipped,
        );
        skipped[0].bodies.clone()
    }

    #[test]
    fn bodies_that_may_matter_are_kept() {
        let text = "int n, m; void *a(void) { return &m; } void *b(void) { return &(n); }
            void c(void) { _Static_assert(1); } int main(void) { return n; }";
        assert_eq!(unused_bodies(text), [(24, 38)]);
    }

    #[test]
    fn calls_and_initialisers_are_followed() {
        let text = "int a(void) { return 1; } int b(void) { return 2; } void *table[] = { b };
            int main(void) { return !table[0]; } void *other = a;";
        assert_eq!(unused_bodies(text), [(12, 25)]);
    }
}
