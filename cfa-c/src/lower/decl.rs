// SPDX-License-Identifier: Apache-2.0
//! Lowering of declarations and resolution of their types.

use cfa::ids::ExprId;
use cfa::ir::{HavocOrigin, Op, Scope as VarScope};
use rustc_hash::FxHashMap;

use crate::ast::{
    Alignment, Decl, Declarator, Expr, ExprRef, Field, Item, Param, Range, Storage, TypeName,
    TypeSpec,
};
use crate::attributes::{LayoutAttribute, Mode};
use crate::layout::{Member, Record, lay_out, size_align};
use crate::types::{FunctionType, Type, int, keyword_type, named_type};

use super::assumptions::Assumption;
use super::lvalue::{Place, Slot};
use super::{Binding, Init, Lower, Rank, Scope, Tag, Val};

/// The advice for errors that may stem from the sizes of types.
const CHECK_THE_MODEL: &str =
    "correct it, or choose the program's data model with --32 or --64 and -f[un]signed-char";

impl<'a> Lower<'a> {
    /// A declaration at file scope.
    pub(super) fn file_declaration(&mut self, decl: &'a Decl<'a>) {
        let base = self.declared_type(decl);
        for (declarator, init, range) in &decl.items {
            let Some((name, name_range)) = declarator.name() else { continue };
            let ty = self.declarator_type(base.clone(), declarator);
            self.qualify(&decl.spec, declarator, *init);
            match (decl.storage, ty) {
                (Storage::Typedef, ty) => self.bind(name, Binding::Typedef(ty), Some(name_range.1)),
                (storage, Type::Function(ty)) => {
                    self.declare_function(name, &ty, storage, name_range);
                }
                (storage, ty) => self.global(name, ty, storage, *init, *range),
            }
        }
    }

    /// The type denoted by the specifiers of a declaration.
    fn declared_type(&mut self, decl: &'a Decl<'a>) -> Type {
        match (decl.spec.unqualified(), decl.items.as_slice()) {
            (TypeSpec::Name("__auto_type"), [(_, Some(init), _)]) => self.type_of(*init).decayed(),
            // A bare `auto` is implicit `int`, but infers the type since C23.
            (TypeSpec::Name("auto"), [(_, Some(init), _)])
                if self.type_of(*init).decayed() == Type::INT =>
            {
                Type::INT
            }
            (TypeSpec::Name("auto"), _) => Type::Unknown("value of a type that 'auto' leaves open"),
            // `struct s;` hides a tag of an outer scope (C17 6.7.2.3p7).
            (TypeSpec::Record { union, tag: Some(tag), fields: None, .. }, [])
                if self.scopes.last().is_some_and(|scope| !scope.tags.contains_key(tag)) =>
            {
                Type::Record(self.new_record(*union, Some(tag)))
            }
            (spec, _) => self.spec_type(spec),
        }
    }

    /// Completes the record type of an object from a later definition. The type stays incomplete if
    /// it depends on intervening declarations.
    pub(super) fn complete_record(&mut self, index: usize) {
        let is_tag = |found: &Tag| matches!(found, Tag::Record(other) if *other == index);
        let Some(tag) =
            self.scopes[0].tags.iter().find(|(_, found)| is_tag(found)).map(|(tag, _)| *tag)
        else {
            return;
        };
        for item in &self.ast().items {
            let (Item::Decl(Decl { spec, .. }) | Item::Function { spec, .. }) = item;
            if let TypeSpec::Record { union, tag: Some(other), fields: Some(fields), pack, align } =
                spec.unqualified()
                && *other == tag
                && self.records[index].union == *union
            {
                let invalid = self.invalid.clone();
                self.record(*union, Some(tag), Some(fields), *pack, *align);
                if self.records[index].layout.is_some() && self.invalid == invalid {
                    self.completed.insert(fields.as_ptr() as usize, index);
                } else {
                    self.records[index] = Record { union: *union, members: None, layout: None };
                    self.invalid = invalid;
                }
                return;
            }
        }
    }

