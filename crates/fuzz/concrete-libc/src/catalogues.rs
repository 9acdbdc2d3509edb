// SPDX-License-Identifier: Apache-2.0
//! `<libintl.h>`. In the locale "C" no message is translated, but the library keeps its settings.

use cfa_vm::Address;

use crate::call::{Call, Outcome};
use crate::library::{Definition, function};

const DEFAULT_DOMAIN: &[u8] = b"messages";
const DEFAULT_FOLDER: &[u8] = b"/usr/share/locale";

pub(crate) const FUNCTIONS: &[Definition] = &[
    function("gettext", |call| Ok(call.argument(0))),
    function("dgettext dcgettext", |call| Ok(call.argument(1))),
    function("ngettext", |call| Ok(call.argument(usize::from(call.argument(2) != 1)))),
    function("dngettext dcngettext", |call| {
        Ok(call.argument(1 + usize::from(call.argument(3) != 1)))
    }),
    function("textdomain", |call| {
        let name = optional_string(call, 0)?;
        let name = name.as_deref().map(|name| if name.is_empty() { DEFAULT_DOMAIN } else { name });
        update(call, Setting::Domain, name)
    }),
    function("bindtextdomain", |call| bind(call, Setting::Folder)),
    function("bind_textdomain_codeset", |call| bind(call, Setting::Encoding)),
];

/// Something that the program can set.
#[derive(Clone, PartialEq, Eq)]
enum Setting {
    /// The current domain.
    Domain,
    /// The folder of a domain's catalogues.
    Folder(Vec<u8>),
    /// The encoding of a domain's messages.
    Encoding(Vec<u8>),
}

/// Each setting that has been used, with the library's copy of its value.
#[derive(Clone, Default)]
pub(crate) struct Catalogues(Vec<(Setting, Address)>);

fn optional_string(call: &mut Call<'_>, position: usize) -> Outcome<Option<Vec<u8>>> {
    if call.argument(position) == 0 { Ok(None) } else { Ok(Some(call.string_argument(position)?)) }
}

/// Changes or reads a setting of the domain in the first argument.
fn bind(call: &mut Call<'_>, setting_of: fn(Vec<u8>) -> Setting) -> Outcome {
    let Some(domain) = optional_string(call, 0)?.filter(|name| !name.is_empty()) else {
        return Ok(0);
    };
    let value = optional_string(call, 1)?;
    update(call, setting_of(domain), value.as_deref())
}

/// Gives a setting a copy of `value`, if there is one. Returns the setting's string, or null.
fn update(call: &mut Call<'_>, setting: Setting, value: Option<&[u8]>) -> Outcome {
    if let Some(&(_, known)) = call.libc.catalogues.0.iter().find(|(own, _)| *own == setting)
        && (value.is_none() || value == Some(call.string(known)?))
    {
        return Ok(known);
    }
    let copy = call.constant_string(match (value, &setting) {
        (Some(value), _) => value,
        (None, Setting::Domain) => DEFAULT_DOMAIN,
        (None, Setting::Folder(_)) => DEFAULT_FOLDER,
        (None, Setting::Encoding(_)) => return Ok(0),
    })?;
    call.libc.catalogues.0.retain(|(own, _)| *own != setting);
    call.libc.catalogues.0.push((setting, copy));
    Ok(copy)
}
