// SPDX-License-Identifier: Apache-2.0
//! Witness validation. For a violation witness, the configured analysis searches the product of the
//! program with the witness's observer automaton for an execution that violates the target.
//!
//! The invariants of a correctness witness are inserted as assertions. The witness is inductive if
//! 1-induction proves the result. Otherwise the configured analysis proves it again or, if that takes
//! too long, the invariants and the property separately.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use c_load::MARKER;
use c_syntax::tokenize;
use cfa::{Contract, Options, Program, Property, Source, Span};
use cpa_core::{Check, Counterexample, Verdict};
use file_io::{MAX_TEXT_BYTES, read_bytes, shown};
use report::instrument::{VIOLATED, same_file, with_checks};
use report::lint::{self, Waypoint, Witness};
use report::witness::file_hash;
use report::{Orders, Product, Summary, VerdictLine};
use steps::Steps;
use verifier::Config;

use crate::Failure;
use crate::session::Session;

/// The most work for showing that the invariants of a witness are inductive.
const INDUCTION_STEPS: Steps = Steps::giga(4);
/// The step budget of each attempt to prove the invariants of a witness, other than the check that
/// they are inductive.
const ATTEMPT_STEPS: Steps = Steps::giga(30);

/// The result of a validation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Validity {
    /// The invariants and the property hold; `inductive` if the invariants alone show that.
    Proof { inductive: bool },
    /// An execution that matches the witness violates the property.
    Violation(VerdictLine),
    /// The witness is refuted.
    Rejected(String),
    /// The witness is neither confirmed nor refuted, for the given reason.
    Unknown(String),
}

/// Validates witnesses for the program of a session.
pub(crate) struct Validator<'a> {
    pub session: &'a Session,
    pub program: &'a Arc<Program>,
    /// An execution whose inputs are tried before any search. A witness cannot state all inputs: it has no
    /// waypoint for the arguments of `main`, or for the arrival of a signal.
    pub hint: Option<&'a Counterexample>,
}

/// Parses a witness; a stale file hash is a warning. The error has one line per problem.
pub(crate) fn read(text: &str, programs: &[PathBuf]) -> Result<Witness, String> {
    let mut witness = lint::read(text).map_err(|problems| problems.join("\n  "))?;
    for path in programs {
        let name = plain_text::from_os(path);
        let listed = witness.hashes.iter().find(|(file, _)| same_file(file, &name));
        // A renamed program may be named only by the waypoints.
        if listed.is_none() && !witness.waypoints.iter().any(|it| same_file(&it.at.file, &name)) {
            return Err(format!("it is not about {}", shown(path)));
        }
        let (name, bytes) = (shown(path), read_bytes(path, MAX_TEXT_BYTES)?);
        let warning = match listed.and_then(|(_, hash)| hash.as_ref()) {
            None => format!("the witness has no hash of {name}"),
            Some(hash) if *hash != file_hash(&bytes) => {
                format!("the witness was written for another version of {name}")
            }
            Some(_) => continue,
        };
        witness.warnings.push(warning);
    }
    Ok(witness)
}

