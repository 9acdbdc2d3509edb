// SPDX-License-Identifier: Apache-2.0
//! Entries as typed data. Each variant is documented with the text that it stands for.

use crate::{Implicit, Position};

/// The specification of a function, or of several that behave alike.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Entry {
    /// The functions that the entry describes.
    pub names: Vec<String>,
    /// The names of the parameters, followed by those of the optional variable arguments.
    pub parameters: Vec<String>,
    /// How many of `parameters` precede `...`; all of them if there is none.
    pub required: usize,
    /// Whether the parameter list of the entry has `...`.
    pub is_variadic: bool,
    /// What a call requires and does.
    pub clauses: Vec<Clause>,
    /// Whether the entry holds only for glibc on Linux.
    pub needs_glibc: bool,
    /// Where the entry starts.
    pub position: Position,
}

impl Entry {
    /// The clauses, including those inside every case of a `when`.
    pub fn all_clauses(&self) -> Vec<&Clause> {
        let mut all: Vec<&Clause> = self.clauses.iter().collect();
        let mut next = 0;
        while let Some(&clause) = all.get(next) {
            if let Clause::When { cases, otherwise } = clause {
                all.extend(cases.iter().flat_map(|case| &case.clauses).chain(otherwise));
            }
            next += 1;
        }
        all
    }

    /// Whether the entry lists the given `effect` unconditionally, that is, outside of any `when`.
    pub fn has_effect(&self, effect: Implicit) -> bool {
        self.clauses.contains(&Clause::Implicit(effect))
    }

    /// The name of a parameter of this entry, or a placeholder if it has none.
    pub fn name_of(&self, parameter: Parameter) -> &str {
        self.parameters.get(parameter.0).map_or("_", String::as_str)
    }
}

/// A parameter, by its zero-based position in the entry's parameter list.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Parameter(pub usize);

/// An argument, or a value in the memory that an argument points to. Operands are evaluated before
/// the call.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Operand {
    /// `p`: the argument itself.
    Argument(Parameter),
    /// `*p` in an expression, and `(*p)` as a pointer.
    Pointee(Parameter),
    /// `p->member`: a member of the structure that an argument points to.
    Member(Parameter, String),
}

impl Operand {
    /// The parameter through which the operand is reached.
    pub fn parameter(&self) -> Parameter {
        let (Self::Argument(parameter) | Self::Pointee(parameter) | Self::Member(parameter, _)) =
            self;
        *parameter
    }
}

/// An operand that is a pointer: `p`, or `p?`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Pointer {
    /// The operand.
    pub operand: Operand,
    /// Whether the pointer may be null, in which case nothing is accessed.
    pub may_be_null: bool,
}

/// Memory that an argument points to.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Place {
    /// The pointer to the start of the place.
    pub pointer: Pointer,
    /// How far the place reaches.
    pub extent: Extent,
    /// `p[SIZE]?`: whether the pointer may be null if the size is 0.
    pub may_be_absent: bool,
}

/// How far a [`Place`] reaches. Sizes count elements of the declared type, and bytes for `void`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Extent {
    /// `*p`: one object.
    Object,
    /// `p[SIZE]`: `SIZE` elements.
    Elements(Expr),
    /// `p[SIZE bytes]`: `SIZE` bytes, whatever the element type.
    Bytes(Expr),
    /// `string p`: a string with its terminator; `string p[SIZE]` limits it to `SIZE` characters.
    String(Option<Expr>),
    /// `strings p`: a vector of strings that ends with a null pointer.
    Strings,
    /// `each p[COUNT].base[.length]`: the buffers that the elements of a vector describe.
    Each {
        /// The number of elements of the vector.
        count: Expr,
        /// The member that points to a buffer.
        base: String,
        /// The member that gives the size of the buffer; without it, the buffer is one object.
        length: Option<String>,
    },
}

