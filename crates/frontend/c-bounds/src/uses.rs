// SPDX-License-Identifier: Apache-2.0
//! Follows the address of an array to its uses, and finds the lengths, strides and ends that go with each.
//!
//! The search goes through variables, into the functions of the user, and from a result to its callers. It only
//! gathers evidence, so it may give up.

use c_sema::UnitModel;
use c_sema::types::Type;
use c_syntax::ast::{Binary, Expr, ExprRef, Unary};
use rustc_hash::FxHashSet;

use crate::derivation::{pointer_operand, without_casts};
use crate::holders::{Expression, Site, untyped_pointer};
use crate::measures::{Clues, Ingredient, Measure, Part, is_string};
use crate::references::site_of;

/// The most expressions that are followed for one array.
const MAX_READERS: usize = 64;

/// The most values beside a stored pointer that are taken for its length or stride.
const MAX_COMPANIONS: usize = 16;

/// What is done with a pointer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Action {
    /// An element is read or written.
    Access,
    /// The pointer is advanced or compared, or another one is computed from it.
    Step,
    /// The library takes it as plain memory.
    Bytes,
    /// The library takes it as a string.
    Text { is_written: bool },
    /// A function of the user gets it.
    Call {
        /// Whether the parameter is a plain `char *` through which the function may write.
        may_write_text: bool,
        /// Whether the call has another string and no number, as a copy of a string does.
        is_like_copy: bool,
    },
    /// It is stored in memory, or the search loses it.
    Escape,
}

/// One use of a pointer.
pub(crate) struct Use<'a> {
    pub(crate) action: Action,
    /// What is added to the pointer on the way.
    pub(crate) offsets: Vec<Measure<'a>>,
    /// The other arguments of a call, the limits of the loops around an access, or the size of a step.
    pub(crate) lengths: Vec<Measure<'a>>,
    /// The call, if the use is an argument.
    pub(crate) call: Option<Expression>,
    /// The position of the user's call through whose parameter the pointer has come, among all uses.
    pub(crate) within: Option<usize>,
    /// Whether the pointer has come through memory or a result, and so may well be another one.
    pub(crate) is_distant: bool,
}

/// The uses of one array. The first is in the expression that selects it.
pub(crate) struct Uses<'a> {
    pub(crate) all: Vec<Use<'a>>,
    /// Whether the selection is the operand of `&`.
    pub(crate) is_addressed: bool,
    /// Whether it is converted to a pointer of another type, and `?:` does not choose between it and another array.
    pub(crate) is_converted: bool,
}

/// An expression that has the pointer, and how it got there.
#[derive(Clone, Copy)]
struct Reader {
    at: Expression,
    within: Option<usize>,
    is_distant: bool,
}

struct Search<'s, 'a> {
    clues: &'s Clues<'s, 'a>,
    uses: Uses<'a>,
    waiting: Vec<Reader>,
    sites: FxHashSet<Site<'a>>,
    /// What the current expression adds to the pointer.
    offsets: Vec<ExprRef>,
    /// Whether a conversion of the current expression counts for [`Uses::is_converted`].
    notes_conversions: bool,
}

impl<'a> Uses<'a> {
    pub(crate) fn of(clues: &Clues<'_, 'a>, array: Expression) -> Self {
        let uses = Uses { all: Vec::new(), is_addressed: false, is_converted: false };
        let waiting = vec![Reader { at: array, within: None, is_distant: false }];
        let mut search = Search {
            clues,
            uses,
            waiting,
            sites: FxHashSet::default(),
            offsets: Vec::new(),
            notes_conversions: true,
        };
        let mut followed = 0;
        while let Some(&reader) = search.waiting.get(followed) {
            if followed == MAX_READERS {
                search.add(reader, Action::Escape, Vec::new(), None);
                break;
            }
            search.follow(reader);
            search.offsets.clear();
            search.notes_conversions = false;
            followed += 1;
        }
        search.uses
    }
}

