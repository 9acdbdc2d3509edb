// SPDX-License-Identifier: Apache-2.0
//! Prints a summary as a C compound statement with holes for the clauses of the loop.

use std::collections::BTreeSet;

use c_syntax::edit::Wrapper;
use cfa::{ExprId, IntTy, Part, ScalarType, SiteKind, Span};

use super::obligations::check_function;
use super::subtraction::c_expression;
use super::{GuessId, clauses_at};
use crate::context::Site;
use crate::modified::Modified;
use crate::summary::{Guard, Stmt, Summary};

const TOO_LARGE: &str = "an expression of the summary is too large";

/// A piece of the C code of a summary: literal text, or a placeholder for a clause or the body of
/// the original loop.
#[derive(Clone, Debug)]
pub(crate) enum Piece {
    /// C code; the indentation of the loop is added after each line break.
    Text(String),
    Init,
    Cond,
    Step,
    Body,
    /// The text of the loop before its body.
    Header,
    /// The text of the loop after its header.
    Rest,
}

/// The C code of a summary, with placeholders for the clauses and the body of the original loop.
#[derive(Clone, Debug, Default)]
pub(crate) struct Template {
    pub(super) pieces: Vec<Piece>,
    /// Prototypes of the functions that the code calls and that are not declared before the loop.
    pub(super) prototypes: BTreeSet<String>,
    /// Whether the code calls the loop's [`check_function`].
    pub(super) has_obligations: bool,
    /// The checks of the stores in the loop, at their bytes in the preprocessed file.
    pub(super) wrappers: Vec<Wrapper>,
    /// The guesses that the code asserts.
    pub(crate) guesses: Vec<GuessId>,
    /// The calls that no skipped iteration makes, and that the program must therefore count.
    pub(crate) opaque_calls: Vec<Span>,
    /// The text in which calls are skipped even if they are opaque.
    pub(super) skips_calls_in: Vec<Span>,
    /// What the code assumes about the program and about the other verifier.
    pub(super) assumptions: BTreeSet<&'static str>,
    /// What the user must know to run the other verifier.
    pub(super) advice: Vec<String>,
    /// The directives without which another verifier could misread the code.
    pub(super) directives: Vec<&'static str>,
    /// Declarations with contracts for the functions that the loop calls.
    pub(super) callee_contracts: Vec<String>,
}

impl Template {
    /// Prints `summary` as C. Fails if the program gives another meaning to a function that the
    /// code needs.
    pub(crate) fn new(site: &Site<'_>, summary: &Summary) -> Result<Self, String> {
        let mut printer = Printer::open(site);
        summary.stmts.iter().try_for_each(|stmt| printer.stmt(summary, stmt))?;
        let callees = site.effects.callees.iter().map(|callee| site.program.func(*callee).span);
        Ok(Self {
            skips_calls_in: callees.chain([site.statement.span]).collect(),
            ..printer.close()
        })
    }
}

/// A template under construction.
pub(crate) struct Printer<'a> {
    site: &'a Site<'a>,
    has_step: bool,
    depth: usize,
    template: Template,
}

impl<'a> Printer<'a> {
    /// Begins the compound statement, with the first clause of a `for`.
    pub(crate) fn open(site: &'a Site<'a>) -> Self {
        let clauses = clauses_at(site.file(), site.statement).expect("checked as a precondition");
        let has_step = !clauses.step.is_empty();
        let mut printer = Self { site, has_step, depth: 1, template: Template::default() };
        // The braces keep an `else` after the loop from binding to an `if` of the summary.
        printer.text("{");
        if !clauses.init.is_empty() {
            printer.line("").hole(Piece::Init).text(";");
        }
        printer
    }

    pub(crate) fn close(mut self) -> Template {
        self.text("\n}");
        self.template
    }

    pub(crate) fn declare(&mut self, prototype: String) {
        self.template.prototypes.insert(prototype);
    }

    /// Adds `directives` to the header of the file, with the `advice` that explains them.
    pub(crate) fn add_directives(&mut self, directives: &'static str, advice: &str) {
        self.template.directives.push(directives);
        self.template.advice.push(advice.to_owned());
    }

