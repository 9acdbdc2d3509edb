// SPDX-License-Identifier: Apache-2.0
//! The storage of a program that code outside its graph cannot change.
//!
//! After `pthread_create(&thread, 0, work, 0)`, a global that `work` assigns to may change at any
//! time. A global that only `main` assigns to does not, nor does a local array that is only ever
//! subscripted. The analysis is syntactic, so it also covers functions that no edge calls.

use std::collections::BTreeSet;

use cfa::{
    Behaviour, CheckedModule, Construct, ExprId, FuncId, Linkage, Module, ObjectId, ObjectOp, Op,
    Role, Scope, VarId,
};
use fixedbitset::FixedBitSet;
use rustc_hash::FxHashSet;
use serde::{Deserialize, Serialize};

use crate::CallGraph;
use crate::effects::{Effects, ModRef, TrackedVariables};
use crate::subexpressions::for_each_object;

/// How much of the program's state unanalysed code may change. Each level includes those before it.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug, Serialize, Deserialize,
)]
pub enum Damage {
    /// Nothing may be changed.
    #[default]
    None,
    /// What any pointer can reach: allocated objects, and those whose addresses are exposed.
    Pointer,
    /// What a call of code outside the program can change: also the state of the library, and what
    /// the [callable](Interference::is_callable) functions write.
    Call,
    /// What [foreign](Construct::is_foreign) code can change: also the variables with external
    /// linkage, and what the functions with external linkage write.
    Foreign,
    /// What another thread (possibly the main thread) can change: also every global that is ever
    /// written.
    Thread,
    /// All global variables and all objects.
    All,
}

impl Damage {
    /// What an unsupported construct may change before execution goes on after it.
    pub fn of(construct: &Construct) -> Self {
        match (construct.is_call(), construct.is_foreign()) {
            (true, false) => Self::Call,
            (true, true) => Self::Foreign,
            (false, _) => Self::All,
        }
    }
}

/// Which globals and objects unanalysed code, such as a library, thread or handler, may change, and
/// which functions of the module it may call.
pub struct Interference {
    /// The lowest [`Damage`] level that may change each global variable.
    variables: Vec<Damage>,
    /// The lowest [`Damage`] level that may change each declared object.
    objects: Vec<Damage>,
    callable: BTreeSet<FuncId>,
    /// The functions that may be called after a construct, such as the start of a thread, that lets
    /// outside code run functions of the program at any time.
    later: BTreeSet<FuncId>,
    has_start: bool,
    /// Whether one of these constructs may let functions run, and does not only write memory later.
    calls_later: bool,
    /// Whether a callback or a signal handler may change an object during an unsupported call.
    writes_meanwhile: bool,
    may_free: bool,
    may_jump: bool,
}

