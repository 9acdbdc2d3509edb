// SPDX-License-Identifier: Apache-2.0
//! Reads the program and the property.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use cfa::{
    Allocation, Category, Fault, MachineModel, NodeId, Options, Program, Property, Source,
    UndefinedFunctions,
};
use report::summary::Summary;
use report::verdict::VerdictLine;
use verifier::Config;

use crate::args::{CompilerFlag, InputArgs, Preprocess, Undefined};
use crate::{Failure, VERSION, preprocess};

/// A verification task before parsing.
pub(crate) struct Input {
    /// The preprocessed translation units.
    pub(crate) sources: Vec<Source>,
    pub(crate) options: Options,
    pub(crate) property: Property,
    /// The name of the property file, if there is one.
    spec: Option<String>,
    /// What is checked otherwise.
    pub(crate) categories: Vec<Category>,
}

impl Input {
    pub(crate) fn read(
        paths: &[PathBuf],
        args: &InputArgs,
        config: &Config,
    ) -> Result<Self, String> {
        let mut options = Options {
            machine: match (args.ilp32, args.lp64) {
                (true, _) => MachineModel::Ilp32,
                (_, true) => MachineModel::Lp64,
                _ => MachineModel::host(),
            },
            entry: args.entry_function.as_ref().unwrap_or(&config.entry_function).clone(),
            undefined_functions: match args.undefined_functions {
                None if args.spec.is_some() => UndefinedFunctions::Competition,
                None | Some(Undefined::Havoc) => UndefinedFunctions::Havoc,
                Some(Undefined::Error) => UndefinedFunctions::Error,
                Some(Undefined::Skip) => UndefinedFunctions::Skip,
            },
            allocation: match (&args.spec, args.no_malloc_may_fail) {
                (Some(_), _) => Allocation::NeverFails,
                (None, true) => Allocation::FailsIfTooLarge,
                (None, false) => Allocation::MayFail,
            },
            line_markers: false,
            ..Options::default()
        };
        let mut sources = Vec::new();
        for path in paths {
            let mut text = read(path)?;
            let needed = args.preprocess == Preprocess::Auto && cfa_c::needs_preprocessor(&text);
            if needed || args.preprocess == Preprocess::Always {
                text = preprocess::run(path, options.machine == MachineModel::Lp64)?;
                options.line_markers = true;
            }
            sources.push(Source { name: path.display().to_string(), text });
        }
        let categories = Vec::from_iter(BTreeSet::from_iter(args.checks.iter().flatten().copied()));
        let categories = if categories.is_empty() { Category::DEFAULT.into() } else { categories };
        let (mut spec, mut property) = (None, Property::of(&categories));
        if args.flags.contains(&CompilerFlag::Wrapv) {
            property.faults.retain(|fault| !Fault::WRAPPING.contains(fault));
        }
        if let Some(path) = &args.spec {
            spec = Some(path.file_stem().unwrap_or_default().to_string_lossy().into_owned());
            property =
                Property::parse(&read(path)?).map_err(|e| format!("{}: {e}", path.display()))?;
        }
        options.faults = property.faults.clone();
        Ok(Self { sources, options, property, spec, categories })
    }

    /// A summary that says what is checked, and has no results yet.
    pub(crate) fn summary(&self) -> Summary {
        let checked = match &self.spec {
            Some(name) => vec![name.clone()],
            None => self.categories.iter().map(Category::to_string).collect(),
        };
        Summary {
            version: VERSION.into(),
            property: checked.join(","),
            checked,
            data_model: Some(self.options.machine),
            wraps: !self.property.faults.contains(&Fault::SignedOverflow),
            ..Summary::default()
        }
    }

    /// The verdict for an execution that reaches `target`.
    pub(crate) fn violated(&self, program: &Program, target: NodeId) -> VerdictLine {
        let guard = program.guards.iter().find(|guard| guard.target == Some(target));
        let name = match (guard, self.spec.as_deref()) {
            (Some(guard), Some(spec)) => guard.fault.subproperty().unwrap_or(spec),
            (Some(guard), None) => guard.fault.name(),
            (None, spec) => spec.unwrap_or("unreach-call"),
        };
        VerdictLine::False { property: Some(name.into()) }
    }
}

pub(crate) fn load(sources: &[Source], options: &Options) -> Result<Arc<Program>, Failure> {
    let program = cfa_c::load(sources, options).map(Arc::new);
    program.map_err(|error| Failure::Input(format!("Parsing failed: {error}")))
}

pub(crate) fn read(path: &Path) -> Result<String, String> {
    let bytes =
        fs::read(path).map_err(|error| format!("cannot read {}: {error}", path.display()))?;
    if bytes.contains(&0) && str::from_utf8(&bytes).is_err() {
        return Err(format!("{} is a binary file, not a C program", path.display()));
    }
    Ok(cfa::encoding::decode(&bytes))
}
