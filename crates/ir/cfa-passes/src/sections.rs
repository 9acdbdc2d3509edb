// SPDX-License-Identifier: Apache-2.0
//! The sections that a program finds by the symbols of the linker.
//!
//! ```c
//! for (uint32_t *to = &_sbss; to < &_ebss;) *to++ = 0;
//! ```
//!
//! Each section is an object of its own, and the symbols point into it. The static objects of the program stay
//! apart from it, with their initial values. That is right as long as the program only writes to their section, and
//! does so before it uses any of them. All else is unsupported, and so is leaving a section.
//!
//! A symbol whose place is not known is either any number, or the address of an empty section. The first
//! case covers all that the program may compute from it, and the second makes each access unsupported.

use std::collections::{BTreeMap, BTreeSet};

use cfa::firmware::{Contents, Position, Section};
use cfa::{
    AllocKind, BinOp, Builder, Check, ExprId, ExprKind, FuncId, FunctionRole, HavocOrigin, IntTy,
    Module, ObjectId, ObjectOp, Op, Options, Query, RegionId, Scope, VarId,
};
use cfa_analysis::{Bodies, OpEffect, Size, expressions_containing, read_variables};
use itertools::Itertools;

use crate::survey::Surveys;
use crate::{Annotations, NeedsExternalsInMemory, describe_undefined};

/// The alignment in bytes of a section, and of the parts of one whose size is not known.
const ALIGNMENT: u64 = 4;

/// What the front end knows about the linker's work.
#[derive(Clone, Default)]
pub struct Linker {
    /// For each linker symbol, such as `_sbss`: the global variable that holds its address, its
    /// section, and its position in that section.
    pub symbols: Vec<(VarId, Section, Position)>,
    /// The linker symbols whose places are not known, by name, each with the global variables that
    /// hold its address.
    pub unplaced: BTreeMap<String, Vec<VarId>>,
    /// The objects that an attribute puts into a section, each with the name of its section.
    pub members: Vec<(String, ObjectId)>,
    /// The least number of members of each section that an attribute names, including the members
    /// in code that is not linked.
    pub sizes: BTreeMap<String, usize>,
    /// The functions that run before the static objects have their initial values.
    pub early: Vec<FuncId>,
}

/// The sections that [`allocate`] has created.
#[derive(Default)]
pub(crate) struct Sections {
    /// For each section, the edge that allocates it, the variable with its address, and what it
    /// holds.
    all: Vec<(usize, VarId, Contents)>,
    /// The names of the symbols whose places are not known, by the variables of their empty sections.
    unplaced: BTreeMap<VarId, String>,
    pub(crate) assumptions: BTreeSet<String>,
}

