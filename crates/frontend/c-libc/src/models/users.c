// SPDX-License-Identifier: Apache-2.0
// Models of <pwd.h> and <grp.h>, and the identifiers of the process. The entries are inputs. Each function
// has a structure of its own, and its next call reuses the storage of the strings, even if it finds nothing.

// The number of a user or a group. -1 is none.
uint32_t __any_identifier(void) {
  uint32_t number = __VERIFIER_nondet_u32();
  return number == 0xffffffff ? 0 : number;
}

// One of the four identifiers of the process. In a counterexample they do not change.
uint32_t __own_identifier(unsigned which) {
  static uint32_t numbers[4];
  static _Bool is_known[4];
  _Bool changes = is_known[which] && __is_unusual();
  if (changes) __over_approximate("whether the process has changed its user or group");
  if (!is_known[which] || changes) numbers[which] = __any_identifier();
  is_known[which] = 1;
  return numbers[which];
}

uint32_t getuid(void) { return __own_identifier(0); }

uint32_t geteuid(void) { return __own_identifier(1); }

uint32_t getgid(void) { return __own_identifier(2); }

uint32_t getegid(void) { return __own_identifier(3); }

// The name in an entry, given the one that was asked for, if any. Some services accept other spellings.
char *__name_of_entry(const char *asked) {
  if (!asked) return __any_string();
  if (__is_unusual()) {
    __over_approximate("whether an entry has the name that was asked for");
    return __any_string();
  }
  size_t length = strlen(asked);
  char *name = __new_storage(length + 1, 1);
  for (size_t i = 0; i < length; i++) name[i] = asked[i];
  name[length] = 0;
  return name;
}

// Fills in an entry, or finds none. `latest` is a copy of it that the program cannot change.
struct passwd *__find_user(struct passwd *user, struct passwd *latest, const char *name) {
  if (latest->pw_name && __is_unusual()) {
    __over_approximate("whether the entry of a user outlasts the next search");
    __end_storage(latest->pw_name);
    __end_storage(latest->pw_passwd);
    __end_storage(latest->pw_gecos);
    __end_storage(latest->pw_dir);
    __end_storage(latest->pw_shell);
    user->pw_uid = __VERIFIER_nondet_u32();
    user->pw_gid = __VERIFIER_nondet_u32();
  }
  __clobber_errno();
  if (__VERIFIER_nondet_bool()) return 0;
  user->pw_name = __name_of_entry(name);
  user->pw_passwd = __any_string();
  user->pw_uid = __VERIFIER_nondet_u32();
  user->pw_gid = __VERIFIER_nondet_u32();
  user->pw_gecos = __any_string();
  user->pw_dir = __any_string();
  user->pw_shell = __any_string();
  *latest = *user;
  return user;
}

struct passwd *getpwnam(const char *name) {
  static struct passwd user, latest;
  return __find_user(&user, &latest, name);
}

struct passwd *getpwuid(uint32_t number) {
  static struct passwd user, latest;
  if (!__find_user(&user, &latest, 0)) return 0;
  user.pw_uid = number;
  return &user;
}

// The same for a group. The names of its members lie in the object at `*names`.
struct group *__find_group(struct group *group, struct group *latest, char **names, const char *name) {
  if (latest->gr_name && __is_unusual()) {
    __over_approximate("whether the entry of a group outlasts the next search");
    __end_storage(latest->gr_name);
    __end_storage(latest->gr_passwd);
    __end_storage(latest->gr_mem);
    __end_storage(*names);
    group->gr_gid = __VERIFIER_nondet_u32();
  }
  __clobber_errno();
  if (__VERIFIER_nondet_bool()) return 0;
  group->gr_name = __name_of_entry(name);
  group->gr_passwd = __any_string();
  group->gr_gid = __VERIFIER_nondet_u32();
  size_t count = __any_length(), length = __any_length();
  char *text = __new_storage(length + 1, 1);
  text[length] = 0;
  char **members = __new_storage((count + 1) * sizeof *members, sizeof *members);
  for (size_t i = 0; i < count; i++) {
    size_t start = __VERIFIER_nondet_size_t();
    members[i] = text + (start < length ? start : 0);
  }
  members[count] = 0;
  *names = text;
  group->gr_mem = (char *)members;
  *latest = *group;
  return group;
}

struct group *getgrnam(const char *name) {
  static struct group group, latest;
  static char *names;
  return __find_group(&group, &latest, &names, name);
}

struct group *getgrgid(uint32_t number) {
  static struct group group, latest;
  static char *names;
  if (!__find_group(&group, &latest, &names, 0)) return 0;
  group.gr_gid = number;
  return &group;
}