impl Validator<'_> {
    /// Validates `witness` against the program: proves the invariants and the property of a
    /// correctness witness, or searches for a failing execution that follows a violation witness.
    pub(crate) fn check(&self, witness: &Witness) -> Result<Validity, Failure> {
        let sources = match self.sources() {
            Ok(sources) => sources,
            Err(why) => return Ok(Validity::Unknown(why)),
        };
        if !witness.violation {
            return self.prove(&sources, witness);
        }
        let product = |orders| self.product(&sources, &witness.waypoints, orders);
        let first = match product(Orders::LeftToRight) {
            Ok(first) => first,
            Err(why) => return Ok(Validity::Unknown(why)),
        };
        let validity = self.follow(&first)?;
        if !matches!(validity, Validity::Rejected(_)) {
            return Ok(validity);
        }
        match product(Orders::All) {
            // No two operands have waypoints, so there is no other order.
            Ok(all) if all.1.edges.len() == first.1.edges.len() => Ok(validity),
            Ok(all) => self.follow(&all),
            Err(why) => Ok(Validity::Unknown(why)),
        }
    }

    /// The sources of the program before contracts were applied, with unchanged offsets: the
    /// contract clauses are present, and the code generated for them is blanked out. A harness is
    /// kept.
    fn sources(&self) -> Result<Vec<Source>, String> {
        let mut sources = self.program.checked.sources.to_vec();
        for (source, given) in sources.iter_mut().zip(&self.session.input.sources) {
            let (before, end) = (&source.text, source.text.rfind(MARKER));
            let end = end.filter(|&end| end >= given.text.len()).unwrap_or(before.len());
            // Its calls would be replaced like those of the program.
            for (_, role) in &self.program.options.stand_ins {
                if let Some(Contract { function, .. }) = role.contract()
                    && tokenize(&before[end..]).iter().any(|token| *token.text == **function)
                {
                    return Err(format!(
                        "the harness calls '{function}', whose calls are replaced"
                    ));
                }
            }
            let text = given.text.clone() + &" ".repeat(end - given.text.len());
            source.text.replace_range(..end, &text);
        }
        Ok(sources)
    }

    fn prove(&self, sources: &[Source], witness: &Witness) -> Result<Validity, Failure> {
        let sources = match with_checks(self.program, sources, &witness.invariants) {
            Ok(sources) => sources,
            Err(message) => return Ok(Validity::Unknown(message)),
        };
        let mut program =
            match self.session.input.load_instrumented(&sources, &self.program.options) {
                Ok(program) => program,
                Err(error) => {
                    return Ok(Validity::Rejected(format!("an invariant is not C: {error}")));
                }
            };
        let invariants = Property { calls: vec![VIOLATED.to_string()], ..Property::default() };
        let mut both = self.session.input.property.clone();
        both.calls.extend(invariants.calls.iter().cloned());
        let (own, mut induction) = (&self.session.config, Config::preset("kinduction-plain")?);
        induction.max_iterations_upper = 1;
        if let Validity::Proof { .. } =
            self.decide(&induction, &program, &both, Some(INDUCTION_STEPS))?
        {
            return Ok(Validity::Proof { inductive: true });
        }
        match self.decide(own, &program, &both, Some(ATTEMPT_STEPS))? {
            // The arithmetic of invariants wraps around, so a fault in one refutes nothing.
            Validity::Unknown(_) | Validity::Rejected(_)
                if program.checked.checks_run_time_errors() =>
            {
                let options = Options { faults: Default::default(), ..program.options.clone() };
                program = self.session.input.load_instrumented(&sources, &options)?;
            }
            Validity::Unknown(_) => {}
            decided => return Ok(decided),
        }
        // If the invariants are weak, the uninstrumented program may be easier to prove.
        match self.decide(own, &program, &invariants, Some(ATTEMPT_STEPS))? {
            Validity::Proof { .. } => {
                self.decide(own, self.program, &self.session.input.property, None)
            }
            other => Ok(other),
        }
    }

    /// Verifies a property with an analysis within the limits of the run, and within `max_steps`.
    fn decide(
        &self,
        analysis: &Config,
        program: &Arc<Program>,
        property: &Property,
        max_steps: Option<Steps>,
    ) -> Result<Validity, Failure> {
        let mut verifier = self.session.verifier();
        let Config { time_cpu, time_wall, steps, memory, .. } = verifier.config;
        let steps = steps.into_iter().chain(max_steps).min();
        verifier.config = Config { time_cpu, time_wall, steps, memory, ..analysis.clone() };
        let answer = self.session.search(&verifier, program, property)?;
        Ok(match answer.outcome.verdict() {
            Verdict::True => Validity::Proof { inductive: false },
            Verdict::False(run) => {
                let end = run.steps.last().map(|step| step.destination(program));
                let claim = program
                    .calls
                    .iter()
                    .find(|(name, node, _)| &**name == VIOLATED && Some(*node) == end);
                Validity::Rejected(match claim {
                    Some((_, _, span)) => {
                        let line = program.location(Span { end: span.start, ..*span });
                        format!(
                            "{}:{}: the invariant does not hold",
                            plain_text::one_line(&line.file),
                            line.line
                        )
                    }
                    None => "the program violates the property".to_string(),
                })
            }
            Verdict::Unknown(reason) => Validity::Unknown(reason.to_string()),
        })
    }

    /// The checks of the property, without those that only mark a limitation of the verifier, such
    /// as an unsupported construct.
    fn conclusive(&self, program: &Program) -> Vec<Check> {
        let mut checks = Check::all(&program.checked, &self.session.input.property);
        checks.retain(|check| check.kind.limitation().is_none());
        checks
    }

    /// Builds the product of the program with an observer for `waypoints`, and the CFA of that
    /// product. The error says why the product cannot be built.
    fn product(
        &self,
        sources: &[Source],
        waypoints: &[Waypoint],
        orders: Orders,
    ) -> Result<(Product, Arc<Program>), String> {
        let product =
            Product::new(self.program, sources, &self.conclusive(self.program), waypoints, orders)?;
        let program = self
            .session
            .input
            .load_instrumented(&product.sources, &product.options)
            .map_err(|error| format!("a constraint is not C: {error}"))?;
        Ok((product, program))
    }

    /// Searches for an execution that matches the waypoints.
    fn follow(&self, (product, program): &(Product, Arc<Program>)) -> Result<Validity, Failure> {
        let Session { input, cancel, .. } = self.session;
        let mut checks = self.conclusive(program);
        checks.retain(|check| product.is_target(program, check));
        let verifier = self.session.verifier();
        let targets = checks.iter().flat_map(|check| check.locations(program)).collect();
        if let Some(hint) = self.hint
            && let Some(run) = verifier.repeat(self.program, hint, program, &targets, cancel)
            && let Some(check) = checks.iter().find(|it| it.fails_at(program, run.end(program)))
            && product.is_complete(program, check, &run)
        {
            return Ok(Validity::Violation(input.violated(program, run.end(program))));
        }
        let result = verifier.verify(&program.into(), &checks, cancel)?;
        let violated =
            checks.iter().find_map(|check| match result.checks.get(&check.id)?.verdict() {
                Verdict::False(run) => Some((check, run)),
                Verdict::True | Verdict::Unknown(_) => None,
            });
        Ok(match (violated, result.outcome.verdict()) {
            (Some((check, run)), _) if product.is_complete(program, check, run) => {
                Validity::Violation(input.violated(program, run.end(program)))
            }
            (_, Verdict::Unknown(reason)) => Validity::Unknown(reason.to_string()),
            (_, Verdict::True) => {
                Validity::Rejected("an execution that matches it does not reach the error".into())
            }
            (_, Verdict::False(_)) => {
                Validity::Unknown("the error is reached before all waypoints are passed".into())
            }
        })
    }
}

