// SPDX-License-Identifier: Apache-2.0
//! Name resolution at a loop head: from variables and objects of the CFA to C lvalues.

use cfa::types::Type;
use cfa::{Name, Part, ScalarType, Span, VarId, Visible, VisibleStorage};

use crate::context::Site;

impl<'p> Site<'p> {
    /// The first result of `select` on the variables that are in scope at the loop.
    fn find_in_scope<T>(&self, select: impl Fn(&'p Visible) -> Option<T>) -> Option<T> {
        let span = self.statement.span;
        self.statement.locals.iter().find_map(&select).or_else(|| {
            (self.program.loop_sites.variables.iter())
                .filter(|global| global.file == span.file && global.declared < span.start)
                .find_map(|global| {
                    if self.shadows(&global.variable.name) {
                        None
                    } else {
                        select(&global.variable)
                    }
                })
        })
    }

    /// The type of the expression in a range of the loop's file, if [`cfa::LoopSites::types`] has it.
    pub(crate) fn type_at(&self, (start, end): (u32, u32)) -> Option<&'p Type> {
        self.program.loop_sites.types.get(&Span { start, end, ..self.statement.span })
    }

    /// Whether a variable with this name is in scope at the loop.
    pub(crate) fn has_in_scope(&self, name: &str) -> bool {
        self.find_in_scope(|variable| (variable.name == name).then_some(())).is_some()
    }

    /// Whether a block-scope declaration hides a name of file scope.
    pub(crate) fn shadows(&self, name: &str) -> bool {
        self.statement.hidden.contains(name)
            || self.statement.locals.iter().any(|local| local.name == name)
    }

    /// The C variable that a CFA variable belongs to, and its offset in bytes.
    pub(crate) fn owner_of_var(&self, var: VarId) -> Option<(&'p Visible, u64)> {
        self.find_in_scope(|visible| match &visible.storage {
            VisibleStorage::Vars(slots) => {
                slots.iter().find(|slot| slot.1 == var).map(|slot| (visible, slot.0))
            }
            VisibleStorage::Object(_)
            | VisibleStorage::Allocated(_)
            | VisibleStorage::Elsewhere => None,
        })
    }

    /// The C variable that denotes an object.
    pub(crate) fn owner_of_object(&self, object: cfa::ObjectId) -> Option<&'p Visible> {
        self.find_in_scope(|visible| {
            (visible.storage == VisibleStorage::Object(object)).then_some(visible)
        })
    }

    /// The dynamically allocated C variable whose address a CFA variable holds.
    pub(crate) fn owner_at(&self, var: VarId) -> Option<&'p Visible> {
        let exprs = &self.program.checked.module.exprs;
        self.find_in_scope(|visible| match visible.storage {
            VisibleStorage::Allocated(at) if exprs.converted_var(at) == Some(var) => Some(visible),
            _ => None,
        })
    }

    /// The lvalue that has exactly the bits and the type of a CFA variable.
    pub(crate) fn lvalue(&self, var: VarId) -> Option<&'p Part> {
        let (owner, offset) = self.owner_of_var(var)?;
        let cfa::Var { ty, float, .. } = *self.program.var(var);
        let bits = offset * 8..offset * 8 + u64::from(ty.bits);
        owner.parts.as_ref()?.iter().find(|part| part.bits == bits).filter(|part| match part.ty {
            ScalarType::Int(declared) => declared == ty,
            ScalarType::Float | ScalarType::Double => float.is_some(),
            ScalarType::Bool | ScalarType::Pointer => true,
        })
    }

    pub(crate) fn name(&self, var: VarId) -> Option<Name> {
        self.lvalue(var)
            .map(|part| Name { text: part.text.clone(), pointer: part.ty == ScalarType::Pointer })
    }

    /// The C lvalue that denotes `var` at the loop, such as `i` or `s.count`. Fails unless it is in
    /// scope and has an integer type.
    pub(crate) fn integer(&self, var: VarId) -> Result<&'p str, String> {
        match self.lvalue(var) {
            Some(Part { text, ty: ScalarType::Int(_), .. }) => Ok(text),
            _ => {
                Err(format!("'{}' is not an integer variable in scope", self.program.var(var).name))
            }
        }
    }
}
