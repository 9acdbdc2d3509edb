// SPDX-License-Identifier: Apache-2.0
//! Portfolio schedules: which analyses run on a program, in which order and for how long.
//!
//! A schedule is a TOML file; `schedules/default.toml` documents the format.

use std::collections::BTreeSet;
use std::fmt;

use algo_absint::PRECISIONS;
use serde::{Deserialize, Deserializer, de::Error as _};
use steps::Steps;

use crate::config::{OptionValue, Technique, parse};
use crate::error::require;
use crate::features::{Feature, RUN_FEATURES};
use crate::{Config, Error};

const DEFAULT: &str = include_str!("../schedules/default.toml");

/// One analysis of a schedule.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Stage {
    /// The name of the stage in results and logs.
    pub name: String,
    preset: String,
    #[serde(default)]
    options: Vec<String>,
    /// The preset of the stage, with the stage's options applied.
    #[serde(skip)]
    pub config: Config,
    /// The first time slice of the stage, which precedes the rounds unless there is a
    /// `first_round`.
    #[serde(default, deserialize_with = "amount")]
    pub probe: Option<Steps>,
    /// The steps of the stage in each round, while its convergence is unknown. With `None` the
    /// stage runs to completion.
    #[serde(default, deserialize_with = "amount")]
    pub time_slice: Option<Steps>,
    /// The number of rounds that pass before the stage starts.
    #[serde(default)]
    pub first_round: u32,
    /// Whether the stage gets only one regular time slice.
    #[serde(default)]
    pub once: bool,
    /// The features that a program must have or lack for the stage to run.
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

fn amount<'de, D: Deserializer<'de>>(input: D) -> Result<Option<Steps>, D::Error> {
    parse("steps", &String::deserialize(input)?).map_err(D::Error::custom)
}

impl Stage {
    /// A requirement of the stage that a program with `features` does not meet.
    fn unmet(&self, features: &BTreeSet<Feature>) -> Option<String> {
        if features.contains(&Feature::Threads) && !self.suits_threads() {
            return Some("!threads".into());
        }
        self.when.unmet(features).cloned()
    }

    fn resolve(&mut self) -> Result<(), Error> {
        self.config = Config::single_analysis(&self.preset)?;
        let keys = self.options.iter().map(|option| self.config.assign(option));
        for key in keys.collect::<Result<Vec<_>, _>>()? {
            require(
                !Config::concerns_whole_run(&key),
                "it is an option of the run, not of a stage",
            )
            .map_err(|error| error.within(&key))?;
            self.config.require_effect(&key)?;
        }
        Ok(())
    }

    /// Abstract interpretation with the memory domain, from the pass with the index `first`.
    pub(crate) fn of_passes(first: usize) -> Result<Self, Error> {
        let config =
            Config { absint_precision: first as u32, ..Config::single_analysis("absint")? };
        Ok(Self { name: "abstract interpretation".into(), config, ..Self::default() })
    }

    /// Whether the stage alternates with other stages.
    pub(crate) fn takes_turns(&self) -> bool {
        self.time_slice.is_some() && !self.once
    }

    /// The number of steps after which the stage is ended.
    pub(crate) fn max_steps(&self) -> Steps {
        self.time_slice.filter(|_| self.once).unwrap_or(Steps::MAX)
    }

    /// A copy of the stage that runs to completion, without time slices.
    pub(crate) fn to_completion(&self) -> Self {
        Self { time_slice: None, ..self.clone() }
    }
}

impl fmt::Display for Stage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.time_slice {
            Some(steps) if self.once => write!(f, "{} runs for {steps} steps", self.name),
            Some(steps) => write!(f, "{} runs in time slices of {steps} steps", self.name),
            None => write!(f, "{} runs to completion", self.name),
        }?;
        self.probe.iter().try_for_each(|steps| write!(f, ", probe {steps} steps"))?;
        if self.first_round > 0 {
            write!(f, ", from round {}", self.first_round)?;
        }
        if !self.when.0.is_empty() {
            write!(f, ", because: {}", self.when.0.join(", "))?;
        }
        Ok(())
    }
}

