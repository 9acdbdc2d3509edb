// SPDX-License-Identifier: Apache-2.0
//! Collects the C types of variables for `--state-at` and for hovers. No other run needs them.

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;
use std::sync::Arc;

use c_sema::model::DeclarationKind;
use c_sema::{SemanticModel, layout, types};
use c_syntax::ast::Storage;
use cfa::names::Declaration;
use cfa::{CheckedModule, ObjectId, Op, Span};
use cfa_c::link::Linked;
use verifier::debug_info::{DebugInfo, Member, Type, Variable};

/// Identifies a variable both in the syntax trees and in the module.
#[derive(Clone, PartialEq, Eq, Hash)]
struct ScopedName {
    name: Arc<str>,
    file: u32,
    end_of_scope: u32,
}

impl ScopedName {
    fn new(name: &str, scope: Span) -> Self {
        Self { name: name.into(), file: scope.file, end_of_scope: scope.end }
    }
}

/// What several declarations of one object have in common.
#[derive(PartialEq, Eq, Hash)]
enum Symbol {
    External(Arc<str>),
    Internal(ScopedName),
}

struct Declared {
    ty: Type,
    is_external: bool,
}

/// The types of the variables of a program that is not lowered yet.
pub(crate) struct DeclaredTypes {
    variables: HashMap<ScopedName, Declared>,
    records: Vec<Vec<Member>>,
}

impl DeclaredTypes {
    pub(crate) fn of(linked: &Linked<'_>) -> Self {
        let model = SemanticModel::of_program(linked.sources, &linked.asts, linked.options);
        let mut variables = HashMap::new();
        for (file, ast) in linked.asts.iter().enumerate() {
            for (_, it) in model.unit(file, ast).declarations() {
                if !matches!(it.kind, DeclarationKind::Object | DeclarationKind::Parameter) {
                    continue;
                }
                let scope = Span { file: file as u32, start: it.at, end: it.scope.1 };
                let ty = convert(&it.ty);
                let is_external = it.has_linkage() && it.storage != Storage::Static;
                let known = variables
                    .entry(ScopedName::new(it.name, scope))
                    .or_insert(Declared { ty: ty.clone(), is_external });
                // Two scopes end together in `for (int i;;) { long i; }`.
                if known.ty != ty {
                    known.ty = Type::Other;
                }
            }
        }
        Self { variables, records: model.records().iter().map(members).collect() }
    }

    /// Relates the types to the variables and objects of the lowered program.
    pub(crate) fn located_in(self, checked: &CheckedModule) -> DebugInfo {
        let objects = self.objects(checked);
        let variable = |declaration: &Declaration| {
            let name = ScopedName::new(&declaration.name, declaration.visible);
            let ty = self.variables.get(&name).map_or(Type::Other, |it| it.ty.clone());
            let object = match objects.get(&self.symbol(name)).map(Vec::as_slice) {
                Some(&[only]) if declaration.parts.is_empty() => Some(only),
                _ => None,
            };
            Variable { declaration: declaration.clone(), ty, object }
        };
        let variables = checked.declarations.iter().map(variable).collect();
        DebugInfo { variables, records: self.records, optimised_out: removed_stores(checked) }
    }

    /// The objects of each symbol. A function that a pass has copied may have several.
    fn objects(&self, checked: &CheckedModule) -> HashMap<Symbol, Vec<ObjectId>> {
        let mut objects = HashMap::<_, Vec<_>>::new();
        for (index, object) in checked.module.objects.iter().enumerate() {
            // The second local `x` of `f` is called `f::x#2`.
            let name = object.name.rsplit("::").next().and_then(|it| it.split('#').next());
            if let (Some(name), Some(scope)) = (name, object.visible) {
                let symbol = self.symbol(ScopedName::new(name, scope));
                objects.entry(symbol).or_default().push(ObjectId::new(index));
            }
        }
        objects
    }

    fn symbol(&self, name: ScopedName) -> Symbol {
        if self.variables.get(&name).is_some_and(|it| it.is_external) {
            Symbol::External(name.name)
        } else {
            Symbol::Internal(name)
        }
    }
}

fn convert(ty: &types::Type) -> Type {
    match ty {
        types::Type::Bool | types::Type::Int(_) => ty.integer().map_or(Type::Other, Type::Integer),
        types::Type::Pointer(target) => Type::Pointer(convert(target).into()),
        types::Type::Array(element, Some(length)) => Type::Array(convert(element).into(), *length),
        types::Type::Record(index) => Type::Record(*index),
        _ => Type::Other,
    }
}

fn members(record: &layout::Record) -> Vec<Member> {
    let all = record.members.iter().flatten();
    all.filter(|member| record.layout.is_some() && member.width.is_none())
        .map(|it| Member { name: it.name.clone(), offset: it.bit / 8, ty: convert(&it.ty) })
        .collect()
}

/// The bytes of each object whose stores the passes have removed, since nothing loads them.
fn removed_stores(checked: &CheckedModule) -> BTreeMap<ObjectId, Vec<Range<i64>>> {
    let (exprs, mut removed) = (&checked.module.exprs, BTreeMap::<_, Vec<_>>::new());
    for (before, after) in checked.replay_graph.edges.iter().zip(&checked.module.graph.edges) {
        let (address, bytes) = match (&before.op, &after.op) {
            (&Op::Store { addr, value, .. }, Op::Skip) => (addr, exprs.ty(value).bits / 8),
            (&Op::Zero { addr, .. }, Op::Skip) => (addr, u32::MAX),
            _ => continue,
        };
        if let Some((object, offset)) = exprs.as_address(address) {
            removed.entry(object).or_default().push(offset..offset + i64::from(bytes));
        }
    }
    removed
}
