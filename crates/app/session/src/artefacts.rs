// SPDX-License-Identifier: Apache-2.0
//! Dumps of analysis results, the HTML report, and the directory of `--output-path`.

use std::io::Write;
use std::path::Path;

use file_io::{Kind, write_json};
use plain_text::for_terminal;
use report::Summary;
use report::html::{self, Extras};
use report::text::Style;
use verifier::Config;

use crate::monitor::Views;
use crate::places::ARTEFACTS;
use crate::request::{Dump, DumpFormat};
use crate::results::Results;
use crate::{Failure, dump};

fn invariants(summary: &Summary) -> Option<String> {
    let lines = summary.invariants.iter().map(|(location, text)| format!("{location}: {text}\n"));
    (!summary.invariants.is_empty()).then(|| lines.collect())
}

impl Results<'_> {
    /// The ARG renderings of the stage that found the verdict or, without a verdict, of the last
    /// stage that has any.
    pub(crate) fn views(&self) -> Views {
        let views = |stage: &String| self.observed.views.get(stage).cloned();
        let last = || self.search.stages.iter().rev().find_map(|stage| views(&stage.name));
        self.search.found_by.as_ref().map_or_else(last, views).unwrap_or_default()
    }

    pub(crate) fn log(&self) -> Vec<String> {
        let events = self.search.log.iter();
        events
            .map(|(time, text)| {
                format!("{:9.3} s  {text} (Portfolio.run, INFO)", time.as_secs_f64())
            })
            .collect()
    }

    /// The text that `--dump` prints before the result.
    pub(crate) fn dump(&self, summary: &Summary) -> String {
        let (text, name) = match self.request.dump {
            None | Some(Dump::Module | Dump::Cfa | Dump::Blocks | Dump::Queries) => {
                return String::new();
            }
            Some(Dump::Arg) => (self.views().dump, "abstract states"),
            Some(Dump::Predicates) => (self.views().predicates, "predicates"),
            Some(Dump::Invariants) => {
                let none = || "No invariants were found in the time of this run.".to_owned();
                return invariants(summary).unwrap_or_else(none);
            }
        };
        text.unwrap_or_else(|| format!("There are no {name}."))
    }

    /// Writes the HTML report to `path`.
    pub(crate) fn report(
        &self,
        path: &Path,
        summary: &Summary,
        config: &Config,
    ) -> Result<(), Failure> {
        let extras = Extras {
            options: config.effective_values(),
            explored: self.views().picture,
            log: self.log(),
        };
        let page = html::report(self.checked, summary, &extras);
        Ok(self.outputs.write(path, Kind::MARKUP, page.as_bytes())?)
    }

    /// Writes the files of `--output-path` that have no option of their own.
    pub(crate) fn write_all(
        &self,
        directory: &Path,
        summary: &Summary,
        config: &Config,
    ) -> Result<(), Failure> {
        let brief =
            || Summary { dump: vec![], statistics: vec![], times: vec![], ..summary.clone() };
        let style = Style { verbose: true, ..Style::default() };
        let trace = summary.violation().map(|_| brief().lines(style).join("\n") + "\n");
        let statistics = summary.statistics.iter().map(|(key, value)| format!("{key}: {value}\n"));
        let options =
            config.effective_values().into_iter().map(|(key, text)| format!("{key} = {text:?}\n"));
        let Views { dot, predicates, .. } = self.views();
        let texts = [
            Some(dump::write(self.program(), DumpFormat::Dot)),
            dot,
            predicates,
            invariants(summary),
            trace,
            Some(statistics.collect()),
            Some(options.collect()),
            Some(self.log().join("\n") + "\n"),
        ];
        let [names @ .., json] = ARTEFACTS;
        for (name, text) in names.into_iter().zip(texts) {
            let Some(text) = text else { continue };
            self.outputs.write(
                &directory.join(name),
                Kind::Listed,
                for_terminal(&text).as_bytes(),
            )?;
        }
        let write = &mut |out: &mut dyn Write| write_json(out, &summary.json());
        Ok(self.outputs.write_with(&directory.join(json), Kind::Listed, write)?)
    }
}
