// SPDX-License-Identifier: Apache-2.0
//! Device memory and preemption by handlers, as a transformation into a sequential program.
//!
//! A *dispatcher* is a generated function that runs handlers any number of times unless they are
//! masked. It is called after each step that conflicts with a handler; all other steps commute with
//! the handlers (Schlich, Noll, Brauer and Brutschy, *Reduction of Interrupt Handler Executions for
//! Model Checking Embedded Software*, 2009).
//!
//! | Module | Role |
//! |---|---|
//! | `masks` | the state that keeps handlers from running |
//! | `contexts` | a copy of each function for each priority at which it runs; the dispatchers |
//! | `survey` | the regions that each edge accesses |
//! | `devices` | accesses to device memory |
//! | `preemption` | the calls of the dispatchers; accesses that are not atomic |
//! | `nesting` | signal handlers that interrupt each other |
//! | `jumps` | the steps whose effects outlast a `longjmp` out of a signal handler |
//! | `unmodelled` | vector tables, priorities that the program sets, and the start of SysTick |

mod contexts;
mod devices;
mod jumps;
mod masks;
mod nesting;
mod preemption;
mod unmodelled;

use std::collections::BTreeSet;

use cfa::firmware::{Firmware, Handler, MaskFunctions};
use cfa::{Architecture, Construct, FuncId, Module, NodeId, ObjectId, Op, Options, VarId};
use itertools::Itertools;

use self::contexts::Context;
use self::masks::Masks;
use self::nesting::Nesting;
use crate::builder::Builder;
use crate::long_jumps::Expansion;
use crate::{Annotations, NeedsExternalsInMemory, Sites, addresses, callbacks};

/// What the front end knows about handlers. Each variable that they may share with other code must
/// be an object, so that its accesses are loads and stores.
#[derive(Clone, Default)]
pub struct Interrupts {
    /// The interrupt handlers.
    pub handlers: Vec<(FuncId, Handler)>,
    /// The functions in the tables that may be vector tables.
    pub vectors: Vec<FuncId>,
    /// The functions whose address the program may give to the hardware in some other way.
    pub installable: Vec<FuncId>,
    /// The model that runs the handler of the signal whose number it is given.
    pub signals: Option<FuncId>,
    /// The ghost variable for the processor's interrupt mask, if inline assembly accesses it.
    pub mask: Option<VarId>,
    /// The same for BASEPRI.
    pub base_priority: Option<VarId>,
    /// The first and last nodes of the atomic operations.
    pub atomic: Vec<[NodeId; 2]>,
}

/// The state between the two parts of the transformation.
pub(crate) struct Preemption<'j> {
    masks: Masks,
    /// The program itself, and then the handlers in ascending order of urgency.
    contexts: Vec<Context>,
    /// How signal handlers interrupt each other, if the program has any.
    nesting: Option<Nesting>,
    /// The jumps of the program, if one of them may leave a signal handler.
    jumps: Option<&'j Expansion>,
}

impl Preemption<'_> {
    /// Lets jumps out of signal handlers go on in the interrupted code, after [`interleave`]. Returns
    /// the edges by which they land.
    pub(crate) fn unwind(&self, module: &mut Module) -> Vec<usize> {
        let Some(jumps) = self.jumps else { return Vec::new() };
        let contexts = &self.contexts[..nesting::INNER];
        let dispatchers = contexts.iter().filter_map(|context| context.dispatcher);
        jumps.leave_handlers(module, dispatchers.map(|dispatcher| dispatcher.func))
    }

    /// The local objects of the functions that may interrupt themselves, after [`interleave`]. Each
    /// activation needs its own.
    pub(crate) fn reentered_objects(&self, module: &Module) -> Vec<ObjectId> {
        match self.nesting {
            Some(_) => nesting::reentered_objects(module, &self.contexts[nesting::INNER]),
            None => Vec::new(),
        }
    }
}

/// Adds the masks, the dispatchers and the copies of functions. It precedes the placement of objects.
pub(crate) fn add_handlers<'j>(
    module: &mut Module,
    annotations: &mut Annotations,
    sites: &mut Sites,
    mut jumps: Option<&'j mut Expansion>,
    options: &Options,
) -> Option<Preemption<'j>> {
    if let Some(code) = unmodelled::unknown_code(module, &annotations.interrupts, sites) {
        let at = module.graph.edges.len();
        refuse(module, &code.description, code.span);
        for handler in code.handlers {
            callbacks::keep_after(module, at, handler);
        }
    }
    unmodelled::follow_base_priority(module, &annotations.interrupts);
    let Interrupts { handlers, signals, .. } = &annotations.interrupts;
    if handlers.is_empty() && signals.is_none() {
        return None;
    }
    let first = handlers.first().map_or(module.main, |(func, _)| *func);
    let place = module.funcs[first.index()].span;
    if options.loop_sites {
        refuse(module, "loop abstraction in a program with interrupt or signal handlers", place);
        return None;
    }
    let graph = contexts::call_graph(module);
    let first_jump = |functions: BTreeSet<FuncId>| {
        let mut edges = annotations.long_jumps.jumps.iter().map(|jump| jump.edge);
        edges.find(|&at| functions.contains(&module.func_of(at)))
    };
    let leaves_handler = first_jump(graph.reachable(*signals)).is_some();
    // The processor would stay at the priority of the handler.
    if let Some(at) = first_jump(graph.reachable(handlers.iter().map(|(func, _)| *func))) {
        let span = module.graph.edges[at].span;
        refuse(module, "'longjmp' in an interrupt handler", span);
        return None;
    }
    let priorities = BTreeSet::from_iter(handlers.iter().map(|(_, handler)| handler.urgency()));
    if !addresses::have_room(module, priorities.len() + signals.map_or(0, |_| nesting::INNER)) {
        refuse(module, "handlers whose local objects exceed the address space", place);
        return None;
    }
    if let Some(func) = unmodelled::partial_mask(module, &annotations.interrupts, &options.firmware)
    {
        let cfa::Function { name, span, .. } = module.funcs[func.index()].clone();
        refuse(module, &format!("'{name}', which may mask only some of the handlers"), span);
    }
    unmodelled::wait_for_systick(module, &annotations.interrupts);
    unmodelled::follow_enable_bits(module, &annotations.interrupts);
    let masks = Masks::new(
        module,
        &annotations.interrupts,
        sites,
        jumps.as_deref().map(Expansion::in_progress),
        &options.firmware,
    );
    let contexts = contexts::separate(module, annotations, sites, jumps.as_deref_mut(), &masks);
    let nesting = annotations.interrupts.signals.map(|_| Nesting::new(module, &contexts));
    let jumps = if leaves_handler { jumps.map(|jumps| &*jumps) } else { None };
    Some(Preemption { masks, contexts, nesting, jumps })
}

