// SPDX-License-Identifier: Apache-2.0
//! Turns a protocol into the statements of a driver.

mod call;

use std::collections::BTreeSet;

use c_sema::model::DeclarationKind;
use itertools::Itertools;

use self::call::{OnFailure, Site};
use super::callbacks::{Behaviour, Callback};
use super::calls::Call;
use super::handles::Memory;
use super::protocol::{Lifecycle, Protocol};
use super::statements::{Helper, Program, Scenario, Statement, choice};
use crate::types::Type;
use crate::unit::Unit;

/// The names that drivers and their replays use for other things than variables.
const RESERVED: [&str; 11] = [
    "calloc", "fclose", "fopen", "free", "main", "malloc", "memcpy", "memset", "strdup", "strlen",
    "times",
];

/// The driver that is appended to the unit `host`.
pub(super) fn write<'a>(
    host: &'a Unit<'a>,
    protocol: &'a Protocol<'a>,
    max_length: u32,
) -> Program {
    let functions = protocol.calls().map(|call| call.function.name);
    let mut writer = Writer {
        host,
        protocol,
        max_length,
        globals: functions.chain(RESERVED).map(String::from).collect(),
        helpers: Vec::new(),
        frame: Frame::default(),
    };
    let mut scenarios =
        Vec::from_iter(protocol.lifecycles.iter().map(|it| writer.scenario(Some(it))));
    if scenarios.is_empty() || !protocol.independent.is_empty() {
        scenarios.push(writer.scenario(None));
    }
    Program { helpers: writer.helpers, scenarios }
}

/// The variable that holds an object, or the pointer to it.
struct Object {
    name: String,
    memory: Memory,
}

/// What a scenario has in its outermost block.
#[derive(Default)]
struct Frame {
    names: BTreeSet<String>,
    /// The declarations of the buffers that constructors allocate and objects keep.
    declarations: Vec<Statement>,
    /// The allocations of the buffers that operations keep, which precede the loop.
    allocations: Vec<Statement>,
    /// The buffers that are freed last.
    kept: Vec<String>,
}

struct Writer<'a> {
    host: &'a Unit<'a>,
    protocol: &'a Protocol<'a>,
    max_length: u32,
    /// The names at file scope that the driver uses.
    globals: BTreeSet<String>,
    helpers: Vec<Helper>,
    frame: Frame,
}

impl<'a> Writer<'a> {
    /// The life of one object, or else the calls that need none.
    fn scenario(&mut self, lifecycle: Option<&'a Lifecycle<'a>>) -> Scenario {
        let protocol = self.protocol;
        let mut start = Vec::new();
        for call in &protocol.setup {
            start.push(Statement::Block(
                self.call(call, Site::before_loop(&[], OnFailure::Discard)),
            ));
        }
        let (mut cases, mut end) = (Vec::new(), Vec::new());
        if let Some(lifecycle) = lifecycle {
            let objects = self.create_objects(lifecycle, &mut start);
            cases = self.operations(lifecycle, &objects);
            end = objects.iter().flat_map(|object| self.destroy(lifecycle, object)).collect();
        }
        for call in &protocol.independent {
            if lifecycle.is_none() || call.function.writes_globals() {
                cases.push(self.call(call, Site::on(&[])));
            }
        }
        end.extend(
            protocol.teardown.iter().map(|call| Statement::Block(self.call(call, Site::on(&[])))),
        );

        let Frame { declarations, allocations, kept, .. } = std::mem::take(&mut self.frame);
        let mut body = [declarations, start, allocations].concat();
        if !cases.is_empty() {
            body.push(Statement::Loop(choice(cases)));
        }
        body.extend(end);
        body.extend(kept.iter().map(|buffer| Statement::Line(format!("free({buffer});"))));
        let subject = lifecycle.and_then(|it| it.name.rsplit(' ').next()).unwrap_or("functions");
        Scenario { name: self.global_name(&format!("use_{subject}")), body }
    }

    /// Appends the creation of the object to `code`, and of a second one if an operation needs it.
    fn create_objects(
        &mut self,
        lifecycle: &'a Lifecycle<'a>,
        code: &mut Vec<Statement>,
    ) -> Vec<Object> {
        let mut names = vec![lifecycle.variable];
        names.extend(lifecycle.has_second_object().then_some("other"));
        let mut objects = Vec::new();
        for name in names {
            let object = Object { name: self.outer_name(name), memory: lifecycle.memory };
            // The driver can simply return only as long as there is nothing to destroy.
            let is_first = objects.is_empty() && self.protocol.setup.is_empty();
            code.extend(self.create(
                lifecycle,
                &object,
                if is_first { OnFailure::Return } else { OnFailure::Discard },
            ));
            objects.push(object);
        }
        objects
    }

