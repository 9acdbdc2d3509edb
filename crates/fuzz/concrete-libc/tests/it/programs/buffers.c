// What the random sequences leave out: the standard streams, calls that wait, and the members of a FILE.
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdio_ext.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define SHOW(value) printf("%s: %ld\n", #value, (long)(value))

static void children(void) {
  printf("inherited\n");
  if (fork() == 0) exit(0);
  wait(0);
  if (fork() == 0) printf("lost\n"), _exit(0);
  wait(0);
  write(1, "overtakes\n", 10);
  fflush(stdout);

  // The exit of a child moves the shared position back.
  getchar();
  if (fork() == 0) exit(0);
  wait(0);
  SHOW(lseek(0, 0, SEEK_CUR));
}

static void pipes(void) {
  int ends[2];
  char line[16];
  pipe(ends);
  FILE *reader = fdopen(ends[0], "r"), *writer = fdopen(ends[1], "w");
  struct pollfd polled = {ends[0], POLLIN};
  fputs("one\ntwo\n", writer);
  SHOW(poll(&polled, 1, 0));
  fflush(NULL);
  SHOW(poll(&polled, 1, 0));
  fputs(fgets(line, sizeof line, reader), stdout);
  SHOW(poll(&polled, 1, 0));
  fflush(stdout);

  // Far more than the pipe holds, in lines that straddle the blocks.
  if (fork() == 0) {
    for (int i = 0; i < 20000; i++) fprintf(writer, "%d.5e1\n", i);
    exit(0);
  }
  fclose(writer);
  double sum = 0, number;
  fgets(line, sizeof line, reader);
  while (fscanf(reader, "%lf", &number) == 1) sum += number;
  SHOW(sum);
  SHOW(wait(0) > 0 && feof(reader));
}

// As gnulib's `freadahead` and `fseeko` read them.
static long unread(FILE *file) {
  return file->_IO_read_end - file->_IO_read_ptr + (file->_flags & 0x100 ? file->_IO_save_end - file->_IO_save_base : 0);
}

static void members(void) {
  FILE *file = fopen("docs/a.txt", "r+");
  SHOW(__freading(file));
  SHOW(__getc_unlocked_body(file));
  SHOW(unread(file));
  SHOW(__freading(file) && !__fwriting(file));
  ungetc('#', file);
  SHOW(unread(file));
  fflush(file);
  SHOW(getc(file) == '#');
  fseek(file, 0, SEEK_END);
  __putc_unlocked_body('x', file), __putc_unlocked_body('y', file);
  SHOW(file->_IO_write_ptr - file->_IO_write_base);
  SHOW(__fbufsize(file));
  __fpurge(file);
  SHOW(ftell(file));
  SHOW(putw(77, file) || fseek(file, -4, SEEK_CUR) ? -1 : getw(file));
  fputc('x', file);
  close(fileno(file));
  SHOW(fclose(file) ? errno : 0);

  file = fopen("/dev/full", "w");
  SHOW(fputs("accepted", file));
  SHOW(fclose(file) ? errno : 0);
}

static void standard_streams(void) {
  int number;
  close(0);
  SHOW(fileno(freopen("docs/a.txt", "r", stdin)));
  setvbuf(stdin, NULL, _IONBF, 0);
  SHOW(scanf("al%n%*[a-z]", &number) + number);
  SHOW(lseek(0, 0, SEEK_CUR));

  // A read of such a stream shows the prompt.
  fflush(stdout);
  setvbuf(stdout, NULL, _IOLBF, 0);
  printf("prompt: ");
  getchar(), getchar();
  write(1, "answer\n", 7);
  printf("a line\nand a half");
  write(1, "|", 1);
  setvbuf(stdout, NULL, _IONBF, 0);
  puts("at once"), puts("again");
  write(1, "|", 1);
}

int main(void) {
  children();
  pipes();
  members();
  standard_streams();
}
