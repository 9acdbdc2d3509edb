// SPDX-License-Identifier: Apache-2.0
//! Turns a protocol into the lines of a driver.
//!
//! A *scenario* is the life of one object, or the calls that need none. The driver for trials has the
//! same calls as the real one, but each array has ample room and is never freed, no result is tested,
//! and a destructor may be called like an operation.

mod call;

use std::collections::{BTreeMap, BTreeSet};

use cfa::types::Type;
use itertools::Itertools;

use self::call::{OnFailure, Site};
use super::LeftOut;
use super::calls::Call;
use super::handles::Memory;
use super::protocol::{Library, Lifecycle, Protocol};
use crate::Bounds;
use crate::builder::Builder;
use crate::code::Code;
use crate::listing::{LineKind, Listing};

/// The names that drivers and their replays use, even if the unit does not declare them.
const RESERVED: [&str; 7] = ["byte", "fclose", "fopen", "main", "memcpy", "memset", "times"];
/// The longest chain of structures in an argument.
const MAX_DEPTH: u32 = 2;

/// A written driver.
pub(super) struct Program {
    pub(super) listing: Listing,
    /// The function of each lifecycle, and then that of the other calls, unless `main` is the only one.
    pub(super) scenarios: Vec<String>,
    /// What the builder says about the arguments of each function.
    pub(super) inputs: BTreeMap<String, Vec<String>>,
}

/// Writes the driver. Fails with a function whose arguments cannot be built.
pub(super) fn write<'a>(
    library: &Library<'a>,
    protocol: &Protocol<'a>,
    max_length: u32,
) -> Result<Program, LeftOut> {
    let host = &library.interface.units[library.interface.host];
    let code = Code::new(host, BTreeSet::from(RESERVED.map(String::from)));
    let bounds = Bounds { max_length: Some(max_length), ..Bounds::default() };
    let mut writer = Writer {
        builder: Builder::new(host, code, bounds, MAX_DEPTH),
        protocol,
        is_trial: library.is_trial,
        inputs: BTreeMap::new(),
        kept: Vec::new(),
    };
    let scenarios = writer.main()?;
    Ok(Program { listing: writer.builder.code.finish(), scenarios, inputs: writer.inputs })
}

/// The variable that holds an object, or the pointer to it.
struct Object<'w, 'a> {
    name: String,
    lifecycle: &'w Lifecycle<'a>,
}

struct Writer<'w, 'a> {
    builder: Builder<'a, 'a>,
    protocol: &'w Protocol<'a>,
    is_trial: bool,
    inputs: BTreeMap<String, Vec<String>>,
    /// The statements that release what the current function keeps to its end, the last one first.
    kept: Vec<String>,
}

impl<'w, 'a> Writer<'w, 'a> {
    fn code(&mut self) -> &mut Code<'a, 'a> {
        &mut self.builder.code
    }

    /// Writes all functions, and returns the names of the scenarios.
    fn main(&mut self) -> Result<Vec<String>, LeftOut> {
        let Protocol { global, lifecycles, .. } = self.protocol;
        let mut subjects = Vec::from_iter(lifecycles.iter().map(Some));
        if subjects.is_empty() || !global.operations.is_empty() {
            subjects.push(None);
        }
        let repeats = self.protocol.has_several_lives() && !self.is_trial;
        let is_single =
            subjects.len() == 1 && !repeats && !self.is_trial && global.preparations.is_empty();
        let mut scenarios = Vec::new();
        for &subject in subjects.iter().filter(|_| !is_single) {
            let noun = subject.and_then(|it| it.name.rsplit(' ').next()).unwrap_or("functions");
            let name = self.code().fresh_global(&format!("use_{noun}"));
            self.function(&name, "static ", |writer| writer.scenario(subject))?;
            scenarios.push(name);
        }
        self.function("main", "", |writer| {
            for call in &global.preparations {
                writer.one_of(&[Site::new(call, &[], OnFailure::Discard)])?;
            }
            if is_single {
                writer.scenario(subjects[0])?;
            } else {
                writer.call_scenarios(&scenarios, repeats)?;
            }
            let last = global.destructors.iter().filter(|_| !writer.is_trial);
            writer
                .one_of(&Vec::from_iter(last.map(|call| Site::new(call, &[], OnFailure::Continue))))
        })?;
        Ok(scenarios)
    }

    fn call_scenarios(&mut self, scenarios: &[String], repeats: bool) -> Result<(), LeftOut> {
        if repeats {
            self.open_loop("", scenarios.to_vec());
        }
        self.switch(scenarios.to_vec(), |writer, at| {
            writer.code().line(format!("{}();", scenarios[at]));
            writer.code().mark(LineKind::Scenario(scenarios[at].clone()));
            Ok(())
        })?;
        if repeats {
            self.code().close();
        }
        Ok(())
    }

    fn function(
        &mut self,
        name: &str,
        storage: &str,
        body: impl FnOnce(&mut Self) -> Result<(), LeftOut>,
    ) -> Result<(), LeftOut> {
        let outer = self.code().scope();
        self.code().begin();
        body(self)?;
        while let Some(release) = self.kept.pop() {
            self.code().line(release);
        }
        self.code().line("return 0;");
        self.code().define(name, &format!("{storage}int {name}(void)"));
        self.code().end_scope(&outer);
        Ok(())
    }

