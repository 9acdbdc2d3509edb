// SPDX-License-Identifier: Apache-2.0
//! Portfolio schedules: which analyses run on a program, in which order and for how long.
//!
//! A schedule is a TOML file; `schedules/default.toml` documents the format.

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use algo_absint::PRECISIONS;
use serde::{Deserialize, Deserializer, de::Error as _};

use crate::config::{OptionValue, Technique, parse};
use crate::error::require;
use crate::features::{Feature, RUN_FEATURES};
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
    /// The programs on which it runs.
    #[serde(default)]
    pub when: Conditions,
}

/// The names of features that a program must have or, after `!`, must lack.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(try_from = "Vec<String>")]
pub struct Conditions(Vec<String>);

impl TryFrom<Vec<String>> for Conditions {
    type Error = Error;

    fn try_from(names: Vec<String>) -> Result<Self, Error> {
        for name in &names {
            parse::<Feature>("when", name.strip_prefix('!').unwrap_or(name))?;
        }
        Ok(Self(names))
    }
}

impl Conditions {
    /// The first condition that a program with these features violates.
    fn unmet(&self, features: &BTreeSet<Feature>) -> Option<&String> {
        let has = |name: &str| Feature::parse(name).is_some_and(|f| features.contains(&f));
        self.0.iter().find(|name| name.strip_prefix('!').map_or(!has(name), has))
    }
}

fn duration<'de, D: Deserializer<'de>>(input: D) -> Result<Option<Duration>, D::Error> {
    parse("time", &String::deserialize(input)?).map_err(D::Error::custom)
}

impl Stage {
    fn resolve(&mut self) -> Result<(), Error> {
        self.config = Config::single_analysis(&self.preset)?;
        self.options.iter().try_for_each(|option| self.config.assign(option))
    }

    /// Abstract interpretation with the memory domain, from the pass with the index `first`.
    pub(crate) fn of_passes(first: usize) -> Result<Self, Error> {
        let config =
            Config { absint_precision: first as u32, ..Config::single_analysis("absint")? };
        Ok(Self { name: "abstract interpretation".into(), config, ..Self::default() })
    }

    /// The same stage with a first time slice that has no end.
    pub(crate) fn on_own_core(&self) -> Self {
        Self { probe: Some(Duration::MAX), first_round: 0, ..self.clone() }
    }

    /// The same stage without time slices.
    pub(crate) fn to_completion(&self) -> Self {
        Self { time_slice: None, ..self.clone() }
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
        if !self.when.0.is_empty() {
            write!(f, ", because: {}", self.when.0.join(", "))?;
        }
        Ok(())
    }
}

/// What precedes the last search: turns in which one stage of abstract interpretation runs alone,
/// and early searches. It ends early once all its passes have ended.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Opening {
    /// The name of that stage. It keeps its state from turn to turn and from search to search.
    pub stage: String,
    /// The programs that get the opening.
    #[serde(default)]
    pub when: Conditions,
    /// The fraction of the time limit that the turns of that stage leave to the other stages.
    #[serde(default)]
    pub search: f64,
    /// The name of the stage that searches alone if the program is too large to set up all in time.
    pub fallback: Option<String>,
    /// The turns, in order.
    pub turns: Vec<Turn>,
}

/// A part of an [`Opening`].
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Turn {
    /// The stage runs alone until so many passes have ended. `None` is a search by all stages.
    pub passes: Option<usize>,
    /// The most time, as a fraction of what is left.
    pub share: f64,
    /// The time that the passes over a large program get if it is left, even if it exceeds the share or is
    /// owed to the search. A small program gets a part of it, in proportion to its size.
    #[serde(default, deserialize_with = "duration")]
    pub least: Option<Duration>,
    /// Whether the opening and its remaining passes are given up if these passes do not end in time.
    #[serde(default)]
    pub required: bool,
    /// The programs that get this turn.
    #[serde(default)]
    pub when: Conditions,
}

impl Opening {
    fn validate(&self, stages: &[Stage]) -> Result<(), Error> {
        let named = Vec::from_iter(stages.iter().filter(|stage| stage.name == self.stage));
        require(
            matches!(named[..], [Stage { config, once: false, .. }]
                if config.algorithm == Technique::AbstractInterpretation && !config.loop_abstraction),
            "it must name one stage, which has the preset absint and does not run only once",
        )?;
        let turns = self.turns.iter().flat_map(|turn| &turn.when.0);
        let is_of_run = |name: &String| {
            RUN_FEATURES.iter().any(|feature| feature.show() == name.trim_start_matches('!'))
        };
        require(
            self.when.0.iter().chain(turns).all(is_of_run),
            "it can depend only on the features unwind, first-violation and many-checks",
        )?;
        let has_share = |turn: &Turn| (0.0..=1.0).contains(&turn.share);
        require(
            self.turns.iter().all(has_share) && (0.0..=1.0).contains(&self.search),
            "a share must lie between 0 and 1",
        )?;
        let is_other_stage =
            |name: &String| *name != self.stage && stages.iter().any(|stage| stage.name == *name);
        require(self.fallback.iter().all(is_other_stage), "its fallback must name another stage")?;
        require(
            (1..=PRECISIONS.len()).contains(&self.passes()),
            "its turns must ask for a pass, and for no more than there are",
        )
    }

