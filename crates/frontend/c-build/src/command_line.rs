// SPDX-License-Identifier: Apache-2.0
//! Finds the compiler and its options in the words of a command: skips launchers, expands response
//! files, and respells long options.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use plain_text::{from_os, one_line, to_path};

use crate::database::REGENERATE;
use crate::read;

/// Programs that run the rest of their command line, and have no options.
const LAUNCHERS: [&str; 4] = ["ccache", "sccache", "distcc", "icecc"];

/// The most response files of one command, as in gcc. It ends a cycle.
const MAX_RESPONSE_FILES: usize = 2000;

/// The long options with a value, which follows `=` or is the next word, and their short spellings.
const LONG_WITH_VALUE: [(&str, &str); 11] = [
    ("--include", "-include"),
    ("--imacros", "-imacros"),
    ("--include-directory", "-I"),
    ("--include-directory-after", "-idirafter"),
    ("--define-macro", "-D"),
    ("--undefine-macro", "-U"),
    ("--library-directory", "-L"),
    ("--language", "-x"),
    ("--output", "-o"),
    ("--prefix", "-B"),
    ("--for-linker", "-Xlinker"),
];

/// The other long options and their short spellings, to which a value is attached.
const LONG: [(&str, &str); 18] = [
    ("--all-warnings", "-Wall"),
    ("--ansi", "-ansi"),
    ("--assemble", "-S"),
    ("--compile", "-c"),
    ("--debug", "-g"),
    ("--extra-warnings", "-Wextra"),
    ("--no-standard-includes", "-nostdinc"),
    ("--no-standard-libraries", "-nostdlib"),
    ("--no-warnings", "-w"),
    ("--optimize", "-O"),
    ("--pedantic", "-pedantic"),
    ("--pedantic-errors", "-pedantic-errors"),
    ("--pipe", "-pipe"),
    ("--shared", "-shared"),
    ("--static", "-static"),
    ("--trigraphs", "-trigraphs"),
    ("--write-dependencies", "-MD"),
    ("--write-user-dependencies", "-MMD"),
];

/// One call of a compiler. All texts are [lossless](plain_text).
pub(crate) struct Invocation {
    /// The name or the path of the compiler.
    pub(crate) executable: String,
    pub(crate) arguments: Vec<String>,
    /// The working directory of the compiler.
    pub(crate) directory: PathBuf,
}

/// The variables that launchers set. They are never passed on to a compiler.
type Variables = BTreeMap<String, String>;

impl Invocation {
    /// The call that the `words` of a command make in `directory`. The options that are `ignored`
    /// keep their spellings.
    pub(crate) fn of(
        mut words: Vec<String>,
        directory: &Path,
        ignored: &[String],
    ) -> Result<Self, String> {
        let (mut directory, mut variables) = (directory.to_owned(), Variables::new());
        words.reverse();
        let executable = skip_launchers(&mut words, &mut directory, &mut variables)?;
        let mut arguments = respelled(expanded(words, &directory)?, ignored);
        for (name, option) in [("CPATH", "-I"), ("C_INCLUDE_PATH", "-isystem")] {
            let list = variables.get(name).filter(|list| !list.is_empty());
            for folder in list.into_iter().flat_map(|list| list.split(':')) {
                let folder = if folder.is_empty() { "." } else { folder };
                arguments.extend([option, folder].map(String::from));
            }
        }
        // Clang edits its options by it. As a word that starts with a dash, it is refused.
        if let Some(edits) = variables.get("CCC_OVERRIDE_OPTIONS").filter(|it| !it.is_empty()) {
            arguments.push(format!("--env=CCC_OVERRIDE_OPTIONS={edits}"));
        }
        let in_folder = |folder: &str| directory.join(to_path(folder)).join(to_path(&executable));
        let found = match executable.contains('/') {
            true => Some(in_folder("")),
            false => (variables.get("PATH").into_iter())
                .flat_map(|list| list.split(':').map(in_folder))
                .find(|path| path.is_file()),
        };
        Ok(Self { executable: found.map_or(executable, from_os), arguments, directory })
    }
}

