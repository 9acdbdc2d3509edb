// SPDX-License-Identifier: Apache-2.0
//! Errors. An exhausted limit or an unsupported construct is a verdict, not an error.

/// Why a configuration cannot be built or run.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// An option, preset or schedule does not exist.
    #[error("there is no {category} '{name}'; did you mean '{closest}'?")]
    UnknownName {
        /// The kind of name that was looked up, such as "option" or "preset".
        category: &'static str,
        /// The name as given.
        name: String,
        /// The most similar existing name.
        closest: &'static str,
    },
    /// A value cannot be parsed.
    #[error("invalid value '{value}' for '{key}'; expected {expected}")]
    InvalidValue {
        /// The key of the option whose value is invalid.
        key: String,
        /// The value as given.
        value: String,
        /// A description of the valid values.
        expected: String,
    },
    /// An option was set that the configuration does not read.
    #[error("the option '{key}' has no effect in this configuration; it applies to {scope}")]
    WithoutEffect {
        /// The key of the option that has no effect.
        key: String,
        /// The configurations that read it, as a noun phrase.
        scope: String,
    },
    /// Options contradict each other.
    #[error("{0}")]
    Incompatible(&'static str),
    /// A configuration or schedule is malformed.
    #[error(transparent)]
    Toml(#[from] toml::de::Error),
    /// A configuration or schedule has a version that this release cannot read.
    #[error("{0}")]
    Version(String),
    /// A schedule file cannot be read.
    #[error(transparent)]
    Io(#[from] file_io::Error),
    /// An error in the named file, stage or option.
    #[error("{0}: {1}")]
    In(String, Box<Error>),
    /// The thread of a stage cannot be started.
    #[error("cannot start a thread: {0}; raise `ulimit -v` or `ulimit -u`")]
    Thread(std::io::Error),
    /// The loaded Z3 is not the release that the verifier was built for.
    #[error("{0}")]
    Solver(String),
    /// An engine failed during its construction.
    #[error(transparent)]
    Setup(#[from] cpa_core::Stop),
    /// Every stage that ended did so by a panic.
    #[error("internal error")]
    Panic,
    /// A replayed execution reaches the named place, which was proved unreachable.
    #[error("an execution contradicts the proof of the check at {0}")]
    Contradiction(String),
    /// The self-check has refuted a pass of abstract interpretation, at a place and for a reason.
    #[error("the self-check has failed at {0}")]
    SelfCheck(String),
}

impl Error {
    pub(crate) fn unknown(
        category: &'static str,
        name: &str,
        known: impl IntoIterator<Item = &'static str>,
    ) -> Self {
        let closest = known.into_iter().min_by_key(|k| strsim::damerau_levenshtein(name, k));
        Error::UnknownName { category, name: name.into(), closest: closest.unwrap_or_default() }
    }

    /// Wraps the error with `context`, the name of the file, stage or option in which it occurred.
    #[must_use]
    pub fn within(self, context: impl ToString) -> Self {
        Error::In(context.to_string(), Box::new(self))
    }
}

/// Fails with [`Error::Incompatible`] unless `condition` holds.
pub(crate) fn require(condition: bool, message: &'static str) -> Result<(), Error> {
    condition.then_some(()).ok_or(Error::Incompatible(message))
}
