// expect: FALSE
#include <string.h>
int main(int argc, char **argv) {
  for (int i = 0; i < argc; i++) argv[i][0] = 'x';
  return strlen(argv[argc - 1]) > 1;
}
