// expect: FALSE
// run: --stop-on-fail --steplimit 2G --sample=./program
// output: index 1 is outside an array of 1 element
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>
int main(void) {
  int starts[1], count = 0;
  char line[16];
  FILE *log = tmpfile();
  if (!log || fputs("started\n", log) == EOF) return 1;
  pid_t child = fork();
  if (child == 0) exit(0);
  if (child < 0 || waitpid(child, NULL, 0) != child || fseek(log, 0, SEEK_SET)) return 1;
  while (fgets(line, sizeof line, log)) starts[count++] = line[0];
  return count && starts[0] != 's';
}
