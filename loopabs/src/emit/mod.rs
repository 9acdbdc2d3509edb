// SPDX-License-Identifier: Apache-2.0
//! Emits C: a translation unit with summaries in place of loops.
//!
//! The reference form is an edit of the preprocessed text, which is parsed again and compared with
//! the original. An edit of the file as the user wrote it is only a candidate: it is valid if the
//! preprocessor turns it into the tokens of the reference form ([`same_tokens`]).

pub(crate) mod memory;
mod obligations;
mod preconditions;
mod subtraction;
mod template;
mod tokens;

use std::collections::BTreeSet;
use std::ops::Range;

use cfa::{Program, Property, Span};
use thiserror::Error;

use crate::loops::Loops;
use crate::strategy::Strategy;

pub use memory::Builtins;
use obligations::Violation;
pub(crate) use obligations::check_function;
pub(crate) use preconditions::check_preconditions;
pub(crate) use template::{Piece, Printer, Template, Wrapper};
use tokens::Clauses;
pub(crate) use tokens::File;
pub use tokens::same_tokens;

/// Why an emitted program was rejected.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum EmitError {
    /// A replacement does not parse as exactly one statement.
    #[error("the replacement does not read back as one statement")]
    NotAStatement,
    /// The syntax tree differs outside the replaced loops.
    #[error("the replacement changes the surrounding program")]
    ContextChanged,
    /// A summary has proof obligations, and the property offers no way to report their failure.
    #[error("its proof obligations need one of the checks assertions, memory and overflow")]
    NoViolation,
    /// A summary drops a store that the summary of an enclosing loop checks.
    #[error("a store would no longer be checked against the frame of an enclosing loop")]
    UncheckedStore,
}

/// Prints one file of a program with one strategy for each loop.
pub struct Emitter<'a> {
    program: &'a Program,
    name: &'a str,
    file: File<'a>,
    /// The loops to replace, in textual order.
    plan: Vec<(Span, &'a Template)>,
    violation: Option<Violation>,
}

impl<'a> Emitter<'a> {
    /// A loop is left alone unless its strategy applies under [`crate::Purpose::Emission`].
    pub fn new(
        program: &'a Program,
        loops: &'a Loops,
        file: usize,
        strategy: impl Fn(usize) -> Strategy,
    ) -> Self {
        let sites = program
            .loop_sites
            .sites
            .iter()
            .enumerate()
            .filter(|(_, site)| site.span.file as usize == file);
        let mut plan: Vec<_> = sites
            .filter_map(|(at, site)| Some((site.span, loops.template(at, strategy(at))?)))
            .collect();
        plan.sort_by_key(|(span, _)| span.start);
        let source = &program.sources[file];
        let violation = Some(Violation::Assertion);
        Self { program, name: &source.name, file: File::new(&source.text), plan, violation }
    }

    /// Makes a failed proof obligation violate `property`. By default it is a failed assertion.
    pub fn checked_by(self, property: &Property) -> Self {
        Self { violation: Violation::of(property), ..self }
    }

    /// The reference form: the text that the program was loaded from, with the loops replaced.
    ///
    /// # Errors
    ///
    /// If its syntax tree is not that of the original with one statement in place of each loop,
    /// or if its proof obligations would go unchecked.
    pub fn preprocessed(&self) -> Result<String, EmitError> {
        if self.violation.is_none() && self.plan.iter().any(|(_, code)| code.has_obligations) {
            return Err(EmitError::NoViolation);
        }
        let drops_body = |code: &Template| !code.pieces.iter().any(|it| matches!(it, Piece::Body));
        for (span, _) in self.plan.iter().filter(|(_, code)| drops_body(code)) {
            if self.wrappers().any(|wrapper| bytes(*span).contains(&wrapper.range.start)) {
                return Err(EmitError::UncheckedStore);
            }
        }
        let locate = |(span, _): &(Span, _)| {
            clauses_at(&self.file, *span).expect("checked as a precondition")
        };
        let clauses: Vec<Clauses> = self.plan.iter().map(locate).collect();
        let splicer = self.splice(self.file.text, &clauses, false);
        let loops: Vec<Range<usize>> = self.plan.iter().map(|(span, _)| bytes(*span)).collect();
        let tree = c_syntax::notation_around(&splicer.out, &splicer.replacements)
            .ok_or(EmitError::NotAStatement)?;
        if Some(tree) != c_syntax::notation_around(self.file.text, &loops) {
            return Err(EmitError::ContextChanged);
        }
        Ok(self.prelude() + &splicer.out)
    }

    /// The same edit of `original`, the file before preprocessing: first plain, then with `#line`
    /// directives that preserve `__FILE__` and `__LINE__`. The caller must validate a candidate.
    /// If a loop comes from a macro or its stores are checked, the lines of the loops are written
    /// with their macros expanded. There are none if a loop is in a header.
    pub fn candidates(&self, original: &str) -> Vec<String> {
        let file = File::new(original);
        let has_wrappers = self.wrappers().next().is_some();
        let clauses: Option<Vec<Clauses>> =
            self.plan.iter().map(|(span, _)| self.locate(&file, *span)).collect();
        let Some(clauses) = clauses.filter(|_| !has_wrappers) else {
            return [false, true].into_iter().filter_map(|pin| self.expanded(&file, pin)).collect();
        };
        [false, true]
            .map(|pin_lines| self.prelude() + &self.splice(original, &clauses, pin_lines).out)
            .into()
    }

