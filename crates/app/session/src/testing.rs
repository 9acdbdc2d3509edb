// SPDX-License-Identifier: Apache-2.0
//! Test cases: the samples that go in, and whether the program can be run on them.
//!
//! | Module | Contents |
//! |---|---|
//! | `findings` | a test case that fails a check, as a violation in the result |
//! | `outputs` | reproducers, corpus, dictionary and coverage; what the user is told about the runs |
//! | `unit_test`, `fuzz_targets` | which code is a test and which its library; its varied calls for libFuzzer |
//! | `recording` | `--samples-from`: the runs of the program under its own tests |
//! | `suite` | `--init`: the runs of all executables under the tests |
//! | `recorded` | the file that keeps such runs |
//! | `privacy` | which of the user's files and variables the runs may have |

pub(crate) mod findings;
mod fuzz_targets;
mod outputs;
pub(crate) mod privacy;
pub(crate) mod recorded;
pub(crate) mod recording;
pub(crate) mod suite;
pub(crate) mod unit_test;

use std::fs;
use std::path::Path;
use std::sync::Arc;

use algo_fuzz::Plan;
use c_load::{Caller, Input};
use cfa::{Allocation, Options};
use cfa_c::Executable;
use file_io::shown;
use test_case::{Bytes, Entry, EntryKind, Part, TestCase, dictionary};
use verifier::schedule::{Kind, Schedule};
use verifier::{Config, Testing};

use self::privacy::Privacy;
use crate::Failure;
use crate::request::Request;

/// The argument that stands for a file of the corpus, as for AFL++.
const CORPUS_FILE: &str = "@@";

/// The test cases and tokens that the user has given.
pub(crate) struct Samples {
    /// The option that asks for test cases, if one does.
    requested_by: Option<&'static str>,
    /// Whether an option switches off the campaign of the schedule, unless another asks for test cases.
    is_declined: bool,
    /// The sample commands, which correspond to the leading elements of `cases`. The remaining test
    /// cases come from the corpus.
    commands: Vec<String>,
    cases: Vec<TestCase>,
    /// The test case, and the part of it, that a file of the corpus goes into.
    template: (TestCase, Part),
    tokens: Vec<Bytes>,
    /// Each command of `--samples-from`, with its runs of the program.
    recordings: Vec<(String, test_recorder::Recording)>,
    /// The test cases in the files of `--recorded`.
    recorded_earlier: Vec<TestCase>,
    /// The data files that those name, and that cannot be read.
    missing_files: Vec<String>,
    privacy: Arc<Privacy>,
    /// The number of recorded runs that are left out for their private input.
    private_runs: usize,
}

impl Samples {
    /// Reads the files that the arguments name.
    pub(crate) fn read(request: &Request) -> Result<Self, Failure> {
        let requested_by = request.tests.first_given();
        let mut samples = Self {
            requested_by,
            // An unwinding bound says which executions are of interest.
            is_declined: request.input.unwind.is_some() || request.tests.no_test_cases,
            commands: Vec::new(),
            cases: Vec::new(),
            template: (TestCase::default(), Part::Input),
            tokens: Vec::new(),
            recordings: Vec::new(),
            recorded_earlier: Vec::new(),
            missing_files: Vec::new(),
            private_runs: 0,
            privacy: Privacy::new(request).map_err(Failure::Input)?.into(),
        };
        for path in &request.tests.recorded {
            samples.recorded_earlier.extend(recorded::read_recorded(path).map_err(Failure::Input)?);
        }
        samples.missing_files = samples.privacy.admit_data_files(&samples.recorded_earlier);
        for command in &request.tests.samples {
            samples.add_command(command, !request.tests.corpus.is_empty())?;
        }
        for folder in &request.tests.corpus {
            samples.add_corpus(folder)?;
        }
        for path in &request.tests.dictionary {
            let malformed = |error: dictionary::MalformedLine| {
                format!("{}:{}:1: {error}", shown(path), error.line)
            };
            let text = file_io::read_text(path).map_err(|error| Failure::Input(error.into()))?;
            samples
                .tokens
                .extend(dictionary::parse(&text).map_err(|it| Failure::Input(malformed(it)))?);
        }
        Ok(samples)
    }

    fn add_command(&mut self, command: &str, has_corpus: bool) -> Result<(), Failure> {
        let malformed =
            |why: String| Failure::Usage(format!("cannot use --sample {command:?}: {why}"));
        let mut case = TestCase::of_sample(command, Path::new("."))
            .map_err(|error| malformed(error.to_string()))?;
        let placeholder = Bytes::from(CORPUS_FILE.as_bytes());
        if !case.arguments.contains(&placeholder) {
            if self.cases.is_empty() && self.template.1 == Part::Input {
                self.template.0 = case.clone();
            }
            self.commands.push(command.to_owned());
            self.cases.push(case);
        } else if !has_corpus {
            return Err(malformed(format!(
                "{CORPUS_FILE} stands for the files of a corpus; add --corpus DIR"
            )));
        } else if self.template.1 != Part::Input {
            return Err(malformed(format!("only one sample may have the argument {CORPUS_FILE}")));
        } else {
            case.add_entry(&placeholder, Entry::new(EntryKind::File, Bytes::default()));
            self.template = (case, Part::File(placeholder));
        }
        Ok(())
    }

