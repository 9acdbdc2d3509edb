// SPDX-License-Identifier: Apache-2.0
//! Long initialisers that consist of literals, such as `{{1, -2}, {'a', 0.5}}`.
//!
//! tree-sitter needs hundreds of bytes for each element. So the pre-pass empties such a list, and its
//! tree, which is the same, is built from the source.

use crate::ast::{Ast, Expr, ExprRef, InitItem, Unary};
use crate::prepass::literal_end;

/// The least length in bytes of an initialiser list of literals that is built without the parser.
const MIN_LENGTH: usize = 1024;
/// A list with more levels of braces is left to the parser.
const MAX_DEPTH: usize = 8;

/// The offset of the closing brace, if a long initialiser list that consists of literals begins at
/// `start`.
pub(crate) fn closing_brace(text: &[u8], start: usize) -> Option<usize> {
    let (mut previous, mut depth, mut end) = (b'=', 0, start);
    loop {
        let at;
        (at, end) = token(text, end)?;
        match (previous, text[at]) {
            (b'=' | b'{' | b',', b'{') if depth < MAX_DEPTH => depth += 1,
            (b'=', _) | (b'-', b'}') => return None,
            (_, b'}') if depth == 1 => return (at - start >= MIN_LENGTH).then_some(at),
            (_, b'}') => depth -= 1,
            (b'{' | b',', b'-')
            | (b'{' | b',' | b'-', b'0'..=b'9' | b'\'')
            | (b'}' | b'0'..=b'9' | b'\'', b',') => {}
            _ => return None,
        }
        previous = text[at];
    }
}

/// Parses the literal or braced list at the offset `start` directly from `text`, adds it to `ast`
/// and returns it. The text must lie in a list that [`closing_brace`] accepts.
pub(crate) fn build<'a>(ast: &mut Ast<'a>, text: &'a str, start: usize) -> ExprRef {
    let next = |at| token(text.as_bytes(), at).expect("`closing_brace` has read the list");
    let end_of = |ast: &Ast<'_>, expr| ast.expr_range(expr).1 as usize;
    let (start, mut end) = next(start);
    let expr = match text.as_bytes()[start] {
        b'{' => {
            let mut items = Vec::new();
            loop {
                let at;
                (at, end) = next(end);
                match text.as_bytes()[at] {
                    b'}' => break Expr::Init(items),
                    b',' => {}
                    _ => {
                        let value = build(ast, text, at);
                        end = end_of(ast, value);
                        items.push(InitItem { path: Vec::new(), value });
                    }
                }
            }
        }
        b'-' => {
            let operand = build(ast, text, end);
            end = end_of(ast, operand);
            Expr::Unary(Unary::Neg, operand)
        }
        b'\'' => Expr::Char(&text[start..end]),
        _ => Expr::Number(&text[start..end]),
    };
    ast.exprs.push((expr, (start as u32, end as u32)));
    ExprRef(ast.exprs.len() as u32 - 1)
}

/// The start and end of the next literal or other byte, after white space and line markers.
fn token(text: &[u8], mut start: usize) -> Option<(usize, usize)> {
    loop {
        match text[start..] {
            [b'\n', b'#', b' ', b'0'..=b'9', ..] => {
                start += 1 + text[start + 1..].iter().position(|&byte| byte == b'\n')?;
            }
            [b' ' | b'\t' | b'\r' | b'\n', ..] => start += 1,
            [] | [b'\'', b'\'', ..] => return None,
            [b'\'', ..] => return Some((start, literal_end(text, start)?)),
            [b'0'..=b'9', ..] => break,
            _ => return Some((start, start + 1)),
        }
    }
    let is_hexadecimal = matches!(text[start..], [b'0', b'x' | b'X', ..]);
    let exponent = if is_hexadecimal { b'p' } else { b'e' };
    let length = text[start..].windows(2).position(|pair| match pair[1] {
        b'+' | b'-' => pair[0].to_ascii_lowercase() != exponent,
        byte => !byte.is_ascii_alphanumeric() && byte != b'.',
    })?;
    Some((start, start + 1 + length))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_tree_is_that_of_the_parser() {
        let row = "{1, -0x1eu,\n# 7 \"a.c\" 3\n{}, - 2.5e-3f, 0x1p+2,}, '}', -'\\'', ".repeat(30);
        let [plain, other] = ["    ", "/**/"].map(|gap| format!("T t[] = {{{gap}{row}}}, u = 1;"));
        assert!(closing_brace(plain.as_bytes(), 8).is_some());
        assert!(closing_brace(other.as_bytes(), 8).is_none());
        let tree = |text| format!("{:?}", crate::parse(&format!("typedef int T;{text}")).unwrap());
        assert_eq!(tree(plain), tree(other));
    }

    #[test]
    fn other_lists_are_left_to_the_parser() {
        for rest in ["1 2}", ",}", "--1}", "-}", "0xe-1}", "1'0}", "L'a'}", "[1]=2}", "1{}}", "1"] {
            let text = format!("{{{}{rest};", "1, ".repeat(400));
            assert_eq!(closing_brace(text.as_bytes(), 0), None, "{rest}");
        }
    }
}
