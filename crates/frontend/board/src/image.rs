// SPDX-License-Identifier: Apache-2.0
//! The symbols, the sections and the vector table of a linked ELF file.
//!
//! Linkers disagree about the meaning of a script, so only their result counts.

use std::collections::BTreeMap;
use std::ops::Range;

use cfa::Architecture;
use cfa::firmware::{Contents, Handler, Irq, LinkerSymbol, Origin, Position, SYSTEM_INIT, Section};
use object::elf::{PT_LOAD, SHF_ALLOC, SHF_WRITE};
use object::read::elf::{ElfFile, FileHeader, ProgramHeader, SectionHeader};
use object::{Endianness, Object, ObjectKind, ObjectSection, ObjectSymbol};

use crate::routines::Linked;
use crate::thumb::SPIN;
use crate::vectors::VectorTable;

/// The most entries of a vector table.
pub(crate) const MAX_VECTORS: usize = 512;
/// The largest gap, in bytes, across which two sections of static objects are merged into one
/// range.
const MAX_GAP: u64 = 1024;

/// The information that is read from a linked ELF file.
#[derive(Clone, Debug)]
pub struct Image {
    /// The architecture of the ELF file, if it is that of a microcontroller.
    pub architecture: Option<Architecture>,
    /// The symbols that the linker defines and no translation unit does, such as the bounds of
    /// sections, by name.
    pub symbols: BTreeMap<String, LinkerSymbol>,
    /// The vector table of a Cortex-M, if a section begins with one.
    pub table: Option<VectorTable>,
}

/// Parses `data`, the contents of a linked ELF file.
///
/// # Errors
///
/// It is no linked ELF file with a symbol table.
pub fn parse(data: &[u8]) -> Result<Image, String> {
    let image = match object::FileKind::parse(data) {
        Ok(object::FileKind::Elf32) => {
            ElfFile::<object::elf::FileHeader32<Endianness>>::parse(data).map(|it| read(&it))
        }
        Ok(object::FileKind::Elf64) => {
            ElfFile::<object::elf::FileHeader64<Endianness>>::parse(data).map(|it| read(&it))
        }
        _ => {
            return Err(
                "it is no ELF file; name the linker's output, not a .bin or .hex file".into()
            );
        }
    };
    image.map_err(|error| format!("it is damaged: {error}"))?
}

/// An ELF section that occupies memory at run time (`SHF_ALLOC`), with its addresses.
struct Placed {
    index: object::SectionIndex,
    name: String,
    addresses: Range<u64>,
    /// The load address: where the section's contents are at a reset, if not at `addresses`.
    loaded_at: Option<u64>,
    is_writable: bool,
    has_objects: bool,
}

fn read<Header: FileHeader<Endian = Endianness>>(
    file: &ElfFile<'_, Header>,
) -> Result<Image, String> {
    if file.kind() != ObjectKind::Executable && file.kind() != ObjectKind::Dynamic
        || file.symbols().next().is_none()
    {
        return Err("it is not linked, or has been stripped; name the linker's output".into());
    }
    let architecture = match file.architecture() {
        object::Architecture::Arm => Some(Architecture::Arm),
        object::Architecture::Avr => Some(Architecture::Avr),
        object::Architecture::Riscv32 | object::Architecture::Riscv64 => Some(Architecture::RiscV),
        _ => None,
    };
    let (sections, mut symbols) = (sections(file), BTreeMap::new());
    // An AVR's data memory has the addresses from 0x800000 on.
    let number =
        |value| if architecture == Some(Architecture::Avr) { value & 0xffff } else { value };
    for symbol in file.symbols().filter(|it| it.is_global() && !it.is_undefined() && it.size() == 0)
    {
        let meaning = meaning(&sections, symbol.address(), symbol.section_index());
        let meaning = meaning.unwrap_or(LinkerSymbol::Number(number(symbol.address())));
        symbols.extend(symbol.name().ok().map(|name| (name.to_owned(), meaning)));
    }
    let may_be_cortex_m = architecture == Some(Architecture::Arm) && file.is_little_endian();
    let table = object::File::parse(file.data())
        .ok()
        .filter(|_| may_be_cortex_m)
        .and_then(|it| read_vectors(&it, &sections));
    Ok(Image { architecture, symbols, table })
}

