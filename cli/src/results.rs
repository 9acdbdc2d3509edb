// SPDX-License-Identifier: Apache-2.0
//! Turns the outcome of a run into a summary, a witness, a harness and a report.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::time::SystemTime;

use cfa::assertions::{self, AssertionFunction};
use cfa::{Program, Property};
use cpa_core::{Counterexample, Verdict};
use report::html::{self, Extras};
use report::summary::{Summary, Violation};
use report::verdict::VerdictLine;
use report::witness::{self, Metadata, Version, file_hash};
use report::{counterexample, graphml, harness, path};
use verifier::{Config, SearchReport};

use crate::args::{Args, WitnessFormat};
use crate::confirm::confirm;
use crate::explain::explain;
use crate::monitor::Observed;
use crate::output::write;
use crate::validate::{self, Validator, Validity};
use crate::{Failure, VERSION};

/// A finished run.
pub(crate) struct Results<'a> {
    pub program: &'a Program,
    pub property: &'a Property,
    /// The short name of the property.
    pub(crate) name: &'a str,
    pub search: &'a SearchReport,
    pub observed: &'a Observed,
    pub args: &'a Args,
}

impl Results<'_> {
    /// Builds the summary and writes the requested witness and harness.
    pub(crate) fn summary(&self) -> Result<Summary, Failure> {
        let outcome = &self.search.outcome;
        let mut summary = Summary::unknown(VERSION, self.name, "");
        summary.reason = None;
        summary.data_model = Some(self.program.machine);
        let notes: BTreeSet<&String> =
            self.search.stages.iter().flat_map(|stage| &stage.notes).collect();
        summary.notes = notes.into_iter().cloned().collect();

        summary.assumptions = outcome.assumptions().to_vec();
        match outcome.verdict() {
            Verdict::True => {
                summary.verdict = VerdictLine::True;
                summary.warnings = self.unchecked();

                self.proof(&mut summary)?;
            }
            Verdict::False(run) => {
                summary.verdict = VerdictLine::False { property: Some(self.name.to_string()) };
                self.violation(run, &mut summary)?;
            }
            Verdict::Unknown(reason) => {
                summary.reason = Some(reason.to_string());
                if self.args.explain_unknown || self.args.report.is_some() {
                    summary.advice = explain(self, reason);
                }
            }
        }
        Ok(summary)
    }

    /// Warnings about a proof that checks less than the user may expect.
    fn unchecked(&self) -> Vec<String> {
        let program = self.program;
        let mut warnings = Vec::new();
        if program.is_vacuous(self.property) {
            let entry = &program.func(program.main).name;
            let missing = match self.args.input.spec {
                Some(_) => "no call or label that the property names",
                None => "no assertion (is NDEBUG defined?), error call or ERROR label",
            };
            warnings.push(format!(
                "nothing to check, so TRUE is vacuous: '{entry}' and its callees contain {missing}"
            ));
        }
        if !self.property.calls.iter().any(|call| call == assertions::FAILURE) {
            let is_assertion = |name: &&str| {
                AssertionFunction::named(name) == Some(AssertionFunction::Conditional)
                    && program.find_func(name).is_none_or(|func| program.func(func).body.is_none())
            };
            let ignored: BTreeSet<&str> =
                program.calls.iter().map(|(name, ..)| &**name).filter(is_assertion).collect();
            warnings.extend(
                ignored.iter().map(|name| format!("the property does not check calls of '{name}'")),
            );
        }
        warnings
    }

    fn violation(&self, run: &Counterexample, summary: &mut Summary) -> Result<(), Failure> {
        let program = self.program;
        if let Some(path) = &self.args.witness {
            let write_witness = match self.args.witness_format {
                WitnessFormat::GraphMl => graphml::violation,
                WitnessFormat::V2_0 | WitnessFormat::V2_1 => witness::violation,
            };
            match write_witness(program, self.property, run, &self.metadata()?) {
                Some(text) => write(path, &text)?,
                None => summary
                    .notes
                    .push("no witness is written: it is not known where the run ends".to_string()),
            }
        }
        let mut violation = Violation::default();
        if !self.args.quiet || self.args.report.is_some() {
            violation.inputs = counterexample::inputs(program, run);
            violation.steps = path::steps(program, self.property, run);
            violation.further = run.rest.as_ref().map_or(0, |rest| rest.steps);
        }
        if self.args.harness.is_some() || self.args.confirm {
            let harness = harness::harness(program, self.property, run);
            if let Some(path) = &self.args.harness {
                write(path, &harness.text)?;
            }
            if self.args.confirm {
                violation.confirmation = Some(confirm(program, self.property, run, &harness));
            }
        }
        summary.violation = Some(violation);
        Ok(())
    }

    fn proof(&self, summary: &mut Summary) -> Result<(), Failure> {
        let invariants = &self.search.invariants;
        let known = witness::loop_invariants(self.program, invariants);
        summary.invariants = known
            .into_iter()
            .map(|known| (self.program.location(known.place), known.text))
            .collect();
        let Some(path) = &self.args.witness else { return Ok(()) };
        let write_witness = match self.args.witness_format {
            WitnessFormat::GraphMl => graphml::correctness,
            WitnessFormat::V2_0 | WitnessFormat::V2_1 => witness::correctness,
        };
        write(path, &write_witness(self.program, invariants, &self.metadata()?))
    }

    /// Writes the report.
    pub(crate) fn report(
        &self,
        path: &Path,
        summary: &Summary,
        config: &Config,
    ) -> Result<(), Failure> {
        let extras =
            Extras { options: config.values(), explored: self.views().picture, log: self.log() };
        write(path, &html::report(self.program, summary, &extras))
    }

    /// Downgrades the verdict to UNKNOWN unless its witness is accepted.
    pub(crate) fn self_check(
        &self,
        validator: &Validator<'_>,
        summary: &mut Summary,
    ) -> Result<(), Failure> {
        let metadata = self.metadata()?;
        let (text, expected) = match self.search.outcome.verdict() {
            Verdict::True => {
                let invariants = &self.search.invariants;
                (Some(witness::correctness(self.program, invariants, &metadata)), Validity::Proof)
            }
            Verdict::False(run) => (
                witness::violation(self.program, self.property, run, &metadata),
                Validity::Violation,
            ),
            Verdict::Unknown(_) => return Ok(()),
        };
        let checked = match text.map(|text| validate::read(&text, &self.args.programs)) {
            None => Err("there is none".to_string()),
            Some(Err(problems)) => Err(format!("it is malformed: {problems}")),
            Some(Ok(witness)) => match validator.check(&witness)? {
                found if found == expected => Ok(()),
                Validity::Proof | Validity::Violation => Err("it says the opposite".to_string()),
                Validity::Rejected(why) | Validity::Unknown(why) => Err(why),
            },
        };
        match checked {
            Ok(()) => summary
                .notes
                .push("the witness of the verdict was accepted by the self-check".to_string()),
            Err(why) => {
                summary.reason = Some(format!(
                    "the verdict {} did not pass the self-check: {why}",
                    self.search.outcome.verdict()
                ));
                summary.verdict = VerdictLine::Unknown;
            }
        }
        Ok(())
    }

    fn metadata(&self) -> Result<Metadata, Failure> {
        let file = |path: &std::path::PathBuf| {
            let name = path.display().to_string();
            let bytes = fs::read(path)
                .map_err(|error| Failure::Usage(format!("cannot read {name}: {error}")))?;
            Ok::<_, Failure>((name, file_hash(&bytes)))
        };
        Ok(Metadata {
            version: match self.args.witness_format {
                WitnessFormat::V2_0 | WitnessFormat::GraphMl => Version::V2_0,
                WitnessFormat::V2_1 => Version::V2_1,
            },
            producer: VERSION.to_string(),
            configuration: self.args.preset.clone(),
            created: SystemTime::now(),
            files: self.args.programs.iter().map(file).collect::<Result<_, _>>()?,
            specification: self.property.to_string(),
        })
    }
}
