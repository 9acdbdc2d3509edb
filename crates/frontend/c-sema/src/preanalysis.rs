// SPDX-License-Identifier: Apache-2.0
//! Syntactic whole-program pre-analysis: address-taken variables, recursive functions, and code
//! that may execute more than once.
//!
//! Identifiers are resolved to symbols regardless of block scopes, so a local variable also counts
//! as the symbol that it shadows. All results are over-approximations.

use std::collections::BTreeMap;

use c_syntax::mangled_name;
use cfa::{LineTable, Options, Source, UndefinedFunctions, on_cycles, plain_name};
use itertools::Itertools;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::symbols::{SymbolKey, Symbols};
use c_syntax::Annotation;
use c_syntax::ast::{Ast, Declarator, Expr, ExprRef, Item, LabelName, Range, Stmt, Unary};
use cfa::firmware::is_vector_section;

/// A function that is given the name and the arguments of a library call, and returns the arguments
/// `&x` whose address does not escape through that call.
pub type Destinations = fn(&Ast<'_>, &str, &[ExprRef]) -> Vec<ExprRef>;

/// Syntactic facts about the whole program that are needed before lowering: which addresses are
/// taken, which functions are recursive, and which code may run repeatedly.
pub struct Preanalysis<'a> {
    symbols: &'a Symbols<'a>,
    /// The address-taken names, by file and function offset.
    taken: FxHashMap<(usize, u32), FxHashSet<&'a str>>,
    taken_anywhere: FxHashSet<SymbolKey<'a>>,
    /// The symbols that occur other than as the operand of `&`.
    named: FxHashSet<SymbolKey<'a>>,
    /// The names that occur other than as the callee of a direct call.
    valued: FxHashSet<&'a str>,
    /// The names in `valued` that also occur outside of the vector tables which only the hardware
    /// reads.
    callable: FxHashSet<&'a str>,
    /// The names that occur in the `callable` functions and in their callees.
    in_callbacks: FxHashSet<&'a str>,
    handlers: Vec<SymbolKey<'a>>,
    functions: FxHashMap<SymbolKey<'a>, FunctionFacts>,
    /// The functions that read variadic arguments, by file and offset.
    variadic_readers: FxHashSet<(usize, u32)>,
    /// For each file, the sorted, disjoint source ranges that may lie on a control-flow cycle.
    cycles: Vec<Vec<Range>>,
}

#[derive(Clone, Copy, Default)]
struct FunctionFacts {
    recursive: bool,
    /// Whether the function's body may be entered more than once.
    repeats: bool,
}

/// The calls in a function.
#[derive(Default)]
struct Calls<'a> {
    callees: Vec<(SymbolKey<'a>, bool)>,
    indirect: bool,
}

