// SPDX-License-Identifier: Apache-2.0
//! What the core tells the facts, and what it asks them.

use cfa::objects::Check;
use cfa::{AllocKind, CmpOp, EdgeId, ExprId, Fault, FuncId, Op, VarId};
use cfa_analysis::Damage;
use cpa_core::domain::{Env, Level};
use mem_invariants::threads::ActorId;
use mem_invariants::{Footprint, Heap};
use mem_numbers::form::Form;
use mem_numbers::generalisation::Purpose;
use mem_numbers::numbers::Infeasible;
use mem_values::flags::{Changes, FieldId, FlagVector, Flags};
use mem_values::hull::Values;
use mem_values::targets::{Class, Place, TargetSet};
use module_interp::{Concrete, Instance, Mismatch};
use numeric::Interval;
use rustc_hash::FxHasher;

use crate::cells::{Block, Location, ModelSummary, Places};
use crate::facts::StateFacts;
use crate::fields::Write;
use crate::join::{Join, Joined, Side};
use crate::membership::Membership;
use crate::state::{Cell, Frame, Object, ObjectIndex, Pending, State, Value};
use crate::units::Import;

/// Whether any execution of a state goes on.
pub(crate) type Outcome = Result<(), Infeasible>;

/// How a state gets a private object.
#[derive(Clone, Copy)]
pub(crate) enum Birth {
    /// The current edge allocates it.
    Allocated(AllocKind),
    /// It is a new part of another object.
    Carved,
    /// It has been on the heap before, and only a fact has described it.
    Unfolded,
}

/// What a write puts into its bytes.
#[derive(Clone, Copy)]
pub(crate) enum Written {
    Scalar(Value),
    Zeros,
    /// Any bytes, of which the last one is zero.
    Text,
    Anything,
    /// The lifetime of the object begins or ends.
    Nothing,
}

/// A store, fill or copy.
pub(crate) struct Overwrite<'a> {
    pub(crate) block: Block,
    /// They include the block.
    pub(crate) places: &'a Places,
    pub(crate) written: Written,
}

impl Overwrite<'_> {
    /// The location and the value, if this is a store.
    pub(crate) fn as_store(&self) -> Option<(Location, Value)> {
        let Written::Scalar(value) = self.written else { return None };
        let Block { object, offset, .. } = self.block;
        Some((Location { object, offset, bytes: value.bytes() }, value))
    }
}

/// Pointers in `holder` that a fact describes in place of cells. The fields under them are stale.
#[derive(Clone, Copy)]
pub(crate) struct Folded {
    pub(crate) holder: ObjectIndex,
    /// The offset of the pointer, if there is exactly one and its offset is constant.
    pub(crate) member: Option<i128>,
    /// An object of the state to which they certainly lead.
    pub(crate) hole: Option<ObjectIndex>,
}

/// What a fact returns. The first answer other than `NONE` counts, and no later fact is asked.
trait Answer {
    const NONE: Self;

    fn is_given(&self) -> bool;
}

impl Answer for () {
    const NONE: Self = ();

    fn is_given(&self) -> bool {
        false
    }
}

impl Answer for bool {
    const NONE: Self = false;

    fn is_given(&self) -> bool {
        *self
    }
}

impl<T> Answer for Option<T> {
    const NONE: Self = None;

    fn is_given(&self) -> bool {
        self.is_some()
    }
}

impl<E> Answer for Result<(), E> {
    const NONE: Self = Ok(());

    fn is_given(&self) -> bool {
        self.is_err()
    }
}

