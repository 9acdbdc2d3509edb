// SPDX-License-Identifier: Apache-2.0
//! The classes of declarations and allocations, and what their objects hold at first.

use cfa::{AllocKind, EdgeId, IntTy, Module, ObjectId, Op, Scope, VarId};
use cfa_analysis::Damage;
use cpa_core::domain::{Origin, Unit};
use mem_tables::Tables;
use mem_values::{Element, Initialisers};
use numeric::Interval;
use rustc_hash::FxHashSet;

use super::{ClassState, Memory, Place, size_of};
use crate::classes::{Class, Contents, Description, Size, Source, Traits};
use crate::offsets::{Offsets, at_least};
use crate::targets::TargetSet;
use crate::values::{Flags, Value};

/// The number of classes of one site from which the next covers all sizes.
const MAX_SIZES: usize = 3;

/// An allocation in a calling context.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Site {
    pub(crate) edge: EdgeId,
    pub(crate) unit: Unit,
}

/// The variables and objects that are written as a whole before the entry function starts.
pub(super) struct Startup(FxHashSet<Source>);

impl Startup {
    pub(super) fn new(module: &Module, tables: &Tables) -> Self {
        let loaded = tables.startup.ones().filter_map(|at| match module.graph.edges[at].op {
            Op::Load { addr, .. } => Some(module.exprs.as_address(addr)?.0),
            _ => None,
        });
        let loaded = FxHashSet::from_iter(loaded);
        let written = |at: usize| match module.graph.edges[at].op {
            Op::Zero { addr, size, .. } => {
                let (object, offset) = module.exprs.as_address(addr)?;
                let whole = Some(module.objects[object.index()].size.into());
                let is_whole = offset == 0 && module.exprs.as_const(size) == whole;
                is_whole.then_some(Source::Object(Origin::Declared(object)))
            }
            Op::Store { addr, value, .. } => {
                let (object, offset) = module.exprs.as_address(addr)?;
                let whole = module.objects[object.index()].size;
                let is_whole = offset == 0 && size_of(module.exprs.ty(value)) as u64 == whole;
                (is_whole && !loaded.contains(&object))
                    .then_some(Source::Object(Origin::Declared(object)))
            }
            ref op => op.written().map(Source::Variable),
        };
        Self(tables.startup.difference(&tables.redundant).filter_map(written).collect())
    }
}

