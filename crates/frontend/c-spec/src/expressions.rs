// SPDX-License-Identifier: Apache-2.0
//! Parses expressions, places and values.

use crate::lexer::{Parser, is_word};
use crate::{Error, Expr, Extent, Operand, Operator, Parameter, Place, Pointer, Storage, Value};

/// The operators, from those that bind least to those that bind most.
const LEVELS: [&[(&str, Operator)]; 7] = [
    &[("||", Operator::Or)],
    &[("&&", Operator::And)],
    &[
        ("==", Operator::Equal),
        ("!=", Operator::NotEqual),
        ("<", Operator::Less),
        ("<=", Operator::LessOrEqual),
        (">", Operator::Greater),
        (">=", Operator::GreaterOrEqual),
    ],
    &[("|", Operator::BitOr)],
    &[("&", Operator::BitAnd)],
    &[("+", Operator::Add), ("-", Operator::Subtract)],
    &[("*", Operator::Multiply), ("/", Operator::Divide), ("%", Operator::Remainder)],
];

impl Parser<'_> {
    pub(crate) fn parameter(&mut self) -> Result<Parameter, Error> {
        let name = self.word("the name of a parameter")?;
        if let Some(index) = self.parameters.iter().position(|parameter| parameter == name) {
            return Ok(Parameter(index));
        }
        let advice = if self.parameters.is_empty() {
            "this entry has none".to_owned()
        } else {
            format!("use one of: {}", self.parameters.join(", "))
        };
        Err(self.error_at(self.next - 1, format!("'{name}' is not a parameter; {advice}")))
    }

    /// Parses `p`, `(*p)` or `p->member`.
    fn operand(&mut self) -> Result<Operand, Error> {
        if self.eat("(") {
            self.expect("*")?;
            let parameter = self.parameter()?;
            self.expect(")")?;
            return Ok(Operand::Pointee(parameter));
        }
        let parameter = self.parameter()?;
        if self.eat("->") {
            return Ok(Operand::Member(parameter, self.word("the name of a member")?.to_owned()));
        }
        Ok(Operand::Argument(parameter))
    }

    pub(crate) fn pointer(&mut self) -> Result<Pointer, Error> {
        Ok(Pointer { operand: self.operand()?, may_be_null: self.eat("?") })
    }

    pub(crate) fn expression(&mut self) -> Result<Expr, Error> {
        self.operation(0)
    }

    /// Parses an expression that is evaluated before the call.
    pub(crate) fn expression_without_result(&mut self) -> Result<Expr, Error> {
        let start = self.next;
        let expression = self.expression()?;
        if expression.mentions_result() {
            return Err(self.error_at(start, "'result' is not yet known here; use the arguments"));
        }
        Ok(expression)
    }

    fn operation(&mut self, level: usize) -> Result<Expr, Error> {
        let Some(operators) = LEVELS.get(level) else { return self.primary() };
        let mut left = self.operation(level + 1)?;
        while let Some(&(_, operator)) = operators.iter().find(|(text, _)| *text == self.peek()) {
            self.next += 1;
            left = Expr::Binary(operator, left.into(), self.operation(level + 1)?.into());
        }
        Ok(left)
    }

    fn primary(&mut self) -> Result<Expr, Error> {
        if self.eat("(") {
            let inner = self.nested(Self::expression)?;
            self.expect(")")?;
            Ok(inner)
        } else if self.eat("-") {
            Ok(match self.nested(Self::primary)? {
                Expr::Integer(number) => Expr::Integer(-number),
                other => Expr::Binary(Operator::Subtract, Expr::Integer(0).into(), other.into()),
            })
        } else if self.eat("*") {
            Ok(Expr::Operand(Operand::Pointee(self.parameter()?)))
        } else if self.eat("result") {
            Ok(Expr::Result)
        } else if self.eat("null") {
            Ok(Expr::Integer(0))
        } else if self.eat("sizeof") {
            self.expect("*")?;
            Ok(Expr::SizeOfPointee(self.operand()?))
        } else if self.eat("sizeof_block") {
            self.expect("(")?;
            let block = self.operand()?;
            self.expect(")")?;
            Ok(Expr::SizeOfBlock(block))
        } else if let name @ ("strlen" | "strnlen") = self.peek() {
            self.next += 1;
            self.expect("(")?;
            let string =
                if self.eat("*") { Operand::Pointee(self.parameter()?) } else { self.operand()? };
            let mut limit = None;
            if name == "strnlen" {
                self.expect(",")?;
                limit = Some(self.nested(Self::expression_without_result)?.into());
            }
            self.expect(")")?;
            Ok(Expr::Length(string, limit))
        } else if is_word(self.peek()) {
            Ok(Expr::Operand(self.operand()?))
        } else {
            self.integer()
        }
    }

    fn integer(&mut self) -> Result<Expr, Error> {
        let text = self.peek();
        let (digits, radix) = match text.strip_prefix("0x") {
            Some(digits) => (digits, 16),
            None if text.starts_with('0') => (text, 8),
            None => (text, 10),
        };
        let Ok(number) = u64::from_str_radix(digits, radix) else {
            return Err(self.expected("a parameter or a number of at most 64 bits"));
        };
        self.next += 1;
        Ok(Expr::Integer(number.into()))
    }

    /// Parses `[SIZE]`, if it is there.
    fn size(&mut self) -> Result<Option<Expr>, Error> {
        if !self.eat("[") {
            return Ok(None);
        }
        let size = self.expression()?;
        self.expect("]")?;
        Ok(Some(size))
    }

    pub(crate) fn place(&mut self) -> Result<Place, Error> {
        let start = self.next;
        let place = |pointer, extent| Place { pointer, extent, may_be_absent: false };
        if self.eat("*") {
            return Ok(place(self.pointer()?, Extent::Object));
        }
        if self.eat_before_name("strings") {
            return Ok(place(self.pointer()?, Extent::Strings));
        }
        let is_string = self.eat_before_name("string");
        let is_vector = !is_string && self.eat_before_name("each");
        let name = self.peek();
        let pointer = self.pointer()?;
        let (mut size, mut counts_bytes) = (None, false);
        if self.eat("[") {
            size = Some(self.expression()?);
            counts_bytes = !is_string && !is_vector && self.eat("bytes");
            self.expect("]")?;
        }
        let may_be_absent = size.is_some() && self.eat("?");
        if size.as_ref().is_some_and(Expr::mentions_result) {
            let message = "the size of a place cannot depend on 'result'; give the room it needs";
            return Err(self.error_at(start, message));
        }
        let extent = match size {
            size if is_string => Extent::String(size),
            Some(count) if is_vector => self.buffers(count)?,
            Some(count) if counts_bytes => Extent::Bytes(count),
            Some(count) => Extent::Elements(count),
            None => {
                let forms = format!("'*{name}', '{name}[SIZE]' or 'string {name}'");
                return Err(self.error_at(start, format!("say how much is accessed: {forms}")));
            }
        };
        Ok(Place { pointer, extent, may_be_absent })
    }

    /// Parses `.base[.length]`.
    fn buffers(&mut self, count: Expr) -> Result<Extent, Error> {
        self.expect(".")?;
        let base = self.word("the name of a member")?.to_owned();
        let mut length = None;
        if self.eat("[") {
            self.expect(".")?;
            length = Some(self.word("the name of a member")?.to_owned());
            self.expect("]")?;
        }
        Ok(Extent::Each { count, base, length })
    }

    /// Parses `VALUE or VALUE ..`.
    pub(crate) fn values(&mut self) -> Result<Vec<Value>, Error> {
        let mut values = vec![self.value()?];
        while self.eat("or") {
            values.push(self.value()?);
        }
        Ok(values)
    }

    fn value(&mut self) -> Result<Value, Error> {
        if self.eat("null") {
            return Ok(Value::Null);
        }
        if self.eat("any") {
            return Ok(Value::Any);
        }
        if self.eat_before_name("into") {
            return Ok(Value::Into(self.operand()?));
        }
        if self.eat("static") {
            return Ok(Value::Static(self.storage()?));
        }
        let new_is_parameter = self.parameters.iter().any(|name| name == "new")
            && !matches!(self.ahead(1), "handle" | "stream" | "string" | "object" | "[");
        if !new_is_parameter && self.eat("new") {
            return Ok(if self.eat("handle") {
                Value::NewHandle(self.word("the name of a kind of handle")?.to_owned())
            } else if self.eat("stream") {
                Value::NewStream
            } else {
                Value::New(self.storage()?)
            });
        }
        let low = if self.peek() == ".." { None } else { Some(self.expression()?) };
        if !self.eat("..") {
            return Ok(low.map_or(Value::Any, Value::Exactly));
        }
        let is_open = matches!(self.peek(), "" | ";" | "," | ")" | "}" | "or" | "in" | "glibc");
        Ok(Value::Range(low, if is_open { None } else { Some(self.expression()?) }))
    }

    fn storage(&mut self) -> Result<Storage, Error> {
        if self.eat("string") {
            Ok(Storage::String(self.size()?))
        } else if self.eat("strings") {
            Ok(Storage::Strings)
        } else if self.eat("object") {
            Ok(Storage::Object)
        } else if let Some(size) = self.size()? {
            Ok(Storage::Elements(size))
        } else {
            Err(self.expected("'string', 'strings', 'object' or '[SIZE]'"))
        }
    }
}
