// SPDX-License-Identifier: Apache-2.0
// Models of `glob` and `globfree`. They give the shape of the vector of
// paths. The paths are not modelled, so no counterexample passes a call. `struct matches` is the start of
// `glob_t`: the vector has `reserved` elements for the program, then `count` paths, then a null pointer.

// Tells the program's function, if there is one, of any number of folders that cannot be read.
void __report_folders(void *on_error) {
  while (on_error && __unmodelled_bool()) {
    char *path = __allocated_name();
    ((int (*)(const char *, int))on_error)(path, __unmodelled_int());
    __end_block(path);
    __clobber_errno();
  }
}

// The flags have GLOB_DOOFFS (8), GLOB_APPEND (32) and GLOB_ALTDIRFUNC (512), and those outside 0x7eff are
// invalid. The results are 0, GLOB_NOSPACE (1), GLOB_ABORTED (2) and GLOB_NOMATCH (3).
int glob(const char *pattern, int flags, void *on_error, void *matches) {
  struct matches { size_t count; char **paths; size_t reserved; int flags; } *found = matches;
  __over_approximate("result of 'glob'");
  __clobber_errno();
  if (flags & ~0x7eff && __unmodelled_bool()) return -1;
  if (flags & 512) {
    // A program that names the directory functions of a `glob_t` does not get this model.
    __invalid_argument();
    __interfering("a search of 'glob' through directory functions of the program");
  }
  // The vector is not on the heap here, so this block keeps the checks of leaks open.
  __new_block(1, 1);
  int result = __unmodelled_uchar() & 3;
  if (!result || __unmodelled_bool()) found->flags = __unmodelled_int();
  if (!(flags & 8)) found->reserved = 0;
  // A search that fails may discard the paths of earlier calls.
  _Bool discards = result && __unmodelled_bool();
  if (flags & 32 && discards) globfree(found);
  if (!(flags & 32) || discards) {
    found->count = 0;
    found->paths = 0;
  }
  __report_folders(on_error);
  if (result && __unmodelled_bool()) return result;
  // No more paths than `most` fit into the address space.
  size_t most = (size_t)-1 / 4 / sizeof(char *), kept = found->reserved + found->count;
  if (kept > most) return 1;
  size_t added = result == 3 ? 0 : (__unmodelled_size_t() & most) + !result;
  char **earlier = found->paths, **paths;
  if (kept + added > 0) {
    paths = __new_vector(kept + added);
    for (size_t i = 0; i < kept; i++) paths[i] = earlier ? earlier[i] : 0;
    for (size_t i = 0; i < added; i++) paths[kept + i] = __allocated_name();
  } else {
    paths = __new_storage(sizeof *paths, sizeof *paths);
    paths[0] = 0;
  }
  if (earlier) __end_storage(earlier);
  found->paths = paths;
  found->count += added;
  __report_folders(on_error);
  return result;
}

void globfree(void *matches) {
  struct matches { size_t count; char **paths; size_t reserved; int flags; } *found = matches;
  char **paths = found->paths;
  if (!paths) return;
  __over_approximate("result of 'glob'");
  __check_read(paths, sizeof *paths);
  for (size_t i = 0; i < found->count; i++) __end_block(paths[found->reserved + i]);
  __end_storage(paths);
  found->paths = 0;
}
