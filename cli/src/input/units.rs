// SPDX-License-Identifier: Apache-2.0
//! The translation units of a program, each with its compiler options.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::thread;

use cfa::MachineModel;

use super::{Remarks, database, read};
use crate::args::{CompilerFlag, InputArgs, Preprocess};
use crate::compiler::{Compiler, check_target};

/// The comment after `#include "FILE"` by which a harness takes the place of that file.
pub(crate) const REPLACES: &str = "/* cpa-verify: replaces this file */";

/// A source file and how it is compiled.
#[derive(Clone)]
pub(crate) struct Unit {
    pub(crate) path: PathBuf,
    pub(crate) compiler: Compiler,
}

/// At least one unit; all have the same semantics. The command line overrides a database.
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
    for Unit { compiler, .. } in &mut units {
        compiler.executable = args.cc.clone().or(compiler.executable.take());
        compiler.standard = args.std.clone().or(compiler.standard.take());
        compiler.preprocessor.extend_from_slice(&args.preprocessor.0);
        let semantics = &mut compiler.semantics;
        semantics.machine = match (args.ilp32, args.lp64) {
            (true, _) => MachineModel::Ilp32,
            (_, true) => MachineModel::Lp64,
            _ => semantics.machine,
        };
        for flag in &args.flags {
            match flag {
                CompilerFlag::Wrapv => semantics.wrapv = true,
                CompilerFlag::NoWrapv => semantics.wrapv = false,
                CompilerFlag::UnsignedChar => semantics.unsigned_char = true,
                CompilerFlag::SignedChar => semantics.unsigned_char = false,
            }
        }
        if ["89", "90", "199409"].iter().any(|year| compiler.standard_flag().ends_with(year)) {
            remarks
                .assumptions
                .insert("'inline' and integer constants mean the same in C90 as in C11".into());
        }
    }
    let first = units.first().ok_or("there is no input file")?;
    for unit in &units {
        let [ours, theirs] = [first, unit].map(|unit| unit.compiler.semantics.flags());
        if let Some((ours, theirs)) = ours.iter().zip(&theirs).find(|(a, b)| a != b) {
            let (one, other) = (first.path.display(), unit.path.display());
            return Err(format!(
                "{one} is compiled with {ours} but {other} with {theirs}; pass one of the two to \
                 apply it to all files"
            ));
        }
    }
    let executables = units.iter().filter_map(|unit| unit.compiler.executable.as_deref());
    BTreeSet::from_iter(executables).into_iter().try_for_each(check_target)?;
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

/// The text of a unit as the front end reads it.
pub(super) struct Text {
    pub(super) text: String,
    pub(super) ran_preprocessor: bool,
}

/// Reads and preprocesses the units in parallel.
pub(super) fn read_all(units: &[Unit], when: Preprocess) -> Result<Vec<Text>, String> {
    let cores = thread::available_parallelism().map_or(1, usize::from);
    let read = |units: &[Unit]| Vec::from_iter(units.iter().map(|unit| unit.read(when)));
    let mut shares = units.chunks(units.len().div_ceil(cores));
    thread::scope(|scope| {
        let own = shares.next().unwrap_or_default();
        let workers = Vec::from_iter(shares.map(|share| scope.spawn(move || read(share))));
        let rest =
            workers.into_iter().flat_map(|worker| worker.join().expect("reading does not panic"));
        read(own).into_iter().chain(rest).collect()
    })
}

impl Unit {
    fn read(&self, when: Preprocess) -> Result<Text, String> {
        let text = read(&self.path)?;
        let has_options = !self.compiler.preprocessor.is_empty()
            && self.path.extension().is_none_or(|ending| ending != "i");
        let needed = match when {
            Preprocess::Auto => has_options || c_syntax::needs_preprocessor(&text),
            Preprocess::Always => true,
            Preprocess::Never if has_options => {
                return Err("options such as -I and -D contradict --preprocess never".into());
            }
            Preprocess::Never => false,
        };
        let text = if needed { self.compiler.preprocess(&self.path)? } else { text };
        Ok(Text { text, ran_preprocessor: needed })
    }
}
