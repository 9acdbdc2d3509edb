// SPDX-License-Identifier: Apache-2.0
//! Replaces a loop by one arbitrary iteration: the first one, or one after a havoc of the frame.

use std::collections::BTreeSet;

use c_syntax::Token;
use c_syntax::edit::Wrapper;
use cfa::types::{Kind, Type};
use cfa::{Fault, IntTy, ScalarType, Scope, SiteKind, Span, VarId};

use super::code::Code;
use super::conditions::{Conditions, Conjunct};
use super::frame::{Base, Extent, Target, Values};
use super::names::{Named, Names};
use super::stores::{Store, Stores, spelling};
use super::{Dialect, GuessId, Guesses, SIZE};
use crate::emit::{OPAQUE_CALLS, Piece, Printer, Template, check_function, clauses_at, header};

/// The result types, names and parameters of the functions that the code may call.
const BUILTINS: [(&str, &str, &str); 7] = [
    ("_Bool", "__CPROVER_same_object", "const void *, const void *"),
    (SIZE, "__CPROVER_POINTER_OFFSET", "const void *"),
    (SIZE, "__CPROVER_OBJECT_SIZE", "const void *"),
    ("void", "__CPROVER_havoc_object", "void *"),
    ("void", "__CPROVER_havoc_slice", "void *, __typeof__(sizeof 0)"),
    ("void", "__VERIFIER_nondet_memory", "void *, __typeof__(sizeof 0)"),
    ("int *", "__errno_location", "void"),
];

const NONDET_MEMORY_ADVICE: &str = "the file defines __VERIFIER_nondet_memory by a loop over the \
    bytes, which a bounded model checker must unwind completely";

pub(super) fn print<'a>(
    code: &'a Code<'a>,
    stores: &'a Stores,
    conditions: &'a Conditions<'a>,
    conjuncts: &[Conjunct],
    wanted: &Guesses,
    tests_contract: bool,
) -> Result<Template, String> {
    let (site, names) = (code.site, conditions.names);
    let line = site.program.location(site.statement.span).line;
    let mut this = Replacement {
        code,
        stores,
        conditions,
        names,
        out: Printer::open(site),
        assert: check_function(site.program, site.statement.span),
        assume: format!("la_assume_{line}"),
        within: format!("la_within_{line}"),
        count: names.fresh("la", "skipped"),
        havocs: Vec::new(),
        sweeps: Vec::new(),
        obligations: Vec::new(),
        checks: BTreeSet::new(),
        trusted: BTreeSet::new(),
    };
    for (base, parts) in &names.frame.memory {
        for (&extent, target) in parts {
            let is_alone = names.frame.overlapping(base, extent).count() == 1;
            if target.holds_pointer && !(is_alone && matches!(extent, Extent::Bytes(..))) {
                return Err("the loop stores pointers in an array".to_owned());
            }
        }
        for (&extent, target) in parts {
            if !this.sweep(extent, target) {
                this.havoc_memory(base, extent, target)?;
                if extent == Extent::Whole {
                    break;
                }
            }
        }
    }
    for (&var, target) in &names.frame.variables {
        if !is_defined(conjuncts, var) {
            this.havoc_variable(var, target)?;
        }
    }
    if code.sets_errno {
        if !site.program.machine.has_glibc() {
            return Err("the loop may change 'errno'".to_owned());
        }
        let any = this.out.nondet(ScalarType::Int(IntTy::INT))?;
        this.havocs.push(format!("*__errno_location() = {any};"));
    }
    this.finish(conjuncts, wanted, tests_contract)
}

fn is_defined(conjuncts: &[Conjunct], var: VarId) -> bool {
    conjuncts.iter().flat_map(|conjunct| &conjunct.definition).any(|(defined, _)| *defined == var)
}