pub(crate) fn malformed() -> String {
    format!("the command is missing or malformed; {REGENERATE}")
}

/// Takes the launchers and the compiler from `rest`, whose last element is the next word. Returns
/// the compiler.
fn skip_launchers(
    rest: &mut Vec<String>,
    directory: &mut PathBuf,
    variables: &mut Variables,
) -> Result<String, String> {
    loop {
        let word = rest.pop().ok_or_else(malformed)?;
        let is_named = |name: &str| Path::new(&word).ends_with(name);
        if is_named("cmake") && rest.ends_with(&["env".into(), "-E".into()]) {
            rest.truncate(rest.len() - 2);
        } else if let Some((name, value)) = word.split_once('=').filter(|it| !it.0.contains('/')) {
            variables.insert(name.into(), value.into());
        } else if !is_named("env") && !LAUNCHERS.into_iter().any(is_named) {
            return Ok(word);
        }
        while let Some(option) = rest.pop_if(|next| next.starts_with('-')) {
            let (name, attached) = match option.starts_with("--") {
                true => option.split_once('=').unwrap_or((&option, "")),
                false => option.split_at_checked(2).unwrap_or((&option, "")),
            };
            let mut value = || match attached {
                "" => rest.pop().ok_or_else(malformed),
                _ => Ok(attached.to_owned()),
            };
            match name {
                "-u" | "--unset" => _ = variables.remove(&value()?),
                "-C" | "--chdir" => directory.push(to_path(value()?)),
                "-S" | "--split-string" => {
                    let words = shlex::split(&value()?).ok_or_else(malformed)?;
                    rest.extend(words.into_iter().rev());
                }
                "--modify" => modify(variables, &value()?).ok_or_else(malformed)?,
                "-" | "-i" | "--ignore-environment" | "-v" | "--debug" | "--" => {
                    if !matches!(name, "-v" | "--debug" | "--") {
                        variables.clear();
                    }
                    // Short options may share their dash.
                    rest.extend((!attached.is_empty()).then(|| format!("-{attached}")));
                }
                _ => {
                    return Err(format!(
                        "the option {} of its launcher is not supported; remove it from the command",
                        one_line(&option)
                    ));
                }
            }
        }
    }
}

/// Applies the operand `NAME=OPERATION:VALUE` of `cmake -E env --modify`.
fn modify(variables: &mut Variables, operand: &str) -> Option<()> {
    let (name, change) = operand.split_once('=')?;
    let (operation, value) = change.split_once(':')?;
    let old = variables.remove(name).unwrap_or_default();
    let separator = if operation.starts_with("path_list") && !old.is_empty() { ":" } else { "" };
    let new = match operation.rsplit('_').next()? {
        "set" => value.to_owned(),
        "append" => [&old, separator, value].concat(),
        "prepend" => [value, separator, &old].concat(),
        _ => return Some(()),
    };
    variables.insert(name.into(), new);
    Some(())
}

/// The words of `rest`, from the last to the first, with each `@FILE` replaced by those of the file.
fn expanded(mut rest: Vec<String>, directory: &Path) -> Result<Vec<String>, String> {
    let (mut words, mut files) = (Vec::new(), 0);
    while let Some(word) = rest.pop() {
        let Some(file) = word.strip_prefix('@') else {
            words.push(word);
            continue;
        };
        files += 1;
        if files > MAX_RESPONSE_FILES {
            return Err(format!(
                "the command has more than {MAX_RESPONSE_FILES} response files; does {} include \
                 itself?",
                one_line(file)
            ));
        }
        let text = read(&directory.join(to_path(file)))?.replace("\r\n", "\n");
        rest.extend(response_words(&text).into_iter().rev());
    }
    Ok(words)
}

