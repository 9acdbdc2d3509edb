// SPDX-License-Identifier: Apache-2.0
//! What `--cache` keeps of a single run: the preprocessed units with their symbols, its result, the record of its analysis, the refuted
//! queries of its induction, and its corpus. The directory is the same in which a project keeps its results.

use std::fmt;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::SystemTime;

use baseline::Baseline;
use c_build::{Compiler, PreprocessorCache, Unit};
use c_load::{Input, read_files};
use c_sema::symbols::Interface;
use project::{Cache, Dependencies, Digests, Profile};
use serde::{Deserialize, Serialize};
use tempfile::TempDir;
use test_case::TestCase;
use verifier::{Config, Limits, Record, Refutations};

use crate::since::Built;

/// The most bytes of all test cases that are kept for one program.
const MAX_CORPUS_BYTES: usize = 16 << 20;

/// What is kept of the run on one version, for `--since`.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct KeptResult {
    pub(crate) baseline: Baseline,
    pub(crate) profile: Profile,
    limits: Limits,
}

/// A handle to the directory of `--cache`, which keeps preprocessed files, analysis records and
/// test cases between runs. Clones share the memoised file digests and compiler output.
#[derive(Clone)]
pub struct RunCache {
    shared: Arc<Shared>,
    /// Is told why an entry cannot be written.
    warn: Arc<dyn Fn(&str) + Send + Sync>,
}

struct Shared {
    cache: Cache,
    digests: Digests,
    /// The `-v` output of each compiler queried so far. The output also shows the options that a
    /// compiler wrapper adds.
    messages: Mutex<Vec<(Compiler, String)>>,
    /// The directory, if it lasts only for this run.
    temporary: Mutex<Option<TempDir>>,
}

/// Omits the directory of the cache: the directory has no effect on a result, so it must not enter
/// the description of a task.
impl fmt::Debug for RunCache {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RunCache")
    }
}

impl RunCache {
    /// Opens a directory, which is created if need be.
    pub fn open(directory: &Path) -> Result<Self, String> {
        let cache = Cache::open(
            directory,
            &std::env::current_exe().map_err(|error| format!("cannot find itself: {error}"))?,
        )?;
        let shared = Arc::new(Shared {
            cache,
            digests: Digests::default(),
            messages: Mutex::default(),
            temporary: Mutex::default(),
        });
        Ok(Self { shared, warn: Arc::new(|_| {}) })
    }

    /// A handle that tells `warn` why an entry cannot be written. A verification tells its host.
    #[must_use]
    pub fn warning(self, warn: impl Fn(&str) + Send + Sync + 'static) -> Self {
        Self { warn: Arc::new(warn), ..self }
    }

    fn put(&self, key: &str, value: &impl Serialize) {
        self.shared.cache.put(key, value).unwrap_or_else(|why| (self.warn)(&why));
    }

    /// A cache that lasts only until it is [closed](Self::close).
    pub fn temporary() -> Result<Self, String> {
        let directory =
            tempfile::tempdir().map_err(|error| format!("cannot create a directory: {error}"))?;
        let cache = Self::open(directory.path())?;
        *cache.shared.temporary.lock().expect("no other thread has it") = Some(directory);
        Ok(cache)
    }

    /// Whether entries can be added.
    pub fn is_writable(&self) -> bool {
        self.shared.cache.is_writable()
    }

    /// The absolute path of the directory.
    pub fn directory(&self) -> &Path {
        self.shared.cache.directory()
    }

    /// Prunes the cache to `limit` bytes, or removes it if it is temporary.
    pub fn close(&self, limit: u64) {
        self.shared.cache.prune(limit);
        drop(self.shared.temporary.lock().map(|mut directory| directory.take()));
    }

    fn key_of_result(&self, version: &str) -> String {
        self.shared.cache.key(["result", version])
    }

    /// Waits until no other process analyses the code with the digest `version`, and keeps others waiting.
    pub(crate) fn lock(&self, version: &str) -> Option<std::fs::File> {
        self.shared.cache.lock(&self.key_of_result(version))
    }

    /// The result for the code with the digest `version`, unless a run within the limits of `config` may get further.
    pub(crate) fn result(&self, version: &str, config: &Config) -> Option<KeptResult> {
        let result: KeptResult = self.shared.cache.get(&self.key_of_result(version))?;
        (result.baseline.is_clean() || !Limits::of(config).exceed(result.limits)).then_some(result)
    }

    /// Stores the `baseline` of a run within the limits of `config`, unless an earlier result is as good.
    pub(crate) fn keep_result(
        &self,
        version: &str,
        config: &Config,
        baseline: Baseline,
        profile: Profile,
    ) {
        if self.result(version, config).is_none_or(|kept| kept.baseline.depth < baseline.depth) {
            let limits = Limits::of(config);
            self.put(&self.key_of_result(version), &KeptResult { baseline, profile, limits });
        }
    }

