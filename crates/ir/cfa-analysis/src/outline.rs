// SPDX-License-Identifier: Apache-2.0
//! Finds the functions, variables, objects and edges of one version of a program again in another.
//!
//! An edit changes the numbers of nearly all of them. An [`Outline`] gives each a [`Name`] that does not
//! depend on its number or its line, and is small enough to be stored. Which entities correspond is a guess
//! at what a person would call the same. Whether two functions have the same code under that guess is exact.
//!
//! ```
//! use cfa_analysis::outline::{Correspondence, Outline};
//!
//! let load = |text: &str| {
//!     let source = cfa::Source { name: "a.c".into(), text: text.into() };
//!     cfa_c::load(&[source], &cfa::Options::default())
//! };
//! let old = load("int one(void) { return 1; } int main(void) { return one(); }")?;
//! let new = load("int one(void) { int x = 2; return x; }\nint main(void) { return one(); }")?;
//! let edit = Correspondence::between(&Outline::of(&old.checked), &Outline::of(&new.checked));
//! let edited = Vec::from_iter(edit.edited_functions().map(|func| &*new.func(func).name));
//! assert_eq!(edited, ["one"]);
//! # Ok::<(), cfa_c::LoadError>(())
//! ```

mod operations;

use std::hash::{DefaultHasher, Hash, Hasher};

use cfa::{CheckedModule, EdgeId, FuncId, NodeId, ObjectId, Scope, VarId};
use rustc_hash::{FxHashMap, FxHashSet};
use serde::{Deserialize, Serialize};

use self::operations::OperationNames;

/// A hash that identifies a function, variable, object or edge across versions of a program,
/// independently of its id. The hash is the same in all runs of one build of the verifier.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug, Serialize, Deserialize,
)]
pub struct Name(u64);

impl Name {
    /// Hashes `description` into a name. Equal descriptions give equal names.
    pub fn of(description: impl Hash) -> Self {
        let mut hasher = DefaultHasher::new();
        description.hash(&mut hasher);
        Self(hasher.finish())
    }

    /// Makes this name depend on `part` too. The order of the parts does not matter.
    pub fn include(&mut self, part: impl Hash) {
        self.0 = self.0.wrapping_add(Self::of(part).0);
    }
}

/// Gives different names to entities, by their descriptions and, among equal ones, by their order.
#[derive(Default)]
pub struct Namer {
    occurrences: FxHashMap<Name, u32>,
}

impl Namer {
    /// A unique name, made from `description` and the number of times that this description has
    /// been named before.
    pub fn name(&mut self, description: impl Hash) -> Name {
        let shared = Name::of(description);
        let occurrence = self.occurrences.entry(shared).or_default();
        *occurrence += 1;
        Name::of((shared, *occurrence))
    }
}

/// Hashes that identify the functions, variables, objects and edges of a module independently of
/// their ids. Comparing two outlines matches the entities of two versions of a program.
#[derive(Clone, Hash, Debug, Serialize, Deserialize)]
pub struct Outline {
    functions: Vec<Name>,
    /// For each function, a hash of its parameters, its result and its role.
    signatures: Vec<Name>,
    /// For each function, a hash of its signature and its control-flow automaton.
    bodies: Vec<Name>,
    /// The same hash for the initialisers of static objects.
    startup: Name,
    variables: Vec<Name>,
    objects: Vec<Name>,
    /// For each reachable edge, its name, its source and its destination.
    edges: Vec<Option<(Name, [NodeId; 2])>>,
}

