// SPDX-License-Identifier: Apache-2.0
//! What functions may do, by the syntax of their bodies and of the functions that those name.

use std::collections::BTreeSet;

use c_syntax::ast::{Ast, Decl, Expr, ExprRef, Item, Stmt, StmtRef, Storage};

use crate::assignments::may_write_outside;
use crate::clauses::Clause;
use crate::prototypes;
use crate::region::Region;
use crate::tokens;
use crate::unit::Unit;

/// The spellings of the keyword of inline assembly.
const ASSEMBLY: [&str; 3] = ["asm", "__asm", "__asm__"];

/// The keywords whose parenthesised operand is no callee.
const BEFORE_OPERAND: [&str; 7] =
    ["if", "while", "for", "switch", "typeof", "__typeof", "__typeof__"];

/// The keywords with which the name of a type may begin, other than those with two underscores.
const TYPE_KEYWORDS: &str =
    "void _Bool bool char short int long signed unsigned float double _Complex
    const volatile _Atomic struct union enum typeof typeof_unqual _BitInt";

/// The body of a function.
pub(crate) struct Body<'u, 't> {
    pub(crate) name: &'t str,
    stmt: StmtRef,
    /// The functions that it names.
    pub(crate) named: Vec<String>,
    pub(crate) region: Region<'u, 't>,
}

/// The code that calls of some functions may run, other than through pointers from elsewhere.
pub(crate) struct Reach<'u, 't> {
    pub(crate) bodies: Vec<Body<'u, 't>>,
    /// The functions without a body that are named.
    pub(crate) undefined: BTreeSet<String>,
    /// Whether a function is called through a pointer.
    pub(crate) has_indirect_call: bool,
}

impl<'u, 't> Reach<'u, 't> {
    /// Follows the functions that `roots` name, but does not enter `excluded`.
    pub(crate) fn of(units: &'u [Unit<'t>], roots: &[&str], excluded: Option<&str>) -> Self {
        let mut reach =
            Self { bodies: Vec::new(), undefined: BTreeSet::new(), has_indirect_call: false };
        let mut open = Vec::from_iter(roots.iter().map(|&name| name.to_owned()));
        let mut seen = BTreeSet::new();
        while let Some(name) = open.pop() {
            if excluded == Some(name.as_str()) || !seen.insert(name.clone()) {
                continue;
            }
            let found = bodies(units, &name);
            if found.is_empty() {
                reach.undefined.insert(name);
            }
            for mut body in found {
                reach.scan(&body.region, &mut body.named);
                open.extend(body.named.iter().cloned());
                reach.bodies.push(body);
            }
        }
        reach
    }

    /// Whether functions may run that are not named.
    pub(crate) fn has_unknown_callee(&self, units: &[Unit<'_>]) -> bool {
        self.has_indirect_call
            || self.undefined.iter().any(|name| prototypes::may_run_other_code(units, name))
    }

    /// Adds the functions that a body names to `named`.
    fn scan(&mut self, region: &Region<'u, 't>, named: &mut Vec<String>) {
        let unit = region.unit;
        for expr in region.exprs() {
            match *expr {
                Expr::Ident(name) if unit.functions.iter().any(|it| it.name == name) => {
                    named.push(name.to_owned());
                }
                Expr::Call(callee, _) => match *unit.ast.expr(callee) {
                    Expr::Ident(name)
                        if !region.may_be_local(name) && !declares_variable(unit, name) =>
                    {
                        named.push(name.to_owned());
                    }
                    _ => self.has_indirect_call = true,
                },
                _ => {}
            }
        }
    }
}

/// The bodies of the functions with a name, in all units.
fn bodies<'u, 't>(units: &'u [Unit<'t>], name: &str) -> Vec<Body<'u, 't>> {
    let mut found = Vec::new();
    for unit in units {
        for function in unit.functions.iter().filter(|function| function.name == name) {
            if let Item::Function { body, .. } = &unit.ast.items[function.item] {
                let range = unit.ast.stmt_range(*body);
                found.push(Body {
                    name: function.name,
                    stmt: *body,
                    named: Vec::new(),
                    region: Region { unit, range },
                });
            }
        }
    }
    found
}

