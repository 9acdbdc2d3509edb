// SPDX-License-Identifier: Apache-2.0
//! Emits C: a translation unit with summaries in place of loops.
//!
//! The reference form is an edit of the preprocessed text, which is parsed again and compared with
//! the original. An edit of the file as the user wrote it is only a candidate: it is valid if the
//! preprocessor turns it into the tokens of the reference form ([`same_tokens`]).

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

use obligations::Violation;
pub(crate) use preconditions::check_preconditions;
use template::Piece;
pub(crate) use template::Template;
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
    /// There are none if a loop comes from a macro or a header, or contains directives.
    pub fn candidates(&self, original: &str) -> Vec<String> {
        let file = File::new(original);
        let clauses: Option<Vec<Clauses>> =
            self.plan.iter().map(|(span, _)| self.locate(&file, *span)).collect();
        let Some(clauses) = clauses else { return Vec::new() };
        [false, true]
            .map(|pin_lines| self.prelude() + &self.splice(original, &clauses, pin_lines).out)
            .into()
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
        let mut splicer = Splicer {
            emitter: self,
            text,
            clauses,
            pin_lines,
            out: String::new(),
            replacements: Vec::new(),
        };
        splicer.copy(0..text.len());
        splicer
    }
}

struct Splicer<'s> {
    emitter: &'s Emitter<'s>,
    text: &'s str,
    /// Where the planned loops are in `text`.
    clauses: &'s [Clauses],
    pin_lines: bool,
    out: String,
    /// Where the summaries are in `out`, including nested ones.
    replacements: Vec<Range<usize>>,
}

impl Splicer<'_> {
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
        self.out.push_str(text);
    }

    fn replace(&mut self, clauses: &Clauses, template: &Template) {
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
            }
        }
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
