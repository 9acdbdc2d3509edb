// SPDX-License-Identifier: Apache-2.0
//! The types that specifiers and declarators denote (C17 6.7).

use c_syntax::ast::{Alignment, Decl, Declarator, ExprRef, TypeSpec};
use c_syntax::{GREATEST, LayoutAttribute, Mode};
use cfa::{Architecture, Compiler};

use crate::analyser::Analyser;
use crate::layout::{clang_atomic, non_atomic, size_align};
use crate::model::{CHECK_THE_MODEL, Reliance, RuntimeOperand};
use crate::types::{Type, bit_precise, int, keyword_type, named_type};
use crate::{enumerations, records};

impl<'a> Analyser<'_, 'a> {
    /// The type denoted by the specifiers of a declaration.
    pub(crate) fn declared_type(&mut self, decl: &Decl<'a>) -> Type {
        match (decl.spec.unqualified(), decl.items.as_slice()) {
            (spec, [(declarator, Some(init), _)]) if self.is_inferred(spec) => {
                let ty = self.type_of(*init).decayed();
                match declarator {
                    Declarator::Name(..) => non_atomic(&ty, self.records).clone(),
                    _ => Type::Unknown("value of a type that 'auto' leaves open"),
                }
            }
            // A bare `auto` is implicit `int`, but infers the type since C23.
            (TypeSpec::Name("auto"), [(_, Some(init), _)])
                if self.type_of(*init).decayed() == Type::int(self.machine()) =>
            {
                Type::int(self.machine())
            }
            (TypeSpec::Name("auto"), items) if items.iter().all(|(_, init, _)| init.is_none()) => {
                Type::int(self.machine())
            }
            (TypeSpec::Name("auto"), _) => Type::Unknown("value of a type that 'auto' leaves open"),
            // `struct s;` hides a tag of an outer scope (C17 6.7.2.3p7).
            (TypeSpec::Record { union, tag: Some(tag), fields: None, .. }, [])
                if !self.innermost().tags.contains_key(tag) =>
            {
                Type::Record(records::declare(self, *union, Some(tag)))
            }
            _ => self.spec_type(&decl.spec),
        }
    }

    /// Whether a specifier stands for the type of an initialiser.
    pub(crate) fn is_inferred(&self, spec: &TypeSpec<'a>) -> bool {
        match spec.unqualified() {
            TypeSpec::Name("auto") => self.options.dialect.is_c23(),
            spec => matches!(spec, TypeSpec::Name("__auto_type")),
        }
    }

    /// Resolves a type specifier, declaring any records and enumerations in it.
    pub(crate) fn spec_type(&mut self, spec: &TypeSpec<'a>) -> Type {
        if let TypeSpec::Record { tag, fields: Some(_), .. }
        | TypeSpec::Enum { tag, items: Some(_), .. } = spec
        {
            self.note_definition(*tag);
        }
        match spec {
            TypeSpec::Words(words) if words == &["char"] => Type::Int(self.machine().plain_char()),
            TypeSpec::Words(words) => keyword_type(words, self.machine())
                .unwrap_or(Type::Unknown("value of an unknown type")),
            TypeSpec::Name(name) => {
                let declared = self.typedef(name).map(|declaration| declaration.ty.clone());
                declared
                    .or_else(|| named_type(name, self.machine()))
                    .unwrap_or(Type::Unknown("value of an unknown type"))
            }
            TypeSpec::Unknown(what) => Type::Unknown(what),
            TypeSpec::TypeofValue(value) => {
                self.unevaluated(*value);
                let ty = self.model().observed_type(*value);
                if ty.is_variably_modified() {
                    self.operands.push(RuntimeOperand::Typeof(*value));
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
                if attribute.aligned.is_some() && self.spec_spelling(spec).qualifiers().atomic {
                    return Type::Unknown("value of an atomic type with an attribute");
                }
                // A record without a tag has no other name, so the attribute is as good as its own.
                if let (TypeSpec::Record { tag: None, .. }, &Type::Record(index)) = (&**spec, &ty)
                    && let Some(align) = attribute.alignment(self.machine())
                    && let Some(layout) = &mut self.records[index].layout
                {
                    layout.align_without_padding(align);
                }
                attributed(self, ty, *attribute)
            }
            TypeSpec::Qualified(spec, qualifiers) => {
                let (ty, machine) = (self.spec_type(spec), self.machine());
                let is_padded =
                    qualifiers.atomic && self.options.dialect.compiler == Compiler::Clang;
                if is_padded && matches!(ty, Type::Record(_)) {
                    clang_atomic(&ty, self.records, machine)
                } else {
                    ty
                }
            }
            TypeSpec::Unqualified(spec) => {
                let ty = self.spec_type(spec);
                non_atomic(&ty, self.records).clone()
            }
            TypeSpec::BitInt { signed, width } => match self.constant_value(*width) {
                Some(bits) => bit_precise(bits, *signed, self.machine()),
                None => Type::Unknown("_BitInt whose width is not a known constant"),
            },
            TypeSpec::Enum { at, tag, items, underlying: Some(underlying), .. } => {
                enumerations::define_fixed(
                    self,
                    *at,
                    *tag,
                    items.as_deref().unwrap_or_default(),
                    underlying,
                )
            }
            TypeSpec::Enum { at, tag, items: None, .. } => enumerations::refer(self, *tag, *at),
            TypeSpec::Enum { at, tag, items: Some(items), attribute, .. } => {
                enumerations::define(self, *at, *tag, items, *attribute)
            }
            TypeSpec::StaticAssertion(condition, at) => {
                self.static_assertion(*condition, *at);
                Type::Void
            }
        }
    }

    /// Applies a declarator to a base type.
    pub(crate) fn declarator_type(&mut self, base: Type, declarator: &Declarator<'a>) -> Type {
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

    /// Returns whether `ty`, or its innermost element type, is complete, as an object or member
    /// requires (C17 6.7p7, 6.7.2.1p3). If not, reports an error at the name in `declarator`.
    pub(crate) fn require_complete(&mut self, ty: &Type, declarator: &Declarator<'a>) -> bool {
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

    /// The value of a requested alignment, if it is a constant power of two.
    pub(crate) fn alignment_in_bytes(&mut self, request: Alignment) -> Option<u64> {
        let bytes = match request {
            Alignment::Bytes(GREATEST) => self.machine().greatest_align.into(),
            Alignment::Bytes(bytes) => bytes,
            Alignment::Operand(at) => u32::try_from(self.constant_value(at)?).ok()?.into(),
        };
        bytes.is_power_of_two().then_some(bytes)
    }

    /// The type of an expression, which is analysed first.
    fn type_of(&mut self, at: ExprRef) -> Type {
        self.expression(at);
        self.model().observed_type(at)
    }

    /// The type `element[length]`. The result is a variable-length array, whose length is recorded
    /// for evaluation at run time, if `length` is not a known constant. Within a function, the same
    /// holds for a length that can be folded but is not an integer constant expression.
    fn array_type(&mut self, element: Type, length: ExprRef) -> Type {
        let value = self.constant_value(length);
        let is_fixed = self.function.is_empty() || self.model().is_integer_constant(length, true);
        let (Some(value), true) = (value, is_fixed) else {
            self.operands.push(RuntimeOperand::Length { length, element: element.clone() });
            return Type::Vla(element.into(), length);
        };
        if value < 0 {
            let at = self.ast.expr_range(length).0;
            self.reject(at, "an array of negative length", CHECK_THE_MODEL);
        }
        Type::Array(element.into(), u64::try_from(value).ok())
    }

    /// `ty` with each variable-length array whose length can be folded to a constant turned into a
    /// fixed-length array. Used where C allows no variable-length array.
    pub(crate) fn folded(&self, ty: Type) -> Type {
        let (element, length) = match &ty {
            Type::Array(element, length) => (element, *length),
            Type::Vla(element, length)
                if let Some(Ok(length)) =
                    self.model().constant_value(*length).map(u64::try_from) =>
            {
                (element, Some(length))
            }
            _ => return ty,
        };
        Type::Array(self.folded((**element).clone()).into(), length)
    }

    /// Evaluates the `condition` of the static assertion at the offset `at`, and reports an error
    /// if it is false. A condition with an unknown value is recorded as assumed.
    fn static_assertion(&mut self, condition: ExprRef, at: u32) {
        self.unevaluated(condition);
        match self.model().truth(condition) {
            Some(true) => {}
            Some(false) => {
                let construct = format!("a static assertion that fails for {}", self.machine());
                self.reject(at, construct, CHECK_THE_MODEL);
            }
            None => {
                let range = self.ast.expr_range(condition);
                self.tables.reliances.push((Reliance::StaticAssertion, range));
            }
        }
    }
}

/// Applies attributes to a type. Changing its alignment is unsupported.
pub(crate) fn attributed(
    cx: &mut Analyser<'_, '_>,
    ty: Type,
    mut attribute: LayoutAttribute,
) -> Type {
    let changed = Type::Unknown("value of a type with an attribute");
    if let Some(Mode::ComputedVector(size)) = attribute.mode {
        let bytes = cx.constant_value(size).and_then(|bytes| u32::try_from(bytes).ok());
        let Some(bytes) = bytes.filter(|bytes| bytes.is_power_of_two()) else { return changed };
        attribute.mode = Some(Mode::Vector(bytes.into()));
    }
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
            if size_align(&ty, cx.records, cx.machine()).is_none_or(|(_, own)| own != align) =>
        {
            changed
        }
        _ => ty,
    }
}
