// SPDX-License-Identifier: Apache-2.0
//! Removal of the prototypes and static inline functions that a unit never names.
//!
//! They are most of the text of headers, and are recognised without parsing it. The rest of the unit
//! keeps its meaning, its lines and its columns.

use std::ops::Range;

use cfa::Source;
use rustc_hash::FxHashMap;

use crate::lazy_parsing::{starts_with_type, words};
use crate::mangling::MANGLED;
use crate::prepass::{self, Prepass};

/// The keywords without a leading underscore that a parenthesis may follow in a declaration.
const KEYWORDS: &str = "alignas asm bool char const double extern float inline int long restrict \
    short signed static static_assert typeof typeof_unqual unsigned void volatile";

/// Whether a declaration with this word, without its underscores, matters although its name is not used.
fn has_effect(word: &[u8]) -> bool {
    matches!(
        word,
        b"alias"
            | b"copy"
            | b"ifunc"
            | b"weakref"
            | b"constructor"
            | b"destructor"
            | b"section"
            | b"used"
            | b"interrupt"
            | b"signal"
            | b"Static_assert"
            | b"static_assert"
    )
}

/// A declaration or a function definition at file scope, with the blanks before it.
struct Item {
    range: Range<usize>,
    /// The offset of its body or its semicolon.
    head_end: usize,
}

fn items(Prepass { base, bodies, .. }: &Prepass) -> Vec<Item> {
    let (mut items, mut start, mut at, mut depth) = (Vec::new(), 0, 0, 0);
    let mut bodies = bodies.iter().peekable();
    while at < base.len() {
        let head_end = at;
        if let Some(&(_, end)) = bodies.next_if(|body| body.0 as usize <= at) {
            at = at.max(end as usize);
        } else {
            match base[at] {
                b'"' | b'\'' => at = prepass::literal_end(base, at).map_or(at, |end| end - 1),
                b'{' | b'(' => depth += 1,
                b'}' | b')' => depth -= 1,
                _ => {}
            }
            at += 1;
            if depth != 0 || base[head_end] != b';' {
                continue;
            }
        }
        items.push(Item { range: start..at, head_end });
        start = at;
    }
    items
}

/// The name in a text of the form `SPECIFIERS NAME(PARAMETERS)` or `SPECIFIERS (NAME)(PARAMETERS)`
/// that declares no type or tag.
fn function_name(head: &[u8]) -> Option<&[u8]> {
    let (before, group, rest) = split_at_group(head)?;
    let mut specifiers = words(before);
    let (name, parameters, may_be_misread) = if rest.is_empty() {
        let name = specifiers.next_back().filter(|name| before.ends_with(name))?;
        // `const __float128 (x)` declares a variable.
        let is_keyword = KEYWORDS.split(' ').any(|keyword| keyword.as_bytes() == name);
        (name, group, name.starts_with(b"_") || is_keyword)
    } else {
        let ([], parameters, []) = split_at_group(rest)? else { return None };
        let name = words(group).next().filter(|&name| name == group.trim_ascii())?;
        // So does `_Atomic (T)(x)`.
        (name, parameters, true)
    };
    let is_plain = specifiers.next().is_some()
        && !words(before).any(|word| matches!(word, b"typedef" | b"struct" | b"union" | b"enum"))
        && !before.iter().any(|c| b"{,=[$\\".contains(c) || !c.is_ascii())
        && !parameters.iter().any(|c| b"{[".contains(c));
    (is_plain && (!may_be_misread || starts_with_type(parameters))).then_some(name)
}

/// The text before, within and after the first pair of parentheses.
fn split_at_group(text: &[u8]) -> Option<(&[u8], &[u8], &[u8])> {
    let open = text.iter().position(|&c| c == b'(')?;
    let mut depth = 0;
    let length = text[open..].iter().position(|&c| {
        depth += i32::from(c == b'(') - i32::from(c == b')');
        depth == 0
    })?;
    let close = open + length;
    Some((text[..open].trim_ascii(), &text[open + 1..close], text[close + 1..].trim_ascii()))
}

