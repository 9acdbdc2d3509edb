// SPDX-License-Identifier: Apache-2.0
//! Instrumentation of witness invariants as assertions, for witness validation.
//!
//! `while (c) body` becomes `while (1) { if (!(invariant)) violated(); if (!(c)) break; body }`,
//! and likewise `for`. Location invariants are checked before their statement. Line numbers are
//! preserved. The result is safe iff the program is safe and the invariants hold, and the
//! assertions strengthen the induction hypothesis of k-induction.

use c_syntax::edit::{Edit, applied};
use c_syntax::{Site, SiteKind, sites};
use cfa::{LoopStatement, Program, Source};

use crate::constraint::pure_expression;
use crate::lint::{Claim, WitnessLocation};
use crate::source::SourceMap;

/// The function that is called where an invariant does not hold.
pub const VIOLATED: &str = "__cpa_invariant_violated";

/// Inserts into `sources` an assertion for each invariant in `claims`, in order to validate a
/// correctness witness. The byte offsets of `sources` must be those of `program`.
///
/// # Errors
/// If a claim's location matches no supported loop or statement, or its expression has side effects.
pub fn with_checks(
    program: &Program,
    sources: &[Source],
    claims: &[Claim],
) -> Result<Vec<Source>, String> {
    let mut edits: Vec<Vec<Edit>> = vec![Vec::new(); sources.len()];
    let mut loops: Vec<(&LoopStatement, Vec<String>)> = Vec::new();
    let map = SourceMap::new(&program.checked);
    for claim in claims {
        let WitnessLocation { file, line, .. } = &claim.at;
        let value = pure_expression(program, &claim.value)
            .map_err(|why| format!("{file}:{line}: {why}"))?;
        if claim.of_loop {
            let statement = find_loop(program, &map, &claim.at)
                .ok_or_else(|| format!("{file}:{line}: there is no loop for the invariant"))?;
            match loops.iter_mut().find(|(known, _)| *known == statement) {
                Some((_, values)) => values.push(value),
                None => loops.push((statement, vec![value])),
            }
            continue;
        }
        let (source, at, is_alone) = find_statement(&map, sources, &claim.at)
            .ok_or_else(|| format!("{file}:{line}: there is no statement for the invariant"))?;
        let text = check(&value) + if is_alone { "else " } else { "" };
        edits[source].push(Edit { at, replaced: 0, text });
    }
    for (statement, values) in loops {
        let source = statement.span.file as usize;
        let text = &sources[source].text;
        let checks: String = values.iter().map(|value| check(value)).collect();
        let place = || program.location(statement.span);
        let form = loop_form(text, statement)
            .ok_or_else(|| format!("{}: the loop is not understood", place()))?;
        let condition = &text[form.condition.0..form.condition.1];
        let test = if condition.trim().is_empty() {
            String::new()
        } else {
            format!("if (!({condition})) break; ")
        };
        let replaced = form.condition.1 - form.condition.0;
        edits[source].extend([
            Edit { at: form.condition.0, replaced, text: " 1 ".into() },
            Edit { at: form.body, replaced: 0, text: format!(" {{ {checks}{test}") },
            Edit { at: statement.span.end as usize, replaced: 0, text: " }".into() },
        ]);
    }
    // A definition avoids the treatment of undefined functions.
    Ok(edited_sources(sources, edits, &format!("void {VIOLATED}() {{ }}")))
}

/// The user's sources with their edits, and with `definitions` at the end of the last one.
pub(crate) fn edited_sources(
    sources: &[Source],
    edits: Vec<Vec<Edit>>,
    definitions: &str,
) -> Vec<Source> {
    let sources = sources.iter().zip(edits).filter(|(source, _)| !source.name.starts_with('<'));
    let mut sources: Vec<Source> = sources
        .map(|(source, edits)| Source {
            name: source.name.clone(),
            text: applied(&source.text, edits),
        })
        .collect();
    if let Some(last) = sources.last_mut() {
        last.text.push_str(&format!("\n{definitions}\n"));
    }
    sources
}

fn check(value: &str) -> String {
    format!("if (!({value})) {VIOLATED}(); ")
}

/// The loop whose keyword is at a location; the leftmost on the line if no column is given.
fn find_loop<'a>(
    program: &'a Program,
    map: &SourceMap<'_>,
    at: &WitnessLocation,
) -> Option<&'a LoopStatement> {
    let is_at = |it: &&LoopStatement| is_at(map, it.span.file, it.span.start as usize, at);
    program.loop_statements.iter().filter(is_at).min_by_key(|it| it.span.start)
}

/// Whether a location of a witness names a byte of a preprocessed source.
pub(crate) fn is_at(map: &SourceMap, file: u32, offset: usize, at: &WitnessLocation) -> bool {
    let offset = offset as u32;
    map.checked.lines[file as usize].place(offset).1 == at.line
        && at.names(&map.location(file, offset))
}

