// SPDX-License-Identifier: Apache-2.0
//! Emits C: a translation unit with summaries in place of loops.
//!
//! The reference form is an edit of the preprocessed text, which is parsed again and compared with
//! the original. An edit of the file as the user wrote it is only a candidate: it is valid if the
//! preprocessor turns it into the tokens of the reference form ([`same_tokens`]).

mod header;
mod library;
mod lines;
pub(crate) mod memory;
mod obligations;
mod patch;
mod preconditions;
mod subtraction;
mod template;
mod tokens;

use std::collections::BTreeSet;
use std::ops::Range;

use c_syntax::edit::{Edit, Wrapper, applied, wrapping};
use cfa::{LoopSite, Program, Property, SiteKind, Span};
use plain_text::c_string;
use thiserror::Error;

use crate::loops::Loops;
use crate::strategy::Strategy;

use library::Definition;
pub use library::Library;
pub use memory::proposals::HeadFacts;
pub use memory::{Dialect, GuessId, Guesses};
use obligations::Violation;
pub(crate) use obligations::check_function;
pub use patch::{in_form_of, unified_diff};
pub(crate) use preconditions::{check_preconditions, check_text};
pub(crate) use template::{Piece, Printer, Template};
use tokens::Clauses;
pub(crate) use tokens::File;
pub use tokens::same_tokens;

/// The variable in which an emitted file counts its opaque calls.
const OPAQUE_CALLS: &str = "la_opaque_calls";

/// What counting relies on, since patches are validated one by one.
const COUNTING_ASSUMPTION: &str =
    "no further patch, except of strategy m, replaces a loop that makes one of the counted calls";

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
    /// A summary may skip a call that the summary of another loop must notice.
    #[error("it may skip a call that the summary of another loop must notice")]
    UnnoticedCall,
}

/// Prints one source file as C, with each loop replaced by the summary of the strategy that is
/// chosen for it.
pub struct Emitter<'a> {
    program: &'a Program,
    name: &'a str,
    file: File<'a>,
    /// The loops to replace, in textual order.
    plan: Vec<(&'a LoopSite, &'a Template)>,
    /// The name of the function that counts a call. Each patch has its own.
    counter: String,
    /// The calls of that function, around the opaque calls of all replaced loops.
    counted: Vec<Wrapper>,
    violation: Option<Violation>,
    /// The definitions of functions of the C library, and of what they need.
    definitions: &'a [Definition],
    /// The calls that mark the stores of terminators.
    marks: &'a [Wrapper],
    /// The index of the source.
    index: u32,
    /// The first paragraphs of the comment with which a written file begins.
    description: &'a [String],
}