/// Inserts startup code, ahead of all initialisers, that allocates an object for each linker
/// section whose symbols the program uses, and points those symbols (such as `_sbss`) into it.
pub(crate) fn allocate(module: &mut Module, linker: &Linker) -> Sections {
    let mut sections = Sections::default();
    if linker.symbols.is_empty() && linker.unplaced.is_empty() {
        return sections;
    }
    let used = used_symbols(module, linker);
    let mut symbols = BTreeMap::<_, Vec<_>>::new();
    for (var, section, position) in linker.symbols.iter().filter(|(var, ..)| used.contains(var)) {
        symbols.entry(section).or_default().push((*var, *position));
    }
    let mut unplaced = Vec::from_iter(&linker.unplaced);
    unplaced.retain(|(_, vars)| vars.iter().any(|var| used.contains(var)));
    if symbols.is_empty() && unplaced.is_empty() {
        return sections;
    }
    Builder::at_startup(module, Vec::new());
    let (start, span, startup) =
        (module.start, module.funcs[module.main.index()].span, module.startup_edges());
    let leaving = module.graph.leaving();
    Builder::at_node(module, start, leaving.of(start.index()), span, |code| {
        for (name, vars) in unplaced {
            place_anywhere(code, name, vars, &mut sections);
        }
        let is_guessed = |it: &&Section| it.size.is_none() && it.contents != Contents::Table;
        let parts = symbols.keys().any(is_guessed).then(|| unknown_parts(code));
        for (section, symbols) in symbols {
            let members = linker.members.iter().filter(|(name, _)| *name == section.name);
            let least = linker.sizes.get(&section.name).copied().unwrap_or(0);
            if section.contents == Contents::Table && least > members.clone().count() {
                code.refuse(&format!(
                    "the section '{}', which has members in functions that are not called",
                    section.name
                ));
            }
            let members = Vec::from_iter(members.map(|&(_, object)| object).unique());
            let size = match (section.size, section.contents) {
                (Some(size), _) => code.module.word(size.into()),
                (None, Contents::Table) => {
                    code.module.word(offsets(code.module, &members).1.into())
                }
                (None, Contents::InitialValues) => parts.expect("it is guessed")[0],
                (None, _) => parts.expect("it is guessed")[2],
            };
            let (word, at) = (code.module.machine.size_type(), code.module.graph.edges.len());
            let var = code.module.ghost(&format!("({})", section.name), word, Scope::Global);
            code.emit(Op::Alloc { var, size, kind: AllocKind::Static, region: RegionId::SHARED });
            let alignments = members.iter().map(|it| code.module.objects[it.index()].align);
            code.module.alignments.insert(at, alignments.fold(ALIGNMENT, u64::max));
            let base = code.module.read(var);
            code.module.pointers.insert(base);
            for (symbol, position) in symbols {
                let offset = match position {
                    Position::Offset(bytes) => code.module.word(bytes.into()),
                    Position::EndOfData => parts.expect("it is guessed")[0],
                    Position::StartOfZeros => parts.expect("it is guessed")[1],
                    Position::End => size,
                };
                let value = code.module.exprs.offset(base, offset, 1);
                code.emit(Op::Assign { var: symbol, value });
            }
            if section.contents == Contents::Table && !members.is_empty() {
                fill_table(code, base, &members, &startup);
            }
            sections.assumptions.extend(assumption(section, members.len()));
            sections.all.push((at, var, section.contents));
        }
    });
    sections
}

/// The variables for the symbols of the `linker` that some edge reads.
pub(crate) fn used_symbols(module: &Module, linker: &Linker) -> BTreeSet<VarId> {
    let mut symbols = BTreeSet::from_iter(linker.symbols.iter().map(|&(var, ..)| var));
    symbols.extend(linker.unplaced.values().flatten());
    let exprs = &module.exprs;
    let readers = expressions_containing(
        exprs,
        |id| matches!(exprs.get(id).kind, ExprKind::Var(var) if symbols.contains(&var)),
    );
    let operands = module.graph.edges.iter().flat_map(|edge| edge.op.operands());
    let read = operands.filter(|id| readers.contains(id.index())).flat_map(|id| exprs.vars(id));
    read.filter(|var| symbols.contains(var)).collect()
}

/// Emits the choice of an address for the symbol `name`, whose place is not known, and assigns it to
/// `vars`.
fn place_anywhere(code: &mut Builder<'_>, name: &str, vars: &[VarId], sections: &mut Sections) {
    let (word, size) = (code.module.machine.size_type(), code.module.word(0));
    let var = code.module.ghost(&format!("({name})"), word, Scope::Global);
    sections.all.push((code.module.graph.edges.len(), var, Contents::Free));
    sections.unplaced.insert(var, name.to_owned());
    code.emit(Op::Alloc { var, size, kind: AllocKind::Static, region: RegionId::SHARED });
    let section = code.module.read(var);
    code.module.pointers.insert(section);
    let what = format!("address of {}", describe_undefined(name));
    let origin = HavocOrigin::Unmodelled { what: what.into() };
    let (is_number, number) = (code.havoc(origin.clone(), IntTy::INT), code.havoc(origin, word));
    let mut value = code.module.exprs.ite(is_number, number, section);
    for &var in vars {
        code.emit(Op::Assign { var, value });
        value = code.module.read(var);
    }
}

fn assumption(Section { name, contents, size }: &Section, members: usize) -> Option<String> {
    Some(match contents {
        Contents::Statics if size.is_some() => "the start-up code gives the static objects their initial values".into(),
        Contents::Statics => "the symbols with the usual names are the bounds of .data and of .bss after it, where the \
            start-up code gives the static objects their initial values; --image shows what they are"
            .into(),
        Contents::Table if members > 1 => {
            format!("the objects in the section '{name}' lie in the order of their definitions, or in the opposite one")
        }
        _ => return None,
    })
}

