// SPDX-License-Identifier: Apache-2.0
//! An access to a page that is protected or missing is a fault if it would kill the process, and
//! otherwise ends the run.

use cfa::Fault;
use cfa_vm::FailureKind;
use concrete_libc::Ending;

use crate::{case, load};

/// The fault of some code, which has two writable `pages`; `None` if it ends the run.
fn fault_of(code: &str) -> Option<Fault> {
    let mut process = load(&format!(
        "char *mmap(void *, long, int, int, int, long); int mprotect(void *, long, int);
        int munmap(void *, long), open(char *, int); long write(int, void *, long);
        unsigned long strlen(const char *); void *memset(void *, int, unsigned long);
        void *signal(int, void (*)(int)); static void handle(int number) {{}}
        int main(void) {{
            char *pages = mmap(0, 8192, 3, 0x22, -1, 0);
            memset(pages, 'x', 8191);
            {code};
        }}"
    ));
    match process.run(&case().into(), 1_000_000) {
        Ending::Unsupported(..) => None,
        Ending::Failed if let FailureKind::Fault(fault) = process.machine().failures()[0].kind => {
            Some(fault)
        }
        ending => panic!("{code}: {ending:?}"),
    }
}

#[test]
fn a_forbidden_access_is_a_fault() {
    for (code, fault) in [
        ("mprotect(pages + 4096, 1, 0); return pages[4096]", Fault::InvalidPointer),
        ("mprotect(pages + 4096, 1, 0); return strlen(pages)", Fault::InvalidPointer),
        ("mprotect(pages, 4096, 1); pages[4096] = 0; pages[4095] = 0", Fault::WriteToConstant),
        ("munmap(pages, 4096); pages[4096] = 0; return pages[0]", Fault::UseAfterFree),
    ] {
        assert_eq!(fault_of(code), Some(fault), "{code}");
    }
}

#[test]
fn a_run_ends_where_the_process_may_survive() {
    for code in [
        "mprotect(pages, 4096, 0); signal(11, handle); return pages[0]",
        "mprotect(pages, 4096, 0); write(1, pages, 1)",
        r#"return mmap(0, 8192, 1, 2, open("docs/a.txt", 0), 0)[4096]"#,
        r#"mmap(0, 1, 1, 1, open("docs/a.txt", 0), 0); mmap(0, 1, 3, 1, open("docs/link", 2), 0)"#,
    ] {
        assert_eq!(fault_of(code), None, "{code}");
    }
}
