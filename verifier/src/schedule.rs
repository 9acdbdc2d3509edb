// SPDX-License-Identifier: Apache-2.0
//! Portfolio schedules: which analyses run on a program, in which order and for how long.
//!
//! A schedule is a TOML file; `schedules/default.toml` documents the format.

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Deserializer, de::Error as _};

use crate::config::{OptionValue, parse};
use crate::error::require;
use crate::features::Feature;
use crate::{Config, Error};

const DEFAULT: &str = include_str!("../schedules/default.toml");

/// One analysis of a schedule. All times are CPU times.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Stage {
    /// Its name in results and logs.
    pub name: String,
    preset: String,
    #[serde(default)]
    options: Vec<String>,
    /// Its preset with its options applied.
    #[serde(skip)]
    pub config: Config,
    /// Its first time slice, which precedes the rounds unless there is a `first_round`.
    #[serde(default, deserialize_with = "duration")]
    pub probe: Option<Duration>,
    /// Its time in each round, while its convergence is unknown. `None` runs to completion.
    #[serde(default, deserialize_with = "duration")]
    pub time_slice: Option<Duration>,
    /// The number of rounds that pass before it starts.
    #[serde(default)]
    pub first_round: u32,
    /// Whether it gets only one regular time slice.
    #[serde(default)]
    pub once: bool,
    /// The names of features that the program must have or, after `!`, must lack.
    #[serde(default)]
    pub when: Vec<String>,
}

fn duration<'de, D: Deserializer<'de>>(input: D) -> Result<Option<Duration>, D::Error> {
    parse("time", &String::deserialize(input)?).map_err(D::Error::custom)
}

impl Stage {
    fn resolve(&mut self) -> Result<(), Error> {
        self.config = Config::single_analysis(&self.preset)?;
        for condition in &self.when {
            parse::<Feature>("when", condition.strip_prefix('!').unwrap_or(condition))?;
        }
        self.options.iter().try_for_each(|option| self.config.assign(option))
    }

    /// The first condition that a program with these features violates.
    fn unmet(&self, features: &BTreeSet<Feature>) -> Option<&String> {
        let has = |name: &str| Feature::parse(name).is_some_and(|f| features.contains(&f));
        self.when.iter().find(|name| name.strip_prefix('!').map_or(!has(name), has))
    }
}

impl fmt::Display for Stage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.time_slice {
            Some(time) if self.once => write!(f, "{} runs for {time:?}", self.name),
            Some(time) => write!(f, "{} runs in time slices of {time:?}", self.name),
            None => write!(f, "{} runs to completion", self.name),
        }?;
        self.probe.iter().try_for_each(|time| write!(f, ", probe {time:?}"))?;
        if self.first_round > 0 {
            write!(f, ", from round {}", self.first_round)?;
        }
        if self.when.is_empty() { Ok(()) } else { write!(f, ", because: {}", self.when.join(", ")) }
    }
}

/// A non-empty list of stages.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Schedule {
    /// The stages, in the order in which they get a core.
    #[serde(rename = "stage")]
    pub stages: Vec<Stage>,
}

impl Schedule {
    /// The schedule that `config` names, or else its own analysis as the only stage.
    ///
    /// # Errors
    /// If the schedule does not exist, cannot be read, or has an invalid stage.
    pub fn of(config: &Config) -> Result<Self, Error> {
        match (&config.restart, config.schedule.as_deref()) {
            (Some(presets), _) => Self::sequential(presets),
            (_, Some("default")) => Self::parse(DEFAULT),
            (_, Some(path)) if path.ends_with(".toml") => {
                let text = std::fs::read_to_string(path).map_err(Error::Io);
                text.and_then(|text| Self::parse(&text)).map_err(|error| error.within(path))
            }
            (_, Some(name)) => Err(Error::unknown("schedule", name, ["default"])),
            (None, None) => {
                let (name, config) = ("analysis".into(), config.clone());
                Ok(Self { stages: vec![Stage { name, config, ..Stage::default() }] })
            }
        }
    }

