// SPDX-License-Identifier: Apache-2.0
//! Accesses to device memory: a load becomes an input, and a store is dropped.
//!
//! Only a pointer without an object can point to a device, so one that has left its object is still
//! an error, wherever it lands. An access whose pointer may be such a number gets a test, and is
//! kept for the case that the test fails.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use cfa::{
    Architecture, BinOp, Builder, Check, ExprId, ExprKind, Fault, HavocOrigin, MARGIN, Module,
    NodeId, ObjectId, ObjectOp, Op, Operands, Options, Query, Span, VarId,
};
use cfa_analysis::memory::{Carrier, NeedsExternalsInMemory, Provenance, Survey, Tainted};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::devices::constants::Constants;
use crate::devices::direct_access::{self, Addresses, Given};
use crate::devices::dividers::divisor_sources;
use crate::devices::processor::{SYSTEM_CONTROL_SPACE, VTOR, Watch};
use crate::devices::registers::{Registers, lies_in};
use crate::devices::{
    absolute_pointers, device_pointers, is_device_constant, made_from_constants, root,
};
use crate::handlers::vectors::object_in;
use crate::host::select;
use crate::{Annotations, Host};

/// The addresses of SPL and SPH, the two bytes of an AVR's stack pointer.
const AVR_STACK_POINTER: RangeInclusive<i128> = 0x5d..=0x5e;

/// The result of redirecting accesses to device memory, as far as later transformations need it.
#[derive(Default)]
pub(crate) struct Redirected {
    /// For each access that is tested for device memory, by edge index, the node before that test.
    pub(crate) tests: FxHashMap<usize, NodeId>,
    /// The ranges of indices of added edges that each model one indivisible step of the hardware.
    /// Each path through a range ends with the last edge of the range.
    pub(crate) steps: Vec<RangeInclusive<usize>>,
    /// The calls through pointers that no device or input supplies. Only undefined behaviour lets them go to unknown code.
    pub(crate) calls_within_program: FxHashSet<Span>,
    /// The ghost flags that record which objects' addresses have been stored to a device, as for
    /// DMA.
    pub(crate) given_flags: BTreeSet<VarId>,
}

/// The information and state with which the code for accesses to device memory is emitted.
struct Devices<'a> {
    /// The device registers that the current access may reach.
    registers: &'a Registers,
    watch: &'a Watch,
    /// Whether `registers` leaves out the processor's own registers. An access to a processor
    /// register is then invalid.
    lacks_processor: bool,
    addresses: Addresses<'a>,
    constants: Constants,
    given: Given,
    /// The carriers of the survey whose values may flow into a divisor. The set is empty for a
    /// processor whose registers hold no clock dividers.
    divisors: Tainted,
    /// The vector tables.
    tables: Vec<ObjectId>,
    /// Whether the devices make no use of an address that is stored to them, unless it is stored to
    /// the stack pointer.
    lacks_dma: bool,
    /// Whether an SVD file gives the device memory. Such files leave registers out.
    is_described: bool,
    /// The ranges of presumed device memory whose accesses are reported, each with the location of
    /// the first access. All accesses form one check at that location.
    presumed: Vec<(RangeInclusive<u64>, Option<Span>)>,
}

impl Devices<'_> {
    /// Emits a non-fatal `UndeclaredMemory` guard for each range of presumed (not declared) device
    /// memory in which `address` may lie.
    fn report_presumed(&mut self, code: &mut Builder<'_>, address: ExprId) {
        for (range, first) in &mut self.presumed {
            let cond = lies_in(code, address, std::slice::from_ref(range));
            if code.module.exprs.as_truth(cond) != Some(false) {
                let (fault, span) = (Fault::UndeclaredMemory, *first.get_or_insert(code.span));
                let operands = Operands::None;
                code.emit(Check::Guard { fault, span, cond, operands, is_fatal: false }.into());
            }
        }
    }

    /// The condition under which an access to the device memory at `address` is modelled. If
    /// `lacks_processor` is set, the address must lie outside the processor's own registers;
    /// otherwise the condition is true.
    fn is_modelled(&self, module: &mut Module, address: ExprId) -> ExprId {
        if !self.lacks_processor {
            return module.exprs.truth_const(true);
        }
        module.exprs.outside(address, *SYSTEM_CONTROL_SPACE.start(), *SYSTEM_CONTROL_SPACE.end())
    }
}

