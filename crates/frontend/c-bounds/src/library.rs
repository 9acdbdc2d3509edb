// SPDX-License-Identifier: Apache-2.0
//! The pointers that the library hands back to the program or loads from memory, according to its [specifications](c_spec).
//!
//! ```c
//! strtol(job->name, &end, 10);                   // `stores into text in *end`
//! word = strtok(job->name, " ");                 // `returns null or into text`
//! pthread_create(&thread, 0, work, job->name);   // `calls concurrently start(argument)`
//! readv(file, vector, 2);                        // `writes each vector[count].iov_base[.iov_len]`
//! ```

use c_sema::types::Type;
use c_spec::{Clause, Entry, Extent, Keeping, Operand, Parameter, Place, Timing, Value};
use c_syntax::ast::ExprRef;

use crate::assignments::Assignments;
use crate::derivation::{is_data_pointer, is_search, named_member};
use crate::holders::{Holder, Program, Site, untyped_pointer};
use crate::signatures::called_type;

/// A pointer that the library gets or gives.
#[derive(Clone)]
pub(crate) enum Source<'a> {
    /// The value of an expression in the unit with this index.
    Value(usize, ExprRef),
    Held(Holder<'a>),
}

/// The library passes a pointer on to a holder. The lowering does not see that happen.
pub(crate) struct Transfer<'a> {
    pub(crate) source: Source<'a>,
    pub(crate) target: Holder<'a>,
    /// The type of the pointer in `target`.
    pub(crate) ty: Type,
    /// Whether the library may add something to the pointer.
    pub(crate) displaces: bool,
}

/// What the library does with memory.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Access {
    /// It only reads.
    Read,
    /// It may write.
    Write,
}

/// The library loads a pointer from memory to which an argument leads, and accesses memory through that pointer, as `readv` does.
pub(crate) struct IndirectAccess<'a> {
    /// The argument, with the index of its unit.
    pub(crate) argument: (usize, ExprRef),
    pub(crate) holder: Holder<'a>,
    pub(crate) access: Access,
}

/// A call of a function that the user does not define.
pub(crate) struct LibraryCall<'c, 'a> {
    program: &'c Program<'c, 'a>,
    file: usize,
    at: ExprRef,
    name: &'a str,
    /// The arguments in the order of the function's entry, each with the type of its parameter.
    arguments: Vec<(ExprRef, Type)>,
    entry: Option<&'c Entry>,
}

impl<'c, 'a> LibraryCall<'c, 'a> {
    /// The call `at` of the function `name` in the unit `file`.
    pub(crate) fn new(
        program: &'c Program<'c, 'a>,
        (file, at): (usize, ExprRef),
        name: &'a str,
        mut arguments: Vec<(ExprRef, Type)>,
    ) -> Self {
        let specifications = program.specifications;
        let name = if specifications.describes(name) { name } else { cfa::plain_name(name) };
        let mut entry = specifications.entry(name);
        if let Some(alias) = specifications.alias(name) {
            entry = specifications.entry(&alias.target);
            if let Some(passed) = &alias.arguments {
                let positions = passed.positions(arguments.len()).unwrap_or_default();
                arguments = positions.into_iter().map(|it| arguments[it].clone()).collect();
            }
        }
        LibraryCall { program, file, at, name, arguments, entry }
    }

    /// Adds to `found` what the call may do with pointers.
    pub(crate) fn add_to(&self, found: &mut Assignments<'a>) {
        self.add_copies(found);
        self.add_reinterpretation(found);
        self.add_accesses(found);
        if self.entry.is_none() {
            self.add_exchanges(found);
        }
        let unit = self.program.units[self.file];
        for clause in self.entry.iter().flat_map(|entry| entry.all_clauses()) {
            match clause {
                Clause::Reads(place) | Clause::MayRead(place) => {
                    self.add_place(found, place, Access::Read);
                }
                Clause::Writes(place, _) | Clause::Updates(place, _) | Clause::MayWrite(place) => {
                    self.add_place(found, place, Access::Write);
                }
                Clause::Prints(_) => self.add_list(found, Access::Read),
                Clause::Scans(_) => self.add_list(found, Access::Write),
                Clause::Returns(values) if !is_search(unit, self.at) => {
                    self.add_result(found, values);
                }
                Clause::Stores { values, target, member: None, .. } => {
                    if let Some((pointer, Type::Pointer(ty))) = self.argument(&target.operand)
                        && let Some(target) = self.program.target(self.file, *pointer)
                    {
                        self.add_values(found, values, target, ty);
                    }
                }
                Clause::Keeps(Keeping::Cookie(operand)) => self.add_kept(found, operand),
                Clause::Keeps(Keeping::Readable(place) | Keeping::Writable(place)) => {
                    self.add_kept(found, &place.pointer.operand);
                }
                Clause::Calls { timing, function, arguments } => {
                    self.add_callback(found, *timing, &function.operand, arguments);
                }
                _ => {}
            }
        }
    }

