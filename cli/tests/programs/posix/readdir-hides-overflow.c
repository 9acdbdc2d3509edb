// expect: FALSE
// UBSan: index 1 of an array of 1 in any directory, since "." and ".." are two entries.
#include <dirent.h>
static int initials[1];
int main(void) {
  DIR *folder = opendir(".");
  if (!folder) return 1;
  int count = 0;
  for (struct dirent *entry; count < 2 && (entry = readdir(folder));) {
    int first = entry->d_name[0];
    initials[count++] = first;
  }
  closedir(folder);
  return 0;
}
