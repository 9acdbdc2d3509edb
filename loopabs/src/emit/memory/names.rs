// SPDX-License-Identifier: Apache-2.0
//! C for the places of a frame and for their values at the entry of the loop.
//!
//! Memory is named by the types of the source, as in `s->count`, and otherwise by a cast.

use std::cell::RefCell;

use c_sema::UnitModel;
use c_syntax::tokenize;
use cfa::types::{Kind, Length, Type};
use cfa::{IntTy, VarId, Visible};

use super::Dialect;
use super::frame::{Base, Extent, Frame};
use crate::context::Site;

/// A side-effect-free unary expression of C.
#[derive(Clone)]
pub(super) struct Named {
    pub(super) text: String,
    pub(super) ty: Type,
    /// The pointer that the expression dereferences, if that may be null.
    pub(super) guard: Option<String>,
}

/// A unary expression as the operand of a postfix operator.
pub(super) fn operand(text: &str) -> String {
    if text.starts_with(['*', '&', '(']) { format!("({text})") } else { text.to_owned() }
}

impl Named {
    fn of(Visible { name, ty, .. }: &Visible) -> Self {
        Self { text: name.clone(), ty: ty.clone(), guard: None }
    }

    /// The expression as the operand of a postfix operator.
    pub(super) fn operand(&self) -> String {
        operand(&self.text)
    }

    pub(super) fn is_pointer(&self) -> bool {
        self.ty.is_pointer()
    }

    /// A pointer to the start of this lvalue.
    pub(super) fn address(&self) -> Self {
        let (text, target) = match self.ty.element() {
            Some(element) => (self.text.clone(), element),
            None => (format!("&{}", self.text), &self.ty),
        };
        Self { text, ty: target.pointer(), guard: self.guard.clone() }
    }
}

/// A variable that keeps a value from the entry of the loop.
struct Saved {
    ty: String,
    name: String,
    value: String,
}

/// The names at one loop.
pub(super) struct Names<'a> {
    pub(super) site: &'a Site<'a>,
    pub(super) unit: UnitModel<'a>,
    pub(super) frame: &'a Frame,
    pub(super) dialect: Dialect,
    saved: RefCell<Vec<Saved>>,
}

impl<'a> Names<'a> {
    pub(super) fn new(
        site: &'a Site<'a>,
        unit: UnitModel<'a>,
        frame: &'a Frame,
        dialect: Dialect,
    ) -> Self {
        Self { site, unit, frame, dialect, saved: RefCell::default() }
    }

    pub(super) fn is_contract(&self) -> bool {
        matches!(self.dialect, Dialect::CbmcContract | Dialect::Acsl)
    }

    /// An identifier like `prefix_word` that neither the file nor an enclosing summary uses.
    pub(super) fn fresh(&self, prefix: &str, word: &str) -> String {
        let parent = |inner: &usize| self.site.program.loop_sites.sites[*inner].parent;
        let mut name = match std::iter::successors(self.site.statement.parent, parent).count() {
            0 => format!("{prefix}_{word}"),
            depth => format!("{prefix}{}_{word}", depth + 1),
        };
        let saved = self.saved.borrow();
        while self.site.file().mentions(&name) || saved.iter().any(|other| other.name == name) {
            name.push('_');
        }
        name
    }

    /// The value that an expression has at the entry of the loop.
    pub(super) fn first(&self, named: &Named) -> Named {
        let text = match self.dialect {
            Dialect::CbmcContract => format!("__CPROVER_loop_entry({})", named.text),
            Dialect::Acsl => format!("\\at({}, LoopEntry)", named.text),
            Dialect::Cbmc | Dialect::Competition => {
                self.save(&format!("__typeof__({}) ", named.text), named)
            }
        };
        Named { text, ty: named.ty.clone(), guard: None }
    }

    /// The name of a variable that is declared with the prefix `ty` and saves a value.
    pub(super) fn save(&self, ty: &str, named: &Named) -> String {
        let tokens = tokenize(&named.text);
        let word = tokens.iter().rfind(|token| token.text.starts_with(char::is_alphabetic));
        self.save_as(word.map_or("value", |token| token.text), ty, named)
    }

