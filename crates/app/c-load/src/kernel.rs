// SPDX-License-Identifier: Apache-2.0
//! Puts the model of a real-time kernel in place of the one that a program starts.

use c_build::{Mode, Unit};
use c_syntax::lazy_parsing::Skipped;
use cfa::{Architecture, Source};
use cfa_c::link::Kept;

use crate::{Input, Parsed, uncalled_handlers};

/// The registers of a Cortex-M itself, which the macros of a kernel write.
const SYSTEM_CONTROL_SPACE: std::ops::RangeInclusive<u64> = 0xe000_e000..=0xe000_efff;

impl Input {
    /// If the program starts a real-time kernel, adds the model of that kernel as the last
    /// translation unit. An error in the program is reported later, when the program is loaded.
    pub(super) fn replace_kernel(&mut self) {
        if self.options.machine.has_glibc()
            || !self.contracts.is_empty()
            || !c_rtos::may_start_kernel(&self.sources)
        {
            return;
        }
        let find = |Parsed { sources, asts, options, .. }: Parsed<'_>| {
            Ok(c_rtos::find(&cfa_c::link::link(sources, &options, asts, Kept::Reachable)?))
        };
        let Ok(Some(mut model)) =
            self.with_trees(&self.sources, &self.unused, &self.options, Kept::Reachable, find)
        else {
            return;
        };
        let caller = &self.units[model.caller];
        let mut listing = caller.compiler.clone();
        listing.preprocessor.push("-dM".into());
        let macros =
            listing.run(Mode::Preprocess, &caller.path, Some(&model.text)).unwrap_or_default();
        model.refuse_hooks(&macros);
        let text = match caller.compiler.run(Mode::Preprocess, &caller.path, Some(&model.text)) {
            Ok(text) => text,
            Err(error) => {
                let name = model.kernel.name;
                self.remarks.notes.insert(format!(
                    "the tasks of {name} are not analysed without its headers: {error}"
                ));
                return;
            }
        };
        let own = model.kernel.units.iter().map(|&unit| &*self.sources[unit as usize].text);
        let texts = Vec::from_iter(own.chain([&*text]));
        uncalled_handlers::drop_named_in(&texts, &mut self.options.firmware.vectors);
        self.units.push(Unit { path: model.file.clone().into(), ..caller.clone() });
        self.substitutions.stubs.push(model.file.clone().into());
        self.sources.push(Source { name: model.file, text });
        self.unused.push(Skipped::default());
        self.remarks.assumptions.insert(model.assumption);
        let firmware = &mut self.options.firmware;
        firmware.kernel = Some(model.kernel);
        let is_known =
            firmware.device_memory.iter().any(|it| it.contains(SYSTEM_CONTROL_SPACE.start()));
        if self.options.machine.architecture == Architecture::Arm && !is_known {
            firmware.device_memory.push(SYSTEM_CONTROL_SPACE);
        }
    }
}
