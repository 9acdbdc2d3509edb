// SPDX-License-Identifier: Apache-2.0
//! Results in static storage, which later calls may return again, overwrite or free.
//!
//! Such a result is any of several alternatives, so a proof covers them all:
//!
//! | Alternative | What it covers |
//! |---|---|
//! | a new object of the exact size | accesses out of bounds; a result that differs from all others, or is freed |
//! | the buffer of its function, and that of its type | the same or another function returns it again, with other contents |
//! | for a string without a bound, any position in one arena | the same, with any overlaps among any number of strings |
//!
//! For each storage that entries lend, a ghost variable points to one of its new objects, and
//! `invalidates` may free that. One suffices, since an execution ends at its first invalid access.

use c_expand::Assumption;
use c_sema::types::{Type, int};
use c_spec::{Clause, Expr, Implicit, Specifications, Value};
use c_syntax::ast::{self, Ast};
use cfa::{AllocKind, BinOp, ExprId, ObjectOp, Op, VarId};

use super::values::Subject;
use super::{Expansion, LaterEffect};
use crate::{Caller, Usage};

/// The name of the arena, the object in which static strings without a bound lie, and of the ghost
/// variable that points to the arena once it is in use.
const ARENA: &str = "(static strings)";

const ARENA_SUFFICES: &str = "a string in static storage of a library has less than 131072 bytes, \
    or 1024 on a target with 16 bits";