impl Interference {
    /// Analyses the module of a program.
    pub fn new(checked: &CheckedModule) -> Self {
        let module = &checked.module;
        let edges = &module.graph.edges;
        let calls = CallGraph::of_module(module);
        let taken = taken_functions(module);
        let reachable = module.reachable_edges();
        let (mut starts, mut foreign_callers) = (Vec::new(), BTreeSet::new());
        for &at in &reachable {
            if matches!(&edges[at].op, Op::Unsupported { construct } if Self::is_start(construct)) {
                starts.push(at);
            }
        }
        for (at, edge) in edges.iter().enumerate() {
            // A model calls through no pointers but those that the program has given it.
            if matches!(&edge.op, Op::Unsupported { construct } if construct.is_foreign())
                && !module.is_model(module.func_of(at))
            {
                foreign_callers.insert(module.func_of(at));
            }
        }
        let has_foreign = reachable.iter().any(|&at| foreign_callers.contains(&module.func_of(at)));
        let callable = calls.reachable(entry_points(module));
        let exported = calls.reachable(external_functions(module));
        // Any call may lead to foreign code, if that lasts or a callable function runs some.
        let has_asynchronous = starts.iter().any(|&at| is_asynchronous(&edges[at].op));
        let is_lasting =
            has_asynchronous || starts.iter().any(|&at| starts_foreign_code(&edges[at].op));
        let by_name = if is_lasting || !callable.is_disjoint(&foreign_callers) {
            Damage::Call
        } else {
            Damage::Foreign
        };

        let mut startup = FixedBitSet::with_capacity(edges.len());
        startup.extend(module.startup_edges());
        let mut defined = FxHashSet::default();
        for edge in startup.ones().map(|at| &edges[at]) {
            if let Op::Assign { var, .. } = edge.op
                && checked.is_users(edge.span)
            {
                defined.insert(var);
            }
        }
        let tracked = TrackedVariables::new(module, |var| defined.contains(&var));
        let mod_ref = ModRef::of_edges(module, &module.graph, startup.zeroes(), &tracked);
        let functions = (0..module.funcs.len()).map(FuncId::new);
        let by_any = mod_ref.of_bodies(functions.clone());
        let by_exported = mod_ref.of_bodies(exported.into_iter().filter(|_| has_foreign));
        let mut by_callable = mod_ref.of_bodies(callable.iter().copied());
        by_callable.writes_anything |= has_asynchronous;
        // The library may write what its models do.
        let by_models = mod_ref.of_bodies(functions.filter(|&func| module.is_model(func)));
        by_callable.writes.extend(by_models.writes);
        let writes_variable =
            |code: &Effects, var| code.writes_anything || code.writes.contains(&var);
        let writes_object = |code: &Effects, object| {
            code.writes_anything || code.written_objects.named.contains(&object)
        };

        let of_variable = |(index, var): (usize, &cfa::Var)| {
            let id = VarId::new(index);
            let is_own = defined.contains(&id)
                && !var.temporary
                && matches!(var.role, Role::Ordinary | Role::StaticLocal);
            if !is_own || writes_variable(&by_callable, id) {
                Damage::Call
            } else if has_foreign && var.is_external || writes_variable(&by_exported, id) {
                by_name
            } else if writes_variable(&by_any, id) {
                Damage::Thread
            } else {
                Damage::All
            }
        };
        let copied = copied_addresses(module, []);
        let of_object = |(index, object): (usize, &cfa::Object)| {
            let id = ObjectId::new(index);
            if object.is_exposed || copied.contains(&id) {
                Damage::Pointer
            } else if object.scope != Scope::Global {
                Damage::All
            } else if object.visible.is_none() || writes_object(&by_callable, id) {
                Damage::Call
            } else if writes_object(&by_exported, id) {
                by_name
            } else {
                Damage::Thread
            }
        };

        // A function of the library that is passed on may be `free`, or `longjmp`.
        let is_undefined = |func: &FuncId| module.funcs[func.index()].body.is_none();
        let is_long_jump = |name: &str| module.has_behaviour(name, Behaviour::Jumps);
        let returns_twice = |name: &str| module.has_behaviour(name, Behaviour::ReturnsTwice);
        let is_jump = |(name, func): &(std::sync::Arc<str>, FuncId)| {
            callable.contains(func) && is_long_jump(name)
        };
        let releases = by_callable.frees || by_callable.closes || by_callable.unsupported;
        let calls_meanwhile = |&at: &usize| matches!(&edges[at].op, Op::Unsupported { construct } if construct.calls_meanwhile());
        let installs_handler = |func| module.is_model_with(func, Behaviour::InstallsHandler);
        let runs_meanwhile = reachable.iter().any(calls_meanwhile)
            || (0..module.funcs.len()).map(FuncId::new).any(installs_handler);
        let written = &by_callable.written_objects;
        let writes_objects = releases || written.has_indirect || !written.named.is_empty();
        Self {
            writes_meanwhile: runs_meanwhile && writes_objects,
            variables: module.vars.iter().enumerate().map(of_variable).collect(),
            objects: module.objects.iter().enumerate().map(of_object).collect(),
            later: calls.reachable(called_after(module, &starts)),
            has_start: !starts.is_empty(),
            calls_later: starts.iter().any(
                |&at| matches!(&edges[at].op, Op::Unsupported { construct } if construct.calls_later()),
            ),
            may_free: is_lasting || releases || taken.iter().any(is_undefined),
            may_jump: checked.mentions.iter().any(is_jump)
                || is_lasting && checked.mentions.iter().any(|(name, _)| returns_twice(name))
                || taken.iter().any(|func| is_long_jump(&module.funcs[func.index()].name)),
            callable,
        }
    }

