#include <fcntl.h>
#include <fnmatch.h>
#include <ftw.h>
#include <obstack.h>
#include <regex.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define obstack_chunk_alloc malloc
#define obstack_chunk_free free

static int files;

static int count(const char *path, const struct stat *status, int kind, struct FTW *place) {
  files += strlen(path + place->base) + (kind == FTW_F ? status->st_size : 0);
  return 0;
}

static void show(const void *node, VISIT visit, int depth) {
  if (visit == postorder || visit == leaf) puts(*(char **)node);
}

static void match(const char *pattern, const char *text) {
  regex_t regex;
  regmatch_t found[2];
  if (regcomp(&regex, pattern, REG_EXTENDED) || regexec(&regex, text, 2, found, 0)) exit(1);
  printf("%zu %d %d\n", regex.re_nsub, found[1].rm_so, found[1].rm_eo);
  regfree(&regex);
}

static void patterns(void) {
  regex_t pattern;
  regmatch_t groups[3];
  printf("%d", regcomp(&pattern, "(", REG_EXTENDED));
  regcomp(&pattern, "([a-z]+)=([0-9]*)", REG_EXTENDED | REG_ICASE);
  int result = regexec(&pattern, "  Key=12;", 3, groups, 0);
  printf(" %d %zu %d %d", result, pattern.re_nsub, groups[1].rm_so, groups[2].rm_eo);
  printf(" %d\n", regexec(&pattern, "none", 0, NULL, 0));
  regfree(&pattern);
  printf("%d %d\n", fnmatch("*.[ch]", "a.c", 0), fnmatch("*", "a/b", FNM_PATHNAME));
}

int main(void) {
  void *tree = NULL;
  const char *words[] = {"pear", "apple", "quince"};
  for (int i = 0; i < 3; i++) tsearch(words[i], &tree, (comparison_fn_t)strcmp);
  twalk(tree, show);
  posix_fallocate(creat("docs/new", 0600), 100, 20);
  nftw("docs", count, 4, FTW_PHYS);
  printf("%d %ld\n", files, ldiv(17, 5).rem);

  struct obstack stack;
  obstack_init(&stack);
  for (int i = 0; i < 5000; i++) obstack_1grow(&stack, 'a');
  char *text = obstack_copy0(&stack, "bc", 2);
  match("a(b)c", text);
  match("^(a+b)*(c+d)*(e+f)*(g+h)*(i+j)*$", "abaabghij");
  obstack_free(&stack, NULL);
  patterns();

  size_t size;
  FILE *stream = open_memstream(&text, &size);
  fprintf(stream, "%d %.1f", 12, 3.5);
  fputs(" rest\n", stream);
  fclose(stream);
  stream = fmemopen(text, size, "r");
  char line[20];
  fscanf(stream, "%d", &files);
  printf("%d%s", files, fgets(line, sizeof line, stream));
  fclose(stream);
  free(text);
}
