// SPDX-License-Identifier: Apache-2.0
//! Runs all proofs of a project in one command.
//!
//! The command is `cpa-verify --project`.
//!
//! Each proof is a process of its own, so that none can stop the others. This crate knows the verifier
//! only by its command line and its results in SARIF.
//!
//! ```
//! use clap::Parser;
//!
//! let args = project::Args::try_parse_from(["cpa-verify", "--project", "absent.toml"]).unwrap();
//! assert!(project::run(&args, "cpa-verify".as_ref()).unwrap_err().contains("absent.toml"));
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `file`, `discovery` | the project file, and the arguments of each proof |
//! | `starter_kit`, `cbmc_options` | the arguments for a Makefile of the CBMC starter kit, and for the options in it |
//! | `make`, `litani` | running that Makefile and its jobs |
//! | `runner`, `description`, `interruption` | running one proof; what the verifier tells about it beforehand; signals |
//! | `pool`, `change`, `budget` | running many; comparing them with a revision; their shared time limit |
//! | `claim`, `cover` | what a change means for one program; whether others have checked that |
//! | `cache`, `snapshot`, `relocation` | stored results; whether files have changed; moved code |
//! | `slurm` | array jobs |
//! | `outcome`, `acceptance`, `accounting` | what a result says; the findings that are known already; the changed lines that no proof has seen |
//! | `answer`, `reports`, `index`, `sarif`, `coverage` | the answer about a change; the table and JUnit; the HTML index; SARIF; LCOV |

mod acceptance;
mod accounting;
mod answer;
mod budget;
mod cache;
mod cbmc_options;
mod change;
mod claim;
mod cover;
mod coverage;
mod description;
mod discovery;
mod file;
mod index;
mod interruption;
mod litani;
mod make;
mod outcome;
mod pool;
mod relocation;
mod reports;
mod runner;
mod sarif;
mod slurm;
mod snapshot;
mod starter_kit;

use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};

use baseline::{BaselineFile, Revision, Strictness};
use bytesize::ByteSize;
use cluster::Shard;
use file_io::Outputs;
use file_io::console::{print, say};
use rayon::iter::{IntoParallelIterator, ParallelIterator};
use report::{EXIT_INCOMPLETE, EXIT_OPEN, EXIT_VIOLATED};

use crate::acceptance::Acceptance;
use crate::accounting::Account;
pub use crate::budget::{Allowance, Share};
pub use crate::cache::{Cache, DEFAULT_CACHE_LIMIT, default_cache, digest};
use crate::change::Compared;
use crate::claim::Estimates;
pub use crate::claim::{Claim, Profile};
pub use crate::description::{Body, Dependencies, Description, Layout};
pub use crate::file::FORMAT;
use crate::file::{Project, Proof};
pub use crate::interruption::{Interruption, was_killed};
pub use crate::litani::{LITANI_OPTION, run_litani_job};
use crate::outcome::{Outcome, Verdict};
use crate::pool::Pool;
pub use crate::runner::first_error;
use crate::runner::{NOT_RUN, Runner};
pub use crate::sarif::SARIF_LOG;
pub use crate::snapshot::{Digests, has_hidden_input};

/// The name of the project file that `cpa-verify` looks for if it is given no program.
pub const FILE_NAME: &str = "cpa.toml";

