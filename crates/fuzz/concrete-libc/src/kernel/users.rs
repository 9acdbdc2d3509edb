// SPDX-License-Identifier: Apache-2.0
//! Users, groups and permissions. Root or an ordinary user starts the program, and owns the files of the test case.

use cfa_vm::Address;
use libc::{EINVAL, EPERM};

use crate::call::{Call, Outcome, error, unsupported};
use crate::file_system::{HOME, NodeId, NodeKind};
use crate::library::{Definition, Libc, function};

const ROOT: u32 = 0;
const ORDINARY_USER: u32 = 1000;
/// The argument that leaves an identifier as it is.
pub(crate) const UNCHANGED: u32 = u32::MAX;
/// The room for the strings of an entry, and the size of the larger of `struct passwd` and `struct group`.
const STRINGS_SIZE: u64 = 96;
const ENTRY_SIZE: u64 = 48;
const CAPABILITY_VERSION: u64 = 0x2008_0522;

/// A user, and the group with the same identifier.
struct Account {
    id: u32,
    user: &'static [u8],
    group: &'static [u8],
    home: &'static [u8],
}

const ACCOUNTS: &[Account] = &[
    Account { id: ROOT, user: b"root", group: b"root", home: b"/root" },
    Account { id: 1, user: b"daemon", group: b"daemon", home: b"/usr/sbin" },
    Account { id: 33, user: b"www-data", group: b"www-data", home: b"/var/www" },
    Account { id: 65_534, user: b"nobody", group: b"nogroup", home: b"/nonexistent" },
    Account { id: ORDINARY_USER, user: b"user", group: b"user", home: HOME },
];

#[derive(Clone, Copy)]
enum Kind {
    User,
    Group,
}
use Kind::{Group, User};

pub(super) const FUNCTIONS: &[Definition] = &[
    function("getuid", |call| Ok(identifiers(call, User).real.into())),
    function("geteuid", |call| Ok(identifiers(call, User).effective.into())),
    function("getgid", |call| Ok(identifiers(call, Group).real.into())),
    function("getegid", |call| Ok(identifiers(call, Group).effective.into())),
    function("getresuid", |call| get_all(call, User)),
    function("getresgid", |call| get_all(call, Group)),
    function("setuid", |call| set_one(call, User)),
    function("setgid", |call| set_one(call, Group)),
    function("seteuid", |call| set(call, User, [UNCHANGED, call.int(0) as u32, UNCHANGED])),
    function("setegid", |call| set(call, Group, [UNCHANGED, call.int(0) as u32, UNCHANGED])),
    function("setreuid", |call| set_two(call, User)),
    function("setregid", |call| set_two(call, Group)),
    function("setresuid", |call| set(call, User, call.arguments().map(|it| it as u32))),
    function("setresgid", |call| set(call, Group, call.arguments().map(|it| it as u32))),
    function("getgroups", |call| {
        let groups = call.libc.task.credentials.further_groups.clone();
        match call.int(0) {
            0 => {}
            room if room < groups.len() as i32 => return error(EINVAL),
            _ => call.store_ints(call.argument(1), &groups)?,
        }
        Ok(groups.len() as u64)
    }),
    function("setgroups", |call| {
        let bytes =
            call.machine.memory.read(call.argument(1), call.argument(0).saturating_mul(4))?;
        let groups = bytes.as_chunks().0.iter().map(|&it| i32::from_le_bytes(it)).collect();
        set_groups(call, groups)
    }),
    function("initgroups", |call| set_groups(call, vec![call.int(1)])),
    function("getgrouplist", |call| {
        let has_room = call.load(call.argument(3), 4)? as i32 > 0;
        call.store(call.argument(3), 4, 1)?;
        if has_room {
            Ok(call.store(call.argument(2), 4, call.argument(1)).map(|()| 1)?)
        } else {
            Ok(crate::call::MINUS_ONE)
        }
    }),
    function("capget", capget),
    function("capset", |call| match call.load(call.argument(1), 8)? {
        1.. if !call.libc.case.peers.is_root => error(EPERM),
        _ => {
            call.libc.task.credentials.has_set_capabilities = call.libc.case.peers.is_root;
            Ok(0)
        }
    }),
    function("getlogin", |call| {
        Ok(call.constant_string(by_id(call.libc.first_user()).map_or(b"", |it| it.user))?)
    }),
    function("getpwuid", |call| static_entry(call, User, by_id(call.int(0) as u32))),
    function("getgrgid", |call| static_entry(call, Group, by_id(call.int(0) as u32))),
    function("getpwnam", |call| by_name(call, User).and_then(|it| static_entry(call, User, it))),
    function("getgrnam", |call| by_name(call, Group).and_then(|it| static_entry(call, Group, it))),
    function("getpwuid_r", |call| reentrant_entry(call, User, by_id(call.int(0) as u32))),
    function("getgrgid_r", |call| reentrant_entry(call, Group, by_id(call.int(0) as u32))),
    function("getpwnam_r", |call| {
        by_name(call, User).and_then(|it| reentrant_entry(call, User, it))
    }),
    function("getgrnam_r", |call| {
        by_name(call, Group).and_then(|it| reentrant_entry(call, Group, it))
    }),
    function("getpwent", |call| next_entry(call, User)),
    function("getgrent", |call| next_entry(call, Group)),
    function("setpwent endpwent", |call| rewind(call, User)),
    function("setgrent endgrent", |call| rewind(call, Group)),
];

