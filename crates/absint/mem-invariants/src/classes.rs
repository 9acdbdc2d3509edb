// SPDX-License-Identifier: Apache-2.0
//! Classes of objects, and the unknowns that describe one as a whole: its sizes, whether it is single, and
//! where its strings end.

use cfa::{AllocKind, EdgeId, Module, ObjectId, Op, Scope};
use cpa_core::domain::{Origin, Readers, Unit};
use mem_tables::Tables;
use mem_values::{Class, END, FieldId, Initialisers, Place, Tag};
use numeric::Interval;
use serde::{Deserialize, Serialize};

use crate::MemberText;
use crate::heap::{Heap, LAST_LANDMARKS};

/// How the objects of a class are created.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Kind {
    /// By a declaration, static or local.
    Declared,
    /// By `alloca`, or as an array of variable length.
    Stack,
    /// By `malloc` and its relatives.
    Heap,
    /// By `fopen` and its relatives, or as a standard stream.
    Stream,
    /// Storage that the environment or the C library provides and may take back.
    Library,
    /// A block of an arena.
    Block,
}

/// What is known of a class as a whole.
#[derive(Clone, Serialize, Deserialize)]
pub struct ClassData {
    /// How the objects of the class are created.
    pub kind: Kind,
    /// The declaration or allocation that the objects come from; `None` for the global variables and
    /// the anonymous classes.
    #[serde(skip)]
    pub origin: Option<Origin>,
    /// The edge that allocates the objects of the class.
    #[serde(skip)]
    pub allocation: Option<EdgeId>,
    pub(crate) site: Option<Site>,
    /// Whether the class has the objects of further sites than its own.
    pub is_merged: bool,
    /// The classes of the pools or arenas of which the objects of this class are parts.
    pub wholes: Vec<Class>,
    /// The alignment of the objects of the class, in bytes.
    pub alignment: i128,
    /// Whether a write to an object of the class is a fault.
    pub is_read_only: bool,
    /// Whether the class is the array `argv`. The flags of its fields leave out the terminating
    /// null pointer.
    pub is_vector: bool,
    /// Whether the terminators in the objects are aligned null pointers, instead of zero bytes.
    pub ends_with_null: bool,
    /// The members of unions to which pointers to the objects are stored. `None` stands for any member.
    stored_as: Vec<Option<cfa::PointerVariant>>,
    /// `None` until [`Heap::member_texts`] has chosen them.
    pub(crate) texts: Option<Vec<MemberText>>,
    /// Whether the object keeps the contents of its initialiser for ever. Such a class has no
    /// fields.
    pub is_fixed: bool,
    /// The sizes of the objects of the class in bytes; empty until an object is allocated.
    size: Interval,
    size_updates: u32,
    /// Whether an object of the class may be accessed after a later one has been allocated.
    is_many: bool,
    /// Whether an object of the class may be allocated while another is live.
    pub is_renewed: bool,
    /// The least offset of a zero byte that is relied on to end a string.
    first_terminator: i64,
    pub(crate) readers: Readers,
    /// The fields of the class found so far. A caller that depends on having all fields must use
    /// [`Heap::fields_of`].
    pub fields: Vec<FieldId>,
    pub(crate) field_readers: Readers,
    pub(crate) extent_readers: Readers,
    /// The fields that may point to an object of the class.
    pub holders: Vec<FieldId>,
    /// The analyses that depend on `holders` or on `is_exposed`.
    pub(crate) holder_readers: Readers,
    pub(crate) status: Option<FieldId>,
    pub(crate) is_exposed: bool,
    /// Whether a field of the class has a relation, or the class has a tag.
    pub has_relations: bool,
    /// The member that determines what the other members hold, if the class seems to be a tagged
    /// union.
    pub tag: Option<Tag>,
    /// The arrays that the objects of the class seem to have. They only guide heuristics.
    pub arrays: Vec<Array>,
}