/// The first phase of a schedule, in which turns of abstract interpretation alternate with searches
/// of limited length. The opening ends early once all its passes are complete.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Opening {
    /// The name of the stage of abstract interpretation. This stage keeps its state from turn to
    /// turn and from search to search.
    pub stage: String,
    /// The features that a program must have or lack for the opening to apply.
    #[serde(default)]
    pub when: Conditions,
    /// The name of the stage that searches alone if the program is too large to set up all within a turn.
    pub fallback: Option<String>,
    /// The step limit of the proof by induction that follows the last pass over a small driver.
    #[serde(default, deserialize_with = "amount")]
    pub induction: Option<Steps>,
    /// The same for a program with type invariants, where the proof precedes the first search.
    #[serde(default, deserialize_with = "amount")]
    pub induction_with_invariants: Option<Steps>,
    /// The turns, in order.
    pub turns: Vec<Turn>,
    /// The turns that follow again and again, each time with twice the steps.
    #[serde(default)]
    pub repeated: Vec<Turn>,
}

/// One item of an [`Opening`]: either passes of abstract interpretation or a search by all stages,
/// with a step limit.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Turn {
    /// The total number of completed passes up to which abstract interpretation runs alone. `None`
    /// makes the turn a search by all stages.
    pub passes: Option<usize>,
    /// The step limit of the turn. Without a limit, the passes run until they are complete.
    #[serde(default, deserialize_with = "amount")]
    pub steps: Option<Steps>,
    /// The step limit on a large program. A smaller program gets a part of these steps in
    /// proportion to its size, if that part exceeds `steps`.
    #[serde(default, deserialize_with = "amount")]
    pub if_large: Option<Steps>,
    /// The features that a program must have or lack for this turn to be taken.
    #[serde(default)]
    pub when: Conditions,
}

impl Turn {
    /// A copy of the turn with its steps multiplied by `factor`.
    fn times(&self, factor: u32) -> Self {
        let [steps, if_large] = [self.steps, self.if_large].map(|steps| Some(steps? * factor));
        Self { steps, if_large, ..self.clone() }
    }
}

impl Opening {
    fn validate(&self, stages: &[Stage]) -> Result<(), Error> {
        let named = Vec::from_iter(stages.iter().filter(|stage| stage.name == self.stage));
        require(
            matches!(named[..], [Stage { config, once: false, .. }]
                if config.algorithm == Technique::AbstractInterpretation && !config.loop_abstraction),
            "it must name one stage, which has the preset absint and does not run only once",
        )?;
        let turns = self.all_turns().flat_map(|turn| &turn.when.0);
        let is_of_run = |name: &String| {
            RUN_FEATURES.iter().any(|feature| feature.show() == name.trim_start_matches('!'))
        };
        require(
            self.when.0.iter().chain(turns).all(is_of_run),
            "it can depend only on the features unwind, first-violation and many-checks",
        )?;
        let has_end = |turn: &Turn| turn.steps.is_some() || turn.passes.is_some();
        require(self.all_turns().all(has_end), "a search must have a number of steps")?;
        let completes = |turn: &Turn| turn.passes == Some(self.passes()) && turn.when.0.is_empty();
        require(
            self.repeated.is_empty() || self.repeated.iter().any(completes),
            "a repeated turn without conditions must ask for the last pass",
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

    fn all_turns(&self) -> impl Iterator<Item = &Turn> {
        self.turns.iter().chain(&self.repeated)
    }

    /// The turns for a program with these features, with all repetitions.
    pub(crate) fn turns(&self, features: &BTreeSet<Feature>) -> impl Iterator<Item = Turn> {
        let factors = std::iter::successors(Some(1u32), |factor| factor.checked_mul(2));
        let repeated =
            factors.flat_map(|factor| self.repeated.iter().map(move |it| it.times(factor)));
        let all = self.turns.iter().cloned().chain(repeated);
        all.filter(move |turn| turn.when.unmet(features).is_none())
    }

    /// The most passes that a turn asks for.
    pub(crate) fn passes(&self) -> usize {
        self.all_turns().filter_map(|turn| turn.passes).max().unwrap_or(0)
    }

    /// A line for each turn, or why there is none.
    pub(crate) fn explain(&self, features: &BTreeSet<Feature>) -> Vec<String> {
        if let Some(unmet) = self.when.unmet(features) {
            return vec![format!("There is no opening: it requires {unmet}")];
        }
        let mut lines = Vec::new();
        for (title, turns) in [("Opening", &self.turns), ("Repeated and doubled", &self.repeated)] {
            for turn in turns.iter().filter(|turn| turn.when.unmet(features).is_none()) {
                let mut line = match turn.passes {
                    Some(passes) => format!("{title}: {} up to pass {passes}", self.stage),
                    None => format!("{title}: all stages"),
                };
                if let Some(steps) = turn.steps {
                    line += &format!(", for at most {steps} steps");
                }
                if let Some(steps) = turn.if_large {
                    line += &format!(", or {steps} on a large program");
                }
                lines.push(line);
            }
        }
        lines
    }
}

/// A non-empty list of stages, which may follow an opening.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Schedule {
    /// The turns of abstract interpretation and short searches that precede the final search, if
    /// any.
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
        let mut schedule = Self::named_by(config)?;
        if config.execution_seed != Config::default().execution_seed {
            for stage in &mut schedule.stages {
                stage.config.execution_seed = config.execution_seed;
            }
        }
        Ok(schedule)
    }

