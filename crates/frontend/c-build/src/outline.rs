// SPDX-License-Identifier: Apache-2.0
//! A lexical guess at what a file defines, for one that cannot be parsed or is not parsed yet.
//!
//! It decides whether the error in a file ends the run, and which callees of start-up code are in assembly.

use c_syntax::tokenize;

/// The names that seem to have an external definition in a text.
pub fn defined_names(text: &str) -> Vec<&str> {
    let outer = outer_tokens(text);
    let mut names = Vec::new();
    let mut start = 0;
    for (at, &token) in outer.iter().enumerate() {
        let before = &outer[start..at];
        let has = |word: &str| before.iter().any(|own| own.trim_matches('_') == word);
        let is_definition = match outer[at + 1..] {
            ["(", "{", ..] => !has("inline"),
            // The parameters of an old-style definition are declared before its body.
            ["(", next, ..] => next.starts_with(|first: char| first.is_ascii_lowercase()),
            [";" | "," | "=" | "[", ..] => {
                !["extern", "(", "="].into_iter().any(has)
                    && !matches!(before, [] | [.., "struct" | "union" | "enum"])
            }
            _ => false,
        };
        let is_name = token.starts_with(|first: char| first.is_alphabetic() || first == '_');
        if is_definition && is_name && !has("static") && !has("typedef") {
            names.push(token);
        }
        if token == ";" || token == "{" && matches!(before, [] | [.., "("]) {
            start = at + 1;
        }
    }
    names
}

/// The offsets of the tokens in the heads and bodies of the functions of a preprocessed text, without closing brackets. Each has
/// the name of its function, or another word of the declaration if that name is in parentheses.
pub fn tokens_of_functions(text: &str) -> Vec<(usize, &str)> {
    let (mut offsets, mut depth, mut is_body) = (Vec::new(), 0usize, false);
    // The last two tokens outside brackets, and whether the declaration has an initialiser.
    let (mut last, mut is_initialised, mut name) = (["", ""], false, "");
    // The tokens since the last body, and where among them the current declaration and the one with that name start.
    let (mut pending, mut start, mut head) = (Vec::new(), 0, 0);
    for token in tokenize(text).into_iter().filter(|token| !token.text.starts_with('#')) {
        if matches!(token.text, ")" | "]" | "}") {
            depth = depth.saturating_sub(1);
            continue;
        }
        if depth > 0 && is_body {
            offsets.push((token.start, name));
        } else {
            pending.push(token.start);
        }
        if depth == 0 {
            // The parameters of an old-style definition end with a semicolon.
            is_body = token.text == "{" && !is_initialised && matches!(last, [_, "(" | "[" | ";"]);
            is_initialised = token.text == "=" || is_initialised && token.text != ";";
            last = match last {
                [before, "__attribute__"] => ["", before],
                [_, previous] => [previous, token.text],
            };
            if let [word, "("] = last
                && !["", "("].contains(&word)
            {
                (name, head) = (word, start);
            }
            if is_body {
                offsets.extend(pending.drain(..).skip(head).map(|at| (at, name)));
                head = 0;
            }
            if is_body || token.text == ";" {
                start = pending.len();
            }
        }
        depth += usize::from(matches!(token.text, "(" | "[" | "{"));
    }
    offsets
}

/// The tokens outside brackets, without directives and attributes. An opening bracket stands for
/// its whole group.
fn outer_tokens(text: &str) -> Vec<&str> {
    let (mut outer, mut depth) = (Vec::new(), 0usize);
    for token in tokenize(text) {
        let is_outer = depth == 0;
        // The block that a file opens for C++ compilers contains its definitions.
        if is_outer && token.text == "{" && outer.ends_with(&["extern", "\"C\""]) {
            outer.truncate(outer.len() - 2);
            continue;
        }
        match token.text {
            "(" | "[" | "{" => depth += 1,
            ")" | "]" | "}" => depth = depth.saturating_sub(1),
            _ => {}
        }
        if is_outer && token.text == "(" && outer.last() == Some(&"__attribute__") {
            outer.pop();
        } else if is_outer && !token.text.starts_with(['#', '}']) {
            outer.push(token.text);
        }
    }
    outer
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn functions_are_told_from_types_and_initialisers() {
        let text = "struct __attribute__((packed)) { int a; } b = { c }; int *d = (int[]){ e };
            int f(int g) { h; } int old(i) int i; { { j } } int (*k(void))[2] { l }";
        let (offsets, names): (Vec<_>, Vec<_>) = tokens_of_functions(text).into_iter().unzip();
        assert_eq!(
            String::from_iter(offsets.iter().map(|&at| &text[at..=at])),
            "if(ig{h;io(iii;{{ji(*k(v[2{l"
        );
        assert_eq!(
            Vec::from_iter(names.chunk_by(PartialEq::eq).map(|it| it[0])),
            ["f", "old", "int"]
        );
    }

    #[test]
    fn definitions_are_told_from_other_declarations() {
        let text = "#include \"gone.h\"
            int declared(void) __attribute__((pure)); extern int elsewhere; typedef int type;
            struct tag; static struct { int member; } own; static int helper(void) { }
            int count = limit, *table[2]; T function(int parameter) { int local; @ }
            int old(a) int a; { } char name[4];";
        assert_eq!(defined_names(text), ["count", "function", "old", "name"]);
    }
}