    pub(crate) fn applies(&self, features: &BTreeSet<Feature>) -> bool {
        self.when.unmet(features).is_none()
    }

    /// The turns for a program with these features.
    pub(crate) fn turns(&self, features: &BTreeSet<Feature>) -> impl Iterator<Item = &Turn> {
        self.turns.iter().filter(move |turn| turn.when.unmet(features).is_none())
    }

    /// The most passes that a turn asks for.
    pub(crate) fn passes(&self) -> usize {
        self.turns.iter().filter_map(|turn| turn.passes).max().unwrap_or(0)
    }

    /// A line for each turn, or why there is none.
    pub(crate) fn explain(&self, features: &BTreeSet<Feature>) -> Vec<String> {
        if let Some(unmet) = self.when.unmet(features) {
            return vec![format!("There is no opening: it requires {unmet}")];
        }
        let line = |turn: &Turn| {
            let what = match turn.passes {
                Some(passes) => format!("{} up to pass {passes}", self.stage),
                None => "all stages".into(),
            };
            let share = format!("{:.0} % of the time left", turn.share * 100.0);
            match turn.least {
                Some(least) => {
                    format!("Opening: {what}, for {share}, or up to {least:?} on a large program")
                }
                None => format!("Opening: {what}, for at most {share}"),
            }
        };
        self.turns(features).map(line).collect()
    }
}

/// A non-empty list of stages, which may follow an opening.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Schedule {
    /// What precedes the last search.
    pub opening: Option<Opening>,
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
                Ok(Self { opening: None, stages: vec![Stage { name, config, ..Stage::default() }] })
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
        Ok(Self {
            opening: None,
            stages: presets.split(',').map(stage).collect::<Result<_, Error>>()?,
        })
    }

    fn parse(text: &str) -> Result<Self, Error> {
        let mut schedule: Self = toml::from_str(text)?;
        require(!schedule.stages.is_empty(), "there is no stage")?;
        for stage in &mut schedule.stages {
            stage.resolve().map_err(|error| error.within(format!("stage {}", stage.name)))?;
        }
        if let Some(opening) = &schedule.opening {
            opening.validate(&schedule.stages).map_err(|error| error.within("opening"))?;
        }
        Ok(schedule)
    }

    /// The stages for a program with these features.
    pub fn applicable(&self, features: &BTreeSet<Feature>) -> Vec<Stage> {
        self.stages.iter().filter(|stage| stage.when.unmet(features).is_none()).cloned().collect()
    }

    /// The features, then a line for each stage: how it runs, or why it does not.
    pub(crate) fn explain(&self, features: &BTreeSet<Feature>) -> Vec<String> {
        let names = features.iter().map(Feature::show).collect::<Vec<_>>().join(", ");
        let mut lines =
            vec![format!("Features: {}", if names.is_empty() { "none" } else { &names })];
        lines.extend(self.stages.iter().map(|stage| match stage.when.unmet(features) {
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
            assert!(schedule.stages.iter().any(|stage| stage.when.0.is_empty()), "{name}");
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
        let opening = |preset: &str, turn: &str| {
            format!("opening = {{ stage = 'a', turns = [{{ {turn} }}] }}\n")
                + &STAGE.replace("value", preset)
        };
        for (text, expected) in [
            ("stage = []".to_owned(), "there is no stage"),
            (format!("{STAGE}when = ['lops']"), "invalid value 'lops'"),
            (format!("{STAGE}probe = 'soon'"), "invalid value 'soon'"),
            (format!("{STAGE}slices = 1"), "line 4"),
            (STAGE.replace("value", "valve"), "stage a: there is no preset 'valve'"),
            (STAGE.replace("value", "default"), "single analysis"),
            (opening("value", "passes = 1, share = 0.5"), "the preset absint"),
            (opening("absint", "passes = 1, share = 2"), "between 0 and 1"),
            (opening("absint", "passes = 1, share = 1, when = ['loops']"), "only on the features"),
            (opening("absint", "share = 0.5"), "must ask for a pass"),
            (
                opening("absint", "passes = 1, share = 1").replacen(
                    "turns",
                    "fallback = 'b', turns",
                    1,
                ),
                "fallback",
            ),
        ] {
            let error = Schedule::parse(&text).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }
}