impl<'a> Search<'_, 'a> {
    fn add(
        &mut self,
        reader: Reader,
        action: Action,
        lengths: Vec<Measure<'a>>,
        call: Option<Expression>,
    ) {
        let Reader { at: (file, _), within, is_distant } = reader;
        let offsets = self.measures(file, self.offsets.iter().copied());
        self.uses.all.push(Use { action, offsets, lengths, call, within, is_distant });
    }

    fn measures(&self, file: usize, all: impl Iterator<Item = ExprRef>) -> Vec<Measure<'a>> {
        all.map(|at| self.clues.measure((file, at))).collect()
    }

    /// Climbs from the expression of `reader` to the one that consumes the pointer.
    fn follow(&mut self, reader: Reader) {
        let ((file, mut at), Clues { program, references, .. }) = (reader.at, self.clues);
        let unit = program.units[file];
        while let Some(parent) = references.parent((file, at)) {
            let (ty, other) =
                (unit.type_of(parent), |left, right| if left == at { right } else { left });
            let is_addressed = || {
                references
                    .parent((file, parent))
                    .is_some_and(|it| matches!(unit.ast().expr(it), Expr::Unary(Unary::AddrOf, _)))
            };
            match *unit.ast().expr(parent) {
                Expr::Cast(..) if ty.is_pointer_like() => {
                    self.uses.is_converted |= self.notes_conversions
                }
                Expr::Unary(Unary::AddrOf, _) if at != reader.at.1 => {}
                Expr::Unary(Unary::AddrOf, _)
                    if self.uses.all.is_empty() && self.sites.is_empty() =>
                {
                    self.uses.is_addressed = true
                }
                Expr::Binary(Binary::Add | Binary::Sub, left, right) if ty.is_pointer_like() => {
                    self.offsets.push(other(left, right))
                }
                Expr::Binary(operator, left, right) if operator.is_comparison() => {
                    let limit = self.clues.measure((file, other(left, right)));
                    return self.add(reader, Action::Step, vec![limit], None);
                }
                Expr::Index(left, right) if pointer_operand(unit, left, right) == at => {
                    self.offsets.push(other(left, right));
                    if !matches!(ty, Type::Array(..)) && !is_addressed() {
                        return self.add_access(reader, &ty);
                    }
                }
                Expr::Unary(Unary::Deref, _) if matches!(ty, Type::Array(..)) => {
                    self.uses.is_addressed &= !self.sites.is_empty() || !self.offsets.is_empty();
                }
                Expr::Unary(Unary::Deref, _) if is_addressed() => {}
                Expr::Unary(Unary::Deref, _) | Expr::Member { arrow: true, .. } => {
                    return self.add_access(reader, &ty);
                }
                Expr::Cond(condition, yes, no) if condition != at || yes.is_none() => {
                    let place =
                        self.clues.structures.place(unit, other(yes.unwrap_or(condition), no));
                    let is_array = matches!(
                        unit.type_of(other(yes.unwrap_or(condition), no)),
                        Type::Array(..)
                    );
                    self.notes_conversions &=
                        !is_array || place.is_some_and(|it| it.innermost().1 == 0);
                }
                Expr::Comma(ref parts) if parts.last() == Some(&at) => {}
                Expr::Generic(..) | Expr::Update { .. } => {}
                Expr::Assign(Some(_), _, step) if step != at => {
                    self.add(reader, Action::Step, vec![self.clues.measure((file, step))], None);
                }
                Expr::Assign(None, target, value) if value == at => {
                    let beside = references.values_beside(program, (file, target));
                    self.note_conversion(&ty);
                    return self.add_store(reader, site_of(program, (file, target)), beside);
                }
                Expr::Init(ref items) => {
                    let beside = Vec::from_iter(
                        items.iter().take(MAX_COMPANIONS).map(|it| (file, it.value)),
                    );
                    self.note_conversion(&untyped_pointer());
                    return self.add_store(reader, None, &beside);
                }
                Expr::Call(callee, ref args)
                    if let Some(position) = args.iter().position(|&it| it == at) =>
                {
                    return self.add_call(reader, (file, parent), (callee, args), position);
                }
                _ => return,
            }
            at = parent;
        }
        if let Some(site) = references.target((file, at)) {
            match site {
                Site::Variable((file, id)) => {
                    self.note_conversion(&program.units[file].declaration(id).ty)
                }
                _ => self.note_conversion(&untyped_pointer()),
            }
            self.add_store(reader, Some(site), &[]);
        }
    }

    /// Notes that the pointer is converted to `ty` without a cast.
    fn note_conversion(&mut self, ty: &Type) {
        self.uses.is_converted |= self.notes_conversions && *ty == untyped_pointer();
    }

    /// Adds an access to a `ty`, with the limits of the loops that move it: those that test a variable of its offsets, or else
    /// the innermost one.
    fn add_access(&mut self, reader: Reader, ty: &Type) {
        let ((file, at), unit) = (reader.at, self.clues.program.units[reader.at.0]);
        let variables = Vec::from_iter(
            self.offsets
                .iter()
                .flat_map(|&it| subexpressions(unit, it))
                .filter_map(|it| unit.resolve(it)),
        );
        let is_index = |at| unit.resolve(at).is_some_and(|it| variables.contains(&it));
        let conditions = self.clues.references.loop_conditions(file, unit.ast().expr_range(at).0);
        let mut limits = Vec::new();
        for condition in conditions.take(if self.offsets.is_empty() { 1 } else { usize::MAX }) {
            for test in conjuncts(unit, condition) {
                if self.offsets.is_empty() || subexpressions(unit, test).any(is_index) {
                    match *unit.ast().expr(test) {
                        Expr::Binary(Binary::Lt | Binary::Gt | Binary::Ne, left, right) => {
                            limits.extend([left, right])
                        }
                        Expr::Binary(Binary::Le | Binary::Ge, left, right) => {
                            limits.extend(
                                [left, right]
                                    .into_iter()
                                    .filter(|&it| unit.constant_value(it).is_none()),
                            );
                        }
                        _ => limits.push(test),
                    }
                }
            }
        }
        let mut lengths = self.measures(file, limits.into_iter());
        // One word may cover several short members.
        if self.notes_conversions && self.uses.is_converted && self.offsets.is_empty() {
            lengths.push(possible_constant(self.clues.structures.size_of(ty)));
        }
        self.add(reader, Action::Access, lengths, None);
    }

    /// Adds that the pointer goes to `site`, if that is known, and that the values `beside` go to the same structure.
    fn add_store(&mut self, reader: Reader, site: Option<Site<'a>>, beside: &[Expression]) {
        if !self.offsets.is_empty() {
            let lengths = self.measures(reader.at.0, self.offsets.iter().copied());
            self.add(reader, Action::Step, lengths, None);
        }
        let is_variable = matches!(site, Some(Site::Variable(_)));
        if !is_variable {
            let is_number = |&&(file, at): &&Expression| {
                self.clues.program.units[file].type_of(at).integer().is_some()
            };
            let numbers = beside.iter().filter(is_number).take(MAX_COMPANIONS);
            let lengths = numbers.map(|&it| self.clues.measure(it)).collect();
            self.add(reader, Action::Escape, lengths, None);
        }
        if let Some(site) = site {
            self.enter(site, Reader { is_distant: reader.is_distant || !is_variable, ..reader });
        }
    }

    fn enter(&mut self, site: Site<'a>, reader: Reader) {
        if self.sites.insert(site) {
            let readers = self.clues.references.readers(site).iter().take(MAX_READERS);
            self.waiting.extend(readers.map(|&at| Reader { at, ..reader }));
        }
    }

    /// Adds that the pointer is the argument at `position` of `call`.
    fn add_call(
        &mut self,
        reader: Reader,
        call: Expression,
        (callee, args): (ExprRef, &[ExprRef]),
        position: usize,
    ) {
        let (program, file) = (self.clues.program, call.0);
        let unit = program.units[file];
        let parameters = match unit.accessed_type(callee, true) {
            Type::Function(function) => function.params.clone(),
            _ => Vec::new(),
        };
        let ty = parameters
            .get(position)
            .cloned()
            .unwrap_or_else(|| unit.type_of(without_casts(unit.ast(), args[position])).decayed());
        let is_written = position < parameters.len()
            && unit
                .resolve(callee)
                .is_none_or(|id| unit.read_only_parameters(id).get(position) != Some(&true));
        let is_plain = ty == Type::Pointer(Type::Int(unit.machine().plain_char()).into());
        let numbers =
            args.iter().enumerate().filter(|&(_, &arg)| unit.type_of(arg).integer().is_some());
        let defined = program.defined(file, callee);
        let is_direct = matches!(unit.ast().expr(callee), Expr::Ident(_))
            && !matches!(unit.type_of(callee), Type::Pointer(_));
        if defined.is_none() && is_direct {
            let size_type = Type::Int(unit.machine().size_type());
            let is_size = |&(at, _): &(usize, _)| {
                parameters.get(at).is_none_or(|it| *it == size_type || is_plain)
            };
            let sizes = Vec::from_iter(numbers.filter(is_size).map(|(_, &arg)| arg));
            let mut lengths = self.measures(file, sizes.iter().copied());
            // `fread` and `qsort` take a product.
            if let [one, other] = sizes[..]
                && let Some(product) = unit
                    .constant_value(one)
                    .zip(unit.constant_value(other))
                    .and_then(|(a, b)| u64::try_from(a.checked_mul(b)?).ok())
            {
                lengths.push(possible_constant(product));
            }
            let format = literal_of(unit, call.1).filter(|_| position >= parameters.len());
            lengths.extend(format.into_iter().flat_map(precisions).map(possible_constant));
            let is_wide = position < parameters.len()
                && ty == Type::Pointer(Type::Int(unit.machine().wchar).into());
            let has_length_of_text = lengths
                .iter()
                .flat_map(|it| it.iter())
                .any(|it| it.is_certain && it.part == Part::Text);
            let is_text = is_plain
                || is_wide
                || has_length_of_text
                || position >= parameters.len() && (is_string(&ty) || self.uses.is_addressed);
            return self.add(
                reader,
                if is_text { Action::Text { is_written } } else { Action::Bytes },
                lengths,
                Some(call),
            );
        }
        self.note_conversion(&ty);
        let lengths = self.measures(file, numbers.map(|(_, &arg)| arg));
        let strings = args.iter().filter(|&&arg| is_string(&unit.type_of(arg).decayed())).count();
        let may_write_text = is_plain && is_written;
        let action = Action::Call {
            may_write_text,
            is_like_copy: may_write_text && strings > 1 && lengths.is_empty(),
        };
        self.add(reader, action, lengths, Some(call));
        let within = Some(self.uses.all.len() - 1);
        match defined.and_then(|(_, function)| *function.parameters.get(position)?) {
            Some(parameter) => self.enter(Site::Variable(parameter), Reader { within, ..reader }),
            None => self.add(Reader { within, ..reader }, Action::Escape, Vec::new(), None),
        }
    }
}