/// Declares [`Fact`], and implements it for a pair of facts. The operations after `nested:` get a
/// further parameter, `proceed`, which takes the parameters before the semicolon.
macro_rules! declare_fact {
    (
        $($(#[$doc:meta])* fn $name:ident($($arg:ident: $ty:ty),* $(,)?) $(-> $answer:ty)?;)*
        nested:
        $($(#[$about:meta])* fn $around:ident($($on:ident: $on_ty:ty),*; $($by:ident: $by_ty:ty),*);)*
    ) => {
        /// One kind of knowledge that observes the core. It must follow each event that can falsify
        /// what it knows. By default it ignores an event, and has no [`Answer`] to a question.
        ///
        /// A fact may move some executions of a state into further `cases`. The later facts do not
        /// see the same event in those.
        #[allow(unused_variables)]
        pub(crate) trait Fact {
            $(
                $(#[$doc])*
                #[inline(always)]
                fn $name($($arg: $ty),*) $(-> $answer)? {
                    Answer::NONE
                }
            )*
            $(
                $(#[$about])*
                /// `proceed` does that, and must be called.
                #[inline(always)]
                fn $around($($on: $on_ty,)* $($by: $by_ty,)* proceed: impl FnOnce($($on_ty),*)) {
                    proceed($($on),*);
                }
            )*
        }

        impl Fact for () {}

        impl<A: Fact, B: Fact> Fact for (A, B) {
            $(
                #[inline(always)]
                fn $name($($arg: $ty),*) $(-> $answer)? {
                    match A::$name($($arg),*) {
                        answer if answer.is_given() => answer,
                        _ => B::$name($($arg),*),
                    }
                }
            )*
            $(
                #[inline(always)]
                fn $around($($on: $on_ty,)* $($by: $by_ty,)* proceed: impl FnOnce($($on_ty),*)) {
                    A::$around($($on,)* $($by,)* |$($on),*| B::$around($($on,)* $($by,)* proceed));
                }
            )*
        }
    };
}

declare_fact! {
    // The pass.

    /// Whether the fact raises an alarm wherever `fault`, which the core ignores, may occur.
    fn decides(heap: &Heap, fault: Fault) -> bool;
    /// Whether the fact allows for all that threads do to each other.
    fn analyses_threads() -> bool;
    /// Whether the program is worth a pass with `Detail::Shapes`.
    fn wants_shapes(heap: &Heap) -> bool;

    // Edges.

    /// The program starts in `state`.
    fn on_start(state: &mut State, heap: &mut Heap);
    /// The cases that replace `state` before `op`. A fact that answers may take the state.
    fn cases_before(state: &mut State, heap: &mut Heap, op: &Op) -> Option<Vec<State>>;
    /// The same for a copy that is no edge. `blocks` are its source and its destination.
    fn cases_before_copy(
        state: &mut State,
        heap: &mut Heap,
        blocks: &[Block],
    ) -> Option<Vec<State>>;
    /// Performs `check` in place of the core.
    fn check(
        state: &mut State,
        heap: &mut Heap,
        check: Check,
        env: &mut Env<'_>,
    ) -> Option<Outcome>;
    /// Performs the store of the current edge in place of the core.
    fn store(
        state: &mut State,
        heap: &mut Heap,
        location: Location,
        value: Value,
        cases: &mut Vec<State>,
    ) -> Option<Outcome>;
    /// The current edge has loaded `value`.
    fn after_load(
        state: &mut State,
        heap: &mut Heap,
        location: Location,
        value: Value,
        cases: &mut Vec<State>,
    ) -> Outcome;
    /// The current edge has assigned or stored a value, within the active `calls`.
    fn after_assignment(state: &mut State, heap: &mut Heap, calls: &[EdgeId]);
    /// A step that has used memory is complete, so other threads may run.
    fn after_step(state: &mut State, heap: &mut Heap);
    /// Whether the load or store of the current edge is atomic.
    fn is_atomic_access(state: &State, heap: &Heap) -> bool;
    /// The state has become the first one of a new thread.
    fn on_new_thread(state: &mut State, heap: &Heap);

    // Scalars.

    /// Visits the values that the fact holds, which the core may replace by equal ones.
    fn visit_values(facts: &mut StateFacts, visit: &mut impl FnMut(&mut Value));
    /// Removes variables that are not `live`, in place of the core. Returns whether it has.
    fn forget_dead(state: &mut State, heap: &Heap, live: &[VarId]) -> bool;
    /// Whether the comparison of `values` is certainly false. `left` is its first operand.
    fn refutes(state: &State, heap: &Heap, op: CmpOp, left: ExprId, values: [Value; 2]) -> bool;
    /// The state is about to assume that `difference` is not 0.
    fn before_disequality(state: &State, heap: &mut Heap, difference: &Form);
    /// The address of `object`, as a pointer.
    fn address_of(state: &mut State, heap: &mut Heap, object: ObjectIndex) -> Option<Value>;
    /// `pointer` rounded down to a multiple of `alignment`, which exceeds that of its object.
    fn aligned_part(
        state: &mut State,
        heap: &mut Heap,
        pointer: Value,
        alignment: i128,
    ) -> Option<Value>;

    // Objects.

    /// The state has got a new private `object`.
    fn on_birth(state: &mut State, heap: &mut Heap, object: ObjectIndex, birth: Birth);
    /// The contents of the declared object `class` are about to become indeterminate.
    fn before_declaration(state: &mut State, heap: &mut Heap, class: Class);
    /// The pending contents of `object` are about to reach the fields of `class`.
    fn before_settling(state: &mut State, heap: &mut Heap, object: ObjectIndex, class: Class);
    /// An object has been settled, and is about to cease to be private.
    fn before_publication(state: &mut State, heap: &mut Heap, object: ObjectIndex);
    /// The anchor `other`, which lay `distance` bytes after `kept`, has been replaced by it.
    fn on_unification(state: &mut State, kept: ObjectIndex, other: ObjectIndex, distance: &Form);
    /// What the program does may depend on the bounds of `object`, or on the bytes beyond them.
    fn on_use_of_bounds(state: &State, heap: &mut Heap, object: ObjectIndex);
    /// An access to `block` may leave its object.
    fn on_excess(state: &mut State, heap: &mut Heap, block: Block);
    /// The contents of `object` have ceased to exist.
    fn on_discard(state: &mut State, heap: &mut Heap, object: ObjectIndex);
    /// The lifetime of an object of `class` may end.
    fn on_release(state: &mut State, heap: &mut Heap, class: Class);
    /// The lifetime of the only object of `class` has ended.
    fn on_last_release(state: &mut State, heap: &mut Heap, class: Class);
    /// `object` has been freed, closed or folded, so that its anchor may be dropped.
    fn on_disposal(state: &mut State, object: ObjectIndex);
    /// The state has lost track of a live object with one of the `targets`.
    fn on_loss(state: &mut State, heap: &mut Heap, targets: TargetSet);
    /// Whether the data of the fact may mention `object`.
    fn mentions(state: &State, object: ObjectIndex) -> bool;
    /// Whether another object may have the same address as `object`.
    fn may_share_address(state: &State, heap: &Heap, object: ObjectIndex) -> bool;
    /// Whether the objects of two anchors certainly differ.
    fn are_distinct(heap: &Heap, one: &Object, other: &Object) -> bool;

    // Accesses.

    /// An access through a pointer to `object` is about to be checked.
    fn before_check(state: &mut State, heap: &mut Heap, object: ObjectIndex) -> Outcome;
    /// A function of the library is about to access a block at `pointer`.
    fn before_block(state: &mut State, heap: &mut Heap, pointer: &Value);
    /// The program reads, writes or releases `object`.
    fn on_object_access(state: &State, heap: &mut Heap, object: ObjectIndex);
    /// The program reads or writes `block` through a pointer.
    fn on_block_access(state: &State, heap: &mut Heap, block: Block);
    /// The valid `location` is about to be loaded or stored.
    fn before_access(
        state: &mut State,
        heap: &mut Heap,
        location: Location,
        is_store: bool,
    ) -> Outcome;
    /// `block` is about to be read from its fields, which must then describe it.
    fn before_fetch(state: &mut State, heap: &mut Heap, block: Block);
    /// Narrows the `values` that `field` gives to `location`, if that lies at `place`.
    fn narrow_field(
        state: &State,
        heap: &mut Heap,
        location: Location,
        place: Place,
        field: FieldId,
        values: &mut Values,
    );
    /// Narrows the `values` that all fields together give to `location`.
    fn narrow(state: &State, heap: &mut Heap, location: Location, values: &mut Values);
    /// A condition has narrowed the number in `cell`.
    fn on_cell_tested(state: &mut State, heap: &mut Heap, cell: &Cell) -> Outcome;
    /// A load or a condition may have shown that `cell` is not zero.
    fn on_cell_known(state: &mut State, heap: &mut Heap, cell: &Cell) -> Outcome;
    /// A store, fill or copy begins. The overwritten cells still exist.
    fn before_write(state: &mut State, heap: &mut Heap, write: &Overwrite<'_>);
    /// Any bytes of `object` may have been written, with the `effect` that a status describes.
    fn on_disturbance(state: &mut State, object: ObjectIndex, effect: Flags);
    /// A test has shown that the anchor of `object` points into no object.
    fn on_null(state: &mut State, object: ObjectIndex);
    /// An access without a known target has had the effect `footprint`.
    fn on_wild_write(state: &mut State, heap: &mut Heap, footprint: &Footprint);
    /// Code that is not analysed is about to run.
    fn before_unknown_code(state: &mut State, heap: &mut Heap);
    /// Code with the effects `damage` has run, and has set no flags.
    fn on_damage(state: &mut State, heap: &Heap, damage: Damage);

    // Cells.

    /// Whether `cell` should stay in the cache, and be passed across calls.
    fn pins(state: &State, heap: &Heap, cell: &Cell) -> bool;
    /// Whether `cell` should stay dirty, and is matched by the fact in a join.
    fn is_element(state: &State, heap: &Heap, cell: &Cell) -> bool;
    /// Whether a store to `location` should be committed at once.
    fn commits_at_once(state: &State, heap: &Heap, location: Location) -> bool;
    /// Whether the dirty `cell` should be committed before a join.
    fn commits_before_join(state: &mut State, heap: &mut Heap, cell: &Cell) -> bool;
    /// Whether the dirty `cell` should be committed if a join matches it with a clean one.
    fn commits_if_mixed(state: &State, heap: &mut Heap, cell: &Cell) -> bool;
    /// `cell` is about to become dirty.
    fn before_dirtying(state: &mut State, heap: &mut Heap, cell: &Cell);
    /// `cell` is about to be committed to `places`, as `values`.
    fn before_commit(
        state: &mut State,
        heap: &mut Heap,
        cell: &Cell,
        places: &Places,
        values: &Values,
    );
    /// That commit is complete.
    fn after_commit(
        state: &mut State,
        heap: &mut Heap,
        cell: &Cell,
        places: &Places,
        values: &Values,
    );

    // Fields.

    /// `field` receives `values`, for whatever reason.
    fn on_update(state: &mut State, heap: &mut Heap, field: FieldId, values: &Values, how: Write);
    /// An element of `field` has received the value of `cell`.
    fn on_field_commit(state: &mut State, heap: &mut Heap, field: FieldId, cell: &Cell);
    /// `field` has received `values` in another way, in an object with these `pending` contents.
    /// So have the fields that `is_alike` accepts.
    fn on_field_write(
        state: &mut State,
        heap: &mut Heap,
        field: FieldId,
        values: &Values,
        pending: Option<Pending>,
        is_alike: &dyn Fn(FieldId) -> bool,
    );
    /// A copy brings `values` to `field`. If they are moved, `source` is the field that they leave.
    fn on_field_copy(heap: &mut Heap, field: FieldId, values: &Values, source: Option<FieldId>);
    /// Other code has set the flags `written`.
    fn on_flags(state: &mut State, heap: &mut Heap, written: &FlagVector);
    /// Moves what the fact knows into the flags, where other units see it.
    fn promote(state: &mut State, heap: &mut Heap);

    // Questions about the contents of memory.

    /// The distance from the anchor to a zero byte within `object`, as far as it is at hand.
    fn terminator(object: &Object) -> Option<Form>;
    /// The same for a zero byte at or after `offset`. If its position is not known, it gets a new symbol.
    fn find_terminator(
        state: &mut State,
        heap: &mut Heap,
        object: ObjectIndex,
        offset: &Form,
    ) -> Option<Form>;
    /// Whether there is such a byte, by the state or by the fields. Its position gets no symbol.
    fn is_terminated(state: &mut State, heap: &mut Heap, object: ObjectIndex, offset: &Form) -> bool;
    /// The same, as far as it is at hand.
    fn is_known_terminated(state: &State, object: ObjectIndex, offset: &Form) -> bool;
    /// Whether `object` has a null pointer that does not end before the offset `end`.
    fn ends_within_vector(state: &State, heap: &Heap, object: ObjectIndex, end: &Form) -> bool;
    /// The invariants show that the pointer at `offset` in `object` is terminated.
    fn assume_terminated(state: &mut State, object: ObjectIndex, offset: Form);
    /// `object` is known to have a zero byte at `end`, which may be the first one from the anchor on.
    fn assume_terminator(heap: &Heap, object: &mut Object, end: Form, is_first: bool);
    /// A copy has written a zero byte at `end`.
    fn on_copied_terminator(state: &mut State, heap: &mut Heap, object: ObjectIndex, end: Form);
    /// Reads the characters before the terminator at `pointer`, if that is certainly valid.
    fn read_string(state: &mut State, heap: &mut Heap, pointer: Value) -> Option<Block>;
    /// Whether all variables of the expression `id` are initialised.
    fn is_initialised(
        state: &mut State,
        heap: &mut Heap,
        id: ExprId,
    ) -> Option<Result<bool, Infeasible>>;
    /// Whether all of `block` is initialised, whatever its cells and fields say.
    fn is_written(state: &State, block: &Block) -> bool;
    /// Whether all of `block` is initialised, by any means.
    fn is_block_initialised(state: &mut State, heap: &mut Heap, block: Block) -> bool;
    /// The end of the last initialised part of `object` that starts at or before `offset`.
    fn end_of_written(state: &State, object: ObjectIndex, offset: Form) -> Option<Form>;
    /// `block` has been filled with bytes that are all initialised, or may not be.
    fn on_fill(state: &mut State, heap: &mut Heap, block: Block, is_initialised: bool);
    /// Prepares the commit of `cell` to `place`, and returns the values of its tag.
    fn tags_at_commit(
        state: &mut State,
        heap: &mut Heap,
        cell: &Cell,
        place: Place,
    ) -> Option<Interval>;
    /// The values of the tag of the new `object`, if it is of `class`.
    fn pending_tags(
        state: &State,
        heap: &mut Heap,
        object: ObjectIndex,
        class: Class,
        pending: Pending,
    ) -> Option<Interval>;

    // Questions about who points to an object.

    /// Whether no owning field points to `object`.
    fn is_unowned(object: &Object) -> bool;
    /// Tries to make `object` unowned. Returns whether it is.
    fn acquire(state: &mut State, heap: &mut Heap, object: ObjectIndex) -> bool;
    /// Whether `object` certainly differs from all other unowned objects.
    fn is_accounted_for(state: &State, heap: &mut Heap, object: ObjectIndex) -> bool;
    /// Whether a callee, whose arguments are in the last frame, cannot reach `object`.
    fn is_out_of_reach(state: &State, heap: &mut Heap, object: ObjectIndex) -> bool;
    /// Treats the store of `value` to `places` as a move, and returns where it moves from. That
    /// cell survives the store. `old` is the index of the overwritten cell.
    fn move_pointer(
        state: &mut State,
        heap: &mut Heap,
        value: &Value,
        old: Option<usize>,
        places: &Places,
    ) -> Option<Location>;
    /// Whether `is_wanted` accepts some pointers that only the fact describes.
    fn has_folded(state: &State, is_wanted: &mut impl FnMut(Folded) -> bool) -> bool;
    /// Whether such pointers may overlap `location`.
    fn hides(state: &State, heap: &Heap, location: Location) -> bool;
    /// The targets of some such pointers that may not be null, in a holder that `is_wanted` accepts.
    fn folded_targets(state: &State, is_wanted: &dyn Fn(ObjectIndex) -> bool) -> Option<TargetSet>;

    // Joins. The data of the result starts as its default.

    /// Hashes what a join at `level` should not mix.
    fn partition(state: &State, heap: &Heap, level: Level, hasher: &mut FxHasher);
    /// The same for the exit states of a unit.
    fn exit_key(state: &State, heap: &Heap) -> Option<u64>;
    /// Abstracts a state at the head of a loop.
    fn abstract_at_loop(state: &mut State, heap: &mut Heap);
    /// Makes explicit in one operand what the join can then keep of the other.
    fn before_join(heap: &mut Heap, first: &mut State, second: &mut State, purpose: Purpose);
    /// Joins the values that the fact holds.
    fn join_values(join: &mut Join<'_>);
    /// Whether the result needs this declared object of both operands, even without a pointer.
    fn keeps_declared(join: &Join<'_>, objects: [ObjectIndex; 2]) -> bool;
    /// Computes the data of the `result` that stands for `pair`.
    fn join_object(join: &mut Join<'_>, pair: &[Side; 2], result: &mut Object);
    /// The `values` of the operands have become the pointer `result`.
    fn join_pointer(join: &mut Join<'_>, values: [Option<&Value>; 2], result: &Value);
    /// Joins those contents of the result's `object` that may lead to further objects.
    fn join_contents(join: &mut Join<'_>, object: ObjectIndex);
    /// Joins all other forms, once the objects are known.
    fn join_forms(join: &mut Join<'_>, frames: &[Frame]);
    /// Adds forms that may well be at most 0, given the `values` of the result.
    fn guess_thresholds(
        join: &Join<'_>,
        values: &(impl Iterator<Item = Value> + Clone),
        thresholds: &mut Vec<Form>,
    );
    /// Adds the array indices that the data of the result mentions.
    fn list_indices(join: &Join<'_>, indices: &mut Vec<Form>);

    // Calls.

    /// The state has entered `func`, within the active `calls`.
    fn after_enter(
        state: &mut State,
        heap: &mut Heap,
        func: FuncId,
        calls: &[EdgeId],
        cases: &mut Vec<State>,
    ) -> Outcome;
    /// The state has left `func`, which has returned `result`.
    fn after_leave(
        state: &mut State,
        heap: &mut Heap,
        func: FuncId,
        result: Option<Value>,
    ) -> Outcome;
    /// What may replace the library model `name`.
    fn summary_of(name: &str) -> Option<ModelSummary>;
    /// The actor by which the calls from `state` are told apart.
    fn calling_actor(state: &State, heap: &mut Heap) -> Option<ActorId>;
    /// A unit of `func` is about to be called. Its arguments are no longer private.
    fn before_call(state: &mut State, heap: &mut Heap, func: FuncId);
    /// Completes the `entry` state of that unit, which has copies of the objects of `state`, and
    /// the `changes` of flags that it sees.
    fn export(state: &State, heap: &mut Heap, entry: &mut State, changes: &mut Changes);
    /// `func` runs, as a unit with the state `entry`, or without being analysed.
    fn on_call(state: &mut State, heap: &Heap, func: FuncId, entry: Option<&State>);
    /// `state` becomes an exit state of its unit.
    fn on_exit(state: &mut State);
    /// Takes over what an exit state says about the arguments and the declared objects.
    fn import_arguments(import: &mut Import<'_>) -> Outcome;
    /// Translates the forms of an `object` that the caller gets from the exit state.
    fn import_object(import: &mut Import<'_>, object: &mut Object);
    /// Takes over all else that the exit state of `func` says. Its inequalities follow.
    fn import_rest(import: &mut Import<'_>, func: FuncId);
    /// The caller has got those inequalities too.
    fn after_import(import: &mut Import<'_>);

    // The self-check.

    /// Tests the data of the fact against an execution.
    fn admits(test: &Membership<'_>) -> Result<(), Mismatch>;
    /// Tests `field` of an object, or of the global variables.
    fn admits_field(
        test: &Membership<'_>,
        instance: Option<Instance>,
        field: FieldId,
    ) -> Result<(), Mismatch>;
    /// Tests the `value` of the element of `field` at `offset`.
    fn admits_element(
        test: &Membership<'_>,
        instance: Instance,
        field: FieldId,
        offset: i64,
        value: Concrete,
    ) -> Result<(), Mismatch>;
    /// Tests that exactly these objects may be the `folded` ones.
    fn admits_folded(test: &Membership<'_>, folded: &[Instance]) -> Result<(), Mismatch>;

    nested:

    /// The bytes of `write` change, which have no cells any more. A store replaces the value `old`.
    fn around_write(
        state: &mut State, heap: &mut Heap;
        write: &Overwrite<'_>, old: Option<Value>
    );
    /// The block `from` is copied to `to`.
    fn around_copy(
        state: &mut State, heap: &mut Heap;
        to: Block, from: Block, may_be_uninitialised: bool
    );
    /// The operands of a join commit what its result cannot represent.
    fn around_commits(joined: &mut Joined<'_, '_>, heap: &mut Heap;);
}
