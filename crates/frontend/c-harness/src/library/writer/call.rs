// SPDX-License-Identifier: Apache-2.0
//! Writes one call: it has the arguments built, calls the function, uses the result, and releases what
//! the driver owns.

use std::collections::BTreeSet;

use c_syntax::tokenize;
use cfa::types::Type;
use itertools::Itertools;

use super::{Object, Writer, declare};
use crate::Unsupported;
use crate::builder::{CallContext, INPUT, Release};
use crate::call::statement_of_call;
use crate::code::mentions;
use crate::library::LeftOut;
use crate::library::answers::RESULT;
use crate::library::calls::{Argument, Call, Lifetime, Outcome};
use crate::library::effects::Use;
use crate::library::handles::{Creation, Memory};
use crate::library::knowledge::Basis;
use crate::library::records::CallerMembers;
use crate::listing::LineKind;
use crate::place::Place;
use crate::roles::{Extent, Role};

/// What the driver does if a call reports failure.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum OnFailure {
    Continue,
    Return,
    /// The execution is of no further interest.
    Discard,
    /// This variable is set, which ends the loop.
    Set(String),
}

/// A call at its place in a scenario.
pub(super) struct Site<'s, 'a> {
    pub(super) call: &'s Call<'a>,
    /// The object, and the second object if there is one.
    objects: Vec<&'s Object<'s, 'a>>,
    on_failure: OnFailure,
}

impl<'s, 'a> Site<'s, 'a> {
    pub(super) fn new(
        call: &'s Call<'a>,
        objects: &[&'s Object<'s, 'a>],
        on_failure: OnFailure,
    ) -> Self {
        Self { call, objects: objects.to_vec(), on_failure }
    }

    /// Whether the second object is the first one.
    pub(super) fn is_aliased(&self) -> bool {
        matches!(self.objects[..], [first, second] if first.name == second.name)
    }
}

impl<'a> Writer<'_, 'a> {
    pub(super) fn context(&mut self) -> &mut CallContext {
        self.builder.context.as_mut().expect("a call is being written")
    }

    /// Writes a part of a `call` in a `context`, and returns the changed context.
    fn within(
        &mut self,
        call: &Call<'a>,
        context: CallContext,
        part: impl FnOnce(&mut Self) -> Result<(), Unsupported>,
    ) -> Result<CallContext, LeftOut> {
        let function = call.function.name.to_owned();
        (self.builder.context, self.builder.unit) = (Some(context), call.function.unit);
        self.code().function.clone_from(&function);
        part(self).map_err(|Unsupported(reason)| LeftOut { function: function.clone(), reason })?;
        self.code().function.clear();
        let phrases =
            self.builder.assumptions.drain(..).map(|it| it.trim_start_matches(INPUT).to_owned());
        self.inputs.entry(function).or_default().extend(phrases);
        Ok(std::mem::take(self.context()))
    }

    /// Builds the arguments that the library keeps, which all executions of the call share.
    pub(super) fn prepare(&mut self, site: &Site<'_, 'a>) -> Result<CallContext, LeftOut> {
        let Call { function, facts, .. } = *site.call;
        let mut context = CallContext {
            is_trial: self.is_trial,
            callbacks_free: site.call.callbacks_free,
            answered: facts.answered.clone(),
            sizes: facts
                .sizes
                .iter()
                .map(|(path, it)| (path.clone(), it.elements.clone()))
                .collect(),
            values: facts.values.clone(),
            optional_members: self.optional_members.clone(),
            bounded: (0..function.params.len())
                .filter(|&at| !self.is_trial && function.uses(at, Use::Bounded))
                .map(|at| function.params[at].name.into())
                .collect(),
            ..CallContext::default()
        };
        for (param, argument) in function.params.iter().zip(&site.call.arguments) {
            let text = match argument {
                Argument::Object => pass(site.objects[0], &param.ty),
                Argument::SecondObject if let Some(second) = site.objects.get(1) => {
                    pass(second, &param.ty)
                }
                Argument::SecondObject => {
                    let reason = "only an operation can get a second object".into();
                    return Err(LeftOut { function: function.name.into(), reason });
                }
                Argument::Constant(value) => value.to_string(),
                _ => continue,
            };
            context.arguments.insert(param.name.into(), text);
        }
        let early = if self.is_trial { BTreeSet::new() } else { kept_arguments(site.call) };
        let mut context =
            self.within(site.call, context, |writer| writer.build(site.call, &early))?;
        self.kept.extend(context.releases.drain(..).map(|release| release.statement));
        Ok(context)
    }

    /// Has the builder make the arguments at some `positions`.
    fn build(&mut self, call: &Call<'a>, positions: &BTreeSet<usize>) -> Result<(), Unsupported> {
        let (mut places, mut roles) = (Vec::new(), Vec::new());
        for (at, param) in call.function.params.iter().enumerate() {
            let built = call.built(at).filter(|_| positions.contains(&at));
            let mut name = param.name.to_owned();
            if built.is_some() {
                name = self.code().fresh(param.name);
                self.context().arguments.insert(param.name.into(), name.clone());
            }
            let place =
                Place::variable(&name, &param.ty, format!("'{}'", param.name)).at_path(param.name);
            places.push(Place { is_output: built.is_some_and(|it| it.is_output), ..place });
            roles.push(built.map_or(Role::Given, |it| it.role.clone()));
        }
        self.builder.fill_all(&places, &roles)
    }