impl<'a> Emitter<'a> {
    /// Creates an emitter for the source with the index `file`. `strategy` gives the strategy for
    /// each loop index. A loop is left alone unless its strategy applies under
    /// [`crate::Purpose::Emission`].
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
            .filter_map(|(at, site)| Some((site, loops.template(at, strategy(at))?)))
            .collect();
        plan.sort_by_key(|(site, _)| site.span.start);
        let source = &program.checked.sources[file];
        let line = plan.first().map_or(0, |(site, _)| program.location(site.span).line);
        let counter = format!("la_count_{line}");
        let calls = plan.iter().flat_map(|(_, template)| &template.opaque_calls);
        let calls = BTreeSet::from_iter(calls.map(|call| (call.start as usize, call.end as usize)));
        let count = |(start, end)| Wrapper {
            range: start..end,
            open: format!("({counter}(), "),
            close: ")".to_owned(),
        };
        let counted = calls.into_iter().map(count).collect();
        let violation = Some(Violation::Assertion);
        Self {
            program,
            name: &source.name,
            file: File::new(&source.text),
            plan,
            counter,
            counted,
            violation,
            definitions: loops.library().of_file(file),
            marks: loops.library().marks_of_file(file),
            index: file as u32,
            description: &[],
        }
    }

    /// Makes a failed proof obligation violate `property`. By default it is a failed assertion.
    pub fn checked_by(self, property: &Property) -> Self {
        Self { violation: Violation::of(property), ..self }
    }

    /// Lets a written file begin with these paragraphs, which say what it preserves.
    pub fn described_by(self, description: &'a [String]) -> Self {
        Self { description, ..self }
    }

    /// The preprocessed text that the program was loaded from, with the loops replaced by their
    /// summaries. This output is called the *reference form*.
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
        for (site, _) in self.plan.iter().filter(|(_, code)| drops_body(code)) {
            if self.wrappers().any(|wrapper| bytes(site.span).contains(&wrapper.range.start)) {
                return Err(EmitError::UncheckedStore);
            }
        }
        for (statement, code) in &self.plan {
            let skipped =
                code.skips_calls_in.iter().filter(|span| span.file == statement.span.file);
            if skipped
                .map(|span| bytes(*span))
                .any(|text| self.counted.iter().any(|call| encloses(&text, &call.range)))
            {
                return Err(EmitError::UnnoticedCall);
            }
        }
        let layout = self.reference();
        if !self.keeps_loops() {
            layout.validate()?;
        }
        Ok(self.printed(&layout, ""))
    }

    /// The reference form with the comment and the directives that other verifiers need. It is
    /// valid if [`Self::preprocessed`] succeeds.
    pub fn preprocessed_with_header(&self) -> String {
        self.printed(&self.reference(), &self.header())
    }

    /// Candidates for the text `original`, the file before preprocessing, with the loops replaced:
    /// first plain, then with `#line` directives that preserve `__FILE__` and `__LINE__`. The
    /// caller must validate a candidate. If a loop comes from a macro, is made of `goto` or has its
    /// stores checked,
    /// the lines of the loops are written with their macros expanded. There are no candidates if a
    /// loop is in a header.
    pub fn candidates(&self, original: &str) -> Vec<String> {
        let file = File::new(original);
        let locate = |&(site, template)| Some((self.locate(&file, site)?, template));
        match self.plan.iter().map(locate).collect() {
            Some(loops) if self.wrappers().next().is_none() && self.inserted_calls().is_empty() => {
                let mut layout =
                    Layout { text: original, loops, name: self.name, pins: Pins::None };
                let print = |pins| {
                    layout.pins = pins;
                    self.printed(&layout, &self.header())
                };
                [Pins::None, Pins::Surroundings, Pins::Bodies, Pins::Clauses].map(print).into()
            }
            _ => [false, true].into_iter().filter_map(|pin| self.expanded(&file, pin)).collect(),
        }
    }

    /// Whether the loops stay in place and get contracts, which a compiler need not understand.
    pub fn keeps_loops(&self) -> bool {
        let mut pieces = self.plan.iter().flat_map(|(_, template)| &template.pieces);
        pieces.any(|piece| matches!(piece, Piece::Header))
    }

    /// What the emitted code assumes about the program, and what it needs from the other verifier.
    pub fn notes(&self) -> Vec<String> {
        let templates = || self.plan.iter().map(|(_, template)| template);
        let mut assumptions =
            BTreeSet::from_iter(templates().flat_map(|it| &it.assumptions).copied());
        assumptions.extend(library::assumption(self.definitions));
        if !self.counted.is_empty() {
            assumptions.insert(COUNTING_ASSUMPTION);
        }
        let mut notes = Vec::from_iter(assumptions.iter().map(|text| format!("Assumed: {text}")));
        let advice = templates().flat_map(|it| &it.advice).map(String::as_str);
        let advice = BTreeSet::from_iter(advice.chain(library::advice(self.definitions)));
        notes.extend(advice.into_iter().map(|text| format!("Note: {text}")));
        notes
    }

    /// The comment and the directives with which a written file begins.
    fn header(&self) -> String {
        let directives = self.plan.iter().flat_map(|(_, template)| &template.directives);
        let mut text = header::comment(&[self.description, &self.notes()].concat());
        text.extend(BTreeSet::from_iter(
            directives.copied().chain(library::directives(self.definitions)),
        ));
        text
    }

    /// The contracts of called functions. They follow the program, where all its names are declared.
    fn appendix(&self) -> String {
        let contracts = self.plan.iter().flat_map(|(_, template)| &template.callee_contracts);
        BTreeSet::from_iter(contracts).into_iter().flat_map(|text| ["\n", text.as_str()]).collect()
    }

    /// The calls that are added anywhere in the file, whichever loop they are in.
    fn inserted_calls(&self) -> Vec<&Wrapper> {
        self.counted.iter().chain(self.marks).collect()
    }

    fn wrappers(&self) -> impl Iterator<Item = &Wrapper> {
        self.plan.iter().flat_map(|(_, template)| &template.wrappers)
    }

    /// Locates the loops to be replaced in the preprocessed text that the program was loaded from.
    fn reference(&self) -> Layout<'_> {
        let locate = |&(site, template)| {
            (clauses_at(&self.file, site).expect("checked as a precondition"), template)
        };
        Layout {
            text: self.file.text,
            loops: self.plan.iter().map(locate).collect(),
            name: self.name,
            pins: Pins::None,
        }
    }

    fn printed(&self, layout: &Layout<'_>, header: &str) -> String {
        let (notice, end) = (lines::leading_notice(layout.text), layout.text.len());
        let code = layout.edited(&(0..end), &self.inserted_calls());
        let pin = layout.pin(Pins::Surroundings, notice.len());
        [notice, header, &self.prelude(), pin.trim_start(), &code[notice.len()..], &self.appendix()]
            .concat()
    }

    /// The `original` file, in which only the lines that contain replaced loops are taken from the
    /// preprocessed output, with macros expanded. `pin_lines` adds `#line` directives that preserve
    /// line numbers. Returns `None` if the lines cannot be matched.
    fn expanded(&self, original: &File<'_>, pin_lines: bool) -> Option<String> {
        let layout = self.reference();
        let (tokens, file) = (&self.file.tokens, self.index);
        let line_of = |index: usize| {
            let start = u32::try_from(tokens.get(index)?.start).ok()?;
            let location = self.program.location(Span { file, start, end: start });
            (location.file == self.name).then_some(location.line as usize)
        };
        // The tokens of whole lines, as ranges of indices.
        let mut regions: Vec<Range<usize>> = Vec::new();
        let mut edited = Vec::from_iter(layout.loops.iter().map(|(clauses, _)| &clauses.whole));
        edited.extend(self.inserted_calls().into_iter().map(|call| &call.range));
        edited.sort_by_key(|range| range.start);
        for whole in edited {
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
        let notice = lines::leading_notice(original.text);
        let (mut text, mut done) =
            ([notice, &self.header(), &self.prelude()].concat(), notice.len());
        let pin = |line: usize| {
            if pin_lines {
                format!("\n#line {line} {}\n", c_string(self.name))
            } else {
                String::new()
            }
        };
        text += &pin(notice.lines().count() + 1);
        for region in regions {
            let (first, last) = (line_of(region.start)?, line_of(region.end - 1)?);
            let replaced =
                original.within(&(*starts.get(first.checked_sub(1)?)?..*starts.get(last)?));
            text += original.text.get(done..replaced.first()?.start)?;
            done = replaced.last().map(|token| token.start + token.text.len())?;
            let end = tokens[region.end - 1].start + tokens[region.end - 1].text.len();
            let edited = layout.edited(&(tokens[region.start].start..end), &self.inserted_calls());
            text.extend(edited.split_inclusive('\n').filter(|line| !line.starts_with("# ")));
            text += &pin(last);
        }
        Some(text + &original.text[done..] + &self.appendix())
    }

    /// Finds the loop `site` in `original`, the file before preprocessing, by its line and the
    /// number of equal keywords before it on that line. Returns `None` if it is not found, has
    /// no keyword, or contains directives other than loop hints.
    fn locate(&self, original: &File<'_>, site: &LoopSite) -> Option<Clauses> {
        if let SiteKind::Goto { .. } = site.kind {
            return None;
        }
        let span = site.span;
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

    /// The C text that precedes the emitted program: a `_Static_assert` of the data model, the
    /// prototypes that the summaries need, and the functions that check their obligations.
    fn prelude(&self) -> String {
        if self.keeps_loops() {
            return String::new();
        }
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
        prelude.extend(self.definitions.iter().flat_map(|it| [it.text, "\n"]));
        if !self.counted.is_empty() {
            // Unlike increments, calls are sequenced if an expression has several.
            prelude += &format!("static unsigned long long {OPAQUE_CALLS};\n");
            prelude += &format!("static void {}(void) {{ {OPAQUE_CALLS}++; }}\n", self.counter);
        }
        if let Some(violation) = &self.violation {
            let checked = self.plan.iter().filter(|(_, template)| template.has_obligations);
            prelude += &violation.definitions(self.program, checked.map(|(site, _)| site.span));
        }
        prelude
    }
}

/// A source text, original or preprocessed, with the positions of the loops that are to be
/// replaced.
struct Layout<'l> {
    text: &'l str,
    /// The loops in textual order, with their summaries.
    loops: Vec<(Clauses, &'l Template)>,
    name: &'l str,
    pins: Pins,
}

/// Which text keeps its line numbers by `#line` directives. Each level includes the previous ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Pins {
    None,
    Surroundings,
    Bodies,
    Clauses,
}

