// SPDX-License-Identifier: Apache-2.0
//! The three steps that add the hardware to a module, and what they assume.

use std::collections::BTreeSet;

use cfa::firmware::{Firmware, Handler, Irq, MaskFunctions, Origin, ProcessorState};
use cfa::{Builder, FuncId, Module, NodeId, ObjectId, Op, Options, Sites, VarId};
use cfa_analysis::CallGraph;
use cfa_analysis::memory::NeedsExternalsInMemory;
use itertools::Itertools;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::devices::accesses::{self, Redirected};
use crate::devices::direct_access;
use crate::devices::processor::{self, Served, Uses, Watch};
use crate::devices::program_memory::ProgramMemory;
use crate::devices::registers::{Registers, Tracked, Unmodelled};
use crate::devices::two_wire::TwoWire;
use crate::handlers::contexts::Context;
use crate::handlers::masks::Masks;
use crate::handlers::nesting::Nesting;
use crate::handlers::{
    Interrupts, Preemption, contexts, masks, nesting, preemption, tasks, vectors,
};
use crate::tasks::Tasks;
use crate::{Annotations, Host, Jumps, refuse};

/// The state of the transformations that model device registers, interrupts and signals in a
/// module. The default value stands for a program without hardware.
#[derive(Default)]
pub struct Hardware {
    annotations: Annotations,
    registers: Registers,
    watch: Watch,
    assumptions: Vec<String>,
    redirected: Redirected,
    preemption: Option<Preemption>,
    /// The masks and the threads that run the handlers in a program with an RTOS kernel, where they
    /// take the place of `preemption`.
    tasks: Option<(Masks, Tasks)>,
}

impl Hardware {
    /// Adds the variables for registers and masks, the dispatchers and each context's copies of
    /// functions to `module`. Must run before the placement of objects.
    pub fn add(
        module: &mut Module,
        mut annotations: Annotations,
        sites: &mut Sites,
        host: &mut dyn Host,
        options: &Options,
    ) -> Self {
        let software = host.software();
        let (first_variable, kernel) =
            (VarId::new(module.vars.len()), options.firmware.kernel.as_ref());
        if let Some(kernel) = kernel {
            crate::tasks::refuse_kernel_code(
                module,
                kernel,
                sites.calls.iter().map(|(name, node, _)| (&**name, *node)),
            );
        }
        let interrupts = &mut annotations.interrupts;
        vectors::validate(module, &mut interrupts.handlers, &options.firmware);
        vectors::leave_stack_pointer_open(module, interrupts, &software);
        vectors::separate_reset(module, interrupts);
        let reset = vectors::read_tables(module, interrupts, &software);
        vectors::forget_movable_numbers(module, interrupts, &software);
        interrupts.has_all_code = !software.calls_unknown_code;
        let is_table_known = reset.is_some() || options.firmware.reset.is_some();
        let served = Served::of(&interrupts.handlers).filter(|_| !is_table_known);
        interrupts.is_reset = reset == Some(module.main)
            || options.entry == "main"
            || options.firmware.reset.as_ref() == Some(&options.entry);
        interrupts.handlers.retain(|(func, it)| {
            it.origin == Origin::Declared
                || vectors::acts(module, sites, *func)
                || vectors::is_called(module, *func)
        });
        let has_merged = vectors::merge_shared(&mut interrupts.handlers);
        if let Some(code) = vectors::unknown_code(module, interrupts, sites) {
            let at = module.graph.edges.len();
            refuse(module, &code.description, code.span);
            for handler in code.handlers {
                host.keep_callee(module, at, handler);
            }
        }
        // The model of a kernel switches tasks itself.
        interrupts.handlers.retain(|(_, it)| kernel.is_none() || it.irq != Some(Irq::PEND_SV));
        let value = module.exprs.constant(masks::FLAG, 0);
        for state in
            [ProcessorState::BasePriority, ProcessorState::Monitor, ProcessorState::Exception]
        {
            if let Some(&var) = interrupts.state.get(&state) {
                Builder::at_startup(module, vec![Op::Assign { var, value }]);
            }
        }
        let has_reset_in_c = reset.is_some_and(|it| module.funcs[it.index()].body.is_some());
        let assumptions =
            interrupts.startup.apply(module, &mut interrupts.state, has_reset_in_c, options);
        interrupts.is_reset &= !options.firmware.may_enable_interrupts || options.entry != "main";
        let uses = Uses::of(module, &interrupts.handlers, &annotations.volatile);
        let mut hardware = Hardware::default();
        hardware.assumptions.extend(find_systick(interrupts, &uses));
        let has_guessed = !hardware.assumptions.is_empty();
        hardware.assumptions.extend(assumptions);
        hardware.watch.served = if has_guessed { Served::only(Irq::SYSTICK) } else { served };
        hardware.registers = registers(module, &uses, &options.firmware, interrupts.is_reset);
        let known = (&uses, &mut hardware.registers);
        let jumps = software.jumps.as_ref();
        if let Some(masks) = add_masks(module, &annotations, known, sites, jumps, options) {
            let maskable =
                annotations.interrupts.handlers.iter().filter(|(_, it)| !it.is_unmaskable);
            let stated = Vec::from_iter(maskable.map(|(_, it)| it.priority));
            let is_guessed =
                stated.len() > 1 && (stated.contains(&None) || !stated.iter().all_unique());
            hardware.watch.has_fixed_priorities =
                has_merged || masks.priorities.active.is_none() && is_guessed;
            hardware.watch.none_enabled = masks.none_enabled;
            if kernel.is_some() {
                let tasks = tasks::add(module, &annotations.interrupts, &masks, first_variable);
                hardware.tasks = Some((masks, tasks));
            } else {
                hardware.preemption =
                    add_handlers(module, &mut annotations, masks, sites, jumps, host);
            }
        }
        hardware.watch.follow_aliases(&hardware.registers);
        Self { annotations, ..hardware }
    }