/// Emits unmodelled sizes for the three parts of a section whose layout is unknown: initialised
/// data, a gap, and zeroed data. Returns the end offset of each part in bytes.
fn unknown_parts(code: &mut Builder<'_>) -> [ExprId; 3] {
    let (word, mut end) = (code.module.machine.size_type(), code.module.word(0));
    // Three parts of so many words leave room for the other objects.
    let count = IntTy { bits: if word.bits > 16 { 16 } else { 8 }, signed: false };
    [(); 3].map(|()| {
        let what = "the size of a section; --image shows it".into();
        let words = code.havoc(HavocOrigin::Unmodelled { what }, count);
        let (unit, exprs) = (code.module.word(ALIGNMENT.into()), &mut code.module.exprs);
        let words = exprs.cast(words, word);
        let bytes = exprs.binary(BinOp::Mul, words, unit);
        end = exprs.binary(BinOp::Add, end, bytes);
        end
    })
}

/// Lays out `members` one after another, each suitably aligned. Returns their byte offsets and the
/// total size.
fn offsets(module: &Module, members: &[ObjectId]) -> (Vec<u64>, u64) {
    let (mut offsets, mut end) = (Vec::new(), 0u64);
    for object in members.iter().map(|it| &module.objects[it.index()]) {
        offsets.push(end.next_multiple_of(object.align));
        end = end.next_multiple_of(object.align) + object.size;
    }
    (offsets, end)
}

/// Emits code that initialises the linker section at `base` as a table of its `members`, by
/// repeating their initialisers from the `startup` edges at their offsets in the section.
fn fill_table(code: &mut Builder<'_>, base: ExprId, members: &[ObjectId], startup: &[usize]) {
    let module = &*code.module;
    let member_of =
        |address| module.exprs.as_address(address).filter(|(object, _)| members.contains(object));
    let mut initialisers = Vec::new();
    let mut is_named = false;
    for (at, edge) in module.graph.edges.iter().enumerate() {
        let mut operands = edge.op.operands().to_vec();
        if let Op::Store { addr, .. } | Op::Zero { addr, .. } = edge.op
            && startup.binary_search(&at).is_ok()
            && let Some(place) = member_of(addr)
        {
            operands.remove(0);
            initialisers.push((place, edge.op.clone()));
        }
        is_named |= operands.iter().any(|&id| mentions(module, id, members));
    }
    let objects = || members.iter().map(|it| &module.objects[it.index()]);
    // A compiler may pad objects of different sizes.
    let are_alike = objects().map(|it| (it.size, it.align)).all_equal()
        && objects().all(|it| it.table.is_none());
    let has_variables = initialisers
        .iter()
        .any(|(_, op)| op.operands().iter().any(|&id| !module.exprs.vars(id).is_empty()));
    if is_named || !are_alike || has_variables {
        return code.refuse(
            "a table in a section whose objects differ in size, or are also used by their names",
        );
    }
    let (offsets, end) = (offsets(module, members).0, code.fresh());
    let fill = |code: &mut Builder<'_>, offsets: &[u64]| {
        for ((object, within), op) in &initialisers {
            let position = members.iter().position(|it| it == object).expect("it is a member");
            let mut op = op.clone();
            *op.operands_mut()[0] = code
                .module
                .exprs
                .displace(base, i128::from(offsets[position]) + i128::from(*within));
            code.emit(op);
        }
        code.flow_to(end);
    };
    if members.len() > 1 {
        let what = "the order of the objects in a section".into();
        let (is_reversed, otherwise) =
            (code.havoc(HavocOrigin::Unmodelled { what }, IntTy::INT), code.fresh());
        code.branch(is_reversed, otherwise);
        fill(code, &Vec::from_iter(offsets.iter().rev().copied()));
        code.current = otherwise;
    }
    fill(code, &offsets);
}

