// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <grp.h>
#include <pwd.h>
#include <unistd.h>

static struct passwd *user;
static struct group *group;

static void cases(void) {
  CASE SEE(getuid), SEE(geteuid), SEE(getgid), SEE(getegid), SEE(getuid);
  CASE SEE_AS(see_truth, getpwnam, "no such name"), SEE_AS(see_truth, getpwuid, 987654321);
  CASE SEE_AS(see_truth, getgrnam, "no such name"), SEE_AS(see_truth, getgrgid, 987654321);
  CASE see(!(user = CALL(getpwnam, "root"))), see(user->pw_uid), see(user->pw_gid), see_bytes(user->pw_name, 5), see(user == getpwuid(0));
  CASE see(!(user = CALL(getpwuid, 0))), see(user->pw_uid), see(!user->pw_dir), see(user == getpwuid(0));
  CASE see(!(group = CALL(getgrnam, "root"))), see(group->gr_gid), see_bytes(group->gr_name, 5), see(group == getgrgid(0));
  CASE see(!(group = CALL(getgrgid, 0))), see(group->gr_gid), see(!group->gr_mem), see(group == getgrgid(0));
}
