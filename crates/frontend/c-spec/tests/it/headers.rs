// SPDX-License-Identifier: Apache-2.0
//! The prototypes and attributes in glibc's headers, read from the tokens that gcc's preprocessor
//! yields. The headers are regular enough that no parser is needed.

use std::collections::BTreeMap;
use std::process::Command;
use std::sync::LazyLock;

/// The headers of POSIX.1-2024 that declare functions, apart from <devctl.h> and <ndbm.h>, which
/// glibc lacks.
pub(crate) const POSIX: &str = "aio arpa/inet assert complex ctype dirent dlfcn endian errno fcntl
    fenv fmtmsg fnmatch ftw glob grp iconv inttypes langinfo libgen libintl locale math monetary
    mqueue net/if netdb netinet/in nl_types poll pthread pwd regex sched search semaphore setjmp
    signal spawn stdatomic stdio stdlib string strings sys/ipc sys/mman sys/msg sys/resource
    sys/select sys/sem sys/shm sys/socket sys/stat sys/statvfs sys/time sys/times sys/uio sys/utsname
    sys/wait syslog termios threads time uchar unistd utmpx wchar wctype wordexp";

const EXTENSIONS: &str = "alloca err error execinfo fts getopt gnu/libc-version ifaddrs malloc
    mntent pty shadow stdio_ext sys/auxv sys/epoll sys/eventfd sys/fanotify sys/file sys/fsuid
    sys/inotify sys/ioctl sys/klog sys/mount sys/personality sys/prctl sys/ptrace sys/random
    sys/reboot sys/sendfile sys/signalfd sys/statfs sys/swap sys/sysinfo sys/sysmacros sys/timeb
    sys/timerfd sys/timex sys/xattr ttyent ucontext ulimit utime utmp";

/// The headers of the other libraries that have entries.
pub(crate) const INSTALLED: &str = "zlib curses";

/// The directives that include some headers, given without `.h`.
pub(crate) fn includes(headers: &str) -> String {
    headers.split_whitespace().map(|header| format!("#include <{header}.h>\n")).collect()
}

/// The directives that include every header. `basename` remains the function of <string.h>.
pub(crate) fn all_includes() -> String {
    let [posix, extensions, installed] = [POSIX, EXTENSIONS, INSTALLED].map(includes);
    format!("#include <string.h>\n{posix}#undef basename\n{extensions}{installed}")
}

/// The functions of all headers, with the extensions and the fortified variants.
pub(crate) static PROTOTYPES: LazyLock<BTreeMap<String, Prototype>> =
    LazyLock::new(|| prototypes(&all_includes(), &["-D_GNU_SOURCE", "-D_FORTIFY_SOURCE=2", "-O1"]));

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Kind {
    /// A number, a structure, a union or `void`.
    Value,
    Pointer,
    PointerToConst,
    Function,
    VaList,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Type {
    /// The type in C, with arrays adjusted to pointers.
    pub(crate) text: String,
    pub(crate) kind: Kind,
}

impl Type {
    pub(crate) fn is_data_pointer(&self) -> bool {
        matches!(self.kind, Kind::Pointer | Kind::PointerToConst)
    }

    /// The tag of the structure that this type points to.
    pub(crate) fn tag(&self) -> Option<&str> {
        self.text.strip_prefix("struct ")?.strip_suffix(" *").filter(|tag| !tag.contains('*'))
    }
}

#[derive(Debug)]
pub(crate) struct Attribute {
    /// The name without underscores at its ends.
    pub(crate) name: String,
    pub(crate) arguments: Vec<String>,
}

#[derive(Debug)]
pub(crate) struct Prototype {
    pub(crate) result: Type,
    pub(crate) parameters: Vec<Type>,
    pub(crate) is_variadic: bool,
    pub(crate) attributes: Vec<Attribute>,
}

/// The functions that a text declares, by name.
pub(crate) fn prototypes(text: &str, flags: &[&str]) -> BTreeMap<String, Prototype> {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("headers.c");
    std::fs::write(&file, text).unwrap();
    let output = Command::new("gcc").args(["-E", "-P"]).args(flags).arg(file).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8(output.stdout).unwrap();
    let tokens = c_syntax::tokenize(&text).into_iter().map(|token| token.text);
    let tokens: Vec<&str> = tokens.filter(|token| !token.starts_with('#')).collect();
    let mut reader = Reader::default();
    for declaration in split(&tokens, ";") {
        reader.declare(declaration);
    }
    reader.functions
}

/// The position of the bracket that closes the one at `open`.
fn closing(tokens: &[&str], open: usize) -> usize {
    let mut depth = 0;
    for (position, &token) in tokens.iter().enumerate().skip(open) {
        match token {
            "(" | "[" | "{" => depth += 1,
            ")" | "]" | "}" => depth -= 1,
            _ => {}
        }
        if depth == 0 {
            return position;
        }
    }
    panic!("the brackets of a header are balanced");
}

/// Splits at a separator outside brackets. Definitions of functions are dropped.
fn split<'a, 't>(tokens: &'a [&'t str], separator: &str) -> Vec<&'a [&'t str]> {
    let (mut parts, mut start, mut next) = (Vec::new(), 0, 0);
    while let Some(&token) = tokens.get(next) {
        if token == separator {
            parts.push(&tokens[start..next]);
            start = next + 1;
        } else if matches!(token, "(" | "[" | "{") {
            let is_body = token == "{" && tokens[next - 1] == ")";
            next = closing(tokens, next);
            if is_body {
                start = next + 1;
            }
        }
        next += 1;
    }
    if start < tokens.len() {
        parts.push(&tokens[start..]);
    }
    parts
}