/// Rewrites each access that may go to device memory so that the model of the `registers` handles
/// that case. Also changes the loads that need not yield what the program has stored, such as loads
/// from DMA buffers.
pub(crate) fn redirect(
    module: &mut Module,
    annotations: &Annotations,
    host: &mut dyn Host,
    registers: &Registers,
    watch: &Watch,
    options: &Options,
) -> Result<Redirected, NeedsExternalsInMemory> {
    let survey = host.survey(module)?;
    let is_checked = options.faults.contains(&Fault::InvalidPointer);
    let volatile = is_checked.then_some(&annotations.volatile);
    let (pointers, provenance) =
        (device_pointers(&survey.module, &annotations.converted, volatile), survey.provenance());
    let may_reach_device = |at: usize| {
        let pointer = pointer_of(&survey.module.graph.edges[at].op);
        pointer.is_some_and(|pointer| pointers.contains(&Carrier::Expr(pointer)))
    };
    let absolute = absolute_pointers(&survey.module, &annotations.converted);
    let calls_within_program = calls_within_program(&survey, &absolute, &pointers);
    let passed = host.software().escaping_pointers.into_iter();
    let passed = Vec::from_iter(passed.map(|(at, pointer)| (module.graph[at].span, pointer)));
    let addresses =
        Addresses::new(&survey.module, module, provenance, &passed, &annotations.volatile);
    let peripherals = (registers.outside(&SYSTEM_CONTROL_SPACE), watch.of_peripherals());
    let has_dividers = !module.device_memory.is_empty()
        && matches!(module.machine.architecture, Architecture::Arm | Architecture::RiscV);
    let mut devices = Devices {
        divisors: if has_dividers {
            divisor_sources(&survey.module, &addresses)
        } else {
            Tainted::default()
        },
        registers,
        watch,
        lacks_processor: false,
        addresses,
        constants: Constants::new(module),
        given: Given::new(&options.faults),
        tables: annotations.interrupts.tables.clone(),
        lacks_dma: options.firmware.lacks_dma,
        is_described: options.firmware.registers.iter().any(|it| it.name.is_some()),
        presumed: Vec::new(),
    };
    if options.faults.contains(&Fault::UndeclaredMemory) {
        devices
            .presumed
            .extend(options.firmware.presumed_memory.iter().map(|it| (it.clone(), None)));
    }
    let mut tests = FxHashMap::default();
    if !module.device_memory.is_empty() {
        // A store that may change a mask or a priority affects all other code. So it must have an address
        // that comes from one of those registers.
        let of_processor = made_from_constants(&survey.module, &SYSTEM_CONTROL_SPACE);
        let is_arm = module.machine.architecture == Architecture::Arm;
        for (at, surveyed) in select(&survey, module, host, may_reach_device, has_device) {
            let pointer = pointer_of(&survey.module.graph.edges[surveyed].op);
            devices.lacks_processor = is_checked
                && is_arm
                && !host.prechecked().contains(&module.func_of(at))
                && pointer.is_some_and(|it| !of_processor.contains(&Carrier::Expr(it)));
            (devices.registers, devices.watch) = match devices.lacks_processor {
                true => (&peripherals.0, &peripherals.1),
                false => (registers, watch),
            };
            tests.insert(at, module.graph.edges[at].src);
            crate::devices::note_access(module, at);
            redirect_access(
                module,
                at,
                &survey.module.graph.edges[surveyed].op,
                &mut devices,
                is_checked,
            );
        }
        doubt_absolute_addresses(module, &mut tests, &survey, &absolute, options);
    }
    let given_flags = devices.given.flags();
    let steps = std::mem::take(&mut devices.given.steps);
    let (given, objects) = (devices.given, &annotations.program_memory);
    let is_given = given.has_allocated || !given.objects().is_empty();
    if is_given || !objects.objects.is_empty() || !objects.loads.is_empty() {
        overwrite_loads(module, annotations, host, &given)?;
    }
    crate::devices::note_calling_models(module);
    Ok(Redirected { tests, steps, calls_within_program, given_flags })
}

