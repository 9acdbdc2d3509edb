// SPDX-License-Identifier: Apache-2.0
//! The member arrays that reach each holder.

use std::ops::RangeInclusive;

use c_sema::layout::{find_member, size_align};
use c_sema::symbols::Symbols;
use c_sema::types::Type;
use c_sema::{DeclarationId, UnitModel};
use c_spec::Specifications;
use c_syntax::ast::{Expr, ExprRef};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::aliases::{AliasSet, Aliases};
use crate::assignments::{Assignment, Assignments};
use crate::derivation::{Derivation, Derivations, UnitFacts, is_named_array};
use crate::holders::{Expression, Holder, Program, Site, Variable, untyped_pointer};
use crate::library::{Access, Source, Transfer};
use crate::reaches::{Reach, reaches};
use crate::signatures::Pointee;

/// A class of holders.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct ClassId(pub usize);

/// The position of an [`Origin`] in [`Flows::origins`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct OriginId(pub usize);

/// A member array or a row from which pointers are derived. All numbers count bytes.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Origin {
    /// The name of the member.
    pub name: String,
    /// The size of the array.
    pub size: u64,
    /// The offset of the array in its structure.
    pub offset: u64,
    /// The size of that structure.
    pub structure_size: u64,
    /// Whether the pointers may be meant to leave the array.
    pub is_doubtful: bool,
    /// The expression that selects the array, if it stands in the initialiser of a static object. Each such
    /// expression is an origin of its own.
    pub static_selection: Option<Expression>,
}

/// A member array that may bound the pointers of a holder.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Candidate {
    /// The array.
    pub origin: OriginId,
    /// Whether a pointer may have moved away from the start of the array.
    pub is_displaced: bool,
}

/// What the arrays that may bound a pointer have in common.
#[derive(Clone, Debug)]
pub struct Arrays {
    /// The least and the greatest of their sizes in bytes.
    pub sizes: RangeInclusive<u64>,
    /// Whether the pointer may be meant to leave one of them.
    pub is_doubtful: bool,
}

impl Arrays {
    fn one(size: u64, is_doubtful: bool) -> Self {
        Arrays { sizes: size..=size, is_doubtful }
    }

    fn join(self, other: Self) -> Self {
        let (a, b) = (self.sizes, other.sizes);
        let sizes = *a.start().min(b.start())..=*a.end().max(b.end());
        Arrays { sizes, is_doubtful: self.is_doubtful || other.is_doubtful }
    }
}

/// An expression whose value goes to a bounded class, or to an alias of one.
#[derive(Clone, Debug)]
pub struct Store {
    /// The class.
    pub class: ClassId,
    /// The type to which the value is converted.
    pub ty: Type,
    /// Whether the expression is an argument of a call through a pointer, so that the class has it only during that call.
    pub is_argument: bool,
}

/// A vertex of the graph in which pointers flow.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Vertex {
    Variable(Variable),
    Class(ClassId),
}

/// An edge of that graph.
#[derive(Clone, Copy)]
struct Flow {
    target: Vertex,
    /// Whether something may be added to the pointer.
    displaces: bool,
}

/// The bounded holders of a program, and the expressions that read and write them.
#[derive(Default)]
pub struct Flows {
    units: Vec<UnitFacts>,
    origins: Vec<Origin>,
    /// The candidates of each bounded vertex.
    candidates: FxHashMap<Vertex, Vec<Candidate>>,
    /// The lvalues and calls that yield a pointer of a bounded vertex.
    readers: FxHashMap<Expression, Vertex>,
    stores: FxHashMap<Expression, Store>,
    /// The lvalues of bounded classes that are incremented within their members.
    increments: FxHashSet<Expression>,
    /// The class from which each bounded parameter of an indirectly called function gets its value.
    indirect_parameters: FxHashMap<Variable, ClassId>,
    /// The classes that may also get pointers from the library, or as integers or bytes.
    with_unseen_stores: FxHashSet<ClassId>,
    /// For each argument through which the library loads pointers: their bounded classes, and what it does through them.
    loaded: FxHashMap<Expression, Vec<(ClassId, Access)>>,
    /// The set of aliases of each class.
    sets: Vec<AliasSet>,
    stepped: FxHashSet<Variable>,
    displaced: FxHashSet<Expression>,
    escaping: FxHashMap<Expression, OriginId>,
}

