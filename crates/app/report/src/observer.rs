// SPDX-License-Identifier: Apache-2.0
//! The product of a program with the observer automaton of a violation witness (Ayaziová et al.,
//! *Software Verification Witnesses 2.0*, 2024, section 3.3).
//!
//! The states of the automaton are the segments of the witness. Code at each location of a waypoint
//! ends the execution if it passes an `avoid` waypoint of the current segment or fails its `follow`
//! waypoint, and otherwise advances. The product is C, so any analysis can search it, and its
//! executions are those of the program that match a prefix of the witness.

use std::collections::BTreeMap;
use std::ops::Range;

use c_syntax::edit::{Edit, Wrapper, wrapping};
use c_syntax::{Site, SiteKind, sites};
use cfa::{Program, Source, Span};
use cpa_core::{Check, CheckKind, Counterexample};
use itertools::Itertools;

use crate::constraint::{pure_expression, required_result};
use crate::final_state::final_state;
use crate::instrument::{edited_sources, is_at};
use crate::lint::{Action, Waypoint, WaypointKind, WitnessLocation};
use crate::source::SourceMap;
use crate::witness::positions::Positions;

/// The name of the C variable that holds the number of the current witness segment. Inserted code
/// accesses the variable through functions, so that accesses in the operands of one expression are
/// not unsequenced.
const STATE: &str = "__cpa_witness_state";
const SEGMENT: &str = "__cpa_witness_segment";
const ADVANCE: &str = "__cpa_witness_advance";
/// The name of the variable that holds the value of the observed condition or call. `PENDING` names
/// the count of arguments still to be evaluated.
const VALUE: &str = "__cpa_witness_value";
const PENDING: &str = "__cpa_witness_pending";

const NO_CYCLES: &str = "witnesses of non-termination are not supported";

/// The orders in which a product passes the waypoints in the operands of one expression.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Orders {
    /// One evaluation order that C allows, which suffices to confirm a witness.
    LeftToRight,
    /// All evaluation orders that C allows, as is needed to reject a witness. Such a product may be
    /// unsupported.
    All,
}

/// The product of a program and a violation witness: the C sources with inserted code that tracks
/// the waypoints and excludes executions that deviate from them.
pub struct Product {
    /// The instrumented sources. Line numbers are preserved.
    pub sources: Vec<Source>,
    /// The options with which the instrumented sources must be loaded.
    pub options: cfa::Options,
    /// By source, the offset of each insertion in the original text and its range in the new one.
    insertions: Vec<Vec<(usize, Range<usize>)>>,
    /// The checks of the original program that the witness's target waypoint denotes, each with its
    /// file and line.
    targets: Vec<(CheckKind, Span, (String, u32))>,
    last_segment: usize,
}

/// The event at which inserted code observes a waypoint, such as a statement, a branch or a return.
/// If several hooks wrap the same text, earlier variants are further out.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Hook {
    Statement,
    Branch,
    Argument,
    Return,
    Enter,
    Target,
}

/// A site with the index of its source.
type SourceSite<'s> = (u32, &'s Site);

/// The sites of all sources, by line.
struct Sites<'p> {
    program: &'p Program,
    map: SourceMap<'p>,
    by_line: BTreeMap<u32, Vec<(u32, Site)>>,
}

