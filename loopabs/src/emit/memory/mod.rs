// SPDX-License-Identifier: Apache-2.0
//! Memory abstraction as C code, for loops that move pointers or write to memory.
//!
//! The loop becomes one arbitrary iteration. Before it, pointers get any offset in their objects,
//! and the frame, a list of ranges of memory, gets any contents. This module only prints: the frame
//! is guessed as for a loop with a contract, and the invariant by `strategy::memory`. The emitted code
//! asserts both, so a wrong guess costs a proof, not soundness.

mod terms;
mod writes;

use std::collections::{BTreeMap, BTreeSet};

use c_sema::{SemanticModel, UnitModel};
use c_syntax::edit::Wrapper;
use cfa::{Fault, IntTy, LoopSite, ScalarType, SiteKind, Span, VarId};
use cfa_passes::iteration::{Base, Hints, Pointer};

use self::terms::{displaced, unless_null};
use self::writes::{Frame, Frames, PointerVariable, Store, spelling, unknown_object};
use crate::builder::{Builder, COUNT, Term};
use crate::context::Site;
use crate::effects::Facts;
use crate::emit::{self, Piece, Printer, Template, check_function};
use crate::strategy::memory::Claim;
use crate::strategy::memory::invariant::Invariant;
use crate::strategy::memory::iteration::Iteration;

/// The built-in functions that emitted code may use.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Builtins {
    /// The built-in functions of CBMC, which `cpa-verify` knows too.
    Cbmc,
    /// The built-in functions of SV-COMP. They cannot name the whole object of a pointer, so fewer
    /// loops qualify.
    Competition,
}

const SIZE: &str = "__typeof__(sizeof 0)";
const OFFSET: ScalarType = ScalarType::Int(IntTy { bits: 64, signed: true });

/// For each loop of the program, the C code of its memory abstraction, or the reason why that
/// strategy does not apply.
pub(crate) fn templates(facts: &Facts<'_>, builtins: Builtins) -> Vec<Result<Template, String>> {
    let program = facts.program;
    let sources = &program.checked.sources[..program.checked.module.library];
    let trees = Vec::from_iter(sources.iter().map(|source| c_syntax::parse(&source.text).ok()));
    let mut model = SemanticModel::new(&program.options);
    let unparsed = Default::default();
    for (ast, source) in trees.iter().zip(sources) {
        model.add(ast.as_ref().unwrap_or(&unparsed), &source.text);
    }
    let invariants = cpa_core::Invariants::new();
    let hints = Hints { arrays: program.loop_sites.arrays.clone(), ..Hints::default() };
    let mut frames = Frames::new(program, &hints);
    let template = |statement: &LoopSite| {
        let frames = frames.as_mut().ok_or("the program has been transformed")?;
        let site = Site::of_statement(facts, statement, &invariants)?;
        emit::check_preconditions(&site)?;
        let file = statement.span.file as usize;
        let ast = trees[file].as_ref().ok_or("a function of the file cannot be parsed")?;
        if program.options.faults.contains(&Fault::UninitializedRead) {
            return Err("initialisation is checked".to_owned());
        }
        if !ast.cleanups.is_empty() {
            return Err("the file has cleanup functions".to_owned());
        }
        let unit = model.unit(file, ast);
        print(&site, unit, &frames.of(&site, unit)?, builtins)
    };
    program.loop_sites.sites.iter().map(template).collect()
}

