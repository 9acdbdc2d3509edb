// SPDX-License-Identifier: Apache-2.0
//! Names for the structures and unions that have no tag.
//!
//! After `typedef struct { int x; } *handle;`, no specifier of standard C denotes the structure. A harness
//! has to allocate one, so it calls the type `__typeof__(*(handle)0)`.

use std::collections::BTreeMap;
use std::sync::Arc;

use c_sema::{DeclarationKind, UnitModel};
use cfa::types::{Function, Kind, Qualifiers, Type};

/// A specifier for each record without a tag that a typedef at file scope leads to, by its index.
pub(crate) struct RecordNames(BTreeMap<usize, Arc<str>>);

impl RecordNames {
    pub(crate) fn new(model: UnitModel<'_>) -> Self {
        let mut names = BTreeMap::new();
        for (_, typedef) in model.declarations() {
            if typedef.kind != DeclarationKind::Typedef || !typedef.has_file_scope() {
                continue;
            }
            let ty = model.kept_types().of_declaration(typedef);
            let Some((record, name)) = record_behind(typedef.name, &ty) else { continue };
            // The shortest name is the most readable.
            if names.get(&record).is_none_or(|known: &Arc<str>| name.len() < known.len()) {
                names.insert(record, name.into());
            }
        }
        Self(names)
    }

    /// `ty` with a name for each record in it that lacks one.
    pub(crate) fn apply(&self, mut ty: Type) -> Type {
        match &mut ty.kind {
            Kind::Record(record) if ty.name.is_none() => {
                ty.name = self.0.get(&record.id.0).cloned()
            }
            Kind::Pointer(inner) | Kind::Array(inner, _) => {
                *inner = self.apply(Type::clone(inner)).into();
            }
            Kind::Function(function) => {
                *function = Arc::new(Function {
                    result: self.apply(function.result.clone()),
                    params: function.params.iter().map(|it| self.apply(it.clone())).collect(),
                    is_variadic: function.is_variadic,
                });
            }
            _ => {}
        }
        ty
    }
}

/// The index of the unnamed record that a `typedef` of the type `ty` denotes, or to which it leads through
/// pointers and arrays, with a specifier for the unqualified record.
fn record_behind(typedef: &str, ty: &Type) -> Option<(usize, String)> {
    let (mut inner, mut stars) = (ty, String::new());
    while let Some(next) = inner.inner() {
        inner = next;
        stars.push('*');
    }
    let record = inner.record().filter(|_| inner.name.is_none())?;
    let lvalue = if ty.is_pointer() {
        format!("{stars}({typedef})0")
    } else {
        format!("{stars}*({typedef} *)0")
    };
    let name = if inner.qualifiers != Qualifiers::default() {
        // The comma operator drops the qualifiers.
        format!("__typeof__((void)0, {lvalue})")
    } else if stars.is_empty() {
        typedef.into()
    } else {
        format!("__typeof__({lvalue})")
    };
    Some((record.id.0, name))
}
