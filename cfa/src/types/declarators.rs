// SPDX-License-Identifier: Apache-2.0
//! Writes declarations in C (C17 6.7.6).

use super::{Function, Kind, Length, Qualifiers, Type};

impl Type {
    /// A declaration of `declarator` with this type, or the type name if `declarator` is empty. `None` if
    /// the type has no name, like a structure without a tag.
    pub fn declare(&self, declarator: &str) -> Option<String> {
        let Qualifiers { constant, volatile, atomic, flash } = self.qualifiers;
        let words = [
            (constant, "const "),
            (volatile, "volatile "),
            (atomic, "_Atomic "),
            (flash, "__flash "),
        ];
        let qualifiers: String =
            words.iter().filter(|(is_set, _)| *is_set).map(|(_, word)| *word).collect();
        if let Some(name) = &self.name {
            return Some(format!("{qualifiers}{name} {declarator}").trim_end().into());
        }
        let operand =
            if declarator.starts_with('*') { format!("({declarator})") } else { declarator.into() };
        match &self.kind {
            Kind::Pointer(target) => target.declare(&format!("*{qualifiers}{declarator}")),
            Kind::Array(element, length) => {
                element.declare(&format!("{operand}[{}]", length.text().unwrap_or_default()))
            }
            Kind::Function(function) => function.declare(&operand, |_| String::new()),
            _ => None,
        }
    }
}

impl Length {
    /// The length as an expression of C; `None` if it is unspecified.
    pub fn text(&self) -> Option<String> {
        match self {
            Self::Constant(length) => Some(length.to_string()),
            Self::Variable(text) => Some(text.to_string()),
            Self::Unspecified => None,
        }
    }
}

impl Function {
    /// Like [`Type::declare`], with a name for the parameter at each position.
    pub fn declare(&self, name: &str, param: impl Fn(usize) -> String) -> Option<String> {
        let params =
            self.params.iter().enumerate().map(|(at, ty)| ty.adjusted().declare(&param(at)));
        let mut params = params.collect::<Option<Vec<_>>>()?;
        if params.is_empty() {
            params.push("void".into());
        } else if self.is_variadic {
            params.push("...".into());
        }
        self.result.declare(&format!("{name}({})", params.join(", ")))
    }
}