impl<'a> Preanalysis<'a> {
    /// Analyses the translation units of a program.
    pub fn new(
        asts: &'a [Ast<'a>],
        symbols: &'a Symbols<'a>,
        options: &Options,
        destinations: Destinations,
    ) -> Self {
        let mut preanalysis = Preanalysis {
            symbols,
            taken: FxHashMap::default(),
            taken_anywhere: FxHashSet::default(),
            named: FxHashSet::default(),
            valued: FxHashSet::default(),
            callable: FxHashSet::default(),
            in_callbacks: FxHashSet::default(),
            handlers: Vec::new(),
            functions: FxHashMap::default(),
            variadic_readers: FxHashSet::default(),
            cycles: Vec::new(),
        };
        let mut calls: FxHashMap<SymbolKey<'a>, Calls<'a>> = FxHashMap::default();
        let mut order = Vec::new();
        for (file, ast) in asts.iter().enumerate() {
            for item in &ast.items {
                if let Item::Function { declarator, .. } = item
                    && let Some((name, _)) = declarator.name()
                    && calls.insert(symbols.key(file, name), Calls::default()).is_none()
                {
                    order.push(symbols.key(file, name));
                }
            }
        }
        for (file, ast) in asts.iter().enumerate() {
            let functions = functions_of(ast);
            preanalysis.cycles.push(cycles_of(ast, &functions));
            preanalysis.scan(file, ast, &functions, &mut calls, destinations);
            // Removed code may have given these addresses to the environment. The competition's
            // convention excludes that.
            if options.undefined_functions != UndefinedFunctions::Competition {
                let keys = ast.taken_in_removed_code.iter().map(|name| symbols.key(file, name));
                preanalysis.taken_anywhere.extend(keys);
            }
        }
        preanalysis.find_names_in_callbacks(asts, &calls);
        preanalysis.analyse_call_graph(
            &order,
            &calls,
            symbols.key(symbols.entry().file as usize, &options.entry),
        );
        preanalysis
    }

    fn scan(
        &mut self,
        file: usize,
        ast: &'a Ast<'a>,
        functions: &[(Range, &'a str)],
        calls: &mut FxHashMap<SymbolKey<'a>, Calls<'a>>,
        destinations: Destinations,
    ) {
        let symbols = self.symbols;
        self.valued.extend(ast.hooks.iter().map(|(name, _)| symbols.key(file, name).name));
        self.callable.extend(ast.hooks.iter().map(|(name, _)| symbols.key(file, name).name));
        let tables = unread_vector_tables(ast);
        self.handlers.extend(ast.handlers.iter().map(|(name, _)| symbols.key(file, name)));
        let locals = locals_of(ast, functions);
        let mut called = vec![false; ast.exprs.len()];
        // The `&` expressions that do not count as taking an address.
        let mut places = vec![false; ast.exprs.len()];
        for (expr, range) in &ast.exprs {
            let Expr::Call(callee, args) = expr else { continue };
            let caller = function_at(functions, range.0);
            let direct = match ast.expr(*callee) {
                Expr::Ident(name) => {
                    called[callee.0 as usize] = true;
                    Some(*name)
                }
                _ => None,
            };
            if direct.is_some_and(is_va_start) {
                self.variadic_readers.extend(caller.map(|(range, _)| (file, range.0)));
            }
            // The compiler's `__builtin_memcpy` is the library's `memcpy`.
            let known = direct
                .into_iter()
                .flat_map(|name| {
                    [symbols.key(file, name), SymbolKey { name: plain_name(name), unit: None }]
                })
                .find(|key| calls.contains_key(key));
            if let (Some(name), None) = (direct, known) {
                for place in destinations(ast, name, args) {
                    places[place.0 as usize] = true;
                }
            }
            let again = within(&self.cycles[file], range.0);
            let shadowed = caller
                .zip(direct)
                .is_some_and(|((range, _), name)| locals.contains(&(range.0, name)));
            if let Some(caller) =
                caller.and_then(|(_, name)| calls.get_mut(&symbols.key(file, name)))
            {
                caller.indirect |= shadowed;
                match known {
                    Some(name) => caller.callees.push((name, again)),
                    // The callee is a bodyless function, which may call back, or a function
                    // pointer.
                    None => caller.indirect = true,
                }
            }
        }
        let mut addressed = vec![false; ast.exprs.len()];
        for (expr, _) in &ast.exprs {
            if let Expr::Unary(Unary::AddrOf, operand) = expr {
                addressed[operand.0 as usize] = true;
            }
        }
        for (at, (expr, range)) in ast.exprs.iter().enumerate() {
            match expr {
                Expr::Ident(name) if !called[at] => {
                    let key = symbols.key(file, name);
                    self.valued.extend([*name, key.name]);
                    if !tables.iter().any(|&(start, end)| (start..end).contains(&range.0)) {
                        self.callable.extend([*name, key.name]);
                    }
                    if !addressed[at] {
                        self.named.insert(key);
                    }
                }
                Expr::Unary(Unary::AddrOf, arg) if !places[at] => {
                    let start = function_at(functions, range.0).map(|(range, _)| range.0);
                    for name in ast.addressed_names(*arg) {
                        self.taken_anywhere.insert(symbols.key(file, name));
                        if let Some(start) = start {
                            self.taken.entry((file, start)).or_default().insert(name);
                        }
                    }
                }
                _ => {}
            }
        }
    }

    fn find_names_in_callbacks(
        &mut self,
        asts: &'a [Ast<'a>],
        calls: &FxHashMap<SymbolKey<'a>, Calls<'a>>,
    ) {
        let callbacks = calls.keys().copied().filter(|it| self.callable.contains(it.name));
        let reached = cfa::reachable(callbacks, |key| calls[&key].callees.iter().map(|it| it.0));
        for (file, ast) in asts.iter().enumerate() {
            let mut functions = functions_of(ast);
            functions.retain(|(_, name)| reached.contains(&self.symbols.key(file, name)));
            for (expr, range) in &ast.exprs {
                if let Expr::Ident(name) = expr
                    && function_at(&functions, range.0).is_some()
                {
                    self.in_callbacks.extend([*name, self.symbols.key(file, name).name]);
                }
            }
        }
    }

    /// Determines which functions are recursive or called repeatedly.
    fn analyse_call_graph(
        &mut self,
        order: &[SymbolKey<'a>],
        calls: &FxHashMap<SymbolKey<'a>, Calls<'a>>,
        entry: SymbolKey<'_>,
    ) {
        let number: FxHashMap<SymbolKey<'a>, usize> =
            order.iter().enumerate().map(|(at, name)| (*name, at)).collect();
        let indirect: Vec<usize> =
            (0..order.len()).filter(|at| self.callable.contains(order[*at].name)).collect();
        let mut callees: Vec<Vec<usize>> = Vec::new();
        // The call count and caller of each function.
        let mut callers: Vec<(usize, Option<usize>)> = vec![(0, None); order.len()];
        for (caller, name) in order.iter().enumerate() {
            let mut found = Vec::new();
            for (callee, again) in &calls[name].callees {
                let callee = number[callee];
                found.push(callee);
                callers[callee].0 += if *again { 2 } else { 1 };
                callers[callee].1 = Some(caller);
            }
            if calls[name].indirect {
                found.extend(&indirect);
            }
            found.sort_unstable();
            found.dedup();
            callees.push(found);
        }
        for handler in self.handlers.iter().filter_map(|handler| number.get(handler)) {
            callers[*handler].0 += 2;
        }
        let recursive = on_cycles(&callees);
        for (at, name) in order.iter().enumerate() {
            let mut repeats = false;
            let mut function = at;
            while order[function] != entry || callers[function].0 > 0 {
                match callers[function] {
                    (1, Some(caller))
                        if !recursive[function] && !self.valued.contains(order[function].name) =>
                    {
                        function = caller;
                    }
                    _ => {
                        repeats = true;
                        break;
                    }
                }
            }
            repeats |= recursive[at] || self.valued.contains(name.name);
            self.functions.insert(*name, FunctionFacts { recursive: recursive[at], repeats });
        }
    }

    /// Whether the address of a local variable is taken in the function with this file and offset.
    pub fn is_taken(&self, name: &str, function: (usize, u32)) -> bool {
        self.taken.get(&function).is_some_and(|names| names.contains(name))
    }

    /// Whether the function with this file and offset reads its variadic arguments.
    pub fn reads_variadic_arguments(&self, function: (usize, u32)) -> bool {
        self.variadic_readers.contains(&function)
    }

    /// Whether the address of an object with linkage is taken anywhere.
    pub fn is_symbol_taken(&self, symbol: SymbolKey<'a>) -> bool {
        self.taken_anywhere.contains(&symbol)
    }

    /// Whether a symbol is used other than by taking its address.
    pub fn is_symbol_named(&self, symbol: SymbolKey<'a>) -> bool {
        self.named.contains(&symbol)
    }

    /// Whether the address of a function of this name may be taken.
    pub fn is_function_taken(&self, name: &str) -> bool {
        self.valued.contains(name)
    }

    /// Whether the function `name` is a candidate for indirect calls: its address is taken outside
    /// the vector tables that only the hardware reads. An indirect call that reaches any other
    /// function is unsupported.
    pub fn is_function_callable(&self, name: &str) -> bool {
        self.callable.contains(name)
    }

    /// Whether a call through a pointer may lead to a function in which `name` occurs.
    pub fn is_named_by_callback(&self, name: &str) -> bool {
        self.in_callbacks.contains(name)
    }

    /// Whether a function may be active more than once at a time.
    pub fn is_recursive(&self, function: &str, file: usize) -> bool {
        self.functions.get(&self.symbols.key(file, function)).is_none_or(|facts| facts.recursive)
    }

    /// Whether the code at a position of a function may run more than once.
    pub fn repeats(&self, function: &str, file: usize, at: u32) -> bool {
        self.functions.get(&self.symbols.key(file, function)).is_none_or(|facts| facts.repeats)
            || within(&self.cycles[file], at)
    }
}

/// Whether the models in `library` include the function `name`.
pub fn has_model(library: &[Source], name: &str) -> bool {
    library.iter().any(|source| source.text.contains(name))
}

/// Whether an interrupt handler or a thread may preempt the program. `own` has the program's units,
/// and `library` has the models.
pub fn has_interrupts_or_threads(own: &[Ast<'_>], library: &[Source]) -> bool {
    own.iter().any(|ast| !ast.handlers.is_empty() || has_vector_table(ast))
        || has_model(library, cfa::threads::Primitive::ThreadBody.function())
}

/// Whether a label is defined in a range of a unit.
pub fn has_label(ast: &Ast<'_>, label: &LabelName<'_>, (start, end): Range) -> bool {
    ast.stmts.iter().any(|(stmt, range)| {
        (start..end).contains(&range.0) && matches!(stmt, Stmt::Labeled(name, _) if name == label)
    })
}

/// The unwinding bound for the loop `statement`: the last bound that the options give for this
/// loop, or else the default bound. `function` is the name and the source offset of the enclosing
/// function.
pub fn loop_bound(
    ast: &Ast<'_>,
    source: &Source,
    function: (&str, u32),
    statement: Range,
    options: &Options,
) -> Option<u32> {
    let (plain, start) = function;
    let is_its = |name: &str| {
        let lines = || LineTable::new(&source.text, options.line_markers);
        name == plain
            || name.ends_with(plain)
                && name == mangled_name(&lines().location(&source.name, start).file, plain)
    };
    let mut named = options.unwinding.loops.iter().filter(|bound| is_its(&bound.0));
    let own = named.rfind(|bound| bound.1 as usize == loop_number(ast, start, statement));
    own.map(|bound| bound.2).or(options.unwinding.default)
}

/// The number that CBMC gives to a loop statement of the function at an offset. Loops and backward
/// jumps are numbered by their ends.
pub(crate) fn loop_number(ast: &Ast<'_>, function: u32, statement: Range) -> usize {
    let ends_earlier = |at: Range| function <= at.0 && (at.1, statement.0) < (statement.1, at.0);
    let is_earlier_loop = |&&(ref stmt, at): &&(Stmt<'_>, Range)| match stmt {
        _ if !ends_earlier(at) => false,
        Stmt::Goto(label) => has_label(ast, label, (function, at.0)),
        _ => matches!(stmt, Stmt::While(..) | Stmt::DoWhile(..) | Stmt::For { .. }),
    };
    ast.stmts.iter().filter(is_earlier_loop).count()
}

/// Whether a program may give addresses to the hardware: through device memory or, without an
/// operating system, through a section or inline assembly.
pub fn accesses_hardware(asts: &[Ast<'_>], options: &Options) -> bool {
    let is_low_level = |ast: &Ast<'_>| {
        !ast.in_sections.is_empty()
            || ast.exprs.iter().any(|(expr, _)| matches!(expr, Expr::Assembly(_)))
    };
    !options.firmware.device_memory.is_empty()
        || !options.machine.has_glibc() && asts.iter().any(is_low_level)
}

/// Whether a unit puts an object into the section of a vector table.
pub fn has_vector_table(ast: &Ast<'_>) -> bool {
    let is_table =
        |it: &Annotation| matches!(it, Annotation::Section(name) if is_vector_section(name));
    !ast.in_sections.is_empty() && ast.annotations.values().flatten().any(is_table)
}

/// The initialisers of the vector tables that no expression of their unit names.
fn unread_vector_tables(ast: &Ast<'_>) -> Vec<Range> {
    let is_table =
        |it: &Annotation| matches!(it, Annotation::Section(name) if is_vector_section(name));
    let mut ranges = Vec::new();
    for item in if ast.in_sections.is_empty() { &[][..] } else { &ast.items } {
        let Item::Decl(decl) = item else { continue };
        for (declarator, initialiser, _) in &decl.items {
            if let Some((name, (at, _))) = declarator.name()
                && ast.annotations.get(&at).is_some_and(|all| all.iter().any(is_table))
                && !ast.exprs.iter().any(|(expr, _)| matches!(*expr, Expr::Ident(it) if it == name))
            {
                ranges.extend(initialiser.map(|it| ast.expr_range(it)));
            }
        }
    }
    ranges
}

/// For each linker section that a `section` attribute names, a lower bound on the number of objects
/// and functions in it. Attributes in function bodies that are not parsed count too.
pub fn section_sizes(asts: &[Ast<'_>]) -> BTreeMap<String, usize> {
    let name = |it: &Annotation| {
        if let Annotation::Section(name) = it { Some(name.clone()) } else { None }
    };
    let declarators =
        asts.iter().flat_map(|ast| ast.annotations.values().flatten()).filter_map(name).counts();
    let attributes = asts.iter().flat_map(|ast| &ast.links).filter_map(|(_, it)| name(it)).counts();
    attributes.into_iter().chain(declarators).sorted().collect()
}

/// The attributes and pragmas that may make code run without a call and are not supported, each with its offset.
pub fn implicit_code<'a>(
    ast: &'a Ast<'_>,
    text: &str,
    options: &Options,
    has_loop_sites: bool,
) -> Vec<(u32, &'a str)> {
    // On these processors, the start-up code in assembly is often a naked function in the section `.init`.
    let is_bare =
        !options.machine.is_linux && options.machine.architecture != cfa::Architecture::Avr;
    let is_naked = |at: u32| {
        let is_beside =
            |other: u32| !text[at.min(other) as usize..at.max(other) as usize].contains([';', '{']);
        ast.links.iter().any(|(other, link)| *link == Annotation::Naked && is_beside(*other))
    };
    let unsupported = ast.links.iter().filter_map(|&(at, ref link)| match link {
        Annotation::Unsupported(what)
            if what == "the section '.init'" && is_bare && is_naked(at) =>
        {
            None
        }
        Annotation::Unsupported(what) => Some((at, what.as_str())),
        // A summary of a loop cannot reproduce the calls on its exits.
        Annotation::Cleanup(_) if has_loop_sites => Some((at, "the attribute 'cleanup'")),
        _ => None,
    });
    let deferred =
        ast.stmts.iter().filter(|(stmt, _)| has_loop_sites && matches!(stmt, Stmt::Defer(_)));
    unsupported.chain(deferred.map(|(_, range)| (range.0, "'_Defer'"))).collect()
}

/// The identifiers in the values of the objects that an attribute puts into a section.
pub fn names_in_sections<'a>(ast: &Ast<'a>) -> Vec<&'a str> {
    let mut found = Vec::new();
    for value in values_in_sections(ast) {
        let (start, end) = ast.expr_range(value);
        let parts = || ast.exprs.iter().filter(|(_, range)| (start..end).contains(&range.0));
        // Only the result of a function that is called gets there.
        let callees = Vec::from_iter(parts().filter_map(|(expr, _)| match *expr {
            Expr::Call(callee, _) => Some(ast.expr_range(callee)),
            _ => None,
        }));
        found.extend(parts().filter_map(|(expr, range)| match *expr {
            Expr::Ident(name) if !callees.contains(range) => Some(name),
            _ => None,
        }));
    }
    found
}

