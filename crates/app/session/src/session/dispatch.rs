// SPDX-License-Identifier: Apache-2.0
//! Loads the program, and does what the request asks for: a verification, a validation or a text.

use std::ops::ControlFlow;
use std::path::Path;
use std::sync::Arc;

use c_harness::Trees;
use c_load::{Caller, Entry, Linkable, LoadingStage};
use cfa::{CheckedModule, SummarizedCfa};
use cfa_analysis::Blocks;
use cfa_c::Loaded;
use cfa_c::link::Kept;
use cpa_core::Check;
use verifier::Verifier;

use super::head_start::Early;
use super::{Reply, Session};
use crate::request::{Dump, DumpFormat, SourceLine};
use crate::testing::unit_test::Calls;
use crate::timeline::Phase;
use crate::{Failure, Host, Milestone, description, dump};

impl Session {
    /// Does what the request asks for. Returns `None` if the analysis was abandoned meanwhile.
    pub(crate) fn run(&self, host: &dyn Host) -> Result<Option<Reply>, Failure> {
        let Self { request, input, config, .. } = self;
        self.begin_phase(Phase::Loading, "reading the program");
        let needs_all = request.dump.is_some() || request.validate_witness.is_some();
        let kept =
            if needs_all || request.write_harness.is_some() { Kept::All } else { Kept::Reachable };
        let options = cfa::Options {
            loop_sites: config.needs_loop_sites(),
            marks_restrictions: !needs_all && request.input.spec.is_none(),
            ..input.options.clone()
        };
        host.reach(Milestone::LoadingBegins);
        let mut early = None;
        let loaded = self.load(host, &options, kept, &mut early);
        host.reach(Milestone::LoadingEnds);
        let head_start = early.map_or(Ok(None), Early::finish);
        let loaded = &match loaded? {
            ControlFlow::Continue(loaded) => loaded,
            ControlFlow::Break(_) if self.ends_with(&head_start) => {
                return self.conclude_early(host, head_start?);
            }
            ControlFlow::Break(text) => return Ok(Some(Reply::Text(text))),
        };
        input.reject_invalid_code(loaded.checked())?;
        require_calls(loaded.checked(), &request.input.enforce_contract, &options.entry)?;
        Ok(Some(Reply::Text(match (request.dump, &request.validate_witness) {
            (Some(Dump::Module), _) if request.format == DumpFormat::Text => {
                loaded.checked().dump()
            }
            (Some(Dump::Module), _) => Err("a module is printed as text only".to_owned())?,
            (Some(Dump::Cfa), _) if !config.summarize => {
                dump::write(loaded.program(), request.format)
            }
            (Some(Dump::Cfa), _) if request.format == DumpFormat::Text => {
                let program = loaded.program();
                SummarizedCfa::new(program, &program.targets(&input.property)).dump(program)
            }
            (Some(Dump::Cfa), _) => Err("a summarised CFA is printed as text only".to_owned())?,
            (Some(Dump::Blocks), _) => {
                Blocks::find(loaded.program(), config.partitioning()).dump(loaded.program())
            }
            _ if let Some(place) = &request.state_at => self.states_at(loaded, place)?,
            _ if !request.states_of.is_empty() => {
                self.tell_states(host, loaded);
                String::new()
            }
            _ if request.explain_schedule => {
                let testing = self.testing().map(Arc::new);
                let verifier = Verifier { until: self.until(), testing, ..self.verifier() };
                verifier
                    .explain(loaded.program(), &Check::all(loaded.checked(), &input.property))?
                    .join("\n")
            }
            (_, Some(witness)) => {
                return Ok(Some(Reply::Result(self.validate(loaded.program(), witness)?.into())));
            }
            (_, None) => return self.verify(host, loaded, head_start?),
        })))
    }