/// Redirects the accesses to device memory, and calls the dispatchers. Returns what is assumed.
pub(crate) fn interleave(
    module: &mut Module,
    annotations: &mut Annotations,
    preemption: Option<&Preemption<'_>>,
    options: &Options,
) -> Result<Vec<String>, NeedsExternalsInMemory> {
    let mut assumptions = Vec::from_iter(about_devices(&options.firmware));
    let Interrupts { vectors, .. } = &annotations.interrupts;
    if !vectors.is_empty() && !vectors.contains(&module.main) {
        assumptions.push(
            "the start-up code only initialises static objects, and calls the entry function once"
                .into(),
        );
    }
    if !module.device_memory.is_empty() {
        if addresses::overlap_devices(module) {
            let span = module.funcs[module.main.index()].span;
            refuse(
                module,
                "device memory that leaves no room for the objects of the program",
                span,
            );
        }
        if annotations.interrupts.handlers.is_empty() {
            assumptions.push("no interrupt handler runs; --interrupt names one".into());
        }
        let bits = preemption.map_or(&[][..], |preemption| &preemption.masks.register_bits);
        devices::redirect(module, annotations, bits, options)?;
    }
    if let Some(preemption @ Preemption { masks, contexts, .. }) = preemption {
        preemption::insert(module, annotations, preemption, options)?;
        let initially = masks.initialise(module, &contexts[0]);
        assumptions.extend(about_handlers(module, &annotations.interrupts, &options.firmware));
        assumptions.extend(initially);
        if preemption.jumps.is_some() {
            assumptions.push(
                "when a signal handler calls 'longjmp', the interrupted code has made its writes as \
                 written, even to objects that are not volatile, and the C library stays usable"
                    .into(),
            );
        }
    }
    Ok(assumptions)
}

/// Makes every execution begin with an unsupported construct, on which all checks depend. It is
/// reported at `span`.
fn refuse(module: &mut Module, what: &str, span: cfa::Span) {
    let construct = Construct::Interfering(Box::new(what.into()));
    let at = module.graph.edges.len();
    Builder::at_startup(module, vec![Op::Unsupported { construct }]);
    module.graph.edges[at].span = span;
}

fn about_devices(firmware: &Firmware) -> Option<String> {
    let ranges = firmware.device_memory.iter();
    let ranges = ranges.map(|range| format!("{:#x}-{:#x}", range.start(), range.end())).join(", ");
    (!ranges.is_empty()).then(|| {
        format!(
            "device memory ({ranges}) holds no object, may be accessed anywhere, and yields any \
             value at each read; no device writes to other memory"
        )
    })
}

fn about_handlers(module: &Module, interrupts: &Interrupts, firmware: &Firmware) -> Vec<String> {
    let mut assumptions = vec![format!(
        "accesses to what handlers share happen as written, from left to right, and are atomic up \
         to {} bits, even if misaligned",
        preemption::atomic_bits(module)
    )];
    if interrupts.signals.is_some() {
        assumptions.push(
            "a signal that has a handler and is not blocked may arrive at any time; the context \
             that a handler gets is zeros"
                .into(),
        );
    }
    let handlers = Vec::from_iter(interrupts.handlers.iter().map(|(_, handler)| handler));
    if handlers.is_empty() {
        return assumptions;
    }
    let names = handlers.iter().map(|handler| format!("'{}'", handler.name)).unique().join(", ");
    let nesting = if handlers.iter().map(|handler| handler.urgency()).all_equal() {
        "no handler is interrupted"
    } else if handlers.iter().any(|handler| handler.is_unmaskable) {
        "one with nmi interrupts all without, and otherwise a handler is interrupted only by those \
         with a lower priority number"
    } else {
        "a handler is interrupted only by those with a lower priority number"
    };
    assumptions.push(format!(
        "the only interrupt handlers are {names}; each may run whenever interrupts are not \
         masked, whatever its device is set to, and {nesting}"
    ));
    for MaskFunctions { mask, unmask } in
        firmware.critical_sections.iter().chain(&firmware.mask_functions)
    {
        assumptions.push(format!("'{mask}' masks each handler without nmi until '{unmask}'"));
    }
    if module.machine.architecture == Architecture::Arm {
        let unnumbered = handlers.iter().any(|handler| handler.irq.is_none());
        let ignored = if unnumbered { ", nor does the NVIC one without irq=N" } else { "" };
        assumptions.push(format!(
            "BASEPRI and FAULTMASK mask no handler{ignored}; 'cpsid i' masks each one without nmi"
        ));
    }
    assumptions
}