fn mentions(module: &Module, id: ExprId, objects: &[ObjectId]) -> bool {
    match module.exprs.as_address(id) {
        Some((object, _)) => objects.contains(&object),
        None => module.exprs.operands(id).any(|operand| mentions(module, operand, objects)),
    }
}

/// Inserts unsupported edges for the uses of linker sections that are not modelled.
pub(crate) fn confine(
    module: &mut Module,
    annotations: &Annotations,
    sections: &Sections,
    options: &Options,
    surveys: &mut Surveys,
) -> Result<(), NeedsExternalsInMemory> {
    if sections.all.is_empty() && annotations.linker.early.is_empty() {
        return Ok(());
    }
    let survey = surveys.of_edges(module, annotations, options)?;
    let (provenance, startup) = (survey.provenance(), module.startup_edges());
    let objects_of =
        |pointer| BTreeSet::from_iter(provenance.value(&survey.module, pointer).objects());
    let sections_of = |pointer| {
        let objects = objects_of(pointer);
        let is_among = |at| provenance.sites.get(at).is_some_and(|site| objects.contains(site));
        Vec::from_iter(
            sections
                .all
                .iter()
                .filter(|(at, ..)| is_among(at))
                .map(|&(_, var, contents)| (var, contents)),
        )
    };
    let initialised = initialised(module, &startup);
    let uses_static = |module: &Module, op: &Op| {
        let objects = accesses(op).into_iter().flat_map(|(pointer, _)| objects_of(pointer));
        let vars = read_variables(&module.exprs, op).into_iter().chain(op.written());
        let mut used = objects
            .filter_map(|it| provenance.objects[it].declared)
            .map(Static::Object)
            .chain(vars.map(Static::Var));
        used.any(|it| initialised.contains(&it))
    };
    let mut edges = module.reachable_edges();
    edges.retain(|at| startup.binary_search(at).is_err());
    let bodies = Bodies::new(module, &module.graph, edges.iter().copied());
    let calls = bodies.call_graph();
    let early = calls.reachable(annotations.linker.early.iter().copied());
    let touches = |op: &Op| {
        accesses(op)
            .iter()
            .flat_map(|&(it, _)| sections_of(it))
            .any(|(_, it)| it == Contents::Statics)
    };
    let writers = bodies.functions_with(|at| touches(&module.graph.edges[at].op));
    // A function that neither is nor calls one of those counts as one step.
    // A dispatcher uses nothing while its handlers are masked.
    let leads_to_writer = |func: FuncId| {
        let is_dispatcher = module.funcs[func.index()].role == FunctionRole::Dispatcher;
        !writers.is_empty() && (is_dispatcher || writers.contains(&func))
    };
    let leading = BTreeSet::from_iter(
        calls.reachable([module.main]).into_iter().filter(|&it| leads_to_writer(it)),
    );
    let users = bodies.functions_with(|at| uses_static(module, &module.graph.edges[at].op));
    let are_used = module.ghost("(statics are used)", IntTy::INT, Scope::Global);
    let [clear, set] =
        [0, 1].map(|it| Op::Assign { var: are_used, value: module.exprs.constant(IntTy::INT, it) });
    Builder::at_startup(module, vec![clear]);
    for at in edges {
        let (op, func) = (module.graph.edges[at].op.clone(), module.func_of(at));
        let is_use = match op {
            Op::Call { callee, .. } if leading.contains(&func) && !leading.contains(&callee) => {
                users.contains(&callee)
            }
            _ => false,
        } || (leading.contains(&func) || early.contains(&func))
            && uses_static(module, &op);
        // The linker's symbols are meant to be ordered with addresses outside their sections.
        let ordered = match op.as_object() {
            Some(&ObjectOp::Check(Check::SameObject(both))) => both.to_vec(),

            _ => Vec::new(),
        };
        if ordered.iter().any(|&it| !sections_of(it).is_empty()) {
            Builder::replace(module, at, |code| {
                let end = code.fresh();
                for &pointer in &ordered {
                    for (section, _) in sections_of(pointer) {
                        let other = code.module.read(section);
                        let is_its = code.query(Query::SameObject { other }, pointer);
                        let is_elsewhere = code.module.exprs.not(is_its);
                        code.branch(is_elsewhere, end);
                    }
                }
                code.emit(op.clone());
                code.flow_to(end);
            });
        }
        if !is_use && accesses(&op).iter().all(|&(it, _)| sections_of(it).is_empty()) {
            continue;
        }
        let build = |code: &mut Builder<'_>| {
            for (pointer, access) in accesses(&op) {
                for section in sections_of(pointer) {
                    match sections.unplaced.get(&section.0) {
                        Some(name) => refuse_access(code, pointer, section.0, name),
                        None => confine_access(code, pointer, access, section, are_used),
                    }
                }
            }
            if is_use && early.contains(&func) {
                code.refuse("a use of a static object that may precede its initialisation");
            } else if is_use {
                code.emit(set.clone());
            }
        };
        if matches!(op, Op::Assume { .. }) {
            Builder::after(module, at, build);
        } else {
            Builder::before(module, at, build);
        }
    }
    Ok(())
}

