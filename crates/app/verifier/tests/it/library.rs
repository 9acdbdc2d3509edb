// SPDX-License-Identifier: Apache-2.0
//! The library interface: per-check results, cancellation, limits and concurrent runs.

use std::sync::{Arc, Barrier, Once};
use std::time::Duration;

use cfa::{Fault, Program, Property};
use cfa_c::Loaded;
use cpa_core::{CancelToken, Check, Progress, Reason, Stop, Verdict};
use verifier::{Error, Observer, Until, Verification, Verifier};

use crate::{HEADER, config, task};

const FOUR_CHECKS: &str = "int main(void) {
    int x = __VERIFIER_nondet_int(), i = 0;
    if (x == 1) reach_error();
    while (i < 3) i++;
    if (i != 3) reach_error();
    if (x == 2) { ERROR: i = 4; }
    if (i == 4) reach_error();
}";

/// Neither explicit values, BMC nor execution terminate on this program.
const DIVERGENT: &str = "int main(void) {
    for (unsigned long long x = 1;; x = x * 5 + 2) if (x == 0) reach_error();
}";

fn verify(verifier: &Verifier, text: &str, cancel: &CancelToken) -> Result<Verification, Error> {
    let (program, _) = task(&format!("{HEADER}{text}"), "main");
    let checks = Check::all(&program.checked, &Property::default_errors());
    let result = verifier.verify(&Loaded::from(&program), &checks, cancel)?;
    for check in checks {
        if let Verdict::False(cex) = result.checks[&check.id].verdict() {
            assert!(check.fails_at(&program, cex.end(&program)));
        }
    }
    Ok(result)
}

/// The first letter of each verdict, or B for a bounded proof.
fn letters(result: &Verification) -> String {
    let letter = |verdict: &Verdict| match verdict {
        Verdict::Unknown(Reason::Bounded(_)) => 'B',
        _ => verdict.to_string().remove(0),
    };
    result.checks.values().map(|outcome| letter(outcome.verdict())).collect()
}

fn verdicts(verifier: &Verifier, text: &str) -> String {
    letters(&verify(verifier, text, &CancelToken::new()).unwrap())
}

fn assert_stopped(result: Result<Verification, Error>, stop: Stop) {
    let (_, outcome) = result.unwrap().checks.pop_first().unwrap();
    assert_eq!(*outcome.verdict(), Verdict::Unknown(Reason::Stopped(stop)));
}

struct OnProgress<F>(F);

impl<F: Fn(&Progress) + Send + Sync> Observer for OnProgress<F> {
    fn progress(&self, _: &str, _: &Program, progress: &Progress) {
        self.0(progress);
    }
}

fn observed(preset: &str, callback: impl Fn(&Progress) + Send + Sync + 'static) -> Verifier {
    Verifier { observer: Arc::new(OnProgress(callback)), ..Verifier::new(config(preset, &[])) }
}

#[test]
fn every_check_is_decided() {
    for preset in ["default", "bmc", "bmc-la", "kinduction", "predicate", "value-bam"] {
        assert_eq!(verdicts(&Verifier::new(config(preset, &[])), FOUR_CHECKS), "FTFF", "{preset}");
    }
}