impl Session {
    /// The result of validating the witness in the file at `path`.
    pub(crate) fn validate(&self, program: &Arc<Program>, path: &Path) -> Result<Summary, Failure> {
        let text = c_build::read(path).map_err(Failure::Input)?;
        let malformed =
            |why| Failure::Input(format!("Cannot parse witness {}:\n  {why}", path.display()));
        let witness = read(&text, &self.request.programs).map_err(malformed)?;
        let validator = Validator { session: self, program, hint: None };
        let (verdict, text) = match validator.check(&witness)? {
            Validity::Proof { inductive: true } => (
                VerdictLine::True,
                "accepted: its invariants are inductive and imply the property".into(),
            ),
            Validity::Proof { inductive: false } => (
                VerdictLine::True,
                "accepted: its invariants hold, but the property had to be proved again".into(),
            ),
            Validity::Violation(verdict) => {
                (verdict, "accepted: the execution that it describes reaches the error".into())
            }
            Validity::Rejected(why) => (VerdictLine::Unknown, format!("rejected: {why}")),
            Validity::Unknown(why) => {
                (VerdictLine::Unknown, format!("neither accepted nor rejected: {why}"))
            }
        };
        let mut summary =
            Summary { reason: Some(format!("the witness is {text}")), ..self.input.summary() };
        summary.warnings.extend(witness.warnings);
        summary.assumptions.clone_from(&program.assumptions);
        if verdict == VerdictLine::True {
            summary.assumptions.extend(program.checked.allocation_assumptions());
        }
        summary.notes.extend(summary.reason.take_if(|_| verdict != VerdictLine::Unknown));
        Ok(Summary { verdict, ..summary })
    }
}
