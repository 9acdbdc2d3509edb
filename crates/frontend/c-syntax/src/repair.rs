// SPDX-License-Identifier: Apache-2.0
//! Resolves the typedef-name ambiguity. tree-sitter-c has no symbol table and may parse a type as
//! an expression or vice versa; this pass detects such misparses and disambiguates the text.
//!
//! Each rule either records an edit, which triggers a reparse, or rejects the file. Scopes (C11
//! 6.2.1) are tracked only for identifiers that are typedef names somewhere.

use rustc_hash::FxHashMap;

use crate::error::ParseError;
use crate::file_scope_assembly;
use crate::grammar::GRAMMAR;
use crate::parse::NESTING_LIMIT;
use crate::text::{Edits, Text, identifier_at};
use crate::tree::{ErrorSite, Node, Tree};

/// Builtin type names.
pub(crate) const BUILTIN_TYPES: [&str; 20] = [
    "__CPROVER_size_t",
    "__CPROVER_bool",
    "__builtin_va_list",
    "__int128",
    "__int128_t",
    "__uint128_t",
    "__float128",
    "__float80",
    "_Float16",
    "_Float32",
    "_Float64",
    "_Float128",
    "_Float32x",
    "_Float64x",
    "__auto_type",
    "__fp16",
    "__bf16",
    "_Decimal32",
    "_Decimal64",
    "_Decimal128",
];

/// A class of tree-sitter node kinds, which decides how the search for misparses treats a node.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    Plain,
    Typedef,
    Identifier,
    TypeName,
    Primitive,
    Sizeof,
    Macro,
    FunctionDeclarator,
    Function,
    ExpressionStatement,
    Case,
    Foreign,
    Linkage,
    Compound,
    For,
    Parameters,
    /// The rest of a function declarator, whose clauses see its parameters.
    Contract,
    Binary,
    Comma,
    If,
    Else,
}

impl Role {
    fn of(kind: &str) -> Role {
        match kind {
            "type_definition" => Role::Typedef,
            "identifier" => Role::Identifier,
            "type_identifier" => Role::TypeName,
            "primitive_type" => Role::Primitive,
            "sizeof_expression" => Role::Sizeof,
            "macro_type_specifier" => Role::Macro,
            "function_declarator" => Role::FunctionDeclarator,
            "function_definition" => Role::Function,
            "expression_statement" => Role::ExpressionStatement,
            "case_statement" => Role::Case,
            "linkage_specification" => Role::Linkage,
            "compound_statement" => Role::Compound,
            "for_statement" => Role::For,
            "parameter_list" => Role::Parameters,
            "binary_expression" => Role::Binary,
            "comma_expression" => Role::Comma,
            "if_statement" => Role::If,
            "else_clause" => Role::Else,
            _ if kind.starts_with("preproc_")
                || kind.starts_with("ms_")
                || kind.starts_with("seh_") =>
            {
                Role::Foreign
            }
            _ => Role::Plain,
        }
    }

    /// Whether the node opens a scope.
    fn is_scope(self) -> bool {
        matches!(
            self,
            Role::Compound | Role::For | Role::Function | Role::Parameters | Role::Contract
        )
    }
}

/// The typedef names of the file, in any scope.
pub(crate) type TypeNames<'s> = Vec<&'s str>;

/// Searches `tree` for misparses, such as a variable taken for a type, and adds `edits` that repair
/// them. Returns the typedef names of the file, or an empty list if the text was edited and must be
/// parsed again. `known` holds predeclared typedef names, and `fragments` says that the text
/// consists of the operands of `typeof`.
pub(crate) fn check<'s>(
    tree: &Tree,
    text: &Text,
    source: &'s str,
    known: &[&'s str],
    fragments: bool,
    edits: &mut Edits,
) -> Result<TypeNames<'s>, ParseError> {
    let mut checker = Checker {
        text,
        source,
        edits,
        typedefs: BUILTIN_TYPES.iter().chain(known).map(|name| (*name, true)).collect(),
        undo: Vec::new(),
        declared_types: Vec::new(),
        fragments,
        roles: GRAMMAR.kinds().map(Role::of).collect(),
        ancestors: Vec::new(),
        error: None,
    };
    let before = checker.edits.changes();
    checker.run(tree)?;
    if checker.edits.changes() > before {
        // Other errors may be consequences of the misparses just repaired.
        return Ok(Vec::new());
    }
    match checker.error {
        Some(error) => Err(error),
        None => {
            if let Some(site) = &tree.site {
                return checker.syntax_error(site);
            }
            let mut names: Vec<&str> =
                checker.typedefs.into_keys().chain(checker.declared_types).collect();
            names.sort_unstable();
            names.dedup();
            Ok(names)
        }
    }
}