/// The spans of the null guards whose pointer is neither in `absolute` (made from a constant
/// address) nor in `pointers` (possibly pointing to a device). An indirect call at such a span
/// stays within the program.
fn calls_within_program(
    survey: &Survey,
    absolute: &Tainted,
    pointers: &Tainted,
) -> FxHashSet<Span> {
    let (module, mut own, mut foreign) =
        (&survey.module, FxHashSet::default(), FxHashSet::default());
    for at in survey.edges() {
        if let Some(&ObjectOp::Check(Check::Guard {
            fault: Fault::NullDereference,
            span,
            cond,
            ..
        })) = module.graph.edges[at].op.as_object()
        {
            let mut vars = module.exprs.vars(cond).into_iter().map(Carrier::Var);
            if vars.any(|var| pointers.contains(&var) || absolute.contains(&var)) {
                foreign.insert(span);
            } else {
                own.insert(span);
            }
        }
    }
    &own - &foreign
}

/// Keeps counterexamples from relying on the absence of memory at a constant address outside device
/// memory, such as that of a flag which outlasts a reset; `named` has the pointers made from such
/// constants. Only the user can tell what is there. If `UndeclaredMemory` is checked, a load or a
/// store at such an address gets that non-fatal guard, so that proofs go on after the access.
fn doubt_absolute_addresses(
    module: &mut Module,
    tests: &mut FxHashMap<usize, NodeId>,
    survey: &Survey,
    named: &Tainted,
    options: &Options,
) {
    const WHAT: &str = "whether there is memory at an address; add it with --device-memory";
    let is_reported = options.faults.contains(&Fault::UndeclaredMemory);
    for at in survey.edges() {
        let Some(pointer) = pointer_of(&module.graph.edges[at].op) else { continue };
        let is_named = pointer_of(&survey.module.graph.edges[at].op)
            .is_some_and(|it| named.contains(&Carrier::Expr(it)));
        if is_named && !module.is_model(module.func_of(at)) {
            tests.entry(at).or_insert(module.graph.edges[at].src);
            let cfa::Edge { op, dst, span, .. } = module.graph.edges[at].clone();
            Builder::before(module, at, |code| {
                let has_object = code.query(Query::SameObject { other: pointer }, pointer);
                let (is_number, base) =
                    (code.module.exprs.not(has_object), root(code.module, pointer));
                let is_absolute = code.module.exprs.and(is_number, base);
                if !is_reported || !matches!(op, Op::Load { .. } | Op::Store { .. }) {
                    return code.doubt_if(is_absolute, WHAT);
                }
                code.when(is_absolute, |code| {
                    let (fault, cond) =
                        (Fault::UndeclaredMemory, code.module.exprs.truth_const(true));
                    let operands = Operands::None;
                    code.emit(Check::Guard { fault, span, cond, operands, is_fatal: false }.into());
                    code.doubt_if(cond, WHAT);
                    if let Op::Load { var, .. } = op {
                        code.emit(Op::Havoc {
                            var,
                            origin: HavocOrigin::Unmodelled { what: WHAT.into() },
                        });
                    }
                    code.flow_to(dst);
                    code.current = code.fresh();
                });
            });
        }
    }
}

/// The declared objects that a load may read, and whether it may read others.
fn sources(
    module: &Module,
    provenance: &Provenance,
    address: ExprId,
) -> (BTreeSet<ObjectId>, bool) {
    let pointer = provenance.value(module, address);
    let declared =
        BTreeSet::from_iter(pointer.objects().filter_map(|it| provenance.objects[it].declared));
    let has_others = declared.len() < pointer.objects().count();
    (declared, has_others)
}