/// An array within an object, as a subscript shows it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Array {
    /// The offset of the first element, in bytes.
    pub first: i128,
    /// The size of an element, in bytes.
    pub stride: i128,
}

/// An allocation edge in its calling context. Each site has its own class of objects.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Site {
    /// The edge that allocates.
    pub edge: EdgeId,
    /// The unit whose analysis has reached the allocation.
    pub unit: Unit,
    /// The calls that are active within the unit at the allocation, innermost first.
    pub calls: Vec<EdgeId>,
    /// The kind of storage that the edge allocates, such as heap or stack.
    pub how: AllocKind,
}

impl Site {
    /// The context-insensitive site that stands for all objects that `edge` allocates.
    pub fn of(edge: EdgeId, how: AllocKind) -> Self {
        Self { edge, unit: Unit::START, calls: Vec::new(), how }
    }
}

impl ClassData {
    fn new(kind: Kind, origin: Option<Origin>, size: Interval) -> Self {
        Self {
            kind,
            origin,
            allocation: None,
            site: None,
            is_merged: false,
            wholes: Vec::new(),
            alignment: 1,
            is_read_only: false,
            is_vector: false,
            ends_with_null: false,
            texts: None,
            stored_as: Vec::new(),
            is_fixed: false,
            size,
            size_updates: 0,
            is_many: false,
            is_renewed: false,
            first_terminator: END,
            readers: Readers::default(),
            fields: Vec::new(),
            field_readers: Readers::default(),
            extent_readers: Readers::default(),
            holders: Vec::new(),
            holder_readers: Readers::default(),
            status: None,
            is_exposed: false,
            has_relations: false,
            tag: None,
            arrays: Vec::new(),
        }
    }

    /// Gives the unknowns of the class their greatest values. `word` is the type of sizes.
    pub(crate) fn saturate(&mut self, word: cfa::IntTy) {
        (self.first_terminator, self.ends_with_null) = (0, false);
        if self.size.is_empty() {
            (self.size, self.is_many) = (Interval::of_type(word), true);
        }
    }

    /// All records of the analyses that depend on the class.
    pub(crate) fn readers_mut(&mut self) -> [&mut Readers; 4] {
        [
            &mut self.readers,
            &mut self.field_readers,
            &mut self.extent_readers,
            &mut self.holder_readers,
        ]
    }

    /// Takes over the unknowns of `saved`, and keeps what follows from the text of the program.
    pub(crate) fn adopt(&mut self, saved: Self) {
        let Self { kind, origin, allocation, alignment, is_read_only, is_vector, is_fixed, .. } =
            *self;
        let site = self.site.take();
        *self = Self {
            kind,
            origin,
            allocation,
            site,
            alignment,
            is_read_only,
            is_vector,
            is_fixed,
            ..saved
        };
    }

    /// The member texts, if they have been chosen already.
    pub fn known_texts(&self) -> &[MemberText] {
        self.texts.as_deref().unwrap_or_default()
    }

    /// The sizes found so far for the objects of the class, for use in a message.
    pub fn known_size(&self) -> Interval {
        self.size
    }

    /// The declared object that the class stands for, if any.
    pub fn declared(&self) -> Option<ObjectId> {
        match self.origin {
            Some(Origin::Declared(object)) => Some(object),
            _ => None,
        }
    }
}

/// The class of the global variables, the anonymous classes, and one for each declared object.
pub(crate) fn declared_classes(module: &Module, tables: &Tables) -> Vec<ClassData> {
    let initialisers = Initialisers { module, contents: &tables.initial };
    let mut classes = vec![ClassData::new(Kind::Declared, None, Interval::constant(END.into()))];
    for (kind, is_read_only) in
        [(Kind::Heap, false), (Kind::Stack, false), (Kind::Library, false), (Kind::Library, true)]
    {
        classes.push(ClassData { is_read_only, ..ClassData::new(kind, None, NO_SIZE) });
    }
    for (index, object) in module.objects.iter().enumerate() {
        let id = ObjectId::new(index);
        let is_stream = module.standard_streams.contains(&id);
        let kind = if is_stream { Kind::Stream } else { Kind::Declared };
        let size = Interval::constant(object.size.into());
        classes.push(ClassData {
            alignment: object.align.into(),
            is_read_only: object.constant,
            ends_with_null: tables.character_arrays.is_array_of_pointers(id)
                && !initialisers.is_fixed(id),
            is_fixed: initialisers.is_fixed(id),
            ..ClassData::new(kind, Some(Origin::Declared(id)), size)
        });
    }
    classes
}

