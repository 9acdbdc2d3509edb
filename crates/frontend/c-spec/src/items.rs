// SPDX-License-Identifier: Apache-2.0
//! Parses whole entries: those of functions, of structures, and aliases.

use crate::lexer::{Parser, Source, sources, tokens};
use crate::{Alias, Arguments, Entry, Error, Member, Structure};

/// An entry of any kind.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Item {
    /// `name(parameter, ..): clause; ..`
    Function(Entry),
    /// `alias name = target`
    Alias(Alias),
    /// `struct name: member value; ..`
    Structure(Structure),
}

/// Parses the text of a file of specifications. `file` is its name in positions.
///
/// # Errors
///
/// The first mistake in the text.
pub fn parse(file: &str, text: &str) -> Result<Vec<Item>, Error> {
    let skipped = usize::from(stated_version(text).is_some());
    sources(file, text).into_iter().skip(skipped).map(parse_item).collect()
}

/// The latest version of the format, which [`parse`] reads.
pub const VERSION: u32 = 1;

/// The number in the optional first entry `version NUMBER`; 0 if it is no number. The reader of a
/// user's file has to check it before the rest is parsed.
pub fn stated_version(text: &str) -> Option<i64> {
    let first = *sources("", text).first()?;
    match Vec::from_iter(tokens(first.text).map(|(_, token)| token))[..] {
        // A function may have that name.
        ["version", "(" | ",", ..] => None,
        ["version", number] => Some(number.parse().unwrap_or(0)),
        ["version", ..] => Some(0),
        _ => None,
    }
}

pub(crate) fn parse_item(source: Source<'_>) -> Result<Item, Error> {
    let mut parser = Parser::new(source)?;
    let item = if parser.eat_before_name("alias") {
        Item::Alias(parser.alias()?)
    } else if parser.eat_before_name("struct") {
        Item::Structure(parser.structure()?)
    } else {
        Item::Function(parser.function()?)
    };
    if !parser.peek().is_empty() {
        return Err(parser.expected("the end of the entry"));
    }
    Ok(item)
}

/// Words that have a meaning wherever a parameter could stand.
const RESERVED: [&str; 14] = [
    "result",
    "null",
    "any",
    "static",
    "sizeof",
    "strlen",
    "strnlen",
    "disjoint",
    "errno",
    "if",
    "in",
    "or",
    "glibc",
    "sizeof_block",
];