    /// Writes the rest of a call that has been [prepared](Self::prepare).
    pub(super) fn call(
        &mut self,
        site: &Site<'_, 'a>,
        prepared: CallContext,
    ) -> Result<(), LeftOut> {
        let call = site.call;
        let is_missing = |param: &_| !prepared.arguments.contains_key(param);
        let rest = call.function.params.iter().positions(|it| is_missing(it.name)).collect();
        let is_constructor = matches!(call.outcome, Outcome::Creates(_));
        let written = self.within(call, prepared, |writer| {
            let is_exceptional = writer.open_if_aliased(site);
            writer.declare_variables(site);
            writer.build(call, &rest)?;
            if is_constructor {
                writer.set_members(site, |members| &members.settings)?;
            } else if call.object().is_some() {
                writer.set_members(site, |members| &members.buffers)?;
                writer.set_starts(site.objects[0]);
            }
            writer.choose_nulls(call);
            writer.restrict(call);
            writer.call_without_object(call);
            writer.invoke(site);
            if is_constructor {
                writer.set_members(site, |members| &members.callbacks)?;
            }
            if is_exceptional {
                writer.code().close();
            }
            Ok(())
        });
        written.map(drop)
    }

    /// Assumes the preconditions of a `call`. An exception may break those that are guessed.
    fn restrict(&mut self, call: &Call<'a>) {
        for condition in &call.conditions {
            let text = match condition.basis {
                Basis::Answer => self.context().translate_as_passed(&condition.text),
                _ => self.context().translate(&condition.text),
            };
            if condition.basis.has_exceptions() {
                let is_parameter =
                    |name: &&str| call.function.params.iter().any(|it| it.name == *name);
                let mut names = tokenize(&condition.text).into_iter().map(|it| it.text);
                let path = names.find(is_parameter).unwrap_or_default();
                self.builder.usually(path, &condition.text, &text);
            } else {
                self.code().assume(format!("!!({text})"));
            }
        }
    }

    /// Declares the outputs, and the structures that other functions produce.
    fn declare_variables(&mut self, site: &Site<'_, 'a>) {
        for (param, argument) in site.call.function.params.iter().zip(&site.call.arguments) {
            if !matches!(argument, Argument::Output { .. } | Argument::ProducedBy(_)) {
                continue;
            }
            let (name, ty) =
                (self.code().fresh(param.name), param.ty.target().unwrap_or(&param.ty));
            let value = match argument {
                Argument::ProducedBy(producer) if producer.result.record().is_some() => {
                    let mut object = producer.params.iter().map(|it| pass(site.objects[0], &it.ty));
                    format!("{}({})", producer.name, object.join(""))
                }
                Argument::ProducedBy(producer) => format!("{{0}}; {}(&{name})", producer.name),
                _ if ty.target().is_some() => "0".into(),
                _ => "{0}".into(),
            };
            self.code().line(format!("{} = {value};", declare(ty, &name)));
            let passed = if param.ty.target().is_some() { format!("&{name}") } else { name };
            self.context().arguments.insert(param.name.into(), passed);
        }
    }

    /// Has the builder fill some of the members that the caller sets.
    fn set_members(
        &mut self,
        site: &Site<'_, 'a>,
        select: for<'m> fn(&'m CallerMembers<'a>) -> &'m Vec<usize>,
    ) -> Result<(), Unsupported> {
        let Object { name, lifecycle } = site.objects[0];
        let (Some(members), Some(ty)) = (&lifecycle.members, lifecycle.ty.target()) else {
            return Ok(());
        };
        let parameter =
            site.call.object().map_or(lifecycle.variable, |at| site.call.function.params[at].name);
        let pointer = Place::variable(name, &lifecycle.ty, String::new()).at_path(parameter);
        let mut object = pointer.target(ty);
        if lifecycle.memory == Memory::Caller {
            object.text.clone_from(name);
        }
        let all = 0..members.unit.members(&members.record).len();
        let skipped = Vec::from_iter(all.filter(|at| !select(members).contains(at)));
        self.builder.unit = members.unit;
        self.builder.structure(&object, &members.record, &skipped)
    }

    fn set_starts(&mut self, Object { name, lifecycle }: &Object<'_, 'a>) {
        for (start, buffer) in lifecycle.members.iter().flat_map(|members| &members.starts) {
            self.code().line(format!("{name}.{start} = {name}.{buffer};"));
        }
    }