impl Flows {
    /// Analyses the user's `units`, which call a library with these `specifications`. `has_unseen_calls` tells
    /// by the name of a function whether anything but a direct call may enter it. Unless it `follows_pointers`, no holder is bounded.
    pub fn new<'a>(
        units: &[UnitModel<'a>],
        symbols: &Symbols<'a>,
        specifications: &Specifications,
        has_unseen_calls: impl Fn(&str) -> bool,
        follows_pointers: bool,
    ) -> Self {
        let program = Program::new(units, symbols, specifications, has_unseen_calls);
        let assignments = Assignments::of(&program);
        let reaches = reaches(&program, &assignments).into_iter().enumerate();
        let units = Vec::from_iter(reaches.map(|(file, it)| UnitFacts::new(&program, file, it)));
        if !follows_pointers {
            return Flows { units, ..Flows::default() };
        }
        let mut graph = Graph::new(&program, &assignments, &units);
        graph.add_flows();
        graph.add_accesses();
        graph.remove_unused_flows();
        graph.propagate();
        let flows = graph.finish();
        Flows { units, ..flows }
    }

    /// The derivations of the pointers in `unit`, which has the index `file`.
    pub fn derivations<'d>(&'d self, file: usize, unit: UnitModel<'d>) -> Derivations<'d> {
        Derivations { unit, facts: self.units.get(file) }
    }

    /// Whether a class is bounded.
    pub fn has_classes(&self) -> bool {
        !self.escaping.is_empty()
    }

    /// All origins.
    pub fn origins(&self) -> &[Origin] {
        &self.origins
    }

    /// The member arrays that may bound the pointers of `class`.
    pub fn candidates(&self, class: ClassId) -> &[Candidate] {
        self.candidates.get(&Vertex::Class(class)).map_or(&[], Vec::as_slice)
    }

    /// Whether only the assignments of the program put pointers into `class`, so that a run can record all their bounds.
    pub fn is_closed(&self, class: ClassId) -> bool {
        !self.with_unseen_stores.contains(&class)
    }

    /// The bounded variables of the unit `file`.
    pub fn variables(&self, file: usize) -> impl Iterator<Item = DeclarationId> {
        self.candidates.keys().filter_map(move |vertex| match *vertex {
            Vertex::Variable((own, id)) if own == file => Some(id),
            _ => None,
        })
    }

    /// Whether the declaration `id` of the unit `file` is that of a bounded variable.
    pub fn is_bounded(&self, file: usize, id: DeclarationId) -> bool {
        self.candidates.contains_key(&Vertex::Variable((file, id)))
    }

    /// Whether a variable gets values that are derived from itself, as by `p++`.
    pub fn is_stepped(&self, file: usize, id: DeclarationId) -> bool {
        self.stepped.contains(&(file, id))
    }

    /// Whether the expression `member` is used with a cast or an offset that a check needs, as in `p = s->m + i`.
    pub fn is_displaced(&self, file: usize, member: ExprRef) -> bool {
        self.displaced.contains(&(file, member))
    }

    /// The origin of the expression `member`, if its value may get into a class.
    pub fn escaping_origin(&self, file: usize, member: ExprRef) -> Option<OriginId> {
        self.escaping.get(&(file, member)).copied()
    }

    /// The bounded class from which the lvalue or call `at` yields a pointer.
    pub fn class_of(&self, file: usize, at: ExprRef) -> Option<ClassId> {
        match self.readers.get(&(file, at))? {
            Vertex::Class(class) => Some(*class),
            Vertex::Variable(_) => None,
        }
    }