/// The sections of `file` that occupy memory at run time, sorted by address.
fn sections<Header: FileHeader<Endian = Endianness>>(file: &ElfFile<'_, Header>) -> Vec<Placed> {
    let (endian, mut all) = (file.endian(), Vec::new());
    for section in file.sections() {
        let (flags, address) = (section.elf_section_header().sh_flags(endian), section.address());
        if !flags.contains(SHF_ALLOC) {
            continue;
        }
        let mut segments =
            file.elf_program_headers().iter().filter(|it| it.p_type(endian) == PT_LOAD);
        let loaded_at = segments.find_map(|segment| {
            let within = address.checked_sub(segment.p_vaddr(endian).into())?;
            (within < segment.p_filesz(endian).into())
                .then(|| segment.p_paddr(endian).into().saturating_add(within))
        });
        let is_object = |it: &object::read::elf::ElfSymbol<'_, '_, Header>| {
            it.section_index() == Some(section.index()) && it.size() > 0
        };
        all.push(Placed {
            index: section.index(),
            name: section.name().unwrap_or_default().into(),
            addresses: address..address.saturating_add(section.size()),
            loaded_at: loaded_at.filter(|&at| at != address),
            is_writable: flags.contains(SHF_WRITE),
            has_objects: file.symbols().any(|it| is_object(&it))
                || matches!(section.name(), Ok(".data" | ".bss")),
        });
    }
    all.sort_by_key(|section| section.addresses.start);
    all
}

/// Locates a linker symbol with the value `address`: in the initial values of a section, among
/// static objects, in free memory or in a read-only section. `own` is the section that the symbol
/// table gives for the symbol, if any. `None` if the address touches no section, so that the symbol
/// is only a number.
fn meaning(
    sections: &[Placed],
    address: u64,
    own: Option<object::SectionIndex>,
) -> Option<LinkerSymbol> {
    let within = |name: &str, contents, addresses: Range<u64>| {
        let section =
            Section { name: name.into(), contents, size: Some(addresses.end - addresses.start) };
        LinkerSymbol::Within(section, Position::Offset(address - addresses.start))
    };
    if let Some(loaded) = sections.iter().find(|it| it.is_writable && it.loaded_at == Some(address))
    {
        let size = loaded.addresses.end - loaded.addresses.start;
        return Some(within(
            &format!("the values of {}", loaded.name),
            Contents::InitialValues,
            address..address.saturating_add(size),
        ));
    }
    let touching =
        || sections.iter().filter(|it| (it.addresses.start..=it.addresses.end).contains(&address));
    // A symbol may be assigned to a section that it lies outside of.
    let section = touching().find(|it| Some(it.index) == own).or_else(|| touching().next_back())?;
    Some(match section {
        Placed { is_writable: false, .. } => LinkerSymbol::Elsewhere,
        Placed { has_objects: false, name, addresses, .. } => {
            within(name, Contents::Free, addresses.clone())
        }
        _ => {
            let mut runs = Vec::<(&str, Range<u64>)>::new();
            for Placed { name, addresses, .. } in
                sections.iter().filter(|it| it.is_writable && it.has_objects)
            {
                match runs.last_mut() {
                    Some((_, run)) if addresses.start <= run.end.saturating_add(MAX_GAP) => {
                        run.end = run.end.max(addresses.end)
                    }
                    _ => runs.push((name, addresses.clone())),
                }
            }
            let (name, run) =
                runs.into_iter().find(|(_, run)| (run.start..=run.end).contains(&address))?;
            within(name, Contents::Statics, run)
        }
    })
}

/// Finds the vector table at the start of a section: the stack pointer, and then the addresses of Thumb functions.
fn read_vectors(file: &object::File<'_>, sections: &[Placed]) -> Option<VectorTable> {
    let is_writable = |index| Some(sections.iter().find(|it| it.index == index)?.is_writable);
    let linked = Linked::new(file, is_writable);
    let word_at = |address| linked.section_at(address)?.word_at(address);
    let is_table = |&start: &u64| {
        word_at(start).is_some_and(|stack| stack % 4 == 0)
            && word_at(start + 4).is_some_and(|it| linked.name_at(it).is_some())
    };
    let start = sections.iter().map(|it| it.addresses.start).find(is_table)?;
    let mut table = VectorTable::default();
    let mut end = linked.next_function(start);
    for (index, at) in (0..).zip((start..).step_by(4).take(MAX_VECTORS)).skip(1) {
        let Some(entry) = word_at(at).filter(|_| at < end) else { break };
        // Reserved entries hold 0 or a checksum.
        let Some(name) = linked.name_at(entry) else { continue };
        let code = entry - 1;
        if entry > at {
            end = end.min(code);
        }
        if Irq::of_vector(index) == Irq::RESET {
            table.reset = Some(name.into());
            table.routines = linked.routines(code, start);
            table.start = table.routines.remove(name).unwrap_or_default();
            // A part of the start-up code that is not decoded may call that function, if it is linked.
            let own = &mut table.start.names;
            if file.symbols().any(|it| it.name() == Ok(SYSTEM_INIT))
                && !own.iter().any(|it| it == SYSTEM_INIT)
            {
                own.insert(0, SYSTEM_INIT.into());
            }
        } else if linked.section_at(code).and_then(|it| it.get(code..code + 2)) != Some(&SPIN) {
            table.handlers.extend(Handler::of_vector(
                name.into(),
                Irq::of_vector(index),
                Origin::Linked,
            ));
        }
    }
    table.reset.is_some().then_some(table)
}
