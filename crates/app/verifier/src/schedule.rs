// SPDX-License-Identifier: Apache-2.0
//! Schedules: which analyses run on a program, in which order and for how long.
//!
//! A schedule is a TOML file; `schedules/default.toml` documents the format.

use std::collections::BTreeSet;
use std::fmt;

use itertools::Itertools;
use serde::{Deserialize, Deserializer, de::Error as _};
use steps::Steps;

use crate::config::{OptionValue, Technique, parse};
use crate::domains::memory;
use crate::error::require;
use crate::features::{Feature, RUN_FEATURES};
pub use crate::stages::Kind;
use crate::{Config, Error};

const DEFAULT: &str = include_str!("../schedules/default.toml");

/// The time slice of a stage that a configuration implies. It matters only beside a campaign.
const IMPLIED_TIME_SLICE: Steps = Steps::mega(200);
/// The default of [`Stage::restart_after`]. It is longer if all engines decide checks one by one, since
/// restarting such engines would only lose their work.
const FIRST_RESTART: Steps = Steps::giga(2);
const FIRST_INCREMENTAL_RESTART: Steps = Steps::giga(40);
/// The default of [`Stage::patience`].
const PATIENCE: Steps = Steps::giga(2);

/// One stage of a schedule, or one engine of its search stage.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Stage {
    /// The name of the stage in results and logs.
    pub name: String,
    /// What the stage does. An engine has the kind [`Kind::Search`], and a preset.
    #[serde(default)]
    pub kind: Kind,
    preset: Option<String>,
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
    /// The number of passes of abstract interpretation that end before the stage starts.
    #[serde(default)]
    pub after_passes: usize,
    /// The steps without a result after which the stage begins to lose its share.
    #[serde(default = "default_patience", deserialize_with = "amount")]
    pub patience: Option<Steps>,
    /// The steps after which convergence no longer enlarges the share of the stage.
    #[serde(default, deserialize_with = "amount")]
    pub max_bonus: Option<Steps>,
    /// The steps after which the stage is ended.
    #[serde(default, deserialize_with = "amount")]
    pub max_steps: Option<Steps>,
    /// The percentage of the memory limit that the jobs of the stage may use together.
    pub max_memory: Option<u8>,
    /// For the search stage, the most open checks with which it starts.
    pub max_open_checks: Option<usize>,
    /// For the search stage, the steps after which it first starts again with all open checks.
    #[serde(default, deserialize_with = "given_amount")]
    pub restart_after: Option<Steps>,
    /// For the search stage, the name of the engine that first searches alone in a program on which
    /// the others take long to start.
    pub fallback: Option<String>,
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

/// Reads an amount whose absence selects a default, so that "no bound" is the greatest amount.
fn given_amount<'de, D: Deserializer<'de>>(input: D) -> Result<Option<Steps>, D::Error> {
    Ok(Some(amount(input)?.unwrap_or(Steps::MAX)))
}

fn default_patience() -> Option<Steps> {
    Some(PATIENCE)
}

impl Stage {
    /// A stage that no file describes.
    fn implied(name: &str, kind: Kind, config: Config) -> Self {
        Self {
            name: name.into(),
            kind,
            config,
            time_slice: Some(IMPLIED_TIME_SLICE),
            ..Self::default()
        }
    }

    /// A single analysis that runs to completion.
    fn engine(name: &str, config: Config) -> Self {
        Self { name: name.into(), preset: Some(name.into()), config, ..Self::default() }
    }

    fn is_engine(&self) -> bool {
        self.kind == Kind::Search && self.preset.is_some()
    }

    pub(crate) fn applies(&self, features: &BTreeSet<Feature>) -> bool {
        self.unmet(features).is_none()
    }

    /// A requirement of the stage that a program with `features` does not meet.
    fn unmet(&self, features: &BTreeSet<Feature>) -> Option<String> {
        if features.contains(&Feature::Threads) && self.is_engine() && !self.suits_threads() {
            return Some("!threads".into());
        }
        self.when.unmet(features).cloned()
    }

