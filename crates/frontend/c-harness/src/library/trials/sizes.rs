// SPDX-License-Identifier: Apache-2.0
//! Takes the size and the lifetime of each argument from what the library does with it.
//!
//! If a function touches 6, 20 and 14 elements when `n` is 3, 10 and 7, its array needs `2 * n`. But
//! more than `n` for an array whose length is evidently `n` may be a bug, and is only asked about.

use std::collections::BTreeMap;

use cfa::types::Type;
use itertools::Itertools;

use super::NEARLY_ALL;
use super::bench::Invocation;
use crate::builder::TRIAL_ROOM;
use crate::code::mentions;
use crate::library::calls::{Call, Lifetime, ROOM_FACTOR, ample_room};
use crate::library::effects::{Cell, Use};
use crate::library::execution::Trace;
use crate::library::knowledge::{Basis, Facts, Knowledge, Size};
use crate::library::protocol::{Lifecycle, Protocol};
use crate::listing::{LineKind, Listing};
use crate::names::Name;
use crate::place::root;
use crate::roles::{Array, Extent, Role};

/// The share of runs, in per cent, from which overflows are too frequent to be taken for a rare bug.
const FREQUENT: usize = 25;
/// The factors of a length that are tried.
const FACTORS: [i128; 7] = [1, 2, 3, 4, 6, 8, 16];
/// The sizes of blocks to which a function may round a length up.
const BLOCKS: [i128; 7] = [2, 4, 8, 16, 32, 64, 128];
/// A formula must be exact for so many different values.
const MIN_POINTS: usize = 3;
/// The most different extents of an array of a constant size, whose function may return early.
const MAX_VARIANTS: usize = 4;
/// An excess of up to so many elements may be an off-by-one error.
const SMALL_EXCESS: i128 = 8;
/// The most samples of one array, and the most calls before one that are remembered.
const MAX_SAMPLES: usize = 128;
const MAX_CONTEXT: usize = 4;

/// How many elements of an array one call has needed.
struct Sample {
    elements: i128,
    invocation: Invocation,
    /// The first calls of the run, with the constructor.
    context: Vec<Invocation>,
}

#[derive(Default)]
struct Usage {
    samples: Vec<Sample>,
    lifetime: Option<Lifetime>,
}

/// What has been seen of each argument, by the function and the parameter.
#[derive(Default)]
pub(super) struct Measurements(BTreeMap<(String, String), Usage>);

impl Measurements {
    pub(super) fn add(&mut self, listing: &Listing, script: &[Invocation], trace: &Trace) {
        for block in &trace.blocks {
            let Some(line) = block.line.map(|line| &listing[line]) else { continue };
            let LineKind::Allocation { path } = &line.kind else { continue };
            let usage = self.0.entry((line.function.clone(), root(path).into())).or_default();
            if block.freed_in.is_some() && root(path) == path {
                usage.lifetime = Some(Lifetime::Transferred);
            } else if block.last_use > Some(block.next_call) {
                usage.lifetime = usage.lifetime.max(Some(Lifetime::Object));
            }
            if block.extent == 0 || root(path) != path || usage.samples.len() == MAX_SAMPLES {
                continue;
            }
            let earlier = trace.calls[..block.next_call]
                .iter()
                .filter(|it| listing[it.line].function == line.function);
            if let Some(invocation) =
                script.iter().filter(|it| it.function == line.function).nth(earlier.count())
            {
                usage.samples.push(Sample {
                    elements: block.extent.div_ceil((block.size / TRIAL_ROOM).max(1)).into(),
                    invocation: invocation.clone(),
                    context: script.iter().take(MAX_CONTEXT).cloned().collect(),
                });
            }
        }
    }
}

/// An expression with its value in each sample.
#[derive(Clone)]
struct Term {
    text: String,
    values: Vec<i128>,
}

/// `factor * term + extra`
struct Formula {
    factor: i128,
    term: String,
    extra: i128,
}

impl Formula {
    fn text(&self) -> String {
        let Self { factor, term, extra } = self;
        let product = if *factor == 1 { term.clone() } else { format!("{factor} * {term}") };
        if *extra == 0 { product } else { format!("{product} + {extra}") }
    }
}

/// Adds the sizes and lifetimes that the `measurements` show, and that no answer states.
pub(super) fn learn(
    protocol: &Protocol<'_>,
    measurements: &Measurements,
    knowledge: &mut Knowledge,
) {
    for call in protocol.calls().unique_by(|call| call.function.name) {
        let (name, facts) = (call.function.name, knowledge.about(call.function.name));
        let lifecycle = protocol
            .lifecycles
            .iter()
            .find(|it| it.phases.calls().any(|it| it.function.name == name));
        // The size of an output may be in terms of a string, which must first prove to be one.
        let is_string = |at| matches!(call.built(at).map(|it| &it.role), Some(Role::Array(it)) if it.extent == Extent::Any);
        for at in (0..call.arguments.len()).sorted_by_key(|&at| !is_string(at)) {
            let path = call.function.params[at].name;
            let Some(usage) = measurements.0.get(&(name.into(), path.into())) else { continue };
            if let (Some(seen), Some(built)) = (usage.lifetime, call.built(at))
                && seen > built.lifetime
            {
                facts.lifetimes.entry(path.into()).or_insert(seen);
            }
            if !usage.samples.is_empty() && !facts.sizes.contains_key(path) {
                let terms = terms(call, at, lifecycle, facts, &usage.samples);
                Fit { call, at, samples: &usage.samples, terms }.decide(facts);
            }
        }
    }
}

