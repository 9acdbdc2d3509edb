// SPDX-License-Identifier: Apache-2.0
//! Maps spans of preprocessed text to the lines that the user wrote.
//!
//! Line markers give the line. Columns follow from a diff of the tokens before and after
//! preprocessing; tokens without a counterpart belong to the nearest macro invocation.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;

use cfa::{CheckedModule, FuncId, LineTable, Location, Span};
use similar::{Algorithm, DiffTag};

/// Lines with more tokens are shown as preprocessed, since a diff may take quadratic time.
const MAX_TOKENS: usize = 2000;

/// A part of one source line.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Excerpt {
    /// Where the excerpt starts.
    pub location: Location,
    /// The whole line.
    pub line: Arc<str>,
    /// The following line, as context.
    pub next_line: Arc<str>,
    /// The byte range of the excerpt in `line`.
    pub range: Range<usize>,
}

impl Excerpt {
    /// The column in characters after the excerpt.
    pub(crate) fn end_column(&self) -> u32 {
        self.location.column + self.line[self.range.clone()].chars().count() as u32
    }

    /// The text of the excerpt, shortened to 80 characters.
    pub fn text(&self) -> String {
        let text = self.line[self.range.clone()].trim_end_matches([';', ' ']);
        match text.char_indices().nth(80) {
            Some(_) => text.chars().take(77).chain("...".chars()).collect(),
            None => text.to_owned(),
        }
    }
}

/// The text of the regular file that a location names, with the lines that a compiler sees.
pub(crate) fn text_on_disk(name: &str) -> Option<String> {
    let path = Some(plain_text::to_path(name)).filter(|path| path.is_file())?;
    file_io::read_text(&path).ok().map(c_syntax::lines::with_line_feeds)
}

type Lines = Rc<[Arc<str>]>;

/// Maps spans of a module's preprocessed text back to the source lines as the user wrote them. The
/// files are read on demand.
pub struct SourceMap<'a> {
    pub(crate) checked: &'a CheckedModule,
    files: RefCell<BTreeMap<String, Lines>>,
    /// The cached alignments of original and preprocessed lines, keyed by source and first byte.
    alignments: RefCell<BTreeMap<(u32, usize), Rc<Alignment>>>,
    definitions: cfa::Definitions,
    /// The lines of the sources themselves, if locations ignore the line markers.
    own_lines: Option<Vec<LineTable>>,
}

/// A line, and the text that the preprocessor has made of it.
struct Alignment {
    /// The extent of the preprocessed text.
    extent: Range<usize>,
    line: Arc<str>,
    /// Each preprocessed token with its origin in the line; empty if the line is unchanged.
    origins: Vec<(Range<usize>, Range<usize>)>,
}

impl<'a> SourceMap<'a> {
    /// Creates the source map for `checked`, without reading any file yet.
    pub fn new(checked: &'a CheckedModule) -> Self {
        let definitions = cfa::Definitions::of(checked);
        Self {
            checked,
            files: RefCell::default(),
            alignments: RefCell::default(),
            definitions,
            own_lines: None,
        }
    }

    /// Makes [`Self::location`] count the lines of the sources themselves.
    pub(crate) fn without_line_markers(self) -> Self {
        let lines = self.checked.sources.iter().map(|source| LineTable::new(&source.text, false));
        Self { own_lines: Some(lines.collect()), ..self }
    }

    fn follows_markers(&self) -> bool {
        self.checked.options.line_markers && self.own_lines.is_none()
    }

    /// Where a span starts, with its column in the preprocessed text.
    pub(crate) fn start(&self, span: Span) -> Location {
        let file = span.file as usize;
        match &self.own_lines {
            Some(lines) => lines[file].location(&self.checked.sources[file].name, span.start),
            None => self.checked.location(span),
        }
    }

    /// Whether the user's code consists of several translation units.
    pub fn has_several_units(&self) -> bool {
        self.checked.module.library > 1
    }

    /// The function in whose definition a span starts.
    pub fn function_at(&self, at: Span) -> Option<FuncId> {
        self.definitions.function_at(at)
    }

    /// The lines of a file that a location names; none if it cannot be read.
    pub(crate) fn lines(&self, name: &str) -> Lines {
        let read = || {
            let text = if self.checked.options.line_markers {
                text_on_disk(name)?
            } else {
                self.checked.sources.iter().find(|source| source.name == name)?.text.clone()
            };
            Some(text.lines().map(Arc::from).collect())
        };
        let mut files = self.files.borrow_mut();
        files.entry(name.to_owned()).or_insert_with(|| read().unwrap_or_default()).clone()
    }

