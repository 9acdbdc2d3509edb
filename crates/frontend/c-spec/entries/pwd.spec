# SPDX-License-Identifier: Apache-2.0
# The databases of the system: <pwd.h>, <grp.h>, <shadow.h>, <utmpx.h>, <utmp.h>, <mntent.h> and
# <ttyent.h>.
#
# The strings that a function with the suffix `_r` finds lie in the caller's buffer, so the facts
# about static strings do not hold for them.

# glibc hands out a line for NIS, such as `+`, with null pointers for the strings that it lacks.
struct passwd: pw_name static string; pw_passwd null or static string;
    pw_gecos null or static string; pw_dir null or static string; pw_shell null or static string
struct group: gr_name static string; gr_passwd null or static string; gr_mem static strings
struct spwd: sp_namp static string; sp_pwdp null or static string
struct mntent: mnt_fsname static string; mnt_dir static string; mnt_type static string;
    mnt_opts static string

getttynam(name): reads string name; returns null or static object; lends terminals;
    invalidates terminals
getspnam(name): reads string name; returns null or static object; lends passwords;
    invalidates passwords
getgrnam(name): reads string name; returns null or static object; lends groups; invalidates groups
getpwnam(name): reads string name; returns null or static object; lends users; invalidates users
getgrgid(id): returns null or static object; lends groups; invalidates groups
getpwuid(id): returns null or static object; lends users; invalidates users
getttyent(): returns null or static object; changes descriptors; lends terminals;
    invalidates terminals
getspent(): returns null or static object; changes descriptors; lends passwords;
    invalidates passwords
getgrent(): returns null or static object; changes descriptors; lends groups; invalidates groups
getpwent(): returns null or static object; changes descriptors; lends users; invalidates users
setttyent, endttyent(): changes descriptors; invalidates terminals
setspent, endspent(): changes descriptors; invalidates passwords
setgrent, endgrent(): changes descriptors; invalidates groups
setpwent, endpwent(): changes descriptors; invalidates users
getpwnam_r, getgrnam_r, getspnam_r(name, entry, buffer, size, found): reads string name;
    writes *entry if 0; writes buffer[size]; keeps buffer; stores null or entry in *found;
    returns 0..
getpwuid_r, getgrgid_r(id, entry, buffer, size, found): writes *entry if 0; writes buffer[size];
    keeps buffer; stores null or entry in *found; returns 0..
getpwent_r, getgrent_r, getspent_r(entry, buffer, size, found): writes *entry if 0;
    writes buffer[size]; keeps buffer; stores null or entry in *found; changes descriptors
# An entry of a file that starts with `+` may lack its strings.
fgetpwent, fgetgrent, fgetspent(stream): uses stream stream; returns any; changes streams
putpwent, putgrent, putspent(entry, stream): reads *entry; uses stream stream;
    unchecked "the strings of an entry"; returns -1..0
lckpwdf, ulckpwdf(): returns -1..0; changes descriptors

getgrouplist(user, group, groups, count): reads string user; updates *count; writes groups[*count]?;
    returns -1..
initgroups(user, group): reads string user; returns -1..0
setgroups(count, groups): reads groups[count]?; returns -1..0

# Logins. The arrays of a record need not have terminators.
getutxent, getutent(): returns null or static object; changes descriptors; lends logins;
    invalidates logins
getutxline, getutline(wanted): reads *wanted; returns null or static object; changes descriptors;
    lends logins; invalidates logins; inspects nothing of wanted; reads string wanted->ut_line[32]
getutxid, getutid(wanted): reads *wanted; returns null or static object;
    changes descriptors; lends logins; invalidates logins; inspects ut_type of wanted;
    may inspect ut_id of wanted if wanted->ut_type > 4
pututxline, pututline(record): reads *record; returns null or record or static object;
    changes descriptors; lends logins; invalidates logins
setutxent, setutent(): changes descriptors
endutxent, endutent(): changes descriptors; invalidates logins
utmpxname, utmpname(path): reads string path; returns -1..0; changes descriptors
updwtmpx, updwtmp(path, record): reads string path; reads *record
login(record): reads *record; may inspect all of record
logout(line): reads string line; returns 0..1
logwtmp(line, name, host): reads string line; reads string name; reads string host

# Mounted file systems
setmntent(path, mode): reads string path; reads string mode; returns null or new stream;
    changes descriptors
endmntent(stream): frees stream stream?; returns 1; changes descriptors; invalidates mounts
getmntent(stream): uses stream stream; returns null or static object; changes streams; lends mounts;
    invalidates mounts
getmntent_r(stream, entry, buffer, size): uses stream stream; writes *entry if 0;
    writes buffer[size]; keeps buffer; returns null or entry; changes streams
addmntent(stream, entry): uses stream stream; reads *entry; reads string entry->mnt_fsname;
    reads string entry->mnt_dir; reads string entry->mnt_type; reads string entry->mnt_opts;
    returns 0..1; changes streams
hasmntopt(entry, option): reads *entry; reads string entry->mnt_opts; reads string option;
    returns null or into entry->mnt_opts; inspects mnt_opts of entry