    /// The class that receives the value of the expression `value`, if that class or an alias of it is bounded.
    pub fn store_of(&self, file: usize, value: ExprRef) -> Option<&Store> {
        self.stores.get(&(file, value))
    }

    /// Whether the pointer at `lvalue`, which belongs to a bounded class, keeps its bounds when it is incremented.
    pub fn keeps_bounds(&self, file: usize, lvalue: ExprRef) -> bool {
        self.increments.contains(&(file, lvalue))
    }

    /// The bounded class from which the parameter `id` of an indirectly called function gets its value.
    pub fn class_of_arguments(&self, file: usize, id: DeclarationId) -> Option<ClassId> {
        self.indirect_parameters.get(&(file, id)).copied()
    }

    /// The bounded classes from which the library loads pointers when it gets `argument`, and what it does through those pointers.
    pub fn loaded_through(&self, file: usize, argument: ExprRef) -> &[(ClassId, Access)] {
        self.loaded.get(&(file, argument)).map_or(&[], Vec::as_slice)
    }

    /// The set of aliases to which the holders of `class` belong.
    pub fn set_of(&self, class: ClassId) -> AliasSet {
        self.sets[class.0]
    }

    /// The arrays that may bound the pointers of the bounded `class`.
    pub fn arrays_of_class(&self, class: ClassId) -> Arrays {
        self.arrays_of_vertex(Vertex::Class(class))
    }

    fn arrays_of_vertex(&self, bounded: Vertex) -> Arrays {
        let origins = self.candidates[&bounded].iter().map(|it| &self.origins[it.origin.0]);
        let arrays = origins.map(|it| Arrays::one(it.size, it.is_doubtful));
        arrays.reduce(Arrays::join).expect("a bounded vertex has a candidate")
    }

    /// The arrays that may bound a pointer with the derivation `source` in the unit `file`; `None` if none does.
    pub fn arrays(
        &self,
        (file, unit): (usize, UnitModel<'_>),
        source: Derivation,
    ) -> Option<Arrays> {
        let derivations = self.derivations(file, unit);
        match source {
            Derivation::Member(array, size) => {
                Some(Arrays::one(size, derivations.reach_of_pointers(array) == Reach::Doubtful))
            }
            Derivation::Held(at) => Some(self.arrays_of_vertex(*self.readers.get(&(file, at))?)),
            Derivation::Choice { arms, .. } => {
                let arms =
                    arms.iter().filter_map(|&arm| self.arrays((file, unit), derivations.of(arm)?));
                arms.reduce(Arrays::join)
            }
        }
    }
}

/// An expression that selects a member array, and where its value goes.
struct Selection {
    member: Expression,
    origin: OriginId,
    flow: Flow,
}

/// An lvalue or call that yields the pointer of a vertex.
struct Read {
    at: Expression,
    source: Vertex,
    /// The vertex to which the pointer goes; `None` if memory is accessed through the pointer.
    target: Option<Vertex>,
}

/// The state of the analysis.
struct Graph<'g, 'a> {
    program: &'g Program<'g, 'a>,
    assignments: &'g Assignments<'a>,
    units: &'g [UnitFacts],
    aliases: Aliases<'a>,
    /// The class of each set of aliases. A pointer loses its bounds when it is converted to one to another
    /// structure, so the pointers to each structure form a class of their own.
    class_ids: FxHashMap<(AliasSet, Option<Pointee<'a>>), ClassId>,
    origins: FxHashMap<Origin, OriginId>,
    selections: Vec<Selection>,
    flows: FxHashMap<Vertex, Vec<Flow>>,
    reads: Vec<Read>,
    result: Flows,
}

impl<'g, 'a> Graph<'g, 'a> {
    /// A graph without edges, whose classes unite the holders that are aliases.
    fn new(
        program: &'g Program<'g, 'a>,
        assignments: &'g Assignments<'a>,
        units: &'g [UnitFacts],
    ) -> Self {
        // A parameter that is no plain variable is the same memory as the arguments.
        let parameters = assignments.indirect_parameters.iter();
        let parameters = parameters
            .map(|&(parameter, arguments)| [program.declared(parameter), arguments])
            .filter(|&[parameter, _]| assignments.plain_variable(program, parameter).is_none());
        Graph {
            program,
            assignments,
            units,
            aliases: Aliases::new(assignments.aliases.iter().copied().chain(parameters)),
            class_ids: FxHashMap::default(),
            origins: FxHashMap::default(),
            selections: Vec::new(),
            flows: FxHashMap::default(),
            reads: Vec::new(),
            result: Flows::default(),
        }
    }