/// Whether a program may use a pointer to static storage that an entry describes. If not, a call need
/// not overwrite such storage.
pub(crate) fn keeps_static_results(asts: &[Ast<'_>], specifications: &Specifications) -> bool {
    let is_static = |values: &[Value]| values.iter().any(|value| matches!(value, Value::Static(_)));
    asts.iter().any(|ast| {
        ast.exprs.iter().zip(crate::usages(ast)).any(|((expr, _), usage)| {
            let ast::Expr::Ident(name) = *expr else { return false };
            let name = specifications.alias(name).map_or(name, |alias| &alias.target);
            let Some(entry) = specifications.entry(name) else { return false };
            let mut clauses = entry.all_clauses().into_iter();
            clauses.any(|clause| match clause {
                Clause::Returns(values) => usage == Usage::Value && is_static(values),
                Clause::Stores { values, .. } => is_static(values),
                _ => false,
            })
        })
    })
}

impl<C: Caller> Expansion<'_, '_, C> {
    /// Emits the specification value `static object`, and returns the pointer. The target is an
    /// unmodelled choice among a new object, the function's own buffer and a buffer that all
    /// functions share.
    pub(super) fn static_object(
        &mut self,
        layout: (u64, u64),
        pointee: &Type,
        subject: Subject<'_>,
    ) -> Option<ExprId> {
        let name = self.structure_of(pointee).map_or("object", |structure| &structure.name);
        let [of_function, of_type] = self.buffers(name, layout, subject);
        let new = self.new_object(layout.0, self.kind_of_result());
        self.lend(new);
        self.initialise(&[new, of_function, of_type], pointee, subject)?;
        Some(self.any_of(new, &[of_function, of_type], subject.what))
    }

    /// Emits the specification value `static string`: a pointer to a string in library-owned
    /// storage, with at most `most` characters.
    pub(super) fn static_string(
        &mut self,
        most: Option<&Expr>,
        pointee: &Type,
        subject: Subject<'_>,
    ) -> Option<ExprId> {
        let character = self.character(pointee);
        if character.bits != 8 {
            return Some(self.unmodelled(subject.what, &Type::Pointer(pointee.clone().into())));
        }
        let is_constant = self.entry.has_effect(Implicit::ConstantStorage);
        let kind = if is_constant { AllocKind::ReadOnly } else { self.kind_of_result() };
        let new = self.new_string(most, pointee, kind)?;
        self.lend(new);
        let Some(&Expr::Integer(most @ 0..=0xffff)) = most else {
            let in_arena = self.string_in_arena(subject.what)?;
            return Some(self.any_of(new, &[in_arena], subject.what));
        };
        let buffers = self.buffers("string", (most as u64 + 1, 1), subject);
        let length = self.out.size(most);
        for buffer in buffers {
            self.fill(buffer, length, &Type::Int(character), subject.what, false)?;
            self.terminate(buffer, length, character);
        }
        Some(self.any_of(new, &buffers, subject.what))
    }

    /// Emits the effects of the `invalidates` clauses: static results that earlier calls returned
    /// from the named storage may be freed or overwritten.
    pub(super) fn invalidate(&mut self, clauses: &[&Clause]) -> Option<()> {
        for clause in clauses {
            let Clause::Invalidates(storage) = clause else { continue };
            // With frame conditions, no call has a static result.
            if !self.out.options().has_frames {
                let what = &format!("static storage after '{}'", self.name);
                self.may_free(storage)?;
                self.overwrite_arena(what)?;
                if self.extent == super::Extent::Effects {
                    // A model may have lent from the same storage.
                    self.out.call_model(&format!("__invalidate_{storage}"), Vec::new());
                    self.overwrite_structure(storage, what)?;
                }
            }
        }
        Some(())
    }

    /// May free one of the static results that earlier calls have returned from the named
    /// `storage`.
    pub(super) fn may_free(&mut self, storage: &str) -> Option<()> {
        let (_, lent) = self.ghost_pointer(&format!("(lent from {storage})"));
        self.when(lent, |this| {
            this.possibly("frees static storage", |this| {
                this.out.emit(ObjectOp::Close(lent).into());
            })
        })
    }

    fn kind_of_result(&self) -> AllocKind {
        if self.lends.is_empty() { AllocKind::Static } else { AllocKind::Library }
    }

    /// For each storage that the call lends, nondeterministically selects the new `object` as the
    /// one that `invalidates` may free.
    fn lend(&mut self, object: ExprId) {
        for storage in self.lends.clone() {
            let (var, earlier) = self.ghost_pointer(&format!("(lent from {storage})"));
            let two = self.out.size(2);
            let is_selected = self.any_length(two);
            let value = self.out.exprs().ite(is_selected, object, earlier);
            self.out.emit(Op::Assign { var, value });
        }
    }

    /// A global pointer that starts as null, and its value.
    fn ghost_pointer(&mut self, name: &str) -> (VarId, ExprId) {
        let word = self.out.machine().size_type();
        let var = self.out.state(name, vec![word])[0];
        (var, self.out.exprs().var(var, word))
    }

    /// An unmodelled choice among `pointer` and `others`.
    fn any_of(&mut self, mut pointer: ExprId, others: &[ExprId], what: &str) -> ExprId {
        for &other in others {
            let is_other = self.unmodelled(what, &int(8, false));
            let either = self.out.exprs().ite(is_other, other, pointer);
            pointer = self.in_variable(either, &Type::Pointer(Type::Void.into()));
        }
        pointer
    }

    /// The addresses of two static buffers for a result of the type named `ty`: this function's
    /// own, and the one that all functions share.
    fn buffers(&mut self, ty: &str, layout: (u64, u64), subject: Subject<'_>) -> [ExprId; 2] {
        let own = format!("(static {} of {})", subject.storage, self.name);
        [own, format!("(static {ty})")].map(|name| self.shared_object(&name, layout))
    }

    fn shared_object(&mut self, name: &str, layout: (u64, u64)) -> ExprId {
        if self.out.options().has_frames {
            self.refuse(
                "static storage of the library in a program with frame conditions",
                LaterEffect::None,
            );
        }
        self.out.static_object(name, layout)
    }

    /// Overwrites the shared buffer for the structures of this name, as `ctime` does for `tm`.
    fn overwrite_structure(&mut self, name: &str, what: &str) -> Option<()> {
        if !self.call.program.keeps_static_results {
            return Some(());
        }
        let subject = Subject { what, storage: name, clauses: &[], depth: 0, is_followed: true };
        for index in 0..self.out.records().len() {
            let ty = Type::Record(index);
            if self.out.records()[index].layout.is_some()
                && self.out.is_named(&ty, name)
                && self.structure_of(&ty).is_some()
            {
                let layout = self.layout(&ty)?;
                let buffer = self.shared_object(&format!("(static {name})"), layout);
                self.initialise(&[buffer], &ty, subject)?;
            }
        }
        Some(())
    }

    /// The size in bytes of the arena that holds the library's static strings; a power of 2.
    fn arena_size(&self) -> u64 {
        if self.out.machine().size_type().bits > 16 { 131072 } else { 1024 }
    }

    /// Overwrites the arena of static strings, and returns a pointer to an unmodelled position in
    /// it.
    fn string_in_arena(&mut self, what: &str) -> Option<ExprId> {
        self.out.rely_on(Assumption::Library(ARENA_SUFFICES));
        let (size, word) = (self.arena_size(), self.out.machine().size_type());
        let (arena, (var, _)) = (self.shared_object(ARENA, (size, 1)), self.ghost_pointer(ARENA));
        self.out.emit(Op::Assign { var, value: arena });
        self.overwrite_strings(arena, what)?;
        let (any, last) =
            (self.unmodelled(what, &Type::Int(word)), self.out.size((size - 1).into()));
        let offset = self.out.exprs().binary(BinOp::BitAnd, any, last);
        let offset = self.out.saved(offset);
        Some(self.out.exprs().offset(arena, offset, 1))
    }

    /// Overwrites the arena of static strings, if an earlier call has returned a pointer into it.
    fn overwrite_arena(&mut self, what: &str) -> Option<()> {
        let (_, arena) = self.ghost_pointer(ARENA);
        self.when(arena, |this| this.overwrite_strings(arena, what))
    }

    /// Overwrites a prefix of the arena. Its length is an input, which keeps executions short.
    fn overwrite_strings(&mut self, arena: ExprId, what: &str) -> Option<()> {
        let (size, character) = (self.arena_size(), self.out.machine().plain_char());
        let [size, last] = [size, size - 1].map(|bytes| self.out.size(bytes.into()));
        let bytes = self.any_length(size);
        self.fill(arena, bytes, &Type::Int(character), what, false)?;
        self.terminate(arena, last, character);
        Some(())
    }
}
