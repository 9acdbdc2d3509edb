// SPDX-License-Identifier: Apache-2.0
#include <argz.h>
#include <envz.h>
#include <stdio.h>
#include <stdlib.h>

#define SHOW(call) show(#call, (long)(call))
#define DO(call) (call, show(#call, 0))

static char *vector;
static size_t size;

static void show(const char *call, long result) {
  printf("%s = %ld, %zu %s", call, result, argz_count(vector, size), vector ? "" : "null");
  for (char *entry = 0; (entry = argz_next(vector, size, entry));) printf("[%s]", entry);
  putchar('\n');
}

int main(void) {
  unsigned count = 1;
  char *entries[16];
  SHOW(argz_create_sep("", ':', &vector, &size));
  SHOW(argz_create((char *[]){"one", "", "two", 0}, &vector, &size));
  free(vector);
  SHOW(argz_create_sep("::aba::b:", ':', &vector, &size));
  SHOW(argz_add_sep(&vector, &size, ":c::aa", ':'));
  SHOW(argz_add_sep(&vector, &size, "", ':'));
  SHOW(argz_add(&vector, &size, "d"));
  SHOW(argz_append(&vector, &size, "e\0f", 4));
  SHOW(argz_replace(&vector, &size, "a", "xy", &count));
  SHOW(argz_replace(&vector, &size, "b", "", &count));
  SHOW(count);
  SHOW(argz_insert(&vector, &size, vector + 2, "i"));
  SHOW(argz_insert(&vector, &size, vector + size, "j"));
  SHOW(argz_insert(&vector, &size, 0, "k"));
  argz_extract(vector, size, entries);
  SHOW(entries[argz_count(vector, size)]);
  DO(argz_delete(&vector, &size, entries[1]));
  DO(argz_stringify(vector, size, ' '));
  DO(argz_delete(&vector, &size, vector));

  SHOW(envz_add(&vector, &size, "a", "1"));
  SHOW(envz_add(&vector, &size, "ab", 0));
  SHOW(envz_add(&vector, &size, "c", ""));
  SHOW(envz_add(&vector, &size, "a", "2"));
  SHOW(envz_entry(vector, size, "a=9") - vector);
  SHOW(*envz_get(vector, size, "a"));
  SHOW(envz_get(vector, size, "ab"));
  SHOW(envz_get(vector, size, "z"));
  SHOW(envz_merge(&vector, &size, "ab=3\0d", 7, 0));
  SHOW(envz_merge(&vector, &size, "ab=3\0d", 7, 1));
  DO(envz_strip(&vector, &size));
  DO(envz_remove(&vector, &size, "c"));
  free(vector);
}