/// The maximum number of enclosing calls, such as those of `malloc` wrappers, that distinguish the
/// classes of one allocation edge.
const MAX_WRAPPERS: usize = 6;
/// The number of updates that a non-constant allocation size counts as for widening, since such a
/// size is likely to grow again.
const VARIABLE_SIZE_WEIGHT: u32 = 3;
/// The maximum number of arrays that are noted for a class.
const MAX_ARRAYS: usize = 8;
const NO_SIZE: Interval = Interval::new(1, 0);

impl Heap {
    /// Whether the objects of a class are on the stack.
    pub fn is_local(&self, class: Class) -> bool {
        let object =
            self.class(class).declared().map(|object| &self.module().objects[object.index()]);
        self.class(class).kind == Kind::Stack
            || object.is_some_and(|object| object.scope != Scope::Global)
    }

    /// Whether a class is an array of characters that ends with a zero byte and cannot change.
    pub fn is_fixed_string(&self, class: Class) -> bool {
        let initialisers = Initialisers { module: self.module(), contents: &self.tables.initial };
        self.class(class).declared().is_some_and(|object| initialisers.is_fixed_string(object))
    }

    /// The offset of the first zero byte in a string that cannot change.
    pub fn length_of_fixed_string(&mut self, class: Class) -> Option<i128> {
        if !self.is_fixed_string(class) {
            return None;
        }
        let initialisers = Initialisers { module: &self.ir.module, contents: &self.tables.initial };
        let object = self.class(class).declared()?;
        *self.fixed_lengths.entry(class).or_insert_with(|| initialisers.length(object))
    }

    /// Whether `class` is a declared, writable array of characters or of pointers.
    pub fn is_text(&self, class: Class) -> bool {
        let data = self.class(class);
        let object = data.declared().map(|object| &self.module().objects[object.index()]);
        !data.is_fixed
            && object
                .is_some_and(|object| object.align == 1 && object.size > 1 || data.ends_with_null)
    }

    /// Whether the flag `NO_TERMINATOR` in the status of `class` tells if each of its objects has a terminator.
    pub fn has_status_of_text(&self, class: Class) -> bool {
        self.is_text(class)
            || matches!(self.class(class).kind, Kind::Heap | Kind::Stack) && self.has_fields()
    }

    /// Whether a declared object ends with a terminator at the start of the program.
    pub(crate) fn starts_terminated(&self, class: Class) -> bool {
        let initialisers = Initialisers { module: self.module(), contents: &self.tables.initial };
        let object = self.class(class).declared().expect("it is declared");
        let size = self.module().objects[object.index()].size as i64;
        let width = if self.class(class).ends_with_null { self.word_bytes() as i64 } else { 1 };
        (size - width..size).all(|at| initialisers.number(object, at, 1) == Some(0))
    }

    /// The allocation site for the current edge under the active `calls`.
    pub fn site(&self, calls: &[EdgeId], how: AllocKind) -> Site {
        let calls = calls.iter().copied().rev().take(MAX_WRAPPERS).collect();
        Site { unit: self.schedule.current, calls, ..Site::of(self.edge, how) }
    }

    fn add_class(&mut self, mut data: ClassData) -> Class {
        if !self.has_fields() {
            data.saturate(self.word);
        }
        let class = Class(self.classes.len() as u32);
        self.sites.extend(data.site.clone().map(|site| (site, class)));
        self.classes.push(data);
        self.outdate_footprints(class);
        class
    }