impl Outline {
    /// Computes the identifying hashes of a module's entities. The hash of a variable includes its
    /// type, that of an object its size and alignment, and that of an edge its function and
    /// operation.
    pub fn of(checked: &CheckedModule) -> Self {
        let (module, mut namer) = (&checked.module, Namer::default());
        let functions = module.funcs.iter().map(|func| namer.name(("function", &func.name)));
        let functions = Vec::from_iter(functions);
        let owner = |scope| match scope {
            Scope::Local(func) => Some(functions[func.index()]),
            Scope::Global => None,
        };
        let variables = Vec::from_iter(module.vars.iter().map(|var| {
            namer.name((
                "variable",
                &var.name,
                owner(var.scope),
                var.ty,
                var.float,
                var.temporary,
                var.role,
            ))
        }));
        let objects = Vec::from_iter(module.objects.iter().map(|object| {
            let layout = (object.size, object.align, object.constant);
            namer.name(("object", &object.name, owner(object.scope), layout))
        }));
        let signature = |(index, func): (usize, &cfa::Function)| {
            let params = Vec::from_iter(func.params.iter().map(|var| variables[var.index()]));
            let kind = (module.is_model(FuncId::new(index)), func.meets_devices);
            let result = func.ret.map(|var| variables[var.index()]);
            Name::of((params, result, kind, std::mem::discriminant(&func.role)))
        };
        let signatures = Vec::from_iter(module.funcs.iter().enumerate().map(signature));
        let mut outline = Self {
            functions,
            bodies: signatures.clone(),
            signatures,
            startup: Name::default(),
            variables,
            objects,
            edges: Vec::new(),
        };
        outline.add_edges(module);
        outline
    }

    /// Names the edges, and completes the hashes of the bodies.
    fn add_edges(&mut self, module: &cfa::Module) {
        let (operations, mut namer) = (OperationNames::new(module, self), Namer::default());
        // The initialisers lie in the entry function, but change with each new literal.
        let startup = FxHashSet::from_iter(module.startup_edges());
        let mut edges = vec![None; module.graph.edges.len()];
        // A node is known by the edges that leave it, which have unique names.
        let mut nodes = vec![Name::default(); module.graph.len()];
        for at in module.reachable_edges() {
            let (edge, func) =
                (&module.graph.edges[at], self.functions[module.func_of(at).index()]);
            let name = namer.name((func, startup.contains(&at), operations.of(&edge.op)));
            nodes[edge.src.index()].include(name);
            edges[at] = Some((name, [edge.src, edge.dst]));
        }
        nodes[module.start.index()].include("start");
        for body in module.funcs.iter().filter_map(|func| func.body) {
            nodes[body.entry.index()].include("entry");
            nodes[body.exit.index()].include("exit");
        }
        for (at, edge) in edges.iter().enumerate() {
            let Some((name, ends)) = *edge else { continue };
            let destination = &mut nodes[ends[1].index()];
            if *destination == Name::default() {
                // No edge leaves it, so it is known by the first one that enters it.
                destination.include(("after", name));
            }
            let body = if startup.contains(&at) {
                &mut self.startup
            } else {
                &mut self.bodies[module.func_of(at).index()]
            };
            body.include((name, ends.map(|node| nodes[node.index()])));
        }
        self.edges = edges;
    }

    /// The name of `edge`; `None` if the edge cannot be reached.
    pub fn edge(&self, edge: EdgeId) -> Option<Name> {
        self.edges[edge.index()].map(|(name, _)| name)
    }

    /// The name of a variable.
    pub fn variable(&self, var: VarId) -> Name {
        self.variables[var.index()]
    }

    /// The name of a declared object.
    pub fn object(&self, object: ObjectId) -> Name {
        self.objects[object.index()]
    }
}

/// What each entity of an old version of a program is in a new one, if it is still there.
#[derive(Debug)]
pub struct Correspondence {
    functions: Vec<Option<FuncId>>,
    /// By the numbers of the new functions, whether each has the same code as in the old version.
    is_unchanged: Vec<bool>,
    /// By the same numbers, whether each function has the same parameters and the same result.
    has_same_signature: Vec<bool>,
    has_same_initialisers: bool,
    variables: Vec<Option<VarId>>,
    objects: Vec<Option<ObjectId>>,
    edges: FxHashMap<EdgeId, EdgeId>,
    nodes: FxHashMap<NodeId, NodeId>,
}

