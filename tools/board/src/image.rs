// SPDX-License-Identifier: Apache-2.0
//! The symbols, the sections and the vector table of a linked ELF file.
//!
//! Linkers disagree about the meaning of a script, so only their result counts.

use std::collections::BTreeMap;
use std::ops::Range;

use cfa::Architecture;
use cfa::firmware::{Contents, Handler, Irq, LinkerSymbol, Origin, Position, Section};
use object::elf::{PT_LOAD, SHF_ALLOC, SHF_WRITE};
use object::read::elf::{ElfFile, FileHeader, ProgramHeader, SectionHeader};
use object::{Endianness, Object, ObjectKind, ObjectSection, ObjectSymbol, SymbolKind};

/// The most entries of a vector table.
const MAX_VECTORS: usize = 512;
/// The most bytes between two sections of static objects that count as one.
const MAX_GAP: u64 = 1024;
/// The Thumb instruction that branches to itself.
const SPIN: [u8; 2] = [0xfe, 0xe7];

/// What such a file says.
#[derive(Clone, Debug)]
pub struct Image {
    /// Its processor, if that is one for firmware.
    pub architecture: Option<Architecture>,
    /// The symbols that no translation unit defines.
    pub symbols: BTreeMap<String, LinkerSymbol>,
    /// The name of the reset handler, if it begins with the vector table of a Cortex-M.
    pub reset: Option<String>,
    /// The other functions in that table, except those that only spin.
    pub handlers: Vec<Handler>,
}

/// Reads the contents of a file.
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

/// A section that takes up memory.
struct Placed {
    index: object::SectionIndex,
    name: String,
    addresses: Range<u64>,
    /// Where its contents are at a reset, if that is elsewhere.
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
    let mut image = Image { architecture, symbols, reset: None, handlers: Vec::new() };
    if architecture == Some(Architecture::Arm) && file.is_little_endian() {
        read_vectors(file, &sections, &mut image);
    }
    Ok(image)
}

/// The sections in the order of their addresses.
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

/// What a symbol with an address and perhaps a section stands for; `None` if that is only a number.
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
fn read_vectors<Header: FileHeader<Endian = Endianness>>(
    file: &ElfFile<'_, Header>,
    sections: &[Placed],
    image: &mut Image,
) {
    let mut functions = BTreeMap::<u64, Vec<_>>::new();
    for symbol in file.symbols().filter(|it| it.kind() == SymbolKind::Text) {
        functions.entry(symbol.address() | 1).or_default().push(symbol);
    }
    let bytes_at =
        |address: u64, count| file.sections().find_map(|it| it.data_range(address, count).ok()?);
    let word_at =
        |address| Some(u64::from(u32::from_le_bytes(bytes_at(address, 4)?.try_into().ok()?)));
    let is_table = |&start: &u64| {
        word_at(start).is_some_and(|stack| stack % 4 == 0)
            && word_at(start + 4).is_some_and(|it| functions.contains_key(&it))
    };
    let Some(start) = sections.iter().map(|it| it.addresses.start).find(is_table) else { return };
    let code =
        functions.keys().map(|address| address - 1).find(|&it| it > start).unwrap_or(u64::MAX);
    let addresses = (start..code).step_by(4).take(MAX_VECTORS);
    for (index, entry) in (0..).zip(addresses.map_while(word_at)).skip(1) {
        // Reserved entries hold 0 or a checksum.
        let Some(names) = functions.get(&entry) else { continue };
        // A weak name may be an alias that assembly gives to a default handler.
        let name = names
            .iter()
            .min_by_key(|symbol| symbol.is_weak())
            .and_then(|it| it.name().ok())
            .unwrap_or_default();
        if Irq::of_vector(index) == Irq::RESET {
            image.reset = Some(name.into());
        } else if bytes_at(entry - 1, 2) != Some(&SPIN) {
            image.handlers.extend(Handler::of_vector(
                name.into(),
                Irq::of_vector(index),
                Origin::Linked,
            ));
        }
    }
}