/// Separates the attributes of a declaration from the tokens that make up its type and name.
fn without_attributes<'t>(tokens: &[&'t str]) -> (Vec<&'t str>, Vec<Attribute>) {
    let (mut rest, mut attributes, mut next) = (Vec::new(), Vec::new(), 0);
    while let Some(&token) = tokens.get(next) {
        match token {
            "__attribute__" => {
                let end = closing(tokens, next + 1);
                attributes
                    .extend(split(&tokens[next + 3..end - 1], ",").into_iter().map(attribute));
                next = end;
            }
            "__asm__" => next = closing(tokens, next + 1),
            "{" => next = closing(tokens, next),
            "extern" | "__extension__" | "__restrict" | "restrict" => {}
            _ => rest.push(token),
        }
        next += 1;
    }
    (rest, attributes)
}

fn attribute(tokens: &[&str]) -> Attribute {
    let words = tokens.iter().filter(|token| !matches!(**token, "(" | ")" | ","));
    let mut words = words.map(|word| word.trim_matches('_').to_owned());
    Attribute { name: words.next().unwrap_or_default(), arguments: words.collect() }
}

#[derive(Default)]
struct Reader {
    typedefs: BTreeMap<String, Kind>,
    functions: BTreeMap<String, Prototype>,
}

impl Reader {
    fn declare(&mut self, declaration: &[&str]) {
        let (tokens, attributes) = without_attributes(declaration);
        let open = tokens.iter().position(|&token| token == "(");
        if let ["typedef", tokens @ ..] = &tokens[..] {
            self.define_type(tokens);
        } else if let Some(open) = open.filter(|&open| open > 1 && tokens[open + 1] != "*") {
            let mut parameters = split(&tokens[open + 1..closing(&tokens, open)], ",");
            let is_variadic = parameters.last().is_some_and(|last| *last == ["..."]);
            parameters.retain(|parameter| !matches!(parameter, ["..." | "void"]));
            let prototype = Prototype {
                result: self.type_of(&tokens[..open - 1]),
                parameters: parameters.iter().map(|tokens| self.parameter(tokens)).collect(),
                is_variadic,
                attributes: Vec::new(),
            };
            let known = self.functions.entry(tokens[open - 1].to_owned()).or_insert(prototype);
            known.attributes.extend(attributes);
        }
    }

    fn define_type(&mut self, tokens: &[&str]) {
        let (name, kind) = match tokens.iter().position(|token| matches!(*token, "(" | "[")) {
            Some(open) if tokens[open] == "[" => (tokens[open - 1], Kind::Pointer),
            Some(open) if tokens[open + 1] == "*" => (tokens[open + 2], Kind::Function),
            Some(open) => (tokens[open - 1], Kind::Function),
            None => {
                let (name, ty) = tokens.split_last().expect("a typedef has a name");
                (*name, self.type_of(ty).kind)
            }
        };
        self.typedefs.insert(name.to_owned(), kind);
    }

    fn parameter(&self, tokens: &[&str]) -> Type {
        let bracket = tokens.iter().position(|&token| token == "[");
        let mut tokens = tokens[..bracket.unwrap_or(tokens.len())].to_vec();
        if tokens.contains(&"(") {
            return Type { text: "void *".to_owned(), kind: Kind::Function };
        }
        // Drop the name of the parameter, if it has one.
        if let [.., before, last] = tokens[..] {
            let is_type = self.typedefs.contains_key(last) && before == "const";
            let is_keyword =
                matches!(last, "*" | "char" | "short" | "int" | "long" | "unsigned" | "double");
            if !is_keyword && !matches!(before, "struct" | "enum" | "union") && !is_type {
                tokens.pop();
            }
        }
        if bracket.is_some() {
            tokens.push("*");
        }
        self.type_of(&tokens)
    }

    fn type_of(&self, tokens: &[&str]) -> Type {
        let kind = match tokens {
            // These are transparent unions of the pointers to all kinds of addresses.
            ["__SOCKADDR_ARG"] => return self.type_of(&["struct", "sockaddr", "*"]),
            ["__CONST_SOCKADDR_ARG"] => return self.type_of(&["const", "struct", "sockaddr", "*"]),
            ["__builtin_va_list"] => Kind::VaList,
            [pointee @ .., "*"] => {
                let last_level = pointee.rsplit(|&token| token == "*").next().unwrap_or_default();
                if last_level.contains(&"const") { Kind::PointerToConst } else { Kind::Pointer }
            }
            [.., name] => self.typedefs.get(*name).copied().unwrap_or(Kind::Value),
            [] => Kind::Value,
        };
        Type { text: tokens.join(" "), kind }
    }
}
