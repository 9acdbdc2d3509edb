// SPDX-License-Identifier: Apache-2.0
//! How far the program means to go from each expression that selects a member array or a row.
//!
//! ```c
//! memcpy(link->input, data, count);                                     // within the array
//! memset(link->input, 0, sizeof *link - offsetof(struct link, input));  // beyond it
//! memset(link->input, 0, 32);                                           // in doubt, if another member ends there
//! ```

use c_sema::UnitModel;
use c_sema::literals::string_of;
use c_sema::types::Type;
use c_syntax::ast::{Expr, ExprRef, Unary};
use cfa::FlexibleArrays;
use rustc_hash::FxHashMap;

use crate::assignments::Assignments;
use crate::blocks::{Block, Blocks};
use crate::derivation::{is_named_array, without_casts};
use crate::evidence::{Evidence, Layout, is_constant};
use crate::holders::{Expression, Program};
use crate::measures::Clues;
use crate::structures::{Place, Root};
use crate::uses::{Action, Use, Uses};

/// What it means if an access leaves an array but not its object. The order is that of increasing freedom.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Reach {
    /// It is a fault.
    Array,
    /// It may be meant, so its check stays open.
    Doubtful,
    /// It is meant.
    Beyond,
}

/// The reach of one expression of array type.
#[derive(Clone, Copy)]
pub(crate) struct Reaches {
    /// That of a subscript that is applied to the expression.
    pub(crate) subscript: Reach,
    /// That of the pointers that are derived from it.
    pub(crate) pointers: Reach,
    /// The size of the array in bytes.
    pub(crate) size: u64,
}

/// For each unit, the reaches of its member arrays and rows.
pub(crate) fn reaches<'a>(
    program: &Program<'_, 'a>,
    assignments: &Assignments<'a>,
) -> Vec<FxHashMap<ExprRef, Reaches>> {
    // Many programs have no such array, and need no cross references.
    let mut judge = None;
    let mut all = Vec::new();
    for (file, unit) in program.units.iter().enumerate() {
        let mut found = FxHashMap::default();
        for (index, (expr, _)) in (0..).zip(&unit.ast().exprs) {
            if matches!(expr, Expr::Member { .. } | Expr::Index(..))
                && let Type::Array(element, Some(length)) = unit.type_of(ExprRef(index))
            {
                let judge = judge.get_or_insert_with(|| {
                    let clues = Clues::of(program);
                    Judge { blocks: Blocks::of(&clues, assignments), clues }
                });
                let array =
                    Array { at: (file, ExprRef(index)), unit: *unit, element: &element, length };
                let reaches = if matches!(expr, Expr::Member { .. }) {
                    judge.member(&array)
                } else {
                    judge.row(&array)
                };
                found.extend(reaches.map(|it| (ExprRef(index), it)));
            }
        }
        all.push(found);
    }
    all
}

/// An expression of array type.
struct Array<'t, 'a> {
    at: Expression,
    unit: UnitModel<'a>,
    element: &'t Type,
    length: u64,
}

struct Judge<'j, 'a> {
    clues: Clues<'j, 'a>,
    blocks: Blocks,
}

