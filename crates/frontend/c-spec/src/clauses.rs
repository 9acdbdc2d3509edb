// SPDX-License-Identifier: Apache-2.0
//! Parses the clauses of an entry.

use crate::lexer::Parser;
use crate::{Case, Clause, Error, Expr, Keeping, Operand, Resource, State, Timing, Value};
use crate::{Extent, Inspection, Parts, Place};

const CLAUSES: &str = "a clause (reads, writes, updates, may read, may write, returns, stores, \
    inspects, initialises, uses, frees, keeps, lends, invalidates, calls, prints, scans, requires, \
    sets, changes, may block, sleeps, never returns, exits, when, unchecked, unsupported, \
    or an implicit effect)";

const STATES: [(&str, State); 7] = [
    ("descriptors", State::Descriptors),
    ("streams", State::Streams),
    ("environment", State::Environment),
    ("locale", State::Locale),
    ("signals", State::Signals),
    ("rounding", State::Rounding),
    ("process", State::Process),
];

impl Parser<'_> {
    /// Whether a list of clauses or of members ends here.
    pub(crate) fn is_at_end_of_list(&self) -> bool {
        matches!(self.peek(), "" | "}" | "glibc")
    }

    /// Parses the `;` after an element of a list, which the last one does not need.
    pub(crate) fn separator(&mut self) -> Result<(), Error> {
        if self.is_at_end_of_list() { Ok(()) } else { self.expect(";") }
    }

    pub(crate) fn clauses(&mut self) -> Result<Vec<Clause>, Error> {
        let mut clauses = Vec::new();
        while !self.is_at_end_of_list() {
            if self.peek() == "when" {
                clauses.push(self.cases()?);
                continue;
            }
            let is_result = |clause: &Clause| matches!(clause, Clause::Returns(_));
            if self.peek() == "returns" && clauses.iter().any(is_result) {
                return Err(self.error("a second 'returns'; join the alternatives with 'or'"));
            }
            clauses.push(self.clause()?);
            self.separator()?;
        }
        Ok(clauses)
    }

    fn cases(&mut self) -> Result<Clause, Error> {
        let mut cases = Vec::new();
        while self.eat("when") {
            let condition = self.expression_without_result()?;
            cases.push(Case { condition, clauses: self.block()? });
        }
        let otherwise = if self.eat("otherwise") { self.block()? } else { Vec::new() };
        Ok(Clause::When { cases, otherwise })
    }

    fn block(&mut self) -> Result<Vec<Clause>, Error> {
        self.expect("{")?;
        let clauses = self.nested(Self::clauses)?;
        self.expect("}")?;
        self.eat(";");
        Ok(clauses)
    }

    fn clause(&mut self) -> Result<Clause, Error> {
        if let Some(effect) = self.implicit() {
            return Ok(Clause::Implicit(effect));
        }
        Ok(match self.word(CLAUSES)? {
            "reads" if (self.peek(), self.ahead(1)) == ("strings", "...") => {
                self.next += 2;
                Clause::ReadsVariableStrings
            }
            "may" if self.eat("read") => Clause::MayRead(self.place()?),
            "may" if self.eat("write") => Clause::MayWrite(self.place()?),
            "may" if self.eat("block") => Clause::MayBlock,
            "may" if self.eat("exit") => Clause::MayExit,
            "may" if self.eat("inspect") => {
                Clause::Inspects(Inspection { is_certain: false, ..self.inspection()? })
            }
            "may" => return Err(self.expected("'read', 'write', 'inspect', 'block' or 'exit'")),
            "inspects" => Clause::Inspects(self.inspection()?),
            "reads" => Clause::Reads(self.place()?),
            "writes" => Clause::Writes(self.place()?, self.condition()?),
            "updates" => Clause::Updates(self.place()?, self.condition()?),
            "initialises" => {
                let pointer = self.pointer()?;
                self.expect("[")?;
                let extent = Extent::Elements(self.expression()?);
                self.expect("]")?;
                Clause::Initialises(Place { pointer, extent, may_be_absent: true })
            }
            "returns" => Clause::Returns(self.results()?),
            "stores" => self.store()?,
            "uses" => match self.resource()? {
                Resource::Block => return Err(self.expected("'stream p' or 'handle NAME p'")),
                resource => Clause::Uses(resource, self.pointer()?),
            },
            "frees" => Clause::Frees(self.resource()?, self.pointer()?, self.condition()?),
            "keeps" => self.keeping()?,
            "lends" => Clause::Lends(self.word("the name of a storage")?.to_owned()),
            "invalidates" => Clause::Invalidates(self.word("the name of a storage")?.to_owned()),
            "calls" => self.callback()?,
            "prints" => Clause::Prints(self.pointer()?),
            "scans" => Clause::Scans(self.pointer()?),
            "requires" if self.eat("disjoint") => {
                self.expect("(")?;
                let first = self.place()?;
                self.expect(",")?;
                let second = self.place()?;
                self.expect(")")?;
                Clause::Disjoint(first, second)
            }
            "requires" => {
                let start = self.next;
                Clause::Requires(self.expression_without_result()?, self.text_from(start))
            }
            "sets" => {
                let variable = self.word("the name of a variable")?.to_owned();
                Clause::Sets(variable, if self.eat("to") { self.values()? } else { Vec::new() })
            }
            "changes" => Clause::Changes(self.state()?),
            "never" => {
                self.expect("returns")?;
                Clause::NeverReturns
            }
            "sleeps" => Clause::Sleeps(self.expression_without_result()?),
            "exits" => Clause::Exits,
            "unchecked" => Clause::Unchecked(self.quotation()?),
            "unsupported" => Clause::Unsupported(self.quotation()?),
            _ => {
                self.next -= 1;
                return Err(self.expected(CLAUSES));
            }
        })
    }

    fn inspection(&mut self) -> Result<Inspection, Error> {
        let parts = self.parts()?;
        self.expect("of")?;
        let operand = self.pointer()?.operand;
        let condition = if self.eat("if") { Some(self.expression_without_result()?) } else { None };
        Ok(Inspection { parts, operand, condition, is_certain: true })
    }

    pub(crate) fn parts(&mut self) -> Result<Parts, Error> {
        if self.eat("nothing") {
            return Ok(Parts::Nothing);
        }
        if self.eat("all") {
            return Ok(Parts::All);
        }
        if self.eat("[") {
            let size = self.expression_without_result()?;
            self.expect("bytes")?;
            self.expect("]")?;
            return Ok(Parts::Prefix(size));
        }
        let first = self.word("the name of a member")?;
        if first == "socket" && self.eat("address") {
            return Ok(Parts::SocketAddress);
        }
        if first == "conversions" && self.eat("(") {
            let format = self.parameter()?;
            self.expect(")")?;
            return Ok(Parts::Conversions(format));
        }
        let mut members = vec![first.to_owned()];
        while self.eat(",") {
            members.push(self.word("the name of a member")?.to_owned());
        }
        Ok(Parts::Members(members))
    }

    fn store(&mut self) -> Result<Clause, Error> {
        let values = self.values()?;
        self.expect("in")?;
        let start = self.next;
        let is_pointee = self.eat("*");
        let mut target = self.pointer()?;
        let mut member = None;
        if !is_pointee {
            let Operand::Member(parameter, name) = target.operand else {
                return Err(self.error_at(start, "say where it is stored: '*p' or 'p->member'"));
            };
            (target.operand, member) = (Operand::Argument(parameter), Some(name));
        }
        Ok(Clause::Stores { values, target, member, condition: self.condition()? })
    }

    fn results(&mut self) -> Result<Vec<Value>, Error> {
        let start = self.next;
        let values = self.values()?;
        let end = std::mem::replace(&mut self.next, start);
        if (0..end - start).any(|distance| self.ahead(distance) == "result") {
            return Err(self.error("'returns' cannot depend on 'result'; use the arguments"));
        }
        self.next = end;
        Ok(values)
    }

    /// Parses `if CONDITION`, if it is there.
    fn condition(&mut self) -> Result<Option<Expr>, Error> {
        if self.eat("if") { self.expression().map(Some) } else { Ok(None) }
    }

    fn resource(&mut self) -> Result<Resource, Error> {
        Ok(if self.eat_before_name("stream") {
            Resource::Stream
        } else if self.eat_before_name("handle") {
            Resource::Handle(self.word("the name of a kind of handle")?.to_owned())
        } else {
            Resource::Block
        })
    }

    fn keeping(&mut self) -> Result<Clause, Error> {
        Ok(if self.eat("errno") {
            Clause::KeepsErrno
        } else if self.eat("readable") {
            Clause::Keeps(Keeping::Readable(self.place()?))
        } else if self.eat("writable") {
            Clause::Keeps(Keeping::Writable(self.place()?))
        } else {
            Clause::Keeps(Keeping::Cookie(self.pointer()?.operand))
        })
    }

    fn callback(&mut self) -> Result<Clause, Error> {
        let timing = if self.eat_before_name("later") {
            Timing::Later
        } else if self.eat_before_name("concurrently") {
            Timing::Concurrently
        } else {
            Timing::During
        };
        let function = self.pointer()?;
        self.expect("(")?;
        let mut arguments = Vec::new();
        while !self.eat(")") {
            if !arguments.is_empty() {
                self.expect(",")?;
            }
            arguments.push(self.values()?);
        }
        Ok(Clause::Calls { timing, function, arguments })
    }

    fn state(&mut self) -> Result<State, Error> {
        match STATES.iter().find(|(name, _)| self.eat(name)) {
            Some(&(_, state)) => Ok(state),
            None => Err(self.expected(&STATES.map(|(name, _)| name).join(" or "))),
        }
    }

    fn quotation(&mut self) -> Result<String, Error> {
        let Some(text) = self.peek().strip_prefix('"').and_then(|rest| rest.strip_suffix('"'))
        else {
            return Err(self.expected("a reason in double quotes, on one line"));
        };
        self.next += 1;
        Ok(text.to_owned())
    }
}