    /// The key of the profile of a `program`.
    pub(crate) fn key_of_profile(&self, program: &ProgramKey) -> String {
        self.shared.cache.key(["profile", &program.0])
    }

    /// The profile of the version of the `program` that was verified last.
    pub(crate) fn profile(&self, program: &ProgramKey) -> Option<Profile> {
        self.shared.cache.get(&self.key_of_profile(program))
    }

    /// Replaces the profile of the `program`. It stays clean if any version was, which may be that of another branch.
    pub(crate) fn keep_profile(&self, program: &ProgramKey, profile: &Profile) {
        let is_clean = profile.is_clean || self.profile(program).is_some_and(|it| it.is_clean);
        self.put(&self.key_of_profile(program), &Profile { is_clean, ..profile.clone() });
    }

    /// The files of the build that `description` names. If the cache lacks them, one process calls `build` and the
    /// others wait.
    pub(crate) fn built(
        &self,
        description: &str,
        build: impl FnOnce() -> Result<Built, String>,
    ) -> Result<Built, String> {
        let cache = &self.shared.cache;
        let key = cache.key_in_environment(&format!("build {description}"));
        let _lock = cache.lock(&key);
        cache.get(&key).map_or_else(|| build().inspect(|built| self.put(&key, built)), Ok)
    }

    /// The `-v` output of `compiler`. Each compiler is queried only once, whatever macros its units define.
    pub(crate) fn messages(&self, compiler: &Compiler) -> Option<String> {
        let (mut compiler, mut is_value) = (compiler.clone(), false);
        compiler
            .preprocessor
            .retain(|word| !std::mem::replace(&mut is_value, word == "-D") && word != "-D");
        let compiler = &compiler;
        let mut all = self.shared.messages.lock().ok()?;
        if let Some((_, known)) = all.iter().find(|(known, _)| known == compiler) {
            return Some(known.clone());
        }
        let messages = compiler.verbose_messages().ok()?;
        all.push((compiler.clone(), messages.clone()));
        Some(messages)
    }

    /// The text of the work tree's unit that `restore` makes of a `unit` in a copy, if that text is current in the
    /// working `directory` of the work tree. It comes with what the preprocessor has read or looked for.
    pub(crate) fn original_text(
        &self,
        unit: &Unit,
        directory: &Path,
        restore: impl Fn(&str) -> String,
    ) -> Option<(String, Dependencies)> {
        let Shared { cache, digests, .. } = &*self.shared;
        let description = restore(&description(unit, &self.messages(&unit.compiler)?));
        cache.get_with_dependencies(&cache.key_in_environment(&description), directory, digests)
    }

    fn key_of_record(&self, version: &str) -> String {
        self.shared.cache.key(["record", version])
    }

    /// The record for the code with the digest `version`, or else that of the last run that started from scratch on
    /// the `program`, with the result of that run. Fails with a reason if there is a record that cannot be used.
    pub(crate) fn record(
        &self,
        program: &ProgramKey,
        version: &str,
    ) -> Result<Option<(Baseline, Record)>, &'static str> {
        const DAMAGED: &str = "the cache is damaged";
        let cache = &self.shared.cache;
        let mut key = self.key_of_record(version);
        if !cache.contains(&key) {
            if !cache.contains(&program.0) {
                return Ok(None);
            }
            let (build, record): (String, String) = cache.get(&program.0).ok_or(DAMAGED)?;
            if build != cache.key([]) {
                return Err("another version of cpa-verify has written the cache");
            }
            key = record;
        }
        if cache.contains(&key) { cache.get(&key).map(Some).ok_or(DAMAGED) } else { Ok(None) }
    }

    /// Stores the `record` and the `baseline` of one `version`, which becomes the latest one of the `program`.
    pub(crate) fn keep_record(
        &self,
        program: &ProgramKey,
        version: &str,
        baseline: &Baseline,
        record: &Record,
    ) {
        let (cache, key) = (&self.shared.cache, self.key_of_record(version));
        self.put(&key, &(baseline, record));
        self.put(&program.0, &(cache.key([]), key));
    }

    fn key_of_refutations(&self, program: &ProgramKey) -> String {
        self.shared.cache.key(["refutations", &program.0])
    }

    /// The queries that proofs by induction have refuted for any version of the `program`.
    pub(crate) fn refutations(&self, program: &ProgramKey) -> Refutations {
        self.shared.cache.get(&self.key_of_refutations(program)).unwrap_or_default()
    }

    /// Replaces the cached refutations for the `program`.
    pub(crate) fn keep_refutations(&self, program: &ProgramKey, all: &Refutations) {
        self.put(&self.key_of_refutations(program), all);
    }

    /// The cache key of the fuzzing corpus for `input`. The key depends only on the names of its
    /// files, since test cases stay useful when the options, the code or the verifier change.
    pub(crate) fn key_of_corpus(&self, input: &Input) -> String {
        let paths = Vec::from_iter(input.units.iter().map(|unit| &unit.path));
        project::digest(["corpus", &relocatable(&paths)])
    }

    /// The test cases that the last campaign has kept under this [`key`](Self::key_of_corpus).
    pub(crate) fn corpus(&self, key: &str) -> Vec<TestCase> {
        self.shared.cache.get(key).unwrap_or_default()
    }

    /// Replaces the cached test cases for `input` by those of `corpus`, taken in order. A test case
    /// that would exceed the total size limit is skipped. The files of the machine are left out, since each
    /// run reads them again.
    pub(crate) fn keep_corpus<'c>(
        &self,
        input: &Input,
        corpus: impl Iterator<Item = &'c TestCase>,
    ) {
        let (mut room, mut kept) = (MAX_CORPUS_BYTES, Vec::new());
        for case in corpus {
            if let Some(rest) = room.checked_sub(case.size()) {
                room = rest;
                kept.push(TestCase { system_files: Default::default(), ..case.clone() });
            }
        }
        self.put(&self.key_of_corpus(input), &kept);
    }
}

