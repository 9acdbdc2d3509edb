// SPDX-License-Identifier: Apache-2.0
//! What the functions in the image of a Cortex-M refer to.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use object::{Architecture, File, Object, ObjectSection, ObjectSymbol, SectionKind, SymbolKind};

use crate::masks::note_masks;
use crate::thumb::{Memory, Target};
use crate::vectors::Routine;

/// The sections that list constructors or destructors.
const ARRAYS_OF_HOOKS: [&str; 3] = [".preinit_array", ".init_array", ".fini_array"];

/// What a mapping symbol says about the bytes that follow it (Arm, *ELF for the Arm Architecture*, 2023, 5.5.5).
#[derive(Clone, Copy, PartialEq, Eq)]
enum Mapping {
    Code,
    Data,
}

/// The contents and the symbols of a linked Cortex-M image. The addresses of code are even.
#[derive(Default)]
pub(crate) struct Linked<'a> {
    /// The sections that have contents, each with whether it is writable.
    sections: Vec<(Memory<'a>, bool)>,
    /// The addresses of the sections that list constructors or destructors.
    arrays_of_hooks: BTreeSet<u64>,
    /// The best name for each address of code that has one.
    labels: BTreeMap<u64, &'a str>,
    /// The addresses of the symbols that have the type of a function.
    functions: BTreeSet<u64>,
    mappings: BTreeMap<u64, Mapping>,
    /// The addresses of all symbols.
    symbols: BTreeSet<u64>,
    /// The static objects, as (address range, symbol name).
    objects: Vec<(Range<u64>, &'a str)>,
    /// The addresses of the global symbols without a size, such as the bounds of sections.
    bounds: BTreeSet<u64>,
}

impl<'a> Linked<'a> {
    /// Reads the sections and symbols of `file`. `is_writable` is given the index of a section, and
    /// yields `None` unless the section takes up memory.
    pub(crate) fn new(
        file: &File<'a>,
        is_writable: impl Fn(object::SectionIndex) -> Option<bool>,
    ) -> Self {
        let mut this = Self::default();
        for section in file.sections().filter(|it| it.kind() != SectionKind::UninitializedData) {
            let memory =
                section.data().ok().map(|bytes| Memory { start: section.address(), bytes });
            if section.name().is_ok_and(|name| ARRAYS_OF_HOOKS.contains(&name)) {
                this.arrays_of_hooks.insert(section.address());
            }
            this.sections.extend(memory.zip(is_writable(section.index())));
        }
        // A function is better than a mere label, and a weak name may be an alias that assembly gives to a default handler.
        let mut symbols = Vec::from_iter(file.symbols());
        symbols.sort_by_key(|it| (it.kind() != SymbolKind::Text, it.is_weak()));
        for symbol in symbols {
            let (address, name) = (symbol.address(), symbol.name().unwrap_or_default());
            if symbol.is_global() && symbol.size() == 0 {
                this.bounds.insert(address);
            }
            let Some(is_writable) = symbol.section_index().and_then(&is_writable) else { continue };
            this.symbols.insert(address & !1);
            match symbol.kind() {
                _ if name.starts_with("$t") => _ = this.mappings.insert(address, Mapping::Code),
                _ if name.starts_with("$d") => {
                    _ = this.mappings.entry(address).or_insert(Mapping::Data)
                }
                SymbolKind::Text => {
                    this.functions.insert(address & !1);
                    this.labels.entry(address & !1).or_insert(name);
                }
                SymbolKind::Unknown if !is_writable && !name.is_empty() => {
                    this.labels.entry(address & !1).or_insert(name);
                }
                SymbolKind::Data => {
                    this.objects.push((address..address.saturating_add(symbol.size()), name));
                }
                _ => {}
            }
        }
        this
    }

    /// The section that contains `address`.
    pub(crate) fn section_at(&self, address: u64) -> Option<Memory<'a>> {
        self.sections.iter().map(|&(memory, _)| memory).find(|it| it.addresses().contains(&address))
    }

    /// The name of the code to which the function pointer `pointer` points, if that code has a
    /// name. As a Thumb address, `pointer` is the address of the code plus 1.
    pub(crate) fn name_at(&self, pointer: u64) -> Option<&'a str> {
        self.labels.get(&pointer.checked_sub(1)?).copied()
    }

    /// The address of the first function that starts after `address`, or `u64::MAX` if there is
    /// none.
    pub(crate) fn next_function(&self, address: u64) -> u64 {
        self.functions.range(address.saturating_add(1)..).next().map_or(u64::MAX, |&it| it)
    }

    /// The routines that are reachable from the address `reset` other than through `main`, by name.
    /// The vector table at the address `table` is not followed.
    pub(crate) fn routines(&self, reset: u64, table: u64) -> BTreeMap<String, Routine> {
        let (mut routines, mut pending) = (BTreeMap::new(), vec![reset]);
        while let Some(address) = pending.pop() {
            let name = self.labels[&address];
            if name != "main" && !routines.contains_key(name) {
                let (routine, callees) = self.routine(address, table);
                pending.extend(callees.into_iter().filter(|&it| it != reset));
                routines.insert(name.into(), routine);
            }
        }
        routines
    }

    /// Scans the machine code at `start`. Returns the routine and the addresses of the other
    /// routines to which the code refers. Unnamed code and tables of constants that the code refers
    /// to count as parts of the routine, except for the vector table at the address `table`.
    fn routine(&self, start: u64, table: u64) -> (Routine, Vec<u64>) {
        let (mut routine, mut callees) = (Routine::default(), Vec::new());
        let mut seen = BTreeSet::from([Target::Value(table), Target::Code(start)]);
        let mut scanned = Vec::new();
        let mut pending = self.scan_code(start, &mut routine, &mut scanned);
        // The names are listed in the order of the code.
        pending.reverse();
        while let Some(target) = pending.pop() {
            let next = match target {
                Target::Code(to) if scanned.iter().any(|it: &Range<u64>| it.contains(&to)) => {
                    continue;
                }
                Target::Code(to) if self.is_data(to) => continue,
                Target::Code(to) | Target::Value(to)
                    if let Some(name) = self.labels.get(&(to & !1))
                        && !self.is_data(to) =>
                {
                    if to & !1 != start {
                        routine.names.push((*name).into());
                        callees.push(to & !1);
                    }
                    continue;
                }
                _ if !seen.insert(target) => continue,
                Target::Stored(address) => {
                    routine.suspected_objects.extend(self.object_at(address));
                    continue;
                }
                Target::Code(to) => self.scan_code(to, &mut routine, &mut scanned),
                Target::Value(value) => self.scan_data(value, &mut routine),
            };
            pending.extend(next.into_iter().rev());
        }
        (routine, callees)
    }

    /// Whether a mapping symbol says that there is data at an address.
    fn is_data(&self, address: u64) -> bool {
        self.mappings.range(..=address).next_back().is_some_and(|(_, &it)| it == Mapping::Data)
    }

    /// Returns what the instructions from `start` up to the next function refer to, and adds that
    /// address range to `scanned`. Also records in `routine` whether the instructions may mask or
    /// enable interrupts.
    fn scan_code(
        &self,
        start: u64,
        routine: &mut Routine,
        scanned: &mut Vec<Range<u64>>,
    ) -> Vec<Target> {
        let Some(memory) = self.section_at(start) else { return Vec::new() };
        let end = self.next_function(start).min(memory.addresses().end);
        let changes = self.mappings.range(start + 1..end).map(|(&address, _)| address);
        let cuts = Vec::from_iter([start].into_iter().chain(changes).chain([end]));
        let mut targets = Vec::new();
        for piece in cuts.windows(2).map(|it| it[0]..it[1]) {
            // An instruction may be written as data.
            let bytes = memory.get(piece.clone()).unwrap_or_default();
            note_masks(routine, Architecture::Arm, bytes);
            if !self.is_data(piece.start) {
                targets.extend(memory.targets(piece));
            }
        }
        scanned.push(start..end);
        targets
    }

    /// The name of the object at an address.
    fn object_at(&self, address: u64) -> Option<String> {
        let object = self.objects.iter().find(|(range, _)| range.contains(&address));
        object.map(|&(_, name)| name.into())
    }

    /// Records in `routine` a reference to the object at `address`. Returns the words of data from
    /// there up to the next symbol, which may be further addresses. Returns none for code, or for a
    /// section that the routine most likely only copies.
    fn scan_data(&self, address: u64, routine: &mut Routine) -> Vec<Target> {
        let is_bound = self.bounds.contains(&address);
        let own = if is_bound { &mut routine.suspected_objects } else { &mut routine.names };
        own.extend(self.object_at(address));
        let section = self.sections.iter().find(|(it, _)| it.addresses().contains(&address));
        let Some(&(memory, is_writable)) = section else { return Vec::new() };
        if !address.is_multiple_of(4) || !is_writable && !self.is_data(address) {
            return Vec::new();
        }
        let end = self.symbols.range(address + 1..).next().map_or(u64::MAX, |&it| it);
        let words = (address..end).step_by(4).map_while(|at| memory.word_at(at));
        if is_bound && is_writable && !self.arrays_of_hooks.contains(&memory.start) {
            // The code most likely copies the section, and calls none of the functions in it.
            routine.suspected_objects.extend(words.filter_map(|word| self.object_at(word)));
            return Vec::new();
        }
        words.map(Target::Value).collect()
    }
}
