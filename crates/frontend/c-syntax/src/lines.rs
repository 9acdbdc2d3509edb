// SPDX-License-Identifier: Apache-2.0
//! Translation phases 1 and 2 (C17 5.1.1.2), for a file that no preprocessor reads: the ends of
//! lines, trigraphs and line splices.
//!
//! The result keeps the numbers of the lines. Its splices are a backslash and a line feed, and lie
//! only between tokens or within comments, so that no other lexer has to know more.

use std::ops::Range;

/// What a compiler does before it splits a file into tokens.
#[derive(Clone, Copy, Debug)]
pub struct Phases {
    /// Whether `??/` and the like stand for other characters.
    pub has_trigraphs: bool,
    /// Whether a splice continues a comment or a directive. It does not for gcc in a preprocessed
    /// file, where any other splice is an error.
    pub continues_lines: bool,
    /// Whether `//*` begins a line comment. In ISO C90, it is a division and a block comment.
    pub has_line_comments: bool,
}

/// `text` with a line feed in place of each carriage return that ends a line by itself.
pub fn with_line_feeds(text: String) -> String {
    if !text.contains('\r') {
        return text;
    }
    let mut bytes = text.into_bytes();
    for at in 0..bytes.len() {
        if bytes[at] == b'\r' && bytes.get(at + 1) != Some(&b'\n') {
            bytes[at] = b'\n';
        }
    }
    String::from_utf8(bytes).expect("only ASCII is replaced")
}

/// Whether `text` has a trigraph.
pub fn has_trigraph(text: &str) -> bool {
    text.contains("??") && TRIGRAPHS.iter().any(|(trigraph, _)| text.contains(trigraph))
}

/// What compilers take for white space within a line.
const BLANKS: &[u8] = b" \t\x0b\x0c\r\0";

const TRIGRAPHS: [(&str, &str); 9] = [
    ("??=", "#"),
    ("??(", "["),
    ("??/", "\\"),
    ("??)", "]"),
    ("??'", "^"),
    ("??<", "{"),
    ("??!", "|"),
    ("??>", "}"),
    ("??-", "~"),
];

/// A text with the same tokens and comments for our lexers as `text` has for the compiler. A token
/// that a splice divides stands in its first line, and a directive in its last.
pub fn translated(text: String, phases: Phases) -> String {
    let mut text = with_line_feeds(text);
    if phases.has_trigraphs && has_trigraph(&text) {
        text = TRIGRAPHS.iter().fold(text, |text, (trigraph, it)| text.replace(trigraph, it));
    }
    let bytes = text.as_bytes();
    let has_splice = text.match_indices('\\').any(|(at, _)| splice(&bytes[at..]).is_some());
    if !has_splice && !text.contains("/*") {
        return text;
    }
    let mut translator =
        Translator { text: bytes, phases, is_splicing: true, at: 0, result: Vec::new() };
    while translator.at < bytes.len() {
        translator.logical_line();
    }
    String::from_utf8(translator.result).expect("only ASCII is added or removed")
}

/// The length of the splice with which `text` starts. Compilers allow blanks after the backslash.
fn splice(text: &[u8]) -> Option<usize> {
    let rest = text.strip_prefix(b"\\")?;
    let blanks = rest.iter().take_while(|byte| BLANKS.contains(byte)).count();
    (rest.get(blanks) == Some(&b'\n')).then_some(blanks + 2)
}

fn is_word(byte: u8) -> bool {
    crate::tokens::is_word(byte.into())
}

struct Translator<'t> {
    text: &'t [u8],
    phases: Phases,
    /// Whether splices count at the cursor, outside comments.
    is_splicing: bool,
    at: usize,
    result: Vec<u8>,
}

