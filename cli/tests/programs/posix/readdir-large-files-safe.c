// expect: TRUE
#define _FILE_OFFSET_BITS 64
#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
static int per_type[16];
int main(void) {
  DIR *folder = opendir(".");
  if (!folder) return 1;
  for (struct dirent *entry; errno = 0, (entry = readdir(folder));) {
    if (!strcmp(entry->d_name, ".") || !strcmp(entry->d_name, "..")) continue;
    per_type[entry->d_type] = 1;
    char *name = malloc(strlen(entry->d_name) + 1);
    if (name) strcpy(name, entry->d_name);
    free(name);
  }
  return closedir(folder);
}
