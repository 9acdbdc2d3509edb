// SPDX-License-Identifier: Apache-2.0
//! The symbols that linker scripts usually define.

use cfa::Options;
use cfa::firmware::{Contents, LinkerSymbol, Position, Section};

use crate::types::Type;

/// The symbols for the bounds of `.data` and `.bss` in the linker scripts of CMSIS, STM32Cube,
/// libopencm3, Atmel's packs, picolibc and avr-libc, each group with the position that it denotes.
const STATICS: [(&str, Position); 4] = [
    ("_sdata _data _data_start __data_start __data_start__ _srelocate", Position::Offset(0)),
    ("_edata _data_end __data_end __data_end__ _erelocate", Position::EndOfData),
    ("_sbss _bss _bss_start __bss_start __bss_start__ _szero", Position::StartOfZeros),
    ("_ebss _bss_end __bss_end __bss_end__ _ezero", Position::End),
];
const INITIAL_VALUES: &str =
    "_sidata _data_loadaddr _data_lma __data_load_start __data_source _etext __etext";

/// The name prefixes of the linker's symbols for the tables of constructors and destructors. The
/// lowering generates the calls of those functions itself.
const HOOKS: [&str; 3] = ["__preinit_array", "__init_array", "__fini_array"];

/// The position in a section that the undefined object `name` denotes as a symbol of the linker;
/// `None` if the name is not known as one. The bounds of tables, such as `__start_SECTION`, are
/// recognised by name. Other symbols are looked up in the linked image, or without one among the
/// names of common linker scripts.
pub fn linker_symbol(name: &str, options: &Options) -> Option<LinkerSymbol> {
    let within = |name: &str, contents, position| {
        LinkerSymbol::Within(Section { name: name.into(), contents, size: None }, position)
    };
    let is_hosted = options.machine.is_linux;
    for (start, end, position) in
        [("__start_", "_start", Position::Offset(0)), ("__stop_", "_end", Position::End)]
    {
        let hooks = name.strip_suffix(end).filter(|it| HOOKS.contains(it) && !is_hosted);
        if let Some(section) = name.strip_prefix(start).or(hooks) {
            return Some(within(section, Contents::Table, position));
        }
    }
    if let Some(symbols) = &options.firmware.symbols {
        // The image does not say where the values of an empty section would be.
        let is_empty = INITIAL_VALUES.split(' ').any(|it| it == name);
        let empty = Section { name: name.into(), contents: Contents::InitialValues, size: Some(0) };
        return match symbols.get(name)? {
            LinkerSymbol::Elsewhere if is_empty => {
                Some(LinkerSymbol::Within(empty, Position::Offset(0)))
            }
            symbol => Some(symbol.clone()),
        };
    }
    let is_among = |names: &str| !is_hosted && names.split(' ').any(|it| it == name);
    let statics = STATICS.into_iter().find(|(names, _)| is_among(names));
    let statics =
        statics.map(|(_, position)| within(".data and .bss", Contents::Statics, position));
    statics.or_else(|| {
        is_among(INITIAL_VALUES)
            .then(|| within("the values of .data", Contents::InitialValues, Position::Offset(0)))
    })
}

/// The symbols that ELF linkers provide, without their leading underscores.
const PROVIDED: [&str; 6] =
    ["etext", "edata", "end", "bss_start", "executable_start", "ehdr_start"];

/// What ELF linkers put before the name of a section for its two ends.
const SECTION_BOUNDS: [&str; 2] = ["__start_", "__stop_"];

/// Guesses from its name and type whether an undefined object is a symbol that the linker defines,
/// of which only the address is meaningful. `is_taken` says that the program takes the address.
pub fn is_linker_symbol(name: &str, ty: &Type, is_taken: bool) -> bool {
    let is_provided = PROVIDED.contains(&name.trim_start_matches('_'))
        || SECTION_BOUNDS.iter().any(|prefix| name.starts_with(prefix));
    // Linker scripts use the names that C reserves (C17 7.1.3).
    let is_reserved = name.starts_with('_');
    let is_address = match ty {
        Type::Record(_) | Type::Array(_, None) | Type::Bool | Type::Float(..) => false,
        Type::Array(_, Some(length)) => is_reserved || *length <= 1,
        _ => is_reserved && is_taken,
    };
    is_provided || is_address
}
