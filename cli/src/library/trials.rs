// SPDX-License-Identifier: Apache-2.0
//! Compiles the drafts of a driver for the simulated process.

use std::sync::Arc;

use c_harness::Trees;
use c_harness::library::execution::{Appendix, Compiler, MARKER, Runner};
use cfa::{Category, MachineModel, Options};
use cfa_c::InstalledAddresses;
use cfa_c::link::{Kept, link};
use driver_runs::DriverProcess;

/// The units of a library, before a driver is appended.
pub(super) struct Lowering<'a>(pub(super) Trees<'a>);

impl Compiler for Lowering<'_> {
    fn compile(&self, driver: &Arc<Appendix>) -> Option<Box<dyn Runner>> {
        let (Trees { sources: given, asts, options }, unit) = (self.0, driver.unit);
        let mut sources = given.to_vec();
        sources[unit].text.extend([MARKER, &driver.text]);
        let mut asts = asts.to_vec();
        let host = std::mem::take(&mut asts[unit]);
        asts[unit] =
            c_syntax::parse_appended(host, &sources[unit].text, given[unit].text.len()).ok()?;
        // The simulated C library is that of x86-64. Runs only suggest guesses, so it serves all targets.
        let mut options =
            Options { faults: Category::Assertions.faults().collect(), ..options.clone() };
        if !concrete_libc::supports(options.machine) {
            options.machine = MachineModel::LP64;
        }
        let linked = link(&sources, &options, asts, Kept::Reachable).ok()?;
        let executable =
            cfa_c::lower_executable(&linked, concrete_libc::provides, &InstalledAddresses::new());
        Some(Box::new(DriverProcess::new(executable.ok()?.into(), Arc::clone(driver))?))
    }
}