/// Runs the proofs of a project file in parallel.
///
/// Exit codes: 0 if all are proved or their findings are in the baseline; otherwise 2 if a proof cannot
/// be run, 10 if a check is violated, 20 if one is open, or 30 if a comparison is incomplete.
/// 1 for wrong arguments or a wrong project file. After SIGINT
/// or SIGTERM the results so far are written, and the code is 130 or 143.
#[derive(clap::Parser, Debug)]
#[command(name = "cpa-verify", max_term_width = 100)]
pub struct Args {
    /// The project file, or a directory with proofs of the CBMC starter kit.
    #[arg(long, value_name = "PATH")]
    project: PathBuf,
    /// The proofs to run, by name or by a pattern with `*`; by default all.
    #[arg(value_name = "PROOF")]
    names: Vec<glob::Pattern>,
    /// The CPU time limit of each proof that has none of its own, such as 20s. With --since, that of all together.
    #[arg(long, value_name = "TIME")]
    timelimit: Option<String>,
    /// The number of proofs that run at once; one per core by default.
    #[arg(long, short, value_name = "N")]
    jobs: Option<NonZeroUsize>,
    /// The number of cores for all proofs together. Those that remain beside --jobs are shared among the proofs.
    #[arg(long, value_name = "N")]
    cores: Option<NonZeroUsize>,
    /// Run only each N-th of the selected proofs, starting with the K-th.
    #[arg(long, value_name = "K/N")]
    shard: Option<Shard>,
    /// A directory in which results are kept and found again. It may be shared.
    #[arg(long, value_name = "DIR")]
    cache: Option<PathBuf>,
    /// The size beyond which the entries of the cache that were used longest ago are removed.
    #[arg(long, value_name = "SIZE", default_value = DEFAULT_CACHE_LIMIT)]
    cache_limit: ByteSize,
    /// With --since, keep nothing in the directory of git.
    #[arg(long, conflicts_with = "cache")]
    no_cache: bool,
    /// Write junit.xml, results.sarif, coverage.info, index.html and a report of each proof to a directory.
    #[arg(long, value_name = "DIR")]
    output_path: Option<PathBuf>,
    /// Fail only on a violation that this file does not list, or a proof that it has and the run has lost.
    #[arg(long, value_name = "FILE")]
    baseline: Option<PathBuf>,
    /// Write the open and violated checks to a file, and accept them. Its entries for other proofs stay.
    #[arg(long, value_name = "FILE", conflicts_with = "baseline")]
    write_baseline: Option<PathBuf>,
    /// Fail only on evidence that the change since a git revision has broken something.
    #[arg(long, value_name = "REVISION", conflicts_with_all = ["baseline", "write_baseline", "slurm"])]
    since: Option<String>,
    /// With --since or --baseline, fail on each open check and each assumption that is new or worse.
    #[arg(long)]
    strict: bool,
    /// With --since, list all that is new or worse, and the old violations.
    #[arg(long, requires = "since")]
    list_open: bool,
    /// Write the results of all proofs to one SARIF file.
    #[arg(long, value_name = "FILE")]
    write_sarif: Option<PathBuf>,
    /// In a job of GitHub Actions, annotate the lines of the findings and add the result to the job's summary.
    #[arg(long)]
    github: bool,
    /// Submit the proofs to SLURM as an array of N shards, which fill the cache. Submitting again resumes.
    #[arg(long, value_name = "N", requires = "cache")]
    #[arg(conflicts_with_all = ["shard", "baseline", "write_baseline", "list"])]
    slurm: Option<NonZeroUsize>,
    /// A further option of sbatch, such as --partition=long; may be repeated.
    #[arg(long, value_name = "OPTION", allow_hyphen_values = true, requires = "slurm")]
    sbatch: Vec<String>,
    /// Print the command of each selected proof, and exit.
    #[arg(long)]
    list: bool,
}

impl Args {
    /// Whether all proofs are to be run.
    pub fn names_no_proof(&self) -> bool {
        self.names.is_empty()
    }

    /// Whether the run answers for all lines of a change, which takes all proofs of a project file.
    fn accounts_for_change(&self) -> bool {
        self.since.is_some()
            && self.names_no_proof()
            && self.shard.is_none()
            && self.project.is_file()
    }

    /// The options that make the verifier compare a proof with the revision of `--since`, if there is one.
    fn comparison(&self) -> Vec<String> {
        let Some(revision) = &self.since else { return Vec::new() };
        let mut options =
            vec![format!("--since={revision}"), format!("--cache-limit={}", self.cache_limit.0)];
        options.extend(self.accounts_for_change().then(|| "--in-project".into()));
        options.extend(self.strict.then(|| "--strict".into()));
        options.extend(self.list_open.then(|| "--list-open".into()));
        options.extend(self.no_cache.then(|| "--no-cache".into()));
        options
    }
}