/// An expression over mathematical integers, which do not wrap around. A null pointer is 0.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Expr {
    /// A number, in decimal, octal or hexadecimal notation as in C.
    Integer(i128),
    /// `p`, `*p`, `p->member`
    Operand(Operand),
    /// `result`: the value that the call returns.
    Result,
    /// `strlen(p)` or `strnlen(p, LIMIT)`, before the call.
    Length(Operand, Option<Box<Expr>>),
    /// `sizeof *p`
    SizeOfPointee(Operand),
    /// `sizeof_block(p)`: the number of bytes that were allocated at `p`.
    SizeOfBlock(Operand),
    /// An operator with its operands.
    Binary(Operator, Box<Expr>, Box<Expr>),
}

impl Expr {
    /// Whether the expression depends on the result of the call.
    pub(crate) fn mentions_result(&self) -> bool {
        match self {
            Expr::Result => true,
            Expr::Binary(_, left, right) => left.mentions_result() || right.mentions_result(),
            Expr::Length(_, limit) => limit.as_deref().is_some_and(Expr::mentions_result),
            Expr::Integer(_) | Expr::Operand(_) | Expr::SizeOfPointee(_) | Expr::SizeOfBlock(_) => {
                false
            }
        }
    }
}

/// A binary operator. Unlike in C, `&` and `|` bind more tightly than a comparison.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Operator {
    /// `+`
    Add,
    /// `-`
    Subtract,
    /// `*`
    Multiply,
    /// `/`
    Divide,
    /// `%`
    Remainder,
    /// `|`
    BitOr,
    /// `&`
    BitAnd,
    /// `==`
    Equal,
    /// `!=`
    NotEqual,
    /// `<`
    Less,
    /// `<=`
    LessOrEqual,
    /// `>`
    Greater,
    /// `>=`
    GreaterOrEqual,
    /// `&&`
    And,
    /// `||`
    Or,
}

/// A set of values that a function returns, stores or passes to a callback.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Value {
    /// A number, a parameter or another expression.
    Exactly(Expr),
    /// `LOW..HIGH`, inclusive. A missing end is that of the type.
    Range(Option<Expr>, Option<Expr>),
    /// `null`
    Null,
    /// `into p`: a pointer into the place of `p`, or to its end.
    Into(Operand),
    /// `static ..`: storage of the library, which later calls may overwrite.
    Static(Storage),
    /// `new string`, `new object`, `new [SIZE]`: storage that the caller passes to `free`.
    New(Storage),
    /// `new handle NAME`: a new opaque object of the kind `NAME`, which the program must release.
    NewHandle(String),
    /// `new stream`: a newly opened `FILE`.
    NewStream,
    /// `any`: any value of the type.
    Any,
}

/// What a pointer from the library points to.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Storage {
    /// `string`, or `string[MAX]` for at most `MAX` characters.
    String(Option<Expr>),
    /// `strings`: an array of strings that ends with a null pointer.
    Strings,
    /// `object`: one object of the type that the pointer points to.
    Object,
    /// `[SIZE]`: an array of `SIZE` elements.
    Elements(Expr),
}

/// What a function uses or releases.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Resource {
    /// A block from `malloc`.
    Block,
    /// `stream`: a `FILE`.
    Stream,
    /// `handle NAME`: an opaque library object of the kind `NAME`, such as a `DIR`.
    Handle(String),
}

/// A pointer argument that the library retains after the call, by what later calls may do with it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Keeping {
    /// `readable PLACE`: later calls may read the memory.
    Readable(Place),
    /// `writable PLACE`: later calls may write the memory.
    Writable(Place),
    /// `p`: the library stores the pointer and hands it back, but never dereferences it.
    Cookie(Operand),
}

/// The parts of a place on which a call depends, so that they must be initialised.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Parts {
    /// `nothing`: the contents are only copied or overwritten.
    Nothing,
    /// `all`: what the entry of the structure lists, or else everything but padding.
    All,
    /// `NAME, ..`: these members, in each element of the place.
    Members(Vec<String>),
    /// `[SIZE bytes]`: the first `SIZE` bytes.
    Prefix(Expr),
    /// `socket address`: the family, and the members that an address of that family has.
    SocketAddress,
    /// `conversions(format)`: the members of a `struct tm` that a format of `strftime` prints.
    Conversions(Parameter),
}

