// SPDX-License-Identifier: Apache-2.0
//! Describes a task for the cache of a project: what it reaches, where that is, and what was read.
//!
//! The digest covers all tokens but those in the bodies of unreachable functions, so all types,
//! declarations, initialisers and pragmas. It also covers each line as it was written, which decides
//! columns and excerpts. Files and lines enter it by the order of their first occurrence.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::{Path, PathBuf};

use c_load::{Input, Linkable, read_files};
use c_syntax::ast::Range;
use c_syntax::{Token, tokenize_without};
use cfa::assertions::REPLACEABLE_HANDLERS;
use cfa::{LineTable, Options, Source};
use itertools::Itertools;
use project::{Body, Dependencies, Description, Layout};
use report::reviewed;
use verifier::Config;

use crate::VERSION;
use crate::cache::add_compiler;
use crate::request::{Analysis, Request};
use crate::testing::Samples;

pub(crate) fn describe(
    linkable: &Linkable<'_>,
    request: &Request,
    config: &Config,
    samples: &Samples,
) -> Description {
    let Linkable { input, sources, options, assumptions, decisions, linked } = linkable;
    let mut unreachable = linked.unreachable_code();
    let system_headers = input.sources.iter().flat_map(|it| c_load::system_headers(&it.text));
    let mut code = Code { system_headers: system_headers.collect(), ..Code::default() };
    code.calls_handlers = request.input.spec.is_some();
    for (file, (source, changes)) in sources.iter().zip(&decisions.units).enumerate() {
        let removed = Vec::from_iter(changes.removed_bodies());
        code.add(
            source,
            &input.unused[file].declarations,
            &unreachable.bodies[file],
            &removed,
            options,
        );
        let changes = changes.describe(&source.text).into_iter();
        unreachable.effects.extend(changes.map(|change| format!("in {file}, {change}")));
    }
    let Input { property, categories, remarks, .. } = input;
    let texts =
        Vec::from_iter(files_with_options(request, config).map(|path| c_build::read(&path)));
    // The project knows whether a result depends on these limits.
    let stable = Config { memory: None, time_cpu: None, ..config.clone() }.values();
    let mut settings = format!(
        "{VERSION} {:?} {stable:?} {texts:?} {options:?} {property:?} {categories:?} {:?} {:?} \
         {assumptions:?} {:?} {}",
        without_paths(request),
        remarks.assumptions,
        input.notes(),
        unreachable.effects,
        samples.digest()
    );
    for (index, source) in sources.iter().enumerate().filter(|(_, it)| it.name.starts_with('/')) {
        settings = settings.replace(&source.name, &format!("\0{index}"));
    }
    // A review is a comment, and concerns the line that follows it.
    let has_review = |lines: &&Vec<String>| lines.iter().any(|it| it.contains(reviewed::KEYWORD));
    let reviewed_files = code.originals.iter().filter(has_review).flatten();
    Description {
        digest: project::digest([&settings, &code.text].into_iter().chain(reviewed_files)),
        layout: code.layout,
        text: project::digest(sources.iter().flat_map(|it| [&it.name, &it.text])),
        unreached: code.unreached,
        system_headers: code.system_headers,
        // A sample may name any file or folder.
        dependencies: dependencies(input, request, config).filter(|_| samples.is_empty()),
    }
}

/// A copy of `request` without the resource limits and without the arguments that only locate the
/// input, whose effect shows in the preprocessed code.
fn without_paths(request: &Request) -> Request {
    let mut request = request.clone();
    request.programs.clear();
    request.analysis = Analysis { config: Config::default(), file: None, ..request.analysis };
    request.report = request.report.map(|_| PathBuf::new());
    request.write_baseline = None;
    request.input.preprocessor.0.clear();
    request.analysis.ends_if_stalled = false;
    (request.input.cc, request.input.compile_commands) = (None, None);
    request
}

/// The files with a configuration, a schedule, a property or specifications.
fn files_with_options(request: &Request, config: &Config) -> impl Iterator<Item = PathBuf> {
    let schedule = config.schedule.as_ref().filter(|name| name.ends_with(".toml"));
    [request.analysis.file.clone(), schedule.map(Into::into), request.input.spec.clone()]
        .into_iter()
        .flatten()
        .chain(request.input.specifications.clone())
}

/// A normalised text of the C code that a proof reaches. A project uses the digest of this text to
/// decide whether a cached result still applies.
#[derive(Default)]
struct Code {
    /// The text from which the digest of the code is computed.
    text: String,
    layout: Layout,
    /// The index of each file in `layout`, by file name.
    files: HashMap<String, usize>,
    lines: HashMap<(usize, u32), usize>,
    /// The lines of each file as they were written.
    originals: Vec<Vec<String>>,
    unreached: Vec<Body>,
    /// Whether the failure handlers of `assert` may run, so that their arguments matter.
    calls_handlers: bool,
    system_headers: BTreeSet<String>,
}