/// A C program with several violations, each of which is reached only by passing the earlier
/// checks, and a last check that holds.
const CHAINED: &str = "int main(void) {
    int sum = 0;
    for (int i = 0; i < 3; i++) sum += __VERIFIER_nondet_int() > 0;
    __CPROVER_assert(sum < 1, \"\");
    __CPROVER_assert(sum < 2, \"\");
    __CPROVER_assert(sum < 3, \"\");
    __CPROVER_assert(sum < 4, \"\");
}";

#[test]
fn violations_do_not_restart_the_search() {
    for preset in ["default", "bmc-sat", "kinduction", "predicate"] {
        let mut verifier = Verifier::new(config(preset, &[]));
        verifier.config.slice = false;
        let result = verify(&verifier, CHAINED, &CancelToken::new()).unwrap();
        assert_eq!(letters(&result), "FFFT", "{preset}");
        assert_eq!((result.searches.len(), result.searches[0].reached.len()), (1, 3), "{preset}");
        if preset == "bmc-sat" {
            let unrollings = result.searches[0].stages[0].statistics.get("Number of unrollings");
            assert_eq!(unrollings.unwrap().to_string(), "2");
        }
    }
}

#[test]
fn a_deterministic_execution_goes_on_after_a_violation() {
    let text = CHAINED.replace("__VERIFIER_nondet_int()", "1");
    assert_eq!(verdicts(&Verifier::new(config("execution", &[])), &text), "FFFT");
}

#[test]
fn a_proof_up_to_an_unwinding_bound_is_bounded() {
    let text = "void check(int x) { if (x < 0) reach_error(); }
        int main(void) {
          int n = __VERIFIER_nondet_int(), i = 0;
          if (n > 5 && n < 3) reach_error();
          while (i < n && i < 10) i++;
          if (i > 10) reach_error();
          check(i);
        }";
    let decide = |bound, faults: &[Fault]| {
        let mut options = cfa::Options::default();
        options.unwinding.default = Some(bound);
        options.faults.insert(Fault::UnwindingBound);
        let source = cfa::Source { name: "a.c".into(), text: format!("{HEADER}{text}") };
        let program = Arc::new(cfa_c::load(&[source], &options).unwrap());
        let faults = faults.iter().copied().collect();
        let checks =
            Check::all(&program.checked, &Property { faults, ..Property::default_errors() });
        let verifier = Verifier::new(config("bmc-sat", &[]));
        letters(&verifier.verify(&Loaded::from(&program), &checks, &CancelToken::new()).unwrap())
    };
    assert_eq!(decide(1, &[Fault::UnwindingBound]), "BTUB");
    assert_eq!(decide(10, &[Fault::UnwindingBound]), "BTUB");
    assert_eq!(decide(11, &[Fault::UnwindingBound]), "TTTT");
    // Nothing shows that the bound suffices.
    assert_eq!(decide(11, &[]), "BTB");
}

/// The standard signals for which the process has a handler, as a mask.
#[cfg(target_os = "linux")]
fn caught_signals() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigCgt:")).unwrap();
    u64::from_str_radix(mask.trim(), 16).unwrap() & 0x7fff_ffff
}

#[cfg(target_os = "linux")]
#[test]
fn stages_take_turns_without_a_signal_handler() {
    // Execution and bounded model checking come first, and do not end on this program.
    let text = "int main(void) {
        unsigned i = 0, j = 0;
        while (__VERIFIER_nondet_int()) { i++; j++; }
        if (i != j) reach_error();
    }";
    let mut verifier = Verifier::new(config("default", &[]));
    verifier.config.cores = 1;
    let before = caught_signals();
    assert_eq!(verdicts(&verifier, text), "T");
    assert_eq!((caught_signals(), before >> (libc::SIGURG - 1) & 1), (before, 0));
}

#[test]
fn a_run_can_stop_at_the_first_violation() {
    let verifier = Verifier { until: Until::FirstViolation, ..Verifier::new(config("bmc", &[])) };
    assert_eq!(verdicts(&verifier, FOUR_CHECKS).replace('F', ""), "UUU");
}

#[test]
fn an_undecided_check_does_not_hide_a_proof() {
    let text = "int main(void) {
        int x = __VERIFIER_nondet_int();
        if (x > 5 && x < 3) reach_error();
        for (int i = 0; i < x; i++) if (i == 1000) reach_error();
    }";
    assert_eq!(verdicts(&Verifier::new(config("bmc", &[])), text), "TU");
}

#[test]
fn provers_export_invariants_and_statistics() {
    let text = "int main(void) {
        int x = 0;
        while (__VERIFIER_nondet_int()) x = 1 - x;
        if (x > 1) reach_error();
    }";
    for preset in ["value", "octagon", "predicate", "kinduction"] {
        let result =
            verify(&Verifier::new(config(preset, &[])), text, &CancelToken::new()).unwrap();
        assert_eq!(result.searches[0].invariants.locations().count(), 1, "{preset}");
        assert!(result.searches[0].stages[0].statistics.get("Size of reached set").is_some());
    }
}

#[test]
fn divergent_loops_are_reported_and_can_be_cancelled() {
    for preset in ["value-nocegar", "bmc-incremental", "execution"] {
        let cancel = CancelToken::new();
        let token = cancel.clone();
        let verifier = observed(preset, move |progress| {
            if let Progress::ActiveLoops { loops } | Progress::Executed { loops, .. } = progress
                && loops.len() == 1
            {
                token.cancel();
            }
        });
        assert_stopped(verify(&verifier, DIVERGENT, &cancel), Stop::Cancelled);
    }
}

