// SPDX-License-Identifier: Apache-2.0
//! Text and Graphviz output of programs, and text output of their modules.

use std::fmt::Write as _;

use crate::exprs::Exprs;
use crate::floats;
use crate::ids::{EdgeId, ExprId, FuncId, RegionId, VarId};
use crate::ir::{
    AllocKind, BinOp, CmpOp, Edge, ExprKind, FloatFn, FloatOp, FloatTy, Function, HavocOrigin,
    Object, Op, Region, UnOp, Var,
};
use crate::objects::{Check, Module, ObjectOp, PointerExpr, Query};
use crate::program::Program;

/// The precedence level of `+`; see [`Printer::write_expr`].
const SUM: u32 = 11;

/// Prints the expressions and operations of a program or of a module.
struct Printer<'p> {
    exprs: &'p Exprs,
    vars: &'p [Var],
    funcs: &'p [Function],
    objects: &'p [Object],
    /// The memory regions of a program. Empty for a module, which has no shadow memory.
    regions: &'p [Region],
}

impl Printer<'_> {
    /// An expression in C's notation.
    fn display_expr(&self, id: ExprId) -> String {
        let mut out = String::new();
        self.write_expr(&mut out, id, 0);
        out
    }

    /// Formats an operation: `[x < 10]` for an assumption, `x = y + 1` for an assignment.
    fn display_op(&self, op: &Op) -> String {
        match op {
            Op::Skip => "skip".to_owned(),
            Op::Assume { cond, truth } => format!("[{}]", self.display_cond(*cond, *truth)),
            Op::Assign { var, value } if self.var(*var).float.is_some() => {
                let mut out = format!("{} = ", self.var(*var).name);
                self.write_number(&mut out, self.var(*var).float, *value);
                out
            }
            Op::Assign { var, value } => {
                format!("{} = {}", self.var(*var).name, self.display_expr(*value))
            }
            Op::Havoc { var, origin: HavocOrigin::Nondet { function } } => {
                format!("{} = {function}()", self.var(*var).name)
            }
            Op::Havoc { var, origin: HavocOrigin::Output { function } } => {
                format!("{} = output of {function}()", self.var(*var).name)
            }
            Op::Havoc { var, origin: HavocOrigin::External(external) } => {
                format!("{} = ? ({})", self.var(*var).name, external.description())
            }
            Op::Havoc { var, origin } => {
                let what = origin.unmodelled().map_or(String::new(), |what| format!(" ({what})"));
                format!("{} = ?{what}", self.var(*var).name)
            }
            Op::Call { callee, args, result } => {
                let args: Vec<String> = args.iter().map(|arg| self.display_expr(*arg)).collect();
                let result =
                    result.map(|var| format!("{} = ", self.var(var).name)).unwrap_or_default();
                format!("{result}call {}({})", self.funcs[callee.index()].name, args.join(", "))
            }
            Op::Load { var, addr, region } if self.is_shadow(*region) => {
                let (var, addr) = (&self.var(*var).name, self.display_expr(*addr));
                format!("{var} = shadow{}[{addr}]", region.index())
            }
            Op::Store { addr, value, region } if self.is_shadow(*region) => {
                let [addr, value] = [addr, value].map(|expr| self.display_expr(*expr));
                format!("shadow{}[{addr}] = {value}", region.index())
            }
            Op::Load { var, addr, .. } => {
                let var = self.var(*var);
                format!("{} = *({} *){}", var.name, var.ty, self.display_operand(*addr))
            }
            Op::Store { addr, value, .. } => {
                let ty = self.exprs.ty(*value);
                format!("*({ty} *){} = {}", self.display_operand(*addr), self.display_expr(*value))
            }
            Op::Alloc { var, size, kind, .. } => {
                let function = if matches!(kind, AllocKind::Heap | AllocKind::Arguments)
                    || kind.is_supplied()
                {
                    "malloc"
                } else {
                    "alloca"
                };
                format!("{} = {function}({})", self.var(*var).name, self.display_expr(*size))
            }
            Op::Free { addr } => format!("free({})", self.display_expr(*addr)),
            Op::Zero { addr, size, .. } => {
                format!("memset({}, 0, {})", self.display_expr(*addr), self.display_expr(*size))
            }
            Op::Unsupported { construct } => format!("unsupported: {construct}"),
            Op::Object(op) => self.display_object_op(op),
        }
    }

    fn display_operand(&self, id: ExprId) -> String {
        let mut out = String::new();
        self.write_expr(&mut out, id, 13);
        out
    }

    /// A condition or its negation, written as a comparison.
    fn display_cond(&self, cond: ExprId, truth: bool) -> String {
        let expr = self.exprs.get(cond);
        match expr.kind {
            ExprKind::Cmp(op, a, b) => {
                let (op, a, b) = match (op, truth) {
                    (CmpOp::Eq, true) | (CmpOp::Ne, false) => ("==", a, b),
                    (CmpOp::Ne, true) | (CmpOp::Eq, false) => ("!=", a, b),
                    (CmpOp::Lt, true) => ("<", a, b),
                    (CmpOp::Le, true) => ("<=", a, b),
                    (CmpOp::Lt, false) => (">=", a, b),
                    (CmpOp::Le, false) => (">", a, b),
                };
                // Constants look better on the right.
                let (op, a, b) = match op {
                    "==" | "!=" => (op, a, b),
                    _ if self.exprs.as_const(a).is_none() => (op, a, b),
                    "<" => (">", b, a),
                    "<=" => (">=", b, a),
                    ">" => ("<", b, a),
                    _ => ("<=", b, a),
                };
                let level = if matches!(op, "==" | "!=") { 6 } else { 7 };
                let mut out = String::new();
                self.write_expr(&mut out, a, level);
                let _ = write!(out, " {op} ");
                self.write_expr(&mut out, b, level + 1);
                out
            }
            ExprKind::FloatCmp(..) => {
                let mut out = if truth { String::new() } else { "!".to_owned() };
                self.write_expr(&mut out, cond, 14);
                out
            }
            _ => {
                let mut out = String::new();
                self.write_expr(&mut out, cond, 7);
                out.push_str(if truth { " != 0" } else { " == 0" });
                out
            }
        }
    }

    /// Appends the expression to `out`, in parentheses if its precedence is lower than `outer`. The
    /// levels are those of C: 2 for `?:`, 3 for `||`, up to 13 for unary operators.
    fn write_expr(&self, out: &mut String, id: ExprId, outer: u32) {
        let expr = self.exprs.get(id);
        let level = level(&expr.kind);
        if level < outer {
            out.push('(');
        }
        match expr.kind {
            ExprKind::Const(value) => {
                let _ = write!(out, "{value}");
            }
            ExprKind::Var(var) => out.push_str(&self.var(var).name),
            ExprKind::Unary(op, arg) => {
                out.push(match op {
                    UnOp::Neg => '-',
                    UnOp::BitNot => '~',
                });
                self.write_expr(out, arg, 14);
            }
            ExprKind::Binary(op, a, b) => self.write_infix(out, binop(op), level, a, b),
            ExprKind::Cmp(op, a, b) => {
                let op = match op {
                    CmpOp::Eq => "==",
                    CmpOp::Ne => "!=",
                    CmpOp::Lt => "<",
                    CmpOp::Le => "<=",
                };
                self.write_infix(out, op, level, a, b);
            }
            ExprKind::Not(arg) => {
                out.push('!');
                self.write_expr(out, arg, 14);
            }
            ExprKind::And(a, b) => self.write_infix(out, "&&", level, a, b),
            ExprKind::Or(a, b) => self.write_infix(out, "||", level, a, b),
            ExprKind::Ite(c, a, b) => {
                self.write_expr(out, c, level + 1);
                out.push_str(" ? ");
                self.write_expr(out, a, level);
                out.push_str(" : ");
                self.write_expr(out, b, level);
            }
            ExprKind::Cast(arg) => {
                let _ = write!(out, "({})", expr.ty);
                self.write_expr(out, arg, level);
            }
            ExprKind::Float(op, ty, a, b) => {
                let name = match op {
                    FloatOp::Add => "add",
                    FloatOp::Sub => "sub",
                    FloatOp::Mul => "mul",
                    FloatOp::Div => "div",
                };
                self.write_function(out, &format!("{name}{}", suffix(ty)), Some(ty), &[a, b]);
            }
            ExprKind::FloatFn(function, ty, a) => {
                let name = match function {
                    FloatFn::Sqrt => "sqrt",
                    FloatFn::Floor => "floor",
                    FloatFn::Ceil => "ceil",
                    FloatFn::Trunc => "trunc",
                    FloatFn::Round => "round",
                    FloatFn::RoundEven => "roundeven",
                };
                self.write_function(out, &format!("{name}{}", suffix(ty)), Some(ty), &[a]);
            }
            ExprKind::FloatCmp(op, ty, a, b) => {
                let name = match op {
                    CmpOp::Eq => "eq",
                    CmpOp::Ne => "ne",
                    CmpOp::Lt => "lt",
                    CmpOp::Le => "le",
                };
                self.write_function(out, &format!("{name}{}", suffix(ty)), Some(ty), &[a, b]);
            }
            ExprKind::FloatFromInt(to, a) => {
                self.write_function(out, &format!("to{}", suffix(to)), None, &[a])
            }
            ExprKind::FloatToInt(from, a) => {
                self.write_function(
                    out,
                    &format!("({})from{}", expr.ty, suffix(from)),
                    Some(from),
                    &[a],
                );
            }
            ExprKind::FloatToFloat(from, a) => {
                self.write_function(out, &format!("to{}", suffix(from.other())), Some(from), &[a]);
            }
            ExprKind::Pointer(pointer) => self.write_pointer(out, pointer),
        }
        if level < outer {
            out.push(')');
        }
    }

    fn write_function(&self, out: &mut String, name: &str, of: Option<FloatTy>, args: &[ExprId]) {
        out.push_str(name);
        out.push('(');
        for (at, arg) in args.iter().enumerate() {
            if at > 0 {
                out.push_str(", ");
            }
            self.write_number(out, of, *arg);
        }
        out.push(')');
    }

    /// Writes `expr` to `out`. A constant that holds the bits of a number in the floating-point
    /// format `of` is written as that number.
    fn write_number(&self, out: &mut String, of: Option<FloatTy>, expr: ExprId) {
        match (of, self.exprs.as_const(expr)) {
            (Some(ty), Some(bits)) => out.push_str(&floats::decimal(ty, bits)),
            _ => self.write_expr(out, expr, 0),
        }
    }

    fn write_infix(&self, out: &mut String, op: &str, level: u32, a: ExprId, b: ExprId) {
        self.write_expr(out, a, level);
        let _ = write!(out, " {op} ");
        self.write_expr(out, b, level + 1);
    }

    fn var(&self, var: VarId) -> &Var {
        &self.vars[var.index()]
    }

    fn is_shadow(&self, region: RegionId) -> bool {
        self.regions.get(region.index()).is_some_and(|region| region.shadow)
    }

    /// A name with its arguments in parentheses.
    fn display_call(&self, name: &str, args: &[ExprId]) -> String {
        let mut out = String::new();
        self.write_function(&mut out, name, None, args);
        out
    }

    fn write_pointer(&self, out: &mut String, pointer: PointerExpr) {
        match pointer {
            PointerExpr::Address(object, 0) => {
                let _ = write!(out, "&{}", self.objects[object.index()].name);
            }
            PointerExpr::Address(object, offset) => {
                let _ = write!(out, "&{} + {offset}", self.objects[object.index()].name);
            }
            PointerExpr::Offset { base, index, scale } => {
                self.write_expr(out, base, SUM);
                out.push_str(" + ");
                self.write_expr(out, index, SUM + 1);
                if scale != 1 {
                    let _ = write!(out, " * {scale}");
                }
            }
            PointerExpr::Distance(a, b) => self.write_function(out, "distance", None, &[a, b]),
            PointerExpr::Expose(pointer) => self.write_function(out, "expose", None, &[pointer]),
        }
    }

    fn display_object_op(&self, op: &ObjectOp) -> String {
        match *op {
            ObjectOp::Check(check) => format!("check {}", self.display_check(check)),
            ObjectOp::Copy { to, from, size, .. } => self.display_call("copy", &[to, from, size]),
            ObjectOp::Fill { to, value: crate::Filling::Byte(value), size } => {
                self.display_call("fill", &[to, value, size])
            }
            ObjectOp::Fill { to, value: crate::Filling::Unmodelled { ref what, .. }, size } => {
                format!("{} ({what})", self.display_call("havoc", &[to, size]))
            }
            ObjectOp::Query { var, pointer, query } => {
                let query = match query {
                    Query::Object => self.display_call("object", &[pointer]),
                    Query::Offset => self.display_call("offset", &[pointer]),
                    Query::Size => self.display_call("size", &[pointer]),
                    Query::DynamicSize => self.display_call("dynamic_size", &[pointer]),
                    Query::IsUnknown => self.display_call("is_unknown", &[pointer]),
                    Query::SameObject { other } => {
                        self.display_call("same_object", &[pointer, other])
                    }
                    Query::IsDevice { bytes } => self.display_call("is_device", &[pointer, bytes]),
                    Query::Accessible { bytes, write } => {
                        self.display_call(access_name(write), &[pointer, bytes])
                    }
                };
                format!("{} = {query}", self.var(var).name)
            }
            ObjectOp::StorageLive(object) => {
                format!("begin_lifetime(&{})", self.objects[object.index()].name)
            }
            ObjectOp::StorageDead(pointer) => self.display_call("end_lifetime", &[pointer]),
            ObjectOp::Close(stream) => self.display_call("close", &[stream]),
            ObjectOp::When(cond, ref op) => {
                format!("if {}: {}", self.display_cond(cond, true), self.display_op(op))
            }
            ObjectOp::UnlessSameObject(pointers, ref op) => {
                let cond = self.display_call("same_object", &pointers);
                format!("unless {cond}: {}", self.display_op(op))
            }
        }
    }

    fn display_check(&self, check: Check) -> String {
        match check {
            Check::Guard { fault, cond, .. } => {
                format!("{} if {}", fault.name(), self.display_cond(cond, true))
            }
            Check::Access { pointer, bytes, write } => {
                self.display_call(access_name(write), &[pointer, bytes])
            }
            Check::Disjoint { pointers, bytes } => {
                self.display_call("disjoint", &[pointers[0], bytes[0], pointers[1], bytes[1]])
            }
            Check::Freeable(pointer) => self.display_call("freeable", &[pointer]),
            Check::Passable(pointer) => self.display_call("passable", &[pointer]),
            Check::Stream(pointer) => self.display_call("is_stream", &[pointer]),
            Check::SameObject(pointers) => self.display_call("same_object", &pointers),
            Check::NoWrap(pointer) => self.display_call("does_not_wrap", &[pointer]),
            Check::InBounds(pointer) => self.display_call("in_bounds", &[pointer]),
            Check::Initialised(value) => self.display_call("initialised", &[value]),
            Check::NoLeaks(_) => "no_leaks()".to_owned(),
        }
    }
}

