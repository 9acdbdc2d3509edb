// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char buffer[PATH_MAX] = "####", *path;
static DIR *directory;
static struct dirent *entry;
static struct dirent64 *large;

#define EMPTY see(mkdir("empty", 0700)), see(!(directory = CALL(opendir, "empty"))),
#define SEE_ENTRY(entry) see(strlen(entry->d_name)), see(entry->d_name[0]), see(entry->d_type), see(entry->d_reclen)

static void cases(void) {
  CASE SEE_AS(see_truth, opendir, "missing"), SEE_AS(see_truth, fdopendir, -1), SEE(closedir, directory);
  CASE EMPTY see(CALL(dirfd, directory) - 3), SEE(closedir, directory), see(rmdir("empty"));
  CASE EMPTY entry = CALL(readdir, directory), SEE_ENTRY(entry), large = CALL(readdir64, directory), SEE_ENTRY(large), SEE_AS(see_truth, readdir, directory), see(rmdir("empty"));
  CASE see(!(directory = CALL(fdopendir, open("/", O_RDONLY)))), CALL(rewinddir, directory), SEE(closedir, directory);
  CASE see(chdir("/")), SEE_IN(buffer, getcwd, buffer, 0), SEE_IN(buffer, getcwd, buffer, 1), SEE_IN(buffer, getcwd, buffer, 2), see_bytes(buffer, 3);
  CASE see(chdir("/")), path = CALL(getcwd, NULL, 0), see_bytes(path, 2), SEE_AS(see_truth, getcwd, NULL, 1);
  CASE SEE_AS(see_truth, realpath, path, buffer), SEE_AS(see_truth, realpath, "missing", NULL);
  CASE see(!CALL(realpath, "/.//", buffer)), see_bytes(buffer, 3);
  CASE path = CALL(realpath, "/dev/.", NULL), see(strlen(path)), see_bytes(path + 1, 4), see(*path);
}