    /// The restart algorithm (Stieglmaier, 2014, section 2.3.4): `PRESET[:TIME], ...` in sequence.
    fn sequential(presets: &str) -> Result<Self, Error> {
        let stage = |part: &str| {
            let (name, limit) = part.trim().split_once(':').unwrap_or((part.trim(), "0"));
            let time_slice: Option<Duration> = parse(name, limit)?;
            let (config, once) = (Config::single_analysis(name)?, time_slice.is_some());
            Ok(Stage { name: name.into(), config, time_slice, once, ..Stage::default() })
        };
        Ok(Self { stages: presets.split(',').map(stage).collect::<Result<_, Error>>()? })
    }

    fn parse(text: &str) -> Result<Self, Error> {
        let mut schedule: Self = toml::from_str(text)?;
        require(!schedule.stages.is_empty(), "there is no stage")?;
        for stage in &mut schedule.stages {
            stage.resolve().map_err(|error| error.within(format!("stage {}", stage.name)))?;
        }
        Ok(schedule)
    }

    /// The stages for a program with these features.
    pub fn applicable(&self, features: &BTreeSet<Feature>) -> Vec<Stage> {
        self.stages.iter().filter(|stage| stage.unmet(features).is_none()).cloned().collect()
    }

    /// The features, then a line for each stage: how it runs, or why it does not.
    pub(crate) fn explain(&self, features: &BTreeSet<Feature>) -> Vec<String> {
        let names = features.iter().map(Feature::show).collect::<Vec<_>>().join(", ");
        let mut lines =
            vec![format!("Features: {}", if names.is_empty() { "none" } else { &names })];
        lines.extend(self.stages.iter().map(|stage| match stage.unmet(features) {
            Some(unmet) => format!("Stage {} does not run: it requires {unmet}", stage.name),
            None => format!("Stage {stage}"),
        }));
        lines
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STAGE: &str = "[[stage]]\nname = 'a'\npreset = 'value'\n";

    #[test]
    fn every_preset_has_a_stage_for_every_program() {
        for (name, _) in crate::config::PRESETS {
            let schedule = Schedule::of(&Config::preset(name).unwrap()).unwrap();
            assert!(schedule.stages.iter().any(|stage| stage.when.is_empty()), "{name}");
        }
    }

    #[test]
    fn restart_runs_presets_in_sequence() {
        let lines = Schedule::sequential("value:100s, bmc").unwrap().explain(&BTreeSet::new());
        assert_eq!(lines[1..], ["Stage value runs for 100s", "Stage bmc runs to completion"]);
        assert!(matches!(Schedule::sequential("bmc:soon"), Err(Error::InvalidValue { .. })));
    }

    #[test]
    fn conditions_select_stages() {
        let stage = |when| format!("{STAGE}probe = '1s'\ntime_slice = '2s'\nwhen = [{when}]\n");
        let schedule = Schedule::parse(&["'!loops'", "'loops'", ""].map(stage).concat()).unwrap();
        let expected = [
            "Features: loops",
            "Stage a does not run: it requires !loops",
            "Stage a runs in time slices of 2s, probe 1s, because: loops",
            "Stage a runs in time slices of 2s, probe 1s",
        ];
        assert_eq!(schedule.explain(&[Feature::Loops].into()), expected);
    }

    #[test]
    fn errors_name_their_cause() {
        for (text, expected) in [
            ("stage = []".to_owned(), "there is no stage"),
            (format!("{STAGE}when = ['lops']"), "invalid value 'lops'"),
            (format!("{STAGE}probe = 'soon'"), "invalid value 'soon'"),
            (format!("{STAGE}slices = 1"), "line 4"),
            (STAGE.replace("value", "valve"), "stage a: there is no preset 'valve'"),
            (STAGE.replace("value", "default"), "single analysis"),
        ] {
            let error = Schedule::parse(&text).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }
}
