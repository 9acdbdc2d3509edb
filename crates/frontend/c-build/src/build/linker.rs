// SPDX-License-Identifier: Apache-2.0
//! Chooses the files of a program as a link editor extracts members from archives (System V ABI,
//! chapter 4, "Symbol Table"): it adds a file that defines an undefined symbol until there is none.
//!
//! The real linker is told which files are objects and which libraries to search; a database does
//! not say. Three rules make up for that:
//!
//! - A symbol that only one file defines is resolved first, since that file may settle others. Among
//!   several files, [`Rank`] decides, and a tie is an error.
//! - The files of other programs are the last resort, and never replace a function of the system.
//! - Some files matter only as objects, such as one with nothing but a constructor. They are added
//!   if they [seem to belong](Linker::seems_to_belong) to the program. So is a file that replaces a
//!   function of the C library, since it may be a mock for a test.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::Path;

use c_harness::{FUZZ_INITIALISER, FUZZ_TARGET};
use c_sema::symbols::Binding;
use c_syntax::MANGLED;
use file_io::shown;
use itertools::Itertools;

use super::members::{ENTRY_FUNCTIONS, Member};
use crate::Settings;
use crate::database::Product;

/// Which entry function the linker must look for in a compilation database.
pub(super) struct Request<'a> {
    pub(super) entry: &'a str,
    /// Whether a fuzz target may take the place of the entry function.
    pub(super) accepts_fuzz_target: bool,
    /// Whether it is an error if there is neither an entry function nor a fuzz target. Otherwise
    /// such files are a library.
    pub(super) needs_entry: bool,
    /// Whether the files are a library nevertheless, if they do not determine one entry function.
    pub(super) accepts_library: bool,
    /// The path of the compilation database, for messages.
    pub(super) database: &'a str,
}

/// Why a file is part of the program.
#[derive(Clone, Copy)]
pub(super) enum Reason<'a> {
    /// The command line or the database says that the file is a part of the program.
    Given,
    /// The file defines this symbol, which the program refers to.
    Needed(&'a str),
    /// The file defines this symbol, which the program refers to, but is compiled for another
    /// program.
    Borrowed(&'a str),
    /// The file defines this symbol, which the program could do without or has a weak definition
    /// of.
    Optional(&'a str),
    /// The file affects the program even if nothing refers to it, for example through a
    /// constructor.
    ActsWithoutReference,
}

/// Which program a file is compiled for.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Owner {
    /// The file is compiled for the program or library that has the entry function.
    This,
    Unknown,
    /// The file is compiled only for programs with other entry functions.
    Another,
}

/// How suitable a file is for supplying the definition of a symbol. The lowest rank is the best.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    is_for_another_machine: bool,
    redefines_a_symbol: bool,
    owner: Owner,
    binding: Reverse<Option<Binding>>,
    /// Whether the file is in another directory than the entry function.
    lies_elsewhere: bool,
}

/// How the linked files refer to a symbol, which decides whether a definition must be found and
/// what kind suffices.
#[derive(Clone, Copy, Default)]
pub(super) struct Demand {
    /// Whether some reference is not weak.
    pub(super) is_required: bool,
    /// Whether an installed library defines the symbol.
    pub(super) is_from_system: bool,
    /// Whether a static function with the symbol's name satisfies the demand.
    accepts_local: bool,
}

/// Chooses the files of a build that form the program, by resolving symbols as a linker does.
pub(super) struct Linker<'a> {
    pub(super) members: &'a [Member],
    settings: &'a Settings<'a>,
    /// The C files that define each symbol.
    definers: HashMap<&'a str, Vec<&'a Member>>,
    /// The build products (executables and libraries) that have an entry function, except those
    /// from which a file is borrowed.
    programs: BTreeSet<&'a Product>,
    /// The file with the entry function.
    pub(super) start: Option<&'a Member>,
    /// The build products that this program is, or is a part of.
    own: BTreeSet<&'a Product>,
    pub(super) linked: Vec<(&'a Member, Reason<'a>)>,
    /// The prevailing definition of each symbol among the linked files.
    defined: HashMap<&'a str, (Binding, &'a Member)>,
    demands: BTreeMap<&'a str, Demand>,
}