    fn named_by(config: &Config) -> Result<Self, Error> {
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

    /// The restart algorithm (Stieglmaier, 2014, section 2.3.4): `PRESET[:STEPS], ...` in sequence.
    fn sequential(presets: &str) -> Result<Self, Error> {
        let stage = |part: &str| {
            let (name, limit) = part.trim().split_once(':').unwrap_or((part.trim(), "0"));
            let time_slice: Option<Steps> = parse(name, limit)?;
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
    pub(crate) fn applicable(&self, features: &BTreeSet<Feature>) -> Vec<Stage> {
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
            assert!(schedule.stages.iter().any(|stage| stage.when.0.is_empty()), "{name}");
        }
    }

    #[test]
    fn restart_runs_presets_in_sequence() {
        let lines = Schedule::sequential("value:100s, bmc").unwrap().explain(&BTreeSet::new());
        assert_eq!(lines[1..], ["Stage value runs for 100G steps", "Stage bmc runs to completion"]);
        assert!(matches!(Schedule::sequential("bmc:soon"), Err(Error::InvalidValue { .. })));
    }

    #[test]
    fn conditions_select_stages() {
        let stage = |when| format!("{STAGE}probe = '1G'\ntime_slice = '2G'\nwhen = [{when}]\n");
        let schedule = Schedule::parse(&["'!loops'", "'loops'", ""].map(stage).concat()).unwrap();
        let expected = [
            "Features: loops",
            "Stage a does not run: it requires !loops",
            "Stage a runs in time slices of 2G steps, probe 1G steps, because: loops",
            "Stage a runs in time slices of 2G steps, probe 1G steps",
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
            (format!("{STAGE}options = ['cpa.shape.holes=true']"), "has no effect"),
            (format!("{STAGE}options = ['limits.steps=1G']"), "not of a stage"),
            (format!("{STAGE}slices = 1"), "line 4"),
            (STAGE.replace("value", "valve"), "stage a: there is no preset 'valve'"),
            (STAGE.replace("value", "default"), "single analysis"),
            (opening("value", "passes = 1"), "the preset absint"),
            (opening("absint", ""), "a number of steps"),
            (opening("absint", "passes = 1, when = ['loops']"), "only on the features"),
            (opening("absint", "steps = '1G'"), "must ask for a pass"),
            (
                opening("absint", "passes = 1").replacen("turns", "fallback = 'b', turns", 1),
                "fallback",
            ),
        ] {
            let error = Schedule::parse(&text).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }
}
