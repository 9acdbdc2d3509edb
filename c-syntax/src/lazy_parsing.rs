// SPDX-License-Identifier: Apache-2.0
//! A lexical guess at the function bodies that need not be parsed.
//!
//! It need not be sound: if `reachability` finds a skipped body reachable, everything is parsed.

use cfa::Source;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::ast::Range;
use crate::prepass;

fn words(text: &[u8]) -> impl DoubleEndedIterator<Item = &[u8]> {
    text.split(|&c| !c.is_ascii_alphanumeric() && c != b'_').filter(|word| !word.is_empty())
}

/// The word before the first bracket or initialiser of a declaration.
fn declared_name(text: &[u8]) -> &[u8] {
    let end = text.iter().position(|c| b"([=".contains(c)).unwrap_or(0);
    words(&text[..end]).next_back().unwrap_or_default()
}

/// For each source, the bodies of the functions that no chain of names connects to one of `roots`.
pub fn unused_bodies(sources: &[Source], roots: &[&str]) -> Vec<Vec<Range>> {
    let scans = Vec::from_iter(sources.iter().map(|source| prepass::scan(&source.text).ok()));
    let mut definitions: FxHashMap<&[u8], Vec<&[u8]>> = FxHashMap::default();
    let mut functions = vec![Vec::new(); sources.len()];
    for (scan, functions) in scans.iter().zip(&mut functions) {
        let Some(prepass::Prepass { base, bodies, .. }) = scan else { continue };
        let mut done = 0;
        for &(start, end) in bodies.iter().chain([&(base.len() as u32, base.len() as u32)]) {
            let Some(between) = base.get(done..start as usize) else { continue };
            let mut declarations = between.rsplit(|&c| c == b';');
            let name = declared_name(declarations.next().unwrap_or_default());
            for object in declarations.filter(|text| text.contains(&b'=')) {
                definitions.entry(declared_name(object)).or_default().push(object);
            }
            definitions.entry(name).or_default().push(&base[start as usize..end as usize]);
            functions.extend((start < end).then_some((name, (start, end))));
            done = end as usize;
        }
    }
    let mut open = Vec::from_iter(roots.iter().map(|name| name.as_bytes()));
    open.push(b"");
    let mut used = FxHashSet::default();
    while let Some(name) = open.pop() {
        used.insert(name);
        open.extend(definitions.remove(name).into_iter().flatten().flat_map(words));
    }
    let unused = |functions: Vec<(&[u8], Range)>| {
        functions.into_iter().filter(|one| !used.contains(one.0)).map(|one| one.1).collect()
    };
    functions.into_iter().map(unused).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn calls_and_initialisers_are_followed() {
        let text = "int a(void) { return 1; } int b(void) { return 2; } void *table[] = { b };
            int main(void) { return !table[0]; } void *other = a;";
        let unused = unused_bodies(&[Source { name: "a.c".into(), text: text.into() }], &["main"]);
        assert_eq!(unused, [[(12, 25)]]);
    }
}