fn access_name(write: bool) -> &'static str {
    if write { "writable" } else { "readable" }
}

impl crate::CheckedModule {
    /// An operation of the module as text.
    pub fn display_op(&self, op: &Op) -> String {
        let Module { exprs, vars, funcs, objects, .. } = &self.module;
        Printer { exprs, vars, funcs, objects, regions: &[] }.display_op(op)
    }

    /// The module as text: the edges of each function that may run, in the order of
    /// their creation. Its nodes have other numbers than those of the program.
    pub fn dump(&self) -> String {
        let module = &self.module;
        let Module { funcs, objects, .. } = module;
        let mut edges = module.reachable_edges();
        edges.sort_by_key(|&at| module.func_of(at));
        let mut out = format!("entry {}\n", module.start);
        for object in objects.iter().filter(|object| object.table.is_some()) {
            let _ = writeln!(out, "table {}: {} bytes", object.name, object.size);
        }
        for edges in edges.chunk_by(|&a, &b| module.func_of(a) == module.func_of(b)) {
            let function = &funcs[module.func_of(edges[0]).index()];
            if let Some(body) = function.body {
                let _ = writeln!(out, "{}: {} .. {}", function.name, body.entry, body.exit);
            }
            for &at in edges {
                let Edge { src, dst, op, span } = &module.graph.edges[at];
                let (op, place) = (self.display_op(op), self.location(*span));
                let _ = writeln!(out, "  {src} -> {dst}: {op}   // {place}");
            }
        }
        out
    }
}

