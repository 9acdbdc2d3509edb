// SPDX-License-Identifier: Apache-2.0
//! The events and questions that several facts share.

use cfa::{AllocKind, Check, EdgeId, Fault, FuncId, Op};
use cfa_analysis::Damage;
use cpa_core::domain::{Env, Level};
use mem_invariants::{Footprint, Heap};
use mem_numbers::{Form, Infeasible, Purpose};
use mem_values::{Changes, Class, FieldId, FlagVector, Flags, Place, Values};
use module_interp::Mismatch;
use rustc_hash::FxHasher;

use crate::cells::{Block, Location, Places};
use crate::fields::Write;
use crate::join::{Join, Joined, Side};
use crate::membership::Membership;
use crate::state::{Cell, Frame, Object, ObjectIndex, State, Value};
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

/// A stage in the life of an object, or of the objects of a class.
///
/// A handler is `#[inline(always)]`, so that each sender keeps only the code for its own variant.
#[derive(Clone, Copy)]
pub(crate) enum Lifetime {
    /// The state has got a new private object.
    Birth(ObjectIndex, Birth),
    /// The contents of the declared object are about to become indeterminate.
    Declaration(Class),
    /// The pending contents of the object are about to reach the fields of the class.
    Settling(ObjectIndex, Class),
    /// The object has been settled, and is about to cease to be private.
    Publication(ObjectIndex),
    /// The lifetime of an object of the class may end.
    Release(Class),
    /// The lifetime of the only object of the class has ended.
    LastRelease(Class),
    /// The contents of the object have ceased to exist.
    Discard(ObjectIndex),
    /// The object has been freed, closed or folded, so that its anchor may be dropped.
    Disposal(ObjectIndex),
}

/// A change of memory that is known only by a summary. Its handlers are inlined, like those of
/// [`Lifetime`].
#[derive(Clone, Copy)]
pub(crate) enum SideEffect<'a> {
    /// An access without a known target has had this effect. Its flags follow as a further event.
    WildWrite(&'a Footprint),
    /// Other code has set these flags.
    Flags(&'a FlagVector),
    /// Code with these effects has run, and has set no flags.
    Damage(Damage),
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

    // Edges.

    /// The cases that replace `state` before `op`. A fact that answers may take the state.
    fn cases_before(state: &mut State, heap: &mut Heap, op: &Op) -> Option<Vec<State>>;
    /// Performs `check` in place of the core.
    fn check(
        state: &mut State,
        heap: &mut Heap,
        check: Check,
        env: &mut Env<'_>,
    ) -> Option<Outcome>;
    /// The current edge has loaded `value`.
    fn after_load(
        state: &mut State,
        heap: &mut Heap,
        location: Location,
        value: Value,
        cases: &mut Vec<State>,
    ) -> Outcome;
    /// The state has become the first one of a new thread.
    fn on_new_thread(state: &mut State, heap: &Heap);

    // Objects.

    /// An object or a class reaches a stage of its life.
    fn on_lifetime(state: &mut State, heap: &mut Heap, event: Lifetime);
    /// The anchor `other`, which lay `distance` bytes after `kept`, has been replaced by it.
    fn on_unification(state: &mut State, kept: ObjectIndex, other: ObjectIndex, distance: &Form);
    /// Whether the data of the fact may mention `object`.
    fn mentions(state: &State, object: ObjectIndex) -> bool;

    // Accesses.

    /// An access through a pointer to `object` is about to be checked.
    fn before_check(state: &mut State, heap: &mut Heap, object: ObjectIndex) -> Outcome;
    /// Narrows the `values` that `field` gives to `location`, if that lies at `place`.
    fn narrow_field(
        state: &State,
        heap: &mut Heap,
        location: Location,
        place: Place,
        field: FieldId,
        values: &mut Values,
    );
    /// A load or a condition may have shown that `cell` is not zero.
    fn on_cell_known(state: &mut State, heap: &mut Heap, cell: &Cell) -> Outcome;
    /// A store, fill or copy begins. The overwritten cells still exist.
    fn before_write(state: &mut State, heap: &mut Heap, write: &Overwrite<'_>);
    /// Any bytes of `object` may have been written, with the `effect` that a status describes.
    fn on_disturbance(state: &mut State, object: ObjectIndex, effect: Flags);
    /// Memory has changed without passing `before_write`.
    fn on_side_effect(state: &mut State, heap: &mut Heap, effect: SideEffect<'_>);

    // Commits.

    /// Whether the dirty `cell` should be committed before a join.
    fn commits_before_join(state: &mut State, heap: &mut Heap, cell: &Cell) -> bool;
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
    /// `field` receives `values`, for whatever reason.
    fn on_update(state: &mut State, heap: &mut Heap, field: FieldId, values: &Values, how: Write);
    /// Moves what the fact knows into the flags, where other units see it.
    fn promote(state: &mut State, heap: &mut Heap);

    // Joins. The data of the result starts as its default.

    /// Hashes what a join at `level` should not mix.
    fn partition(state: &State, heap: &Heap, level: Level, hasher: &mut FxHasher);
    /// Makes explicit in one operand what the join can then keep of the other.
    fn before_join(heap: &mut Heap, first: &mut State, second: &mut State, purpose: Purpose);
    /// Whether the result needs this declared object of both operands, even without a pointer.
    fn keeps_declared(join: &Join<'_>, objects: [ObjectIndex; 2]) -> bool;
    /// Computes the data of the `result` that stands for `pair`.
    fn join_object(join: &mut Join<'_>, pair: &[Side; 2], result: &mut Object);
    /// Joins the forms that belong to no object, once the objects are known.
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
    /// Completes the `entry` state of a called unit, which has copies of the objects of `state`, and
    /// the `changes` of flags that it sees.
    fn export(state: &State, heap: &mut Heap, entry: &mut State, changes: &mut Changes);
    /// `func` runs, as a unit with the state `entry`, or without being analysed.
    fn on_call(state: &mut State, heap: &Heap, func: FuncId, entry: Option<&State>);
    /// Takes over what an exit state says about the arguments and the declared objects.
    fn import_arguments(import: &mut Import<'_>) -> Outcome;
    /// Takes over all else that the exit state of `func` says. Its inequalities follow.
    fn import_rest(import: &mut Import<'_>, func: FuncId);

    // The self-check.

    /// Tests the data of the fact against an execution.
    fn admits(test: &Membership<'_>) -> Result<(), Mismatch>;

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