/// The numbers on which the size of the parameter `at` may depend: lengths first, then other
/// parameters, and the members in which a constructor has stored its own.
fn terms<'a>(
    call: &Call<'a>,
    at: usize,
    lifecycle: Option<&Lifecycle<'a>>,
    facts: &Facts,
    samples: &[Sample],
) -> Vec<Term> {
    let (function, mut terms) = (call.function, Vec::new());
    let is_plain = |other| call.built(other).is_some_and(|it| it.role == Role::Value);
    for other in (0..call.arguments.len()).filter(|&it| it != at).sorted_by_key(|&it| is_plain(it))
    {
        let param = &function.params[other];
        let path = match call.built(other).map(|built| &built.role) {
            Some(Role::Length) => function.value_of(other),
            Some(Role::Value) if param.ty.standard_integer().is_some() => param.name.into(),
            Some(Role::Array(Array { extent: Extent::Any, is_terminated: true }))
                if !facts.sizes.contains_key(param.name) =>
            {
                format!("strlen({})", param.name)
            }
            _ => continue,
        };
        terms.extend(input_term(samples, path));
    }
    let Some((lifecycle, object)) = lifecycle.zip(call.object()) else { return terms };
    let ([constructor], Some(record)) = (
        &lifecycle.phases.constructors[..],
        function.params[object].ty.target().and_then(Type::record),
    ) else {
        return terms;
    };
    let constructor = constructor.function;
    let is_usable = constructor.name != function.name && lifecycle.has_known_members;
    for member in function
        .unit
        .members(record)
        .iter()
        .filter(|it| is_usable && it.ty.standard_integer().is_some())
    {
        let member = member.name.unwrap_or_default();
        let stored = (0..constructor.params.len())
            .find(|&it| constructor.uses(it, Use::StoredIn(Cell::named(member))));
        let value = |sample: &Sample| {
            let creation = sample.context.iter().find(|it| it.function == constructor.name)?;
            Some(creation.values.get(constructor.params[stored?].name)?[0])
        };
        let text = format!("{}->{member}", function.params[object].name);
        terms.extend(
            samples.iter().map(value).collect::<Option<_>>().map(|values| Term { text, values }),
        );
    }
    terms
}

fn input_term(samples: &[Sample], path: String) -> Option<Term> {
    let values = samples
        .iter()
        .map(|it| Some(it.invocation.values.get(&path)?[0]))
        .collect::<Option<_>>()?;
    Some(Term { text: path, values })
}

/// The samples of the parameter `at`, and what may explain them.
struct Fit<'f, 'a> {
    call: &'f Call<'a>,
    at: usize,
    samples: &'f [Sample],
    terms: Vec<Term>,
}

impl Fit<'_, '_> {
    fn decide(&self, facts: &mut Facts) {
        let (function, Some(built)) = (self.call.function, self.call.built(self.at)) else {
            return;
        };
        let path = function.params[self.at].name;
        let length = match built.role {
            Role::Array(Array { extent: Extent::Length(length), is_terminated }) => {
                Some((function.value_of(length), is_terminated))
            }
            Role::Array(Array { extent: Extent::Any, is_terminated: true }) => {
                Some((format!("strlen({path})"), true))
            }
            // The name of the length says what it counts.
            Role::Array(Array { extent: Extent::Bytes(_), .. }) => return,
            Role::Array(Array { is_terminated: false, .. }) | Role::Opaque
                if built.is_size_guessed =>
            {
                None
            }
            Role::Object if self.greatest() > 1 => None,
            _ => return,
        };
        let (formula, constant) = (self.formula(), self.constant());
        let rounded = length.as_ref().and_then(|(length, _)| self.whole_blocks(length));
        let varying = rounded.or(formula.as_ref().map(Formula::text));
        let has_formula = varying.is_some();
        let exact = varying.or(constant.map(|it| it.to_string()));
        let is_invariable = self.samples.iter().map(|sample| sample.elements).all_equal();
        let (elements, basis) = match self.room_in_tests() {
            Some(room) if !has_formula && !is_invariable => (room.to_string(), Basis::Tests),
            _ => exact.map_or_else(|| (self.ample(), Basis::Guess), |it| (it, Basis::Runs)),
        };
        if let Some((length, is_terminated)) = length {
            let Some(given) = input_term(self.samples, length.clone()) else { return };
            let pairs = self.samples.iter().zip(&given.values);
            let overflows = pairs
                .filter(|&(it, given)| it.elements > given + i128::from(is_terminated))
                .count();
            let share = (overflows * 100).div_ceil(self.samples.len());
            let is_off_by_few = self.excess(1, &given) <= SMALL_EXCESS && constant.is_none();
            // More than `dst_size` bytes of `dst` are more likely a bug than another unit.
            let is_own_size = !length.starts_with("strlen")
                && function.params[self.at].ty.target().is_some_and(Type::is_byte)
                && !built.is_size_guessed
                && Name::new(root(&length)).is_size_of(&Name::new(path));
            let is_multiple = formula.filter(|_| !is_own_size).is_some_and(|it| {
                mentions(&it.term, root(&length)) && (it.factor > 1 || it.term != length)
            });
            let is_block = length.starts_with("strlen")
                && constant.is_some_and(|it| self.samples.iter().all(|own| own.elements == it));
            let is_declared =
                function.unit.promises(function.name).is_some_and(|it| !it.clauses.is_empty())
                    && !built.is_size_guessed
                    && is_off_by_few;
            if overflows == 0 || is_declared || facts.answered.is_complete && !built.is_size_guessed
            {
                return;
            } else if (is_multiple || is_block) && !built.is_size_guessed {
                facts.doubted_sizes.insert(path.into(), elements);
                return;
            } else if !is_multiple && !is_block && (is_off_by_few || !built.is_size_guessed) {
                let is_input =
                    function.params[self.at].ty.target().is_some_and(|it| it.qualifiers.constant);
                let is_counted_input = is_input && !length.starts_with("strlen");
                if share >= if is_counted_input { NEARLY_ALL } else { FREQUENT } {
                    facts.doubted_sizes.insert(path.into(), elements);
                }
                return;
            }
        }
        if self.greatest() <= TRIAL_ROOM.into() {
            facts.sizes.insert(path.into(), Size { elements, basis });
        }
    }

