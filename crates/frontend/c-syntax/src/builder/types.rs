// SPDX-License-Identifier: Apache-2.0
//! AST construction for declarations, types, declarators and initialisers.

use crate::annotations::{self, Annotation};
use crate::ast::{
    Alignment, Decl, Declarator, Designator, Expr, ExprRef, Field, InitItem, Param, Qualifiers,
    Storage, TypeName, TypeSpec,
};
use crate::attributes::{LayoutAttribute, Mode};
use crate::error::ParseError;
use crate::literal_lists;
use crate::tree::Node;

use super::specifiers::is_constexpr;
use super::{Builder, children};

impl<'a> Builder<'a, '_> {
    /// Storage class and type of a declaration-like node.
    pub(super) fn specifiers(
        &mut self,
        node: Node<'_>,
    ) -> Result<(Storage, TypeSpec<'a>), ParseError> {
        let mut storage = Storage::None;
        let mut auto = false;
        for child in children(node) {
            match child.kind() {
                "storage_class_specifier" => match self.name(child) {
                    "static" => storage = Storage::Static,
                    "extern" => storage = Storage::Extern,
                    "auto" => auto = true,
                    _ => {}
                },
                "attribute_declaration" => return self.reject(child, "an attribute"),
                _ => {}
            }
        }
        let ty = self.required(node, "type")?;
        let mut spec = self.type_spec(ty)?;
        if auto && self.range(ty).0 == self.range(ty).1 {
            // `auto x = 1;` has the type of the value since C23.
            spec = TypeSpec::Name("auto");
        }
        let spec = self.qualified(spec, node);
        if node.kind() == "field_declaration" {
            return Ok((storage, spec));
        }
        let all = self
            .own(node, self.layout)
            .into_iter()
            .fold(LayoutAttribute::default(), |all, (_, one)| all.and(one));
        // The alignment of an object is not that of its type, and `packed` belongs to structures
        // and members.
        let aligned = all.aligned.filter(|_| node.kind() == "type_definition");
        let operand = all.operand.filter(|_| node.kind() == "type_definition");
        let all = LayoutAttribute { packed: false, aligned, operand, ..all };
        let spec = self.attributed(
            spec,
            all,
            node.kind() != "function_definition" && has_plain_declarator(node),
        );
        Ok((storage, spec))
    }

    /// The qualifiers of a declaration, type name or pointer declarator.
    fn qualifiers(&self, node: Node<'_>) -> Qualifiers {
        let has = |word| {
            qualifier_nodes(node).flat_map(Node::children).any(|keyword| keyword.kind() == word)
        };
        Qualifiers {
            constant: has("const") || has("constexpr"),
            volatile: has("volatile"),
            atomic: has("_Atomic"),
            flash: qualifier_nodes(node).any(|word| self.name(word) == "__flash"),
        }
    }

    fn qualified(&self, spec: TypeSpec<'a>, node: Node<'_>) -> TypeSpec<'a> {
        let spec = self.with_separated_modifiers(spec, node);
        let is_complex = qualifier_nodes(node)
            .any(|word| matches!(self.name(word), "_Complex" | "__complex__" | "__complex"));
        let spec = if is_complex {
            let is_implicit =
                node.child_by_field("type").is_some_and(|ty| self.range(ty).0 == self.range(ty).1);
            let part = if is_implicit { TypeSpec::Words(vec!["double"]) } else { spec };
            TypeSpec::Attributed(
                part.into(),
                LayoutAttribute { mode: Some(Mode::Complex), ..Default::default() },
            )
        } else {
            spec
        };
        let qualifiers = self.qualifiers(node);
        if qualifiers == Qualifiers::default() {
            spec
        } else {
            TypeSpec::Qualified(spec.into(), qualifiers)
        }
    }

    /// The operands of the alignment specifiers of a declaration (C17 6.7.5).
    pub(super) fn alignas(&mut self, node: Node<'_>) -> Result<Vec<ExprRef>, ParseError> {
        let operands = qualifier_nodes(node)
            .filter_map(|qualifier| qualifier.first_named_child()?.first_named_child());
        let value = |operand: Node<'_>| {
            if operand.kind() != "type_descriptor" {
                return self.expr(operand);
            }
            let name = self.type_name(operand)?;
            Ok(self.push_expr(Expr::AlignofType(name.into()), self.range(operand)))
        };
        operands.map(value).collect()
    }

    /// Attaches the annotations of a declaration to its declarators. Those among the specifiers
    /// apply to all declarators (GCC manual, "Attribute Syntax").
    pub(super) fn annotate<'d>(
        &mut self,
        node: Node<'_>,
        declarators: impl IntoIterator<Item = &'d Declarator<'d>>,
    ) {
        let mut own = self.own(node, self.links);
        own.extend(is_constexpr(node).then(|| (self.range(node).0, Annotation::Constexpr)));
        let mut commas = Vec::new();
        for child in node.children() {
            match child.kind() {
                "," => commas.push(self.range(child).0),
                "storage_class_specifier" if self.name(child).contains("inline") => {
                    own.push((self.range(child).0, Annotation::Inline));
                }
                "storage_class_specifier" if self.name(child).to_lowercase().contains("thread") => {
                    own.push((self.range(child).0, Annotation::ThreadLocal));
                }
                _ => {}
            }
        }
        // The pre-pass leaves the assembler labels of block-scope functions in the tree.
        for outer in node.children_by_field("declarator") {
            let nested =
                std::iter::successors(Some(outer), |inner| inner.child_by_field("declarator"));
            for label in nested
                .flat_map(Node::children)
                .chain([outer])
                .filter(|n| n.kind() == "gnu_asm_expression")
            {
                let (start, end) = self.range(label);
                own.extend(annotations::read(self.source, &[(start as usize, end as usize)]));
            }
        }
        // Types, members and parameters have no symbols.
        if !matches!(node.kind(), "declaration" | "function_definition") {
            own.retain(|(_, link)| matches!(link, Annotation::Promise(_) | Annotation::Noreturn));
        }
        let first = node.child_by_field("declarator").map_or(0, |first| self.range(first).0);
        let position = |at: u32| commas.partition_point(|comma| *comma < at);
        for (_, (name, _)) in declarators.into_iter().filter_map(Declarator::name) {
            for (_, link) in
                own.iter().filter(|(at, _)| *at < first || position(*at) == position(name))
            {
                self.attach(name, link);
            }
            self.lift_promises(node, name);
        }
    }

    /// The attributes among `all` that belong to the declaration `node` itself, and not to a
    /// structure that it defines, a parameter or an initialiser.
    pub(super) fn own<T: Clone>(&self, node: Node<'_>, all: &[(u32, T)]) -> Vec<(u32, T)> {
        // Attributes are blanked in the parsed text.
        let is_blank = |byte: &&u8| byte.is_ascii_whitespace();
        let before = self.text.bytes[..node.start_byte()].iter().rev().take_while(is_blank).count();
        let start = self.text.original(node.start_byte() - before);
        // Attributes after a semicolon or body belong to the next declaration.
        let open = matches!(node.kind(), "parameter_declaration" | "type_descriptor");
        let end = if open { self.next_token(node) } else { self.range(node).1 };
        let first = all.partition_point(|(at, _)| *at < start);
        let inside: Vec<_> = all[first..].iter().take_while(|(at, _)| *at < end).cloned().collect();
        if inside.is_empty() {
            return inside;
        }
        let mut others = Vec::new();
        let mut todo = children(node);
        while let Some(child) = todo.pop() {
            match child.kind() {
                "struct_specifier" | "union_specifier" | "enum_specifier" => {
                    if child.child_by_field("body").is_some() {
                        others.push((self.range(child).0, self.next_token(child)));
                    }
                }
                "parameter_list" | "compound_statement" | "type_descriptor" => {
                    others.push(self.range(child))
                }
                "init_declarator" => {
                    todo.extend(child.child_by_field("declarator"));
                    others.extend(child.child_by_field("value").map(|value| self.range(value)));
                }
                _ => todo.extend(children(child)),
            }
        }
        inside
            .into_iter()
            .filter(|(at, _)| others.iter().all(|(start, end)| at < start || end <= at))
            .collect()
    }

    /// The offset of the token after a node.
    fn next_token(&self, node: Node<'_>) -> u32 {
        let blanks = self.text.bytes[node.end_byte()..]
            .iter()
            .take_while(|byte| byte.is_ascii_whitespace())
            .count();
        self.text.original(node.end_byte() + blanks)
    }

    /// The attributes of a record or enumeration: between its keyword and its members, or right
    /// after them.
    fn record_attributes(&self, node: Node<'_>, body: Node<'_>) -> Option<LayoutAttribute> {
        let (start, end) = self.range(node);
        let (open, next) = (self.range(body).0, self.next_token(node));
        let first = self.layout.partition_point(|(at, _)| *at < start);
        let near = self.layout[first..].iter().take_while(|(at, _)| *at < next);
        near.filter(|(at, _)| *at < open || *at >= end)
            .map(|(_, one)| *one)
            .reduce(LayoutAttribute::and)
    }

    pub(super) fn declaration(&mut self, node: Node<'_>) -> Result<Decl<'a>, ParseError> {
        if let Some(spec) = self.static_assertion(node)? {
            return Ok(Decl { storage: Storage::None, spec, items: Vec::new() });
        }
        let (storage, spec) = self.specifiers(node)?;
        let mut items = Vec::new();
        for declarator in node.children_by_field("declarator") {
            let range = self.range(declarator);
            match declarator.kind() {
                "init_declarator" => {
                    let value = self.initializer(self.required(declarator, "value")?)?;
                    let inner = self.declarator(self.required(declarator, "declarator")?)?;
                    items.push((inner, Some(value), range));
                }
                "gnu_asm_expression" => {}
                _ => items.push((self.declarator(declarator)?, None, range)),
            }
        }
        self.annotate(node, items.iter().map(|(declarator, ..)| declarator));
        self.align_objects(node, &items)?;
        Ok(Decl { storage, spec, items })
    }

    /// Collects the parameter declarations of a K&R definition.
    pub(super) fn old_style_params(&mut self, node: Node<'_>) -> Result<(), ParseError> {
        for child in children(node) {
            if child.kind() == "declaration" {
                let Decl { spec, items, .. } = self.declaration(child)?;
                let at = self.range(child).0;
                let params = items.into_iter().map(|(declarator, ..)| Param {
                    at,
                    spec: spec.clone(),
                    declarator,
                });
                self.old_style.extend(params);
            }
        }
        Ok(())
    }

    /// The parameter that the name `node` in the parameter list of a K&R definition denotes, with
    /// its declared type or else `int`. The promotion of the argument is ignored, since it does not
    /// change the result of the conversion to that type.
    fn old_style_param(&mut self, node: Node<'_>) -> Result<Param<'a>, ParseError> {
        let name = self.name(node);
        let declared = self
            .old_style
            .iter()
            .find(|param| param.declarator.name().is_some_and(|(n, _)| n == name));
        match declared {
            Some(param) => Ok(param.clone()),
            None if self.old_style.is_empty() => self.reject(node, "a parameter without a type"),
            None => Ok(Param {
                at: self.range(node).0,
                spec: TypeSpec::Words(vec!["int"]),
                declarator: Declarator::Name(name, self.range(node)),
            }),
        }
    }

    /// The type denoted by a `typeof`, which is parsed as a `sizeof`.
    pub(super) fn typeof_spec(&mut self, operand: Node<'_>) -> Result<TypeSpec<'a>, ParseError> {
        match operand.child_by_field("type") {
            Some(ty) => Ok(TypeSpec::TypeofType(self.type_name(ty)?.into())),
            None => Ok(TypeSpec::TypeofValue(self.expr(self.required(operand, "value")?)?)),
        }
    }

    pub(super) fn typedef(&mut self, node: Node<'_>) -> Result<Decl<'a>, ParseError> {
        let (_, spec) = self.specifiers(node)?;
        let mut items = Vec::new();
        for declarator in node.children_by_field("declarator") {
            items.push((self.declarator(declarator)?, None, self.range(declarator)));
        }
        self.annotate(node, items.iter().map(|(declarator, ..)| declarator));
        Ok(Decl { storage: Storage::Typedef, spec, items })
    }

    pub(super) fn type_spec(&mut self, node: Node<'_>) -> Result<TypeSpec<'a>, ParseError> {
        let at = self.range(node).0;
        Ok(match node.kind() {
            "primitive_type" | "type_identifier" => {
                let range = self.range(node);
                let name = self.name(node);
                if range.0 == range.1 {
                    // Implicit `int`.
                    return Ok(TypeSpec::Words(vec!["int"]));
                }
                if name == "_BitInt" {
                    return Ok(self.bit_precise(range.0, true));
                }
                if matches!(name, "__int24" | "__uint24") {
                    return Ok(TypeSpec::Unknown("integer of 24 bits"));
                }
                if name == "_Atomic" {
                    let spec = self
                        .typeofs
                        .get(&range.0)
                        .cloned()
                        .unwrap_or(TypeSpec::Unknown("value of an atomic type"));
                    return Ok(TypeSpec::Qualified(
                        spec.into(),
                        Qualifiers { atomic: true, ..Qualifiers::default() },
                    ));
                }
                if matches!(name, "typeof" | "__typeof" | "__typeof__") {
                    let known = self.typeofs.get(&range.0).cloned();
                    return Ok(known.unwrap_or(TypeSpec::Unknown("value of a typeof type")));
                }
                if matches!(name, "typeof_unqual" | "__typeof_unqual__") {
                    let known = self.typeofs.get(&range.0).cloned();
                    return Ok(TypeSpec::Unqualified(
                        known.unwrap_or(TypeSpec::Unknown("value of a typeof type")).into(),
                    ));
                }
                let is_keyword =
                    matches!(name, "char" | "int" | "float" | "double" | "void" | "_Bool");
                if is_keyword { TypeSpec::Words(vec![name]) } else { TypeSpec::Name(name) }
            }
            "sized_type_specifier" => {
                let mut words = Vec::new();
                for child in node.children() {
                    match child.kind() {
                        "type_qualifier" => {}
                        "primitive_type" if self.range(child).0 == self.range(child).1 => {
                            words.push("int")
                        }
                        "primitive_type" => words.push(self.name(child)),
                        "signed" => words.push("signed"),
                        "unsigned" => words.push("unsigned"),
                        "long" => words.push("long"),
                        "short" => words.push("short"),
                        _ => return self.reject(child, "an unexpected part of a type"),
                    }
                }
                match node.children().find(|child| self.name(*child) == "_BitInt") {
                    Some(keyword) => {
                        self.bit_precise(self.range(keyword).0, !words.contains(&"unsigned"))
                    }
                    None => TypeSpec::Words(words),
                }
            }
            "struct_specifier" | "union_specifier" => {
                let tag = node.child_by_field("name").map(|name| self.name(name));
                let union = node.kind() == "union_specifier";
                let Some(body) = node.child_by_field("body") else {
                    return Ok(TypeSpec::Record {
                        at,
                        union,
                        tag,
                        fields: None,
                        pack: None,
                        packed: false,
                        align: None,
                    });
                };
                let fields = self.fields(body)?;
                // gcc lays a record out at its closing brace.
                let position = self.packs.partition_point(|(at, _)| *at < self.range(body).1);
                let pack = position.checked_sub(1).and_then(|position| self.packs[position].1);
                let own = self.record_attributes(node, body).unwrap_or_default();
                let operand = own.operand.map(|at| Alignment::Operand(self.attribute_operand(at)));
                let align = own.aligned.map(Alignment::Bytes).or(operand);
                let unclear = pack == Some(0) || (own.aligned.is_some() && operand.is_some());
                let (fields, packed) = (Some(fields), own.packed);
                let spec = TypeSpec::Record { at, union, tag, fields, pack, packed, align };
                if unclear || own.other || own.mode.is_some() { layout_changed(spec) } else { spec }
            }
            "enum_specifier" => {
                let tag = node.child_by_field("name").map(|name| self.name(name));
                if node.child_by_field("underlying_type").is_some() {
                    return self.reject(node, "this underlying type of an enumeration");
                }
                let mut items = None;
                let mut attribute = LayoutAttribute::default();
                if let Some(body) = node.child_by_field("body") {
                    attribute = self.record_attributes(node, body).unwrap_or_default();
                    let mut found = Vec::new();
                    for item in children(body) {
                        let name = self.name(self.required(item, "name")?);
                        let value = item
                            .child_by_field("value")
                            .map(|value| self.expr(value))
                            .transpose()?;
                        found.push((name, value));
                    }
                    items = Some(found);
                }
                let underlying = self.underlying_type(at).map(Box::new);
                TypeSpec::Enum { at, tag, items, underlying, attribute }
            }
            _ => return self.reject(node, "an unexpected type"),
        })
    }

    fn fields(&mut self, body: Node<'_>) -> Result<Vec<Field<'a>>, ParseError> {
        let mut fields = Vec::new();
        for node in children(body) {
            if node.kind() != "field_declaration" {
                return self.reject(node, "an unexpected member");
            }
            if let Some(spec) = self.static_assertion(node)? {
                let (declarators, attributes, alignas) = Default::default();
                fields.push(Field { spec, declarators, attributes, alignas, plain: true });
                continue;
            }
            let (_, spec) = self.specifiers(node)?;
            let mut declarators = Vec::new();
            let declared: Vec<Node<'_>> = node.children_by_field("declarator").collect();
            let mut starts = Vec::new();
            for child in children(node) {
                if declared.contains(&child) {
                    starts.push(self.range(child));
                    declarators.push((self.declarator(child)?, None));
                } else if child.kind() == "bitfield_clause" {
                    let width = match child.first_named_child() {
                        Some(width) => self.expr(width)?,
                        None => return self.reject(child, "a bit-field without a width"),
                    };
                    match declarators.last_mut() {
                        Some((_, bits @ None)) => *bits = Some(width),
                        _ => {
                            starts.push(self.range(child));
                            declarators.push((Declarator::Abstract, Some(width)));
                        }
                    }
                }
            }
            self.annotate(node, declarators.iter().map(|(declarator, _)| declarator));
            let mut attributes = vec![LayoutAttribute::default(); declarators.len().max(1)];
            for (at, found) in self.own(node, self.layout) {
                // An attribute before the first declarator applies to all of them.
                match starts.iter().rposition(|(start, _)| *start <= at) {
                    Some(last) => {
                        // An attribute inside a declarator applies to a derived type.
                        let within = at < starts[last].1;
                        attributes[last] = attributes[last]
                            .and(LayoutAttribute { other: found.other || within, ..found });
                    }
                    None => attributes.iter_mut().for_each(|one| *one = one.and(found)),
                }
            }
            let mode = attributes.iter().any(|one| one.mode.is_some());
            let plain = !attributes
                .iter()
                .any(|one| one.other || (one.operand.is_some() && declarators.len() != 1));
            let mut alignas = self.alignas(node)?;
            alignas.extend(attributes[0].operand.map(|at| self.attribute_operand(at)));
            let spec = match attributes.as_slice() {
                [one] if mode => self.attributed(
                    spec,
                    LayoutAttribute { mode: one.mode, ..Default::default() },
                    has_plain_declarator(node),
                ),
                _ if mode => TypeSpec::Unknown(CHANGED),
                _ => spec,
            };
            fields.push(Field { spec, declarators, attributes, alignas, plain });
        }
        Ok(fields)
    }

    pub(super) fn declarator(&mut self, node: Node<'_>) -> Result<Declarator<'a>, ParseError> {
        let inner = |builder: &mut Self| match node.child_by_field("declarator") {
            Some(inner) => builder.declarator(inner).map(Box::new),
            None => Ok(Box::new(Declarator::Abstract)),
        };
        Ok(match node.kind() {
            "identifier" | "type_identifier" | "field_identifier" | "primitive_type" => {
                match self.range(node) {
                    // The placeholder name of an unnamed bit-field.
                    (start, end) if start == end => Declarator::Abstract,
                    range => Declarator::Name(self.name(node), range),
                }
            }
            "pointer_declarator" | "abstract_pointer_declarator" => {
                Declarator::Pointer(inner(self)?, self.qualifiers(node))
            }
            "array_declarator" | "abstract_array_declarator" => {
                let size = node.child_by_field("size").filter(|size| size.is_named());
                let size = size.map(|size| self.expr(size)).transpose()?;
                if node.children().any(|child| child.kind() == "static") {
                    self.ast.static_lengths.extend(size);
                }
                Declarator::Array(inner(self)?, size)
            }
            "function_declarator" | "abstract_function_declarator" => {
                let mut params = Vec::new();
                let mut variadic = false;
                let list = self.required(node, "parameters")?;
                for param in children(list) {
                    match param.kind() {
                        "variadic_parameter" => variadic = true,
                        "parameter_declaration" if !self.is_old_style_name(param) => {
                            let (_, spec) = self.specifiers(param)?;
                            let declarator = match param.child_by_field("declarator") {
                                Some(declarator) => self.declarator(declarator)?,
                                None => Declarator::Abstract,
                            };
                            self.annotate(param, [&declarator]);
                            params.push(Param { at: self.range(param).0, spec, declarator });
                        }
                        "parameter_declaration" | "identifier" => {
                            params.push(self.old_style_param(param)?)
                        }
                        _ => return self.reject(param, "a parameter without a type"),
                    }
                }
                self.merge_forward_declarations(list, &mut params)?;
                let declarator = Declarator::Function(inner(self)?, params, variadic);
                self.function_contract(node, &declarator)?;
                declarator
            }
            "parenthesized_declarator" | "abstract_parenthesized_declarator" => {
                match children(node).last() {
                    Some(inner) => self.declarator(*inner)?,
                    None => return self.reject(node, "empty parentheses"),
                }
            }
            _ => return self.reject(node, "an unexpected declarator"),
        })
    }

    /// Applies the layout attributes of a declaration to its type. `plain` says that the declarator is
    /// a bare name; if it is not, or if an attribute is unsupported, the layout of the type becomes
    /// unknown.
    fn attributed(
        &mut self,
        spec: TypeSpec<'a>,
        mut attribute: LayoutAttribute,
        plain: bool,
    ) -> TypeSpec<'a> {
        if let Some(Mode::UnparsedVector(name)) = attribute.mode {
            attribute.mode = Some(Mode::ComputedVector(self.attribute_operand(name)));
        }
        if attribute == LayoutAttribute::default() {
            spec
        } else if attribute.other || attribute.operand.is_some() || !plain {
            layout_changed(spec)
        } else {
            TypeSpec::Attributed(spec.into(), attribute)
        }
    }

    pub(super) fn type_name(&mut self, node: Node<'_>) -> Result<TypeName<'a>, ParseError> {
        let spec = self.type_spec(self.required(node, "type")?)?;
        let spec = self.qualified(spec, node);
        let all = self
            .own(node, self.layout)
            .into_iter()
            .fold(LayoutAttribute::default(), |all, (_, one)| all.and(one));
        let spec = self.attributed(
            spec,
            LayoutAttribute { packed: false, ..all },
            has_plain_declarator(node),
        );
        let declarator = match node.child_by_field("declarator") {
            Some(declarator) => self.declarator(declarator)?,
            None => Declarator::Abstract,
        };
        Ok(TypeName { spec, declarator, range: self.range(node) })
    }

    pub(super) fn initializer(&mut self, node: Node<'_>) -> Result<ExprRef, ParseError> {
        if node.kind() != "initializer_list" {
            return self.expr(node);
        }
        let start = self.range(node).0 as usize;
        if node.first_named_child().is_none()
            && literal_lists::closing_brace(self.source.as_bytes(), start).is_some()
        {
            return Ok(literal_lists::build(&mut self.ast, self.source, start));
        }
        let mut items = Vec::new();
        for child in children(node) {
            if child.kind() == "initializer_pair" {
                let mut path = Vec::new();
                let designators: Vec<Node<'_>> = child.children_by_field("designator").collect();
                for designator in designators {
                    path.push(self.designator(designator)?);
                }
                let value = self.initializer(self.required(child, "value")?)?;
                items.push(InitItem { path, value });
            } else {
                items.push(InitItem { path: Vec::new(), value: self.initializer(child)? });
            }
        }
        let range = self.range(node);
        Ok(self.push_expr(Expr::Init(items), range))
    }

    fn designator(&mut self, node: Node<'_>) -> Result<Designator<'a>, ParseError> {
        Ok(match (node.kind(), node.first_named_child()) {
            ("field_designator", Some(name)) => Designator::Field(self.name(name)),
            ("subscript_designator", Some(index)) => Designator::Index(self.expr(index)?, None),
            ("subscript_range_designator", _) => {
                let start = self.expr(self.required(node, "start")?)?;
                Designator::Index(start, Some(self.expr(self.required(node, "end")?)?))
            }
            // GNU's old `field: value`.
            ("field_identifier", _) => Designator::Field(self.name(node)),
            _ => return self.reject(node, "an unexpected designator"),
        })
    }

    /// Converts the member expression of an `offsetof` to designators, in source order.
    pub(super) fn offset_path(
        &mut self,
        node: Node<'_>,
        path: &mut Vec<Designator<'a>>,
    ) -> Result<(), ParseError> {
        match node.kind() {
            "field_identifier" | "identifier" => path.push(Designator::Field(self.name(node))),
            "field_expression" => {
                self.offset_path(self.required(node, "argument")?, path)?;
                path.push(Designator::Field(self.name(self.required(node, "field")?)));
            }
            "subscript_expression" => {
                self.offset_path(self.required(node, "argument")?, path)?;
                let index = self.expr(self.required(node, "index")?)?;
                path.push(Designator::Index(index, None));
            }
            _ => return self.reject(node, "an unexpected member"),
        }
        Ok(())
    }
}

/// The qualifiers and alignment specifiers of a node, including those within `long const long`.
pub(super) fn qualifier_nodes(node: Node<'_>) -> impl Iterator<Item = Node<'_>> {
    let inner = node
        .children()
        .filter(|child| child.kind() == "sized_type_specifier")
        .flat_map(Node::children);
    node.children().chain(inner).filter(|child| child.kind() == "type_qualifier")
}

/// The diagnostic for a type with an unsupported attribute.
const CHANGED: &str = "type with an attribute that changes it";

/// Whether a declaration has at most one declarator, which is a plain identifier.
fn has_plain_declarator(node: Node<'_>) -> bool {
    let mut declarators = node.children_by_field("declarator");
    let plain = declarators.next().is_none_or(|mut declarator| {
        if declarator.kind() == "init_declarator"
            && let Some(inner) = declarator.child_by_field("declarator")
        {
            declarator = inner;
        }
        matches!(
            declarator.kind(),
            "identifier" | "type_identifier" | "field_identifier" | "primitive_type"
        )
    });
    plain && declarators.next().is_none()
}

/// Applies an unsupported attribute: records keep their fields but lose their layout.
fn layout_changed(spec: TypeSpec<'_>) -> TypeSpec<'_> {
    match spec {
        TypeSpec::Record { at, union, tag, fields: Some(mut fields), pack, packed, align } => {
            for field in &mut fields {
                field.plain = false;
            }
            TypeSpec::Record { at, union, tag, fields: Some(fields), pack, packed, align }
        }
        TypeSpec::Qualified(spec, qualifiers) => {
            TypeSpec::Qualified(layout_changed(*spec).into(), qualifiers)
        }
        _ => TypeSpec::Unknown(CHANGED),
    }
}