/// A variable or an object of the program with static storage.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Static {
    Var(VarId),
    Object(ObjectId),
}

/// The static variables and objects that the start-up code initialises.
fn initialised(module: &Module, startup: &[usize]) -> BTreeSet<Static> {
    let target = |&at: &usize| match module.graph.edges[at].op {
        Op::Assign { var, .. } if !module.vars[var.index()].temporary => Some(Static::Var(var)),
        Op::Store { addr, .. } | Op::Zero { addr, .. } => {
            let (object, _) = module.exprs.as_address(addr)?;
            (!module.objects[object.index()].constant).then_some(Static::Object(object))
        }
        _ => None,
    };
    startup.iter().filter_map(target).collect()
}

/// The size of a memory access, and whether it is a write.
#[derive(Clone, Copy)]
struct Access {
    size: Size,
    is_write: bool,
}

/// The accesses of an operation, with their addresses. The check of a range precedes each copy and fill.
fn accesses(op: &Op) -> Vec<(ExprId, Access)> {
    if let Some(&ObjectOp::Check(Check::Access { pointer, bytes, write })) = op.as_object() {
        return vec![(pointer, Access { size: Size::Bytes(bytes), is_write: write })];
    }
    let OpEffect { load, store, .. } = OpEffect::of(op);
    let load = load.map(|it| (it.address, Access { size: it.size, is_write: false }));
    let store = store.map(|it| (it.address, Access { size: it.size, is_write: true }));
    load.into_iter().chain(store).collect()
}

/// Emits run-time tests that make an access through `pointer` unsupported if it uses a linker
/// section in a way that is not modelled. The variable `section` holds the section's address;
/// `are_used` says whether the program's static objects are in use yet.
fn confine_access(
    code: &mut Builder<'_>,
    pointer: ExprId,
    access: Access,
    (section, contents): (VarId, Contents),
    are_used: VarId,
) {
    let Module { exprs, vars, machine, .. } = &mut *code.module;
    let bytes = access.size.in_bytes(exprs, vars, machine.size_type());
    let is_valid = code.query(Query::Accessible { bytes, write: false }, pointer);
    let other = code.module.read(section);
    let is_its = code.query(Query::SameObject { other }, pointer);
    code.when(is_its, |code| {
        let leaves = code.module.exprs.not(is_valid);
        code.when(leaves, |code| code.refuse("an access outside of the section that a symbol of the linker is in"));
        let what = "an access to static objects by a symbol of the linker, other than their initialisation";
        match (contents, access.is_write) {
            (Contents::Statics, true) => {
                let is_late = code.module.read(are_used);
                code.when(is_late, |code| code.refuse(what));
            }
            (Contents::Statics, false) | (Contents::InitialValues, true) => code.refuse(what),
            _ => {}
        }
    });
}

/// Emits an unsupported edge for the case that the accessed `pointer` is derived from the symbol
/// `name`, whose place is not known. The variable `section` holds the address of its empty section.
fn refuse_access(code: &mut Builder<'_>, pointer: ExprId, section: VarId, name: &str) {
    let other = code.module.read(section);
    let is_its = code.query(Query::SameObject { other }, pointer);
    code.unsupported_if(is_its, &format!("the memory at {}", describe_undefined(name)));
}