    fn create(
        &mut self,
        lifecycle: &'a Lifecycle<'a>,
        object: &Object,
        on_failure: OnFailure,
    ) -> Vec<Statement> {
        let ty = match (lifecycle.memory, lifecycle.ty.target()) {
            (Memory::Caller, Some(structure)) => structure,
            _ => &lifecycle.ty,
        };
        let declaration = declare(ty, &object.name);
        let objects = [object];
        let is_outermost = lifecycle.constructors.len() == 1;
        let site = Site { is_outermost, ..Site::before_loop(&objects, on_failure) };
        let mut code =
            choice(lifecycle.constructors.iter().map(|call| self.call(call, site)).collect());
        for statement in &mut code {
            if let Statement::Call(text) = statement
                && let Some(value) = text.strip_prefix(&format!("{} = ", object.name))
            {
                *text = format!("{declaration} = {value}");
                return code;
            }
        }
        let initialiser = match lifecycle.memory {
            Memory::Library => " = NULL",
            Memory::Caller if lifecycle.starts_zeroed() => " = {0}",
            Memory::Caller => "",
        };
        code.insert(0, Statement::Line(format!("{declaration}{initialiser};")));
        code
    }

    /// The cases of the loop. An operation on two objects gets them in both orders.
    fn operations(
        &mut self,
        lifecycle: &'a Lifecycle<'a>,
        objects: &[Object],
    ) -> Vec<Vec<Statement>> {
        let (forwards, backwards) =
            (objects.iter().collect_vec(), objects.iter().rev().collect_vec());
        let mut cases = Vec::new();
        for call in &lifecycle.operations {
            cases.push(self.call(call, Site::on(&forwards)));
            if call.has_second_object() {
                cases.push(self.call(call, Site::on(&backwards)));
            }
        }
        cases
    }

    fn destroy(&mut self, lifecycle: &'a Lifecycle<'a>, object: &Object) -> Vec<Statement> {
        let cases = lifecycle.destructors.iter().map(|call| self.call(call, Site::on(&[object])));
        let mut code = vec![Statement::Block(choice(cases.collect()))];
        if lifecycle.needs_free {
            code.push(Statement::Line(format!("free({});", object.name)));
        }
        code
    }

    fn call(&mut self, call: &'a Call<'a>, site: Site<'_>) -> Vec<Statement> {
        call::write(self, call, site)
    }

    /// Whether a new variable with this name would hide something that the driver may need.
    fn is_taken(&self, name: &str) -> bool {
        self.globals.contains(name)
            || self.frame.names.contains(name)
            || self.host.spelling(name, DeclarationKind::Typedef).is_some()
    }

    /// Reserves a name in the outermost block of the current scenario.
    fn outer_name(&mut self, wanted: &str) -> String {
        let name = unused_name(wanted, |name| self.is_taken(name));
        self.frame.names.insert(name.clone());
        name
    }

    /// Reserves a name at file scope.
    fn global_name(&mut self, wanted: &str) -> String {
        let name = unused_name(wanted, |name| self.is_taken(name) || self.host.declares(name));
        self.globals.insert(name.clone());
        name
    }

    /// The name of the helper whose text `define` makes from a name. Equal helpers are shared.
    fn helper(
        &mut self,
        wanted: &str,
        least_result: Option<i8>,
        define: impl Fn(&str) -> String,
    ) -> String {
        if let Some(known) = self.helpers.iter().find(|it| it.text == define(&it.name)) {
            return known.name.clone();
        }
        let name = self.global_name(&format!("driver_{wanted}"));
        self.helpers.push(Helper { name: name.clone(), text: define(&name), least_result });
        name
    }

    /// The name of a function that does what `callback` is to do.
    fn callback(&mut self, callback: &Callback<'_>) -> String {
        let (body, least_result) = match &callback.behaviour {
            Behaviour::Frees(_) if callback.head("") == "void (void *arg1)" => {
                return "free".into();
            }
            Behaviour::Frees(object) => (format!(" {{ free((void *){object}); }}"), None),
            Behaviour::Nothing => (" {}".into(), None),
            Behaviour::ReturnsFrom(least) => (String::new(), Some(*least)),
            Behaviour::Allocates(call) => (
                format!(
                    " {{\n  void *memory = {call};\n  if (!memory) abort();\n  return memory;\n}}"
                ),
                None,
            ),
        };
        self.helper(callback.name, least_result, |name| {
            format!("static {}{body}", callback.head(name))
        })
    }

    /// The name of a structure of the type `ty` that holds the `callbacks`.
    fn table(&mut self, ty: &Type<'_>, callbacks: &[Callback<'_>]) -> String {
        let members =
            callbacks.iter().map(|it| format!(".{} = {}", it.name, self.callback(it))).join(", ");
        self.helper("table", None, |name| format!("static {} = {{{members}}};", declare(ty, name)))
    }
}

/// The first of `wanted`, `wanted_2`, `wanted_3` and so on that is not taken.
fn unused_name(wanted: &str, is_taken: impl Fn(&str) -> bool) -> String {
    let numbered = (2..).map(|number| format!("{wanted}_{number}"));
    let mut names = std::iter::once(wanted.to_owned()).chain(numbered);
    names.find(|name| !is_taken(name)).expect("finitely many names are taken")
}

/// The declaration of a variable that can be assigned. A type without a name is only ever reached
/// through a pointer.
fn declare(ty: &Type<'_>, name: &str) -> String {
    ty.writable().declare(name).unwrap_or_else(|| format!("void *{name}"))
}
