// SPDX-License-Identifier: Apache-2.0
//! Writes the witness of a verdict, and has it validated for the self-check.

use std::time::SystemTime;

use c_load::Input;
use cpa_core::{Counterexample, Verdict};
use plain_text::{encode, from_os};
use report::witness::{self, Metadata, Version, file_hash};
use report::{Summary, VerdictLine, graphml};

use super::Results;
use crate::request::WitnessFormat;
use crate::validate::{self, Validator, Validity};
use crate::{Failure, VERSION, places};

impl Results<'_> {
    /// Writes the witness that `render` returns, if one is requested. A failure is only reported,
    /// since the verdict does not depend on its witness.
    pub(super) fn write_witness(
        &self,
        summary: &mut Summary,
        render: impl FnOnce() -> Result<String, String>,
    ) {
        let Some(path) = &self.request.witness else { return };
        match render().map(|text| {
            self.outputs.write(path, places::witness_kind(self.request), &encode(&text))
        }) {
            Ok(Ok(())) => {}
            Ok(Err(error)) => summary.warnings.push(error.into()),
            Err(why) => summary.notes.push(format!("no witness is written: {why}")),
        }
    }

    pub(super) fn correctness_witness(&self) -> Result<String, String> {
        let (program, invariants) = (self.program(), &self.search.invariants);
        if self.request.witness_format == WitnessFormat::GraphMl {
            return Ok(graphml::correctness(program, invariants, &self.metadata()?));
        }
        let rankings = Vec::from_iter(self.rankings().into_iter().map(|(_, ranking)| ranking));
        Ok(witness::correctness(program, invariants, &rankings, &self.metadata()?))
    }

    pub(super) fn violation_witness(&self, run: &Counterexample) -> Result<String, String> {
        if !self.is_replayed(run) {
            return Err("a run has shown the violation, and its path is not known".into());
        }
        let render = match self.request.witness_format {
            WitnessFormat::GraphMl => graphml::violation,
            WitnessFormat::V2_0 | WitnessFormat::V2_1 | WitnessFormat::V2_2 => witness::violation,
        };
        Ok(render(self.program(), self.property, run, &self.metadata()?)?)
    }

    /// Downgrades the verdict to UNKNOWN unless its witness is accepted.
    pub(crate) fn self_check(
        &self,
        validator: &Validator<'_>,
        summary: &mut Summary,
    ) -> Result<(), Failure> {
        if self.checked.module.has_threads() {
            summary.notes.push("the self-check does not test what is decided about threads".into());
            return Ok(());
        }
        let metadata = self.metadata()?;
        let verdict = self.search.outcome.verdict();
        let text = match verdict {
            Verdict::True => {
                Some(witness::correctness(self.program(), &self.search.invariants, &[], &metadata))
            }
            Verdict::False(run) if !self.is_replayed(run) => return Ok(()),
            Verdict::False(run) => {
                witness::violation(self.program(), self.property, run, &metadata).ok()
            }
            Verdict::Unknown(_) => return Ok(()),
        };
        let checked = match text.map(|text| validate::read(&text, &self.request.programs)) {
            None => Err("there is none".to_string()),
            Some(Err(problems)) => Err(format!("it is malformed: {problems}")),
            Some(Ok(witness)) => match validator.check(&witness)? {
                Validity::Proof { .. } if *verdict == Verdict::True => Ok(()),
                Validity::Violation(_) if *verdict != Verdict::True => Ok(()),
                Validity::Proof { .. } | Validity::Violation(_) => {
                    Err("it says the opposite".to_string())
                }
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

    /// Whether the line markers of the program are all the user's. A harness and contracts add their own.
    fn follows_only_given_markers(&self) -> bool {
        let Input { is_as_given, options, sources, .. } = self.input;
        *is_as_given
            && options.line_markers
            && sources
                .iter()
                .zip(&self.checked.sources)
                .all(|(given, used)| given.text == used.text)
    }

    fn metadata(&self) -> Result<Metadata, String> {
        let file = |path: &std::path::PathBuf| {
            let bytes = file_io::read_bytes(path, file_io::MAX_TEXT_BYTES)?;
            Ok::<_, String>((from_os(path), file_hash(&bytes)))
        };
        Ok(Metadata {
            version: match self.request.witness_format {
                WitnessFormat::V2_0 | WitnessFormat::GraphMl => Version::V2_0,
                WitnessFormat::V2_1 => Version::V2_1,
                WitnessFormat::V2_2 => Version::V2_2,
            },
            producer: VERSION.to_string(),
            configuration: self.request.analysis.preset.clone(),
            created: SystemTime::now(),
            files: self.request.programs.iter().map(file).collect::<Result<_, _>>()?,
            specification: self.property.to_string(),
            ignores_line_markers: self.follows_only_given_markers(),
        })
    }
}
