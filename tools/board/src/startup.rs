// SPDX-License-Identifier: Apache-2.0
//! The vector table and the calls of a start-up file in assembly, such as `startup_stm32f103xb.s`.
//!
//! The assembler has expanded its macros and conditions. In its output, each name that the file uses is a relocation.

use cfa::firmware::{Handler, Irq, Origin, is_vector_section};
use itertools::Itertools;
use object::elf::R_ARM_ABS32;
use object::read::elf::{ElfFile32, ElfSymbol32};
use object::{
    Endianness, Object, ObjectSection, ObjectSymbol, Relocation, RelocationFlags, RelocationTarget,
    SectionIndex, SectionKind, SymbolKind,
};

use crate::VectorTable;
use crate::image::{MAX_VECTORS, SPIN};

type File<'data> = ElfFile32<'data, Endianness>;
type Symbol<'data, 'file> = ElfSymbol32<'data, 'file, Endianness>;

/// The table in the object file with an `index`, among all that a program has in assembly. `None` unless that
/// has the whole vector table of a Cortex-M, and defines the reset handler.
pub fn parse(objects: &[Vec<u8>], index: usize) -> Option<VectorTable> {
    let file = File::parse(&*objects[index]).ok()?;
    if file.architecture() != object::Architecture::Arm || !file.is_little_endian() {
        return None;
    }
    let named = file.sections().filter(|it| it.name().is_ok_and(is_vector_section));
    let section = named.filter(|it| it.relocations().next().is_some()).exactly_one().ok()?;
    let mut table = VectorTable::default();
    for (offset, relocation) in section.relocations() {
        if !is_address(&relocation) || offset % 4 != 0 || offset / 4 >= MAX_VECTORS as u64 {
            return None;
        }
        add_entry(
            &mut table,
            &file,
            Irq::of_vector((offset / 4) as i16),
            &target(&file, &relocation)?,
        )?;
    }
    if table.reset.is_empty() {
        return None;
    }
    // The linker may append further vectors from a section without code.
    let has_code = |index| {
        file.symbols().any(|it| it.section_index() == Some(index) && it.kind() == SymbolKind::Text)
    };
    for other in file.sections().filter(|it| it.index() != section.index() && !has_code(it.index()))
    {
        for (_, relocation) in other.relocations().filter(|(_, it)| is_address(it)) {
            let name = name_in_c(&file, &relocation).map(String::from);
            table.handlers.extend(name.map(|name| Handler {
                name,
                origin: Origin::Found,
                ..Handler::default()
            }));
        }
    }
    let mut own = named_by_code(&file, |it| it != section.index());
    own.retain(|name| {
        table.handlers.iter().all(|it| it.name != *name || it.irq.is_none() && !it.is_unmaskable)
    });
    table.callees.entry(table.reset.clone()).or_default().extend(own);
    let others = objects.iter().enumerate().filter(|&(at, _)| at != index);
    for other in others.filter_map(|(_, data)| File::parse(&**data).ok()) {
        add_definitions(&mut table, &other);
    }
    Some(table)
}

/// Adds the entry for an interrupt. `None` if that shows the table to be no whole one.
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
        table.callees.insert(name.clone(), Vec::from_iter(symbol.is_weak().then(|| name.clone())));
        table.reset = name;
        return (symbol.is_definition() && loop_labels.is_none()).then_some(());
    }
    let Some(labels) = loop_labels else {
        let name = if name.is_empty() { format!("(vector {})", irq.vector()) } else { name };
        table.handlers.extend(Handler::of_vector(name, irq, Origin::Linked));
        return Some(());
    };
    let overridable =
        labels.into_iter().filter(|it| it.is_weak()).filter_map(|it| it.name().ok()).unique();
    table
        .handlers
        .extend(overridable.filter_map(|name| Handler::of_vector(name.into(), irq, Origin::Found)));
    Some(())
}

/// Adds what another file defines. Each of its functions is taken to call all that the file names.
fn add_definitions(table: &mut VectorTable, file: &File<'_>) {
    let callees = named_by_code(file, |_| true);
    for symbol in file.symbols().filter(|it| it.is_global() && !it.is_undefined()) {
        let Ok(name) = symbol.name() else { continue };
        table.callees.entry(name.into()).or_insert_with(|| callees.clone());
        if endless_loop(file, &symbol).is_none() {
            let overridden = table.handlers.iter_mut().filter(|it| it.name == name);
            overridden.for_each(|handler| handler.origin = Origin::Linked);
        }
    }
}

/// The names in the code of some sections that C may define. Those whose addresses are loaded come first, since a pool of
/// constants follows its code; but that of `main` comes last.
fn named_by_code(file: &File<'_>, is_wanted: impl Fn(SectionIndex) -> bool) -> Vec<String> {
    let code = file.sections().filter(|it| it.kind() == SectionKind::Text && is_wanted(it.index()));
    let named = code.flat_map(|it| it.relocations()).filter_map(|(_, relocation)| {
        let name = name_in_c(file, &relocation)?;
        let rank = match (is_address(&relocation), name) {
            (true, "main") => 2,
            (true, _) => 0,
            (false, _) => 1,
        };
        Some((rank, String::from(name)))
    });
    named.sorted_by_key(|&(rank, _)| rank).map(|(_, name)| name).collect()
}

fn is_address(relocation: &Relocation) -> bool {
    relocation.flags() == RelocationFlags::Elf { r_type: R_ARM_ABS32 }
}

/// The name in a relocation, if another file may define it.
fn name_in_c<'data>(file: &File<'data>, relocation: &Relocation) -> Option<&'data str> {
    target(file, relocation).filter(|it| it.is_undefined() || it.is_weak())?.name().ok()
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

/// If the file defines a function as a branch to itself, its symbol and any other that the branch names.
fn endless_loop<'data, 'file>(
    file: &'file File<'data>,
    symbol: &Symbol<'data, 'file>,
) -> Option<Vec<Symbol<'data, 'file>>> {
    let section = file.section_by_index(symbol.section_index()?).ok()?;
    if symbol.kind() == SymbolKind::Section {
        return None;
    }
    let start = symbol.address() & !1;
    // The target of a branch to a global name is left to the linker.
    if let Some((_, relocation)) = section.relocations().find(|(offset, _)| *offset == start) {
        let label = target(file, &relocation)?;
        let is_own =
            label.section_index() == symbol.section_index() && label.address() & !1 == start;
        return is_own.then(|| vec![*symbol, label]);
    }
    (section.data_range(start, 2) == Ok(Some(&SPIN))).then(|| vec![*symbol])
}
