// SPDX-License-Identifier: Apache-2.0
//! The side effects of loops (mod(B) in section 3.1 of the paper), from [`cfa_analysis::Effects`].
//!
//! A grafted summary must over-approximate the CFA. An emitted one must over-approximate the C
//! program, which does more: it performs dead stores, assigns variables of unsupported types, and
//! runs code in other translation units. [`Facts`] accounts for these under [`Purpose::Emission`].

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use c_libc::Fact;
use cfa::{
    EdgeId, FuncId, HavocOrigin, LoopGraph, NodeId, Op, Program, Scope, Span, UndefinedFunctions,
    VarId,
};
use cfa_analysis::{ModRef, OpEffect};

use crate::emit::File;
use crate::loops::{Obligations, Purpose};

/// The entry function that the front end gives to files without one.
const LIBRARY_ENTRY: &str = "__cpa_library";

/// What a loop may do, including the functions that it calls.
#[derive(Debug)]
pub(crate) struct Effects {
    /// The assigned variables, without the locals of callees.
    pub(crate) vars: BTreeSet<VarId>,
    /// The edges that write to memory.
    pub(crate) stores: Vec<EdgeId>,
    /// The transitive callees.
    pub(crate) callees: BTreeSet<FuncId>,
    /// A construct whose effects are unknown.
    pub(crate) unknown: Option<String>,
    /// Whether the loop contains a target.
    pub(crate) violates: bool,
    /// Whether the loop reads inputs.
    pub(crate) inputs: bool,
    /// Whether the loop accesses, allocates or frees memory.
    pub(crate) memory: bool,
    /// Whether the loop allocates or frees memory.
    pub(crate) allocates: bool,
    /// Whether the loop accesses variables with static storage duration.
    pub(crate) globals: bool,
}

/// Something that may start a thread or install a handler.
pub(crate) struct Asynchronous {
    /// The called function in quotes, or the place of another construct.
    cause: String,
    /// Whether nothing but signal handlers may run.
    pub(crate) is_signal: bool,
}

impl Asynchronous {
    /// The reason for leaving a loop alone that accesses shared storage.
    pub(crate) fn refusal(&self) -> String {
        format!(
            "{} may start a thread or install a handler that shares data with the loop",
            self.cause
        )
    }
}

/// Whole-program facts that the analyses of all loops share.
pub(crate) struct Facts<'p> {
    pub(crate) program: &'p Program,
    pub(crate) targets: &'p BTreeSet<NodeId>,
    pub(crate) purpose: Purpose,
    /// Whether the targets have been proved unreachable.
    pub(crate) is_safe: bool,
    pub(crate) obligations: Obligations,
    pub(crate) files: Vec<File<'p>>,
    /// The locations where something happens that no edge describes, and what it is.
    pub(crate) unknown: BTreeMap<NodeId, String>,
    /// Reachable code that is missing from the CFA. It may create aliases and call back, so
    /// points-to sets and invariants of the CFA need not hold in the C program.
    pub(crate) missing_code: Option<String>,
    /// Whether a valid pointer to a function can only come from code that the CFA has.
    pub(crate) knows_callees: bool,
    /// The functions of which another file may have the definition that is called, each with the word
    /// that allows it.
    pub(crate) overridable: BTreeMap<&'p str, &'static str>,
    /// The functions outside the C library of which another file has, or may have, the definition.
    pub(crate) missing_functions: BTreeSet<&'p str>,
    /// Why other code may run while a loop does.
    pub(crate) asynchronous: Option<Asynchronous>,
    /// An unsupported attribute or pragma, which may affect any statement.
    pub(crate) pervasive: Option<String>,
    /// The locations at which each ghost variable is read.
    ghost_reads: BTreeMap<VarId, Vec<NodeId>>,
    /// The mod/ref analysis of the program. For emission, the analysis includes dead stores.
    mod_ref: ModRef,
    pointers: OnceCell<Vec<bool>>,
}