    /// The life of one object, or else the calls that need none.
    fn scenario(&mut self, lifecycle: Option<&'w Lifecycle<'a>>) -> Result<(), LeftOut> {
        let mut objects = Vec::new();
        let mut operations: Vec<&Call<'a>> = Vec::new();
        if let Some(lifecycle @ Lifecycle { phases, .. }) = lifecycle {
            // The driver can simply return only as long as there is nothing to destroy.
            objects.push(self.create(lifecycle, lifecycle.variable, OnFailure::Return)?);
            if phases.calls().any(Call::has_second_object) {
                objects.push(self.create(lifecycle, "other", OnFailure::Discard)?);
            }
            operations.extend(&phases.operations);
            operations.extend(phases.destructors.iter().filter(|_| self.is_trial));
        }
        let global = self.protocol.global.operations.iter();
        operations.extend(global.filter(|it| lifecycle.is_none() || it.function.writes_globals()));
        self.operate(operations.into_iter().unique_by(|it| it.function.name).collect(), &objects)?;
        if self.is_trial {
            return Ok(());
        }
        for object in &objects {
            let destructors = object.lifecycle.phases.destructors.iter();
            self.one_of(&Vec::from_iter(
                destructors.map(|it| Site::new(it, &[object], OnFailure::Continue)),
            ))?;
            if object.lifecycle.needs_free {
                self.code().line(format!("free({});", object.name));
            }
        }
        Ok(())
    }

    fn create(
        &mut self,
        lifecycle: &'w Lifecycle<'a>,
        name: &str,
        on_failure: OnFailure,
    ) -> Result<Object<'w, 'a>, LeftOut> {
        let object = Object { name: self.code().fresh(name), lifecycle };
        let (ty, initialiser) = match (lifecycle.memory, lifecycle.ty.target()) {
            (Memory::Caller, Some(structure)) if lifecycle.starts_zeroed() => (structure, " = {0}"),
            (Memory::Caller, Some(structure)) => (structure, ""),
            _ => (&lifecycle.ty, " = 0"),
        };
        self.code().line(format!("{}{initialiser};", declare(ty, &object.name)));
        let constructors = lifecycle.phases.constructors.iter();
        self.one_of(&Vec::from_iter(
            constructors.map(|it| Site::new(it, &[&object], on_failure.clone())),
        ))?;
        for call in &lifecycle.phases.preparations {
            self.one_of(&[Site::new(call, &[&object], OnFailure::Discard)])?;
        }
        Ok(object)
    }

    /// The loop over the `operations`. An operation on two objects gets them in both orders.
    fn operate(
        &mut self,
        operations: Vec<&Call<'a>>,
        objects: &[Object<'w, 'a>],
    ) -> Result<(), LeftOut> {
        if operations.is_empty() {
            return Ok(());
        }
        let (mut guard, mut on_failure) = (String::new(), OnFailure::Continue);
        if operations.iter().any(|call| call.must_succeed) {
            let flag = self.code().fresh("has_failed");
            self.code().line(format!("int {flag} = 0;"));
            (guard, on_failure) = (format!("!{flag} && "), OnFailure::Set(flag));
        }
        let mut sites = Vec::new();
        for call in operations {
            let on_failure =
                if call.must_succeed { on_failure.clone() } else { OnFailure::Continue };
            sites.push(Site::new(call, &objects.iter().collect_vec(), on_failure.clone()));
            if call.has_second_object() {
                sites.push(Site::new(call, &objects.iter().rev().collect_vec(), on_failure));
            }
        }
        let prepared: Vec<_> = sites.iter().map(|site| self.prepare(site)).try_collect()?;
        self.open_loop(&guard, names(&sites));
        self.switch(names(&sites), |writer, at| writer.call(&sites[at], prepared[at].clone()))?;
        self.code().close();
        Ok(())
    }

    /// Starts a loop in which each iteration calls one of the `functions`.
    fn open_loop(&mut self, guard: &str, functions: Vec<String>) {
        let again = self.code().nondet("bool", "_Bool");
        self.code().open(&format!("while ({guard}{again})"));
        self.code().mark(LineKind::Repeat(functions));
    }

    /// Makes any one of some calls, of which there may be just one or none.
    fn one_of(&mut self, sites: &[Site<'_, 'a>]) -> Result<(), LeftOut> {
        let prepared: Vec<_> = sites.iter().map(|site| self.prepare(site)).try_collect()?;
        self.switch(names(sites), |writer, at| writer.call(&sites[at], prepared[at].clone()))
    }

    /// A choice among the calls of `functions`. The last case is the default.
    fn switch(
        &mut self,
        functions: Vec<String>,
        case: impl Fn(&mut Self, usize) -> Result<(), LeftOut>,
    ) -> Result<(), LeftOut> {
        let count = functions.len();
        if count <= 1 {
            return (0..count).try_for_each(|at| case(self, at));
        }
        let (choice, outer) = (self.code().nondet("int", "int"), self.code().scope());
        self.code().open(&format!("switch ({choice})"));
        self.code().mark(LineKind::Switch(functions));
        for at in 0..count {
            self.code().open(&if at + 1 == count {
                "default:".into()
            } else {
                format!("case {at}:")
            });
            self.code().mark(LineKind::Case);
            case(self, at)?;
            self.code().line("break;");
            self.code().close();
            self.code().end_scope(&outer);
        }
        self.code().close();
        Ok(())
    }
}

fn names(sites: &[Site<'_, '_>]) -> Vec<String> {
    sites.iter().map(|site| site.call.function.name.to_owned()).collect()
}

/// The declaration of a variable that can be assigned. A type without a name is only ever reached
/// through a pointer.
fn declare(ty: &Type, name: &str) -> String {
    ty.writable().declare(name).unwrap_or_else(|| format!("void *{name}"))
}