    /// Adds the files in a folder and below it. Like the fuzzers, it leaves out hidden files.
    fn add_corpus(&mut self, folder: &Path) -> Result<(), Failure> {
        let unreadable =
            |error| Failure::Input(format!("cannot read the corpus {}: {error}", shown(folder)));
        let entries = fs::read_dir(folder).and_then(Iterator::collect::<Result<Vec<_>, _>>);
        let mut entries = entries.map_err(unreadable)?;
        entries.retain(|entry| !entry.file_name().as_encoded_bytes().starts_with(b"."));
        entries.sort_by_key(fs::DirEntry::file_name);
        for entry in entries {
            if entry.file_type().map_err(unreadable)?.is_dir() {
                self.add_corpus(&entry.path())?;
            } else if entry.path().is_file() {
                let (template, part) = &self.template;
                let bytes = file_io::read_bytes(&entry.path(), test_case::MAX_BYTES);
                self.cases.push(
                    template.with_part(part, &bytes.map_err(|it| Failure::Input(it.into()))?),
                );
            }
        }
        Ok(())
    }

    fn recorded_cases(&self) -> Vec<TestCase> {
        let recorded = self.recordings.iter().flat_map(|(_, recording)| &recording.cases);
        recorded.chain(&self.recorded_earlier).cloned().collect()
    }

    /// A digest of all that was read.
    pub(crate) fn digest(&self) -> String {
        project::digest([serde_json::to_vec(&(&self.cases, &self.tokens, self.recorded_cases()))
            .expect("all keys are strings")])
    }

    /// Whether the user has given neither test cases nor dictionary tokens.
    pub(crate) fn is_empty(&self) -> bool {
        self.cases.is_empty()
            && self.tokens.is_empty()
            && self.recordings.is_empty()
            && self.recorded_earlier.is_empty()
    }

    /// Whether the program will be run on test cases, and so must also be lowered for concrete
    /// execution. Fails if an option asks for test cases that cannot be used with this program.
    ///
    /// # Errors
    /// If an option asks for test cases, and the program cannot be run on them.
    pub(crate) fn applies(
        &self,
        request: &Request,
        config: &Config,
        options: &Options,
        caller: Caller,
    ) -> Result<bool, Failure> {
        let starts_normally =
            caller == Caller::Fuzzer || caller == Caller::Startup && options.entry == "main";
        let has_commands = !self.commands.is_empty()
            || !self.recordings.is_empty()
            || !self.recorded_earlier.is_empty();
        match obstacle(request, options) {
            Some(why) => self.refuse(why).map(|()| false),
            None if caller == Caller::Fuzzer && has_commands => Err(Failure::Usage(
                "a fuzz target has no command line; give its inputs with --corpus DIR".into(),
            )),
            None if !starts_normally && (has_commands || !self.cases.is_empty()) => self
                .refuse("it starts neither at main nor at LLVMFuzzerTestOneInput")
                .map(|()| false),
            None if self.requested_by.is_some() => Ok(true),
            None => Ok(!self.is_declined && Schedule::of(config)?.has(Kind::Campaign)),
        }
    }

    /// Fails with the reason `why` if an option asks for test cases. Called when the program cannot
    /// be run on test cases.
    pub(crate) fn refuse(&self, why: &str) -> Result<(), Failure> {
        let Some(option) = self.requested_by else { return Ok(()) };
        Err(Failure::Usage(format!(
            "{option} needs runs of the program, but {why}; leave the option out"
        )))
    }

    /// The plan of the search for test cases.
    pub(crate) fn testing(
        &self,
        executable: Arc<Executable>,
        request: &Request,
        input: &Input,
        caller: Caller,
    ) -> Testing {
        let entry = match caller {
            Caller::Fuzzer => concrete_libc::Entry::FuzzTarget,
            Caller::Startup | Caller::Harness => concrete_libc::Entry::Main,
        };
        let may_allocation_fail = input.options.allocation == Allocation::MayFail;
        let libraries = input.libraries.chosen().cloned();
        let privacy = Arc::clone(&self.privacy);
        let plan = Plan {
            samples: self.cases.clone(),
            recorded: self.recorded_cases(),
            read_entry: Some(Arc::new(move |path: &Path| privacy.entry(path))),
            dictionary: self.tokens.clone(),
            ..Plan::new(
                executable,
                concrete_libc::Options {
                    entry,
                    may_allocation_fail,
                    libraries,
                    ..Default::default()
                },
            )
        };
        let max_proved_input = request.max_len.map(|bytes| bytes as usize);
        let is_coverage_wanted =
            [&request.tests.lcov, &request.tests.write_dictionary, &request.tests.write_recorded]
                .iter()
                .any(|it| it.is_some());
        Testing { plan, max_proved_input, is_coverage_wanted }
    }

    /// Whether the violations of `testing` have no error paths, although the user has not asked for test cases.
    pub(crate) fn hide_paths(&self, testing: &Testing) -> bool {
        self.requested_by.is_none() && !testing.plan.has_only_choices()
    }
}

/// Why the concrete world cannot stand for the program's environment, if there is a reason. The
/// campaign then runs only in the modelled world.
fn obstacle(request: &Request, options: &Options) -> Option<&'static str> {
    let firmware = &options.firmware;
    let has_devices = !firmware.device_memory.is_empty()
        || !firmware.handlers.is_empty()
        || firmware.volatile_inputs;
    let reasons = [
        (request.input.spec.is_some(), "--spec follows the rules of SV-COMP"),
        (request.validate_witness.is_some(), "a witness is validated"),
        (!concrete_libc::supports(options.machine), "runs are possible only for x86-64 with glibc"),
        (has_devices, "it has devices or interrupts"),
        (options.has_contracts, "contracts stand for parts of it"),
        (options.nondet_static, "its static objects start with any values"),
        (
            options.has_fast_math,
            "with -ffast-math, its floating-point operations need not follow IEEE 754",
        ),
    ];
    reasons.into_iter().find(|&(applies, _)| applies).map(|(_, why)| why)
}
