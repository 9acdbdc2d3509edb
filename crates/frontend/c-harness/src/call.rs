// SPDX-License-Identifier: Apache-2.0
//! The harness function: it builds the arguments, assumes the preconditions and makes the call.

use std::iter::successors;

use c_sema::{DeclarationKind, Promises};
use c_syntax::ast::{Item, Param, StmtRef};
use c_syntax::tokenize;
use cfa::types::{Kind, Length, Type};
use itertools::Itertools;

use crate::builder::{Builder, Chains};
use crate::code::Code;
use crate::names::Name;
use crate::place::Place;
use crate::preconditions::{self, Precondition};
use crate::repetition::{Calls, Shape};
use crate::roles::{self, Array, Extent, Role, Slot, Usage};
use crate::signature::{self, Purpose, Signature};
use crate::unit::{Renaming, Unit, renamed_type};
use crate::{Bounds, FUZZ_INITIALISER, Harness, Unsupported, declared};

/// The default of [`Bounds::max_depth`].
const DEFAULT_DEPTH: u32 = 3;
/// The most allocation sites for which the default depth is not reduced.
const DEFAULT_OBJECTS: usize = 32;

/// The names of the C library that a harness may use.
const LIBRARY: [&str; 5] = ["malloc", "free", "fopen", "strlen", "size_t"];

/// The statement for a `call` whose `result` generated code does not need. A character is used
/// anyway, as by a real caller, since only its use checks that it is initialised.
pub(crate) fn statement_of_call(call: &str, result: &Type) -> String {
    if result.is_byte() && result.is_number() {
        format!("(void)!{call};")
    } else {
        format!("{call};")
    }
}

struct Parameter<'a> {
    name: &'a str,
    /// The type before the adjustment of arrays and functions.
    declared: Type,
}

/// The function that a harness calls.
pub(crate) struct Callee<'u, 'a> {
    unit: &'u Unit<'a>,
    name: &'a str,
    /// The source offset of the function's name.
    pub(crate) offset: u32,
    params: Vec<Parameter<'a>>,
    /// The variable of the harness for each parameter.
    variables: Renaming<'a>,
    result: Type,
    is_variadic: bool,
    body: StmtRef,
    promises: Promises,
}

impl<'u, 'a> Callee<'u, 'a> {
    /// `None` unless the item is a valid definition of a function.
    pub(crate) fn new(unit: &'u Unit<'a>, item: &'a Item<'a>) -> Option<Self> {
        let Item::Function { declarator, body, .. } = item else { return None };
        let (name, (offset, _)) = declarator.name()?;
        let function = unit.signature(declarator)?;
        let declarations = declarator.params()?.iter().take(function.params.len());
        let name_of = |param: &Param<'a>| param.declarator.name().map(|(name, _)| name);
        let own = declarations.clone().filter_map(name_of);
        let mut code = Code::new(unit, own.clone().map(String::from).collect());
        let hides = |own: &str| {
            own == name
                || LIBRARY.contains(&own)
                || unit.model.top_level(own, DeclarationKind::Typedef).is_some()
        };
        let variable = |own| (own, if hides(own) { code.fresh(own) } else { own.into() });
        let variables = own.map(variable).collect();
        let params = declarations.zip(&function.params).map(|(param, ty)| Parameter {
            name: name_of(param).unwrap_or_default(),
            declared: renamed_type(ty, &variables),
        });
        let params = params.collect();
        let (result, is_variadic) = (function.result.clone(), function.is_variadic);
        let promises = unit.promises(name).cloned().unwrap_or_default();
        Some(Self {
            unit,
            name,
            offset,
            params,
            variables,
            result,
            is_variadic,
            body: *body,
            promises,
        })
    }

    pub(crate) fn shape(&self) -> Shape {
        let has_pointer = |param: &Parameter<'_>| self.unit.has_pointer(&param.declared.adjusted());
        Shape {
            has_parameters: !self.params.is_empty(),
            has_pointers: self.params.iter().any(has_pointer),
            has_result: !matches!(self.result.kind, Kind::Void),
        }
    }

    /// Starts a harness that builds chains of at most `depth` structures. Returns its builder and a
    /// variable, not yet declared, for each parameter.
    fn begin(&self, bounds: Bounds, depth: u32) -> (Builder<'u, 'a>, Vec<Place>) {
        let mut code = Code::new(self.unit, self.variables.values().cloned().collect());
        code.begin();
        let place = |(at, param): (usize, &Parameter<'a>)| {
            let (variable, name) = match self.variables.get(param.name) {
                Some(variable) => (variable.clone(), param.name.to_owned()),
                None => (code.fresh("unnamed"), format!("parameter {}", at + 1)),
            };
            let may_be_null = self.promises.nullable.contains(&c_spec::Parameter(at));
            Place {
                may_be_null,
                ..Place::variable(&variable, &param.declared.adjusted(), format!("'{name}'"))
            }
        };
        let places = self.params.iter().enumerate().map(place).collect();
        (Builder::new(self.unit, code, bounds, depth), places)
    }