    /// Like [`Self::save`], with a `word` for the name.
    pub(super) fn save_as(
        &self,
        word: &str,
        ty: &str,
        Named { text, guard, .. }: &Named,
    ) -> String {
        // CBMC 6.6 rejects a choice between an array and `0`.
        let cast = if ty == "void *" { "(void *)" } else { "" };
        let value =
            guard.as_ref().map_or(text.clone(), |guard| format!("{guard} ? {cast}{text} : 0"));
        if let Some(known) = self.saved.borrow().iter().find(|it| it.value == value && it.ty == ty)
        {
            return known.name.clone();
        }
        let name = self.fresh("old", word);
        self.saved.borrow_mut().push(Saved { ty: ty.to_owned(), name: name.clone(), value });
        name
    }

    /// The declarations of the saved values that `code` needs.
    pub(super) fn declarations(&self, code: &str) -> Vec<String> {
        let (saved, mut needed, mut found) = (self.saved.borrow(), tokenize(code), Vec::new());
        for Saved { ty, name, value } in saved.iter().rev() {
            if needed.iter().any(|token| token.text == name) {
                needed.extend(tokenize(value));
                found.insert(0, format!("{ty}{name} = {value};"));
            }
        }
        found
    }

    pub(super) fn size_of(&self, ty: &Type) -> Option<i64> {
        let size = self.site.program.checked.module.size_of(ty)?;
        size.try_into().ok().filter(|size| *size > 0)
    }

    /// The size of what a pointer points to, if it has arithmetic.
    pub(super) fn stride(&self, pointer: &Named) -> Option<i64> {
        self.size_of(pointer.ty.target()?)
    }

    /// The lvalue of a variable of the automaton.
    pub(super) fn variable(&self, var: VarId) -> Option<Named> {
        let (owner, offset) = self.site.owner_of_var(var)?;
        let size = self.site.program.var(var).ty.bits / 8;
        self.part(Named::of(owner), offset.try_into().ok()?, size.into())
    }

    /// The C variable at whose start a base is.
    pub(super) fn object(&self, base: &Base) -> Option<Named> {
        Some(Named::of(match base {
            Base::Object(object) => self.site.owner_of_object(*object)?,
            Base::Value(var) => self.site.owner_at(*var)?,
            Base::Loaded(..) | Base::Element { .. } | Base::Allocated(_) => return None,
        }))
    }

    /// The expression that has the value of a base at the entry of the loop.
    pub(super) fn source(&self, base: &Base) -> Option<Named> {
        if let Some(object) = self.object(base) {
            let mut address = object.address();
            // ACSL does not convert an array to a pointer.
            if self.dialect == Dialect::Acsl
                && matches!(
                    object.ty.kind,
                    Kind::Array(_, Length::Constant(_) | Length::Unspecified)
                )
            {
                address.text = format!("&{}[0]", object.text);
            }
            return Some(address);
        }
        match base {
            Base::Value(var) => self.variable(*var).filter(Named::is_pointer),
            Base::Loaded(holder, start) => {
                let typed = self.typed(holder, *start, self.pointer_size());
                typed.filter(Named::is_pointer).or_else(|| {
                    let byte = Type::from(IntTy { bits: 8, signed: true });
                    self.cast(holder, *start, "char **", byte.pointer())
                })
            }
            Base::Element { holder, index } => {
                let (array, subscript) = (self.base(holder)?, self.variable(*index)?);
                let element = array.ty.target()?;
                let text = format!("{}[{}]", array.operand(), subscript.text);
                let guard = self.object(holder).is_none().then(|| array.text.clone());
                let is_plain =
                    subscript.ty.non_boolean_integer() == Some(self.site.program.var(*index).ty);
                Some(Named { text, ty: element.clone(), guard })
                    .filter(|it| is_plain && it.is_pointer())
            }
            Base::Object(_) | Base::Allocated(_) => None,
        }
    }

    pub(super) fn pointer_size(&self) -> i64 {
        (self.site.program.machine.size_type().bits / 8).into()
    }

    /// An expression that has the value of a base throughout the loop.
    pub(super) fn base(&self, base: &Base) -> Option<Named> {
        let may_change = match base {
            Base::Value(var) => self.frame.variables.contains_key(var),
            Base::Loaded(holder, start) => {
                let cell = Extent::Bytes(*start, start.saturating_add(self.pointer_size()));
                !self.is_contract() || self.frame.overlapping(holder, cell).next().is_some()
            }
            Base::Element { .. } => !self.is_contract(),
            Base::Object(_) | Base::Allocated(_) => false,
        };
        let source = self.source(base)?;
        Some(if may_change { self.first(&source) } else { source })
    }

