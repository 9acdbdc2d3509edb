// SPDX-License-Identifier: Apache-2.0
//! The prototypes, types and inline functions that a unit never names.
//!
//! They are most of the text of headers, and are recognised by their tokens, so that the parser can
//! skip them. This is mark and sweep: whatever has none of a few simple forms is used, and so is each
//! item that declares a word of a used one. Words have no scopes or name spaces here.

use std::sync::Arc;

use cfa::Source;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::ast::Range;
use crate::mangling::MANGLED;
use crate::parallel;
use crate::tokens::{Token, is_word, tokenize};

/// The most names that are searched in a text to spare a second analysis of it.
const MAX_SEARCHES: usize = 32;

/// The keywords without a leading underscore that a parenthesis may follow in a declaration.
#[rustfmt::skip]
const KEYWORDS: [&str; 21] = [
    "alignas", "asm", "bool", "char", "const", "double", "extern", "float", "inline", "int", "long", "restrict",
    "short", "signed", "static", "static_assert", "typeof", "typeof_unqual", "unsigned", "void", "volatile",
];

/// The specifiers without a leading underscore that a typedef name or a tag may follow.
#[rustfmt::skip]
const BEFORE_TYPES: [&str; 11] = [
    "const", "constexpr", "enum", "extern", "inline", "static", "struct", "thread_local", "typedef", "union",
    "volatile",
];

/// Whether a declaration with this token matters although its name is not used.
fn has_effect(token: &str) -> bool {
    token.starts_with('#')
        || token.len() >= "copy".len()
            && matches!(
                token.trim_matches('_'),
                "alias"
                    | "copy"
                    | "ifunc"
                    | "weakref"
                    | "constructor"
                    | "destructor"
                    | "section"
                    | "used"
                    | "interrupt"
                    | "signal"
                    | "Static_assert"
                    | "static_assert"
            )
}

fn is_name(token: &str) -> bool {
    token.starts_with(is_word)
}

/// The words of a token. Strings and directives may name functions too.
fn words(token: &str) -> impl Iterator<Item = &str> {
    token.split(|c| !is_word(c)).filter(|word| !word.is_empty())
}

/// A declaration, a function definition or a directive at file scope.
struct Item<'a, 't> {
    tokens: &'a [Token<'t>],
    /// The tokens before the item's body or semicolon, without attributes and assembler labels.
    head: Vec<&'t str>,
    has_body: bool,
}

