// SPDX-License-Identifier: Apache-2.0
//! The objects whose addresses a device is given, as for DMA.
//!
//! ```c
//! DMA->DESTINATION = (uint32_t)frame;   // from here on, each read of `frame` is an input
//! ```
//!
//! So are the reads of the objects whose addresses are stored in `frame`, as in a descriptor. Where it is not certain that
//! an object is given, as after a part of its address, its reads are not modelled. A function that is given is not supported.
//!
//! Data that is only suspected to have bytes of an address gives nothing. Its store gets a check, which only an
//! analysis of the exposed objects can prove.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::once;

use cfa::firmware::External;
use cfa::{
    Builder, Check, ExprId, Fault, HavocOrigin, IntTy, Module, ObjectId, Op, Operands, Query,
    Scope, VarId,
};

pub(crate) use crate::devices::addresses::Addresses;
use crate::devices::addresses::{Found, Objects};

/// The maximum number of objects with which an address that is stored to a device is compared in
/// the emitted code.
const MAX_CANDIDATES: usize = 16;

/// The text that tells the user what is assumed about direct memory access by devices.
pub(crate) const ASSUMPTION: &str = "a device writes only to objects of whose addresses it is given something, and may do so at any time";

/// What a device may do to an abstract object whose address it is given.
enum Target {
    Writable(ObjectId),
    Allocated,
    /// A function, or a constant that is not `volatile`.
    ReadOnly,
}

fn target(module: &Module, addresses: &Addresses<'_>, object: usize) -> Target {
    match addresses.provenance.objects[object].declared {
        None => Target::Allocated,
        Some(_) if addresses.functions.contains(object) => Target::ReadOnly,
        Some(id) if module.objects[id.index()].constant && !addresses.volatile.contains(object) => {
            Target::ReadOnly
        }
        Some(id) => Target::Writable(id),
    }
}

/// The ghost flags that record which objects' addresses have been given to a device, as for DMA.
#[derive(Default)]
pub(crate) struct Given {
    /// For each object, the variable that is 1 once its address has certainly been given to a
    /// device.
    certain: BTreeMap<ObjectId, VarId>,
    /// The variable that is 1 once the address of one of the `doubtful` objects may have been given
    /// to a device.
    doubt: Option<VarId>,
    doubtful: BTreeSet<ObjectId>,
    /// Whether allocated objects are among the objects whose addresses may have been given to a
    /// device.
    pub(crate) has_allocated: bool,
    /// The range of edge indices of each piece of emitted code that sets several flags. Such code
    /// models a single store, so no handler may interrupt the code.
    pub(crate) steps: Vec<std::ops::RangeInclusive<usize>>,
    /// Whether [`Fault::UncheckedOutput`] is selected. Otherwise each address that stored data is
    /// suspected to contain counts as given to the device in part.
    reports_suspects: bool,
    /// The first store with a guard for [`Fault::UncheckedOutput`]. All such stores form one check
    /// at this location, since the same fact proves them.
    first_suspect: Option<cfa::Span>,
}

impl Given {
    /// The state for a program that has given no address to a device yet, and is checked for
    /// `faults`.
    pub(crate) fn new(faults: &cfa::Faults) -> Self {
        Self { reports_suspects: faults.contains(&Fault::UncheckedOutput), ..Self::default() }
    }

    /// The declared objects whose addresses may be given to a device.
    pub(crate) fn objects(&self) -> BTreeSet<ObjectId> {
        self.certain.keys().chain(&self.doubtful).copied().collect()
    }

    /// All ghost variables that record whether an address has certainly or possibly been given to a
    /// device.
    pub(crate) fn flags(&self) -> BTreeSet<VarId> {
        self.certain.values().copied().chain(self.doubt).collect()
    }