    /// The lvalue that the types of the source give to `size` bytes at `start` from a base.
    pub(super) fn typed(&self, base: &Base, start: i64, size: i64) -> Option<Named> {
        if let Some(object) = self.object(base) {
            return self.part(object, start, size);
        }
        let pointer = self.base(base)?;
        let (target, stride) = (pointer.ty.target()?, self.stride(&pointer)?);
        let text = match start.div_euclid(stride) {
            0 => format!("*{}", pointer.operand()),
            index => format!("{}[{index}]", pointer.operand()),
        };
        let element = Named { text, ty: target.clone(), guard: Some(pointer.text.clone()) };
        self.part(element, start.rem_euclid(stride), size)
    }

    /// An lvalue of an integer type with the width of `ty`.
    pub(super) fn integer(&self, base: &Base, start: i64, ty: IntTy) -> Option<Named> {
        let typed = self.typed(base, start, (ty.bits / 8).into());
        (typed.filter(|named| named.ty.non_boolean_integer().is_some()))
            .or_else(|| self.cast(base, start, &format!("{} *", ty.c_name()), ty.into()))
    }

    /// The address of `size` bytes at `start` from a base.
    pub(super) fn address(&self, base: &Base, start: i64, size: i64) -> Option<Named> {
        let lvalue = self.typed(base, start, size);
        let first_byte = || self.integer(base, start, IntTy { bits: 8, signed: false });
        Some(lvalue.or_else(first_byte)?.address())
    }

    fn cast(&self, base: &Base, start: i64, pointer_type: &str, ty: Type) -> Option<Named> {
        let pointer =
            self.base(base).filter(|_| !self.site.program.loop_sites.has_packed_fields)?.text;
        let text = match start {
            0 => format!("*({pointer_type}){pointer}"),
            _ => format!("*({pointer_type})((char *){pointer} + {start})"),
        };
        Some(Named { text, ty, guard: self.object(base).is_none().then_some(pointer) })
    }

    /// The innermost member or element of `whole` that consists of `size` bytes from `start`.
    fn part(&self, whole: Named, start: i64, size: i64) -> Option<Named> {
        let own_size = self.size_of(&whole.ty)?;
        if start < 0 || start.checked_add(size)? > own_size {
            return None;
        }
        let inner = |text, ty: &Type| Named { text, ty: ty.clone(), guard: whole.guard.clone() };
        let module = &self.site.program.checked.module;
        let found = match &whole.ty.kind {
            Kind::Array(element, _) => {
                let stride = self.size_of(element)?;
                let text = format!("{}[{}]", whole.operand(), start / stride);
                self.part(inner(text, element), start % stride, size)
            }
            // A member of a union need not be able to hold the values of the others.
            Kind::Record(record) if !record.is_union => {
                module.record(record.id).members.iter().find_map(|member| {
                    let name = member.name.as_ref()?;
                    let text = match whole.text.strip_prefix('*') {
                        Some(pointer) => format!("{pointer}->{name}"),
                        None => format!("{}.{name}", whole.text),
                    };
                    let offset = i64::try_from(member.offset?).ok()?;
                    self.part(inner(text, &member.ty), start - offset, size)
                })
            }
            _ => None,
        };
        found.or((size == own_size).then_some(whole))
    }

    /// The offset of a pointer in its object, or its address if the dialect has no offsets.
    pub(super) fn offset(&self, pointer: &str) -> String {
        match self.dialect {
            Dialect::Cbmc | Dialect::CbmcContract => format!("__CPROVER_POINTER_OFFSET({pointer})"),
            Dialect::Competition => {
                format!("({}){pointer}", self.site.program.machine.size_type().c_name())
            }
            Dialect::Acsl => format!("\\offset({pointer})"),
        }
    }

    /// The size of the object into which a pointer points; `None` if the dialect cannot name it.
    pub(super) fn object_size(&self, pointer: &str) -> Option<String> {
        match self.dialect {
            Dialect::Cbmc | Dialect::CbmcContract => {
                Some(format!("__CPROVER_OBJECT_SIZE({pointer})"))
            }
            Dialect::Acsl => Some(format!("\\block_length({pointer})")),
            Dialect::Competition => None,
        }
    }

    /// Why a loop that writes through `base` cannot be described.
    pub(super) fn unnamed(&self, base: &Base) -> String {
        let program = self.site.program;
        match base {
            Base::Object(object) => crate::modified::out_of_scope(&program.object(*object).name),
            Base::Value(var) | Base::Allocated(var) => {
                format!("the object of '{}' has no name at the loop", program.var(*var).name)
            }
            Base::Loaded(holder, _) | Base::Element { holder, .. } => self.unnamed(holder),
        }
    }
}
