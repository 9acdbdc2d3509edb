// expect: TRUE
// POSIX: d_name is a string of at most NAME_MAX (255) characters; clean under ASan.
#include <dirent.h>
#include <stdio.h>
#include <string.h>
int main(void) {
  char name[256];
  DIR *folder = opendir(".");
  if (!folder) return 1;
  struct dirent *entry;
  while ((entry = readdir(folder))) {
    strcpy(name, entry->d_name);
    puts(name);
  }
  closedir(folder);
  return 0;
}
