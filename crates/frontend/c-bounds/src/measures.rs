// SPDX-License-Identifier: Apache-2.0
//! What a length, a stride or an end is made from.
//!
//! ```c
//! size_t rest = sizeof *link - offsetof(struct link, input);   // certainly the structure
//! if (count > sizeof *link) return;                            // `count` may be made from it
//! ```

use std::rc::Rc;

use c_sema::types::Type;
use c_syntax::ast::{Binary, Designator, Expr, ExprRef, Unary};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::derivation::{pointer_operand, without_casts};
use crate::holders::{Expression, Program, Site};
use crate::references::{References, site_of};
use crate::structures::{StructureId, Structures};

/// The most expressions that are inspected for one measure.
const MAX_VISITS: usize = 100;

/// A part of a measure.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Part<'a> {
    /// The `sizeof` of a structure or of an array of them, or an `offsetof` in it.
    Structure(StructureId),
    /// A sum of such a size and something else.
    Extended(StructureId),
    /// The `sizeof` of the member at an offset.
    Member(StructureId, u64),
    /// The distance from the named member to another place in its structure.
    Distance(StructureId, &'a str),
    /// An address in the named member of a structure, or else one that is computed from that of the structure.
    Address(StructureId, Option<&'a str>),
    /// The measure is this constant.
    Constant(u64),
    /// The measure is the sum of this constant and a number that varies.
    Prefix(u64),
    /// The measure is a multiple of this constant.
    Factor(u64),
    /// The length of a string.
    Text,
}

/// A part, and whether the measure is sure to be made from it. Otherwise the part is subtracted, is one of several
/// alternatives, or is only compared with the measure.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Ingredient<'a> {
    pub(crate) part: Part<'a>,
    pub(crate) is_certain: bool,
}

/// The ingredients of one expression.
pub(crate) type Measure<'a> = Rc<[Ingredient<'a>]>;

/// How a subexpression enters a measure.
#[derive(Clone, Copy)]
struct Context {
    is_certain: bool,
    /// Whether its constants tell anything. Those of distant definitions would too often fit a layout by chance.
    has_constants: bool,
    /// Whether it is all of the measure.
    is_whole: bool,
}

impl Context {
    const WHOLE: Self = Context { is_certain: true, has_constants: true, is_whole: true };
    const DISTANT: Self = Context { is_certain: false, has_constants: false, is_whole: false };

    fn part(self) -> Self {
        Context { is_whole: false, ..self }
    }

    fn uncertain(self) -> Self {
        Context { is_certain: false, ..self }
    }
}

/// The facts about a program from which its intentions are read.
pub(crate) struct Clues<'c, 'a> {
    pub(crate) program: &'c Program<'c, 'a>,
    pub(crate) structures: Structures<'a>,
    pub(crate) references: References<'a>,
    measures: std::cell::RefCell<FxHashMap<Expression, Measure<'a>>>,
}

impl<'c, 'a> Clues<'c, 'a> {
    /// Requires a program with a unit.
    pub(crate) fn of(program: &'c Program<'c, 'a>) -> Self {
        let (structures, references) = (Structures::new(program.units[0]), References::of(program));
        Clues { program, structures, references, measures: Default::default() }
    }

    /// What the number or pointer `at` is made from.
    pub(crate) fn measure(&self, at: Expression) -> Measure<'a> {
        let trace = || {
            let mut tracer =
                Tracer { clues: self, found: Vec::new(), sites: FxHashSet::default(), visits: 0 };
            tracer.visit(at, Context::WHOLE);
            tracer.found.into()
        };
        Rc::clone(self.measures.borrow_mut().entry(at).or_insert_with(trace))
    }
}

/// The search for the ingredients of one measure.
struct Tracer<'t, 'a> {
    clues: &'t Clues<'t, 'a>,
    found: Vec<Ingredient<'a>>,
    /// The sites whose definitions have been visited.
    sites: FxHashSet<Site<'a>>,
    visits: usize,
}

