// SPDX-License-Identifier: Apache-2.0
#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct { const char *name; int version; } module = {"demo", 3};
int counter = 7;

long add(long left, int right) { return left + right + counter; }

double halve(float value) { return value / 2; }

int order(const void *left, const void *right) { return *(char *)left - *(char *)right; }

static int hidden(void) { return 0; }

int main(void) {
  void *self = dlopen(0, RTLD_NOW), *glibc = dlopen("libc.so.6", RTLD_LAZY);
  ++*(int *)dlsym(self, "counter");
  printf("%ld\n", ((long (*)(long, int))dlsym(self, "add"))(1L << 40, -2));
  printf("%g\n", ((double (*)(float))dlsym(RTLD_DEFAULT, "halve"))(5));
  printf("%s %d\n", *(char **)dlsym(self, "module"), counter + hidden());
  char letters[] = "cab";
  qsort(letters, 3, 1, dlsym(self, "order"));
  printf("%s %d\n", letters, dlsym(self, "order") == order);
  printf("%p %p %p\n", dlsym(self, "hidden"), dlsym(RTLD_NEXT, "add"), dlsym(glibc, "add"));
  puts(strstr(dlerror(), "undefined"));
  printf("%p\n", dlerror());

  printf("%zu\n", ((size_t (*)(const char *))dlsym(glibc, "strlen"))("four"));
  FILE *file = ((FILE * (*)(const char *, const char *))dlsym(RTLD_NEXT, "fopen"))("missing", "r");
  printf("%p %d %d\n", file, errno, dlsym(RTLD_DEFAULT, "malloc_trim") != 0);
  printf("%p\n", dlopen("./missing.so", RTLD_NOW));
  puts(dlerror());
  printf("%d %d %d\n", self == dlopen(0, RTLD_LAZY), dlclose(self), dlclose(glibc));
}