impl Product {
    /// Composes `program`, whose checks are `checks`, with waypoints that end in a target. The
    /// code is inserted into `sources`, whose offsets must be those of the program.
    ///
    /// # Errors
    /// If a location names nothing suitable, or a constraint is not a side-effect-free expression.
    pub fn new(
        program: &Program,
        sources: &[Source],
        checks: &[Check],
        waypoints: &[Waypoint],
        orders: Orders,
    ) -> Result<Self, String> {
        if waypoints.iter().any(|waypoint| waypoint.thread.is_some_and(|thread| thread != 0)) {
            return Err("witnesses with threads are not supported".into());
        }
        let (target, waypoints) = waypoints.split_last().ok_or("there are no waypoints")?;
        if target.action == Action::Cycle {
            return Err(NO_CYCLES.into());
        }
        let (sites, mut segment) = (Sites::new(program, sources), 0);
        // The code of each segment, by source, anchor and hook.
        let mut hooks = BTreeMap::<_, (&Site, BTreeMap<usize, String>)>::new();
        for waypoint in waypoints {
            let at = |why: String| format!("{}: {why}", waypoint.at);
            let (found, hook) = sites.find(waypoint).map_err(at)?;
            for (file, site) in found {
                let (setup, test) = observation(program, file, site, waypoint).map_err(at)?;
                let entry = hooks.entry((file, site.anchor, hook));
                let code = entry.or_insert((site, BTreeMap::new())).1.entry(segment).or_default();
                // The `avoid` waypoints of the segment must see the value that an input is given.
                *code = [setup, std::mem::take(code), test].concat();
            }
            segment += usize::from(waypoint.action == Action::Follow);
        }
        let targets = sites.targets(checks, &target.at);
        if targets.is_empty() {
            return Err(format!("{}: the property cannot be violated at the target", target.at));
        }
        let mut wrappers = vec![Vec::new(); sources.len()];
        for ((file, _, hook), (site, code)) in hooks {
            let code = dispatch(&Vec::from_iter(runs(code)));
            wrappers[file as usize].extend(sites.wrappers(file, site, hook, &code));
        }
        for (_, span) in targets.iter().filter(|(kind, _)| is_anticipated(program, kind)) {
            let open = format!("({{ {}; ", assume(&format!("{SEGMENT}() == {segment}")));
            let (range, close) = (span.start as usize..span.end as usize, "; })".into());
            wrappers[span.file as usize].push((Hook::Target, Wrapper { range, open, close }));
        }
        let edits = Vec::from_iter(wrappers.into_iter().map(nested));
        let insertions = edits.iter().map(|edits| insertions(edits)).collect();
        let mut options = program.options.clone();
        options.contract_state.push(STATE.into());
        match orders {
            Orders::LeftToRight => options.ghost_variables.push(STATE.into()),
            Orders::All => options.require_all_orders = true,
        }
        let automaton = format!(
            "int {STATE}; int {SEGMENT}() {{ return {STATE}; }} \
             int {ADVANCE}() {{ {STATE} = (int)({STATE} + 1u); return 0; }}"
        );
        let sources = edited_sources(sources, edits, &automaton);
        let targets =
            targets.into_iter().map(|(kind, span)| (kind, span, line(program, span))).collect();
        Ok(Self { sources, insertions, options, targets, last_segment: segment })
    }

    /// Whether a check of the loaded product is one that the target names.
    pub fn is_target(&self, product: &Program, check: &Check) -> bool {
        let Span { file, start, end } = check.span;
        let mut targets = self.targets.iter().filter(|(kind, ..)| *kind == check.kind);
        // The code for contracts follows the source. It is generated anew, so only its lines are the same.
        if self.sources.get(file as usize).is_some_and(|source| source.text.len() < start as usize)
        {
            return targets.any(|(.., known)| *known == line(product, check.span));
        }
        let original = |offset: u32| {
            let insertions = self.insertions.get(file as usize).map_or(&[][..], Vec::as_slice);
            let before = insertions.partition_point(|(_, new)| new.start <= offset as usize);
            insertions[..before]
                .last()
                .map_or(offset, |(at, new)| (at + (offset as usize).saturating_sub(new.end)) as u32)
        };
        let span = Span { file, start: original(start), end: original(end) };
        targets.any(|(_, known, _)| *known == span)
    }

    /// Whether an execution of the loaded product that violates `check` has passed all waypoints.
    pub fn is_complete(&self, product: &Program, check: &Check, run: &Counterexample) -> bool {
        self.last_segment == 0 || is_anticipated(product, &check.kind) || {
            let mut written = product.edges.iter().filter_map(|edge| edge.op.written());
            let state = written.find(|&var| &*product.var(var).name == STATE);
            let value = state.and_then(|var| final_state(product, run)?.variable(var));
            value == Some(self.last_segment as i128)
        }
    }
}