    /// Checks that each key of the stage has an effect, and builds its configuration.
    fn resolve(&mut self) -> Result<(), Error> {
        let is_of_run = |name: &String| {
            RUN_FEATURES.iter().any(|feature| feature.show() == name.trim_start_matches('!'))
        };
        require(
            self.is_engine() || self.when.0.iter().all(is_of_run),
            "only an engine can depend on the features of a slice, such as loops",
        )?;
        require(
            !self.is_engine() || self.after_passes == 0,
            "after_passes belongs to the search stage, not to an engine",
        )?;
        require(
            self.kind == Kind::Search && !self.is_engine()
                || self.restart_after.is_none() && self.fallback.is_none(),
            "restart_after and fallback belong to the search stage",
        )?;
        require(
            self.kind == Kind::Search && !self.is_engine() || self.max_open_checks.is_none(),
            "max_open_checks belongs to the search stage",
        )?;
        require(
            self.max_memory.is_none_or(|share| (1..=100).contains(&share) && !self.is_engine()),
            "max_memory is a percentage from 1 to 100, and belongs to a stage, not to an engine",
        )?;
        require(
            self.is_engine() || self.preset.is_none(),
            "a stage has either a kind or a preset",
        )?;
        require(
            self.kind != Kind::Passes || self.after_passes == 0,
            "the passes cannot wait for a pass",
        )?;
        let Some(preset) =
            self.preset.as_deref().or((self.kind == Kind::Passes).then_some("absint"))
        else {
            return require(self.options.is_empty(), "only the passes and engines have options");
        };
        self.config = Config::single_analysis(preset)?;
        let keys = self.options.iter().map(|option| self.config.assign(option));
        for key in keys.collect::<Result<Vec<_>, _>>()? {
            require(
                !Config::concerns_whole_run(&key),
                "it is an option of the run, not of a stage",
            )
            .map_err(|error| error.within(&key))?;
            self.config.require_effect(&key)?;
        }
        require(
            self.is_engine() || memory::is_selected(&self.config),
            "the passes need the memory domain",
        )
    }

    /// Abstract interpretation with the memory domain, from the pass with the index `first`.
    pub(crate) fn of_passes(first: usize) -> Result<Self, Error> {
        let config =
            Config { absint_precision: first as u32, ..Config::single_analysis("absint")? };
        Ok(Self::implied("abstract interpretation", Kind::Passes, config))
    }
}

impl fmt::Display for Stage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} runs", self.name)?;
        self.max_steps.iter().try_for_each(|steps| write!(f, " for {steps} steps"))?;
        match self.time_slice {
            Some(steps) => write!(f, " in time slices of {steps} steps")?,
            None if self.max_steps.is_none() => write!(f, " to completion")?,
            None => {}
        }
        self.probe.iter().try_for_each(|steps| write!(f, ", probe {steps} steps"))?;
        if self.first_round > 0 {
            write!(f, ", from round {}", self.first_round)?;
        }
        if self.kind == Kind::Suggestions {
            write!(f, ", on request and after the result")?;
        }
        if self.after_passes > 0 {
            write!(f, ", after pass {}", self.after_passes)?;
        }
        self.max_open_checks
            .iter()
            .try_for_each(|most| write!(f, ", once at most {most} checks are open"))?;
        if !self.when.0.is_empty() {
            write!(f, ", because: {}", self.when.0.join(", "))?;
        }
        Ok(())
    }
}

/// The contents of a schedule file.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    #[serde(default, rename = "version")]
    _version: serde::de::IgnoredAny,
    stage: Vec<Stage>,
}

/// The stages of a run, and the engines of its search stage.
#[derive(Clone, Debug)]
pub struct Schedule {
    /// The stages. Of several with the same kind, a run takes the first that applies.
    pub stages: Vec<Stage>,
    /// The engines, in the order of their probes.
    pub engines: Vec<Stage>,
}

impl Schedule {
    /// The schedule that `config` names, or else its own analysis as the only stage.
    ///
    /// # Errors
    /// If the schedule does not exist, cannot be read, or has an invalid stage.
    pub fn of(config: &Config) -> Result<Self, Error> {
        let mut schedule = Self::named_by(config)?;
        if config.execution_seed != Config::default().execution_seed {
            for engine in &mut schedule.engines {
                engine.config.execution_seed = config.execution_seed;
            }
        }
        Ok(schedule)
    }

