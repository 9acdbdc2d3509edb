// SPDX-License-Identifier: Apache-2.0
//! Prints guesses as side-effect-free conditions. The text is what the other verifier checks, so it
//! need not mean exactly what was guessed.

use std::collections::BTreeMap;

use cfa::types::Type;
use cfa::{ExprId, ExprKind, IntTy, Name, Op, VarId};
use mem_invariants::{Measure, Operand, Quantity, Shape, Statement};

use super::code::Code;
use super::guesses::{Fact, Guesser, base_of, place_of};
use super::marks::TERMINATOR;
use super::names::{Named, Names};
use super::proposals::Proposal;
use super::{Dialect, GuessId, Guesses, SIZE};
use crate::builder::{COUNT, Term};
use crate::emit::subtraction::c_expression;
use crate::strategy::memory::invariant::{Invariant, Sum};

/// The most edges before a loop that are searched for the first value of a variable.
const LOOK_BACK: usize = 64;

/// A conjunct of the emitted invariant.
pub(super) struct Conjunct {
    pub(super) id: GuessId,
    pub(super) text: String,
    /// For an equation that can replace a havoc, the variable and its assignment.
    pub(super) definition: Option<(VarId, String)>,
    /// The variables and cells whose current values it may read; empty for a proposed guess.
    pub(super) vars: Vec<VarId>,
    /// Whether a contract has it with an exception for the entry of the loop.
    pub(super) is_exempt_at_entry: bool,
}

/// The printer of the guesses for one loop.
pub(super) struct Conditions<'a> {
    code: &'a Code<'a>,
    pub(super) names: &'a Names<'a>,
    pub(super) invariant: &'a Invariant<'a>,
    pub(super) guesser: Guesser,
}

/// The C for a variable of a term. A cell needs a fixed address that each iteration accesses.
fn current(names: &Names<'_>, invariant: &Invariant<'_>, var: VarId) -> Option<Named> {
    let iteration = invariant.iteration;
    let cell = iteration.cell_of(var);
    if cell.is_some_and(|cell| !cell.is_certain || invariant.slope(cell.addr) != Some(0)) {
        return None;
    }
    if iteration.is_pointer(var) {
        return names.source(&base_of(iteration, var)?);
    }
    let Some(cell) = cell else {
        return names.variable(var).filter(|named| named.ty.non_boolean_integer().is_some());
    };
    let (base, start) = place_of(iteration, cell)?;
    names.integer(&base, start, cell.ty)
}

impl<'a> Conditions<'a> {
    pub(super) fn new(
        code: &'a Code<'a>,
        names: &'a Names<'a>,
        invariant: &'a Invariant<'a>,
        has_marks: bool,
    ) -> Self {
        let is_named = |var| current(names, invariant, var).is_some();
        let guesser = Guesser::new(invariant, names.frame, &is_named, has_marks);
        Self { code, names, invariant, guesser }
    }

    /// The `wanted` guesses that the dialect can express. `site` is the index of the loop, and
    /// `proposed` has its further candidates.
    pub(super) fn conjuncts(
        &self,
        site: usize,
        wanted: &Guesses,
        proposed: &[Proposal],
    ) -> Vec<Conjunct> {
        let is_wanted = |id: &GuessId, is_reliable: bool| match wanted {
            Guesses::Reliable => is_reliable,
            Guesses::All => true,
            Guesses::Only(ids) | Guesses::OnTrial(ids) => ids.contains(id),
        };
        let own = self.guesser.guesses.iter().enumerate().filter_map(|(index, guess)| {
            let is_basic = guess.is_reliable || matches!(guess.fact, Fact::InBounds(_));
            let id = GuessId { site, index, is_basic, is_proposed: false };
            is_wanted(&id, guess.is_reliable).then(|| self.conjunct(id, &guess.fact))?
        });
        let others =
            (self.guesser.guesses.len()..).zip(proposed).filter_map(|(index, proposal)| {
                let id = GuessId { site, index, is_basic: false, is_proposed: true };
                let text = is_wanted(&id, false).then(|| self.proposal(proposal))??;
                Some(Conjunct {
                    id,
                    text,
                    definition: None,
                    vars: Vec::new(),
                    is_exempt_at_entry: false,
                })
            });
        let mut found = Vec::<Conjunct>::new();
        for conjunct in own.chain(others) {
            if found.iter().all(|known| known.text != conjunct.text) {
                found.push(conjunct);
            }
        }
        if let Guesses::Only(_) = wanted {
            let strict = found.iter().filter(|it| it.text.contains(" < "));
            let implied = Vec::from_iter(strict.map(|it| it.text.replace(" < ", " <= ")));
            found.retain(|conjunct| !implied.contains(&conjunct.text));
        }
        found
    }