    /// Parses, links and lowers the program. Returns `Break` with the text to print if the request
    /// ends before lowering, as `--write-harness` does. A head start of the fuzzer is left in `early`.
    fn load(
        &self,
        host: &dyn Host,
        options: &cfa::Options,
        kept: Kept,
        early: &mut Option<Early>,
    ) -> Result<ControlFlow<String, Loaded>, Failure> {
        let Self { request, input, config, .. } = self;
        let mut is_announced = !request.describe;
        input.with_trees(&input.sources, &input.unused, options, kept, |parsed| {
            let decisions = parsed.decisions;
            let entry = Entry::new(input, parsed, request.entry_options())?;
            if let Some(path) = &request.write_harness {
                return Ok(ControlFlow::Break(entry.write(&self.outputs, path)?));
            }
            let (caller, is_repeated) = (entry.caller(), entry.is_repeated());
            let is_tested = self.samples.applies(request, config, entry.options(), caller)?;
            let lowered = entry.load(kept, is_tested, |stage| match stage {
                LoadingStage::Linked(linkable) => {
                    self.caller.get_or_init(|| caller);
                    self.is_repeated.get_or_init(|| is_repeated);
                    self.substituted.get_or_init(|| decisions.clone());
                    if is_tested {
                        self.calls.get_or_init(|| self.varied_calls(linkable, caller));
                    }
                    std::mem::replace(&mut is_announced, true)
                        || host.accepts(&description::describe(
                            linkable,
                            request,
                            config,
                            &self.samples,
                        ))
                }
                LoadingStage::Executable { executable, outline } => {
                    self.executable.get_or_init(|| Arc::clone(executable));
                    // After an error, the loading is repeated with more function bodies.
                    *early = early.take().or_else(|| self.begin_head_start(outline));
                    !matches!(early, Some(Early::Ended(head_start)) if self.ends_with(head_start))
                }
            })?;
            Ok(lowered.map_or(ControlFlow::Break(String::new()), |(loaded, _)| {
                ControlFlow::Continue(loaded)
            }))
        })
    }

    /// What the fuzzer needs in order to vary the calls of a program that is `linkable`.
    pub(super) fn varied_calls(&self, linkable: &Linkable<'_>, caller: Caller) -> Calls {
        let (Linkable { sources, options, linked, .. }, tests) = (linkable, &self.request.tests);
        let may_be_test =
            caller == Caller::Startup && options.entry == "main" && !tests.no_unit_test;
        let is_test = if may_be_test { tests.unit_test.then_some(true) } else { Some(false) };
        Calls::of(
            Trees { sources, asts: &linked.asts, options },
            is_test,
            &self.affected_functions(),
        )
    }

    /// Gives the host the states in the files of `--states-of`.
    fn tell_states(&self, host: &dyn Host, loaded: &Loaded) {
        let lines = verifier::Lines {
            files: self.request.states_of.clone(),
            selection: verifier::Selection::All,
        };
        let tell = &mut |found: &_| host.states(Ok(found));
        if let Err(stop) = self.verifier().states_at(loaded, lines, &self.cancel, tell) {
            // The analysis knows only that it was cancelled, and the session knows for which limit.
            host.states(Err(self.limit_reached.get().unwrap_or(&stop).to_string()));
        }
    }

    /// The text for `--state-at`.
    fn states_at(&self, loaded: &Loaded, place: &SourceLine) -> Result<String, Failure> {
        let first =
            self.request.programs.first().and_then(|path| path.file_name()).unwrap_or_default();
        let file = place.file.as_deref().unwrap_or(Path::new(first));
        let name = format!("{}:{}", file.display(), place.line);
        let wanted = verifier::Lines {
            files: vec![file.into()],
            selection: verifier::Selection::Line(place.line),
        };
        let mut states = None;
        self.verifier()
            .states_at(loaded, wanted, &self.cancel, &mut |found| {
                states = found.values().cloned().reduce(|one, other| [one, other].concat());
            })
            .map_err(|stop| format!("nothing is known at {name}, since {stop}; raise the limit"))?;
        let states = states.ok_or_else(|| {
            format!(
                "{name} is no line of the program with code that may run; name the line of a statement"
            )
        })?;
        let mut lines = Vec::new();
        for (number, facts) in (1..).zip(&states) {
            lines.push(match states.len() {
                1 => format!("At {name}:"),
                count => format!("At {name}, case {number} of {count}:"),
            });
            lines.extend(facts.iter().map(|fact| format!("  {fact}")));
        }
        lines.push(if states.is_empty() {
            format!("No execution reaches {name} without failing a check.")
        } else {
            "What is not listed may have any value, or is not read here.".into()
        });
        Ok(lines.join("\n"))
    }
}

/// Fails unless the program contains the function that checks each enforced contract.
fn require_calls(
    checked: &CheckedModule,
    enforced: &[c_contracts::Use],
    entry: &str,
) -> Result<(), Failure> {
    for c_contracts::Use { function, .. } in enforced {
        let is_checker = |func: &cfa::Function| matches!(&func.role, cfa::FunctionRole::Enforcement(contract) if *contract.function == **function);
        if !checked.module.funcs.iter().any(is_checker) {
            return Err(Failure::Usage(format!(
                "'{entry}' never calls '{function}', so its contract would not be checked; \
                 add --function {function}"
            )));
        }
    }
    Ok(())
}
