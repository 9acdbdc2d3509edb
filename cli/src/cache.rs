// SPDX-License-Identifier: Apache-2.0
//! What `--cache` keeps of a single run: the preprocessed units, the record of its analysis, the refuted
//! queries of its induction, and its corpus. The directory is the same in which a project keeps its results.

use std::fmt;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::SystemTime;

use c_build::{Compiler, PreprocessorCache, Unit};
use project::{Cache, Dependencies, Digests};
use test_case::TestCase;
use verifier::{Config, Record, Refutations};

use crate::description::{add_compiler, read_files};
use crate::input::Input;

/// The most bytes of all test cases that are kept for one program.
const MAX_CORPUS_BYTES: usize = 16 << 20;

/// A handle to the directory of `--cache`, which keeps preprocessed files, analysis records and
/// test cases between runs. Clones share the memoised file digests and compiler output.
#[derive(Clone)]
pub(crate) struct RunCache(Arc<Shared>);

struct Shared {
    cache: Cache,
    digests: Digests,
    /// The `-v` output of each compiler queried so far. The output also shows the options that a
    /// compiler wrapper adds.
    messages: Mutex<Vec<(Compiler, String)>>,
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
    pub(crate) fn open(directory: &str) -> Result<Self, String> {
        let cache = Cache::open(Path::new(directory), &crate::driver::own_path()?)?;
        Ok(Self(Arc::new(Shared {
            cache,
            digests: Digests::default(),
            messages: Mutex::default(),
        })))
    }

    /// The `-v` output of `compiler`. Each compiler is queried only once.
    pub(crate) fn messages(&self, compiler: &Compiler) -> Option<String> {
        let mut all = self.0.messages.lock().ok()?;
        if let Some((_, known)) = all.iter().find(|(known, _)| known == compiler) {
            return Some(known.clone());
        }
        let messages = compiler.verbose_messages().ok()?;
        all.push((compiler.clone(), messages.clone()));
        Some(messages)
    }

    /// The cache key of the record for one `version` of the code, with the settings of `input` and `config`.
    fn key_of_record(&self, input: &Input, config: &Config, version: impl fmt::Debug) -> String {
        self.0.cache.key(["record", &format!("{version:?}"), &settings(input, config)])
    }

    /// The record for this `version` of the code, or else that of the last run that started from scratch on
    /// files of the same names. Fails with a reason if there is a record that cannot be used.
    pub(crate) fn record(
        &self,
        input: &Input,
        config: &Config,
        version: impl fmt::Debug,
    ) -> Result<Option<Record>, &'static str> {
        const DAMAGED: &str = "the cache is damaged";
        let cache = &self.0.cache;
        let mut key = self.key_of_record(input, config, version);
        if !cache.contains(&key) {
            let latest = key_of_latest(input, config);
            if !cache.contains(&latest) {
                return Ok(None);
            }
            let (build, record): (String, String) = cache.get(&latest).ok_or(DAMAGED)?;
            if build != cache.key([]) {
                return Err("another version of cpa-verify has written the cache");
            }
            key = record;
        }
        cache.get(&key).map(Some).ok_or(DAMAGED)
    }

    /// Stores `record` for its version of the code, and as the latest one for `input` and `config`.
    pub(crate) fn keep_record(&self, input: &Input, config: &Config, record: &Record) {
        let (cache, key) = (&self.0.cache, self.key_of_record(input, config, record.version()));
        cache.put(&key, record);
        cache.put(&key_of_latest(input, config), &(cache.key([]), key));
    }

    fn key_of_refutations(&self, input: &Input, config: &Config) -> String {
        self.0.cache.key(["refutations", &key_of_latest(input, config)])
    }

    /// The queries that proofs by induction have refuted for any version of `input`.
    pub(crate) fn refutations(&self, input: &Input, config: &Config) -> Refutations {
        self.0.cache.get(&self.key_of_refutations(input, config)).unwrap_or_default()
    }

    /// Replaces the cached refutations for `input` and `config`.
    pub(crate) fn keep_refutations(&self, input: &Input, config: &Config, all: &Refutations) {
        self.0.cache.put(&self.key_of_refutations(input, config), all);
    }

    /// The cache key of the fuzzing corpus for `input`. The key depends only on the names of its
    /// files, since test cases stay useful when the options or the code change.
    fn key_of_corpus(&self, input: &Input) -> String {
        let paths = Vec::from_iter(input.units.iter().map(|unit| &unit.path));
        self.0.cache.key(["corpus", &relocatable(&paths)])
    }

    /// The test cases that the last campaign on some version of the input has kept.
    pub(crate) fn corpus(&self, input: &Input) -> Vec<TestCase> {
        self.0.cache.get(&self.key_of_corpus(input)).unwrap_or_default()
    }

    /// Replaces the cached test cases for `input` by those of `corpus`, taken in order. A test case
    /// that would exceed the total size limit is skipped.
    pub(crate) fn keep_corpus<'c>(
        &self,
        input: &Input,
        corpus: impl Iterator<Item = &'c TestCase>,
    ) {
        let (mut room, mut kept) = (MAX_CORPUS_BYTES, Vec::new());
        for case in corpus {
            let of_system: usize =
                case.system_files.values().map(|entry| entry.contents.len()).sum();
            if let Some(rest) = room.checked_sub(case.size() + of_system) {
                room = rest;
                kept.push(case);
            }
        }
        self.0.cache.put(&self.key_of_corpus(input), &kept);
    }
}

