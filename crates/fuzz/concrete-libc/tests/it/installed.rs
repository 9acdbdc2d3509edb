// SPDX-License-Identifier: Apache-2.0
//! Calls of installed libraries, and their confinement. The library is `programs/toy.c`.

use std::fs;
use std::io::ErrorKind;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use cfa::Fault;
use cfa_c::InstalledAddresses;
use cfa_vm::FailureKind;
use concrete_libc::{Ending, Options, Process, RealFiles};
use confined_libs::{Libraries, Linking};
use tempfile::TempDir;
use test_case::TestCase;

use crate::{case, compile, run_natively};

const MAX_WORK: u64 = 1 << 30;

fn source(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/programs").join(name)
}

/// A temporary folder with the libraries of a program.
struct Setting {
    folder: TempDir,
    linking: Linking,
}

impl Setting {
    /// Only the C library, of which the program takes the `symbols`.
    fn of_glibc(symbols: &str) -> Self {
        let (names, folders) = Default::default();
        let symbols = symbols.split_whitespace().map(String::from).collect();
        let linking = Linking {
            compiler: "gcc".into(),
            names,
            folders,
            symbols,
            hooks: concrete_libc::hooks,
        };
        Self { folder: tempfile::tempdir().unwrap(), linking }
    }

    fn of_toy(flags: &[&str]) -> Self {
        let header = fs::read_to_string(source("toy.h")).unwrap();
        let words = header.split(|it: char| !it.is_alphanumeric() && it != '_');
        let mut setting =
            Self::of_glibc(&Vec::from_iter(words.filter(|it| it.starts_with("toy_"))).join(" "));
        let folder = setting.folder.path();
        compile(
            &[flags, &["-shared", "-fPIC"]].concat(),
            &source("toy.c"),
            &folder.join("libtoy.so"),
        );
        (setting.linking.names, setting.linking.folders) =
            (vec!["toy".into()], vec![folder.into()]);
        setting
    }

    fn load(&self, source: &Path) -> Process {
        let preprocessed = self.folder.path().join("program.i");
        compile(&["-E"], source, &preprocessed);
        let libraries = Libraries::new(self.linking.clone());
        let mut addresses = InstalledAddresses::new();
        for (symbol, export) in libraries.exports().unwrap() {
            addresses.insert(symbol, (!export.is_glibc).then_some(export.address));
        }
        let text = fs::read_to_string(preprocessed).unwrap();
        let executable = cfa_c::load_executable_with(&text, concrete_libc::provides, &addresses);
        let code = cfa_vm::Code::new(executable.unwrap().into(), &|_, _| false);
        let options = Options { libraries: Some(libraries.into()), ..Options::default() };
        Process::new(code.into(), options).unwrap()
    }

    /// A program that calls `toy_count`, and then executes the statement that its input selects.
    fn load_statements(&self, statements: &[&str]) -> Process {
        let mut text = format!("#include {:?}\n", source("toy.h"));
        text += "#include <stdlib.h>\n#include <sys/syscall.h>\n";
        text += "int main(void) { char buffer[8]; struct node *node = toy_prepend(0, \"abc\");";
        text += "for (int i = 0; i < 10; i++) toy_count(); switch (getchar()) {";
        for (number, statement) in statements.iter().enumerate() {
            text += &format!("case {number}: {{ {statement}; }} break;\n");
        }
        let path = self.folder.path().join("program.c");
        fs::write(&path, text + "} }").unwrap();
        self.load(&path)
    }

    /// Asserts that a program has the same output and ending as in a native run, twice in a row.
    fn compare(&self, name: &str) {
        let flags = self.linking.flags();
        let flags = Vec::from_iter(flags.iter().map(String::as_str));
        let native = run_natively(&source(name), &flags, self.folder.path());
        let mut process = self.load(&source(name));
        process.observe(true);
        for _ in 0..2 {
            let files = RealFiles {
                read: std::sync::Arc::new(test_case::read_entry),
                has_working_directory: false,
            };
            let (ending, _) = process.run_with_real_files(&case().into(), MAX_WORK, Some(files));
            assert_eq!(process.machine().failures(), []);
            let output = String::from_utf8_lossy(&process.observations().output).into_owned();
            assert_eq!((ending, output), native);
        }
    }
}

fn selecting(statement: usize) -> Rc<TestCase> {
    TestCase { input: vec![statement as u8].into(), ..TestCase::default() }.into()
}

#[test]
fn values_memory_callbacks_and_jumps_cross_over() {
    Setting::of_toy(&[]).compare("toy-client.c");
}

#[test]
fn the_rarer_functions_of_glibc() {
    let symbols = "tsearch twalk nftw ldiv posix_fallocate _obstack_begin _obstack_newchunk obstack_free \
        fmemopen open_memstream regcomp regexec regfree fnmatch";
    Setting::of_glibc(symbols).compare("installed-glibc.c");
}

#[test]
fn conversions_between_encodings() {
    Setting::of_glibc("iconv_open iconv iconv_close").compare("iconv.c");
}

#[test]
fn patterns_of_paths() {
    Setting::of_glibc("glob globfree").compare("glob.c");
}

#[test]
fn the_real_clock_gets_into_no_run() {
    let setting = Setting::of_glibc("mkstemps");
    let path = setting.folder.path().join("program.c");
    let text = r#"int mkstemps(char *, int), puts(const char *);
        int main(void) { char name[] = "XXXXXX.c"; return mkstemps(name, 2) + puts(name); }"#;
    fs::write(&path, text).unwrap();
    let [one, other] = [(); 2].map(|()| {
        let mut process = setting.load(&path);
        process.observe(true);
        assert_eq!(process.run(&case().into(), MAX_WORK), Ending::Exit(3 + 9));
        process.observations().output.clone()
    });
    assert_eq!(one, other);
}

