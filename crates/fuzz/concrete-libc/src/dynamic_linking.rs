// SPDX-License-Identifier: Apache-2.0
//! `<dlfcn.h>`. No code is loaded: the sources of a module are among those of the program, so they
//! are linked already. A run ends at any other library except glibc.
//!
//! The program is taken to export its symbols, as with `-rdynamic`.

use std::rc::Rc;

use cfa_vm::{Address, Contents, Kind};

use crate::call::{Call, Outcome, unsupported};
use crate::descriptors::WORKING_DIRECTORY;
use crate::file_system::{Links, NodeKind};
use crate::host;
use crate::library::{Definition, function};

/// `RTLD_DEFAULT` and `RTLD_NEXT`.
const DEFAULT: Address = 0;
const NEXT: Address = u64::MAX;
/// The libraries that glibc consists of.
const PARTS_OF_GLIBC: [&str; 6] =
    ["libc.so.6", "libm.so.6", "libdl.so.2", "libpthread.so.0", "librt.so.1", "libutil.so.1"];
/// The work of a lookup, in instructions.
const WORK: u64 = 500;

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("dlopen", open),
    function("dlsym", look_up),
    function("dlclose", |call| {
        call.libc.linker.error = None;
        let position = library_argument(call)?;
        call.libc.linker.libraries[position].references -= 1;
        Ok(0)
    }),
    function("dlerror", |call| match call.libc.linker.error.take() {
        Some(message) => Ok(call.create_string("the result of `dlerror`", &message)?),
        None => Ok(0),
    }),
];

/// What a handle stands for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    /// The program, and then all that it is linked with.
    Program,
    /// All that the program is linked with.
    Dependencies,
    Glibc,
    /// The module that has the name of the source file with this index.
    Source(u32),
    /// A shared object of the project, whose source files are unknown.
    Built,
}

#[derive(Clone)]
struct Library {
    handle: Address,
    name: Vec<u8>,
    origin: Origin,
    references: u32,
}

/// The state of the dynamic linker.
#[derive(Clone, Default)]
pub(crate) struct Linker {
    libraries: Vec<Library>,
    /// The symbols of glibc that have been looked up, with the objects that stand for them.
    symbols: Vec<(Address, Rc<str>)>,
    /// The next result of `dlerror`.
    error: Option<Vec<u8>>,
}

impl Linker {
    /// The function of glibc that a result of `dlsym` stands for.
    pub(crate) fn symbol_at(&self, pointer: Address) -> Option<Rc<str>> {
        self.symbols.iter().find(|it| it.0 == pointer).map(|it| Rc::clone(&it.1))
    }
}

/// Returns null, and leaves a message about a `file` for `dlerror`.
fn fail(call: &mut Call<'_>, file: &[u8], message: &str) -> Outcome {
    call.libc.linker.error = Some([file, b": ", message.as_bytes()].concat());
    Ok(0)
}

fn last_component(path: &[u8]) -> &[u8] {
    path.rsplit(|&byte| byte == b'/').next().unwrap_or_default()
}

/// Whether a source file cannot belong to a module: it has `main`, or the current call. A wrapper
/// that loads a library often has the name of that, and the names of its functions.
fn is_of_host(call: &Call<'_>, file: u32) -> bool {
    let main = call.machine.code().executable().symbols.exports.get("main");
    main.is_some_and(|it| it.file == file) || call.machine.span().is_some_and(|it| it.file == file)
}

/// The source file `NAME.c` for a module `NAME.so` or `libNAME.so`.
fn source_of(call: &Call<'_>, path: &[u8]) -> Option<u32> {
    let name = last_component(path).strip_suffix(b".so")?;
    let is_named = |source: &str| {
        let stem = last_component(source.as_bytes()).strip_suffix(b".c");
        stem.is_some() && [Some(name), name.strip_prefix(b"lib")].contains(&stem)
    };
    let sources = (0..).zip(&call.machine.code().executable().symbols.sources);
    sources.filter(|(_, it)| is_named(it)).map(|(file, _)| file).find(|&it| !is_of_host(call, it))
}

/// What a name that is given to `dlopen` stands for; `None` if there is no such file.
fn origin_of(call: &mut Call<'_>, name: &[u8]) -> Outcome<Option<Origin>> {
    let is_path = name.contains(&b'/');
    let is_installed = !is_path || name.starts_with(b"/usr/lib") || name.starts_with(b"/lib");
    if name.is_empty() {
        return Ok(Some(Origin::Program));
    } else if is_installed && PARTS_OF_GLIBC.iter().any(|it| it.as_bytes() == last_component(name))
    {
        return Ok(Some(Origin::Glibc));
    } else if is_path && !name.contains(&b'$') {
        let place = call.libc.resolve_at(WORKING_DIRECTORY, name, Links::Followed).ok();
        let node = place.and_then(|place| place.node);
        let is_built = node.is_some_and(|it| call.libc.files.node(it).kind == NodeKind::File)
            && !is_installed
            && name.ends_with(b".so");
        match source_of(call, name) {
            Some(file) => return Ok(Some(Origin::Source(file))),
            None if is_built => return Ok(Some(Origin::Built)),
            None if node.is_none() => return Ok(None),
            None => {}
        }
    } else if let Some(file) = source_of(call, name).filter(|_| !name.starts_with(b"lib")) {
        return Ok(Some(Origin::Source(file)));
    }
    unsupported("'dlopen' of a library whose sources are not among those of the program")
}