impl<'p> Facts<'p> {
    pub(crate) fn new(
        program: &'p Program,
        targets: &'p BTreeSet<NodeId>,
        purpose: Purpose,
    ) -> Self {
        let mut unknown = BTreeMap::new();
        let mut pervasive = None;
        let mut ghost_reads: BTreeMap<VarId, Vec<NodeId>> = BTreeMap::new();
        for edge in &program.edges {
            for var in program.read_by(&edge.op).into_iter().filter(|var| program.var(*var).ghost) {
                ghost_reads.entry(var).or_default().push(edge.src);
            }
            if let Op::Unsupported { construct } = &edge.op {
                let what = format!(
                    "an unsupported construct at {}: {construct}",
                    program.location(edge.span)
                );
                if edge.span.start == edge.span.end {
                    pervasive = Some(what.clone());
                }
                unknown.insert(edge.src, what);
            }
        }
        let files = program.checked.sources[..program.checked.module.library]
            .iter()
            .map(|source| File::new(&source.text))
            .collect();
        let operations = program
            .edge_ids()
            .map(|id| (program.node(program.edge(id).src).func, operation(program, purpose, id)));
        let mut facts = Self {
            program,
            targets,
            purpose,
            is_safe: false,
            obligations: match purpose {
                Purpose::Analysis => Obligations::Trusted,
                Purpose::Emission => Obligations::Emitted,
            },
            files,
            unknown,
            missing_code: None,
            knows_callees: false,
            overridable: BTreeMap::new(),
            missing_functions: BTreeSet::new(),
            asynchronous: None,
            pervasive,
            ghost_reads,
            pointers: OnceCell::new(),
            mod_ref: ModRef::from_operations(program.funcs.len(), &program.exprs, operations),
        };
        if purpose == Purpose::Emission {
            facts.add_source_effects();
        }
        facts
    }

    /// A call may use either an inline definition or the external one (C17 6.7.4).
    fn find_overridable(&mut self) {
        let program = self.program;
        self.overridable.extend(program.loop_sites.weak.iter().map(|name| (&**name, "weak")));
        if &*program.func(program.main).name != LIBRARY_ENTRY {
            return;
        }
        for func in program.funcs.iter().filter(|func| func.body.is_some()) {
            let Some(file) = self.files.get(func.span.file as usize) else { continue };
            let tokens = file.within(&(func.span.start as usize..func.span.end as usize)).iter();
            let words = tokens.map(|token| token.text.trim_matches('_'));
            let head = Vec::from_iter(words.take_while(|word| *word != "{"));
            if head.contains(&"inline") && !head.contains(&"static") {
                self.overridable.insert(&func.name, "inline");
            }
        }
    }

    fn add_source_effects(&mut self) {
        let program = self.program;
        self.find_overridable();
        let bodiless = program.funcs.iter().filter(|func| func.body.is_none());
        let is_missing = |name: &&std::sync::Arc<str>| {
            !c_libc::names::is_function(name) || program.checked.undefined.contains(name)
        };
        let undefined = bodiless.map(|func| &func.name).filter(is_missing).map(|name| &**name);
        self.missing_functions = undefined.chain(self.overridable.keys().copied()).collect();
        if program.options.undefined_functions != UndefinedFunctions::Skip {
            for (name, node, _) in
                program.calls.iter().filter(|(_, node, _)| !self.targets.contains(node))
            {
                let noreturn =
                    program.node(*node).leaving.is_empty() && !Fact::EndsProcess.holds_for(name);
                if let Some(kind) = self.overridable.get(&**name) {
                    self.unknown.insert(
                        *node,
                        format!("a call of the {kind} '{name}', which another file may override"),
                    );
                } else if noreturn || program.checked.undefined.contains(name) {
                    self.unknown.insert(
                        *node,
                        format!("a call of '{name}', which has no body; see --undefined-functions"),
                    );
                }
            }
        }
        let live = self.reachable([program.main]);
        let missing =
            self.unknown.iter().find(|(node, _)| live.contains(&program.node(**node).func));
        self.missing_code = missing.map(|(_, what)| what.clone());
        self.knows_callees = self.is_closed(&live);
        self.asynchronous = self.find_asynchronous(&live);
        self.add_library_effects();
        for (node, name) in &program.loop_sites.opaque_accesses {
            self.unknown
                .entry(*node)
                .or_insert_with(|| format!("an access to '{name}', whose type is not supported"));
        }
    }

