// SPDX-License-Identifier: Apache-2.0
//! Whether a thread or a signal handler could tell that iterations have been skipped.
//!
//! A handler that cleans up and calls `exit` sees a single state of the loop, and the arbitrary
//! iteration has all of them. A handler that sets a flag and returns may run in every iteration, so
//! the flag must have no part in the frame. A thread may access all globals and memory.

use std::collections::BTreeSet;

use c_libc::Fact;
use c_syntax::Token;
use cfa::{FuncId, Module, ObjectId, Op, Role, Scope, VarId, plain_name};
use cfa_analysis::{Bodies, Effects};

use super::code::Code;
use super::frame::{Base, Frame};
use super::functions::Functions;
use crate::effects::{Asynchronous, Facts};

/// What the choice of [`possible_handlers`] relies on.
const HANDLERS_ASSUMPTION: &str = "each signal handler has the type that its installation demands";

/// The code that may run while a loop does.
pub(super) struct Interference<'p> {
    cause: &'p Asynchronous,
    /// What that code may access before it lets the loop continue; `None` if that is unknown.
    footprint: Option<Footprint<'p>>,
    /// The declared objects that a pointer may point into.
    pointees: BTreeSet<ObjectId>,
}

impl<'p> Interference<'p> {
    /// Returns `None` if the program has no threads and no handlers.
    pub(super) fn of(facts: &'p Facts<'p>, functions: &Functions<'_>) -> Option<Self> {
        let cause = facts.asynchronous.as_ref()?;
        let footprint =
            if cause.is_signal { Footprint::of_handlers(facts, functions) } else { None };
        let cfa::CheckedModule { module, replay_graph, .. } = &*facts.program.checked;
        let with_dead_stores = Module { graph: replay_graph.clone(), ..module.clone() };
        let mut pointees =
            BTreeSet::from_iter(cfa_analysis::copied_addresses(&with_dead_stores, []));
        if !facts.knows_callees {
            let objects = (0..module.objects.len()).map(ObjectId::new);
            pointees.extend(objects.filter(|object| module.objects[object.index()].is_exposed));
        }
        Some(Self { cause, footprint, pointees })
    }

    /// Fails with the reason if the other code may access what `frame` writes or relies on.
    /// Adds to `code` what the answer assumes.
    pub(super) fn check(&self, code: &mut Code<'_>, frame: &Frame) -> Result<(), String> {
        let own = Footprint::of_frame(code, frame);
        let is_shared = match &self.footprint {
            Some(other) => self.may_reach(&own, other) || self.may_reach(other, &own),
            None => !own.places.is_empty(),
        };
        if !own.places.is_empty() {
            code.assumptions.insert(HANDLERS_ASSUMPTION);
        }
        let races_on_counter = !self.cause.is_signal && !code.opaque_calls.is_empty();
        if is_shared || races_on_counter { Err(self.cause.refusal()) } else { Ok(()) }
    }

    fn may_reach(&self, from: &Footprint<'_>, to: &Footprint<'_>) -> bool {
        let is_pointee = |place: &Place| matches!(place, Place::Object(object) if self.pointees.contains(object));
        !from.places.is_disjoint(&to.places)
            || (from.places.contains(&Place::Pointee) && to.places.iter().any(is_pointee))
    }
}

/// Storage that the functions of a program can share.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Place {
    Global(VarId),
    Object(ObjectId),
    /// Whatever a pointer may point into.
    Pointee,
    Errno,
}

/// The places that some code accesses.
struct Footprint<'p> {
    module: &'p Module,
    places: BTreeSet<Place>,
}

impl<'p> Footprint<'p> {
    fn new(facts: &Facts<'p>) -> Self {
        Self { module: &facts.program.checked.module, places: BTreeSet::new() }
    }

    /// What skipped iterations write, and the storage of the pointers by which that is described.
    fn of_frame(code: &Code<'p>, frame: &Frame) -> Self {
        let mut footprint = Self::new(code.site.facts);
        if code.sets_errno {
            footprint.places.insert(Place::Errno);
        }
        for &var in frame.variables.keys() {
            footprint.add_variable(var);
        }
        for base in frame.memory.keys() {
            footprint.add_target_of(base);
        }
        let cells = frame.memory.values().flat_map(|parts| parts.values());
        for target in frame.variables.values().chain(cells) {
            for base in target.values.offsets.keys() {
                footprint.add_source_of(base);
            }
        }
        footprint
    }

    /// What the runs of signal handlers that return may access; `None` if that is unknown.
    fn of_handlers(facts: &Facts<'p>, functions: &Functions<'_>) -> Option<Self> {
        let cfa::CheckedModule { module, replay_graph, .. } = &*facts.program.checked;
        let bodies = Bodies::new(module, replay_graph, functions.returning.concat());
        let mut effects = Effects::default();
        for func in bodies.call_graph().reachable(possible_handlers(facts, functions)) {
            if may_hide_accesses(facts, functions, func) {
                return None;
            }
            // The library has been given nothing but literals.
            if !module.is_model(func) {
                for &at in bodies.of(func) {
                    effects.add_operation(&module.exprs, &replay_graph.edges[at].op);
                }
            }
        }
        (!effects.unsupported).then(|| Self::of_effects(facts, &effects))
    }

