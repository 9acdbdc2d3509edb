// expect: UNKNOWN
// run: --64 --steplimit 100M
// output: `getopt(count
#include <unistd.h>

static void run_command(int count, char **words) {
  while (getopt(count, words, "lr") != -1) continue;
}

int main(void) {
  run_command(3, (char *[]){"list", "-l", "-r", 0});
  run_command(1, (char *[]){"list", 0});
}