    /// Turns loads from device memory into inputs and drops the stores, apart from their effects on
    /// modelled registers. The objects must be placed. Returns the texts of the assumptions for the
    /// user.
    ///
    /// # Errors
    ///
    /// If [`Host::survey`] fails.
    pub fn redirect_accesses(
        &mut self,
        module: &mut Module,
        host: &mut dyn Host,
        options: &Options,
    ) -> Result<Vec<String>, NeedsExternalsInMemory> {
        let Self { annotations, registers, watch, assumptions, redirected, .. } = self;
        let mut assumptions =
            Vec::from_iter(about_devices(&options.firmware).into_iter().chain(assumptions.clone()));
        let Interrupts { vectors, .. } = &annotations.interrupts;
        let has_other_reset =
            options.firmware.reset.as_ref().is_some_and(|it| *it != options.entry);
        if has_other_reset && vectors.is_empty() {
            assumptions.push("start-up code in assembly writes only to the variables that it names, and to what their initial values point to".into());
        } else if !vectors.is_empty() && !vectors.contains(&module.main) {
            assumptions.push(
            "the start-up code only initialises static objects, and calls the entry function once"
                .into(),
        );
        }
        if !module.device_memory.is_empty() {
            if cfa::addresses::overlap_devices(module) {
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
        }
        let ProgramMemory { objects, loads, .. } = &annotations.program_memory;
        if !module.device_memory.is_empty() || !objects.is_empty() || !loads.is_empty() {
            *redirected = accesses::redirect(module, annotations, host, registers, watch, options)?;
            if !module.device_memory.is_empty() && !options.firmware.lacks_dma {
                assumptions.push(direct_access::ASSUMPTION.into());
            }
        }
        Ok(assumptions)
    }

    /// Inserts the code that lets handlers interrupt the program; must follow
    /// [`Self::redirect_accesses`]. Adds the new loads and stores that need no check to
    /// `valid_accesses`, and returns the texts of the assumptions for the user.
    ///
    /// # Errors
    ///
    /// If [`Host::survey`] fails.
    pub fn interleave(
        &mut self,
        module: &mut Module,
        host: &mut dyn Host,
        valid_accesses: &mut FxHashSet<usize>,
        options: &Options,
    ) -> Result<Vec<String>, NeedsExternalsInMemory> {
        let Self { annotations, redirected, preemption, tasks, .. } = self;
        let mut assumptions = Vec::new();
        if let Some(preemption) = preemption {
            preemption.is_left_by_jump =
                preemption::insert(module, annotations, host, preemption, redirected, options)?;
            let Preemption { masks, contexts, .. } = &*preemption;
            let initially = masks.initialise(module, &annotations.interrupts, contexts);
            assumptions.extend(about_handlers(
                module,
                &annotations.interrupts,
                masks,
                &options.firmware,
            ));
            assumptions.extend(initially);
            if preemption.is_left_by_jump {
                assumptions.push(
                "when a signal handler calls 'longjmp', the interrupted code has made its writes as \
                 written, even to objects that are not volatile, and the C library stays usable"
                    .into(),
            );
            }
        }
        if let Some((masks, tasks)) = tasks {
            let functions = CallGraph::of_module(module).reachable([module.main]);
            let initially = masks.initialise(
                module,
                &annotations.interrupts,
                &[Context { functions, ..Context::default() }],
            );
            assumptions.extend(about_handlers(
                module,
                &annotations.interrupts,
                masks,
                &options.firmware,
            ));
            assumptions.extend(initially);
            valid_accesses.extend(tasks.finish(module));
        }
        Ok(assumptions)
    }

    /// For each access that is tested for device memory, by edge index, the node before the test.
    pub fn device_tests(&self) -> &FxHashMap<usize, NodeId> {
        &self.redirected.tests
    }

    /// The functions that run handlers.
    pub fn dispatchers(&self) -> Vec<FuncId> {
        self.preemption.as_ref().map_or(Vec::new(), |it| dispatchers_of(&it.contexts))
    }

    /// The dispatchers from which a `longjmp` goes on in the interrupted code; `None` if no jump leaves
    /// a signal handler.
    pub fn dispatchers_left_by_jumps(&self) -> Option<Vec<FuncId>> {
        let preemption = self.preemption.as_ref().filter(|it| it.is_left_by_jump)?;
        Some(dispatchers_of(&preemption.contexts[..nesting::INNER]))
    }

    /// The local objects of the functions that may interrupt themselves, after [`Self::interleave`].
    /// Each activation needs its own.
    pub fn reentered_objects(&self, module: &Module) -> Vec<ObjectId> {
        match &self.preemption {
            Some(Preemption { nesting: Some(_), contexts, .. }) => {
                nesting::reentered_objects(module, &contexts[nesting::INNER])
            }
            _ => Vec::new(),
        }
    }
}

fn dispatchers_of(contexts: &[Context]) -> Vec<FuncId> {
    contexts.iter().filter_map(|context| Some(context.dispatcher.as_ref()?.func)).collect()
}

/// The described registers. A register gets a variable if it keeps its value, or if it is expected
/// to do so and the program reads it at its address.
fn registers(module: &mut Module, uses: &Uses, firmware: &Firmware, is_reset: bool) -> Registers {
    let is_new = |own: &&cfa::firmware::Register| {
        firmware.registers.iter().all(|it| it.address != own.address || it.kept == 0)
    };
    let own = Vec::from_iter(uses.written.iter().filter(is_new).cloned());
    let others =
        firmware.registers.iter().filter(|it| own.iter().all(|own| own.address != it.address));
    let described = Vec::from_iter(others.chain(&own).cloned());
    let loaded = module.graph.edges.iter().filter_map(|edge| match edge.op {
        Op::Load { addr, .. } => module.exprs.as_const(addr),
        _ => None,
    });
    let loaded = BTreeSet::from_iter(loaded);
    let has_state = |it: &&cfa::firmware::Register| {
        let first = i128::from(it.address);
        let is_loaded = loaded.range(first..first + i128::from(it.bytes)).next().is_some();
        it.kept != 0 || it.expected != 0 && (is_loaded || it.address == processor::AIRCR)
    };
    let mut tracked: Vec<_> = described
        .iter()
        .filter(has_state)
        .map(|it| Tracked::new(module, it.clone(), is_reset))
        .collect();
    let is_undescribed = |address: u64, bytes: u32| {
        let overlaps = |it: &cfa::firmware::Register| {
            it.address < address + u64::from(bytes) && address < it.address + u64::from(it.bytes)
        };
        !described.iter().any(overlaps)
            && !firmware.presumed_memory.iter().any(|range| range.contains(&address))
    };
    for (&address, &bytes) in &uses.written_peripherals {
        if loaded.contains(&address.into()) && is_undescribed(address, bytes) {
            tracked.push(Tracked::undescribed(module, address, bytes));
        }
    }
    // What the user says about the status takes the place of the data sheet.
    let two_wire = firmware.two_wire.filter(|ports| {
        loaded.contains(&ports.status.into())
            && described.iter().all(|it| it.address != ports.status)
    });
    let two_wire = two_wire.map(|ports| TwoWire::new(module, ports));
    let unmodelled = vec![
        Unmodelled {
            ranges: firmware.analog_results.clone(),
            what: "the range of an analog input; state it with --register",
        },
        Unmodelled {
            ranges: firmware.presumed_memory.clone(),
            what: "what is at an address that is not declared; add it with --device-memory",
        },
    ];
    Registers { bits: Vec::new(), tracked, described, two_wire, unmodelled }
}

/// Guesses SysTick's handler if none is known and the program enables only that interrupt: the only
/// maskable handler without an interrupt number gets SysTick's number. Returns the text of this
/// assumption, or `None` if nothing is guessed.
fn find_systick(interrupts: &mut Interrupts, uses: &Uses) -> Option<String> {
    let is_known = interrupts.handlers.iter().any(|(_, handler)| handler.irq == Some(Irq::SYSTICK));
    if is_known || !uses.starts_systick || uses.enables_devices {
        return None;
    }
    let handlers = interrupts.handlers.iter_mut().map(|(_, handler)| handler);
    let lacks_number =
        |it: &&mut Handler| it.irq.is_none() && !it.is_unmaskable && !it.origin.is_guess();
    let handler = handlers.filter(lacks_number).exactly_one().ok()?;
    handler.irq = Some(Irq::SYSTICK);
    Some(format!(
        "'{}' is the handler of SysTick, the only interrupt that the program enables",
        handler.name
    ))
}

/// The edge index of the first `longjmp` in the functions that are reachable from `roots`.
fn first_jump(
    module: &Module,
    jumps: Option<&Jumps>,
    roots: impl IntoIterator<Item = FuncId>,
) -> Option<usize> {
    let functions = CallGraph::of_module(module).reachable(roots);
    let mut edges = jumps?.edges.iter().map(|edge| edge.index());
    edges.find(|&at| functions.contains(&module.func_of(at)))
}

/// Where a refusal that concerns all handlers is reported.
fn place_of_handlers(module: &Module, interrupts: &Interrupts) -> cfa::Span {
    let first = interrupts.handlers.first().map_or(module.main, |(func, _)| *func);
    module.funcs[first.index()].span
}

/// Creates the mask variables. Returns `None` if the program has neither handlers nor a kernel, or
/// if its handlers are not supported, in which case an unsupported edge is added.
fn add_masks(
    module: &mut Module,
    annotations: &Annotations,
    known: (&Uses, &mut Registers),
    sites: &Sites,
    jumps: Option<&Jumps>,
    options: &Options,
) -> Option<Masks> {
    let interrupts @ Interrupts { handlers, signals, .. } = &annotations.interrupts;
    if handlers.is_empty() && signals.is_none() && !module.has_kernel {
        return None;
    }
    let place = place_of_handlers(module, interrupts);
    if options.loop_sites {
        refuse(module, "loop abstraction in a program with interrupt or signal handlers", place);
        return None;
    }
    if module.has_kernel && handlers.len() > crate::tasks::MAX_HANDLERS {
        refuse(module, "so many interrupt handlers beside tasks", place);
        return None;
    }
    // The processor would stay at the priority of the handler.
    if let Some(at) = first_jump(module, jumps, handlers.iter().map(|(func, _)| *func)) {
        let span = module.graph.edges[at].span;
        refuse(module, "'longjmp' in an interrupt handler", span);
        return None;
    }
    Some(Masks::new(
        module,
        interrupts,
        known,
        sites,
        jumps.map(|jumps| jumps.in_progress),
        &options.firmware,
    ))
}

fn add_handlers(
    module: &mut Module,
    annotations: &mut Annotations,
    masks: Masks,
    sites: &mut Sites,
    jumps: Option<&Jumps>,
    host: &mut dyn Host,
) -> Option<Preemption> {
    let Interrupts { handlers, signals, .. } = &annotations.interrupts;
    let (place, graph) =
        (place_of_handlers(module, &annotations.interrupts), CallGraph::of_module(module));
    let is_left_by_jump = first_jump(module, jumps, *signals).is_some();
    let mut is_reentrant = signals.is_some();
    if let Some(var) = masks.set_in_handlers(module) {
        let value = module.exprs.constant(masks::FLAG, 0);
        let entries = annotations
            .interrupts
            .unmasks_at_entry
            .iter()
            .filter_map(|it| module.funcs[it.index()].body);
        let unmasking = entries.map(|body| (body.entry, vec![Op::Assign { var, value }])).collect();
        Builder::at_nodes(module, unmasking);
        unmask_after_calls(module, handlers, Op::Assign { var, value });
        let in_handlers = graph.reachable(handlers.iter().map(|(func, _)| *func));
        is_reentrant |= masks::values_of(module, &in_handlers, var).contains(&value);
    }
    let levels = match masks.priorities.active {
        Some(_) => handlers.len(),
        None => BTreeSet::from_iter(handlers.iter().map(|(_, handler)| handler.urgency())).len(),
    };
    if !cfa::addresses::have_room(module, levels + if is_reentrant { nesting::INNER } else { 0 }) {
        refuse(module, "handlers whose local objects exceed the address space", place);
        return None;
    }
    let contexts = contexts::separate(module, annotations, sites, host, &masks, is_reentrant);
    let nesting = is_reentrant.then(|| Nesting::new(module, &contexts));
    Some(Preemption { masks, contexts, nesting, is_left_by_jump })
}

/// Lets each call of a handler by the program be followed by an operation that unmasks interrupts, as its `reti` does. It
/// is not known whether the function is compiled to end like that.
fn unmask_after_calls(module: &mut Module, handlers: &[(FuncId, Handler)], unmask: Op) {
    for at in 0..module.graph.edges.len() {
        if let Op::Call { callee, .. } = module.graph.edges[at].op
            && handlers.iter().any(|(func, _)| *func == callee)
        {
            Builder::after(module, at, |code| {
                let what = "whether the return from a handler that is called unmasks interrupts";
                let origin = cfa::HavocOrigin::Unmodelled { what: what.into() };
                let unmasks = code.havoc(origin, cfa::IntTy::INT);
                code.when(unmasks, |code| code.emit(unmask.clone()));
            });
        }
    }
}

fn about_devices(firmware: &Firmware) -> Option<String> {
    let ranges = firmware.device_memory.iter().filter(|it| !firmware.presumed_memory.contains(it));
    let ranges = ranges.map(|range| format!("{:#x}-{:#x}", range.start(), range.end())).join(", ");
    (!ranges.is_empty()).then(|| {
        format!(
            "device memory ({ranges}) holds no object, may be accessed anywhere, and yields any \
             value at each read, except as far as its registers are described"
        )
    })
}

fn about_handlers(
    module: &Module,
    interrupts: &Interrupts,
    masks: &Masks,
    firmware: &Firmware,
) -> Vec<String> {
    let mut assumptions = vec![format!(
        "accesses to what handlers share happen as written, from left to right, and are atomic up \
         to {} bits unless the compiler divides them",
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
    let nesting = if masks.priorities.active.is_some() {
        "they interrupt each other as the priorities in the registers permit"
    } else if masks.set_in_handlers(module).is_some() {
        "no handler is interrupted unless it unmasks interrupts"
    } else if handlers.iter().map(|handler| handler.urgency()).all_equal() {
        "no handler is interrupted"
    } else if handlers.iter().any(|handler| handler.is_unmaskable) {
        "one with nmi interrupts all without, and otherwise a handler is interrupted only by those \
         with a lower priority number"
    } else {
        "a handler is interrupted only by those with a lower priority number"
    };
    assumptions.push(format!(
        "the only interrupt handlers are {names}; each may run whenever it is not masked, \
         whether or not its device has a cause, and {nesting}"
    ));
    for MaskFunctions { mask, unmask, handlers } in
        firmware.critical_sections.iter().chain(&firmware.mask_functions)
    {
        let masked = match &handlers[..] {
            [] => "each handler without nmi, as far as its body does not show which,".into(),
            names => names.iter().map(|name| format!("'{name}'")).join(", "),
        };
        assumptions.push(format!("'{mask}' masks {masked} until '{unmask}'"));
    }
    assumptions
}
