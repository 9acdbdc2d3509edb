// What the random sequences leave out: mappings that move or are replaced, /proc/self, and rarer calls on files.
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define SHOW(call) (errno = 0, result = (long)(call), printf("%s = %ld, %d\n", #call, result, result < 0 ? errno : 0))
static long result;

static void mappings(void) {
  char *arena = mmap(NULL, 1 << 30, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0), byte;
  SHOW(mprotect(arena, 8192, PROT_READ | PROT_WRITE));
  strcpy(arena + 4090, "two pages");
  int file = open("docs/a.txt", O_RDWR);
  SHOW(mmap(arena + 4096, 1, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, file, 0) == arena + 4096);
  puts(arena + 4090);
  arena[4096] = 'A';
  SHOW(pread(file, &byte, 1, 0) * byte);
  SHOW(mprotect(arena + 1, 1, PROT_READ));
  SHOW(munmap(arena, 1 << 30));

  char *shared = mmap(NULL, 11, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  ftruncate(file, 20000);
  shared = mremap(shared, 11, 20000, MREMAP_MAYMOVE);
  shared[19999] = 'z';
  SHOW(pread(file, &byte, 1, 19999) * byte + shared[0]);
  char *block = strcpy(mmap(NULL, 1, PROT_READ | PROT_WRITE, MAP_PRIVATE, open("/dev/zero", O_RDONLY), 0), "moved");
  puts(mremap(block, 1, 1 << 20, MREMAP_MAYMOVE));

  char *page = aligned_alloc(4096, 4096);
  strcpy(page, "kept");
  SHOW(mprotect(page, 4096, PROT_NONE) || mprotect(page, 4096, PROT_READ | PROT_WRITE));
  puts(page);
}

static void process(void) {
  char text[4096] = "", path[4096], name[32];
  int id, file = open("docs/link", O_RDONLY);
  SHOW(readlink("/proc/self/exe", text, sizeof text) > 0 && !access(text, X_OK) && !strcmp(text, realpath("/proc/self/exe", path)));
  SHOW(strcmp(realpath("/proc/self/cwd/docs/..", path), getcwd(text, sizeof text)));
  sprintf(name, "/proc/%d/fd/%d", getpid(), file);
  unlink("docs/a.txt");
  text[readlink(name, text, sizeof text)] = 0;
  puts(text + strlen(path));
  SHOW(read(open(name, O_RDONLY), text, 5));
  FILE *stream = fopen("/proc/self/cmdline", "r");
  text[fread(text, 1, sizeof text - 1, stream)] = 0;
  puts(text + strlen(text) + 1);
  SHOW(fscanf(fopen("/proc/self/stat", "r"), "%d %*s %c", &id, text) + (id == getpid()) + text[0]);
  for (stream = fopen("/proc/self/status", "r"); fgets(text, sizeof text, stream);)
    if (!strncmp(text, "Threads:", 8) || !strncmp(text, "SigBlk:", 7)) fputs(text, stdout);

  file = open(".", O_TMPFILE | O_WRONLY, 0600);
  sprintf(name, "/proc/self/fd/%d", file);
  SHOW(write(file, "late", 4) + linkat(AT_FDCWD, name, AT_FDCWD, "named", AT_SYMLINK_FOLLOW));
  SHOW(read(open("named", O_RDONLY), text, 9));
}

static void directories(void) {
  char template[] = "XXXXXX.c", first[256];
  struct stat status;
  SHOW(fstat(mkstemps(template, 2), &status) ? -1 : status.st_mode + template[7]);
  DIR *directory = opendir(".");
  readdir(directory);
  long position = telldir(directory);
  strcpy(first, readdir(directory)->d_name);
  readdir(directory);
  seekdir(directory, position);
  SHOW(strcmp(first, readdir(directory)->d_name));
}

int main(void) {
  mappings();
  process();
  directories();
}
