// SPDX-License-Identifier: Apache-2.0
//! The translation units of a program, each with its compiler options.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::thread;

use cfa::MachineModel;

use super::{Remarks, database, read};
use crate::args::{CompilerFlag, InputArgs, Preprocess};
use crate::compiler::{Compiler, check_target};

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