impl Layout<'_> {
    /// The bytes `range` of the text, with their loops replaced by summaries and with those
    /// `wrappers` (checks around stores) applied that lie in the range.
    fn edited(&self, range: &Range<usize>, wrappers: &[&Wrapper]) -> String {
        let mut outside = wrappers.to_vec();
        outside.retain(|wrapper| encloses(range, &wrapper.range));
        let (mut replacements, mut done) = (Vec::new(), range.start);
        for (clauses, template) in &self.loops {
            if encloses(&(done..range.end), &clauses.whole) {
                let mut text = self.summary(clauses, template, wrappers);
                let end = clauses.whole.end;
                if self.text[end..range.end].starts_with('\n') {
                    text += self.pin(Pins::Surroundings, end + 1).trim_end();
                } else {
                    text += &self.pin(Pins::Surroundings, end);
                }
                let (at, replaced) = (clauses.whole.start, clauses.whole.len());
                replacements.push(Edit { at, replaced, text });
                outside.retain(|wrapper| !encloses(&clauses.whole, &wrapper.range));
                done = clauses.whole.end;
            }
        }
        let mut edits = wrapping(outside);
        edits.extend(replacements);
        edits.iter_mut().for_each(|edit| edit.at -= range.start);
        let edited = applied(&self.text[range.clone()], edits);
        // A directive must begin its line.
        if range.start > 0 && edited.starts_with('#') { format!("\n{edited}") } else { edited }
    }

    /// A `#line` directive that restores the original line number at `offset`; empty unless the
    /// line numbers of that `level` are to be preserved.
    fn pin(&self, level: Pins, offset: usize) -> String {
        if self.pins < level {
            return String::new();
        }
        let name = c_string(self.name);
        format!("\n#line {} {name}\n", self.text[..offset].matches('\n').count() + 1)
    }

    /// The C code that replaces a loop: `template` with the loop's own clauses filled in. `outer`
    /// has the checks that the summaries of enclosing loops wrap around stores.
    fn summary(&self, clauses: &Clauses, template: &Template, outer: &[&Wrapper]) -> String {
        let margin = lines::indentation(&self.text[..clauses.whole.start]);
        let all = Vec::from_iter(outer.iter().copied().chain(&template.wrappers));
        let mut code = String::new();
        for piece in &template.pieces {
            let clause = |range: &Range<usize>, level, wrappers| {
                // A block is aligned by its closing brace, since it may open on a continuation line.
                let is_block = self.text[range.clone()].starts_with('{');
                let anchor = if is_block { range.end } else { range.start };
                let (from, to) =
                    (lines::indentation(&self.text[..anchor]), lines::indentation(&code));
                let pin = self.pin(level, range.start);
                let margin = if pin.is_empty() { "" } else { to };
                pin + margin + &lines::reindented(&self.edited(range, wrappers), from, to)
            };
            let text = match piece {
                Piece::Text(text) => lines::wrapped(&lines::indented(text, margin)),
                Piece::Init => clause(&clauses.init, Pins::Clauses, outer),
                Piece::Cond if clauses.cond.is_empty() => "1".to_owned(),
                Piece::Cond => clause(&clauses.cond, Pins::Clauses, &all),
                Piece::Step => clause(&clauses.step, Pins::Clauses, &all),
                Piece::Body => clause(&clauses.body, Pins::Bodies, &all),
                Piece::Header => {
                    self.pin(Pins::Clauses, clauses.whole.start)
                        + &self.text[clauses.whole.start..clauses.header_end]
                }
                Piece::Rest => {
                    self.pin(Pins::Bodies, clauses.header_end)
                        + &self.edited(&(clauses.header_end..clauses.whole.end), &[])
                }
            };
            code += &text;
        }
        code
    }

    /// Checks that each replacement is one statement, and leaves the syntax tree around it as it is.
    /// The loops at one depth of nesting are checked together.
    fn validate(&self) -> Result<(), EmitError> {
        let mut rest = Vec::from_iter(&self.loops);
        while !rest.is_empty() {
            let (mut outermost, mut done) = (Vec::new(), 0);
            for entry @ (clauses, _) in std::mem::take(&mut rest) {
                if clauses.whole.start < done {
                    rest.push(entry);
                } else {
                    outermost.push(entry);
                    done = clauses.whole.end;
                }
            }
            let replaced =
                |clauses: &Clauses, template: &Template| self.summary(clauses, template, &[]);
            let original = |clauses: &Clauses, _: &Template| match clauses.keyword {
                Some(keyword) => self.text[keyword..clauses.whole.end].to_owned(),
                None => format!("{{{}}}", &self.text[clauses.whole.clone()]),
            };
            let tree = self.tree_around(&outermost, replaced).ok_or(EmitError::NotAStatement)?;
            if Some(tree) != self.tree_around(&outermost, original) {
                return Err(EmitError::ContextChanged);
            }
        }
        Ok(())
    }

    /// The syntax tree outside some disjoint `loops`, if each has the text that `print` gives it.
    /// `None` unless each such text is one statement.
    fn tree_around(
        &self,
        loops: &[&(Clauses, &Template)],
        print: impl Fn(&Clauses, &Template) -> String,
    ) -> Option<Vec<String>> {
        let (mut text, mut holes, mut done) = (String::new(), Vec::new(), 0);
        for (clauses, template) in loops {
            text += &self.text[done..clauses.whole.start];
            let start = text.len();
            text += &print(clauses, template);
            holes.push(start..text.len());
            done = clauses.whole.end;
        }
        c_syntax::notation_around(&(text + &self.text[done..]), &holes)
    }
}

fn encloses(outer: &Range<usize>, inner: &Range<usize>) -> bool {
    outer.start <= inner.start && inner.end <= outer.end
}

fn bytes(span: Span) -> Range<usize> {
    span.start as usize..span.end as usize
}

/// The clauses of a loop statement, if the tokenizer and the parser agree on its extent.
fn clauses_at(file: &File<'_>, statement: &LoopSite) -> Option<Clauses> {
    let whole = bytes(statement.span);
    if let SiteKind::Goto { after_label } = statement.kind {
        return file.goto_clauses(whole, after_label as usize);
    }
    file.clauses(file.index_at(whole.start)).filter(|clauses| clauses.whole.end == whole.end)
}