/// The text of `value` without the working directory, so that it is the same in another copy of a project.
fn relocatable(value: &impl fmt::Debug) -> String {
    let directory = std::env::current_dir().unwrap_or_default();
    format!("{value:?}").replace(&*directory.to_string_lossy(), ".")
}

/// The options of an analysis, without its files and its limits.
fn settings(input: &Input, config: &Config) -> String {
    let Input { options, property, contracts, substitutions, .. } = input;
    let options = cfa::Options { cores: 0, ..options.clone() };
    let config = Config { memory: None, time_cpu: None, steps: None, cores: 0, ..config.clone() };
    relocatable(&(options, property, contracts, substitutions, config.values()))
}

/// The cache key under which any build of the verifier names its latest record for the files of `input`.
fn key_of_latest(input: &Input, config: &Config) -> String {
    project::digest(["latest", &relocatable(&input.units), &settings(input, config)])
}

impl PreprocessorCache for RunCache {
    fn preprocessed(
        &self,
        unit: &Unit,
        preprocess: &dyn Fn() -> Result<String, String>,
    ) -> Result<String, String> {
        let Some(messages) = self.messages(&unit.compiler) else { return preprocess() };
        let (Shared { cache, digests, .. }, here) = (&*self.0, Path::new(""));
        let key = cache
            .key_in_environment(&format!("unit {:?} {unit:?} {messages}", std::env::current_dir()));
        if let Some(text) = cache.get_current(&key, here, digests) {
            return Ok(text);
        }
        let start = SystemTime::now();
        let text = preprocess()?;
        if let Some(dependencies) = dependencies(unit, &messages, &text) {
            cache.put_current(&key, here, dependencies, start, &text);
        }
        Ok(text)
    }
}

/// The files, compiler programs and include directories on which the preprocessed `text` of `unit`
/// depends; `None` if some are unknown. `messages` is the compiler's `-v` output.
fn dependencies(unit: &Unit, messages: &str, text: &str) -> Option<Dependencies> {
    let files = read_files(text).chain([unit.path.to_str()?.into()]).collect();
    let mut found = Dependencies { files, ..Dependencies::default() };
    add_compiler(&unit.compiler, messages, &mut found)?;
    found.with_headers(Path::new(""))
}
