// SPDX-License-Identifier: Apache-2.0
//! The configuration, and the presets and TOML files that set it.

mod options;
mod values;

use cfa_analysis::Partitioning;
use toml::{Table, Value};

pub use self::options::Config;
pub use self::values::*;
use crate::error::{Error, require};
use crate::schedule::{Schedule, Stage};

macro_rules! presets {
    ($($name:literal)+) => {
        /// The name and TOML text of each preset.
        pub const PRESETS: &[(&str, &str)] =
            &[$(($name, include_str!(concat!("../presets/", $name, ".toml")))),+];
    };
}

presets! {
    "absint" "absint-interval" "absint-octagon" "bmc-sat"
    "bmc" "bmc-incremental" "bmc-la" "branch-and-bound" "default" "execution"
    "impact" "impact-abelf" "impact-sbe" "interval"
    "kinduction" "kinduction-dfInvariants" "kinduction-la" "kinduction-octagon" "kinduction-plain"
    "memory" "memory-bam"
    "numeric-box" "numeric-eq" "numeric-oct" "numeric-poly" "octagon" "octagon-bam" "octagon-box"
    "octagon-float" "octagon-join" "octagon-join-cex" "octagon-join-lh" "octagon-la"
    "octagon-refiner" "octagon-refiner-float" "octagon-restart-100" "octagon-restart-100-float"
    "octagon-restart-250" "octagon-restart-250-float" "octagon-restart-jr" "octagon-widening"
    "octagon-widening-cex" "octagon-widening-cex-float" "octagon-widening-float"
    "octagon-widening-lh" "predicate" "predicate-abelf" "predicate-bam" "predicate-bam-inplace"
    "predicate-la" "predicate-sbe" "shape" "shape-coarse" "shape-intervals" "summaries" "symexec"
    "ufo" "value" "value-bam" "value-bam-inplace" "value-la" "value-nocegar" "value-predicate"
}

impl Config {
    /// The configuration of a preset.
    ///
    /// # Errors
    /// If `name` is not in [`PRESETS`].
    pub fn preset(name: &str) -> Result<Self, Error> {
        let unknown = || Error::unknown("preset", name, PRESETS.iter().map(|preset| preset.0));
        let (_, text) = PRESETS.iter().find(|preset| preset.0 == name).ok_or_else(unknown)?;
        let mut config = Self::default();
        config.apply_toml(text).map(|()| config)
    }

    /// A preset that is not a portfolio.
    pub(crate) fn single_analysis(name: &str) -> Result<Self, Error> {
        let config = Self::preset(name)?;
        require(!config.is_portfolio(), "a nested preset must be a single analysis")?;
        Ok(config)
    }

    /// Applies `KEY=VALUE`.
    ///
    /// # Errors
    /// If the text has another form, or as for [`Config::set`].
    pub fn assign(&mut self, assignment: &str) -> Result<(), Error> {
        let malformed = || Error::Incompatible("expected KEY=VALUE").within(assignment);
        let (key, value) = assignment.split_once('=').ok_or_else(malformed)?;
        self.set(key.trim(), value.trim())
    }

    /// Applies the options of a TOML document; table names are key prefixes.
    ///
    /// # Errors
    /// If the text is not TOML, or as for [`Config::set`].
    pub fn apply_toml(&mut self, text: &str) -> Result<(), Error> {
        text.parse::<Table>()?.iter().try_for_each(|(key, value)| self.apply(key, value))
    }

    fn apply(&mut self, key: &str, value: &Value) -> Result<(), Error> {
        match value {
            Value::Table(t) => t.iter().try_for_each(|(k, v)| self.apply(&format!("{key}.{k}"), v)),
            Value::String(text) => self.set(key, text),
            Value::Integer(number) => self.set(key, &number.to_string()),
            Value::Float(number) => self.set(key, &number.to_string()),
            Value::Boolean(truth) => self.set(key, &truth.to_string()),
            _ => Err(Error::Incompatible("expected a string, number or Boolean").within(key)),
        }
    }

    /// Whether several analyses run, as stages of a schedule.
    pub fn is_portfolio(&self) -> bool {
        self.schedule.is_some() || self.restart.is_some()
    }

    /// Whether some stage abstracts loops, so that the program must be loaded with
    /// [`cfa::Options::loop_sites`].
    pub fn needs_loop_sites(&self) -> bool {
        let abstracts = |stage: &Stage| stage.config.loop_abstraction;
        Schedule::of(self).is_ok_and(|schedule| schedule.stages.iter().any(abstracts))
    }

    /// Whether `domain` is the only configured domain.
    pub(crate) fn uses_only(&self, domain: &str) -> bool {
        matches!(self.domains[..], [only] if only.name == domain)
    }

    /// Whether CPA++ or BAM runs the memory domain on the module, as in the presets `memory` and
    /// `memory-bam`. A self-check does not test such an analysis.
    pub fn explores_module(&self) -> bool {
        matches!(self.algorithm, Technique::Cpa | Technique::Bam) && self.uses_only("memory")
    }

    /// How BAM partitions a program into blocks.
    pub fn partitioning(&self) -> Partitioning {
        Partitioning {
            functions: self.bam_blocks != BlockHeuristic::Loops,
            loops: self.bam_blocks != BlockHeuristic::Functions,
            min_size: self.bam_min_size as usize,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn values_round_trip() {
        for (name, _) in PRESETS {
            let (preset, mut config) = (Config::preset(name).unwrap(), Config::default());
            preset.values().iter().for_each(|(key, value)| config.set(key, value).unwrap());
            assert_eq!(config, preset);
        }
    }

    #[test]
    fn errors_name_their_cause() {
        let error = |text| Config::default().apply_toml(text).unwrap_err().to_string();
        assert!(error("[analysis]\ncors = 3").contains("did you mean 'analysis.cores'"));
        assert!(error("analysis.cores = 'many'").contains("expected a non-negative integer"));
        assert!(error("[[").contains("TOML"));
    }

    #[test]
    fn units() {
        let millis = |text| Option::<Duration>::parse(text).map(|t| t.map(|t| t.as_millis()));
        for text in ["90", "90.0", "90s", "1.5min", "90000ms"] {
            assert_eq!(millis(text), Some(Some(90_000)), "{text}");
        }
        assert_eq!(["0", "0s", "-1s", "soon"].map(millis), [Some(None), Some(None), None, None]);
        assert_eq!(OptionValue::parse("4GB"), Some(bytesize::ByteSize(4_000_000_000)));
    }
}