impl<'a, 't> Item<'a, 't> {
    /// The item with which some tokens start; `None` if it does not end.
    fn first(tokens: &'a [Token<'t>]) -> Option<Self> {
        let (mut head, mut at) = (Vec::new(), 0);
        let has_body = loop {
            let text = |ahead| tokens.get(at + ahead).map(|token: &Token<'t>| token.text);
            match (text(0)?, text(1)) {
                (";", _) => break false,
                // A digraph for a brace.
                ("<", Some("%")) => return None,
                (directive, _) if at == 0 && directive.starts_with('#') => break false,
                ("{", _) if head.last().is_none_or(|&last| last == ")") => {
                    at += group_length(tokens[at..].iter().map(|token| token.text))? - 1;
                    break true;
                }
                ("__attribute__" | "__attribute" | "__asm__" | "__asm", Some("("))
                | ("[", Some("[")) => {
                    at += group_length(tokens[at..].iter().map(|token| token.text))?;
                }
                ("{" | "(", _) => {
                    let group = tokens[at..].iter().map(|token| token.text);
                    let length = group_length(group.clone())?;
                    head.extend(group.take(length));
                    at += length;
                }
                (other, _) => {
                    head.push(other);
                    at += 1;
                }
            }
        };
        Some(Self { tokens: &tokens[..=at], head, has_body })
    }

    /// Whether the item may make the compiler emit a function that the unit does not use. An
    /// `extern inline` definition with the attribute `gnu_inline`, as in gcc's `<immintrin.h>`,
    /// serves only for inlining, unless another declaration says `inline` without `extern` (GCC
    /// manual, "An Inline Function is As Fast As a Macro").
    fn may_emit_function(&self) -> bool {
        let says = |word| self.head.iter().any(|token| token.trim_matches('_') == word);
        let has_gnu_semantics = || {
            let mut before_body =
                self.tokens.iter().map(|token| token.text).take_while(|&text| text != "{");
            // The head has all words other than those of attributes.
            before_body.any(|text| {
                matches!(text, "gnu_inline" | "__gnu_inline__") && !self.head.contains(&text)
            })
        };
        if !says("inline") {
            self.has_body
        } else if self.head.contains(&"extern") {
            self.has_body && !has_gnu_semantics()
        } else {
            !says("static")
        }
    }

    /// The names that the item declares, except for the tags that it only mentions. `None` if the
    /// item must be kept.
    fn names(&self) -> Option<Vec<&'t str>> {
        let head = &self.head[..];
        if self.may_emit_function() {
            return None;
        }
        if self.tokens.iter().any(|token| has_effect(token.text)) {
            return None;
        }
        if !head.contains(&"typedef")
            && !head.contains(&"{")
            && !matches!(head, ["struct" | "union", _])
        {
            return Some(vec![function_name(head, false)?]);
        }
        // A type may be a static assertion, as in `typedef char ok[sizeof(T) == 4 ? 1 : -1]`.
        let may_be_invalid = |token: &Token<'_>| {
            matches!(token.text, "-" | "~" | "/" | "%" | "sizeof" | "__attribute__" | "__attribute")
        };
        if self.has_body || self.tokens.iter().any(may_be_invalid) {
            return None;
        }
        let outer = match split_at_group(head, "{") {
            Some((before, _, after)) if before.iter().all(|token| is_name(token)) => {
                [before, after].concat()
            }
            Some(_) => return None,
            None => head.to_vec(),
        };
        let mut names = Vec::new();
        if outer.contains(&"typedef") {
            names.push(typedef_name(&outer)?);
        } else if !matches!(head, ["struct" | "union" | "enum", .., "}"] | ["struct" | "union", _])
            || outer.len() > 2
        {
            return None;
        }
        for (at, pair) in head.windows(2).enumerate() {
            match (pair[0], head.get(at + 2).copied()) {
                ("struct" | "union" | "enum", Some("{" | ":") | None) => names.push(pair[1]),
                // An enumerator, or a member that looks like one.
                ("{" | ",", Some("," | "=" | "}" | "[")) => names.push(pair[1]),
                _ => {}
            }
        }
        Some(names)
    }

    /// Adds the tags that are not `known` to the `names`, since the first mention of one declares it.
    fn add_new_tags(&self, known: &mut FxHashSet<&'t str>, names: &mut Vec<&'t str>) {
        let mut depth = 0;
        for pair in self.head.windows(2) {
            depth += i32::from(pair[0] == "(") - i32::from(pair[0] == ")");
            if matches!(pair[0], "struct" | "union" | "enum") && !known.contains(pair[1]) {
                names.push(pair[1]);
                // In a list of parameters, a tag has the scope of the prototype.
                if depth == 0 {
                    known.insert(pair[1]);
                }
            }
        }
    }
}

/// The number of tokens through the one that closes the first bracket.
fn group_length<'t>(mut tokens: impl Iterator<Item = &'t str>) -> Option<usize> {
    let mut depth = 0;
    let last = tokens.position(|token| {
        let closes = matches!(token, ")" | "]" | "}");
        depth += i32::from(matches!(token, "(" | "[" | "{")) - i32::from(closes);
        closes && depth == 0
    });
    Some(last? + 1)
}

type Tokens<'a, 't> = &'a [&'t str];

/// The tokens before, within and after the first group that starts with `bracket`.
fn split_at_group<'a, 't>(
    tokens: Tokens<'a, 't>,
    bracket: &str,
) -> Option<(Tokens<'a, 't>, Tokens<'a, 't>, Tokens<'a, 't>)> {
    let open = tokens.iter().position(|&token| token == bracket)?;
    let end = open + group_length(tokens[open..].iter().copied())?;
    Some((&tokens[..open], &tokens[open + 1..end - 1], &tokens[end..]))
}

/// Whether `tokens` look like declaration specifiers and pointer stars, as in `const char *`: a
/// word, followed only by words and `*`.
fn are_specifiers(tokens: &[&str]) -> bool {
    tokens.first().is_some_and(|first| is_name(first))
        && tokens.iter().all(|&token| is_name(token) || token == "*")
}

