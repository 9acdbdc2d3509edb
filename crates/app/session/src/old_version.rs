// SPDX-License-Identifier: Apache-2.0
//! The program of the revision. It is lowered only when a failing input or a lost proof calls for it.

use std::collections::{BTreeSet, HashMap};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use baseline::Baseline;
use c_load::{Entry, Input, Linkable};
use cfa::{CheckedModule, LineTable, Span};
use cfa_c::link::Kept;
use cfa_c::{Executable, InstalledAddresses, Loaded};
use project::Allowance;
use report::Listing;
use verifier::Config;

use crate::cache::{KeptResult, RunCache};
use crate::comparison::lower_alone;
use crate::request::Request;
use crate::version;
use crate::version::Code;

/// What the work tree is compared with.
pub(crate) enum Since {
    /// The program is the same, so there is nothing to analyse.
    Unchanged,
    /// The program differs from this version.
    Changed(Arc<OldVersion>),
    /// The revision cannot be verified, for this reason.
    Unverifiable(String),
    /// The project leaves the change to its other programs.
    Declined,
}

impl Since {
    /// The baseline against which the work tree is judged.
    pub(crate) fn baseline(&self) -> Option<&Baseline> {
        self.old_version().map(|old| &old.result.baseline)
    }

    pub(crate) fn old_version(&self) -> Option<&OldVersion> {
        match self {
            Self::Changed(old) => Some(old),
            Self::Unchanged | Self::Unverifiable(_) | Self::Declined => None,
        }
    }
}

/// The configuration of the old version's run. It has half of the time that loading leaves, since the new version may
/// have to repeat its passes twice: from the cached fixpoints, and from nothing. A project's `allowance` may give it less.
pub(crate) fn config_of(config: &Config, allowance: Allowance) -> Config {
    let half = config.time_cpu.map(|limit| limit / 2);
    Config { time_cpu: half.into_iter().chain(allowance.old_time).min(), ..config.clone() }
}

/// The least configuration whose result stands for that run. Allowances vary, so half of one will do.
pub(crate) fn least_config_of(config: &Config, allowance: Allowance) -> Config {
    config_of(config, Allowance { old_time: allowance.old_time.map(|it| it / 2), ..allowance })
}

/// The old version of the program, with its result.
pub(crate) struct OldVersion {
    request: Request,
    pub(crate) input: Input,
    /// Its rows are the first rows of the baseline.
    pub(crate) code: Code,
    pub(crate) digest: String,
    /// The [options](version::settings) of its analysis.
    pub(crate) settings: String,
    /// The [expansions](Code::expansions) of the lines.
    pub(crate) expansions: HashMap<usize, u64>,
    /// The files that the preprocessor has read.
    pub(crate) files: BTreeSet<PathBuf>,
    /// The key of its corpus in the cache.
    pub(crate) corpus: String,
    pub(crate) result: KeptResult,
    /// The names of the files that the revision lacks, and without which it cannot be verified.
    pub(crate) borrowed_files: BTreeSet<Arc<str>>,
    /// The names that changed files define, which are no part of the new version.
    pub(crate) defined_elsewhere: BTreeSet<String>,
    loaded: OnceLock<Option<Loaded>>,
}

impl OldVersion {
    /// The version that `request` names and that has been read as `input`, without a result yet.
    /// `restore` makes the paths in a text those of the work tree.
    pub(crate) fn new(
        request: Request,
        input: Input,
        cache: &RunCache,
        restore: impl Fn(&str) -> String,
    ) -> Self {
        let (code, corpus) = (Code::of(&input), cache.key_of_corpus(&input));
        let settings = version::settings(&request, &input, &request.analysis.config);
        let digest = code.digest(&input, &settings, &restore);
        let expansions = code.expansions(&input, &restore);
        let files = crate::since::read_files(&input);
        let (result, borrowed_files, defined_elsewhere, loaded) = Default::default();
        Self {
            request,
            input,
            code,
            digest,
            settings: restore(&settings),
            expansions,
            files,
            corpus,
            result,
            borrowed_files,
            defined_elsewhere,
            loaded,
        }
    }