    fn of_effects(facts: &Facts<'p>, effects: &Effects) -> Self {
        let mut footprint = Self::new(facts);
        for var in effects.vars() {
            footprint.add_variable(var);
        }
        for objects in [&effects.used_objects, &effects.written_objects] {
            footprint.places.extend(objects.has_indirect.then_some(Place::Pointee));
            for &object in &objects.named {
                footprint.add_object(object);
            }
        }
        footprint
    }

    /// Adds the object that `base` points into, and the storage from which `base` is read.
    fn add_target_of(&mut self, base: &Base) {
        if let Base::Object(object) = base {
            self.add_object(*object);
        } else {
            self.places.insert(Place::Pointee);
            self.add_source_of(base);
        }
    }

    /// Adds the storage from which `base` is read.
    fn add_source_of(&mut self, base: &Base) {
        match base {
            Base::Value(var) => self.add_variable(*var),
            Base::Loaded(holder, _) => self.add_target_of(holder),
            Base::Element { holder, index, .. } => {
                self.add_target_of(holder);
                self.add_variable(*index);
            }
            Base::Object(_) | Base::Allocated(_) => {}
        }
    }

    fn add_object(&mut self, object: ObjectId) {
        let declared = &self.module.objects[object.index()];
        if declared.role == Role::Errno {
            self.places.insert(Place::Errno);
        } else if !declared.constant {
            self.places.insert(Place::Object(object));
        }
    }

    fn add_variable(&mut self, var: VarId) {
        let declared = &self.module.vars[var.index()];
        if declared.role == Role::Errno {
            self.places.insert(Place::Errno);
        } else if declared.scope == Scope::Global {
            self.places.insert(Place::Global(var));
        }
    }
}

/// The functions that may be installed as signal handlers.
fn possible_handlers(facts: &Facts<'_>, functions: &Functions<'_>) -> Vec<FuncId> {
    let module = &facts.program.checked.module;
    let (named, taken) = (
        named_handlers(module, functions),
        BTreeSet::from_iter(cfa_analysis::taken_functions(module)),
    );
    let may_be_handler = |id: &FuncId| {
        let function = &module.funcs[id.index()];
        if let Some(named) = &named {
            return named.contains(&*function.name);
        }
        // The parameters are those of `sa_handler` or `sa_sigaction`, or none as in old code.
        let first = function.params.first().map(|param| module.vars[param.index()].ty);
        taken.contains(id)
            && matches!(function.params.len(), 0 | 1 | 3)
            && first.is_none_or(|ty| ty.bits <= module.machine.int_bits)
    };
    (0..module.funcs.len()).map(FuncId::new).filter(may_be_handler).collect()
}

/// The names of the handlers, if each installation has the form `signal(number, name)`.
fn named_handlers<'p>(module: &'p Module, functions: &Functions<'_>) -> Option<BTreeSet<&'p str>> {
    let mut names = BTreeSet::new();
    for edge in functions.edges {
        let Op::Call { callee, args, .. } = &edge.op else { continue };
        match &*module.funcs[callee.index()].name {
            "sigaction" => return None,
            "signal" if module.exprs.as_const(*args.get(1)?).is_none() => {
                let (handler, _) = module.exprs.as_address(args[1])?;
                names.insert(&*module.objects[handler.index()].name);
            }
            _ => {}
        }
    }
    Some(names)
}

/// Whether a run of a function that returns may access storage without an edge that shows it. For
/// example, `write(1, &count, 4);` has no load.
fn may_hide_accesses(facts: &Facts<'_>, functions: &Functions<'_>, func: FuncId) -> bool {
    let function = &facts.program.checked.module.funcs[func.index()];
    if facts.missing_functions.contains(&*function.name) {
        return true;
    }
    let Some(file) = facts.files.get(function.span.file as usize) else { return false };
    let tokens = file.within(&(function.span.start as usize..function.span.end as usize));
    let may_hide = |(at, token): (usize, &Token<'_>)| {
        let name = token.text;
        if facts.missing_functions.contains(name) || name.trim_matches('_') == "asm" {
            return true;
        }
        let is_harmless =
            name == "signal" || Fact::EndsProcess.holds_for(name) || Fact::LongJump.holds_for(name);
        c_libc::names::is_function(plain_name(name))
            && !is_harmless
            && !begins_with_literal_arguments(&tokens[at + 1..])
    };
    !functions.returning[func.index()].is_empty() && tokens.iter().enumerate().any(may_hide)
}

/// Whether `tokens` begin with a list of arguments such as `(2, "bye", 3)`.
fn begins_with_literal_arguments(tokens: &[Token<'_>]) -> bool {
    let mut texts = tokens.iter().map(|token| token.text).take_while(|text| *text != ")");
    let is_literal =
        |text: &str| text.starts_with(|first: char| first.is_ascii_digit() || first == '"');
    texts.next() == Some("(") && texts.all(|text| text == "," || is_literal(text))
}
