// SPDX-License-Identifier: Apache-2.0
//! Compiles the drafts of a driver, and the library's own tests, for the simulated process.

use std::cmp::Reverse;
use std::sync::Arc;

use c_harness::Trees;
use c_harness::execution::{Appendix, Compiler, ExampleCall, MARKER, Runner};
use c_syntax::ast::Ast;
use cfa::{Category, MachineModel, Options, Source};
use cfa_c::link::{Kept, link, parse};
use cfa_c::{Executable, InstalledAddresses};
use driver_runs::{DriverProcess, run_example};
use itertools::Itertools;

use crate::{InputOptions, InstalledLibraries};

/// The most tests and examples that are run.
const MAX_EXAMPLES: usize = 4;

pub(super) struct Lowering<'a> {
    /// The units of a library, before a driver is appended.
    pub(super) trees: Trees<'a>,
    /// The files of the build that define `main`, each with its helpers.
    pub(super) programs: &'a [Vec<Source>],
    pub(super) compiler: &'a c_build::Compiler,
}

impl Lowering<'_> {
    /// Lowers a program, which may call installed `libraries`.
    fn lower(
        &self,
        sources: &[Source],
        asts: Vec<Ast<'_>>,
        libraries: Option<&InstalledLibraries>,
    ) -> Option<Executable> {
        let faults = Category::Assertions.faults().collect();
        let mut options = Options { faults, ..self.trees.options.clone() };
        // The simulated C library is that of x86-64. Runs only suggest guesses, so it serves all targets.
        if !concrete_libc::supports(options.machine) {
            options.machine = MachineModel::LP64;
        }
        let linked = link(sources, &options, asts, Kept::Reachable).ok()?;
        let none = InstalledAddresses::new();
        let installed = libraries.map_or(&none, |it| it.addresses(&linked, self.compiler));
        cfa_c::lower_executable(&linked, concrete_libc::provides, installed).ok()
    }

    /// The calls of some `functions` that the program in its `own` files makes.
    fn run_example(&self, own: &[Source], functions: &[&str]) -> Option<Vec<ExampleCall>> {
        let Trees { sources, asts, options } = self.trees;
        let libraries = InstalledLibraries::new(&InputOptions::default());
        let asts = [asts, &parse(own, options, &[]).ok()?].concat();
        let executable = self.lower(&[sources, own].concat(), asts, Some(&libraries))?;
        let options =
            concrete_libc::Options { libraries: libraries.chosen().cloned(), ..Default::default() };
        Some(run_example(executable, options, sources.len()..sources.len() + own.len(), functions))
    }
}

impl Compiler for Lowering<'_> {
    fn compile(&self, driver: &Arc<Appendix>) -> Option<Box<dyn Runner>> {
        let (Trees { sources: given, asts, .. }, unit) = (self.trees, driver.unit);
        let mut sources = given.to_vec();
        sources[unit].text.extend([MARKER, &driver.text]);
        let mut asts = asts.to_vec();
        let host = std::mem::take(&mut asts[unit]);
        asts[unit] =
            c_syntax::parse_appended(host, &sources[unit].text, given[unit].text.len()).ok()?;
        Some(Box::new(DriverProcess::new(
            self.lower(&sources, asts, None)?.into(),
            Arc::clone(driver),
        )?))
    }

    fn run_examples(&self, functions: &[&str]) -> Vec<Vec<ExampleCall>> {
        // The first occurrence of a name is its prototype.
        let used = |program: &[Source]| {
            let is_used =
                |name: &str| program.iter().any(|it| it.text.matches(name).nth(1).is_some());
            functions.iter().filter(|name| is_used(name)).count()
        };
        let users = self.programs.iter().filter(|program| used(program) > 0);
        let chosen =
            users.sorted_by_cached_key(|program| Reverse(used(program))).take(MAX_EXAMPLES);
        chosen.filter_map(|program| self.run_example(program, functions)).collect()
    }
}