/// `inspects PARTS of p if CONDITION`, or `may inspect ..`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Inspection {
    /// What must be initialised.
    pub parts: Parts,
    /// The pointer to a place that another clause describes.
    pub operand: Operand,
    /// The condition on the arguments under which the parts are inspected.
    pub condition: Option<Expr>,
    /// Whether every call depends on the parts. Otherwise an uninitialised part is no violation,
    /// but leaves the check open.
    pub is_certain: bool,
}

/// When a callback runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Timing {
    /// Any number of times during the call.
    During,
    /// `later`: in a later call, or at exit.
    Later,
    /// `concurrently`: in a thread or a signal handler.
    Concurrently,
}

/// State of the process that models track.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum State {
    /// `descriptors`: the open file descriptors.
    Descriptors,
    /// `streams`: the state of `FILE` streams.
    Streams,
    /// `environment`: the environment variables.
    Environment,
    /// `locale`
    Locale,
    /// `signals`: the signal handlers and the signal mask.
    Signals,
    /// `rounding`: the floating-point rounding mode.
    Rounding,
    /// `process`: the call may return in a new child process.
    Process,
}

/// One statement of an entry.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Clause {
    /// `reads PLACE`: the call reads the place, all of which must be accessible.
    Reads(Place),
    /// `writes PLACE if CONDITION`: the call overwrites the place. The optional condition says when
    /// a written string is terminated and written members are in range, not whether the write
    /// happens.
    Writes(Place, Option<Expr>),
    /// `updates PLACE`: the call both reads and writes the place.
    Updates(Place, Option<Expr>),
    /// `may read PLACE`: reads at most the place, so a smaller object need not be an error.
    MayRead(Place),
    /// `may write PLACE`: writes at most the place, so a smaller object need not be an error.
    /// Nothing is promised about the contents.
    MayWrite(Place),
    /// `initialises p[SIZE]`: so many elements at the start of the written place of `p` are certainly
    /// initialised. The size may depend on the result.
    Initialises(Place),
    /// `inspects PARTS of p`: what must be initialised in the place of `p`. Without such a clause,
    /// that is all of a place that is read or updated.
    Inspects(Inspection),
    /// `reads strings ...`: the variable arguments are strings that the call reads, up to a null
    /// pointer.
    ReadsVariableStrings,
    /// `returns VALUE or VALUE`: the result is one of the alternatives.
    Returns(Vec<Value>),
    /// `stores VALUE or VALUE in *p if CONDITION`: the call stores one of the alternatives through
    /// an output parameter.
    Stores {
        /// The alternatives.
        values: Vec<Value>,
        /// The output parameter.
        target: Pointer,
        /// The member, if the text is `in p->member`.
        member: Option<String>,
        /// The condition under which the stored value is one of `values`.
        condition: Option<Expr>,
    },
    /// `uses stream p`, `uses handle NAME p`: `p` must be a live resource of that kind.
    Uses(Resource, Pointer),
    /// `frees p`, `frees stream p`, `frees handle NAME p`, with an optional `if CONDITION`.
    Frees(Resource, Pointer, Option<Expr>),
    /// `keeps readable PLACE`, `keeps writable PLACE`, `keeps p`: the library retains a pointer
    /// after the call.
    Keeps(Keeping),
    /// `lends NAME`: the static results of the call belong to the storage `NAME`.
    Lends(String),
    /// `invalidates NAME`: may free what earlier calls have lent from that storage.
    Invalidates(String),
    /// `calls f(VALUE, ..)`: the library may call the function pointer `f` with such arguments.
    Calls {
        /// When the callback is called.
        timing: Timing,
        /// The callback.
        function: Pointer,
        /// The alternatives for each argument.
        arguments: Vec<Vec<Value>>,
    },
    /// `prints format`: the argument is a `printf` format for the arguments that follow.
    Prints(Pointer),
    /// `scans format`: the argument is a `scanf` format for the arguments that follow.
    Scans(Pointer),
    /// `requires CONDITION`: a precondition that is checked at each call, with its source text.
    Requires(Expr, String),
    /// `requires disjoint(PLACE, PLACE)`: the precondition that the places do not overlap.
    Disjoint(Place, Place),
    /// `sets NAME`: the call may change the library's global variable `NAME`. With
    /// `to VALUE or VALUE`, the variable gets one of these alternatives; otherwise there are none.
    Sets(String, Vec<Value>),
    /// `changes STATE`: the call may change state of the process that models track.
    Changes(State),
    /// `keeps errno`: the call leaves `errno` unchanged.
    KeepsErrno,
    /// `may block`: the call may wait forever for something that only the program can do.
    MayBlock,
    /// `sleeps NANOSECONDS`: so much time passes, unless a signal interrupts the call.
    Sleeps(Expr),
    /// An effect that no parameter shows.
    Implicit(Implicit),
    /// `never returns`: ends the process without running exit handlers.
    NeverReturns,
    /// `exits`: ends the process after running exit handlers.
    Exits,
    /// `may exit`: some calls do so.
    MayExit,
    /// `when CONDITION { .. }`, any number of times, and then `otherwise { .. }`.
    When {
        /// The cases, of which the first whose condition holds applies.
        cases: Vec<Case>,
        /// What applies if no condition holds.
        otherwise: Vec<Clause>,
    },
    /// `unchecked "noun phrase"`: the function requires more than the entry says.
    Unchecked(String),
    /// `unsupported "noun phrase"`: the call becomes an unsupported edge, with this reason.
    Unsupported(String),
}