impl Memory {
    fn initialisers(&self) -> Initialisers<'_> {
        Initialisers { module: &self.checked.module, contents: &self.tables.initial }
    }

    fn add_class(&mut self, description: Description) -> Class {
        let class = self.sets.add_class(description);
        let is_foreign = description.traits.contains(Traits::DECLARED)
            && description.contents == Contents::Foreign;
        self.classes.push(ClassState { is_foreign, ..ClassState::default() });
        if !matches!(description.source, Source::Object(Origin::Allocated(_))) {
            self.declared.insert(description.source, self.sets.start_of(class));
        }
        if self.must_escape(class) {
            self.blame_general_escape();
            self.escape_classes(vec![class]);
        }
        if self.is_static(class) {
            self.share_classes(vec![class]);
        }
        class
    }

    /// The start of the declaration `source`, whose class is added on first use.
    fn declaration(&mut self, source: Source) -> TargetSet {
        if let Some(&known) = self.declared.get(&source) {
            return known;
        }
        let mut description = Description {
            traits: Traits::DECLARED,
            size: Size::ANY,
            contents: Contents::Indeterminate,
            source,
        };
        match source {
            Source::Object(Origin::Declared(id)) if self.is_literal(id) => {
                let literals = self.declaration(Source::Literals);
                self.declared.insert(source, literals);
                return literals;
            }
            Source::Object(Origin::Declared(id)) => self.describe(id, &mut description),
            Source::Literals => {
                description.traits = Traits::LITERAL | Traits::READ_ONLY;
                description.contents = Contents::Input;
            }
            Source::Variable(_) => {}
            Source::Object(Origin::Allocated(_)) => unreachable!("it is no declaration"),
        }
        if self.startup.0.contains(&source) {
            description.contents = Contents::Overwritten;
        }
        self.add_class(description);
        self.declared[&source]
    }

    fn is_literal(&self, id: ObjectId) -> bool {
        let (object, initialisers) =
            (&self.checked.module.objects[id.index()], self.initialisers());
        object.visible.is_none()
            && object.align == 1
            && initialisers.is_fixed_string(id)
            && initialisers.addresses(id).next().is_none()
    }

    fn describe(&self, id: ObjectId, description: &mut Description) {
        let object = &self.checked.module.objects[id.index()];
        description.size = Size::of(Interval::constant(object.size.into()));
        if self.checked.module.standard_streams.contains(&id) {
            description.traits = Traits::STREAM;
        }
        if self.tables.threads.as_ref().is_some_and(|it| it.thread_locals.contains(&id)) {
            description.traits |= Traits::THREAD_LOCAL;
        }
        if object.constant {
            description.traits |= Traits::READ_ONLY;
        } else if self.tables.interference.changes_object(Damage::Pointer, id) {
            description.traits |= Traits::ADDRESSABLE;
        }
        if object.table.is_some() || self.tables.initial.contains_key(&id) {
            description.contents = Contents::Initialiser(id);
        } else if object.scope == Scope::Global && object.size > 0 {
            description.contents = Contents::Foreign;
        }
    }

    /// The pointer to a declared object.
    pub(crate) fn address(&mut self, object: ObjectId) -> Value {
        let targets = self.declaration(Source::Object(Origin::Declared(object)));
        Value::pointer(targets, at_least(self.checked.module.objects[object.index()].size.into()))
    }

    /// The location of a global variable.
    pub(crate) fn variable(&mut self, var: VarId) -> (TargetSet, Place) {
        let place = Place { offsets: Offsets::ZERO, ty: self.checked.module.vars[var.index()].ty };
        (self.declaration(Source::Variable(var)), place)
    }

    /// The pointer to a new object with one of the `sizes`. The user knows the object by the edge
    /// `origin`.
    pub(crate) fn allocate(&mut self, site: Site, origin: EdgeId, sizes: Interval) -> Value {
        let wanted = Size::of(sizes);
        let known = self.sites.entry(site).or_default().clone();
        let size_of_class = |&class: &Class| self.sets.class(class).size;
        let class = match known.iter().rfind(|class| size_of_class(class).includes(wanted)) {
            Some(&class) => class,
            None => {
                let size = match known.last().map(size_of_class) {
                    None => wanted,
                    Some(_) if known.len() >= MAX_SIZES => Size::ANY,
                    Some(last) => Size { least: last.least.min(wanted.least), is_exact: false },
                };
                let class = self.add_class(self.describe_allocation(site.edge, origin, size));
                self.sites.entry(site).or_default().push(class);
                class
            }
        };
        Value::pointer(self.sets.start_of(class), wanted.least)
    }

    /// The edges that have allocated objects, of which none [may be known outside](Self::may_be_known_outside).
    pub(crate) fn private_allocations(&self) -> impl Iterator<Item = EdgeId> {
        let is_known = |&class: &Class| self.may_be_known_outside(class);
        let known = self.sites.iter().filter(|(_, classes)| classes.iter().any(is_known));
        let known = FxHashSet::from_iter(known.map(|(site, _)| site.edge));
        self.sites.keys().map(|site| site.edge).filter(move |edge| !known.contains(edge))
    }

    /// The pointer into the memory that the library yields at `site`. It may hold anything, like an escaped object.
    pub(crate) fn unmodelled_memory(&mut self, site: Site) -> Value {
        if !self.sites.contains_key(&site) {
            let class = self.add_class(Description {
                traits: Traits::UNMODELLED | Traits::LIBRARY | Traits::HEAP | Traits::ADDRESSABLE,
                size: Size::ANY,
                contents: Contents::Input,
                source: Source::Object(Origin::Allocated(site.edge)),
            });
            self.classes[class.index()].has_escaped = true;
            self.sites.insert(site, [class].into());
        }
        let targets = self.sets.start_of(self.sites[&site][0]);
        Value::pointer(targets, 0).or_wild(Flags::UNMODELLED)
    }

    fn describe_allocation(&self, edge: EdgeId, origin: EdgeId, size: Size) -> Description {
        let Op::Alloc { kind, .. } = self.checked.module.graph[edge].op else {
            unreachable!("a site allocates")
        };
        let mut traits = Traits::of_allocation(kind);
        if Some(self.checked.module.func_of(edge.index())) == self.checked.module.stream_allocator {
            traits = Traits::STREAM | Traits::ADDRESSABLE;
        }
        let contents = match kind {
            AllocKind::Arguments if self.tables.has_argument_strings => Contents::Null,
            AllocKind::Arguments => Contents::Foreign,
            AllocKind::Stack if self.tables.startup.contains(edge.index()) => Contents::Foreign,
            _ if kind.is_supplied() => Contents::Input,
            _ => Contents::Indeterminate,
        };
        Description { traits, size, contents, source: Source::Object(Origin::Allocated(origin)) }
    }

    /// The values at `place` in the objects of `class` before the program writes there.
    pub(super) fn initial_value(&mut self, class: Class, place: Place) -> Value {
        match self.sets.class(class).contents {
            Contents::Overwritten => Value::NONE,
            Contents::Indeterminate
                if matches!(self.sets.class(class).source, Source::Variable(_)) =>
            {
                Value::INDETERMINATE
            }
            Contents::Indeterminate => self.uninitialised(Value::INDETERMINATE),
            Contents::Null => Value::NULL,
            Contents::Input => Value::any_number(place.ty),
            Contents::Foreign => Value::unknown(Flags::FOREIGN, place.ty),
            Contents::Initialiser(object) => {
                let (offsets, bytes) = (place.offsets, i64::from(size_of(place.ty)));
                let last = offsets.range().high.min(i64::MAX.into()) as i64;
                let starts =
                    (i64::from(offsets.low)..=last).step_by(offsets.stride.max(1) as usize);
                let elements = Vec::from_iter(self.initialisers().elements(object, starts, bytes));
                let values = Vec::from_iter(
                    elements.into_iter().map(|it| self.value_of(class, it, place.ty)),
                );
                self.join_all(values)
            }
        }
    }

    fn value_of(&mut self, class: Class, element: Element, ty: IntTy) -> Value {
        match element {
            Element::Number(number) => Value::constant(ty.wrap(number)),
            Element::Address(object, offset) => {
                self.address(object).moved(Offsets::constant(offset), &mut self.sets)
            }
            Element::Fragments => {
                let pointers = self.initial_pointers(class);
                Value::any_number(ty).computed_from(&pointers, &mut self.sets)
            }
            Element::Unknown => Value::unknown(Flags::FOREIGN, ty),
        }
    }

    /// A pointer to the objects whose addresses those of `class` hold before the program writes them.
    pub(super) fn initial_pointers(&mut self, class: Class) -> Value {
        let description = self.sets.class(class);
        match description.contents {
            // Only the library reads a stream.
            Contents::Foreign if !description.traits.contains(Traits::STREAM) => {
                Value::unknown(Flags::FOREIGN, self.word)
            }
            Contents::Initialiser(object) => {
                let objects = Vec::from_iter(self.initialisers().addresses(object));
                let pointers =
                    Vec::from_iter(objects.into_iter().map(|object| self.address(object)));
                self.join_all(pointers)
            }
            _ => Value::NONE,
        }
    }

    /// The join of many values, without a set for each partial result.
    fn join_all(&mut self, values: Vec<Value>) -> Value {
        let (mut all, mut targets) = (Value::NONE, Vec::new());
        for value in values {
            targets.extend_from_slice(self.sets.get(value.targets));
            all = all.join(&Value { targets: TargetSet::EMPTY, ..value }, &mut self.sets);
        }
        Value { targets: self.sets.of(targets), ..all }
    }
}