fn print(
    site: &Site<'_>,
    unit: UnitModel<'_>,
    frame: &Frame<'_>,
    builtins: Builtins,
) -> Result<Template, String> {
    // Nested loops need different names, since an inner store is checked against all frames.
    let parent = |inner: &usize| site.program.loop_sites.sites[*inner].parent;
    let depth = std::iter::successors(site.statement.parent, parent).count();
    let prefixes = (0..).map(|number| format!("la{number}_"));
    let prefix = prefixes.filter(|prefix| !unit.text().contains(prefix)).nth(depth);
    let prefix = prefix.expect("finitely many names are taken");
    let (builder, refuted) = (Builder::new(site), BTreeSet::new());
    let iteration = Iteration::of(&builder);
    let invariant = Invariant::new(&builder, &iteration, &refuted);
    let mut code = Code {
        site,
        builder: &builder,
        iteration: &iteration,
        invariant: &invariant,
        printer: Printer::open(site),
        check: check_function(site.program, site.statement.span),
        prefix: &prefix,
        builtins,
        auxiliaries: BTreeMap::from([(invariant.counter, format!("{prefix}count"))]),
        entry: Vec::new(),
        later: Vec::new(),
        asserted: Vec::new(),
        ranges: BTreeMap::new(),
    };
    let mut conjuncts = invariant.conjuncts();
    // The havoc of a pointer accounts for its guesses, and that of a variable for its step.
    conjuncts.retain(|&(claim, _)| match claim {
        Claim::Step(var) | Claim::Rises(var) | Claim::Falls(var) if code.pointer(var).is_some() => {
            false
        }
        Claim::Step(var) => code.cell(var).is_some() && invariant.steps[&var] != 0,
        _ => invariant.is_reliable(claim),
    });
    let (bounds, others): (Vec<_>, Vec<_>) =
        conjuncts.into_iter().partition(|(claim, _)| matches!(claim, Claim::Bound(_)));
    code.assume_all(bounds);
    frame.stores.iter().try_for_each(|(span, store)| code.store(unit, *span, store))?;
    frame.variables.iter().try_for_each(|var| code.havoc_variable(*var))?;
    frame.pointers.iter().try_for_each(|(name, pointer)| code.havoc_pointer(name, pointer))?;
    code.assume_all(others);
    code.finish()
}

/// The start and the size of a range of memory, as C.
type Range = (String, String);

/// The C code of the memory abstraction of one loop, while it is being assembled.
struct Code<'a> {
    site: &'a Site<'a>,
    builder: &'a Builder<'a>,
    iteration: &'a Iteration<'a>,
    invariant: &'a Invariant<'a>,
    printer: Printer<'a>,
    /// The name of the generated C function that asserts the loop's proof obligations.
    check: String,
    prefix: &'a str,
    builtins: Builtins,
    /// The names of the auxiliary variables of terms that have been declared.
    auxiliaries: BTreeMap<VarId, String>,
    /// Declarations that save values when the loop is entered.
    entry: Vec<String>,
    /// Statements that lead from the entry of the loop to its head after any number of iterations.
    later: Vec<String>,
    /// All conditions that the statements in `later` assume.
    asserted: Vec<String>,
    /// The ranges that the statements in `later` havoc, keyed by pointer and by size if the size is
    /// constant.
    ranges: BTreeMap<(String, Option<u64>), Range>,
}

impl<'a> Code<'a> {
    /// Emits a declaration that saves the C expression `value` in a new variable of type `ty` when
    /// the loop is entered. Returns the variable's name, of which `role` is a part.
    fn save(&mut self, ty: &str, role: &str, value: &str) -> String {
        let name = format!("{}{role}{}", self.prefix, self.entry.len());
        self.entry.push(format!("{ty} {name} = {value};"));
        name
    }

    /// Returns the C text `__CPROVER_name(arguments)`, and adds the function's prototype to the
    /// emitted code.
    fn builtin(&mut self, name: &str, arguments: &str) -> String {
        let (result, parameters) = match name {
            "same_object" => ("_Bool", "const void *, const void *".to_owned()),
            "havoc_slice" => ("void", format!("void *, {SIZE}")),
            "havoc_object" => ("void", "void *".to_owned()),
            _ => (SIZE, "const void *".to_owned()),
        };
        self.printer.declare(format!("extern {result} __CPROVER_{name}({parameters});\n"));
        format!("__CPROVER_{name}({arguments})")
    }

    fn nondet_memory(&mut self, start: &str, size: &str) -> String {
        self.printer.declare(format!("extern void __VERIFIER_nondet_memory(void *, {SIZE});\n"));
        format!("__VERIFIER_nondet_memory({start}, {size})")
    }