/// The text of `value` without the working directory, so that it is the same in another copy of a project.
pub(crate) fn relocatable(value: &impl fmt::Debug) -> String {
    let directory = std::env::current_dir().unwrap_or_default();
    format!("{value:?}").replace(&*directory.to_string_lossy(), ".")
}

/// Names all versions of a program by its files and its settings. Any build of the verifier keeps the key of its
/// latest record under this key.
pub(crate) struct ProgramKey(String);

impl ProgramKey {
    pub(crate) fn of(input: &Input, settings: &str) -> Self {
        Self(project::digest(["latest", &relocatable(&input.units), settings]))
    }
}

impl PreprocessorCache for RunCache {
    fn preprocessed(
        &self,
        unit: &Unit,
        preprocess: &dyn Fn() -> Result<String, String>,
    ) -> Result<String, String> {
        let Some(messages) = self.messages(&unit.compiler) else { return preprocess() };
        let (Shared { cache, digests, .. }, here) = (&*self.shared, Path::new(""));
        let key = cache.key_in_environment(&description(unit, &messages));
        if let Some(text) = cache.get_current(&key, here, digests) {
            return Ok(text);
        }
        let start = SystemTime::now();
        let text = preprocess()?;
        if let Some(dependencies) = dependencies(unit, &messages, &text) {
            let kept = cache.put_current(&key, here, dependencies, start, &text);
            kept.unwrap_or_else(|why| (self.warn)(&why));
        }
        Ok(text)
    }

    fn symbols(&self, text: &str, options: &str) -> Option<Interface> {
        self.shared.cache.get(&self.shared.cache.key(["symbols", options, text]))
    }

    fn keep_symbols(&self, text: &str, options: &str, symbols: &Interface) {
        self.put(&self.shared.cache.key(["symbols", options, text]), symbols);
    }
}

/// All but the files that decides the preprocessed text of a `unit`, whose compiler has these `messages`.
fn description(unit: &Unit, messages: &str) -> String {
    format!("unit {:?} {unit:?} {messages}", std::env::current_dir())
}

/// The files, compiler programs and include directories on which the preprocessed `text` of `unit`
/// depends; `None` if some are unknown. `messages` is the compiler's `-v` output.
fn dependencies(unit: &Unit, messages: &str, text: &str) -> Option<Dependencies> {
    let files = read_files(text).chain([plain_text::from_os(&unit.path)]).collect();
    let mut found = Dependencies { files, ..Dependencies::default() };
    add_compiler(&unit.compiler, messages, &mut found)?;
    found.with_headers(Path::new(""))
}

/// Adds the executables and include directories of `compiler` to `found`, parsed from its `-v`
/// output `messages`. Returns `None` if they cannot be determined, or if an option has inputs that
/// cannot be tracked.
pub(crate) fn add_compiler(
    compiler: &Compiler,
    messages: &str,
    found: &mut Dependencies,
) -> Option<()> {
    if compiler.preprocessor.iter().any(|option| project::has_hidden_input(option)) {
        return None;
    }
    let (before, list) = messages.split_once("#include \"...\" search starts here:")?;
    let list = list.split_once("End of search list.")?.0;
    let ignored = before.lines().filter(|line| line.starts_with("ignoring "));
    let ignored = ignored.filter_map(|line| line.split('"').nth(1));
    // `-include` searches the working directory first.
    let searched =
        list.lines().filter_map(|line| line.strip_prefix(' ')).chain(ignored).chain(["."]);
    found.directories.extend(searched.map(String::from));
    let commands = before.lines().filter(|line| line.starts_with(' '));
    found.programs.extend(commands.filter_map(|line| shlex::split(line)?.into_iter().next()));
    for path in compiler.candidates() {
        found.programs.insert(plain_text::from_os(path));
    }
    Some(())
}