impl Translator<'_> {
    /// The first byte from `at` on that is no part of a splice, and the offset after it.
    fn next(&self, mut at: usize) -> Option<(u8, usize)> {
        while let Some(length) = splice(&self.text[at..]).filter(|_| self.is_splicing) {
            at += length;
        }
        Some((*self.text.get(at)?, at + 1))
    }

    /// Like [`Self::next`], within a comment.
    fn next_in_comment(&self, at: usize) -> Option<(u8, usize)> {
        match self.phases.continues_lines {
            true => self.next(at),
            false => Some((*self.text.get(at)?, at + 1)),
        }
    }

    /// Translates up to the next line feed that is neither spliced nor within a block comment.
    fn logical_line(&mut self) {
        let mut is_first = true;
        while let Some(&first) = self.text.get(self.at) {
            let start = self.at;
            if let Some(length) = splice(&self.text[start..]) {
                self.at += length;
                self.write_splice(length);
            } else if first == b'#' && is_first {
                self.is_splicing = self.phases.continues_lines;
                self.directive();
                self.is_splicing = true;
            } else if let Some((body, end)) = self.comment() {
                self.at = end;
                if !self.phases.has_line_comments && self.result.ends_with(b"/") {
                    self.result.push(b' ');
                }
                self.write_comment(start, body);
            } else {
                self.at = self.token_end();
                self.write_joined(start..self.at);
                is_first &= BLANKS.contains(&first);
                if first == b'\n' {
                    return;
                }
            }
        }
    }

    /// The text between the delimiters and the end of the comment at the cursor, if there is one.
    fn comment(&self) -> Option<(Range<usize>, usize)> {
        if self.text[self.at] != b'/' {
            return None;
        }
        let (kind @ (b'/' | b'*'), start) = self.next(self.at + 1)? else { return None };
        if kind == b'/'
            && !self.phases.has_line_comments
            && matches!(self.next(start), Some((b'*', _)))
        {
            return None;
        }
        let mut at = start;
        while let Some((byte, after)) = self.next_in_comment(at) {
            match (kind, byte, self.next_in_comment(after)) {
                (b'/', b'\n', _) => return Some((start..after - 1, after - 1)),
                (b'*', b'*', Some((b'/', end))) => return Some((start..after - 1, end)),
                _ => at = after,
            }
        }
        Some((start..self.text.len(), self.text.len()))
    }

    /// The end of the token or the blank at the cursor. Adjacent operators count as one token.
    fn token_end(&self) -> usize {
        let is_operator = |byte: u8| b"+-*/%=<>!&|^:.#[]".contains(&byte);
        let first = self.text[self.at];
        let is_number = first.is_ascii_digit()
            || first == b'.' && self.next(self.at + 1).is_some_and(|it| it.0.is_ascii_digit());
        let (mut last, mut end) = (first, self.at + 1);
        while let Some((byte, after)) = self.next(end) {
            let goes_on = match first {
                b'"' | b'\'' => match byte {
                    b'\n' => false,
                    b'\\' => {
                        end = self.next(after).filter(|it| it.0 != b'\n').map_or(after, |it| it.1);
                        continue;
                    }
                    _ if byte == first => return after,
                    _ => true,
                },
                _ if is_number => match byte {
                    b'+' | b'-' => b"eEpP".contains(&last),
                    b'\'' => self.next(after).is_some_and(|it| it.0.is_ascii_hexdigit()),
                    _ => is_word(byte) || byte == b'.',
                },
                // A prefix such as `L` has to stay beside its literal.
                _ if is_word(first) && matches!(byte, b'"' | b'\'') => {
                    return Self { at: after - 1, result: Vec::new(), ..*self }.token_end();
                }
                _ if is_word(first) || first == b'\\' => is_word(byte) || byte == b'\\',
                _ if byte == b'/' && matches!(self.next(after), Some((b'/' | b'*', _))) => false,
                _ => is_operator(first) && is_operator(byte),
            };
            if !goes_on {
                break;
            }
            (last, end) = (byte, after);
        }
        end
    }

    /// Translates the directive at the cursor into one line, which the other lines precede.
    fn directive(&mut self) {
        let (start, mut line) = (self.at, Vec::new());
        while let Some((_, after)) = self.next(self.at).filter(|it| it.0 != b'\n') {
            self.at = after - 1;
            if let Some((_, end)) = self.comment() {
                line.push(b' ');
                self.at = end;
            } else {
                let end = self.token_end();
                line.extend(self.joined(self.at..end));
                self.at = end;
            }
        }
        self.at = self.next(self.at).map_or(self.text.len(), |(_, after)| after - 1);
        let written = &self.text[start..self.at];
        // A backslash that is left at the end must not become a splice.
        let kept = line.iter().rposition(|it| *it != b'\\' && !BLANKS.contains(it));
        let rest = &mut line[kept.map_or(0, |at| at + 1)..];
        let has_backslash = rest.contains(&b'\\');
        if has_backslash {
            rest.fill(b' ');
        }
        if has_backslash || written.contains(&b'\n') {
            self.result.extend(written.iter().filter(|&&byte| byte == b'\n'));
            self.result.extend(line);
        } else {
            self.result.extend(written);
        }
    }

    /// The bytes of a part of the text without its splices.
    fn joined(&self, part: Range<usize>) -> impl Iterator<Item = u8> {
        let all = std::iter::successors(self.next(part.start), |&(_, after)| self.next(after));
        all.take_while(move |&(_, after)| after <= part.end).map(|(byte, _)| byte)
    }

    /// Writes a token or a delimiter in one piece. What follows keeps its line and its column.
    fn write_joined(&mut self, part: Range<usize>) {
        let written = &self.text[part.clone()];
        if written.len() < 2 || !written.contains(&b'\n') {
            return self.result.extend(written);
        }
        let joined = Vec::from_iter(self.joined(part));
        self.result.extend(joined);
        for line in written.split(|&byte| byte == b'\n').skip(1) {
            self.result.extend(b"\\\n");
            let characters = line.iter().filter(|&&byte| byte & 0xc0 != 0x80);
            self.result.extend(characters.map(|_| b' '));
        }
    }

    /// Writes the comment from `start` to the cursor, which has the text `body`.
    fn write_comment(&mut self, start: usize, body: Range<usize>) {
        self.write_joined(start..body.start);
        let is_block = self.text[body.start - 1] == b'*';
        let mut at = body.start;
        while at < body.end {
            match splice(&self.text[at..]).filter(|_| !is_block) {
                Some(length) if self.phases.continues_lines => {
                    self.write_splice(length);
                    at += length;
                }
                found => {
                    self.result.push(if found.is_some() { b' ' } else { self.text[at] });
                    at += 1;
                }
            }
        }
        self.write_joined(body.end..self.at);
    }

    fn write_splice(&mut self, length: usize) {
        self.result.resize(self.result.len() + length - 2, b' ');
        self.result.extend(b"\\\n");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tokens::tokenize;

    const SOURCE: Phases =
        Phases { has_trigraphs: false, continues_lines: true, has_line_comments: true };

    /// The tokens of the translated `text`, each with its line and column.
    fn tokens(text: &str, phases: Phases) -> String {
        let text = translated(text.into(), phases);
        let table = cfa::LineTable::new(&text, true);
        let tokens = tokenize(&text).into_iter().map(|token| {
            let (_, line, column) = table.place(token.start as u32);
            format!("{}@{line}:{column}", token.text)
        });
        Vec::from_iter(tokens).join(" ")
    }

    #[test]
    fn comments_end_where_they_do_for_the_compiler() {
        for (text, expected) in [
            ("// a\rb", "b@2:1"),
            ("// a\\ \t\nb\nc", "c@3:1"),
            ("// a\\ \r\nb\r\nc", "c@3:1"),
            ("// a\\\rb\rc", "c@3:1"),
            ("/\\\n/ a\nb", "b@3:1"),
            ("/\\\r\n* a *\\ \n\\\n/ b /* */", "b@4:3"),
            ("/*/ a */ b", "b@1:10"),
            ("a+/* \" */'\"'// b\\ \nc", "a@1:1 +@1:2 '\"'@1:10"),
            ("#pragma a /*\nb // */\nc", "#pragma a  @2:1 c@3:1"),
            ("// a??/\nb", "b@2:1"),
        ] {
            assert_eq!(tokens(text, SOURCE), expected, "{text:?}");
        }
    }

    #[test]
    fn a_splice_divides_no_token() {
        for (text, expected) in [
            ("in\\\nt a", "int@1:1 a@2:3"),
            ("+\\ \r\n+a", "++@1:1 a@2:2"),
            ("a=\\\nb", "a@1:1 =@1:2 b@2:1"),
            ("L\\\n\"a\\\\\nn//\\\né\" b", "L@1:1 \"a\\n//é\"@1:2 b@4:4"),
            ("1'0\\\n0 // '\\ \na", "1'00@1:1"),
            ("#li\\\nne 7 \\\r\n\na", "a@7:1"),
        ] {
            assert_eq!(tokens(text, SOURCE), expected, "{text:?}");
        }
    }

    #[test]
    fn the_compiler_decides_on_trigraphs_and_continued_comments() {
        let strict = Phases { has_trigraphs: true, ..SOURCE };
        assert_eq!(tokens("// a??/\nb\n??!??!", strict), "||@3:1");
        let preprocessed = Phases { continues_lines: false, ..SOURCE };
        assert_eq!(tokens("// a\\\nb /* *\\\n/ c */ d", preprocessed), "b@2:1 d@3:8");
        let c90 = Phases { has_line_comments: false, ..SOURCE };
        assert_eq!(tokens("a /\\\n/* */ b // c", c90), "a@1:1 /@1:3 b@2:7");
    }

    proptest::proptest! {
        #[test]
        fn no_line_is_lost_and_a_text_without_splices_stays(text in "[/*\\\\\n \"'#a1é+]{0,24}") {
            let result = translated(text.clone(), SOURCE);
            assert_eq!(result.matches('\n').count(), text.matches('\n').count());
            assert!(text.contains(['\\', '#']) || result == text);
        }
    }
}