    /// Whether the emitted code calls `__VERIFIER_nondet_memory`.
    pub fn uses_nondet_memory(&self) -> bool {
        let mut prototypes = self.plan.iter().flat_map(|(_, template)| &template.prototypes);
        prototypes.any(|prototype| prototype.contains("__VERIFIER_nondet_memory("))
    }

    fn wrappers(&self) -> impl Iterator<Item = &Wrapper> {
        self.plan.iter().flat_map(|(_, template)| &template.wrappers)
    }

    /// The file with the reference form in place of the lines that contain replaced loops.
    fn expanded(&self, original: &File<'_>, pin_lines: bool) -> Option<String> {
        let clauses = self.plan.iter().map(|(span, _)| clauses_at(&self.file, *span));
        let clauses: Vec<Clauses> = clauses.collect::<Option<_>>()?;
        let (tokens, file) = (&self.file.tokens, self.plan.first()?.0.file);
        let line_of = |index: usize| {
            let start = u32::try_from(tokens.get(index)?.start).ok()?;
            let location = self.program.location(Span { file, start, end: start });
            (location.file == self.name).then_some(location.line as usize)
        };
        // The tokens of whole lines, as ranges of indices.
        let mut regions: Vec<Range<usize>> = Vec::new();
        for Clauses { whole, .. } in &clauses {
            let (mut start, mut end) =
                (self.file.index_at(whole.start), self.file.index_at(whole.end));
            let (first, last) = (line_of(start)?, line_of(end - 1)?);
            while start > 0 && line_of(start - 1) == Some(first) {
                start -= 1;
            }
            while line_of(end) == Some(last) {
                end += 1;
            }
            match regions.last_mut() {
                Some(previous) if start < previous.end => previous.end = previous.end.max(end),
                _ => regions.push(start..end),
            }
        }
        let line_ends = original.text.match_indices('\n').map(|(at, _)| at + 1);
        let starts: Vec<usize> =
            [0].into_iter().chain(line_ends).chain([original.text.len()]).collect();
        let (mut text, mut done) = (self.prelude(), 0);
        let pin = |line: usize| {
            if pin_lines { format!("\n#line {line} {:?}\n", self.name) } else { String::new() }
        };
        text += &pin(1);
        for region in regions {
            let (first, last) = (line_of(region.start)?, line_of(region.end - 1)?);
            let replaced =
                original.within(&(*starts.get(first.checked_sub(1)?)?..*starts.get(last)?));
            text += original.text.get(done..replaced.first()?.start)?;
            done = replaced.last().map(|token| token.start + token.text.len())?;
            let end = tokens[region.end - 1].start + tokens[region.end - 1].text.len();
            let mut splicer = self.splicer(self.file.text, &clauses, false);
            splicer.copy(tokens[region.start].start..end);
            text.extend(splicer.out.split_inclusive('\n').filter(|line| !line.starts_with("# ")));
            text += &pin(last);
        }
        Some(text + &original.text[done..])
    }

    /// Finds a loop before preprocessing, by its line and the number of equal keywords before it.
    fn locate(&self, original: &File<'_>, span: Span) -> Option<Clauses> {
        let location =
            Some(self.program.location(span)).filter(|location| location.file == self.name)?;
        let start = span.start as usize;
        let keyword = self.file.tokens[self.file.index_at(start)].text;
        let before = self
            .file
            .within(&(self.file.text[..start].rfind('\n').map_or(0, |end| end + 1)..start));
        let ordinal = before.iter().filter(|token| token.text == keyword).count();
        let mut lines = original.text.split_inclusive('\n').map(str::len);
        let line_start: usize = lines.by_ref().take((location.line as usize).checked_sub(1)?).sum();
        let line = original.within(&(line_start..line_start + lines.next()?));
        let found = line.iter().filter(|token| token.text == keyword).nth(ordinal)?;
        let clauses = original.clauses(original.index_at(found.start))?;
        let plain = original
            .within(&clauses.whole)
            .iter()
            .all(|token| token.directive().is_none() || token.is_loop_hint());
        plain.then_some(clauses)
    }

    /// The guard of the data model and the prototypes that the summaries need.
    fn prelude(&self) -> String {
        let model = self.program.machine;
        let [int, long, pointer] =
            [model.int_bits, model.long_bits, model.pointer_bits].map(|bits| bits / 8);
        let (order, sign) = if self.program.options.machine.unsigned_char {
            (">", "unsigned")
        } else {
            ("<", "signed")
        };
        let mut prelude = format!(
            "_Static_assert(sizeof(int) == {int} && sizeof(long) == {long} && sizeof(void *) == {pointer} && (char)-1 {order} 0,\n               \
             \"the loops were abstracted for {model} with {sign} char\");\n"
        );
        let prototypes: BTreeSet<&String> =
            self.plan.iter().flat_map(|(_, template)| &template.prototypes).collect();
        prelude.extend(prototypes.into_iter().map(String::as_str));
        if let Some(violation) = &self.violation {
            let checked = self.plan.iter().filter(|(_, template)| template.has_obligations);
            prelude += &violation.definitions(self.program, checked.map(|(span, _)| *span));
        }
        prelude
    }