/// Lets a load yield an arbitrary value if it reads an object whose address has been `given` to a
/// device, or reads the wrong address space of an AVR.
fn overwrite_loads(
    module: &mut Module,
    annotations: &Annotations,
    host: &mut dyn Host,
    given: &Given,
) -> Result<(), NeedsExternalsInMemory> {
    let survey = host.survey(module)?;
    let (provenance, flash, written) =
        (survey.provenance(), &annotations.program_memory, given.objects());
    let affected = |op: &Op| {
        let &Op::Load { var, addr, .. } = op else { return None };
        let (objects, has_others) = sources(&survey.module, provenance, addr);
        let is_misplaced = objects.iter().any(|&object| !flash.can_read(var, object))
            || flash.loads.contains(&var) && (has_others || objects.is_empty());
        let is_allocated = has_others && given.has_allocated;
        (is_misplaced || is_allocated || !objects.is_disjoint(&written)).then_some((
            objects,
            is_misplaced,
            is_allocated,
        ))
    };
    let is_affected = |at: usize| affected(&survey.module.graph.edges[at].op).is_some();
    let reads_special = |code: &mut Builder<'_>, pointers: &[ExprId]| {
        let has_any = given.has_allocated;
        let mut is_special = code.module.exprs.truth_const(has_any);
        for &object in written.iter().chain(&flash.objects).filter(|_| !has_any) {
            let is_its = direct_access::may_point_to(code, pointers[1], object);
            is_special = code.module.exprs.or(is_special, is_its);
        }
        is_special
    };
    for (at, surveyed) in select(&survey, module, host, is_affected, reads_special) {
        let Op::Load { var, addr, .. } = module.graph.edges[at].op else { continue };
        crate::devices::note_access(module, at);
        let (objects, is_misplaced, is_allocated) =
            affected(&survey.module.graph.edges[surveyed].op).expect("it is selected");
        if flash.loads.contains(&var)
            && provenance.value(&survey.module, addr).objects().next().is_none()
        {
            // All of the program memory can be read by number, and so can the signature and the fuses.
            let what = "the contents of program memory at a number".into();
            module.graph.edges[at].op = Op::Havoc { var, origin: HavocOrigin::Unmodelled { what } };
            continue;
        }
        // What a function of the library has been checked for at its call need not hold any more.
        host.prechecked().remove(&module.func_of(at));
        // The address may depend on the variable that is loaded.
        let mut tests = Vec::new();
        Builder::before(module, at, |code| {
            let special =
                objects.iter().filter(|it| written.contains(it) || flash.objects.contains(it));
            tests.extend(
                special.map(|&object| (object, direct_access::may_point_to(code, addr, object))),
            );
        });
        Builder::after(module, at, |code| {
            let mut is_in_flash = code.module.exprs.truth_const(false);
            let mut sources = Vec::new();
            for (object, is_its) in tests {
                match flash.objects.contains(&object) {
                    true if flash.loads.contains(&var) && !flash.can_read(var, object) => {}
                    true => is_in_flash = code.module.exprs.or(is_in_flash, is_its),
                    false => sources.push((Some(object), is_its)),
                }
            }
            if is_allocated {
                sources.push((None, code.module.exprs.truth_const(true)));
            }
            given.overwrite(code, var, &sources);
            if is_misplaced {
                let is_wrong = if flash.loads.contains(&var) {
                    code.module.exprs.not(is_in_flash)
                } else {
                    is_in_flash
                };
                let what = "a read that confuses program memory with data memory".into();
                code.when(is_wrong, |code| {
                    code.emit(Op::Havoc { var, origin: HavocOrigin::Unmodelled { what } })
                });
            }
        });
    }
    Ok(())
}

/// A condition that holds if at least one of `pointers` points into device memory.
fn has_device(code: &mut Builder<'_>, pointers: &[ExprId]) -> ExprId {
    let (bytes, mut any) = (code.module.word(1), code.module.exprs.truth_const(false));
    for &pointer in pointers {
        let is_device = code.query(Query::IsDevice { bytes }, pointer);
        any = code.module.exprs.or(any, is_device);
    }
    any
}

fn pointer_of(op: &Op) -> Option<ExprId> {
    match (op, op.as_object()) {
        (&Op::Load { addr: pointer, .. } | &Op::Store { addr: pointer, .. }, _)
        | (_, Some(&ObjectOp::Check(Check::Access { pointer, .. }))) => Some(pointer),
        _ => None,
    }
}