impl<'a> Linker<'a> {
    pub(super) fn new(
        members: &'a [Member],
        settings: &'a Settings<'a>,
        vectors: &[&'a str],
    ) -> Self {
        let mut definers = HashMap::<_, Vec<_>>::new();
        for member in members.iter().filter(|member| member.command.is_c) {
            for symbol in member.interface.definitions.keys() {
                definers.entry(symbol.as_str()).or_default().push(member);
            }
        }
        let starts = members.iter().filter(|member| member.starts_a_program());
        let mut demands = BTreeMap::new();
        // The C library and the generated harness use these if the program defines them.
        let interposable = c_libc::Fact::Interposable.functions().iter().copied();
        for symbol in c_libc::imports().chain(interposable).chain([FUZZ_INITIALISER]) {
            demands.insert(symbol, Demand { is_from_system: true, ..Demand::default() });
        }
        for &symbol in vectors {
            demands.insert(symbol, Demand { is_from_system: true, ..Demand::default() });
        }
        for &symbol in &settings.functions {
            let is_from_system = c_libc::names::is_function(symbol);
            demands
                .insert(symbol, Demand { is_required: true, is_from_system, accepts_local: true });
        }
        Self {
            members,
            settings,
            definers,
            programs: starts.flat_map(|member| &member.command.products).collect(),
            start: None,
            own: BTreeSet::new(),
            linked: Vec::new(),
            defined: HashMap::new(),
            demands,
        }
    }

    /// Adds the file with the entry function and the other files that belong to the program, until
    /// no more symbols can be resolved. Returns the name of the entry function, which may be a fuzz
    /// target.
    ///
    /// # Errors
    ///
    /// There is no entry function, the user must choose between several files, or a chosen file
    /// cannot be read.
    pub(super) fn link(&mut self, request: &Request<'a>) -> Result<String, String> {
        let entry = self.find_entry(request)?;
        self.start = entry.map(|(_, member)| member);
        if let Some(start) = self.start {
            self.own.extend(&start.command.products);
            // A file of a library may also be compiled into tests.
            if !self.own.is_subset(&self.programs) {
                self.own.retain(|product| !self.programs.contains(product));
            }
            self.add(start, Reason::Given)?;
        }
        let takes_all = entry.is_none() && !self.members.iter().any(|member| member.is_named);
        for member in self.members {
            let is_taken = member.is_named
                || member.obstacle.is_none()
                    && (takes_all || self.is_object(member) || self.is_selected_by_option(member));
            if is_taken && !self.contains_file(member.path()) {
                let variants = self.members.iter().filter(|other| other.path() == member.path());
                let best = variants.min_by_key(|other| (!other.command.is_c, self.rank(other, "")));
                self.add(best.unwrap_or(member), Reason::Given)?;
            }
        }
        while self.add_sole_definers()? || self.add_best_definer()? || self.add_optional()? {}
        Ok(entry.map_or(request.entry, |(name, _)| name).into())
    }

    /// The entry function and its file. A named file is preferred, and `main` to a fuzz target.
    fn find_entry(&self, request: &Request<'a>) -> Result<Option<(&'a str, &'a Member)>, String> {
        let mut names = vec![request.entry];
        names.extend(request.accepts_fuzz_target.then_some(FUZZ_TARGET));
        let has_named = self.members.iter().any(|member| member.is_named);
        let mut found = Vec::new();
        for &name in &names {
            for &member in self.definers.get(name).into_iter().flatten() {
                if member.is_named || request.needs_entry || !has_named {
                    found.push((name, member));
                }
            }
        }
        let best = found.iter().min_set_by_key(|(name, member)| {
            (!member.is_named, *name != request.entry, Reverse(member.binding(name)))
        });
        let Some(&&(name, first)) = best.first() else {
            // A file that cannot be read may be the one with the entry function.
            let is_readable = |member: &Member| !member.command.is_c || member.obstacle.is_none();
            let is_library = request.accepts_library
                && self.members.iter().any(|member| member.command.is_c)
                && (has_named || self.members.iter().all(is_readable));
            return if request.needs_entry && !is_library {
                Err(self.no_entry(request))
            } else {
                Ok(None)
            };
        };
        // If the user names several, they are all linked, and the front end explains the conflict.
        if first.is_named || best.iter().all(|(_, member)| member.path() == first.path()) {
            let variants = best.iter().map(|(_, member)| *member);
            let variants = variants.filter(|member| member.path() == first.path());
            let chosen = variants.min_by_key(|member| self.owner(member));
            return Ok(chosen.map(|member| (name, member)));
        }
        let is_subject = |member: &Member| {
            member.is_named && !self.settings.stubs.iter().any(|stub| stub == member.path())
        };
        if request.accepts_library && self.members.iter().any(is_subject) {
            return Ok(None);
        }
        let what = match name {
            "main" | FUZZ_TARGET => "programs".into(),
            _ => format!("definitions of '{name}'"),
        };
        Err(format!(
            "{} has several {what}; choose one:{}",
            request.database,
            commands_with(found.iter().map(|(_, member)| *member))
        ))
    }

    fn no_entry(&self, Request { entry, database, .. }: &Request<'_>) -> String {
        let unreadable = self.members.iter().filter(|member| member.command.is_c);
        let mut unreadable = unreadable.filter(|member| member.obstacle.is_some());
        let first = unreadable.clone().find(|member| member.is_named).or_else(|| unreadable.next());
        let message = format!(
            "no C file that is selected from {database} defines '{entry}'; name a harness or a fuzz \
             target, or the entry with --function"
        );
        match first.and_then(Member::error) {
            Some(error) => format!("{error}\nWithout that file, {message}"),
            None => message,
        }
    }

    /// Whether the database shows that a file is linked into the program, needed or not.
    fn is_object(&self, member: &Member) -> bool {
        self.start.is_some_and(|start| {
            let own = &start.command.products;
            start.starts_a_program()
                && !own.is_empty()
                && own.is_subset(&member.command.products)
                && !self.redefines(member, "main")
        })
    }

    /// Whether an option such as `--remove-function-body PATH:NAME` names a definition in a file.
    fn is_selected_by_option(&self, member: &Member) -> bool {
        self.settings.selectors.iter().any(|selector| {
            selector.path.is_some()
                && selector.covers_file(member.path())
                && member.binding(&selector.name).is_some()
        })
    }

    fn add(&mut self, member: &'a Member, mut reason: Reason<'a>) -> Result<(), String> {
        if let Some(error) = member.error() {
            return Err(match reason {
                Reason::Needed(symbol) | Reason::Optional(symbol) if member.obstacle.is_some() => {
                    let file = shown(member.path());
                    format!(
                        "{error}\n{file} seems to define '{symbol}'; if it is no part of the \
                         program, pass --leave-out {file}"
                    )
                }
                _ => error,
            });
        }
        if self.owner(member) == Owner::Another {
            if let Reason::Needed(symbol) = reason {
                reason = Reason::Borrowed(symbol);
            }
            // The file may rely on the others of its program, as a fuzz target for a tool does.
            self.programs.retain(|product| !member.command.products.contains(product));
        }
        self.linked.push((member, reason));
        for (symbol, &binding) in &member.interface.definitions {
            if self.binding(symbol) < Some(binding) {
                self.defined.insert(symbol, (binding, member));
            }
        }
        for (symbol, reference) in &member.interface.references {
            let demand = self.demands.entry(symbol).or_default();
            demand.is_required |= !reference.is_weak;
            demand.is_from_system |= reference.is_from_system || c_libc::names::is_function(symbol);
            demand.accepts_local |= symbol.starts_with(MANGLED);
        }
        Ok(())
    }

    /// Resolves the symbols that only one file defines. Returns whether it has added a file.
    fn add_sole_definers(&mut self) -> Result<bool, String> {
        let count = self.linked.len();
        for (symbol, demand) in self.undefined() {
            let candidates = self.candidates(symbol, demand);
            let is_certain = |member: &&Member| self.owner(member) != Owner::Another;
            if demand.is_required
                && !self.is_defined(symbol, demand)
                && candidates.iter().any(is_certain)
                && candidates.iter().map(|member| member.path()).all_equal()
                && let Some(member) = self.choose(symbol, &candidates)?
            {
                self.add(member, Reason::Needed(symbol))?;
            }
        }
        Ok(self.linked.len() > count)
    }

    /// Adds one file for a required symbol that is still undefined, choosing the symbol whose
    /// defining file ranks best. Returns whether a file was added.
    fn add_best_definer(&mut self) -> Result<bool, String> {
        let mut choices = Vec::new();
        for (symbol, demand) in
            self.undefined().into_iter().filter(|(_, demand)| demand.is_required)
        {
            let candidates = self.candidates(symbol, demand);
            if let Some(rank) = candidates.iter().map(|member| self.rank(member, symbol)).min() {
                choices.push((self.choose(symbol, &candidates), rank, symbol));
            }
        }
        // A tie may go away when another symbol has been resolved.
        let best = choices.into_iter().min_by_key(|(choice, rank, _)| (choice.is_err(), *rank));
        let Some((choice, _, symbol)) = best else { return Ok(false) };
        let Some(member) = choice? else { return Ok(false) };
        self.add(member, Reason::Needed(symbol))?;
        Ok(true)
    }

    /// Adds one of the [optional files](Self::optional). Returns whether there was one.
    fn add_optional(&mut self) -> Result<bool, String> {
        let mut optional = self.optional();
        optional.retain(|(member, _)| self.seems_to_belong(member));
        let Some(&(first, reason)) = optional.first() else { return Ok(false) };
        let mut member = first;
        if let Reason::Optional(symbol) = reason {
            let rivals = optional.iter().map(|(member, _)| *member);
            let rivals = rivals.filter(|rival| rival.binding(symbol) > self.binding(symbol));
            member = self.choose(symbol, &Vec::from_iter(rivals))?.unwrap_or(first);
        }
        self.add(member, reason)?;
        Ok(true)
    }

    /// The unlinked files that the program does not require but that would change it, each with the
    /// reason: a file may override a weak definition, satisfy a weak reference or have a
    /// constructor. A real linker uses such a file if given as an object file, but not as a member
    /// of an archive.
    pub(super) fn optional(&self) -> Vec<(&'a Member, Reason<'a>)> {
        let mut found = Vec::new();
        for member in self.members.iter().filter(|member| member.command.is_c) {
            let is_wanted = |(symbol, binding): &(&String, &Binding)| match self.binding(symbol) {
                Some(Binding::Local) | None => {
                    **binding > Binding::Local && self.demands.contains_key(symbol.as_str())
                }
                Some(linked) => **binding > linked,
            };
            let reason = match member.interface.definitions.iter().find(is_wanted) {
                Some((symbol, _)) => Reason::Optional(symbol),
                None if member.interface.acts_without_reference => Reason::ActsWithoutReference,
                None => continue,
            };
            if !self.contains_file(member.path())
                && !member.starts_a_program()
                && !self.conflicts(member)
                && self.owner(member) != Owner::Another
            {
                found.push((member, reason));
            }
        }
        found
    }

    /// Guesses whether `member` belongs to this program. The file must be for the same machine, and
    /// must share a build product (or, without products, a directory) with a linked file unless the
    /// build has no other program.
    fn seems_to_belong(&self, member: &Member) -> bool {
        if self.is_for_another_machine(member) {
            return false;
        }
        let products = &member.command.products;
        let is_neighbour = |(other, _): &(&Member, Reason<'_>)| {
            if products.is_empty() {
                other.path().parent() == member.path().parent()
            } else {
                !products.is_disjoint(&other.command.products)
            }
        };
        let is_other_program =
            |other: &Member| other.starts_a_program() && !self.contains_file(other.path());
        self.linked.iter().any(is_neighbour) || !self.members.iter().any(is_other_program)
    }

    /// The files that may be added for an undefined symbol.
    fn candidates(&self, symbol: &str, demand: Demand) -> Vec<&'a Member> {
        let mut found = self.definers.get(symbol).cloned().unwrap_or_default();
        found.retain(|member| {
            let is_second_entry = |name: &&str| self.redefines(member, name);
            let is_own = || self.owner(member) != Owner::Another && !self.conflicts(member);
            (demand.accepts_local || member.binding(symbol) > Some(Binding::Local))
                && !self.contains(member)
                && !ENTRY_FUNCTIONS.iter().any(is_second_entry)
                && (!demand.is_from_system || is_own())
                && !self.is_ruled_out(member)
                && (!c_libc::names::is_function(symbol) || self.seems_to_belong(member))
        });
        found
    }