/// The words of a response file. Unlike a shell, gcc and clang know no comments there, and a
/// backslash escapes any character, also within quotes.
fn response_words(text: &str) -> Vec<String> {
    let (mut words, mut word, mut quote) = (Vec::new(), None::<String>, None);
    let mut characters = text.chars();
    while let Some(character) = characters.next() {
        match (character, quote) {
            ('\\', _) => {
                if let Some(escaped) = characters.next().filter(|&it| it != '\n') {
                    word.get_or_insert_default().push(escaped);
                }
            }
            (_, Some(open)) if character == open => quote = None,
            ('"' | '\'', None) => (quote, word) = (Some(character), Some(word.unwrap_or_default())),
            (_, None) if character.is_ascii_whitespace() => words.extend(word.take()),
            _ => word.get_or_insert_default().push(character),
        }
    }
    words.extend(word);
    words
}

/// The `words` with the short spellings of all options but the `kept` ones.
fn respelled(words: Vec<String>, kept: &[String]) -> Vec<String> {
    let (mut result, mut words) = (Vec::<String>::new(), words.into_iter());
    while let Some(word) = words.next() {
        let (name, value) = word.split_once('=').unzip();
        let name = name.unwrap_or(&word);
        let short = |table: &[(&str, &'static str)]| Some(table.iter().find(|it| it.0 == name)?.1);
        let is_passed_on = result.last().is_some_and(|it| it == "-Xlinker" || it == "-Xassembler");
        if is_passed_on || kept.contains(&word) {
            result.push(word);
        } else if let Some(short) = short(&LONG_WITH_VALUE) {
            result.extend([short].into_iter().chain(value).map(String::from));
        } else if let Some(short) = short(&LONG) {
            result.push([short, value.unwrap_or_default()].concat());
        } else if word == "--specs" || word == "-specs" {
            result.push(format!("{word}={}", words.next().unwrap_or_default()));
        } else {
            result.push(word);
        }
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn response_files_are_split_as_by_compilers() {
        let words = response_words("-DA=\"\\1 2\" # '-DB=\\'c\\''\n'' \\\n-DC=\\ x");
        assert_eq!(words, ["-DA=1 2", "#", "-DB='c'", "", "-DC= x"]);
    }

    fn call(command: &str, directory: &Path) -> Result<String, String> {
        let call = Invocation::of(shlex::split(command).unwrap(), directory, &[])?;
        Ok([vec![call.executable], call.arguments].concat().join(" "))
    }

    #[test]
    fn launchers_are_skipped() {
        for launcher in [
            "env",
            "/usr/bin/env -iv -u A --unset=B -- C=1 D=a/b ccache",
            "A=1 env CPATH=x env -uCPATH",
            "cmake -E env --unset=A B=1 --modify B=path_list_append:x --",
            "env -S 'A=1 sccache'",
        ] {
            assert_eq!(call(&format!("{launcher} cc -c a.c"), "/".as_ref()).unwrap(), "cc -c a.c");
        }
        let searching = "env -C b CPATH=x: C_INCLUDE_PATH=y ./cc";
        assert_eq!(call(searching, "/a".as_ref()).unwrap(), "/a/b/./cc -I x -I . -isystem y");
        assert!(call("env --other cc", "/".as_ref()).unwrap_err().contains("--other"));
    }

    #[test]
    fn long_options_are_respelled() {
        let command =
            "cc --include=a.h --define-macro A=1 --optimize=2 --specs s -Xlinker --static";
        let short = "cc -include a.h -D A=1 -O2 --specs=s -Xlinker --static";
        assert_eq!(call(command, "/".as_ref()).unwrap(), short);
    }

    #[test]
    fn response_files_nest_but_do_not_cycle() {
        let folder = tempfile::tempdir().unwrap();
        for (name, text) in [("a", "\u{feff}-DA\r\n@b -DC\r\n"), ("b", "'-DB'"), ("c", "@c @c")] {
            std::fs::write(folder.path().join(name), text).unwrap();
        }
        assert_eq!(call("cc @a @b", folder.path()).unwrap(), "cc -DA -DB -DC -DB");
        assert!(call("cc @c", folder.path()).unwrap_err().contains("include itself"));
    }
}