/// The replacement of one loop, while it is being assembled.
struct Replacement<'a> {
    code: &'a Code<'a>,
    stores: &'a Stores,
    conditions: &'a Conditions<'a>,
    names: &'a Names<'a>,
    out: Printer<'a>,
    /// The names of the generated functions that assert, assume, and check the range of a store.
    assert: String,
    assume: String,
    within: String,
    /// The name of the number of skipped iterations, which only `sweeps` need.
    count: String,
    havocs: Vec<String>,
    /// The havocs of the ranges that grow with the iterations.
    sweeps: Vec<String>,
    /// What must hold at the next head for the havocs to cover it.
    obligations: Vec<String>,
    /// The ranges of the checked stores in the text, each with what precedes and follows it.
    checks: BTreeSet<((u32, u32), String, String)>,
    /// The bases of the writes and pointers that are taken from the frame without a check.
    trusted: BTreeSet<Base>,
}

impl Replacement<'_> {
    fn choice(&mut self) -> Result<String, String> {
        self.out.nondet(ScalarType::Int(IntTy::INT))
    }

    /// Adds a havoc that writes through the pointer `guard`, if there is one.
    fn havoc(&mut self, guard: Option<&String>, statement: &str) -> Result<(), String> {
        // The choice keeps the executions in which the memory is invalid and is never written.
        let statement = match guard {
            Some(pointer) => format!("if ({pointer} && {}) {statement};", self.choice()?),
            None => format!("{statement};"),
        };
        if !self.havocs.contains(&statement) {
            self.havocs.push(statement);
        }
        Ok(())
    }

    fn havoc_object(&mut self, name: &str, address: &str) -> Result<(), String> {
        if self.names.dialect == Dialect::Competition {
            self.havoc(None, &format!("__VERIFIER_nondet_memory({address}, sizeof {name})"))
        } else {
            self.havoc(None, &format!("__CPROVER_havoc_object({address})"))
        }
    }

    fn havoc_variable(&mut self, var: VarId, target: &Target) -> Result<(), String> {
        let site = self.code.site;
        if let Some(pointer) = self.names.variable(var).filter(Named::is_pointer) {
            let function = &self.code.functions.bodies[site.statement.func.index()];
            if site.program.var(var).scope == Scope::Global
                || self.code.is_live(var, function)
                || site.program.options.faults.contains(&Fault::MemoryLeak)
            {
                return self.havoc_pointer(&Base::Value(var), &target.values);
            }
            let any = self.out.nondet(ScalarType::Int(site.program.machine.size_type()))?;
            return self.havoc(None, &format!("{} = (void *){any}", pointer.text));
        }
        if let Some((owner, _)) = site.owner_of_var(var)
            && owner.parts.is_none()
            && !site.facts.is_pointer(var)
        {
            // No function yields any value of a type such as `__int128`.
            return self.havoc_object(&owner.name, &format!("&{}", owner.name));
        }
        self.havocs.extend(self.out.havoc(&site.modified_variable(var)?)?);
        Ok(())
    }

    /// Lets the pointer whose first value is `own` keep that, or take any of `values`.
    fn havoc_pointer(&mut self, own: &Base, values: &Values) -> Result<(), String> {
        let (names, program) = (self.names, self.code.site.program);
        let pointer = names.source(own).ok_or_else(|| names.unnamed(own))?;
        let (text, first) = (&pointer.text, names.first(&pointer).text);
        let unknown = || format!("the object of '{text}' may change between iterations");
        let stays = !values.may_be_null && values.offsets.keys().all(|base| base == own);
        if values.is_unknown || !stays && program.options.faults.contains(&Fault::MemoryLeak) {
            return Err(unknown());
        }
        self.trusted.extend(values.offsets.keys().chain([own]).cloned());
        let offset_type = IntTy { signed: true, ..program.machine.size_type() };
        let any = self.out.nondet(ScalarType::Int(offset_type))?;
        if let Some(stride) = names.stride(&pointer).filter(|_| stays) {
            let unless = pointer.guard.as_ref().map_or(String::new(), |it| format!("!{it} || "));
            let mut elements = any;
            if stride > 1 {
                // The distance in bytes must not overflow.
                elements += &format!(" / {stride}");
                let moved = format!("{} - {}", names.offset(text), names.offset(&first));
                let ty = offset_type.c_name();
                self.obligations.push(format!("{unless}({ty})({moved}) % {stride} == 0"));
            }
            self.havoc(pointer.guard.as_ref(), &format!("{text} = {first} + {elements}"))?;
            if names.dialect == Dialect::Cbmc && matches!(own, Base::Loaded(..)) {
                // In memory a pointer is a number, which a huge distance would take to another object.
                self.havocs.push(format!(
                    "{}({unless}__CPROVER_same_object({text}, {first}));",
                    self.assume
                ));
            }
            return Ok(());
        }
        let mut cases = Vec::from_iter(values.may_be_null.then(|| "0".to_owned()));
        for (base, offset) in &values.offsets {
            let start = names.base(base).ok_or_else(unknown)?.text;
            cases.push(match offset {
                Some(0) => format!("(void *){start}"),
                Some(bytes) => format!("(void *)((char *){start} + {bytes})"),
                None => format!("(void *)((char *){start} + {any})"),
            });
        }
        for value in cases {
            let guard = pointer.guard.as_ref().map_or(String::new(), |it| format!("{it} && "));
            let choice = self.choice()?;
            self.havocs.push(format!("if ({guard}{choice}) {text} = {value};"));
        }
        Ok(())
    }

    fn havoc_memory(&mut self, base: &Base, extent: Extent, target: &Target) -> Result<(), String> {
        let (names, (start, end)) = (self.names, extent.bounds());
        let unnamed = || names.unnamed(base);
        if !matches!(extent, Extent::Array(..)) {
            self.trusted.insert(base.clone());
        }
        if extent == Extent::Whole {
            let pointer = names.base(base).ok_or_else(unnamed)?.text;
            return match names.object(base) {
                Some(object) => self.havoc_object(&object.text, &pointer),
                None if names.dialect == Dialect::Competition => {
                    Err(format!("the range that is written at '{pointer}' is unknown"))
                }
                // Unless its size is a constant, `havoc_slice` of CBMC 6.6 misses the last element.
                None => self.havoc(Some(&pointer), &format!("__CPROVER_havoc_object({pointer})")),
            };
        }
        if let Base::Object(object) = base
            && (start < 0 || end.unsigned_abs() > self.code.site.program.object(*object).size)
        {
            return Err("the loop may write outside an object".to_owned());
        }
        let size = end - start;
        let lvalue = names.typed(base, start, size);
        if let Extent::Bytes(..) = extent {
            if target.holds_pointer || lvalue.as_ref().is_some_and(Named::is_pointer) {
                return self
                    .havoc_pointer(&Base::Loaded(base.clone().into(), start), &target.values);
            }
            if let Some(Named { text, ty, guard }) = &lvalue
                && let Some(ty) = scalar(ty)
            {
                let any = self.out.nondet(ty)?;
                return self.havoc(guard.as_ref(), &format!("{text} = {any}"));
            }
        }
        let address = names.address(base, start, size).ok_or_else(unnamed)?;
        if let Extent::Array(..) = extent {
            let first = names.save("void *", &address);
            for cause in &target.causes {
                self.check(&self.stores[cause], &first, &size.to_string());
            }
        }
        let is_cbmc = names.dialect == Dialect::Cbmc;
        let function = if is_cbmc { "__CPROVER_havoc_slice" } else { "__VERIFIER_nondet_memory" };
        self.havoc(address.guard.as_ref(), &format!("{function}({}, {size})", address.text))
    }

    /// Havocs only the bytes that stores like `a[i++] = 0` have swept over, which only SV-COMP can.
    /// Returns false unless all writes to the target are such stores.
    fn sweep(&mut self, extent: Extent, target: &Target) -> bool {
        if self.names.dialect != Dialect::Competition || matches!(extent, Extent::Bytes(..)) {
            return false;
        }
        let strides = target.causes.iter().map(|cause| self.stride(*cause));
        let Some(strides) = strides.collect::<Option<Vec<_>>>() else { return false };
        for (cause, (first, stride, width)) in target.causes.iter().zip(strides) {
            let hull = |last: &str| {
                let distance = format!("{last} * {}", stride.abs());
                let start =
                    if stride < 0 { format!("{first} - {distance}") } else { first.clone() };
                (start, format!("{distance} + {width}"))
            };
            let (start, size) = hull(&format!("({} - 1)", self.count));
            self.sweeps.push(format!("__VERIFIER_nondet_memory({start}, {size});"));
            let (start, size) = hull(&self.count);
            self.check(&self.stores[cause], &start, &size);
        }
        self.sweeps.dedup();
        true
    }

    /// The first address, the stride and the width of a store that each iteration makes once.
    fn stride(&self, edge: usize) -> Option<(String, i128, u64)> {
        let Conditions { invariant, guesser, .. } = self.conditions;
        guesser.leader.filter(|leader| !self.conditions.reads_memory(*leader))?;
        let (iteration, span) = (invariant.iteration, self.code.functions.edges[edge].span);
        let &(_, address) = iteration.destinations.iter().find(|(edge, _)| {
            self.code.site.program.edge(*edge).span == span && iteration.is_certain(*edge)
        })?;
        let stride = invariant.slope(address).filter(|stride| *stride != 0)?;
        let (pointer, offset) = iteration.split(address)?;
        let (pointer, offset) = (self.conditions.named(pointer)?, self.conditions.atom(offset)?);
        let first =
            Named { text: format!("(char *){} + {}", pointer.text, offset.text), ..pointer };
        Some((self.names.save("char *", &first), stride, self.stores.get(&edge)?.width?))
    }

    /// Asserts at a store that it lies within `size` bytes from `start`.
    fn check(&mut self, store: &Store, start: &str, size: &str) {
        let (unit, within) = (self.names.unit, &self.within);
        let (open, close) = if let Some(bytes) = store.size {
            (format!("{within}(("), format!("), ({}), {start}, {size})", spelling(unit, bytes)))
        } else {
            let ty = format!("__typeof__({})", spelling(unit, store.target));
            let width = store.width.expect("an lvalue has a size");
            (format!("(*({ty} *){within}(&("), format!("), {width}, {start}, {size}))"))
        };
        self.checks.insert((unit.ast().expr_range(store.target), open, close));
    }

    /// The definition of the function that checks the range of a store.
    fn range_check(&self) -> String {
        let Self { assert, within, names, .. } = self;
        let (at, start) = (names.offset("at"), names.offset("start"));
        let mut lines = vec![
            format!("static void {assert}(_Bool);"),
            format!("static void *{within}(void *at, {SIZE} width,"),
            format!("    void *start, {SIZE} size) {{"),
        ];
        if names.dialect == Dialect::Cbmc {
            lines.push(format!("  {assert}(__CPROVER_same_object(at, start));"));
        }
        lines.push(format!("  {assert}(width <= size);"));
        lines.push(format!("  {assert}({at} - {start} <= size - width);"));
        lines.join("\n") + "\n  return at;\n}\n"
    }

    /// The assertions that no write changes, under another name, a pointer that the frame relies on.
    fn separations(&self) -> Result<Vec<String>, String> {
        let (names, mut pairs) = (self.names, BTreeSet::new());
        for holder in self.trusted.iter().flat_map(Base::holders) {
            for written in names.frame.memory.keys().filter(|written| *written != holder) {
                if !matches!((holder, written), (Base::Object(_), Base::Object(_))) {
                    pairs.insert([holder.min(written), holder.max(written)]);
                }
            }
        }
        let assertion = |pair: [&Base; 2]| {
            let [one, other] = pair.map(|base| names.base(base).ok_or_else(|| names.unnamed(base)));
            let (one, other) = (one?.text, other?.text);
            if names.dialect == Dialect::Competition {
                return Err(format!("'{one}' and '{other}' may point into the same object"));
            }
            let unless_null = if names.object(pair[1]).is_some() {
                String::new()
            } else {
                format!("!{other} || ")
            };
            Ok(format!("{}({unless_null}!__CPROVER_same_object({one}, {other}));", self.assert))
        };
        pairs.into_iter().map(assertion).collect()
    }

    /// The statements that lead from the entry of the loop to its head after any iteration. Each
    /// conjunct follows the havocs and definitions of all that it reads.
    fn skipping(&mut self, conjuncts: &[Conjunct], wanted: &Guesses) -> Vec<String> {
        let is_late =
            |&var: &VarId| is_defined(conjuncts, var) || self.conditions.reads_memory(var);
        let assumed = conjuncts.iter().filter(|conjunct| conjunct.definition.is_none());
        let (late, early): (Vec<_>, Vec<_>) =
            assumed.partition(|it| it.id.is_proposed || it.vars.iter().any(is_late));
        let assume = |Conjunct { id, text, .. }: &Conjunct| match wanted {
            Guesses::OnTrial(_) if id.is_proposed => {
                format!("{}({text}) /* {} */;", self.assume, id.refutation())
            }
            _ => format!("{}({text});", self.assume),
        };
        let mut statements = self.havocs.clone();
        statements.extend(early.into_iter().map(assume));
        if !self.sweeps.is_empty() {
            let iterations = self.conditions.iterations(1).expect("a sweep needs a leader");
            statements.push(format!("{} = {iterations};", self.count));
            statements.push(format!("{}({} > 0);", self.assume, self.count));
            statements.extend(self.sweeps.iter().cloned());
            self.obligations.push(format!("{iterations} == {} + 1", self.count));
        }
        let definitions = conjuncts.iter().flat_map(|conjunct| &conjunct.definition);
        statements.extend(definitions.map(|(_, assignment)| assignment.clone()));
        statements.extend(late.into_iter().map(assume));
        statements
    }

    /// Declares the functions and the saved values that the `statements` and the checks need.
    fn declare(&mut self, statements: &[String]) -> Result<(), String> {
        let mut text = statements.concat();
        for ((start, end), open, close) in self.checks.clone() {
            text += &close;
            self.out.wrap(Wrapper { range: start as usize..end as usize, open, close });
        }
        self.out.lines(&self.names.declarations(&text));
        if !self.checks.is_empty() {
            text += &self.range_check();
            self.out.declare(self.range_check());
        }
        for (result, name, parameters) in BUILTINS.iter().filter(|it| text.contains(it.1)) {
            self.out.declare(format!("extern {result} {name}({parameters});\n"));
        }
        if text.contains("__CPROVER_") {
            self.out.add_directives(header::ONLY_FOR_CBMC, header::ONLY_FOR_CBMC_ADVICE);
        }
        if text.contains("__VERIFIER_nondet_memory") {
            // The definition calls the function that yields any byte.
            self.out.nondet(ScalarType::Int(IntTy { bits: 8, signed: false }))?;
            self.out.add_directives(header::NONDET_MEMORY, NONDET_MEMORY_ADVICE);
        }
        let assume = &self.assume;
        self.out.declare("extern void abort(void);\n".to_owned());
        self.out.declare(format!("static void {assume}(_Bool holds) {{ if (!holds) abort(); }}\n"));
        self.out.require("abort", "void", None)
    }

    /// The statements that check the invariant and the obligations at the next head.
    fn assertions(
        &mut self,
        conjuncts: &[Conjunct],
        wanted: &Guesses,
    ) -> Result<Vec<String>, String> {
        if let Guesses::OnTrial(_) = wanted {
            return self.trials(conjuncts.iter());
        }
        let conditions = conjuncts.iter().map(|it| &it.text).chain(&self.obligations);
        Ok(conditions.map(|holds| format!("{}({holds});", self.assert)).collect())
    }

    /// The statements that report each of the `conjuncts` that does not hold.
    fn trials<'c>(
        &mut self,
        conjuncts: impl Iterator<Item = &'c Conjunct>,
    ) -> Result<Vec<String>, String> {
        self.out
            .declare(format!("static void {}(int loop, int guess) {{}}\n", GuessId::REFUTATION));
        // The choice keeps one wrong guess from hiding another.
        let choice = self.choice()?;
        let trial = |Conjunct { id, text, .. }: &Conjunct| {
            format!("if ({choice} && !({text})) {};", id.refutation())
        };
        Ok(conjuncts.map(trial).collect())
    }

    /// A label like `la_word_12_3`, after the line and the column of the loop.
    fn label(&self, word: &str) -> String {
        let at = self.code.site.program.location(self.code.site.statement.span);
        self.names.fresh("la", &format!("{word}_{}_{}", at.line, at.column))
    }

    fn is_made_of_goto(&self) -> bool {
        matches!(self.code.site.statement.kind, SiteKind::Goto { .. })
    }

    /// Begins a loop whose rounds end with an iteration that makes an opaque call. Returns the
    /// statement that begins the next round.
    fn begin_rounds(&mut self) -> String {
        let before = self.names.fresh("la", "calls");
        // A `for` would capture the `break` and `continue` in a loop of `goto`.
        let (header, next_round) = if self.is_made_of_goto() {
            let label = self.label("round");
            (format!("{label}: "), format!("goto {label}"))
        } else {
            ("for (;;) ".to_owned(), "continue".to_owned())
        };
        self.out.line(&header).begin().text(" /* No iteration with an opaque call is skipped. */");
        self.out.line(&format!("unsigned long long {before} = {OPAQUE_CALLS};"));
        format!("if ({OPAQUE_CALLS} != {before}) {next_round};")
    }

    fn finish(
        mut self,
        conjuncts: &[Conjunct],
        wanted: &Guesses,
        tests_contract: bool,
    ) -> Result<Template, String> {
        let (mut entry, skipping) = (self.separations()?, self.skipping(conjuncts, wanted));
        let initial = conjuncts.iter().filter(|it| !it.is_exempt_at_entry);
        if let Guesses::OnTrial(_) = wanted {
            // The evaluation of a proposed guess must pass its checks at the entry too.
            entry.extend(self.trials(initial.filter(|it| tests_contract || it.id.is_proposed))?);
        } else if tests_contract {
            entry.extend(initial.map(|it| format!("{}({});", self.assert, it.text)));
        }
        if !self.sweeps.is_empty() {
            entry.push(format!("long long {} = 0;", self.count));
        }
        let mut at_head = self.assertions(conjuncts, wanted)?;
        let has_obligations = !(entry.is_empty() && at_head.is_empty() && self.checks.is_empty());
        let has_rounds = !self.code.opaque_calls.is_empty();
        if has_rounds {
            at_head.insert(0, self.begin_rounds());
        }
        self.declare(&[&entry[..], &skipping, &at_head].concat())?;
        self.out.lines(&entry);
        if self.is_made_of_goto() {
            self.goto_iteration(&skipping, &at_head)?;
        } else {
            self.iteration(&skipping, &at_head)?;
        }
        if has_rounds && !self.is_made_of_goto() {
            self.out.line("break;");
        }
        if has_rounds {
            self.out.end();
        }

        let mut assumptions = self.code.assumptions.clone();
        if skipping.iter().any(|statement| statement.contains("__CPROVER_havoc_")) {
            assumptions.insert(header::POINTERS_ASSUMPTION);
        }
        let span = self.code.site.statement.span;
        let opaque_calls =
            self.code.opaque_calls.iter().map(|&(start, end)| Span { start, end, ..span });
        Ok(Template {
            has_obligations,
            guesses: conjuncts.iter().map(|conjunct| conjunct.id).collect(),
            assumptions,
            opaque_calls: opaque_calls.collect(),
            ..self.out.close()
        })
    }

    /// Like [`Self::iteration`], for a loop of `goto`. The iteration begins behind the label of the
    /// head, so only a complete iteration comes to that label.
    fn goto_iteration(&mut self, skipping: &[String], at_head: &[String]) -> Result<(), String> {
        let (choice, begin) = (self.choice()?, self.label("iteration"));
        let Self { out, assume, .. } = self;
        out.line(&format!("if ({choice}) ")).begin();
        out.text(" /* Skip any number of iterations. */").lines(skipping).end();
        out.line(&format!("goto {begin};")).line("").hole(Piece::Step).text(" ").begin();
        out.lines(at_head).line(&format!("{assume}(0);")).end();
        out.line(&format!("{begin}:")).line("").hole(Piece::Body);
        Ok(())
    }

    /// Prints the first iteration or, after `skipping`, a later one. `at_head` follows if it is complete.
    fn iteration(&mut self, skipping: &[String], at_head: &[String]) -> Result<(), String> {
        let (site, choice) = (self.code.site, self.choice()?);
        let Self { out, assume, names, .. } = self;
        let (later, repeats) = (names.fresh("la", "later"), names.fresh("la", "repeats"));
        let clauses = clauses_at(site.file(), site.statement).expect("it is a precondition");
        let test = match site.file().within(&clauses.cond) {
            [] | [Token { text: "1", .. }] => Test::Never,
            _ if site.statement.kind == SiteKind::DoWhile => Test::Last,
            _ => Test::First,
        };
        if test == Test::First {
            out.line(&format!("int {later} = {choice};")).line(&format!("if ({later}) "));
        } else {
            out.line(&format!("if ({choice}) "));
        }
        out.begin().text(" /* Skip any number of iterations. */").lines(skipping);
        if test == Test::Last
            && site.require_pure_condition().is_ok()
            && self.code.opaque_calls.is_empty()
            && site.facts.asynchronous.is_none()
        {
            out.line(&format!("{assume}((")).hole(Piece::Cond).text("));");
        }
        out.end();
        if test == Test::First {
            out.line("if (").hole(Piece::Cond).text(") ").begin();
        }

        let body = site.file().within(&clauses.body);
        let jumps = body.iter().any(|token| matches!(token.text, "break" | "continue"));
        if jumps {
            out.line(&format!("int {repeats} = 0; /* Stays 0 after a break. */"))
                .line("do ")
                .hole(Piece::Body);
            out.text(&format!(" while (({repeats} = 1, 0));"));
            out.line(&format!("if ({repeats}) ")).begin();
        } else {
            out.line("").hole(Piece::Body);
        }
        if !clauses.step.is_empty() {
            out.line("").hole(Piece::Step).text(";");
        }
        let stop = format!("{assume}(0);");
        match test {
            Test::Never => out.lines(at_head).line(&stop),
            Test::First => {
                out.lines(at_head).line(&format!("{assume}(!(")).hole(Piece::Cond).text("));")
            }
            Test::Last => out
                .line("if (")
                .hole(Piece::Cond)
                .text(") ")
                .begin()
                .lines(at_head)
                .line(&stop)
                .end(),
        };
        if jumps {
            out.end();
        }
        if test == Test::First {
            out.end().text(&format!(" else {assume}(!{later});"));
        }
        Ok(())
    }
}

/// When an iteration tests the condition of its loop.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Test {
    First,
    Last,
    Never,
}

/// The scalar type of which a function yields any value.
fn scalar(ty: &Type) -> Option<ScalarType> {
    if ty.kind == Kind::Bool {
        return Some(ScalarType::Bool);
    }
    ty.integer().map(ScalarType::Int)
}