    /// The number of elements that all tests pass, if that suffices for the samples too.
    fn room_in_tests(&self) -> Option<u64> {
        let param = &self.call.function.params[self.at];
        let bytes = self.call.facts.examples.rooms.get(param.name)?.iter().exactly_one().ok()?;
        let target = param.ty.target()?;
        let element_size =
            if target.is_byte() { 1 } else { target.standard_integer()?.ty.bits / 8 };
        Some(bytes / u64::from(element_size)).filter(|&room| i128::from(room) >= self.greatest())
    }

    fn greatest(&self) -> i128 {
        self.samples.iter().map(|sample| sample.elements).max().unwrap_or(0)
    }

    /// The most elements that a sample needs beyond a multiple of a `term`.
    fn excess(&self, factor: i128, term: &Term) -> i128 {
        self.samples
            .iter()
            .zip(&term.values)
            .map(|(it, value)| it.elements - factor * value)
            .max()
            .unwrap_or(0)
    }

    /// The simplest formula that bounds all samples, and that is exact for half of them.
    fn formula(&self) -> Option<Formula> {
        let products = self.terms.iter().array_combinations().map(|[one, other]| Term {
            text: format!("(size_t){} * {}", one.text, other.text),
            values: one.values.iter().zip(&other.values).map(|(one, other)| one * other).collect(),
        });
        let (mut best, mut most) = (None, (self.samples.len() - 1) / 2);
        for (term, factor) in self.terms.iter().cloned().chain(products).cartesian_product(FACTORS)
        {
            let extra = self.excess(factor, &term);
            let pairs = self.samples.iter().zip(&term.values);
            let exact =
                Vec::from_iter(pairs.filter(|&(it, value)| it.elements == factor * value + extra));
            if exact.len() > most
                && exact.iter().unique_by(|(_, value)| **value).count() >= MIN_POINTS
            {
                most = exact.len();
                best = Some(Formula { factor, term: term.text, extra: extra.max(0) });
            }
        }
        best
    }

    /// The formula that rounds a `length` up to whole blocks, if each sample needs just that.
    fn whole_blocks(&self, length: &str) -> Option<String> {
        let given = input_term(self.samples, length.into())?;
        let is_exact = |&block: &i128| {
            let mut pairs = self.samples.iter().zip(&given.values);
            pairs.all(|(it, &value)| it.elements == (value + block - 1) / block * block)
        };
        let block = BLOCKS.into_iter().find(is_exact)?;
        let partial = given.values.iter().filter(|&&value| value % block != 0).unique().count();
        (partial >= MIN_POINTS).then(|| format!("({length} + {}) / {block} * {block}", block - 1))
    }

    fn constant(&self) -> Option<i128> {
        let counts = self.samples.iter().counts_by(|sample| sample.elements);
        (counts.len() <= MAX_VARIANTS && counts[&self.greatest()] > 1).then(|| self.greatest())
    }

    /// A generous size for an array whose use depends on data.
    fn ample(&self) -> String {
        let is_plain = |term: &&Term| {
            let position =
                self.call.function.params.iter().position(|it| it.name == root(&term.text));
            position.is_some_and(|at| self.call.built(at).is_none_or(|it| it.role == Role::Value))
        };
        match self.terms.iter().find(|term| !is_plain(term)) {
            Some(length) => ample_room(
                Some(&length.text),
                self.excess(ROOM_FACTOR.into(), length).max(0) as u64,
            ),
            None => ample_room(None, self.greatest() as u64),
        }
    }
}