    /// Records the initialisation of an object with static storage duration.
    pub(super) fn static_init(
        &mut self,
        binding: &Binding,
        is_extern: bool,
        init: Option<ExprRef>,
        range: Range,
    ) {
        let (place, ty) = match binding {
            Binding::Var(var, ty) => {
                (Place::Vars([Slot { offset: 0, var: *var }].into(), 0), ty.clone())
            }
            Binding::Place(place, ty) => (place.clone(), ty.clone()),
            _ => return,
        };
        let Some(key) = self.init_key(&place) else { return };
        let rank = match init {
            None if is_extern => Rank::Declared,
            None => Rank::Tentative,
            Some(_) => Rank::Explicit,
        };
        let known = self.init_of.get(&key).copied();
        if known.is_some_and(|at| self.inits[at].rank >= rank) {
            return;
        }
        let ops = self.captured(|lower| match init {
            // An undefined external object has an arbitrary value, as all memory has initially.
            None if is_extern => {
                if let Place::Vars(slots, _) = &place {
                    for slot in slots.iter() {
                        lower.emit(
                            Op::Havoc { var: slot.var, origin: HavocOrigin::Uninitialised },
                            range,
                        );
                    }
                }
                lower.normalise_booleans(&place, &ty, range);
            }
            None => lower.static_zero(&place, &ty, range),
            Some(init) => lower.initialise(&place, &ty, init, true, range),
        });
        let init = Init { ops, rank, span: self.span(range) };
        match known {
            Some(at) => self.inits[at] = init,
            None => {
                self.init_of.insert(key, self.inits.len());
                self.inits.push(init);
            }
        }
    }

    /// The key of an object with static storage in `init_of`.
    pub(super) fn init_key(&mut self, place: &Place) -> Option<ExprId> {
        match place {
            Place::Vars(slots, _) => {
                slots.first().map(|slot| self.exprs.var(slot.var, self.vars[slot.var.index()].ty))
            }
            Place::Memory(addr) => Some(*addr),
            Place::Unmodelled(_) => None,
        }
    }

    pub(super) fn static_zero(&mut self, place: &Place, ty: &Type, range: Range) {
        match place {
            Place::Vars(slots, _) => {
                for slot in slots.iter() {
                    let value = self.exprs.constant(self.vars[slot.var.index()].ty, 0);
                    self.emit(Op::Assign { var: slot.var, value }, range);
                }
            }
            Place::Memory(addr) => match ty.storage(self.machine) {
                Some(storage) => {
                    let value = self.exprs.constant(storage, 0);
                    self.store_at(&Place::Memory(*addr), value, range);
                }
                None => self.zero(*addr, ty, range),
            },
            Place::Unmodelled(_) => {}
        }
    }

    /// Captures the operations of a static initialiser.
    pub(super) fn captured(&mut self, run: impl FnOnce(&mut Self)) -> Vec<Op> {
        let before = self.cur;
        let start = self.fresh();
        let mark = self.graph.edges.len();
        self.cur = start;
        let outer = std::mem::replace(&mut self.before_start, true);
        run(self);
        self.before_start = outer;
        self.cur = before;
        let mut ops = Vec::new();
        let edges: Vec<_> = self.graph.edges.drain(mark..).collect();
        // Unevaluated operands, such as that of `sizeof`, leave edges that are not connected.
        let mut successors: FxHashMap<_, Vec<_>> = FxHashMap::default();
        edges.iter().for_each(|edge| successors.entry(edge.src).or_default().push(edge.dst));
        let mut worklist = vec![start];
        while let Some(node) = worklist.pop() {
            worklist.extend(successors.remove(&node).unwrap_or_default());
        }
        for edge in edges.into_iter().filter(|edge| !successors.contains_key(&edge.src)) {
            match edge.op {
                Op::Skip => {}
                Op::Assign { value, .. } | Op::Store { value, .. } if !self.is_static(value) => {
                    ops.push(Op::Unsupported {
                        construct: "initialiser that is not constant".into(),
                    });
                }
                Op::Assume { .. } | Op::Call { .. } | Op::Alloc { .. } => {
                    ops.push(Op::Unsupported {
                        construct: "initialiser that is not constant".into(),
                    });
                }
                op => ops.push(op),
            }
        }
        ops
    }

    /// Whether the value of an expression depends on objects with static storage only.
    fn is_static(&self, value: ExprId) -> bool {
        self.exprs.vars(value).iter().all(|var| self.vars[var.index()].scope == VarScope::Global)
    }

