// SPDX-License-Identifier: Apache-2.0
//! The table covers POSIX.1-2024.

use c_spec::library;

use crate::assert_none;
use crate::headers::{POSIX, includes, prototypes};

/// The functions of POSIX.1-2024 that glibc 2.36 does not declare for the edition of 2008.
const FURTHER: &str = "_Fork accept4 asprintf be16toh be32toh be64toh crypt dbm_clearerr dbm_close
    dbm_delete dbm_error dbm_fetch dbm_firstkey dbm_nextkey dbm_open dbm_store dcgettext_l
    dcngettext_l dgettext_l dladdr dngettext_l dup3 encrypt ffsl ffsll getentropy getlocalename_l
    getresgid getresuid gettext_l htobe16 htobe32 htobe64 htole16 htole32 htole64 le16toh le32toh
    le64toh memmem mkostemp ngettext_l pipe2 posix_close posix_devctl posix_getdents posix_mem_offset
    posix_spawn_file_actions_addchdir posix_spawn_file_actions_addfchdir posix_typed_mem_get_info
    posix_typed_mem_open ppoll pthread_cond_clockwait pthread_mutex_clocklock
    pthread_rwlock_clockrdlock pthread_rwlock_clockwrlock ptsname_r qsort_r reallocarray
    secure_getenv sem_clockwait setkey setresgid setresuid sig2str str2sig strlcat strlcpy
    tcgetwinsize tcsetwinsize vasprintf wcslcat wcslcpy";

#[test]
fn every_function_of_posix_has_an_entry() {
    let declared = prototypes(&includes(POSIX), &["-std=c17", "-D_XOPEN_SOURCE=700"]);
    let public = declared.keys().map(String::as_str).filter(|name| !name.starts_with("__"));
    let names: Vec<&str> = public.chain(FURTHER.split_whitespace()).collect();
    assert!(names.len() > 1200, "only {} functions were found", names.len());
    let missing = names.iter().filter(|name| !library::contains(name));
    assert_none(&Vec::from_iter(missing.map(|name| format!("{name} has no entry"))));
}
