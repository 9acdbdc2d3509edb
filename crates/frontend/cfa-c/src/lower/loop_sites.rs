// SPDX-License-Identifier: Apache-2.0
//! Records loop statements and the names in scope there, if [`cfa::Options::loop_sites`] is set.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use c_expand::GotoLoop;
pub(super) use c_expand::{Header, Sites};
use c_sema::DeclarationId;
use c_sema::parts::{parts, scalar};
use cfa::{FileFunction, FileVariable, LoopSite, SiteKind, Visible, VisibleStorage};

use crate::ast::{Declarator, Expr, ExprRef, Item, StmtRef};
use crate::types::Type;

use super::lvalue::{Place, Slot};
use super::{Binding, Lower};

impl<'a> Lower<'a> {
    /// Starts to record a loop statement for loop abstraction, with the locals that are visible in
    /// it. The loop's head must be the first node that was created for the statement.
    pub(super) fn begin_site(&mut self, header: Header) {
        if !self.sites.wanted() || self.file >= self.library {
            return;
        }
        let (unit, mut locals, mut hidden) = (self.unit(), Vec::new(), BTreeSet::new());
        for id in unit.locals_at(self.ast().stmt_range(header.body).0) {
            let name = unit.declaration(id).name;
            match self.binding_of(id).and_then(|binding| self.visible(id, binding)) {
                Some(visible) => locals.push(visible),
                None => {
                    hidden.insert(name.to_owned());
                }
            }
        }
        let site = LoopSite {
            kind: header.kind,
            span: self.span(header.range),
            func: self.cx.func,
            parent: self.sites.innermost(),
            graph: None,
            syntax: header.syntax(self.ast()),
            inner_vars: self.vars.len()..self.vars.len(),
            inner_objects: self.memory.objects.len()..self.memory.objects.len(),
            locals,
            hidden,
        };
        self.sites.open(site, header);
    }

    /// Closes the innermost open loop statement.
    pub(super) fn end_site(&mut self) {
        if let Some(site) = self.sites.close(self.graph.len()) {
            site.inner_vars.end = self.vars.len();
            site.inner_objects.end = self.memory.objects.len();
        }
    }

    /// Starts to record the loop of `goto` whose first statement is `at`, if there is one.
    pub(super) fn begin_goto_site(&mut self, at: StmtRef) {
        let found = self.goto_loops.get(&self.file).and_then(|loops| loops.get(&at));
        let Some(&GotoLoop { head, after_label, last, range }) = found else { return };
        let (start, after) = (self.label(head), self.fresh());
        let kind = SiteKind::Goto { after_label };
        self.begin_site(Header { kind, range, init: None, body: last, test: start, start, after });
    }

    /// Closes the loops of `goto` whose last statement is `at`.
    pub(super) fn end_goto_sites(&mut self, at: StmtRef) {
        while let Some(after) = self.sites.after_goto_loop(at) {
            self.flow_to(after, self.ast().stmt_range(at));
            self.end_site();
        }
    }

    /// Records the global variables, functions and types of the current file for loop abstraction,
    /// if loop sites are wanted.
    pub(super) fn record_file(&mut self) {
        if !self.sites.wanted() {
            return;
        }
        let weak = self.symbols.externals().filter(|(_, symbol)| symbol.weak);
        self.sites.result.weak = weak.map(|(name, _)| name.to_owned()).collect();
        let slots =
            self.signatures.iter().filter_map(|signature| signature.ret_parts.as_deref()).flatten();
        self.sites.result.return_slots.extend(slots.map(|slot| slot.var));
        let mut declared: BTreeMap<&str, u32> = BTreeMap::new();
        for item in &self.ast().items {
            let declarators: Vec<_> = match item {
                Item::Decl(decl) => decl.items.iter().map(|(declarator, ..)| declarator).collect(),
                Item::Function { declarator, .. } => vec![declarator],
            };
            for (name, range) in declarators.into_iter().filter_map(Declarator::name) {
                declared.entry(name).or_insert(range.1);
            }
        }
        let file = u32::try_from(self.file).expect("few files");
        let (mut variables, mut functions) = (Vec::new(), Vec::new());
        for (name, declared) in declared {
            let Some(id) = self.unit().at_file_scope(name) else { continue };
            let Some(binding) = self.binding_of(id) else { continue };
            if let Some(variable) = self.visible(id, binding) {
                variables.push(FileVariable { file, declared, variable });
            }
            if let Binding::Func(func) = binding {
                let signature = &self.signatures[func.index()];
                let returns = match &signature.ret {
                    Type::Void => Some(None),
                    ty => scalar(ty).map(Some),
                };
                functions.push(FileFunction {
                    file,
                    declared,
                    name: name.to_owned(),
                    returns,
                    plain: signature.unspecified
                        || (signature.params.is_empty() && !signature.variadic),
                });
            }
        }
        self.sites.result.variables.extend(variables);
        self.sites.result.functions.extend(functions);
        if self.file < self.library {
            self.record_types();
            self.goto_loops.insert(self.file, c_expand::goto_loops(self.ast()));
        }
    }

    /// Records the types that emitted C needs of the expressions in the current file.
    fn record_types(&mut self) {
        let (unit, ast) = (self.unit(), self.ast());
        let assigned = ast.exprs.iter().filter_map(|(expr, _)| match *expr {
            Expr::Assign(_, target, _) | Expr::Update { target, .. } => Some(target),
            _ => None,
        });
        let all = (0..ast.exprs.len() as u32).map(ExprRef);
        let pointers = all.filter(|&at| unit.type_of(at).is_pointer_like());
        for at in assigned.filter(|&at| unit.bit_width(at).is_none()).chain(pointers) {
            let (span, ty) =
                (self.span(ast.expr_range(at)), unit.kept_types().unspelled(&unit.type_of(at)));
            // Generated expressions come later, and have the range of what they stand for.
            Arc::make_mut(&mut self.sites.result.types).entry(span).or_insert(ty);
        }
        self.sites.result.has_packed_fields = self.model.has_packed_fields();
    }

    fn visible(&self, id: DeclarationId, binding: &Binding) -> Option<Visible> {
        let declaration = self.unit().declaration(id);
        let (storage, ty) = match binding {
            Binding::Var(var, ty) => (VisibleStorage::Vars(vec![(0, *var)]), ty),
            Binding::Place(Place::Vars(slots, 0), ty) => (
                VisibleStorage::Vars(
                    slots.iter().map(|slot: &Slot| (slot.offset, slot.var)).collect(),
                ),
                ty,
            ),
            Binding::Place(Place::Memory(addr), ty) => {
                let object = self.exprs.as_address(*addr).map(|(object, _)| object);
                (object.map_or(VisibleStorage::Allocated(*addr), VisibleStorage::Object), ty)
            }
            Binding::Place(..) => (VisibleStorage::Elsewhere, &Type::Void),
            Binding::Opaque(ty) => (VisibleStorage::Elsewhere, ty),
            Binding::Func(_) => return None,
        };
        let in_memory = !matches!(storage, VisibleStorage::Vars(_));
        let parts = parts(declaration.name, ty, in_memory, self.records, self.machine);
        Some(Visible {
            name: declaration.name.to_owned(),
            ty: self.unit().kept_types().of_declaration(declaration),
            storage,
            parts,
        })
    }
}