impl<'a> Tracer<'_, 'a> {
    fn add(&mut self, part: Option<Part<'a>>, context: Context) {
        self.found.extend(part.map(|part| Ingredient { part, is_certain: context.is_certain }));
    }

    fn visit(&mut self, (file, at): Expression, mut context: Context) {
        self.visits += 1;
        if self.visits > MAX_VISITS {
            return;
        }
        let (unit, structures) = (self.clues.program.units[file], &self.clues.structures);
        let (at, ty) = (unit.chosen(at), unit.type_of(at));
        let constant = |at| u64::try_from(unit.constant_value(at)?).ok().filter(|&it| it > 1);
        if ty.is_pointer_like() {
            self.add(
                self.address((file, at)).map(|(id, name)| Part::Address(id, name)),
                Context::DISTANT,
            );
            context = Context::DISTANT;
        } else if context.has_constants
            && let Some(value) = constant(at)
        {
            self.add(context.is_whole.then_some(Part::Constant(value)), context);
            context = Context { has_constants: false, ..context.part() };
        }
        let known = |at| constant(at).filter(|_| context.has_constants);
        match *unit.ast().expr(at) {
            Expr::SizeofValue(operand) => {
                self.add(self.sized((file, at)).map(Part::Structure), context);
                let place = structures.place(unit, operand);
                self.add(place.map(|it| Part::Member(it.outermost().0, it.outermost().1)), context);
            }
            Expr::SizeofType(_) => self.add(self.sized((file, at)).map(Part::Structure), context),
            Expr::Offsetof(_, ref path) => {
                self.add(self.sized((file, at)).map(Part::Structure), context);
                if let Some(Designator::Index(..)) = path.last() {
                    self.add(self.sized((file, at)).map(Part::Extended), context);
                }
            }
            // The traditional `offsetof` is `(size_t)&((type *)0)->member`.
            Expr::Cast(_, operand)
                if !ty.is_pointer_like()
                    && constant(at).is_some()
                    && let Some((id, _)) = self.address((file, operand)) =>
            {
                self.add(Some(Part::Structure(id)), context);
            }
            Expr::Cast(_, operand)
            | Expr::Update { target: operand, .. }
            | Expr::Assign(None, _, operand) => {
                self.visit((file, operand), context);
            }
            Expr::Binary(Binary::Add, left, right) => {
                let first = self.found.len();
                for operand in [left, right] {
                    self.add(known(operand).map(Part::Prefix), context);
                    self.visit((file, operand), context.part());
                }
                for index in first..self.found.len() {
                    let Ingredient { part, is_certain } = self.found[index];
                    if let Part::Structure(id) = part {
                        self.found.push(Ingredient { part: Part::Extended(id), is_certain });
                    }
                }
            }
            Expr::Binary(Binary::Sub, left, right) => {
                if let [Some((id, end)), Some((same, Some(start)))] =
                    [left, right].map(|it| self.address((file, it)))
                    && id == same
                    && end != Some(start)
                {
                    self.add(Some(Part::Distance(id, start)), context);
                }
                // What remains of a constant length, as in `SIZE - received`, is at most that length.
                self.add(
                    known(left).filter(|_| context.is_whole).map(Part::Constant),
                    context.uncertain(),
                );
                self.visit((file, left), context.part());
                self.visit((file, right), Context::DISTANT);
            }
            Expr::Binary(Binary::Mul, left, right) => {
                for operand in [left, right] {
                    self.add(known(operand).map(Part::Factor), context);
                    self.visit((file, operand), context.part());
                }
            }
            // A quotient by the size of a structure is a count.
            Expr::Binary(Binary::Div | Binary::Shr, left, right)
                if self.sized((file, right)).is_none() =>
            {
                self.visit((file, left), Context { has_constants: false, ..context.part() });
            }
            Expr::Binary(Binary::BitAnd, left, _) => self.visit((file, left), context.part()),
            Expr::Cond(condition, yes, no) => {
                for arm in [yes.unwrap_or(condition), no] {
                    self.visit(
                        (file, arm),
                        Context { has_constants: false, ..context.uncertain() },
                    );
                }
            }
            Expr::Call(callee, ref args) if self.clues.program.defined(file, callee).is_none() => {
                let is_text = |&arg: &ExprRef| is_string(&unit.type_of(arg).decayed());
                let measures_text = ty.integer().is_some() && args.first().is_some_and(is_text);
                self.add(measures_text.then_some(Part::Text), context);
            }
            Expr::Member { object, field, .. } => {
                self.visit_site(Site::Member(field), context);
                // Any item of the structure's initialiser may be that of the member.
                let initialiser = unit
                    .referent(object)
                    .and_then(|it| it.initialiser)
                    .map(|it| unit.ast().expr(it));
                if let Some(Expr::Init(items)) = initialiser {
                    for item in items
                        .iter()
                        .take(MAX_VISITS)
                        .filter(|it| unit.type_of(it.value).integer().is_some())
                    {
                        self.visit((file, item.value), Context::DISTANT);
                    }
                }
            }
            _ if let Some(site) = site_of(self.clues.program, (file, at)) => {
                self.visit_site(site, context)
            }
            _ => {}
        }
    }

    fn visit_site(&mut self, site: Site<'a>, context: Context) {
        let Clues { program, references, .. } = self.clues;
        if !self.sites.insert(site) {
            return;
        }
        if let Some(value) = references.only_value(program, site) {
            self.visit(value, context);
        } else {
            let is_near = context.is_certain && !matches!(site, Site::Member(_));
            for definition in references.definitions(site).iter().take(MAX_VISITS) {
                self.visit(
                    definition.value,
                    if is_near { context.uncertain() } else { Context::DISTANT },
                );
            }
        }
        for &limit in references.limits(site).iter().take(MAX_VISITS) {
            self.visit(limit, Context::DISTANT);
        }
    }

    /// The structure that the `sizeof` or `offsetof` expression `at` is about.
    fn sized(&self, (file, at): Expression) -> Option<StructureId> {
        let unit = self.clues.program.units[file];
        let ty = match *unit.ast().expr(at) {
            Expr::SizeofValue(operand) => unit.sized_type(operand),
            Expr::SizeofType(_) | Expr::Offsetof(..) => unit.written_type(at)?.ty.clone(),
            _ => return None,
        };
        self.clues.structures.of(ty.innermost_element())
    }

    /// The structure in or after which the pointer `at` evidently lies, with the member that it names.
    fn address(&self, (file, at): Expression) -> Option<(StructureId, Option<&'a str>)> {
        let (unit, structures) = (self.clues.program.units[file], &self.clues.structures);
        let (mut at, mut is_addressed) = (at, false);
        loop {
            at = without_casts(unit.ast(), at);
            let ty = unit.type_of(at);
            (at, is_addressed) = match *unit.ast().expr(at) {
                Expr::Member { .. } if is_addressed || matches!(ty, Type::Array(..)) => {
                    return structures.place(unit, at).map(|it| (it.outermost().0, Some(it.name)));
                }
                _ if let Some(id) =
                    if is_addressed { structures.of(&ty) } else { structures.pointed_to(&ty) }
                    && !matches!(unit.ast().expr(at), Expr::Unary(Unary::AddrOf, _)) =>
                {
                    return Some((id, None));
                }
                Expr::Unary(Unary::AddrOf, lvalue) => (lvalue, true),
                Expr::Index(left, right) if is_addressed => {
                    (pointer_operand(unit, left, right), false)
                }
                Expr::Binary(Binary::Add, left, right) => {
                    (pointer_operand(unit, left, right), false)
                }
                _ => return None,
            };
        }
    }
}

/// Whether `ty` is a pointer to characters of any signedness.
pub(crate) fn is_string(ty: &Type) -> bool {
    matches!(ty, Type::Pointer(target) if matches!(**target, Type::Int(it) if it.bits == 8))
}