    fn named_by(config: &Config) -> Result<Self, Error> {
        match (&config.restart, config.schedule.as_deref()) {
            (Some(presets), _) => Self::sequential(presets),
            (_, Some("default")) => Self::parse(DEFAULT),
            (_, Some(path)) if path.ends_with(".toml") => {
                let text = file_io::read_text(&plain_text::to_path(path))?;
                Self::parse(&text).map_err(|error| error.within(path))
            }
            (_, Some(name)) => Err(Error::unknown("schedule", name, ["default"])),
            (None, None) if memory::is_selected(config) => {
                Ok(Self::new(vec![Stage::implied("analysis", Kind::Passes, config.clone())]))
            }
            (None, None) => Ok(Self::new(vec![Stage::engine("analysis", config.clone())])),
        }
    }

    /// Tells the engines from the other stages. Engines imply a search stage.
    fn new(all: Vec<Stage>) -> Self {
        let (engines, mut stages): (Vec<_>, Vec<_>) = all.into_iter().partition(Stage::is_engine);
        if !engines.is_empty() && stages.iter().all(|stage| stage.kind != Kind::Search) {
            stages.push(Stage::implied("search", Kind::Search, Config::default()));
        }
        let is_incremental = |engine: &Stage| {
            matches!(
                engine.config.algorithm,
                Technique::AbstractInterpretation | Technique::BmcSat | Technique::Execution
            )
        };
        let restart = if engines.iter().all(is_incremental) {
            FIRST_INCREMENTAL_RESTART
        } else {
            FIRST_RESTART
        };
        for search in stages.iter_mut().filter(|stage| stage.kind == Kind::Search) {
            search.restart_after.get_or_insert(restart);
        }
        Self { stages, engines }
    }

    /// The restart algorithm (Stieglmaier, 2014, section 2.3.4): `PRESET[:STEPS], ...` in sequence.
    fn sequential(presets: &str) -> Result<Self, Error> {
        let engine = |part: &str| {
            let (name, limit) = part.trim().split_once(':').unwrap_or((part.trim(), "0"));
            Ok(Stage {
                max_steps: parse(name, limit)?,
                ..Stage::engine(name, Config::single_analysis(name)?)
            })
        };
        Ok(Self::new(presets.split(',').map(engine).collect::<Result<_, Error>>()?))
    }

    fn parse(text: &str) -> Result<Self, Error> {
        crate::config::parse_versioned(text, file_io::Format { name: "schedule", version: 1 })?;
        let File { stage: mut stages, .. } = toml::from_str(text)?;
        require(!stages.is_empty(), "there is no stage")?;
        for stage in &mut stages {
            stage.resolve().map_err(|error| error.within(format!("stage {}", stage.name)))?;
        }
        for [one, other] in stages.iter().array_combinations() {
            // Only one stage of each kind runs.
            let are_variants = one.kind == other.kind && !one.is_engine() && !other.is_engine();
            require(one.name != other.name || are_variants, "another stage has the same name")
                .map_err(|error| error.within(format!("stage {}", one.name)))?;
        }
        let schedule = Self::new(stages);
        require(
            !schedule.has(Kind::Search) || !schedule.engines.is_empty(),
            "the search has no engine; give a stage a preset",
        )?;
        let is_engine = |name: &String| schedule.engines.iter().any(|engine| engine.name == *name);
        let mut fallbacks = schedule.stages.iter().filter_map(|stage| stage.fallback.as_ref());
        require(fallbacks.all(is_engine), "the fallback must be the name of an engine")?;
        Ok(schedule)
    }

    /// Whether the schedule has a stage of this kind, for some programs.
    pub fn has(&self, kind: Kind) -> bool {
        self.stages.iter().any(|stage| stage.kind == kind)
    }

    /// Adds the default schedule's stages of a `kind` that the user asks for, unless this schedule has
    /// its own.
    pub(crate) fn provide(&mut self, kind: Kind) -> Result<(), Error> {
        if !self.has(kind) {
            self.stages
                .extend(Self::parse(DEFAULT)?.stages.into_iter().filter(|it| it.kind == kind));
        }
        Ok(())
    }

    /// Whether some engine abstracts loops.
    pub(crate) fn abstracts_loops(&self) -> bool {
        self.engines.iter().any(|engine| engine.config.loop_abstraction)
    }