    /// The text of a proposal; `None` if it is of no use, or the dialect cannot express it.
    fn proposal(&self, proposal: &Proposal) -> Option<String> {
        let Names { site, frame, .. } = self.names;
        if !proposal.is_relevant(site, frame) {
            return None;
        }
        match proposal {
            Proposal::Guessed(condition) => {
                let left = match &condition.measured {
                    Some(pointer) => self.bytes_left(pointer)?,
                    None => String::new(),
                };
                let unless_null = condition.dereferenced.iter().map(|it| format!("!{it} || "));
                Some(unless_null.chain([condition.with_bytes_left(|_| left)]).collect())
            }
            Proposal::Known(Statement::Terminated(pointer)) => {
                self.ends_with_zero(&self.anchor(&pointer.text))
            }
            Proposal::UntilUsedUp(count, statement) => {
                let holds = statement.condition(site.program.machine, |it| self.operand(it))?;
                Some(format!("{} == 0 || {holds}", count.text))
            }
            Proposal::Known(statement) => {
                statement.condition(site.program.machine, |quantity| self.operand(quantity))
            }
        }
    }

    /// A quantity of abstract interpretation. Its evaluation is defined even for a havocked pointer.
    fn operand(&self, quantity: &Quantity) -> Option<Operand> {
        let (names, machine) = (self.names, self.names.site.program.machine);
        match &quantity.measure {
            Measure::BytesLeft(pointer) => {
                Some(quantity.spelled(self.bytes_left(&pointer.text)?, Shape::BytesLeft))
            }
            Measure::Offset(_) if names.dialect == Dialect::Competition => None,
            Measure::Offset(pointer) => {
                Some(quantity.spelled(names.offset(&pointer.text), Shape::Lvalue))
            }
            Measure::Distance { to, from, .. } if names.dialect != Dialect::Acsl => {
                let [to, from] = [to, from].map(|pointer| names.offset(&pointer.text));
                let ty = IntTy { signed: true, ..machine.size_type() }.c_name();
                Some(quantity.spelled(format!("({ty})({to} - {from})"), Shape::Lvalue))
            }
            Measure::Integer(_) | Measure::Distance { .. } => quantity.in_source(machine),
        }
    }

    /// A pointer into the object of `pointer` that the loop does not move.
    fn anchor(&self, pointer: &str) -> String {
        let is_pointer = |&var: &VarId| self.named(var).is_some_and(|it| it.text == pointer);
        let moved = self.invariant.carried.keys().copied().find(is_pointer);
        moved.and_then(|var| self.first_pointer(var)).unwrap_or_else(|| pointer.to_owned())
    }

    fn bytes_left(&self, pointer: &str) -> Option<String> {
        let size = self.names.object_size(&self.anchor(pointer))?;
        Some(format!("({size} - {})", self.names.offset(pointer)))
    }

    /// The condition that the last byte in the object of a fixed pointer is zero. Together with the
    /// bounds of a cursor, it says that a terminator lies ahead.
    fn ends_with_zero(&self, pointer: &str) -> Option<String> {
        self.is_zero_at(pointer, &format!("{} - 1", self.names.object_size(pointer)?))
    }

    /// The condition that the object of a fixed pointer has a zero byte at an offset; `None` if the
    /// loop writes no memory.
    fn is_zero_at(&self, pointer: &str, offset: &str) -> Option<String> {
        let start = format!("(const char *){pointer} - {}", self.names.offset(pointer));
        let writes = !self.names.frame.memory.is_empty();
        writes.then(|| format!("!{pointer} || ({start})[{offset}] == 0"))
    }