    /// Whether the `live` functions run no missing code but that of the C library.
    fn is_closed(&self, live: &BTreeSet<FuncId>) -> bool {
        let program = self.program;
        let is_live = |node: NodeId| live.contains(&program.node(node).func);
        let calls_missing = program.calls.iter().any(|(name, node, _)| {
            is_live(*node)
                && self.unknown.contains_key(node)
                && self.missing_functions.contains(&**name)
        });
        let runs_foreign = program.edges.iter().any(|edge| {
            let Op::Unsupported { construct } = &edge.op else { return false };
            is_live(edge.src)
                && construct.is_foreign()
                && *construct != cfa::Construct::InvalidCallee
        });
        let entry = program.func(program.main);
        let has_callers =
            &*entry.name == LIBRARY_ENTRY || (&*entry.name != "main" && !entry.params.is_empty());
        !(calls_missing || runs_foreign || has_callers)
    }

    /// What may start a thread or install a handler in the `live` functions.
    fn find_asynchronous(&self, live: &BTreeSet<FuncId>) -> Option<Asynchronous> {
        let program = self.program;
        let entry = program.func(program.main);
        // What is assumed about the client of a library holds for all code that is missing.
        let is_client = |construct: &cfa::Construct| {
            matches!(construct.innermost(), cfa::Construct::Callback { function, .. } | cfa::Construct::UndefinedCall(function)
        if &*entry.name == LIBRARY_ENTRY && !c_libc::names::is_function(function))
        };
        let forks = program.calls.iter().any(|(name, ..)| Fact::Forks.holds_for(name));
        let installer =
            program.calls.iter().find(|(name, ..)| Fact::InstallsHandler.holds_for(name));
        // The front end reports at the entry function that it runs no signal handlers and no tasks.
        let is_about_signals =
            |span| span == entry.span && installer.is_some() && !program.checked.module.has_kernel;
        for edge in program.edges.iter().filter(|edge| live.contains(&program.node(edge.src).func))
        {
            let Op::Unsupported { construct } = &edge.op else { continue };
            if !construct.may_interfere() || is_client(construct) || is_about_signals(edge.span) {
                continue;
            }
            let cause = match program.calls.iter().find(|(.., span)| *span == edge.span) {
                Some((name, ..)) => format!("'{name}'"),
                None if program.is_users(edge.span) => {
                    format!("the code at {}", program.location(edge.span))
                }
                // Without a second process, the library acts only during its calls, as `glob` does.
                None if matches!(construct, cfa::Construct::Interfering(_)) && !forks => continue,
                None => "the library".to_owned(),
            };
            return Some(Asynchronous { cause, is_signal: false });
        }
        if cfa_analysis::taken_functions(&self.program.checked.module).is_empty() {
            return None;
        }
        installer.map(|(name, ..)| Asynchronous { cause: format!("'{name}'"), is_signal: true })
    }

    /// Marks calls of the C library as having unknown effects if code outside the CFA may observe
    /// them. The CFA omits the library's state, such as `errno`, unless the program reads it. But
    /// missing code may read it too, and the program's own `malloc` sees the library's allocations.
    fn add_library_effects(&mut self) {
        let program = self.program;
        let own =
            program.funcs.iter().filter(|func| func.body.is_some() && program.is_users(func.span));
        let own: BTreeSet<&str> = own.map(|func| &*func.name).collect();
        let allocator =
            Fact::ReplaceableAllocator.functions().iter().find(|&name| own.contains(name));
        let Some(observer) = allocator
            .map(|name| format!("the program's own '{name}'"))
            .or(self.missing_code.clone())
        else {
            return;
        };
        for (name, node, _) in &program.calls {
            if c_libc::names::is_function(name)
                && !own.contains(&**name)
                && !program.node(*node).leaving.is_empty()
            {
                let why = format!("a call of '{name}', whose effects are visible to {observer}");
                self.unknown.entry(*node).or_insert(why);
            }
        }
    }