/// The initialisers of the objects that have a section, and the values that are assigned to them.
fn values_in_sections(ast: &Ast<'_>) -> Vec<ExprRef> {
    let mut values = Vec::new();
    if ast.in_sections.is_empty() {
        return values;
    }
    let globals = ast.items.iter().filter_map(|item| match item {
        Item::Decl(decl) => Some(decl),
        _ => None,
    });
    let locals = ast.stmts.iter().filter_map(|(stmt, _)| match stmt {
        Stmt::Decl(decl) => Some(&**decl),
        _ => None,
    });
    for (declarator, initialiser, _) in globals.chain(locals).flat_map(|decl| &decl.items) {
        if declarator.name().is_some_and(|(name, _)| ast.in_sections.contains(&name)) {
            values.extend(initialiser);
        }
    }
    for (expr, _) in &ast.exprs {
        let Expr::Assign(None, mut target, value) = *expr else { continue };
        while let Expr::Index(object, _) | Expr::Member { object, .. } = *ast.expr(target) {
            target = object;
        }
        if matches!(ast.expr(target), Expr::Ident(name) if ast.in_sections.contains(name)) {
            values.push(value);
        }
    }
    values
}

/// Whether `name` is a variant of `va_start`.
pub fn is_va_start(name: &str) -> bool {
    matches!(name, "__builtin_va_start" | "__builtin_stdarg_start" | "__builtin_c23_va_start")
}