/// For each old name, the entity that has it among the new ones.
fn matching<Id>(old: &[Name], new: &[Name], id: fn(usize) -> Id) -> Vec<Option<Id>> {
    let positions = FxHashMap::from_iter(new.iter().zip(0..));
    old.iter().map(|name| positions.get(name).map(|&at| id(at))).collect()
}

impl Correspondence {
    /// Matches the entities that have the same names.
    pub fn between(old: &Outline, new: &Outline) -> Self {
        let functions = matching(&old.functions, &new.functions, FuncId::new);
        let are_equal = |before: &[Name], after: &[Name]| {
            let mut are_equal = vec![false; after.len()];
            for (func, hash) in functions.iter().zip(before) {
                if let Some(func) = func {
                    are_equal[func.index()] = after[func.index()] == *hash;
                }
            }
            are_equal
        };
        let named = new.edges.iter().enumerate();
        let by_name = FxHashMap::from_iter(
            named.filter_map(|(at, edge)| edge.map(|(name, ends)| (name, (at, ends)))),
        );
        let (mut edges, mut nodes) = (FxHashMap::default(), FxHashMap::default());
        for (at, edge) in old.edges.iter().enumerate() {
            if let Some((name, ends)) = *edge
                && let Some(&(new_at, new_ends)) = by_name.get(&name)
            {
                edges.insert(EdgeId::new(at), EdgeId::new(new_at));
                nodes.insert(ends[0], new_ends[0]);
                nodes.entry(ends[1]).or_insert(new_ends[1]);
            }
        }
        Self {
            is_unchanged: are_equal(&old.bodies, &new.bodies),
            has_same_signature: are_equal(&old.signatures, &new.signatures),
            has_same_initialisers: old.startup == new.startup,
            functions,
            variables: matching(&old.variables, &new.variables, VarId::new),
            objects: matching(&old.objects, &new.objects, ObjectId::new),
            edges,
            nodes,
        }
    }

    /// The id in the new version of the function `old`, whether or not it was edited; `None` if it
    /// was removed.
    pub fn function(&self, old: FuncId) -> Option<FuncId> {
        *self.functions.get(old.index())?
    }

    /// Whether a function of the new version has the same code in the old one.
    pub fn is_unchanged(&self, new: FuncId) -> bool {
        self.is_unchanged.get(new.index()) == Some(&true)
    }

    /// Whether a function of the new version has the same parameters and the same result in the old one.
    pub fn has_same_signature(&self, new: FuncId) -> bool {
        self.has_same_signature[new.index()]
    }

    /// Whether the same code precedes the entry function in both versions.
    pub fn has_same_initialisers(&self) -> bool {
        self.has_same_initialisers
    }

    /// The id in the new version of the node `old`. The result is reliable only in unchanged code.
    pub fn node(&self, old: NodeId) -> Option<NodeId> {
        self.nodes.get(&old).copied()
    }

    /// The functions of the new version of the program that were edited or added.
    pub fn edited_functions(&self) -> impl Iterator<Item = FuncId> {
        (0..self.is_unchanged.len()).map(FuncId::new).filter(|&func| !self.is_unchanged(func))
    }

    /// The id in the new version of the variable `old`; `None` if no variable matches.
    pub fn variable(&self, old: VarId) -> Option<VarId> {
        self.variables[old.index()]
    }

    /// The id in the new version of the declared object `old`; `None` if no object matches.
    pub fn object(&self, old: ObjectId) -> Option<ObjectId> {
        self.objects[old.index()]
    }

    /// The id in the new version of the edge `old`; `None` if no edge matches.
    pub fn edge(&self, old: EdgeId) -> Option<EdgeId> {
        self.edges.get(&old).copied()
    }
}
