// SPDX-License-Identifier: Apache-2.0
//! Creation of the variables and temporaries of the CFA.

use std::sync::Arc;

use crate::ids::VarId;
use crate::ir::{IntTy, Scope as VarScope, Var};
use crate::types::Type;

use super::Lower;

impl Lower<'_> {
    /// A unique name: `x`, `x#2`.
    pub(super) fn unique_name(&mut self, name: &str) -> Arc<str> {
        let count = self.var_names.entry(name.to_owned()).or_insert(0);
        *count += 1;
        if *count == 1 { name.into() } else { format!("{name}#{count}").into() }
    }

    pub(super) fn new_var(&mut self, name: &str, ty: IntTy, scope: VarScope, temporary: bool) -> VarId {
        let name = self.unique_name(name);
        self.vars.push(Var { name, ty, float: None, scope, temporary, truth: false });
        VarId::new(self.vars.len() - 1)
    }

    /// A variable for values of a type, if they have a representation.
    pub(super) fn typed_var(&mut self, name: &str, ty: &Type, scope: VarScope, temporary: bool) -> Option<VarId> {
        let storage = ty.storage(self.machine)?;
        let var = self.new_var(name, storage, scope, temporary);
        self.describe(var, ty);
        Some(var)
    }

    /// Records what a variable holds beside its storage.
    pub(super) fn describe(&mut self, var: VarId, ty: &Type) {
        self.vars[var.index()].float = ty.format();
    }

    /// A temporary for values of a type that has a representation.
    pub(super) fn typed_temporary(&mut self, ty: &Type) -> VarId {
        let var = self.temporary(ty.storage(self.machine).expect("a type with a representation"));
        self.describe(var, ty);
        var
    }

    pub(super) fn temporary(&mut self, ty: IntTy) -> VarId {
        self.cx.temporaries += 1;
        let name = format!("{}::__tmp{}", self.cx.name, self.cx.temporaries);
        let scope = if self.before_start { VarScope::Global } else { VarScope::Local(self.cx.func) };
        self.new_var(&name, ty, scope, true)
    }
}