/// The functions that the program names other than to call them.
pub(crate) fn address_taken<'t>(units: &[Unit<'t>]) -> Vec<&'t str> {
    let mut found = BTreeSet::new();
    for unit in units {
        let functions = BTreeSet::from_iter(unit.functions.iter().map(|function| function.name));
        let mut callees = BTreeSet::new();
        for (expr, _) in &unit.ast.exprs {
            if let Expr::Call(callee, _) = *expr {
                callees.insert(unit.ast.expr_range(callee));
            }
        }
        for (expr, range) in &unit.ast.exprs {
            if let Expr::Ident(name) = *expr
                && functions.contains(name)
                && !callees.contains(range)
            {
                found.insert(name);
            }
        }
    }
    Vec::from_iter(found)
}

/// The variables that a unit declares at file scope, with their storage classes.
fn variables<'t>(unit: &Unit<'t>) -> Vec<(&'t str, Storage)> {
    let mut found = Vec::new();
    for item in &unit.ast.items {
        if let Item::Decl(decl) = item
            && decl.storage != Storage::Typedef
        {
            let objects = decl.items.iter().filter(|item| !item.0.is_function());
            found.extend(objects.filter_map(|item| Some((item.0.name()?.0, decl.storage))));
        }
    }
    found
}

pub(crate) fn declares_variable(unit: &Unit<'_>, name: &str) -> bool {
    variables(unit).iter().any(|variable| variable.0 == name)
}

/// The functions that a clause calls by name.
pub(crate) fn callees<'t>(clause: &Clause<'t>) -> Vec<&'t str> {
    let pairs = clause.operand().windows(2);
    let calls = pairs.filter(|pair| tokens::is_identifier(&pair[0]) && pair[1].text == "(");
    calls.map(|pair| pair[0].text).collect()
}

/// Whether a clause has a call such as `(*f)(x)` or `table[k](x)`.
fn has_unnamed_callee(units: &[Unit<'_>], clause: &Clause<'_>) -> bool {
    let all = &clause.tokens;
    (2..all.len()).filter(|&open| ["(", "["].contains(&all[open].text)).any(|open| {
        let Some(close) = tokens::closing(all, open) else { return false };
        if all.get(close + 1).is_none_or(|next| next.text != "(") {
            return false;
        }
        let is_no_callee = BEFORE_OPERAND.contains(&all[open - 1].text)
            || all[close - 1].text == "*"
            || starts_type(units, all[open + 1].text);
        all[open].text == "[" || !is_no_callee
    })
}

/// Whether the name of a type may begin with a word.
fn starts_type(units: &[Unit<'_>], word: &str) -> bool {
    let defines = |decl: &Decl<'_>| {
        decl.storage == Storage::Typedef
            && decl.items.iter().any(|item| item.0.name().is_some_and(|name| name.0 == word))
    };
    let has_typedef = |unit: &Unit<'_>| {
        unit.ast.items.iter().any(|item| matches!(item, Item::Decl(decl) if defines(decl)))
            || unit
                .ast
                .stmts
                .iter()
                .any(|(stmt, _)| matches!(stmt, Stmt::Decl(decl) if defines(decl)))
    };
    let mut functions = units.iter().flat_map(|unit| &unit.functions);
    TYPE_KEYWORDS.split_whitespace().any(|keyword| keyword == word)
        || units.iter().any(has_typedef)
        || (word.starts_with("__") && functions.all(|function| function.name != word))
}

/// An unsupported statement if one of the clauses may run code that does not return; otherwise
/// nothing. It must precede the clauses, since no execution may get past them.
pub(crate) fn refusal_of_departure<'c, 't: 'c>(
    units: &[Unit<'_>],
    clauses: impl Iterator<Item = &'c Clause<'t>>,
) -> String {
    let clauses = Vec::from_iter(clauses);
    let roots = Vec::from_iter(clauses.iter().copied().flat_map(callees));
    let reach = Reach::of(units, &roots, None);
    let mentions = |words: &[&str]| {
        clauses.iter().flat_map(|clause| clause.operand()).any(|token| words.contains(&token.text))
    };
    let mut exprs = reach.bodies.iter().flat_map(|body| body.region.exprs());
    let what = if mentions(&ASSEMBLY) || exprs.any(|expr| matches!(expr, Expr::Assembly(_))) {
        "clause that runs inline assembly"
    } else if mentions(&["goto", "return"]) {
        // A label would join the places at which the clause is evaluated.
        "clause with 'goto' or 'return'"
    } else if reach.has_unknown_callee(units)
        || clauses.iter().any(|clause| has_unnamed_callee(units, clause))
    {
        "clause that may call a function other than by its name"
    } else if reach.undefined.iter().any(|name| prototypes::may_not_return(units, name)) {
        "clause that calls a function which may not return"
    } else {
        return String::new();
    };
    format!("__cpa_unsupported(\"{what}\");")
}