    /// The value of the initialiser of a scalar, which may be in braces.
    fn initial_value(&mut self, init: ExprRef, ty: &Type) -> ExprId {
        let range = self.expr_range(init);
        let value = match self.ast().expr(init) {
            Expr::Init(items) => match items.first() {
                Some(item) => return self.initial_value(item.value, ty),
                None => self.constant(0, Type::INT),
            },
            _ => self.value(init),
        };
        self.convert_implicitly(value, ty, range)
    }

    /// A declaration in a block.
    pub(super) fn local_declaration(&mut self, decl: &'a Decl<'a>) {
        let base = self.declared_type(decl);
        for (declarator, init, range) in &decl.items {
            let Some((name, name_range)) = declarator.name() else { continue };
            let ty = self.declarator_type(base.clone(), declarator);
            self.qualify(&decl.spec, declarator, *init);
            match (decl.storage, ty) {
                (Storage::Typedef, ty) => self.bind(name, Binding::Typedef(ty), Some(name_range.1)),
                (storage, Type::Function(ty)) => {
                    self.declare_function(name, &ty, storage, name_range);
                }
                (Storage::Extern, ty) => self.global(name, ty, Storage::Extern, None, *range),
                (_, ty) if !self.require_complete(&ty, declarator) => {}
                (Storage::Static, ty) => {
                    let ty = self.completed_by(ty, *init);
                    let full = format!("{}::{name}", self.cx.name);
                    let taken = self.preanalysis.is_taken(name, (self.file, self.cx.start));
                    let more = self.flexible_room(&ty, *init);
                    let binding = self.static_binding(&full, name, ty, taken, more);
                    self.bind(name, binding.clone(), Some(name_range.1));
                    self.static_init(&binding, false, *init, *range);
                    self.protect_constant(name, &binding);
                }
                (Storage::None, ty) => {
                    self.local(name, ty, *init, *range);
                    self.register_cleanup(name_range.0);
                }
            }
        }
    }

    fn local(&mut self, name: &'a str, ty: Type, init: Option<ExprRef>, range: Range) {
        let ty = self.completed_by(ty, init);
        let taken = self.preanalysis.is_taken(name, (self.file, self.cx.start));
        let (binding, lifetime) = self.local_binding(name, ty, init.is_some(), taken, range.0);
        self.bind(name, binding.clone(), Some(range.1));
        // `int x = x;`: the new variable has no value yet.
        let filled = init.is_some_and(|init| !self.mentions(init, name));
        self.start_lifetime(&lifetime, filled, range);
        self.cx.alive = self.cx.declared(lifetime);
        match (binding, init) {
            (_, None) => {}
            (Binding::Var(var, ty), Some(init)) => {
                let value = self.initial_value(init, &ty);
                self.store(var, value, range);
            }
            (Binding::Place(place, ty), Some(init)) => {
                self.initialise(&place, &ty, init, false, range)
            }
            (_, Some(init)) => {
                self.value(init);
            }
        }
    }

    /// Whether `name` occurs textually in an expression, even as a member or within a string.
    pub(super) fn mentions(&self, at: ExprRef, name: &str) -> bool {
        let (start, end) = self.expr_range(at);
        let text = &self.sources[self.file].text[start as usize..end as usize];
        text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_' && c != '$')
            .any(|word| word == name)
    }

    /// Resolves a type specifier, declaring any records and enumerations in it.
    pub(super) fn spec_type(&mut self, spec: &'a TypeSpec<'a>) -> Type {
        match spec {
            TypeSpec::Words(words) if words == &["char"] => Type::Int(self.plain_char),
            TypeSpec::Words(words) => keyword_type(words, self.machine)
                .unwrap_or(Type::Unknown("value of an unknown type")),
            TypeSpec::Name(name) => match self.lookup(name) {
                Some(Binding::Typedef(ty)) => ty.clone(),
                _ => named_type(name, self.machine)
                    .unwrap_or(Type::Unknown("value of an unknown type")),
            },
            TypeSpec::Unknown(what) => Type::Unknown(what),
            TypeSpec::TypeofValue(value) => {
                let ty = self.type_of(*value);
                // An operand of variably modified type is evaluated (C23 6.7.3.6).
                if ty.is_variably_modified() {
                    self.discard(*value);
                }
                ty
            }
            TypeSpec::TypeofType(name) => {
                let base = self.spec_type(&name.spec);
                self.declarator_type(base, &name.declarator)
            }
            TypeSpec::Record { union, tag, fields, pack, align } => {
                self.record(*union, *tag, fields.as_deref(), *pack, *align)
            }
            TypeSpec::Attributed(spec, attribute) => {
                let ty = self.spec_type(spec);
                if attribute.aligned.is_some() && self.spec_qualification(spec).top().atomic {
                    return Type::Unknown("value of an atomic type with an attribute");
                }
                self.attributed(ty, *attribute)
            }
            TypeSpec::Qualified(spec, _) | TypeSpec::Unqualified(spec) => self.spec_type(spec),
            TypeSpec::Enum { tag, items, attribute } => {
                self.enumeration(*tag, items.as_deref(), *attribute)
            }
            TypeSpec::StaticAssertion(condition, at) => {
                self.static_assertion(*condition, *at);
                Type::Void
            }
        }
    }