    pub(crate) fn wrap(&mut self, wrapper: Wrapper) {
        self.template.wrappers.push(wrapper);
    }

    /// Appends the third clause of a `for` and a comma, as in `i++, `. Appends nothing if the loop
    /// has no such clause.
    fn step(&mut self) -> &mut Self {
        if self.has_step { self.hole(Piece::Step).text(", ") } else { self }
    }

    pub(crate) fn hole(&mut self, piece: Piece) -> &mut Self {
        self.template.pieces.push(piece);
        self
    }

    pub(crate) fn text(&mut self, text: &str) -> &mut Self {
        if let Some(Piece::Text(last)) = self.template.pieces.last_mut() {
            *last += text;
            return self;
        }
        self.hole(Piece::Text(text.to_owned()))
    }

    pub(crate) fn line(&mut self, text: &str) -> &mut Self {
        self.text(&format!("\n{}{text}", "  ".repeat(self.depth)))
    }

    pub(crate) fn lines(&mut self, lines: &[String]) -> &mut Self {
        lines.iter().fold(self, |printer, line| printer.line(line))
    }

    /// Begins a block on the current line.
    pub(crate) fn begin(&mut self) -> &mut Self {
        self.depth += 1;
        self.text("{")
    }

    /// Ends a block.
    pub(crate) fn end(&mut self) -> &mut Self {
        self.depth -= 1;
        self.line("}")
    }

    fn block(&mut self, summary: &Summary, stmts: &[Stmt]) -> Result<(), String> {
        self.begin();
        stmts.iter().try_for_each(|stmt| self.stmt(summary, stmt))?;
        self.end();
        Ok(())
    }

    fn stmt(&mut self, summary: &Summary, stmt: &Stmt) -> Result<(), String> {
        let names = &summary.names;
        match stmt {
            Stmt::Havoc(target) => {
                for assignment in self.havoc(target)? {
                    self.line(&assignment);
                }
            }
            Stmt::Let(var, ty, value) => {
                let value = match value {
                    Some(value) => self.expr(summary, *value)?,
                    None => self.nondet(ScalarType::Int(*ty))?,
                };
                self.line(&format!("{} {} = {value};", ty.c_name(), names[var].text));
            }
            Stmt::Assign(var, value) => {
                self.line(&format!("{} = {};", names[var].text, self.expr(summary, *value)?));
            }
            Stmt::Assume(guard, truth) => {
                self.require("abort", "void", None)?;
                let (open, close) = if *truth { ("if (!(", "))") } else { ("if (", ")") };
                self.line(open).guard(summary, *guard)?.text(close).text(" abort();");
            }
            Stmt::Stop => {
                self.require("abort", "void", None)?;
                self.line("abort();");
            }
            Stmt::Assert(guard) => {
                self.template.has_obligations = true;
                let check = check_function(self.site.program, self.site.statement.span);
                self.line(&format!("{check}(")).guard(summary, *guard)?.text(");");
            }
            Stmt::Iteration(then) => {
                let mut flag = "la_repeats".to_owned();
                while self.site.file().mentions(&flag) {
                    flag.push('_');
                }
                self.line(&format!("int {flag} = 0;"));
                self.line("do ").hole(Piece::Body).text(" while ((");
                self.step();
                self.text(&format!("{flag} = 1, 0));"));
                self.line(&format!("if ({flag}) ")).block(summary, then)?;
            }
            Stmt::If(guard, then, otherwise) => {
                self.line("if (").guard(summary, *guard)?.text(") ").block(summary, then)?;
                if !otherwise.is_empty() {
                    self.text(" else ").block(summary, otherwise)?;
                }
            }
            // A `do` that never repeats preserves the meaning of `break` and `continue`.
            Stmt::LastIteration => {
                self.require("abort", "void", None)?;
                self.line("do ").hole(Piece::Body).text(" while ((");
                self.step();
                self.hole(Piece::Cond).text(") && (abort(), 0));");
            }
            Stmt::Comment(text) => {
                self.line(&format!("/* {} */", plain_text::c_comment(text)));
            }
            Stmt::Loop if self.site.statement.kind == SiteKind::DoWhile => {
                self.line("do ").hole(Piece::Body).text(" while (").hole(Piece::Cond).text(");");
            }
            Stmt::Loop if self.has_step => {
                self.line("for (; ")
                    .hole(Piece::Cond)
                    .text("; ")
                    .hole(Piece::Step)
                    .text(") ")
                    .hole(Piece::Body);
            }
            Stmt::Loop => {
                self.line("while (").hole(Piece::Cond).text(") ").hole(Piece::Body);
            }
        }
        Ok(())
    }