impl Program {
    fn printer(&self) -> Printer<'_> {
        let Self { exprs, vars, funcs, objects, regions, .. } = self;
        Printer { exprs, vars, funcs, objects, regions }
    }

    /// An operation: `[x < 10]` for assumptions, `x = y + 1` for assignments.
    pub fn display_op(&self, op: &Op) -> String {
        self.printer().display_op(op)
    }

    /// A condition or its negation, written as a comparison.
    pub fn display_cond(&self, cond: ExprId, truth: bool) -> String {
        self.printer().display_cond(cond, truth)
    }

    /// One line for an edge: `n3 -> n5: [x < 10]   // file:line:column`.
    pub(crate) fn display_edge(&self, id: EdgeId) -> String {
        let edge = self.edge(id);
        let text = format!("{} -> {}: {}", edge.src, edge.dst, self.display_op(&edge.op));
        format!("{text}   // {}", self.location(edge.span))
    }

    /// The whole program as text.
    pub fn dump(&self) -> String {
        let mut out = format!("entry {}\n", self.entry);
        for at in 0..self.funcs.len() {
            self.dump_function(&mut out, FuncId::new(at));
        }
        out
    }

    fn dump_function(&self, out: &mut String, func: FuncId) {
        let function = self.func(func);
        let Some(body) = function.body else { return };
        let params: Vec<&str> = function.params.iter().map(|var| &*self.var(*var).name).collect();
        let _ = writeln!(
            out,
            "{}({}): {} .. {}",
            function.name,
            params.join(", "),
            body.entry,
            body.exit
        );
        for node in self.node_ids().filter(|node| self.node(*node).func == func) {
            let mut notes: Vec<String> = Vec::new();
            if self.loops.is_head(node) {
                notes.push("loop".into());
            }
            notes.extend(
                self.labels
                    .iter()
                    .filter(|(_, at)| *at == node)
                    .map(|(name, _)| format!("label {name}")),
            );
            notes.extend(
                self.calls
                    .iter()
                    .filter(|(_, at, _)| *at == node)
                    .map(|(name, ..)| format!("call {name}")),
            );
            let marks = self.marks.iter().filter(|(_, at, _)| *at == node);
            notes.extend(marks.map(|(mark, ..)| format!("mark {mark}")));
            if !notes.is_empty() {
                let _ = writeln!(out, "  {node}: {}", notes.join(", "));
            }
            for edge in &self.node(node).leaving {
                let _ = writeln!(out, "  {}", self.display_edge(*edge));
            }
        }
    }

    /// The whole program for Graphviz.
    pub fn dot(&self) -> String {
        let mut out = String::from("digraph cfa {\n  node [shape=circle, fontsize=10];\n");
        for (at, function) in self.funcs.iter().enumerate() {
            if function.body.is_none() {
                continue;
            }
            let _ = writeln!(out, "  subgraph cluster_{at} {{\n    label={:?};", function.name);
            for node in self.node_ids().filter(|node| self.node(*node).func == FuncId::new(at)) {
                let shape = if self.loops.is_head(node) { " [shape=doublecircle]" } else { "" };
                let _ = writeln!(out, "    {node}{shape};");
            }
            out.push_str("  }\n");
        }
        for edge in &self.edges {
            let label = self.display_op(&edge.op);
            let _ = writeln!(out, "  {} -> {} [label={label:?}];", edge.src, edge.dst);
        }
        out.push_str("}\n");
        out
    }
}