    fn static_assertion(&mut self, condition: ExprRef, at: u32) {
        let range = self.expr_range(condition);
        let truth = self.unevaluated(|lower| {
            let value = lower.value(condition);
            lower.condition(value, range)
        });
        match self.exprs.as_const(truth) {
            Some(0) => {
                let construct = format!("a static assertion that fails for {}", self.machine);
                self.reject(at, construct, CHECK_THE_MODEL);
            }
            Some(_) => {}
            None => self.rely_on(Assumption::StaticAssertion, range),
        }
    }

    /// Whether an object or member can have a type; reports it otherwise (C17 6.7p7, 6.7.2.1p3).
    fn require_complete(&mut self, ty: &Type, declarator: &Declarator<'a>) -> bool {
        let is_complete = match ty.innermost_element() {
            Type::Record(index) => self.records[*index].members.is_some(),
            Type::Void | Type::Function(_) => false,
            _ => true,
        };
        if !is_complete && let Some((name, (at, _))) = declarator.name() {
            let construct = format!("'{name}' has a type that is incomplete here");
            self.reject(at, construct, "define the type before this point, or use a pointer");
        }
        is_complete
    }

    /// Applies attributes to a type. Changing its alignment is unsupported.
    fn attributed(&self, ty: Type, attribute: LayoutAttribute) -> Type {
        let changed = Type::Unknown("value of a type with an attribute");
        let ty = match (attribute.mode, ty) {
            (None, ty) => ty,
            (Some(Mode::Bits(bits)), Type::Int(ty)) => int(bits, ty.signed),
            (Some(Mode::Word), Type::Int(ty)) => int(self.machine.long_bits(), ty.signed),
            (Some(Mode::Complex), ty) if ty.is_real() => Type::Complex(ty.into()),
            // On i386 and beyond 16 bytes, the alignment depends on the instruction set.
            (Some(Mode::Vector(bytes)), ty) if ty.is_real() && self.machine.long_bits() == 64 => {
                match ty.storage(self.machine).map(|storage| 8 * bytes / u64::from(storage.bits)) {
                    Some(count @ 1..) if bytes <= 16 => Type::Vector(ty.into(), count),
                    _ => return changed,
                }
            }
            _ => return changed,
        };
        match attribute.aligned {
            Some(align)
                if size_align(&ty, &self.records, self.machine)
                    .is_none_or(|(_, own)| own != align) =>
            {
                changed
            }
            _ => ty,
        }
    }

    pub(super) fn find_tag(&self, name: &str) -> Option<&Tag> {
        self.scopes.iter().rev().find_map(|scope| scope.tags.get(name))
    }

    /// Declares an incomplete structure or union in the current scope.
    fn new_record(&mut self, union: bool, tag: Option<&'a str>) -> usize {
        self.records.push(Record { union, members: None, layout: None });
        let index = self.records.len() - 1;
        if let Some(tag) = tag {
            self.scopes.last_mut().expect("there is a scope").tags.insert(tag, Tag::Record(index));
        }
        index
    }

