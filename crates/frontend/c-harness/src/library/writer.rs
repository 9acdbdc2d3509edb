// SPDX-License-Identifier: Apache-2.0
//! Turns a protocol into the lines of a driver.
//!
//! A *scenario* is the life of one object, the overlapping lives of several, or the calls that need none. The driver for trials has the
//! same calls as the real one, but each array has ample room and is never freed, no result is tested,
//! and a destructor may be called like an operation.

mod call;
mod lives;
mod nulls;
mod results;

use std::collections::{BTreeMap, BTreeSet};

use cfa::types::Type;
use itertools::Itertools;

use self::call::{OnFailure, Site};
use super::calls::Call;
use super::effects::Origin;
use super::handles::Memory;
use super::protocol::{Library, Lifecycle, Protocol};
use super::questions::about_mixing;
use super::{LeftOut, USUAL_LENGTH, answers};
use crate::Bounds;
use crate::builder::Builder;
use crate::code::Code;
use crate::listing::{LineKind, Listing};

/// The names that drivers and their replays use, even if the unit does not declare them.
const RESERVED: [&str; 8] =
    ["byte", "fclose", "fopen", "main", "memcpy", "memset", "strlen", "times"];
/// The longest chain of structures in an argument.
const MAX_DEPTH: u32 = 2;

/// A written driver.
pub(super) struct Program {
    pub(super) listing: Listing,
    /// The function of each lifecycle, and then that of the other calls, unless `main` is the only one.
    pub(super) scenarios: Vec<String>,
    pub(super) overlaps: Vec<Overlap>,
    /// What the builder says about the arguments of each function.
    pub(super) inputs: BTreeMap<String, Vec<String>>,
}

/// Some scenarios in which the lives of objects overlap.
pub(super) struct Overlap {
    /// The names of their functions.
    pub(super) scenarios: Vec<String>,
    /// The first function of one of these lives.
    pub(super) function: String,
    /// The question whether that overlap is forbidden.
    pub(super) question: String,
    /// The answer that forbids it.
    pub(super) answer: String,
}

