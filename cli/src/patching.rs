// SPDX-License-Identifier: Apache-2.0
//! The command `cpa-loopabs`: reports which strategies apply to the loops of a program, and writes
//! abstracted programs and patches. Everything that it writes has passed `validation`.

mod args;
mod clock;
mod guesses;
mod job;
mod program;
mod search;
mod validation;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::ExitCode;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex, OnceLock};
use std::thread;
use std::time::Duration;

use c_load::Failure;
use file_io::{Kind, console, shown};
use loopabs::Report;
use plain_text::{one_line, readable, to_os};
use session::Limits;
use steps::Steps;
use verifier::Config;
use verifier::resources::stack_size;

use self::args::LoopArgs;
use self::clock::{Clock, EXIT_INCOMPLETE, Progress, exit, print};
use self::job::{Job, is_named, relative_paths};
use self::validation::Destination;
use crate::{gcc_spellings, process};

/// The value of the option `loopabs.steps`. Only an abstraction can be emitted, so each is tried for long.
const PHASE_STEPS: Steps = Steps::giga(30);

/// How often the watchdog looks at the time limit.
const TICK: Duration = Duration::from_millis(20);

/// Runs `cpa-loopabs` with arguments in [lossless text](plain_text), the first of which is the name
/// of the program. Once they are accepted, this function ends the process instead of returning.
pub fn main(arguments: impl Iterator<Item = String>) -> ExitCode {
    process::bound_reservations();
    crate::crash::report_fatal_signals();
    let args = match crate::args::parse::<LoopArgs>(gcc_spellings::respell(arguments.map(to_os))) {
        Ok(args) => args,
        Err(error) => {
            let code = u8::from(error.use_stderr());
            // Nothing sensible can be done if the terminal is gone.
            let _ = error.print();
            return ExitCode::from(code);
        }
    };
    if let Some(text) = args.description.text::<LoopArgs>() {
        return u8::from(crate::output::print(text.trim_end()).is_err()).into();
    }
    exit(supervise(args))
}

/// Runs the job on a thread with a large stack, and acts as its watchdog. Returns the exit code.
fn supervise(mut args: LoopArgs) -> Result<i32, Failure> {
    let config = Config { loop_steps: PHASE_STEPS, ..args.analysis("bmc")? };
    let clock = Arc::new(Clock {
        limits: Limits::new(&config),
        is_checked: args.check,
        progress: Mutex::new(Progress::Loading),
        outputs: OnceLock::new(),
    });
    c_load::expand_task(&mut args.programs, &mut args.input)?;
    let (sender, receiver) = mpsc::channel();
    let shared = Arc::clone(&clock);
    // The result is sent before the job is dropped, which takes time for a large program.
    let work = move || match Job::new(&args, config, &shared) {
        Ok(job) => _ = sender.send(job.run()),
        Err(failure) => _ = sender.send(Err(failure)),
    };
    let worker = thread::Builder::new().name("loops".into()).stack_size(stack_size(1));
    worker.spawn(work).map_err(verifier::Error::Thread)?;
    loop {
        match receiver.recv_timeout(TICK) {
            Ok(is_complete) => {
                let is_complete = is_complete?;
                clock.remove_stale()?;
                return Ok(if is_complete { 0 } else { EXIT_INCOMPLETE });
            }
            Err(RecvTimeoutError::Timeout) if clock.limits.has_time(Duration::ZERO) => {}
            Err(RecvTimeoutError::Timeout) => clock.expire(),
            Err(RecvTimeoutError::Disconnected) => {
                console::say("Error: internal error. Please report this bug in cpa-loopabs.");
                return Ok(3);
            }
        }
    }
}

impl Job<'_> {
    /// Returns false if no abstraction leads to a proof.
    fn run(&self) -> Result<bool, Failure> {
        let args = self.args;
        let reports: Vec<Report> = self
            .loops
            .reports(&self.program)
            .into_iter()
            .filter(|report| self.is_wanted(report))
            .collect();
        if let Some(missing) =
            args.loops.iter().find(|name| !reports.iter().any(|report| is_named(report, name)))
        {
            Err(format!("--loops {}: no loop statement begins there", one_line(missing)))?;
        }
        print(&format!("Target: {}", self.program.machine.properties().join(", ")))?;
        print(&format!("Abstractions are valid for these checks only: {}", self.checks()))?;
        self.assumptions().iter().try_for_each(|line| print(line))?;
        self.input.notes().iter().try_for_each(|note| print(&format!("Note: {note}")))?;
        if !args.quiet {
            for report in &reports {
                let mut report = report.clone();
                report.refused.retain(|(strategy, _)| self.wanted.contains(strategy));
                print(&report.to_string())?;
            }
            if reports.is_empty() {
                print("There is no loop statement that repeats.")?;
            }
        }
        if let Some(folder) = &args.emit_patches {
            self.patches(folder, &reports)?;
        }
        args.emit_program.as_ref().map_or(Ok(true), |file| self.program(file, &reports))
    }

    fn patches(&self, folder: &Path, reports: &[Report]) -> Result<(), Failure> {
        let wanted = &self.wanted;
        let (root, paths) = relative_paths(&self.input)?;
        let mut names = BTreeSet::new();
        let mut notes = BTreeMap::<String, Vec<String>>::new();
        for Report { site, location, applicable, .. } in reports {
            let file = self.program.loop_sites.sites[*site].span.file as usize;
            let base = readable(&paths[file]).replace('/', "-");
            for (strategy, _) in applicable.iter().filter(|(strategy, _)| wanted.contains(strategy))
            {
                let emitted = match self.emit(
                    &self.loops,
                    file,
                    &[(*site, *strategy)].into(),
                    Destination::InPlace,
                ) {
                    Ok(emitted) => emitted,
                    Err(reason) => {
                        print(&format!("no patch for {location} {strategy}: {reason}"))?;
                        continue;
                    }
                };
                let mut name = format!("{base}.{}.{}.patch", location.line, strategy.name());
                if !names.insert(name.clone()) {
                    name = format!(
                        "{base}.{}-{}.{}.patch",
                        location.line,
                        location.column,
                        strategy.name()
                    );
                    names.insert(name.clone());
                }
                let patch = self.patch(file, &paths[file], &emitted.text)?;
                self.clock.write(&folder.join(&name), Kind::Listed, &patch)?;
                for note in emitted.notes {
                    notes.entry(note).or_default().push(name.clone());
                }
            }
        }
        print(&format!("{} patches in {}", names.len(), shown(folder)))?;
        for (note, patches) in notes {
            print(&format!("{}: {note}", patches.join(", ")))?;
        }
        print(&format!("Apply one with `patch -p1` in {}", shown(root)))?;
        print("For several loops of a file in one patch, use --loops and --emit-program FILE.patch")
    }
}