#[derive(Clone, Copy, Default)]
pub(crate) struct Identifiers {
    pub(crate) real: u32,
    pub(crate) effective: u32,
    pub(crate) saved: u32,
}

/// Who a process is.
#[derive(Clone, Default)]
pub(crate) struct Credentials {
    pub(crate) users: Identifiers,
    pub(crate) groups: Identifiers,
    pub(crate) further_groups: Vec<i32>,
    /// The rights of a process follow from its user alone, so it cannot ask for them after `capset`.
    has_set_capabilities: bool,
    /// The number of entries that `getpwent` and `getgrent` have returned.
    listed: [usize; 2],
}

impl Libc {
    /// The user who starts the program, and that user's group.
    pub(crate) fn first_user(&self) -> u32 {
        if self.case.peers.is_root { ROOT } else { ORDINARY_USER }
    }

    /// Gives the process the user and the terminal of its test case.
    pub(crate) fn log_in(&mut self) {
        let id = self.first_user();
        let all = Identifiers { real: id, effective: id, saved: id };
        (self.task.credentials.users, self.task.credentials.groups) = (all, all);
        if self.case.peers.is_root {
            self.observations.acts.get_or_insert_default();
        }
        if self.case.peers.has_terminal {
            self.open_terminal();
        }
    }

    pub(crate) fn is_root(&self) -> bool {
        self.task.credentials.users.effective == ROOT
    }

    /// Notes that the process tries what only root may do, and returns whether it may.
    pub(crate) fn needs_root(&mut self) -> bool {
        self.observations.asks_for_root = true;
        self.is_root()
    }

    /// The user and the group of a node.
    pub(crate) fn owner(&self, node: NodeId) -> [u32; 2] {
        self.files.nodes[node.0].owner.unwrap_or([self.first_user(); 2])
    }

    pub(crate) fn is_in_group(&self, group: u32) -> bool {
        let own = &self.task.credentials;
        group == own.groups.effective || own.further_groups.contains(&(group as i32))
    }

    /// Whether the process has some `access` to a node, such as `R_OK`.
    pub(crate) fn permits(&self, id: NodeId, access: i32) -> bool {
        let (node, [user, group], own) =
            (&self.files.nodes[id.0], self.owner(id), &self.task.credentials);
        if self.is_root() {
            return access & libc::X_OK == 0
                || node.kind == NodeKind::Directory
                || node.permissions & 0o111 != 0;
        }
        let shift = if user == own.users.effective {
            6
        } else if self.is_in_group(group) {
            3
        } else {
            0
        };
        (node.permissions >> shift) as i32 & access == access
    }
}

