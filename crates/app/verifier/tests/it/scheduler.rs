// SPDX-License-Identifier: Apache-2.0
//! The stages of a schedule: one job of abstract interpretation serves a whole run.

use std::sync::{Arc, Mutex};

use cfa::{Category, Options, Property};
use cfa_c::Loaded;
use cpa_core::{CancelToken, Check, Stop, Verdict};
use steps::Steps;
use verifier::{Observer, Until, Verification, Verifier};

use crate::{HEADER, config, load_with};

/// Records the number of each pass that ends. The floor has the number 0.
#[derive(Default)]
struct Passes(Mutex<Vec<usize>>);

impl Observer for Passes {
    fn pass_ended(&self, _: &str, passes: usize) {
        self.0.lock().unwrap().push(passes);
    }
}

/// The result and the passes of a run on one core.
fn run(text: &str, schedule: &str) -> (Verification, Vec<usize>) {
    let property = Property::of(&Category::DEFAULT);
    let options = Options { faults: property.faults.clone(), ..Options::default() };
    let program = Arc::new(load_with(&format!("{HEADER}{text}"), &options));
    let config = config("default", &[("analysis.schedule", schedule), ("analysis.cores", "1")]);
    let passes = Arc::new(Passes::default());
    let verifier = Verifier { observer: passes.clone(), ..Verifier::new(config) };
    let result = verifier.verify(
        &Loaded::from(&program),
        &Check::all(&program.checked, &property),
        &CancelToken::new(),
    );
    (result.unwrap(), passes.0.lock().unwrap().clone())
}

/// The path of a schedule in which the passes and a search that never ends take very short turns.
fn schedule(name: &str) -> String {
    let path = format!("{}/scheduler-{name}.toml", env!("CARGO_TARGET_TMPDIR"));
    let text = "stage = [
        { name = 'passes', kind = 'passes', time_slice = '1k' },
        { name = 'search', time_slice = '1k', restart_after = '1k', max_steps = '50M' },
        { name = 'fuzzer', preset = 'execution', time_slice = '1k' },
    ]";
    std::fs::write(&path, text).unwrap();
    path
}

/// A C program whose assertion holds, but which no pass of abstract interpretation proves.
const BITS: &str = "int main(void) {
    unsigned x = __VERIFIER_nondet_uint(), low = x & -x;
    if (low & (low - 1)) reach_error();
    return 100 / (x % 4 + 1);
}";

/// A C program with a division that only a pass which unrolls the loop proves safe.
const SQUARES: &str = "int main(void) {
    int sum = 0;
    for (int i = 0; i < 5; i++) sum += i * i;
    return 100 / (sum - 29 + __VERIFIER_nondet_uint() % 4);
}";

#[test]
fn no_pass_runs_after_the_one_that_proves_all_checks() {
    let (result, passes) =
        run("int main(void) { return 100 / (__VERIFIER_nondet_uint() % 4 + 1); }", "default");
    assert_eq!((result.outcome.verdict(), &passes[..]), (&Verdict::True, &[0][..]));

    // The floor knows no relations.
    let text = "int main(void) {
        unsigned low = __VERIFIER_nondet_uint() % 4, high = low + 1;
        return 100 / (high - low);
    }";
    let (result, passes) = run(text, "default");
    assert_eq!((result.outcome.verdict(), &passes[..]), (&Verdict::True, &[0, 1][..]));
}

#[test]
fn the_stage_goes_on_to_the_pass_with_the_invariants() {
    let text = "int main(void) { int i = 0; while (i < 9) i++; return 9 / i; }";
    let (result, passes) = run(text, "default");
    assert_eq!(passes, [0, 1, 2, 3]);
    assert_eq!(result.into_decisive().invariants.locations().count(), 1);
}

#[test]
fn no_pass_is_repeated_by_turns_or_searches() {
    let (result, passes) = run(BITS, &schedule("turns"));
    assert_eq!(passes, [0, 1, 2, 3, 4, 5, 6, 7, 8]);
    assert!(result.checks.values().any(|outcome| *outcome.verdict() == Verdict::True));
    assert!(matches!(result.outcome.verdict(), Verdict::Unknown(_)));
}