    /// Emits code that flags the objects which a device can reach through a `value` that is stored
    /// to the device. Giving a device the address of code is unsupported. `known` is the same value
    /// in the module of `addresses`, and `is_for_code` says that the register takes the address of
    /// a table of functions.
    pub(crate) fn give(
        &mut self,
        code: &mut Builder<'_>,
        addresses: &Addresses<'_>,
        [value, known]: [ExprId; 2],
        is_for_code: bool,
    ) {
        let mut origins = addresses.of(known);
        if code.module.exprs.ty(value).bits < code.module.machine.pointer_bits {
            origins = origins.as_parts();
        }
        if self.reports_suspects && !is_for_code {
            origins.suspect_code_among_data(&addresses.functions);
        }
        let within = addresses.suspects_within(&(&origins.all() | &origins.suspects));
        origins.suspects.union_with(&within);
        if !self.reports_suspects {
            origins.parts.union_with(&origins.suspects);
        } else if !origins.suspects.is_clear() {
            let (fault, cond) = (Fault::UncheckedOutput, code.module.exprs.truth_const(true));
            let (span, operands) =
                (*self.first_suspect.get_or_insert(code.span), Operands::Value(value));
            code.emit(Check::Guard { fault, span, cond, operands, is_fatal: false }.into());
        }
        if !origins.parts.is_disjoint(&addresses.functions) {
            code.refuse("a part of the address of code that is given to a device");
        }
        self.in_one_step(code, |this, code| {
            let found = addresses.closure(Vec::from_iter(origins.parts.ones()).into_iter());
            this.set_flags(code, addresses, &Found { certain: Objects::new(), ..found });
        });
        let whole = origins.whole();
        if whole.is_clear() {
            return;
        }
        // Most values are plain numbers, and get past all tests by this one.
        let other = code.module.exprs.cast(value, code.module.machine.size_type());
        let has_object = code.query(Query::SameObject { other }, other);
        code.when(has_object, |code| {
            self.in_one_step(code, |this, code| {
                this.give_whole(code, addresses, value, &whole, is_for_code)
            });
        });
    }