    fn record(
        &mut self,
        union: bool,
        tag: Option<&'a str>,
        fields: Option<&'a [Field<'a>]>,
        pack: Option<u64>,
        align: Option<Alignment>,
    ) -> Type {
        if let Some(index) =
            fields.and_then(|fields| self.completed.get(&(fields.as_ptr() as usize)))
        {
            return Type::Record(*index);
        }
        let visible = match (tag, fields) {
            (None, _) => None,
            (Some(tag), None) => self.find_tag(tag),
            // A definition completes only a type of its own scope.
            (Some(tag), Some(_)) => self.scopes.last().and_then(|scope| scope.tags.get(tag)),
        };
        let index = match visible {
            Some(Tag::Record(index))
                if fields.is_none() || self.records[*index].members.is_none() =>
            {
                *index
            }
            _ => self.new_record(union, tag),
        };
        if let Some(fields) = fields {
            let requested = align.map(|request| self.alignment_in_bytes(request));
            let (mut plain, align) = (requested != Some(None), requested.flatten());
            let mut members = Vec::new();
            for field in fields {
                let base = self.spec_type(&field.spec);
                plain &= field.plain;
                let qualification = self.spec_qualification(&field.spec);
                let mut alignas = None;
                for operand in &field.alignas {
                    match self.constant_value(*operand).and_then(|bytes| u32::try_from(bytes).ok())
                    {
                        Some(0) => {}
                        Some(bytes) if bytes.is_power_of_two() => {
                            alignas = alignas.max(Some(u64::from(bytes)))
                        }
                        _ => plain = false,
                    }
                }
                let asked = |at: usize| {
                    let attribute = field.attributes.get(at).copied().unwrap_or_default();
                    LayoutAttribute { aligned: attribute.aligned.max(alignas), ..attribute }
                };
                // Only an untagged structure or union is an anonymous member (C17 6.7.2.1p13).
                if field.declarators.is_empty()
                    && matches!(field.spec.unqualified(), TypeSpec::Record { tag: None, .. })
                {
                    // gcc ignores attributes that have no declarator to apply to.
                    let (packed, aligned) = (false, alignas);
                    let (ty, qualification) = (base.clone(), qualification.clone());
                    members.push(Member {
                        name: None,
                        ty,
                        qualification,
                        width: None,
                        bit: 0,
                        packed,
                        aligned,
                    });
                }
                for (at, (declarator, width)) in field.declarators.iter().enumerate() {
                    let ty = self.declarator_type(base.clone(), declarator);
                    if !self.require_complete(&ty, declarator) {
                        continue;
                    }
                    let name = declarator.name().map(|(name, _)| name.to_owned());
                    let width = match width {
                        None => None,
                        Some(width) => {
                            let bits = self.constant_value(*width);
                            let room = ty.storage(self.machine).map_or(0, |storage| storage.bits);
                            if bits.is_some_and(|bits| bits < 0 || (room > 0 && bits > room.into()))
                            {
                                let construct =
                                    "a bit-field whose width is negative or exceeds its type";
                                self.reject(self.expr_range(*width).0, construct, CHECK_THE_MODEL);
                            }
                            let bits = bits.and_then(|bits| u32::try_from(bits).ok());
                            plain &= bits.is_some_and(|bits| bits <= room);
                            self.wide_fields |= bits.is_some_and(|bits| bits > 32 && bits < room);
                            Some(bits.unwrap_or(1))
                        }
                    };
                    let (packed, aligned) = (asked(at).packed, asked(at).aligned);
                    self.packed_fields |= width.is_some() && (packed || pack.is_some());
                    let qualification = qualification.clone().derive(declarator);
                    members.push(Member {
                        name,
                        ty,
                        qualification,
                        width,
                        bit: 0,
                        packed,
                        aligned,
                    });
                }
            }
            let layout = lay_out(&mut members, union, (pack, align), &self.records, self.machine)
                .filter(|_| plain);
            self.records[index] = Record { union, members: Some(members), layout };
        }
        Type::Record(index)
    }

    /// The value of a constant expression.
    pub(super) fn constant_value(&mut self, at: ExprRef) -> Option<i128> {
        match self.unevaluated(|lower| lower.value(at)) {
            Val::Int(expr, _) => self.exprs.as_const(expr),
            Val::Aggregate(..) | Val::Opaque(..) | Val::Void => None,
        }
    }

    /// Applies a declarator to a base type.
    pub(super) fn declarator_type(&mut self, base: Type, declarator: &'a Declarator<'a>) -> Type {
        match declarator {
            Declarator::Name(..) | Declarator::Abstract => base,
            Declarator::Pointer(inner, _) => {
                self.declarator_type(Type::Pointer(base.into()), inner)
            }
            Declarator::Array(inner, size) => {
                let ty = match size {
                    Some(size) => self.array_type(base, *size),
                    None => Type::Array(base.into(), None),
                };
                self.declarator_type(ty, inner)
            }
            Declarator::Function(inner, params, variadic) => {
                let ty = self.function_type(base, params, *variadic);
                self.declarator_type(Type::Function(ty.into()), inner)
            }
        }
    }

    /// Lowers an unevaluated operand at an unreachable node.
    pub(super) fn unevaluated<T>(&mut self, lower: impl FnOnce(&mut Self) -> T) -> T {
        let before = self.cur;
        self.cur = self.fresh();
        let outer = self.unevaluated_at;
        self.unevaluated_at.get_or_insert(before);
        let result = lower(self);
        self.unevaluated_at = outer;
        self.cur = before;
        result
    }

    /// Whether `evaluate` would have side effects, determined by a dry run.
    pub(super) fn has_effects(&mut self, evaluate: impl FnOnce(&mut Self)) -> bool {
        let mark = self.graph.edges.len();
        self.unevaluated(evaluate);
        self.graph.edges[mark..].iter().any(|edge| match &edge.op {
            Op::Skip | Op::Assume { .. } | Op::Load { .. } => false,
            Op::Assign { var, .. } => !self.vars[var.index()].temporary,
            _ => true,
        })
    }

    /// The operand type of `sizeof`. Variable lengths are evaluated (C11 6.5.3.4), and may have
    /// side effects even if their value is known.
    pub(super) fn sized_type(&mut self, name: &'a TypeName<'a>) -> Type {
        let lower = |lower: &mut Self| {
            let base = lower.spec_type(&name.spec);
            lower.declarator_type(base, &name.declarator)
        };
        let mut ty = Type::Void;
        let effects = self.has_effects(|lowered| ty = lower(lowered));
        if !matches!(ty, Type::Pointer(_)) && (effects || ty.is_variably_modified()) {
            lower(self)
        } else {
            ty
        }
    }

    /// An array type; a variable length is evaluated and saved.
    fn array_type(&mut self, element: Type, size: ExprRef) -> Type {
        let range = self.expr_range(size);
        let size = self.value(size);
        let size_type = self.machine.size_type();
        match size {
            Val::Int(expr, Type::Int(_) | Type::Bool) => match self.exprs.as_const(expr) {
                Some(length) => {
                    if length < 0 {
                        self.reject(range.0, "an array of negative length", CHECK_THE_MODEL);
                    }
                    Type::Array(element.into(), u64::try_from(length).ok())
                }
                None => {
                    self.check_array_length(expr, &element, range);
                    let length = self.exprs.cast(expr, size_type);
                    let length = self.saved(length, range);
                    Type::Vla(element.into(), length)
                }
            },
            value => {
                self.integer(value, range);
                Type::Array(element.into(), None)
            }
        }
    }

    fn function_type(
        &mut self,
        ret: Type,
        params: &'a [Param<'a>],
        variadic: bool,
    ) -> FunctionType {
        self.scopes.push(Scope::default());
        // Sizes of array parameters are not evaluated.
        let mut types = self.unevaluated(|lower| {
            let mut types = Vec::new();
            for param in params {
                let base = lower.spec_type(&param.spec);
                let ty = lower.declarator_type(base, &param.declarator).decayed();
                // For later array sizes, a parameter is an object whose value is not constant.
                if let Some((name, _)) =
                    param.declarator.name().filter(|(name, _)| lower.lookup(name).is_some())
                {
                    let place = Place::Memory(lower.exprs.constant(lower.machine.size_type(), 0));
                    lower
                        .scopes
                        .last_mut()
                        .expect("pushed above")
                        .names
                        .insert(name, Binding::Place(place, ty.clone()));
                }
                types.push(ty);
            }
            types
        });
        self.leave_prototype(params);
        let unspecified = params.is_empty() && !variadic;
        if types == [Type::Void] && params[0].declarator.name().is_none() {
            types.clear();
        }
        FunctionType { ret, params: types, unspecified, variadic }
    }
}