    /// Writes the call itself, and what follows it.
    fn invoke(&mut self, site: &Site<'_, 'a>) {
        let call @ Call { function, outcome, facts, .. } = site.call;
        let context = self.context();
        let text = format!(
            "{}({})",
            function.name,
            function.params.iter().map(|it| context.passed(it.name)).join(", ")
        );
        let is_tested = site.on_failure != OnFailure::Continue || call.transfers_ownership();
        let is_needed = function.result.target().is_some()
            || function.result.is_number() && (is_tested || self.is_trial)
            || facts.postconditions.iter().any(|it| mentions(it, RESULT));
        let mut result = String::new();
        if let Outcome::Creates(Creation::ReturnsPointer | Creation::ReturnsValue) = outcome {
            result.clone_from(&site.objects[0].name);
            self.code().line(format!("{result} = {text};"));
        } else if is_needed {
            result = self.code().fresh("result");
            self.code().line(format!("{} = {text};", declare(&function.result, &result)));
        } else {
            self.code().line(statement_of_call(&text, &function.result));
        }
        self.code().mark(LineKind::Call);
        if *outcome == Outcome::Replaces {
            self.code().line(format!("if ({result}) {} = {result};", site.objects[0].name));
        }
        if !self.is_trial {
            self.use_results(call, &result);
            self.clean_up(site, &result);
        }
    }

    /// Releases what the driver owns after the call, and reacts to a failure.
    fn clean_up(&mut self, site: &Site<'_, 'a>, result: &str) {
        let (call, params) = (site.call, &site.call.function.params);
        let (mut on_success, mut on_failure) = (Vec::new(), Vec::new());
        if let Outcome::ReleasedBy(function) = call.outcome {
            on_success.push(format!("{function}((void *){result});"));
        }
        for at in call
            .arguments
            .iter()
            .positions(|it| matches!(it, Argument::Output { is_allocated: true }))
        {
            let variable = self.context().arguments[params[at].name].trim_start_matches('&');
            on_success.push(format!("free((void *){variable});"));
        }
        let mut failed = call.failure.test(result).filter(|_| !result.is_empty());
        if failed.is_none() && matches!(call.outcome, Outcome::Creates(Creation::StoresPointer(_)))
        {
            failed = Some(format!("!{}", site.objects[0].name));
        }
        match &failed {
            Some(failed) => self.when(&format!("!({failed})"), &on_success),
            None => on_success.into_iter().for_each(|statement| self.code().line(statement)),
        }
        while let Some(Release { parameter, statement }) = self.context().releases.pop() {
            let built =
                params.iter().position(|it| it.name == parameter).and_then(|at| call.built(at));
            if built.is_some_and(|it| it.lifetime == Lifetime::Transferred) {
                // The library has not got what null has replaced.
                match self.context().omissions.get(&parameter).cloned() {
                    Some(flag) => {
                        self.when(&flag, std::slice::from_ref(&statement));
                        on_failure.push(format!("if (!{flag}) {statement}"));
                    }
                    None => on_failure.push(statement),
                }
            } else {
                self.code().line(statement);
            }
        }
        let Some(failed) = failed else { return };
        match &site.on_failure {
            OnFailure::Continue => {}
            OnFailure::Discard => return self.code().assume(format!("!({failed})")),
            OnFailure::Set(flag) => on_failure.push(format!("{flag} = 1;")),
            OnFailure::Return => {
                on_failure.extend(self.kept.iter().rev().cloned());
                on_failure.push("return 0;".into());
            }
        }
        self.when(&failed, &on_failure);
    }

    fn when(&mut self, condition: &str, statements: &[String]) {
        match statements {
            [] => {}
            [only] => self.code().line(format!("if ({condition}) {only}")),
            _ => self.code().line(format!("if ({condition}) {{ {} }}", statements.join(" "))),
        }
    }
}

/// The positions of the arguments that the library keeps, and of those that are tied to one by a size.
fn kept_arguments(call: &Call<'_>) -> BTreeSet<usize> {
    let depends = |array: usize, other: usize| match call.built(array).map(|built| &built.role) {
        Some(Role::Array(array) | Role::Cursor(array)) => match &array.extent {
            Extent::Declared(size) => mentions(size, call.function.params[other].name),
            extent => [Extent::Length(other), Extent::Bytes(other)].contains(extent),
        },
        role => role == Some(&Role::End(other)),
    };
    let built = (0..call.arguments.len()).filter(|&at| call.built(at).is_some());
    let kept = built
        .clone()
        .filter(|&at| call.built(at).is_some_and(|it| it.lifetime == Lifetime::Object));
    let tied = |at: usize| {
        Vec::from_iter(built.clone().filter(|&other| depends(at, other) || depends(other, at)))
    };
    cfa::reachable(Vec::from_iter(kept), tied).into_iter().collect()
}

/// The argument for a parameter of the type `ty`, which points to the object or to a pointer to it.
fn pass(object: &Object<'_, '_>, ty: &Type) -> String {
    let is_pointer = object.lifecycle.memory == Memory::Library;
    if ty.record().is_some() {
        if is_pointer { format!("*{}", object.name) } else { object.name.clone() }
    } else if is_pointer && ty.target().and_then(Type::target).is_none() {
        object.name.clone()
    } else {
        format!("&{}", object.name)
    }
}