impl Parser<'_> {
    pub(crate) fn names(&mut self) -> Result<Vec<String>, Error> {
        let mut names = vec![self.word("the name of a function")?.to_owned()];
        while self.eat(",") {
            names.push(self.word("the name of a function")?.to_owned());
        }
        Ok(names)
    }

    /// Parses the list of parameters. Returns how many precede `...`, if the list has it.
    fn head(&mut self) -> Result<Option<usize>, Error> {
        if !self.eat("(") {
            return Err(self.expected("'(' and the names of the parameters, without types"));
        }
        let mut ellipsis = None;
        let first = self.next;
        while !self.eat(")") {
            if self.next > first && !self.eat(",") {
                return Err(self.expected("',' or ')' (parameters have no types here)"));
            }
            if ellipsis.is_none() && self.eat("...") {
                ellipsis = Some(self.parameters.len());
                if self.peek() == ")" {
                    continue;
                }
            }
            let name = self.peek();
            if RESERVED.contains(&name) {
                return Err(self.error(format!("'{name}' is a keyword; rename the parameter")));
            }
            if name != "_" && self.parameters.iter().any(|other| other == name) {
                return Err(self.error(format!("two parameters are named '{name}'; rename one")));
            }
            let name = self.word("the name of a parameter")?;
            self.parameters.push(name.to_owned());
        }
        Ok(ellipsis)
    }

    fn function(&mut self) -> Result<Entry, Error> {
        let names = self.names()?;
        let ellipsis = self.head()?;
        self.expect(":")?;
        let clauses = self.clauses()?;
        Ok(Entry {
            names,
            required: ellipsis.unwrap_or(self.parameters.len()),
            parameters: std::mem::take(&mut self.parameters),
            is_variadic: ellipsis.is_some(),
            clauses,
            needs_glibc: self.eat("glibc"),
            position: self.position(0),
        })
    }

    fn alias(&mut self) -> Result<Alias, Error> {
        let names = self.names()?;
        let has_head = self.peek() == "(";
        let ellipsis = if has_head { self.head()? } else { None };
        self.expect("=")?;
        let target = self.word("the name of a function")?.to_owned();
        let mut arguments = None;
        if has_head {
            self.expect("(")?;
            let (mut passed, mut is_variadic) = (Vec::new(), false);
            while !is_variadic && self.peek() != ")" {
                if !passed.is_empty() {
                    self.expect(",")?;
                }
                is_variadic = ellipsis.is_some() && self.eat("...");
                if !is_variadic {
                    passed.push(self.parameter()?);
                }
            }
            self.expect(")")?;
            arguments = Some(Arguments { arity: self.parameters.len(), passed, is_variadic });
        }
        Ok(Alias { names, target, arguments, position: self.position(0) })
    }

    fn structure(&mut self) -> Result<Structure, Error> {
        let name = self.word("the name of a structure")?.to_owned();
        self.expect(":")?;
        let (mut members, mut inspected, mut is_volatile) = (Vec::new(), None, false);
        while !self.is_at_end_of_list() {
            match self.word("the name of a member")? {
                "inspects" => inspected = Some(self.parts()?),
                "volatile" => is_volatile = true,
                member if self.eat("string") => members.push((member.into(), Member::Terminated)),
                member => members.push((member.into(), Member::OneOf(self.values()?))),
            }
            self.separator()?;
        }
        let (needs_glibc, position) = (self.eat("glibc"), self.position(0));
        Ok(Structure { name, members, inspected, is_volatile, needs_glibc, position })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Clause, Expr, Operand, Operator, Parameter, Value};

    fn error(text: &str) -> String {
        parse("f.spec", text).unwrap_err().to_string()
    }

    #[test]
    fn every_form_parses() {
        let text = r#"
# A comment.
sync():
sin, cos,
    tan(x): keeps errno  # Another.
strftime(text, size, format, time): writes string text[size] if result > 0; reads string format;
    reads *time; returns 0..size - 1
asprintf(text, format, ...): prints format; stores new string in *text if result >= 0; returns -1..
parse(string, end, stream): reads string string; stores into string in *end?; uses stream stream
setbuf(stream, buffer): keeps writable buffer?[8192]; frees handle DIR stream; glibc
walk(visit, data): calls later visit?(static string, 0..3 or 7, data); keeps data; never returns
readv(file, vector, count): writes each vector[count].iov_base[.iov_len]; changes descriptors
ioctl(file, request, ... data): when request & 0xff == 023 { writes data[8] }
    otherwise { unsupported "this request" }; returns null or new [2 * sizeof *data]
convert(text, out, left, hints): reads string (*text); writes (*out)?[*left]; frees out if result;
    stores into (*text) in *text; stores new string in hints->name; unchecked "the hints";
    requires disjoint(out[strnlen(text, 3) % 2], hints->name[hints->size | 1])
alias stat64 = stat
alias __printf_chk(_, format, ...) = printf(format, ...)
struct group: gr_name static string[32]; gr_mem static strings; gr_gid 0..; name string
"#;
        assert_eq!(parse("f.spec", text).unwrap().len(), 13);
    }

    #[test]
    fn a_range_binds_less_than_arithmetic() {
        let items = parse("f.spec", "f(size): returns -1..size - 1").unwrap();
        let [Item::Function(entry)] = &items[..] else { panic!("{items:?}") };
        let size = Expr::Operand(Operand::Argument(Parameter(0)));
        let high = Expr::Binary(Operator::Subtract, size.into(), Expr::Integer(1).into());
        let range = Value::Range(Some(Expr::Integer(-1)), Some(high));
        assert_eq!(entry.clauses, [Clause::Returns(vec![range])]);
    }

    #[test]
    fn errors_say_where_and_what_to_do() {
        assert_eq!(
            error("g():\nf(data, size):\n  reads data[length]"),
            "f.spec:3:14: 'length' is not a parameter; use one of: data, size"
        );
        assert_eq!(
            error("f(p): writes p"),
            "f.spec:1:14: say how much is accessed: '*p', 'p[SIZE]' or 'string p'"
        );
        assert_eq!(
            error("f(int n):"),
            "f.spec:1:7: expected ',' or ')' (parameters have no types here), but found 'n'"
        );
        assert!(error(&format!("f(): returns {}", "(".repeat(100))).contains("nested"));
    }
}
