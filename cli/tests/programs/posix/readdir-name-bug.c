// expect: FALSE
#include <dirent.h>
#include <string.h>
int main(void) {
  char name[32];
  DIR *folder = opendir(".");
  if (!folder) return 1;
  struct dirent *entry = readdir(folder);
  if (entry) strcpy(name, entry->d_name);
  return closedir(folder);
}