/// Runs the selected proofs with a `verifier`, prints the table, and returns the exit code.
///
/// # Errors
/// One message with its place if the project file or the baseline is wrong, a name selects no proof,
/// or a result cannot be written.
pub fn run(args: &Args, verifier: &Path) -> Result<u8, String> {
    let Project { proofs: all, excluded } = file::read(&args.project, verifier)?;
    let cache = args.cache.as_ref().map(|it| Cache::open(it, verifier)).transpose()?;
    let cache = cache.as_ref();
    let interruption = &Interruption::watch()?;
    let (writes_reports, digests) = (args.output_path.is_some(), Default::default());
    // Each proof reports a wrong revision.
    let revision = args.since.as_ref().and_then(|name| Revision::new(name).ok());
    let old_proofs = revision.as_ref().map(|it| old_proofs(it, args, verifier)).unwrap_or_default();
    let comparison = args.comparison();
    let runner =
        Runner { verifier, cache, writes_reports, comparison, old_proofs, interruption, digests };
    let selected = select(&all, args)?.into_par_iter();
    let mut proofs: Vec<_> = selected.map(|proof| complete(proof, args, &runner)).collect();
    if !args.accounts_for_change() {
        share_cores(&mut proofs, args);
    }
    starter_kit::refuse_conflicts(&mut proofs, verifier);
    if let Some(code) = interruption.exit_code().filter(|_| args.slurm.is_some() || args.list) {
        return Ok(code);
    }
    if let Some(parts) = args.slurm {
        return print(&slurm::submit(&proofs, parts.get(), args)?).map(|()| 0);
    }
    if args.list {
        let line = |proof: &Proof| {
            let words = shlex::try_join(proof.arguments.iter().map(String::as_str));
            let text = proof.problem.clone().or(words.ok()).unwrap_or_default();
            format!("{}: {text}\n", proof.name)
        };
        return print(&String::from_iter(proofs.iter().map(line))).map(|()| 0);
    }
    let outputs = plan_outputs(args, &proofs)?;
    let mut baseline = match (&args.baseline, &args.write_baseline) {
        (Some(path), _) => BaselineFile::read(path)?,
        // It is written anew if it is missing or damaged.
        (None, Some(path)) => BaselineFile::read(path).unwrap_or_default(),
        (None, None) => BaselineFile::default(),
    };
    if let Some(revision) = &args.since {
        say(&format!(
            "Comparing with {revision}, which is verified first unless it is in the cache."
        ));
    }
    let pool = Pool::new(args.jobs.or(args.cores))?;
    let compared = if args.accounts_for_change() {
        let estimates = revision.as_ref().and_then(|it| estimates(it, args, verifier));
        change::compare(
            &proofs,
            &runner,
            &pool,
            args.cores.map(NonZeroUsize::get),
            estimates.as_ref(),
        )
    } else {
        Compared { outcomes: run_all(&proofs, &runner, &pool), ..Compared::default() }
    };
    let outcomes = &compared.outcomes;
    drop(pool);
    cache.inspect(|cache| cache.prune(args.cache_limit.0));
    // The checks that a signal has left open are no findings to accept.
    let new_baseline = args.write_baseline.as_ref().filter(|_| interruption.exit_code().is_none());
    if new_baseline.is_some() {
        baseline = acceptance::updated(baseline, outcomes, &all);
    }
    let has_baseline = args.baseline.is_some() || args.write_baseline.is_some();
    let strictness = if args.strict { Strictness::Strict } else { Strictness::Evidence };
    let acceptance = Acceptance::new(has_baseline.then_some(&baseline), strictness, outcomes);
    let account = revision
        .filter(|_| args.accounts_for_change())
        .map(|revision| {
            Account::new(&revision, file::directory(&args.project), &excluded, outcomes)
        })
        .unwrap_or_default();
    let text = match &args.since {
        Some(revision) => answer::text(revision, &compared, &account),
        None => reports::table(outcomes, &acceptance, all.len()),
    };
    print(&text)?;
    if args.github {
        report::github::publish(&sarif::unaccepted(outcomes, &acceptance), &text)?;
    }
    if let Some(path) = &args.write_sarif {
        outputs.write(path, SARIF_LOG, sarif::log(outcomes).to_string().as_bytes())?;
    }
    if let Some(path) = new_baseline {
        outputs.write(
            path,
            BaselineFile::OF_PROJECT,
            &plain_text::encode(&baseline.to_string()),
        )?;
    }
    if let Some(directory) = &args.output_path {
        reports::write_all(&outputs, directory, outcomes, &acceptance)?;
    }
    outputs.remove_stale(&[])?;
    if let Some(code) = interruption.exit_code() {
        return Ok(code);
    }
    let of_account = (!account.unchecked.is_empty()).then_some(Verdict::Incomplete);
    Ok(match outcomes.iter().map(|it| acceptance.judge(it)).chain(of_account).max() {
        None | Some(Verdict::Proved) => 0,
        Some(Verdict::Incomplete) => EXIT_INCOMPLETE,
        Some(Verdict::Open) => EXIT_OPEN,
        Some(Verdict::Violated) => EXIT_VIOLATED,
        Some(Verdict::Error) => 2,
    })
}

