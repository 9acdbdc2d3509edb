// SPDX-License-Identifier: Apache-2.0
//! Memory abstraction as C code, for loops that move pointers or write to memory.
//!
//! The loop becomes one arbitrary iteration. Before it, pointers get any offset in their objects,
//! and the frame, a list of ranges of memory, gets any contents. Invariant and frame are guessed
//! from the syntax and asserted in the emitted code: a wrong guess costs a proof, not soundness.

mod body;
mod coverage;
mod frames;
mod induction;
mod unit;

use std::collections::BTreeMap;

use c_sema::SemanticModel;
use c_syntax::ast::{Expr, ExprRef, Stmt};
use c_syntax::edit::Wrapper;
use cfa::{Fault, IntTy, LoopSite, ScalarType};
use cfa_passes::iteration::Hints;

use self::body::{Body, Store};
use self::coverage::Coverage;
use self::frames::{Anchor, Anchors};
use self::induction::Induction;
use self::unit::Unit;
use crate::context::Site;
use crate::effects::Facts;
use crate::emit::{self, Piece, Printer, Template, check_function};

/// The built-in functions that emitted code may use.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Builtins {
    /// Those of CBMC, which `cpa-verify` knows too.
    Cbmc,
    /// Those of SV-COMP. They cannot name the whole object of a pointer, so fewer loops qualify.
    Competition,
}

const SIZE: &str = "__typeof__(sizeof 0)";
const COUNT: ScalarType = ScalarType::Int(IntTy { bits: 64, signed: false });
const OFFSET: ScalarType = ScalarType::Int(IntTy { bits: 64, signed: true });

/// The code for each loop of the program, or why there is none.
pub(crate) fn templates(facts: &Facts<'_>, builtins: Builtins) -> Vec<Result<Template, String>> {
    let program = facts.program;
    let sources = &program.sources[..program.user_sources];
    let trees = Vec::from_iter(sources.iter().map(|source| c_syntax::parse(&source.text).ok()));
    let mut model = SemanticModel::new(&program.options);
    let unparsed = Default::default();
    for (ast, source) in trees.iter().zip(sources) {
        model.add(ast.as_ref().unwrap_or(&unparsed), &source.text);
    }
    let units = trees
        .iter()
        .enumerate()
        .map(|(file, ast)| Some(Unit::new(model.unit(file, ast.as_ref()?))));
    let units = Vec::from_iter(units);
    let invariants = cpa_core::Invariants::new();
    let hints = Hints::default();
    let module = coverage::with_all_stores(program);
    let mut coverage = module.as_ref().map(|module| Coverage::new(program, module, &hints));
    let template = |statement: &LoopSite| {
        let coverage = coverage.as_mut().ok_or("the program has been transformed")?;
        let site = Site::of_statement(facts, statement, &invariants)?;
        emit::check_preconditions(&site)?;
        let unit = units[statement.span.file as usize].as_ref();
        apply(&site, unit.ok_or("a function of the file cannot be parsed")?, coverage, builtins)
    };
    program.loop_sites.sites.iter().map(template).collect()
}