    /// Adds the C condition `holds` to the guessed invariant: emits code that assumes it after the
    /// havoc, and records it to be asserted.
    fn assume(&mut self, holds: String) {
        self.later.push(format!("if (!({holds})) abort();"));
        self.asserted.push(holds);
    }

    /// Adds to the invariant the `guesses` that C can express.
    fn assume_all(&mut self, guesses: Vec<(Claim, Term<'a>)>) {
        for (_, holds) in guesses {
            if let Some(holds) = self.integer(holds) {
                self.assume(holds);
            }
        }
    }

    /// Adds the memory at the guessed address of a store to the frame, and emits its havoc: `width`
    /// bytes if the offset is known, or else the whole array or object. Returns the range's start
    /// and size as C; an invalid range is empty. `text` names the store in errors.
    fn range(&mut self, guess: &Pointer, width: Option<u64>, text: &str) -> Result<Range, String> {
        let (offset, size) = match (guess.offset.zip(width), &guess.array, &guess.base) {
            (Some((offset, width)), ..) => (offset, Some(width)),
            (None, Some(array), _) => (array.start, Some(array.end.abs_diff(array.start))),
            (None, None, Base::Object(id)) => (0, Some(self.site.program.objects[id.index()].size)),
            (None, None, Base::Value(_) | Base::Loaded(..)) => (0, None),
        };
        let base = self.base(&guess.base);
        let base = base.ok_or_else(|| format!("the object of '{text}' has no name at the loop"))?;
        let pointer = unless_null(&base, &displaced(&base, offset));
        if let Some(known) = self.ranges.get(&(pointer.clone(), size)) {
            return Ok(known.clone());
        }
        let at = self.save("char *", "at", &pointer);
        let (start, bytes, havoc) = match (self.builtins, size) {
            (Builtins::Competition, Some(size)) => {
                (at.clone(), size.to_string(), self.nondet_memory(&at, &size.to_string()))
            }
            (Builtins::Competition, None) => {
                return Err(format!("the range that is written at '{text}' is unknown"));
            }
            (Builtins::Cbmc, size) => {
                let [offset, whole] =
                    ["POINTER_OFFSET", "OBJECT_SIZE"].map(|name| self.builtin(name, &at));
                // Unless its size is a constant, `havoc_slice` of CBMC 6.6 misses the last element.
                if let Some(size) = size {
                    let havoc = self.builtin("havoc_slice", &format!("{at}, {size}"));
                    (at.clone(), format!("{offset} + {size} <= {whole} ? {size} : 0"), havoc)
                } else {
                    let start =
                        self.save("char *", "start", &format!("{at} ? {at} - {offset} : 0"));
                    let havoc = self.builtin("havoc_object", &start);
                    (start, whole, havoc)
                }
            }
        };
        let bytes = self.save(SIZE, "size", &format!("{at} ? ({bytes}) : 0"));
        // The choice keeps the executions in which the memory is invalid and is never written.
        let choice = self.printer.nondet(ScalarType::Bool)?;
        self.later.push(format!("if ({bytes} && {choice}) {havoc};"));
        self.ranges.insert((pointer, size), (start.clone(), bytes.clone()));
        Ok((start, bytes))
    }

    /// The address of the store or the copy at a span, if each complete iteration makes it once.
    fn destination(&self, span: Span) -> Option<Term<'a>> {
        let mut all = self.iteration.destinations.iter();
        let &(edge, address) = all.find(|(edge, _)| self.site.program.edge(*edge).span == span)?;
        self.iteration.is_certain(edge).then_some(address)
    }

    /// Emits a havoc of the bytes that the store at `span` has swept over in earlier iterations, as
    /// `a[i++] = 0` does. The store writes `width` bytes. Returns the range up to and including the
    /// current iteration, or `None` unless the address has a constant, non-zero stride.
    fn sweep(&mut self, span: Span, width: u64) -> Option<Range> {
        let address = self.destination(span)?;
        let stride = self.invariant.slope(address).filter(|stride| *stride != 0)?;
        let first = self.place(address)?;
        let first = self.save("char *", "start", &first);
        let hull = |last: String| {
            let distance = format!("{last} * {}", stride.abs());
            let start = if stride < 0 {
                format!("{first} - (long long)({distance})")
            } else {
                first.clone()
            };
            (start, format!("({distance} + {width})"))
        };
        let (start, size) = hull(format!("({}count - 1)", self.prefix));
        let havoc = self.nondet_memory(&start, &size);
        self.later.push(format!("{havoc};"));
        Some(hull(format!("{}count", self.prefix)))
    }

