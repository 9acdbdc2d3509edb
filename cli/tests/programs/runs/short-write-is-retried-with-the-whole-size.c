// expect: FALSE
// run: --stop-on-fail --steplimit 2G --sample=./program
// output: let call number 1 of `write` transfer only one byte
#include <fcntl.h>
#include <unistd.h>
int main(void) {
  char record[8] = "1234567";
  int file = open("records", O_WRONLY | O_CREAT, 0600);
  for (long done = 0, count; done < sizeof record; done += count)
    if ((count = write(file, record + done, sizeof record)) < 0) return 1;
}