fn apply<'a>(
    site: &'a Site<'a>,
    unit: &'a Unit<'a>,
    coverage: &mut Coverage<'_>,
    builtins: Builtins,
) -> Result<Template, String> {
    let (program, span, ast) = (site.program, site.statement.span, unit.ast);
    if program.options.faults.contains(&Fault::UninitializedRead) {
        return Err("initialisation is checked".to_owned());
    }
    if !ast.cleanups.is_empty() {
        return Err("the file has cleanup functions".to_owned());
    }
    let found = ast.stmts.iter().filter(|(_, range)| *range == (span.start, span.end));
    let parts = found.map(|(stmt, _)| stmt).find_map(|stmt| match *stmt {
        Stmt::While(cond, body) | Stmt::DoWhile(body, cond) => Some((None, Some(cond), body)),
        Stmt::For { init, cond, body, .. } => Some((init, cond, body)),
        _ => None,
    });
    let (init, cond, statement) = parts.ok_or("the text of the loop cannot be delimited")?;
    let start = init.map_or(span.start + 1, |init| ast.stmt_range(init).1);
    let body = Body::new(unit, (start, span.end), |name| coverage.defined.contains(name))?;
    coverage.check(site, &body.listed)?;
    // Nested loops need different names, since an inner store is checked against all frames.
    let parents = |it: &usize| program.loop_sites.sites[*it].parent;
    let depth = std::iter::successors(site.statement.parent, parents).count();
    let mut prefixes = (0..).map(|number| format!("la{number}_"));
    let prefix = prefixes.by_ref().filter(|it| !unit.text.contains(it)).nth(depth);
    let prefix = prefix.expect("finitely many names are taken");
    let induction = Induction::new(&body, cond, ast.stmt_range(statement), &prefix);
    let mut code = Code {
        printer: Printer::open(site),
        check: check_function(program, span),
        body: &body,
        induction,
        prefix: &prefix,
        builtins,
        entry: Vec::new(),
        havoc: Vec::new(),
        assumed: Vec::new(),
        asserted: Vec::new(),
        frames: BTreeMap::new(),
    };
    body.stores.iter().try_for_each(|store| code.store(*store))?;
    for (name, assignments) in &body.variables {
        let leaks = program.options.faults.contains(&Fault::MemoryLeak);
        code.variable(name, assignments, leaks)?;
    }
    code.finish(site.statement.kind == cfa::SiteKind::DoWhile)
}

/// The parts of the emitted code.
struct Code<'c, 'a> {
    printer: Printer<'a>,
    /// The function that checks obligations.
    check: String,
    body: &'c Body<'a>,
    induction: Induction<'c, 'a>,
    prefix: &'c str,
    builtins: Builtins,
    /// Declarations that save values at the beginning of the first iteration.
    entry: Vec<String>,
    /// Statements that lead to the beginning of any later iteration.
    havoc: Vec<String>,
    /// The conjuncts of the invariant that `havoc` does not establish.
    assumed: Vec<String>,
    /// The other conjuncts, for the next iteration.
    asserted: Vec<String>,
    /// The names of the start and the size of each anchor.
    frames: BTreeMap<Anchor, (String, String)>,
}

impl Code<'_, '_> {
    /// Declares a variable at the entry; returns its name.
    fn save(&mut self, ty: &str, role: &str, value: &str) -> String {
        let name = format!("{}{role}{}", self.prefix, self.entry.len());
        self.entry.push(format!("{ty} {name} = {value};"));
        name
    }

    /// A call of one of CBMC's functions.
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

    /// Gives any contents to `size` bytes at `start` if that is a constant, and else to the whole
    /// object. With any other size, `havoc_slice` of CBMC 6.6 misses the last array element.
    fn cprover_havoc(&mut self, start: &str, size: Option<&str>) -> String {
        let object = self.builtin("havoc_object", start);
        let Some(size) = size else { return object };
        let slice = self.builtin("havoc_slice", &format!("{start}, {size}"));
        format!("__builtin_constant_p({size}) ? {slice} : {object}")
    }

    /// Adds an anchor to the frame; returns its start and size. An invalid one is empty.
    fn frame(&mut self, anchor: Anchor) -> Result<(String, String), String> {
        if let Some(known) = self.frames.get(&anchor) {
            return Ok(known.clone());
        }
        let at = self.save("char *", "at", &format!("(char *)({})", anchor.pointer));
        let (start, size) = match (self.builtins, &anchor.size) {
            (Builtins::Competition, Some(size)) => (at.clone(), size.clone()),
            (Builtins::Competition, None) => {
                return Err(format!(
                    "the range that is written at '{}' is unknown",
                    anchor.pointer
                ));
            }
            (Builtins::Cbmc, size) => {
                let [offset, whole] =
                    ["POINTER_OFFSET", "OBJECT_SIZE"].map(|it| self.builtin(it, &at));
                match size {
                    Some(size) => {
                        (at.clone(), format!("{offset} + {size} <= {whole} ? {size} : 0"))
                    }
                    None => (
                        self.save("char *", "start", &format!("{at} ? {at} - {offset} : 0")),
                        whole,
                    ),
                }
            }
        };
        let size = self.save(SIZE, "size", &format!("{at} ? ({size}) : 0"));
        // The choice keeps the executions in which the memory is invalid and is never written.
        let choice = self.printer.nondet(ScalarType::Bool)?;
        let havoc = match self.builtins {
            Builtins::Cbmc => self.cprover_havoc(&start, anchor.size.as_deref()),
            Builtins::Competition => self.nondet_memory(&start, &size),
        };
        self.havoc.push(format!("if ({size} && {choice}) {havoc};"));
        self.frames.insert(anchor, (start.clone(), size.clone()));
        Ok((start, size))
    }