fn level(kind: &ExprKind) -> u32 {
    match kind {
        ExprKind::Const(value) if *value < 0 => 13,
        ExprKind::Const(_) | ExprKind::Var(_) => 15,
        ExprKind::Unary(..) | ExprKind::Not(_) | ExprKind::Cast(_) => 13,
        ExprKind::Binary(op, ..) => match op {
            BinOp::Mul | BinOp::MulOverflows | BinOp::Div | BinOp::Rem => 12,
            BinOp::Add | BinOp::Sub => SUM,
            BinOp::Shl | BinOp::Shr => 10,
            BinOp::BitAnd => 5,
            BinOp::BitXor => 4,
            BinOp::BitOr => 3,
        },
        ExprKind::Cmp(CmpOp::Lt | CmpOp::Le, ..) => 7,
        ExprKind::Cmp(CmpOp::Eq | CmpOp::Ne, ..) => 6,
        ExprKind::And(..) => 2,
        ExprKind::Or(..) => 1,
        ExprKind::Ite(..) => 0,
        ExprKind::Float(..)
        | ExprKind::FloatFn(..)
        | ExprKind::FloatCmp(..)
        | ExprKind::FloatFromInt(..)
        | ExprKind::FloatToInt(..)
        | ExprKind::FloatToFloat(..) => 15,
        ExprKind::Pointer(PointerExpr::Address(_, 0)) => 13,
        ExprKind::Pointer(PointerExpr::Address(..) | PointerExpr::Offset { .. }) => SUM,
        ExprKind::Pointer(PointerExpr::Distance(..) | PointerExpr::Expose(_)) => 15,
    }
}

/// The suffix, `f32` or `f64`, that shows the format of a floating-point operation in a dump.
fn suffix(ty: FloatTy) -> &'static str {
    match ty {
        FloatTy::F32 => "f32",
        FloatTy::F64 => "f64",
    }
}

fn binop(op: BinOp) -> &'static str {
    match op {
        BinOp::Add => "+",
        BinOp::Sub => "-",
        BinOp::Mul => "*",
        BinOp::Div => "/",
        BinOp::MulOverflows => "*overflows",
        BinOp::Rem => "%",
        BinOp::Shl => "<<",
        BinOp::Shr => ">>",
        BinOp::BitAnd => "&",
        BinOp::BitOr => "|",
        BinOp::BitXor => "^",
    }
}

impl Module {
    /// The operation of an edge as in a dump, which has names in place of numbers.
    pub fn operation_text(&self, edge: usize) -> String {
        let Self { exprs, vars, funcs, objects, graph, .. } = self;
        Printer { exprs, vars, funcs, objects, regions: &[] }
            .display_op(&graph.edges[edge].op)
            .to_string()
    }
}