/// The name in `SPECIFIERS NAME(PARAMETERS)` or `SPECIFIERS (NAME)(PARAMETERS)`, or in
/// `SPECIFIERS (*NAME)(PARAMETERS)` if it `is_type`.
fn function_name<'t>(head: &[&'t str], is_type: bool) -> Option<&'t str> {
    let (specifiers, name, parameters, may_be_misread) = match split_at_group(head, "(")? {
        ([specifiers @ .., name], parameters, []) => {
            // `const __float128 (x)` declares a variable.
            let may_be_keyword = name.starts_with('_') || KEYWORDS.contains(name);
            // So do `static T (x)` and `struct s (x)`.
            let may_be_type =
                specifiers.iter().all(|word| word.starts_with('_') || BEFORE_TYPES.contains(word));
            (specifiers, name, parameters, may_be_keyword || may_be_type)
        }
        (specifiers, group @ ([name] | ["*", name]), rest) if group.len() == 1 || is_type => {
            let ([], parameters, []) = split_at_group(rest, "(")? else { return None };
            // So does `_Atomic (T)(x)`.
            (specifiers, name, parameters, group.len() == 1)
        }
        _ => return None,
    };
    let starts_with_type =
        parameters == ["void"] || parameters.get(..2).is_some_and(are_specifiers);
    let is_plain = is_name(name)
        && are_specifiers(specifiers)
        && !parameters.iter().any(|&token| token == "{" || token == "[");
    (is_plain && (!may_be_misread || starts_with_type)).then_some(name)
}

/// The name in a typedef without braces that has one simple declarator.
fn typedef_name<'t>(tokens: &[&'t str]) -> Option<&'t str> {
    match *tokens {
        [ref specifiers @ .., name, "[", _, "]"] | [ref specifiers @ .., name]
            if is_name(name) && are_specifiers(specifiers) =>
        {
            Some(name)
        }
        _ => function_name(tokens, true),
    }
}

fn unused_in(text: &str, roots: &FxHashSet<&str>) -> Vec<Range> {
    let tokens = tokenize(text);
    let (mut rest, mut items, mut tags) = (&tokens[..], Vec::new(), FxHashSet::default());
    let (mut declaring, mut open) = (FxHashMap::<&str, Vec<usize>>::default(), Vec::new());
    while !rest.is_empty() {
        let Some(item) = Item::first(rest) else { return Vec::new() };
        rest = &rest[item.tokens.len()..];
        // A substitution may rename a root, and must then find all its calls.
        let calls_root =
            || item.has_body && item.tokens.iter().any(|token| roots.contains(token.text));
        match item.names() {
            Some(mut names) if !names.iter().any(|name| roots.contains(name)) && !calls_root() => {
                item.add_new_tags(&mut tags, &mut names);
                for name in names.into_iter().filter(|name| is_name(name)) {
                    declaring.entry(name).or_default().push(items.len());
                }
            }
            _ => open.push(items.len()),
        }
        items.push(item.tokens);
    }
    let mut is_used = vec![false; items.len()];
    while let Some(index) = open.pop() {
        if !std::mem::replace(&mut is_used[index], true) {
            for word in items[index].iter().flat_map(|token| words(token.text)) {
                open.extend(declaring.remove(word).into_iter().flatten());
            }
        }
    }
    let (mut ranges, mut start) = (Vec::new(), None);
    for index in (0..items.len()).filter(|&index| !is_used[index]) {
        let item = items[index];
        start = start.or(Some(item[0].start as u32));
        if is_used.get(index + 1) != Some(&false) {
            ranges.extend(start.take().map(|start| (start, item[item.len() - 1].start as u32 + 1)));
        }
    }
    ranges
}

/// The declarations at file scope that nothing in a unit uses.
#[derive(Clone)]
pub struct Unused {
    /// Their ascending byte ranges, which the parser can skip.
    pub ranges: Vec<Range>,
    /// The names that have counted as used.
    kept: Arc<FxHashSet<String>>,
}

impl Unused {
    /// Whether this result for `text` is also that for the names `kept`: it has none of those that differ.
    fn holds_for(&self, text: &str, kept: &FxHashSet<String>) -> bool {
        let has_word = |word: &String| {
            text.contains(word)
                && text.match_indices(word).any(|(at, _)| {
                    !text[..at].ends_with(is_word) && !text[at + word.len()..].starts_with(is_word)
                })
        };
        let differing = Vec::from_iter(self.kept.symmetric_difference(kept));
        differing.len() <= MAX_SEARCHES && !differing.into_iter().any(has_word)
    }
}