fn possible_constant<'a>(value: u64) -> Measure<'a> {
    [Ingredient { part: Part::Constant(value), is_certain: false }].into()
}

/// The spelling of the first string literal among the arguments of `call`.
pub(crate) fn literal_of<'a>(unit: UnitModel<'a>, call: ExprRef) -> Option<&'a str> {
    let ast = unit.ast();
    ast.expr(call)
        .operands()
        .find_map(|it| if let Expr::Str(text) = *ast.expr(it) { Some(text) } else { None })
}

/// The precisions of the strings in `format`, such as 6 for `%.6s`.
fn precisions(format: &str) -> impl Iterator<Item = u64> {
    format.split("%.").skip(1).filter_map(|rest| rest.split_once('s')?.0.parse().ok())
}

/// `at` and all operands within it.
fn subexpressions(unit: UnitModel<'_>, at: ExprRef) -> impl Iterator<Item = ExprRef> {
    let mut waiting = vec![at];
    std::iter::from_fn(move || {
        waiting.pop().inspect(|&it| waiting.extend(unit.ast().expr(it).operands()))
    })
}

/// The operands of the outermost uses of `&&` in `condition`.
fn conjuncts(unit: UnitModel<'_>, mut condition: ExprRef) -> Vec<ExprRef> {
    let mut found = Vec::new();
    while let Expr::Binary(Binary::And, left, right) = *unit.ast().expr(condition) {
        found.push(right);
        condition = left;
    }
    found.push(condition);
    found
}