    /// Whether an unsupported construct lets outside code call functions of the program at any
    /// later time, as starting a thread does. The effects at those times are at most
    /// [`Damage::Call`].
    pub fn is_start(construct: &Construct) -> bool {
        construct.may_interfere() && construct.is_call()
            || matches!(construct, Construct::Asynchronous(_))
    }

    /// Whether unanalysed code with the effects `damage` may change the global variable `var`.
    pub fn changes_variable(&self, damage: Damage, var: VarId) -> bool {
        damage >= self.variables[var.index()]
    }

    /// Whether unanalysed code with the effects `damage` may change the declared `object`.
    pub fn changes_object(&self, damage: Damage, object: ObjectId) -> bool {
        damage >= self.objects[object.index()]
    }

    /// Whether code outside the program can run a function: it or a caller is an [entry
    /// point](entry_points).
    pub fn is_callable(&self, func: FuncId) -> bool {
        self.callable.contains(&func)
    }

    /// The functions that may run asynchronously, without a call edge: all that outside code can
    /// call if a construct [calls later](Construct::calls_later), and otherwise none.
    pub fn concurrent(&self) -> impl Iterator<Item = FuncId> {
        self.calls_later.then_some(&self.callable).into_iter().flatten().copied()
    }

    /// Whether a reachable construct [calls later](Construct::calls_later).
    pub fn calls_later(&self) -> bool {
        self.calls_later
    }

    /// What an unsupported `construct` may change at once. If a callback or a handler may write meanwhile, that is more
    /// than the points-to analysis lets the C library change.
    pub fn of_construct(&self, construct: &Construct) -> Damage {
        let least = if self.writes_meanwhile { Damage::Foreign } else { Damage::None };
        Damage::of(construct).max(least)
    }

    /// Whether a function is among the [concurrent](Self::concurrent) ones.
    pub fn is_concurrent(&self, func: FuncId) -> bool {
        self.calls_later && self.is_callable(func)
    }

    /// The most that unanalysed code may change at any time, in any function.
    pub fn at_worst(&self) -> Damage {
        if self.has_start { Damage::Thread } else { Damage::None }
    }

    /// What unanalysed code may change at any time from the entry of `func` on.
    pub fn at_entry(&self, func: FuncId) -> Damage {
        if self.is_concurrent(func) {
            Damage::Thread
        } else if self.later.contains(&func) {
            Damage::Call
        } else {
            Damage::None
        }
    }

    /// Whether the functions that outside code can call may end the lifetime of an allocated
    /// object.
    pub fn may_free(&self) -> bool {
        self.may_free
    }

    /// Whether the [concurrent](Self::concurrent) functions may call `longjmp`. As handlers, they then
    /// change the flow of control too.
    pub fn may_jump(&self) -> bool {
        self.calls_later && self.may_jump
    }
}

/// Whether an operation lets foreign code run at any later time, as a call of `dlopen` does.
pub fn starts_foreign_code(op: &Op) -> bool {
    matches!(op, Op::Unsupported { construct }
        if Interference::is_start(construct) && construct.is_foreign())
}

fn is_asynchronous(op: &Op) -> bool {
    matches!(op, Op::Unsupported { construct: Construct::Asynchronous(_) })
}