    /// A new class for the aligned part of a static pool. It counts as declared, with the pool's name.
    pub(crate) fn add_aligned_class(&mut self, pool: Class, size: i128, alignment: i128) -> Class {
        let data =
            ClassData::new(Kind::Declared, self.class(pool).origin, Interval::constant(size));
        self.add_class(ClassData { alignment, ..data })
    }

    /// The class of the blocks that the current edge carves from an arena, within some active calls.
    pub fn class_of_blocks(&mut self, calls: &[EdgeId]) -> Class {
        let class = self.class_of_site(self.site(calls, AllocKind::Heap));
        let data = &mut self.classes[class.index()];
        (data.kind, data.alignment) = (Kind::Block, 1);
        class
    }

    /// The class of the objects allocated at `site`, created on first use.
    pub fn class_of_site(&mut self, site: Site) -> Class {
        if let Some(&class) = self.sites.get(&site) {
            return class;
        }
        let (module, how) = (self.module(), site.how);
        let kind = match how {
            _ if Some(module.func_of(site.edge.index())) == module.stream_allocator => Kind::Stream,
            AllocKind::Heap => Kind::Heap,
            AllocKind::Stack | AllocKind::VariableLength => Kind::Stack,
            _ => Kind::Library,
        };
        let returns_pointer = |call: &&EdgeId| match module.graph.edges[call.index()].op {
            Op::Call { callee, .. } => module.funcs[callee.index()]
                .ret
                .is_some_and(|ret| self.tables.is_pointer[ret.index()]),
            _ => false,
        };
        // The user knows the object by the call of the outermost wrapper.
        let wrapper = site.calls.iter().take_while(returns_pointer).last();
        let origin = Origin::Allocated(wrapper.copied().unwrap_or(site.edge));
        let is_read_only = how == AllocKind::ReadOnly;
        self.add_class(ClassData {
            allocation: Some(site.edge),
            site: Some(site),
            alignment: if kind == Kind::Heap { (self.word.bits / 8).into() } else { 1 },
            is_read_only,
            is_vector: how == AllocKind::Arguments,
            is_many: kind == Kind::Heap && self.tracks_shapes(),
            ..ClassData::new(kind, Some(origin), NO_SIZE)
        })
    }

    /// The range of the sizes in bytes of the objects of `class`. The current unit becomes stale if
    /// the range grows.
    pub fn size(&mut self, class: Class) -> Interval {
        let data = &mut self.classes[class.index()];
        if matches!(data.origin, Some(Origin::Allocated(_))) {
            self.schedule.read(&mut data.readers);
        }
        data.size
    }

    /// Makes the object sizes of `class` include `new`, with widening.
    pub fn add_size(&mut self, class: Class, new: Interval) {
        let largest = i128::from(self.module().machine.largest_object());
        let (most, data) = (self.word.max(), &mut self.classes[class.index()]);
        let is_first = data.size.is_empty();
        if is_first {
            data.size = new;
        } else if new.leq(data.size) {
            return;
        } else if data.size_updates < LAST_LANDMARKS {
            data.size = data.size.join(new);
        } else {
            let low = if new.low < data.size.low { new.low.min(1) } else { data.size.low };
            // The limits of `int`, and of the allocations that succeed, bound many sizes.
            let limits = [i32::MAX.into(), largest].into_iter().filter(|&it| it >= new.high);
            let high = if new.high > data.size.high {
                limits.min().unwrap_or(most)
            } else {
                data.size.high
            };
            data.size = Interval::new(low, high);
        }
        data.size_updates += if new.as_constant().is_some() { 1 } else { VARIABLE_SIZE_WEIGHT };
        self.schedule.wake(&mut data.readers);
        if is_first && !self.member_texts(class).is_empty() {
            self.outdate_footprints(class);
        }
    }