impl<'a> Judge<'_, 'a> {
    fn layout<'l>(&'l self, array: &Array<'_, 'a>, place: Option<&'l Place<'a>>) -> Layout<'l, 'a> {
        let structures = &self.clues.structures;
        let size = structures.size_of(array.element).saturating_mul(array.length);
        Layout {
            structures,
            place,
            size,
            unit: structures.size_of(array.element.innermost_element()),
        }
    }

    fn member(&self, array: &Array<'_, 'a>) -> Option<Reaches> {
        let (unit, at) = (array.unit, array.at.1);
        let place = self.clues.structures.place(unit, at)?;
        let layout = self.layout(array, Some(&place));
        let (is_last, size) = (unit.is_last_member(at), layout.size);
        if unit.is_flexible(at, array.length) {
            return None;
        }
        let by_type = self.reach_by_type(array, &place);
        let uses = Uses::of(&self.clues, array.at);
        let mut subscript = by_type;
        if let Some(first) = uses.all.first()
            && layout.exceeds_subscript(first)
        {
            subscript = subscript.max(Reach::Doubtful);
        }
        let is_argument = is_argument_of_library(&uses);
        // A short array before other members often only marks where they start.
        let is_marker = array.length < 2 && !is_last;
        let has_neighbour = match place.root {
            Root::Variable => false,
            Root::Element { .. } => true,
            Root::Pointer => self.blocks.has(place.outermost().0, Block::HasNeighbour),
        };
        // The object bounds a last member well enough if nothing follows it.
        let is_free = is_last && !has_neighbour || !unit.enclosing_unions(at).is_empty();
        let pointers = if is_marker || size == 0 || is_free && !is_argument {
            Reach::Beyond
        } else {
            let is_customary = !is_argument
                && (is_last && !is_only_text(&uses)
                    || self.is_way_to_structure(array, &place, &uses));
            let by_form = if is_customary || self.is_start_of_message(&place, &uses) {
                Reach::Doubtful
            } else {
                Reach::Array
            };
            layout.reach(&self.clues, &uses).max(by_type).max(by_form)
        };
        Some(Reaches { subscript, pointers, size })
    }

    /// The reach that a member array has by its declaration, and by the blocks in which its structure lies.
    fn reach_by_type(&self, array: &Array<'_, 'a>, place: &Place<'a>) -> Reach {
        let (unit, at) = (array.unit, array.at.1);
        let level = unit.member_declaration(at).map(|it| unit.flexible_arrays(it));
        let (inner, outer) = (place.innermost().0, place.outermost().0);
        let members = self.clues.structures.members(inner);
        let next = self.clues.structures.with_next(place).map(|[_, next]| next);
        let has = |block| self.blocks.has(outer, block);
        let is_at_end = unit.is_last_member(at) && place.root == Root::Pointer;
        let ends_structure =
            members.last().is_some_and(|it| it.name.as_deref() == Some(place.name))
                && !self.clues.structures.is_union(inner);
        let is_embedded = place.levels.len() > 1 || place.root == Root::Pointer;
        if level != Some(FlexibleArrays::Unstated) {
            Reach::Array
        } else if array.length == 0
            || is_at_end && has(Block::Extended) && !has(Block::HasNeighbour)
        {
            Reach::Beyond
        } else if is_at_end
            && [Block::Extended, Block::Overlaid, Block::Untyped, Block::Continued]
                .into_iter()
                .any(has)
            || ends_structure
                && is_embedded
                && (array.length == 1 && place.root == Root::Pointer
                    || self.blocks.has(inner, Block::Continued))
            || array.length == 1
                && next.is_some_and(
                    |it| matches!(&it.ty, Type::Array(own, _) if **own == *array.element),
                )
        {
            Reach::Doubtful
        } else {
            Reach::Array
        }
    }

    /// Whether the pointer has a form in which programs customarily pass all that follows the member: its address,
    /// a converted first member (C17 6.7.2.1p15), or the first of many coordinates, bytes or registers.
    fn is_way_to_structure(
        &self,
        array: &Array<'_, 'a>,
        place: &Place<'a>,
        uses: &Uses<'a>,
    ) -> bool {
        let scalar = array.element.innermost_element();
        let is_first = place.outermost().1 == 0;
        let is_series = match *scalar {
            Type::Int(own) if own == array.unit.machine().plain_char() => false,
            Type::Int(own) if !own.signed && is_first => true,
            _ => scalar.is_float() || place.root == Root::Element { is_first: true },
        };
        uses.is_addressed
            || uses.is_converted && place.innermost().1 == 0
            || is_series && self.clues.structures.consists_of(place.outermost().0, scalar)
    }

    /// Whether the member is the first one of a header in front of a payload, and a call gets it with a length that varies.
    fn is_start_of_message(&self, place: &Place<'a>, uses: &Uses<'a>) -> bool {
        let (outer, offset) = place.outermost();
        let is_sent = |it: &Use<'a>| {
            matches!(it.action, Action::Bytes | Action::Call { .. })
                && it.lengths.iter().any(|it| !is_constant(it))
        };
        offset == 0
            && place.root == Root::Pointer
            && [Block::Extended, Block::Overlaid].into_iter().any(|it| self.blocks.has(outer, it))
            && uses.all.iter().any(is_sent)
    }

    /// The reaches of a row of an array with several dimensions. Programs customarily treat all rows as one array,
    /// but a string lies in one row.
    fn row(&self, array: &Array<'_, 'a>) -> Option<Reaches> {
        let (unit, at) = (array.unit, array.at.1);
        let Expr::Index(table, index) = *unit.ast().expr(at) else { return None };
        let (is_first, layout) = (unit.constant_value(index) == Some(0), self.layout(array, None));
        let parent = |at| self.clues.references.parent((array.at.0, at));
        let is_address = |at| matches!(unit.ast().expr(at), Expr::Unary(Unary::AddrOf, _));
        let is_subscripted = parent(at).is_some_and(|it| {
            matches!(unit.ast().expr(it), Expr::Index(..)) && !parent(it).is_some_and(is_address)
        });
        if is_subscripted && !is_first
            || matches!(array.element, Type::Array(..))
            || layout.size == 0
        {
            return None;
        }
        let uses = Uses::of(&self.clues, array.at);
        let near = || uses.all.iter().filter(|it| !it.is_distant);
        let may_span = |it: &&Use<'a>| is_first || it.action != Action::Text { is_written: true };
        let spans_rows = near().filter(may_span).any(|it| layout.evidence(it) != Evidence::None);
        let is_plain = *array.element == Type::Int(unit.machine().plain_char());
        let is_member = is_named_array(unit, table);
        let texts = Vec::from_iter(near().filter(|it| matches!(it.action, Action::Text { .. })));
        let pointers = if is_subscripted
            || unit.spelling_of(at).qualifiers().constant && !has_full_row(array, table)
        {
            Reach::Beyond
        } else if !texts.is_empty() {
            // The first row also stands for the table, as for a board that is printed at once.
            let fills_row = |it: &&Use<'a>| {
                it.action == Action::Text { is_written: true } && it.offsets.is_empty()
            };
            let is_table = is_first && !texts.iter().all(fills_row);
            if spans_rows || is_table { Reach::Doubtful } else { Reach::Array }
        } else if near().any(|it| matches!(it.action, Action::Call { is_like_copy: true, .. }))
            || !spans_rows && !is_first && !is_member && (is_plain || is_argument_of_library(&uses))
        {
            Reach::Doubtful
        } else {
            Reach::Beyond
        };
        let is_flat = is_first && uses.all.first().is_some_and(|it| layout.exceeds_subscript(it));
        Some(Reaches {
            subscript: if is_flat { Reach::Doubtful } else { Reach::Array },
            pointers,
            size: layout.size,
        })
    }
}

/// Whether the expression that selects the array is itself within an argument of the library.
fn is_argument_of_library(uses: &Uses<'_>) -> bool {
    matches!(uses.all[..], [Use { action: Action::Bytes | Action::Text { .. }, .. }])
}

/// Whether the pointer ends up as a string of the library, and in no other access.
fn is_only_text(uses: &Uses<'_>) -> bool {
    let is_text = |it: &Use<'_>| matches!(it.action, Action::Text { .. });
    uses.all.iter().any(is_text)
        && uses
            .all
            .iter()
            .all(|it| is_text(it) || matches!(it.action, Action::Call { .. } | Action::Step))
}

/// Whether a string in the initialiser of the variable `table` fills its `row`, and so has no terminator.
fn has_full_row(row: &Array<'_, '_>, table: ExprRef) -> bool {
    let (unit, ast) = (row.unit, row.unit.ast());
    let initialiser = unit.referent(without_casts(ast, table)).and_then(|it| it.initialiser);
    initialiser.into_iter().flat_map(|it| ast.expr(it).operands()).any(|item| {
        matches!(*ast.expr(item), Expr::Str(text) if string_of(text, unit.options()).is_some_and(|(units, _)| units.len() as u64 >= row.length))
    })
}
