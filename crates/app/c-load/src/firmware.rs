// SPDX-License-Identifier: Apache-2.0
//! The arguments that describe the hardware around a program.

use std::cell::OnceCell;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

use board::VectorTable;
use board::image::Image;
use board::options::{self, Interrupt, Statement};
use board::svd::Device;
use c_build::{Compiler, Mode, Text};
use cfa::firmware::{Firmware, MaskFunctions};
use cfa::{Architecture, MachineModel};
use clap::builder::{PathBufValueParser, TypedValueParser};
use file_io::{MAX_TEXT_BYTES, read_bytes, read_text};

/// The hardware around a program.
#[derive(Clone, Debug, Default, clap::Args)]
#[command(about = None, long_about = None)]
pub struct FirmwareOptions {
    /// The linked ELF file. It gives the handlers in the vector table, and the symbols of the linker.
    #[arg(long, value_name = "FILE", value_parser = PathBufValueParser::new().try_map(image), help_heading = "Firmware")]
    pub image: Option<Image>,
    /// The description of the device in CMSIS-SVD. It gives the device memory, the registers and the
    /// numbers of the interrupts.
    #[arg(long, value_name = "FILE", value_parser = PathBufValueParser::new().try_map(device), help_heading = "Firmware")]
    pub svd: Option<Device>,
    /// Addresses of device registers, as FIRST-LAST or BASE+SIZE; may be repeated. Accesses to them
    /// are valid, and each read is an input.
    #[arg(long, value_name = "RANGE", value_delimiter = ',', value_parser = options::range)]
    #[arg(help_heading = "Firmware")]
    pub device_memory: Vec<RangeInclusive<u64>>,
    /// What a register holds; may be repeated. It is ADDRESS, ADDRESS+BYTES, or a name from --svd. With
    /// `keeps`, a read yields what was written; with `values`, one of those.
    #[arg(long, value_name = "REGISTER[,keeps[=MASK]][,reset=N][,values=LOW-HIGH]")]
    #[arg(value_parser = options::statement, help_heading = "Firmware")]
    pub register: Vec<Statement>,
    /// Let each read of a volatile scalar be an input, whatever was written to it.
    #[arg(long, help_heading = "Firmware")]
    pub volatile_inputs: bool,
    /// An interrupt handler, which may run at any time unless interrupts are masked; may be repeated.
    /// With `irq` it must also be enabled in the NVIC, and with `enable` by that bit. It interrupts the handlers that
    /// have a greater `priority`; by default the program sets those. With `nmi` nothing masks it, and it interrupts all without.
    #[arg(long, value_name = "NAME[,irq=N][,priority=N][,enable=REGISTER:BIT][,nmi]")]
    #[arg(value_parser = options::interrupt, help_heading = "Firmware")]
    pub interrupt: Vec<Interrupt>,
    /// The number of bits of a priority in the NVIC, as in `__NVIC_PRIO_BITS`.
    #[arg(long, value_name = "N", help_heading = "Firmware")]
    pub priority_bits: Option<u8>,
    /// Two functions that begin and end a critical section, in which the named handlers do not run; by default, all but an NMI.
    /// Sections nest.
    #[arg(long, value_name = "ENTER,EXIT[,HANDLER...]", value_parser = options::functions, help_heading = "Firmware")]
    pub critical_section: Vec<MaskFunctions>,
    /// Two functions that mask and unmask interrupts. One call of the second undoes all of the first.
    #[arg(long, value_name = "DISABLE,ENABLE[,HANDLER...]", value_parser = options::functions, help_heading = "Firmware")]
    pub interrupt_mask: Vec<MaskFunctions>,
}

fn image(path: PathBuf) -> Result<Image, String> {
    board::image::parse(&read_bytes(&path, MAX_TEXT_BYTES)?)
}

fn device(path: PathBuf) -> Result<Device, String> {
    board::svd::parse(&plain_text::readable(&read_text(&path)?))
        .map_err(|error| format!("{error}; name a file in CMSIS-SVD, or use --device-memory"))
}

impl FirmwareOptions {
    /// The functions that the options name.
    pub(crate) fn functions(&self) -> impl Iterator<Item = &str> {
        let masks = self.critical_section.iter().chain(&self.interrupt_mask);
        let handlers = self.interrupt.iter().map(|interrupt| &*interrupt.handler.name);
        handlers.chain(masks.flat_map(|pair| [&*pair.mask, &*pair.unmask]))
    }

    /// The vector table of the image.
    pub(crate) fn linked_table(&self) -> Option<&VectorTable> {
        self.image.as_ref()?.table.as_ref()
    }

    /// Builds the description of the hardware (device memory, registers and interrupt handlers)
    /// from the options and the vector `table`. Fails if the description does not fit the target or
    /// the program.
    pub(super) fn resolve(
        &self,
        machine: MachineModel,
        compiler: &Compiler,
        table: VectorTable,
        entry: &str,
        texts: &[Text],
    ) -> Result<Firmware, String> {
        let probe = (machine.architecture == Architecture::Avr && compiler.executable.is_some())
            .then(board::avr::probe);
        let expansion = probe.and_then(|text| {
            let mut listing = compiler.clone();
            listing.preprocessor.push("-dD".into());
            listing.run(Mode::Preprocess, Path::new("probe.c"), Some(&text)).ok()
        });
        let defined = Vec::from_iter(texts.iter().map(|_| OnceCell::new()));
        let is_known = |name: &str| {
            let defines = |(Text { text, .. }, names): (&Text, &OnceCell<Vec<String>>)| {
                let find = || c_build::defined_names(text).into_iter().map(String::from).collect();
                text.contains(name) && names.get_or_init(find).iter().any(|own| own == name)
            };
            c_libc::names::is_function(name) || texts.iter().zip(&defined).any(defines)
        };
        let names_memory = || texts.iter().any(|it| board::may_name_cortex_m_memory(&it.text));
        let description = board::Description {
            device_memory: self.device_memory.clone(),
            statements: self.register.clone(),
            interrupts: self.interrupt.clone(),
            critical_sections: self.critical_section.clone(),
            mask_functions: self.interrupt_mask.clone(),
            priority_bits: self.priority_bits,
            device: self.svd.clone(),
            image: self.image.clone(),
            table,
            is_cortex_m_firmware: compiler.is_for_cortex_m()
                && (entry == "main" && names_memory() || !self.device_memory.is_empty()),
            avr: board::avr::Header::parse(&expansion.unwrap_or_default()),
        };
        Ok(Firmware {
            volatile_inputs: self.volatile_inputs,
            ..description.resolve(machine, is_known)?
        })
    }
}
