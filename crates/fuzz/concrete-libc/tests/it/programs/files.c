#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utime.h>

#define SHOW(call) (errno = 0, result = (long)(call), printf("%s = %ld, %d\n", #call, result, result < 0 ? errno : 0))
static long result;

static void streams(void) {
  char *line = NULL, text[16] = "";
  size_t room = 0;
  while (SHOW(getline(&line, &room, stdin)), result >= 0) fputs(line, stdout);
  SHOW(feof(stdin));
  rewind(stdin);
  SHOW(getchar());
  SHOW(ungetc('x', stdin));
  SHOW(ftell(stdin));
  puts(fgets(text, 5, stdin));

  FILE *file = fopen("new", "w+");
  SHOW(fwrite("0123456789", 2, 5, file));
  SHOW(fseek(file, -4, SEEK_END));
  SHOW(fread(text, 3, 5, file));
  SHOW(feof(file));
  SHOW(fseek(file, -1, SEEK_SET));
  SHOW(fclose(file));
  file = fopen("new", "a");
  SHOW(fprintf(file, "%d", 42));
  SHOW(fgetc(file));
  SHOW(ferror(file));
  fclose(file);
  SHOW(fopen("missing/x", "w") ? 0 : -1);
  SHOW(fopen("new", "wx") ? 0 : -1);
  file = tmpfile();
  fputs("spooled", file);
  rewind(file);
  puts(fgets(text, sizeof text, file));
}

static void descriptors(void) {
  char text[32] = "";
  struct stat status;
  int file = open("docs/link", O_RDONLY);
  SHOW(read(file, text, 3));
  SHOW(lseek(file, 0, SEEK_END));
  SHOW(read(file, text, 3));
  SHOW(write(file, text, 1));
  SHOW(((char *)mmap(NULL, 11, PROT_READ, MAP_PRIVATE, file, 0))[6]);
  SHOW(close(file));
  SHOW(close(file));
  SHOW(stat("new", &status) ? -1 : status.st_size);
  SHOW(lstat("docs/link", &status) ? -1 : S_ISLNK(status.st_mode));
  SHOW(stat("docs/a.txt", &status) ? -1 : status.st_mtime + (status.st_mode & 0777));
  SHOW(stat("new/x", &status));
  SHOW(readlink("docs/link", text, sizeof text));
  SHOW(utime("new", &(struct utimbuf){5, 6}) || stat("new", &status) ? -1 : status.st_mtime);
  SHOW(fcntl(0, F_SETFL, O_NONBLOCK) || fcntl(0, F_SETFD, FD_CLOEXEC));
  SHOW((fcntl(0, F_GETFL) & O_NONBLOCK) + fcntl(0, F_GETFD));
  static char noise[100000];
  FILE *device = fopen("/dev/urandom", "r");
  long total = 0;
  for (int i = 0; i < 50; i++) total += fread(noise, 1, sizeof noise, device);
  SHOW(total + feof(device));
  SHOW(isatty(0));
  SHOW(open("docs", O_WRONLY));
}

static void directories(void) {
  struct dirent **entries;
  SHOW(mkdir("docs", 0777));
  SHOW(mkdir("docs/more", 0777));
  SHOW(rename("new", "docs/more/moved"));
  SHOW(rmdir("docs/more"));
  SHOW(chdir("docs/more/.."));
  SHOW(access("more/moved", R_OK));
  SHOW(unlink("link"));
  SHOW(unlink("link"));
  int count = scandir(".", &entries, NULL, alphasort);
  for (int i = 0; i < count; i++) puts(entries[i]->d_name);
  DIR *directory = opendir("more");
  for (count = 0; readdir(directory); count++) {}
  SHOW(count + closedir(directory));
}

int main(void) {
  streams();
  descriptors();
  directories();
}
