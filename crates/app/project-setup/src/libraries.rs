// SPDX-License-Identifier: Apache-2.0
//! The libraries of a build, with their public headers.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use c_syntax::tokenize;
use itertools::Itertools;
use plain_text::from_os;

use crate::programs::{Program, Purpose};
use crate::sources::{Sources, has_extension, is_auxiliary};

/// A library whose public headers are known.
pub(crate) struct Library {
    name: String,
    /// The one with most functions comes first.
    pub(crate) headers: Vec<PathBuf>,
    /// The symbols that the headers name and the library defines.
    pub(crate) symbols: BTreeSet<String>,
}

impl Library {
    /// The library with this `header`, under the name of that.
    pub(crate) fn of_header(header: &Path) -> Self {
        let name = from_os(header.file_stem().unwrap_or_default());
        Self { name, headers: vec![header.into()], symbols: BTreeSet::new() }
    }

    /// The program that calls the functions of its first `count` headers.
    pub(crate) fn program(&self, count: usize, sources: &mut Sources<'_>) -> Program {
        let headers = &self.headers[..count];
        let program =
            Program { name: self.name.clone(), purpose: Purpose::Library, ..Program::default() };
        // A header may have all the code itself. Otherwise, the trial gives the error.
        match sources.link(&[], headers) {
            Ok((linked, paths)) => Program { sources: paths, members: linked.members, ..program },
            Err(_) => Program { sources: headers.into(), ..program },
        }
    }
}

/// The libraries with installed headers. If the build installs none, a build target has the header with its name.
pub(crate) fn find(sources: &Sources<'_>, programs: &[Program]) -> Vec<Library> {
    let of_programs = BTreeSet::from_iter(programs.iter().flat_map(|it| &it.products));
    // The files of libraries, each with its build target if the database tells.
    let mut members = Vec::new();
    for (index, it) in sources.survey.compilations().iter().enumerate() {
        let product = it.products.iter().find(|it| !of_programs.contains(it));
        if !it.has_main
            && !is_auxiliary(&it.source)
            && (product.is_some() || it.products.is_empty())
        {
            members.push((index, product.map(|it| plain_name(it))));
        }
    }
    // A header that the library itself does not include may need other packages.
    let mut headers = sources.files_of(&Vec::from_iter(members.iter().map(|it| it.0)));
    headers.retain(|it| has_extension(it, "h"));
    let is_installed = |header: &Path| {
        let real = header.canonicalize().unwrap_or_default();
        real.ancestors().any(|it| sources.products.installed.contains(it))
    };
    let installs_headers = headers.iter().any(|it| is_installed(it));
    let mut by_name = BTreeMap::<_, Vec<_>>::new();
    for header in headers.into_iter().filter(|it| !installs_headers || is_installed(it)) {
        let text = c_build::read(header).unwrap_or_default();
        let words = BTreeSet::from_iter(tokenize(&text).iter().map(|token| token.text));
        let mut defined = BTreeMap::<_, BTreeSet<String>>::new();
        for (index, name) in &members {
            let symbols = sources.compilation(*index).definitions.iter();
            defined
                .entry(name)
                .or_default()
                .extend(symbols.filter(|it| words.contains(it.as_str())).cloned());
        }
        if let Some((name, symbols)) = defined.into_iter().min_by_key(|it| Reverse(it.1.len()))
            && !symbols.is_empty()
            && (installs_headers || *name == Some(plain_stem(header)))
        {
            by_name.entry(name).or_default().push((header.clone(), symbols));
        }
    }
    let library = |(name, mut headers): (&Option<String>, Vec<(PathBuf, BTreeSet<String>)>)| {
        headers.sort_by_key(|(_, symbols)| Reverse(symbols.len()));
        let name = format!("lib{}", name.clone().unwrap_or_else(|| plain_stem(&headers[0].0)));
        let (headers, symbols): (_, Vec<_>) = headers.into_iter().unzip();
        Library { name, headers, symbols: symbols.into_iter().flatten().collect() }
    };
    by_name.into_iter().map(library).collect()
}

/// The library of a project whose build tells of none: that of the header with the name of the
/// project, or else of the only header.
pub(crate) fn guess(sources: &Sources<'_>) -> Option<Library> {
    let project = plain_name(&from_os(std::env::current_dir().ok()?.file_name()?));
    let own = sources.tracked.iter().filter(|it| has_extension(it, "h") && !is_auxiliary(it));
    let named = own.clone().find(|it| plain_stem(it) == project);
    named.or_else(|| own.exactly_one().ok()).map(|it| Library::of_header(it))
}

/// `z` for `libZ.so.1`.
fn plain_name(name: &str) -> String {
    let name = name.split('.').next().unwrap_or(name).to_lowercase();
    name.strip_prefix("lib").filter(|it| !it.is_empty()).unwrap_or(&name).into()
}

fn plain_stem(header: &Path) -> String {
    plain_name(&from_os(header.file_name().unwrap_or_default()))
}