    /// The version with its `result`. The lines of the `added` files, which have absolute paths, match no new line.
    pub(crate) fn with_result(self, mut result: KeptResult, added: &[PathBuf]) -> Self {
        let added = BTreeSet::from_iter(added.iter().filter_map(|file| file.canonicalize().ok()));
        let baseline = &mut result.baseline;
        // The cached run may have been made under other names and line numbers.
        for (line, current) in baseline.lines.iter_mut().zip(&self.code.listing.lines) {
            (line.file, line.number) = (Arc::clone(&current.file), current.number);
        }
        let mut borrowed_files =
            BTreeSet::from_iter(baseline.lines.iter().map(|line| Arc::clone(&line.file)));
        borrowed_files
            .retain(|name| Path::new(&**name).canonicalize().is_ok_and(|it| added.contains(&it)));
        for line in baseline.lines.iter_mut().filter(|line| borrowed_files.contains(&line.file)) {
            line.text.clear();
        }
        let lines = &baseline.lines;
        baseline.findings.retain(|it| it.row.is_none_or(|row| !lines[row].text.is_empty()));
        Self { result, borrowed_files, ..self }
    }

    /// Links the program, and lowers it for verification if `proceed` returns true.
    fn link(&self, mut proceed: impl FnMut(&Linkable<'_>) -> bool) -> Option<Loaded> {
        let Self { request, input, .. } = self;
        let options = cfa::Options {
            marks_restrictions: request.input.spec.is_none(),
            ..input.options.clone()
        };
        let load = |parsed: c_load::Parsed<'_>| {
            Entry::new(input, parsed, request.entry_options())?.load(
                Kept::Reachable,
                false,
                |stage| matches!(stage, c_load::LoadingStage::Linked(linkable) if proceed(linkable)),
            )
        };
        let lowered =
            input.with_trees(&input.sources, &input.unused, &options, Kept::Reachable, load);
        lowered.ok()?.map(|(loaded, _)| loaded)
    }

    /// The module for proofs.
    pub(crate) fn loaded(&self) -> Option<&Loaded> {
        self.loaded.get_or_init(|| self.link(|_| true)).as_ref()
    }
}

/// The old version as the campaign on the new one sees it.
pub(crate) struct OldProgram {
    pub(crate) version: Arc<OldVersion>,
    /// The new version, its lines, and for each of its rows the old one from which it descends.
    pub(crate) checked: Arc<CheckedModule>,
    pub(crate) listing: Arc<Listing>,
    pub(crate) old_rows: Vec<Option<usize>>,
    /// How the new version is run, and what its installed libraries define.
    pub(crate) options: concrete_libc::Options,
    pub(crate) installed: InstalledAddresses,
    /// The function that is called alone, if the program does not run as a whole.
    pub(crate) alone: Option<String>,
    /// The executable, and the line table of each of its sources.
    pub(crate) lowered: OnceLock<Option<(Arc<Executable>, Vec<LineTable>)>>,
}

impl OldProgram {
    fn lowered(&self) -> Option<&(Arc<Executable>, Vec<LineTable>)> {
        let lower = || {
            let Input { sources, options, .. } = &self.version.input;
            let mut lowered = None;
            match &self.alone {
                Some(function) => {
                    lowered = lower_alone(&self.version.input, function, &self.installed, |_| ())
                }
                None => {
                    self.version.link(|Linkable { linked, .. }| {
                        lowered = cfa_c::lower_executable(
                            linked,
                            concrete_libc::provides,
                            &self.installed,
                        )
                        .ok();
                        false
                    });
                }
            }
            let tables = sources.iter().map(|it| LineTable::new(&it.text, options.line_markers));
            Some((lowered?.into(), tables.collect()))
        };
        // The steps of a worker must not depend on whether another one has asked first.
        let on_own_thread = || {
            let builder =
                std::thread::Builder::new().stack_size(verifier::resources::stack_size(1));
            std::thread::scope(|scope| builder.spawn_scoped(scope, lower).ok()?.join().ok()?)
        };
        self.lowered.get_or_init(on_own_thread).as_ref()
    }
}

impl algo_fuzz::OldVersion for OldProgram {
    fn program(&self) -> Option<(Arc<Executable>, concrete_libc::Options)> {
        Some((Arc::clone(&self.lowered()?.0), self.options.clone()))
    }

    fn is_same_line(&self, old: Span, new: Span) -> Option<bool> {
        let new = Some(new).filter(|&span| self.checked.is_users(span))?;
        let ancestor = self.old_rows[self.listing.row(&self.checked.location(new))?];
        // A generated harness follows the text.
        let source = self
            .version
            .input
            .sources
            .get(old.file as usize)
            .filter(|it| (old.start as usize) < it.text.len())?;
        let location = self.lowered()?.1[old.file as usize].location(&source.name, old.start);
        let old_row = Some(self.version.code.listing.row(&location)?);
        let may_be_rewritten = ancestor.is_none() && !self.old_rows.contains(&old_row);
        (!may_be_rewritten).then_some(ancestor == old_row)
    }
}