    fn call(&self, places: &[Place]) -> String {
        format!("{}({})", self.name, places.iter().map(|place| &place.text).join(", "))
    }

    fn finish(
        &self,
        mut builder: Builder<'_, '_>,
        unit: usize,
        is_needed: bool,
        calls: Calls,
    ) -> Harness {
        let entry = builder.code.fresh("cpa_harness");
        builder.code.define(&entry, &format!("void {entry}(void)"));
        let (text, assumptions) = (builder.code.finish().text(), builder.assumptions);
        Harness { unit, text, entry, assumptions, is_needed, calls }
    }

    /// Generates a harness that calls the fuzz target as libFuzzer does: on a heap object of
    /// exactly the size of the input. With `has_initialiser`, `LLVMFuzzerInitialize` is called
    /// first. `unit` is the index of the source to which the harness is appended.
    pub(crate) fn fuzz_harness(
        &self,
        unit: usize,
        bounds: Bounds,
        calls: Calls,
        has_initialiser: bool,
    ) -> Result<Harness, Unsupported> {
        let (mut builder, places) = self.begin(Bounds { keeps_objects: false, ..bounds }, 1);
        if !matches!(&places[..], [data, size]
            if data.ty.target().is_some_and(Type::is_byte) && size.ty.standard_integer().is_some())
        {
            return Err(Unsupported("its parameters are not 'const uint8_t *, size_t'".into()));
        }
        let code = &mut builder.code;
        if has_initialiser {
            code.import(FUZZ_INITIALISER, &format!("int {FUZZ_INITIALISER}(int *, char ***)"));
            let [name, arguments, argc, argv] =
                ["program_name", "arguments", "argc", "argv"].map(|name| code.fresh(name));
            code.line(format!(r#"static char {name}[] = "fuzzer";"#));
            code.line(format!("static char *{arguments}[] = {{{name}, 0}};"));
            code.line(format!("static int {argc} = 1;"));
            code.line(format!("static char **{argv} = {arguments};"));
            code.line(format!("{FUZZ_INITIALISER}(&{argc}, &{argv});"));
            code.paragraph();
        }
        calls.open(code, self.unit);
        let data = Array { extent: Extent::Length(1), is_terminated: false };
        builder.fill_all(&places, &[Role::Array(data), Role::Length])?;
        builder.code.line(format!("{};", self.call(&places)));
        builder.code.import("free", "void free(void *)");
        builder.code.line(format!("free({});", places[0].text));
        calls.close(&mut builder.code, self.unit);
        let times = if calls == Calls::Repeatedly { "again and again" } else { "once" };
        let size = match bounds.max_length {
            Some(most) => format!("0 to {most} bytes"),
            None => "any size that can be allocated".into(),
        };
        let first = match has_initialiser {
            true => format!(", after '{FUZZ_INITIALISER}' without command-line arguments"),
            false => String::new(),
        };
        builder.assumptions = vec![format!(
            "'{}' is called {times}{first}, on a heap object of {size}, with any contents",
            self.name
        )];
        Ok(self.finish(builder, unit, true, calls))
    }

    /// Generates the harness for a function that is not a fuzz target.
    pub(crate) fn harness(
        &self,
        unit: usize,
        bounds: Bounds,
        calls: Calls,
    ) -> Result<Harness, Unsupported> {
        let has_pointers = self.shape().has_pointers;
        // A function from numbers to nothing is taken for a proof harness, whose assertions are
        // goals.
        let preconditions = match (has_pointers, &self.result.kind) {
            (false, Kind::Void) => Vec::new(),
            _ if bounds.passes_any_pointers => Vec::new(),
            _ => {
                let names = Vec::from_iter(self.variables.keys().copied());
                preconditions::find(self.unit, self.body, &names, &[])
            }
        };
        let roles = self.roles(&self.begin(bounds, 1).1)?;
        let build = |depth| self.build(bounds, depth, calls, &roles, &preconditions);
        let mut builder = build(bounds.max_depth.unwrap_or(1))?;
        for depth in (2..=DEFAULT_DEPTH).filter(|_| bounds.max_depth.is_none()) {
            match build(depth) {
                Ok(deeper) if deeper.objects <= DEFAULT_OBJECTS => builder = deeper,
                _ => break,
            }
        }
        let is_needed = has_pointers || !preconditions.is_empty() || calls == Calls::Repeatedly;
        Ok(self.finish(builder, unit, is_needed, calls))
    }

    /// Whether the function may follow a chain of any length: it has a loop, or calls a function of
    /// the program.
    fn may_iterate(&self) -> bool {
        let mut words = self.unit.identifiers(self.unit.ast.stmt_range(self.body));
        words.any(|word| {
            matches!(word, "for" | "while" | "goto")
                || self.unit.function(word).is_some()
                    && crate::defines(self.unit.program.asts, word)
        })
    }

    /// The signature of the function, which the `unit` with this position defines.
    pub(crate) fn signature(&self, unit: usize) -> Option<Signature> {
        let roles = self.roles(&self.begin(Bounds::default(), 1).1).ok()?;
        let names = self.params.iter().map(|param| param.name);
        let body = self.unit.within(self.unit.ast.stmt_range(self.body));
        let parameters = signature::parameters(self.unit, body, names, &self.slots(), &roles);
        Some(Signature {
            unit,
            offset: self.offset,
            name: self.name.into(),
            purpose: Purpose::of(self.name, &parameters, &self.result),
            parameters,
            result: self.result.clone(),
            is_variadic: self.is_variadic,
        })
    }

    fn slots(&self) -> Vec<Slot> {
        let body = self.unit.within(self.unit.ast.stmt_range(self.body));
        Vec::from_iter(self.params.iter().map(|param| {
            let ty = param.declared.adjusted();
            let usage = match param.declared.kind {
                Kind::Array(..) => Usage::Indexed,
                _ => Usage::of_parameter(body, param.name, &ty),
            };
            Slot { name: Name::new(param.name), ty, usage }
        }))
    }

    fn roles(&self, places: &[Place]) -> Result<Vec<Role>, Unsupported> {
        let mut stated = Vec::from_iter(self.params.iter().map(|it| self.declared_role(it)));
        declared::of_parameters(&self.promises, places, &mut stated)?;
        let mut roles = roles::of_parameters(&self.slots(), stated);
        declared::terminate_strings(&self.promises, &mut roles);
        Ok(roles)
    }

    /// The role of `param` that follows from array declarators, if any. In
    /// `(int n, int m, int table[n][m])`, `table` is an array of the declared length, and `n` and
    /// `m` are dimensions.
    fn declared_role(&self, param: &Parameter<'a>) -> Option<Role> {
        if let Kind::Array(_, length) = &param.declared.kind
            && let Some(length) = length.text()
        {
            let extent = Extent::Declared(length);
            return Some(Role::Array(Array { extent, is_terminated: false }));
        }
        let variable = self
            .variables
            .get(param.name)
            .filter(|_| param.declared.standard_integer().is_some())?;
        let depends = |ty: &Type| match &ty.kind {
            Kind::Array(_, Length::Variable(length)) => {
                tokenize(length).iter().any(|it| it.text == variable)
            }
            _ => false,
        };
        let declared = self.params.iter().map(|other| &other.declared);
        let mut types = declared.flat_map(|ty| successors(Some(ty), |ty| ty.inner()));
        types.any(depends).then_some(Role::Dimension)
    }

    fn build(
        &self,
        bounds: Bounds,
        depth: u32,
        calls: Calls,
        roles: &[Role],
        preconditions: &[Precondition],
    ) -> Result<Builder<'u, 'a>, Unsupported> {
        let (mut builder, places) = self.begin(bounds, depth);
        builder.chains = if self.may_iterate() { Chains::Lists } else { Chains::Open };
        builder.is_in_loop = calls == Calls::Repeatedly;
        calls.open(&mut builder.code, self.unit);
        if bounds.passes_any_pointers {
            for place in &places {
                builder.any_argument(place)?;
            }
        } else {
            builder.fill_all(&places, roles)?;
        }
        builder.code.paragraph();
        for precondition in preconditions {
            builder.code.assume(precondition.code(self.unit, &self.variables));
            let text = precondition.text(self.unit, &Renaming::new());
            builder
                .assumptions
                .push(format!("precondition: '{text}', which '{}' asserts", self.name));
        }
        if bounds.keeps_objects && self.unit.has_pointer(&self.result) {
            let name = builder.code.fresh("result");
            let result = Place::variable(&name, &self.result, "the result".into());
            builder.store(&result, &self.call(&places))?;
            builder.keep(&result)?;
        } else {
            builder.code.line(statement_of_call(&self.call(&places), &self.result));
        }
        calls.close(&mut builder.code, self.unit);

        let times = match calls {
            Calls::Once => "once, in the initial state",
            Calls::OnceAsHarness => "once, in the initial state, since it looks like a harness",
            Calls::Repeatedly => "again and again from the initial state, and nothing else is",
        };
        let mut clauses = vec![format!("inputs: '{}' is called {times}", self.name)];
        if self.is_variadic {
            clauses.push("there are no variable arguments".into());
        }
        if builder.objects > 0 {
            clauses.push("objects are separate and on the heap".into());
        }
        if builder.objects > 0 && bounds.keeps_objects {
            clauses.push("these objects do not leak".into());
        }
        if builder.has_lengths {
            let most =
                bounds.max_length.map_or("what can be allocated".into(), |most| most.to_string());
            clauses.push(format!("lengths range from 0 to {most}"));
        }
        if !self.params.is_empty() {
            clauses.push("all other values are arbitrary".into());
        }
        builder.assumptions.push(clauses.join("; "));
        Ok(builder)
    }
}