/// Performs an operation with the real user and group as the effective ones, as `access` does.
pub(crate) fn as_real_user(
    call: &mut Call<'_>,
    operation: fn(&mut Call<'_>) -> Outcome,
) -> Outcome {
    let own = &mut call.libc.task.credentials;
    let saved = own.clone();
    (own.users.effective, own.groups.effective) = (own.users.real, own.groups.real);
    let outcome = operation(call);
    call.libc.task.credentials = saved;
    outcome
}

fn identifiers<'c>(call: &'c mut Call<'_>, kind: Kind) -> &'c mut Identifiers {
    call.libc.observations.asks_for_root = true;
    match kind {
        User => &mut call.libc.task.credentials.users,
        Group => &mut call.libc.task.credentials.groups,
    }
}

fn get_all(call: &mut Call<'_>, kind: Kind) -> Outcome {
    let Identifiers { real, effective, saved } = *identifiers(call, kind);
    for (position, id) in [real, effective, saved].into_iter().enumerate() {
        call.store(call.argument(position), 4, id.into())?;
    }
    Ok(0)
}

/// Sets the real, the effective and the saved identifier.
fn set(call: &mut Call<'_>, kind: Kind, new: [u32; 3]) -> Outcome {
    let (is_root, Identifiers { real, effective, saved }) =
        (call.libc.is_root(), identifiers(call, kind));
    if !is_root && !new.iter().all(|id| [UNCHANGED, *real, *effective, *saved].contains(id)) {
        return error(EPERM);
    }
    for (own, id) in [real, effective, saved].into_iter().zip(new).filter(|it| it.1 != UNCHANGED) {
        *own = id;
    }
    Ok(0)
}

fn set_one(call: &mut Call<'_>, kind: Kind) -> Outcome {
    match call.int(0) as u32 {
        UNCHANGED => error(EINVAL),
        id if call.libc.is_root() => set(call, kind, [id; 3]),
        id => set(call, kind, [UNCHANGED, id, UNCHANGED]),
    }
}

fn set_two(call: &mut Call<'_>, kind: Kind) -> Outcome {
    let ([real, effective], old) = (call.arguments().map(|it| it as u32), *identifiers(call, kind));
    let saves = real != UNCHANGED || ![UNCHANGED, old.real].contains(&effective);
    let effective = if effective == UNCHANGED { old.effective } else { effective };
    set(call, kind, [real, effective, if saves { effective } else { UNCHANGED }])
}

fn set_groups(call: &mut Call<'_>, groups: Vec<i32>) -> Outcome {
    if !call.libc.needs_root() {
        return error(EPERM);
    }
    call.libc.task.credentials.further_groups = groups;
    Ok(0)
}

fn capget(call: &mut Call<'_>) -> Outcome {
    let [header, sets] = call.arguments();
    match call.load(header, 4)? {
        CAPABILITY_VERSION if sets == 0 => {}
        CAPABILITY_VERSION if !call.libc.task.credentials.has_set_capabilities => {
            let [low, high] = if call.libc.needs_root() { [-1, 0x1ff] } else { [0, 0] };
            call.store_ints(sets, &[low, low, 0, high, high, 0])?;
        }
        0 if sets == 0 => call.store(header, 4, CAPABILITY_VERSION)?,
        _ => return unsupported("this use of capabilities"),
    }
    Ok(0)
}

fn by_id(id: u32) -> Option<&'static Account> {
    ACCOUNTS.iter().find(|it| it.id == id)
}

fn by_name(call: &mut Call<'_>, kind: Kind) -> Outcome<Option<&'static Account>> {
    let name = call.string_argument(0)?;
    Ok(ACCOUNTS.iter().find(|it| name == [it.user, it.group][kind as usize]))
}

/// Fills a `struct passwd` or `struct group`, whose strings and empty list of members go to `buffer`.
fn store_entry(
    call: &mut Call<'_>,
    kind: Kind,
    account: &Account,
    entry: Address,
    buffer: Address,
) -> Outcome {
    let (members, id) = (buffer.next_multiple_of(8), u64::from(account.id));
    call.store(members, 8, 0)?;
    let mut next = members + 8;
    let mut add = |text: &[u8]| {
        let start = next;
        next += text.len() as u64 + 1;
        call.write_string(start, text).map(|()| start)
    };
    let words = match kind {
        User => vec![
            add(account.user)?,
            add(b"x")?,
            id | id << 32,
            add(account.user)?,
            add(account.home)?,
            add(b"/bin/sh")?,
        ],
        Group => vec![add(account.group)?, add(b"x")?, id, members],
    };
    Ok(call.store_words(entry, &words).map(|()| entry)?)
}

fn static_entry(call: &mut Call<'_>, kind: Kind, account: Option<&Account>) -> Outcome {
    let Some(account) = account else { return Ok(0) };
    let entry = call.static_object(
        ["the entry of a user", "the entry of a group"][kind as usize],
        ENTRY_SIZE,
    )?;
    let buffer = call.create("a string of the library", STRINGS_SIZE)?;
    store_entry(call, kind, account, entry, buffer)
}

fn reentrant_entry(call: &mut Call<'_>, kind: Kind, account: Option<&Account>) -> Outcome {
    let [_, entry, buffer, size, result] = call.arguments();
    let found = account
        .filter(|_| size >= STRINGS_SIZE)
        .map_or(Ok(0), |it| store_entry(call, kind, it, entry, buffer))?;
    call.store(result, 8, found)?;
    Ok(if size < STRINGS_SIZE { libc::ERANGE as u64 } else { 0 })
}

fn next_entry(call: &mut Call<'_>, kind: Kind) -> Outcome {
    let listed = &mut call.libc.task.credentials.listed[kind as usize];
    let account = ACCOUNTS.get(*listed);
    *listed += 1;
    static_entry(call, kind, account)
}

fn rewind(call: &mut Call<'_>, kind: Kind) -> Outcome {
    call.libc.task.credentials.listed[kind as usize] = 0;
    Ok(0)
}