    /// The features, then a line for each stage and engine: how it runs, or why it does not. The stages
    /// depend on the features `of_run`, and the engines on those `of_slice`.
    pub(crate) fn explain(
        &self,
        of_run: &BTreeSet<Feature>,
        of_slice: &BTreeSet<Feature>,
    ) -> Vec<String> {
        let names = of_run.union(of_slice).map(Feature::show).join(", ");
        let mut lines =
            vec![format!("Features: {}", if names.is_empty() { "none" } else { &names })];
        let describe = |stage: &Stage, features| match stage.unmet(features) {
            Some(unmet) => format!("Stage {} does not run: it requires {unmet}", stage.name),
            None => format!("Stage {stage}"),
        };
        for first in self.stages.iter().unique_by(|stage| stage.kind) {
            let chosen = self.stages.iter().find(|it| it.kind == first.kind && it.applies(of_run));
            // The last variant has the weakest conditions.
            let last = self.stages.iter().rfind(|stage| stage.kind == first.kind);
            lines.extend(chosen.or(last).map(|stage| describe(stage, of_run)));
            if chosen.is_some_and(|stage| stage.kind == Kind::Search) {
                lines.extend(self.engines.iter().map(|it| format!("  {}", describe(it, of_slice))));
            }
        }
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
            let always_runs = |stages: &[Stage]| stages.iter().any(|stage| stage.when.0.is_empty());
            assert!(always_runs(&schedule.stages), "{name}");
            assert_eq!(always_runs(&schedule.engines), schedule.has(Kind::Search), "{name}");
        }
    }

    #[test]
    fn restart_runs_presets_in_sequence() {
        let lines =
            Schedule::sequential("value:100s, bmc").unwrap().explain(&[].into(), &[].into());
        assert_eq!(
            lines[2..],
            ["  Stage value runs for 100G steps", "  Stage bmc runs to completion"]
        );
        assert!(matches!(Schedule::sequential("bmc:soon"), Err(Error::InvalidValue { .. })));
    }

    #[test]
    fn conditions_select_stages() {
        let stage = |(name, when)| {
            let head = STAGE.replace("'a'", name);
            format!("{head}probe = '1G'\ntime_slice = '2G'\nwhen = [{when}]\n")
        };
        let stages = [("'a'", "'!loops'"), ("'b'", "'loops'"), ("'c'", "")];
        let schedule = Schedule::parse(&stages.map(stage).concat()).unwrap();
        let expected = [
            "Features: loops",
            "Stage search runs in time slices of 200M steps",
            "  Stage a does not run: it requires !loops",
            "  Stage b runs in time slices of 2G steps, probe 1G steps, because: loops",
            "  Stage c runs in time slices of 2G steps, probe 1G steps",
        ];
        assert_eq!(schedule.explain(&[].into(), &[Feature::Loops].into()), expected);
    }

    #[test]
    fn a_search_without_a_bound_never_restarts() {
        let text = format!("{STAGE}[[stage]]\nname = 'search'\nrestart_after = '0'");
        assert_eq!(Schedule::parse(&text).unwrap().stages[0].restart_after, Some(Steps::MAX));
    }

    #[test]
    fn errors_name_their_cause() {
        let stage =
            |kind: &str, key: &str| format!("{STAGE}[[stage]]\nname = 'b'\nkind = '{kind}'\n{key}");
        for (text, expected) in [
            ("stage = []".to_owned(), "there is no stage"),
            (STAGE.repeat(2), "stage a: another stage has the same name"),
            (format!("{STAGE}when = ['lops']"), "invalid value 'lops'"),
            (format!("{STAGE}probe = 'soon'"), "invalid value 'soon'"),
            (format!("{STAGE}options = ['cpa.shape.holes=true']"), "has no effect"),
            (format!("{STAGE}options = ['limits.steps=1G']"), "not of a stage"),
            (format!("{STAGE}slices = 1"), "line 4"),
            (STAGE.replace("value", "valve"), "stage a: there is no preset 'valve'"),
            (STAGE.replace("value", "default"), "single analysis"),
            (stage("passes", "preset = 'value'"), "either a kind or a preset"),
            (stage("passes", "options = ['absint.domain=octagon']"), "the memory domain"),
            (stage("campaign", "options = ['a=b']"), "only the passes and engines"),
            (stage("campaign", "when = ['loops']"), "only an engine"),
            (stage("campaign", "restart_after = '1G'"), "belong to the search stage"),
            (stage("passes", "max_open_checks = 1"), "belongs to the search stage"),
            (stage("passes", "max_memory = 101"), "a percentage"),
            (stage("search", "fallback = 'b'"), "the name of an engine"),
            (format!("{STAGE}after_passes = 1"), "not to an engine"),
            (STAGE.replace("preset = 'value'", ""), "has no engine"),
        ] {
            let error = Schedule::parse(&text).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }
}
