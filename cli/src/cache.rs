// SPDX-License-Identifier: Apache-2.0
//! What `--cache` keeps of a single run: the preprocessed units, and the record of its analysis. The
//! directory is the same in which a project keeps its results.

use std::fmt;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::SystemTime;

use project::{Cache, Dependencies, Digests};
use verifier::{Config, Record};

use crate::compiler::Compiler;
use crate::description::{add_compiler, read_files};
use crate::input::{Input, Unit};

/// An open cache. Its clones share what they have learnt about files and compilers.
#[derive(Clone)]
pub(crate) struct RunCache(Arc<Shared>);

struct Shared {
    cache: Cache,
    digests: Digests,
    /// The programs and header directories of each compiler so far; `None` if they are not known.
    compilers: Mutex<Vec<(Compiler, Option<Dependencies>)>>,
}

/// Its place has no effect on a result, so it is no part of a description.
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
            compilers: Mutex::default(),
        })))
    }

    /// The text that `preprocess` gives for a unit. That is not called while nothing has changed that the
    /// preprocessor has read.
    pub(crate) fn preprocessed(
        &self,
        unit: &Unit,
        preprocess: impl FnOnce() -> Result<String, String>,
    ) -> Result<String, String> {
        let (Shared { cache, digests, .. }, here) = (&*self.0, Path::new(""));
        let key = cache.key_in_environment(&format!("unit {:?} {unit:?}", std::env::current_dir()));
        if let Some(text) = cache.get_current(&key, here, digests) {
            return Ok(text);
        }
        let start = SystemTime::now();
        let text = preprocess()?;
        if let Some(dependencies) = self.dependencies(unit, &text) {
            cache.put_current(&key, here, dependencies, start, &text);
        }
        Ok(text)
    }

    /// All that a preprocessed text depends on; `None` if that is not known.
    fn dependencies(&self, unit: &Unit, text: &str) -> Option<Dependencies> {
        let mut compilers = self.0.compilers.lock().ok()?;
        if compilers.iter().all(|(known, _)| *known != unit.compiler) {
            let mut found = Dependencies::default();
            let is_known = add_compiler(&unit.compiler, &mut found).is_some();
            compilers.push((unit.compiler.clone(), is_known.then_some(found)));
        }
        let mut found = compilers.iter().find(|(known, _)| *known == unit.compiler)?.1.clone()?;
        drop(compilers);
        found.files.extend(read_files(text).chain([unit.path.to_str()?.into()]));
        found.with_headers(Path::new(""))
    }

    /// The key of the record for some files and options. It leaves out their contents and the limits.
    fn key_of_record(&self, input: &Input, config: &Config) -> String {
        let Input { units, options, property, contracts, substitutions, .. } = input;
        let options = cfa::Options { cores: 0, ..options.clone() };
        let config = Config { memory: None, time_cpu: None, cores: 0, ..config.clone() }.values();
        let directory = std::env::current_dir();
        let settings =
            format!("{options:?} {property:?} {contracts:?} {substitutions:?} {config:?}");
        self.0.cache.key(["record", &format!("{directory:?} {units:?}"), &settings])
    }

    /// The record of the last run from nothing on some version of the input.
    pub(crate) fn record(&self, input: &Input, config: &Config) -> Option<Record> {
        self.0.cache.get(&self.key_of_record(input, config))
    }

    /// Replaces that record.
    pub(crate) fn keep_record(&self, input: &Input, config: &Config, record: &Record) {
        self.0.cache.put(&self.key_of_record(input, config), record);
    }
}
