// SPDX-License-Identifier: Apache-2.0
//! Links the libraries of a program behind the shim.
//!
//! The user's compiler does that, so `-l` and `-L` mean what they mean in a build, also for linker
//! scripts and archives. The shim comes first in the search for symbols, like a preloaded library.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::OnceLock;
use std::{fs, io};

use crate::Error;
use crate::helper::Helper;
use crate::protocol::{Export, FIRST_HOOK, HELPER_START, Setup};

const SHIM: &str = include_str!("shim.c");
const SHIM_FLAGS: &str =
    "-shared -fPIC -w -fno-builtin -Wl,-Bsymbolic,--no-as-needed,-z,noexecstack";

/// What is linked, and how.
#[derive(Clone, Debug)]
pub struct Linking {
    /// The executable of the C compiler.
    pub compiler: String,
    /// The values of `-l`. The C library is always linked.
    pub names: Vec<String>,
    /// The values of `-L`, as absolute paths.
    pub folders: Vec<PathBuf>,
    /// The symbols that the program wants of the libraries.
    pub symbols: Vec<String>,
    /// Lists the functions of the C library whose calls by other libraries go to the parent.
    pub hooks: fn() -> Vec<String>,
}

impl Linking {
    /// The options of the compiler that link the libraries, and let the result find them.
    pub fn flags(&self) -> Vec<String> {
        let mut flags = Vec::new();
        for folder in self.folders.iter().map(|folder| folder.display()) {
            // Unlike `-Wl`, `-Xlinker` passes exactly one argument, whatever the folder is named.
            flags.extend([format!("-L{folder}"), "-Xlinker".into(), format!("-rpath={folder}")]);
        }
        flags.extend((!self.folders.is_empty()).then(|| "-Wl,--disable-new-dtags".into()));
        flags.extend(self.names.iter().map(|name| format!("-l{name}")));
        flags
    }

    /// The contents of the shim's shared object.
    fn link(&self) -> io::Result<Vec<u8>> {
        if let Some(name) = self.names.iter().find(|it| !is_plain_name(it.trim_start_matches(':')))
        {
            return Err(io::Error::other(format!("'{name}' is not the name of a library")));
        }
        let mut text = format!("#define HELPER_START {HELPER_START}ul\n{SHIM}");
        for (address, name) in (FIRST_HOOK..).zip((self.hooks)()) {
            text += &format!("HOOK({name}, {address})\n");
        }
        let folder = tempfile::tempdir()?;
        let (source, object) = (folder.path().join("shim.c"), folder.path().join("shim.so"));
        fs::write(&source, text)?;
        let mut command = Command::new(&self.compiler);
        command.env("LC_ALL", "C").stdin(Stdio::null());
        command.args(SHIM_FLAGS.split(' ')).arg(source).arg("-o").arg(&object);
        // An archive gives only the members that are asked for.
        let symbols = self.symbols.iter().filter(|symbol| is_plain_name(symbol));
        command.args(symbols.flat_map(|symbol| ["-u", symbol]));
        let output = subprocess::output(command.args(self.flags()).arg("-lm"))?;
        if !output.status.success() {
            let messages = String::from_utf8_lossy(&output.stderr);
            return Err(io::Error::other(messages.lines().next().unwrap_or("no message")));
        }
        fs::read(object)
    }
}

/// Whether the compiler takes the name of a symbol or library for nothing else. The analysed program
/// chooses these names, and the compiler is not confined.
fn is_plain_name(name: &str) -> bool {
    name.starts_with(|first: char| first.is_alphanumeric() || first == '_')
        && name.chars().all(|it| it.is_alphanumeric() || "_.$+-".contains(it))
}

/// The libraries of a program. They are linked when they are first needed.
#[derive(Debug)]
pub struct Libraries {
    linking: Linking,
    shim: OnceLock<Result<Vec<u8>, String>>,
}

impl Libraries {
    /// Libraries that have not been linked yet.
    pub fn new(linking: Linking) -> Self {
        Self { linking, shim: OnceLock::new() }
    }

    /// What is linked, and how.
    pub fn linking(&self) -> &Linking {
        &self.linking
    }

    /// The definitions of the [wanted symbols](Linking::symbols) that have one.
    ///
    /// # Errors
    /// The reason why the libraries cannot be run.
    pub fn exports(&self) -> Result<BTreeMap<String, Export>, String> {
        if self.linking.symbols.is_empty() && self.linking.names.is_empty() {
            return Ok(BTreeMap::new());
        }
        let pairs = self.linking.symbols.iter().zip(self.start()?.1);
        Ok(pairs.filter_map(|(symbol, export)| Some((symbol.clone(), export?))).collect())
    }

    /// Starts a helper, and waits until it has loaded the libraries.
    pub(crate) fn start(&self) -> Result<(Helper, Vec<Option<Export>>), String> {
        if !cfg!(target_arch = "x86_64") {
            return Err("this machine does not run code for x86-64".into());
        }
        let link = || self.linking.link().map_err(|error| format!("linking fails: {error}"));
        let shim = self.shim.get_or_init(link).clone()?;
        let Linking { folders, symbols, hooks, .. } = self.linking.clone();
        let mut helper = Helper::spawn().map_err(|error| format!("no process starts: {error}"))?;
        match helper.load(&Setup { shim, folders, hooks: hooks(), symbols }) {
            Ok(exports) => Ok((helper, exports)),
            Err(Error::Unavailable(reason)) => Err(reason),
            Err(error) => Err(format!("the constructor of a library {error}")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_from_the_program_are_no_options_of_the_linker() {
        assert!(["_start", "stdc++", "glib-2.0"].into_iter().all(is_plain_name));
        assert!(!["", "-a", "@a", "a b", "a,b"].into_iter().any(is_plain_name));
        let linking = Linking {
            compiler: "cc".into(),
            names: Vec::new(),
            folders: vec!["/one,two".into()],
            symbols: Vec::new(),
            hooks: Vec::new,
        };
        assert_eq!(linking.flags()[..3], ["-L/one,two", "-Xlinker", "-rpath=/one,two"]);
    }
}
