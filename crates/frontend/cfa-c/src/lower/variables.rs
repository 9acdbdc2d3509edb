// SPDX-License-Identifier: Apache-2.0
//! Creation of the variables and temporaries of the CFA.

use cfa::VarId;
use cfa::ir::{IntTy, Scope as VarScope, Var};

use crate::types::Type;

use super::Lower;

impl Lower<'_> {
    pub(super) fn new_var(
        &mut self,
        name: &str,
        ty: IntTy,
        scope: VarScope,
        temporary: bool,
    ) -> VarId {
        let name = self.names.fresh(name);
        self.vars.push(Var { temporary, ..Var::temporary(name, ty, scope) });
        VarId::new(self.vars.len() - 1)
    }

    /// Creates a variable of a C type; `None` if the type is opaque.
    pub(super) fn typed_var(
        &mut self,
        name: &str,
        ty: &Type,
        scope: VarScope,
        temporary: bool,
    ) -> Option<VarId> {
        let storage = ty.storage(self.machine)?;
        let var = self.new_var(name, storage, scope, temporary);
        self.describe(var, ty);
        Some(var)
    }

    /// Records what the C type `ty` says about `var` beyond its width: the floating-point format
    /// and, for loop contracts, whether it is a Boolean or a pointer.
    pub(super) fn describe(&mut self, var: VarId, ty: &Type) {
        self.vars[var.index()].float = ty.format();
        self.note_variable(var, ty);
    }

    /// Creates a temporary of a modelled scalar type.
    pub(super) fn typed_temporary(&mut self, ty: &Type) -> VarId {
        let var = self.temporary(ty.storage(self.machine).expect("a type with a representation"));
        self.describe(var, ty);
        var
    }

    pub(super) fn temporary(&mut self, ty: IntTy) -> VarId {
        self.cx.temporaries += 1;
        let name = format!("{}::__tmp{}", self.cx.name, self.cx.temporaries);
        let scope =
            if self.before_start { VarScope::Global } else { VarScope::Local(self.cx.func) };
        self.new_var(&name, ty, scope, true)
    }
}