    fn splice<'s>(&'s self, text: &'s str, clauses: &'s [Clauses], pin_lines: bool) -> Splicer<'s> {
        let mut splicer = self.splicer(text, clauses, pin_lines);
        splicer.copy(0..text.len());
        splicer
    }

    fn splicer<'s>(
        &'s self,
        text: &'s str,
        clauses: &'s [Clauses],
        pin_lines: bool,
    ) -> Splicer<'s> {
        Splicer {
            wrappers: Vec::new(),
            emitter: self,
            text,
            clauses,
            pin_lines,
            out: String::new(),
            replacements: Vec::new(),
        }
    }
}

struct Splicer<'s> {
    emitter: &'s Emitter<'s>,
    text: &'s str,
    /// Where the planned loops are in `text`.
    clauses: &'s [Clauses],
    pin_lines: bool,
    /// Those of the loops that are being printed, outermost first.
    wrappers: Vec<&'s Wrapper>,
    out: String,
    /// Where the summaries are in `out`, including nested ones.
    replacements: Vec<Range<usize>>,
}

impl<'s> Splicer<'s> {
    /// Copies a part of the text, replacing the planned loops in it.
    fn copy(&mut self, range: Range<usize>) {
        let mut done = range.start;
        for (clauses, (_, template)) in self.clauses.iter().zip(&self.emitter.plan) {
            if done <= clauses.whole.start && clauses.whole.end <= range.end {
                self.verbatim(done..clauses.whole.start);
                self.replace(clauses, template);
                done = clauses.whole.end;
            }
        }
        self.verbatim(done..range.end);
    }

    fn verbatim(&mut self, range: Range<usize>) {
        let text = &self.text[range.clone()];
        let pinned = self.pin_lines && !text.is_empty();
        if (pinned || text.starts_with('#')) && !self.out.is_empty() {
            self.out.push('\n');
        }
        if pinned {
            let line = self.text[..range.start].matches('\n').count() + 1;
            self.out.push_str(&format!("#line {line} {:?}\n", self.emitter.name));
        }
        // At one offset, wrappers end before others begin, and the longer ones are outside.
        let mut insertions = Vec::new();
        for (index, wrapper) in (0_isize..).zip(&self.wrappers) {
            let (Range { start, end }, length) =
                (&wrapper.range, wrapper.range.len().cast_signed());
            if range.contains(start) {
                insertions.push(((*start, true, -length, index), &wrapper.before));
            }
            if range.contains(&(end - 1)) {
                insertions.push(((*end, false, length, -index), &wrapper.after));
            }
        }
        insertions.sort_unstable();
        let mut done = range.start;
        for ((offset, ..), insertion) in insertions {
            self.out.push_str(&self.text[done..offset]);
            self.out.push_str(insertion);
            done = offset;
        }
        self.out.push_str(&self.text[done..range.end]);
    }

    fn replace(&mut self, clauses: &Clauses, template: &'s Template) {
        let outer_wrappers = self.wrappers.len();
        let line = self.text[..clauses.whole.start].rsplit('\n').next().unwrap_or("");
        let newline = format!("\n{}", &line[..line.len() - line.trim_start().len()]);
        let start = self.out.len();
        for piece in &template.pieces {
            match piece {
                Piece::Text(text) => self.out.push_str(&text.replace('\n', &newline)),
                Piece::Init => self.verbatim(clauses.init.clone()),
                Piece::Cond if clauses.cond.is_empty() => self.out.push('1'),
                Piece::Cond => self.verbatim(clauses.cond.clone()),
                Piece::Step => self.verbatim(clauses.step.clone()),
                Piece::Body => self.copy(clauses.body.clone()),
                Piece::Checked => self.wrappers.extend(&template.wrappers),
            }
        }
        self.wrappers.truncate(outer_wrappers);
        self.replacements.push(start..self.out.len());
    }
}

fn bytes(span: Span) -> Range<usize> {
    span.start as usize..span.end as usize
}

/// The clauses of a loop statement, if the tokenizer and the parser agree on its extent.
fn clauses_at(file: &File<'_>, span: Span) -> Option<Clauses> {
    file.clauses(file.index_at(span.start as usize))
        .filter(|clauses| clauses.whole.end == span.end as usize)
}

/// A unified diff of the file `name`, to be applied with `patch -p1`.
pub fn unified_diff(name: &str, old: &str, new: &str) -> String {
    let diff = similar::TextDiff::from_lines(old, new);
    diff.unified_diff().header(&format!("a/{name}"), &format!("b/{name}")).to_string()
}
