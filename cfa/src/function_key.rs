// SPDX-License-Identifier: Apache-2.0
//! Identities of functions that do not depend on the rest of the program.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use crate::checked::CheckedModule;
use crate::ids::FuncId;
use crate::ir::{Function, Linkage, Span};

/// Identifies a function across versions of a program. Unlike a [`FuncId`], it is unchanged by
/// edits of other functions and by the addition, removal or reordering of translation units.
///
/// It displays as `NAME`, or as `FILE:NAME` for internal linkage.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct FunctionKey {
    /// The name of the translation unit if the linkage is internal; `None` if it is external.
    pub unit: Option<Arc<str>>,
    /// The name in the source.
    pub name: Arc<str>,
}

impl fmt::Display for FunctionKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.unit {
            Some(unit) => write!(f, "{unit}:{}", self.name),
            None => f.write_str(&self.name),
        }
    }
}

impl CheckedModule {
    /// The stable identity of a function.
    pub fn function_key(&self, func: FuncId) -> FunctionKey {
        let Function { name, linkage, span, .. } = self.func(func);
        let unit = match linkage {
            Linkage::Internal => Some(self.sources[span.file as usize].name.as_str().into()),
            Linkage::External => None,
        };
        FunctionKey { unit, name: name.clone() }
    }
}

/// An index that finds the function whose definition contains a source position.
#[derive(Debug)]
pub struct Definitions {
    /// Maps the file and start offset of each definition to the function and the end offset of the
    /// definition.
    by_start: BTreeMap<(u32, u32), (FuncId, u32)>,
}

impl Definitions {
    /// Collects the function definitions of `checked`. Of several functions with one definition,
    /// the first counts.
    pub fn of(checked: &CheckedModule) -> Self {
        let defined =
            checked.module.funcs.iter().enumerate().rev().filter(|(_, it)| it.body.is_some());
        let mut by_start = BTreeMap::new();
        for (index, Function { span, .. }) in defined.filter(|(_, it)| it.span.start < it.span.end)
        {
            by_start.insert((span.file, span.start), (FuncId::new(index), span.end));
        }
        Self { by_start }
    }

    /// The function in whose definition a span starts.
    pub fn function_at(&self, at: Span) -> Option<FuncId> {
        let (_, &(func, end)) =
            self.by_start.range((at.file, 0)..=(at.file, at.start)).next_back()?;
        (at.start < end).then_some(func)
    }
}
