// expect: FALSE
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
int main(void) {
  struct stat status;
  char contents[16];
  int file = open("settings", O_RDONLY);
  if (file >= 0 || errno != ENOENT) return 0;
  file = open("defaults", O_RDONLY);
  if (file < 0 || fstat(file, &status) || !S_ISREG(status.st_mode) || status.st_size > 17) return 1;
  if (lseek(file, 0, SEEK_SET)) return 1;
  ssize_t length = read(file, contents, status.st_size);
  return length == 17;
}