/// The estimates from the cache that the verifiers use. A strict comparison spares no program, and needs none.
fn estimates(revision: &Revision, args: &Args, verifier: &Path) -> Option<Estimates> {
    let directory =
        args.cache.clone().or_else(|| default_cache().ok().filter(|it| !it.is_symlink()));
    let directory = directory.filter(|_| !args.strict && !args.no_cache)?;
    Some(Estimates::new(revision, Cache::open(&directory, verifier).ok()?))
}

/// Checks the places of all outputs.
fn plan_outputs(args: &Args, proofs: &[Proof]) -> Result<Outputs, String> {
    let sources = proofs.iter().flat_map(|proof| {
        proof.arguments.iter().map(|argument| proof.directory.join(plain_text::to_path(argument)))
    });
    let mut outputs =
        Outputs::new(sources.chain([args.project.clone()]).chain(args.baseline.clone()));
    if let Some(directory) = &args.output_path {
        reports::plan(&mut outputs, directory, proofs)?;
    }
    args.write_sarif.iter().try_for_each(|path| outputs.plan(path, SARIF_LOG))?;
    args.write_baseline
        .iter()
        .try_for_each(|path| outputs.plan_stored(path, BaselineFile::OF_PROJECT))?;
    Ok(outputs)
}

/// The proofs of the `revision`, if it has a valid project file that differs from the current one.
fn old_proofs(revision: &Revision, args: &Args, verifier: &Path) -> Vec<Proof> {
    let text = revision.old_text(&args.project);
    text.and_then(|text| file::parse(&text, &args.project, verifier).ok())
        .unwrap_or_default()
        .proofs
}

fn select<'p>(all: &'p [Proof], args: &Args) -> Result<Vec<&'p Proof>, String> {
    let is_unused = |name: &&glob::Pattern| !all.iter().any(|proof| name.matches(&proof.name));
    if let Some(name) = args.names.iter().find(is_unused) {
        return Err(format!("{}: no proof is named '{name}'; see --list", args.project.display()));
    }
    let named = all.iter().filter(|proof| {
        args.names.is_empty() || args.names.iter().any(|name| name.matches(&proof.name))
    });
    Ok(args.shard.unwrap_or(Shard::ALL).select(named).collect())
}

/// A proof with the settings of its Makefile and of the command line.
fn complete(proof: &Proof, args: &Args, runner: &Runner<'_>) -> Proof {
    let mut proof = proof.clone();
    if runner.interruption.exit_code().is_some() {
        proof.problem = Some(NOT_RUN.into());
    } else if proof.has_makefile
        && let Err(message) = starter_kit::import(&mut proof, runner.verifier, runner.cache)
    {
        proof.problem = Some(format!("{}: {message}", proof.place));
    }
    if args.since.is_some() && args.timelimit.is_some() {
        proof.arguments.retain(|it| !it.starts_with("--timelimit="));
    }
    if !proof.arguments.iter().any(|it| it.starts_with("--timelimit")) {
        proof.arguments.extend(args.timelimit.iter().map(|limit| format!("--timelimit={limit}")));
    }
    proof
}

/// Divides the cores of `--cores` among the proofs that run at once.
fn share_cores(proofs: &mut [Proof], args: &Args) {
    let Some(cores) = args.cores else { return };
    let at_once = args.jobs.unwrap_or(cores).get().min(proofs.len()).max(1);
    for proof in proofs.iter_mut().filter(|proof| proof.option("--cores").is_none()) {
        proof.arguments.push(format!("--cores={}", (cores.get() / at_once).max(1)));
    }
}

fn run_all<'p>(proofs: &'p [Proof], runner: &Runner<'_>, pool: &Pool) -> Vec<Outcome<'p>> {
    let run = |proof: &'p Proof| {
        let outcome = runner.run(proof);
        if outcome.time.is_some()
            && runner.comparison.is_empty()
            && runner.interruption.exit_code().is_none()
        {
            pool.say(&format!("{}: {}", proof.name, outcome.verdict().name()));
        }
        outcome
    };
    let mut outcomes = pool.map(proofs.iter().collect(), |proof| &proof.name, run);
    outcomes.sort_by_key(|outcome| &outcome.proof.name);
    outcomes
}