    fn derivations(&self, file: usize) -> Derivations<'g> {
        Derivations { unit: self.program.units[file], facts: Some(&self.units[file]) }
    }

    /// The vertex of the pointers of type `ty` in `holder`.
    fn vertex(&mut self, holder: Holder<'a>, ty: &Type) -> Vertex {
        if let Some(variable) = self.assignments.plain_variable(self.program, holder) {
            return Vertex::Variable(variable);
        }
        let record = self.program.pointee(ty).filter(|it| matches!(it, Pointee::Record(_)));
        let set = self.aliases.set_of(holder);
        Vertex::Class(*self.class_ids.entry((set, record)).or_insert_with(|| {
            self.result.sets.push(set);
            ClassId(self.result.sets.len() - 1)
        }))
    }

    fn type_of_variable(&self, (file, id): Variable) -> &'a Type {
        &self.program.units[file].declaration(id).ty
    }

    fn add_flow(&mut self, source: Vertex, flow: Flow) {
        if let Vertex::Variable(variable) = source
            && source == flow.target
        {
            self.result.stepped.insert(variable);
        }
        self.flows.entry(source).or_default().push(flow);
    }

    fn add_flows(&mut self) {
        let all = self.assignments;
        for &Assignment { target, file, value, ref ty, is_static } in &all.assignments {
            let displaces = !self.derivations(file).keeps_address(value);
            let flow = Flow { target: self.vertex(target, ty), displaces };
            self.add_value((file, value), ty, flow, is_static);
        }
        for &Transfer { ref source, target, ref ty, displaces } in &all.transfers {
            let flow = Flow { target: self.vertex(target, ty), displaces };
            match *source {
                Source::Value(file, value) => {
                    let displaces = displaces || !self.derivations(file).keeps_address(value);
                    self.add_value((file, value), ty, Flow { displaces, ..flow }, false);
                }
                Source::Held(holder) => {
                    let source = self.vertex(holder, ty);
                    self.add_flow(source, flow);
                }
            }
        }
        for increment in &all.increments {
            let ty = self.program.units[increment.file].type_of(increment.lvalue);
            let target = self.vertex(increment.target, &ty);
            self.add_read((increment.file, increment.lvalue), Some(target));
            if !increment.leaves_member {
                self.add_flow(target, Flow { target, displaces: true });
            }
        }
        for &(parameter, arguments) in &all.indirect_parameters {
            let ty = self.type_of_variable(parameter);
            let target = self.vertex(self.program.declared(parameter), ty);
            let source = self.vertex(arguments, ty);
            self.add_flow(source, Flow { target, displaces: false });
        }
    }

    /// Notes that the pointer of the lvalue or call `at` goes to `target`, and returns the vertex of that pointer.
    fn add_read(
        &mut self,
        at @ (file, lvalue): Expression,
        target: Option<Vertex>,
    ) -> Option<Vertex> {
        let holder = self.program.holder(file, lvalue)?;
        let source = self.vertex(holder, &self.program.units[file].type_of(lvalue));
        self.reads.push(Read { at, source, target });
        Some(source)
    }