    /// The offset of the terminator that lies ahead of a pointer to characters at the entry of the loop.
    fn mark(&self, pointer: VarId) -> Option<String> {
        let pointer = self.named(pointer).filter(|it| self.names.stride(it) == Some(1))?;
        let call = Named { text: format!("{TERMINATOR}({})", pointer.text), ..pointer };
        Some(self.names.save_as("end", &format!("{SIZE} "), &call))
    }

    /// How far a pointer has risen, as a unary expression.
    fn bytes_moved(&self, pointer: VarId) -> Option<String> {
        let now = self.named(pointer)?;
        let first = Named { text: self.first(pointer)?, ..now.clone() };
        let difference = self.pointer_difference(&now, &first).map(|it| it.text);
        difference.or_else(|| Some(format!("({} - {})", self.number(&now), self.number(&first))))
    }

    fn conjunct(&self, id: GuessId, fact: &Fact) -> Option<Conjunct> {
        let vars_of =
            |sum: &Sum| sum.keys().flatten().flat_map(|&it| self.term(it).vars()).collect();
        let mut definition = None;
        let (text, vars) = match *fact {
            // A contract must also hold if the loop is not entered.
            Fact::Bound(ref sum, var) if self.names.is_contract() => {
                let (bound, now) = (self.comparison(sum, "<=")?, self.named(var)?.text);
                (format!("{bound} || {now} == {}", self.first(var)?), vars_of(sum))
            }
            Fact::AtMost(ref sum) | Fact::Bound(ref sum, _) => {
                (self.comparison(sum, "<=")?, vars_of(sum))
            }
            Fact::Zero(ref sum) => (self.comparison(sum, "==")?, vars_of(sum)),
            Fact::Strides(var) => {
                let step = self.invariant.steps[&var].abs();
                (format!("{} % {step} == 0", self.distance(var)?), vec![var])
            }
            Fact::Follows(var) => {
                let (now, value) = (self.named(var)?.text, self.follower(var)?);
                if self.names.frame.variables.contains_key(&var) {
                    definition = Some((var, format!("{now} = {value};")));
                }
                (format!("{now} == {value}"), vec![var, self.guesser.leader?])
            }
            Fact::InBounds(var) => (self.in_bounds(var)?, vec![var]),
            Fact::EndsWithZero(var) => (self.ends_with_zero(&self.first_pointer(var)?)?, vec![]),
            Fact::PrecedesMark(pointer, index) => {
                let (mark, mut place) = (self.mark(pointer)?, self.number(&self.named(pointer)?));
                if let Some(index) = index {
                    place = format!("{place} + {}", self.named(index)?.text);
                }
                (format!("{place} <= {mark}"), index.into_iter().chain([pointer]).collect())
            }
            Fact::KeepsMark(pointer) => {
                (self.is_zero_at(&self.first_pointer(pointer)?, &self.mark(pointer)?)?, vec![])
            }
            Fact::Aligned(pointer, stride) => {
                (format!("{} % {stride} == 0", self.bytes_moved(pointer)?), vec![pointer])
            }
            Fact::KeepsPace(pointer) => {
                let (leader, moved) = (self.guesser.leader?, self.bytes_moved(pointer)?);
                let element = i128::from(self.names.stride(&self.named(pointer)?)?);
                let counted = self.iterations(self.invariant.steps[&leader].abs() * element)?;
                (format!("{moved} == {counted}"), vec![pointer, leader])
            }
            Fact::Readable(pointer, index) => {
                (self.readable(pointer, index)?, index.into_iter().chain([pointer]).collect())
            }
        };
        let is_exempt_at_entry = matches!(fact, Fact::Bound(..));
        Some(Conjunct { id, text, definition, vars, is_exempt_at_entry })
    }

