// SPDX-License-Identifier: Apache-2.0
//! The installed libraries that runs of the program call.

use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use c_build::{Compiler, LinkOptions};
use cfa_c::InstalledAddresses;
use cfa_c::link::{Declarer, Linked};
use concrete_libc::{is_decompression, may_run_installed, provides};
use confined_libs::{Libraries, Linking};
use itertools::Itertools;

use crate::options::InputOptions;

/// What the user says about the libraries, and what becomes of it.
pub struct InstalledLibraries {
    given: LinkOptions,
    /// The folder of the compilation database.
    build: Option<PathBuf>,
    resolution: OnceLock<Resolution>,
}

struct Resolution {
    libraries: Arc<Libraries>,
    addresses: InstalledAddresses,
    note: Option<String>,
}

impl InstalledLibraries {
    pub(crate) fn new(given: &InputOptions) -> Self {
        // Like a linker, it ignores a folder that does not exist.
        let folders = given.library_folders.iter().flat_map(|it| it.canonicalize()).collect();
        let folder_of = |path: &PathBuf| {
            if path.is_dir() { path.clone() } else { Path::new(".").join(path).with_file_name("") }
        };
        Self {
            given: LinkOptions { names: given.libraries.clone(), folders },
            build: given.compile_commands.as_ref().map(folder_of),
            resolution: OnceLock::new(),
        }
    }

    /// What the libraries define for a program. The first call chooses them.
    pub(crate) fn addresses(
        &self,
        linked: &Linked<'_>,
        compiler: &Compiler,
    ) -> &InstalledAddresses {
        let compiler = compiler.executable().unwrap_or("cc");
        &self.resolution.get_or_init(|| self.resolve(linked, compiler)).addresses
    }

    /// What the libraries define, once they are chosen.
    pub fn defined(&self) -> Option<&InstalledAddresses> {
        Some(&self.resolution.get()?.addresses)
    }

    /// The libraries, once they are chosen.
    pub fn chosen(&self) -> Option<&Arc<Libraries>> {
        Some(&self.resolution.get()?.libraries)
    }

    /// What the user is told about the choice.
    pub(crate) fn note(&self) -> Option<&String> {
        self.resolution.get()?.note.as_ref()
    }

    fn resolve(&self, linked: &Linked<'_>, compiler: &str) -> Resolution {
        let mut wanted = linked.undefined_symbols(|it| !provides(it) || is_decompression(it));
        let needs_more = wanted.keys().any(|symbol| is_decompression(symbol) && !provides(symbol));
        if self.given.names.is_empty() && !needs_more {
            wanted.retain(|symbol, _| !provides(symbol));
        }
        // Most runs never get to a rare function of the C library, so nothing is loaded for them yet.
        let of_glibc =
            wanted.extract_if(.., |_, it| it.is_function && it.declarer == Declarer::CLibrary);
        let callable = of_glibc.filter(|(symbol, _)| may_run_installed(symbol));
        let mut addresses =
            InstalledAddresses::from_iter(callable.map(|(symbol, _)| (symbol, None)));

        let mut options = self.given.clone();
        let declared = wanted.iter().filter(|(_, it)| it.declarer == Declarer::OtherLibrary);
        let sought =
            Vec::from_iter(declared.map(|(symbol, _)| symbol.as_str()).filter(|it| !provides(it)));
        if !sought.is_empty() {
            options.complete(&sought, compiler, self.build.as_deref());
        }
        let found = options.names[self.given.names.len()..]
            .iter()
            .map(|name| format!("-l{name}"))
            .join(" ");
        let mut note = (!found.is_empty())
            .then(|| format!("runs call installed libraries as with {found}; name others with -l"));
        if options.names.is_empty() {
            wanted.retain(|symbol, it| it.declarer != Declarer::Program && !provides(symbol));
        }
        let libraries = Libraries::new(Linking {
            compiler: compiler.into(),
            names: options.names,
            folders: options.folders,
            symbols: wanted.keys().cloned().collect(),
            hooks: concrete_libc::hooks,
        });
        let exports = libraries.exports();
        if let Err(reason) = &exports {
            note = Some(format!("no installed library is run, since {reason}"));
        }
        for (symbol, export) in exports.unwrap_or_default() {
            let reference = wanted[&symbol];
            // A function that only the program declares may share a name of glibc by chance.
            let is_glibcs = reference.declarer != Declarer::Program && may_run_installed(&symbol);
            if !export.is_glibc || is_glibcs {
                let has_address = !(export.is_glibc && reference.is_function);
                addresses.insert(symbol, has_address.then_some(export.address));
            }
        }
        Resolution { libraries: libraries.into(), addresses, note }
    }
}