/// Tests that concurrent runs do not share a CPU limit: one run is paused while another uses up an
/// equal limit, and the paused run must still finish with a proof.
#[test]
fn concurrent_runs_have_separate_limits() {
    let limit = Duration::from_secs(1);
    let barrier = Arc::new(Barrier::new(2));
    let (gate, once) = (Arc::clone(&barrier), Once::new());
    let mut held = observed("value", move |_| {
        once.call_once(|| {
            gate.wait();
            gate.wait();
        })
    });
    let mut busy = Verifier::new(config("execution", &[]));
    (held.config.time_cpu, busy.config.time_cpu) = (Some(limit), Some(limit));
    let safe = "int main(void) { int i = 0; while (i < 3) i++; if (i != 3) reach_error(); }";
    let held = std::thread::spawn(move || verdicts(&held, safe));
    barrier.wait();
    let result = verify(&busy, DIVERGENT, &CancelToken::new());
    barrier.wait();
    assert!(result.as_ref().unwrap().cpu_time >= limit);
    assert_stopped(result, Stop::Timeout);
    assert_eq!(held.join().unwrap(), "T");
}

#[test]
fn errors_are_typed() {
    let run = |verifier| verify(&verifier, FOUR_CHECKS, &CancelToken::new());
    let contradictory = config("predicate", &[("analysis.algorithm", "CPA")]);
    assert!(matches!(run(Verifier::new(contradictory)), Err(Error::Incompatible(_))));
    assert!(matches!(run(observed("value", |_| panic!("expected"))), Err(Error::Panic)));
}

#[test]
fn k_induction_refines_its_invariants_on_a_second_core() {
    // No k suffices, and neither does one interval for each variable.
    let text = "int main(void) {
        int mode = 0, lock = 0;
        while (__VERIFIER_nondet_int()) {
            if (mode == 0) { lock = 1; mode = 1; } else { lock = 0; mode = 0; }
            while (__VERIFIER_nondet_int()) {}
        }
        if (mode == 1 && lock != 1) reach_error();
    }";
    for cores in ["1", "2"] {
        let verifier =
            Verifier::new(config("kinduction-dfInvariants", &[("analysis.cores", cores)]));
        assert_eq!(verdicts(&verifier, text), "T", "{cores}");
        assert_eq!(verdicts(&verifier, &text.replace("lock != 1", "lock == 1")), "F", "{cores}");
    }
}

#[test]
fn the_invariant_generator_ends_with_its_run() {
    // The loop needs widening at every precision, so there is always another round.
    let text = "int main(void) { unsigned s = 0;
        for (unsigned i = 0; i < 1000000000; i++) s += 2; if (s == 2000000000) reach_error(); }";
    let cancel = CancelToken::new();
    let token = cancel.clone();
    let mut verifier = observed("kinduction-dfInvariants", move |progress| {
        if matches!(progress, Progress::Unrolled { bound: 8.. }) {
            token.cancel();
        }
    });
    verifier.config.cores = 2;
    assert_stopped(verify(&verifier, text, &cancel), Stop::Cancelled);
}

#[test]
fn inputs_of_a_violation_are_repeated_on_a_similar_program() {
    let load = |condition: &str| {
        let text = format!(
            "{HEADER}int main(void) {{ int x = __VERIFIER_nondet_int(); if ({condition}) reach_error(); }}"
        );
        task(&text, "main").0
    };
    let (verifier, cancel) = (Verifier::new(config("bmc", &[])), CancelToken::new());
    let first = load("x == 1234");
    let checks = Check::all(&first.checked, &Property::default_errors());
    let result = verifier.verify(&Loaded::from(&first), &checks, &cancel).unwrap();
    let Verdict::False(run) = result.outcome.verdict() else { panic!("it is not refuted") };
    let is_repeated = |condition| {
        let other = load(condition);
        let targets = other.targets(&Property::default_errors());
        verifier.repeat(&first, run, &other, &targets, &cancel).is_some()
    };
    assert!(is_repeated("x > 1000"));
    assert!(!is_repeated("x > 2000"));
}
