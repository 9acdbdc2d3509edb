// expect: FALSE
// run: --checks default,leaks --sample p --steplimit 200M
// output: no longer reachable
// output: allocated here
// output: To reproduce it
// no-output: a test case
// Neither the variable of a block that has ended nor a stale temporary keeps the copy reachable.
#include <stdlib.h>
#include <string.h>

int main(int argc, char **argv) {
  for (int i = 1; i < argc; i++) {
    char *word = strdup(argv[i]);
    if (!word || strcmp(word, "--skip") == 0) continue;
    free(word);
  }
  exit(0);
}
