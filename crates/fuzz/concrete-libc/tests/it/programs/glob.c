#include <glob.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

static void show(const char *pattern, int flags, glob_t *found) {
  printf("%s %d: %d", pattern, flags, glob(pattern, flags, NULL, found));
  printf(" %zu", found->gl_pathc);
  for (size_t i = 0; found->gl_pathv && i <= found->gl_offs + found->gl_pathc; i++)
    printf(" %s", found->gl_pathv[i] ? found->gl_pathv[i] : "-");
  puts("");
}

int main(void) {
  mkdir("docs/a", 0777);
  mkdir(".hidden", 0777);
  symlink("nothing", "dangling");
  symlink("docs", "other");
  const char *patterns[] = {"*", ".*", "*/*", "docs/?.txt", "./d*/[k-m]ink", "*/a.txt", "docs", "[",
                            "none", "none/*", "*/none", "dangling", "docs/a.txt/*", "/dev/null"};
  int flags[] = {0, GLOB_MARK, GLOB_NOCHECK, GLOB_DOOFFS, GLOB_TILDE | GLOB_BRACE};
  for (int i = 0; i < sizeof patterns / sizeof *patterns; i++)
    for (int j = 0; j < sizeof flags / sizeof *flags; j++) {
      glob_t found = {.gl_offs = 2};
      show(patterns[i], flags[j], &found);
      show("d*", flags[j] | GLOB_APPEND, &found);
      globfree(&found);
    }
}
