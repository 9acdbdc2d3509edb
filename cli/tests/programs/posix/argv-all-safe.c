// expect: TRUE
#include <stdio.h>
#include <string.h>
int main(int argc, char **argv) {
  for (int i = 1; i < argc; i++) {
    if (strcmp(argv[i], "-v") == 0) continue;
    printf("%s %zu\n", argv[i], strlen(argv[i]));
  }
}