/// `when CONDITION { CLAUSE; .. }`
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Case {
    /// A condition on the arguments.
    pub condition: Expr,
    /// The clauses that apply in this case, in addition to the clauses around the `when`.
    pub clauses: Vec<Clause>,
}

/// `struct NAME: member VALUE; ..`: the values that the members of a structure have whenever the
/// library writes or returns that structure.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Structure {
    /// The tag, or the name of a `typedef` of a structure without a tag.
    pub name: String,
    /// The members about which something is known.
    pub members: Vec<(String, Member)>,
    /// `inspects PARTS`: what must be initialised when the library reads the structure.
    pub inspected: Option<Parts>,
    /// `volatile`: whether the members may change in calls that are not given the structure.
    pub is_volatile: bool,
    /// Whether the entry holds only for glibc on Linux.
    pub needs_glibc: bool,
    /// Where the entry starts.
    pub position: Position,
}

impl Structure {
    /// The least and the greatest value of `member`, if the entry gives it one constant range.
    pub fn bounds_of(&self, member: &str) -> Option<(i128, i128)> {
        let (_, fact) = self.members.iter().find(|(name, _)| name == member)?;
        let Member::OneOf(values) = fact else { return None };
        match values[..] {
            [Value::Range(Some(Expr::Integer(low)), Some(Expr::Integer(high)))] => {
                Some((low, high))
            }
            _ => None,
        }
    }
}

/// What holds for a member of a [`Structure`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Member {
    /// `string`: an array that contains a terminator.
    Terminated,
    /// `VALUE or VALUE`
    OneOf(Vec<Value>),
}

/// `alias NAME = TARGET`: another name of a function.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Alias {
    /// The alternative names of the function.
    pub names: Vec<String>,
    /// The function that the alternative names stand for.
    pub target: String,
    /// How the arguments are passed on; `None` if they stay as they are.
    pub arguments: Option<Arguments>,
    /// Where the entry starts.
    pub position: Position,
}

/// The arguments that an [`Alias`] passes to its target.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Arguments {
    /// The number of parameters of the alias, without `...`.
    pub arity: usize,
    /// For each parameter of the target, the parameter of the alias that it receives.
    pub passed: Vec<Parameter>,
    /// Whether the alias also passes on its variable arguments, after those in `passed`.
    pub is_variadic: bool,
}

impl Arguments {
    /// The positions of the arguments that a call with `count` of them passes on; `None` if it has
    /// too few.
    pub fn positions(&self, count: usize) -> Option<Vec<usize>> {
        let variable = if self.is_variadic { self.arity..count } else { 0..0 };
        (count >= self.arity).then(|| self.passed.iter().map(|at| at.0).chain(variable).collect())
    }
}