    /// Adds the target of a store to the frame, and makes the store check that it is in there.
    fn store(&mut self, store: Store) -> Result<(), String> {
        let (unit, prefix) = (self.body.unit, self.prefix);
        // Only SV-COMP can havoc a range that grows with the iterations.
        let sweep = self.induction.sweep(store).filter(|_| self.builtins == Builtins::Competition);
        let ranges = if let Some(sweep) = sweep {
            let start = self.save("char *", "start", &format!("(char *)({})", sweep.first));
            let (earlier, size) = sweep.hull(&start, &format!("({prefix}count - 1)"));
            let havoc = self.nondet_memory(&earlier, &size);
            self.havoc.push(format!("{havoc};"));
            vec![sweep.hull(&start, &format!("{prefix}count"))]
        } else {
            let mut anchors = Anchors::new(self.body);
            match store {
                Store::Lvalue(lvalue) => anchors.of_lvalue(lvalue)?,
                Store::Bytes { pointer, .. } => anchors.of_pointer(pointer)?,
            }
            anchors.found.into_iter().map(|it| self.frame(it)).collect::<Result<_, _>>()?
        };
        let at = format!("{prefix}target");
        let (expr, width, before, close) = match store {
            Store::Lvalue(lvalue) => {
                let before = format!("(*({{ __typeof__({}) *{at} = &(", unit.spelling(lvalue));
                (lvalue, format!("sizeof *{at}"), before, "}))")
            }
            // The size is evaluated twice, so the call must not change it.
            Store::Bytes { pointer, size }
                if self.body.is_pure(size) && self.body.is_pure(pointer) =>
            {
                let width = format!("({SIZE})({})", unit.spelling(size));
                (pointer, width, format!("({{ void *{at} = ("), "})")
            }
            Store::Bytes { .. } => {
                return Err("the arguments of a copy have side effects".to_owned());
            }
        };
        let mut cases = Vec::new();
        for (start, size) in ranges {
            let (same, offset) = match self.builtins {
                Builtins::Cbmc => (
                    self.builtin("same_object", &format!("{at}, {start}")) + " && ",
                    format!(
                        "{} - {}",
                        self.builtin("POINTER_OFFSET", &at),
                        self.builtin("POINTER_OFFSET", &start)
                    ),
                ),
                Builtins::Competition => {
                    (String::new(), format!("({SIZE}){at} - ({SIZE})({start})"))
                }
            };
            cases.push(format!("({same}{width} <= {size} && {offset} <= {size} - {width})"));
        }
        cases.extend(cases.is_empty().then(|| "0".to_owned()));
        let after = format!("); {}({}); {at}; {close}", self.check, cases.join(" || "));
        let (start, end) = unit.ast.expr_range(expr);
        self.printer.wrap(Wrapper {
            range: start as usize..end as usize,
            open: before,
            close: after,
        });
        Ok(())
    }