/// Whether the product admits a target of this `kind` only in the last segment of the witness. This
/// requires the target to be a call in the source text.
fn is_anticipated(program: &Program, kind: &CheckKind) -> bool {
    matches!(kind, CheckKind::Call(_)) && !program.options.has_contracts
}

/// The file and the line in which a span starts.
fn line(program: &Program, span: Span) -> (String, u32) {
    let location = program.location(span);
    (location.file, location.line)
}

impl<'p> Sites<'p> {
    fn new(program: &'p Program, sources: &[Source]) -> Self {
        let mut by_line = BTreeMap::<_, Vec<_>>::new();
        for (file, source) in (0..).zip(sources) {
            let is_users = program.is_users(Span { file, start: 0, end: 0 });
            for site in is_users.then(|| sites(&source.text)).into_iter().flatten().flatten() {
                let line = program.checked.lines[file as usize].place(site.anchor as u32).1;
                by_line.entry(line).or_default().push((file, site));
            }
        }
        Self { program, map: SourceMap::new(&program.checked), by_line }
    }

    fn on_line(&self, line: u32) -> impl Iterator<Item = (u32, &Site)> {
        self.by_line.get(&line).into_iter().flatten().map(|(file, site)| (*file, site))
    }

    /// The leftmost suitable site at the location of a waypoint, and the copies that a macro has
    /// made of it.
    fn find(&self, waypoint: &Waypoint) -> Result<(Vec<SourceSite<'_>>, Hook), String> {
        let (hook, wanted) = match waypoint.kind {
            WaypointKind::Assumption => (Hook::Statement, "no statement starts"),
            WaypointKind::Branching => (Hook::Branch, "no branch starts"),
            WaypointKind::FunctionEnter => (Hook::Enter, "no call ends"),
            WaypointKind::FunctionReturn => (Hook::Return, "no call ends"),
            WaypointKind::Target => return Err("only the last waypoint is a target".into()),
        };
        let span = |file, site: &Site| Span {
            file,
            start: site.range.start as u32,
            end: site.range.end as u32,
        };
        let located = |(file, site): (u32, &Site)| match site.kind {
            SiteKind::Call { .. } => self.map.end_of_call(span(file, site)),
            _ => self.map.location(file, site.anchor as u32),
        };
        let suits = |&(file, site): &(u32, &Site)| {
            let is_kind = match site.kind {
                SiteKind::Statement { .. } => hook == Hook::Statement,
                SiteKind::Branch | SiteKind::Switch(_) => hook == Hook::Branch,
                SiteKind::Call { .. } => matches!(hook, Hook::Enter | Hook::Return),
            };
            is_kind && waypoint.at.names(&located((file, site)))
        };
        let mut found = Vec::from_iter(self.on_line(waypoint.at.line).filter(suits));
        let leftmost =
            *found.iter().min_by_key(|it| it.1.anchor).ok_or(format!("{wanted} here"))?;
        let identity = |it: (u32, &Site)| (located(it), self.program.text(span(it.0, it.1)));
        found.retain(|&site| identity(site) == identity(leftmost));
        Ok((found, hook))
    }

