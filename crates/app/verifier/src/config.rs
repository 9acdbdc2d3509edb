// SPDX-License-Identifier: Apache-2.0
//! The configuration, and the presets and TOML files that set it.

mod options;
mod scope;
mod values;

use cfa_analysis::Partitioning;
use file_io::Format;
use toml::{Table, Value};

pub use self::options::Config;
use self::scope::Scope;
pub use self::values::{
    BddChoice, BlockHeuristic, ForcedCoverings, InitialPrecision, PredicateMerge, Technique,
    Traversal,
};
pub(crate) use self::values::{OptionValue, choice, parse, value};
use crate::error::{Error, require};
use crate::schedule::Schedule;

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
    "value-blocks"
    "ufo" "value" "value-bam" "value-bam-inplace" "value-la" "value-nocegar" "value-predicate"
    "value-predicate-bam"
}

const FORMAT: Format = Format { name: "configuration", version: 1 };

/// The entries of a TOML document, apart from the `version` of its `format`.
pub(crate) fn parse_versioned(text: &str, format: Format) -> Result<Table, Error> {
    let mut table = text.parse::<Table>()?;
    let stated = table.remove("version").map(|version| version.as_integer().unwrap_or(0));
    format.accept(stated).map_err(Error::Version)?;
    Ok(table)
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
        config.apply_toml(text).map(|_| config)
    }

    /// The configuration of the preset `name`. Fails if the preset is a portfolio rather than a
    /// single analysis.
    pub(crate) fn single_analysis(name: &str) -> Result<Self, Error> {
        let config = Self::preset(name)?;
        require(!config.is_portfolio(), "a nested preset must be a single analysis")?;
        Ok(config)
    }

    /// Applies `KEY=VALUE`, and returns the key.
    ///
    /// # Errors
    /// If the text has another form, or as for [`Config::set`].
    pub fn assign(&mut self, assignment: &str) -> Result<String, Error> {
        let malformed = || Error::Incompatible("expected KEY=VALUE").within(assignment);
        let (key, value) = assignment.split_once('=').ok_or_else(malformed)?;
        self.set(key.trim(), value.trim())?;
        Ok(key.trim().to_owned())
    }

    /// Applies the options of a TOML document, and returns their keys. Table names are key prefixes.
    /// The key `version` is that of the format.
    ///
    /// # Errors
    /// If the text is not TOML, or as for [`Config::set`].
    pub fn apply_toml(&mut self, text: &str) -> Result<Vec<String>, Error> {
        let mut keys = Vec::new();
        for (key, value) in &parse_versioned(text, FORMAT)? {
            self.apply(key, value, &mut keys)?;
        }
        Ok(keys)
    }

    /// Checks that a run with this configuration reads an option.
    ///
    /// # Errors
    /// [`Error::WithoutEffect`] if it does not.
    pub fn require_effect(&self, key: &str) -> Result<(), Error> {
        match Self::scope(key) {
            Some(scope) if !scope.is_used_by(self) => {
                Err(Error::WithoutEffect { key: key.into(), scope: scope.to_string() })
            }
            _ => Ok(()),
        }
    }

    /// Whether an option is read by the run as a whole, and so has no effect in a stage of a schedule.
    pub(crate) fn concerns_whole_run(key: &str) -> bool {
        matches!(
            Self::scope(key),
            Some(Scope::Run | Scope::Schedule | Scope::Slicing | Scope::QueryLog)
        )
    }

    /// The [values](Self::values) of the options that have an effect.
    pub fn effective_values(&self) -> Vec<(String, String)> {
        self.values().into_iter().filter(|(key, _)| self.require_effect(key).is_ok()).collect()
    }

    /// Sets the option or the table of options at `key`, and adds their keys to `keys`.
    fn apply(&mut self, key: &str, value: &Value, keys: &mut Vec<String>) -> Result<(), Error> {
        if let Value::Table(table) = value {
            return table
                .iter()
                .try_for_each(|(name, value)| self.apply(&format!("{key}.{name}"), value, keys));
        }
        keys.push(key.to_owned());
        match value {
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
        Schedule::of(self).is_ok_and(|schedule| schedule.abstracts_loops())
    }

    /// Whether `domain` is the only configured domain.
    pub(crate) fn uses_only(&self, domain: &str) -> bool {
        matches!(self.domains[..], [only] if only.name == domain)
    }

    /// Whether the domains are explicit values, and then predicates.
    pub(crate) fn has_values_first(&self) -> bool {
        self.domains.iter().map(|domain| domain.name).eq(["value", "predicate"])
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
    fn each_option_of_a_preset_has_an_effect() {
        let mut errors = Vec::new();
        for (name, text) in PRESETS {
            let mut config = Config::default();
            for key in config.apply_toml(text).unwrap() {
                errors.extend(config.require_effect(&key).err().map(|error| error.within(name)));
            }
        }
        assert!(errors.is_empty(), "{errors:#?}");
    }

    #[test]
    fn the_preset_that_an_error_suggests_reads_the_option() {
        let portfolio = Config::preset("default").unwrap();
        assert!(portfolio.require_effect("cpa.predicate.blk.threshold").is_err());
        for (key, _) in portfolio.values() {
            if let Err(error) = portfolio.require_effect(&key) {
                let preset = Config::preset(error.to_string().rsplit(' ').next().unwrap());
                preset.unwrap().require_effect(&key).unwrap();
            }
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
