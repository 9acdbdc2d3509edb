// SPDX-License-Identifier: Apache-2.0
//! The vector table and the calls of a start-up file in assembly, such as `startup_stm32f103xb.s`.
//!
//! The assembler has expanded its macros and conditions. In its output, each name that the file uses is a relocation.

use cfa::firmware::{Handler, Irq, Origin, SYSTEM_INIT, is_vector_section};
use itertools::Itertools;
use object::elf::R_ARM_ABS32;
use object::{
    Architecture, File, Object, ObjectSection, ObjectSymbol, Relocation, RelocationFlags,
    RelocationTarget, Section, SectionIndex, SectionKind, Symbol, SymbolKind,
};

use crate::image::MAX_VECTORS;
use crate::masks::note_masks;
use crate::thumb::SPIN;
use crate::vectors::{Routine, VectorTable};

/// The names that linker scripts usually give to the first instruction.
const ENTRY_POINTS: [&str; 3] = ["_start", "Reset_Handler", "reset_handler"];

/// The vector table in `objects[index]`, where `objects` are the object files of all assembly
/// sources of a program. `None` unless that file has the whole vector table of a Cortex-M and
/// defines the reset handler.
pub fn parse(objects: &[Vec<u8>], index: usize) -> Option<VectorTable> {
    let file = File::parse(&*objects[index]).ok()?;
    let (mut table, _) = whole_table(&file)?;
    let mut own = routine(&file);
    own.names.retain(|name| table.handlers.iter().all(|it| it.name != *name));
    table.start.add(&own);
    let others = objects.iter().enumerate().filter(|&(at, _)| at != index);
    for other in others.filter_map(|(_, data)| File::parse(&**data).ok()) {
        add_definitions(&mut table, &other);
    }
    let mut explained = table.whole_start(|_| false).names;
    explained.extend(table.handlers.iter().map(|it| it.name.clone()));
    for file in objects.iter().filter_map(|data| File::parse(&**data).ok()) {
        add_possible_handlers(&mut table, &file, &explained);
    }
    Some(table)
}

/// Over-approximates what the object files for a microcontroller may run if their vector table is
/// not known. Any function that they name may be a handler. Code that has an entry point or names
/// `main` may also call the functions that it names before `main`.
pub fn without_table(objects: &[Vec<u8>]) -> VectorTable {
    let mut table = VectorTable::default();
    for file in objects.iter().filter_map(|data| File::parse(&**data).ok()) {
        use Architecture::{Arm, Avr, Riscv32, Riscv64};
        if !matches!(file.architecture(), Arm | Avr | Riscv32 | Riscv64) {
            continue;
        }
        let own = routine(&file);
        let is_entry = |symbol: Symbol<'_, '_>| {
            !symbol.is_undefined() && symbol.name().is_ok_and(|name| ENTRY_POINTS.contains(&name))
        };
        if own.names.iter().any(|name| name == "main") || file.symbols().any(is_entry) {
            table.start.add(&own);
        }
        if let Some((own, _)) = whole_table(&file) {
            let unnumbered = |it: Handler| Handler { irq: None, origin: Origin::Named, ..it };
            table.handlers.extend(own.handlers.into_iter().map(unnumbered));
        }
        add_possible_handlers(&mut table, &file, &[]);
        if file.architecture() == Arm {
            add_possible_faults(&mut table, &file);
        }
    }
    table
}

/// Reads the vector table of a Cortex-M from an object file. Returns the table and the index of its
/// section, or `None` unless exactly one section holds a complete table with a reset handler.
fn whole_table(file: &File<'_>) -> Option<(VectorTable, SectionIndex)> {
    if file.architecture() != Architecture::Arm || !file.is_little_endian() {
        return None;
    }
    let named = file.sections().filter(|it| it.name().is_ok_and(is_vector_section));
    let section = named.filter(|it| it.relocations().next().is_some()).exactly_one().ok()?;
    if has_code(file, &section) {
        return None;
    }
    let mut table = VectorTable::default();
    for (offset, relocation) in section.relocations() {
        let is_address = relocation.flags() == RelocationFlags::Elf { r_type: R_ARM_ABS32 };
        if !is_address || offset % 4 != 0 || offset / 4 >= MAX_VECTORS as u64 {
            return None;
        }
        let irq = Irq::of_vector((offset / 4) as i16);
        add_entry(&mut table, file, irq, &target(file, &relocation)?)?;
    }
    table.reset.is_some().then_some((table, section.index()))
}

/// Adds to `table`, as possible handlers, the external or overridable symbols that `file` refers to
/// outside a complete vector table, since the linker may append vectors from any section without
/// code. Leaves out `main`, `SystemInit`, and the references from code to the names in `explained`.
fn add_possible_handlers(table: &mut VectorTable, file: &File<'_>, explained: &[String]) {
    let of_table = whole_table(file).map(|(_, section)| section);
    for section in file.sections() {
        let is_for_debugger = section.name().is_ok_and(|name| name.starts_with(".debug"));
        if is_for_debugger || Some(section.index()) == of_table {
            continue;
        }
        let is_code = has_code(file, &section);
        for name in names_in(file, &section) {
            let is_explained =
                name == "main" || name == SYSTEM_INIT || is_code && explained.contains(&name);
            let handler = Handler { name, origin: Origin::Named, ..Handler::default() };
            if !is_explained && !table.handlers.contains(&handler) {
                table.handlers.push(handler);
            }
        }
    }
}