/// The function definitions of a file, in source order.
fn functions_of<'a>(ast: &'a Ast<'a>) -> Vec<(Range, &'a str)> {
    let mut found = Vec::new();
    for item in &ast.items {
        if let Item::Function { declarator, range, .. } = item
            && let Some((name, _)) = Declarator::name(declarator)
        {
            found.push((*range, name));
        }
    }
    found.sort_unstable();
    found
}

/// The parameters and block-scope objects of a file, each with the offset of its function.
fn locals_of<'a>(ast: &'a Ast<'a>, functions: &[(Range, &'a str)]) -> FxHashSet<(u32, &'a str)> {
    let mut declarators = Vec::new();
    for item in &ast.items {
        if let Item::Function { declarator, .. } = item {
            declarators
                .extend(declarator.params().into_iter().flatten().map(|param| &param.declarator));
        }
    }
    for (stmt, _) in &ast.stmts {
        if let Stmt::Decl(decl) = stmt {
            declarators.extend(
                decl.items
                    .iter()
                    .map(|(declarator, ..)| declarator)
                    .filter(|one| !one.is_function()),
            );
        }
    }
    let names = declarators.into_iter().filter_map(Declarator::name);
    names.filter_map(|(name, range)| Some((function_at(functions, range.0)?.0.0, name))).collect()
}