    /// Adds the `flow` of `value`, which is converted to `ty`.
    fn add_value(&mut self, (file, value): Expression, ty: &Type, flow: Flow, is_static: bool) {
        let unit = self.program.units[file];
        for (derived, source) in self.derivations(file).sources(value, Some(ty)) {
            match source {
                Derivation::Member(member, size) => {
                    let static_selection = is_static.then_some((file, member));
                    let is_doubtful =
                        self.derivations(file).reach_of_pointers(member) == Reach::Doubtful;
                    let Some(origin) = origin_of(unit, member, size) else { continue };
                    let origin = self.intern(Origin { static_selection, is_doubtful, ..origin });
                    self.selections.push(Selection { member: (file, member), origin, flow });
                    if member != derived {
                        self.result.displaced.insert((file, member));
                    }
                }
                Derivation::Held(at) => {
                    if let Some(source) = self.add_read((file, at), Some(flow.target)) {
                        self.add_flow(source, flow);
                    }
                }
                Derivation::Choice { .. } => unreachable!("its arms are the sources"),
            }
        }
    }

    fn intern(&mut self, origin: Origin) -> OriginId {
        *self.origins.entry(origin).or_insert_with_key(|origin| {
            self.result.origins.push(origin.clone());
            OriginId(self.result.origins.len() - 1)
        })
    }

    /// Notes from what the pointers are derived through which memory is accessed.
    fn add_accesses(&mut self) {
        self.result.displaced.extend(&self.assignments.displaced_in_arguments);
        for &(file, pointer) in &self.assignments.accessed {
            let unit = self.program.units[file];
            for (_, source) in self.derivations(file).sources(pointer, None) {
                match source {
                    Derivation::Held(at) if !self.selections.is_empty() => {
                        self.add_read((file, at), None);
                    }
                    Derivation::Member(member, _) if !is_named_array(unit, pointer) => {
                        self.result.displaced.insert((file, member));
                    }
                    _ => {}
                }
            }
        }
    }

    /// Removes the flows of pointers through which no memory is accessed later, such as those that are only freed.
    fn remove_unused_flows(&mut self) {
        let reads = self.reads.iter().filter(|it| it.target.is_none());
        let mut accessed = Vec::from_iter(reads.map(|it| it.source));
        for indirect in &self.assignments.indirect_accesses {
            accessed.push(self.vertex(indirect.holder, &untyped_pointer()));
        }
        let used = self.leading_to(accessed);
        self.selections.retain(|it| used.contains(&it.flow.target));
        self.reads.retain(|it| it.target.is_none_or(|target| used.contains(&target)));
        for flows in self.flows.values_mut() {
            flows.retain(|it| used.contains(&it.target));
        }
    }

    /// The vertices from which a pointer may flow to one of `targets`, and those targets.
    fn leading_to(&self, targets: Vec<Vertex>) -> FxHashSet<Vertex> {
        let mut predecessors = FxHashMap::<Vertex, Vec<Vertex>>::default();
        for (&source, flows) in &self.flows {
            for flow in flows {
                predecessors.entry(flow.target).or_default().push(source);
            }
        }
        cfa::reachable(targets, |it| predecessors.get(&it).into_iter().flatten().copied())
    }

    /// Computes the candidates of all vertices.
    fn propagate(&mut self) {
        let mut worklist = Vec::from_iter(self.selections.iter().map(|it| {
            (it.flow.target, Candidate { origin: it.origin, is_displaced: it.flow.displaces })
        }));
        while let Some((vertex, candidate)) = worklist.pop() {
            let known = self.result.candidates.entry(vertex).or_default();
            match known.binary_search_by_key(&candidate.origin.0, |it| it.origin.0) {
                Ok(at) if known[at].is_displaced || !candidate.is_displaced => continue,
                Ok(at) => known[at] = candidate,
                Err(at) => known.insert(at, candidate),
            }
            for flow in self.flows.get(&vertex).into_iter().flatten() {
                let is_displaced = candidate.is_displaced || flow.displaces;
                worklist.push((flow.target, Candidate { is_displaced, ..candidate }));
            }
        }
    }

    /// The [vertex](Self::vertex) of `holder`, if it is bounded.
    fn bounded(&mut self, holder: Holder<'a>, ty: &Type) -> Option<Vertex> {
        Some(self.vertex(holder, ty)).filter(|it| self.result.candidates.contains_key(it))
    }

