// SPDX-License-Identifier: Apache-2.0
//! What the lowering records about interrupt and signal handlers; a pass lets them run.

use c_libc::names::DELIVER_SIGNAL;
use c_sema::{AddressSpace, accesses_hardware, names_in_sections, section_sizes};
use c_syntax::Annotation;
use cfa::firmware::Handler;
use cfa::firmware::is_vector_section;
use cfa::{Architecture, Construct, FuncId, NodeId, Op};
use cfa_firmware::handlers_named;

use crate::ast::{ExprRef, Range};
use crate::error::LoadError;
use crate::types::Type;

use super::lvalue::{Lvalue, Place};
use super::{Binding, Init, Lower, Rank};
use crate::layout::size_align;

impl Lower<'_> {
    /// Finds the program's interrupt and signal handlers, from attributes and from the names in the
    /// firmware options.
    pub(super) fn find_handlers(&mut self) -> Result<(), LoadError> {
        let (firmware, mut found) = (&self.options.firmware, Vec::new());
        for (file, ast) in self.asts.iter().enumerate() {
            for &(name, may_nest) in &ast.handlers {
                if let Some(&Binding::Func(func)) =
                    self.symbol_binding(self.symbols.key(file, name))
                    && self.funcs[func.index()].body.is_some()
                {
                    found.extend(handlers_named(firmware, name).into_iter().map(|it| (func, it)));
                    let unmasks = may_nest && self.machine.architecture == Architecture::Avr;
                    self.annotations
                        .firmware
                        .interrupts
                        .unmasks_at_entry
                        .extend(unmasks.then_some(func));
                }
            }
        }
        let is_missing = |handler: &&Handler| found.iter().all(|(_, it)| it.name != handler.name);
        if let Some(handler) = firmware.handlers.iter().find(is_missing) {
            return Err(LoadError::NoHandler(handler.name.clone()));
        }
        let pairs = firmware.critical_sections.iter().chain(&firmware.mask_functions);
        let mut names = pairs.flat_map(|pair| [&pair.mask, &pair.unmask]);
        if let Some(name) = names.find(|name| self.funcs.iter().all(|it| *it.name != ***name)) {
            return Err(LoadError::NoFunction(name.clone()));
        }
        self.annotations.firmware.interrupts.handlers = found;
        self.annotations.linker.sizes = section_sizes(self.asts);
        if accesses_hardware(&self.asts[..self.library], self.options) {
            self.annotations.firmware.interrupts.vectors = self.functions_in_tables();
            self.annotations.firmware.interrupts.installable = self.installable_functions();
        }
        self.annotations.firmware.interrupts.signals = self.library_function(DELIVER_SIGNAL);
        Ok(())
    }

    /// Whether the static variable `name` must be an object, so that each access is a step of its own.
    /// That is needless if no signal handler names it, and no jump can leave it half written.
    pub(super) fn may_be_preempted(&self, name: &str, ty: &Type) -> bool {
        let fits_word = |(size, _)| size <= u64::from(self.machine.pointer_bits / 8);
        let is_private = || {
            self.has_only_signals
                && self.file < self.library
                && !self.options.has_frames
                && !self.preanalysis.is_named_by_callback(name)
                && size_align(ty, self.records, self.machine).is_some_and(fits_word)
        };
        self.preemptible && !is_private()
    }

    /// Makes every execution begin with an unsupported construct.
    pub(super) fn refuse_at_start(&mut self, what: String, span: cfa::Span) {
        let ops = vec![Op::Unsupported { construct: Construct::from(what).interfering() }];
        self.inits.push(Init { ops, rank: Rank::Explicit, span });
    }

    /// Records the address space (flash, EEPROM) and the linker section of a static object, as its
    /// attributes give them.
    pub(super) fn note_placement(
        &mut self,
        declaration: &c_sema::Declaration<'_>,
        binding: &Binding,
    ) {
        let &Binding::Place(Place::Memory(address), _) = binding else { return };
        let Some((object, _)) = self.exprs.as_address(address) else { return };
        let space = self.unit().address_space(declaration);
        let special = &mut self.annotations.firmware.program_memory;
        special.objects.extend((space != AddressSpace::Data).then_some(object));
        special.in_eeprom.extend((space == AddressSpace::Eeprom).then_some(object));
        for annotation in self.ast().annotations.get(&declaration.at).into_iter().flatten() {
            match annotation {
                Annotation::Section(name) if is_vector_section(name) => {
                    self.annotations.firmware.interrupts.tables.push(object)
                }
                Annotation::Section(name) => {
                    self.annotations.linker.members.push((name.clone(), object))
                }
                _ => {}
            }
        }
    }

    /// The functions that are put into objects with a section, as into a vector table.
    fn functions_in_tables(&self) -> Vec<FuncId> {
        let mut found = Vec::new();
        for (file, ast) in self.asts.iter().enumerate() {
            for name in names_in_sections(ast) {
                if let Some(&Binding::Func(func)) =
                    self.symbol_binding(self.symbols.key(file, name))
                {
                    found.push(func);
                }
            }
        }
        found
    }

    /// The functions whose address is taken and that have the type of a handler.
    fn installable_functions(&self) -> Vec<FuncId> {
        let mut found = self.taken_functions();
        found.retain(|func| {
            let signature = &self.signatures[func.index()];
            signature.params.is_empty() && signature.ret == Type::Void
        });
        found
    }

    /// The functions that the program defines and whose address may be taken.
    pub(super) fn taken_functions(&self) -> Vec<FuncId> {
        let is_taken = |func: &FuncId| {
            let cfa::Function { name, body, span, .. } = &self.funcs[func.index()];
            body.is_some()
                && (span.file as usize) < self.library
                && self.preanalysis.is_function_taken(name)
        };
        let find = || Vec::from_iter((0..self.funcs.len()).map(FuncId::new).filter(is_taken));
        // All functions are defined before the first body is lowered.
        if self.at_file_scope() { find() } else { self.taken_functions.get_or_init(find).clone() }
    }

    /// Records what the compiler knows about the alignment of a member at an offset in bytes, if that is less than its type needs.
    pub(super) fn note_packing(&mut self, record: &Lvalue, member: &Lvalue, offset: u64) {
        let alignment =
            |ty| size_align(ty, self.records, self.machine).map_or(1, |(_, align)| align);
        if let (&Place::Memory(whole), &Place::Memory(part), true) =
            (&record.place, &member.place, self.preemptible)
        {
            let packed = &mut self.annotations.firmware.interrupts.packed;
            let known = 1
                << (packed.get(&whole).unwrap_or(&0) | alignment(&record.ty) | offset)
                    .trailing_zeros();
            packed.extend((known < alignment(&member.ty)).then_some((part, known)));
        }
    }

    /// Whether an lvalue is volatile and its reads are inputs.
    pub(super) fn is_volatile_input(&self, lvalue: ExprRef) -> bool {
        self.options.firmware.volatile_inputs
            && !self.before_start
            && self.unit().spelling_of(lvalue).qualifiers().volatile
    }

    /// If `begin` is given, records that no interrupt handler runs between that node and the
    /// current one.
    pub(super) fn end_uninterrupted(&mut self, begin: Option<NodeId>, range: Range) {
        if let Some(begin) = begin {
            let end = self.node_of_its_own(range);
            self.annotations.firmware.interrupts.atomic.push([begin, end]);
        }
    }

    /// Passes through a new node that has no other edges, and returns it.
    pub(super) fn node_of_its_own(&mut self, range: Range) -> NodeId {
        self.emit(Op::Skip, range);
        let node = self.cur;
        self.emit(Op::Skip, range);
        node
    }
}