    fn term(&self, id: ExprId) -> Term<'a> {
        self.invariant.term(id)
    }

    /// The variable whose first value an auxiliary variable stands for.
    fn saved_by(&self, var: VarId) -> Option<VarId> {
        self.invariant.carried.iter().find(|(_, carried)| carried.saved == var).map(|it| *it.0)
    }

    /// Whether the C for a variable of a term reads memory.
    pub(super) fn reads_memory(&self, var: VarId) -> bool {
        self.invariant.iteration.cell_of(var).is_some() && !self.is_read_at_entry(var)
    }

    /// Whether a cell is a limit that must be known before a range that it limits is havocked.
    fn is_read_at_entry(&self, var: VarId) -> bool {
        self.names.dialect == Dialect::Competition && self.invariant.steps.get(&var) == Some(&0)
    }

    pub(super) fn named(&self, var: VarId) -> Option<Named> {
        match self.saved_by(var).or(self.is_read_at_entry(var).then_some(var)) {
            Some(var) => Some(self.names.first(&current(self.names, self.invariant, var)?)),
            None => current(self.names, self.invariant, var),
        }
    }

    /// The small constant that the straight code before the loop assigns to a local integer.
    fn initial(&self, var: VarId) -> Option<i128> {
        let site = self.names.site;
        let (program, mut node) = (site.program, site.graph.head);
        if site.facts.is_pointer(var) || program.vars.get(var.index())?.scope == cfa::Scope::Global
        {
            return None;
        }
        // After an opaque call, the loop is entered anew.
        if !self.code.opaque_calls.is_empty() {
            return None;
        }
        for _ in 0..LOOK_BACK {
            let mut entering = program.node(node).entering.to_vec();
            entering.retain(|edge| !site.graph.nodes.contains(&program.edge(*edge).src));
            let [edge] = entering[..] else { return None };
            match *site.facts.op(edge) {
                Op::Assign { var: assigned, value } if assigned == var => {
                    return program.exprs.as_const(value).filter(|it| i32::try_from(*it).is_ok());
                }
                ref op if op.written() == Some(var) => return None,
                _ => node = program.edge(edge).src,
            }
        }
        None
    }

    fn first(&self, var: VarId) -> Option<String> {
        match self.initial(var) {
            Some(value) => Some(value.to_string()),
            None => Some(self.named(self.invariant.carried.get(&var)?.saved)?.text),
        }
    }

    /// An integer as it is, and a pointer as a number.
    fn number(&self, named: &Named) -> String {
        if named.is_pointer() { self.names.offset(&named.text) } else { named.text.clone() }
    }

    /// A term as a unary expression.
    pub(super) fn atom(&self, term: Term<'_>) -> Option<Named> {
        if let ExprKind::Var(var) = term.kind() {
            return self.named(var);
        }
        let mut names = BTreeMap::new();
        for var in term.vars() {
            names.insert(var, Name { text: self.number(&self.named(var)?), pointer: false });
        }
        let exprs = self.invariant.builder.exprs();
        let text = c_expression(self.names.site.program, &exprs, term.id, &names)?;
        Some(Named { text: format!("({text})"), ty: term.ty().into(), guard: None })
    }

    /// A cast that keeps C from overflowing. ACSL computes with mathematical integers.
    fn cast(&self, ty: &str) -> String {
        if self.names.dialect == Dialect::Acsl { String::new() } else { format!("({ty})") }
    }

    /// `sum <= 0` or `sum == 0`, with the negative terms on the right; `None` if it is trivial.
    fn comparison(&self, sum: &Sum, mut relation: &'static str) -> Option<String> {
        let (mut left, mut right, mut constant) = (Vec::new(), Vec::new(), 0);
        let mut right_moves = false;
        for (atom, &factor) in sum.iter().filter(|(_, factor)| **factor != 0) {
            let Some(term) = atom.map(|atom| self.term(atom)) else {
                constant += factor;
                continue;
            };
            if let ExprKind::Var(var) = term.kind()
                && let Some(value) = self.saved_by(var).and_then(|var| self.initial(var))
            {
                constant += factor * value;
            } else if factor > 0 {
                left.push((factor, self.atom(term)?));
            } else {
                right.push((-factor, self.atom(term)?));
                right_moves |= self.invariant.slope(term) != Some(0);
            }
        }
        let is_unsigned = right.iter().all(|(_, named)| !named.ty.is_signed());
        if relation == "<=" && left.is_empty() && constant <= 0 && is_unsigned {
            return None;
        }
        if self.names.dialect == Dialect::Acsl {
            match self.count_in_elements(&mut left, &mut right) {
                // The sum of the other terms is a whole number of elements, so this rounds up.
                Some(stride) => constant = (constant + stride - 1).div_euclid(stride),
                None => self.subtract_pointers(&mut left, &mut right),
            }
        }
        if relation == "<=" && constant == 1 {
            (relation, constant) = ("<", 0);
        }
        if let ([(1, one)], [(1, other)], 0) = (&left[..], &right[..], constant)
            && self.names.dialect == Dialect::Acsl
            && one.ty == other.ty
        {
            return Some(format!("{} {relation} {}", one.text, other.text));
        }
        // A constant beside a havocked variable could wrap around.
        let is_left = left.is_empty() || right_moves && constant > 0;
        let (first, second) = if is_left { (constant, 0) } else { (0, -constant) };
        Some(format!("{} {relation} {}", self.side(&left, first), self.side(&right, second)))
    }

    fn side(&self, terms: &[(i128, Named)], constant: i128) -> String {
        let computes = terms.len() > 1 || constant != 0;
        let print = |(factor, named): &(i128, Named)| {
            let mut text = self.number(named);
            if (computes || *factor > 1) && named.ty.integer().is_some_and(|ty| ty.bits == 32) {
                text = self.cast("long long") + &text;
            }
            if *factor > 1 { format!("{factor} * {text}") } else { text }
        };
        let text = Vec::from_iter(terms.iter().map(print)).join(" + ");
        match constant {
            _ if terms.is_empty() => constant.to_string(),
            0 => text,
            1.. => format!("{text} + {constant}"),
            _ => format!("{text} - {}", -constant),
        }
    }

    /// How far an induction variable has moved in its direction, as a unary expression.
    fn distance(&self, var: VarId) -> Option<String> {
        let (named, first) = (self.named(var)?, self.first(var)?);
        let first = Named { text: first, ..named.clone() };
        let (high, low) =
            if self.invariant.steps[&var] > 0 { (&named, &first) } else { (&first, &named) };
        if let Some(difference) = self.pointer_difference(high, low) {
            return Some(difference.text);
        }
        let (high, low) = (self.number(high), self.number(low));
        let cast = match named.ty.integer() {
            _ if low == "0" => return Some(high),
            Some(ty) if ty.signed && ty.bits == 64 => self.cast(COUNT.c_name()),
            Some(ty) if ty.signed => self.cast("long long"),
            _ => String::new(),
        };
        Some(format!("({cast}{high} - {low})"))
    }

    /// The number of complete iterations times a positive `factor`.
    pub(super) fn iterations(&self, factor: i128) -> Option<String> {
        let leader = self.guesser.leader?;
        let (distance, pace) = (self.distance(leader)?, self.invariant.steps[&leader].abs());
        let wide = if self.names.dialect == Dialect::Acsl { "" } else { "LL" };
        Some(if factor == pace {
            distance
        } else if factor % pace == 0 {
            format!("{distance} * {}{wide}", factor / pace)
        } else if pace % factor == 0 {
            format!("{distance} / {}", pace / factor)
        } else {
            format!("{distance} / {pace} * {factor}{wide}")
        })
    }

    /// The value of an induction variable in terms of the leader.
    fn follower(&self, var: VarId) -> Option<String> {
        let (named, first, step) = (self.named(var)?, self.first(var)?, self.invariant.steps[&var]);
        let sign = if step < 0 { '-' } else { '+' };
        let Some(ty) = named.ty.integer() else {
            let stride = i128::from(self.names.stride(&named)?);
            let elements = (step % stride == 0).then_some(step.abs() / stride)?;
            return Some(format!("{first} {sign} {}", self.iterations(elements)?));
        };
        let moved = self.iterations(step.abs())?;
        let value = if first == "0" && step > 0 {
            moved
        } else if ty.signed {
            format!("{}{first} {sign} {moved}", self.cast(COUNT.c_name()))
        } else {
            format!("{first} {sign} {moved}")
        };
        // In ACSL too, a variable that may wrap around equals the sum only after the conversion.
        if ty.bits < 32 || ty.bits == 32 && !ty.signed {
            return Some(format!("({})({value})", ty.c_name()));
        }
        Some(if ty == COUNT { value } else { format!("{}({value})", self.cast(ty.c_name())) })
    }

    /// The size of the object into which a pointer points at the entry of the loop. CBMC 6.6 reports
    /// an error if it is asked about a pointer that has left its object, as a havocked one may have.
    fn object_size(&self, pointer: VarId) -> Option<String> {
        self.names.object_size(&self.first_pointer(pointer)?)
    }

    /// The value of a pointer at the entry of the loop.
    fn first_pointer(&self, pointer: VarId) -> Option<String> {
        Some(self.names.base(&base_of(self.invariant.iteration, pointer)?)?.text)
    }

    /// The condition that a pointer points into its object, or to its end.
    fn in_bounds(&self, var: VarId) -> Option<String> {
        let pointer = self.named(var)?;
        if self.names.dialect == Dialect::Acsl && self.names.stride(&pointer).is_some() {
            let (now, first) = (&pointer.text, self.first(var)?);
            return Some(format!(
                "\\valid_read({now}) || \\valid_read({now} - 1) || {now} == {first}"
            ));
        }
        Some(format!("{} <= {}", self.number(&pointer), self.object_size(var)?))
    }

    /// In ACSL, the distance in bytes between two pointers of one type, as a unary expression. WP
    /// proves little about their `\offset`.
    fn pointer_difference(&self, high: &Named, low: &Named) -> Option<Named> {
        if self.names.dialect != Dialect::Acsl || high.ty != low.ty {
            return None;
        }
        let text = match self.names.stride(high)? {
            1 => format!("({} - {})", high.text, low.text),
            stride => format!("({stride} * ({} - {}))", high.text, low.text),
        };
        Some(Named { text, ty: Type::from(COUNT), guard: None })
    }

    /// If each side of a comparison in ACSL has one pointer, turns it into pointer arithmetic, as in
    /// `p <= &a[0] + n`, and returns the size of an element. WP 25 cannot subtract `&a[0]` from `p`.
    fn count_in_elements(
        &self,
        left: &mut [(i128, Named)],
        right: &mut [(i128, Named)],
    ) -> Option<i128> {
        left.sort_by_key(|(_, term)| !term.is_pointer());
        right.sort_by_key(|(_, term)| !term.is_pointer());
        let ([(1, one), left_rest @ ..], [(1, other), right_rest @ ..]) = (left, right) else {
            return None;
        };
        let stride = i128::from(self.names.stride(one)?);
        let is_index = |(factor, term): &(i128, Named)| !term.is_pointer() && factor % stride == 0;
        if one.ty != other.ty || !left_rest.iter().chain(right_rest.iter()).all(is_index) {
            return None;
        }
        for (factor, _) in left_rest.iter_mut().chain(right_rest.iter_mut()) {
            *factor /= stride;
        }
        // Like integers, the pointers are now printed as they are.
        one.ty = Type::from(COUNT);
        other.ty = Type::from(COUNT);
        Some(stride)
    }

    /// Replaces each pair of pointers on the two sides of a comparison in ACSL by their difference.
    fn subtract_pointers(&self, left: &mut [(i128, Named)], right: &mut Vec<(i128, Named)>) {
        for (factor, high) in left {
            let partners = right.iter().enumerate().filter(|(_, (other, _))| *other == *factor);
            let differences = partners.filter_map(|(at, (_, low))| {
                // Pointers into different objects have no difference, so a first value is preferred.
                let is_same = low.text == self.names.first(high).text
                    || high.text == self.names.first(low).text;
                Some((is_same, at, self.pointer_difference(high, low)?))
            });
            if let Some((_, at, difference)) = differences.max_by_key(|(is_same, ..)| *is_same) {
                right.remove(at);
                *high = difference;
            }
        }
    }

    fn readable(&self, pointer: VarId, index: Option<VarId>) -> Option<String> {
        let (size, pointer) = (self.object_size(pointer)?, self.named(pointer)?);
        let (text, stride) = (&pointer.text, self.names.stride(&pointer)?);
        let offset = self.names.offset(text);
        let index = match index {
            Some(index) => Some(self.named(index)?.text),
            None => None,
        };
        Some(match (self.names.dialect, index) {
            (Dialect::Acsl, None) => format!("\\valid_read({text})"),
            (Dialect::Acsl, Some(index)) => format!("\\valid_read({text} + {index})"),
            (_, None) => format!("{offset} < {size}"),
            (_, Some(index)) if stride == 1 => format!("{index} < {size} - {offset}"),
            (_, Some(index)) => format!("{index} < ({size} - {offset}) / {stride}"),
        })
    }
}