/// The unused declarations of each source. Uses at most `cores` cores, and those of the `earlier` results
/// for the same texts that still hold.
///
/// A declaration of one of the `roots` counts as used. So does a function whose name ends a mangled
/// name in the roots or in any source.
pub fn find(
    sources: &[Source],
    roots: &[&str],
    cores: u32,
    earlier: &[Option<Unused>],
) -> Vec<Unused> {
    let mut kept = FxHashSet::from_iter(roots.iter().copied());
    let texts = sources.iter().map(|source| &*source.text).chain(roots.iter().copied());
    for text in texts.filter(|text| text.contains(MANGLED)) {
        for name in words(text).filter_map(|word| word.strip_prefix(MANGLED)) {
            kept.extend(name.match_indices('_').map(|(at, _)| &name[at + 1..]));
        }
    }
    let owned = Arc::new(FxHashSet::from_iter(kept.iter().map(|&name| name.to_owned())));
    parallel::map(cores, sources.len(), |unit| {
        let text = &sources[unit].text;
        match earlier.get(unit) {
            Some(Some(found)) if found.holds_for(text, &owned) => found.clone(),
            _ => Unused { ranges: unused_in(text, &kept), kept: Arc::clone(&owned) },
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn unused(text: &str) -> Vec<&str> {
        let found = find(&[Source { name: "a.c".into(), text: text.into() }], &["root"], 1, &[]);
        found[0].ranges.iter().map(|&(start, end)| &text[start as usize..end as usize]).collect()
    }

    #[test]
    fn what_only_unused_functions_name_is_unused() {
        let first = "int a(int);\n__attribute__((pure))\n# 7 \"x.h\"\nint b(void);";
        let second = "static inline int d(void) { return a(1); }";
        let text = format!("{first} int c(void);\n{second}\nint e(void) {{ return c(); }}");
        assert_eq!(unused(&text), [first, second]);
    }

    #[test]
    fn an_earlier_result_is_kept_unless_a_new_root_occurs() {
        let sources = &[Source { name: "a.c".into(), text: "int remain(void);".into() }];
        let earlier = &[find(sources, &[], 1, &[]).pop()];
        let kept = |root| Arc::clone(&find(sources, &[root], 1, earlier)[0].kept);
        assert!(kept("main").is_empty());
        assert_eq!(find(sources, &["remain"], 1, earlier)[0].ranges, []);
    }

    #[test]
    fn simple_declarations_are_unused() {
        for text in [
            "double __sin(double x);\nvoid (a)(T *p);",
            "extern __inline int __attribute__((__gnu_inline__)) a(void) { return 1; }",
            "typedef int t(void); typedef void (*u)(int); typedef char v[2];",
            "struct s; struct s *a(void); typedef struct s { int x; } t; enum { A, B = 2 };",
        ] {
            assert_eq!(unused(text), [text]);
        }
    }

    #[test]
    fn what_may_matter_is_kept() {
        for text in [
            "int root(void);",
            "extern inline int a(int gnu_inline) { return 1; }",
            "__attribute__((gnu_inline)) inline void a(void) {}",
            "__attribute__((gnu_inline)) extern inline void a(void) {} inline void a(void);",
            "unsigned int (x);",
            "const __float128 (x);",
            "typedef int T; static T (x);",
            "typedef struct s (*p); p x;",
            "const _Atomic (int)(x);",
            "int (*p)(int x);",
            "int (a)(int x), y;",
            "typedef int t(void); t *p;",
            "typedef int t, u; t x;",
            "typedef char ok[1 ? -1 : 1];",
            "struct s *a(void); void b(struct s *p) {}",
            "struct s *p; struct s { int x; };",
            "struct s { int x; } y;",
            "struct { int x; } y = { 1 };",
            "struct s { struct t { int x; } y; }; struct t z;",
            "struct s { enum { A, B } y; }; int x = B;",
            "int a(void), x;",
            "int x, a(void);",
            "int (*p)(void);",
            "int a(char p[-1]);",
            "_Static_assert(0, \"\");",
            "int a(void) __attribute__((alias(\"b\")));",
            "int a(void);\n#pragma weak b = a\n",
            "__attribute__((__constructor__)) static inline void a(void) {}",
            "static inline void a(void) { _Static_assert(0, \"\"); }",
            "static inline void a(void) { root(); }",
            "static inline void a(void) {} int x = sizeof __CPROVER_file_local_a_h_a;",
            "int a(x) int x; { return x; }",
            "int a(int x) <% x++; return b(x); %> int y;",
            "int x = 1'0; void a(void) { int b(void); }",
            "char *p = \"; int a(void);\";",
        ] {
            assert_eq!(unused(text), [""; 0], "{text}");
        }
    }
}