    /// Maps the first line of `span`, a range of preprocessed text, to the corresponding text and
    /// location before preprocessing.
    pub fn excerpt(&self, span: Span) -> Excerpt {
        if let Some(conjunct) = crate::type_invariant::conjunct_at(self.checked, span) {
            return self.excerpt_of_conjunct(conjunct, span);
        }
        let (start, end) = (span.start as usize, span.end as usize);
        let mut location = self.checked.location(span);
        let Alignment { extent, line, origins } = &*self.alignment(span);
        let next_line =
            self.lines(&location.file).get(location.line as usize).cloned().unwrap_or_default();
        if origins.is_empty() {
            let [start, end] = [start, end].map(|at| line.floor_char_boundary(at - extent.start));
            return Excerpt { location, line: line.clone(), next_line, range: start..end };
        }
        let first = origins.partition_point(|(token, _)| token.end <= start).min(origins.len() - 1);
        let last = origins.partition_point(|(token, _)| token.start < end).max(first + 1);
        let covered = origins[first..last].iter().map(|(_, origin)| origin.clone());
        let mut range =
            covered.reduce(|a, b| a.start.min(b.start)..a.end.max(b.end)).unwrap_or(0..0);
        // An argument of a macro appears literally in the invocation. The search takes time in
        // proportion to `text`, which may be a whole function.
        let text = self.checked.text(span);
        if text.len() <= range.len()
            && let [(at, _)] = Vec::from_iter(line[range.clone()].match_indices(text))[..]
        {
            range = range.start + at..range.start + at + text.len();
        }
        location.column = LineTable::new(line, false).place(range.start as u32).2;
        Excerpt { location, line: line.clone(), next_line, range }
    }

    /// The excerpt for a `part` of the check for a `conjunct` of a type invariant. The preprocessor has
    /// joined the lines of the invariant, so the conjunct is found by its text. One with a macro or a
    /// line break is shown as it is expanded.
    fn excerpt_of_conjunct(&self, conjunct: Span, part: Span) -> Excerpt {
        let text = self.checked.text(conjunct);
        let mut location = self.checked.location(conjunct);
        let lines = self.lines(&location.file);
        let following = (1..).zip(lines.iter()).skip_while(|&(number, _)| number < location.line);
        let written = following
            .take_while(|(_, line)| !line.trim().is_empty())
            .find_map(|(number, line)| Some((number, line.clone(), line.find(text)?)));
        let (number, line, first) = written.unwrap_or((location.line, text.into(), 0));
        let part =
            if conjunct.start <= part.start && part.end <= conjunct.end { part } else { conjunct };
        let offset = |at: u32| first + (at - conjunct.start) as usize;
        let range = offset(part.start)..offset(part.end);
        location.line = number;
        location.column = LineTable::new(&line, false).place(range.start as u32).2;
        Excerpt { location, line, next_line: Default::default(), range }
    }

    /// Where a byte was written; for the expansion of a macro, where the invocation starts.
    pub(crate) fn location(&self, file: u32, offset: u32) -> Location {
        let span = Span { file, start: offset, end: offset };
        if self.follows_markers() { self.excerpt(span).location } else { self.start(span) }
    }

    /// Where the closing parenthesis of a call was written, also in an argument of a macro.
    pub(crate) fn end_of_call(&self, call: Span) -> Location {
        let excerpt = self.follows_markers().then(|| self.excerpt(call));
        match excerpt.filter(|it| it.line[it.range.clone()] == *self.checked.text(call)) {
            Some(excerpt) => Location { column: excerpt.end_column() - 1, ..excerpt.location },
            None => self.location(call.file, call.end - 1),
        }
    }

    fn alignment(&self, span: Span) -> Rc<Alignment> {
        let (mut known, at) = (self.alignments.borrow_mut(), span.start as usize);
        let before = known.range((span.file, 0)..=(span.file, at)).next_back();
        if let Some((_, found)) = before.filter(|(_, found)| at <= found.extent.end) {
            return found.clone();
        }
        let text = &self.checked.sources[span.file as usize].text;
        let alignment = Rc::new(self.align(span).unwrap_or_else(|| {
            let extent = line_at(text, at);
            Alignment { line: text[extent.clone()].trim_end().into(), extent, origins: Vec::new() }
        }));
        known.insert((span.file, alignment.extent.start), alignment.clone());
        alignment
    }