/// The parts of a text that are not needed, from the last to the first.
fn unused(text: &str, is_kept: impl Fn(&[u8]) -> bool) -> Vec<Range<usize>> {
    let Ok(scan) = prepass::scan(text) else { return Vec::new() };
    let mut counts: FxHashMap<&[u8], u32> = FxHashMap::default();
    words(text.as_bytes()).for_each(|word| *counts.entry(word).or_default() += 1);
    let mut ranges = Vec::new();
    for Item { range, head_end } in items(&scan).into_iter().rev() {
        let (head, whole) = (&scan.base[range.start..head_end], &text.as_bytes()[range.clone()]);
        let Some(name) = function_name(head) else { continue };
        if counts.get(name) != Some(&1) || is_kept(name) {
            continue;
        }
        let code = || whole.split(|&c| c == b'\n').filter(|line| !line.starts_with(b"#"));
        let has = |wanted: &[u8]| code().flat_map(words).any(|word| bare(word) == wanted);
        let is_definition = scan.base[head_end] == b'{';
        let matters = code().flat_map(words).any(|word| has_effect(bare(word)));
        if matters || is_definition && !(has(b"static") && has(b"inline")) {
            continue;
        }
        code().flat_map(words).for_each(|word| _ = counts.entry(word).and_modify(|it| *it -= 1));
        ranges.push(range);
    }
    ranges
}

/// A word without the underscores around it.
fn bare(word: &[u8]) -> &[u8] {
    let start = word.iter().take_while(|&&c| c == b'_').count();
    let end = word.iter().rposition(|&c| c != b'_').map_or(start, |at| at + 1);
    &word[start..end]
}

/// Removes what is unused from the output of a preprocessor, which has no comments.
///
/// A function is kept if one of the `roots`, or a mangled name in any source, ends with its name.
pub fn remove(sources: &mut [Source], roots: &[&str]) {
    let mut kept = Vec::from_iter(roots.iter().map(|name| name.as_bytes().to_vec()));
    for source in sources.iter() {
        let starts = source.text.match_indices(MANGLED).map(|(at, _)| at);
        kept.extend(
            starts.filter_map(|at| Some(words(&source.text.as_bytes()[at..]).next()?.into())),
        );
    }
    let is_kept = |name: &[u8]| kept.iter().any(|root| root.ends_with(name));
    let unused = crate::parallel::map(sources.len(), |unit| unused(&sources[unit].text, is_kept));
    for (source, ranges) in sources.iter_mut().zip(unused) {
        let (old, mut new, mut done) = (&source.text, String::new(), 0);
        for range in ranges.into_iter().rev() {
            new.push_str(&old[done..range.start]);
            for line in old[range.clone()].split_inclusive('\n') {
                if line.starts_with('#') {
                    new.push_str(line);
                } else if line.ends_with('\n') {
                    new.push('\n');
                } else if !old[range.end..].starts_with('\n') {
                    new.extend(std::iter::repeat_n(' ', line.len()));
                }
            }
            done = range.end;
        }
        source.text = new + &old[done..];
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rest(text: &str) -> String {
        let mut sources = [Source { name: "a.c".into(), text: text.into() }];
        remove(&mut sources, &["root"]);
        sources[0].text.clone()
    }

    #[test]
    fn what_only_unused_functions_name_is_removed() {
        let text = "int a(int);\n__attribute__((pure))\n# 7 \"x.h\"\nint b(void); int c(void);\n\
                    static inline int d(void) { return a(1); }\nint e(void) { return c(); }";
        let expected = "\n\n# 7 \"x.h\"\n             int c(void);\n\nint e(void) { return c(); }";
        assert_eq!(rest(text), expected);
    }

    #[test]
    fn reserved_and_parenthesised_names_are_removed() {
        assert_eq!(rest("double __sin(double x);\nvoid (a)(T *p);\n"), "\n\n");
    }

    #[test]
    fn what_may_matter_is_kept() {
        for text in [
            "int root(void);",
            "unsigned int (x);",
            "const __float128 (x);",
            "const _Atomic (int)(x);",
            "int (*p)(int x);",
            "int (a)(int x), y;",
            "typedef int t(void);",
            "struct s *a(void);",
            "int a(void), x;",
            "int x, a(void);",
            "int (*p)(void);",
            "int a(char p[-1]);",
            "_Static_assert(0, \"\");",
            "int a(void) __attribute__((alias(\"b\")));",
            "__attribute__((__constructor__)) static inline void a(void) {}",
            "static inline void a(void) { _Static_assert(0, \"\"); }",
            "static inline void a(void) {} int x = sizeof __CPROVER_file_local_a_h_a;",
            "int a(x) int x; { return x; }",
            "char *p = \"; int a(void);\";",
        ] {
            assert_eq!(rest(text), text);
        }
    }
}