/// An unsupported statement if one of the clauses or a function that it calls may write or may not
/// return; otherwise nothing.
pub(crate) fn refusal_of_effects<'c, 't: 'c>(
    units: &[Unit<'_>],
    clauses: impl Iterator<Item = &'c Clause<'t>>,
) -> String {
    let clauses = Vec::from_iter(clauses);
    if clauses.iter().any(|clause| may_write_outside(clause.operand())) {
        return "__cpa_unsupported(\"clause with an assignment that may have side effects\");"
            .into();
    }
    let departure = refusal_of_departure(units, clauses.iter().copied());
    if !departure.is_empty() {
        return departure;
    }
    let roots = Vec::from_iter(clauses.into_iter().flat_map(callees));
    let reach = Reach::of(units, &roots, None);
    let may_write = reach.bodies.iter().any(|body| body.region.assigns_outside())
        || reach.undefined.iter().any(|name| prototypes::may_write(units, name));
    if may_write {
        "__cpa_unsupported(\"clause that calls a function which may have side effects\");".into()
    } else {
        String::new()
    }
}

/// The global variables of the program that a unit can name, and that a function or its contract uses.
/// `hidden` are the parameters of the contract.
pub(crate) fn used_globals(
    units: &[Unit<'_>],
    unit: &Unit<'_>,
    function: &str,
    clauses: &[Clause<'_>],
    hidden: &[&str],
) -> BTreeSet<String> {
    let mut defined = BTreeSet::<String>::new();
    for other in units {
        let own = variables(other).into_iter().filter(|variable| variable.1 != Storage::Extern);
        defined.extend(own.map(|variable| variable.0.to_owned()));
    }
    let names = variables(unit).into_iter().map(|variable| variable.0.to_owned());
    let visible = BTreeSet::from_iter(names.filter(|name| defined.contains(name)));
    let (mut used, mut roots) = (BTreeSet::<String>::new(), vec![function]);
    for clause in clauses {
        roots.extend(callees(clause));
        for pair in clause.tokens.windows(2) {
            let name = pair[1].text;
            let is_member = [".", "->"].contains(&pair[0].text);
            if !is_member && !hidden.contains(&name) && visible.contains(name) {
                used.insert(name.to_owned());
            }
        }
    }
    for Body { region, .. } in Reach::of(units, &roots, None).bodies {
        let (start, end) = region.range;
        for (expr, range) in &region.unit.ast.exprs {
            if let Expr::Ident(name) = *expr
                && (start..end).contains(&range.0)
                && visible.contains(name)
                && !used.contains(name)
                && !region.is_only_local(name)
            {
                used.insert(name.to_owned());
            }
        }
    }
    used
}

/// What follows the calls of a function in the executions that start at an entry function.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Sequel {
    /// No code of the program calls it.
    NoCaller,
    /// All callers return at once.
    Return,
    /// Other code may follow.
    Code,
}

pub(crate) fn sequel(units: &[Unit<'_>], entry: &str, function: &str) -> Sequel {
    let reach = Reach::of(units, &[entry], Some(function));
    if reach.has_indirect_call {
        return Sequel::Code;
    }
    let mut result = Sequel::NoCaller;
    let (mut open, mut seen) = (vec![function], BTreeSet::new());
    while let Some(callee) = open.pop() {
        for body in &reach.bodies {
            let ast = &body.region.unit.ast;
            let is_use = |expr: &Expr<'_>| matches!(expr, Expr::Ident(name) if *name == callee);
            let uses = body.region.exprs().filter(|expr| is_use(expr)).count();
            if uses == 0 {
                continue;
            }
            let last = last_callees(ast, body.stmt);
            if last.into_iter().filter(|&at| is_use(ast.expr(at))).count() < uses {
                return Sequel::Code;
            }
            result = Sequel::Return;
            if seen.insert(body.name) {
                open.push(body.name);
            }
        }
    }
    result
}

/// The callees of the calls with which a statement ends, apart from storing or returning a value.
fn last_callees(ast: &Ast<'_>, at: StmtRef) -> Vec<ExprRef> {
    let is_trivial = |at: StmtRef| match *ast.stmt(at) {
        Stmt::Empty | Stmt::Return(None) => true,
        Stmt::Return(Some(value)) => matches!(ast.expr(value), Expr::Number(_) | Expr::Ident(_)),
        _ => false,
    };
    let value = match ast.stmt(at) {
        Stmt::Block(inner) => {
            let last = inner.iter().copied().rfind(|&at| !is_trivial(at));
            return last.map_or_else(Vec::new, |last| last_callees(ast, last));
        }
        Stmt::If(arms, otherwise) => {
            let branches = arms.iter().map(|arm| arm.1).chain(*otherwise);
            return branches.flat_map(|branch| last_callees(ast, branch)).collect();
        }
        Stmt::Expr(value) | Stmt::Return(Some(value)) => Some(*value),
        Stmt::Decl(decl) => decl.items.last().and_then(|item| item.1),
        _ => None,
    };
    Vec::from_iter(value.and_then(|value| last_callee(ast, value)))
}

fn last_callee(ast: &Ast<'_>, at: ExprRef) -> Option<ExprRef> {
    match *ast.expr(at) {
        Expr::Call(callee, _) => Some(callee),
        Expr::Cast(_, value) => last_callee(ast, value),
        Expr::Assign(None, target, value) if matches!(ast.expr(target), Expr::Ident(_)) => {
            last_callee(ast, value)
        }
        _ => None,
    }
}

/// An unsupported statement if a call of `function` may change a static local that other code can
/// see; otherwise nothing. No contract can list such a variable.
pub(crate) fn refusal_of_static_locals(units: &[Unit<'_>], function: &str) -> String {
    let reach = Reach::of(units, &[function], None);
    let shared = if reach.has_unknown_callee(units) {
        let all = units.iter().flat_map(|unit| &unit.functions).map(|declared| declared.name);
        Reach::of(units, &Vec::from_iter(all), Some(function))
    } else if reach.undefined.contains(function) {
        Reach::of(units, &exported(units), Some(function))
    } else {
        Reach::of(units, &named_elsewhere(units, &reach.bodies), Some(function))
    };
    if shared.bodies.iter().any(|body| body.region.declares_static()) {
        "__cpa_unsupported(\"replaced call that may change a static local of another function\");"
            .into()
    } else {
        String::new()
    }
}

/// The functions with external linkage that a function without a body may call, with an effect on
/// the proof: code or a clause names them, or they have a contract. A harness is not among them.
fn exported<'t>(units: &[Unit<'t>]) -> Vec<&'t str> {
    let mut used = BTreeSet::new();
    for unit in units {
        for (expr, _) in &unit.ast.exprs {
            if let Expr::Ident(name) = *expr {
                used.insert(name);
            }
        }
        for group in &unit.groups {
            used.extend(group.clauses.iter().flat_map(callees));
            if !group.is_in_function {
                let owner = unit.functions.iter().rfind(|function| function.offset < group.start());
                used.extend(owner.map(|function| function.name));
            }
        }
    }
    let mut found = Vec::new();
    for unit in units {
        for function in unit.functions.iter().filter(|function| used.contains(function.name)) {
            if let Item::Function { storage, .. } = &unit.ast.items[function.item]
                && *storage != Storage::Static
            {
                found.push(function.name);
            }
        }
    }
    found
}

/// The functions among `bodies` that a clause or code outside of them names.
fn named_elsewhere<'t>(units: &[Unit<'_>], bodies: &[Body<'_, 't>]) -> Vec<&'t str> {
    let mut names = BTreeSet::<String>::new();
    for unit in units {
        let own = Vec::from_iter(bodies.iter().filter(|body| {
            std::ptr::addr_eq(std::ptr::from_ref(body.region.unit), std::ptr::from_ref(unit))
        }));
        for (expr, (start, _)) in &unit.ast.exprs {
            if let Expr::Ident(name) = *expr
                && !own
                    .iter()
                    .any(|body| (body.region.range.0..body.region.range.1).contains(start))
            {
                names.insert(name.to_owned());
            }
        }
        for clause in unit.groups.iter().flat_map(|group| &group.clauses) {
            names.extend(clause.tokens.iter().map(|token| token.text.to_owned()));
        }
    }
    bodies.iter().map(|body| body.name).filter(|&name| names.contains(name)).collect()
}