fn function_at<'a>(functions: &[(Range, &'a str)], at: u32) -> Option<(Range, &'a str)> {
    let position = functions.partition_point(|(range, _)| range.0 <= at);
    position.checked_sub(1).map(|position| functions[position]).filter(|(range, _)| at < range.1)
}

/// The source ranges of loops, of backward gotos, and after calls of `setjmp`.
fn cycles_of<'a>(ast: &'a Ast<'a>, functions: &[(Range, &'a str)]) -> Vec<Range> {
    let mut found = Vec::new();
    let mut labels: FxHashMap<(u32, LabelName<'_>), u32> = FxHashMap::default();
    let start = |at: u32| function_at(functions, at).map_or(0, |(range, _)| range.0);
    for (stmt, range) in &ast.stmts {
        match stmt {
            Stmt::While(..) | Stmt::DoWhile(..) | Stmt::For { .. } => found.push(*range),
            Stmt::Labeled(name, _) => {
                labels.insert((start(range.0), *name), range.0);
            }
            _ => {}
        }
    }
    for (stmt, range) in &ast.stmts {
        let function = start(range.0);
        let label = match stmt {
            Stmt::Goto(name) => labels.get(&(function, *name)).copied(),
            // A computed goto may target any label of the function.
            Stmt::GotoValue(_) => {
                labels.iter().filter(|((of, _), _)| *of == function).map(|(_, at)| *at).min()
            }
            _ => None,
        };
        if let Some(label) = label.filter(|label| *label <= range.0) {
            found.push((label, range.1));
        }
    }
    // `setjmp` may return again, from anywhere in the rest of its function.
    for (expr, range) in &ast.exprs {
        if let Expr::Ident(name) = expr
            && c_spec::Fact::SetsJump.holds_for(plain_name(name))
        {
            found
                .extend(function_at(functions, range.0).map(|(function, _)| (range.0, function.1)));
        }
    }
    found.sort_unstable();
    let mut merged: Vec<Range> = Vec::new();
    for range in found {
        match merged.last_mut() {
            Some(last) if range.0 < last.1 => last.1 = last.1.max(range.1),
            _ => merged.push(range),
        }
    }
    merged
}

fn within(ranges: &[Range], at: u32) -> bool {
    let position = ranges.partition_point(|range| range.0 <= at);
    position > 0 && at < ranges[position - 1].1
}
