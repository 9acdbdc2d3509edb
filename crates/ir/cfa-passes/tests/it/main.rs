// SPDX-License-Identifier: Apache-2.0
//! Tests of single passes: `passes/NAME.diff` is what the pass `NAME` changes in the dump of
//! `passes/NAME.c`. `UPDATE_EXPECT=1` rewrites these files.
//!
//! A line `// options: WORDS` in a program names the faults that are checked, a target triple, and the
//! settings in [`apply`]. With `// function: NAME`, only that function is compared.

use std::fs;
use std::path::Path;
use std::process::ExitCode;

use cfa::firmware::Handler;
use cfa::{Fault, MachineModel, Options, Source};
use cfa_passes::Dump;
use expect_test::expect_file;
use indexmap::IndexSet;
use libtest_mimic::{Arguments, Failed, Trial};
use similar::TextDiff;

/// Has one test for each pass of the pipeline, so that a pass without a program fails.
fn main() -> ExitCode {
    let passes = dumps("int main(void) {}").into_iter().skip(1).map(|dump| dump.after);
    let trials = passes.map(|pass| Trial::test(pass, move || check(pass)));
    libtest_mimic::run(&Arguments::from_args(), trials.collect()).exit_code()
}

fn check(pass: &str) -> Result<(), Failed> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/it/passes/{pass}.c"));
    let text = fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()))?;
    let dumps = dumps(&text);
    let at = dumps.iter().position(|dump| dump.after == pass).expect("each pass runs");
    let function = text.lines().find_map(|line| line.strip_prefix("// function: "));
    let [before, after] = &[&dumps[at - 1], &dumps[at]].map(|dump| match function {
        Some(name) => edges_of(&dump.text, name),
        None => dump.text.clone(),
    });
    if before == after {
        return Err(format!("the pass changes nothing in\n{before}").into());
    }
    let mut changes = String::new();
    for hunk in TextDiff::from_lines(before, after).unified_diff().context_radius(2).iter_hunks() {
        changes += "@@\n";
        changes.extend(hunk.iter_changes().map(|line| format!("{}{line}", line.tag())));
    }
    expect_file![path.with_extension("diff")].assert_eq(&renumber_nodes(&changes));
    Ok(())
}

/// The lines of one function in a dump.
fn edges_of(dump: &str, function: &str) -> String {
    let heading = format!("{function}:");
    let lines = dump.split_inclusive('\n').skip_while(|line| !line.starts_with(&heading));
    lines.skip(1).take_while(|line| line.starts_with(' ')).collect()
}

/// Numbers the nodes in the order of their appearance, so that changes to other code have no effect.
fn renumber_nodes(text: &str) -> String {
    const SEPARATORS: [char; 3] = [' ', ':', '\n'];
    let mut nodes = IndexSet::new();
    let renumber = |piece: &str| {
        let word = piece.trim_end_matches(SEPARATORS);
        match word.strip_prefix('n').map(str::parse::<u32>) {
            Some(Ok(node)) => format!("n{}{}", nodes.insert_full(node).0, &piece[word.len()..]),
            _ => piece.to_owned(),
        }
    };
    text.split_inclusive(SEPARATORS).map(renumber).collect()
}

fn dumps(text: &str) -> Vec<Dump> {
    let mut options = Options { machine: MachineModel::ILP32, ..Options::default() };
    let lines = text.lines().filter_map(|line| line.strip_prefix("// options:"));
    lines.flat_map(str::split_whitespace).for_each(|word| apply(&mut options, word));
    let sources = [Source { name: "t.c".into(), text: text.into() }];
    let lowered =
        cfa_c::before_passes(&sources, &options).unwrap_or_else(|error| panic!("{error}"));
    lowered.dump_passes().expect("the front end has put the externals in memory")
}

fn apply(options: &mut Options, word: &str) {
    if let Some(&fault) = Fault::ALL.iter().find(|fault| fault.name() == word) {
        options.faults.insert(fault);
        return;
    }
    match word {
        "frames" => (options.has_contracts, options.has_frames) = (true, true),
        "harness" => options.entry = word.into(),
        "competition" => options.undefined_functions = cfa::UndefinedFunctions::Competition,
        "fast-math" => options.has_fast_math = true,
        "big-endian" => options.machine.big_endian = true,
        "device" => options.firmware.device_memory.push(0x4000..=0x4fff),
        "interrupt" => {
            options.firmware.handlers.push(Handler { name: "handler".into(), ..Handler::default() })
        }
        _ => {
            options.machine =
                MachineModel::named(word).unwrap_or_else(|| panic!("unknown option {word}"))
        }
    }
}