    /// Adds that the result of the call is one of `values`.
    fn add_result(&self, found: &mut Assignments<'a>, values: &[Value]) {
        let ty = self.program.units[self.file].type_of(self.at);
        if is_data_pointer(&ty)
            && let Some(result) = self.program.holder(self.file, self.at)
        {
            self.add_values(found, values, result, &ty);
            found.with_unseen_stores.push(result);
        }
    }

    /// Adds what a function without an entry, such as an atomic builtin, may do with a pointer to which its first argument
    /// leads: exchange it for another argument or for a pointer to which that argument leads, and return it.
    fn add_exchanges(&self, found: &mut Assignments<'a>) {
        let Some((first, Type::Pointer(ty))) = self.arguments.first() else { return };
        let (Some(target), true) = (self.program.target(self.file, *first), is_data_pointer(ty))
        else {
            return;
        };
        for (position, (argument, own)) in self.arguments.iter().enumerate().skip(1) {
            if matches!(own, Type::Pointer(pointee) if pointee == ty) {
                found
                    .aliases
                    .extend(self.program.target(self.file, *argument).map(|it| [target, it]));
            } else if is_data_pointer(own) {
                self.add_values(
                    found,
                    &[Value::Into(Operand::Argument(Parameter(position)))],
                    target,
                    ty,
                );
            }
        }
        self.add_result(found, &[Value::Into(Operand::Pointee(Parameter(0)))]);
    }

    /// Adds the arguments through which the function may access memory: all but a block that it frees.
    fn add_accesses(&self, found: &mut Assignments<'a>) {
        let mut clauses = self.entry.iter().flat_map(|entry| &entry.clauses);
        let freed = clauses.find_map(|clause| match clause {
            Clause::Frees(_, block, _) => self.argument(&block.operand),
            _ => None,
        });
        let accessed =
            self.arguments.iter().filter(|it| is_data_pointer(&it.1) && Some(*it) != freed);
        let unit = self.program.units[self.file];
        for &(argument, _) in accessed {
            found.accessed.push((self.file, argument));
            if let Some(member) = named_member(unit.ast(), argument)
                && member != argument
                && matches!(unit.type_of(member), Type::Array(..))
            {
                found.displaced_in_arguments.push((self.file, member));
            }
        }
    }

    /// Adds the access to `place`, if the library reaches it through a pointer that it loads.
    fn add_place(&self, found: &mut Assignments<'a>, place: &Place, access: Access) {
        let operand = &place.pointer.operand;
        let Some(&(argument, _)) = self.arguments.get(operand.parameter().0) else { return };
        let holder = match (&place.extent, operand) {
            (Extent::Each { base: member, .. }, _) | (_, Operand::Member(_, member)) => {
                self.program.member_named(member)
            }
            (Extent::Strings, _) | (_, Operand::Pointee(_)) => {
                self.program.target(self.file, argument)
            }
            (_, Operand::Argument(_)) => None,
        };
        let argument = (self.file, argument);
        found.indirect_accesses.extend(holder.map(|holder| IndirectAccess {
            argument,
            holder,
            access,
        }));
    }

    /// Adds the accesses of a function that has a format, if it takes its other arguments from a `va_list`.
    fn add_list(&self, found: &mut Assignments<'a>, access: Access) {
        if self.entry.is_some_and(|entry| !entry.is_variadic)
            && let Some(&(list, _)) = self.arguments.last()
        {
            let holder = Holder::of(Site::VariableArgument);
            found.indirect_accesses.push(IndirectAccess {
                argument: (self.file, list),
                holder,
                access,
            });
        }
    }

    /// Adds what the function may do with the pointers to which its arguments lead. It stores its own through a
    /// typed parameter, as `strtol` does. It copies those that it gets as plain memory, as `memcpy` does, and passes
    /// their addresses to a comparator, as `qsort` does.
    fn add_copies(&self, found: &mut Assignments<'a>) {
        let (unit, untyped) = (self.program.units[self.file], untyped_pointer());
        let (mut copied, mut has_typed_argument, mut copies_other_data) =
            (Vec::new(), false, false);
        for (argument, declared) in &self.arguments {
            let Some(target) = self.program.target(self.file, *argument) else {
                copies_other_data |= *declared == untyped;
                continue;
            };
            if *declared != untyped {
                found.with_unseen_stores.push(target);
            } else {
                has_typed_argument |= unit.type_of(*argument) != untyped;
                copied.push(target);
            }
        }
        // Untyped memory is mostly plain data.
        if !has_typed_argument {
            return;
        }
        // A pointer may arrive as an integer or as bytes, as in `memcpy(&text, &address, size)`.
        if copies_other_data {
            found.with_unseen_stores.extend(&copied);
        }
        if let Some(comparator) = self.arguments.iter().find_map(|(_, ty)| called_type(ty)) {
            let signature = self.program.signature(comparator, 2);
            let compared = [0, 1]
                .map(|position| self.program.indirect_argument(signature, position, &untyped));
            copied.extend(compared.map(Holder::pointee));
        }
        found.aliases.extend(copied.windows(2).map(|pair| [pair[0], pair[1]]));
    }

