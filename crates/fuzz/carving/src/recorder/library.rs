// SPDX-License-Identifier: Apache-2.0
//! Notes what a call of the library does with the memory that has existed before it.

use cfa_vm::{Address, Instruction, Kind, Memory, MemoryEvent, Step};

use super::Recorder;
use crate::log::Call;

impl Recorder {
    fn call(&mut self) -> &mut Call {
        &mut self.active.as_mut().expect("a call is active").call
    }

    #[inline]
    pub(super) fn step_library(&mut self, step: &Step<'_>) {
        let at = step.pc.index();
        if self.is_changed.get(at).is_none_or(Option::is_none) {
            self.is_changed.resize(self.is_changed.len().max(at + 1), None);
            self.is_changed[at] = Some(self.changed.contains(&step.code.span(step.pc)));
            self.call().effects.is_new = true;
        }
        if self.is_changed[at] == Some(true) {
            self.call().effects.reaches_change = true;
        }
        match *step.instruction {
            Instruction::LoadGlobal { .. } => self.call().effects.touches_variables = true,
            Instruction::StoreGlobal { .. } => {
                let effects = &mut self.call().effects;
                (effects.touches_variables, effects.writes_library) = (true, true);
            }
            Instruction::Call { function, .. } if self.is_test[function.index()] => {
                let module = &step.code.executable().module;
                self.call().effects.calls_test |=
                    (module.funcs[function.index()].span.file as usize) < module.library;
            }
            Instruction::CallLibrary { function, arguments, .. }
                if self.imports[function.index()].takes_names =>
            {
                for &register in step.code.arguments(arguments) {
                    let start = step.memory.extent(step.value(register)).map(|it| it.0);
                    let uses =
                        self.call().uses.iter_mut().filter(|it| Some(it.view.address) == start);
                    uses.for_each(|it| it.is_name = true);
                }
            }
            ref load if let Some((place, size)) = load.loaded() => {
                self.read(step.memory, step.address(place), size)
            }
            ref store if let Some((place, size, _)) = store.stored() => {
                self.write(step.memory, step.address(place), size);
            }
            _ => {}
        }
    }

    pub(super) fn access_by_library(&mut self, memory: &Memory, event: MemoryEvent) {
        match event {
            MemoryEvent::Read { address, size } | MemoryEvent::Scan { address, size } => {
                self.read(memory, address, size)
            }
            MemoryEvent::Write { address, size } => self.write(memory, address, size),
            MemoryEvent::Copy { to, from, size } => {
                self.read(memory, from, size);
                self.write(memory, to, size);
            }
            MemoryEvent::Create { address, .. } => {
                if let Some((_, _, Kind::Heap | Kind::STREAM)) = memory.extent(address) {
                    self.call().effects.allocates = true;
                    self.state.made.insert(address, self.log.records.len());
                }
            }
            MemoryEvent::Release { .. } => {}
        }
    }

    #[inline]
    fn read(&mut self, memory: &Memory, address: Address, size: u64) {
        let Some((start, _, kind)) = memory.extent(address) else { return };
        let Call { uses, effects, .. } = self.call();
        if let Some(own) = uses.iter_mut().find(|it| it.view.address == start) {
            own.is_read_first.get_or_insert(true);
            own.read_end = own.read_end.max(address + size);
        } else if matches!(kind, Kind::Static(_)) && !effects.touches_variables {
            effects.touches_variables = !memory.is_constant(start);
        }
    }

    fn write(&mut self, memory: &Memory, address: Address, size: u64) {
        let Some((start, _, kind)) =
            memory.extent(address).filter(|it| it.0 <= address && address < it.0 + it.1)
        else {
            return;
        };
        let is_of_test = self.write_by_library(start, address, size);
        let is_new =
            kind == Kind::Heap && self.state.made.get(&start) == Some(&self.log.records.len());
        let Call { uses, effects, .. } = self.call();
        if let Some(own) = uses.iter_mut().find(|it| it.view.address == start) {
            own.is_read_first.get_or_insert(false);
            own.is_written = true;
        } else if !is_of_test && !is_new && matches!(kind, Kind::Heap | Kind::Static(_)) {
            effects.writes_library = true;
            effects.touches_variables |= kind != Kind::Heap;
        }
    }
}
