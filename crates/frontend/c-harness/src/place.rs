// SPDX-License-Identifier: Apache-2.0
//! The lvalues that a harness fills.

use cfa::types::{Kind, RecordType, Type};

use crate::listing::Purpose;

#[derive(Clone)]
pub(crate) struct Place {
    /// The lvalue in C.
    pub(crate) text: String,
    /// The lvalue in terms of the parameters of the called function, as a contract names it.
    pub(crate) path: String,
    /// What a number in this place is for.
    pub(crate) purpose: Purpose,
    /// Whether the called function only writes the array that this pointer points to.
    pub(crate) is_output: bool,
    pub(crate) ty: Type,
    /// How the text of assumptions refers to the place.
    pub(crate) subject: String,
    /// The stem of the names of auxiliary variables.
    pub(crate) stem: String,
    /// Whether the place is a variable that is still to be declared.
    pub(crate) is_new: bool,
    /// Whether the place is, or lies in, a `const` member.
    pub(crate) is_constant: bool,
    /// The width of a bit-field.
    pub(crate) width: Option<u32>,
    /// Whether the declaration of the place says that it may be a null pointer.
    pub(crate) may_be_null: bool,
}

impl Place {
    /// A variable that is still to be declared.
    pub(crate) fn variable(name: &str, ty: &Type, subject: String) -> Self {
        Self {
            text: name.into(),
            path: name.into(),
            purpose: Purpose::Number,
            is_output: false,
            ty: ty.writable(),
            subject,
            stem: name.into(),
            is_new: true,
            is_constant: false,
            width: None,
            may_be_null: false,
        }
    }

    /// This place under another path.
    pub(crate) fn at_path(self, path: &str) -> Self {
        Self { path: path.into(), ..self }
    }

    /// The part whose lvalue `select` makes from the lvalue of the whole.
    fn part(&self, select: impl Fn(&str) -> String, ty: &Type, subject: String) -> Self {
        let is_constant = self.is_constant || ty.qualifiers.constant;
        let stem = self.stem.clone();
        Self {
            text: select(&self.text),
            path: select(&self.path),
            purpose: Purpose::Number,
            is_output: false,
            ty: ty.clone(),
            subject,
            stem,
            is_new: false,
            is_constant,
            width: None,
            may_be_null: false,
        }
    }

    /// The name of the parameter or member that the place is.
    pub(crate) fn last_name(&self) -> &str {
        last_name(&self.path)
    }

    /// The text as an operand of a postfix operator.
    pub(crate) fn operand(&self) -> String {
        operand(&self.text)
    }

    /// What this pointer points to.
    pub(crate) fn target(&self, ty: &Type) -> Self {
        let mut place =
            self.part(|it| format!("*{it}"), ty, format!("the target of {}", self.subject));
        place.stem += "_target";
        place
    }

    /// An element of this array, or of the array that this pointer points to.
    pub(crate) fn element(&self, index: &str, ty: &Type) -> Self {
        let subject = format!("each element of {}", self.subject);
        let mut place = self.part(|it| format!("{}[{index}]", operand(it)), ty, subject);
        place.purpose = Purpose::Contents;
        place.stem += "_element";
        place
    }

    /// The place for the member `name` of this structure; `width` is the width of a bit-field. All
    /// objects of a named type are built alike, so assumptions describe the member once for the
    /// whole type.
    pub(crate) fn member(&self, name: &str, ty: &Type, width: Option<u32>) -> Self {
        let select = |whole: &str| match whole.strip_prefix('*') {
            Some(pointer) => format!("{pointer}->{name}"),
            None => format!("{whole}.{name}"),
        };
        let tagged = match &self.ty.kind {
            Kind::Record(RecordType { tag: Some(tag), is_union: false, .. }) => {
                Some(format!("struct {tag}"))
            }
            _ => None,
        };
        let subject = match tagged.as_deref().or(self.ty.name.as_deref()) {
            Some(record) => format!("'{name}' of each '{record}'"),
            None => format!("'{name}' of {}", self.subject),
        };
        let stem = format!("{}_{name}", self.stem.trim_end_matches("_target"));
        Self { stem, width, ..self.part(select, ty, subject) }
    }
}

fn operand(lvalue: &str) -> String {
    if lvalue.starts_with('*') { format!("({lvalue})") } else { lvalue.into() }
}

/// The parameter or member with which a path ends: `items` for `(*list)->items`.
pub(crate) fn last_name(path: &str) -> &str {
    let last = path.rsplit(['.', '>']).next().unwrap_or_default();
    root(last)
}

/// The parameter from which a path starts: `list` for `(*list)->items`.
pub(crate) fn root(path: &str) -> &str {
    let mut names = path.split(|it: char| !it.is_alphanumeric() && it != '_');
    names.find(|name| !name.is_empty()).unwrap_or_default()
}