/// The functions that a thread, a handler or a library may call at any time: those whose addresses are
/// taken, those with external linkage if [foreign code is started](starts_foreign_code), and all of the user's
/// after an [asynchronous](Construct::Asynchronous) construct.
pub fn entry_points(module: &Module) -> Vec<FuncId> {
    let edges = &module.graph.edges;
    let reaches = |is_wanted: fn(&Op) -> bool| {
        edges.iter().any(|edge| is_wanted(&edge.op))
            && module.reachable_edges().into_iter().any(|at| is_wanted(&edges[at].op))
    };
    let mut found = taken_functions(module);
    if reaches(is_asynchronous) {
        found.extend(users_functions(module).chain([module.main]));
    } else if reaches(starts_foreign_code) {
        found.extend(external_functions(module));
    }
    found
}

/// The functions that the user defines, except for the entry function.
fn users_functions(module: &Module) -> impl Iterator<Item = FuncId> {
    (0..module.funcs.len()).map(FuncId::new).filter(|&func| {
        module.funcs[func.index()].body.is_some() && !module.is_model(func) && func != module.main
    })
}

/// The functions with external linkage that the user defines, except for the entry function.
fn external_functions(module: &Module) -> impl Iterator<Item = FuncId> {
    users_functions(module).filter(|func| module.funcs[func.index()].linkage == Linkage::External)
}

/// The functions whose addresses are taken. The module has an object of size 0 with the name of
/// each such function.
pub fn taken_functions(module: &Module) -> Vec<FuncId> {
    let objects = module.objects.iter().filter(|object| object.size == 0);
    let names = FxHashSet::from_iter(objects.map(|object| &object.name));
    let functions = (0..module.funcs.len()).map(FuncId::new);
    functions.filter(|func| names.contains(&module.funcs[func.index()].name)).collect()
}

/// The objects whose addresses get into a variable or into memory, or occur in one of `passed_on`.
pub fn copied_addresses(
    module: &Module,
    passed_on: impl IntoIterator<Item = ExprId>,
) -> FxHashSet<ObjectId> {
    let mut copied = Vec::from_iter(passed_on);
    for edge in &module.graph.edges {
        let op = match edge.op.as_object() {
            Some(ObjectOp::When(_, inner) | ObjectOp::UnlessSameObject(_, inner)) => inner,
            _ => &edge.op,
        };
        match op {
            Op::Assign { value, .. } | Op::Store { value, .. } => copied.push(*value),
            Op::Call { args, .. } => copied.extend(args.iter().copied()),
            _ => {}
        }
    }
    let (mut found, mut seen) = (FxHashSet::default(), FxHashSet::default());
    for value in copied {
        for_each_object(&module.exprs, value, &mut seen, &mut |object| {
            found.insert(object);
        });
    }
    found
}

/// The callees of the calls that may follow one of the edges `starts`, in its function or in a caller.
fn called_after(module: &Module, starts: &[usize]) -> BTreeSet<FuncId> {
    let mut found = BTreeSet::new();
    if starts.is_empty() {
        return found;
    }
    let (edges, leaving) = (&module.graph.edges, module.graph.leaving());
    let mut returns = vec![Vec::new(); module.funcs.len()];
    for edge in edges {
        if let Op::Call { callee, .. } = edge.op {
            returns[callee.index()].push(edge.dst);
        }
    }
    let mut open = Vec::from_iter(starts.iter().map(|&at| edges[at].dst));
    let mut seen = FixedBitSet::with_capacity(module.graph.len());
    while let Some(node) = open.pop() {
        if seen.put(node.index()) {
            continue;
        }
        open.append(&mut returns[module.graph.func(node).index()]);
        for &at in leaving.of(node.index()) {
            let edge = &edges[at as usize];
            open.push(edge.dst);
            if let Op::Call { callee, .. } = edge.op {
                found.insert(callee);
            }
        }
    }
    found
}
