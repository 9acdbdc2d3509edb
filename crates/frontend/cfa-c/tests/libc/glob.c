// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <glob.h>

static glob_t found;

static void see_paths(int result) {
  see(result), see(found.gl_pathc), see(!found.gl_pathv);
  for (int i = 0; found.gl_pathv && i <= found.gl_offs + found.gl_pathc; i++) see(!found.gl_pathv[i]);
}

static void cases(void) {
  CASE see_paths(CALL(glob, "/no such name*", 0, 0, &found));
  CASE see_paths(CALL(glob, "/", 0, 0, &found)), CALL(globfree, &found), see(!found.gl_pathv);
  CASE see_paths(CALL(glob, "/", 0, 0, &found)), see_paths(CALL(glob, "/", GLOB_APPEND, 0, &found));
  CASE found.gl_offs = 1, see_paths(CALL(glob, "/", GLOB_DOOFFS, 0, &found));
}
