// SPDX-License-Identifier: Apache-2.0
//! The types that specifiers and declarators denote (C17 6.7).

use c_syntax::ast::{Alignment, Decl, Declarator, Item, Storage, TypeSpec};
use c_syntax::attributes::{GREATEST, LayoutAttribute, Mode};
use cfa::{Architecture, Compiler};

use crate::environment::Evaluator;
use crate::initialisers::completed_by;
use crate::layout::{clang_atomic, non_atomic, size_align};
use crate::qualification::Qualifications;
use crate::types::{Type, bit_precise, int, keyword_type, named_type};
use crate::{enumerations, records};

/// Resolves declarations in the current scope.
pub trait Declarations<'a>: Evaluator<'a> {
    /// The type denoted by the specifiers of a declaration.
    fn declared_type(&mut self, decl: &'a Decl<'a>) -> Type {
        match (decl.spec.unqualified(), decl.items.as_slice()) {
            (spec, [(declarator, Some(init), _)]) if self.is_inferred(spec) => {
                let ty = self.type_of(*init).decayed();
                match declarator {
                    Declarator::Name(..) => non_atomic(&ty, self.records()).clone(),
                    _ => Type::Unknown("value of a type that 'auto' leaves open"),
                }
            }
            // A bare `auto` is implicit `int`, but infers the type since C23.
            (TypeSpec::Name("auto"), [(_, Some(init), _)])
                if self.type_of(*init).decayed() == Type::int(self.machine()) =>
            {
                Type::int(self.machine())
            }
            (TypeSpec::Name("auto"), _) => Type::Unknown("value of a type that 'auto' leaves open"),
            // `struct s;` hides a tag of an outer scope (C17 6.7.2.3p7).
            (TypeSpec::Record { union, tag: Some(tag), fields: None, .. }, [])
                if self.scopes().last().is_some_and(|scope| !scope.tags.contains_key(tag)) =>
            {
                Type::Record(records::declare(self, *union, Some(tag)))
            }
            _ => self.spec_type(&decl.spec),
        }
    }

    /// Whether a specifier stands for the type of an initialiser.
    fn is_inferred(&self, spec: &TypeSpec<'a>) -> bool {
        match spec.unqualified() {
            TypeSpec::Name("auto") => self.options().dialect.is_c23(),
            spec => matches!(spec, TypeSpec::Name("__auto_type")),
        }
    }

    /// Resolves a type specifier, declaring any records and enumerations in it.
    fn spec_type(&mut self, spec: &'a TypeSpec<'a>) -> Type {
        match spec {
            TypeSpec::Words(words) if words == &["char"] => Type::Int(self.machine().plain_char()),
            TypeSpec::Words(words) => keyword_type(words, self.machine())
                .unwrap_or(Type::Unknown("value of an unknown type")),
            TypeSpec::Name(name) => {
                (self.typedef(name).or_else(|| named_type(name, self.machine())))
                    .unwrap_or(Type::Unknown("value of an unknown type"))
            }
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
            TypeSpec::Record { .. } => records::resolve(self, spec),
            TypeSpec::Attributed(spec, attribute) => {
                let ty = self.spec_type(spec);
                if attribute.aligned.is_some() && self.spec_qualification(spec).top().atomic {
                    return Type::Unknown("value of an atomic type with an attribute");
                }
                attributed(self, ty, *attribute)
            }
            TypeSpec::Qualified(spec, qualifiers) => {
                let (ty, machine) = (self.spec_type(spec), self.machine());
                let is_padded =
                    qualifiers.atomic && self.options().dialect.compiler == Compiler::Clang;
                if is_padded && matches!(ty, Type::Record(_)) {
                    clang_atomic(&ty, self.records_mut(), machine)
                } else {
                    ty
                }
            }
            TypeSpec::Unqualified(spec) => {
                let ty = self.spec_type(spec);
                non_atomic(&ty, self.records()).clone()
            }
            TypeSpec::BitInt { signed, width } => match self.constant_value(*width) {
                Some(bits) => bit_precise(bits, *signed, self.machine()),
                None => Type::Unknown("_BitInt whose width is not a known constant"),
            },
            TypeSpec::Enum { tag, items, underlying: Some(underlying), .. } => {
                enumerations::define_fixed(
                    self,
                    *tag,
                    items.as_deref().unwrap_or_default(),
                    underlying,
                )
            }
            TypeSpec::Enum { at, tag, items: None, .. } => enumerations::refer(self, *tag, *at),
            TypeSpec::Enum { tag, items: Some(items), attribute, .. } => {
                enumerations::define(self, *tag, items, *attribute)
            }
            TypeSpec::StaticAssertion(condition, at) => {
                self.static_assertion(*condition, *at);
                Type::Void
            }
        }
    }

