// SPDX-License-Identifier: Apache-2.0
//! Finds the functions, variables, objects and edges of one version of a program again in another.
//!
//! An edit changes the numbers of nearly all of them. An [`Outline`] gives each a [`Name`] that does not
//! depend on its number or its line, and is small enough to be stored. It is a guess at what a person would
//! call the same: no proof may rely on it.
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

use std::hash::{DefaultHasher, Hash, Hasher};

use cfa::{CheckedModule, EdgeId, FuncId, ObjectId, VarId};
use rustc_hash::{FxHashMap, FxHashSet};
use serde::{Deserialize, Serialize};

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
    /// For each function, a hash of its parameters and operations.
    bodies: Vec<Name>,
    variables: Vec<Name>,
    objects: Vec<Name>,
    /// The names of the reachable edges.
    edges: Vec<(EdgeId, Name)>,
}

impl Outline {
    /// Computes the identifying hashes of a module's entities. The hash of a variable includes its
    /// type, that of an object its size and alignment, and that of an edge its function and
    /// operation.
    pub fn of(checked: &CheckedModule) -> Self {
        let (module, mut namer) = (&checked.module, Namer::default());
        let functions = module.funcs.iter().map(|func| namer.name(("function", &func.name)));
        let functions = Vec::from_iter(functions);
        let variables = module.vars.iter().map(|var| namer.name(("variable", &var.name, var.ty)));
        let variables = Vec::from_iter(variables);
        let objects = module.objects.iter().map(|object| {
            namer.name(("object", &object.name, object.size, object.align, object.constant))
        });
        let objects = Vec::from_iter(objects);
        let signature = |func: &cfa::Function| {
            let interface = func.params.iter().chain(&func.ret);
            Name::of(Vec::from_iter(interface.map(|var| variables[var.index()])))
        };
        let mut bodies = Vec::from_iter(module.funcs.iter().map(signature));
        // The initialisers count as a part of the entry function, but change with each new literal.
        let startup = FxHashSet::from_iter(module.startup_edges());
        let mut edges = Vec::new();
        for edge in module.reachable_edges() {
            let func = module.func_of(edge).index();
            let name = namer.name((functions[func], module.operation_text(edge)));
            edges.push((EdgeId::new(edge), name));
            if !startup.contains(&edge) {
                bodies[func] = Name::of((bodies[func], name));
            }
        }
        Self { functions, bodies, variables, objects, edges }
    }
}

/// What each entity of an old version of a program is in a new one, if it is still there.
#[derive(Debug)]
pub struct Correspondence {
    functions: Vec<Option<FuncId>>,
    /// By the numbers of the new functions, whether each has the same code as in the old version.
    is_unchanged: Vec<bool>,
    variables: Vec<Option<VarId>>,
    objects: Vec<Option<ObjectId>>,
    edges: FxHashMap<EdgeId, EdgeId>,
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
        let mut is_unchanged = vec![false; new.functions.len()];
        for (func, body) in functions.iter().zip(&old.bodies) {
            if let Some(func) = func {
                is_unchanged[func.index()] = new.bodies[func.index()] == *body;
            }
        }
        let new_edges = FxHashMap::from_iter(new.edges.iter().map(|&(edge, name)| (name, edge)));
        let edges =
            old.edges.iter().filter_map(|(edge, name)| Some((*edge, *new_edges.get(name)?)));
        Self {
            functions,
            is_unchanged,
            variables: matching(&old.variables, &new.variables, VarId::new),
            objects: matching(&old.objects, &new.objects, ObjectId::new),
            edges: edges.collect(),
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
