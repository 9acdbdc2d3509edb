// SPDX-License-Identifier: Apache-2.0
//! `--write-fuzz-targets`: a target for libFuzzer, with a corpus, for each function whose calls have been varied.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::Path;

use file_io::Outputs;
use plain_text::encode;
use test_case::{Form, TestCase};

/// The names of the target and of its corpus in the folder of a function.
const TARGET: &str = "target.c";
const CORPUS: &str = "corpus";

/// A test case, with the positions of the inputs of one of its calls.
type VariedCall<'c> = (&'c TestCase, Vec<usize>);

/// Writes a folder into `parent` for each function that the test cases of a `corpus` vary. Returns their number.
pub(super) fn write(
    outputs: &Outputs,
    parent: &Path,
    corpus: &[TestCase],
) -> Result<usize, file_io::Error> {
    let mut by_function = BTreeMap::<&str, Vec<VariedCall<'_>>>::new();
    for (case, scenario) in corpus.iter().filter_map(|it| Some((it, it.scenario.as_ref()?))) {
        // A target has no files, and cannot tell that a buffer without a size is just too small.
        let may_overflow = scenario.objects.iter().any(|it| it.is_buffer && !it.is_measured);
        let calls =
            scenario.varied_calls().into_iter().filter(|_| case.files.is_empty() && !may_overflow);
        calls.for_each(|(function, inputs)| {
            by_function.entry(function).or_default().push((case, inputs))
        });
    }
    for (function, calls) in &by_function {
        outputs
            .write_tree(&parent.join(function), &|folder| write_target(folder, function, calls))?;
    }
    Ok(by_function.len())
}

/// Writes the target for a `function`. Of its `calls`, it makes the one that admits most, and goes on longest.
fn write_target(folder: &Path, function: &str, calls: &[VariedCall<'_>]) -> io::Result<()> {
    let shape = |(case, inputs): &VariedCall<'_>| {
        let forms = Vec::from_iter(case.inputs().map(|it| &it.form));
        let is_free = |form: &Form| matches!(form, Form::Bytes { least: 0, most, .. } if *most > 0);
        Vec::from_iter(
            inputs.iter().map(|&at| (matches!(forms[at], Form::Bytes { .. }), is_free(forms[at]))),
        )
    };
    let merit = |call: &&VariedCall<'_>| {
        let scenario = call.0.scenario.as_ref();
        let callees = scenario.map(|it| {
            BTreeSet::from_iter(it.steps[it.set_up..].iter().filter_map(|it| it.callee())).len()
        });
        let free = shape(call).iter().filter(|it| it.1).count();
        (
            scenario.map(|it| !it.calls_test),
            free,
            call.1.first() == Some(&0),
            callees,
            Reverse(scenario.map(|it| it.steps.len())),
        )
    };
    let Some(best @ (case, inputs)) = calls.iter().max_by_key(merit) else { return Ok(()) };
    // The other calls get the values of the test.
    let original = TestCase {
        passed: case.inputs().map(|it| it.original.clone()).collect(),
        ..TestCase::clone(case)
    };
    let text = format!(
        "/* A fuzz target for {function}, written by cpa-verify from a unit test. Build it like that test,\n   \
         with -fsanitize=fuzzer,address,undefined. */\n\n{}",
        original.fuzz_target(inputs).unwrap_or_default()
    );
    create(&folder.join(TARGET), &encode(&text))?;
    fs::create_dir(folder.join(CORPUS))?;
    let kinds = |call: &VariedCall<'_>| Vec::from_iter(shape(call).into_iter().map(|it| it.0));
    let data = calls
        .iter()
        .filter(|it| kinds(it) == kinds(best))
        .map(|(case, inputs)| case.fuzzer_data(inputs));
    for data in BTreeSet::from_iter(data) {
        create(&folder.join(CORPUS).join(&project::digest([&data])[..40]), &data)?;
    }
    Ok(())
}

fn create(path: &Path, contents: &[u8]) -> io::Result<()> {
    file_io::replace_own_file(path, contents).map_err(|it| io::Error::other(String::from(it)))
}