#[test]
fn shared_memory_is_checked() {
    let cases = [
        ("toy_fill(buffer, 9)", Fault::OutOfBoundsWrite),
        ("toy_fill(buffer, 9000)", Fault::OutOfBoundsWrite),
        ("toy_fill(\"text\", 1)", Fault::WriteToConstant),
        ("return node->text[4]", Fault::OutOfBoundsRead),
        ("node->text[-1] = 0", Fault::OutOfBoundsWrite),
        ("node->next = 0; toy_dispose(node, free); node->next = 0", Fault::UseAfterFree),
        ("free(node); free(node)", Fault::DoubleFree),
        ("free(&toy_counter)", Fault::InvalidFree),
    ];
    let setting = Setting::of_toy(&[]);
    let mut process = setting.load_statements(&cases.map(|(statement, _)| statement));
    for (number, (statement, fault)) in cases.into_iter().enumerate() {
        assert_eq!(process.run(&selecting(number), MAX_WORK), Ending::Failed, "{statement}");
        assert_eq!(process.machine().failures()[0].kind, FailureKind::Fault(fault), "{statement}");
    }
}

#[test]
fn a_crash_or_a_hang_ends_only_its_run() {
    let cases = [
        ("toy_fill(0, 1)", "'toy_fill', which crashes"),
        ("toy_hang()", "'toy_hang', which does not return in time"),
        ("toy_dispose(node->text + 1, free)", "aborts"),
        ("toy_system_call(SYS_exit, 0, 0, 0)", "crashes"),
        ("toy_system_call(SYS_write, 1023, (long)\"\\1\\0\\0\\0\\77\", 5)", "crashes"),
        (
            "toy_system_call(SYS_execve, (long)\"/usr/bin/true\", 0, 0)",
            "starts a thread or a program",
        ),
    ];
    let mut statements = Vec::from(cases.map(|(statement, _)| statement));
    statements.push("toy_counter += getchar(); return toy_count()");
    let setting = Setting::of_toy(&[]);
    let mut process = setting.load_statements(&statements);
    // All runs start from a snapshot, in which the library has a state.
    let first = selecting(cases.len());
    let with_input = |input: &[u8]| Rc::new(TestCase { input: input.into(), ..(*first).clone() });
    process.run(&first, MAX_WORK);
    assert!(process.prepare(&first, process.calls_before_contents().unwrap(), MAX_WORK));
    for (number, (statement, reason)) in (0..).zip(cases) {
        let ending = process.run(&with_input(&[number]), MAX_WORK);
        assert!(
            matches!(&ending, Ending::Unsupported(it, _) if it.contains(reason)),
            "{statement}: {ending:?}"
        );
        assert_eq!(process.machine().failures(), []);
        let ending = process.run(&with_input(&[cases.len() as u8, number]), MAX_WORK);
        assert_eq!(ending, Ending::Exit(51 + number), "after {statement}");
    }
}

#[test]
fn a_library_changes_no_file_and_reaches_no_network() {
    let outside = tempfile::tempdir().unwrap();
    let victim = outside.path().join("victim");
    fs::write(&victim, "intact").unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let [high, low] = listener.local_addr().unwrap().port().to_be_bytes();
    let attempts = [
        "return toy_escapes()",
        &format!("toy_system_call(SYS_unlink, (long){victim:?}, 0, 0)"),
        &format!("toy_system_call(SYS_truncate, (long){victim:?}, 0, 0)"),
        &format!("toy_system_call(SYS_mkdir, (long){victim:?} \".new\", 0700, 0)"),
        &format!(
            "unsigned char address[16] = {{2, 0, {high}, {low}, 127, 0, 0, 1}};
             toy_system_call(SYS_connect, toy_system_call(SYS_socket, 2, 1, 0), (long)address, 16)"
        ),
    ];
    let setting = Setting::of_toy(&[&format!("-DVICTIM={victim:?}")]);
    let mut process = setting.load_statements(&attempts);
    assert_eq!(process.run(&selecting(0), MAX_WORK), Ending::Exit(0));
    for number in 1..attempts.len() {
        process.run(&selecting(number), MAX_WORK);
    }
    assert_eq!(fs::read_to_string(&victim).unwrap(), "intact");
    assert_eq!(outside.path().read_dir().unwrap().count(), 1);
    listener.set_nonblocking(true).unwrap();
    assert_eq!(listener.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
}

#[test]
fn nothing_is_loaded_without_confinement() {
    use seccompiler::{BpfProgram, SeccompAction, SeccompFilter, TargetArch};
    for missing in [libc::SYS_landlock_create_ruleset, libc::SYS_seccomp] {
        // For this thread and its children, the kernel lacks a system call.
        let load = move || {
            let (rules, absent) =
                ([(missing, Vec::new())].into(), SeccompAction::Errno(libc::ENOSYS as u32));
            let filter =
                SeccompFilter::new(rules, SeccompAction::Allow, absent, TargetArch::x86_64);
            seccompiler::apply_filter(&BpfProgram::try_from(filter.unwrap()).unwrap()).unwrap();
            Libraries::new(Setting::of_glibc("ldiv").linking).exports()
        };
        let reason = std::thread::spawn(load).join().unwrap().unwrap_err();
        assert!(reason.starts_with("this kernel cannot confine a library"), "{reason}");
    }
}