    /// Lists the expressions that concern bounded holders.
    fn finish(mut self) -> Flows {
        if self.selections.is_empty() {
            return self.result;
        }
        let (program, all) = (self.program, self.assignments);
        let bounded =
            self.reads.iter().filter(|it| self.result.candidates.contains_key(&it.source));
        self.result.readers = bounded.map(|it| (it.at, it.source)).collect();
        let targets =
            Vec::from_iter(all.assignments.iter().map(|it| self.vertex(it.target, &it.ty)));
        let mut bounded_sets = FxHashSet::default();
        for vertex in self.result.candidates.keys() {
            if let Vertex::Class(class) = *vertex {
                bounded_sets.insert(self.result.set_of(class));
            }
        }
        for (assignment, vertex) in all.assignments.iter().zip(targets) {
            if let Vertex::Class(class) = vertex
                && bounded_sets.contains(&self.result.set_of(class))
            {
                let Assignment { target, file, value, ref ty, .. } = *assignment;
                let is_argument = matches!(target.site, Site::IndirectArgument { .. });
                let store = Store { class, ty: ty.clone(), is_argument };
                self.result.stores.insert((file, value), store);
            }
        }
        for indirect in &all.indirect_accesses {
            if let Some(Vertex::Class(class)) = self.bounded(indirect.holder, &untyped_pointer()) {
                let loaded = self.result.loaded.entry(indirect.argument).or_default();
                match loaded.iter_mut().find(|(known, _)| *known == class) {
                    Some((_, access)) => *access = indirect.access.max(*access),
                    None => loaded.push((class, indirect.access)),
                }
            }
        }
        let increments = all.increments.iter().filter(|it| !it.leaves_member);
        self.result.increments.extend(increments.map(|it| (it.file, it.lvalue)));
        let mut with_unseen_stores = all.with_unseen_stores.clone();
        for &(parameter, arguments) in &all.indirect_parameters {
            if let Some(Vertex::Class(class)) =
                self.bounded(arguments, self.type_of_variable(parameter))
            {
                self.result.indirect_parameters.insert(parameter, class);
            }
            // The library may call the function, and the argument then stays in the class.
            if all.plain_variable(program, program.declared(parameter)).is_none() {
                with_unseen_stores.push(arguments);
            }
        }
        let written =
            FxHashSet::from_iter(with_unseen_stores.into_iter().map(|it| self.aliases.set_of(it)));
        for ((set, _), &class) in &self.class_ids {
            if written.contains(set) {
                self.result.with_unseen_stores.insert(class);
            }
        }
        self.find_escaping_members();
        self.result
    }

    fn find_escaping_members(&mut self) {
        let vertices = self.result.candidates.keys().copied();
        let classes = Vec::from_iter(vertices.filter(|it| matches!(it, Vertex::Class(_))));
        let escaping = self.leading_to(classes);
        for selection in self.selections.iter().filter(|it| escaping.contains(&it.flow.target)) {
            self.result.escaping.insert(selection.member, selection.origin);
        }
    }
}

/// The origin that the expression `array` selects, which has `size` bytes. A row counts as a structure of its own.
fn origin_of(unit: UnitModel<'_>, array: ExprRef, size: u64) -> Option<Origin> {
    let name = "a row".to_owned();
    let row = Origin {
        name,
        size,
        offset: 0,
        structure_size: size,
        is_doubtful: false,
        static_selection: None,
    };
    let Expr::Member { object, field, arrow } = *unit.ast().expr(array) else { return Some(row) };
    let structure @ Type::Record(index) = unit.accessed_type(object, arrow) else { return None };
    let (bit, _) = find_member(unit.records(), index, field)?;
    let (structure_size, _) = size_align(&structure, unit.records(), unit.machine())?;
    Some(Origin { name: field.to_owned(), offset: bit / 8, structure_size, ..row })
}