    /// Whether only the latest object of `class` is ever accessed (Balakrishnan and Reps, 2006).
    /// The flags of the class then say nothing about older objects.
    pub fn is_single(&mut self, class: Class) -> bool {
        let data = &mut self.classes[class.index()];
        if !data.is_many && matches!(data.origin, Some(Origin::Allocated(_))) {
            self.schedule.read(&mut data.readers);
        }
        !data.is_many
    }

    /// Notes that an object of a class may be allocated while another is live.
    pub fn note_renewal(&mut self, class: Class) {
        let data = &mut self.classes[class.index()];
        if !std::mem::replace(&mut data.is_renewed, true) {
            self.schedule.wake(&mut data.readers);
        }
    }

    /// Notes that the objects of `class` seem to have `array`.
    pub fn note_array(&mut self, class: Class, array: Array) {
        let known = &mut self.classes[class.index()].arrays;
        if known.len() < MAX_ARRAYS && !known.contains(&array) {
            known.push(array);
        }
    }

    /// Notes that a pointer to an object of `class` is stored to a union as `variant`, or perhaps as any variant.
    pub fn note_stored_as(&mut self, class: Class, variant: Option<cfa::PointerVariant>) {
        let data = &mut self.classes[class.index()];
        if !data.stored_as.contains(&variant) {
            data.stored_as.push(variant);
            if data.stored_as != [None] {
                self.schedule.wake(&mut data.readers);
            }
        }
    }

    /// Whether unions get pointers to the objects of `class`, but only as structures that are unrelated to `variant`.
    pub fn is_other_variant(&mut self, class: Class, variant: cfa::PointerVariant) -> bool {
        let data = &mut self.classes[class.index()];
        self.schedule.read(&mut data.readers);
        !data.stored_as.is_empty()
            && data.stored_as.iter().all(|it| {
                it.is_some_and(|it| it.starts_with_pointer != variant.starts_with_pointer)
            })
    }

    /// Whether a union may get a pointer to some object of `class` as a structure that is unrelated to `variant`.
    pub fn may_be_other_variant(&mut self, class: Class, variant: cfa::PointerVariant) -> bool {
        let data = &mut self.classes[class.index()];
        self.schedule.read(&mut data.readers);
        let is_other =
            |it: &cfa::PointerVariant| it.starts_with_pointer != variant.starts_with_pointer;
        data.kind == Kind::Heap && (data.is_merged || data.stored_as.iter().flatten().any(is_other))
    }

    /// Notes that a class is not [single](Self::is_single).
    pub fn note_many(&mut self, class: Class) {
        let data = &mut self.classes[class.index()];
        if !std::mem::replace(&mut data.is_many, true) {
            self.schedule.wake(&mut data.readers);
        }
    }

    /// Whether a write to `place` may overwrite a zero byte that the analysis relies on as the end
    /// of a string.
    pub fn may_hit_terminator(&mut self, place: Place) -> bool {
        let data = &mut self.classes[place.class.index()];
        self.schedule.read(&mut data.readers);
        data.first_terminator < place.end()
    }

    /// Whether the analysis relies on a zero byte in an object of `class` as the end of a string.
    pub fn has_strings(&mut self, class: Class) -> bool {
        self.may_hit_terminator(Place::scalar(class, END - 1, 1))
    }

    /// Whether the analysis relies on `class` holding a string, so that all writes to the class are
    /// noted in its status field.
    pub fn is_relied_on_as_string(&self, class: Class) -> bool {
        self.class(class).first_terminator == 0
    }

    /// Notes that the analysis relies on a zero byte at or after `offset` in `class` as the end of
    /// a string.
    pub fn note_terminator(&mut self, class: Class, offset: i128) {
        let data = &mut self.classes[class.index()];
        let offset = offset.clamp(0, (END - 1).into()) as i64;
        if offset < data.first_terminator && !data.is_fixed {
            let is_stepping = data.first_terminator - offset < 4;
            data.first_terminator = if is_stepping { 0 } else { offset };
            self.schedule.wake(&mut data.readers);
        }
    }
}