    /// The places and texts of the assumptions on which the lowering of constructs in `statement` or in `funcs`
    /// relies, such as volatile accesses.
    pub(crate) fn assumptions(
        &self,
        statement: Span,
        funcs: &BTreeSet<FuncId>,
    ) -> Vec<&'p (Span, String)> {
        let spans = funcs.iter().map(|func| self.program.func(*func).span).chain([statement]);
        let within = |span: Span| {
            let all = self.program.loop_sites.assumptions.iter();
            all.filter(move |(at, _)| {
                at.file == span.file && (span.start..span.end).contains(&at.start)
            })
        };
        spans.flat_map(within).collect()
    }

    /// The operation of an edge; for emission, as it was before dead-store elimination.
    pub(crate) fn op(&self, edge: EdgeId) -> &'p Op {
        operation(self.program, self.purpose, edge)
    }

    /// The `roots` and all functions that they call, directly or indirectly.
    pub(crate) fn reachable(&self, roots: impl IntoIterator<Item = FuncId>) -> BTreeSet<FuncId> {
        self.mod_ref.call_graph().reachable(roots)
    }

    /// Whether a loop changes shadow state that a later iteration or the code after it may read.
    pub(crate) fn changes_shadow_state(&self, graph: &LoopGraph, effects: &Effects) -> bool {
        let program = self.program;
        let mut ghosts = effects.vars.iter().filter(|var| program.var(**var).ghost);
        effects.stores.iter().any(|edge| program.is_shadow(&program.edge(*edge).op))
            || ghosts
                .any(|&var| program.var(var).scope == Scope::Global || self.is_live(var, graph))
    }

    /// Whether a variable is a pointer in the module.
    pub(crate) fn is_pointer(&self, var: VarId) -> bool {
        let all = self.pointers.get_or_init(|| self.program.checked.module.pointer_variables());
        all.get(var.index()) == Some(&true)
    }

    /// Whether a local ghost variable is live at the head or the exit of a loop.
    fn is_live(&self, var: VarId, graph: &LoopGraph) -> bool {
        let mut worklist = self.ghost_reads.get(&var).cloned().unwrap_or_default();
        let mut live = BTreeSet::new();
        while let Some(node) = worklist.pop() {
            if live.insert(node) {
                let edges =
                    self.program.node(node).entering.iter().map(|id| self.program.edge(*id));
                worklist.extend(
                    edges.filter(|edge| edge.op.written() != Some(var)).map(|edge| edge.src),
                );
            }
        }
        live.contains(&graph.head) || graph.exit.is_some_and(|exit| live.contains(&exit))
    }

    pub(crate) fn effects(&self, graph: &LoopGraph) -> Effects {
        let program = self.program;
        let mut direct = cfa_analysis::Effects::default();
        for &edge in graph.nodes.iter().flat_map(|&node| &program.node(node).leaving) {
            direct.add_operation(&program.exprs, self.op(edge));
        }
        let all = self.mod_ref.with_callees(&direct);
        let mut nodes = Vec::from_iter(graph.nodes.iter().copied());
        if !all.callees.is_empty() {
            nodes.extend(
                program.node_ids().filter(|&id| all.callees.contains(&program.node(id).func)),
            );
        }
        let edges = || nodes.iter().flat_map(|&node| program.node(node).leaving.iter().copied());
        let is_global = |var: &VarId| program.var(*var).scope == Scope::Global;
        let is_input = |op: &Op| matches!(op, Op::Havoc { origin, .. } if *origin != HavocOrigin::Uninitialised);
        let is_store = |op: &Op| OpEffect::of(op).store.is_some();
        // Callees, even recursive ones, write the locals of other activations.
        let mut vars = direct.writes;
        vars.extend(all.writes.iter().copied().filter(is_global));
        Effects {
            vars,
            stores: edges().filter(|&edge| is_store(self.op(edge))).collect(),
            callees: all.callees.clone(),
            unknown: nodes.iter().find_map(|node| self.unknown.get(node)).cloned(),
            violates: nodes.iter().any(|node| self.targets.contains(node)),
            inputs: edges().any(|edge| is_input(self.op(edge))),
            memory: all.frees || !all.regions().is_empty(),
            allocates: all.frees || !all.allocations.is_empty(),
            globals: all.vars().any(|var| is_global(&var)),
        }
    }
}

fn operation(program: &Program, purpose: Purpose, edge: EdgeId) -> &Op {
    match program.loop_sites.dead_stores.get(&edge) {
        Some(dead) if purpose == Purpose::Emission => dead,
        _ => &program.edge(edge).op,
    }
}