    /// Adds the ranges that a store is guessed to write to the loop's frame, and wraps the store's
    /// destination in an assertion that it lies in one of them.
    fn store(&mut self, unit: UnitModel<'_>, span: Span, store: &Store) -> Result<(), String> {
        let text = spelling(unit, store.target);
        // Only SV-COMP can havoc a range that grows with the iterations.
        let ranges = if self.builtins == Builtins::Competition
            && let Some(sweep) = store.width.and_then(|width| self.sweep(span, width))
        {
            BTreeSet::from([sweep])
        } else {
            let ranges = store.starts.iter().map(|start| self.range(start, store.width, &text));
            ranges.collect::<Result<_, _>>()?
        };
        let at = format!("{}target", self.prefix);
        let (width, open, end) = match store.size {
            None => {
                (format!("sizeof *{at}"), format!("(*({{ __typeof__({text}) *{at} = &("), "}))")
            }
            Some(size) => {
                (format!("({SIZE})({})", spelling(unit, size)), format!("({{ void *{at} = ("), "})")
            }
        };
        let mut cases = Vec::new();
        for (start, size) in ranges {
            let (same, offset) = match self.builtins {
                Builtins::Cbmc => {
                    let [own, first] = [&at, &start].map(|of| self.builtin("POINTER_OFFSET", of));
                    let same = self.builtin("same_object", &format!("{at}, {start}"));
                    (same + " && ", format!("{own} - {first}"))
                }
                Builtins::Competition => {
                    (String::new(), format!("({SIZE}){at} - ({SIZE})({start})"))
                }
            };
            cases.push(format!("({same}{width} <= {size} && {offset} <= {size} - {width})"));
        }
        let close = format!("); {}({}); {at}; {end}", self.check, cases.join(" || "));
        let (start, end) = unit.ast().expr_range(store.target);
        self.printer.wrap(Wrapper { range: start as usize..end as usize, open, close });
        Ok(())
    }

    /// Adds `lvalue == value` to the guessed invariant: emits the assignment `lvalue = value` in
    /// place of a havoc, and records the equation to be asserted.
    fn define(&mut self, lvalue: &str, value: &str) {
        self.later.push(format!("{lvalue} = {value};"));
        self.asserted.push(format!("{lvalue} == ({value})"));
    }

    fn havoc_variable(&mut self, var: VarId) -> Result<(), String> {
        if let Ok(name) = self.site.integer(var)
            && self.invariant.steps.contains_key(&var)
            && let Some(value) = self.integer(self.invariant.induction(var))
        {
            self.define(name, &value);
        } else if let Some((owner, _)) = self.site.owner_of_var(var)
            && owner.parts.is_none()
            && !self.iteration.is_pointer(var)
        {
            // No function yields any value of a type such as `__int128`.
            let (start, size) = (format!("&{}", owner.name), format!("sizeof {}", owner.name));
            let havoc = match self.builtins {
                Builtins::Cbmc => self.builtin("havoc_object", &start),
                Builtins::Competition => self.nondet_memory(&start, &size),
            } + ";";
            if !self.later.contains(&havoc) {
                self.later.push(havoc);
            }
        } else {
            self.later.extend(self.printer.havoc(&self.site.modified_variable(var)?)?);
        }
        Ok(())
    }

