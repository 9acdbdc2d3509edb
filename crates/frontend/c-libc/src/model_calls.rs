// SPDX-License-Identifier: Apache-2.0
//! Calls of the models in C, with the checks and the bookkeeping around them.

use std::rc::Rc;

use c_expand::Val;
use c_sema::types::Type;
use c_spec::Fact;
use c_syntax::ast::{Ast, Designator, Expr};
use cfa::{FuncId, MachineModel};

use crate::entries::{Observations, invalidate_results};
use crate::environment::{exposes_environment, uses_environment, variable};
use crate::locale::changes_locale;
use crate::mappings::{note_mapped_code, refuse_fixed_mapping};
use crate::members::check_extent;
use crate::results::unspecified_result;
use crate::streams::{expect_open_stream, note_stream};
use crate::{Call, Caller, check_preconditions, names, printing, threads};

/// Facts about the whole program that affect how single library calls are modelled.
#[derive(Clone)]
pub struct ProgramFacts {
    /// Whether the program may change the environment other than by functions such as `setenv`.
    pub exposes_environment: bool,
    /// Whether the program may select a locale other than "C".
    pub changes_locale: bool,
    /// Whether the program may use a pointer to static storage that an entry describes.
    pub keeps_static_results: bool,
    /// Whether the program calls `setjmp`.
    pub has_jump_target: bool,
    /// Whether the program may change how a stream is buffered.
    pub sets_buffers: bool,
    /// Whether the program may give `glob` its own functions for reading directories.
    redirects_glob: bool,
    /// The implicit effects of library calls that the program can observe.
    pub(crate) observations: Rc<Observations>,
}

impl ProgramFacts {
    /// The facts about some translation units.
    pub fn new(asts: &[Ast<'_>], specifications: &c_spec::Specifications) -> Self {
        ProgramFacts {
            exposes_environment: asts.iter().any(exposes_environment),
            changes_locale: asts.iter().any(changes_locale),
            keeps_static_results: crate::entries::keeps_static_results(asts, specifications),
            sets_buffers: crate::selection::mentions(asts, Fact::SetsBuffer.functions()),
            redirects_glob: asts.iter().any(|ast| names_member(ast, "gl_opendir")),
            observations: Observations::new(asts, specifications).into(),
            has_jump_target: (asts.iter().flat_map(|ast| ast.calls_by_name()))
                .any(|(name, _)| Fact::SetsJump.holds_for(cfa::plain_name(name))),
        }
    }

    /// Whether the model of a function, if it has one, holds for a target and this program.
    pub fn model_holds(&self, name: &str, machine: MachineModel) -> bool {
        let needs_other_library = !machine.has_glibc() && names::needs_glibc(name);
        let is_bypassed = self.exposes_environment && uses_environment(name)
            || self.redirects_glob && matches!(name, "glob" | "globfree");
        !(needs_other_library || is_bypassed)
    }
}

/// Whether a file selects a member of this name, or designates one in an initialiser.
fn names_member(ast: &Ast<'_>, name: &str) -> bool {
    ast.exprs.iter().any(|(expr, _)| match expr {
        Expr::Member { field, .. } => *field == name,
        Expr::Init(items) => (items.iter().flat_map(|item| &item.path))
            .any(|step| matches!(step, Designator::Field(field) if *field == name)),
        _ => false,
    })
}

/// Lowers a call of the C model `func`: evaluates the arguments, checks the preconditions, and
/// calls the model. Some calls of `printf` relatives and `getenv` get a specialised expansion
/// instead.
pub fn call_model(out: &mut impl Caller, call: &Call<'_>, func: FuncId) -> Val {
    if let Some(value) = printing(out, call).or_else(|| variable(out, call)) {
        return value;
    }
    let (name, params) = (call.name, out.parameters(func).to_vec());
    let mut values = out.values(&params);
    if call.args.iter().any(|&arg| c_bounds::named_member(call.ast, arg).is_some())
        && out.is_in_function()
    {
        save_sizes(out, &mut values);
    }
    // The program may have set the variable through `environ`.
    if call.program.exposes_environment && matches!(name, "getopt" | "getopt_long") {
        let is_set = out.constant(1, Type::Bool);
        out.call_model(names::NOTE_POSIXLY_CORRECT, vec![is_set]);
    }
    check_preconditions(out, call, &values);
    check_extent(out, call, &values);
    refuse_fixed_mapping(out, call, &values);
    note_mapped_code(out, call, &values);
    if let Some(result) = threads::create(out, call, func, &values) {
        return result;
    }
    if call.model.is_some() {
        return out.call_function(func, values);
    }
    expect_open_stream(out, call, &values);
    let returned = out.call_function(func, values.clone());
    note_stream(out, call, &values, &returned);
    invalidate_results(out, call, &values);
    match returned {
        Val::Int(result, ty) => Val::Int(unspecified_result(out, call, result), ty),
        value => value,
    }
}

/// Moves each computed size among `values` to a variable, so that an analysis keeps what the checks show of it.
fn save_sizes(out: &mut impl Caller, values: &mut [Val]) {
    for value in values {
        if let Val::Int(size, ty) = value
            && *ty == Type::Int(out.machine().size_type())
            && !matches!(
                out.exprs().get(*size).kind,
                cfa::ExprKind::Const(_) | cfa::ExprKind::Var(_)
            )
        {
            *size = out.saved_as(*size, ty);
        }
    }
}