    /// Gives a variable any value that the invariant permits.
    fn variable(&mut self, name: &str, assignments: &[ExprRef], leaks: bool) -> Result<(), String> {
        let (body, prefix) = (self.body, self.prefix);
        let is_pointer = body.unit.is_pointer(assignments[0]);
        let (ty, first) = (format!("__typeof__({name})"), format!("{prefix}first_{name}"));
        let declaration = format!("{ty} {first} = {name};");
        if let Some(step) = self.induction.step(name) {
            // A product with a negative constant is hard for a verifier that bit-blasts it.
            let (sign, step) = (if step < 0 { '-' } else { '+' }, step.abs());
            let after = |count: &str| match is_pointer {
                true => format!("{first} {sign} (long long)({count} * {step})"),
                false => format!("({ty})({first} {sign} {count} * {step})"),
            };
            self.entry.push(declaration);
            self.havoc.push(format!("{name} = {};", after(&format!("{prefix}count"))));
            self.asserted.push(format!("{name} == {}", after(&format!("({prefix}count + 1)"))));
            return Ok(());
        }
        let order = self.induction.monotone(name);
        self.assumed.extend(order.map(|order| format!("{name} {order} {first}")));
        if is_pointer || order.is_some() {
            self.entry.push(declaration);
        }
        if !is_pointer {
            self.havoc.push(format!("{name} = ({ty}){};", self.printer.nondet(COUNT)?));
            return Ok(());
        }
        let offset = self.printer.nondet(OFFSET)?;
        let is_set = |it: &ExprRef| matches!(body.unit.ast.expr(*it), Expr::Assign(None, ..));
        if !assignments.iter().any(is_set) {
            self.havoc.push(format!("{name} = {first} + {offset};"));
            if self.builtins == Builtins::Cbmc {
                let same = self.builtin("same_object", &format!("{name}, {first}"));
                self.asserted.push(same);
            }
            self.asserted.push(format!("{name} == {first} + ({name} - {first})"));
            return Ok(());
        }
        if self.builtins == Builtins::Competition || leaks {
            return Err(format!("the pointer '{name}' may leave its object"));
        }
        let mut anchors = Anchors::new(body);
        let (&name, _) = body.variables.get_key_value(name).expect("it is assigned");
        anchors.of_variable(name, true)?;
        let (mut value, mut cases) = (format!("(char *){first}"), Vec::new());
        cases.push(self.builtin("same_object", &format!("{name}, {first}")));
        for anchor in anchors.found.into_iter().filter(|anchor| anchor.pointer != name) {
            let at = self.save("char *", "at", &format!("(char *)({})", anchor.pointer));
            value = format!("{} ? {at} : {value}", self.printer.nondet(ScalarType::Bool)?);
            cases.push(self.builtin("same_object", &format!("{name}, {at}")));
        }
        self.havoc.push(format!("{name} = ({ty})(({value}) + {offset});"));
        self.asserted.push(cases.join(" || "));
        Ok(())
    }

    fn finish(mut self, is_do: bool) -> Result<Template, String> {
        let (prefix, count) = (self.prefix, format!("{}count", self.prefix));
        let mut choice = vec![format!("{count} = {};", self.printer.nondet(COUNT)?)];
        for bound in self.induction.bounds() {
            let last = self.save("unsigned long long", "last", &bound);
            choice.push(format!("if (!({count} - 1 < {last})) abort();"));
            self.asserted.push(format!("{count} < {last}"));
        }
        self.assumed.extend(self.induction.retained_conditions());
        let is_later = self.printer.nondet(ScalarType::Bool)?;
        let assumptions = self.assumed.iter().map(|it| format!("if (!({it})) abort();"));
        let (mut out, check) = (self.printer, &self.check);
        out.require("abort", "void", None)?;
        if is_do {
            out.line("{");
        } else {
            out.line("if (").hole(Piece::Cond).text(") {");
        }
        self.entry.push(format!("unsigned long long {count} = 0;"));
        self.entry.push(format!("int {prefix}repeats = 0;"));
        self.entry
            .push("/* The first iteration, or any later one that has the invariant. */".into());
        self.entry.push(format!("if ({is_later}) {{"));
        for line in &self.entry {
            out.line(&format!("  {line}"));
        }
        for line in choice.into_iter().chain(self.havoc).chain(assumptions) {
            out.line(&format!("    {line}"));
        }
        out.line("  }").line("  do ").hole(Piece::Body).text(" while ((");
        out.step().text(&format!("{prefix}repeats = 1, 0));"));
        out.line(&format!("  if ({prefix}repeats && (")).hole(Piece::Cond).text(")) {");
        out.line("    /* The next iteration has the invariant. */");
        for obligation in self.asserted.iter().chain(&self.assumed) {
            out.line(&format!("    {check}({obligation});"));
        }
        out.line("    abort();").line("  }").line("}");
        Ok(out.close_with_obligations())
    }
}