/// Writes the driver. Fails with a function whose arguments cannot be built.
pub(super) fn write<'a>(
    library: &Library<'a>,
    protocol: &Protocol<'a>,
) -> Result<Program, LeftOut> {
    let (units, is_trial) = (library.interface.units, library.is_trial);
    let host = &units[library.interface.host];
    let code = Code::new(host, BTreeSet::from(RESERVED.map(String::from)));
    let max_length = if is_trial { Some(USUAL_LENGTH) } else { library.max_length };
    let mut builder =
        Builder::new(host, code, Bounds { max_length, ..Bounds::default() }, MAX_DEPTH);
    builder.callers = units;
    let functions = library.interface.functions.iter().filter(|_| !is_trial);
    let documented = library.interface.documentation.optional_members().filter(|_| !is_trial);
    let tested = functions.flat_map(|it| it.effects.optional_cells()).map(String::from);
    let mut writer = Writer {
        builder,
        protocol,
        is_trial,
        optional_members: tested.chain(documented.map(String::from)).collect(),
        inputs: BTreeMap::new(),
        overlaps: Vec::new(),
        kept: Vec::new(),
    };
    let scenarios = writer.main()?;
    let Writer { builder, inputs, overlaps, .. } = writer;
    Ok(Program { listing: builder.code.finish(), scenarios, overlaps, inputs })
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
    /// The names of the members that the library tests for null, or documents as optional.
    optional_members: BTreeSet<String>,
    inputs: BTreeMap<String, Vec<String>>,
    overlaps: Vec<Overlap>,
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
        let paired =
            Vec::from_iter(lifecycles.iter().filter(|it| it.may_overlap() && !self.is_trial));
        let is_single = subjects.len() + paired.len() == 1
            && !repeats
            && !self.is_trial
            && global.preparations.is_empty()
            && !self.protocol.may_restart();
        let mut scenarios = Vec::new();
        for &subject in subjects.iter().filter(|_| !is_single) {
            let noun = subject.and_then(|it| it.name.rsplit(' ').next()).unwrap_or("functions");
            let name = self.code().fresh_global(&format!("use_{noun}"));
            self.function(&name, "static ", |writer| writer.scenario(subject))?;
            scenarios.push(name);
        }
        for lifecycle in paired {
            let noun = lifecycle.name.rsplit(' ').next().unwrap_or_default();
            let mut names = vec![self.code().fresh_global(&format!("use_two_{noun}"))];
            self.function(&names[0], "static ", |writer| writer.overlapping_lives(lifecycle))?;
            if lifecycle.is_registered() && !lifecycle.phases.destructors.is_empty() {
                names.push(self.code().fresh_global(&format!("use_four_{noun}")));
                self.function(&names[1], "static ", |writer| writer.crossing_lives(lifecycle))?;
            }
            let function = lifecycle.first_function().to_owned();
            let question = format!(
                "is only one `{}` in use at a time? It fails if the lives of several overlap",
                lifecycle.name
            );
            let answer = answers::single_object(&function);
            scenarios.extend(names.clone());
            self.overlaps.push(Overlap { scenarios: names, function, question, answer });
        }
        if self.protocol.mixes_lives() && !self.is_trial {
            let mut lives = self.protocol.mixed_lives();
            let names = ["use_all", "use_all_reversed"].map(|it| self.code().fresh_global(it));
            for name in &names {
                self.function(name, "static ", |writer| writer.mixed_lives(&lives))?;
                lives.reverse();
            }
            let (question, answer) = about_mixing(self.protocol);
            let question = format!("{question} It fails if their lives overlap");
            let function = lives[0].first_function().into();
            scenarios.extend(names.clone());
            self.overlaps.push(Overlap { scenarios: names.into(), function, question, answer });
        }
        self.function("main", "", |writer| {
            let life = |writer: &mut Self| {
                for call in &global.preparations {
                    writer.one_of(&[Site::new(call, &[], OnFailure::Discard)])?;
                }
                if is_single {
                    writer.scenario(subjects[0])?;
                } else {
                    writer.call_scenarios(&scenarios, repeats)?;
                }
                let last = global.destructors.iter().filter(|_| !writer.is_trial);
                let last = last.map(|call| Site::new(call, &[], OnFailure::Continue));
                writer.one_of(&Vec::from_iter(last))
            };
            life(writer)?;
            writer.restart(life)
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
        self.release_kept(0);
        self.code().line("return 0;");
        self.code().define(name, &format!("{storage}int {name}(void)"));
        self.code().end_scope(&outer);
        Ok(())
    }

    /// Releases what has been kept, except for the first `count` things.
    fn release_kept(&mut self, count: usize) {
        for release in self.kept.split_off(count).into_iter().rev() {
            self.code().line(release);
        }
    }

    /// The life of one object, or else the calls that need none.
    fn scenario(&mut self, lifecycle: Option<&'w Lifecycle<'a>>) -> Result<(), LeftOut> {
        let mut objects = Vec::new();
        if let Some(lifecycle) = lifecycle {
            // The driver can simply return only as long as there is nothing to destroy.
            objects.push(self.create(lifecycle, lifecycle.variable, OnFailure::Return)?);
            if lifecycle.phases.calls().any(Call::has_second_object) {
                objects.push(self.create(lifecycle, "other", OnFailure::Discard)?);
            }
        }
        let (operations, objects) = (self.operations(lifecycle), Vec::from_iter(&objects));
        let flag = self.failure_flag(&operations);
        self.operate(&operations, &objects, Call::has_second_object, flag.as_ref())?;
        if self.is_trial {
            return Ok(());
        }
        objects.into_iter().try_for_each(|object| self.destroy(object))
    }

    /// The calls in the loop of a scenario. Those without an object come along if they share state with it.
    fn operations(&self, lifecycle: Option<&'w Lifecycle<'a>>) -> Vec<&'w Call<'a>> {
        let mut operations = Vec::new();
        if let Some(Lifecycle { phases, .. }) = lifecycle {
            operations.extend(&phases.operations);
            operations.extend(phases.destructors.iter().filter(|_| self.is_trial));
        }
        let is_observed = !self.is_trial && lifecycle.is_some_and(Lifecycle::shares_globals);
        operations.extend(self.protocol.global.operations.iter().filter(|call| {
            lifecycle.is_none()
                || call.function.may_write_globals()
                || is_observed && call.function.effects.uses(Origin::Global).next().is_some()
        }));
        operations.into_iter().unique_by(|it| it.function.name).collect()
    }

    /// Declares the variable that ends all loops, if one of the `operations` must succeed.
    fn failure_flag(&mut self, operations: &[&Call<'a>]) -> Option<String> {
        operations.iter().any(|call| call.must_succeed).then(|| {
            let flag = self.code().fresh("has_failed");
            self.code().line(format!("int {flag} = 0;"));
            flag
        })
    }

    fn destroy(&mut self, object: &Object<'w, 'a>) -> Result<(), LeftOut> {
        let destructors = object.lifecycle.phases.destructors.iter();
        self.one_of(&Vec::from_iter(
            destructors.map(|it| Site::new(it, &[object], OnFailure::Continue)),
        ))?;
        if object.lifecycle.needs_free {
            self.code().line(format!("free({});", object.name));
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
        let initialiser = match lifecycle.memory {
            Memory::Caller if lifecycle.starts_zeroed() => " = {0}",
            Memory::Caller => "",
            Memory::Library => " = 0",
        };
        let variable = declare(lifecycle.stored_type(), &object.name);
        self.code().line(format!("{variable}{initialiser};"));
        self.construct(&object, &on_failure)?;
        Ok(object)
    }

    /// Calls a constructor and the preparations of a declared `object`.
    fn construct(
        &mut self,
        object: &Object<'w, 'a>,
        on_failure: &OnFailure,
    ) -> Result<(), LeftOut> {
        let phases = &object.lifecycle.phases;
        let constructors = phases.constructors.iter();
        self.one_of(&Vec::from_iter(
            constructors.map(|it| Site::new(it, &[object], on_failure.clone())),
        ))?;
        for call in &phases.preparations {
            self.one_of(&[Site::new(call, &[object], OnFailure::Discard)])?;
        }
        Ok(())
    }

    /// The loop over the `operations`, which ends once the `failure_flag` is set. An operation that
    /// `is_swapped` gets two objects in both orders.
    fn operate(
        &mut self,
        operations: &[&Call<'a>],
        objects: &[&Object<'w, 'a>],
        is_swapped: impl Fn(&Call<'a>) -> bool,
        failure_flag: Option<&String>,
    ) -> Result<(), LeftOut> {
        self.repeat(&self.sites(operations, objects, is_swapped, failure_flag), failure_flag)
    }

    /// The calls of the `operations` on some `objects`.
    fn sites<'s>(
        &self,
        operations: &[&'s Call<'a>],
        objects: &[&'s Object<'w, 'a>],
        is_swapped: impl Fn(&Call<'a>) -> bool,
        failure_flag: Option<&String>,
    ) -> Vec<Site<'s, 'a>> {
        let mut sites = Vec::new();
        for call in operations {
            let flag = failure_flag.filter(|_| call.must_succeed).cloned();
            let on_failure = flag.map_or(OnFailure::Continue, OnFailure::Set);
            sites.push(Site::new(call, objects, on_failure.clone()));
            // Each site has its own buffer, so a second one lets the object change from one to another.
            if call.keeps_buffer() && !self.is_trial {
                sites.push(Site::new(call, objects, on_failure.clone()));
            }
            if call.distinct_objects().is_some() && !self.is_trial {
                sites.push(Site::new(call, &[objects[0], objects[0]], on_failure.clone()));
            }
            if let &[first, second] = objects
                && is_swapped(call)
            {
                sites.push(Site::new(call, &[second, first], on_failure));
            }
        }
        sites
    }

    /// The loop that makes the calls of some `sites` in any order, until the `failure_flag` is set.
    fn repeat(
        &mut self,
        sites: &[Site<'_, 'a>],
        failure_flag: Option<&String>,
    ) -> Result<(), LeftOut> {
        if sites.is_empty() {
            return Ok(());
        }
        let guard = failure_flag.map(|flag| format!("!{flag} && ")).unwrap_or_default();
        let prepared: Vec<_> = sites.iter().map(|site| self.prepare(site)).try_collect()?;
        self.open_loop(&guard, names(sites));
        self.switch(names(sites), |writer, at| writer.call(&sites[at], prepared[at].clone()))?;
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