    /// Applies a declarator to a base type.
    fn declarator_type(&mut self, base: Type, declarator: &'a Declarator<'a>) -> Type {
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

    /// Whether an object or member can have a type; reports it otherwise (C17 6.7p7, 6.7.2.1p3).
    fn require_complete(&mut self, ty: &Type, declarator: &Declarator<'a>) -> bool {
        let is_complete = match ty.innermost_element() {
            Type::Record(index) => self.records()[*index].members.is_some(),
            Type::Void | Type::Function(_) => false,
            _ => true,
        };
        if !is_complete && let Some((name, (at, _))) = declarator.name() {
            let construct = format!("'{name}' has a type that is incomplete here");
            self.reject(at, construct, "define the type before this point, or use a pointer");
        }
        is_complete
    }

    /// Completes an array type by a later declaration. A tentative definition that stays incomplete
    /// has one element (C17 6.9.2p5).
    fn completed_later(&mut self, name: &str, ty: Type, storage: Storage) -> Type {
        let Type::Array(element, _) = ty else { return ty };
        let mut tentative = storage != Storage::Extern;
        for item in &self.ast().items {
            let Item::Decl(decl) = item else { continue };
            for (declarator, init, _) in &decl.items {
                if declarator.name().is_none_or(|(other, _)| other != name) {
                    continue;
                }
                let (found, _) = self.tentatively(|cx| {
                    let base = cx.spec_type(&decl.spec);
                    cx.declarator_type(base, declarator)
                });
                match completed_by(self, found, *init) {
                    Type::Array(_, None) if init.is_none() => {
                        tentative |= decl.storage != Storage::Extern
                    }
                    Type::Array(_, length) => return Type::Array(element, length),
                    _ => return Type::Array(element, None),
                }
            }
        }
        Type::Array(element, tentative.then_some(1))
    }

    /// The value of a requested alignment, if it is a constant power of two.
    fn alignment_in_bytes(&mut self, request: Alignment) -> Option<u64> {
        let bytes = match request {
            Alignment::Bytes(GREATEST) => self.machine().greatest_align.into(),
            Alignment::Bytes(bytes) => bytes,
            Alignment::Operand(at) => u32::try_from(self.constant_value(at)?).ok()?.into(),
        };
        bytes.is_power_of_two().then_some(bytes)
    }

    /// Records the alignments that the declaration of the name at an offset requests.
    fn request_alignment(&mut self, name: &'a str, at: u32) {
        for request in self.ast().alignments.get(&at).into_iter().flatten() {
            let bytes = self.alignment_in_bytes(*request);
            let scope = self.innermost();
            let known = scope.alignments.entry(name).or_insert(bytes);
            *known = known.zip(bytes).map(|(known, bytes)| known.max(bytes));
        }
    }

    /// The alignment of an object that is being declared, given that of its type.
    fn object_alignment(&self, name: &str, natural: u64) -> u64 {
        let requested = self.scopes().last().and_then(|scope| *scope.alignments.get(name)?);
        requested.map_or(natural, |bytes| bytes.max(natural))
    }
}

impl<'a, T: Evaluator<'a>> Declarations<'a> for T {}

/// Applies attributes to a type. Changing its alignment is unsupported.
fn attributed<'a>(cx: &impl Evaluator<'a>, ty: Type, attribute: LayoutAttribute) -> Type {
    let changed = Type::Unknown("value of a type with an attribute");
    let ty = match (attribute.mode, ty) {
        (None, ty) => ty,
        (Some(Mode::Bits(bits)), Type::Int(ty)) => int(bits, ty.signed),
        (Some(Mode::Word), Type::Int(ty)) if cx.machine().architecture == Architecture::Avr => {
            int(8, ty.signed)
        }
        (Some(Mode::Word | Mode::Pointer), Type::Int(ty)) => {
            int(cx.machine().pointer_bits, ty.signed)
        }
        (Some(Mode::Complex), ty) if ty.is_real() => Type::Complex(ty.into()),
        // On i386 and beyond 16 bytes, the alignment depends on the instruction set.
        (Some(Mode::Vector(bytes)), ty) if ty.is_real() && cx.machine().pointer_bits == 64 => {
            match ty.storage(cx.machine()).map(|storage| 8 * bytes / u64::from(storage.bits)) {
                Some(count @ 1..) if bytes <= 16 => Type::Vector(ty.into(), count),
                _ => return changed,
            }
        }
        _ => return changed,
    };
    match attribute.alignment(cx.machine()) {
        Some(align)
            if size_align(&ty, cx.records(), cx.machine()).is_none_or(|(_, own)| own != align) =>
        {
            changed
        }
        _ => ty,
    }
}