/// Rewrites the access on the edge `at` so that the device model handles an address in device
/// memory. `surveyed` is the same access in the survey, and `is_checked` says whether invalid
/// pointers are checked.
fn redirect_access(
    module: &mut Module,
    at: usize,
    surveyed: &Op,
    devices: &mut Devices<'_>,
    is_checked: bool,
) {
    let cfa::Edge { op, dst, span, .. } = module.graph.edges[at].clone();
    let address = pointer_of(&op).expect("only accesses are selected");
    let bytes = match op {
        Op::Load { var, .. } => module.word((module.vars[var.index()].ty.bits / 8).into()),
        Op::Store { value, .. } => module.word((module.exprs.ty(value).bits / 8).into()),
        _ => op.operands()[1],
    };
    let root = root(module, address);
    // A small constant that is added to a variable is rather an offset than an address.
    let is_number = module.exprs.as_const(address).is_some()
        || is_device_constant(module, root) && !may_be_offset(module, address, root);
    if is_number {
        let is_device = module.is_device_range(address, bytes);
        let is_modelled = devices.is_modelled(module, address);
        let is_device = module.exprs.and(is_device, is_modelled);
        let is_always = module.exprs.as_truth(is_device);
        if is_always == Some(false) {
            return Builder::before(module, at, |code| doubt_description(code, address, devices));
        }
        if is_checked || is_always.is_some() {
            return Builder::replace(module, at, |code| {
                if is_always.is_none() {
                    let (cond, base) = (code.module.exprs.not(is_device), code.module.word(0));
                    code.when(cond, |code| doubt_description(code, address, devices));
                    let operands = Operands::Access { address, base, bytes };
                    let fault = Fault::InvalidPointer;
                    code.emit(
                        Check::Guard { fault, span, cond, operands, is_fatal: fault.is_fatal() }
                            .into(),
                    );
                }
                access_device(code, &op, surveyed, devices);
            });
        }
    }
    Builder::before(module, at, |code| {
        let var = code.temporary(code.module.machine.size_type());
        code.module.vars[var.index()].ghost = true;
        let query = Query::IsDevice { bytes };
        code.emit(ObjectOp::Query { var, pointer: address, query }.into());
        let (is_device, otherwise) = (code.module.read(var), code.fresh());
        code.branch(is_device, otherwise);
        let is_modelled = devices.is_modelled(code.module, address);
        let is_modelled = code.hidden(is_modelled);
        code.branch(is_modelled, otherwise);
        // A member of the structure at a null pointer may have the address of a register.
        if root != address && has_low_devices(code.module) {
            code.branch(root, otherwise);
        }
        access_device(code, &op, surveyed, devices);
        code.flow_to(dst);
        code.current = otherwise;
        doubt_description(code, address, devices);
    });
}

/// Keeps counterexamples from relying on the absence of a register that the SVD file may have left
/// out. The emitted code is for an `address` outside device memory, and applies if the address
/// belongs to no object and is not near null. Does nothing without an SVD file.
fn doubt_description(code: &mut Builder<'_>, address: ExprId, devices: &Devices<'_>) {
    if devices.is_described {
        let has_object = code.query(Query::SameObject { other: address }, address);
        let (margin, exprs) = (code.module.word(MARGIN), &mut code.module.exprs);
        let (is_number, is_high) =
            (exprs.not(has_object), exprs.cmp(cfa::CmpOp::Le, margin, address));
        let is_undescribed = exprs.and(is_number, is_high);
        code.doubt_if(
            is_undescribed,
            "whether a register exists that the SVD file lacks; add it with --device-memory",
        );
    }
}

/// Whether device memory begins so low that offsets from a null pointer reach it.
fn has_low_devices(module: &Module) -> bool {
    module.device_memory.iter().any(|range| i128::from(*range.start()) < MARGIN)
}

/// Whether `address`, the sum of the constant `root` and a variable part, may be a pointer to an
/// object.
fn may_be_offset(module: &Module, address: ExprId, root: ExprId) -> bool {
    let is_scaled = |id| matches!(module.exprs.get(id).kind, ExprKind::Binary(BinOp::Mul, ..));
    let is_small = module.exprs.as_const(root).is_some_and(|value| value < MARGIN);
    is_small && !module.exprs.operands(address).any(is_scaled)
}

/// Emits the code that models the access `op` for the case that its address lies in device memory.
/// `surveyed` is the same access in the survey.
fn access_device(code: &mut Builder<'_>, op: &Op, surveyed: &Op, devices: &mut Devices<'_>) {
    devices.report_presumed(code, pointer_of(op).expect("it is an access"));
    match *op {
        Op::Load { var, addr, .. } => {
            let is_divider =
                surveyed.written().is_some_and(|it| devices.divisors.contains(&Carrier::Var(it)));
            devices.registers.load(code, var, addr, is_divider);
        }
        Op::Store { addr, value, .. } => {
            let known = if let Op::Store { value, .. } = *surveyed { value } else { value };
            // The processor only reads its vector table.
            let is_for_code = code.module.exprs.as_const(addr) == Some(VTOR.into());
            let is_table = is_for_code
                && object_in(code.module, value).is_some_and(|it| devices.tables.contains(&it));
            let is_stack_pointer =
                code.module.exprs.as_const(addr).is_some_and(|it| AVR_STACK_POINTER.contains(&it));
            if !is_table && (!devices.lacks_dma || is_stack_pointer) {
                devices.given.give(code, &devices.addresses, [value, known], is_for_code);
            }
            devices.watch.store(code, &devices.constants, addr, value);
            devices.registers.store(code, addr, value);
        }
        _ => {}
    }
}
