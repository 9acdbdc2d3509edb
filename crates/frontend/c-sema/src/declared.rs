// SPDX-License-Identifier: Apache-2.0
//! The types with which each translation unit sees the symbols of a program.

use cfa::FuncId;
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};

use crate::symbols::SymbolKey;
use crate::types::{FunctionType, Type};

/// The types that declarations give to symbols.
pub struct Declared<'a> {
    /// The functions of each unit, by identifier.
    functions: Vec<IndexMap<&'a str, Declaration, FxBuildHasher>>,
    /// The functions that are defined without a prototype.
    pub old_style: FxHashSet<FuncId>,
    /// The types of the prevailing definitions of objects.
    pub objects: FxHashMap<SymbolKey<'a>, Type>,
}

/// The first prototype of a function in a unit, or else a declaration without one.
struct Declaration {
    func: FuncId,
    ty: FunctionType,
    offset: u32,
}

impl<'a> Declared<'a> {
    /// Creates an empty table for the given number of `units`.
    pub fn new(units: usize) -> Self {
        Self {
            functions: std::iter::repeat_with(IndexMap::default).take(units).collect(),
            old_style: FxHashSet::default(),
            objects: FxHashMap::default(),
        }
    }

    /// Records the declaration of a function at an offset of a unit.
    pub fn function(
        &mut self,
        file: usize,
        name: &'a str,
        func: FuncId,
        ty: &FunctionType,
        offset: u32,
    ) {
        let known = self.functions[file].get(name);
        if known.is_none_or(|known| known.ty.unspecified) {
            self.functions[file].insert(name, Declaration { func, ty: ty.clone(), offset });
        }
    }

    /// The result type of each function that the unit `file` declares, as that unit declares it.
    pub fn results(&self, file: usize) -> Vec<(FuncId, Type)> {
        self.functions[file].values().map(|one| (one.func, one.ty.ret.clone())).collect()
    }

    /// The type of the function `name` as a call at `offset` in the unit `file` sees it. A call
    /// before the declaration sees no prototype. `None` if the unit never declares the function.
    pub fn at_call(&self, file: usize, name: &str, offset: u32) -> Option<FunctionType> {
        let declaration = self.functions[file].get(name)?;
        if declaration.offset <= offset {
            return Some(declaration.ty.clone());
        }
        Some(FunctionType::unprototyped(declaration.ty.ret.clone()))
    }
}