    /// Emits code that no handler interrupts.
    fn in_one_step(
        &mut self,
        code: &mut Builder<'_>,
        build: impl FnOnce(&mut Self, &mut Builder<'_>),
    ) {
        let first = code.module.graph.edges.len();
        build(self, code);
        if code.module.graph.edges.len() > first + 1 {
            code.emit(Op::Skip);
            self.steps.push(first..=code.module.graph.edges.len() - 1);
        }
    }

    /// Emits the code for giving a device a `value` that is a whole address in one of the
    /// `objects`.
    fn give_whole(
        &mut self,
        code: &mut Builder<'_>,
        addresses: &Addresses<'_>,
        value: ExprId,
        objects: &Objects,
        is_for_code: bool,
    ) {
        let (mut candidates, mut vague) = (Vec::new(), Vec::new());
        for object in objects.ones() {
            let is_code = |it| addresses.functions.contains(it);
            let has_code = is_code(object)
                || is_for_code && addresses.closure(once(object)).possible.ones().any(is_code);
            match addresses.provenance.objects[object].declared {
                Some(id) if has_code => {
                    let is_it = may_point_to(code, value, id);
                    code.when(is_it, |code| {
                        code.refuse("the address of code that is given to a device")
                    });
                }
                Some(id) if can_name(code, id) => candidates.push((object, id)),
                _ => vague.push(object),
            }
        }
        if candidates.len() > MAX_CANDIDATES {
            vague.extend(candidates.drain(..).map(|(object, _)| object));
        }
        for (object, id) in candidates {
            let is_it = code.points_to(value, id);
            code.when(is_it, |code| {
                self.set_flags(code, addresses, &addresses.closure(once(object)))
            });
        }
        let found = Found { certain: Objects::new(), ..addresses.closure(vague.into_iter()) };
        self.set_flags(code, addresses, &found);
    }

    /// Emits the code that flags the `found` objects as given to a device, each either certainly or
    /// possibly.
    fn set_flags(&mut self, code: &mut Builder<'_>, addresses: &Addresses<'_>, found: &Found) {
        let mut flags = BTreeSet::new();
        for object in found.possible.ones() {
            match target(code.module, addresses, object) {
                Target::ReadOnly => continue,
                Target::Writable(id) if found.certain.contains(object) => {
                    let name = format!("(given {})", code.module.objects[id.index()].name);
                    flags.insert(
                        *self.certain.entry(id).or_insert_with(|| new_flag(code.module, &name)),
                    );
                    continue;
                }
                Target::Writable(id) => _ = self.doubtful.insert(id),
                Target::Allocated => self.has_allocated = true,
            }
            flags.insert(
                *self.doubt.get_or_insert_with(|| new_flag(code.module, "(perhaps given)")),
            );
        }
        let value = code.module.exprs.constant(IntTy::INT, 1);
        flags.into_iter().for_each(|var| code.emit(Op::Assign { var, value }));
    }

    /// Emits code after a load that replaces `var` by an arbitrary value if the loaded object has
    /// been given to a device, which may have written the object. `sources` has the declared
    /// objects that the load may have read, and `None` for the allocated ones, each with the result
    /// of [`may_point_to`].
    pub(crate) fn overwrite(
        &self,
        code: &mut Builder<'_>,
        var: VarId,
        sources: &[(Option<ObjectId>, ExprId)],
    ) {
        // A device that writes a pointer follows a protocol.
        let loaded = code.module.read(var);
        let is_pointer = code.module.pointers.contains(&loaded);
        let never = code.module.exprs.truth_const(false);
        let (mut is_input, mut is_unmodelled, mut is_doubtful) = (never, never, never);
        for &(object, is_its) in sources {
            if object.is_none_or(|it| self.doubtful.contains(&it)) {
                is_doubtful = code.module.exprs.or(is_doubtful, is_its);
            }
            let Some((object, &flag)) = object.and_then(|it| self.certain.get_key_value(&it))
            else {
                continue;
            };
            let case = if is_pointer || !can_name(code, *object) {
                &mut is_unmodelled
            } else {
                &mut is_input
            };
            let flag = code.module.read(flag);
            let is_given = code.module.exprs.and(is_its, flag);
            *case = code.module.exprs.or(*case, is_given);
        }
        if let Some(flag) = self.doubt.map(|it| code.module.read(it)) {
            let is_given = code.module.exprs.and(is_doubtful, flag);
            is_unmodelled = code.module.exprs.or(is_unmodelled, is_given);
        }
        let what = "what a device may write to memory, as by DMA".into();
        let input = HavocOrigin::External(External::DirectAccess);
        for (cond, origin) in [(is_unmodelled, HavocOrigin::Unmodelled { what }), (is_input, input)]
        {
            code.when(cond, |code| code.emit(Op::Havoc { var, origin }));
        }
    }
}

/// Whether the current function can compare a pointer with an object. The locals of other functions have no address in it.
fn can_name(code: &Builder<'_>, object: ObjectId) -> bool {
    let own = Scope::Local(code.module.graph.func(code.current));
    [Scope::Global, own].contains(&code.module.objects[object.index()].scope)
}

/// A condition that holds if `pointer` points into the declared `object`. The condition is exact
/// unless the object is a local of another function.
pub(crate) fn may_point_to(code: &mut Builder<'_>, pointer: ExprId, object: ObjectId) -> ExprId {
    if can_name(code, object) {
        code.points_to(pointer, object)
    } else {
        code.module.exprs.truth_const(true)
    }
}

/// Adds a global ghost variable of type `int` that is set to 0 at start-up.
fn new_flag(module: &mut Module, name: &str) -> VarId {
    let (var, value) =
        (module.ghost(name, IntTy::INT, Scope::Global), module.exprs.constant(IntTy::INT, 0));
    Builder::at_startup(module, vec![Op::Assign { var, value }]);
    var
}