#[test]
fn no_pass_is_repeated_by_the_search_for_dead_code_after_a_violation() {
    let text = BITS.replace("low = x & -x;", "low = x & -x, q = 7 / x;");
    let (result, passes) = run(&text, "default");
    assert!(matches!(result.outcome.verdict(), Verdict::False(_)));
    assert!([0, 1, 2, 3, 4, 5, 6, 7, 8].starts_with(&passes), "{passes:?}");
}

#[test]
fn a_pass_that_ends_within_a_search_proves_its_checks() {
    let (result, passes) = run(SQUARES, &schedule("search"));
    assert!(passes.len() > 2, "{passes:?}");
    assert_eq!(*result.outcome.verdict(), Verdict::True);
    assert_eq!(result.into_decisive().found_by.as_deref(), Some("passes"));
}

#[test]
fn the_search_waits_until_few_checks_are_open() {
    let verdict = |most: usize| {
        let path = format!("{}/scheduler-open-{most}.toml", env!("CARGO_TARGET_TMPDIR"));
        let text = format!(
            "stage = [
                {{ name = 'search', time_slice = '1G', max_open_checks = {most} }},
                {{ name = 'passes', kind = 'passes', time_slice = '1M' }},
                {{ name = 'BMC', preset = 'bmc-sat' }},
            ]"
        );
        std::fs::write(&path, text).unwrap();
        run(BITS, &path).0.outcome.verdict().to_string()
    };
    assert_eq!(verdict(1), "TRUE");
    assert!(verdict(0).contains("too many checks are open"), "{}", verdict(0));
}

#[test]
fn a_stage_that_checks_no_budget_is_interrupted_and_ended() {
    let loaded = crate::load_module("int main(void) {}", &Options::default());
    let verifier = Verifier::new(config("default", &[("limits.steps", "500M")]));
    let taken = Arc::new(Mutex::new(Steps::ZERO));
    let counter = Arc::clone(&taken);
    let limit = verifier.suggest(&loaded, &CancelToken::new(), move |_| {
        loop {
            *counter.lock().unwrap() += Steps::mega(1);
            steps::advance(Steps::mega(1));
        }
    });
    assert_eq!(limit.unwrap(), Some(Stop::StepLimit));
    assert!((Steps::mega(500)..Steps::mega(550)).contains(&taken.lock().unwrap()));
}

#[test]
fn the_fallback_gets_the_turn_if_a_search_cannot_be_set_up() {
    let path = format!("{}/scheduler-fallback.toml", env!("CARGO_TARGET_TMPDIR"));
    let text = "stage = [
        { name = 'search', fallback = 'fuzzer', restart_after = '2G' },
        { name = 'passes', preset = 'absint' },
        { name = 'fuzzer', preset = 'execution' },
    ]";
    std::fs::write(&path, text).unwrap();
    let property = Property::of(&Category::DEFAULT);
    let options = Options { faults: property.faults.clone(), ..Options::default() };
    let divisions = "sum ^= 100 / __VERIFIER_nondet_uint();\n".repeat(11_000);
    let source = format!("{HEADER}int main(void) {{ unsigned sum = 0; {divisions} return sum; }}");
    let program = Arc::new(load_with(&source, &options));
    let config = config("default", &[("analysis.schedule", &path), ("analysis.cores", "1")]);
    let verifier = Verifier { until: Until::FirstViolation, ..Verifier::new(config) };
    let checks = Check::all(&program.checked, &property);
    let result = verifier.verify(&Loaded::from(&program), &checks, &CancelToken::new()).unwrap();
    assert!(matches!(result.outcome.verdict(), Verdict::False(_)));
    let stages = result.searches.iter().flat_map(|search| &search.stages);
    assert_eq!(Vec::from_iter(stages.map(|stage| &*stage.name)), ["fuzzer"]);
}