impl Code {
    /// Adds a unit without its `unused` declarations, its `unreachable` bodies, and those that options have `removed`.
    fn add(
        &mut self,
        source: &Source,
        unused: &[Range],
        unreachable: &[Range],
        removed: &[Range],
        options: &Options,
    ) {
        let table = LineTable::new(&source.text, options.line_markers);
        let place = |token: &Token<'_>| {
            let (file, line, _) = table.place(token.start as u32);
            (file.unwrap_or(&source.name), line)
        };
        let unit = self.file(&source.name);
        self.text += &format!("\0unit {unit}");
        let tokens = tokenize_without(&source.text, unused);
        let (mut rest, mut kept) = (&tokens[..], Vec::new());
        for &(start, end) in unreachable.iter().chain(removed).sorted().dedup() {
            let (before, after) =
                rest.split_at(rest.partition_point(|it| it.start < start as usize));
            let (body, after) = after.split_at(after.partition_point(|it| it.start < end as usize));
            kept.extend_from_slice(before);
            let is_removed = removed.contains(&(start, end));
            let is_kept = !is_removed && affects_symbols(body);
            kept.extend(body.iter().filter(|it| is_kept || it.directive().is_some()));
            if !is_kept {
                kept.extend(body.first().map(|&first| Token { text: "{}", ..first }));
            }
            if !is_removed {
                self.add_unreached(body.iter().filter(|it| it.text == ";").map(place));
            }
            rest = after;
        }
        kept.extend_from_slice(rest);
        let mut ignored = places_of_assertions(if self.calls_handlers { &[] } else { &kept });
        ignored.extend(unused_array_types(&kept));
        let starts_body = |token: &Token<'_>| token.text == "{}";
        for ((file, line), tokens) in &kept.iter().chunk_by(|token| place(token)) {
            let tokens = Vec::from_iter(tokens);
            // The rest of a line on which an unreachable body starts is not reached.
            let is_quoted = !tokens.last().is_some_and(|it| starts_body(it))
                || tokens.iter().any(|it| it.text == "{");
            self.add_line(file, line, is_quoted);
            for token in tokens.iter().filter(|it| !ignored.contains(&it.start)) {
                // Spaces separate the parts of a floating constant or a prefixed literal from other tokens.
                let is_attached = !source.text[..token.start].ends_with(char::is_whitespace);
                self.text.extend([if is_attached { "" } else { " " }, token.text]);
            }
        }
    }

    fn file(&mut self, name: &str) -> usize {
        if let Some(&index) = self.files.get(name) {
            return index;
        }
        let text =
            Some(Path::new(name)).filter(|it| it.is_file()).and_then(|it| c_build::read(it).ok());
        self.originals.push(text.unwrap_or_default().lines().map(String::from).collect());
        self.layout.files.push(name.into());
        self.files.insert(name.into(), self.files.len());
        self.files.len() - 1
    }

    fn add_line(&mut self, name: &str, number: u32, is_quoted: bool) {
        let file = self.file(name);
        let index = *self.lines.entry((file, number)).or_insert_with(|| {
            self.layout.lines.push((file, number));
            self.layout.lines.len() - 1
        });
        let original = number.checked_sub(1).and_then(|at| self.originals[file].get(at as usize));
        let original = original.filter(|_| is_quoted).map_or("", |line| line.trim_end());
        self.text += &format!("\0line {index} {file} {original}\0");
    }

    fn add_unreached<'t>(&mut self, statements: impl Iterator<Item = (&'t str, u32)>) {
        let mut files = BTreeMap::<_, BTreeSet<_>>::new();
        for (file, line) in statements.filter(|(file, _)| !self.system_headers.contains(*file)) {
            files.entry(file).or_default().insert(line);
        }
        let body =
            |(file, lines): (&str, _)| Body { file: file.into(), lines: Vec::from_iter(lines) };
        self.unreached.extend(files.into_iter().map(body));
    }
}

/// Whether the tokens of a function body contain `extern`, `weak` or `return &x;`. Such a body may
/// declare a symbol or publish an address, which affects the program even if the body is
/// unreachable.
fn affects_symbols(body: &[Token<'_>]) -> bool {
    let code = || body.iter().map(|token| token.text).filter(|&text| text != "(" && text != ")");
    code().any(|text| ["extern", "weak", "__weak__"].contains(&text))
        || code().tuple_windows().any(|words| matches!(words, ("return", "&", _, ";")))
}

/// The offsets of the file names and line numbers that `assert` passes to its failure handler. The
/// call is the failure, so they have no effect.
fn places_of_assertions(tokens: &[Token<'_>]) -> BTreeSet<usize> {
    let mut found = BTreeSet::new();
    for at in tokens.iter().positions(|token| REPLACEABLE_HANDLERS.contains(&token.text)) {
        let arguments = tokens[at..].iter().take_while(|token| ![")", ";"].contains(&token.text));
        for (file, comma, line) in arguments.tuple_windows() {
            if file.text.starts_with('"') && comma.text == "," && line.text.parse::<u32>().is_ok() {
                found.extend([file.start, line.start]);
            }
        }
    }
    found
}

/// The offsets of the names in `typedef TYPE NAME[..]` that occur nowhere else, so that they have no
/// effect. Static assertions for C99 make them unique by the number of their line.
fn unused_array_types(tokens: &[Token<'_>]) -> impl Iterator<Item = usize> {
    let names = tokens.iter().tuple_windows().filter_map(|(keyword, _, name, bracket)| {
        (keyword.text == "typedef" && bracket.text == "[").then_some(name)
    });
    let is_unused =
        |name: &&Token<'_>| tokens.iter().filter(|it| it.text == name.text).count() == 1;
    names.filter(is_unused).map(|name| name.start)
}

/// The files, compiler programs and search directories on which a task depends; `None` if some are
/// unknown.
fn dependencies(input: &Input, request: &Request, config: &Config) -> Option<Dependencies> {
    let named = input.named_files.clone()?.into_iter().chain(files_with_options(request, config));
    let mut files = BTreeSet::from_iter(named.map(plain_text::from_os));
    files.extend(input.sources.iter().flat_map(|source| read_files(&source.text)));
    let mut found = Dependencies { files, ..Dependencies::default() };
    let compilers = input.units.iter().map(|unit| &unit.compiler).dedup();
    for compiler in compilers {
        let messages = match &request.cache {
            Some(cache) => cache.messages(compiler),
            None => compiler.verbose_messages().ok(),
        };
        add_compiler(compiler, &messages?, &mut found)?;
    }
    Some(found)
}