/// Adds a known handler to `table` again as an unmaskable one if a section of `file` that may be a
/// vector table refers to the handler at offset 8 or 12. Those are the entries of the NMI and the
/// hard fault.
fn add_possible_faults(table: &mut VectorTable, file: &File<'_>) {
    let may_be_table =
        |it: &Section<'_, '_>| it.name().is_ok_and(is_vector_section) || !has_code(file, it);
    let entries = file.sections().filter(may_be_table).flat_map(|it| it.relocations());
    for (_, relocation) in entries.filter(|(offset, _)| matches!(offset, 8 | 12)) {
        let name = target(file, &relocation).and_then(|it| it.name().ok());
        let is_named = |name: &&str| table.handlers.iter().any(|it| it.name == *name);
        if let Some(name) = name.filter(is_named) {
            table.handlers.extend(Handler::of_vector(name.into(), Irq::HARD_FAULT, Origin::Named));
        }
    }
}

fn has_code(file: &File<'_>, section: &Section<'_, '_>) -> bool {
    let is_function = |symbol: Symbol<'_, '_>| {
        symbol.section_index() == Some(section.index()) && symbol.kind() == SymbolKind::Text
    };
    file.symbols().any(is_function)
}

/// Adds `symbol` to `table` as the entry for `irq`. Returns `None` if the entry shows that the
/// table is not a complete vector table.
fn add_entry(
    table: &mut VectorTable,
    file: &File<'_>,
    irq: Irq,
    symbol: &Symbol<'_, '_>,
) -> Option<()> {
    let (name, loop_labels) = (String::from(symbol.name().ok()?), endless_loop(file, symbol));
    if irq < Irq::RESET {
        // It is the stack pointer.
        return (symbol.kind() != SymbolKind::Text).then_some(());
    }
    if irq == Irq::RESET {
        // The program may override it.
        table.start.names.extend(symbol.is_weak().then(|| name.clone()));
        table.reset = Some(name);
        return (symbol.is_definition() && loop_labels.is_none()).then_some(());
    }
    let Some(labels) = loop_labels else {
        let name = if name.is_empty() { format!("(vector {})", irq.vector()) } else { name };
        table.handlers.extend(Handler::of_vector(name, irq, Origin::Linked));
        return Some(());
    };
    let overridable = labels.into_iter();
    table.handlers.extend(overridable.filter_map(|it| Handler::of_vector(it, irq, Origin::Found)));
    Some(())
}

/// Adds the global symbols that the object file `file` defines to the routines of `table`; each is
/// assumed to call everything that the file refers to. A handler that `file` defines, other than as
/// an endless loop, gets the origin `Linked`.
fn add_definitions(table: &mut VectorTable, file: &File<'_>) {
    let routine = routine(file);
    for symbol in file.symbols().filter(|it| it.is_global() && !it.is_undefined()) {
        let Ok(name) = symbol.name() else { continue };
        table.routines.entry(name.into()).or_insert_with(|| routine.clone());
        if endless_loop(file, &symbol).is_none() {
            let overridden = table.handlers.iter_mut().filter(|it| it.name == name);
            overridden.for_each(|handler| handler.origin = Origin::Linked);
        }
    }
}

/// Summarises all the code of an object file as one routine. The symbols that the file's data
/// sections refer to, except for the vector table, become the routine's `data`.
fn routine(file: &File<'_>) -> Routine {
    let mut routine = Routine::default();
    for section in file.sections() {
        let name = section.name().unwrap_or_default();
        if name.starts_with(".debug") || is_vector_section(name) && !has_code(file, &section) {
            continue;
        }
        if section.kind() == SectionKind::Text {
            routine.names.extend(names_in(file, &section));
            let code = section.data().unwrap_or_default();
            note_masks(&mut routine, file.architecture(), code);
        } else {
            routine.data.extend(names_in(file, &section));
        }
    }
    routine
}

/// The names of the symbols that `section` refers to and that another file may define: the
/// undefined, weak and common symbols.
fn names_in(file: &File<'_>, section: &Section<'_, '_>) -> Vec<String> {
    let symbols = section.relocations().filter_map(|(_, relocation)| target(file, &relocation));
    let open = symbols.filter(|it| it.is_undefined() || it.is_weak() || it.is_common());
    open.filter_map(|it| it.name().ok().map(String::from)).collect()
}

fn target<'data, 'file>(
    file: &'file File<'data>,
    relocation: &Relocation,
) -> Option<Symbol<'data, 'file>> {
    match relocation.target() {
        RelocationTarget::Symbol(index) => file.symbol_by_index(index).ok(),
        _ => None,
    }
}

/// If `file` defines `symbol` as a branch to itself, the names of the weak symbols among `symbol`
/// and the label of the branch; otherwise `None`.
fn endless_loop(file: &File<'_>, symbol: &Symbol<'_, '_>) -> Option<Vec<String>> {
    let section = file.section_by_index(symbol.section_index()?).ok()?;
    if symbol.kind() == SymbolKind::Section {
        return None;
    }
    let start = symbol.address() & !1;
    // The target of a branch to a global name is left to the linker.
    let label = match section.relocations().find(|(offset, _)| *offset == start) {
        Some((_, relocation)) => Some(target(file, &relocation)?),
        None => None,
    };
    let spins = match &label {
        Some(it) => it.section_index() == symbol.section_index() && it.address() & !1 == start,
        None => section.data_range(start, 2) == Ok(Some(&SPIN)),
    };
    let weak = [symbol].into_iter().chain(&label).filter(|it| it.is_weak());
    spins.then(|| weak.filter_map(|it| it.name().ok()).unique().map(String::from).collect())
}