    /// Emits C code that gives the pointer `name` its value after any number of iterations: the
    /// offset that its constant step implies, or else any offset in one of its guessed objects.
    fn havoc_pointer(&mut self, name: &str, pointer: &PointerVariable) -> Result<(), String> {
        let ty = format!("__typeof__({name})");
        let first = self.save(&ty, "first", name);
        let Some(objects) = &pointer.objects else {
            let var = pointer.var.or_else(|| {
                let address = self.destination(pointer.span)?;
                Some(self.iteration.cells.iter().find(|cell| cell.addr.id == address.id)?.var)
            });
            if let Some(step) = var.and_then(|var| self.invariant.steps.get(&var)) {
                // A product with a negative constant is hard for a verifier that bit-blasts it.
                let sign = if *step < 0 { '-' } else { '+' };
                let distance = format!("{}count * ({} / sizeof *{name})", self.prefix, step.abs());
                self.define(name, &format!("{first} {sign} (long long)({distance})"));
                return Ok(());
            }
            self.later.push(format!("{name} = {first} + {};", self.printer.nondet(OFFSET)?));
            if self.builtins == Builtins::Cbmc {
                let same = self.builtin("same_object", &format!("{name}, {first}"));
                self.asserted.push(same);
            }
            self.asserted.push(format!("{name} == {first} + ({name} - {first})"));
            for (claim, order) in var
                .into_iter()
                .flat_map(|var| [(Claim::Rises(var), ">="), (Claim::Falls(var), "<=")])
            {
                if self.invariant.is_reliable(claim) {
                    self.assume(format!("{name} {order} {first}"));
                }
            }
            return Ok(());
        };
        let leaks = self.site.program.options.faults.contains(&Fault::MemoryLeak);
        if self.builtins == Builtins::Competition || leaks {
            return Err(format!("the pointer '{name}' may leave its object"));
        }
        let bases: Option<BTreeSet<_>> = objects.iter().map(|base| self.base(base)).collect();
        let mut value = displaced(&first, 0);
        let mut cases = vec![self.builtin("same_object", &format!("{name}, {first}"))];
        for base in bases.ok_or_else(|| unknown_object(name))?.iter().filter(|base| *base != name) {
            let at = self.save("char *", "at", &displaced(base, 0));
            value = format!("{} ? {at} : {value}", self.printer.nondet(ScalarType::Bool)?);
            cases.push(self.builtin("same_object", &format!("{name}, {at}")));
        }
        self.later.push(format!("{name} = ({ty})(({value}) + {});", self.printer.nondet(OFFSET)?));
        self.asserted.push(cases.join(" || "));
        Ok(())
    }

    fn finish(self) -> Result<Template, String> {
        let (mut out, prefix, check) = (self.printer, self.prefix, self.check);
        let (is_later, count) =
            (out.nondet(ScalarType::Bool)?, out.nondet(ScalarType::Int(COUNT))?);
        out.require("abort", "void", None)?;
        for declaration in &self.entry {
            out.line(declaration);
        }
        out.line(&format!("unsigned long long {prefix}count = 0;"));
        out.line(&format!("int {prefix}repeats = 0, {prefix}later = {is_later};"));
        out.line("/* The first iteration, or any later one that has the invariant. */");
        out.line(&format!("if ({prefix}later) {{")).line(&format!("  {prefix}count = {count};"));
        for statement in &self.later {
            out.line(&format!("  {statement}"));
        }
        let is_do = self.site.statement.kind == SiteKind::DoWhile;
        if is_do && self.site.require_pure_condition().is_ok() {
            out.line("  if (!(").hole(Piece::Cond).text(")) abort();");
        }
        out.line("}");
        if is_do {
            out.line("{");
        } else {
            out.line("if (").hole(Piece::Cond).text(") {");
        }
        out.line("  do ").hole(Piece::Body).text(" while ((");
        out.step().text(&format!("{prefix}repeats = 1, 0));"));
        out.line(&format!("  if ({prefix}repeats"));
        if is_do {
            out.text(" && (").hole(Piece::Cond).text(")");
        }
        out.text(") {").line("    /* The next iteration has the invariant. */");
        out.line(&format!("    {prefix}count++;"));
        for obligation in &self.asserted {
            out.line(&format!("    {check}({obligation});"));
        }
        if is_do {
            out.line("    abort();").line("  }").line("}");
        } else {
            out.line("    if (").hole(Piece::Cond).text(") abort();").line("  }");
            out.line(&format!("}} else if ({prefix}later) abort();"));
        }
        Ok(out.close_with_obligations())
    }
}