/// Whether two paths have the same file name; witnesses may omit the directory.
pub fn same_file(one: &str, other: &str) -> bool {
    let last = |name: &str| {
        plain_text::readable(name.rsplit(['/', '\\']).next().unwrap_or(name)).into_owned()
    };
    one == other || last(one) == last(other)
}

/// Finds the leftmost statement at the witness location `at`. Returns the index of its source, the
/// offset at which to insert code before it, and whether it must remain a single statement, like
/// the body of an `if` without braces.
fn find_statement(
    map: &SourceMap,
    sources: &[Source],
    at: &WitnessLocation,
) -> Option<(usize, usize, bool)> {
    (0..).zip(sources).find_map(|(file, source)| {
        let statement = |site: Site| match site.kind {
            SiteKind::Statement { before, is_alone } if is_at(map, file, site.anchor, at) => {
                Some((file as usize, before, is_alone))
            }
            _ => None,
        };
        sites(&source.text)?.into_iter().filter_map(statement).min()
    })
}

/// Byte offsets of the parts of a loop.
struct LoopForm {
    /// The start and end offsets of the loop's condition.
    condition: (usize, usize),
    /// The offset after the closing parenthesis, and after the clauses of a contract.
    body: usize,
}

fn loop_form(text: &str, statement: &LoopStatement) -> Option<LoopForm> {
    let (start, end) = (statement.span.start as usize, statement.span.end as usize);
    let keyword: String = text[start..end].chars().take_while(char::is_ascii_alphabetic).collect();
    if !matches!(keyword.as_str(), "while" | "for") {
        return None;
    }
    let (mut open, mut depth, mut semicolons) = (None, 0usize, Vec::new());
    for (at, c) in code(text, start + keyword.len(), end) {
        match c {
            b'(' | b'[' | b'{' => {
                depth += 1;
                open = open.or(Some(at));
            }
            b')' | b']' | b'}' => {
                depth = depth.checked_sub(1)?;
                if depth == 0 {
                    let condition = match (keyword.as_str(), semicolons.as_slice()) {
                        ("while", _) => (open? + 1, at),
                        (_, [first, second]) => (*first + 1, *second),
                        _ => return None,
                    };
                    let before_body = code(text, at, statement.body.start as usize);
                    let (last, _) = before_body.into_iter().rfind(|&(_, c)| c == b')')?;
                    return Some(LoopForm { condition, body: last + 1 });
                }
            }
            b';' if depth == 1 => semicolons.push(at),
            _ => {}
        }
    }
    None
}

/// The bytes outside comments and literals, with their offsets.
fn code(text: &str, start: usize, end: usize) -> Vec<(usize, u8)> {
    let bytes = text.as_bytes();
    let mut found = Vec::new();
    let mut at = start;
    while at < end {
        let next = bytes.get(at + 1).copied();
        match bytes[at] {
            b'/' if next == Some(b'*') => {
                at = text[at + 2..].find("*/").map_or(end, |to| at + 2 + to + 2)
            }
            b'/' if next == Some(b'/') => at = text[at..].find('\n').map_or(end, |to| at + to),
            quote @ (b'"' | b'\'') => {
                at += 1;
                while at < end && bytes[at] != quote {
                    at += if bytes[at] == b'\\' { 2 } else { 1 };
                }
                at += 1;
            }
            byte => {
                found.push((at, byte));
                at += 1;
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    fn checked(text: &str, claims: &[(bool, u32, Option<u32>, &str)]) -> Result<String, String> {
        let source = Source { name: "a/t.c".into(), text: text.into() };
        let program = cfa_c::load(&[source], &cfa::Options::default()).unwrap();
        let claims: Vec<Claim> = claims
            .iter()
            .map(|&(of_loop, line, column, value)| {
                let at = WitnessLocation { file: "t.c".into(), line, column };
                Claim { of_loop, at, value: value.into() }
            })
            .collect();
        Ok(with_checks(&program, &program.checked.sources, &claims)?.remove(0).text)
    }

    #[test]
    fn loops_check_before_each_test() {
        let text = "int main(void) {\n  int x = 0; char c;\n  while (x < 9 /* ) */) x++;\n  for (int i = 0; ; i++)\n\
                    \x20 { if (i > 3) break; do { x++; } while (x); }\n}";
        let found = checked(
            text,
            &[(true, 3, Some(3), "x <= 9"), (true, 4, None, "i >= 0"), (false, 5, Some(28), "1")],
        );
        let expected = "int main(void) {\n  int x = 0; char c;\n  while ( 1 ) { if (!(x <= 9)) \
                        __cpa_invariant_violated(); if (!(x < 9 /* ) */)) break;  x++; }\n  for (int i = 0; 1 ; i++) \
                        { if (!(i >= 0)) __cpa_invariant_violated(); \n  { if (i > 3) break; do { if (!(1)) \
                        __cpa_invariant_violated(); x++; } while (x); } }\n}\nvoid __cpa_invariant_violated() { }\n";
        assert_eq!(found.as_deref(), Ok(expected));
        assert!(
            checked(text, &[(true, 2, None, "1")]).unwrap_err().contains("t.c:2: there is no loop")
        );
    }
}