    /// Whether the database shows that the real program does without `member`, which could not be
    /// linked into it. A reference to it then comes from code that the compiler drops.
    fn is_ruled_out(&self, member: &Member) -> bool {
        self.start.is_some_and(|it| it.starts_a_program() && !it.command.products.is_empty())
            && self.settings.selectors.is_empty()
            && self.owner(member) == Owner::Another
            && self.conflicts(member)
    }

    /// The best-ranked of the files `among` that define `symbol`; `None` if the list is empty. Of
    /// several commands for one file, the first counts. Fails if different files tie and their
    /// definitions are not interchangeable.
    fn choose(&self, symbol: &str, among: &[&'a Member]) -> Result<Option<&'a Member>, String> {
        let best = among.iter().copied().min_set_by_key(|member| self.rank(member, symbol));
        let Some(&first) = best.first() else { return Ok(None) };
        // Common symbols are one object, and a mangled name stands for one text.
        let are_alike =
            first.binding(symbol) == Some(Binding::Common) || symbol.starts_with(MANGLED);
        if are_alike || best.iter().all(|member| member.path() == first.path()) {
            return Ok(Some(first));
        }
        Err(format!(
            "the program needs '{symbol}', which several files define; choose one:{}",
            commands_with(best.into_iter())
        ))
    }

    fn rank(&self, member: &Member, symbol: &str) -> Rank {
        let start = self.start.unwrap_or(member);
        Rank {
            is_for_another_machine: self.is_for_another_machine(member),
            redefines_a_symbol: self.conflicts(member),
            owner: self.owner(member),
            binding: Reverse(member.binding(symbol)),
            lies_elsewhere: member.path().parent() != start.path().parent(),
        }
    }

    fn is_for_another_machine(&self, member: &Member) -> bool {
        member.machine.is_some() && self.start.is_some_and(|start| start.machine != member.machine)
    }

    pub(super) fn owner(&self, member: &Member) -> Owner {
        let products = &member.command.products;
        let is_start = self.start.is_some_and(|start| std::ptr::eq(start, member));
        let is_only_in_programs =
            !products.is_empty() && products.iter().all(|product| self.programs.contains(product));
        if is_start || products.iter().any(|product| self.own.contains(product)) {
            Owner::This
        } else if member.starts_a_program() || is_only_in_programs {
            Owner::Another
        } else {
            Owner::Unknown
        }
    }

    /// Whether `member` has a strong definition of a symbol that a linked file already defines
    /// strongly.
    fn conflicts(&self, member: &Member) -> bool {
        member.interface.definitions.keys().any(|symbol| self.redefines(member, symbol))
    }

    fn redefines(&self, member: &Member, symbol: &str) -> bool {
        let is_stub =
            |linked: &Member| self.settings.stubs.iter().any(|stub| stub == linked.path());
        member.binding(symbol) == Some(Binding::Strong)
            && self.binding(symbol) == Some(Binding::Strong)
            && !self.definer(symbol).is_some_and(is_stub)
    }

    /// The binding, such as weak or strong, of the prevailing definition of `symbol` among the
    /// linked files; `None` if none defines the symbol.
    pub(super) fn binding(&self, symbol: &str) -> Option<Binding> {
        self.defined.get(symbol).map(|(binding, _)| *binding)
    }

    /// The linked file whose external definition of a symbol prevails.
    pub(super) fn definer(&self, symbol: &str) -> Option<&'a Member> {
        let &(binding, member) = self.defined.get(symbol)?;
        (binding > Binding::Local).then_some(member)
    }

    fn is_defined(&self, symbol: &str, demand: Demand) -> bool {
        self.binding(symbol).is_some_and(|binding| demand.accepts_local || binding > Binding::Local)
    }

    /// The symbols that are asked for and that no linked file defines.
    pub(super) fn undefined(&self) -> Vec<(&'a str, Demand)> {
        let all = self.demands.iter().map(|(&symbol, &demand)| (symbol, demand));
        all.filter(|&(symbol, demand)| !self.is_defined(symbol, demand)).collect()
    }

    pub(super) fn demand(&self, symbol: &str) -> Demand {
        self.demands.get(symbol).copied().unwrap_or_default()
    }

    pub(super) fn contains(&self, member: &Member) -> bool {
        self.linked.iter().any(|(linked, _)| std::ptr::eq(*linked, member))
    }

    /// Whether a file is linked, by any of its commands.
    pub(super) fn contains_file(&self, path: &Path) -> bool {
        self.linked.iter().any(|(linked, _)| linked.path().as_os_str() == path.as_os_str())
    }
}

/// Suggested commands for an error message: for each file in `members`, a line with the current
/// command line and that file appended.
fn commands_with<'m>(members: impl Iterator<Item = &'m Member>) -> String {
    let given = Vec::from_iter(std::env::args_os().map(shown));
    let line = |path: &Path| {
        let file = shown(path);
        let words = given.iter().map(String::as_str).chain([&*file]);
        format!("\n  {}", shlex::try_join(words).unwrap_or_else(|_| file.clone()))
    };

    members.map(Member::path).sorted().dedup().map(line).collect()
}