    /// The checks that a target waypoint at `at` denotes: those within the leftmost check,
    /// statement or full expression there that contains any.
    fn targets(&self, checks: &[Check], at: &WitnessLocation) -> Vec<(CheckKind, Span)> {
        let range = |span: Span| span.start as usize..span.end as usize;
        let positions = Positions::new(self.program);
        let own = checks.iter().flat_map(|check| [check.span, positions.target(check.span)]);
        let own = own.map(|span| (span.file, span.start as usize, range(span)));
        let enclosing = self.on_line(at.line).flat_map(|(file, site)| match site.kind {
            SiteKind::Call { .. } => Vec::new(),
            _ => [site.anchor, site.range.start].map(|at| (file, at, site.range.clone())).into(),
        });
        let mut found = BTreeMap::<_, Vec<_>>::new();
        for (file, anchor, range) in own.chain(enclosing) {
            if is_at(&self.map, file, anchor, at) {
                let is_inside = |check: &&Check| {
                    check.span.file == file && range.contains(&(check.span.start as usize))
                };
                for check in checks.iter().filter(is_inside) {
                    found.entry((file, anchor)).or_default().push((check.kind.clone(), check.span));
                }
            }
        }
        // All checks that are generated for a clause have its location.
        let count = if self.program.options.has_contracts { found.len() } else { 1 };
        found
            .into_values()
            .take(count)
            .flatten()
            .sorted_by_key(|(kind, at)| (at.start, at.end, kind.clone()))
            .dedup()
            .collect()
    }

    /// The insertions that run `code` at a site.
    fn wrappers(&self, file: u32, site: &Site, hook: Hook, code: &str) -> Vec<(Hook, Wrapper)> {
        let wrap = |range: &Range<usize>, hook, open: &str, close: &str| {
            (hook, Wrapper { range: range.clone(), open: open.into(), close: close.into() })
        };
        let value = |range, hook, prefix: &str, code: &str| {
            let open = format!("({{ __auto_type {VALUE} = {prefix}(");
            wrap(range, hook, &open, &format!("); {code} {VALUE}; }})"))
        };
        match &site.kind {
            &SiteKind::Statement { before, is_alone } => {
                let guarded = format!("if (({{ {code} 0; }})) {{ }} else ");
                vec![wrap(&(before..usize::MAX), hook, if is_alone { &guarded } else { code }, "")]
            }
            SiteKind::Branch if site.range.is_empty() => {
                vec![wrap(&site.range, hook, &format!("({{ int {VALUE} = 1; {code} 1; }})"), "")]
            }
            SiteKind::Branch => vec![value(&site.range, hook, "!!", code)],
            SiteKind::Switch(_) => vec![value(&site.range, hook, "+", code)],
            SiteKind::Call { .. } if hook == Hook::Return => {
                vec![value(&site.range, hook, "", code)]
            }
            // A function is entered once its arguments are evaluated. Only those that may have
            // waypoints of their own need to be waited for.
            SiteKind::Call { arguments, .. } => {
                let text = &self.program.checked.sources[file as usize].text;
                let late = arguments.iter().filter(|&it| text[it.clone()].contains(['(', '?']));
                let (late, last) = (late.collect_vec(), format!("if (!--{PENDING}) {code}"));
                let open = match late.len() {
                    0 => format!("({{ {code} "),
                    count => format!("({{ int {PENDING} = {count}; "),
                };
                let late =
                    late.into_iter().map(|argument| value(argument, Hook::Argument, "", &last));
                late.chain([wrap(&site.range, hook, &open, "; })")]).collect()
            }
        }
    }
}

fn assume(condition: &str) -> String {
    format!("__VERIFIER_assume(!!({condition}))")
}

