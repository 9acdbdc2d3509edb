// SPDX-License-Identifier: Apache-2.0
//! Creation of the variables and temporaries of the CFA.

use std::sync::Arc;

use cfa::ids::VarId;
use cfa::ir::{IntTy, Scope as VarScope, Var};

use crate::types::Type;

use super::Lower;

impl Lower<'_> {
    /// A unique name: `x`, `x#2`.
    pub(super) fn unique_name(&mut self, name: &str) -> Arc<str> {
        let count = self.var_names.entry(name.to_owned()).or_insert(0);
        *count += 1;
        if *count == 1 { name.into() } else { format!("{name}#{count}").into() }
    }

    pub(super) fn new_var(
        &mut self,
        name: &str,
        ty: IntTy,
        scope: VarScope,
        temporary: bool,
    ) -> VarId {
        let name = self.unique_name(name);
        self.vars.push(Var { name, ty, float: None, scope, temporary, truth: false, ghost: false });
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

    /// Records the C-level type information of a variable.
    pub(super) fn describe(&mut self, var: VarId, ty: &Type) {
        self.vars[var.index()].float = ty.format();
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