fn open(call: &mut Call<'_>) -> Outcome {
    call.machine.charge(WORK);
    call.libc.linker.error = None;
    let name = if call.argument(0) == 0 { Vec::new() } else { call.string_argument(0)? };
    let mode = call.int(1);
    let known = libc::RTLD_GLOBAL | libc::RTLD_NODELETE | libc::RTLD_NOLOAD | libc::RTLD_DEEPBIND;
    if !matches!(mode & !known, 1..=3) {
        return unsupported("this mode of 'dlopen'");
    }
    let Some(origin) = origin_of(call, &name)? else {
        return fail(call, &name, "cannot open shared object file: No such file or directory");
    };
    let is_module = matches!(origin, Origin::Source(_) | Origin::Built);
    let is_same = |it: &&mut Library| {
        it.origin == origin && (matches!(origin, Origin::Source(_)) || it.name == name)
    };
    let references = 1 + u32::from(!is_module || mode & libc::RTLD_NODELETE != 0);
    match call.libc.linker.libraries.iter_mut().find(is_same) {
        // Its variables would start anew.
        Some(Library { references: 0, .. }) => unsupported("a module that is loaded again"),
        Some(library) => {
            library.references += references;
            Ok(library.handle)
        }
        None if is_module && mode & libc::RTLD_NOLOAD != 0 => Ok(0),
        None => {
            let handle = stand_in(call)?;
            call.libc.linker.libraries.push(Library { handle, name, origin, references });
            Ok(handle)
        }
    }
}

/// A new object that the program can only point to.
fn stand_in(call: &mut Call<'_>) -> Outcome {
    Ok(call.machine.memory.allocate(0, 16, Kind::LINKED, Contents::Zeroed)?)
}

/// The position of the open library in the first argument.
fn library_argument(call: &Call<'_>) -> Outcome<usize> {
    let is_meant = |it: &Library| it.handle == call.argument(0) && it.references > 0;
    let position = call.libc.linker.libraries.iter().position(is_meant);
    position.map_or_else(|| unsupported("the handle of a library that is not open"), Ok)
}

fn look_up(call: &mut Call<'_>) -> Outcome {
    call.machine.charge(WORK);
    call.libc.linker.error = None;
    let name = String::from_utf8_lossy(&call.string_argument(1)?).into_owned();
    let (origin, mut file) = match call.argument(0) {
        DEFAULT => (Origin::Program, Vec::new()),
        NEXT => (Origin::Dependencies, Vec::new()),
        _ => {
            let library = &call.libc.linker.libraries[library_argument(call)?];
            (library.origin, library.name.clone())
        }
    };
    let code = call.machine.code();
    let symbols = &code.executable().symbols;
    if let Some(export) = symbols.exports.get(&*name) {
        let is_found = match origin {
            Origin::Program => true,
            Origin::Source(file) if file == export.file => true,
            Origin::Source(_) if !is_of_host(call, export.file) => {
                return unsupported("a symbol that may or may not belong to a module");
            }
            Origin::Built => !is_of_host(call, export.file),
            Origin::Source(_) | Origin::Dependencies | Origin::Glibc => false,
        };
        match export.object {
            _ if !is_found => {}
            Some(object) => return Ok(code.address_of(object)),
            None => return unsupported("the address of this kind of symbol"),
        }
    }
    let may_be_elsewhere = match origin {
        Origin::Program | Origin::Dependencies => {
            if let Some(&Some(address)) = symbols.installed.addresses.get(&name) {
                return Ok(address);
            }
            let mut libraries = call.libc.linker.libraries.iter();
            symbols.installed.has_addresses() || libraries.any(|it| it.origin == Origin::Built)
        }
        Origin::Built => true,
        Origin::Glibc | Origin::Source(_) => false,
    };
    if origin != Origin::Built && host::is_in_glibc(&name) {
        symbol_of_glibc(call, name.into())
    } else if may_be_elsewhere {
        unsupported("a symbol that none of the program's files defines")
    } else {
        if file.is_empty() {
            file = call.libc.case.arguments.first().map_or(file, |it| it.to_vec());
        }
        fail(call, &file, &format!("undefined symbol: {name}"))
    }
}

fn symbol_of_glibc(call: &mut Call<'_>, name: Rc<str>) -> Outcome {
    // The program may compare the result with a pointer of its own.
    let code = call.machine.code();
    let executable = code.executable();
    let own = executable.functions.iter().find(|(_, function)| {
        let function = &executable.module.funcs[function.index()];
        *function.name == *name && function.body.is_none()
    });
    let known = call.libc.linker.symbols.iter().find(|it| it.1 == name).map(|it| it.0);
    let address = match known.or(own.map(|(&object, _)| code.address_of(object))) {
        Some(address) => address,
        None => stand_in(call)?,
    };
    if known.is_none() {
        call.libc.linker.symbols.push((address, name));
    }
    Ok(address)
}