/// Generates the C code for `waypoint` at `site`. Returns the statements that force an input to the
/// required value, which may be empty, and the statements that test the constraint and follow or
/// avoid the waypoint.
fn observation(
    program: &Program,
    file: u32,
    site: &Site,
    waypoint: &Waypoint,
) -> Result<(String, String), String> {
    let (constraint, mut code) = (waypoint.value.as_deref().unwrap_or("").trim(), String::new());
    let expression = || pure_expression(program, &constraint.replace("\\result", VALUE));
    let passes = match (&site.kind, waypoint.kind) {
        (_, WaypointKind::FunctionEnter) => "1".into(),
        (SiteKind::Branch, _) => match constraint {
            "true" => VALUE.into(),
            "false" => format!("!{VALUE}"),
            _ => return Err(format!("the branch is '{constraint}', not 'true' or 'false'")),
        },
        (SiteKind::Switch(cases), _) if constraint == "default" => {
            let text = |range: &Range<usize>| {
                program.checked.sources[file as usize].text[range.clone()].replace('\n', " ")
            };
            let bound = |range: &Range<usize>| format!("(__typeof__({VALUE}))({})", text(range));
            let misses = |[low, high]: &[_; 2]| {
                format!("({VALUE} < {} || {VALUE} > {})", bound(low), bound(high))
            };
            cases.iter().map(misses).chain(["1".into()]).join(" && ")
        }
        (SiteKind::Switch(_), _) => format!("{VALUE} == ({})", expression()?),
        (SiteKind::Call { callee: Some(callee), .. }, _) if waypoint.action == Action::Follow => {
            // An input may have any value, so it is given the required one rather than searched for.
            // The test keeps both zeros of a floating-point type.
            if let Some(value) = required_result(constraint)
                && is_input(program, callee)
            {
                let is_float = callee.ends_with("float") || callee.ends_with("double");
                let test =
                    if is_float { format!("if ({VALUE} != {value}) ") } else { String::new() };
                code = format!("{test}{VALUE} = {value}; ");
            }
            expression()?
        }
        (SiteKind::Call { .. } | SiteKind::Statement { .. }, _) => expression()?,
    };
    match waypoint.action {
        Action::Follow => Ok((code, format!("{}; {ADVANCE}(); ", assume(&passes)))),
        Action::Avoid => Ok((code, format!("{}; ", assume(&format!("!({passes})"))))),
        Action::Cycle => Err(NO_CYCLES.into()),
    }
}

/// Whether `name` is a `__VERIFIER_nondet_*` function without a body that may return any number of
/// its type. The Boolean and pointer variants are excluded.
fn is_input(program: &Program, name: &str) -> bool {
    let suffix = name.strip_prefix("__VERIFIER_nondet_");
    suffix.is_some_and(|it| !matches!(it, "bool" | "_Bool" | "pointer" | "pchar" | "charp"))
        && !crate::inputs::has_body(program, name)
}

/// Merges consecutive witness segments that have the same inserted `code` into ranges of segment
/// numbers.
fn runs(code: BTreeMap<usize, String>) -> impl Iterator<Item = (Range<usize>, String)> {
    code.into_iter().map(|(segment, code)| (segment..segment + 1, code)).coalesce(|one, next| {
        let continues = one.0.end == next.0.start && one.1 == next.1;
        if continues { Ok((one.0.start..next.0.end, one.1)) } else { Err((one, next)) }
    })
}

/// Generates a C block that finds the current witness segment among the ranges of `runs` by binary
/// search, and executes the code for that range.
fn dispatch(runs: &[(Range<usize>, String)]) -> String {
    fn search(runs: &[(Range<usize>, String)]) -> String {
        let (low, high) = runs.split_at(runs.len() / 2);
        let (Range { start, end }, code) = &high[0];
        if low.is_empty() {
            return format!("if ({start} <= {STATE} && {STATE} < {end}) {{ {code}}}");
        }
        format!("if ({STATE} < {start}) {{ {} }} else {{ {} }}", search(low), search(high))
    }
    format!("{{ int {STATE} = {SEGMENT}(); {} }} ", search(runs))
}

/// The edits of properly nested wrappers, in the order of the text.
fn nested(mut wrappers: Vec<(Hook, Wrapper)>) -> Vec<Edit> {
    wrappers.sort_by_key(|(hook, _)| *hook);
    wrapping(wrappers.iter().map(|(_, wrapper)| wrapper))
}

fn insertions(edits: &[Edit]) -> Vec<(usize, Range<usize>)> {
    let mut inserted = 0;
    let range = |edit: &Edit| {
        let start = edit.at + inserted;
        inserted += edit.text.len();
        (edit.at, start..edit.at + inserted)
    };
    edits.iter().map(range).collect()
}