    fn guard(&mut self, summary: &Summary, guard: Guard) -> Result<&mut Self, String> {
        Ok(match guard {
            Guard::LoopCondition => self.hole(Piece::Cond),
            Guard::Expr(cond) => self.text(&self.expr(summary, cond)?),
            Guard::AsWritten(cond) => {
                let Summary { exprs, names, .. } = summary;
                let text = cfa::cexpr::as_written(self.site.program, exprs, cond, names);
                self.text(&text.ok_or(TOO_LARGE)?)
            }
        })
    }

    fn expr(&self, summary: &Summary, id: ExprId) -> Result<String, String> {
        let text = c_expression(self.site.program, &summary.exprs, id, &summary.names);
        text.ok_or_else(|| TOO_LARGE.to_owned())
    }

    /// The assignments that give some storage any value.
    pub(crate) fn havoc(&mut self, target: &Modified) -> Result<Vec<String>, String> {
        let assign = |part: &Part| Ok(format!("{} = {};", part.text, self.nondet(part.ty)?));
        target.parts.iter().map(assign).collect()
    }

    /// A C expression with an arbitrary value of type `ty`, such as `__VERIFIER_nondet_int()`.
    /// Fails if the program gives that function another meaning.
    pub(crate) fn nondet(&mut self, ty: ScalarType) -> Result<String, String> {
        let c_type = match ty {
            ScalarType::Bool => {
                return Ok(format!("{} != 0", self.nondet(ScalarType::Int(IntTy::INT))?));
            }
            ScalarType::Int(IntTy { bits: 8, signed: true })
                if self.site.program.options.machine.unsigned_char =>
            {
                let byte = self.nondet(ScalarType::Int(IntTy { bits: 8, signed: false }))?;
                return Ok(format!("(signed char){byte}"));
            }
            ScalarType::Int(IntTy { bits: 8, signed: true }) => "char",
            ScalarType::Int(IntTy { bits: 32, signed })
                if self.site.program.machine.int_bits < 32 =>
            {
                if signed {
                    "long"
                } else {
                    "unsigned long"
                }
            }
            ScalarType::Int(ty) => ty.c_name(),
            ScalarType::Float => "float",
            ScalarType::Double => "double",
            ScalarType::Pointer => unreachable!("`Site::modified` refuses pointers"),
        };
        let name =
            format!("__VERIFIER_nondet_{}", c_type.replace("unsigned ", "u").replace(' ', ""));
        self.require(&name, c_type, Some(ty))?;
        Ok(format!("{name}()"))
    }

    /// Ensures that emitted code can call the external function `c_type name(void)` at the loop,
    /// adding a prototype if needed. Fails if the program defines, hides or incompatibly declares
    /// the name.
    pub(crate) fn require(
        &mut self,
        name: &str,
        c_type: &str,
        returns: Option<ScalarType>,
    ) -> Result<(), String> {
        let (program, span) = (self.site.program, self.site.statement.span);
        if self.site.shadows(name)
            || program.funcs.iter().any(|func| {
                &*func.name == name && func.body.is_some() && program.is_users(func.span)
            })
            || program.loop_sites.variables.iter().any(|global| global.variable.name == name)
        {
            return Err(format!("the program defines '{name}' itself"));
        }
        let known = program
            .loop_sites
            .functions
            .iter()
            .find(|func| func.file == span.file && func.name == name);
        if known.is_some_and(|func| !func.plain || func.returns != Some(returns)) {
            return Err(format!("the program declares '{name}' with another type"));
        }
        if known.is_none_or(|func| func.declared >= span.start) {
            self.template.prototypes.insert(format!("extern {c_type} {name}(void);\n"));
        }
        Ok(())
    }
}
