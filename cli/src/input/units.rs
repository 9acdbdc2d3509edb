// SPDX-License-Identifier: Apache-2.0
//! The translation units of a program, each with its compiler options.

use std::path::{Path, PathBuf};

use super::{Remarks, database, flags, read};
use crate::args::{InputArgs, Preprocess};
use crate::compiler::Compiler;

/// The comment after `#include "FILE"` by which a harness takes the place of that file.
pub(crate) const REPLACES: &str = "/* cpa-verify: replaces this file */";

/// A source file and how it is compiled.
#[derive(Clone)]
pub(crate) struct Unit {
    pub(crate) path: PathBuf,
    pub(crate) compiler: Compiler,
}

/// At least one unit; all agree on `-fwrapv`. The command line overrides a database.
pub(super) fn select(
    paths: &[PathBuf],
    args: &InputArgs,
    remarks: &mut Remarks,
) -> Result<Vec<Unit>, String> {
    let plain = |path: &PathBuf| Unit { path: path.clone(), compiler: Compiler::default() };
    let mut units = match &args.compile_commands {
        Some(path) => database::units(path, paths, &args.ignore_flag, remarks)?,
        None => paths.iter().map(plain).collect(),
    };
    replace_included(&mut units);
    let groups = [
        ("m", &args.machine_flags),
        ("f", &args.flags),
        ("O", &args.optimisation),
        ("W", &args.warnings),
    ];
    let given = groups
        .iter()
        .flat_map(|(letter, values)| values.iter().map(move |it| format!("-{letter}{it}")));
    let given = Vec::from_iter(given);
    remarks.assumptions.extend(flags::about_optimisation(&given));
    for Unit { compiler, .. } in &mut units {
        compiler.executable = args.cc.clone().or(compiler.executable.take());
        compiler.standard = args.std.clone().or(compiler.standard.take());
        compiler.preprocessor.extend_from_slice(&args.preprocessor.0);
        flags::interpret(compiler, &given, Path::new("")).map_err(|flag| {
            format!("{flag} is not supported and may change the meaning of the program")
        })?;
    }
    let first = units.first().ok_or("there is no input file")?;
    if let Some(other) = units.iter().find(|unit| unit.compiler.wrapv != first.compiler.wrapv) {
        let [ours, theirs] =
            [first, other].map(|it| if it.compiler.wrapv { "-fwrapv" } else { "-fno-wrapv" });
        let (one, other) = (first.path.display(), other.path.display());
        return Err(format!(
            "{one} is compiled with {ours} but {other} with {theirs}; pass one of the two to \
             apply it to all files"
        ));
    }
    Ok(units)
}

/// Gives each harness that includes a unit with [`REPLACES`] the position and the options of that
/// unit.
fn replace_included(units: &mut Vec<Unit>) {
    let included = |path: &Path| {
        let text = read(path).ok()?;
        let line = text.split_once(REPLACES)?.0.lines().next_back()?;
        path.with_file_name(line.split('"').nth(1)?).canonicalize().ok()
    };
    if units.len() == 1 {
        return;
    }
    for harness in Vec::from_iter(units.iter().map(|unit| unit.path.clone())) {
        let Some(file) = included(&harness) else { continue };
        let is_replaced = |unit: &Unit| {
            unit.path != harness && unit.path.canonicalize().is_ok_and(|path| path == file)
        };
        if units.iter().any(is_replaced) {
            units.retain(|unit| unit.path != harness);
            let replaced = units.iter_mut().filter(|unit| is_replaced(unit));
            replaced.for_each(|unit| unit.path = harness.clone());
        }
    }
}

/// The text of a unit.
pub(super) struct Text {
    pub(super) text: String,
    /// Whether it is read through the preprocessor.
    pub(super) is_preprocessed: bool,
}

/// Replaces the texts that need it by the output of the preprocessor, in parallel.
pub(super) fn preprocess(units: &[Unit], texts: &mut [Text], cores: u32) -> Result<(), String> {
    let outputs = c_syntax::parallel::map(cores, units.len(), |index| {
        let Unit { path, compiler } = &units[index];
        texts[index].is_preprocessed.then(|| compiler.preprocess(path))
    });
    for (text, output) in texts.iter_mut().zip(outputs) {
        if let Some(output) = output {
            text.text = c_syntax::expand_embedded_data(output?);
        }
    }
    Ok(())
}

impl Unit {
    /// The text of the file.
    pub(super) fn read(&self, when: Preprocess) -> Result<Text, String> {
        let text = c_syntax::expand_embedded_data(read(&self.path)?);
        let has_options = !self.compiler.preprocessor.is_empty()
            && self.path.extension().is_none_or(|ending| ending != "i");
        let is_preprocessed = match when {
            Preprocess::Auto => has_options || c_syntax::needs_preprocessor(&text),
            Preprocess::Always => true,
            Preprocess::Never if has_options => {
                return Err("options such as -I and -D contradict --preprocess never".into());
            }
            Preprocess::Never => false,
        };
        Ok(Text { text, is_preprocessed })
    }
}