    fn align(&self, span: Span) -> Option<Alignment> {
        let text = &self.checked.sources[span.file as usize].text;
        let table = &self.checked.lines[span.file as usize];
        let (file, number, _) = table.place(span.start);
        let line = self.lines(file?).get(number.checked_sub(1)? as usize)?.clone();
        // GCC splits a line around each macro of a system header.
        let own = line_at(text, span.start as usize);
        let is_code = |part: &Range<usize>| !text[part.clone()].starts_with('#');
        let belongs = |part: &Range<usize>| {
            let place = table.place(part.start as u32);
            (place.0, place.1) == (file, number)
        };
        let previous = |part: &Range<usize>| Some(line_at(text, part.start.checked_sub(1)?));
        let next =
            |part: &Range<usize>| (part.end < text.len()).then(|| line_at(text, part.end + 1));
        let first =
            std::iter::successors(Some(own), previous).filter(is_code).take_while(belongs).last();
        let parts =
            Vec::from_iter(std::iter::successors(first, next).filter(is_code).take_while(belongs));
        let extent = parts.first()?.start..parts.last()?.end;
        let expanded = Vec::from_iter(parts.into_iter().flat_map(|part| tokens(text, part)));
        let written = tokens(&line, 0..line.len());
        if [&expanded, &written].iter().any(|all| !(1..=MAX_TOKENS).contains(&all.len())) {
            return None;
        }
        let old = Vec::from_iter(written.iter().map(|token| &line[token.clone()]));
        let new = Vec::from_iter(expanded.iter().map(|token| &text[token.clone()]));
        let bytes = |origin: Range<usize>| written[origin.start].start..written[origin.end - 1].end;
        let origins =
            expanded.into_iter().zip(origins(&old, &new).into_iter().map(bytes)).collect();
        Some(Alignment { extent, line, origins })
    }
}

/// Aligns the tokens of a line before (`old`) and after (`new`) preprocessing. Returns for each new
/// token the range of old tokens that it stems from, such as a whole macro invocation.
fn origins(old: &[&str], new: &[&str]) -> Vec<Range<usize>> {
    // A name that has disappeared is a macro. Its invocation is one unit, which matches nothing.
    let (mut units, mut at) = (Vec::new(), 0);
    while at < old.len() {
        let mut end = at + 1;
        if old[at].starts_with(is_word) && old.get(end) == Some(&"(") && !new.contains(&old[at]) {
            let mut depth = 0;
            let closing = old[end..].iter().position(|&token| {
                depth += i32::from(token == "(") - i32::from(token == ")");
                depth == 0
            });
            end = closing.map_or(old.len(), |closing| end + closing + 1);
        }
        units.push(at..end);
        at = end;
    }
    let heads = Vec::from_iter(units.iter().map(|unit| old[unit.start]));
    let (mut origins, mut invocation) = (Vec::new(), 0..old.len());
    for op in similar::capture_diff_slices(Algorithm::Myers, &heads, new) {
        let (tag, removed, added) = op.as_tag_tuple();
        if tag == DiffTag::Equal {
            origins.extend_from_slice(&units[removed]);
            continue;
        }
        if !removed.is_empty() {
            invocation = units[removed.start].start..units[removed.end - 1].end;
        }
        origins.extend(added.map(|_| invocation.clone()));
    }
    origins
}

/// The line that contains a byte, without its terminator.
fn line_at(text: &str, at: usize) -> Range<usize> {
    let start = text[..at].rfind('\n').map_or(0, |end| end + 1);
    start..text[at..].find('\n').map_or(text.len(), |length| at + length)
}

/// Whether a character can be part of an identifier or a number.
pub(crate) fn is_word(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

/// The words, literals and single punctuation characters in a part of a text.
pub(crate) fn tokens(text: &str, part: Range<usize>) -> Vec<Range<usize>> {
    let (mut found, mut at) = (Vec::new(), part.start);
    while let Some(first) = text[at..part.end].chars().next() {
        let rest = &text[at..part.end];
        let length = match first {
            _ if rest.starts_with("//") => Some(rest.find('\n').unwrap_or(rest.len())),
            _ if rest.starts_with("/*") => rest[2..].find("*/").map(|end| end + 4),
            '"' | '\'' => {
                let mut escaped = false;
                let closes = |c| {
                    let closes = c == first && !escaped;
                    escaped = c == '\\' && !escaped;
                    closes
                };
                rest[1..].find(closes).map(|end| end + 2)
            }
            _ if is_word(first) => rest.find(|c| !is_word(c)),
            _ => Some(first.len_utf8()),
        };
        let end = at + length.unwrap_or(rest.len());
        let is_comment = rest.starts_with("/*") || rest.starts_with("//");
        found.extend((!first.is_whitespace() && !is_comment).then_some(at..end));
        at = end;
    }
    found
}
