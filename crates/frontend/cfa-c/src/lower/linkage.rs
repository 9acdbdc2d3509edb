// SPDX-License-Identifier: Apache-2.0
//! Declarations with linkage. All declarations of a symbol share its storage or function, which
//! each translation unit sees with the type that it declares (C17 6.2.7).

use c_sema::initialisers::flexible_room;
use c_sema::{Declaration, DeclarationId, Extent, compatibility, extent_of};
use cfa::FuncId;
use cfa::ir::{Function, Linkage, Op, Scope as VarScope};

use crate::ast::{Range, Storage};
use crate::layout::{size_align, split};
use crate::symbols::SymbolKey;
use crate::types::{FunctionType, Type};

use super::assumptions::Assumption;
use super::lvalue::{Place, Slot};
use super::{Binding, Init, Lower, Rank, Signature};

impl<'a> Lower<'a> {
    fn symbol_key(&self, name: &'a str, storage: Storage) -> SymbolKey<'a> {
        // Library models do not take part in symbol resolution.
        let internal = SymbolKey { name, unit: Some(self.file) };
        if self.file >= self.library
            && (storage == Storage::Static || self.internals.contains_key(&internal))
        {
            return internal;
        }
        self.symbols.key(self.file, name)
    }

    pub(super) fn symbol_binding(&self, key: SymbolKey<'a>) -> Option<&Binding> {
        if key.unit.is_some() { self.internals.get(&key) } else { self.externals.get(key.name) }
    }

    fn bind_symbol(&mut self, key: SymbolKey<'a>, binding: Binding) {
        let is_function = matches!(binding, Binding::Func(_));
        if key.unit.is_some() {
            self.internals.insert(key, binding);
        // An unused declaration of the wrong kind must not displace the definition.
        } else if self
            .symbols
            .get(key)
            .is_none_or(|symbol| symbol.definition.is_none() || symbol.is_function == is_function)
        {
            self.externals.insert(key.name, binding);
        }
    }

    /// Declares a function; later declarations complete earlier ones.
    pub(super) fn declare_function(
        &mut self,
        id: DeclarationId,
        ty: &FunctionType,
        range: Range,
    ) -> FuncId {
        let declaration @ &Declaration { name, storage, .. } = self.unit().declaration(id);
        let key = self.symbol_key(name, storage);
        let linkage = if key.unit.is_some() { Linkage::Internal } else { Linkage::External };
        let known = match self.symbol_binding(key) {
            Some(Binding::Func(func)) => Some(*func),
            _ => None,
        };
        let identifier = self
            .symbols
            .get(key)
            .and_then(|symbol| symbol.definition)
            .map_or(name, |found| found.identifier);
        let func = known.unwrap_or_else(|| {
            let span = self.span(range);
            self.funcs.push(Function {
                name: self.name_in_module(identifier).into(),
                linkage,
                meets_devices: false,
                params: Vec::new(),
                ret: None,
                body: None,
                span,
                role: cfa::FunctionRole::Ordinary,
            });
            self.signatures.push(Signature {
                ret: ty.ret.clone(),
                params: ty.params.clone(),
                vars: Vec::new(),
                ret_parts: None,
                ret_address: None,
                variadic: ty.variadic,
                arguments: None,
                ignored_lists: Vec::new(),
                unspecified: ty.unspecified,
            });
            FuncId::new(self.funcs.len() - 1)
        });
        let signature = &mut self.signatures[func.index()];
        if self.funcs[func.index()].body.is_none() && signature.unspecified {
            signature.ret = ty.ret.clone();
            signature.params = ty.params.clone();
            signature.unspecified = ty.unspecified;
            signature.variadic = ty.variadic;
        }
        self.bind_symbol(key, Binding::Func(func));
        self.view_result(func, ty.ret.clone());
        self.note_promises(func, id);
        if linkage == Linkage::External && self.declares_missing_code(range) {
            self.declared_in_headers.insert(func);
        }
        self.declared.function(self.file, name, func, ty, range.0);
        if declaration.has_file_scope() {
            self.bindings[self.file][id.index()] = Some(Binding::Func(func));
        } else {
            self.bind(id, Binding::Func(func), range.1);
        }
        func
    }

    /// Gives functions the result types that the current unit declares, before its bodies are
    /// lowered.
    pub(super) fn view_results(&mut self) {
        for (func, ty) in self.declared.results(self.file) {
            self.view_result(func, ty);
        }
    }

    fn view_result(&mut self, func: FuncId, ty: Type) {
        if self.interchangeable(&self.signatures[func.index()].ret, &ty) {
            self.signatures[func.index()].ret = ty;
        }
    }

    /// Whether two types have the same representation.
    pub(super) fn interchangeable(&self, left: &Type, right: &Type) -> bool {
        compatibility::interchangeable(left, right, self.records)
    }

    /// The size and the alignment of an array of an installed library, whose declaration at `range`
    /// has no length.
    fn extent_in_library(&self, key: SymbolKey<'a>, ty: &Type, range: Range) -> Option<(u64, u64)> {
        let Type::Array(element, None) = ty else { return None };
        let length = c_spec::installed::array_length(self.installed_header_at(range)?, key.name)?;
        let (size, alignment) = size_align(element, self.records, self.machine)?;
        self.is_undefined_object(key).then_some((length * size, alignment))
    }

    /// Declares an object with linkage.
    pub(super) fn global(&mut self, id: DeclarationId, range: Range) {
        let declaration = self.unit().declaration(id);
        let Declaration { name, storage, initialiser: init, .. } = *declaration;
        let (key, ty) = (self.symbol_key(name, storage), declaration.ty.clone());
        if c_libc::names::belongs_to_cbmc(name) {
            let is_own =
                storage != Storage::Extern || self.symbols.definition(self.file, name).is_some();
            if name == "__CPROVER_max_malloc_size" && !is_own {
                return;
            }
            if name == "__CPROVER_rounding_mode" || !is_own {
                let place = Place::Unmodelled(format!("CBMC's variable '{name}'").into());
                return self.bind(id, Binding::Place(place, ty), range.1);
            }
        }
        if let Some(place) = self.unallocated(name) {
            return self.bind(id, Binding::Place(place, ty), range.1);
        }
        let is_undefined = self.is_undefined_object(key) || self.has_unknown_size(key, &ty);
        if is_undefined && let Some(address) = self.installed_address(name) {
            return self.bind(id, Binding::Place(Place::Memory(address), ty), range.1);
        }
        if is_undefined && let Some(place) = self.linker_symbol(key, &ty) {
            return self.bind(id, Binding::Place(place, ty), range.1);
        }
        let defines = init.is_some() || storage != Storage::Extern;
        let definition = self.symbols.get(key).and_then(|symbol| symbol.definition);
        let prevails =
            defines && definition.is_none_or(|found| found.span.file as usize == self.file);
        if prevails {
            self.declared.objects.insert(key, ty.clone());
        }
        let binding = match self.symbol_binding(key).cloned() {
            Some(shared @ (Binding::Var(..) | Binding::Place(..))) => {
                let fits = !prevails || self.has_room(&shared, extent_of(self.unit(), declaration));
                self.view(shared, &ty).filter(|_| fits).unwrap_or_else(|| {
                    let why = format!("'{name}', whose declarations differ in type or size");
                    if prevails {
                        // Other declarations would see the object without its initial value.
                        let ops = vec![Op::Unsupported { construct: why.as_str().into() }];
                        self.inits.push(Init { ops, rank: Rank::Explicit, span: self.span(range) });
                    }
                    Binding::Place(Place::Unmodelled(why.into()), ty)
                })
            }
            _ if init.is_some() && matches!(ty, Type::Array(_, None)) => {
                let binding = Binding::Place(
                    Place::Unmodelled(
                        "array whose initialiser does not determine its length".into(),
                    ),
                    ty,
                );
                self.bind_symbol(key, binding.clone());
                binding
            }
            _ => {
                let binding = self.allocate(key, id, range);
                if self.is_named_by_startup(key)
                    && let Binding::Place(Place::Memory(address), _) = binding
                {
                    let object = self.exprs.as_address(address).map(|(object, _)| object);
                    self.annotations.firmware.interrupts.startup.objects.extend(object);
                }
                self.bind_symbol(key, binding.clone());
                binding
            }
        };
        if is_undefined {
            if self.preanalysis.is_symbol_named(key) || self.preanalysis.is_symbol_taken(key) {
                self.rely_on(Assumption::UndefinedObjects, range);
                if !declaration.spelling.qualifiers().constant && name != "errno" {
                    self.note_undefined_variable(&binding);
                }
            }
            if let Binding::Place(Place::Memory(address), _) = binding
                && let Some((object, _)) = self.exprs.as_address(address)
            {
                self.annotations.undefined.insert(object);
            }
        }
        self.bind(id, binding.clone(), range.1);
        self.static_init(declaration, &binding, !prevails, range);
    }

    /// Whether start-up code in assembly names a symbol.
    fn is_named_by_startup(&self, key: SymbolKey<'a>) -> bool {
        self.options.firmware.startup_objects.iter().any(|it| self.symbols.external_key(it) == key)
    }

    /// Allocates a symbol at its first declaration, whose type may be incomplete or overridden.
    fn allocate(&mut self, key: SymbolKey<'a>, id: DeclarationId, range: Range) -> Binding {
        let (unit, declaration) = (self.unit(), self.unit().declaration(id));
        let ty = declaration.ty.clone();
        let is_scalar = ty.storage(self.machine).is_some();
        let fits_variables = || {
            !self.preanalysis.is_symbol_taken(key)
                && (is_scalar || split(&ty, self.records, self.machine).is_some())
        };
        let extent = match self.extents.get(key.name) {
            Some(&Extent { largest: Some(extent), is_disputed })
                if size_align(&ty, self.records, self.machine) != Some(extent)
                    || is_disputed && fits_variables() =>
            {
                Some(extent)
            }
            _ => None,
        };
        if key.unit.is_none()
            && let Some(extent) = self.extent_in_library(key, &ty, range).or(extent)
        {
            let name = self.names.fresh(key.name);
            let addr = self.object(name, extent, VarScope::Global, false);
            return Binding::Place(
                addr.map_or(
                    Place::Unmodelled("object exceeding the address space".into()),
                    Place::Memory,
                ),
                ty,
            );
        }
        let escapes =
            self.externals_in_memory && key.unit.is_none() && !self.calls_foreign_pointers();
        let is_libc = || c_libc::names::GLOBALS.iter().any(|(name, _)| *name == key.name);
        let has_unknown_size = self.has_unknown_size(key, &ty);
        let taken = escapes
            || has_unknown_size
            || self.may_be_preempted(key.name, &ty) && !is_libc()
            || self.is_named_by_startup(key)
            || self.preanalysis.is_symbol_taken(key)
            || self.ast().in_sections.contains(&key.name);
        let more = flexible_room(unit, &ty, declaration.initialiser);
        // Of an undefined array without a length, only the first element is known to exist. If that is
        // no scalar, one byte stands for the object, so that each access leaves it and is not supported.
        let stored = match &ty {
            Type::Array(element, None)
                if (has_unknown_size
                    || is_libc() && self.symbols.definition(self.file, key.name).is_none())
                    && element.storage(self.machine).is_some() =>
            {
                Type::Array(element.clone(), Some(c_libc::names::known_length(key.name)))
            }
            _ if has_unknown_size => Type::Array(crate::types::int(8, false).into(), Some(1)),
            _ => ty.clone(),
        };
        let element = size_align(ty.innermost_element(), self.records, self.machine);
        let alignment = element.filter(|_| has_unknown_size).map(|(_, alignment)| alignment);
        let binding = match self.static_binding(
            key.name,
            key.name,
            stored,
            taken,
            more,
            unit.requested_alignment(id).max(alignment),
        ) {
            Binding::Place(place, _) if !is_libc() => Binding::Place(place, ty),
            binding => binding,
        };
        if key.unit.is_none() {
            for var in binding.vars() {
                self.vars[var.index()].is_external = true;
            }
            // The library also uses a definition by the program, which overrides its own.
            if is_libc() {
                self.set_role(&binding, cfa::Role::Library);
            }
        }
        let is_public =
            key.unit.is_none() || self.symbols.get(key).is_some_and(|it| it.is_returned);
        if let Binding::Place(Place::Memory(address), _) = binding
            && is_public
            && is_scalar
            && !self.calls_foreign_pointers()
        {
            self.annotations
                .public
                .extend(self.exprs.as_address(address).map(|(object, _)| object));
        }
        binding
    }

    /// Whether allocated storage can hold a definition of the given size and alignment.
    fn has_room(&self, shared: &Binding, extent: Option<(u64, u64)>) -> bool {
        let Binding::Place(Place::Memory(addr), _) = shared else { return true };
        self.declared_object(*addr)
            .zip(extent)
            .is_some_and(|(object, (size, _))| size <= object.size)
    }

    /// The storage of a symbol as an lvalue of the given type; `None` if it cannot be accessed so.
    fn view(&self, shared: Binding, ty: &Type) -> Option<Binding> {
        let place = match (shared, ty) {
            (Binding::Var(var, own), _) if self.interchangeable(&own, ty) => {
                return Some(Binding::Var(var, ty.clone()));
            }
            (Binding::Var(var, Type::Int(own)), Type::Int(ty)) if own.bits == ty.bits => {
                Place::Vars([Slot { offset: 0, var }].into(), 0)
            }
            (Binding::Place(Place::Vars(..), own), _) if !self.interchangeable(&own, ty) => {
                return None;
            }
            (Binding::Place(place, _), _) => place,
            _ => return None,
        };
        Some(Binding::Place(place, ty.clone()))
    }
}