/// An ancestor of the current node.
struct Ancestor<'t> {
    node: Node<'t>,
    role: Role,
    /// The nesting depth, not counting flattened chains.
    nesting: u32,
    /// The length of [`Checker::undo`] before the ancestor was entered.
    mark: usize,
}

struct Checker<'c, 's, 't> {
    text: &'c Text,
    source: &'s str,
    edits: &'c mut Edits,
    /// Whether each tracked identifier is a typedef name in the current scope.
    typedefs: FxHashMap<&'s str, bool>,
    /// The names that typedefs have declared, also in scopes that have ended.
    declared_types: Vec<&'s str>,
    /// The undo log for leaving scopes.
    undo: Vec<(&'s str, Option<bool>)>,
    /// Whether the text is made of operands of `sizeof` in place of declarations.
    fragments: bool,
    roles: Vec<Role>,
    ancestors: Vec<Ancestor<'t>>,
    /// The first error that cannot be repaired.
    error: Option<ParseError>,
}

impl<'s, 't> Checker<'_, 's, 't> {
    fn run(&mut self, tree: &'t Tree) -> Result<(), ParseError> {
        for node in tree.all() {
            self.leave_ancestors(|above| !above.contains(node));
            let role = self.roles.get(usize::from(node.kind_id())).copied().unwrap_or(Role::Plain);
            let nesting = self.nesting(role, node);
            if nesting > NESTING_LIMIT {
                return self.reject(
                    node,
                    format!("code nested more than {NESTING_LIMIT} levels deep"),
                    "split the expression or statement",
                );
            }
            let mark = self.undo.len();
            if (role != Role::Plain || self.ancestors.len() == 1)
                && node.is_named()
                && let Err(error) = self.check_node(node, role)
            {
                self.error.get_or_insert(error);
            }
            self.ancestors.push(Ancestor { node, role, nesting, mark });
        }
        self.leave_ancestors(|_| true);
        Ok(())
    }

    /// Pops ancestors while they satisfy `wanted`, and ends the scopes that they have opened.
    fn leave_ancestors(&mut self, wanted: impl Fn(Node<'t>) -> bool) {
        while let Some(above) = self.ancestors.pop_if(|above| wanted(above.node)) {
            if above.role.is_scope() && !(above.role == Role::Parameters && self.is_of_definition())
            {
                match self.ancestors.last_mut() {
                    Some(owner) if above.role == Role::Parameters && has_contract(owner.node) => {
                        (owner.role, owner.mark) = (Role::Contract, above.mark);
                    }
                    _ => self.leave(above.mark),
                }
            }
        }
    }

    /// Rolls the undo log back to `mark`.
    fn leave(&mut self, mark: usize) {
        for (name, before) in self.undo.drain(mark..).rev() {
            match before {
                Some(before) => self.typedefs.insert(name, before),
                None => self.typedefs.remove(name),
            };
        }
    }

    /// Whether the current parameter list belongs to a function definition, and so to the body's
    /// scope.
    fn is_of_definition(&self) -> bool {
        let mut above = self.ancestors.iter().rev();
        let direct = above.next().is_some_and(|declarator| {
            declarator.role == Role::FunctionDeclarator
                && declarator
                    .node
                    .child_by_field("declarator")
                    .is_some_and(|d| d.kind() == "identifier")
        });
        direct
            && above
                .find(|above| !above.node.kind().ends_with("_declarator"))
                .is_some_and(|a| a.role == Role::Function)
    }

    fn declare(&mut self, name: &'s str, is_type: bool) {
        let before = self.typedefs.insert(name, is_type);
        self.undo.push((name, before));
    }

    /// Depth of a node excluding the constructs that the lowering handles iteratively: else-if
    /// chains, left operands, comma chains.
    fn nesting(&self, role: Role, node: Node<'t>) -> u32 {
        let Some(parent) = self.ancestors.last() else { return 0 };
        let flat = match (parent.role, role) {
            (Role::If, Role::Else) | (Role::Else, Role::If) | (Role::Comma, Role::Comma) => true,
            (Role::Binary, Role::Binary) => node.is_in_field("left"),
            _ => false,
        };
        if flat { parent.nesting } else { parent.nesting + 1 }
    }

    fn parent(&self) -> Option<Node<'t>> {
        self.ancestors.last().map(|above| above.node)
    }

    fn grandparent(&self) -> Option<Node<'t>> {
        self.ancestors.len().checked_sub(2).map(|at| self.ancestors[at].node)
    }

    fn start(&self, node: Node<'_>) -> u32 {
        self.text.original(node.start_byte())
    }

    fn end(&self, node: Node<'_>) -> u32 {
        self.text.original(node.end_byte())
    }

    /// The offset of the closing parenthesis of a cast.
    fn closing(&self, cast: Node<'_>) -> u32 {
        let close = cast.children().find(|child| child.kind() == ")");
        self.start(close.expect("casts have a closing parenthesis"))
    }

    fn name(&self, node: Node<'_>) -> &'s str {
        identifier_at(self.source, self.start(node))
    }

    fn is_typedef(&self, node: Node<'_>) -> bool {
        self.typedefs.get(self.name(node)) == Some(&true)
    }

    fn reject<T>(&self, node: Node<'_>, construct: String, advice: &str) -> Result<T, ParseError> {
        Err(ParseError::new(self.start(node), construct, advice))
    }

    fn syntax_error<T>(&self, site: &ErrorSite) -> Result<T, ParseError> {
        let construct = match &site.missing {
            Some(kind) => format!("syntax error, '{kind}' is missing"),
            None => {
                let text = String::from_utf8_lossy(&self.text.bytes[site.start..site.end]);
                let near: String = text.split_whitespace().take(6).collect::<Vec<_>>().join(" ");
                let near: String = near.chars().take(40).collect();
                format!("syntax error near '{near}'")
            }
        };
        Err(ParseError::new(
            self.text.original(site.start),
            construct,
            "the text must be complete, preprocessed C",
        ))
    }

    /// Replaces a range. Repeating an existing or retracted edit makes no progress and is an error.
    fn edit(&mut self, node: Node<'_>, start: u32, end: u32, with: &str) -> Result<(), ParseError> {
        if self.edits.replace(start, end, with) {
            return Ok(());
        }
        let name = self.name(node).to_owned();
        self.reject(
            node,
            format!("an ambiguous use of '{name}'"),
            "write it with fewer or more parentheses",
        )
    }

    fn check_node(&mut self, node: Node<'t>, role: Role) -> Result<(), ParseError> {
        match role {
            Role::Typedef => return self.collect_typedefs(node),
            Role::Identifier if self.is_typedef(node) => return self.typedef_as_identifier(node),
            Role::TypeName => return self.type_name(node),
            Role::Primitive => self.type_in_parentheses(node),
            Role::Sizeof => return self.cast_below_sizeof(node),
            Role::Macro => {
                let name = self.name(node).to_owned();
                return self.reject(
                    node,
                    format!("'{name}(..)' in place of a type"),
                    "preprocess the program first",
                );
            }
            Role::FunctionDeclarator => {
                if let Some(extra) = node
                    .named_children()
                    .skip(2)
                    .find(|c| matches!(c.kind(), "identifier" | "call_expression"))
                {
                    let name = self.name(extra).to_owned();
                    return self.reject(
                        extra,
                        format!("'{name}' after the parameters of a function"),
                        "remove it or preprocess the program first",
                    );
                }
            }
            Role::Function if self.ancestors.len() > 1 => {
                let advice = "move it to the file scope";
                return Err(ParseError::unsupported(self.start(node), "a nested function", advice));
            }
            Role::ExpressionStatement if self.ancestors.len() == 1 => {
                let ignorable = node.first_named_child().is_none_or(|child| match child.kind() {
                    "sizeof_expression" => self.fragments,
                    _ => false,
                });
                let assembly =
                    node.first_named_child().filter(|it| it.kind() == "gnu_asm_expression");
                if let Some(assembly) = assembly {
                    let text =
                        &self.source[self.start(assembly) as usize..self.end(assembly) as usize];
                    if file_scope_assembly::is_inert(text) {
                        return Ok(());
                    }
                    return self.reject(
                        node,
                        "assembly at file scope".into(),
                        "it may only hold numbers in a section, or a routine without directives; exclude it with #if",
                    );
                }
                if !ignorable {
                    return self.reject(
                        node,
                        "a statement outside of a function".into(),
                        "is a macro not expanded?",
                    );
                }
            }
            Role::Case => return self.case_as_branch(node),
            Role::Foreign => {
                return self.reject(
                    node,
                    format!("'{}', which is not standard C", self.name(node)),
                    "rewrite it",
                );
            }
            Role::Linkage => {
                return self.reject(node, "a linkage specification".into(), "this is C++");
            }
            Role::Compound if self.parent().is_some_and(|p| p.kind() == "argument_list") => {
                return self.reject(
                    node,
                    "a block as an argument".into(),
                    "preprocess the program first",
                );
            }
            _ if self.ancestors.len() == 1
                && !node.is_error()
                && !matches!(
                    node.kind(),
                    "declaration"
                        | "function_definition"
                        | "expression_statement"
                        | "struct_specifier"
                        | "union_specifier"
                        | "enum_specifier"
                        | "primitive_type"
                        | "sized_type_specifier"
                ) =>
            {
                let kind = node.kind().replace('_', " ");
                return self.reject(
                    node,
                    format!("a {kind} outside of a function"),
                    "is a brace missing?",
                );
            }
            _ => {}
        }
        Ok(())
    }

    /// Records the names of a typedef. It may declare only enumerators: `typedef enum { a, b };`.
    fn collect_typedefs(&mut self, node: Node<'t>) -> Result<(), ParseError> {
        let declarators: Vec<_> = node.children_by_field("declarator").collect();
        for mut declarator in declarators {
            while let Some(inner) = inner_declarator(declarator) {
                declarator = inner;
            }
            if declarator.start_byte() == declarator.end_byte()
                && let Some(keyword) = node.children().find(|child| child.kind() == "typedef")
            {
                return self.edit(keyword, self.start(keyword), self.end(keyword), "");
            }
            self.declare(self.name(declarator), true);
            self.declared_types.push(self.name(declarator));
        }
        Ok(())
    }

    fn typedef_as_identifier(&mut self, node: Node<'t>) -> Result<(), ParseError> {
        let Some(parent) = self.parent() else { return Ok(()) };
        let kind = parent.kind();
        let in_declarator = kind.ends_with("_declarator") || kind.ends_with("declaration");
        if kind == "enumerator" && node.is_in_field("name")
            || in_declarator
                && (node.is_in_field("declarator") || kind == "parenthesized_declarator")
        {
            // `int f(int (T))` has a parameter of function type (C11 6.7.6.3).
            let is_parameter = kind == "parenthesized_declarator"
                && self.grandparent().is_some_and(|above| above.kind() == "parameter_declaration");
            if !is_parameter {
                self.declare(self.name(node), false);
                return Ok(());
            }
        }
        if in_declarator {
            let name = self.name(node).to_owned();
            return self.reject(
                node,
                format!("'{name}' is declared here, but it is also the name of a type"),
                "rename one of them",
            );
        }
        let of_builtin = kind == "argument_list"
            && self.grandparent().is_some_and(|call| {
                call.kind() == "call_expression" && self.name(call).starts_with("__builtin_")
            });
        if of_builtin {
            return Ok(());
        }
        let (start, length) = (self.start(node), self.name(node).len());
        self.edit(node, start, start + u32::try_from(length).expect("identifiers are short"), "int")
    }

    /// Retracts the pre-pass's rewrite of `(T)` to `(int)` if `T` is shadowed here.
    fn type_in_parentheses(&mut self, node: Node<'t>) {
        let is_inserted = self.start(node) == self.end(node);
        if !is_inserted && !self.is_typedef(node) {
            self.edits.retract(self.start(node));
        }
    }

    /// Repairs an expression that was misparsed as a type name.
    fn type_name(&mut self, node: Node<'t>) -> Result<(), ParseError> {
        let Some(parent) = self.parent() else { return Ok(()) };
        let is_tag =
            matches!(parent.kind(), "struct_specifier" | "union_specifier" | "enum_specifier");
        if is_tag || (self.is_typedef(node) && parent.kind() != "sized_type_specifier") {
            return Ok(());
        }
        let (start, end) = (self.start(node), self.end(node));
        let name = self.name(node).to_owned();
        if parent.kind() == "sized_type_specifier" {
            // `unsigned x;`
            return self.edit(node, start, start, "int ");
        }
        if name == "default"
            && self.grandparent().is_some_and(|above| above.kind() == "generic_expression")
        {
            return Ok(());
        }
        if parent.kind() == "parameter_declaration" && self.repairs_parameter(parent)? {
            return Ok(());
        }
        if parent.kind() == "type_descriptor"
            && let Some(above) = self.grandparent()
        {
            let is_cast = above.kind() == "cast_expression";
            let product = parent
                .child_by_field("declarator")
                .is_some_and(|d| d.kind() == "abstract_pointer_declarator");
            if product
                && (is_cast || matches!(above.kind(), "sizeof_expression" | "alignas_qualifier"))
            {
                // `(a * (b))`: an operand of `*` is promoted anyway, so a sign changes nothing.
                return self.edit(node, start, start, "+");
            }
            if is_cast {
                // Parentheses around a name, subscript or call are redundant; removing them makes
                // the next operator binary.
                let (open, close) = (self.start(above), self.closing(above));
                self.edit(node, open, open + 1, " ")?;
                return self.edit(node, close, close + 1, " ");
            }
            if matches!(above.kind(), "sizeof_expression" | "alignas_qualifier") {
                self.edit(node, start, start, "(")?;
                return self.edit(node, end, end, ")");
            }
        }
        let is_statement = parent.kind() == "declaration"
            && parent.child_by_field("type") == Some(node)
            && parent
                .child_by_field("declarator")
                .is_some_and(|d| d.kind() == "pointer_declarator")
            && self.grandparent().is_some_and(|above| above.kind() != "translation_unit");
        if is_statement && self.errors_allow_statement(parent) {
            // A unary sign forces `a * b;` to parse as an expression.
            return self.edit(node, start, start, "+");
        }
        self.reject(
            node,
            format!("'{name}' is not the name of a type"),
            "declare it, or pass the preprocessed program",
        )
    }

    /// Handles a non-type name in parameter position: `int (x)`, `int (x[2])` or `int (x(void))` misparsed as
    /// a function, or an untyped parameter. Returns whether either case applies.
    fn repairs_parameter(&mut self, parameter: Node<'t>) -> Result<bool, ParseError> {
        let [.., owner, list, _] = self.ancestors.as_slice() else { return Ok(false) };
        let (owner, list) = (owner.node, list.node);
        let suffixes = parameter.child_by_field("declarator");
        let has_suffixes = suffixes
            .is_some_and(|it| matches!(self.text.bytes.get(it.start_byte()), Some(b'(' | b'[')));
        if parameter.named_children().count() != 1 + usize::from(has_suffixes) {
            return Ok(false);
        }
        let outer = self
            .ancestors
            .iter()
            .rev()
            .skip(2)
            .find(|above| !above.node.kind().ends_with("_declarator"));
        let is_typed = outer.is_some_and(|above| {
            let ty = above.node.child_by_field("type");
            above.node.kind() == "parameter_declaration"
                && ty.is_some_and(|ty| ty.kind() != "type_identifier" || self.is_typedef(ty))
        });
        if owner.kind() == "abstract_function_declarator"
            && is_typed
            && list.named_children().count() == 1
        {
            let (start, end) = (self.start(list), self.end(list));
            self.edit(list, start, start + 1, " ")?;
            self.edit(list, end - 1, end, " ")?;
            return Ok(true);
        }
        let is_plain = owner.child_by_field("declarator").is_some_and(|d| d.kind() == "identifier");
        if owner.kind() != "function_declarator" || !is_plain || has_suffixes {
            return Ok(false);
        }
        if outer.is_some_and(|above| above.role == Role::Function) {
            let start = self.start(parameter);
            self.edit(parameter, start, start, "int ")?;
            return Ok(true);
        }
        // Outside a definition, gcc ignores a list of names: `int f(a, b);` is `int f();`.
        let is_name = |parameter: Node<'_>| {
            parameter.named_children().map(Node::kind).eq(["type_identifier"])
                && !self.is_typedef(parameter)
        };
        if list.named_children().all(is_name) {
            self.edits.replace(self.start(list) + 1, self.end(list) - 1, "");
            return Ok(true);
        }
        Ok(false)
    }

    /// Whether `declaration` has the form `a * b;`, with a single declarator around a plain name,
    /// so that it can also be read as an expression statement.
    fn errors_allow_statement(&self, declaration: Node<'t>) -> bool {
        declaration.named_children().count() == 2
            && declaration
                .child_by_field("declarator")
                .and_then(|d| d.child_by_field("declarator"))
                .is_some_and(|d| d.kind() == "identifier")
    }

    /// Repairs `sizeof(int)+1`, misparsed as `sizeof((int)(+1))`, by putting parentheses around the
    /// `sizeof`. A cast is never the operand of `sizeof` without parentheses.
    fn cast_below_sizeof(&mut self, node: Node<'t>) -> Result<(), ParseError> {
        let Some(cast) =
            node.child_by_field("value").filter(|value| value.kind() == "cast_expression")
        else {
            return Ok(());
        };
        let close = self.closing(cast);
        let start = self.start(node);
        self.edit(node, start, start, "(")?;
        self.edit(node, close + 1, close + 1, ")")
    }

    /// Rejects a case label that is the unbraced body of an `if` or a loop, where tree-sitter would
    /// put all statements up to the next label into that body. A case label after an ordinary label
    /// in a block is repaired by inserting `;`.
    fn case_as_branch(&mut self, node: Node<'t>) -> Result<(), ParseError> {
        let Some(parent) = self.parent() else { return Ok(()) };
        let branch = matches!(
            parent.kind(),
            "if_statement" | "else_clause" | "while_statement" | "do_statement" | "for_statement"
        );
        let nested = parent.kind() == "labeled_statement";
        if nested
            && self.grandparent().is_some_and(|above| {
                matches!(above.kind(), "compound_statement" | "case_statement")
            })
        {
            let start = self.start(node);
            return self.edit(node, start, start, "; ");
        }
        if branch || nested {
            return self.reject(
                node,
                "a case label as an unbraced branch or after a label".into(),
                "add braces",
            );
        }
        Ok(())
    }
}

/// Whether clauses follow the parameters in a function declarator.
fn has_contract(declarator: Node<'_>) -> bool {
    declarator.named_children().any(|child| child.kind() == "attribute_specifier")
}

/// The directly nested declarator.
fn inner_declarator(declarator: Node<'_>) -> Option<Node<'_>> {
    if declarator.kind() == "parenthesized_declarator" {
        return declarator.named_children().last();
    }
    declarator.child_by_field("declarator")
}