    /// Adds that the function may copy pointers between the members of different structures, as `memcpy(&a, &b, size)` does.
    fn add_reinterpretation(&self, found: &mut Assignments<'a>) {
        let (unit, untyped) = (self.program.units[self.file], untyped_pointer());
        let plain = self.arguments.iter().filter(|(_, declared)| *declared == untyped);
        let structures = Vec::from_iter(plain.filter_map(|&(argument, _)| {
            let Type::Record(index) = unit.accessed_type(argument, true) else { return None };
            let members = unit.records()[index].members.iter().flatten();
            Some(Vec::from_iter(members.filter_map(|member| member.name.as_deref())))
        }));
        // Members of the same name are one holder anyway.
        if structures.windows(2).any(|pair| pair[0] != pair[1]) {
            let names = structures.into_iter().flatten();
            found.with_unseen_stores.extend(names.map(|name| Holder::of(Site::Member(name))));
        }
    }

    /// Adds that `target`, which holds values of type `ty`, gets one of `values`.
    fn add_values(
        &self,
        found: &mut Assignments<'a>,
        values: &[Value],
        target: Holder<'a>,
        ty: &Type,
    ) {
        if !is_data_pointer(ty) {
            return;
        }
        for value in values {
            let (source, displaces) = match value {
                Value::Exactly(c_spec::Expr::Operand(operand)) => (self.source(operand), false),
                Value::Into(operand) => (self.source(operand), true),
                Value::Any => (Some(Source::Held(self.kept(ty))), *ty != untyped_pointer()),
                _ => continue,
            };
            let Some(source) = source else { continue };
            found
                .add_transfer(self.program, Transfer { source, target, ty: ty.clone(), displaces });
        }
    }

    /// The holder of the pointers of type `ty` that the library keeps. An untyped pointer may come back from another
    /// function, as from `pthread_getspecific`. Any other comes back from the function that has got it, as from `strtok`.
    fn kept(&self, ty: &Type) -> Holder<'a> {
        Holder::of(Site::Kept((*ty != untyped_pointer()).then_some(self.name)))
    }

    fn add_kept(&self, found: &mut Assignments<'a>, operand: &Operand) {
        if let Some((_, ty)) = self.argument(operand) {
            let value = Value::Exactly(c_spec::Expr::Operand(operand.clone()));
            self.add_values(found, &[value], self.kept(ty), ty);
        }
    }

    /// Adds that the library calls `function` with these alternatives for its `arguments`.
    fn add_callback(
        &self,
        found: &mut Assignments<'a>,
        timing: Timing,
        function: &Operand,
        arguments: &[Vec<Value>],
    ) {
        let Some(callback) = self.argument(function).and_then(|(_, ty)| called_type(ty)) else {
            return;
        };
        let signature = self.program.signature(callback, arguments.len());
        for (position, (values, ty)) in arguments.iter().zip(&callback.params).enumerate() {
            self.add_values(
                found,
                values,
                self.program.indirect_argument(signature, position, ty),
                ty,
            );
        }
        // `pthread_join` hands back the result of a thread.
        if timing == Timing::Concurrently && is_data_pointer(&callback.ret) {
            let ty = callback.ret.clone();
            let (source, target) =
                (Source::Held(self.program.indirect_result(signature, &ty)), self.kept(&ty));
            found.add_transfer(self.program, Transfer { source, target, ty, displaces: false });
        }
    }

    /// The argument that `operand` is, with the type of its parameter.
    fn argument(&self, operand: &Operand) -> Option<&(ExprRef, Type)> {
        let &Operand::Argument(Parameter(position)) = operand else { return None };
        self.arguments.get(position)
    }

    fn source(&self, operand: &Operand) -> Option<Source<'a>> {
        let &(argument, _) = self.arguments.get(operand.parameter().0)?;
        match operand {
            Operand::Argument(_) => Some(Source::Value(self.file, argument)),
            Operand::Pointee(_) => self.program.target(self.file, argument).map(Source::Held),
            Operand::Member(..) => None,
        }
    }
}
